//! `synod review`, against answers that follow from the systems' settings and sources.

use rayon::prelude::*;
use sampling::{is_whole_range, sample, size};
use serde_json::Value as Json;

use crate::driver::Desk;

fn review(words: &str, code: i32) -> Json {
    let desk = Desk::new(&format!("review-{:x}", sim_core::digest::Digest::of(&words)));
    let said =
        desk.says(&format!("review {words} --no-figures --format json"), code, "synod.review/1");
    serde_json::from_str::<Json>(&said.out).unwrap()["layouts"].take()
}

const NEVER: [f64; 2] = [f64::INFINITY; 2];

/// The bounds of the outage in seconds, and the kind of loss.
type Answer = ([f64; 2], &'static str);

/// `answers` are for a node or a zone, and then for a region and a cut, of two regions without and with a witness.
fn check(words: &str, answers: [Answer; 5], writes: [[f64; 2]; 2]) -> Json {
    let layouts = review(&format!("{words} seeds={} --no-fail", size("0..1", "0..3")), 0);
    let mut cells = vec![(0, "region", (NEVER, "all"))];
    cells.extend(
        (0..3).flat_map(|layout| [(layout, "node", answers[0]), (layout, "zone", answers[0])]),
    );
    cells.extend([
        (1, "region", answers[1]),
        (1, "cut", answers[2]),
        (2, "region", answers[3]),
        (2, "cut", answers[4]),
    ]);
    for (layout, failure, ([least, most], loss)) in cells {
        let cell = &layouts[layout]["failures"][failure];
        let seconds = if cell["recovers"] == false {
            f64::INFINITY
        } else {
            cell["rto_ms"].as_f64().unwrap() / 1e3
        };
        assert!(
            (least..=most).contains(&seconds) && cell["loss"] == loss,
            "{words}, layout {layout}, {failure}: {cell}"
        );
    }

    for layout in 0..3 {
        let measured = [0, 1].map(|end| layouts[layout]["write_ms"][end].as_f64().unwrap().round());
        assert_eq!(measured, writes[layout.min(1)], "{words}, layout {layout}");
    }
    layouts
}

/// An election takes one to two timeouts, and again if votes split. A client then needs its next attempt.
#[test]
fn etcd_needs_a_third_site() {
    let election = ([1.0, 4.5], "none");
    check(
        "etcd timeout=500ms",
        [election, (NEVER, "none"), ([60.0, 63.0], "none"), election, election],
        [[6.0; 2], [64.0; 2]],
    );
}

/// With the leader of etcd: its election (1 to 2 s), the key's ttl and one more timeout (31 to 31.5 s), the wait for the
/// silent primary (2 s), and the client's search.
const PATRONI: [f64; 2] = [34.0, 36.0];

#[test]
#[ignore = "long: one review of all layouts and failures"]
fn asynchronous_patroni_loses_its_lag_and_what_a_cut_off_primary_takes() {
    let answers = [
        (PATRONI, "lag"),
        (NEVER, "lag"),
        ([60.0, 72.0], "none"),
        (PATRONI, "lag"),
        (PATRONI, "span"),
    ];
    let layouts = check("patroni client=polling", answers, [[4.0; 2]; 2]);
    let lost = layouts[2]["failures"]["cut"]["rpo_ms"].as_f64().unwrap();
    assert!((11_500.0..=21_700.0).contains(&lost), "{lost}");
}

/// The loss of the standby is worse than that of the primary, which replaces it only at its next loop.
#[test]
fn synchronous_patroni_needs_its_standby_elsewhere() {
    if is_whole_range() {
        let cut = ([60.0, 72.0], "none");
        let answers = [([34.0, 44.0], "none"), (NEVER, "lag"), cut, (NEVER, "lag"), cut];
        check("patroni synchronous_mode=on client=polling", answers, [[8.0; 2], [8.0, 66.0]]);
    }

    let words = "patroni synchronous_mode=on client=polling layouts=east:2,west:2,third:witness failures=region rto<45s rpo=0";
    let seeds = size(1, 2);
    for (tags, code) in sample(
        2,
        [
            ("nosync=n1 first_leader=n0", 0),
            ("nosync=n1", 12),
            ("sync_priority=1,1,2,2 first_leader=n0", 0),
            ("nosync=n2 first_leader=n0", 12),
        ],
    ) {
        review(&format!("{words} seeds={seeds} {tags}"), code);
    }
}

/// The producer waits 30 s for the silent leader, and up to 12 s for another broker in the same region.
#[test]
fn kafka_needs_a_third_site() {
    let (node, region) = (([30.0, 31.0], "none"), ([30.0, 43.0], "none"));
    let answers = [node, (NEVER, "none"), ([60.0, 75.0], "none"), region, region];
    check("kafka min.insync.replicas=2", answers, [[4.0; 2], [62.0; 2]]);
}

#[test]
fn a_write_that_one_site_acknowledges_never_meets_rpo_0() {
    for (system, code) in sample(
        2,
        [
            ("sentinel", 12),
            ("kafka acks=1", 12),
            ("cassandra", 12),
            ("cassandra consistency=local_quorum", 12),
            ("cassandra consistency=quorum", 0),
        ],
    ) {
        review(&format!("{system} layouts=a:1,b:1,c:1 failures=region rpo=0 seeds=1"), code);
    }
    if !is_whole_range() {
        return;
    }

    let each = review(
        "cassandra consistency=each_quorum layouts=a:3,b:3 failures=node,region seeds=1",
        11,
    );
    assert_eq!(
        ["node", "region"].map(|it| each[0]["failures"][it]["recovers"].as_bool()),
        [Some(true), Some(false)]
    );
}

/// The command of a page that traces this file, without the name of the program.
fn trace_command<'a>(page: &'a str, file: &str) -> &'a str {
    let end = page.find(file).expect("the page names the file") + file.len();
    &page[page[..end].rfind("trace ").expect("a command")..end]
}

