//! Blocks that wait for others before them, and whom to ask for these.

use std::sync::Arc;

use sim_core::id::NodeId;
use sim_core::map::{SortedMap, SortedSet};

use super::dag::Dag;
use super::message::{Block, Reference};

/// The most blocks of each replica that are kept.
const MOST: usize = 16;
/// After so many looks, a block is forgotten. Perhaps there are none before it; and if others refer to
/// it, it is fetched with them.
const MOST_LOOKS: u32 = 64;

/// Blocks of which a replica lacks some of those before them.
#[derive(Clone, Debug, Hash, Default)]
pub(crate) struct Suspended {
    /// Each with how often the replica looked since whether the others had come.
    blocks: SortedMap<Reference, (Arc<Block>, u32)>,
}

/// A block that a replica lacks.
#[derive(Clone, Debug)]
pub(crate) struct Lacking {
    /// The block.
    pub block: Reference,
    /// Whom to ask, in this order: the authors of later blocks, which have all before them, and at last
    /// its own author, which did not send it.
    pub authors: Vec<NodeId>,
    /// How often the replica looked for it since the last block came that leads to it.
    pub looks: u32,
}

impl Suspended {
    /// Whether there are none.
    pub(crate) fn is_empty(&self) -> bool {
        self.blocks.is_empty()
    }

    /// Whether this one is among them.
    pub(crate) fn contains(&self, block: Reference) -> bool {
        self.blocks.contains_key(&block)
    }

    /// Adds a block, after which the replica looked so often.
    pub(crate) fn insert(&mut self, block: Arc<Block>, looks: u32) {
        self.blocks.insert(block.reference, (block, looks));
    }

    /// Takes all blocks, those of earlier rounds first, each with how often the replica looked.
    pub(crate) fn take(&mut self) -> impl Iterator<Item = (Arc<Block>, u32)> + use<> {
        std::mem::take(&mut self.blocks).into_values()
    }

    /// Forgets those of the last rounds, if there are too many for so many replicas.
    pub(crate) fn limit(&mut self, replicas: u32) {
        while self.blocks.len() > MOST * replicas as usize {
            self.blocks.pop_last();
        }
    }

    /// Counts a look after the blocks before them.
    pub(crate) fn look(&mut self) {
        self.blocks.values_mut().for_each(|(_, looks)| *looks += 1);
        self.blocks.retain(|_, (_, looks)| *looks <= MOST_LOOKS);
    }

    /// The blocks that replica `me` lacks.
    pub(crate) fn lacking(&self, dag: &Dag, me: NodeId) -> Vec<Lacking> {
        let mut found: SortedMap<Reference, (SortedSet<NodeId>, u32)> = SortedMap::new();
        // Blocks of later rounds come first, so all that leads to a block is known when its turn comes.
        for (reference, (block, looks)) in self.blocks.iter().rev() {
            let (mut authors, later) =
                found.remove(reference).unwrap_or((SortedSet::new(), *looks));
            authors.insert(reference.author);
            for parent in block.parents.iter().filter(|parent| !dag.knows(**parent)) {
                let (known, least) = found.entry(*parent).or_insert((SortedSet::new(), u32::MAX));
                known.extend(&authors);
                *least = later.min(*looks).min(*least);
            }
        }
        let lacking = found.into_iter().map(|(block, (mut authors, looks))| {
            authors.remove(&block.author);
            let authors = authors.into_iter().chain([block.author]);
            Lacking { block, authors: authors.filter(|author| *author != me).collect(), looks }
        });
        lacking.collect()
    }
}
