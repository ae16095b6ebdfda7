//! What is known of one range of CockroachDB.

use serde_json::{Value as Json, json};
use sim_core::fault::FaultKind as Kind;
use sim_core::time::{Duration, DurationRange};

use super::case::Circumstance;
use super::case::Circumstance::{Both, Clocks, Of, SeveralLost};
use super::difference::Bound::{To, WholeFault};
use super::difference::Figure::Recovery;
use super::difference::{Difference, KEEPS_CONNECTIONS, STARTS_SLOWLY, differs, minor};
use super::flag::Form::{Count, Switch, Time};
use super::flag::{Flag, Given, REMOVE, count, flag, missing, time};
use super::rules::{Followers, Meaning};
use super::{OF_RAFT_USERS, System};

pub(super) const SYSTEM: System = System {
    name: "cockroachdb",
    title: "CockroachDB",
    versions: "one range of CockroachDB 25, with a client that tries the nodes in turn",
    flags: FLAGS,
    differences: DIFFERENCES,
    checked: "batch batch_delay catch_up leader_lease leader_writes max_entries_per_append member_changes members \
                  snapshot_after timers trailing_entries transfer_on_removal transfer_on_stop \
                  start_up peer_timeout dial_timeout",
    not_applicable: OF_RAFT_USERS,
    followers,
    ..System::PLAIN
};

const DIFFERENCES: &[Difference] = &[
    differs(
        "further ranges",
        Both(&SeveralLost, &Circumstance::Sharded),
        "has many ranges, and each stops that loses two of its three replicas; this is one range",
    )
    .worse(&[(Recovery, WholeFault)]),
    // pkg/base/testdata/raft_config_recovery.
    differs(
        "range leases",
        Of(&[Kind::Crash, Kind::Partition, Kind::Pause]),
        "also waits for range leases after a failure, and estimates a recovery at 2 to 7.2 s",
    )
    .worse(&[(Recovery, To(7_200.0))]),
    differs(
        "the bound on clock offsets",
        Clocks,
        "bounds clock offsets by 500 ms, where the preset bounds drift",
    )
    .worse(&[(Recovery, WholeFault)]),
    STARTS_SLOWLY,
    KEEPS_CONNECTIONS,
    minor("counts timeouts in ticks of 500 ms, and limits appends and logs in bytes"),
    minor("changes several members at once by joint consensus, and replaces a replica after 5 min"),
];

const FLAGS: &[Flag] = &[
    flag("num_replicas", Count, "3", "members"),
    flag("COCKROACH_RAFT_TICK_INTERVAL", Time, "500ms", TICKED).by(cockroach_ticks),
    flag("COCKROACH_RAFT_ELECTION_TIMEOUT_TICKS", Count, "4", TICKED).by(cockroach_ticks),
    flag("COCKROACH_RAFT_HEARTBEAT_INTERVAL_TICKS", Count, "2", TICKED).by(cockroach_ticks),
    flag("COCKROACH_RAFT_ENABLE_CHECKQUORUM", Switch, "true", "check_quorum"),
    missing("max-offset", "the nearest key is clock_drift_bound"),
    missing("server.time_until_store_dead", REMOVE),
];

const TICKED: &str = "election_timeout, heartbeat";

/// The most nodes among which Raft can have fewer members.
const MOST_MEMBERS: u64 = 64;

/// The election timeout has up to four ticks of jitter.
fn cockroach_ticks(_: &Json, given: &Given) -> Meaning {
    let tick = time(&given.get("COCKROACH_RAFT_TICK_INTERVAL"));
    let ticks = |count: u64| Duration::from_nanos(tick.as_nanos().saturating_mul(count));
    let election = count(&given.get("COCKROACH_RAFT_ELECTION_TIMEOUT_TICKS"));
    let heartbeat = count(&given.get("COCKROACH_RAFT_HEARTBEAT_INTERVAL_TICKS"));
    if ticks(heartbeat).is_zero() || election <= heartbeat {
        return Err(format!(
            "the election timeout ({election} ticks) must be above the heartbeat ({heartbeat}), and that above 0"
        ));
    }
    Ok(
        json!({ "election_timeout": DurationRange { min: ticks(election), max: ticks(election + 4) }, "heartbeat": ticks(heartbeat) }),
    )
}

/// The model is one range. Its replicas are the first nodes, and its leader is one of them.
fn followers(written: &Json, all: &mut Followers<'_>) {
    let has_more =
        written["nodes"].as_u64().is_none_or(|nodes| (4..=MOST_MEMBERS).contains(&nodes));
    if has_more && written["first_leader"].as_u64().is_none_or(|node| node < 3) {
        all.follow("members", json!(3), "the replicas of a range, as in CockroachDB");
    }
}
