//! A pipeline: one program takes each job through its stages, and resumes it from a checkpoint after a crash.
//!
//! The agents of a stage work at the same time. Each calls its model, uses a tool, calls its model again, and so on. A tool
//! acts outside the program, so no checkpoint can take its effect back, or be written in one step with it.

mod worker;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::convert::Infallible;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::audit::RestartCheck;
use sim_core::checker::NoInvariants;
use sim_core::id::{Cluster, NodeId, OpId};
use sim_core::problem::Promise;
use sim_core::protocol::{self, Assumptions, Contract, Protocol, Stored, Traits};
use sim_core::providers::Traffic;
use sim_core::time::{Duration, Time};

use self::worker::Worker;
use crate::problem::job::{Job, Notice, Plan, Stage, Start, TERMINATION, Task};

type Context<'a> = protocol::Context<'a, Pipeline>;

/// What the runner saves, so that a job can resume there.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub(crate) enum Checkpoint {
    /// Nothing: a job begins again.
    None,
    /// Each stage that has ended.
    #[default]
    Stage,
    /// Also each model call, after the effect of its tool.
    Call,
}

/// Settings of the runner.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub(crate) struct Config {
    /// What the runner saves, so that a job can resume there after a crash.
    pub checkpoint: Checkpoint,
    /// Time since the start of a job at which its stage ends with the answers that it has, and later stages get no time; none
    /// by default.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deadline: Option<Duration>,
}

/// What is on the runner's disk.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
#[non_exhaustive]
pub(crate) enum Record {
    /// A job began at this time.
    Started(OpId, Time),
    /// An agent has completed one more call.
    Called(Task),
    /// A job has completed the stage with this number.
    Passed(OpId, usize),
    /// A job has ended; with the stage in which it failed.
    Ended(OpId, Option<usize>),
    /// The provider of an agent admitted a call at this time. No real program saves that, but a provider remembers it
    /// through the program's crash.
    Admitted(usize, Time),
}

impl sim_core::message::Record for Record {
    const KINDS: &'static [&'static str] = &["checkpoint"];

    fn kind(&self) -> usize {
        0
    }
}

/// The timers of the runner.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
#[non_exhaustive]
pub(crate) enum Timer {
    /// An attempt or a pause ends: the job, the stage and the seat of the agent.
    Agent(OpId, usize, usize),
    /// The stage of a job has used up its time.
    Budget(OpId, usize),
}

/// A job that has begun.
#[derive(Clone, Debug, Default)]
struct Progress {
    began: Time,
    stage: usize,
    /// By seat of the stage.
    workers: BTreeMap<usize, Worker>,
    /// How it ended, if it has.
    ending: Option<Notice>,
    /// Whether its client has asked this life of the runner.
    is_awaited: bool,
}

/// The runner.
#[derive(Clone, Debug)]
pub(crate) struct Pipeline {
    plan: Plan,
    stages: Vec<Stage>,
    /// The attempts of a call in a stage without retries of its own.
    attempts: u64,
    has_limits: bool,
    traffic: Traffic,
    jobs: BTreeMap<OpId, Progress>,
}

impl Protocol for Pipeline {
    const NAME: &'static str = "pipeline";
    const SUMMARY: &'static str =
        "one program takes jobs through stages of agents, with budgets and checkpoints";
    const TRAITS: Traits = Traits { most_nodes: 1, ..Traits::USUAL };
    type Problem = Job;
    type Config = Config;
    type Message = Infallible;
    type Timer = Timer;
    type Record = Record;
    type Monitor = NoInvariants;

    fn contract(_: &Config, _: Cluster) -> Contract {
        Contract {
            promise: Promise(vec![TERMINATION]),
            safety: Assumptions::CRASH_RECOVERY,
            liveness: Assumptions { faulty: 0, ..Assumptions::CRASH_RECOVERY },
        }
    }

    fn boot(disk: &[Stored<Record>], ctx: &mut Context<'_>) -> Self {
        let (plan, failures) = (ctx.load().clone(), ctx.groups().failures.clone());
        let providers = ctx.groups().providers.clone().in_effect(&failures);
        let mut runner = Self {
            stages: plan.stages(),
            attempts: failures.attempts_of_voter(),
            has_limits: providers.has_limits(),
            traffic: Traffic::new(providers, failures, ctx.seed())
                .with_tokens(plan.tokens().to_vec()),
            plan,
            jobs: BTreeMap::new(),
        };

        for stored in disk {
            if let Stored::Intact(record) = stored {
                runner.restore(*record);
            }
        }
        let open = runner.jobs.iter().filter(|(_, job)| job.ending.is_none());
        for job in Vec::from_iter(open.map(|(job, _)| *job)) {
            runner.begin_stage(job, ctx);
        }
        runner
    }

    fn on_request(&mut self, job: OpId, _: Start, ctx: &mut Context<'_>) {
        let is_new = !self.jobs.contains_key(&job);
        let progress = self.jobs.entry(job).or_default();
        progress.is_awaited = true;
        if let Some(ending) = progress.ending {
            ctx.answer(job, ending);
        } else if is_new {
            progress.began = ctx.elapsed();
            ctx.persist(Record::Started(job, progress.began));
            self.begin_stage(job, ctx);
        }
    }

