//! Finds the outages of a group of requests: the times in which they wait and none gets a surviving answer.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, VecDeque};

use super::Outage;
use crate::values::time::Time;

/// Clients *keep asking* once so many attempts in a row got no answer. Fewer happen by chance where messages are lost.
pub(crate) const KEEP_ASKING: u32 = 3;

/// How the wait for a request ended.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Fate {
    /// It was done just now, and what it wrote survives: the service makes progress.
    Answered,
    /// It had been done before, and a node repeats the result.
    Repeated,
    /// It was read from the state of one node, which shows nothing about the writes that wait.
    ReadLocally,
    /// It was refused, its client gave up, or its write was lost later.
    Failed,
}

/// A request, as far as outages depend on it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Wait {
    /// When its client stopped waiting; `None` if it still waits at the end.
    pub(crate) over: Option<Time>,
    pub(crate) asked: Time,
    /// From when its latency counts. An agent's thinking may come before its request.
    pub(crate) measured: Time,
    pub(crate) fate: Fate,
    /// How many of its attempts got no surviving answer in time; 0 if it was served.
    pub(crate) unanswered_attempts: u32,
}

/// Shows each wait to the tracker with its number. Waits come in the order of their starts.
pub(crate) fn follow(trackers: &mut [Tracker<'_>], waits: impl Iterator<Item = (usize, Wait)>) {
    // The waits that have begun and will end, the first to end on top.
    let mut pending: BinaryHeap<Reverse<(Wait, usize)>> = BinaryHeap::new();
    for (group, wait) in waits {
        // At one instant, clients hear before they ask again.
        while let Some(&Reverse((next, own))) = pending.peek()
            && next.over <= Some(wait.asked)
        {
            pending.pop();
            trackers[own].end(&next);
        }
        trackers[group].begin(&wait);
        if wait.over.is_some() {
            pending.push(Reverse((wait, group)));
        }
    }
    while let Some(Reverse((next, own))) = pending.pop() {
        trackers[own].end(&next);
    }
}

/// A waiting request that no later one has overtaken. The wait of any other is its own latency, as after a lost
/// message, and does not show that the service is out.
#[derive(Clone, Copy)]
struct Probe {
    asked: Time,
    unanswered_attempts: u32,
}

/// The outages of a group.
#[derive(Clone, Default)]
pub(crate) struct GroupOutages {
    /// Of equal ones, the first.
    pub(crate) longest: Option<Outage>,
    /// The one that lasts at the end, if clients keep asking in it.
    pub(crate) lasting: Option<Outage>,
    /// Empty unless all are kept.
    pub(crate) all: Vec<Outage>,
}

/// When a fault began, and when it ended if it did.
pub(crate) type FaultSpan = (Time, Option<Time>);

/// Follows the requests of one group in the order of time.
#[derive(Clone)]
pub(crate) struct Tracker<'a> {
    /// The faults that can explain failures, in the order of their starts.
    faults: &'a [FaultSpan],
    /// The time before this is start-up, and no outage.
    first: Time,
    /// An outage counts only with so many unanswered attempts.
    least_attempts: u32,
    keeps_all: bool,

    waiting: usize,
    /// In the order of their starts.
    probes: VecDeque<Probe>,
    /// The unanswered attempts of these.
    probe_attempts: u64,
    /// Since when some probe has waited without a pause.
    gap_since: Option<Time>,
    /// The unanswered attempts of all probes of that time.
    gap_attempts: u64,
    /// Since when requests have failed without an answer between them. Clients that give up leave pauses in which
    /// nobody waits, and these belong to the outage.
    failing_since: Option<Time>,
    /// The unanswered attempts since the last answer.
    attempts: u64,
    last_answer: Time,
    /// The outage that the next failure would prolong.
    unfinished: Option<Outage>,

    found: GroupOutages,
}

impl<'a> Tracker<'a> {
    pub(crate) fn new(first: Time, least_attempts: u32, keeps_all: bool) -> Self {
        Self {
            faults: &[],
            first,
            least_attempts,
            keeps_all,
            waiting: 0,
            probes: VecDeque::new(),
            probe_attempts: 0,
            gap_since: None,
            gap_attempts: 0,
            failing_since: None,
            attempts: 0,
            last_answer: Time::ZERO,
            unfinished: None,
            found: GroupOutages::default(),
        }
    }

    /// A group with few requests fails for the first time long after its fault began, and for the last time long before
    /// that ends. With these faults, its outage covers that time too, as far as no answer contradicts it.
    pub(crate) fn with_faults(self, faults: &'a [FaultSpan]) -> Self {
        Self { faults, ..self }
    }

