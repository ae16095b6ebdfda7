//! One agent in a stage: its model calls, their retries, and the tools between them.

use sim_core::providers::{Attempt, Call};
use sim_core::rng::Random as _;
use sim_core::time::Duration;

use super::{Checkpoint, Context, Pipeline, Record, Timer};
use crate::problem::job::{Notice, Stage, Task};

#[derive(Clone, Debug, Default)]
pub(super) struct Worker {
    /// The calls that it has completed.
    pub(super) calls: usize,
    pub(super) has_given_up: bool,
    /// The call that it is making, and its attempts so far.
    call: Option<(Call, u64)>,
    /// The attempt that is under way; `None` in a pause.
    attempt: Option<Attempt>,
}

impl Worker {
    /// It calls its model before each tool, and once more for its answer.
    pub(super) const fn has_answered(&self, stage: &Stage) -> bool {
        self.calls > stage.tools.len()
    }
}

impl Pipeline {
    fn worker(&mut self, task: Task) -> &mut Worker {
        self.progress(task.job).workers.entry(task.seat).or_default()
    }

    /// Begins the next call of an agent, unless it has answered.
    pub(super) fn begin_call(&mut self, task: Task, ctx: &mut Context<'_>) {
        let (calls, stage) = (self.worker(task).calls, &self.stages[task.stage]);
        if calls > stage.tools.len() {
            return;
        }
        // A call that is repeated after a crash has a fate of its own.
        let (agent, number) = (stage.agents[task.seat], ctx.random().next_u64());
        let call = self.traffic.call(agent, number, &self.plan.thinking(agent));
        self.worker(task).call = Some((call, 0));
        self.attempt(task, ctx);
    }

    fn attempt(&mut self, task: Task, ctx: &mut Context<'_>) {
        let now = ctx.elapsed();
        let (mut call, attempts) = self.worker(task).call.take().expect("a call has begun");
        let attempt = self.traffic.attempt(&mut call, now);
        if !attempt.is_refused {
            ctx.indicate(Notice::Charged(task));
            if self.has_limits {
                ctx.persist(Record::Admitted(self.stages[task.stage].agents[task.seat], now));
            }
        }

        let worker = self.worker(task);
        (worker.call, worker.attempt) = (Some((call, attempts + 1)), Some(attempt));
        ctx.set_timer(Timer::Agent(task.job, task.stage, task.seat), attempt.ends.since(now));
    }

    /// Goes on after an attempt or a pause.
    pub(super) fn wake(&mut self, task: Task, ctx: &mut Context<'_>) {
        let Some(Attempt { ends, retry, .. }) = self.worker(task).attempt.take() else {
            return self.attempt(task, ctx);
        };
        let Some(retry) = retry else { return self.complete_call(task, ctx) };

        let most = self.stages[task.stage].retries.map_or(self.attempts, |it| u64::from(it) + 1);
        let worker = self.worker(task);
        worker.has_given_up = worker.call.as_ref().is_some_and(|(_, attempts)| *attempts >= most);
        if worker.has_given_up {
            ctx.indicate(Notice::Failed(task, Duration::ZERO));
        } else {
            ctx.indicate(Notice::Failed(task, retry.since(ends)));
            ctx.set_timer(Timer::Agent(task.job, task.stage, task.seat), retry.since(ends));
        }
    }

    fn complete_call(&mut self, task: Task, ctx: &mut Context<'_>) {
        let tool = self.worker(task).calls;
        if tool < self.stages[task.stage].tools.len() {
            ctx.indicate(Notice::Effect(task, tool));
        }
        if ctx.config().checkpoint == Checkpoint::Call {
            ctx.persist(Record::Called(task));
        }
        self.worker(task).calls += 1;
        self.begin_call(task, ctx);
    }
}
