//! One end of a connection.

use std::collections::{BTreeMap, VecDeque};
use std::io::{self, ErrorKind};
use std::task::{Context, Poll, Waker};

use sim_core::time::{Duration, Time};

use super::segment::{Body, Part};
use super::sender::Sender;
use super::timers::{Options, Timers};
use crate::machine::{wait, wake};

/// The default of `tcp_rmem`.
pub(crate) const RECEIVE_BUFFER: usize = 131_072;

/// For so long, the end that has closed first keeps its port (`TCP_TIMEWAIT_LEN`).
const TIME_WAIT: Duration = Duration::from_secs(60);

/// A header and a body.
const STEPS_OF_A_REQUEST: u32 = 2;

/// What a connection can do without waiting.
pub(crate) struct Readiness {
    pub(crate) has_bytes: bool,
    pub(crate) has_room: bool,
    pub(crate) has_ended: bool,
    pub(crate) is_shut_down: bool,
    pub(crate) has_error: bool,
    pub(crate) is_dead: bool,
}

#[derive(Default)]
pub(crate) struct Connection {
    /// `None` during the handshake.
    pub(super) cookie: Option<u64>,
    pub(crate) options: Options,
    pub(super) sender: Sender,
    timers: Timers,
    /// When its timers next have something to do.
    pub(super) due: Option<Time>,
    waiting: Vec<Waker>,
    /// Those whom new bytes do not concern. An edge-triggered `epoll` would report events that Linux does not.
    waiting_for_others: Vec<Waker>,

    /// The number of the next part, and those that have overtaken it.
    expected: u64,
    early: BTreeMap<u64, Part>,
    readable: VecDeque<u8>,
    bytes_read: usize,
    /// How many had been read when the peer was last told.
    bytes_announced: usize,
    /// Whether reads end: because it has got the end of the stream, or has shut down its reading.
    has_peer_ended: bool,
    pub(crate) has_got_end: bool,

    is_shut_down: bool,
    /// The end of the stream, until it follows the writes of this step.
    end: Option<Part>,
    port_held_until: Option<Time>,
    /// Whether no task has it any more.
    pub(super) is_closed: bool,
    /// Whether it was reset or has timed out. As on Linux, only one call gets the error.
    pub(crate) is_dead: bool,
    error: Option<ErrorKind>,
    owes_reset: bool,
    /// Why it has reset its peer, until a story has that.
    pub(super) reset_reason: Option<&'static str>,
    /// When it last sent or received new bytes.
    pub(super) last_transfer: Time,

    pub(super) has_dialled: bool,
    /// Since when it has had no answer to its handshake or its writes, and in how many steps it has written.
    unanswered_since: Option<Time>,
    writing_steps: u32,
    /// Whether the fault `reset` has hit one of its ends.
    pub(crate) is_injected: bool,
    pub(crate) is_peer_killed: bool,
}

impl Connection {
    pub(crate) fn poll_connected(&mut self, cx: &Context<'_>) -> Poll<io::Result<()>> {
        match self.cookie {
            Some(_) => Poll::Ready(Ok(())),
            None if self.is_dead => {
                Poll::Ready(self.take_error().and(Err(ErrorKind::ConnectionAborted.into())))
            }
            None => wait(&mut self.waiting, cx),
        }
    }

    pub(crate) const fn is_connected(&self) -> bool {
        self.cookie.is_some() && !self.is_dead
    }

    /// Whether it has failed, or both ends have ended their streams. Linux calls that closed.
    pub(crate) fn is_over(&self) -> bool {
        self.is_dead
            || self.has_got_end && self.is_shut_down && self.end.is_none() && self.sender.is_empty()
    }

    pub(crate) fn has_peer(&self) -> bool {
        self.is_connected() && !self.is_over()
    }

    fn wake_all(&mut self) {
        wake(&mut self.waiting);
        wake(&mut self.waiting_for_others);
    }

    /// Waits until the peer has acknowledged all that was written.
    pub(crate) fn poll_delivered(&mut self, cx: &Context<'_>) -> Poll<()> {
        let is_done = !self.is_connected() || self.sender.is_empty() && !self.sender.has_news();
        if is_done { Poll::Ready(()) } else { wait(&mut self.waiting, cx) }
    }

    pub(crate) fn is_tls(&self) -> bool {
        self.sender.is_tls()
    }

    pub(crate) fn readable(&self) -> usize {
        self.readable.len()
    }

    pub(crate) fn take_error(&mut self) -> io::Result<()> {
        self.error.take().map_or(Ok(()), |kind| Err(kind.into()))
    }

    /// Its next change wakes the caller. New bytes wake only one that `reads`.
    pub(crate) fn watch(&mut self, reads: bool, cx: &Context<'_>) -> Readiness {
        let _ =
            wait::<()>(if reads { &mut self.waiting } else { &mut self.waiting_for_others }, cx);
        Readiness {
            has_bytes: !self.readable.is_empty(),
            has_room: self.cookie.is_some() && self.room() > 0,
            has_ended: self.has_peer_ended,
            is_shut_down: self.is_shut_down,
            has_error: self.error.is_some(),
            is_dead: self.is_dead,
        }
    }

