//! Columns of the first screen say what their names say.

use rayon::prelude::*;
use records::codec::{decode, encode};
use sampling::sample;
use scenarios::registry;
use scenarios::scenario::of_text;
use sim_core::meaning::steady;
use sim_core::outcome::{Measure, Outcome};

use crate::driver::Desk;

fn run(text: &str, seed: u64) -> Outcome {
    let scenario = of_text("metrics", text).unwrap_or_else(|_| panic!("invalid:\n{text}"));
    scenario.points[0].simulation.run(seed)
}

#[track_caller]
fn value(run: &Outcome, name: &str) -> f64 {
    match run.measures().find(|(metric, _)| metric.name == name) {
        Some((_, Measure::Value(value))) => value,
        other => panic!("{name} is {other:?}"),
    }
}

fn screen(desk: &Desk, line: &str) -> String {
    desk.synod(&Vec::from_iter(line.split(' ').chain(["--no-figures", "-v"]))).out
}

/// The last cell of the column with this heading.
fn cell(screen: &str, heading: &str) -> Option<String> {
    let table = screen
        .lines()
        .skip_while(|line| !line.starts_with("  me") && !line.starts_with("  protocol "));
    let split = |line| str::split(line, "  ").map(str::trim).filter(|it| !it.is_empty()).collect();
    let rows: Vec<Vec<&str>> = table.take_while(|line| !line.is_empty()).map(split).collect();
    let is_it =
        |text: &&str| text.trim_start_matches("mean ").trim_end_matches(" (worst)") == heading;
    let from_end = rows.first()?.iter().rev().position(is_it)?;
    let row = rows.iter().rfind(|row| row.len() >= rows[0].len())?;
    Some(row[row.len() - 1 - from_end].to_owned())
}

#[test]
fn outage_ignores_deadline_and_idle_time() {
    let desk = Desk::new("outage_of_services");
    let services: Vec<_> = registry::entries().iter().filter(|it| it.about.is_service).collect();
    assert!(services.len() >= 12);
    sample(2, services).into_par_iter().for_each(|entry| {
        let outage = |name: &str, settings: &str| {
            let file = format!("{}-{name}.toml", entry.name);
            desk.put(
                &file,
                format!("protocol = \"{}\"\nduration = \"9s\"\n{settings}", entry.name),
            );
            let screen = screen(&desk, &format!("{file} seeds=0..2"));
            cell(&screen, "outage").unwrap_or_else(|| panic!("{screen}"))
        };
        let idle = outage("idle", "workload = { rate = \"3/s\", deadline = \"1ms\" }");
        assert_eq!(idle, "none", "{}", entry.name);
        let frozen = outage(
            "frozen",
            "workload = { rate = \"30/s\", timeout = \"5s\" }\n\
             fault = [{ kind = \"pause\", target = \"all\", at = \"2s\", for = \"2s\" }]",
        );
        let seconds = frozen.split_once(" s").and_then(|it| it.0.parse::<f64>().ok());
        assert!(seconds.is_some_and(|it| it > 1.8), "{}: {frozen}", entry.name);
    });
}

#[test]
fn comparison_shows_outage_within_deadline() {
    let words = ["compare", "hotstuff", "mysticeti", "slow-node=1", "duration=8s", "seeds=0..2"];
    let screen = Desk::new("short_outage").verbatim().synod(&words).out;
    assert!(screen.contains("  outage (worst)") && !screen.contains("none"), "{screen}");
}

/// Under loss, followers answer retries of old commands while nobody leads.
#[test]
fn repeated_answer_ends_no_outage() {
    for protocol in [
        "kind = \"raft\", election_timeout = \"1s..2s\"",
        "kind = \"multi-paxos\"",
        "kind = \"viewstamped-replication\"",
        "kind = \"pbft\"",
    ] {
        let text = format!(
            "protocol = {{ {protocol} }}\nduration = \"8s\"\nnetwork.loss = \"5%\"\n\
             fault = [{{ kind = \"crash\", target = \"leader\", at = \"3s\" }}]"
        );
        for seed in 0..4 {
            let run = run(&text, seed);
            // Answers that are in flight at the crash still arrive.
            let least = value(&run, "failover_ms") - 20.0;
            let outage = run.measures().find(|(metric, _)| metric.name == "unavailable_ms");
            // A wait that the end of the run cuts short was at least this long.
            let Some((_, Measure::Value(outage) | Measure::Censored(outage))) = outage else {
                panic!("{protocol}, seed {seed}: no outage");
            };
            assert!(outage > least, "{protocol}, seed {seed}");
        }
    }
}

