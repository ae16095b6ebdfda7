//! Which operating system a thread has.

use std::cell::Cell;
use std::ptr::NonNull;

use crate::os::{Error, Os, Result};
use crate::trap;

// It has no destructor, because libc is still called while a thread ends.
thread_local!(static CURRENT: Cell<Option<NonNull<dyn Os>>> = const { Cell::new(None) });

/// A thread without a system leaves the selector alone: it may have ended, and share that with one that runs.
fn replace(os: Option<NonNull<dyn Os>>) -> Option<NonNull<dyn Os>> {
    let before = CURRENT.replace(os);
    if before.is_some() != os.is_some() {
        trap::set(os.is_some());
    }
    before
}

/// Runs `code` as on an ordinary thread.
pub fn outside<T>(code: impl FnOnce() -> T) -> T {
    let os = replace(None);
    let result = code();
    replace(os);
    result
}

/// Runs `code` with its calls of libc going to `os`. The threads that it starts are simulated too.
///
/// Calls that pass no wrapper go there only after [`can_trap`](crate::can_trap).
pub fn enter<T>(os: &(dyn Os + 'static), code: impl FnOnce() -> T) -> T {
    struct Restore(Option<NonNull<dyn Os>>);
    impl Drop for Restore {
        fn drop(&mut self) {
            replace(self.0);
        }
    }

    let _restore = Restore(replace(Some(NonNull::from(os))));
    code()
}

/// Sets the system of this thread.
///
/// # Safety
/// It must live until the next call.
pub(crate) unsafe fn set(os: Option<&(dyn Os + 'static)>) {
    replace(os.map(NonNull::from));
}

/// The simulated result of a function, or its error number. `None` leaves the call to glibc.
pub fn simulate<T>(
    function: &str,
    call: impl FnOnce(&dyn Os) -> Result<T>,
) -> Option<std::result::Result<T, i32>> {
    // The simulation uses locks and files itself, so the thread is an ordinary one during the call.
    let pointer = replace(None)?;
    // SAFETY: `enter` and the callers of `set` keep a system alive while it is the current one.
    let os = unsafe { pointer.as_ref() };

    let before = errno();
    let result = match call(os) {
        Ok(value) => Some(Ok(value)),
        Err(Error::Errno(number)) => Some(Err(number)),
        Err(Error::Refused(reason)) => Some(Err(os.refuse(function, &reason))),
        Err(Error::Real) => None,
    };

    set_errno(if let Some(Err(number)) = result { number } else { before });
    replace(Some(pointer));
    result
}

/// The error of the last call of this thread.
pub fn errno() -> i32 {
    std::io::Error::last_os_error().raw_os_error().unwrap_or(0)
}

pub(crate) fn set_errno(number: i32) {
    // SAFETY: glibc returns the address of this thread's own variable.
    unsafe { *libc::__errno_location() = number };
}
