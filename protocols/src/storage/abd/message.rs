//! The messages of ABD and its records on disk.

use sim_core::id::{ClientId, OpId};
use sim_core::message::{Forger, Lie};

use crate::problem::register::{Value, version};

/// How new a value is: the greater the newer.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
pub(crate) struct Tag {
    /// The number of the write, from 1.
    pub number: u64,
    /// Who wrote; of two writers with one number the higher counts as later.
    pub writer: ClientId,
}

impl Tag {
    /// The tag as one number.
    pub(crate) const fn version(self) -> u64 {
        version(self.number, self.writer)
    }
}

/// What is kept under a key.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
pub(crate) struct TaggedValue {
    /// How new it is.
    pub tag: Tag,
    /// The value.
    pub value: Value,
}

/// What clients and nodes say to each other.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub(crate) enum Message {
    /// A client: what do you keep?
    Query {
        /// For which operation.
        op: OpId,
        /// Under which key.
        key: u32,
    },
    /// A node: this.
    State {
        /// For which operation.
        op: OpId,
        /// What it keeps; `None` before the first write.
        held: Option<TaggedValue>,
    },
    /// A client: keep this, unless you have something newer.
    Store {
        /// For which operation.
        op: OpId,
        /// Under which key.
        key: u32,
        /// What is to be kept.
        held: TaggedValue,
    },
    /// A node: I keep that, or something newer.
    Stored {
        /// For which operation.
        op: OpId,
    },
}

/// A frame with sender and receiver, the operation and the key, as a compact encoding has them.
const FRAME_BYTES: u32 = 32;
/// A tag and a short value.
const HELD_BYTES: u32 = 20;

impl TaggedValue {
    /// The same with another value, the same whoever tells the lie.
    const fn forged(self) -> Self {
        let Value(OpId { client, sequence }) = self.value;
        Self { value: Value(OpId { client, sequence: !sequence }), ..self }
    }

    /// The same, as if it were far newer.
    const fn ahead(self) -> Self {
        let number = self.tag.number.saturating_add(1_000);
        Self { tag: Tag { number, ..self.tag }, ..self }
    }
}

impl sim_core::message::Message for Message {
    sim_core::kinds! {
        Self::Query { .. } => "query",
        Self::State { .. } => "state",
        Self::Store { .. } => "store",
        Self::Stored { .. } => "stored",
    }

    fn bytes(&self) -> u32 {
        match self {
            Self::Query { .. } | Self::Stored { .. } | Self::State { held: None, .. } => {
                FRAME_BYTES
            }
            Self::State { held: Some(_), .. } | Self::Store { .. } => FRAME_BYTES + HELD_BYTES,
        }
    }

    fn forge(&self, lie: Lie, _: &mut Forger<'_>) -> Option<Self> {
        let forged = |held: TaggedValue| match lie {
            Lie::Content => Some(held.forged()),
            Lie::Round => Some(held.ahead()),
            Lie::Time | Lie::Accusation => None,
        };
        match *self {
            Self::State { op, held: Some(held) } => {
                Some(Self::State { op, held: Some(forged(held)?) })
            }
            Self::Store { op, key, held } => Some(Self::Store { op, key, held: forged(held)? }),
            Self::Query { .. } | Self::Stored { .. } | Self::State { held: None, .. } => None,
        }
    }
}

/// That a node keeps something under a key.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub(crate) struct Record {
    /// The key.
    pub key: u32,
    /// What it keeps.
    pub held: TaggedValue,
}

impl sim_core::message::Record for Record {
    sim_core::kinds!(_ => "held");
}

impl Message {
    /// See [`Protocol::PAYLOADS`](sim_core::protocol::Protocol::PAYLOADS).
    pub(super) fn payloads(&self) -> usize {
        usize::from(matches!(self, Self::State { .. } | Self::Store { .. }))
    }
}
