//! Leader election (§5.2) and the restriction on who may win (§5.4.1).

use sim_core::id::{NodeId, NodeSet};
use sim_core::protocol_event::ProtocolEvent;

use super::expiry::Renewals;
use super::message::{Message, Payload, Place};
use super::reconfiguration::ChangesAt;
use super::replication::Leader;
use super::{Context, Raft, Role, Timer};
use crate::replication::machine::Machine;

impl<M: Machine> Raft<M> {
    /// No sign of a leader came in time.
    pub(super) fn on_election_timeout(&mut self, ctx: &mut Context<'_, M>) {
        if let (Role::Leader(_), Some(span)) = (&self.role, self.quorum_timeout(ctx)) {
            return self.check_quorum(span, ctx);
        }
        if self.stopping.is_some() {
            return ctx.exit();
        }
        if self.has_missed_ticks(ctx) {
            return;
        }
        if self.had_contact(ctx) {
            return self.arm_election_timer(ctx);
        }
        if !self.voters(ctx).includes(ctx.me()) {
            self.forget_leader(ctx);
            return self.arm_election_timer(ctx);
        }
        if ctx.config().pre_vote && !ctx.mutant("R30") {
            self.poll(ctx);
        } else {
            self.stand(ctx);
        }
    }

    /// Asks who would vote for it, before it enters a term that deposes a leader which others
    /// still hear (dissertation, 9.6).
    fn poll(&mut self, ctx: &mut Context<'_, M>) {
        self.role = Role::PreCandidate { votes: NodeSet::EMPTY };
        self.defer_election(ctx);
        self.ask_voters(&Message::PreVote { term: self.term, last: self.log.last() }, ctx);
        self.on_pre_vote_reply(ctx.me(), ctx);
    }

    /// Asks all other members.
    fn ask_voters(&self, message: &Message, ctx: &mut Context<'_, M>) {
        let voters = self.voters(ctx);
        for voter in ctx.cluster().others(ctx.me()).filter(|node| voters.includes(*node)) {
            ctx.send(voter, message.clone());
        }
    }

    /// A server whose log ends at `last` asks whether it would have the vote.
    pub(super) fn on_pre_vote(
        &mut self,
        asking: NodeId,
        last: Place,
        stale: bool,
        ctx: &mut Context<'_, M>,
    ) {
        let granted =
            !stale && last.is_up_to_date_with(self.log.last()) && !self.hears_a_leader(ctx);
        ctx.send(asking, Message::PreVoteReply { term: self.term, granted });
        if !stale && self.blocks_election(last, ctx) {
            self.poll(ctx);
        }
    }

    /// Whether it counts its own removal, and a candidate with a shorter log does not and still needs its vote. Neither
    /// could ever win. So it stands once more, by the members that it knows and without a vote of its own, and steps down
    /// when it has committed an entry (dissertation, 4.2.2).
    fn blocks_election(&self, last: Place, ctx: &Context<'_, M>) -> bool {
        // Members that count at once have a quorum without it as soon as their entry is committed.
        let may_be_needed = ctx.config().member_changes_at == ChangesAt::Apply
            || self.members.latest().is_some_and(|(index, _)| index > self.commit);
        may_be_needed
            && !self.voters(ctx).includes(ctx.me())
            && !last.is_up_to_date_with(self.log.last())
            && !matches!(self.role, Role::Leader(_))
            && self.stopping.is_none()
            && !self.hears_a_leader(ctx)
    }

    /// A server of the same term would vote for this one.
    pub(super) fn on_pre_vote_reply(&mut self, voter: NodeId, ctx: &mut Context<'_, M>) {
        let voters = self.voters(ctx);
        let Role::PreCandidate { votes } = &mut self.role else {
            return;
        };
        votes.insert(voter);
        if voters.agree(|node| votes.contains(node)) {
            self.stand(ctx);
        }
    }

    /// Whether a candidate is to be left without an answer: while a server hears a leader it
    /// neither votes nor enters a later term (dissertation, 4.2.3).
    pub(super) fn disregards(&self, message: &Message, ctx: &Context<'_, M>) -> bool {
        matches!(message, Message::RequestVote { .. })
            && ctx.config().check_quorum
            && !ctx.mutant("R30")
            && self.hears_a_leader(ctx)
    }

    /// Stands for election in the next term.
    ///
    /// The vote for oneself is written before anybody is asked. Else a candidate that crashed
    /// could vote for somebody else in a term in which others had already voted for it.
    pub(super) fn stand(&mut self, ctx: &mut Context<'_, M>) {
        self.term += 1;
        self.vote = Some(ctx.me());
        self.role = Role::Candidate { votes: NodeSet::EMPTY };
        ctx.announce(ProtocolEvent::Candidate { term: self.term });
        self.write_state(ctx);
        self.arm_election_timer(ctx);
        self.ask_voters(&Message::RequestVote { term: self.term, last: self.log.last() }, ctx);
    }

    /// A candidate, whose log ends at `last`, asks for a vote. If it is `newer`, this server has
    /// just entered its term and still has to write that down.
    pub(super) fn on_request_vote(
        &mut self,
        candidate: NodeId,
        last: Place,
        newer: bool,
        stale: bool,
        ctx: &mut Context<'_, M>,
    ) {
        let eligible = last.is_up_to_date_with(self.log.last()) || ctx.mutant("R13");
        let granted = !stale && eligible && self.vote.is_none_or(|vote| vote == candidate);
        let before = self.vote;
        if granted {
            self.vote = Some(candidate);
        }
        if newer || self.vote != before {
            self.write_state(ctx);
        }
        if granted {
            self.defer_election(ctx);
            ctx.announce(ProtocolEvent::VoteGranted { term: self.term, candidate });
        } else if newer {
            self.on_refused_term(ctx);
        }
        ctx.send(candidate, Message::Vote { term: self.term, granted });
        if !stale && self.blocks_election(last, ctx) {
            self.stand(ctx);
        }
    }

    /// A vote of the current term arrived, or this server's own vote is durable.
    pub(super) fn on_vote(&mut self, voter: NodeId, ctx: &mut Context<'_, M>) {
        let voters = self.voters(ctx);
        let Role::Candidate { votes } = &mut self.role else {
            return;
        };
        votes.insert(voter);
        if voters.agree(|node| votes.contains(node)) {
            ctx.announce(ProtocolEvent::QuorumFormed { term: self.term });
            self.lead(ctx);
        }
    }

    /// Leads the current term. The first entry asks for nothing: only an entry of its own term
    /// tells a leader what is committed (§5.4.2, §8), and to wait for a client may take long.
    fn lead(&mut self, ctx: &mut Context<'_, M>) {
        ctx.announce(ProtocolEvent::Leader { term: self.term });
        match self.quorum_timeout(ctx) {
            Some(span) => ctx.set_timer(Timer::Election, span),
            None => ctx.cancel_timer(Timer::Election),
        }
        ctx.repeat_timer(Timer::Heartbeat, ctx.config().heartbeat);
        let first = self.log.last().index + 1;
        self.role = Role::Leader(Leader::new(ctx.cluster(), first, ctx.elapsed()));
        self.renewals = Renewals::since(ctx.elapsed());
        self.append(Payload::Nothing, ctx);
        // Joint members that it inherits may not be committed yet, so their end has to wait
        // (<https://github.com/camunda/camunda/issues/60086>).
        if ctx.mutant("R27")
            && let Some((_, members)) = self.members.latest()
            && members.is_joint()
        {
            self.append(Payload::Members(members.alone()), ctx);
        }
    }
}
