//! Benchmarks measure a steady state, and their faults are judged by what happens without them.

use rayon::prelude::*;
use sampling::{sample, size};
use serde_json::Value as Json;
use sim_core::rng::{Random as _, Stream, Streams};

use crate::benchmark::{STEADY, curves, metrics, near, peak};
use crate::driver::Desk;

/// Enough nodes for each log to tolerate a fault.
pub(crate) fn nodes_of(words: &str) -> u32 {
    if words.starts_with("minimmit") { 6 } else { 4 }
}

#[test]
#[ignore = "long: a curve and two long runs of every log"]
fn a_long_run_of_every_log_carries_nine_tenths_of_its_peak_and_not_a_fifth_more() {
    let logs = protocols::REGISTRY.iter().filter(|it| it.problem == "log").map(|it| it.name);
    let logs = Vec::from_iter(logs.chain(["jolteon mempool=shared", "mysticeti submit=one"]));
    let check = |(number, words): (usize, &&str)| {
        let desk = Desk::new(&format!("long-run-{number}"));
        let line = format!(
            "{words} nodes={} latency=20ms uplink=100Mbit payload=4kB batch=500",
            nodes_of(words)
        );
        let peak = peak(&curves(&desk, &line)[0]);

        // The loads of the curve have its timeouts, and differ from this run only in their rate and length.
        let carried = |share: f64| {
            let rate = (share * peak).round();
            let line = format!(
                "{line} curve={{}} rate={rate}/s warm_up=60s workload.until=120s limits.events=200000000"
            );
            metrics(&desk, &line, [STEADY])[0] / rate
        };
        let (below, above) = (carried(0.9), carried(1.2));
        (below < 0.98 || above > 0.95).then(|| format!("{line}: {below} and {above} of {peak}/s"))
    };
    assert_eq!(Vec::from_par_iter(logs.par_iter().enumerate().filter_map(check)), [""; 0]);
}

#[test]
#[ignore = "long: curves with large blocks"]
fn blocks_that_still_grow_are_no_overload() {
    let desk = Desk::new("growing-blocks");
    let lan = "pbft hotstuff simplex nodes=4 latency=1ms cost.sign=20us cost.verify=60us cores=4 payload=128B client_batch=10";
    for curve in curves(&desk, lan) {
        assert!(peak(&curve) >= 200_000.0, "{curve}");
    }

    let wan = "hotstuff jolteon simplex mysticeti nodes=10 regions=washington,dallas,frankfurt,tokyo,sydney payload=512B \
               uplink=200Mbit tcp=true client_batch=20";
    for curve in curves(&desk, wan) {
        assert!(peak(&curve) >= 4_000.0, "{curve}");
        let busy = curve["limit"]["utilisation"].as_f64().unwrap_or(1.0);
        assert!(busy >= 0.9 || curve["limit"]["resource"] == "batch", "{curve}");
    }
    let table = desk.text("results/latest/runs.csv");
    for row in csv::Reader::from_reader(table.as_bytes()).deserialize() {
        let row: std::collections::BTreeMap<String, String> = row.unwrap();
        let offered = row.iter().find(|(column, _)| column.contains("rate")).unwrap().1;
        let [offered, carried] =
            [offered.trim_end_matches("/s"), &row[STEADY]].map(|it| it.parse::<f64>().unwrap());
        assert!(carried <= offered, "{row:?}");
    }
}

#[test]
fn a_repeated_curve_does_not_search_again() {
    let desk = Desk::new("stored-peaks");
    let line =
        "curve raft nodes=3 latency=1ms payload=10kB uplink=100Mbit client_batch=2 --no-figures";
    let searches = |line: &str| desk.says(line, 0, "limited by").err.contains("searching");
    assert_eq!([searches(line), searches(line)], [true, false]);
    assert!(searches(&line.replace("100Mbit", "50Mbit")));
}

