//! Sides compared seed by seed.

use sampling::{is_whole_range, sample, size};
use serde_json::Value as Json;

use crate::driver::{Desk, Said, VOTE};

fn desk(test: &str) -> Desk {
    let desk = Desk::with_vote(test);
    let slow = VOTE.replace("\"vote\"", "\"slow\"").replace("5ms..20ms", "6ms..24ms");
    desk.put("slow.toml", slow);
    desk.put("same.toml", VOTE.replace("\"vote\"", "\"same\""));
    desk
}

fn row(said: &Said, metric: &str, stat: &str) -> Json {
    let document: Json = serde_json::from_str(&said.out).expect("JSON");
    assert_eq!(document["schema"], "synod.compare/1");
    let mut rows = document["rows"].as_array().expect("rows").iter();
    let row = rows.find(|row| row["metric"] == metric && row["stat"] == stat);
    row.cloned().unwrap_or_else(|| panic!("no {metric} {stat} in {document}"))
}

#[test]
fn a_network_a_fifth_slower_makes_a_fifth_slower_decisions() {
    let desk = desk("slower");
    // Only the network takes time.
    for file in ["vote.toml", "slow.toml"] {
        desk.put(file, format!("sync = '0s'\nmessage_cost = '0s'\n{}", desk.text(file)));
    }
    let arguments =
        ["compare", "vote.toml", "slow.toml", "--seeds", "0..100", "--format", "json", "-o", "out"];
    let said = desk.synod(&arguments).exits(0);
    let median = row(&said, "decide_p50_ms", "mean");
    assert_eq!((&median["meaning"], &median["pairs"]), (&Json::from("worse"), &Json::from(100)));
    // Every delay of a seed is the same share of the range in both, so nothing but that is left.
    let relative = median["relative"]["value"].as_f64().expect("a share");
    assert!((relative - 0.2).abs() < 0.01, "{median}");
    assert!(median["p_holm"].as_f64() < Some(0.01), "{median}");
    let messages = row(&said, "msgs_per_op_ratio", "mean");
    assert_eq!(messages["meaning"], "not distinguishable");
    let csv = desk.text("out/compare.csv");
    assert!(csv.starts_with("point,base,other,metric,stat,pairs,censored_base,"), "{csv}");
    assert!(csv.lines().any(|line| line.starts_with(",vote,slow,decide_p50_ms,mean,100,0,0,0,")));
    assert_eq!(desk.synod(&arguments).out, said.out, "a comparison is the same twice");
}

#[test]
fn folders_say_what_scenarios_say() {
    let desk = desk("folders");
    for side in ["vote", "slow"] {
        let file = format!("{side}.toml");
        let sweep = ["sweep", &file, "--seeds", "0..60", "--no-figures", "-o", side, "-q"];
        desk.synod(&sweep).exits(0);
    }
    let seeds = ["--seeds", "0..60", "--format", "json"];
    let ran = desk.synod(&[&["compare", "vote.toml", "slow.toml"], &seeds[..]].concat()).exits(0);
    let arguments = ["compare", "vote/latest", "slow/latest", "--format", "json"];
    let read = desk.synod(&arguments).exits(0);
    for metric in ["decide_p50_ms", "unavailable_ms"] {
        let (ran, read) = (row(&ran, metric, "mean"), row(&read, metric, "mean"));
        assert_eq!((&ran["delta"], &ran["p_holm"]), (&read["delta"], &read["p_holm"]));
    }
}

#[test]
fn a_threshold_decides_the_exit_code_by_the_whole_interval() {
    let desk = desk("threshold");
    let code = |other: &str, limit: &str, seeds: &str| {
        let arguments = ["compare", "vote.toml", other, "--seeds", seeds, "--fail-on", limit];
        desk.synod(&arguments).code
    };
    assert_eq!(code("slow.toml", "decide_p50_ms:mean:+5%", "0..100"), 12);
    assert_eq!(code("slow.toml", "decide_p50_ms:mean:+30%", "0..100"), 0);
    assert_eq!(code("same.toml", "decide_p50_ms:mean:+0%", "0..100"), 0);
    assert_eq!(code("slow.toml", "decide_p50_ms:p99:+5%", "0..100"), 20, "too few for a p99");
    assert_eq!(code("slow.toml", "decide_p50_ms:p99:+5%", "0..300"), 12);
    assert_eq!(code("slow.toml", "decide_p50_ms:+5%", "0..10"), 2);
    assert_eq!(code("slow.toml", "decide_p51_ms:mean:+5%", "0..10"), 2);
}

