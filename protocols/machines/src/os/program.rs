//! What the tree of a program has beyond that of a closure, and the calls that only a program makes.

use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use synod_tracer::Error::Errno;
use synod_tracer::libc::*;
use synod_tracer::{At, Clock, Descriptors as _, Ending, Fd, Programs, Result};

use super::console::{Console, REPORTS};
use super::operator::OF_OPERATOR;
use super::paths::Entry;
use super::process::Process;
use super::threads::Thread;
use crate::disk::shown;
use crate::logs::tell;
use crate::machine::Output;
use crate::problem::{Note, Value};
use crate::supervisor::Cause;
use crate::{Line, Uncompared, lock};
use sim_core::machine::{Act, FileCall};

/// What the programs of a file may print in one run. All of it is kept.
const MOST_PRINTED_LINES: usize = 100_000;
const MOST_PRINTED_BYTES: usize = 32 << 20;

#[derive(Default)]
pub(super) struct Own {
    /// The user and the group as which it has started.
    pub(super) user: [u32; 2],
    pub(super) memory: u64,
    pub(super) most_processes: u32,
    pub(super) bound: Mutex<super::named::Bound>,
    pub(super) fifos: Mutex<super::fifos::Fifos>,
    pub(super) console: Mutex<Console>,
    /// That of the operator's commands, and their last line.
    pub(super) operator: Mutex<(Console, String)>,
    /// Whether a fault has asked it to shut down.
    pub(super) is_stopping: AtomicBool,
    /// Whether it runs only so that runs can share its start, and when it was last copied for that.
    pub(super) is_warming_up: bool,
    pub(super) copied_at: Mutex<Option<super::moment::Moment>>,
}

impl Thread {
    pub(super) fn is_of_program(&self) -> bool {
        self.tree.program.is_some()
    }

    pub(super) fn program(&self) -> &Own {
        self.tree.program.as_ref().expect("only a program makes this call")
    }

    /// Returns whether one of the lines is an event.
    pub(super) fn print(&self, stream: usize, bytes: &[u8]) -> bool {
        let (machine, system) = (self.machine(), self.machine().system());
        if system.cluster.is_some() && !self.has_room_for(bytes) {
            return false;
        }
        if stream == OF_OPERATOR {
            self.print_for_operator(bytes);
            return false;
        }

        let id = machine.lock().id;
        let is_of_client = stream == 0 && !system.is_node(id);
        let is_of_command = system.cluster.as_ref().is_some_and(|cluster| cluster.has_commands());
        let (mut console, mut has_event) = (lock(&self.program().console), false);
        for text in console.write(stream, bytes) {
            if stream == REPORTS {
                machine.lock().outputs.push(Output::Report(text));
            } else if is_of_client && (is_of_command || text.trim_start().starts_with('{')) {
                machine.lock().outputs.push(Output::Answer(text));
            } else {
                has_event |= system.cluster.as_ref().is_some_and(|it| it.signs.is_event(&text));
                let actor = Uncompared(crate::logs::actor());
                let note = Note::Record(Value::of(Line { node: id.index(), text, actor }));
                system.seen().recorded.insert(std::any::type_name::<Line>());
                machine.lock().outputs.push(Output::Note(note));
            }
        }
        machine.lock().outputs.extend(console.take_new_panic().map(Output::Panic));
        has_event
    }

    /// Counts output towards the limit of a run, and fails the run beyond that.
    fn has_room_for(&self, bytes: &[u8]) -> bool {
        let mut run = self.machine().system().run();
        let is_within =
            |[bytes, lines]: [usize; 2]| bytes <= MOST_PRINTED_BYTES && lines <= MOST_PRINTED_LINES;
        let had_room = is_within(run.output);
        run.output[0] += bytes.len();
        run.output[1] += bytes.iter().filter(|byte| **byte == b'\n').count();
        let has_room = is_within(run.output);
        drop(run);

        if had_room && !has_room {
            let sentence = format!(
                "floods its output: the programs of one run may print {MOST_PRINTED_LINES} lines and {} MiB. Let it log less",
                MOST_PRINTED_BYTES >> 20
            );
            self.give_up(&sentence);
        }
        has_room
    }

    /// Ends the run, and all later ones. It has met a limit that protects the real machine.
    fn give_up(&self, sentence: &str) {
        let (machine, quote) = (self.machine(), lock(&self.program().console).quote(false));
        let seed = machine.system().run().seed;
        let reason = format!("in the run with seed {seed}, {} {sentence}{quote}", machine.label());
        machine.system().seen().fatal.get_or_insert(reason);
        self.halt(Cause::Unsupported, sentence);
    }

    /// Ends the run if nobody waits for it any more. One step of a program can take many seconds.
    fn halt_if_cancelled(&self) -> bool {
        let is_cancelled = self.machine().system().run().is_cancelled();
        // The threads of a machine that has crashed wake up only to leave.
        if is_cancelled && !self.has_crashed() && !self.machine().has_ended() {
            self.halt(Cause::Unsupported, "was interrupted");
        }
        is_cancelled
    }

    /// Ends the whole tree at once, so that no further thread runs.
    pub(super) fn halt(&self, cause: Cause, sentence: &str) {
        for stream in 0..2 {
            self.print(stream, b"\n");
        }
        let console = lock(&self.program().console);
        let quote = match cause {
            Cause::Success => String::new(),
            _ => console.quote(cause == Cause::Panic),
        };
        self.machine().end(cause, format!("{sentence}{quote}"));
        self.tree.scheduler.is_halted.store(true, Relaxed);
    }

