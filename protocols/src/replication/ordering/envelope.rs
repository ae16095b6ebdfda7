//! The messages, timers and records of a protocol, together with those of the layer.

use std::fmt;

use sim_core::digest::Digest;
use sim_core::message::{self, Forger, Lie};

use super::OrderingProtocol;
use super::client::Reply;
use super::digests::Digests;
use super::mempool;
use super::payload::Stored;
use super::signed::Id;
use super::wire::{Kinds, Size, Wire, measured};
use crate::replication::pbft::message::{Batch, Request};

/// The kinds of message between clients and replicas.
const CLIENT_KINDS: &[&str] = &["request", "reply"];
/// A link fault can tell so many kinds apart.
const MOST_KINDS: usize = 64;

/// A message of the protocol `P`, of a client, or of the shared mempool.
#[derive(Clone, Hash)]
pub struct Envelope<P: OrderingProtocol>(pub(super) Content<P::Message>);

#[derive(Clone, Hash)]
pub(super) enum Content<M> {
    Request(Request),
    Reply(Reply),
    Protocol(M),
    Mempool(mempool::Message),
    /// The requests that a replica lacks of a message with digests, and the answer. That message travels along for
    /// free, in place of waiting at its receiver.
    FetchRequests(Digests, Box<M>),
    Requests(Batch, Box<M>),
}

impl<P: OrderingProtocol> Envelope<P> {
    /// The names of all kinds, and their number. The length of an array cannot depend on `P`.
    const NAMES: &'static ([&'static str; MOST_KINDS], usize) =
        &joined([CLIENT_KINDS, P::Message::KINDS, mempool::Message::KINDS]);

    /// Wraps a message of the protocol.
    pub const fn new(message: P::Message) -> Self {
        Self(Content::Protocol(message))
    }

    /// Returns the message of the protocol; `None` for one of the layer.
    pub const fn message(&self) -> Option<&P::Message> {
        if let Content::Protocol(message) = &self.0 { Some(message) } else { None }
    }
}

impl<T> Timer<T> {
    /// Wraps a timer of the protocol.
    pub const fn new(timer: T) -> Self {
        Self(Owner::Protocol(timer))
    }
}

impl<P: OrderingProtocol> Record<P> {
    /// Returns the record of the protocol; `None` for one of the layer.
    pub const fn record(&self) -> Option<&P::Record> {
        if let Owner::Protocol(record) = &self.0 { Some(record) } else { None }
    }
}

