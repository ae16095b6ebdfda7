//! The chart of a question with limits: the figure that each limit is about, and the limit as a line.

use records::outage::{OUTAGE, RTO};
use reports::plot::summary::{Measure, Row, Value};

use super::answer::statistic;
use super::check;
use crate::base::numbers::{amount, and, capitalised};
use crate::findings::columns;
use crate::findings::evaluate::{Answer, ClaimResult, NEVER};
use crate::findings::limited::Limited;
use crate::load::expect::{Claim, RPO, Stat, as_written, limits};
use crate::load::point::Point;

/// The most configurations that a title names.
const NAMED: usize = 3;

fn name(limited: &Limited, first: &Point) -> String {
    let Claim::Metric { metric, .. } = limited.claim else { unreachable!("a limit has a metric") };
    match metric {
        _ if limited.has_parts => OUTAGE.to_owned(),
        _ if *metric == RTO => "RTO".to_owned(),
        _ if *metric == RPO => "RPO".to_owned(),
        _ if metric.name == sim_core::meaning::Described::AVAILABILITY.metric.name
            && !first.is_lock() =>
        {
            format!("availability over {}", amount(OUTAGE, first.period_of_load().as_millis_f64()))
        }
        _ if sim_core::places::of_place(metric.name).is_some() => check::name(metric.name),
        _ => columns::of_metric(metric.name).label.replace('_', " "),
    }
}

fn value(metric: &str, (found, interval): &(ClaimResult, Option<[f64; 2]>), runs: u64) -> Value {
    let mut value = Value::default();
    (value.value, value.interval, value.runs) = (found.value, *interval, runs);
    value.is_censored = found.note.starts_with(" or more");
    value.text = match (found.value, found.answer) {
        (Some(seen), Answer::Open) => format!("{}, undecided", amount(metric, seen)),
        (Some(seen), _) => {
            format!("{}{}", if value.is_censored { "> " } else { "" }, amount(metric, seen))
        }
        (None, Answer::Broken(_)) if found.note.starts_with(NEVER) => "never recovers".to_owned(),
        (None, Answer::Broken(_)) => "missed".to_owned(),
        (None, _) => "undecided".to_owned(),
    };
    value
}

/// The panel of a limit. `places` has the point of each row.
pub(super) fn measure(limited: &Limited, rows: &[Row], places: &[usize], first: &Point) -> Measure {
    let Claim::Metric { metric, stat, min, max } = limited.claim else {
        unreachable!("a limit has a metric")
    };
    let mut measure = Measure::default();
    (measure.name, measure.metric) = (name(limited, first), metric.name.to_owned());
    measure.is_gain = max.is_none();
    measure.statistic = match stat {
        Stat::Min | Stat::Max
            if min.is_some() != max.is_some() && (stat == Stat::Max) == max.is_some() =>
        {
            "worst run"
        }
        stat => statistic(stat),
    }
    .to_owned();

    for (row, place) in rows.iter().zip(places) {
        measure.values.push(value(metric.name, &limited.points[*place], row.runs));
    }
    for (limit, _) in min.into_iter().chain(max).map(as_written) {
        measure.limits.push((limit, format!("limit {}", amount(metric.name, limit))));
    }
    measure
}

/// Which rows meet all limits.
pub(super) fn title(all: &[Limited], rows: &[Row], places: &[usize], first: &Point) -> String {
    let words = |limited: &Limited| {
        let Claim::Metric { metric, min, max, .. } = limited.claim else {
            unreachable!("a limit has a metric")
        };
        name(limited, first) + &limits([min, max], |limit| amount(metric.name, limit))
    };
    let subject = and(&Vec::from_iter(all.iter().map(words)));

    let (mut meeting, mut open) = (Vec::new(), 0);
    for (row, place) in rows.iter().zip(places) {
        match all.iter().map(|limited| limited.points[*place].0.answer.status()).max() {
            Some(status) if status.passes() => meeting.push(&row.label),
            Some(status) if status == Answer::Open.status() => open += 1,
            _ => {}
        }
    }

    let finding = match (meeting.len(), rows.len()) {
        (0, count) if open == count => "undecided".to_owned(),
        (0, 1) => "missed".to_owned(),
        (1, 1) => "met".to_owned(),
        (0, _) => "met in no configuration".to_owned(),
        (met, count) if met == count => "met in every configuration".to_owned(),
        (..=NAMED, _) => format!("met with {}", and(&meeting)),
        (met, count) => format!("met in {met} of {count} configurations"),
    };
    let undecided =
        if (1..rows.len()).contains(&open) { format!("; {open} undecided") } else { String::new() };
    capitalised(&format!("{subject}: {finding}{undecided}"))
}
