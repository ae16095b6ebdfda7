//! The graph of blocks that a replica knows. It has a block only with all blocks before it.

use std::sync::Arc;

use sim_core::id::{Cluster, NodeId};
use sim_core::map::{SortedMap, SortedSet};

use super::message::{Block, Reference, Round};
use crate::problem::place;

/// A block in the graph.
#[derive(Clone, Debug, Hash)]
pub(crate) struct Vertex {
    /// The block.
    pub block: Arc<Block>,
    /// The blocks of leaders, two rounds before, for which it refers to a quorum of votes.
    pub certifies: Vec<Reference>,
    /// Whether it was committed.
    pub is_committed: bool,
}

/// The graph.
#[derive(Clone, Debug, Hash)]
pub(crate) struct Dag {
    quorum: usize,
    /// Whether two blocks of one author count as those of two (D04).
    counts_blocks: bool,
    /// By round, in the order of references.
    rounds: Vec<Vec<(Reference, Vertex)>>,
    /// By author and round: the block that it knew first.
    chains: Vec<SortedMap<Round, Reference>>,
    quorum_round: Round,
}

/// Where a block is among those of its round, or belongs.
fn find(blocks: &[(Reference, Vertex)], block: Reference) -> Result<usize, usize> {
    // Usually each replica has made one block.
    let usual = block.author.index();
    match blocks.get(usual) {
        Some((reference, _)) if *reference == block => Ok(usual),
        _ => blocks.binary_search_by_key(&block, |(reference, _)| *reference),
    }
}

impl Dag {
    /// A graph without blocks.
    pub(crate) fn new(cluster: Cluster, quorum: usize, counts_blocks: bool) -> Self {
        Self {
            quorum,
            counts_blocks,
            rounds: Vec::new(),
            chains: vec![SortedMap::new(); cluster.n as usize],
            quorum_round: 0,
        }
    }

    /// Whether it has this block.
    pub(crate) fn knows(&self, block: Reference) -> bool {
        self.get(block).is_some()
    }

    /// A block, if it has it.
    pub(crate) fn get(&self, block: Reference) -> Option<&Vertex> {
        let blocks = self.rounds.get(block.round as usize)?;
        find(blocks, block).ok().map(|at| &blocks[at].1)
    }

    /// The last round in which it has a block.
    pub(crate) const fn top(&self) -> Round {
        (self.rounds.len() as Round).saturating_sub(1)
    }

    /// The last round in which it has blocks of a quorum.
    pub(crate) const fn quorum_round(&self) -> Round {
        self.quorum_round
    }

    /// The blocks of these rounds, in their order.
    pub(crate) fn rounds(
        &self,
        from: Round,
        to: Round,
    ) -> impl Iterator<Item = (Reference, &Vertex)> {
        let end = self.rounds.len().min(to as usize + 1);
        let rounds = self.rounds.get(from as usize..end).unwrap_or_default();
        rounds.iter().flatten().map(|(reference, vertex)| (*reference, vertex))
    }

    /// How many replicas have a block in this round of which that is true.
    pub(crate) fn authors(&self, round: Round, holds: impl Fn(&Vertex) -> bool) -> usize {
        let mut last = None;
        let blocks = self.rounds(round, round).filter(|(_, vertex)| holds(vertex));
        let is_another = |(reference, _): &(Reference, &Vertex)| {
            last.replace(reference.author) != Some(reference.author) || self.counts_blocks
        };
        blocks.filter(is_another).count()
    }

    /// The blocks of an author in a round: several if it is Byzantine.
    pub(crate) fn blocks_of(
        &self,
        author: NodeId,
        round: Round,
    ) -> impl Iterator<Item = Reference> {
        let blocks = self.rounds.get(round as usize).map_or(&[][..], Vec::as_slice);
        let first = blocks.partition_point(|(reference, _)| reference.author < author);
        let references = blocks[first..].iter().map(|(reference, _)| *reference);
        references.take_while(move |reference| reference.author == author)
    }

    /// The last block of an author before a round; of several in one round, that which it knew first.
    pub(crate) fn latest(&self, author: NodeId, before: Round) -> Option<Reference> {
        let chain = self.chains.get(author.index())?;
        chain.range(..before).next_back().map(|(_, reference)| *reference)
    }

    /// Adds a block; all before it are known. Returns whether its author made another in that round.
    pub(crate) fn add(&mut self, block: Arc<Block>, certifies: Vec<Reference>) -> bool {
        let reference = block.reference;
        let blocks = place(&mut self.rounds, reference.round as usize);
        blocks.reserve_exact(self.chains.len().saturating_sub(blocks.len()));
        if let Err(at) = find(blocks, reference) {
            blocks.insert(at, (reference, Vertex { block, certifies, is_committed: false }));
        }
        let chain = &mut self.chains[reference.author.index()];
        let first = *chain.entry(reference.round).or_insert(reference);
        if reference.round > self.quorum_round
            && self.authors(reference.round, |_| true) >= self.quorum
        {
            self.quorum_round = reference.round;
        }
        first != reference
    }

    /// These blocks and those before them, as far as that is true of all on the way.
    pub(crate) fn history(
        &self,
        from: &[Reference],
        holds: impl Fn(&Vertex) -> bool,
    ) -> SortedSet<Reference> {
        let mut found = SortedSet::new();
        let mut open = from.to_vec();
        while let Some(next) = open.pop() {
            if !found.contains(&next)
                && let Some(vertex) = self.get(next).filter(|vertex| holds(vertex))
            {
                found.insert(next);
                open.extend(&vertex.block.parents);
            }
        }
        found
    }

    /// Commits a block. Returns it.
    ///
    /// # Panics
    /// If it is not known.
    pub(crate) fn commit(&mut self, block: Reference) -> Arc<Block> {
        let blocks = &mut self.rounds[block.round as usize];
        let at = find(blocks, block).expect("only known blocks are committed");
        let vertex = &mut blocks[at].1;
        vertex.is_committed = true;
        Arc::clone(&vertex.block)
    }
}
