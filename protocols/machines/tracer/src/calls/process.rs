//! The system calls of time, entropy, threads and signals.

use std::sync::atomic::AtomicU32;
use std::time::Duration;

use libc::*;

use crate::argument::{self, Argument};
use crate::memory::Memory;
use crate::os::{Clock, Ending, Error, Os, Result};
use crate::real::{self, Futex};
use crate::signals::{self, MASK};

pub(crate) unsafe fn call(os: &dyn Os, number: c_long, arguments: [Argument; 6]) -> Result<usize> {
    // SAFETY: each arm uses a pointer as the manual page of its call says that the kernel does.
    unsafe {
        match (number, arguments) {
            (SYS_clock_gettime, [id, time, ..]) => {
                time.put(argument::timespec(os.now(clock(id))))?;
            }
            (SYS_gettimeofday, [time, zone, ..]) => {
                _ = zone.put([0 as c_int; 2]);
                let now = os.now(Clock::Wall);
                time.put(timeval {
                    tv_sec: now.as_secs() as i64,
                    tv_usec: now.subsec_micros().into(),
                })?;
            }
            (SYS_clock_nanosleep, [id, flags, time, ..]) if flags.int() == TIMER_ABSTIME => {
                os.sleep(time.time()?.unwrap_or_default().saturating_sub(os.now(clock(id))))?;
            }
            (SYS_nanosleep, [time, left, ..]) | (SYS_clock_nanosleep, [_, _, time, left, ..]) => {
                sleep(os, time, left)?;
            }
            (SYS_getrandom, [buffer, count, ..]) => {
                return buffer.fill(count.0, &os.random(count.0));
            }
            (SYS_getpid, _) => return Ok(os.process_id() as usize),
            (SYS_sched_yield, _) => os.yield_now(),
            (SYS_sched_getaffinity, [_, size, set, ..]) => {
                if let Argument(_, Memory::OWN) = set {
                    // Linux leaves this to the function of glibc, which is replaced here.
                    set.pointer::<u8>()?.write_bytes(0, size.0);
                }
                return set.fill(size.0, &((1_u64 << os.processors()) - 1).to_le_bytes());
            }
            (SYS_futex, _) => return futex(os, arguments),
            (SYS_gettid, _) => return Ok(os.thread_id() as usize),
            (SYS_uname, [out, ..]) => {
                let mut names: utsname = std::mem::zeroed();
                uname(&raw mut names);
                names.nodename.fill(0);
                Argument::own(names.nodename.as_mut_ptr() as usize)
                    .fill(names.nodename.len() - 1, os.host_name().as_bytes())?;
                out.put(names)?;
            }
            (SYS_exit_group, [status, ..]) => os.exit(Ending::Exit(status.0 as u8))?,

            // The signal 0 only asks whether a process exists, and a machine has one.
            (SYS_kill, [process, signal, ..]) if signal.int() == 0 => {
                if process.int() > 0 && process.int() as u32 != os.process_id() {
                    return Err(Error::Errno(ESRCH));
                }
            }
            (SYS_tgkill, [_, _, signal, ..]) if signal.int() == SIGABRT => {
                signals::abort_within_glibc()
            }
            (SYS_rt_sigprocmask, [how, new, old, ..]) => change_mask(how.int(), new, old)?,
            // A node gets no signals, and its handler would keep Ctrl-C from ending the test, or replace the trap.
            (SYS_rt_sigaction, [signal, _, old, ..])
                if matches!(signal.int(), SIGINT | SIGTERM | SIGHUP | SIGQUIT | SIGSYS) =>
            {
                if !old.is_null() {
                    old.put([0_usize; 4])?;
                }
            }
            // These would change the real thread, on which all others run too. The seed decides who runs in any case.
            (SYS_sigaltstack, [new, ..]) if !new.is_null() => {}
            (
                SYS_sched_setaffinity
                | SYS_sched_setscheduler
                | SYS_sched_setparam
                | SYS_setpriority
                | SYS_ioprio_set,
                _,
            ) => {}

            // These concern only the memory and the identity of the caller.
            (
                SYS_munmap
                | SYS_mprotect
                | SYS_madvise
                | SYS_mremap
                | SYS_brk
                | SYS_mlock
                | SYS_munlock
                | SYS_mincore
                | SYS_membarrier
                | SYS_getuid
                | SYS_geteuid
                | SYS_getgid
                | SYS_getegid
                | SYS_getgroups
                | SYS_getppid
                | SYS_getcpu
                | SYS_getcwd
                | SYS_prctl
                | SYS_prlimit64
                | SYS_getrusage
                | SYS_sysinfo
                | SYS_clock_getres
                | SYS_getpriority
                | SYS_sched_getparam
                | SYS_sched_getscheduler
                | SYS_sched_get_priority_min
                | SYS_sched_get_priority_max
                | SYS_rt_sigaction
                | SYS_sigaltstack,
                _,
            ) => return Err(Error::Real),
            _ => return super::descriptors::call(os, number, arguments),
        }
    }
    Ok(0)
}

