//! The configuration of DeGroot's model: the keys of `[protocol]` and their validation.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::id::{Cluster, NodeId};
use sim_core::settings::ConfigError;
use sim_core::time::Duration;

use crate::algorithms::opinion::{AGENTS_MAX, Trust};
use crate::estimation::refinement::ROUNDS_MAX;
use crate::support::config_errors::ConfigErrors;

/// Trust graph: the agents that an agent trusts, all with equal weight.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Topology {
    /// All agents.
    #[default]
    Complete,
    /// Its two neighbours.
    Ring,
    /// The agent n0, which trusts all.
    Star,
}

/// Settings of DeGroot's model.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("x-features" = [
    { "trust": [[2, 1, 0], [0, 1, 3], [1, 0, 0]], "nodes": 3 }
]))]
pub(crate) struct Config {
    /// Trust matrix: a row for each of up to 64 agents, with the relative weights that it gives to
    /// each agent. By default it follows from `topology` and `own`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub trust: Option<Trust>,
    /// Trust graph: the agents that an agent trusts besides itself, each with weight 1.
    #[schemars(extend("x-needs" = "no trust"))]
    pub topology: Topology,
    /// Weight of its own opinion for an agent, where the others have weight 1; 0 ignores its own
    /// opinion.
    #[schemars(extend("x-needs" = "no trust"))]
    pub own: u32,
    /// Number of rounds, up to 4096.
    pub rounds: u32,
    /// Time between retransmissions in a round; `0s` sends everything once, which is enough only
    /// where no message is lost and no node restarts.
    #[schemars(extend("x-round-trip" = "fits"))]
    pub retransmit: Duration,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            trust: None,
            topology: Topology::Complete,
            own: 1,
            rounds: 20,
            retransmit: Duration::from_millis(200),
        }
    }
}

impl Config {
    /// How much an agent trusts another, or itself, in proportion.
    pub(crate) fn weight(&self, cluster: Cluster, agent: NodeId, other: NodeId) -> u32 {
        if let Some(trust) = &self.trust {
            return trust.rows[agent.index()][other.index()];
        }
        if agent == other {
            return self.own;
        }
        let apart = agent.0.abs_diff(other.0);
        u32::from(match self.topology {
            Topology::Complete => true,
            Topology::Ring => apart == 1 || apart == cluster.n - 1,
            Topology::Star => agent.0 == 0 || other.0 == 0,
        })
    }

    /// The whole matrix.
    pub(crate) fn trust(&self, cluster: Cluster) -> Trust {
        let row = |agent| cluster.nodes().map(|other| self.weight(cluster, agent, other)).collect();
        Trust { rows: cluster.nodes().map(row).collect() }
    }

    pub(super) fn config_errors(&self, cluster: Cluster) -> Vec<ConfigError> {
        let mut errors = ConfigErrors::default();
        let n = cluster.n as usize;
        match &self.trust {
            Some(trust) if trust.rows.len() != n => {
                let listed = trust.rows.len();
                let reason = format!(
                    "trust has {listed} rows, but there are {n} agents: write one row for each"
                );
                errors.refuse("trust", reason);
            }
            _ if n > AGENTS_MAX => {
                errors.refuse("nodes", format!("nodes must be at most {AGENTS_MAX}, not {n}"));
            }
            _ => {
                let key = if self.trust.is_some() { "trust" } else { "own" };
                if let Some(reason) = self.trust(cluster).error() {
                    errors.refuse(key, reason);
                }
            }
        }
        if self.rounds > ROUNDS_MAX {
            let reason = format!("rounds must be at most {ROUNDS_MAX}, not {}", self.rounds);
            errors.refuse("rounds", reason);
        }
        errors.0
    }
}
