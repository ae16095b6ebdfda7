//! The outcome of a run beside its verdict: decisions, evictions, discarded writes, attacks, expired leases.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use sim_core::id::{NodeId, NodeSet};
use sim_core::outcome::{Measure, Metric, Outcome};
use sim_core::trace::{Step, StepKind};

use super::event::{Event, Injected, Report};

/// What an indication means for the outcome.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Incident<'a> {
    /// The first node declares a member dead.
    Eviction {
        member: NodeId,
        has_crashed: bool,
    },
    /// The last node that had evicted the first such member accepts it again.
    Readmission {
        member: NodeId,
    },
    /// A write loses to the concurrent one in the step at this place.
    DiscardedWrite {
        winner: usize,
    },
    /// The last of so many honest nodes decides a value, or learns a rumour.
    Last {
        count: u32,
        verb: &'static str,
        value: &'a str,
    },
    Attack,
    LeaseExpired {
        job: &'a str,
    },
    Fenced {
        job: &'a str,
    },
}

/// The times of the successful attacks, in nanoseconds.
pub(crate) fn attacks(outcome: &Outcome) -> Vec<u64> {
    let points = outcome.curves.iter().filter(|point| point.curve == "attack_successes");
    points.map(|point| (point.x * 1e6).round() as u64).collect()
}

/// The incidents of a run, by the place of their step.
pub(crate) fn incidents<'a>(outcome: &Outcome, steps: &'a [Step]) -> BTreeMap<usize, Incident<'a>> {
    let mut found = BTreeMap::new();
    let mut observers: BTreeMap<NodeId, NodeSet> = BTreeMap::new();
    let (mut booted, mut crashed, mut writes) = (NodeSet::EMPTY, NodeSet::EMPTY, Vec::new());
    let (mut byzantine, mut first_evicted) = (NodeSet::EMPTY, None);
    let mut results: BTreeMap<(&str, &str), (NodeSet, usize)> = BTreeMap::new();
    for (place, step) in steps.iter().enumerate() {
        let event = Event::of(step);
        match &event {
            Event::FaultStart(Injected::Down(nodes)) => crashed.extend(nodes.iter()),
            Event::FaultStart(Injected::Byzantine(nodes)) => byzantine.extend(nodes.iter()),
            _ => {}
        }
        let Some(node) = step.node.filter(|node| !byzantine.contains(*node)) else { continue };
        if event == Event::FoundDown || event == Event::Boot && !booted.insert(node) {
            crashed.insert(node);
        }
        let incident = match event.report() {
            Report::Belief { member, is_dead } => {
                let own = observers.entry(member).or_default();
                if is_dead && own.insert(node) && own.len() == 1 {
                    first_evicted.get_or_insert(member);
                    Incident::Eviction { member, has_crashed: crashed.contains(member) }
                } else if !is_dead
                    && own.remove(node)
                    && own.is_empty()
                    && first_evicted == Some(member)
                {
                    Incident::Readmission { member }
                } else {
                    continue;
                }
            }
            ref report @ (Report::Decided { value } | Report::Learned { rumour: value }) => {
                let verb =
                    if matches!(report, Report::Decided { .. }) { "decide" } else { "learn" };
                let (nodes, last) = results.entry((verb, value)).or_insert((NodeSet::EMPTY, place));
                if nodes.insert(node) {
                    *last = place;
                }
                continue;
            }
            Report::LeaseExpired { job } => Incident::LeaseExpired { job },
            Report::Fenced { job } => Incident::Fenced { job },
            Report::Write { dot, seen, time } => {
                writes.push(Write { place, node, dot, seen, time });
                continue;
            }
            _ => continue,
        };
        found.insert(place, incident);
    }
    for ((verb, value), (nodes, last)) in results {
        found.insert(last, Incident::Last { count: nodes.len(), verb, value });
    }
    // A register that keeps concurrent values has the same writes, and discards none.
    let discards = |(metric, measure): &(&Metric, _)| {
        metric.name == "updates_discarded_count" && *measure != Measure::None
    };
    if outcome.gauges.iter().any(discards) {
        found.extend(discarded(writes));
    }
    for at in attacks(outcome) {
        let first = steps.partition_point(|step| step.at.as_nanos() < at);
        let mut same = steps[first..].iter().take_while(|step| step.at.as_nanos() == at);
        if let Some(offset) = same.position(|step| step.kind == StepKind::Indicate) {
            found.insert(first + offset, Incident::Attack);
        }
    }
    found
}

struct Write<'a> {
    place: usize,
    node: NodeId,
    dot: (&'a str, u64),
    seen: Vec<(&'a str, u64)>,
    time: u64,
}

/// The writes that a write with a later timestamp had not seen.
fn discarded(mut writes: Vec<Write<'_>>) -> Vec<(usize, Incident<'static>)> {
    let mut dots = BTreeSet::new();
    writes.retain(|write| dots.insert(write.dot));
    writes.sort_by_key(|write| Reverse((write.time, write.node, write.dot.1)));
    // For each writer: the least of its versions that a later write had seen, and the place of that write.
    let mut least: BTreeMap<&str, (u64, usize)> =
        dots.iter().map(|(writer, _)| (*writer, (u64::MAX, 0))).collect();
    let mut found = Vec::new();
    for write in &writes {
        let (version, winner) = least[write.dot.0];
        if version < write.dot.1 {
            found.push((write.place, Incident::DiscardedWrite { winner }));
        }
        for (writer, least) in &mut least {
            let seen = write.seen.iter().find(|(other, _)| other == writer).map_or(0, |it| it.1);
            if seen <= least.0 {
                *least = (seen, write.place);
            }
        }
    }
    found
}
