//! What people bring: cases after public reports, with the answer that each needs.

use std::collections::BTreeMap;

use sampling::{is_whole_range, sample, size};

use crate::driver::{Desk, Said, input, third_party};

/// Runs a case with this command.
fn tried(command: &str, name: &str, more: &[&str]) -> Said {
    let desk = Desk::new(&name.replace(['/', '.'], "-"));
    let path = input("cases").join(name).to_string_lossy().into_owned();
    desk.verbose(&[&[command, &path], more].concat())
}

#[test]
fn writes_that_were_acknowledged_and_lost_are_found_although_an_invariant_broke_first() {
    let (seeds, runs) = size((vec!["--seeds", "0..4"], 4), (Vec::new(), 60));
    let said = tried("test", "a4c-durability-holds.toml", &seeds).exits(10);
    assert!(
        said.out.contains(&format!("durability holds; broken in {runs} of {runs}")),
        "{}",
        said.out
    );
    if is_whole_range() {
        tried("test", "a4-nats7567-lazy-sync.toml", &[]).exits(0);
    }
}

#[test]
fn what_people_brought_and_works_goes_on_working() {
    for case in sample(
        2,
        [
            "a1-ra439-maintenance.toml",
            "a12-crdb138531-asymmetric.toml",
            "c1-delay-per-pair.toml",
            "c2-any-number-of-faults.toml",
            "c3-clock-back.toml",
            "ci/awkward.toml",
        ],
    ) {
        let seeds = if case.starts_with("a1-") { size("0..10", "0..40") } else { "0..30" };
        let said = tried("test", case, &["--seeds", seeds]);
        // The last one expects an answer within 1 ms.
        said.exits(if case == "ci/awkward.toml" { 12 } else { 0 });
    }
}

#[test]
fn the_time_until_the_first_leader_has_a_metric() {
    let more = size::<&[&str]>(&["--set", "workload.until=8s"], &[]);
    tried("test", "a2-etcd15784-simultaneous-start.toml", more).exits(0);
}

/// Clients of the region `b` ask its only node, which does not reach the leader.
#[test]
fn users_of_a_follower_that_is_cut_off_from_the_leader_wait_whether_it_forwards_or_not() {
    let names = ["a", "b", "c", "d", "e"];
    let pairs = names.iter().enumerate().flat_map(|(at, one)| {
        names[at + 1..].iter().map(move |other| format!("[\"{one}\", \"{other}\", \"4ms\"]"))
    });
    let pairs = pairs.collect::<Vec<_>>().join(", ");
    let round_trip = format!("network.round_trip=[{pairs}]");
    let more =
        ["--set", "network.regions=[\"a\", \"b\", \"c\", \"d\", \"e\"]", "--set", &round_trip];
    let case = "a6-crdb94614-partial.toml";
    for followers in ["redirect", "forward"] {
        let set = format!("workload.followers={followers}");
        let more = [&more[..], &["--set", "workload.asks=nearest", "--set", &set]].concat();
        let said = tried("run", case, &more).exits(0);
        let outage = |region: &str| -> f64 {
            let line = said.out.lines().find(|line| line.contains(&format!("outage_{region}_ms")));
            let value = line.and_then(|line| line.split_whitespace().nth(1)).expect("a metric");
            value.parse().expect("a number")
        };
        assert!((9_000.0..11_000.0).contains(&outage("b")), "{followers}: {}", said.out);
        assert!(outage("c") < 1_000.0, "{followers}: {}", said.out);
    }
}

