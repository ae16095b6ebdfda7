//! The replica: it adds a block to each round, and executes what the leaders' blocks commit.

mod audits;

use std::collections::BTreeSet;
use std::sync::Arc;

use sim_core::id::{Cluster, NodeId, NodeSet, OpId};
use sim_core::protocol::{DiskMark, Stored};
use sim_core::protocol_event::ProtocolEvent;
use sim_core::time::{Duration, Time};

use super::dag::Dag;
use super::leaders::{Leaders, Slot, WAVE};
use super::marks;
use super::message::{Block, Message, Record, Reference, Round};
use super::suspended::Suspended;
use super::{Context, Timer};
use crate::replication::catch_up::Asked;
use crate::replication::chain::{Milestone, Transactions};
use crate::replication::more_than_two_thirds;
use crate::replication::pbft::message::Batch;

/// For how many rounds a request stays in the share of one replica, which may be censoring it.
const ROUNDS_OF_SHARE: Round = 32;

/// One replica.
#[derive(Clone, Debug, Hash)]
pub struct Replica {
    pub(super) me: NodeId,
    pub(super) cluster: Cluster,
    quorum: usize,
    pub(super) dag: Dag,
    leaders: Leaders,
    /// Its own last block.
    pub(super) last: Option<Arc<Block>>,
    /// The last round of each replica's blocks to which its own refer.
    referred: Vec<Round>,
    /// When it came to know a quorum of blocks of the last such round.
    since: Time,
    /// How many rounds in a row it did not wait any longer for the leader.
    failures: u32,
    /// The last turn whose leader it has waited for in vain. It waits for none of its further blocks.
    given_up: Option<Round>,
    /// Until when it waits for a leader.
    waits_until: Option<Time>,
    /// The replicas whose connections were closed, and from which nothing has come since.
    disconnected: NodeSet,
    pub(super) suspended: Suspended,
    /// Whether the time runs after which it asks for what it lacks.
    pub(super) is_fetching: bool,
    pub(super) asked: Asked,
    /// Whom it has last asked for a part.
    pub(super) last_asked: NodeId,
    /// How often it repeated its last block.
    pub(super) repeats: u32,
    /// How many blocks of leaders it committed.
    height: u64,
    pub(super) transactions: Transactions,
    /// Whether a client has submitted what it knew already. Another replica may have proposed that.
    has_retries: bool,
    is_booting: bool,
    milestones: Vec<Milestone>,
}

impl Replica {
    /// The round of its last block, 0 before the first.
    pub fn round(&self) -> Round {
        self.last.as_ref().map_or(0, |last| last.reference.round)
    }

    /// The number of committed blocks of leaders.
    pub const fn height(&self) -> u64 {
        self.height
    }

    /// What it reached since its last input.
    pub fn milestones(&self) -> &[Milestone] {
        &self.milestones
    }

    pub(super) fn boot(disk: &[Stored<Record>], ctx: &mut Context<'_>) -> Self {
        let cluster = ctx.cluster();
        let quorum = more_than_two_thirds(cluster) as usize;
        let mut replica = Self {
            me: ctx.me(),
            cluster,
            quorum,
            dag: Dag::new(cluster, quorum, ctx.mutant("D04")),
            leaders: Leaders::new(cluster, quorum, ctx.config().leaders)
                .with_rounds_of_turn(ctx.config().pacing().leader_views),
            last: None,
            referred: vec![0; cluster.n as usize],
            since: ctx.elapsed(),
            failures: 0,
            given_up: None,
            waits_until: None,
            disconnected: NodeSet::EMPTY,
            suspended: Suspended::default(),
            is_fetching: false,
            asked: Asked::default(),
            last_asked: NodeId(0),
            repeats: 0,
            height: 0,
            transactions: Transactions::new(ctx.config().submit),
            has_retries: false,
            is_booting: true,
            milestones: Vec::new(),
        };
        for stored in disk {
            // What comes after a damaged block is suspended, and that block is fetched again.
            if let Stored::Intact(Record::Block(block)) = stored {
                replica.keep_last(block);
                replica.suspended.insert(Arc::clone(block), 0);
            }
        }
        replica.attach(ctx);
        replica.is_booting = false;
        if let Some(last) = &replica.last {
            ctx.broadcast(Message::Repeat(Arc::clone(last)));
            replica.watch(ctx);
        } else if ctx.elapsed() > Time::ZERO {
            replica.repeat(ctx);
        }
        replica.advance(ctx);
        replica
    }

