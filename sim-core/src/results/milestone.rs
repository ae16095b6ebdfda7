//! Milestones: when and where the nodes of a run announced an event or sent a message.
//!
//! A fault that is added to a schedule changes nothing before its own time. So a search can repeat a run with one more
//! fault, and have it fall exactly on a milestone of the first.

use crate::interface::protocol_event::{ProtocolEvent, ProtocolEventKind};
use crate::values::id::NodeId;
use crate::values::time::Time;

/// The most milestones of one kind that are kept. They are the first.
const MOST_OF_A_KIND: usize = 1_024;

/// What a node did at a milestone.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum MilestoneKind {
    /// It announced a protocol event other than a coverage mark.
    Event(ProtocolEventKind),
    /// It announced the coverage mark of this name.
    Mark(&'static str),
    /// It sent a message of this kind.
    Message(&'static str),
}

/// The time and the place of a milestone.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Milestone {
    /// The simulated time.
    pub at: Time,
    /// The node that announced or sent.
    pub node: NodeId,
    /// The receiver of a message.
    pub to: Option<NodeId>,
}

/// The milestones of a run, by kind. Those of one kind are in the order of their times.
#[derive(Clone, Debug, Default)]
pub struct Milestones {
    events: Vec<(MilestoneKind, Vec<Milestone>)>,
    /// By the index of their kind, since there are many more of these.
    messages: Vec<(MilestoneKind, Vec<Milestone>)>,
}

impl Milestones {
    /// None so far, for a protocol with these kinds of message.
    pub(crate) fn new(messages: &[&'static str]) -> Self {
        let messages = messages.iter().map(|name| (MilestoneKind::Message(name), Vec::new()));
        Self { events: Vec::new(), messages: messages.collect() }
    }

    pub(crate) fn announced(&mut self, at: Time, node: NodeId, event: ProtocolEvent) {
        let kind = match event {
            ProtocolEvent::Marked { name } => MilestoneKind::Mark(name),
            _ => MilestoneKind::Event(event.kind()),
        };
        let place = self.events.iter().position(|(known, _)| *known == kind).unwrap_or_else(|| {
            self.events.push((kind, Vec::new()));
            self.events.len() - 1
        });
        keep(&mut self.events[place].1, Milestone { at, node, to: None });
    }

    pub(crate) fn sent(&mut self, at: Time, node: NodeId, to: NodeId, kind: usize) {
        if let Some((_, milestones)) = self.messages.get_mut(kind) {
            keep(milestones, Milestone { at, node, to: Some(to) });
        }
    }

    /// Returns the milestones from `from` to `to`, for each kind that has some.
    pub fn between(&self, from: Time, to: Time) -> Vec<(MilestoneKind, &[Milestone])> {
        let mut kinds = Vec::new();
        for (kind, all) in self.events.iter().chain(&self.messages) {
            let first = all.partition_point(|it| it.at < from);
            let end = all.partition_point(|it| it.at <= to);
            if first < end {
                kinds.push((*kind, &all[first..end]));
            }
        }
        kinds
    }
}

fn keep(milestones: &mut Vec<Milestone>, milestone: Milestone) {
    if milestones.len() < MOST_OF_A_KIND {
        milestones.push(milestone);
    }
}
