//! Changes of the cluster's members, as an operator wants them.

use super::{World, instance_of};
use crate::environment::target::Targets;
use crate::interface::erased::Input;
use crate::kernel::nemesis::{DrawId, FaultOccurrence, Nemesis};
use crate::results::injected::{Effect, Injected};
use crate::values::id::{InstanceId, NodeId, NodeSet};

impl World<'_> {
    /// The nodes that are to leave: they count as faulty, since the others must do without them.
    pub(super) fn removed(&self) -> impl Iterator<Item = NodeId> {
        self.members.iter().filter(|(_, joins)| !joins).map(|(node, _)| *node)
    }

    /// An operator wants nodes to join or to leave, whether they are up or not.
    pub(super) fn change_members(
        &mut self,
        active: usize,
        strike: FaultOccurrence,
        target: &Targets,
        joins: bool,
    ) {
        let view = self.view();
        let all: NodeSet = view.cluster.nodes().collect();
        let mut draw = self.nemesis.draw(strike, DrawId::Targets);
        let nodes = Nemesis::resolve(target, &view, &all, &mut draw);
        let verb = if joins { "add" } else { "remove" };
        self.resolved(active, Injected::on(verb, Effect::Other, nodes.clone()));
        self.write_on(active, &nodes);
        self.nemesis.active_faults[active].record.changed = nodes.len().into();
        nodes.iter().for_each(|node| _ = self.have_left.remove(node));
        self.announce_members(&nodes, joins);
    }

    /// A node that is stopped leaves the cluster, if its protocol does that and no operator has removed it.
    pub(super) fn leave(&mut self, node: NodeId) {
        if self.facts.leaves_on_stop && !self.members.contains(&(node, false)) {
            self.have_left.insert(node);
            self.announce_members(&NodeSet::from_iter([node]), false);
        }
    }

    /// Such a node joins again once it has booted. Any other learns what it has missed.
    pub(super) fn return_to_members(&mut self, instance: InstanceId) {
        let node = self.nodes[instance.index()].identity;
        if self.have_left.remove(node) {
            self.announce_members(&NodeSet::from_iter([node]), true);
        } else {
            self.tell_members(instance);
        }
    }

    fn announce_members(&mut self, nodes: &NodeSet, joins: bool) {
        for node in nodes.iter() {
            self.members.retain(|(known, _)| *known != node);
            self.members.push((node, joins));
        }
        self.news = true;
        for node in self.setup.cluster().nodes() {
            if self.nodes[node.index()].is_up() {
                self.tell_members(instance_of(node));
            }
        }
    }

    /// Tells a node what the operator wants.
    fn tell_members(&mut self, instance: InstanceId) {
        for (node, joins) in self.members.clone() {
            self.submit(instance, Input::Member(node, joins));
        }
    }
}
