//! What is known of one partition of Kafka.

mod wrappers;
mod reader;

use serde_json::{Value as Json, json};
use sim_core::fault::{Exit, FaultKind as Kind, FaultSpec, When};
use sim_core::settings::{Settings, Value};
use sim_core::time::{Duration, DurationRange};

use super::case::Case::{
    Always, Both, Faults, Not, Of, OfLeader, Own, PowerFailure, Reads, Restarts, Set, SeveralLost,
    Silence,
};
use super::case::ends;
use super::difference::Bound::{By, Computed, Unknown, WholeFault};
use super::difference::Figure::{Latency, Loss, Outage, Recovery};
use super::difference::{Difference, HIDDEN, LOSES_THE_LAG, differs, key, minor, starts_slowly};
use super::flag::Form::{Count, Large, Millis, MillisOrNever, Switch, Word};
use super::flag::{Flag, JAVA_NEVER, count, flag, missing, time};
use super::rules::{Breaches, Remark};
use super::runs::Runs;
use super::trials::Trials;
use super::{OF_DEPLOYMENTS, System};
use crate::base::document::{at_mut, items};

pub(super) const SYSTEM: System = System {
    name: "kafka",
    title: "Kafka",
    flags: FLAGS,
    differences: DIFFERENCES,
    checked: "max_in_sync promotion managed_by max_promotion_lag",
    not_applicable: OF_DEPLOYMENTS,
    bounds: Some(bounds),
    adjust: cap_copies,
    trials: Some(Trials::disagreeing("Kafka 4.4.0 on one machine, where 10 of 23 set-ups agreed")),
    reader: Some(reader::read),
    ..System::PLAIN
};

const DIFFERENCES: &[Difference] = &[
differs("the check for a clean shutdown", Both(&SeveralLost, &PowerFailure), "from 4.1 on prefers replicas that shut down cleanly (KIP-966), and can lose less"),
differs("heartbeats past a stalled disk", OfLeader(&Of(&[Kind::DiskStall])), "keeps sending heartbeats from a broker whose disk stalls, so that it stays the leader").worse(&[(Recovery, WholeFault)]),
LOSES_THE_LAG,
differs("the high watermark", Both(&Not(&Set("acks","in-sync")), &Reads), "shows consumers only what all in-sync replicas have, and nothing new below min.insync.replicas"),
differs("producers that do not wait", Set("acks","0"), "producers do not wait at all with acks=0; the latency here is that of acks=1").worse(&[(Loss, Unknown)]).better(&[(Latency, Unknown)]),
differs("the producer's timeouts", Both(&OfLeader(&Silence), &Own(retries_before_failover)), "producers wait for a silent leader: 30 s by default (request.timeout.ms), and then 10 to 30 s for each new \
         connection").worse(&[(Outage, Computed(with_one_more_wait))]),
differs("followers that fetch", Both(&Of(&[Kind::Pause]), &Own(can_promote_stale_copy)), "followers fetch, so a paused one receives nothing more").worse(&[(Loss, Unknown)]),
differs("combined controllers", Own(kills_voter), "loses a combined controller with its broker; here a voter outlives a kill").worse(&[(Recovery, Computed(without_killed_voters))]),
differs("eligible leader replicas", Both(&Not(&Set("min_in_sync", "1")), &Own(waits_for_last_in_sync)), "from 4.1 on can elect a replica that left the in-sync set last (KIP-966)").better(&[(Recovery, Computed(|runs, _| runs.millis("session")))]),
starts_slowly("took up to 11 s to start on a busy machine").worse(&[(Recovery, By(11_000.0))]),
minor("has many partitions, returns them to their preferred leaders, and lets followers fetch in batches"),
// A tick is 3 s by default, and an election took 10.7 s.
key("zookeeper.connect", Faults, "ends a session only at a tick of ZooKeeper, whose own election takes longer").worse(&[(Recovery, By(14_000.0))]),
key("controller.quorum.election.timeout.ms>1000 controller.quorum.election.backoff.max.ms>1000 \
         controller.quorum.request.timeout.ms>2000 replica.fetch.backoff.ms>1000 replica.socket.timeout.ms>30000 \
         controller.socket.timeout.ms>30000", Faults, "servers wait longer during a failover").worse(&[(Recovery, Unknown)]),
key("retry.backoff.ms>1000 retry.backoff.max.ms>1000 reconnect.backoff.ms>1000 reconnect.backoff.max.ms>1000 \
         socket.connection.setup.timeout.ms>30000 socket.connection.setup.timeout.max.ms>30000", Faults, "clients wait longer between their attempts").worse(&[(Outage, Unknown)]),
key("transactional.id", Faults, "producers also need their transaction coordinator").worse(&[(Outage, Unknown)]),
key("linger.ms>0 replica.fetch.min.bytes>1", Always, "holds a write back until it has a batch").worse(&[(Latency, Unknown)]),
key("ephemeral", Restarts, "loses its data with its pod; the fault `wipe` models that").worse(&[(Loss, Unknown)]),
HIDDEN,
];

