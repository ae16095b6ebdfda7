//! How threads wait for each other, and the state that each has to itself.

use std::arch::asm;
use std::cell::Cell;
use std::ffi::c_int;
use std::fmt::Debug;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Barrier, Condvar, Mutex, mpsc};
use std::{io, mem, panic, thread};

use crate::MOMENT;

probes![
    plain_channel,
    plain_condvar,
    plain_barrier,
    plain_thread_local,
    plain_errno,
    plain_caught_panic,
    thread_yield_spin,
    thread_ids_differ,
    thread_rounding,
    thread_rounding_inherited_and_kept,
    thread_signal_mask,
];

const FE_DOWNWARD: c_int = 0x400;
const FE_UPWARD: c_int = 0x800;

unsafe extern "C" {
    fn fesetround(mode: c_int) -> c_int;
}

fn in_new_thread<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    thread::spawn(work).join().unwrap()
}

/// The rounding modes of x87 and SSE. `fegetround` reads only the first.
fn rounding() -> (u16, u32) {
    let (mut x87, mut mxcsr) = (0_u16, 0_u32);
    // SAFETY: each instruction only stores a register in a variable of its size.
    unsafe {
        asm!("fnstcw word ptr [{}]", in(reg) &raw mut x87, options(nostack));
        asm!("stmxcsr dword ptr [{}]", in(reg) &raw mut mxcsr, options(nostack));
    }
    ((x87 >> 10) & 3, (mxcsr >> 13) & 3)
}

fn set_errno(value: c_int) {
    // SAFETY: the pointer is to this thread's own `errno`.
    unsafe { *libc::__errno_location() = value };
}

/// Blocks or unblocks SIGUSR1 in this thread, and says whether it was blocked.
fn mask_signal(how: c_int) -> bool {
    // SAFETY: zeroes are an empty set, and both sets outlive the calls.
    unsafe {
        let [mut signals, mut before]: [libc::sigset_t; 2] = mem::zeroed();
        libc::sigaddset(&mut signals, libc::SIGUSR1);
        assert_eq!(libc::pthread_sigmask(how, &signals, &mut before), 0);
        libc::sigismember(&before, libc::SIGUSR1) == 1
    }
}

fn plain_channel(_: &Path) -> io::Result<impl Debug> {
    let (sender, receiver) = mpsc::sync_channel::<u8>(0);
    let early = receiver.recv_timeout(MOMENT);
    let sending = thread::spawn(move || sender.send(1));
    Ok((early, receiver.recv(), receiver.recv(), sending.join().unwrap()))
}

fn plain_condvar(_: &Path) -> io::Result<impl Debug> {
    let (mutex, condition) = (Mutex::new(()), Condvar::new());
    let (_guard, result) =
        condition.wait_timeout_while(mutex.lock().unwrap(), MOMENT, |_| true).unwrap();
    Ok(result.timed_out())
}

fn plain_barrier(_: &Path) -> io::Result<impl Debug> {
    let (barrier, passed) = (Barrier::new(8), Mutex::new(0));
    thread::scope(|scope| {
        for _ in 0..8 {
            scope.spawn(|| {
                barrier.wait();
                *passed.lock().unwrap() += 1;
            });
        }
    });
    Ok(passed.into_inner().unwrap())
}

fn plain_thread_local(_: &Path) -> io::Result<impl Debug> {
    thread_local!(static VALUE: Cell<u8> = const { Cell::new(0) });
    VALUE.set(1);
    Ok((in_new_thread(|| VALUE.replace(2)), VALUE.get()))
}

fn plain_errno(_: &Path) -> io::Result<impl Debug> {
    set_errno(0);
    // Joining may change `errno`, but not to this value.
    in_new_thread(|| set_errno(libc::EDOM));
    Ok(io::Error::last_os_error().raw_os_error() == Some(libc::EDOM))
}

fn plain_caught_panic(_: &Path) -> io::Result<impl Debug> {
    let caught: thread::Result<()> = panic::catch_unwind(|| panic!("handled"));
    Ok(caught.is_err())
}

fn thread_yield_spin(_: &Path) -> io::Result<impl Debug> {
    let is_done = AtomicBool::new(false);
    thread::scope(|scope| {
        scope.spawn(|| {
            thread::sleep(MOMENT);
            is_done.store(true, Ordering::SeqCst);
        });
        while !is_done.load(Ordering::SeqCst) {
            thread::yield_now();
        }
    });
    Ok(())
}

fn thread_ids_differ(_: &Path) -> io::Result<impl Debug> {
    // SAFETY: the call has no precondition.
    let id = || unsafe { libc::gettid() };
    Ok(in_new_thread(id) != id())
}

fn thread_rounding(_: &Path) -> io::Result<impl Debug> {
    // SAFETY: the thread ends without computing with floats.
    let result = in_new_thread(|| unsafe { fesetround(FE_UPWARD) });
    Ok((result, rounding()))
}

fn thread_rounding_inherited_and_kept(_: &Path) -> io::Result<impl Debug> {
    Ok(in_new_thread(|| {
        // SAFETY: neither this thread nor its child computes with floats.
        unsafe { fesetround(FE_UPWARD) };
        let child = in_new_thread(|| {
            let inherited = rounding();
            // SAFETY: the thread ends without computing with floats.
            unsafe { fesetround(FE_DOWNWARD) };
            thread::sleep(MOMENT);
            (inherited, rounding())
        });
        (child, rounding())
    }))
}

fn thread_signal_mask(_: &Path) -> io::Result<impl Debug> {
    Ok(in_new_thread(|| {
        // The process may have been started with any mask.
        mask_signal(libc::SIG_UNBLOCK);
        in_new_thread(|| mask_signal(libc::SIG_BLOCK));
        mask_signal(libc::SIG_UNBLOCK)
    }))
}
