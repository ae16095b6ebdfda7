//! The calls of timers that send a signal.

use std::time::Duration;

use libc::*;

use super::thread::Thread;
use crate::argument::Argument;
use crate::os::Error::Errno;
use crate::os::{Clock, Result, Schedule};
use crate::processes::Signal;

/// The smaller unit of a `timeval` and of a `timespec`, in nanoseconds.
#[derive(Clone, Copy)]
pub(crate) enum Unit {
    Micros = 1_000,
    Nanos = 1,
}

impl Thread {
    /// The calls `setitimer` and `getitimer`. Computing takes no time, so the timers of profilers never expire.
    pub(crate) fn interval_timer(
        &self,
        which: c_int,
        new: Option<Argument>,
        old: Argument,
    ) -> Result<usize> {
        match which {
            ITIMER_REAL => self.schedule(None, new, old, Unit::Micros, false),
            _ => self.put(old, [0_u64; 4]),
        }
    }

    /// Returns the seconds that were left. As in Linux, a timer that still ran has at least one.
    pub(crate) fn alarm(&self, seconds: u32) -> Result<usize> {
        let new = Schedule { first: Duration::from_secs(seconds.into()), ..Schedule::default() };
        let left = self.os.set_alarm(None, Some(new), false)?.first;
        let rounded = (left + Duration::from_millis(500)).as_secs() as usize;
        Ok(rounded.max(usize::from(!left.is_zero())))
    }

    pub(crate) fn create_timer(
        &self,
        clock: Clock,
        event: Argument,
        out: Argument,
    ) -> Result<usize> {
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
        self.put(out, self.os.create_alarm(clock, signal))
    }

    /// Each argument is null, or has an interval and a first expiry.
    pub(crate) fn schedule(
        &self,
        id: Option<u32>,
        new: Option<Argument>,
        old: Argument,
        unit: Unit,
        is_absolute: bool,
    ) -> Result<usize> {
        let unit = unit as u32;
        let span = |seconds: usize, units: usize| {
            if seconds > isize::MAX as usize || units >= (1_000_000_000 / unit) as usize {
                return Err(Errno(EINVAL));
            }
            Ok(Duration::new(seconds as u64, units as u32 * unit))
        };
        let mut wanted = None;
        if let Some(new) = new.filter(|it| !it.is_null()) {
            let words = self.tracee.words::<4>(new.0)?;
            let (interval, first) = (span(words[0], words[1])?, span(words[2], words[3])?);
            wanted = Some(Schedule { first, interval });
        }

        let before = self.os.set_alarm(id, wanted, is_absolute)?;
        let words = |time: Duration| [time.as_secs(), (time.subsec_nanos() / unit).into()];
        self.put(old, [before.interval, before.first].map(words))
    }
}
