//! Outcome of a run: verdict, violations and metrics.
//!
//! A run never fails: it returns an outcome. What was not measured is empty, never zero; a time
//! that was watched in vain is censored, never a time.

use std::fmt;

use crate::checking::checker::Class;
use crate::checking::gauge::CurvePoint;
use crate::checking::meaning::Better::{Less, More, Neither};
use crate::checking::meaning::{Meaning, Over};
use crate::interface::coverage::MarkCount;
use crate::results::injected::Injected;
use crate::values::time::{Duration, Time};

pub use crate::checking::gauge::{Measure, Metric};

/// Verdict of a run.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Verdict {
    /// All guaranteed properties hold.
    Pass,
    /// The run is inconclusive; the reason tells why.
    Inconclusive,
    /// A liveness property was violated.
    Stalled,
    /// A safety property was violated.
    Unsafe,
    /// The protocol's own code panicked.
    Panicked,
    /// Two runs with the same seed differed.
    Nondeterministic,
}

impl Verdict {
    /// All verdicts, from best to worst.
    pub const ALL: [Self; 6] = [
        Self::Pass,
        Self::Inconclusive,
        Self::Stalled,
        Self::Unsafe,
        Self::Panicked,
        Self::Nondeterministic,
    ];

    /// Returns the word that tables use.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Pass => "pass",
            Self::Inconclusive => "inconclusive",
            Self::Stalled => "stalled",
            Self::Unsafe => "unsafe",
            Self::Panicked => "panicked",
            Self::Nondeterministic => "nondeterministic",
        }
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.word())
    }
}

/// What a run showed of a property.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Judgement {
    /// It was put to the test, and nothing was wrong until the end.
    Kept,
    /// It was violated.
    Broken,
    /// It was not put to the test.
    NotJudged,
}

/// A property and what a run showed of it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct PropertyOutcome {
    /// The name of the property.
    pub property: &'static str,
    /// Safety or liveness.
    pub class: Class,
    /// What the run showed.
    pub judgement: Judgement,
    /// Whether the protocol promises it with these settings; if not, it was checked because the scenario
    /// asks for it, and the verdict does not depend on it.
    pub promised: bool,
    /// Obligations that were fulfilled, such as requests that were answered; 0 where none are counted.
    pub fulfilled: u64,
    /// Obligations that fell due and were not fulfilled.
    pub overdue: u64,
    /// Whether the obligations are answers to requests.
    pub of_requests: bool,
}

/// Requests that were not judged, and why.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Unjudged {
    /// The reason: `cut_off`, `left`, `not_due`, `under_way` or `overloaded`.
    pub reason: &'static str,
    /// The number of requests.
    pub requests: u64,
}

/// Nodes that were out of use for good when a run ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct OutOfUse {
    /// How many there were: corrupt, removed, down, paused, without a working disk, or cut off.
    pub nodes: u32,
    /// How many of them were down.
    pub down: u32,
    /// When the last fault without an end struck.
    pub since: Option<Time>,
}

/// A violated property or invariant in a run.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ViolationEvent {
    /// The property or invariant.
    pub property: &'static str,
    /// Safety or liveness.
    pub class: Class,
    /// Time at which the checker detected it.
    pub at: Time,
    /// The events that contradict each other.
    pub witness: String,
    /// Whether all faults before it were within the protocol's assumptions. If so, it is a bug.
    pub assumptions_held: bool,
}

