//! One real thread under ptrace: its stops, registers and memory.
//!
//! A request can fail only if something outside has killed the process. The next stop reports that, so most results are
//! not looked at.

use std::borrow::Cow;
use std::hash::Hash;
use std::mem;

use libc::*;

use super::child;
use super::signals::bit;
use super::vdso::REAL_CALL;
use crate::argument::Argument;
use crate::argument::registers;
use crate::memory::Memory;
use crate::os::Error::Errno;
use crate::os::Result;
use crate::{real, tape};

pub(super) const SYSCALL: [u8; 2] = [0x0f, 0x05];

/// The signal that a program gets at intervals of its processor time. No other can be neither blocked nor fatal.
pub(super) const TICK: c_int = SIGSTOP;

/// As the number of a call, this makes Linux skip it.
const NO_CALL: u64 = u64::MAX;

/// The set of the extended registers in `elf.h`, and more room than any processor needs for them.
const NT_X86_XSTATE: usize = 0x202;
const MOST_EXTENDED_BYTES: usize = 32 << 10;

/// Only real-time signals can be pending more than once.
const MOST_PENDING: usize = 128;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Stop {
    /// It is about to make a call.
    Call,
    /// It is about to get a signal.
    Signal(c_int),
    /// It has started a thread or a process.
    Cloned,
    /// This signal has ended the process.
    Dead(c_int),
}

impl Stop {
    /// That of a thread, or of any in a group.
    fn next(which: pid_t) -> Self {
        match child::wait(which.signum() * tape::real_id(which.abs())) {
            Some(status) if WIFSTOPPED(status) => match status >> 16 {
                PTRACE_EVENT_SECCOMP => Self::Call,
                PTRACE_EVENT_CLONE => Self::Cloned,
                _ => Self::Signal(WSTOPSIG(status)),
            },
            Some(status) if WIFSIGNALED(status) => Self::Dead(WTERMSIG(status)),
            _ => Self::Dead(SIGKILL),
        }
    }
}

#[derive(Clone, Copy)]
pub(super) struct Tracee {
    pub(super) process: pid_t,
    pub(super) thread: pid_t,
    /// As of its last stop, with the changes that [`store`](Self::store) will make.
    pub(super) registers: user_regs_struct,
}

impl Tracee {
    /// Waits for the first stop of a new thread.
    pub(super) fn new(process: pid_t, thread: pid_t) -> Result<Self> {
        match tape::ask(thread, Stop::Dead(SIGKILL), || Stop::next(thread)) {
            Stop::Signal(_) => Ok(Self::stopped(process, thread)),
            _ => Err(Errno(ESRCH)),
        }
    }

    /// A thread that has stopped already.
    pub(super) fn stopped(process: pid_t, thread: pid_t) -> Self {
        // SAFETY: it has only integers.
        let mut tracee = Self { process, thread, registers: unsafe { mem::zeroed() } };
        tracee.load();
        tracee
    }

    /// No tape has this.
    ///
    /// # Safety
    /// `data` must be valid for the request.
    unsafe fn ptrace(&self, request: c_uint, address: usize, data: usize) -> c_long {
        // SAFETY: the caller says so.
        unsafe { ptrace(request, tape::real_id(self.thread), address, data) }
    }

    /// # Safety
    /// The request must take a number.
    pub(super) unsafe fn request(&self, request: c_uint, address: usize, data: usize) -> c_long {
        // SAFETY: the caller says so.
        let act = || unsafe { self.ptrace(request, address, data) };
        tape::ask((self.thread, request, address, data), -1, act)
    }

