//! An uplink that all connections with something to send share equally.
//!
//! All bursts make the same progress, so one counter of the time that each has had of the link orders their ends.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use crate::values::time::{Duration, Time};

/// The uplink of one node.
#[derive(Clone)]
pub(crate) struct Uplink {
    /// The nanoseconds of the link that a connection would have had by `updated`, if it had always been sending.
    served: u64,
    updated: Time,
    /// The connections that send, by the value of `served` at which their bursts end.
    sending: BinaryHeap<Reverse<(u64, u32)>>,
    /// The earliest event that is planned for it.
    pub(crate) wakes: Time,
    /// When it will have sent all these bursts.
    pub(crate) free: Time,
}

impl Uplink {
    pub(crate) const IDLE: Self = Self {
        served: 0,
        updated: Time::ZERO,
        sending: BinaryHeap::new(),
        wakes: Time::NEVER,
        free: Time::ZERO,
    };

    fn advance(&mut self, now: Time) {
        let (elapsed, count) = (now.since(self.updated).as_nanos(), self.sending.len() as u64);
        match elapsed.checked_div(count) {
            // The remainder stays for the next call, so that no time is rounded away.
            Some(each) => {
                self.served += each;
                self.updated = self.updated + Duration::from_nanos(each * count);
            }
            None => self.updated = now,
        }
    }

    /// Begins a burst that takes so long `alone` on the link.
    pub(crate) fn begin(&mut self, connection: u32, alone: Duration, now: Time) {
        self.advance(now);
        self.sending.push(Reverse((self.served + alone.as_nanos(), connection)));
        self.free = self.free.max(now) + alone;
    }

    /// Takes out a connection whose burst has left.
    pub(crate) fn finished(&mut self, now: Time) -> Option<u32> {
        self.advance(now);
        let Reverse((end, connection)) = *self.sending.peek()?;
        if end > self.served {
            return None;
        }
        self.sending.pop();
        Some(connection)
    }

    /// Forgets the burst of a connection that was closed.
    pub(crate) fn cancel(&mut self, connection: u32, now: Time) {
        self.advance(now);
        self.sending.retain(|Reverse((_, other))| *other != connection);
        let left = self.sending.iter().map(|Reverse((end, _))| end.saturating_sub(self.served));
        self.free = now + Duration::from_nanos(left.sum());
    }

    /// When the next burst ends, unless another begins.
    pub(crate) fn next_end(&self) -> Option<Time> {
        let Reverse((end, _)) = self.sending.peek()?;
        let left = end.saturating_sub(self.served).saturating_mul(self.sending.len() as u64);
        self.updated.checked_add(Duration::from_nanos(left))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_small_burst_does_not_wait_for_a_large_one() {
        let at = |millis| Time::ZERO + Duration::from_millis(millis);
        let mut uplink = Uplink::IDLE;
        uplink.begin(0, Duration::from_millis(100), at(0));
        uplink.begin(1, Duration::from_millis(1), at(10));

        assert_eq!((uplink.next_end(), uplink.finished(at(11))), (Some(at(12)), None));
        assert_eq!((uplink.finished(at(12)), uplink.next_end()), (Some(1), Some(at(101))));
        assert_eq!((uplink.finished(at(101)), uplink.next_end()), (Some(0), None));
    }
}
