//! The job problem: a program takes each job through stages of model calls, and ends with a result or a failure.
//!
//! One node, the runner, stands for that program. Its agents are calls of models within it, and no nodes.

mod plan;
mod gauge;

use std::collections::BTreeMap;

use sim_core::checker::{Checker, Property, Witness};
use sim_core::gauge::Metric;
use sim_core::groups::Group;
use sim_core::harm::{Count, Figure, Harm};
use sim_core::history::{Entry, Event};
use sim_core::id::{ClientId, Cluster, OpId};
use sim_core::meaning::{About, Column, Meaning, meanings, metrics};
use sim_core::obligations::Obligations;
use sim_core::problem::{self, Answer, Problem, ProblemGauge, Promise, ReportInput, Span};
use sim_core::report::Section;
use sim_core::rng::ChaCha;
use sim_core::time::Duration;
use sim_core::workload::Workload;

pub use self::gauge::{DOWNTIME, OF_STAGES};
pub(crate) use self::plan::MOST_STAGES;
pub use self::plan::{Plan, Stage};
use super::properties::liveness;

/// Every job ends, with a result or with a failure.
pub const TERMINATION: &str = "termination";

/// The request: run one job.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct Start;

/// One agent at work on a job. Its `seat` tells it from the others of its stage.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
#[non_exhaustive]
pub struct Task {
    /// The job.
    pub job: OpId,
    /// The stage, from 0.
    pub stage: usize,
    /// The place among [`Stage::agents`].
    pub seat: usize,
}

impl Task {
    /// The task of an agent in a stage of a job.
    pub const fn new(job: OpId, stage: usize, seat: usize) -> Self {
        Self { job, stage, seat }
    }
}

/// What the runner reports.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
#[non_exhaustive]
pub enum Notice {
    /// A job has begun or resumed the stage with this number.
    Began(OpId, usize),
    /// A provider has accepted an attempt of a call, which is charged.
    Charged(Task),
    /// An attempt has failed, and the agent pauses for so long before the next one.
    Failed(Task, Duration),
    /// An agent has used the tool with this number.
    Effect(Task, usize),
    /// A job has ended; with the stage in which it failed, if it did.
    Ended(OpId, Option<usize>),
}

/// The problem of running a job in stages.
#[derive(Clone, Copy, Debug)]
pub enum Job {}

impl Problem for Job {
    const NAME: &'static str = "job";
    const SUMMARY: &'static str = "a job passes through stages of model calls, and ends or fails";
    const PROPERTIES: &'static [&'static str] = &[TERMINATION];
    const METRICS: &'static [Metric] = &metrics::<{ gauge::ALL.len() }>(gauge::ALL);
    const MEANINGS: &'static [Meaning] = &meanings::<{ gauge::ALL.len() }>(gauge::ALL);
    const COLUMNS: &'static [Column] = &[
        Column::fixed("failed", gauge::FAILED, "no job"),
        Column::fixed("time", gauge::TIME, "never done"),
        Column::occasional("repeated effects", gauge::REPEATED).as_mean(),
        Column::occasional("cost", "price_units").as_mean(),
        Column::occasional("tokens", "tokens_count").as_mean(),
        Column::occasional("failed calls", "failed_calls_count").as_mean(),
    ];
    const HARMS: &'static [Harm] = &[
        Harm::new("repeated effects", Count::Runs(gauge::REPEATED), "A job repeated an effect"),
        Harm::new("failed jobs", Count::Share(gauge::FAILED), "{} of the jobs failed"),
    ];
    const FIGURES: &'static [Figure] = &[(gauge::TIME, "A job that succeeded took {}")];
    const ABOUT: About =
        About { answers: "jobs", metrics: &[gauge::TIME, gauge::FAILED], is_service: false };
    const SPAN: Span = Span::Outcome;
    const HAS_AGENTS: bool = false;
    const GROUPS: &'static [Group] = &[Group::Failures, Group::Providers];
    type Request = Start;
    type Indication = Notice;
    type Load = Plan;

    fn workload(_: Cluster) -> Workload {
        Workload::once(1)
    }

    fn load_error(plan: &Plan, _: Cluster) -> Option<(&'static str, String)> {
        plan.error()
    }

    fn client(_: &Plan, _: Cluster, _: ClientId) -> Box<dyn problem::Client<Self>> {
        Box::new(Start)
    }

    fn answer(_: &Notice) -> Answer {
        // A failure is an answer too: to ask again would not change it.
        Answer::Done
    }

    fn properties(_: Cluster, promise: &Promise) -> Vec<Property<Start, Notice>> {
        promise.checked_by([liveness(TERMINATION, Termination)])
    }

    fn gauge(plan: &Plan, _: Cluster) -> Option<ProblemGauge<Self>> {
        Some(Box::new(gauge::Stages::new(plan.clone())))
    }

    fn report(run: ReportInput<'_, Self>) -> Vec<Section> {
        let mut times = BTreeMap::<(Task, usize), Vec<String>>::new();
        for entry in run.history {
            if let Event::Indicated { indication: Notice::Effect(task, tool), .. } = entry.event {
                times.entry((task, tool)).or_default().push(format!("{} s", entry.at));
            }
        }

        let mut rows = Vec::new();
        for ((task, tool), times) in times {
            let [stage, seat, tool] = [task.stage, task.seat, tool].map(|it| (it + 1).to_string());
            rows.push(vec![task.job.to_string(), stage, seat, tool, times.join(", ")]);
        }
        let effects = Section::new("Effects");
        vec![if rows.is_empty() {
            effects.text("No agent used a tool.")
        } else {
            effects.table(["job", "stage", "agent", "tool", "used at"], rows)
        }]
    }
}

impl problem::Client<Job> for Start {
    fn next(&mut self, _: &mut ChaCha) -> Self {
        Self
    }
}

/// The end of a job is the answer to its request, which the kernel waits for.
struct Termination;

impl Checker<Start, Notice> for Termination {
    fn observe(&mut self, _: &Entry<Start, Notice>) -> Option<Witness> {
        None
    }

    fn report(&self, obligations: &mut Obligations<'_>) -> bool {
        obligations.answers();
        true
    }
}
