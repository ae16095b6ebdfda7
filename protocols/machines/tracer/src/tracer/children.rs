//! The calls that wait for a child.

use libc::*;

use super::signals::info_of;
use super::thread::Thread;
use crate::argument::Argument;
use crate::os::Error::Errno;
use crate::os::Result;

impl Thread {
    /// The call `wait4`.
    pub(crate) fn wait_for_status(
        &self,
        which: c_int,
        status: Argument,
        options: c_int,
        usage: Argument,
    ) -> Result<usize> {
        let Some(end) = self.os.wait_for_child(which, options & WNOHANG)? else {
            return Ok(0);
        };
        self.put(status, (end.value as u32) << if end.code == CLD_EXITED { 8 } else { 0 })?;
        self.put(usage, [0_u8; size_of::<rusage>()])?;
        Ok(end.sender as usize)
    }

    /// The call `waitid`.
    pub(crate) fn wait_for_info(
        &self,
        kind: idtype_t,
        id: c_int,
        info: Argument,
        options: c_int,
        usage: Argument,
    ) -> Result<usize> {
        let which = match kind {
            P_ALL => -1,
            P_PID if id > 0 => id,
            P_PGID if id >= 0 => -id,
            _ => return Err(Errno(EINVAL)),
        };

        // No child ever stops or continues, so only an exit can be reported.
        let end = match options & (WEXITED | WNOHANG) {
            _ if options & (WEXITED | WSTOPPED | WCONTINUED) == 0 => return Err(Errno(EINVAL)),
            0 => return self.os.sleep(std::time::Duration::MAX).and(Ok(0)),
            WNOHANG => None,
            _ => self.os.wait_for_child(which, options & (WNOHANG | WNOWAIT))?,
        };
        self.put(info, info_of(end.unwrap_or_default()))?;
        self.put(usage, [0_u8; size_of::<rusage>()])
    }
}
