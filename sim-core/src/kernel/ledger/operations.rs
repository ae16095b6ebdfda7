//! Operation metrics: counts and latencies.

use std::borrow::Cow;

use super::backlog;
use super::timeline::Timeline;
use crate::kernel::clients::Measured;
use crate::results::outcome::Measure;
use crate::results::outcome::Waited;
use crate::results::progress::Trend;
use crate::values::time::{Duration, Time};

/// The sample below which a 99th percentile is not given: 0.99ⁿ ≤ 5 % from here on.
const P99_LEAST: usize = 299;

/// What became of the operations of a run so far.
#[derive(Clone)]
pub(super) struct Operations {
    pub(super) started: u64,
    pub(super) refused: u64,
    refused_waits: Duration,
    /// Intended start and latency of those that were answered as done.
    pub(super) latencies: Vec<Waited>,
    pub(super) first_answer: Option<Time>,
    last_answer: Option<Time>,
    /// How many were answered before the first fault; `None` until it begins.
    calm: Option<usize>,
    /// From when on an outage counts; `None` during the start-up.
    pub(super) start_up_ends: Option<Time>,
    /// Whether each client of a service has had an answer; `None` for other problems.
    pub(super) has_answer: Option<Vec<bool>>,
    /// When a client last had its first answer, before any fault.
    last_greeting: Time,
    /// When the last request that had begun by then was answered, before any fault.
    last_early_answer: Time,
    /// The answers up to that time.
    of_start_up: usize,
    /// When the warm-up ends.
    pub(super) warm: Option<Time>,
    /// The requests that one operation stands for.
    pub(super) batch: f64,
    /// The requests of a second, in an open loop.
    pub(super) offered: Option<f64>,
}

impl Default for Operations {
    fn default() -> Self {
        Self {
            started: 0,
            refused: 0,
            refused_waits: Duration::ZERO,
            latencies: Vec::new(),
            first_answer: None,
            last_answer: None,
            calm: None,
            start_up_ends: Some(Time::ZERO),
            has_answer: None,
            last_greeting: Time::ZERO,
            last_early_answer: Time::ZERO,
            of_start_up: 0,
            warm: None,
            batch: 1.0,
            offered: None,
        }
    }
}

impl Operations {
    /// What these operations alone come to.
    pub(super) fn of(operations: impl Iterator<Item = Measured>) -> Self {
        let (mut all, mut answers) = (Self::default(), Vec::new());
        for Measured { start, ended, is_done } in operations {
            all.started += 1;
            answers.extend(ended.zip(is_done).map(|(at, is_done)| (at, start, is_done)));
        }
        answers.sort_by_key(|(at, ..)| *at);
        for (at, start, is_done) in answers {
            all.settled(at, start, is_done);
        }
        all
    }

    /// Whether an operation with this start is measured.
    pub(super) fn is_warm(&self, started: Time) -> bool {
        self.warm.is_none_or(|warm| started >= warm)
    }

    pub(super) fn end_calm(&mut self) {
        self.calm.get_or_insert(self.latencies.len());
    }

    /// An operation that was meant to start at `started` is done or refused.
    pub(super) fn settled(&mut self, now: Time, started: Time, is_done: bool) {
        if !is_done {
            self.refused += u64::from(self.is_warm(started));
            self.refused_waits = self.refused_waits + now.since(started);
        } else {
            self.latencies.push(Waited { start: started, lasted: now.since(started) });
            self.first_answer.get_or_insert(now);
            self.last_answer = Some(now);
            self.start_up_ends.get_or_insert(now);
        }
    }

    /// Notes whose operation was just settled as done. Until its first answer, a client waits for a leader, or looks for it.
    pub(super) fn note_client(&mut self, now: Time, client: usize, started: Time) {
        let Some(all) = self.has_answer.as_mut().filter(|_| self.calm.is_none()) else { return };
        if all.len() <= client {
            all.resize(client + 1, false);
        }
        if !std::mem::replace(&mut all[client], true) {
            self.last_greeting = now;
        }
        if started < self.last_greeting {
            self.last_early_answer = now;
        }
        if now == self.last_early_answer {
            self.of_start_up = self.latencies.len();
        }
    }

