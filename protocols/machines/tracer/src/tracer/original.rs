//! A stopped process with all its threads, of which any number of copies can be made.
//!
//! `fork` copies the memory and the handlers of signals, but only one thread. So the others are started anew, and each is
//! given what Linux keeps for it, as rr does for a checkpoint. Descriptors, timers and robust lists are simulated, and are
//! no part of a real process.

use std::fs::File;
use std::ops::Range;
use std::os::unix::fs::MetadataExt as _;

use libc::*;

use super::affinity::Pinned;
use super::fork;
use super::tracee::{Stop, TICK, Tracee};
use super::vdso::SCRATCH;
use crate::maps::Mapping;
use crate::os::Error::Errno;
use crate::os::Result;
use crate::tape;

const OF_THREAD: c_int =
    CLONE_VM | CLONE_FS | CLONE_FILES | CLONE_SIGHAND | CLONE_THREAD | CLONE_SYSVSEM;

/// The flags of `smaps` for memory that a child does not inherit, and the advice that clears and that sets each.
const NOT_INHERITED: [(&str, [c_int; 2]); 2] =
    [("dc", [MADV_DOFORK, MADV_DONTFORK]), ("wf", [MADV_KEEPONFORK, MADV_WIPEONFORK])];

pub(super) struct Original {
    /// The first is the leader.
    threads: Vec<OriginalThread>,
    /// The signals that wait for any thread.
    pending: Vec<c_int>,
    not_inherited: Vec<(Range<usize>, [c_int; 2])>,
    pub(super) mappings: Vec<Mapping>,
    /// Of its private memory.
    pub(super) bytes: usize,
}

struct OriginalThread {
    alias: pid_t,
    tracee: Tracee,
    /// Whether it has stopped before a call, and not before a signal.
    is_at_call: bool,
    /// The registers of floating point and of vectors.
    extended: Vec<u8>,
    mask: u64,
    pending: Vec<c_int>,
    /// A `stack_t`, and the 16 bytes of its name.
    signal_stack: [usize; 3],
    name: [usize; 2],
}

impl Original {
    /// Reads a process without changing it. `None` if a copy would differ from it.
    pub(super) fn look_at(alias: pid_t, files: &[File]) -> Option<Self> {
        let process = tape::real_id(alias);
        let mut threads = Vec::new();
        for entry in std::fs::read_dir(format!("/proc/{process}/task")).ok()? {
            let id = entry.ok()?.file_name().to_str()?.parse().ok()?;
            threads.push(OriginalThread::look_at(Tracee::stopped(process, id))?);
        }
        threads.sort_by_key(|it| it.alias);
        let leader = threads.first().filter(|it| it.alias == alias)?.tracee;

        let mut original = Self {
            threads,
            pending: leader.pending(PTRACE_PEEKSIGINFO_SHARED)?,
            not_inherited: Vec::new(),
            mappings: Vec::new(),
            bytes: 0,
        };
        original.read_mappings(files)?;
        Some(original)
    }

    /// The fields of a mapping follow its line (proc_pid_smaps(5)).
    fn read_mappings(&mut self, files: &[File]) -> Option<()> {
        let text = tape::read_proc(self.leader().process as u32, "smaps").ok()?;
        let inodes = Vec::from_iter(files.iter().filter_map(|it| Some(it.metadata().ok()?.ino())));
        for line in String::from_utf8_lossy(&text).lines() {
            self.mappings.extend(Mapping::parse(line));
            let (mapping, mut words) = (self.mappings.last()?, line.split_whitespace());
            match words.next() {
                Some("Anonymous:") => {
                    let kibibytes: usize = words.next()?.parse().ok()?;
                    // Such a file is cut to nothing for each run, which also discards the private changes to it.
                    if kibibytes > 0 && mapping.is_in_memory() && inodes.contains(&mapping.inode) {
                        return None;
                    }
                    self.bytes += kibibytes << 10;
                }
                Some("VmFlags:") => {
                    for (flag, advice) in NOT_INHERITED {
                        if words.clone().any(|word| word == flag) {
                            self.not_inherited.push((mapping.addresses.clone(), advice));
                        }
                    }
                }
                _ => {}
            }
        }
        Some(())
    }

