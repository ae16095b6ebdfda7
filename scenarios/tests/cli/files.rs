//! What people bring is read whole, or refused by name.

use std::path::{Path, PathBuf};

use rayon::prelude::*;
use sampling::sample;
use serde_json::Value as Json;

use crate::driver::{Desk, input, third_party};

fn files(folder: &Path) -> Vec<PathBuf> {
    std::fs::read_dir(folder)
        .expect("a folder")
        .map(|it| it.expect("a file").path())
        .filter(|it| it.is_file())
        .collect()
}

/// A desk with the files of a folder of reported inputs.
fn inputs(test: &str, folder: &str) -> Desk {
    let (files, desk) = (files(&input(folder)), Desk::new(test));
    for file in files {
        std::fs::copy(&file, desk.path("").join(file.file_name().expect("a name")))
            .expect("a copy");
    }
    desk
}

fn json(desk: &Desk, line: &str) -> Json {
    let said = desk.synod(&Vec::from_iter(line.split(' ').chain(["--format", "json"])));
    serde_json::from_str(&said.out).unwrap_or_else(|_| panic!("{said:?}"))
}

fn metric(desk: &Desk, line: &str, name: &str) -> f64 {
    let run = json(desk, line);
    run["metrics"][name]["value"].as_f64().unwrap_or_else(|| panic!("{run}"))
}

#[test]
#[ignore = "needs ../shared/data/knossos"]
fn the_histories_of_knossos_get_its_verdicts() {
    let folder = third_party("data/knossos");
    let desk = Desk::new("knossos");
    let codes = |kind| -> Vec<i32> {
        files(&folder.join(kind))
            .par_iter()
            .map(|it| desk.synod(&["check", &it.to_string_lossy()]).code)
            .collect()
    };
    let (good, bad) = (codes("good"), codes("bad"));
    assert!(good.len() > 70 && bad.len() > 3 && bad.iter().all(|it| *it == 10), "{bad:?}");
    // In these two, no read and no compare-and-set succeeds.
    let unobserved = ["mongodb-v0-ack-rollback-11.edn", "mongodb-v0-ack-rollback-9.edn"];
    for (file, code) in files(&folder.join("good")).iter().zip(good) {
        let expected = if unobserved.iter().any(|name| file.ends_with(name)) { 20 } else { 0 };
        assert_eq!(code, expected, "{}", file.display());
    }
}

#[test]
fn a_failure_and_a_read_of_nil_mean_what_their_tool_says() {
    let desk = inputs("dialects", "reported");
    for (line, code) in [
        ("cas-fail-error.edn", 0),
        ("cas-fail-error.edn --as porcupine", 0),
        ("cas-fail-plain.edn --as porcupine", 10),
        ("nil-read.edn", 10),
    ] {
        desk.says(&format!("check {line}"), code, "inearizable");
    }
    // In these dialects, the only operation that could observe the state says nothing.
    desk.says("check cas-fail-plain.edn", 20, "Nothing to check");
    desk.says("check nil-read.edn --as knossos", 20, "Nothing to check");
}

#[test]
fn the_operations_that_are_shown_contradict_each_other() {
    let desk = inputs("witnesses", "reported");
    for (file, expected) in [
        ("timeouts-bad.txt", "write 2; write 3; read → 2"),
        ("aborted-small.txt", "write 9 → failed; read → 9"),
        ("append.edn", "append x a; append x b; read x → ba; read x → ab"),
    ] {
        let found = json(&desk, &format!("check {file}"));
        let part = found["part"]
            .as_array()
            .expect("a part")
            .iter()
            .filter_map(|it| it["operation"].as_str());
        assert_eq!(Vec::from_iter(part).join("; ").replace('"', ""), expected);
    }
}

