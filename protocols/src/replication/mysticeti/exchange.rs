//! Blocks that were lost, or that a Byzantine author sent to some replicas only.
//!
//! A replica asks for blocks to which others refer, and repeats its last block to those whose block of
//! that round it lacks. So all learn of all blocks, also after a partition and without new requests.

use std::sync::Arc;

use sim_core::id::NodeId;
use sim_core::map::SortedMap;

use super::message::{Block, Message, Reference, Round};
use super::replica::Replica;
use super::suspended::Lacking;
use super::{Context, Timer, marks};
use crate::replication::catch_up;

/// The most blocks in one answer to a replica that is behind.
const MOST_SENT: usize = 256;
/// How often in a row the time between repetitions is doubled at most, while no request waits.
const DOUBLINGS: u32 = 4;

/// Whether what a replica lacks may still be waiting here.
fn is_congested(to: NodeId, ctx: &Context<'_>) -> bool {
    ctx.is_congested(to, ctx.config().fetch_after)
}

impl Replica {
    /// Looks after what it lacks some time later: blocks that others sent first may still arrive.
    pub(super) fn watch_suspended(&mut self, ctx: &mut Context<'_>) {
        self.suspended.limit(self.cluster.n);
        if self.is_fetching == self.suspended.is_empty() {
            self.is_fetching = !self.is_fetching;
            match self.is_fetching {
                true => ctx.set_timer(Timer::Fetch, ctx.config().fetch_after),
                false => ctx.cancel_timer(Timer::Fetch),
            }
        }
    }

    /// Asks for what it lacks, after twice the time each time.
    pub(super) fn look_for_blocks(&mut self, ctx: &mut Context<'_>) {
        self.is_fetching = false;
        self.suspended.look();
        self.fetch(|looks| looks.is_power_of_two(), ctx);
        self.watch_suspended(ctx);
    }

    /// Asks for what it lacks, each time another replica.
    fn fetch(&mut self, is_due: impl Fn(u32) -> bool, ctx: &mut Context<'_>) {
        let mut asked: SortedMap<NodeId, Vec<Reference>> = SortedMap::new();
        let lacking = self.suspended.lacking(&self.dag, self.me);
        for Lacking { block, authors, looks } in lacking.iter().filter(|it| is_due(it.looks)) {
            let times = looks.checked_ilog2().unwrap_or(0) as usize;
            if let Some(author) = authors.get(times % authors.len().max(1)) {
                asked.entry(*author).or_default().push(*block);
            }
        }
        let after = self.dag.quorum_round();
        // Only one is asked for whole rounds at a time. If that one is silent, the next has its turn.
        let mut asked = Vec::from_iter(asked);
        if self.asked.is_open() {
            let next = asked.partition_point(|(author, _)| *author <= self.last_asked);
            asked.rotate_left(next);
        }
        for (author, mut blocks) in asked {
            // For a gap of whole rounds, each of them would send the same blocks.
            let is_far = blocks.iter().any(|it| it.round > after + 1);
            if is_far && !self.asked.again(ctx.config().view_change_timeout, ctx) {
                continue;
            }

            // A part is of no use without the older blocks that it refers to, and it would hold up a request for them.
            if is_far && ctx.payload() > 0 {
                self.last_asked = author;
                blocks.retain(|it| it.round > after);
                blocks.extend(lacking.iter().map(|it| it.block).filter(|it| it.round <= after));
            }
            ctx.announce(marks::BLOCK_FETCHED.reached());
            ctx.send(author, Message::Fetch { blocks: blocks.into(), after });
        }
    }

