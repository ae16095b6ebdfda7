//! Agreement on a command and its attributes: one round trip on the fast path, two on the slow path.

use sim_core::id::{NodeId, NodeSet};
use sim_core::protocol::DiskMark;
use sim_core::protocol_event::ProtocolEvent;

use super::commands::{Commands, Operation};
use super::instances::{Phase, Task};
use super::marks::{COMMAND_RECOVERED, SLOW_PATH};
use super::message::{Attributes, Instance, Message, Proposal, Record};
use super::monitor::Milestone;
use super::quorums::Quorums;
use super::{Context, Epaxos, send_again};
use crate::replication::paxos::message::Ballot;
use crate::replication::raft::sessions::Status;

impl Epaxos {
    /// Proposes commands in the replica's next instance. They are written before anybody is asked: else a
    /// replica that crashed could use an instance twice.
    pub(super) fn propose(&mut self, operations: &[Operation], ctx: &mut Context<'_>) {
        let me = ctx.me();
        let instance = Instance { replica: me, number: self.instances.last(me) + 1 };
        let commands = Commands::new(operations);
        let attributes = self.conflicts.attributes(&commands, None);
        let initial = Proposal { commands, attributes: attributes.clone() };
        let proposal = initial.clone();
        self.write(Record::PreAccepted { instance, initial, attributes }, ctx);
        self.begin(instance, ctx);
        let Quorums { fast, .. } = Quorums::of(ctx.cluster());
        self.ask(fast, Message::PreAccept { instance, proposal }, ctx);
        self.count_pre_accepted(instance, false, ctx);
    }

    /// Asks all other replicas, or only the nearest ones that make a quorum of this size. If one of them does not
    /// answer, the repeated message goes to all that did not.
    fn ask(&mut self, quorum: u32, message: Message, ctx: &mut Context<'_>) {
        if !ctx.config().thrifty {
            return ctx.broadcast(message);
        }
        let others = quorum.saturating_sub(1) as usize;
        for peer in self.distances.nearest(others, ctx.me(), ctx.cluster()) {
            if let Message::PreAccept { instance, .. } = message {
                self.distances.asked(peer, instance, ctx.elapsed());
            }
            ctx.send(peer, message.clone());
        }
    }

    /// Begins to coordinate its own instance, or goes on after a restart.
    pub(super) fn begin(&mut self, instance: Instance, ctx: &Context<'_>) {
        let entry = self.instances.entry(instance);
        let only_me = NodeSet::from_iter([ctx.me()]);
        entry.task = match (entry.phase, &entry.proposal) {
            (Phase::PreAccepted, Some(proposal)) => {
                Some(Task::PreAccept { replies: only_me, merged: proposal.attributes.clone() })
            }
            (Phase::Accepted, _) => Some(Task::Accept { acceptors: only_me }),
            _ => None,
        };
    }

    /// Whether the replica may answer to the coordinator of a ballot. If it knows the outcome, or takes
    /// part in a higher ballot, it says so.
    pub(super) fn takes_part(
        &mut self,
        from: NodeId,
        instance: Instance,
        ballot: Ballot,
        ctx: &mut Context<'_>,
    ) -> bool {
        let entry = self.instances.entry(instance);
        if let Some(outcome) = entry.outcome() {
            ctx.send(from, Message::Commit { instance, proposal: outcome.clone() });
            return false;
        }
        if ballot < entry.ballot {
            ctx.send(from, Message::Reject { instance, ballot: entry.ballot });
            return false;
        }
        true
    }

