//! What the evaluation of a paper needs beside curves: clients that do no harm, equal pacing, and real machines.

use sampling::{is_whole_range, sample};

use crate::benchmark::{STEADY, curves, metrics, near, peak};
use crate::driver::Desk;
use crate::steady_state::nodes_of;

const PACED: [&str; 5] =
    ["hotstuff", "hotstuff mempool=digests", "jolteon", "simplex", "simplex mempool=digests"];

#[test]
#[ignore = "long: a curve of every log"]
fn every_log_carries_most_of_its_peak_and_drains_its_backlog() {
    let desk = Desk::new("carried-and-drained");
    let logs = protocols::REGISTRY.iter().filter(|it| it.problem == "log").map(|it| it.name);
    let variants = [
        "epaxos reads=0% keys=1000",
        "hotstuff mempool=shared",
        "jolteon mempool=shared",
        "jolteon submit=one",
        "mysticeti submit=one",
        "simplex mempool=shared",
    ];

    let mut errors = Vec::new();
    for words in logs.chain(variants) {
        for tcp in [false, true] {
            let line = format!(
                "{words} nodes={} latency=20ms uplink=100Mbit payload=4kB batch=100 tcp={tcp}",
                nodes_of(words)
            );
            let peak = peak(&curves(&desk, &line)[0]);

            // Only the last seconds are measured. A backlog would show in their latency. TCP takes the longest, since its
            // windows grow slowly after a partition.
            let last_seconds = |share: f64, fault: &str| {
                let line = format!(
                    "{line} rate={:.0}/s warm_up=40s workload.until=45s{fault}",
                    share * peak
                );
                let [carried, latency] = metrics(&desk, &line, [STEADY, "decide_mean_ms"]);
                (carried < 0.85 * share * peak || latency > 1_000.0)
                    .then(|| format!("{line}: {carried}/s, {latency} ms"))
            };
            errors.extend(last_seconds(0.7, ""));
            errors.extend(last_seconds(0.3, " crash=n0 at=3s for=5s"));
            errors.extend(last_seconds(0.3, " partition=half at=3s for=5s"));
        }
    }
    assert_eq!(errors, [""; 0]);
}

#[test]
fn a_replica_of_mysticeti_catches_up_under_load() {
    let desk = Desk::new("mysticeti-catches-up");
    let line = "mysticeti submit=one nodes=4 latency=20ms uplink=100Mbit payload=4kB batch=100 tcp=false rate=1100/s \
                warm_up=20s workload.until=22s";
    let [usual] = metrics(&desk, line, ["decide_mean_ms"]);
    let [after] = metrics(&desk, &format!("{line} crash=n0 at=1s for=3s"), ["decide_mean_ms"]);
    assert!(after < 1.1 * usual, "{after} ms, and {usual} ms without the crash");
}

#[test]
fn clients_do_not_collapse_a_shared_mempool() {
    let desk = Desk::new("no-collapse");
    let line = "jolteon mempool=shared batch=500 nodes=4 regions=frankfurt,london,washington,toronto uplink=100Mbit payload=4kB";
    near(metrics(&desk, &format!("{line} rate=3000/s"), [STEADY])[0], 3_000.0);

    // One copy goes to the replica, and three from there. Repetitions of a client add to the first only.
    let [bytes, requests] = metrics(
        &desk,
        &format!("{line} rate=1200/s crash=n0 at=4s for=3s"),
        ["bytes_sent", "ops_count"],
    );
    assert!(bytes / requests < 5.5 * 4_000.0, "{bytes} bytes for {requests} requests");
}

/// The blocks of n1 are never certified, since their votes go to n2. It still answers what others have proposed.
#[test]
fn a_client_gets_past_a_replica_that_commits_nothing_for_it() {
    let line = "jolteon submit=one nodes=7 latency=5ms payload=100B crash=n2 at=0s view_change_timeout=100ms timeout=1s warm_up=10s workload.until=16s";
    let [longest] = metrics(&Desk::new("censor"), line, ["decide_max_ms"]);
    assert!(longest < 1_000.0, "{longest}");
}

