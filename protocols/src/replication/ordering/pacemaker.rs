//! The pacemaker: who leads each view, and how long a replica waits for it.
//!
//! Leaders take turns in the order of their numbers. With reputation, the committed chain decides who is passed over, as
//! in Cohen and others, "Be Aware of Your Leaders" (FC 2022): a gap in its views shows whose turns have failed, and its
//! certificates show who votes again. Replicas that have committed the same blocks therefore agree on the leaders. Where
//! they do not, views fail, but safety never depends on who leads.

use std::collections::VecDeque;

use sim_core::id::{Cluster, NodeId, NodeSet};
use sim_core::pacing::Pacing;
use sim_core::time::Duration;

use crate::replication::pbft::certificates;

/// A block changes the leaders only after so many views, by which all replicas have usually committed it.
const LAG: u64 = 4;

/// The pacemaker of one replica.
#[derive(Clone, Debug, Hash)]
pub struct Pacemaker {
    pacing: Pacing,
    cluster: Cluster,
    /// The views that have failed since the last commit.
    failures: u32,
    /// The view of the last committed block.
    committed: u64,
    /// From each of these views on, these replicas are passed over; the one that failed first comes first.
    excluded: VecDeque<(u64, Vec<NodeId>)>,
}

impl Pacemaker {
    pub(crate) const fn new(pacing: Pacing, cluster: Cluster) -> Self {
        Self { pacing, cluster, failures: 0, committed: 0, excluded: VecDeque::new() }
    }

    /// Returns the leader of a view.
    pub fn leader(&self, view: u64) -> NodeId {
        let (turn, nodes) = (self.turn(view), u64::from(self.cluster.n));
        let owner = self.owner(turn);

        // After a whole rotation without a commit, replicas may disagree on the reputation.
        let is_stale = turn > self.turn(self.committed + LAG) + nodes;
        match self.excluded.iter().rfind(|(from, _)| *from <= view) {
            Some((_, excluded)) if excluded.contains(&owner) && !is_stale => {
                let active =
                    Vec::from_iter(self.cluster.nodes().filter(|it| !excluded.contains(it)));
                active[(turn / nodes + u64::from(owner.0)) as usize % active.len()]
            }
            _ => owner,
        }
    }

    /// Returns the last of the views that the leader of `view` has in a row. A timeout gives up all of them.
    pub fn end_of_turn(&self, view: u64) -> u64 {
        (self.turn(view) + 1) * u64::from(self.pacing.leader_views) - 1
    }

    /// Returns how long to wait in a view that begins now.
    pub fn timeout(&self) -> Duration {
        self.pacing.timeout_after(self.failures)
    }

    /// Notes that a quorum has given up a view.
    pub const fn fail(&mut self) {
        self.failures += 1;
    }

    /// Notes that a block is decided, so that the timeout is short again.
    pub const fn succeed(&mut self) {
        self.failures = 0;
    }

    /// Notes the next committed block: its view, and the voters in the certificate that it carries. A
    /// [`BlockTree`](super::BlockTree) does this for you.
    pub fn commit(&mut self, view: u64, voters: impl FnOnce() -> NodeSet) {
        let before = std::mem::replace(&mut self.committed, view);
        if !self.pacing.has_reputation {
            return;
        }

        let last = self.excluded.back().map_or(&[][..], |(_, excluded)| excluded);
        let voters = voters();
        let mut excluded = Vec::from_iter(last.iter().copied().filter(|it| !voters.contains(*it)));
        if view > before + 1 {
            // The first missing block is not the fault of its leader if the next one has lost its votes.
            let first = (before + 1 + u64::from(self.pacing.relays_votes)).min(view - 1);
            for turn in (self.turn(first)..=self.turn(view - 1)).take(self.cluster.n as usize) {
                if !excluded.contains(&self.owner(turn)) {
                    excluded.push(self.owner(turn));
                }
            }
        }

        // Otherwise an adversary that delays messages could leave only its own replicas.
        let most = certificates::liars(self.cluster) as usize;
        excluded.drain(..excluded.len().saturating_sub(most));
        if excluded != last {
            self.excluded.push_back((self.end_of_turn(view + LAG) + 1, excluded));
        }
        while self.excluded.get(1).is_some_and(|(from, _)| *from <= view) {
            self.excluded.pop_front();
        }
    }

    /// Whether the leader of a view follows from its number alone.
    pub(crate) const fn is_fixed(&self) -> bool {
        !self.pacing.has_reputation
    }

    pub(crate) fn turn(&self, view: u64) -> u64 {
        view / u64::from(self.pacing.leader_views)
    }

    fn owner(&self, turn: u64) -> NodeId {
        NodeId((turn % u64::from(self.cluster.n)) as u32)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failed_leader_is_passed_over_until_it_votes_or_commits_end() {
        let mut pacing = Pacing::USUAL.with_relayed_votes();
        pacing.has_reputation = true;
        let mut pacemaker = Pacemaker::new(pacing, Cluster { n: 4 });
        let voters = |all: [u32; 3]| move || NodeSet::from_iter(all.map(NodeId));

        // n3 loses the votes of view 2, and its own view.
        pacemaker.commit(1, NodeSet::default);
        pacemaker.commit(4, voters([0, 1, 2]));
        assert_eq!([7, 10, 11, 15].map(|view| pacemaker.leader(view).0), [3, 2, 2, 3]);

        (5..=8).for_each(|view| pacemaker.commit(view, voters([0, 1, 2])));
        assert_eq!(pacemaker.leader(15), NodeId(0));
        pacemaker.commit(9, voters([1, 2, 3]));
        assert_eq!([11, 15].map(|view| pacemaker.leader(view).0), [2, 3]);
    }
}
