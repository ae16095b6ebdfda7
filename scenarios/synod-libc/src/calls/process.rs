//! The system calls of time, entropy and threads.

use std::sync::atomic::AtomicU32;
use std::time::Duration;

use libc::*;

use crate::argument::{self, Argument};
use crate::os::{Clock, Error, Os, Result};
use crate::real::{self, Futex};

pub(super) unsafe fn call(os: &dyn Os, number: c_long, arguments: [Argument; 6]) -> Result<usize> {
    // SAFETY: each arm uses a pointer as the manual page of its call says that the kernel does.
    unsafe {
        match (number, arguments) {
            (SYS_clock_gettime, [id, time, ..]) => {
                time.put(argument::timespec(os.now(clock(id))))?;
            }
            (SYS_gettimeofday, [time, ..]) => {
                let now = os.now(Clock::Wall);
                time.put(timeval {
                    tv_sec: now.as_secs() as i64,
                    tv_usec: now.subsec_micros().into(),
                })?;
            }
            (SYS_nanosleep, [time, ..]) => os.sleep(time.time()?.unwrap_or_default())?,
            (SYS_clock_nanosleep, [id, flags, time, ..]) => {
                let since =
                    if flags.int() == TIMER_ABSTIME { os.now(clock(id)) } else { Duration::ZERO };
                os.sleep(time.time()?.unwrap_or_default().saturating_sub(since))?;
            }
            (SYS_getrandom, [buffer, count, ..]) => {
                return buffer.fill(count.0, &os.random(count.0));
            }
            (SYS_getpid, _) => return Ok(os.process_id() as usize),
            (SYS_sched_yield, _) => os.yield_now(),
            (SYS_sched_getaffinity, [_, size, set, ..]) => {
                set.fill(size.0, &vec![0_u8; size.0])?;
                return set.fill(size.0, &((1_u64 << os.processors()) - 1).to_le_bytes());
            }
            (SYS_futex, _) => return futex(os, arguments),

            // These concern only the memory and the identity of the caller.
            (
                SYS_munmap | SYS_mprotect | SYS_madvise | SYS_mremap | SYS_brk | SYS_mlock
                | SYS_munlock | SYS_membarrier | SYS_gettid | SYS_getuid | SYS_geteuid | SYS_getgid
                | SYS_getegid | SYS_getcpu | SYS_getcwd | SYS_uname | SYS_prctl | SYS_prlimit64
                | SYS_getrusage | SYS_sysinfo | SYS_clock_getres,
                _,
            ) => return Err(Error::Real),
            _ => return super::descriptors::call(os, number, arguments),
        }
    }
    Ok(0)
}

const fn clock(id: Argument) -> Clock {
    match id.int() {
        CLOCK_REALTIME | CLOCK_REALTIME_COARSE | CLOCK_TAI => Clock::Wall,
        _ => Clock::Monotonic,
    }
}

unsafe fn futex(os: &dyn Os, arguments: [Argument; 6]) -> Result<usize> {
    let [word, operation, value, timeout, ..] = arguments;
    let since = match operation.int() & FUTEX_CMD_MASK {
        FUTEX_WAIT => Duration::ZERO,
        FUTEX_WAIT_BITSET if operation.int() & FUTEX_CLOCK_REALTIME != 0 => os.now(Clock::Wall),
        FUTEX_WAIT_BITSET => os.now(Clock::Monotonic),
        FUTEX_WAKE | FUTEX_WAKE_BITSET => {
            // A thread outside the simulation may wait for the same lock.
            // SAFETY: waking accesses no memory.
            let outside = unsafe { real::syscall(SYS_futex, arguments.map(|it| it.0)) };
            return Ok(os.wake(word.0, value.int() as usize)? + outside.max(0) as usize);
        }
        _ => return Err(Error::unsupported()),
    };

    // SAFETY: a wait takes an aligned word that others access atomically, and a `timespec` or null.
    let (word, timeout) = unsafe { (AtomicU32::from_ptr(word.pointer()?), timeout.time()?) };
    os.wait(
        &Futex { word, expected: value.0 as u32 },
        timeout.map(|time| time.saturating_sub(since)),
    )?;
    Ok(0)
}