#[test]
fn reported_inputs_give_their_results() {
    let desk = inputs("reported", "reported");
    for (line, code, said) in sample(
        3,
        [
            ("run ballots-total.toml", 0, "Decided: A (Ann)"),
            ("run ballots-total.toml", 0, "ballots-total.csv:5: a row of totals is left out"),
            ("run lunch.toml", 0, "Decided: C (Rice)"),
            ("run lunch.toml --format json", 0, "C (Rice)"),
            ("run lunch.toml --set workload.ballots=lunch.cvotes", 0, "(Green)"),
            ("run ward.toml", 0, "(BIRCH)"),
            ("explain pings.toml", 0, "47350us"),
            ("trace edits.toml --save x.trace", 0, "x.trace"),
            ("run rows-of-a-set.toml", 3, "or-map"),
            ("run second-writer.toml", 3, "each key has one writer"),
            ("run deleted-by-another-simple.toml", 3, "each key has one writer"),
            ("explain requests.toml --set duration=2d", 0, "duration = \"172800s\""),
        ],
    ) {
        desk.says(line, code, said);
    }
    assert!(metric(&desk, "run edges.toml", "msgs_lost_count") > 0.0);
}

#[test]
#[ignore = "needs ../shared/findings/inputs"]
fn files_of_preflib_and_shadow_are_read() {
    let desk = inputs("third-party-files", "reported");
    for name in ["education.toml", "education.toi", "shadow.gml"] {
        desk.put(name, std::fs::read(third_party("findings/inputs").join(name)).expect(name));
    }
    desk.says("run education.toml", 0, "Decided: ");
    desk.says(
        "run edges.toml --set network.topology=shadow.gml",
        0,
        "not used: `host_bandwidth_down`",
    );
}

#[test]
fn rare_round_trips_are_as_rare_and_as_slow_as_measured() {
    let desk = inputs("rare-delays", "delays");
    for (file, late) in [
        ("one-slow-ping-an-hour", 0.000_05..0.000_7),
        ("leaf", 0.007..0.013),
        ("fan-out", 0.58..0.68),
    ] {
        let found = 1.0 - metric(&desk, &format!("run {file}.toml"), "in_time_ratio");
        assert!(late.contains(&found), "{file}: {found}");
    }
    assert!(json(&desk, "check slow-check.edn")["part"].as_array().expect("a part").len() <= 6);
}

#[test]
fn the_screen_says_what_a_topology_sets() {
    let desk = Desk::new("topology-screen");
    desk.put("links.csv", "from,to,delay_ms,bandwidth_mbps\na,b,5,100\nb,c,1,8\n");
    desk.put("s.toml", "protocol = 'raft'\nnetwork.topology = 'links.csv'\n");
    let said = desk.says("run s.toml", 0, "lowest bandwidth 8 Mbit/s");
    assert!(said.out.contains("0.5–5 ms where no delay is given"), "{said:?}");
}

#[test]
fn a_link_in_a_file_has_its_delay_and_its_loss() {
    let desk = Desk::new("stored-reading");
    desk.put("links.csv", "from,to,delay_ms,loss\na,b,5,20%\nb,a,9,\nb,c,1,\n");
    desk.put("s.toml", "protocol = 'raft'\nnetwork.topology = 'links.csv'\n");
    desk.says("explain s.toml", 0, "link[1].latency = \"9ms\"");
    assert!(metric(&desk, "run s.toml", "msgs_lost_count") > 0.0);
}

#[test]
fn mistakes_and_sizes_are_refused_by_name() {
    let desk = Desk::new("refused-files");
    let (links, ballots) = (
        "protocol = 'raft'\nnetwork.topology = 'f'",
        "protocol = 'voting'\nworkload.ballots = 'f'",
    );
    for (scenario, file, said) in [
        (links, "from,to,delay_ms\nberlin,paris,1\nberlin.,rome,2\n".to_owned(), "f:3: `berlin.`"),
        (links, "from,to,delay_ms,loss\na,b,1,1\n".into(), "`2%`"),
        (links, "from,to\na,b\n".into(), "delay = \"5ms\""),
        (links, "from,to,delay_ms,directed\na,b,1,yes\n".into(), "no path from b to a"),
        (links, "graph [ ".repeat(100_000), "more than 64"),
        (links, "<graph>".repeat(100_000), "more than 64"),
        (ballots, "Mayor Choice 1,Clerk Choice 1\nA,B\n".into(), "`clerk`, `mayor`"),
        (ballots, "A > B * 99999999999\n".into(), "more than 100000 ballots"),
        (ballots, "1,2\n".repeat(300_000), "lines"),
        (ballots, "PK\u{3}\u{4}".into(), "workbook"),
        ("protocol =\u{a0}'raft'", String::new(), "U+00A0"),
    ] {
        desk.put("s.toml", scenario);
        desk.put("f", file);
        desk.says("run s.toml", 3, said);
    }
}

