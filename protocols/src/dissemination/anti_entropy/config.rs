//! The keys of `[protocol]` for anti-entropy, and their validation.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::settings::ConfigError;
use sim_core::time::Duration;

use crate::support::config_errors::ConfigErrors;

/// Method of finding the differences between two nodes.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Exchange {
    /// No comparison: the whole state is sent.
    Full,
    /// A list of the versions that the asking node has.
    Digest,
    /// Hashes, compared down a tree and only where they differ.
    Merkle,
}

/// When a node drops the tombstone of a deleted entry.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Collect {
    /// Some time after the node knows that every node has it.
    SeenByAll,
    /// Some time after the node learnt of the deletion, as Cassandra does (`gc_grace_seconds`). A node
    /// that is away for longer brings the entry back.
    Age,
}

/// Settings of anti-entropy.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Config {
    /// Method of finding the differences between two nodes.
    pub exchange: Exchange,
    /// Time between two exchanges that a node starts, greater than 0.
    #[schemars(extend("x-above-zero" = "100ms", "x-round-trip" = true))]
    pub period: Duration,
    /// From when `collect_after` counts: `seen-by-all`, when the node knows that every node has the
    /// tombstone, or `age`, when the node learnt of the deletion. With `age` a node that is away for
    /// longer brings deleted entries back.
    pub collect: Collect,
    /// Time that a tombstone is kept after the moment that `collect` names; `0s` drops it at once. Use
    /// many periods: once the others have dropped it, a node can no longer learn from them that every
    /// node has it.
    pub collect_after: Duration,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            exchange: Exchange::Digest,
            period: Duration::from_millis(100),
            collect: Collect::SeenByAll,
            collect_after: Duration::from_secs(1),
        }
    }
}

impl Config {
    pub(super) fn config_errors(&self) -> Vec<ConfigError> {
        ConfigErrors::of(self).0
    }
}