#[test]
fn a_later_review_leaves_the_files_of_earlier_ones() {
    // The folder as the seventh release wrote it.
    let desk = Desk::unpacked("review-folders", "released/c92268e7.tar.gz").verbatim();
    let read = |entry: std::io::Result<std::fs::DirEntry>| {
        let path = entry.unwrap().path();
        (std::fs::read(&path).unwrap(), path)
    };
    let released =
        Vec::from_iter(std::fs::read_dir(desk.path("results/review")).unwrap().map(read));
    assert!(!released.is_empty());
    desk.put("results/review/report.html", "the page of the release");

    let review = |system: &str, note: &str| {
        desk.says(&format!("review {system} layouts=east:3 failures=node seeds=1"), 0, note);
        desk.text("results/review/report.html")
    };
    let first = review("raft", "kept results/review/report-earlier-1.html");
    let second = review("multi-paxos", "");

    for (page, system) in [(first, "raft"), (second, "multi-paxos")] {
        let command = trace_command(&page, "layout-1-node.toml");
        desk.says(command, 0, system);
        let own = command["trace ".len()..].replace("layout-1-node.toml", "report.html");
        assert!(desk.text(&own) == page, "{own}");
    }
    for (bytes, path) in released {
        assert_eq!(std::fs::read(path).unwrap(), bytes);
    }
    assert_eq!(desk.text("results/review/report-earlier-1.html"), "the page of the release");
    assert!(!desk.path("results/review/report-earlier-2.html").exists());
}

#[test]
fn the_saved_layout_is_a_test_that_can_fail() {
    let desk = Desk::new("review-saved");
    let line = "review kafka rto<75s rpo=0 write<70ms failures=region seeds=1 --save ci.toml --chart grid.svg";
    desk.says(line, 0, "Only 2 regions + witness meets RTO < 75 s, RPO 0 and write < 70 ms");
    assert!(desk.text("grid.svg").contains("all data lost"));
    let page = desk.text("results/review/report.html");
    assert!(
        page.contains("down: no quorum") && page.contains("It does not recover: 2 of 4 voters")
    );
    desk.says(trace_command(&page, "layout-3-region.toml"), 0, "crash");

    desk.says("test ci.toml --junit ci.xml", 0, "");
    assert!(desk.text("ci.xml").contains("failure=region"));
    desk.says("test ci.toml session=90s", 12, "outage");
}

