//! The keys of `[protocol]` for Mysticeti, and their validation.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::id::Cluster;
use sim_core::pacing::Pacing;
use sim_core::settings::ConfigError;
use sim_core::time::Duration;

use crate::replication::ordering::pacing;
use crate::replication::ordering::{Submit, pacing::Growth};
use crate::replication::pbft::certificates;
use crate::support::config_errors::ConfigErrors;

/// Settings of Mysticeti.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("x-features" = [
    { "submit": "one", "leader_views": 2, "timeout_factor": 1.5 },
    { "workload.payload": "1MiB" },
]))]
pub struct Config {
    /// Time that a replica waits for the block of a round's first leader, greater than 0, and doubled
    /// with every such round in a row. It should be twice the longest latency.
    #[schemars(extend("x-above-zero" = "300ms"))]
    #[schemars(extend("x-round-trip" = true))]
    pub view_change_timeout: Duration,
    /// Maximum number of requests in a block, at least 1.
    #[schemars(range(min = 1))]
    pub batch: u32,
    /// Number of leaders in each round, from 1 to `nodes`. A leader's block is committed one message
    /// delay earlier than others, but any leader whose block is late holds up the order.
    pub leaders: u32,
    /// Time that a replica waits for a block to which others refer before it asks them for it, greater
    /// than 0. A shorter one fetches blocks that are only late.
    #[schemars(extend("x-above-zero" = "50ms"))]
    #[schemars(extend("x-paced" = true))]
    pub fetch_after: Duration,
    /// Replicas to which a client sends a request; default: all.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub submit: Option<Submit>,
    /// Number of views in a row with one leader, which loses the rest of them at a timeout; default: the fewest with which
    /// the protocol stays live.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1), extend("x-drawn" = false))]
    pub leader_views: Option<u32>,
    /// Factor by which failed views lengthen the timeout until the next commit, from 1 to 10, or "none"; default: 2.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub timeout_factor: Option<Growth>,
    /// Number of failed views for each such step; default: 1, or the protocol's own without `timeout_factor`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1), extend("x-drawn" = false))]
    pub growth_after: Option<u32>,
    /// Maximum number of such steps; default: 8, or the protocol's own without `timeout_factor`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(max = 64), extend("x-drawn" = false))]
    pub growth_steps: Option<u32>,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            view_change_timeout: Duration::from_millis(300),
            batch: 100,
            leaders: 1,
            fetch_after: Duration::from_millis(50),
            submit: None,
            leader_views: None,
            timeout_factor: None,
            growth_after: None,
            growth_steps: None,
        }
    }
}

impl Config {
    pub(super) fn pacing(&self) -> Pacing {
        let usual = Pacing::USUAL.with_timeout(self.view_change_timeout);
        let usual = usual.with_leader_views(self.leader_views.unwrap_or(usual.leader_views));
        pacing::with_growth(usual, self.timeout_factor, self.growth_after, self.growth_steps)
    }

    pub(super) fn config_errors(&self, cluster: Cluster) -> Vec<ConfigError> {
        let mut errors = ConfigErrors::of(self);
        errors.need_within("leaders", 1..=cluster.n.max(1), self.leaders);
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
