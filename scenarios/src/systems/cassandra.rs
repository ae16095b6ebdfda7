//! What is known of Cassandra.

use std::collections::BTreeMap;

use serde_json::{Value as Json, json};
use sim_core::fault::{Exit, FaultKind as Kind};
use sim_core::settings::{Origin, Settings, Value};
use sim_core::setup::region_of;

use super::System;
use super::case::Circumstance::{Both, Clocks, Ends, Faults, Of, Own, PowerFailure};
use super::difference::Bound::{Computed, Unknown};
use super::difference::Figure::{Loss, Outage, Recovery};
use super::difference::{Difference, differs, minor};
use super::flag::Form::{Count, Decimal, Millis, Seconds, Switch, Word};
use super::flag::{Flag, NO_SYNC, REMOVE, flag, missing};
use super::rules::{Followers, Remark, Sources, level};
use super::trials::{Trials, is_loss};
use crate::base::document::{at_mut, splice};
use crate::base::key;
use crate::base::values::{plain, settings};

pub(super) const SYSTEM: System = System {
    name: "cassandra",
    title: "Cassandra",
    versions: "Cassandra 5 with the Java driver 4, or with the Python driver 3",
    has_shards: true,
    flags: FLAGS,
    own_words: &["replication_factor", "rf"],
    differences: DIFFERENCES,
    checked: "hint_batch retransmit sloppy",
    not_applicable: "claim each_region",
    // `commitlog_sync_period`.
    unsynced_millis: Some(10_000.0),
    // A restart reads the commit log only up to its last marker: `DEFAULT_MARKER_INTERVAL_MILLIS`.
    volatile_millis: Some(100.0),
    trials: Some(Trials {
        words: "Cassandra 5.0.9 on one machine, without fsync: 3 and 6 nodes; crash, kill, pause, partition",
        nodes: &[3, 6],
        covers: |fault| is_loss(fault) || [Kind::Pause, Kind::Partition].contains(&fault.kind()),
    }),
    followers,
    adjust: count_copies,
    ..System::PLAIN
};

const DIFFERENCES: &[Difference] = &[
differs("keys in every range", Own(|runs| runs.outage < 0.95 * runs.without_quorum), "has keys in every range of the ring, so nearly any two nodes share some; more keys= and a higher rate= find them").worse(&[(Outage, Computed(|runs, _| runs.without_quorum))]),
differs("unsynced writes", PowerFailure, "syncs its commit log every 10 s, so a power failure can lose that much of acknowledged writes"),
// The manual of the Java driver, "Query timestamps".
differs("the clients' clocks", Clocks, "takes timestamps from its drivers, so the clients' clocks order the writes; servers whose clocks are 2 s apart drop them").better(&[(Loss, Unknown)]),
differs("drivers and deadlines", Both(&Faults, &Own(|runs| driver(&runs.protocol).is_none())), "fails requests that the model's plain client takes to another node; driver=java models that").worse(&[(Recovery, Unknown)]),
// `Gossiper.stop`.
differs("the announcement of a stop", Own(|runs| Ends(Exit::Stop).holds(runs) || Of(&[Kind::Deploy]).holds(runs)), "tells its peers and clients when it stops; here they have to find out").better(&[(Recovery, Unknown)]),
// `PeriodicCommitLogService`.
differs("writes past a stalled disk", Of(&[Kind::DiskStall]), "blocks writes only once a sync is 15 s overdue").better(&[(Recovery, Unknown)]),
minor("throttles hints in bytes, loses the last 10 s of them in a kill, and stores none for a node that is down for 3 h"),
minor("chooses its tokens so that the nodes have equal shares; here they are random"),
];

/// The name of the driver that these settings of a quorum store use.
pub(crate) fn driver(protocol: &Json) -> Option<&'static str> {
    match protocol["driver"].as_str()? {
        _ if protocol["coordinator"] != "node" || protocol["sloppy"] == true => None,
        "java" => Some("Java driver"),
        "python" => Some("Python driver"),
        _ => None,
    }
}

fn followers(written: &Json, all: &mut Followers<'_>) {
    if written["driver"] == "python" {
        all.follow("request_timeout", json!("10s"), "the default of the Python driver");
    }
}

