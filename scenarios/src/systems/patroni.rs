//! What is known of PostgreSQL under Patroni.

mod values;
mod reader;

use serde_json::{Value as Json, json};
use sim_core::fault::{Exit, FaultKind as Kind};
use sim_core::settings::Settings;
use sim_core::time::Duration;

use super::case::Circumstance::{
    Always, Both, Ends, Faults, Of, OfLeader, Own, PowerFailure, Restarts, Set,
};
use super::difference::Bound::{By, Unknown, WholeFault};
use super::difference::Figure::{Latency, Loss, Recovery};
use super::difference::{
    Difference, HIDDEN, LOSES_THE_LAG, differs, key, minor, unknown_count, unknown_time,
};
use super::flag::Form::{Count, Large, Millis, Seconds, Switch, SwitchOr, Word};
use super::flag::{Flag, Given, REMOVE, Rule, count, flag, missing, time};
use super::reading::{GIVEN_VOTERS, NODES};
use super::rules::{Followers, Meaning, Remark, Sources, shortest};
use super::runs::Runs;
use super::server_file::Seats;
use super::trials::{Trials, is_loss};
use super::{OF_DEPLOYMENTS, System};
use crate::base::document::splice;
use crate::base::key;
use crate::base::numbers::spoken;
use crate::base::values::settings_at;

pub(super) const SYSTEM: System = System {
    name: "patroni",
    title: "Patroni",
    versions: "Patroni 3 and 4 with PostgreSQL 15 and etcd 3, with libpq and a list of hosts",
    client: "libpq with a list of hosts",
    client_kind: "scanning",
    flags: FLAGS,
    differences: DIFFERENCES,
    checked: "max_in_sync flush_every fetch heartbeat_past_disk combined_voters eligible_leaders failsafe \
              full_copy_delay failover_timeout replay_timeout dial_timeout request_timeout connect_timeout client_backoff",
    not_applicable: OF_DEPLOYMENTS,
    trials: Some(TRIALS),
    followers,
    has_own_buffers: true,
    adjust,
    reader: Some(reader::read),
    ..System::PLAIN
};

const TRIALS: Trials = Trials {
    words: "Patroni 3.0.2 with PostgreSQL 15 on one machine, without fsync: 2 and 3 nodes; crash, kill, stop, partition",
    nodes: &[2, 3],
    covers: |fault| is_loss(fault) || fault.exit() == Exit::Stop || fault.kind() == Kind::Partition,
};

const DIFFERENCES: &[Difference] = &[
differs("a restart by Patroni", Ends(Exit::Kill), "restarts PostgreSQL within loop_wait if only that dies; here `kill` ends Patroni too, and for= says when both return"),
// `is_lagging` in patroni/ha.py.
differs("the size of the lag", Both(&OfLeader(&Faults), &Own(has_lag_without_size)), "promotes no replica that is more than maximum_lag_on_failover behind; lag_bytes= gives the size of yours").worse(&[(Recovery, Unknown)]),
differs("the age of the lag", Both(&OfLeader(&Faults), &Own(has_size_without_lag)), "can lose all writes of that lag; lag= gives the time that they span").worse(&[(Loss, Unknown)]),
unknown_count(NODES),
unknown_count(GIVEN_VOTERS),
unknown_time("ttl"),
differs("renewals past a stalled disk", Of(&[Kind::DiskStall]), "can keep renewing its key while the disk of PostgreSQL stalls").worse(&[(Recovery, WholeFault)]),
LOSES_THE_LAG,
// patroni#2997 and #1732.
differs("restarts on a full disk", OfLeader(&Of(&[Kind::DiskFull])), "restarts a PostgreSQL whose disk is full, and does not fail over").worse(&[(Recovery, WholeFault)]),
minor("also needs time to replay the log at a promotion, and to rewind a former primary"),
minor("clients have no timeout unless they or their proxy set one; here they wait for `ttl`, and timeout=10s gives yours"),
minor("writes more bytes to its log than a request has"),
differs("the sites of the lock", Own(can_lose_unplaced_store), "needs the service that keeps its lock, which may be in the region that fails; voters= or a witness places it").worse(&[(Recovery, WholeFault)]),
key("standby_cluster", Always, "only follows another cluster, and takes no writes").worse(&[(Recovery, Unknown), (Loss, Unknown), (Latency, Unknown)]),
key("fsync!true full_page_writes!true", PowerFailure, "can lose commits or corrupt its data in a power failure").worse(&[(Recovery, Unknown), (Loss, Unknown)]),
key("wal_writer_delay>200", Both(&Set("flush", "background"), &Restarts), "can lose three times that delay").worse(&[(Loss, Unknown)]),
key("commit_delay>0", Always, "waits before each sync").worse(&[(Latency, Unknown)]),
key("synchronous_standby_names", Set("acks", "1"), "lets commits wait for these standbys, but may promote another").worse(&[(Recovery, Unknown), (Latency, Unknown)]).better(&[(Loss, Unknown)]),
key("recovery_min_apply_delay>0 pre_promote primary_race_backoff>0", OfLeader(&Faults), "waits before a promotion").worse(&[(Recovery, Unknown)]),
key("tags.nofailover tags.failover_priority<1", Both(&Faults, &Own(|runs| runs.protocol["priority"].is_null())), "never promotes this member; priority= has a 0 for each such node, as 1,1,0 has for n2").worse(&[(Recovery, Unknown)]),
key("tags.nosync tags.sync_priority<1", Own(has_open_standbys), "never makes this member a synchronous standby; nosync=n2 says which it is").worse(&[(Recovery, Unknown), (Loss, Unknown)]),
key("tags.replicatefrom tags.nostream", Faults, "does not feed this member from the primary").worse(&[(Recovery, Unknown), (Loss, Unknown)]),
// The preset of Consul takes up to 14.5 s, and ZooKeeper took 10.7 s.
key("consul zookeeper exhibitor raft", Own(|runs| runs.hit(&runs.all_faults()).among(&runs.voters()) > 0), "keeps its lock in a store whose election can take longer than etcd's").worse(&[(Recovery, By(15_000.0))]),
HIDDEN,
];

