//! Recording of the trace: steps and links.
//!
//! Whether one is kept is a value; what it takes lies in functions of its own, so that an untraced
//! run pays for a comparison.

use std::ops::Range;

use super::{Attempt, Occurrence, World};
use crate::interface::erased::{Input, MessageId, Subject, TimerId};
use crate::interface::protocol_event::ProtocolEvent;
use crate::kernel::queue::Popped;
use crate::results::detail::Detail;
use crate::results::milestone::Milestones;
use crate::results::trace::{Ends, EventKind, Link, NodeState, Step, StepKind, StepSink, Trace};
use crate::values::digest::Digest;
use crate::values::id::{InstanceId, NodeId};
use crate::values::map::SortedMap;

/// A trace in the making.
#[derive(Default)]
pub(super) struct Recording<'a> {
    pub(super) trace: Trace,
    /// Takes the steps and links in place of the trace.
    pub(super) sink: Option<&'a mut dyn StepSink>,
    /// The digest of all steps, if it is kept instead of them.
    pub(super) contents: Option<Digest>,
    /// The milestones, if they are kept instead of the steps.
    pub(super) milestones: Option<Milestones>,
    /// The events whose nodes' states are kept.
    pub(super) pictured: Range<u64>,
    /// Whose state the event at hand may have changed, with its number.
    pub(super) touched: Vec<(u64, InstanceId)>,
    pub(super) states: Vec<NodeState>,
    /// The event that armed each running timer.
    pub(super) armed_by: SortedMap<(InstanceId, TimerId), u64>,
}

/// The detail of a step.
enum Content {
    /// With the digest of its value.
    Given(Detail, u64),
    /// It is made only if somebody reads it.
    Of(Subject),
}