pub(crate) const fn clock(id: Argument) -> Clock {
    match id.int() {
        CLOCK_REALTIME | CLOCK_REALTIME_COARSE | CLOCK_TAI => Clock::Wall,
        // A negative number names the clock of some thread.
        ..0 | CLOCK_PROCESS_CPUTIME_ID | CLOCK_THREAD_CPUTIME_ID => Clock::Processor,
        _ => Clock::Monotonic,
    }
}

unsafe fn change_mask(how: c_int, new: Argument, old: Argument) -> Result {
    let before = MASK.get();
    // SAFETY: each is a set of signals or null.
    unsafe {
        MASK.set(match (new.get::<u64>(), how) {
            (Err(_), _) => before,
            (Ok(signals), SIG_BLOCK) => before | signals,
            (Ok(signals), SIG_UNBLOCK) => before & !signals,
            (Ok(signals), SIG_SETMASK) => signals,
            _ => return Err(Error::Errno(EINVAL)),
        });
        if old.is_null() { Ok(()) } else { old.put(before) }
    }
}

unsafe fn sleep(os: &dyn Os, time: Argument, left: Argument) -> Result {
    // SAFETY: each is a `timespec` or null.
    unsafe {
        let time = time.time()?.unwrap_or_default();
        // Only a traced program has signals, which end a sleep early.
        if left.is_null() || left.1 == Memory::OWN {
            return os.sleep(time);
        }

        let start = os.now(Clock::Monotonic);
        let result = os.sleep(time);
        if result.is_err() {
            left.put(argument::timespec(time.saturating_sub(os.now(Clock::Monotonic) - start)))?;
        }
        result
    }
}

unsafe fn futex(os: &dyn Os, arguments: [Argument; 6]) -> Result<usize> {
    let [word, operation, value, ..] = arguments;
    match operation.int() & FUTEX_CMD_MASK {
        FUTEX_WAIT | FUTEX_WAIT_BITSET => {
            // SAFETY: a wait takes an aligned word that others access atomically.
            let (word, timeout) =
                unsafe { (AtomicU32::from_ptr(word.pointer()?), futex_timeout(os, arguments)?) };
            os.wait(&Futex { word, expected: value.0 as u32 }, timeout).map(|()| 0)
        }
        FUTEX_WAKE | FUTEX_WAKE_BITSET => {
            // A thread outside the simulation may wait for the same lock.
            // SAFETY: waking accesses no memory.
            let outside = unsafe { real::syscall(SYS_futex, arguments.map(|it| it.0)) };
            Ok(os.wake(word.0, value.int() as usize)? + outside.max(0) as usize)
        }
        _ => Err(Error::unsupported()),
    }
}

/// How long a wait at a futex may take from now.
pub(crate) unsafe fn futex_timeout(
    os: &dyn Os,
    arguments: [Argument; 6],
) -> Result<Option<Duration>> {
    let [_, operation, _, timeout, ..] = arguments;
    let since = match operation.int() & FUTEX_CMD_MASK {
        FUTEX_WAIT => Duration::ZERO,
        FUTEX_LOCK_PI => os.now(Clock::Wall),
        _ if operation.int() & FUTEX_CLOCK_REALTIME != 0 => os.now(Clock::Wall),
        _ => os.now(Clock::Monotonic),
    };
    // SAFETY: it is a `timespec` or null.
    Ok(unsafe { timeout.time() }?.map(|time| time.saturating_sub(since)))
}
