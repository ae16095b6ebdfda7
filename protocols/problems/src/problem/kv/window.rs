//! The operations that a checker has not forgotten.

use sim_core::id::{ClientId, OpId};
use sim_core::map::SortedMap;

use super::super::operation::place;

/// At most one item for each operation. New ones are in dense vectors, and the few old ones in a map.
pub(super) struct Window<T> {
    clients: Vec<Recent<T>>,
    /// Operations before the recent ones; `None` for those that were not requested yet.
    old: SortedMap<OpId, Option<T>>,
}

/// The operations of a client from the sequence number `first` on.
#[derive(Clone)]
struct Recent<T> {
    first: u32,
    slots: Vec<Option<T>>,
}

impl<T> Default for Recent<T> {
    fn default() -> Self {
        Self { first: 0, slots: Vec::new() }
    }
}

impl<T> Default for Window<T> {
    fn default() -> Self {
        Self { clients: Vec::new(), old: SortedMap::new() }
    }
}

impl<T: Clone> Window<T> {
    /// Returns the slot of an operation, or `None` if it is forgotten.
    #[inline]
    pub(super) fn slot(&mut self, op: OpId) -> Option<&mut Option<T>> {
        let recent = place(&mut self.clients, op.client.0 as usize);
        match op.sequence.checked_sub(recent.first) {
            Some(at) => Some(place(&mut recent.slots, at as usize)),
            None => self.old.get_mut(&op),
        }
    }

    /// Returns the old items and then the recent ones, each by client and sequence number.
    pub(super) fn iter(&self) -> impl Iterator<Item = (OpId, &T)> {
        let recent = self.clients.iter().zip(0..).flat_map(|(recent, client)| {
            let op = move |sequence| OpId { client: ClientId(client), sequence };
            (recent.first..).map(op).zip(&recent.slots)
        });
        let old = self.old.iter().map(|(op, slot)| (*op, slot));
        old.chain(recent).filter_map(|(op, slot)| Some((op, slot.as_ref()?)))
    }

    /// Forgets the items that `keeps` rejects. It is called in the order of [`iter`](Self::iter).
    pub(super) fn retain(&mut self, mut keeps: impl FnMut(&mut T) -> bool) {
        self.old.retain(|_, slot| slot.as_mut().is_none_or(&mut keeps));
        for (recent, client) in self.clients.iter_mut().zip(0..) {
            for mut slot in recent.slots.drain(..) {
                if slot.as_mut().is_none_or(&mut keeps) {
                    self.old
                        .insert(OpId { client: ClientId(client), sequence: recent.first }, slot);
                }
                recent.first += 1;
            }
        }
    }
}
