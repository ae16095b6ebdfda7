//! The settings of primary-backup replication, and their errors.

use std::fmt;
use std::str::FromStr;

use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use sim_core::id::NodeId;
use sim_core::protocol::ConfigError;
use sim_core::schema;
use sim_core::time::{Duration, DurationRange};

use super::seating::Seating;
use crate::support::client_policy::{Asks, ClientPolicy};
use crate::support::config_errors::ConfigErrors;

/// The settings of replicas, controller and clients. The defaults lose no acknowledged write.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("x-features" = [
    { "acks": 1, "promote": "longest", "flush": "background", "read_from": "any" },
    { "acks": 2, "promote": "any", "flush": "never", "read_from": "primary" },
    { "give_up_after": "800ms", "lookup": "500ms" },
    { "max_in_sync": 2 },
    { "min_in_sync": 2 },
    { "managed_by": "replicas", "max_in_sync": 2, "voters": "beside-nodes", "lag": "5ms" },
    {
        "managed_by": "replicas", "give_up_after": "800ms", "failsafe": true, "replay_time": "600ms",
        "replay_timeout": "400ms", "client": "polling", "voters": "apart"
    },
    { "acks": 2, "promote": "quorum", "voters": ["n0", "n1", "n2"], "workload.payload": 100 },
]))]
#[non_exhaustive]
pub struct Config {
    /// Copies that a write needs before it is acknowledged, the primary's included: a number, or "in-sync". With 0, a
    /// client takes a write for done even if it gets no answer.
    #[schemars(extend("x-drawn" = false))]
    pub acks: Acks,
    /// Writes wait while fewer replicas are in sync, the primary included.
    #[schemars(range(min = 1), extend("x-drawn" = false))]
    pub min_in_sync: u32,
    /// Largest size of the in-sync set; further backups replicate asynchronously. Default: no limit.
    #[schemars(range(min = 1), extend("x-drawn" = false))]
    pub max_in_sync: Option<u32>,
    /// Time after which a backup that has not caught up is out of sync. The set is revised twice in this time.
    #[schemars(extend("x-above-zero" = "500ms", "x-paced" = true))]
    pub max_lag: Duration,
    /// Time between a replica's heartbeats to the controller.
    #[schemars(extend("x-above-zero" = "100ms", "x-paced" = true))]
    pub heartbeat: Duration,
    /// Silence after which the controller removes a replica, and replaces it if it is the primary.
    #[schemars(extend("x-above-zero" = "300ms", "x-round-trip" = true))]
    pub session: Duration,
    /// From when that silence counts.
    pub detection: Detection,
    /// Which replica may replace the primary.
    #[schemars(extend("x-drawn" = false))]
    pub promote: Promote,
    /// Time that a promotion takes.
    pub promotion: Duration,
    /// A primary steps down this long after it sent its last confirmed heartbeat, or "never".
    #[schemars(extend("x-drawn" = false))]
    pub give_up_after: Interval,
    /// When a replica syncs its log.
    #[schemars(extend("x-drawn" = false))]
    pub flush: Flush,
    /// Time between syncs in the background.
    #[schemars(extend("x-above-zero" = "1s", "x-needs" = "flush=background"))]
    pub flush_every: Duration,
    /// What becomes of a replica that restarts within its session.
    pub on_restart: OnRestart,
    /// Whether a replica that is stopped ends its session at once, so that a primary hands over.
    pub transfer: bool,
    /// Where reads are answered.
    #[schemars(extend("x-drawn" = false))]
    pub read_from: ReadFrom,
    /// Time between a client's lookups of the primary while its requests succeed, or "never".
    #[schemars(extend("x-drawn" = false))]
    pub lookup: Interval,
    /// Which nodes a client reaches in a partition, unless its whole region is on one side.
    #[schemars(extend("x-needs" = "fault=partition and no client_placement"))]
    pub clients_reach: ClientsReach,
    /// Time after which an unanswered heartbeat, append or lookup is repeated.
    #[schemars(extend("x-above-zero" = "100ms", "x-paced" = true))]
    pub retransmit: Duration,
    /// Number of the node that is the first primary.
    #[schemars(extend("x-drawn" = false))]
    pub first_leader: u32,
    /// Who carries out a failover. Default: the controller.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub managed_by: Option<Manager>,
    /// Where the voters of the controller stand: "apart", "beside-nodes", or a list of nodes and regions such as
    /// ["east:2", "n4"]. Default: beside the nodes if there are regions or monitors, and else apart.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub voters: Option<Seating>,
    /// Time in which the voters replace their leader; all sessions then start anew. Default: one to two sessions.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "voters"))]
    pub voter_election: Option<DurationRange>,
    /// Number of the node whose voter leads at first. Default: the seed chooses one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "voters"))]
    pub leading_voter: Option<u32>,
    /// Voters that must agree that the primary is down. A failover needs a majority in any case.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "voters"))]
    pub voter_quorum: Option<u32>,
    /// Nodes that keep no copy. The key `witness` sets it, and also keeps the clients away.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-drawn" = false))]
    pub without_data: Vec<NodeId>,
    /// Time for which the primary holds an entry before it leaves for an asynchronous backup; a crash loses it. Default
    /// under a fault: half the longest round trip, and at least 1 ms.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub lag: Option<Duration>,
    /// Bytes of other writes by which each asynchronous backup is behind. They count towards `max_promotion_lag`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "max_promotion_lag"))]
    pub lag_bytes: Option<u64>,
    /// Time after a restart for which a replica replays its log. It serves nobody, but a primary keeps its session.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "managed_by=replicas"))]
    pub replay_time: Option<Duration>,
    /// Time after which a primary that still replays its log gives up its session. Default: 300 s.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "replay_time"))]
    pub replay_timeout: Option<Duration>,
    /// Bytes by which a replica may be behind the primary's last heartbeat and still be promoted. Default: no limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub max_promotion_lag: Option<u64>,
    /// Priority of each node for a promotion, among equally good ones; 0 is never promoted. Default: 1.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-drawn" = false))]
    pub priority: Vec<u32>,
    /// Priority of each node for a place in an in-sync set of limited size; 0 never gets one. Default: 1.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-drawn" = false))]
    pub sync_priority: Vec<u32>,
    /// Nodes that are never synchronous backups.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-drawn" = false))]
    pub nosync: Vec<NodeId>,
    /// Whether backups fetch their entries, so that only one append is on its way to each. Otherwise the primary
    /// streams them.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schemars(extend("x-drawn" = false))]
    pub fetch: bool,
    /// Whether a replica goes on sending heartbeats while its disk is stalled.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schemars(extend("x-drawn" = false))]
    pub heartbeat_past_disk: bool,
    /// Whether each voter is a part of its node's process, so that a kill or a stop ends both.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "voters"))]
    pub combined_voters: bool,
    /// Whether a replica that leaves an in-sync set of fewer than `min_in_sync` may still be promoted, unless it
    /// restarts uncleanly. No write was acknowledged without it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "min_in_sync!=1"))]
    pub eligible_leaders: bool,
    /// The same as `give_up_after`, if the controller refuses connections. Default: that time.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "give_up_after!=never"))]
    pub give_up_refused: Option<Duration>,
    /// Whether a primary that has lost the controller stays for as long as all replicas answer it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "give_up_after!=never"))]
    pub failsafe: bool,
    /// Time for which a backup waits if it needs a full copy, as after a restart of the primary. Default: 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "managed_by=monitors"))]
    pub full_copy_delay: Option<Duration>,
    /// Time after which a monitor gives up a step of a failover. It waits twice as long before the next. Default: 180 s.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "managed_by=monitors"))]
    pub failover_timeout: Option<Duration>,
    /// Whether the first election among the monitors has no winner, since each votes for itself. Default: timing decides,
    /// and a limit on the longest outage is also tried with `true`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "managed_by=monitors"))]
    pub split_vote: Option<bool>,
    /// How a client finds the primary. Default: by polling.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub client: Option<ClientKind>,
    /// Time without an answer after which a client closes its connection. Default: `session`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "client=connected or client=scanning"))]
    pub request_timeout: Option<Duration>,
    /// The first and the longest time that a client waits for a new connection; it doubles with each that fails.
    /// Default: `request_timeout`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "client=connected or client=scanning"))]
    pub connect_timeout: Option<DurationRange>,
    /// The first and the longest pause of a client after a failure; it doubles too. Default: `retransmit`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "client=connected or client=scanning"))]
    pub client_backoff: Option<DurationRange>,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            acks: Acks::InSync,
            min_in_sync: 1,
            max_in_sync: None,
            max_lag: Duration::from_millis(500),
            heartbeat: Duration::from_millis(100),
            session: Duration::from_millis(300),
            detection: Detection::LastHeartbeat,
            promote: Promote::InSync,
            promotion: Duration::ZERO,
            give_up_after: Interval(None),
            flush: Flush::BeforeAck,
            flush_every: Duration::from_secs(1),
            on_restart: OnRestart::Resume,
            transfer: true,
            read_from: ReadFrom::Log,
            lookup: Interval(None),
            clients_reach: ClientsReach::BothSides,
            retransmit: Duration::from_millis(100),
            first_leader: 0,
            managed_by: None,
            voters: None,
            voter_election: None,
            leading_voter: None,
            voter_quorum: None,
            lag: None,
            lag_bytes: None,
            replay_time: None,
            replay_timeout: None,
            max_promotion_lag: None,
            without_data: Vec::new(),
            priority: Vec::new(),
            sync_priority: Vec::new(),
            nosync: Vec::new(),
            fetch: false,
            heartbeat_past_disk: false,
            combined_voters: false,
            eligible_leaders: false,
            give_up_refused: None,
            failsafe: false,
            full_copy_delay: None,
            failover_timeout: None,
            split_vote: None,
            client: None,
            request_timeout: None,
            connect_timeout: None,
            client_backoff: None,
        }
    }
}

