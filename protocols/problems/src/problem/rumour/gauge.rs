//! Metrics of an epidemic: how fast rumours spread, how far, and at what cost.
//!
//! Curves and most times are those of the rumour that was told first, among the nodes that are up at the end. Relative message redundancy,
//! last delivery hop and reliability are measured for each rumour, as Leitão, Pereira and Rodrigues
//! do ("Epidemic Broadcast Trees", SRDS 2007).

use sim_core::checker::End;
use sim_core::gauge::{Curve, CurvePoint, Gauge, Measure, Metric, Reading, Totals};
use sim_core::history::{Entry, Event};
use sim_core::id::{Cluster, NodeId, NodeSet, OpId};
use sim_core::map::SortedMap;
use sim_core::meaning::Better::{Less, More};
use sim_core::meaning::{Better, Described, Meaning, meanings, metrics};
use sim_core::time::Time;

use super::super::measures::{Crashes, MESSAGES_PER_NODE, amount, measure, median, point, time};
use super::super::operation::place;
use super::{RumourState, Tell};

/// The shares of the nodes whose learning is timed, in percent.
const SHARES: [u64; 4] = [50, 90, 99, 100];

/// Why neither way of a metric is better.
const LEARNERS: Better = Better::Neither("nodes that never learn the rumour are left out");

/// Up to the copies, all about the rumour that was told first.
const ALL: &[Described] = &[
    time(
        "informed_50_ms",
        Less,
        "time until half are informed",
        "time from the start of the rumour until half of the nodes knew it",
    ),
    time(
        "informed_90_ms",
        Less,
        "time until 90 % are informed",
        "time from the start of the rumour until 90 % of the nodes knew it",
    ),
    time(
        "informed_99_ms",
        Less,
        "dissemination time",
        "time from the start of the rumour until 99 % of the nodes knew it",
    ),
    time(
        "informed_all_ms",
        Less,
        "time until all are informed",
        "time from the start of the rumour until all nodes knew it",
    ),
    time(
        "rounds_50_count",
        Less,
        "rounds until half are informed",
        "rounds from the start of the rumour until half of the nodes knew it",
    ),
    time(
        "rounds_90_count",
        Less,
        "rounds until 90 % are informed",
        "rounds from the start of the rumour until 90 % of the nodes knew it",
    ),
    time(
        "rounds_99_count",
        Less,
        "rounds until 99 % are informed",
        "rounds from the start of the rumour until 99 % of the nodes knew it",
    ),
    time(
        "rounds_all_count",
        Less,
        "rounds until all are informed",
        "rounds from the start of the rumour until all nodes knew it",
    ),
    amount(
        "last_learned_ms",
        LEARNERS,
        "time until the last node learned the rumour",
        "time from the start of the rumour until the last node learned it",
    ),
    amount(
        "last_learned_round_count",
        LEARNERS,
        "rounds until the last node learned the rumour",
        "rounds from the start of the rumour until the last node learned it",
    ),
    amount(
        "residue_ratio",
        Less,
        "nodes that never learned the rumour",
        "share of the nodes that never learned the rumour",
    ),
    amount(
        "copies_per_node_ratio",
        Less,
        "copies per node",
        "copies sent by nodes that have stopped spreading the rumour, per node of the cluster",
    ),
    amount(
        "redundancy_ratio",
        Less,
        "redundant copies per node",
        "relative message redundancy (RMR): redundant copies per node, median over all rumours",
    ),
    amount(
        "last_delivery_hop_count",
        LEARNERS,
        "hops to the last node",
        "last delivery hop (LDH): most hops or rounds to any node, median over all rumours",
    ),
    amount(
        "reliability_ratio",
        More,
        "nodes that learned a rumour",
        "share of the connected correct nodes that learned a rumour, mean over all rumours",
    ),
    amount(
        "slowest_rumour_ms",
        LEARNERS,
        "time of the slowest rumour",
        "longest time, over all rumours, from the start until the last node learned it",
    ),
    MESSAGES_PER_NODE,
    Described::PRICE,
    Described::FAILED_CALLS,
    Described::ABANDONED_CALLS,
];

/// The metrics.
pub(super) const METRICS: &[Metric] = &metrics::<{ ALL.len() }>(ALL);

/// What they mean.
pub(super) const MEANINGS: &[Meaning] = &meanings::<{ ALL.len() }>(ALL);

