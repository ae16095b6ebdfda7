//! Metrics of replicated data: convergence time, divergence and traffic.
//!
//! A replica's state is what it showed last: which updates, and what value. One that is down keeps
//! it, one that comes up has none until it shows one. Replicas that agree have converged only if
//! they show every update that was made: one that they had and lost leaves them censored,
//! however much alike they are. Replicas that have crashed permanently need not converge, and an update
//! that only they had is lost.

use std::cmp::Reverse;

use sim_core::checker::End;
use sim_core::digest::Digest;
use sim_core::gauge::{Curve, CurvePoint, Gauge, Measure, Metric, Reading, Traffic};
use sim_core::history::Event;
use sim_core::id::{Cluster, NodeId, NodeSet};
use sim_core::map::SortedMap;
use sim_core::meaning::Better::{Less, Neither};
use sim_core::meaning::{Described, Meaning, meanings, metrics};
use sim_core::order::Order as _;
use sim_core::time::Time;

use super::super::measures::{Crashes, LOAD, amount, point, time};
use super::super::step;
use super::checkers::{Entry, update, view};
use super::lag::Lag;
use super::steps::Followed;
use super::{Action, Dot, Indication, Request, Value, VersionVector};

/// The measurements, in the order of [`Replicas::conclude`].
const ALL: &[Described] = &[
    time(
        "convergence_ms",
        Less,
        "convergence time",
        "time from the last update, or the end of the faults if later, until all replicas \
         showed all updates and the same value permanently",
    ),
    amount(
        "states_max_count",
        Less,
        "most different states at a time",
        "largest number of different replica states at one time",
    ),
    amount("updates_count", LOAD, "updates", "number of updates"),
    amount(
        "bytes_per_update",
        Less,
        "bytes per update",
        "bytes sent over the network for each update made",
    ),
    amount(
        "redundant_ratio",
        Neither("`bytes_per_update` has the cost"),
        "redundant bytes",
        "share of the sent bytes that contained nothing new for their receiver",
    ),
    amount(
        "updates_lost_count",
        Less,
        "updates lost with crashed replicas",
        "updates that none of the replicas that are up at the end ever had; empty if all are up",
    ),
    amount(
        "updates_discarded_count",
        Less,
        "discarded updates",
        "writes of a last-write-wins register that lost to a write whose replica, or with a `step` whose agent, had not seen them",
    ),
    time(
        "replica_lag_ms",
        Less,
        "longest lag of a replica",
        "longest time from an update until a replica first showed it, without replicas that crashed permanently",
    ),
    Described::PRICE,
    Described::FAILED_CALLS,
    Described::ABANDONED_CALLS,
    step::METRICS[0],
    step::METRICS[1],
    step::METRICS[2],
    step::METRICS[3],
    step::METRICS[4],
];

/// The metrics.
pub(super) const METRICS: &[Metric] = &metrics::<{ ALL.len() }>(ALL);

/// What they mean.
pub(super) const MEANINGS: &[Meaning] = &meanings::<{ ALL.len() }>(ALL);

/// The curves.
pub(super) const CURVES: &[Curve] = &[Curve {
    name: "distinct_states",
    summary: "number of different replica states, from each time on",
    x: "time_ms",
    y: "states_count",
}];

/// The curve of a run has at most so many points: of the changes within one of so many slices of
/// the run, the last.
const SLICES: f64 = 400.0;

/// What a replica showed last.
#[derive(Clone, Default)]
struct State {
    /// Equal for replicas that have seen the same and show the same; 0 before they show anything.
    digest: u64,
    seen: VersionVector,
}

impl State {
    fn of(seen: &VersionVector, value: &Value) -> Self {
        let digest =
            if *seen == VersionVector::EMPTY { 0 } else { Digest::of(&(seen, value.digest())) };
        Self { digest, seen: seen.clone() }
    }
}