#[test]
fn times_that_did_not_end_are_counted_and_are_no_times() {
    let desk = desk("censored");
    desk.put("log.toml", crate::driver::LOG);
    let lost =
        "[[fault]]\nkind = \"crash\"\ntarget = [\"n1\", \"n2\"]\nat = \"2s\"\npermanent = true\n";
    let text = "extends = \"log.toml\"\nname = \"lost\"\nbudget = 2\ngst = \"never\"\n";
    desk.put("lost.toml", format!("{text}{lost}"));
    let metric = ["--metric", "failover_ms", "--metric", "last_decide_ms:mean"];
    let arguments =
        [&["compare", "log.toml", "lost.toml", "--seeds", "0..20"], &metric[..]].concat();
    let said = desk.verbose(&arguments).exits(11);
    assert!(said.out.contains("left out as unfinished: 0 in log, 20 in lost"), "{}", said.out);
    assert!(said.out.contains("too few samples (0 < 2)"), "{}", said.out);
}

#[test]
fn protocols_meet_the_same_faults_with_their_own_defaults() {
    let desk = desk("faults");
    let arguments = ["compare", "raft", "pbft", "--faults", "raft/leader-crash", "--seeds", "0..8"];
    let said = desk.verbose(&arguments).exits(0);
    assert!(said.out.contains("paired by seed against raft"), "{}", said.out);
    assert!(said.out.contains("msgs_per_op_ratio  mean  pbft"), "{}", said.out);
    assert!(said.err.contains("these axes are ignored"), "{}", said.err);
    let wrong = ["compare", "raft", "pbtf", "--faults", "raft/leader-crash"];
    let said = desk.verbose(&wrong).exits(2);
    assert!(said.err.contains("did you mean `pbft`?"), "{}", said.err);
}

#[test]
fn the_protocols_of_a_scenario_are_sides_each_with_its_own_nodes() {
    let desk = desk("protocols_as_sides");
    let table =
        |kind: &str, nodes: u32| format!("[[protocol]]\nkind = \"{kind}\"\nnodes = {nodes}\n");
    let own = crate::driver::LOG.replace("[protocol]\nkind = \"raft\"\nnodes = 3\n", "");
    desk.put("both.toml", own + &table("raft", 3) + &table("pbft", 7));
    let seeds = ["--seeds", "0..8", "--format", "json"];
    let alone = desk.synod(&[&["compare", "both.toml"], &seeds[..]].concat()).exits(0);
    let document: Json = serde_json::from_str(&alone.out).expect("JSON");
    assert_eq!(document["sides"], serde_json::json!(["raft", "pbft"]));
    let faults = ["compare", "raft", "pbft", "--faults", "both.toml"];
    let asked = desk.synod(&[&faults, &seeds[..]].concat()).exits(0);
    let messages = |said: &Said| row(said, "msgs_per_op_ratio", "mean")["other_value"].clone();
    assert_eq!(messages(&alone), messages(&asked), "seven nodes in both");
    let few = ["--set", "protocol.nodes=4"];
    let four = desk.synod(&[&["compare", "both.toml"], &seeds[..], &few].concat()).exits(0);
    assert!(messages(&four).as_f64() < messages(&alone).as_f64());
}

#[test]
fn sides_without_pairs_are_refused() {
    let desk = desk("pairs");
    let one = desk.synod(&["compare", "vote.toml"]).exits(2);
    assert!(one.err.contains("at least two sides, but vote is the only one"), "{}", one.err);
    desk.put("other.toml", VOTE.replace("\"vote\"", "\"other\"") + "[sweep]\nseeds = \"5..9\"\n");
    let said = desk.synod(&["compare", "vote.toml", "other.toml"]).exits(2);
    assert!(said.err.contains("all sides need the same seeds"), "{}", said.err);
    for (side, seeds) in [("a", "0..5"), ("b", "5..9")] {
        let sweep = ["sweep", "vote.toml", "--seeds", seeds, "--no-figures", "-o", side, "-q"];
        desk.synod(&sweep).exits(0);
    }
    let said = desk.synod(&["compare", "a/latest", "b/latest"]).exits(4);
    assert!(said.err.contains("no seed in common"), "{}", said.err);
}

