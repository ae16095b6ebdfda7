//! The real processes that exist, and their end.
//!
//! Each leads a process group of its own, so one wait covers all its threads. Linux reports the death of the first thread
//! only after all others have been reaped.

use std::collections::BTreeSet;
use std::sync::Mutex;

use libc::{__WALL, EINTR, SIGKILL, WIFSTOPPED, c_int, pid_t};

use super::lock;
use crate::current::errno;
use crate::tape;

/// Those that have not been reaped, and whose numbers therefore belong to no other process.
static UNREAPED: Mutex<BTreeSet<pid_t>> = Mutex::new(BTreeSet::new());

pub(super) struct Child(pid_t);

impl Child {
    /// `real` may be from a tape.
    pub(super) fn new(real: pid_t) -> Self {
        tape::tell("child", || _ = lock(&UNREAPED).insert(real));
        let id = tape::alias(real);
        if tape::is_alias(id) {
            tape::with_session(|session| session.processes.insert(id, false));
        }
        Self(id)
    }

    /// Notes that it was made by `vfork`.
    pub(super) fn use_memory_of_parent(&self) {
        if tape::is_alias(self.0) {
            tape::with_session(|session| session.processes.insert(self.0, true));
        }
    }

    pub(super) const fn id(&self) -> pid_t {
        self.0
    }

    pub(super) fn kill(&self) {
        if tape::with_session(|session| session.processes.remove(&self.0)).flatten().is_some() {
            tape::tell((self.0, SIGKILL), || {});
        }
        // An alias on a tape stands for no real process.
        kill(tape::real_id(self.0));
    }
}

impl Drop for Child {
    fn drop(&mut self) {
        self.kill();
    }
}

/// The next status of a thread, or of any in a group. `None` if there is no such thread.
pub(super) fn wait(which: pid_t) -> Option<c_int> {
    let mut status = 0;
    loop {
        // SAFETY: it writes only the status.
        match unsafe { libc::waitpid(which, &raw mut status, __WALL) } {
            -1 if errno() == EINTR => {}
            -1 => return None,
            thread => {
                if !WIFSTOPPED(status) {
                    lock(&UNREAPED).remove(&thread);
                }
                return Some(status);
            }
        }
    }
}

fn kill(process: pid_t) {
    if lock(&UNREAPED).remove(&process) {
        // SAFETY: it takes no pointer.
        unsafe { libc::kill(process, SIGKILL) };
        while wait(-process).is_some() {}
    }
}

pub(super) fn kill_all() {
    let all = lock(&UNREAPED).clone();
    all.into_iter().for_each(kill);
}
