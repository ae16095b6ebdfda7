//! Ordered map and set that compile quickly.
//!
//! They have the methods and the order of `BTreeMap` and `BTreeSet`, and less code for each type of entry: a
//! program with all protocols has more than a hundred such types. Entries stand in one sorted vector, and in
//! more of them from 128 entries on, so that inserting stays quick.

use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::ops::{Bound, Index, RangeBounds};
use std::{cmp, slice, vec};

pub use dense::{DenseMap, NodeMap, Numbered};
pub use set::SortedSet;

mod dense;
mod set;

/// How many entries one vector holds at most. Moving so many costs about as much as finding the place.
const MOST: usize = 128;

/// A map in the order of its keys.
#[derive(Clone)]
pub struct SortedMap<K, V> {
    /// The least entries; without any, the map is empty.
    first: Vec<(K, V)>,
    /// The others in order. None of these vectors is empty.
    rest: Vec<Vec<(K, V)>>,
    len: usize,
}

/// The vector of an entry, from 0 for the first, and its place there.
type Place = (usize, usize);

impl<K, V> SortedMap<K, V> {
    /// Returns an empty map.
    pub const fn new() -> Self {
        Self { first: Vec::new(), rest: Vec::new(), len: 0 }
    }

    /// The number of entries.
    pub const fn len(&self) -> usize {
        self.len
    }

    /// Whether there is no entry.
    pub const fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// Removes all entries.
    pub fn clear(&mut self) {
        self.first.clear();
        self.rest.clear();
        self.len = 0;
    }

    fn chunk(&self, number: usize) -> &[(K, V)] {
        if number == 0 { &self.first } else { &self.rest[number - 1] }
    }

    fn chunk_mut(&mut self, number: usize) -> &mut Vec<(K, V)> {
        if number == 0 { &mut self.first } else { &mut self.rest[number - 1] }
    }

    /// The entries in order.
    pub fn iter(&self) -> Iter<'_, K, V> {
        Iter { now: self.first.iter(), rest: self.rest.iter(), last: [].iter() }
    }

    /// The entries in order, in slices: a loop over a slice is faster than one over [`iter`](Self::iter).
    pub fn slices(&self) -> impl Iterator<Item = &[(K, V)]> {
        (0..self.rest.len() + 1).map(|number| self.chunk(number))
    }

    /// The entries in order, with values that can be changed.
    pub fn iter_mut(&mut self) -> impl Iterator<Item = (&K, &mut V)> {
        let rest = self.rest.iter_mut().flatten();
        self.first.iter_mut().chain(rest).map(|(key, value)| (&*key, value))
    }

    /// The keys in order.
    pub fn keys(&self) -> impl DoubleEndedIterator<Item = &K> + Clone {
        self.iter().map(|(key, _)| key)
    }

    /// The values in the order of their keys.
    pub fn values(&self) -> impl DoubleEndedIterator<Item = &V> + Clone {
        self.iter().map(|(_, value)| value)
    }

    /// The values in the order of their keys, to be changed.
    pub fn values_mut(&mut self) -> impl Iterator<Item = &mut V> {
        self.iter_mut().map(|(_, value)| value)
    }

    /// The keys in order, without the map.
    pub fn into_keys(self) -> impl DoubleEndedIterator<Item = K> + ExactSizeIterator {
        self.into_iter().map(|(key, _)| key)
    }

    /// The values in the order of their keys, without the map.
    pub fn into_values(self) -> impl DoubleEndedIterator<Item = V> + ExactSizeIterator {
        self.into_iter().map(|(_, value)| value)
    }

    /// Keeps the entries for which `keep` is true.
    pub fn retain(&mut self, mut keep: impl FnMut(&K, &mut V) -> bool) {
        for chunk in std::iter::once(&mut self.first).chain(&mut self.rest) {
            chunk.retain_mut(|(key, value)| keep(key, value));
        }
        self.tidy();
    }

    /// Drops empty vectors, and counts the entries.
    fn tidy(&mut self) {
        self.rest.retain(|chunk| !chunk.is_empty());
        if self.first.is_empty() && !self.rest.is_empty() {
            self.first = self.rest.remove(0);
        }
        self.len = self.first.len() + self.rest.iter().map(Vec::len).sum::<usize>();
    }

    /// The entry with the least key.
    pub fn first_key_value(&self) -> Option<(&K, &V)> {
        self.first.first().map(|(key, value)| (key, value))
    }

    /// The entry with the greatest key.
    pub fn last_key_value(&self) -> Option<(&K, &V)> {
        self.chunk(self.rest.len()).last().map(|(key, value)| (key, value))
    }

    /// Removes the entry with the least key, and returns it.
    pub fn pop_first(&mut self) -> Option<(K, V)> {
        (self.len > 0).then(|| self.remove_at((0, 0)))
    }

    /// Removes the entry with the greatest key, and returns it.
    pub fn pop_last(&mut self) -> Option<(K, V)> {
        let chunk = self.rest.len();
        (self.len > 0).then(|| self.remove_at((chunk, self.chunk(chunk).len() - 1)))
    }

    fn remove_at(&mut self, (number, at): Place) -> (K, V) {
        let chunk = self.chunk_mut(number);
        let entry = chunk.remove(at);
        if chunk.is_empty() {
            match number.checked_sub(1) {
                Some(number) => _ = self.rest.remove(number),
                None if self.rest.is_empty() => {}
                None => self.first = self.rest.remove(0),
            }
        }
        self.len -= 1;
        entry
    }

    /// Returns where the entry is now.
    fn insert_at(&mut self, place: Place, entry: (K, V)) -> Place {
        let is_full = self.chunk(place.0).len() >= MOST;
        let (number, at) = if is_full { self.split(place) } else { place };
        self.chunk_mut(number).insert(at, entry);
        self.len += 1;
        (number, at)
    }

    /// Makes room at a place, and returns where it is now.
    #[cold]
    #[inline(never)]
    fn split(&mut self, (number, at): Place) -> Place {
        // Keys often come in order: then full vectors stay full.
        let is_last = number == self.rest.len() && at == MOST;
        let half = if is_last { MOST } else { MOST / 2 };
        let upper = self.chunk_mut(number).split_off(half);
        self.rest.insert(number, upper);
        if at < half { (number, at) } else { (number + 1, at - half) }
    }
}

