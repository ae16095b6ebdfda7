//! Plain questions in the short form: what they need, and whether the first lines answer them.

use sampling::{is_whole_range, sample, size};
use serde_json::Value as Json;

use crate::driver::{Desk, LOG, Said};

/// The first lines of an answer as one text. The screen must fit 80 columns, and end with a command.
#[track_caller]
fn answer(said: &Said) -> String {
    let lines: Vec<&str> = said.out.lines().collect();
    let (last, rest) = lines.split_last().expect("an answer");
    assert!(
        ["next ", "report ", "results "].iter().any(|head| last.starts_with(head)),
        "{}",
        said.out
    );
    assert!(rest.iter().all(|line| line.chars().count() <= 80), "{}", said.out);
    lines.iter().map(|line| line.trim()).collect::<Vec<_>>().join(" ")
}

#[track_caller]
fn has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "no `{part}` in\n{text}");
    }
}

fn ask(desk: &Desk, line: &str) -> Said {
    desk.synod(
        &line
            .split(' ')
            .map(|word| word.replace('~', " "))
            .collect::<Vec<_>>()
            .iter()
            .map(String::as_str)
            .collect::<Vec<_>>(),
    )
}

fn json(desk: &Desk, line: &str) -> Json {
    let said = ask(desk, &format!("{line} --format json"));
    serde_json::from_str(&said.out).unwrap_or_else(|_| panic!("{}", said.err))
}

fn setting(desk: &Desk, line: &str, path: &str) -> Json {
    let all = json(desk, &format!("explain {line}"));
    let mut all = all["settings"].as_array().expect("settings").iter();
    all.find(|it| it["path"] == path).map_or(Json::Null, |it| it["value"].clone())
}

const CLUSTER: &str = r#"
protocol = "raft"
regions = ["frankfurt", "dallas", "tokyo"]

[[fault]]
kind = "crash"
target = "each region"
"#;

#[test]
fn three_regions_survive_the_loss_of_one_and_two_do_not() {
    let desk = Desk::new("question_region");
    desk.put("cluster.toml", CLUSTER);
    let (seeds, held) = size(("0..3", "held in all 9 runs"), ("0..30", "held in all 90 runs"));
    let three = ask(&desk, &format!("cluster.toml --seeds {seeds} --no-figures")).exits(0);
    has(&answer(&three), &["✓ No acknowledged write was lost. No answers for up to", held]);
    has(&three.out, &["as a round trip takes up to 243 ms", "first leader in frankfurt"]);

    let few = size("seeds=0..2", "--quick");
    let two = ask(&desk, &format!("cluster.toml regions=eu,us {few} --no-figures")).exits(11);
    has(
        &answer(&two),
        &["FAIL at crash=eu, not at us", "3 of 5 nodes are down, and raft tolerates 2"],
    );
    if !is_whole_range() {
        return;
    }

    has(&ask(&desk, "trace").exits(0).out, &["(stalled)", "crash {n0, n2, n4}"]);

    has(
        &ask(&desk, "cluster.toml regions=a,b,c").exits(3).err,
        &["location of `a` is not known", "round_trip"],
    );
    ask(&desk, "cluster.toml regions=a,b,c round_trip=2ms --quick --no-figures").exits(0);
}

#[test]
fn clients_without_service_are_no_yes() {
    let desk = Desk::new("question_in_part");
    let cut = "raft regions=eu,us partition=us --seeds 0..5 --no-figures";
    has(
        &ask(&desk, cut).exits(0).out,
        &["○ Clients that are cut off got no answer", "outage in us"],
    );
    if !is_whole_range() {
        return;
    }

    let limited = ask(&desk, &format!("{cut} for=4s outage=max~<~2s")).exits(12);
    has(&answer(&limited), &["✗ FAIL", "outage in us < 2 s"]);
    let loaded = ask(&desk, "raft rate=300/s message_cost=5ms --seeds 0..3 --no-figures");
    has(&answer(&loaded), &["✗ Overloaded", "FAIL"]);
}

#[test]
fn a_comparison_names_the_better_side_and_draws_a_figure() {
    let desk = Desk::new("question_load");
    let seeds = size("0..6", "0..8");
    let line = format!("compare raft pbft rate=100/s,300/s --seeds {seeds} --chart latency.pdf");
    let said = ask(&desk, &line).exits(0);
    has(&said.out, &["→ Latency p50: ", "significantly better than pbft"]);
    assert!(std::fs::read(desk.path("latency.pdf")).expect("a chart").starts_with(b"%PDF"));
    if !is_whole_range() {
        return;
    }

    let slow =
        ask(&desk, "compare raft pbft rate=10/s,300/s message_cost=5ms --seeds 0..8").exits(11);
    has(&slow.out, &["significantly better than pbft", "overloaded"]);
}

#[test]
fn a_bug_is_found_and_kept_as_a_test_that_passes_once_it_is_mended() {
    let desk = Desk::new("question_bug");
    let store = "[protocol]\nkind = \"quorum-store\"\nread_quorum = 1\nwrite_quorum = 1\nclaim = \"regularity\"\n";
    desk.put("store.toml", format!("nodes = 3\nallow_unsafe = true\n{store}"));
    has(
        &answer(&ask(&desk, "fuzz store.toml --events 1000000").exits(10)),
        &["✗ Found: regularity"],
    );
    let (test, mended) =
        ("test store-regularity.toml", "protocol.read_quorum=2 protocol.write_quorum=2");
    has(
        &answer(&ask(&desk, test).exits(10)),
        &["FAIL: safety violated", "Expected at store-regularity.toml:"],
    );
    ask(&desk, &format!("{test} {mended}")).exits(0);
    if !is_whole_range() {
        return;
    }

    has(&ask(&desk, &format!("{test} known=stale")).exits(0).out, &["FAIL (known): stale"]);
    has(
        &ask(&desk, &format!("{test} known=stale {mended}")).exits(10).out,
        &["known failure is gone"],
    );
}

