//! The blocks that a replica knows, for protocols in which each block extends one parent.

use std::collections::BTreeMap;

use sim_core::id::NodeSet;

use super::OrderingProtocol;
use super::context::Context;
use super::payload::Payload;
use super::signed::Id;
use crate::replication::catch_up;

/// The most blocks in one answer to a fetch.
const MOST_FETCHED: usize = 256;

/// A block of a chain. Its name is [`Id::of`] the whole block.
pub trait Link: Clone + std::hash::Hash {
    /// Returns the block that it extends, or [`Id::GENESIS`].
    fn parent(&self) -> Id;
    /// Returns its content.
    fn payload(&self) -> &Payload;

    /// Returns its view. `leader_reputation` needs this and [`voters`](Self::voters).
    fn view(&self) -> Option<u64> {
        None
    }

    /// Returns the replicas whose votes it carries.
    fn voters(&self) -> NodeSet {
        NodeSet::EMPTY
    }
}

/// Blocks by their digests. They may arrive in any order.
#[derive(Clone, Debug, Hash)]
pub struct BlockTree<B> {
    blocks: BTreeMap<Id, B>,
    /// The height of each committed block.
    heights: BTreeMap<Id, u64>,
    last_committed: Id,
}

impl<B> Default for BlockTree<B> {
    fn default() -> Self {
        Self {
            blocks: BTreeMap::new(),
            heights: BTreeMap::from([(Id::GENESIS, 0)]),
            last_committed: Id::GENESIS,
        }
    }
}

impl<B: Link> BlockTree<B> {
    /// Adds a block. Returns whether it is new.
    pub fn insert(&mut self, block: &B) -> bool {
        self.blocks.insert(Id::of(block), block.clone()).is_none()
    }

    /// Returns a block, if it is known.
    pub fn get(&self, id: Id) -> Option<&B> {
        self.blocks.get(&id)
    }

    /// Returns the block that was committed last.
    pub const fn last_committed(&self) -> Id {
        self.last_committed
    }

    /// Returns `tip` and its ancestors, newest first, up to but without `end` or the first unknown block.
    pub fn ancestors(&self, tip: Id, end: Id) -> impl Iterator<Item = &B> {
        let get = move |id: Id| self.get(id).filter(|_| id != end);
        std::iter::successors(get(tip), move |block| get(block.parent()))
    }

    /// Returns as many of these as one answer to a fetch should carry. A long answer would hold up the votes of its sender.
    pub fn answer<P: OrderingProtocol>(&self, tip: Id, end: Id, ctx: &Context<P>) -> Vec<B> {
        let requests = self
            .ancestors(tip, end)
            .take(MOST_FETCHED)
            .map(|it| it.payload().requests().as_slice().len());
        self.ancestors(tip, end).take(catch_up::blocks(requests, 0, ctx)).cloned().collect()
    }

    /// Returns the uncommitted blocks from `tip` back, newest first.
    ///
    /// # Errors
    /// The newest block of that branch that is unknown, and has to be fetched.
    pub fn uncommitted(&self, tip: Id) -> Result<Vec<&B>, Id> {
        let (mut branch, mut id) = (Vec::new(), tip);
        while !self.heights.contains_key(&id) {
            let block = self.get(id).ok_or(id)?;
            branch.push(block);
            id = block.parent();
        }
        Ok(branch)
    }

    /// [Commits](Context::commit) `tip` and its uncommitted ancestors, oldest first. Returns whether it committed any.
    /// It commits none while one of them is unknown, so call it again when blocks arrive.
    pub fn commit<P: OrderingProtocol>(&mut self, tip: Id, ctx: &mut Context<P>) -> bool {
        let branch: Vec<B> =
            self.uncommitted(tip).unwrap_or_default().into_iter().cloned().collect();
        for block in branch.iter().rev() {
            // A fork gets heights that are taken, so the invariant sees it even if all replicas commit both branches.
            let (id, height) = (Id::of(block), self.heights[&block.parent()] + 1);
            self.heights.insert(id, height);
            self.last_committed = id;
            ctx.commit_at(height, id, block.payload());
            match block.view() {
                Some(view) => ctx.pacemaker().commit(view, || block.voters()),
                None => assert!(ctx.pacemaker().is_fixed(), "leader_reputation needs `Link::view`"),
            }
        }
        !branch.is_empty()
    }
}
