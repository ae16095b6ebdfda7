//! What a job measures of each run: whether its result was correct, how long it took, and what it cost.

use protocols::problem::decision::{AGREEMENT, DECIDED_OPTION, FALSE_APPROVAL, FALSE_REJECTION};
use protocols::problem::step::{AGENT_UPDATES, LOST_UPDATES, STARVED_AGENTS};
use sim_core::outcome::{Outcome, Verdict};

use super::TeamJob;
use super::lineup::Lineup;
use crate::findings::samples::value;
use crate::findings::table::DECIDED_NODES;
use crate::study::run::Observer;

/// Whether the decision was right, or the share of the updates that were kept.
pub(super) const CORRECT: &str = "job_correct_ratio";
pub(super) const WRONG: &str = "job_wrong_ratio";
pub(super) const UNDECIDED: &str = "job_undecided_ratio";
/// Whether honest agents decided differently.
pub(super) const SPLIT: &str = "job_split_ratio";
/// Each decision has exactly one of these outcomes.
pub(super) const OUTCOMES: [&str; 4] = [CORRECT, WRONG, UNDECIDED, SPLIT];
/// Whether a bad change passed, and whether a good one was refused.
pub(super) const ERRORS: [&str; 2] = ["job_bad_passed_ratio", "job_good_refused_ratio"];
/// The milliseconds until a decision that counts.
pub(super) const TIME: &str = "job_time";
pub(super) const COST: &str = "job_cost";
/// The updates that the final value contains.
pub(super) const KEPT: &str = "job_kept";
/// The agents that got no update through.
pub(super) const STARVED: &str = "job_starved";

pub(super) struct Measures<'a> {
    lineup: &'a Lineup,
    /// The place of the option that counts as correct where opinions are written.
    favourite: Option<usize>,
}

impl<'a> Measures<'a> {
    pub(super) fn new(lineup: &'a Lineup) -> Self {
        Self { lineup, favourite: lineup.favourite().map(|(place, _)| place) }
    }
}

impl Observer for Measures<'_> {
    fn measure(&self, outcome: &Outcome) -> Vec<(&'static str, f64)> {
        let or_zero = |name: &str| value(outcome, name).unwrap_or_default();
        let mut all = vec![(COST, or_zero(self.lineup.cost[0]))];

        if self.lineup.job == TeamJob::SharedState {
            let (updates, share) = (or_zero(AGENT_UPDATES), 1.0 - or_zero(LOST_UPDATES));
            all.extend([(STARVED, or_zero(STARVED_AGENTS)), (KEPT, updates * share)]);
            all.extend((updates > 0.0).then_some((CORRECT, share)));
            return all;
        }

        // A decision that only a cut-off agent knows of is of no use to the team. A violation ends a run before the others
        // can learn it.
        let is_known = 2.0 * or_zero(DECIDED_NODES) > self.lineup.size().into()
            || outcome.verdict == Verdict::Unsafe;
        let is_split = outcome.breaches.iter().any(|breach| breach.property == AGREEMENT);
        all.extend(value(outcome, "decision_ms").filter(|_| is_known).map(|time| (TIME, time)));
        for (name, metric) in ERRORS.into_iter().zip([FALSE_APPROVAL, FALSE_REJECTION]) {
            all.extend(value(outcome, metric).map(|error| (name, error)));
        }

        let is_wanted = match (self.favourite, value(outcome, "right_ratio")) {
            (_, Some(right)) => right > 0.0,
            // This recorded question has no truth, although others do.
            _ if self.lineup.has_truth() => return all,
            (Some(option), None) => value(outcome, DECIDED_OPTION) == Some(option as f64),
            (None, None) => true,
        };
        let own = match (is_split, is_known, is_wanted) {
            (true, ..) => SPLIT,
            (_, false, _) => UNDECIDED,
            (.., false) => WRONG,
            (.., true) => CORRECT,
        };
        all.extend(OUTCOMES.map(|name| (name, f64::from(name == own))));
        all
    }
}