    /// The latest fault that is in force at a time.
    fn fault_at(&self, at: Time) -> Option<FaultSpan> {
        let begun = &self.faults[..self.faults.partition_point(|(from, _)| *from <= at)];
        begun.iter().rfind(|(_, to)| to.is_none_or(|to| to > at)).copied()
    }

    /// Prolongs the outage that ended with a failure to the end of its fault, if that came by this time. Returns
    /// whether it did.
    fn finish_with_fault(&mut self, by: Time) -> bool {
        let Some(outage) = self.unfinished.filter(|outage| !outage.is_open) else { return false };
        let Some((_, Some(to))) =
            self.fault_at(outage.to).filter(|(_, to)| to.is_some_and(|to| to <= by))
        else {
            return false;
        };
        self.note(Outage { to, ..outage });
        true
    }

    fn begin(&mut self, wait: &Wait) {
        let Wait { asked, unanswered_attempts, .. } = *wait;
        debug_assert!(
            self.probes.back().is_none_or(|last| last.asked <= asked),
            "waits come in order"
        );
        self.waiting += 1;
        self.probes.push_back(Probe { asked, unanswered_attempts });
        self.gap_since.get_or_insert(asked);

        let attempts = u64::from(unanswered_attempts);
        self.probe_attempts += attempts;
        self.gap_attempts += attempts;
        self.attempts += attempts;
    }

    fn end(&mut self, wait: &Wait) {
        let now = wait.over.expect("only waits that end are pending");
        self.waiting -= 1;

        // Its own probe goes, and with a new answer all those that it overtakes.
        let own = self.probes.partition_point(|probe| probe.asked < wait.measured);
        let is_probe = self.probes.get(own).is_some_and(|probe| probe.asked == wait.measured);
        let first_gone = if wait.fate == Fate::Answered { 0 } else { own };
        let gone = if self.waiting == 0 {
            0..self.probes.len()
        } else {
            first_gone..own + usize::from(is_probe)
        };
        for probe in self.probes.drain(gone) {
            self.probe_attempts -= u64::from(probe.unanswered_attempts);
        }
        if is_probe && wait.fate == Fate::Failed && wait.unanswered_attempts > 0 {
            self.failing_since = self.failing_since.or(self.gap_since);
        }

        let oldest = self.probes.front().map(|probe| probe.asked);
        if wait.fate == Fate::Answered {
            if self.gap_attempts == 0 {
                self.finish_with_fault(wait.asked);
            }
            self.close_gap(now, false);
            self.last_answer = now;
            self.gap_since = oldest.map(|_| now);
            (self.failing_since, self.unfinished) = (None, None);
            self.attempts = self.probe_attempts;
        } else if oldest.is_none() || wait.fate == Fate::ReadLocally && oldest > self.gap_since {
            // Local reads that merely overlap do not add up to one gap.
            self.close_gap(now, false);
            self.gap_since = oldest;
        }
    }

    /// Notes the time since `gap_since` as an outage, together with the failures before it.
    fn close_gap(&mut self, now: Time, is_open: bool) {
        let gap_attempts = std::mem::replace(&mut self.gap_attempts, self.probe_attempts);
        let Some(since) = self.gap_since else { return };

        // A request that is served does not prolong the outage before it.
        let keeps_asking = gap_attempts > 0 && self.attempts >= u64::from(KEEP_ASKING);
        let failing_since = self.failing_since.filter(|_| keeps_asking);
        let attempts = if failing_since.is_some() { self.attempts } else { gap_attempts };
        let fault_began =
            failing_since.and_then(|at| Some(self.fault_at(at)?.0.max(self.last_answer)));
        let from = fault_began.or(failing_since).unwrap_or(since).max(self.first);
        if attempts < u64::from(self.least_attempts) || now <= from {
            return;
        }

        let outage = Outage::total([from, now], is_open);
        if failing_since.is_some() {
            self.unfinished = Some(outage);
        }
        if is_open && keeps_asking {
            self.found.lasting = Some(outage);
        }
        self.note(outage);
    }

    /// Notes an outage, in place of those that it prolongs.
    fn note(&mut self, outage: Outage) {
        let GroupOutages { longest, all, .. } = &mut self.found;
        if longest.is_none_or(|known| known.from == outage.from || known.length() < outage.length())
        {
            *longest = Some(outage);
        }
        if self.keeps_all {
            while all.pop_if(|known| known.from >= outage.from).is_some() {}
            all.push(outage);
        }
    }