    fn on_message(&mut self, _: NodeId, message: Infallible, _: &mut Context<'_>) {
        match message {}
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_>) {
        // Timers that fire during a pause wait in line, where the end of their stage cannot cancel them.
        let (Timer::Agent(job, stage, _) | Timer::Budget(job, stage)) = timer;
        if self.jobs[&job].stage != stage || self.jobs[&job].ending.is_some() {
            return;
        }

        match timer {
            Timer::Agent(_, _, seat) => {
                self.wake(Task::new(job, stage, seat), ctx);
                self.review_stage(job, ctx);
            }
            Timer::Budget(..) => self.end_stage(job, ctx),
        }
    }

    fn check_restart(&self, check: &mut RestartCheck<'_, Self>) {
        let restarted = check.restarted();
        for (job, progress) in &self.jobs {
            let after = restarted.jobs.get(job);
            check.same("start of a job", &Some(progress.began), &after.map(|it| it.began));
            if progress.ending.is_some() {
                check.same("end of a job", &progress.ending, &after.and_then(|it| it.ending));
            }
        }
    }

    fn monitor(_: &Config, _: Cluster) -> NoInvariants {
        NoInvariants
    }
}

impl Pipeline {
    fn progress(&mut self, job: OpId) -> &mut Progress {
        self.jobs.entry(job).or_default()
    }

    fn restore(&mut self, record: Record) {
        match record {
            Record::Started(job, at) => self.progress(job).began = at,
            Record::Called(Task { job, stage, seat, .. }) => {
                let job = self.progress(job);
                if job.stage == stage {
                    job.workers.entry(seat).or_default().calls += 1;
                }
            }
            Record::Passed(job, stage) => {
                let job = self.progress(job);
                (job.stage, job.workers) = (stage + 1, BTreeMap::new());
            }
            Record::Ended(job, failed) => {
                self.progress(job).ending = Some(Notice::Ended(job, failed));
            }
            Record::Admitted(agent, at) => _ = self.traffic.admit(agent, at),
        }
    }

    /// Begins the current stage of a job, or resumes it with its whole budget.
    fn begin_stage(&mut self, job: OpId, ctx: &mut Context<'_>) {
        let Progress { began, stage: number, .. } = self.jobs[&job];
        let Some(stage) = self.stages.get(number) else { return self.end_job(job, None, ctx) };
        let (seats, budget) = (stage.agents.len(), stage.budget);
        ctx.indicate(Notice::Began(job, number));

        let spent = ctx.elapsed().max(began).since(began);
        let left = ctx.config().deadline.map(|deadline| deadline.saturating_sub(spent));
        match budget.into_iter().chain(left).min() {
            Some(time) if time.is_zero() => return self.end_stage(job, ctx),
            Some(time) => ctx.set_timer(Timer::Budget(job, number), time),
            None => {}
        }

        for seat in 0..seats {
            self.begin_call(Task::new(job, number, seat), ctx);
        }
        self.review_stage(job, ctx);
    }

    /// The agents of a job's stage that have answered, and those that have given up.
    fn count(&self, job: OpId) -> [usize; 2] {
        let Progress { stage, workers, .. } = &self.jobs[&job];
        let answered = workers.values().filter(|it| it.has_answered(&self.stages[*stage])).count();
        [answered, workers.values().filter(|it| it.has_given_up).count()]
    }

    /// Ends the stage of a job if all its agents have ended, or too many have given up.
    fn review_stage(&mut self, job: OpId, ctx: &mut Context<'_>) {
        let (stage, [answered, given_up]) = (&self.stages[self.jobs[&job].stage], self.count(job));
        let left = stage.agents.len() - given_up;
        if answered == left || left < stage.needs {
            self.end_stage(job, ctx);
        }
    }

    fn end_stage(&mut self, job: OpId, ctx: &mut Context<'_>) {
        let (number, [answered, _]) = (self.jobs[&job].stage, self.count(job));
        ctx.cancel_timer(Timer::Budget(job, number));
        for seat in std::mem::take(&mut self.progress(job).workers).into_keys() {
            ctx.cancel_timer(Timer::Agent(job, number, seat));
        }
        if answered < self.stages[number].needs {
            return self.end_job(job, Some(number), ctx);
        }

        if ctx.config().checkpoint != Checkpoint::None {
            ctx.persist(Record::Passed(job, number));
        }
        self.progress(job).stage += 1;
        self.begin_stage(job, ctx);
    }

    fn end_job(&mut self, job: OpId, failed: Option<usize>, ctx: &mut Context<'_>) {
        let (ending, progress) = (Notice::Ended(job, failed), self.progress(job));
        progress.ending = Some(ending);
        if progress.is_awaited {
            ctx.answer(job, ending);
        } else {
            ctx.indicate(ending);
        }
        ctx.persist(Record::Ended(job, failed));
    }
}
