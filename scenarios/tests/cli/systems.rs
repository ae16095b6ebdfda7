//! What operators know of their systems: how nodes go down, flags, and measured delays.

use rayon::prelude::*;
use sampling::{is_whole_range, sample, size};
use serde_json::Value as Json;

use crate::driver::Desk;

/// The values of a metric in the five runs of a command that passes.
fn values(desk: &Desk, line: &str, metric: &str) -> Vec<f64> {
    desk.says(&format!("{line} --seeds 0..5 --no-figures"), 0, "PASS: safety");
    let runs = desk.text("results/latest/runs.csv");
    let mut reader = csv::Reader::from_reader(runs.as_bytes());
    let at = reader.headers().unwrap().iter().position(|name| name == metric).unwrap();
    reader.records().map(|row| row.unwrap()[at].parse().unwrap()).collect()
}

/// The resolved value of a setting, as `explain` prints it.
fn setting(desk: &Desk, words: &str, path: &str) -> String {
    let said = desk.says(&format!("explain {words}"), 0, path);
    let line = said.out.lines().find_map(|line| line.strip_prefix(&format!("{path} = ")));
    line.unwrap().split("  #").next().unwrap().trim().to_owned()
}

#[test]
fn a_stop_hands_over_and_a_kill_is_refused_at_once() {
    let desk = Desk::new("exits");
    let run = |fault: &str, metric| {
        values(&desk, &format!("raft nodes=3 rate=20/s timeout=3s {fault}"), metric)
    };
    assert!(run("stop=leader", "failover_ms").iter().all(|ms| *ms < 50.0));
    assert!(run("asks=any kill=n1", "decide_max_ms").iter().all(|ms| *ms < 100.0));

    if !is_whole_range() {
        return;
    }
    for fault in ["kill=leader", "crash=leader", "pause=leader"] {
        assert!(run(fault, "failover_ms").iter().all(|ms| *ms > 100.0), "{fault}");
    }
    // Clients that ask a lost follower wait for their timeout only if it is silent.
    assert!(run("asks=any crash=n1", "decide_max_ms").iter().all(|ms| *ms > 3_000.0));
    // A leader without a successor gives up, and one whose fault ends first restarts all the same.
    assert_eq!(
        run("crash=followers at=3s for=4s stop=leader at=4s for=3s", "crashes_count"),
        [3.0; 5]
    );
    assert_eq!(run("stop=leader for=1ms", "crashes_count"), [1.0; 5]);
    desk.says("raft kill=leader after_sends=2", 3, "only to a silent crash");
}

#[test]
#[ignore = "long: a sweep of many scenarios"]
fn every_protocol_can_be_killed_and_stopped_and_says_so() {
    protocols::REGISTRY.par_iter().for_each(|entry| {
        let desk = Desk::new(&format!("exits_{}", entry.name)).verbatim();
        let codes = ["crash", "kill", "stop"].map(|word| {
            let name = format!("protocol:{}", entry.name);
            let said = desk.synod(&[
                &name,
                &format!("{word}=n0"),
                "at=1s",
                "--seeds",
                "0..1",
                "--no-figures",
                "-j1",
            ]);
            let screen = said.out.split_whitespace().collect::<Vec<_>>().join(" ");
            let node = if entry.name == "pipeline" { "runner" } else { "n0" };
            assert!(screen.contains(&format!("{word} {node}")), "{screen}{}", said.err);
            let acts_as_kill =
                word == "stop" && !["raft", "raft-kv", "primary-backup"].contains(&entry.name);
            assert_eq!(screen.contains("stop acts as kill"), acts_as_kill, "{screen}");
            said.code
        });
        assert_eq!(codes, [codes[0]; 3], "{}", entry.name);
    });
}

