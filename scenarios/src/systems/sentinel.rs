//! What is known of Redis under Sentinel.

mod reader;
mod variables;

use serde_json::{Value as Json, json};
use sim_core::fault::{Exit, FaultKind as Kind};
use sim_core::time::Duration;

use super::case::CUTS;
use super::case::Circumstance::{
    Both, Faults, Not, OfLeader, Own, PowerFailure, Restarts, Set, Silence,
};
use super::difference::Bound::{By, To, Unknown, WholeFault};
use super::difference::Figure::{Loss, Outage, Recovery};
use super::difference::{
    Difference, HIDDEN, LOSES_THE_LAG, differs, key, minor, unknown_count, unknown_time,
};
use super::flag::Form::{Count, Millis, Seconds, Switch, Word};
use super::flag::{Flag, Given, REMOVE, Rule, count, flag, missing, time};
use super::reading::NODES;
use super::rules::{Followers, Meaning, shortest};
use super::runs::Runs;
use super::trials::{Trials, is_loss};
use super::{OF_DEPLOYMENTS, System};

pub(super) const SYSTEM: System = System {
    name: "sentinel",
    title: "Redis",
    versions: "Redis 7 and Valkey 9 with redis-py 8.2",
    client: "redis-py 8.2",
    client_kind: "scanning",
    flags: FLAGS,
    differences: DIFFERENCES,
    checked: "flush_every max_in_sync max_promotion_lag voter_election fetch heartbeat_past_disk combined_voters \
              eligible_leaders give_up_refused failsafe promotion replay_timeout failover_timeout connect_timeout client_backoff",
    not_applicable: OF_DEPLOYMENTS,
    trials: Some(TRIALS),
    followers,
    reader: Some(reader::read),
    ..System::PLAIN
};

const TRIALS: Trials = Trials {
    words: "Redis 7.0.15 and Valkey 9.1.0 on one machine: 2 to 5 nodes; crash, kill, stop, pause, partition",
    nodes: &[2, 3],
    covers: |fault| {
        is_loss(fault)
            || fault.exit() == Exit::Stop
            || [Kind::Pause, Kind::Partition].contains(&fault.kind())
    },
};

const DIFFERENCES: &[Difference] = &[
differs("lookups at a cut-off Sentinel", Both(&Both(&CUTS, &Not(&Set("client", "scanning"))), &Not(&Set("lookup","never"))), "clients may ask the Sentinel that is cut off, and then lose all writes until the partition ends").worse(&[(Loss, WholeFault), (Outage, WholeFault)]),
LOSES_THE_LAG,
differs("snapshots", Both(&Set("flush","never"), &Restarts), "restarts from its last snapshot, by default 1 to 60 min old; here only a stop saves one").better(&[(Loss, To(60_000.0))]),
differs("Sentinels under these settings", Both(&Faults, &Own(lacks_sentinels)), "has no sessions and no in-sync set, which these settings need; a controller acts in place of the Sentinels").worse(&[(Recovery, Unknown), (Loss, Unknown)]),
differs("the election among Sentinels that stand apart", Both(&OfLeader(&Faults), &Own(|runs| runs.voters().is_empty())), "waits for the next answers of the other Sentinels; with voters=apart, one stands for all").worse(&[(Recovery, By(1_000.0))]),
// Measured with 8.0.0 and 8.1.0, against 8.2.1.
differs("the retries of older clients", Both(&OfLeader(&Silence), &Set("client", "scanning")), "clients before redis-py 8.2 retry a silent Sentinel ten times, which added 54 s to an outage"),
unknown_count(NODES),
unknown_time("down-after-milliseconds"),
minor("also takes time to transfer and to load a full copy"),
key("replica-priority!100 slave-priority!100", Both(&Faults, &Own(|runs| runs.protocol["priority"].is_null())), "promotes by priority before it compares the data; priority= gives that of each node, such as 0,0,0 if all have a priority of 0").worse(&[(Recovery, Unknown), (Loss, Unknown)]),
key("rename-command", Faults, "cannot fail over unless Sentinel knows the new name").worse(&[(Recovery, Unknown)]),
key("no-appendfsync-on-rewrite!no", PowerFailure, "does not sync during a rewrite").worse(&[(Loss, To(35_000.0))]),
key("ephemeral", Restarts, "loses its data with its pod; the fault `wipe` models that").worse(&[(Loss, Unknown)]),
HIDDEN,
];

/// Without the built-in protocols, no run has this preset.
#[cfg(not(feature = "built-in"))]
const fn lacks_sentinels(_: &Runs<'_>) -> bool {
    true
}

#[cfg(feature = "built-in")]
fn lacks_sentinels(runs: &Runs<'_>) -> bool {
    use protocols::replication::primary_backup::Config;
    use sim_core::process::Process;
    use sim_core::section::keys_of;

    let mut keys = runs.protocol.as_object().cloned().unwrap_or_default();
    keys.retain(|key, _| !keys_of::<Process>().contains(&key.as_str()));
    !serde_json::from_value(keys.into()).is_ok_and(|config: Config| config.has_sentinels())
}

const FLAGS: &[Flag] = &[
    flag("down-after-milliseconds", Millis, "30000", "session"),
    flag("min-replicas-to-write min-slaves-to-write", Count, "0", "min_in_sync, max_lag")
        .by(GOOD_REPLICAS),
    flag("min-replicas-max-lag min-slaves-max-lag", Seconds, "10", "min_in_sync, max_lag")
        .by(GOOD_REPLICAS),
    flag("appendonly", Switch, "no", "flush, flush_every").by(redis_log),
    flag("appendfsync", Word(&["always", "everysec", "no"]), "everysec", "flush, flush_every")
        .by(redis_log),
    flag("quorum", Count, "", "voter_quorum").by(|it, _| match count(it) {
        0 => Err("Sentinel takes a quorum of at least 1".to_owned()),
        _ => Ok(json!({ "voter_quorum": it })),
    }),
    flag("failover-timeout", Millis, "180000", "failover_timeout"),
    flag("socket_timeout", Seconds, "5", "request_timeout"),
    flag("repl-diskless-sync-delay", Seconds, "5", "full_copy_delay"),
    missing(
        "replica-priority slave-priority",
        "priority= gives that of each node, such as 0,0,0 if all have a priority of 0",
    ),
    missing("save parallel-syncs repl-timeout", REMOVE),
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
        (false, _) if given.has_file => Ok(json!({})),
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