#[test]
fn what_a_review_would_ignore_is_refused() {
    let desk = Desk::new("review-refused");
    for (words, part) in [
        ("swim", "a log or a store"),
        ("etcd nodes=5", "layouts="),
        ("etcd crash=leader", "failures="),
        ("etcd outage<1s", "rto, rpo and write"),
        ("etcd loss=1%,2%", "one value"),
        ("etcd layouts=east", "REGION:NODES"),
        ("etcd layouts=east:3 failures=node,region-cut", "nothing on the other side"),
        ("etcd rto<30", "invalid `rto<30`"),
    ] {
        desk.says(&format!("review {words}"), 2, part);
    }
}

#[test]
#[ignore = "long: every log and store"]
fn every_log_and_store_can_be_reviewed() {
    protocols::REGISTRY
        .par_iter()
        .filter(|it| ["log", "kv", "register"].contains(&it.problem))
        .for_each(|entry| {
            let layouts = review(&format!("{} for=10s seeds=1", entry.name), 0);
            assert_eq!(layouts[0]["failures"]["region"]["loss"], "all", "{}", entry.name);
            // Two of its three copies, which acknowledge a write, can share a region.
            let passes = entry.name != "quorum-store";
            assert_eq!(layouts[2]["passes"], passes, "{}: {}", entry.name, layouts[2]);
        });
}

#[test]
fn the_saved_test_notices_asynchronous_replication() {
    let desk = Desk::new("review-guard");
    desk.put("k.properties", "acks=all\ndefault.replication.factor=3");
    let line =
        "review k.properties layouts=a:3 failures=node rpo=0 seeds=1 --no-figures --save k.toml";
    desk.says(line, 0, "meets RPO 0");
    desk.says("test k.toml", 0, "");
    desk.put("k.properties", "acks=1");
    desk.says("test k.toml", 12, "lost");
    if !is_whole_range() {
        return;
    }

    assert!(crate::closure::follow_repeats(&desk, &["test", "k.toml"].map(String::from)) > 0);

    // A layout never overrides the file's number of copies.
    desk.put("k.properties", "min.insync.replicas=2\ndefault.replication.factor=2");
    desk.says("test k.toml", 11, "1 of 2 eligible nodes remains");
    desk.says(&line.replace("k.toml", "other.toml").replace("a:3", "a:1"), 2, "has 1 copies");
    desk.says(
        "review k.properties failures=node rto<60s seeds=1 --no-figures",
        12,
        "east:1,west:1",
    );
}

#[test]
fn a_limit_below_the_makers_estimate_is_undecided() {
    review("cockroachdb layouts=a:3 failures=node rto<6s seeds=1", 20);
    review("cockroachdb layouts=a:3 failures=node rto<8s seeds=1", 0);
}

#[test]
fn a_new_primary_without_a_backup_is_not_blamed_on_the_election() {
    let sentinel =
        "sentinel down-after-milliseconds=2000 failover-timeout=3000 min-replicas-to-write=1";
    let words = "layouts=a:1,b:1,c:witness failures=cut rto<50s rpo<5m seeds=1";
    let cell = review(&format!("{sentinel} {words}"), 12)[0]["failures"]["cut"].take();
    assert_eq!(cell["causes"][0]["setting"], "min-replicas-to-write", "{cell}");
}

#[test]
fn missing_copies_are_not_called_voters() {
    let words = "kafka min.insync.replicas=2 layouts=a:2,b:1,c:witness voters=a:1,b,c failures=region seeds=1";
    let reason = review(words, 11)[0]["failures"]["region"]["reason"].to_string();
    assert!(reason.contains("1 of 3 copies remain"), "{reason}");
}