/// Once the load has ended, only requests whose messages were lost still wait, for their timeout.
#[test]
fn overtaken_request_is_no_outage() {
    let text =
        "protocol = \"raft\"\nduration = \"8s\"\nnetwork.loss = \"3%\"\nworkload.until = \"4s\"";
    let mut outages: Vec<f64> =
        (0..5).map(|seed| value(&run(text, seed), "unavailable_ms")).collect();
    outages.sort_by(f64::total_cmp);
    assert!(outages[2] < 100.0, "{outages:?}");
}

#[test]
fn refusal_keeps_the_wait_before_it() {
    let text = "protocol = \"raft-kv\"\nduration = \"9s\"\n\
                fault = [{ kind = \"pause\", target = \"all\", at = \"3s\", for = \"2s\" }]\n\
                [workload]\ntimeout = \"5s\"\noperations = [\n\
                { at = \"1s\", do = \"put\", key = 0, value = 1 },\n\
                { at = \"3.5s\", do = \"cas\", key = 0, value = 2 },\n]";
    let run = run(text, 0);
    assert_eq!(value(&run, "ops_refused_count"), 1.0);
    assert!(value(&run, "unavailable_ms") >= 1_500.0);
}

#[test]
fn worst_failover_covers_later_losses() {
    let text = "nodes = 3\nprotocol = { kind = \"raft\", like = \"etcd\" }\nduration = \"60s\"\nrate = \"5/s\"\n\
                fault = [\n\
                { kind = \"deploy\", at = \"1s\", down = \"1s\", pause = \"2s\", set = { election_timeout = \"10s..12s\" } },\n\
                { kind = \"crash\", target = \"leader\", at = \"40s\" },\n]";
    let run = run(text, 0);
    assert!(value(&run, "failover_ms") < 100.0);
    assert!(value(&run, "failover_max_ms") > 9_000.0);
    let desk = Desk::new("two_failovers");
    desk.put("two.toml", text);
    let screen = screen(&desk, "two.toml seeds=0..2");
    assert!(cell(&screen, "failover").is_some_and(|it| it.contains(" s (")), "{screen}");
    assert!(cell(&screen, "leader changes").is_some(), "{screen}");
}

#[test]
fn columns_appear_where_they_occur() {
    let desk = Desk::new("occasional_columns");
    desk.put("lease.toml", "protocol = \"lease\"");
    let stale = "raft-kv protocol.reads=read_index max_staleness=2s clock_drift_bound=1% asks=nearest duration=5s";
    let lock = "lease.toml lock=true lease=60s renew=40s partition=leader give_up_after=50s";
    for (line, heading, expected) in sample(
        3,
        [
            ("raft duration=4s", "leader changes", None),
            ("raft crash=leader duration=8s", "leader changes", None),
            ("raft loss=30% duration=8s", "leader changes", Some("(")),
            ("raft-kv duration=4s", "stale reads", None),
            (stale, "stale reads", Some(" %")),
            (lock, "outage", Some(" s")),
            ("lease.toml crash=leader", "outage", None),
            ("plumtree nodes=200 limits.events=2000", "nodes missed", Some("run cut short")),
            ("gossip crash=n0 at=0s", "nodes missed", Some("rumour lost")),
        ],
    ) {
        let screen = screen(&desk, &format!("{line} seeds=0..2"));
        let found = cell(&screen, heading);
        assert!(screen.contains("\n  me"), "{line}: {screen}");
        assert_eq!(found.is_some(), expected.is_some(), "{line}: {screen}");
        assert!(found.unwrap_or_default().contains(expected.unwrap_or("")), "{line}: {screen}");
    }
}