/// The replication factor counts in each data centre, and `copies` in the whole cluster.
fn count_copies(root: &mut Settings, sources: &Sources<'_>) -> Option<Remark> {
    // Quorums that are written as numbers were chosen for the three copies of the default.
    let is_written = |key: &str| {
        !sources.written[key].is_null()
            && !sources.flagged.contains(&format!("protocol.{key}").as_str())
    };
    if !sources.flagged.contains(&key::COPIES.path)
        && ["copies", "read_quorum", "write_quorum"].into_iter().any(is_written)
    {
        return None;
    }

    let zones = plain(root.at("network.regions")?);
    let mut sizes: BTreeMap<&str, usize> = BTreeMap::new();
    for (name, nodes) in zones.as_object()? {
        *sizes.entry(region_of(name)).or_default() += nodes.as_array()?.len();
    }
    let copies = at_mut(root, key::COPIES.path).filter(|_| sizes.len() > 1)?;
    let factor: usize = copies.read().ok()?;

    let total: usize = sizes.values().map(|size| factor.min(*size)).sum();
    copies.value = Value::Integer(total as i64);
    assume_local_one(root, sources);
    let cap = if total < factor * sizes.len() { ", capped at its nodes" } else { "" };
    Some((
        key::COPIES.path,
        format!("replication factor {factor} in each data centre{cap}: {total} copies"),
    ))
}

/// The default of both drivers. It differs from `ONE` only with several data centres.
fn assume_local_one(root: &mut Settings, sources: &Sources<'_>) {
    const LEVELS: [&str; 2] = ["workload.read_levels", "workload.write_levels"];
    let has_quorum =
        ["read_quorum", "write_quorum"].iter().any(|key| !sources.written[key].is_null());
    if has_quorum || LEVELS.iter().any(|path| root.at(path).is_some()) {
        return;
    }
    for path in LEVELS {
        // A section that is no table is reported where it is read.
        let _ = splice(root, path, Origin(0), settings(&json!({ "local-one": "100%" })));
    }
}

const FLAGS: &[Flag] = &[
    flag("replication_factor rf", Count, "3", "copies"),
    flag(
        "consistency consistency_level",
        Word(&["one", "two", "three", "quorum", "all", "local_one", "local_quorum", "each_quorum"]),
        "LOCAL_ONE",
        "read_quorum, write_quorum, or workload.read_levels, workload.write_levels, each_region",
    )
    .by(|it, _| {
        if let Some(name @ ("local_one" | "local_quorum" | "each_quorum")) = it.as_str() {
            let local =
                json!({ if name == "local_one" { "local-one" } else { "local-quorum" }: "100%" });
            let mut settings =
                json!({ "workload.read_levels": local, "workload.write_levels": local });
            if name == "each_quorum" {
                settings["each_region"] = json!(true);
            }
            return Ok(settings);
        }
        // The number of copies is known only with the data centres.
        let replicas = match it.as_str() {
            Some("quorum") => json!("majority"),
            Some("all") => json!("all"),
            _ => json!(level(it, &Json::Null)),
        };
        Ok(json!({ "read_quorum": replicas, "write_quorum": replicas }))
    }),
    flag("read_repair", Word(&["blocking", "none"]), "BLOCKING", "read_repair")
        .by(|it, _| Ok(json!({ "read_repair": if it == "none" { "never" } else { "sync" } }))),
    flag("hinted_handoff_enabled", Switch, "true", "hints")
        .by(|it, _| Ok(json!({ "hints": if it == true { "each-miss" } else { "too-few" } }))),
    flag("gc_grace_seconds", Seconds, "864000", "hint_ttl"),
    flag("write_request_timeout write_request_timeout_in_ms", Millis, "2000", "write_timeout"),
    flag("read_request_timeout read_request_timeout_in_ms", Millis, "5000", "read_timeout"),
    flag("phi_convict_threshold", Decimal, "8", "phi_threshold"),
    missing("commitlog_sync commitlog_sync_period", NO_SYNC),
    missing("hinted_handoff_throttle", "the nearest key is hint_batch"),
    missing("max_hint_window speculative_retry", REMOVE),
];
