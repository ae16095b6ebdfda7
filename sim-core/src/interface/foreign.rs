//! Helpers for adapters of crates that were not written for Synod.

use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};

use crate::interface::message::{Message, Record};
use crate::values::id::OpId;
use crate::values::map::{SortedMap, SortedSet};

/// A message or a record of another crate. It needs no `Hash`: its `Debug` text stands for it.
#[derive(Clone)]
pub struct Foreign<T>(pub T);

impl<T: Debug> Debug for Foreign<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl<T: Debug> Hash for Foreign<T> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        format!("{:?}", self.0).hash(state);
    }
}

impl<T: Clone + Debug + Send + 'static> Message for Foreign<T> {}

impl<T: Clone + Debug + Send + 'static> Record for Foreign<T> {
    const KINDS: &'static [&'static str] = &["write"];

    fn kind(&self) -> usize {
        0
    }
}

/// Gives each operation one position in a log, although clients ask twice and the log may hold it twice.
///
/// ```
/// # use sim_core::foreign::Positions;
/// # use sim_core::id::{ClientId, OpId};
/// let (mut positions, op) = (Positions::default(), OpId { client: ClientId(0), sequence: 0 });
/// assert_eq!(positions.ask(op), None);
/// assert_eq!(positions.apply(op), Some((1, true)));
/// assert_eq!((positions.apply(op), positions.ask(op)), (None, Some(1)));
/// ```
#[derive(Clone, Debug, Default)]
pub struct Positions {
    applied: SortedMap<OpId, u64>,
    waiting: SortedSet<OpId>,
}

impl Positions {
    /// Notes that a client asks at this node. Returns the position, if the operation has one already.
    pub fn ask(&mut self, op: OpId) -> Option<u64> {
        let position = self.applied.get(&op).copied();
        if position.is_none() {
            self.waiting.insert(op);
        }
        position
    }

    /// Takes the next entry of the log. Returns its position, from 1, and whether its client waits at this node;
    /// `None` if the operation was applied before.
    pub fn apply(&mut self, op: OpId) -> Option<(u64, bool)> {
        if self.applied.contains_key(&op) {
            return None;
        }
        let position = self.applied.len() as u64 + 1;
        self.applied.insert(op, position);
        Some((position, self.waiting.remove(&op)))
    }
}
