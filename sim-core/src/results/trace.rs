//! Trace of a run: every step with its cause.
//!
//! A sweep keeps only the fingerprint; a full trace costs memory and is made on demand, by running
//! the seed again. Determinism makes that exact.

use std::any::Any;
use std::borrow::Cow;
use std::fmt;

use super::detail::{Detail, Lost};
use super::injected::Effect;
use crate::checking::service::ServiceRecord;
use crate::environment::fault::FaultSpec;
use crate::interface::machine::{Line, Segment};
use crate::interface::protocol_event::ProtocolEvent;
use crate::values::id::{NodeId, NodeSet, OpId};
use crate::values::time::Time;

macro_rules! step_kinds {
    ($($kind:ident $word:literal $summary:literal),* $(,)?) => {
        /// Kind of a step.
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        pub enum StepKind {
            $(#[doc = $summary] $kind,)*
        }

        impl StepKind {
            /// All kinds, each with the word that traces use and a description.
            pub const ALL: &'static [(Self, &'static str, &'static str)] =
                &[$((Self::$kind, $word, $summary)),*];
        }
    };
}

step_kinds! {
    Boot "boot" "A node starts",
    Request "request" "A client sends a request to a node",
    Deliver "deliver" "A message arrives",
    Send "send" "A message is sent",
    Lose "lose" "A message is lost or withheld, or its receiver is down",
    Alter "alter" "A message is altered, by the adversary or in transit",
    Timer "timer" "A timer expires",
    Durable "durable" "Records become durable on disk",
    Indicate "indicate" "A node reports a result to its application",
    Landmark "landmark" "A protocol event, such as an election",
    Fault "fault" "A fault starts or ends",
    Violation "violation" "A property or invariant is violated",
}

impl StepKind {
    /// Returns the word that traces use.
    pub const fn word(self) -> &'static str {
        Self::ALL[self as usize].1
    }
}

/// Sender and receiver of a message.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Ends {
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// The event in which it was sent.
    pub sent: u64,
}

/// One step of a run.
#[derive(Clone, PartialEq, Debug)]
pub struct Step {
    /// The time.
    pub at: Time,
    /// The number of its event, from 1.
    pub event: u64,
    /// The number of the event that caused it; 0 for the start.
    pub cause: u64,
    /// The node; `None` for the network and the fault schedule.
    pub node: Option<NodeId>,
    /// The kind.
    pub kind: StepKind,
    /// The sender and receiver of its message, if it has one.
    pub ends: Option<Ends>,
    /// The digest of the value that it is about: a message, a timer, a request, what an application
    /// was told, or a protocol event; 0 if it is about none. Unlike words, it means the same in each build.
    pub value: u64,
    /// What happens.
    pub detail: Detail,
}

impl Step {
    /// Returns its message, timer, request or indication as `Debug` writes it, or what a segment carries. Other steps have
    /// no such text.
    pub fn value_text(&self) -> &str {
        match &self.detail {
            Detail::Own(text) | Detail::Segment(Segment::Data(text) | Segment::Other(text)) => text,
            Detail::Request(_, value) | Detail::Indication(_, value) => &value.text,
            _ => "",
        }
    }

    /// Returns the operation that it requests or answers.
    pub const fn operation(&self) -> Option<OpId> {
        match self.detail {
            Detail::Request(op, _) => Some(op),
            Detail::Indication(op, _) | Detail::Noted(op, _) => op,
            _ => None,
        }
    }

    /// Returns its indication, if that has this type.
    pub fn indication<T: Any>(&self) -> Option<&T> {
        if let Detail::Indication(_, value) = &self.detail { value.get() } else { None }
    }

    /// Returns its line, if it has one.
    pub const fn line(&self) -> Option<&Line> {
        if let Detail::Noted(_, line) | Detail::Logged(line) = &self.detail {
            Some(line)
        } else {
            None
        }
    }

    /// Returns the term of which its node becomes the leader, if it does.
    pub const fn term_led(&self) -> Option<u64> {
        if let Detail::Announced(ProtocolEvent::Leader { term }) = self.detail {
            Some(term)
        } else {
            None
        }
    }

    /// Returns the nodes on which a fault with this effect begins, if one does.
    pub fn hits(&self, effect: Effect) -> Option<&NodeSet> {
        if let Detail::Fault(fault) = &self.detail { fault.nodes_with(effect) } else { None }
    }

    /// Returns whether an input is lost because its node is down.
    pub const fn finds_down(&self) -> bool {
        matches!(self.detail, Detail::Lost(Lost::NodeDown))
    }

    /// Returns whether a crash loses records that were not synced.
    pub const fn loses_records(&self) -> bool {
        matches!(self.detail, Detail::Lost(Lost::Records { .. }))
    }

    /// Returns the text of its detail.
    pub fn text(&self) -> Cow<'_, str> {
        match &self.detail {
            Detail::Own(text) => text.into(),
            other => other.to_string().into(),
        }
    }

    /// Returns that text with the sender and receiver.
    pub fn words(&self) -> String {
        self.with_ends(&self.text())
    }

    /// Returns another text about it with the sender and receiver.
    pub fn with_ends(&self, what: &str) -> String {
        let Some(Ends { from, to, .. }) = self.ends else { return what.to_owned() };
        match (self.kind, self.node) {
            (StepKind::Send, _) => format!("to {to} {what}"),
            (StepKind::Deliver, _) => format!("from {from} {what}"),
            (StepKind::Lose, Some(_)) => format!("{what} from {to}"),
            (StepKind::Alter, Some(_)) => format!("{what} to {to}:"),
            _ => format!("{from} → {to} {what}"),
        }
    }
}

