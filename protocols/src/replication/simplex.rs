//! Simplex: all replicas vote to all, a block takes two message delays, and it is final after three.
//!
//! After Chan and Pass, "Simplex Consensus: A Simple and Fast Consensus Protocol" (TCC 2023), section 2.1. A quorum of
//! votes *notarizes* a block. A quorum of skips stands for the paper's notarized dummy block. The comments number the five
//! rules that keep it safe.
//!
//! The paper sends whole chains, draws its leaders, and assumes reliable links and a known delay. Here a chain is its
//! last notarization and the skips after it, leaders and timeouts come from the pacemaker, skips are repeated, and
//! missing blocks are fetched. An idle leader waits a third of the timeout before it proposes an empty block.
//!
//! This file uses only the public API, so a copy of it compiles in any crate.

use protocols::replication::ordering::{
    BlockTree, Certificate, Context, Id, Link, Ordered, OrderingProtocol, Payload, Signed, Votes,
    rearranged,
};
use protocols::wire;
use sim_core::audit::RestartCheck;
use sim_core::id::{NodeId, NodeSet};
use sim_core::message::{Forger, Lie};
use sim_core::pacing::Pacing;
use sim_core::protocol::Mutant;
use sim_core::protocol_event::ProtocolEvent;
use sim_core::rng::Random as _;
use sim_core::time::Duration;

type View = u64;

const FORK: &[&str] = &["certificate_uniqueness", "committed_agreement", "agreement", "durability"];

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

/// A vote to go on without the remaining views of a leader. Usually that is one view.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Skip {
    first: View,
    last: View,
}
wire!(struct Skip { first, last });

/// A replica has seen this block notarized, and will never skip its view.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Finalize {
    view: View,
    block: Id,
}
wire!(struct Finalize { view, block });

/// The end of a notarized chain. Those who voted for its last block have checked all before that.
#[derive(Clone, Debug, Default, Hash)]
pub struct Chain {
    last: Certificate<Vote>,
    skips: Vec<Certificate<Skip>>,
}
wire!(struct Chain { last, skips });

impl Chain {
    /// The view that follows it.
    fn next(&self) -> View {
        self.skips.last().map_or(self.last.view, |skip| skip.last) + 1
    }

    /// What a Byzantine replica can make of it.
    fn rearranged(&self, forger: &mut Forger<'_>) -> Self {
        let mut chain = self.clone();
        match forger.draw.below(4) {
            0 => chain.last = Certificate::default(),
            1 => chain.last = self.last.rearranged(forger),
            _ => chain.skips = rearranged(&self.skips, forger, Certificate::rearranged),
        }
        chain
    }

