//! Recording of the trace: steps and links.
//!
//! Whether one is kept is a value; what it takes lies in functions of its own, so that an untraced
//! run pays for a comparison.

use std::ops::Range;

use super::{Attempt, Occurrence, World};
use crate::interface::erased::{MessageId, Subject, TimerId};
use crate::interface::protocol_event::ProtocolEvent;
use crate::kernel::queue::Popped;
use crate::results::trace::{Ends, EventKind, Link, NodeState, Step, StepKind, Trace};
use crate::values::digest::Digest;
use crate::values::id::{InstanceId, NodeId};
use crate::values::map::SortedMap;

/// The bytes of steps that are kept after a safety violation. A protocol may flood the network from then on.
const AFTERMATH: usize = 32 << 20;

/// A trace in the making.
#[derive(Default)]
pub(super) struct Recording {
    pub(super) trace: Trace,
    /// The digest of all steps, if it is kept instead of them.
    pub(super) contents: Option<Digest>,
    /// The events whose nodes' states are kept.
    pub(super) pictured: Range<u64>,
    /// Whose state the event at hand may have changed, with its number.
    pub(super) touched: Vec<(u64, InstanceId)>,
    pub(super) states: Vec<NodeState>,
    /// The event that armed each running timer.
    pub(super) armed_by: SortedMap<(InstanceId, TimerId), u64>,
    /// The bytes of the steps since the first safety violation, if there was one.
    pub(super) aftermath: Option<usize>,
}

impl Recording {
    /// Whether steps are kept in words, and not their digest or the states alone.
    fn has_steps(&self) -> bool {
        self.contents.is_none() && self.pictured.is_empty() && self.aftermath < Some(AFTERMATH)
    }
}

