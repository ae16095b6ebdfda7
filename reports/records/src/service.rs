//! What the clients of each region got over time, in buckets that hold enough requests.
//!
//! A percentile of a few requests jumps from slice to slice without a cause. So neighbouring slices are
//! joined while they are too small, or while their requests could be of one distribution. A change of the
//! service keeps its edge.

use std::collections::BTreeMap;

use sim_core::outcome::{Outcome, RegionRequests, Waited};
use sim_core::time::{Duration, Time};
use sim_core::workload::Workload;

use crate::codec::slice_at;
use crate::stats::Histogram;
use crate::stats::tally::{Tally, sum_by_key};

/// The fewest requests of a bucket.
pub const LEAST: u64 = 10;
/// The Kolmogorov–Smirnov statistic above which two buckets differ: p < 0.0001, since a run has hundreds.
const DIFFERENT: f64 = 2.23;
/// The bits of a histogram's index that are dropped; a bin is then at most 1.6 % wide.
const COARSE: u32 = 4;

/// What became of a request. An open one ranks as slower than all that were answered.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Fate {
    InTime,
    Late,
    Open,
    Refused,
}

const FATES: [Fate; 4] = [Fate::InTime, Fate::Late, Fate::Open, Fate::Refused];
const SLICES: u32 = Outcome::BUCKETS as u32;

/// A fate, and the bin of the time that the client waited.
type Kind = (Fate, u16);

/// The requests of the runs of a point.
#[derive(Clone, Debug, Default)]
pub struct Service {
    /// How many there were in each region and of each fate, by `bin * SLICES + slice`: such keys lie close together.
    regions: BTreeMap<String, [Tally; FATES.len()]>,
    /// Whether a run was stored without its requests.
    is_partial: bool,
    /// The pause of a closed loop's clients between two requests, and the end of their load.
    closed_loop: Option<(Duration, Option<Duration>)>,
    /// The requests that its clients could not send while they waited, by region and slice.
    withheld: BTreeMap<String, BTreeMap<usize, u64>>,
}

/// The requests that were meant to start in some slices in a row.
#[derive(Clone, Debug)]
pub struct Bucket {
    /// The first slice.
    pub from: u16,
    /// The slice after the last.
    pub to: u16,
    /// In ascending order.
    kinds: Vec<(Kind, u64)>,
    /// How many requests were due.
    pub due: u64,
}

impl Service {
    /// Nothing yet, for runs with this load.
    pub fn of(workload: &Workload) -> Self {
        let is_closed = workload.rate.is_none()
            && workload.requests.is_none()
            && workload.operations.is_empty();
        Self {
            closed_loop: is_closed.then_some((workload.think, workload.until)),
            ..Self::default()
        }
    }

    /// Takes in a run.
    pub fn add(&mut self, outcome: &Outcome, slice_ns: u64) {
        self.add_earlier(outcome, 0, slice_ns);
    }

    /// The same, with everything so many slices earlier.
    pub(crate) fn add_earlier(&mut self, outcome: &Outcome, slices: usize, slice_ns: u64) {
        self.is_partial |= outcome.requests.is_empty() && outcome.events > 0;
        for RegionRequests { region, in_time, late, open, refused } in &outcome.requests {
            let tallies = self.regions.entry(region.clone()).or_default();
            for (tally, requests) in tallies.iter_mut().zip([in_time, late, open, refused]) {
                for Waited { start, lasted: waited } in requests {
                    let bin = (Histogram::index(waited.as_nanos()) >> COARSE) as u32;
                    tally.add(
                        bin * SLICES + slice_at(*start, slice_ns).saturating_sub(slices) as u32,
                    );
                }
            }
        }
        for requests in &outcome.requests {
            self.add_withheld(requests, slices, slice_ns);
        }
    }

