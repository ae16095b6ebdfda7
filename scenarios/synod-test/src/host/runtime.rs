//! What runs the tasks of one process.

use std::time::Duration;

use super::machine::Machine;
use super::system::Client;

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
