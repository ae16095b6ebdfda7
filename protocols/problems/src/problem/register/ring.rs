//! A ring of tokens for each data centre, as under Cassandra's `NetworkTopologyStrategy`.

use std::collections::BTreeMap;
use std::sync::Arc;

use sim_core::id::{Cluster, NodeId, NodeSet};
use sim_core::order::Order as _;
use sim_core::rng::{Key, Stream, Streams};
use sim_core::setup::region_of;

use super::homes;

/// Which nodes keep each key. A region is a data centre, and its zones are its racks.
#[derive(Clone, Debug)]
pub struct Ring {
    data_centres: Arc<[DataCentre]>,
    hash: Key,
}

#[derive(Debug, Default)]
struct DataCentre {
    nodes: NodeSet,
    racks: usize,
    /// Each token with its node and that node's rack, in order.
    tokens: Vec<(u64, NodeId, usize)>,
}

/// Sets the ring apart from other things that follow from the seed.
const BRANCH: u64 = u64::from_le_bytes(*b"the ring");

/// Returns the nodes that keep a key, in order of preference: those of the ring, or else consecutive ones.
pub fn homes_on(
    ring: Option<&Ring>,
    cluster: Cluster,
    copies: u32,
    key: u32,
) -> impl Iterator<Item = NodeId> + Clone + use<> {
    let on_ring = ring.map(|ring| ring.homes(copies, key)).unwrap_or_default();
    on_ring.into_iter().chain(homes(cluster, if ring.is_some() { 0 } else { copies }, key))
}

impl Ring {
    /// Returns a ring on which each node has so many random tokens.
    pub fn new(
        cluster: Cluster,
        zones: &BTreeMap<String, Vec<NodeId>>,
        tokens: u32,
        seed: u64,
    ) -> Self {
        let hash = Streams::new(seed).key(Stream::Load).branch(BRANCH);
        let placed: NodeSet = zones.values().flatten().copied().collect();
        let others = Vec::from_iter(cluster.nodes().filter(|node| !placed.contains(*node)));
        let racks =
            zones.iter().map(|(name, nodes)| (region_of(name), nodes)).chain([("", &others)]);

        let mut by_name: BTreeMap<&str, DataCentre> = BTreeMap::new();
        for (name, nodes) in racks.filter(|(_, nodes)| !nodes.is_empty()) {
            let own = by_name.entry(name).or_default();
            for &node in nodes {
                own.nodes.insert(node);
                for token in 0..tokens {
                    own.tokens.push((hash.at(node.0.into(), token.into(), 0), node, own.racks));
                }
            }
            own.racks += 1;
        }

        for own in by_name.values_mut() {
            own.tokens.order();
        }
        Self { data_centres: by_name.into_values().collect(), hash }
    }

    /// Returns the nodes in the data centre of a node of the cluster.
    pub fn data_centre(&self, node: NodeId) -> &NodeSet {
        let mut all = self.data_centres.iter().map(|it| &it.nodes);
        all.find(|nodes| nodes.contains(node)).expect("each node is in one")
    }

    fn homes(&self, copies: u32, key: u32) -> Vec<NodeId> {
        // The copies are dealt out in turn, so that each data centre has as many as its size allows.
        let count = self.data_centres.len();
        let (mut shares, mut left) = (vec![0; count], copies);
        for turn in 0..copies as usize * count {
            let place = (key as usize + turn) % count;
            if left > 0 && shares[place] < self.data_centres[place].nodes.len() {
                shares[place] += 1;
                left -= 1;
            }
        }

        let mut homes = Vec::new();
        for (data_centre, share) in self.data_centres.iter().zip(shares) {
            data_centre.add_homes(self.hash.at(key.into(), 0, 1), share as usize, &mut homes);
        }
        homes
    }
}

impl DataCentre {
    /// Takes the next nodes clockwise, but one of a rack that has a copy only as often as there are too few racks.
    fn add_homes(&self, position: u64, copies: usize, homes: &mut Vec<NodeId>) {
        let (before, after) =
            self.tokens.split_at(self.tokens.partition_point(|it| it.0 < position));
        let (mut racks, mut repeats) = (Vec::new(), copies.saturating_sub(self.racks));
        for &(_, node, rack) in after.iter().chain(before) {
            if racks.len() == copies {
                return;
            }
            let is_repeat = racks.contains(&rack);
            if !homes.contains(&node) && (!is_repeat || repeats > 0) {
                repeats -= usize::from(is_repeat);
                racks.push(rack);
                homes.push(node);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn copies_are_spread_over_data_centres_and_racks() {
        let zones = [("a/1", 0..4), ("a/2", 4..5), ("a/3", 5..7), ("b", 7..12), ("c", 12..13)];
        let zones = zones.map(|(name, nodes)| (name.to_owned(), Vec::from_iter(nodes.map(NodeId))));
        let ring = Ring::new(Cluster { n: 13 }, &zones.clone().into(), 16, 1);
        for key in 0..200 {
            let homes = ring.homes(7, key);
            let counts = zones
                .each_ref()
                .map(|(_, nodes)| nodes.iter().filter(|it| homes.contains(it)).count());
            assert_eq!(counts, [1, 1, 1, 3, 1]);
        }
    }

    // Of the 20 sets of three among six nodes, four have a given pair. A real ring had 6 to 24 %, and 20 % on average.
    #[test]
    fn any_two_of_six_nodes_share_a_fifth_of_the_keys() {
        let mut sum = 0;
        for seed in 0..50 {
            let ring = Ring::new(Cluster { n: 6 }, &BTreeMap::new(), 16, seed);
            let is_shared =
                |key: &u32| [1, 4].iter().all(|it| ring.homes(3, *key).contains(&NodeId(*it)));
            let shared = (0..200).filter(is_shared).count();
            assert!(shared > 0, "seed {seed}");
            sum += shared;
        }
        assert!((1_750..2_250).contains(&sum), "{sum}");
    }
}
