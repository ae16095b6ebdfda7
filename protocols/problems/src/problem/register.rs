//! The replicated register problem: reads and writes of replicated values, and the consistency and
//! staleness of reads.
//!
//! Three answers to that are promised, each by those who can. A register is *linearizable* (Herlihy
//! and Wing 1990; *atomic* in Lamport 1986) if each operation takes effect at one instant between
//! its request and its answer. It is *regular* (Lamport 1986, for one writer; with several the weak
//! form of Shao, Welch, Pierce and Lee 2011) if a read finds a write that no other overwrote before
//! the read began. It is *eventual* (Vogels 2009) if copies become equal once nobody writes; until
//! then a read may find anything that was ever written. How far from new it was is measured.
//!
//! A request may have a consistency level of its own. Then it is judged by that: a read finds what was
//! written where any quorums of the two levels meet.
//!
//! So that all of it can be checked from outside, no two writes write the same value: what a write
//! writes is its own name.

mod level;
mod ring;
mod checkers;
mod gauge;

pub use level::{Level, Quorum};
pub use ring::{Ring, homes_on};

use std::sync::Arc;

use std::collections::BTreeMap;
use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::checker::{Checker, Class, Property};
use sim_core::gauge::{Curve, Metric};
use sim_core::groups::Group;
use sim_core::harm::{Count, Figure, Harm};
use sim_core::id::{ClientId, Cluster, NodeId, NodeSet};
use sim_core::meaning::{About, Column, Meaning};
use sim_core::problem::{self, Answer, Problem, ProblemCheckers, ProblemGauge, Promise};
use sim_core::rng::{ChaCha, Random as _, Ratio};
use sim_core::time::Duration;
use sim_core::workload::{Arrivals, GivenOperation, Workload};

pub use super::kv::Value;
use super::kv::{Linearizability, accesses};
use super::operation::Termination;
use super::skew::{self, Popularity};
use super::step::{self, ReadThenWrite, Step};
use crate::algorithms::staleness::Model;

/// Every operation takes effect at one instant between its request and its answer.
pub const LINEARIZABILITY: &str = super::kv::LINEARIZABILITY;
/// A read finds a write that no other overwrote before the read began.
pub const REGULARITY: &str = "regularity";
/// The same for reads and writes whose consistency levels always meet in a copy.
pub const LEVEL_REGULARITY: &str = "level_regularity";
/// What is read or kept under a key was written there.
pub const VALIDITY: &str = super::kv::VALIDITY;
/// A write that was acknowledged is found in the end, or was overwritten by somebody who could know
/// of it.
pub const NO_LOST_UPDATE: &str = "no_lost_update";
/// When all is quiet and whole, all copies of a key become equal.
pub const CONVERGENCE: &str = "convergence";
/// Every requested operation is answered.
pub const TERMINATION: &str = super::log::TERMINATION;

/// What a client wants done.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub enum Request {
    /// What is under the key?
    Read {
        /// The key.
        key: u32,
    },
    /// Let this operation's value be under the key.
    Write {
        /// The key.
        key: u32,
    },
    /// The first at a consistency level of its own.
    ReadAt {
        /// The key.
        key: u32,
        /// The level.
        level: Level,
    },
    /// The second at a consistency level of its own.
    WriteAt {
        /// The key.
        key: u32,
        /// The level.
        level: Level,
    },
}

impl Request {
    /// The key.
    pub const fn key(self) -> u32 {
        let (Self::Read { key }
        | Self::Write { key }
        | Self::ReadAt { key, .. }
        | Self::WriteAt { key, .. }) = self;
        key
    }

    /// Whether it writes.
    pub const fn is_write(self) -> bool {
        matches!(self, Self::Write { .. } | Self::WriteAt { .. })
    }

    /// Its consistency level; `None` for that of the store.
    pub const fn level(self) -> Option<Level> {
        match self {
            Self::Read { .. } | Self::Write { .. } => None,
            Self::ReadAt { level, .. } | Self::WriteAt { level, .. } => Some(level),
        }
    }

    /// The same at this level.
    #[must_use]
    pub const fn at(self, level: Level) -> Self {
        let key = self.key();
        if self.is_write() { Self::WriteAt { key, level } } else { Self::ReadAt { key, level } }
    }
}