/// A producer that gives up on a request before there is a successor connects to the silent leader again.
fn retries_before_failover(runs: &Runs<'_>) -> bool {
    let failover = runs.millis("session") + 2.0 * runs.millis("voter_election");
    runs.simulation.workload().timeout.as_millis_f64() < failover
}

/// No wait of a producer is longer than 30 s. After a short fault, TCP's next retransmission ends it.
fn with_one_more_wait(runs: &Runs<'_>, outage: f64) -> f64 {
    (outage + 30_000.0).min(2.0 * runs.longest_fault())
}

fn can_promote_stale_copy(runs: &Runs<'_>) -> bool {
    runs.faults.len() > 1
        && (runs.protocol["promote"] == "any" || runs.protocol["acks"] != "in-sync")
}

fn kills_voter(runs: &Runs<'_>) -> bool {
    runs.hit(&runs.only(|spec| ends(spec, Exit::Kill)).faults).among(&runs.voters()) > 0
}

/// A new controller starts every session anew. Without a majority, there is none until the processes have started.
fn without_killed_voters(runs: &Runs<'_>, outage: f64) -> f64 {
    let wait = if runs.can_lack_majority() { runs.longest_fault() + 11_000.0 } else { 0.0 };
    wait + outage + runs.millis("heartbeat") + 2.0 * runs.millis("voter_election")
}

/// The followers leave the set in one fault, and return while the leader is lost in another.
fn waits_for_last_in_sync(runs: &Runs<'_>) -> bool {
    let is_earlier = |one: &FaultSpec, other: &FaultSpec| matches!((one.when, other.when), (When::At(one), When::At(other)) if one.max < other.min);
    let follows_return =
        |spec: &FaultSpec| runs.faults.iter().any(|it| it.lasts.is_some() && is_earlier(it, spec));
    Of(&[Kind::Crash]).holds(&runs.only(follows_return))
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
    flag("request.timeout.ms", Millis, "", "workload.timeout"),
    missing(
        "controller.quorum.voters process.roles zookeeper.connect",
        "voters=east:2,west:1 places the controllers",
    ),
];

/// Kafka asks for no more replicas than a partition has (`effectiveMinIsr`).
fn cap_copies(root: &mut Settings, flagged: &[&str]) -> Option<Remark> {
    const NEEDED: &str = "protocol.min_in_sync";
    let witnesses = root.at("protocol.without_data").map_or(0, |it| items(it).len() as u32);
    let copies = root.at("protocol.nodes")?.read::<u32>().ok()?.saturating_sub(witnesses);

    let needed = at_mut(root, NEEDED).filter(|_| flagged.contains(&NEEDED))?;
    if copies == 0 || needed.read::<u32>().ok()? <= copies {
        return None;
    }
    needed.value = Value::Integer(copies.into());
    Some((NEEDED, format!("min.insync.replicas is capped at the {copies} replicas")))
}

fn bounds(protocol: &Json, all: &mut Breaches) {
    let holds = protocol["acks"].as_u64().is_none_or(|copies| copies <= 1);
    all.require(holds, "acks", "Kafka takes only 0, 1 and all".to_owned());
}
