//! What each node is in a deployment: whether it has a voter and a copy, and how it ranks for the roles.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::id::{Cluster, NodeId, NodeSet};

use super::config::{Acks, Config};
use super::{controller_of, replicas};
use crate::support::config_errors::ConfigErrors;

/// Where the voters of the controller stand.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "\"apart\", \"beside-nodes\", or a list of nodes and regions")]
#[non_exhaustive]
pub enum Seating {
    /// All alike.
    Rule(SeatingRule),
    /// One beside each of these nodes.
    Beside(#[schemars(with = "Vec<String>")] Vec<NodeId>),
}

/// A place for all voters.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum SeatingRule {
    /// On machines of their own, which fail only if a fault names the controller.
    Apart,
    /// One on the machine of each node.
    BesideNodes,
}

impl Config {
    /// The nodes that have a voter, unless the voters stand apart.
    pub(super) fn seats(&self, nodes: Cluster) -> Option<NodeSet> {
        match self.voters.as_ref()? {
            Seating::Rule(SeatingRule::Apart) => None,
            Seating::Rule(SeatingRule::BesideNodes) => Some(nodes.nodes().collect()),
            Seating::Beside(listed) => Some(listed.iter().copied().collect()),
        }
    }

    /// The machines of the Sentinels. Those that stand apart share all their faults, so the controller acts as one.
    pub(super) fn sentinels(&self, cluster: Cluster) -> NodeSet {
        self.seats(replicas(cluster))
            .unwrap_or_else(|| NodeSet::from_iter([controller_of(cluster)]))
    }

    pub(super) fn copies(&self, nodes: Cluster) -> NodeSet {
        nodes.nodes().filter(|node| !self.without_data.contains(node)).collect()
    }

    pub(super) fn priority_of(&self, node: NodeId) -> u32 {
        self.priority.get(node.index()).copied().unwrap_or(1)
    }

    /// How a node ranks for the in-sync set; `None` if it may not join. One that can be promoted comes first.
    pub(super) fn sync_rank(&self, node: NodeId) -> Option<(bool, u32)> {
        let priority = self.sync_priority.get(node.index()).copied().unwrap_or(1);
        let is_barred =
            priority == 0 || self.nosync.contains(&node) || self.without_data.contains(&node);
        (!is_barred).then(|| (self.priority_of(node) > 0, priority))
    }

    /// So many members of an in-sync set include one with each acknowledged write.
    pub(super) fn reports_needed(&self, in_sync: &NodeSet) -> u32 {
        match self.acks {
            Acks::InSync => 1,
            Acks::Copies(count) => in_sync.len().saturating_sub(count.max(1)) + 1,
        }
    }

    pub(super) fn check_seating(&self, n: u32, errors: &mut ConfigErrors) {
        let (nodes, last) = (Cluster { n }, NodeId(n - 1));
        let listed =
            if let Some(Seating::Beside(listed)) = &self.voters { &listed[..] } else { &[] };
        for (key, named) in
            [("voters", listed), ("without_data", &self.without_data), ("nosync", &self.nosync)]
        {
            if let Some(node) = named.iter().find(|node| !nodes.contains(**node)) {
                return errors
                    .refuse(key, format!("{key} names {node}, but the nodes are n0 to {last}"));
            }
        }
        for (key, values) in [("priority", &self.priority), ("sync_priority", &self.sync_priority)]
        {
            if values.len() > n as usize {
                errors.refuse(
                    key,
                    format!("{key} has {} values, but there are {n} nodes", values.len()),
                );
            }
        }

        let (copies, needed) = (self.copies(nodes).len(), self.copies_needed());
        if self.without_data.contains(&self.first_primary()) {
            errors.refuse(
                "first_leader",
                "the first primary is a witness: choose another with first_leader",
            );
        } else if copies < needed && needed <= n {
            errors.refuse(
                "without_data",
                format!("a write needs {needed} copies, but only {copies} nodes keep one"),
            );
        }

        let Some(seats) = self.seats(nodes) else { return };
        if seats.is_empty() {
            errors.refuse("voters", "voters needs a node, or \"apart\"");
        }
        if let Some(quorum) = self.voter_quorum.filter(|quorum| *quorum > seats.len()) {
            errors.refuse(
                "voter_quorum",
                format!("the quorum is {quorum}, but there are {} voters", seats.len()),
            );
        }
        if let Some(node) = self.leading_voter.map(NodeId).filter(|node| !seats.contains(*node)) {
            errors.refuse("leading_voter", format!("{node} has no voter: choose one of {seats:?}"));
        }
    }
}
