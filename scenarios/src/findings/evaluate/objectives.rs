//! Limits on recovery, which runs alone would pass too easily.

use records::aggregate::Aggregate;
use records::outage;
use sim_core::fault::{Exit, Fault, FaultSpec, When};
use sim_core::meaning::Described;
use sim_core::target::Target;

use super::{Answer, Found};
use crate::base::numbers::spoken;
use crate::findings::loss::{self, LOST_SPAN, Loss};
use crate::load::copies::{Copies, Nodes};
use crate::load::expect::{Claim, RPO, Stat};
use crate::load::point::Point;

/// Corrects what the runs `found` by what is known of their configuration.
pub(super) fn corrected(
    found: Found,
    claim: &Claim,
    point: &Point,
    aggregate: &Aggregate,
) -> Found {
    // The longest outage that the limit allows.
    let limit = match *claim {
        Claim::Metric { metric, stat: Stat::Max, min: None, max: Some(limit) }
            if *metric == RPO && aggregate.runs > 0 =>
        {
            return recovery_point(limit, point, aggregate);
        }
        Claim::Metric { metric, min: None, max: Some(limit), .. }
            if outage::is_part(metric.name) =>
        {
            limit
        }
        Claim::Metric { metric, min: Some(share), .. }
            if *metric == Described::AVAILABILITY.metric =>
        {
            (1.0 - share) * point.period_of_load().as_millis_f64()
        }
        _ => return found,
    };

    let Some(system) = point.derived.system.filter(|_| found.answer == Answer::Holds) else {
        return found;
    };
    let estimate = system.estimated_recovery(point.simulation.as_ref());
    let on_ring = if system.has_virtual_nodes { without_quorum_millis(point) } else { 0.0 };
    let note = match estimate {
        Some(millis) if millis > limit => {
            format!(", without steps in which the real system may take up to {}", spoken(millis))
        }
        _ if on_ring == f64::INFINITY => {
            ", but with virtual nodes some keys may never recover".to_owned()
        }
        _ if on_ring > limit => {
            format!(", but with virtual nodes some keys may fail for up to {}", spoken(on_ring))
        }
        _ => return found,
    };
    Found { answer: Answer::Open, ..found }.with_note(&note)
}

/// The longest time for which some key can lack a quorum, if any nodes share keys.
fn without_quorum_millis(point: &Point) -> f64 {
    let faults = &point.simulation.setup().faults;
    let (copies, resolved) = (Copies::of(point), point.resolved());
    let has_levels =
        resolved["workload"]["read_levels"].as_object().is_some_and(|levels| !levels.is_empty());
    let read_quorum =
        resolved["protocol"]["read_quorum"].as_u64().filter(|_| !has_levels).unwrap_or(1);

    let length =
        |spec: &FaultSpec| spec.lasts.map_or(f64::INFINITY, |lasts| lasts.max.as_millis_f64());
    let may_cover_start = |other: &FaultSpec, spec: &FaultSpec| match (&other.when, &spec.when) {
        (When::At(from), When::At(at)) => {
            from.min <= at.max && at.min.as_millis_f64() < from.max.as_millis_f64() + length(other)
        }
        _ => true,
    };

    let mut longest: f64 = 0.0;
    for spec in faults.iter().filter(|spec| !silenced(spec).is_empty()) {
        let together = Vec::from_iter(
            faults.iter().filter(|other| may_cover_start(other, spec)).flat_map(silenced),
        );
        // Every key has its share of copies in each region, so the runs are right about whole regions.
        let are_regions =
            together.iter().all(|target| matches!(target, Target::Zone(_) | Target::LeaderRegion));
        if !are_regions && copies.can_lack_quorum(&Nodes::of(point, together), read_quorum as usize)
        {
            longest = longest.max(length(spec));
        }
    }
    longest
}

/// The nodes that a fault takes from the others.
fn silenced(spec: &FaultSpec) -> &[Target] {
    match &spec.fault {
        Fault::Crash { target, .. } | Fault::Pause { target } => &target.0,
        Fault::Partition { groups } => groups
            .iter()
            .map(|group| &group.0[..])
            .min_by_key(|group| group.len())
            .unwrap_or_default(),
        _ => &[],
    }
}

fn recovery_point(limit: f64, point: &Point, aggregate: &Aggregate) -> Found {
    let loss = Loss::of(point, aggregate);
    let answer = if loss.millis() <= limit { Answer::Holds } else { Answer::Broken(12) };
    let has_span = point.entry.metrics.iter().any(|metric| metric.name == LOST_SPAN);

    match loss {
        Loss::All => Found::new(answer, "every copy of some data is lost"),
        Loss::Span { millis, .. } if Some(millis) == loss::unsynced_millis(point, Exit::Silent) => {
            Found::of_value(answer, millis)
                .with_note(": writes that are not yet synced can be lost")
        }
        _ if loss::has_occurred(aggregate) && !has_span => {
            let answer = if limit > 0.0 { Answer::Open } else { answer };
            Found::new(answer, "writes were lost, whose span this protocol does not measure")
        }
        Loss::Lag(millis) => Found::of_value(answer, millis)
            .with_note(": a write within the replication lag can be lost"),
        Loss::None | Loss::Span { .. } => Found::of_value(answer, loss.millis()),
    }
}
