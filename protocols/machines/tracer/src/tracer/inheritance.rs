//! Futexes with priority inheritance, whose word holds the number of its owner, as futex(2) describes.
//!
//! Threads have no priorities here, so these are plain locks. An unlock wakes all waiters, and each tries again.

use libc::*;

use super::robust::{HAS_WAITERS, OWNER_DIED};
use super::thread::Thread;
use crate::argument::Argument;
use crate::calls;
use crate::os::Error::Errno;
use crate::os::Result;

impl Thread {
    /// The owner of a word, and its other bits.
    fn owner_of(word: Argument) -> Result<(u32, u32)> {
        // SAFETY: the memory is that of another process.
        let value = unsafe { word.get::<u32>() }?;
        Ok((value & !(HAS_WAITERS | OWNER_DIED), value & (HAS_WAITERS | OWNER_DIED)))
    }

    pub(super) fn lock_futex(&self, arguments @ [word, operation, ..]: [Argument; 6]) -> Result {
        let waits = operation.int() & FUTEX_CMD_MASK != FUTEX_TRYLOCK_PI;
        loop {
            // Reading the clock may pass the turn on, so the word is read afterwards.
            let mut timeout = None;
            if waits {
                // SAFETY: the arguments point into another process.
                timeout = unsafe { calls::process::futex_timeout(&*self.os, arguments) }?;
            }
            let (owner, bits) = Self::owner_of(word)?;
            if owner == 0 {
                return self.tracee.write(word.0, &[self.os.thread_id() | bits]);
            }
            if owner == self.os.thread_id() {
                return Err(Errno(EDEADLK));
            }
            if !waits {
                return Err(Errno(EAGAIN));
            }

            // This bit makes the owner unlock with a system call.
            self.tracee.write(word.0, &[owner | bits | HAS_WAITERS])?;
            self.os.wait_for_wake(word.0, timeout)?;
        }
    }

    /// The caller wakes the waiters.
    pub(super) fn unlock_futex(&self, word: Argument) -> Result {
        if Self::owner_of(word)?.0 != self.os.thread_id() {
            return Err(Errno(EPERM));
        }
        self.tracee.write(word.0, &[0_u32])
    }
}

/// Linux restarts such a call after any handler of a signal.
pub(super) const fn is_lock(number: c_long, [_, operation, ..]: [Argument; 6]) -> bool {
    number == SYS_futex
        && matches!(operation.int() & FUTEX_CMD_MASK, FUTEX_LOCK_PI | FUTEX_LOCK_PI2)
}