#[test]
fn runs_that_were_too_short_name_a_horizon_that_is_enough() {
    let desk = Desk::new("too_short");
    let text = "horizon = \"20s\"\nliveness_timeout = \"10s\"\n\
                protocol = { kind = \"raft\", nodes = 5 }\n\
                [[fault]]\nkind = \"partition\"\nat = \"15s\"\ngroups = [[\"n0\", \"n1\"], [\"n2\", \"n3\"]]\n";
    // No quorum remains, which needs no longer run.
    desk.put("lost.toml", text);
    desk.says("test lost.toml --seeds 0..5", 11, "never recovers");

    let text = format!("{text}[expect]\noutage = \"min >= 0s\"\n");
    desk.put("short.toml", text);
    let said = desk.verbose(&["test", "short.toml", "--seeds", "0..5"]).exits(20);
    let (_, needed) = said.out.split_once("needs a horizon of at least ").expect("a horizon");
    let needed =
        needed.split_whitespace().next().expect("a time").trim_end_matches([')', '.', ',']);
    let set = format!("horizon={needed}");
    desk.verbose(&["test", "short.toml", "--seeds", "0..5", "--set", &set]).exits(11);
}

#[test]
fn sides_are_compared_with_clients_at_the_same_distance() {
    let more = ["--seeds", "0..10", "--no-figures", "-q"];
    let said = tried("sweep", "new-users/fair.toml", &more).exits(0);
    let words = said.out.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(words.contains("raft ✓ 12 ms") && words.contains("pbft ✓ 15 ms"), "{}", said.out);
}

/// Two of PBFT's seven nodes are in no region; dealt out, all are.
#[test]
fn the_users_of_a_region_that_is_cut_off_have_an_outage_as_long_as_the_cut() {
    let case = "new-users/regions.toml";
    let said = tried("test", case, &[]).exits(3);
    assert!(said.err.contains("nodes n5, n6 are in no region"), "{}", said.err);
    let cut =
        "fault=[{ at = \"10s\", for = \"30s\", kind = \"partition\", groups = [[\"zone eu\"]] }]";
    let regions = "network.regions=[\"eu\", \"us\", \"asia\"]";
    let more = [
        "--set",
        regions,
        "--set",
        cut,
        "--seeds",
        size("0..1", "0..6"),
        "--no-figures",
        "--no-fail",
    ];
    let said = tried("sweep", case, &more).exits(0);
    let cells = |start: &str| -> Vec<String> {
        let row = said.out.lines().rfind(|line| line.starts_with(start)).expect("a row");
        row.split("  ").map(str::trim).filter(|it| !it.is_empty()).map(str::to_owned).collect()
    };
    let eu =
        cells("  median").iter().position(|name| name == "outage in eu (worst)").expect("a region");
    // The heading has no cell above the mark.
    let outage = cells("  raft-kv").swap_remove(eu + 1);
    let seconds: f64 = outage.split_once(" s").and_then(|it| it.0.parse().ok()).expect("seconds");
    assert!((29.0..33.0).contains(&seconds), "{}", said.out);
}

/// The text of a file that a command wrote for a case.
fn written(name: &str, words: &[&str], file: &str) -> String {
    let desk = Desk::new(&format!("written-{}", name.replace(['/', '.'], "-"))).verbatim();
    let folder = input("cases").to_string_lossy().into_owned();
    let words: Vec<String> = words.iter().map(|word| word.replace("CASES", &folder)).collect();
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    desk.synod(&words);
    desk.text(file)
}

/// Every protocol, size and loss rate has its place: nothing is chosen by even spacing.
#[test]
#[ignore = "long: one figure of 72 configurations"]
fn latency_over_loss_is_one_figure_for_all_protocols_and_sizes() {
    let words =
        ["sweep", "CASES/new-users/figure.toml", "--seeds", "0..2", "--verify=0%", "-o", "out"];
    let data = written("figure", &words, "out/latest/figures/fig-answer.csv");
    assert_eq!(data.lines().count(), 1 + 2 * 6 * 6, "raft and pbft, six sizes, six loss rates");
}

/// The read is seconds before the search that finds it stale.
#[test]
fn the_diagram_of_a_stale_read_shows_the_read_and_what_made_it_possible() {
    let words = ["sweep", "CASES/new-users/drift.toml", "--set", "workload.clients_at=node"];
    let more = ["--seeds", "8..9", "--no-figures", "-o", "out"];
    let file = "out/latest/failures/0/diagram.mmd";
    let diagram = written("drift", &[&words[..], &more].concat(), file);
    for told in
        ["clock-drift", "partition", "answered: c2.62 Answered(read c0.52)", "asked: c1.78 put k0"]
    {
        assert!(diagram.contains(told), "{told}\n{diagram}");
    }
    let late = diagram.lines().filter(|line| line.contains(": 4.") || line.contains(": 9."));
    assert!(late.count() <= 1, "nothing after it but that it was found\n{diagram}");
}

