//! Minimmit: among 5f + 1 replicas, a block is final after one round of votes.
//!
//! After Chou, Lewis-Pye and O'Grady, "Minimmit: Fast Finality with Even Faster Blocks" (arXiv 2508.10862), and its
//! specification in `commonwarexyz/monorepo`. The votes of n − f replicas *finalize* a block. Already 2f + 1 *notarize*
//! it, and the next view begins. As many can *nullify* a view. The comments number the five rules that keep it safe.
//!
//! The specification assumes reliable links and a known delay. Here leaders and timeouts come from the pacemaker, a replica
//! that is stuck repeats itself, and missing blocks are fetched. A proposal carries the certificates that make it valid.
//! An idle leader waits a third of the timeout before it proposes an empty block.
//!
//! This file uses only the public API, so a copy of it compiles in any crate.

use std::collections::BTreeMap;

use protocols::replication::ordering::{
    BlockTree, Certificate, Context, Id, Link, Ordered, OrderingProtocol, Payload, Signed, Votes,
    rearranged,
};
use protocols::wire;
use sim_core::audit::RestartCheck;
use sim_core::id::{Cluster, NodeId, NodeSet};
use sim_core::message::{Forger, Lie};
use sim_core::pacing::Pacing;
use sim_core::protocol::Mutant;
use sim_core::protocol_event::ProtocolEvent;
use sim_core::rng::Random as _;
use sim_core::time::Duration;

type View = u64;

const FORK: &[&str] = &["committed_agreement", "agreement", "durability"];

/// The replicas that notarize a block or nullify a view. They share a correct one with any n − f.
fn small_quorum(cluster: Cluster) -> u32 {
    2 * Minimmit::faults(cluster) + 1
}

/// A block, with the chain that it extends.
#[derive(Clone, Debug, Hash)]
pub struct Block {
    view: View,
    chain: Chain,
    payload: Payload,
}
wire!(struct Block { view, chain, payload });

impl Link for Block {
    fn parent(&self) -> Id {
        self.chain.last.block
    }

    fn payload(&self) -> &Payload {
        &self.payload
    }

    fn view(&self) -> Option<View> {
        Some(self.view)
    }

    fn voters(&self) -> NodeSet {
        self.chain.last.signers()
    }
}

/// A vote for a block.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Vote {
    view: View,
    block: Id,
}
wire!(struct Vote { view, block });

/// A vote to go on without a block in this view.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Nullify {
    view: View,
}
wire!(struct Nullify { view });

/// The last notarized block of a chain, and the nullified views after it.
#[derive(Clone, Debug, Default, Hash)]
pub struct Chain {
    last: Certificate<Vote>,
    nullified: Vec<Certificate<Nullify>>,
}
wire!(struct Chain { last, nullified });

impl Chain {
    /// The view that follows it.
    fn next(&self) -> View {
        self.last.view + self.nullified.len() as View + 1
    }

    /// What a Byzantine replica can make of it.
    fn rearranged(&self, forger: &mut Forger<'_>) -> Self {
        let mut chain = self.clone();
        match forger.draw.below(4) {
            0 => chain.last = Certificate::default(),
            1 => chain.last = self.last.rearranged(forger),
            _ => chain.nullified = rearranged(&self.nullified, forger, Certificate::rearranged),
        }
        chain
    }

    /// Rule 1: each view has the signatures of 2f + 1 replicas. If a block is final, its view can have no other such
    /// certificate, by rules 3 and 4.
    fn is_valid(&self, cluster: Cluster) -> bool {
        let quorum = small_quorum(cluster);
        for (view, nullified) in (self.last.view + 1..).zip(&self.nullified) {
            if nullified.view != view || !nullified.is_valid(quorum) {
                return false;
            }
        }
        self.last.is_valid(quorum) || self.last == Certificate::default()
    }
}

/// A message between replicas. All but the last two go to everyone.
#[derive(Clone, Debug, Hash)]
#[non_exhaustive]
pub enum Message {
    /// The block of a leader.
    Proposal(Signed<Block>),
    /// For the first valid block of a view.
    Vote(Signed<Vote>),
    /// After a timeout without a vote, or once the block of the vote cannot become final.
    Nullify(Signed<Nullify>),
    /// The chain by which the sender has entered its view.
    Notarized(Chain),
    /// A missing block, and the last one that the sender has committed.
    Fetch((Id, Id)),
    /// The answer, newest first.
    Blocks(Vec<Block>),
}
wire!(enum Message {
    Proposal: "proposal", Vote: "vote", Nullify: "nullify", Notarized: "notarized", Fetch: "fetch", Blocks: "blocks",
});