    pub(super) fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_>) {
        self.milestones.clear();
        self.disconnected.remove(from);
        match message {
            Message::Request(request) => {
                self.has_retries |= self.transactions.knows(request.op);
                self.transactions.on_request(request, ctx);
            }
            _ if !self.cluster.contains(from) => {}
            Message::Block(block) => {
                self.on_blocks(&[block], ctx);
            }
            Message::Repeat(block) => self.on_repeat(from, block, ctx),
            Message::Fetch { blocks, after } => self.on_fetch(from, &blocks, after, ctx),
            Message::Blocks(blocks) => self.on_fetched(&blocks, ctx),
            Message::Reply(_) => {}
        }
        self.advance(ctx);
    }

    pub(super) fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_>) {
        self.milestones.clear();
        match timer {
            Timer::Leader => self.waits_until = None,
            Timer::Fetch => self.look_for_blocks(ctx),
            Timer::Repeat => self.repeat(ctx),
        }
        self.advance(ctx);
    }

    pub(super) fn on_refused(&mut self, peer: NodeId, ctx: &mut Context<'_>) {
        self.milestones.clear();
        self.disconnected.insert(peer);
        self.advance(ctx);
    }

    /// Receives blocks, and adds those to the graph of which it has all before them. Returns whether any
    /// is new.
    pub(super) fn on_blocks(&mut self, blocks: &[Arc<Block>], ctx: &mut Context<'_>) -> bool {
        let mut has_new = false;
        for block in blocks {
            let reference = block.reference;
            let is_new = !self.dag.knows(reference) && !self.suspended.contains(reference);
            if is_new && block.is_sound(self.cluster, self.quorum) {
                self.suspended.insert(Arc::clone(block), 0);
                has_new = true;
            }
        }
        self.attach(ctx);
        has_new
    }

    fn attach(&mut self, ctx: &mut Context<'_>) {
        // Blocks of earlier rounds come first, so one pass finds all.
        for (block, looks) in self.suspended.take() {
            if block.parents.iter().all(|parent| self.dag.knows(*parent)) {
                self.add(block, ctx);
            } else {
                self.suspended.insert(block, looks);
            }
        }
        self.watch_suspended(ctx);
        self.execute(ctx);
    }

    /// Adds a block to the graph.
    fn add(&mut self, block: Arc<Block>, ctx: &mut Context<'_>) {
        if !self.is_booting {
            ctx.persist(Record::Block(Arc::clone(&block)));
        }
        for request in block.batch.as_slice() {
            self.transactions.enter(*request);
        }
        // Its own come from others too, after its disk was lost.
        self.keep_last(&block);
        let certified = self.leaders.certified_by(&block, &self.dag);
        for Reference { round, author, digest } in &certified {
            let (view, height) = (*round, author.0.into());
            self.milestones.push(Milestone::Certified { view, height, block: *digest });
        }
        let before = self.dag.quorum_round();
        if self.dag.add(block, certified) {
            ctx.announce(marks::EQUIVOCATION_SEEN.reached());
        }
        if self.dag.quorum_round() > before {
            self.since = ctx.elapsed();
        }
    }

    fn keep_last(&mut self, block: &Arc<Block>) {
        if block.reference.author != self.me {
            return;
        }
        for parent in &block.parents {
            let referred = &mut self.referred[parent.author.index()];
            *referred = parent.round.max(*referred);
        }
        if block.reference.round > self.round() {
            self.last = Some(Arc::clone(block));
        }
    }

    /// Executes what is decided.
    fn execute(&mut self, ctx: &mut Context<'_>) {
        self.leaders.decide(&self.dag, ctx);
        while let Some(decision) = self.leaders.next(ctx) {
            let mark = match (decision.block, decision.is_direct) {
                (Some(_), true) => None,
                (Some(_), false) => Some(marks::COMMITTED_INDIRECTLY),
                (None, true) => Some(marks::LEADER_SKIPPED),
                (None, false) => Some(marks::SKIPPED_INDIRECTLY),
            };
            if let Some(mark) = mark {
                ctx.announce(mark.reached());
            }
            if let Some(leader) = decision.block {
                self.commit(leader, ctx);
            }
        }
    }

    /// Commits a leader's block with all before it that are not committed, in the order of rounds and
    /// authors.
    fn commit(&mut self, leader: Reference, ctx: &mut Context<'_>) {
        self.height += 1;
        ctx.count_block_under_load(self.height);
        self.milestones.push(Milestone::Committed { height: self.height, block: leader.digest });
        let from = if ctx.mutant("D06") {
            self.dag.rounds(leader.round, leader.round).map(|(reference, _)| reference).collect()
        } else {
            vec![leader]
        };
        for block in self.dag.history(&from, |it| !it.is_committed) {
            let block = self.dag.commit(block);
            block.batch.count_commit(ctx);
            // The blocks that commit it are on the disks of their authors.
            ctx.wait_for(DiskMark::NONE);
            self.transactions.commit(&block.batch, self.is_booting, ctx);
            ctx.wait_for(DiskMark::ALL);
        }
        ctx.announce(ProtocolEvent::Committed { index: self.height });
    }

    /// The round of its next block, if there is any need for one: a request waits, or somebody has
    /// begun that round.
    fn next_round(&self) -> Option<Round> {
        let (next, top) = (self.round() + 1, self.dag.top());
        // Others may need its blocks for what is not decided (Qiu, Xiao and Shao); it leaves out only
        // those of rounds long past.
        let round =
            if top > next + WAVE { next.max(top.min(self.leaders.round() + 2)) } else { next };
        let is_needed = top >= round || self.transactions.are_waiting();
        (is_needed && round <= self.dag.quorum_round() + 1).then_some(round)
    }

    /// Whether it need not wait: it has the block of the last round's leader, and the votes for the one
    /// before, or is behind. Like the authors' code, it waits only for replicas that are connected.
    fn is_ready(&self, round: Round) -> bool {
        let has_leader = !self.lacks_leader(round) || self.has_given_up(round);
        let has_votes = round <= 2
            || self.leaders.is_settled(round - 2, &self.dag)
            || !self.cluster.nodes().any(|node| self.is_awaited(node, round));
        has_leader && has_votes || self.dag.quorum_round() >= round
    }

    /// Whether the block of a replica in the round before this one may still come.
    fn is_awaited(&self, node: NodeId, round: Round) -> bool {
        !self.disconnected.contains(node) && self.dag.blocks_of(node, round - 1).next().is_none()
    }

    fn lacks_leader(&self, round: Round) -> bool {
        round > 1
            && self.is_awaited(self.leaders.replica(Slot { round: round - 1, rank: 0 }), round)
    }

    /// Whether it has given up the leader of the round before this one.
    fn has_given_up(&self, round: Round) -> bool {
        self.given_up == Some(self.leaders.turn(round - 1))
    }

    /// Makes the blocks that are due.
    fn advance(&mut self, ctx: &mut Context<'_>) {
        while let Some(round) = self.next_round() {
            if self.is_ready(round) {
                if !self.has_given_up(round) {
                    self.failures = 0;
                }
            } else {
                let timeout = ctx.config().pacing().timeout_after(self.failures);
                let until = self.since + timeout;
                if ctx.elapsed() < until {
                    return self.wait(until, ctx);
                }
                self.failures += 1;
                if self.lacks_leader(round) {
                    self.given_up = Some(self.leaders.turn(round - 1));
                }
                ctx.announce(ProtocolEvent::ViewChanged { term: round });
            }
            self.propose(round, ctx);
        }
        if self.waits_until.take().is_some() {
            ctx.cancel_timer(Timer::Leader);
        }
    }

    fn wait(&mut self, until: Time, ctx: &mut Context<'_>) {
        if self.waits_until.replace(until) != Some(until) {
            ctx.set_timer(Timer::Leader, until.since(ctx.elapsed()).max(Duration::from_nanos(1)));
        }
    }

    /// Makes a block. It refers to all blocks of the round before, and to older ones that its blocks
    /// have not referred to.
    fn propose(&mut self, round: Round, ctx: &mut Context<'_>) {
        let latest = self.cluster.nodes().filter_map(|author| self.dag.latest(author, round));
        let parents: Vec<_> = latest
            .filter(|it| it.round + 1 == round || it.round > self.referred[it.author.index()])
            .collect();
        let n = Round::from(self.cluster.n);
        let rank = (Round::from(self.me.0) + n - self.leaders.turn(round) % n) % n;
        if rank == 0 {
            ctx.announce(ProtocolEvent::Leader { term: round });
        }
        let mut own = self.transactions.take_own(ctx.operations(ctx.config().batch));
        if let Some(batch) = own.as_mut().filter(|it| self.has_retries && **it != Batch::Null) {
            let under_way = self.under_way(&parents);
            let fresh = batch.as_slice().iter().filter(|it| !under_way.contains(&it.op));
            *batch = Batch::of(&fresh.copied().collect::<Vec<_>>());
        }
        let batch = own.unwrap_or_else(|| match ctx.payload() {
            0 => self.batch(rank as u32, &parents, ctx),
            _ => self.even_share(round, &parents, ctx),
        });
        let is_full = batch.as_slice().len() >= ctx.operations(ctx.config().batch) as usize;
        batch.count_proposal(is_full, ctx);

        let block = Arc::new(Block::new(round, parents, batch, ctx.signer()));
        self.add(Arc::clone(&block), ctx);
        // Copies leave one after the other. In one order for all, the last replica would get every block late.
        let first = if ctx.payload() > 0 { self.me.0 } else { 0 };
        for step in 0..self.cluster.n {
            let to = NodeId((first + step) % self.cluster.n);
            if to != self.me {
                ctx.send(to, Message::Block(Arc::clone(&block)));
            }
        }
        self.repeats = 0;
        self.watch(ctx);
        self.execute(ctx);
    }

    /// The requests for its block. All replicas have the same ones: the first of a round's leaders takes
    /// those that wait longest, the replica after it the next ones, and so on.
    fn batch(&self, rank: u32, parents: &[Reference], ctx: &Context<'_>) -> Batch {
        let most = ctx.operations(ctx.config().batch);
        // Under a low load, only the leader needs to know what is under way.
        if self.transactions.share(rank, most, &BTreeSet::new()) == Batch::Null {
            return Batch::Null;
        }
        self.transactions.share(rank, most, &self.under_way(parents))
    }

    /// The same for requests with a payload. The leader's uplink would limit them, so all active replicas divide them.
    fn even_share(&self, round: Round, parents: &[Reference], ctx: &Context<'_>) -> Batch {
        let last_round = |node| self.dag.latest(node, round).map_or(0, |it| it.round);
        let is_active = |node: &NodeId| *node == self.me || last_round(*node) + 2 * WAVE >= round;
        let active: Vec<NodeId> = self.cluster.nodes().filter(is_active).collect();

        let under_way = self.under_way(parents);
        self.transactions.select(ctx.operations(ctx.config().batch), |op| {
            let turn = u64::from(op.client.0) + u64::from(op.sequence) + round / ROUNDS_OF_SHARE;
            active[turn as usize % active.len()] == self.me && !under_way.contains(&op)
        })
    }

    /// The requests of the uncommitted blocks to which these lead.
    fn under_way(&self, parents: &[Reference]) -> BTreeSet<OpId> {
        let open = self.dag.history(parents, |it| !it.is_committed);
        let blocks = open.into_iter().filter_map(|it| self.dag.get(it));
        blocks.flat_map(|it| it.block.batch.as_slice()).map(|request| request.op).collect()
    }
}
