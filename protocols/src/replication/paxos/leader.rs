//! The proposer: phase 1 for all slots at once, and phase 2 for each value.

use std::sync::Arc;

use sim_core::id::{NodeId, NodeSet, OpId};
use sim_core::map::{SortedMap, SortedSet};
use sim_core::protocol::DiskMark;
use sim_core::protocol_event::ProtocolEvent;

use super::message::{Accepted, Ballot, Message, Record, Slot, Value};
use super::{Context, Paxos, Role, Timer};
use crate::replication::batching::Due;
use crate::replication::machine::Machine;

/// A value on its way to be chosen.
#[derive(Clone, Debug, Hash)]
struct Open {
    value: Value,
    acceptors: NodeSet,
    /// The last heartbeat before it was proposed, or proposed again.
    since: u64,
    is_repeated: bool,
}

/// The most heartbeats for which a leader waits before it proposes something again.
const LONGEST_WAIT: u64 = 16;

/// How many chosen values a thrifty leader sends in one message to those that it did not ask. If these waited for a
/// heartbeat, its interval would set the load on the leader's network.
const SHARED_AT_ONCE: Slot = 64;

/// What a leader knows.
#[derive(Clone, Debug, Hash)]
pub struct Leader {
    ballot: Ballot,
    next: Slot,
    open: SortedMap<Slot, Open>,
    /// Values that a quorum accepted, behind one that is still open.
    chosen: SortedMap<Slot, Value>,
    /// Operations that have a slot.
    proposed: SortedSet<OpId>,
    heartbeats: u64,
    /// For how many heartbeats a value may be open: twice as many as the last one that came through at once,
    /// and twice as many after each repetition (as TCP does, RFC 6298).
    patience: u64,
    /// Whom a thrifty leader asks: all at first, and then those that made the first quorum with itself, until one is late.
    preferred: Option<NodeSet>,
    /// The last slot whose chosen value it sent to the others.
    shared: Slot,
}

impl Leader {
    /// The ballot that it leads.
    pub const fn ballot(&self) -> Ballot {
        self.ballot
    }
}

impl<M: Machine> Paxos<M> {
    /// Prepares a ballot of its own, higher than all that it knows. It is written before anybody is
    /// asked: else a server that crashed could lead one ballot twice.
    pub(super) fn stand(&mut self, ctx: &mut Context<'_, M>) {
        let n = u64::from(ctx.cluster().n);
        let ballot = (self.seen.max(self.promised) / n + 1) * n + u64::from(ctx.me().0);
        (self.seen, self.promised) = (ballot, ballot);
        ctx.persist(Record::Promised(ballot));
        self.role = Role::Candidate { ballot, promises: SortedMap::new() };
        self.elections += u32::from(ctx.payload() > 0);
        ctx.announce(ProtocolEvent::Candidate { term: ballot });
        self.arm_election_timer(ctx);
        let message = Message::Prepare { ballot, first: self.commit + 1 };
        ctx.send(ctx.me(), message.clone());
        ctx.broadcast(message);
    }

    /// A server promises to follow.
    pub(super) fn on_promise(
        &mut self,
        from: NodeId,
        promised: Ballot,
        accepted: Arc<[Accepted]>,
        ctx: &mut Context<'_, M>,
    ) {
        let [needed, _] = ctx.config().quorums(ctx.cluster());
        let Role::Candidate { ballot, promises } = &mut self.role else { return };
        if promised != *ballot && !ctx.mutant("P03") {
            return;
        }
        promises.insert(from, accepted);
        if promises.len() >= needed as usize {
            let (ballot, promises) = (*ballot, std::mem::take(promises));
            self.lead(ballot, &promises, ctx);
        }
    }

