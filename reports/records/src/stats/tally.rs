//! Counts by key, for millions of values among thousands of keys.
//!
//! One thread counts the requests of all runs, and a search for each key would mostly wait for memory. So keys are
//! appended, and sorted in many at a time.

use std::borrow::Cow;
use std::fmt::{self, Debug};

/// How often each key was counted.
pub(crate) struct Tally<K> {
    entries: Vec<(K, u64)>,
    /// How many of the first entries ascend, each with a key of its own.
    sorted: usize,
}

impl<K> Default for Tally<K> {
    fn default() -> Self {
        Self { entries: Vec::new(), sorted: 0 }
    }
}

/// The order in which the keys came does not show.
impl<K: Ord + Copy + Debug> Debug for Tally<K> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.counts().fmt(f)
    }
}

/// A copy is sorted, since it is mostly read several times.
impl<K: Ord + Copy> Clone for Tally<K> {
    fn clone(&self) -> Self {
        let entries = self.counts().into_owned();
        Self { sorted: entries.len(), entries }
    }
}

impl<K: Ord + Copy> Tally<K> {
    pub(crate) fn add(&mut self, key: K) {
        match self.entries.last_mut() {
            Some((last, count)) if *last == key => return *count += 1,
            Some(_) => {}
            // A sweep has millions of tallies, and most hold one key.
            None => self.entries.reserve_exact(1),
        }
        self.entries.push((key, 1));
        if self.entries.len() > self.sorted + self.sorted / 2 {
            sum_by_key(&mut self.entries);
            self.sorted = self.entries.len();
        }
    }

    /// The keys in ascending order, each with its count.
    pub(crate) fn counts(&self) -> Cow<'_, [(K, u64)]> {
        let mut counts = Cow::from(&self.entries);
        if self.sorted < counts.len() {
            sum_by_key(counts.to_mut());
        }
        counts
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

    #[test]
    fn counts_are_right_after_each_key_and_take_room_by_the_keys() {
        let mut rng = ChaCha8Rng::from_seed([3; 32]);
        for keys in [1, 2, 7, 300] {
            let (mut tally, mut plain) = (Tally::default(), BTreeMap::new());
            for _ in 0..2_000 {
                let key = rng.next_u32() % keys;
                tally.add(key);
                *plain.entry(key).or_insert(0) += 1;
                assert_eq!(tally.counts(), Vec::from_iter(plain.clone()));
                assert_eq!(tally.clone().counts(), tally.counts());
                assert!(tally.entries.len() <= plain.len() * 3 / 2);
            }
        }
    }
}