impl<K: Ord, V> SortedMap<K, V> {
    /// The place of a key, or the one that it would have.
    fn find(&self, key: &K) -> Result<Place, Place> {
        // Keys often come in order.
        let end = self.rest.last().unwrap_or(&self.first);
        match end.last().map(|(last, _)| last.cmp(key)) {
            None | Some(cmp::Ordering::Less) => return Err((self.rest.len(), end.len())),
            Some(cmp::Ordering::Equal) => return Ok((self.rest.len(), end.len() - 1)),
            Some(cmp::Ordering::Greater) => {}
        }
        let number = match self.rest.last() {
            None => 0,
            Some(last) if last[0].0 <= *key => self.rest.len(),
            Some(_) => self.rest.partition_point(|chunk| chunk[0].0 <= *key),
        };
        let found = self.chunk(number).binary_search_by(|(other, _)| other.cmp(key));
        found.map(|at| (number, at)).map_err(|at| (number, at))
    }

    /// The value of a key.
    pub fn get(&self, key: &K) -> Option<&V> {
        self.find(key).ok().map(|(number, at)| &self.chunk(number)[at].1)
    }

    /// The value of a key, to be changed.
    pub fn get_mut(&mut self, key: &K) -> Option<&mut V> {
        self.find(key).ok().map(|(number, at)| &mut self.chunk_mut(number)[at].1)
    }

    /// Whether the key has a value.
    pub fn contains_key(&self, key: &K) -> bool {
        self.find(key).is_ok()
    }