#[test]
fn a_slow_and_a_stalled_disk_agree_under_each_preset() {
    let desk = Desk::new("slow_disks");
    for (words, is_deposed) in sample(1, [("like=etcd", true), ("consul.raft_multiplier=1", false)])
    {
        for fault in ["disk-slow=leader factor=1000 for=4s", "disk-stall=leader for=4s"] {
            let line = format!("raft {words} timeout=500ms nodes=3 sync=4ms rate=20/s {fault}");
            assert!(
                values(&desk, &line, "leaders_count").iter().all(|it| (*it > 1.0) == is_deposed),
                "{line}"
            );
            assert!(
                values(&desk, &line, "unavailable_ms")
                    .iter()
                    .all(|it| (*it < 3_500.0) == is_deposed),
                "{line}"
            );
        }
    }
}

#[test]
fn a_leader_without_a_quorum_steps_down_when_its_lease_ends() {
    let desk = Desk::new("leader_lease");
    let end = size(" --to 12s", "");
    let trace = desk.says(
        &format!("trace raft like=consul nodes=3 rate=20/s crash=followers at=9s for=9s --seed 0 --all{end}"),
        0,
        "n0",
    );
    let line = trace.out.lines().find(|line| line.contains("n0 * Follower")).unwrap();
    let at: f64 = line.split_whitespace().next().unwrap().parse().unwrap();
    assert!((11.0..11.52).contains(&at), "{line}");
}

#[test]
fn flags_of_a_system_set_its_timers_or_are_refused() {
    let desk = Desk::new("system_flags");
    let etcd = "raft etcd.election-timeout=2500 etcd.heartbeat-interval=500";
    assert_eq!(setting(&desk, etcd, "protocol.election_timeout"), "\"2500ms..5s\"");
    assert_eq!(setting(&desk, etcd, "protocol.timers"), "\"ticks\"");
    assert_eq!(
        setting(&desk, "raft-kv consul.raft_multiplier=1", "protocol.leader_lease"),
        "\"500ms\""
    );
    desk.says(
        "raft etcd.election-timeout=1000,2000 rate=5/s seeds=0..2 --no-figures",
        0,
        "etcd.election-timeout=2000",
    );
    for (line, error) in sample(
        2,
        [
            ("raft etcd.election-timeout=300", "a fifth of the election timeout"),
            ("raft like=etcd election_timeout=1s..1100ms", "must span two ticks"),
            ("raft consul.raft_multiplier=0", "1 to 10"),
            ("raft etcd.election_timeout=2000", "election-timeout"),
            ("raft like=consul etcd.pre-vote=false", "apply only to raft"),
            ("pbft etcd.pre-vote=false", "apply only to raft"),
            ("raft etcd.heartbeat-interval=50 heartbeat=20ms", "set the same"),
        ],
    ) {
        desk.says(line, 3, error);
    }

    if !is_whole_range() {
        return;
    }
    let said = desk.synod(&[
        "raft",
        "like=etcd",
        "election_timeout=2500ms",
        "rate=5/s",
        "seeds=0..1",
        "--no-figures",
    ]);
    assert!(said.err.contains("election_timeout=2500ms..5s"), "{}", said.err);
}

#[test]
fn an_answer_with_a_preset_says_what_was_measured() {
    let desk = Desk::new("measured_presets");
    for (words, part) in sample(
        2,
        [
            (
                "raft like=etcd nodes=3 kill=leader",
                "like=etcd: compared with etcd 3.5.16 on one machine",
            ),
            ("raft like=etcd nodes=7 kill=leader", "not validated for this case"),
            ("raft like=etcd nodes=3,7 kill=leader", "Not measured for 1 of 2 cases"),
            ("quorum-store like=riak", "never measured"),
            (
                "compare raft like=paper,etcd --by like nodes=3 kill=leader",
                "like=etcd: compared with",
            ),
        ],
    ) {
        desk.says(&format!("{words} rate=5/s seeds=0..2 -v"), 0, part);
    }
    desk.says(
        "raft like=etcd nodes=7 rate=5/s seeds=0..2",
        0,
        "etcd preset compared with a real cluster, but not in this set-up",
    );

    if !is_whole_range() {
        return;
    }
    for entry in protocols::REGISTRY {
        for preset in entry.presets.iter().filter(|preset| preset.name != "paper") {
            desk.says(&format!("explain {} like={}", entry.name, preset.name), 0, "differs");
        }
    }
}

