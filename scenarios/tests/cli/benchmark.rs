//! The benchmark model against exact values; curves, variants and their figures.

use sampling::{is_whole_range, sample, size};
use serde_json::Value as Json;

use crate::driver::Desk;

pub(crate) const STEADY: &str = "steady_throughput_per_s";

pub(crate) fn metrics<const N: usize>(desk: &Desk, line: &str, names: [&str; N]) -> [f64; N] {
    let words =
        Vec::from_iter(["run", "--no-fail", "--format", "json"].into_iter().chain(line.split(' ')));
    let run: Json = serde_json::from_str(&desk.synod(&words).exits(0).out).expect("JSON");
    names.map(|name| {
        run["metrics"][name]["value"].as_f64().unwrap_or_else(|| panic!("no {name} in {run}"))
    })
}

#[test]
fn every_copy_of_a_payload_counts() {
    let desk = Desk::new("payload-copies");
    let mut errors = Vec::new();
    for (words, copies) in sample(
        4,
        [
            // From the client to the leader, and from there to three followers.
            ("raft first_leader=0", 4.0),
            ("multi-paxos", 4.0),
            ("viewstamped-replication", 4.0),
            ("pbft", 4.0),
            // The client sends to all four.
            ("hotstuff", 7.0),
            ("tendermint", 7.0),
            ("jolteon", 7.0),
            ("simplex", 7.0),
            ("mysticeti submit=one", 4.0),
            // To one replica, which spreads it. Proposals have none.
            ("jolteon mempool=shared", 4.0),
            ("hotstuff mempool=shared", 4.0),
            // To all four, and no further.
            ("hotstuff mempool=digests", 4.0),
            // The commit repeats the command.
            ("epaxos reads=0%", 7.0),
            // Only answers have the value that was read.
            ("raft-kv reads=100%", 1.0),
            ("multi-paxos-kv reads=100%", 1.0),
            ("pbft-kv reads=100%", 4.0),
            ("abd reads=100% preloaded=true", 8.0),
            ("quorum-store reads=0% copies=all", 4.0),
        ],
    ) {
        let line = format!("{words} nodes=4 clients=1 think=100ms requests=40 latency=1ms");
        let [plain] = metrics(&desk, &line, ["bytes_sent"]);
        let [bytes, ops] =
            metrics(&desk, &format!("{line} payload=1kB"), ["bytes_sent", "ops_count"]);
        let found = (bytes - plain) / 1_000.0 / ops;
        errors.extend(((found / copies - 1.0).abs() > 0.05).then(|| format!("{words}: {found}")));
    }
    assert_eq!(errors, [""; 0]);
}

#[test]
fn the_uplink_of_a_leader_bounds_its_throughput() {
    let desk = Desk::new("payload-bound");
    let mut errors = Vec::new();
    let mut check = |words: &str, copies: u32| {
        let line = format!(
            "{words} payload=10kB uplink=400Mbit clients=20 think=0ms latency=100us sync=0ms workload.until=3s"
        );
        let [found] = metrics(&desk, &line, [STEADY]);
        let bound = 50e6 / 10e3 / f64::from(copies);
        errors.extend(
            (!(0.95..=1.0).contains(&(found / bound)))
                .then(|| format!("{words}: {found} of {bound}")),
        );
    };
    for protocol in ["raft", "multi-paxos", "viewstamped-replication", "pbft"] {
        for nodes in [4, 7] {
            check(&format!("{protocol} nodes={nodes}"), nodes - 1);
        }
    }
    check(
        "raft-kv nodes=3 reads=100% keys=1000 protocol.reads=lease clock_drift_bound=1% check_quorum=true",
        1,
    );
    assert_eq!(errors, [""; 0]);
}

#[test]
fn unclear_sizes_are_refused() {
    let desk = Desk::new("payload-errors");
    desk.says("raft uplink=1Gb", 3, "such as 1Gbit");
    desk.says("raft payload=2MiB", 3, "at most 1MiB");
    desk.says("voting workload.payload=512B", 3, "payload");
}

