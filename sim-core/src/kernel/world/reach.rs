//! Who can reach whom after a fault has begun or ended: clients their quorum, and the holder of a lock its keeper.

use super::{World, instance_of};
use crate::interface::erased::Seen;
use crate::kernel::client_places::Place;
use crate::kernel::sides::Reach;
use crate::values::digest::Digest;
use crate::values::id::{NodeId, NodeSet};

impl World<'_> {
    /// Notes what a change of the faults means for the service.
    pub(super) fn review_reach(&mut self) {
        self.review_stalls();
        self.review_voters();
        if self.clients.has_groups {
            self.review_sites();
            self.review_sides();
        }
        self.tell_reach();
    }

    /// Takes the clients down that are in a lost site, and lets those of other sites go on.
    fn review_sites(&mut self) {
        let mut lost = NodeSet::EMPTY;
        for active in &self.nemesis.active_faults {
            if self.nemesis.spec(active.strike).fault.is_loss_of_site() {
                lost.extend(active.downed.iter());
            }
        }

        for op in self.clients.lose_sites(&lost, self.now) {
            self.enter(instance_of(self.clients.node(op)), Seen::Abandoned { op });
            self.continue_loop(op.client, None);
        }
    }

    fn review_sides(&mut self) {
        let is_whole = self.network.cuts().next().is_none() && !self.clients.are_tied();
        if is_whole && !self.sides.is_split() {
            return;
        }

        let cluster = self.setup.cluster();
        let honest = || {
            self.up.iter().filter(|node| cluster.contains(*node) && !self.corrupt.contains(*node))
        };
        let mut all = Vec::new();
        for &place in self.clients.places_in_use() {
            let nodes: NodeSet = match place {
                Place::Node(own) if self.clients.are_tied() && !self.up.contains(own) => {
                    NodeSet::EMPTY
                }
                Place::Node(own) if self.clients.are_tied() => {
                    honest().filter(|node| self.are_linked(own, *node)).collect()
                }
                _ => honest().filter(|node| self.network.connects(place, *node)).collect(),
            };
            all.push(Reach {
                place,
                nodes: Digest::of(&nodes),
                has_quorum: self.shortfall(&nodes).is_none() || self.serves_without_voters(&nodes),
            });
        }
        self.sides.change(self.now, &all);
    }

    /// Whether no cut is between two nodes, in either direction.
    pub(super) fn are_linked(&self, one: NodeId, other: NodeId) -> bool {
        one == other
            || self.network.stopped_by(one, other).or(self.network.stopped_by(other, one)).is_none()
    }

    /// Tells the gauge which nodes run, and which of them can talk to the node that they depend on.
    fn tell_reach(&mut self) {
        let Some(keeper) = self.protocol.application().watched_node() else { return };
        let is_paused = |node: &NodeId| {
            self.nodes[node.index()].faults.as_ref().is_some_and(|it| it.pauses > 0)
        };
        let running: NodeSet = self.up.iter().filter(|node| !is_paused(node)).collect();

        let (idle, dead_links) =
            (self.idle_nodes(&|active| !active.over), self.dead_links(&|_| true));
        let works = |node: NodeId| running.contains(node) && !idle.contains(node);
        let is_dead = |node: NodeId| {
            dead_links.iter().any(|it| it.stop(node, keeper) || it.stop(keeper, node))
        };
        let reaches = |node: &NodeId| {
            works(keeper) && works(*node) && self.are_linked(*node, keeper) && !is_dead(*node)
        };
        let connected: NodeSet = running.iter().filter(reaches).collect();
        self.protocol.application().record_reach(self.now, &running, &connected);
    }
}
