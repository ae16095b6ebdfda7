//! Counts the updates of agents that are lost.
//!
//! An agent's write contains its own update and all those in the values that it read. An update is lost if the final
//! value does not contain it: a counter that each update increments would be short by one.

use sim_core::gauge::Measure;
use sim_core::id::{ClientId, OpId};
use sim_core::map::{SortedMap, SortedSet};
use sim_core::meaning::Better::{Less, More};
use sim_core::meaning::Described;

use super::super::measures::{amount, measure};
use super::{AGENT_UPDATES, LOST_UPDATES, STARVED_AGENTS};

/// The last metrics of a problem with steps, in the order of [`Updates::write_to`].
pub(in crate::problem) const METRICS: [Described; 5] = [
    amount(
        AGENT_UPDATES,
        More,
        "updates of agents",
        "steps whose write was acknowledged; empty without a `step`",
    ),
    amount(
        LOST_UPDATES,
        Less,
        "lost updates of agents",
        "share of these updates that the final value does not contain",
    ),
    amount(
        "overwritten_updates_ratio",
        Less,
        "updates overwritten unread",
        "share of these updates that an agent overwrote without having read them; a later write may bring one back",
    ),
    amount(
        "attempts_per_update_ratio",
        Less,
        "attempts per update",
        "writes that agents attempted, divided by those that were acknowledged",
    ),
    amount(
        STARVED_AGENTS,
        Less,
        "agents without an update",
        "agents that attempted at least three writes, of which none was acknowledged",
    ),
];

/// An agent with fewer attempts may only have crashed, or been unlucky.
const ATTEMPTS_OF_STARVED: u32 = 3;

/// The write of a step.
struct Write {
    key: u32,
    /// The writes whose values its agent had read.
    parents: Vec<OpId>,
    is_acknowledged: bool,
    /// Of two writes with a rank, the store keeps the higher. One without a rank is merged with the others.
    rank: Option<u64>,
}

/// The reads and writes of all steps of a run.
#[derive(Default)]
pub(in crate::problem) struct Updates {
    /// The last read of each client, and the writes that it found.
    reads: SortedMap<ClientId, (OpId, Vec<OpId>)>,
    writes: SortedMap<OpId, Write>,
}

impl Updates {
    /// A read was requested, for the first time or again.
    pub(in crate::problem) fn read(&mut self, op: OpId) {
        if self.reads.get(&op.client).is_none_or(|(last, _)| *last < op) {
            self.reads.insert(op.client, (op, Vec::new()));
        }
    }

    pub(in crate::problem) fn found(&mut self, op: OpId, writes: impl IntoIterator<Item = OpId>) {
        if let Some((last, found)) = self.reads.get_mut(&op.client)
            && *last == op
        {
            *found = writes.into_iter().collect();
        }
    }

    /// A write was requested, for the first time or again.
    pub(in crate::problem) fn write(&mut self, op: OpId, key: u32) {
        let parents =
            self.reads.get(&op.client).map(|(_, found)| found.clone()).unwrap_or_default();
        self.writes.entry(op).or_insert_with(|| Write {
            key,
            parents,
            is_acknowledged: false,
            rank: None,
        });
    }

    pub(in crate::problem) fn acknowledge(&mut self, op: OpId, rank: Option<u64>) {
        if let Some(write) = self.writes.get_mut(&op).filter(|write| !write.is_acknowledged) {
            (write.is_acknowledged, write.rank) = (true, rank);
        }
    }

    /// Writes the values of [`METRICS`] over the last measures of a problem.
    ///
    /// `siblings` are further writes that the final value has, and `destroyed` is the number of updates that are known
    /// to be lost with a replica.
    pub(in crate::problem) fn write_to(
        &self,
        measures: &mut [Measure],
        siblings: &[OpId],
        destroyed: u64,
    ) {
        let mut ranked: Vec<(u32, u64, OpId)> = Vec::new();
        let (mut survivors, mut updates) = (siblings.to_vec(), 0_u64);
        for (op, write) in self.writes.iter().filter(|(_, write)| write.is_acknowledged) {
            updates += 1;
            match write.rank {
                Some(rank) => ranked.push((write.key, rank, *op)),
                None => survivors.push(*op),
            }
        }

        // Each write of a key is replaced by the next, and the last one stays.
        ranked.sort_unstable();
        let mut overwritten = 0_u64;
        for (place, (key, _, op)) in ranked.iter().enumerate() {
            match ranked.get(place + 1).filter(|(next_key, ..)| next_key == key) {
                Some((.., next)) => {
                    overwritten += u64::from(!self.writes[next].parents.contains(op));
                }
                None => survivors.push(*op),
            }
        }

        let lost = (updates - self.contained_in(survivors)).max(destroyed).min(updates);
        let per_update = |count: u64| measure((updates > 0).then(|| count as f64 / updates as f64));
        let [lost, overwritten, attempts] =
            [lost, overwritten, self.writes.len() as u64].map(per_update);
        let last = measures.last_chunk_mut().expect("the problem lists these metrics");
        *last = [
            Measure::Value(updates as f64),
            lost,
            overwritten,
            attempts,
            Measure::Value(self.starved() as f64),
        ];
    }

    /// Under compare-and-set, a fast agent changes the value during every call of a slow one.
    fn starved(&self) -> usize {
        let mut agents: SortedMap<ClientId, (u32, bool)> = SortedMap::new();
        for (op, write) in self.writes.iter() {
            let (attempts, has_update) = agents.entry(op.client).or_default();
            *attempts += 1;
            *has_update |= write.is_acknowledged;
        }
        agents
            .values()
            .filter(|(attempts, has_update)| *attempts >= ATTEMPTS_OF_STARVED && !has_update)
            .count()
    }

    /// How many acknowledged updates the values of these writes contain.
    fn contained_in(&self, mut open: Vec<OpId>) -> u64 {
        let (mut visited, mut count) = (SortedSet::new(), 0);
        while let Some(op) = open.pop() {
            if let Some(write) = self.writes.get(&op)
                && visited.insert(op)
            {
                count += u64::from(write.is_acknowledged);
                open.extend(&write.parents);
            }
        }
        count
    }
}