macro_rules! metrics {
    ($($field:ident $censored:literal $over:ident $better:expr => $words:literal $summary:literal),* $(,)?) => {
        /// General metrics of a run.
        #[derive(Clone, Copy, PartialEq, Debug, Default)]
        pub struct Metrics {
            $(#[doc = $summary] pub $field: Measure,)*
        }

        impl Metrics {
            /// The columns, in order.
            pub const COLUMNS: &'static [Metric] = &[$(Metric {
                name: stringify!($field),
                summary: $summary,
                may_be_censored: $censored,
            }),*];

            /// What they mean, in the same order.
            pub const MEANINGS: &'static [Meaning] = &[$(Meaning {
                metric: stringify!($field),
                words: $words,
                better: $better,
                over: Over::$over,
            }),*];

            /// Returns the values, in the order of the columns.
            pub fn values(&self) -> impl Iterator<Item = Measure> {
                [$(self.$field),*].into_iter()
            }

            /// The metrics of a run that was cut short.
            pub(crate) fn cut(self) -> Self {
                let cut = Self::COLUMNS.iter().zip(self.values());
                Self::from_values(cut.map(|(metric, measure)| measure.cut(metric)))
            }

            /// Returns metrics with these values, in the order of the columns; missing ones are
            /// [`Measure::None`].
            pub fn from_values(values: impl IntoIterator<Item = Measure>) -> Self {
                let mut values = values.into_iter();
                Self { $($field: values.next().unwrap_or_default()),* }
            }
        }
    };
}

/// Why neither way of a metric is better.
const LOAD: &str = "the load sets it";
const NETWORK: &str = "the network and the faults cause it";

metrics! {
    ops_count false Run Neither(LOAD) => "requests" "operations requested by clients",
    ops_ok_count false Run More => "answered requests" "operations answered successfully",
    ops_refused_count false Run Less => "refused requests" "operations refused",
    ops_pending_count false Run Less => "requests open at the end" "operations unanswered at the end",
    retries_count false Run Less => "retries of requests" "retries of operations",
    waiting_mean_count false Requests Less => "requests open at a time" "mean number of unanswered operations over time",
    decide_mean_ms true Requests Less => "latency" "mean latency of operations, from intended start to answer",
    decide_p50_ms true Requests Less => "latency" "median latency of operations, from intended start to answer",
    decide_p99_ms true Requests Less => "p99 latency" "99th percentile of operation latency, if the run has enough operations",
    decide_max_ms true Requests Less => "maximum latency" "maximum latency of operations",
    first_decide_ms true Requests Less => "time of the first answer" "time of the first answered operation",
    last_decide_ms true Requests Neither("a decision should come early, and a service answer to the end") => "time of the last answer" "time of the last answered operation",
    unavailable_ms true Requests Less => "longest time without service" "longest time in which clients that can reach a quorum kept asking, for all keys or some, and got no surviving answer; of a lock, the longest time without exactly one running holder",
    first_leader_ms true Run Less => "time until the first leader" "time until the first node had a quorum as leader",
    failover_ms true Run Less => "time without a leader" "time without a leader after the first crash or isolation of one",
    elections_count false Run Less => "candidacies" "candidacies in elections",
    leaders_count false Run Neither("a cluster may need a leader, and may have had to replace it") => "elected leaders" "leaders elected",
    highest_term_count false Run Neither("some protocols rotate their leader on purpose") => "highest term" "highest term",
    rounds_count false Run Neither("some protocols have a fixed number of rounds") => "highest round" "highest round, for protocols with rounds",
    decided_nodes_count false Run More => "nodes that decided" "nodes that decided",
    undecided_nodes_count false Run Less => "nodes that ended without a decision" "nodes that terminated without a decision",
    msgs_count false Run Less => "messages" "messages sent over the network",
    msgs_per_op_ratio false Run Less => "messages per operation" "messages sent per answered operation",
    converged_ms true Run Less => "convergence time" "time from the last update until all nodes agree permanently",
    diverged_ms true Run Less => "time in which nodes reflect different updates" "total time during which nodes reflected different updates",
    redundant_bytes false Run Less => "redundant bytes" "redundant bytes: data that the receiver already had",
    bytes_sent false Run Less => "bytes sent" "bytes sent over the network",
    tokens_count false Run Less => "tokens" "tokens of model calls, and of messages as set in `[cost.tokens]`",
    msgs_lost_count false Run Neither(NETWORK) => "messages lost at random" "messages lost at random",
    msgs_cut_count false Run Neither(NETWORK) => "messages lost at a partition" "messages lost at a partition",
    msgs_duplicated_count false Run Neither(NETWORK) => "duplicates of messages" "duplicates of messages made by the network",
    msgs_delivered_count false Run Neither("`msgs_count` has the cost") => "delivered messages" "messages and duplicates delivered to a node that was up",
    msgs_overflowed_count false Run Less => "messages dropped at a full queue" "messages dropped at a full link queue",
    msgs_rejected_count false Run Neither(NETWORK) => "messages with a wrong checksum" "messages dropped because of a wrong checksum",
    msgs_down_count false Run Neither(NETWORK) => "messages to a node that was down" "messages and duplicates lost because the receiver was down",
    msgs_in_flight_count false Run Neither("it depends on the moment at which the run ends") => "messages in flight at the end" "messages and duplicates in flight at the end",
    msgs_corrupted_count false Run Neither(NETWORK) => "corrupted messages" "messages corrupted in transit, detected or not",
    msgs_delayed_count false Run Neither(NETWORK) => "delayed messages" "messages delayed by link faults",
    msgs_reordered_count false Run Neither(NETWORK) => "reordered messages" "messages reordered",
    msgs_clogged_count false Run Neither(NETWORK) => "messages held by a clog" "messages held by a clog",
    syncs_count false Run Less => "disk syncs" "completed disk syncs",
    crashes_count false Run Neither("the schedule of faults sets it") => "crashes" "crashes of nodes",
    lies_count false Run Neither("the schedule of faults sets it") => "withheld or altered messages" "messages that the adversary withheld or altered",
    in_time_ratio false Requests More => "requests within the deadline" "share of the due operations answered within `workload.deadline`, without lost writes",
    outage_ms true Requests Less => "longest period of missed deadlines" "longest time from an operation that missed its deadline to the next that did not",
    fast_path_ratio false Run More => "agreements on the fast path" "share of agreements on the fast path, for protocols that have one",
    throughput_per_s false Run More => "throughput" "answered operations per second over the span of the load, if it has one",
    carried_ratio false Run More => "answers per request once the load has gone on for long" "answers per request in the second half of the load, at most 1: below it, requests pile up",
    authenticators_per_op_ratio false Run Less => "authenticators per operation" "signatures and vectors of MACs that nodes sent per answered operation, for protocols that have them",
}

