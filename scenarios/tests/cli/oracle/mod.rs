//! A second, naive computation of the first-screen columns, from the trace of a run.
//!
//! It follows the definitions in `docs/reference/metrics.md` and shares no code with the ledger or the gauges.

mod events;
mod problems;
mod service;

use std::collections::BTreeSet;

use rayon::prelude::*;
use sampling::is_whole_range;
use scenarios::registry;
use scenarios::scenario::of_text;
use sim_core::outcome::Measure;
use sim_core::rng::{Random as _, Stream, Streams};
use sim_core::simulation::Entry;

use self::events::{LATENCY_MS, Run};

/// Fault schedules for each protocol.
const DRAWS: u64 = 6;

/// Settings with which followers answer reads.
const STALE_READS: &str =
    ", reads = \"read_index\", max_staleness = \"2s\", clock_drift_bound = \"1%\"";

/// Columns that the trace does not determine.
const NOT_IN_TRACES: [(&str, &str); 11] = [
    ("bytes_sent", "steps have no sizes"),
    ("bytes_per_update", "steps have no sizes"),
    ("tokens_count", "steps have no prices"),
    ("price_units", "steps have no prices"),
    ("price_per_job_units", "steps have no prices"),
    ("tokens_per_job_ratio", "steps have no prices"),
    ("condorcet_ratio", "needs the private preferences of the agents"),
    ("truth_error_units", "needs the true value"),
    ("attack_success_ratio", "needs the access policy"),
    ("updates_discarded_count", "needs the timestamps of a last-write-wins register"),
    ("lost_writes_count", "is counted after the end of the run, at rest"),
];

fn scenario(kind: &str, faults: &str) -> String {
    let duration = if ["swim", "heartbeat", "lease"].contains(&kind) { 40 } else { 8 };
    let reads = if kind == "raft-kv" { STALE_READS } else { "" };
    format!(
        "duration = \"{duration}s\"\nprotocol = {{ kind = \"{kind}\"{reads} }}\n\
         network.latency = \"{LATENCY_MS}ms\"\n{faults}"
    )
}

/// Up to two faults in a row, in some schedules under message loss. They begin within `busy_ms`.
fn faults(entry: &Entry, nodes: u32, busy_ms: f64, seed: u64) -> String {
    let mut random = Streams::new(seed).chacha(Stream::Load, entry.name.len() as u64);
    let mut text = String::new();
    if seed % 2 == 1 {
        text += "network.loss = \"8%\"\n";
    }
    let has_leader = entry.marks.iter().any(|mark| mark.name == "leader_changed");
    let busy_us = (busy_ms * 1e3) as u64 + 10;
    let mut at_us = busy_us / 4 + random.below(busy_us / 4);
    let count = 1 + seed / 2 % 2;
    for place in 1..=count {
        let target = if has_leader && random.below(4) > 0 {
            "leader".to_owned()
        } else {
            format!("n{}", random.below(nodes.into()))
        };
        let lasts_us = busy_us / 10 + random.below(busy_us / 6);
        let lasts = format!("for = \"{lasts_us}us\"");
        let fault = match random.below(5) {
            0 if place == count => format!("\"crash\"\ntarget = \"{target}\"\npermanent = true"),
            1 => format!("\"pause\"\ntarget = \"{target}\"\n{lasts}"),
            2 => format!("\"pause\"\ntarget = \"all\"\n{lasts}"),
            3 if nodes > 2 => format!("\"partition\"\ngroups = [[\"{target}\"]]\n{lasts}"),
            _ => format!("\"crash\"\ntarget = \"{target}\"\nrestart_after = \"{lasts_us}us\""),
        };
        text += &format!("[[fault]]\nat = \"{at_us}us\"\nkind = {fault}\n");
        at_us += lasts_us + busy_us / 10;
    }
    format!("budget = {nodes}\n{text}")
}

fn agree(expected: Measure, found: Measure, tolerance: f64) -> bool {
    match (expected, found) {
        (Measure::None, Measure::None) => true,
        (Measure::Value(one), Measure::Value(other))
        | (Measure::Censored(one), Measure::Censored(other)) => {
            (one - other).abs() <= tolerance * one.abs().max(1e-3)
        }
        _ => false,
    }
}

/// The metrics that had a value in the runs of a protocol, and the disagreements.
fn check(entry: &Entry) -> (BTreeSet<&'static str>, Vec<String>) {
    let (mut compared, mut errors) = (BTreeSet::new(), Vec::new());
    let (mut schedule, mut busy_ms) = (String::new(), None);
    for seed in 0..=DRAWS {
        let text = scenario(entry.name, &schedule);
        let read = of_text("oracle", &text).unwrap_or_else(|_| panic!("invalid:\n{text}"));
        let simulation = read.points[0].simulation.as_ref();
        let (outcome, run) = Run::of(simulation, entry, seed);
        let busy_ms = *busy_ms.get_or_insert(run.end);
        schedule = faults(entry, run.nodes, busy_ms, seed + 1);
        if outcome.is_cut {
            errors.push(format!("seed {seed} was cut short:\n{text}"));
            continue;
        }
        for column in simulation.facts().columns.iter().filter(|column| !column.is_property) {
            let name = column.metric;
            if NOT_IN_TRACES.iter().any(|(known, _)| *known == name) {
                continue;
            }
            let expected = service::metric(&run, name)
                .or_else(|| problems::metric(&run, name))
                .unwrap_or_else(|| panic!("the column {name} needs an oracle"));
            let found = outcome.measures().find(|(metric, _)| metric.name == name);
            let found = found.map_or(Measure::None, |(_, measure)| measure);
            // A request that is still in flight at the end has no step.
            let tolerance = if name == "msgs_per_op_ratio" && run.is_remote { 0.005 } else { 1e-6 };
            if !agree(expected, found, tolerance) {
                let kind = entry.name;
                errors.push(format!(
                    "{kind} seed {seed}: {name} is {found:?}, expected {expected:?}\n{text}"
                ));
            }
            if matches!(found, Measure::Value(value) if value > 0.0) {
                compared.insert(name);
            }
        }
    }
    (compared, errors)
}

#[test]
fn columns_match_the_trace() {
    // Between them, these have all the columns that are required below.
    let few = ["crdt", "heartbeat", "lease", "primary-backup", "raft-kv", "swim"];
    let is_taken = |entry: &&Entry| is_whole_range() || few.contains(&entry.name);
    let results: Vec<_> = registry::entries().par_iter().filter(is_taken).map(check).collect();
    let errors: Vec<&str> = results.iter().flat_map(|it| &it.1).map(String::as_str).collect();
    assert!(errors.is_empty(), "{} disagreements:\n{}", errors.len(), errors.join("\n"));
    // These occur only under some faults, which the draws must include.
    let compared: BTreeSet<&str> = results.iter().flat_map(|it| it.0.iter().copied()).collect();
    for name in [
        "failover_max_ms",
        "leader_changes_count",
        "stale_reads_ratio",
        "detect_all_ms",
        "takeover_ms",
        "two_primaries_ms",
        "replica_lag_ms",
    ] {
        assert!(compared.contains(name), "no run had {name}, only {compared:?}");
    }
}
