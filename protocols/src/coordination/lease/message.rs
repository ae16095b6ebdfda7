//! The messages between the keeper and its workers, and the records on the keeper's disk.

use sim_core::id::NodeId;
use sim_core::message;
use sim_core::time::{Duration, Time};

use crate::problem::work::{Job, Token};

/// A message. `sent` is a reading of the worker's clock, which the keeper returns unchanged.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
#[non_exhaustive]
pub(crate) enum Message {
    /// The oldest job without a holder.
    Offer(Job),
    /// A free worker asks for a job.
    Claim {
        /// The job that was offered.
        job: Job,
        /// The same in all claims of a worker until it gets a job.
        nonce: u32,
        /// When the claim was sent.
        sent: Time,
    },
    /// The answer to a successful claim.
    Grant {
        /// The job.
        job: Job,
        /// The token of this execution.
        token: Token,
        /// The duration of the work.
        takes: Duration,
        /// The nonce of the claim.
        nonce: u32,
        /// When the claim was sent.
        sent: Time,
    },
    /// The holder asks for another lease; with the time of sending.
    Renew(Token, Time),
    /// The renewal that was sent at this time succeeded.
    Renewed(Token, Time),
    /// The lease had expired.
    Refused(Token),
    /// A write of the holder of a lock.
    Write(Token),
    /// The result of a task, which also ends the lease.
    Finish(Job, Token),
    /// The result was accepted or rejected; with the offer of another job, if one waits.
    Finished(Token, Option<Job>),
    /// A candidate looks at the lock.
    Poll,
}

impl message::Message for Message {
    sim_core::kinds! {
        Self::Offer(_) => "offer",
        Self::Claim { .. } | Self::Poll => "claim",
        Self::Grant { .. } => "grant",
        Self::Renew(..) => "renew",
        Self::Renewed(..) => "renewed",
        Self::Refused(_) => "refused",
        Self::Write(_) => "write",
        Self::Finish(..) => "finish",
        Self::Finished(..) => "finished",
    }
}

/// A change of the keeper's state. Renewals are not written: a restart renews every lease.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
#[non_exhaustive]
pub(crate) enum Record {
    /// A new job, and the duration of its work.
    Queued(Job, Duration),
    /// A new lease.
    Granted {
        /// The job.
        job: Job,
        /// The token of the lease.
        token: Token,
        /// The worker.
        holder: NodeId,
        /// The nonce of its claim.
        nonce: u32,
    },
    /// The first accepted write with a token.
    Wrote(Job, Token),
    /// A lease expired, or its holder finished.
    Released(Token),
}

impl message::Record for Record {
    sim_core::kinds! {
        Self::Queued(..) => "queued",
        Self::Granted { .. } => "granted",
        Self::Wrote(..) => "wrote",
        Self::Released(_) => "released",
    }
}

/// A timer.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
#[non_exhaustive]
pub(crate) enum Timer {
    /// At the keeper: the earliest lease ends.
    Expiry,
    /// An offer or a result is sent again.
    Retransmit,
    /// At a holder: the work is complete.
    Work,
    /// At a holder: a renewal is due.
    Renew,
    /// At a holder: no renewal was confirmed in time.
    Deadline,
    /// At a candidate: a look at the lock is due.
    Poll,
}
