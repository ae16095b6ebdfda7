//! Signals: from other processes and timers, and from the program itself, as Go sends them to preempt a goroutine.
//!
//! Linux keeps the masks and runs the handlers. The tracer chooses the thread and the moment, and ends that thread's wait.

use std::collections::BTreeMap;
use std::time::Duration;

use libc::*;

use super::lock;
use super::process::{Member, Process, State};
use super::thread::Thread;
use super::vdso::SCRATCH;
use crate::argument::Argument;
use crate::os::Error::{Errno, Real, Refused};
use crate::os::{Ending, Result};
use crate::processes::Signal;

/// A `siginfo_t` as integers, and the place of its cause.
type Info = [c_int; size_of::<siginfo_t>() / size_of::<c_int>()];
const CAUSE: usize = 2;

pub(super) fn info_of(Signal { number, code, sender, user, value, .. }: Signal) -> Info {
    let (mut info, [low, high]) = (Info::default(), [value as c_int, (value >> 32) as c_int]);
    info[..8].copy_from_slice(&[number, 0, code, 0, sender as c_int, user as c_int, low, high]);
    info
}

/// Checks that a program can send this signal.
pub(super) fn check(signal: c_int) -> Result {
    match signal {
        SIGSTOP | SIGTSTP | SIGTTIN | SIGTTOU => {
            Err(Refused("but only the fault `pause` can stop a process".to_owned()))
        }
        0..=64 => Ok(()),
        _ => Err(Errno(EINVAL)),
    }
}

pub(super) const fn bit(signal: c_int) -> u64 {
    1 << (signal - 1)
}

#[derive(Default)]
pub(super) struct Signals {
    /// Each has its handler, flags, restorer and mask.
    pub(super) actions: BTreeMap<c_int, [usize; 4]>,
    /// The last of each number that was sent. Linux has only the tracer as its sender.
    sent: BTreeMap<c_int, Signal>,
    /// Linux resets the handler of `SIGSEGV` if it traps an instruction while that signal is blocked.
    pub(super) may_have_lost_handler: bool,
}

impl Signals {
    pub(super) fn of_child(&self) -> Self {
        Self { actions: self.actions.clone(), sent: BTreeMap::new(), ..*self }
    }

    /// A new program loses the handlers, and goes on ignoring signals.
    pub(super) fn of_new_program(&self) -> Self {
        let ignored = self.actions.keys().filter(|signal| self.handler(**signal) == SIG_IGN);
        let actions = ignored.map(|signal| (*signal, [SIG_IGN, 0, 0, 0])).collect();
        Self { actions, sent: self.sent.clone(), may_have_lost_handler: false }
    }

    fn handler(&self, signal: c_int) -> usize {
        self.actions.get(&signal).map_or(SIG_DFL, |[handler, ..]| *handler)
    }

    fn is_ignored(&self, signal: c_int) -> bool {
        match self.handler(signal) {
            SIG_DFL => matches!(signal, SIGCHLD | SIGCONT | SIGURG | SIGWINCH),
            handler => handler == SIG_IGN,
        }
    }

    pub(super) fn is_fatal(&self, signal: c_int) -> bool {
        self.handler(signal) == SIG_DFL && !self.is_ignored(signal)
    }

    /// Whether a signal that ends a process tells of a fault in its code, and not of the wish of another.
    pub(super) fn is_crash(&self, signal: c_int, process: u32) -> bool {
        matches!(signal, SIGSEGV | SIGBUS | SIGILL | SIGFPE | SIGABRT | SIGSYS | SIGTRAP)
            && self.sent.get(&signal).is_none_or(|it| it.sender == process)
    }

    pub(super) fn disowns_children(&self) -> bool {
        self.handler(SIGCHLD) == SIG_IGN || self.has_flag(SIGCHLD, SA_NOCLDWAIT)
    }

    fn cause(&self, number: c_int) -> Signal {
        self.sent.get(&number).copied().unwrap_or(Signal { number, ..Signal::default() })
    }

    fn has_flag(&self, signal: c_int, flag: c_int) -> bool {
        self.actions.get(&signal).is_some_and(|[_, flags, ..]| *flags as c_int & flag != 0)
    }
}

impl Member {
    fn blocks(&self, signal: c_int) -> bool {
        self.mask_of_wait.unwrap_or_else(|| self.tracee.mask()) & bit(signal) != 0
    }

    fn accepts(&self, signal: c_int) -> bool {
        self.awaited & bit(signal) != 0 || !self.blocks(signal)
    }
}

