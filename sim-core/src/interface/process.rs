//! What surrounds a real server: the time that its process takes to start, and its connections to its peers.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::values::settings::ConfigError;
use crate::values::time::Duration;

/// The keys of `[protocol]` that every protocol with [processes](crate::protocol::Traits::has_processes) has.
// Keys without a value are not written out, so that stored scenarios keep their text.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Process {
    /// Time from the restart of a node until it takes part; meanwhile it refuses connections. Default: 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    start_up: Option<Duration>,
    /// Silence after which a node closes its TCP connection to a peer and dials again. Until then, messages wait in
    /// the connection for a retransmission. Default: 0, for links without connections, which work as soon as a cut ends.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    peer_timeout: Option<Duration>,
    /// Time after which a node gives up an attempt to dial a peer, and begins the next. Default: 131 s, as in Linux.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "peer_timeout"))]
    dial_timeout: Option<Duration>,
}

impl Process {
    /// Returns the time that a restart takes.
    pub fn start_up(&self) -> Duration {
        self.start_up.unwrap_or_default()
    }

    /// Returns the longest time from the end of a cut of this length until the connections work again.
    pub fn longest_stall(&self, cut: Duration) -> Duration {
        let Some(peers) = self.peers() else { return Duration::ZERO };
        // No wait is longer than all earlier ones together, and the first.
        let longest = peers.timeout.max(peers.dial_timeout).min(LONGEST_RETRANSMISSION);
        cut.saturating_add(FIRST_SYN).min(longest)
    }

    /// The connections among the nodes; `None` if their links have none.
    pub(crate) fn peers(&self) -> Option<Tcp> {
        let timeout = self.peer_timeout.filter(|time| !time.is_zero())?.min(Tcp::LINUX.timeout);
        Some(Tcp { timeout, dial_timeout: self.dial_timeout.unwrap_or(Tcp::LINUX.dial_timeout) })
    }

    pub(crate) fn error(&self) -> Option<ConfigError> {
        let reason = "dial_timeout is 0, so no attempt could succeed: write a time such as \"2s\"";
        let error = ConfigError {
            path: "dial_timeout".to_owned(),
            reason: reason.to_owned(),
            runnable: false,
        };
        (self.dial_timeout == Some(Duration::ZERO)).then_some(error)
    }
}

/// Linux adds at least this to the round trip before it first retransmits (`TCP_RTO_MIN` in include/net/tcp.h).
const SHORTEST_RETRANSMISSION: Duration = Duration::from_millis(200);

/// `TCP_RTO_MAX`.
const LONGEST_RETRANSMISSION: Duration = Duration::from_secs(120);

/// The wait before the first SYN is repeated (RFC 6298).
const FIRST_SYN: Duration = Duration::from_secs(1);

/// So many further waits are as long, before they begin to double (`tcp_syn_linear_timeouts`).
const LINEAR_SYNS: u64 = 4;

/// How long one end of a connection tries to reach the other.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Tcp {
    /// After this silence it closes the connection, and drops what was not sent.
    pub(crate) timeout: Duration,
    pub(crate) dial_timeout: Duration,
}

impl Tcp {
    /// Without timeouts of the application: `tcp_retries2` and `tcp_syn_retries` in Linux's ip-sysctl.rst.
    pub(crate) const LINUX: Self =
        Self { timeout: Duration::from_millis(924_600), dial_timeout: Duration::from_secs(131) };

    /// The first retransmission or SYN from `now` on. Both times count from the first segment that got no answer.
    pub(crate) fn next_attempt(self, round_trip: Duration, now: Duration) -> Duration {
        let retransmission = backoff(retransmission_timeout(round_trip), now);
        if retransmission < self.timeout {
            return retransmission;
        }

        let dialling = now.saturating_sub(self.timeout).as_nanos();
        let in_this_dial = Duration::from_nanos(dialling % self.dial_timeout.as_nanos());
        let earlier_dials = Duration::from_nanos(dialling) - in_this_dial;
        let syn = next_syn(in_this_dial).min(self.dial_timeout);
        self.timeout.saturating_add(earlier_dials).saturating_add(syn)
    }
}

/// The first SYN from `now` on. Both times count from the start of the attempt to connect.
fn next_syn(now: Duration) -> Duration {
    let linear = FIRST_SYN * LINEAR_SYNS;
    if now <= linear {
        FIRST_SYN * now.as_nanos().div_ceil(FIRST_SYN.as_nanos())
    } else {
        linear.saturating_add(backoff(FIRST_SYN, now - linear))
    }
}

/// The first retransmission timeout, on a path whose delay hardly varies.
pub(crate) const fn retransmission_timeout(round_trip: Duration) -> Duration {
    round_trip.saturating_add(SHORTEST_RETRANSMISSION)
}

/// The first attempt from `now` on, if the waits between attempts double.
fn backoff(first_wait: Duration, now: Duration) -> Duration {
    let (mut attempt, mut wait) = (first_wait, first_wait);
    // Linux has long given up by then, which bounds this loop.
    while attempt < now.min(Tcp::LINUX.timeout) {
        wait = (wait * 2).min(LONGEST_RETRANSMISSION);
        attempt = attempt + wait;
    }
    if attempt < now { Duration::LONGEST } else { attempt }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn attempts<const N: usize>(tcp: Tcp, round_trip: u64, heals: [u64; N]) -> [u64; N] {
        let [round_trip, millisecond] = [round_trip, 1].map(Duration::from_millis);
        heals.map(|heal| tcp.next_attempt(round_trip, millisecond * heal).as_nanos() / 1_000_000)
    }

    // `ss` showed retransmissions after about 13, 27, 54, 107 and 213 s in the trials of CometBFT.
    #[test]
    fn retransmissions_double_up_to_two_minutes() {
        let heals = [0, 10_000, 20_000, 30_000, 60_000, 120_000, 220_000];
        let expected = [208, 13_104, 26_416, 53_040, 106_288, 212_784, 332_784];
        assert_eq!(attempts(Tcp::LINUX, 8, heals), expected);
    }

    #[test]
    fn a_closed_connection_is_dialled_again() {
        let tcp = Tcp { timeout: Duration::from_secs(30), dial_timeout: Duration::from_secs(10) };
        let heals = [25_000, 26_000, 30_500, 34_000, 38_000, 40_000, 3_601_500];
        let expected = [25_400, 30_000, 31_000, 34_000, 40_000, 40_000, 3_602_000];
        assert_eq!(attempts(tcp, 0, heals), expected);
    }

    #[test]
    fn syns_repeat_each_second_before_their_waits_double() {
        let after = |millis| next_syn(Duration::from_millis(millis)).as_nanos() / 1_000_000_000;
        let heals = [0, 1, 1_001, 2_001, 3_001, 4_001, 5_001, 7_001, 11_001, 35_001];
        assert_eq!(heals.map(after), [0, 1, 2, 3, 4, 5, 7, 11, 19, 67]);
    }

    #[test]
    fn no_stall_outlasts_its_bound() {
        for (peer, dial) in [(5, 2), (30, 10), (60, 127), (2_000, 1)] {
            let [peer_timeout, dial_timeout] = [peer, dial].map(|it| Some(Duration::from_secs(it)));
            let process = Process { start_up: None, peer_timeout, dial_timeout };
            for cut in (0..1_500).map(|step| Duration::from_millis(step * 777)) {
                let resumes = process.peers().unwrap().next_attempt(Duration::ZERO, cut);
                assert!(
                    cut <= resumes && resumes - cut <= process.longest_stall(cut),
                    "{peer} {cut}"
                );
            }
        }
    }
}
