//! The line that opens a first screen: what ran.

use sim_core::fault::{Fault, FaultSpec};
use sim_core::setup::{Gst, Setup};

use crate::diagnostic::{clean, clipped};
use crate::label::protocol_name;
use crate::numbers::spoken_range;
use crate::point::Point;
use crate::terminal::plural;

/// The most items of one kind that are named.
const NAMED: usize = 3;

/// The different values of something, in their order.
fn distinct(points: &[Point], of: impl Fn(&Point) -> String) -> Vec<String> {
    let mut values: Vec<String> = Vec::new();
    for value in points.iter().map(of) {
        if !values.contains(&value) {
            values.push(value);
        }
        if values.len() > 2 * NAMED {
            break;
        }
    }
    values
}

/// A fault in words, in a schedule of which [`stays`] says this.
pub(crate) fn fault(spec: &FaultSpec, stays: bool) -> String {
    let can_stay =
        matches!(spec.fault, Fault::Crash { .. } | Fault::Partition { .. } | Fault::OneWay { .. });
    let words =
        clean(&spec.fault.to_string()).replace("corrupt ", "Byzantine ").replace("zone ", "");
    let words = clipped(words.strip_suffix(" | rest").unwrap_or(&words), 56);
    match spec.lasts {
        Some(lasts) => format!("{words} for {}", spoken_range(lasts)),
        None if can_stay && stays && spec.every.is_none() && spec.rate.is_none() => {
            format!("{words}, permanently")
        }
        None => words,
    }
}

/// Whether nothing in the schedule ends a crash or a partition that has no duration.
pub(crate) fn stays(setup: &Setup) -> bool {
    let ends = |spec: &FaultSpec| matches!(spec.fault, Fault::Restart { .. } | Fault::Heal);
    !matches!(setup.gst, Gst::At(_)) && !setup.faults.iter().any(ends)
}

fn faults(point: &Point) -> String {
    let setup = point.simulation.setup();
    let words: Vec<String> = match setup.faults.len() {
        0..=NAMED => setup.faults.iter().map(|spec| fault(spec, stays(setup))).collect(),
        count => vec![format!("{count} faults")],
    };
    if words.is_empty() && setup.network.loss.is_never() {
        "no faults".to_owned()
    } else {
        words.join(" · ")
    }
}

fn loss(point: &Point) -> String {
    let loss = point.simulation.setup().network.loss;
    if loss.is_never() { String::new() } else { format!("{loss} loss") }
}

/// The protocols, joined by `link`, and what all points have in common.
pub(crate) fn setup(points: &[Point], link: &str, seeds: u64) -> String {
    let protocols = distinct(points, protocol_name);
    let mut parts = vec![if protocols.len() > 2 * NAMED {
        "several protocols".to_owned()
    } else {
        protocols.join(link)
    }];
    let mut nodes = distinct(points, |point| point.simulation.setup().nodes.to_string());
    nodes.sort_by_key(|count| (count.len(), count.clone()));
    let recorded = points.first().and_then(|point| point.answers.as_ref());
    if let Some(answers) = recorded {
        let agents = answers.table().agents.len();
        parts.push(format!("{agents} recorded agent{}", plural(agents as u64)));
    } else if nodes.len() <= 2 * NAMED {
        parts.push(format!("{} node{}", nodes.join(", "), if nodes == ["1"] { "" } else { "s" }));
    }
    let regions = |point: &Point| match point.simulation.setup().network.regions.len() {
        0 | 1 => String::new(),
        count => format!("{count} regions"),
    };
    for mut values in [distinct(points, regions), distinct(points, faults), distinct(points, loss)]
    {
        parts.extend(values.pop().filter(|value| values.is_empty() && !value.is_empty()));
    }
    parts.push(format!(
        "{seeds} {}{}",
        if recorded.is_some() { "question" } else { "seed" },
        plural(seeds)
    ));
    parts.join(" · ")
}
