//! Catching up: status messages, retransmission and state transfer (thesis, sections 5.2 and 5.3).
//!
//! A replica for which something stays unfinished says again what it said, and says how far it is;
//! who is further repeats what the other missed. What lies behind a stable checkpoint can no
//! longer be repeated: there the rest of the history is fetched, and checked against the
//! certificate of the checkpoint.

use std::sync::Arc;

use sim_core::id::NodeId;
use sim_core::signature::Signature;
use sim_core::time::Duration;

use super::marks::STATE_TRANSFERRED;
use super::message::{Certificate, Delivered, Message, Phase, Sequence, State};
use super::replica::{Progress, Replica};
use super::{Context, Timer};
use crate::replication::catch_up;
use crate::replication::machine::Machine;

/// How many sequence numbers are repeated at once.
const REPEATED: usize = 16;

/// How often in the time for a view change a replica looks whether it must repeat itself.
const LOOKS: u64 = 3;

impl<M: Machine> Replica<M> {
    /// Whether something is under way that lost messages could hold up.
    pub(super) fn is_unfinished(&self) -> bool {
        !self.active
            || self.ahead.is_some()
            || self.log.accepted() > self.executed
            || self.history.taken() > self.log.low()
    }

    /// Looks again after a while whether there was progress.
    pub(super) fn watch_progress(&mut self, ctx: &mut Context<'_, M>) {
        self.repeating = Some(self.progress());
        ctx.set_timer(Timer::Repeat, Self::pause(ctx));
    }

    fn pause(ctx: &Context<'_, M>) -> Duration {
        Duration::from_nanos((ctx.config().view_change_timeout.as_nanos() / LOOKS).max(1))
    }

    pub(super) fn on_repeat(&mut self, ctx: &mut Context<'_, M>) {
        let before = self.repeating.take();
        if !self.is_unfinished() {
            return;
        }
        if before == Some(self.progress()) {
            for to in self.rules.cluster.others(ctx.me()) {
                self.repeat(to, self.executed, ctx);
            }
            if let Some(ahead) = self.ahead.clone() {
                self.fetch(&ahead, ctx);
            }
            self.say_status(ctx);
        }
        self.watch_progress(ctx);
    }

    /// Says how far this replica is.
    pub(super) fn say_status(&self, ctx: &mut Context<'_, M>) {
        let Progress { view, active, executed } = self.progress();
        ctx.broadcast(Message::Status { view, active, executed });
    }

    /// Somebody says how far it is.
    pub(super) fn on_status(&self, from: NodeId, theirs: Progress, ctx: &mut Context<'_, M>) {
        if from == ctx.me() {
            return;
        }
        if let Some(stable) = &self.stable
            && theirs.executed < stable.sequence
        {
            ctx.send(from, Message::Stable(Arc::clone(stable)));
        }
        let behind = theirs.view < self.view || (theirs.view == self.view && !theirs.active);
        if let Some(new_view) = &self.new_view
            && self.active
            && behind
            && !ctx.is_congested(from, Self::pause(ctx))
        {
            ctx.send(from, Message::NewView(Arc::clone(new_view)));
        }
        if !self.active || (theirs.view == self.view && theirs.active) {
            self.repeat(from, theirs.executed, ctx);
        }
    }

    /// Says again what this replica said of the current view, above `executed`. Payloads go only to a replica that has not
    /// voted for them, one part at a time.
    fn repeat(&self, to: NodeId, executed: Sequence, ctx: &mut Context<'_, M>) {
        if ctx.is_congested(to, Self::pause(ctx)) {
            return;
        }
        if !self.active {
            if let Some(own) = &self.view_changes[ctx.me().index()] {
                ctx.send(to, Message::ViewChange(Arc::clone(own)));
            }
            return;
        }
        for checkpoint in &self.checkpoints[ctx.me().index()] {
            ctx.send(to, Message::Checkpoint(*checkpoint));
        }
        let slots = self.log.slots().filter(|(sequence, _)| *sequence > executed);
        let mut room = catch_up::part(ctx);
        for (_, slot) in slots.take(REPEATED) {
            let Some(offer) = &slot.accepted else { continue };
            let proposal = offer.proposal;
            let again = |phase: Phase| {
                Message::vote(phase, proposal, self.rules.seal(ctx.signer(), phase, &proposal))
            };
            let said = if !self.leads(ctx) {
                Some(again(Phase::Prepare))
            } else if ctx.payload() == 0 || room > 0 && !slot.prepares.has(to) {
                room = room.saturating_sub(offer.batch.as_slice().len());
                Some(Message::PrePrepare(Arc::clone(offer)))
            } else {
                None
            };
            let commit = slot.is_prepared_in(self.view).then(|| again(Phase::Commit));
            said.into_iter().for_each(|said| ctx.send(to, said));
            commit.into_iter().for_each(|commit| ctx.send(to, commit));
        }
    }

