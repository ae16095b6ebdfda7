//! What follows when a process ends itself.
//!
//! Careful code gives up after an error that it cannot handle, and relies on being started again. But a restart must not
//! hide a bug, so it needs an injected error as its excuse.

use std::collections::BTreeSet;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cause {
    /// `exit(0)`.
    Success,
    /// An error of the node's closure, or another exit.
    Error,
    /// A panic or an abort.
    Panic,
    /// A refused call, or a deadlock.
    Unsupported,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Injected {
    DiskFull,
    DiskFail,
    Reset,
    /// After some other fault, a connection has failed or stayed without an answer.
    LostPeer,
    /// A fault has killed another process of the node.
    LostProcess,
}

impl Injected {
    /// The kinds of fault that have an effect only if a call returns their error.
    pub(crate) const KINDS: [(Self, &str); 3] =
        [(Self::DiskFull, "disk-full"), (Self::DiskFail, "disk-fail"), (Self::Reset, "reset")];
}

/// What has happened to one process.
#[derive(Default)]
pub(crate) struct Fate {
    pub(crate) injected: BTreeSet<Injected>,
    /// The status with which a program has exited.
    pub(crate) status: Option<u8>,
    pub(crate) end: Option<(Cause, String)>,
}

impl Fate {
    pub(crate) fn excuses(&self, cause: Cause) -> bool {
        match cause {
            Cause::Success => true,
            Cause::Error => !self.injected.is_empty(),
            // Any peer can reset a connection, so that must never make a server panic.
            Cause::Panic => {
                self.injected.contains(&Injected::DiskFull)
                    || self.injected.contains(&Injected::DiskFail)
            }
            Cause::Unsupported => false,
        }
    }
}
