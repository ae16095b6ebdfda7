//! When a run has failed, for `fuzz`, `shrink`, `trace` and `synod-test` alike.

use sim_core::checker::Class;
use sim_core::outcome::{Outcome, Verdict};

use crate::load::expect::{Claim, Expectation};
use crate::load::point::Point;

/// What a run showed, and what a smaller one has to show too.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Failure {
    /// The verdict.
    pub verdict: Verdict,
    /// The property that broke first, the message of a panic, or the limit that was missed.
    pub reason: String,
    /// Whether what had struck until then was within the protocol's assumptions.
    pub assumptions_held: bool,
}

impl Failure {
    /// The outcome of a run of a case that was saved for this failure, and so expects its property.
    pub(crate) fn judge(&self, outcome: Outcome) -> Outcome {
        judged(outcome, std::slice::from_ref(&self.reason))
    }

    /// What failed in a run; `None` if nothing did that could be told again.
    pub fn of(outcome: &Outcome) -> Option<Self> {
        let reason = match (outcome.verdict, outcome.first_violation()) {
            (Verdict::Unsafe | Verdict::Stalled, Some(breach)) => breach.property.to_owned(),
            // Numbers in a message are of one run.
            (Verdict::Panicked, _) => outcome.reason.replace(|c: char| c.is_ascii_digit(), ""),
            _ => return None,
        };
        let held = outcome.assumptions_held;
        Some(Self { verdict: outcome.verdict, reason, assumptions_held: held })
    }
}

/// The properties that a scenario expects to hold at the point with this place, and those that the point owes.
pub(crate) fn expected_at(
    expectations: &[Expectation],
    place: usize,
    point: &Point,
) -> Vec<String> {
    let owed = &point.derived.owed;
    let mut names = Vec::from_iter(owed.properties.iter().map(|it| (*it).to_owned()));
    // A limit of zero accepts nothing.
    for tolerated in owed.tolerated.iter().filter(|it| it.most <= 0.0) {
        let is_checked = point.entry.properties.contains(&tolerated.property);
        names.extend(is_checked.then(|| tolerated.property.to_owned()));
    }
    for expectation in expectations {
        if let Claim::Property { name, holds: true } = &expectation.claim
            && expectation.points.contains(&place)
        {
            names.push(name.clone());
        }
    }
    names
}

/// The outcome as it would be if the protocol guaranteed the `expected` properties too.
///
/// The kernel's verdict covers only guarantees. A run of Kafka with `acks=1` that loses writes passes, although a test
/// that expects `no_lost_write` fails. With the verdict corrected here, nothing downstream needs a second rule.
pub(crate) fn judged(mut outcome: Outcome, expected: &[String]) -> Outcome {
    for breach in &outcome.breaches {
        if outcome.is_promised(breach.property)
            || !expected.iter().any(|name| name == breach.property)
        {
            continue;
        }

        // As among guarantees, a safety violation comes before a stall, and the first of its class counts.
        outcome.verdict = match (breach.class, outcome.verdict) {
            (Class::Safety, Verdict::Pass | Verdict::Inconclusive | Verdict::Stalled) => {
                Verdict::Unsafe
            }
            (Class::Liveness, Verdict::Pass | Verdict::Inconclusive) => Verdict::Stalled,
            _ => continue,
        };
        breach.property.clone_into(&mut outcome.reason);
        outcome.assumptions_held = breach.assumptions_held;
        for known in &mut outcome.properties {
            known.promised |= known.property == breach.property;
        }
    }
    outcome
}
