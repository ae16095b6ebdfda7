//! The keys of `[protocol]` for PBFT, and their validation.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::id::Cluster;
use sim_core::pacing::Pacing;
use sim_core::settings::ConfigError;
use sim_core::time::Duration;

use super::certificates;
use crate::support::config_errors::ConfigErrors;

/// Authentication of pre-prepares, prepares, commits and replies.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Authentication {
    /// Signatures, which a receiver can show to others.
    #[default]
    Signatures,
    /// Vectors of MACs, which convince only their receivers.
    Macs,
}

/// Settings of PBFT.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("x-features" = [
    { "pipeline": 4, "checkpoint_interval": 4, "window": 8, "workload.payload": "1MiB" },
]))]
pub struct Config {
    /// Authentication of pre-prepares, prepares, commits and replies.
    pub authentication: Authentication,
    /// Time that a replica, the primary included, waits for a request to be executed before it
    /// starts a view change; greater than 0, and doubled with every view change in a row (section
    /// 4.5.2).
    #[schemars(extend("x-above-zero" = "300ms"))]
    #[schemars(extend("x-round-trip" = true))]
    pub view_change_timeout: Duration,
    /// Number of sequence numbers between two checkpoints (section 4.3), at least 1.
    #[schemars(range(min = 1))]
    pub checkpoint_interval: u64,
    /// Distance from the low to the high watermark, in sequence numbers (section 4.3); at least the
    /// checkpoint interval, and usually twice that.
    pub window: u64,
    /// Maximum number of requests that share a sequence number, at least 1.
    #[schemars(range(min = 1))]
    pub batch: u32,
    /// Number of unexecuted batches from which on the primary proposes only full ones; default: 1. A deeper pipeline
    /// has a lower latency, and more messages.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1), extend("x-drawn" = false))]
    pub pipeline: Option<u64>,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            authentication: Authentication::Signatures,
            view_change_timeout: Duration::from_millis(300),
            checkpoint_interval: 64,
            window: 128,
            batch: 100,
            pipeline: None,
        }
    }
}

#[cfg(test)]
impl Config {
    /// For scripted tests, which choose each step: a request is proposed at once.
    pub(super) fn scripted() -> Self {
        Self { batch: 1, ..Self::default() }
    }
}

impl Config {
    pub(super) fn depth(&self) -> u64 {
        self.pipeline.unwrap_or(1)
    }
}

/// The most replicas: what they keep of each other grows with the square of their number, here to 1 GB.
const MOST_REPLICAS: u32 = 4_000;

impl Config {
    pub(super) const fn pacing(&self) -> Pacing {
        Pacing::USUAL.with_timeout(self.view_change_timeout)
    }

    pub(super) fn config_errors(&self, cluster: Cluster) -> Vec<ConfigError> {
        let mut errors = ConfigErrors::of(self);
        if cluster.n > MOST_REPLICAS {
            let reason = format!(
                "nodes is {}, but must be at most {MOST_REPLICAS}: each replica keeps what every \
                 other one said",
                cluster.n
            );
            errors.refuse("nodes", reason);
            return errors.0;
        }
        if self.window < self.checkpoint_interval {
            let reason = format!(
                "window is {}, but must be at least checkpoint_interval, {}; twice that is usual",
                self.window, self.checkpoint_interval
            );
            errors.refuse("window", reason);
        }
        if certificates::liars(cluster) == 0 {
            let reason = format!(
                "nodes is {}, but at least 4 replicas are needed to tolerate a Byzantine one",
                cluster.n
            );
            errors.add("nodes", reason, true);
        }
        errors.0
    }
}
