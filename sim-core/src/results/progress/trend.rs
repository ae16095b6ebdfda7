//! The one rule that says whether a load is carried: by how its backlog develops.
//!
//! The mean latency is the mean backlog divided by the rate (Little's law), so both settle together. A backlog that grows
//! is no overload yet. Where each block holds what has arrived during the one before, blocks grow for a long time, but ever
//! more slowly. Only an overload keeps its pace.

/// The share of the requests by which a steady backlog may change.
const TOLERANCE: f64 = 0.025;

/// A steady state shows only in a load of so many latencies. An overload of a quarter thus never looks steady.
const LATENCIES: f64 = 5.0;

/// At the very capacity, a backlog grows with the root of the time, and keeps 71 % of its pace when the time doubles. An
/// overload keeps all. This lies between them.
const KEPT_PACE: f64 = 0.85;

/// The first requests must be answered within this share of the load. Until several blocks have followed them,
/// every backlog grows at a steady pace.
const FIRST_ANSWERS: f64 = 1.0 / 16.0;

/// What a load has shown so far.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Trend {
    /// Backlog and latency are the same in the last two quarters of the load.
    Steady,
    /// The backlog keeps growing at the same pace.
    Diverging,
    /// Only a longer load can tell.
    Unsettled,
}

impl Trend {
    /// Judges a load of so many `requests`. All times are shares of its length: `first_latency` is what its first
    /// requests take, and `backlog` returns the mean number of unanswered requests between two times.
    pub fn of(requests: f64, first_latency: f64, backlog: impl Fn(f64, f64) -> f64) -> Self {
        let [third, fourth] = [backlog(0.5, 0.75), backlog(0.75, 1.0)];
        if LATENCIES * fourth < requests && (fourth - third).abs() <= TOLERANCE * requests / 4.0 {
            return Self::Steady;
        }

        // Each window is twice as long as the one before. A pace is the rise for each request between their middles.
        let [early, middle] = [backlog(0.125, 0.25), backlog(0.25, 0.5)];
        let rise = f64::midpoint(third, fourth) - middle;
        let earlier_pace = (middle - early) / (0.1875 * requests);
        let pace = rise / (0.375 * requests);

        // Near the capacity a backlog is a random walk, for which this is three standard deviations of the rise.
        let is_beyond_chance = rise > 1.5 * requests.sqrt() + 2.0;
        let keeps_pace = pace > TOLERANCE && pace >= KEPT_PACE * earlier_pace;
        if first_latency <= FIRST_ANSWERS && is_beyond_chance && keeps_pace {
            Self::Diverging
        } else {
            Self::Unsettled
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The trend of 10,000 requests, of which this share waits at each time.
    fn trend(first_latency: f64, waiting: fn(f64) -> f64) -> Trend {
        Trend::of(1e4, first_latency, |from, to| {
            let steps = (0..100).map(|step| from + (to - from) * (f64::from(step) + 0.5) / 100.0);
            steps.map(waiting).sum::<f64>() * 100.0
        })
    }

    #[test]
    fn only_a_backlog_that_keeps_its_pace_diverges() {
        assert_eq!(trend(0.01, |time| time.min(0.1)), Trend::Steady);
        assert_eq!(trend(0.01, |time| 0.01 + 0.05 * time), Trend::Diverging);
        assert_eq!(trend(0.01, |time| time), Trend::Diverging);

        // Blocks that still grow, a latency of a third of the load, and one of more than the load.
        assert_eq!(trend(0.01, |time| 0.2 * time.sqrt()), Trend::Unsettled);
        assert_eq!(trend(0.3, |time| time.min(0.3)), Trend::Unsettled);
        assert_eq!(trend(2.0, |time| time), Trend::Unsettled);
    }

    #[test]
    fn a_few_requests_can_pile_up_by_chance() {
        let trend = |requests: f64| {
            Trend::of(requests, 0.01, |from, to| 0.2 * requests * f64::midpoint(from, to))
        };
        assert_eq!([trend(100.0), trend(1_000.0)], [Trend::Unsettled, Trend::Diverging]);
    }
}
