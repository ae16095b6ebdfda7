//! What a simulated operating system provides to a tree of traced processes, and what it asks of them.

use std::ffi::OsString;
use std::fs::File;
use std::path::PathBuf;
use std::sync::{Arc, Weak};

use crate::os::{At, Clock, Ending, Fd, Os, Result, Schedule};

/// A signal, with what its receiver learns of its cause.
#[derive(Clone, Copy, Default)]
pub struct Signal {
    /// Such as `SIGTERM`.
    pub number: i32,
    /// The thread that it is for; `None` if any may take it.
    pub thread: Option<u32>,
    /// One of the constants `SI_…` or `CLD_…`.
    pub code: i32,
    /// The process that has sent it or has ended, or the timer that has expired.
    pub sender: u32,
    /// The user of that process.
    pub user: u32,
    /// The status of a child, or the value of a timer.
    pub value: u64,
}

impl Signal {
    /// The one that tells of the end of a child.
    pub fn of_child(child: u32, user: u32, ending: Ending) -> Self {
        let (code, value) = match ending {
            Ending::Exit(status) => (libc::CLD_EXITED, status.into()),
            Ending::Signal(number) => (libc::CLD_KILLED, number as u64),
        };
        Self { number: libc::SIGCHLD, thread: None, code, sender: child, user, value }
    }
}

/// The real process that runs the current program of a simulated one.
pub trait RealProcess: Send + Sync {
    /// Its real number.
    fn id(&self) -> u32;
    /// The number of its threads.
    fn threads(&self) -> usize;
    /// The file that it executes, and the address of that file's entry point in its memory.
    fn executable(&self) -> Option<(File, usize)>;
    /// Gives it a signal, which it handles once it runs again.
    fn send(&self, signal: Signal);
    /// Whether it has said that it will not wait for its children.
    fn disowns_children(&self) -> bool;
}

/// The numbers of the processes to which one belongs.
#[derive(Clone, Copy, Default)]
pub struct Relatives {
    /// 1 if it has none on its machine.
    pub parent: u32,
    /// The leader of its group.
    pub group: u32,
    /// The leader of its session.
    pub session: u32,
}

/// What Linux has to execute for a call of `execve`.
pub struct Executable {
    /// The binary. For a script, that is its interpreter.
    pub path: PathBuf,
    /// A real copy, if it is on the node's own disk.
    pub copy: Option<File>,
    /// The name that the process gets.
    pub name: OsString,
    /// With those that `#!` adds.
    pub arguments: Vec<OsString>,
}

/// A segment of System V's shared memory.
#[derive(Clone, Copy)]
pub struct Segment {
    /// In bytes.
    pub size: u64,
    /// Its permissions.
    pub mode: u32,
    /// Its user and its group.
    pub owner: [u32; 2],
    /// How often the processes have mapped it.
    pub attachments: u64,
}

/// The calls that concern more than one process, or outlast a program.
pub trait Processes {
    /// Hears which real process runs the program of this one.
    fn set_real(&self, real: Weak<dyn RealProcess>);
    /// The real numbers of all processes of the node.
    fn real_ids(&self) -> Vec<u32>;
    /// Whether the node ends with this process.
    fn is_first_process(&self) -> bool;
    /// Whether the node has other processes that run.
    fn has_other_processes(&self) -> bool;
    /// Whether the test wants a call to fail.
    fn declines(&self, function: &str) -> bool;

    /// Whether later runs could go on from this process as it is now, and are meant to.
    fn wants_copy(&self) -> bool;
    /// Hears that such a copy has been made.
    fn note_copy(&self);

    /// Adds a copy of this process, whose first thread must be started next. Returns its view of the system.
    fn fork(&self) -> Result<Arc<dyn Os>>;
    /// Waits until a child has executed another program, or has ended.
    fn wait_for_exec(&self, child: u32);
    /// Finds what a path means as a program.
    fn find_executable(&self, at: At<'_>, arguments: Vec<OsString>) -> Result<Executable>;
    /// Hears that the process runs that now, with this thread as its first.
    fn execute(&self, executable: &Executable);
    /// Called by any thread. This one fails its waits from now on, and never resumes.
    fn retire(&self);
    /// Hears that a fault in its own code is about to end a process other than the first.
    fn note_crash(&self, signal: i32);

    /// Takes the status of a child that has ended. `which` and `options` are those of `wait4`, with `WNOWAIT`.
    fn wait_for_child(&self, which: i32, options: i32) -> Result<Option<Signal>>;
    /// Sends a signal to the processes that `which` means for `kill`.
    fn kill(&self, which: i32, signal: Signal) -> Result;
    /// Those of a process, or with 0 its own.
    fn relatives(&self, process: u32) -> Result<Relatives>;
    /// The call `setpgid`.
    fn set_group(&self, process: u32, group: u32) -> Result;
    /// The call `setsid`.
    fn start_session(&self) -> Result;
    /// Sets the signal that it gets when its parent ends.
    fn set_death_signal(&self, signal: i32);
    /// Sets whether it becomes the parent of its orphaned descendants.
    fn set_adopts_orphans(&self, adopts: bool);
    /// Replaces the permissions that new files lack, and returns the earlier ones.
    fn set_umask(&self, mask: u32) -> u32;

    /// Makes a timer that sends this signal, and returns its number.
    fn create_alarm(&self, clock: Clock, signal: Signal) -> u32;
    /// Returns its schedule, and replaces that if there is a new one. Without a number it is the timer of `alarm`.
    fn set_alarm(
        &self,
        id: Option<u32>,
        new: Option<Schedule>,
        is_absolute: bool,
    ) -> Result<Schedule>;
    /// Deletes it.
    fn remove_alarm(&self, id: u32) -> Result;

    /// Makes a `signalfd` for a set of signals, or gives another set to one that exists.
    fn signal_file(&self, fd: Option<Fd>, set: u64, flags: i32) -> Result<Fd>;
    /// Called by any thread. Hands a blocked signal to a `signalfd` of this process, and returns whether one covers it.
    fn hold(&self, signal: Signal) -> bool;
    /// Wakes the threads of other processes that may wait at the same word of shared memory, and returns their number.
    fn wake_shared(&self, address: usize) -> usize;

    /// The call `shmget`.
    fn find_segment(&self, key: i32, size: u64, flags: i32) -> Result<u32>;
    /// Describes the segment with this number.
    fn segment(&self, id: u32) -> Result<Segment>;
    /// Opens it as a file, which can be mapped.
    fn open_segment(&self, id: u32, flags: i32) -> Result<Fd>;
    /// Removes it. Its mappings stay.
    fn remove_segment(&self, id: u32) -> Result;
}
