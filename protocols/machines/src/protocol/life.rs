//! How the process of a machine starts and ends.

use std::sync::Arc;

use sim_core::digest::Digest;
use sim_core::machine::Act;
use sim_core::protocol::Context;
use sim_core::rng::Random as _;
use sim_core::time::{Duration, Time};

use super::{Hosted, RUNTIMES, Timer, makes_operations, real, with_causes};
use crate::Program;
use crate::cluster::commands::{CANNOT_TELL, CommandEnd};
use crate::cluster::driver::Driver;
use crate::duties::Duty;
use crate::job::server::Server;
use crate::job::{JOB, first_with_same_start};
use crate::machine::Machine;
use crate::operations::calm_interval;
use crate::problem::Note;
use crate::runtime::{self, Idle, Input, Runtime};
use crate::supervisor::Cause;
use crate::system::{Node, START, System};

/// A process gets this part of the timescale to die of a panic that it has printed.
const PANICS_IN_A_TIMESCALE: u64 = 20;

/// Each program has so many starts that runs share, with different random numbers. One run in so many shares none.
const SHARED_STARTS: u64 = 3;
const COLD_RUNS: u64 = 16;

impl Hosted {
    pub(super) fn start_process(&mut self, ctx: &mut Context<'_, Self>) {
        // A client that is a command starts with each operation.
        if self.driver.as_ref().is_some_and(Driver::has_commands) {
            return;
        }

        let system = System::current();
        system.run().operated.restart(ctx.me());
        if system.run().done_once.contains(ctx.me()) {
            return;
        }
        if let Some(job) = system.job() {
            if job.service(ctx.me()).is_some() {
                return self.start(None, ctx);
            } else if ctx.me() == JOB && !Self::is_job_due(job, ctx) {
                return;
            }
            system.run().job.starts += u32::from(ctx.me() == JOB);
        }

        // The settings have only the latest deployment, but a machine keeps what earlier ones installed.
        system.run().deployed.entry(ctx.me()).or_default().extend(ctx.config().vars.clone());
        let deployed = &system.run().deployed[&ctx.me()].clone();
        match system.cluster.as_ref().filter(|_| !deployed.is_empty()) {
            Some(cluster) => {
                let upgrade = cluster.with_variables(deployed);
                let words = deployed.iter().map(|(name, value)| format!("vars.{name}={value}"));
                ctx.log(format!("starts with {}", Vec::from_iter(words).join(" ")));
                self.start(Some(upgrade.program_of(ctx.me())), ctx);
            }
            None => self.start(system.program_of(ctx.me()), ctx),
        }
    }

    /// Which of the starts that runs share this one is, if any. Only a first start finds the same time and disk in each run.
    fn shared_start(&self, ctx: &Context<'_, Self>) -> Option<u64> {
        let system = self.machine.system();
        if let Some(job) = system.job() {
            return (ctx.me() == JOB && job.keys.snapshot && system.run().job.starts == 1)
                .then(|| first_with_same_start(ctx.seed()));
        }

        let is_first = ctx.elapsed() == Time::ZERO
            && ctx.wall_clock() == START
            && self.machine.lock().disk.is_new();
        let runs_commands = self.driver.as_ref().is_some_and(Driver::has_commands);
        let is_cold = ctx.seed() % COLD_RUNS == COLD_RUNS - 1;
        (system.shares_starts && is_first && !runs_commands && !is_cold)
            .then(|| Digest::of(&(ctx.seed(), ctx.me())) % SHARED_STARTS)
    }

    /// Without a program, it runs a closure or a service.
    pub(super) fn start(&mut self, program: Option<&Program>, ctx: &mut Context<'_, Self>) {
        let (system, machine, id) = (System::current(), self.machine.clone(), ctx.me());
        machine.lock().inboxes.clear();
        machine.lock().uptime_at_start = real(ctx.elapsed().since(self.booted));
        self.now = ctx.elapsed();

        self.exit = None;
        system.run().killed.remove(id);
        if system.run().unsteady.contains_key(&id) {
            ctx.set_timer(Timer::Steady, system.timescale());
        }

        let tick = real(ctx.config().tick.max(Duration::from_millis(1)));
        let started: Result<Box<dyn Runtime>, String> =
            match (program, system.nodes.get(id.index())) {
                (Some(program), _) => runtime::execute(&machine, program, self.shared_start(ctx)),
                (None, Some(Node::Service)) => Ok(Box::new(Server::new(&machine))),
                (None, None) if !makes_operations(id) => Ok(Box::new(Idle)),
                (None, _) => runtime::boot(&machine, machine.life(), tick),
            };
        let runtime = match started {
            Ok(runtime) => runtime,
            Err(reason) => return self.supervise(Cause::Unsupported, &reason, ctx),
        };
        let earlier = RUNTIMES.with_borrow_mut(|all| all.insert(id, runtime));
        assert!(earlier.is_none(), "a machine has one process at a time");

        match system.nodes.get(id.index()) {
            Some(Node::Closure(main)) => {
                let main = Arc::clone(main);
                let start = move |_: &mut _| {
                    runtime::spawn(async move {
                        if let Err(error) = main(id.index()).await {
                            machine.end(
                                Cause::Error,
                                format!("returned an error: {}", with_causes(&*error)),
                            );
                        }
                    });
                };
                self.step(ctx, Input::Starter(Box::new(start)));
            }
            _ if program.is_some() => self.step(ctx, Input::Event(&mut || {})),
            // A closure of a client begins with its first operation.
            _ => {}
        }
    }

