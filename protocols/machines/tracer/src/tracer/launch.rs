//! Starts a process so that nothing in it depends on the moment or on the test's own state.

use std::fs::File;
use std::io::{self, ErrorKind};
use std::mem;
use std::time::Duration;

use libc::*;

use super::child::Child;
use super::filter;
use super::process::Tree;
use super::spawn::{Invocation, spawn};
use super::tracee::{SYSCALL, Stop, TICK, Tracee, result_of};
use super::vdso::{CODE, PAGE, SCRATCH, VARIABLES};
use crate::argument;
use crate::os::Error::Errno;
use crate::os::{Os, Result};

/// The processor time after which a running thread is looked at.
pub(super) const TICK_TIME: Duration = Duration::from_millis(4);

const WORD: usize = size_of::<usize>();

pub(super) const ARCH_SET_CPUID: usize = 0x1012;

/// The code segment of a 64-bit program.
const USER_CS: u64 = 0x33;

const NO_CONTEXTS: &str = "all simulated threads must share the real one that traces it. That needs Linux 5.9 and a \
processor with FSGSBASE, and SYNOD_REAL_THREADS must not be set";

const FORBIDDEN: &str = "Linux does not let this test use ptrace, or turn off the randomisation of addresses. Do not run \
it under `strace -f`, keep kernel.yama.ptrace_scope below 2, and start a container with `--security-opt seccomp=unconfined`";

/// The path at which a new process finds the `copy` that it is given. A path with the tracer's number would differ between runs.
pub(super) const COPY: &str = "/proc/self/fd/1";

/// A process that is stopped before its first instruction.
pub(super) struct Launched {
    pub(super) child: Child,
    pub(super) tracee: Tracee,
    /// Where Linux has put the auxiliary vector.
    pub(super) auxiliary: usize,
}

pub(super) fn launch(
    invocation: &Invocation<'_>,
    copy: Option<&File>,
    tree: &Tree,
) -> io::Result<Launched> {
    if !crate::turns::shares_real_thread() {
        return Err(io::Error::new(ErrorKind::Unsupported, NO_CONTEXTS));
    }

    let null = File::options().write(true).open("/dev/null")?;
    let child = match spawn(invocation, [&tree.pages, copy.unwrap_or(&null), &null]) {
        Ok(child) => child,
        Err(error) if matches!(error.raw_os_error(), Some(EPERM | ENOSYS)) => {
            return Err(io::Error::new(ErrorKind::Unsupported, FORBIDDEN));
        }
        Err(error) => return Err(error),
    };

    let failed = |error| match error {
        Errno(number) => io::Error::other(format!(
            "it cannot be traced: {}",
            io::Error::from_raw_os_error(number)
        )),
        _ => unreachable!("real calls fail with a number"),
    };
    let mut first = Tracee::new(child.id(), child.id()).map_err(failed)?;
    if first.registers.cs != USER_CS {
        return Err(io::Error::new(ErrorKind::Unsupported, "it is no program for x86-64"));
    }
    confine(&first).and_then(|()| start_ticks(&first)).map_err(failed)?;
    let auxiliary = auxiliary_vector(&first).map_err(failed)?;

    // Not all processors can trap `cpuid`. A program then sees the real features, and the number of its core.
    _ = first.call(SYS_arch_prctl, &[ARCH_SET_CPUID, 0]);
    first.store();
    first.set_mask(0);
    Ok(Launched { child, tracee: first, auxiliary })
}

/// Maps the shared pages, and installs the filter.
fn confine(tracee: &Tracee) -> Result {
    let options = PTRACE_O_EXITKILL | PTRACE_O_TRACESECCOMP | PTRACE_O_TRACECLONE;
    // SAFETY: the request takes a number.
    if unsafe { tracee.request(PTRACE_SETOPTIONS, 0, options as usize) } == -1 {
        return Err(io::Error::last_os_error().into());
    }

    let flags = (MAP_SHARED | MAP_FIXED_NOREPLACE) as usize;
    for (address, access) in [(CODE, PROT_READ | PROT_EXEC), (VARIABLES, PROT_READ | PROT_WRITE)] {
        early_call(
            tracee,
            SYS_mmap,
            &[address, PAGE, access as usize, flags, STDIN_FILENO as usize, address - CODE],
        )?;
    }

    let (instructions, first) = (filter::instructions(), SCRATCH + size_of::<sock_fprog>());
    tracee.write(SCRATCH, &[instructions.len(), first])?;
    tracee.write(first, &instructions)?;
    early_call(tracee, SYS_seccomp, &[SECCOMP_SET_MODE_FILTER as usize, 0, SCRATCH])?;
    tracee.call(SYS_prctl, &[PR_SET_TSC as usize, PR_TSC_SIGSEGV as usize]).map(drop)
}

/// Makes a call in a process that has no code for that yet, in place of its first instruction.
fn early_call(tracee: &Tracee, number: c_long, arguments: &[usize]) -> Result<usize> {
    // SAFETY: the request takes a number.
    let replace = |code: usize| unsafe {
        tracee.request(PTRACE_POKETEXT, tracee.registers.rip as usize, code)
    };
    let (original, mut helper) = (tracee.instruction(), *tracee);

    replace(u16::from_le_bytes(SYSCALL).into());
    helper.prepare_call(number, arguments);
    let stop = helper.step();
    replace(usize::from_le_bytes(original));
    if stop == Stop::Signal(SIGTRAP) { result_of(helper.registers.rax) } else { Err(Errno(ESRCH)) }
}

pub(super) fn start_ticks(tracee: &Tracee) -> Result {
    // SAFETY: it has only integers and pointers.
    let mut event: sigevent = unsafe { mem::zeroed() };
    (event.sigev_notify, event.sigev_signo) = (SIGEV_SIGNAL, TICK);
    tracee.write(SCRATCH, &[event])?;
    tracee.call(SYS_timer_create, &[CLOCK_PROCESS_CPUTIME_ID as usize, SCRATCH, SCRATCH])?;

    let [timer] = tracee.words(SCRATCH)?;
    tracee.write(SCRATCH, &[argument::timespec(TICK_TIME); 2])?;
    tracee.call(SYS_timer_settime, &[timer, 0, SCRATCH]).map(drop)
}

/// The address of the auxiliary vector, which follows the arguments and the environment on the stack.
fn auxiliary_vector(tracee: &Tracee) -> Result<usize> {
    let stack = tracee.registers.rsp as usize;
    let [arguments] = tracee.words(stack)?;
    let mut place = stack + (arguments + 2) * WORD;
    while tracee.words(place)? != [0] {
        place += WORD;
    }
    Ok(place + WORD)
}

/// Replaces what that vector has of the real machine: its vDSO, its user, and the bytes from which libc and Go seed themselves.
pub(super) fn fill_auxiliary_vector(tracee: &Tracee, mut place: usize, os: &dyn Os) -> Result {
    let [[user, ..], [group, ..]] = os.identity();
    loop {
        let [key, value] = tracee.words(place)?;
        match key as c_ulong {
            AT_NULL => return Ok(()),
            AT_RANDOM => tracee.write(value, &os.random(16))?,
            AT_SYSINFO_EHDR => tracee.write(place, &[key, CODE])?,
            AT_UID | AT_EUID => tracee.write(place, &[key, user as usize])?,
            AT_GID | AT_EGID => tracee.write(place, &[key, group as usize])?,
            _ => {}
        }
        place += 2 * WORD;
    }
}
