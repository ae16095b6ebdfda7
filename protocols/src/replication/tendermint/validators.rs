//! The votes of the replicas, and whose turn it is to propose: types/validator_set.go of CometBFT.

use std::cmp::Reverse;

use sim_core::id::{Cluster, NodeId};

use super::Config;
use super::message::{Height, Round};

#[derive(Clone, Debug, Hash)]
pub(super) struct Validators {
    /// Empty if each has one vote.
    pub(super) powers: Vec<u64>,
    pub(super) total: u64,
    /// Before the first round of the current height.
    priorities: Vec<i64>,
}

impl Validators {
    pub(super) fn new(cluster: Cluster, config: &Config) -> Self {
        Self::with(cluster, config.voting_power.clone())
    }

    fn with(cluster: Cluster, powers: Vec<u64>) -> Self {
        let total = if powers.is_empty() {
            cluster.n.into()
        } else {
            // A sum that is too large is refused before any run.
            powers.iter().copied().fold(0, u64::saturating_add).min(u64::MAX / 2)
        };
        Self { priorities: vec![0; powers.len()], powers, total }
    }

    pub(super) fn power(&self, node: NodeId) -> u64 {
        self.powers.get(node.index()).copied().unwrap_or(1)
    }

    pub(super) const fn quorum(&self) -> u64 {
        2 * self.total / 3 + 1
    }

    /// No node may be named twice.
    pub(super) fn votes(&self, nodes: impl Iterator<Item = NodeId>) -> u64 {
        if self.powers.is_empty() {
            nodes.count() as u64
        } else {
            nodes.map(|node| self.power(node)).sum()
        }
    }

    pub(super) fn is_quorum(&self, nodes: impl Iterator<Item = NodeId>) -> bool {
        self.votes(nodes) >= self.quorum()
    }

    /// The votes that may be Byzantine.
    pub(super) const fn spare(&self) -> u64 {
        self.total.saturating_sub(self.quorum())
    }

    /// The most replicas that may fail, whichever they are.
    pub(super) fn tolerated(&self) -> u32 {
        if self.powers.is_empty() {
            return self.spare() as u32;
        }
        let mut powers = self.powers.clone();
        powers.sort_by_key(|power| Reverse(*power));

        let (mut votes, mut count) = (0_u64, 0);
        for power in powers {
            votes = votes.saturating_add(power);
            count += u32::from(votes <= self.spare());
        }
        count
    }

    /// A failed round does not move the turns of later heights, so whoever stands in proposes the next height too.
    pub(super) fn proposer(&self, height: Height, round: Round) -> NodeId {
        if self.powers.is_empty() {
            return NodeId(((height + Height::from(round)) % self.total) as u32);
        }
        let mut later = self.clone();
        // The turns repeat once each vote has had one.
        for _ in 0..u64::from(round) % self.total {
            later.take_turn();
        }
        later.take_turn().expect("there is a replica")
    }

    /// Each priority grows by its power. The highest has the turn, and pays with the total.
    pub(super) fn take_turn(&mut self) -> Option<NodeId> {
        for (priority, power) in self.priorities.iter_mut().zip(&self.powers) {
            *priority += *power as i64;
        }
        let (node, highest) =
            self.priorities.iter_mut().enumerate().min_by_key(|(_, it)| Reverse(**it))?;
        *highest -= self.total as i64;
        Some(NodeId(node as u32))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn turns_and_tolerance_follow_the_power() {
        let of =
            |powers: &[u64]| Validators::with(Cluster { n: powers.len() as u32 }, powers.to_vec());
        let heavy = of(&[20, 20, 20, 40]);
        assert_eq!([0, 1, 2, 3, 4, 5].map(|round| heavy.proposer(1, round).0), [3, 0, 1, 2, 3, 3]);
        assert!(!heavy.is_quorum((0..3).map(NodeId)) && heavy.is_quorum((1..4).map(NodeId)));
        assert_eq!(
            [&heavy, &of(&[33, 33, 33, 1]), &of(&[5; 7])].map(Validators::tolerated),
            [0, 1, 2]
        );
    }
}