/// Watches the replicas of a run.
pub(super) struct Replicas {
    /// The state of each that is correct.
    states: SortedMap<NodeId, State>,
    /// How many replicas are in each state.
    sharers: SortedMap<u64, u32>,
    /// The updates that were made, each counted once however often it is told.
    made: VersionVector,
    last_update: Option<Time>,
    /// Since when all replicas have shown all that was made, if they do.
    together_since: Option<Time>,
    /// The number of states from each time on at which it changed.
    changes: Vec<(Time, usize)>,
    traffic: Traffic,
    crashes: Crashes,
    /// By node: all that it ever had, and when its state changed last.
    pasts: Vec<(VersionVector, Time)>,
    /// The writes of a register with their timestamps, and what their replicas had seen.
    writes: Vec<(u64, Dot, VersionVector)>,
    /// Whether the latest write wins.
    latest_wins: bool,
    lag: Lag,
    /// `None` unless agents work in steps.
    pub(super) steps: Option<Followed>,
}

impl Replicas {
    pub(super) fn new(cluster: Cluster) -> Self {
        Self {
            crashes: Crashes::default(),
            writes: Vec::new(),
            lag: Lag::new(cluster),
            latest_wins: false,
            pasts: vec![(VersionVector::EMPTY, Time::ZERO); cluster.n as usize],
            states: cluster.nodes().map(|node| (node, State::default())).collect(),
            sharers: SortedMap::from([(0, cluster.n)]),
            made: VersionVector::EMPTY,
            last_update: None,
            together_since: Some(Time::ZERO),
            changes: vec![(Time::ZERO, 1)],
            steps: None,
            traffic: Traffic::default(),
        }
    }

    /// A replica is in another state now; in none if it is not to be counted any more.
    fn replace(&mut self, node: NodeId, state: Option<State>) {
        let digest = state.as_ref().map(|state| state.digest);
        let before = match state {
            // The corrupt say nothing that counts, whatever comes of them later.
            Some(_) if !self.states.contains_key(&node) => return,
            Some(state) => self.states.insert(node, state),
            None => self.states.remove(&node),
        };
        if let Some(before) = before
            && let Some(count) = self.sharers.get_mut(&before.digest)
        {
            *count -= 1;
            if *count == 0 {
                self.sharers.remove(&before.digest);
            }
        }
        if let Some(digest) = digest {
            *self.sharers.entry(digest).or_default() += 1;
        }
    }

    fn made(&mut self, dot: Dot, at: Time) {
        if !self.made.has(dot) {
            self.made.advance(dot);
            self.lag.made(dot, at);
            self.last_update = Some(at);
        }
    }

    /// Whether all replicas show all that was made, and the same.
    fn are_together(&self) -> bool {
        let mut states = self.states.values();
        self.sharers.len() <= 1
            && states.next().is_none_or(|state| self.made.is_within(&state.seen))
    }

    /// Takes note of how things stand after a change.
    fn note(&mut self, at: Time) {
        self.together_since = match self.are_together() {
            true => self.together_since.or(Some(at)),
            false => None,
        };
        let count = self.sharers.len();
        // Of several changes at one time the last counts, and one that was undone does not.
        self.changes.pop_if(|(last, _)| *last == at);
        if self.changes.last().is_none_or(|(_, states)| *states != count) {
            self.changes.push((at, count));
        }
    }

    /// Takes note of what a replica shows now.
    fn show(&mut self, node: NodeId, state: State, at: Time) {
        let is_changed = self.states.get(&node).is_some_and(|before| before.digest != state.digest);
        if let Some((had, since)) = self.pasts.get_mut(node.index()).filter(|_| is_changed) {
            self.lag.show(node, had, &state.seen, at);
            had.join(&state.seen);
            *since = at;
        }
        self.replace(node, Some(state));
    }