    /// `last_request` is when any client asked last.
    pub(crate) fn finish(mut self, last_request: Time, end: Time) -> GroupOutages {
        self.close_gap(end, true);

        if self.finish_with_fault(end) {
            return self.found;
        }

        // Nobody waits, and no answer has shown that the failures are over. They are if the group would have failed
        // again by now.
        if let Some(outage) = self.unfinished.filter(|outage| !outage.is_open) {
            let pause = outage.length().as_nanos() / self.attempts.max(1);
            if last_request.since(outage.to).as_nanos() <= pause * u64::from(KEEP_ASKING) {
                let outage = Outage { is_open: true, ..outage };
                self.found.lasting = Some(outage);
                self.note(outage);
            }
        }
        self.found
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const END: u64 = 10_000;

    fn wait(asked: u64, over: Option<u64>, fate: Fate, unanswered_attempts: u32) -> Wait {
        let asked = Time::from_nanos(asked);
        Wait { asked, measured: asked, over: over.map(Time::from_nanos), fate, unanswered_attempts }
    }

    /// A request every 100 ns, each with this fate after 2 ns.
    fn steady(turns: std::ops::Range<u64>, fate: Fate) -> Vec<Wait> {
        turns
            .map(|at| wait(at * 100, Some(at * 100 + 2), fate, u32::from(fate == Fate::Failed)))
            .collect()
    }

    /// The outages that are longer than an answer takes, and whether each is open.
    fn outages(waits: &[Vec<Wait>]) -> Vec<(u64, u64, bool)> {
        let mut waits = waits.concat();
        waits.sort_by_key(|wait| wait.asked);
        let last = waits.last().unwrap().asked;
        let mut tracker = [Tracker::new(Time::ZERO, 0, true)];
        follow(&mut tracker, waits.into_iter().map(|wait| (0, wait)));
        let [tracker] = tracker;
        let found = tracker.finish(last, Time::from_nanos(END));
        assert_eq!(found.longest.map(|it| it.length()), found.all.iter().map(Outage::length).max());
        let long = found.all.iter().filter(|it| it.length().as_nanos() > 2);
        long.map(|it| (it.from.as_nanos(), it.to.as_nanos(), it.is_open)).collect()
    }

    #[test]
    fn idle_time_and_overtaken_requests_are_no_outage() {
        assert_eq!(
            outages(&[steady(0..9, Fate::Answered), vec![wait(300, None, Fate::Failed, 9)]]),
            [(302, 402, false)]
        );
    }

    #[test]
    fn an_outage_lasts_from_the_first_waiting_request_to_the_first_answer() {
        let late =
            vec![wait(500, Some(790), Fate::Answered, 1), wait(600, Some(791), Fate::Answered, 1)];
        let open = vec![wait(900, None, Fate::Failed, 9)];
        let found = outages(&[steady(0..5, Fate::Answered), late, open]);
        assert_eq!(found, [(500, 790, false), (900, END, true)]);
    }

    #[test]
    fn failures_in_a_row_are_one_outage_and_two_are_chance() {
        let around = |failed| {
            [
                steady(0..5, Fate::Answered),
                steady(failed, Fate::Failed),
                steady(20..25, Fate::Answered),
            ]
        };
        assert_eq!(outages(&around(5..15)), [(500, 1_402, false)]);
        assert_eq!(outages(&around(5..7)), []);
    }

    #[test]
    fn few_failures_last_as_long_as_their_fault() {
        let faults = [(Time::from_nanos(250), Some(Time::from_nanos(1_900)))];
        let waits = [
            steady(0..2, Fate::Answered),
            steady(9..12, Fate::Failed),
            steady(25..26, Fate::Answered),
        ];
        let mut tracker = [Tracker::new(Time::ZERO, KEEP_ASKING, true).with_faults(&faults)];
        follow(&mut tracker, waits.concat().into_iter().map(|wait| (0, wait)));
        let [tracker] = tracker;
        let found = tracker.finish(Time::from_nanos(2_500), Time::from_nanos(END));
        assert_eq!(found.all, [Outage::total([250, 1_900].map(Time::from_nanos), false)]);
    }

    #[test]
    fn local_reads_do_not_end_an_outage_of_writes() {
        let reads: Vec<Wait> = (5..15)
            .map(|at| wait(at * 100 + 50, Some(at * 100 + 52), Fate::ReadLocally, 0))
            .collect();
        let found = outages(&[reads, steady(5..15, Fate::Failed), steady(15..16, Fate::Answered)]);
        assert_eq!(found, [(500, 1_402, false)]);
    }

    #[test]
    fn failures_until_the_last_request_are_an_open_outage() {
        assert_eq!(
            outages(&[steady(0..5, Fate::Answered), steady(5..15, Fate::Failed)]),
            [(500, 1_402, true)]
        );
    }
}
