//! The system calls that mean something else for a whole process than for a closure. All others go the common way.

use std::os::unix::ffi::OsStringExt as _;
use std::path::Path;
use std::time::Duration;

use libc::*;

use super::inheritance::is_lock;
use super::thread::Thread;
use super::tracee::SYSCALL;
use super::vdso::{PAGE, SCRATCH};
use crate::argument::{Argument, registers};
use crate::calls::{self, name};
use crate::os::Error::{Errno, Real, Refused};
use crate::os::{At, Clock, Ending, Error, Result};

impl Thread {
    /// Handles the call at which the thread has stopped.
    pub(super) fn answer(&mut self) {
        let (number, arguments) =
            (self.tracee.registers.orig_rax as c_long, self.tracee.arguments());
        if number == SYS_exit {
            return self.exit(arguments[0].0 as u8);
        }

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
                if error == EPIPE && raises_sigpipe(number, arguments) {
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
        let os = &*self.os;
        let with_flags =
            |flags: c_int| registers(&[flags as usize]).map(|it| arguments[0].with(it));

        // SAFETY: the arguments point into another process, and the types have only integers.
        unsafe {
            match (number, arguments) {
                (SYS_futex, _) => return self.futex(arguments),
                (SYS_clone, _) => return self.start(arguments),
                (SYS_fork, _) => return self.start(with_flags(0)),
                (SYS_vfork, _) => return self.start(with_flags(CLONE_VM | CLONE_VFORK)),
                (SYS_execve, [path, words, variables, ..]) => {
                    return self.execute(path.path_in(AT_FDCWD)?.at(), [words, variables]);
                }
                (SYS_execveat, [folder, path, words, variables, ..]) => {
                    return self.execute(path.path_in(folder.int())?.at(), [words, variables]);
                }
                (SYS_set_tid_address, [word, ..]) => {
                    self.join_word = word.0;
                    return Ok(os.thread_id() as usize);
                }
                (SYS_set_robust_list, [head, ..]) => self.robust_list = head.0,
                (SYS_exit_group, [status, ..]) => self.end_process(Ending::Exit(status.0 as u8)),

                (SYS_rt_sigaction, [signal, new, ..]) => return self.set_action(signal.int(), new),
                (SYS_rt_sigtimedwait, [set, info, timeout, ..]) => {
                    return self.wait_for_signal(set, info, timeout.time()?);
                }
                (SYS_pause | SYS_rt_sigsuspend, _) => os.sleep(Duration::MAX)?,
                (SYS_kill, [which, signal, ..]) => self.send(which.int(), None, signal.int())?,
                (SYS_tgkill, [process, thread, signal, ..]) if process.int() > 0 => {
                    self.send(process.int(), Some(thread.0 as u32), signal.int())?;
                }
                (SYS_tgkill, _) => return Err(Errno(EINVAL)),
                (SYS_tkill, [thread, signal, ..]) => {
                    self.send(os.process_id() as c_int, Some(thread.0 as u32), signal.int())?;
                }
                (SYS_signalfd, [fd, set, ..]) => return self.open_signal_file(fd.int(), set, 0),
                (SYS_signalfd4, [fd, set, _, flags, ..]) => {
                    return self.open_signal_file(fd.int(), set, flags.int());
                }
                // nginx asks for a signal on input from its workers, and does without.
                (SYS_fcntl, [fd, command, ..]) if command.int() == F_SETOWN => {
                    _ = os.flags(fd.int())?;
                }
                (SYS_ioctl, [fd, request, ..]) if Ioctl::from(request.0 as u32) == FIOASYNC => {
                    os.flags(fd.int())?;
                    os.note_missing("SIGIO");
                }

                // The real machine may or may not have huge pages, so a node has none.
                (SYS_mmap, [_, _, _, flags, ..]) if flags.int() & MAP_HUGETLB != 0 => {
                    return Err(Errno(ENOMEM));
                }
                (SYS_mmap, _) => return self.map_file(arguments),
                (SYS_msync, _) => return calls::decode(os, number, arguments),
                (SYS_dup2 | SYS_dup3, [fd, new, flags, ..]) => {
                    os.duplicate_as(fd.int(), new.int())?;
                    if number == SYS_dup3 {
                        os.closes_on_exec(new.int(), Some(flags.int() & O_CLOEXEC != 0))?;
                    }
                    return Ok(new.int() as usize);
                }
                (SYS_select | SYS_pselect6, _) => {
                    return super::select::select(os, number, arguments);
                }
                (SYS_mknod, [path, mode, ..]) if mode.0 as u32 & S_IFMT == S_IFIFO => {
                    os.make_fifo(path.path_in(AT_FDCWD)?.at(), mode.0 as u32)?;
                }
                (SYS_mknodat, [folder, path, mode, ..]) if mode.0 as u32 & S_IFMT == S_IFIFO => {
                    os.make_fifo(path.path_in(folder.int())?.at(), mode.0 as u32)?;
                }
                (SYS_chdir, [path, ..]) => os.change_directory(path.path_in(AT_FDCWD)?.at())?,
                (SYS_fchdir, [fd, ..]) => os.change_directory(At(fd.int(), Path::new(".")))?,
                (SYS_getcwd, [out, room, ..]) => {
                    let mut path =
                        os.canonical(At(AT_FDCWD, Path::new(".")))?.into_os_string().into_vec();
                    path.push(0);
                    return if path.len() > room.0 {
                        Err(Errno(ERANGE))
                    } else {
                        out.fill(room.0, &path)
                    };
                }

                // These concern only the caller.
                (
                    SYS_rt_sigpending | SYS_sched_get_priority_min | SYS_sched_get_priority_max,
                    _,
                ) => {
                    return Err(Real);
                }
                (SYS_mincore, [start, length, pages, ..]) => {
                    self.tell_resident([start, length, pages])?;
                }

                _ if let Some(result) = self.identify(number, arguments) => return result,
                _ if let Some(result) = self.relate(number, arguments) => return result,
                _ if let Some(result) = self.time(number, arguments) => return result,
                _ if let Some(result) = self.share(number, arguments) => return result,
                _ if let Some(result) = self.fact(number, arguments) => return result,
                _ if let Some(error) = self.decline(number, arguments) => return Err(Errno(error)),
                _ => {
                    return match calls::decode(os, number, arguments) {
                        // What is harmless within the test's own process need not be so here.
                        Err(Real) => Err(Error::unsupported()),
                        result => result,
                    };
                }
            }
        }
        Ok(0)
    }

    /// The error for a feature that a real kernel may lack too. Runtimes try these, and do without.
    fn decline(&self, number: c_long, [_, _, protocol, ..]: [Argument; 6]) -> Option<c_int> {
        let (error, noted) = match number {
            SYS_clone3
            | SYS_rseq
            | SYS_pkey_alloc
            | SYS_close_range
            | SYS_openat2
            | SYS_fchmodat2
            | SYS_pidfd_open
            | SYS_get_mempolicy
            | SYS_set_mempolicy
            | SYS_mbind
            | SYS_sched_getattr
            | SYS_get_robust_list
            | SYS_move_pages
            | SYS_userfaultfd
            | SYS_keyctl
            | SYS_landlock_create_ruleset
            | SYS_futex_waitv => (ENOSYS, None),
            // A container is not allowed these.
            SYS_perf_event_open | SYS_bpf | SYS_syslog | SYS_settimeofday | SYS_clock_settime => {
                (EPERM, None)
            }
            SYS_socket if protocol.int() == IPPROTO_MPTCP => (EPROTONOSUPPORT, None),

            // A program may not work without these, so the test tells of them.
            SYS_io_uring_setup | SYS_io_setup | SYS_inotify_init | SYS_inotify_init1
            | SYS_memfd_create | SYS_seccomp => (ENOSYS, Some(name(number))),
            _ => return None,
        };
        if let Some(feature) = noted {
            self.os.note_missing(feature);
        }
        Some(error)
    }

    fn futex(&self, arguments: [Argument; 6]) -> Result<usize> {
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
                let timeout = calls::futex_timeout(&*self.os, arguments)?;
                if word.get::<c_int>()? != value.int() {
                    return Err(Errno(EAGAIN));
                }
                self.os.wait_for_wake(word.0, timeout).map(|()| 0)
            },
            FUTEX_WAKE | FUTEX_WAKE_BITSET => wake(value.int().max(1) as usize),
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
    fn tell_resident(&self, arguments @ [_, length, pages]: [Argument; 3]) -> Result {
        self.tracee.call(SYS_mincore, &arguments.map(|it| it.0))?;
        self.tracee.write(pages.0, &vec![1_u8; length.0.div_ceil(PAGE)])
    }

    /// The program has no real descriptors. So it is made to open one of the tracer's, to map that, and to close it.
    pub(super) fn map_file(&self, arguments: [Argument; 6]) -> Result<usize> {
        let [_, _, access, flags, fd, _] = arguments;
        let real = self.os.mappable(fd.int(), access.int(), flags.int())?;
        let path = format!("/proc/{}/fd/{real}\0", std::process::id());
        self.tracee.write(SCRATCH, path.as_bytes())?;

        // Only a simulated file can be open for writing, so no real one is lent for that.
        let mode = self.os.flags(fd.int())? & O_ACCMODE;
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
const fn is_optional(number: c_long, [first, ..]: [Argument; 6]) -> bool {
    match number {
        SYS_clone => first.int() & CLONE_THREAD == 0,
        SYS_timer_create => !matches!(calls::clock(first), Clock::Processor),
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
