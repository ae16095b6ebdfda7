//! The messages, records and timers of primary-backup replication.

use sim_core::id::{NodeId, NodeSet, OpId};
use sim_core::message;
use sim_core::time::Time;

use super::eligible::Eligible;
use super::sentinel::message::{Epochs, ServerRole, ToSentinel, ToServer};
use crate::problem::kv::{Request, Response};

/// A random number that tells one process of a replica from its earlier ones.
pub(super) type Life = u32;

/// The size of an entry without its payload.
pub(super) const ENTRY_BYTES: u32 = 24;

/// What the controller stores.
#[derive(Clone, PartialEq, Eq, Debug, Default, Hash)]
pub(crate) struct View {
    /// Rises with every change of the primary or of its life, so that an epoch has one log.
    pub(super) epoch: u64,
    pub(super) primary: Option<NodeId>,
    pub(super) in_sync: NodeSet,
    /// The replicas whose sessions have ended.
    pub(super) fenced: NodeSet,
    /// The process that was appointed.
    pub(super) life: Option<Life>,
    /// Rises with every change.
    pub(super) version: u64,
}

/// An entry of the log.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub(crate) struct Entry {
    pub(super) epoch: u64,
    pub(super) op: OpId,
    pub(super) request: Request,
}

/// A replica's sign of life.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub(crate) struct Heartbeat {
    /// The epoch that it knows.
    pub(super) epoch: u64,
    /// The epoch of its last entry, and the length of its log.
    pub(super) end: (u64, usize),
    pub(super) life: Life,
    /// By its own clock.
    pub(super) sent: Time,
}

/// Entries for a backup; without any, a request for its progress.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub(crate) struct Append {
    pub(super) epoch: u64,
    /// The number of entries before these.
    pub(super) after: usize,
    pub(super) watermark: usize,
    pub(super) entries: Vec<Entry>,
}

/// How much of the primary's log a backup has.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub(crate) struct Progress {
    pub(super) epoch: u64,
    /// The entries that it acknowledges.
    pub(super) stored: usize,
    /// The length of its log, if it needs all that follows.
    pub(super) wants: Option<usize>,
}

/// A message.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
#[non_exhaustive]
pub(crate) enum Message {
    /// A request, with the epoch that its client knows.
    Request(OpId, Request, u64),
    /// Its result.
    Reply(OpId, Response),
    /// A client asks for the primary.
    Lookup,
    /// The latest epoch that the sender knows, and its primary.
    Primary(u64, NodeId),
    /// The receiver of a request is not the primary.
    NotPrimary,
    /// From a replica to the controller.
    Heartbeat(Heartbeat),
    /// From the controller: after a change, or with the heartbeat that it confirms.
    View(View, Option<Heartbeat>),
    /// The primary wants another in-sync set, if the view still has this version.
    Change(u64, NodeSet),
    /// A replica ends the session of this life.
    Leave(u32),
    /// A backup asks the primary of this epoch where their logs differ.
    Hello(u64),
    /// The primary's epoch, and each epoch of its log with the number of entries before it.
    Epochs(u64, Vec<(u64, usize)>),
    /// From the primary to a backup.
    Append(Append),
    /// The backup's answer.
    Progress(Progress),
    /// The primary has too few backups for this write.
    Rejected(OpId),
    /// A client opens a connection.
    Connect,
    /// Its receiver accepts it.
    Connected,
    /// The receiver of a lookup knows of no primary.
    NoPrimary,
    /// The primary of this epoch has lost the controller, and asks whether it may stay.
    Failsafe(u64),
    /// The replica agrees.
    Accepted(u64),
    /// A replica has agreed, so it will not replace this primary for another session.
    Sustain(NodeId),
    /// For the Sentinel beside the receiver.
    ToSentinel(ToSentinel),
    /// For a replica that Sentinels manage.
    ToServer(ToServer),
}

pub(super) const fn is_read(request: Request) -> bool {
    matches!(request, Request::Get { .. })
}

impl Message {
    pub(super) fn payloads(&self) -> usize {
        match self {
            Self::Request(_, request, _) => usize::from(!is_read(*request)),
            Self::Reply(_, response) => response.payloads(),
            Self::Append(append) => {
                append.entries.iter().filter(|entry| !is_read(entry.request)).count()
            }
            _ => 0,
        }
    }
}