    pub(super) fn on_pre_accept(
        &mut self,
        from: NodeId,
        instance: Instance,
        initial: Proposal,
        ctx: &mut Context<'_>,
    ) {
        if from != instance.replica || !self.takes_part(from, instance, 0, ctx) {
            return;
        }
        let entry = self.instances.entry(instance);
        let attributes = match (entry.phase, &entry.proposal) {
            (Phase::PreAccepted, Some(known)) => {
                entry.ticks = 0;
                known.attributes.clone()
            }
            (Phase::Unknown, _) => {
                // The coordinator knows its own row best.
                let known = self.conflicts.attributes(&initial.commands, Some(from));
                let attributes = initial.attributes.join(&known);
                let record =
                    Record::PreAccepted { instance, initial, attributes: attributes.clone() };
                self.write(record, ctx);
                attributes
            }
            // It already accepted what the coordinator made of the answers of others.
            _ => return,
        };
        ctx.send(from, Message::PreAccepted { instance, attributes });
    }

    /// A replica lacks the outcome: it is told, or asked again.
    pub(super) fn on_fetch(&self, from: NodeId, instance: Instance, ctx: &mut Context<'_>) {
        let Some(entry) = self.instances.get(instance) else { return };
        let ballot = entry.ballot;
        let message = match (&entry.task, &entry.initial, &entry.proposal) {
            (_, _, Some(proposal)) if entry.is_decided() => {
                Message::Commit { instance, proposal: proposal.clone() }
            }
            (Some(Task::PreAccept { .. }), Some(initial), _) => {
                Message::PreAccept { instance, proposal: initial.clone() }
            }
            (Some(Task::Accept { .. }), _, Some(proposal)) => {
                Message::Accept { instance, ballot, proposal: proposal.clone() }
            }
            _ => return,
        };
        send_again(from, message, ctx);
    }

    pub(super) fn on_pre_accepted(
        &mut self,
        from: NodeId,
        instance: Instance,
        attributes: &Attributes,
        ctx: &mut Context<'_>,
    ) {
        self.distances.answered(from, instance, ctx.elapsed());
        if let Some(Task::PreAccept { replies, merged }) = &mut self.instances.entry(instance).task
        {
            replies.insert(from);
            *merged = merged.join(attributes);
            self.count_pre_accepted(instance, false, ctx);
        }
    }

    /// Decides between the fast and the slow path, once enough replicas answered. Who waits too long for a
    /// fast quorum takes the slow path.
    pub(super) fn count_pre_accepted(
        &mut self,
        instance: Instance,
        is_late: bool,
        ctx: &mut Context<'_>,
    ) {
        let Quorums { majority, fast, .. } = Quorums::of(ctx.cluster());
        let entry = self.instances.entry(instance);
        let (Some(Task::PreAccept { replies, merged }), Some(initial)) =
            (&entry.task, &entry.initial)
        else {
            return;
        };
        let is_unchanged = *merged == initial.attributes || ctx.mutant("EP3");
        if is_unchanged && replies.len() >= fast {
            let proposal = initial.clone();
            self.decide(instance, proposal, true, ctx);
        } else if replies.len() >= majority && (!is_unchanged || is_late) {
            let (commands, attributes) = (initial.commands.clone(), merged.clone());
            ctx.announce(SLOW_PATH.reached());
            self.ask_to_accept(instance, Proposal { commands, attributes }, ctx);
        }
    }

    /// Asks replicas to accept a proposal in the ballot that this one coordinates.
    pub(super) fn ask_to_accept(
        &mut self,
        instance: Instance,
        proposal: Proposal,
        ctx: &mut Context<'_>,
    ) {
        let ballot = self.instances.entry(instance).ballot;
        self.write(Record::Accepted { instance, ballot, proposal: proposal.clone() }, ctx);
        self.begin(instance, ctx);
        let Quorums { majority, .. } = Quorums::of(ctx.cluster());
        self.ask(majority, Message::Accept { instance, ballot, proposal }, ctx);
        self.count_accepted(instance, ctx);
    }

