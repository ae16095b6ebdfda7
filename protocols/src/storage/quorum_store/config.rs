//! The configuration of the quorum store: the keys of `[protocol]`, the promises that follow from
//! them, and their validation.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::id::Cluster;
use sim_core::problem::Promise;
use sim_core::protocol::{Assumptions, ConfigError, Contract};
use sim_core::time::Duration;

use super::QuorumStore;
use super::cassandra::Library;
use crate::problem::register::homes_on;
use crate::problem::register::{
    CONVERGENCE, LEVEL_REGULARITY, LINEARIZABILITY, Level, NO_LOST_UPDATE, REGULARITY, TERMINATION,
    VALIDITY,
};
use sim_core::id::NodeSet;
use sim_core::protocol::{ClusterView, QuorumGroup};
use sim_core::setup::region_of;
use std::collections::{BTreeMap, BTreeSet};

/// How versions of a value are ordered.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Versions {
    /// Vector clocks (Dynamo section 4.4): concurrent versions are both kept, as siblings.
    Vector,
    /// Timestamps from the wall clock of the first node that the writer reaches; the last write
    /// wins.
    WallClock,
    /// Timestamps from the wall clock of the coordinator, each later than its last one for the key; the last
    /// write wins.
    CoordinatorClock,
    /// Version numbers, each greater than all in a read quorum; the last write wins.
    Counter,
}

/// When a reader sends the newest value to replicas that returned an older one.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ReadRepair {
    /// Never.
    Never,
    /// After it answered, also to replicas that respond later.
    Async,
    /// Before it answers, until R replicas have the value.
    Sync,
}

/// Who sends an operation to the replicas, and counts their answers.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum CoordinatedBy {
    /// The client itself: an operation takes 2 hops.
    Client,
    /// The node that the client asks, at first the nearest: an operation takes 4 hops.
    Node,
}

/// For which writes nodes keep hints.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Hints {
    /// Those that too few replicas acknowledged, if the quorum is sloppy (Dynamo).
    TooFew,
    /// Each write that a replica has not acknowledged in time, whether or not enough others did
    /// (Cassandra). These hints do not count towards the quorum.
    EachMiss,
}

/// Property that is claimed for a store although it does not follow from its settings.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Claim {
    /// Each operation takes effect at one instant between its request and its answer.
    Linearizability,
    /// A read returns the last value written before it began, or a concurrent one.
    Regularity,
    /// No acknowledged write is lost.
    NoLostUpdate,
}

impl Claim {
    const fn property(self) -> &'static str {
        match self {
            Self::Linearizability => LINEARIZABILITY,
            Self::Regularity => REGULARITY,
            Self::NoLostUpdate => NO_LOST_UPDATE,
        }
    }
}