/// The infection curves.
pub(super) const CURVES: &[Curve] = &[
    Curve {
        name: "informed_by_time",
        summary: "share of the nodes that know the first rumour, by the time since its start",
        x: "time_ms",
        y: "informed_ratio",
    },
    Curve {
        name: "informed_by_round",
        summary: "share of the nodes that know the first rumour, by the rounds since its start",
        x: "round_count",
        y: "informed_ratio",
    },
];

/// The rounds that are told apart; what comes later counts as the last of them.
const ROUNDS_MAX: usize = 1 << 16;

/// One rumour among the nodes.
#[derive(Default)]
struct Spread {
    told: Time,
    /// The round of the telling.
    first_round: Option<u32>,
    /// The latest round in which a node learned it, from the telling.
    last_round: u32,
    /// Who ever learned it.
    informed: NodeSet,
    count: u64,
    last: Time,
    /// The copies that nodes reported, if any did.
    copies: Option<u64>,
}

impl Spread {
    /// One more node learns it. Returns the round, counted from the telling.
    fn learn(&mut self, at: Time, round: u32) -> u32 {
        let first = *self.first_round.get_or_insert(round);
        let round = round.saturating_sub(first);
        self.last_round = self.last_round.max(round);
        self.count += 1;
        self.last = at;
        round
    }

    fn since_told(&self, at: Time) -> f64 {
        at.since(self.told).as_millis_f64()
    }

    /// Copies for each node that learned it from another, minus 1.
    fn redundancy(&self) -> Option<f64> {
        let receivers = self.count.checked_sub(1).filter(|receivers| *receivers > 0)?;
        Some(self.copies? as f64 / receivers as f64 - 1.0)
    }

    /// The share of these nodes that learned it.
    fn reliability(&self, core: &NodeSet) -> f64 {
        let informed = core.iter().filter(|node| self.informed.contains(*node)).count();
        informed as f64 / f64::from(core.len())
    }
}

/// The course of one rumour among some nodes.
#[derive(Clone, Default)]
struct Course {
    n: u64,
    /// When it was told; `None` if it was not, or is lost.
    told: Option<Time>,
    count: u64,
    last: Time,
    /// How many learned it in each round from the telling.
    by_round: Vec<u64>,
    /// The time at which so many knew it, at each percent.
    crossings: Vec<(Time, u64)>,
}

impl Course {
    /// How many nodes make up this share.
    const fn quorum(&self, percent: u64) -> u64 {
        (self.n * percent).div_ceil(100)
    }

    /// One more node learned it.
    fn learn(&mut self, at: Time, round: u32) {
        (self.count, self.last) = (self.count + 1, at);
        let percent = |count: u64| count * 100 / self.n;
        *place(&mut self.by_round, (round as usize).min(ROUNDS_MAX - 1)) += 1;
        if percent(self.count) > percent(self.count - 1) || self.count == 1 {
            self.crossings.push((at, self.count));
        }
    }

    /// When so many knew it. Each share is a whole number of percent, so its crossing was kept.
    fn time_of(&self, share: u64, end: Time) -> Measure {
        let needed = self.quorum(share);
        let Some(told) = self.told else { return Measure::None };
        match self.crossings.iter().find(|(_, count)| *count >= needed) {
            Some((at, _)) => Measure::Value(at.since(told).as_millis_f64()),
            None => Measure::Censored(end.since(told).as_millis_f64()),
        }
    }

    /// In which round so many knew it.
    fn round_of(&self, share: u64) -> Measure {
        let needed = self.quorum(share);
        let reached = self.cumulative().find(|(_, count)| *count >= needed);
        match reached {
            Some((round, _)) => Measure::Value(round as f64),
            None if self.by_round.is_empty() => Measure::None,
            None => Measure::Censored(self.by_round.len() as f64),
        }
    }

    /// How many knew it at the end of each round.
    fn cumulative(&self) -> impl Iterator<Item = (usize, u64)> + '_ {
        self.by_round.iter().enumerate().scan(0, |sum, (round, count)| {
            *sum += count;
            Some((round, *sum))
        })
    }

    fn points(&self) -> Vec<CurvePoint> {
        let share = |count: u64| count as f64 / self.n as f64;
        let Some(told) = self.told else { return Vec::new() };
        let by_time = self.crossings.iter();
        let by_time = by_time
            .map(|(at, count)| point(&CURVES[0], at.since(told).as_millis_f64(), share(*count)));
        let by_round = self.cumulative();
        let by_round = by_round.map(|(round, count)| point(&CURVES[1], round as f64, share(count)));
        by_time.chain(by_round).collect()
    }
}

