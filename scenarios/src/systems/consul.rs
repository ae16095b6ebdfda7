//! What is known of Consul.

use serde_json::{Value as Json, json};
use sim_core::fault::{Exit, FaultKind as Kind};
use sim_core::time::Duration;

use super::case::Circumstance::{Both, Of, OfLeader, Own, PerSync, Reads, Set, SeveralLost};
use super::case::SLOW_DISKS;
use super::difference::Bound::{By, Computed, Unknown};
use super::difference::Figure::{Latency, Outage, Recovery};
use super::difference::{
    Difference, KEEPS_CONNECTIONS, STARTS_SLOWLY, differs, minor, with_further_fault,
};
use super::flag::Form::{Count, Switch, Time};
use super::flag::{Flag, Given, REMOVE, count, flag, missing, time};
use super::rules::{Breaches, Followers, Meaning, election, part, shortest};
use super::runs::Runs;
use super::trials::{Trials, is_loss};
use super::{OF_RAFT_USERS, System};

pub(super) const SYSTEM: System = System {
    name: "consul",
    title: "Consul",
    versions: "Consul with hashicorp/raft 1.7, and a client that tries the servers in turn",
    forwards: true,
    client: "a client agent",
    // `RPCHoldTimeout` in agent/config/default.go.
    client_timeout: Some(Duration::from_secs(7)),
    flags: FLAGS,
    differences: DIFFERENCES,
    checked: "batch batch_delay catch_up max_entries_per_append member_changes member_changes_at members transfer \
                  transfer_on_removal start_up peer_timeout dial_timeout",
    not_applicable: OF_RAFT_USERS,
    trials: Some(TRIALS),
    followers,
    bounds: Some(bounds),
    ..System::PLAIN
};

const TRIALS: Trials = Trials {
    words: "Nomad 1.11.3 (the same Raft library) and Consul 1.7.3 on one machine: 3 and 5 nodes; kill. Their \
            clients waited 0.3 to 1.2 s longer than the election took",
    nodes: &[3, 5],
    covers: is_loss,
};

const DIFFERENCES: &[Difference] = &[
    // hashicorp/raft-autopilot, reconcile.go.
    differs(
        "Autopilot",
        Both(&SeveralLost, &Own(are_lost_in_turn)),
        "removes a minority of dead servers (Autopilot), so it survives more failures one by one",
    )
    .better(&[(Recovery, Unknown)]),
    // hashicorp/raft, raft.go: `GROUP_COMMIT_LOOP`.
    differs(
        "the limit of a batch",
        PerSync(65),
        "writes at most 65 entries in one sync, which this load can exceed",
    )
    .worse(&[(Latency, Unknown)]),
    differs(
        "reads under a lease",
        Set("reads", "read_index"),
        "reads under a lease by default, a round trip sooner than this mode, `consistent`",
    )
    .better(&[(Latency, Computed(without_round_trip))]),
    differs(
        "the wait before a promotion",
        Of(&[Kind::Add]),
        "promotes a new server only after it has been stable for 10 s",
    )
    .worse(&[(Recovery, Computed(with_further_fault))]),
    differs(
        "heartbeats during a sync",
        SLOW_DISKS,
        "answers heartbeats at a follower while that syncs",
    )
    .better(&[(Recovery, Unknown)]),
    differs(
        "the wait for a first answer",
        OfLeader(&Of(&[Kind::Crash, Kind::Partition, Kind::Pause])),
        "took a measured 0.3 to 1.2 s between an election and its first answer",
    )
    .worse(&[(Outage, By(1_200.0))]),
    STARTS_SLOWLY,
    KEEPS_CONNECTIONS,
    minor("sends empty appends every 50 to 100 ms while it is idle"),
];

/// Servers that leave need no Autopilot.
fn are_lost_in_turn(runs: &Runs<'_>) -> bool {
    let have_left = runs.protocol["leave_on_stop"] == true
        && runs.faults.iter().all(|spec| spec.fault.exit() == Exit::Stop);
    !have_left && runs.faults.iter().any(|spec| spec.when != runs.faults[0].when)
}

/// That round trip is a large part of a read, and of no write.
fn without_round_trip(runs: &Runs<'_>, latency: f64) -> f64 {
    if Reads.holds(runs) { 0.0 } else { latency }
}

const FLAGS: &[Flag] = &[
    flag(
        "raft_multiplier performance.raft_multiplier",
        Count,
        "5",
        "election_timeout, heartbeat, leader_lease",
    )
    .by(raft_multiplier),
    flag("HeartbeatTimeout ElectionTimeout", Time, "5s", "election_timeout")
        .by(|it, _| Ok(election(time(it)))),
    flag("LeaderLeaseTimeout", Time, "2500ms", "leader_lease"),
    flag("MaxAppendEntries", Count, "64", "max_entries_per_append"),
    flag("raft_snapshot_threshold", Count, "16384", "snapshot_after"),
    flag("raft_trailing_logs", Count, "10240", "trailing_entries"),
    // `Server.Leave` in agent/consul/server.go.
    flag("leave_on_terminate", Switch, "false", "transfer, leave_on_stop").by(|it, _| {
        Ok(if it == true {
            json!({ "transfer": true, "leave_on_stop": true })
        } else {
            json!({ "transfer": false })
        })
    }),
    flag("rpc_hold_timeout performance.rpc_hold_timeout", Time, "7s", "workload.timeout"),
    missing("autopilot.cleanup_dead_servers", "the fault `remove` takes a dead server out"),
    missing("autopilot.server_stabilization_time raft_snapshot_interval", REMOVE),
];

/// `DefaultConfig` of hashicorp/raft; a heartbeat takes a tenth of the timeout.
fn raft_multiplier(value: &Json, _: &Given) -> Meaning {
    let factor @ 1..=10 = count(value) else { return Err("Consul takes 1 to 10".to_owned()) };
    let mut settings = election(Duration::from_secs(factor));
    settings["heartbeat"] = json!(Duration::from_millis(100 * factor));
    settings["leader_lease"] = json!(Duration::from_millis(500 * factor));
    Ok(settings)
}

/// `raft_multiplier` scales all three times together.
fn followers(written: &Json, all: &mut Followers<'_>) {
    if written["transfer"] == true {
        all.follow("transfer_on_stop", json!(true), "from `transfer`");
    }
    let Some(timeout) = shortest(&written["election_timeout"]) else { return };
    let reason = "from `election_timeout`, as in Consul";
    let (heartbeat, lease) = (part(timeout, 10), part(timeout, 2));
    if !heartbeat.is_zero() {
        all.follow("heartbeat", json!(heartbeat), reason);
    }
    // The protocol refuses a lease that ends between two heartbeats.
    if lease > shortest(&written["heartbeat"]).unwrap_or(heartbeat) {
        all.follow("leader_lease", json!(lease), reason);
    }
}

/// The second bound is of `ValidateConfig` in hashicorp/raft.
fn bounds(protocol: &Json, all: &mut Breaches) {
    let Some(timeout) = shortest(&protocol["election_timeout"]) else { return };
    let holds = (Duration::from_secs(1)..=Duration::from_secs(10)).contains(&timeout);
    let bound = "Consul's raft_multiplier gives a shortest timeout of 1 to 10 s";
    all.require(holds, "election_timeout", bound.to_owned());
    let holds = shortest(&protocol["leader_lease"]).is_none_or(|lease| lease <= timeout);
    let bound = format!("Consul takes at most the election timeout, {timeout}");
    all.require(holds, "leader_lease", bound);
}
