//! The replicated log problem: all nodes deliver the same operations in the same order.
//!
//! This is state machine replication (Lamport 1978; Schneider 1990) seen from outside. The
//! application at a node is told which operation stands at which position, and a client is told
//! where its operation ended up. Positions count delivered operations, from 1 and without gaps:
//! what a protocol puts into its log for its own sake, or puts there twice, consumes none. So
//! Raft, Multi-Paxos and PBFT are checked alike.

mod checkers;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::checker::Class::{Liveness, Safety};
use sim_core::checker::Property;
use sim_core::checker_set::Chain;
use sim_core::gauge::Metric;
use sim_core::groups::Group;
use sim_core::harm::{Count, Harm};
use sim_core::id::{ClientId, Cluster, NodeId, OpId};
use sim_core::meaning::{About, Column, Described, Meaning, meanings, metrics, steady};
use sim_core::packed::{Pack, Packer, Packing, Unpacker};
use sim_core::problem::{self, Answer, Problem, ProblemCheckers, Promise};
use sim_core::rng::ChaCha;
use sim_core::time::Duration;
use sim_core::workload::{Rate, Retry, Workload};

use self::checkers::{Agreement, Durability, ExactlyOnce, PrefixAgreement, Totality, Validity};
use super::operation::Termination;

/// No two nodes deliver different operations at one position, in whatever life.
pub const AGREEMENT: &str = "agreement";
/// Each life of a node delivers positions 1, 2, 3 and so on.
pub const PREFIX_AGREEMENT: &str = "prefix_agreement";
/// What is delivered was requested, with the same command.
pub const VALIDITY: &str = "validity";
/// No life of a node delivers an operation twice.
pub const EXACTLY_ONCE: &str = "exactly_once";
/// An acknowledged operation stays at its position.
pub const DURABILITY: &str = "durability";
/// What one correct node delivers, all correct nodes deliver in the end.
pub const TOTALITY: &str = super::broadcast::TOTALITY;
/// Every requested operation is acknowledged.
pub const TERMINATION: &str = "termination";

/// What a client wants done. The log does not look inside; no two operations share a command.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct Command(pub u64);

/// The commands of one client are numbered; those of a store have a kind and a key in their highest bits.
impl Pack for Command {
    #[inline]
    fn pack(&self, out: &mut Packer) {
        out.put(self.0 >> 62);
        out.put(self.0 << 2 >> 50);
        out.put_of_client(self.0 << 16 >> 16);
    }

    #[inline]
    fn unpack(from: &mut Unpacker) -> Self {
        Self(from.take() << 62 | from.take() << 48 | from.take_of_client())
    }
}

/// What a node tells its application.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub enum Indication {
    /// The operation stands at this position of the log, for good.
    Delivered {
        /// The position, from 1.
        position: u64,
        /// The operation.
        op: OpId,
        /// What is to be done.
        command: Command,
    },
    /// To the client: its operation was done, at this position.
    Acknowledged {
        /// The position, from 1.
        position: u64,
    },
    /// To the client: not here.
    Redirect {
        /// Who leads, as far as this node knows.
        leader: Option<NodeId>,
    },
}

/// No keys: commands are opaque.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Load {}

const MEASURED: &[Described] = &[
    Described::USUAL_LATENCY,
    Described::WORST_FAILOVER,
    Described::LEADER_CHANGES,
    Described::PRICE,
    steady::THROUGHPUT,
    steady::LEADER_CPU,
    steady::LEADER_NETWORK,
    steady::REPLICA_CPU,
    steady::REPLICA_NETWORK,
    steady::DISK,
    steady::CLIENT,
    steady::FULL_BATCHES,
    Described::CLIENT_OUTAGE,
    Described::AVAILABILITY,
    Described::OUTAGE_SHARE,
    Described::VOTERS_LEFT,
    Described::VOTERS,
    Described::FAILED_CALLS,
    Described::BLOCK_INTERVAL,
    Described::FINALITY,
    Described::ABANDONED_CALLS,
];

/// The problem of the replicated log.
#[derive(Clone, Copy, Debug, Default)]
pub struct Log;

