//! The outcome of a run beside its verdict: decisions, evictions, discarded writes, attacks, expired leases.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::indication::Reached;
use protocols::problem::replicated_data::{Dot, VersionVector};
use protocols::problem::work::Job;
use sim_core::id::{NodeId, NodeSet};
use sim_core::injected::Effect;
use sim_core::outcome::{Measure, Measurement, Outcome};
use sim_core::trace::{Step, StepKind};

/// What an indication means for the outcome.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Incident {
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
        value: String,
    },
    Attack,
    LeaseExpired {
        job: Job,
    },
    Fenced {
        job: Job,
    },
}

/// The times of the successful attacks, in nanoseconds.
pub(crate) fn attacks(outcome: &Outcome) -> Vec<u64> {
    let points = outcome.curves.iter().filter(|point| point.curve == "attack_successes");
    points.map(|point| (point.x * 1e6).round() as u64).collect()
}

/// The incidents of a run, by the place of their step.
pub(crate) fn incidents(outcome: &Outcome, steps: &[Step]) -> BTreeMap<usize, Incident> {
    let mut found = BTreeMap::new();
    let mut observers: BTreeMap<NodeId, NodeSet> = BTreeMap::new();
    let (mut booted, mut crashed, mut writes) = (NodeSet::EMPTY, NodeSet::EMPTY, Vec::new());
    let (mut byzantine, mut first_evicted) = (NodeSet::EMPTY, None);
    let mut results: BTreeMap<(&str, String), (NodeSet, usize)> = BTreeMap::new();
    for (place, step) in steps.iter().enumerate() {
        crashed.extend(step.hits(Effect::Down).into_iter().flat_map(NodeSet::iter));
        byzantine.extend(step.hits(Effect::Byzantine).into_iter().flat_map(NodeSet::iter));
        let Some(node) = step.node.filter(|node| !byzantine.contains(*node)) else { continue };
        if step.finds_down() || step.kind == StepKind::Boot && !booted.insert(node) {
            crashed.insert(node);
        }

        let mut count = |verb, value: String| {
            let (nodes, last) = results.entry((verb, value)).or_insert((NodeSet::EMPTY, place));
            if nodes.insert(node) {
                *last = place;
            }
        };
        let Some(reached) = Reached::of(step) else { continue };
        let incident = match reached {
            Reached::Belief { member, is_dead } => {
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
            Reached::Decided(choice) => {
                count("decide", choice.to_string());
                continue;
            }
            Reached::Learned(rumour) => {
                count("learn", rumour.to_string());
                continue;
            }
            Reached::LeaseExpired(job) => Incident::LeaseExpired { job },
            Reached::Fenced(job) => Incident::Fenced { job },
            Reached::Write { dot, seen, time } => {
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
    let discards = |Measurement { metric, measure }: &Measurement| {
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
    dot: Dot,
    seen: &'a VersionVector,
    time: u64,
}

/// The writes that a write with a later timestamp had not seen.
fn discarded(mut writes: Vec<Write<'_>>) -> Vec<(usize, Incident)> {
    let mut dots = BTreeSet::new();
    writes.retain(|write| dots.insert(write.dot));
    writes.sort_by_key(|write| Reverse((write.time, write.node, write.dot.sequence)));
    // For each writer: the least of its versions that a later write had seen, and the place of that write.
    let mut least: BTreeMap<NodeId, (u32, usize)> =
        dots.iter().map(|dot| (dot.node, (u32::MAX, 0))).collect();
    let mut found = Vec::new();
    for write in &writes {
        let (version, winner) = least[&write.dot.node];
        if version < write.dot.sequence {
            found.push((write.place, Incident::DiscardedWrite { winner }));
        }
        for (writer, least) in &mut least {
            let seen = write
                .seen
                .last_dots()
                .find(|dot| dot.node == *writer)
                .map_or(0, |dot| dot.sequence);
            if seen <= least.0 {
                *least = (seen, write.place);
            }
        }
    }
    found
}
