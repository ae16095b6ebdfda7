//! Jolteon: HotStuff with a commit after two certified blocks, at the price of a quadratic view change.
//!
//! After Gelashvili and others, "Jolteon and Ditto" (arXiv 2106.10362). QC is a quorum certificate, and TC a timeout
//! certificate. The paper assumes reliable links and constant load. Here timeouts are repeated, missing blocks
//! are fetched, and an idle leader waits a third of the timeout before it proposes an empty block.
//!
//! The comments number the five rules that keep it safe.
//!
//! This file uses only the public API, so a copy of it compiles in any crate.

use std::collections::BTreeMap;
use std::sync::Arc;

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

type Round = u64;
type Qc = Certificate<Vote>;
/// The timeouts of a quorum for one round, or none. They differ in `qc_round`, so each keeps its own signature.
type Tc = Arc<[Signed<Timeout>]>;

const FORK: &[&str] = &["certificate_uniqueness", "committed_agreement", "agreement", "durability"];

/// A block, with the QC of its parent.
#[derive(Clone, Debug, Hash)]
pub struct Block {
    round: Round,
    qc: Qc,
    payload: Payload,
}
wire!(struct Block { round, qc, payload });

impl Link for Block {
    fn parent(&self) -> Id {
        self.qc.block
    }

    fn payload(&self) -> &Payload {
        &self.payload
    }

    fn view(&self) -> Option<Round> {
        Some(self.round)
    }

    fn voters(&self) -> NodeSet {
        self.qc.signers()
    }
}

/// A vote for a block. It names the parent too, so that a QC alone shows what it commits.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Vote {
    round: Round,
    block: Id,
    parent: (Round, Id),
}
wire!(struct Vote { round, block, parent });

/// A replica votes no more in `round`, and its highest QC is of `qc_round`.
#[derive(Clone, Copy, Debug, Hash)]
pub struct Timeout {
    round: Round,
    qc_round: Round,
}
wire!(struct Timeout { round, qc_round });

/// A message between replicas.
#[derive(Clone, Debug, Hash)]
#[non_exhaustive]
pub enum Message {
    /// A block, and the TC of the last round if that has no QC.
    Proposal((Signed<Block>, Tc)),
    /// To the next leader.
    Vote(Signed<Vote>),
    /// To all, with the certificates that bring a receiver into that round.
    Timeout((Signed<Timeout>, (Qc, Tc))),
    /// To the leader after a TC, which may have missed some of the timeouts.
    NewRound((Qc, Tc)),
    /// A missing block, and the last one that the sender has committed.
    Fetch((Id, Id)),
    /// The answer, newest first.
    Blocks(Vec<Block>),
}
wire!(enum Message {
    Proposal: "proposal", Vote: "vote", Timeout: "timeout", NewRound: "new-round", Fetch: "fetch", Blocks: "blocks",
});

/// What a replica must not forget.
#[derive(Clone, Debug, Default, Hash)]
pub struct Durable {
    /// The last round in which it has voted or timed out.
    voted: Round,
    /// The highest QC, which is also its lock.
    qc: Qc,
    /// The TC by which it entered its round, if it did not by `qc`.
    tc: Tc,
    /// The highest block that is known to be committed.
    decided: (Round, Id),
}

/// One write to the disk.
#[derive(Clone, Debug, Hash)]
#[non_exhaustive]
pub enum Record {
    /// A block that others may fetch.
    Block(Block),
    /// The state at a vote or a timeout.
    State(Durable),
}

/// One replica.
#[derive(Clone, Debug, Default, Hash)]
pub struct Jolteon {
    state: Durable,
    blocks: BlockTree<Block>,
    votes: Votes<Vote>,
    /// The timeouts for the current leader.
    timeouts: BTreeMap<NodeId, Signed<Timeout>>,
    /// How often it has asked for blocks. Each time it asks another replica.
    fetches: u32,
}

