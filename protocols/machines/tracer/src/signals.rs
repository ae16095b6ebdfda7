//! The signal mask of a simulated thread, and the last words of one that gets a fatal signal.

use std::cell::Cell;
use std::sync::OnceLock;
use std::{mem, ptr};

use libc::{SIGBUS, SIGFPE, SIGILL, SIGSEGV, c_int};

use crate::current::outside;
use crate::real::Pointer;

const FATAL: [(c_int, &str); 4] = [
    (SIGSEGV, "SIGSEGV (a stack overflow or an invalid address)"),
    (SIGBUS, "SIGBUS"),
    (SIGILL, "SIGILL"),
    (SIGFPE, "SIGFPE"),
];

static EARLIER: OnceLock<[libc::sigaction; FATAL.len()]> = OnceLock::new();

thread_local! {
    /// It is only stored. A node gets no signals, and a real mask would block the trap.
    pub(crate) static MASK: Cell<u64> = const { Cell::new(0) };
    /// The name of the signal that is being handled.
    static PENDING: Cell<Option<&'static str>> = const { Cell::new(None) };
    static WHEREABOUTS: Cell<Option<*const str>> = const { Cell::new(None) };
}

/// Sets the text that tells where this thread belongs.
///
/// # Safety
/// It must live until the next call.
pub(crate) unsafe fn describe_thread(text: Option<&str>) {
    WHEREABOUTS.set(text.map(ptr::from_ref));
    install();
}

/// Installs the handler of the fatal signals, once.
pub(crate) fn install() {
    EARLIER.get_or_init(|| {
        // SAFETY: the handler has the type that `SA_SIGINFO` asks for.
        FATAL.map(|(signal, _)| unsafe {
            let [mut action, mut earlier]: [libc::sigaction; 2] = mem::zeroed();
            action.sa_sigaction = on_fatal as *const () as usize;
            action.sa_flags = libc::SA_ONSTACK | libc::SA_SIGINFO;
            libc::sigaction(signal, &raw const action, &raw mut earlier);
            earlier
        })
    });
}

/// Asks the earlier handler, which may recover. That of std aborts for a stack overflow, and otherwise removes itself, so
/// that the faulty instruction ends the program. All tests share the memory that may be damaged, so none could go on.
unsafe extern "C" fn on_fatal(signal: c_int, info: Pointer, context: Pointer) {
    #[cfg(target_arch = "x86_64")]
    if signal == SIGSEGV {
        // SAFETY: these are the arguments of its handler.
        if unsafe { crate::tracer::own_traps::execute(info.cast(), context.cast()) } {
            return;
        }
    }

    let place = FATAL.iter().position(|(fatal, _)| *fatal == signal);
    let Some((place, earlier)) = place.zip(EARLIER.get()) else { return };
    PENDING.set(Some(FATAL[place].1));

    // SAFETY: any value but these two is a handler, which takes these arguments or only the first.
    outside(|| unsafe {
        match earlier[place].sa_sigaction {
            libc::SIG_DFL | libc::SIG_IGN => _ = libc::signal(signal, libc::SIG_DFL),
            handler => mem::transmute::<usize, extern "C" fn(c_int, Pointer, Pointer)>(handler)(
                signal, info, context,
            ),
        }
        let mut action: libc::sigaction = mem::zeroed();
        libc::sigaction(signal, ptr::null(), &raw mut action);
        if action.sa_sigaction == libc::SIG_DFL {
            report_pending();
        }
    });
    PENDING.set(None);
}

pub(crate) fn abort_within_glibc() -> ! {
    PENDING.set(Some("SIGABRT (raised by the code, or by glibc for damaged memory)"));
    std::process::abort()
}

/// Called before the program dies. It takes no lock and allocates nothing.
pub fn report_pending() {
    let Some((signal, text)) = PENDING.take().zip(WHEREABOUTS.get()) else { return };
    // SAFETY: `describe_thread` was promised that the text lives.
    unsafe {
        for part in ["\nerror: ", signal, " in ", &*text, "\n"] {
            libc::write(libc::STDERR_FILENO, part.as_ptr().cast(), part.len());
        }
    }
}