    pub(super) fn has_process(ctx: &Context<'_, Self>) -> bool {
        RUNTIMES.with_borrow(|all| all.contains_key(&ctx.me()))
    }

    pub(super) fn end_process(&mut self, ctx: &mut Context<'_, Self>) {
        let successor = self.machine.successor(ctx.random().next_u64());
        drop_runtime(&std::mem::replace(&mut self.machine, successor));
        ctx.cancel_timer(Timer::Restart);
        ctx.cancel_timer(Timer::Steady);
        if std::mem::take(&mut self.is_stopping) {
            ctx.cancel_timer(Timer::Grace);
        }
        self.step(ctx, Input::Event(&mut || {}));
    }

    /// Handles a process that has ended itself.
    pub(super) fn supervise(&mut self, cause: Cause, text: &str, ctx: &mut Context<'_, Self>) {
        if cause != Cause::Unsupported && self.driver.as_ref().is_some_and(Driver::has_commands) {
            let end = match (cause, self.machine.fate().status) {
                (Cause::Success, _) => CommandEnd::Success,
                (_, Some(CANNOT_TELL)) => CommandEnd::Unknown(text),
                _ => CommandEnd::Failure(text),
            };
            return self.end_command(end, ctx);
        }
        let first_line = text.lines().next().unwrap_or_default();
        if self.is_stopping && matches!(cause, Cause::Success | Cause::Error) {
            ctx.tell(Act::Ends(format!("it {first_line}")));
            self.end_process(ctx);
            return self.restart(ctx);
        }

        let system = System::current();
        if let Some(job) = system.job().filter(|_| ctx.me() == JOB && cause != Cause::Unsupported) {
            return self.end_job(job, cause, text, ctx);
        }
        if system.runs_once(ctx.me()) && cause != Cause::Unsupported {
            return self.end_single_command(cause, first_line, ctx);
        }
        let waited = self.machine.lock().tcp.time_without_answer();
        self.machine.give_up_after(waited);

        let has_supervisor = system.is_node(ctx.me());
        let sentence = format!("{} {text}", self.machine.label());
        let sentence = match self.driver {
            Some(_) if cause != Cause::Unsupported => {
                format!(
                    "{sentence}\nA client must run until its input ends, and answer an error with the type \"fail\" or \"info\"."
                )
            }
            _ => sentence,
        };
        if !has_supervisor || !self.machine.fate().excuses(cause) {
            return Self::fail_run(sentence, ctx);
        }

        ctx.tell(Act::Ends(format!("it {first_line}")));
        self.end_process(ctx);
        if cause == Cause::Success {
            self.exit = Some(sentence.clone());
            system.run().exits.insert(ctx.me(), ctx.elapsed());
            system.seen().first_exit.get_or_insert(sentence);
            return self.review_exit(ctx);
        }

        system.run().counts.restarts += 1;
        system.seen().first_restart.get_or_insert(sentence);
        self.owe(Duty::StayUp, &format!("does not stay up: it {first_line}"), ctx);
        Self::restart_soon(ctx);
    }

    /// Handles the end of a command that runs once. The servers that it needs may not be up yet, so a failure is repeated.
    fn end_single_command(&mut self, cause: Cause, end: &str, ctx: &mut Context<'_, Self>) {
        ctx.tell(Act::Ends(format!("it {end}")));
        self.end_process(ctx);

        let system = System::current();
        if cause == Cause::Success {
            system.run().done_once.insert(ctx.me());
            system.run().unsteady.remove(&ctx.me());
            return Duty::Run.fulfil(ctx.me(), ctx);
        }
        self.owe(Duty::Run, &format!("has never succeeded with its command: it {end}"), ctx);
        ctx.set_timer(Timer::Restart, calm_interval());
    }

