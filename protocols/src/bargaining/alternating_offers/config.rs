//! The configuration of alternating offers: the keys of `[protocol]` and their validation.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::id::Cluster;
use sim_core::rng::Ratio;
use sim_core::settings::ConfigError;
use sim_core::time::Duration;

use crate::bargaining::negotiation;

/// The most rounds: backward induction looks at all outcomes in each.
const ROUNDS_MAX: u32 = 1_000;

/// Settings of alternating offers.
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
    /// Discount factor of each party: the share of a gain that is left if agreement comes one round
    /// later, `0%` to `100%`. The first party, n0, proposes first.
    pub patience: [Ratio; 2],
    /// Discount factor that each party assumes for the other, `0%` to `100%`; the true one by
    /// default.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub assumed: Option<Ratio>,
    /// Number of rounds after which the negotiation ends without agreement; 1 to 1000.
    #[schemars(range(min = 1, max = ROUNDS_MAX))]
    pub rounds: u32,
    /// Time after its request at which a party breaks off without agreement, by its own clock;
    /// above zero.
    #[schemars(extend("x-above-zero" = "10s"))]
    pub deadline: Duration,
    /// Time between retransmissions of an offer while a party waits for an answer; `0s` sends it
    /// once.
    #[schemars(extend("x-round-trip" = "fits"))]
    pub retransmit: Duration,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            patience: [Ratio::new(9, 10); 2],
            assumed: None,
            rounds: 100,
            deadline: Duration::from_secs(10),
            retransmit: Duration::from_millis(200),
        }
    }
}

impl Config {
    /// The patience of both as one of them sees it.
    pub(super) fn seen_by(&self, party: usize) -> [Ratio; 2] {
        let mut patience = self.patience;
        if let Some(assumed) = self.assumed {
            patience[1 - party] = assumed;
        }
        patience
    }

    pub(super) fn config_errors(&self, cluster: Cluster) -> Vec<ConfigError> {
        negotiation::config_errors(self, cluster).0
    }
}
