//! Watches a run under way until its backlog is steady or clearly diverges, by [the rule](Trend) of all loads.

use sim_core::progress::{Backlog, Trend};
use sim_core::time::Time;

/// The rule is applied each time that a load has become so many times as long.
const STEP: f64 = 1.15;

/// A backlog diverges if so many looks in a row say so. Close to the capacity, chance lets it grow for two or three.
const DIVERGING_LOOKS: u32 = 4;

/// Fewer requests show no steady state, even if no more can be made.
const FEWEST_REQUESTS: u64 = 20;

/// What a trial needs before it may end. Times are in seconds from the start of the load.
#[derive(Clone, Copy)]
pub(super) struct Needs {
    /// What the first requests take, with the time in which connections open their windows.
    pub(super) first_latency: f64,
    /// The shortest load.
    pub(super) seconds: f64,
    /// The operations of a steady state.
    pub(super) operations: u64,
}

/// What a run has shown.
#[derive(Clone, Copy)]
pub(super) struct Shown {
    pub(super) trend: Trend,
    /// The length of the load that has shown it.
    pub(super) seconds: f64,
    pub(super) operations: u64,
    /// The operations that were answered in a second, and the share of full proposals, in its second half.
    pub(super) answered: f64,
    pub(super) full_batches: Option<f64>,
}

/// The state of a run at one time.
#[derive(Clone, Copy, Default)]
struct Sample {
    seconds: f64,
    /// The sum of all waits so far. A refused request waits for ever.
    waited: f64,
    requests: u64,
    unanswered: u64,
    /// All proposals, and the full ones.
    proposals: [u64; 2],
}

pub(super) struct Settling {
    start: Time,
    needs: Needs,
    /// In the order of time, from the start.
    samples: Vec<Sample>,
    next_look: f64,
    /// What the last look has found.
    last: Option<Shown>,
    /// How many looks in a row have found it diverging.
    diverging: u32,
    verdict: Option<Shown>,
}

impl Settling {
    pub(super) fn new(start: Time, needs: Needs) -> Self {
        let samples = vec![Sample::default()];
        Self {
            start,
            needs,
            samples,
            next_look: needs.seconds,
            last: None,
            diverging: 0,
            verdict: None,
        }
    }

    /// Takes the state of the run. Returns whether the run can end.
    pub(super) fn add(&mut self, now: Backlog) -> bool {
        let (before, seconds) = (self.latest(), now.at.since(self.start).as_millis_f64() / 1e3);
        if seconds <= before.seconds || self.verdict.is_some() {
            return self.verdict.is_some();
        }
        let unanswered = now.waiting + now.refused;
        let mean = f64::midpoint(before.unanswered as f64, unanswered as f64);
        self.samples.push(Sample {
            seconds,
            waited: before.waited + mean * (seconds - before.seconds),
            requests: now.requests,
            unanswered,
            proposals: [now.proposals, now.full_proposals],
        });
        if seconds < self.next_look {
            return false;
        }

        // The ends of blocks make a backlog ragged, so a steady state counts only if two looks in a row find it.
        let shown = self.look();
        let is_ample = |it: &Shown| it.operations >= self.needs.operations;
        self.diverging = if shown.trend == Trend::Diverging { self.diverging + 1 } else { 0 };
        self.verdict = match shown.trend {
            Trend::Steady => self.last.filter(|last| last.trend == Trend::Steady && is_ample(last)),
            _ => (self.diverging >= DIVERGING_LOOKS).then_some(shown),
        };
        (self.last, self.next_look) = (Some(shown), seconds * STEP);
        self.verdict.is_some()
    }

    /// The verdict; or else what the whole load has shown, since it could not be longer.
    pub(super) fn finish(&self) -> Shown {
        self.verdict.unwrap_or_else(|| self.look())
    }

    fn latest(&self) -> Sample {
        *self.samples.last().expect("the start is a sample")
    }

    /// The last sample by a time, and the sum of all waits until that time.
    fn at(&self, seconds: f64) -> (Sample, f64) {
        let next = self.samples.partition_point(|sample| sample.seconds <= seconds);
        let before = self.samples[next - 1];
        let since = self.samples.get(next).map_or(0.0, |after| {
            (after.waited - before.waited) * (seconds - before.seconds)
                / (after.seconds - before.seconds)
        });
        (before, before.waited + since)
    }

    fn look(&self) -> Shown {
        let now = self.latest();
        let Sample { seconds, requests, .. } = now;
        let backlog = |from: f64, to: f64| {
            (self.at(to * seconds).1 - self.at(from * seconds).1) / ((to - from) * seconds)
        };
        let mut shown = Shown {
            trend: Trend::Unsettled,
            seconds,
            operations: requests,
            answered: 0.0,
            full_batches: None,
        };
        if requests < FEWEST_REQUESTS {
            return shown;
        }
        shown.trend = Trend::of(requests as f64, self.needs.first_latency / seconds, backlog);

        // Means of the backlog do not jump with the last block, as a count of the answers does.
        let (half, _) = self.at(seconds / 2.0);
        let growth = (backlog(0.75, 1.0) - backlog(0.5, 0.75)) / (seconds / 4.0);
        let asked = (requests - half.requests) as f64 / (seconds - half.seconds);
        shown.answered = (asked - growth).max(0.0);

        let [all, full] = [0, 1].map(|at| now.proposals[at] - half.proposals[at]);
        shown.full_batches = (all > 0).then(|| full as f64 / all as f64);
        shown
    }
}
