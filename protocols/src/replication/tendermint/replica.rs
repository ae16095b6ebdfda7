//! The replica: rounds of a proposal and two votes for each height (Algorithm 1 of the paper).

mod audits;
mod block_sync;

use std::collections::BTreeSet;
use std::sync::Arc;

use sim_core::id::{Cluster, NodeId, NodeSet};
use sim_core::map::SortedMap;
use sim_core::order::Order as _;
use sim_core::protocol::{DiskMark, Protocol as _, Stored};
use sim_core::protocol_event::ProtocolEvent;
use sim_core::signature::Signature;
use sim_core::time::{Duration, Time};

use self::block_sync::BlockSync;
use super::config::EmptyBlocks;
use super::gossip::Gossip;
use super::message::{
    Certificate, Decision, Height, Message, Phase, Proposal, Record, Round, Vote,
};
use super::validators::Validators;
use super::{Context, Tendermint, Timer};
use crate::replication::catch_up;
use crate::replication::chain::{IdlePoll, Milestone, Transactions};
use crate::replication::pbft::message::{Batch, Fingerprint, Request};

/// How often in the time of a step a replica looks whether it must repeat itself.
const LOOKS: u64 = 3;
/// The most blocks in one answer to a replica that is behind.
const MOST_SENT: usize = 64;
/// How far ahead of its round a replica keeps votes.
const ROUNDS_AHEAD: Round = 64;
/// The last messages of its own that a replica repeats: those of two rounds.
const REPEATED: usize = 6;

/// How far a replica is in its round.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
pub enum Step {
    /// It waits for a proposal.
    Propose,
    /// It sent its prevote.
    Prevote,
    /// It sent its precommit.
    Precommit,
}

/// What a replica knows of one round.
#[derive(Clone, Debug, Hash, Default)]
struct RoundState {
    proposal: Option<Arc<Proposal>>,
    prevotes: SortedMap<NodeId, (Option<Fingerprint>, Signature)>,
    precommits: SortedMap<NodeId, (Option<Fingerprint>, Signature)>,
    /// Whether the time for further votes runs.
    awaits_prevotes: bool,
    awaits_precommits: bool,
    /// Whether a quorum is known to accept the proposal.
    is_accepted: bool,
}

impl RoundState {
    const fn votes(&self, phase: Phase) -> &SortedMap<NodeId, (Option<Fingerprint>, Signature)> {
        match phase {
            Phase::Prevote => &self.prevotes,
            Phase::Precommit => &self.precommits,
        }
    }

    /// Those who voted so.
    fn signatures(&self, phase: Phase, block: Option<Fingerprint>) -> Vec<Signature> {
        let votes = self.votes(phase).values().filter(|(voted, _)| *voted == block);
        votes.map(|(_, signature)| *signature).collect()
    }
}

/// One replica.
#[derive(Clone, Debug, Hash)]
pub struct Replica {
    cluster: Cluster,
    validators: Validators,
    empty_blocks: Option<EmptyBlocks>,
    /// Without it, messages leave at once.
    gossip: Option<Box<Gossip>>,
    block_sync: Option<BlockSync>,
    height: Height,
    round: Round,
    step: Step,
    /// Whether there is something to decide at this height.
    is_running: bool,
    /// Whether it lets some time pass after the last block.
    is_resting: bool,
    rounds: SortedMap<Round, RoundState>,
    /// The last round of this height in which each replica voted.
    heard: Vec<Round>,
    /// The block that it precommitted last, and its round.
    locked: Option<(Fingerprint, Round)>,
    /// The last block that a quorum accepted, with the prevotes.
    valid: Option<(Batch, Arc<Certificate>)>,
    decisions: Vec<Arc<Decision>>,
    /// What came for the next height.
    early: Vec<(NodeId, Message)>,
    /// What it said at this height.
    said: Vec<Message>,
    /// Until when it waits in each step. A slow node can hear of a timer that was stopped.
    deadlines: SortedMap<Step, Time>,
    /// Where it was when it last looked whether to repeat itself, if it does look.
    repeating: Option<(Height, Round, Step)>,
    /// Whether its timer for repetitions runs while there is nothing to decide.
    is_polling: bool,
    poll: IdlePoll,
    transactions: Transactions,
    is_booting: bool,
    milestones: Vec<Milestone>,
}

