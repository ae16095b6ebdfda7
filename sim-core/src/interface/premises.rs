//! Premises: what guarantees assume of clocks, requests and links, beside the faults.

use crate::values::time::Duration;

/// What the guarantees of a protocol assume of clocks and requests; by default nothing.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Premises {
    /// For safety: maximum difference between the wall clocks of two nodes.
    pub clock_offset: Option<Duration>,
    /// For safety: time by which each node has its request. A node that gets it later, or none, counts among
    /// the Byzantine ones, as the others hear nothing of it.
    pub asked_within: Option<Duration>,
    /// For liveness: whether each node gets a request. A node without one counts among the faulty ones, since
    /// the others wait for its part.
    pub all_asked: bool,
    /// For liveness: whether no message is lost and no node crashes, since nothing is sent twice.
    pub reliable: bool,
    /// For all: whether each link delivers in the order of sending, as `network.fifo` makes it.
    pub in_order: bool,
    /// For all: whether no node restarts, since it loses all that it knew.
    pub no_restarts: bool,
}

impl Premises {
    /// Those of rounds that end by the clock: a request that comes later than a tenth of the first one leaves too
    /// little time for a message that takes as long as it may.
    pub fn in_rounds(round: Duration) -> Self {
        Self { asked_within: Some(Duration::from_nanos(round.as_nanos() / 10)), ..Self::default() }
    }
}