/// Writers that have not read the key overwrite each other unseen, so all but the last are lost.
#[test]
fn lost_writes_are_counted() {
    for writers in [1, 2, 4] {
        let write = |client| {
            format!("{{ at = \"{}s\", client = {client}, do = \"put\", key = 0 }}", client + 1)
        };
        let operations: Vec<String> = (0..writers).map(write).collect();
        let text = format!(
            "protocol = {{ kind = \"quorum-store\", like = \"cassandra\" }}\nworkload.operations = [{}]",
            operations.join(", ")
        );
        assert_eq!(value(&run(&text, 0), "lost_writes_count"), f64::from(writers - 1));
    }
}

#[test]
fn paused_replica_lags() {
    let calm = "protocol = \"crdt\"\n";
    let paused = format!(
        "{calm}fault = [{{ kind = \"pause\", target = \"n1\", at = \"500ms\", for = \"5s\" }}]"
    );
    assert!(value(&run(calm, 0), "replica_lag_ms") < 1_000.0);
    assert!(value(&run(&paused, 0), "replica_lag_ms") > 4_500.0);
}

#[test]
fn message_rate_ignores_duration() {
    for kind in ["heartbeat", "swim"] {
        let [short, long] = ["1m", "10m"].map(|duration| {
            let text = format!("protocol = \"{kind}\"\nduration = \"{duration}\"");
            value(&run(&text, 0), "node_msgs_per_s")
        });
        assert!((short / long - 1.0).abs() < 0.05, "{kind}: {short} and {long}");
    }
}

#[test]
fn rare_tail_is_reported() {
    let desk = Desk::new("rare_tail");
    for (share, is_rare) in [("99.9999%", true), ("99%", false)] {
        let text = format!(
            "protocol = \"raft\"\nduration = \"5s\"\ndisk.sync = {{ dist = \"empirical\", points = \
             [[\"0%\", \"1ms\"], [\"{share}\", \"4ms\"], [\"100%\", \"60ms\"]] }}"
        );
        desk.put("disk.toml", text);
        let screen = screen(&desk, "disk.toml seeds=0..2");
        assert!(screen.contains("  median"), "{screen}");
        assert_eq!(screen.contains("too short for the tail of disk.sync"), is_rare, "{screen}");
    }
}

/// In a stored run the metrics of regions follow those of the problem, by position.
#[test]
fn added_metrics_shift_no_stored_ones() {
    let newest = [
        "abandoned_calls_count",
        "client_outage_ms",
        "availability_ratio",
        "outage_failed_ratio",
        "outage_failed_reads_ratio",
        "outage_failed_writes_ratio",
        "voters_left_count",
        "voters_count",
        "takeover_max_ms",
        "failed_calls_count",
        "agent_updates_count",
        "lost_updates_ratio",
        "overwritten_updates_ratio",
        "attempts_per_update_ratio",
        "starved_agents_count",
        "block_interval_ms",
        "finality_ms",
    ];
    let without_price =
        [("raft", 1), ("raft-kv", 1), ("abd", 1), ("crdt", 1), ("gossip", 1), ("concession", 2)];
    let older = [("raft", 4), ("raft-kv", 5), ("abd", 3), ("swim", 1), ("crdt", 2), ("gossip", 2)];
    for (kind, added) in without_price.into_iter().chain(older) {
        let text = format!("protocol = \"{kind}\"\nregions = [\"eu\", \"us\"]\nduration = \"4s\"");
        let point = of_text("stored", &text).expect("a scenario").points.remove(0);
        let (setup, metrics) = (point.simulation.setup(), point.entry.metrics);
        let mut outcome = point.simulation.run(0);
        let added = added + steady::ALL.iter().filter(|it| metrics.contains(&it.metric)).count();
        let added = added
            + if kind == "raft-kv" {
                ["lost writes", "their span", "two primaries"].len()
            } else {
                0
            };
        let added = added + metrics.iter().filter(|it| newest.contains(&it.name)).count();
        outcome.gauges.drain(metrics.len() - added..metrics.len());
        let back = decode(&encode(&outcome, setup), setup, metrics).expect("an outcome");
        assert_eq!(back.gauges, outcome.gauges, "{kind}");

        // What the sixth release lacks, the seventh, and the eighth.
        for lacking in [
            &newest[..],
            &["block_interval_ms", "finality_ms", "abandoned_calls_count"],
            &["finality_ms", "abandoned_calls_count"],
        ] {
            let mut outcome = point.simulation.run(0);
            outcome.gauges.retain(|it| !lacking.contains(&it.metric.name));
            let back = decode(&encode(&outcome, setup), setup, metrics).expect("an outcome");
            assert_eq!(back.gauges, outcome.gauges, "{kind}");
        }
    }
}

