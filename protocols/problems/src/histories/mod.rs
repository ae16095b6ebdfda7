//! Checks whether a sequential object could have given the answers of a recorded history.
//!
//! `synod check` and the runs of real programs share this code. Its values have no fixed type, since others wrote them.

mod value;
mod model;
mod anomaly;
mod witness;
mod counter;
pub mod stream;

use std::collections::BTreeMap;

use sim_core::linearizability::Operation;

pub use self::anomaly::Anomaly;
pub use self::counter::judge_counter;
pub use self::model::{Call, Model, Verb, is_empty, lock_step};
pub use self::value::{Numbers, Value};

/// An operation of a history. Its times need only give the order of the events.
pub type Asked = Operation<Call, Value>;

/// What a search found.
pub enum Judged {
    /// A sequential object could have answered so.
    Linearizable,
    /// None could: the places of as few operations as show it.
    Violation(Vec<usize>),
    /// The search ended before it knew.
    Inconclusive,
}

/// The places of the operations on each key, in the order of their invocations.
fn by_key(history: &[&Asked]) -> Vec<Vec<usize>> {
    let mut by_key: BTreeMap<&Value, Vec<usize>> = BTreeMap::new();
    for (place, it) in history.iter().enumerate() {
        by_key.entry(&it.call.key).or_default().push(place);
    }
    let mut all: Vec<Vec<usize>> = by_key.into_values().collect();
    for places in &mut all {
        places.sort_by_key(|place| history[*place].invoked);
    }
    all
}

/// The first element that is lost, duplicated or invented.
pub fn anomaly(history: &[&Asked], model: Model) -> Option<Anomaly> {
    by_key(history).into_iter().find_map(|places| {
        let operations: Vec<_> = places.iter().map(|place| history[*place]).collect();
        let found = anomaly::find(model, &operations)?;
        Some(Anomaly { places: found.places.iter().map(|at| places[*at]).collect(), ..found })
    })
}

/// The states of each key's first search, and the factor by which each further round raises them. The earlier rounds
/// together cost a seventh of the last.
const FIRST_STATES: usize = 20_000;
const GROWTH: usize = 8;

/// Searches up to so many states for each key. All keys are tried on a small budget before it is raised, so that a hard one hides no easy violation.
/// `on_round` is told the number of undecided keys and their budget, from the second round on.
pub fn judge_in_rounds(
    history: &[&Asked],
    model: Model,
    states: usize,
    on_round: &dyn Fn(usize, usize),
) -> Judged {
    if let Some(anomaly) = anomaly(history, model) {
        return Judged::Violation(anomaly.places);
    }
    let (mut open, mut budget) = (by_key(history), states.min(FIRST_STATES));
    loop {
        let mut undecided = Vec::new();
        for places in open {
            let operations = places.iter().map(|place| history[*place]).collect();
            match witness::Object::new(model, operations).judge_within(budget, states) {
                Judged::Violation(part) => {
                    return Judged::Violation(part.iter().map(|at| places[*at]).collect());
                }
                Judged::Inconclusive => undecided.push(places),
                Judged::Linearizable => {}
            }
        }
        if undecided.is_empty() {
            return Judged::Linearizable;
        }
        if budget == states {
            return Judged::Inconclusive;
        }
        // A single key hides nothing.
        budget =
            if undecided.len() == 1 { states } else { states.min(budget.saturating_mul(GROWTH)) };
        on_round(undecided.len(), budget);
        open = undecided;
    }
}
