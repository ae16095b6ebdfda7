//! The key–value store problem: linearizable reads, writes and compare-and-sets of values under
//! keys.
//!
//! That is linearizability (Herlihy and Wing 1990), and it says more than it seems to: a write that
//! was done twice, was lost after its answer, or is read at one node and not yet at another shows
//! in it. So that it can show, no two operations write the same: what an operation writes is its
//! own name.

mod packing;
mod forgetting;
mod window;
mod linearizability;
mod checkers;
mod staleness;
mod steps;
mod gauge;

pub(super) use linearizability::{Accesses, Call, Linearizability};

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::checker::Property;
use sim_core::gauge::Metric;
use sim_core::groups::Group;
use sim_core::harm::{Count, Harm};
use sim_core::id::{ClientId, Cluster, NodeId, OpId};
use sim_core::map::{SortedMap, SortedSet};
use sim_core::meaning::{About, Column, Meaning, meanings, metrics};
use sim_core::packed::{PackedVec, Packing};
use sim_core::problem::{self, Answer, Problem, ProblemGauge, Promise};
use sim_core::rng::{ChaCha, Random as _, Ratio};
use sim_core::time::Duration;
use sim_core::workload::{GivenOperation, Workload};

use self::steps::{Guarded, Locks};
use super::log::{Command, Log};
use super::operation::Termination;
use super::properties::{liveness, safety};
use super::skew::{self, Popularity};
use super::step::{self, ReadThenWrite, Step};

/// The answers are those of one store that does one operation after another.
pub const LINEARIZABILITY: &str = "linearizability";
/// The same, but for reads that the store answers from a state that may be outdated.
pub const FRESH_LINEARIZABILITY: &str = "fresh_linearizability";
/// What is read under a key was written there.
pub const VALIDITY: &str = "validity";
/// A key is deleted only when the client that wrote it was silent for its time to live.
pub const TIME_TO_LIVE: &str = "time_to_live";
/// A read that may be answered from an older state finds what was there at most so long before it began.
pub const BOUNDED_STALENESS: &str = "bounded_staleness";
pub use sim_core::durability::NO_LOST_WRITE;
/// Every requested operation is answered.
pub const TERMINATION: &str = super::log::TERMINATION;

/// What an operation writes: its own name.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Value(pub OpId);

impl fmt::Debug for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.0, f)
    }
}

/// What a client wants done.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub enum Request {
    /// What is under the key?
    Get {
        /// The key.
        key: u32,
    },
    /// Let this operation's value be under the key.
    Put {
        /// The key.
        key: u32,
    },
    /// The same, if what is there now is as expected.
    CompareAndSet {
        /// The key.
        key: u32,
        /// What is expected; `None` for nothing.
        expected: Option<Value>,
    },
}

/// How many bits of a command, after two for its kind, tell the key.
const KEY_BITS: u32 = 14;
/// How many bits of a command tell a client of an expected value.
const CLIENT_BITS: u32 = 20;
/// How many bits of a command tell an operation of that client.
const SEQUENCE_BITS: u32 = 28;

/// The lowest `bits` bits of a word.
const fn low(word: u64, bits: u32) -> u64 {
    word & ((1 << bits) - 1)
}

impl Request {
    /// The key.
    pub const fn key(self) -> u32 {
        let (Self::Get { key } | Self::Put { key } | Self::CompareAndSet { key, .. }) = self;
        key
    }

    /// The request as one word, as a log carries it.
    pub fn command(self) -> Command {
        let (kind, expected) = match self {
            Self::Get { .. } => (0, 0),
            Self::Put { .. } => (1, 0),
            Self::CompareAndSet { expected: None, .. } => (2, 0),
            Self::CompareAndSet { expected: Some(Value(op)), .. } => {
                let client = low(op.client.0.into(), CLIENT_BITS);
                (3, client << SEQUENCE_BITS | low(op.sequence.into(), SEQUENCE_BITS))
            }
        };
        let key = low(self.key().into(), KEY_BITS);
        Command((kind << KEY_BITS | key) << (CLIENT_BITS + SEQUENCE_BITS) | expected)
    }

