//! The calls of timers that send a signal.

use std::time::Duration;

use libc::*;

use super::thread::Thread;
use crate::argument::Argument;
use crate::calls;
use crate::os::Error::Errno;
use crate::os::{Result, Schedule};
use crate::processes::Signal;

/// The nanoseconds in the smaller unit of a `timeval`, and of a `timespec`.
const MICROS: u32 = 1_000;
const NANOS: u32 = 1;

impl Thread {
    /// `None` if the call is about something else.
    pub(super) fn time(&self, number: c_long, arguments: [Argument; 6]) -> Option<Result<usize>> {
        let (id, null) = (arguments[0].0 as u32, Argument::own(0));
        Some(match (number, arguments) {
            (SYS_alarm, _) => self.alarm(id),

            // Computing takes no time, so the timers of profilers never expire.
            (SYS_setitimer, [which, _, old, ..]) | (SYS_getitimer, [which, old, ..])
                if which.int() != ITIMER_REAL =>
            {
                self.put(old, [0_u64; 4])
            }
            (SYS_setitimer, [_, new, old, ..]) => self.schedule(None, [new, old], MICROS, false),
            (SYS_getitimer, [_, old, ..]) => self.schedule(None, [null, old], MICROS, false),

            (SYS_timer_create, [clock, event, out, ..]) => self.create_timer(clock, event, out),
            (SYS_timer_settime, [_, flags, new, old, ..]) => {
                self.schedule(Some(id), [new, old], NANOS, flags.int() & TIMER_ABSTIME != 0)
            }
            (SYS_timer_gettime, [_, old, ..]) => self.schedule(Some(id), [null, old], NANOS, false),
            (SYS_timer_getoverrun, _) => self.os.set_alarm(Some(id), None, false).map(|_| 0),
            (SYS_timer_delete, _) => self.os.remove_alarm(id).map(|()| 0),
            _ => return None,
        })
    }

    /// Returns the seconds that were left. As in Linux, a timer that still ran has at least one.
    fn alarm(&self, seconds: u32) -> Result<usize> {
        let new = Schedule { first: Duration::from_secs(seconds.into()), ..Schedule::default() };
        let left = self.os.set_alarm(None, Some(new), false)?.first;
        let rounded = (left + Duration::from_millis(500)).as_secs() as usize;
        Ok(rounded.max(usize::from(!left.is_zero())))
    }

    fn create_timer(&self, clock: Argument, event: Argument, out: Argument) -> Result<usize> {
        let mut signal = Signal { number: SIGALRM, code: SI_TIMER, ..Signal::default() };
        if !event.is_null() {
            // SAFETY: the memory is that of another process, and any bits are valid.
            let event: sigevent = unsafe { event.get() }?;
            signal.value = event.sigev_value.sival_ptr as u64;
            signal.number = if event.sigev_notify == SIGEV_NONE { 0 } else { event.sigev_signo };
            signal.thread = (event.sigev_notify == SIGEV_THREAD_ID)
                .then_some(event.sigev_notify_thread_id as u32);
            super::signals::check(signal.number)?;
        }
        self.put(out, self.os.create_alarm(calls::clock(clock), signal))
    }

    /// Each argument is null, or has an interval and a first expiry.
    fn schedule(
        &self,
        id: Option<u32>,
        [new, old]: [Argument; 2],
        unit: u32,
        is_absolute: bool,
    ) -> Result<usize> {
        let span = |seconds: usize, units: usize| {
            if seconds > isize::MAX as usize || units >= (1_000_000_000 / unit) as usize {
                return Err(Errno(EINVAL));
            }
            Ok(Duration::new(seconds as u64, units as u32 * unit))
        };
        let mut wanted = None;
        if !new.is_null() {
            let words = self.tracee.words::<4>(new.0)?;
            let (interval, first) = (span(words[0], words[1])?, span(words[2], words[3])?);
            wanted = Some(Schedule { first, interval });
        }

        let before = self.os.set_alarm(id, wanted, is_absolute)?;
        let words = |time: Duration| [time.as_secs(), (time.subsec_nanos() / unit).into()];
        self.put(old, [before.interval, before.first].map(words))
    }
}
