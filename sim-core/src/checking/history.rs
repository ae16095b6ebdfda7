//! History of a run: requests, indications and crashes as the application sees them.
//!
//! Requests and indications are the terms of Cachin, Guerraoui and Rodrigues (2011); *history* is
//! Herlihy and Wing's (1990). Checkers are shown the history and nothing else. Indications of corrupt
//! nodes are left out of it: they are not evidence (but for what a hostile program confesses, see
//! `Problem::is_adversary_ground_truth`).
//!
//! `Q` and `I` are the problem's types of request and indication.

use crate::values::id::{Incarnation, NodeId, OpId};
use crate::values::time::Time;

/// An entry of the history: an event with its time and node.
#[derive(Clone, Debug)]
pub struct Entry<Q, I> {
    /// Simulated time.
    pub at: Time,
    /// The node.
    pub node: NodeId,
    /// The node's incarnation: a restart restarts the application too.
    pub incarnation: Incarnation,
    /// The event.
    pub event: Event<Q, I>,
}

/// An event that the application sees.
#[derive(Clone, Debug)]
// A tag of its own, which each checker reads in one step.
#[repr(u8)]
pub enum Event<Q, I> {
    /// A client made a request at this node; a retry is a request with the same `op`.
    Requested {
        /// The operation.
        op: OpId,
        /// The request.
        request: Q,
        /// Whether it reached a node that was up: `false` also while it is on its way.
        reached: bool,
    },
    /// The node indicated something to its application.
    Indicated {
        /// The operation that the indication answers, if any.
        answers: Option<OpId>,
        /// The indication.
        indication: I,
    },
    /// The client of an operation crashed and no longer waits for the answer.
    Abandoned {
        /// The operation.
        op: OpId,
    },
    /// The node booted, with empty memory and the records on its disk.
    Booted,
    /// The node crashed.
    Crashed,
    /// The adversary corrupted the node; it counts as Byzantine from the start of the run.
    Corrupted,
}
