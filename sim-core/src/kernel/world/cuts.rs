//! Partitions in a run: start, end, and isolated leaders.

use super::World;
use crate::environment::fault::Shape;
use crate::kernel::network::{Cut, Parts};
use crate::results::injected::Injected;
use crate::values::id::{NodeId, NodeSet, OpId};
use crate::values::time::Time;

/// A shape that has cut only its first link.
#[derive(Clone)]
pub(super) struct PendingShape {
    active: usize,
    since: Time,
    reach: Vec<NodeSet>,
}

impl World<'_> {
    /// Whether a leader that only these nodes hear is not lost to the others.
    fn can_lead(&self, hearers: &NodeSet) -> bool {
        hearers.len() >= self.setup.cluster().majority()
            || self.controller().is_some_and(|it| hearers.contains(it))
    }

    pub(super) fn partition(&mut self, active: usize, groups: Option<Vec<u32>>) {
        let Some(mut groups) = groups else { return };
        self.side_with_voters(active, &mut groups);
        self.write_partition(active, &groups);
        let count = groups.iter().max().map_or(0, |last| last + 1);
        let members = |group: u32| -> NodeSet {
            let inside = groups.iter().zip(0..).filter(move |(other, _)| **other == group);
            inside.map(|(_, node)| NodeId(node)).collect()
        };
        let sets: Vec<NodeSet> =
            (0..count).map(members).filter(|set: &NodeSet| !set.is_empty()).collect();
        self.resolved(active, Injected::Partition(sets.clone()));
        if let Some(leader) = self.ledger.leader()
            && sets.iter().any(|set| set.contains(leader) && !self.can_lead(set))
        {
            self.ledger.lose_leader(self.now, leader);
        }
        self.cut(Cut { strike: active, parts: Parts::groups(groups) });
    }

    pub(super) fn reshape(&mut self, active: usize, shape: Shape, places: &[NodeId]) {
        self.write_reshape(active, shape, places);
        let reach = shape.reach(places);
        self.resolved(active, Injected::Reach { shape, reach: reach.clone() });
        let (Shape::ConstrainedElection, [leader, centre, ..], true) =
            (shape, places, self.facts.is_service)
        else {
            return self.cut_to(active, reach);
        };

        // The centre must miss a write before it becomes the only node that can win.
        let mut all = vec![NodeSet::from_iter(places.iter().copied()); places.len()];
        all[leader.index()].remove(*centre);
        all[centre.index()].remove(*leader);
        self.cut_to(active, all);
        self.pending_shape = Some(Box::new(PendingShape { active, since: self.now, reach }));
    }

    /// Completes a constrained election, if this operation is a write that its centre has missed.
    #[inline]
    pub(super) fn complete_shape(&mut self, op: OpId, asked: Time) {
        let is_missed = |shape: &mut Box<PendingShape>| {
            asked >= shape.since && self.protocol.application().request_payloads(op) > 0
        };
        if let Some(shape) = self.pending_shape.take_if(is_missed)
            && self.network.mend(shape.active)
        {
            self.cut_to(shape.active, shape.reach);
        }
    }

    fn cut_to(&mut self, active: usize, reach: Vec<NodeSet>) {
        if let Some(leader) = self.ledger.leader()
            && !self.can_lead(&reach[leader.index()])
        {
            self.ledger.lose_leader(self.now, leader);
        }
        self.cut(Cut { strike: active, parts: Parts::Reach(reach) });
    }

    pub(super) fn one_way(&mut self, active: usize, from: NodeSet, to: NodeSet) {
        self.resolved(active, Injected::OneWay { from: from.clone(), to: to.clone() });
        let cluster = self.setup.cluster();
        if let Some(leader) = self.ledger.leader()
            && from.contains(leader)
            && !self.can_lead(
                &cluster.nodes().filter(|node| *node == leader || !to.contains(*node)).collect(),
            )
        {
            self.ledger.lose_leader(self.now, leader);
        }
        self.cut(Cut { strike: active, parts: Parts::OneWay(from, to) });
    }

    /// Cuts those who hear the one body of the adversary's nodes off from those who hear the
    /// other; its own nodes talk to everybody.
    pub(super) fn split(&mut self, active: usize, audience: &NodeSet) {
        let cluster = self.setup.cluster();
        let side = |node: NodeId| {
            let same = |other: NodeId| {
                self.corrupt.contains(node)
                    || self.corrupt.contains(other)
                    || audience.contains(other) == audience.contains(node)
            };
            cluster.nodes().filter(|other| same(*other)).collect()
        };
        let reach = cluster.nodes().map(side).collect();
        // The corrupt stay corrupt for good, but this is a cut like any other: GST ends it.
        let declared = self.nemesis.spec(self.nemesis.active_faults[active].strike).permanent;
        self.nemesis.active_faults[active].permanent = declared;
        self.cut(Cut { strike: active, parts: Parts::Reach(reach) });
    }

    /// Puts a cut into force. An entry of the schedule has at most one: cuts of one entry that
    /// piled up would leave nobody connected.
    fn cut(&mut self, cut: Cut) {
        let fault = self.nemesis.active_faults[cut.strike].record.fault;
        let old: Vec<usize> = self
            .network
            .cuts()
            .filter(|strike| self.nemesis.active_faults[*strike].record.fault == fault)
            .collect();
        for strike in old {
            self.write_end(strike);
            self.undo(strike);
        }
        self.news = true;
        self.network.cut(cut);
        self.review_leader();
    }

    /// Notes whether a leader and a majority of the members are at work and hear each other.
    pub(super) fn review_leader(&mut self) {
        let is_paused =
            |node: NodeId| self.nodes[node.index()].faults.as_ref().is_some_and(|it| it.pauses > 0);
        if self.facts.has_controller || self.facts.is_machine {
            // A primary needs no majority, and of a machine only its own claim is known.
            let primaries = self.ledger.claimants().filter(|node| !is_paused(*node)).count();
            self.ledger.set_two_leaders(self.now, primaries > 1);
            return self.ledger.set_led(self.now, primaries > 0);
        }
        let is_led = self.ledger.claimants().any(|leader| {
            let removed: NodeSet = self.removed().collect();
            let works = |node: NodeId| self.up.contains(node) && !is_paused(node);
            let hears = |from, to| from == to || self.network.stopped_by(from, to).is_none();
            let follows =
                |node: &NodeId| works(*node) && hears(leader, *node) && hears(*node, leader);
            let members = || self.setup.cluster().nodes().filter(|node| !removed.contains(*node));
            works(leader) && 2 * members().filter(follows).count() > members().count()
        });
        self.ledger.set_led(self.now, is_led);
    }
}
