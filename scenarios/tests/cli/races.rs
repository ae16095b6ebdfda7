//! Threads of real programs stall at places in their code, so that a search finds races between two calls.

use std::fs;
use std::process::Command;

use crate::driver::Desk;
use crate::pages::root;

const CLUSTER: &str = "never = ['lost']\n[vars]\nmode = 'split'\n[[machine]]\nname = 'db'\ncommand = './race {{mode}}'\n\
                       [search]\nfaults = ['pause']\nruns = 40\n";

fn build(desk: &Desk, line: &str) {
    let words = Vec::from_iter(line.split(' '));
    let status = Command::new(words[0]).args(&words[1..]).current_dir(desk.path("")).status();
    assert!(status.unwrap().success(), "{line}");
}

fn desk_of_race(test: &str, line: &str) -> Desk {
    let desk = Desk::new(test);
    desk.put("cluster.toml", CLUSTER);
    desk.put("race.c", include_str!("../nodes/race.c"));
    desk.put("race.rs", include_str!("../nodes/race.rs"));
    build(&desk, line);
    desk
}

/// The places that the saved case has kept.
fn places(desk: &Desk) -> Vec<String> {
    let case: toml::Table = desk.text("cluster.synod/never.toml").parse().unwrap();
    case["set"]["protocol.stalls"].clone().try_into().unwrap()
}

#[test]
#[ignore = "needs cc"]
fn a_race_in_c_is_found_and_shrunk_to_its_place() {
    let desk = desk_of_race("race-c", "cc -O1 -Wall -Wextra -Werror -pthread -o race race.c");
    desk.says("test cluster.toml stalls=false search.runs=10", 0, "PASS");
    desk.says("test cluster.toml", 10, "stalls for");
    let [place] = &places(&desk)[..] else { panic!("{:?}", places(&desk)) };
    assert!(place.starts_with("count+0x"), "{place}");

    desk.says("trace cluster.synod/never.toml", 0, &format!("at {place}"));
    desk.says("test cluster.toml vars.mode=whole", 0, "stalls of threads");
}

#[test]
#[ignore = "needs cc"]
fn a_stripped_file_has_addresses_and_its_runs_repeat() {
    let desk = desk_of_race("race-stripped", "cc -O1 -s -no-pie -pthread -o race race.c");
    desk.says("test cluster.toml", 10, "at 0x40");

    let sweep = "cluster.toml vars.mode=whole seeds=4 --no-figures";
    desk.says(&format!("{sweep} stalls=true --verify=100%"), 0, "PASS");
    desk.says(&format!("{sweep} stalls=[\"count\"]"), 20, "stalls");
}

#[test]
#[ignore = "needs rustc"]
fn a_race_in_rust_is_found() {
    let desk = desk_of_race("race-rust", "rustc -O --edition 2024 -D warnings race.rs");
    desk.says("test cluster.toml", 10, "at race::count+0x");
}

#[test]
#[ignore = "long: needs cc and Go"]
fn the_default_search_finds_the_races_of_the_benchmark() {
    for (server, line, bugs, function) in [
        ("c", "cc -O1 -pthread -o kv kv.c", &["race-call", "race-relock"][..], "new_id"),
        (
            "go",
            "env CGO_ENABLED=0 go build -buildvcs=false -ldflags=-s -o kv",
            &["race-counter"],
            "(*counter).next",
        ),
    ] {
        let desk = Desk::new(&format!("race-hunt-{server}"));
        for entry in fs::read_dir(root().join("benches/hunt").join(server)).unwrap().flatten() {
            if let Ok(bytes) = fs::read(entry.path()) {
                desk.put(&entry.file_name().to_string_lossy(), bytes);
            }
        }
        build(&desk, line);
        for bug in bugs {
            _ = fs::remove_dir_all(desk.path("cluster.synod"));
            let said = desk.synod(&["test", "cluster.toml", &format!("vars.bug={bug}")]);
            assert!(matches!(said.code, 10 | 70), "{bug}: {}", said.out);
            let story = desk.text("results/cluster/failure/story.txt");
            assert!(story.contains(function), "{bug}: {}", said.out);
        }
    }
}