    /// Since when the replicas that are not `gone` have shown all that they ever had, and the same; and how many
    /// updates they never had.
    fn without(&self, gone: &NodeSet) -> (Option<Time>, u64) {
        let left = || self.states.iter().filter(|(node, _)| !gone.contains(**node));
        let (mut had, mut since) = (VersionVector::EMPTY, Time::ZERO);
        for (node, _) in left() {
            let (own, changed) = &self.pasts[node.index()];
            had.join(own);
            if self.made.of(*node) > 0 {
                had.advance(Dot { node: *node, sequence: self.made.of(*node) });
            }
            since = since.max(*changed);
        }
        let first = left().next().map(|(_, state)| state.digest);
        let are_together =
            left().all(|(_, state)| Some(state.digest) == first && had.is_within(&state.seen));
        (are_together.then_some(since), self.made.total().saturating_sub(had.total()))
    }

    /// The writes that some later write had not seen.
    fn discarded(&mut self) -> u64 {
        self.writes.order_by_key(|(time, dot, _)| Reverse((*time, dot.node, dot.sequence)));
        // By node: how many of its updates all later writes had seen.
        let mut seen_by_all = vec![u64::MAX; self.pasts.len()];
        let mut count = 0;
        for (_, dot, seen) in &self.writes {
            let sequence = u64::from(dot.sequence);
            count +=
                u64::from(seen_by_all.get(dot.node.index()).is_some_and(|least| *least < sequence));
            for (node, least) in (0..).zip(&mut seen_by_all) {
                *least = (*least).min(seen.of(NodeId(node)).into());
            }
        }
        count
    }

    fn convergence(&self, together_since: Option<Time>, end: &End) -> Measure {
        let Some(last_update) = self.last_update else { return Measure::None };
        // Faults that never end have no end to count from.
        let from = end.gst.map_or(last_update, |gst| gst.max(last_update));
        match together_since {
            Some(at) => Measure::Value(at.max(from).since(from).as_millis_f64()),
            None => Measure::Censored(end.at.since(from).as_millis_f64()),
        }
    }

    fn points(&self, end: Time) -> Vec<CurvePoint> {
        let slice = |at: Time| (at.as_millis_f64() / end.as_millis_f64() * SLICES).floor();
        let next = self.changes.iter().skip(1).map(Some).chain([None]);
        let is_kept = |at: Time, next: Option<&(Time, usize)>| {
            next.is_none_or(|(next, _)| at == Time::ZERO || slice(*next) > slice(at))
        };
        let kept = self.changes.iter().zip(next).filter(|((at, _), next)| is_kept(*at, *next));
        kept.map(|((at, states), _)| point(&CURVES[0], at.as_millis_f64(), *states as f64))
            .collect()
    }
}

impl Gauge<Request, Indication> for Replicas {
    fn observe(&mut self, entry: &Entry) {
        self.crashes.observe(entry);
        if let Some(steps) = &mut self.steps {
            steps.observe(entry);
        }
        if let Some(updated) = update(entry) {
            if let Action::Write { time, .. } = updated.action
                && !self.made.has(updated.dot)
            {
                let known = self.steps.as_ref().and_then(|steps| steps.known_at(entry));
                self.writes.push((time, updated.dot, known.unwrap_or(&updated.seen).clone()));
            }
            self.made(updated.dot, entry.at);
        } else if let Some((seen, value)) = view(entry) {
            self.latest_wins = matches!(value, Value::Latest(_));
            self.show(entry.node, State::of(seen, value), entry.at);
        } else {
            match entry.event {
                Event::Booted => self.show(entry.node, State::default(), entry.at),
                Event::Corrupted => self.replace(entry.node, None),
                _ => return,
            }
        }
        self.note(entry.at);
    }

    fn record_traffic(&mut self, traffic: Traffic) {
        self.traffic = traffic;
    }

