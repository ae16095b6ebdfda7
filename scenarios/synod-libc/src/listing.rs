//! The `DIR` of a simulated directory. Its address is odd, which tells it from one of glibc's on any thread.

use std::ffi::{c_char, c_int};
use std::os::unix::ffi::OsStrExt as _;
use std::{mem, ptr};

use crate::current::simulate;
use crate::os::Fd;
use crate::real::real;
use crate::wrappers::Pointer;

pub(crate) struct Listing {
    fd: Fd,
    /// What `readdir` has returned last.
    entry: libc::dirent64,
}

impl Listing {
    pub(crate) fn open(fd: Fd) -> Pointer {
        // SAFETY: an entry has only integers.
        let listing = Box::new(Self { fd, entry: unsafe { mem::zeroed() } });
        Box::into_raw(listing).map_addr(|address| address + 1).cast()
    }

    fn behind(directory: Pointer) -> Option<*mut Self> {
        (directory.addr() % 2 == 1).then(|| directory.map_addr(|address| address - 1).cast())
    }

    fn next(&mut self) -> Pointer {
        let Some(Ok(Some((name, status)))) = simulate("readdir", |os| os.next_entry(self.fd))
        else {
            return ptr::null_mut();
        };

        self.entry.d_ino = status.inode;
        self.entry.d_reclen = size_of_val(&self.entry) as u16;
        self.entry.d_type = if status.kind == libc::S_IFDIR { libc::DT_DIR } else { libc::DT_REG };
        self.entry.d_name.fill(0);
        let [letters @ .., _end] = &mut self.entry.d_name;
        for (letter, byte) in letters.iter_mut().zip(name.as_bytes()) {
            *letter = *byte as c_char;
        }
        (&raw mut self.entry).cast()
    }
}

macro_rules! functions {
    ($($name:ident($listing:ident) -> $result:ty = $body:expr;)*) => {$(
        #[unsafe(no_mangle)]
        unsafe extern "C" fn $name(directory: Pointer) -> $result {
            // SAFETY: the caller has an open directory to itself. An odd one is a box from `Listing::open`, and any other
            // is for glibc's function, which has this type.
            unsafe {
                match Listing::behind(directory) {
                    Some($listing) => $body,
                    None => real!($name: unsafe extern "C" fn(Pointer) -> $result).expect("glibc has it")(directory),
                }
            }
        }
    )*};
}

functions! {
    readdir(listing) -> Pointer = (*listing).next();
    readdir64(listing) -> Pointer = (*listing).next();
    rewinddir(listing) -> () = _ = libc::lseek((*listing).fd, 0, libc::SEEK_SET);
    dirfd(listing) -> c_int = (*listing).fd;
    closedir(listing) -> c_int = libc::close(Box::from_raw(listing).fd);
}
