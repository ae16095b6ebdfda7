//! Matches each delivery or loss of a message with its send.
//!
//! A step about a message names its ends and the event of its send. Words only tell apart the
//! messages that one event sends to one node.

use std::collections::BTreeMap;

use sim_core::id::NodeId;
use sim_core::trace::{Ends, Step, StepKind};

/// What became of a message.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Fate {
    /// It reached a node that was up.
    Delivered,
    /// It was lost, cut, withheld, or found its receiver down.
    Lost,
    /// It was still on its way when the run ended.
    Pending,
}

/// One copy of a message, from its send to its end.
#[derive(Clone, PartialEq, Debug)]
pub struct Message<'a> {
    /// Who sent it.
    pub from: NodeId,
    /// Whom it was for.
    pub to: NodeId,
    /// The step that has its content: its arrival, or else its send, or else its loss.
    pub content: &'a Step,
    /// The place of its send; none for what one says to oneself, and for what was withheld.
    pub send: Option<usize>,
    /// The place of its delivery or loss.
    pub end: Option<usize>,
    /// What became of it.
    pub fate: Fate,
}

/// All messages of a run, in the order in which they ended; those on their way come last.
pub fn messages(steps: &[Step]) -> Vec<Message<'_>> {
    let mut open = Sends::default();
    let mut messages = Vec::new();
    for (place, step) in steps.iter().enumerate() {
        match (step.kind, step.ends) {
            (StepKind::Send, Some(ends)) => open.add(Sent { place, ends, what: step.value_text() }),
            (StepKind::Deliver | StepKind::Lose, Some(ends)) => {
                messages.push(ended(steps, place, ends, &mut open));
            }
            _ => {}
        }
    }
    messages.extend(open.pending(steps));
    messages
}

/// The message that ends with a step.
fn ended<'a>(steps: &'a [Step], place: usize, ends: Ends, open: &mut Sends<'a>) -> Message<'a> {
    let step = &steps[place];
    let fate = match step.kind {
        StepKind::Deliver => fate_at(steps, place),
        _ => Fate::Lost,
    };
    // What one says to oneself, or would have said at a mouth, never went out.
    let is_withheld = step.kind == StepKind::Lose && step.node.is_some();
    let send = match is_withheld || ends.from == ends.to {
        true => None,
        false => open.take(ends, (step.kind == StepKind::Deliver).then_some(step.value_text())),
    };
    let content = send.filter(|_| fate == Fate::Lost).map_or(step, |send| &steps[send.place]);
    let send = send.map(|send| send.place);
    Message { from: ends.from, to: ends.to, content, send, end: Some(place), fate }
}

/// A delivery to a node that is down says so with the next step: a loss without ends.
fn fate_at(steps: &[Step], place: usize) -> Fate {
    let down = |next: &&Step| {
        let here = next.event == steps[place].event && next.node == steps[place].node;
        here && next.kind == StepKind::Lose && next.ends.is_none()
    };
    match steps.get(place + 1).filter(down) {
        Some(_) => Fate::Lost,
        None => Fate::Delivered,
    }
}

/// A message on its way.
#[derive(Clone, Copy)]
struct Sent<'a> {
    place: usize,
    ends: Ends,
    what: &'a str,
}

/// What was sent so far, and whether it ended; a message may end more than once.
#[derive(Default)]
struct Sends<'a> {
    all: Vec<(Sent<'a>, bool)>,
    /// By event and ends: one event can send thousands of messages to a node.
    by_ends: BTreeMap<Key, Latest>,
    /// By their words too, where one event sends several to a node.
    by_words: BTreeMap<(Key, &'a str), Latest>,
}

/// The latest of some sends, and the latest that has not ended.
#[derive(Default)]
struct Latest {
    first: Option<usize>,
    any: usize,
    /// Those that ended are taken out once they are on top.
    open: Vec<usize>,
}

impl Latest {
    fn add(&mut self, index: usize) {
        self.any = index;
        self.open.push(index);
    }

    fn open(&mut self, all: &[(Sent<'_>, bool)]) -> Option<usize> {
        while self.open.pop_if(|index| all[*index].1).is_some() {}
        self.open.last().copied()
    }
}

impl<'a> Sends<'a> {
    fn add(&mut self, sent: Sent<'a>) {
        let (key, index) = (key(sent.ends), self.all.len());
        let of_ends = self.by_ends.entry(key).or_default();
        let first = *of_ends.first.get_or_insert(index);
        if first != index {
            let alone = (of_ends.any == first).then(|| (first, self.all[first].0.what));
            for (index, what) in alone.into_iter().chain([(index, sent.what)]) {
                self.by_words.entry((key, what)).or_default().add(index);
            }
        }
        of_ends.add(index);
        self.all.push((sent, false));
    }

    /// The send of what ends: one with its words if there is one (else it was damaged), and one
    /// that has not ended yet before one that has.
    fn take(&mut self, ends: Ends, what: Option<&'a str>) -> Option<Sent<'a>> {
        let key = key(ends);
        let same = what.and_then(|what| self.by_words.get_mut(&(key, what)));
        let index = match same {
            Some(same) => same.open(&self.all).unwrap_or(same.any),
            None => {
                let of_ends = self.by_ends.get_mut(&key)?;
                of_ends.open(&self.all).unwrap_or(of_ends.any)
            }
        };
        self.all[index].1 = true;
        Some(self.all[index].0)
    }

    fn pending(self, steps: &'a [Step]) -> Vec<Message<'a>> {
        let open = self.all.into_iter().filter(|(_, ended)| !ended);
        let message = |sent: Sent<'a>| Message {
            from: sent.ends.from,
            to: sent.ends.to,
            content: &steps[sent.place],
            send: Some(sent.place),
            end: None,
            fate: Fate::Pending,
        };
        open.map(|(sent, _)| message(sent)).collect()
    }
}

/// The event of a send, and its ends.
type Key = (u64, NodeId, NodeId);

const fn key(ends: Ends) -> Key {
    (ends.sent, ends.from, ends.to)
}
