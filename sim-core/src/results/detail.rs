//! What happens in a [step](crate::trace::Step), as data. Its `Display` is the text that traces show.

use std::fmt;

use super::injected::Injected;
use crate::interface::erased::Subject;
use crate::interface::machine::{Line, Segment};
use crate::interface::message::DiskMark;
use crate::interface::protocol_event::ProtocolEvent;
use crate::interface::traced::Traced;
pub use crate::interface::traced::Value;
use crate::values::id::{NodeId, OpId};
use crate::values::time::Time;

/// What happens in a step.
#[derive(Clone, PartialEq, Debug)]
pub enum Detail {
    /// A node starts.
    Boot,
    /// A message or a timer of the protocol, as `Debug` writes it.
    Own(String),
    /// A message of a machine that belongs to a connection.
    Segment(Segment),
    /// A node gets a request.
    Request(OpId, Value),
    /// A node answers an operation, or indicates something unasked.
    Indication(Option<OpId>, Value),
    /// The same, where the indication of a machine is a line of its story.
    Noted(Option<OpId>, Line),
    /// A node logs a line.
    Logged(Line),
    /// Records are durable up to this mark.
    Durable(DiskMark),
    /// A node announces an event, such as its election.
    Announced(ProtocolEvent),
    /// A fault begins.
    Fault(Injected),
    /// A fault ends.
    EndOf(Injected),
    /// All faults end, except permanent ones.
    Gst,
    /// The voters of a controller have or lack a quorum from now on.
    Quorum(bool),
    /// Those voters elect the one that runs beside this node.
    Elected(NodeId),
    /// Something is lost.
    Lost(Lost),
    /// A Byzantine node sends something else than its protocol asks for.
    Lie,
    /// The network corrupts a message.
    Corrupted,
    /// A property is violated.
    Violation {
        /// Its name.
        property: &'static str,
        /// What its checker has seen.
        witness: String,
        /// The [operations](crate::machine::Act::Operation) of real programs that show it.
        cited: Vec<usize>,
    },
}

/// What is lost in a step.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Lost {
    /// The message between the [ends](crate::trace::Step::ends) of the step.
    Message(Cause),
    /// A Byzantine node does not send that message.
    Withheld,
    /// A message between a client and a node: its kind, its operation, its sender and receiver, and the cause.
    OfClient(ClientMessageKind, OpId, [NodeId; 2], Cause),
    /// A segment of the connection from one node to another. It is sent again.
    Segment([NodeId; 2]),
    /// Such a connection stalls.
    Stall([NodeId; 2]),
    /// An input, because its node is down.
    NodeDown,
    /// Records that were not synced before a crash.
    Records {
        /// Their number.
        count: u64,
        /// Whether a part of the first one is left.
        is_torn: bool,
    },
    /// Writes that this node has acknowledged, and that the last leader lacks.
    Acknowledged {
        /// Their number.
        count: u64,
        /// The times of the first and of the last acknowledgement.
        times: [Time; 2],
    },
    /// A request, because its client gives up.
    GivenUp(OpId),
    /// A request, because this node refuses connections.
    Refused(OpId, NodeId),
    /// The voter that runs beside a node.
    Voter,
}

/// The kind of a message between a client and a node.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ClientMessageKind {
    /// The client asks.
    Request,
    /// The node refuses the connection.
    Refusal,
    /// The node answers.
    Answer,
}

/// Why a message does not arrive.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Cause {
    /// The network loses it.
    Loss,
    /// A partition cuts it.
    Cut,
    /// The queue of its link is full.
    Overflow,
    /// Its checksum shows that it was corrupted.
    Checksum,
    /// It was corrupted, and its receiver cannot read it.
    Unreadable,
    /// It was still waiting when its connection ended.
    Unsent,
    /// Its sender has no connection.
    Unconnected,
}

impl Detail {
    /// That of a step about a value.
    pub(crate) fn of(subject: Subject, traced: Traced) -> Self {
        let answers = if let Subject::Indication(op, _) = subject { op } else { None };
        match (traced, subject) {
            (Traced::Text(text), _) => Self::Own(text),
            (Traced::Segment(segment), _) => Self::Segment(segment),
            (Traced::Value(value), Subject::Request(op)) => Self::Request(op, value),
            (Traced::Value(value), _) => Self::Indication(answers, value),
            (Traced::Line(line), _) => Self::Noted(answers, line),
        }
    }