impl Metrics {
    /// The median latency, which tells how a service does where nothing goes wrong.
    pub const LATENCY: &'static str = "decide_p50_ms";
    /// The share of requests that were answered in time.
    pub const IN_TIME: &'static str = "in_time_ratio";
    /// The longest time from a request that was not answered in time to the next that was.
    pub const OUTAGE: &'static str = "outage_ms";
    /// Answers per request once the load has gone on for long.
    pub const CARRIED: &'static str = "carried_ratio";
    /// What a run cost.
    pub const COSTS: [&'static str; 6] = [
        "msgs_count",
        "bytes_sent",
        "tokens_count",
        "rounds_count",
        "highest_term_count",
        "last_decide_ms",
    ];
    /// What the summary of any sweep shows.
    pub const HEADLINES: [&'static str; 5] =
        [Self::LATENCY, "failover_ms", "unavailable_ms", "msgs_per_op_ratio", "tokens_count"];

    /// The same, with what became of operations and leaders by a later time: traffic adds up, and these do not.
    pub(crate) fn with_operations_of(self, later: &Self, answers: usize) -> Self {
        let per_answer = match self.msgs_count {
            Measure::Value(messages) if answers > 0 => Measure::Value(messages / answers as f64),
            _ => self.msgs_per_op_ratio,
        };
        Self {
            ops_count: later.ops_count,
            ops_ok_count: later.ops_ok_count,
            ops_refused_count: later.ops_refused_count,
            ops_pending_count: later.ops_pending_count,
            retries_count: later.retries_count,
            decide_mean_ms: later.decide_mean_ms,
            decide_p50_ms: later.decide_p50_ms,
            decide_p99_ms: later.decide_p99_ms,
            decide_max_ms: later.decide_max_ms,
            first_decide_ms: later.first_decide_ms,
            last_decide_ms: later.last_decide_ms,
            first_leader_ms: later.first_leader_ms,
            failover_ms: later.failover_ms,
            elections_count: later.elections_count,
            leaders_count: later.leaders_count,
            highest_term_count: later.highest_term_count,
            rounds_count: later.rounds_count,
            msgs_per_op_ratio: per_answer,
            ..self
        }
    }
}

/// One slice of the availability timeline.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Bucket {
    /// Operations whose intended start is in the slice, and whose client timeout ended within the
    /// run.
    pub due: u32,
    /// Number of these that were answered successfully before the client timeout.
    pub ok: u32,
    /// Time within the slice in which a leader reached a majority.
    pub led: Duration,
}

