//! `signalfd`, from which a process reads the signals that it blocks.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::Mutex;
use std::task::{Context, Poll, Waker};

use synod_tracer::Error::Errno;
use synod_tracer::libc::*;
use synod_tracer::{Fd, Result, Signal};

use super::descriptors::{COMMON_FLAGS, Kind};
use super::process::Process;
use super::threads::Thread;
use crate::lock;
use crate::machine::{wait, wake};

const RECORD_BYTES: usize = size_of::<signalfd_siginfo>();

pub(super) struct SignalFile {
    pub(super) set: u64,
    /// By their numbers. A signal that is pending does not come twice.
    pending: BTreeMap<i32, Signal>,
    waiting: Vec<Waker>,
}

impl SignalFile {
    pub(super) const fn new(set: u64) -> Self {
        Self { set, pending: BTreeMap::new(), waiting: Vec::new() }
    }

    pub(super) fn watch(&mut self, cx: &Context<'_>) -> i32 {
        let _ = wait::<()>(&mut self.waiting, cx);
        if self.pending.is_empty() { 0 } else { EPOLLIN }
    }

    pub(super) fn poll_read(&mut self, most: usize, cx: &Context<'_>) -> Poll<Result<Vec<u8>>> {
        if most < RECORD_BYTES {
            return Poll::Ready(Err(Errno(EINVAL)));
        }

        let mut bytes = Vec::new();
        while bytes.len() + RECORD_BYTES <= most
            && let Some((_, signal)) = self.pending.pop_first()
        {
            bytes.extend(record(signal));
        }
        if bytes.is_empty() { wait(&mut self.waiting, cx) } else { Poll::Ready(Ok(bytes)) }
    }
}

/// A `signalfd_siginfo`.
fn record(Signal { number, code, sender, user, value, .. }: Signal) -> Vec<u8> {
    let [low, high] = [value as u32, (value >> 32) as u32];
    let fields = match code {
        SI_TIMER => [number as u32, 0, code as u32, 0, 0, 0, sender, 0, 0, 0, 0, low, low, high],
        _ => [number as u32, 0, code as u32, sender, user, 0, 0, 0, 0, 0, low, 0, 0, 0],
    };
    let mut bytes = fields.map(u32::to_ne_bytes).concat();
    bytes.resize(RECORD_BYTES, 0);
    bytes
}

impl Process {
    /// Hands a signal to the first file that covers it, and returns whether there is one.
    pub(super) fn hold(&self, signal: Signal) -> bool {
        for description in lock(&self.descriptors).descriptions() {
            let Kind::Signals(file) = &description.kind else { continue };
            let mut file = lock(file);
            if file.set >> (signal.number - 1) & 1 == 1 {
                if let Entry::Vacant(place) = file.pending.entry(signal.number) {
                    place.insert(signal);
                    wake(&mut file.waiting);
                }
                return true;
            }
        }
        false
    }
}

impl Thread {
    pub(super) fn open_signal_file(&self, fd: Option<Fd>, set: u64, flags: i32) -> Result<Fd> {
        let Some(fd) = fd else {
            let file = Kind::Signals(Mutex::new(SignalFile::new(set)));
            return self.add(file, O_RDWR | flags & COMMON_FLAGS);
        };
        let Kind::Signals(file) = &self.description(fd)?.kind else { return Err(Errno(EINVAL)) };
        lock(file).set = set;
        Ok(fd)
    }
}