    /// Rule 1: each view has the signatures of a quorum. Any two quorums share a correct replica, and all other rules
    /// rest on what that replica has promised.
    fn is_valid(&self, quorum: u32) -> bool {
        let mut next = self.last.view + 1;
        for skip in &self.skips {
            if skip.first != next || !skip.is_valid(quorum) {
                return false;
            }
            next = skip.last + 1;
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
    /// After a timeout, with the chain that brings a receiver into that view.
    Skip((Signed<Skip>, Chain)),
    /// The chain by which the sender has entered its view.
    Notarized(Chain),
    /// After a notarization that came in time.
    Finalize(Signed<Finalize>),
    /// A missing block, and the last one that the sender has committed.
    Fetch((Id, Id)),
    /// The answer, newest first.
    Blocks(Vec<Block>),
}
wire!(enum Message {
    Proposal: "proposal", Vote: "vote", Skip: "skip", Notarized: "notarized", Finalize: "finalize", Fetch: "fetch",
    Blocks: "blocks",
});

/// What a replica must not forget.
#[derive(Clone, Debug, Default, Hash)]
pub struct Durable {
    /// The longest chain, which determines its view.
    chain: Chain,
    /// The last view in which it has voted for a block.
    voted: View,
    /// The last view that it has voted to skip.
    skipped: View,
    /// The highest block that is known to be final.
    decided: Finalize,
}

/// One write to the disk.
#[derive(Clone, Debug, Hash)]
#[non_exhaustive]
pub enum Record {
    /// A block that others may fetch.
    Block(Block),
    /// The state at any of its three kinds of vote.
    State(Durable),
}

/// One replica.
#[derive(Clone, Debug, Default, Hash)]
pub struct Simplex {
    state: Durable,
    blocks: BlockTree<Block>,
    votes: Votes<Vote>,
    skips: Votes<Skip>,
    finalizes: Votes<Finalize>,
    /// How often it has asked for blocks. Each time it asks another replica.
    fetches: u32,
}

impl Simplex {
    fn view(&self) -> View {
        self.state.chain.next()
    }

    /// Enters the view after a chain, if that is longer than its own.
    fn learn(&mut self, chain: &Chain, ctx: &mut Context<Self>) {
        if chain.next() <= self.view() || !chain.is_valid(ctx.quorum()) {
            return;
        }
        let Vote { view, block } = *chain.last;
        ctx.certified(view, block);
        if ctx.mutant("X03") {
            self.blocks.commit(block, ctx);
        }

        let was_late = (self.view()..chain.next()).contains(&self.state.skipped);
        self.state.chain = chain.clone();
        ctx.broadcast(Message::Notarized(chain.clone()));

        // A block that is notarized after the timeout is not finalized, so the timeout has to grow then too.
        if was_late || !chain.skips.is_empty() {
            ctx.pacemaker().fail();
        }
        if !chain.skips.is_empty() {
            ctx.announce(ProtocolEvent::ViewChanged { term: self.view() });
        }

        // Rule 4: a replica never both skips and finalizes a view, so at most one of the two gets a quorum. The write
        // keeps it from returning to this view after a crash.
        if chain.skips.is_empty() && (view > self.state.skipped || ctx.mutant("X01")) {
            ctx.persist(Record::State(self.state.clone()));
            ctx.send_to_all(Message::Finalize(ctx.sign(Finalize { view, block })));
        }
        self.begin_view(ctx);
    }

    fn begin_view(&mut self, ctx: &mut Context<Self>) {
        let view = self.view();
        self.votes.retain(|vote| vote.view >= view);
        self.skips.retain(|skip| skip.first >= view);

        // It finalizes no further view of a leader that it has given up, so it does not wait for one either.
        let has_given_up = self.state.skipped >= view;
        let patience = if has_given_up { Duration::ZERO } else { ctx.pacemaker().timeout() };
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
        if ctx.leader(view) != ctx.me() || self.state.voted >= view || view < self.state.skipped {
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
        // Rule 2: a block passes over a view only if a quorum has skipped that. By rule 4, it then passes over no final block.
        let has_no_gap = block.chain.next() == block.view || ctx.mutant("X02");
        if !has_no_gap || !block.chain.is_valid(ctx.quorum()) {
            return;
        }
        self.learn(&block.chain, ctx);
        self.store(block, ctx);
        self.blocks.commit(self.state.decided.block, ctx);

        // Rule 3: one vote for a block in a view, also across a crash. No view can then have two notarized blocks.
        // A vote after its skip is safe, but must not keep a leader going for further views.
        let view = self.view();
        let may_vote = view > self.state.voted && view >= self.state.skipped;
        if block.view == view && block.signer() == ctx.leader(view) && may_vote {
            self.state.voted = view;
            ctx.persist(Record::State(self.state.clone()));
            ctx.send_to_all(Message::Vote(ctx.sign(Vote { view, block: Id::of(&**block) })));
        }
    }

    /// Gives the leader up. It says so again until the view ends, since messages may be lost.
    fn time_out(&mut self, ctx: &mut Context<Self>) {
        let skip = Skip { first: self.view(), last: ctx.pacemaker().end_of_turn(self.view()) };
        self.state.skipped = skip.last.max(self.state.skipped);
        ctx.persist(Record::State(self.state.clone()));

        ctx.send_to_all(Message::Skip((ctx.sign(skip), self.state.chain.clone())));
        ctx.set_timer("view", ctx.config().view_change_timeout);
    }

    fn on_skip(&mut self, skip: Signed<Skip>, chain: &Chain, ctx: &mut Context<Self>) {
        self.learn(chain, ctx);
        if skip.first == self.view()
            && let Some(skipped) = self.skips.add(skip, ctx.quorum())
        {
            let mut longer = self.state.chain.clone();
            longer.skips.push(skipped);
            self.learn(&longer, ctx);
        }
    }

    /// Rule 5: a block is final only when a quorum has finalized it. A notarized block may also have been skipped.
    fn on_finalize(&mut self, finalize: Signed<Finalize>, ctx: &mut Context<Self>) {
        if finalize.view > self.state.decided.view
            && let Some(decided) = self.finalizes.add(finalize, ctx.quorum())
        {
            self.state.decided = *decided;
            self.finalizes.retain(|other| other.view > decided.view);
            self.blocks.commit(decided.block, ctx);
            ctx.pacemaker().succeed();
        }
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

impl OrderingProtocol for Simplex {
    const NAME: &'static str = "simplex";
    const SUMMARY: &'static str = "Simplex: a new leader for each block, which is final after three message delays (Chan, Pass 2023)";
    const MUTANTS: &'static [Mutant] = &[
        Mutant {
            id: "X01",
            summary: "a replica finalizes a view that it has voted to skip",
            breaks: FORK,
        },
        Mutant {
            id: "X02",
            summary: "a block may pass over views that no quorum has skipped",
            breaks: FORK,
        },
        Mutant { id: "X03", summary: "a notarized block is committed at once", breaks: FORK },
    ];
    const PACING: Option<Pacing> = Some(Pacing::USUAL);
    type Settings = ();
    type Message = Message;
    type Timer = &'static str;
    type Record = Record;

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
            Message::Vote(vote) => {
                if let Some(last) = self.votes.add(vote, ctx.quorum()) {
                    self.learn(&Chain { last, skips: Vec::new() }, ctx);
                }
            }
            Message::Skip((skip, chain)) => self.on_skip(skip, &chain, ctx),
            Message::Notarized(chain) => self.learn(&chain, ctx),
            Message::Finalize(finalize) => self.on_finalize(finalize, ctx),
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

    /// A Byzantine leader drops the payload, or forks off the genesis block. A voter skips or finalizes too early.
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
                let skip = Skip { first: vote.view, last: vote.view };
                Message::Skip((Signed::new(skip, key), Chain::default()))
            }
            (Message::Vote(vote), Lie::Content) => {
                Message::Finalize(Signed::new(Finalize { view: vote.view, block: vote.block }, key))
            }
            _ => return None,
        })
    }

    fn forge_proof(message: &Message, forger: &mut Forger<'_>) -> Option<Message> {
        let Message::Notarized(Chain { last, skips }) = message else { return None };
        let last = last.forged(Vote { block: Id::of(&last.block), ..**last }, forger);
        Some(Message::Notarized(Chain { last, skips: skips.clone() }))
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
            Message::Skip((skip, chain)) => Message::Skip((skip.clone(), chain.rearranged(forger))),
            Message::Notarized(chain) => Message::Notarized(chain.rearranged(forger)),
            _ => return None,
        })
    }

    fn check_restart(&self, restarted: &Self, check: &mut RestartCheck<'_, Ordered<Self>>) {
        // A leader may propose and vote as soon as it has booted.
        check.at_least("last vote", &self.state.voted, &restarted.state.voted);
        check.same("last skip", &self.state.skipped, &restarted.state.skipped);
    }
}
