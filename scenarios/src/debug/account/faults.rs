//! Which faults a violation needs. That a fault came before it proves nothing, so the run is repeated without each.

use records::guard::guarded;
use serde_json::Value as Json;
use sim_core::fault::Fault;
use sim_core::outcome::{FaultEvent, Outcome, ViolationEvent};

use super::label::with_plain_sets;
use crate::base::key;
use crate::base::numbers::{and, spoken};
use crate::debug::event::Injected;
use crate::load::point::{self, Point};

/// The most entries of a schedule that are left out in turn, and the most events of all these runs.
const MOST_ENTRIES: usize = 12;
const MOST_EVENTS: u64 = 5_000_000;

/// Of an entry that struck more often, and of all faults where none is known to be needed, the last so many are told.
const MOST_STRIKES: usize = 3;

/// The point without one entry of its schedule of faults.
pub(crate) fn without_fault(point: &Point, place: usize) -> Option<Point> {
    let mut document = point.resolved();
    let Json::Array(faults) = &mut document[key::FAULT.path] else { return None };
    if faults.len() != point.simulation.setup().faults.len() {
        return None;
    }
    faults.remove(place);
    point::build("", point::settings(&document), Vec::new()).ok()
}

/// The entries without which the run keeps the property; `None` if that cannot be tried, or takes too long.
fn needed_entries(point: &Point, outcome: &Outcome, property: &str) -> Option<Vec<usize>> {
    let simulation = &point.simulation;
    let entries = simulation.setup().faults.len();
    let is_cheap = simulation.facts().slowness == 1
        && entries <= MOST_ENTRIES
        && outcome.events * entries as u64 <= MOST_EVENTS;
    if !is_cheap || !simulation.facts().is_repeatable || simulation.programs().is_some() {
        return None;
    }

    let mut needed = Vec::new();
    for place in 0..entries {
        let without = guarded(without_fault(point, place)?.simulation.as_ref(), outcome.seed);
        if without.breaches.iter().all(|breach| breach.property != property) {
            needed.push(place);
        }
    }
    Some(needed)
}

/// The sentence about the faults before a violation.
pub(super) fn needed(point: &Point, outcome: &Outcome, violation: &ViolationEvent) -> String {
    let before = Vec::from_iter(outcome.strikes.iter().filter(|it| it.at <= violation.at));
    if before.is_empty() {
        return "No fault was injected before the violation.".to_owned();
    }
    let Some(entries) = needed_entries(point, outcome, violation.property) else {
        return format!("Faults before it: {}.", latest(point, &before));
    };

    let mut told = Vec::new();
    for entry in entries {
        let strikes = Vec::from_iter(before.iter().copied().filter(|it| it.fault == entry));
        told.extend(strikes.first().map(|first| (first.at, latest(point, &strikes))));
    }
    told.sort_by_key(|(at, _)| *at);
    let list = Vec::from_iter(told.iter().map(|(_, words)| words.as_str())).join("; ");
    let is_of_one_entry = before.iter().all(|it| it.fault == before[0].fault);
    match told.len() {
        0 if is_of_one_entry => {
            format!("The same run also fails without its fault: {}.", latest(point, &before))
        }
        0 => format!("No single fault was needed; before it came {}.", latest(point, &before)),
        1 => format!("It took one fault, and leaving that out prevents it in this run: {list}."),
        count => {
            format!(
                "It took {count} faults together, and leaving out any one prevents it in this run: {list}."
            )
        }
    }
}

/// The sentence about the faults of a run without a violation.
pub(super) fn injected(point: &Point, outcome: &Outcome) -> Option<String> {
    let all = Vec::from_iter(&outcome.strikes);
    (!all.is_empty()).then(|| format!("Faults: {}.", latest(point, &all)))
}

/// The last of these faults, and how many others came before them.
fn latest(point: &Point, strikes: &[&FaultEvent]) -> String {
    let (earlier, last) = strikes.split_at(strikes.len().saturating_sub(MOST_STRIKES));
    let list = Vec::from_iter(last.iter().map(|strike| described(point, strike))).join("; ");
    match earlier.len() {
        0 => list,
        count => format!("{list} (after {count} more)"),
    }
}

