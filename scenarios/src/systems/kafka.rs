//! What is known of one partition of Kafka.

mod wrappers;
mod reader;

use serde_json::{Value as Json, json};
use sim_core::fault::{Exit, FaultKind as Kind};
use sim_core::settings::{Settings, Value};
use sim_core::time::{Duration, DurationRange};

use super::case::Circumstance::{
    Always, Both, Faults, Not, OfLeader, Own, Reads, Restarts, Set, Silence,
};
use super::deployment::MOST_IN_REVIEW;
use super::difference::Bound::{By, Computed, Unknown};
use super::difference::Figure::{Latency, Loss, Outage, Recovery};
use super::difference::{
    Difference, HIDDEN, LOSES_THE_LAG, differs, key, minor, unknown, unknown_count, unknown_time,
};
use super::flag::Form::{Count, Large, Millis, MillisOrNever, Switch, Word};
use super::flag::{Flag, Given, JAVA_NEVER, count, flag, missing, time};
use super::reading::{GIVEN_VOTERS, NODES};
use super::rules::{Breaches, Meaning, Remark, Sources};
use super::runs::Runs;
use super::server_file::Seats;
use super::trials::{Trials, is_loss};
use super::{OF_DEPLOYMENTS, System};
use crate::base::document::{at_mut, items};
use crate::base::key;

pub(super) const SYSTEM: System = System {
    name: "kafka",
    title: "Kafka",
    versions: "Kafka 4 with its Java producer",
    has_shards: true,
    client: "Java producer",
    client_kind: "connected",
    flags: FLAGS,
    differences: DIFFERENCES,
    checked: "max_in_sync promotion managed_by max_promotion_lag give_up_refused failsafe full_copy_delay failover_timeout replay_timeout",
    not_applicable: OF_DEPLOYMENTS,
    bounds: Some(bounds),
    adjust: cap_copies,
    trials: Some(TRIALS),
    reader: Some(reader::read),
    ..System::PLAIN
};

const TRIALS: Trials = Trials {
    words: "Kafka 4.4.0 and its Java producer on one machine, without fsync: 3 brokers; crash, kill, stop, pause, \
            partition, stalled disk",
    nodes: &[3],
    covers: |fault| {
        is_loss(fault)
            || fault.exit() == Exit::Stop
            || [Kind::Pause, Kind::Partition, Kind::DiskStall].contains(&fault.kind())
    },
};

const DIFFERENCES: &[Difference] = &[
LOSES_THE_LAG,
differs("the high watermark", Both(&Not(&Set("acks","in-sync")), &Reads), "shows consumers only what all in-sync replicas have, and nothing new below min.insync.replicas"),
differs("producers that do not wait", Set("acks","0"), "producers do not wait at all with acks=0; the latency here is that of acks=1").worse(&[(Loss, Unknown)]).better(&[(Latency, Unknown)]),
differs("the producer's timeouts", Both(&OfLeader(&Silence), &Own(lacks_producer)), "producers wait 30 s for a silent leader (request.timeout.ms); with client=polling or acks=0, the model's \
         client does not").worse(&[(Outage, By(30_000.0))]),
// `leastLoadedNode` prefers an open connection.
differs("connections to further brokers", Both(&OfLeader(&Silence), &Own(silences_several)), "producers may ask a second silent broker over an old connection, and wait another request timeout").worse(&[(Outage, Computed(|runs, it| it + runs.millis("request_timeout")))]),
differs("batches of the producer", Not(&Faults), "producers hold a write back for up to 5 ms (linger.ms)").worse(&[(Latency, By(5.0))]),
differs("brokers without racks", Own(can_lose_unplaced_copies), "may keep several copies in the site that fails; synod review tries that").worse(&[(Recovery, Unknown), (Loss, Unknown)]),
unknown_count(NODES),
unknown_count(GIVEN_VOTERS),
unknown_count("replication.factor"),
unknown_count("min.insync.replicas"),
unknown("unclean.leader.election.enable").worse(&[(Loss, Unknown)]),
unknown_time("broker.session.timeout.ms"),
unknown_time("replica.lag.time.max.ms"),
minor("producers fail a write after 120 s (delivery.timeout.ms); here they never give up"),
minor("has many partitions, and returns them to their preferred leaders"),
// A tick is 3 s by default, and an election took 10.7 s.
key("zookeeper.connect", Faults, "ends a session only at a tick of ZooKeeper, whose own election takes longer").worse(&[(Recovery, By(14_000.0))]),
key("controller.quorum.election.timeout.ms>1000 controller.quorum.election.backoff.max.ms>1000 \
         controller.quorum.request.timeout.ms>2000 replica.fetch.backoff.ms>1000 replica.socket.timeout.ms>30000 \
         controller.socket.timeout.ms>30000", Faults, "servers wait longer during a failover").worse(&[(Recovery, Unknown)]),
key("reconnect.backoff.ms>100 reconnect.backoff.max.ms>1000", Faults, "clients wait longer between their attempts").worse(&[(Outage, Unknown)]),
key("transactional.id", Faults, "producers also need their transaction coordinator").worse(&[(Outage, Unknown)]),
key("linger.ms>5 replica.fetch.min.bytes>1", Always, "holds a write back until it has a batch").worse(&[(Latency, Unknown)]),
key("ephemeral", Restarts, "loses its data with its pod; the fault `wipe` models that").worse(&[(Loss, Unknown)]),
HIDDEN,
];

