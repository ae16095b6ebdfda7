//! `exit` and `abort`, which end a node and not the test program.

use std::ffi::c_int;
use std::sync::atomic::{AtomicUsize, Ordering};

use synod_tracer::for_overrides::{Pointer, outside, report_pending, simulate, zeroed_statics};
use synod_tracer::{Ending, real};

#[unsafe(no_mangle)]
extern "C" fn abort() -> ! {
    simulate("abort", |os| os.exit(Ending::Signal(libc::SIGABRT)));
    report_pending();
    // SAFETY: that is its type.
    outside(|| unsafe { real!(abort: unsafe extern "C" fn() -> !).expect("glibc has it")() })
}

/// A failed `assert` of C code. glibc's own function would abort as it does for a damaged heap.
#[unsafe(no_mangle)]
unsafe extern "C" fn __assert_fail(
    text: Pointer,
    file: Pointer,
    line: c_int,
    function: Pointer,
) -> ! {
    simulate("assert", |os| os.exit(Ending::Signal(libc::SIGABRT)));
    // SAFETY: that is its type, and the arguments are the caller's.
    outside(|| unsafe {
        real!(__assert_fail: unsafe extern "C" fn(Pointer, Pointer, c_int, Pointer) -> !)
            .expect("glibc has it")(text, file, line, function)
    })
}

/// The handlers of `atexit` belong to the test program, so a node runs none.
#[unsafe(no_mangle)]
unsafe extern "C" fn exit(code: c_int) -> ! {
    simulate("exit", |os| {
        let_others_exit();
        os.exit(Ending::Exit(code as u8))
    });
    // SAFETY: that is its type, and the caller wants the process to end.
    outside(|| unsafe {
        real!(exit: unsafe extern "C" fn(c_int) -> !).expect("glibc has it")(code)
    })
}

/// Undoes the claim that `std::process::exit` has just made.
///
/// std lets only one thread ever exit: it stores the address of that thread's `errno` in a private static, and stops any
/// later thread for good, also the one that returns from `main`. No other static has a reason to hold that address.
fn let_others_exit() {
    static CLAIM: AtomicUsize = AtomicUsize::new(0);

    // SAFETY: the statics are mapped, aligned and writable. Their words are read one by one, as the hardware does it
    // atomically, and one is written only if it points into this thread, which never runs again.
    unsafe {
        let own = libc::__errno_location().addr();
        let is_claim = |address: &usize| (*address as *const usize).read_volatile() == own;
        let found = match CLAIM.load(Ordering::Relaxed) {
            0 => zeroed_statics().step_by(size_of::<usize>()).find(is_claim),
            known => Some(known).filter(is_claim),
        };
        if let Some(address) = found {
            AtomicUsize::from_ptr(address as *mut usize).store(0, Ordering::Release);
            CLAIM.store(address, Ordering::Relaxed);
        }
    }
}
