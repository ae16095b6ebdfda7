//! The white-box checker of the join laws, on states that the replicas reached.
//!
//! The join must be commutative, associative and idempotent, and a state only goes up (Shapiro et
//! al., "Conflict-free Replicated Data Types", 2011, section 2.3). Whoever has these converges,
//! whatever messages do. All pairs of states would be too many: one change in a few is sampled, and
//! compared with the samples before it.

use std::collections::VecDeque;

use sim_core::checker::{Monitor, Violation};
use sim_core::id::{Incarnation, NodeId};
use sim_core::map::SortedMap;

use super::Crdt;
use super::data::Data;

/// x ⊔ y = y ⊔ x.
pub(crate) const COMMUTATIVITY: &str = "commutativity";
/// (x ⊔ y) ⊔ z = x ⊔ (y ⊔ z).
pub(crate) const ASSOCIATIVITY: &str = "associativity";
/// x ⊔ x = x.
pub(crate) const IDEMPOTENCE: &str = "idempotence";
/// Every change of a replica brings it up in the order of states, in one life.
pub(crate) const INFLATION: &str = "inflation";

/// One change in so many is sampled.
const STRIDE: u64 = 5;
/// After so many samples enough was seen.
const SAMPLES: u64 = 100;
/// How many earlier samples each is compared with.
const KEPT: usize = 3;

/// The white-box checker.
#[derive(Clone, Debug, Default)]
pub struct Invariants {
    changes: SortedMap<NodeId, (Incarnation, u64)>,
    count: u64,
    samples: VecDeque<(NodeId, Incarnation, Data)>,
    /// The last sample of each node's present life.
    last: SortedMap<NodeId, (Incarnation, Data)>,
}

impl Monitor<Crdt> for Invariants {
    const INVARIANTS: &'static [&'static str] =
        &[COMMUTATIVITY, ASSOCIATIVITY, IDEMPOTENCE, INFLATION];

    fn observe(&mut self, node: NodeId, life: Incarnation, state: &Crdt) -> Option<Violation> {
        let now = (life, state.replica.changes);
        if self.count / STRIDE >= SAMPLES || self.changes.insert(node, now) == Some(now) {
            return None;
        }
        self.count += 1;
        if !self.count.is_multiple_of(STRIDE) {
            return None;
        }
        // What was not durable when a life ended is nobody's past: a later life may give the names of
        // lost updates to others.
        self.samples.retain(|(other, before, _)| self.changes[other].0 == *before);
        let data = &state.replica.data;
        let violation = self.examine(node, life, state);
        self.samples.push_back((node, life, data.clone()));
        if self.samples.len() > KEPT {
            self.samples.pop_front();
        }
        self.last.insert(node, (life, data.clone()));
        violation
    }
}

impl Invariants {
    fn examine(&self, node: NodeId, life: Incarnation, state: &Crdt) -> Option<Violation> {
        let join = |one: &Data, other: &Data| {
            let mut joined = one.clone();
            state.planted.join(&mut joined, other);
            joined
        };
        let data = &state.replica.data;
        let broken = |property, witness| Some(Violation { property, witness });
        if join(data, data) != *data {
            return broken(
                IDEMPOTENCE,
                format!("the join of {node} is not idempotent: x ⊔ x ≠ x for its state x"),
            );
        }
        if let Some((before, earlier)) = self.last.get(&node)
            && *before == life
            && !earlier.is_within(data)
        {
            return broken(
                INFLATION,
                format!("the state of {node} no longer contains an earlier one of its own"),
            );
        }
        let joined: Vec<Data> =
            self.samples.iter().map(|(.., sample)| join(sample, data)).collect();
        for ((other, _, sample), joined) in self.samples.iter().zip(&joined) {
            if join(data, sample) != *joined {
                let witness = format!(
                    "the join is not commutative: x ⊔ y ≠ y ⊔ x for the states x of {node} and y of {other}"
                );
                return broken(COMMUTATIVITY, witness);
            }
        }
        let pairs = self.samples.iter().zip(self.samples.iter().zip(&joined).skip(1));
        for ((one, _, x), ((other, _, y), y_and_z)) in pairs {
            let mut all = join(x, y);
            state.planted.join(&mut all, data);
            if all != join(x, y_and_z) {
                let witness = format!(
                    "the join is not associative for the states of {one}, {other} and {node}"
                );
                return broken(ASSOCIATIVITY, witness);
            }
        }
        None
    }
}
