//! Makes the boot of a cluster once for several runs.
//!
//! The first run records it on a [tape](crate::tape). At its end the real processes are kept, and never run again. That run
//! goes on with copies of them. A later run follows the tape, and then gets copies of its own. So a run does the same with and
//! without a kept boot.

use std::sync::Arc;

use super::affinity::Pinned;
use super::child::Child;
use super::lock;
use super::original::Original;
use super::shared_memory::SharedMemory;
use crate::os::Result;
use crate::tape::{self, Mode, Session, Shared, Tape};

/// The processes of a cluster at the end of its boot, and how they got there. Only the real thread that has made it can use
/// it, since that one traces them, and only for one run at a time.
pub struct Boot {
    tape: Arc<Tape>,
    originals: Vec<Original>,
    memory: SharedMemory,
    _children: Vec<Child>,
}

impl Boot {
    /// About how much memory it keeps.
    pub fn bytes(&self) -> usize {
        let of_processes: usize = self.originals.iter().map(|it| it.bytes).sum();
        self.tape.bytes + self.memory.bytes() + of_processes
    }

    /// Makes the processes of the current run.
    fn copy(&self) -> Result {
        let pinned = Pinned::new();
        self.memory.restore(&self.tape.files)?;
        for original in &self.originals {
            for (alias, real) in original.copy(&pinned)? {
                tape::with_session(|session| session.bind(alias, real));
            }
        }
        Ok(())
    }
}

/// What has become of the boot of a run.
pub enum Booted {
    /// Later runs can go on from it.
    Kept(Arc<Boot>),
    /// The run is valid, but has left nothing for others.
    Alone,
    /// The run has left its tape, or the real machine had no room for its copies. Its result means nothing.
    Lost,
}

/// The run of this thread, from before its first process starts until after its last has ended.
pub struct Booting {
    session: Shared,
    boot: Option<Arc<Boot>>,
}

impl Booting {
    /// The run follows this boot, or records its own.
    pub fn begin(boot: Option<Arc<Boot>>) -> Self {
        let session = Session::new(match &boot {
            Some(boot) => Mode::Replays { tape: Arc::clone(&boot.tape), answers: 0, files: 0 },
            None => Mode::Records(Tape::default()),
        });
        let other = tape::install(Some(Arc::clone(&session)));
        assert!(other.is_none(), "a thread has one run at a time");
        Self { session, boot }
    }

    /// Ends the boot, unless that is over. No thread of a program may have the turn.
    pub fn end_boot(&mut self) {
        if matches!(lock(&self.session).mode, Mode::Live | Mode::Lost) {
            return;
        }
        if self.give_copies().is_err() {
            lock(&self.session).mode = Mode::Lost;
        }
    }

    fn give_copies(&mut self) -> Result {
        let recorded = lock(&self.session).end_boot();
        if let Some(tape) = recorded {
            self.keep(tape)?;
        }
        let is_lost = matches!(lock(&self.session).mode, Mode::Lost);
        match &self.boot {
            Some(boot) if !is_lost => boot.copy(),
            _ => Ok(()),
        }
    }

    /// Takes the processes from the run, unless one of them cannot be copied. After an error they cannot go on either.
    fn keep(&mut self, tape: Tape) -> Result {
        let processes = lock(&self.session).processes.clone();
        let mut originals = Vec::new();
        for (alias, uses_memory_of_parent) in processes {
            match Original::look_at(alias, &tape.files) {
                Some(original) if !uses_memory_of_parent => originals.push(original),
                _ => return Ok(()),
            }
        }
        let Some(memory) = SharedMemory::save(&originals, &tape.files) else { return Ok(()) };

        for original in &mut originals {
            original.freeze()?;
        }
        lock(&self.session).unbind_all();
        let children = originals.iter().map(|it| Child::new(it.leader().process)).collect();
        let tape = Arc::new(tape);
        self.boot = Some(Arc::new(Boot { tape, originals, memory, _children: children }));
        Ok(())
    }

    /// Ends the run.
    pub fn finish(mut self) -> Booted {
        let is_lost = matches!(lock(&self.session).mode, Mode::Lost);
        match self.boot.take() {
            _ if is_lost => Booted::Lost,
            Some(boot) => Booted::Kept(boot),
            None => Booted::Alone,
        }
    }
}

impl Drop for Booting {
    fn drop(&mut self) {
        tape::install(None);
    }
}
