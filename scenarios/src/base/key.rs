//! The keys of a scenario that the code names, each with its type. A wrong name does not compile.
//!
//! A key of a section gets its schema from the field that reads it, and a test compares the two. A key at the top of a file
//! gets its schema from its type and its comment here, unless it has no comment: then `load::schema` writes it.

use std::fmt;
use std::marker::PhantomData;

use schemars::{Schema, SchemaGenerator};
use serde::de::DeserializeOwned;
use serde_json::Value as Json;
use sim_core::adversary::AdversarySpec;
use sim_core::rng::Ratio;
use sim_core::setup::{ClockSpec, CostSpec, DiskSpec, Gst, Limits, NetworkSpec, Recovery};
use sim_core::simulation::Simulation;
use sim_core::time::Duration;

/// The path of a setting whose value is a `T`. A key that takes several forms is one of `Json`.
pub(crate) struct Key<T> {
    pub(crate) path: &'static str,
    value: PhantomData<T>,
}

impl<T: DeserializeOwned> Key<T> {
    /// The value of a key of `[protocol]` in the runs of a simulation. It costs less than all settings of a point do.
    pub(crate) fn in_protocol(&self, simulation: &dyn Simulation) -> Option<T> {
        let name = self.path.strip_prefix("protocol.").expect("it is a key of the protocol");
        let value = protocol_of(simulation).get_mut(name)?.take();
        T::deserialize(Some(value).filter(|value| !value.is_null())?).ok()
    }

    /// Its value in resolved settings; `None` if they lack it.
    pub(crate) fn of(&self, settings: &Json) -> Option<T> {
        T::deserialize(Some(self.at(settings)).filter(|value| !value.is_null())?).ok()
    }

    /// The same as it is stored, or null.
    pub(crate) fn at<'a>(&self, settings: &'a Json) -> &'a Json {
        self.path.split('.').fold(settings, |table, name| &table[name])
    }

    /// The word of a command line that gives it a value, such as `workload.until=5s`.
    pub(crate) fn word(&self, value: impl fmt::Display) -> String {
        format!("{}={value}", self.path)
    }

    pub(crate) fn slot<'a>(&self, settings: &'a mut Json) -> &'a mut Json {
        slot(settings, self.path)
    }
}

/// The keys of a protocol as a tree. Only the loader and the rules of real systems work on that.
pub(crate) fn protocol_of(simulation: &dyn Simulation) -> Json {
    serde_json::to_value(simulation.config()).expect("settings can be written")
}

/// The place of a path, which is made if it is missing.
pub(crate) fn slot<'a>(settings: &'a mut Json, path: &str) -> &'a mut Json {
    path.split('.').fold(settings, |table, name| &mut table[name])
}

/// The last part of a path, by which people know a key.
pub(crate) fn name(path: &str) -> &str {
    path.rsplit_once('.').map_or(path, |(_, name)| name)
}

/// A group of keys that a command honours or ignores as a whole.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Topic {
    /// The protocol, its load and its disks. Every command honours these.
    System,
    Timing,
    Faults,
    Seeds,
    Axes,
    Expectations,
    Curve,
    Sentences,
    Yearly,
    Charts,
    Sides,
}

pub(crate) struct Declared {
    pub(crate) path: &'static str,
    pub(crate) description: &'static str,
    /// That of its type.
    pub(crate) schema: fn(&mut SchemaGenerator) -> Schema,
    pub(crate) topic: Topic,
}

/// The keys at the top of a file, without the tables of systems.
pub(crate) fn of_files() -> impl Iterator<Item = &'static str> {
    ALL.iter().map(|key| key.path).filter(|path| !path.contains('.'))
}

