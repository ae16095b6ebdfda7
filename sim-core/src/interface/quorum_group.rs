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
    weights: Vec<u64>,
    /// What `spare` would be, if that is too large for it.
    large_spare: Option<u64>,
    /// Whether it needs a node and has none.
    is_exhausted: bool,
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
            large_spare: None,
            is_exhausted: false,
        }
    }

    /// Returns a group of candidates, of which one is needed. Use it where the protocol may rightly rule out all nodes:
    /// no answers are then owed, even if every node runs. Other groups lose their quorum only through faults.
    pub fn any_of(name: impl Into<String>, candidates: NodeSet) -> Self {
        Self { is_exhausted: candidates.is_empty(), ..Self::new(name, candidates, 1) }
    }

    /// Returns the same group of a protocol that tolerates the number in its contract in any case, and more faulty
    /// nodes only if they leave each group its quorum.
    #[must_use]
    pub fn as_refinement(self) -> Self {
        Self { is_refinement: true, ..self }
    }

    /// Returns the group of all nodes, each with so many votes, that needs this many votes.
    pub fn weighted(name: impl Into<String>, weights: Vec<u32>, quorum: u32) -> Self {
        Self::of_stakes(name, weights.into_iter().map(u64::from).collect(), quorum.into())
    }

    /// Returns the same for numbers of votes that may need more than 32 bits.
    pub fn of_stakes(name: impl Into<String>, weights: Vec<u64>, quorum: u64) -> Self {
        let nodes = (0..weights.len() as u32).map(NodeId).collect();
        let exact = weights.iter().sum::<u64>().saturating_sub(quorum);
        let spare = u32::try_from(exact).unwrap_or(u32::MAX);
        let large_spare = (exact > u64::from(spare)).then_some(exact);
        Self { weights, spare, large_spare, ..Self::new(name, nodes, 0) }
    }

    fn exact_spare(&self) -> u64 {
        self.large_spare.unwrap_or_else(|| self.spare.into())
    }

    fn weight(&self, nodes: impl Iterator<Item = NodeId>) -> u64 {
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
        (self.is_exhausted || out > self.exact_spare()).then_some(Shortfall { group: self, out })
    }
}

/// A group without its quorum.
pub(crate) struct Shortfall {
    group: QuorumGroup,
    out: u64,
}

impl Shortfall {
    /// How many nodes of the group remain, and how many it has. Votes beyond 32 bits are given in thousandths.
    pub(crate) fn left_of_all(&self) -> [u32; 2] {
        let size = self.group.weight(self.group.nodes.iter());
        let scale = if u32::try_from(size).is_ok() { size } else { 1_000 };
        [size - self.out, size]
            .map(|it| (u128::from(it) * u128::from(scale) / u128::from(size.max(1))) as u32)
    }
}

impl fmt::Display for Shortfall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Self { group: QuorumGroup { name, .. }, out }, spare) =
            (self, self.group.exact_spare());
        if self.group.is_exhausted {
            return write!(f, "there are no {name}");
        }

        let are = if *out == 1 { "is" } else { "are" };
        write!(
            f,
            "{out} of the {} {name} {are} out of use, and they tolerate {spare}",
            self.left_of_all()[1]
        )
    }
}
