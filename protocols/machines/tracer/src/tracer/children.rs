//! The calls about the children, the group and the session of a process.

use libc::*;

use super::signals::info_of;
use super::thread::Thread;
use crate::argument::Argument;
use crate::os::Error::Errno;
use crate::os::Result;

impl Thread {
    /// `None` if the call is about something else.
    pub(super) fn relate(&self, number: c_long, arguments: [Argument; 6]) -> Option<Result<usize>> {
        let (os, [first, second, ..]) = (&*self.os, arguments);
        Some(match number {
            SYS_getppid => os.relatives(0).map(|it| it.parent as usize),
            SYS_getpgrp => os.relatives(0).map(|it| it.group as usize),
            SYS_getpgid => os.relatives(first.0 as u32).map(|it| it.group as usize),
            SYS_getsid => os.relatives(first.0 as u32).map(|it| it.session as usize),
            SYS_setpgid => os.set_group(first.0 as u32, second.0 as u32).map(|()| 0),
            SYS_setsid => os.start_session().map(|()| os.process_id() as usize),
            SYS_umask => Ok(os.set_umask(first.0 as u32 & 0o777) as usize),
            SYS_wait4 => self.wait_for_status(arguments),
            SYS_waitid => self.wait_for_info(arguments),

            SYS_prctl if first.int() == PR_SET_PDEATHSIG => super::signals::check(second.int())
                .map(|()| os.set_death_signal(second.int()))
                .and(Ok(0)),
            SYS_prctl if first.int() == PR_SET_CHILD_SUBREAPER => {
                os.set_adopts_orphans(!second.is_null());
                Ok(0)
            }
            _ => return None,
        })
    }

    /// The call `wait4`.
    fn wait_for_status(&self, [which, status, options, usage, ..]: [Argument; 6]) -> Result<usize> {
        let Some(end) = self.os.wait_for_child(which.int(), options.int() & WNOHANG)? else {
            return Ok(0);
        };
        self.put(status, (end.value as u32) << if end.code == CLD_EXITED { 8 } else { 0 })?;
        self.put(usage, [0_u8; size_of::<rusage>()])?;
        Ok(end.sender as usize)
    }

    /// The call `waitid`.
    fn wait_for_info(&self, [kind, id, info, options, usage, _]: [Argument; 6]) -> Result<usize> {
        let which = match kind.0 as idtype_t {
            P_ALL => -1,
            P_PID if id.int() > 0 => id.int(),
            P_PGID if id.int() >= 0 => -id.int(),
            _ => return Err(Errno(EINVAL)),
        };

        // No child ever stops or continues, so only an exit can be reported.
        let end = match options.int() & (WEXITED | WNOHANG) {
            0 => return self.os.sleep(std::time::Duration::MAX).and(Ok(0)),
            WNOHANG => None,
            _ => self.os.wait_for_child(which, options.int() & (WNOHANG | WNOWAIT))?,
        };
        self.put(info, info_of(end.unwrap_or_default()))?;
        self.put(usage, [0_u8; size_of::<rusage>()])
    }
}
