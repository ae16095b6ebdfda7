//! Converts the arguments of system calls to Rust values, and results back.
//!
//! # Safety
//! All unsafe functions here have one contract: the argument is null, or points to what the function reads or writes,
//! for as long as the call lasts. Any address of a traced process will do, and any bits must be a valid `T`.

use std::borrow::Cow;
use std::ffi::{CStr, OsStr};
use std::mem::MaybeUninit;
use std::net::{Ipv4Addr, SocketAddr};
use std::os::unix::ffi::OsStrExt as _;
use std::path::Path;
use std::slice;
use std::time::Duration;

use libc::{AF_INET, AF_INET6, EFAULT, EINVAL, iovec, sockaddr_in, sockaddr_in6, socklen_t};

use crate::memory::Memory;
use crate::os::Error::Errno;
use crate::os::{At, Fd, Result};

/// Linux transfers no more in one call.
const MOST_BYTES: usize = i32::MAX as usize;

/// A text is copied in aligned parts of this size, so that none reaches into the next page.
const TEXT_PART: usize = 256;

/// A register, and the memory of the thread that has it.
#[derive(Clone, Copy)]
pub struct Argument(pub(crate) usize, pub(crate) Memory);

/// The owner of an [`At`].
pub struct PathArgument<'a>(Fd, Cow<'a, OsStr>);

impl PathArgument<'_> {
    /// Borrows it.
    pub fn at(&self) -> At<'_> {
        At(self.0, Path::new(&self.1))
    }
}

/// A span of time, as C has it.
pub fn timespec(time: Duration) -> libc::timespec {
    libc::timespec { tv_sec: time.as_secs() as i64, tv_nsec: time.subsec_nanos().into() }
}

impl Argument {
    /// A register of this thread.
    pub const fn own(value: usize) -> Self {
        Self(value, Memory::OWN)
    }

    /// Another value in the same memory.
    pub(crate) const fn with(self, value: usize) -> Self {
        Self(value, self.1)
    }

    pub(crate) const fn plus(self, bytes: usize) -> Self {
        self.with(self.0.wrapping_add(bytes))
    }

    /// The upper half of a register that holds an `int` may be anything.
    pub(crate) const fn int(self) -> i32 {
        self.0 as i32
    }

    pub(crate) fn offset(self) -> Result<u64> {
        u64::try_from(self.0 as i64).map_err(|_| Errno(EINVAL))
    }

    /// A timeout, of which a negative one is none.
    pub fn millis(self) -> Option<Duration> {
        u64::try_from(self.int()).ok().map(Duration::from_millis)
    }

    pub(crate) const fn is_null(self) -> bool {
        self.0 == 0
    }

    pub(crate) const fn pointer<T>(self) -> Result<*mut T> {
        assert!(self.1.traced.is_none(), "only this process has pointers");
        if self.is_null() { Err(Errno(EFAULT)) } else { Ok(self.0 as *mut T) }
    }

    /// Reads what it points to.
    ///
    /// # Safety
    /// It must be null, or point to a `T`.
    pub unsafe fn get<T: Copy>(self) -> Result<T> {
        let mut value = MaybeUninit::<T>::uninit();
        // SAFETY: by the contract, it points to a `T`.
        unsafe {
            self.1.read(self.0, value.as_mut_ptr().cast(), size_of::<T>())?;
            Ok(value.assume_init())
        }
    }

    /// Writes to where it points.
    ///
    /// # Safety
    /// It must be null, or point to room for a `T`.
    pub unsafe fn put<T: Copy>(self, value: T) -> Result {
        // SAFETY: by the contract, it has room for a `T`.
        unsafe { self.1.write(self.0, (&raw const value).cast(), size_of::<T>()) }
    }

    pub(crate) unsafe fn slice<'a, T: Copy>(self, count: usize) -> Result<Cow<'a, [T]>> {
        if count == 0 {
            return Ok(Cow::Borrowed(&[]));
        }
        if self.1 == Memory::OWN {
            // SAFETY: by the contract, it points to so many values.
            return Ok(Cow::Borrowed(unsafe {
                slice::from_raw_parts(self.pointer::<T>()?, count)
            }));
        }
        if count > MOST_BYTES / size_of::<T>() {
            return Err(Errno(EINVAL));
        }

        let mut values = Vec::<T>::with_capacity(count);
        // SAFETY: the vector has that room, and the copy fills it.
        unsafe {
            self.1.read(self.0, values.as_mut_ptr().cast(), count * size_of::<T>())?;
            values.set_len(count);
        }
        Ok(Cow::Owned(values))
    }

    /// Writes as many values as there is room for, and returns their number.
    pub(crate) unsafe fn fill<T: Copy>(self, room: usize, values: &[T]) -> Result<usize> {
        let count = values.len().min(room);
        if count > 0 {
            // SAFETY: by the contract, it has that room. The values are the simulation's own, so they do not overlap it.
            unsafe { self.1.write(self.0, values.as_ptr().cast(), count * size_of::<T>()) }?;
        }
        Ok(count)
    }

    /// Reads a string of C.
    ///
    /// # Safety
    /// It must be null, or point to one that outlives the result.
    pub unsafe fn text<'a>(self) -> Result<Cow<'a, OsStr>> {
        // SAFETY: it has the same contract.
        unsafe { self.text_within(libc::PATH_MAX as usize) }
    }

