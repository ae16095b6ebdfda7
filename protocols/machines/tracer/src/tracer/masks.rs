//! The calls that wait under another mask of signals: `ppoll`, `pselect6`, `epoll_pwait` and `rt_sigsuspend`.
//!
//! The wait itself is simulated. If a signal ends it, Linux makes an empty `ppoll` with that mask, so that the handler runs
//! under it, and the thread has its own mask afterwards.

use libc::*;

use super::thread::Thread;
use super::vdso::SCRATCH;
use crate::argument::Argument;
use crate::os::Error::Errno;
use crate::os::Result;

const MASK_BYTES: usize = size_of::<u64>();

impl Thread {
    /// Makes a call under the mask that its arguments have, if any.
    pub(super) fn under_mask_of(
        &mut self,
        number: c_long,
        arguments: [Argument; 6],
        call: impl FnOnce(&mut Self) -> Result<usize>,
    ) -> Result<usize> {
        let address = match (number, arguments) {
            (SYS_rt_sigsuspend, [mask, ..])
            | (SYS_ppoll, [_, _, _, mask, ..])
            | (SYS_epoll_pwait | SYS_epoll_pwait2, [_, _, _, _, mask, _]) => mask.0,
            (SYS_pselect6, [.., pair]) if !pair.is_null() => self.tracee.words::<1>(pair.0)?[0],
            _ => 0,
        };
        if address == 0 {
            return call(self);
        }

        let mask = self.tracee.words::<1>(address)?[0] as u64;
        self.raise_pending();
        self.tracee.call(SYS_rt_sigpending, &[SCRATCH, MASK_BYTES])?;
        if self.tracee.words::<1>(SCRATCH)?[0] as u64 & !mask != 0 {
            self.os.interrupt();
        }

        self.as_member(|member| member.mask_of_wait = Some(mask));
        let result = call(self);
        self.as_member(|member| member.mask_of_wait = None);

        if result == Err(Errno(EINTR)) {
            self.raise_pending();
            let [no_time, own_mask] = [SCRATCH, SCRATCH + size_of::<timespec>()];
            self.tracee.write(SCRATCH, &[0, 0, mask])?;
            self.stopped_at =
                self.tracee.call_until_signal(SYS_ppoll, &[0, 0, no_time, own_mask, MASK_BYTES]);
        }
        result
    }
}
