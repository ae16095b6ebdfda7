//! The real functions, and the few services of the real kernel that a simulation needs.

use std::ffi::{c_long, c_void};
use std::ptr;
use std::sync::atomic::{AtomicPtr, AtomicU32, Ordering};
use std::time::Duration;

use crate::argument::timespec;
use crate::current::errno;

/// glibc's function of this name, if it has one. It is unsafe, because the type must be that of the function.
#[macro_export]
macro_rules! real {
    ($name:ident: $type:ty) => {{
        static ADDRESS: std::sync::atomic::AtomicPtr<std::ffi::c_void> =
            std::sync::atomic::AtomicPtr::new(std::ptr::null_mut());
        let address = $crate::for_overrides::find(&ADDRESS, concat!(stringify!($name), "\0"));
        std::mem::transmute::<*mut std::ffi::c_void, Option<$type>>(address)
    }};
}

/// Any pointer of C.
pub type Pointer = *mut c_void;

/// Looks a function up once. A `OnceLock` would not do, since it waits by calling `syscall`.
pub fn find(cache: &AtomicPtr<c_void>, name: &str) -> *mut c_void {
    let mut address = cache.load(Ordering::Relaxed);
    if address.is_null() {
        assert!(name.ends_with('\0'));
        // SAFETY: the name ends with a zero.
        address = unsafe { libc::dlsym(libc::RTLD_NEXT, name.as_ptr().cast()) };
        cache.store(address, Ordering::Relaxed);
    }
    address
}

/// Makes a real system call.
///
/// # Safety
/// The arguments must be valid for it.
pub unsafe fn syscall(number: c_long, [a, b, c, d, e, f]: [usize; 6]) -> c_long {
    // SAFETY: that is its type, and the caller answers for the arguments.
    unsafe {
        let function = real!(syscall: unsafe extern "C" fn(c_long, ...) -> c_long);
        function.expect("glibc has it")(number, a, b, c, d, e, f)
    }
}

/// Makes a real file that has no name, and is on no disk.
///
/// # Errors
/// If the process has no descriptor left.
pub fn memory_file() -> std::io::Result<std::fs::File> {
    // SAFETY: the name is a C string, and nothing else owns a new descriptor.
    unsafe {
        match libc::memfd_create(c"synod".as_ptr(), libc::MFD_CLOEXEC) {
            -1 => Err(std::io::Error::last_os_error()),
            fd => Ok(std::os::fd::FromRawFd::from_raw_fd(fd)),
        }
    }
}

/// The first bytes of a real file from this offset on that are no hole. It moves the position.
pub fn data_from(file: &std::fs::File, offset: u64) -> Option<std::ops::Range<u64>> {
    let fd = std::os::fd::AsRawFd::as_raw_fd(file);
    // SAFETY: it takes no pointer.
    let seek =
        |from: u64, whence| u64::try_from(unsafe { libc::lseek(fd, from as i64, whence) }).ok();
    let start = seek(offset, libc::SEEK_DATA)?;
    Some(start..seek(start, libc::SEEK_HOLE)?)
}

/// The addresses of the code and the statics of the program itself.
pub(crate) fn program() -> std::ops::Range<usize> {
    // The linker defines these.
    unsafe extern "C" {
        static __executable_start: u8;
        static _end: u8;
    }
    (&raw const __executable_start).addr()..(&raw const _end).addr()
}

/// The addresses of the whole words among the statics that begin as zeros.
pub fn zeroed_statics() -> std::ops::Range<usize> {
    unsafe extern "C" {
        static __bss_start: u8;
    }
    let word = size_of::<usize>();
    (&raw const __bss_start).addr().next_multiple_of(word)..program().end / word * word
}

/// A word on which a thread waits for as long as it has some value. Rust's locks and channels are made of these.
pub struct Futex<'a> {
    pub(crate) word: &'a AtomicU32,
    pub(crate) expected: u32,
}

impl Futex<'_> {
    /// The address by which it is woken.
    pub fn address(&self) -> usize {
        self.word.as_ptr() as usize
    }

    /// Whether the word has another value now.
    pub fn has_changed(&self) -> bool {
        self.word.load(Ordering::SeqCst) != self.expected
    }

    /// Whether the word is part of a `static`.
    pub fn is_static(&self) -> bool {
        program().contains(&self.address())
    }

    /// Waits in real time. Returns false if the time has run out.
    pub fn wait_really(&self, timeout: Option<Duration>) -> bool {
        let timeout = timeout.map(timespec);
        let timeout = timeout.as_ref().map_or(ptr::null(), ptr::from_ref);
        let operation = (libc::FUTEX_WAIT | libc::FUTEX_PRIVATE_FLAG) as usize;
        let arguments = [self.address(), operation, self.expected as usize, timeout as usize, 0, 0];
        // SAFETY: the kernel only reads the word and the timeout, which outlive the call.
        unsafe { syscall(libc::SYS_futex, arguments) == 0 || errno() != libc::ETIMEDOUT }
    }
}

pub(crate) fn wake(word: &AtomicU32) {
    let operation = (libc::FUTEX_WAKE | libc::FUTEX_PRIVATE_FLAG) as usize;
    // SAFETY: waking accesses no memory.
    unsafe { syscall(libc::SYS_futex, [word.as_ptr() as usize, operation, 1, 0, 0, 0]) };
}

/// Stops one thread until another lets it pass. `thread::park` would take the token of the code under test.
#[derive(Default)]
pub(crate) struct Gate(AtomicU32);

impl Gate {
    const CLOSED: u32 = 0;
    const OPEN: u32 = 1;
    const AWAITED: u32 = 2;

    /// Lets the thread pass once.
    pub(crate) fn open(&self) {
        if self.0.swap(Self::OPEN, Ordering::AcqRel) == Self::AWAITED {
            wake(&self.0);
        }
    }

    /// Waits until it is open, and closes it again.
    pub(crate) fn pass(&self) {
        while self.0.swap(Self::AWAITED, Ordering::AcqRel) != Self::OPEN {
            Futex { word: &self.0, expected: Self::AWAITED }.wait_really(None);
        }
        self.0.store(Self::CLOSED, Ordering::Release);
    }
}

/// Ends this thread without running any more of its code. To the program, it looks like one that waits for ever.
pub(crate) fn exit_thread() -> ! {
    loop {
        // SAFETY: the first call keeps the kernel from telling glibc of the exit. So the stack and the thread-locals are
        // never freed, and whatever points to them stays valid.
        unsafe {
            syscall(libc::SYS_set_tid_address, [0; 6]);
            syscall(libc::SYS_exit, [0; 6]);
        }
    }
}
