//! Makes the runs of a study, and keeps what judging them takes.

use std::sync::atomic::AtomicBool;

use records::aggregate::Aggregate;
use reports::stats::Observation;
use sim_core::outcome::Outcome;

use super::{Study, aggregates, open_cases};
use crate::base::error::Error;
use crate::base::pool::pool;
use crate::base::terminal::Terminal;
use crate::findings::evaluate::open_cases::Tried;
use crate::findings::evidence::FailingSeeds;
use crate::output::progress;
use crate::runs::plan::Plan;
use crate::runs::sweep::RunResult;
use crate::runs::tables::Tables;

/// How runs are made.
pub(crate) struct Runner<'a> {
    pub(crate) jobs: usize,
    pub(crate) terminal: &'a Terminal,
    /// No more runs are made once this is set.
    pub(crate) stopped: &'a AtomicBool,
    /// The arguments of a command that makes only these runs, for the cheaper command of an estimate.
    pub(crate) arguments: Vec<String>,
}

impl<'a> Runner<'a> {
    /// For a command that has no use for a part of its runs, and so lets Ctrl-C end the process.
    pub(crate) fn new(jobs: usize, terminal: &'a Terminal) -> Self {
        static NEVER: AtomicBool = AtomicBool::new(false);
        Self { jobs, terminal, stopped: &NEVER, arguments: progress::arguments() }
    }
}

/// Sees each run of the plan, in order. It has no say in their status.
pub(crate) trait Observer {
    fn see(&mut self, _run: &RunResult) -> Result<(), Error> {
        Ok(())
    }

    /// Measures of the command's own, by name. They become figures like those of any metric.
    fn measure(&self, _outcome: &Outcome) -> Vec<(&'static str, f64)> {
        Vec::new()
    }
}

impl Observer for () {}

/// The tables of a sweep, if the command keeps any.
impl Observer for (&Plan, Option<Tables<'_>>) {
    fn see(&mut self, run: &RunResult) -> Result<(), Error> {
        let (plan, tables) = self;
        tables.as_mut().map_or(Ok(()), |tables| tables.add(plan, run))
    }
}

/// What is kept of the runs, by point.
pub(crate) struct Runs {
    pub(crate) aggregates: Vec<Aggregate>,
    pub(crate) evidence: Vec<FailingSeeds>,
    pub(crate) events: Vec<u64>,
    pub(crate) cases: Vec<Vec<Tried>>,
}

impl Runs {
    pub(super) fn add(&mut self, study: &Study, point: usize, outcome: &Outcome) {
        self.aggregates[point].add(outcome, study.plan.points[point].simulation.setup());
        self.evidence[point].add(outcome);
        self.events[point] += outcome.events;
    }
}

impl Study {
    /// As in a sweep, every run that fails and some of the others are repeated, to find nondeterminism.
    pub(crate) fn run(
        &self,
        runner: &Runner<'_>,
        observer: &mut dyn Observer,
    ) -> Result<Runs, Error> {
        let plan = &self.plan;
        let mut runs = Runs {
            aggregates: aggregates::empty(plan, &self.metrics),
            evidence: vec![FailingSeeds::default(); plan.points.len()],
            events: vec![0; plan.points.len()],
            cases: Vec::new(),
        };

        let mut take = |run: RunResult| {
            runs.add(self, run.point, &run.outcome);
            for (name, value) in observer.measure(&run.outcome) {
                let sample = runs.aggregates[run.point].samples.entry(name).or_default();
                sample.push(Observation { value, censored: false });
            }
            observer.see(&run)
        };
        progress::run_in_memory(
            plan,
            runner.arguments.clone(),
            runner.jobs,
            runner.stopped,
            runner.terminal,
            &mut take,
        )?;

        aggregates::learn_horizons(plan, &mut runs.aggregates);
        runs.cases =
            pool(runner.jobs)?.install(|| open_cases::run(plan, &runs.aggregates, runner.stopped));
        Ok(runs)
    }
}
