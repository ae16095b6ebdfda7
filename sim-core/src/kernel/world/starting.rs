//! Nodes whose machines have returned, but whose processes are still starting.

use super::{Occurrence, World, instance_of};
use crate::environment::fault::{Exit, Fault};
use crate::values::id::{NodeId, NodeSet};

impl World<'_> {
    /// Starts the process of a node that is down.
    pub(super) fn begin_start_up(&mut self, node: NodeId) {
        let start_up = self.process.start_up();
        // An exploration has no time in which a process could start.
        if start_up.is_zero() || self.exploration.is_some() {
            return self.end_start_up(node);
        }

        let Some(due) = self.now.checked_add(start_up) else { return };
        self.starting.insert(node, due);
        self.nodes[node.index()].node_faults().is_refusing = true;
        self.later(due, Occurrence::Started { node });
        self.review_reach();
    }

    /// The start-up time of a node has passed, unless a further fault has interrupted it.
    #[inline(never)]
    pub(super) fn started(&mut self, node: NodeId) {
        if self.starting.get(&node) == Some(&self.now) {
            self.end_start_up(node);
            self.look_for_gst();
        }
    }

    pub(super) fn end_start_up(&mut self, node: NodeId) {
        self.starting.remove(&node);
        let body = &mut self.nodes[node.index()];
        body.incarnation += 1;
        if body.has_faults() {
            body.node_faults().is_refusing = false;
        }
        self.ledger.recover();

        self.common.has_lost_power = self.lost_power.remove(node);
        self.boot(instance_of(node));
        self.common.has_lost_power = false;
        self.review_leader();
        self.review_reach();
    }

    /// Ends the processes among the victims of a crash that are still starting. Returns the other victims.
    pub(super) fn interrupt_start_ups(&mut self, active: usize, mut victims: NodeSet) -> NodeSet {
        let fault = &self.nemesis.spec(self.nemesis.active_faults[active].strike).fault;
        let &Fault::Crash { loss, .. } = fault else { return victims };

        for node in victims.clone().iter() {
            if self.starting.remove(&node).is_none() {
                continue;
            }
            victims.remove(node);
            self.nodes[node.index()].node_faults().is_refusing = fault.exit() != Exit::Silent;
            self.lose_records(node, loss);
            let active = &mut self.nemesis.active_faults[active];
            active.record.changed += 1;
            active.downed.insert(node);
        }
        victims
    }
}