    pub(crate) unsafe fn text_within<'a>(self, most_bytes: usize) -> Result<Cow<'a, OsStr>> {
        if self.1 == Memory::OWN {
            // SAFETY: by the contract, it points to a C string.
            return Ok(
                OsStr::from_bytes(unsafe { CStr::from_ptr(self.pointer()?) }.to_bytes()).into()
            );
        }

        let mut bytes = Vec::new();
        while bytes.len() < most_bytes {
            let next = self.plus(bytes.len());
            // SAFETY: the memory is that of another process.
            let part = unsafe { next.slice::<u8>(TEXT_PART - next.0 % TEXT_PART) }?;
            let end = CStr::from_bytes_until_nul(&part).ok().map(CStr::to_bytes);
            bytes.extend_from_slice(end.unwrap_or(&part));
            if end.is_some() {
                return Ok(OsStr::from_bytes(&bytes).to_owned().into());
            }
        }
        Err(Errno(libc::ENAMETOOLONG))
    }

    /// Reads a path that is relative to this directory.
    ///
    /// # Safety
    /// As for [`text`](Self::text).
    pub unsafe fn path_in<'a>(self, directory: Fd) -> Result<PathArgument<'a>> {
        // SAFETY: by the contract, it points to a C string.
        Ok(PathArgument(directory, unsafe { self.text() }?))
    }

    pub(crate) unsafe fn time(self) -> Result<Option<Duration>> {
        if self.is_null() {
            return Ok(None);
        }
        // SAFETY: by the contract, it points to a `timespec`.
        match unsafe { self.get() }? {
            libc::timespec { tv_sec: seconds @ 0.., tv_nsec: nanos @ 0..1_000_000_000 } => {
                Ok(Some(Duration::new(seconds as u64, nanos as u32)))
            }
            _ => Err(Errno(EINVAL)),
        }
    }

    pub(crate) unsafe fn address(self) -> Result<SocketAddr> {
        // SAFETY: by the contract, it points to an address. That begins with its family, which tells its type.
        unsafe {
            match self.get::<libc::sa_family_t>()?.into() {
                AF_INET => {
                    let sockaddr_in { sin_addr, sin_port, .. } = self.get()?;
                    Ok((Ipv4Addr::from_bits(u32::from_be(sin_addr.s_addr)), u16::from_be(sin_port))
                        .into())
                }
                AF_INET6 => {
                    let sockaddr_in6 { sin6_addr, sin6_port, .. } = self.get()?;
                    Ok((sin6_addr.s6_addr, u16::from_be(sin6_port)).into())
                }
                _ => Err(Errno(libc::EAFNOSUPPORT)),
            }
        }
    }

    /// Writes an address, if the caller wants it. `length` points to the room, and gets the size.
    pub(crate) unsafe fn put_address(
        self,
        length: Self,
        address: impl Into<Option<SocketAddr>>,
    ) -> Result {
        if self.is_null() {
            return Ok(());
        }

        let Some(address) = address.into() else {
            // SAFETY: by the contract, it points to a size.
            return unsafe { length.put::<socklen_t>(0) };
        };
        let port = address.port().to_be_bytes();
        let bytes = match address {
            SocketAddr::V4(it) => {
                [&(AF_INET as u16).to_ne_bytes()[..], &port, &it.ip().octets(), &[0; 8]].concat()
            }
            SocketAddr::V6(it) => {
                [&(AF_INET6 as u16).to_ne_bytes()[..], &port, &[0; 4], &it.ip().octets(), &[0; 4]]
                    .concat()
            }
        };
        // SAFETY: by the contract, `length` tells the true room.
        unsafe {
            self.fill(length.get::<socklen_t>()? as usize, &bytes)?;
            length.put(bytes.len() as socklen_t)
        }
    }
}

/// The buffers of a vectored call.
pub(crate) struct Buffers<'a>(Cow<'a, [iovec]>, Memory);

impl Buffers<'_> {
    pub(crate) unsafe fn new(first: Argument, count: usize) -> Result<Self> {
        if count > libc::UIO_MAXIOV as usize {
            return Err(Errno(EINVAL));
        }
        // SAFETY: by the contract, there are so many.
        Ok(Self(unsafe { first.slice(count) }?, first.1))
    }

    pub(crate) fn room(&self) -> usize {
        self.0.iter().fold(0, |sum: usize, buffer| sum.saturating_add(buffer.iov_len))
    }

    pub(crate) unsafe fn gather(&self) -> Result<Vec<u8>> {
        if self.room() > MOST_BYTES {
            return Err(Errno(EINVAL));
        }
        let mut bytes = Vec::new();
        for buffer in self.0.iter() {
            // SAFETY: by the contract, each buffer can be read.
            bytes.extend_from_slice(&unsafe {
                Argument(buffer.iov_base as usize, self.1).slice(buffer.iov_len)
            }?);
        }
        Ok(bytes)
    }

    pub(crate) unsafe fn scatter(&self, bytes: &[u8]) -> Result<usize> {
        let mut count = 0;
        for buffer in self.0.iter() {
            // SAFETY: by the contract, each buffer can be written.
            count += unsafe {
                Argument(buffer.iov_base as usize, self.1).fill(buffer.iov_len, &bytes[count..])
            }?;
        }
        Ok(count)
    }
}

/// The arguments of a call, followed by zeros.
pub fn registers(given: &[usize]) -> [usize; 6] {
    let mut all = [0; 6];
    all[..given.len()].copy_from_slice(given);
    all
}
