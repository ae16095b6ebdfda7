//! Follows the steps of agents that change replicated data.
//!
//! A register takes the whole value that an agent made of its read. The other types take the change itself, such as
//! "add this item", and merge it with what happened meanwhile.

use sim_core::gauge::Measure;
use sim_core::history::Event;
use sim_core::id::{ClientId, OpId};
use sim_core::map::SortedMap;

use super::super::step::Updates;
use super::checkers::Entry;
use super::{Action, Indication, Request, Updated, Value, VersionVector};

#[derive(Default)]
pub(super) struct Followed {
    updates: Updates,
    /// The write of each value of a register.
    writers: SortedMap<u64, OpId>,
    /// By client: what its replica had seen at its last read.
    read: SortedMap<ClientId, VersionVector>,
    /// The values of the register at the replica that has seen most updates, and their number.
    newest: (u64, Vec<u64>),
}

fn values_of_register(value: &Value) -> &[u64] {
    match value {
        Value::Latest(value) => value.as_slice(),
        Value::Siblings(values) => values,
        _ => &[],
    }
}

impl Followed {
    /// What the agent knew that made the update of this entry.
    pub(super) fn known_at(&self, entry: &Entry) -> Option<&VersionVector> {
        let Event::Indicated { answers: Some(op), .. } = &entry.event else { return None };
        self.read.get(&op.client)
    }

    fn writes(&self, values: &[u64]) -> Vec<OpId> {
        values.iter().filter_map(|value| self.writers.get(value).copied()).collect()
    }

    pub(super) fn observe(&mut self, entry: &Entry) {
        match &entry.event {
            Event::Requested { op, request: Request::Read, .. } => self.updates.read(*op),
            Event::Requested { op, .. } => self.updates.write(*op, 0),
            Event::Indicated { answers, indication: Indication::View { seen, value } } => {
                let values = values_of_register(value);
                if seen.total() >= self.newest.0 {
                    self.newest = (seen.total(), values.to_vec());
                }
                if let Some(op) = answers {
                    self.updates.found(*op, self.writes(values));
                    self.read.insert(op.client, seen.clone());
                }
            }
            Event::Indicated {
                answers: Some(op),
                indication: Indication::Updated(Updated { action, .. }),
            } => {
                let rank = match action {
                    Action::Write { value, time } => {
                        self.writers.insert(*value, *op);
                        Some(*time)
                    }
                    _ => None,
                };
                self.updates.acknowledge(*op, rank);
            }
            _ => {}
        }
    }

    /// `destroyed` are the updates that only crashed replicas had.
    pub(super) fn write_to(&self, measures: &mut [Measure], destroyed: u64) {
        self.updates.write_to(measures, &self.writes(&self.newest.1), destroyed);
    }
}
