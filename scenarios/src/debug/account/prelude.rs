//! What happened on the way to a violation: leaders, lost records, lies and lost messages.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::id::NodeId;
use sim_core::machine::words::{LOSES, PRINTS};
use sim_core::trace::{Step, StepKind};

use super::label::{Label, with_plain_sets};
use super::{MessageKey, key};
use crate::base::diagnostic::clipped;
use crate::base::numbers::{and, spoken};
use crate::debug::event::Event;
use crate::debug::export::message::{Fate, messages};
use crate::debug::export::stall;

/// Of each sort of thing, the last so many are told.
const MOST: usize = 3;

/// The most nodes that are named in a list.
const MOST_NAMES: usize = 5;

/// The most characters of a line that a program has printed or a machine has logged.
const LONGEST_LINE: usize = 120;

/// The start of a step that is a line of a program or a machine.
const LOGGED: &str = "log: ";

#[derive(Default)]
pub(super) struct Prelude {
    pub(super) sentence: Option<String>,
    /// The last of each kind of lie and of lost message that it tells.
    pub(super) messages: Vec<MessageKey>,
}

/// Names joined with `and`, or the first of many.
pub(super) fn some_of(names: &[String]) -> String {
    match names.len() {
        0..=MOST_NAMES => and(names),
        count => format!("{} and {} others", names[..MOST].join(", "), count - MOST),
    }
}

/// The messages that a Byzantine node has falsified, or that the network has corrupted.
pub(crate) fn altered(steps: &[Step]) -> BTreeSet<MessageKey> {
    let alterations = steps.iter().filter(|step| step.kind == StepKind::Alter);
    alterations.filter_map(|step| step.ends.map(key)).collect()
}

/// The line that a program has written to its output in this step.
pub(crate) fn printed(step: &Step, is_machine: bool) -> Option<&str> {
    let line = step.what.strip_prefix(LOGGED).filter(|_| step.kind == StepKind::Landmark)?;
    if is_machine { line.strip_prefix(PRINTS).map(str::trim_start) } else { Some(line) }
}

/// `involved` are the nodes whose messages matter; all do if it is empty.
pub(super) fn of(steps: &[Step], involved: &BTreeSet<NodeId>, has_failed: bool) -> Prelude {
    let mut parts = Vec::from_iter(leaders(steps));
    let lost_writes = steps.iter().filter(|step| Event::of(step) == Event::LostWrites);
    let forgetful = BTreeSet::from_iter(lost_writes.filter_map(|step| step.node));
    if !forgetful.is_empty() {
        let nodes = some_of(&Vec::from_iter(forgetful.iter().map(NodeId::to_string)));
        parts.push(format!("{nodes} lost records that were not synced before a crash"));
    }

    let (lies, mut prelude) = (altered(steps), Prelude::default());
    let (mut falsified, mut lost) = (Groups::default(), Groups::default());
    for message in messages(steps) {
        let Some(end) = message.end.map(|end| &steps[end]) else { continue };
        let Some(ends) = end.ends else { continue };
        // That a node gets nothing while it is down goes without saying.
        let is_down = message.fate == Fate::Lost && end.kind == StepKind::Deliver;
        if is_down || !involved.is_empty() && !involved.contains(&message.to) {
            continue;
        }
        if message.fate == Fate::Lost {
            // What a liar withholds was never sent, so it has no kind.
            let name = message
                .send
                .map_or_else(|| "messages".to_owned(), |_| Label::of(message.what).name);
            lost.add(name, key(ends));
        } else if lies.contains(&key(ends)) {
            falsified.add(Label::of(message.what).name, key(ends));
        }
    }
    for (groups, opening) in [(falsified, "false messages arrived"), (lost, "messages were lost")] {
        let (told, last) = groups.latest();
        parts.extend((!told.is_empty()).then(|| format!("{opening} ({})", told.join("; "))));
        prelude.messages.extend(last);
    }

    let opening = if has_failed { "On the way" } else { "In the run" };
    prelude.sentence = (!parts.is_empty()).then(|| format!("{opening}, {}.", parts.join("; ")));
    prelude
}