/// Settings of the quorum store.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("x-features" = [
    {
        "sloppy": false, "versions": "vector",
        "workload.read_levels": { "one": "1/4", "quorum": "1/4", "all": "1/4" },
        "workload.write_levels": { "one": "1/4", "quorum": "1/4", "all": "1/4" },
        "workload.payload": 100
    },
    {
        "sloppy": false, "versions": "vector", "coordinator": "node", "each_region": true,
        "workload.read_levels": { "local-quorum": "50%" },
        "workload.write_levels": { "local-quorum": "50%" },
        "workload.fail_after": "1s"
    },
    {
        "sloppy": false, "coordinator": "node", "driver": "python", "num_tokens": 4, "phi_threshold": 5.5,
        "workload.fail_after": "1s"
    },
]))]
pub struct Config {
    /// Number of replicas of each key, N; 1 to n.
    pub copies: u32,
    /// Number of responses that a read waits for, R; 1 to N.
    pub read_quorum: u32,
    /// Number of acknowledgements that a write waits for, W; 1 to N.
    pub write_quorum: u32,
    /// Who coordinates an operation: `client` or `node`. With nodes and counters as versions,
    /// regularity is not promised, as two nodes may give one write two versions.
    pub coordinator: CoordinatedBy,
    /// Sloppy quorum: whether other nodes stand in for replicas that do not answer (hinted handoff,
    /// Dynamo section 4.6).
    pub sloppy: bool,
    /// For which writes nodes keep hints: `too-few`, those that too few replicas acknowledged, if the
    /// quorum is sloppy, or `each-miss`, all that a replica has not acknowledged within two
    /// `retransmit`.
    pub hints: Hints,
    /// Time between two attempts to hand over hints; by default `retransmit`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-needs" = "sloppy or hints=each-miss"))]
    pub hint_replay: Option<Duration>,
    /// Maximum number of hints that a node hands over to another at a time; unlimited by default.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-needs" = "sloppy or hints=each-miss"))]
    pub hint_batch: Option<u32>,
    /// Time for which a node keeps a hint for another node; unlimited by default. After it only repair
    /// brings the other node up to date.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-needs" = "sloppy or hints=each-miss"))]
    pub hint_ttl: Option<Duration>,
    /// Maximum number of keys for which a node keeps hints.
    #[schemars(extend("x-needs" = "sloppy or hints=each-miss"))]
    pub hint_capacity: u32,
    /// How versions of a value are ordered.
    pub versions: Versions,
    /// When readers repair outdated replicas.
    pub read_repair: ReadRepair,
    /// Time between two comparisons of the data of a node with that of another; `0s` for never.
    pub anti_entropy: Duration,
    /// Time after which a client repeats its request to replicas that have not answered, and to
    /// other nodes too if the quorum is sloppy. Above zero.
    #[schemars(extend("x-round-trip" = "fits"))]
    pub retransmit: Duration,
    /// Property that is claimed beyond those that follow from the settings above; for negative
    /// controls.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub claim: Option<Claim>,
    /// Whether a local level must be reached in every region that has a copy, as with Cassandra's EACH_QUORUM.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "read_levels or write_levels"))]
    pub each_region: bool,
    /// Random tokens of each node, on a ring for each region. Default: consecutive nodes keep a key.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1536), extend("x-drawn" = false))]
    pub num_tokens: Option<u32>,
    /// The client library. With one, coordinators have deadlines and a failure detector, and report errors.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "coordinator=node and sloppy=false"))]
    pub driver: Option<Library>,
    /// Time after which a driver fails a request. Default: 2 s for Java, and 10 s for Python.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-above-zero" = "2s", "x-drawn" = false, "x-needs" = "driver=java or driver=python"))]
    pub request_timeout: Option<Duration>,
    /// Time after which a coordinator fails a write, and stores hints for it. Default: 2 s.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-above-zero" = "2s", "x-drawn" = false, "x-needs" = "driver=java or driver=python"))]
    pub write_timeout: Option<Duration>,
    /// Time after which a coordinator fails a read. Default: 5 s.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-above-zero" = "5s", "x-drawn" = false, "x-needs" = "driver=java or driver=python"))]
    pub read_timeout: Option<Duration>,
    /// Threshold of the failure detector: a node is down after 2.3 s of silence for each unit. Default: 8.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 5, max = 16), extend("x-drawn" = false, "x-needs" = "driver=java or driver=python"))]
    pub phi_threshold: Option<f64>,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            copies: 3,
            read_quorum: 2,
            write_quorum: 2,
            coordinator: CoordinatedBy::Client,
            sloppy: false,
            hints: Hints::TooFew,
            hint_replay: None,
            hint_batch: None,
            hint_ttl: None,
            hint_capacity: 1_000,
            versions: Versions::Vector,
            read_repair: ReadRepair::Async,
            anti_entropy: Duration::from_millis(500),
            retransmit: Duration::from_millis(100),
            claim: None,
            each_region: false,
            num_tokens: None,
            driver: None,
            request_timeout: None,
            write_timeout: None,
            read_timeout: None,
            phi_threshold: None,
        }
    }
}

impl Config {
    /// Time between two attempts to hand over hints.
    pub(super) fn hint_replay(&self) -> Duration {
        self.hint_replay.unwrap_or(self.retransmit)
    }

    /// Whether each read quorum meets each write quorum.
    const fn is_strict(&self) -> bool {
        !self.sloppy && self.read_quorum.saturating_add(self.write_quorum) > self.copies
    }

