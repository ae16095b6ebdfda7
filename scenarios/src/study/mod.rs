//! Runs and judges groups of configurations, for every command but `sweep`, which also stores its runs.
//!
//! A command describes a [`Study`] and arranges its [`Results`](result::Results). It neither makes runs nor looks at
//! their verdicts, because a command that does so forgets a case, and a forgotten case is a pass. Here every group gets
//! its status from the same `Findings` as a sweep, and is undecided until its runs decide it.

pub(crate) mod aggregates;
pub(crate) mod run;
pub(crate) mod result;
pub(crate) mod stored;

use crate::base::error::Error;
use crate::output::dry_run::Estimate;
use crate::runs::plan::Plan;
use crate::runs::shard::Shard;

/// The runs that a command asks for.
pub(crate) struct Study {
    pub(crate) plan: Plan,
    /// The metrics that the command reads, beside those that a sweep would keep.
    pub(crate) metrics: Vec<&'static str>,
}

impl Study {
    pub(crate) const fn new(plan: Plan) -> Self {
        Self { plan, metrics: Vec::new() }
    }

    /// What its runs would cost, for `--dry-run`.
    pub(crate) fn estimate(&self, jobs: usize) -> Result<Estimate, Error> {
        Estimate::of(&self.plan, Shard::WHOLE, jobs)
    }
}
