//! Byzantine nodes in a run: corruption, twin instances and altered messages.

use super::{World, instance_of};
use crate::environment::adversary::{AdversaryView, AttackSpec, Sent, Strategy};
use crate::environment::fault::FaultKind;
use crate::environment::target::{Target, Targets};
use crate::interface::erased::{MessageId, Seen};
use crate::kernel::nemesis::{DrawId, FaultOccurrence, Nemesis};
use crate::kernel::node::Node;
use crate::results::detail::{Detail, Lost};
use crate::results::trace::StepKind;
use crate::values::id::{InstanceId, NodeId, NodeSet};

/// A second body of a corrupt node.
pub(super) struct Twin {
    pub(super) identity: NodeId,
    pub(super) body: InstanceId,
    /// Who hears this body and is heard by it; the others hear the other one.
    pub(super) audience: NodeSet,
}

impl World<'_> {
    /// The adversary takes its targets, and begins anew with those that it had already.
    pub(super) fn corrupt(&mut self, active: usize, strike: FaultOccurrence, target: &Targets) {
        let fault = &self.nemesis.spec(strike).fault;
        let Some(conduct) = self.setup.attack(fault) else { return };
        let view = self.view();
        let bodies = self.nodes.len() as u32;
        let mut draw = self.nemesis.draw(strike, DrawId::Targets);
        let again = Nemesis::resolve(target, &view, view.corrupt, &mut draw);
        let again: NodeSet = again.iter().filter(|node| view.corrupt.contains(*node)).collect();
        let fresh = self.victims(active, strike, target);
        // Clients that are nodes have their sides too.
        let odd = || (0..bodies).map(NodeId).filter(|node| node.0 % 2 == 1).collect();
        let against = match &conduct.against {
            None => odd(),
            Some(against) if against.0 == [Target::Odd] => odd(),
            Some(against) if against.0.contains(&Target::HonestHalf) => self.honest_half(&fresh),
            Some(against) => {
                let view = self.view();
                Nemesis::resolve(against, &view, view.up, &mut draw)
            }
        };
        self.write_corrupt(active, &conduct, &fresh, &again, &against);
        if conduct.strategy == Strategy::Amnesia {
            // A body that began anew is the same mouth.
            again.iter().for_each(|node| self.rebuild(node, &conduct, &against));
        }
        for node in fresh.iter() {
            self.take_over(instance_of(node), active);
            self.attacks.take(node, &conduct, against.clone(), self.protocol.messages());
            self.rebuild(node, &conduct, &against);
        }
        if conduct.strategy == Strategy::Split && !fresh.is_empty() {
            self.split(active, &against);
        }
    }

    /// Half of the nodes that stay honest: the odd ones if they are such a half, and otherwise every second one.
    fn honest_half(&self, fresh: &NodeSet) -> NodeSet {
        let is_odd = |node: &NodeId| node.0 % 2 == 1;
        let is_honest = |node: &NodeId| !self.corrupt.contains(*node) && !fresh.contains(*node);
        let honest = Vec::from_iter(self.setup.cluster().nodes().filter(is_honest));
        let odd_bodies = (0..self.nodes.len() as u32).map(NodeId).filter(is_odd);

        let odd = honest.iter().copied().filter(is_odd).count();
        if odd > 0 && (2 * odd).abs_diff(honest.len()) <= 1 {
            return odd_bodies.collect();
        }
        let clients = odd_bodies.filter(|node| node.0 >= self.setup.nodes);
        honest.into_iter().rev().step_by(2).chain(clients).collect()
    }

    fn take_over(&mut self, instance: InstanceId, active: usize) {
        let node = &mut self.nodes[instance.index()];
        node.corrupt = true;
        let identity = node.identity;
        self.corrupt.insert(identity);
        self.nemesis.active_faults[active].downed.insert(identity);
        if self.ledger.leads(identity) && self.ledger.leader() == Some(identity) {
            self.ledger.lose_leader(self.now, identity);
        }
        self.ledger.follow(identity);
        self.review_leader();
        self.count_faulty(identity);
        self.enter(instance, Seen::Corrupted);
    }

    /// The adversary gives a node that it has a second body, an empty disk or a program of its own,
    /// if that is its way.
    fn rebuild(&mut self, node: NodeId, conduct: &AttackSpec, audience: &NodeSet) {
        let instance = instance_of(node);
        match conduct.strategy {
            Strategy::Amnesia => {
                self.queue.retain_timers(|(owner, _)| *owner != instance);
                let body = &mut self.nodes[instance.index()];
                body.incarnation += 1;
                body.disk.wipe();
                let unsent = body.stop_short();
                self.drop_outputs(unsent);
                self.count_lie(node);
                self.boot(instance);
            }
            Strategy::Twins | Strategy::Split => {
                let body = InstanceId(self.nodes.len() as u32);
                let one = &self.nodes[instance.index()];
                let mut twin = Node::new(node, one.clock);
                twin.drawn = one.drawn;
                twin.disk = one.disk.copy();
                twin.incarnation = one.incarnation;
                twin.corrupt = true;
                if self.cost.is_some() {
                    twin.node_faults();
                }
                self.nodes.push(twin);
                self.protocol.copy_records(instance, body);
                let audience = audience.clone();
                self.twins.push(Twin { identity: node, body, audience });
                self.meets_more = true;
                self.boot(body);
            }
            Strategy::Program => {
                self.count_lie(node);
                self.programmed.insert(node);
                self.run_program(instance);
            }
            _ => {}
        }
    }

    /// The body of `node` that hears what `from` says to it.
    #[inline]
    pub(super) fn hearer(&self, from: NodeId, node: NodeId) -> InstanceId {
        let twin = self.twins.iter().find(|twin| twin.identity == node);
        match twin {
            Some(twin) if twin.audience.contains(from) => twin.body,
            _ => instance_of(node),
        }
    }

    /// Whether a body may speak to `to`: of twins, only one does.
    fn may_address(&self, instance: InstanceId, from: NodeId, to: NodeId) -> bool {
        self.twins.is_empty() || self.hearer(to, from) == instance
    }

    /// The adversary decides what goes out in the place of what its node was about to say.
    pub(super) fn speak_through(&mut self, instance: InstanceId, to: NodeId, message: MessageId) {
        let from = self.nodes[instance.index()].identity;
        if !self.may_address(instance, from, to) {
            self.count_lie(from);
            self.protocol.messages().discard(message);
            return;
        }
        let view = AdversaryView {
            now: self.now,
            cluster: self.setup.cluster(),
            mouths: &self.corrupt,
            longest_timer: self.longest_timer,
        };
        let mut sent = std::mem::take(&mut self.sent);
        let messages = self.protocol.messages();
        if self.attacks.tamper(&view, from, to, message, messages, &mut sent) {
            self.count_lie(from);
            let (kind, detail) = match sent.len() {
                0 => (StepKind::Lose, Detail::Lost(Lost::Withheld)),
                _ => (StepKind::Alter, Detail::Lie),
            };
            self.tell(kind, Some(instance), self.leaving(from, to), || detail);
        }
        for Sent { from, message, after } in sent.drain(..) {
            let bytes = self.protocol.messages().bytes(message);
            self.transmit(instance, from, to, bytes, message, after);
        }
        self.sent = sent;
    }

    /// Credits a lie to the strike that corrupted the mouth.
    fn count_lie(&mut self, mouth: NodeId) {
        self.ledger.counts.lies += 1;
        self.witness(FaultKind::Corrupt, instance_of(mouth));
    }
}
