//! Answers the system call at which a thread has stopped, by its row of the table.

use libc::*;

use super::inheritance::is_lock;
use super::thread::Thread;
use super::tracee::SYSCALL;
use super::vdso::{PAGE, PRIVATE_WAKE, SCRATCH};
use crate::argument::Argument;
use crate::calls::{self, name};
use crate::os::Error::{Errno, Real, Refused};
use crate::os::{Clock, Fd, Result};
use crate::tape;

impl Thread {
    /// Handles the call at which the thread has stopped.
    pub(super) fn answer(&mut self) {
        let (number, arguments) =
            (self.tracee.registers.orig_rax as c_long, self.tracee.arguments());
        let result =
            self.under_mask_of(number, arguments, |thread| thread.perform(number, arguments));
        self.tracee.registers.rax = match result {
            Ok(value) => value as u64,
            Err(Errno(EINTR))
                if is_lock(number, arguments)
                    || can_restart(number, arguments)
                        && self.handler_restarts()
                        && !self.has_timeout(number, arguments[0].int()) =>
            {
                self.tracee.registers.rip -= SYSCALL.len() as u64;
                number as u64
            }
            Err(Errno(error)) => {
                if error == EPIPE
                    && raises_sigpipe(number, arguments)
                    && !self.has_datagrams(arguments[0].int())
                {
                    _ = self.send(
                        self.os.process_id() as c_int,
                        Some(self.os.thread_id()),
                        SIGPIPE,
                    );
                }
                -i64::from(error) as u64
            }
            Err(Refused(reason)) => -i64::from(self.os.refuse(name(number), &reason)) as u64,
            Err(Real) => return,
        };
        self.tracee.store();
    }

    fn has_datagrams(&self, fd: Fd) -> bool {
        self.os
            .option(fd, [SOL_SOCKET, SO_TYPE])
            .is_ok_and(|kind| kind != SOCK_STREAM.to_ne_bytes())
    }

    /// Whether a call waits on a socket with a timeout. Such a call is never restarted (signal(7)).
    fn has_timeout(&self, number: c_long, fd: c_int) -> bool {
        let name = match number {
            SYS_read | SYS_readv | SYS_accept | SYS_accept4 | SYS_recvfrom | SYS_recvmsg
            | SYS_recvmmsg => SO_RCVTIMEO,
            SYS_write | SYS_writev | SYS_connect | SYS_sendto | SYS_sendmsg => SO_SNDTIMEO,
            _ => return false,
        };
        self.os.option(fd, [SOL_SOCKET, name]).is_ok_and(|time| time.iter().any(|byte| *byte != 0))
    }

    fn perform(&mut self, number: c_long, arguments: [Argument; 6]) -> Result<usize> {
        if is_optional(number, arguments) && self.os.declines(name(number)) {
            return Err(Refused("which the test declines".to_owned()));
        }
        let row = calls::row(number).ok_or_else(|| calls::unknown(number))?;
        // SAFETY: the arguments point into another process, and the types have only integers.
        unsafe {
            match (row.of_program, row.of_any) {
                (Some(handler), _) => handler(self, arguments),
                (None, Some(handler)) => {
                    let result = handler(&*self.os, arguments);
                    assert!(
                        result != Err(Real),
                        "only its own handler lets a program's call reach Linux"
                    );
                    result
                }
                (None, None) => unreachable!("the filter lets such a call pass"),
            }
        }
    }

    /// Tells a program that its kernel lacks a feature. It may not work without, so the test tells of that.
    pub(crate) fn lacks(&self, feature: &'static str) -> Result {
        self.os.note_missing(feature);
        Err(Errno(ENOSYS))
    }

    /// The call `ioctl`. nginx asks for a signal on input from its workers, and does without.
    pub(crate) fn control_device(&self, fd: Fd, request: Ioctl, value: Argument) -> Result {
        if request == FIOASYNC {
            return self.os.flags(fd).map(|_| self.os.note_missing("SIGIO"));
        }
        // SAFETY: the value points into another process.
        unsafe { calls::descriptors::control_device(&*self.os, fd, request, value) }
    }

    /// The call `set_tid_address`.
    pub(crate) fn set_join_word(&mut self, word: usize) -> u32 {
        self.join_word = word;
        self.os.thread_id()
    }

