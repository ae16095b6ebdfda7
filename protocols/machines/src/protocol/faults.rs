//! The faults that a machine outlives, and so carries out itself.

use sim_core::machine::Act;
use sim_core::machine::MachineFault;
use sim_core::protocol::Context;
use sim_core::rng::Random as _;

use super::{Hosted, RUNTIMES, Timer};
use crate::duties::Duty;
use crate::runtime::{Input, Runtime, Victim};
use crate::supervisor::{Cause, Injected};
use crate::system::System;

/// The timescales that a shutdown may take. With the default one, that is the time of `docker stop`.
pub(crate) const GRACE: u64 = 10;

/// `None` if the machine has no process.
fn with_runtime<T>(ctx: &Context<'_, Hosted>, action: impl FnOnce(&dyn Runtime) -> T) -> Option<T> {
    RUNTIMES.with_borrow(|all| Some(action(&**all.get(&ctx.me())?)))
}

impl Hosted {
    pub(super) fn set_fault(
        &mut self,
        fault: MachineFault,
        begins: bool,
        ctx: &mut Context<'_, Self>,
    ) {
        let machine = self.machine.clone();
        let pattern = machine.system().cluster.as_ref().and_then(|cluster| cluster.kill_process());
        match fault {
            MachineFault::Kill if let Some(pattern) = pattern => {
                if begins {
                    self.kill_one(&|title| pattern.is_match(title), ctx);
                }
            }
            MachineFault::Kill | MachineFault::Stop if begins => {
                self.kills += 1;
                machine.system().run().killed.insert(ctx.me());
                if fault == MachineFault::Kill || !self.ask_to_stop(ctx) {
                    self.end_process(ctx);
                }
            }
            MachineFault::Kill | MachineFault::Stop => {
                self.kills -= 1;
                if self.kills == 0 && self.is_stopping {
                    machine.system().run().killed.remove(ctx.me());
                    self.owe(
                        Duty::Run,
                        "has not ended since its SIGTERM; `grace` says when it is killed",
                        ctx,
                    );
                }
                self.restart(ctx);
            }
            MachineFault::Reset => {
                self.step(ctx, Input::Event(&mut || machine.lock().tcp.set_resetting(begins)));
            }
            MachineFault::DiskFull => machine.lock().disk.errors.full.set(begins),
            MachineFault::DiskFail => machine.lock().disk.errors.failing.set(begins),
            _ => unreachable!("the kernel has no other fault for a machine"),
        }
    }

    /// Runs the command of a fault. A machine ends with its first process, so nobody can log in without that.
    pub(super) fn operate_machine(&mut self, fault: u32, ctx: &mut Context<'_, Self>) {
        let system = System::current();
        let cluster = system.cluster.as_ref().expect("only a file has an operator");
        let (name, program) = cluster.order(fault, ctx.me());
        system.run().operated.begin(name, ctx.me());

        match RUNTIMES.with_borrow_mut(|all| Some(all.get_mut(&ctx.me())?.operate(name, program))) {
            Some(Ok(())) => {
                ctx.log(format!("begins the operator's `{name}`"));
                self.step(ctx, Input::Event(&mut || {}));
            }
            Some(Err(error)) => {
                let sentence = format!("cannot run the operator's `{name}`: {error}");
                self.supervise(Cause::Unsupported, &sentence, ctx);
            }
            None => {
                ctx.log(format!("does not run, so the operator leaves out `{name}`"));
                system.run().operated.end(name, ctx.me(), Err("found its machine down".to_owned()));
            }
        }
    }

    /// Returns whether it has a process that can hear that.
    fn ask_to_stop(&mut self, ctx: &mut Context<'_, Self>) -> bool {
        if self.is_stopping {
            return true;
        }
        if with_runtime(ctx, |runtime| runtime.ask_to_stop()) != Some(true) {
            return false;
        }

        self.is_stopping = true;
        ctx.tell(Act::Signalled("SIGTERM".to_owned()));
        let grace = ctx.config().grace.unwrap_or(self.machine.system().timescale() * GRACE);
        ctx.set_timer(Timer::Grace, grace);
        self.step(ctx, Input::Event(&mut || {}));
        true
    }

    pub(super) fn end_grace(&mut self, ctx: &mut Context<'_, Self>) {
        // A pause may have held back the timer, so that the end of the process came too late to cancel it.
        if self.is_stopping {
            ctx.tell(Act::Signalled(
                "SIGKILL, because it has not ended within its `grace`".to_owned(),
            ));
            self.end_process(ctx);
            self.restart(ctx);
        }
    }

    /// It is up to the program to replace that process. Only the first is left to the supervisor.
    fn kill_one(&mut self, is_meant: &dyn Fn(&str) -> bool, ctx: &mut Context<'_, Self>) {
        let choice = ctx.random().next_u64();
        let Some(victim) = with_runtime(ctx, |it| it.kill_one(is_meant, choice)).flatten() else {
            return ctx.log("has no process that matches `kill_process`".to_owned());
        };

        self.machine.system().run().has_killed_a_process = true;
        match victim {
            Victim::First => {
                ctx.tell(Act::Ends("its first process is killed".to_owned()));
                self.end_process(ctx);
                self.owe(Duty::Run, "has not started again", ctx);
                Self::restart_soon(ctx);
            }
            Victim::Other => {
                self.machine.inject(Injected::LostProcess);
                self.step(ctx, Input::Event(&mut || {}));
            }
        }
    }
}