/// GitLab keeps one test of each suite, class and name.
#[test]
fn two_suites_of_one_name_stay_two_for_who_reads_their_results() {
    let words =
        ["test", "CASES/ci/fast/basic.toml", "CASES/ci/slow/basic.toml", "--junit", "j.xml"];
    let xml = written("gitlab", &words, "j.xml");
    let document = roxmltree::Document::parse(&xml).expect("XML");
    let cases = document.descendants().filter(|node| node.has_tag_name("testcase"));
    let mut seen = std::collections::BTreeSet::new();
    for case in cases {
        let of = |name: &str| case.attribute(name).expect("an attribute").to_owned();
        assert!(seen.insert((of("classname"), of("name"))), "{xml}");
        assert!(of("file").ends_with("basic.toml") && of("time").parse::<f64>().is_ok());
    }
    assert!(seen.len() >= 4, "{xml}");
    let failure = document.descendants().find(|node| node.has_tag_name("failure")).expect("one");
    assert!(failure.text().is_some_and(|text| text.contains("p50 latency ≤ 100 ms")), "{xml}");
}

/// A slice names the arrow that begins or ends in it.
#[test]
fn arrows_of_a_trace_begin_at_the_message_that_they_belong_to() {
    let desk = Desk::new("arrows");
    let words = ["trace", "raft5-crash-partition", "--seed", "1", "--export", "perfetto"];
    desk.synod(&[&words[..], &["--to", "1s", "--out", "p.json"]].concat()).exits(0);
    let document: serde_json::Value = serde_json::from_str(&desk.text("p.json")).expect("JSON");
    let events = document["traceEvents"].as_array().expect("events");
    let with = |key: &'static str| events.iter().filter(move |event| event[key] == true);
    let name = |event: &serde_json::Value| event["name"].as_str().map(str::to_owned);
    let sends: BTreeMap<String, _> =
        with("flow_out").map(|event| (event["bind_id"].to_string(), name(event))).collect();
    assert!(sends.len() > 100 && with("flow_in").count() == sends.len());
    for end in with("flow_in") {
        let to = format!("to n{} ", end["tid"].as_u64().expect("a track") - 1);
        let send = sends[&end["bind_id"].to_string()].as_ref().expect("a name");
        assert!(send.starts_with(&to), "{send}: {end}");
    }
}

#[test]
fn a_recorded_register_is_judged_as_edn_and_as_a_log() {
    for file in ["b5-register.edn", "b5-register.log"] {
        let said = tried("check", file, &[]).exits(10);
        assert!(said.out.contains("read → nil"), "{}", said.out);
    }
}

/// The table has no time between two of the places, and more places than the scenario.
#[test]
fn a_matrix_of_round_trips_is_read_and_its_empty_cell_is_named() {
    let table = std::fs::read(input("cases/b4-rtt.csv")).expect("the case");
    let desk = Desk::new("matrix");
    desk.put("rtt.csv", table);
    let scenario = |regions: &str| {
        format!(
            "horizon = \"9s\"\nprotocol = {{ kind = \"abd\", nodes = 3 }}\nworkload.until = \"3s\"\n\
             [network]\nlatency = \"1ms\"\nregions = {regions}\nround_trip = {{ file = \"rtt.csv\" }}\n"
        )
    };
    desk.put("m.toml", scenario("[\"eu-west-1\", \"us-east-1\", \"sa-east-1\"]"));
    let said = desk.verbose(&["run", "m.toml"]).exits(0);
    assert!(said.out.contains("pass"), "{}", said.out);
    desk.put("m.toml", scenario("[\"eu-west-1\", \"ap-southeast-1\", \"af-south-1\"]"));
    let said = desk.verbose(&["run", "m.toml"]).exits(3);
    assert!(
        said.err.contains("no round trip between af-south-1 and ap-southeast-1"),
        "{}",
        said.err
    );
}

