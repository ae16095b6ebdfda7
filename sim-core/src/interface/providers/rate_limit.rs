//! The rate limit of a provider.

use std::fmt;
use std::str::FromStr;

use crate::values::time::{Duration, Time};

/// The periods that have a name, in seconds.
const PERIODS: [(&str, u64); 3] = [("s", 1), ("min", 60), ("h", 3_600)];

/// A token bucket that holds the calls of one period. `60/min` and `1/s` refill alike, but only the first takes a burst.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RateLimit {
    calls: u32,
    period: (&'static str, u64),
}

impl RateLimit {
    /// The time in which an empty bucket fills.
    pub const fn period(self) -> Duration {
        Duration::from_secs(self.period.1)
    }

    /// The time in which the bucket gains one call.
    pub const fn interval(self) -> Duration {
        Duration::from_nanos(self.period().as_nanos() / self.calls as u64)
    }

    /// The calls or tokens that a full bucket holds.
    pub const fn burst(self) -> u64 {
        self.calls as u64
    }

    /// The time in which the bucket gains so many calls or tokens.
    pub fn time_for(self, units: u64) -> Duration {
        let nanos =
            u128::from(self.period().as_nanos()) * u128::from(units) / u128::from(self.calls);
        Duration::from_nanos(nanos.min(Duration::LONGEST.as_nanos().into()) as u64)
    }

    /// When a bucket that will be full at `full_at` is full again, if so many units are taken from it now.
    pub(super) fn taking(self, units: u64, full_at: Time, now: Time) -> Time {
        now.max(full_at) + self.time_for(units)
    }

    /// How long it takes until such a bucket has these units.
    pub(super) fn wait_for(self, units: u64, full_at: Time, now: Time) -> Duration {
        self.taking(units, full_at, now).since(now).saturating_sub(self.period())
    }
}

impl FromStr for RateLimit {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (calls, unit) = text.split_once('/').unwrap_or_default();
        let period = PERIODS.into_iter().find(|(name, _)| *name == unit.trim());
        match (calls.trim().parse(), period) {
            (Ok(calls @ 1..), Some(period)) => Ok(Self { calls, period }),
            _ => Err(format!(
                "`{text}` is not a rate limit: write a whole number above 0 and /s, /min or /h, such as \"50/min\""
            )),
        }
    }
}

impl fmt::Display for RateLimit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.calls, self.period.0)
    }
}

crate::text_notation!(
    RateLimit,
    "a rate limit, such as \"50/min\"",
    "Calls or tokens in a second, a minute or an hour.",
    "^[0-9]+ */ *(s|min|h)$",
    &["50/min", "2/s"]
);

#[cfg(test)]
mod tests {
    use super::*;
    use crate::values::rng::{Random as _, Stream, Streams};

    #[test]
    fn any_text_is_refused_or_read_back() {
        const PIECES: [&str; 11] = ["0", "7", "60", "/", "/s", "/min", "h", " ", "-", ".", "é"];
        let (mut draw, mut accepted) = (Streams::new(0).key(Stream::Load).member(0), 0);
        for _ in 0..5_000 {
            let text =
                String::from_iter((0..draw.below(5)).map(|_| PIECES[draw.below(11) as usize]));
            if let Ok(limit) = text.parse::<RateLimit>() {
                assert!(limit.calls > 0 && !text.contains(['-', '.']), "{text}");
                assert_eq!(limit.to_string().parse(), Ok(limit));
                accepted += 1;
            }
        }
        assert!(accepted > 20, "{accepted}");
    }

    #[test]
    fn a_burst_is_followed_by_the_rate() {
        let (limit, mut bucket) = ("3/min".parse::<RateLimit>().unwrap(), Time::ZERO);
        let admitted = [0, 0, 0, 0, 19, 20, 20].map(|at| {
            let now = Time::ZERO + Duration::from_secs(at);
            let has_room = limit.wait_for(1, bucket, now).is_zero();
            if has_room {
                bucket = limit.taking(1, bucket, now);
            }
            has_room
        });
        assert_eq!(admitted, [true, true, true, false, false, true, false]);
    }
}
