//! A connection, as both libc and `synod_test::net` use it. What a call returns goes into the story.

use std::io;
use std::task::{Context, Poll, ready};

use crate::logs::tell;
use crate::machine::Machine;
use crate::supervisor::Injected;
use crate::tcp::{Connection, Link};
use sim_core::machine::Act;

/// A story quotes so many first bytes of a read.
const MOST_QUOTED_BYTES: usize = 1000;

pub(crate) struct Stream<'a>(pub(crate) &'a Machine, pub(crate) Link);

impl Stream<'_> {
    pub(crate) fn with<T>(&self, action: impl FnOnce(&mut Connection) -> T) -> T {
        action(self.0.lock().tcp.connection(self.1))
    }

    fn peer(&self) -> String {
        self.0.system().label(self.1.peer)
    }

    pub(crate) fn noted<T>(&self, verb: &str, result: io::Result<T>) -> io::Result<T> {
        if let Err(error) = &result {
            let is_injected = self.with(|connection| connection.is_injected);
            self.0.inject(if is_injected { Injected::Reset } else { Injected::LostPeer });
            let is_refused = error.kind() == io::ErrorKind::ConnectionRefused;
            let port =
                || if is_refused { format!(" (port {})", self.1.peer_port) } else { String::new() };
            tell(|| Act::Other(format!("cannot {verb} {}: {error}{}", self.peer(), port())));
        }
        result
    }

    pub(crate) fn poll_connected(&self, cx: &Context<'_>) -> Poll<io::Result<()>> {
        self.with(|connection| connection.poll_connected(cx))
            .map(|result| self.noted("connect to", result))
    }

    pub(crate) fn poll_read(
        &self,
        most: usize,
        peeks: bool,
        cx: &Context<'_>,
    ) -> Poll<io::Result<Vec<u8>>> {
        let bytes = self.noted(
            "read from",
            ready!(self.with(|connection| connection.poll_take(most, peeks, cx))),
        )?;
        if bytes.is_empty() && self.with(|connection| connection.is_peer_killed) {
            self.0.inject(Injected::LostPeer);
        }
        if !peeks && most > 0 {
            tell(|| Act::Receives(self.peer(), self.describe(&bytes)));
        }
        Poll::Ready(Ok(bytes))
    }

    fn describe(&self, bytes: &[u8]) -> String {
        match bytes.len() {
            0 => "the end of the stream".to_owned(),
            _ if self.with(|connection| connection.is_tls()) => "TLS data".to_owned(),
            1..=MOST_QUOTED_BYTES => format!("\"{}\"", bytes.escape_ascii()),
            count => format!("{count} bytes \"{}…", bytes[..MOST_QUOTED_BYTES].escape_ascii()),
        }
    }

    pub(crate) fn poll_write(&self, bytes: &[u8], cx: &Context<'_>) -> Poll<io::Result<usize>> {
        self.with(|connection| connection.poll_write(bytes, cx))
            .map(|result| self.noted("write to", result))
    }

    /// Tells of a write that returns less than it was given.
    pub(crate) fn note_write(&self, count: usize, wanted: usize) {
        if count < wanted {
            tell(|| Act::SendsPart(self.peer(), [count, wanted]));
        }
    }

    pub(crate) fn close(&self) {
        let now = self.0.lock().tcp.now;
        self.0.give_up_after(self.with(|connection| connection.time_without_answer(now)));
        self.with(|connection| connection.close(false));
    }
}
