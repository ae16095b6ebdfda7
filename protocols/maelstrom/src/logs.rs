//! What the nodes of a failed run wrote to standard error.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use sim_core::id::NodeId;
use sim_core::simulation::Simulation;

type Logs = Vec<(NodeId, String)>;

/// The most failed runs whose logs are kept because they cannot be repeated.
const MOST_RUNS: usize = 32;

/// An experiment, by its address, and a seed.
type Key = (usize, u64);

static UNREPEATABLE: Mutex<BTreeMap<Key, Logs>> = Mutex::new(BTreeMap::new());

thread_local! {
    static LAST: RefCell<Option<(Key, Logs)>> = const { RefCell::new(None) };
}

fn key(simulation: &dyn Simulation, seed: u64) -> Key {
    (std::ptr::from_ref(simulation).addr(), seed)
}

/// Keeps the logs of a run that has failed.
pub(crate) fn keep(simulation: &dyn Simulation, seed: u64, logs: Logs) {
    let mut kept = UNREPEATABLE.lock().unwrap_or_else(PoisonError::into_inner);
    if !simulation.facts().is_repeatable && kept.len() < MOST_RUNS {
        kept.entry(key(simulation, seed)).or_insert(logs);
    } else {
        LAST.set(Some((key(simulation, seed), logs)));
    }
}

/// The log of each node in a failed run of a program: the last one on this thread, or one that cannot be repeated.
pub fn logs(simulation: &dyn Simulation, seed: u64) -> Vec<(NodeId, String)> {
    let key = key(simulation, seed);
    let kept = UNREPEATABLE.lock().unwrap_or_else(PoisonError::into_inner).remove(&key);
    kept.or_else(|| LAST.take().filter(|it| it.0 == key).map(|it| it.1)).unwrap_or_default()
}