    /// Reads what only its own calls can tell. It cannot go on afterwards.
    pub(super) fn freeze(&mut self) -> Result {
        for thread in &mut self.threads {
            thread.tracee.set_mask(u64::MAX);
            let helper = without_stack(thread.tracee);
            helper.call(SYS_sigaltstack, &[0, SCRATCH])?;
            thread.signal_stack = helper.words(SCRATCH)?;
            helper.call(SYS_prctl, &[PR_GET_NAME as usize, SCRATCH])?;
            thread.name = helper.words(SCRATCH)?;
        }
        for (addresses, [clear, _]) in &self.not_inherited {
            advise(self.leader(), addresses, *clear)?;
        }
        Ok(())
    }

    pub(super) fn leader(&self) -> &Tracee {
        &self.threads[0].tracee
    }

    /// Returns the alias and the real number of each new thread. Whoever has the first alias has to kill the process.
    pub(super) fn copy(&self, pinned: &Pinned) -> Result<Vec<(pid_t, pid_t)>> {
        pinned.attract(self.leader().thread);
        let (child, leader) = fork::copy_process(self.leader(), [0; 3])?;
        for (addresses, [_, set]) in &self.not_inherited {
            advise(&leader, addresses, *set)?;
        }

        let mut copies = vec![leader];
        for _ in 1..self.threads.len() {
            let id = leader.call(SYS_clone, &[OF_THREAD as usize])?;
            copies.push(Tracee::new(leader.process, id as pid_t)?);
        }
        let mut ids = Vec::new();
        for (thread, copy) in self.threads.iter().zip(copies) {
            thread.impose_on(copy)?;
            ids.push((thread.alias, copy.thread));
        }

        for signal in &self.pending {
            leader.raise_in_process(*signal);
        }
        std::mem::forget(child);
        Ok(ids)
    }
}

impl OriginalThread {
    fn look_at(tracee: Tracee) -> Option<Self> {
        // SAFETY: that is the type of the request.
        let stop: siginfo_t = unsafe { tracee.fetch(PTRACE_GETSIGINFO) };
        // It is about to handle a signal under the mask of a wait, and Linux does not show the mask that follows.
        if stop.si_signo != TICK && stop.si_code <= SI_USER {
            return None;
        }

        Some(Self {
            alias: tape::with_session(|session| session.alias_of(tracee.thread))??,
            tracee,
            is_at_call: stop.si_code >> 8 == PTRACE_EVENT_SECCOMP,
            extended: tracee.extended_registers()?,
            mask: tracee.mask(),
            pending: tracee.pending(0)?,
            signal_stack: [0; 3],
            name: [0; 2],
        })
    }

    fn impose_on(&self, copy: Tracee) -> Result {
        let mut copy = without_stack(copy);
        copy.write(SCRATCH, &self.signal_stack)?;
        copy.call(SYS_sigaltstack, &[SCRATCH])?;
        copy.write(SCRATCH, &self.name)?;
        copy.call(SYS_prctl, &[PR_SET_NAME as usize, SCRATCH])?;

        // It has now stopped before a call. A single step from there would end with that call, and run no instruction.
        if !self.is_at_call {
            copy.store();
            copy.raise(TICK);
            if copy.resume(0) != Stop::Signal(TICK) {
                return Err(Errno(ESRCH));
            }
        }

        copy.registers = self.tracee.registers;
        copy.store_with_call();
        copy.set_extended_registers(&self.extended)?;
        copy.set_mask(self.mask);
        for signal in &self.pending {
            copy.raise(*signal);
        }
        Ok(())
    }
}

/// `sigaltstack` treats a thread differently while that is on the stack of its signals. The tracer's calls need no stack.
const fn without_stack(mut tracee: Tracee) -> Tracee {
    tracee.registers.rsp = 0;
    tracee
}

pub(super) fn advise(tracee: &Tracee, addresses: &Range<usize>, advice: c_int) -> Result {
    tracee.call(SYS_madvise, &[addresses.start, addresses.len(), advice as usize]).map(drop)
}