#[test]
fn named_zones_belong_to_their_region() {
    let two = review("consul layouts=us-east-1a:3,us-east-1b:2 failures=zone rto<60s seeds=1", 12);
    let reason = two[0]["failures"]["zone"]["reason"].to_string();
    assert!(
        reason.contains("2 of 5 voters remain, and 3 are needed (target: us-east-1a"),
        "{reason}"
    );
    if !is_whole_range() {
        return;
    }

    let three =
        review("consul layouts=us-east-1a:2,us-east-1b:2,us-east-1c:1 rto<60s rpo=0 seeds=1", 0);
    let cells = &three[0]["failures"];
    assert!(
        cells["region"]["loss"] == "all"
            && cells["zone"]["passes"] == true
            && cells["cut"]["passes"] == true,
        "{cells}"
    );

    // The round trip between regions is not that between their zones.
    let near = review(
        "etcd first_leader=n0 layouts=a/1:1,a/2:1,b:1 round_trip=80ms failures=region seeds=1",
        11,
    );
    assert!(near[0]["write_ms"][1].as_f64().unwrap() < 10.0, "{near}");
    Desk::new("review-region").says(
        "etcd layout=a/1:1,a/2:1,b:1 round_trip=9ms crash=a seeds=1",
        11,
        "1 of 3 voters",
    );
}

#[test]
fn the_default_cut_outlasts_the_detection() {
    let words = "review sentinel down-after-milliseconds=60000 layouts=east:3 failures=cut rpo<5s";
    let seeds = size(1, 2);
    Desk::new("review-long-cut").says(
        &format!("{words} seeds={seeds} --no-figures"),
        12,
        "cut 120 s",
    );
}

#[test]
fn each_level_can_be_cut_off() {
    let layouts =
        review("sentinel layouts=east:3 failures=node,zone,cut,node-cut rpo<1s seeds=1", 12);
    for failure in ["cut", "node-cut"] {
        // The whole cut, and the time until the Sentinels demote the old primary.
        let lost = layouts[0]["failures"][failure]["rpo_ms"].as_f64().unwrap();
        assert!((60_000.0..72_000.0).contains(&lost), "{lost}");
    }
}

#[test]
fn the_latency_covers_each_leader_and_each_failure() {
    let words =
        "etcd layouts=us-east-1:1,us-east-2:1,ap-northeast-1:1 failures=region write<30ms seeds=1";
    let layout = review(words, 12)[0].take();
    assert!(layout["write_ms"][0].as_f64().unwrap() < 30.0, "{layout}");
    for far in [&layout["write_ms"][1], &layout["failures"]["region"]["write_ms"]] {
        assert!((150.0..190.0).contains(&far.as_f64().unwrap()), "{layout}");
    }
}

#[test]
fn a_cut_stops_only_a_primary_that_needs_its_voters() {
    let sites = size("east:2,west:2", "east:2,west:2;east:2,west:1");
    review(&format!("sentinel layouts={sites} first_leader=n0 failures=cut rto<30s seeds=1"), 0);
    let layouts = review("etcd layouts=a:2,b:2;a:1,b:1,c:1 failures=cut for=20s seeds=1", 0);
    assert_eq!(
        [0, 1].map(|at| layouts[at]["failures"]["cut"]["waits_for_heal"] == true),
        [true, false]
    );
}

#[test]
fn layouts_places_and_agents_take_the_same_names() {
    let desk = Desk::new("review-names");
    for name in sample(2, ["East US", "Zürich", "Zu\u{308}rich", "दिल्ली", "เชียงใหม่"])
    {
        let layouts = format!("layouts={name}={name}:2,b:1");
        let said = desk
            .synod(&["review", "raft", &layouts, "failures=region", "seeds=1", "--no-figures"])
            .exits(11);
        assert!(said.out.contains(&format!("{name}, region lost")), "{said:?}");
        desk.synod(&["voting", &format!("agents={name},b,c"), "seeds=1"]).exits(0);
    }
    desk.says("review raft layouts=a&b:3", 2, "a name has up to 64");
}

#[test]
#[ignore = "long: the default review of seven systems"]
fn the_default_review_of_each_measured_system_is_decided() {
    for system in ["etcd", "consul", "patroni", "sentinel", "kafka", "cassandra", "cometbft"] {
        for (limits, code) in [("rto<8m rpo<1h write<10s", 0), ("rto<1ms rpo<1h", 12)] {
            let layouts = review(&format!("{system} {limits} failures=node,region seeds=1"), code);
            assert!(!layouts.to_string().contains("the model lacks"), "{system}: {layouts}");
            assert_eq!(layouts[0]["failures"]["node"]["passes"], code == 0, "{system}");
        }
    }
}
