//! What happened on the way to a violation: leaders, lost records, lies and lost messages.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::detail::Detail;
use sim_core::id::NodeId;
use sim_core::machine::{Act, Segment};
use sim_core::protocol_event::ProtocolEvent;
use sim_core::trace::{Step, StepKind};

use super::label::Label;
use super::{MessageKey, key};
use crate::base::diagnostic::clipped;
use crate::base::numbers::{and, spoken};
use crate::load::point::Point;
use crate::tell::export::message::{Fate, messages};
use crate::tell::export::stall;
use crate::tell::export::witness::variant;

/// Of each sort of thing, the last so many are told.
pub(super) const MOST: usize = 3;

/// The most coverage marks that are told.
const MOST_MARKS: usize = 2;

/// The most nodes that are named in a list.
const MOST_NAMES: usize = 5;

/// The most characters of a line that a program has printed or a machine has logged.
const LONGEST_LINE: usize = 120;

#[derive(Default)]
pub(super) struct Prelude {
    pub(super) sentence: Option<String>,
    /// The last of each kind of lie and of lost message that it tells.
    pub(super) messages: Vec<MessageKey>,
}

/// Names joined with `and`, or the first of many.
pub(super) fn some_of<'a>(nodes: impl IntoIterator<Item = &'a NodeId>) -> String {
    let names = Vec::from_iter(nodes.into_iter().map(NodeId::to_string));
    match names.len() {
        0..=MOST_NAMES => and(&names),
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
    match &step.line()?.act {
        Act::Prints(text) => Some(text.trim_start()),
        // A program on Maelstrom's wire logs what it prints.
        Act::Other(text) if !is_machine => Some(text.trim_start()),
        _ => None,
    }
}

/// `involved` are the nodes whose messages matter; all do if it is empty.
pub(super) fn of(
    point: &Point,
    steps: &[Step],
    involved: &BTreeSet<NodeId>,
    has_failed: bool,
) -> Prelude {
    let mut parts = leaders(steps, point.entry.traits.term);
    parts.extend(notable(point, steps, involved));
    let lost_writes = steps.iter().filter(|step| step.loses_records());
    let forgetful = BTreeSet::from_iter(lost_writes.filter_map(|step| step.node));
    if !forgetful.is_empty() {
        let nodes = some_of(&forgetful);
        parts.push(format!("{nodes} lost records that were not synced before a crash"));
    }

    let (lies, mut prelude) = (altered(steps), Prelude::default());
    let (mut falsified, mut lost) = (Groups::default(), Groups::default());
    for message in messages(steps) {
        let Some(end) = message.end.map(|end| &steps[end]) else { continue };
        let Some(ends) = end.ends else { continue };
        // That a node gets nothing while it is down goes without saying.
        let is_down = message.fate == Fate::Lost && end.kind == StepKind::Deliver;
        let is_missed = message.fate == Fate::Lost && involved.contains(&message.from);
        if is_down || !(involved.is_empty() || involved.contains(&message.to) || is_missed) {
            continue;
        }
        if message.fate == Fate::Lost {
            // What a liar withholds was never sent, so it has no kind.
            let name = message
                .send
                .map_or_else(|| "messages".to_owned(), |_| Label::of_step(message.content).name);
            lost.add(name, key(ends));
        } else if lies.contains(&key(ends)) {
            falsified.add(Label::of_step(message.content).name, key(ends));
        }
    }
    for (groups, opening) in [(falsified, "false messages arrived:"), (lost, "messages were lost:")]
    {
        let (told, last) = groups.latest();
        parts.extend(told.iter().map(|group| format!("{opening} {group}")));
        prelude.messages.extend(last);
    }

    let opening = if has_failed { "On the way" } else { "In the run" };
    prelude.sentence = listed(opening, "Also,", &parts);
    prelude
}

/// A sentence for each part. The first begins with `opening`, and the others with `next`.
pub(super) fn listed(opening: &str, next: &str, parts: &[String]) -> Option<String> {
    (!parts.is_empty()).then(|| format!("{opening}, {}.", parts.join(&format!(". {next} "))))
}

/// The last leaders as one part of a list, if there are any. `term` is the protocol's word for that.
fn leaders(steps: &[Step], term: &str) -> Vec<String> {
    let mut all = Vec::new();
    for step in steps {
        if let (Some(number), Some(node)) = (step.term_led(), step.node) {
            all.push(format!(
                "{node} led {term} {number} from {}",
                spoken(step.at.as_millis_f64())
            ));
        }
    }
    let last = all.split_off(all.len().saturating_sub(MOST)).join(". Then ");
    Vec::from_iter((!last.is_empty()).then_some(last))
}

/// The last of the rare cases that the protocol itself has marked at these nodes, such as a suspicion or a deletion.
fn notable(point: &Point, steps: &[Step], involved: &BTreeSet<NodeId>) -> Vec<String> {
    let (mut seen, mut told) = (BTreeSet::new(), Vec::new());
    for step in steps.iter().rev().filter(|step| step.kind == StepKind::Landmark) {
        let Some(node) = step.node.filter(|node| involved.contains(node)) else { continue };
        let Detail::Announced(ProtocolEvent::Marked { name }) = step.detail else { continue };
        if let Some(mark) = point.entry.marks.iter().find(|mark| mark.name == name)
            && seen.insert(name)
        {
            // A mark is the protocol's own claim, which a bug can make false.
            let at = spoken(step.at.as_millis_f64());
            told.insert(0, format!("{node} noted at {at} that “{}”", mark.summary));
        }
        if told.len() == MOST_MARKS {
            break;
        }
    }
    told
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
            let Some(((_, latest), _)) = pairs.iter().max_by_key(|(_, sent)| **sent) else {
                continue;
            };

            // All who sent it to the last receiver, and the other receivers that they all have.
            let senders =
                BTreeSet::from_iter(pairs.keys().filter(|it| it.1 == *latest).map(|it| it.0));
            let mut receivers = BTreeSet::from_iter(pairs.keys().map(|it| it.1));
            receivers.retain(|to| senders.iter().all(|from| pairs.contains_key(&(*from, *to))));
            let (from, to) = (some_of(&senders), some_of(&receivers));
            let is_all = senders.len() * receivers.len() >= pairs.len();
            let others = if is_all { "" } else { ", and others" };
            told.push(format!("{name} from {from} to {to}{others}"));

            let own = pairs
                .iter()
                .filter(|((from, to), _)| senders.contains(from) && receivers.contains(to));
            last.extend(own.take(MOST_NAMES).map(|((from, to), sent)| (*sent, *from, *to)));
        }
        (told, last)
    }
}