/// Hints for each miss are replayed at intervals; the longer these are, the older are reads at one replica.
#[test]
fn reads_at_one_replica_are_older_where_hints_are_replayed_late() {
    let stale = |replay: &str| -> f64 {
        let replay = format!("protocol.hint_replay={replay}");
        let sets = ["protocol.hints=each-miss", "protocol.retransmit=100ms", &replay];
        let more: Vec<&str> = sets.into_iter().flat_map(|set| ["--set", set]).collect();
        let said = tried("run", "a7-scylla19813-hints.toml", &more).exits(0);
        let line = said.out.lines().find(|line| line.contains("stale_reads_count"));
        line.and_then(|line| line.split_whitespace().nth(1))
            .expect("a metric")
            .parse()
            .expect("a number")
    };
    let (soon, late) = (stale("100ms"), stale("10s"));
    assert!(soon < late, "{soon} and {late}");
}

#[test]
fn deleted_entries_return_where_tombstones_go_by_age_and_a_node_was_away_for_longer() {
    let case = "a11-tombstones-by-time.toml";
    let by_age = ["--set", "protocol.collect=age"];
    tried("test", case, &by_age).exits(0);
    let said = tried("run", case, &by_age).exits(0);
    assert!(said.out.contains("no_resurrection") && said.out.contains("exceeded"), "{}", said.out);
    tried("test", case, &[]).exits(10);
}

/// Checks the winner of a file of ballots under each rule.
fn elects(ballots: &std::path::Path, winners: [(&str, &str); 3]) {
    let file = ballots.file_name().expect("a name").to_string_lossy();
    let desk = Desk::new(&format!("ballots-{file}"));
    desk.put(&file, std::fs::read(ballots).expect("ballots"));
    for (rule, winner) in winners {
        let scenario = format!(
            "horizon = \"10s\"\nprotocol = {{ kind = \"voting\", form = \"collector\", rule = \"{rule}\" }}\n\
             workload.ballots = \"{file}\"\n"
        );
        desk.put("vote.toml", scenario);
        let said = desk.verbose(&["run", "vote.toml"]).exits(0);
        let decided = said.out.lines().find(|line| line.starts_with("decided"));
        assert!(decided.is_some_and(|line| line.contains(winner)), "{rule}: {}", said.out);
    }
}

#[test]
fn scored_ballots_elect_their_winner() {
    let winners = [("score", "Sue Yi"), ("plurality", "Dora Gil"), ("schulze", "Sue Yi")];
    elects(&input("cases/b3-scores.abif"), winners);
}

#[test]
#[ignore = "needs ../shared/cases/b1-leader-vote.soi"]
fn preflib_ballots_elect_their_winner() {
    let winners = [("schulze", "Cleo"), ("instant-runoff", "Cleo"), ("borda", "Cleo")];
    elects(&third_party("cases/b1-leader-vote.soi"), winners);
}

#[test]
fn given_requests_end_in_the_state_that_they_mean() {
    let said = tried("run", "a10-ycrdt607-scripted.toml", &[]).exits(0);
    assert!(said.out.contains("state     n0, n1: {}"), "{}", said.out);
    let session = std::fs::read(input("cases/b6-editing.json")).expect("the other case");
    let desk = Desk::new("given");
    desk.put("session.json", session);
    desk.put(
        "edit.toml",
        "horizon = \"10s\"\nprotocol = { kind = \"crdt\", nodes = 2, type = \"rga\" }\n\
         workload.operations = \"session.json\"\n",
    );
    let said = desk.verbose(&["run", "edit.toml"]).exits(0);
    assert!(said.out.contains("state     n0, n1: \"hello brave world\\n\""), "{}", said.out);
}