impl Replica {
    /// The height that it works on.
    pub const fn height(&self) -> Height {
        self.height
    }

    /// The round of that height.
    pub const fn round(&self) -> Round {
        self.round
    }

    /// What it reached since its last input.
    pub fn milestones(&self) -> &[Milestone] {
        &self.milestones
    }

    pub(super) fn boot(disk: &[Stored<Record>], ctx: &mut Context<'_>) -> Self {
        let (cluster, settings) = (ctx.cluster(), ctx.config());
        let mut replica = Self {
            cluster,
            validators: Validators::new(cluster, ctx.config()),
            empty_blocks: settings.empty_blocks,
            gossip: Gossip::new(settings, ctx).map(Box::new),
            block_sync: None,
            height: 1,
            round: 0,
            step: Step::Propose,
            is_running: false,
            is_resting: false,
            rounds: SortedMap::new(),
            heard: vec![0; cluster.n as usize],
            locked: None,
            valid: None,
            decisions: Vec::new(),
            early: Vec::new(),
            said: Vec::new(),
            deadlines: SortedMap::new(),
            repeating: None,
            is_polling: false,
            poll: IdlePoll::default(),
            transactions: Transactions::new(settings.submit),
            is_booting: true,
            milestones: Vec::new(),
        };
        for stored in disk {
            if let Stored::Intact(record) = stored {
                replica.replay(record, ctx);
            }
        }
        replica.is_booting = false;
        if replica.gossip.is_some() && ctx.elapsed() > Time::ZERO {
            replica.begin_block_sync(ctx);
            return replica;
        }

        replica.resume(ctx);
        replica.watch(ctx);
        if !disk.is_empty() {
            ctx.broadcast(Message::Status { height: replica.height });
        }
        replica
    }

    /// Goes on where its records end.
    fn resume(&mut self, ctx: &mut Context<'_>) {
        if self.is_running {
            for message in self.said.clone() {
                ctx.send(ctx.me(), message);
            }
            if self.step == Step::Propose {
                self.wait(Step::Propose, ctx);
            }
        }
        if self.needs_block() {
            self.begin(ctx);
        }
    }

    fn needs_block(&self) -> bool {
        match self.empty_blocks {
            None => self.transactions.need_blocks(),
            Some(EmptyBlocks::Always) => true,
            Some(EmptyBlocks::AfterChange) => {
                self.transactions.are_waiting()
                    || self.decisions.last().is_none_or(|it| !it.batch.as_slice().is_empty())
            }
        }
    }

    /// Takes up what one record says.
    fn replay(&mut self, record: &Record, ctx: &mut Context<'_>) {
        match record {
            Record::Decided(decision) if decision.commit.vote.height == self.height => {
                self.conclude(decision, ctx);
            }
            Record::Proposed(proposal) if proposal.height == self.height => {
                // What it voted before was of earlier rounds.
                if proposal.round > self.round {
                    self.step = Step::Propose;
                }
                (self.is_running, self.round) = (true, proposal.round);
                self.said.push(Message::Proposal(Arc::clone(proposal)));
            }
            Record::Voted { vote, locked } if vote.height == self.height => {
                (self.is_running, self.round) = (true, vote.round);
                self.step = match vote.phase {
                    Phase::Prevote => Step::Prevote,
                    Phase::Precommit => Step::Precommit,
                };
                if let Some((batch, certificate)) = locked {
                    self.locked = Some((batch.digest(), vote.round));
                    self.valid = Some((batch.clone(), Arc::clone(certificate)));
                }
                let signature = ctx.signer().sign("vote", vote);
                self.said.push(Message::Vote { vote: *vote, signature });
            }
            Record::Decided(_) | Record::Proposed(_) | Record::Voted { .. } => {}
        }
    }

