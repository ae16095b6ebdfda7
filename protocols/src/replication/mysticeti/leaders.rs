//! The decision rule: which blocks of leaders are committed, and which leaders are skipped.
//!
//! It reads nothing but the graph, so replicas with the same blocks decide alike. A block of the next
//! round votes for a leader's block by referring to it, and a block of the round after that certifies
//! it by referring to a quorum of votes.

use sim_core::id::{Cluster, NodeId};
use sim_core::map::SortedMap;

use super::Context;
use super::dag::Dag;
use super::message::{Block, Reference, Round};

/// Rounds from a leader's block to its certificates.
pub(super) const WAVE: Round = 3;

/// The place of one leader in the order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
pub(crate) struct Slot {
    /// The round.
    pub round: Round,
    /// Which of the leaders of that round, from 0.
    pub rank: u32,
}

/// What was decided of a leader.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub(crate) struct Decision {
    /// Its block that is committed; `None` if it is skipped.
    pub block: Option<Reference>,
    /// Whether the next two rounds decided it, and not a later leader.
    pub is_direct: bool,
}

/// The leaders that are not committed or skipped.
#[derive(Clone, Debug, Hash)]
pub(crate) struct Leaders {
    cluster: Cluster,
    quorum: usize,
    /// How many there are in each round.
    number: u32,
    /// The rounds in a row with the same ones.
    rounds_of_turn: Round,
    next: Slot,
    /// What is decided from the next one on.
    decided: SortedMap<Slot, Decision>,
}

/// The replica of this rank in a round: they take turns.
pub(crate) const fn replica(cluster: Cluster, slot: Slot) -> NodeId {
    NodeId(((slot.round + slot.rank as Round) % cluster.n as Round) as u32)
}

impl Leaders {
    /// Begins with the first leader of round 1.
    pub(crate) const fn new(cluster: Cluster, quorum: usize, number: u32) -> Self {
        let next = Slot { round: 1, rank: 0 };
        Self { cluster, quorum, number, rounds_of_turn: 1, next, decided: SortedMap::new() }
    }

    pub(super) fn with_rounds_of_turn(self, rounds: u32) -> Self {
        Self { rounds_of_turn: rounds.into(), ..self }
    }

    /// The turn to which a round belongs.
    pub(super) const fn turn(&self, round: Round) -> Round {
        round / self.rounds_of_turn
    }

    pub(super) const fn replica(&self, slot: Slot) -> NodeId {
        replica(self.cluster, Slot { round: self.turn(slot.round), ..slot })
    }

    /// The first round with a leader that is not committed or skipped.
    pub(crate) const fn round(&self) -> Round {
        self.next.round
    }

    const fn after(&self, Slot { round, rank }: Slot) -> Slot {
        if rank + 1 < self.number {
            Slot { round, rank: rank + 1 }
        } else {
            Slot { round: round + 1, rank: 0 }
        }
    }

    /// The blocks of leaders for which this block refers to a quorum of votes.
    pub(crate) fn certified_by(&self, block: &Block, dag: &Dag) -> Vec<Reference> {
        let round = block.reference.round;
        if round < WAVE {
            return Vec::new();
        }
        let votes = block.parents.iter().filter(|vote| vote.round + 1 == round);
        let votes: Vec<_> = votes.filter_map(|vote| dag.get(*vote)).collect();
        let ranks = 0..self.number;
        let certified = ranks.filter_map(|rank| {
            let leader = self.replica(Slot { round: round + 1 - WAVE, rank });
            let mut blocks = dag.blocks_of(leader, round + 1 - WAVE);
            blocks.find(|proposal| {
                let votes =
                    votes.iter().filter(|vote| vote.block.parent(leader) == Some(*proposal));
                votes.count() >= self.quorum
            })
        });
        // Each vertex keeps this for the whole run, so it gets no spare room.
        let mut all = Vec::with_capacity(self.number as usize);
        all.extend(certified);
        all
    }

