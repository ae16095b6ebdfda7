//! What is remembered of the runs of each point, so that they can be judged.

use records::aggregate::Aggregate;
use sim_core::outcome::Metrics;

use crate::base::terminal::SHOWN;
use crate::findings::evaluate::watch::{FIRST_LEADER, LAST_ANSWER};
use crate::load::expect::Claim;
use crate::load::point::Point;
use crate::load::question;
use crate::runs::capacity;
use crate::runs::plan::Plan;

/// The most runs of a sweep whose scenario names no metric that all keep the one it is about: so the
/// answer has an interval, and a sweep of any length a memory that is bounded.
const SAMPLED: u64 = 1_000_000;

/// What is to be remembered of each point: with it, the metrics that its scenario expects
/// something of or is about, and `also` these.
pub(crate) fn empty(plan: &Plan, also: &[&'static str]) -> Vec<Aggregate> {
    let of_index = |index: usize| of_point(plan, index, &plan.points[index], also);
    crate::base::pool::all(0..plan.points.len(), of_index)
}

/// The same for the point with this index, or for another that stands in its place.
pub(super) fn of_point(
    plan: &Plan,
    index: usize,
    point: &Point,
    also: &[&'static str],
) -> Aggregate {
    let is_small = plan.runs() <= SAMPLED;
    let about = |point: &Point| if is_small { question::about(point) } else { Vec::new() };
    let expectations = &plan.scenario_of(index).expectations;
    let wanted = expectations.iter().filter_map(|expectation| match expectation.claim {
        Claim::Metric { metric, .. } => Some(metric.name),
        _ => None,
    });
    let wanted = wanted.chain(also.iter().copied());
    let wanted = wanted.chain(about(point).into_iter().map(|metric| metric.name));
    let is_counted = !plan.scenario_of(index).per_year.is_empty();
    let wanted = wanted.chain(is_counted.then_some(Metrics::IN_TIME));
    let wanted = wanted.chain(capacity::is_loaded(point).then_some(Metrics::CARRIED));
    let of_service = [Metrics::CARRIED, Metrics::LATENCY, crate::load::phrase::UNAVAILABLE];
    let wanted =
        wanted.chain(of_service.into_iter().filter(|_| is_small && point.entry.about.is_service));
    let mut wanted: Vec<&str> = wanted.collect();
    if is_small {
        wanted.extend(crate::findings::table::needed(point));
    }
    if is_small && index < SHOWN {
        wanted.extend(records::aggregate::headlines(point.entry.metrics));
    }
    if wanted.iter().any(|metric| records::outage::is_part(metric)) {
        wanted.push(records::outage::OUTAGE);
    }
    if !expectations.is_empty() && !point.simulation.setup().faults.is_empty() {
        wanted.push(records::outage::VOTERS[0]);
        wanted.extend(point.entry.about.is_service.then_some(crate::findings::loss::LOST_SPAN));
        let has_limit = expectations.iter().any(|it| matches!(it.claim, Claim::Metric { .. }));
        if has_limit && point.entry.about.is_service {
            wanted.extend([LAST_ANSWER, FIRST_LEADER]);
        }
        wanted.extend(point.simulation.facts().controller.map(|_| crate::findings::loss::FAILOVER));
    }
    let mut aggregate = Aggregate::new(point.simulation.setup(), point.entry.metrics, wanted);
    aggregate.service = records::service::Service::of(point.simulation.workload());
    if index >= SHOWN {
        // The summary does not get so far, and a histogram for each metric takes the most memory.
        aggregate.headlines.clear();
    }
    aggregate
}

/// Learns how long a horizon the points need whose runs were too short, as far as they are shown.
pub(crate) fn learn_horizons(plan: &Plan, folds: &mut [Aggregate]) {
    let seed = plan.seeds.get(0);
    for (fold, point) in folds.iter_mut().zip(&plan.points).take(SHOWN) {
        fold.learn_horizon(point.simulation.as_ref(), seed);
    }
}
