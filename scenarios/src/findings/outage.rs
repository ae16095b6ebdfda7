//! Which waits are an outage, whose it is, and whether it ever ends.

use records::aggregate::Aggregate;
use records::outage::{
    self, CLIENT_OUTAGE, FAILED_KINDS, FAILED_SHARE, OUTAGE, UNAVAILABLE, USUAL_LATENCY, VOTERS,
};
use reports::stats::{CensoredSample, Observation};
use sim_core::outcome::Metrics;
use sim_core::places::{Place, of_place};

use super::columns::{Cell, FIRST_FAILOVER, NEVER_RECOVERS, NO_OUTAGE, UNFINISHED, is_all_zero};
use super::fault_free;
use super::samples::observations;
use crate::base::key;
use crate::base::registry::services;
use crate::load::point::Point;

/// An outage is that of some clients alone if it is so many times as long as that of all.
const LONGER: f64 = 1.5;

/// Shares of failed reads and writes that differ by more than this are named separately.
const UNEQUAL: f64 = 0.3;

/// A wait of so many times the longest one without faults is an outage, however seldom clients ask.
const NEVER_ORDINARY: f64 = 9.0;

/// What the longest waits of the runs of one configuration mean.
#[derive(Clone, Debug)]
pub(crate) struct Waits {
    /// The longest wait that is ordinary latency, in milliseconds.
    pub(crate) ordinary: f64,
    /// The clients that were out for much longer than those who could reach a quorum.
    pub(crate) apart: Option<Apart>,
    /// The share of the load that failed during the outage of the others, in the median run.
    pub(crate) failed: f64,
    /// The same among the reads and among the writes, if they fared very differently.
    pub(crate) failed_kinds: Option<[f64; 2]>,
    pub(crate) lost_quorum: Option<LostQuorum>,
}

/// Some clients with an outage of their own.
#[derive(Clone, Debug)]
pub(crate) struct Apart {
    /// Empty if they are single clients.
    pub(crate) regions: Vec<&'static str>,
    /// In the median run, or in the worst if it is rare.
    pub(crate) outage: Observation,
    pub(crate) is_rare: bool,
}

/// The runs that never recover.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LostQuorum {
    pub(crate) runs: u64,
    /// Whether the median run is one of them.
    pub(crate) is_usual: bool,
    /// What remains of the group in the first of them, and its size.
    pub(crate) nodes: [u32; 2],
}

impl LostQuorum {
    /// What the members of the group are.
    pub(crate) fn members(self, point: &Point) -> &'static str {
        let [left, size] = self.nodes.map(u64::from);
        let quorum = point.get(key::VOTER_QUORUM).unwrap_or(0).max(size / 2 + 1);
        // Beside a controller or a keeper, only some of the nodes may be able to take over.
        let has_service =
            point.simulation.facts().controller.is_some() || services(point.entry) > 0;
        match point.entry.problem {
            "register" => "replicas",
            _ if point.get(key::VOTING_POWER).is_some() => "votes",
            // The copies may be as many as these voters, so the numbers do not tell which group it is.
            _ if point.get(key::PROTOCOL_VOTERS).is_some_and(|it| it.is_array()) => {
                "required nodes"
            }
            _ if point.voters().len() as u64 == size && left < quorum => "voters",
            _ if has_service => "eligible nodes",
            _ => "voters",
        }
    }
}

impl Waits {
    pub(crate) fn of(point: &Point, aggregate: &Aggregate) -> Self {
        let sample = |metric: &str| observations(aggregate, metric).to_vec();
        Self::of_samples(Some(point), &Vec::from_iter(aggregate.samples.keys().copied()), sample)
    }

