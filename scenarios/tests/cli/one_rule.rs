//! One rule gives every command its verdict: what was named must hold, what Synod chose needs one answer, and what is
//! not known is undecided.

use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed};
use sampling::size;

use crate::driver::{Desk, Said};

fn desk(words: &str) -> Desk {
    Desk::new(&format!("rule-{:x}", sim_core::digest::Digest::of(&words)))
}

/// The mark of the first line that has a verdict. A search of real programs has a word in its place.
fn first_mark(said: &Said) -> Option<char> {
    said.out.lines().find_map(|line| match line.split(' ').next()? {
        "PASS" => Some('✓'),
        "FAIL" => Some('✗'),
        "UNDECIDED" => Some('?'),
        _ => line.chars().next().filter(|it| "✓○✗?".contains(*it)),
    })
}

fn follows_its_mark(said: &Said) -> bool {
    match first_mark(said) {
        Some('✗') => (10..=12).contains(&said.code),
        Some('?') => said.code == 20,
        Some(_) => said.code == 0,
        None => false,
    }
}

/// Each command has its exit code, which follows its first mark, and a part of its output.
#[track_caller]
fn check(cases: &[(&str, i32, &str)]) {
    for (line, code, part) in cases {
        let said = desk(line).says(line, *code, part);
        assert!(follows_its_mark(&said), "{line}:\n{}", said.out);
    }
}

#[test]
fn each_named_side_must_hold() {
    check(&[
        ("compare raft pbft crash=leader outage<100ms seeds=2 --no-figures", 12, "max outage"),
        ("compare raft pbft lie=leader seeds=2 --no-figures", 10, "raft violates safety"),
        ("compare raft multi-paxos crash=3 seeds=1 --no-figures", 11, "raft"),
        ("compare raft pbft crash=leader outage<5s seeds=2 --no-figures", 0, "PASS"),
    ]);
}

#[test]
fn no_fail_shows_the_verdict_and_exits_with_0() {
    for line in [
        "compare raft pbft lie=leader seeds=1 --no-figures",
        "review etcd layouts=east:2 failures=node seeds=1 --no-figures",
        "test raft crash=3 seeds=1",
        "run raft crash=3",
        "fuzz raft crash=leader outage<100ms seeds=1 --events 2000",
    ] {
        let said = desk(line).says(&format!("{line} --no-fail"), 0, "");
        assert_eq!(first_mark(&said), Some('✗'), "{line}:\n{}", said.out);
    }
}

#[test]
fn a_named_layout_must_pass_and_one_default_layout_is_enough() {
    check(&[
        ("review etcd layouts=east:2 seeds=1 --no-figures", 11, "does not recover"),
        ("review etcd layouts=east:3 seeds=1 --no-figures", 0, "east:3"),
        ("review etcd layouts=east:3 failures=region seeds=1 --no-figures", 11, "all data lost"),
        ("review etcd rto<20s failures=region seeds=1 --no-figures", 0, "Only 2 regions + witness"),
    ]);
}

#[test]
#[ignore = "long: cuts of ten minutes, and a search for the peak"]
fn what_synod_chooses_to_try_needs_only_one_answer() {
    check(&[
        ("review etcd rto<10m --no-figures", 0, "meet RTO < 600 s"),
        ("frontier raft seeds=3", 0, ""),
        ("curve raft --no-figures", 0, "peak"),
    ]);
}

#[test]
fn what_was_not_checked_is_undecided() {
    check(&[
        ("raft crash=3 for=20s duration=24s seeds=2 --no-figures", 20, "UNDECIDED"),
        ("raft crash=3 gst=never seeds=2 --no-figures", 11, "never recovers"),
        ("raft gst=never seeds=2 --no-figures", 20, "unsafe=never asks only for safety"),
        ("raft crash=3 gst=never unsafe=never seeds=2 --no-figures", 0, "PASS"),
        ("raft crash=n1 at=1s pause=n1 at=2s for=1s seeds=2 --no-figures", 20, "had no effect"),
        ("server rate=2000/s seeds=1 --no-figures", 20, "verloaded"),
    ]);
    desk("profile").says("test raft rto<60s --profile ci", 3, "has no profiles");
}