/// With `acks=0`, the model's client notices a lost leader sooner than a real one.
fn lacks_producer(runs: &Runs<'_>) -> bool {
    runs.protocol["client"] != "connected" || runs.protocol["acks"] == 0
}

/// Whether a site fails, and the runs have only some of the brokers among which Kafka chooses without regard to sites.
fn can_lose_unplaced_copies(runs: &Runs<'_>) -> bool {
    let (file, nodes) = (runs.file, runs.simulation.setup().nodes);
    let apart = file.voters.filter(|_| file.seats == Seats::OwnMachines).unwrap_or(0);
    let lacks_brokers = file.machines.is_some_and(|brokers| {
        brokers as usize > runs.copies().len() && brokers.min(MOST_IN_REVIEW) + apart > nodes
    });
    lacks_brokers && !file.racks && (runs.hits_a_site() || runs.is_of_zone)
}

/// The producer can then learn of a successor only from some of the other brokers.
fn silences_several(runs: &Runs<'_>) -> bool {
    let brokers = runs.copies();
    let silent = runs.hit(&runs.only(|spec| spec.fault.exit() == Exit::Silent).faults);
    !lacks_producer(runs) && (2..brokers.len()).contains(&silent.among(&brokers))
}

const FLAGS: &[Flag] = &[
    flag("replication.factor default.replication.factor replication-factor", Count, "", "nodes"),
    flag("acks", Word(&["all", "-1", "1", "0"]), "all", "acks").by(|it, _| {
        let copies = it.as_str().and_then(|text| text.parse::<u32>().ok());
        Ok(json!({ "acks": copies.map_or(json!("in-sync"), Into::into) }))
    }),
    // It refuses only writes that wait for the set.
    flag("min.insync.replicas", Count, "1", "min_in_sync").by(|it, all| {
        let waits = !matches!(all.get("acks").as_str(), Some("0" | "1"));
        Ok(json!({ "min_in_sync": if waits { count(it) } else { 1 } }))
    }),
    // A follower's last fetch is up to 500 ms old.
    flag("controller.quorum.fetch.timeout.ms", Millis, "2000", "voter_election").by(|it, _| {
        let min = time(it).saturating_sub(Duration::from_millis(500));
        Ok(json!({ "voter_election": DurationRange { min, max: time(it) } }))
    }),
    flag("replica.lag.time.max.ms", MillisOrNever, "30000", "max_lag"),
    flag("broker.heartbeat.interval.ms", Millis, "2000", "heartbeat"),
    flag("broker.session.timeout.ms", Millis, "9000", "session"),
    flag("unclean.leader.election.enable", Switch, "false", "promote")
        .by(|it, _| Ok(json!({ "promote": if it == true { "any" } else { "in-sync" } }))),
    // Where Kafka never syncs, the operating system still writes its pages back. A larger count bounds no time.
    flag("flush.messages log.flush.interval.messages", Large, JAVA_NEVER, "flush")
        .by(|it, _| Ok(if it == 1 { json!({ "flush": "before-ack" }) } else { json!({}) })),
    flag("flush.ms log.flush.interval.ms", MillisOrNever, JAVA_NEVER, "flush_every").by(|it, _| {
        Ok(if time(it) < Duration::LONGEST { json!({ "flush_every": it }) } else { json!({}) })
    }),
    flag("controlled.shutdown.enable", Switch, "true", "transfer"),
    flag("metadata.max.age.ms", Millis, "300000", "lookup"),
    flag("eligible.leader.replicas.version", Word(&["1", "0"]), "1", "eligible_leaders")
        .by(|it, _| Ok(json!({ "eligible_leaders": it == "1" }))),
    flag("request.timeout.ms", Millis, "30000", "request_timeout, or workload.timeout")
        .by(request_timeout),
    flag(SETUP[0], Millis, "10000", "connect_timeout")
        .by(|_, all| waits("connect_timeout", SETUP, all)),
    flag(SETUP[1], Millis, "30000", "connect_timeout")
        .by(|_, all| waits("connect_timeout", SETUP, all)),
    flag(BACKOFF[0], Millis, "100", "client_backoff")
        .by(|_, all| waits("client_backoff", BACKOFF, all)),
    flag(BACKOFF[1], Millis, "1000", "client_backoff")
        .by(|_, all| waits("client_backoff", BACKOFF, all)),
    missing(
        "controller.quorum.voters process.roles zookeeper.connect",
        "voters=east:2,west:1 places the controllers",
    ),
];