    /// Whether more votes in the next round cannot matter for the first leader of a round, or none are
    /// to come.
    pub(crate) fn is_settled(&self, round: Round, dag: &Dag) -> bool {
        let slot = Slot { round, rank: 0 };
        let has_quorum = |proposal| self.votes(proposal, dag) >= self.quorum;
        slot < self.next
            || self.decided.contains_key(&slot)
            || dag.blocks_of(self.replica(slot), round).any(has_quorum)
            || dag.authors(round + 1, |_| true) == self.cluster.n as usize
    }

    fn votes(&self, proposal: Reference, dag: &Dag) -> usize {
        dag.authors(proposal.round + 1, |it| it.block.parent(proposal.author) == Some(proposal))
    }

    /// Decides what the graph allows to, from the last leader to the first.
    pub(crate) fn decide(&mut self, dag: &Dag, ctx: &Context<'_>) {
        for round in (self.next.round..dag.top()).rev() {
            for rank in (0..self.number).rev() {
                let slot = Slot { round, rank };
                if slot < self.next || self.decided.contains_key(&slot) {
                    continue;
                }
                let decision =
                    self.directly(slot, dag, ctx).or_else(|| self.indirectly(slot, dag, ctx));
                if let Some(decision) = decision {
                    self.decided.insert(slot, decision);
                }
            }
        }
    }

    /// Commits a block with a quorum of certificates, and skips a leader if for each of its blocks a
    /// quorum did not vote.
    fn directly(&self, slot: Slot, dag: &Dag, ctx: &Context<'_>) -> Option<Decision> {
        let Slot { round, .. } = slot;
        if dag.authors(round + 1, |_| true) < self.quorum {
            return None;
        }
        let leader = self.replica(slot);
        let enough = if ctx.mutant("D01") { 1 } else { self.quorum };
        let is_committed = |proposal: &Reference| {
            dag.authors(round + 2, |it| it.certifies.contains(proposal)) >= enough
        };
        if let Some(block) = dag.blocks_of(leader, round).find(is_committed) {
            return Some(Decision { block: Some(block), is_direct: true });
        }
        let is_blamed = |proposal| {
            dag.authors(round + 1, |it| it.block.parent(leader) != Some(proposal)) >= self.quorum
        };
        let is_skipped = dag.blocks_of(leader, round).all(is_blamed);
        is_skipped.then_some(Decision { block: None, is_direct: true })
    }

    /// Decides as the next committed leader of a later wave does: its block has a certificate in its
    /// history, or has none.
    fn indirectly(&self, slot: Slot, dag: &Dag, ctx: &Context<'_>) -> Option<Decision> {
        let Slot { round, .. } = slot;
        let distance = if ctx.mutant("D05") { 1 } else { WAVE };
        let mut later = Slot { round: round + distance, rank: 0 };
        let anchor = loop {
            match self.decided.get(&later)?.block {
                Some(anchor) => break anchor,
                None => later = self.after(later),
            }
        };
        let leader = self.replica(slot);
        let last = if ctx.mutant("D03") { round } else { round + 2 };
        let history = dag.history(&[anchor], |it| it.block.reference.round >= last);
        let is_proposal = |it: &Reference| (it.round, it.author) == (round, leader);
        let block = if ctx.mutant("D03") {
            history.into_iter().find(is_proposal)
        } else {
            let certified = history.into_iter().filter_map(|it| dag.get(it));
            certified.flat_map(|it| &it.certifies).copied().find(is_proposal)
        };
        Some(Decision { block, is_direct: false })
    }

    /// The next leader's decision, if there is one.
    pub(crate) fn next(&mut self, ctx: &Context<'_>) -> Option<Decision> {
        let is_passed_over =
            || ctx.mutant("D02") && self.decided.values().any(|later| later.block.is_some());
        let decision = match self.decided.get(&self.next) {
            Some(decision) => *decision,
            None if is_passed_over() => Decision { block: None, is_direct: true },
            None => return None,
        };
        self.decided.remove(&self.next);
        self.next = self.after(self.next);
        Some(decision)
    }
}