    /// Calls `change` on each text that a protocol or a program has a say in.
    pub fn change_texts(&mut self, change: &mut dyn FnMut(&mut String)) {
        match self {
            Self::Own(text)
            | Self::Segment(Segment::Data(text) | Segment::Other(text))
            | Self::Request(_, Value { text, .. })
            | Self::Indication(_, Value { text, .. })
            | Self::Violation { witness: text, .. } => change(text),
            Self::Noted(_, line) | Self::Logged(line) => line.change_texts(change),
            Self::Boot
            | Self::Durable(_)
            | Self::Announced(_)
            | Self::Fault(_)
            | Self::EndOf(_)
            | Self::Gst
            | Self::Quorum(_)
            | Self::Elected(_)
            | Self::Lost(_)
            | Self::Lie
            | Self::Corrupted => {}
        }
    }
}

impl fmt::Display for Detail {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Boot => f.write_str("boots"),
            Self::Own(text) | Self::Indication(None, Value { text, .. }) => f.write_str(text),
            Self::Segment(segment) => segment.fmt(f),
            Self::Request(op, value) | Self::Indication(Some(op), value) => {
                write!(f, "{op} {value:?}")
            }
            Self::Noted(Some(op), line) => write!(f, "{op} {line}"),
            Self::Noted(None, line) => line.fmt(f),
            Self::Logged(line) => write!(f, "log: {line}"),
            Self::Durable(mark) => write!(f, "up to {}", mark.0),
            Self::Announced(event) => write!(f, "{event:?}"),
            Self::Fault(fault) => fault.fmt(f),
            Self::EndOf(fault) => write!(f, "end of {fault}"),
            Self::Gst => f.write_str("GST: faults end"),
            Self::Quorum(true) => f.write_str("the voters have a quorum again"),
            Self::Quorum(false) => f.write_str("the voters have no quorum"),
            Self::Elected(node) => write!(f, "the voters elect the one beside {node}"),
            Self::Lost(lost) => lost.fmt(f),
            Self::Lie => f.write_str("lies"),
            Self::Corrupted => f.write_str("corrupted in transit"),
            Self::Violation { property, witness, .. } => write!(f, "{property}: {witness}"),
        }
    }
}

impl fmt::Display for Lost {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Message(cause) => cause.fmt(f),
            Self::Withheld => f.write_str("withheld"),
            Self::OfClient(kind, op, [from, to], cause) => {
                let kind = match kind {
                    ClientMessageKind::Request => "request",
                    ClientMessageKind::Refusal => "refusal",
                    ClientMessageKind::Answer => "answer",
                };
                write!(f, "{kind} {op}, {from} → {to}: {cause}")
            }
            Self::Segment([from, to]) => write!(f, "connection {from} → {to}: a segment is lost"),
            Self::Stall([from, to]) => write!(f, "connection {from} → {to}: stalls"),
            Self::NodeDown => f.write_str("is down"),
            Self::Records { count, is_torn } => {
                let records = if *count == 1 { "record" } else { "records" };
                let torn = if *is_torn { "; the first is torn" } else { "" };
                write!(f, "unsynced writes: {count} {records}{torn}")
            }
            Self::Acknowledged { count, times: [first, last] } => {
                write!(f, "acknowledged writes are lost: {count} from {first} s to {last} s")
            }
            Self::GivenUp(op) => write!(f, "request {op}: its client gives up"),
            Self::Refused(op, node) => write!(f, "request {op}: refused by {node}"),
            Self::Voter => f.write_str("its voter ends"),
        }
    }
}

impl fmt::Display for Cause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Loss => "lost",
            Self::Cut => "cut",
            Self::Overflow => "dropped: link queue full",
            Self::Checksum => "dropped: wrong checksum",
            Self::Unreadable => "dropped: corrupted",
            Self::Unsent => "still in its connection",
            Self::Unconnected => "no connection",
        })
    }
}
