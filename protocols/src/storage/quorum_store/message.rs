//! The messages of the quorum store and its records on disk.

use std::fmt;

use sim_core::id::{NodeId, OpId};
use sim_core::message::{Forger, Lie};
use sim_core::problem::Problem as _;

use super::signal::Signal;
use super::version::{Siblings, Vector};
use crate::problem::register::Register;
use crate::problem::register::{Indication, Request};

/// Why something is to be stored.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub enum Cause {
    /// A client writes it.
    Write(OpId),
    /// A reader found that the receiver had something older.
    Repair(OpId),
    /// The sender had taken it on for the receiver, under this digest.
    Handoff(u64),
}

/// What clients and nodes say to each other.
#[derive(Clone, PartialEq, Eq, Hash)]
pub enum Message {
    /// A client: how new is what you have?
    Ask {
        /// For which operation.
        op: OpId,
        /// Under which key.
        key: u32,
    },
    /// A node: so new, and my wall clock shows this.
    Told {
        /// For which operation.
        op: OpId,
        /// The highest stamp under the key.
        stamp: u64,
        /// The wall clock, in microseconds.
        clock: u64,
    },
    /// Store this.
    Store {
        /// Why.
        cause: Cause,
        /// Under which key.
        key: u32,
        /// The newest values that the sender knows of.
        siblings: Siblings,
        /// The node for which the receiver stands in, if it does. With a driver: the coordinator of a forwarded write.
        home: Option<NodeId>,
    },
    /// That is stored.
    Stored {
        /// Why it was.
        cause: Cause,
        /// Under which key.
        key: u32,
    },
    /// A client: what do you have?
    Read {
        /// For which operation.
        op: OpId,
        /// Under which key.
        key: u32,
    },
    /// A node: this.
    Found {
        /// For which operation.
        op: OpId,
        /// What it has.
        siblings: Siblings,
    },
    /// A node to another: digests of all that both should keep. It also carries the gossip and the errors that come
    /// with a driver.
    Summary(Vec<(u32, u64)>),
    /// A node to another: this is what I keep.
    Sync {
        /// Under which key.
        key: u32,
        /// What it keeps.
        siblings: Siblings,
        /// Whether the receiver shall tell what it keeps, if that is more.
        asks: bool,
    },
    /// A client to a node: coordinate this operation.
    Coordinate {
        /// The operation.
        op: OpId,
        /// What is asked.
        request: Request,
        /// The version vector of a write.
        context: Vector,
    },
    /// A node to a client: the operation is over.
    Answer {
        /// The operation.
        op: OpId,
        /// Under which key.
        key: u32,
        /// The version vector of what a read found.
        seen: Vector,
        /// The answer.
        answer: Indication,
    },
    /// What drivers and their servers say beside reads and writes.
    Signal(Signal),
}

/// As it would be derived, except that a signal is shown as what it means.
impl fmt::Debug for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        macro_rules! show {
            ($name:literal, $($field:ident),+) => {
                f.debug_struct($name)$(.field(stringify!($field), $field))+.finish()
            };
        }
        match self {
            Self::Ask { op, key } => show!("Ask", op, key),
            Self::Told { op, stamp, clock } => show!("Told", op, stamp, clock),
            Self::Store { cause, key, siblings, home } => {
                show!("Store", cause, key, siblings, home)
            }
            Self::Stored { cause, key } => show!("Stored", cause, key),
            Self::Read { op, key } => show!("Read", op, key),
            Self::Found { op, siblings } => show!("Found", op, siblings),
            Self::Summary(digests) => f.debug_tuple("Summary").field(digests).finish(),
            Self::Signal(signal) => signal.fmt(f),
            Self::Sync { key, siblings, asks } => show!("Sync", key, siblings, asks),
            Self::Coordinate { op, request, context } => show!("Coordinate", op, request, context),
            Self::Answer { op, key, seen, answer } => show!("Answer", op, key, seen, answer),
        }
    }
}

/// A frame with sender and receiver, the operation and the key, as a compact encoding has them.
const FRAME_BYTES: u32 = 32;

impl sim_core::message::Message for Message {
    sim_core::kinds! {
        Self::Ask { .. } => "ask",
        Self::Told { .. } => "told",
        Self::Store { cause: Cause::Write(_), .. } => "store",
        Self::Store { cause: Cause::Repair(_), .. } => "repair",
        Self::Store { cause: Cause::Handoff(_), .. } => "handoff",
        Self::Stored { .. } => "stored",
        Self::Read { .. } => "read",
        Self::Found { .. } => "found",
        Self::Summary(_) => "summary",
        Self::Sync { .. } => "sync",
        Self::Coordinate { .. } => "coordinate",
        Self::Answer { .. } => "answer",
        Self::Signal(Signal::Gossip(_) | Signal::GossipAnswer(_)) => "gossip",
        Self::Signal(Signal::Unavailable(_) | Signal::TimedOut(_)) => "error",
        Self::Signal(_) => "connection",
    }

    fn bytes(&self) -> u32 {
        FRAME_BYTES
            + match self {
                Self::Store { siblings, .. }
                | Self::Found { siblings, .. }
                | Self::Sync { siblings, .. } => siblings.bytes(),
                Self::Summary(digests) => 12 * digests.len() as u32,
                Self::Signal(signal) => signal.bytes(),
                Self::Told { .. } => 16,
                Self::Coordinate { context, .. } => context.bytes(),
                Self::Answer { seen, answer: Indication::Found { values, .. }, .. } => {
                    8 * values.len() as u32 + seen.bytes()
                }
                Self::Answer { .. } => 8,
                Self::Ask { .. } | Self::Read { .. } | Self::Stored { .. } => 0,
            }
    }

    fn forge(&self, lie: Lie, _: &mut Forger<'_>) -> Option<Self> {
        let mut forged = self.clone();
        match (lie, &mut forged) {
            (
                Lie::Content,
                Self::Store { siblings, .. }
                | Self::Found { siblings, .. }
                | Self::Sync { siblings, .. },
            ) => *siblings = siblings.forged(),
            (Lie::Round, Self::Told { stamp, .. }) => *stamp = stamp.saturating_add(1 << 24),
            (Lie::Time, Self::Told { clock, .. }) => *clock = clock.saturating_add(60_000_000),
            _ => return None,
        }
        Some(forged)
    }
}

/// What a node writes down before it says so.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub enum Record {
    /// It keeps this under a key.
    Held(u32, Siblings),
    /// It keeps this for another node.
    Hint(NodeId, u32, Siblings),
    /// It does so no longer.
    Dropped(NodeId, u32),
}

impl sim_core::message::Record for Record {
    sim_core::kinds! {
        Self::Held(..) => "held",
        Self::Hint(..) => "hint",
        Self::Dropped(..) => "dropped",
    }
}

impl Message {
    /// See [`Protocol::PAYLOADS`](sim_core::protocol::Protocol::PAYLOADS).
    pub(super) fn payloads(&self) -> usize {
        match self {
            Self::Store { siblings, .. } | Self::Sync { siblings, .. } => siblings.iter().count(),
            Self::Found { siblings, .. } => siblings.iter().count().max(1),
            Self::Coordinate { request, .. } => Register::request_payloads(request),
            Self::Answer { answer, .. } => Register::answer_payloads(answer),
            _ => 0,
        }
    }
}