/// How long a client waited for one request.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Waited {
    /// The intended start of the request.
    pub start: Time,
    /// The time from then to its answer, or to the end of the wait.
    pub lasted: Duration,
}

/// The value of a metric in one run.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Measurement {
    /// What was measured.
    pub metric: &'static Metric,
    /// The value.
    pub measure: Measure,
}

/// What the clients of one region got for the requests that were due.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct RegionRequests {
    /// The region; empty for clients that are in none.
    pub region: String,
    /// Requests that were answered within the deadline.
    pub in_time: Vec<Waited>,
    /// Requests that were answered after it.
    pub late: Vec<Waited>,
    /// Requests that were still open when the run ended, or when their client left or gave up.
    pub open: Vec<Waited>,
    /// Requests that were refused, and acknowledged writes that were lost.
    pub refused: Vec<Waited>,
}

/// An injected fault and its effect.
#[derive(Clone, PartialEq, Debug)]
pub struct FaultEvent {
    /// The entry of the schedule that it came from, by its place in
    /// [`Setup::faults`](crate::environment::setup::Setup::faults).
    pub fault: usize,
    /// Start time.
    pub at: Time,
    /// End time, if it ended.
    pub ended: Option<Time>,
    /// What it is, with its targets resolved.
    pub injected: Injected,
    /// Size of the effect, in the unit of its kind
    /// ([`KindInfo::counts`](crate::environment::fault::KindInfo::counts)): for example messages
    /// lost or nodes crashed. 0 if it had no effect.
    pub changed: u64,
}

impl FaultEvent {
    /// Whether it found something to hit. A crash of the leader finds nothing while there is none.
    pub fn has_target(&self) -> bool {
        self.injected.nodes().is_none_or(|nodes| !nodes.is_empty())
    }
}

/// What became of the timers with one name.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TimerUse {
    /// Their name.
    pub name: String,
    /// Whether any of them has fired.
    pub has_fired: bool,
}

