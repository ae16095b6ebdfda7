//! The keys of `[protocol]` for Tendermint, and their validation.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::id::Cluster;
use sim_core::settings::ConfigError;
use sim_core::time::Duration;

use crate::replication::ordering::Submit;
use crate::replication::ordering::pacing::Growth;
use crate::replication::pbft::certificates;
use crate::support::config_errors::ConfigErrors;

/// Settings of Tendermint.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("x-features" = [
    { "nodes": 5, "voting_power": [3, 2, 2, 2, 1], "submit": "one", "timeout_factor": 1.5 },
    { "empty_blocks": "after-change", "commit_pause": "20ms", "workload.payload": "1MiB" },
]))]
pub struct Config {
    /// Time that a replica waits in each step of the first round of a height, greater than 0.
    #[schemars(extend("x-above-zero" = "300ms"))]
    #[schemars(extend("x-round-trip" = true))]
    pub view_change_timeout: Duration,
    /// Time that each further round adds to the timeout of each step, unless `timeout_factor` is set.
    #[schemars(extend("x-above-zero" = "100ms"))]
    #[schemars(extend("x-paced" = true))]
    pub timeout_growth: Duration,
    /// Time after each block before the next one is proposed, so that late votes come in (CometBFT's
    /// `timeout_commit`).
    pub commit_pause: Duration,
    /// Maximum number of requests in a block, at least 1.
    #[schemars(range(min = 1))]
    pub batch: u32,
    /// Time that a replica waits for the proposal of the first round; default: `view_change_timeout`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-above-zero" = "3s", "x-round-trip" = true, "x-drawn" = false))]
    pub timeout_propose: Option<Duration>,
    /// Time that it waits for more prevotes after a quorum that does not agree; default: `view_change_timeout`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-above-zero" = "1s", "x-round-trip" = true, "x-drawn" = false))]
    pub timeout_prevote: Option<Duration>,
    /// Time that it waits for more precommits after a quorum that decides no block; default: `view_change_timeout`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-above-zero" = "1s", "x-round-trip" = true, "x-drawn" = false))]
    pub timeout_precommit: Option<Duration>,
    /// Replicas to which a client sends a request; default: all.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub submit: Option<Submit>,
    /// Votes of each replica, which also set how often it proposes; default: equal.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-drawn" = false))]
    pub voting_power: Vec<u64>,
    /// When blocks without requests are made; default: only if a request could not be proposed otherwise.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub empty_blocks: Option<EmptyBlocks>,
    /// Time for which a connection collects messages before it sends them. With it, replicas gossip as in CometBFT: they
    /// pass requests on, and return from a restart through block sync.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub flush_throttle: Option<Duration>,
    /// Time between two looks for proposals and votes that a peer lacks. It also makes replicas gossip.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub gossip_sleep: Option<Duration>,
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
            timeout_growth: Duration::from_millis(100),
            commit_pause: Duration::ZERO,
            batch: 100,
            timeout_propose: None,
            timeout_prevote: None,
            timeout_precommit: None,
            submit: None,
            voting_power: Vec::new(),
            empty_blocks: None,
            flush_throttle: None,
            gossip_sleep: None,
            timeout_factor: None,
            growth_after: None,
            growth_steps: None,
        }
    }
}

impl Config {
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

/// When blocks without requests are made.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum EmptyBlocks {
    /// At every height.
    Always,
    /// After each block with requests, to sign the state that it has led to.
    AfterChange,
}

impl Config {
    pub(super) const fn gossips(&self) -> bool {
        self.flush_throttle.is_some() || self.gossip_sleep.is_some()
    }

    pub(super) fn errors_of_votes(&self, cluster: Cluster) -> Vec<ConfigError> {
        /// `MaxTotalVotingPower` in `types/validator_set.go`, which keeps the priorities from overflowing.
        const MOST_VOTES: u64 = i64::MAX as u64 / 8;
        let (mut errors, powers) = (ConfigErrors::default(), &self.voting_power);
        if !powers.is_empty() && powers.len() != cluster.n as usize {
            let (count, n) = (powers.len(), cluster.n);
            errors.refuse("voting_power", format!("voting_power has {count} values, but there are {n} nodes: write one for each, or nodes={count}"));
        } else if powers.contains(&0)
            || powers.iter().copied().fold(0, u64::saturating_add) > MOST_VOTES
        {
            errors.refuse(
                "voting_power",
                format!("each voting power must be at least 1, and their sum at most {MOST_VOTES}"),
            );
        }
        errors.0
    }
}
