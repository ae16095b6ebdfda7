//! Answers the wake of a futex within the process, if no thread waits there.
//!
//! glibc makes such a call after each wait on a condition variable. A filter cannot read memory, so the instruction before
//! a frequent call is replaced by a jump, as rr does for its buffered calls. That leads to code in the [shared
//! pages](super::vdso), where the tracer also counts the waiters.

use std::sync::atomic::Ordering::Relaxed;

use libc::*;

use super::thread::Thread;
use super::tracee::SYSCALL;
use super::vdso::{PAGE, WAKE};
use crate::os::Result;

/// A process that has made fewer such calls is left as it is.
const FEWEST_IDLE_WAKES: u64 = 16;

/// `mov eax, SYS_futex`, which is as long as a jump.
const LOAD_NUMBER: [u8; 5] = [0xb8, SYS_futex as u8, 0, 0, 0];
const JUMP: u8 = 0xe9;

/// A system call overwrites these two registers anyway.
const LOAD_RCX: [u8; 2] = [0x48, 0xb9];
const LOAD_R11: [u8; 2] = [0x49, 0xbb];
const JUMP_TO_R11: [u8; 3] = [0x41, 0xff, 0xe3];

impl Thread {
    /// Hears that its current call has woken nobody. The attempts become ever rarer, and so meet the most frequent places.
    pub(super) fn note_idle_wake(&self) {
        let count = self.process.idle_wakes.fetch_add(1, Relaxed) + 1;
        if count >= FEWEST_IDLE_WAKES && count.is_power_of_two() {
            // The call keeps working as it is.
            _ = self.divert_call();
        }
    }

    fn divert_call(&self) -> Result {
        let call = self.tracee.registers.rip as usize - SYSCALL.len();
        let load = call - LOAD_NUMBER.len();
        if self.tracee.read(load, LOAD_NUMBER.len())? != LOAD_NUMBER {
            return Ok(());
        }

        // A jump reaches 2 GiB, which is not as far as the shared pages.
        let (access, flags) = (PROT_READ | PROT_EXEC, MAP_PRIVATE | MAP_ANONYMOUS);
        let nearby = call.saturating_sub(1 << 30) / PAGE * PAGE;
        let arguments = [nearby, PAGE, access as usize, flags as usize, usize::MAX];
        let bridge = self.tracee.call(SYS_mmap, &arguments)?;
        let Ok(distance) = i32::try_from(bridge as i64 - call as i64) else {
            return self.tracee.call(SYS_munmap, &[bridge, PAGE]).map(drop);
        };

        let [call, wake] = [call, WAKE].map(usize::to_le_bytes);
        self.tracee
            .patch(bridge, &[&LOAD_RCX[..], &call, &LOAD_R11, &wake, &JUMP_TO_R11].concat())?;
        self.tracee.patch(load, &[&[JUMP][..], &distance.to_le_bytes()].concat()).map(drop)
    }
}
