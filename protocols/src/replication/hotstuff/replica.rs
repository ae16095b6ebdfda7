//! The replica: blocks, votes, locks and commits (sections 4 and 5 of the paper).

mod audits;

use std::sync::Arc;

use sim_core::id::{Cluster, NodeId, NodeSet};
use sim_core::map::SortedMap;
use sim_core::protocol::DiskMark;
use sim_core::protocol_event::ProtocolEvent;
use sim_core::signature::Signature;

use super::Context;
use super::message::{Block, Certificate, Header, Message, Record, View};
use super::timeouts::Timeouts;
use crate::replication::catch_up;
use crate::replication::chain::IdlePoll;
use crate::replication::ordering::Id;
use crate::replication::pbft::certificates;
use crate::replication::pbft::message::Fingerprint;

/// The most blocks without a known parent that are kept.
const MOST_ORPHANS: usize = 64;
/// The most blocks in one answer to a replica that is behind.
const MOST_FETCHED: usize = 256;
/// How far ahead of its view a replica keeps votes.
const VIEWS_AHEAD: View = 64;

/// The consensus of one replica.
#[derive(Clone, Debug, Hash)]
pub struct HotStuff {
    pub(super) cluster: Cluster,
    pub(super) quorum: u32,
    pub(super) liars: u32,
    pub(super) view: View,
    /// The last view in which it proposed a block.
    proposed: View,
    /// The last view in which it voted.
    voted: View,
    /// The view of the block that it is locked on: it has a certificate, and so has its child.
    locked: View,
    /// The highest certificate of a block that it knows.
    pub(super) high: Arc<Certificate>,
    /// The highest certificate of a block that it lacks.
    wanted: Option<Arc<Certificate>>,
    blocks: SortedMap<Fingerprint, Arc<Block>>,
    /// Blocks whose parents it lacks.
    orphans: Vec<Arc<Block>>,
    asked: catch_up::Asked,
    /// Blocks of views that it has not entered.
    early: SortedMap<View, Arc<Block>>,
    /// The votes that it collects as the next leader.
    votes: SortedMap<Header, Vec<Signature>>,
    committed: Header,
    /// How many blocks it committed.
    pub(super) height: u64,
    /// The view of the last block that a certificate inside a block commits: others know of it too.
    told: View,
    pub(super) timeouts: Timeouts,
    /// Whether it looks whether it missed something, while there is nothing to commit.
    pub(super) is_polling: bool,
    pub(super) poll: IdlePoll,
    is_booting: bool,
}

impl HotStuff {
    pub(super) fn recover(disk: &[Record], ctx: &mut Context<'_, '_>) -> Self {
        let cluster = ctx.cluster();
        let mut replica = Self {
            cluster,
            quorum: certificates::quorum(cluster),
            liars: certificates::liars(cluster),
            view: 1,
            proposed: 0,
            voted: 0,
            locked: 0,
            high: Arc::default(),
            wanted: None,
            blocks: SortedMap::new(),
            orphans: Vec::new(),
            asked: catch_up::Asked::default(),
            early: SortedMap::new(),
            votes: SortedMap::new(),
            committed: Header::default(),
            height: 0,
            told: 0,
            timeouts: Timeouts::new(cluster),
            is_polling: false,
            poll: IdlePoll::default(),
            is_booting: true,
        };
        for record in disk {
            replica.replay(record, ctx);
        }
        replica.is_booting = false;
        replica.view = replica.view.max(replica.voted).max(replica.high.block.view + 1);
        if !disk.is_empty() {
            replica.say_timeout(ctx);
        }
        replica.announce_leader(None, ctx);
        if ctx.has_requests() && disk.is_empty() {
            replica.propose(ctx);
        }
        replica.watch(ctx);
        replica
    }

    /// Takes up what one record says. A block after one that is damaged is fetched again.
    fn replay(&mut self, record: &Record, ctx: &mut Context<'_, '_>) {
        match record {
            Record::Block(block) if self.knows(block.header.parent) => {
                if block.signature.signer() == ctx.me() {
                    self.proposed = self.proposed.max(block.header.view);
                }
                self.blocks.insert(block.header.id(), Arc::clone(block));
                self.learn(&block.justify, true, ctx);
            }
            Record::Block(_) => {}
            Record::Vote { voted, locked } => {
                self.voted = self.voted.max(*voted);
                self.locked = self.locked.max(*locked);
            }
        }
    }

