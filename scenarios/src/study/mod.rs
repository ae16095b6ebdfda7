//! Runs and judges groups of configurations, for every command but `sweep`, which also stores its runs.
//!
//! A command describes a [`Study`] and arranges its [`Results`](result::Results). It neither makes runs nor looks at
//! their verdicts, because a command that does so forgets a case, and a forgotten case is a pass. Here every group gets
//! its status from the same `Findings` as a sweep, and is undecided until its runs decide it.

pub(crate) mod aggregates;
pub(crate) mod run;
pub(crate) mod latency;
pub(crate) mod figure;
pub(crate) mod further;
pub(crate) mod open_cases;
pub(crate) mod result;
pub(crate) mod stored;

use crate::base::error::Error;
use crate::base::lists::grouped;
use crate::load::open::NO_FAILURE;
use crate::load::point::Point;
use crate::output::dry_run::Estimate;
use crate::runs::plan::Plan;
use crate::runs::shard::Shard;

/// The runs that a command asks for.
pub(crate) struct Study {
    pub(crate) plan: Plan,
    /// None if the command reports whole scenarios.
    pub(crate) groups: Vec<Group>,
    /// The metrics that the command reads, beside those that a sweep would keep.
    pub(crate) metrics: Vec<&'static str>,
}

/// The configurations behind one cell of a command's table.
pub(crate) struct Group {
    /// By their numbers in the plan. A point may be in several groups, if they seek the same.
    pub(crate) points: Vec<usize>,
    pub(crate) sought: Sought,
}

/// What a command wants to find out, and so does not count as a failure. Panics, nondeterminism and runs that were cut
/// short always count.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Sought {
    Nothing,
    /// Whether the service recovers. Without a quorum, a stall is the answer "never", and no defect. An outage whose
    /// end was not seen is no answer.
    Recovery,
    /// Where guarantees end: violations of these, beyond what the protocol tolerates.
    #[cfg(feature = "charts")]
    Violations {
        safety: bool,
        liveness: bool,
    },
}

impl Study {
    pub(crate) const fn new(plan: Plan) -> Self {
        Self { plan, groups: Vec::new(), metrics: Vec::new() }
    }

    /// The study of one scenario. The cases of a saved review are grouped by their failure, as in that review.
    pub(crate) fn of_scenario(plan: Plan) -> Self {
        let failures = plan.points.iter().map(Point::failure_in_review).enumerate();
        let mut groups = Vec::new();
        for (points, failure) in grouped(failures.filter_map(|(at, it)| Some((at, it?)))) {
            let sought = if failure == NO_FAILURE { Sought::Nothing } else { Sought::Recovery };
            groups.push(Group { points, sought });
        }
        Self { groups, ..Self::new(plan) }
    }

    /// What its runs would cost, for `--dry-run`.
    pub(crate) fn estimate(&self, jobs: usize) -> Result<Estimate, Error> {
        Estimate::of(&self.plan, Shard::WHOLE, jobs)
    }
}