    fn conclude(&mut self, end: &End) -> Reading {
        let updates = self.made.total();
        let per = |amount: u64, of: u64| match (updates, of) {
            (0, _) | (_, 0) => Measure::None,
            _ => Measure::Value(amount as f64 / of as f64),
        };
        let states_max = self.changes.iter().map(|(_, states)| *states).max();
        let gone = self.crashes.permanent(end);
        let left = (!gone.is_empty()).then(|| self.without(&gone));
        let lost = left.map(|(_, lost)| lost);
        let discarded = self.latest_wins.then(|| self.discarded());
        let staying = self.states.keys().filter(|node| !gone.contains(**node));
        let staying: Vec<_> = staying.map(|node| (*node, &self.pasts[node.index()].0)).collect();
        let mut measures = vec![
            match left {
                Some((_, lost)) if lost == updates => Measure::None,
                Some((together_since, _)) => self.convergence(together_since, end),
                None => self.convergence(self.together_since, end),
            },
            states_max.map_or(Measure::None, |states| Measure::Value(states as f64)),
            Measure::Value(updates as f64),
            per(self.traffic.bytes, updates),
            per(self.traffic.redundant, self.traffic.bytes),
            lost.map_or(Measure::None, |lost| Measure::Value(lost as f64)),
            discarded.map_or(Measure::None, |count| Measure::Value(count as f64)),
            self.lag.longest(&staying, end.at),
        ];
        measures.resize(ALL.len(), Measure::None);
        if let Some(steps) = &self.steps {
            steps.write_to(&mut measures, lost.unwrap_or(0));
        }
        Reading { measures, points: self.points(end.at) }
    }
}

#[cfg(test)]
mod tests {
    use sim_core::id::NodeSet;
    use sim_core::time::Duration;

    use super::super::histories::seen;
    use super::super::{Action, Updated};
    use super::*;

    const CLUSTER: Cluster = Cluster { n: 2 };

    fn ms(ms: u64) -> Time {
        Time::ZERO + Duration::from_millis(ms)
    }

    fn entry(at: u64, node: u32, event: Event<Request, Indication>) -> Entry {
        Entry { at: ms(at), node: NodeId(node), incarnation: 0, event }
    }

    fn says(at: u64, node: u32, indication: Indication) -> Entry {
        entry(at, node, Event::Indicated { answers: None, indication })
    }

    /// `node` makes its next update, having seen so much, and shows how many it has seen then.
    fn makes(at: u64, node: u32, counts: [u32; 2]) -> Vec<Entry> {
        let before = seen(counts);
        let dot = before.next(NodeId(node));
        let mut after = counts;
        after[node as usize] += 1;
        let updated = Updated { dot, seen: before, action: Action::Count(1) };
        let shown = counts.iter().sum::<u32>() + 1;
        vec![says(at, node, Indication::Updated(updated)), shows(at, node, after, shown.into())]
    }

    fn shows(at: u64, node: u32, counts: [u32; 2], count: i64) -> Entry {
        says(at, node, Indication::View { seen: seen(counts), value: Value::Count(count) })
    }

    fn read(history: Vec<Vec<Entry>>, end: u64, gst: Option<u64>) -> Reading {
        let mut replicas = Replicas::new(CLUSTER);
        history.iter().flatten().for_each(|entry| replicas.observe(entry));
        replicas.record_traffic(Traffic { bytes: 600, redundant: 150 });
        replicas.conclude(&End {
            at: ms(end),
            gst: gst.map(ms),
            patience: Duration::from_secs(1),
            cluster: CLUSTER,
            core: NodeSet::from_iter(CLUSTER.nodes()),
        })
    }

    fn steps(reading: &Reading) -> Vec<(f64, f64)> {
        reading.points.iter().map(|point| (point.x, point.y)).collect()
    }

    #[test]
    fn convergence_counts_from_the_last_update_or_the_end_of_the_faults() {
        let history = vec![makes(100, 0, [0, 0]), vec![shows(250, 1, [1, 0], 1)]];
        let after = |gst| read(history.clone(), 900, gst).measures[0];
        assert_eq!(after(Some(0)), Measure::Value(150.0));
        assert_eq!(after(Some(200)), Measure::Value(50.0));
        assert_eq!(after(Some(400)), Measure::Value(0.0));
        assert_eq!(after(None), Measure::Value(150.0));
    }

