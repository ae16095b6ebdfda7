//! Partitions: which links are cut, and which nodes stay connected.

use std::cmp::Reverse;

use super::Network;
use crate::environment::setup::InFlight;
use crate::kernel::client_places::Place;
use crate::values::id::{NodeId, NodeSet};
use crate::values::map::SortedMap;
use crate::values::order::Order as _;

/// A cut that is in force.
#[derive(Clone, Debug)]
pub(crate) struct Cut {
    /// Which strike made it.
    pub(crate) strike: usize,
    /// Whom it parts.
    pub(crate) parts: Parts,
}

/// Whom a cut parts.
#[derive(Clone, Debug)]
pub(crate) enum Parts {
    /// The group of each node, and the largest one; messages cross no border.
    Groups(Vec<u32>, u32),
    /// Nothing passes from the first to the second.
    OneWay(NodeSet, NodeSet),
    /// Whom each node talks to, in both directions.
    Reach(Vec<NodeSet>),
}

impl Parts {
    /// A partition, from the group of each node.
    pub(crate) fn groups(group: Vec<u32>) -> Self {
        let largest = largest(&group);
        Self::Groups(group, largest)
    }

    /// Whether a message from `from` to `to` is stopped.
    #[inline]
    pub(crate) fn stop(&self, from: NodeId, to: NodeId) -> bool {
        match self {
            Self::Groups(group, _) => group[from.index()] != group[to.index()],
            Self::OneWay(senders, receivers) => senders.contains(from) && receivers.contains(to),
            Self::Reach(reach) => !reach[from.index()].contains(to),
        }
    }

    /// Where a node stands: nodes on the same side are stopped alike.
    fn side(&self, node: NodeId) -> u32 {
        match self {
            Self::Groups(group, _) => group[node.index()],
            // Each node stands alone.
            Self::Reach(_) => node.0,
            Self::OneWay(senders, receivers) => {
                u32::from(senders.contains(node)) << 1 | u32::from(receivers.contains(node))
            }
        }
    }
}

/// The largest group; the first of equals.
fn largest(group: &[u32]) -> u32 {
    let mut sizes: SortedMap<u32, usize> = SortedMap::new();
    group.iter().for_each(|group| *sizes.entry(*group).or_default() += 1);
    sizes.into_iter().max_by_key(|(group, size)| (*size, Reverse(*group))).map_or(0, |(it, _)| it)
}

impl Network {
    /// Puts a cut into force.
    pub(crate) fn cut(&mut self, cut: Cut) {
        self.cuts.push(cut);
    }

    /// Ends the cut of this strike; says whether it was in force.
    pub(crate) fn mend(&mut self, strike: usize) -> bool {
        let before = self.cuts.len();
        self.cuts.retain(|cut| cut.strike != strike);
        self.cuts.len() != before
    }

