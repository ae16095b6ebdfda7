//! What Sentinels say and hear, and what they and their servers keep in their configuration files.

use sim_core::id::NodeId;
use sim_core::time::Duration;

use super::super::message::Life;

/// What a Sentinel stores, and announces to the others.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub(crate) struct Epochs {
    /// The latest election that it knows of.
    pub(super) current: u64,
    /// The latest in which it has voted.
    pub(super) voted: u64,
    /// The one whose winner promoted the primary.
    pub(super) of_primary: u64,
    pub(super) primary: NodeId,
}

/// A server's answer to `INFO`.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub(crate) struct Info {
    /// The server that it is set to copy; `None` for a primary.
    pub(in super::super) follows: Option<NodeId>,
    /// For how long it has known that its link to that server is down.
    pub(in super::super) unlinked: Option<Duration>,
    pub(in super::super) length: usize,
    pub(in super::super) life: Life,
}

/// A message to a Sentinel.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
#[non_exhaustive]
pub(crate) enum ToSentinel {
    /// A server answers a ping.
    Pong,
    /// A server describes itself.
    Info(Info),
    /// From another Sentinel, directly or through a server.
    Hello(Epochs),
    /// Another Sentinel asks whether this primary is down. A candidate adds its epoch, to ask for a vote.
    IsDown(NodeId, Option<u64>),
    /// The answer, with the epoch and the receiver of the sender's last vote.
    Opinion(bool, Option<(u64, NodeId)>),
    /// A client asks for the primary.
    Lookup,
    /// A primary that is about to stop asks for a failover without an election.
    Failover,
}

/// A message to a server that Sentinels manage.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
#[non_exhaustive]
pub(crate) enum ToServer {
    /// A Sentinel asks whether it runs.
    Ping,
    /// A Sentinel asks for its role.
    Info,
    /// A Sentinel has it pass this on to the others.
    Publish(Epochs),
    /// The winner of this epoch makes it a primary.
    Promote(u64),
    /// A Sentinel makes it a replica of this server.
    ReplicaOf(NodeId),
    /// A replica keeps its link alive, or asks for one.
    Sync(Position),
    /// The answer: the server from which the sender's data comes, which is itself if it is a primary.
    Source(NodeId),
    /// A replica closes its link.
    Unlink,
}

/// Where a replica stands.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub(crate) struct Position {
    /// The history that it has copied: Redis's replication ID.
    pub(in super::super) history: u64,
    pub(in super::super) length: usize,
    pub(in super::super) is_linked: bool,
    /// Whether it is set to copy another replica, so that the primary does not count it.
    pub(in super::super) is_chained: bool,
    /// The last term in which it was a primary.
    pub(in super::super) led: u64,
}

/// What a server knows of its role after a restart.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub(crate) struct ServerRole {
    /// `None` for a primary.
    pub(in super::super) follows: Option<NodeId>,
    /// The last term in which it was a primary. Only checkers and metrics depend on it.
    pub(in super::super) led: u64,
    /// The history of its last snapshot, from which a replica can continue.
    pub(in super::super) saved: u64,
}
