//! What a job measures of each run: whether its result was correct, how long it took, and what it cost.

use protocols::problem::decision::{AGREEMENT, DECIDED_OPTION};
use protocols::problem::step::{AGENT_UPDATES, LOST_UPDATES, STARVED_AGENTS};
use sim_core::outcome::{Measure, Outcome};

use super::coordinators::Job;
use super::team::Team;
use crate::base::diagnostic::{clean, clipped};
use crate::findings::table::DECIDED_NODES;
use crate::load::opinions;
use crate::study::run::Observer;

/// Whether the decision was right, or the share of the updates that were kept.
pub(super) const CORRECT: &str = "job_correct_ratio";
/// Whether honest agents decided differently.
pub(super) const SPLIT: &str = "job_split_ratio";
/// The milliseconds until a decision that counts.
pub(super) const TIME: &str = "job_time";
pub(super) const COST: &str = "job_cost";
/// The updates that the final value contains.
pub(super) const KEPT: &str = "job_kept";
/// The agents that got no update through.
pub(super) const STARVED: &str = "job_starved";

pub(super) struct Measures<'a> {
    pub(super) job: Job,
    pub(super) team: &'a Team,
    /// The place and the name of the option that more agents say than any other, if opinions are written.
    pub(super) favourite: Option<(usize, String)>,
}

fn value(outcome: &Outcome, name: &str) -> Option<f64> {
    match outcome.measures().find(|(metric, _)| metric.name == name)? {
        (_, Measure::Value(value)) => Some(value),
        _ => None,
    }
}

fn favourite(team: &Team) -> Option<(usize, String)> {
    let tally = opinions::tally(&team.point)?;
    let (name, _) =
        tally.first().filter(|(_, most)| tally.get(1).is_none_or(|(_, next)| next < most))?;
    let place = team.point.resolved()["workload"]["options"]
        .as_array()?
        .iter()
        .position(|it| it == name)?;
    Some((place, clipped(&clean(name), 12)))
}

impl<'a> Measures<'a> {
    pub(super) fn new(job: Job, team: &'a Team) -> Self {
        Self { job, team, favourite: favourite(team) }
    }
}

impl Observer for Measures<'_> {
    fn measure(&self, outcome: &Outcome) -> Vec<(&'static str, f64)> {
        let or_zero = |name: &str| value(outcome, name).unwrap_or_default();
        let mut all = vec![(COST, or_zero(self.team.cost[1]))];

        if self.job == Job::SharedState {
            let (updates, share) = (or_zero(AGENT_UPDATES), 1.0 - or_zero(LOST_UPDATES));
            all.extend([(STARVED, or_zero(STARVED_AGENTS)), (KEPT, updates * share)]);
            all.extend((updates > 0.0).then_some((CORRECT, share)));
            return all;
        }

        // A decision that only a cut-off agent knows of is of no use to the team.
        let is_known = 2.0 * or_zero(DECIDED_NODES) > self.team.size().into();
        let is_split = outcome.breaches.iter().any(|breach| breach.property == AGREEMENT);
        let is_wanted = match (&self.favourite, value(outcome, "right_ratio")) {
            (_, Some(right)) => right > 0.0,
            (Some((option, _)), None) => value(outcome, DECIDED_OPTION) == Some(*option as f64),
            (None, None) => true,
        };
        all.extend([
            (SPLIT, is_split.into()),
            (CORRECT, (is_known && !is_split && is_wanted).into()),
        ]);
        all.extend(value(outcome, "decision_ms").filter(|_| is_known).map(|time| (TIME, time)));
        all
    }
}