impl World<'_> {
    /// Adds a step to the trace, if one is kept.
    #[inline]
    pub(super) fn step(
        &mut self,
        kind: StepKind,
        instance: Option<InstanceId>,
        what: impl FnOnce() -> String,
    ) {
        if self.traced {
            self.keep(kind, instance, None, (what(), 0));
        }
    }

    /// Adds a line that a node has logged to the trace, if one is kept.
    #[inline(never)]
    pub(super) fn log(&mut self, instance: InstanceId, slot: u32) {
        let line = self.protocol.take_log(slot);
        if self.traced {
            // With a value of its own, a step is compared without its words.
            self.keep(StepKind::Landmark, Some(instance), None, (format!("log: {line}"), 1));
        }
    }

    /// Adds a step about a message on its way to the trace, if one is kept.
    #[inline]
    pub(super) fn tell(
        &mut self,
        kind: StepKind,
        instance: Option<InstanceId>,
        ends: Ends,
        what: &str,
    ) {
        if self.traced {
            self.keep(kind, instance, Some(ends), (what.to_owned(), 0));
        }
    }

    /// Adds a step about a value to the trace, if one is kept.
    #[inline]
    pub(super) fn show(&mut self, kind: StepKind, instance: InstanceId, subject: Subject) {
        if self.traced {
            let described = self.protocol.describe(subject, self.recording.has_steps());
            self.keep(kind, Some(instance), None, described);
        }
    }

    /// Adds a step about a message to the trace. The hot path asks before the call whether one is
    /// kept, so that it need not put the message's ends together.
    #[cold]
    pub(super) fn show_message(
        &mut self,
        kind: StepKind,
        instance: InstanceId,
        ends: Ends,
        message: MessageId,
    ) {
        let in_words = self.recording.has_steps();
        let described = self.protocol.describe(Subject::Message(message), in_words);
        self.keep(kind, Some(instance), Some(ends), described);
    }

    /// Adds a step about a protocol event to the trace, if one is kept.
    #[inline]
    pub(super) fn show_event(&mut self, instance: InstanceId, announced: ProtocolEvent) {
        if self.traced {
            let described = (format!("{announced:?}"), Digest::of(&announced));
            self.keep(StepKind::Landmark, Some(instance), None, described);
        }
    }

    #[cold]
    fn keep(
        &mut self,
        kind: StepKind,
        instance: Option<InstanceId>,
        ends: Option<Ends>,
        (what, value): (String, u64),
    ) {
        let node = instance.map(|instance| self.nodes[instance.index()].identity);
        let (at, event, cause) = (self.now, self.event, self.cause);
        if let Some(contents) = &mut self.recording.contents {
            contents.pair(event, kind as u64);
            contents.word(if value == 0 { Digest::of(&what) } else { value });
            return;
        }
        if let Some(instance) = instance.filter(|_| self.recording.pictured.contains(&event)) {
            let touched = (event, instance);
            if !self.recording.touched.contains(&touched) {
                self.recording.touched.push(touched);
            }
        }
        if self.recording.has_steps() {
            self.recording.aftermath =
                self.recording.aftermath.map(|bytes| bytes + size_of::<Step>() + what.len());
            self.recording.trace.steps.push(Step {
                at,
                event,
                cause,
                node,
                kind,
                ends,
                value,
                what,
            });
            if !self.recording.has_steps() {
                let what = format!(
                    "the run goes on; no more than {} MB of steps are kept after a violation",
                    AFTERMATH >> 20
                );
                let last = Step {
                    at,
                    event,
                    cause,
                    node: None,
                    kind: StepKind::Fault,
                    ends: None,
                    value: 1,
                    what,
                };
                self.recording.trace.steps.push(last);
            }
        }
    }

    /// Begins a link, if a trace is kept; that ends the one before it.
    #[inline]
    pub(super) fn link(&mut self, kind: EventKind, node: Option<NodeId>) {
        if self.traced && self.recording.contents.is_none() {
            self.end_link();
            let link = Link { at: self.now, kind, node, fingerprint: 0 };
            self.recording.trace.links.push(link);
        }
    }

    /// Begins the link of the event at hand.
    #[cold]
    pub(super) fn link_to(&mut self, popped: Popped<u32, (InstanceId, TimerId), Attempt>) {
        let identity = |instance: InstanceId| self.nodes[instance.index()].identity;
        let (kind, node) = match popped {
            Popped::Delivery(place) => match self.queue.delivery(place).occurrence {
                Occurrence::Arrive { to, .. } => (EventKind::Arrival, Some(identity(to))),
                Occurrence::Synced { instance, .. } => (EventKind::Sync, Some(identity(instance))),
                Occurrence::Worked { instance, .. } => (EventKind::Work, Some(identity(instance))),
                Occurrence::Swizzle { node, .. } => (EventKind::Clog, Some(node)),
                Occurrence::Churn { node, .. } => (EventKind::Churn, Some(node)),
                Occurrence::Carried { .. } => (EventKind::Arrival, None),
                Occurrence::Due { .. } => (EventKind::Request, None),
                Occurrence::Redirected { .. } => (EventKind::Redirect, None),
                Occurrence::Strike(_) => (EventKind::Strike, None),
                Occurrence::StrikeEnd { .. } => (EventKind::StrikeEnd, None),
                Occurrence::Disarm => (EventKind::Disarm, None),
                Occurrence::Gst => (EventKind::Gst, None),
            },
            Popped::Timer((instance, _)) | Popped::Repeated((instance, _)) => {
                (EventKind::Timer, Some(identity(instance)))
            }
            Popped::Deadline(_) => (EventKind::Patience, None),
        };
        self.link(kind, node);
    }

    /// Keeps the states that the event at hand may have changed, if they are wanted.
    pub(super) fn keep_states(&mut self) {
        for (event, instance) in std::mem::take(&mut self.recording.touched) {
            let node = self.nodes[instance.index()].identity;
            let state = self.protocol.describe_state(instance);
            self.recording.states.extend(state.map(|state| NodeState { event, node, state }));
        }
    }

    /// Gives the last link the fingerprint that the run has now.
    pub(super) fn end_link(&mut self) {
        self.keep_states();
        if let Some(link) = self.recording.trace.links.last_mut() {
            link.fingerprint = self.fingerprint.value();
        }
    }

    /// Keeps which event armed a timer, if a trace is kept.
    #[inline]
    pub(super) fn remember_cause(&mut self, instance: InstanceId, timer: TimerId) {
        if self.traced {
            self.recording.armed_by.insert((instance, timer), self.event);
        }
    }

    /// The event that armed a timer, if a trace is kept.
    #[inline]
    pub(super) fn armed_by(&mut self, instance: InstanceId, timer: TimerId) -> u64 {
        match self.traced {
            true => self.recording.armed_by.remove(&(instance, timer)).unwrap_or(0),
            false => 0,
        }
    }
}