pub(crate) fn near(found: f64, exact: f64) {
    assert!((found / exact - 1.0).abs() < 0.05, "{found} is not {exact}");
}

pub(crate) fn curves(desk: &Desk, line: &str) -> Vec<Json> {
    let said = desk.says(&format!("curve {line} --format json --no-figures"), 0, "curves");
    serde_json::from_str::<Json>(&said.out).unwrap()["curves"].as_array().unwrap().clone()
}

pub(crate) fn peak(curve: &Json) -> f64 {
    curve["peak_per_s"].as_f64().unwrap()
}

#[test]
fn the_cpu_of_a_leader_bounds_its_throughput() {
    let desk = Desk::new("cpu-bound");
    // It receives a request and two acknowledgements, and sends two copies and an answer.
    for (words, micros) in [
        ("raft nodes=3 message_cost=100us", 300.0),
        ("raft nodes=3 message_cost=100us send_cost=50us", 450.0),
        ("raft nodes=3 message_cost=0us payload=20kB kilobyte_cost=10us", 600.0),
        ("multi-paxos nodes=5 message_cost=100us", 500.0),
        ("multi-paxos nodes=5 message_cost=100us thrifty=true", 300.0),
    ] {
        let line = format!(
            "{words} batch=1 clients=30 think=0ms latency=100us sync=0ms warm_up=200ms workload.until=2s"
        );
        let [found, busy] = metrics(&desk, &line, [STEADY, "leader_cpu_ratio"]);
        near(found, 1e6 / micros);
        near(busy, 1.0);
    }
}

#[test]
fn only_the_peak_of_a_stable_leader_falls_with_the_nodes() {
    let desk = Desk::new("curve-scaling");
    let sides = size("raft", "raft viewstamped-replication mysticeti");
    let all = curves(&desk, &format!("{sides} nodes=4,7 payload=512B uplink=20Mbit"));
    for pair in all[..size(2_usize, 4)].chunks(2) {
        near(peak(&pair[0]) / peak(&pair[1]), 2.0);
        assert!(pair.iter().all(|it| it["limit"]["resource"] == "leader_network"), "{pair:?}");
    }

    if !is_whole_range() {
        return;
    }
    // Each of n replicas sends its share to n − 1 others.
    assert!(peak(&all[5]) > 0.75 * peak(&all[4]) && peak(&all[5]) < 2.5e6 / 512.0 * 7.0 / 6.0);
    assert_eq!(all[5]["limit"]["resource"], "replica_network");
    desk.says("sweep --resume results/latest --no-figures", 0, "mysticeti nodes=7");
    desk.says("report results/latest --chart scaling.svg", 0, "scaling.svg");
    assert!(!desk.text("scaling.svg").contains("rate="));
}

#[test]
fn a_curve_finds_exact_peaks_and_latencies() {
    let desk = Desk::new("curve-exact");
    let sides = size("raft", "raft tendermint:batch=3");
    let all =
        curves(&desk, &format!("{sides} nodes=4 latency=10ms sync=0ms payload=10kB uplink=1Gbit"));
    near(peak(&all[0]), 125e6 / 3e4);
    near(all[0]["low_load_latency_ms"].as_f64().unwrap(), 40.0);

    if !is_whole_range() {
        return;
    }
    // A block takes three message delays.
    near(peak(&all[1]), 3.0 / 0.03);
    assert_eq!(all[1]["limit"]["resource"], "batch");
    desk.says("curve gossip", 2, "neither a log nor a store");
    desk.says("curve raft rate=1/s,2/s", 3, "its own rates");
    desk.says("curve raft --dry-run", 2, "a curve has no estimate");
}