    /// The median latency before the first fault, as a scale for the gaps. Any later one may have been raised by a fault.
    pub(super) fn usual_latency(&self) -> Measure {
        let calm = &self.latencies[..self.calm.unwrap_or(self.latencies.len())];
        let latency = nth_shortest(calm, calm.len().saturating_sub(1) / 2);
        latency.map_or(Measure::None, |latency| Measure::Value(latency.as_millis_f64()))
    }

    /// Draws up how long everybody waited, and enters it into the timeline. `open` are the starts
    /// of the operations that were not answered as done, with how long those waited that were not refused;
    /// `load` is from when to when there were requests.
    pub(super) fn waits(
        &self,
        end: Time,
        patience: Duration,
        open: impl Iterator<Item = (Time, Option<Duration>)>,
        load: Option<[Time; 2]>,
        timeline: &mut Timeline,
    ) -> Waits<'_> {
        let half =
            load.map(|[from, to]| [from + Duration::from_nanos(to.since(from).as_nanos() / 2), to]);
        let late = |at: Time| match (half, self.warm) {
            (Some([_, to]), Some(warm)) => weight(at, [warm, to]),
            (Some([from, to]), None) if (from..=to).contains(&at) => 1.0,
            _ => 0.0,
        };
        let due = |started: Time| started.checked_add(patience).is_some_and(|due| due <= end);
        let mut answered = Cow::from(&self.latencies[..]);
        if self.warm.is_some() {
            answered.to_mut().retain(|it| self.is_warm(it.start));
        }
        let cold = (self.latencies.len() - answered.len()) as u64;
        let total = answered.iter().fold(Duration::ZERO, |sum, it| sum + it.lasted);
        // Where most requests are first ones, these are what was to be measured.
        let is_left_out = self.warm.is_none() && 2 * self.of_start_up <= answered.len();
        let of_start_up = if is_left_out { self.of_start_up } else { 0 };
        let mut waits = Waits { answered, of_start_up, total, cold, ..Waits::default() };
        for (started, wait) in open {
            waits.late.asked += late(started);
            waits.unanswered.extend(self.is_undisturbed().then_some(started));
            timeline.bucket(started).due += u32::from(due(started));
            if !self.is_warm(started) {
                waits.cold += 1;
            } else if let Some(wait) = wait {
                waits.pending += 1;
                waits.pending_total = waits.pending_total + wait;
                waits.longest = waits.longest.max(wait);
                if due(started) {
                    waits.lost += 1;
                    waits.lost_total = waits.lost_total + wait;
                }
            }
        }
        for Waited { start: started, lasted: latency } in &self.latencies {
            let ended = started.checked_add(*latency);
            waits.late.asked += late(*started);
            waits.late.answered += ended.map_or(0.0, late);
            let bucket = timeline.bucket(*started);
            bucket.due += u32::from(due(*started));
            bucket.ok += u32::from(due(*started) && *latency <= patience);
        }
        waits
    }

    /// Whether only its load can have kept answers away.
    const fn is_undisturbed(&self) -> bool {
        self.offered.is_some() && self.calm.is_none()
    }

    /// Answers per request in the second half of the load, at most 1: answers to older requests may be among them.
    ///
    /// Answers also fall short while a backlog is on its way to a steady level, or if a block ends just behind the load.
    /// So without faults, a shortfall counts only if the backlog diverges.
    pub(super) fn carried(&self, waits: &Waits<'_>, load: Option<[Time; 2]>) -> Measure {
        /// A smaller shortfall is taken as it is.
        const AMPLE: f64 = 0.95;
        let Late { asked, answered } = waits.late;
        let Some(load) = load.filter(|_| asked > 0.0) else { return Measure::None };
        let share = (answered / asked).min(1.0);
        if share >= AMPLE || !self.is_undisturbed() {
            return Measure::Value(share);
        }

        match backlog::trend(&self.latencies, &waits.unanswered, load) {
            Trend::Steady => Measure::Value(1.0),
            Trend::Diverging => Measure::Value(share),
            Trend::Unsettled => Measure::None,
        }
    }

    /// How many operations waited, averaged over time. Every operation waits from its start to its
    /// answer or to the end, so that is the sum of all waits by the time watched.
    pub(super) fn mean_waiting(&self, waits: &Waits<'_>, end: Time) -> Measure {
        let from = self.warm.unwrap_or(Time::ZERO);
        if end <= from {
            return Measure::None;
        }
        let waited = waits.total + waits.pending_total + self.refused_waits;
        Measure::Value(waited.as_nanos() as f64 / end.since(from).as_nanos() as f64)
    }

    /// How many answers came in a second of a time.
    pub(super) fn throughput(&self, [from, to]: [Time; 2]) -> Measure {
        let ended = self.latencies.iter().filter_map(|it| it.start.checked_add(it.lasted));
        let answers = ended.filter(|at| (from..=to).contains(at)).count();
        Measure::Value(answers as f64 * self.batch * 1e9 / to.since(from).as_nanos() as f64)
    }

    /// The slope of the cumulative answers in the steady state of a load that ends at `to`.
    pub(super) fn steady_throughput(&self, to: Time) -> Measure {
        let Some(from) = self.warm.or(self.first_answer).filter(|from| *from < to) else {
            return Measure::None;
        };
        let ended = self.latencies.iter().filter_map(|it| it.start.checked_add(it.lasted));
        let answers = ended.fold(0.0, |sum, at| sum + weight(at, [from, to]));
        let slope = answers * self.batch * 1e9 / to.since(from).as_nanos() as f64;

        // Any surplus is chance, or answers to requests of the warm-up.
        let most = self.offered.filter(|_| self.warm.is_some());
        Measure::Value(slope.min(most.unwrap_or(slope)))
    }

    /// The time until the last answer; not over while somebody waits.
    pub(super) fn last_answer(&self, waits: &Waits<'_>, end: Time) -> Measure {
        match self.last_answer {
            Some(at) if waits.pending == 0 => Measure::Value(at.as_millis_f64()),
            _ if self.started > 0 => Measure::Censored(end.as_millis_f64()),
            _ => Measure::None,
        }
    }
}

