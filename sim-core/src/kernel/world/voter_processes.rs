//! Voters that are processes of their own, each beside a node.
//!
//! Such a process is a further instance with the identity of its node, so it has that node's place in the network. It
//! shares the faults of their machine. Together the voters are the controller, so a fault that names it hits all of them.

use super::{World, instance_of};
use crate::interface::process::Tcp;
use crate::kernel::node::Node;
use crate::results::detail::{Detail, Lost};
use crate::results::trace::StepKind;
use crate::values::id::{InstanceId, NodeId, NodeSet};
use crate::values::time::Duration;

/// A voter draws from the random stream of its node, from a place on that the node never reaches.
const FIRST_DRAW: u64 = 1 << 48;

impl World<'_> {
    pub(super) fn add_voter_processes(&mut self, machines: &NodeSet) {
        let first = self.nodes.len() as u32;
        for machine in machines.iter() {
            let mut process = Node::new(machine, self.nodes[machine.index()].clock);
            process.drawn = FIRST_DRAW;
            self.nodes.push(process);
        }

        self.common.voters = [first, first + machines.len()];
        self.meets_more = true;
        self.has_connections = !self.setup.faults.is_empty();
    }

    pub(super) fn voter_processes(&self) -> impl Iterator<Item = InstanceId> + use<> {
        let [first, end] = self.common.voters;
        (first..end).map(InstanceId)
    }

    pub(super) fn voter_beside(&self, node: NodeId) -> Option<InstanceId> {
        self.voter_processes().find(|it| self.nodes[it.index()].identity == node)
    }

    /// The node's own process, and then its voter's.
    pub(super) fn processes_on(&self, node: NodeId) -> impl Iterator<Item = InstanceId> + use<> {
        [instance_of(node)].into_iter().chain(self.voter_beside(node))
    }

    pub(super) fn connection_of_voters(&self) -> Option<Tcp> {
        self.seats.as_ref()?.voters.processes
    }

    /// Gives each voter the state that the faults of its machine and of the controller call for.
    pub(super) fn review_voter_processes(&mut self) {
        let Some(controller) = self.controller() else { return };
        for voter in self.voter_processes() {
            let machine = self.nodes[voter.index()].identity;
            let outlives = self.seats.as_ref().is_some_and(|it| self.outlives(&it.voters, machine));
            let runs = (self.up.contains(machine) || outlives) && self.up.contains(controller);

            self.share_faults(voter, [machine, controller]);
            match (self.nodes[voter.index()].is_up(), runs) {
                (true, false) => self.end_voter(voter),
                (false, true) => {
                    self.nodes[voter.index()].incarnation += 1;
                    self.boot(voter);
                }
                // A pause may have ended.
                (true, true) => self.work(voter, true),
                (false, false) => {}
            }
        }
    }

    fn share_faults(&mut self, voter: InstanceId, owners @ [machine, _]: [NodeId; 2]) {
        let (mut pauses, mut work) = (0, Duration::ZERO);
        for faults in owners.iter().filter_map(|it| self.nodes[it.index()].faults.as_ref()) {
            pauses += faults.pauses;
            work = work + faults.work;
        }
        let machine = &self.nodes[machine.index()];
        let (clock, sway) = (machine.clock, machine.sway.clone());

        let process = &mut self.nodes[voter.index()];
        (process.clock, process.sway) = (clock, sway);
        let faults = process.node_faults();
        (faults.pauses, faults.work) = (pauses, work);
    }

    fn end_voter(&mut self, voter: InstanceId) {
        self.step(StepKind::Lose, Some(voter), || Detail::Lost(Lost::Voter));
        self.queue.retain_timers(|(instance, _)| *instance != voter);
        self.close_connections_of(|sender| sender == voter);
        self.end_process(voter);

        let process = &mut self.nodes[voter.index()];
        let bits = self.disk_key.at(voter.0.into(), u64::MAX, process.incarnation.into());
        process.disk.crash(&self.disks, None, bits);
    }
}