#[test]
fn the_limiting_resource_is_named() {
    let desk = Desk::new("limits");
    for (line, limit) in [
        ("raft rate=3000/s batch=1 message_cost=100us", "the leader's CPU"),
        ("hotstuff rate=500/s batch=2", "full batches"),
        ("pbft nodes=7 clients=1 rate=1000/s message_cost=200us", "a client"),
        ("raft clients=1 think=0ms sync=20ms latency=100us", "the disk"),
    ] {
        desk.says(
            &format!("{line} workload.until=2s seeds=1..2 --no-figures --no-fail"),
            0,
            &format!("limited by {limit} ("),
        );
    }
    let idle =
        desk.says("raft clients=50 think=0ms latency=40ms seeds=1..2 --no-figures", 0, "PASS");
    assert!(!idle.out.contains("limited by"), "{idle:?}");
}

#[test]
fn the_start_counts_in_no_steady_metric() {
    let desk = Desk::new("warm-up");
    let line = "nodes=4 latency=100ms sync=0ms rate=200/s arrivals=even workload.until=6s";
    near(metrics(&desk, &format!("hotstuff {line}"), [STEADY])[0], 200.0);
    // The first requests are redirected, which takes a third round trip. They are part of the start-up.
    let names = ["decide_max_ms", "ops_count"];
    near(metrics(&desk, &format!("raft {line}"), names)[0], 400.0);
    let [longest, count] = metrics(&desk, &format!("raft {line} warm_up=1s"), names);
    near(longest, 400.0);
    assert_eq!(count, 800.0);
    desk.says(&format!("raft {line} warm_up=5s"), 3, "the load lasts only 5s");
}

#[test]
fn skewed_keys_follow_zipf() {
    let desk = Desk::new("skew");
    for protocol in sample(1, ["raft-kv nodes=1", "abd nodes=1"]) {
        let trace = desk
            .says(&format!("trace {protocol} keys=3 skew=1 rate=2000/s --kind request"), 0, " k0")
            .out;
        let counts = [" k0", " k1", " k2"].map(|key| trace.matches(key).count() as f64);
        for (count, elevenths) in counts.into_iter().zip([6.0, 3.0, 2.0]) {
            near(count / counts.iter().sum::<f64>(), elevenths / 11.0);
        }
    }
}

#[test]
fn one_replica_or_a_thrifty_quorum_survives_faults() {
    let desk = Desk::new("submit-one");
    let four = "hotstuff jolteon tendermint mysticeti submit=one nodes=4";
    let seeds = size("1..3", "1..4");
    for line in sample(
        2,
        [
            format!("{four} crash=n1"),
            format!("{four} byzantine=1"),
            format!("{four} crash=all for=1s"),
            "multi-paxos thrifty=true crash=2".to_owned(),
        ],
    ) {
        desk.says(
            &format!("{line} seeds={seeds} --no-figures --no-extra-runs"),
            0,
            "PASS: safety and liveness held",
        );
    }
}

#[test]
fn variants_keep_their_labels_and_settings() {
    let desk = Desk::new("variants");
    let words = "multi-paxos:accept_quorum=1:label=Alone multi-paxos raft accept_quorum=3 latency=10ms sync=0ms seeds=1..2";
    for line in
        [&format!("{words} --save v.toml"), "v.toml", "results/latest/scenario.resolved.toml"]
    {
        let said = desk.says(&format!("{line} --no-figures"), 0, "Alone ✓ 20 ms");
        assert!(said.out.contains("40.1 ms"), "{said:?}");
        assert!(desk.text("results/latest/runs.csv").contains(",Alone,"));
    }
    desk.says(&format!("compare {words} --no-figures"), 0, "Alone");
}

