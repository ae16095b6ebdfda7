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

    /// Takes a call from a bucket that will be full at `full_at`, if it has one.
    pub(super) fn admit(self, full_at: &mut Time, now: Time) -> bool {
        let later = now.max(*full_at) + self.interval();
        let has_room = later.since(now) <= self.period();
        if has_room {
            *full_at = later;
        }
        has_room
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
    "Calls in a second, a minute or an hour.",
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
        let admitted = [0, 0, 0, 0, 19, 20, 20]
            .map(|at| limit.admit(&mut bucket, Time::ZERO + Duration::from_secs(at)));
        assert_eq!(admitted, [true, true, true, false, false, true, false]);
    }
}