    /// The request that a word stands for; every word stands for one, though a liar made it up.
    pub fn of(command: Command) -> Self {
        let head = command.0 >> (CLIENT_BITS + SEQUENCE_BITS);
        let key = low(head, KEY_BITS) as u32;
        let client = ClientId(low(command.0 >> SEQUENCE_BITS, CLIENT_BITS) as u32);
        let op = OpId { client, sequence: low(command.0, SEQUENCE_BITS) as u32 };
        match head >> KEY_BITS {
            0 => Self::Get { key },
            1 => Self::Put { key },
            2 => Self::CompareAndSet { key, expected: None },
            _ => Self::CompareAndSet { key, expected: Some(Value(op)) },
        }
    }
}

/// What is under a key, for people.
struct Shown(Option<Value>);

impl fmt::Display for Shown {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            None => f.write_str("nothing"),
            Some(value) => write!(f, "{value:?}"),
        }
    }
}

impl fmt::Debug for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Get { key } => write!(f, "get k{key}"),
            Self::Put { key } => write!(f, "put k{key}"),
            Self::CompareAndSet { key, expected } => {
                write!(f, "set k{key} if {}", Shown(*expected))
            }
        }
    }
}

/// What an operation is answered.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub enum Response {
    /// To a get: what is under the key.
    Value(Option<Value>),
    /// To a put.
    Written,
    /// To a compare-and-set: whether it found what it expected.
    Swapped(bool),
}

impl Response {
    /// The values that it carries. Every key of a benchmark has one, even before the run writes it.
    pub const fn payloads(self) -> usize {
        matches!(self, Self::Value(_)) as usize
    }

    /// Its size on the wire, in bytes; that something was done is said by the answer itself.
    pub const fn bytes(self) -> u32 {
        match self {
            Self::Value(_) => 8,
            Self::Written => 0,
            Self::Swapped(_) => 1,
        }
    }
}

impl fmt::Debug for Response {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Value(value) => write!(f, "read {}", Shown(*value)),
            Self::Written => f.write_str("written"),
            Self::Swapped(true) => f.write_str("set"),
            Self::Swapped(false) => f.write_str("not set"),
        }
    }
}

/// What a node tells a client.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub enum Indication {
    /// Its operation was done.
    Answered(Response),
    /// Its read was answered from a state that may be outdated.
    AnsweredWithin {
        /// The answer.
        response: Response,
        /// The greatest age of the state.
        staleness: Duration,
    },
    /// Not here.
    Redirect {
        /// Who leads, as far as this node knows.
        leader: Option<NodeId>,
    },
    /// Tells the application, and no client: a key with a time to live was deleted.
    Expired {
        /// The key.
        key: u32,
        /// What was there.
        value: Value,
        /// How long the client that wrote it was silent, at the least.
        ttl: Duration,
    },
}

/// Requests of the clients: their kinds, and the keys that they use.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Load {
    /// Number of keys, 1 to 16,384.
    pub keys: u32,
    /// Number of hot keys, less than `keys`.
    pub hot_keys: u32,
    /// Share of the requests that use hot keys, `0%` to `100%`.
    pub hot_share: Ratio,
    /// Share of the requests that are reads, `0%` to `100%`.
    pub reads: Ratio,
    /// Share of the other requests that are compare-and-sets, `0%` to `100%`. A client expects the
    /// value that it last heard of. Without any, linearizability is checked in O(n log n); with
    /// some, by a search that may give up where many operations overlap.
    pub compare_and_sets: Ratio,
    /// Exponent of a Zipf distribution of the keys, from 0 to 10, such as 0.99; default: uniform.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub skew: Option<f64>,
    /// What an agent does around each model call. A scenario with `thinking` assumes `read-write`, unless it describes
    /// the requests itself. Only a key–value store has `compare-and-set`, `lock` and `append`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub step: Option<Step>,
    /// Time for which an agent sees the same holder of a lock before it takes the lock away; a scenario assumes three
    /// times the slowest call.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "step=lock"))]
    pub lock_timeout: Option<Duration>,
}

impl Default for Load {
    fn default() -> Self {
        Self {
            keys: 10,
            hot_keys: 0,
            hot_share: Ratio::NEVER,
            reads: Ratio::new(1, 2),
            compare_and_sets: Ratio::NEVER,
            skew: None,
            step: None,
            lock_timeout: None,
        }
    }
}

