//! The configuration of approximate agreement: the keys of `[protocol]` and their validation.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::id::Cluster;
use sim_core::settings::ConfigError;
use sim_core::time::Duration;

use crate::algorithms::opinion::{Average, Timing, rounds};
use crate::estimation::refinement::ROUNDS_MAX;
use crate::problem::estimate::Begin;
use crate::support::config_errors::ConfigErrors;

/// Settings of approximate agreement.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Config {
    /// Model of time: with `synchronous` a node hears the numbers of all nodes in each round, for n
    /// > 3f; with `asynchronous` the first n − f, however late, for n > 5f.
    pub timing: Timing,
    /// How the remaining numbers are averaged.
    pub average: Average,
    /// Number of Byzantine nodes to tolerate, the f of the paper: so many of the lowest and of the
    /// highest numbers are dropped. By default as many as `timing` allows; more need `allow_unsafe
    /// = true`.
    pub liars: Option<u32>,
    /// Number of rounds, up to 4096; by default as many as it takes to bring numbers of the known
    /// range within the required distance.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rounds: Option<u32>,
    /// Duration of a synchronous round, above zero: longer than the maximum message delay plus the
    /// clock drift of all rounds together.
    #[schemars(extend("x-round-trip" = "fits"))]
    #[schemars(extend("x-needs" = "timing=synchronous"))]
    pub round: Duration,
    /// Time between retransmissions in an asynchronous round; `0s` sends everything once, which is
    /// enough only where no message is lost and no node restarts.
    #[schemars(extend("x-round-trip" = "fits"))]
    #[schemars(extend("x-needs" = "timing=asynchronous"))]
    pub retransmit: Duration,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            timing: Timing::Synchronous,
            average: Average::Midpoint,
            liars: None,
            rounds: None,
            round: Duration::from_millis(100),
            retransmit: Duration::from_millis(200),
        }
    }
}

impl Config {
    /// The most liars that the rounds can be made for.
    pub(crate) const fn survivable(&self, cluster: Cluster) -> u32 {
        let others = cluster.n.saturating_sub(1);
        match self.timing {
            Timing::Synchronous => others / 3,
            Timing::Asynchronous => others / 5,
        }
    }

    /// How many liars they are made for.
    pub fn liars(&self, cluster: Cluster) -> u32 {
        self.liars.unwrap_or(self.survivable(cluster))
    }

    /// How many numbers a node hears in a round.
    pub fn heard(&self, cluster: Cluster) -> usize {
        self.timing.heard(cluster.n as usize, self.liars(cluster) as usize)
    }

    /// How many rounds there are. Where too many liars rule out any number, as many as if each
    /// halved the range.
    pub fn rounds(&self, cluster: Cluster, begin: Begin) -> u32 {
        let (n, liars) = (cluster.n as usize, self.liars(cluster) as usize);
        let factor = self.average.contraction(n, liars, self.timing);
        let enough = || factor.and_then(|factor| rounds(factor, begin.range, begin.epsilon));
        let halvings = u64::BITS - (begin.range / begin.epsilon.max(1)).leading_zeros();
        self.rounds.or_else(enough).unwrap_or(halvings).min(ROUNDS_MAX)
    }

    pub(super) fn config_errors(&self, cluster: Cluster) -> Vec<ConfigError> {
        let mut errors = ConfigErrors::default();
        let (n, liars, most) = (cluster.n, self.liars(cluster), self.survivable(cluster));
        if liars > most {
            let share = if self.timing == Timing::Synchronous { 3 } else { 5 };
            let reason =
                format!("liars is {liars}, but {n} nodes tolerate at most {most} (n > {share}f)");
            // Who drops everything that it hears has nothing to go on with.
            errors.add("liars", reason, self.heard(cluster) as u64 > 2 * u64::from(liars));
        }
        if self.timing == Timing::Synchronous {
            errors.need_time("round", self.round, "100ms");
        }
        if let Some(rounds) = self.rounds.filter(|rounds| *rounds > ROUNDS_MAX) {
            errors.refuse("rounds", format!("rounds must be at most {ROUNDS_MAX}, not {rounds}"));
        }
        errors.0
    }
}
