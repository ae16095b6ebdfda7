//! Progress of a run under way, and its cancellation, for another thread.

mod trend;

use std::cell::RefCell;
use std::fmt;
use std::panic::RefUnwindSafe;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use crate::values::time::Time;

pub use trend::Trend;

thread_local! {
    static ATTACHED: RefCell<Option<Probe>> = const { RefCell::new(None) };
}

/// Shows how far the runs of one thread have come, and cancels them. Clones refer to the same probe.
#[derive(Clone, Debug, Default)]
pub struct Probe {
    is_cancelled: Arc<AtomicBool>,
    /// The bits of an `f64`.
    share: Arc<AtomicU64>,
    events: Arc<AtomicU64>,
    /// The simulated time, in nanoseconds.
    now: Arc<AtomicU64>,
    condition: Option<Condition>,
}

/// The requests of a run under way.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Backlog {
    /// The simulated time.
    pub at: Time,
    /// How many requests were made so far.
    pub requests: u64,
    /// How many of them were neither answered nor refused.
    pub waiting: u64,
    /// How many of them were refused.
    pub refused: u64,
    /// The proposals since the warm-up.
    pub proposals: u64,
    /// How many of them `batch` has limited.
    pub full_proposals: u64,
}

/// Says whether a run ends before its time.
#[derive(Clone)]
struct Condition(Arc<dyn Fn(Backlog) -> bool + Send + Sync + RefUnwindSafe>);

impl fmt::Debug for Condition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Condition")
    }
}

/// Restores the probe that was attached before, also after a panic.
struct Attached(Option<Probe>);

impl Drop for Attached {
    fn drop(&mut self) {
        ATTACHED.set(self.0.take());
    }
}

impl Probe {
    /// Returns a probe for another thread, which is cancelled together with this one.
    #[must_use]
    pub fn sibling(&self) -> Self {
        Self {
            is_cancelled: Arc::clone(&self.is_cancelled),
            share: Arc::default(),
            events: Arc::default(),
            now: Arc::default(),
            condition: None,
        }
    }

    /// Returns the same probe, under which a run also ends once `condition` holds. It is asked every few hundred events,
    /// always at the same ones. The outcome of such a run covers only its beginning.
    #[must_use]
    pub fn ending_if(
        &self,
        condition: impl Fn(Backlog) -> bool + Send + Sync + RefUnwindSafe + 'static,
    ) -> Self {
        Self { condition: Some(Condition(Arc::new(condition))), ..self.clone() }
    }

    /// Watches the runs that `work` makes on this thread. Returns `None` if they were cancelled.
    pub fn watch<T>(&self, work: impl FnOnce() -> T) -> Option<T> {
        let _attached = Attached(ATTACHED.replace(Some(self.clone())));
        let result = work();
        self.share.store(0, Ordering::Relaxed);
        self.events.store(0, Ordering::Relaxed);
        self.show_time(Time::ZERO);
        (!self.is_cancelled()).then_some(result)
    }

    /// Returns whether [`cancel`](Self::cancel) was called.
    pub fn is_cancelled(&self) -> bool {
        self.is_cancelled.load(Ordering::Relaxed)
    }

    /// Returns the simulated time of the run under way.
    pub fn time(&self) -> Time {
        Time::from_nanos(self.now.load(Ordering::Relaxed))
    }

    /// Sets that time. The kernel does so every few hundred events, which is too seldom where those are slow.
    pub fn show_time(&self, now: Time) {
        self.now.store(now.as_nanos(), Ordering::Relaxed);
    }

    /// Ends the runs under way within a few hundred events.
    pub fn cancel(&self) {
        self.is_cancelled.store(true, Ordering::Relaxed);
    }

    /// Returns how far the run under way has come, from 0 to 1: the share of its simulated time, of its requests or of
    /// its limit on events, whichever is used up most.
    pub fn share(&self) -> f64 {
        f64::from_bits(self.share.load(Ordering::Relaxed))
    }

    /// Returns the events of the run under way so far.
    pub fn events(&self) -> u64 {
        self.events.load(Ordering::Relaxed)
    }

    /// Returns the probe that watches this thread.
    pub fn attached() -> Option<Self> {
        ATTACHED.with_borrow(Clone::clone)
    }

    /// Notes how far a run has come. Returns whether it goes on.
    pub(crate) fn report(&self, backlog: Backlog, share: f64, events: u64) -> bool {
        self.events.store(events, Ordering::Relaxed);
        self.show_time(backlog.at);
        self.share.store(share.min(1.0).to_bits(), Ordering::Relaxed);
        let is_over = self.condition.as_ref().is_some_and(|condition| condition.0(backlog));
        !is_over && !self.is_cancelled()
    }
}
