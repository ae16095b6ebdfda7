//! Proposals that name requests by their digests, since clients have sent them to all replicas.
//!
//! A replica must not vote for what it could not execute. So if a message names an unknown request, its receiver fetches
//! that from the sender, and handles the message a round trip later.

use super::transactions::Transactions;
use super::wire::{Size, Wire};
use crate::replication::pbft::message::Batch;

/// Requests of which only the digests travel.
#[derive(Clone, Debug, Hash)]
pub(super) struct Digests(pub(super) Batch);

impl Wire for Digests {
    fn measure(&self, size: &mut Size<'_>) {
        size.add_digests(self.0.as_slice());
    }
}

impl Digests {
    /// The unknown requests of a message; `None` if it has none.
    pub(super) fn missing(message: &impl Wire, known: &Transactions) -> Option<Self> {
        let mut missing = Vec::new();
        Size::each_digest(message, &mut |request| {
            if !known.knows(request.op) {
                missing.push(*request);
            }
        });
        (!missing.is_empty()).then(|| Self(Batch::of(&missing)))
    }
}