impl fmt::Debug for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Read { key } => write!(f, "read k{key}"),
            Self::Write { key } => write!(f, "write k{key}"),
            Self::ReadAt { key, level } => write!(f, "read k{key} at {level}"),
            Self::WriteAt { key, level } => write!(f, "write k{key} at {level}"),
        }
    }
}

/// What a node tells.
#[derive(Clone, PartialEq, Eq, Hash)]
pub enum Indication {
    /// To a read: what was found.
    Found {
        /// The values, in order: one, or none if nothing was ever written; several if none is newer
        /// than the others (siblings).
        values: Vec<Value>,
        /// The version of the one value, if versions are ordered: the greater the newer.
        version: Option<u64>,
    },
    /// To a write.
    Written {
        /// The version that was made.
        version: Option<u64>,
    },
    /// To nobody: this node keeps its share of so many copies of every key; see `homes`.
    Serves {
        /// How many nodes keep each key.
        copies: u32,
    },
    /// To nobody: this node keeps this now, for good.
    Keeps {
        /// The key.
        key: u32,
        /// The values, in order.
        values: Vec<Value>,
    },
    /// To nobody: what was done to bring copies nearer to each other.
    Upkeep(Upkeep),
    /// To nobody: what a client that asks at consistency levels is given.
    Terms {
        /// How many copies a read without a level waits for.
        read_quorum: u32,
        /// How many copies a write without a level waits for.
        write_quorum: u32,
        /// The nodes in the region of the client.
        region: NodeSet,
    },
}

/// What is done to bring copies nearer to each other.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
pub enum Upkeep {
    /// A reader sent what it had found to a node that had something older.
    ReadRepaired,
    /// A node took something on for another one that did not answer.
    HintQueued,
    /// That one has it now.
    HintDelivered,
    /// It was kept for too long and given up.
    HintExpired,
    /// There was no room for it.
    HintRefused,
}

impl Upkeep {
    /// How many sorts there are.
    const COUNT: usize = 5;
}

impl fmt::Debug for Indication {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Found { values, .. } => write!(f, "found {}", Shown(values)),
            Self::Written { .. } => f.write_str("written"),
            Self::Serves { copies } => write!(f, "serves {copies} copies"),
            Self::Keeps { key, values } => write!(f, "keeps {} under k{key}", Shown(values)),
            Self::Upkeep(upkeep) => write!(f, "{upkeep:?}"),
            Self::Terms { read_quorum, write_quorum, region } => {
                write!(f, "R = {read_quorum}, W = {write_quorum}, local nodes {region:?}")
            }
        }
    }
}

/// Values for people.
struct Shown<'a>(&'a [Value]);

impl fmt::Display for Shown<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            [] => f.write_str("nothing"),
            [value] => write!(f, "{value:?}"),
            several => write!(f, "{several:?}"),
        }
    }
}

/// How many bits of a version tell who wrote.
const WRITER_BITS: u32 = 12;

/// A number, below 2^52, and who gave it, as one version: of two writers with one number the higher
/// counts as later. Writers are told apart up to 4096.
pub const fn version(number: u64, writer: ClientId) -> u64 {
    number << WRITER_BITS | (writer.0 as u64 & ((1 << WRITER_BITS) - 1))
}

/// The number of a version.
pub const fn number(version: u64) -> u64 {
    version >> WRITER_BITS
}

/// The nodes that keep a key: so many consecutive ones, in order of preference.
pub(crate) fn homes(
    cluster: Cluster,
    copies: u32,
    key: u32,
) -> impl Iterator<Item = NodeId> + Clone {
    let Cluster { n } = cluster;
    (0..copies.min(n)).map(move |place| NodeId((key % n + place) % n))
}

/// Requests of the clients: their kinds, their clients, and the keys that they use.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Load {
    /// Number of keys, 1 to 16,384.
    pub keys: u32,
    /// Share of reads among the requests of clients that write, `0%` to `100%`.
    pub reads: Ratio,
    /// Number of clients that write, at most `keys`. Then each key has one writer, and the other
    /// clients only read; `0` lets every client write every key.
    pub writers: u32,
    /// Whether a client that writes reads the same key next, and so on in turn, regardless of
    /// `reads`. With a pause (`think`) this measures the staleness of reads at that time after a
    /// write.
    pub alternate: bool,
    /// Shares of the reads that have a consistency level of their own, such as
    /// `{ one = "50%", quorum = "20%" }`. The others wait for the read quorum of the store.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub read_levels: BTreeMap<Level, Ratio>,
    /// The same for writes.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub write_levels: BTreeMap<Level, Ratio>,
    /// Model of message delays and quorum sizes, from which the staleness of reads is also
    /// predicted (Bailis et al. 2012), for comparison with the measured one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub prediction: Option<Model>,
    /// Exponent of a Zipf distribution of the keys, from 0 to 10, such as 0.99; default: uniform.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub skew: Option<f64>,
    /// What an agent does around each model call. A scenario with `thinking` assumes `read-write`, unless it describes
    /// the requests itself. Only a key–value store has `compare-and-set`, `lock` and `append`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub step: Option<Step>,
    /// The ring of a run whose store places keys by tokens.
    #[serde(skip)]
    pub ring: Option<Arc<Ring>>,
}

