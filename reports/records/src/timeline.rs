//! Timeline of a sweep: what clients got, and whether there was a leader, over all runs.

use std::collections::BTreeMap;
use std::ops::Deref;
use std::sync::OnceLock;

use sim_core::outcome::Outcome;

use crate::codec::slice_at;
use crate::stats::Histogram;

/// One slice of the timeline, over all runs.
#[derive(Clone, Debug, Default)]
pub struct Slice {
    /// Operations whose intended start lies in it and whose client lost patience within the run.
    pub due: u64,
    /// Those of them that were answered before that.
    pub ok: u64,
    /// Their latencies.
    pub latencies: Histogram,
    led_ns: u128,
    covered_ns: u128,
}

/// How much of each slice something covered, summed over the runs. Most runs cover slices as a whole
/// and in a row, so what is kept are the ends of the rows and the slices covered in part.
#[derive(Clone, Debug, Default)]
struct Cover {
    /// By how many whole slices each differs from the one before it.
    changes: BTreeMap<u16, i64>,
    /// What was covered in part, in nanoseconds.
    parts: BTreeMap<u16, u128>,
}

impl Cover {
    /// Takes in a run, with the nanoseconds that it covered of each slice.
    fn add(&mut self, run: impl Iterator<Item = u64>, slice_ns: u64) {
        let mut before = 0;
        for (slice, covered) in (0..).zip(run) {
            // The kernel rounds the length of a slice up, and this file down.
            let whole = i64::from(covered >= slice_ns);
            if whole != before {
                *self.changes.entry(slice).or_default() += whole - before;
            }
            if whole == 0 && covered > 0 {
                *self.parts.entry(slice).or_default() += u128::from(covered);
            }
            before = whole;
        }
    }

    /// What was covered of each slice, in nanoseconds.
    fn slices(&self, slice_ns: u64) -> impl Iterator<Item = u128> {
        let mut whole = 0;
        (0..Outcome::BUCKETS as u16).map(move |slice| {
            whole += self.changes.get(&slice).copied().unwrap_or(0);
            let part = self.parts.get(&slice).copied().unwrap_or(0);
            // No more rows end than have begun.
            u128::from(whole.unsigned_abs()) * u128::from(slice_ns) + part
        })
    }
}

/// What clients saw of a slice.
#[derive(Clone, Debug, Default)]
struct Busy {
    due: u64,
    ok: u64,
    latencies: Histogram,
}

/// The timeline of a point, as far as anything is on it: a sweep may have thousands of points. Read
/// as a list of slices it is written out, and kept so.
#[derive(Clone, Debug, Default)]
pub struct Timeline {
    /// The slices in which operations were due or answered, in order.
    busy: Vec<(u16, Busy)>,
    led: Cover,
    covered: Cover,
    /// The length of a slice.
    slice_ns: u64,
    written_out: OnceLock<Vec<Slice>>,
}

impl Deref for Timeline {
    type Target = [Slice];

    fn deref(&self) -> &[Slice] {
        self.written_out.get_or_init(|| self.slices().collect())
    }
}

impl Timeline {
    /// An empty timeline with slices of this length.
    pub fn new(slice_ns: u64) -> Self {
        Self { slice_ns, ..Self::default() }
    }

    /// Takes in a run, and counts its latencies in `all` too.
    pub fn add(&mut self, outcome: &Outcome, all: &mut Histogram) {
        self.add_earlier(outcome, 0, all);
    }

    /// The same, with everything so many slices earlier.
    pub(crate) fn add_earlier(&mut self, outcome: &Outcome, slices: usize, all: &mut Histogram) {
        self.written_out.take();
        let (ended, slice_ns) = (outcome.ended.as_nanos(), self.slice_ns);
        for (index, bucket) in outcome.timeline.iter().enumerate() {
            if bucket.due > 0 || bucket.ok > 0 {
                let slice = self.slice(index.saturating_sub(slices));
                slice.due += u64::from(bucket.due);
                slice.ok += u64::from(bucket.ok);
            }
        }
        let led = outcome.timeline.iter().map(|bucket| bucket.led.as_nanos());
        self.led.add(led.skip(slices).chain(std::iter::repeat_n(0, slices)), slice_ns);
        // A run may end before the horizon; after its end it says nothing about leaders.
        let starts =
            (0..outcome.timeline.len() as u64).map(|index| (index + slices as u64) * slice_ns);
        let covered = starts.map(|start| ended.saturating_sub(start).min(slice_ns));
        self.covered.add(covered, slice_ns);
        let mut latencies = outcome.latencies.iter().peekable();
        while let Some(first) = latencies.peek() {
            // Neighbours mostly share their slice, which is then looked up once.
            let index = slice_at(first.start, slice_ns);
            let slice = &mut self.slice(index.saturating_sub(slices)).latencies;
            while let Some(waited) = latencies.next_if(|it| slice_at(it.start, slice_ns) == index) {
                all.record(waited.lasted.as_nanos());
                slice.record(waited.lasted.as_nanos());
            }
        }
    }

    /// The slices in their order.
    pub fn slices(&self) -> impl Iterator<Item = Slice> {
        let led = self.led.slices(self.slice_ns);
        let covered = self.covered.slices(self.slice_ns);
        let mut busy = self.busy.iter().peekable();
        (0..).zip(led.zip(covered)).map(move |(index, (led_ns, covered_ns))| {
            let busy = busy.next_if(|(slice, _)| *slice == index).map(|(_, busy)| busy.clone());
            let Busy { due, ok, latencies } = busy.unwrap_or_default();
            Slice { due, ok, latencies, led_ns, covered_ns }
        })
    }

    fn slice(&mut self, index: usize) -> &mut Busy {
        let index = index as u16;
        let place = match self.busy.binary_search_by_key(&index, |(slice, _)| *slice) {
            Ok(place) => place,
            Err(place) => {
                if self.busy.is_empty() {
                    // Often there is but one.
                    self.busy.reserve_exact(1);
                }
                self.busy.insert(place, (index, Busy::default()));
                place
            }
        };
        &mut self.busy[place].1
    }
}

impl Slice {
    /// The share of the time with a leader; `None` if no run got so far.
    pub fn led(&self) -> Option<f64> {
        (self.covered_ns > 0).then(|| (self.led_ns as f64 / self.covered_ns as f64).min(1.0))
    }
}

#[cfg(test)]
mod tests {
    use sim_core::rng::{Random as _, Stream, Streams};

    use super::*;

    /// Against sums that are kept of every slice.
    #[test]
    fn what_runs_cover_of_each_slice_is_the_sum_over_them() {
        const SLICE: u64 = 10;
        let mut rng = Streams::new(1).chacha(Stream::Application, 0);
        let (mut cover, mut sums) = (Cover::default(), [0_u128; Outcome::BUCKETS]);
        for _ in 0..50 {
            let run: Vec<u64> = sums.iter().map(|_| rng.below(3 * SLICE).min(SLICE)).collect();
            cover.add(run.iter().copied(), SLICE);
            sums.iter_mut().zip(&run).for_each(|(sum, covered)| *sum += u128::from(*covered));
            assert!(cover.slices(SLICE).eq(sums));
        }
    }
}