#[test]
fn figures_have_all_protocols_in_one_frame() {
    let desk = Desk::new("standard-figures");
    let line = "raft pbft nodes=4 regions=east-1,west-1 round_trip=20ms arrivals=even rate=400/s pause=all at=3s for=2s seeds=1..2 --no-figures";
    desk.says(line, 0, "PASS");
    let draw = |keys: &str| {
        desk.synod(&["report", "results/latest", "--chart", &format!("name = 'it', {keys}")])
    };
    // The table of the last chart is read below.
    let charts = [
        ("x = 'region', y = 'latency', y_range = [0, 600]", "600"),
        ("kind = 'latency-cdf', y_scale = 'log'", "99 %"),
        ("kind = 'latency-over-time', y_scale = 'log'", "Median latency (ms, log)"),
        ("kind = 'throughput-over-time', x_label = 'A <b>'", "A &lt;b&gt;"),
    ];
    for (keys, part) in charts.into_iter().skip(size(3, 0)) {
        draw(keys).exits(0);
        let svg = desk.text("results/latest/figures/fig-it.svg");
        assert!(
            [part, "raft", "pbft"].iter().all(|it| svg.contains(it)) && !svg.contains("raft raft"),
            "{keys}"
        );
    }
    let mut checked = 0;
    for row in
        desk.text("results/latest/figures/fig-it.csv").lines().filter(|it| it.contains("raft"))
    {
        let cells: Vec<f64> = row.split(',').filter_map(|it| it.parse().ok()).collect();
        match cells[0] {
            1_500.0..2_700.0 => near(cells[1], 400.0),
            3_400.0..4_600.0 => assert_eq!(cells[1], 0.0),
            _ => continue,
        }
        checked += 1;
    }
    assert!(checked > 5);
    draw("y = 'latency', y_scale = 'log', y_range = [0, 9]").exits(3);
}

/// One node, 10 ms away from a client that makes a request every 2.5 ms from 1 s on.
const SINGLE_NODE: &str =
    "raft nodes=1 latency=10ms sync=0ms message_cost=0us arrivals=even rate=400/s seeds=1..3";

/// The time, the unserved requests and the median of each slice that `latency-over-time` has drawn.
fn latency_slices(desk: &Desk) -> Vec<(f64, u64, Option<f64>)> {
    let table = desk.text("results/latest/figures/fig-latency-over-time.csv");
    let mut slices = Vec::new();
    for row in table.lines().skip(1) {
        let cells: Vec<&str> = row.split(',').collect();
        let [.., time, _, unserved, median] = cells[..] else { panic!("{row}") };
        slices.push((time.parse().expect(row), unserved.parse().expect(row), median.parse().ok()));
    }
    assert!(slices.len() > 100, "{table}");
    slices
}

#[test]
fn latency_over_time_falls_towards_the_end_of_a_pause() {
    let desk = Desk::new("latency-pause");
    let line = format!("{SINGLE_NODE} pause=all at=3s for=2s --chart latency-over-time.svg");
    desk.says(&line, 0, "PASS");
    let svg = desk.text("latency-over-time.svg");
    assert!(svg.contains("pause") && !svg.contains("unserved"));

    // A request takes a round trip. One that arrives in the pause is answered at 5 s, and the answer takes 10 ms.
    for (t_ms, _, median) in latency_slices(&desk) {
        let exact = if (2_990.0..4_990.0).contains(&t_ms) { 5_010.0 - t_ms } else { 20.0 };
        near(median.expect("a median"), exact);
    }
}

#[test]
#[ignore = "long: its table comes only with all figures of a sweep"]
fn latency_over_time_shows_unanswered_requests() {
    let desk = Desk::new("latency-unanswered");
    desk.says(&format!("{SINGLE_NODE} crash=all at=3s --chart latency-over-time.svg"), 11, "FAIL");

    // Two runs have 400 requests a second from 1 s to 8 s. Those from 2.99 s on arrive after the crash.
    assert!(desk.text("latency-over-time.svg").contains("4008 of 5600 unserved"));
    for (t_ms, unserved, median) in latency_slices(&desk) {
        assert_eq!(unserved > 0, t_ms > 2_990.0, "at {t_ms} ms");
        assert_eq!(median.is_none(), t_ms > 2_990.0, "at {t_ms} ms");
    }
}