    pub(crate) fn futex(&self, arguments: [Argument; 6]) -> Result<usize> {
        let [word, operation, value, ..] = arguments;
        let wake = |most: usize| {
            let is_private = operation.int() & FUTEX_PRIVATE_FLAG != 0;
            let others = if is_private { 0 } else { self.os.wake_shared(word.0) };
            Ok((self.os.wake(word.0, most)? + others).min(most))
        };
        match operation.int() & FUTEX_CMD_MASK {
            // SAFETY: the arguments point into another process.
            FUTEX_WAIT | FUTEX_WAIT_BITSET => unsafe {
                // Reading the clock may pass the turn on, so the word is compared afterwards.
                let timeout = calls::process::futex_timeout(&*self.os, arguments)?;
                if word.get::<c_int>()? != value.int() {
                    return Err(Errno(EAGAIN));
                }
                let wait = || self.os.wait_for_wake(word.0, timeout);
                self.process.tree.vdso.as_waiter(word.0, wait).map(|()| 0)
            },
            FUTEX_WAKE | FUTEX_WAKE_BITSET => {
                let woken = wake(value.int().max(1) as usize)?;
                if woken == 0 && operation.int() == PRIVATE_WAKE {
                    self.note_idle_wake();
                }
                Ok(woken)
            }
            // A waiter must expect to be woken too early, and then waits at the other word itself.
            FUTEX_REQUEUE | FUTEX_CMP_REQUEUE => wake(usize::MAX),
            FUTEX_LOCK_PI | FUTEX_LOCK_PI2 | FUTEX_TRYLOCK_PI => {
                self.lock_futex(arguments).map(|()| 0)
            }
            FUTEX_UNLOCK_PI => self.unlock_futex(word).and_then(|()| wake(usize::MAX)).map(|_| 0),
            other => Err(Refused(format!("whose operation {other} is not simulated"))),
        }
    }

    /// The call `mincore`. Linux checks the range, and each page counts as resident.
    pub(crate) fn tell_resident(&self, start: usize, length: usize, pages: usize) -> Result {
        self.tracee.call(SYS_mincore, &[start, length, pages])?;
        self.tracee.write(pages, &vec![1_u8; length.div_ceil(PAGE)])
    }

    /// The program has no real descriptors. So it is made to open one of the tracer's, to map that, and to close it.
    pub(crate) fn map(&self, arguments: [Argument; 6]) -> Result<usize> {
        let [_, _, access, flags, fd, _] = arguments;
        // The real machine may or may not have huge pages, so a node has none.
        if flags.int() & MAP_HUGETLB != 0 {
            return Err(Errno(ENOMEM));
        }
        let real = self.os.mappable(fd.int(), access.int(), flags.int())?;
        // Only a simulated file can be open for writing, so no real one is lent for that.
        let mode = self.os.flags(fd.int())? & O_ACCMODE;

        // The real descriptor differs between runs.
        let question = (self.tracee.thread, arguments.map(|it| it.0), mode);
        tape::ask(question, Err(Errno(ESRCH)), || self.map_real(real, mode, arguments))
    }

    fn map_real(&self, real: Fd, mode: c_int, arguments: [Argument; 6]) -> Result<usize> {
        let path = format!("/proc/{}/fd/{real}\0", std::process::id());
        self.tracee.write(SCRATCH, path.as_bytes())?;
        let lent = self.tracee.call(SYS_open, &[SCRATCH, mode as usize]);
        let lent = lent.map_err(|_| {
            Refused("but it cannot open the test's descriptors in /proc".to_owned())
        })?;

        let mut registers = arguments.map(|it| it.0);
        registers[4] = lent;
        let address = self.tracee.call(SYS_mmap, &registers);
        self.tracee.call(SYS_close, &[lent])?;
        address
    }
}

/// Whether a test can decline a call although it is simulated.
fn is_optional(number: c_long, [first, ..]: [Argument; 6]) -> bool {
    match number {
        SYS_clone => first.int() & CLONE_THREAD == 0,
        SYS_timer_create => !matches!(calls::clock(first.int()), Ok(Clock::Processor)),
        SYS_fork | SYS_vfork | SYS_execve | SYS_execveat | SYS_signalfd | SYS_signalfd4
        | SYS_alarm | SYS_setitimer | SYS_shmget => true,
        _ => false,
    }
}

/// As signal(7) lists them.
const fn can_restart(number: c_long, [_, _, _, timeout, ..]: [Argument; 6]) -> bool {
    match number {
        SYS_futex => timeout.is_null(),
        SYS_read | SYS_readv | SYS_write | SYS_writev | SYS_accept | SYS_accept4 | SYS_recvfrom
        | SYS_recvmsg | SYS_recvmmsg | SYS_sendto | SYS_sendmsg | SYS_flock | SYS_fcntl
        | SYS_wait4 | SYS_waitid | SYS_open | SYS_openat | SYS_connect => true,
        _ => false,
    }
}

const fn raises_sigpipe(number: c_long, arguments: [Argument; 6]) -> bool {
    match (number, arguments) {
        (SYS_sendto | SYS_sendmmsg, [_, _, _, flags, ..]) | (SYS_sendmsg, [_, _, flags, ..]) => {
            flags.int() & MSG_NOSIGNAL == 0
        }
        _ => true,
    }
}