impl message::Message for Message {
    sim_core::kinds! {
        Self::Request(..) => "request",
        Self::Reply(..) | Self::Rejected(_) => "reply",
        Self::Lookup | Self::Connect | Self::ToSentinel(ToSentinel::Lookup) => "lookup",
        Self::Primary(..) | Self::Connected => "primary",
        Self::NotPrimary | Self::NoPrimary => "not-primary",
        Self::Heartbeat(_) | Self::Failsafe(_) | Self::Accepted(_) | Self::Sustain(_)
        | Self::ToServer(ToServer::Ping | ToServer::Info) | Self::ToSentinel(ToSentinel::Pong | ToSentinel::Info(_)) => "heartbeat",
        Self::View(..) | Self::ToSentinel(ToSentinel::Hello(_))
        | Self::ToServer(ToServer::Publish(_) | ToServer::Promote(_) | ToServer::ReplicaOf(_)) => "view",
        Self::Change(..) | Self::ToSentinel(ToSentinel::IsDown(..) | ToSentinel::Opinion(..)) => "change",
        Self::Leave(_) | Self::ToSentinel(ToSentinel::Failover) | Self::ToServer(ToServer::Unlink) => "leave",
        Self::Hello(_) | Self::ToServer(ToServer::Sync(_) | ToServer::Source(_)) => "hello",
        Self::Epochs(..) => "epochs",
        Self::Append(_) => "append",
        Self::Progress(_) => "progress",
    }

    fn bytes(&self) -> u32 {
        40 + match self {
            Self::Append(append) => ENTRY_BYTES * append.entries.len() as u32,
            Self::Epochs(_, starts) => 16 * starts.len() as u32,
            _ => 0,
        }
    }
}

/// A record on a disk.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
#[non_exhaustive]
pub(crate) enum Record {
    /// The controller's view.
    View(Box<View>),
    /// An entry that replaces all after so many others, and the high watermark at that time.
    Entry(usize, Entry, usize),
    /// The log has this length, and a power failure takes none of it.
    Flushed(usize),
    /// The controller's view, with the replicas outside of its in-sync set that may be promoted.
    Eligible(Box<(View, Eligible)>),
    /// The configuration file of a Sentinel.
    Sentinel(Box<Epochs>),
    /// That of a replica which Sentinels manage.
    Role(Box<ServerRole>),
}

impl message::Record for Record {
    sim_core::kinds! {
        Self::View(_) | Self::Eligible(_) | Self::Sentinel(_) | Self::Role(_) => "view",
        Self::Entry(..) => "entry",
        Self::Flushed(_) => "flushed",
    }
}

/// A timer.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
#[non_exhaustive]
pub(crate) enum Timer {
    /// At a replica: a heartbeat is due.
    Heartbeat,
    /// A heartbeat or a lookup is repeated.
    Retry,
    /// At a replica: a sync in the background is due.
    Flush,
    /// At a replica that is stopped: it waits no longer for its backups.
    Exit,
    /// At the primary: it asks silent backups for their progress.
    Probe,
    /// At the primary: it revises the in-sync set.
    Lag,
    /// At the primary: no heartbeat was confirmed in time.
    GiveUp,
    /// At the controller: the session of a replica ends.
    Session(NodeId),
    /// At the controller: a promotion is complete.
    Promotion,
    /// At the controller: it waits no longer for the replicas' logs.
    Poll,
    /// At a client: a periodic lookup is due.
    Lookup,
    /// At the controller: its voters have a new leader.
    Elected,
    /// At the primary: entries leave for the asynchronous backups.
    Ship,
    /// At a client: an answer or a connection may be overdue.
    Timeout,
    /// At a client: its pause after a failure is over.
    Reconnect,
    /// At a primary without the controller: it waits no longer for the replicas.
    Failsafe,
    /// At a primary: it serves the backups that need a full copy.
    FullCopy,
    /// At a Sentinel or its replica: its periodic work is due.
    Tick,
    /// At a replica that has restarted: its log is replayed.
    Replayed,
    /// At such a replica: it holds its session no longer.
    ReplayTimeout,
}
