//! The processes of a program: how they start, end and wait for each other.

use std::ffi::OsString;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Weak};
use std::task::Poll;

use synod_tracer::Error::Errno;
use synod_tracer::libc::*;
use synod_tracer::{
    At, Clock, Ending, Executable, Fd, Os, Processes, RealProcess, Relatives, Result, Schedule,
    Segment, Signal,
};

use super::process::{INIT, Process};
use super::program::in_words;
use super::threads::Thread;
use super::tree::Tree;
use crate::lock;
use crate::logs::tell;
use crate::machine::{wait, wake};
use crate::supervisor::Cause;
use sim_core::machine::Act;

impl Tree {
    /// Tells the parent of a zombie, and removes that if nobody will wait for it.
    fn report(&self, zombie: &Process) {
        let parent = self.find(zombie.relatives().parent).and_then(|parent| parent.real());
        if parent.as_ref().is_none_or(|parent| parent.disowns_children()) {
            lock(&self.processes).remove(&zombie.id);
        }
        if let Some((parent, signal)) = parent.zip(zombie.last_signal()) {
            parent.send(signal);
        }
    }

    /// The process that gets the children of one that has ended.
    fn heir_of(&self, process: &Process) -> u32 {
        let parent_of = |process: &Process| self.find(process.relatives().parent);
        let mut ancestors = std::iter::successors(parent_of(process), |it| parent_of(it));
        ancestors.find(|it| it.life().adopts_orphans).map_or(INIT, |it| it.id)
    }
}

impl Process {
    /// What its parent learns of its end.
    fn last_signal(&self) -> Option<Signal> {
        let ending = self.life().ending?;
        Some(Signal::of_child(self.id, self.owner()[0], ending))
    }
}

impl Thread {
    /// The processes that a number means for `kill` and `wait4`.
    fn meant_by(&self, which: i32) -> Vec<Arc<Process>> {
        let group = if which == 0 { self.process.relatives().group } else { which.unsigned_abs() };
        let is_meant = |process: &&Arc<Process>| match which {
            1.. => process.id == which as u32,
            -1 => process.id != self.process.id,
            _ => process.relatives().group == group,
        };
        lock(&self.tree.processes).values().filter(is_meant).cloned().collect()
    }

    fn own_or(&self, process: u32) -> Result<Arc<Process>> {
        self.tree.find(if process == 0 { self.process.id } else { process }).ok_or(Errno(ESRCH))
    }

    /// Handles the end of a process that is not the first (_exit(2)).
    pub(super) fn end_child(&self, ending: Ending) {
        assert!(!self.is_first_process(), "the end of the first process is that of its node");
        self.log_out(ending);
        tell(|| match ending {
            Ending::Signal(SIGKILL) => Act::Killed,
            other => Act::Other(in_words(other)),
        });
        let open = Vec::from_iter(lock(&self.process.descriptors).numbers());
        open.into_iter().for_each(|fd| self.discard(fd as Fd));
        *lock(&self.process.alarms) = Default::default();
        self.process.life().ending = Some(ending);
        self.process.life().real = None;

        let heir = self.tree.heir_of(&self.process);
        for orphan in self.meant_by(-1).iter().filter(|it| it.relatives().parent == self.process.id)
        {
            orphan.inherited().relatives.parent = heir;
            let number = orphan.life().death_signal;
            orphan.send(Signal { number, sender: self.process.id, ..Signal::default() });
            if orphan.has_ended() {
                self.tree.report(orphan);
            }
        }

        self.tree.report(&self.process);
        wake(&mut lock(&self.tree.waiting));
    }
}

impl Processes for Thread {
    fn wants_copy(&self) -> bool {
        self.program().is_warming_up && self.is_self_contained()
    }

    fn note_copy(&self) {
        *lock(&self.program().copied_at) = Some(self.moment());
    }

    fn set_real(&self, real: Weak<dyn RealProcess>) {
        self.process.life().real = Some(real);
    }

    fn real_ids(&self) -> Vec<u32> {
        self.tree.running().iter().filter_map(|process| Some(process.real()?.id())).collect()
    }

    fn is_first_process(&self) -> bool {
        self.process.id == self.tree.first.id
    }

    fn has_other_processes(&self) -> bool {
        self.tree.running().len() > 1
    }

    fn declines(&self, function: &str) -> bool {
        self.machine().system().declined.contains(function)
    }

    /// fork(2).
    fn fork(&self) -> Result<Arc<dyn Os>> {
        self.machine().system().work.count_start();
        let most = self.program().most_processes;
        if lock(&self.tree.processes).len() >= most as usize {
            let is_of_file = self.machine().system().cluster.is_some();
            let key = if is_of_file { "processes" } else { "Program::processes" };
            let sentence = format!(
                "starts more than the {most} processes that its machine can have; `{key}` sets that"
            );
            self.halt(Cause::Unsupported, &sentence);
            return Err(Errno(EAGAIN));
        }

        let mut inherited = self.process.inherited().clone();
        inherited.relatives.parent = self.process.id;
        let child = Process::new(self.next_id(), lock(&self.process.descriptors).copy(), inherited);
        child.life().started = self.tree.scheduler.now();
        let earlier = lock(&self.tree.processes).insert(child.id, Arc::clone(&child));
        assert!(earlier.is_none(), "no process gets the ID of another, or of a zombie");
        Ok(Arc::new(Self::within(&self.tree, &child)))
    }