#[test]
fn nothing_is_owed_where_nothing_is_due() {
    check(&[
        ("swim crash=n1 loss=1% seeds=2 --no-figures", 0, "PASS"),
        ("raft-kv keys=2 compare_and_sets=100% reads=10% seeds=2 --no-figures", 0, "PASS"),
    ]);
}

#[test]
fn a_lost_write_fails_unless_a_limit_accepts_it() {
    let restart = "test sentinel down-after-milliseconds=5000 kill=leader for=2s seeds=1";
    check(&[
        (restart, 10, "acknowledged writes are lost"),
        (&format!("{restart} unsafe=never"), 10, "acknowledged writes are lost"),
        ("patroni crash=leader seeds=1 --no-figures", 12, "can lose the last acknowledged"),
        ("patroni crash=leader synchronous_mode=on seeds=1 --no-figures", 0, "PASS"),
    ]);
    for system in ["patroni", "sentinel", "kafka acks=1", "cassandra consistency=one"] {
        let line = format!("{system} crash=n0 seeds=1 --no-figures");
        desk(&line).says(&line, 12, "a limit such as 'rpo<5m'");
        desk(&line).says(&format!("{line} rpo<5m"), 0, "Limit met");
    }
}

#[test]
fn a_limit_hides_no_greater_loss_from_a_search() {
    let fuzz = "fuzz sentinel down-after-milliseconds=500 lag=1ms --events 400000";
    check(&[
        (&format!("{fuzz} rpo=0"), 10, "no_lost_write"),
        (&format!("{fuzz} rpo<10ms"), 20, "by more than your limit accepts"),
        (&format!("{fuzz} rpo<1h"), 0, "No violation"),
    ]);
}

#[test]
fn a_search_first_tests_what_is_written() {
    check(&[
        ("fuzz raft crash=3 seeds=2 --events 2000", 11, "never recovers"),
        ("fuzz cassandra rate=10/s crash=[n0,n1,n2] seeds=1 --events 2000", 11, "synod sweep"),
        ("fuzz pbft nodes=4 byzantine=2 seeds=5 --events 2000", 10, "synod sweep"),
        ("fuzz raft crash=3 for=20s duration=24s seeds=2 --events 2000", 20, "UNDECIDED"),
        ("fuzz raft crash=3 stalled=always seeds=2 --events 300000", 0, "No violation"),
        ("fuzz raft crash=1 stalled=always seeds=2 --events 300000", 0, "No violation"),
        ("fuzz raft crash=leader --max-time 1ns", 20, "--max-time ended it"),
    ]);
}

