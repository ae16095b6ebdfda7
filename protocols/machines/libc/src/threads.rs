//! Starts and joins threads. Those of a simulated thread are simulated too.

use std::ffi::c_int;

use libc::pthread_t;
use synod_tracer::for_overrides::{
    Pointer, Routine, create_real, create_simulated, outside, simulate,
};
use synod_tracer::real;

#[unsafe(no_mangle)]
unsafe extern "C" fn pthread_create(
    id: *mut pthread_t,
    attributes: Pointer,
    routine: Routine,
    argument: Pointer,
) -> c_int {
    // SAFETY: the arguments are the caller's.
    unsafe {
        match simulate("pthread_create", |os| {
            os.spawn(&mut |os| create_simulated(os, id, attributes, routine, argument))
        }) {
            Some(result) => result.err().unwrap_or(0),
            None => create_real(id, attributes, routine, argument),
        }
    }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn pthread_join(thread: pthread_t, result: Pointer) -> c_int {
    simulate("pthread_join", |os| os.join(thread));
    // SAFETY: that is its type, and the arguments are the caller's.
    outside(|| unsafe {
        real!(pthread_join: unsafe extern "C" fn(pthread_t, Pointer) -> c_int)
            .expect("glibc has it")(thread, result)
    })
}