/// Watches all rumours, and the one that was told first more closely.
#[derive(Default)]
pub(super) struct Epidemic {
    n: u32,
    spreads: SortedMap<OpId, Spread>,
    /// The first rumour, and the node that was told it.
    first: Option<(OpId, NodeId)>,
    /// Its course among all nodes.
    among_all: Course,
    /// Where nodes may crash: when each learned it, and in which round from the telling.
    learners: Option<Vec<(Time, NodeId, u32)>>,
    crashes: Crashes,
    messages_per_node: Option<f64>,
}

impl Epidemic {
    pub(super) fn new(cluster: Cluster) -> Self {
        let among_all = Course { n: cluster.n.into(), ..Course::default() };
        Self { n: cluster.n, among_all, crashes: Crashes::default(), ..Self::default() }
    }

    /// The first rumour, once it was told.
    fn first(&self) -> Option<&Spread> {
        self.spreads.get(&self.first?.0)
    }

    /// The course of the first rumour without the nodes that are `gone`.
    fn course(&self, gone: &NodeSet) -> Course {
        let mut course = self.among_all.clone();
        if let Some(learners) = self.learners.as_ref().filter(|_| !gone.is_empty()) {
            course = Course { n: u64::from(self.n - gone.len()), ..Course::default() };
            for (at, _, round) in learners.iter().filter(|(_, node, _)| !gone.contains(*node)) {
                course.learn(*at, *round);
            }
        }
        let is_lost =
            course.count == 0 && self.first.is_some_and(|(_, origin)| gone.contains(origin));
        course.told = self.first().filter(|_| !is_lost).map(|first| first.told);
        course
    }

    /// What is measured for each rumour that a node learned.
    fn over_all(&self, core: &NodeSet) -> [Measure; 4] {
        let learned = || self.spreads.values().filter(|spread| spread.count > 0);
        let reliability = learned().map(|spread| spread.reliability(core)).sum::<f64>();
        let count = learned().count();
        [
            median(learned().filter_map(Spread::redundancy).collect()),
            median(learned().map(|spread| f64::from(spread.last_round)).collect()),
            (count > 0 && !core.is_empty()).then(|| reliability / count as f64),
            learned().map(|spread| spread.since_told(spread.last)).max_by(f64::total_cmp),
        ]
        .map(measure)
    }
}

impl Gauge<Tell, RumourState> for Epidemic {
    fn expect_faults(&mut self) {
        self.learners = Some(Vec::new());
    }

    fn observe(&mut self, entry: &Entry<Tell, RumourState>) {
        self.crashes.observe(entry);
        match entry.event {
            Event::Requested { op, reached: true, .. } => {
                self.first.get_or_insert((op, entry.node));
                let new = || Spread { told: entry.at, ..Spread::default() };
                self.spreads.entry(op).or_insert_with(new);
            }
            Event::Indicated { indication: RumourState::Learned { rumour, round }, .. } => {
                // What a node knew in an earlier life is no news.
                if let Some(spread) = self.spreads.get_mut(&rumour)
                    && spread.informed.insert(entry.node)
                {
                    let round = spread.learn(entry.at, round);
                    if self.first.is_some_and(|(first, _)| first == rumour) {
                        self.among_all.learn(entry.at, round);
                        self.learners
                            .iter_mut()
                            .for_each(|all| all.push((entry.at, entry.node, round)));
                    }
                }
            }
            Event::Indicated { indication: RumourState::Removed { rumour, copies }, .. } => {
                if let Some(spread) = self.spreads.get_mut(&rumour) {
                    *spread.copies.get_or_insert_default() += u64::from(copies);
                }
            }
            _ => {}
        }
    }

    fn record_totals(&mut self, totals: &Totals) {
        self.messages_per_node = Some(totals.messages_per_node);
    }

