//! Makes lines of a story from the `tracing` events of closures.

use std::fmt::{Debug, Write as _};
use std::path::Path;
use std::sync::LazyLock;

use tracing_core::dispatcher::{DefaultGuard, set_default};
use tracing_core::span::{Attributes, Id, Record};
use tracing_core::{Dispatch, Event, Field, Interest, Level, Metadata, Subscriber};

use super::{listening, tell};
use sim_core::machine::Act;

/// Takes the events of this thread while the result lives.
pub fn subscribe() -> DefaultGuard {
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
            Act::Other(line)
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