    /// A checkpoint is stable, says somebody who has it.
    pub(super) fn on_stable(
        &mut self,
        from: NodeId,
        stable: Arc<Certificate>,
        ctx: &mut Context<'_, M>,
    ) {
        if stable.sequence > self.executed && self.rules.is_stable(&stable) {
            self.learn_stable(stable, ctx);
            self.ask(from, ctx);
        }
    }

    /// Asks the next of those who signed a checkpoint for its state.
    fn fetch(&mut self, stable: &Certificate, ctx: &mut Context<'_, M>) {
        let signers = stable.signatures.iter().map(Signature::signer);
        let others: Vec<_> = signers.filter(|signer| *signer != ctx.me()).collect();
        if let Some(to) = others.get(self.fetches as usize % others.len().max(1))
            && !self.ask(*to, ctx)
        {
            return;
        }
        self.fetches = self.fetches.wrapping_add(1);
    }

    /// Asks for the state or its next part, unless an answer is due. Returns whether it did.
    fn ask(&mut self, to: NodeId, ctx: &mut Context<'_, M>) -> bool {
        let asks = self.asked.again(ctx.config().view_change_timeout, ctx);
        if asks {
            ctx.send(to, Message::Fetch { executed: self.executed, after: self.fetched(to) });
        }
        asks
    }

    /// The position up to which it has the history, with the parts from this replica.
    fn fetched(&self, from: NodeId) -> u64 {
        self.parts
            .get(&from)
            .map_or(self.history.position(), |it| it.after + it.entries.len() as u64)
    }

    /// Collects a state that comes in parts.
    pub(super) fn on_part(&mut self, from: NodeId, part: &State, ctx: &mut Context<'_, M>) {
        let is_last = part.after + part.entries.len() as u64 >= part.stable.position
            || part.entries.len() < catch_up::part(ctx);
        if is_last && !self.parts.contains_key(&from) {
            return self.on_state(part, ctx);
        }
        if part.after != self.fetched(from) || part.stable.sequence <= self.executed {
            return;
        }

        let mut state = self
            .parts
            .remove(&from)
            .unwrap_or_else(|| State { entries: Vec::new(), ..part.clone() });
        state.entries.extend(&part.entries);
        state.stable = Arc::clone(&part.stable);
        if is_last {
            return self.on_state(&state, ctx);
        }
        self.parts.insert(from, state);
        self.asked.answered();
        self.ask(from, ctx);
    }

    /// Gives the state of the stable checkpoint. It may have a later sequence number and the same
    /// history: null requests leave no trace.
    pub(super) fn on_fetch(
        &mut self,
        from: NodeId,
        executed: Sequence,
        after: u64,
        ctx: &mut Context<'_, M>,
    ) {
        let Some(stable) = &self.stable else { return };
        if stable.sequence > executed {
            let last =
                after.saturating_add(
                    self.pace.part(from, after, self.history.position(), ctx) as u64
                );
            let entries = self.history.between(after, last.min(stable.position));
            let stable = Arc::clone(stable);
            ctx.send(from, Message::State(Arc::new(State { stable, after, entries })));
        }
    }

    /// Takes up a state, if it is the certified one.
    fn on_state(&mut self, state: &State, ctx: &mut Context<'_, M>) {
        let State { stable, after, entries } = state;
        let Some(known) = self.history.position().checked_sub(*after) else { return };
        let Some(entries) = usize::try_from(known).ok().and_then(|known| entries.get(known..))
        else {
            return;
        };
        if stable.sequence <= self.executed
            || !self.rules.is_stable(stable)
            || !self.history.leads_to(entries, stable)
        {
            return;
        }
        entries.iter().for_each(|entry: &Delivered| {
            self.deliver(*entry, ctx);
        });
        ctx.announce(STATE_TRANSFERRED.reached());
        self.executed = stable.sequence;
        self.attempts = 0;
        self.parts.clear();
        self.asked.answered();
        // The stable checkpoint is written down with its history, in one piece: after a crash, the history
        // alone would lie outside the watermarks.
        self.history.checkpoint(self.executed);
        self.stabilise(Arc::clone(stable), ctx);
        self.execute(ctx);
        self.say_status(ctx);
    }
}