/// Ten agents vote, each right three times in four, by two rules.
const RULES: &str = "horizon = \"20s\"\n[protocol]\nkind = \"voting\"\nnodes = 10\n\
     tie = \"first\"\nfilling = \"absolute\"\n[workload]\noptions = [\"merge\", \"rework\", \"reject\"]\n\
     truth = { competence = [\"75%\"] }\n\
     [sweep]\nover.\"protocol.rule\" = [\"plurality\", \"approval\"]\n";

/// The first sentences of a result.
fn answer(said: &Said) -> String {
    said.out.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn the_values_of_an_axis_are_sides() {
    let desk = Desk::new("by");
    desk.put("rules.toml", RULES);
    let seeds = ["--seeds", "0..60"];
    let by = [&["compare", "rules.toml", "--by", "protocol.rule"], &seeds[..]].concat();
    let said = desk.verbose(&by).exits(0);
    let answer = answer(&said);
    assert!(
        answer.contains("rule=plurality is significantly better than rule=approval"),
        "{answer}"
    );
    assert!(answer.contains("→ Right decisions: "), "{answer}");
    assert!(answer.contains("rule=approval does not guarantee validity"), "{answer}");
    // What the command line sweeps over is compared without another word.
    let over = ["compare", "rules.toml", "--over", "protocol.rule=plurality,approval"];
    assert!(desk.verbose(&[&over[..], &seeds[..]].concat()).exits(0).out.starts_with(&said.out));
    let wrong = desk.verbose(&["compare", "rules.toml", "--by", "protocol.rul"]).exits(2);
    assert!(wrong.err.contains("did you mean `protocol.rule`?"), "{}", wrong.err);
}

#[test]
fn only_a_scenario_that_states_a_margin_has_sides_that_are_alike() {
    let desk = desk("margin").verbatim();
    let compared = |first: &str| {
        answer(&desk.synod(&["compare", first, "slow.toml", "--seeds", "0..60"]).exits(0))
    };
    assert!(!compared("vote.toml").contains("alike"));
    let margin = "[[expect]]\nmetric = \"decide_p50_ms\"\nstat = \"mean\"\nmargin = \"50ms\"\n";
    desk.put("vote.toml", format!("{VOTE}\n{margin}"));
    let found = compared("vote.toml");
    assert!(found.contains("are alike") && found.contains("within the margin of 50 ms"), "{found}");
}

#[test]
fn protocols_that_survive_the_same_faults_are_compared_with_what_they_survive() {
    let desk = Desk::new("tolerates");
    let own = crate::driver::LOG.replace("[protocol]\nkind = \"raft\"\nnodes = 3\n", "");
    let axis = "[[protocol]]\nkind = \"raft\"\n[[protocol]]\nkind = \"pbft\"\n\
                [sweep]\nover.tolerates = [1, 2]\n";
    desk.put("both.toml", own + axis);
    let sweep = ["sweep", "both.toml", "--seeds", "0..3", "--no-figures"];
    desk.verbose(&sweep).exits(0);
    let runs = desk.text("results/latest/runs.csv");
    let mut lines = runs.lines().map(|line| line.split(',').collect::<Vec<_>>());
    let header = lines.next().expect("a header");
    let place = |name: &str| header.iter().position(|column| *column == name).expect(name);
    let columns = ["protocol", "tolerates", "n", "f"].map(place);
    let sizes: Vec<String> =
        lines.take(4).map(|line| columns.map(|column| line[column]).join(" ")).collect();
    assert_eq!(sizes, ["raft 1 3 1", "raft 2 5 2", "pbft 1 4 1", "pbft 2 7 2"]);
    let said = desk.verbose(&["compare", "both.toml", "--seeds", "0..3"]).exits(0);
    for told in [
        "raft: 3 nodes tolerate 1 crashed node, no Byzantine node; 5 nodes tolerate 2",
        "pbft: 4 nodes tolerate 1 faulty node, Byzantine or crashed; 7 nodes tolerate 2",
    ] {
        assert!(said.out.contains(told), "{told}\n{}", said.out);
    }
    let wrong = ["explain", "both.toml", "--set", "protocol.kind=voting"];
    assert!(desk.verbose(&wrong).exits(3).err.contains("any number of crashes"));
}

#[test]
fn the_latency_of_a_vote_is_not_compared_with_that_of_a_log() {
    let desk = Desk::with_log("unlike").verbatim();
    let arguments = ["compare", "raft", "voting", "--faults", "log.toml", "--seeds", "0..8"];
    let said = desk.synod(&arguments);
    assert!(answer(&said).contains("Latencies are not compared"), "{}", said.out);
    assert!(!said.out.contains("decide_p50_ms"), "{}", said.out);
}

/// `raft` is a protocol, and `pbft` a protocol and a scenario.
#[test]
fn names_of_protocols_mean_these_unless_there_are_folders_of_results() {
    let desk = Desk::with_vote("protocol_names");
    let command = ["compare", "raft", "pbft", "--seeds", "0..5"];
    let said = desk.synod(&command).exits(0);
    assert!(answer(&said).contains("pbft tolerates 1 crashed or Byzantine node"), "{}", said.out);
    for folder in ["raft", "pbft"] {
        desk.synod(&["sweep", "vote.toml", "--seeds", "0..5", "--no-figures", "-o", folder])
            .exits(0);
    }
    let said = desk.synod(&["compare", "raft", "pbft"]).exits(0);
    assert!(said.out.contains("raft/latest"), "{}", said.out);
}

#[test]
fn what_the_seeds_cannot_tell_is_named_before_and_after() {
    let desk = Desk::new("too-few");
    let text = "horizon = \"20s\"\nsweep.over.\"protocol.kind\" = [\"raft\", \"multi-paxos\"]\n\
                protocol.nodes = 5\nfault = [{ profile = \"chaos\" }]\n\
                [[expect]]\nmetric = \"failover_ms\"\nstat = \"p99\"\nmax = \"90s\"\n";
    desk.put("chaos.toml", text);
    let count = size(6, 12);
    let seeds = format!("0..{count}");
    let said = desk.verbose(&["compare", "chaos.toml", "--seeds", &seeds]).exits(20);
    let hidden = "too small to be seen in these runs: differences up to ";
    assert!(said.out.replace("\n      ", " ").contains(hidden), "{}", said.out);
    let sweep = ["sweep", "chaos.toml", "--seeds", &seeds, "--no-figures"];
    let said = desk.verbose(&sweep).exits(20);
    let limit = format!(
        "chaos: {count} seeds cannot decide failover_ms p99 ≤ 90000 (needs 368); use --seeds 0..368"
    );
    assert!(said.err.contains(&limit), "{}", said.err);
}

/// The screen of a comparison, without what was assumed.
fn screen(desk: &Desk, words: &str) -> String {
    let said = desk.says(&format!("compare {words} --no-figures --no-fail"), 0, "");
    said.out.split("\nassumed").next().unwrap_or_default().to_owned()
}

fn flat(screen: &str) -> String {
    screen.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// In the first seven, another column has the largest ratio, or has it under a slightly different load.
#[test]
fn metric_follows_from_the_problem_and_its_faults() {
    let desk = Desk::new("fixed-metric");
    let (outage, latency) = (("unavailable_ms", "Outage"), ("decide_p50_ms", "Latency p50"));
    for (words, (metric, name)) in sample(
        2,
        [
            ("raft multi-paxos viewstamped-replication crash=leader", outage),
            ("raft-kv abd quorum-store reads=90%", latency),
            ("etcd consul nodes=3 kill=leader", outage),
            ("pbft tendermint hotstuff mysticeti nodes=7 latency=25ms", latency),
            ("raft multi-paxos pbft nodes=4 loss=3%", latency),
            ("raft-kv epaxos regions=frankfurt,washington,tokyo nodes=3", latency),
            ("raft-kv epaxos nodes=5 rate=3000/s duration=2s", latency),
            ("raft crash=0,1", outage),
            ("swim heartbeat crash=1", ("detect_all_ms", "Detection time")),
            ("swim heartbeat loss=5%", ("false_deaths_count", "False positives")),
            ("lease protocol.lease=1s,5s crash=leader", ("takeover_ms", "Takeover")),
            ("sqs kubernetes pause=leader for=40s", ("takeover_ms", "Takeover")),
            ("gossip plumtree nodes=30", ("informed_99_ms", "Time to reach 99 %")),
            (
                "raft pbft crash=leader --metric msgs_per_op_ratio",
                ("msgs_per_op_ratio", "Messages"),
            ),
        ],
    ) {
        let line = format!(
            "compare {words} seeds=0..2 --no-figures --no-extra-runs --no-fail --format json"
        );
        let document: Json = serde_json::from_str(&desk.says(&line, 0, "").out).expect("JSON");
        let conclusion = &document["conclusion"];
        assert_eq!(conclusion["metric"], metric, "{words}");
        assert!(conclusion["text"].as_str().is_some_and(|it| it.contains(name)), "{conclusion}");
    }
}

#[test]
fn sentence_has_each_value_and_the_table_a_fixed_order() {
    let desk = Desk::new("fixed-order");
    let short = screen(&desk, "raft pre_vote=true,false partition=n4 for=2s seeds=0..10");
    let sentence = "→ Outage: none with pre_vote=true, 223 ms (worst 300 ms) with pre_vote=false; pre_vote=true is \
                    significantly better than pre_vote=false.";
    assert!(flat(&short).contains(sentence), "{short}");
    assert!(flat(&short).contains("outage (worst) latency p50 latency p99 messages/op"), "{short}");

    if !is_whole_range() {
        return;
    }
    let equal = flat(&screen(&desk, "raft multi-paxos crash=leader seeds=0..10"));
    assert!(equal.contains(" with multi-paxos; a tie, within 5 %."), "{equal}");
    let regions =
        screen(&desk, "raft-kv epaxos regions=frankfurt,washington,tokyo nodes=3 seeds=0..2");
    assert_eq!(regions.matches("\n  latency in ").count(), 3, "{regions}");
}

#[test]
fn order_of_sides_does_not_change_the_ranking() {
    let desk = Desk::new("order-of-sides");
    let runs = size("seeds=0..8 rate=20/s", "seeds=0..8");
    for sides in sample(2, ["raft pbft hotstuff", "pbft hotstuff raft", "hotstuff raft pbft"]) {
        let said = desk.says(&format!("compare {sides} {runs} --no-figures --format json"), 0, "");
        let document: Json = serde_json::from_str(&said.out).expect("JSON");
        let wins = document["conclusion"]["wins"].as_array().expect("wins").iter();
        let wins = wins.filter(|win| win["metric"] == "decide_p50_ms");
        let mut pairs =
            Vec::from_iter(wins.map(|win| format!("{} {}", win["better"], win["worse"])));
        pairs.sort();
        assert_eq!(pairs.join(", ").replace('"', ""), "pbft hotstuff, raft hotstuff, raft pbft");
    }
}

#[test]
fn answer_names_what_cannot_be_ranked() {
    let desk = Desk::new("best-side");
    for (words, part) in [
        ("lease protocol.lease=1s,5s crash=n2", "only 5 of 12 seeds have a value on both sides"),
        ("gossip plumtree nodes=30", "! Messages/node not ranked: the runs differ in length"),
        ("voting consensus-builder", "5 nodes · no faults"),
        ("voting catalog:roles/consensus-builder", "5 nodes · faults differ"),
    ] {
        let text = flat(&screen(&desk, &format!("{words} seeds=0..12")));
        assert!(text.contains(part), "{text}");
    }
}

#[test]
fn unequal_guarantees_are_named() {
    let desk = Desk::new("unequal-guarantees").verbatim();
    for (sides, part) in sample(
        2,
        [
            ("raft-kv quorum-store", "! quorum-store does not guarantee linearizability. raft-kv"),
            (
                "abd quorum-store",
                "! quorum-store does not guarantee linearizability. abd tolerates 2",
            ),
            ("voting ben-or", "voting tolerates crashes (no decision after too many)"),
            ("oral_messages ben-or", "oral_messages is safe only with bounded message delays"),
        ],
    ) {
        let text = flat(&screen(&desk, &format!("{sides} seeds=0..2")));
        assert!(text.contains(part), "{text}");
    }
    let equal = screen(&desk, "raft multi-paxos seeds=0..2");
    assert!(!equal.contains("guarantee") && !equal.contains("tolerate"), "{equal}");
}

#[test]
fn harm_has_no_check_mark() {
    let desk = Desk::new("harm-mark").verbatim();
    for (words, part) in sample(
        1,
        [
            ("quorum-store read_quorum=1,3 loss=10%", "read_quorum=1 has stale reads"),
            ("security-manager --by protocol.defences", "defences=none has successful attacks"),
            ("server rate=500/s,2000/s", "overloaded"),
            ("voting crash=1,3 at=0s", "no decision"),
        ],
    ) {
        let text = flat(&screen(&desk, &format!("{words} seeds=0..2")));
        assert!(text.contains(part) && text.contains(['○', '?']) && !text.contains('✓'), "{text}");
    }
}

#[test]
fn safe_sides_are_ranked_after_an_unsafe_first_one() {
    let runs = size("seeds=0..10 rate=20/s", "seeds=0..10");
    let text =
        flat(&screen(&Desk::new("unsafe-first"), &format!("raft pbft hotstuff lie=leader {runs}")));
    assert!(text.contains("✗ Not ranked: raft violates safety in 10 of 10 runs ("), "{text}");
    assert!(text.contains("with hotstuff; pbft is significantly better than hotstuff"), "{text}");
}

/// Shares can be tested with two seeds, but no difference is then significant.
#[test]
fn too_few_seeds_do_not_make_sides_equal() {
    let words = "security-manager --by protocol.defences seeds=0..2";
    let text = screen(&Desk::new("few-seeds"), words);
    assert!(flat(&text).contains("Too few runs to rank the sides"), "{text}");
}

#[test]
fn swept_sides_make_a_grid() {
    let text = screen(&Desk::new("grid-of-sides"), "raft pbft nodes=4,7 seeds=0..8");
    let table: Vec<&str> = text.split("\n\n").nth(1).expect("a table").lines().collect();
    assert!(flat(table[0]).ends_with(" raft pbft"), "{text}");
    assert!(table[1].starts_with("  nodes=4 ") && table[2].starts_with("  nodes=7 "), "{text}");
}

#[test]
fn different_stores_get_one_load() {
    let desk = Desk::new("one-load");
    desk.put("file.toml", "protocol = ['raft-kv', 'abd']");
    for (words, rate, keys) in sample(
        2,
        [
            ("abd raft-kv", Some("100/s"), 1_000),
            ("sweep protocol:abd raft", Some("100/s"), 1_000),
            ("abd protocol=abd,raft-kv", Some("100/s"), 1_000),
            ("abd raft rate=7/s keys=3", Some("7/s"), 3),
            ("abd raft-kv think=50ms", None, 1_000),
            ("abd raft-kv compared=[]", None, 5),
            ("abd nodes=3,5", None, 5),
            ("file.toml protocol=abd,raft-kv", None, 5),
        ],
    ) {
        desk.says(&format!("{words} --seeds 0..1 --no-figures --no-extra-runs"), 0, "");
        let files =
            ["scenario-abd", "scenario"].map(|it| format!("results/latest/{it}.resolved.toml"));
        let file = files.iter().find(|file| desk.path(file).exists()).expect(words);
        let settings: Json = toml::from_str(&desk.text(file)).expect("TOML");
        let load = &settings["workload"];
        assert_eq!((load["rate"].as_str(), load["keys"].as_u64()), (rate, Some(keys)), "{words}");
    }

    if !is_whole_range() {
        return;
    }
    let typed = screen(
        &desk,
        "raft-kv abd reads=100% seeds=0..2 --save saved.toml --metric msgs_per_op_ratio",
    );
    // Two round trips to five nodes, although nothing is written during the run.
    assert!(flat(&typed).contains(" abd 20 "), "{typed}");
    let saved = desk.text("saved.toml");
    assert!(
        saved.contains("rate = \"100/s\"") && saved.contains("keys = 1000") && saved.len() < 300,
        "{saved}"
    );
    let wan =
        screen(&desk, "raft-kv epaxos regions=frankfurt,washington,tokyo nodes=3 seeds=0..12");
    assert!(flat(&wan).contains("epaxos is significantly better than raft-kv"), "{wan}");
}

#[test]
fn differing_settings_stand_side_by_side() {
    let desk = Desk::new("side-by-side").verbatim();
    for (line, row) in sample(
        1,
        [
            ("compare plumtree gossip nodes=20 forward=on-receipt", "forward – on-receipt"),
            ("compare gossip plumtree nodes=150", "forward forwarded in the next round –"),
            ("raft pbft view_change_timeout=150ms", "view_change_timeout – 150ms"),
        ],
    ) {
        let said = desk.says(&format!("{line} seeds=0..2 -o out"), 0, "settings that differ");
        assert!(flat(&said.out).contains(row), "{}", said.out);
        let page = said.out.lines().find_map(|line| line.strip_prefix("report")).expect("a page");
        assert!(desk.text(page.trim()).contains("settings that differ"), "{line}");
    }
    desk.says("compare raft pbft suspicion=3", 2, "`suspicion` is a key of swim");
    desk.says("compare raft pbft --set protocol.suspicion=3", 3, "unknown key");
}
