//! Tells [machines](crate::machine) of the faults that they carry out themselves. To the kernel, they stay up meanwhile.

use super::{World, instance_of};
use crate::environment::fault::{DiskTrouble, Exit, Fault};
use crate::environment::link_fault::LinkFault;
use crate::interface::erased::Input;
use crate::interface::machine::{MachineEvent, MachineFault};
use crate::interface::message::Kinds;
use crate::kernel::network::LinkRule;
use crate::results::detail::Detail;
use crate::results::injected::{Effect, Injected};
use crate::results::trace::StepKind;
use crate::values::id::{NodeId, NodeSet};
use crate::values::rng::Ratio;

impl World<'_> {
    /// `None` if the kernel carries this fault out.
    pub(super) fn machine_fault(&self, active: usize) -> Option<MachineFault> {
        let fault = &self.nemesis.spec(self.nemesis.active_faults[active].strike).fault;
        match (fault, fault.exit()) {
            _ if !self.facts.is_machine => None,
            (_, Exit::Kill) => Some(MachineFault::Kill),
            (_, Exit::Stop) => Some(MachineFault::Stop),
            (Fault::Deploy { .. }, _) if self.facts.deploys_gracefully => Some(MachineFault::Stop),
            (_, Exit::Reset) => Some(MachineFault::Reset),
            (Fault::Disk { trouble: DiskTrouble::Full, .. }, _) => Some(MachineFault::DiskFull),
            (Fault::Disk { trouble: DiskTrouble::Fail, .. }, _) => Some(MachineFault::DiskFail),
            _ => None,
        }
    }

    pub(super) fn tell_machine(&mut self, node: NodeId, event: MachineEvent) {
        if self.nodes[node.index()].is_up() {
            self.submit(instance_of(node), Input::Machine(event));
        }
    }

    pub(super) fn tell_client_machines(&mut self, event: MachineEvent) {
        if self.facts.is_machine && self.facts.clients_on_network {
            for client in Vec::from_iter(self.clients.ids()) {
                self.tell_machine(self.common.cluster.node_of(client), event);
            }
        }
    }

    pub(super) fn begin_machine_fault(&mut self, active: usize, has_end: bool) {
        let Some(fault) = self.machine_fault(active) else { return };
        let nodes = self.nemesis.active_faults[active].held.clone();
        for node in nodes.iter() {
            self.tell_machine(node, MachineEvent::Begins(fault));
        }

        // Any other fault without an end is permanent, but a reset then takes only the connections of this moment.
        if fault == MachineFault::Reset && !has_end {
            self.end_machine_fault(active, &nodes);
        }
    }

    /// Ends a fault at those of these nodes that have it.
    pub(super) fn end_machine_fault(&mut self, active: usize, nodes: &NodeSet) {
        let Some(fault) = self.machine_fault(active) else { return };
        let strike = self.nemesis.active_faults[active].strike;
        for node in nodes.iter() {
            if self.nemesis.active_faults[active].held.remove(node) {
                if matches!(self.nemesis.spec(strike).fault, Fault::Deploy { .. }) {
                    self.protocol.deploy(instance_of(node), strike.fault);
                }
                self.tell_machine(node, MachineEvent::Ends(fault));
            }
        }
    }

    /// Stops one machine of a deployment, or lets it start again.
    pub(super) fn deploy_machine(&mut self, active: usize, node: NodeId, begins: bool) {
        let nodes = NodeSet::from_iter([node]);
        if begins {
            self.step(StepKind::Fault, None, || {
                Detail::Fault(Injected::on("stop", Effect::Other, nodes.clone()))
            });
            self.nemesis.active_faults[active].held.insert(node);
            self.nemesis.active_faults[active].record.changed += 1;
            self.tell_machine(node, MachineEvent::Begins(MachineFault::Stop));
        } else {
            self.end_machine_fault(active, &nodes);
        }
    }

    pub(super) fn ready_machine(&mut self, node: NodeId) {
        for active in 0..self.nemesis.active_faults.len() {
            if self.nemesis.active_faults[active].held.contains(node)
                && let Some(fault) = self.machine_fault(active)
            {
                self.tell_machine(node, MachineEvent::Begins(fault));
            }
        }
        self.tell_machine(node, MachineEvent::Ready);
    }

    /// Clients usually stay with the larger side. A single server has no other, so a partition separates it from them.
    pub(super) fn cut_off_clients(&mut self, active: usize) {
        let server = NodeSet::from_iter([NodeId(0)]);
        let clients: NodeSet =
            self.clients.ids().map(|client| self.common.cluster.node_of(client)).collect();
        self.write(active, Clone::clone);
        self.resolved(active, Injected::ClientsCutOff(server.clone()));

        for (senders, receivers) in [(&server, &clients), (&clients, &server)] {
            self.network.set_in(LinkRule {
                link_fault: LinkFault::Loss { probability: Ratio::ALWAYS },
                senders: Some(senders.clone()),
                receivers: Some(receivers.clone()),
                kinds: Kinds::ALL,
                strike: active,
            });
        }
    }

    /// The machines whose process a kill or a stop keeps from starting.
    pub(super) fn killed_machines(&self) -> NodeSet {
        self.kills().flat_map(|active| self.nemesis.active_faults[active].held.iter()).collect()
    }

    pub(super) fn end_kills(&mut self, nodes: &NodeSet) {
        for active in Vec::from_iter(self.kills()) {
            self.end_machine_fault(active, nodes);
        }
    }

    fn kills(&self) -> impl Iterator<Item = usize> {
        let count = if self.facts.is_machine { self.nemesis.active_faults.len() } else { 0 };
        (0..count).filter(|active| {
            matches!(self.machine_fault(*active), Some(MachineFault::Kill | MachineFault::Stop))
        })
    }
}
