//! When a connection sends again, probes its peer, and gives up. The defaults are those of tcp(7).

use sim_core::time::{Duration, Time};

/// Linux's least retransmission timeout. It doubles only twice, so that a partition has no long aftermath.
const RESEND_AFTER: Duration = Duration::from_millis(200);

/// What `tcp_syn_retries` and `tcp_retries2` amount to.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(127);
const DATA_TIMEOUT: Duration = Duration::from_millis(924_600);

/// What a program has set with `setsockopt`.
#[derive(Clone, Copy, Default)]
pub(crate) struct Options {
    pub(crate) send_buffer: Option<usize>,
    pub(crate) receive_buffer: Option<usize>,
    pub(crate) keepalive: Option<Keepalive>,
    pub(crate) user_timeout: Option<Duration>,
    /// `SO_LINGER` with a time of zero.
    pub(crate) resets_on_close: bool,
    /// `SO_REUSEADDR` or `SO_REUSEPORT`.
    pub(crate) reuses_address: bool,
    /// `SO_REUSEPORT`.
    pub(crate) shares_port: bool,
}

#[derive(Clone, Copy)]
pub(crate) struct Keepalive {
    pub(crate) idle: Duration,
    pub(crate) interval: Duration,
    pub(crate) count: u64,
}

#[derive(Default)]
pub(super) struct Timers {
    last_heard: Time,
    /// Since when it has had something to send, without any progress.
    stuck_since: Option<Time>,
    resend_at: Option<Time>,
    resends: u32,
    /// The keepalive probes since the peer was last heard, and the time of the latest.
    probes: u64,
    last_probe: Time,
}

impl Timers {
    pub(super) const fn hear(&mut self, now: Time) {
        (self.last_heard, self.probes) = (now, 0);
    }

    pub(super) const fn progress(&mut self) {
        (self.stuck_since, self.resend_at, self.resends) = (None, None, 0);
    }

    pub(super) const fn is_sending(&self) -> bool {
        self.stuck_since.is_some()
    }

    /// Called while something is unacknowledged. Returns whether that is overdue.
    pub(super) fn must_resend(&mut self, now: Time) -> bool {
        let is_due = self.resend_at.take_if(|at| *at <= now).is_some();
        self.resends += u32::from(is_due);
        self.stuck_since.get_or_insert(now);
        self.resend_at.get_or_insert(now + RESEND_AFTER * (1 << self.resends.min(2)));
        is_due
    }

    /// Called while nothing is.
    pub(super) fn must_probe(&mut self, now: Time, options: &Options) -> bool {
        let is_due = self.next_probe(options).is_some_and(|at| at <= now)
            && self.deadline(options, true).is_none();
        if is_due {
            (self.probes, self.last_probe) = (self.probes + 1, now);
        }
        is_due
    }

    fn next_probe(&self, options: &Options) -> Option<Time> {
        let Keepalive { idle, interval, .. } = options.keepalive?;
        Some(if self.probes == 0 { self.last_heard + idle } else { self.last_probe + interval })
    }

    /// When the connection times out, unless the peer answers.
    pub(super) fn deadline(&self, options: &Options, is_connected: bool) -> Option<Time> {
        match (self.stuck_since, options.user_timeout) {
            (Some(since), Some(timeout)) => Some(since + timeout),
            // A peer that only lacks room keeps it alive by answering.
            (Some(since), None) if is_connected => Some(since.max(self.last_heard) + DATA_TIMEOUT),
            (Some(since), None) => Some(since + CONNECT_TIMEOUT),
            // The user timeout replaces the count of probes.
            (None, Some(timeout)) => self
                .next_probe(options)
                .filter(|at| self.probes > 0 && *at >= self.last_heard + timeout),
            (None, None) if self.probes >= options.keepalive?.count => self.next_probe(options),
            (None, None) => None,
        }
    }

    pub(super) fn next(&self, options: &Options, is_connected: bool) -> Option<Time> {
        let send = self.resend_at.or_else(|| self.next_probe(options))?;
        Some(self.deadline(options, is_connected).map_or(send, |deadline| deadline.min(send)))
    }
}
