//! The replicas outside of the in-sync set that may still be promoted: Kafka's eligible leader replicas (KIP-966).
//!
//! While the set has fewer than `min_in_sync` members, no write is acknowledged. So whoever leaves it then has every
//! acknowledged write, unless an unclean restart has taken what it had not synced.

use sim_core::id::{NodeId, NodeSet};

/// The replicas that left an in-sync set which was too small.
#[derive(Clone, PartialEq, Eq, Debug, Default, Hash)]
pub(crate) struct Eligible {
    nodes: NodeSet,
    /// The in-sync set at the last revision.
    in_sync: NodeSet,
    /// Whether the last member of that set has restarted uncleanly. It then leads only if nobody else can.
    is_last_unclean: bool,
}

impl Eligible {
    /// Follows a change of the in-sync set (`maybePopulateTargetElr`).
    pub(super) fn revise(&mut self, in_sync: &NodeSet, min_in_sync: u32) {
        let former = std::mem::replace(&mut self.in_sync, in_sync.clone());
        if in_sync.len() >= min_in_sync {
            self.nodes.clear();
        } else {
            let all = self.nodes.iter().chain(former.iter());
            self.nodes = all.filter(|node| !in_sync.contains(*node)).collect();
        }
    }

    pub(super) fn on_unclean_restart(&mut self, node: NodeId) {
        self.nodes.remove(node);
        self.is_last_unclean |= self.in_sync.len() == 1 && self.in_sync.contains(node);
    }

    pub(super) fn on_promotion(&mut self, primary: NodeId) {
        // Under a primary that may lack writes, the logs of the others count for nothing.
        let is_unclean = !self.nodes.contains(primary)
            && (self.is_last_unclean || !self.in_sync.contains(primary));
        if is_unclean {
            self.nodes.clear();
        }
        if is_unclean || self.is_last_unclean {
            self.in_sync.clear();
        }
        self.is_last_unclean = false;
    }

    /// The replicas that may be promoted without an unclean election.
    pub(super) fn candidates(&self, in_sync: &NodeSet) -> NodeSet {
        let mut candidates = self.nodes.clone();
        if !self.is_last_unclean || candidates.is_empty() {
            candidates.extend(in_sync.iter());
        }
        candidates
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(nodes: &[u32]) -> NodeSet {
        nodes.iter().copied().map(NodeId).collect()
    }

    /// Of three replicas with `min_in_sync=2`, n2 and then n1 have left.
    fn shrunk() -> Eligible {
        let mut eligible = Eligible::default();
        for in_sync in [&[0, 1, 2][..], &[0, 1], &[0]] {
            eligible.revise(&set(in_sync), 2);
        }
        eligible
    }

    #[test]
    fn only_who_left_below_the_minimum_is_eligible() {
        let mut eligible = shrunk();
        assert_eq!(eligible.candidates(&set(&[0])), set(&[0, 1]));
        eligible.revise(&set(&[0, 2]), 2);
        assert_eq!(eligible.candidates(&set(&[0, 2])), set(&[0, 2]));
    }

    #[test]
    fn the_last_primary_leads_once_all_have_restarted_uncleanly() {
        let mut eligible = shrunk();
        eligible.on_unclean_restart(NodeId(0));
        assert_eq!(eligible.candidates(&set(&[0])), set(&[1]));
        eligible.on_unclean_restart(NodeId(1));
        assert_eq!(eligible.candidates(&set(&[0])), set(&[0]));
    }

    #[test]
    fn an_unclean_election_leaves_nobody_eligible() {
        for (primary, candidates) in [(1, &[0, 1][..]), (2, &[2])] {
            let mut eligible = shrunk();
            eligible.on_promotion(NodeId(primary));
            eligible.revise(&set(&[primary]), 2);
            assert_eq!(eligible.candidates(&set(&[primary])), set(candidates));
        }
    }
}
