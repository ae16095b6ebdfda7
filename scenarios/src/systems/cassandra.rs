//! What is known of Cassandra.

use serde_json::json;
use sim_core::fault::{Exit, FaultKind as Kind};

use super::System;
use super::case::Case::{Both, Clocks, Ends, Not, Of, Own, PowerFailure, SeveralLost, Silence};
use super::case::{Case, ends};
use super::difference::Bound::{By, Computed, To, Unknown, WholeFault};
use super::difference::Figure::{Loss, Outage, Recovery, Unavailability};
use super::difference::{Difference, KEEPS_CONNECTIONS, differs, minor, starts_slowly};
use super::flag::Form::{Count, Millis, Seconds, Switch, Word};
use super::flag::{Flag, NO_SYNC, REMOVE, count, flag, missing};
use super::rules::level;
use super::runs::Runs;
use super::trials::Trials;

pub(super) const SYSTEM: System = System {
    name: "cassandra",
    title: "Cassandra",
    flags: FLAGS,
    differences: DIFFERENCES,
    checked: "hint_batch retransmit sloppy start_up peer_timeout dial_timeout",
    not_applicable: "claim each_region",
    old_values: "hint_ttl = \"10800s\"",
    // `commitlog_sync_period`.
    unsynced_millis: Some(10_000.0),
    trials: Some(Trials::disagreeing(
        "Cassandra 5.0.9 on one machine, where 12 of 21 figures agreed",
    )),
    ..System::PLAIN
};

const DIFFERENCES: &[Difference] = &[
// `num_tokens`.
differs("virtual nodes", Own(|runs| runs.without_quorum > 0.0), "has 16 tokens per node, so nearly any two nodes share some keys; here only neighbours do").worse(&[(Outage, Computed(|runs, _| runs.without_quorum))]),
differs("unsynced writes", PowerFailure, "syncs its commit log every 10 s, so a power failure can lose that much of acknowledged writes"),
// The manual of the Java driver, "Query timestamps".
differs("the clients' clocks", Clocks, "takes timestamps from its drivers, so the clients' clocks matter and not the servers'").better(&[(Loss, Unknown)]),
differs("copies for each data centre", Both(&Case::Sharded, &Own(loses_node_of_region)), "counts replication_factor in each data centre; here it counts the whole cluster").better(&[(Recovery, Unknown)]),
differs("the Python driver's routing", Silence, "drivers differ: with one of three nodes silent, Python's failed 41 % of its calls, and Java's 0.1 %").worse(&[(Unavailability, WholeFault)]),
differs("timeouts of coordinators", Of(&[Kind::OneWay]), "coordinators report a timeout, which drivers do not retry at another node").worse(&[(Outage, WholeFault)]),
differs("refused connections", Both(&Ends(Exit::Kill), &Not(&SeveralLost)), "drivers go to the next node at once if one refuses a connection").better(&[(Unavailability, Unknown)]),
// `AbstractCommitLogService`.
differs("unmarked log entries", Own(kills_write_quorum), "marks its commit log every 100 ms, and lost acknowledged writes when their replicas were killed").worse(&[(Loss, To(100.0))]),
starts_slowly("took up to 29 s to start on a busy machine").worse(&[(Recovery, By(29_000.0))]),
KEEPS_CONNECTIONS,
minor("stores a hint after 2 s, throttles hints in bytes, and stores none for a node that is down for 3 h"),
minor("asks one replica for a read at ONE; here all are asked and the fastest answers"),
];

fn loses_node_of_region(runs: &Runs<'_>) -> bool {
    let has_regions = runs.simulation.setup().network.regions.len() > 1;
    has_regions
        && runs
            .faults
            .iter()
            .any(|it| it.fault.kind() == Kind::Crash && !it.fault.is_loss_of_site())
}

fn kills_write_quorum(runs: &Runs<'_>) -> bool {
    let killed = runs.hit(&runs.only(|spec| ends(spec, Exit::Kill)).faults).count();
    u64::from(killed) >= count(&runs.protocol["write_quorum"]).max(1)
}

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