    /// vfork(2).
    fn wait_for_exec(&self, child: u32) {
        let has_memory = |child: Arc<Process>| !child.has_ended() && !child.life().has_executed;
        _ = self.block(None, |cx| {
            if self.tree.find(child).is_some_and(has_memory) && !self.has_crashed() {
                wait(&mut lock(&self.tree.waiting), cx)
            } else {
                Poll::Ready(Ok(()))
            }
        });
    }

    fn find_executable(&self, at: At<'_>, arguments: Vec<OsString>) -> Result<Executable> {
        self.executable_at(at, arguments)
    }

    /// execve(2).
    fn execute(&self, executable: &Executable) {
        self.machine().system().work.count_start();
        let transient = lock(&self.process.descriptors).transient.clone();
        transient.into_iter().for_each(|fd| self.discard(fd));
        lock(&self.process.alarms).remove_created();
        *lock(&self.process.stalls) = Default::default();

        let path = &executable.path;
        self.process.inherited().executable = path.canonicalize().unwrap_or_else(|_| path.clone());
        self.process.life().has_executed = true;
        self.id.store(self.process.id, Relaxed);
        wake(&mut lock(&self.tree.waiting));
    }

    fn retire(&self) {
        self.is_retired.store(true, Relaxed);
        self.waker.wake_by_ref();
    }

    fn note_crash(&self, signal: i32) {
        // A server that starts such a process again would otherwise hide the bug.
        if !self.machine().fate().excuses(Cause::Panic) {
            let (name, end) = (self.process.name(), in_words(Ending::Signal(signal)));
            self.halt(Cause::Panic, &format!("has a process that {end}: {name}"));
        }
    }

    /// waitid(2).
    fn wait_for_child(&self, which: i32, options: i32) -> Result<Option<Signal>> {
        self.block_until_signal(None, |cx| {
            let mut children = self.meant_by(which);
            children.retain(|child| child.relatives().parent == self.process.id);
            let end = children.iter().find_map(|child| child.last_signal());

            match end {
                _ if children.is_empty() => return Poll::Ready(Err(Errno(ECHILD))),
                None if options & WNOHANG == 0 => return wait(&mut lock(&self.tree.waiting), cx),
                Some(end) if options & WNOWAIT == 0 => {
                    lock(&self.tree.processes).remove(&end.sender);
                }
                _ => {}
            }
            Poll::Ready(Ok(end))
        })
    }

    /// kill(2).
    fn kill(&self, which: i32, signal: Signal) -> Result {
        let targets = self.meant_by(which);
        targets.iter().for_each(|process| process.send(signal));
        if targets.is_empty() { Err(Errno(ESRCH)) } else { Ok(()) }
    }

    fn relatives(&self, process: u32) -> Result<Relatives> {
        Ok(self.own_or(process)?.relatives())
    }

    /// setpgid(2).
    fn set_group(&self, process: u32, group: u32) -> Result {
        let process = self.own_or(process)?;
        let (group, own) = (if group == 0 { process.id } else { group }, process.relatives());
        let is_in_session = |other: &Arc<Process>| {
            other.relatives().group == group && other.relatives().session == own.session
        };

        if process.id != self.process.id && own.parent != self.process.id {
            return Err(Errno(ESRCH));
        }
        if process.id != self.process.id && process.life().has_executed {
            return Err(Errno(EACCES));
        }
        if group != process.id && !lock(&self.tree.processes).values().any(is_in_session) {
            return Err(Errno(EPERM));
        }
        process.inherited().relatives.group = group;
        Ok(())
    }

    /// setsid(2).
    fn start_session(&self) -> Result {
        // Whether the first process leads a group depends on its supervisor, so it may always do this.
        let id = self.process.id;
        if !self.is_first_process() && !self.meant_by(-(id as i32)).is_empty() {
            return Err(Errno(EPERM));
        }
        let relatives = &mut self.process.inherited().relatives;
        (relatives.group, relatives.session) = (id, id);
        Ok(())
    }

    fn set_death_signal(&self, signal: i32) {
        self.process.life().death_signal = signal;
    }

    fn set_adopts_orphans(&self, adopts: bool) {
        self.process.life().adopts_orphans = adopts;
    }

    fn set_umask(&self, mask: u32) -> u32 {
        std::mem::replace(&mut self.process.inherited().umask, mask)
    }

    fn create_alarm(&self, clock: Clock, signal: Signal) -> u32 {
        lock(&self.process.alarms).create(lock(&self.tree.timers).add(clock), signal)
    }

    fn set_alarm(
        &self,
        id: Option<u32>,
        new: Option<Schedule>,
        is_absolute: bool,
    ) -> Result<Schedule> {
        self.schedule_alarm(id, new, is_absolute)
    }

    fn remove_alarm(&self, id: u32) -> Result {
        lock(&self.process.alarms).remove(id)
    }

    fn signal_file(&self, fd: Option<Fd>, set: u64, flags: i32) -> Result<Fd> {
        self.open_signal_file(fd, set, flags)
    }

    fn hold(&self, signal: Signal) -> bool {
        self.process.hold(signal)
    }

    fn wake_shared(&self, address: usize) -> usize {
        self.wake_other_processes(address)
    }

    fn find_segment(&self, key: i32, size: u64, flags: i32) -> Result<u32> {
        self.segment_with_key(key, size, flags)
    }

    fn segment(&self, id: u32) -> Result<Segment> {
        self.describe_segment(id)
    }

    fn open_segment(&self, id: u32, flags: i32) -> Result<Fd> {
        synod_tracer::Files::open(self, At(AT_FDCWD, &self.path_of_segment(id)?), flags, 0)
    }

    fn remove_segment(&self, id: u32) -> Result {
        synod_tracer::Files::remove(self, At(AT_FDCWD, &self.path_of_segment(id)?), false)
    }
}