/// Who carries out a failover.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Manager {
    /// The controller, which also removes silent backups from the in-sync set, as in Kafka.
    Controller,
    /// The replicas, through leases at the controller, as in Patroni. The primary chooses its standbys at each heartbeat.
    Replicas,
    /// Redis Sentinels, one for each voter. They keep no sessions and no in-sync set, so under settings that need either,
    /// the controller acts in their place.
    Monitors,
}

/// How a client finds the primary.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum ClientKind {
    /// Once a request is overdue, it asks the controller and the replicas until it is served.
    Polling,
    /// It keeps a connection to the primary. Each time that fails, it asks one replica, like Kafka's producer.
    Connected,
    /// The same, but before each connection it asks the monitors in turn, like redis-py, or else the nodes, like libpq.
    Scanning,
}

/// From when the silence of a replica counts.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Detection {
    /// From its last heartbeat, as with a lease.
    LastHeartbeat,
    /// From the first heartbeat that it missed, or from a refused connection, as with pings.
    MissedHeartbeat,
}

/// Which replica may replace the primary.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Promote {
    /// The first of the in-sync set.
    InSync,
    /// The same, or else the first that is up: an unclean election.
    Any,
    /// The one with the latest log among those that are up.
    Longest,
    /// None: writes wait for the primary.
    Never,
    /// The one with the latest log, once so many of the in-sync set have reported that one has each write.
    Quorum,
}

