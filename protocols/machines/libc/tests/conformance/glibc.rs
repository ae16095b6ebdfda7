//! Functions that C code uses and std does not. Many make their system calls within glibc.

use std::cell::UnsafeCell;
use std::ffi::{CStr, CString, c_int, c_long};
use std::fmt::Debug;
use std::mem::{self, MaybeUninit};
use std::os::fd::AsRawFd;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::ptr::{self, NonNull};
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering::SeqCst};
use std::time::Duration;
use std::{fs, io, iter, thread};

use crate::files::{names_in, open};
use crate::sockets::connection;
use crate::waiting::{PATIENCE, now, timespec};
use crate::{MOMENT, adopt, c_path, check};

probes![
    glibc_user,
    glibc_process_exists,
    glibc_mutex,
    glibc_cond_signal,
    glibc_cond_timeout,
    glibc_timed_wait,
    glibc_ppoll,
    glibc_pwritev2,
    glibc_lockf,
    glibc_glob,
    glibc_readdir_r,
    glibc_seekdir,
    glibc_mkstemps,
    glibc_stdio,
];

/// A pthread mutex with a condition variable.
struct Monitor {
    mutex: UnsafeCell<libc::pthread_mutex_t>,
    condition: UnsafeCell<libc::pthread_cond_t>,
}

// SAFETY: only pthread's functions touch the fields, and those are made for several threads.
unsafe impl Sync for Monitor {}

impl Monitor {
    /// Boxed, since pthread's objects must not move.
    fn new() -> Box<Self> {
        Box::new(Self {
            mutex: UnsafeCell::new(libc::PTHREAD_MUTEX_INITIALIZER),
            condition: UnsafeCell::new(libc::PTHREAD_COND_INITIALIZER),
        })
    }

    fn lock(&self) -> Guard<'_> {
        // SAFETY: the mutex is initialised.
        assert_eq!(unsafe { libc::pthread_mutex_lock(self.mutex.get()) }, 0);
        Guard(self)
    }
}

struct Guard<'a>(&'a Monitor);

impl Guard<'_> {
    fn signal(&self) -> c_int {
        // SAFETY: the condition variable is initialised.
        unsafe { libc::pthread_cond_signal(self.0.condition.get()) }
    }

    fn wait(&self) -> c_int {
        // SAFETY: this thread holds the mutex.
        unsafe { libc::pthread_cond_wait(self.0.condition.get(), self.0.mutex.get()) }
    }

    fn wait_until(&self, deadline: Duration) -> c_int {
        let deadline = timespec(deadline);
        // SAFETY: this thread holds the mutex, and `deadline` outlives the call.
        unsafe {
            libc::pthread_cond_timedwait(self.0.condition.get(), self.0.mutex.get(), &deadline)
        }
    }
}

impl Drop for Guard<'_> {
    fn drop(&mut self) {
        // SAFETY: this thread holds the mutex.
        unsafe { libc::pthread_mutex_unlock(self.0.mutex.get()) };
    }
}

/// An open directory stream.
struct Listing(NonNull<libc::DIR>);

impl Listing {
    fn open(dir: &Path) -> io::Result<Self> {
        let name = c_path(dir);
        // SAFETY: `name` is a C string.
        let stream = unsafe { libc::opendir(name.as_ptr()) };
        NonNull::new(stream).map(Self).ok_or_else(io::Error::last_os_error)
    }

    fn read(&mut self) -> Option<CString> {
        // SAFETY: the stream is open, and the entry is valid until the next call.
        unsafe { name_of(libc::readdir(self.0.as_ptr())) }
    }

    fn read_reentrant(&mut self) -> Option<CString> {
        let (mut room, mut entry) = (MaybeUninit::uninit(), ptr::null_mut());
        // SAFETY: the stream is open. `entry` stays null, or points to the filled `room`.
        unsafe {
            assert_eq!(libc::readdir_r(self.0.as_ptr(), room.as_mut_ptr(), &mut entry), 0);
            name_of(entry)
        }
    }

    fn tell(&self) -> c_long {
        // SAFETY: the stream is open.
        unsafe { libc::telldir(self.0.as_ptr()) }
    }

