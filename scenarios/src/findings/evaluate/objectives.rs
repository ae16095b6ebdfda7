//! The limits that lost writes can miss, and that their own figures would pass too easily.

use records::aggregate::Aggregate;
use records::outage::RTO;
use sim_core::fault::Exit;

use super::{Answer, ClaimResult};
use crate::base::key;
use crate::base::numbers::spoken;
use crate::findings::loss::{self, LOST_SPAN, Loss};
use crate::load::expect::{Claim, RPO, Stat};
use crate::load::point::Point;

/// Corrects what the runs `found` by what is known of their configuration.
pub(super) fn corrected(
    found: ClaimResult,
    claim: &Claim,
    point: &Point,
    aggregate: &Aggregate,
) -> ClaimResult {
    match *claim {
        Claim::Metric { metric, stat: Stat::Max, min: None, max: Some(limit) }
            if *metric == RPO && aggregate.runs > 0 =>
        {
            recovery_point(limit, point, aggregate)
        }
        Claim::Metric { metric, stat: Stat::Max, min: None, max: Some(limit) }
            if *metric == RTO && !matches!(found.answer, Answer::Broken(_)) =>
        {
            match loss::misled_millis(point, aggregate) {
                misled if misled > limit => ClaimResult::of_value(Answer::Broken(12), misled)
                    .with_note(
                        ": for so long, clients that were cut off had writes acknowledged and lost",
                    ),
                _ => found,
            }
        }
        _ => found,
    }
}

/// The milliseconds by which an asynchronous copy may be behind, if the user has not said. A lease can hide a lag for
/// as long as it lasts (Patroni's docs/replication_modes.rst). Other systems take a copy for current up to `max_lag`.
fn plausible_lag(point: &Point) -> Option<f64> {
    point.derived.assumed.iter().find(|it| it.path == key::LAG.path)?;
    // A lag in bytes has a known difference of its own.
    if point.has(key::LAG_BYTES) {
        return None;
    }
    let has_lease = point.get(key::MANAGED_BY).is_some_and(|manager| manager == "replicas");
    let lag = point.get(if has_lease { key::SESSION } else { key::MAX_LAG })?;
    Some(lag.as_millis_f64())
}

fn recovery_point(limit: f64, point: &Point, aggregate: &Aggregate) -> ClaimResult {
    let loss = Loss::of(point, aggregate);
    let measured = aggregate.samples.get(LOST_SPAN).map_or(0, |sample| sample.len() as u64);
    if point.simulation.programs().is_some() && loss.millis() <= limit {
        // A run ends at the first host that lacks writes, so the span may be longer.
        if loss::has_occurred(aggregate) {
            let answer = if limit > 0.0 { Answer::Open } else { Answer::Broken(12) };
            return ClaimResult::new(answer, "acknowledged writes were lost");
        }
        if measured < aggregate.runs {
            let (unread, runs) = (aggregate.runs - measured, aggregate.runs);
            let text = format!(
                "{unread} of {runs} runs read no writes back; that needs the workload set, queue or append, and a run that passes"
            );
            return ClaimResult::new(Answer::Open, text);
        }
    }
    let answer = if loss.millis() <= limit { Answer::Holds } else { Answer::Broken(12) };
    let has_span = point.entry.metrics.iter().any(|metric| metric.name == LOST_SPAN);

    if answer == Answer::Holds
        && loss != Loss::None
        && let Some(lag) = plausible_lag(point).filter(|lag| loss.millis() + lag > limit)
    {
        let note = format!(
            ", but the replication lag is not known, and may be {}: lag= gives yours",
            spoken(lag)
        );
        return ClaimResult::of_value(Answer::Open, loss.millis()).with_note(&note);
    }

    match loss {
        Loss::All => ClaimResult::new(answer, "every copy of some data is lost"),
        Loss::Span { millis, .. }
            if [Exit::Silent, Exit::Kill]
                .into_iter()
                .any(|exit| Some(millis) == loss::unsynced_millis(point, exit)) =>
        {
            ClaimResult::of_value(answer, millis)
                .with_note(": writes that are not yet synced can be lost")
        }
        _ if loss::has_occurred(aggregate) && !has_span => {
            let answer = if limit > 0.0 { Answer::Open } else { answer };
            ClaimResult::new(answer, "writes were lost, whose span this protocol does not measure")
        }
        Loss::Lag(millis) => ClaimResult::of_value(answer, millis)
            .with_note(": a write within the replication lag can be lost"),
        Loss::None | Loss::Span { .. } => ClaimResult::of_value(answer, loss.millis()),
    }
}