/// When a replica syncs its log.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Flush {
    /// Before it passes an entry on or acknowledges it.
    BeforeAck,
    /// Periodically: a crash loses what came since, and a kill loses nothing.
    Background,
    /// Only when it is stopped: the data is in memory.
    Never,
    /// As before-ack, but a backup acknowledges an entry as soon as it has received it.
    PrimaryFirst,
}

/// What becomes of a replica that restarts within its session.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum OnRestart {
    /// It keeps its role, with whatever data it still has.
    Resume,
    /// It waits for the end of that session, and joins as a backup.
    Rejoin,
}

/// Where reads are answered.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum ReadFrom {
    /// Through the log, like writes.
    Log,
    /// From the state of the primary, which may have been replaced.
    Primary,
    /// From the state of the nearest replica.
    Any,
}

/// Which nodes a client reaches in a partition.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum ClientsReach {
    /// All, so that it can go on writing to a replaced primary.
    BothSides,
    /// Those of the larger side.
    LargerSide,
}

/// The copies that a write needs.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Acks {
    /// Those of the whole in-sync set.
    InSync,
    /// That of the primary, and any others up to this number.
    Copies(u32),
}

impl Serialize for Acks {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::InSync => serializer.serialize_str("in-sync"),
            Self::Copies(count) => serializer.serialize_u32(*count),
        }
    }
}

impl<'de> Deserialize<'de> for Acks {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        #[derive(Deserialize)]
        #[serde(untagged)]
        enum Written {
            Count(u32),
            Word(String),
        }
        match Written::deserialize(deserializer) {
            Ok(Written::Count(count)) => Ok(Self::Copies(count)),
            Ok(Written::Word(word)) if word == "in-sync" || word == "all" => Ok(Self::InSync),
            _ => Err(de::Error::custom("write a number of copies, or \"in-sync\"")),
        }
    }
}

sim_core::notation!(Acks, |_generator| {
    let count = schema::json_schema!({ "type": "integer", "minimum": 0 });
    let word = schema::json_schema!({ "type": "string", "enum": ["in-sync", "all"] });
    schema::either("Number of copies, or in-sync.", &[count, word])
});

/// A time above zero, or `None` for "never".
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Interval(pub Option<Duration>);

impl FromStr for Interval {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text.parse::<Duration>() {
            _ if text == "never" => Ok(Self(None)),
            Ok(Duration::ZERO) => Err("write a time above 0, or \"never\"".to_owned()),
            Ok(time) => Ok(Self(Some(time))),
            Err(error) => Err(format!("{error}; or \"never\"")),
        }
    }
}

impl fmt::Display for Interval {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            None => f.write_str("never"),
            Some(time) => time.fmt(f),
        }
    }
}

sim_core::text_notation!(
    Interval,
    "a time such as \"10s\", or \"never\"",
    "Time, or never.",
    r"^(never|[0-9]+(\.[0-9]+)? *(ns|us|µs|ms|s|m|h|d))$",
    &["10s", "never"]
);

