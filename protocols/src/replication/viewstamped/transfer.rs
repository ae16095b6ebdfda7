//! State transfer: a replica fetches the end of another one's log, in parts if it has payloads.

use std::sync::Arc;

use sim_core::id::NodeId;
use sim_core::time::Time;

use super::message::{Entry, Message, Slot, View};
use super::{Context, Viewstamped, primary};
use crate::replication::machine::Machine;

/// A transfer under way. Its entries stay out of the log until all have come: in a view change, a part of the new log
/// could replace committed entries of the old one.
#[derive(Clone, Debug, Hash)]
pub(super) struct Transfer {
    /// The view and the replica that was asked last, and when.
    asked: (View, NodeId),
    at: Time,
    first: Slot,
    /// All are committed, so they stay valid in later views.
    entries: Vec<Entry>,
}

impl Transfer {
    const fn next(&self) -> Slot {
        self.first + self.entries.len() as Slot
    }
}

impl<M: Machine> Viewstamped<M> {
    /// Asks the primary for its log from `first` on.
    pub(super) fn fetch(&mut self, first: Slot, ctx: &mut Context<'_, M>) {
        self.fetch_from(primary(self.view, ctx.cluster()), first, ctx);
    }

    pub(super) fn fetch_from(&mut self, source: NodeId, first: Slot, ctx: &mut Context<'_, M>) {
        let (view, now) = (self.view, ctx.elapsed());
        if ctx.payload() == 0 {
            return ctx.send(source, Message::Fetch { view, first });
        }

        // Each prepare shows the gap again. To answer each with payloads would fill the uplink of the primary.
        let begun = self.transfer.take().filter(|it| it.first == first);
        if begun.as_ref().is_some_and(|it| {
            it.asked == (view, source) && now.since(it.at) < ctx.config().view_change_timeout
        }) {
            self.transfer = begun;
            return;
        }

        let entries = begun.map(|it| it.entries).unwrap_or_default();
        let transfer =
            self.transfer.insert(Transfer { asked: (view, source), at: now, first, entries });
        ctx.send(source, Message::Fetch { view, first: transfer.next() });
    }

    pub(super) fn on_fetch(
        &mut self,
        from: NodeId,
        view: View,
        first: Slot,
        ctx: &mut Context<'_, M>,
    ) {
        // An earlier answer may still be waiting.
        if ctx.is_congested(from, ctx.config().view_change_timeout * 2) {
            return;
        }

        // The next primary asks for the log that it chose.
        let may_have = self.is_normal() || from == primary(view, ctx.cluster());
        let (first, commit) = (first.max(1), self.commit);
        let Some(mut entries) =
            self.log.get(first as usize - 1..).filter(|_| view == self.view && may_have)
        else {
            return;
        };

        // An answer that ends before the last committed slot tells its receiver that more follows.
        let most = self.pace.part(from, first, commit, ctx);
        if first.saturating_add(most as Slot) <= commit {
            entries = &entries[..most.min(entries.len())];
        }
        ctx.send(from, Message::NewState { view, first, entries: entries.into(), commit });
    }

    /// Collects the parts of a transfer, and returns them as one message with the last. Other messages pass.
    pub(super) fn assembled(
        &mut self,
        from: NodeId,
        message: Message,
        ctx: &mut Context<'_, M>,
    ) -> Option<Message> {
        let Message::NewState { view, first, ref entries, commit } = message else {
            return Some(message);
        };
        if ctx.payload() == 0 {
            return Some(message);
        }

        let mut transfer =
            self.transfer.take_if(|it| it.asked == (view, from) && it.next() == first)?;
        transfer.entries.extend_from_slice(entries);
        if transfer.next() > commit {
            return Some(Message::NewState {
                view,
                first: transfer.first,
                entries: Arc::from(transfer.entries),
                commit,
            });
        }

        ctx.send(from, Message::Fetch { view, first: transfer.next() });
        self.transfer = Some(Transfer { at: ctx.elapsed(), ..transfer });
        None
    }
}
