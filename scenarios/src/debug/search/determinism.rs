//! Checks that a run repeats.

use records::guard::shielded;
use sim_core::outcome::Outcome;

use crate::load::point::Point;
use crate::runs::divergence;

/// How a difference begins if the repetitions agree with each other.
pub(crate) const FIRST_RUN: &str = "the first run";

/// Repeats a run twice with a trace, and says where the three differ.
pub(super) fn difference(point: &Point, first: &Outcome) -> Option<String> {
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
