//! What runs the tasks of one process.

use std::any::Any;
use std::io;
use std::time::Duration;

use crate::Program;
use crate::machine::Machine;
use crate::system::Client;

/// Starts tasks. It runs within the node's runtime, with the state of its client, which is not `Send`.
pub(crate) type Starter = Box<dyn FnOnce(&mut Option<Client>) + Send>;

/// Why a node takes a step.
pub(crate) enum Input<'a> {
    Starter(Starter),
    /// Changes the machine, which may wake tasks.
    Event(&'a mut dyn FnMut()),
    /// For the standard input of a client that is a program.
    Line(&'a str),
    /// Ends a program, and fails the run with these words and its last output.
    Halt(&'a str),
}

/// Dropping it is the end of its process.
pub(crate) trait Runtime {
    /// Moves the clock, gives the input, and runs until all tasks wait. Returns the time until the next step.
    fn step(&mut self, passed: Duration, input: Input<'_>) -> Option<Duration>;

    /// Whether a task has been woken since its last step.
    fn is_woken(&self) -> bool {
        false
    }

    /// Sends SIGTERM, which its next step handles. Returns false for a closure, which gets no signals.
    fn ask_to_stop(&self) -> bool {
        false
    }

    /// Adds a process for a command of the operator, which runs from its next step on.
    fn operate(&mut self, _name: &str, _program: &Program) -> io::Result<()> {
        unreachable!("only the machines of a file have an operator")
    }

    /// Kills one of the processes whose command lines are meant, in its next step. `choice` is a random number.
    fn kill_one(&self, _is_meant: &dyn Fn(&str) -> bool, _choice: u64) -> Option<Victim> {
        None
    }
}

/// The process that a kill has chosen.
#[derive(Clone, Copy)]
pub(crate) enum Victim {
    /// The node ends with it, which is left to the caller.
    First,
    Other,
}

/// That of the client which only sets the length of a run. It has no tasks.
pub(crate) struct Idle;

impl Runtime for Idle {
    fn step(&mut self, _: Duration, input: Input<'_>) -> Option<Duration> {
        if let Input::Event(event) = input {
            event();
        }
        None
    }
}

/// Starts the runtime of a closure. `_tick` is the resolution of timers, for one that cannot tell its next deadline.
pub(crate) fn boot(
    machine: &Machine,
    seed: u64,
    _tick: Duration,
) -> Result<Box<dyn Runtime>, String> {
    match crate::THREADED.filter(|_| machine.system().intercepts()) {
        Some(boot) => Ok(boot(machine, seed)),
        #[cfg(feature = "closures")]
        None => Ok(Box::new(crate::paused::Paused::new(seed, _tick))),
        #[cfg(not(feature = "closures"))]
        None => Err("is a closure, which only a test with `synod-test` can run".to_owned()),
    }
}

/// Starts a task within a [`Starter`].
pub(crate) fn spawn(_task: impl Future<Output = ()> + 'static) {
    #[cfg(feature = "closures")]
    tokio::task::spawn_local(_task);
}

type Launch = fn(&Machine, &Program) -> io::Result<Box<dyn Runtime>>;

/// How a run shares the boot of its cluster.
#[derive(Clone, Copy)]
pub(crate) struct Sharing {
    /// The same for runs that probably boot alike.
    pub(crate) key: u64,
    /// Whether it keeps its own boot if it finds none.
    pub(crate) records: bool,
}

/// What runs real programs.
pub(crate) struct Tracer {
    /// Tries whether one can be launched.
    pub(crate) check: fn(&Program) -> io::Result<()>,
    pub(crate) boot: Launch,
    /// The same from one of the starts that runs share.
    pub(crate) boot_warm: fn(&Machine, &Program, u64) -> io::Result<Box<dyn Runtime>>,
    pub(crate) share_boot: fn(Sharing, &mut dyn FnMut()) -> bool,
    pub(crate) end_boot: fn(),
    pub(crate) kill_all: fn(),
    /// Makes the stops of programs cheap, until its result is dropped.
    pub(crate) share_traps: fn() -> Box<dyn Any>,
}

const TRACER: Option<Tracer> = cfg_select! {
    all(
        target_os = "linux",
        target_env = "gnu",
        target_arch = "x86_64",
        not(target_feature = "crt-static")
    ) => Some(crate::os::traced::TRACER),
    _ => None,
};

/// An error follows the name of the node.
fn trace<T>(program: &Program, action: impl FnOnce(Tracer) -> io::Result<T>) -> Result<T, String> {
    let tracer = TRACER.ok_or_else(|| {
        io::Error::other("real programs run only on Linux for x86-64, in a build with glibc")
    });
    tracer
        .and_then(action)
        .map_err(|error| format!("cannot run `{}`: {error}", program.path.display()))
}

/// Tries whether a program can be launched.
///
/// # Errors
/// Why it cannot, in words that follow the name of its node.
pub fn check(program: &Program) -> Result<(), String> {
    trace(program, |tracer| (tracer.check)(program))
}

/// With a `variant`, it goes on from that start, which other runs share.
pub(crate) fn execute(
    machine: &Machine,
    program: &Program,
    variant: Option<u64>,
) -> Result<Box<dyn Runtime>, String> {
    if machine.system().seen().fatal.is_some() {
        return Err("is not started again".to_owned());
    }

    trace(program, |tracer| match variant {
        Some(variant) => (tracer.boot_warm)(machine, program, variant),
        None => (tracer.boot)(machine, program),
    })
}

/// Makes a run, perhaps several times, of which the last counts. Returns whether that has gone on from an earlier boot.
pub(crate) fn share_boot(sharing: Option<Sharing>, run: &mut dyn FnMut()) -> bool {
    match TRACER.zip(sharing) {
        Some((tracer, sharing)) => (tracer.share_boot)(sharing, run),
        None => {
            run();
            false
        }
    }
}

/// Marks the moment from which runs with the same boot may differ.
pub(crate) fn end_boot() {
    if let Some(tracer) = TRACER {
        (tracer.end_boot)();
    }
}

/// Ends the programs of a search that no longer answers.
pub fn kill_programs() {
    if let Some(tracer) = TRACER {
        (tracer.kill_all)();
    }
}

/// Makes a run whose nodes are all programs. That is faster, but no code of a user may run meanwhile, since a process that
/// it starts would crash.
pub(crate) fn without_closures<T>(run: impl FnOnce() -> T) -> T {
    let _traps = TRACER.map(|tracer| (tracer.share_traps)());
    run()
}