    /// Corrects for coordinated omission. A client of a closed loop sends nothing while it waits, so a count of requests
    /// would hardly show that it fails. It is charged with those that it would have sent at the pace of served clients.
    fn add_withheld(&mut self, requests: &RegionRequests, earlier: usize, slice_ns: u64) {
        let Some((think, until)) = self.closed_loop else { return };
        // A shard stores rounded times, and must give the same table.
        let rounded =
            |waited: &Duration| Histogram::least(Histogram::index(waited.as_nanos())).unwrap_or(0);
        let served: u128 = requests.in_time.iter().map(|it| u128::from(rounded(&it.lasted))).sum();
        let pace = think.as_nanos() + (served / requests.in_time.len().max(1) as u128) as u64;
        if pace == 0 {
            return;
        }

        let last =
            until.map_or(Outcome::BUCKETS - 1, |until| slice_at(Time::ZERO + until, slice_ns));
        let withheld = self.withheld.entry(requests.region.clone()).or_default();
        for Waited { start, lasted } in
            [&requests.late, &requests.open, &requests.refused].into_iter().flatten()
        {
            let (first, all) = (slice_at(*start, slice_ns), rounded(lasted) / pace);
            let mut charged = 0;
            for slice in first..=last {
                let due = all.min((slice + 1 - first) as u64 * slice_ns / pace);
                if due > charged {
                    *withheld.entry(slice.saturating_sub(earlier)).or_default() += due - charged;
                }
                charged = due;
                if charged == all {
                    break;
                }
            }
        }
    }

    /// The buckets of each region; none if a run is missing from them.
    pub fn buckets(&self) -> impl Iterator<Item = (&str, Bucket)> {
        self.regions.keys().flat_map(move |region| {
            let slices = self.slices_of(|name| name == region.as_str());
            joined(slices).into_iter().map(move |bucket| (region.as_str(), bucket))
        })
    }

    /// A bucket for each slice that has requests, with all regions pooled; none if a run is missing from them.
    pub fn slices(&self) -> Vec<Bucket> {
        self.slices_of(|_| true)
    }

    fn slices_of(&self, is_included: impl Fn(&str) -> bool) -> Vec<Bucket> {
        if self.is_partial {
            return Vec::new();
        }

        let mut slices: Vec<Vec<(Kind, u64)>> = vec![Vec::new(); Outcome::BUCKETS];
        for (region, tallies) in &self.regions {
            if !is_included(region.as_str()) {
                continue;
            }
            for (fate, tally) in FATES.into_iter().zip(tallies) {
                for (key, count) in tally.counts().iter() {
                    slices[(key % SLICES) as usize].push(((fate, (key / SLICES) as u16), *count));
                }
            }
            // Like a refused request, one that was never sent has no latency.
            for (slice, count) in self.withheld.get(region).into_iter().flatten() {
                slices[*slice].push(((Fate::Refused, 0), *count));
            }
        }

        let mut buckets = Vec::new();
        for (from, mut kinds) in (0_u16..).zip(slices) {
            if !kinds.is_empty() {
                sum_by_key(&mut kinds);
                let due = kinds.iter().map(|it| it.1).sum();
                buckets.push(Bucket { from, to: from + 1, due, kinds });
            }
        }
        buckets
    }
}

/// Joins the two neighbours that are most alike, as long as there are any.
fn joined(mut buckets: Vec<Bucket>) -> Vec<Bucket> {
    let mut apart: Vec<f64> = buckets.windows(2).map(|pair| pair[0].distance(&pair[1])).collect();
    while let Some(at) = (0..apart.len()).min_by(|a, b| apart[*a].total_cmp(&apart[*b]))
        && apart[at].is_finite()
    {
        let next = buckets.remove(at + 1);
        buckets[at].absorb(next);
        apart.remove(at);
        for near in at.saturating_sub(1)..(at + 1).min(apart.len()) {
            apart[near] = buckets[near].distance(&buckets[near + 1]);
        }
    }
    buckets
}

impl Bucket {
    fn absorb(&mut self, next: Self) {
        (self.to, self.due) = (next.to, self.due + next.due);
        self.kinds.extend(next.kinds);
        sum_by_key(&mut self.kinds);
    }

