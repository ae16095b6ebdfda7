//! How a protocol paces its leaders: how long each leads, and how the timeout grows when they fail.
//!
//! Under faults these rules decide the latency more than the protocol does. So a comparison gives all sides the same
//! ones, and the time that a recovery may take follows from them.

use crate::values::time::Duration;

/// The pacing of a protocol.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
#[non_exhaustive]
pub struct Pacing {
    /// The time for a view, before it has grown.
    pub timeout: Duration,
    /// The views in a row of one leader.
    pub leader_views: u32,
    /// The factor by which the timeout grows, in thousandths.
    pub growth: u32,
    /// It grows once for so many failed views since the last commit.
    pub growth_after: u32,
    /// How often it grows at most.
    pub growth_steps: u32,
    /// Whether leaders that have failed are passed over.
    pub has_reputation: bool,
    /// Whether votes go to the next leader. A faulty leader then also costs the view before its own.
    pub relays_votes: bool,
}

impl Pacing {
    /// Each leader has one view, and each failed view doubles the timeout, up to eight times.
    pub const USUAL: Self = Self {
        timeout: Duration::from_millis(300),
        leader_views: 1,
        growth: 2_000,
        growth_after: 1,
        growth_steps: 8,
        has_reputation: false,
        relays_votes: false,
    };

    /// Returns it with another timeout.
    pub const fn with_timeout(self, timeout: Duration) -> Self {
        Self { timeout, ..self }
    }

    /// Returns it for a protocol whose leaders need so many views in a row, if it is to commit with faulty replicas.
    pub const fn with_leader_views(self, leader_views: u32) -> Self {
        Self { leader_views, ..self }
    }

    /// Returns it with a timeout that grows once for `after` failed views, and at most `steps` times.
    pub const fn with_growth(self, after: u32, steps: u32) -> Self {
        Self { growth_after: after, growth_steps: steps, ..self }
    }

    /// Returns it for a protocol whose votes go to the next leader.
    pub const fn with_relayed_votes(self) -> Self {
        Self { relays_votes: true, ..self }
    }

    /// Returns the timeout after so many failed views.
    pub fn timeout_after(&self, failures: u32) -> Duration {
        let longest = u128::from(Duration::LONGEST.as_nanos());
        let mut nanos = u128::from(self.timeout.as_nanos());
        for _ in 0..(failures / self.growth_after.max(1)).min(self.growth_steps) {
            nanos = (nanos * u128::from(self.growth) / 1_000).min(longest);
        }
        Duration::from_nanos(nanos as u64)
    }

    /// Returns the longest time from one commit to the next with so many faulty replicas. A view and its change take
    /// an `exchange` each, beside their timeouts.
    pub fn longest_recovery(&self, faulty: u32, exchange: Duration) -> Duration {
        // Replicas that disagree on the reputation lose a whole rotation before they fall back to equal turns.
        let rotations = 1 + u32::from(self.has_reputation);
        // One more view may be lost to the faults that have just ended.
        let failures = faulty * (1 + u32::from(self.relays_votes)) * rotations + 1;

        let mut time = Duration::ZERO;
        for failed in 0..failures {
            time = time.saturating_add(self.timeout_after(failed)).saturating_add(exchange * 2);
        }
        time.min(Duration::LONGEST)
    }
}
