//! Problem specification: requests, indications, and the properties that must hold.
//!
//! The problem owns requests, indications, workload and properties. A protocol names the problem
//! that it solves and inherits all of them, as far as its contract promises; so protocols for one
//! problem are checked alike and stand on one chart.

use std::borrow::Cow;
use std::fmt::Debug;
use std::hash::Hash;

use schemars::JsonSchema;
use serde::{Serialize, de::DeserializeOwned};

use crate::checking::checker::{Checker, Class, Property};
use crate::checking::checker_set::CheckerSet;
use crate::checking::gauge::{Curve, Gauge, Metric};
use crate::checking::harm::{Figure, Harm};
use crate::checking::history::Entry;
use crate::checking::meaning::Column;
use crate::checking::meaning::{About, Meaning};
use crate::checking::report::Section;
use crate::interface::groups::{Group, Groups};
use crate::interface::traced::{Traced, Value};
use crate::interface::workload::{GivenOperation, Workload};
use crate::values::id::{ClientId, Cluster, NodeId, OpId};
use crate::values::packed::Packing;
use crate::values::rng::{ChaCha, Key, Stream, Streams};
use crate::values::time::{Duration, DurationRange, Time};

/// A problem that protocols solve: its requests, indications, workload and properties.
pub trait Problem: Sized + Send + 'static {
    /// The name of the problem.
    const NAME: &'static str;
    /// One-line description for lists.
    const SUMMARY: &'static str;
    /// Requests of clients.
    type Request: Clone + Debug + Hash + Send + Sync + 'static;
    /// Indications of nodes to their application.
    type Indication: Clone + Debug + Hash + Send + Sync + 'static;
    /// The problem's own keys in the `[workload]` of a scenario.
    type Load: DeserializeOwned + Serialize + JsonSchema + Clone + Debug + Default + Send + Sync;

    /// Returns the default workload.
    fn workload(cluster: Cluster) -> Workload;
    /// Returns the error of an invalid load for this cluster, as `(key, reason)`.
    fn load_error(_load: &Self::Load, _cluster: Cluster) -> Option<(&'static str, String)> {
        None
    }
    /// Returns the load of one run, with the random choices that all clients share. Each client
    /// makes its own choices itself.
    fn drawn<'a>(load: &'a Self::Load, _run: &Run<'_>) -> Cow<'a, Self::Load> {
        Cow::Borrowed(load)
    }
    /// Returns a client, which makes the requests.
    fn client(load: &Self::Load, cluster: Cluster, client: ClientId) -> Box<dyn Client<Self>>;
    /// Returns the request of an operation that the scenario gives; `None` for one that the client
    /// draws at that time.
    ///
    /// # Errors
    /// What is wrong with the operation.
    fn given(operation: &GivenOperation) -> Result<Option<Self::Request>, String> {
        match operation.action.as_str() {
            "request" => Ok(None),
            _ => Err(operation.unknown_action(&["request"])),
        }
    }
    /// Returns the requests of all given operations, which come in the order of their times. A problem whose
    /// operations refer to each other or to the load says so here.
    fn all_given(
        _load: &Self::Load,
        operations: &[(OpId, &GivenOperation)],
    ) -> Vec<Given<Self::Request>> {
        operations.iter().map(|(_, operation)| Self::given(operation)).collect()
    }
    /// How old requests are compressed, which saves memory in long runs; by default they are not.
    const REQUEST_PACKING: Option<Packing<Self::Request>> = None;
    /// Whether given operations can have a consistency level.
    const HAS_LEVELS: bool = false;

    /// The groups of keys that its `[workload]` has beside the general ones and [`Load`](Self::Load).
    const GROUPS: &'static [Group] = &[];

    /// The inverse of [`given`](Self::given), without time and client, so that a load can be shrunk request by request.
    fn as_given(_op: OpId, _request: &Self::Request) -> GivenOperation {
        GivenOperation { action: "request".to_owned(), ..GivenOperation::default() }
    }

    /// The [clients](Self::client) of a run, for those that share a table.
    fn clients(load: &Self::Load, cluster: Cluster, count: u32) -> Vec<Box<dyn Client<Self>>> {
        (0..count).map(|client| Self::client(load, cluster, ClientId(client))).collect()
    }

    /// Returns how long each agent thinks before its first request, by client. Those that are not listed go by
    /// `ready_after`.
    fn thinking(_load: &Self::Load) -> Vec<DurationRange> {
        Vec::new()
    }

    /// Returns how many [payloads](crate::protocol::Protocol::PAYLOADS) a request carries to a node.
    fn request_payloads(_request: &Self::Request) -> usize {
        1
    }

    /// Returns how many an answer carries to its client.
    fn answer_payloads(_answer: &Self::Indication) -> usize {
        0
    }

    /// Returns the columns for this load.
    fn columns(_load: &Self::Load) -> &'static [Column] {
        Self::COLUMNS
    }

    /// Whether a client that sits at a node is the agent there, whose open requests no metric counts once it has
    /// crashed permanently. Otherwise the node is a server, and they are unanswered.
    const HAS_AGENTS: bool = !matches!(Self::SPAN, Span::Requests);
    /// Whether a refusal is one of the results that a request may have, as that of a compare-and-set is. Otherwise it
    /// is a failure of the service, which lowers the availability and prolongs an outage.
    const REFUSAL_IS_RESULT: bool = !Self::ABOUT.is_service;
    /// The columns of the table on the first screen; without any, the metrics of [`ABOUT`](Self::ABOUT).
    const COLUMNS: &'static [Column] = &[];
    /// Over which time a run is measured.
    const SPAN: Span = Span::Requests;
    /// Returns what clients ask at the end of a run, when no fault strikes any more, so that a loss shows:
    /// one read of each key, say. `made` are all requests so far; `None` stands for the next request that
    /// a client draws.
    fn last_requests(
        _made: &mut dyn Iterator<Item = &Self::Request>,
    ) -> Vec<Option<Self::Request>> {
        Vec::new()
    }
    /// Returns the result of an operation, given the indication that answers it.
    fn answer(indication: &Self::Indication) -> Answer;
    /// Returns an indication as a trace keeps it.
    fn traced(indication: &Self::Indication) -> Traced {
        Traced::Value(Value::of(indication.clone()))
    }
    /// Whether the indication is ground truth about the attack, and enters the history although the
    /// node is corrupt: its attempts and what it learned, for checkers and metrics. All other
    /// indications of corrupt nodes are ignored.
    fn is_adversary_ground_truth(_indication: &Self::Indication) -> bool {
        false
    }
    /// The names of all properties that define the problem.
    const PROPERTIES: &'static [&'static str];
    /// Returns the checkers of the guaranteed properties, for one run.
    fn properties(
        cluster: Cluster,
        promise: &Promise,
    ) -> Vec<Property<Self::Request, Self::Indication>>;
    /// Returns the same checkers as one value. A [`Chain`](crate::checker_set::Chain) of them is faster than
    /// the list, where they are many and each does little.
    fn checkers(_load: &Self::Load, cluster: Cluster, promise: &Promise) -> ProblemCheckers<Self> {
        Box::new(Self::properties(cluster, promise))
    }
    /// Metrics of the problem.
    const METRICS: &'static [Metric] = &[];
    /// What the metrics mean; one that is not listed goes by its name.
    const MEANINGS: &'static [Meaning] = &[];
    /// Which counts are harm, the worst first. Without any, each violated property is.
    const HARMS: &'static [Harm] = &[];
    /// The figures of the outcome. A service also has its outage, and by default its latency.
    const FIGURES: &'static [Figure] = &[];
    /// What people ask about the problem.
    const ABOUT: About = About { answers: "", metrics: &[], is_service: false };
    /// Curves that each run contributes points to.
    const CURVES: &'static [Curve] = &[];
    /// Returns the gauge that takes these measurements in one run; `None` if there are none.
    fn gauge(_load: &Self::Load, _cluster: Cluster) -> Option<ProblemGauge<Self>> {
        None
    }
    /// Returns the report of one run, including the protocol's sections; empty for problems without
    /// a report.
    fn report(_run: ReportInput<'_, Self>) -> Vec<Section> {
        Vec::new()
    }
}

