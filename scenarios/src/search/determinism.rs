//! Checks that a run repeats.

use records::guard::{guarded, shielded};
use sim_core::outcome::Outcome;

use super::Search;
use crate::load::point::Point;
use crate::runs::divergence;

/// How a difference begins if the repetitions agree with each other.
pub(crate) const FIRST_RUN: &str = "the first run";

impl Search<'_> {
    /// Repeats the last run of a point, and says where the two differ.
    pub(super) fn difference(&self, point: &Point, first: &Outcome) -> Option<String> {
        // Traces are made only once something differs. They take ten times as long as a run of a model.
        let repeats = || match point.simulation.programs() {
            Some(programs) => {
                shielded(|| programs.repeat(first.seed)).is_ok_and(|(fingerprint, evidence)| {
                    fingerprint == first.fingerprint
                        && evidence.contents == programs.last_evidence().contents
                })
            }
            // A fingerprint omits the contents of messages, which a test has to compare.
            None if self.request.test.is_some() => false,
            None => guarded(point.simulation.as_ref(), first.seed).fingerprint == first.fingerprint,
        };
        self.watched(|| if repeats() { None } else { traced_difference(point, first) })?
    }
}

/// Repeats a run twice with a trace, and says where the three differ.
fn traced_difference(point: &Point, first: &Outcome) -> Option<String> {
    let seed = first.seed;
    // A panic outside the protocol leaves no trace to compare, and is a failure of its own.
    let (again, one) = shielded(|| point.simulation.trace(seed)).ok()?;
    let (_, other) = shielded(|| point.simulation.trace(seed)).ok()?;

    let Some(event) = divergence::first(&one, &other) else {
        // Code that initialises a static behaves differently only the first time.
        let differs = again.fingerprint != first.fingerprint;
        return differs
            .then(|| format!("{FIRST_RUN} of seed {seed} differs from its repetitions."));
    };

    let place = divergence::first_step(&one, &other, event);
    let [one, other] = [one, other].map(|trace| divergence::sentence(&trace, event, place));
    Some(format!("two runs of seed {seed} differ first in event {event}:\n  {one}\n  {other}"))
}

#[cfg(all(test, target_os = "linux", target_env = "gnu", target_arch = "x86_64"))]
mod tests;
