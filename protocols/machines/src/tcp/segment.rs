//! What the two ends of a connection send to each other.

use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use sim_core::id::NodeId;
use sim_core::machine::Segment as Shown;

use super::{Address, Endpoint};
pub(super) use crate::Uncompared;

/// The payload of a segment on Ethernet.
pub(crate) const SEGMENT_BYTES: usize = 1460;

/// A connection, as one of its ends names it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Link {
    pub(crate) peer: NodeId,
    pub(crate) peer_port: u16,
    pub(crate) port: u16,
    /// Tells connections between the same ports apart.
    pub(super) number: u64,
    pub(crate) address: Address,
    pub(crate) peer_address: Address,
}

/// The splitting of writes is drawn from this, so saved cases count on it.
impl Hash for Link {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.peer, self.peer_port, self.port, self.address != Address::Own, self.number)
            .hash(state);
    }
}

impl Link {
    /// The same connection as the other end names it.
    pub(crate) const fn reversed(self, owner: NodeId) -> Self {
        Self {
            peer: owner,
            peer_port: self.port,
            port: self.peer_port,
            address: self.peer_address,
            peer_address: self.address,
            ..self
        }
    }

    pub(super) const fn endpoint(self) -> Endpoint {
        Endpoint::one(self.address, self.port)
    }
}

/// What arrives once and in order.
#[derive(Clone, Hash, Debug)]
pub(super) enum Part {
    Open,
    Data(Arc<[u8]>),
    /// Bytes of TLS. Some libraries mix the processor's own entropy into them, which also changes their number.
    Encrypted(Uncompared<Arc<[u8]>>),
    End {
        is_killed: bool,
    },
}

impl Part {
    pub(super) fn bytes(&self) -> &[u8] {
        match self {
            Self::Data(bytes) | Self::Encrypted(Uncompared(bytes)) => bytes,
            Self::Open | Self::End { .. } => &[],
        }
    }
}

#[derive(Clone, Hash, Debug)]
pub(super) enum Body {
    Syn,
    Cookie,
    Part(u64, Part),
    /// All parts before this one have arrived.
    Ack(u64),
    /// Asks for an acknowledgement, to keep the connection alive or to learn of room.
    Probe,
    /// It counts once the parts before this one have arrived (RFC 5961).
    Reset {
        after: u64,
        is_injected: bool,
    },
}

#[derive(Clone, Hash)]
pub struct Segment {
    /// As the sender names it.
    pub(super) link: Link,
    pub(super) cookie: Option<u64>,
    /// How many bytes of the whole stream the sender has room for.
    pub(super) window: Uncompared<usize>,
    pub(super) body: Body,
}

impl Segment {
    pub(crate) const fn is_syn(&self) -> bool {
        matches!(self.body, Body::Syn)
    }

    pub(crate) fn payload(&self) -> u32 {
        match &self.body {
            Body::Part(_, Part::Data(bytes)) => bytes.len() as u32,
            Body::Part(_, Part::Encrypted(_)) => SEGMENT_BYTES as u32,
            _ => 0,
        }
    }
}

impl Segment {
    pub(crate) fn shown(&self) -> Shown {
        match &self.body {
            Body::Part(_, Part::Data(bytes)) => Shown::Data(bytes.escape_ascii().to_string()),
            Body::Part(_, Part::Encrypted(_)) => Shown::Other("of TLS".to_owned()),
            body => Shown::Other(format!("{body:?}")),
        }
    }
}

impl fmt::Debug for Segment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.shown())
    }
}