    fn room(&self) -> usize {
        self.sender.room(self.options.send_buffer)
    }

    pub(super) fn window(&self) -> usize {
        self.bytes_read + self.options.receive_buffer.unwrap_or(RECEIVE_BUFFER)
    }

    /// Reads at most so many bytes. If it `peeks`, they stay for the next call.
    pub(crate) fn poll_take(
        &mut self,
        most: usize,
        peeks: bool,
        cx: &Context<'_>,
    ) -> Poll<io::Result<Vec<u8>>> {
        if self.readable.is_empty() && !self.has_got_end && most > 0 {
            self.take_error()?;
            if !self.is_dead && !self.has_peer_ended {
                return wait(&mut self.waiting, cx);
            }
        }

        let count = self.readable.len().min(most);
        let bytes = self.readable.make_contiguous()[..count].to_vec();
        if !peeks {
            self.readable.drain(..count);
            self.bytes_read += count;
        }
        Poll::Ready(Ok(bytes))
    }

    pub(crate) fn poll_write(&mut self, bytes: &[u8], cx: &Context<'_>) -> Poll<io::Result<usize>> {
        self.take_error()?;
        if self.is_dead || self.is_shut_down {
            return Poll::Ready(Err(ErrorKind::BrokenPipe.into()));
        }
        let room = self.room();
        if room == 0 || self.cookie.is_none() {
            return wait(&mut self.waiting, cx);
        }

        let count = bytes.len().min(room);
        // A reset that is under way has lost earlier bytes, so no later ones may arrive.
        if !self.is_injected {
            self.sender.write(&bytes[..count]);
        }
        Poll::Ready(Ok(count))
    }

    /// Ends the directions of which the arguments are true, and wakes the threads that wait in them.
    pub(crate) fn shut_down(&mut self, reading: bool, writing: bool) {
        self.has_peer_ended |= reading;
        if writing {
            self.end_stream(false);
        }
        self.wake_all();
    }

    pub(crate) fn end_stream(&mut self, is_killed: bool) {
        if !std::mem::replace(&mut self.is_shut_down, true) {
            self.end = Some(Part::End { is_killed });
        }
    }

    /// With unread bytes, Linux resets the connection, so that the peer learns of their loss (RFC 2525, 2.17).
    pub(crate) fn close(&mut self, is_killed: bool) {
        self.waiting.clear();
        self.waiting_for_others.clear();
        (self.is_closed, self.options.keepalive) = (true, None);
        if self.is_over() {
            self.readable.clear();
        }
        if self.is_connected() && !self.readable.is_empty() {
            self.reset_reason = Some("it is closed with unread bytes");
        }
        if self.cookie.is_none() || !self.readable.is_empty() || self.options.resets_on_close {
            self.abort(ErrorKind::ConnectionReset);
        } else {
            self.end_stream(is_killed);
        }
        self.readable = VecDeque::new();
    }

    /// Ends the connection, and tells the peer.
    pub(super) fn abort(&mut self, error: ErrorKind) {
        self.owes_reset |= self.is_connected();
        self.die(error);
    }

    fn die(&mut self, error: ErrorKind) {
        if !std::mem::replace(&mut self.is_dead, true) {
            self.error = Some(error);
            self.wake_all();
        }
    }

    /// For how long it has dialled or asked without an answer. A stream of messages that has never had one awaits none.
    pub(crate) fn time_without_answer(&self, now: Time) -> Duration {
        let is_one_way = self.bytes_read == 0 && self.writing_steps > STEPS_OF_A_REQUEST;
        let since =
            self.unanswered_since.filter(|_| self.has_dialled && !self.is_closed && !is_one_way);
        since.map_or(Duration::ZERO, |since| now.since(since))
    }

    /// What may keep its program waiting.
    pub(super) fn describe(&self) -> String {
        let mut text =
            format!("has carried nothing since {:.4} s", self.last_transfer.as_millis_f64() / 1e3);
        if self.room() == 0 {
            text += "; its send buffer is full";
        }
        if !self.readable.is_empty() {
            text += &format!("; {} bytes are unread", self.readable.len());
        }
        if self.has_got_end {
            text += "; the peer has ended its stream";
        }
        text
    }

    pub(super) fn holds_port(&self, now: Time) -> bool {
        let is_closing = self.end.is_some() && !self.has_got_end;
        !self.is_dead
            && (!self.is_closed
                || is_closing
                || self.port_held_until.is_some_and(|until| now < until))
    }

    const fn reset(&self, after: u64) -> Body {
        Body::Reset { after, is_injected: self.is_injected }
    }

    const fn acknowledgement(&mut self) -> Body {
        assert!(self.bytes_announced <= self.bytes_read, "what was read stays read");
        self.bytes_announced = self.bytes_read;
        Body::Ack(self.expected)
    }