#[test]
fn latency_over_time_is_drawn_from_stored_results() {
    let desk = Desk::new("latency-stored");
    let sweep = "sweep raft regions=east,west,north round_trip=20ms rate=100/s crash=east at=3s for=2s seeds=0..4";
    for rest in ["whole --jobs 1", "s0 --shard 0/2 --jobs 2", "s1 --shard 1/2 --jobs 2"] {
        desk.says(&format!("{sweep} -o {rest}"), 0, "");
    }
    desk.synod(&["merge", "s1", "s0", "-o", "both"]).exits(0);
    let table = "both/latest/latency-over-time.csv";
    assert_eq!(desk.text(table), desk.text("whole/latest/latency-over-time.csv"));
    for file in sample(1, ["latency-over-time.png", "latency-over-time.pdf"]) {
        desk.says(&format!("report both/latest --chart {file}"), 0, file);
    }

    // The folders of earlier releases lack the table.
    std::fs::remove_file(desk.path(table)).expect("the table");
    desk.says(
        "report both/latest --chart latency-over-time.svg",
        4,
        "no rows in latency-over-time.csv",
    );
}

#[test]
fn flexible_paxos_has_its_published_latencies() {
    let desk = Desk::new("published-tempo");
    for (quorum, published) in [(2, 158.0), (3, 240.0)] {
        near(
            metrics(
                &desk,
                &format!("published/tempo-flexible-paxos accept_quorum={quorum}"),
                ["decide_mean_ms"],
            )[0],
            published,
        );
    }
}

#[test]
fn a_curve_lasts_as_long_as_its_peak_needs() {
    let desk = Desk::new("curve-stretch");
    let all = curves(
        &desk,
        size(
            "tendermint:like=cometbft:batch=200 nodes=4",
            "tendermint:like=cometbft:batch=200 raft-kv:reads=read_index:send_cost=500us:batch=1 nodes=4 workload.reads=0%",
        ),
    );
    // A block takes its pause and three flushes.
    near(peak(&all[0]), 200.0 / 1.3);
    if is_whole_range() {
        near(peak(&all[1]), 1e6 / (4.0 * 520.0));
    }
}

#[test]
fn a_thrifty_leader_saves_no_bandwidth_with_any_heartbeat() {
    let sides = size("multi-paxos:heartbeat=100ms", "multi-paxos multi-paxos:heartbeat=100ms");
    let line = format!("{sides} thrifty=true nodes=5 latency=30ms uplink=40Mbit payload=2kB");
    for curve in curves(&Desk::new("curve-thrifty"), &line) {
        near(peak(&curve), 5e6 / 4.0 / 2060.0);
    }
}

/// The peak is about 1,000/s. The return of the node matters as much as its crash, since it must fetch what it has missed.
#[test]
fn every_log_recovers_from_a_crash_at_a_fifth_of_its_peak() {
    let desk = Desk::new("crash-with-payloads");
    let logs = protocols::REGISTRY.iter().filter(|it| it.problem == "log");
    let mut all: Vec<String> = logs.map(|it| format!("{} rate=200/s", it.name)).collect();
    all.extend(
        [
            "jolteon mempool=shared rate=800/s",
            "mysticeti submit=one rate=700/s",
            "epaxos reads=0% rate=400/s",
        ]
        .map(str::to_owned),
    );

    let mut slow = Vec::new();
    for words in sample(2, all) {
        for seconds in sample(1, [3, 15]) {
            let line = format!(
                "{words} nodes={} latency=20ms uplink=100Mbit payload=4kB crash=n0 at=4s for={seconds}s",
                crate::steady_state::nodes_of(&words)
            );
            let [outage] = metrics(&desk, &line, ["unavailable_ms"]);
            // HotStuff needs three timeouts of 300 ms to pass a leader, and then four full blocks.
            slow.extend((outage > 6.0 * 300.0).then(|| format!("{line}: {outage} ms")));
        }
    }
    assert_eq!(slow, [""; 0]);
}

