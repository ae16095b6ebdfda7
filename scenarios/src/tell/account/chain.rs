//! The chain of causes of a step: the message that led to it, the one that led to that message, and so on.

use std::collections::BTreeSet;

use sim_core::detail::Detail;
use sim_core::id::NodeId;
use sim_core::protocol_event::ProtocolEvent;
use sim_core::trace::{Step, StepKind};

use super::label::Label;
use super::{MessageKey, key};
use crate::base::numbers::{and, spoken};

/// The most links that are followed.
const MOST_LINKS: usize = 8;

/// The most links that are told of one chain, and of each of two.
pub(super) const MOST_TOLD: [usize; 2] = [4, 2];

/// So many steps before a message are searched for the others of its quorum.
const NEAR: usize = 2_000;

/// The messages of one kind that one node received. Only the last of a quorum is a cause in the trace, but all were needed.
struct Link {
    label: Label,
    to: NodeId,
    /// In the order of their arrivals.
    messages: Vec<MessageKey>,
    /// The message that each of them answers, if any.
    prompts: Vec<MessageKey>,
    /// Those of the senders whose messages were false.
    liars: BTreeSet<NodeId>,
}

pub(super) struct Chain<'a> {
    /// The request, timer or restart that began it, unless that is too far back.
    origin: Option<&'a Step>,
    /// The last one first.
    links: Vec<Link>,
    /// The steps of the event that it leads to.
    end: &'a [Step],
}

/// The place of the first step of an event, and its steps.
fn of_event(steps: &[Step], event: u64) -> (usize, &[Step]) {
    let first = steps.partition_point(|step| step.event < event);
    (first, &steps[first..steps.partition_point(|step| step.event <= event)])
}

/// The event in which the input arrived that a busy node handles in `event`; or else that event itself.
fn arrival(steps: &[Step], handled: &[Step], event: u64) -> u64 {
    let is_input =
        |it: &&Step| matches!(it.kind, StepKind::Deliver | StepKind::Request | StepKind::Timer);
    let Some(input) = of_event(handled, event).1.first().filter(is_input) else { return event };
    let sender = |step: &Step| step.ends.map(|ends| ends.from);
    let is_same = |step: &&Step| {
        (step.node, step.kind, sender(step), &step.detail)
            == (input.node, input.kind, sender(input), &input.detail)
    };
    let earlier = &steps[..steps.partition_point(|step| step.event <= event)];
    earlier.iter().rev().take(NEAR).find(is_same).map_or(event, |step| step.event)
}

impl<'a> Chain<'a> {
    /// The chain that leads to the step at `root`. `handled` also has a step where a node takes an input from its queue.
    pub(super) fn to(
        steps: &'a [Step],
        handled: &[Step],
        root: usize,
        lies: &BTreeSet<MessageKey>,
    ) -> Self {
        let mut event = steps[root].event;
        let mut chain = Self { origin: None, links: Vec::new(), end: of_event(steps, event).1 };
        while event > 0 && chain.links.len() < MOST_LINKS {
            event = arrival(steps, handled, event);
            let (first, own) = of_event(steps, event);
            let Some(input) = own.first() else { break };
            let mut earlier = input.cause;
            match (input.kind, input.ends) {
                (StepKind::Deliver, Some(ends)) => {
                    // What a node tells itself is no link, unless it completes a quorum.
                    let link = Link::of(&steps[..=first], handled, lies);
                    chain.links.extend((!link.messages.is_empty()).then_some(link));
                    earlier = ends.sent;
                }
                (StepKind::Request | StepKind::Timer | StepKind::Boot | StepKind::Fault, _) => {
                    let is_start = |step: &&Step| step.kind != StepKind::Fault;
                    chain.origin = own.iter().find(is_start);
                    break;
                }
                _ => {}
            }
            if earlier >= event {
                break;
            }
            event = earlier;
        }
        chain
    }

    pub(super) fn messages(&self) -> impl Iterator<Item = MessageKey> {
        let prompts = self.links.iter().take(1).flat_map(|last| &last.prompts);
        self.links.iter().flat_map(|link| &link.messages).chain(prompts).copied()
    }

    /// The nodes that took its last steps.
    pub(super) fn nodes(&self) -> impl Iterator<Item = NodeId> {
        let senders = self.links.iter().take(1).flat_map(|last| &last.messages).map(|it| it.1);
        senders.chain(self.end.iter().filter_map(|step| step.node))
    }

    /// Whether it has a message or an answer that the other one lacks.
    pub(super) fn adds_to(&self, other: &Self) -> bool {
        let is_new = |message: MessageKey| other.messages().all(|known| known != message);
        self.messages().any(is_new) || self.end.iter().any(|step| step.kind == StepKind::Indicate)
    }