/// Outcome of one run.
#[derive(Clone, PartialEq, Debug)]
pub struct Outcome {
    /// The seed.
    pub seed: u64,
    /// The verdict.
    pub verdict: Verdict,
    /// The reason: the violated property, or the exceeded limit.
    pub reason: String,
    /// Whether the faults were within the protocol's assumptions; after a violation, those before
    /// the first one.
    pub assumptions_held: bool,
    /// All violated properties and invariants, each at most once, in the order of detection.
    pub breaches: Vec<ViolationEvent>,
    /// What the run showed of each property that was checked; empty for a run that was stored before
    /// properties were judged one by one.
    pub properties: Vec<PropertyOutcome>,
    /// Requests that were not judged.
    pub unjudged: Vec<Unjudged>,
    /// Whether the run ended although something was still to come: what was measured is a part.
    pub is_cut: bool,
    /// Nodes that were out of use for good at the end.
    pub out_of_use: OutOfUse,
    /// Kinds of message that arrived, as the bits of the protocol's list.
    pub messages_seen: u64,
    /// The timers that were set, by their names.
    pub timers: Vec<TimerUse>,
    /// The general metrics.
    pub metrics: Metrics,
    /// The metrics of the problem, in the order of its list.
    pub gauges: Vec<Measurement>,
    /// The points of the problem's curves.
    pub curves: Vec<CurvePoint>,
    /// The slices of the availability timeline; each lasts `horizon / Outcome::BUCKETS`.
    pub timeline: Vec<Bucket>,
    /// The latency of every successful operation.
    pub latencies: Vec<Waited>,
    /// What clients got, by region; empty for a run that an earlier release stored.
    pub requests: Vec<RegionRequests>,
    /// The injected faults.
    pub strikes: Vec<FaultEvent>,
    /// The protocol's coverage marks in the order of its list, with the number of times each was
    /// reached.
    pub marks: Vec<MarkCount>,
    /// Whether the protocol announced any leader.
    pub has_leader: bool,
    /// End time of the run.
    pub ended: Time,
    /// Number of events, from the first after all nodes have booted.
    pub events: u64,
    /// Digest of time, node and kind of every event. It omits the contents of messages and answers.
    pub fingerprint: u64,
    /// The fingerprints that the same events have with each verdict, in the order of [`Verdict::ALL`]:
    /// a later release may judge them otherwise. Empty for a run that was read back.
    pub fingerprints: Vec<u64>,
}

impl Outcome {
    /// Number of slices of the availability timeline.
    pub const BUCKETS: usize = 300;

    /// Returns the outcome of a run that panicked before its first event.
    pub fn panicked(seed: u64, message: String) -> Self {
        Self {
            seed,
            verdict: Verdict::Panicked,
            reason: message,
            assumptions_held: true,
            breaches: Vec::new(),
            properties: Vec::new(),
            unjudged: Vec::new(),
            is_cut: true,
            out_of_use: OutOfUse::default(),
            messages_seen: 0,
            timers: Vec::new(),
            metrics: Metrics::default(),
            gauges: Vec::new(),
            curves: Vec::new(),
            timeline: vec![Bucket::default(); Self::BUCKETS],
            latencies: Vec::new(),
            requests: Vec::new(),
            strikes: Vec::new(),
            marks: Vec::new(),
            has_leader: false,
            ended: Time::ZERO,
            events: 0,
            fingerprint: 0,
            fingerprints: Vec::new(),
        }
    }

    /// Returns all metrics with their columns: the general ones, then those of the problem.
    pub fn measures(&self) -> impl Iterator<Item = (&'static Metric, Measure)> + '_ {
        let own = self.gauges.iter().map(|it| (it.metric, it.measure));
        Metrics::COLUMNS.iter().zip(self.metrics.values()).chain(own)
    }

    /// Returns the value of this problem metric; [`Measure::None`] if there is none.
    pub fn gauge(&self, metric: &Metric) -> Measure {
        let found = self.gauges.iter().find(|it| it.metric.name == metric.name);
        found.map_or(Measure::None, |it| it.measure)
    }

    /// Returns the first violation; one of safety, if there is any.
    pub fn first_violation(&self) -> Option<&ViolationEvent> {
        let mut promised = self.breaches.iter().filter(|breach| self.is_promised(breach.property));
        let of_safety = promised.clone().find(|breach| breach.class == Class::Safety);
        of_safety.or_else(|| promised.next())
    }

    /// Whether the verdict depends on this property or invariant.
    pub fn is_promised(&self, property: &str) -> bool {
        let found = self.properties.iter().find(|known| known.property == property);
        found.is_none_or(|known| known.promised)
    }

    /// Whether this run had the events of one with this fingerprint, however that one was judged.
    pub fn has_events_of(&self, fingerprint: u64) -> bool {
        self.fingerprint == fingerprint || self.fingerprints.contains(&fingerprint)
    }
}
