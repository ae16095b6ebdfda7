//! Limits that a known difference of the real system could overturn. Such a limit is undecided.

use records::aggregate::Aggregate;

use super::watch::Watched;
use super::{Answer, ClaimResult};
use crate::base::numbers::{and, spoken};
use crate::findings::loss::{LOST_SPAN, LOST_WRITES};
use crate::findings::real_system;
use crate::load::expect::Claim;
use crate::load::point::Point;
use crate::systems::difference::{Direction, Doubt, Figure, unsettled};

pub(super) fn corrected(
    found: ClaimResult,
    claim: &Claim,
    point: &Point,
    aggregate: &Aggregate,
) -> ClaimResult {
    let (Some(system), &Claim::Metric { metric, min, max, .. }) = (point.derived.system, claim)
    else {
        return found;
    };
    let direction = match found.answer {
        Answer::Holds => Direction::Worse,
        Answer::Broken(_) => Direction::Better,
        Answer::Open => return found,
    };

    // Both become times, of which less is better.
    let figure = figure_of(metric.name);
    let lacking = |share: f64| (1.0 - share) * point.period_of_load().as_millis_f64();
    let (limit, value) = match (figure, min, max) {
        (Figure::Unavailability, Some(share), None) => (lacking(share), found.value.map(lacking)),
        (Figure::Unavailability, ..) => return found,
        (_, None, Some(limit)) => (limit, found.value),
        // A range describes the model, and is no objective.
        _ => return found,
    };
    let value = value.unwrap_or(if direction == Direction::Worse { 0.0 } else { f64::INFINITY });

    let runs = real_system::runs(point, Some(aggregate));
    let Some(mut doubt) = system.doubt(&runs, figure, direction, value) else { return found };
    if metric.name == LOST_WRITES {
        // A time does not bound a count.
        doubt.real = None;
    }
    if doubt.real.is_some_and(|real| (real <= limit) == (direction == Direction::Worse)) {
        return found;
    }
    let note = format!("{}, but {}", found.note, words(&doubt));
    ClaimResult { answer: Answer::Open, note, doubt: Some(doubt), ..found }
}

fn figure_of(metric: &'static str) -> Figure {
    match Watched::of(metric) {
        Watched::Loss => Figure::Loss,
        Watched::Outage => Figure::Outage,
        Watched::Availability => Figure::Unavailability,
        Watched::Latency => Figure::Latency,
        Watched::Other if [LOST_SPAN, LOST_WRITES].contains(&metric) => Figure::Loss,
        Watched::Other if metric.starts_with("failover_") || metric.starts_with("takeover_") => {
            Figure::Recovery
        }
        Watched::Other => Figure::Metric(metric),
    }
}

pub(crate) fn words(doubt: &Doubt) -> String {
    let extent = match (doubt.direction, doubt.real) {
        (Direction::Worse, Some(real)) => format!("up to {}", spoken(real)),
        (Direction::Better, Some(real)) => format!("only {}", spoken(real)),
        (Direction::Worse, None) => "greater".to_owned(),
        (Direction::Better, None) => "smaller".to_owned(),
    };
    let mut words = format!("the real {} may be {extent}", doubt.figure.word());
    if !doubt.causes.is_empty() {
        words += &format!(": the model lacks {}", and(&doubt.causes));
    }
    if !doubt.unknown.is_empty() {
        words += &format!("; {}", unsettled(&doubt.unknown));
    }
    words
}
