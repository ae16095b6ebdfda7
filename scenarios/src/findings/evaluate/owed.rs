//! Takes back the pass of runs that kept every guarantee, but not what their configuration [owes](crate::load::owed).

use protocols::problem::log::TERMINATION;
use records::aggregate::{Aggregate, Requests, Tested};
use records::outage::UNAVAILABLE;
use sim_core::durability::NO_LOST_WRITE;
use sim_core::outcome::Verdict;

use super::blind::idle_fault;
use super::unjudged::longer_horizon;
use super::{Answer, ClaimResult, Debt, NEVER, Remedy};
use crate::base::key;
use crate::base::numbers::{in_runs, spoken};
use crate::base::status::Status;
use crate::findings::estimate::is_cut_off;
use crate::findings::fault_free::has_faults;
use crate::findings::loss::{self, Loss};
use crate::findings::outage::Waits;
use crate::findings::overload::is_overloaded;
use crate::findings::samples::observations;
use crate::load::expect::Claim;
use crate::load::point::Point;

/// Among so few, the failures may be those that were under way when a fault began.
const FEW_OPERATIONS: u64 = 10;

/// `at` is the place of the point among those of its scenario.
pub(super) fn corrected(
    found: ClaimResult,
    claim: &Claim,
    at: usize,
    points: &[Point],
    aggregates: &[&Aggregate],
) -> ClaimResult {
    if !claim.is_of_pass() || matches!(found.answer, Answer::Broken(_)) {
        return found;
    }
    let (point, aggregate) = (&points[at], aggregates[at]);
    let waits = Waits::of(point, aggregate);
    if let Some(failure) = violation(point, aggregate)
        .or_else(|| no_recovery(point, aggregate, &waits))
        .or_else(|| possible_loss(point, aggregate, &waits))
    {
        return failure;
    }

    // An overload explains the waits and the unanswered requests.
    let open = if is_overloaded(point, aggregate) {
        overload(at, points, aggregates)
    } else if found.answer == Answer::Open {
        return found;
    } else {
        unchecked_liveness(point, aggregate)
            .or_else(|| unfinished_outage(point, aggregate, &waits))
            .or_else(|| failures_without_fault(point, aggregate))
    };
    let idle = || {
        let reason = idle_fault(point, aggregate).filter(|_| point.derived.owed.effect)?;
        Some(undecided(
            Debt::Effect,
            format!("{reason}: change its `target` or `at`, or delete it"),
        ))
    };
    open.or_else(idle).unwrap_or(found)
}

/// What a single run that has passed still owes.
pub(crate) fn of_run(point: &Point, aggregate: &Aggregate) -> Option<ClaimResult> {
    let (passed, claim) =
        (ClaimResult::new(Answer::Holds, ""), Claim::Sound { waived: Vec::new() });
    let found = corrected(passed, &claim, 0, std::slice::from_ref(point), &[aggregate]);
    found.debt.is_some_and(|debt| debt != Debt::Durability).then_some(found)
}

fn failed(debt: Debt, status: Status, note: String) -> ClaimResult {
    ClaimResult { debt: Some(debt), ..ClaimResult::new(Answer::Broken(status.code()), note) }
}

fn undecided(debt: Debt, note: String) -> ClaimResult {
    ClaimResult { debt: Some(debt), ..ClaimResult::new(Answer::Open, note) }
}

const ACCEPTS_LOSS: &str = "a limit such as 'rpo<5m' says how much loss you accept";

fn violation(point: &Point, aggregate: &Aggregate) -> Option<ClaimResult> {
    let owed = &point.derived.owed;
    let mut names = owed.properties.iter().copied().chain(owed.durability.then_some(NO_LOST_WRITE));
    let (name, broken) = names.find_map(|name| Some((name, aggregate.broken.get(name)?)))?;

    let runs = in_runs(broken.runs, aggregate.runs);
    let note = match name {
        NO_LOST_WRITE => format!("acknowledged writes are lost{runs}; {ACCEPTS_LOSS}"),
        _ => format!(
            "two workers hold the lock at once{runs}; a limit such as 'two_holders<1s' says how long you accept that"
        ),
    };
    Some(failed(Debt::Property, Status::Unsafe, note))
}

/// A write that is at risk for a millisecond is lost in few runs, and in production all the same. No run has
/// violated anything, so this misses a limit, as it would miss `rpo=0`.
fn possible_loss(point: &Point, aggregate: &Aggregate, waits: &Waits) -> Option<ClaimResult> {
    let has_faults = !point.simulation.setup().faults.is_empty();
    // Without a recovery, nobody can tell what the service would have had. Its outage decides.
    if !point.derived.owed.durability || !has_faults || waits.lost_quorum.is_some() {
        return None;
    }
    let extent = match Loss::of(point, aggregate) {
        Loss::None => return None,
        Loss::Lag(_) => "the last acknowledged writes".to_owned(),
        Loss::Span { millis, .. } => format!("the acknowledged writes of {}", spoken(millis)),
        Loss::All => "every copy of some data".to_owned(),
    };
    assert!(!loss::has_occurred(aggregate), "a loss in a run is a violation");
    let note = format!("these faults can lose {extent}; {ACCEPTS_LOSS}");
    Some(failed(Debt::Durability, Status::Missed, note))
}

