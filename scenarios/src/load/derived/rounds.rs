//! The periods and rounds of a protocol, read from its settings by their usual names.

use serde_json::Value as Json;
use sim_core::simulation::Simulation;
use sim_core::time::{Duration, DurationRange};

use super::times;

/// The settings after whose time a node repeats its main step.
const PERIODS: [&str; 5] = ["period", "interval", "heartbeat", "renew", "commit_pause"];

/// Rounds that any protocol may take: approximate agreement halves a range of up to 2^41 in each.
const LEAST_ROUNDS: u64 = 42;

/// The settings of a protocol in a cluster of some size.
pub(super) struct Rounds {
    config: Json,
    nodes: u64,
    /// The timeout that is no setting; zero if there is none.
    pub(super) implied_timeout: Duration,
}

impl Rounds {
    pub(super) fn of(trial: &dyn Simulation) -> Self {
        let config = serde_json::to_value(trial.config()).unwrap_or_default();
        let implied_timeout = trial.facts().implied_timeout.unwrap_or_default();
        Self { config, nodes: trial.setup().nodes.into(), implied_timeout }
    }

    fn time(&self, key: &str) -> Option<Duration> {
        Some(self.config[key].as_str()?.parse::<DurationRange>().ok()?.max)
    }

    /// The longest period; zero if there is none.
    pub(super) fn period(&self) -> Duration {
        PERIODS.iter().filter_map(|key| self.time(key)).max().unwrap_or_default()
    }

    /// The time after which the lease of a lock is as old again; `None` if the protocol holds no lock.
    pub(super) fn lock_cycle(&self) -> Option<Duration> {
        if self.config["lock"] != true {
            return None;
        }
        self.time("renew").or(self.time("lease"))
    }

    /// How long all rounds may take, if a question and its answer take an `exchange`.
    pub(super) fn all_rounds(&self, exchange: Duration) -> Duration {
        let mut rounds = self.config["rounds"].as_u64().unwrap_or(0).max(LEAST_ROUNDS);
        let length = self.time("round");
        if length.is_some() {
            // Synchronous agreement takes a round for each traitor.
            rounds = rounds.max(self.nodes);
        }
        times(exchange.max(length.unwrap_or_default()), rounds.saturating_add(2))
    }

    /// How long news may take to reach all nodes, if each passes it on once a period.
    pub(super) fn spreading(&self) -> Duration {
        // An epidemic takes log n periods to reach half of the nodes, and as many for the rest.
        let mut periods = 2 * u64::from(self.nodes.next_power_of_two().ilog2()) + 6;
        if self.config["topology"] == "ring" {
            periods += 2 * self.nodes;
        }
        let suspicion = self.config["suspicion"].as_u64().unwrap_or(0);
        let digits = u64::from(self.nodes.saturating_sub(1).max(1).ilog10()) + 1;
        periods = periods.saturating_add(suspicion.saturating_mul(digits));
        let period = self.period().max(self.time("anti_entropy").unwrap_or_default());
        times(period, periods)
    }
}