/// A fault with its nodes and its time.
fn described(point: &Point, strike: &FaultEvent) -> String {
    let label = strike.label.split_once(" (budget ").map_or(&*strike.label, |(struck, _)| struck);
    let (verb, rest) = label.split_once(' ').unwrap_or((label, ""));
    let spec = point.simulation.setup().faults.get(strike.fault);
    let what = match Injected::of(label) {
        Injected::Down(_) | Injected::Pause(_) if rest.starts_with('{') => {
            format!("{} of {rest}", noun(verb))
        }
        Injected::Byzantine(_) => match spec.map(|it| &it.fault) {
            Some(Fault::Corrupt { conduct: Some(conduct), .. }) => {
                format!("{rest} turning Byzantine ({})", conduct.strategy.name())
            }
            _ => format!("{rest} turning Byzantine"),
        },
        Injected::Partition(_) => {
            format!("a partition that separates {}", rest.replace(" | ", " from "))
        }
        Injected::OneWay { from, to } => format!("a one-way cut from {from:?} to {to:?}"),
        Injected::Reach(_) => format!("a partial partition in the shape of a {verb}"),
        _ if label.contains(", ") && label.contains(" → ") => match spec.map(|it| &it.fault) {
            Some(Fault::Link { messages, .. }) => on_links(label, messages),
            _ => on_links(label, &[]),
        },
        _ if rest.starts_with('{') => format!("{verb}{} on {rest}", size(point, strike)),
        _ => label.to_owned(),
    };

    let from = match strike.at.as_nanos() {
        0 => "the start".to_owned(),
        _ => spoken(strike.at.as_millis_f64()),
    };
    match strike.ended.map(|end| end.since(strike.at).as_millis_f64()) {
        Some(0.0) => format!("{} at {from}", with_plain_sets(&what)),
        Some(length) => format!("{} at {from} for {}", with_plain_sets(&what), spoken(length)),
        None if strike.at.as_nanos() == 0 => format!("{} from {from}", with_plain_sets(&what)),
        None => format!("{} from {from} on", with_plain_sets(&what)),
    }
}

fn noun(verb: &str) -> String {
    match verb {
        "wipe" => "a crash that wipes the disk".to_owned(),
        "rollback" => "a crash with a rollback of the disk".to_owned(),
        "exit" => "an exit".to_owned(),
        _ => format!("a {verb}"),
    }
}

/// A label such as `reorder 5%, by 1s, all → {n0, n1}`, of a fault that strikes only these kinds of messages, if any.
fn on_links(label: &str, messages: &[String]) -> String {
    let Some((start, to)) = label.split_once(" → ") else { return label.to_owned() };
    // Both the size of the fault and a set of senders can have commas.
    let end_of_name = start.find(", {").or(start.rfind(", ")).unwrap_or_default();
    let (name, from) = (&start[..end_of_name], start[end_of_name..].trim_start_matches(", "));

    let name = match name.split_once(", ") {
        Some((kind, size)) => format!("{kind} ({size})"),
        None => name.replace("clog", "a clog, which holds messages back,"),
    };
    let only = if messages.is_empty() { String::new() } else { format!(" for {}", and(messages)) };
    match (from, to) {
        ("all", "all") => format!("{name}{only} on all links"),
        ("all", to) => format!("{name}{only} on all links to {to}"),
        (from, "all") => format!("{name}{only} on all links from {from}"),
        (from, to) => format!("{name}{only} on the links from {from} to {to}"),
    }
}

/// The keys that say how strong a fault is, such as ` (factor 50)`. Its label has only its nodes.
fn size(point: &Point, strike: &FaultEvent) -> String {
    const OTHERS: [&str; 8] = ["kind", "target", "at", "for", "every", "until", "times", "on"];
    let document = point.resolved();
    let mut keys = Vec::new();
    for (name, value) in document[key::FAULT.path][strike.fault].as_object().into_iter().flatten() {
        if !OTHERS.contains(&name.as_str()) && (value.is_number() || value.is_string()) {
            keys.push(format!("{name} {}", point::text(value)));
        }
    }
    if keys.is_empty() { String::new() } else { format!(" ({})", keys.join(", ")) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fault_on_links_names_its_size_its_messages_and_its_ends() {
        let votes = ["Vote".to_owned()];
        for (label, messages, expected) in [
            ("loss 5%, all → {n0}", &[][..], "loss 5% on all links to {n0}"),
            ("loss 5%, {n1, n2} → all", &votes, "loss 5% for Vote on all links from {n1, n2}"),
            ("reorder 5%, by 1s, all → all", &[], "reorder 5% (by 1s) on all links"),
            (
                "duplicate 5%, copies 2, {n0, n1} → {n2}",
                &[],
                "duplicate 5% (copies 2) on the links from {n0, n1} to {n2}",
            ),
        ] {
            assert_eq!(on_links(label, messages), expected);
        }
    }
}
