//! The calls that start a thread or a process.
//!
//! Each new process is a real child of the tracer, so no program gets a real `SIGCHLD`. Linux is not told of a `vfork`,
//! since the parent must wait in the simulation.

use libc::*;

use super::child::Child;
use super::process::Process;
use super::thread::Thread;
use super::tracee::Tracee;
use super::{launch, lock};
use crate::argument::{Argument, registers};
use crate::os::Error::{Errno, Refused};
use crate::os::Result;
use crate::tape;

/// The flags of `clone` that a new process may have. The lowest byte is the signal for its parent.
const OF_PROCESS: c_int = CLONE_VM
    | CLONE_VFORK
    | CLONE_SETTLS
    | CLONE_PARENT_SETTID
    | CLONE_CHILD_SETTID
    | CLONE_CHILD_CLEARTID
    | CSIGNAL;

const NAMESPACES: c_int = CLONE_NEWNS
    | CLONE_NEWCGROUP
    | CLONE_NEWUTS
    | CLONE_NEWIPC
    | CLONE_NEWUSER
    | CLONE_NEWPID
    | CLONE_NEWNET;

impl Thread {
    /// The call `clone`.
    pub(crate) fn start(&self, arguments: [Argument; 6]) -> Result<usize> {
        let flags = arguments[0].int();
        if flags & CLONE_THREAD != 0 && flags & (CLONE_UNTRACED | CLONE_VFORK) == 0 {
            self.start_thread(arguments)
        } else if flags & NAMESPACES != 0 {
            // So answers a container.
            Err(Errno(EPERM))
        } else if flags & !OF_PROCESS == 0 {
            self.start_process(arguments)
        } else {
            Err(Refused(format!("whose flags {flags:#x} are not simulated")))
        }
    }

    /// The calls `fork` and `vfork`, as `clone` with these flags.
    pub(crate) fn fork(&self, flags: c_int) -> Result<usize> {
        self.start_process(registers(&[flags as usize]).map(|value| self.tracee.at(value)))
    }

    fn start_thread(&self, arguments: [Argument; 6]) -> Result<usize> {
        let real_id = self.tracee.call(SYS_clone, &arguments.map(|it| it.0))?;
        let mut tracee = Tracee::new(self.tracee.process, tape::alias(real_id as pid_t))?;
        tracee.registers.rip = self.tracee.registers.rip;
        tracee.store();

        let [parent_word, child_word, join_word] = words(arguments);
        Self::spawn(&*self.os, &self.process, tracee, &[parent_word, child_word], [join_word, 0])
    }

    fn start_process(&self, arguments: [Argument; 6]) -> Result<usize> {
        let os = self.os.fork()?;
        let no_room =
            |_| Refused("but the real machine has no room for another process".to_owned());
        let [flags, stack, _, _, locals, _] = arguments.map(|it| it.0);
        let (child, tracee) =
            copy_process(&self.tracee, [flags, stack, locals]).map_err(no_room)?;

        let signals = lock(&self.process.signals).of_child();
        let replaced = self.process.replaced.clone();
        let process = Process::new(&self.process.tree, child, signals, replaced, &*os);
        let [parent_word, child_word, join_word] = words(arguments);
        let id =
            Self::spawn(&*os, &process, tracee, &[child_word], [join_word, 0]).map_err(no_room)?;
        drop(process);
        _ = self.tracee.write(parent_word, &[id as u32]);

        if arguments[0].int() & CLONE_VFORK == 0 {
            self.os.yield_now();
        } else {
            self.os.wait_for_exec(id as u32);
        }
        Ok(id)
    }
}

/// Makes the real process, and leaves it where the call returns.
pub(super) fn copy_process(
    original: &Tracee,
    [flags, stack, locals]: [usize; 3],
) -> Result<(Child, Tracee)> {
    let real_flags = flags as c_int & (CLONE_VM | CLONE_SETTLS) | CLONE_PARENT;
    let id = original.call(SYS_clone, &[real_flags as usize, stack, 0, 0, locals])?;
    let child = Child::new(id as pid_t);
    if real_flags & CLONE_VM != 0 {
        child.use_memory_of_parent();
    }
    let mut tracee = Tracee::new(child.id(), child.id())?;

    // A wait for its threads names its group. Timers are not inherited.
    tracee.call(SYS_setsid, &[])?;
    launch::start_ticks(&tracee)?;

    let user_regs_struct { rsp, fs_base, .. } = tracee.registers;
    tracee.registers = user_regs_struct { rax: 0, rsp, fs_base, ..original.registers };
    tracee.store();
    Ok((child, tracee))
}

/// Where the parent and the child want the new number, and the word that its end clears. Each is 0 if it is not wanted.
fn words([flags, _, parent_word, child_word, ..]: [Argument; 6]) -> [usize; 3] {
    [
        (CLONE_PARENT_SETTID, parent_word),
        (CLONE_CHILD_SETTID, child_word),
        (CLONE_CHILD_CLEARTID, child_word),
    ]
    .map(|(flag, word)| if flags.int() & flag == 0 { 0 } else { word.0 })
}
