//! Isolation of transactions over lists and registers whose written values all differ.
//!
//! Reads show which transaction must come before which, and each level forbids some cycles of these dependencies
//! (Adya 1999, *Weak consistency*; Kingsbury and Alvaro 2020, *Elle*). A history holds only if an order of all
//! versions was found without such a cycle. Registers do not show that order, so it is guessed, and then searched.

mod versions;
mod graph;
mod orders;

#[cfg(test)]
mod tests;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::graph::Graph;
use self::versions::Versions;
use crate::values::order::Order as _;

use super::linearizability::{CallOutcome, Operation};

/// A level of isolation, from weak to strong.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum Isolation {
    /// Any written value may be read, but transactions overwrite each other in one order.
    ReadUncommitted,
    /// Only the final writes of committed transactions are read.
    ReadCommitted,
    /// Each transaction reads one snapshot, and concurrent ones write different keys.
    SnapshotIsolation,
    /// Some order of the transactions gives all answers.
    Serializable,
    /// Some order gives all answers, and respects real time.
    StrictSerializable,
}

impl Isolation {
    /// Returns its name as a property.
    pub const fn property(self) -> &'static str {
        match self {
            Self::ReadUncommitted => "read_uncommitted",
            Self::ReadCommitted => "read_committed",
            Self::SnapshotIsolation => "snapshot_isolation",
            Self::Serializable => "serializability",
            Self::StrictSerializable => "strict_serializability",
        }
    }
}

/// A step of a transaction at a key.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Step {
    /// Finds a list, the one value of a register, or nothing. It counts only in a transaction that succeeded.
    Read(u32, Vec<i64>),
    /// Adds a value to a list.
    Append(u32, i64),
    /// Replaces the value of a register.
    Write(u32, i64),
}

impl Step {
    /// Returns its key.
    pub const fn key(&self) -> u32 {
        let (Self::Read(key, _) | Self::Append(key, _) | Self::Write(key, _)) = self;
        *key
    }

    /// Returns the value that it writes.
    pub const fn written(&self) -> Option<i64> {
        match self {
            Self::Read(..) => None,
            Self::Append(_, value) | Self::Write(_, value) => Some(*value),
        }
    }
}

/// A transaction. No two steps of a history write one value to one key, and no key is both list and register.
pub type Transaction = Operation<Vec<Step>, ()>;

/// What no database of a level does.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Anomaly {
    /// What happened, with Adya's name if there is one.
    pub what: &'static str,
    /// The transactions that show it, by their places in the history.
    pub transactions: Vec<usize>,
    /// For a cycle: why each of them precedes the next, with the key that shows it.
    pub reasons: Vec<(&'static str, Option<u32>)>,
}

impl Anomaly {
    fn of(what: &'static str, transactions: &[usize]) -> Self {
        let mut transactions = transactions.to_vec();
        transactions.order();
        transactions.dedup();
        Self { what, transactions, reasons: Vec::new() }
    }
}

/// Checks a history; a search may visit about `budget` states. `Ok(false)` if that decides nothing.
///
/// # Errors
/// An anomaly that the level forbids.
pub fn check(history: &[Transaction], level: Isolation, budget: usize) -> Result<bool, Anomaly> {
    let mut versions = Versions::of(history, level)?;
    if let Some(cycle) = Graph::of(history, &versions, level).cycle() {
        return Err(cycle);
    }
    // Here any order that keeps the dependencies gives all answers.
    let are_lists = versions.keys.values().all(|key| !key.is_register);
    if level <= Isolation::ReadCommitted || are_lists && level >= Isolation::Serializable {
        return Ok(true);
    }
    versions.order_by(|place| match history[place].outcome {
        CallOutcome::Ok { at, .. } => at,
        _ => history[place].invoked,
    });
    if Graph::of(history, &versions, level).cycle().is_none() {
        return Ok(true);
    }
    match level {
        Isolation::SnapshotIsolation => {
            Ok(check(history, Isolation::Serializable, budget) == Ok(true))
        }
        Isolation::StrictSerializable => orders::search(history, true, budget),
        _ if orders::search(history, true, budget) == Ok(true) => Ok(true),
        _ => orders::search(history, false, budget),
    }
}