impl Default for Load {
    fn default() -> Self {
        let reads = Ratio::new(1, 2);
        Self {
            keys: 5,
            reads,
            writers: 0,
            alternate: false,
            read_levels: BTreeMap::new(),
            write_levels: BTreeMap::new(),
            prediction: None,
            skew: None,
            step: None,
            ring: None,
        }
    }
}

impl Load {
    /// The consistency levels that requests can have, with the key that names them.
    pub fn levels(&self) -> impl Iterator<Item = (&'static str, Level)> + '_ {
        let of = |key, levels: &'_ BTreeMap<Level, Ratio>| {
            let used = levels.iter().filter(|(_, share)| !share.is_never());
            used.map(move |(level, _)| (key, *level)).collect::<Vec<_>>()
        };
        let reads = of("read_levels", &self.read_levels);
        reads.into_iter().chain(of("write_levels", &self.write_levels))
    }
}

/// A share of 100%, for sums of shares.
const WHOLE: u64 = u64::MAX;

/// The most keys of a load.
const KEYS_MAX: u32 = 1 << 14;

/// The checker cannot tell which of the two happened to a write.
const LOST_WRITES: Harm = Harm::new(
    "lost or overwritten writes",
    Count::Violations(&[NO_LOST_UPDATE]),
    "Acknowledged writes were lost or overwritten",
)
.or_absent("No acknowledged write was lost")
.or_unchecked("Loss of writes was not checked")
.measured_by("lost_writes_count");

/// The problem of replicated registers.
#[derive(Clone, Copy, Debug, Default)]
pub struct Register;

impl Load {
    fn error(&self, _: Cluster) -> Option<(&'static str, String)> {
        let Self { keys, writers, read_levels, write_levels, prediction, .. } = self;
        if !(1..=KEYS_MAX).contains(keys) {
            return Some(("keys", format!("keys is {keys}, but must be from 1 to {KEYS_MAX}")));
        }
        if writers > keys {
            let reason = format!(
                "writers is {writers}, but must be at most keys, {keys}, as each key has one writer"
            );
            return Some(("writers", reason));
        }
        for (key, levels) in [("read_levels", read_levels), ("write_levels", write_levels)] {
            let sum: u128 = levels.values().map(|share| u128::from(share.of(WHOLE))).sum();
            if sum > WHOLE.into() {
                return Some((key, format!("the shares in {key} must not exceed 100% together")));
            }
        }
        Some(("prediction", prediction.as_ref()?.error()?))
    }
}

