//! Converts the arguments of system calls to Rust values, and results back.
//!
//! # Safety
//! All unsafe functions here have one contract: the argument is null, or points to what the function reads or writes,
//! for as long as the call lasts.

use std::ffi::{CStr, OsStr};
use std::net::{Ipv4Addr, SocketAddr};
use std::os::unix::ffi::OsStrExt as _;
use std::path::Path;
use std::time::Duration;
use std::{ptr, slice};

use libc::{AF_INET, AF_INET6, EFAULT, EINVAL, iovec, sockaddr_in, sockaddr_in6, socklen_t};

use crate::os::Error::Errno;
use crate::os::{At, Result};

/// A register.
#[derive(Clone, Copy)]
pub(crate) struct Argument(pub(crate) usize);

pub(crate) fn timespec(time: Duration) -> libc::timespec {
    libc::timespec { tv_sec: time.as_secs() as i64, tv_nsec: time.subsec_nanos().into() }
}

impl Argument {
    /// The upper half of a register that holds an `int` may be anything.
    pub(crate) const fn int(self) -> i32 {
        self.0 as i32
    }

    pub(crate) fn offset(self) -> Result<u64> {
        u64::try_from(self.0 as i64).map_err(|_| Errno(EINVAL))
    }

    /// A timeout, of which a negative one is none.
    pub(crate) fn millis(self) -> Option<Duration> {
        u64::try_from(self.int()).ok().map(Duration::from_millis)
    }

    pub(crate) const fn is_null(self) -> bool {
        self.0 == 0
    }

    pub(crate) const fn pointer<T>(self) -> Result<*mut T> {
        if self.is_null() { Err(Errno(EFAULT)) } else { Ok(self.0 as *mut T) }
    }

    pub(crate) unsafe fn get<T: Copy>(self) -> Result<T> {
        // SAFETY: by the contract, it points to a `T`.
        Ok(unsafe { self.pointer::<T>()?.read_unaligned() })
    }

    pub(crate) unsafe fn put<T: Copy>(self, value: T) -> Result {
        // SAFETY: by the contract, it has room for a `T`.
        unsafe { self.pointer::<T>()?.write_unaligned(value) };
        Ok(())
    }

    pub(crate) unsafe fn slice<'a, T>(self, count: usize) -> Result<&'a [T]> {
        if count == 0 {
            return Ok(&[]);
        }
        // SAFETY: by the contract, it points to so many values.
        Ok(unsafe { slice::from_raw_parts(self.pointer::<T>()?, count) })
    }

    /// Writes as many values as there is room for, and returns their number.
    pub(crate) unsafe fn fill<T: Copy>(self, room: usize, values: &[T]) -> Result<usize> {
        let count = values.len().min(room);
        if count > 0 {
            // SAFETY: by the contract, it has that room. The values are the simulation's own, so they do not overlap it.
            unsafe { ptr::copy_nonoverlapping(values.as_ptr(), self.pointer::<T>()?, count) };
        }
        Ok(count)
    }

    pub(crate) unsafe fn text<'a>(self) -> Result<&'a OsStr> {
        // SAFETY: by the contract, it points to a C string.
        Ok(OsStr::from_bytes(unsafe { CStr::from_ptr(self.pointer()?) }.to_bytes()))
    }

    pub(crate) unsafe fn path_in<'a>(self, directory: Self) -> Result<At<'a>> {
        // SAFETY: by the contract, it points to a C string.
        Ok(At(directory.int(), Path::new(unsafe { self.text() }?)))
    }

    pub(crate) unsafe fn time(self) -> Result<Option<Duration>> {
        // SAFETY: by the contract, it points to a `timespec`.
        match unsafe { self.get::<libc::timespec>() } {
            Ok(libc::timespec { tv_sec: seconds @ 0.., tv_nsec: nanos @ 0..1_000_000_000 }) => {
                Ok(Some(Duration::new(seconds as u64, nanos as u32)))
            }
            Ok(_) => Err(Errno(EINVAL)),
            Err(_) => Ok(None),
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
pub(crate) struct Buffers<'a>(&'a [iovec]);

impl Buffers<'_> {
    pub(crate) unsafe fn new(first: Argument, count: usize) -> Result<Self> {
        // SAFETY: by the contract, there are so many.
        Ok(Self(unsafe { first.slice(count) }?))
    }

    pub(crate) fn room(&self) -> usize {
        self.0.iter().map(|buffer| buffer.iov_len).sum()
    }

    pub(crate) unsafe fn gather(&self) -> Result<Vec<u8>> {
        let mut bytes = Vec::new();
        for buffer in self.0 {
            // SAFETY: by the contract, each buffer can be read.
            bytes.extend_from_slice(unsafe {
                Argument(buffer.iov_base as usize).slice(buffer.iov_len)
            }?);
        }
        Ok(bytes)
    }

    pub(crate) unsafe fn scatter(&self, bytes: &[u8]) -> Result<usize> {
        let mut count = 0;
        for buffer in self.0 {
            // SAFETY: by the contract, each buffer can be written.
            count += unsafe {
                Argument(buffer.iov_base as usize).fill(buffer.iov_len, &bytes[count..])
            }?;
        }
        Ok(count)
    }
}
