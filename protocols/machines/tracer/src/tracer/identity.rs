//! The calls that tell and change the user and the group of a program.

use libc::*;

use super::thread::Thread;
use crate::argument::Argument;
use crate::os::Error::Errno;
use crate::os::Result;

/// Whose numbers are meant, as a place in [`Programs::identity`](crate::Programs::identity).
#[derive(Clone, Copy)]
pub(crate) enum Id {
    User,
    Group,
}

/// As an argument, this leaves a number as it is.
const KEEP: u32 = u32::MAX;

impl Thread {
    /// The real, the effective and the saved number.
    pub(crate) fn ids(&self, kind: Id) -> [u32; 3] {
        self.os.identity()[kind as usize]
    }

    fn is_root(&self) -> bool {
        matches!(self.ids(Id::User), [_, 0, _])
    }

    /// getresuid(2).
    pub(crate) fn put_ids(&self, kind: Id, places: [Argument; 3]) -> Result {
        for (out, id) in places.into_iter().zip(self.ids(kind)) {
            self.tracee.write(out.0, &[id])?;
        }
        Ok(())
    }

    /// setuid(2).
    pub(crate) fn set_id(&self, kind: Id, id: u32) -> Result {
        self.set_ids(kind, if self.is_root() { [id; 3] } else { [KEEP, id, KEEP] })
    }

    /// As setreuid(2) says, the saved number follows the effective one unless that only returns to the real one.
    pub(crate) fn set_two_ids(&self, kind: Id, real: u32, effective: u32) -> Result {
        let [own_real, own_effective, _] = self.ids(kind);
        let saved = match effective {
            _ if real == KEEP && [KEEP, own_real].contains(&effective) => KEEP,
            KEEP => own_effective,
            new => new,
        };
        self.set_ids(kind, [real, effective, saved])
    }

    /// setresuid(2).
    pub(crate) fn set_ids(&self, kind: Id, wanted: [u32; 3]) -> Result {
        let (mut identity, own) = (self.os.identity(), self.ids(kind));
        for (place, id) in wanted.into_iter().enumerate().filter(|(_, id)| *id != KEEP) {
            if !self.is_root() && !own.contains(&id) {
                return Err(Errno(EPERM));
            }
            identity[kind as usize][place] = id;
        }
        self.os.set_identity(identity);
        Ok(())
    }
}