    #[test]
    fn replicas_that_part_again_converge_when_they_meet_for_good() {
        let parted = vec![
            makes(100, 0, [0, 0]),
            vec![shows(150, 1, [1, 0], 1)],
            makes(300, 1, [1, 0]),
            vec![shows(420, 0, [1, 1], 2)],
        ];
        let reading = read(parted, 900, Some(0));
        assert_eq!(reading.measures[0], Measure::Value(120.0));
        let expected = [(0.0, 1.0), (100.0, 2.0), (150.0, 1.0), (300.0, 2.0), (420.0, 1.0)];
        assert_eq!(steps(&reading), expected);
    }

    #[test]
    fn replicas_that_are_apart_at_the_end_are_censored_since_the_heal() {
        let reading = read(vec![makes(100, 0, [0, 0])], 900, Some(300));
        assert_eq!(reading.measures[0], Measure::Censored(600.0));
        assert_eq!(reading.measures[1], Measure::Value(2.0));
    }

    #[test]
    fn an_update_that_was_lost_for_ever_is_censored_though_all_replicas_are_equal() {
        let lost = vec![makes(100, 0, [0, 0]), vec![entry(200, 0, Event::Booted)]];
        let reading = read(lost, 900, Some(200));
        assert_eq!(reading.measures[0], Measure::Censored(700.0));
        assert_eq!(steps(&reading).last(), Some(&(200.0, 1.0)), "both show nothing");
    }

    #[test]
    fn a_replica_that_comes_up_with_what_it_had_was_never_apart() {
        let back = vec![
            makes(100, 0, [0, 0]),
            vec![shows(150, 1, [1, 0], 1)],
            vec![entry(300, 1, Event::Crashed), entry(400, 1, Event::Booted)],
            // Told again, and no other update.
            vec![makes(0, 0, [0, 0]).remove(0), shows(400, 1, [1, 0], 1)],
        ];
        let reading = read(back, 900, Some(400));
        assert_eq!(reading.measures[0], Measure::Value(0.0));
        assert_eq!(reading.measures[2], Measure::Value(1.0));
        assert_eq!(steps(&reading).last(), Some(&(150.0, 1.0)));
    }

    #[test]
    fn the_same_updates_with_another_value_are_another_state() {
        let wrong = vec![makes(100, 0, [0, 0]), vec![shows(150, 1, [1, 0], 7)]];
        let reading = read(wrong, 900, Some(0));
        assert_eq!(reading.measures[0], Measure::Censored(800.0));
    }

    #[test]
    fn what_the_corrupt_show_is_not_waited_for() {
        let history = vec![vec![entry(0, 1, Event::Corrupted)], makes(100, 0, [0, 0])];
        let reading = read(history, 900, Some(0));
        assert_eq!(reading.measures[0], Measure::Value(0.0));
        assert_eq!(steps(&reading), [(0.0, 1.0)]);
    }

    #[test]
    fn bytes_are_counted_for_each_update_and_without_any_there_is_nothing_to_measure() {
        let twice = vec![makes(100, 0, [0, 0]), makes(200, 0, [1, 0])];
        let reading = read(twice, 900, Some(0));
        assert_eq!(reading.measures[2..5], [2.0, 300.0, 0.25].map(Measure::Value));
        let nothing = read(Vec::new(), 900, Some(0)).measures;
        assert_eq!([nothing[0], nothing[3], nothing[4]], [Measure::None; 3]);
    }

    #[test]
    fn a_curve_of_many_changes_keeps_the_last_of_each_slice() {
        let flicker = |turn: u32| {
            let at = u64::from(turn) * 10;
            let mut entries = makes(at, 0, [turn, 0]);
            entries.push(shows(at + 5, 1, [turn + 1, 0], i64::from(turn) + 1));
            entries
        };
        let reading = read((0..1_000).map(flicker).collect(), 10_000, Some(0));
        let steps = steps(&reading);
        assert!(steps.len() <= SLICES as usize + 1, "{}", steps.len());
        assert_eq!(steps[..2], [(0.0, 2.0), (20.0, 2.0)]);
        assert_eq!(steps.last(), Some(&(9_995.0, 1.0)));
    }
}
