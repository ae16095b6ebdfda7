//! The lines that the programs of a file read and write: operations, answers and assertions.

use sim_core::protocol::Context;
use sim_core::time::Time;

use super::{Hosted, Timer};
use crate::cluster::assertions::Line;
use crate::cluster::commands::CommandEnd;
use crate::cluster::driver::Order;
use crate::problem::Note;
use crate::runtime::Input;
use crate::supervisor::Cause;

impl Hosted {
    /// Gives a client its next operation, if it has none.
    pub(super) fn feed(&mut self, ctx: &mut Context<'_, Self>) {
        match self.driver.as_mut().and_then(|driver| driver.next_order(ctx)) {
            Some(Order::Line(line)) => self.step(ctx, Input::Line(&line)),
            Some(Order::Command(program)) => self.start(Some(&program), ctx),
            None => {}
        }
    }

    /// Takes the answer of a command that has ended.
    pub(super) fn end_command(&mut self, end: CommandEnd<'_>, ctx: &mut Context<'_, Self>) {
        self.end_process(ctx);
        match self.driver.as_mut().expect("only a client has commands").take_exit(end, ctx) {
            Ok(Some(result)) => self.end_operation(result, ctx),
            Ok(None) => {}
            Err(sentence) => self.supervise(Cause::Unsupported, &sentence, ctx),
        }
    }

    pub(super) fn drive(&mut self, timer: Timer, ctx: &mut Context<'_, Self>) {
        let driver = self.driver.as_mut().expect("only a driver sets these timers");
        match timer {
            Timer::Setup => driver.add_setup(),
            Timer::LastRound => driver.continue_last_round(&mut self.operations, ctx),
            Timer::Answer if driver.has_commands() && Self::has_process(ctx) => {
                let time = self.machine.system().timescale();
                let failure = format!("was killed after the `timescale` of {time}");
                self.end_command(CommandEnd::Unknown(&failure), ctx);
            }
            Timer::Answer if !driver.has_commands() => {
                if let Some(sentence) = driver.silence() {
                    self.step(ctx, Input::Halt(&sentence));
                }
            }
            _ => {}
        }
        self.feed(ctx);
    }

    pub(super) fn take_answer(&mut self, line: &str, ctx: &mut Context<'_, Self>) {
        match self.driver.as_mut().expect("only a client answers").take_answer(line, ctx) {
            Ok(Some(result)) => self.end_operation(result, ctx),
            Ok(None) => {}
            Err(sentence) => self.machine.fail(sentence),
        }
    }

    pub(super) fn take_report(&self, line: &str, ctx: &mut Context<'_, Self>) {
        let (system, host) = (self.machine.system(), self.machine.label());
        let mut run = system.run();
        match run.assertions.read(line) {
            Ok(Line::Violation(message, rest)) => {
                ctx.indicate(Note::Assertion(format!("{message:?} {rest}, in {host}")));
            }
            Ok(Line::Ready) => {
                let is_late = ctx.elapsed() > Time::ZERO + system.start_up.unwrap_or_default();
                if is_late && !run.has_faults {
                    let seconds = ctx.elapsed().as_millis_f64() / 1e3;
                    run.assertions.late.get_or_insert(format!("{host} said so at {seconds:.4} s"));
                }
            }
            Ok(Line::Event(words)) => ctx.log(words),
            Ok(Line::Nothing) => {}
            Err(sentence) => self.machine.fail(sentence),
        }
    }
}