/// What a replica must not forget.
#[derive(Clone, Debug, Default, Hash)]
pub struct Durable {
    /// The longest chain, which determines its view.
    chain: Chain,
    /// Its last vote for a block.
    voted: Vote,
    /// The last view that it has voted to nullify.
    nullified: View,
    /// The highest block that is known to be final.
    decided: Vote,
}

/// One write to the disk.
#[derive(Clone, Debug, Hash)]
#[non_exhaustive]
pub enum Record {
    /// A block that others may fetch.
    Block(Block),
    /// The state at either kind of vote.
    State(Durable),
}

/// One replica.
#[derive(Clone, Debug, Default, Hash)]
pub struct Minimmit {
    state: Durable,
    blocks: BlockTree<Block>,
    /// The same votes count towards both quorums.
    notarizing: Votes<Vote>,
    finalizing: Votes<Vote>,
    nullifying: Votes<Nullify>,
    /// Who has voted for which block in a view; `None` stands for the votes to nullify it.
    voters: BTreeMap<(View, Option<Id>), NodeSet>,
    /// How often it has asked for blocks. Each time it asks another replica.
    fetches: u32,
}

impl Minimmit {
    fn view(&self) -> View {
        self.state.chain.next()
    }

    /// Rule 3: one vote for a block in a view, and none after a vote to nullify it, also across a crash.
    const fn may_vote(&self, view: View) -> bool {
        view > self.state.voted.view && view > self.state.nullified
    }

    fn vote(&mut self, vote: Vote, ctx: &mut Context<Self>) {
        self.state.voted = vote;
        ctx.persist(Record::State(self.state.clone()));
        ctx.send_to_all(Message::Vote(ctx.sign(vote)));
    }

    fn nullify(&mut self, ctx: &mut Context<Self>) {
        self.state.nullified = self.view();
        ctx.persist(Record::State(self.state.clone()));
        ctx.send_to_all(Message::Nullify(ctx.sign(Nullify { view: self.view() })));
    }

    /// Enters the view after a chain, if that is longer than its own.
    fn learn(&mut self, chain: &Chain, ctx: &mut Context<Self>) {
        let left = self.view();
        if chain.next() <= left || !chain.is_valid(ctx.cluster()) {
            return;
        }
        self.state.chain = chain.clone();
        ctx.broadcast(Message::Notarized(chain.clone()));
        if ctx.mutant("MM3") {
            self.blocks.commit(chain.last.block, ctx);
        }

        // The notarization can overtake the proposal, and the block may need this vote to become final.
        if chain.last.view >= left && self.may_vote(chain.last.view) {
            self.vote(*chain.last, ctx);
        }

        // A part of a partition can notarize blocks without finalizing any, so a notarization in time resets the timeout.
        let was_in_time = chain.nullified.is_empty() && self.state.nullified < left;
        if was_in_time {
            ctx.pacemaker().succeed();
        } else if !self.has_given_up(ctx) {
            ctx.pacemaker().fail();
        }
        if !chain.nullified.is_empty() {
            ctx.announce(ProtocolEvent::ViewChanged { term: self.view() });
        }
        self.begin_view(ctx);
    }

    /// Whether the view before was nullified, and belongs to the same turn of a leader.
    fn has_given_up(&self, ctx: &mut Context<Self>) -> bool {
        let view = self.view();
        !self.state.chain.nullified.is_empty() && ctx.pacemaker().end_of_turn(view - 1) >= view
    }

    fn begin_view(&mut self, ctx: &mut Context<Self>) {
        let view = self.view();
        self.notarizing.retain(|vote| vote.view >= view);
        self.nullifying.retain(|nullify| nullify.view >= view);
        self.voters = self.voters.split_off(&(view, None));

        let patience =
            if self.has_given_up(ctx) { Duration::ZERO } else { ctx.pacemaker().timeout() };
        ctx.set_timer("view", patience);
        if ctx.leader(view) == ctx.me() {
            ctx.announce(ProtocolEvent::Leader { term: view });
            let idle = ctx.config().view_change_timeout.as_nanos().div_ceil(3);
            ctx.set_timer("idle", Duration::from_nanos(idle));
        }
    }

    /// As the leader, extends its chain if there is something to commit, or if it `has_waited` long enough.
    fn propose(&mut self, has_waited: bool, ctx: &mut Context<Self>) {
        let view = self.view();
        if ctx.leader(view) != ctx.me() || !self.may_vote(view) || self.has_given_up(ctx) {
            return;
        }

        let payload = match self.blocks.uncommitted(self.state.chain.last.block) {
            Ok(pending) if ctx.has_requests() => {
                ctx.next_payload(pending.into_iter().map(Link::payload))
            }
            _ if has_waited => Payload::default(),
            _ => return,
        };
        let block = ctx.sign(Block { view, chain: self.state.chain.clone(), payload });
        ctx.cancel_timer("idle");
        ctx.broadcast(Message::Proposal(block.clone()));
        self.on_proposal(&block, ctx);
    }