    /// How much the next one differs; infinite if the two stay apart.
    fn distance(&self, next: &Self) -> f64 {
        let [n, m] = [self.due as f64, next.due as f64];
        let own = self.kinds.iter().map(|(kind, count)| (*kind, *count as f64 / n));
        let mut steps: Vec<_> =
            own.chain(next.kinds.iter().map(|(kind, count)| (*kind, *count as f64 / -m))).collect();
        steps.sort_by_key(|step| step.0);
        let (mut sum, mut most) = (0.0_f64, 0.0_f64);
        for same in steps.chunk_by(|one, next| one.0 == next.0) {
            sum += same.iter().map(|step| step.1).sum::<f64>();
            most = most.max(sum.abs());
        }
        // That test overlooks a small share of failures; a test of two proportions, on its scale, does not.
        let [ok, next_ok] = [self.in_time() as f64, next.in_time() as f64];
        let pooled = (ok + next_ok) / (n + m);
        let failures =
            (ok / n - next_ok / m).abs() / (2.0 * (pooled * (1.0 - pooled)).sqrt()).max(1e-9);
        let statistic = most.max(failures) * (n * m / (n + m)).sqrt();
        // Nothing is known of a time in which many requests were to be expected and none was made.
        let rate = (n + m) / f64::from(self.to - self.from + next.to - next.from);
        let is_pause = f64::from(next.from - self.to) * rate > 3.0 * LEAST as f64;
        match self.due.min(next.due) < LEAST {
            true if is_pause => 1e9,
            false if is_pause || statistic > DIFFERENT => f64::INFINITY,
            // Requests that failed are joined with each other first, so that an outage keeps its edges.
            _ => statistic + 10.0 * (ok / n - next_ok / m).abs(),
        }
    }

    fn count(&self, fate: Fate) -> u64 {
        self.kinds.iter().filter(|(kind, _)| kind.0 == fate).map(|it| it.1).sum()
    }

    /// How many requests were answered within the deadline.
    pub fn in_time(&self) -> u64 {
        self.count(Fate::InTime)
    }

    /// A percentile below 100 of the latency in milliseconds, and whether it is only a lower bound; `None` if too few
    /// requests were not refused.
    pub fn percentile(&self, percent: u64) -> Option<(f64, bool)> {
        let total = Some(self.due - self.count(Fate::Refused))
            .filter(|total| *total >= LEAST.max(100 / (100 - percent)))?;
        let mut waits: Vec<_> =
            self.kinds.iter().filter(|(kind, _)| kind.0 != Fate::Refused).collect();
        waits.sort_by_key(|(kind, _)| kind.1);
        let (mut seen, mut is_bound) = (0, false);
        let ((_, bin), _) = waits.into_iter().find(|((fate, _), count)| {
            seen += count;
            is_bound |= *fate == Fate::Open;
            seen * 100 >= total * percent
        })?;
        Some((bin_ms(*bin, is_bound)?, is_bound))
    }

    /// How many requests stayed open, were refused or lost, or could not be sent.
    pub fn unserved(&self) -> u64 {
        self.count(Fate::Open) + self.count(Fate::Refused)
    }

    /// The median latency of all due requests in milliseconds. Unserved ones rank as slower than any answer, so
    /// there is no median if they are the majority.
    pub fn median_of_due(&self) -> Option<f64> {
        // Kinds ascend by fate first, and a late answer is slower than any that came in time.
        let mut seen = 0;
        for &((fate, bin), count) in &self.kinds {
            seen += count;
            if fate <= Fate::Late && 2 * seen >= self.due {
                return bin_ms(bin, false);
            }
        }
        None
    }
}

