//! Names of earlier releases, as deprecated aliases.

use std::sync::atomic::AtomicBool;

use records::aggregate::Aggregate;
use serde_json::Value as Json;
use sim_core::settings::{ConfigError, Settings};

use crate::base::diagnostic::Diagnostic;
use crate::base::error::Error;
use crate::commands::gather::{SweepJob, SweepResult as Gathering};
use crate::findings::evaluate::Evaluation;
use crate::runs::plan::Plan;
use crate::runs::sweep::RunResult;

/// The old name of [`StepKind`](sim_core::trace::StepKind).
#[deprecated = "renamed to `sim_core::trace::StepKind`"]
pub type Kind = sim_core::trace::StepKind;

/// The old name of [`run_file`](crate::runs::run_file).
#[deprecated = "renamed to `run_file`"]
pub mod capsule {
    pub use crate::runs::run_file::*;

    /// The old name of [`RunFile`].
    #[deprecated = "renamed to `RunFile`"]
    pub type Capsule = RunFile;
    /// The old name of [`StoredViolation`].
    #[deprecated = "renamed to `StoredViolation`"]
    pub type Violation = StoredViolation;
    /// The old name of [`StoredFault`].
    #[deprecated = "renamed to `StoredFault`"]
    pub type Strike = StoredFault;
}

/// The old name of [`aggregate`](records::aggregate).
#[deprecated = "renamed to `aggregate`"]
pub mod fold {
    pub use records::aggregate::*;

    /// The old name of [`Aggregate`].
    #[deprecated = "renamed to `Aggregate`"]
    pub type Fold = Aggregate;
}

/// The old name of [`evaluate`](crate::findings::evaluate).
#[deprecated = "renamed to `evaluate`"]
pub mod judge {
    pub use crate::findings::evaluate::*;
    use crate::load::expect::Expectation;
    use records::aggregate::Aggregate;

    /// The old name of [`Evaluation`].
    #[deprecated = "renamed to `Evaluation`"]
    pub type Judgement = Evaluation;

    /// The old name of [`evaluate`].
    #[deprecated = "renamed to `evaluate`"]
    pub fn judge(expectation: &Expectation, folds: &[&Aggregate]) -> Evaluation {
        evaluate(expectation, folds)
    }
}

/// The old name of [`run_log`](crate::runs::run_log).
#[deprecated = "renamed to `run_log`"]
pub mod parts {
    pub use crate::runs::run_log::*;
}

/// The old name of [`plan_file`](crate::runs::plan_file).
#[deprecated = "renamed to `plan_file`"]
pub mod recipe {
    pub use crate::runs::plan_file::*;

    /// The old name of [`PlanFile`].
    #[deprecated = "renamed to `PlanFile`"]
    pub type Recipe = PlanFile;
}

pub(crate) mod sweep {
    use super::{AtomicBool, Error, Plan, RunResult};

    /// The old name of [`RunResult`].
    #[deprecated = "renamed to `RunResult`"]
    pub type Made = RunResult;

    /// The old name of [`run_in_memory`](crate::runs::sweep::run_in_memory).
    ///
    /// # Errors
    /// As there.
    #[deprecated = "renamed to `run_in_memory`"]
    pub fn unkept(
        plan: &Plan,
        jobs: usize,
        stopped: &AtomicBool,
        take: &mut dyn FnMut(RunResult) -> Result<(), Error>,
    ) -> Result<u64, Error> {
        crate::runs::sweep::run_in_memory(plan, jobs, stopped, take)
    }
}

pub(crate) mod gather {
    use super::{Gathering, SweepJob};

    /// The old name of [`SweepJob`].
    #[deprecated = "renamed to `SweepJob`"]
    pub type Harvest<'a> = SweepJob<'a>;
    /// The old name of [`SweepResult`](crate::commands::gather::SweepResult).
    #[deprecated = "renamed to `SweepResult`"]
    pub type Gathered = Gathering;
}

pub(crate) mod failures {
    use crate::commands::failures::{FailureReport, FailureStore};

    /// The old name of [`FailureStore`].
    #[deprecated = "renamed to `FailureStore`"]
    pub type Keeper<'a> = FailureStore<'a>;
    /// The old name of [`FailureReport`].
    #[deprecated = "renamed to `FailureReport`"]
    pub type Told<'a> = FailureReport<'a>;
}

pub(crate) mod export {
    /// The old name of [`TraceSelection`](crate::debug::export::TraceSelection).
    #[deprecated = "renamed to `TraceSelection`"]
    pub type View<'a> = crate::debug::export::TraceSelection<'a>;
}

pub(crate) mod results {
    /// The old name of [`HeldLock`](crate::runs::results::HeldLock).
    #[deprecated = "renamed to `HeldLock`"]
    pub type Held = crate::runs::results::HeldLock;
}

pub(crate) mod evidence {
    /// The old name of [`FailingSeeds`](crate::findings::evidence::FailingSeeds).
    #[deprecated = "renamed to `FailingSeeds`"]
    pub type Evidence = crate::findings::evidence::FailingSeeds;
}

pub(crate) mod layers {
    /// The old name of [`LayerError`](crate::load::layers::LayerError).
    #[deprecated = "renamed to `LayerError`"]
    pub type Trouble = crate::load::layers::LayerError;
}

pub(crate) mod manifest {
    use super::{Evaluation, Json};

    /// The old name of [`evaluation`](crate::output::manifest::evaluation).
    #[deprecated = "renamed to `evaluation`"]
    pub fn judgement(judgement: &Evaluation) -> Json {
        crate::output::manifest::evaluation(judgement)
    }
}

impl Diagnostic {
    /// The old name of [`of_config_error`](Self::of_config_error).
    #[deprecated = "renamed to `of_config_error`"]
    pub fn of_complaint(error: &ConfigError, root: &Settings) -> Self {
        Self::of_config_error(error, root)
    }
}

pub(crate) mod answer {
    use super::{Aggregate, Plan};
    use crate::findings::sweep::Findings;
    use crate::output::suite::Suite;

    /// The answer of a suite.
    pub fn of_suites(suites: &[Suite], planned: usize) -> String {
        crate::output::suite::answer(suites, &[], planned)
    }

    /// The table of a sweep with a column for each region; empty where there are no regions.
    pub fn regions(plan: &Plan, aggregates: &[Aggregate]) -> Vec<String> {
        crate::output::screen::table::regions(&Findings::of(plan.whole(), aggregates))
    }
}

pub(crate) mod comparison {
    use sim_core::meaning::Better;

    /// Whether a higher value of a metric is better; `None` where neither direction is.
    #[deprecated = "use `registry::meaning(metric).better`"]
    pub fn more_is_better(metric: &str) -> Option<bool> {
        match crate::base::registry::meaning(metric).better {
            Better::More => Some(true),
            Better::Less => Some(false),
            Better::Neither(_) => None,
        }
    }
}
