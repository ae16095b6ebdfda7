//! What a program learns about its machine, which is the same on any real one, and the hints that change nothing there.

use std::mem;

use libc::*;

use super::thread::Thread;
use crate::argument::Argument;
use crate::os::Error::{Errno, Real, Refused};
use crate::os::{Clock, MOST_DESCRIPTORS, Result};

pub(super) const STACK_BYTES: u64 = 8 << 20;

/// The unit of `times`.
const CLOCK_TICK_MILLIS: u128 = 10;

impl Thread {
    /// getrlimit(2).
    pub(crate) fn put_limit(&self, resource: u32, out: Argument) -> Result<usize> {
        let limit = match resource {
            RLIMIT_NOFILE => MOST_DESCRIPTORS as u64,
            RLIMIT_STACK => STACK_BYTES,
            ..=RLIMIT_RTTIME => RLIM_INFINITY,
            _ => return Err(Errno(EINVAL)),
        };
        self.put(out, [limit; 2])
    }

    /// sysinfo(2).
    pub(crate) fn describe_machine(&self, out: Argument) -> Result<usize> {
        // SAFETY: it has only integers.
        let mut info: sysinfo = unsafe { mem::zeroed() };
        let memory = self.os.memory();
        (info.totalram, info.freeram, info.mem_unit) = (memory, memory / 2, 1);
        info.uptime = self.os.now(Clock::Monotonic).as_secs() as i64;
        self.put(out, info)
    }

    /// times(2).
    pub(crate) fn times(&self, out: Argument) -> Result<usize> {
        let ticks = self.os.now(Clock::Monotonic).as_millis() / CLOCK_TICK_MILLIS;
        self.put(out, [0_u8; size_of::<tms>()]).and(Ok(ticks as usize))
    }

    /// time(2).
    pub(crate) fn seconds(&self, out: Argument) -> Result<u64> {
        let seconds = self.os.now(Clock::Wall).as_secs();
        self.put(out, seconds).and(Ok(seconds))
    }

    /// personality(2), which only asks if it is given −1.
    pub(crate) fn personality(&self, wanted: c_int) -> Result<c_int> {
        match wanted {
            -1 | ADDR_NO_RANDOMIZE => Ok(ADDR_NO_RANDOMIZE),
            _ => Err(Refused(format!("but the personality {wanted:#x} is not simulated"))),
        }
    }

    /// prctl(2).
    pub(crate) fn control_process(&self, option: c_int, value: Argument) -> Result<usize> {
        match option {
            PR_SET_PDEATHSIG => {
                super::signals::check(value.int())?;
                self.os.set_death_signal(value.int());
            }
            PR_SET_CHILD_SUBREAPER => self.os.set_adopts_orphans(!value.is_null()),
            PR_SET_NAME | PR_GET_NAME => return Err(Real),
            PR_SET_DUMPABLE | PR_SET_KEEPCAPS | PR_SET_NO_NEW_PRIVS | PR_SET_THP_DISABLE
            | PR_SET_TIMERSLACK | PR_CAPBSET_DROP | PR_CAPBSET_READ | PR_GET_KEEPCAPS
            | PR_GET_SECCOMP => {}
            PR_GET_DUMPABLE | PR_GET_THP_DISABLE | PR_GET_NO_NEW_PRIVS => return Ok(1),
            _ => return Err(Errno(EINVAL)),
        }
        Ok(0)
    }

    /// adjtimex(2). No daemon has told the kernel that its clock is synchronised.
    pub(crate) fn adjust_clock(&self, request: Argument) -> Result<usize> {
        const LARGEST_ERROR_MICROS: i64 = 16_000_000;
        if self.tracee.words::<1>(request.0)?[0] as u32 != 0 {
            return Err(Errno(EPERM));
        }

        // SAFETY: it has only integers.
        let mut state: timex = unsafe { mem::zeroed() };
        let now = self.os.now(Clock::Wall);
        state.time = timeval { tv_sec: now.as_secs() as i64, tv_usec: now.subsec_micros().into() };
        (state.status, state.maxerror, state.esterror) =
            (STA_UNSYNC, LARGEST_ERROR_MICROS, LARGEST_ERROR_MICROS);
        self.put(request, state).and(Ok(TIME_ERROR as usize))
    }

    /// Writes a result, if the caller wants it.
    pub(crate) fn put<T: Copy>(&self, out: Argument, value: T) -> Result<usize> {
        if !out.is_null() {
            self.tracee.write(out.0, &[value])?;
        }
        Ok(0)
    }
}
