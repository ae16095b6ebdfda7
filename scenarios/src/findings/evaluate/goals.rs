//! What real programs expect of some run: the patterns of `sometimes`, and assertions that must be reached or be true.
//!
//! Each is a coverage mark that the protocol does not list. Runs that miss one have not tested what its author meant them to.

use records::aggregate::Aggregate;

use super::{Answer, ClaimResult};
use crate::base::diagnostic::clean;
use crate::load::expect::Claim;
use crate::load::point::Point;

/// A message names so many.
const MOST_NAMED: usize = 5;

/// Takes back that the runs are sound, if none of them has reached some goal.
pub(super) fn corrected(
    found: ClaimResult,
    claim: &Claim,
    point: &Point,
    aggregate: &Aggregate,
) -> ClaimResult {
    match missed(point, aggregate).filter(|_| claim.is_of_pass() && found.answer == Answer::Holds) {
        Some(words) => ClaimResult::new(
            Answer::Open,
            format!("{words}; `test` says why, and draws more faults"),
        ),
        None => found,
    }
}

/// Names the goals that no run has reached, if there are any.
pub(crate) fn missed(point: &Point, aggregate: &Aggregate) -> Option<String> {
    point.simulation.programs()?;
    let mut missed = Vec::new();
    for (name, reached) in &aggregate.marks {
        if reached.runs == 0 && point.entry.marks.iter().all(|mark| mark.name != *name) {
            missed.push(clean(name));
        }
    }
    if missed.len() > MOST_NAMED {
        let more = missed.split_off(MOST_NAMED).len();
        missed.push(format!("and {more} more"));
    }

    (!missed.is_empty()).then(|| format!("no run satisfied {}", missed.join(", ")))
}
