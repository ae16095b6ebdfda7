//! Lines for the story of a failure, `tracing` events among them. Only the last replay pays for them.

#[cfg(feature = "closures")]
mod events;

use std::cell::OnceCell;
use std::sync::atomic::Ordering::Relaxed;

use sim_core::machine::{Act, Line};

#[cfg(feature = "closures")]
pub use self::events::subscribe;
use crate::job::JOB_HOST;
use crate::machine::{Machine, Output};

// Names the process of this thread, unless that is the first of its node. A process can change its name at any time.
thread_local!(static ACTOR: OnceCell<Box<dyn Fn() -> String>> = const { OnceCell::new() });

pub(crate) fn set_actor(name: impl Fn() -> String + 'static) {
    ACTOR.with(|actor| _ = actor.set(Box::new(name)));
}

/// The name of this thread's process, if lines are wanted and it is not the first of its node.
pub(crate) fn actor() -> Option<String> {
    let name = |actor: &OnceCell<Box<dyn Fn() -> String>>| {
        Some(actor.get().filter(|_| listening().is_some())?())
    };
    ACTOR.try_with(name).ok().flatten()
}

/// The pages of a database would fill a story.
pub(crate) const MOST_QUOTED_BYTES: usize = 200;

pub(crate) fn quoted(bytes: &[u8]) -> String {
    if bytes.len() > MOST_QUOTED_BYTES {
        format!("{} bytes", bytes.len())
    } else {
        format!("\"{}\"", bytes.escape_ascii())
    }
}

/// Lets the further runs of this thread make their lines.
pub fn enable() {
    crate::System::current().has_logs.store(true, Relaxed);
}

/// The machine of this thread, if its lines are wanted.
fn listening() -> Option<Machine> {
    Machine::try_current().filter(|machine| machine.system().has_logs.load(Relaxed))
}

/// Adds a line of the current node, if those are wanted.
pub fn tell(act: impl FnOnce() -> Act) {
    // The story of a job is told in its requests, and not in its bytes and files.
    let is_told =
        |machine: &Machine| machine.system().job().is_none() || machine.label() != JOB_HOST;
    if let Some(machine) = listening().filter(is_told) {
        let line = Line { act: act(), process: actor() };
        machine.lock().outputs.push(Output::Log(line));
    }
}