/// What an event adds to the least-squares slope of a cumulative count over a window; 1 on average. A plain count would
/// jump by a whole block with the position of the window's ends.
fn weight(at: Time, [from, to]: [Time; 2]) -> f64 {
    if !(from..to).contains(&at) {
        return 0.0;
    }
    let position = at.since(from).as_nanos() as f64 / to.since(from).as_nanos() as f64;
    6.0 * position * (1.0 - position)
}

/// The median latency of some operations: of those that were answered, and of those whose clients lost
/// patience, with how long they had waited.
pub(crate) fn median([answered, lost]: [Vec<Duration>; 2]) -> Measure {
    let answered =
        answered.into_iter().map(|lasted| Waited { start: Time::ZERO, lasted }).collect();
    let longest = lost.iter().copied().max().unwrap_or_default();
    Waits { answered, lost: lost.len(), longest, ..Waits::default() }.median()
}

/// How long the operations of a run waited.
#[derive(Default)]
pub(super) struct Waits<'a> {
    /// The start and latency of those that were answered as done.
    pub(super) answered: Cow<'a, [Waited]>,
    /// So many of the first ones are part of the start-up, and of no figure of latency.
    of_start_up: usize,
    /// The sum of all.
    total: Duration,
    /// How many still wait.
    pub(super) pending: u64,
    pending_total: Duration,
    /// The longest of their waits so far.
    longest: Duration,
    /// Those among them whose client lost patience; a younger one says nothing about the others.
    lost: usize,
    lost_total: Duration,
    late: Late,
    /// The starts of those that were not answered as done, in an open loop without faults.
    unanswered: Vec<Time>,
    /// The operations of the warm-up, which count in none of the above.
    pub(super) cold: u64,
}

/// What happened in the second half of the load or after its warm-up, when a service that is overloaded falls behind.
#[derive(Default)]
struct Late {
    asked: f64,
    answered: f64,
}

