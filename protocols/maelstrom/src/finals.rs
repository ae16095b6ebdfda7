//! What sets and counters share on Maelstrom's wire: clients add and read, and each reads once more at the end.

use sim_core::checker::{End, Witness};
use sim_core::history::{Entry, Event};
use sim_core::id::{NodeId, OpId};
use sim_core::map::SortedMap;
use sim_core::time::Time;

use crate::run::RUN;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub(crate) enum Access {
    /// With the delta of a counter; the element of a set is the number of the operation.
    Add(i64),
    Read,
    FinalRead,
}

/// One final read for each client.
pub(crate) fn final_reads() -> Vec<Option<Access>> {
    vec![Some(Access::FinalRead); RUN.with_borrow(|run| run.clients) as usize]
}

/// The final reads of a run, which find a `T`.
pub(crate) struct Finals<T> {
    reads: SortedMap<OpId, (NodeId, Option<T>)>,
    last_add: Time,
    pub(crate) is_cut_short: bool,
}

impl<T> Default for Finals<T> {
    fn default() -> Self {
        Self { reads: SortedMap::new(), last_add: Time::ZERO, is_cut_short: false }
    }
}

impl<T> Finals<T> {
    pub(crate) fn observe<I>(&mut self, entry: &Entry<Access, I>, found: impl Fn(&I) -> Option<T>) {
        match &entry.event {
            Event::Requested { request: Access::Add(_), .. } => self.last_add = entry.at,
            Event::Requested { op, request: Access::FinalRead, .. } => {
                self.reads.insert(*op, (entry.node, None));
            }
            Event::Indicated { answers: Some(op), indication } => {
                if let Some((_, read)) = self.reads.get_mut(op) {
                    *read = found(indication);
                }
            }
            _ => {}
        }
    }

    /// The first final read that failed or that `flaw` objects to, if the nodes had time to recover.
    pub(crate) fn judge(
        &mut self,
        end: &End,
        flaw: impl Fn(&T) -> Option<String>,
    ) -> Option<Witness> {
        let mut reads = self.reads.values().filter(|it| end.core.contains(it.0)).peekable();
        let is_unread = reads.peek().is_none();
        let witness = reads.find_map(|(node, found)| {
            let flaw = found.as_ref().map_or_else(|| Some("failed".to_owned()), &flaw)?;
            Some(format!("the final read at {node} {flaw}"))
        });
        let is_calm =
            end.gst.is_some_and(|gst| end.at.since(gst.max(self.last_add)) * 2 >= end.patience);
        self.is_cut_short = is_unread || witness.is_some() && !is_calm;
        witness.filter(|_| is_calm)
    }
}
