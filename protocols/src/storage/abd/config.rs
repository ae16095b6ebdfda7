//! The configuration of ABD: the keys of `[protocol]` and their validation.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::settings::ConfigError;
use sim_core::time::Duration;

use crate::support::config_errors::ConfigErrors;

/// Number of writers of a key.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Writers {
    /// One client per key: it counts its own writes and need not query a majority first. The
    /// workload must ensure that no two clients write the same key (`writers` in `[workload]`).
    One,
    /// Any client.
    Many,
}

/// Settings of ABD.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("x-features" = [
    { "preloaded": true, "workload.payload": 100 },
]))]
pub(crate) struct Config {
    /// Number of writers of a key.
    pub writers: Writers,
    /// Whether a reader writes the value back to a majority before it answers. Without, only
    /// regularity is promised.
    pub write_back: bool,
    /// Time after which a client repeats its request to nodes that have not answered; above zero.
    #[schemars(extend("x-above-zero" = "100ms"))]
    #[schemars(extend("x-round-trip" = true))]
    pub retransmit: Duration,
    /// Whether every key was written before the run, so that each read has a value to write back. Otherwise a read
    /// of an unwritten key takes one round trip.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub preloaded: Option<bool>,
}

impl Default for Config {
    fn default() -> Self {
        let retransmit = Duration::from_millis(100);
        Self { writers: Writers::Many, write_back: true, retransmit, preloaded: None }
    }
}

impl Config {
    pub(super) fn config_errors(&self) -> Vec<ConfigError> {
        ConfigErrors::of(self).0
    }
}

impl Config {
    pub(super) fn is_preloaded(&self) -> bool {
        self.preloaded == Some(true)
    }
}
