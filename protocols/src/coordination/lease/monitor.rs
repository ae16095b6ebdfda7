//! The invariant of holders with a deadline.

use sim_core::checker::{Monitor, Violation};
use sim_core::digest::Digest;
use sim_core::id::{Incarnation, NodeId, NodeSet};
use sim_core::map::SortedMap;

use super::worker::Worker;
use super::{Lease, Role};
use crate::problem::work::Token;

/// After each of its steps, a worker with a deadline holds only a lease that has not expired at the keeper. This is
/// what remains of mutual exclusion if workers can pause: a paused one takes no step.
pub(crate) const HELD_WITHIN_LEASE: &str = "held_within_lease";

/// Checks [`HELD_WITHIN_LEASE`].
#[derive(Debug)]
pub(crate) struct Leases {
    with_deadline: NodeSet,
    /// The leases that the keeper had after its last step.
    live: Vec<Token>,
    /// Its last token then. Later grants are unknown if it has become Byzantine.
    last: Token,
    /// The execution and the step in which each worker was last seen. The kernel also shows a node that has not acted,
    /// as when a fault of its disk ends.
    seen: SortedMap<NodeId, (Token, u64)>,
}

impl Leases {
    pub(super) fn new(with_deadline: NodeSet) -> Self {
        Self { with_deadline, live: Vec::new(), last: 0, seen: SortedMap::new() }
    }

    fn has_ended(&self, token: Token) -> bool {
        token <= self.last && self.live.binary_search(&token).is_err()
    }
}

impl Monitor<Lease> for Leases {
    const INVARIANTS: &'static [&'static str] = &[HELD_WITHIN_LEASE];

    fn observe(&mut self, node: NodeId, _: Incarnation, state: &Lease) -> Option<Violation> {
        match &state.0 {
            Role::Keeper(keeper) => {
                self.last = keeper.last_token();
                self.live.clear();
                self.live.extend(keeper.live_tokens());
                None
            }
            Role::Worker(Worker::Holding(held)) if self.with_deadline.contains(node) => {
                let (job, token) = (held.job, held.token);
                let has_acted =
                    self.seen.insert(node, (token, held.steps)) != Some((token, held.steps));
                (has_acted && self.has_ended(token)).then(|| Violation {
                    property: HELD_WITHIN_LEASE,
                    witness: format!(
                        "{node} still holds {job} with token {token}, whose lease has expired"
                    ),
                })
            }
            Role::Worker(_) => None,
        }
    }

    fn digest(&self) -> u64 {
        Digest::of(&(&self.live, self.last))
    }
}