    /// Handles the end of the first process.
    fn end_node(&self, ending: Ending) {
        let is_of_panic = |status| lock(&self.program().console).is_of_panic(status);
        let is_stopping = self.program().is_stopping.load(Relaxed);
        if let Ending::Exit(status) = ending {
            self.machine().fate().status = Some(status);
        }
        let (cause, verb) = match ending {
            Ending::Exit(0) => (Cause::Success, ""),
            Ending::Exit(status) if is_of_panic(status) => (Cause::Panic, "panicked and "),
            Ending::Exit(_) => (Cause::Error, ""),
            Ending::Signal(SIGTERM) if is_stopping => (Cause::Error, ""),
            Ending::Signal(_) => (Cause::Panic, ""),
        };

        let is_other =
            |it: &&Arc<Process>| it.id != self.process.id && !it.inherited().is_of_operator;
        let others = match self.tree.running().iter().find(is_other) {
            Some(other) => format!(
                ", which kills process {} and any other; a server must stay in the foreground, and a script must `exec` it",
                other.name()
            ),
            None => String::new(),
        };
        self.halt(cause, &format!("{verb}{}{others}", in_words(ending)));
    }
}

impl Programs for Thread {
    fn resume(&self) -> Option<[Duration; 2]> {
        // Any loop of calls must let time pass.
        self.count_call();
        self.machine().system().work.count_call();
        self.unpaid.stops.fetch_add(1, Relaxed);
        self.is_interrupted.store(false, Relaxed);
        self.halt_if_cancelled();
        if self.has_crashed() || self.machine().has_ended() {
            return None;
        }
        Some([self.reading(Clock::Wall), self.reading(Clock::Monotonic)])
    }

    fn new_breakpoints(&self) -> Vec<usize> {
        self.due_breakpoints()
    }

    fn reach(&self, address: usize) {
        self.stall_at(address);
    }

    fn interrupt(&self) {
        self.is_interrupted.store(true, Relaxed);
        self.waker.wake_by_ref();
    }

    fn wait_for_wake(&self, address: usize, timeout: Option<Duration>) -> Result {
        self.queue_at(address, timeout.map(|time| self.with_slack(time)), || false)
    }

    fn terminate(&self, ending: Ending) {
        self.stop_if_given_up();
        if self.process.id == self.tree.first.id {
            self.end_node(ending);
        } else {
            self.end_child(ending);
        }
    }

    fn duplicate_as(&self, fd: Fd, new: Fd) -> Result {
        self.description(fd)?;
        if fd != new {
            self.discard(new);
            self.duplicate(fd, new).map_err(|_| Errno(EBADF))?;
        }
        Ok(())
    }

    fn change_directory(&self, at: At<'_>) -> Result {
        let key = self.key(at)?;
        if self.entry(&key)? != Entry::Directory {
            return Err(Errno(ENOTDIR));
        }
        self.process.inherited().directory = key;
        Ok(())
    }

    fn make_fifo(&self, at: At<'_>, mode: u32) -> Result {
        let (path, _) = self.create_special(at, mode)?;
        tell(|| Act::File(shown(&path), FileCall::Create(Some("pipe"))));
        Ok(())
    }

    fn identity(&self) -> [[u32; 3]; 2] {
        self.process.inherited().identity
    }

    fn set_identity(&self, identity: [[u32; 3]; 2]) {
        self.process.inherited().identity = identity;
    }

    fn memory(&self) -> u64 {
        self.program().memory
    }

    fn exhaust_memory(&self) {
        let key =
            if self.machine().system().cluster.is_some() { "memory" } else { "Program::memory" };
        let mebibytes = self.memory() >> 20;
        self.give_up(&format!("has used more than the {mebibytes} MiB of memory that its machine has; `{key}` sets that"));
    }

    fn limits_work(&self) -> bool {
        self.machine().system().cluster.is_some()
    }

    fn ends_after(&self, computed: Duration) -> bool {
        let Some(cluster) = &self.machine().system().cluster else { return false };
        if self.halt_if_cancelled() {
            return true;
        }
        let limit = cluster.work_limit();
        let is_over = crate::span(computed) >= limit;
        if is_over {
            self.give_up(&format!(
                "has computed for {limit} of processor time without a system call. Look for a loop that never waits; \
                 `work_limit` raises the limit"
            ));
        }
        is_over
    }

    fn note_missing(&self, feature: &'static str) {
        tell(|| Act::Other(format!("is told that Linux lacks {feature}, which is not simulated")));
        self.machine().system().seen().missing_features.insert(feature);
    }
}

pub(super) fn in_words(ending: Ending) -> String {
    match ending {
        Ending::Exit(status) => format!("exited with status {status}"),
        Ending::Signal(signal) => format!("died of {}", signal_name(signal)),
    }
}

fn signal_name(signal: i32) -> String {
    let name = match signal {
        SIGABRT => "SIGABRT",
        SIGBUS => "SIGBUS",
        SIGFPE => "SIGFPE",
        SIGHUP => "SIGHUP",
        SIGINT => "SIGINT",
        SIGQUIT => "SIGQUIT",
        SIGALRM => "SIGALRM",
        SIGILL => "SIGILL",
        SIGKILL => "SIGKILL",
        SIGPIPE => "SIGPIPE, since it wrote to a closed connection or pipe",
        SIGSEGV => "SIGSEGV (a stack overflow or an invalid address)",
        SIGSYS => "SIGSYS, since it made a system call of 32-bit code",
        SIGTERM => "SIGTERM",
        _ => return format!("signal {signal}"),
    };
    name.to_owned()
}