    /// Handles a panic that a program has printed. It fails the run even if only one thread or one child ends by it.
    pub(super) fn note_panic(&mut self, line: &str, ctx: &mut Context<'_, Self>) {
        let system = System::current();
        // How a job or a command ends is its answer.
        let is_answer = system.job().is_some() && ctx.me() == JOB
            || system.runs_once(ctx.me())
            || self.driver.as_ref().is_some_and(Driver::has_commands);
        if is_answer || self.panic.is_some() || self.machine.fate().excuses(Cause::Panic) {
            return;
        }

        let sentence = format!("{} printed a panic: {line}", self.machine.label());
        // The rest of the run is still worth its checks.
        if system.known.iter().any(|text| sentence.contains(text)) {
            system.run().known_panic.get_or_insert(sentence);
        } else {
            self.panic = Some(sentence);
            // The end of the whole process would be the better account.
            let delay = system.timescale().as_nanos() / PANICS_IN_A_TIMESCALE;
            ctx.set_timer(Timer::Panic, Duration::from_nanos(delay));
        }
    }

    pub(super) fn fail_by_panic(&self, ctx: &mut Context<'_, Self>) {
        let sentence = self.panic.clone().expect("it has set this timer");
        if !self.machine.system().run().has_failed {
            Self::fail_run(sentence, ctx);
        }
    }

    pub(super) fn fail_run(sentence: String, ctx: &mut Context<'_, Self>) {
        let system = System::current();
        system.seen().first_failure.get_or_insert_with(|| sentence.clone());
        system.run().has_failed = true;
        ctx.indicate(Note::Failure(sentence));
    }

    pub(super) fn restart_soon(ctx: &mut Context<'_, Self>) {
        // With the default timescale, that is the delay of systemd.
        let delay = Duration::from_nanos(System::current().timescale().as_nanos() / 10);
        ctx.set_timer(Timer::Restart, delay);
    }

    /// A node that has exited with success owes a process, unless it is a job. Until the roles are
    /// known, that is one which has dialled others, and nobody it.
    pub(super) fn review_exit(&self, ctx: &mut Context<'_, Self>) {
        let Some(sentence) = &self.exit else { return };
        let run = self.machine.system().run();
        let is_job = match &ctx.config().may_exit {
            Some(jobs) => jobs.contains(&ctx.me().0),
            None => run.diallers.contains(ctx.me()) && !run.dialled.contains(ctx.me()),
        };
        drop(run);

        if !is_job {
            let value = if self.machine.system().cluster.is_some() {
                " = true".to_owned()
            } else {
                format!("=[{}]", ctx.me().0)
            };
            let why = format!("does not run: {sentence} (if it is a job, set may_exit{value})");
            self.owe(Duty::Run, &why, ctx);
        }
    }

    pub(super) fn owe(&self, duty: Duty, why: &str, ctx: &mut Context<'_, Self>) {
        let system = self.machine.system();
        if system.must_recover {
            let since = *system.run().unsteady.entry(ctx.me()).or_insert(ctx.elapsed());
            duty.owe(ctx.me(), since, format!("{} {why}", self.machine.label()), ctx);
        }
    }

    pub(super) fn become_steady(&self, ctx: &mut Context<'_, Self>) {
        // A pause may have held back the timer, so that the end of the process came too late to cancel it.
        if Self::has_process(ctx) && !self.machine.system().runs_once(ctx.me()) {
            self.machine.system().run().unsteady.remove(&ctx.me());
            Duty::Run.fulfil(ctx.me(), ctx);
            Duty::StayUp.fulfil(ctx.me(), ctx);
        }
    }

    pub(super) fn restart(&mut self, ctx: &mut Context<'_, Self>) {
        // A pause may have held back the timer, so that a kill came too late to cancel it.
        if self.kills == 0 && !Self::has_process(ctx) {
            let system = System::current();
            let run = system.run();
            // A job that has waited for its start, or has ended, does not start again.
            let is_again = match system.job() {
                Some(_) if ctx.me() == JOB => run.job.starts > 0 && run.job.end.is_none(),
                _ => !run.done_once.contains(ctx.me()),
            };
            drop(run);
            if is_again {
                ctx.log("starts again".to_owned());
            }
            self.start_process(ctx);
        }
    }
}

fn drop_runtime(machine: &Machine) {
    let id = machine.lock().id;
    let runtime = RUNTIMES.with_borrow_mut(|all| all.remove(&id));
    // After a real crash no destructor runs, so nobody looks at their failures.
    let label = format!(
        "After a crash or a run, a node's tasks are dropped. A thread must end when their channels close, but {}",
        machine.label()
    );
    // A program is killed without running again, so only a closure can block here.
    machine.system().watchdog.watch(&label, false, || machine.enter(|| drop(runtime)));
}

/// The power fails, or the run ends.
impl Drop for Hosted {
    fn drop(&mut self) {
        let id = self.machine.lock().id;
        let disk = self.machine.lock().disk.detach();
        if !self.is_wiped {
            self.machine.system().run().disks.insert(id, disk);
        }
        if self.machine.system().has_logs.load(std::sync::atomic::Ordering::Relaxed) {
            let ends = self.machine.lock().tcp.open_ends();
            self.machine.system().run().open_ends.insert(id, ends);
        }
        drop_runtime(&self.machine);
    }
}