    /// Begins to lead: what may have been chosen is proposed again, and gaps are filled.
    fn lead(
        &mut self,
        ballot: Ballot,
        promises: &SortedMap<NodeId, Arc<[Accepted]>>,
        ctx: &mut Context<'_, M>,
    ) {
        ctx.announce(ProtocolEvent::Leader { term: ballot });
        ctx.cancel_timer(Timer::Election);
        ctx.repeat_timer(Timer::Heartbeat, ctx.config().heartbeat);
        let mut last: SortedMap<Slot, Accepted> = SortedMap::new();
        for entry in promises.values().flat_map(|accepted| accepted.iter()) {
            let known = last.entry(entry.slot).or_insert(*entry);
            if entry.ballot > known.ballot {
                *known = *entry;
            }
        }
        let first = self.commit + 1;
        let end = last.keys().next_back().map_or(first, |slot| slot + 1).max(first);
        let is_thrifty = ctx.config().thrifty == Some(true);
        self.role = Role::Leader(Leader {
            ballot,
            next: first,
            open: SortedMap::new(),
            chosen: SortedMap::new(),
            proposed: SortedSet::new(),
            heartbeats: 0,
            patience: 1,
            shared: if is_thrifty { self.commit } else { 0 },
            preferred: is_thrifty.then(|| ctx.cluster().nodes().collect()),
        });
        for slot in first..end {
            let value = last.get(&slot).map_or(Value::Nothing, |entry| entry.value);
            self.propose(if ctx.mutant("P01") { Value::Nothing } else { value }, ctx);
        }
        self.say_heartbeat(ctx);
    }

    /// A client asks the leader.
    pub(super) fn propose_once(&mut self, op: OpId, value: Value, ctx: &mut Context<'_, M>) {
        if let Role::Leader(leader) = &mut self.role
            && leader.proposed.insert(op)
        {
            let (most, delay) = (ctx.operations(ctx.config().batch), ctx.config().batch_delay);
            if most == 1 {
                return self.propose(value, ctx);
            }
            match self.batch.add(value, most, delay) {
                Due::Now => self.propose_batch(ctx),
                Due::After(delay) => ctx.set_timer(Timer::Batch, delay),
                Due::Set => {}
            }
        }
    }

    /// Proposes what was collected; who does not lead any more says so.
    pub(super) fn propose_batch(&mut self, ctx: &mut Context<'_, M>) {
        let batch = self.batch.take();
        let leader = match &self.role {
            Role::Follower { leader } => *leader,
            Role::Candidate { .. } => None,
            Role::Leader(_) if batch.len() == 1 => return self.propose(batch[0], ctx),
            Role::Leader(_) => return self.propose_all(&batch, ctx),
        };
        for value in batch {
            if let Value::Command { op, .. } = value
                && self.awaited.remove(&op)
            {
                ctx.answer(op, M::redirect(leader));
            }
        }
    }

    /// Puts a value into the next slot.
    fn open(&mut self, value: Value) -> Option<Accepted> {
        let Role::Leader(leader) = &mut self.role else { return None };
        let slot = leader.next;
        leader.next += 1;
        if let Value::Command { op, .. } = value {
            leader.proposed.insert(op);
        }
        let (acceptors, since) = (NodeSet::EMPTY, leader.heartbeats);
        leader.open.insert(slot, Open { value, acceptors, since, is_repeated: false });
        Some(Accepted { slot, ballot: leader.ballot, value })
    }

    /// Proposes a value for the next slot.
    fn propose(&mut self, value: Value, ctx: &mut Context<'_, M>) {
        let commit = self.commit;
        let Some(entry) = self.open(value) else { return };
        self.ask_acceptors(Message::Accept { entry, commit }, ctx);
    }

    /// The same of several values in one message.
    fn propose_all(&mut self, values: &[Value], ctx: &mut Context<'_, M>) {
        let commit = self.commit;
        let entries: Arc<[Accepted]> = values.iter().filter_map(|it| self.open(*it)).collect();
        if !entries.is_empty() {
            self.ask_acceptors(Message::AcceptBatch { entries, commit }, ctx);
        }
    }

    fn ask_acceptors(&self, message: Message, ctx: &mut Context<'_, M>) {
        let me = ctx.me();
        ctx.wait_for(DiskMark::NONE);
        if let Role::Leader(Leader { preferred: Some(quorum), .. }) = &self.role {
            for server in quorum.iter().filter(|server| *server != me) {
                ctx.send(server, message.clone());
            }
        } else {
            ctx.broadcast(message.clone());
        }
        ctx.send(me, message);
    }

