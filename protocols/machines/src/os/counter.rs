//! `eventfd` and `timerfd`. Both count something until a read takes the count.

use std::sync::{Arc, Mutex, Weak};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use synod_tracer::libc::{EPOLLIN, EPOLLOUT};
use synod_tracer::{Clock, Schedule};

use crate::lock;
use crate::machine::{wait, wake};

#[derive(Default)]
pub(super) struct Counter {
    count: u64,
    is_semaphore: bool,
    waiting: Vec<Waker>,
    /// Those who would write. A read wakes them.
    writers: Vec<Waker>,
    /// Only a timer has one.
    pub(super) clock: Option<Clock>,
    /// Its next expiry, since the start of the process.
    due: Option<Duration>,
    interval: Duration,
}

impl Counter {
    pub(super) fn event(count: u64, is_semaphore: bool) -> Arc<Mutex<Self>> {
        Arc::new(Mutex::new(Self { count, is_semaphore, ..Self::default() }))
    }

    pub(super) fn add(&mut self, count: u64) {
        self.count = self.count.saturating_add(count);
        wake(&mut self.waiting);
    }

    pub(super) fn poll_take(&mut self, cx: &Context<'_>) -> Poll<u64> {
        if self.count == 0 {
            return wait(&mut self.waiting, cx);
        }
        let taken = if self.is_semaphore { 1 } else { self.count };
        self.count -= taken;
        wake(&mut self.writers);
        Poll::Ready(taken)
    }

    pub(super) fn watch(&mut self, wanted: i32, cx: &Context<'_>) -> i32 {
        for (event, waiting) in [(EPOLLIN, &mut self.waiting), (EPOLLOUT, &mut self.writers)] {
            if wanted & event != 0 {
                let _ = wait::<()>(waiting, cx);
            }
        }
        let writable = if self.clock.is_none() { EPOLLOUT } else { 0 };
        if self.count == 0 { writable } else { EPOLLIN | writable }
    }

    pub(super) fn schedule(&self, now: Duration) -> Schedule {
        Schedule {
            first: self.due.unwrap_or_default().saturating_sub(now),
            interval: self.interval,
        }
    }

    /// `origin` is the present on the scale of the schedule.
    pub(super) fn arm(&mut self, schedule: Schedule, origin: Duration, now: Duration) {
        self.due = now
            .checked_add(schedule.first.saturating_sub(origin))
            .filter(|_| !schedule.first.is_zero());
        (self.count, self.interval) = (0, schedule.interval);
        self.advance(now);
    }

    fn advance(&mut self, now: Duration) {
        let Some(due) = self.due.take_if(|due| *due <= now) else { return };
        let (late, interval) = ((now - due).as_nanos(), self.interval.as_nanos());
        if let Some(into_interval) = late.checked_rem(interval) {
            self.due =
                (now - Duration::from_nanos(into_interval as u64)).checked_add(self.interval);
        }
        assert!(self.due.is_none_or(|next| next > now), "each expiry so far is counted at once");
        self.add(1 + late.checked_div(interval).unwrap_or(0) as u64);
    }
}

/// The timers of a process.
#[derive(Default)]
pub(super) struct Timers(Vec<Weak<Mutex<Counter>>>);

impl Timers {
    pub(super) fn add(&mut self, clock: Clock) -> Arc<Mutex<Counter>> {
        let timer = Arc::new(Mutex::new(Counter { clock: Some(clock), ..Counter::default() }));
        self.0.retain(|other| other.strong_count() > 0);
        self.0.push(Arc::downgrade(&timer));
        timer
    }

    pub(super) fn advance(&self, now: Duration) {
        for timer in self.0.iter().filter_map(Weak::upgrade) {
            lock(&timer).advance(now);
        }
    }

    /// The time until one becomes readable.
    pub(super) fn idle_time(&self, now: Duration) -> Option<Duration> {
        let empty = self.0.iter().filter_map(Weak::upgrade).filter(|timer| lock(timer).count == 0);
        Some(empty.filter_map(|timer| lock(&timer).due).min()?.saturating_sub(now))
    }
}