    fn on_proposal(&mut self, block: &Signed<Block>, ctx: &mut Context<Self>) {
        // Rule 2: a block passes over a view only if that is nullified. By rule 1, it then passes over no final block.
        let has_no_gap = block.chain.next() == block.view || ctx.mutant("MM2");
        if !has_no_gap || !block.chain.is_valid(ctx.cluster()) {
            return;
        }
        self.learn(&block.chain, ctx);
        self.store(block, ctx);
        self.blocks.commit(self.state.decided.block, ctx);

        let view = self.view();
        if block.view == view && block.signer() == ctx.leader(view) && self.may_vote(view) {
            self.vote(Vote { view, block: Id::of(&**block) }, ctx);
        }
    }

    fn on_vote(&mut self, vote: Signed<Vote>, ctx: &mut Context<Self>) {
        // Rule 5: a block is final only with n − f votes. A view can have several notarized blocks, and be nullified too.
        if vote.view > self.state.decided.view
            && let Some(decided) = self.finalizing.add(vote.clone(), ctx.quorum())
        {
            self.state.decided = *decided;
            self.finalizing.retain(|other| other.view > decided.view);
            ctx.certified(decided.view, decided.block);
            self.blocks.commit(decided.block, ctx);
        }

        if vote.view >= self.view() {
            self.voters.entry((vote.view, Some(vote.block))).or_default().insert(vote.signer());
            if let Some(last) = self.notarizing.add(vote, small_quorum(ctx.cluster())) {
                self.learn(&Chain { last, nullified: Vec::new() }, ctx);
            }
        }
    }

    fn on_nullify(&mut self, nullify: Signed<Nullify>, ctx: &mut Context<Self>) {
        // One for a later view cannot extend its chain. The sender repeats it if the view does not end.
        if nullify.view != self.view() {
            return;
        }
        self.voters.entry((nullify.view, None)).or_default().insert(nullify.signer());
        if let Some(nullified) = self.nullifying.add(nullify, small_quorum(ctx.cluster())) {
            let mut longer = self.state.chain.clone();
            longer.nullified.push(nullified);
            self.learn(&longer, ctx);
        }
    }

    /// Rule 4: after its vote for a block, a replica nullifies the view only once 2f + 1 have voted otherwise. The correct
    /// ones among them will never vote for that block, so it cannot get n − f votes.
    fn nullify_if_contradicted(&mut self, ctx: &mut Context<Self>) {
        let Vote { view, block } = self.state.voted;
        if view != self.view() || self.state.nullified == view {
            return;
        }

        let mut others = NodeSet::EMPTY;
        for ((_, choice), voters) in self.voters.range((view, None)..(view + 1, None)) {
            if *choice != Some(block) {
                others.extend(voters.iter());
            }
        }
        if others.len() >= small_quorum(ctx.cluster()) {
            self.nullify(ctx);
        }
    }

    /// Gives the leader up, unless it has voted. It repeats all that it has said until the view ends, since messages may be
    /// lost.
    fn time_out(&mut self, ctx: &mut Context<Self>) {
        let (view, voted) = (self.view(), self.state.voted);
        ctx.broadcast(Message::Notarized(self.state.chain.clone()));
        if voted.view == view {
            ctx.send_to_all(Message::Vote(ctx.sign(voted)));
        }
        if voted.view < view || self.state.nullified == view || ctx.mutant("MM1") {
            self.nullify(ctx);
        }
        ctx.set_timer("view", ctx.config().view_change_timeout);
    }

    /// Keeps a block, and returns whether it is new. A false one does no harm, since no quorum names its digest.
    fn store(&mut self, block: &Block, ctx: &mut Context<Self>) -> bool {
        let is_new = self.blocks.insert(block);
        if is_new {
            ctx.persist(Record::Block(block.clone()));
        }
        is_new
    }

    /// Commits what it can, and asks a replica for the first block that it lacks.
    fn catch_up(&mut self, peer: NodeId, ctx: &mut Context<Self>) {
        ctx.set_timer("fetch", ctx.config().view_change_timeout);
        self.blocks.commit(self.state.decided.block, ctx);
        if let Err(missing) = self.blocks.uncommitted(self.state.decided.block) {
            ctx.send(peer, Message::Fetch((missing, self.blocks.last_committed())));
        }
    }
}

