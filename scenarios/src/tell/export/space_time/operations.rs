//! The operations of clients that are real programs, each from its request to its answer.

use std::collections::BTreeMap;

use serde::Serialize;
use sim_core::machine::{Act, Stage};
use sim_core::trace::Step;

/// An operation. Its steps have its words.
#[derive(Serialize)]
pub(super) struct Operation {
    /// The places of its steps.
    asked: usize,
    ended: Option<usize>,
    /// `ok`, `failed`, or `unknown` if it may have had an effect.
    outcome: &'static str,
    /// Whether it shows the violation.
    cited: bool,
}

/// The operations that begin in these steps, in order. `cited` has the numbers of those that show the violation.
pub(super) fn operations(steps: &[Step], cited: &[usize]) -> Vec<Operation> {
    let mut all: BTreeMap<usize, Operation> = BTreeMap::new();
    for (place, step) in steps.iter().enumerate() {
        let Some(Act::Operation(number, stage, _)) = step.line().map(|line| &line.act) else {
            continue;
        };
        let outcome = match stage {
            Stage::Succeeded => "ok",
            Stage::Failed => "failed",
            Stage::Asked(_) | Stage::Unknown => "unknown",
        };
        if matches!(stage, Stage::Asked(_)) {
            let cited = cited.contains(number);
            all.insert(*number, Operation { asked: place, ended: None, outcome, cited });
        } else if let Some(operation) = all.get_mut(number) {
            operation.ended = Some(place);
            operation.outcome = outcome;
        }
    }
    all.into_values().collect()
}
