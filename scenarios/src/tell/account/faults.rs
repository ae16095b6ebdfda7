//! Which faults a violation needs. That a fault came before it proves nothing, so the run is repeated without each.

use records::guard::guarded;
use sim_core::fault::{ClockTrouble, DiskTrouble, Exit, Fault};
use sim_core::id::NodeSet;
use sim_core::injected::{Effect, Injected};
use sim_core::link_fault::LinkFault;
use sim_core::outcome::{FaultEvent, Outcome, ViolationEvent};

use super::label::with_plain_sets;
use super::programs::Focus;
use crate::base::numbers::{and, spoken};
use crate::load::point::Point;
use crate::search::without_fault;

/// The most entries of a schedule that are left out in turn, and the most events of all these runs.
const MOST_ENTRIES: usize = 12;
const MOST_EVENTS: u64 = 5_000_000;

/// Of an entry that struck more often, and of all faults where none is known to be needed, the last so many are told.
const MOST_STRIKES: usize = 3;

/// A fault with more letters would make the sentence that introduces it longer than two lines.
const LONGEST_CLAUSE: usize = 95;

/// Each fault of a list has a sentence of its own.
const NEXT: &str = ". Then came ";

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
pub(super) fn needed(
    point: &Point,
    outcome: &Outcome,
    violation: &ViolationEvent,
    focus: Focus,
) -> String {
    let mut before = Vec::from_iter(outcome.strikes.iter().filter(|it| it.at <= violation.at));
    before.retain(|it| it.has_target());
    if let Focus::Operations { from, to } = focus {
        before.retain(|it| it.at <= to);
        let mut during = before.clone();
        during.retain(|it| it.ended.is_none_or(|end| end >= from));
        if !during.is_empty() {
            // Faults that end a program or lose writes are the likeliest causes.
            during.sort_by_key(|it| {
                !matches!(it.injected, Injected::OnNodes { effect: Effect::Down, .. })
            });
            let later = during.split_off(during.len().min(MOST_STRIKES)).len();
            during.sort_by_key(|it| it.at);
            let more = if later > 0 { format!(", and {later} more") } else { String::new() };
            return format!(
                "Faults during and between these operations: {}{more}.",
                latest(point, &during)
            );
        }
    }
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
    let list = Vec::from_iter(told.iter().map(|(_, words)| words.as_str())).join(NEXT);
    let is_of_one_entry = before.iter().all(|it| it.fault == before[0].fault);
    match told.len() {
        0 if is_of_one_entry => {
            format!("The same run also fails without its fault: {}.", latest(point, &before))
        }
        0 => format!("No single fault was needed; before it came {}.", latest(point, &before)),
        1 if list.split(NEXT).next().is_some_and(|first| first.len() > LONGEST_CLAUSE) => {
            format!(
                "It took one fault, and leaving that out prevents it in this run. It was {list}."
            )
        }
        1 => format!("It took one fault, and leaving that out prevents it in this run: {list}."),
        count => {
            format!(
                "It took {count} faults together, and leaving out any one prevents it in this run. First came {list}."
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
    let mut told = Vec::from_iter(last.iter().map(|strike| described(point, strike)));
    if let (Some(first), count @ 1..) = (told.first_mut(), earlier.len()) {
        *first += &format!(" (after {count} more)");
    }
    told.join(NEXT)
}

/// A fault with its nodes and its time.
fn described(point: &Point, strike: &FaultEvent) -> String {
    let fault = point.simulation.setup().faults.get(strike.fault).map(|spec| &spec.fault);
    let what = match &strike.injected {
        Injected::OnNodes { name, effect, nodes, .. } => match (effect, fault) {
            (Effect::Down | Effect::Paused, _) => format!("{} of {nodes:?}", noun(name)),
            (Effect::Byzantine, Some(Fault::Corrupt { conduct: Some(conduct), .. })) => {
                format!("{nodes:?} turning Byzantine ({})", conduct.strategy.name())
            }
            (Effect::Byzantine, _) => format!("{nodes:?} turning Byzantine"),
            (Effect::Other, Some(fault)) if fault.exit() == Exit::Reset => {
                format!("a reset of the connections of {nodes:?}")
            }
            (Effect::Other, _) => {
                format!("{name}{} on {nodes:?}", fault.map(size).unwrap_or_default())
            }
        },
        Injected::Partition(sides) => {
            let sides = Vec::from_iter(sides.iter().map(|side| format!("{side:?}")));
            format!("a partition that separates {}", sides.join(" from "))
        }
        Injected::ClientsCutOff(nodes) => {
            format!("a partition that separates {nodes:?} from clients")
        }
        Injected::OneWay { from, to } => format!("a one-way cut from {from:?} to {to:?}"),
        Injected::Reach { shape, .. } => {
            format!("a partial partition in the shape of a {}", shape.name())
        }
        Injected::Link { trouble, from, to } => {
            let messages =
                if let Some(Fault::Link { messages, .. }) = fault { &messages[..] } else { &[] };
            on_links(trouble, messages, from.as_ref(), to.as_ref())
        }
        other => other.to_string(),
    };
    // Its words say when it began, and for how long.
    if matches!(fault, Some(Fault::Request(_))) {
        return what;
    }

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

/// A fault on the links between these nodes, or all. It hits only these kinds of messages, if any are named.
fn on_links(
    trouble: &LinkFault,
    messages: &[String],
    from: Option<&NodeSet>,
    to: Option<&NodeSet>,
) -> String {
    let written = trouble.to_string();
    let name = match (trouble, written.split_once(", ")) {
        (LinkFault::Clog, _) => "a clog, which holds messages back,".to_owned(),
        (_, Some((kind, size))) => format!("{kind} ({size})"),
        (_, None) => written,
    };

    let only = if messages.is_empty() { String::new() } else { format!(" for {}", and(messages)) };
    match (from, to) {
        (None, None) => format!("{name}{only} on all links"),
        (None, Some(to)) => format!("{name}{only} on all links to {to:?}"),
        (Some(from), None) => format!("{name}{only} on all links from {from:?}"),
        (Some(from), Some(to)) => format!("{name}{only} on the links from {from:?} to {to:?}"),
    }
}

/// How strong a fault is, such as ` (factor 50)`, in the keys of a file. Its label has only its nodes.
fn size(fault: &Fault) -> String {
    let keys = match fault {
        Fault::SlowNode { work, .. } => format!("work {work}"),
        Fault::Churn { up, down, .. } => format!("down {down}, up {up}"),
        Fault::Deploy { down, pause, .. } if pause.is_zero() => format!("down {down}"),
        Fault::Deploy { down, pause, .. } => format!("down {down}, pause {pause}"),
        Fault::Clock { trouble, .. } => match trouble {
            ClockTrouble::Step(by) => format!("by {by}"),
            ClockTrouble::Jump(by) => format!("by +{by}"),
            ClockTrouble::Drift(ppm) => format!("ppm {ppm}"),
            ClockTrouble::Strobe { by, period } | ClockTrouble::Wave { by, period } => {
                format!("by +{by}, period {period}")
            }
        },
        Fault::Disk { trouble: DiskTrouble::Slow(factor), .. } => format!("factor {factor}"),
        Fault::Disk { trouble: DiskTrouble::Corrupt(records), .. } => format!("records {records}"),
        _ => return String::new(),
    };
    format!(" ({keys})")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fault_on_links_names_its_size_its_messages_and_its_ends() {
        let nodes = |all: &[u32]| NodeSet::from_iter(all.iter().copied().map(sim_core::id::NodeId));
        let (one, two, votes) = (nodes(&[0]), nodes(&[1, 2]), ["Vote".to_owned()]);
        let trouble = |keys: &str| toml::from_str::<LinkFault>(keys).unwrap();
        let loss = trouble("kind = 'loss'\nprobability = '5%'");
        let reorder = trouble("kind = 'reorder'\nprobability = '5%'\nby = '1s'");

        assert_eq!(on_links(&loss, &[], None, Some(&one)), "loss 5% on all links to {n0}");
        assert_eq!(
            on_links(&loss, &votes, Some(&two), None),
            "loss 5% for Vote on all links from {n1, n2}"
        );
        assert_eq!(on_links(&reorder, &[], None, None), "reorder 5% (by 1s) on all links");
        assert_eq!(
            on_links(&loss, &[], Some(&two), Some(&one)),
            "loss 5% on the links from {n1, n2} to {n0}"
        );
    }
}
