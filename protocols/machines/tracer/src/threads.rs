//! The start and the end of simulated threads. Each is a real one, with its own stack and thread-locals.

use std::ffi::c_int;
use std::ptr;
use std::sync::{Arc, LazyLock};

use libc::{pthread_key_t, pthread_t};

use crate::current;
use crate::os::{Error, Os, Result};
use crate::real;
use crate::real::Pointer;
use crate::turns::Turn;
use crate::{locks, signals, trap};

/// What a thread runs.
pub type Routine = unsafe extern "C" fn(Pointer) -> Pointer;

/// What a thread owns from its start to its end.
struct Life {
    os: Arc<dyn Os>,
    turn: Arc<Turn>,
    routine: Routine,
    argument: Pointer,
    /// These two are its creator's.
    selector: *mut bool,
    signal_mask: u64,
    owner: locks::Owner,
    whereabouts: String,
    is_last_round: bool,
}

/// glibc runs the destructors of keys after those of Rust's thread-locals, which are thus simulated too.
static LIFE: LazyLock<pthread_key_t> = LazyLock::new(|| {
    let mut key = 0;
    // SAFETY: only `start` and `end` set the key, to what `end` expects.
    assert_eq!(unsafe { libc::pthread_key_create(&raw mut key, Some(end)) }, 0);
    key
});

/// Starts an ordinary thread.
///
/// # Safety
/// As for `pthread_create`.
pub unsafe fn create_real(
    id: *mut pthread_t,
    attributes: Pointer,
    routine: Routine,
    argument: Pointer,
) -> c_int {
    // SAFETY: that is its type, and the arguments are the caller's.
    unsafe {
        let create = real!(pthread_create: unsafe extern "C" fn(*mut pthread_t, Pointer, Routine, Pointer) -> c_int);
        create.expect("glibc has it")(id, attributes, routine, argument)
    }
}

/// Starts a thread that waits for its first turn.
///
/// # Safety
/// As for `pthread_create`.
pub unsafe fn create_simulated(
    os: Arc<dyn Os>,
    id: *mut pthread_t,
    attributes: Pointer,
    routine: Routine,
    argument: Pointer,
) -> Result<(pthread_t, Arc<Turn>)> {
    let turn = Turn::of_new_thread();
    let life = Box::into_raw(Box::new(Life {
        selector: trap::selector(),
        signal_mask: signals::MASK.get(),
        owner: [0; 2],
        whereabouts: os.whereabouts(),
        os,
        turn: Arc::clone(&turn),
        routine,
        argument,
        is_last_round: false,
    }));
    // SAFETY: the caller answers for `id` and the attributes. The box goes to the thread, if there is one.
    unsafe {
        match create_real(id, attributes, start, life.cast()) {
            0 => {
                turn.started.pass();
                Ok((*id, turn))
            }
            number => {
                drop(Box::from_raw(life));
                Err(Error::Errno(number))
            }
        }
    }
}

/// Starts a thread that takes turns like any other, but whose own calls are real. `prepare` gets its system.
#[cfg(target_arch = "x86_64")]
pub(crate) fn spawn(
    creator: &dyn Os,
    mut prepare: impl FnMut(Arc<dyn Os>) -> Box<dyn FnOnce() + Send>,
) -> Result {
    unsafe extern "C" fn run(code: Pointer) -> Pointer {
        // SAFETY: no system needs to live for that, and the box is this thread's.
        let code = unsafe {
            current::set(None);
            Box::from_raw(code.cast::<Box<dyn FnOnce() + Send>>())
        };
        // The hook of a panic has failed the run already.
        _ = std::panic::catch_unwind(std::panic::AssertUnwindSafe(code));
        ptr::null_mut()
    }

    creator.spawn(&mut |os| {
        let (code, mut id) = (Box::into_raw(Box::new(prepare(Arc::clone(&os)))), 0);
        // SAFETY: the routine takes such a box, and nobody joins the thread.
        unsafe {
            let thread = create_simulated(os, &raw mut id, ptr::null_mut(), run, code.cast())?;
            libc::pthread_detach(id);
            Ok(thread)
        }
    })
}

unsafe extern "C" fn start(life: Pointer) -> Pointer {
    // SAFETY: this thread owns the box from `pthread_create`, and only `end` frees it.
    let Life { os, turn, routine, argument, selector, signal_mask, whereabouts, .. } = unsafe {
        assert_eq!(libc::pthread_setspecific(*LIFE, life), 0);
        (*life.cast::<Life>()).owner = locks::register();
        &*life.cast::<Life>()
    };
    signals::MASK.set(*signal_mask);
    // SAFETY: the turn is new, and the key makes glibc call `end`, which takes the text back.
    unsafe {
        turn.wait_for_first();
        trap::inherit(*selector);
        signals::describe_thread(Some(whereabouts));
    }

    let (mut routine, mut result) = (Some(*routine), ptr::null_mut());
    os.run(&mut || {
        let routine = routine.take().expect("a thread runs once");
        // SAFETY: `end` resets the system before it frees it. The routine gets the argument that came with it.
        unsafe {
            current::set(Some(&**os));
            result = routine(*argument);
        }
    });
    result
}

unsafe extern "C" fn end(life: Pointer) {
    // SAFETY: the value of the key is the box from `pthread_create`, which nothing borrows once the system is reset.
    unsafe {
        // A key that is set again gets another round, after the destructors of all other keys.
        if !std::mem::replace(&mut (*life.cast::<Life>()).is_last_round, true) {
            libc::pthread_setspecific(*LIFE, life);
            return;
        }
        current::set(None);
        signals::describe_thread(None);
        locks::unregister((*life.cast::<Life>()).owner);
        let next = Box::from_raw(life.cast::<Life>()).os.end();
        next.give_last();
    }
}
