//! Overload: a backlog of requests that keeps growing while the service answers.

use records::aggregate::Aggregate;
use sim_core::fault::FaultKind;
use sim_core::latency::Latency;
use sim_core::outcome::{Metrics, Verdict};

use crate::base::registry::services;
use crate::load::pace::work_key;
use crate::load::point::Point;
use crate::runs::backlog::{are_many, keeps_growing};
use crate::runs::capacity::{carries, is_loaded};

/// Whether a point keeps up with its load. `Some(None)` if the load is too short to tell, and `None` if missing
/// answers may have another cause.
pub(crate) fn keeps_up(point: &Point, aggregate: &Aggregate) -> Option<Option<bool>> {
    // The search for the peak has answered this.
    if point.derived.curve.is_some() && is_loaded(point) {
        return None;
    }
    if exceeds_workers(point) {
        return Some(Some(false));
    }
    // An agent begins a step when its last one is over, so none pile up.
    if point.has_steps() {
        return None;
    }
    let has_load = aggregate.requests.answered + aggregate.requests.unanswered > 0;
    let is_asked = point.entry.about.is_service && point.has_open_loop() && has_load;
    aggregate.samples.get(Metrics::CARRIED).filter(|sample| is_asked || !sample.is_empty())?;
    let setup = point.simulation.setup();
    let loses = |kind| matches!(kind, FaultKind::Loss | FaultKind::BurstLoss);
    // Lost messages also make a leader back off, so there only an axis over the rate asks this.
    let is_lossy = !setup.network.loss.is_never() && !is_loaded(point)
        || setup.faults.iter().any(|spec| loses(spec.fault.kind()));
    let has_stalled = aggregate.count(Verdict::Stalled) > 0;
    if aggregate.count(Verdict::Unsafe) > 0 {
        return None;
    }
    let carried = carries(point, aggregate);
    // An operation of a real program can fail for any reason, such as a conflict of transactions.
    let may_refuse = || point.simulation.programs().is_some() || point.has_conditional_writes();
    let has_errors = aggregate.requests.refused > 0 && may_refuse();
    let is_undisturbed = setup.faults.is_empty() && !is_lossy && !has_stalled && !has_errors;
    if point.entry.about.is_service && is_undisturbed {
        return Some(carried);
    }
    let has_other_cause = aggregate.exceeded > 0
        || aggregate.unjudged.contains_key("cut_off")
        || are_many(aggregate.requests.refused, aggregate.requests.answered);
    if carried != Some(false) || has_other_cause {
        return None;
    }
    // Retries can turn an overload into a stall. A fault that ends in one is not excused by a backlog alone.
    let is_overloaded = has_stalled && exceeds_processors(point)
        || !is_lossy
            && (!has_stalled || setup.faults.is_empty())
            && keeps_growing(point, aggregate);
    is_overloaded.then_some(Some(false))
}

/// Whether requests pile up at a point.
pub(crate) fn is_overloaded(point: &Point, aggregate: &Aggregate) -> bool {
    keeps_up(point, aggregate) == Some(Some(false))
}

/// Whether jobs arrive at least as fast as the workers can execute them. Their submissions are answered all the
/// same, and the waits that a run shows only reflect its length.
fn exceeds_workers(point: &Point) -> bool {
    const QUANTILES: u64 = 100;
    let Some(rate) = point.simulation.workload().rate else { return false };
    let Some(key) = work_key(point.entry) else { return false };
    let Some(work) = point.at::<Latency>(&format!("protocol.{key}")) else { return false };
    let mut mean = 0.0;
    for step in 0..QUANTILES {
        let bits = u64::MAX / (2 * QUANTILES) * (2 * step + 1);
        mean += work.sample(bits).as_millis_f64() / QUANTILES as f64;
    }
    let workers = point.simulation.setup().nodes.saturating_sub(services(point.entry));
    !point.is_lock() && mean.round() >= rate.interval(workers).as_millis_f64()
}

/// Whether requests come faster than a node can handle one message from each node.
fn exceeds_processors(point: &Point) -> bool {
    let setup = point.simulation.setup();
    let work = setup.cost.receive.as_nanos().saturating_mul(setup.nodes.into());
    point
        .simulation
        .workload()
        .rate
        .is_some_and(|rate| rate.interval(point.client_batch()).as_nanos() <= work)
}
