//! What runs the tasks of one process.

use std::io;
use std::time::Duration;

use super::machine::Machine;
use super::system::Client;
use crate::Program;

/// Starts tasks. It runs within the node's runtime, with the state of its client, which is not `Send`.
pub(super) type Job = Box<dyn FnOnce(&mut Option<Client>) + Send>;

/// Why a node takes a step.
pub(super) enum Input<'a> {
    Job(Job),
    /// Changes the machine, which may wake tasks.
    Event(&'a mut dyn FnMut()),
}

/// Dropping it is the end of its process.
pub(super) trait Runtime {
    /// Moves the clock, gives the input, and runs until all tasks wait. Returns the time until the next step.
    fn step(&mut self, passed: Duration, input: Input<'_>) -> Option<Duration>;

    /// Whether a task has been woken since its last step.
    fn is_woken(&self) -> bool {
        false
    }
}

/// `tick` is the resolution of timers, for a runtime that cannot tell its next deadline.
pub(super) fn boot(machine: &Machine, seed: u64, tick: Duration) -> Box<dyn Runtime> {
    match super::THREADED.filter(|_| machine.system().intercepts()) {
        Some(boot) => boot(machine, seed),
        None => Box::new(super::paused::Paused::new(seed, tick)),
    }
}

/// What runs real programs.
pub(super) struct Tracer {
    /// Tries whether one can be launched.
    pub(super) check: fn(&Program) -> io::Result<()>,
    pub(super) boot: fn(&Machine, &Program) -> io::Result<Box<dyn Runtime>>,
    pub(super) kill_all: fn(),
}

const TRACER: Option<Tracer> = cfg_select! {
    all(
        target_os = "linux",
        target_env = "gnu",
        target_arch = "x86_64",
        not(target_feature = "crt-static")
    ) => Some(super::os::traced::TRACER),
    _ => None,
};

/// An error follows the name of the node.
fn trace<T>(program: &Program, action: impl FnOnce(Tracer) -> io::Result<T>) -> Result<T, String> {
    let tracer = TRACER.ok_or_else(|| {
        io::Error::other("programs need a test that is built for Linux on x86-64, with glibc")
    });
    tracer
        .and_then(action)
        .map_err(|error| format!("cannot run `{}`: {error}", program.path.display()))
}

pub(crate) fn check(program: &Program) -> Result<(), String> {
    trace(program, |tracer| (tracer.check)(program))
}

pub(super) fn execute(machine: &Machine, program: &Program) -> Result<Box<dyn Runtime>, String> {
    if machine.system().seen().fatal.is_some() {
        return Err("is not started again".to_owned());
    }
    trace(program, |tracer| (tracer.boot)(machine, program))
}

/// Ends the programs of a search that no longer answers.
pub(crate) fn kill_programs() {
    if let Some(tracer) = TRACER {
        (tracer.kill_all)();
    }
}
