//! What the nodes of a stalled run do: their last states, and what they repeat or lose after the faults.

use std::collections::BTreeMap;

use records::guard::shielded;
use sim_core::id::NodeId;
use sim_core::injected::Effect;
use sim_core::time::Time;
use sim_core::trace::{Step, StepKind};

use super::witness::variant;
use crate::load::point::Point;

/// The most nodes that are described. The state of each takes a run.
const NODES: u32 = 7;

/// One node of a stalled run.
pub(crate) struct Waiting {
    pub(crate) node: NodeId,
    /// Its last state as `Debug` writes it; `None` if it is down.
    pub(crate) state: Option<String>,
    /// The timer that fired most often in the second half of the stall, with how often.
    pub(crate) timer: Option<(String, usize)>,
    /// The last message that it received, with its time.
    pub(crate) received: Option<(String, Time)>,
}

/// Messages of one kind from one node.
pub(crate) struct Traffic {
    pub(crate) from: NodeId,
    pub(crate) to: Vec<NodeId>,
    pub(crate) count: usize,
    /// The last of them.
    pub(crate) last: String,
}

/// A stalled run at the moment at which the stall was found.
pub(crate) struct Stall {
    pub(crate) nodes: Vec<Waiting>,
    /// What was sent several times since the last fault, the most frequent first.
    pub(crate) repeated: Vec<Traffic>,
    /// What was lost in the whole run, the most frequent first.
    pub(crate) lost: Vec<Traffic>,
}

/// Groups messages, each with its sender and receiver.
fn grouped<'a>(messages: impl Iterator<Item = (NodeId, NodeId, &'a str)>) -> Vec<Traffic> {
    let mut all: BTreeMap<(NodeId, &str), Traffic> = BTreeMap::new();
    for (from, to, words) in messages {
        let new = Traffic { from, to: Vec::new(), count: 0, last: String::new() };
        let traffic = all.entry((from, variant(words))).or_insert(new);
        traffic.count += 1;
        words.clone_into(&mut traffic.last);
        if let Err(at) = traffic.to.binary_search(&to) {
            traffic.to.insert(at, to);
        }
    }
    let mut all: Vec<Traffic> = all.into_values().collect();
    all.sort_by_key(|traffic| std::cmp::Reverse(traffic.count));
    all
}

fn sent(step: &Step) -> Option<(NodeId, NodeId, &str)> {
    step.ends
        .filter(|ends| step.kind == StepKind::Send && ends.from != ends.to)
        .map(|ends| (ends.from, ends.to, step.value_text()))
}

fn since_last_fault(steps: &[Step]) -> &[Step] {
    &steps[steps.iter().rposition(|step| step.kind == StepKind::Fault).unwrap_or(0)..]
}

/// What was sent several times since the last fault, the most frequent first.
pub(crate) fn repeated(steps: &[Step]) -> Vec<Traffic> {
    let mut repeated = grouped(since_last_fault(steps).iter().filter_map(sent));
    repeated.retain(|traffic| traffic.count > 2 * traffic.to.len());
    repeated
}

impl Stall {
    pub(crate) fn of(point: &Point, seed: u64, steps: &[Step], found: Time) -> Self {
        let steps = &steps[..steps.partition_point(|step| step.at <= found)];
        let calm = since_last_fault(steps);
        let waiting = |node: NodeId| {
            let own =
                |kind: StepKind| move |step: &&Step| step.node == Some(node) && step.kind == kind;
            let mut timers: BTreeMap<&str, usize> = BTreeMap::new();
            // A timer that has not fired for long is no longer set.
            calm[calm.len() / 2..]
                .iter()
                .filter(own(StepKind::Timer))
                .for_each(|step| *timers.entry(variant(step.value_text())).or_default() += 1);
            let last =
                steps.iter().rfind(|step| step.node == Some(node)).map_or(0, |step| step.event);
            let is_crash = |step: &Step| {
                step.hits(Effect::Down).is_some_and(|nodes| nodes.contains(node))
                    || step.finds_down() && step.node == Some(node)
            };
            let is_down = steps.iter().any(|step| step.event >= last && is_crash(step));
            let can_repeat = point.simulation.facts().is_repeatable && !is_down;
            let states = can_repeat
                .then(|| shielded(|| point.simulation.states(seed, last..last + 1)).ok())
                .flatten();
            Waiting {
                node,
                state: states.into_iter().flatten().rfind(|it| it.node == node).map(|it| it.state),
                timer: timers
                    .into_iter()
                    .max_by_key(|(_, count)| *count)
                    .map(|(name, count)| (name.to_owned(), count)),
                received: steps
                    .iter()
                    .rfind(own(StepKind::Deliver))
                    .map(|step| (step.words(), step.at)),
            }
        };
        // A step that loses a message names its ends and the event of its sending, and not always the message.
        let by_event: BTreeMap<_, _> = steps
            .iter()
            .filter_map(|step| sent(step).map(|it| ((step.event, it.0, it.1), it)))
            .collect();
        let lost =
            steps.iter().filter(|step| step.kind == StepKind::Lose).filter_map(|step| step.ends);
        Self {
            nodes: (0..point.cluster().n.min(NODES)).map(NodeId).map(waiting).collect(),
            repeated: repeated(steps),
            lost: grouped(
                lost.filter_map(|ends| by_event.get(&(ends.sent, ends.from, ends.to)).copied()),
            ),
        }
    }
}