impl Problem for Log {
    const NAME: &'static str = "log";
    const SUMMARY: &'static str = "a replicated log: the same operations in the same order, once";
    const COLUMNS: &'static [Column] = &[
        Column::OF_SERVICES[0],
        Column::OF_SERVICES[1],
        Column::OF_SERVICES[2],
        Column::OF_SERVICES[3],
        Column::violations("lost writes", DURABILITY),
        Column::OF_LEADERS[0],
        Column::OF_LEADERS[1],
    ];
    const GROUPS: &'static [Group] =
        &[Group::Calls, Group::Benchmark, Group::Failures, Group::Providers];
    const METRICS: &'static [Metric] = &metrics::<{ MEASURED.len() }>(MEASURED);
    const MEANINGS: &'static [Meaning] = &meanings::<{ MEASURED.len() }>(MEASURED);
    const HARMS: &'static [Harm] = &[
        Harm::new("lost writes", Count::Violations(&[DURABILITY]), "Acknowledged writes were lost")
            .or_absent("No acknowledged write was lost")
            .or_unchecked("Loss of writes was not checked"),
        Harm::new(
            "conflicting commits",
            Count::Violations(&[AGREEMENT, PREFIX_AGREEMENT]),
            "Nodes committed different operations",
        ),
        Harm::new(
            "repeated operations",
            Count::Violations(&[EXACTLY_ONCE]),
            "An operation was executed twice",
        ),
    ];
    const ABOUT: About = About {
        answers: "replicated logs and stores",
        metrics: &["unavailable_ms"],
        is_service: true,
    };
    const REQUEST_PACKING: Option<Packing<Command>> = Some(Packing::OF_FIELDS);
    type Request = Command;
    type Indication = Indication;
    type Load = Load;

    fn workload(cluster: Cluster) -> Workload {
        Workload {
            start: Duration::from_secs(1),
            timeout: Duration::from_millis(500),
            retry: Retry::Next,
            ..Workload::open(cluster.n, Rate::per_second(100))
        }
    }

    fn client(_: &Load, _: Cluster, client: ClientId) -> Box<dyn problem::Client<Self>> {
        Box::new(Numbering { client, count: 0 })
    }

    fn answer(indication: &Indication) -> Answer {
        match *indication {
            Indication::Redirect { leader } => Answer::Elsewhere(leader),
            Indication::Acknowledged { .. } | Indication::Delivered { .. } => Answer::Done,
        }
    }

    /// One more entry.
    fn last_requests(_: &mut dyn Iterator<Item = &Command>) -> Vec<Option<Command>> {
        vec![None]
    }

    const PROPERTIES: &'static [&'static str] =
        &[AGREEMENT, PREFIX_AGREEMENT, VALIDITY, EXACTLY_ONCE, DURABILITY, TERMINATION, TOTALITY];

    fn properties(cluster: Cluster, promise: &Promise) -> Vec<Property<Command, Indication>> {
        Self::checkers(&Default::default(), cluster, promise).into_properties()
    }

    fn checkers(_: &Self::Load, _: Cluster, Promise(names): &Promise) -> ProblemCheckers<Self> {
        let set = Chain::new(Vec::new(), names, AGREEMENT, Safety, Agreement::default());
        let set = Chain::new(set, names, PREFIX_AGREEMENT, Safety, PrefixAgreement::default());
        let set = Chain::new(set, names, VALIDITY, Safety, Validity::default());
        let set = Chain::new(set, names, EXACTLY_ONCE, Safety, ExactlyOnce::default());
        let set = Chain::new(set, names, DURABILITY, Safety, Durability::default());
        let set = Chain::new(set, names, TERMINATION, Liveness, Termination::<Self>::default());
        Box::new(Chain::new(set, names, TOTALITY, Liveness, Totality::default()))
    }
}

/// A client that numbers its commands, so that no two operations of a run look alike.
struct Numbering {
    client: ClientId,
    count: u32,
}

impl problem::Client<Log> for Numbering {
    fn next(&mut self, _: &mut ChaCha) -> Command {
        let command = u64::from(self.client.0) << 32 | u64::from(self.count);
        self.count += 1;
        Command(command)
    }
}
