//! The times in which a stream of requests, or of updates, makes no progress.

use sim_core::outcome::{Measure, Outcome};

/// A gap is at least so many times as long as what is usual.
const FACTOR: u64 = 5;

/// More gaps than this may be the ordinary variation of the latency.
const MANY: usize = 20;

/// Requests with their times in nanoseconds.
#[derive(Default)]
pub(super) struct Requests {
    /// The start and the end of those that were answered.
    pub(super) answered: Vec<[u64; 2]>,
    /// The start of the others, and when their clients stopped waiting.
    pub(super) unanswered: Vec<[u64; 2]>,
    /// The start of those that were answered after their deadline.
    pub(super) late: Vec<u64>,
}

impl Requests {
    pub(super) fn of(outcome: &Outcome) -> Self {
        let times = |(start, waited): &(sim_core::time::Time, sim_core::time::Duration)| {
            [start.as_nanos(), start.as_nanos() + waited.as_nanos()]
        };
        let others = outcome.requests.iter().flat_map(|it| it.open.iter().chain(&it.refused));
        let late = outcome.requests.iter().flat_map(|it| &it.late);
        Self {
            answered: outcome.latencies.iter().map(times).collect(),
            unanswered: others.map(times).collect(),
            late: late.map(|(start, _)| start.as_nanos()).collect(),
        }
    }

    /// The same without the reads that were answered in time at these moments, which are in order.
    pub(super) fn without(mut self, reads: &[u64]) -> Self {
        if self.answered.len() > reads.len() {
            self.late.sort_unstable();
            self.answered.retain(|[start, end]| {
                reads.binary_search(end).is_err() || self.late.binary_search(start).is_ok()
            });
        }
        self
    }

    /// The start of the first request.
    pub(super) fn first(&self) -> Option<u64> {
        self.answered.iter().chain(&self.unanswered).map(|times| times[0]).min()
    }

    /// The time from the first request of a period to the first answer to any of them, if none came within it.
    pub(super) fn held_up(&self, [from, to]: [u64; 2], end: u64) -> Option<[u64; 2]> {
        let is_within = |times: &&[u64; 2]| (from..to).contains(&times[0]);
        let all = self.answered.iter().chain(&self.unanswered).filter(is_within);
        let answer = self.answered.iter().filter(is_within).map(|times| times[1]).min();
        let first = all.map(|times| times[0]).min()?;
        answer.is_none_or(|at| at >= to).then_some([first, answer.unwrap_or(end)])
    }

    /// The periods without an answer that are much longer than an answer usually takes. As in the outage of a
    /// run, a request that a later one has overtaken does not count as waiting.
    pub(super) fn gaps(&self) -> Vec<[u64; 2]> {
        let mut latencies: Vec<u64> = self.answered.iter().map(|[from, to]| to - from).collect();
        latencies.sort_unstable();
        // The lower quartile is a usual latency even if a fault has delayed most requests.
        let least = latencies.get(latencies.len() / 4).map_or(0, |usual| FACTOR * usual);
        let mut starts: Vec<u64> =
            self.answered.iter().chain(&self.unanswered).map(|times| times[0]).collect();
        starts.sort_unstable();
        let mut answers = self.answered.clone();
        answers.sort_unstable_by_key(|times| times[1]);
        answers.extend(self.unanswered.iter().map(|times| [0, times[1]]).max());
        let (mut gaps, mut previous, mut waiting) = (Vec::new(), 0, 0);
        for [start, end] in answers {
            if let Some(oldest) = starts.get(waiting)
                && end > previous.max(*oldest) + least
            {
                gaps.push([previous.max(*oldest), end]);
            }
            previous = end;
            waiting = waiting.max(starts.partition_point(|other| *other <= start));
        }
        // A latency with a long tail makes many gaps that barely count. An outage has to stand out from them.
        let mut lengths: Vec<u64> = gaps.iter().map(|[from, to]| to - from).collect();
        lengths.sort_unstable();
        if lengths.len() > MANY && lengths[lengths.len() / 2] < 2 * least {
            gaps.retain(|[from, to]| to - from > FACTOR * lengths[lengths.len() / 2]);
        }
        gaps
    }
}

/// The periods of a run in which clients wait and get no answer, in nanoseconds. Those of a service are longer than
/// the `ordinary` wait, and exclude its start-up.
pub(crate) fn outages(outcome: &Outcome, ordinary: Option<u64>) -> Vec<[u64; 2]> {
    outages_of(&Requests::of(outcome), outcome, ordinary)
}

/// The same for some of its requests.
pub(super) fn outages_of(
    requests: &Requests,
    outcome: &Outcome,
    ordinary: Option<u64>,
) -> Vec<[u64; 2]> {
    let mut gaps = requests.gaps();
    if let (Some(ordinary), Measure::Value(millis)) = (ordinary, outcome.metrics.unavailable_ms) {
        let longest = (millis * 1e6).round() as u64;
        // The metric knows whether a fault prolonged the wait for the first answer.
        let first_fault = outcome.strikes.first().map_or(u64::MAX, |it| it.at.as_nanos());
        if let Some([from, to]) = gaps.first_mut().filter(|gap| Some(gap[0]) == requests.first()) {
            *from = first_fault.clamp(*from, *to);
            if *to - *from > longest {
                *from = *to;
            }
        }
        gaps.retain(|[from, to]| longest.min(to - from) > ordinary);
    }
    gaps
}

#[cfg(test)]
mod tests {
    use super::*;

    fn steady(starts: std::ops::Range<u64>) -> Vec<[u64; 2]> {
        starts.map(|at| [at * 100, at * 100 + 2]).collect()
    }

    #[test]
    fn idle_time_and_overtaken_requests_are_no_gap() {
        let requests =
            Requests { answered: steady(0..9), unanswered: vec![[799, 5_000]], late: Vec::new() };
        assert_eq!(requests.gaps(), [[0; 2]; 0]);
    }

    #[test]
    fn long_tail_of_the_latency_is_no_gap() {
        let slow = |at: u64| [at * 100, at * 100 + 11 + at % 8];
        let answered = [steady(0..99), (99..130).map(slow).collect(), vec![[13_000, 13_500]]];
        let requests = Requests { answered: answered.concat(), ..Requests::default() };
        assert_eq!(requests.gaps(), [[13_000, 13_500]]);
    }

    #[test]
    fn gap_starts_with_the_first_waiting_request() {
        let answered = [steady(0..5), vec![[500, 790], [600, 791]], steady(8..9)].concat();
        let requests = Requests { answered, unanswered: vec![[900, 2_000]], late: Vec::new() };
        assert_eq!(requests.gaps(), [[500, 790], [900, 2_000]]);
    }
}
