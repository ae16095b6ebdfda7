//! What the runs of one point measured: the median run beside the worst one.

use records::aggregate::Aggregate;
use records::outage::{OUTAGE, UNAVAILABLE};
use reports::stats::{
    CensoredSample, Interval, Median, Observation, Proportion, is_share, metric_mean,
};
use sim_core::meaning::Column;
use sim_core::outcome::Metrics;
use sim_core::places::of_place;

use super::columns::{Cell, badness, is_all_zero};
use super::outage::is_usually_without_outage;
use super::overload::is_overloaded;
use super::samples::observations;
use crate::base::key;
use crate::base::lists::distinct;
use crate::load::expect::{Claim, Stat};
use crate::load::point::Point;
use crate::load::question::{expected, is_latency, usual};
use crate::runs::plan::Section;

/// One metric at one point.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Estimate {
    pub(crate) metric: &'static str,
    pub(crate) point: usize,
    /// The median, or the mean of a share or of a count of rare events.
    pub(crate) middle: Observation,
    /// Whether that is the mean.
    pub(crate) is_mean: bool,
    pub(crate) worst: Observation,
    /// The number of the worst run, if each run has a value.
    pub(crate) run: Option<u64>,
    /// How many runs have a value.
    pub(crate) count: usize,
}

/// Whether clients of a service could reach no working server until the end.
pub(crate) fn is_cut_off(point: &Point, aggregate: &Aggregate) -> bool {
    point.entry.about.is_service && aggregate.unjudged.contains_key("cut_off")
}

/// Why a metric only measures the length of the run at this point, or a default that nobody meant, if it does.
pub(crate) fn meaningless(
    metric: &str,
    point: &Point,
    aggregate: &Aggregate,
) -> Option<&'static str> {
    let is_written = |key: &str| point.derived.given.iter().any(|it| it.path.starts_with(key));
    if metric == "truth_error_units" && is_written(key::VALUES.path) && !is_written(key::TRUTH.path)
    {
        return Some("no truth");
    }
    // Clients that are cut off for good wait as long as the run goes on.
    let has_regions = !point.simulation.setup().network.regions.is_empty();
    if metric == OUTAGE && !has_regions && is_cut_off(point, aggregate) {
        return Some("cut off");
    }
    // The outage that a fault causes does not grow with the backlog.
    let is_of_fault = (metric == OUTAGE || records::outage::is_part(metric))
        && !point.simulation.setup().faults.is_empty();
    (is_latency(metric) && !is_of_fault && is_overloaded(point, aggregate)).then_some("overloaded")
}

/// The 95 % confidence interval of a statistic, if the runs give both its ends.
pub(crate) fn interval(metric: &str, stat: Stat, sample: &[Observation]) -> Option<[f64; 2]> {
    let of_quantile =
        |share: f64| CensoredSample::new(sample.iter().copied()).quantile_interval(share);
    let Interval { lo, hi } = match stat {
        Stat::Mean => {
            metric_mean(metric, &sample.iter().map(|seen| seen.value).collect::<Vec<_>>())?.interval
        }
        Stat::P50 => of_quantile(0.5),
        Stat::P90 => of_quantile(0.9),
        Stat::P99 => of_quantile(0.99),
        Stat::Min | Stat::Max => return None,
    };
    Some([lo?, hi?])
}

/// How far the 95 % interval of the shares in a cell reaches to either side; `None` unless its runs differ in a share.
pub(crate) fn reach(metric: &str, cell: &Cell, sample: &[Observation], runs: u64) -> Option<f64> {
    let around = |value: f64, [least, most]: [f64; 2]| (value - least).max(most - value);
    match cell {
        Cell::Value { middle, .. } if is_share(metric) => {
            sample.iter().find(|seen| seen.value != sample[0].value)?;
            Some(around(middle.value, interval(metric, Stat::Mean, sample)?))
        }
        Cell::Options(options) => {
            let of_option = |(_, share): &(String, f64)| {
                let hits = (share * runs as f64).round() as u64;
                (hits < runs)
                    .then(|| around(*share, Proportion { hits, total: runs }.ends().into()))
            };
            options.iter().filter_map(of_option).reduce(f64::max)
        }
        _ => None,
    }
}

impl Estimate {
    /// The estimate; `None` if no run has a meaningful value.
    pub(crate) fn of(
        plan: Section<'_>,
        aggregates: &[Aggregate],
        point: usize,
        metric: &'static str,
    ) -> Option<Self> {
        let aggregate = &aggregates[point];
        if meaningless(metric, &plan.points[point], aggregate).is_some() {
            return None;
        }
        let sample = aggregate.samples.get(metric)?;
        let badness = badness(metric);
        let worse = |worst: (usize, Observation), next: (usize, Observation)| {
            if badness(next.1) > badness(worst.1) { next } else { worst }
        };
        let (place, worst) = sample.iter().copied().enumerate().reduce(worse)?;
        let is_rare = |column: &Column| column.metric == metric && column.is_mean;
        let is_mean =
            is_share(metric) || plan.points[point].simulation.facts().columns.iter().any(is_rare);
        let middle = if is_mean {
            let sum: f64 = sample.iter().map(|seen| seen.value).sum();
            Observation { value: sum / sample.len() as f64, censored: false }
        } else {
            CensoredSample::new(sample.iter().copied()).median()?
        };
        let is_complete = sample.len() as u64 == aggregate.runs;
        let run = is_complete.then(|| (place * aggregates.len() + point) as u64);
        Some(Self { metric, point, middle, is_mean, worst, run, count: sample.len() })
    }

