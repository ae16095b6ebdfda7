//! The locks of glibc, which simulated threads share with all others.
//!
//! If a simulated thread holds one, a waiter must pass its turn on. If any other thread does, as with the locks of
//! `malloc` and of the dynamic linker, the wait must leave no mark on the run. The lock itself says which is the case:
//! a mutex has its owner's thread ID eight bytes after the futex, and the lock of a `FILE` has its `pthread_t` there.

use std::sync::atomic::AtomicU32;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crate::real::{self, Futex};

const OWNER_OFFSET: usize = 8;
const PAGE_BYTES: usize = 4096;

/// The value of a lock for which somebody waits.
const CONTENDED: u32 = 2;

/// A futex that is not woken for so long was no lock of another thread.
const LONGEST_HOLD: Duration = Duration::from_secs(1);

/// The two numbers by which a lock can name a thread.
pub(crate) type Owner = [u32; 2];

fn simulated() -> MutexGuard<'static, Vec<Owner>> {
    static ALL: Mutex<Vec<Owner>> = Mutex::new(Vec::new());
    ALL.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Called by a new simulated thread, on its own real one.
pub(crate) fn register() -> Owner {
    // SAFETY: neither takes an argument.
    let owner =
        unsafe { [real::syscall(libc::SYS_gettid, [0; 6]) as u32, libc::pthread_self() as u32] };
    simulated().push(owner);
    owner
}

pub(crate) fn unregister(owner: Owner) {
    simulated().retain(|other| *other != owner);
}

/// Waits in real time if the call waits for a lock that no simulated thread holds. Returns whether that has ended it.
///
/// # Safety
/// The registers must be valid for `futex`.
#[cfg_attr(
    not(target_arch = "x86_64"),
    expect(dead_code, reason = "only the trap sees these waits")
)]
pub(crate) unsafe fn wait_for_outsider([word, operation, value, timeout, ..]: [usize; 6]) -> bool {
    let is_wait = operation as i32 == libc::FUTEX_WAIT | libc::FUTEX_PRIVATE_FLAG;
    if !is_wait || value as u32 != CONTENDED || timeout != 0 {
        return false;
    }

    let (owner, mut is_resident) = (word + OWNER_OFFSET, 0_u8);
    // SAFETY: the futex is an aligned atomic word. A bare lock may end its mapping, so the owner is read only if
    // `mincore` knows its page.
    unsafe {
        let page = (owner - owner % PAGE_BYTES) as *mut libc::c_void;
        if libc::mincore(page, 1, &raw mut is_resident) == 0
            && simulated().as_flattened().contains(&(owner as *const u32).read_volatile())
        {
            return false;
        }
        Futex { word: AtomicU32::from_ptr(word as *mut u32), expected: CONTENDED }
            .wait_really(Some(LONGEST_HOLD))
    }
}
