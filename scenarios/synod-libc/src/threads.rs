//! The start and the end of simulated threads. Each is a real one, with its own stack and thread-locals.

use std::ffi::c_int;
use std::ptr;
use std::sync::{Arc, LazyLock};

use libc::{pthread_key_t, pthread_t};

use crate::current::{self, outside, simulate};
use crate::os::{Error, Os};
use crate::real::real;
use crate::turns::Turn;
use crate::wrappers::Pointer;
use crate::{locks, signals, trap};

type Routine = unsafe extern "C" fn(Pointer) -> Pointer;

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

#[unsafe(no_mangle)]
unsafe extern "C" fn pthread_create(
    id: *mut pthread_t,
    attributes: Pointer,
    routine: Routine,
    argument: Pointer,
) -> c_int {
    // SAFETY: that is its type.
    let create = unsafe {
        real!(pthread_create: unsafe extern "C" fn(*mut pthread_t, Pointer, Routine, Pointer) -> c_int)
    };
    let create = create.expect("glibc has it");

    let mut create_simulated = |os: Arc<dyn Os>| {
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
            match create(id, attributes, start, life.cast()) {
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
    };
    match simulate("pthread_create", |os| os.spawn(&mut create_simulated)) {
        Some(result) => result.err().unwrap_or(0),
        // SAFETY: the arguments are the caller's.
        None => unsafe { create(id, attributes, routine, argument) },
    }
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

#[unsafe(no_mangle)]
unsafe extern "C" fn pthread_join(thread: pthread_t, result: Pointer) -> c_int {
    simulate("pthread_join", |os| os.join(thread));
    // SAFETY: that is its type, and the arguments are the caller's.
    outside(|| unsafe {
        real!(pthread_join: unsafe extern "C" fn(pthread_t, Pointer) -> c_int)
            .expect("glibc has it")(thread, result)
    })
}
