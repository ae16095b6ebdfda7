//! What is known of one partition of Kafka.

use serde_json::{Value as Json, json};
use sim_core::fault::FaultKind as Kind;
use sim_core::settings::{Settings, Value};
use sim_core::time::{Duration, DurationRange};

use super::case::Case::{Both, Minor, Not, Of, PowerFailure, Reads, Set, SeveralLost, Silence};
use super::case::{Case, LOSES_THE_LAG};
use super::flag::Form::{Count, Millis, MillisOrNever, Switch, Word};
use super::flag::{Flag, JAVA_NEVER, count, flag, missing, time};
use super::rules::{Breaches, Remark};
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
    ..System::PLAIN
};

const DIFFERENCES: &[(Case, &str)] = &[
    (
        Both(&Silence, &Case::RetryWithin(30)),
        "clients wait 30 s for a silent broker by default: kafka.request.timeout.ms=30000 models that",
    ),
    (
        Both(&SeveralLost, &PowerFailure),
        "from 4.1 on prefers replicas that shut down cleanly (KIP-966), and can lose less",
    ),
    (
        Of(&[Kind::DiskStall]),
        "keeps sending heartbeats from a broker whose disk stalls, so that it stays the leader",
    ),
    (
        Minor,
        "has many partitions, returns them to their preferred leaders, and lets followers fetch in batches",
    ),
    LOSES_THE_LAG,
    (
        Both(&Not(&Set("acks", "in-sync")), &Reads),
        "shows consumers only what all in-sync replicas have, and nothing new below min.insync.replicas",
    ),
    (
        Set("acks", "0"),
        "producers do not wait at all with acks=0; the latency here is that of acks=1",
    ),
];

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
    // Where Kafka never syncs, the operating system still writes its pages back.
    flag(
        "flush.messages log.flush.interval.messages",
        Word(&["1", JAVA_NEVER]),
        JAVA_NEVER,
        "flush",
    )
    .by(|it, _| Ok(if it == "1" { json!({ "flush": "before-ack" }) } else { json!({}) })),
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
