//! The replay window: the last messages that were accepted, and what became of each.

use sim_core::id::{ClientId, NodeId, OpId};
use sim_core::map::{SortedMap, SortedSet};
use sim_core::time::Time;

use super::message::Seen;

/// The letters that were taken, and what became of each.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Default)]
pub(super) struct ReplayWindow {
    /// By sender and client, whose operations have rising numbers: the last few.
    seen: SortedMap<(NodeId, ClientId), SortedSet<u32>>,
    outcomes: SortedMap<(NodeId, OpId), Seen>,
}

impl ReplayWindow {
    /// Whether `other` refuses all requests that this one has seen.
    pub(super) fn is_within(&self, other: &Self, window: u32) -> bool {
        self.seen.iter().all(|((from, client), numbers)| {
            numbers.iter().all(|sequence| {
                other.has(*from, OpId { client: *client, sequence: *sequence }, window)
            })
        })
    }

    /// Notes a letter, of which the last `window` of each sender are remembered.
    pub(super) fn note(&mut self, from: NodeId, op: OpId, seen: Seen, window: u32) {
        let sequences = self.seen.entry((from, op.client)).or_default();
        sequences.insert(op.sequence);
        if sequences.len() > window as usize
            && let Some(sequence) = sequences.pop_first()
        {
            self.outcomes.remove(&(from, OpId { sequence, ..op }));
        }
        self.outcomes.insert((from, op), seen);
    }

    /// Whether it was taken before, or is older than all that are remembered.
    pub(super) fn has(&self, from: NodeId, op: OpId, window: u32) -> bool {
        self.seen.get(&(from, op.client)).is_some_and(|seen| {
            let is_full = seen.len() >= window as usize;
            seen.contains(&op.sequence)
                || is_full && seen.first().is_some_and(|oldest| op.sequence < *oldest)
        })
    }

    /// What became of it; and from now on, that it came again.
    pub(super) fn again(&mut self, from: NodeId, op: OpId, sent_at: Time) -> Option<Seen> {
        let seen = self.outcomes.get_mut(&(from, op))?;
        let before = *seen;
        seen.sent_at = seen.sent_at.max(sent_at);
        Some(before)
    }
}
