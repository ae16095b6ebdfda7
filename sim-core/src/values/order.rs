//! Stable sorting that compiles quickly.
//!
//! The sort of the standard library is some 7 kB of code for each place that calls it. Here all places share one
//! copy, which sorts positions. That is slower for long slices, so a sort of all events of a run keeps its own.

use std::cmp::Ordering;

/// Up to this length the standard library sorts by insertion too.
const SHORT: usize = 20;

/// The stable sorts of a slice, under other names.
pub trait Order<T> {
    /// Does what [`slice::sort_by`] does.
    fn order_by(&mut self, compare: impl FnMut(&T, &T) -> Ordering);

    /// Does what [`slice::sort_by_key`] does.
    #[inline]
    fn order_by_key<K: Ord>(&mut self, mut key: impl FnMut(&T) -> K) {
        self.order_by(|one, other| key(one).cmp(&key(other)));
    }

    /// Does what [`slice::sort`] does.
    #[inline]
    fn order(&mut self)
    where
        T: Ord,
    {
        self.order_by(T::cmp);
    }
}

impl<T> Order<T> for [T] {
    #[inline]
    fn order_by(&mut self, mut compare: impl FnMut(&T, &T) -> Ordering) {
        // Insertion costs little as long as the slice is short or nearly in order.
        let mut moves = SHORT * SHORT / 2 + 4 * self.len();
        for end in 1..self.len() {
            let mut at = end;
            while at > 0 && compare(&self[at], &self[at - 1]).is_lt() {
                self.swap(at, at - 1);
                at -= 1;
            }
            let Some(left) = moves.checked_sub(end - at) else {
                let from =
                    positions(self.len(), &mut |one, other| compare(&self[one], &self[other]));
                return permute(from, &mut |one, other| self.swap(one, other));
            };
            moves = left;
        }
    }
}

/// For each place of the sorted slice, the position of its item.
#[inline(never)]
fn positions(count: usize, compare: &mut dyn FnMut(usize, usize) -> Ordering) -> Vec<usize> {
    let mut positions: Vec<usize> = (0..count).collect();
    positions.sort_by(|one, other| compare(*one, *other));
    positions
}

/// Brings the items to their places, cycle by cycle.
#[inline(never)]
fn permute(mut from: Vec<usize>, swap: &mut dyn FnMut(usize, usize)) {
    for start in 0..from.len() {
        let mut at = start;
        while from[at] != start {
            swap(at, from[at]);
            at = std::mem::replace(&mut from[at], at);
        }
        from[at] = at;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::values::rng::{Random as _, Stream, Streams};

    #[test]
    fn the_order_is_that_of_the_standard_library_with_its_ties() {
        let mut draw = Streams::new(1).key(Stream::Nodes).member(0);
        for (count, keys) in (0..200).flat_map(|count| [(count, 3), (count, 1_000)]) {
            let mut items: Vec<(u64, u32)> = (0..count).map(|at| (draw.below(keys), at)).collect();
            let mut expected = items.clone();
            expected.sort_by_key(|item| item.0);
            items.order_by_key(|item| item.0);
            assert_eq!(items, expected);
        }
    }

    #[test]
    fn comparisons_do_not_grow_with_the_square_of_the_length() {
        let (mut items, mut compared) = (Vec::from_iter((0..10_000).rev()), 0);
        items.order_by(|one: &u32, other| {
            compared += 1;
            one.cmp(other)
        });
        assert!(items.is_sorted() && compared < 200_000, "{compared}");
    }
}
