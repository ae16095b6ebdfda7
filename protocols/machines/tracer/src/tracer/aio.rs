//! Linux's asynchronous reads, writes and syncs of files (io_submit(2)).
//!
//! As in Linux, a buffered read or write is made at once. A sync, or a request under `O_DIRECT`, is made only when the
//! program asks for its result. So a program that answers without that result loses the write in a crash.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use libc::*;

use super::lock;
use super::thread::Thread;
use super::vdso::PAGE;
use crate::argument::Argument;
use crate::calls::files::write_bytes;
use crate::os::Error::{Errno, Refused};
use crate::os::{Clock, Fd, Result};

/// The commands and the one flag of `linux/aio_abi.h`.
const READ: u16 = 0;
const WRITE: u16 = 1;
const SYNC: u16 = 2;
const SYNC_DATA: u16 = 3;
const POLL: u16 = 5;
const READ_PARTS: u16 = 7;
const WRITE_PARTS: u16 = 8;
const HAS_EVENTFD: u32 = 1;

/// The requests whose results the process has not taken, by the address of their context.
pub(super) type Contexts = BTreeMap<usize, VecDeque<Request>>;

pub(super) struct Request {
    /// Where the program had its block.
    address: usize,
    block: iocb,
    /// The address and the length of each buffer.
    parts: Vec<[usize; 2]>,
    /// That of its file when it was submitted.
    inode: u64,
    /// A count of bytes or a negative error, once it has been made.
    result: Option<i64>,
}

impl Thread {
    /// io_setup(2). A context is a page of zeros, by which libaio knows that it cannot read the results from memory.
    pub(crate) fn create_context(&self, capacity: u32, out: Argument) -> Result {
        if capacity == 0 || self.tracee.words(out.0)? != [0] {
            return Err(Errno(EINVAL));
        }
        let (access, kind) = (PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS);
        let context = self.tracee.call(SYS_mmap, &[0, PAGE, access as usize, kind as usize])?;
        lock(&self.process.contexts).insert(context, VecDeque::new());
        self.tracee.write(out.0, &[context])
    }

    /// io_destroy(2), which waits for the open requests.
    pub(crate) fn destroy_context(&self, context: usize) -> Result {
        let open = lock(&self.process.contexts).remove(&context).ok_or(Errno(EINVAL))?;
        for request in open {
            self.result_of(&request)?;
        }
        self.os.wake(context, usize::MAX)?;
        self.tracee.call(SYS_munmap, &[context, PAGE]).map(drop)
    }

    /// io_submit(2). An error is returned only for the first request.
    pub(crate) fn submit(&self, context: usize, count: usize, first: usize) -> Result<usize> {
        if count.cast_signed() < 0 || !lock(&self.process.contexts).contains_key(&context) {
            return Err(Errno(EINVAL));
        }
        for place in 0..count {
            let address = self.tracee.words(first + place * size_of::<usize>());
            match address.and_then(|[address]| self.submit_one(context, address)) {
                Err(Errno(_)) if place > 0 => return Ok(place),
                result => result?,
            }
        }
        Ok(count)
    }

