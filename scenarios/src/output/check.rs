//! Expectations in the words in which people write them.

use records::outage::{CLIENT_OUTAGE, OUTAGE, RTO, UNAVAILABLE};
use sim_core::meaning::Described;
use sim_core::outcome::Metrics;
use sim_core::places::{Place, of_place};

use crate::base::numbers::{amount, spoken};
use crate::base::values::text;
use crate::findings::columns::FIRST_FAILOVER;
use crate::findings::evaluate::{Answer, ClaimResult, NEVER};
use crate::load::expect::{Claim, Expectation, limits};
use crate::load::label;
use crate::load::phrase::{LATENCY, LONGEST_TAKEOVER, short_name};
use crate::load::point::Point;

/// What a metric is called above a column or before a limit.
pub(super) fn name(metric: &str) -> String {
    match (metric, of_place(metric)) {
        (UNAVAILABLE, _) => "outage of connected clients".to_owned(),
        (CLIENT_OUTAGE, _) => "outage of any client".to_owned(),
        (Metrics::OUTAGE, _) => "period of missed deadlines".to_owned(),
        (LONGEST_TAKEOVER, _) => "takeover".to_owned(),
        (Metrics::LATENCY, _) => LATENCY.to_owned(),
        (_, Some(it)) if it.what == Place::Outage => format!("outage in {}", it.region),
        (_, Some(it)) if it.what == Place::Latency => format!("latency in {}", it.region),
        _ => short_name(metric).to_owned(),
    }
}

/// A claim about a point: `max outage < 100 ms`.
pub(crate) fn claim(claim: &Claim, point: &Point) -> String {
    let Claim::Metric { metric, stat, min, max } = claim else { return claim.to_string() };
    // With one fault there is one failover. With more, a reader would take the limit to cover all.
    let is_first_only = metric.name == FIRST_FAILOVER && point.simulation.setup().faults.len() > 1;
    let name =
        |metric: &str| if is_first_only { "first failover".to_owned() } else { name(metric) };
    let [lower, upper] =
        [[*min, None], [None, *max]].map(|end| limits(end, |limit| amount(metric.name, limit)));
    let and = if min.is_some() && max.is_some() { " and" } else { "" };
    let (stat, ends) = (stat.word(), format!("{lower}{and}{upper}"));
    // Without regions or clients beside nodes, the outage has no other part.
    let is_whole = metric.name == UNAVAILABLE
        && point.simulation.setup().network.regions.is_empty()
        && !point.has_client_outage();
    match metric.name.strip_prefix("decide_").and_then(|rest| rest.strip_suffix("_ms")) {
        Some(of) if ["max", "min"].contains(&stat) => format!("{of} latency{ends} in each run"),
        Some(of) => format!("{stat} over runs of the {of} latency{ends}"),
        None if **metric == RTO => format!("{stat} rto{ends}"),
        None if **metric == crate::load::expect::RPO => format!("{stat} rpo{ends}"),
        None if is_whole => format!("{stat} {OUTAGE}{ends}"),
        None => format!("{stat} {}{ends}", name(metric.name)),
    }
}

/// What was found of a claim: `521 ms`.
pub(super) fn found(claim: &Claim, found: &ClaimResult) -> String {
    match (claim, found.value) {
        (Claim::Metric { metric, .. }, Some(value)) => amount(metric.name, value) + &found.note,
        _ => found.note.clone(),
    }
}

/// Both together: `max outage < 100 ms, but it is 521 ms`.
pub(crate) fn sentence(expected: &Claim, point: &Point, result: &ClaimResult) -> String {
    if result.debt.is_some() {
        return result.note.clone();
    }
    let link = match (result.value, result.answer) {
        (None, Answer::Broken(_)) if result.note.starts_with(NEVER) => ", but",
        (None, _) => ";",
        (Some(_), Answer::Broken(_)) => ", but it is",
        (Some(_), _) => "; it is",
    };
    let is_availability = matches!(expected, Claim::Metric { metric, .. } if **metric == Described::AVAILABILITY.metric);
    let basis = if is_availability && result.value.is_some() {
        basis_of_availability(point)
    } else {
        String::new()
    };
    let value = found(expected, &ClaimResult { note: basis + &result.note, ..result.clone() });
    format!("{}{link} {value}", claim(expected, point))
}

/// What an availability is a share of.
fn basis_of_availability(point: &Point) -> String {
    let workload = point.simulation.workload();
    let deadline = workload.deadline.unwrap_or(workload.timeout).as_millis_f64();
    if point.is_lock() {
        return format!(" of {}", spoken(point.simulation.setup().horizon.as_millis_f64()));
    }

    // The same outage is a smaller share of a longer load.
    let period = spoken(point.period_of_load().as_millis_f64());
    let mut words = match workload.rate.is_none() && workload.operations.is_empty() {
        true => format!(" of the clients' time over {period}, in a closed loop"),
        false => format!(" over {period} of load"),
    };
    if deadline > 1_000.0 {
        words += &format!(", with a deadline of {}", spoken(deadline));
    }
    words
}

/// An expectation with its condition, given the points of its scenario.
pub(crate) fn expectation(expectation: &Expectation, points: &[Point]) -> String {
    let Some(first) = expectation.points.first().and_then(|at| points.get(*at)) else {
        return expectation.to_string();
    };
    let mut words = claim(&expectation.claim, first);
    for (place, (path, value)) in expectation.condition.iter().enumerate() {
        let link = if place == 0 { " where" } else { "" };
        words += &format!("{link} {}={}", label::key(first, path), text(value));
    }
    words
}
