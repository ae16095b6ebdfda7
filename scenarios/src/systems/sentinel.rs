//! What is known of Redis under Sentinel.

use serde_json::{Value as Json, json};
use sim_core::fault::{Exit, FaultKind as Kind};
use sim_core::time::Duration;

use super::case::Case::{Both, Not, Restarts, Set, SeveralLost};
use super::case::{CUTS, Case, LOSES_THE_LAG};
use super::flag::Form::{Count, Millis, Seconds, Switch, Word};
use super::flag::{Flag, Given, REMOVE, Rule, count, flag, missing, time};
use super::rules::{Followers, Meaning, shortest};
use super::trials::{Trials, is_loss};
use super::{OF_DEPLOYMENTS, System};

pub(super) const SYSTEM: System = System {
    name: "sentinel",
    title: "Redis",
    flags: FLAGS,
    differences: DIFFERENCES,
    checked: "flush_every max_in_sync max_promotion_lag voter_election",
    not_applicable: OF_DEPLOYMENTS,
    trials: Some(TRIALS),
    followers,
    ..System::PLAIN
};

const TRIALS: Trials = Trials {
    words: "Redis 7.0.15 and Valkey 9.1.0 on one machine: 2 and 3 nodes; crash, kill, stop, pause, partition",
    nodes: &[2, 3],
    covers: |fault| {
        is_loss(fault)
            || fault.exit() == Exit::Stop
            || [Kind::Pause, Kind::Partition].contains(&fault.kind())
    },
};

const DIFFERENCES: &[(Case, &str)] = &[
    (
        Both(&CUTS, &Not(&Set("lookup", "never"))),
        "clients may ask the Sentinel that is cut off, and then lose all writes until the partition ends",
    ),
    LOSES_THE_LAG,
    (
        Both(&Set("flush", "never"), &Restarts),
        "restarts from its last snapshot, by default 1 to 60 min old; here only a stop saves one",
    ),
    (SeveralLost, "waits 6 minutes after an election that got no majority of the Sentinels"),
];

const FLAGS: &[Flag] = &[
    flag("down-after-milliseconds", Millis, "30000", "session"),
    flag("min-replicas-to-write min-slaves-to-write", Count, "0", "min_in_sync, max_lag")
        .by(GOOD_REPLICAS),
    flag("min-replicas-max-lag min-slaves-max-lag", Seconds, "10", "min_in_sync, max_lag")
        .by(GOOD_REPLICAS),
    flag("appendonly", Switch, "no", "flush, flush_every").by(redis_log),
    flag("appendfsync", Word(&["always", "everysec", "no"]), "everysec", "flush, flush_every")
        .by(redis_log),
    flag("quorum", Count, "", "voter_quorum"),
    missing("replica-priority slave-priority", "priority=1,1,0 keeps n2 from being promoted"),
    missing("save failover-timeout parallel-syncs repl-timeout", REMOVE),
];

const GOOD_REPLICAS: Rule = |_, all| Ok(redis_replicas(all));

/// The number leaves out the primary, and a lag of 0 turns the check off.
fn redis_replicas(given: &Given) -> Json {
    match time(&given.get("min-replicas-max-lag")) {
        Duration::ZERO => json!({}),
        lag => {
            json!({ "min_in_sync": count(&given.get("min-replicas-to-write")) + 1, "max_lag": lag })
        }
    }
}

fn redis_log(_: &Json, given: &Given) -> Meaning {
    match (given.get("appendonly") == true, given.get("appendfsync").as_str()) {
        (false, Some("everysec")) => Ok(json!({})),
        (false, _) => Err("appendfsync has no effect without appendonly=yes".to_owned()),
        (true, Some("always")) => Ok(json!({ "flush": "before-ack" })),
        (true, Some("everysec")) => Ok(json!({ "flush": "background", "flush_every": "1s" })),
        (true, _) => Ok(json!({ "flush": "background", "flush_every": "30s" })),
    }
}

fn followers(written: &Json, all: &mut Followers<'_>) {
    if let Some(session) = shortest(&written["session"])
        .filter(|it| !it.is_zero() && Some(*it) < all.effective("heartbeat"))
    {
        all.follow("heartbeat", json!(session), "at most `session`, as in Sentinel");
    }
}