    fn conclude(&mut self, end: &End) -> Reading {
        let (first, course) = (self.first(), self.course(&self.crashes.permanent(end)));
        let learned = first.filter(|_| course.count > 0);
        let of_first = [
            learned.map(|first| first.since_told(course.last)),
            learned.map(|_| course.by_round.len().saturating_sub(1) as f64),
            first
                .filter(|first| first.count > 0 && course.n > 0)
                .map(|_| (course.n - course.count) as f64 / course.n as f64),
            first.and_then(|first| first.copies).map(|copies| copies as f64 / f64::from(self.n)),
        ];
        let times = SHARES.map(|share| course.time_of(share, end.at));
        let rounds = SHARES.map(|share| course.round_of(share));
        let rest = of_first.map(measure).into_iter().chain(self.over_all(&end.core));
        let measures = times
            .into_iter()
            .chain(rounds)
            .chain(rest)
            .chain([measure(self.messages_per_node)])
            .collect();
        Reading { measures, points: course.points() }
    }
}

#[cfg(test)]
mod tests {
    use sim_core::id::{ClientId, NodeId};

    use super::super::super::bench::{Happening, measured, second};
    use super::super::Rumour;
    use super::*;

    const fn op(sequence: u32) -> OpId {
        OpId { client: ClientId(0), sequence }
    }

    const fn tells(sequence: u32) -> Happening<Rumour> {
        (0, 0, Event::Requested { op: op(sequence), request: Tell, reached: true })
    }

    const fn stands(node: u32, indication: RumourState) -> Happening<Rumour> {
        (node, 0, Event::Indicated { answers: None, indication })
    }

    const fn learns(node: u32, round: u32) -> Happening<Rumour> {
        stands(node, RumourState::Learned { rumour: op(0), round })
    }

    const fn drops(node: u32, sequence: u32, copies: u32) -> Happening<Rumour> {
        stands(node, RumourState::Removed { rumour: op(sequence), copies })
    }

    #[test]
    fn the_rumour_told_first_is_measured_by_hand() {
        let history = [
            tells(0),
            learns(0, 3),
            tells(1),
            learns(1, 4),
            learns(2, 6),
            learns(2, 7),
            drops(0, 0, 5),
            drops(0, 1, 90),
            drops(1, 0, 7),
        ];
        let measured = measured::<Rumour>(history, 20);
        let expected = [
            ("informed_50_ms", Measure::Value(4_000.0)),
            ("informed_all_ms", Measure::Censored(20_000.0)),
            ("rounds_50_count", Measure::Value(3.0)),
            ("rounds_all_count", Measure::Censored(4.0)),
            ("last_learned_ms", Measure::Value(4_000.0)),
            ("last_learned_round_count", Measure::Value(3.0)),
            ("residue_ratio", Measure::Value(0.4)),
            ("copies_per_node_ratio", Measure::Value(2.4)),
            // Twelve copies for two nodes; of the second rumour there is no receiver.
            ("redundancy_ratio", Measure::Value(5.0)),
            ("last_delivery_hop_count", Measure::Value(3.0)),
            ("reliability_ratio", Measure::None),
            ("slowest_rumour_ms", Measure::Value(4_000.0)),
        ];
        for (name, measure) in expected {
            assert_eq!(measured[name], measure, "{name}");
        }
    }

    #[test]
    fn each_rumour_is_measured_by_itself() {
        let learns = |node, sequence, round| {
            stands(node, RumourState::Learned { rumour: op(sequence), round })
        };
        // The first floods, the second takes one copy for each node, and the third reaches nobody.
        let history = [
            tells(0),
            learns(0, 0, 0),
            learns(1, 0, 1),
            learns(2, 0, 1),
            drops(0, 0, 4),
            tells(1),
            learns(0, 1, 0),
            learns(1, 1, 1),
            learns(2, 1, 2),
            drops(0, 1, 1),
            drops(1, 1, 1),
            tells(2),
            learns(0, 2, 0),
        ];
        let mut gauge = Epidemic::new(Cluster { n: 5 });
        for (at, (node, incarnation, event)) in (0..).map(second).zip(history) {
            gauge.observe(&Entry { at, node: NodeId(node), incarnation, event });
        }
        let core = [0, 1].map(NodeId).into_iter().collect();
        let [redundancy, hop, reliability, slowest] = gauge.over_all(&core);
        assert_eq!(redundancy, Measure::Value(1.0), "the upper one of 0 and 1");
        assert_eq!(hop, Measure::Value(1.0), "the middle one of 0, 1 and 2");
        assert_eq!(reliability, Measure::Value((1.0 + 1.0 + 0.5) / 3.0));
        assert_eq!(slowest, Measure::Value(3_000.0));
    }

    #[test]
    fn where_nobody_was_told_nothing_is_measured() {
        assert!(measured::<Rumour>([], 20).values().all(|measure| *measure == Measure::None));
    }
}
