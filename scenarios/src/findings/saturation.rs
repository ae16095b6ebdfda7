//! The resource that limits throughput, and the peaks of curves.

use crate::base::key;
use records::aggregate::Aggregate;
use reports::stats::CensoredSample;
use serde::Serialize;
use sim_core::meaning::{Described, steady};
use sim_core::outcome::{Metrics, Verdict};

use super::overload::is_overloaded;
use crate::load::curve::{RATE, TimeoutChange};
use crate::load::label::Labels;
use crate::load::own_keys::schemas;
use crate::load::pace::{timeouts, usual_round_trip};
use crate::load::point::Point;
use crate::runs::peak::{has_fixed_length, highest_rate};
use crate::runs::plan::Section;

/// The latency of a curve. With clients in several regions, a median jumps from one of them to another.
pub(super) const MEAN_LATENCY: &str = "decide_mean_ms";

const SATURATED: f64 = 0.9;

/// Where throughput is known to be at its limit, `batch` is named if this share of the proposals is full. The others are
/// those with which a chain of blocks begins and ends.
const MOSTLY_FULL: f64 = 0.5;

/// The leader is named if it is busier than any other node by this much.
const LEAD: f64 = 0.1;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Resource {
    LeaderNetwork,
    ReplicaNetwork,
    LeaderCpu,
    ReplicaCpu,
    Client,
    Batch,
    Disk,
}

#[derive(Clone, Copy, PartialEq, Debug, Serialize)]
pub(crate) struct Limit {
    pub(crate) resource: Resource,
    pub(crate) utilisation: f64,
}

/// One configuration at all loads of its curve.
#[derive(Serialize)]
pub(crate) struct Curve {
    pub(crate) label: String,
    /// `None` if a run violated safety, or was cut short.
    pub(crate) peak_per_s: Option<f64>,
    /// Whether the search ended before the load was too high.
    pub(crate) is_lower_bound: bool,
    pub(crate) low_load_latency_ms: Option<f64>,
    pub(crate) limit: Option<Limit>,
    /// The resource with the highest utilisation at the peak, saturated or not.
    pub(crate) busiest: Option<Limit>,
    /// Whether the length that the scenario gives its load has ended the search.
    #[serde(skip)]
    pub(crate) is_too_short: bool,
    /// The timeout with another value of which the peak is clearly higher.
    pub(crate) limiting_timeout: Option<LimitingTimeout>,
}

#[derive(Serialize)]
pub(crate) struct LimitingTimeout {
    /// The settings with their values, as arguments.
    pub(crate) setting: String,
    pub(crate) is_too_long: bool,
}

impl LimitingTimeout {
    fn of(point: &Point, change: TimeoutChange) -> Self {
        let setting = match change {
            TimeoutChange::PatientClients => key::TIMEOUT.word(point.simulation.workload().timeout),
            TimeoutChange::Longer | TimeoutChange::Shorter => timeout_settings(point),
        };
        Self { setting, is_too_long: change == TimeoutChange::Shorter }
    }
}

fn timeout_settings(point: &Point) -> String {
    let all = timeouts(point);
    Vec::from_iter(all.iter().map(|(key, time)| format!("{key}={time}"))).join(" ")
}

/// The timeouts of an overloaded point, if it replaces its leader more often than its faults explain.
pub(crate) fn expiring_timeout(point: &Point, aggregate: &Aggregate) -> Option<String> {
    let changes = median(aggregate, Described::LEADER_CHANGES.metric.name)?;
    // The leaders of an ordering protocol take turns anyway.
    let is_restless = !schemas(point.entry).contains_key("submit")
        && changes > point.simulation.setup().faults.len() as f64;
    (is_restless && is_overloaded(point, aggregate))
        .then(|| timeout_settings(point))
        .filter(|it| !it.is_empty())
}

fn median(aggregate: &Aggregate, metric: &str) -> Option<f64> {
    let median = CensoredSample::new(aggregate.samples.get(metric)?.iter().copied()).median()?;
    (!median.censored).then_some(median.value)
}

