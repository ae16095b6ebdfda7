//! What drivers and their servers say beside reads and writes.

use sim_core::id::{NodeId, OpId};

use super::Context;
use super::message::Message;

/// A message of that kind.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub enum Signal {
    /// The latest heartbeat of each node that the sender knows of.
    Gossip(Vec<u64>),
    /// The same, in return.
    GossipAnswer(Vec<u64>),
    /// The coordinator knows of too few live replicas, and has sent nothing.
    Unavailable(OpId),
    /// Too few replicas have answered in time.
    TimedOut(OpId),
    /// A driver opens a connection, or tests one.
    Connect,
    /// The node accepts it.
    Connected,
    /// The node is still starting.
    NotReady,
    /// A node tells its clients that another accepts them again.
    Up(NodeId),
}

impl Signal {
    pub(super) fn send(self, to: NodeId, ctx: &mut Context<'_>) {
        ctx.send_past_disk(to, Message::Signal(self));
    }

    /// A node's number with its heartbeat, or the number of an operation.
    pub(super) const fn bytes(&self) -> u32 {
        match self {
            Self::Gossip(beats) | Self::GossipAnswer(beats) => 12 * beats.len() as u32,
            _ => 12,
        }
    }
}