/// The middle of a bin in milliseconds, or its lower end for a lower bound, cut to three digits.
fn bin_ms(bin: u16, is_bound: bool) -> Option<f64> {
    let middle = if is_bound || bin == 0 { 0 } else { 1 << (COARSE - 1) };
    let nanos = Histogram::least((u64::from(bin) << COARSE) + middle)?;
    let step = 10_u64.pow(nanos.max(1).ilog10().saturating_sub(2));
    Some((nanos / step * step) as f64 / 1e6)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The buckets of so many requests in each of 100 slices; `None` is one that stays open for 5 s.
    fn buckets(
        each: impl Fn(u64) -> u64,
        latency: impl Fn(u64, u64) -> Option<u64>,
    ) -> Vec<Bucket> {
        let mut own = RegionRequests::default();
        for (slice, turn) in
            (0..100).flat_map(|slice| (0..each(slice)).map(move |turn| (slice, turn)))
        {
            let latency = latency(slice, turn);
            let list = if latency.is_some() { &mut own.in_time } else { &mut own.open };
            list.push(Waited {
                start: Time::from_nanos(slice),
                lasted: Duration::from_millis(latency.unwrap_or(5_000)),
            });
        }
        let mut service = Service::default();
        service.add(&Outcome { requests: vec![own], ..Outcome::panicked(0, String::new()) }, 1);
        service.buckets().map(|(_, bucket)| bucket).collect()
    }

    fn edges(buckets: &[Bucket]) -> Vec<(u16, u16)> {
        buckets.iter().map(|bucket| (bucket.from, bucket.to)).collect()
    }

    #[test]
    fn a_median_that_flips_between_two_groups_is_one_bucket() {
        let found =
            buckets(|_| 21, |slice, turn| Some(if (slice + turn) % 2 == 0 { 10 } else { 900 }));
        assert_eq!(edges(&found), [(0, 100)]);
    }

    #[test]
    fn an_outage_keeps_its_edges_and_open_requests_are_lower_bounds() {
        for each in [1, 4, 50] {
            let found = buckets(
                |_| each,
                |slice, turn| (!(30..50).contains(&slice)).then_some(8 + (slice + turn) % 5),
            );
            assert_eq!(edges(&found), [(0, 30), (30, 50), (50, 100)]);
            let [calm, outage] =
                [0, 1].map(|at| found[at].percentile(50).expect("enough requests"));
            assert!((calm.0 - 10.0).abs() < 0.16 && !calm.1, "{calm:?}");
            assert!((4_900.0..=5_000.0).contains(&outage.0) && outage.1, "{outage:?}");
        }
    }

    #[test]
    fn pooled_median_ranks_unserved_requests_last() {
        let waits = |millis: &[u64]| -> Vec<Waited> {
            millis
                .iter()
                .map(|it| Waited { start: Time::ZERO, lasted: Duration::from_millis(*it) })
                .collect()
        };
        let pooled = |refused: &[u64]| {
            let [mut east, mut west] = ["east", "west"]
                .map(|name| RegionRequests { region: name.to_owned(), ..Default::default() });
            (east.in_time, east.open) = (waits(&[40]), waits(&[5]));
            (west.in_time, west.refused) = (waits(&[10, 20]), waits(refused));

            let mut service = Service::default();
            service.add(
                &Outcome { requests: vec![east, west], ..Outcome::panicked(0, String::new()) },
                1,
            );
            let slice = service.slices().remove(0);
            (slice.due, slice.unserved(), slice.median_of_due().map(f64::round))
        };
        assert_eq!(pooled(&[]), (4, 1, Some(20.0)));
        assert_eq!(pooled(&[1]), (5, 2, Some(40.0)));
        assert_eq!(pooled(&[1, 1, 1]), (7, 4, None));
    }

    #[test]
    fn four_requests_are_no_bucket_and_a_pause_is_in_none() {
        let found = buckets(
            |slice| if slice == 99 { 4 } else { 80 },
            |slice, _| (slice < 99).then_some(10),
        );
        assert!(found.iter().all(|bucket| bucket.due >= LEAST));
        assert_eq!(found.iter().map(|it| it.count(Fate::Open)).sum::<u64>(), 4);
        let paused =
            buckets(|slice| if (30..50).contains(&slice) { 0 } else { 20 }, |_, _| Some(10));
        assert_eq!(edges(&paused), [(0, 30), (50, 100)]);
    }
}
