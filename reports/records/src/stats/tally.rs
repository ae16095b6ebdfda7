//! Counts by key, for millions of values among thousands of keys.
//!
//! One thread counts the requests of all runs, and a search for each key would mostly wait for memory. So keys are
//! appended to a list, and sorted in many at a time. Keys that lie close together are counted in an array instead.

use std::borrow::Cow;
use std::fmt::{self, Debug};

/// How often each key was counted.
#[derive(Default)]
pub(crate) struct Tally {
    list: Vec<(u32, u64)>,
    /// The length at which the list is sorted next.
    limit: usize,
    array: Option<Box<Array>>,
}

/// The counts of a range of keys. What does not fit stands in the list.
struct Array {
    first: u32,
    counts: Vec<u16>,
}

/// So many places of the array take the room of one entry of the list.
const PLACES: usize = size_of::<(u32, u64)>() / size_of::<u16>();
/// The fewest keys for an array; a shorter list is quick to sort.
const LEAST_KEYS: usize = 32;

/// The order in which the keys came does not show.
impl Debug for Tally {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.counts().fmt(f)
    }
}

/// A copy is a sorted list, since it is mostly read several times.
impl Clone for Tally {
    fn clone(&self) -> Self {
        Self { list: self.counts().into_owned(), limit: self.limit, array: None }
    }
}

impl Tally {
    pub(crate) fn add(&mut self, key: u32) {
        match self.array.as_mut().and_then(|array| array.count(key)) {
            Some(count) if *count < u16::MAX => *count += 1,
            Some(count) => {
                let full = u64::from(std::mem::take(count));
                self.append(key, full + 1);
            }
            None => self.append(key, 1),
        }
    }

    fn append(&mut self, key: u32, more: u64) {
        match self.list.last_mut() {
            Some((last, count)) if *last == key => return *count += more,
            Some(_) => {}
            // A sweep has millions of tallies, and most hold one key.
            None => self.list.reserve_exact(1),
        }
        self.list.push((key, more));
        if self.list.len() > self.limit {
            self.sort();
        }
    }

    /// Sums up the list, and moves the counts to an array if that takes no more room.
    fn sort(&mut self) {
        self.list.extend(self.array.take().iter().flat_map(|array| array.entries()));
        sum_by_key(&mut self.list);
        let keys = self.list.len();
        let (first, last) = (self.list[0].0, self.list[keys - 1].0);
        if keys >= LEAST_KEYS && ((last - first) as usize) < keys * PLACES {
            let mut counts = vec![0; (last - first) as usize + 1];
            self.list.retain(|(key, count)| {
                u16::try_from(*count).map(|count| counts[(key - first) as usize] = count).is_err()
            });
            self.list.shrink_to_fit();
            self.array = Some(Box::new(Array { first, counts }));
        }
        self.limit = self.list.len() + keys / 2;
    }

    /// The keys in ascending order, each with its count.
    pub(crate) fn counts(&self) -> Cow<'_, [(u32, u64)]> {
        if self.array.is_none() && self.list.is_sorted_by(|one, next| one.0 < next.0) {
            return Cow::from(&self.list);
        }
        let mut counts = Vec::from_iter(self.array.iter().flat_map(|array| array.entries()));
        counts.extend(&self.list);
        sum_by_key(&mut counts);
        Cow::from(counts)
    }
}

impl Array {
    fn count(&mut self, key: u32) -> Option<&mut u16> {
        self.counts.get_mut(key.checked_sub(self.first)? as usize)
    }

    fn entries(&self) -> impl Iterator<Item = (u32, u64)> {
        let counted = self.counts.iter().zip(0..).filter(|(count, _)| **count > 0);
        counted.map(|(count, place): (_, u32)| (self.first + place, u64::from(*count)))
    }
}

/// Sorts counts by their keys, and adds up those of one key.
pub(crate) fn sum_by_key<K: Ord + Copy>(counts: &mut Vec<(K, u64)>) {
    // The stable sort merges what is in order already.
    counts.sort_by_key(|(key, _)| *key);
    counts.dedup_by(|next, kept| {
        kept.1 += if next.0 == kept.0 { next.1 } else { 0 };
        next.0 == kept.0
    });
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use rand_chacha::ChaCha8Rng;
    use rand_chacha::rand_core::{Rng as _, SeedableRng as _};

    use super::*;

    /// The bytes that are in use.
    fn room(tally: &Tally) -> usize {
        size_of_val(&*tally.list) + tally.array.as_ref().map_or(0, |it| size_of_val(&*it.counts))
    }

    #[test]
    fn counts_are_right_after_each_key_and_take_room_by_the_keys() {
        let mut rng = ChaCha8Rng::from_seed([3; 32]);
        // How many keys there are, how far apart, and whether they end in an array.
        for (keys, apart, is_dense) in
            [(1, 1, false), (7, 1, false), (300, 1, true), (300, 5, true), (300, 9, false)]
        {
            let (mut tally, mut plain) = (Tally::default(), BTreeMap::new());
            for _ in 0..2_000 {
                let key = u32::MAX - rng.next_u32() % keys * apart;
                tally.add(key);
                *plain.entry(key).or_insert(0) += 1;
                assert_eq!(tally.counts(), Vec::from_iter(plain.clone()));
                assert_eq!(tally.clone().counts(), tally.counts());
                assert!(room(&tally) <= plain.len() * 24);
            }
            assert_eq!(tally.array.is_some(), is_dense, "{keys} keys, {apart} apart");
        }
    }

    #[test]
    fn counts_outgrow_the_array_and_keys_leave_its_range() {
        let (mut tally, mut plain) = (Tally::default(), BTreeMap::new());
        let often = || std::iter::repeat_n([1_010, 1_020], 140_000).flatten();
        let far = (0..200).map(|key| key * 1_000_000);
        let stages: [(&mut dyn Iterator<Item = u32>, bool); 4] = [
            (&mut (1_000..1_100).chain(often()), true),
            (&mut (900..1_200), true),
            (&mut often(), true),
            (&mut far.chain(often()), false),
        ];
        for (keys, is_dense) in stages {
            for key in keys {
                tally.add(key);
                *plain.entry(key).or_insert(0) += 1;
            }
            assert_eq!(tally.counts(), Vec::from_iter(plain.clone()));
            assert_eq!(tally.array.is_some(), is_dense);
        }
    }
}
