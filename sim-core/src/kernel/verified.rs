//! The requests whose signatures a node has verified, so that it pays for each once, and its cores for that.

use std::collections::VecDeque;

use crate::values::id::{Incarnation, OpId};
use crate::values::time::Time;

/// A cache in the memory of one node.
#[derive(Default)]
pub(crate) struct VerifiedRequests {
    incarnation: Incarnation,
    /// By client, one bit for each sequence number.
    bits: Vec<Vec<u64>>,
    /// When the cores that only verify are free.
    pub(crate) cores_free: Time,
    /// When they have verified each input that waits for the first core.
    pub(crate) ready: VecDeque<Time>,
}

impl VerifiedRequests {
    /// Returns the cache, which is empty if the node has restarted since its last use.
    pub(crate) fn of_life(&mut self, incarnation: Incarnation) -> &mut Self {
        if self.incarnation != incarnation {
            *self = Self { incarnation, ..Self::default() };
        }
        self
    }

    /// Adds a request. Returns whether it is new.
    pub(crate) fn insert(&mut self, op: OpId) -> bool {
        let client = op.client.0 as usize;
        if self.bits.len() <= client {
            self.bits.resize(client + 1, Vec::new());
        }

        let words = &mut self.bits[client];
        let (index, bit) = (op.sequence as usize / 64, 1 << (op.sequence % 64));
        if words.len() <= index {
            words.resize(index + 1, 0);
        }

        let is_new = words[index] & bit == 0;
        words[index] |= bit;
        is_new
    }
}
