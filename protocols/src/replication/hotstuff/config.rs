//! The keys of `[protocol]` for HotStuff, and their validation.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::extras::Extras;
use sim_core::id::Cluster;
use sim_core::pacing::Pacing;
use sim_core::settings::ConfigError;
use sim_core::time::Duration;

use crate::replication::ordering::pacing;
use crate::replication::pbft::certificates;
use crate::support::config_errors::ConfigErrors;

/// Views in a row with which a leader can commit its own first block: three certificates in a row, and
/// a proposal that carries the last.
pub(super) const COMMITTING_VIEWS: u32 = 4;

pub(super) const PACING: Pacing =
    Pacing::USUAL.with_relayed_votes().with_leader_views(COMMITTING_VIEWS);

/// Settings of HotStuff.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Config {
    /// Time that a replica waits in a view before it gives the leader up; greater than 0.
    #[schemars(extend("x-above-zero" = "300ms"))]
    #[schemars(extend("x-round-trip" = true))]
    pub view_change_timeout: Duration,
    /// Maximum number of requests in a block, at least 1.
    #[schemars(range(min = 1))]
    pub batch: u32,
    /// Number of views in a row with one leader, at least 1. With fewer than 4, a crashed replica can
    /// prevent every commit: three views in a row need their certificates.
    #[schemars(range(min = 1))]
    pub leader_views: u32,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            view_change_timeout: Duration::from_millis(300),
            batch: 100,
            leader_views: COMMITTING_VIEWS,
        }
    }
}

impl Config {
    pub(super) fn pacing(&self, extras: &Extras) -> Pacing {
        pacing::of(
            PACING.with_timeout(self.view_change_timeout).with_leader_views(self.leader_views),
            extras,
        )
    }

    pub(super) fn config_errors(&self, cluster: Cluster) -> Vec<ConfigError> {
        let mut errors = ConfigErrors::of(self);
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
