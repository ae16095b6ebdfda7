//! How long an outage of some group of requests can be at most.
//!
//! To follow every group costs as much as a tenth of a run of Raft. After a plain failover no group has an outage of
//! its own, and one pass over the requests shows that.

use crate::checking::service::outages::{Fate, Wait};
use crate::kernel::client_places::Place;
use crate::kernel::clients::{Kind, Recorded};
use crate::values::time::{Duration, Time};

/// The bound that allows any outage.
pub(super) const UNBOUNDED: Duration = Duration::from_nanos(u64::MAX);

/// Reads requests in the order of their starts.
///
/// A new answer ends the outage of its group. Unless requests fail, an outage therefore consists of overlapping waits
/// that ended in another way, and of one more wait.
#[derive(Default)]
pub(super) struct OutageBound {
    has_failures: bool,
    /// What decides the groups of the first request.
    first: Option<(Kind, Place, Option<usize>)>,
    has_several_groups: bool,
    /// The latest period that is covered by waits which ended without a new answer.
    stalled: [Time; 2],
    longest: Duration,
}

impl OutageBound {
    /// For requests that form several groups however alike they are, if `has_several_groups`.
    pub(super) fn new(has_several_groups: bool) -> Self {
        Self { has_several_groups, ..Self::default() }
    }

    pub(super) fn add(&mut self, request: &Recorded, end: Time) {
        let Wait { asked, over, fate, unanswered_attempts, .. } = request.wait;
        self.has_failures |=
            request.left != over || fate == Fate::Failed && unanswered_attempts > 0;

        let group = (request.kind, request.place, request.region);
        self.has_several_groups |= *self.first.get_or_insert(group) != group;

        let [stalled_from, stalled_to] = self.stalled;
        let from = if asked <= stalled_to { stalled_from } else { asked };
        let to = over.unwrap_or(end);
        self.longest = self.longest.max(to.since(from));
        if fate != Fate::Answered {
            self.stalled = [from, to.max(stalled_to)];
        }
    }

    /// No group has a longer outage that all requests together do not have.
    pub(super) const fn length(&self) -> Duration {
        match (self.has_failures, self.has_several_groups) {
            // An outage with failures also covers pauses in which nobody waits.
            (true, _) => UNBOUNDED,
            (false, true) => self.longest,
            (false, false) => Duration::ZERO,
        }
    }
}
