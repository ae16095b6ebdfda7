//! The calls that tell and change the user and the group of a program.

use libc::*;

use super::thread::Thread;
use crate::argument::Argument;
use crate::os::Error::Errno;
use crate::os::Result;

/// The places in [`Programs::identity`](crate::Programs::identity).
const USER: usize = 0;
const GROUP: usize = 1;
const REAL: usize = 0;
const EFFECTIVE: usize = 1;

/// As an argument, this leaves a number as it is.
const KEEP: u32 = u32::MAX;

impl Thread {
    /// `None` if the call is about something else.
    pub(super) fn identify(
        &self,
        number: c_long,
        arguments: [Argument; 6],
    ) -> Option<Result<usize>> {
        let kind = match number {
            SYS_getuid | SYS_geteuid | SYS_getresuid | SYS_setuid | SYS_setreuid
            | SYS_setresuid | SYS_setfsuid => USER,
            SYS_getgid | SYS_getegid | SYS_getresgid | SYS_setgid | SYS_setregid
            | SYS_setresgid | SYS_setfsgid => GROUP,
            _ => return None,
        };
        let mut identity = self.os.identity();
        let (own, is_root) = (identity[kind], identity[USER][EFFECTIVE] == 0);
        let [first, second, third, ..] = arguments.map(|it| it.0 as u32);

        let wanted = match number {
            SYS_getuid | SYS_getgid => return Some(Ok(own[REAL] as usize)),
            SYS_geteuid | SYS_getegid | SYS_setfsuid | SYS_setfsgid => {
                return Some(Ok(own[EFFECTIVE] as usize));
            }
            SYS_getresuid | SYS_getresgid => {
                let put = |(out, id): (Argument, u32)| self.tracee.write(out.0, &[id]);
                return Some(arguments.into_iter().zip(own).try_for_each(put).map(|()| 0));
            }
            SYS_setuid | SYS_setgid if is_root => [first; 3],
            SYS_setuid | SYS_setgid => [KEEP, first, KEEP],
            // As setreuid(2) says, the saved number follows the effective one unless that only returns to the real one.
            SYS_setreuid | SYS_setregid if first == KEEP && [KEEP, own[REAL]].contains(&second) => {
                [KEEP, second, KEEP]
            }
            SYS_setreuid | SYS_setregid => {
                [first, second, if second == KEEP { own[EFFECTIVE] } else { second }]
            }
            _ => [first, second, third],
        };

        for (place, id) in wanted.into_iter().enumerate().filter(|(_, id)| *id != KEEP) {
            if !is_root && !own.contains(&id) {
                return Some(Err(Errno(EPERM)));
            }
            identity[kind][place] = id;
        }
        self.os.set_identity(identity);
        Some(Ok(0))
    }
}