    /// Sends the blocks that another lacks, and those of the rounds that it has not reached. One that names
    /// none gets the last block of this replica.
    pub(super) fn on_fetch(
        &self,
        from: NodeId,
        blocks: &[Reference],
        after: Round,
        ctx: &mut Context<'_>,
    ) {
        // Whole rounds are asked for again only after a longer time. Under load, some block nearly always waits briefly,
        // and a replica whose requests were dropped for that would never catch up.
        let is_far = blocks.iter().any(|it| it.round > after + 1);
        let config = ctx.config();
        let repeats_after = if is_far { config.view_change_timeout } else { config.fetch_after };
        if ctx.is_congested(from, repeats_after) {
            return;
        }
        if blocks.is_empty()
            && let Some(last) = &self.last
        {
            return ctx.send(from, Message::Block(Arc::clone(last)));
        }
        let old = blocks.iter().filter(|it| it.round <= after);
        let old = old.filter_map(|it| self.dag.get(*it));
        let last = blocks.iter().map(|it| it.round).max().unwrap_or(0);
        let new = self.dag.rounds(after + 1, last).filter(|(it, _)| it.round <= last);
        let all = old.chain(new.map(|(_, vertex)| vertex));
        let mut sent: Vec<_> = all.take(MOST_SENT).map(|it| Arc::clone(&it.block)).collect();
        let requests = sent.iter().map(|it| it.batch.as_slice().len());
        // Rounds are slow while they wait for the replica that is behind.
        let mut count = catch_up::blocks(requests, (2 * self.cluster.n as usize).div_ceil(3), ctx);

        // A part ends with a whole round. The next one begins after a round, and would be of no use without the rest.
        let round_at = |place: usize| sent.get(place).map(|it| it.reference.round);
        while count > 0 && round_at(count) == round_at(count - 1) {
            count += 1;
        }
        sent.truncate(count);
        if !sent.is_empty() && from != self.me {
            ctx.send(from, Message::Blocks(sent.into()));
        }
    }

    /// Receives blocks that it lacked, and asks at once for those that they lead to.
    pub(super) fn on_fetched(&mut self, blocks: &[Arc<Block>], ctx: &mut Context<'_>) {
        if self.on_blocks(blocks, ctx) {
            self.asked.answered();
            self.fetch(|_| true, ctx);
        }
    }

    /// Looks after a while whether all others have come as far as its last block.
    pub(super) fn watch(&self, ctx: &mut Context<'_>) {
        let is_urgent = self.transactions.are_waiting();
        let doublings = if is_urgent { 0 } else { self.repeats.min(DOUBLINGS) };
        ctx.set_timer(Timer::Repeat, ctx.config().view_change_timeout * (1 << doublings));
    }

    /// Repeats its last block to those whose block of that round it lacks.
    pub(super) fn repeat(&mut self, ctx: &mut Context<'_>) {
        let Some(last) = &self.last else {
            if ctx.mutant("D07") {
                return;
            }
            // It may have lost its disk, and the others take it to be up to date.
            ctx.broadcast(Message::Fetch { blocks: [].into(), after: 0 });
            self.repeats += 1;
            return self.watch(ctx);
        };
        let round = last.reference.round;
        let has_come = |node: NodeId| {
            self.dag.latest(node, Round::MAX).is_some_and(|latest| latest.round >= round)
        };
        let behind: Vec<_> = self.cluster.others(self.me).filter(|node| !has_come(*node)).collect();
        for node in &behind {
            if !is_congested(*node, ctx) {
                ctx.send(*node, Message::Repeat(Arc::clone(last)));
            }
        }
        if !behind.is_empty() {
            self.repeats += 1;
            self.watch(ctx);
        }
    }

    /// Receives the last block of another, which lacks this replica's block of that round.
    pub(super) fn on_repeat(&mut self, from: NodeId, block: Arc<Block>, ctx: &mut Context<'_>) {
        let round = block.reference.round;
        self.on_blocks(&[block], ctx);
        if let Some(last) = self.last.as_ref().filter(|last| last.reference.round >= round)
            && from != self.me
            && !is_congested(from, ctx)
        {
            ctx.send(from, Message::Block(Arc::clone(last)));
        }
    }
}
