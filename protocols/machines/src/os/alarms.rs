//! The timers of a process that send it a signal.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::task::{Context, Waker};
use std::time::Duration;

use synod_tracer::Error::Errno;
use synod_tracer::libc::{EINVAL, SI_KERNEL, SIGALRM};
use synod_tracer::{Clock, Result, Schedule, Signal};

use super::counter::Counter;
use super::process::Process;
use super::threads::Thread;
use crate::lock;

type Timer = Arc<Mutex<Counter>>;

#[derive(Default)]
pub(super) struct Alarms {
    /// By their numbers. That of `alarm` and `setitimer` has none.
    all: BTreeMap<Option<u32>, (Timer, Signal)>,
    created: u32,
}

impl Alarms {
    pub(super) fn create(&mut self, timer: Timer, signal: Signal) -> u32 {
        let id = self.created;
        self.created += 1;
        self.all.insert(Some(id), (timer, Signal { sender: id, ..signal }));
        id
    }

    pub(super) fn remove(&mut self, id: u32) -> Result {
        self.all.remove(&Some(id)).map(drop).ok_or(Errno(EINVAL))
    }

    /// Only the timer without a number outlasts `execve`.
    pub(super) fn remove_created(&mut self) {
        self.all.retain(|id, _| id.is_none());
    }

    pub(super) fn is_any_set(&self) -> bool {
        self.all.values().any(|(timer, _)| !lock(timer).schedule(Duration::ZERO).first.is_zero())
    }
}

impl Process {
    /// Sends the signals of the timers that have expired.
    pub(super) fn ring_alarms(&self) {
        for (timer, signal) in lock(&self.alarms).all.values() {
            if lock(timer).poll_take(&Context::from_waker(Waker::noop())).is_ready() {
                self.send(*signal);
            }
        }
    }
}

impl Thread {
    /// Returns the earlier schedule.
    pub(super) fn schedule_alarm(
        &self,
        id: Option<u32>,
        new: Option<Schedule>,
        is_absolute: bool,
    ) -> Result<Schedule> {
        let mut alarms = lock(&self.process.alarms);
        alarms.all.entry(None).or_insert_with(|| {
            let signal = Signal { number: SIGALRM, code: SI_KERNEL, ..Signal::default() };
            (lock(&self.tree.timers).add(Clock::Monotonic), signal)
        });
        let timer = Arc::clone(&alarms.all.get(&id).ok_or(Errno(EINVAL))?.0);
        drop(alarms);

        let (clock, now) = (lock(&timer).clock.expect("it is a timer"), self.tree.scheduler.now());
        let before = lock(&timer).schedule(now);
        // Computing takes no time, so the timers of watchdogs and profilers never expire.
        if let Some(new) = new.filter(|_| !matches!(clock, Clock::Processor)) {
            lock(&timer).arm(
                new,
                if is_absolute { self.reading(clock) } else { Duration::ZERO },
                now,
            );
            self.process.ring_alarms();
        }
        Ok(before)
    }
}