macro_rules! event_kinds {
    ($($kind:ident $words:literal),* $(,)?) => {
        /// Kind of an event in the queue.
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        pub enum EventKind {
            $(#[doc = concat!("It is ", $words, ".")] $kind,)*
        }

        impl EventKind {
            /// All kinds, in the order of their discriminants.
            pub const ALL: &'static [Self] = &[$(Self::$kind),*];

            /// Returns the kind as the object of a sentence.
            pub const fn words(self) -> &'static str {
                match self {
                    $(Self::$kind => $words,)*
                }
            }
        }
    };
}

event_kinds! {
    Start "the beginning",
    Arrival "the arrival of a message",
    Sync "the end of a sync",
    Request "a client's request",
    Redirect "a client's redirect to another node",
    Work "the end of a processor's work",
    Clog "a clog at a node",
    Churn "a crash or restart of a churning node",
    Strike "the start of a fault",
    StrikeEnd "the end of a fault",
    Disarm "the end of waiting for a protocol event",
    Gst "GST",
    Timer "a timer",
    Patience "a client timeout",
}

/// An event in brief, with the fingerprint of the run after it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Link {
    /// The time of the event.
    pub at: Time,
    /// The kind.
    pub kind: EventKind,
    /// The node of the event; `None` for clients, the fault schedule and the network.
    pub node: Option<NodeId>,
    /// The fingerprint of the run up to the end of the event.
    pub fingerprint: u64,
}

/// An injected fault as a schedule entry with fixed time, targets and duration. (Faults triggered
/// by protocol events stay so.)
#[derive(Clone, PartialEq, Debug)]
pub struct Struck {
    /// Its index in [`Outcome::strikes`](crate::results::outcome::Outcome::strikes).
    pub strike: usize,
    /// The schedule entry.
    pub spec: FaultSpec,
}

/// The state of a node after an event.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NodeState {
    /// The number of the event.
    pub event: u64,
    /// The node.
    pub node: NodeId,
    /// Its state, as `Debug` writes it.
    pub state: String,
}

/// The trace of one run.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Trace {
    /// The steps, in order.
    pub steps: Vec<Step>,
    /// A link for every event, from event 0, the start; empty if the run panicked before its first
    /// event.
    pub links: Vec<Link>,
    /// The injected faults, in order; churn and swizzle clogging as single crashes and clogs.
    /// Faults without a target are left out.
    pub schedule: Vec<Struck>,
}

/// Takes a trace while it is made, so that it need not fit into memory.
pub trait StepSink {
    /// Returns whether the message, timer, request or indication of a step is wanted, which takes most of the time and the
    /// memory. The step does not have it yet.
    fn reads(&mut self, _step: &Step) -> bool {
        true
    }

    /// Takes the next step. That part of its detail is empty if it was not wanted.
    fn step(&mut self, step: Step);

    /// Takes the link of the next event, after the steps of that event.
    fn link(&mut self, _link: Link) {}

    /// Returns whether it wants the [input](Self::input) and the [state](Self::state) of each call of a handler in this
    /// event.
    fn watches(&mut self, _event: u64) -> bool {
        false
    }

    /// Takes the input that a node is about to handle. The step of its arrival is earlier if the node was busy or paused.
    /// A message does not say here in which event it was sent.
    fn input(&mut self, _input: Step) {}

    /// Takes the state after that input, as `Debug` writes it, before the steps of its outputs. Twins are one node with
    /// two instances.
    fn state(&mut self, _instance: usize, _state: String) {}

    /// Hears of a violation right after the step that showed it. Its own step comes only at the end of the run.
    fn violation(&mut self, _property: &str) {}

    /// Hears that the measured part of the run has ended. `record` makes its record of service.
    fn service(&mut self, _record: &dyn Fn() -> ServiceRecord) {}

    /// Returns whether the rest of the run is of no interest. The run may then be cancelled.
    fn is_done(&self) -> bool {
        false
    }
}

impl Trace {
    /// Hands the steps and links to a sink in the order of a run. Returns the schedule.
    pub fn replay(self, sink: &mut dyn StepSink) -> Vec<Struck> {
        let mut steps = self.steps.into_iter().peekable();
        for (event, link) in (0..).zip(self.links) {
            while let Some(step) = steps.next_if(|step| step.event <= event) {
                sink.step(step);
            }
            sink.link(link);
        }
        steps.for_each(|step| sink.step(step));
        self.schedule
    }
}

impl fmt::Display for Step {
    /// One line: time in seconds, event, cause, node, kind, words.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let node = self.node.map_or_else(|| "·".to_owned(), |node| node.to_string());
        let mark = match self.kind {
            StepKind::Boot => "^",
            StepKind::Request => "?",
            StepKind::Deliver => "<",
            StepKind::Send => ">",
            StepKind::Lose => "x",
            StepKind::Alter => "~",
            StepKind::Timer => "@",
            StepKind::Durable => "=",
            StepKind::Indicate => "!",
            StepKind::Landmark => "*",
            StepKind::Fault => "#",
            StepKind::Violation => "✗",
        };
        let (at, words) = (self.at, self.words());
        write!(f, "{at:.9} {:>6} {:>6} {node:>4} {mark} {words}", self.event, self.cause)
    }
}
