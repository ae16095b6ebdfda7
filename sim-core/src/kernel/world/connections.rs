//! Connections between nodes, for protocols that assume links in order.

use super::{World, instance_of};
use crate::interface::erased::Input;
use crate::values::id::NodeId;

impl World<'_> {
    /// Each node with each of its peers; none if the protocol has no connections.
    pub(super) fn connections(&self) -> impl Iterator<Item = (NodeId, NodeId)> + use<> {
        let nodes = 0..if self.facts.premises.in_order { self.setup.nodes } else { 0 };
        let all = nodes
            .clone()
            .flat_map(move |node| nodes.clone().map(move |peer| (NodeId(node), NodeId(peer))));
        all.filter(|(node, peer)| node != peer)
    }

    pub(super) fn is_broken(&self, (node, peer): (NodeId, NodeId)) -> bool {
        self.network.stopped_by(node, peer).or(self.network.stopped_by(peer, node)).is_some()
    }

    /// Tells the nodes of those connections that are whole now.
    #[inline(never)]
    pub(super) fn reconnect(&mut self, connections: Vec<(NodeId, NodeId)>) {
        for (node, peer) in connections {
            if [node, peer].iter().all(|it| self.nodes[it.index()].is_up())
                && !self.is_broken((node, peer))
            {
                self.submit(instance_of(node), Input::Reconnected(peer));
            }
        }
    }
}
