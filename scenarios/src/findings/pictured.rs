//! The run of a sweep that its picture shows: a failing one, or else a typical one.

use records::aggregate::Aggregate;
use records::guard::shielded;
use sim_core::outcome::Outcome;
use sim_core::trace::StepSink as _;

use super::budget::Budget;
use super::experience::{Experience, aggregate_of};
use super::failure::Failure;
use super::outage::Waits;
use super::sweep::Findings;
use crate::load::point::Point;
use crate::tell::course::{Course, Recorder};

/// The bound of the run, in events of Raft. Reading its steps takes several times as long as the run itself.
const MOST_EVENTS: u64 = 400_000;

/// The name and the course of the run. `None` unless the sweep has one configuration, with a fault, and its run is
/// within the bound.
pub(crate) fn run(
    findings: &Findings<'_>,
    cause: Option<&Failure>,
    budget: Budget,
) -> Option<(String, (Course, Experience))> {
    let [point] = findings.plan.points else { return None };
    if findings.is_fault_free() || budget.with_bound(MOST_EVENTS).room(budget.usual) == 0 {
        return None;
    }
    let (kind, seed) = match (cause, typical(findings)) {
        (Some(failure), _) => ("failing ", failure.seed),
        (None, Some(seed)) => ("typical ", seed),
        (None, None) => ("", findings.plan.seeds.get(0)),
    };
    // This run may be longer than the mean, and has events after its measured part.
    let most = budget.with_bound(2 * MOST_EVENTS).room(point.simulation.facts().event_cost);
    let mut recorder = Recorder::new(point, most);
    let (outcome, _) = shielded(|| point.simulation.stream(seed, &mut recorder)).ok()?;
    if recorder.is_done() {
        return None;
    }
    Some((format!("{kind}seed {seed}"), finish(recorder, point, &outcome)))
}

fn typical(findings: &Findings<'_>) -> Option<u64> {
    let (plan, aggregate) = (findings.plan, &findings.aggregates[0]);
    let sample = |metric: &'static str| {
        let values = aggregate.samples.get(metric).into_iter().flatten();
        (0..).zip(values).map(|(at, seen)| (*seen, plan.seeds.get(at))).collect()
    };
    super::typical::seed(
        &plan.points[0],
        &plan.scenarios[0].expectations,
        aggregate.runs as usize,
        sample,
    )
}

/// The longest wait of a service that is no outage, in nanoseconds.
pub(crate) fn ordinary_wait(point: &Point, aggregate: &Aggregate) -> Option<u64> {
    point.entry.about.is_service.then(|| (Waits::of(point, aggregate).ordinary * 1e6) as u64)
}

/// The course and the outcome of a run that was recorded.
pub(crate) fn finish(recorder: Recorder, point: &Point, outcome: &Outcome) -> (Course, Experience) {
    let aggregate = aggregate_of(point, outcome);
    let course = recorder.finish(point, outcome, ordinary_wait(point, &aggregate));
    (course, Experience::of_point(point, &aggregate))
}