    /// `sample` returns the values of one of the `metrics`.
    pub(super) fn of_samples(
        point: Option<&Point>,
        metrics: &[&str],
        sample: impl Fn(&str) -> Vec<Observation>,
    ) -> Self {
        let median = |metric: &str| CensoredSample::new(sample(metric)).median();
        let value = |metric: &str| median(metric).map_or(0.0, |it| it.value);
        let is_in_time = is_all_zero(&sample(Metrics::OUTAGE));
        let has_failover = !sample(FIRST_FAILOVER).is_empty();
        let fault_free = match point {
            Some(point) if fault_free::has_faults(point) => fault_free::waits(point),
            Some(_) if is_in_time && !has_failover => {
                Some([value(USUAL_LATENCY), value(UNAVAILABLE)])
            }
            _ => None,
        };

        // Another seed may wait longer than the one without faults.
        let [usual, longest] = fault_free.unwrap_or([value(USUAL_LATENCY), 0.0]);
        let mut ordinary = (outage::ORDINARY * usual).max(2.0 * longest);
        if let Some(pause) = point.filter(|_| !is_in_time && !has_failover).and_then(longest_pause)
        {
            let most = fault_free.map_or(f64::INFINITY, |_| NEVER_ORDINARY * usual.max(longest));
            ordinary = ordinary.max(most.min(usual + pause));
        }

        let mut outages = Vec::new();
        for metric in metrics {
            if let Some(place) = of_place(metric).filter(|place| place.what == Place::Outage) {
                outages.extend(median(metric).map(|it| (place.region, it)));
            }
        }
        let whole = median(UNAVAILABLE).unwrap_or(Observation { value: 0.0, censored: false });
        let is_apart = |own: &Observation| {
            !whole.censored
                && own.value > ordinary
                && (own.censored || own.value > LONGER * whole.value)
        };
        outages.retain(|(_, own)| is_apart(own));
        let of_regions = outages.iter().map(|(_, own)| *own).reduce(outage::larger);
        let usually = of_regions.or(median(CLIENT_OUTAGE).filter(is_apart));
        // Where the side that is cut off is drawn, it may lack a key in few runs. Those must not read "no outage".
        let is_quiet = sample(UNAVAILABLE).iter().all(|wait| wait.value <= ordinary);
        let worst = sample(CLIENT_OUTAGE).into_iter().filter(is_apart).reduce(outage::larger);
        let longest = usually.or(worst.filter(|_| is_quiet && !is_in_time));
        let regions = outages.into_iter().map(|(region, _)| region).collect();

        let failed_kinds = match FAILED_KINDS.map(median) {
            [Some(reads), Some(writes)] if (reads.value - writes.value).abs() > UNEQUAL => {
                Some([reads.value, writes.value])
            }
            _ => None,
        };

        let [left, size] = VOTERS.map(&sample);
        let lost_quorum =
            left.first().zip(size.first()).map(|(first_left, first_size)| LostQuorum {
                runs: left.len() as u64,
                is_usual: 2 * left.len() > sample(UNAVAILABLE).len(),
                nodes: [first_left.value as u32, first_size.value as u32],
            });
        Self {
            ordinary,
            apart: longest.map(|outage| Apart { regions, outage, is_rare: usually.is_none() }),
            failed: median(FAILED_SHARE).map_or(1.0, |share| share.value),
            failed_kinds,
            lost_quorum,
        }
    }

    /// Whether there are waits, and none is an outage. One that is open at the end is a lower bound, but every run
    /// under load ends with a short one.
    fn are_ordinary(&self, waits: &[Observation]) -> bool {
        !waits.is_empty() && waits.iter().all(|wait| wait.value <= self.ordinary)
    }

    /// The cell of some waits, in which ordinary latency counts as no outage.
    pub(super) fn outage(&self, cell: Cell, waits: &[Observation]) -> Cell {
        match cell {
            _ if self.are_ordinary(waits) => NO_OUTAGE,
            Cell::Value { middle, worst } if self.are_ordinary(&[middle]) => {
                Cell::Value { middle: Observation { value: 0.0, censored: false }, worst }
            }
            cell => cell,
        }
    }

    /// A cell without the times that only measure how long the run went on.
    pub(super) fn without_length_of_run(&self, metric: &str, cell: Cell) -> Cell {
        let Cell::Value { middle, worst } = cell else { return cell };
        let ends_with_recovery = outage::is_part(metric) || metric.starts_with("failover_");
        let never = Observation { value: f64::INFINITY, censored: true };
        match self.lost_quorum {
            Some(lost) if middle.censored && lost.is_usual && metric.starts_with("decide_") => {
                Cell::Absent("no answer")
            }
            Some(lost) if middle.censored && lost.is_usual => NEVER_RECOVERS,
            _ if middle.censored && ends_with_recovery && middle.value > self.ordinary => {
                UNFINISHED
            }
            Some(_) => {
                Cell::Value { middle, worst: worst.map(|it| if it.censored { never } else { it }) }
            }
            None => cell,
        }
    }
}

/// The longest pause between two requests. After a request that was lost or sent to a dead node, only the next one can
/// show that the service is up.
fn longest_pause(point: &Point) -> Option<f64> {
    // Real programs get few runs and few requests. The longest pause of many would hide a whole election.
    let mean_pauses = if point.simulation.programs().is_some() { 4.0 } else { 12.0 };
    let load = point.simulation.workload();
    let pause = mean_pauses * load.rate?.interval(point.client_batch()).as_millis_f64();
    Some(pause.min(load.deadline.unwrap_or(load.timeout).as_millis_f64() / 2.0))
}

/// Whether no run of a point had an outage.
pub(super) fn is_without_outage(point: &Point, aggregate: &Aggregate) -> bool {
    aggregate.samples.get(OUTAGE).is_some_and(|all| Waits::of(point, aggregate).are_ordinary(all))
}

/// Whether the median run of a point had none.
pub(super) fn is_usually_without_outage(point: &Point, aggregate: &Aggregate) -> bool {
    let median =
        aggregate.samples.get(OUTAGE).and_then(|all| CensoredSample::new(all.clone()).median());
    Waits::of(point, aggregate).are_ordinary(median.as_slice())
}