impl Config {
    pub(super) const fn first_primary(&self) -> NodeId {
        NodeId(self.first_leader)
    }

    pub(super) fn manager(&self) -> Manager {
        self.managed_by.unwrap_or(Manager::Controller)
    }

    /// Whether the voters are Sentinels; see [`Manager::Monitors`].
    pub fn has_sentinels(&self) -> bool {
        let needs_set = self.acks == Acks::InSync || self.promote != Promote::Longest;
        let needs_sessions = self.give_up_after.0.is_some() || self.on_restart == OnRestart::Rejoin;
        self.manager() == Manager::Monitors && !needs_set && !needs_sessions
    }

    pub(super) fn failover_timeout(&self) -> Duration {
        self.failover_timeout.unwrap_or(Duration::from_secs(180))
    }

    /// Only replicas that manage themselves run before their data is ready.
    pub(super) fn replay_time(&self) -> Duration {
        self.replay_time.filter(|_| self.manager() == Manager::Replicas).unwrap_or_default()
    }

    /// The bytes by which a backup is behind that lacks so many entries of these bytes each.
    pub(super) fn bytes_behind(&self, entries: usize, each: u64) -> u64 {
        let is_asynchronous = matches!(self.acks, Acks::Copies(..=1));
        (entries as u64 * each)
            .saturating_add(self.lag_bytes.filter(|_| is_asynchronous).unwrap_or(0))
    }

    /// The times of a connected client; `None` for one that polls.
    pub(super) fn client_policy(&self) -> Option<ClientPolicy> {
        let request_timeout = self.request_timeout.unwrap_or(self.session);
        let (asks, jitter_percent) = match self.client? {
            ClientKind::Polling => return None,
            // `ExponentialBackoff` of Kafka's clients.
            ClientKind::Connected => (Asks::Any, 20),
            ClientKind::Scanning => (Asks::InTurn, 0),
        };
        Some(ClientPolicy {
            asks,
            jitter_percent,
            repeats_after_reset: true,
            request_timeout,
            connect_timeout: self
                .connect_timeout
                .unwrap_or(DurationRange::exactly(request_timeout)),
            backoff: self.client_backoff.unwrap_or(DurationRange::exactly(self.retransmit)),
        })
    }

    /// Whether every replica that may become the primary has each acknowledged write on its disk.
    pub(super) fn is_durable(&self) -> bool {
        let has_all = self.promote == Promote::Never
            || (self.acks, self.promote) == (Acks::InSync, Promote::InSync);
        has_all && self.flush == Flush::BeforeAck
    }

    /// The fewest replicas with which a write succeeds.
    pub(super) fn copies_needed(&self) -> u32 {
        match self.acks {
            Acks::InSync => self.min_in_sync,
            // The quorum shrinks with the in-sync set.
            Acks::Copies(_) if self.promote == Promote::Quorum => self.min_in_sync,
            Acks::Copies(count) => self.min_in_sync.max(count),
        }
    }

    pub(super) fn errors(&self, replicas: u32) -> Vec<ConfigError> {
        let mut errors = ConfigErrors::default();
        if replicas == 0 {
            errors.refuse("nodes", "nodes must be at least 1");
            return errors.0;
        }
        let needed = self.copies_needed();
        if needed > replicas {
            let key = if needed == self.min_in_sync { "min_in_sync" } else { "acks" };
            errors.refuse(key, format!("a write needs {needed} copies, but nodes is {replicas}: raise that, or lower {key}"));
        }
        if self.max_in_sync.is_some_and(|most| most < self.min_in_sync) {
            errors.refuse(
                "max_in_sync",
                format!("max_in_sync must be at least min_in_sync, {}", self.min_in_sync),
            );
        }
        errors.need_within("first_leader", 0..=replicas - 1, self.first_leader);
        self.check_seating(replicas, &mut errors);
        errors.need_time("failover_timeout", self.failover_timeout(), "180s");
        if let Some(policy) = self.client_policy() {
            errors.need_time("request_timeout", policy.request_timeout, "30s");
            errors.need_time("connect_timeout", policy.connect_timeout.min, "10s..30s");
            errors.need_time("client_backoff", policy.backoff.min, "100ms..1s");
        }
        let session = (self.detection == Detection::LastHeartbeat).then_some(self.session);
        let limits = [
            ("session", session),
            ("give_up_after", self.give_up_after.0),
            ("give_up_refused", self.give_up_refused),
        ];
        for (key, time) in limits {
            if let Some(time) = time.filter(|time| !time.is_zero() && *time <= self.heartbeat) {
                let heartbeat = self.heartbeat;
                errors.refuse(
                    key,
                    format!("{key} is {time}, but must be above the heartbeat of {heartbeat}"),
                );
            }
        }
        errors.0
    }
}