impl Problem for Register {
    const NAME: &'static str = "register";
    const SUMMARY: &'static str = "replicated registers: consistency and staleness of reads";
    const COLUMNS: &'static [Column] = &[
        Column::OF_SERVICES[0],
        Column::OF_SERVICES[1],
        Column::OF_SERVICES[2],
        Column::OF_SERVICES[3],
        Column::occasional("stale reads", "stale_reads_ratio"),
        Column::occasional("lost writes", "lost_writes_count").as_mean(),
    ];
    const HARMS: &'static [Harm] = &[
        Harm::new(
            "overwritten writes",
            Count::Violations(&[NO_LOST_UPDATE]),
            "Writes were overwritten by clients that had not read them",
        )
        .or_absent("No acknowledged write was lost")
        .or_unchecked("Loss of writes was not checked")
        .measured_by("lost_writes_count")
        .normal_form_of(&LOST_WRITES),
        Harm::new("stale reads", Count::Share("stale_reads_ratio"), "{} of the reads were stale")
            .or_absent("No read was stale")
            .excluded_by(&[REGULARITY]),
        step::HARM,
        Harm::new(
            "invalid reads",
            Count::Violations(&[VALIDITY]),
            "A read returned a value that nobody wrote",
        ),
    ];
    const FIGURES: &'static [Figure] =
        &[("read_latency_p50_ms", "Reads took {}"), ("write_latency_p50_ms", "Writes took {}")];
    const ABOUT: About = About {
        answers: "replicated logs and stores",
        metrics: &["stale_reads_ratio"],
        is_service: true,
    };
    type Request = Request;
    type Indication = Indication;
    type Load = Load;

    fn workload(cluster: Cluster) -> Workload {
        Workload {
            arrivals: Arrivals::Poisson,
            think: Duration::from_millis(20),
            start: Duration::from_secs(1),
            requests: None,
            timeout: Duration::from_millis(500),
            ..Workload::once(cluster.n)
        }
    }

    fn load_error(load: &Load, cluster: Cluster) -> Option<(&'static str, String)> {
        load.error(cluster)
            .or_else(|| skew::error(load.skew))
            .or_else(|| load.step?.error_without_compare())
    }

    fn client(load: &Load, _: Cluster, client: ClientId) -> Box<dyn problem::Client<Self>> {
        asking(load, client, Popularity::Uniform(load.keys))
    }

    fn clients(load: &Load, _: Cluster, count: u32) -> Vec<Box<dyn problem::Client<Self>>> {
        let keys = skew::popularity(load.skew, load.keys);
        let clients = (0..count).map(ClientId);
        if Step::of(load.step).is_none() {
            return clients.map(|client| asking(load, client, keys.clone())).collect();
        }

        let writes = Load { reads: Ratio::NEVER, alternate: false, ..load.clone() };
        let read_for = |write: &Request| Request::Read { key: write.key() };
        clients
            .map(|client| ReadThenWrite::around(asking(&writes, client, keys.clone()), read_for))
            .collect()
    }

    fn columns(load: &Load) -> &'static [Column] {
        const OF_STEPS: &[Column] = &step::columns(Column::OF_SERVICES[2]);
        if Step::of(load.step).is_some() { OF_STEPS } else { Self::COLUMNS }
    }

    fn as_given(_: sim_core::id::OpId, request: &Request) -> GivenOperation {
        let (key, level) = match *request {
            Request::Read { key } | Request::Write { key } => (key, None),
            Request::ReadAt { key, level } | Request::WriteAt { key, level } => {
                (key, Some(level.to_string()))
            }
        };
        let action = if request.is_write() { "write" } else { "read" };
        GivenOperation {
            action: action.to_owned(),
            key: Some(key),
            level,
            ..GivenOperation::default()
        }
    }

    fn given(operation: &GivenOperation) -> Result<Option<Request>, String> {
        let is_write = accesses(operation)?;
        let key = operation.key_below(KEYS_MAX)?;
        let request = if is_write { Request::Write { key } } else { Request::Read { key } };
        let level = operation.level.as_deref().map(Level::named).transpose()?;
        Ok(Some(level.map_or(request, |level| request.at(level))))
    }

    fn all_given(
        load: &Load,
        operations: &[(sim_core::id::OpId, &GivenOperation)],
    ) -> Vec<sim_core::problem::Given<Request>> {
        let writes = |request: &Request| load.writers > 0 && request.is_write();
        super::operation::of_single_writers::<Self>(
            operations,
            writes,
            "remove `writers`, or use another key",
        )
    }

    const HAS_LEVELS: bool = true;

    fn request_payloads(request: &Request) -> usize {
        usize::from(matches!(request, Request::Write { .. } | Request::WriteAt { .. }))
    }

    fn answer_payloads(answer: &Indication) -> usize {
        if let Indication::Found { values, .. } = answer { values.len().max(1) } else { 0 }
    }

    fn answer(_: &Indication) -> Answer {
        Answer::Done
    }

    /// A read of each key that was written.
    fn last_requests(made: &mut dyn Iterator<Item = &Request>) -> Vec<Option<Request>> {
        let written: sim_core::map::SortedSet<u32> =
            made.filter(|it| it.is_write()).map(|it| it.key()).collect();
        written.into_iter().map(|key| Some(Request::Read { key })).collect()
    }

    const PROPERTIES: &'static [&'static str] = &[
        LINEARIZABILITY,
        REGULARITY,
        LEVEL_REGULARITY,
        VALIDITY,
        NO_LOST_UPDATE,
        CONVERGENCE,
        TERMINATION,
    ];

    fn properties(cluster: Cluster, promise: &Promise) -> Vec<Property<Request, Indication>> {
        properties_on(None, cluster, promise)
    }

    fn checkers(load: &Load, cluster: Cluster, promise: &Promise) -> ProblemCheckers<Self> {
        Box::new(properties_on(load.ring.as_deref(), cluster, promise))
    }

    const GROUPS: &'static [Group] =
        &[Group::Calls, Group::Benchmark, Group::GivingUp, Group::Failures, Group::Providers];
    const METRICS: &'static [Metric] = gauge::METRICS;
    const MEANINGS: &'static [Meaning] = gauge::MEANINGS;
    const CURVES: &'static [Curve] = gauge::CURVES;

    fn gauge(load: &Load, _: Cluster) -> Option<ProblemGauge<Self>> {
        let mut gauge = gauge::Freshness::new(load.prediction.clone());
        gauge.updates = Step::of(load.step).map(|_| Default::default());
        Some(Box::new(gauge))
    }
}