/// The producer has a timeout of its own. That of the workload would also lengthen the run, so it is set only for a
/// client that has no other.
fn request_timeout(timeout: &Json, given: &Given) -> Meaning {
    let polls = given.protocol["client"] == "polling"
        || given.protocol["acks"] == 0
        || given.get("acks") == "0";
    let key = if polls { "workload.timeout" } else { "request_timeout" };
    Ok(json!({ key: timeout }))
}

/// The first and the longest of a producer's waits.
const SETUP: [&str; 2] =
    ["socket.connection.setup.timeout.ms", "socket.connection.setup.timeout.max.ms"];
const BACKOFF: [&str; 2] = ["retry.backoff.ms", "retry.backoff.max.ms"];

/// The longest wait also caps the first (`ExponentialBackoff`). In the model, no attempt takes no time.
fn waits(key: &str, flags: [&str; 2], given: &Given) -> Meaning {
    let [first, max] = flags.map(|name| time(&given.get(name)).max(Duration::from_millis(1)));
    Ok(json!({ key: DurationRange { min: first.min(max), max } }))
}

/// Kafka asks for no more replicas than a partition has (`effectiveMinIsr`).
fn cap_copies(root: &mut Settings, sources: &Sources<'_>) -> Option<Remark> {
    let witnesses = root.at("protocol.without_data").map_or(0, |it| items(it).len() as u32);
    let copies = root.at("protocol.nodes")?.read::<u32>().ok()?.saturating_sub(witnesses);

    let needed = at_mut(root, key::MIN_IN_SYNC.path)
        .filter(|_| sources.flagged.contains(&key::MIN_IN_SYNC.path))?;
    if copies == 0 || needed.read::<u32>().ok()? <= copies {
        return None;
    }
    needed.value = Value::Integer(copies.into());
    Some((key::MIN_IN_SYNC.path, format!("min.insync.replicas is capped at the {copies} replicas")))
}

fn bounds(protocol: &Json, all: &mut Breaches) {
    let holds = protocol["acks"].as_u64().is_none_or(|copies| copies <= 1);
    all.require(holds, "acks", "Kafka takes only 0, 1 and all".to_owned());
}