    fn is_of_leader(block: &Block, ctx: &Context<'_, '_>) -> bool {
        block.signature.signer() == ctx.leader(block.header.view)
    }

    fn knows(&self, block: Fingerprint) -> bool {
        block == 0 || self.blocks.contains_key(&block)
    }

    pub(super) fn lacks(&self, certificate: &Certificate) -> bool {
        !self.knows(certificate.block.id())
    }

    /// Whether a quorum voted for the block; the first block of all needs no votes.
    pub(super) fn is_certified(&self, certificate: &Certificate) -> bool {
        let Certificate { block, votes } = certificate;
        let voters = votes.iter().filter(|vote| vote.covers("vote", block)).map(Signature::signer);
        let voters: NodeSet = voters.filter(|voter| self.cluster.contains(*voter)).collect();
        *block == Header::default() || (block.view > 0 && voters.len() >= self.quorum)
    }

    /// Asks a replica for a block, and for what is between that and the last committed one.
    pub(super) fn fetch(&mut self, from: NodeId, block: Fingerprint, ctx: &mut Context<'_, '_>) {
        if self.asked.again(ctx.config().view_change_timeout, ctx) {
            ctx.send(from, Message::Fetch { block, committed: self.committed.view });
        }
    }

    /// Asks for the block of the highest certificate, if that is lacking.
    pub(super) fn fetch_wanted(&mut self, attempt: u32, ctx: &mut Context<'_, '_>) {
        if let Some(wanted) = &self.wanted
            && let Some(vote) = wanted.votes.get(attempt as usize % wanted.votes.len().max(1))
        {
            self.fetch(vote.signer(), wanted.block.id(), ctx);
        }
    }

    pub(super) fn on_fetch(
        &self,
        from: NodeId,
        block: Fingerprint,
        committed: View,
        ctx: &mut Context<'_, '_>,
    ) {
        let mut chain: Vec<_> = self.branch(block, committed).map(Arc::clone).collect();
        chain.reverse();
        chain.truncate(MOST_FETCHED);

        // The next part begins after the asker's last commit, so this one goes on until it proves the commit of its blocks.
        let sizes = chain.iter().map(|block| block.payload.requests().as_slice().len());
        let part = catch_up::blocks(sizes, 1, ctx);
        let proves = |end: &usize| chain[end - 4].header.view + 2 == chain[end - 2].header.view;
        chain.truncate((part + 3..chain.len()).find(proves).unwrap_or(chain.len()));
        if !chain.is_empty() {
            ctx.send(from, Message::Blocks(chain.into()));
        }
    }

    pub(super) fn on_blocks(
        &mut self,
        from: NodeId,
        blocks: &[Arc<Block>],
        ctx: &mut Context<'_, '_>,
    ) {
        let before = self.blocks.len();
        self.asked.answered();
        blocks.iter().for_each(|block| self.on_block(from, Arc::clone(block), ctx));
        let orphaned = self.orphans.first().map(|orphan| orphan.header.parent);
        let missing = orphaned.or(self.wanted.as_ref().map(|wanted| wanted.block.id()));
        if let Some(missing) = missing.filter(|_| self.blocks.len() > before) {
            self.fetch(from, missing, ctx);
        }
    }

    /// A block and those before it, back to this view.
    fn branch(&self, block: Fingerprint, after: View) -> impl Iterator<Item = &Arc<Block>> {
        let get = move |id: &Fingerprint| {
            self.blocks.get(id).filter(move |block| block.header.view > after)
        };
        std::iter::successors(get(&block), move |block| get(&block.header.parent))
    }

