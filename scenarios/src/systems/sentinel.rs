//! What is known of Redis under Sentinel.

mod reader;

use serde_json::{Value as Json, json};
use sim_core::fault::{Exit, Fault, FaultKind as Kind};
use sim_core::time::Duration;

use super::case::CUTS;
use super::case::Case::{Both, Faults, Not, Of, OfLeader, Own, PowerFailure, Restarts, Set};
use super::difference::Bound::{By, Computed, To, Unknown, WholeFault};
use super::difference::Figure::{Loss, Outage, Recovery};
use super::difference::{Difference, HIDDEN, LOSES_THE_LAG, differs, key};
use super::flag::Form::{Count, Millis, Seconds, Switch, Word};
use super::flag::{Flag, Given, REMOVE, Rule, count, flag, missing, time};
use super::rules::{Followers, Meaning, shortest};
use super::runs::Runs;
use super::trials::{Trials, is_loss};
use super::{OF_DEPLOYMENTS, System};

pub(super) const SYSTEM: System = System {
    name: "sentinel",
    title: "Redis",
    flags: FLAGS,
    differences: DIFFERENCES,
    checked: "flush_every max_in_sync max_promotion_lag voter_election fetch heartbeat_past_disk combined_voters \
              eligible_leaders give_up_refused failsafe client request_timeout connect_timeout client_backoff",
    not_applicable: OF_DEPLOYMENTS,
    trials: Some(TRIALS),
    followers,
    reader: Some(reader::read),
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

const DIFFERENCES: &[Difference] = &[
differs("lookups at a cut-off Sentinel", Both(&CUTS, &Not(&Set("lookup","never"))), "clients may ask the Sentinel that is cut off, and then lose all writes until the partition ends").worse(&[(Loss, WholeFault), (Outage, WholeFault)]),
LOSES_THE_LAG,
differs("snapshots", Both(&Set("flush","never"), &Restarts), "restarts from its last snapshot, by default 1 to 60 min old; here only a stop saves one").better(&[(Loss, To(60_000.0))]),
differs("the wait after a failed election", Own(can_fail_election), "waits 6 minutes after an election that got no majority of the Sentinels").worse(&[(Recovery, By(360_000.0))]),
differs("the suspicions of single Sentinels", Both(&Of(&[Kind::OneWay]), &Own(has_low_quorum)), "fails over once `quorum` Sentinels miss the primary, even if most still reach it").worse(&[(Loss, Unknown), (Recovery, WholeFault)]),
differs("split votes", Both(&OfLeader(&Faults), &Own(can_split_votes)), "can split its votes where a minority may start an election, and then waits 6 minutes").worse(&[(Recovery, By(360_000.0))]),
differs("failovers that outlast their cause", OfLeader(&Own(ends_during_failover)), "completes a failover even if the primary returns meanwhile").worse(&[(Loss, Unknown)]),
differs("tilt mode", Own(can_tilt), "suspects nobody for 30 s after a Sentinel was paused (tilt mode)").worse(&[(Recovery, By(30_000.0))]),
differs("the timers of single Sentinels", Own(regains_majority), "keeps counting the silence of a primary while the Sentinels have no majority").better(&[(Recovery, Computed(|runs, it| it - runs.millis("session")))]),
key("failover-timeout!180000", Own(can_fail_election), "waits twice that time after a failed election").worse(&[(Recovery, Unknown)]),
key("replica-priority!100 slave-priority!100", Both(&Faults, &Own(|runs| runs.protocol["priority"].is_null())), "promotes by priority before it compares the data; priority=1,1,0 keeps n2 from being promoted").worse(&[(Recovery, Unknown), (Loss, Unknown)]),
key("rename-command", Faults, "cannot fail over unless Sentinel knows the new name").worse(&[(Recovery, Unknown)]),
key("no-appendfsync-on-rewrite!no", PowerFailure, "does not sync during a rewrite").worse(&[(Loss, To(35_000.0))]),
key("ephemeral", Restarts, "loses its data with its pod; the fault `wipe` models that").worse(&[(Loss, Unknown)]),
HIDDEN,
];

/// Whether a minority of the Sentinels can declare the primary down.
fn has_low_quorum(runs: &Runs<'_>) -> bool {
    runs.protocol["voter_quorum"]
        .as_u64()
        .is_some_and(|quorum| 2 * quorum <= runs.voters().len() as u64)
}

/// Such a minority starts an election that it cannot win. That matters only if the primary does not return.
fn can_fail_election(runs: &Runs<'_>) -> bool {
    has_low_quorum(runs) && regains_majority(runs)
}

/// Over slow links, several Sentinels start an election before they hear of each other.
fn can_split_votes(runs: &Runs<'_>) -> bool {
    has_low_quorum(runs) && runs.has_regions() && runs.voters().len() > 2
}

/// The primary can return after the Sentinels have declared it down, and before they have promoted another.
fn ends_during_failover(runs: &Runs<'_>) -> bool {
    let earliest = runs.millis("session");
    let latest = earliest + runs.millis("heartbeat") + runs.millis("promotion");
    let mut lengths = runs.faults.iter().filter_map(|spec| spec.lasts);
    lengths.any(|it| it.max.as_millis_f64() >= earliest && it.min.as_millis_f64() <= latest)
}

fn regains_majority(runs: &Runs<'_>) -> bool {
    let faults = runs.all_faults();
    let has_return = faults.iter().any(|spec| {
        spec.lasts.is_some() || matches!(spec.fault, Fault::Heal | Fault::Restart { .. })
    });
    let was_out = runs.outage >= runs.millis("session");
    faults.len() > 1 && has_return && was_out && runs.can_lack_majority()
}

/// A Sentinel tilts if its timer is more than 2 s late (`SENTINEL_TILT_TRIGGER`).
fn can_tilt(runs: &Runs<'_>) -> bool {
    let pauses = runs.only(|spec| spec.fault.kind() == Kind::Pause && spec.lasts.is_some());
    runs.all_faults().len() > 1 && pauses.longest_fault() > 2_000.0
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
    flag("quorum", Count, "", "voter_quorum"),
    flag("repl-diskless-sync-delay", Seconds, "5", "full_copy_delay"),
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
