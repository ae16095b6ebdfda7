//! The trend of the backlog of a run that has ended.

use crate::results::outcome::Waited;
use crate::results::progress::Trend;
use crate::values::time::{Duration, Time};

/// The requests of this share of the load meet no backlog yet, unless the overload is about tenfold.
const EARLIEST: f64 = 1.0 / 64.0;

/// Judges a load by the start and latency of the requests that were answered, and the starts of the others.
pub(super) fn trend(answered: &[Waited], unanswered: &[Time], [from, to]: [Time; 2]) -> Trend {
    // The start and the end of each wait, as shares of the load.
    let share = |time: Duration| time.as_nanos() as f64 / to.since(from).as_nanos() as f64;
    let waits = || {
        let answered = answered.iter().map(|waited| {
            let start = share(waited.start.since(from));
            (start, start + share(waited.lasted))
        });
        answered.chain(unanswered.iter().map(|start| (share(start.since(from)), 1.0)))
    };

    let (mut waited, mut count) = (0.0, 0.0);
    let first = waits().map(|(start, _)| start).fold(1.0, f64::min);
    for (start, end) in waits().filter(|(start, _)| *start <= first + EARLIEST) {
        waited += end - start;
        count += 1.0;
    }

    let requests = (answered.len() + unanswered.len()) as f64;
    Trend::of(requests, waited / count, |since, until| {
        let overlaps = waits().map(|(start, end)| (end.min(until) - start.max(since)).max(0.0));
        overlaps.sum::<f64>() / (until - since)
    })
}