    /// Whether what was acknowledged stays somewhere until every home has it.
    const fn keeps_hints(&self) -> bool {
        !self.sloppy || self.hint_ttl.is_none()
    }

    /// Whether a read never finds an older value than an earlier read did, and all writes have one order. Otherwise, of
    /// two reads during one write, the second may find the older value.
    fn is_atomic(&self) -> bool {
        self.is_strict()
            && self.versions == Versions::Counter
            && self.coordinator == CoordinatedBy::Client
            && self.read_repair == ReadRepair::Sync
            && self.read_quorum.saturating_mul(2) > self.copies
    }

    /// What follows from the settings.
    fn promise(&self) -> Vec<&'static str> {
        let mut promise = vec![VALIDITY, TERMINATION];
        let has_one_version = match self.versions {
            Versions::Vector => true,
            Versions::WallClock | Versions::CoordinatorClock => false,
            Versions::Counter => self.coordinator == CoordinatedBy::Client,
        };
        if self.is_strict() && has_one_version {
            promise.push(REGULARITY);
        }
        if self.is_atomic() {
            promise.push(LINEARIZABILITY);
        }
        if self.anti_entropy > Duration::ZERO {
            promise.push(CONVERGENCE);
            if self.versions == Versions::Vector && self.keeps_hints() {
                promise.push(NO_LOST_UPDATE);
            }
        }
        promise
    }

    pub(super) fn contract(&self, _: Cluster) -> Contract {
        let mut promise = self.promise();
        let claimed = self.claim.map(Claim::property);
        promise.extend(claimed.filter(|claim| !promise.contains(claim)));
        let spare = self.copies.saturating_sub(self.read_quorum.max(self.write_quorum));
        // A node that stands in for others may be the only one with a write.
        let lasting = if self.sloppy { self.write_quorum.saturating_sub(1) } else { u32::MAX };
        let safety = Assumptions { faulty: lasting, ..Assumptions::CRASH_RECOVERY };
        Contract {
            promise: Promise(promise),
            safety,
            liveness: Assumptions { faulty: spare, ..safety },
        }
    }

    /// The contract where some requests have these consistency levels.
    pub(super) fn contract_with(&self, cluster: Cluster, levels: &[Level]) -> Contract {
        let mut contract = self.contract(cluster);
        if levels.is_empty() {
            return contract;
        }
        // A request with a level of its own may wait for fewer replicas than R or W.
        if self.claim != Some(Claim::Linearizability) {
            contract.promise.0.retain(|property| *property != LINEARIZABILITY);
        }
        // A counter tells the later of two writes only if a read quorum meets each write quorum.
        let orders_writes = match self.versions {
            Versions::Vector => true,
            Versions::WallClock | Versions::CoordinatorClock => false,
            Versions::Counter => self.promise().contains(&REGULARITY),
        };
        if orders_writes {
            contract.promise.0.push(LEVEL_REGULARITY);
        }
        // Of the copies of a region there may be one alone.
        let spare = |level: &Level| match level.is_local() {
            true => 0,
            false => self.copies.saturating_sub(level.size(self.copies)),
        };
        let fewest = levels.iter().map(spare).min().unwrap_or(u32::MAX);
        contract.liveness.faulty = contract.liveness.faulty.min(fewest);
        contract
    }

    /// The replicas that need a quorum; empty where the number of faulty nodes alone decides that.
    pub(super) fn quorum_groups(
        &self,
        view: &ClusterView<'_, QuorumStore>,
        levels: &[Level],
    ) -> Vec<QuorumGroup> {
        let (cluster, ring) = (view.cluster, view.load.ring.as_deref());
        let (local, global): (Vec<Level>, Vec<Level>) =
            levels.iter().partition(|level| level.is_local());
        let local = local.into_iter().max_by_key(|level| level.size(self.copies));
        // On a ring it matters which nodes are out, unless any other may stand in for them.
        let is_ring = self.copies < cluster.n && !self.sloppy;
        if local.is_none() && !is_ring {
            return Vec::new();
        }

        let mut groups = Vec::new();
        let mut regions: BTreeMap<&str, NodeSet> = BTreeMap::new();
        for (name, nodes) in view.regions {
            let name = if ring.is_some() { region_of(name) } else { name };
            regions.entry(name).or_default().extend(nodes.iter().copied());
        }
        let keys = match ring {
            _ if self.copies >= cluster.n => 1,
            Some(_) => view.given.iter().map(|it| it.key() + 1).max().unwrap_or(view.load.keys),
            // Keys that are `n` apart have the same replicas.
            None => cluster.n,
        };

        let spare = self.contract_with(cluster, &global).liveness.faulty;
        let mut seen = BTreeSet::new();
        for key in 0..keys {
            let replicas: NodeSet = homes_on(ring, cluster, self.copies, key).collect();
            if !seen.insert(Vec::from_iter(replicas.iter())) {
                continue;
            }
            let mut needed = self.copies.saturating_sub(spare);
            if let Some(level) = local {
                for (name, region) in &regions {
                    let quorum = level.quorum(&replicas, region);
                    groups.push(QuorumGroup::new(
                        format!("replicas for {name}"),
                        quorum.among,
                        quorum.size,
                    ));
                }
                if regions.is_empty() {
                    needed = needed.max(level.size(self.copies));
                }
            }
            let group = QuorumGroup::new("replicas of a key", replicas, needed);
            groups.push(if local.is_none() { group.as_refinement() } else { group });
        }
        groups
    }

    /// Why requests cannot have a consistency level.
    pub(super) fn level_error(&self, is_write: bool) -> Option<String> {
        if self.sloppy {
            return Some(
                "consistency levels need sloppy = false: they count replicas, and no nodes that \
                         stand in for them"
                    .to_owned(),
            );
        }
        let counts = is_write && self.versions == Versions::Counter;
        counts.then(|| {
            "with versions = \"counter\" writes have no consistency level: a version must be greater \
             than all in a read quorum; write versions = \"vector\" or \"wall-clock\"".to_owned()
        })
    }

    pub(super) fn config_errors(&self, cluster: Cluster) -> Vec<ConfigError> {
        let Self { copies, read_quorum, write_quorum, .. } = *self;
        let mut config_errors = Vec::new();
        let mut object = |key, reason, runnable| {
            config_errors.push(ConfigError { path: String::from(key), reason, runnable });
        };
        if !(1..=cluster.n).contains(&copies) {
            let n = cluster.n;
            object(
                "copies",
                format!("copies is {copies}, but must be between 1 and n = {n}"),
                false,
            );
        }
        for (key, size) in [("read_quorum", read_quorum), ("write_quorum", write_quorum)] {
            if !(1..=copies).contains(&size) {
                let reason =
                    format!("{key} is {size}, but must be between 1 and copies = {copies}");
                object(key, reason, false);
            }
        }
        if self.retransmit.is_zero() {
            let reason = "retransmit must be greater than 0, e.g. \"100ms\"".to_owned();
            object("retransmit", reason, false);
        }
        if self.hint_replay.is_some_and(|pause| pause.is_zero()) {
            let reason = "hint_replay must be greater than 0, e.g. \"10s\"".to_owned();
            object("hint_replay", reason, false);
        }
        if self.hint_batch == Some(0) {
            object("hint_batch", "hint_batch must be at least 1".to_owned(), false);
        }
        if let Some(claim) = self.claim.map(Claim::property)
            && !self.promise().contains(&claim)
        {
            let kind = if self.sloppy { "a sloppy quorum" } else { "this store" };
            let reason = format!(
                "{kind} with N = {copies}, R = {read_quorum}, W = {write_quorum} and {} \
                 versions does not promise {claim}: remove `claim`{}",
                match self.versions {
                    Versions::Vector => "vector",
                    Versions::WallClock => "wall-clock",
                    Versions::CoordinatorClock => "coordinator-clock",
                    Versions::Counter => "counter",
                },
                if claim == LINEARIZABILITY {
                    ", or use kind = \"abd\""
                } else if read_quorum + write_quorum <= copies {
                    ", or make R + W > N"
                } else {
                    ""
                }
            );
            object("claim", reason, true);
        }
        config_errors
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const CLUSTER: Cluster = Cluster { n: 5 };

    fn promises(config: &Config, property: &str) -> bool {
        config.contract(CLUSTER).promise.includes(property)
    }

    #[test]
    fn only_what_the_quorums_carry_is_promised() {
        let store = Config::default();
        let clock = Config { versions: Versions::WallClock, ..store.clone() };
        let partial = Config { read_quorum: 1, ..store.clone() };
        let sloppy = Config { sloppy: true, ..store.clone() };
        let forgetful = Config { hint_ttl: Some(Duration::from_secs(1)), ..sloppy.clone() };
        let of = |config: &Config| {
            assert!(!promises(config, LINEARIZABILITY), "{config:?}");
            assert!(promises(config, VALIDITY) && promises(config, CONVERGENCE), "{config:?}");
            [promises(config, REGULARITY), promises(config, NO_LOST_UPDATE)]
        };
        assert_eq!(of(&store), [true, true]);
        assert_eq!(of(&clock), [false, false]);
        assert_eq!(of(&partial), [false, true]);
        assert_eq!(of(&sloppy), [false, true]);
        assert_eq!(of(&forgetful), [false, false]);
        let counting = Config { versions: Versions::Counter, ..store.clone() };
        assert_eq!(of(&counting), [true, false]);
        assert_eq!(of(&Config { coordinator: CoordinatedBy::Node, ..counting }), [false, false]);
        let idle = Config { anti_entropy: Duration::ZERO, ..store };
        assert!(!promises(&idle, CONVERGENCE) && !promises(&idle, NO_LOST_UPDATE));
    }

    #[test]
    fn levels_are_judged_where_writes_have_an_order_and_take_more_nodes_to_answer() {
        let with = |config: &Config, levels: &[Level]| {
            let contract = config.contract_with(CLUSTER, levels);
            (contract.promise.includes(LEVEL_REGULARITY), contract.liveness.faulty)
        };
        let store = Config { read_quorum: 1, write_quorum: 1, ..Config::default() };
        assert_eq!(with(&store, &[]), (false, 2));
        assert_eq!(with(&store, &[Level::One]), (true, 2));
        assert_eq!(with(&store, &[Level::One, Level::Quorum]), (true, 1));
        assert_eq!(with(&store, &[Level::All]), (true, 0));
        assert_eq!(with(&store, &[Level::LocalOne]), (true, 0));
        let counting = Config { versions: Versions::Counter, ..store };
        assert_eq!(with(&counting, &[Level::All]), (false, 0));
        assert_eq!(
            [false, true].map(|is_write| counting.level_error(is_write).is_some()),
            [false, true]
        );
        let strict = Config { versions: Versions::Counter, ..Config::default() };
        assert_eq!(with(&strict, &[Level::One]), (true, 1));
        assert!(Config { sloppy: true, ..strict }.level_error(false).is_some());
    }

    #[test]
    fn a_sloppy_store_that_claims_linearizability_is_objected_to_and_runs_as_a_control() {
        let claim = Some(Claim::Linearizability);
        let sloppy = Config { sloppy: true, claim, ..Config::default() };
        let config_errors = sloppy.config_errors(CLUSTER);
        let [error] = &config_errors[..] else { panic!("{config_errors:?}") };
        assert_eq!((&*error.path, error.runnable), ("claim", true));
        assert!(error.reason.contains("does not promise linearizability"), "{error:?}");
        assert!(promises(&sloppy, LINEARIZABILITY));
    }

    #[test]
    fn quorums_larger_than_the_copies_are_objected_to() {
        let keys = |config: Config| {
            config.config_errors(CLUSTER).into_iter().map(|it| it.path).collect::<Vec<_>>()
        };
        assert_eq!(keys(Config::default()), [] as [&str; 0]);
        assert_eq!(keys(Config { copies: 6, ..Config::default() }), ["copies"]);
        assert_eq!(keys(Config { read_quorum: 4, ..Config::default() }), ["read_quorum"]);
        assert_eq!(keys(Config { write_quorum: 0, ..Config::default() }), ["write_quorum"]);
        assert_eq!(
            keys(Config { retransmit: Duration::ZERO, ..Config::default() }),
            ["retransmit"]
        );
    }
}
