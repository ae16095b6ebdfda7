//! Robust mutexes, whose next owner learns that the last one has died.
//!
//! Their words hold simulated numbers of threads, which Linux would not recognise. So the tracer walks the list that
//! get_robust_list(2) describes.

use super::thread::Thread;

/// `ROBUST_LIST_LIMIT`, which ends a list that has a cycle.
const MOST_ENTRIES: usize = 2048;

/// The bits of a word beside the number of its owner.
pub(super) const HAS_WAITERS: u32 = 1 << 31;
pub(super) const OWNER_DIED: u32 = 1 << 30;

impl Thread {
    pub(super) fn release_robust_mutexes(&self) {
        let Ok([mut entry, offset, pending]) = self.tracee.words(self.robust_list) else { return };
        for _ in 0..MOST_ENTRIES {
            // The lowest bit of a pointer is a flag.
            let (place, next) = (entry & !1, self.tracee.words(entry & !1));
            let Some([next]) = next.ok().filter(|_| place != self.robust_list) else { break };
            self.release_mutex(place.wrapping_add(offset));
            entry = next;
        }

        if pending != 0 {
            self.release_mutex((pending & !1).wrapping_add(offset));
        }
    }

    fn release_mutex(&self, address: usize) {
        // SAFETY: the memory is that of another process.
        let Ok(word) = (unsafe { self.tracee.at(address).get::<u32>() }) else { return };
        if word & !(HAS_WAITERS | OWNER_DIED) == self.os.thread_id() {
            _ = self.tracee.write(address, &[word & HAS_WAITERS | OWNER_DIED]);
            self.os.wake_shared(address);
            _ = self.os.wake(address, 1);
        }
    }
}