    /// # Safety
    /// The request must write a `T`, for which any bits are valid.
    pub(super) unsafe fn fetch<T: Copy + 'static>(&self, request: c_uint) -> T {
        let act = || {
            let mut bytes = vec![0_u8; size_of::<T>()];
            // SAFETY: the caller says so.
            unsafe { self.ptrace(request, bytes.len(), bytes.as_mut_ptr() as usize) };
            Ok(bytes)
        };
        // SAFETY: any bits are valid, and their number is checked.
        unsafe {
            match tape::ask_for_bytes((self.thread, request), act) {
                Ok(bytes) if bytes.len() == size_of::<T>() => {
                    bytes.as_ptr().cast::<T>().read_unaligned()
                }
                _ => mem::zeroed(),
            }
        }
    }

    /// # Safety
    /// The request must read a `T`, which has no padding.
    pub(super) unsafe fn put<T>(&self, request: c_uint, value: &T) {
        // SAFETY: the caller says so.
        unsafe {
            let bytes =
                std::slice::from_raw_parts((&raw const *value).cast::<u8>(), size_of::<T>());
            tape::tell((self.thread, request, bytes), || {
                self.ptrace(request, bytes.len(), bytes.as_ptr() as usize);
            });
        }
    }

    fn load(&mut self) {
        // SAFETY: that is the type of the request.
        self.registers = unsafe { self.fetch(PTRACE_GETREGS) };
    }

    /// Writes its registers. If it is about to make a call, that is skipped.
    pub(super) fn store(&mut self) {
        self.registers.orig_rax = NO_CALL;
        self.store_with_call();
    }

    /// The same without skipping anything.
    pub(super) fn store_with_call(&self) {
        // SAFETY: that is the type of the request.
        unsafe { self.put(PTRACE_SETREGS, &self.registers) };
    }

    pub(super) fn extended_registers(&self) -> Option<Vec<u8>> {
        let mut bytes = vec![0_u8; MOST_EXTENDED_BYTES];
        let mut range = iovec { iov_base: bytes.as_mut_ptr().cast(), iov_len: bytes.len() };
        // SAFETY: the range has room for so many.
        let result =
            unsafe { self.ptrace(PTRACE_GETREGSET, NT_X86_XSTATE, &raw mut range as usize) };
        bytes.truncate(range.iov_len);
        (result == 0).then_some(bytes)
    }

    pub(super) fn set_extended_registers(&self, bytes: &[u8]) -> Result {
        let mut range = iovec { iov_base: bytes.as_ptr().cast_mut().cast(), iov_len: bytes.len() };
        // SAFETY: it only reads those bytes.
        match unsafe { self.ptrace(PTRACE_SETREGSET, NT_X86_XSTATE, &raw mut range as usize) } {
            0 => Ok(()),
            _ => Err(std::io::Error::last_os_error().into()),
        }
    }

    /// The signals that wait for it, or with `PTRACE_PEEKSIGINFO_SHARED` for its process. `None` if they are too many.
    pub(super) fn pending(&self, flags: c_uint) -> Option<Vec<c_int>> {
        let arguments = ptrace_peeksiginfo_args { off: 0, flags, nr: MOST_PENDING as i32 };
        // SAFETY: any bits are valid, and there is room for as many as it asks for.
        let (all, count) = unsafe {
            let mut all: [siginfo_t; MOST_PENDING] = mem::zeroed();
            let count = self.ptrace(
                PTRACE_PEEKSIGINFO,
                &raw const arguments as usize,
                all.as_mut_ptr() as usize,
            );
            (all, usize::try_from(count).ok().filter(|count| *count < MOST_PENDING)?)
        };
        Some(all[..count].iter().map(|it| it.si_signo).filter(|signal| *signal != TICK).collect())
    }

    pub(super) fn mask(&self) -> u64 {
        // SAFETY: that is the type of the request.
        unsafe { self.fetch(PTRACE_GETSIGMASK) }
    }

    pub(super) fn set_mask(&self, mask: u64) {
        // SAFETY: that is the type of the request.
        unsafe { self.put(PTRACE_SETSIGMASK, &mask) };
    }

    /// Makes a signal pending. The thread is stopped, so it arrives exactly where that resumes.
    pub(super) fn raise(&self, signal: c_int) {
        tape::tell((self.thread, SYS_tgkill, signal), || {
            let [process, thread] =
                [self.process, self.thread].map(|id| tape::real_id(id) as usize);
            // SAFETY: it takes no pointer.
            unsafe { real::syscall(SYS_tgkill, registers(&[process, thread, signal as usize])) };
        });
    }

    /// The same for whichever thread of its process first takes it.
    pub(super) fn raise_in_process(&self, signal: c_int) {
        tape::tell((self.process, SYS_kill, signal), || {
            let process = tape::real_id(self.process) as usize;
            // SAFETY: it takes no pointer.
            unsafe { real::syscall(SYS_kill, registers(&[process, signal as usize])) };
        });
    }

    fn go(&mut self, how: c_uint, signal: c_int, awaited: pid_t) -> Stop {
        self.advance((how, signal), Stop::Dead(SIGKILL), |tracee| {
            // SAFETY: these requests take a number.
            unsafe { tracee.ptrace(how, 0, signal as usize) };
            let stop = Stop::next(awaited);
            tracee.load();
            stop
        })
    }

    /// Lets it run in some way. A tape has only the result, and the registers afterwards.
    pub(super) fn advance<T: Clone + Send + Sync + 'static>(
        &mut self,
        way: impl Hash,
        if_dead: T,
        act: impl FnOnce(&mut Self) -> T,
    ) -> T {
        let (question, if_dead) = ((self.thread, way), (if_dead, self.registers));
        let (result, registers) = tape::ask(question, if_dead, || (act(self), self.registers));
        self.registers = registers;
        result
    }

    /// The death of the first thread is reported only after all others have been reaped, so it needs a wait for the whole
    /// group. That makes Linux look at each thread, which the others can spare it.
    const fn awaited(&self) -> pid_t {
        if self.thread == self.process { -self.process } else { self.thread }
    }

    /// Runs it until its next stop. It gets the signal at which it has stopped only if that is named here.
    pub(super) fn resume(&mut self, signal: c_int) -> Stop {
        self.go(PTRACE_CONT, signal, self.awaited())
    }

    /// Runs one instruction.
    pub(super) fn step(&mut self) -> Stop {
        loop {
            match self.go(PTRACE_SINGLESTEP, 0, self.awaited()) {
                Stop::Signal(TICK) => {}
                stop => return stop,
            }
        }
    }

    pub(super) const fn arguments(&self) -> [Argument; 6] {
        let user_regs_struct { rdi, rsi, rdx, r10, r8, r9, .. } = self.registers;
        [
            self.at(rdi as usize),
            self.at(rsi as usize),
            self.at(rdx as usize),
            self.at(r10 as usize),
            self.at(r8 as usize),
            self.at(r9 as usize),
        ]
    }

    pub(super) fn prepare_call(&mut self, number: c_long, arguments: &[usize]) {
        let own = &mut self.registers;
        own.rax = number as u64;
        [own.rdi, own.rsi, own.rdx, own.r10, own.r8, own.r9] =
            registers(arguments).map(|it| it as u64);
        self.store();
    }

    /// Makes a real call in it. [`store`](Self::store) must follow before it resumes.
    pub(super) fn call(&self, number: c_long, arguments: &[usize]) -> Result<usize> {
        let (mut helper, mut held) = (self.helper(number, arguments), 0);
        let result = loop {
            match helper.run_call() {
                Stop::Call => break result_of(helper.registers.rdi),
                // Only its own code could handle these, and it would fail at the same instruction again.
                Stop::Signal(SIGSEGV | SIGBUS | SIGILL | SIGSYS) | Stop::Dead(_) => {
                    break Err(Errno(ESRCH));
                }
                Stop::Signal(signal) => held |= bit(signal),
                Stop::Cloned => {}
            }
        };

        for signal in (1..=64).filter(|signal| held & bit(*signal) != 0) {
            self.raise(signal);
        }
        result
    }

    /// The same for a call that lets a pending signal in. Returns the signal at which it has stopped.
    pub(super) fn call_until_signal(&self, number: c_long, arguments: &[usize]) -> Option<c_int> {
        if let Stop::Signal(signal) = self.helper(number, arguments).run_call() {
            Some(signal)
        } else {
            None
        }
    }

    fn helper(&self, number: c_long, arguments: &[usize]) -> Self {
        let mut helper = *self;
        helper.registers.rip = REAL_CALL as u64;
        helper.prepare_call(number, arguments);
        helper
    }

    fn run_call(&mut self) -> Stop {
        loop {
            // The first stop of a new thread is left for that thread.
            match self.go(PTRACE_CONT, 0, self.thread) {
                Stop::Signal(TICK) => {}
                stop => return stop,
            }
        }
    }

    pub(super) const fn at(&self, address: usize) -> Argument {
        Argument(address, Memory { traced: Some(self.process) })
    }

    pub(super) fn read(&self, address: usize, count: usize) -> Result<Vec<u8>> {
        // SAFETY: the memory is that of another process.
        unsafe { self.at(address).slice(count) }.map(Cow::into_owned)
    }

    pub(super) fn words<const N: usize>(&self, address: usize) -> Result<[usize; N]> {
        // SAFETY: the memory is that of another process.
        unsafe { self.at(address).get() }
    }

    pub(super) fn write<T: Copy>(&self, address: usize, values: &[T]) -> Result {
        // SAFETY: the memory is that of another process.
        unsafe { self.at(address).fill(values.len(), values) }.map(drop)
    }

    /// Writes to memory that the program itself cannot, such as its code. Returns the bytes that were there.
    pub(super) fn patch(&self, address: usize, bytes: &[u8]) -> Result<Vec<u8>> {
        let mut replaced = Vec::new();
        for (place, byte) in (address..).zip(bytes) {
            // An aligned word cannot reach into a page that is not mapped.
            let offset = place % size_of::<usize>();
            // SAFETY: glibc returns the word, and ignores the data.
            let mut word =
                unsafe { self.request(PTRACE_PEEKTEXT, place - offset, 0) }.to_le_bytes();
            replaced.push(mem::replace(&mut word[offset], *byte));
            // SAFETY: the request takes a number.
            if unsafe { self.request(PTRACE_POKETEXT, place - offset, usize::from_le_bytes(word)) }
                == -1
            {
                return Err(Errno(EFAULT));
            }
        }
        Ok(replaced)
    }

    /// The first bytes of its next instruction.
    pub(super) fn instruction(&self) -> [u8; 8] {
        // SAFETY: glibc returns the word, and ignores the data.
        unsafe { self.request(PTRACE_PEEKTEXT, self.registers.rip as usize, 0) }.to_le_bytes()
    }
}

/// Linux returns an error as a small negative number.
pub(super) const fn result_of(register: u64) -> Result<usize> {
    match register as i64 {
        error @ -4095..0 => Err(Errno(-error as i32)),
        _ => Ok(register as usize),
    }
}