const fn joined(lists: [&[&'static str]; 3]) -> ([&'static str; MOST_KINDS], usize) {
    let (mut all, mut count, mut list) = ([""; MOST_KINDS], 0, 0);
    while list < lists.len() {
        let mut rest = lists[list];
        while let [name, others @ ..] = rest {
            assert!(count < MOST_KINDS, "a protocol can have at most 57 kinds of message");
            all[count] = name;
            // This fails to compile if the protocol uses a name of the layer.
            count = message::index_of(name, &all) + 1;
            rest = others;
        }
        list += 1;
    }
    (all, count)
}

impl<P: OrderingProtocol> Wire for Envelope<P> {
    fn measure(&self, size: &mut Size<'_>) {
        match &self.0 {
            Content::Request(request) => request.measure(size),
            Content::Reply(reply) => reply.measure(size),
            Content::FetchRequests(digests, _) => digests.measure(size),
            Content::Requests(requests, _) => requests.measure(size),
            Content::Protocol(message) => message.measure(size),
            Content::Mempool(message) => message.measure(size),
        }
    }
}

impl<P: OrderingProtocol> message::Message for Envelope<P> {
    const KINDS: &'static [&'static str] = Self::NAMES.0.split_at(Self::NAMES.1).0;

    measured!();

    fn kind(&self) -> usize {
        match &self.0 {
            Content::Request(_) => 0,
            Content::Reply(_) => 1,
            Content::Protocol(message) => CLIENT_KINDS.len() + message.kind(),
            Content::Mempool(message) => {
                CLIENT_KINDS.len() + P::Message::KINDS.len() + message.kind()
            }
            // They have the names of the mempool's fetch, so that a protocol's own kinds can have any other.
            Content::FetchRequests(..) => const { message::index_of("fetch-batches", Self::KINDS) },
            Content::Requests(..) => const { message::index_of("batches", Self::KINDS) },
        }
    }

    fn content_digest(&self) -> u64 {
        match &self.0 {
            Content::Mempool(mempool::Message::Batch(batch)) => batch.digest(),
            _ => Digest::of(self),
        }
    }

    fn forge(&self, lie: Lie, forger: &mut Forger<'_>) -> Option<Self> {
        use mempool::Message::{Batch as Spread, Batches};

        let shortened = |batch: &Batch| Batch::of(batch.as_slice().get(1..).unwrap_or_default());
        Some(Self(match &self.0 {
            Content::Protocol(message) => Content::Protocol(P::forge(message, lie, forger)?),
            _ if lie != Lie::Content => return None,
            Content::Reply(reply) => {
                Content::Reply(Reply::new(reply.op, reply.position + 1, forger.speaker()?.1))
            }
            Content::Mempool(Spread(batch)) => Content::Mempool(Spread(shortened(batch))),
            Content::Mempool(Batches(all)) => {
                Content::Mempool(Batches(all.iter().map(shortened).collect()))
            }
            _ => return None,
        }))
    }

    fn rearrange_proof(&self, forger: &mut Forger<'_>) -> Option<Self> {
        use mempool::Message::Available;

        Some(Self(match &self.0 {
            Content::Protocol(message) => Content::Protocol(P::rearrange_proof(message, forger)?),
            Content::Mempool(Available(genuine)) => {
                Content::Mempool(Available(genuine.rearranged(forger)))
            }
            _ => return None,
        }))
    }

    fn forge_proof(&self, forger: &mut Forger<'_>) -> Option<Self> {
        use mempool::Message::Available;

        Some(Self(match &self.0 {
            Content::Protocol(message) => Content::Protocol(P::forge_proof(message, forger)?),
            // Nobody has this batch. If it were ordered, nothing after it could be executed.
            Content::Mempool(Available(genuine)) => Content::Mempool(Available(
                genuine.forged(Stored { batch: Id::of(&genuine.batch) }, forger),
            )),
            _ => return None,
        }))
    }
}

impl<P: OrderingProtocol> fmt::Debug for Envelope<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0 {
            Content::Request(request) => write!(f, "Request({request:?})"),
            Content::Reply(reply) => write!(f, "Reply({:?} at {})", reply.op, reply.position),
            Content::FetchRequests(Digests(requests), _) => {
                write!(f, "FetchRequests({requests:?})")
            }
            Content::Requests(requests, _) => write!(f, "Requests({requests:?})"),
            Content::Protocol(message) => message.fmt(f),
            Content::Mempool(message) => message.fmt(f),
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Owner<P, M> {
    Protocol(P),
    Mempool(M),
}

/// A timer of a protocol or of the shared mempool.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Timer<T>(pub(super) Owner<T, mempool::Timer>);

impl<T: fmt::Debug> fmt::Debug for Timer<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0 {
            Owner::Protocol(timer) => timer.fmt(f),
            Owner::Mempool(timer) => write!(f, "{timer:?}Batch"),
        }
    }
}

/// A record of a protocol, or a batch of the shared mempool.
#[derive(Clone, Hash)]
pub struct Record<P: OrderingProtocol>(pub(super) Owner<P::Record, Batch>);

impl<P: OrderingProtocol> message::Record for Record<P> {
    sim_core::kinds! {
        Self(Owner::Protocol(_)) => "consensus",
        Self(Owner::Mempool(_)) => "batch",
    }
}

impl<P: OrderingProtocol> fmt::Debug for Record<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0 {
            Owner::Protocol(record) => record.fmt(f),
            Owner::Mempool(batch) => write!(f, "Batch({batch:?})"),
        }
    }
}
