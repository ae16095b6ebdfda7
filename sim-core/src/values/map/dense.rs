//! A map by number that finds a key at once if nearly all are in it.

use std::fmt::{self, Debug};
use std::ops::{Deref, DerefMut};

use super::{Entry, MOST, Place, SortedMap};
use crate::values::id::NodeId;

/// A key that counts from 0.
pub trait Numbered: Copy + Ord {
    /// Its number.
    fn index(self) -> usize;
}

impl Numbered for NodeId {
    fn index(self) -> usize {
        self.0 as usize
    }
}

impl Numbered for u32 {
    fn index(self) -> usize {
        self as usize
    }
}

/// A [`DenseMap`] by node.
pub type NodeMap<V> = DenseMap<NodeId, V>;

/// A [`SortedMap`] that looks for a key at the place of its number first.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct DenseMap<K, V>(SortedMap<K, V>);

impl<K: Numbered, V> DenseMap<K, V> {
    /// Returns an empty map.
    pub const fn new() -> Self {
        Self(SortedMap::new())
    }

    /// The place of a key, if it stands where its number says.
    #[inline(always)]
    fn at_once(entries: &[(K, V)], at: usize, key: K) -> Option<usize> {
        let is_at = |at: usize| entries.get(at).is_some_and(|entry| entry.0 == key);
        // A view of the others lacks its owner, so the later ones stand one place earlier.
        let earlier = at.wrapping_sub(1);
        if is_at(at) { Some(at) } else { is_at(earlier).then_some(earlier) }
    }

    fn find(&self, key: K) -> Result<Place, Place> {
        let (number, at) = (key.index() / MOST, key.index() % MOST);
        let chunk = if number <= self.0.rest.len() { self.0.chunk(number) } else { &[] };
        Self::at_once(chunk, at, key).map_or_else(|| self.0.find(&key), |at| Ok((number, at)))
    }

    /// The value of a key.
    #[inline(always)]
    pub fn get(&self, key: &K) -> Option<&V> {
        match Self::at_once(&self.0.first, key.index(), *key) {
            Some(at) => Some(&self.0.first[at].1),
            None => self.search(key),
        }
    }

    #[inline(never)]
    fn search(&self, key: &K) -> Option<&V> {
        self.find(*key).ok().map(|(number, at)| &self.0.chunk(number)[at].1)
    }

    /// The value of a key, to be changed.
    #[inline]
    pub fn get_mut(&mut self, key: &K) -> Option<&mut V> {
        self.find(*key).ok().map(|(number, at)| &mut self.0.chunk_mut(number)[at].1)
    }

    /// Gives a key a value, and returns the one that it had.
    #[inline]
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        match Self::at_once(&self.0.first, key.index(), key) {
            Some(at) => Some(std::mem::replace(&mut self.0.first[at].1, value)),
            None if self.is_next(key) => {
                self.push(key, value);
                None
            }
            None => self.0.insert(key, value),
        }
    }

    /// Whether a key belongs at the end of the first vector: views are mostly filled in order.
    #[inline(always)]
    fn is_next(&self, key: K) -> bool {
        let SortedMap { first, rest, len } = &self.0;
        rest.is_empty() && *len < MOST && first.last().is_none_or(|last| last.0 < key)
    }

    #[inline(always)]
    fn push(&mut self, key: K, value: V) -> &mut V {
        self.0.len += 1;
        &mut self.0.first.push_mut((key, value)).1
    }

    /// The value of a key, which is made now if there was none.
    #[inline(always)]
    pub fn get_or_insert_with(&mut self, key: K, make: impl FnOnce() -> V) -> &mut V {
        match Self::at_once(&self.0.first, key.index(), key) {
            Some(at) => &mut self.0.first[at].1,
            None if self.is_next(key) => self.push(key, make()),
            None => self.search_or_insert_with(key, make),
        }
    }

    #[inline(never)]
    fn search_or_insert_with(&mut self, key: K, make: impl FnOnce() -> V) -> &mut V {
        self.entry(key).or_insert_with(make)
    }

    /// The place of a key, to be filled or changed.
    #[inline]
    pub fn entry(&mut self, key: K) -> Entry<'_, K, V> {
        let at = Self::at_once(&self.0.first, key.index(), key);
        Entry {
            place: match at {
                Some(at) => Ok((0, at)),
                // Views are mostly filled in order.
                None if key.index() >= self.0.len => self.0.find(&key),
                None => self.find(key),
            },
            key,
            map: &mut self.0,
        }
    }
}

impl<K: Numbered, V> Deref for DenseMap<K, V> {
    type Target = SortedMap<K, V>;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl<K: Numbered, V> DerefMut for DenseMap<K, V> {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.0
    }
}

impl<K: Numbered, V> Default for DenseMap<K, V> {
    fn default() -> Self {
        Self::new()
    }
}

impl<K: Numbered, V> FromIterator<(K, V)> for DenseMap<K, V> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> Self {
        let mut map = Self::new();
        entries.into_iter().for_each(|(key, value)| _ = map.insert(key, value));
        map
    }
}

impl<'a, K, V> IntoIterator for &'a DenseMap<K, V> {
    type Item = (&'a K, &'a V);
    type IntoIter = super::Iter<'a, K, V>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.iter()
    }
}

impl<K: Debug, V: Debug> Debug for DenseMap<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_stand_in_order_in_whichever_they_come() {
        for step in [1, 7, 299] {
            let (mut map, mut model) = (DenseMap::new(), std::collections::BTreeMap::new());
            for turn in 0..700_u32 {
                let key = turn * step % 300;
                match turn % 7 {
                    0 => assert_eq!(map.remove(&(key / 2)), model.remove(&(key / 2))),
                    1..4 => assert_eq!(map.insert(key, turn), model.insert(key, turn)),
                    _ => assert_eq!(
                        map.get_or_insert_with(key, || turn),
                        model.entry(key).or_insert(turn)
                    ),
                }
            }
            assert!(map.len() == model.len() && map.iter().eq(&model), "{step}");
        }
    }

    #[test]
    fn a_node_is_found_however_many_are_missing() {
        for gap in [2, 128, 200, 999] {
            let map: NodeMap<u32> =
                (0..300).filter(|it| (it + 1) % gap != 0).map(|it| (NodeId(it), it)).collect();
            assert!((0..600).map(NodeId).all(|node| map.get(&node) == map.0.get(&node)), "{gap}");
        }
    }
}
