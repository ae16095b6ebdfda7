//! The machines of a controller's voters: whether they have a quorum, who leads it, and who can reach it.

use super::{World, instance_of};
use crate::interface::erased::Input;
use crate::interface::quorum_group::{QuorumGroup, Shortfall};
use crate::interface::voters::{VoterChange, Voters};
use crate::results::detail::Detail;
use crate::results::trace::StepKind;
use crate::values::id::{NodeId, NodeSet};
use crate::values::rng::Random as _;

/// The voters in one run.
#[derive(Clone)]
pub(super) struct Seats {
    pub(super) voters: Voters,
    /// `None` while there is no quorum.
    leader: Option<NodeId>,
}

impl World<'_> {
    pub(super) fn seat_voters(&mut self) {
        if let Some(voters) = self.protocol.voters() {
            let leader = voters.first_leader.or_else(|| self.draw_voter(&voters.nodes));
            if voters.processes.is_some() {
                self.add_voter_processes(&voters.nodes);
            }
            self.seats = Some(Box::new(Seats { voters, leader }));
        }
    }

    fn draw_voter(&self, among: &NodeSet) -> Option<NodeId> {
        let place = self.nemesis.voter_draw(self.now).below(among.len().max(1).into());
        among.iter().nth(place as usize)
    }

    /// Puts the controller on the side of a partition that has most voters, unless the fault isolates it by name.
    pub(super) fn side_with_voters(&mut self, active: usize, groups: &mut [u32]) {
        let (Some(seats), Some((own, of_nodes))) = (&self.seats, groups.split_last_mut()) else {
            return;
        };
        if of_nodes.contains(own) {
            let sides: Vec<u32> =
                seats.voters.nodes.iter().map(|node| of_nodes[node.index()]).collect();
            let votes = |side: &u32| sides.iter().filter(|other| *other == side).count();
            *own = sides.iter().copied().max_by_key(votes).unwrap_or(*own);
            // Voters send no messages here, so the cut of a witness would seem to have no effect.
            self.nemesis.active_faults[active].record.changed += (sides.len() - votes(own)) as u64;
        }
    }

    /// Finds the quorum after a fault has begun or ended, and tells the controller if it has lost its leader.
    pub(super) fn review_voters(&mut self) {
        let (Some(controller), Some(mut seats)) = (self.controller(), self.seats.take()) else {
            return;
        };

        let (idle, dead_links) =
            (self.idle_nodes(&|active| !active.over), self.dead_links(&|_| true));
        let runs = |node: &NodeId| {
            (self.up.contains(*node) || self.outlives(&seats.voters, *node))
                && !idle.contains(*node)
        };
        let running: NodeSet = seats.voters.nodes.iter().filter(runs).collect();
        let followers = |leader: NodeId| -> NodeSet {
            let is_dead =
                |node| dead_links.iter().any(|it| it.stop(node, leader) || it.stop(leader, node));
            running
                .iter()
                .filter(|node| *node == leader || self.are_linked(leader, *node) && !is_dead(*node))
                .collect()
        };
        let electable: NodeSet =
            running.iter().filter(|node| followers(*node).len() >= seats.voters.quorum).collect();

        let leader = seats
            .leader
            .filter(|node| electable.contains(*node))
            .or_else(|| self.draw_voter(&electable));
        self.network.quorum = leader.map(followers).unwrap_or_default();
        let before = std::mem::replace(&mut seats.leader, leader);
        let are_processes = seats.voters.processes.is_some();
        self.seats = Some(seats);

        // Processes elect their own leaders. Their quorum here only says whether clients are owed answers.
        let is_changed =
            if are_processes { before.is_some() != leader.is_some() } else { before != leader };
        if is_changed {
            self.step(StepKind::Fault, None, || match leader {
                Some(_) if are_processes => Detail::Quorum(true),
                Some(node) => Detail::Elected(node),
                None => Detail::Quorum(false),
            });
        }
        if are_processes {
            return self.review_voter_processes();
        }
        // A controller that has just restarted must also learn that there is still no quorum.
        if (is_changed || leader.is_none()) && self.up.contains(controller) {
            let change = leader.map_or(VoterChange::NoQuorum, |_| VoterChange::Election);
            self.submit(instance_of(controller), Input::Voters(change));
        }
    }

    /// Whether a node is down while its voter runs. One with a process of its own outlives a kill, but no fault of
    /// their machine.
    pub(super) fn outlives(&self, voters: &Voters, node: NodeId) -> bool {
        !voters.share_processes && self.is_refusing(node)
    }

    /// Whether the primary is among these nodes, and needs no voters to serve with them. That counts only while no quorum
    /// of voters can replace it.
    pub(super) fn serves_without_voters(&self, nodes: &NodeSet) -> bool {
        let is_unopposed = self
            .seats
            .as_ref()
            .is_some_and(|it| it.voters.is_only_for_failover && it.leader.is_none());
        if !is_unopposed || !self.ledger.claimants().any(|primary| nodes.contains(primary)) {
            return false;
        }
        let in_use: NodeSet = nodes.iter().chain(self.controller()).collect();
        self.quorum_groups(&in_use).into_iter().all(|group| group.shortfall(&in_use).is_none())
    }

    /// What the voters lack of their quorum, if only these nodes are in use.
    pub(super) fn shortfall_of_voters(&self, in_use: &NodeSet) -> Option<Shortfall> {
        let voters @ Voters { nodes, quorum, .. } = &self.seats.as_ref()?.voters;
        let runs = |node: &NodeId| in_use.contains(*node) || self.outlives(voters, *node);
        let machines = nodes.iter().filter(runs).collect();
        QuorumGroup::new("voters", nodes.clone(), *quorum).shortfall(&machines)
    }
}