fn leaders(steps: &[Step]) -> Option<String> {
    let mut all = Vec::new();
    for step in steps {
        if let (Event::Leader { term }, Some(node)) = (Event::of(step), step.node) {
            all.push(format!("{node} led term {term} from {}", spoken(step.at.as_millis_f64())));
        }
    }
    let last = all.split_off(all.len().saturating_sub(MOST)).join(", then ");
    (!last.is_empty()).then_some(last)
}

/// Messages by their kind, each with the last one between each pair of nodes.
#[derive(Default)]
struct Groups(BTreeMap<String, BTreeMap<(NodeId, NodeId), u64>>);

impl Groups {
    fn add(&mut self, name: String, (sent, from, to): MessageKey) {
        self.0.entry(name).or_default().insert((from, to), sent);
    }

    /// The kinds that were sent last, in words and as messages.
    fn latest(self) -> (Vec<String>, Vec<MessageKey>) {
        let mut groups = Vec::from_iter(self.0);
        groups.sort_by_key(|(_, pairs)| pairs.values().max().copied());

        let (mut told, mut last) = (Vec::new(), Vec::new());
        for (name, pairs) in &groups[groups.len().saturating_sub(MOST)..] {
            let receivers = |sender: NodeId| {
                Vec::from_iter(pairs.keys().filter(|it| it.0 == sender).map(|it| it.1.to_string()))
            };
            let Some(((latest, _), _)) = pairs.iter().max_by_key(|(_, sent)| **sent) else {
                continue;
            };

            // Senders share a phrase only if it is true of each.
            let to = receivers(*latest);
            let mut senders = BTreeSet::from_iter(pairs.keys().map(|it| it.0));
            senders.retain(|sender| receivers(*sender) == to);
            let from = Vec::from_iter(senders.iter().map(NodeId::to_string));
            told.push(format!("{name} from {} to {}", some_of(&from), some_of(&to)));

            let own = pairs.iter().filter(|((from, _), _)| senders.contains(from));
            last.extend(own.take(MOST_NAMES).map(|((from, to), sent)| (*sent, *from, *to)));
        }
        (told, last)
    }
}

/// What the nodes of a stalled run go on doing.
pub(super) fn waiting(steps: &[Step]) -> String {
    let mut parts = Vec::new();
    for traffic in stall::repeated(steps).iter().take(MOST) {
        let to = some_of(&Vec::from_iter(traffic.to.iter().map(NodeId::to_string)));
        let (from, label, count) = (traffic.from, Label::of(&traffic.last).name, traffic.count);
        parts.push(format!("{from} sent {label} to {to} ({count} times)"));
    }
    match parts.is_empty() {
        true => "After the last fault no message was repeated: the nodes waited.".to_owned(),
        false => format!("After the last fault, {}, which did not end the stall.", and(&parts)),
    }
}

/// The line of a machine, without the process that it is of.
fn excerpt(line: &str) -> String {
    clipped(line.split('\t').next().unwrap_or_default().trim(), LONGEST_LINE)
}

/// What the crashes of machines have destroyed.
pub(super) fn of_machines(steps: &[Step]) -> Option<String> {
    let mut parts = Vec::new();
    for step in steps {
        if let (Some(line), Some(node)) = (step.what.strip_prefix(LOGGED), step.node)
            && line.starts_with(LOSES)
        {
            parts.push(format!("{node} {}", with_plain_sets(&excerpt(line))));
        }
    }
    let last = parts.split_off(parts.len().saturating_sub(MOST));
    (!last.is_empty()).then(|| format!("On the way, {}.", last.join("; ")))
}

/// The last lines of the programs that printed last.
pub(super) fn last_printed(steps: &[Step]) -> Option<String> {
    let (mut nodes, mut parts) = (BTreeSet::new(), Vec::new());
    for step in steps.iter().rev() {
        if let (Some(line), Some(node)) = (printed(step, true), step.node)
            && parts.len() < MOST
            && nodes.insert(node)
        {
            let at = spoken(step.at.as_millis_f64());
            parts.insert(0, format!("{node} printed “{}” at {at}", excerpt(line)));
        }
    }
    (!parts.is_empty()).then(|| format!("Last of all, {}.", and(&parts)))
}
