//! Which voter leads the controller in the cases of a review.
//!
//! A failure that takes the leading voter costs an election, so a review tries each failure with and without that. A
//! saved review lists these cases, but takes its voters from the server's file that it extends. Where the voters have
//! changed since, by an edit or by a release that reads more of that file, the cases are chosen anew.

use sim_core::fault::Fault;
use sim_core::id::NodeId;

use crate::base::key;
use crate::load::point::Point;
use crate::systems::runs::resolve;

pub(crate) const LEADING_VOTER: &str = key::LEADING_VOTER.path;

/// What the label of a case ends with, before the name of its leading voter.
pub(crate) const IN_LABEL: &str = ", leading voter ";

/// One voter among the nodes that are `hit`, and one among the others.
#[derive(Clone, Copy)]
pub(crate) struct Choices {
    pub(crate) hit: Option<NodeId>,
    pub(crate) spared: Option<NodeId>,
}

impl Choices {
    pub(crate) fn of(point: &Point, hit: &[NodeId]) -> Self {
        let voters = point.voters();
        Self {
            hit: voters.iter().copied().find(|voter| hit.contains(voter)),
            spared: voters.iter().copied().find(|voter| !hit.contains(voter)),
        }
    }

    /// Both, if the outcome depends on the choice and the point leaves it open. Monitors have no standing leader.
    pub(crate) fn both(self, point: &Point) -> Option<[NodeId; 2]> {
        let both = [self.hit?, self.spared?];
        let has_monitors = point.get(key::MANAGED_BY).is_some_and(|it| it == "monitors");
        let is_open = point.get(key::LEADING_VOTER).is_none() && !has_monitors;
        is_open.then_some(both)
    }
}

/// The nodes that the failure of a case takes or cuts off.
pub(crate) fn hit_in(point: &Point) -> Vec<NodeId> {
    let targets = match point.simulation.setup().faults.first().map(|spec| &spec.fault) {
        Some(Fault::Partition { groups }) => groups.first().map(|side| side.0.clone()),
        fault => fault.map(Fault::targets),
    };
    resolve(point.simulation.as_ref(), &targets.unwrap_or_default()).0
}
