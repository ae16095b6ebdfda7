//! The keys of `[protocol]` for Multi-Paxos, and their validation.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::id::Cluster;
use sim_core::settings::ConfigError;
use sim_core::time::{Duration, DurationRange};

use crate::support::config_errors::ConfigErrors;

use crate::replication::FirstLeader;

/// Settings of Multi-Paxos.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("x-features" = [{ "thrifty": true }, { "workload.payload": 100_000 }]))]
pub struct Config {
    /// Time without a message from a leader after which a server prepares a ballot of its own, drawn
    /// anew from this range each time the timer is set; greater than 0.
    #[schemars(extend("x-above-zero" = "150ms..300ms"))]
    #[schemars(extend("x-round-trip" = true))]
    pub election_timeout: DurationRange,
    /// Time between a leader's heartbeats: greater than 0, and usually a third of the shortest election
    /// timeout.
    #[schemars(extend("x-above-zero" = "50ms"))]
    #[schemars(extend("x-paced" = true))]
    pub heartbeat: Duration,
    /// Number of servers that must accept an entry, at least 1 (Flexible Paxos); default: a majority.
    /// So many that they share a server with these must promise a new leader to follow it.
    pub accept_quorum: Option<u32>,
    /// Node that stands for election as soon as the cluster starts, such as `0`. With `elected` it is the one whose
    /// timer ends first.
    #[schemars(extend("x-drawn" = false))]
    pub first_leader: FirstLeader,
    /// Maximum number of requests that the leader proposes together, at least 1.
    #[schemars(range(min = 1))]
    pub batch: u32,
    /// Time for which the leader collects requests for a batch. With `0ms` a batch takes what came while the
    /// leader was busy.
    #[schemars(extend("x-needs" = "batch!=1"))]
    pub batch_delay: Duration,
    /// Whether the leader proposes only to the quorum that accepted first, until that fails to answer. The others get
    /// the chosen values in batches, which saves messages but no bandwidth; default: false.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub thrifty: Option<bool>,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            election_timeout: DurationRange::from_millis(150, 300),
            heartbeat: Duration::from_millis(50),
            accept_quorum: None,
            first_leader: FirstLeader::Node(0),
            batch: 100,
            batch_delay: Duration::ZERO,
            thrifty: None,
        }
    }
}

#[cfg(test)]
impl Config {
    /// For scripted tests, which choose each step: a request is proposed at once, and nobody leads at first.
    pub(super) fn scripted() -> Self {
        Self { batch: 1, first_leader: FirstLeader::Elected, ..Self::default() }
    }
}

impl Config {
    /// How many must promise, and how many must accept.
    pub(super) fn quorums(&self, cluster: Cluster) -> [u32; 2] {
        let accept = self.accept_quorum.unwrap_or(cluster.majority()).clamp(1, cluster.n);
        [cluster.n - accept + 1, accept]
    }

    pub(super) fn config_errors(&self, cluster: Cluster) -> Vec<ConfigError> {
        let mut errors = ConfigErrors::of(self);
        if self.heartbeat >= self.election_timeout.min {
            let reason = format!(
                "heartbeat is {}, but must be shorter than the shortest election timeout, {}; a third \
                 of that is usual",
                self.heartbeat, self.election_timeout.min
            );
            errors.add("heartbeat", reason, true);
        }
        if let FirstLeader::Node(first) = self.first_leader {
            errors.need_within("first_leader", 0..=cluster.n - 1, first);
        }
        if let Some(quorum) = self.accept_quorum {
            errors.need_within("accept_quorum", 1..=cluster.n, quorum);
        }
        errors.0
    }
}
