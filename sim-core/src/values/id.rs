//! Identifiers of nodes, instances, clients and operations, and sets of nodes.
//!
//! Identity and instance are two things: state, disk and timers belong to an `InstanceId`;
//! [`NodeId`] is the identity under which an instance speaks. Usually there is one of each; a twin
//! is a second instance under one identity.

use std::fmt;
use std::str::FromStr;

/// The identity of a node: `0..n`, stable across runs, crashes and re-boots.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct NodeId(pub u32);

/// A running instance of a node, with its own state, disk, timers and inbox.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub(crate) struct InstanceId(pub u32);

/// A client of the application, `0..clients`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct ClientId(pub u32);

/// Number of earlier boots of an instance: 0 at first.
pub type Incarnation = u32;

/// Identifier of a client operation; retries keep it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct OpId {
    /// The client.
    pub client: ClientId,
    /// The client's sequence number, from 0.
    pub sequence: u32,
}

impl NodeId {
    /// Returns the index of the node in tables of `n` entries.
    #[inline]
    pub const fn index(self) -> usize {
        self.0 as usize
    }
}

impl InstanceId {
    /// Returns the index of the instance in the world's table.
    #[inline]
    pub(crate) const fn index(self) -> usize {
        self.0 as usize
    }
}

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "n{}", self.0)
    }
}

impl fmt::Debug for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl FromStr for NodeId {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        text.strip_prefix('n')
            .filter(|digits| digits.bytes().all(|byte| byte.is_ascii_digit()))
            .and_then(|digits| digits.parse().ok())
            .map(Self)
            .ok_or_else(|| format!("`{text}` is not a node: write \"n0\", \"n1\", …"))
    }
}

crate::text_notation!(NodeId, "a node, such as \"n0\"", "A node.", "^n[0-9]+$", &["n0"]);

impl fmt::Display for ClientId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "c{}", self.0)
    }
}

impl fmt::Debug for ClientId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl fmt::Display for OpId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Attackers number what they invent from the top.
        match self.sequence.checked_sub(1 << 31) {
            Some(_) => write!(f, "{}.forged{}", self.client, u32::MAX - self.sequence),
            None => write!(f, "{}.{}", self.client, self.sequence),
        }
    }
}

impl fmt::Debug for OpId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// The cluster: the nodes `n0` to `n(n−1)` that run a protocol.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct Cluster {
    /// The number of nodes, at least 1.
    pub n: u32,
}

impl Cluster {
    /// Returns all nodes, in order.
    #[inline]
    pub fn nodes(self) -> impl DoubleEndedIterator<Item = NodeId> + Clone {
        (0..self.n).map(NodeId)
    }

    /// Returns all nodes except `me`, in order.
    #[inline]
    pub fn others(self, me: NodeId) -> impl DoubleEndedIterator<Item = NodeId> + Clone {
        let count = self.n - u32::from(self.contains(me));
        (0..count).map(move |other| NodeId(other + u32::from(other >= me.0)))
    }

    /// Whether `node` is in the cluster.
    #[inline]
    pub const fn contains(self, node: NodeId) -> bool {
        node.0 < self.n
    }

    /// Returns the node of a client that is on the network: their numbers follow those of the
    /// cluster.
    #[inline]
    pub const fn node_of(self, client: ClientId) -> NodeId {
        NodeId(self.n + client.0)
    }

    /// Returns the client that runs on this node; `None` for nodes of the cluster.
    #[inline]
    pub const fn client_at(self, node: NodeId) -> Option<ClientId> {
        if self.contains(node) { None } else { Some(ClientId(node.0 - self.n)) }
    }

    /// Returns the size of a majority quorum, ⌊n/2⌋ + 1.
    #[inline]
    pub const fn majority(self) -> u32 {
        self.n / 2 + 1
    }

    /// Returns the maximum number of crashes that leave a majority, ⌈n/2⌉ − 1.
    #[inline]
    pub const fn minority(self) -> u32 {
        self.n.saturating_sub(self.majority())
    }
}

/// A set of nodes: bits, and no allocation for the first 128 nodes.
#[derive(Clone, PartialEq, Eq, Hash, Default)]
pub struct NodeSet {
    low: u128,
    high: Vec<u64>,
}

impl NodeSet {
    /// The empty set.
    pub const EMPTY: Self = Self { low: 0, high: Vec::new() };

    /// Adds `node`. Returns whether it was new.
    #[inline]
    pub fn insert(&mut self, node: NodeId) -> bool {
        if node.0 < 128 {
            let before = self.low;
            self.low |= 1 << node.0;
            return self.low != before;
        }
        self.insert_high(node.0)
    }

    #[inline(always)]
    fn insert_high(&mut self, node: u32) -> bool {
        let (place, bit) = Self::place(node);
        let Some(word) = self.high.get_mut(place) else {
            self.add_word(place, 1 << bit);
            return true;
        };
        std::mem::replace(word, *word | 1 << bit) >> bit & 1 == 0
    }