/// A request waits for the turn of its replica, up to 2 s. That is long beside the load, but the same for all requests.
#[test]
fn a_long_latency_is_no_overload() {
    let desk = Desk::new("long-latency");
    let line = "simplex submit=one nodes=10 latency=100ms view_change_timeout=1s warm_up=500ms workload.until=4s seeds=0..1 --no-figures";
    let said = desk.says(&format!("{line} rate=50/s"), 0, "latency p50");
    assert!(!said.out.to_lowercase().contains("overloaded"), "{said:?}");
    desk.says(&format!("{line} rate=200/s batch=1 --no-fail"), 0, "verloaded");
}

/// Draws a stall, and checks that it is called an outage if it is ten times as long as any latency without it.
fn check_stall(turn: u64) -> bool {
    let desk = Desk::new(&format!("stall-{turn}")).verbatim();
    let mut random = Streams::new(turn).chacha(Stream::Load, 0);
    let mut pick = |all: &[&'static str]| all[random.below(all.len() as u64) as usize];
    let system = format!(
        "{} nodes=4 {} timeout={} rate={}/s workload.until=12s",
        pick(&["jolteon", "raft", "pbft", "abd", "tendermint", "multi-paxos-kv"]),
        pick(&["regions=washington,dallas,frankfurt,london", "latency=1ms", "latency=5ms"]),
        pick(&["60s", "500ms", "5s"]),
        pick(&["10", "20", "50"]),
    );
    let fault = format!(
        "{} at={} for={}",
        pick(&["partition=[n0,n1]", "pause=all", "crash=[n0,n1]"]),
        pick(&["0s", "1s", "3s"]),
        pick(&["1500ms", "3s", "8s"]),
    );
    let [longest] = metrics(&desk, &format!("{system} --seed {turn}"), ["decide_max_ms"]);
    let [wait] = metrics(&desk, &format!("{system} {fault} --seed {turn}"), ["unavailable_ms"]);

    let said =
        desk.says(&format!("{system} {fault} seeds={turn}..{} --no-extra-runs", turn + 1), 0, "");
    let is_stall = wait >= 10.0 * longest;
    for output in [said.out, desk.text("results/latest/report.html")] {
        assert!(
            !is_stall || !output.to_lowercase().contains("no outage"),
            "{system} {fault}: {wait} ms"
        );
    }
    is_stall
}

#[test]
#[ignore = "long: sweeps with their pages"]
fn a_stall_is_always_an_outage() {
    let stalls = (0..24_u64).into_par_iter().filter(|turn| check_stall(*turn)).count();
    assert!(stalls >= 8, "only {stalls} draws have a stall");
}

#[test]
fn a_long_timeout_hides_no_stall() {
    let desk = Desk::new("hidden-stall");
    let line = "jolteon nodes=4 regions=washington,dallas,frankfurt,london timeout=60s rate=50/s partition=[n0,n1] for=20s \
                workload.until=30s seeds=0..1 --no-figures";
    for (at, outage) in sample(1, [("5s", "21.4 s"), ("0s", "19.8 s")]) {
        desk.says(&format!("{line} at={at}"), 0, &format!("No answers for {outage}"));
    }
}

#[test]
fn a_follower_that_catches_up_costs_raft_no_leader() {
    let desk = Desk::new("catching-up");
    let line = "raft first_leader=0 nodes=5 latency=10ms payload=4kB uplink=100Mbit rate=450/s crash=n3 at=4s for=5s workload.until=20s";
    for seed in 0..size(1, 4) {
        let [changes, tail] = metrics(
            &desk,
            &format!("{line} --seed {seed}"),
            ["leader_changes_count", "decide_p99_ms"],
        );
        assert!(changes == 0.0 && tail < 300.0, "{changes} changes, {tail} ms");
    }
}

/// The longest latency is that of the first request of the partition, so all else is the time to recover.
#[test]
fn batches_that_waited_leave_when_the_link_returns() {
    let line = "hotstuff mempool=shared nodes=4 latency=20ms payload=512B client_batch=100 rate=2000/s retry=never timeout=60s \
                client_placement=[n0,n1,n2,n3] timeout_factor=none view_change_timeout=1s partition=[n0,n1] at=3s for=20s workload.until=35s";
    let [longest] = metrics(&Desk::new("waiting-batches"), line, ["decide_max_ms"]);
    assert!((20_000.0..23_000.0).contains(&longest), "{longest}");
}

#[test]
fn mysticeti_and_tendermint_can_be_paced_like_the_others() {
    let desk = Desk::new("common-pacing");
    let crashed = "nodes=7 latency=10ms sync=0ms crash=[n1,n2] at=0s view_change_timeout=500ms rate=20/s warm_up=1s workload.until=9s";
    let of = |words: &str, metric| metrics(&desk, &format!("{words} {crashed}"), [metric])[0];
    for protocol in sample(1, ["mysticeti", "tendermint"]) {
        // The second of two failed leaders in a row is waited for three times as long.
        let [constant, tripled] = ["none", "3"]
            .map(|it| of(&format!("{protocol} timeout_factor={it}"), "unavailable_ms"));
        assert!(tripled - constant > 900.0, "{protocol}: {constant} and {tripled} ms");
    }

    // A turn of ten rounds costs one timeout, as a turn of one does.
    let [short, long] = [1, 10].map(|it| {
        of(&format!("mysticeti timeout_factor=none leader_views={it}"), "unavailable_ms")
    });
    assert!(long < short + 300.0, "{short} and {long} ms");
}

#[test]
#[ignore = "long: a comparison with extra runs"]
fn a_lead_that_comes_from_a_default_is_not_ranked() {
    let desk = Desk::new("equal-defaults").verbatim();
    let line = "compare raft viewstamped-replication nodes=5 latency=10ms crash=leader seeds=0..30 --no-figures";
    let wins = |line: &str| {
        let said: Json =
            serde_json::from_str(&desk.says(&format!("{line} --format json"), 0, "").out).unwrap();
        said["conclusion"]["wins"].to_string().contains("failover")
    };
    desk.says(line, 0, "is gone with view_change_timeout=225ms");
    assert!(!wins(line));
    desk.says(&line.replace("--no-figures", "--chart it.svg"), 0, "it.svg");
    assert!(desk.text("it.svg").contains("default"));

    // What the user has set is the question.
    assert!(wins(&line.replace("replication", "replication:view_change_timeout=150ms")));
}

#[test]
fn block_time_and_finality_are_whole_message_delays() {
    let desk = Desk::new("finality");
    for (words, block_time, finality) in sample(
        3,
        [
            ("minimmit", 2.0, 2.0),
            ("pbft", 3.0, 3.0),
            ("hotstuff", 2.0, 7.0),
            ("hotstuff mempool=digests", 2.0, 7.0),
            ("jolteon", 2.0, 5.0),
            ("simplex", 2.0, 3.0),
            ("tendermint", 3.0, 3.0),
            ("mysticeti", 1.0, 3.0),
        ],
    ) {
        let line = format!(
            "{words} nodes={} latency=10ms sync=0ms message_cost=0us rate=500/s warm_up=1s workload.until=3s",
            nodes_of(words)
        );
        let found = metrics(&desk, &line, ["block_interval_ms", "finality_ms"]);
        near(found[0], 10.0 * block_time);
        near(found[1], 10.0 * finality);
    }
}

#[test]
#[ignore = "long: a curve with its figures"]
fn finality_can_be_the_axis_of_a_curve() {
    let desk = Desk::new("finality-axis");
    desk.says("curve simplex minimmit nodes=6 latency=10ms payload=4kB uplink=100Mbit client_batch=2 --no-figures", 0, "peak");
    for (metric, words) in [("finality_ms", "Finality"), ("block_interval_ms", "Block interval")] {
        let chart = format!("name = 'it', x = '{STEADY}', y = '{metric}'");
        desk.synod(&["report", "results/latest", "--chart", &chart]).exits(0);
        let svg = desk.text("results/latest/figures/fig-it.svg");
        assert!(svg.contains(words) && svg.contains("minimmit"), "{svg}");
    }
}

#[test]
fn each_limited_interface_bounds_the_throughput() {
    let desk = Desk::new("interfaces");
    for tcp in sample(1, [false, true]) {
        // 10 MB/s carry 1,000 payloads, less the headers of TCP.
        for (words, bound) in [
            ("raft downlink=80Mbit", 1_000.0),
            ("raft client_uplink=80Mbit", 1_000.0),
            ("simplex mempool=digests client_uplink=80Mbit", 250.0),
            ("raft-kv reads=100% client_downlink=80Mbit", 1_000.0),
        ] {
            let carried = |share: f64| {
                let line = format!(
                    "{words} nodes=4 clients=1 rate={}/s arrivals=even payload=10kB latency=1ms tcp={tcp} timeout=9s warm_up=500ms workload.until=2s",
                    (share * bound).round()
                );
                metrics(&desk, &line, [STEADY])[0] / bound
            };
            near(carried(0.9), 0.9);
            assert!(carried(1.3) < 1.01, "{words} tcp={tcp}");
        }
    }
    desk.says("raft downlink=0", 3, "at least 1 byte");
}

#[test]
fn a_benchmark_has_no_clients_at_dead_replicas() {
    let desk = Desk::new("dead-replicas");
    let line = "simplex submit=one retry=never nodes=7 latency=5ms crash=[n2,n5] at=0s timeout=9s warm_up=1s workload.until=4s";
    let lost = |line: &str| metrics(&desk, line, ["ops_pending_count"])[0];
    assert_eq!(lost(line), 0.0);
    assert!(lost(&format!("{line} clients=7")) > 50.0);
}

#[test]
fn a_store_beside_a_log_gets_only_writes() {
    let desk = Desk::new("only-writes");
    let line = "epaxos nodes=3 payload=1kB workload.until=2s seeds=0..1";
    desk.says(line, 0, "50 % reads");
    desk.says(&format!("raft {line}"), 0, "reads – 0%");
}

/// Raft's leader stays in office while there is no quorum, so its failover lacks that time.
#[test]
fn a_failover_is_not_ranked_without_the_time_of_the_fault() {
    let line = "compare raft pbft nodes=4 partition=[n0,n1] for=9s seeds=0..5";
    let said = Desk::new("failover-without-quorum").says(line, 0, "a tie");
    assert!(!said.out.contains("significantly better"), "{said:?}");
}

/// The uplink carries 39 requests a second. So few cannot show a steady state in four seconds.
#[test]
fn a_short_load_does_not_shorten_the_search() {
    let desk = Desk::new("short-load");
    let line = "raft batch=1 nodes=3 payload=16kB uplink=10Mbit warm_up=1s until=5s";
    let curve = &curves(&desk, line)[0];
    assert!((28.0..40.0).contains(&peak(curve)), "{curve}");
}

#[test]
fn a_backlog_of_epaxos_is_executed_as_soon_as_its_last_outcome_is_known() {
    let line = "epaxos nodes=5 regions=washington,dallas,frankfurt,tokyo,sydney rate=1500/s until=3s \
                crash=n1 at=1500ms for=500ms seeds=1 --no-extra-runs";
    let (_, runs) = crate::teams::sweep(&Desk::new("epaxos-backlog"), line);

    // A replica that walks its whole backlog for each outcome has these latencies too.
    let latencies = ["decide_p50_ms", "decide_max_ms"].map(|metric| runs[0].get(metric));
    assert_eq!(latencies, [1521.401405, 2574.070761]);
}

#[test]
#[ignore = "long: a comparison with extra runs"]
fn a_lead_that_comes_from_the_growth_of_timeouts_is_not_ranked() {
    let desk = Desk::new("equal-growth").verbatim();
    let line = "compare simplex tendermint nodes=13 latency=10ms crash=[n1,n2,n3,n4] at=2s rate=20/s seeds=0..10 --no-figures";
    let said = desk.says(line, 0, "is gone with timeout_factor=none on both sides");
    assert!(!said.out.contains("significantly"), "{}", said.out);

    // What the user has set is the question.
    desk.says(&format!("{line} timeout_factor=none"), 0, "simplex is significantly better");
}