/// The store is away for the second second of a run, whose uptime begins at one day.
#[test]
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
fn the_limits_of_real_programs_are_judged_alike_by_every_command() {
    use crate::machines::{SLEEPER, desk_with};

    let client = r#"workload = "set"
commands.add = ["/bin/sh", "add.sh", "{{value}}"]
commands.read = ["/bin/sh", "-c", "cat values || :"]
[search]
faults = []
runs = 1
"#;
    let desk = desk_with("rule-machines", &format!("{SLEEPER}{client}"));
    desk.put(
        "add.sh",
        "read up _ </proc/uptime\ncase $up in 86401.*) exit 1;; esac\necho $1 >>values\n",
    );

    let words = "cluster.toml kill=db at=1s for=1s rate=10/s workload.until=3s seeds=1";
    for command in ["sweep --no-figures --verify=0%", "test", "fuzz --events 1"] {
        for (limit, code, part) in [("rto<100ms", 12, "max rto < 100 ms"), ("rto<1m", 0, "PASS")] {
            let (command, flags) = command.split_once(' ').unwrap_or((command, ""));
            let line = format!("{command} {words} {limit} {flags}");
            let said = desk.says(line.trim_end(), code, part);
            assert!(follows_its_mark(&said), "{line}:\n{}", said.out);
        }
    }
    let line = format!("fuzz {words} rto<100ms --events 1");
    desk.says(&format!("{line} --format json"), 12, r#""exit_code": 12"#);
    desk.says(&format!("{line} --no-fail"), 0, "max rto < 100 ms");
    // Without a budget of its own, the search has that of the file.
    desk.says(&format!("fuzz {words} search.runs=3"), 0, "runs: 3 ");
}

#[test]
fn writes_that_only_a_lost_primary_had_are_lost_without_a_successor_too() {
    let cluster = "patroni nodes=2 synchronous_mode=on voters=apart first_leader=n0 think=1s";
    let faults = "crash=n1 at=10s for=120s crash=n0 at=100s";
    let line = format!("{cluster} {faults} stalled=always rpo=0 seeds=1 --no-figures");
    check(&[(&line, 12, "but it is 90 s")]);
    desk("strict").says(&format!("{line} synchronous_mode_strict=true"), 0, "Limit met");
}

#[test]
fn a_word_after_a_file_is_a_fault_in_a_test_as_in_a_sweep() {
    let desk = Desk::new("rule-word");
    desk.put("pair.toml", "protocol = \"raft\"\nnodes = 2\nseeds = \"0..2\"\n");
    for line in ["test pair.toml crash", "pair.toml crash --no-figures"] {
        desk.says(line, 11, "1 of 2 voters remains");
    }
}

#[test]
fn a_design_must_be_better_than_a_guess() {
    let line = "compare decision agents=5 competence=50% seeds=30 --no-figures";
    let said = desk(line).synod(&Vec::from_iter(line.split(' ')));
    assert!(said.code != 0 && !said.out.contains("survives every failure"), "{said:?}");

    // With so few questions, the whole interval of the advice must lie above a guess.
    let line = "compare decision agents=5 competence=75% price=1 --quick --no-figures";
    let said = desk(line).says(line, 0, "survives every failure");
    let words = Vec::from_iter(said.out.split_whitespace());
    let liar = words.windows(5).position(|it| it[1..4] == ["%", "with", "a"]).unwrap();
    let [share, margin] = [words[liar - 1], words[liar].trim_start_matches('±')];
    assert!(share.parse::<u32>().unwrap() - margin.parse::<u32>().unwrap() > 50, "{said:?}");
}

const COMMANDS: [&str; 6] = ["sweep", "test", "run", "compare multi-paxos", "fuzz", "review"];

const SYSTEMS: [&str; 5] = ["raft", "pbft", "etcd", "kafka kafka.acks=1", "cassandra"];

const FAULTS: [&str; 7] = [
    "",
    "crash=n0",
    "crash=[n0,n1,n2]",
    "partition=n0 for=3s",
    "crash=all for=1s",
    "crash=n1 at=1s pause=n1 at=2s for=1s",
    "duration=2s",
];

const LIMITS: [&str; 4] = ["", "rto<20ms", "rto<1m rpo<1h", "rpo=0"];

fn seeded(cases: u32) -> Config {
    let rng_seed = RngSeed::Fixed(1);
    Config { cases, rng_seed, failure_persistence: None, max_shrink_iters: 0, ..Config::default() }
}

proptest! {
    #![proptest_config(seeded(size(24, 200)))]

    #[test]
    fn the_exit_code_follows_the_first_mark(
        command in prop::sample::select(&COMMANDS[..]),
        system in prop::sample::select(&SYSTEMS[..]),
        fault in prop::sample::select(&FAULTS[..]),
        limit in prop::sample::select(&LIMITS[..]),
    ) {
        let rest = match command {
            "review" => "layouts=a:2,b:2 failures=region seeds=1 --no-figures".to_owned(),
            "run" => fault.to_owned(),
            "test" => format!("{fault} seeds=1"),
            "fuzz" => format!("{fault} seeds=1 --events 2000"),
            _ => format!("{fault} seeds=1 --no-figures"),
        };
        let line = format!("{command} {system} rate=10/s {limit} {rest}");
        let said = desk(&line).synod(&Vec::from_iter(line.split_whitespace()));
        // A comparison takes no setting that one side lacks.
        prop_assume!(!(command.starts_with("compare") && [2, 3].contains(&said.code)));
        prop_assert!(follows_its_mark(&said), "{line}: {}\n{}{}", said.code, said.out, said.err);
    }
}
