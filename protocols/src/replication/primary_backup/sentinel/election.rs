//! How Sentinels agree that the primary is down, and who replaces it.
//!
//! A Sentinel that has stood for election, or has voted for another, stands again only after twice `failover_timeout`.
//! An election without a winner therefore costs minutes.

use sim_core::id::NodeId;
use sim_core::rng::Random as _;
use sim_core::time::{Duration, Time};

use super::super::Context;
use super::super::message::Message;
use super::failover::{Failover, Phase};
use super::message::ToSentinel;
use super::{SECOND, Sentinel, age};

/// For how long the answer of a peer counts.
const VALIDITY: Duration = Duration::from_secs(5);

/// What a Sentinel knows of another.
#[derive(Clone, Debug, Hash)]
pub(super) struct Peer {
    pub(super) node: NodeId,
    asked: Time,
    answered: Time,
    says_down: bool,
    /// The epoch and the receiver of its last vote.
    vote: Option<(u64, NodeId)>,
}

impl Peer {
    pub(super) const fn new(node: NodeId) -> Self {
        Self { node, asked: Time::ZERO, answered: Time::ZERO, says_down: false, vote: None }
    }
}

impl Sentinel {
    fn majority(&self) -> usize {
        let all = self.peers.len() + 1;
        all / 2 + 1
    }

    /// One that stands for all is its own quorum.
    fn quorum(&self, ctx: &Context<'_>) -> usize {
        let quorum = ctx.config().voter_quorum.map_or(self.majority(), |it| it as usize);
        quorum.min(self.peers.len() + 1)
    }

    /// `sentinelCheckObjectivelyDown`.
    pub(super) fn is_agreed_down(&self, ctx: &Context<'_>) -> bool {
        self.primary().is_down
            && 1 + self.peers.iter().filter(|it| it.says_down).count() >= self.quorum(ctx)
    }

    /// `sentinelAskMasterStateToOtherSentinels`.
    pub(super) fn ask_peers(&mut self, ctx: &mut Context<'_>) {
        let is_down = self.primary().is_down;
        let question = ToSentinel::IsDown(
            self.watched,
            self.failover.is_some().then_some(self.epochs.current),
        );
        for peer in &mut self.peers {
            if age(peer.answered, ctx) > VALIDITY {
                (peer.says_down, peer.vote) = (false, None);
            }

            let is_due = age(peer.answered, ctx) >= SECOND
                && age(peer.asked, ctx) >= ctx.config().retransmit;
            if is_down && (is_due || peer.asked == Time::ZERO) {
                peer.asked = ctx.wall_clock();
                ctx.send(peer.node, Message::ToSentinel(question));
            }
        }
    }

    /// It votes even if it still reaches the primary.
    pub(super) fn on_question(
        &mut self,
        from: NodeId,
        primary: NodeId,
        epoch: Option<u64>,
        ctx: &mut Context<'_>,
    ) {
        let is_watched = primary == self.watched;
        // It acts as if it had stood for election a moment before the question came.
        let is_first = epoch == Some(1) && self.epochs.voted == 0;
        if is_watched && is_first && ctx.config().split_vote == Some(true) {
            self.cast_vote(1, ctx.me(), ctx);
            self.note_attempt(ctx);
        }
        let vote = epoch.filter(|_| is_watched).and_then(|epoch| self.cast_vote(epoch, from, ctx));
        let is_down = is_watched && self.tilted.is_none() && self.primary().is_down;
        ctx.send(from, Message::ToSentinel(ToSentinel::Opinion(is_down, vote)));
    }

    pub(super) fn on_opinion(
        &mut self,
        from: NodeId,
        is_down: bool,
        vote: Option<(u64, NodeId)>,
        ctx: &Context<'_>,
    ) {
        if let Some(peer) = self.peers.iter_mut().find(|it| it.node == from) {
            (peer.answered, peer.says_down) = (ctx.wall_clock(), is_down);
            peer.vote = vote.or(peer.vote);
        }
    }

    /// The first to ask in an epoch gets the vote: `sentinelVoteLeader`. Returns the last vote.
    fn cast_vote(
        &mut self,
        epoch: u64,
        candidate: NodeId,
        ctx: &mut Context<'_>,
    ) -> Option<(u64, NodeId)> {
        if self.epochs.voted < epoch && self.epochs.current <= epoch {
            (self.epochs.current, self.epochs.voted, self.vote) = (epoch, epoch, Some(candidate));
            self.store(ctx);
            if candidate != ctx.me() {
                self.note_attempt(ctx);
            }
        }
        Some((self.epochs.voted, self.vote?))
    }

    /// Up to a second is added, so that the next attempts do not collide: `SENTINEL_MAX_DESYNC`.
    fn note_attempt(&mut self, ctx: &mut Context<'_>) {
        self.last_attempt =
            ctx.wall_clock() + Duration::from_nanos(ctx.random().below(SECOND.as_nanos()));
    }

    /// `sentinelStartFailoverIfNeeded`.
    pub(super) fn stand_if_needed(&mut self, ctx: &mut Context<'_>) {
        let may_stand = age(self.last_attempt, ctx) >= ctx.config().failover_timeout() * 2;
        if may_stand && self.failover.is_none() && self.is_agreed_down(ctx) {
            self.begin_failover(Phase::Election, ctx);
            ctx.log(format!("its Sentinel stands for election in epoch {}", self.epochs.current));
            for peer in &mut self.peers {
                peer.asked = Time::ZERO;
            }
        }
    }

    /// `SENTINEL FAILOVER`.
    pub(super) fn force_failover(&mut self, ctx: &mut Context<'_>) {
        if self.failover.is_none() {
            self.begin_failover(Phase::Selection, ctx);
        }
    }

    fn begin_failover(&mut self, phase: Phase, ctx: &mut Context<'_>) {
        self.epochs.current += 1;
        self.failover =
            Some(Failover { epoch: self.epochs.current, phase, since: ctx.wall_clock() });
        self.note_attempt(ctx);
    }

    /// Whether some peer gave its vote in this epoch to another.
    pub(super) fn has_rival(&self, epoch: u64, ctx: &Context<'_>) -> bool {
        let mut votes = self.peers.iter().filter_map(|peer| peer.vote);
        votes.any(|(cast_in, receiver)| cast_in >= epoch && receiver != ctx.me())
    }

    /// `sentinelGetLeader`. A candidate needs a majority of all Sentinels, however low the quorum is.
    pub(super) fn is_elected(&mut self, epoch: u64, ctx: &mut Context<'_>) -> bool {
        let me = ctx.me();
        let own = self.cast_vote(epoch, me, ctx) == Some((epoch, me));
        let others =
            self.peers.iter().filter(|it| it.vote == Some((self.epochs.current, me))).count();
        usize::from(own) + others >= self.majority().max(self.quorum(ctx))
    }
}