impl Waits<'_> {
    /// The mean latency; a lower bound, if some were lost.
    pub(super) fn mean(&self) -> Measure {
        let (early, steady) = self.answered.split_at(self.of_start_up);
        let total = early.iter().fold(self.total, |sum, it| sum.saturating_sub(it.lasted));
        let answered = steady.len();
        match (answered + self.lost, self.lost) {
            (0, _) => Measure::None,
            (_, 0) => Measure::Value(total.as_millis_f64() / answered as f64),
            (all, _) => Measure::Censored((total + self.lost_total).as_millis_f64() / all as f64),
        }
    }

    pub(super) fn median(&self) -> Measure {
        self.rank(50, 1)
    }

    pub(super) fn p99(&self) -> Measure {
        self.rank(99, P99_LEAST)
    }

    pub(super) fn max(&self) -> Measure {
        self.rank(100, 1)
    }

    /// Nearest rank among the answered and the lost, who are slower than all answered. What the
    /// sample cannot support is not given.
    fn rank(&self, percent: usize, least: usize) -> Measure {
        let steady = &self.answered[self.of_start_up..];
        let all = steady.len() + self.lost;
        let rank = (all * percent).div_ceil(100);
        if all < least {
            return Measure::None;
        }
        match nth_shortest(steady, rank.wrapping_sub(1)) {
            Some(latency) => Measure::Value(latency.as_millis_f64()),
            None => Measure::Censored(self.longest.as_millis_f64()),
        }
    }
}

/// The latency that would be at this place if they were sorted. Of many, no copy is made: each pass halves the range
/// in which it lies eight times.
fn nth_shortest(latencies: &[Waited], mut place: usize) -> Option<Duration> {
    const MOST_COPIED: usize = 1 << 16;
    if place >= latencies.len() {
        return None;
    }
    let all = || latencies.iter().map(|it| it.lasted.as_nanos());
    if place + 1 == latencies.len() {
        return all().max().map(Duration::from_nanos);
    }
    if latencies.len() <= MOST_COPIED {
        return Some(Duration::from_nanos(*all().collect::<Vec<_>>().select_nth_unstable(place).1));
    }
    // The range: all numbers that differ from `low` only in so many of the last bits.
    let (mut low, mut bits, mut count) =
        (0, u64::BITS - all().max()?.leading_zeros(), latencies.len());
    let within = |low: u64, bits| all().filter(move |it| (it ^ low).unbounded_shr(bits) == 0);
    while count > MOST_COPIED && bits > 0 {
        let (shift, mut counts) = (bits.saturating_sub(8), [0; 256]);
        within(low, bits).for_each(|it| counts[((it ^ low) >> shift) as usize] += 1);
        let mut digit = 0;
        while place >= counts[digit] {
            (place, digit) = (place - counts[digit], digit + 1);
        }
        (low, bits, count) = (low | (digit as u64) << shift, shift, counts[digit]);
    }
    if bits > 0 {
        low = *within(low, bits).collect::<Vec<_>>().select_nth_unstable(place).1;
    }
    Some(Duration::from_nanos(low))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::values::rng::{Random as _, Stream, Streams};

    #[test]
    fn a_rank_is_that_of_the_sorted_latencies() {
        let mut random = Streams::new(1).chacha(Stream::Load, 0);
        // Both are more than `nth_shortest` copies.
        let (many, more) = sampling::size((70_000, 100_000), (200_000, 300_000));
        for (count, spread) in [(1, 1), (1_000, 1 << 40), (many, 1), (many, 3), (more, 1 << 30)] {
            let mut latency = |at| if at == 7 { u64::MAX } else { 900 + random.below(spread) };
            let all: Vec<_> = (0..count)
                .map(|at| Waited { start: Time::ZERO, lasted: Duration::from_nanos(latency(at)) })
                .collect();
            let mut sorted: Vec<Duration> = all.iter().map(|it| it.lasted).collect();
            sorted.sort_unstable();
            for place in [0, count / 2, count * 99 / 100, count - 1, count] {
                assert_eq!(
                    nth_shortest(&all, place),
                    sorted.get(place).copied(),
                    "{count} {spread}"
                );
            }
        }
    }
}
