//! The bytes of a file. Holes take no memory, and copies share their pages.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

pub(super) const PAGE: u64 = 4096;

#[derive(Clone, Default)]
pub(crate) struct Contents {
    /// What they have beyond the length is zero.
    pages: BTreeMap<u64, Arc<[u8; PAGE as usize]>>,
    length: u64,
}

/// The parts into which the multiples of `unit` cut a range.
pub(super) fn cut(range: Range<u64>, unit: u64) -> impl Iterator<Item = Range<u64>> {
    let numbers =
        if range.is_empty() { 0..0 } else { range.start / unit..range.end.div_ceil(unit) };
    numbers.map(move |number| range.start.max(number * unit)..range.end.min((number + 1) * unit))
}

/// The whole pages that have these bytes. Linux writes no less to a disk.
pub(crate) const fn pages_around(bytes: Range<u64>) -> Range<u64> {
    bytes.start / PAGE * PAGE..bytes.end.next_multiple_of(PAGE)
}

/// The same range, counted from `origin`.
pub(super) const fn from(origin: u64, range: &Range<u64>) -> Range<usize> {
    (range.start - origin) as usize..(range.end - origin) as usize
}

impl Contents {
    pub(super) const EMPTY: Self = Self { pages: BTreeMap::new(), length: 0 };

    pub(crate) const fn length(&self) -> u64 {
        self.length
    }

    pub(super) fn stored_bytes(&self) -> u64 {
        self.pages.len() as u64 * PAGE
    }

    /// The parts of a range that are no holes.
    pub(crate) fn stored(&self, range: Range<u64>) -> impl Iterator<Item = Range<u64>> {
        let end = range.end.min(self.length);
        let pages = self.pages.range(range.start / PAGE..);
        pages
            .map(move |(number, _)| range.start.max(number * PAGE)..end.min((number + 1) * PAGE))
            .take_while(|part| !part.is_empty())
    }

    pub(crate) fn read(&self, start: u64, most: usize) -> Vec<u8> {
        let count = self.length.saturating_sub(start).min(most as u64);
        let mut bytes = vec![0; count as usize];
        for part in self.stored(start..start + count) {
            let number = part.start / PAGE;
            bytes[from(start, &part)]
                .copy_from_slice(&self.pages[&number][from(number * PAGE, &part)]);
        }
        bytes
    }

    pub(super) fn write(&mut self, start: u64, bytes: &[u8]) {
        for part in cut(start..start + bytes.len() as u64, PAGE) {
            let number = part.start / PAGE;
            let page = self.pages.entry(number).or_insert_with(|| Arc::new([0; _]));
            Arc::make_mut(page)[from(number * PAGE, &part)]
                .copy_from_slice(&bytes[from(start, &part)]);
            self.length = self.length.max(part.end);
        }
    }

    pub(super) fn resize(&mut self, length: u64) {
        self.pages.split_off(&length.div_ceil(PAGE));
        if let Some(last) = self.pages.get_mut(&(length / PAGE)) {
            Arc::make_mut(last)[(length % PAGE) as usize..].fill(0);
        }
        self.length = length;
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    proptest! {
        #![proptest_config(ProptestConfig { cases: 64, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn it_behaves_as_a_vector(steps in prop::collection::vec((0..20_000_usize, 1..9_000_usize, 0..4_u8), 12)) {
            let (mut contents, mut plain) = (super::Contents::default(), Vec::new());
            for (start, count, byte) in steps {
                if byte == 0 {
                    contents.resize(start as u64);
                    plain.resize(start, 0);
                } else {
                    contents.write(start as u64, &vec![byte; count]);
                    plain.resize(plain.len().max(start + count), 0);
                    plain[start..start + count].fill(byte);
                }
                prop_assert!(contents.read(count as u64, usize::MAX) == plain.get(count..).unwrap_or_default());
            }
        }
    }
}
