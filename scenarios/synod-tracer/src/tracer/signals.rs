//! The signals that a program sends to itself, as Go does to preempt a goroutine.
//!
//! Linux keeps the masks and runs the handlers. The tracer chooses the thread and the moment, and ends that thread's wait.

use std::collections::BTreeMap;
use std::time::Duration;

use libc::*;

use super::lock;
use super::thread::{Member, Thread};
use super::vdso::SCRATCH;
use crate::argument::Argument;
use crate::os::Error::{Errno, Real, Refused};
use crate::os::Result;

/// A `siginfo_t` as integers, and the places of its cause and its sender.
type Info = [c_int; size_of::<siginfo_t>() / size_of::<c_int>()];
const CAUSE: usize = 2;
const SENDER: usize = 4;
const USER: usize = 5;

pub(super) const fn bit(signal: c_int) -> u64 {
    1 << (signal - 1)
}

#[derive(Default)]
pub(super) struct Signals {
    /// Each has its handler, flags, restorer and mask.
    actions: BTreeMap<c_int, [usize; 4]>,
    /// Linux resets the handler of `SIGSEGV` if it traps an instruction while that signal is blocked.
    pub(super) may_have_lost_handler: bool,
}

impl Signals {
    fn is_ignored(&self, signal: c_int) -> bool {
        match self.actions.get(&signal).map_or(SIG_DFL, |[handler, ..]| *handler) {
            SIG_DFL => matches!(signal, SIGCHLD | SIGCONT | SIGURG | SIGWINCH),
            handler => handler == SIG_IGN,
        }
    }

    fn has_flag(&self, signal: c_int, flag: c_int) -> bool {
        self.actions.get(&signal).is_some_and(|[_, flags, ..]| *flags as c_int & flag != 0)
    }
}

impl Member {
    fn accepts(&self, signal: c_int) -> bool {
        (self.awaited | !self.mask_of_wait.unwrap_or_else(|| self.tracee.mask())) & bit(signal) != 0
    }
}

impl Thread {
    pub(super) fn as_member<T>(&self, action: impl FnOnce(&mut Member) -> T) -> T {
        action(
            lock(&self.process.threads).get_mut(&self.os.thread_id()).expect("it has not exited"),
        )
    }

    /// The call `rt_sigaction`.
    pub(super) fn set_action(&self, signal: c_int, new: Argument) -> Result<usize> {
        if let Ok(action) = self.tracee.words(new.0) {
            lock(&self.process.signals).actions.insert(signal, action);
        }
        Err(Real)
    }

    /// Sends a signal to one thread, or to the oldest that accepts it.
    pub(super) fn send(&self, thread: Option<u32>, signal: c_int) -> Result {
        let mut threads = lock(&self.process.threads);
        match signal {
            _ if thread.is_some_and(|id| !threads.contains_key(&id)) => return Err(Errno(ESRCH)),
            0 => return Ok(()),
            SIGSTOP | SIGTSTP | SIGTTIN | SIGTTOU => {
                return Err(Refused("but a program cannot stop itself".to_owned()));
            }
            1..=64 => {}
            _ => return Err(Errno(EINVAL)),
        }

        let oldest =
            || threads.iter().find(|(_, member)| member.accepts(signal)).map(|(id, _)| *id);
        let id = thread.or_else(oldest).unwrap_or(self.os.thread_id());
        let target = threads.get_mut(&id).expect("it was just found");
        if !lock(&self.process.signals).is_ignored(signal) && !target.pending.contains(&signal) {
            target.pending.push(signal);
            if target.accepts(signal) {
                target.os.interrupt();
            }
        }
        Ok(())
    }

    /// The call `rt_sigtimedwait`.
    pub(super) fn wait_for_signal(
        &self,
        set: Argument,
        info: Argument,
        timeout: Option<Duration>,
    ) -> Result<usize> {
        let awaited = self.tracee.words::<1>(set.0)?[0] as u64;

        // Linux has those that came before the call.
        self.tracee.write(SCRATCH, &[0_u64; 2])?;
        let mut result =
            self.tracee.call(SYS_rt_sigtimedwait, &[set.0, 0, SCRATCH, size_of_val(&awaited)]);
        if result.is_err() {
            self.as_member(|member| member.awaited = awaited);
            let slept = self.os.sleep(timeout.unwrap_or(Duration::MAX));
            result = self.as_member(|member| {
                member.awaited = 0;
                match member.pending.iter().position(|signal| awaited & bit(*signal) != 0) {
                    Some(place) => Ok(member.pending.remove(place) as usize),
                    None => slept.and(Err(Errno(EAGAIN))),
                }
            });
        }

        let mut fields = Info::default();
        (fields[0], fields[SENDER]) = (result.clone()? as c_int, self.os.process_id() as c_int);
        _ = self.tracee.write(info.0, &fields);
        result
    }

    /// Whether the handler that has interrupted a call wants it to be made again.
    pub(super) fn handler_restarts(&self) -> bool {
        let last = self.as_member(|member| member.pending.last().copied());
        last.is_some_and(|signal| lock(&self.process.signals).has_flag(signal, SA_RESTART))
    }

    pub(super) fn raise_pending(&self) {
        for signal in self.as_member(|member| std::mem::take(&mut member.pending)) {
            self.tracee.raise(signal);
        }
    }

    /// Prepares the signal at which the thread has stopped. Returns that, or 0 if it is to be dropped.
    pub(super) fn admit(&mut self, signal: c_int) -> c_int {
        // SAFETY: that is the size of what the request writes.
        let mut info: Info = unsafe { self.tracee.fetch(PTRACE_GETSIGINFO) };
        let mut signals = lock(&self.process.signals);

        if info[CAUSE] == SI_TKILL {
            (info[SENDER], info[USER]) = (self.os.process_id() as c_int, 0);
            // SAFETY: that is the size of what the request reads.
            unsafe { self.tracee.request(PTRACE_SETSIGINFO, 0, info.as_ptr() as usize) };
        } else if signal == SIGSEGV
            && std::mem::take(&mut signals.may_have_lost_handler)
            && let Some(action) = signals.actions.get(&SIGSEGV)
        {
            // The instruction then fails again. Other signals must not arrive in between.
            let mask = self.tracee.mask();
            self.tracee.set_mask(u64::MAX);
            _ = self.tracee.write(SCRATCH, action);
            _ = self
                .tracee
                .call(SYS_rt_sigaction, &[SIGSEGV as usize, SCRATCH, 0, size_of_val(&mask)]);
            self.tracee.set_mask(mask);
            self.tracee.store();
            return 0;
        }

        if signals.has_flag(signal, SA_RESETHAND) {
            signals.actions.remove(&signal);
        }
        signal
    }
}