/// In each rotation the log stalls for `stall`. A request that comes then waits for half of that, and one whose block
/// still needs successors waits for all of it.
#[test]
fn the_latency_under_crashed_leaders_has_its_closed_form() {
    let desk = Desk::new("pacing-closed-form");
    let (delay, view) = (10.0, 20.0);
    for (protocol, delays, successors) in
        sample(1, [("hotstuff", 10.0, 3.0), ("jolteon", 8.0, 2.0), ("simplex", 6.0, 0.0)])
    {
        for (crashed, count, growth) in
            sample(2, [("n6", 1, 1_u32), ("[n5,n6]", 2, 1), ("[n5,n6]", 2, 2)])
        {
            let lost = u32::from(successors > 0.0);
            let stall: f64 =
                (0..count + lost).map(|failed| 500.0 * f64::from(growth.pow(failed)) + delay).sum();
            let rotation = stall + f64::from(4 * (7 - count) - lost) * view;
            let mean = delays * delay + stall * (stall / 2.0 + successors * view) / rotation;

            let line = format!(
                "{protocol} nodes=7 latency=10ms sync=0ms message_cost=0us batch=10000 leader_views=4 timeout_factor={growth} \
                 view_change_timeout=500ms crash={crashed} at=0s rate=100/s arrivals=even warm_up=4s workload.until=65s"
            );
            near(metrics(&desk, &line, ["decide_mean_ms"])[0], mean);
        }
    }
}

#[test]
fn a_protocol_keeps_its_pacing_in_any_company() {
    let desk = Desk::new("pacing-shared");
    desk.put("both.toml", "protocol = ['hotstuff', 'jolteon']");
    let words = "nodes=4 crash=n1 seeds=0..2 --no-figures";
    for sides in sample(1, ["hotstuff jolteon", "compare jolteon hotstuff", "both.toml"]) {
        desk.says(&format!("{sides} {words}"), 0, "a new leader in each view");
    }
    let alone = desk.says(&format!("jolteon {words}"), 0, "a new leader in each view");
    assert!(alone.out.contains("doubles after 2 failed views"), "{alone:?}");
    desk.says("jolteon timeout_factor=0.5", 3, "a factor from 1 to 10");
}

#[test]
fn reputation_passes_over_crashed_leaders() {
    let desk = Desk::new("reputation");
    for words in sample(2, PACED) {
        let line = format!(
            "{words} nodes=10 latency=10ms crash=[n1,n4,n5] at=0s warm_up=15s workload.until=20s batch=1000"
        );
        let [without, with] = [false, true].map(|it| {
            metrics(&desk, &format!("{line} leader_reputation={it}"), ["decide_max_ms"])[0]
        });
        assert!(with < 200.0 && without > 600.0, "{words}: {with} and {without} ms");
    }
}

#[test]
fn a_slow_recovery_is_no_violation_but_pacing_that_never_commits_is() {
    let desk = Desk::new("pacing-liveness");
    for line in sample(
        1,
        [
            "hotstuff nodes=10 crash=[n7,n8,n9] view_change_timeout=1s",
            "pbft nodes=16 crash=[n0,n1,n2,n3,n4] view_change_timeout=1s rate=5/s",
            "jolteon nodes=31 crash=10 rate=5/s workload.until=30s",
        ],
    ) {
        desk.says(
            &format!("{line} latency=50ms at=0s seeds=0..3 --no-figures"),
            0,
            "safety and liveness held",
        );
    }

    let hasty = "simplex latency=50ms view_change_timeout=60ms rate=5/s seeds=0..1 --no-figures";
    desk.says(hasty, 0, "safety and liveness held");
    desk.says(&format!("{hasty} timeout_factor=none"), 11, "liveness violated");
}

#[test]
fn with_a_deep_pipeline_pbft_takes_five_message_delays() {
    let desk = Desk::new("pipeline");
    let line = "pbft nodes=4 latency=50ms sync=0ms rate=200/s workload.until=10s";
    near(metrics(&desk, &format!("{line} pipeline=100"), ["decide_mean_ms"])[0], 250.0);
    // A request waits for half of the three delays of the batch before it.
    near(metrics(&desk, line, ["decide_mean_ms"])[0], 325.0);
}

