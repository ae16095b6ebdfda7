//! A map by node that finds a node at once if nearly all are in it.

use std::fmt::{self, Debug};
use std::ops::{Deref, DerefMut};

use super::{Entry, MOST, Place, SortedMap};
use crate::values::id::NodeId;

/// A [`SortedMap`] that looks for a node at the place of its number first.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct NodeMap<V>(SortedMap<NodeId, V>);

impl<V> NodeMap<V> {
    /// Returns an empty map.
    pub const fn new() -> Self {
        Self(SortedMap::new())
    }

    /// The place of a node, if it stands where its number says.
    #[inline(always)]
    fn at_once(entries: &[(NodeId, V)], at: usize, node: NodeId) -> Option<usize> {
        let is_at = |at: usize| entries.get(at).is_some_and(|entry| entry.0 == node);
        // A view of the others lacks its owner, so the later ones stand one place earlier.
        let earlier = at.wrapping_sub(1);
        if is_at(at) { Some(at) } else { is_at(earlier).then_some(earlier) }
    }

    fn find(&self, node: NodeId) -> Result<Place, Place> {
        let (number, at) = (node.index() / MOST, node.index() % MOST);
        let chunk = if number <= self.0.rest.len() { self.0.chunk(number) } else { &[] };
        Self::at_once(chunk, at, node).map_or_else(|| self.0.find(&node), |at| Ok((number, at)))
    }

    /// The value of a node.
    #[inline(always)]
    pub fn get(&self, node: &NodeId) -> Option<&V> {
        match Self::at_once(&self.0.first, node.index(), *node) {
            Some(at) => Some(&self.0.first[at].1),
            None => self.search(node),
        }
    }

    #[inline(never)]
    fn search(&self, node: &NodeId) -> Option<&V> {
        self.find(*node).ok().map(|(number, at)| &self.0.chunk(number)[at].1)
    }

    /// The value of a node, to be changed.
    #[inline]
    pub fn get_mut(&mut self, node: &NodeId) -> Option<&mut V> {
        self.find(*node).ok().map(|(number, at)| &mut self.0.chunk_mut(number)[at].1)
    }

    /// Gives a node a value, and returns the one that it had.
    #[inline]
    pub fn insert(&mut self, node: NodeId, value: V) -> Option<V> {
        match Self::at_once(&self.0.first, node.index(), node) {
            Some(at) => Some(std::mem::replace(&mut self.0.first[at].1, value)),
            None => self.0.insert(node, value),
        }
    }

    /// The place of a node, to be filled or changed.
    #[inline]
    pub fn entry(&mut self, node: NodeId) -> Entry<'_, NodeId, V> {
        let at = Self::at_once(&self.0.first, node.index(), node);
        Entry {
            place: match at {
                Some(at) => Ok((0, at)),
                // Views are mostly filled in order.
                None if node.index() >= self.0.len => self.0.find(&node),
                None => self.find(node),
            },
            key: node,
            map: &mut self.0,
        }
    }
}

impl<V> Deref for NodeMap<V> {
    type Target = SortedMap<NodeId, V>;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl<V> DerefMut for NodeMap<V> {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.0
    }
}

impl<V> Default for NodeMap<V> {
    fn default() -> Self {
        Self::new()
    }
}

impl<V> FromIterator<(NodeId, V)> for NodeMap<V> {
    fn from_iter<I: IntoIterator<Item = (NodeId, V)>>(entries: I) -> Self {
        Self(entries.into_iter().collect())
    }
}

impl<'a, V> IntoIterator for &'a NodeMap<V> {
    type Item = (&'a NodeId, &'a V);
    type IntoIter = super::Iter<'a, NodeId, V>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.iter()
    }
}

impl<V: Debug> Debug for NodeMap<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_is_found_however_many_are_missing() {
        for gap in [2, 128, 200, 999] {
            let map: NodeMap<u32> =
                (0..300).filter(|it| (it + 1) % gap != 0).map(|it| (NodeId(it), it)).collect();
            assert!((0..600).map(NodeId).all(|node| map.get(&node) == map.0.get(&node)), "{gap}");
        }
    }
}