/// Two people write side by side, and the file does not tell when.
#[test]
fn a_session_without_times_needs_a_pace() {
    let desk = Desk::new("friends");
    let edit = |agent: u32, parents: &str, patch: &str| {
        format!(
            "{{\"agent\":{agent},\"parents\":[{parents}],\"time\":\"1970-01-01T00:00:00Z\",\
             \"patches\":[{patch}]}}"
        )
    };
    let edits =
        [edit(0, "", "[0,0,\"ac\"]"), edit(1, "0", "[1,0,\"b\"]"), edit(0, "0", "[2,0,\"d\"]")];
    desk.put("session.json", format!("{{\"txns\":[{}]}}", edits.join(",")));
    let with = |operations: &str| {
        format!(
            "horizon = \"10s\"\nprotocol = {{ kind = \"crdt\", nodes = 2, type = \"rga\" }}\n\
             workload.operations = {operations}\n"
        )
    };
    desk.put("s.toml", with("\"session.json\""));
    let said = desk.verbose(&["run", "s.toml"]).exits(3);
    assert!(said.err.contains("every = \"100ms\""), "{}", said.err);
    desk.put("s.toml", with("{ file = \"session.json\", every = \"500ms\" }"));
    let said = desk.verbose(&["run", "s.toml"]).exits(0);
    assert!(said.out.contains("state     n0, n1: \"abcd\""), "{}", said.out);
}

/// A trace has its operations with it, and needs no file beside it.
#[test]
fn requests_and_faults_of_tables_happen_when_they_say() {
    let desk = Desk::new("tables");
    desk.put("ops.csv", "at_s;do;key;client\n2;put;x;0\n3;get;x;1\n3,5;put;y;1\n12;get;x;0\n");
    desk.put(
        "outages.csv",
        "at;end;kind;target\n2025-10-20 06:48:05;2025-10-20 06:48:08;crash;n0 n1\n\
         2025-10-20 06:48:00;2025-10-20 06:48:02;pause;n2\n",
    );
    let scenario = "horizon = \"20s\"\nfault = \"outages.csv\"\nbudget = 2\n\
                    protocol = { kind = \"raft-kv\", nodes = 3 }\n\
                    workload.operations = \"ops.csv\"\n";
    desk.put("s.toml", scenario);
    desk.verbose(&["trace", "s.toml", "--export", "text", "--out", "t.txt"]).exits(0);
    let trace = desk.text("t.txt");
    for told in ["c0.0 put k0", "c1.0 get k0", "c1.1 put k1", "c0.1 get k0"] {
        assert!(trace.contains(told), "{told}: {trace}");
    }
    let said = desk.verbose(&["run", "s.toml"]).exits(0);
    assert!(said.out.contains("ops_ok_count") && said.out.contains("5 s to 8 s"), "{}", said.out);
    desk.put("ops.csv", "at_s,do\n2,jump\n");
    let said = desk.verbose(&["run", "s.toml"]).exits(3);
    assert!(said.err.contains("do is \"jump\", but must be \"get\" or \"put\""), "{}", said.err);
    desk.put("s.toml", scenario.replace("workload.", "workload.rate = \"5/s\"\nworkload."));
    let said = desk.verbose(&["run", "s.toml"]).exits(3);
    assert!(said.err.contains("`operations` and `rate` cannot both be given"), "{}", said.err);
}

/// With two of four replicas there is no quorum, so no round ends, and no timeout grows.
#[test]
fn a_long_halt_ends_when_the_replicas_are_back() {
    for kind in sample(1, ["pbft", "tendermint", "hotstuff"]) {
        let set = format!("protocol.kind={kind}");
        let rate = size("workload.rate=1/s", "workload.rate=4/s");
        let more = ["--set", &set, "--set", rate, "--seeds", "0..40"];
        tried("test", "a8-tendermint-long-halt.toml", &more).exits(0);
    }
}

#[test]
fn a_server_is_removed_while_others_restart() {
    let seeds = size(vec!["--seeds", "0..10"], Vec::new());
    tried("test", "a5-nats7545-remove-server.toml", &seeds).exits(0);
    let case = "a5-nats7545-remove-server.toml";
    let said = tried("test", case, &["--set", "protocol.kind=pbft"]).exits(3);
    assert!(said.err.contains("the members of pbft cannot change"), "{}", said.err);
}

