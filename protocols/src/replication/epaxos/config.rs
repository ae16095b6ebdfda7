//! The keys of `[protocol]` for EPaxos, and their validation.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::settings::ConfigError;
use sim_core::time::Duration;

use crate::support::config_errors::ConfigErrors;

/// Settings of EPaxos.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("x-features" = [{ "nodes": 7 }, { "workload.payload": 100_000 }]))]
pub struct Config {
    /// Time for which a command is not committed until another replica recovers it; greater than 0, and
    /// usually several round trips. The next replica in turn waits once as long, the one after it twice as
    /// long, and so on.
    #[schemars(extend("x-above-zero" = "200ms"))]
    #[schemars(extend("x-round-trip" = true))]
    pub recovery_timeout: Duration,
    /// Time until a replica repeats a message that was not answered: greater than 0, usually more than a
    /// round trip, and shorter than `recovery_timeout`.
    #[schemars(extend("x-above-zero" = "50ms"))]
    #[schemars(extend("x-round-trip" = true))]
    pub retransmission: Duration,
    /// The most commands that a replica proposes together, at least 1. They share one instance, its
    /// dependencies and its messages.
    #[schemars(range(min = 1))]
    pub batch: u32,
    /// Time for which a replica collects commands for a batch, if `batch` is more than 1. With `0ms` a batch
    /// takes what came while the replica was busy.
    #[schemars(extend("x-needs" = "batch!=1"))]
    pub batch_delay: Duration,
    /// Whether a coordinator asks only the nearest replicas that it needs, by measured round trips, and the others if
    /// one of them does not answer in time. This saves messages, and costs time when a replica is down.
    pub thrifty: bool,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            recovery_timeout: Duration::from_millis(200),
            retransmission: Duration::from_millis(50),
            batch: 100,
            batch_delay: Duration::ZERO,
            thrifty: false,
        }
    }
}

#[cfg(test)]
impl Config {
    /// For scripted tests, which choose each step: a request is proposed at once.
    pub(super) fn scripted() -> Self {
        Self { batch: 1, batch_delay: Duration::from_millis(5), ..Self::default() }
    }
}

impl Config {
    /// How many periods of `retransmission` the recovery timeout lasts, rounded up.
    pub(super) fn recovery_ticks(&self) -> u32 {
        let [timeout, tick] = [self.recovery_timeout, self.retransmission].map(Duration::as_nanos);
        u32::try_from(timeout.div_ceil(tick)).unwrap_or(u32::MAX)
    }

    pub(super) fn config_errors(&self) -> Vec<ConfigError> {
        let mut errors = ConfigErrors::of(self);
        if self.retransmission >= self.recovery_timeout {
            let reason = format!(
                "retransmission is {}, but must be shorter than recovery_timeout, {}; a quarter of that \
                 is usual",
                self.retransmission, self.recovery_timeout
            );
            errors.add("retransmission", reason, true);
        }
        errors.0
    }
}