macro_rules! keys {
    ($($(#[doc = $description:literal])? $name:ident = $path:literal: $type:ty $(, $topic:ident)?;)*) => {
        $(pub(crate) const $name: Key<$type> = Key { path: $path, value: PhantomData };)*

        pub(crate) const ALL: &[Declared] = &[$(Declared {
            path: $name.path,
            description: concat!($($description)?),
            schema: SchemaGenerator::subschema_for::<$type>,
            topic: [$(Topic::$topic,)? Topic::System][0],
        }),*];
    };
}

keys! {
    ADAPT = "adapt": Vec<Json>, System;
    /// Byzantine adversary.
    ADVERSARY = "adversary": AdversarySpec, System;
    /// Allows settings for which the protocol does not guarantee safety.
    ALLOW_UNSAFE = "allow_unsafe": bool, System;
    ANSWER = "answer": Json, Sentences;
    APPEND = "append": Json, System;
    BUDGET = "budget": Json, Faults;
    CHART = "chart": Vec<Json>, Charts;
    /// Properties that are checked whether the protocol guarantees them or not; those of which something is expected always are. The audits survives_restart and justified_steps run only if they are named.
    CHECK = "check": Vec<String>, System;
    /// Clocks of the nodes.
    CLOCK = "clock": ClockSpec, Timing;
    /// Protocols and systems that run side by side. A key or flag that only some have applies to those, and logs and stores get one load.
    COMPARED = "compared": Vec<String>, System;
    /// Processing cost of messages.
    COST = "cost": CostSpec, Timing;
    CURVE = "curve": Json, Curve;
    /// With 7, missing keys have the defaults that a file in the long form had up to 0.1.9. New files do not need it.
    DEFAULTS = "defaults": u64, System;
    /// Maximum delay of a message that is sent after GST.
    DELTA = "delta": Duration, System;
    /// Disks of the nodes.
    DISK = "disk": DiskSpec, System;
    /// With false, a built-in use case loses its title, expectations and duration, and is fitted to the team.
    EXAMPLE = "example": bool, System;
    EXPECT = "expect": Json, Expectations;
    /// With false, inherited expectations that runs fail are dropped.
    EXPECT_FAILURE = "expect_failure": bool, System;
    /// Scenario that this one extends; it provides the settings missing here.
    EXTENDS = "extends": String, System;
    FAULT = "fault": Json, Faults;
    FOUND = "found": Json, System;
    /// Global stabilisation time: faults end.
    GST = "gst": Gst, System;
    /// Latest end of a run.
    HORIZON = "horizon": Duration, Timing;
    /// Says that the first expectation is known to fail. The scenario reports this, and fails when it is gone.
    KNOWN = "known": String, Expectations;
    /// Limits on the size of a run.
    LIMITS = "limits": Limits, System;
    /// Longest time for which a run is watched after its measurements; 1s by default.
    LINGER = "linger": Duration, Timing;
    /// Liveness timeout after GST.
    LIVENESS_TIMEOUT = "liveness_timeout": Duration, System;
    MATRIX = "matrix": Json, System;
    MECHANISM = "mechanism": Json, System;
    /// Name; the name of the file by default.
    NAME = "name": String, System;
    /// Network links.
    NETWORK = "network": NetworkSpec, Timing;
    /// Order of events that a run follows instead of the clock, as `synod explore` writes it.
    ORDER = "order": Vec<String>, System;
    PER_YEAR = "per_year": Json, Yearly;
    PROFILE = "profile": Json, System;
    PROTOCOL = "protocol": Json, System;
    /// Which nodes are up after GST.
    RECOVERY = "recovery": Recovery, System;
    SERVER_FILE = "server_file": Json, System;
    /// Marks the settings of a run that Synod has made. Nothing is derived or assumed for a key that they lack.
    STORED = "stored": bool, System;
    SWEEP = "sweep": Json, System;
    TEAM = "team": Json, System;
    TEMPLATE = "template": Json, System;
    TIMING = "timing": Json, System;
    /// Title of the scenario, in one line.
    TITLE = "title": String, System;
    WORKLOAD = "workload": Json, System;

    AGAINST = "adversary.against": Json;
    MESSAGES = "adversary.messages": Vec<Json>;
    STRATEGY = "adversary.strategy": String;

    RECEIVE = "cost.receive": Duration;
    REQUEST = "cost.request": Duration;

    KINDS = "disk.kinds": Json;
    SYNC = "disk.sync": Json;

    EVENTS = "limits.events": u64;

    MECHANISM_COMPETENCE = "mechanism.competence": Ratio;
    MECHANISM_OPINION = "mechanism.opinion": String;
    REQUIRES = "mechanism.requires": Vec<Json>;

    CHECKSUMS = "network.checksums": bool;
    FIFO = "network.fifo": bool;
    LATENCY = "network.latency": Json;
    LAYOUT = "network.layout": Json;
    LOSS = "network.loss": Ratio;
    REGIONS = "network.regions": Json;
    ROUND_TRIP = "network.round_trip": Json;
    WITNESS = "network.witness": Json;
    ZONES = "network.zones": Json;

    ACKS = "protocol.acks": Json;
    ANTI_ENTROPY = "protocol.anti_entropy": Duration;
    ATTACK = "protocol.attack": String;
    AVAILABILITY = "protocol.availability": String;
    BATCH = "protocol.batch": u64;
    CLIENT_COUNT = "protocol.client.count": u64;
    CLIENTS_REACH = "protocol.clients_reach": String;
    COLLECTOR = "protocol.collector": u64;
    COMMAND = "protocol.command": Json;
    COPIES = "protocol.copies": u64;
    DEADLINE = "protocol.deadline": Duration;
    EAGER = "protocol.eager": bool;
    EMPTY_BLOCKS = "protocol.empty_blocks": Json;
    ELECTION_TIMEOUT = "protocol.election_timeout": String;
    FILES = "protocol.files": Json;
    FIRST_LEADER = "protocol.first_leader": Json;
    FLUSH = "protocol.flush": String;
    FLUSH_EVERY = "protocol.flush_every": Duration;
    FOLDER = "protocol.folder": String;
    HEARTBEAT = "protocol.heartbeat": Duration;
    INHERIT_ENVIRONMENT = "protocol.inherit_environment": bool;
    INTERVAL = "protocol.interval": Duration;
    ISOLATION = "protocol.isolation": String;
    JOB = "protocol.job": Json;
    KILL_PROCESS = "protocol.kill_process": String;
    KIND = "protocol.kind": Json;
    LABEL = "protocol.label": String;
    LAG = "protocol.lag": Duration;
    LAG_BYTES = "protocol.lag_bytes": u64;
    LEADER_VIEWS = "protocol.leader_views": u64;
    LEADING_VOTER = "protocol.leading_voter": u64;
    LIKE = "protocol.like": Json;
    LOCK = "protocol.lock": bool;
    ROUTING = "protocol.routing": Json;
    STALLS = "protocol.stalls": Json;
    LOSES_ALL = "protocol.loses_all": bool;
    MANAGED_BY = "protocol.managed_by": String;
    MAX_IN_SYNC = "protocol.max_in_sync": u64;
    MAX_LAG = "protocol.max_lag": Duration;
    MEMPOOL = "protocol.mempool": String;
    PROTOCOL_MEMBERS = "protocol.members": u64;
    MIN_IN_SYNC = "protocol.min_in_sync": u64;
    MUTANT = "protocol.mutant": Json;
    NODES = "protocol.nodes": u64;
    ON_RESTART = "protocol.on_restart": String;
    PERIOD = "protocol.period": Duration;
    PROBLEM = "protocol.problem": String;
    PROMOTION = "protocol.promotion": Duration;
    QUORUM = "protocol.quorum": Json;
    READ_QUORUM = "protocol.read_quorum": u64;
    REPLAY_TIME = "protocol.replay_time": Duration;
    RESOLVED_FROM = "protocol.resolved_from": Json;
    RETRANSMIT = "protocol.retransmit": Json;
    RULE = "protocol.rule": String;
    SESSION = "protocol.session": Duration;
    START_UP = "protocol.start_up": Duration;
    SUBMIT = "protocol.submit": String;
    TAKES = "protocol.takes": Json;
    TEARING = "protocol.tearing": String;
    TIE = "protocol.tie": String;
    TIES_TO = "protocol.ties_to": Vec<Json>;
    TIME = "protocol.time": String;
    TIMEOUT_FACTOR = "protocol.timeout_factor": Json;
    TOPOLOGY = "protocol.topology": Json;
    TYPE = "protocol.type": String;
    VARS = "protocol.vars": Json;
    VERSIONS = "protocol.versions": String;
    VIEW_CHANGE_TIMEOUT = "protocol.view_change_timeout": Duration;
    VOTER_QUORUM = "protocol.voter_quorum": u64;
    PROTOCOL_VOTERS = "protocol.voters": Json;
    VOTERS_VETO = "protocol.voters.veto": Vec<Json>;
    VOTERS_WEIGHTS = "protocol.voters.weights": Vec<Json>;
    VOTING_POWER = "protocol.voting_power": Vec<Json>;
    WIRE = "protocol.wire": String;
    WITHOUT_DATA = "protocol.without_data": Vec<Json>;
    WRITE_QUORUM = "protocol.write_quorum": u64;

    RACKS = "server_file.racks": bool;
    SERVER_FILE_VOTERS = "server_file.voters": u64;

    DRAW = "sweep.draw": u64, Axes;
    EXCLUDE = "sweep.exclude": Vec<Json>, Axes;
    ONLY = "sweep.only": Json;
    OVER = "sweep.over": Json, Axes;
    POINT = "sweep.point": Vec<Json>;
    SEEDS = "sweep.seeds": String, Seeds;
    SIDES = "sweep.sides": String, Sides;

    ALWAYS = "workload.always": Json;
    ANSWERS = "workload.answers": Json;
    ASK = "workload.ask": Vec<Json>;
    ASK_NEXT_AFTER = "workload.ask_next_after": Duration;
    BAD_CHANGES = "workload.bad_changes": Ratio;
    BALLOTS = "workload.ballots": Json;
    CALL_BACKOFF = "workload.call_backoff": Duration;
    CALL_ERRORS = "workload.call_errors": Vec<Json>;
    CALL_HANGS = "workload.call_hangs": Vec<Json>;
    CALL_JITTER = "workload.call_jitter": bool;
    CALL_RETRIES = "workload.call_retries": u64;
    CALL_TIMEOUT = "workload.call_timeout": Duration;
    CASCADE = "workload.cascade": Vec<Json>;
    CLIENT_BATCH = "workload.client_batch": u64;
    CLIENT_PLACEMENT = "workload.client_placement": Json;
    CLIENTS = "workload.clients": u64;
    CLIENTS_AT = "workload.clients_at": String;
    CONDUCT = "workload.conduct": Vec<Json>;
    DEFAULT = "workload.default": String;
    DEVIANTS = "workload.deviants": Json;
    DOWN_AT = "workload.down_at": Duration;
    DOWN_FOR = "workload.down_for": Duration;
    GRADES = "workload.grades": Json;
    IMPARTIAL = "workload.impartial": bool;
    KEYS = "workload.keys": u64;
    KILOBYTE_COST = "workload.kilobyte_cost": Duration;
    WORKLOAD_MEMBERS = "workload.members": Vec<Json>;
    MISLEADING = "workload.misleading": Vec<Json>;
    OBEYS_RETRY_AFTER = "workload.obeys_retry_after": bool;
    OPERATIONS = "workload.operations": Json;
    OPINIONS = "workload.opinions": Vec<Json>;
    OPTIONS = "workload.options": Vec<String>;
    OUTCOMES = "workload.outcomes": Vec<Json>;
    PANEL = "workload.panel": Vec<Json>;
    PASSING = "workload.passing": String;
    PAYLOAD = "workload.payload": Json;
    PIE = "workload.pie": u64;
    PRICE = "workload.price": Json;
    PROVIDER = "workload.provider": Vec<Json>;
    PROVIDER_DOWN = "workload.provider_down": String;
    RATE = "workload.rate": String;
    READ_LEVELS = "workload.read_levels": Json;
    READS = "workload.reads": Ratio;
    COMPARE_AND_SETS = "workload.compare_and_sets": Ratio;
    ALL_SERVE = "protocol.all_serve": bool;
    REMOVES = "workload.removes": Ratio;
    REQUESTS = "workload.requests": u64;
    RETRY = "workload.retry": String;
    SEND_COST = "workload.send_cost": Duration;
    START = "workload.start": Duration;
    STEP = "workload.step": String;
    TCP = "workload.tcp": bool;
    THINK = "workload.think": Duration;
    THINKING = "workload.thinking": Json;
    TIMEOUT = "workload.timeout": Duration;
    TOKENS = "workload.tokens": Json;
    TRUTH = "workload.truth": Json;
    TRUTH_COMPETENCE = "workload.truth.competence": Vec<Json>;
    TRUTH_CORRELATION = "workload.truth.correlation": Ratio;
    UNTIL = "workload.until": Duration;
    VALUES = "workload.values": Vec<Json>;
    WARM_UP = "workload.warm_up": Duration;
    WORTH = "workload.worth": Vec<Json>;
    WRITERS = "workload.writers": u64;
}