impl OrderingProtocol for Minimmit {
    const NAME: &'static str = "minimmit";
    const SUMMARY: &'static str = "Minimmit: among 5f + 1 replicas, a block is final after two message delays (Chou, Lewis-Pye, O'Grady 2025)";
    const MUTANTS: &'static [Mutant] = &[
        Mutant {
            id: "MM1",
            summary: "a replica that has voted for a block nullifies its view at the timeout",
            breaks: FORK,
        },
        Mutant {
            id: "MM2",
            summary: "a block may pass over views that are not nullified",
            breaks: FORK,
        },
        Mutant { id: "MM3", summary: "2f + 1 votes commit a block, not n − f", breaks: FORK },
    ];
    const PACING: Option<Pacing> = Some(Pacing::USUAL);
    type Settings = ();
    type Message = Message;
    type Timer = &'static str;
    type Record = Record;

    fn faults(cluster: Cluster) -> u32 {
        cluster.n.saturating_sub(1) / 5
    }

    fn quorum(cluster: Cluster) -> u32 {
        cluster.n - Self::faults(cluster)
    }

    fn boot(disk: &[Record], ctx: &mut Context<Self>) -> Self {
        let mut replica = Self::default();
        for record in disk {
            match record {
                Record::Block(block) => _ = replica.blocks.insert(block),
                Record::State(state) => replica.state = state.clone(),
            }
        }

        replica.catch_up(NodeId(0), ctx);
        replica.begin_view(ctx);
        replica.propose(false, ctx);
        replica
    }

    fn on_requests(&mut self, ctx: &mut Context<Self>) {
        self.propose(false, ctx);
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Proposal(block) => self.on_proposal(&block, ctx),
            Message::Vote(vote) => self.on_vote(vote, ctx),
            Message::Nullify(nullify) => self.on_nullify(nullify, ctx),
            Message::Notarized(chain) => self.learn(&chain, ctx),
            Message::Fetch((missing, committed)) => {
                ctx.send(from, Message::Blocks(self.blocks.answer(missing, committed, ctx)));
            }
            Message::Blocks(blocks) => {
                let mut has_helped = false;
                for block in &blocks {
                    has_helped |= self.store(block, ctx);
                }
                if has_helped {
                    self.catch_up(from, ctx);
                }
            }
        }
        self.nullify_if_contradicted(ctx);
        self.propose(false, ctx);
    }

    fn on_timer(&mut self, timer: &'static str, ctx: &mut Context<Self>) {
        match timer {
            "view" => self.time_out(ctx),
            "idle" => self.propose(true, ctx),
            _ => {
                self.fetches += 1;
                self.catch_up(NodeId(self.fetches % ctx.cluster().n), ctx);
            }
        }
    }

    /// A Byzantine leader drops the payload, or forks off the genesis block. A voter nullifies, or names another block.
    fn forge(message: &Message, lie: Lie, forger: &mut Forger<'_>) -> Option<Message> {
        let (_, key) = forger.speaker()?;
        Some(match (message, lie) {
            (Message::Proposal(block), Lie::Content | Lie::Round) => {
                let keeps_chain = lie == Lie::Content && !block.payload.is_empty();
                let chain = if keeps_chain { block.chain.clone() } else { Chain::default() };
                Message::Proposal(Signed::new(
                    Block { view: block.view, chain, payload: Payload::default() },
                    key,
                ))
            }
            (Message::Vote(vote), Lie::Accusation) => {
                Message::Nullify(Signed::new(Nullify { view: vote.view }, key))
            }
            (Message::Vote(vote), Lie::Content) => {
                Message::Vote(Signed::new(Vote { block: Id::of(&vote.block), ..**vote }, key))
            }
            _ => return None,
        })
    }

    fn forge_proof(message: &Message, forger: &mut Forger<'_>) -> Option<Message> {
        let Message::Notarized(Chain { last, nullified }) = message else { return None };
        let last = last.forged(Vote { block: Id::of(&last.block), ..**last }, forger);
        Some(Message::Notarized(Chain { last, nullified: nullified.clone() }))
    }

    fn rearrange_proof(message: &Message, forger: &mut Forger<'_>) -> Option<Message> {
        let (_, key) = forger.speaker()?;
        Some(match message {
            Message::Proposal(block) => {
                let chain = block.chain.rearranged(forger);
                let view = if forger.draw.below(2) == 0 { block.view } else { chain.next() };
                let told = Block { view, chain, payload: block.payload.clone() };
                Message::Proposal(Signed::new(told, key))
            }
            Message::Notarized(chain) => Message::Notarized(chain.rearranged(forger)),
            _ => return None,
        })
    }

    fn check_restart(&self, restarted: &Self, check: &mut RestartCheck<'_, Ordered<Self>>) {
        // A leader may propose and vote as soon as it has booted.
        let (before, after) = (self.state.voted, restarted.state.voted);
        let has_voted_since = after.view > before.view;
        check.keeps(
            format_args!("vote in view {}", before.view),
            has_voted_since || after == before,
        );
        check.same("last nullify", &self.state.nullified, &restarted.state.nullified);
    }
}
