//! Protocol events: common names for state changes such as an election or a commit.
//!
//! Protocols announce them; fault targets (`leader`), triggers, metrics and charts read them. So
//! the kernel works with any protocol.

use crate::values::id::NodeId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A protocol event that a node announces. Terms, views and ballots are all called `term`.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub enum ProtocolEvent {
    /// The node is a candidate in `term`.
    Candidate {
        /// The term of the election.
        term: u64,
    },
    /// The node voted for `candidate` in `term`.
    VoteGranted {
        /// The term of the vote.
        term: u64,
        /// The node that received it.
        candidate: NodeId,
    },
    /// The node has a quorum in `term`.
    QuorumFormed {
        /// The term of the quorum.
        term: u64,
    },
    /// The node is the leader of `term`.
    Leader {
        /// The term it leads.
        term: u64,
    },
    /// The node became a follower in `term`.
    Follower {
        /// The term it follows in.
        term: u64,
    },
    /// The node left the leader of an earlier term and moved to `term`.
    ViewChanged {
        /// The term it moved to.
        term: u64,
    },
    /// The node begins `round`, counted from 1, of a protocol without leaders.
    Round {
        /// The round that begins.
        round: u64,
    },
    /// The node has a prepare certificate for `index` in `term`: no other value can be agreed on
    /// there.
    Prepared {
        /// The term of the certificate.
        term: u64,
        /// The prepared index.
        index: u64,
    },
    /// The node truncated its log from `index` on, because of a conflict.
    Truncated {
        /// The first removed index.
        index: u64,
    },
    /// The node committed all entries up to `index`.
    Committed {
        /// The highest committed index.
        index: u64,
    },
    /// The node completed an agreement that has a fast path.
    Agreed {
        /// Whether it took the fast path.
        is_fast: bool,
    },
    /// A client update changed the node's state to one with this digest.
    Updated {
        /// Equal for nodes that reflect the same updates.
        state: u64,
    },
    /// A message of another node changed the node's state to one with this digest.
    Merged {
        /// Equal for nodes that reflect the same updates.
        state: u64,
    },
    /// The node received data that it already had.
    Redundant {
        /// The size of the redundant data, in bytes.
        bytes: u64,
    },
    /// The node learned new information that is forwarded unchanged, such as a rumour or a new
    /// member. For changes of replicated state see [`Merged`](Self::Merged).
    Learned,
    /// The node began to suspect that `node` has failed.
    Suspected {
        /// The suspected node.
        node: NodeId,
    },
    /// The node restarted after a crash; announced by the kernel for every protocol.
    Recovered,
    /// The node reached a decision.
    Decided,
    /// The node terminated without a decision.
    Undecided,
    /// The node reached a coverage mark of its protocol.
    Marked {
        /// The mark's name.
        name: &'static str,
    },
    /// A machine has sent data to several others at once, as leaders and candidates do.
    Broadcast,
    /// A machine has taken a step on its files that is rare in this run.
    RareWrite,
    /// A machine has written or synced during the start-up of the run.
    EarlyWrite,
    /// A machine has printed a line for which a fault waits.
    Line {
        /// The place of that fault in the schedule.
        fault: u32,
    },
}

/// Protocol event, as used by triggers and tables.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum ProtocolEventKind {
    /// A node is a candidate in an election.
    Candidate,
    /// A node votes for a candidate.
    VoteGranted,
    /// A node has a quorum.
    QuorumFormed,
    /// A node becomes leader.
    Leader,
    /// A node becomes a follower.
    Follower,
    /// A node leaves its leader and moves to a later term or view.
    ViewChanged,
    /// A node begins a round of a protocol without leaders.
    Round,
    /// A node has a prepare certificate.
    Prepared,
    /// A node truncates conflicting entries of its log.
    Truncated,
    /// A node commits.
    Committed,
    /// A node completes an agreement that has a fast path.
    Agreed,
    /// A client update changes a node's state.
    Updated,
    /// A message of another node changes a node's state.
    Merged,
    /// A node receives data that it already has.
    Redundant,
    /// A node learns new information, such as a rumour.
    Learned,
    /// A node begins to suspect another.
    Suspected,
    /// A node restarts after a crash.
    Recovered,
    /// A node reaches a decision.
    Decided,
    /// A node terminates without a decision.
    Undecided,
    /// A node reaches a coverage mark of its protocol.
    Marked,
    /// A machine sends data to several others at once.
    Broadcast,
    /// A machine takes a step on its files that is rare in this run.
    RareWrite,
    /// A machine writes or syncs during the start-up of the run.
    EarlyWrite,
    /// A machine prints a line that the fault's `matches` describes.
    Line,
}

impl ProtocolEvent {
    /// Returns the kind of the event.
    pub const fn kind(self) -> ProtocolEventKind {
        match self {
            Self::Candidate { .. } => ProtocolEventKind::Candidate,
            Self::VoteGranted { .. } => ProtocolEventKind::VoteGranted,
            Self::QuorumFormed { .. } => ProtocolEventKind::QuorumFormed,
            Self::Leader { .. } => ProtocolEventKind::Leader,
            Self::Follower { .. } => ProtocolEventKind::Follower,
            Self::ViewChanged { .. } => ProtocolEventKind::ViewChanged,
            Self::Round { .. } => ProtocolEventKind::Round,
            Self::Prepared { .. } => ProtocolEventKind::Prepared,
            Self::Truncated { .. } => ProtocolEventKind::Truncated,
            Self::Committed { .. } => ProtocolEventKind::Committed,
            Self::Agreed { .. } => ProtocolEventKind::Agreed,
            Self::Updated { .. } => ProtocolEventKind::Updated,
            Self::Merged { .. } => ProtocolEventKind::Merged,
            Self::Redundant { .. } => ProtocolEventKind::Redundant,
            Self::Learned => ProtocolEventKind::Learned,
            Self::Suspected { .. } => ProtocolEventKind::Suspected,
            Self::Recovered => ProtocolEventKind::Recovered,
            Self::Decided => ProtocolEventKind::Decided,
            Self::Undecided => ProtocolEventKind::Undecided,
            Self::Marked { .. } => ProtocolEventKind::Marked,
            Self::Broadcast => ProtocolEventKind::Broadcast,
            Self::RareWrite => ProtocolEventKind::RareWrite,
            Self::EarlyWrite => ProtocolEventKind::EarlyWrite,
            Self::Line { .. } => ProtocolEventKind::Line,
        }
    }
}
