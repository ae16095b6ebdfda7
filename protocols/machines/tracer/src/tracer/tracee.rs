//! One real thread under ptrace: its stops, registers and memory.
//!
//! A request can fail only if something outside has killed the process. The next stop reports that, so most results are
//! not looked at.

use std::borrow::Cow;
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
use crate::real;

pub(super) const SYSCALL: [u8; 2] = [0x0f, 0x05];

/// The signal that a program gets at intervals of its processor time. No other can be neither blocked nor fatal.
pub(super) const TICK: c_int = SIGSTOP;

/// As the number of a call, this makes Linux skip it.
const NO_CALL: u64 = u64::MAX;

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
    fn next(which: pid_t) -> Self {
        match child::wait(which) {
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
        let Stop::Signal(_) = Stop::next(thread) else { return Err(Errno(ESRCH)) };
        // SAFETY: it has only integers.
        let mut tracee = Self { process, thread, registers: unsafe { mem::zeroed() } };
        tracee.load();
        Ok(tracee)
    }

    /// # Safety
    /// `data` must be valid for the request.
    pub(super) unsafe fn request(&self, request: c_uint, address: usize, data: usize) -> c_long {
        // SAFETY: the caller says so, and no request takes an address within this process.
        unsafe { ptrace(request, self.thread, address, data) }
    }

    /// # Safety
    /// The request must write a `T`, for which any bits are valid.
    pub(super) unsafe fn fetch<T>(&self, request: c_uint) -> T {
        // SAFETY: the caller says so.
        unsafe {
            let mut value: T = mem::zeroed();
            self.request(request, size_of::<T>(), &raw mut value as usize);
            value
        }
    }

    fn load(&mut self) {
        // SAFETY: that is the type of the request.
        self.registers = unsafe { self.fetch(PTRACE_GETREGS) };
    }

    /// Writes its registers. If it is about to make a call, that is skipped.
    pub(super) fn store(&mut self) {
        self.registers.orig_rax = NO_CALL;
        // SAFETY: that is the type of the request.
        unsafe { self.request(PTRACE_SETREGS, 0, &raw const self.registers as usize) };
    }

    pub(super) fn mask(&self) -> u64 {
        // SAFETY: that is the type of the request.
        unsafe { self.fetch(PTRACE_GETSIGMASK) }
    }

    pub(super) fn set_mask(&self, mask: u64) {
        // SAFETY: that is the type of the request.
        unsafe { self.request(PTRACE_SETSIGMASK, size_of_val(&mask), &raw const mask as usize) };
    }

    /// Makes a signal pending. The thread is stopped, so it arrives exactly where that resumes.
    pub(super) fn raise(&self, signal: c_int) {
        let arguments = [self.process, self.thread, signal].map(|it| it as usize);
        // SAFETY: it takes no pointer.
        unsafe { real::syscall(SYS_tgkill, registers(&arguments)) };
    }

    /// The same for whichever thread of its process first takes it.
    pub(super) fn raise_in_process(&self, signal: c_int) {
        // SAFETY: it takes no pointer.
        unsafe { real::syscall(SYS_kill, registers(&[self.process as usize, signal as usize])) };
    }

    fn go(&mut self, how: c_uint, signal: c_int, awaited: pid_t) -> Stop {
        // SAFETY: these requests take a number.
        unsafe { self.request(how, 0, signal as usize) };
        let stop = Stop::next(awaited);
        self.load();
        stop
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