    pub(super) fn on_block(&mut self, from: NodeId, block: Arc<Block>, ctx: &mut Context<'_, '_>) {
        let header = block.header;
        // With reputation, a replica that is behind does not know the leaders. It checks them when it votes.
        let is_genuine = (Self::is_of_leader(&block, ctx) || !ctx.pacemaker().is_fixed())
            && block.is_sound()
            && self.is_certified(&block.justify);
        if !is_genuine || self.knows(header.id()) {
            return;
        }
        if !self.knows(header.parent) {
            self.fetch(from, header.parent, ctx);
            if self.orphans.len() < MOST_ORPHANS && !self.orphans.contains(&block) {
                self.orphans.push(block);
            }
            return;
        }
        self.add(block, ctx);
        while let Some(at) = self.orphans.iter().position(|it| self.knows(it.header.parent)) {
            let orphan = self.orphans.swap_remove(at);
            self.add(orphan, ctx);
        }
    }

    /// Adds a block whose parent is known, and votes for it if that is safe.
    fn add(&mut self, block: Arc<Block>, ctx: &mut Context<'_, '_>) {
        ctx.persist(Record::Block(Arc::clone(&block)));
        self.blocks.insert(block.header.id(), Arc::clone(&block));
        self.learn(&block.justify, true, ctx);
        self.vote(&block, ctx);
        if let Some(wanted) = self.wanted.take_if(|wanted| wanted.block == block.header) {
            self.learn(&wanted, false, ctx);
        }
    }

    /// Votes for a block of the current view that extends the locked one, or has a certificate of a
    /// later view (`safeNode`, Algorithm 1).
    fn vote(&mut self, block: &Arc<Block>, ctx: &mut Context<'_, '_>) {
        let header = block.header;
        if header.view > self.view {
            self.early.insert(header.view, Arc::clone(block));
            if self.early.len() > MOST_ORPHANS {
                self.early.pop_last();
            }
            return;
        }
        let is_safe = block.justify.block.view >= self.locked || ctx.mutant("H03");
        let may_vote =
            header.view == self.view && header.view > self.voted && Self::is_of_leader(block, ctx);
        if !is_safe || !may_vote || self.timeouts.has_given_up(ctx.me(), header.view) {
            return;
        }
        self.voted = header.view;
        ctx.persist(Record::Vote { voted: self.voted, locked: self.locked });
        let signature = ctx.signer().sign("vote", &header);
        ctx.send(ctx.leader(header.view + 1), Message::Vote { block: header, signature });
    }

    /// Collects votes as the leader of the next view.
    pub(super) fn on_vote(
        &mut self,
        block: Header,
        signature: Signature,
        ctx: &mut Context<'_, '_>,
    ) {
        let next = block.view + 1;
        let is_due = next >= self.view && block.view <= self.view + VIEWS_AHEAD;
        if !is_due
            || ctx.leader(next) != ctx.me()
            || !self.cluster.contains(signature.signer())
            || !signature.covers("vote", &block)
        {
            return;
        }
        let votes = self.votes.entry(block).or_default();
        if votes.iter().any(|vote| vote.signer() == signature.signer()) {
            return;
        }
        votes.push(signature);
        if votes.len() == self.quorum as usize {
            let certificate = Arc::new(Certificate { block, votes: votes.clone() });
            self.learn(&certificate, false, ctx);
        }
    }

    /// Learns that a quorum voted for a block: that moves the lock, may commit, and begins a view.
    /// `is_carried` says whether a block carries the certificate.
    pub(super) fn learn(
        &mut self,
        certificate: &Arc<Certificate>,
        is_carried: bool,
        ctx: &mut Context<'_, '_>,
    ) {
        let header = certificate.block;
        let Some(block) = self.blocks.get(&header.id()).cloned() else {
            let is_higher = |wanted: &Arc<Certificate>| header.view > wanted.block.view;
            if header.view > 0 && self.wanted.as_ref().is_none_or(is_higher) {
                self.wanted = Some(Arc::clone(certificate));
            }
            return;
        };
        if header.view > self.high.block.view {
            self.high = Arc::clone(certificate);
            ctx.certified(header.view, Id::of(&header.id()));
        }
        self.locked = self.locked.max(block.justify.block.view);
        if let Some(committed) = self.committed_by(&block, ctx) {
            if committed.header.view > self.committed.view {
                self.commit(&committed, ctx);
            }
            if is_carried {
                self.told = self.told.max(committed.header.view);
            }
        }
        // A replica that is behind fetches the highest branch only. A commit whose certificate lies
        // on an abandoned fork must be repeated there.
        let proved = self.branch(self.high.block.id(), 0).find_map(|it| self.committed_by(it, ctx));
        self.told = self.told.min(proved.map_or(0, |block| block.header.view));
        if header.view >= self.view && !self.is_booting {
            self.enter(header.view + 1, ctx);
        }
    }