fn can_lose_unplaced_store(runs: &Runs<'_>) -> bool {
    runs.file.seats == Seats::Outside
        && runs.protocol["voters"].is_null()
        && runs.has_regions()
        && runs.hits_a_site()
}

/// The simulated clients write far fewer bytes in that time than real ones.
fn has_lag_without_size(runs: &Runs<'_>) -> bool {
    runs.protocol["acks"] == 1 && runs.has_own_lag() && runs.protocol["lag_bytes"].is_null()
}

fn has_size_without_lag(runs: &Runs<'_>) -> bool {
    runs.protocol["acks"] == 1 && !runs.has_own_lag() && count(&runs.protocol["lag_bytes"]) > 0
}

fn has_open_standbys(runs: &Runs<'_>) -> bool {
    let is_tagged = !runs.protocol["nosync"].is_null()
        || runs.protocol["sync_priority"].as_array().is_some_and(|all| all.contains(&json!(0)));
    runs.protocol["acks"] != 1 && !is_tagged
}

const FLAGS: &[Flag] = &[
    flag("ttl", Seconds, "30", LEASED).by(patroni_times),
    flag("loop_wait", Seconds, "10", LEASED).by(patroni_times),
    flag("retry_timeout", Seconds, "10", LEASED).by(patroni_times),
    flag("etcd3.hosts etcd.hosts", Count, "3", LEASED).by(patroni_times),
    flag("synchronous_mode", SwitchOr("quorum"), "off", SYNCHRONOUS).by(STANDBYS),
    flag("synchronous_mode_strict", Switch, "off", "min_in_sync").by(|it, all| {
        let is_idle = it == true && all.get("synchronous_mode") == false;
        if is_idle && !all.has_file {
            Err("this has no effect without synchronous_mode=on".to_owned())
        } else {
            STANDBYS(it, all)
        }
    }),
    flag("synchronous_node_count", Count, "1", "max_in_sync, with synchronous_mode").by(STANDBYS),
    flag(
        "synchronous_commit",
        Word(&["on", "remote_apply", "remote_write", "local", "off"]),
        "on",
        "acks, flush, flush_every",
    )
    .by(STANDBYS),
    // 0 turns it off.
    flag("wal_sender_timeout", Millis, "60000", "max_lag").by(|it, _| {
        Ok(json!({ "max_lag": if time(it).is_zero() { Duration::LONGEST } else { time(it) } }))
    }),
    flag("maximum_lag_on_failover", Large, "1048576", "max_promotion_lag"),
    flag("primary_start_timeout master_start_timeout", Seconds, "300", "replay_timeout"),
    flag("failsafe_mode", Switch, "false", "failsafe"),
    missing(
        "tags.nofailover tags.failover_priority tags.nosync tags.sync_priority",
        "give the tags of all members: priority=1,1,0, sync_priority=1,2,1 or nosync=n2",
    ),
    missing("maximum_lag_on_syncnode synchronous_standby_names", REMOVE),
];

const LEASED: &str = "session, heartbeat, give_up_after, give_up_refused";

const SYNCHRONOUS: &str = "acks, promote, min_in_sync, max_in_sync";

const STANDBYS: Rule = |_, all| Ok(patroni_standbys(all));

/// The `retry_timeout` of Patroni.
const RETRY_TIMEOUT: Duration = Duration::from_secs(10);

/// How long Patroni tries to reach so many silent hosts of etcd (`api_execute` in patroni/dcs/etcd.py). After each
/// round it spends half of `retry_timeout` on a new list of hosts, without a look at its deadline.
fn time_of_retries(retry_timeout: Duration, hosts: u64) -> Duration {
    /// A pause of 0.1 to 0.9 s, and the shortest timeout of a connection; in milliseconds.
    const SECOND_ROUND: u64 = 1_500;
    let timeout = retry_timeout.as_nanos() / 1_000_000;
    Duration::from_millis(match hosts {
        // One attempt takes a third, and another round follows if it can begin in time.
        0 | 1 if timeout / 6 >= SECOND_ROUND => timeout * 4 / 3 + SECOND_ROUND,
        0 | 1 => timeout * 5 / 6,
        2 => timeout,
        _ => timeout + timeout / (2 * hosts),
    })
}