    /// Gives a key a value, and returns the one that it had.
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        match self.find(&key) {
            Ok((number, at)) => Some(std::mem::replace(&mut self.chunk_mut(number)[at].1, value)),
            Err(place) => {
                self.insert_at(place, (key, value));
                None
            }
        }
    }

    /// Removes a key, and returns the value that it had.
    pub fn remove(&mut self, key: &K) -> Option<V> {
        self.find(key).ok().map(|place| self.remove_at(place).1)
    }

    /// The place of a key, to be filled or changed.
    pub fn entry(&mut self, key: K) -> Entry<'_, K, V> {
        Entry { place: self.find(&key), key, map: self }
    }

    /// The entries whose keys are in this range.
    pub fn range(&self, range: impl RangeBounds<K>) -> Iter<'_, K, V> {
        let (first, last) = self.places(range.start_bound(), range.end_bound());
        if first >= last {
            return Iter { now: [].iter(), rest: [].iter(), last: [].iter() };
        }
        let ((from, start), (to, end)) = (first, last);
        if from == to {
            let now = self.chunk(from)[start..end].iter();
            return Iter { now, rest: [].iter(), last: [].iter() };
        }
        Iter {
            now: self.chunk(from)[start..].iter(),
            rest: self.rest[from..to - 1].iter(),
            last: self.chunk(to)[..end].iter(),
        }
    }

    /// Where a range begins and ends.
    fn places(&self, start: Bound<&K>, end: Bound<&K>) -> (Place, Place) {
        let before = |key: &K| self.find(key).unwrap_or_else(|place| place);
        let after = |key: &K| match self.find(key) {
            Ok((number, at)) => (number, at + 1),
            Err(place) => place,
        };
        let first = match start {
            Bound::Included(key) => before(key),
            Bound::Excluded(key) => after(key),
            Bound::Unbounded => (0, 0),
        };
        let last = match end {
            Bound::Included(key) => after(key),
            Bound::Excluded(key) => before(key),
            Bound::Unbounded => (self.rest.len(), self.chunk(self.rest.len()).len()),
        };
        (first, last)
    }

    /// Removes the entries from this key on, and returns them.
    #[must_use]
    pub fn split_off(&mut self, from: &K) -> Self {
        let (Ok((number, at)) | Err((number, at))) = self.find(from);
        let first = self.chunk_mut(number).split_off(at);
        let mut upper = Self { first, rest: self.rest.split_off(number), len: 0 };
        self.tidy();
        upper.tidy();
        upper
    }
}

/// The place of a key in a map.
pub struct Entry<'a, K, V> {
    key: K,
    place: Result<Place, Place>,
    map: &'a mut SortedMap<K, V>,
}

impl<'a, K, V> Entry<'a, K, V> {
    /// The value, which is this one if there was none.
    pub fn or_insert(self, value: V) -> &'a mut V {
        self.or_insert_with(|| value)
    }

    /// The value, which is the default if there was none.
    pub fn or_default(self) -> &'a mut V
    where
        V: Default,
    {
        self.or_insert_with(V::default)
    }

    /// The value, which is made now if there was none.
    #[inline]
    pub fn or_insert_with(self, make: impl FnOnce() -> V) -> &'a mut V {
        let Self { key, place, map } = self;
        let (number, at) = place.unwrap_or_else(|place| map.insert_at(place, (key, make())));
        &mut map.chunk_mut(number)[at].1
    }

    /// Changes the value if there is one.
    #[must_use]
    pub fn and_modify(self, change: impl FnOnce(&mut V)) -> Self {
        if let Ok((number, at)) = self.place {
            change(&mut self.map.chunk_mut(number)[at].1);
        }
        self
    }
}

/// Entries of a map in order.
pub struct Iter<'a, K, V> {
    now: slice::Iter<'a, (K, V)>,
    rest: slice::Iter<'a, Vec<(K, V)>>,
    last: slice::Iter<'a, (K, V)>,
}

impl<K, V> Clone for Iter<'_, K, V> {
    fn clone(&self) -> Self {
        Self { now: self.now.clone(), rest: self.rest.clone(), last: self.last.clone() }
    }
}

impl<'a, K, V> Iterator for Iter<'a, K, V> {
    type Item = (&'a K, &'a V);

    #[inline]
    fn next(&mut self) -> Option<Self::Item> {
        loop {
            if let Some((key, value)) = self.now.next() {
                return Some((key, value));
            }
            match self.rest.next() {
                Some(chunk) => self.now = chunk.iter(),
                None => return self.last.next().map(|(key, value)| (key, value)),
            }
        }
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        let least = self.now.len() + self.last.len();
        (least, self.rest.as_slice().is_empty().then_some(least))
    }
}

impl<K, V> DoubleEndedIterator for Iter<'_, K, V> {
    fn next_back(&mut self) -> Option<Self::Item> {
        loop {
            if let Some((key, value)) = self.last.next_back() {
                return Some((key, value));
            }
            match self.rest.next_back() {
                Some(chunk) => self.last = chunk.iter(),
                None => return self.now.next_back().map(|(key, value)| (key, value)),
            }
        }
    }
}

impl<'a, K, V> IntoIterator for &'a SortedMap<K, V> {
    type Item = (&'a K, &'a V);
    type IntoIter = Iter<'a, K, V>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

impl<K, V> IntoIterator for SortedMap<K, V> {
    type Item = (K, V);
    type IntoIter = vec::IntoIter<(K, V)>;