fn no_recovery(point: &Point, aggregate: &Aggregate, waits: &Waits) -> Option<ClaimResult> {
    let lost = waits.lost_quorum.filter(|_| point.derived.owed.recovery)?;
    let note = format!("{NEVER}{}", in_runs(lost.runs, aggregate.runs));
    Some(failed(Debt::Recovery, Status::Stalled, note))
}

fn unfinished_outage(point: &Point, aggregate: &Aggregate, waits: &Waits) -> Option<ClaimResult> {
    if !point.derived.owed.recovery || !point.entry.about.is_service {
        return None;
    }
    let mut unfinished = 0;
    for wait in observations(aggregate, UNAVAILABLE) {
        unfinished += u64::from(wait.censored && wait.value > waits.ordinary);
    }
    // As for any check, a few runs that cannot tell leave the answer to the others.
    if 2 * unfinished <= aggregate.runs || is_cut_off(point, aggregate) {
        return None;
    }
    let runs = in_runs(unfinished, aggregate.runs);
    let note = format!("the outage lasted until the run ended{runs}: try a longer duration");
    Some(undecided(Debt::Recovery, note))
}

fn unchecked_liveness(point: &Point, aggregate: &Aggregate) -> Option<ClaimResult> {
    // Nothing is due for clients that are cut off, nor for agents that have ended without a decision.
    let is_excused = is_cut_off(point, aggregate) || aggregate.requests.undecided_runs > 0;
    if !point.derived.owed.liveness || is_excused {
        return None;
    }
    let (property, checked) = rarely_checked_liveness(aggregate)?;
    // A derived horizon is long enough, so nothing of this property was due, as with the validity of a sender that lies.
    let is_checked = |it: &Tested| it.promised && it.is_liveness && it.kept > it.not_judged;
    let has_own_horizon = point.derived.written.iter().any(|path| path == key::HORIZON.path);
    if !has_own_horizon && property != TERMINATION && aggregate.properties.values().any(is_checked)
    {
        return None;
    }
    let reason = if !aggregate.checks_liveness {
        "liveness is not checked, as `gst` is \"never\"".to_owned()
    } else {
        format!("{property} was checked in {checked} of {} runs", aggregate.runs)
    };
    let reason = format!("{reason}; unsafe=never asks only for safety");
    let remedy = longer_horizon(aggregate).map(Remedy::Horizon);
    Some(ClaimResult { remedy, ..undecided(Debt::Liveness(property), reason) })
}

/// A guarantee of liveness that fewer than half of the runs could check, and the runs that could.
pub(crate) fn rarely_checked_liveness(aggregate: &Aggregate) -> Option<(&'static str, u64)> {
    for (property, tested) in &aggregate.properties {
        let checked = tested.kept + tested.broken;
        if tested.promised && tested.is_liveness && checked < tested.not_judged {
            return Some((property, checked));
        }
    }
    None
}

/// The loads of a curve, or of an axis over the rate, are there to find the limit. One of them must be carried.
fn overload(at: usize, points: &[Point], aggregates: &[&Aggregate]) -> Option<ClaimResult> {
    let point = &points[at];
    let is_search = point.derived.curve.is_some() || point.param(key::RATE.path).is_some();
    let mut all = points.iter().zip(aggregates);
    if !point.derived.owed.load || is_search && all.any(|(it, runs)| !is_overloaded(it, runs)) {
        return None;
    }
    let rate = point.simulation.workload().rate.map(|rate| format!(" at {rate}"));
    let note = format!(
        "overloaded{}, so the figures depend on the length of the run; `curve` finds the highest load",
        rate.unwrap_or_default()
    );
    Some(undecided(Debt::Load, note))
}

fn failures_without_fault(point: &Point, aggregate: &Aggregate) -> Option<ClaimResult> {
    let has_failed_runs = aggregate.count(Verdict::Pass) < aggregate.runs;
    if !point.derived.owed.load || !point.entry.about.is_service || has_failed_runs {
        return None;
    }
    let [failed, all] = if !has_faults(point) {
        let Requests { answered, unanswered, refused, .. } = aggregate.requests;
        let refused = if point.has_conditional_writes() { 0 } else { refused };
        [refused + unanswered, answered + unanswered]
    } else {
        // A model has its own run without faults. A real program shows that only before its first one.
        point.simulation.programs()?;
        let first = aggregate.scripted.iter().map(|it| it.from_ms).reduce(f64::min)?;
        let slices = (first * 1e6) as u64 / aggregate.slice_ns;
        let calm = aggregate.timeline().take(slices as usize);
        calm.fold([0, 0], |[failed, all], it| [failed + it.due - it.ok, all + it.due])
    };
    (all > FEW_OPERATIONS && 2 * (all - failed) * point.nodes_per_server() < all).then(|| {
        undecided(Debt::Load, format!("without any fault, {failed} of {all} operations failed"))
    })
}