/// The network, the clients and the processors. Batches grow with the load, so a CPU may be busy without being the limit,
/// and comes last.
fn resources(aggregate: &Aggregate) -> [Limit; 3] {
    let of = |resource, described: Described| Limit {
        resource,
        utilisation: median(aggregate, described.metric.name).unwrap_or(0.0),
    };
    let either = |leader: Limit, replica: Limit| {
        if leader.utilisation > replica.utilisation + LEAD {
            leader
        } else {
            Limit { utilisation: leader.utilisation.max(replica.utilisation), ..replica }
        }
    };
    [
        either(
            of(Resource::LeaderNetwork, steady::LEADER_NETWORK),
            of(Resource::ReplicaNetwork, steady::REPLICA_NETWORK),
        ),
        of(Resource::Client, steady::CLIENT),
        either(
            of(Resource::LeaderCpu, steady::LEADER_CPU),
            of(Resource::ReplicaCpu, steady::REPLICA_CPU),
        ),
    ]
}

/// The first resource that is saturated, or else `batch` if so many proposals are full.
fn saturated(aggregate: &Aggregate, least_full: f64) -> Option<Limit> {
    let full = median(aggregate, steady::FULL_BATCHES.metric.name).filter(|it| *it >= least_full);
    let resource = resources(aggregate).into_iter().find(|it| it.utilisation >= SATURATED);
    resource.or(full.map(|utilisation| Limit { resource: Resource::Batch, utilisation }))
}

/// What limits a point that is overloaded, or has a closed loop.
pub(crate) fn limit(point: &Point, aggregate: &Aggregate) -> Option<Limit> {
    if is_overloaded(point, aggregate) {
        return saturated(aggregate, MOSTLY_FULL);
    }
    if point.simulation.workload().rate.is_some() {
        return None;
    }
    // A closed loop is limited by whatever makes up its latency. One sync covers any number of writes, so the disk
    // limits no open loop.
    let setup = point.simulation.setup();
    let [trip, sync] = [usual_round_trip(&setup.network), setup.disk.sync.sample(u64::MAX / 2)]
        .map(|it| it.as_millis_f64());
    let has_queues = median(aggregate, Metrics::LATENCY)? > 3.0 * (trip + sync);
    let disk = median(aggregate, steady::DISK.metric.name)
        .filter(|it| *it >= SATURATED && sync > 2.0 * trip);
    saturated(aggregate, SATURATED)
        .filter(|_| has_queues)
        .or(disk.map(|utilisation| Limit { resource: Resource::Disk, utilisation }))
}

/// The curves of a sweep; none for any other sweep.
pub(crate) fn curves(plan: Section<'_>, aggregates: &[Aggregate]) -> Vec<Curve> {
    let ranges = plan.curves();
    if ranges.is_empty() {
        return Vec::new();
    }
    let labels = Labels::of(plan.points).without(RATE);
    let mut curves = Vec::new();
    for range in ranges {
        let (point, low, peak) =
            (&plan.points[range.end - 1], &aggregates[range.start], &aggregates[range.end - 1]);
        let is_valid =
            aggregates[range.clone()].iter().all(|it| it.count(Verdict::Unsafe) + it.cut == 0);
        let search = point.search_for_peak();

        // Just below its capacity, a chain has blocks that are not quite full.
        let full = search.full_batches.map(|percent| f64::from(percent) / 100.0);
        let of_batch = full.filter(|it| *it >= MOSTLY_FULL);
        let limit = saturated(peak, MOSTLY_FULL)
            .or(of_batch.map(|utilisation| Limit { resource: Resource::Batch, utilisation }));
        let is_highest = point.param(RATE) == Some(format!("{}/s", highest_rate(point)).into());
        let is_lower_bound =
            search.is_unsettled && limit.is_none() || search.stretch.is_some() && is_highest;
        // The runs of earlier releases can have a slope above the offered rate.
        let offered =
            point.param(RATE).and_then(|it| it.as_str()?.strip_suffix("/s")?.parse().ok());
        let carried =
            median(peak, steady::THROUGHPUT.metric.name).map(|it| it.min(offered.unwrap_or(it)));
        let raised_by = search.raised_by.filter(|_| is_valid);
        curves.push(Curve {
            label: labels.get(range.start),
            peak_per_s: carried.filter(|_| is_valid),
            is_lower_bound,
            low_load_latency_ms: median(low, MEAN_LATENCY).filter(|_| is_valid),
            limit: limit.filter(|_| is_valid && !is_lower_bound),
            busiest: resources(peak)
                .into_iter()
                .max_by(|one, other| one.utilisation.total_cmp(&other.utilisation))
                .filter(|_| is_valid),
            is_too_short: is_lower_bound && search.is_unsettled && has_fixed_length(point),
            limiting_timeout: raised_by.map(|change| LimitingTimeout::of(point, change)),
        });
    }
    curves
}
