//! A client's search through its list of addresses, as in `discover_master` of redis-py and in libpq.
//!
//! It asks one at a time, so each silent machine on the way costs a whole timeout.

use sim_core::id::NodeId;
use sim_core::rng::Random as _;

use super::super::Context;
use super::informants;

#[derive(Clone, Debug, Hash)]
pub(super) struct Scan {
    list: Vec<NodeId>,
    /// How many of them were asked in this search.
    asked: usize,
}

impl Scan {
    /// The order of a user's list has nothing to do with the roles.
    pub(super) fn new(ctx: &mut Context<'_>) -> Self {
        let mut list = Vec::from_iter(informants(ctx).iter());
        ctx.random().shuffle(&mut list);
        Self { list, asked: 0 }
    }

    /// Returns whom to ask now; `None` at the end of the list, after which a new search begins.
    pub(super) fn advance(&mut self) -> Option<NodeId> {
        let next = self.list.get(self.asked).copied();
        self.asked = if next.is_some() { self.asked + 1 } else { 0 };
        next
    }

    /// Ends the search. redis-py will ask the same Sentinel first, and so can stay with one that is cut off.
    pub(super) fn succeed(&mut self, ctx: &Context<'_>) {
        if ctx.config().has_sentinels() {
            self.list.swap(0, self.asked - 1);
        }
        self.asked = 0;
    }
}
