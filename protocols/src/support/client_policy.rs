//! How long a real client library waits: for an answer, for a connection, and between its attempts.

use sim_core::rng::Random;
use sim_core::time::{Duration, DurationRange};

#[derive(Clone, Copy, Debug, Hash)]
pub(crate) struct ClientPolicy {
    /// The wait for an answer, after which the client closes its connection.
    pub(crate) request_timeout: Duration,
    /// The first and the longest wait for a new connection.
    pub(crate) connect_timeout: DurationRange,
    /// The first and the longest pause after a failure.
    pub(crate) backoff: DurationRange,
}

/// A wait that doubles with each failure. It varies by a fifth, but never exceeds the longest: `ExponentialBackoff` of
/// Kafka's clients.
pub(crate) fn grown(waits: DurationRange, failures: u32, random: &mut impl Random) -> Duration {
    let usual = (waits.min * (1 << failures.min(32))).min(waits.max);
    let jitter = Duration::from_nanos(usual.as_nanos() / 5);
    let range = DurationRange { min: usual - jitter, max: usual.saturating_add(jitter) };
    random.between(range).min(waits.max)
}
