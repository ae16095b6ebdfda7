//! Quorum groups: fault tolerance that depends on which nodes fail, and not only on how many.

use std::fmt;

use crate::values::id::{NodeId, NodeSet};

/// Nodes of which only so many may be out of use if requests are to be answered.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct QuorumGroup {
    /// What its nodes are, in the plural: "voters".
    pub name: String,
    /// Its nodes.
    pub nodes: NodeSet,
    /// How many of them may be out of use.
    pub spare: u32,
    /// Whether it only refines the number in the contract.
    pub(crate) is_refinement: bool,
    /// The votes of each node of the cluster, which `spare` then counts; empty if each has one.
    weights: Vec<u32>,
}

impl QuorumGroup {
    /// Returns a group that needs a quorum of this size.
    pub fn new(name: impl Into<String>, nodes: NodeSet, quorum: u32) -> Self {
        Self {
            name: name.into(),
            spare: nodes.len().saturating_sub(quorum),
            nodes,
            is_refinement: false,
            weights: Vec::new(),
        }
    }

    /// Returns the same group of a protocol that tolerates the number in its contract in any case, and more faulty
    /// nodes only if they leave each group its quorum.
    #[must_use]
    pub fn as_refinement(self) -> Self {
        Self { is_refinement: true, ..self }
    }

    /// Returns the group of all nodes, each with so many votes, that needs this many votes.
    pub fn weighted(name: impl Into<String>, weights: Vec<u32>, quorum: u32) -> Self {
        let nodes = (0..weights.len() as u32).map(NodeId).collect();
        let spare = weights.iter().sum::<u32>().saturating_sub(quorum);
        Self { weights, spare, ..Self::new(name, nodes, 0) }
    }

    fn weight(&self, nodes: impl Iterator<Item = NodeId>) -> u32 {
        nodes.map(|node| self.weights.get(node.index()).copied().unwrap_or(1)).sum()
    }

    /// Returns a group that needs a majority.
    pub fn majority(name: impl Into<String>, nodes: NodeSet) -> Self {
        let quorum = nodes.len() / 2 + 1;
        Self::new(name, nodes, quorum)
    }

    /// Returns what the group lacks if only these nodes are in use; `None` if it has its quorum.
    pub(crate) fn shortfall(self, in_use: &NodeSet) -> Option<Shortfall> {
        let out = self.weight(self.nodes.iter().filter(|node| !in_use.contains(*node)));
        (out > self.spare).then_some(Shortfall { group: self, out })
    }
}

/// A group without its quorum.
pub(crate) struct Shortfall {
    group: QuorumGroup,
    out: u32,
}

impl Shortfall {
    /// How many nodes of the group remain, and how many it has.
    pub(crate) fn left_of_all(&self) -> [u32; 2] {
        let size = self.group.weight(self.group.nodes.iter());
        [size - self.out, size]
    }
}

impl fmt::Display for Shortfall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { group: QuorumGroup { name, spare, .. }, out } = self;
        let are = if *out == 1 { "is" } else { "are" };
        write!(
            f,
            "{out} of the {} {name} {are} out of use, and they tolerate {spare}",
            self.left_of_all()[1]
        )
    }
}