    /// A server accepted a value.
    pub(super) fn on_accepted(
        &mut self,
        from: NodeId,
        ballot: Ballot,
        slot: Slot,
        ctx: &mut Context<'_, M>,
    ) {
        let [_, needed] = ctx.config().quorums(ctx.cluster());
        let Role::Leader(leader) = &mut self.role else { return };
        if ballot != leader.ballot && !ctx.mutant("P06") {
            return;
        }
        // A quorum has it on its disks; the leader's own copy is one of these or not needed.
        ctx.wait_for(DiskMark::NONE);
        let Some(open) = leader.open.get_mut(&slot) else { return };
        open.acceptors.insert(from);
        // Each change leaves a gap in the log of a new member, which it has to fetch.
        if let Some(preferred) = &mut leader.preferred
            && (open.is_repeated || preferred.len() == ctx.cluster().n)
            && open.acceptors.len() + u32::from(!open.acceptors.contains(ctx.me())) == needed
        {
            preferred.clone_from(&open.acceptors);
        }
        if open.acceptors.len() < needed {
            return;
        }
        let open = leader.open.remove(&slot).expect("the slot was open above");
        if !open.is_repeated {
            let took = leader.heartbeats - open.since;
            leader.patience = (2 * took).clamp(1, LONGEST_WAIT);
        }
        leader.chosen.insert(slot, open.value);
        while let Role::Leader(leader) = &mut self.role
            && let Some(value) = leader.chosen.remove(&(self.commit + 1))
        {
            let entry = Accepted { slot: self.commit + 1, ballot, value };
            self.keep(entry);
            self.apply(value, ctx);
        }
        self.share_chosen(SHARED_AT_ONCE, ctx);
    }

    /// Sends the chosen values to those that a thrifty leader did not ask, if there are at least so many.
    fn share_chosen(&mut self, least: Slot, ctx: &mut Context<'_, M>) {
        let Role::Leader(Leader { preferred: Some(asked), shared, .. }) = &mut self.role else {
            return;
        };
        if self.commit < *shared + least {
            return;
        }
        let known = &self.log[*shared as usize..self.commit as usize];
        let values = known.iter().map_while(|entry| entry.map(|(_, value)| value)).collect();
        let (message, me) = (Message::Chosen { first: *shared + 1, values }, ctx.me());
        *shared = self.commit;
        for server in ctx.cluster().nodes().filter(|node| *node != me && !asked.contains(*node)) {
            ctx.send(server, message.clone());
        }
    }

    fn say_heartbeat(&self, ctx: &mut Context<'_, M>) {
        if let Role::Leader(leader) = &self.role {
            ctx.wait_for(DiskMark::NONE);
            // Servers fetch what they lack of these slots.
            let commit = if leader.preferred.is_some() { leader.shared } else { self.commit };
            ctx.broadcast(Message::Heartbeat { ballot: leader.ballot, commit });
        }
    }

    /// Shows that the leader is there, and proposes again what seems to be lost.
    pub(super) fn on_heartbeat_timer(&mut self, ctx: &mut Context<'_, M>) {
        let commit = self.commit;
        let Role::Leader(leader) = &mut self.role else { return };
        leader.heartbeats += 1;
        let now = leader.heartbeats;
        let patience = leader.patience;
        for (slot, open) in leader.open.iter_mut() {
            if now - open.since > patience {
                open.is_repeated = true;
                open.since = now;
                leader.patience = (2 * patience).min(LONGEST_WAIT);
                let entry = Accepted { slot: *slot, ballot: leader.ballot, value: open.value };
                for server in ctx.cluster().nodes().filter(|node| !open.acceptors.contains(*node)) {
                    if !ctx.is_congested(server, ctx.config().heartbeat) {
                        ctx.send(server, Message::Accept { entry, commit });
                    }
                }
            }
        }
        self.say_heartbeat(ctx);
        self.share_chosen(1, ctx);
    }
}