#[test]
fn more_nodes_than_the_kernel_has_are_refused() {
    let desk = Desk::new("most-nodes");
    for entry in sample(4, protocols::REGISTRY) {
        desk.says(&format!("run protocol:{} nodes=10000001", entry.name), 3, "10000001");
    }
}

#[test]
fn a_given_compare_and_set_means_the_same_in_every_store() {
    let desk = Desk::new("given-cas");
    desk.put("ops.csv", "at_s,client,do,key,expect,value\n2,0,cas,x,,1\n3,1,cas,x,1,2\n4,0,cas,x,1,3\n5,0,get,x,,\n");
    for entry in protocols::REGISTRY.iter().filter(|it| it.problem == "kv") {
        desk.put(
            "s.toml",
            format!("protocol = '{}'\nworkload.operations = 'ops.csv'\n", entry.name),
        );
        let history = desk.says("trace s.toml --export edn", 0, ":cas").out;
        let ends = [":ok, :f :cas", ":fail, :f :cas"].map(|it| history.matches(it).count());
        assert_eq!(ends, [2, 1], "{}: {history}", entry.name);
        desk.put("elle.edn", desk.says("trace s.toml --export elle", 0, ":txn").out);
        desk.says("check elle.edn", 0, "Valid");
    }
}

/// A limit on the size of files stands for a full disk.
#[cfg(unix)]
#[test]
fn a_full_disk_leaves_the_old_file_and_no_cut_one() {
    let desk = Desk::with_log_that_stalls("full-disk").verbatim();
    for line in [
        "test log.toml --seeds 0..2 --junit",
        "trace log.toml --export ndjson -o",
        "trace log.toml --save",
        "shrink log.toml --tries 1 -o",
    ] {
        // Only an earlier output is replaced, and no trace is.
        desk.put("kept", "");
        if !line.ends_with("--save") {
            desk.synod(&Vec::from_iter(line.split(' ').chain(["kept"])));
        }
        let old = desk.text("kept");
        let script = format!("trap '' XFSZ; ulimit -f 0; exec \"$0\" {line} kept");
        let mut shell = std::process::Command::new("sh");
        let said = shell
            .args(["-c", &script, env!("CARGO_BIN_EXE_synod")])
            .current_dir(desk.path(""))
            .output()
            .expect("a shell");
        assert!(
            String::from_utf8_lossy(&said.stderr).contains("cannot write kept"),
            "{line}: {said:?}"
        );
        assert_eq!((desk.text("kept").as_str(), files(&desk.path("")).len()), (&*old, 2), "{line}");
    }
}

#[cfg(unix)]
#[test]
fn an_interrupted_shrink_writes_what_it_has() {
    use std::io::{BufRead as _, BufReader};
    use std::process::Stdio;
    let desk = Desk::with_log_that_stalls("interrupted-shrink");
    // With so many seeds it would not end by itself.
    let mut command =
        desk.command(&["shrink", "log.toml", "--seeds", "0..1000000", "-o", "small.toml"]);
    let mut child =
        command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().expect("the program");
    let mut lines =
        BufReader::new(child.stderr.take().expect("its notes")).lines().map_while(Result::ok);
    assert!(lines.any(|line| line.contains("tries")));
    crate::driver::signal(&child, "-TERM");
    assert!(String::from_iter(lines).contains("smallest scenario so far"));
    assert_eq!(child.wait().expect("its end").code(), Some(5));
    desk.says("run small.toml", 11, "stalled");
}