/// What the load of one run is drawn from.
#[derive(Clone, Copy, Debug)]
pub struct Run<'a> {
    /// The nodes.
    pub cluster: Cluster,
    /// The seed, which can select a recorded case.
    pub seed: u64,
    /// The source of the load's random choices.
    pub key: Key,
    /// The settings of the problem's [groups](Problem::GROUPS).
    pub groups: &'a Groups,
}

impl<'a> Run<'a> {
    /// Returns the run with this seed.
    pub fn new(cluster: Cluster, seed: u64, groups: &'a Groups) -> Self {
        Self { cluster, seed, key: Streams::new(seed).key(Stream::Load), groups }
    }
}

/// The time over which a run is measured.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Span {
    /// Until the answers to the last requests may have come.
    Requests,
    /// Until the last node has decided or learned what there is to learn.
    Outcome,
    /// The whole run: what the nodes do has little to do with requests.
    Run,
}

/// Input for the report of a run.
pub struct ReportInput<'a, Pr: Problem> {
    /// The load of this run.
    pub load: &'a Pr::Load,
    /// The cluster.
    pub cluster: Cluster,
    /// The history, in order.
    pub history: &'a [Entry<Pr::Request, Pr::Indication>],
    /// The protocol's sections of the report.
    pub minutes: Vec<Section>,
}