    /// The strikes whose cuts are in force.
    pub(crate) fn cuts(&self) -> impl Iterator<Item = usize> + '_ {
        self.cuts.iter().map(|cut| cut.strike)
    }

    /// The strike whose cut stops a message, if one does.
    #[inline]
    pub(crate) fn stopped_by(&self, from: NodeId, to: NodeId) -> Option<usize> {
        if self.cuts.is_empty() { None } else { self.find_cut(from, to) }
    }

    #[inline(never)]
    fn find_cut(&self, from: NodeId, to: NodeId) -> Option<usize> {
        let stops = |cut: &&Cut| match [from, to].map(|node| self.cluster.client_at(node)) {
            [None, None] => cut.parts.stop(from, to),
            [Some(client), None] => self.cuts_off(&cut.parts, self.clients.place(client), to, true),
            [None, Some(client)] => {
                self.cuts_off(&cut.parts, self.clients.place(client), from, false)
            }
            [Some(_), Some(_)] => false,
        };
        self.cuts
            .iter()
            .find(stops)
            .map(|cut| cut.strike)
            .or_else(|| self.cut_from_quorum(from, to))
    }

    /// A strike that stops a message from or to a controller, if no voter of its quorum could pass it on.
    fn cut_from_quorum(&self, from: NodeId, to: NodeId) -> Option<usize> {
        let controller = NodeId(self.cluster.n - 1);
        if (from == controller) == (to == controller) {
            return None;
        }
        let mut strike = None;
        for voter in self.quorum.iter() {
            let [from, to] = [from, to].map(|node| if node == controller { voter } else { node });
            strike = Some(self.find_cut(from, to).filter(|_| from != to)?);
        }
        strike
    }

    /// A strike that names the controller, and stops a message between it and a node. Other cuts part only machines.
    pub(crate) fn cut_of_controller(&self, from: NodeId, to: NodeId) -> Option<usize> {
        if !self.cluster.contains(from) || !self.cluster.contains(to) {
            return None;
        }
        let names_it = |cut: &&Cut| match &cut.parts {
            Parts::Groups(group, _) => {
                group.split_last().is_some_and(|(own, others)| !others.contains(own))
            }
            Parts::OneWay(..) => true,
            Parts::Reach(_) => false,
        };
        self.cuts.iter().filter(names_it).find(|cut| cut.parts.stop(from, to)).map(|cut| cut.strike)
    }

    /// Whether no cut is between the clients at a place and a node, in either direction.
    pub(crate) fn connects(&self, place: Place, node: NodeId) -> bool {
        let stops = |cut: &Cut| {
            [true, false]
                .into_iter()
                .any(|is_request| self.cuts_off(&cut.parts, place, node, is_request))
        };
        !self.cuts.iter().any(stops)
    }

    /// Whether a cut stops what a client says to a node, or a node to a client.
    fn cuts_off(&self, parts: &Parts, place: Place, node: NodeId, is_request: bool) -> bool {
        if !self.cuts_clients {
            return false;
        }
        let region = match place {
            Place::Node(near) if near == node => return false,
            Place::Node(near) if is_request => return parts.stop(near, node),
            Place::Node(near) => return parts.stop(node, near),
            Place::Region(region) => Some(self.clients.nodes(region)),
            Place::Outside => None,
        };

        // A client shares the fate of its region if all nodes there do.
        match parts {
            Parts::Groups(group, largest) => {
                let mut sides = region.into_iter().flatten().map(|it| group[it.index()]);
                let first = sides.next();
                let side = first.filter(|first| sides.all(|other| other == *first));
                let side = side.or((!self.clients.reach_both_sides).then_some(*largest));
                side.is_some_and(|side| side != group[node.index()])
            }
            Parts::OneWay(senders, receivers) => {
                let all = |side: &NodeSet| {
                    region.is_some_and(|nodes| nodes.iter().all(|node| side.contains(*node)))
                };
                match is_request {
                    true => all(senders) && receivers.contains(node),
                    false => senders.contains(node) && all(receivers),
                }
            }
            Parts::Reach(reach) => region.is_some_and(|nodes| {
                nodes.iter().all(|near| *near != node && !reach[near.index()].contains(node))
            }),
        }
    }

    /// The strike whose cut stops a message that arrives, if one does and the network takes those
    /// that were on their way when it began.
    #[inline]
    pub(crate) fn stopped_on_arrival(&self, from: NodeId, to: NodeId) -> Option<usize> {
        self.stopped_by(from, to).filter(|_| self.in_flight == InFlight::Lost)
    }

    /// Among `nodes`, the largest set in which everybody hears everybody, if these strikes' cuts count, and some others.
    ///
    /// Nodes that stand alike to every cut form a class. A core is built greedily from each class
    /// in turn, the largest first; with partitions alone that is exact.
    pub(crate) fn largest_group(
        &self,
        nodes: &NodeSet,
        counts: &dyn Fn(usize) -> bool,
        others: &[Parts],
    ) -> NodeSet {
        let cuts = self.cuts.iter().filter(|cut| counts(cut.strike)).map(|cut| &cut.parts);
        let cuts: Vec<&Parts> = cuts.chain(others).collect();
        if cuts.is_empty() {
            return nodes.clone();
        }
        let mut classes: SortedMap<Vec<u32>, Vec<NodeId>> = SortedMap::new();
        for node in nodes.iter() {
            let stands = cuts.iter().map(|parts| parts.side(node)).collect();
            classes.entry(stands).or_default().push(node);
        }
        let open =
            |a: NodeId, b: NodeId| !cuts.iter().any(|parts| parts.stop(a, b) || parts.stop(b, a));
        // Who does not even hear its own kind counts alone.
        let mut classes: Vec<Vec<NodeId>> = classes.into_values().collect();
        for class in &mut classes {
            if class.len() > 1 && !open(class[0], class[1]) {
                class.truncate(1);
            }
        }
        classes.order_by_key(|class| Reverse(class.len()));
        let core_from = |first: usize| {
            let mut core: Vec<usize> = vec![first];
            for other in (0..classes.len()).filter(|other| *other != first) {
                if core.iter().all(|member| open(classes[*member][0], classes[other][0])) {
                    core.push(other);
                }
            }
            core
        };
        let size =
            |core: &Vec<usize>| core.iter().map(|class| classes[*class].len()).sum::<usize>();
        // Of equals, the one that was built first.
        let best = (0..classes.len()).rev().map(core_from).max_by_key(size).unwrap_or_default();
        best.into_iter().flat_map(|class| classes[class].iter().copied()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::network;
    use super::*;
    use crate::environment::setup::NetworkSpec;

    #[test]
    fn the_core_is_the_largest_group_that_hears_itself() {
        let mut network = network(&NetworkSpec::default(), 5);
        let all: NodeSet = (0..5).map(NodeId).collect();
        network.cut(Cut { strike: 0, parts: Parts::groups(vec![0, 0, 1, 1, 1]) });
        assert_eq!(
            network.largest_group(&all, &|_| true, &[]),
            [NodeId(2), NodeId(3), NodeId(4)].into_iter().collect()
        );
        let mute = Parts::OneWay([NodeId(4)].into_iter().collect(), all.clone());
        network.cut(Cut { strike: 1, parts: mute });
        assert_eq!(network.largest_group(&all, &|_| true, &[]).len(), 2);
        assert!(network.stopped_by(NodeId(4), NodeId(2)) == Some(1));
        assert!(network.stopped_by(NodeId(2), NodeId(4)).is_none());
        assert!(network.mend(0) && !network.mend(0));
    }

    #[test]
    fn the_core_joins_nodes_that_reach_different_others() {
        let set = |nodes: &[u32]| nodes.iter().copied().map(NodeId).collect::<NodeSet>();
        let reach = [&[0, 1][..], &[0, 1, 2, 3], &[1, 2, 3], &[1, 2, 3, 4], &[3, 4]];
        let mut network = network(&NetworkSpec::default(), 5);
        network.cut(Cut { strike: 0, parts: Parts::Reach(reach.map(set).into()) });
        assert_eq!(network.largest_group(&set(&[0, 1, 2, 3, 4]), &|_| true, &[]), set(&[1, 2, 3]));
    }
}