/// What follows from a name alone must be enough for a verdict, near and far, with a fault and without.
#[test]
fn no_protocol_needs_a_setting_to_be_judged() {
    let desk = Desk::new("question_all");
    for entry in sample(2, protocols::REGISTRY) {
        for more in ["loss=0%", "regions=eu,asia", "pause=n0 for=20ms"] {
            let line = format!("run {} {more}", entry.name);
            let run = json(&desk, &line);
            let is_idle = more.starts_with("pause") && run["reason"] == "vacuous";
            assert!(
                run["verdict"] == "pass" || is_idle,
                "{line}: {} {}",
                run["verdict"],
                run["reason"]
            );
        }
        answer(&ask(&desk, &format!("protocol:{} --seeds 0..2 --no-figures", entry.name)).exits(0));
    }
}

#[test]
fn all_points_share_their_times_and_a_run_is_found_again() {
    let desk = Desk::new("question_timing");
    let asked = "raft crash=leader latency=1ms,200ms outage=max~<~1ms";
    let [near, far] = ["1ms", "200ms"]
        .map(|it| setting(&desk, &format!("raft crash=leader latency={it}"), "horizon"));
    assert_ne!(near, far);
    assert_eq!(setting(&desk, asked, "horizon"), far);
    ask(&desk, &format!("{asked} --seeds 0..2 --no-figures --save both.toml")).exits(12);
    let rows = desk.text("results/latest/runs.csv");
    for file in ["both.toml name=raft", "results/latest/scenario.resolved.toml"] {
        ask(&desk, &format!("{file} --no-figures -o again")).exits(12);
        assert_eq!(desk.text("again/latest/runs.csv"), rows, "{file}");
    }
    has(&ask(&desk, "raft --save both.toml").exits(2).err, &["is not overwritten"]);
    assert_eq!(setting(&desk, "raft crash=leader duration=4s", "horizon"), "4s");
}

#[test]
fn only_a_written_version_gives_earlier_defaults() {
    let desk = Desk::new("question_form");
    desk.put("old.toml", LOG);
    desk.put("new.toml", "protocol = [\"raft\", \"pbft\"]");
    let files = [
        ("extends = \"old.toml\"", "20us"),
        ("extends = \"old.toml\"\nnodes = 7", "20us"),
        ("extends = \"new.toml\"\nloss = \"1%\"", "20us"),
        ("extends = \"raft\"\ndefaults = 7", "0ms"),
        ("nodes = 3\n[protocol]\nkind = \"raft\"", "20us"),
    ];
    for (text, cost) in files {
        desk.put("it.toml", text);
        assert_eq!(setting(&desk, "it.toml", "cost.receive"), cost, "{text}");
    }
    desk.put("it.toml", "nodes = 3\n[protocol]\nkind = \"raft\"\nnodes = 5");
    has(&ask(&desk, "it.toml").exits(3).err, &["`nodes` is written twice"]);
}

#[test]
fn a_limit_is_met_by_its_own_value_only_if_it_says_so() {
    let desk = Desk::new("question_tie");
    for (limit, code) in [("<=~1", 0), ("<~1", 12), (">=~1", 0), (">~1", 12)] {
        ask(&desk, &format!("test raft crash=n1 crashes=max~{limit} --seeds 0..2")).exits(code);
    }
}

#[test]
fn fmt_keeps_rows_and_comments() {
    let desk = Desk::new("question_fmt");
    let more = "# Axes.\n[sweep]\nseeds = \"0..2\" # few\nover.\"workload.rate\" = [\"5/s\", \"9/s\"]\n\
                over.\"network.loss\" = [\"0%\", \"1%\"]\n[[expect]]\nverdict = \"pass\"\n\
                # Ours.\n[[expect]]\nmetric = \"retries_count\"\nstat = \"max\"\nmax = 900\n";
    desk.put("log.toml", format!("{LOG}{more}"));
    ask(&desk, "log.toml --no-figures -o before").exits(0);
    ask(&desk, "fmt log.toml --check").exits(12);
    ask(&desk, "fmt log.toml").exits(0);
    ask(&desk, "fmt log.toml --check").exits(0);
    let text = desk.text("log.toml");
    has(
        &text,
        &["protocol = \"raft\"", "# Axes.\n[matrix]", "# few", "# Ours.\nretries = \"max <= 900\""],
    );
    ask(&desk, "log.toml --no-figures -o after").exits(0);
    assert_eq!(desk.text("before/latest/runs.csv"), desk.text("after/latest/runs.csv"));
}

#[test]
fn any_word_is_explained() {
    let desk = Desk::new("question_words");
    let words = [
        ("raft", "raft"),
        ("lie", "byzantine: a node that an adversary controls"),
        ("sync", "disk.sync"),
        ("election_timeout", "150ms..300ms"),
        ("failover", "without a leader"),
        ("horizon", "duration"),
        ("stalled", "exit code 11"),
    ];
    for (word, part) in sample(3, words) {
        has(&desk.synod(&["explain", word]).exits(0).out, &[part]);
    }
    has(&desk.synod(&["explain"]).exits(0).out, &["message_cost"]);
}