impl World<'_> {
    /// Adds a step to the trace, if one is kept.
    #[inline]
    pub(super) fn step(
        &mut self,
        kind: StepKind,
        instance: Option<InstanceId>,
        detail: impl FnOnce() -> Detail,
    ) {
        if self.traced {
            self.keep(kind, instance, None, Content::Given(detail(), 0));
        }
    }

    /// Adds a line that a node has logged to the trace, if one is kept.
    #[inline(never)]
    pub(super) fn log(&mut self, instance: InstanceId, slot: u32) {
        let line = self.protocol.take_log(slot);
        if self.traced {
            // With a value of its own, a step is compared without its words.
            self.keep(
                StepKind::Landmark,
                Some(instance),
                None,
                Content::Given(Detail::Logged(line), 1),
            );
        }
    }

    /// Adds a step about a message on its way to the trace, if one is kept.
    #[inline]
    pub(super) fn tell(
        &mut self,
        kind: StepKind,
        instance: Option<InstanceId>,
        ends: Ends,
        detail: impl FnOnce() -> Detail,
    ) {
        if self.traced {
            self.keep(kind, instance, Some(ends), Content::Given(detail(), 0));
        }
    }

    /// Adds a step about a value to the trace, if one is kept.
    #[inline]
    pub(super) fn show(&mut self, kind: StepKind, instance: InstanceId, subject: Subject) {
        if self.traced {
            self.keep(kind, Some(instance), None, Content::Of(subject));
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
        self.keep(kind, Some(instance), Some(ends), Content::Of(Subject::Message(message)));
    }

    /// Keeps a message that leaves, as a milestone or as a step.
    #[cold]
    pub(super) fn show_send(&mut self, instance: InstanceId, ends: Ends, message: MessageId) {
        match &mut self.recording.milestones {
            Some(milestones) => milestones.sent(self.now, ends.from, ends.to, message.kind()),
            None => self.show_message(StepKind::Send, instance, ends, message),
        }
    }

    /// Shows a sink what a handler is called for.
    #[cold]
    pub(super) fn show_input(&mut self, instance: InstanceId, input: Option<&Input>) {
        let node = self.nodes[instance.index()].identity;
        let described = |subject| Detail::of(subject, self.protocol.describe(subject, true).0);
        let mut ends = None;
        let (kind, detail) = match input.copied() {
            None => (StepKind::Boot, Detail::Boot),
            Some(Input::Request(op)) => (StepKind::Request, described(Subject::Request(op))),
            Some(Input::Timer(timer)) => (StepKind::Timer, described(Subject::Timer(timer))),
            Some(Input::Durable(mark)) => (StepKind::Durable, Detail::Durable(mark)),
            Some(Input::Message(from, message)) => {
                ends = Some(Ends { from, to: node, sent: self.event });
                (StepKind::Deliver, described(Subject::Message(message)))
            }
            Some(notice) => (StepKind::Deliver, Detail::Own(format!("{notice:?}"))),
        };

        if let Some(sink) = &mut self.recording.sink {
            sink.input(Step {
                at: self.now,
                event: self.event,
                cause: self.cause,
                node: Some(node),
                kind,
                ends,
                value: 0,
                detail,
            });
        }
    }

    /// Adds a step about a protocol event to the trace, if one is kept.
    #[inline]
    pub(super) fn show_event(&mut self, instance: InstanceId, announced: ProtocolEvent) {
        if self.traced {
            let described = Content::Given(Detail::Announced(announced), Digest::of(&announced));
            self.keep(StepKind::Landmark, Some(instance), None, described);
        }
    }

    #[cold]
    fn keep(
        &mut self,
        kind: StepKind,
        instance: Option<InstanceId>,
        ends: Option<Ends>,
        content: Content,
    ) {
        let node = instance.map(|instance| self.nodes[instance.index()].identity);
        let (at, event, cause) = (self.now, self.event, self.cause);
        let Recording { trace, sink, contents, pictured, touched, .. } = &mut self.recording;
        if !pictured.is_empty() {
            let pictured = instance.filter(|_| pictured.contains(&event));
            touched.extend(pictured.map(|it| (event, it)).filter(|it| !touched.contains(it)));
            return;
        }
        let unread = || Detail::Own(String::new());
        let mut step = Step { at, event, cause, node, kind, ends, value: 0, detail: unread() };
        (step.detail, step.value) = match content {
            Content::Given(detail, value) => (detail, value),
            Content::Of(Subject::Message(message)) if contents.is_some() => {
                (unread(), self.protocol.messages().content_digest(message))
            }
            Content::Of(subject) => {
                let is_read = sink.as_mut().map_or(contents.is_none(), |sink| sink.reads(&step));
                let (traced, value) = self.protocol.describe(subject, is_read);
                (Detail::of(subject, traced), value)
            }
        };
        match (contents, sink) {
            (Some(contents), _) => {
                contents.pair(event, kind as u64);
                contents.word(if step.value == 0 { Digest::of(&step.text()) } else { step.value });
            }
            (None, Some(sink)) => {
                sink.step(step);
                if sink.is_done() {
                    (self.is_cancelled, self.next_check) = (true, 0);
                }
            }
            (None, None) => trace.steps.push(step),
        }
    }

    /// Hands the link that has ended to the sink, if there is one.
    pub(super) fn pass_link_on(&mut self) {
        if let Some(sink) = &mut self.recording.sink {
            self.recording.trace.links.drain(..).for_each(|link| sink.link(link));
        }
    }

    /// Begins a link, if a trace is kept; that ends the one before it.
    #[inline]
    pub(super) fn link(&mut self, kind: EventKind, node: Option<NodeId>) {
        if self.traced && self.recording.contents.is_none() {
            self.end_link();
            self.pass_link_on();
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
                Occurrence::Throttled { node, .. } => (EventKind::Arrival, node),
                Occurrence::Due { .. } => (EventKind::Request, None),
                Occurrence::Redirected { .. } => (EventKind::Redirect, None),
                Occurrence::GiveUp { .. } => (EventKind::Patience, None),
                Occurrence::Strike(_) => (EventKind::Strike, None),
                Occurrence::StrikeEnd { .. } => (EventKind::StrikeEnd, None),
                Occurrence::Started { node } => (EventKind::Churn, Some(node)),
                Occurrence::Resumed { from, .. } => (EventKind::Clog, Some(identity(from))),
                Occurrence::Flow { .. } | Occurrence::Uplink { .. } => (EventKind::Clog, None),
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
