//! The send buffer of a connection, and how its bytes are cut into segments.
//!
//! A reader gets each segment as it arrives, so these cuts decide the sizes of its reads.

use std::collections::VecDeque;

use sim_core::rng::{Draw, Random as _};

use super::segment::{Body, Part, SEGMENT_BYTES, Uncompared};

/// The most segments that are on their way.
const IN_FLIGHT: usize = 64;

/// A buffer begins with one of these sizes: the least of Linux, its default, or room for a whole flight. As with
/// autotuning, it then grows by what is acknowledged, up to the maximum of `tcp_wmem`.
const FIRST_BUFFERS: [usize; 3] = [4608, 16_384, IN_FLIGHT * SEGMENT_BYTES];
const LARGEST_BUFFER: usize = 4 << 20;

/// Later writes of one step are joined, as by Nagle's algorithm.
const MOST_SEPARATE_WRITES: usize = 4;

/// Half of the drawn cuts are within so many first bytes, where a protocol has its header.
const HEADER_BYTES: usize = 8;

/// How a stream of TLS begins: a handshake record, of major version 3 (RFC 8446, 5.1).
const TLS_START: [u8; 2] = [22, 3];

/// Where segments end before they are full.
#[derive(Clone, Copy, Default)]
enum Cuts {
    #[default]
    AfterEachStep,
    AfterEachWrite,
    Anywhere(Draw),
}

#[derive(Default)]
pub(super) struct Sender {
    cuts: Cuts,
    first_buffer: Option<usize>,
    /// `None` before the first bytes.
    is_tls: Option<bool>,
    /// What was written in this step, and where its first writes end.
    written: Vec<u8>,
    ends: Vec<usize>,
    /// The parts from the number `acknowledged` on, each with its offset in the stream. The first `sent` are on their way.
    parts: VecDeque<(usize, Part)>,
    acknowledged: u64,
    sent: usize,
    /// The bytes in all parts so far.
    offset: usize,
    /// The offset up to which the peer has room.
    pub(super) window: usize,
}

impl Sender {
    pub(super) fn drawn(mut random: Draw, splits_writes: bool) -> Self {
        let first_buffer = Some(FIRST_BUFFERS[random.below(FIRST_BUFFERS.len() as u64) as usize]);
        let cuts = match random.below(4) {
            0 if splits_writes => Cuts::Anywhere(random),
            0 | 1 => Cuts::AfterEachWrite,
            _ => Cuts::AfterEachStep,
        };
        Self { cuts, first_buffer, ..Self::default() }
    }

    pub(super) fn room(&self, buffer: Option<usize>) -> usize {
        let acknowledged = self.parts.front().map_or(self.offset, |(offset, _)| *offset);
        let tuned = (self.first_buffer.unwrap_or(IN_FLIGHT * SEGMENT_BYTES) + acknowledged)
            .min(LARGEST_BUFFER);
        buffer.unwrap_or(tuned).saturating_sub(self.offset - acknowledged + self.written.len())
    }

    pub(super) fn write(&mut self, bytes: &[u8]) {
        self.written.extend(bytes);
        if matches!(self.cuts, Cuts::AfterEachWrite) && self.ends.len() < MOST_SEPARATE_WRITES {
            self.ends.push(self.written.len());
        }
    }

    pub(super) fn is_tls(&self) -> bool {
        self.is_tls.unwrap_or_else(|| self.written.starts_with(&TLS_START))
    }

    pub(super) const fn has_news(&self) -> bool {
        !self.written.is_empty()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.parts.is_empty()
    }

    /// The number of the first part that has not been sent.
    pub(super) const fn next_number(&self) -> u64 {
        self.acknowledged + self.sent as u64
    }

    /// Drops the writes of this step, all or from one of their cuts on.
    pub(super) fn lose_news(&mut self) {
        self.draw_ends();
        self.written.truncate(
            self.ends.first().copied().filter(|end| *end < self.written.len()).unwrap_or(0),
        );
        self.ends.clear();
    }

    fn draw_ends(&mut self) {
        // The lengths within TLS differ between repetitions, so nothing may depend on them.
        if self.is_tls() {
            self.ends.clear();
        } else if let Cuts::Anywhere(random) = &mut self.cuts {
            let reach = if random.below(2) == 0 { HEADER_BYTES } else { usize::MAX };
            self.ends.push(random.below(self.written.len().min(reach) as u64) as usize);
        }
    }

    pub(super) fn cut_segments(&mut self) {
        if !self.has_news() {
            return;
        }
        let is_tls = *self.is_tls.insert(self.is_tls());
        self.draw_ends();

        let (written, mut start) = (std::mem::take(&mut self.written), 0);
        for end in std::mem::take(&mut self.ends).into_iter().chain([written.len()]) {
            for bytes in written[start..end].chunks(SEGMENT_BYTES) {
                self.push(if is_tls {
                    Part::Encrypted(Uncompared(bytes.into()))
                } else {
                    Part::Data(bytes.into())
                });
            }
            start = end;
        }
    }

    pub(super) fn push(&mut self, part: Part) {
        let offset = self.offset;
        let end = self.parts.back().map_or(offset, |(start, last)| start + last.bytes().len());
        assert_eq!(end, offset, "the parts of a stream have no gap");
        self.offset += part.bytes().len();
        self.parts.push_back((offset, part));
    }

    /// Returns whether that was news.
    pub(super) fn acknowledge(&mut self, next: u64) -> bool {
        let count = next.saturating_sub(self.acknowledged) as usize;
        assert!(count <= self.sent, "only a part that was sent is acknowledged");
        self.parts.drain(..count);
        self.acknowledged += count as u64;
        self.sent -= count;
        count > 0
    }

    /// Sends the new parts for which there is room, or all of them `again`.
    pub(super) fn send(&mut self, again: bool, send: &mut impl FnMut(Body)) {
        if again {
            self.sent = 0;
        }
        while let Some((offset, part)) = self.parts.get(self.sent)
            && self.sent < IN_FLIGHT
            && *offset < self.window
        {
            send(Body::Part(self.next_number(), part.clone()));
            self.sent += 1;
        }

        // The news that there is room again may have been lost.
        if again && self.sent == 0 {
            send(Body::Probe);
        }
    }
}
