//! The configuration of SWIM: the keys of `[protocol]` and their validation.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::id::Cluster;
use sim_core::settings::ConfigError;
use sim_core::time::Duration;

use super::tuning::Scale;
use crate::problem::membership::too_many;
use crate::support::config_errors::ConfigErrors;

/// Order in which a member probes the others.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Targets {
    /// All members in turn, in an order that is shuffled after each round: no member waits longer
    /// than two rounds (section 4.3).
    RoundRobin,
    /// A random member each time (section 3.1).
    Uniform,
}

/// What a node knows of its incarnation number after a restart.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Incarnations {
    /// The number is on disk, and each restart increments it.
    Persisted,
    /// Nothing: the number starts at 0, and rises when the node learns that it was declared dead.
    Volatile,
}

/// Settings of SWIM.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("x-features" = [
    { "suspicion_factor": 6, "confirmations": 2, "retransmit_scale": "log10", "gossip_interval": "200ms" },
    { "sync": "0s", "suspicion": 0, "piggyback": 26 },
]))]
pub struct Config {
    /// Protocol period, in which a member probes one other; above zero.
    #[schemars(extend("x-above-zero" = "1s"))]
    #[schemars(extend("x-paced" = true))]
    pub period: Duration,
    /// Time that a member waits for the answer to its ping before it asks proxies to ping; below
    /// the period.
    #[schemars(extend("x-round-trip" = true))]
    pub probe_timeout: Duration,
    /// Number of proxies that are asked to ping (k in the paper); 0 asks none.
    pub proxies: u32,
    /// Order in which a member probes the others.
    pub targets: Targets,
    /// Whether all members start their periods at the same time; by default each starts at a time
    /// of its own.
    pub in_step: bool,
    /// Factor λ for the dissemination of updates: each member passes an update on ⌈λ ln(n + 1)⌉
    /// times, and once at least.
    pub retransmit: u32,
    /// Maximum size of the updates that a message carries, in bytes.
    pub piggyback: u32,
    /// Suspicion timeout, in periods times log10 n, and one period at least: then a suspect is
    /// declared dead. 0 declares it dead at once, as in the paper's section 3.
    pub suspicion: u32,
    /// Largest local health score, as in Lifeguard: a member that misses answers itself probes up to so many
    /// times more slowly, and waits as much longer. 0 is plain SWIM; the paper has 8.
    #[schemars(range(min = 0, max = 100))]
    pub local_health: u32,
    /// Factor by which a suspect has longer while nobody else suspects it, as in Lifeguard. 1 is plain SWIM;
    /// the paper has 6.
    #[schemars(range(min = 1, max = 100))]
    pub suspicion_factor: u32,
    /// Number of seed nodes, at least 1: the first nodes, which every starting node knows and asks
    /// for the others. By default every node knows all.
    #[schemars(range(min = 1))]
    pub seeds: Option<u32>,
    /// Time between two exchanges of the full membership list with another member; `0s` for never.
    /// A member takes all others in turn, those that it holds for dead included, in an order that
    /// is shuffled after each round. So none waits longer than two rounds, and separated groups
    /// have merged, if no message is lost, after twice as many such times as there are nodes at the
    /// latest.
    pub sync: Duration,
    /// What a node knows of its incarnation number after a restart.
    pub incarnation: Incarnations,
    /// Maximum message delay, if the network is synchronous: no message is lost, no node is slow,
    /// and clocks do not drift. SWIM then promises that no live node is declared dead.
    #[schemars(extend("x-drawn" = false))]
    pub synchrony: Option<Duration>,
    /// Number of other members whose suspicion takes a suspect's time down to the plain suspicion timeout; default: 3,
    /// as in the Lifeguard paper.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    #[schemars(extend("x-needs" = "suspicion_factor!=0,1"))]
    pub confirmations: Option<u32>,
    /// How often an update is passed on: ⌈λ ln(n + 1)⌉ times (`ln`, the default), or λ ⌈log10(n + 1)⌉ times as in
    /// memberlist (`log10`).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub retransmit_scale: Option<Scale>,
    /// Time between two rounds of gossip, above zero; by default updates travel only on probes.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub gossip_interval: Option<Duration>,
    /// Number of members that get the updates in a round of gossip; default: 3.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub gossip_fanout: Option<u32>,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            period: Duration::from_secs(1),
            probe_timeout: Duration::from_millis(300),
            proxies: 3,
            targets: Targets::RoundRobin,
            in_step: false,
            retransmit: 3,
            piggyback: 512,
            suspicion: 4,
            local_health: 0,
            suspicion_factor: 1,
            seeds: None,
            sync: Duration::from_secs(10),
            incarnation: Incarnations::Persisted,
            synchrony: None,
            confirmations: None,
            retransmit_scale: None,
            gossip_interval: None,
            gossip_fanout: None,
        }
    }
}

impl Config {
    /// How often a member passes on one piece of news among `n`: ⌈λ ln(n + 1)⌉, after section 4.1 of
    /// the paper, and at least once.
    pub(crate) fn transmissions(&self, n: usize) -> u32 {
        // At least once, or nothing would spread at all; at most some thousands.
        (f64::from(self.retransmit) * libm::log(n as f64 + 1.0)).ceil().max(1.0) as u32
    }

    /// How long a suspect among `n` has to speak up: a period at least, and more in larger groups, as
    /// news takes log n periods (section 4.1). Zero if there is no suspicion.
    pub(crate) fn suspicion_timeout(&self, n: usize) -> Duration {
        let periods = f64::from(self.suspicion) * libm::log10(n as f64).max(1.0);
        Duration::from_nanos_f64(periods * self.period.as_nanos() as f64)
    }

    pub(super) fn config_errors(&self, cluster: Cluster) -> Vec<ConfigError> {
        let mut errors = ConfigErrors::of(self);
        errors.0.extend(too_many(cluster));
        if !self.period.is_zero() && self.probe_timeout >= self.period {
            let (timeout, period) = (self.probe_timeout, self.period);
            let reason =
                format!("probe_timeout is {timeout}, but must be less than the period of {period}");
            errors.refuse("probe_timeout", reason);
        }
        let answers = self.synchrony.map(|delay| delay * 2);
        if answers.is_some_and(|answers| answers >= self.period) {
            let reason = format!(
                "synchrony must be less than half of the period of {}, so that an answer arrives \
                 within it",
                self.period
            );
            errors.add("synchrony", reason, true);
        }
        if self.synchrony.is_some() && self.incarnation == Incarnations::Volatile {
            let reason = "synchrony is set, but incarnation = \"volatile\" can have a restarted \
                          node declared dead: write incarnation = \"persisted\"";
            errors.add("synchrony", reason, true);
        }
        errors.0
    }
}