    pub(super) fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_>) {
        self.milestones.clear();
        let is_gossip = self.gossip.is_some() && self.cluster.contains(from);
        if !is_gossip || self.admits(from, &message, ctx) {
            self.take(from, message, ctx);
        }
        self.watch(ctx);
    }

    fn take(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_>) {
        let height = match &message {
            Message::Proposal(proposal) => proposal.height,
            Message::Vote { vote, .. } => vote.height,
            _ => self.height,
        };
        match message {
            Message::Request(request) => self.on_request(from, request, ctx),
            _ if !self.cluster.contains(from) || height < self.height => {}
            _ if height > self.height => {
                if height == self.height + 1 && self.early.len() < 4 * self.heard.len() {
                    self.early.push((from, message));
                }
            }
            Message::Proposal(proposal) => self.on_proposal(proposal, ctx),
            Message::Vote { vote, signature } => self.on_vote(vote, signature, ctx),
            Message::Status { height } => self.on_status(from, height, ctx),
            Message::Decisions(decisions) => self.on_decisions(from, &decisions, ctx),
            Message::Reply(_) => {}
        }
    }

    fn on_request(&mut self, from: NodeId, request: Request, ctx: &mut Context<'_>) {
        let is_passed_on = self.gossip.is_some() && self.cluster.contains(from);
        let is_waiting = if is_passed_on {
            request.is_genuine(self.cluster) && self.transactions.enter(request).is_none()
        } else {
            self.transactions.on_request(request, ctx)
        };
        if is_waiting {
            if self.gossip.is_some() && !is_passed_on {
                self.tell_all(Message::Request(request), ctx);
            }
            self.begin(ctx);
        }
    }

    /// Begins the height, if it has not begun.
    fn begin(&mut self, ctx: &mut Context<'_>) {
        if !self.is_running && !self.is_resting && self.block_sync.is_none() {
            self.is_running = true;
            self.start_round(0, ctx);
        }
    }

    /// The proposer of a round of the current height.
    fn proposer(&self, round: Round) -> NodeId {
        self.validators.proposer(self.height, round)
    }

    fn start_round(&mut self, round: Round, ctx: &mut Context<'_>) {
        (self.round, self.step) = (round, Step::Propose);
        self.stop_waiting(ctx);
        self.note(round > 0, ctx);
        if round > 0 {
            ctx.announce(ProtocolEvent::ViewChanged { term: self.height + u64::from(round) });
        }
        if self.proposer(round) == ctx.me() {
            self.propose(ctx);
        } else {
            self.wait(Step::Propose, ctx);
        }
        self.advance(round, ctx);
    }

    /// Limits the time of a step.
    fn wait(&mut self, step: Step, ctx: &mut Context<'_>) {
        let config = ctx.config();
        let timeouts = ctx.config();
        let first = match step {
            Step::Propose => timeouts.timeout_propose,
            Step::Prevote => timeouts.timeout_prevote,
            Step::Precommit => timeouts.timeout_precommit,
        };
        let first = first.unwrap_or(config.view_change_timeout);
        let patience = match Tendermint::describe(config, ctx.cluster()).pacing {
            Some(pacing) => pacing.with_timeout(first).timeout_after(self.round),
            None => first + config.timeout_growth * u64::from(self.round),
        };
        self.deadlines.insert(step, ctx.elapsed() + patience);
        ctx.set_timer(Timer::Step(step), patience);
    }

    fn stop_waiting(&mut self, ctx: &mut Context<'_>) {
        for (step, _) in std::mem::take(&mut self.deadlines) {
            ctx.cancel_timer(Timer::Step(step));
        }
    }

    /// Offers the last block that a quorum accepted, or a new one.
    fn propose(&mut self, ctx: &mut Context<'_>) {
        let (height, round) = (self.height, self.round);
        ctx.announce(ProtocolEvent::Leader { term: height + u64::from(round) });
        let (batch, valid) = match &self.valid {
            Some((batch, valid)) => (batch.clone(), Some(Arc::clone(valid))),
            None => {
                (self.transactions.next(ctx.operations(ctx.config().batch), &BTreeSet::new()), None)
            }
        };
        let is_full = batch.as_slice().len() >= ctx.operations(ctx.config().batch) as usize;
        batch.count_proposal(is_full, ctx);
        let signature = ctx.signer().sign("proposal", &());
        let mut proposal = Proposal { height, round, batch, valid, signature };
        proposal.signature = ctx.signer().sign("proposal", &proposal.claim());
        let proposal = Arc::new(proposal);
        ctx.persist(Record::Proposed(Arc::clone(&proposal)));
        self.rounds.entry(round).or_default().proposal = Some(Arc::clone(&proposal));
        // Only votes count, so a second proposal after a crash does no harm.
        ctx.wait_for(DiskMark::NONE);
        self.say(Message::Proposal(proposal), ctx);
        ctx.wait_for(DiskMark::ALL);
    }

    fn say(&mut self, message: Message, ctx: &mut Context<'_>) {
        self.said.push(message.clone());
        self.tell_all(message, ctx);
    }

    fn tell(&mut self, to: NodeId, message: Message, ctx: &mut Context<'_>) {
        match &mut self.gossip {
            Some(gossip) => gossip.send(to, message, ctx),
            None => ctx.send(to, message),
        }
    }

    fn tell_all(&mut self, message: Message, ctx: &mut Context<'_>) {
        let Some(gossip) = &mut self.gossip else { return ctx.broadcast(message) };
        for peer in self.cluster.others(ctx.me()) {
            gossip.send(peer, message.clone(), ctx);
        }
    }

    fn note(&mut self, is_new_round: bool, ctx: &Context<'_>) {
        if let Some(gossip) = &mut self.gossip {
            gossip.note(is_new_round, ctx);
        }
    }

    /// Whether a quorum of signatures is under the vote.
    fn is_certified(&self, Certificate { vote, signatures }: &Certificate) -> bool {
        let genuine = signatures.iter().filter(|signature| signature.covers("vote", vote));
        let voters: NodeSet = genuine.map(Signature::signer).collect();
        self.validators.is_quorum(voters.iter().filter(|voter| self.cluster.contains(*voter)))
    }

    fn on_proposal(&mut self, proposal: Arc<Proposal>, ctx: &mut Context<'_>) {
        let round = proposal.round;
        let proves = |valid: &Arc<Certificate>| {
            let block = Some(proposal.batch.digest());
            let (phase, height) = (Phase::Prevote, self.height);
            let vote = Vote { phase, height, round: valid.vote.round, block };
            valid.vote == vote
                && valid.vote.round < round
                && (self.is_certified(valid) || ctx.mutant("T02"))
        };
        let is_genuine = round <= self.round + ROUNDS_AHEAD
            && proposal.signature.signer() == self.proposer(round)
            && proposal.signature.covers("proposal", &proposal.claim())
            && proposal.batch.is_genuine(self.cluster)
            && proposal.valid.as_ref().is_none_or(proves);
        if !is_genuine {
            return;
        }
        self.rounds.entry(round).or_default().proposal.get_or_insert(proposal);
        // In CometBFT a proposal ends the pause (`handleCompleteProposal`).
        self.is_resting &= self.gossip.is_none();
        self.begin(ctx);
        self.advance(round, ctx);
    }

    fn on_vote(&mut self, vote: Vote, signature: Signature, ctx: &mut Context<'_>) {
        let (voter, round) = (signature.signer(), vote.round);
        if !self.cluster.contains(voter) || !signature.covers("vote", &vote) {
            return;
        }
        let heard = &mut self.heard[voter.index()];
        *heard = round.max(*heard);
        if round <= self.round + ROUNDS_AHEAD {
            let state = self.rounds.entry(round).or_default();
            let votes = match vote.phase {
                Phase::Prevote => &mut state.prevotes,
                Phase::Precommit => &mut state.precommits,
            };
            if !votes.contains_key(&voter) {
                votes.insert(voter, (vote.block, signature));
                self.note(false, ctx);
            }
        }
        self.begin(ctx);
        self.advance(round, ctx);
    }

    /// Votes, once for each phase of a round.
    fn vote(
        &mut self,
        phase: Phase,
        block: Option<Fingerprint>,
        locked: Option<(Batch, Arc<Certificate>)>,
        ctx: &mut Context<'_>,
    ) {
        self.step = match phase {
            Phase::Prevote => Step::Prevote,
            Phase::Precommit => Step::Precommit,
        };
        let vote = Vote { phase, height: self.height, round: self.round, block };
        self.note(false, ctx);
        ctx.persist(Record::Voted { vote, locked });
        let message = Message::Vote { vote, signature: ctx.signer().sign("vote", &vote) };
        ctx.send(ctx.me(), message.clone());
        self.say(message, ctx);
    }

    /// Applies the rules of Algorithm 1 after something new was learned of a round. Line numbers are
    /// the paper's.
    fn advance(&mut self, changed: Round, ctx: &mut Context<'_>) {
        if self.decide(changed, ctx) || self.is_resting {
            return;
        }
        if let Some(round) = self.later_round() {
            return self.start_round(round, ctx);
        }
        if changed != self.round {
            return;
        }
        if self.step == Step::Propose {
            self.prevote(ctx);
        }
        let state = self.rounds.entry(self.round).or_default();
        let prevotes =
            self.validators.is_quorum(state.prevotes.keys().copied()) && self.step == Step::Prevote;
        let precommits = self.validators.is_quorum(state.precommits.keys().copied());
        // Lines 34 and 47: from a quorum's votes on, the others have limited time.
        if prevotes && !std::mem::replace(&mut state.awaits_prevotes, prevotes) {
            self.wait(Step::Prevote, ctx);
        }
        let state = self.rounds.entry(self.round).or_default();
        if precommits && !std::mem::replace(&mut state.awaits_precommits, precommits) {
            self.wait(Step::Precommit, ctx);
        }
        self.precommit(ctx);
    }

    /// The latest round after its own that so many have reached that one of them is honest (line 55).
    fn later_round(&self) -> Option<Round> {
        let all = self.heard.iter().copied().zip(self.cluster.nodes());
        let mut ahead = Vec::from_iter(all.filter(|(round, _)| *round > self.round));
        ahead.order();

        let mut votes = 0;
        for (round, node) in ahead.into_iter().rev() {
            votes += self.validators.power(node);
            if votes > self.validators.spare() {
                return Some(round);
            }
        }
        None
    }

    /// Prevotes for the proposal, if the lock allows it (lines 22 and 28).
    fn prevote(&mut self, ctx: &mut Context<'_>) {
        let state = self.rounds.get(&self.round);
        let Some(proposal) = state.and_then(|state| state.proposal.as_ref()) else { return };
        let block = proposal.batch.digest();
        let valid = proposal.valid.as_ref().map(|valid| valid.vote.round);
        let may_accept = self.locked.is_none_or(|(locked, round)| {
            locked == block || valid.is_some_and(|valid| round <= valid)
        });
        let accepts = may_accept || ctx.mutant("T01");
        self.vote(Phase::Prevote, accepts.then_some(block), None, ctx);
    }

    /// Precommits what a quorum accepts, and locks it (line 36), or nothing (line 44).
    fn precommit(&mut self, ctx: &mut Context<'_>) {
        let (height, round, step) = (self.height, self.round, self.step);
        if step == Step::Propose {
            return;
        }
        let state = self.rounds.entry(round).or_default();
        if let Some(proposal) = state.proposal.as_ref().filter(|_| !state.is_accepted) {
            let block = proposal.batch.digest();
            let signatures = state.signatures(Phase::Prevote, Some(block));
            if self.validators.is_quorum(signatures.iter().map(Signature::signer)) {
                let vote = Vote { phase: Phase::Prevote, height, round, block: Some(block) };
                let valid = (proposal.batch.clone(), Arc::new(Certificate { vote, signatures }));
                state.is_accepted = true;
                let view = u64::from(round);
                self.milestones.push(Milestone::Certified { view, height, block });
                self.valid = Some(valid.clone());
                if step == Step::Prevote {
                    self.locked = Some((block, round));
                    self.vote(Phase::Precommit, Some(block), Some(valid), ctx);
                }
                return;
            }
        }
        if step == Step::Prevote
            && self
                .validators
                .is_quorum(state.signatures(Phase::Prevote, None).iter().map(Signature::signer))
        {
            self.vote(Phase::Precommit, None, None, ctx);
        }
    }

    /// Decides on the block that a quorum precommitted in a round (line 49). Returns whether it did.
    fn decide(&mut self, round: Round, ctx: &mut Context<'_>) -> bool {
        let Some(state) = self.rounds.get(&round) else { return false };
        let Some(proposal) = state.proposal.as_ref() else { return false };
        let block = Some(proposal.batch.digest());
        if !self.validators.is_quorum(state.precommits.keys().copied()) {
            return false;
        }
        let signatures = state.signatures(Phase::Precommit, block);
        if !self.validators.is_quorum(signatures.iter().map(Signature::signer)) {
            return false;
        }
        let vote = Vote { phase: Phase::Precommit, height: self.height, round, block };
        let commit = Certificate { vote, signatures };
        self.close(&Arc::new(Decision { batch: proposal.batch.clone(), commit }), ctx);
        true
    }

    /// Ends the height with this decision, and goes on to the next.
    fn close(&mut self, decision: &Arc<Decision>, ctx: &mut Context<'_>) {
        ctx.persist(Record::Decided(Arc::clone(decision)));
        // A quorum has its votes for it on its disks.
        ctx.wait_for(DiskMark::NONE);
        self.conclude(decision, ctx);
        ctx.wait_for(DiskMark::ALL);
        self.stop_waiting(ctx);
        if self.empty_blocks.is_some() {
            ctx.count_block(decision.commit.vote.height);
        } else {
            ctx.count_block_under_load(decision.commit.vote.height);
        }
        decision.batch.count_commit(ctx);
        self.note(true, ctx);
        self.rest(ctx.config().commit_pause, ctx);
        for (from, message) in std::mem::take(&mut self.early) {
            self.take(from, message, ctx);
        }
        if self.needs_block() {
            self.begin(ctx);
        }
    }

    /// Lets some time pass before the next height.
    fn rest(&mut self, pause: Duration, ctx: &mut Context<'_>) {
        if pause.is_zero() || self.block_sync.is_some() {
            return;
        }
        self.is_resting = true;
        if let Some(gossip) = &mut self.gossip {
            gossip.paused_before = self.height;
        }
        ctx.set_timer(Timer::Pause, pause);
    }

    fn end_rest(&mut self, ctx: &mut Context<'_>) {
        self.is_resting = false;
        if self.needs_block() || !self.rounds.is_empty() {
            self.begin(ctx);
        }
    }

    /// Executes a decided block.
    fn conclude(&mut self, decision: &Arc<Decision>, ctx: &mut Context<'_>) {
        let (height, block) = (self.height, decision.batch.digest());
        self.milestones.push(Milestone::Committed { height, block });
        self.transactions.commit(&decision.batch, self.is_booting, ctx);
        self.decisions.push(Arc::clone(decision));
        ctx.announce(ProtocolEvent::Committed { index: height });
        self.height += 1;
        self.validators.take_turn();
        self.poll.reset();
        (self.round, self.step, self.is_running) = (0, Step::Propose, false);
        (self.locked, self.valid) = (None, None);
        self.rounds.clear();
        self.said.clear();
        self.heard.fill(0);
    }

    pub(super) fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_>) {
        self.milestones.clear();
        if let Timer::Step(step) = timer {
            let due = self.deadlines.get(&step);
            if due.is_none_or(|due| ctx.elapsed() < *due) {
                return;
            }
            self.deadlines.remove(&step);
        }
        match timer {
            Timer::Repeat => self.on_repeat(ctx),
            // Block sync has moved the replica on meanwhile.
            Timer::Pause
                if self.gossip.as_ref().is_some_and(|it| it.paused_before != self.height) => {}
            Timer::Pause => self.end_rest(ctx),
            Timer::Write(peer) => self.gossip().on_write(peer, ctx),
            Timer::Flush(peer) => self.gossip().on_flush(peer, ctx),
            Timer::Dial(peer) => self.dial(peer, ctx),
            Timer::Switch => self.try_switch(ctx),
            // Lines 57 to 67.
            Timer::Step(Step::Precommit) => {
                // The others may need its precommit to leave the round too; so does CometBFT (`handleTimeout`).
                if self.step != Step::Precommit && !ctx.mutant("T03") {
                    self.vote(Phase::Precommit, None, None, ctx);
                }
                self.start_round(self.round + 1, ctx);
            }
            Timer::Step(step) if step == self.step => {
                let phase = if step == Step::Propose { Phase::Prevote } else { Phase::Precommit };
                self.vote(phase, None, None, ctx);
                self.advance(self.round, ctx);
            }
            Timer::Step(_) => {}
        }
        self.watch(ctx);
    }

    /// Looks again after a while whether there was progress, or whether it missed some.
    fn watch(&mut self, ctx: &mut Context<'_>) {
        if self.block_sync.is_some() {
            return;
        }
        if self.is_running && self.repeating.is_none() {
            self.repeating = Some((self.height, self.round, self.step));
            self.is_polling = false;
            let pause = ctx.config().view_change_timeout.as_nanos() / LOOKS;
            ctx.set_timer(Timer::Repeat, Duration::from_nanos(pause.max(1)));
        } else if !self.is_running && !self.is_polling {
            (self.is_polling, self.repeating) = (true, None);
            ctx.set_timer(Timer::Repeat, ctx.config().view_change_timeout);
        }
    }

    /// Says again what may have been lost, and asks for decisions that it missed.
    fn on_repeat(&mut self, ctx: &mut Context<'_>) {
        if std::mem::take(&mut self.is_polling) {
            if let Some(other) = self.poll.look(ctx.me(), self.cluster) {
                self.tell(other, Message::Status { height: self.height }, ctx);
            }
            return;
        }
        let before = self.repeating.take();
        if !self.is_running || before != Some((self.height, self.round, self.step)) {
            return;
        }
        for message in self.last_said() {
            self.tell_all(message, ctx);
        }
        self.tell_all(Message::Status { height: self.height }, ctx);
    }

    fn last_said(&self) -> Vec<Message> {
        self.said[self.said.len().saturating_sub(REPEATED)..].to_vec()
    }

    fn on_status(&mut self, from: NodeId, height: Height, ctx: &mut Context<'_>) {
        // Gossip gives a peer what it lacks as soon as it has reached this height.
        if self.gossip.is_some()
            && self.block_sync.is_none()
            && height == self.height
            && from != ctx.me()
        {
            for message in self.last_said() {
                self.tell(from, message, ctx);
            }
        }

        let missed = self.decisions.get((height.max(1) - 1) as usize..).unwrap_or_default();
        if from != ctx.me() && !missed.is_empty() {
            let requests = missed.iter().take(MOST_SENT).map(|it| it.batch.as_slice().len());
            let sent = &missed[..catch_up::blocks(requests, 1, ctx)];
            let message = Message::Decisions(sent.into());
            self.tell(from, message, ctx);
        }
    }

    fn on_decisions(&mut self, from: NodeId, decisions: &[Arc<Decision>], ctx: &mut Context<'_>) {
        let before = self.height;
        for decision in decisions {
            let Certificate { vote, .. } = &decision.commit;
            // T04 takes any quorum for a commit (<https://github.com/tendermint/tendermint/issues/153>).
            let is_next = vote.height == self.height
                && (vote.phase == Phase::Precommit || ctx.mutant("T04"))
                && vote.block == Some(decision.batch.digest());
            if is_next && self.is_certified(&decision.commit) {
                self.close(decision, ctx);
            }
        }
        let requests: usize = decisions.iter().map(|it| it.batch.as_slice().len()).sum();
        let has_more = decisions.len() == MOST_SENT || requests >= catch_up::part(ctx);
        if self.height > before && self.gossip.is_some() && !has_more {
            self.tell_all(Message::Status { height: self.height }, ctx);
        } else if self.height > before && has_more {
            self.tell(from, Message::Status { height: self.height }, ctx);
        }
    }
}