impl Jolteon {
    fn round(&self) -> Round {
        self.state.tc.first().map_or(self.state.qc.round, |timeout| timeout.round) + 1
    }

    /// Verifies the certificates of a message, and moves to the round after them. Returns whether they are valid.
    fn learn(&mut self, qc: &Qc, tc: &Tc, ctx: &mut Context<Self>) -> bool {
        // Rule 1: only a quorum's signatures count. Any two quorums share a correct replica, and all other rules rest on
        // what that replica has promised.
        let is_certified = qc.is_valid(ctx.quorum()) || *qc == Qc::default() || ctx.mutant("J03");
        // J04 does not compare the rounds (<https://github.com/meterio/meter-pov/issues/14>).
        let timeouts = tc.iter().filter(|it| it.round == tc[0].round || ctx.mutant("J04"));
        let timed_out = NodeSet::from_iter(timeouts.map(Signed::signer));

        // Rule 2: after a TC, a block extends a QC that is as high as all that the TC reports. If a block is committed,
        // f + 1 correct replicas hold its QC. One of them is in every later TC, so the new block extends the committed one.
        let is_highest = tc.iter().all(|it| it.qc_round <= qc.round) || ctx.mutant("J01");
        if !(is_certified && is_highest && (tc.is_empty() || timed_out.len() >= ctx.quorum())) {
            return false;
        }

        let before = self.round();
        ctx.certified(qc.round, qc.block);
        if qc.round > self.state.qc.round {
            self.state.qc = qc.clone();
        }
        if qc.round >= before {
            self.state.tc = Tc::default();
        }
        if tc.first().is_some_and(|timeout| timeout.round >= self.round()) {
            self.state.tc = tc.clone();
            ctx.pacemaker().fail();
            ctx.announce(ProtocolEvent::ViewChanged { term: self.round() });
            ctx.send(ctx.leader(self.round()), Message::NewRound((qc.clone(), tc.clone())));
        }

        if self.round() > before {
            self.begin_round(ctx);
        }
        true
    }

    fn begin_round(&mut self, ctx: &mut Context<Self>) {
        let (round, timeout) = (self.round(), ctx.config().view_change_timeout);
        self.votes.retain(|vote| vote.round >= round);
        self.timeouts.retain(|_, timeout| timeout.round >= round);

        let patience = ctx.pacemaker().timeout();
        ctx.set_timer("round", patience);
        if ctx.leader(round) == ctx.me() {
            ctx.announce(ProtocolEvent::Leader { term: round });
            ctx.set_timer("idle", Duration::from_nanos(timeout.as_nanos().div_ceil(3)));
        }
    }

    /// As the leader, extends the highest QC if there is something to commit, or if it `has_waited` long enough.
    fn propose(&mut self, has_waited: bool, ctx: &mut Context<Self>) {
        let round = self.round();
        if ctx.leader(round) != ctx.me() || self.state.voted >= round {
            return;
        }

        let payload = match self.blocks.uncommitted(self.state.qc.block) {
            Ok(pending)
                if ctx.has_requests() || pending.iter().any(|it| !it.payload.is_empty()) =>
            {
                ctx.next_payload(pending.into_iter().map(Link::payload))
            }
            _ if has_waited => Payload::default(),
            _ => return,
        };
        let block = ctx.sign(Block { round, qc: self.state.qc.clone(), payload });
        let tc = self.state.tc.clone();
        ctx.cancel_timer("idle");
        ctx.broadcast(Message::Proposal((block.clone(), tc.clone())));
        self.on_proposal(&block, &tc, ctx);
    }

