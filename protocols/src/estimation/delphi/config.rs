//! The configuration of Delphi: the keys of `[protocol]`, the stopping rule of the panel, and
//! validation.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::id::{Cluster, NodeId};
use sim_core::rng::Ratio;
use sim_core::settings::ConfigError;
use sim_core::time::Duration;

use crate::algorithms::opinion::Feedback;
use crate::support::config_errors::ConfigErrors;

/// The most rounds of a panel.
const ROUNDS_MAX: u32 = 1 << 12;

/// Settings of the Delphi panel.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Config {
    /// Share of the distance to the median that an expert keeps when it revises its estimate, `0%`
    /// to `100%`, by node; a list that is too short starts over.
    pub stubbornness: Vec<Ratio>,
    /// Number of experts whose estimates the facilitator does not wait for; fewer than all.
    pub absent: u32,
    /// Interquartile range of the estimates at which the panel stops, in the unit of the estimates;
    /// by default the distance within which the agents are to end.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub spread: Option<u64>,
    /// Change of the median since the last round at or below which the panel stops, in the unit of
    /// the estimates; by default this is not checked.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stable: Option<u64>,
    /// Maximum number of rounds, 1 to 4096.
    #[schemars(range(min = 1, max = ROUNDS_MAX))]
    pub rounds: u32,
    /// Time between retransmissions of an estimate while an expert waits for feedback; `0s` sends
    /// it once.
    #[schemars(extend("x-round-trip" = "fits"))]
    pub retransmit: Duration,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            stubbornness: vec![Ratio::new(1, 2)],
            absent: 0,
            spread: None,
            stable: None,
            rounds: 10,
            retransmit: Duration::from_millis(200),
        }
    }
}

impl Config {
    /// The next estimate of an expert that is told the median: of the way there from its own it keeps
    /// the share of its stubbornness, rounded down.
    pub(crate) fn revised(&self, expert: NodeId, own: i64, median: i64) -> i64 {
        let keeps = match self.stubbornness.len() {
            0 => Ratio::NEVER,
            listed => self.stubbornness[expert.index() % listed],
        };
        let kept = keeps.of(own.abs_diff(median));
        if own < median {
            median.saturating_sub_unsigned(kept)
        } else {
            median.saturating_add_unsigned(kept)
        }
    }

    /// For how many estimates the facilitator waits.
    pub(crate) fn awaited(&self, cluster: Cluster) -> usize {
        cluster.n.saturating_sub(self.absent) as usize
    }

    /// Whether the panel stops after these rounds.
    pub(crate) fn stops(&self, rounds: &[Feedback], epsilon: u64) -> bool {
        let Some((last, before)) = rounds.split_last() else { return false };
        let is_near = last.spread() <= self.spread.unwrap_or(epsilon);
        let is_stable = match (self.stable, before.last()) {
            (Some(most), Some(before)) => last.median.abs_diff(before.median) <= most,
            _ => false,
        };
        is_near || is_stable || rounds.len() as u64 >= u64::from(self.rounds)
    }

    pub(super) fn config_errors(&self, cluster: Cluster) -> Vec<ConfigError> {
        let (n, absent, listed) = (cluster.n, self.absent, self.stubbornness.len());
        let mut errors = ConfigErrors::of(self);
        if absent >= n {
            errors
                .refuse("absent", format!("absent is {absent}, but must be less than nodes = {n}"));
        }
        if listed > n as usize {
            let reason =
                format!("stubbornness lists {listed} shares, but there are only {n} experts");
            errors.refuse("stubbornness", reason);
        }
        errors.0
    }
}
