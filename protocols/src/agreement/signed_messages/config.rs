//! The configuration of signed messages: the keys of `[protocol]` and their validation.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::id::Cluster;
use sim_core::settings::ConfigError;
use sim_core::time::Duration;

use crate::agreement::generals::round_errors;

/// Settings of signed messages.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Config {
    /// Number of traitors to tolerate, at most n − 2; there are m + 1 rounds. n − 2 by default.
    pub m: Option<u32>,
    /// Duration of a round, above zero; longer than the maximum message delay.
    #[schemars(extend("x-round-trip" = "fits"))]
    pub round: Duration,
    /// Default order of a general that received none, or several: an option by its position, from
    /// 0; the last if there are fewer.
    pub default: u8,
}

impl Default for Config {
    fn default() -> Self {
        Self { m: None, round: Duration::from_millis(100), default: 1 }
    }
}

impl Config {
    /// The traitors that are survived.
    pub(crate) fn traitors_survived(&self, cluster: Cluster) -> u32 {
        self.m.unwrap_or(cluster.n.saturating_sub(2))
    }

    /// The number of rounds, m + 1.
    pub fn rounds(&self, cluster: Cluster) -> u32 {
        self.traitors_survived(cluster).saturating_add(1)
    }

    pub(super) fn config_errors(&self, cluster: Cluster) -> Vec<ConfigError> {
        let (n, m) = (cluster.n, self.traitors_survived(cluster));
        let mut errors = round_errors(self.round);
        if m > n.saturating_sub(2) {
            let reason = format!(
                "m is {m}, but must be at most {} for {n} generals, so that two are loyal",
                n.saturating_sub(2)
            );
            errors.refuse("m", reason);
        }
        errors.0
    }
}
