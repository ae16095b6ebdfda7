//! What the process of a program has beyond that of a closure, and the calls that only a program makes.

use std::path::PathBuf;
use std::sync::Mutex;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use synod_tracer::Error::Errno;
use synod_tracer::libc::*;
use synod_tracer::{At, Clock, Descriptors as _, Ending, Fd, Programs, Result};

use super::console::Console;
use super::futex::Futexes;
use super::paths::Entry;
use super::threads::Thread;
use crate::lock;
use crate::supervisor::Cause;
use crate::{Line, record};

#[derive(Default)]
pub(super) struct Own {
    pub(super) executable: PathBuf,
    /// The number of the real process.
    pub(super) real_id: u32,
    /// The user and the group as which it has started, and the numbers that it has now.
    pub(super) user: [u32; 2],
    pub(super) identity: Mutex<[[u32; 3]; 2]>,
    pub(super) memory: u64,
    /// Its working directory, as a name on its disk.
    pub(super) directory: Mutex<PathBuf>,
    pub(super) bound: Mutex<super::named::Bound>,
    pub(super) futexes: Mutex<Futexes>,
    pub(super) console: Mutex<Console>,
}

impl Thread {
    pub(super) fn is_of_program(&self) -> bool {
        self.process.program.is_some()
    }

    pub(super) fn program(&self) -> &Own {
        self.process.program.as_ref().expect("only a program makes this call")
    }

    pub(super) fn print(&self, stream: usize, bytes: &[u8]) {
        let node = self.machine().lock().id.index();
        let mut console = lock(&self.program().console);
        for text in console.write(stream, bytes) {
            record(Line { node, text });
        }
        if let Some(line) = &console.first_panic {
            let first = &mut self.machine().system().seen().first_printed_panic;
            first.get_or_insert_with(|| format!("n{node}: {line}"));
        }
    }

    /// Ends the process at once, so that no further thread runs.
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
        self.process.scheduler.is_halted.store(true, Relaxed);
    }
}

impl Programs for Thread {
    fn resume(&self) -> Option<[Duration; 2]> {
        // Any loop of calls must let time pass.
        self.count_call();
        self.machine().system().work.count_call();
        self.is_interrupted.store(false, Relaxed);
        if self.has_crashed() || self.machine().has_ended() {
            return None;
        }
        Some([self.reading(Clock::Wall), self.reading(Clock::Monotonic)])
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
        let is_of_panic = |status| lock(&self.program().console).is_of_panic(status);
        match ending {
            Ending::Exit(0) => self.halt(Cause::Success, "exited with status 0"),
            Ending::Exit(status) if is_of_panic(status) => {
                self.halt(Cause::Panic, &format!("panicked and exited with status {status}"));
            }
            Ending::Exit(status) => {
                self.halt(Cause::Error, &format!("exited with status {status}"));
            }
            Ending::Signal(signal) => {
                self.halt(Cause::Panic, &format!("died of {}", signal_name(signal)));
            }
        }
    }

    fn duplicate_as(&self, fd: Fd, new: Fd) -> Result {
        self.description(fd)?;
        if fd != new {
            lock(&self.process.descriptors).remove(new);
            self.duplicate(fd, new).map_err(|_| Errno(EBADF))?;
        }
        Ok(())
    }

    fn change_directory(&self, at: At<'_>) -> Result {
        let key = self.key(at)?;
        if self.entry(&key)? != Entry::Directory {
            return Err(Errno(ENOTDIR));
        }
        *lock(&self.program().directory) = key;
        Ok(())
    }

    fn identity(&self) -> [[u32; 3]; 2] {
        *lock(&self.program().identity)
    }

    fn set_identity(&self, identity: [[u32; 3]; 2]) {
        *lock(&self.program().identity) = identity;
    }

    fn memory(&self) -> u64 {
        self.program().memory
    }

    fn exhaust_memory(&self) {
        let sentence = format!(
            "has used more than the {} MiB of memory that its machine has; `Program::memory` sets that",
            self.memory() >> 20
        );
        let (machine, quote) = (self.machine(), lock(&self.program().console).quote(false));
        let seed = machine.system().run().seed;
        let reason = format!("in the run with seed {seed}, {} {sentence}{quote}", machine.label());
        machine.system().seen().fatal.get_or_insert(reason);
        self.halt(Cause::Unsupported, &sentence);
    }

    fn note_missing(&self, feature: &'static str) {
        self.machine().system().seen().missing_features.insert(feature);
    }
}

fn signal_name(signal: i32) -> String {
    let name = match signal {
        SIGABRT => "SIGABRT",
        SIGBUS => "SIGBUS",
        SIGFPE => "SIGFPE",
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
