//! Pipes and pairs of Unix sockets (pipe(7), unix(7)). Both ends are on one machine, so no fault concerns them.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker};

use synod_tracer::Error::Errno;
use synod_tracer::Result;
use synod_tracer::libc::*;

use super::descriptors::Description;
use super::fifos::Side;
use super::named::Naming;
use super::options::Options;
use crate::lock;
use crate::machine::{wait, wake};
use crate::udp::BUFFER_BYTES;

/// The capacity of a pipe (pipe(7)).
const PIPE_BYTES: usize = 65_536;
const LARGEST_PIPE: usize = 1 << 20;

/// The descriptors that go with a message.
type Enclosed = Vec<Arc<Description>>;

/// One direction.
#[derive(Default)]
pub(super) struct Buffer {
    bytes: VecDeque<u8>,
    /// The lengths of its datagrams.
    lengths: VecDeque<usize>,
    /// Where each unread write to a socket ends. Its writer hears of room only once a whole one is read.
    ends_of_writes: VecDeque<usize>,
    /// Each with the places of the bytes that it was sent with, and the number of bytes that have been read.
    enclosed: VecDeque<(Range<usize>, Enclosed)>,
    taken: usize,
    /// That of a pipe, if it has been set.
    capacity: Option<usize>,
    /// Whether either end has closed it, or shut it down.
    has_ended: bool,
    /// Whether its writer was closed with unread bytes, until the reader gets that error.
    is_reset: bool,
    /// Only those of a named pipe are counted.
    pub(super) readers: Side,
    pub(super) writers: Side,
    // Each change wakes only those whom it concerns, or an edge-triggered `epoll` would report events that Linux does not.
    waiting_for_bytes: Vec<Waker>,
    waiting_for_room: Vec<Waker>,
    pub(super) waiting_for_ends: Vec<Waker>,
}

impl Buffer {
    fn is_empty(&self) -> bool {
        self.bytes.is_empty() && self.lengths.is_empty()
    }

    fn clear(&mut self) {
        self.taken += self.bytes.len();
        (self.bytes, self.lengths, self.ends_of_writes, self.enclosed) = Default::default();
    }

    fn end(&mut self) {
        self.has_ended = true;
        self.wake_all();
    }

    fn wake_all(&mut self) {
        for waiting in
            [&mut self.waiting_for_bytes, &mut self.waiting_for_room, &mut self.waiting_for_ends]
        {
            wake(waiting);
        }
    }

    /// Changes the sides of a named pipe that an end belongs to. It has ended only while one of them is empty.
    fn count(&mut self, end: &End, change: impl Fn(&mut Side)) {
        if end.incoming.is_some() {
            change(&mut self.readers);
        }
        if end.outgoing.is_some() {
            change(&mut self.writers);
        }
        self.has_ended = self.readers.open == 0 || self.writers.open == 0;
        self.wake_all();
    }
}

pub(super) struct End {
    incoming: Option<Arc<Mutex<Buffer>>>,
    outgoing: Option<Arc<Mutex<Buffer>>>,
    /// `None` for a pipe.
    pub(super) socket_type: Option<i32>,
    pub(super) options: Mutex<Options>,
    pub(super) naming: Arc<Mutex<Naming>>,
    /// `None` unless it is an end of a named pipe.
    fifo: Option<FifoEnd>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct FifoEnd {
    /// The writers that had come and gone before this end. It sees no hang-up of those.
    past_writers: usize,
}

impl End {
    pub(super) fn pair(socket_type: Option<i32>) -> [Self; 2] {
        let (forth, back) = (Some(Arc::default()), socket_type.map(|_| Arc::default()));
        [(forth.clone(), back.clone()), (back, forth)].map(|(incoming, outgoing)| Self {
            incoming,
            outgoing,
            socket_type,
            options: Mutex::default(),
            naming: Arc::default(),
            fifo: None,
        })
    }

    pub(super) fn of_fifo(buffer: &Arc<Mutex<Buffer>>, reads: bool, writes: bool) -> Self {
        let writers = lock(buffer).writers;
        let end = Self {
            incoming: reads.then(|| Arc::clone(buffer)),
            outgoing: writes.then(|| Arc::clone(buffer)),
            socket_type: None,
            options: Mutex::default(),
            naming: Arc::default(),
            fifo: Some(FifoEnd { past_writers: writers.ever_opened - writers.open }),
        };
        lock(buffer).count(&end, |side| {
            side.open += 1;
            side.ever_opened += 1;
        });
        end
    }

    const fn has_datagrams(&self) -> bool {
        matches!(self.socket_type, Some(SOCK_DGRAM | SOCK_SEQPACKET))
    }

    fn capacity(&self, buffer: &Buffer) -> usize {
        let default = if self.socket_type.is_some() { BUFFER_BYTES } else { PIPE_BYTES };
        buffer.capacity.or(lock(&self.options).number([SOL_SOCKET, SO_SNDBUF])).unwrap_or(default)
    }

    fn has_room(&self, buffer: &Buffer) -> bool {
        buffer.bytes.len() + PIPE_BUF <= self.capacity(buffer)
    }