    #[cold]
    fn add_word(&mut self, place: usize, word: u64) {
        self.high.resize(place, 0);
        self.high.push(word);
    }

    /// Removes `node`. Returns whether it was in the set.
    pub fn remove(&mut self, node: NodeId) -> bool {
        let there = self.contains(node);
        match node.0 {
            low @ 0..128 => self.low &= !(1 << low),
            high => {
                let (word, bit) = Self::place(high);
                if let Some(word) = self.high.get_mut(word) {
                    *word &= !(1 << bit);
                }
            }
        }
        // One set has one representation, so that equality and digests mean the same.
        while self.high.last() == Some(&0) {
            self.high.pop();
        }
        there
    }

    /// Whether `node` is in the set.
    #[inline]
    pub fn contains(&self, node: NodeId) -> bool {
        match node.0 {
            low @ 0..128 => self.low >> low & 1 == 1,
            high => {
                let (word, bit) = Self::place(high);
                self.high.get(word).is_some_and(|word| word >> bit & 1 == 1)
            }
        }
    }

    /// Returns the number of nodes in the set.
    #[inline]
    pub fn len(&self) -> u32 {
        self.low.count_ones() + self.high.iter().map(|word| word.count_ones()).sum::<u32>()
    }

    /// Whether the set is empty.
    #[inline]
    pub fn is_empty(&self) -> bool {
        self.low == 0 && self.high.is_empty()
    }

    /// Removes all nodes and keeps the allocated memory.
    #[inline]
    pub fn clear(&mut self) {
        self.low = 0;
        self.high.clear();
    }

    /// Returns the nodes of the set, in order.
    #[inline]
    pub fn iter(&self) -> impl Iterator<Item = NodeId> + '_ {
        let end = 128 - self.low.leading_zeros();
        let end = if self.high.is_empty() { end } else { 128 + self.high.len() as u32 * 64 };
        (0..end).map(NodeId).filter(|node| self.contains(*node))
    }

    /// Whether `other` has every node of this set.
    pub fn is_subset(&self, other: &Self) -> bool {
        let word = |place: usize| other.high.get(place).copied().unwrap_or(0);
        self.low & !other.low == 0
            && self.high.iter().enumerate().all(|(place, own)| own & !word(place) == 0)
    }

    #[inline]
    const fn place(high: u32) -> (usize, u32) {
        ((high - 128) as usize / 64, (high - 128) % 64)
    }
}

impl Extend<NodeId> for NodeSet {
    #[inline]
    fn extend<I: IntoIterator<Item = NodeId>>(&mut self, nodes: I) {
        for node in nodes {
            self.insert(node);
        }
    }
}

impl FromIterator<NodeId> for NodeSet {
    #[inline]
    fn from_iter<I: IntoIterator<Item = NodeId>>(nodes: I) -> Self {
        let mut set = Self::EMPTY;
        set.extend(nodes);
        set
    }
}

impl fmt::Debug for NodeSet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.iter()).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_set_of_nodes_behaves_like_a_sorted_set() {
        let mut model = std::collections::BTreeSet::new();
        let mut set = NodeSet::EMPTY;
        for step in 0_u32..2_000 {
            let node = NodeId(step.wrapping_mul(2_654_435_761) >> 23);
            if step % 3 == 0 {
                assert_eq!(set.remove(node), model.remove(&node));
            } else {
                assert_eq!(set.insert(node), model.insert(node));
            }
            assert_eq!(set.len() as usize, model.len());
        }
        assert!(set.iter().eq(model.iter().copied()));
        assert!(model.iter().any(|node| node.0 >= 128), "the test never left the first word");
    }

    #[test]
    fn a_subset_has_no_node_that_the_other_set_lacks() {
        let nodes = [0, 127, 128, 300].map(NodeId);
        let set =
            |bits: usize| (0..4).filter(|at| bits >> at & 1 == 1).map(|at| nodes[at]).collect();
        for (one, other) in (0..16).flat_map(|one| (0..16).map(move |other| (one, other))) {
            let sets: [NodeSet; 2] = [set(one), set(other)];
            assert_eq!(sets[0].is_subset(&sets[1]), one & !other == 0, "{sets:?}");
            assert_eq!(sets[0].iter().count(), one.count_ones() as usize);
        }
    }

    #[test]
    fn removing_what_was_added_leaves_an_equal_set() {
        let mut set = NodeSet::from_iter([NodeId(3)]);
        set.insert(NodeId(400));
        set.remove(NodeId(400));
        assert_eq!(set, NodeSet::from_iter([NodeId(3)]));
    }

    #[test]
    fn majorities_intersect() {
        for n in 1..200 {
            let cluster = Cluster { n };
            assert!(2 * cluster.majority() > n);
            assert_eq!(cluster.minority() + cluster.majority(), n);
        }
    }
}