#[test]
fn further_cores_verify_more_signatures_but_none_faster() {
    let desk = Desk::new("cores");
    let line = "jolteon nodes=4 latency=50ms sync=0ms message_cost=0us cost.verify=1ms batch=10000 warm_up=1s";
    for (cores, verifiers) in [(1, 1.0), (5, 4.0)] {
        // Each of about ten blocks a second adds three signatures.
        let [busy] = metrics(
            &desk,
            &format!("{line} cores={cores} rate=800/s arrivals=even"),
            ["replica_cpu_ratio"],
        );
        near(busy, 0.83 / verifiers);
    }

    // Each of the seven messages but the reply waits for a verification.
    let line = "jolteon nodes=4 latency=1ms sync=0ms message_cost=0us cost.verify=1ms cores=1000 clients=1 think=50ms";
    near(metrics(&desk, line, ["decide_p50_ms"])[0], 7.0 + 6.0);
}

#[test]
fn client_batches_keep_the_rates_and_cost_only_their_own_messages() {
    let desk = Desk::new("client-batches");
    for words in sample(1, ["raft", "pbft", "jolteon mempool=shared"]) {
        let run = |size: u32| {
            let line = format!(
                "{words} nodes=4 payload=1kB warm_up=1s client_batch={size} rate={}/s",
                200 * size
            );
            metrics(&desk, &line, [STEADY, "bytes_sent", "ops_count"])
        };
        let ([small, few, batches], [large, many, as_many]) = (run(100), run(1_000));
        near(small, 20_000.0);
        near(large, 200_000.0);
        near(many / few, 10.0);
        assert_eq!(batches, as_many);
    }

    if !is_whole_range() {
        return;
    }
    // A block of 1,000 requests takes two message delays.
    near(
        peak(
            &curves(&desk, "simplex nodes=4 latency=10ms sync=0ms batch=1000 client_batch=100")[0],
        ),
        50_000.0,
    );
    desk.says("simplex batch=10 client_batch=100", 3, "raise batch to 100");
}

/// n3 hears no client, so it has to fetch every request.
#[test]
fn a_replica_fetches_the_requests_whose_digests_it_does_not_know() {
    let desk = Desk::new("digests");
    let line = "simplex mempool=digests nodes=4 payload=100kB rate=20/s timeout=9s";
    desk.put("deaf.toml", "protocol = 'simplex'\nfault = [{ kind = 'loss', probability = '100%', messages = ['request'], to = 'n3', at = '0s', for = '9s' }]");
    for (line, copies) in
        [(line.to_owned(), 4.0), (line.replace("simplex", "deaf.toml workload.until=8s"), 5.0)]
    {
        let [bytes, requests] =
            metrics(&desk, &format!("{line} latency=10ms"), ["bytes_sent", "ops_count"]);
        near(bytes / requests / 100e3, copies);
    }
    desk.says("hotstuff mempool=digests submit=one", 3, "submit to all replicas");
}

/// Two replicas time out during the pause, but the block is notarized when it ends.
#[test]
fn simplex_ends_a_turn_whose_views_it_can_no_longer_finalize() {
    let desk = Desk::new("simplex-late");
    desk.put("late.toml", "protocol = 'simplex'\nnodes = 4\nfault = [{ kind = 'crash', target = 1, at = '1s' }, { kind = 'pause', target = 1, at = '3s', for = '400ms' }]");
    desk.says(
        "late.toml leader_views=16,2000 seeds=0..20 --no-figures",
        0,
        "safety and liveness held",
    );
}

#[test]
fn a_backlog_that_is_answered_at_once_after_the_load_was_not_sustained() {
    let line = "raft client_batch=100 rate=2000/s,14000/s payload=1kB uplink=100Mbit workload.until=4s seeds=0..1 --no-figures --no-fail";
    let said = Desk::new("late-backlog").says(line, 0, "sustained load");
    assert!(!said.out.contains("14000/s or more"), "{said:?}");
}

#[test]
fn requests_whose_clients_have_left_count_as_failed_in_an_outage() {
    let line = "hotstuff mempool=shared nodes=4 regions=london,frankfurt,washington,toronto tcp=true payload=512B client_batch=122 \
                rate=100000/s retry=never partition=[n0,n1] at=5s for=20s workload.until=70s";
    let [share] = metrics(&Desk::new("left-clients"), line, ["outage_failed_ratio"]);
    assert!(share > 0.9, "{share}");
}
