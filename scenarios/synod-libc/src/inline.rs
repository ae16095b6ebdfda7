//! System calls that bypass libc, as those of `rustix` do.
//!
//! Since version 5.11, Linux can turn each call that a thread makes from outside one range of addresses into a signal
//! ("syscall user dispatch"). That range is everything above the program, where the shared libraries are.

use std::sync::Once;
use std::{mem, ptr};

use libc::{REG_R8, REG_R9, REG_R10, REG_RAX, REG_RDI, REG_RDX, REG_RSI, c_int};

use crate::calls::intercept;
use crate::current::{errno, set_errno};
use crate::real;
use crate::wrappers::Pointer;

const PR_SET_SYSCALL_USER_DISPATCH: c_int = 59;
const PR_SYS_DISPATCH_ON: usize = 1;

/// Intercepts the inline calls of this thread, if the kernel can.
pub(crate) fn trap() {
    static HANDLER: Once = Once::new();
    // SAFETY: the handler has the type that `SA_SIGINFO` asks for.
    HANDLER.call_once(|| unsafe {
        let mut action: libc::sigaction = mem::zeroed();
        action.sa_sigaction = on_call as *const () as usize;
        action.sa_flags = libc::SA_SIGINFO | libc::SA_NODEFER;
        libc::sigaction(libc::SIGSYS, &raw const action, ptr::null_mut());
    });

    // SAFETY: it only returns a constant of glibc.
    let in_glibc = unsafe { libc::gnu_get_libc_version() }.addr();
    // With an unlimited stack, the libraries are below the program.
    let program = real::program();
    let libraries =
        if in_glibc < program.start { 0..program.start } else { program.end..usize::MAX };
    // SAFETY: the call takes no pointer but the selector, of which there is none.
    unsafe {
        libc::prctl(
            PR_SET_SYSCALL_USER_DISPATCH,
            PR_SYS_DISPATCH_ON,
            libraries.start,
            libraries.len(),
            0_usize,
        )
    };
}

/// The signal interrupts the thread at its own call and nowhere else, so this may do whatever a wrapper does.
unsafe extern "C" fn on_call(_signal: c_int, _info: Pointer, context: *mut libc::ucontext_t) {
    // SAFETY: the kernel passes the saved registers of this thread, and restores them afterwards.
    let saved = unsafe { &mut (*context).uc_mcontext.gregs };
    let number = saved[REG_RAX as usize];
    let registers =
        [REG_RDI, REG_RSI, REG_RDX, REG_R10, REG_R8, REG_R9].map(|it| saved[it as usize] as usize);

    let before = errno();
    // SAFETY: the thread was about to make this very call.
    let result = unsafe {
        intercept("syscall", number, registers).unwrap_or_else(|| real::syscall(number, registers))
    };
    saved[REG_RAX as usize] = if result == -1 { -i64::from(errno()) } else { result };
    set_errno(before);
}