/// The problem of the key–value store.
#[derive(Clone, Copy, Debug, Default)]
pub struct Kv;

impl Load {
    fn error(&self, _: Cluster) -> Option<(&'static str, String)> {
        let most = 1 << KEY_BITS;
        let Self { keys, hot_keys, hot_share, .. } = self;
        if !(1..=most).contains(keys) {
            return Some(("keys", format!("keys is {keys}, but must be from 1 to {most}")));
        }
        if hot_keys >= keys {
            let reason = format!("hot_keys is {hot_keys}, but must be less than keys, {keys}");
            return Some(("hot_keys", reason));
        }
        if *hot_keys == 0 && !hot_share.is_never() {
            let reason = format!(
                "hot_share is {hot_share}, but there are no hot keys; write hot_keys = 1 or more"
            );
            return Some(("hot_share", reason));
        }
        None
    }
}

impl Problem for Kv {
    const NAME: &'static str = "kv";
    const SUMMARY: &'static str = "a linearizable key–value store";
    const COLUMNS: &'static [Column] = &[
        Column::OF_SERVICES[0],
        Column::occasional("lost writes", "lost_writes_count").with_worst(),
        Column::OF_SERVICES[1],
        Column::OF_SERVICES[2],
        Column::OF_SERVICES[3],
        Column::occasional("stale reads", "stale_reads_ratio"),
        Column::occasional("two primaries", "two_primaries_ms"),
        Column::OF_LEADERS[0],
        Column::OF_LEADERS[1],
    ];
    const GROUPS: &'static [Group] =
        &[Group::Calls, Group::Benchmark, Group::GivingUp, Group::Failures, Group::Providers];
    const REFUSAL_IS_RESULT: bool = true;
    const METRICS: &'static [Metric] = &metrics::<{ gauge::ALL.len() }>(gauge::ALL);
    const MEANINGS: &'static [Meaning] = &meanings::<{ gauge::ALL.len() }>(gauge::ALL);
    const HARMS: &'static [Harm] = &[
        Harm::new(
            "lost writes",
            Count::Sizes(&["lost_writes_count", "lost_span_ms"]),
            "{} acknowledged writes ({}) were lost",
        )
        .or_single("1 acknowledged write was lost")
        .excluded_by(&[NO_LOST_WRITE])
        .or_absent("No acknowledged write was lost"),
        step::HARM,
        step::STARVATION,
        Harm::new("stale reads", Count::Share("stale_reads_ratio"), "{} of the reads were stale"),
        Harm::new(
            "non-linearizable answers",
            Count::Violations(&[LINEARIZABILITY]),
            "Clients got answers that are not linearizable",
        )
        // Lost writes and stale reads say which answers these were.
        .as_fallback()
        .or_absent("No client saw a stale or lost write")
        .or_unchecked("Linearizability was not checked"),
        Harm::new(
            "invalid reads",
            Count::Violations(&[VALIDITY]),
            "A read returned a value that nobody wrote",
        ),
        Harm::new(
            "two primaries",
            Count::Sizes(&["two_primaries_ms"]),
            "There were two primaries for {}",
        ),
    ];
    const ABOUT: About = About {
        answers: "replicated logs and stores",
        metrics: &["unavailable_ms"],
        is_service: true,
    };
    const REQUEST_PACKING: Option<Packing<Request>> = Some(Packing::OF_FIELDS);
    type Request = Request;
    type Indication = Indication;
    type Load = Load;

    fn workload(cluster: Cluster) -> Workload {
        Log::workload(cluster)
    }

    fn load_error(load: &Load, cluster: Cluster) -> Option<(&'static str, String)> {
        if Step::of(load.step) == Some(Step::Lock) {
            let most = 1 << (KEY_BITS - 1);
            if load.keys > most {
                return Some((
                    "keys",
                    format!("each key has a lock, so keys must be at most {most}"),
                ));
            }
            if load.lock_timeout.is_none_or(Duration::is_zero) {
                return Some((
                    "lock_timeout",
                    "a lock needs a lock_timeout above zero, such as \"60s\"".to_owned(),
                ));
            }
        }
        load.error(cluster).or_else(|| skew::error(load.skew))
    }

    fn client(load: &Load, _: Cluster, client: ClientId) -> Box<dyn problem::Client<Self>> {
        asking(load, client, Popularity::Uniform(load.keys - load.hot_keys))
    }

    fn clients(load: &Load, _: Cluster, count: u32) -> Vec<Box<dyn problem::Client<Self>>> {
        let keys = skew::popularity(load.skew, load.keys - load.hot_keys);
        let Some(step) = Step::of(load.step) else {
            return (0..count).map(|client| asking(load, ClientId(client), keys.clone())).collect();
        };

        let writes = Load { reads: Ratio::NEVER, compare_and_sets: Ratio::NEVER, ..load.clone() };
        let timeout = load.lock_timeout.filter(|_| step == Step::Lock);
        let locks = timeout.map(|timeout| Locks {
            offset: load.keys,
            timeout,
            releases: Default::default(),
        });
        let mut clients = Vec::new();
        for client in (0..count).map(ClientId) {
            let writer = asking(&writes, client, keys.clone());
            clients.push(match step {
                Step::CompareAndSet | Step::Lock | Step::Append => {
                    Guarded::around(writer, client, step, locks.clone())
                }
                Step::ReadWrite | Step::Request => {
                    ReadThenWrite::around(writer, |write: &Request| Request::Get {
                        key: write.key(),
                    })
                }
            });
        }
        clients
    }

    fn columns(load: &Load) -> &'static [Column] {
        const OF_STEPS: &[Column] = &step::columns(Column::OF_SERVICES[2]);
        if Step::of(load.step).is_some() { OF_STEPS } else { Self::COLUMNS }
    }

    fn as_given(op: OpId, request: &Request) -> GivenOperation {
        let number = |op: OpId| i64::from(op.client.0) * 1_000_000 + i64::from(op.sequence);
        let (action, value, expect) = match *request {
            Request::Get { .. } => ("get", None, None),
            Request::Put { .. } => ("put", Some(number(op)), None),
            Request::CompareAndSet { expected, .. } => {
                ("cas", Some(number(op)), expected.map(|it| number(it.0)))
            }
        };
        GivenOperation {
            action: action.to_owned(),
            key: Some(request.key()),
            value,
            expect,
            ..GivenOperation::default()
        }
    }

    fn given(operation: &GivenOperation) -> Result<Option<Request>, String> {
        let is_write = accesses(operation)?;
        let key = operation.key_below(1 << KEY_BITS)?;
        Ok(Some(if is_write { Request::Put { key } } else { Request::Get { key } }))
    }

    /// Each write stores its own name, so a `value` only lets a compare-and-set refer to it.
    fn all_given(_: &Load, operations: &[(OpId, &GivenOperation)]) -> Vec<problem::Given<Request>> {
        let mut writers: sim_core::map::SortedMap<_, Vec<OpId>> = Default::default();
        for (op, operation) in operations {
            writers.entry((operation.key, operation.value)).or_default().push(*op);
        }
        let request = |(_, operation): &(OpId, &GivenOperation)| {
            let writer = |value: i64| match writers
                .get(&(operation.key, Some(value)))
                .map_or(&[][..], Vec::as_slice)
            {
                [op] => Ok(Value(*op)),
                all => Err(format!(
                    "expect is {value}, which {} operations write to this key; exactly one must",
                    all.len()
                )),
            };
            let key = || operation.key_below(1 << KEY_BITS);
            match operation.action.as_str() {
                "get" | "read" if operation.value.is_some() => {
                    Err("`get` takes no value".to_owned())
                }
                "get" | "read" => Ok(Request::Get { key: key()? }),
                "put" | "write" | "set" => Ok(Request::Put { key: key()? }),
                "cas" => Ok(Request::CompareAndSet {
                    key: key()?,
                    expected: operation.expect.map(writer).transpose()?,
                }),
                _ => Err(operation.unknown_action(&["get", "put", "cas"])),
            }
        };
        operations.iter().map(|it| request(it).map(Some)).collect()
    }

    /// A compare-and-set that found something else took no effect, and never will: it is refused.
    fn request_payloads(request: &Request) -> usize {
        usize::from(!matches!(request, Request::Get { .. }))
    }

    fn answer_payloads(answer: &Indication) -> usize {
        match answer {
            Indication::Answered(response) | Indication::AnsweredWithin { response, .. } => {
                response.payloads()
            }
            Indication::Redirect { .. } | Indication::Expired { .. } => 0,
        }
    }

    fn answer(indication: &Indication) -> Answer {
        match *indication {
            Indication::Redirect { leader } => Answer::Elsewhere(leader),
            Indication::Answered(Response::Swapped(false)) => Answer::Refused,
            Indication::Answered(_)
            | Indication::AnsweredWithin { .. }
            | Indication::Expired { .. } => Answer::Done,
        }
    }

    fn gauge(load: &Load, _: Cluster) -> Option<ProblemGauge<Self>> {
        match Step::of(load.step) {
            Some(_) => Some(Box::new(gauge::WithSteps::new(load.keys))),
            None => Some(Box::new(gauge::StaleReads::default())),
        }
    }

    /// A read of each key that was written.
    fn last_requests(made: &mut dyn Iterator<Item = &Request>) -> Vec<Option<Request>> {
        let written = made.filter(|request| !matches!(request, Request::Get { .. }));
        let keys: SortedSet<u32> = written.map(|request| request.key()).collect();
        keys.into_iter().map(|key| Some(Request::Get { key })).collect()
    }

    const PROPERTIES: &'static [&'static str] = &[
        LINEARIZABILITY,
        FRESH_LINEARIZABILITY,
        VALIDITY,
        TIME_TO_LIVE,
        BOUNDED_STALENESS,
        TERMINATION,
        NO_LOST_WRITE,
    ];

    fn properties(_: Cluster, promise: &Promise) -> Vec<Property<Request, Indication>> {
        promise.checked_by([
            safety(LINEARIZABILITY, Linearizability::<Self>::default()),
            safety(FRESH_LINEARIZABILITY, Linearizability::<Self>::of_fresh_answers()),
            safety(VALIDITY, checkers::Validity::default()),
            safety(TIME_TO_LIVE, checkers::TimeToLive::default()),
            safety(BOUNDED_STALENESS, staleness::BoundedStaleness::default()),
            liveness(TERMINATION, Termination::<Self>::default()),
        ])
    }
}