    /// The error that `SO_ERROR` has, or 0.
    pub(super) fn take_error(&self) -> i32 {
        let is_reset =
            self.incoming.as_deref().is_some_and(|it| std::mem::take(&mut lock(it).is_reset));
        if is_reset { ECONNRESET } else { 0 }
    }

    /// Returns the capacity of a pipe, after it has been set to at least `new`.
    pub(super) fn pipe_size(&self, new: Option<usize>) -> Result<usize> {
        let mut buffer =
            lock(self.incoming.as_ref().or(self.outgoing.as_ref()).expect("it is an end"));
        match new.map(|bytes| bytes.max(PIPE_BUF).next_power_of_two()) {
            Some(bytes) if bytes > LARGEST_PIPE => return Err(Errno(EPERM)),
            Some(bytes) if bytes < buffer.bytes.len() => return Err(Errno(EBUSY)),
            Some(bytes) => {
                buffer.capacity = Some(bytes);
                wake(&mut buffer.waiting_for_room);
            }
            None => {}
        }
        Ok(self.capacity(&buffer))
    }

    pub(super) fn readable(&self) -> usize {
        let buffer = lock(self.incoming.as_ref().or(self.outgoing.as_ref()).expect("it is an end"));
        let first = buffer.lengths.front().filter(|_| self.socket_type == Some(SOCK_DGRAM));
        first.copied().unwrap_or(buffer.bytes.len())
    }

    pub(super) fn has_peer(&self) -> bool {
        let naming = lock(&self.naming);
        !naming.is_unconnected() && !naming.has_lost_peer
    }

    /// Makes the peer's next call fail, since nobody has accepted its connection.
    pub(super) fn reset(&self) {
        self.outgoing.iter().for_each(|buffer| lock(buffer).is_reset = true);
    }

    pub(super) fn poll_read(
        &self,
        most: usize,
        peeks: bool,
        cx: &Context<'_>,
    ) -> Poll<Result<(Vec<u8>, Enclosed)>> {
        if lock(&self.naming).is_unconnected() && !self.has_datagrams() {
            return Poll::Ready(Err(Errno(EINVAL)));
        }
        let mut buffer = lock(self.incoming.as_ref().ok_or(Errno(EBADF))?);
        if (buffer.is_empty() || self.has_datagrams()) && std::mem::take(&mut buffer.is_reset) {
            return Poll::Ready(Err(Errno(ECONNRESET)));
        }
        // Plain datagrams have no connection, and so no end.
        if buffer.is_empty() && (!buffer.has_ended || self.socket_type == Some(SOCK_DGRAM)) {
            return wait(&mut buffer.waiting_for_bytes, cx);
        }

        // A read ends with the first message that has descriptors.
        let places = buffer.enclosed.front().map(|(places, _)| places.clone());
        assert!(
            places.as_ref().is_none_or(|places| places.start >= buffer.taken),
            "descriptors leave with the first of their bytes"
        );
        let most = places.as_ref().map_or(most, |places| most.min(places.end - buffer.taken));
        let count = buffer.lengths.front().copied().unwrap_or(buffer.bytes.len().min(most));
        let bytes = buffer.bytes.make_contiguous()[..count].to_vec();
        if peeks {
            return Poll::Ready(Ok((bytes, Vec::new())));
        }

        let (end, writes) = (buffer.taken + count, buffer.ends_of_writes.len());
        while buffer.ends_of_writes.pop_front_if(|own| *own <= end).is_some()
            && !self.has_datagrams()
        {}
        // The writer of a pipe hears of room only if it had none.
        if buffer.ends_of_writes.len() < writes || !self.has_room(&buffer) {
            wake(&mut buffer.waiting_for_room);
        }
        buffer.bytes.drain(..count);
        buffer.lengths.pop_front();
        assert!(
            !self.has_datagrams() || !buffer.lengths.is_empty() || buffer.bytes.is_empty(),
            "each byte belongs to a datagram"
        );
        buffer.taken += count;
        let is_reached = places.is_some_and(|places| places.start < buffer.taken);
        let enclosed = buffer.enclosed.pop_front_if(|_| is_reached).unwrap_or_default().1;
        Poll::Ready(Ok((bytes, enclosed)))
    }