    /// Returns the answer.
    pub(super) fn receive(
        &mut self,
        now: Time,
        cookie: Option<u64>,
        window: usize,
        body: Body,
    ) -> Option<Body> {
        if matches!(body, Body::Cookie) && self.cookie.is_none() && !self.is_dead {
            (self.cookie, self.unanswered_since) = (cookie, None);
            self.timers.progress();
            self.sender.push(Part::Open);
        }
        if cookie != self.cookie || self.is_dead {
            return matches!(body, Body::Part(..) | Body::Ack(_) | Body::Probe)
                .then(|| self.reset(0));
        }

        // Half of all segments are acknowledgements, which matter only to a writer without room, and to a close that lingers.
        match body {
            _ if self.room() == 0 || self.is_closed => self.wake_all(),
            Body::Ack(_) | Body::Probe => {}
            Body::Part(_, Part::Data(_) | Part::Encrypted(_)) if self.early.is_empty() => {
                wake(&mut self.waiting);
            }
            _ => self.wake_all(),
        }
        self.timers.hear(now);
        self.sender.window = self.sender.window.max(window);

        match body {
            Body::Syn | Body::Cookie => {}
            Body::Part(number, part) => {
                self.last_transfer = now;
                return Some(self.receive_part(number, part));
            }
            Body::Probe => return Some(self.acknowledgement()),
            Body::Ack(next) => {
                if self.sender.acknowledge(next) {
                    self.timers.progress();
                }
            }
            Body::Reset { .. } if self.is_over() => {}
            Body::Reset { after, .. } if after > self.expected => {
                return Some(self.acknowledgement());
            }
            Body::Reset { is_injected, .. } => {
                self.is_injected = is_injected;
                self.die(match self.cookie {
                    None => ErrorKind::ConnectionRefused,
                    Some(_) if self.has_got_end && !self.is_shut_down => ErrorKind::BrokenPipe,
                    Some(_) => ErrorKind::ConnectionReset,
                });
            }
        }
        None
    }

    fn receive_part(&mut self, number: u64, part: Part) -> Body {
        if number >= self.expected {
            self.early.insert(number, part);
        }
        while let Some(part) = self.early.remove(&self.expected) {
            self.expected += 1;
            match part {
                Part::Open => {}
                Part::End { is_killed } => {
                    (self.has_peer_ended, self.has_got_end, self.is_peer_killed) =
                        (true, true, is_killed);
                }
                _ if self.is_closed || self.has_peer_ended && self.is_shut_down => {
                    self.reset_reason = Some("more bytes have come after its close");
                    self.die(ErrorKind::ConnectionReset);
                    return self.reset(self.sender.next_number());
                }
                data => {
                    self.readable.extend(data.bytes());
                    self.unanswered_since = None;
                }
            }
        }
        self.acknowledgement()
    }

    /// Ends it if it has timed out, or if a fault has chosen it.
    pub(super) fn expire(&mut self, now: Time) {
        if self.is_injected {
            if self.is_connected() {
                self.reset_reason = Some("the fault `reset` has hit it");
            }
            self.abort(ErrorKind::ConnectionReset);
        } else if self
            .timers
            .deadline(&self.options, self.cookie.is_some())
            .is_some_and(|at| at <= now)
        {
            // Linux sends a reset after keepalive probes, but not after retransmissions.
            self.owes_reset |= self.is_connected() && !self.timers.is_sending();
            self.die(ErrorKind::TimedOut);
        }
    }

    /// Sends what is new or overdue. Returns when it next has something to do.
    pub(super) fn flush(&mut self, now: Time, mut send: impl FnMut(Body)) -> Option<Time> {
        if self.sender.has_news() || self.cookie.is_none() {
            self.unanswered_since.get_or_insert(now);
            self.last_transfer = now;
            self.writing_steps += u32::from(self.sender.has_news());
        }

        self.sender.cut_segments();
        if self.is_dead {
            // What was written before the close has left before it.
            if std::mem::take(&mut self.owes_reset) {
                self.sender.send(false, &mut send);
                send(self.reset(self.sender.next_number()));
            }
            return None;
        }
        if let Some(end) = self.end.take() {
            self.sender.push(end);
            self.port_held_until = (!self.has_got_end).then(|| now + TIME_WAIT);
        }

        let buffer = self.window() - self.bytes_read;
        if self.bytes_read - self.bytes_announced >= buffer / 2 {
            send(self.acknowledgement());
        }

        if self.cookie.is_none() {
            let is_first = !self.timers.is_sending();
            if self.timers.must_resend(now) || is_first {
                send(Body::Syn);
            }
        } else if !self.sender.is_empty() {
            self.sender.send(self.timers.must_resend(now), &mut send);
        } else if self.timers.must_probe(now, &self.options) {
            send(Body::Probe);
        }
        self.timers.next(&self.options, self.cookie.is_some())
    }
}
