//! The configuration of monotonic concession: the keys of `[protocol]` and their validation.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::id::Cluster;
use sim_core::settings::ConfigError;
use sim_core::time::Duration;

use crate::bargaining::negotiation;

/// Settings of monotonic concession.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("x-features" = [
    {
        "workload.thinking": ["10ms..300ms"], "workload.call_errors": ["20%"],
        "workload.call_retries": 1, "workload.disagreement": [300, 300]
    },
    { "retransmit": "0s" }
]))]
pub(crate) struct Config {
    /// Time after its request at which a party breaks off without agreement, by its own clock;
    /// above zero.
    #[schemars(extend("x-above-zero" = "10s"))]
    pub deadline: Duration,
    /// Time between retransmissions of a proposal while a party waits for the other's; `0s` sends
    /// it once, which is enough only where no message is lost and no party restarts.
    #[schemars(extend("x-round-trip" = "fits"))]
    pub retransmit: Duration,
}

impl Default for Config {
    fn default() -> Self {
        Self { deadline: Duration::from_secs(10), retransmit: Duration::from_millis(200) }
    }
}

impl Config {
    pub(super) fn config_errors(&self, cluster: Cluster) -> Vec<ConfigError> {
        negotiation::config_errors(self, cluster).0
    }
}