#[test]
fn closed_loop_shows_its_throughput() {
    let desk = Desk::new("closed_throughput");
    let closed = screen(&desk, "raft clients=2 think=86ms seeds=0..2");
    let shown = cell(&closed, "steady throughput").unwrap_or_else(|| panic!("{closed}"));
    let rate: f64 = shown.split([' ', '/']).next().and_then(|it| it.parse().ok()).expect("a rate");
    // Each client takes 86 ms to think and about 14 ms for an answer.
    assert!((19.0..21.0).contains(&rate), "{closed}");
    assert_eq!(cell(&screen(&desk, "raft seeds=0..2"), "steady throughput"), None);
}

/// Two replicas that exchange their states every 2 s meet within 2 s after the partition, and not at once.
#[test]
fn convergence_is_the_recovery_from_a_fault() {
    let line = "crdt nodes=2 interval=2s partition=n0 for=7s seeds=0..9";
    let screen = screen(&Desk::new("recovery_of_replicas"), line);
    let text = "nodes = 2\nprotocol = { kind = \"crdt\", interval = \"2s\" }\n\
                fault = [{ kind = \"partition\", target = \"n0\", for = \"7s\" }]";
    let mean = (0..9).map(|seed| value(&run(text, seed), "convergence_ms")).sum::<f64>() / 9.0;
    assert!((500.0..2_100.0).contains(&mean), "{mean}");
    assert!(screen.contains("requests until") && screen.contains("sent at once"), "{screen}");
}

/// M/M/1 at 80 % utilisation: 40 ms in the system, and 4 requests.
#[test]
fn queue_reaches_its_steady_state_by_default() {
    let text = "rate = \"100/s\"\n[protocol]\nkind = \"server\"\n\
                service = { dist = \"exponential\", mean = \"8ms\" }";
    let mean = |metric| (0..4).map(|seed| value(&run(text, seed), metric)).sum::<f64>() / 4.0;
    assert!((36.0..44.0).contains(&mean("decide_mean_ms")));
    assert!((3.6..4.4).contains(&mean("waiting_mean_count")));
}

#[test]
fn latency_of_a_far_region_is_no_outage() {
    let desk = Desk::new("far_region").verbatim();
    let line = "raft nodes=3 regions=frankfurt,london,sydney rate=10/s seeds=0..3";
    let screen = screen(&desk, line);
    assert!(screen.contains("  none  ") && !screen.contains("No answers"), "{screen}");
}

#[test]
fn loss_names_the_client_timeout() {
    Desk::new("loss_timeout").says(
        "raft loss=2% seeds=0..2 --no-figures",
        0,
        "clients retry after",
    );
}

#[test]
fn groups_replace_the_default_target_of_a_partition() {
    Desk::new("groups_word").says("run crdt nodes=3 partition groups=each for=1s", 0, "} | {");
}

#[test]
fn blocked_writes_are_a_partial_outage() {
    let line = "quorum-store nodes=3 read_quorum=2 crash=n1 for=6s rate=50/s seeds=0..3";
    let desk = Desk::new("blocked_writes").verbatim();
    assert!(
        screen(&desk, &format!("{line} write_quorum=3")).contains("93 % of the writes and 0 %")
    );
    assert!(!screen(&desk, &format!("{line} write_quorum=2")).contains("requests failed"));
}

#[test]
fn loss_lengthens_the_deadline_of_a_rumour() {
    let line = "gossip nodes=300 contact=push period=500ms rounds=synchronous loss=30% seeds=0..10";
    Desk::new("lossy_rumour").says(&format!("{line} --no-figures --no-extra-runs"), 0, "PASS");
}
