//! Lines for the story of a failure, `tracing` events among them. Only the last replay pays for them.

use std::fmt::{Debug, Write as _};
use std::path::Path;
use std::sync::LazyLock;
use std::sync::atomic::Ordering::Relaxed;

use tracing_core::dispatcher::{DefaultGuard, set_default};
use tracing_core::span::{Attributes, Id, Record};
use tracing_core::{Dispatch, Event, Field, Interest, Level, Metadata, Subscriber};

use super::machine::{Machine, Output};
pub(crate) use sim_core::machine::words::{BEGINS, LOSES, READS, WRITES};

/// The pages of a database would fill a story.
pub(super) const MOST_QUOTED_BYTES: usize = 200;

pub(super) fn quoted(bytes: &[u8]) -> String {
    if bytes.len() > MOST_QUOTED_BYTES {
        format!("{} bytes", bytes.len())
    } else {
        format!("\"{}\"", bytes.escape_ascii())
    }
}

pub(crate) fn enable() {
    super::System::current().has_logs.store(true, Relaxed);
}

/// The machine of this thread, if its lines are wanted.
fn listening() -> Option<Machine> {
    Machine::try_current().filter(|machine| machine.system().has_logs.load(Relaxed))
}

pub(crate) fn tell(line: impl FnOnce() -> String) {
    if let Some(machine) = listening() {
        let line = line();
        machine.lock().outputs.push(Output::Log(line));
    }
}

/// Takes the events of this thread while the result lives.
pub(crate) fn subscribe() -> DefaultGuard {
    // With a single dispatcher, `tracing` would let a thread without any disable a call site for all.
    static DISPATCHERS: LazyLock<[Dispatch; 2]> =
        LazyLock::new(|| [Story, Story].map(Dispatch::new));
    set_default(&DISPATCHERS[0])
}

struct Story;

impl Subscriber for Story {
    fn register_callsite(&self, _: &'static Metadata<'static>) -> Interest {
        Interest::sometimes()
    }

    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        // Cargo names the files of the workspace by relative paths, and those of dependencies by absolute ones.
        let is_own = || metadata.file().is_some_and(|file| Path::new(file).is_relative());
        metadata.is_event()
            && listening().is_some()
            && (*metadata.level() <= Level::WARN || is_own())
    }

    fn event(&self, event: &Event<'_>) {
        tell(|| {
            let mut line = event.metadata().level().to_string();
            event.record(&mut |field: &Field, value: &dyn Debug| {
                let _ = match field.name() {
                    "message" => write!(line, " {value:?}"),
                    name => write!(line, " {name}={value:?}"),
                };
            });
            line
        });
    }

    fn new_span(&self, _: &Attributes<'_>) -> Id {
        Id::from_u64(1)
    }

    fn record(&self, _: &Id, _: &Record<'_>) {}
    fn record_follows_from(&self, _: &Id, _: &Id) {}
    fn enter(&self, _: &Id) {}
    fn exit(&self, _: &Id) {}
}