    fn seek(&mut self, position: c_long) {
        // SAFETY: the stream is open.
        unsafe { libc::seekdir(self.0.as_ptr(), position) };
    }
}

impl Drop for Listing {
    fn drop(&mut self) {
        // SAFETY: the stream is open, and is not used again.
        unsafe { libc::closedir(self.0.as_ptr()) };
    }
}

/// # Safety
/// `entry` is null, or valid up to the end of its name.
unsafe fn name_of(entry: *const libc::dirent) -> Option<CString> {
    if entry.is_null() {
        return None;
    }
    // SAFETY: the caller guarantees it.
    Some(unsafe { CStr::from_ptr((&raw const (*entry).d_name).cast()) }.to_owned())
}

/// The results of `fwrite` and `fclose`.
fn write_with_stdio(path: &Path, mode: &CStr, data: &[u8]) -> io::Result<(usize, c_int)> {
    let name = c_path(path);
    // SAFETY: both arguments are C strings.
    let stream = unsafe { libc::fopen(name.as_ptr(), mode.as_ptr()) };
    if stream.is_null() {
        return Err(io::Error::last_os_error());
    }
    // SAFETY: the stream is open until `fclose`, and the length is that of `data`.
    Ok(unsafe { (libc::fwrite(data.as_ptr().cast(), 1, data.len(), stream), libc::fclose(stream)) })
}

fn glibc_mutex(_: &Path) -> io::Result<impl Debug> {
    let (monitor, count) = (Monitor::new(), AtomicU32::new(0));
    // Without exclusion, one of the increments is lost.
    let increment = || {
        let _guard = monitor.lock();
        let before = count.load(SeqCst);
        thread::sleep(MOMENT);
        count.store(before + 1, SeqCst);
    };
    thread::scope(|scope| {
        scope.spawn(increment);
        increment();
    });
    Ok(count.into_inner())
}

fn glibc_cond_signal(_: &Path) -> io::Result<impl Debug> {
    let (monitor, is_ready) = (Monitor::new(), AtomicBool::new(false));
    Ok(thread::scope(|scope| {
        // Locking before the spawn makes sure that this thread has to wait.
        let guard = monitor.lock();
        let signaller = scope.spawn(|| {
            let guard = monitor.lock();
            is_ready.store(true, SeqCst);
            guard.signal()
        });
        let mut result = 0;
        while result == 0 && !is_ready.load(SeqCst) {
            result = guard.wait();
        }
        drop(guard);
        (result, signaller.join().unwrap())
    }))
}

fn glibc_cond_timeout(_: &Path) -> io::Result<impl Debug> {
    let (monitor, deadline) = (Monitor::new(), now(libc::CLOCK_REALTIME)? + MOMENT);
    let guard = monitor.lock();
    // A wait may end for no reason.
    let error = iter::repeat_with(|| guard.wait_until(deadline)).find(|&result| result != 0);
    Ok((error, now(libc::CLOCK_REALTIME)? >= deadline))
}

fn glibc_timed_wait(_: &Path) -> io::Result<impl Debug> {
    let deadline = now(libc::CLOCK_REALTIME)? + MOMENT;
    let mut semaphore = MaybeUninit::uninit();
    // SAFETY: `semaphore` has room for the result.
    check(unsafe { libc::sem_init(semaphore.as_mut_ptr(), 0, 0) })?;
    // SAFETY: the semaphore is initialised, and has not moved.
    let result = check(unsafe { libc::sem_timedwait(semaphore.as_mut_ptr(), &timespec(deadline)) });
    Ok((result, now(libc::CLOCK_REALTIME)? >= deadline))
}

fn glibc_ppoll(_: &Path) -> io::Result<impl Debug> {
    let (client, _server) = connection()?;
    let mut entry = libc::pollfd { fd: client.as_raw_fd(), events: libc::POLLOUT, revents: 0 };
    // SAFETY: there is one entry, and the signal mask may be null.
    let ready = check(unsafe { libc::ppoll(&mut entry, 1, &timespec(PATIENCE), ptr::null()) })?;
    Ok((ready, entry.revents))
}