#[test]
fn every_replica_verifies_each_request_once() {
    let desk = Desk::new("verified-once");
    let mut all = vec!["pbft".to_owned(), "jolteon mempool=shared".to_owned()];
    for protocol in ["hotstuff", "jolteon", "tendermint", "mysticeti"] {
        all.extend(["all", "one"].map(|rule| format!("{protocol} submit={rule}")));
    }

    // Blocks are so rare that their own signatures hardly count.
    for words in sample(1, all) {
        let line = format!(
            "{words} nodes=4 latency=50ms message_cost=0us cost.verify=10us batch=100000 rate=8000/s warm_up=3s workload.until=12s workload.timeout=9s"
        );
        let [busy] = metrics(&desk, &line, ["replica_cpu_ratio"]);
        assert!((0.075..0.088).contains(&busy), "{words}: {busy}");
    }
}

/// Each of n replicas sends its share to n − 1 others, also where the regions have unequal numbers of them.
#[test]
#[ignore = "long: searches for the peaks of four curves"]
fn with_a_shared_mempool_the_peak_does_not_fall_with_the_nodes() {
    let desk = Desk::new("curve-mempool");
    // The arrivals of one short load differ from their rate by 2 %.
    let line = "jolteon jolteon:mempool=shared nodes=4,7 regions=east-1,west-1,north-1 round_trip=10ms payload=10kB uplink=100Mbit seeds=0..3";
    let peaks = Vec::from_iter(curves(&desk, line).iter().map(peak));
    let uplink = 12.5e6 / 10_080.0;
    // A rotating leader hands over when a quorum has its block, so its peak falls a little less than by half.
    assert!(peaks[1] < 0.65 * peaks[0] && peaks[0] < uplink / 2.0, "{peaks:?}");
    near(peaks[2], uplink * 4.0 / 3.0);
    near(peaks[3], uplink * 7.0 / 6.0);
    desk.says("jolteon mempool=shared submit=all", 3, "submit to one replica");
}

#[test]
fn mysticeti_waits_for_a_silent_leader_but_not_for_a_killed_one() {
    let desk = Desk::new("mysticeti-killed");
    let line = "mysticeti nodes=4 latency=10ms sync=0ms view_change_timeout=1s warm_up=1s";
    let [killed, silent] = ["kill", "crash"]
        .map(|fault| metrics(&desk, &format!("{line} {fault}=n0 at=0s"), ["decide_max_ms"])[0]);
    assert!(killed < 100.0 && silent > 1_000.0, "{killed} and {silent} ms");
}

#[test]
fn a_setting_that_limits_a_side_is_named() {
    let desk = Desk::new("limiting-settings");
    let network = "latency=20ms uplink=100Mbit warm_up=1s seeds=0..1 --no-figures";
    for (line, code, part) in sample(
        1,
        [
            (
                "compare hotstuff mysticeti nodes=4 payload=512B rate=2000/s workload.until=4s",
                20,
                "raise batch",
            ),
            (
                "curve pbft nodes=7 payload=4kB crash=n6 workload.until=8s view_change_timeout=130ms",
                0,
                "view_change_timeout=130ms is too short",
            ),
        ],
    ) {
        desk.says(&format!("{line} {network}"), code, part);
    }
    if is_whole_range() {
        desk.says("curve raft nodes=3 message_cost=1ms --no-figures", 0, "Sending costs nothing");
    }
}

/// The log grows by 600 requests in a round trip of the last node, and a usual part of its backlog has 262.
#[test]
fn a_distant_replica_catches_up_under_load() {
    let desk = Desk::new("distant-replica");
    desk.put("far.toml", "protocol = 'viewstamped-replication'\nnodes = 3\nregions = { near = ['n0', 'n1'], far = ['n2'] }\nround_trip = '200ms'");
    let line = "far.toml payload=1kB rate=3000/s crash=n2 at=2s for=1s liveness_timeout=5s workload.until=12s";
    desk.says(&format!("run {line}"), 0, "PASS");
}
