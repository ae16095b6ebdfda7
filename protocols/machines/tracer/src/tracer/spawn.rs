//! Creates the real process of a program.
//!
//! It shares the memory of the test until it executes, as under `posix_spawn`. A `fork` would copy the tables of all pages,
//! among them those of the simulated disks, and a start script executes hundreds of programs.

use std::ffi::{CString, OsStr, OsString};
use std::fs::File;
use std::os::fd::AsRawFd as _;
use std::os::unix::ffi::OsStrExt as _;
use std::path::Path;
use std::{io, ptr};

use libc::*;

use super::child::Child;
use super::facts::STACK_BYTES;
use super::signals::bit;
use crate::argument::registers;
use crate::current::errno;
use crate::{real, tape};

/// The stack of the new process until it executes.
const OWN_STACK_BYTES: usize = 64 << 10;

/// The arguments of `execve`.
#[derive(Hash)]
pub(super) struct Invocation<'a> {
    pub(super) path: &'a Path,
    /// The first is the name of the program.
    pub(super) arguments: &'a [OsString],
    /// Each is `NAME=value`.
    pub(super) environment: &'a [OsString],
}

/// What the new process needs. It must not allocate, since its parent may hold the lock of the heap.
struct Plan {
    parent: pid_t,
    /// The descriptors that become its standard streams. None of them is one of those.
    streams: [c_int; 3],
    /// The path, the arguments and the environment.
    pointers: [usize; 3],
    /// It leaves its error here.
    error: c_int,
}

fn c_string(text: &OsStr) -> io::Result<CString> {
    Ok(CString::new(text.as_bytes())?)
}

/// The process stops once it has executed its program. It then has these files as its standard streams.
pub(super) fn spawn(invocation: &Invocation<'_>, streams: [&File; 3]) -> io::Result<Child> {
    let path = c_string(invocation.path.as_os_str())?;
    let strings =
        |texts: &[OsString]| texts.iter().map(|it| c_string(it)).collect::<io::Result<Vec<_>>>();
    let lists = [strings(invocation.arguments)?, strings(invocation.environment)?];
    let [arguments, environment] = lists
        .each_ref()
        .map(|list| Vec::from_iter(list.iter().map(|it| it.as_ptr()).chain([ptr::null()])));
    let mut plan = Plan {
        parent: std::process::id() as pid_t,
        streams: streams.map(|file| file.as_raw_fd()),
        pointers: [
            path.as_ptr() as usize,
            arguments.as_ptr() as usize,
            environment.as_ptr() as usize,
        ],
        error: 0,
    };
    assert!(
        plan.streams.iter().all(|fd| *fd > STDERR_FILENO),
        "Rust keeps the standard streams open"
    );

    let id = tape::ask(invocation, Err(ESRCH), || create(&mut plan));
    id.map(Child::new).map_err(io::Error::from_raw_os_error)
}

fn create(plan: &mut Plan) -> Result<pid_t, c_int> {
    let mut stack = vec![0_u128; OWN_STACK_BYTES / size_of::<u128>()];
    // No handler of the test may run in the new process. Until that is confined, only the stops of ptrace may come.
    let before = replace_mask(!bit(SIGTRAP));
    // SAFETY: this thread waits until the new process has executed or ended, so the stack and the plan outlive their use.
    let id = unsafe {
        clone(
            begin,
            stack.as_mut_ptr_range().end.cast(),
            CLONE_VM | CLONE_VFORK | SIGCHLD,
            (&raw mut *plan).cast(),
        )
    };
    let error = errno();
    replace_mask(before);

    if id == -1 {
        return Err(error);
    } else if plan.error != 0 {
        Child::new(id).kill();
        return Err(plan.error);
    }
    Ok(id)
}

fn replace_mask(new: u64) -> u64 {
    let mut old = 0_u64;
    let arguments =
        [SIG_SETMASK as usize, &raw const new as usize, &raw mut old as usize, size_of_val(&new)];
    // SAFETY: both are sets of that size.
    unsafe { real::syscall(SYS_rt_sigprocmask, registers(&arguments)) };
    old
}

extern "C" fn begin(plan: *mut c_void) -> c_int {
    // SAFETY: it is the plan of the parent, which waits.
    let plan = unsafe { &mut *plan.cast::<Plan>() };
    // SAFETY: its pointers are valid.
    plan.error = unsafe { execute(plan) }.unwrap_err();
    1
}

/// Returns only with an error.
unsafe fn execute(plan: &Plan) -> Result<(), c_int> {
    // SAFETY: the pointers are to values of the types that these calls read.
    let call = |number, arguments: &[usize]| match unsafe {
        real::syscall(number, registers(arguments))
    } {
        -1 => Err(errno()),
        result => Ok(result),
    };

    // This covers the time until the tracer has asked for the same. It may have died already.
    call(SYS_prctl, &[PR_SET_PDEATHSIG as usize, SIGKILL as usize])?;
    if call(SYS_getppid, &[])? != plan.parent.into() {
        return Err(ESRCH);
    }
    call(SYS_setsid, &[])?;

    // A shell may have started the test with ignored signals and further descriptors.
    let default = [SIG_DFL; 4];
    for signal in 1..=64 {
        _ = call(SYS_rt_sigaction, &[signal, default.as_ptr() as usize, 0, size_of::<u64>()]);
    }
    for (standard, fd) in plan.streams.into_iter().enumerate() {
        call(SYS_dup2, &[fd as usize, standard])?;
    }
    _ = call(SYS_close_range, &[3, u32::MAX as usize, CLOSE_RANGE_CLOEXEC as usize]);

    // The size of the stack decides where libraries lie. A core of one byte is not even sent to a pipe.
    for (resource, limit) in [(RLIMIT_STACK, STACK_BYTES), (RLIMIT_CORE, 1)] {
        let limits = rlimit { rlim_cur: limit, rlim_max: limit };
        _ = call(SYS_setrlimit, &[resource as usize, &raw const limits as usize]);
    }
    call(SYS_personality, &[ADDR_NO_RANDOMIZE as usize])?;
    call(SYS_prctl, &[PR_SET_NO_NEW_PRIVS as usize, 1])?;
    call(SYS_ptrace, &[PTRACE_TRACEME as usize])?;
    call(SYS_execve, &plan.pointers).map(drop)
}
