//! Switches between threads without the real kernel, whose switch takes longer than a whole step of a simulation.
//!
//! To its code, a thread is a stack and a pointer to its thread-locals. A new thread lends both to the thread of the
//! simulation, which runs its code, and sleeps until it gets them back in order to exit.

use std::arch::naked_asm;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU32, AtomicUsize, Ordering};

use crate::real;

/// Whether a program may set the pointer to its thread-locals. Debuggers and sanitizers do not expect that.
pub(crate) static IS_AVAILABLE: LazyLock<bool> = LazyLock::new(|| {
    const HWCAP2_FSGSBASE: u64 = 1 << 1;
    // SAFETY: it takes any number.
    let features = unsafe { libc::getauxval(libc::AT_HWCAP2) };
    features & HWCAP2_FSGSBASE != 0 && std::env::var_os("SYNOD_REAL_THREADS").is_none()
});

/// A thread that does not run. Its registers are on its stack.
#[derive(Default)]
pub(crate) struct Context {
    /// Its stack pointer while it waits for a turn, and otherwise 0.
    suspended: AtomicUsize,
    /// The same once it has had its last turn, and the futex that tells its lender.
    finished: AtomicUsize,
    is_returned: AtomicU32,
}

impl Context {
    /// Returns in the first turn, on the real thread that gives it.
    ///
    /// # Safety
    /// It must be the caller's own, and live until the caller has [finished](Self::finish), as it must before it exits.
    pub(crate) unsafe fn lend(&self) {
        let all = u64::MAX;
        // SAFETY: the lender gets no signal, so nothing uses its stack while another thread does.
        unsafe {
            let arguments =
                [libc::SIG_BLOCK as usize, &raw const all as usize, 0, size_of_val(&all), 0, 0];
            real::syscall(libc::SYS_rt_sigprocmask, arguments);
            lend(&self.suspended, &self.is_returned, &self.finished);
        }
    }

    /// Takes the stack pointer, so that it is used once. A new thread may need a few more instructions to store it.
    fn take(&self) -> usize {
        loop {
            match self.suspended.swap(0, Ordering::Acquire) {
                0 => std::thread::yield_now(),
                stack => return stack,
            }
        }
    }

    /// Runs `next`, and returns in the caller's next turn.
    ///
    /// # Safety
    /// It must be the caller's own, and both must only ever have run on this real thread since they were lent.
    pub(crate) unsafe fn switch_to(&self, next: &Self) {
        // SAFETY: `switch` or `lend` has saved the registers there.
        unsafe { switch(&self.suspended, next.take()) };
    }

    /// Runs `next`, and returns at once on the caller's own real thread.
    ///
    /// # Safety
    /// As for [`switch_to`](Self::switch_to), and it must have been lent.
    pub(crate) unsafe fn finish(&self, next: &Self) {
        let stack = next.take();
        self.is_returned.store(1, Ordering::Release);
        real::wake(&self.is_returned);
        // SAFETY: as above. The lender waits for `finished`, which is stored once this real thread has left the stack.
        unsafe { switch(&self.finished, stack) };
    }
}

/// The registers that a call preserves in the System V ABI, with the modes of floating point, and the pointer to the thread-locals.
macro_rules! registers {
    (save) => {
        "push rbp; push rbx; push r12; push r13; push r14; push r15; push qword ptr fs:[0]
         sub rsp, 8; stmxcsr [rsp]; fnstcw [rsp + 4]"
    };
    (restore) => {
        "ldmxcsr [rsp]; fldcw [rsp + 4]; add rsp, 8
         pop rax; wrfsbase rax; pop r15; pop r14; pop r13; pop r12; pop rbx; pop rbp"
    };
}

#[unsafe(naked)]
unsafe extern "C" fn switch(own: *const AtomicUsize, next: usize) {
    naked_asm!(registers!(save), "xchg rsp, rsi", registers!(restore), "mov [rdi], rsi", "ret")
}

/// Between storing its stack pointer and getting one back, this touches neither the stack nor a thread-local.
#[unsafe(naked)]
unsafe extern "C" fn lend(
    suspended: *const AtomicUsize,
    is_returned: *const AtomicU32,
    finished: *const AtomicUsize,
) {
    naked_asm!(
        registers!(save),
        "mov rbx, rdx",
        "mov [rdi], rsp",
        // futex(is_returned, FUTEX_WAIT, 0, no timeout)
        "mov rdi, rsi; mov esi, {wait}; xor edx, edx; xor r10d, r10d",
        "2: mov eax, {futex}; syscall",
        "cmp qword ptr [rbx], 0; jne 3f",
        "mov eax, {sched_yield}; syscall; jmp 2b",
        "3: mov rsp, [rbx]",
        registers!(restore),
        "ret",
        wait = const libc::FUTEX_WAIT | libc::FUTEX_PRIVATE_FLAG,
        futex = const libc::SYS_futex,
        sched_yield = const libc::SYS_sched_yield,
    )
}
