//! How a real client library behaves: whom it asks, and how long it waits for an answer, for a connection, and between
//! its attempts.

use sim_core::rng::Random;
use sim_core::time::{Duration, DurationRange};

/// Whom a client asks, among the nodes that could answer.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub(crate) enum Asks {
    /// A random one.
    Any,
    /// The first of its list, and the next only if that fails.
    InTurn,
    /// Of two random ones, that with fewer requests in flight.
    LessBusy,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub(crate) struct ClientPolicy {
    pub(crate) asks: Asks,
    /// Whether a request is sent again if its connection is reset. Otherwise it fails.
    pub(crate) repeats_after_reset: bool,
    /// The wait for an answer.
    pub(crate) request_timeout: Duration,
    /// The first and the longest wait for a new connection.
    pub(crate) connect_timeout: DurationRange,
    /// The first and the longest pause after a failure.
    pub(crate) backoff: DurationRange,
    /// By how much those two vary.
    pub(crate) jitter_percent: u64,
}

impl ClientPolicy {
    pub(crate) fn connect_timeout(&self, failures: u32, random: &mut impl Random) -> Duration {
        self.grown(self.connect_timeout, failures, random)
    }

    pub(crate) fn backoff(&self, failures: u32, random: &mut impl Random) -> Duration {
        self.grown(self.backoff, failures, random)
    }

    /// A wait that doubles with each failure, but never exceeds the longest.
    fn grown(&self, waits: DurationRange, failures: u32, random: &mut impl Random) -> Duration {
        let usual = (waits.min * (1 << failures.min(32))).min(waits.max);
        let jitter = Duration::from_nanos(usual.as_nanos() / 100 * self.jitter_percent);
        let range = DurationRange { min: usual - jitter, max: usual.saturating_add(jitter) };
        random.between(range).min(waits.max)
    }
}