    fn submit_one(&self, context: usize, address: usize) -> Result {
        // SAFETY: the memory is that of another process, and the block has only integers.
        let block: iocb = unsafe { self.tracee.at(address).get() }?;
        let (fd, command) = (block.aio_fildes as Fd, block.aio_lio_opcode);
        let (flags, inode) = (self.os.flags(fd)?, self.os.status(fd)?.inode);
        let (start, count) = (block.aio_buf as usize, block.aio_nbytes as usize);
        let parts = match (command, flags & O_ACCMODE) {
            (READ | READ_PARTS, O_WRONLY) | (WRITE | WRITE_PARTS, O_RDONLY) => {
                return Err(Errno(EBADF));
            }
            (READ | WRITE, _) => vec![[start, count]],
            (READ_PARTS | WRITE_PARTS, _) if count <= UIO_MAXIOV as usize => {
                // SAFETY: as above.
                unsafe { self.tracee.at(start).slice(count) }?.into_owned()
            }
            (SYNC | SYNC_DATA, _) => Vec::new(),
            (POLL, _) => return Err(Refused("whose command POLL is not simulated".to_owned())),
            _ => return Err(Errno(EINVAL)),
        };
        if block.aio_offset < 0 {
            return Err(Errno(EINVAL));
        }

        let mut request = Request { address, block, parts, inode, result: None };
        if flags & O_DIRECT == 0 && !matches!(command, SYNC | SYNC_DATA) {
            request.result = Some(self.result_of(&request)?);
        }
        if block.aio_flags & HAS_EVENTFD != 0 {
            self.os.write(block.aio_resfd as Fd, &1_u64.to_ne_bytes())?;
        }
        lock(&self.process.contexts).get_mut(&context).ok_or(Errno(EINVAL))?.push_back(request);
        self.os.wake(context, usize::MAX).map(drop)
    }

    /// io_getevents(2).
    pub(crate) fn take_results(
        &self,
        context: usize,
        [fewest, most]: [usize; 2],
        out: Argument,
        timeout: Option<Duration>,
    ) -> Result<usize> {
        if fewest > most || most.cast_signed() < 0 {
            return Err(Errno(EINVAL));
        }
        let (start, mut events) = (self.os.now(Clock::Monotonic), Vec::new());
        while events.len() < most {
            // Reading the clock may pass the turn on, so the queue is looked at afterwards.
            let passed = self.os.now(Clock::Monotonic).saturating_sub(start);
            let mut contexts = lock(&self.process.contexts);
            let next = contexts.get_mut(&context).ok_or(Errno(EINVAL))?.pop_front();
            drop(contexts);

            if let Some(request) = next {
                let result = self.result_of(&request)? as u64;
                events.push([request.block.aio_data, request.address as u64, result, 0]);
            } else if events.len() >= fewest {
                break;
            } else {
                match self.os.wait_for_wake(context, timeout.map(|it| it.saturating_sub(passed))) {
                    Err(Errno(ETIMEDOUT)) => break,
                    Err(Errno(EINTR)) if !events.is_empty() => break,
                    result => result?,
                }
            }
        }
        self.tracee.write(out.0, &events).map(|()| events.len())
    }

    /// Makes a request unless it has been made.
    fn result_of(&self, request: &Request) -> Result<i64> {
        if let Some(result) = request.result {
            return Ok(result);
        }
        let fd = request.block.aio_fildes as Fd;
        if self.os.status(fd).map(|it| it.inode) != Ok(request.inode) {
            return Err(Refused("but the file of an open request was closed".to_owned()));
        }
        match self.transfer(fd, request) {
            Err(Errno(error)) => Ok(-i64::from(error)),
            result => result.map(|count| count as i64),
        }
    }

    fn transfer(&self, fd: Fd, request: &Request) -> Result<usize> {
        let (block, offset) = (&request.block, request.block.aio_offset as u64);
        match block.aio_lio_opcode {
            READ | READ_PARTS => {
                let room = request.parts.iter().fold(0_usize, |sum, it| sum.saturating_add(it[1]));
                let bytes = self.os.read_at(fd, room, offset)?;
                let mut rest = &bytes[..];
                for [address, length] in &request.parts {
                    let (part, later) = rest.split_at(rest.len().min(*length));
                    self.tracee.write(*address, part)?;
                    rest = later;
                }
                Ok(bytes.len())
            }
            WRITE | WRITE_PARTS => {
                let mut bytes = Vec::new();
                for [address, length] in &request.parts {
                    bytes.extend(self.tracee.read(*address, *length)?);
                }
                write_bytes(&*self.os, fd, &bytes, Some(offset), block.aio_rw_flags)
            }
            _ => self.os.sync(fd).map(|()| 0),
        }
    }
}
