//! What a program learns about its machine and its user. It is the same everywhere: root, in a container with 8 GiB.

use std::mem;

use libc::*;

use super::thread::Thread;
use crate::argument::Argument;
use crate::os::Error::Errno;
use crate::os::{Clock, MOST_DESCRIPTORS, Result};

pub(super) const STACK_BYTES: u64 = 8 << 20;
const MEMORY_BYTES: u64 = 8 << 30;

/// The unit of `times`.
const CLOCK_TICK_MILLIS: u128 = 10;

impl Thread {
    /// `None` if the call is about something else.
    pub(super) fn fact(&self, number: c_long, arguments: [Argument; 6]) -> Option<Result<usize>> {
        Some(match (number, arguments) {
            (SYS_getuid | SYS_geteuid | SYS_getgid | SYS_getegid | SYS_getgroups, _) => Ok(0),
            (SYS_getresuid | SYS_getresgid, [real, effective, saved, ..]) => {
                self.put(real, 0_u32).and(self.put(effective, 0_u32)).and(self.put(saved, 0_u32))
            }
            (SYS_capget, [_, sets, ..]) => self.put(sets, [0_u32; 6]),
            (SYS_getppid, _) => Ok(1),
            (SYS_getpgrp | SYS_getpgid | SYS_getsid | SYS_setsid, _) => {
                Ok(self.os.process_id() as usize)
            }
            (SYS_wait4 | SYS_waitid, _) => Err(Errno(ECHILD)),
            (SYS_umask, _) => Ok(0o022),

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
                (info.totalram, info.freeram, info.mem_unit) = (MEMORY_BYTES, MEMORY_BYTES / 2, 1);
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

            // Nothing in a node checks permissions or limits, swaps, or outlives a thread that holds a lock.
            (
                SYS_setuid | SYS_setgid | SYS_setreuid | SYS_setregid | SYS_setresuid
                | SYS_setresgid | SYS_setgroups | SYS_setpgid | SYS_setrlimit | SYS_mlock
                | SYS_mlock2 | SYS_munlock | SYS_mlockall | SYS_munlockall | SYS_set_robust_list,
                _,
            ) => Ok(0),
            _ => return None,
        })
    }

    /// Writes a result, if the caller wants it.
    fn put<T: Copy>(&self, out: Argument, value: T) -> Result<usize> {
        if !out.is_null() {
            self.tracee.write(out.0, &[value])?;
        }
        Ok(0)
    }
}