    fn on_proposal(&mut self, block: &Signed<Block>, tc: &Tc, ctx: &mut Context<Self>) {
        let Block { round, ref qc, .. } = **block;
        // A block that skips rounds needs the TC of the last one, or its leader could evade rule 2.
        let follows = tc.first().map_or(qc.round, |timeout| timeout.round) + 1 == round;
        if block.signer() != ctx.leader(round) || !follows || !self.learn(qc, tc, ctx) {
            return;
        }
        self.store(block, ctx);

        // Rule 3: two certified blocks of successive rounds commit the first. The second shows that a quorum holds the QC
        // of the first, and between successive rounds there is no room for a rival with a higher one.
        let first = if ctx.mutant("J02") { (qc.round, qc.block) } else { qc.parent };
        if qc.parent.0 + 1 == qc.round && first > self.state.decided {
            self.state.decided = first;
            ctx.pacemaker().succeed();
        }
        self.blocks.commit(self.state.decided.1, ctx);

        // Rule 4: one vote in a round, also across a crash. No round can then have two certified blocks.
        if round == self.round() && round > self.state.voted {
            self.state.voted = round;
            ctx.persist(Record::State(self.state.clone()));
            let vote = Vote { round, block: Id::of(&**block), parent: (qc.round, qc.block) };
            ctx.send(ctx.leader(round + 1), Message::Vote(ctx.sign(vote)));
        }
    }

    /// Gives the leader up. It says so again until the round ends, since messages may be lost.
    fn time_out(&mut self, ctx: &mut Context<Self>) {
        // Rule 5: a replica votes in none of the rounds that its timeout covers. Otherwise it could help to commit a
        // block whose QC is higher than the one that it has reported, and rule 2 would not protect that block.
        self.state.voted = ctx.pacemaker().end_of_turn(self.round()).max(self.state.voted);
        ctx.persist(Record::State(self.state.clone()));

        let Durable { voted: round, qc, tc, .. } = self.state.clone();
        let timeout = ctx.sign(Timeout { round, qc_round: qc.round });
        ctx.send_to_all(Message::Timeout((timeout, (qc, tc))));
        ctx.set_timer("round", ctx.config().view_change_timeout);
    }

    fn on_timeout(&mut self, timeout: Signed<Timeout>, qc: &Qc, tc: &Tc, ctx: &mut Context<Self>) {
        // A claim of a QC that does not exist would make a TC that no proposal can satisfy.
        if timeout.qc_round != qc.round
            || !self.learn(qc, tc, ctx)
            || timeout.round != ctx.pacemaker().end_of_turn(self.round())
        {
            return;
        }

        self.timeouts.insert(timeout.signer(), timeout);
        if self.timeouts.len() >= ctx.quorum() as usize {
            self.learn(&self.state.qc.clone(), &self.timeouts.values().cloned().collect(), ctx);
        }
    }

    /// Keeps a block, and returns whether it is new. A false one does no harm, since no QC leads to its digest.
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
        self.blocks.commit(self.state.decided.1, ctx);
        if let Err(missing) = self.blocks.uncommitted(self.state.decided.1) {
            ctx.send(peer, Message::Fetch((missing, self.blocks.last_committed())));
        }
    }
}

