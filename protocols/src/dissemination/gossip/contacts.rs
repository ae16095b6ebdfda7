//! The choice of contacts, and the key by which rumours are forwarded on receipt.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::id::{Cluster, NodeId};
use sim_core::rng::Random;
use sim_core::settings::ConfigError;

use super::config::{Config, Rounds};
use super::topology::{Links, Topology};

/// When a node first pushes a rumour.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Forward {
    /// In its next round.
    NextRound,
    /// As soon as it learns it.
    OnReceipt,
}

impl Config {
    pub(super) fn is_on_receipt(&self) -> bool {
        self.forward == Some(Forward::OnReceipt)
    }

    pub(super) fn errors_of_forwarding(&self) -> Vec<ConfigError> {
        let needed = if !self.is_on_receipt() {
            return Vec::new();
        } else if !self.contact.pushes() {
            "contact = \"push\" or \"push-pull\", not \"pull\""
        } else if self.rounds == Rounds::Synchronous {
            "rounds = \"asynchronous\", not \"synchronous\""
        } else {
            return Vec::new();
        };
        let reason = format!("forward = \"on-receipt\" needs {needed}");
        vec![ConfigError { path: "forward".to_owned(), reason, runnable: false }]
    }
}

/// The peers of a node that it has not contacted in this round.
pub(super) enum Contacts {
    /// All other nodes, in a shuffle that stores only the places that it changed, since there may be a million.
    All { me: NodeId, left: u32, moved: BTreeMap<u32, u32>, drawn: Option<u32> },
    /// Its neighbours, once for each link.
    Neighbours(Vec<NodeId>),
}

impl Contacts {
    /// The peers of `me`, without the `sender` of a rumour.
    pub(super) fn new(
        config: &Config,
        cluster: Cluster,
        me: NodeId,
        sender: Option<NodeId>,
    ) -> Self {
        if config.topology == Topology::Complete {
            let other = sender.filter(|sender| *sender != me && cluster.contains(*sender));
            let drawn = other.map(|sender| sender.0 - u32::from(sender.0 > me.0));
            return Self::All { me, left: cluster.n - 1, moved: BTreeMap::new(), drawn };
        }
        let links = Links::of(config, cluster);
        Self::Neighbours(links.neighbours(me).filter(|peer| Some(*peer) != sender).collect())
    }

    /// Draws one of them; `None` if none is left.
    pub(super) fn draw(&mut self, random: &mut impl Random) -> Option<NodeId> {
        match self {
            Self::All { me, left, moved, drawn } => {
                // The last draw is removed only now, so that a round of one contact allocates nothing.
                if let Some(place) = drawn.take() {
                    *left -= 1;
                    let last = moved.get(left).copied().unwrap_or(*left);
                    moved.insert(place, last);
                }
                let place = random.below(u64::from(*left)) as u32;
                if place >= *left {
                    return None;
                }
                *drawn = Some(place);
                let other = moved.get(&place).copied().unwrap_or(place);
                Some(NodeId(other + u32::from(other >= me.0)))
            }
            Self::Neighbours(left) => {
                let peer = *left.get(random.below(left.len() as u64) as usize)?;
                left.retain(|other| *other != peer);
                Some(peer)
            }
        }
    }
}
