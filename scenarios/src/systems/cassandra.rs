//! What is known of Cassandra.

use serde_json::json;

use super::System;
use super::case::Case;
use super::case::Case::{Both, Clocks, Minor, PowerFailure, SeveralLost};
use super::flag::Form::{Count, Millis, Seconds, Switch, Word};
use super::flag::{Flag, NO_SYNC, REMOVE, flag, missing};
use super::rules::level;

pub(super) const SYSTEM: System = System {
    name: "cassandra",
    title: "Cassandra",
    flags: FLAGS,
    differences: DIFFERENCES,
    checked: "hint_batch retransmit sloppy",
    not_applicable: "claim each_region",
    old_values: "hint_ttl = \"10800s\"",
    // `commitlog_sync_period`.
    unsynced_millis: Some(10_000.0),
    has_virtual_nodes: true,
    ..System::PLAIN
};

const DIFFERENCES: &[(Case, &str)] = &[
    // `num_tokens`.
    (
        Both(&SeveralLost, &Case::Sharded),
        "has 16 tokens per node, so nearly any two nodes share some keys; here only neighbours do",
    ),
    (
        PowerFailure,
        "syncs its commit log every 10 s, so a power failure can lose that much of acknowledged writes",
    ),
    // The manual of the Java driver, "Query timestamps".
    (
        Clocks,
        "takes timestamps from its drivers, so the clients' clocks matter and not the servers'",
    ),
    (
        Minor,
        "stores a hint after 2 s, throttles hints in bytes, and stores none for a node that is down for 3 h",
    ),
    (Minor, "asks one replica for a read at ONE; here all are asked and the fastest answers"),
];

const FLAGS: &[Flag] = &[
    flag("replication_factor", Count, "3", "copies"),
    flag(
        "consistency consistency_level",
        Word(&["one", "two", "three", "quorum", "all", "local_one", "local_quorum", "each_quorum"]),
        "ONE",
        "read_quorum, write_quorum, or workload.read_levels, workload.write_levels, each_region",
    )
    .by(|it, all| {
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
        let replicas = level(it, &all.get("replication_factor"));
        Ok(json!({ "read_quorum": replicas, "write_quorum": replicas }))
    }),
    flag("read_repair", Word(&["blocking", "none"]), "BLOCKING", "read_repair")
        .by(|it, _| Ok(json!({ "read_repair": if it == "none" { "never" } else { "sync" } }))),
    flag("hinted_handoff_enabled", Switch, "true", "hints")
        .by(|it, _| Ok(json!({ "hints": if it == true { "each-miss" } else { "too-few" } }))),
    flag("gc_grace_seconds", Seconds, "864000", "hint_ttl"),
    flag("write_request_timeout write_request_timeout_in_ms", Millis, "", "workload.timeout"),
    missing("commitlog_sync commitlog_sync_period", NO_SYNC),
    missing("hinted_handoff_throttle", "the nearest key is hint_batch"),
    missing("max_hint_window phi_convict_threshold speculative_retry", REMOVE),
];