    /// The 95 % confidence interval of `middle`, if the runs give both its ends.
    pub(crate) fn interval(&self, aggregates: &[Aggregate]) -> Option<[f64; 2]> {
        let sample = aggregates[self.point].samples.get(self.metric)?;
        interval(self.metric, if self.is_mean { Stat::Mean } else { Stat::P50 }, sample)
    }

    /// Orders estimates of one metric from best to worst.
    pub(super) fn rank(&self) -> [(bool, f64); 2] {
        [self.worst, self.middle].map(badness(self.metric))
    }
}

/// The middle of a metric in a sweep that is too large to keep its values, from a histogram.
pub(crate) fn approximate(aggregate: &Aggregate, metric: &str) -> Option<Observation> {
    if aggregate.samples.contains_key(metric) {
        return None;
    }
    let headline = aggregate.headlines.get(metric)?;
    if is_share(metric) {
        return headline.shares.mean().map(|value| Observation { value, censored: false });
    }
    match headline.values.median() {
        Median::Is(value) => Some(Observation { value, censored: false }),
        Median::AtLeast(value) => Some(Observation { value, censored: true }),
        Median::Unknown => None,
    }
}

/// The metrics that a sweep asks for and has measured, the most important first.
pub(super) fn metrics(plan: Section<'_>, aggregates: &[Aggregate]) -> Vec<&'static str> {
    let expectations = || plan.scenarios.iter().map(|scenario| &scenario.expectations);
    let mut wanted: Vec<&str> =
        expectations().flat_map(|all| expected(all)).map(|it| it.metric.name).collect();
    let limited = expectations().flatten().filter_map(|expectation| match expectation.claim {
        Claim::Metric { metric, .. } => Some(metric.name),
        _ => None,
    });
    let usual: Vec<&str> = usual(plan.points).iter().map(|it| it.metric.name).collect();
    let is_special = |name: &&str| of_place(name).is_none() && !name.starts_with("decide_");
    wanted.extend(limited.chain(usual.iter().copied()).filter(is_special));
    let is_faulty_service =
        |point: &Point| point.entry.about.is_service && !point.simulation.setup().faults.is_empty();
    if plan.points.iter().any(is_faulty_service) {
        wanted.extend([OUTAGE, Metrics::LATENCY]);
    }
    wanted.extend(usual);

    let mut names =
        distinct(wanted.into_iter().map(|it| if it == UNAVAILABLE { OUTAGE } else { it }));
    names.retain(|name| aggregates.iter().any(|it| !observations(it, name).is_empty()));
    names
}

/// These metrics without those that no limit names and that did not occur: an outage that is only ordinary
/// latency, or stale reads of which there were none.
pub(super) fn occurring(
    plan: Section<'_>,
    aggregates: &[Aggregate],
    metrics: &[&'static str],
) -> Vec<&'static str> {
    let claims =
        || plan.scenarios.iter().flat_map(|scenario| &scenario.expectations).map(|it| &it.claim);
    let is_outage = |name: &str| name == OUTAGE || records::outage::is_part(name);
    let is_limited = |name: &str| {
        claims().any(|claim| matches!(claim, Claim::Metric { metric, .. } if metric.name == name || is_outage(metric.name) && is_outage(name)))
    };
    let is_zero = |name: &str| {
        let samples = aggregates.iter().filter_map(|it| it.samples.get(name));
        is_all_zero(&samples.flatten().copied().collect::<Vec<_>>())
    };
    let is_absent = |name: &str| {
        if is_outage(name) {
            plan.points
                .iter()
                .zip(aggregates)
                .all(|(point, it)| is_usually_without_outage(point, it))
        } else {
            name == "stale_reads_ratio" && is_zero(name)
        }
    };
    metrics.iter().copied().filter(|name| is_limited(name) || !is_absent(name)).collect()
}

/// The first metric at each point. If it is that of a region, those of the other regions compete with it.
pub(super) fn leading(
    plan: Section<'_>,
    aggregates: &[Aggregate],
    metrics: &[&'static str],
) -> Vec<Estimate> {
    let Some(&first) = metrics.first() else { return Vec::new() };
    let kind = |metric: &str| of_place(metric).map(|it| it.what);
    let mut all = Vec::new();
    for &metric in metrics {
        if metric == first || kind(first).is_some() && kind(first) == kind(metric) {
            let at = |point| Estimate::of(plan, aggregates, point, metric);
            all.extend((0..aggregates.len()).filter_map(at));
        }
    }
    // An ordinary pause at one point may be longer than the outage at another.
    let is_outage =
        |it: &Estimate| !is_usually_without_outage(&plan.points[it.point], &aggregates[it.point]);
    if first == OUTAGE && all.iter().any(is_outage) {
        all.retain(is_outage);
    }
    all
}

/// The median of some runs, each a value and a seed, with the seed of a run that has it.
pub(crate) fn median_run(runs: &[(Observation, u64)]) -> Option<(Observation, u64)> {
    let median = CensoredSample::new(runs.iter().map(|(seen, _)| *seen)).median()?;
    runs.iter().copied().find(|(seen, _)| seen.value == median.value)
}
