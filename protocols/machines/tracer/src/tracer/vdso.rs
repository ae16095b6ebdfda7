//! Two pages that a program shares with its tracer, in place of the vDSO of Linux.
//!
//! Up to 70 % of a server's calls only read a clock. Virtual time stands still while a thread runs, so the tracer writes it
//! here beforehand. A thread that waits for the clock must still stop, and so only a number of reads in a row are free.
//! The same holds for [wakes](super::wakes) without a waiter.

use std::fs::File;
use std::io::{self, Write as _};
use std::mem::offset_of;
use std::os::fd::AsRawFd as _;
use std::ptr;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicI64, AtomicU32};
use std::time::Duration;

use libc::*;

use crate::tape;

pub(super) const PAGE: usize = 4096;

/// Where a program has the pages: far below its libraries, and far above its heap.
pub(super) const CODE: usize = 0x6f00_0000_0000;
pub(super) const VARIABLES: usize = CODE + PAGE;

/// The code with which the tracer makes a real call in a thread, and room for what the arguments point to.
pub(super) const REAL_CALL: usize = VARIABLES - 16;
pub(super) const SCRATCH: usize = VARIABLES + size_of::<Variables>();

/// The code that takes the place of a call of `futex`, and the one operation that it can answer.
pub(super) const WAKE: usize = REAL_CALL - 96;
pub(super) const PRIVATE_WAKE: c_int = FUTEX_WAKE | FUTEX_PRIVATE_FLAG;

const FREE_READS: i64 = 1024;

/// The highest bits of an address times this number select its count of waiters.
const HASH_FACTOR: u32 = 0x61c8_8647;
const HASH_BITS: u32 = 8;

#[repr(C)]
struct Variables {
    /// Each is a `timespec`.
    wall: [AtomicI64; 2],
    monotonic: [AtomicI64; 2],
    reads_left: AtomicI64,
    /// Futexes share these counts, so only 0 tells anything.
    waiters: [AtomicU32; 1 << HASH_BITS],
}

std::arch::global_asm!(
    include_str!("vdso.s"),
    page = const PAGE,
    real_call = const REAL_CALL - CODE,
    wall = const PAGE + offset_of!(Variables, wall),
    monotonic = const PAGE + offset_of!(Variables, monotonic),
    reads_left = const PAGE + offset_of!(Variables, reads_left),
    wake = const WAKE - CODE,
    waiters = const PAGE + offset_of!(Variables, waiters),
    private_wake = const PRIVATE_WAKE,
    hash_factor = const HASH_FACTOR,
    hash_shift = const u32::BITS - HASH_BITS,
    futex = const SYS_futex,
    wall_clocks = const 1 << CLOCK_REALTIME | 1 << CLOCK_REALTIME_COARSE,
    monotonic_clocks = const 1 << CLOCK_MONOTONIC | 1 << CLOCK_MONOTONIC_RAW | 1 << CLOCK_MONOTONIC_COARSE,
    clock_gettime = const SYS_clock_gettime,
    gettimeofday = const SYS_gettimeofday,
    getpid = const SYS_getpid,
);

unsafe extern "C" {
    safe static synod_vdso: [u8; PAGE];
}

/// The address of the variables in the tracer.
pub(super) struct Vdso(usize);

impl Vdso {
    /// Also returns the file that the program has to map.
    pub(super) fn new() -> io::Result<(Self, File)> {
        let mut file = tape::shared_file()?;
        file.write_all(&synod_vdso)?;
        file.set_len(2 * PAGE as u64)?;

        let access = PROT_READ | PROT_WRITE;
        // SAFETY: a mapping at an address that Linux chooses replaces nothing.
        let address = unsafe {
            mmap(ptr::null_mut(), PAGE, access, MAP_SHARED, file.as_raw_fd(), PAGE as off_t)
        };
        if address == MAP_FAILED {
            return Err(io::Error::last_os_error());
        }
        Ok((Self(address as usize), file))
    }

    const fn variables(&self) -> &Variables {
        // SAFETY: the page is mapped for as long as this lives, and any bits are valid.
        unsafe { &*(self.0 as *const Variables) }
    }

    /// Prepares the next turn of a thread.
    pub(super) fn set(&self, [wall, monotonic]: [Duration; 2]) {
        tape::tell([wall, monotonic], || self.write_clocks([wall, monotonic]));
    }

    fn write_clocks(&self, [wall, monotonic]: [Duration; 2]) {
        let variables = self.variables();
        for ([seconds, nanos], time) in [(&variables.wall, wall), (&variables.monotonic, monotonic)]
        {
            seconds.store(time.as_secs() as i64, Relaxed);
            nanos.store(time.subsec_nanos().into(), Relaxed);
        }
        variables.reads_left.store(FREE_READS, Relaxed);
    }

    /// Makes a wait, during which the wakes of this futex reach the tracer.
    pub(super) fn as_waiter<T>(&self, futex: usize, wait: impl FnOnce() -> T) -> T {
        let place = (futex as u32).wrapping_mul(HASH_FACTOR) >> (u32::BITS - HASH_BITS);
        let count = &self.variables().waiters[place as usize];
        tape::tell((place, true), || _ = count.fetch_add(1, Relaxed));
        let result = wait();
        tape::tell((place, false), || _ = count.fetch_sub(1, Relaxed));
        result
    }

    /// It is negative once the thread has used them up.
    pub(super) fn reads_left(&self) -> i64 {
        tape::ask((), 0, || self.variables().reads_left.load(Relaxed))
    }
}

impl Drop for Vdso {
    fn drop(&mut self) {
        // SAFETY: nothing borrows the page any more.
        unsafe { munmap(self.0 as *mut c_void, PAGE) };
    }
}