/// What the nodes of a stalled run go on doing, and the last round of the messages that this names.
pub(super) fn waiting(steps: &[Step]) -> (String, Vec<MessageKey>) {
    let (mut parts, mut messages) = (Vec::new(), Vec::new());
    for traffic in stall::repeated(steps).iter().take(MOST) {
        let (from, label, count) = (traffic.from, Label::of(&traffic.last).name, traffic.count);
        parts.push(format!("{from} sent {label} to {} ({count} times)", some_of(&traffic.to)));

        for to in traffic.to.iter().take(MOST_NAMES) {
            let is_last = |step: &&Step| {
                step.kind == StepKind::Send
                    && step.ends.is_some_and(|it| (it.from, it.to) == (from, *to))
                    && variant(step.value_text()) == variant(&traffic.last)
            };
            messages.extend(steps.iter().rfind(is_last).and_then(|step| step.ends).map(key));
        }
    }
    let sentence = match parts.is_empty() {
        true => "After the last fault no message was repeated: the nodes waited.".to_owned(),
        false => {
            format!("After the last fault, {}. That did not end the stall.", parts.join(". Also, "))
        }
    };
    (sentence, messages)
}

pub(super) fn excerpt(line: &str) -> String {
    clipped(line.trim(), LONGEST_LINE)
}

/// The last segments of streams that carried data.
pub(super) fn last_data(steps: &[Step]) -> Vec<MessageKey> {
    const MOST_SEGMENTS: usize = 10;
    let has_data = |step: &&Step| {
        step.kind == StepKind::Deliver && matches!(step.detail, Detail::Segment(Segment::Data(_)))
    };
    let last = steps.iter().rev().filter(has_data).take(MOST_SEGMENTS);
    last.filter_map(|step| step.ends.map(key)).collect()
}