    /// It takes the descriptors along with the first of the bytes.
    pub(super) fn poll_write(
        &self,
        bytes: &[u8],
        enclosed: &mut Enclosed,
        cx: &Context<'_>,
    ) -> Poll<Result<usize>> {
        if !self.has_peer() {
            let is_shut = self.has_datagrams() && lock(&self.naming).is_shut[1];
            return Poll::Ready(Err(Errno(if is_shut { EPIPE } else { ENOTCONN })));
        }
        let outgoing = self.outgoing.as_ref().ok_or(Errno(EBADF))?;
        if self.has_datagrams() && self.take_error() != 0 {
            return Poll::Ready(Err(Errno(ECONNRESET)));
        }
        let mut buffer = lock(outgoing);
        if bytes.is_empty()
            && !self.has_datagrams()
            && (self.socket_type.is_none() || !buffer.has_ended)
        {
            return Poll::Ready(Ok(0));
        }
        if buffer.has_ended {
            let is_alone = self.socket_type == Some(SOCK_DGRAM) && Arc::strong_count(outgoing) == 1;
            if !is_alone || lock(&self.naming).is_shut[1] {
                return Poll::Ready(Err(Errno(EPIPE)));
            }
            // Linux then forgets the peer, and all that has come from it.
            lock(&self.naming).has_lost_peer = true;
            wake(&mut buffer.waiting_for_room);
            self.incoming.iter().for_each(|own| lock(own).clear());
            return Poll::Ready(Err(Errno(ECONNREFUSED)));
        }
        if self.has_datagrams() && bytes.len() > self.capacity(&buffer) {
            return Poll::Ready(Err(Errno(EMSGSIZE)));
        }

        let count = bytes.len().min(self.capacity(&buffer).saturating_sub(buffer.bytes.len()));
        let is_atomic = self.has_datagrams() || bytes.len() <= PIPE_BUF;
        if count < bytes.len() && (is_atomic || count == 0) {
            return wait(&mut buffer.waiting_for_room, cx);
        }
        assert!(count == bytes.len() || !is_atomic, "an atomic write is never split");
        if count > 0 && !enclosed.is_empty() {
            let start = buffer.taken + buffer.bytes.len();
            buffer.enclosed.push_back((start..start + count, std::mem::take(enclosed)));
        }
        buffer.bytes.extend(&bytes[..count]);
        buffer.lengths.extend(self.has_datagrams().then_some(count));
        let end = buffer.taken + buffer.bytes.len();
        buffer.ends_of_writes.extend(self.socket_type.and(Some(end)));
        wake(&mut buffer.waiting_for_bytes);
        Poll::Ready(Ok(count))
    }

    pub(super) fn shut_down(&self, how: i32) {
        let is_shut = &mut lock(&self.naming).is_shut;
        *is_shut = [is_shut[0] || how != SHUT_WR, is_shut[1] || how != SHUT_RD];
        let incoming = self.incoming.iter().filter(|_| how != SHUT_WR);
        for buffer in incoming.chain(self.outgoing.iter().filter(|_| how != SHUT_RD)) {
            lock(buffer).end();
        }
    }

    pub(super) fn watch(&self, wanted: i32, cx: &Context<'_>) -> i32 {
        if let Some(events) = lock(&self.naming).watch(cx) {
            return events;
        }
        let (mut events, mut has_ended) = (0, [false; 2]);
        if let Some(mut buffer) = self.incoming.as_deref().map(lock) {
            let waiting = if wanted & EPOLLIN == 0 {
                &mut buffer.waiting_for_ends
            } else {
                &mut buffer.waiting_for_bytes
            };
            let _ = wait::<()>(waiting, cx);
            events |= if buffer.is_empty() { 0 } else { EPOLLIN };
            events |= if buffer.is_reset { EPOLLERR } else { 0 };
            has_ended[0] = buffer.has_ended
                && self.fifo != Some(FifoEnd { past_writers: buffer.writers.ever_opened });
        }
        if let Some(mut buffer) = self.outgoing.as_deref().map(lock) {
            let waiting = if wanted & EPOLLOUT == 0 {
                &mut buffer.waiting_for_ends
            } else {
                &mut buffer.waiting_for_room
            };
            let _ = wait::<()>(waiting, cx);
            events |= if self.has_room(&buffer) || buffer.has_ended { EPOLLOUT } else { 0 };
            has_ended[1] = buffer.has_ended;
        }

        let naming = lock(&self.naming);
        // Plain datagrams have no connection, so only its own `shutdown` counts.
        if self.socket_type == Some(SOCK_DGRAM) {
            has_ended = naming.is_shut;
        } else if naming.is_unconnected() {
            events |= EPOLLHUP;
        }
        events
            | match (self.socket_type, has_ended) {
                (None, [true, _]) => EPOLLHUP,
                (None, [_, true]) => EPOLLERR,
                (_, [false, _]) => 0,
                (_, [true, false]) => EPOLLIN | EPOLLRDHUP,
                (_, [true, true]) => EPOLLIN | EPOLLRDHUP | EPOLLHUP,
            }
    }
}

impl Drop for End {
    fn drop(&mut self) {
        match self.incoming.as_ref().or(self.outgoing.as_ref()) {
            Some(buffer) if self.fifo.is_some() => {
                lock(buffer).count(self, |side| side.open -= 1);
            }
            // Plain datagrams have no connection, so the peer learns only of the room that unread ones had taken.
            Some(incoming) if self.socket_type == Some(SOCK_DGRAM) => {
                let mut buffer = lock(incoming);
                buffer.has_ended = true;
                if !buffer.is_empty() {
                    buffer.clear();
                    wake(&mut buffer.waiting_for_room);
                }
            }
            _ => {
                // As with TCP, the peer of a connection learns that some of its bytes were never read.
                if let (Some(incoming), Some(outgoing)) = (&self.incoming, &self.outgoing) {
                    let has_unread = !lock(incoming).is_empty();
                    lock(outgoing).is_reset |= has_unread;
                }
                self.shut_down(SHUT_RDWR);
            }
        }
    }
}
