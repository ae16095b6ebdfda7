//! The congestion window of one connection: slow start, its restart, and CUBIC after a loss.

use std::collections::VecDeque;

use super::SEGMENT;
use crate::interface::process::retransmission_timeout;
use crate::values::time::{Duration, Time};

/// `TCP_INIT_CWND` (RFC 6928).
const INITIAL: u64 = 10 * SEGMENT;

/// What a loss leaves of the window, and how fast it grows again, in segments a cubed second (RFC 9438).
const BETA: f64 = 0.7;
const CUBIC: f64 = 0.4;

/// CUBIC grows by at least so many segments a round trip, to keep up with Reno.
const RENO: f64 = 3.0 * (1.0 - BETA) / (1.0 + BETA);

/// What an operator can set.
#[derive(Clone, Copy)]
pub(crate) struct Tuning {
    pub(crate) largest: u64,
    pub(crate) restarts: bool,
}

/// All sizes are in bytes.
pub(crate) struct Window {
    tuning: Tuning,
    size: u64,
    /// Slow start ends here.
    threshold: u64,
    /// The bursts that are under way, each with the time of its acknowledgement.
    bursts: VecDeque<(Time, u64)>,
    in_flight: u64,
    /// The most that was in flight lately, and when that is acknowledged (`max_packets_out`).
    peak: (u64, Time),
    /// The most that was in flight since the window was last needed or lowered, and when that was (`snd_cwnd_used`).
    used: (u64, Time),
    last_sent: Time,
    /// The size at the last loss, and the time of that loss plus all idleness since.
    lost: (u64, Time),
}

impl Window {
    pub(crate) fn new(tuning: Tuning) -> Self {
        Self {
            tuning,
            size: INITIAL.min(tuning.largest),
            threshold: u64::MAX,
            bursts: VecDeque::new(),
            in_flight: 0,
            peak: (0, Time::ZERO),
            used: (0, Time::ZERO),
            last_sent: Time::ZERO,
            lost: (0, Time::ZERO),
        }
    }

    pub(crate) const fn size(&self) -> u64 {
        self.size
    }

    pub(crate) const fn in_flight(&self) -> u64 {
        self.in_flight
    }

    pub(crate) fn next_acknowledgement(&self) -> Option<Time> {
        self.bursts.front().map(|(at, _)| *at)
    }

    /// How much the connection may send now.
    pub(crate) fn room(&mut self, round_trip: Duration, now: Time) -> u64 {
        while let Some((at, bytes)) = self.bursts.pop_front_if(|(at, _)| *at <= now) {
            self.in_flight -= bytes;
            self.grow(bytes, at);
        }
        if self.in_flight == 0 {
            self.end_idleness(round_trip, now);
        }
        self.size.saturating_sub(self.in_flight)
    }

    /// Only a window that is in use grows (`tcp_is_cwnd_limited`). Bursts can leave a little of it free.
    const fn is_needed(&self) -> bool {
        if self.size < self.threshold {
            self.size < 2 * self.peak.0
        } else {
            self.size < self.peak.0 + SEGMENT + self.size / 8
        }
    }

    fn grow(&mut self, acknowledged: u64, now: Time) {
        if !self.is_needed() {
            return;
        }

        let grown = if self.size < self.threshold {
            (self.size + acknowledged).min(2 * self.peak.0).min(self.threshold)
        } else {
            let [size, before] = [self.size, self.lost.0].map(|it| it as f64 / SEGMENT as f64);
            let regains_after = libm::cbrt(before * (1.0 - BETA) / CUBIC);
            let seconds = now.since(self.lost.1).as_millis_f64() / 1e3 - regains_after;
            let target = before + CUBIC * seconds * seconds * seconds;
            let each_round_trip = (target - size).min(size / 2.0).max(RENO);
            self.size + (each_round_trip * acknowledged as f64 / size) as u64
        };
        self.size = grown.min(self.tuning.largest);
    }

    /// The window halves for each retransmission timeout in which nothing was sent (`tcp_cwnd_restart`).
    fn end_idleness(&mut self, round_trip: Duration, now: Time) {
        let idle = now.since(std::mem::replace(&mut self.last_sent, now));
        self.lost.1 = (self.lost.1 + idle.saturating_sub(round_trip)).min(now);

        let halvings = idle.as_nanos() / retransmission_timeout(round_trip).as_nanos();
        if halvings > 0 && self.tuning.restarts {
            self.lower(self.size >> halvings.min(63), now);
        }
    }

    /// Gives up a part of the window that was not used. Slow start regains most of it.
    fn lower(&mut self, size: u64, now: Time) {
        self.threshold = self.threshold.max(self.size / 4 * 3);
        self.size = size.max(INITIAL).min(self.size);
        self.used = (0, now);
    }

    /// The last byte of a burst leaves.
    pub(crate) fn sent(&mut self, bytes: u64, round_trip: Duration, now: Time) {
        let acknowledged = now + round_trip;
        self.bursts.push_back((acknowledged, bytes));
        self.in_flight += bytes;
        self.last_sent = now;
        if self.in_flight >= self.peak.0 || now >= self.peak.1 {
            self.peak = (self.in_flight, acknowledged);
        }

        // Small messages, such as votes, do not keep a large window open (`tcp_cwnd_application_limited`).
        self.used.0 = self.used.0.max(self.in_flight);
        if self.is_needed() {
            self.used = (0, now);
        } else if self.tuning.restarts
            && now.since(self.used.1) >= retransmission_timeout(round_trip)
        {
            self.lower(self.size.midpoint(self.used.0.max(INITIAL)), now);
        }
    }

    /// A segment is lost.
    pub(crate) fn lose(&mut self, now: Time) {
        self.lost = (self.size, now);
        self.threshold = ((self.size as f64 * BETA) as u64).max(2 * SEGMENT);
        self.size = self.size.min(self.threshold);
    }

    /// So is its retransmission. The connection begins again with one segment (RFC 5681, section 3.1).
    pub(crate) const fn time_out(&mut self) {
        self.size = SEGMENT;
    }
}
