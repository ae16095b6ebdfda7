//! The keys of `[protocol]` for Viewstamped Replication, and their validation.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::id::Cluster;
use sim_core::settings::ConfigError;
use sim_core::time::Duration;

use crate::support::config_errors::ConfigErrors;

/// Settings of Viewstamped Replication.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("x-features" = [{ "first_leader": 1, "workload.payload": 100_000 }]))]
pub struct Config {
    /// Time without a message from the primary after which a replica begins the next view; greater than
    /// 0. It doubles with each view that does not come about.
    #[schemars(extend("x-above-zero" = "150ms"))]
    #[schemars(extend("x-round-trip" = true))]
    pub view_change_timeout: Duration,
    /// Time between a primary's heartbeats: greater than 0, and usually a third of
    /// `view_change_timeout`.
    #[schemars(extend("x-above-zero" = "50ms"))]
    #[schemars(extend("x-paced" = true))]
    pub heartbeat: Duration,
    /// Primary when the cluster starts, such as `2`; `0` by default.
    #[schemars(extend("x-drawn" = false))]
    pub first_leader: Option<u32>,
    /// Maximum number of requests that the primary proposes together, at least 1.
    #[schemars(range(min = 1))]
    pub batch: u32,
    /// Time for which the primary collects requests for a batch. With `0ms` a batch takes what came while the
    /// primary was busy.
    #[schemars(extend("x-needs" = "batch!=1"))]
    pub batch_delay: Duration,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            view_change_timeout: Duration::from_millis(150),
            heartbeat: Duration::from_millis(50),
            first_leader: None,
            batch: 100,
            batch_delay: Duration::ZERO,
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
    pub(super) fn config_errors(&self, cluster: Cluster) -> Vec<ConfigError> {
        let mut errors = ConfigErrors::of(self);
        if let Some(first) = self.first_leader {
            errors.need_within("first_leader", 0..=cluster.n - 1, first);
        }
        if self.heartbeat >= self.view_change_timeout {
            let reason = format!(
                "heartbeat is {}, but must be shorter than view_change_timeout, {}; a third of that is \
                 usual",
                self.heartbeat, self.view_change_timeout
            );
            errors.add("heartbeat", reason, true);
        }
        errors.0
    }
}