    /// Its last links in the order of time, with a sentence for each. `term` is the protocol's word for that.
    pub(super) fn sentences(&self, opening: &str, most: usize, term: &str) -> Option<String> {
        let told = &self.links[..self.links.len().min(most)];
        let start = self.origin.filter(|_| told.len() == self.links.len());
        let mut parts = Vec::from_iter(start.and_then(origin));
        for (place, link) in told.iter().enumerate().rev() {
            parts.push(link.words(place == 0));
        }
        parts.extend(self.end.iter().rev().find_map(|step| result(step, term)));

        let (last, at) = (parts.pop()?, spoken(self.end.first()?.at.as_millis_f64()));
        Some(match parts.is_empty() {
            true => format!("{opening}, at {at}, {last}."),
            false => format!("{opening}, {}. At {at}, {last}.", parts.join(". Then ")),
        })
    }
}

impl Link {
    /// The link whose last message arrives in the last of these steps.
    fn of(steps: &[Step], handled: &[Step], lies: &BTreeSet<MessageKey>) -> Self {
        let last = steps.last().expect("a link has a message");
        let to = last.node.expect("a node receives a message");
        let (label, none) = (Label::of_step(last), Vec::new);
        let mut link =
            Self { label, to, messages: none(), prompts: none(), liars: BTreeSet::new() };

        for step in steps.iter().rev().take(NEAR).filter(|step| step.node == Some(to)) {
            let Some(ends) = step.ends.filter(|_| step.kind == StepKind::Deliver) else { continue };
            if ends.from == to || Label::of_step(step) != link.label {
                continue;
            }
            // A sender's second message belongs to an earlier round.
            if link.messages.iter().any(|(_, from, _)| *from == ends.from) {
                break;
            }
            link.messages.insert(0, key(ends));
            link.prompts.extend(prompt(steps, handled, ends.sent));
            link.liars.extend(lies.contains(&key(ends)).then_some(ends.from));
        }
        link
    }

    fn words(&self, with_fields: bool) -> String {
        let senders = BTreeSet::from_iter(self.messages.iter().map(|(_, from, _)| *from));
        let liars = Vec::from_iter(self.liars.iter().map(NodeId::to_string));

        let is_long = with_fields || !liars.is_empty();
        let label = if is_long { self.label.long() } else { self.label.name.clone() };
        let (all, to) = (super::prelude::some_of(&senders), self.to);
        match liars.len() {
            0 => format!("{all} sent {label} to {to}"),
            count if count == senders.len() => format!("{all} sent a false {label} to {to}"),
            _ => format!("{all} sent {label} to {to}, falsely in the case of {}", and(&liars)),
        }
    }
}

/// The message that led to an event, at once or after a sync.
fn prompt(steps: &[Step], handled: &[Step], mut event: u64) -> Option<MessageKey> {
    for _ in 0..MOST_LINKS {
        let input = of_event(steps, arrival(steps, handled, event)).1.first()?;
        match input.kind {
            StepKind::Deliver => return input.ends.filter(|it| it.from != it.to).map(key),
            StepKind::Request | StepKind::Timer | StepKind::Boot | StepKind::Fault => return None,
            _ => event = input.cause,
        }
    }
    None
}

fn origin(step: &Step) -> Option<String> {
    let node = step.node?;
    Some(match (step.kind, &step.detail) {
        (_, Detail::Request(op, value)) if value.text.is_empty() => {
            format!("request {op} began at {node}")
        }
        (_, Detail::Request(op, value)) => {
            let label = Label::of(&value.text);
            // The number of a command only tells it from others, as that of the request does.
            let words = if label.name == "Command" { String::new() } else { label.long() };
            format!("request {op} began at {node}: {words}").trim_end_matches(": ").to_owned()
        }
        (StepKind::Timer, _) => match Label::of_step(step).name {
            name if name.starts_with(char::is_uppercase) => {
                format!("the {name} timer of {node} fired")
            }
            _ => format!("a timer of {node} fired"),
        },
        (StepKind::Boot, _) => format!("{node} restarted"),
        _ => return None,
    })
}

/// What a node came to in a step, if it came to anything.
fn result(step: &Step, term: &str) -> Option<String> {
    let node = step.node?;
    Some(match &step.detail {
        Detail::Indication(Some(op), value) => {
            format!("{node} ended {op} with {}", Label::of(&value.text).long())
        }
        Detail::Indication(None, value) => {
            format!("{node} reported {}", Label::of(&value.text).long())
        }
        Detail::Announced(ProtocolEvent::Leader { term: number }) => {
            format!("{node} became leader of {term} {number}")
        }
        _ => return None,
    })
}