fn properties_on(
    ring: Option<&Ring>,
    cluster: Cluster,
    promise: &Promise,
) -> Vec<Property<Request, Indication>> {
    let all: [(_, _, Box<dyn Checker<Request, Indication>>); 7] = [
        (LINEARIZABILITY, Class::Safety, Box::<Linearizability<Register>>::default()),
        (REGULARITY, Class::Safety, Box::<checkers::Regularity>::default()),
        (
            LEVEL_REGULARITY,
            Class::Safety,
            Box::new(checkers::LevelRegularity::new(cluster, ring.cloned())),
        ),
        (VALIDITY, Class::Safety, Box::<checkers::Validity>::default()),
        (
            NO_LOST_UPDATE,
            Class::Safety,
            Box::new(checkers::NoLostUpdate::new(cluster, ring.cloned())),
        ),
        (
            CONVERGENCE,
            Class::Liveness,
            Box::new(checkers::Convergence::new(cluster, ring.cloned())),
        ),
        (TERMINATION, Class::Liveness, Box::<Termination<Register>>::default()),
    ];
    promise.checked_by(all)
}

fn asking(load: &Load, client: ClientId, keys: Popularity) -> Box<dyn problem::Client<Register>> {
    Box::new(Asking { keys, load: load.clone(), client, written: None, levels: None })
}

/// A client that asks for what its load says.
struct Asking {
    keys: Popularity,
    load: Load,
    client: ClientId,
    /// The key that it wrote and has to read next.
    written: Option<u32>,
    /// From where the levels of its requests are drawn, if they have any.
    levels: Option<ChaCha>,
}

impl Asking {
    /// A key of which this client is the writer, for a uniform `number` below `keys`.
    fn own(&self, number: u32) -> u32 {
        let Load { keys, writers, .. } = self.load;
        match writers {
            0 => number,
            writers => {
                let (first, own) = (self.client.0, keys / writers);
                let own = own + u32::from(first < keys % writers);
                first + number % own * writers
            }
        }
    }

    /// Gives a request its level. That is drawn from a stream of its own and disturbs no other choice.
    fn at_level(&mut self, request: Request, rng: &ChaCha) -> Request {
        let Load { read_levels, write_levels, .. } = &self.load;
        if read_levels.is_empty() && write_levels.is_empty() {
            return request;
        }
        let drawn = self.levels.get_or_insert_with(|| rng.second()).below(WHOLE);
        let mut end = 0_u64;
        let mut has_level = |(_, share): &(&Level, &Ratio)| {
            end = end.saturating_add(share.of(WHOLE));
            drawn < end
        };
        let levels = if request.is_write() { write_levels } else { read_levels };
        levels.iter().find(&mut has_level).map_or(request, |(level, _)| request.at(*level))
    }

    /// Every request takes the same draws, so that another load disturbs no other choice.
    fn draw(&mut self, rng: &mut ChaCha) -> Request {
        let number = self.keys.draw(rng);
        let reads = rng.chance(self.load.reads);
        let may_write = self.load.writers == 0 || self.client.0 < self.load.writers;
        if let Some(key) = self.written.take() {
            return Request::Read { key };
        }
        if !may_write || (reads && !self.load.alternate) {
            return Request::Read { key: number };
        }
        let key = self.own(number);
        self.written = self.load.alternate.then_some(key);
        Request::Write { key }
    }
}

