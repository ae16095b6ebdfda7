//! The configuration of replicated data: the keys of `[protocol]` and their validation.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::id::Cluster;
use sim_core::settings::ConfigError;
use sim_core::time::Duration;

use super::data::Type;
use super::timestamps::Source;
use crate::support::config_errors::ConfigErrors;

/// How replicas exchange updates.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Sync {
    /// State-based: replicas send their whole state.
    State,
    /// Delta-based: replicas send the changes since the receiver's last acknowledgement.
    Delta,
    /// Operation-based: replicas broadcast operations, and digests of those that they have
    /// received.
    Operation,
}

/// Order in which a replica contacts the others.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Peers {
    /// Random peers each time.
    Random,
    /// All peers in turn.
    RoundRobin,
}

/// Settings of the replicated data.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Config {
    /// Replicated data type.
    #[serde(rename = "type")]
    pub data: Type,
    /// How replicas exchange updates.
    pub sync: Sync,
    /// Time between two synchronizations that a replica starts; above zero.
    #[schemars(extend("x-above-zero" = "100ms"))]
    pub interval: Duration,
    /// Whether states and deltas leave as soon as an update is made, to all others, as operations always do.
    /// Otherwise they wait for `interval`.
    #[schemars(extend("x-needs" = "sync=state,delta", "x-assumed" = "updates are sent at once"))]
    pub eager: bool,
    /// Number of peers that a replica contacts each time; 1 to n−1.
    pub fanout: u32,
    /// Order in which a replica contacts its peers.
    pub peers: Peers,
    /// Whether changes received from a replica are sent back to it (Enes et al.,
    /// "Efficient Synchronization of State-based CRDTs", 2019, section 4, avoid it).
    #[schemars(extend("x-needs" = "sync=delta"))]
    pub back_propagation: bool,
    /// Resolution of timestamps, to which writes round their clock down; above
    /// zero. The coarser it is, the more writes have equal timestamps.
    #[schemars(extend("x-above-zero" = "100ms"))]
    #[schemars(extend("x-needs" = "type=lww-register"))]
    pub granularity: Duration,
    /// Number of records on disk after which they are compacted to a snapshot; at least 1.
    #[schemars(range(min = 1))]
    pub snapshot_every: u32,
    /// Timestamps of writes: `hybrid` (the default) ones are later than every write that the writer has seen. With
    /// `wall-clock`, a writer whose clock is behind loses to earlier writes.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "type=lww-register"))]
    #[schemars(extend("x-assumed" = "hybrid timestamps"))]
    pub timestamps: Option<Source>,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            data: Type::OrSet,
            sync: Sync::State,
            interval: Duration::from_millis(100),
            eager: true,
            fanout: 1,
            peers: Peers::Random,
            back_propagation: false,
            granularity: Duration::from_millis(1),
            snapshot_every: 64,
            timestamps: None,
        }
    }
}

impl Config {
    pub(super) fn config_errors(&self, cluster: Cluster) -> Vec<ConfigError> {
        let mut errors = ConfigErrors::of(self);
        errors.need_within("fanout", 1..=cluster.n.saturating_sub(1).max(1), self.fanout);
        errors.0
    }
}