    /// The block that a certificate of `block` commits: the first of three certified blocks of
    /// successive views (section 5).
    fn committed_by(&self, block: &Arc<Block>, ctx: &Context<'_, '_>) -> Option<Arc<Block>> {
        let parent = self.blocks.get(&block.header.parent)?;
        let follows = |one: &Block, other: &Block| one.header.view + 1 == other.header.view;
        if ctx.mutant("H02") && follows(parent, block) {
            return Some(Arc::clone(parent));
        }
        let first = self.blocks.get(&parent.header.parent)?;
        let are_successive = follows(first, parent) && follows(parent, block);
        (are_successive || ctx.mutant("H01")).then(|| Arc::clone(first))
    }

    /// Commits a block with those before it.
    fn commit(&mut self, last: &Arc<Block>, ctx: &mut Context<'_, '_>) {
        let mut blocks: Vec<_> =
            self.branch(last.header.id(), self.committed.view).map(Arc::clone).collect();
        blocks.reverse();
        for block in blocks {
            self.height += 1;
            let voters = || block.justify.votes.iter().map(Signature::signer).collect();
            ctx.pacemaker().commit(block.header.view, voters);
            ctx.commit(Id::of(&block.header.id()), &block.payload);
        }
        self.committed = last.header;
        ctx.pacemaker().succeed();
        self.poll.reset();
    }

    /// Begins a view.
    pub(super) fn enter(&mut self, view: View, ctx: &mut Context<'_, '_>) {
        let before = std::mem::replace(&mut self.view, view);
        self.votes.retain(|block, _| block.view + 1 >= view);
        self.early = self.early.split_off(&view);
        self.timeouts.restart(ctx);
        self.announce_leader(Some(before), ctx);
        if let Some(block) = self.early.remove(&view) {
            self.vote(&block, ctx);
        }
        self.propose(ctx);
    }

    fn announce_leader(&self, before: Option<View>, ctx: &mut Context<'_, '_>) {
        let turn = ctx.pacemaker().turn(self.view);
        let is_new = before.is_none_or(|before| ctx.pacemaker().turn(before) != turn);
        if is_new && ctx.leader(self.view) == ctx.me() {
            ctx.announce(ProtocolEvent::Leader { term: turn + 1 });
        }
    }

    /// Whether anything is left to commit, or to tell others of.
    pub(super) fn has_work(&self, ctx: &Context<'_, '_>) -> bool {
        let open = |block: &Arc<Block>| !block.payload.is_empty();
        ctx.has_requests() || self.branch(self.high.block.id(), self.told).any(open)
    }

    /// As leader, extends the block of the highest certificate. Blocks without requests follow only
    /// until the last request is committed everywhere.
    pub(super) fn propose(&mut self, ctx: &mut Context<'_, '_>) {
        let view = self.view;
        if ctx.leader(view) != ctx.me()
            || self.proposed >= view
            || self.timeouts.has_given_up(ctx.me(), view)
            || !self.has_work(ctx)
        {
            return;
        }
        self.proposed = view;
        let tail = self.branch(self.high.block.id(), self.committed.view);
        let payload = ctx.next_payload(tail.map(|block| &block.payload));
        let block = Arc::new(Block::new(view, Arc::clone(&self.high), payload, ctx.signer()));
        self.add(Arc::clone(&block), ctx);
        // Only votes count, so a second proposal after a crash does no harm.
        ctx.wait_for(DiskMark::NONE);
        ctx.broadcast(Message::Proposal(block));
        ctx.wait_for(DiskMark::ALL);
    }
}