    fn into_iter(self) -> Self::IntoIter {
        let mut all = self.first;
        for mut chunk in self.rest {
            all.append(&mut chunk);
        }
        all.into_iter()
    }
}

impl<K: Ord, V> Extend<(K, V)> for SortedMap<K, V> {
    fn extend<I: IntoIterator<Item = (K, V)>>(&mut self, entries: I) {
        for (key, value) in entries {
            self.insert(key, value);
        }
    }
}

impl<K: Ord, V> FromIterator<(K, V)> for SortedMap<K, V> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> Self {
        let mut map = Self::new();
        map.extend(entries);
        map
    }
}

impl<K: Ord, V, const N: usize> From<[(K, V); N]> for SortedMap<K, V> {
    fn from(entries: [(K, V); N]) -> Self {
        entries.into_iter().collect()
    }
}

impl<K: Ord, V> Index<&K> for SortedMap<K, V> {
    type Output = V;

    fn index(&self, key: &K) -> &V {
        self.get(key).expect("the key has a value")
    }
}

impl<K, V> Default for SortedMap<K, V> {
    fn default() -> Self {
        Self::new()
    }
}

impl<K: PartialEq, V: PartialEq> PartialEq for SortedMap<K, V> {
    fn eq(&self, other: &Self) -> bool {
        match self.rest.is_empty() && other.rest.is_empty() {
            true => self.first == other.first,
            false => self.len == other.len && self.iter().eq(other),
        }
    }
}

impl<K: Eq, V: Eq> Eq for SortedMap<K, V> {}

impl<K: PartialOrd, V: PartialOrd> PartialOrd for SortedMap<K, V> {
    fn partial_cmp(&self, other: &Self) -> Option<cmp::Ordering> {
        self.iter().partial_cmp(other)
    }
}

impl<K: Ord, V: Ord> Ord for SortedMap<K, V> {
    fn cmp(&self, other: &Self) -> cmp::Ordering {
        self.iter().cmp(other)
    }
}

/// The same value as that of a `BTreeMap`: the length, and then the entries.
impl<K: Hash, V: Hash> Hash for SortedMap<K, V> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_usize(self.len);
        for entry in self {
            entry.hash(state);
        }
    }
}

impl<K: Debug, V: Debug> Debug for SortedMap<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self).finish()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};

    use proptest::prelude::*;

    use super::*;

    fn hash(map: &impl Hash) -> u64 {
        BuildHasherDefault::<DefaultHasher>::default().hash_one(map)
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(sampling::size(128, 256)))]

        #[test]
        fn does_what_the_ordered_map_does(
            ascending in 0_u16..600,
            steps in prop::collection::vec((0_u8..40, 0_u16..1_000, any::<u16>()), 0..200),
        ) {
            let mut ours: SortedMap<_, _> = (0..ascending).map(|key| (key * 2, key)).collect();
            let mut theirs: BTreeMap<_, _> = (0..ascending).map(|key| (key * 2, key)).collect();
            for (what, key, value) in steps {
                match what {
                    0 => prop_assert!(ours.split_off(&key).into_iter().eq(theirs.split_off(&key))),
                    1 => {
                        ours.retain(|other, _| other % 3 != key % 3);
                        theirs.retain(|other, _| other % 3 != key % 3);
                    }
                    2..8 => prop_assert_eq!(ours.pop_last(), theirs.pop_last()),
                    8..14 => prop_assert_eq!(ours.pop_first(), theirs.pop_first()),
                    14..20 => prop_assert_eq!(ours.remove(&key), theirs.remove(&key)),
                    20..25 => {
                        *ours.entry(key).and_modify(|it| *it /= 2).or_insert(value) |= 1;
                        *theirs.entry(key).and_modify(|it| *it /= 2).or_insert(value) |= 1;
                    }
                    _ => prop_assert_eq!(ours.insert(key, value), theirs.insert(key, value)),
                }
                prop_assert_eq!(ours.get(&value), theirs.get(&value));
                prop_assert_eq!(ours.len(), theirs.len());
                prop_assert_eq!(ours.first_key_value(), theirs.first_key_value());
                prop_assert_eq!(ours.last_key_value(), theirs.last_key_value());
                prop_assert!(ours.range(key..).eq(theirs.range(key..)));
                prop_assert!(ours.range(..=key).rev().eq(theirs.range(..=key).rev()));
            }
            prop_assert!(ours.iter().eq(theirs.iter()));
            prop_assert!(ours.iter().rev().eq(theirs.iter().rev()));
            prop_assert_eq!(format!("{ours:?}"), format!("{theirs:?}"));
            prop_assert_eq!(hash(&ours), hash(&theirs));
            prop_assert!(ours.into_iter().eq(theirs));
        }
    }
}