impl Process {
    /// Gives a signal to its thread, or to the oldest that accepts it.
    pub(super) fn take_signal(&self, signal: Signal) {
        let number = signal.number;
        if number == SIGKILL {
            self.end(State::Ends(Ending::Signal(SIGKILL)));
        }
        if number == 0 || !self.is_running() {
            return;
        }

        let (mut threads, mut signals) = (lock(&self.threads), lock(&self.signals));
        let oldest = || threads.iter().find(|(_, it)| it.accepts(number)).map(|(id, _)| *id);
        let chosen = signal.thread.or_else(oldest);
        let id = chosen.or_else(|| threads.keys().next().copied());
        let Some(target) = id.and_then(|id| threads.get_mut(&id)) else { return };

        // A blocked signal is kept even if it is ignored, because a thread may wait for it.
        let is_accepted = target.accepts(number);
        if signals.is_ignored(number) && !target.blocks(number)
            || !is_accepted && target.os.hold(signal)
        {
            return;
        }

        signals.sent.insert(number, signal);
        if chosen.is_none() {
            target.tracee.raise_in_process(number);
        } else if !target.pending.contains(&number) {
            target.pending.push(number);
        }
        if is_accepted {
            target.os.interrupt();
        }
    }
}

impl Thread {
    pub(super) fn as_member<T>(&self, action: impl FnOnce(&mut Member) -> T) -> T {
        action(
            lock(&self.process.threads).get_mut(&self.os.thread_id()).expect("it has not exited"),
        )
    }

    /// The call `rt_sigaction`.
    pub(crate) fn set_action(&self, signal: c_int, new: Argument) -> Result<usize> {
        if let Ok(action) = self.tracee.words(new.0) {
            lock(&self.process.signals).actions.insert(signal, action);
        }
        Err(Real)
    }

    /// Sends a signal to the processes that `which` means for `kill`, or to one thread of a process.
    pub(crate) fn send(&self, which: c_int, thread: Option<u32>, number: c_int) -> Result {
        check(number)?;
        let (sender, [[user, ..], _]) = (self.os.process_id(), self.os.identity());
        if which as u32 == sender
            && thread.is_some_and(|id| !lock(&self.process.threads).contains_key(&id))
        {
            return Err(Errno(ESRCH));
        }

        let code = if thread.is_some() { SI_TKILL } else { SI_USER };
        self.os.kill(which, Signal { number, thread, code, sender, user, value: 0 })
    }

    /// Takes one of a set of signals that has already come.
    pub(super) fn take_pending(&self, set: u64) -> Option<Signal> {
        let own = self.as_member(|member| {
            let place = member.pending.iter().position(|signal| set & bit(*signal) != 0)?;
            Some(member.pending.remove(place))
        });
        let of_linux = || {
            let no_time = SCRATCH + size_of_val(&set);
            self.tracee.write(SCRATCH, &[set, 0, 0]).ok()?;
            let arguments = [SCRATCH, 0, no_time, size_of_val(&set)];
            Some(self.tracee.call(SYS_rt_sigtimedwait, &arguments).ok()? as c_int)
        };
        let number = own.or_else(of_linux)?;
        Some(lock(&self.process.signals).cause(number))
    }

    /// The call `rt_sigtimedwait`.
    pub(crate) fn wait_for_signal(
        &self,
        set: Argument,
        info: Argument,
        timeout: Option<Duration>,
    ) -> Result<usize> {
        let awaited = self.tracee.words::<1>(set.0)?[0] as u64;
        let signal = self.take_pending(awaited).map_or_else(
            || {
                self.as_member(|member| member.awaited = awaited);
                let slept = self.os.sleep(timeout.unwrap_or(Duration::MAX));
                self.as_member(|member| member.awaited = 0);
                self.take_pending(awaited).map_or(slept.and(Err(Errno(EAGAIN))), Ok)
            },
            Ok,
        )?;
        self.put(info, info_of(signal)).and(Ok(signal.number as usize))
    }

    /// The call `signalfd4`. The file also gets the signals that have come before it.
    pub(crate) fn open_signal_file(&self, fd: c_int, set: Argument, flags: c_int) -> Result<usize> {
        let set = self.tracee.words::<1>(set.0)?[0] as u64;
        let fd = self.os.signal_file((fd != -1).then_some(fd), set, flags)?;
        while let Some(signal) = self.take_pending(set & self.tracee.mask()) {
            self.os.hold(signal);
        }
        Ok(fd as usize)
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

        if matches!(info[CAUSE], SI_TKILL | SI_USER) {
            info = info_of(signals.cause(signal));
            // SAFETY: that is the size of what the request reads.
            unsafe { self.tracee.put(PTRACE_SETSIGINFO, &info) };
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
