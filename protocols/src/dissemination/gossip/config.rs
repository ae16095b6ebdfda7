//! The keys of `[protocol]` for gossip, and their validation.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::id::Cluster;
use sim_core::rng::Ratio;
use sim_core::settings::ConfigError;
use sim_core::time::Duration;

use super::contacts::Forward;
use super::topology::{Links, Topology};
use crate::support::config_errors::ConfigErrors;

/// Direction in which rumours travel in a contact.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Contact {
    /// The node that makes contact sends its rumours.
    Push,
    /// The node that makes contact asks for rumours.
    Pull,
    /// Both directions.
    PushPull,
}

impl Contact {
    /// Whether callers tell.
    pub(crate) const fn pushes(self) -> bool {
        matches!(self, Self::Push | Self::PushPull)
    }

    /// Whether callers ask.
    pub(crate) const fn pulls(self) -> bool {
        matches!(self, Self::Pull | Self::PushPull)
    }
}

/// Rule by which a node stops spreading a rumour (Demers et al. 1987, section 1.4).
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Interest {
    /// Never: infect forever.
    Forever,
    /// After the contacts of one round: infect and die.
    Once,
    /// After `k` unnecessary contacts since the last useful one; without feedback (blind), after
    /// `k` contacts. With `pull`, rounds count in place of contacts: those in which others asked
    /// and none of them needed the rumour.
    Counter,
    /// With probability `1/k` after each unnecessary contact; without feedback (blind), after each
    /// contact.
    Coin,
}

/// Timing of the rounds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Rounds {
    /// All nodes at once. A contact is useful if its receiver did not know the rumour when the
    /// round began. A message and its answer should take less than a period.
    Synchronous,
    /// Each node at a phase of its own. A contact is useful if its receiver did not know the
    /// rumour.
    Asynchronous,
}

/// Settings of gossip.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("x-features" = [
    { "memory": 2, "workload.requests": 6 },
    { "forward": "on-receipt", "rounds": "asynchronous", "fanout": 3, "workload.requests": 4 },
]))]
#[schemars(extend("x-marks-need" = { "rumour_forgotten": { "setting": "memory" } }))]
pub struct Config {
    /// Direction in which rumours travel in a contact.
    pub contact: Contact,
    /// Number of different nodes that a node contacts in a round, at least 1; all its peers if it has fewer.
    #[schemars(range(min = 1))]
    pub fanout: u32,
    /// Time between two rounds of a node, greater than 0.
    #[schemars(extend("x-above-zero" = "100ms", "x-assumed" = "a round every {}"))]
    pub period: Duration,
    /// Timing of the rounds.
    pub rounds: Rounds,
    /// Rule by which a node stops spreading a rumour.
    pub interest: Interest,
    /// The `k` of a counter or a coin, at least 1.
    #[schemars(range(min = 1))]
    #[schemars(extend("x-needs" = "interest=counter,coin"))]
    pub k: u32,
    /// Whether the receiver of a copy reports if it was useful; gossip without feedback is blind.
    #[schemars(extend("x-needs" = "interest=counter,coin"))]
    pub feedback: bool,
    /// Maximum number of hops of a copy from the node where the rumour began; no limit by default.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hops: Option<u32>,
    /// Maximum number of rumours that a node remembers, at least 1; all by default. A node may
    /// learn a forgotten rumour again.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub memory: Option<u32>,
    /// Nodes that a node may contact.
    pub topology: Topology,
    /// Number of neighbours of a node, in a topology with neighbours: even, at least 2.
    #[schemars(extend("x-needs" = "topology!=complete"))]
    pub degree: u32,
    /// Share of the links of a small world that lead to any node instead of a neighbour, `0%` to
    /// `100%`.
    #[schemars(extend("x-needs" = "topology=small-world"))]
    pub rewired: Ratio,
    /// Salt of the links, in topologies that draw them; any other number gives other links.
    #[schemars(extend("x-needs" = "topology=random-regular,small-world"))]
    pub salt: u64,
    /// When a node first pushes a new rumour: in its `next-round` (the default), or `on-receipt`, to `fanout` nodes
    /// other than the sender, which counts as a round.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-assumed" = "forwarded in the next round"))]
    pub forward: Option<Forward>,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            contact: Contact::PushPull,
            fanout: 1,
            period: Duration::from_millis(100),
            rounds: Rounds::Asynchronous,
            interest: Interest::Forever,
            k: 1,
            feedback: true,
            hops: None,
            memory: None,
            topology: Topology::Complete,
            degree: 4,
            rewired: Ratio::new(1, 10),
            salt: 0,
            forward: None,
        }
    }
}

impl Links {
    /// The links of a configuration whose topology is not complete.
    pub(crate) fn of(config: &Config, cluster: Cluster) -> Self {
        let rewired = match config.topology {
            Topology::Ring | Topology::Complete => Ratio::NEVER,
            Topology::RandomRegular => Ratio::ALWAYS,
            Topology::SmallWorld => config.rewired,
        };
        Self::new(cluster.n, config.degree, rewired, config.salt)
    }
}

impl Config {
    /// Whether receivers say if a copy was useful.
    pub(super) const fn has_feedback(&self) -> bool {
        self.feedback && matches!(self.interest, Interest::Counter | Interest::Coin)
    }

    /// Whether a node counts the rounds in which it was asked, and not each contact (Table 3).
    pub(super) fn counts_rounds(&self) -> bool {
        self.contact == Contact::Pull && self.interest == Interest::Counter && self.feedback
    }

    /// Whether everybody learns everything in the end.
    pub(super) const fn covers(&self) -> bool {
        matches!(self.interest, Interest::Forever) && self.hops.is_none() && self.memory.is_none()
    }

    pub(super) fn config_errors(&self, cluster: Cluster) -> Vec<ConfigError> {
        let mut errors = ConfigErrors::of(self);
        // Partners are drawn one by one, and all are written to at once.
        let most = cluster.n.max(1_000);
        if self.fanout > most {
            let reason = format!("fanout is {}, but must be at most {most}", self.fanout);
            errors.refuse("fanout", reason);
        }
        if self.topology == Topology::Complete {
            return errors.0;
        }
        let (n, degree) = (cluster.n, self.degree);
        if degree < 2 || degree % 2 == 1 || degree >= n {
            let reason = format!(
                "degree is {degree}, but must be even, at least 2 and less than the number of \
                 nodes, {n}"
            );
            errors.refuse("degree", reason);
        } else if !Links::of(self, cluster).are_connected() {
            let reason = format!(
                "salt is {}, which with degree = {degree} gives {n} nodes a network that is not \
                 connected; write another salt or a larger degree",
                self.salt
            );
            errors.refuse("salt", reason);
        }
        errors.0
    }
}