fn glibc_pwritev2(dir: &Path) -> io::Result<impl Debug> {
    let path = dir.join("file");
    let file = open(&path)?;
    let parts = [io::IoSlice::new(b"x"), io::IoSlice::new(b"yz")];
    // SAFETY: there are two parts, and `IoSlice` has the layout of `iovec`.
    let written = check(unsafe {
        libc::pwritev2(file.as_raw_fd(), parts.as_ptr().cast(), 2, 1, libc::RWF_DSYNC)
    })?;
    Ok((written, fs::read(&path)?))
}

fn glibc_lockf(dir: &Path) -> io::Result<impl Debug> {
    let file = open(&dir.join("file"))?;
    // SAFETY: the call takes no pointer.
    check(unsafe { libc::lockf(file.as_raw_fd(), libc::F_TLOCK, 0) })
}

fn glibc_glob(dir: &Path) -> io::Result<impl Debug> {
    open(&dir.join("a.log"))?;
    open(&dir.join("b.txt"))?;
    let mut pattern = Vec::new();
    // The path of the directory may itself contain wildcards.
    for &byte in dir.as_os_str().as_bytes() {
        if br"\*?[".contains(&byte) {
            pattern.push(b'\\');
        }
        pattern.push(byte);
    }
    pattern.extend_from_slice(b"/*.log\0");
    // SAFETY: `pattern` ends with NUL, zeroes are an empty `glob_t`, and it is freed once.
    unsafe {
        let mut found: libc::glob_t = mem::zeroed();
        let result = libc::glob(pattern.as_ptr().cast(), 0, None, &mut found);
        let count = found.gl_pathc;
        libc::globfree(&mut found);
        Ok((result, count))
    }
}

fn glibc_readdir_r(dir: &Path) -> io::Result<impl Debug> {
    let inner = dir.join("inner");
    fs::create_dir(&inner)?;
    open(&inner.join("file"))?;
    let mut listing = Listing::open(&inner)?;
    let mut names: Vec<_> = iter::from_fn(|| listing.read_reentrant()).collect();
    names.sort();
    Ok(names)
}

fn glibc_seekdir(dir: &Path) -> io::Result<impl Debug> {
    for name in ["a", "b", "c"] {
        open(&dir.join(name))?;
    }
    let mut listing = Listing::open(dir)?;
    listing.read();
    let position = listing.tell();
    let rest: Vec<_> = iter::from_fn(|| listing.read()).collect();
    listing.seek(position);
    let again: Vec<_> = iter::from_fn(|| listing.read()).collect();
    Ok((rest.len(), rest == again))
}

fn glibc_mkstemps(dir: &Path) -> io::Result<impl Debug> {
    let mut template = c_path(&dir.join(format!("a{}.t", "X".repeat(6)))).into_bytes_with_nul();
    // SAFETY: `template` is a writable C string, and the descriptor is new.
    let _file = unsafe { adopt(libc::mkstemps(template.as_mut_ptr().cast(), 2)) }?;
    Ok(names_in(dir)?.len())
}

fn glibc_stdio(dir: &Path) -> io::Result<impl Debug> {
    let path = dir.join("file");
    let created = write_with_stdio(&path, c"w", b"ab")?;
    let appended = write_with_stdio(&path, c"a", b"c")?;
    Ok((created, appended, fs::read_to_string(&path)?))
}

/// Clients of databases look up the user, for which glibc first asks a daemon through a Unix socket.
fn glibc_user(_: &Path) -> io::Result<impl Debug + use<>> {
    let (mut text, mut found) = ([0; 4096], std::ptr::null_mut());
    // SAFETY: zeros are a valid entry, and the buffer has this length.
    let error = unsafe {
        libc::getpwuid_r(0, &mut std::mem::zeroed(), text.as_mut_ptr(), text.len(), &raw mut found)
    };
    Ok((error, found.is_null()))
}

/// This is how a server checks a PID file. No process has so high a number.
fn glibc_process_exists(_: &Path) -> io::Result<impl Debug + use<>> {
    // SAFETY: the signal 0 is not sent.
    Ok(unsafe { [libc::getpid(), i32::MAX].map(|process| libc::kill(process, 0)) })
}