/// Checkers of a problem.
pub type ProblemCheckers<Pr> =
    Box<dyn CheckerSet<<Pr as Problem>::Request, <Pr as Problem>::Indication>>;

/// Metrics collector of a problem.
pub type ProblemGauge<Pr> = Box<dyn Gauge<<Pr as Problem>::Request, <Pr as Problem>::Indication>>;

/// One client of the application: a state machine that makes requests.
pub trait Client<Pr: Problem>: Send {
    /// Returns the next request.
    fn next(&mut self, rng: &mut ChaCha) -> Pr::Request;
    /// Receives the answer to its request with this number, counted from 0. Answers may come out of
    /// order, or never.
    fn hear(&mut self, _sequence: u32, _answer: &Pr::Indication) {}
    /// Returns the pause before its next request in a closed loop, if no model call comes before that. It is asked
    /// before the first request, when a request has ended, and for each turn that its agent misses. `has_answer`
    /// is whether a request has just ended with an answer; that of a Byzantine node counts, but is not heard.
    fn pause_without_call(&mut self, _now: Time, _has_answer: bool) -> Option<Duration> {
        None
    }
}

/// Result of an operation for its client.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Answer {
    /// The operation succeeded.
    Done,
    /// The operation failed, and will never take effect.
    Refused,
    /// Redirect: the operation was not accepted; retry at this node, or at the next one.
    Elsewhere(Option<NodeId>),
}

/// Names of the properties that a protocol guarantees.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Promise(pub Vec<&'static str>);

impl Promise {
    /// Returns the promise with these properties added, out of all that a problem has.
    #[must_use]
    pub(crate) fn with(&self, added: &[String], all: &[&'static str]) -> Self {
        let is_new =
            |name: &&&'static str| !self.includes(name) && added.iter().any(|it| it == **name);
        Self(self.0.iter().chain(all.iter().filter(is_new)).copied().collect())
    }

    /// Whether the property of this name is guaranteed.
    pub fn includes(&self, property: &str) -> bool {
        self.0.contains(&property)
    }

    /// Returns the guaranteed properties, out of those given.
    pub fn checked_by<Q, I>(
        &self,
        judges: impl IntoIterator<Item = (&'static str, Class, Box<dyn Checker<Q, I>>)>,
    ) -> Vec<Property<Q, I>> {
        judges
            .into_iter()
            .filter(|(name, ..)| self.includes(name))
            .map(|(name, class, checker)| Property { name, class, checker })
            .collect()
    }
}

/// The request of a given operation, `None` for a drawn one, or what is wrong with the operation.
pub type Given<Q> = Result<Option<Q>, String>;