impl problem::Client<Register> for Asking {
    fn next(&mut self, rng: &mut ChaCha) -> Request {
        let request = self.draw(rng);
        self.at_level(request, rng)
    }
}

#[cfg(test)]
mod tests {
    use sim_core::rng::{Stream, Streams};

    use super::*;

    fn requests(load: &Load, client: u32, count: usize) -> Vec<Request> {
        let mut rng = Streams::new(1).chacha(Stream::Application, client.into());
        let mut client = Register::client(load, Cluster { n: 3 }, ClientId(client));
        (0..count).map(|_| client.next(&mut rng)).collect()
    }

    #[test]
    fn with_writers_every_key_has_one_and_is_written_and_others_only_read() {
        for (keys, writers) in [(1, 1), (5, 2), (7, 3), (4, 4)] {
            let load = Load { keys, writers, ..Load::default() };
            let mut seen = vec![None; keys as usize];
            for client in 0..6 {
                for request in requests(&load, client, 400).into_iter().filter(|it| it.is_write()) {
                    assert!(client < writers, "c{client} wrote");
                    let writer = seen[request.key() as usize].get_or_insert(client);
                    assert_eq!(*writer, client, "two writers of k{}", request.key());
                }
            }
            assert!(seen.iter().all(Option::is_some), "{keys}, {writers}: {seen:?}");
        }
    }

    #[test]
    fn a_client_that_alternates_reads_the_key_that_it_wrote() {
        let load = Load { alternate: true, reads: Ratio::ALWAYS, ..Load::default() };
        for pair in requests(&load, 0, 40).chunks(2) {
            assert_eq!(pair[1], Request::Read { key: pair[0].key() });
            assert!(pair[0].is_write());
        }
    }

    #[test]
    fn levels_take_their_shares_and_disturb_no_other_choice() {
        let quarter = Ratio::new(1, 4);
        let read_levels = BTreeMap::from([(Level::One, quarter), (Level::All, quarter)]);
        let load = Load { read_levels, ..Load::default() };
        let leveled = requests(&load, 0, 8_000);
        let is_same = |(one, other): (&Request, &Request)| {
            (one.key(), one.is_write()) == (other.key(), other.is_write())
        };
        assert!(leveled.iter().zip(&requests(&Load::default(), 0, 8_000)).all(is_same));
        let count = |level| {
            let reads = leveled.iter().filter(|request| !request.is_write());
            reads.filter(|request| request.level() == level).count()
        };
        for (level, expected) in
            [(None, 2_000), (Some(Level::One), 1_000), (Some(Level::All), 1_000)]
        {
            assert!(count(level).abs_diff(expected) < 150, "{level:?}: {}", count(level));
        }
        assert!(leveled.iter().all(|request| !request.is_write() || request.level().is_none()));
        let every = BTreeMap::from([(Level::Quorum, Ratio::ALWAYS)]);
        let all = requests(&Load { write_levels: every, ..Load::default() }, 0, 400);
        assert!(all.iter().all(|it| it.is_write() == (it.level() == Some(Level::Quorum))));
    }

    #[test]
    fn the_homes_of_a_key_are_consecutive_and_shared_out_evenly() {
        let cluster = Cluster { n: 5 };
        let nodes = |key| homes(cluster, 3, key).map(|node| node.0).collect::<Vec<_>>();
        assert_eq!(nodes(3), [3, 4, 0]);
        assert_eq!(nodes(8), nodes(3));
        let held = |node| (0..5).filter(|key| nodes(*key).contains(&node)).count();
        assert!((0..5).all(|node| held(node) == 3));
        assert_eq!(homes(Cluster { n: 2 }, 3, 0).count(), 2);
    }

    #[test]
    fn a_load_that_cannot_be_is_objected_to() {
        let error = |load: Load| Register::load_error(&load, Cluster { n: 3 }).map(|it| it.0);
        assert_eq!(error(Load::default()), None);
        assert_eq!(error(Load { keys: 0, ..Load::default() }), Some("keys"));
        assert_eq!(error(Load { writers: 6, ..Load::default() }), Some("writers"));
        let share = |part| {
            BTreeMap::from([(Level::One, Ratio::new(part, 3)), (Level::All, Ratio::new(2, 3))])
        };
        assert_eq!(error(Load { write_levels: share(1), ..Load::default() }), None);
        assert_eq!(error(Load { write_levels: share(2), ..Load::default() }), Some("write_levels"));
    }
}