/// Patroni raises times that are too short, and lowers those that do not fit into `ttl`
/// (`_validate_and_adjust_timeouts` in patroni/config.py).
fn patroni_times(_: &Json, given: &Given) -> Meaning {
    let [ttl, wait, retry] = [("ttl", 20), ("loop_wait", 1), ("retry_timeout", 3)]
        .map(|(name, least)| time(&given.get(name)).max(Duration::from_secs(least)));
    let second = Duration::from_secs(1);
    let (wait, retry) = match ttl.saturating_sub(retry).saturating_sub(retry) {
        room if room >= second => (wait.min(room), retry),
        _ => (second, Duration::from_secs((ttl.as_nanos() / second.as_nanos() - 1) / 2)),
    };
    let give_up = wait.saturating_add(time_of_retries(retry, count(&given.get("etcd3.hosts"))));
    Ok(
        json!({ "session": ttl, "heartbeat": wait, "give_up_after": give_up, "give_up_refused": wait.saturating_add(retry) }),
    )
}

/// Only synchronous standbys are promoted, and a commit waits for them unless it is local.
fn patroni_standbys(given: &Given) -> Json {
    let (mode, commit) = (given.get("synchronous_mode"), given.get("synchronous_commit"));
    let copies = count(&given.get("synchronous_node_count")).max(1) + 1;
    let mut settings = match mode {
        Json::Bool(false) => json!({}),
        Json::Bool(true) => json!({ "promote": "in-sync", "max_in_sync": copies }),
        _ => json!({ "promote": "quorum" }),
    };
    if mode != false && commit != "off" && commit != "local" {
        settings["acks"] = if mode == true { json!("in-sync") } else { json!(copies) };
        settings["min_in_sync"] =
            json!(if given.get("synchronous_mode_strict") == true { 2 } else { 1 });
        if commit == "remote_write" {
            settings["flush"] = json!("primary-first");
        }
    } else if mode == "quorum" {
        // No standby is known to have a write, so there is no quorum to wait for.
        settings["promote"] = json!("longest");
    }
    // The window of loss is three times `wal_writer_delay`.
    if commit == "off" {
        (settings["flush"], settings["flush_every"]) = (json!("background"), json!("600ms"));
    }
    settings
}

fn adjust(root: &mut Settings, sources: &Sources<'_>) -> Option<Remark> {
    let (of_start, of_loop) = (split_start_up(root), name_loop_wait(root, sources));
    match (of_start, of_loop) {
        (Some(start), Some((path, words))) => Some((path, format!("{words}; {start}"))),
        (start, of_loop) => of_loop.or(start.map(|words| ("loop_wait", words))),
    }
}

/// Patroni itself starts within a second. What a longer start-up adds is PostgreSQL's, during which Patroni runs.
fn split_start_up(root: &mut Settings) -> Option<String> {
    /// That of the preset.
    const OWN: Duration = Duration::from_millis(906);
    let written =
        root.at("protocol.start_up").filter(|_| root.at(key::REPLAY_TIME.path).is_none())?;
    let (whole, origin): (Duration, _) = (written.read().ok()?, written.origin);
    let replay = Some(whole.saturating_sub(OWN)).filter(|it| !it.is_zero())?;

    for (path, time) in [("protocol.start_up", OWN), (key::REPLAY_TIME.path, replay)] {
        splice(root, path, origin, settings_at(&json!(time), origin)).ok()?;
    }
    Some(format!(
        "Patroni runs while PostgreSQL replays its log for {}",
        spoken(replay.as_millis_f64())
    ))
}

/// Patroni may have lowered the written time.
fn name_loop_wait(root: &mut Settings, sources: &Sources<'_>) -> Option<Remark> {
    let wait: Duration = root
        .at(key::HEARTBEAT.path)
        .filter(|_| sources.flagged.contains(&key::HEARTBEAT.path))?
        .read()
        .ok()?;
    Some(("loop_wait", format!("loop_wait in effect: {}", spoken(wait.as_millis_f64()))))
}

fn followers(written: &Json, all: &mut Followers<'_>) {
    // Refusals save the time by which silent hosts overrun `retry_timeout`.
    if let Some(silent) = shortest(&written["give_up_after"]) {
        let sooner = silent.saturating_sub(time_of_retries(RETRY_TIMEOUT, 3) - RETRY_TIMEOUT);
        let limit = if Some(sooner) > all.effective("heartbeat") { sooner } else { silent };
        all.follow("give_up_refused", json!(limit), "from `give_up_after`, as in Patroni");
        return;
    }
    let Some(heartbeat) = shortest(&written["heartbeat"]) else { return };
    let reason = "from `heartbeat`, as in Patroni";
    let silent = heartbeat.saturating_add(time_of_retries(RETRY_TIMEOUT, 3));
    all.follow("give_up_after", json!(silent), reason);
    all.follow("give_up_refused", json!(heartbeat.saturating_add(RETRY_TIMEOUT)), reason);
}
