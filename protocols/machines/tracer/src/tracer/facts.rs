//! What a program learns about its machine, which is the same on any real one, and the hints that change nothing there.

use std::mem;

use libc::*;

use super::thread::Thread;
use crate::argument::Argument;
use crate::os::Error::{Errno, Real};
use crate::os::{Clock, MOST_DESCRIPTORS, Result};

pub(super) const STACK_BYTES: u64 = 8 << 20;

/// The unit of `times`.
const CLOCK_TICK_MILLIS: u128 = 10;

impl Thread {
    /// `None` if the call is about something else.
    pub(super) fn fact(&self, number: c_long, arguments: [Argument; 6]) -> Option<Result<usize>> {
        Some(match (number, arguments) {
            (SYS_getgroups, _) => Ok(0),
            (SYS_capget, [_, sets, ..]) => self.put(sets, [0_u32; 6]),

            (SYS_getrlimit, [resource, out, ..]) | (SYS_prlimit64, [_, resource, _, out, ..]) => {
                let limit = match resource.0 as u32 {
                    RLIMIT_NOFILE => MOST_DESCRIPTORS as u64,
                    RLIMIT_STACK => STACK_BYTES,
                    _ => RLIM_INFINITY,
                };
                self.put(out, [limit; 2])
            }
            (SYS_sysinfo, [out, ..]) => {
                // SAFETY: it has only integers.
                let mut info: sysinfo = unsafe { mem::zeroed() };
                let memory = self.os.memory();
                (info.totalram, info.freeram, info.mem_unit) = (memory, memory / 2, 1);
                info.uptime = self.os.now(Clock::Monotonic).as_secs() as i64;
                self.put(out, info)
            }
            (SYS_getrusage, [_, out, ..]) => self.put(out, [0_u8; size_of::<rusage>()]),
            (SYS_times, [out, ..]) => {
                let ticks = self.os.now(Clock::Monotonic).as_millis() / CLOCK_TICK_MILLIS;
                self.put(out, [0_u8; size_of::<tms>()]).and(Ok(ticks as usize))
            }
            (SYS_time, [out, ..]) => {
                let seconds = self.os.now(Clock::Wall).as_secs() as usize;
                self.put(out, seconds).and(Ok(seconds))
            }
            (SYS_clock_getres, [_, out, ..]) => self.put(out, timespec { tv_sec: 0, tv_nsec: 1 }),

            (SYS_getcpu, [core, node, ..]) => self.put(core, 0_u32).and(self.put(node, 0_u32)),
            (SYS_sched_getparam, [_, out, ..]) => self.put(out, 0_u32),
            (SYS_sched_getscheduler, _) => Ok(SCHED_OTHER as usize),
            // Linux returns 20 minus the niceness.
            (SYS_getpriority, _) => Ok(20),
            (SYS_sched_rr_get_interval, [_, out, ..]) => {
                self.put(out, timespec { tv_sec: 0, tv_nsec: 0 })
            }
            (SYS_ioprio_get, _) => Ok(0),
            (SYS_personality, [wanted, ..]) if wanted.int() == -1 => Ok(ADDR_NO_RANDOMIZE as usize),
            // No daemon has told the kernel that its clock is synchronised.
            (SYS_adjtimex, [clock, ..]) | (SYS_clock_adjtime, [_, clock, ..]) => {
                self.adjust_clock(clock)
            }
            (SYS_prctl, [option, ..]) => match option.int() {
                PR_SET_NAME | PR_GET_NAME => Err(Real),
                PR_SET_DUMPABLE | PR_SET_KEEPCAPS | PR_SET_NO_NEW_PRIVS | PR_SET_THP_DISABLE
                | PR_SET_TIMERSLACK | PR_CAPBSET_DROP | PR_CAPBSET_READ | PR_GET_KEEPCAPS
                | PR_GET_SECCOMP => Ok(0),
                PR_GET_DUMPABLE | PR_GET_THP_DISABLE | PR_GET_NO_NEW_PRIVS => Ok(1),
                _ => Err(Errno(EINVAL)),
            },

            // Nothing in a node checks permissions or limits, or swaps.
            (
                SYS_setgroups | SYS_capset | SYS_setrlimit | SYS_sched_setattr | SYS_mlock
                | SYS_mlock2 | SYS_munlock | SYS_mlockall | SYS_munlockall,
                _,
            ) => Ok(0),
            _ => return None,
        })
    }

    fn adjust_clock(&self, request: Argument) -> Result<usize> {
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
    pub(super) fn put<T: Copy>(&self, out: Argument, value: T) -> Result<usize> {
        if !out.is_null() {
            self.tracee.write(out.0, &[value])?;
        }
        Ok(0)
    }
}