/// Whether a given operation writes its key or reads it.
pub(super) fn accesses(operation: &GivenOperation) -> Result<bool, String> {
    let is_write = match operation.action.as_str() {
        "get" | "read" => false,
        "put" | "write" => true,
        _ => return Err(operation.unknown_action(&["get", "put"])),
    };
    match operation.value {
        Some(_) => Err("value must be left out: every operation writes a value of its own".into()),
        None => Ok(is_write),
    }
}

fn asking(load: &Load, client: ClientId, keys: Popularity) -> Box<dyn problem::Client<Kv>> {
    Box::new(Asking {
        keys,
        load: load.clone(),
        client,
        asked: PackedVec::new(),
        known: SortedMap::new(),
    })
}

/// A client that asks for what its load says.
struct Asking {
    keys: Popularity,
    load: Load,
    client: ClientId,
    asked: PackedVec<Request>,
    /// The last thing that it heard of each key, by its own operations.
    known: SortedMap<u32, Option<Value>>,
}

impl problem::Client<Kv> for Asking {
    /// Every request takes the same draws, so that another load disturbs no other choice.
    fn next(&mut self, rng: &mut ChaCha) -> Request {
        let Load { hot_keys, hot_share, reads, compare_and_sets, .. } = self.load;
        let is_hot = rng.chance(hot_share);
        let key = match is_hot {
            true => rng.below(hot_keys.into()) as u32,
            false => hot_keys + self.keys.draw(rng),
        };
        let (is_read, compares) = (rng.chance(reads), rng.chance(compare_and_sets));
        let request = match (is_read, compares) {
            (true, _) => Request::Get { key },
            (false, false) => Request::Put { key },
            (false, true) => {
                let expected = self.known.get(&key).copied().flatten();
                Request::CompareAndSet { key, expected }
            }
        };
        self.asked.push(request);
        request
    }

