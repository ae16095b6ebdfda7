//! The voters of a controller that share their machines with the nodes.

use crate::interface::process::Tcp;
use crate::values::id::{NodeId, NodeSet};
use crate::values::time::Duration;

/// Where the members of a [controller](crate::protocol::Traits::has_controller) stand.
///
/// Unless they are [processes](Self::as_processes), the controller acts for all of them.
/// The kernel follows the faults of these machines, lets only those reach the
/// controller who reach its quorum, and tells it of each [`VoterChange`].
#[derive(Clone, Debug)]
pub struct Voters {
    pub(crate) nodes: NodeSet,
    pub(crate) quorum: u32,
    pub(crate) first_leader: Option<NodeId>,
    pub(crate) is_only_for_failover: bool,
    pub(crate) share_processes: bool,
    /// The connections of voters that are processes.
    pub(crate) processes: Option<Tcp>,
}

impl Voters {
    /// Returns one voter beside each of these nodes. They need a majority, or `quorum` if that is more. Without a
    /// `first_leader`, the seed chooses one.
    pub fn new(nodes: NodeSet, quorum: u32, first_leader: Option<NodeId>) -> Self {
        Self {
            quorum: quorum.max(nodes.len() / 2 + 1),
            nodes,
            first_leader,
            is_only_for_failover: false,
            share_processes: false,
            processes: None,
        }
    }

    /// Returns the same voters for a primary that serves its clients without them.
    #[must_use]
    pub fn only_for_failover(self) -> Self {
        Self { is_only_for_failover: true, ..self }
    }

    /// Returns the same voters as parts of their nodes' processes, so that a kill or a stop ends both.
    #[must_use]
    pub fn in_the_same_process(self) -> Self {
        Self { share_processes: true, ..self }
    }

    /// Returns the same voters as second processes on their machines, each with its own state, timers and disk.
    ///
    /// Such a process has the identity of its node, and [knows](crate::protocol::Context::is_voter) what it is. It gets the
    /// messages that are [meant for it](crate::protocol::Description::is_for_voter). It closes a connection after a silence of
    /// `timeout`, and gives each attempt to dial `dial_timeout`, which must be above zero.
    #[must_use]
    pub fn as_processes(self, timeout: Duration, dial_timeout: Duration) -> Self {
        assert!(!dial_timeout.is_zero(), "no attempt to dial could succeed");
        Self {
            processes: Some(Tcp { timeout: timeout.min(Tcp::LINUX.timeout), dial_timeout }),
            ..self
        }
    }
}

/// What a fault, or its end, means for a controller.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
#[non_exhaustive]
pub enum VoterChange {
    /// No voter reaches a quorum.
    NoQuorum,
    /// There is a quorum, but it has lost its leader or has only just formed.
    Election,
}