#[test]
fn pings_histograms_and_markdown_stand_for_delays() {
    let desk = Desk::new("calibration");
    let reply = |seq: u32| format!("64 bytes from 192.0.2.2: icmp_seq={seq} ttl=64 time=40.0 ms\n");
    desk.put("ping.txt", [1, 2, 4].map(reply).concat());
    desk.says(
        "explain raft latency=ping.txt",
        0,
        "1 of 4 packets got no reply, so loss is 13.397%",
    );
    assert_eq!(setting(&desk, "raft latency=ping.txt", "network.loss"), "\"13.397%\"");
    // A round trip to the leader, and one to a follower.
    let latencies =
        values(&desk, "raft nodes=3 latency=ping.txt loss=0% sync=0ms rate=20/s", "decide_p50_ms");
    assert!(latencies.iter().all(|ms| (80.0..81.0).contains(ms)), "{latencies:?}");

    let bucket = |bound: &str, count: u32| {
        format!("etcd_disk_wal_fsync_duration_seconds_bucket{{le=\"{bound}\"}} {count}\n")
    };
    desk.put(
        "metrics.prom",
        [bucket("0.016", 0), bucket("0.032", 90), bucket("+Inf", 90)].concat(),
    );
    let latencies =
        values(&desk, "raft nodes=1 latency=0ms sync=metrics.prom rate=5/s", "decide_p50_ms");
    assert!(latencies.iter().all(|ms| (16.0..32.0).contains(ms)), "{latencies:?}");
    desk.put("bad.prom", [bucket("0.016", 9), bucket("0.032", 8)].concat());
    desk.says("raft sync=bad.prom", 3, "bad.prom:2:");

    desk.put(
        "sites.md",
        "# Round trips\n\n| Source | North Port | South Bay |\n|---|--:|--:|\n| Far Isle | 150 | 170 |\n\
         | **North Port** | - | 31 |\n\nMore:\n\n| Source | North Port | South Bay |\n|---|---|---|\n| South Bay | 33 | |\n",
    );
    for regions in ["regions=North Port,South Bay", "regions=north-port,southbay"] {
        let words = [
            "raft",
            regions,
            "round_trip=sites.md",
            "crash=each region",
            "for=1s",
            "rate=5/s",
            "seeds=0..1",
        ];
        desk.synod(&words).exits(0);
        let said = desk
            .synod(&["explain", "raft", regions, "round_trip=sites.md", "--format", "json"])
            .exits(0);
        let document: Json = serde_json::from_str(&said.out).unwrap();
        assert!(document.to_string().contains("\"32ms\""), "{document}");
    }
}

#[test]
fn signals_and_timers_have_their_own_names() {
    let desk = Desk::new("signal-names");
    let run = |kind: &str| {
        let fault = format!(
            "{{ kind = \"loss\", probability = \"100%\", messages = [\"{kind}\"], at = \"1s\", for = \"40s\" }}"
        );
        desk.put("it.toml", format!("protocol = \"cassandra\"\nnodes = 3\nrate = \"5/s\"\nduration = \"50s\"\nfault = [{fault}]"));
        desk.synod(&["trace", "it.toml", "--kind", "lose"]).exits(0).out
    };
    assert!(run("gossip").lines().count() > 100);
    assert!(run("summary").lines().count() < 10);

    for (words, purpose) in [
        ("cassandra nodes=3 rate=5/s", "Deadline("),
        ("cometbft rate=2/s", "Flush("),
        ("memberlist nodes=3 crash=n1", "Gossip"),
    ] {
        desk.says(&format!("trace {words} --seed 1 --kind timer"), 0, purpose);
    }
}