    fn hear(&mut self, sequence: u32, answer: &Indication) {
        let (Indication::Answered(response) | Indication::AnsweredWithin { response, .. }) = answer
        else {
            return;
        };
        let Some(request) = self.asked.get(sequence as usize) else { return };
        let value = match response {
            Response::Value(value) => *value,
            Response::Written | Response::Swapped(true) => {
                Some(Value(OpId { client: self.client, sequence }))
            }
            Response::Swapped(false) => return,
        };
        self.known.insert(request.key(), value);
    }
}

#[cfg(test)]
mod tests {
    use sim_core::rng::{Stream, Streams};

    use super::*;

    #[test]
    fn a_request_survives_being_one_word_and_every_word_is_a_request() {
        let last = OpId { client: ClientId(999_999), sequence: (1 << SEQUENCE_BITS) - 1 };
        for key in [0, 1, 16_383] {
            for request in [
                Request::Get { key },
                Request::Put { key },
                Request::CompareAndSet { key, expected: None },
                Request::CompareAndSet { key, expected: Some(Value(OpId::default())) },
                Request::CompareAndSet { key, expected: Some(Value(last)) },
            ] {
                assert_eq!(Request::of(request.command()), request);
            }
        }
        let mut rng = Streams::new(1).chacha(Stream::Application, 0);
        for word in (0..1_000).map(|_| rng.next_u64()).chain([0, u64::MAX]) {
            let request = Request::of(Command(word));
            assert_eq!(Request::of(request.command()), request);
        }
    }

