//! The settings of the ordering layer.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::pacing::Pacing;
use sim_core::time::Duration;

use super::pacing::{self, Growth};

/// Receivers of a request.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Submit {
    /// Every replica receives and answers it.
    All,
    /// The nearest replica proposes it, and answers with a proof of the commit. A retry goes to the next replica.
    One,
}

/// How requests reach the replicas that execute them.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Mempool {
    /// Proposals carry the requests.
    Local,
    /// Each replica spreads batches of its own clients' requests, a quorum certifies that it has stored them, and
    /// proposals carry these certificates.
    Shared,
    /// Clients send each request to all replicas, and proposals carry its digest.
    Digests,
}

/// Settings of every ordering protocol.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("x-marks-need" = { "batch_fetched": { "values": { "mempool": ["shared"] } } }))]
#[schemars(extend("x-features" = [
    { "mempool": "local", "submit": "one", "leader_views": 2, "leader_reputation": true, "timeout_factor": 1.5 },
    { "mempool": "shared", "workload.payload": "1MiB" },
]))]
#[non_exhaustive]
pub struct Config {
    /// Time that a replica waits for a leader, or for a lost message; greater than 0.
    #[schemars(extend("x-above-zero" = "300ms", "x-round-trip" = true))]
    pub view_change_timeout: Duration,
    /// Maximum number of requests in a proposal, or in a batch of the shared mempool; at least 1.
    #[schemars(range(min = 1))]
    pub batch: u32,
    /// Whether requests travel in proposals, through a shared mempool, or only from their clients.
    pub mempool: Mempool,
    /// Time for which the shared mempool collects requests before it sends a batch that is not full.
    #[schemars(extend("x-needs" = "mempool=shared", "x-assumed" = "mempool batches every {}"))]
    pub batch_delay: Duration,
    /// Replicas to which a client sends a request; default: all, or one with a shared mempool.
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
    /// Whether a leader that has failed is passed over until it votes again; default: false.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub leader_reputation: Option<bool>,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            view_change_timeout: Duration::from_millis(300),
            batch: 100,
            mempool: Mempool::Local,
            batch_delay: Duration::from_millis(100),
            submit: None,
            leader_views: None,
            timeout_factor: None,
            growth_after: None,
            growth_steps: None,
            leader_reputation: None,
        }
    }
}

impl Config {
    /// The default pacing of a protocol, with what these settings change.
    pub(crate) fn pacing(&self, own: Pacing) -> Pacing {
        let own = own.with_timeout(self.view_change_timeout);
        let mut pacing =
            pacing::with_growth(own, self.timeout_factor, self.growth_after, self.growth_steps);
        pacing.leader_views = self.leader_views.unwrap_or(own.leader_views);
        pacing.has_reputation = self.leader_reputation.unwrap_or(own.has_reputation);
        pacing
    }

    /// The first key of the pacemaker that is set.
    pub(super) fn key_of_pacemaker(&self) -> Option<&'static str> {
        let keys = [
            ("leader_views", self.leader_views.is_some()),
            ("leader_reputation", self.leader_reputation.is_some()),
            ("timeout_factor", self.timeout_factor.is_some()),
            ("growth_after", self.growth_after.is_some()),
            ("growth_steps", self.growth_steps.is_some()),
        ];
        keys.into_iter().find(|(_, is_set)| *is_set).map(|(key, _)| key)
    }

    /// Where clients submit. A shared mempool exists so that only one replica has to send a request to the others.
    pub(super) const fn receivers(&self) -> Option<Submit> {
        match self.mempool {
            Mempool::Local | Mempool::Digests => self.submit,
            Mempool::Shared => Some(Submit::One),
        }
    }
}
