//! Processes that are killed or stopped: the shutdown, and the connections that are refused afterwards.

use super::{Occurrence, World, instance_of};
use crate::interface::erased::Input;
use crate::results::detail::{Detail, Lost};
use crate::results::injected::{Effect, Injected};
use crate::results::trace::StepKind;
use crate::values::id::{InstanceId, NodeId, NodeSet, OpId};
use crate::values::time::Duration;

/// How long a shutdown may take until the process is killed: the default grace period of Kubernetes.
const GRACE: Duration = Duration::from_secs(30);

impl World<'_> {
    /// Asks a node to shut down.
    pub(super) fn stop(&mut self, active: usize, node: NodeId) {
        if self.ledger.leads(node) && self.ledger.leader() == Some(node) {
            self.ledger.lose_leader(self.now, node);
        }
        self.nemesis.active_faults[active].held.insert(node);
        self.nodes[node.index()].node_faults().shutdown = Some((active, false));
        self.submit(instance_of(node), Input::Stop);
        self.leave(node);
    }

    /// The same for all that the fault `stop` holds. It may have no end, so they get a grace period.
    pub(super) fn stop_within_grace(&mut self, active: usize) {
        for node in self.nemesis.active_faults[active].held.clone().iter() {
            self.stop(active, node);
            if self.nodes[node.index()].is_up() {
                self.after(GRACE, Occurrence::Churn { active, node, turn: 0 });
            }
        }
    }

    /// A node has completed its shutdown. It goes down once its handler's effects are performed.
    pub(super) fn note_exit(&mut self, instance: InstanceId) {
        let faults = self.nodes[instance.index()].faults.as_mut();
        if let Some((_, is_ready)) = faults.and_then(|faults| faults.shutdown.as_mut()) {
            *is_ready = true;
        }
    }

    /// Takes a node down that is ready to exit.
    pub(super) fn exit_if_ready(&mut self, instance: InstanceId) {
        let node = &self.nodes[instance.index()];
        if let Some((active, true)) = node.faults.as_ref().and_then(|faults| faults.shutdown) {
            self.end_shutdown(active, node.identity);
        }
    }

    /// Takes a node down if it is still shutting down for this fault.
    pub(super) fn end_shutdown(&mut self, active: usize, node: NodeId) {
        let shutdown = self.nodes[node.index()].faults.as_ref().and_then(|faults| faults.shutdown);
        if shutdown.is_some_and(|(cause, _)| cause == active) {
            let nodes = NodeSet::from_iter([node]);
            self.show_to_monitor(instance_of(node));
            self.step(StepKind::Fault, None, || {
                Detail::Fault(Injected::on("exit", Effect::Down, nodes.clone()))
            });
            self.crash(&nodes, active);
        }
    }

    /// Resets the connections of processes that have just ended.
    pub(super) fn reset_connections(&mut self, gone: &NodeSet) {
        for node in gone.iter() {
            self.nodes[node.index()].node_faults().is_refusing = true;
            for peer in self.setup.cluster().nodes() {
                self.refuse_message(node, peer);
            }
            if self.facts.clients_keep_connections {
                for client in Vec::from_iter(self.clients.ids()) {
                    self.refuse_message(node, self.common.cluster.node_of(client));
                }
            }
        }
        let waiting = self.clients.requests(false).filter(|request| !request.is_answered);
        for request in waiting.filter(|request| gone.contains(request.node)).collect::<Vec<_>>() {
            self.refuse_request(request.node, request.op);
        }
    }

    pub(super) fn is_refusing(&self, node: NodeId) -> bool {
        self.nodes[node.index()].faults.as_ref().is_some_and(|faults| faults.is_refusing)
    }

    /// Tells `peer` that `node` refuses connections, if that is so and the news can reach it.
    #[cold]
    pub(super) fn refuse_message(&mut self, node: NodeId, peer: NodeId) {
        if !self.is_refusing(node) || node != peer && self.is_broken((node, peer)) {
            return;
        }
        for process in self.processes_on(peer) {
            if self.nodes[process.index()].is_up() {
                self.submit(process, Input::Refused(node));
            }
        }
    }

    /// The same for a client that has asked this node and would turn to another.
    #[cold]
    pub(super) fn refuse_request(&mut self, node: NodeId, op: OpId) {
        let turns = self.clients.wanders() && self.clients.timeout().is_some();
        if !turns || !self.is_refusing(node) {
            return;
        }
        if self.clients.are_remote() {
            self.send_refusal(node, op);
        } else {
            self.hear_refusal(node, op);
        }
    }

    /// A client hears that a node has refused it, and turns to the next.
    pub(super) fn hear_refusal(&mut self, node: NodeId, op: OpId) {
        if self.clients.count_refusal(op, node) {
            self.step(StepKind::Lose, None, || Detail::Lost(Lost::Refused(op, node)));
            self.turn(op, None);
        }
    }
}
