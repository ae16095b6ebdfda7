//! The handlers of time, entropy, threads and signals.

use std::sync::atomic::AtomicU32;
use std::time::Duration;

use libc::*;

use crate::argument::{self, Argument};
use crate::memory::Memory;
use crate::os::{Clock, Error, Os, Result};
use crate::real::{self, Futex};
use crate::signals::{self, MASK};

/// gettimeofday(2).
pub(super) unsafe fn time_of_day(os: &dyn Os, time: Argument, zone: Argument) -> Result {
    let now = os.now(Clock::Wall);
    // SAFETY: each is null, or has room for its type.
    unsafe {
        _ = zone.put([0 as c_int; 2]);
        if time.is_null() {
            return Ok(());
        }
        time.put(timeval { tv_sec: now.as_secs() as i64, tv_usec: now.subsec_micros().into() })
    }
}

/// Returns the size of the kernel's set, which is a number of whole words (sched_getaffinity(2)).
pub(super) unsafe fn affinity(os: &dyn Os, size: usize, set: Argument) -> Result<usize> {
    if size == 0 || !size.is_multiple_of(size_of::<usize>()) {
        return Err(Error::Errno(EINVAL));
    }
    // SAFETY: the set has that size.
    unsafe {
        if set.1 == Memory::OWN {
            // Linux leaves this to the function of glibc, which is replaced here.
            set.pointer::<u8>()?.write_bytes(0, size);
        }
        set.fill(size, &((1_u64 << os.processors()) - 1).to_le_bytes())
    }
}

/// uname(2).
pub(super) unsafe fn names(os: &dyn Os, out: Argument) -> Result {
    // SAFETY: it has only arrays of bytes, and `out` has room for it.
    unsafe {
        let mut names: utsname = std::mem::zeroed();
        uname(&raw mut names);
        names.nodename.fill(0);
        Argument::own(names.nodename.as_mut_ptr() as usize)
            .fill(names.nodename.len() - 1, os.host_name().as_bytes())?;
        out.put(names)
    }
}

fn no_signals() -> Error {
    Error::Refused("but a closure can send no signal".to_owned())
}

/// The signal 0 only asks whether a process exists, and the machine of a closure has one (kill(2)).
pub(super) fn probe(os: &dyn Os, process: c_int, signal: c_int) -> Result {
    match signal {
        0 if process > 0 && process as u32 != os.process_id() => Err(Error::Errno(ESRCH)),
        0 => Ok(()),
        _ => Err(no_signals()),
    }
}

pub(super) fn abort(signal: c_int) -> Result {
    if signal == SIGABRT { signals::abort_within_glibc() } else { Err(no_signals()) }
}

/// A closure gets no signals, and its handler would keep Ctrl-C from ending the test, or replace the trap (sigaction(2)).
pub(super) unsafe fn keep_action(signal: c_int, old: Argument) -> Result {
    match signal {
        SIGINT | SIGTERM | SIGHUP | SIGQUIT | SIGSYS if old.is_null() => Ok(()),
        // SAFETY: it has room for an action.
        SIGINT | SIGTERM | SIGHUP | SIGQUIT | SIGSYS => unsafe { old.put([0_usize; 4]) },
        _ => Err(Error::Real),
    }
}

/// sigprocmask(2).
pub(super) unsafe fn change_mask(how: c_int, new: Argument, old: Argument) -> Result {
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

/// nanosleep(2).
pub(super) unsafe fn sleep(os: &dyn Os, time: Duration, left: Argument) -> Result {
    // SAFETY: `left` is a `timespec` or null.
    unsafe {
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

/// futex(2).
pub(super) unsafe fn futex(os: &dyn Os, arguments: [Argument; 6]) -> Result<usize> {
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
        other => Err(Error::Refused(format!("whose operation {other} is not simulated"))),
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
