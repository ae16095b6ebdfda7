//! System calls that pass no wrapper: those within glibc, and inline ones such as those of `rustix`.
//!
//! Since version 5.11, Linux on x86-64 can turn each call of a thread into a signal for as long as one byte, the selector,
//! is set ("syscall user dispatch"). It is set exactly while the running thread has a simulated system.
//!
//! `malloc` makes calls while it holds its locks, so nothing on the way of those calls may allocate.

use std::cell::Cell;
use std::ptr;

// These have no destructors, because calls are still trapped while a thread ends.
thread_local! {
    static OWN_SELECTOR: Cell<bool> = const { Cell::new(false) };
    /// The selector of the real thread that runs this one; null while it has none.
    static SELECTOR: Cell<*mut bool> = const { Cell::new(ptr::null_mut()) };
}

/// Whether this kernel can trap the calls of this thread. It prepares the thread for that.
pub fn can_trap() -> bool {
    #[cfg(target_arch = "x86_64")]
    if SELECTOR.get().is_null() && dispatch::enable() {
        SELECTOR.set(OWN_SELECTOR.with(Cell::as_ptr));
    }
    !SELECTOR.get().is_null()
}

pub(crate) fn selector() -> *mut bool {
    SELECTOR.get()
}

/// Prepares a new thread.
///
/// # Safety
/// The argument must be the selector of its creator.
pub(crate) unsafe fn inherit(of_creator: *mut bool) {
    if crate::turns::shares_real_thread() { SELECTOR.set(of_creator) } else { _ = can_trap() }
}

pub(crate) fn set(is_trapped: bool) {
    let selector = SELECTOR.get();
    if !selector.is_null() {
        // SAFETY: it is a thread-local of the real thread that runs this code. Only the kernel reads it.
        unsafe { selector.write_volatile(is_trapped) };
    }
}

#[cfg(target_arch = "x86_64")]
mod dispatch {
    use std::cell::Cell;
    use std::sync::LazyLock;
    use std::{mem, ptr};

    use libc::{REG_R8, REG_R9, REG_R10, REG_RAX, REG_RDI, REG_RDX, REG_RIP, REG_RSI, c_int};

    use crate::calls::{intercept, name};
    use crate::current::{errno, outside, set_errno};
    use crate::real::Pointer;
    use crate::{locks, real};

    const PR_SET_SYSCALL_USER_DISPATCH: c_int = 59;
    const PR_SYS_DISPATCH_ON: usize = 1;

    /// The return from a handler is a call itself, and the only one that is exempt. glibc's code for it is this short.
    const RETURN_BYTES: usize = 16;

    pub(super) fn enable() -> bool {
        // SAFETY: the handler has the type that `SA_SIGINFO` asks for.
        static RETURN: LazyLock<usize> = LazyLock::new(|| unsafe {
            let mut action: libc::sigaction = mem::zeroed();
            action.sa_sigaction = on_call as *const () as usize;
            action.sa_flags = libc::SA_SIGINFO | libc::SA_NODEFER;
            libc::sigaction(libc::SIGSYS, &raw const action, ptr::null_mut());
            libc::sigaction(libc::SIGSYS, ptr::null(), &raw mut action);
            action.sa_restorer.map_or(0, |code| code as usize)
        });

        let selector = super::OWN_SELECTOR.with(Cell::as_ptr);
        // SAFETY: the selector lives as long as this thread.
        unsafe {
            libc::prctl(
                PR_SET_SYSCALL_USER_DISPATCH,
                PR_SYS_DISPATCH_ON,
                *RETURN,
                RETURN_BYTES,
                selector,
            ) == 0
        }
    }

    /// The signal interrupts the thread at its own call and nowhere else, so this may do whatever a wrapper does.
    unsafe extern "C" fn on_call(_signal: c_int, _info: Pointer, context: *mut libc::ucontext_t) {
        // SAFETY: the kernel passes the saved registers of this thread, and restores them afterwards.
        let saved = unsafe { &mut (*context).uc_mcontext.gregs };
        let number = saved[REG_RAX as usize];
        let registers = [REG_RDI, REG_RSI, REG_RDX, REG_R10, REG_R8, REG_R9]
            .map(|it| saved[it as usize] as usize);
        let is_of_library = !real::program().contains(&(saved[REG_RIP as usize] as usize));

        let before = errno();
        // SAFETY: the thread was about to make this very call.
        let result = unsafe {
            if number == libc::SYS_futex
                && is_of_library
                && outside(|| locks::wait_for_outsider(registers))
            {
                0
            } else {
                intercept(name(number), number, registers)
                    .unwrap_or_else(|| outside(|| real::syscall(number, registers)))
            }
        };
        saved[REG_RAX as usize] = if result == -1 { -i64::from(errno()) } else { result };
        set_errno(before);
    }
}