    pub(super) fn on_accept(
        &mut self,
        from: NodeId,
        instance: Instance,
        ballot: Ballot,
        proposal: Proposal,
        ctx: &mut Context<'_>,
    ) {
        if !self.takes_part(from, instance, ballot, ctx) {
            return;
        }
        let entry = self.instances.entry(instance);
        entry.ticks = 0;
        if (entry.phase, entry.accepted) != (Phase::Accepted, ballot) {
            self.write(Record::Accepted { instance, ballot, proposal }, ctx);
        }
        ctx.send(from, Message::Accepted { instance, ballot });
    }

    pub(super) fn on_accepted(
        &mut self,
        from: NodeId,
        instance: Instance,
        ballot: Ballot,
        ctx: &mut Context<'_>,
    ) {
        let entry = self.instances.entry(instance);
        if let Some(Task::Accept { acceptors }) = &mut entry.task
            && entry.ballot == ballot
        {
            acceptors.insert(from);
            self.count_accepted(instance, ctx);
        }
    }

    fn count_accepted(&mut self, instance: Instance, ctx: &mut Context<'_>) {
        let entry = self.instances.entry(instance);
        if let (Some(Task::Accept { acceptors }), Some(proposal)) = (&entry.task, &entry.proposal)
            && acceptors.len() >= ctx.cluster().majority()
        {
            let proposal = proposal.clone();
            self.decide(instance, proposal, false, ctx);
        }
    }

    /// Commits a proposal as the coordinator. Its record must be durable before anybody hears of it: after
    /// a restart, the coordinator says in a recovery whether it committed on the fast path. So it tells
    /// itself too, which arrives when the record is written.
    fn decide(
        &mut self,
        instance: Instance,
        proposal: Proposal,
        is_fast: bool,
        ctx: &mut Context<'_>,
    ) {
        ctx.announce(ProtocolEvent::Agreed { is_fast });
        if instance.replica != ctx.me() && !proposal.commands.is_empty() {
            ctx.announce(COMMAND_RECOVERED.reached());
        }
        self.write(Record::Committed { instance, proposal: proposal.clone() }, ctx);
        ctx.broadcast(Message::Commit { instance, proposal: proposal.clone() });
        ctx.send(ctx.me(), Message::Commit { instance, proposal });
    }

    pub(super) fn on_commit(
        &mut self,
        from: NodeId,
        instance: Instance,
        proposal: Proposal,
        ctx: &mut Context<'_>,
    ) {
        let entry = self.instances.entry(instance);
        if from == ctx.me() {
            // Another replica may have told the outcome before.
            if entry.phase != Phase::Decided {
                return;
            }
        } else if entry.is_decided() {
            return;
        } else {
            self.write(Record::Committed { instance, proposal }, ctx);
        }
        let ready = self.learn(instance, ctx);
        // The outcome is on the disk of its coordinator, and answers need no more.
        ctx.wait_for(DiskMark::NONE);
        self.execute(ready, ctx);
        ctx.wait_for(DiskMark::ALL);
        self.go_on_waiting(ctx);
    }

    /// The outcome of an instance is durable. Commands that were voided are proposed again if their clients
    /// wait here. Returns the instances that may be executed now.
    pub(super) fn learn(&mut self, instance: Instance, ctx: &mut Context<'_>) -> Vec<Instance> {
        let ready = self.instances.commit(instance);
        self.waiting.remove(&instance);
        let entry = self.instances.entry(instance);
        let Some(outcome) = entry.outcome() else { return ready };
        self.milestones.push(Milestone::Committed { instance, proposal: outcome.clone() });
        if !outcome.commands.is_empty() {
            return ready;
        }
        let voided = entry.commands.clone();
        let mut again = Vec::new();
        for operation in voided.iter().flat_map(|commands| commands.operations()) {
            match self.sessions.status(operation.op) {
                Status::Logged { awaited: true } => again.push(*operation),
                Status::Logged { awaited: false } => self.sessions.leave(operation.op),
                Status::Unknown | Status::Applied { .. } => {}
            }
        }
        if !again.is_empty() {
            self.propose(&again, ctx);
        }
        ready
    }
}