    fn requests(load: Load, count: usize) -> Vec<Request> {
        let client = Kv::client(&load, Cluster { n: 3 }, ClientId(0));
        let mut rng = Streams::new(7).chacha(Stream::Application, 0);
        let mut client = client;
        (0..count).map(|_| client.next(&mut rng)).collect()
    }

    #[test]
    fn hot_keys_take_their_share_and_the_others_share_the_rest() {
        let load = Load { hot_keys: 2, hot_share: Ratio::new(4, 5), ..Load::default() };
        let asked = requests(load, 20_000);
        let of = |key| asked.iter().filter(|request| request.key() == key).count();
        for key in 0..10 {
            let expected = if key < 2 { 8_000 } else { 500 };
            assert!(of(key).abs_diff(expected) < expected / 8 + 40, "{key}: {}", of(key));
        }
        let reads = asked.iter().filter(|request| matches!(request, Request::Get { .. })).count();
        assert!(reads.abs_diff(10_000) < 300, "{reads}");
    }

    #[test]
    fn another_share_of_reads_leaves_the_keys_alone() {
        let keys = |load| requests(load, 200).into_iter().map(Request::key).collect::<Vec<_>>();
        let all_reads = Load { reads: Ratio::ALWAYS, ..Load::default() };
        assert_eq!(keys(Load::default()), keys(all_reads));
    }

    #[test]
    fn a_client_expects_what_it_last_heard_of_the_key() {
        let (keys, reads, compare_and_sets) = (1, Ratio::NEVER, Ratio::ALWAYS);
        let load = Load { keys, reads, compare_and_sets, ..Load::default() };
        let mut client = Kv::client(&load, Cluster { n: 3 }, ClientId(4));
        let mut rng = Streams::new(1).chacha(Stream::Application, 4);
        let mut next = |heard: &[(u32, Response)]| {
            for (sequence, response) in heard {
                client.hear(*sequence, &Indication::Answered(*response));
            }
            format!("{:?}", client.next(&mut rng))
        };
        let other = Value(OpId { client: ClientId(1), sequence: 9 });
        assert_eq!(next(&[]), "set k0 if nothing");
        assert_eq!(next(&[(0, Response::Swapped(true))]), "set k0 if c4.0");
        assert_eq!(next(&[(1, Response::Swapped(false))]), "set k0 if c4.0");
        assert_eq!(next(&[(2, Response::Value(Some(other)))]), "set k0 if c1.9");
    }

    #[test]
    fn a_load_that_cannot_be_is_objected_to() {
        let error = |load: Load| Kv::load_error(&load, Cluster { n: 3 }).map(|(key, _)| key);
        let good = Load::default();
        assert_eq!(error(good.clone()), None);
        assert_eq!(error(Load { keys: 0, ..good.clone() }), Some("keys"));
        assert_eq!(error(Load { keys: 16_385, ..good.clone() }), Some("keys"));
        assert_eq!(error(Load { hot_keys: 10, ..good.clone() }), Some("hot_keys"));
        assert_eq!(error(Load { hot_share: Ratio::new(1, 2), ..good }), Some("hot_share"));
    }
}