/// What a run exports, its own checker judges alike.
#[test]
fn the_operations_of_a_run_are_a_history_that_others_can_judge() {
    let desk = Desk::new("export-history");
    for (scenario, more, exit) in sample(
        1,
        [
            ("protocol:raft-kv", "workload.compare_and_sets=30%", 0),
            ("protocol:abd", "workload.until=5s", 0),
        ],
    ) {
        for export in ["edn", "history"] {
            let words = ["trace", scenario, "--set", more, "--export", export, "--out", "h.txt"];
            desk.synod(&words).exits(0);
            desk.synod(&["check", "h.txt", "--model", "kv"]).exits(exit);
        }
    }
    let said = desk.synod(&["trace", "protocol:raft", "--export", "elle"]);
    assert!(said.err.contains("read and write no keys"), "{}", said.err);
}

/// A leader whose disk hangs learns late that it was replaced; one that pauses as a whole does nothing
/// meanwhile.
#[test]
fn a_leader_that_hangs_in_a_write_has_live_keys_deleted_where_its_findings_are_forwarded() {
    let case = "a3-etcd15247-stuck-leader.toml";
    let keys = ["--set", "protocol.ttl=5s", "--seeds", size("0..3", "0..20")];
    tried("test", case, &keys).exits(0);
    let forwarded = [&keys[..], &["--set", "protocol.expiry=forwarded"]].concat();
    let said = tried("test", case, &forwarded).exits(10);
    assert!(said.out.contains("fault[0].kind=disk-stall"), "{}", said.out);
    assert!(!said.out.contains("fault[0].kind=pause"), "{}", said.out);
    assert!(said.out.contains("its time to live is 5s"), "{}", said.out);
}

/// The partition lasts longer than the outage that is allowed, and no read is stale.
#[test]
fn a_lease_holds_and_the_outage_that_it_costs_is_told() {
    let said = tried("test", "new-users/lease.toml", &[]).exits(12);
    assert!(said.out.contains("p90 outage ≤ 300 ms"), "{}", said.out);
    assert!(!said.out.contains("linearizability"), "{}", said.out);
}

/// An operation takes four delays, of which the shortest in the file is 3.77 ms.
#[test]
fn delays_are_drawn_from_a_column_of_measurements() {
    let measured = std::fs::read(input("cases/b7-wars.csv")).expect("the case");
    let desk = Desk::new("measured-delays");
    desk.put("wars.csv", measured);
    desk.put(
        "s.toml",
        "horizon = \"20s\"\nprotocol = { kind = \"abd\", nodes = 3 }\nworkload.until = \"10s\"\n\
         network.latency = { file = \"wars.csv\", column = \"w_ms\" }\n",
    );
    let said = desk.synod(&["run", "s.toml", "--format", "json"]).exits(0);
    let run: serde_json::Value = serde_json::from_str(&said.out).expect("JSON");
    let fastest = run["metrics"]["decide_p50_ms"]["value"].as_f64().expect("a latency");
    assert!((4.0 * 3.77..4.0 * 88.03).contains(&fastest), "{run}");
    desk.put(
        "s.toml",
        "horizon = \"20s\"\nprotocol = { kind = \"abd\", nodes = 3 }\n\
         network.latency = { file = \"wars.csv\", column = \"x_ms\" }\n",
    );
    let said = desk.synod(&["run", "s.toml"]).exits(3);
    assert!(said.err.contains("w_ms"), "it names the columns: {}", said.err);
}

#[test]
fn a_protocol_runs_with_the_settings_of_a_known_system() {
    let desk = Desk::new("like");
    let explain = |more: &[&str]| desk.synod(&[&["run", "protocol:raft-kv"], more].concat());
    let said = explain(&["--set", "protocol.like=etdc"]).exits(3);
    assert!(said.err.contains("did you mean `etcd`?"), "{}", said.err);
    explain(&["--set", "protocol.like=etcd"]).exits(0);
    let said = desk.synod(&["run", "protocol:abd", "--set", "protocol.like=etcd"]).exits(3);
    assert!(said.err.contains("unknown key `like`"), "{}", said.err);
}