impl OrderingProtocol for Jolteon {
    const NAME: &'static str = "jolteon";
    const SUMMARY: &'static str =
        "Jolteon: two-chain HotStuff, with an optional shared mempool (Gelashvili et al. 2021)";
    const MUTANTS: &'static [Mutant] = &[
        Mutant {
            id: "J01",
            summary: "after a timeout, a leader may extend any block",
            breaks: FORK,
        },
        Mutant { id: "J02", summary: "one certificate commits a block", breaks: FORK },
        Mutant { id: "J03", summary: "a certificate is not verified", breaks: FORK },
        Mutant {
            id: "J04",
            summary: "timeouts of other rounds count in a timeout certificate",
            breaks: FORK,
        },
    ];
    // A faulty leader costs two rounds: its own, and the one whose votes it should have collected.
    const PACING: Option<Pacing> = Some(Pacing::USUAL.with_relayed_votes().with_growth(2, 6));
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
        replica.begin_round(ctx);
        replica.propose(false, ctx);
        replica
    }

    fn on_requests(&mut self, ctx: &mut Context<Self>) {
        self.propose(false, ctx);
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Proposal((block, tc)) => self.on_proposal(&block, &tc, ctx),
            Message::Vote(vote) => {
                if let Some(qc) = self.votes.add(vote, ctx.quorum()) {
                    self.learn(&qc, &Tc::default(), ctx);
                }
            }
            Message::Timeout((timeout, (qc, tc))) => self.on_timeout(timeout, &qc, &tc, ctx),
            Message::NewRound((qc, tc)) => _ = self.learn(&qc, &tc, ctx),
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
            "round" => self.time_out(ctx),
            "idle" => self.propose(true, ctx),
            _ => {
                self.fetches += 1;
                self.catch_up(NodeId(self.fetches % ctx.cluster().n), ctx);
            }
        }
    }

    /// A Byzantine leader drops the payload, or after a TC forks off the genesis block. A voter hides its lock.
    fn forge(message: &Message, lie: Lie, forger: &mut Forger<'_>) -> Option<Message> {
        let (_, key) = forger.speaker()?;
        let round = match (message, lie) {
            (Message::Proposal((block, tc)), Lie::Content) => {
                let qc = if tc.is_empty() { block.qc.clone() } else { Qc::default() };
                let other = Block { round: block.round, qc, payload: Payload::default() };
                return Some(Message::Proposal((Signed::new(other, key), tc.clone())));
            }
            (Message::Timeout((timeout, _)), Lie::Content) => timeout.round,
            (Message::Vote(vote), Lie::Accusation) => vote.round,
            (Message::Vote(vote), Lie::Round) => vote.round + 1_000,
            _ => return None,
        };
        Some(Message::Timeout((
            Signed::new(Timeout { round, qc_round: 0 }, key),
            Default::default(),
        )))
    }

    fn forge_proof(message: &Message, forger: &mut Forger<'_>) -> Option<Message> {
        let Message::Timeout((timeout, (qc, tc))) = message else { return None };
        let sibling = qc.forged(Vote { block: Id::of(&qc.block), ..**qc }, forger);
        Some(Message::Timeout((timeout.clone(), (sibling, tc.clone()))))
    }

    fn rearrange_proof(message: &Message, forger: &mut Forger<'_>) -> Option<Message> {
        let (_, key) = forger.speaker()?;
        let mut change = |qc: &Qc, tc: &Tc| -> (Qc, Tc) {
            if tc.is_empty() || forger.draw.below(4) == 0 {
                return (qc.rearranged(forger), tc.clone());
            }
            // A timeout of its own may be for any round, and may hide its lock.
            let parts = rearranged(&tc[..], forger, |it, forger| {
                let round = it.round + forger.draw.below(2) * forger.draw.below(8);
                Signed::new(Timeout { round, qc_round: it.qc_round * forger.draw.below(2) }, key)
            });
            let is_unlocked = parts.iter().any(|it| it.qc_round == 0);
            (if is_unlocked { Qc::default() } else { qc.clone() }, parts.into())
        };

        Some(match message {
            Message::Proposal((block, tc)) => {
                let (qc, tc) = change(&block.qc, tc);
                let round = tc.first().map_or(block.round, |timeout| timeout.round + 1);
                let told = Block { round, qc, payload: block.payload.clone() };
                Message::Proposal((Signed::new(told, key), tc))
            }
            Message::Timeout((timeout, (qc, tc))) => {
                let (qc, tc) = change(qc, tc);
                let told = Timeout { round: timeout.round, qc_round: qc.round };
                Message::Timeout((Signed::new(told, key), (qc, tc)))
            }
            Message::NewRound((qc, tc)) => Message::NewRound(change(qc, tc)),
            _ => return None,
        })
    }

    fn check_restart(&self, restarted: &Self, check: &mut RestartCheck<'_, Ordered<Self>>) {
        // A leader may propose and vote as soon as it has booted.
        check.at_least("last vote", &self.state.voted, &restarted.state.voted);
    }
}
