//! What people type: the examples of the help, other names, systems, places, and the repairs of mistakes.

use sampling::{is_whole_range, sample};
use serde_json::Value as Json;

use crate::driver::{Desk, Said};

/// Runs a line as a shell does.
fn run(desk: &Desk, line: &str) -> Said {
    let words = shlex::split(line).expect(line);
    desk.synod(&Vec::from_iter(words.iter().map(String::as_str)))
}

/// The settings, axes and seeds that a line stands for, without their sources.
fn meaning(desk: &Desk, line: &str) -> Vec<Json> {
    let said = run(desk, &format!("explain {line} --format json")).exits(0);
    let document: Json = serde_json::from_str(&said.out).expect("JSON");
    let settings = document["settings"].as_array().expect("settings").iter();
    let settings = settings.flat_map(|it| [it["path"].clone(), it["value"].clone()]);
    settings.chain([document["axes"].clone(), document["seeds"].clone()]).collect()
}

/// The command that an error suggests, without the name of the program.
fn suggested(error: &str) -> Option<&str> {
    error.lines().find_map(|line| line.strip_prefix("  next: synod "))
}

#[test]
fn help_begins_with_examples_that_run() {
    let desk = Desk::new("help-examples");
    let pair = |call: &str, invoked: &str, value: &str| {
        format!(
            "{{:type :invoke, :f :{call}, :value {invoked}, :process 0}}\n\
             {{:type :ok, :f :{call}, :value {value}, :process 0}}\n"
        )
    };
    desk.put("register.edn", pair("write", "1", "1") + &pair("read", "nil", "1"));
    desk.put("queue.edn", pair("enqueue", "1", "1") + &pair("dequeue", "nil", "1"));
    std::fs::create_dir(desk.path("tests")).expect("a folder");
    desk.put("tests/vote.toml", "protocol = \"voting\"\n");
    let overview = desk.synod(&["help", "--all"]).exits(0).out;
    let listed = overview.split("Commands:\n").nth(1).expect("commands").lines();
    let listed = listed.take_while(|line| !line.is_empty()).filter(|line| !line.starts_with("   "));
    let commands = listed.filter_map(|line| line.split_whitespace().next());
    let mut commands: Vec<&str> = commands.filter(|it| *it != "help").collect();
    // The examples of other commands read the file and the folder that these write.
    commands.sort_by_key(|it| !["sweep", "merge"].contains(it));
    assert!(commands.len() >= 20, "{overview}");
    let helps = sample(1, commands).into_iter().map(|it| desk.synod(&[it, "--help"]).exits(0).out);
    let helps: Vec<String> = helps.collect();
    for help in [&overview].into_iter().chain(&helps) {
        let opening = help.split("\nUsage:").next().unwrap_or_default();
        let examples: Vec<&str> =
            opening.lines().filter_map(|it| it.strip_prefix("  synod ")).collect();
        assert!(opening.contains("\nExamples:\n") && !examples.is_empty(), "{help}");
        for example in sample(2, examples) {
            let line = ["  #", " > ", " | "]
                .iter()
                .fold(example, |line, end| line.split(end).next().unwrap_or(line));
            let words = shlex::split(line).expect(line);
            let mut words = Vec::from_iter(words.iter().map(String::as_str));
            let few: &[&str] = match words[0] {
                // These need a program of the user's, so only their flags are checked.
                "maelstrom" => &["--help"],
                "job" => {
                    words.truncate(words.iter().position(|it| *it == "--").expect("a program"));
                    &["--help"]
                }
                "go" => continue,
                "fuzz" => &["--events", "1000"],
                "shrink" => &["--tries", "3"],
                "explore" => &["--states", "500"],
                "frontier" if line.contains("--over") => &["--seeds", "0..1"],
                "frontier" => {
                    &["--seeds=0..1", "--attack=mute", "--over=nodes=4", "--over=liars=0,1"]
                }
                _ if line.contains("seeds=") || line.contains("--resume") => &[],
                "raft" | "etcd" | "sweep" | "test" | "compare" => &["--seeds", "0..2"],
                _ => &[],
            };
            words.extend(few);
            let said = desk.synod(&words);
            // A verdict, also one of too few runs, is no error of the command.
            assert!(
                [0, 10, 11, 20].contains(&said.code),
                "{line}: {}\n{}{}",
                said.code,
                said.err,
                said.out
            );
        }
    }
}

#[test]
fn other_words_mean_the_same() {
    let desk = Desk::new("other-words");
    desk.put("dotted.csv", "question,truth,gpt-4.1,meta/llama3:8b,c\nq1,a,a,b,b\n");
    for (guess, known) in sample(
        3,
        [
            ("pbft byzantine=2 strategy=mute", "pbft lie=2 strategy=mute"),
            (
                "raft fsync=1–5ms cpu=1ms fifo=false",
                "raft sync=1ms..5ms message_cost=1ms network.fifo=false",
            ),
            ("raft load=120/min retry-after=1sec seeds=40", "raft rate=2/s timeout=1s seeds=0..40"),
            ("raft rate=10/min,1/s duration=2 min", "raft rate=0.167/s,1/s duration=2m"),
            (
                "raft election-timeout=1-2s skew=5ms",
                "raft election_timeout=1s..2s clock.offset=5ms",
            ),
            ("raft slow=n1 slow_disk=n2 for=1min", "raft slow-node=n1 disk-slow=n2 for=1m"),
            ("raft partition=follower permanently freeze", "raft partition=last pause"),
            ("raft cut=n0:n1 for=forever", "raft cut=n0:n1"),
            ("raft regions=us,eu leader=eu", "raft regions=us,eu first_leader=1"),
            ("raft-kv reads=read_index", "raft-kv protocol.reads=read_index"),
            (
                "Cassandra N=5 R=4 W=2",
                "quorum-store like=cassandra copies=5 read_quorum=4 write_quorum=2",
            ),
            ("etcd kill=primary n=3", "raft like=etcd kill=leader nodes=3"),
            (
                "voting agents=planner,coder,tester crash=coder",
                "voting team=[planner,coder,tester] crash=n1",
            ),
            ("voting accuracy=90%,70%", "voting truth.competence=[90%,70%]"),
            ("voting rule=plurality veto=n4", "voting rule=plurality voters.veto=n4"),
            (
                "consensus-builder criteria=speed",
                "consensus-builder 'criteria=[{ name = \"speed\", weight = 1 }]'",
            ),
            (
                "dotted.csv panel=all rule=plurality weights.gpt-4.1=2 weights.meta/llama3:8b=3",
                "dotted.csv panel=all rule=plurality voters.weights=2,3,1",
            ),
        ],
    ) {
        assert_eq!(meaning(&desk, guess), meaning(&desk, known), "{guess}");
    }
    desk.says("explain raft rate=10/min", 0, "10/min is rounded to 0.167/s");
    // A pause without an end lasts only until the faults end.
    desk.says("raft pause=leader permanently", 3, "wrong value");
}

#[test]
fn own_names_keep_their_meaning() {
    let desk = Desk::new("own-names");
    desk.says("explain secure-messaging skew=1s", 0, "protocol.skew = \"1s\"");
    desk.says(
        "explain raft regions=primary,backup round_trip=9ms crash=primary",
        0,
        "zone primary",
    );
    desk.says("explain voting options=1-2h,5min", 0, "[\"1-2h\", \"5min\"]");
    desk.says("explain raft-kv reads=90%", 0, "workload.reads = \"90%\"");
}

#[test]
fn systems_stand_for_their_presets() {
    let desk = Desk::new("system-names").verbatim();
    let overview = desk.synod(&["explain"]).exits(0).out;
    let systems = overview.split("systems").nth(1).and_then(|it| it.split("settings").next());
    let systems: Vec<&str> = systems.expect("systems").split(',').map(str::trim).collect();
    assert!(systems.len() >= 11, "{overview}");
    for system in sample(2, systems) {
        let page = desk.says(&format!("explain {system}"), 0, "Left out").out;
        let long = page.lines().next().and_then(|it| it.split("short for ").nth(1)).expect(&page);
        assert_eq!(meaning(&desk, system), meaning(&desk, long), "{system}");
    }
    if is_whole_range() {
        for faults in ["kill=leader", "--faults raft/leader-crash"] {
            let line = format!("compare etcd cockroachdb {faults} --seeds 0..1 --no-figures -v");
            let said = run(&desk, &line);
            assert!(said.out.contains("election_timeout=2s..4s"), "{}{}", said.err, said.out);
        }
    }
    for (system, nearest) in
        [("MariaDB", "primary-backup"), ("nomad", "raft"), ("mysql", "primary-backup")]
    {
        let said = desk.says(&format!("{system} crash=leader"), 2, "has no preset");
        assert!(suggested(&said.err).is_some_and(|it| it.starts_with(nearest)), "{}", said.err);
    }
    assert!(!desk.path("results/mysql").exists());
}

#[test]
fn a_system_runs_the_preset_of_its_failover_manager() {
    let desk = Desk::new("managed-systems");
    let said = desk.says(
        "review redis layouts=east:3 failures=node seeds=1",
        12,
        "`redis` stands for the preset `sentinel`",
    );
    assert!(said.out.contains("sentinel"), "{}", said.out);

    let [named, preset] =
        ["PostgreSQL", "patroni"].map(|name| desk.says(&format!("{name} seeds=1"), 0, ""));
    assert!(
        named.err.contains("`patroni`") && named.out == preset.out,
        "{}{}",
        named.err,
        named.out
    );

    // A file keeps its name.
    desk.put("redis", crate::driver::VOTE);
    assert!(!desk.says("redis seeds=1", 0, "vote").err.contains("preset"));
}

#[test]
fn estimated_round_trips_are_marked() {
    let desk = Desk::new("cloud-regions");
    let measured = desk.says("raft regions=eastus,uksouth --seed 1", 0, "round trips of 75 ms");
    assert!(!measured.out.contains("estimated"), "{}", measured.out);
    desk.says("raft regions=us-east-1,us-east4 --seed 1", 0, "4 ms (estimated from distance");
    desk.says("raft regions=us-east-1,us-west-2,eu-west-2 --seed 1", 0, "(2 of 3 estimated");
    desk.says("explain places", 0, "oregon us-west-2");
}

#[test]
fn a_suggested_command_loads() {
    let desk = Desk::new("repairs").verbatim();
    for (typed, repaired) in sample(
        3,
        [
            ("raft crsh=leadr", "raft crash=leader"),
            ("rafft loss=5 latency=50", "raft loss=5% latency=50ms"),
            ("raft for=2 crash=leader", "raft for=2s crash=leader"),
            ("raft for=2 crash=leader pause=n1", "raft crash=leader for=2s pause=n1"),
            ("raft crash=leader restart=2s", "raft crash=leader for=2s"),
            ("raft election=1s", "raft election_timeout=1s"),
            ("raft outage=2s", "raft 'outage<2s'"),
            ("raft rtt=80ms", "raft latency=40ms"),
            ("raft regions=frankfort,tokyo", "raft regions=frankfurt,tokyo"),
            ("raft-kv reads=lease", "raft-kv reads=lease check_quorum=true clock_drift_bound=10%"),
            ("voting veto=n4", "voting veto=n4 'rule=majority(all)'"),
            ("tikv crash=leader", "raft crash=leader"),
            ("scylla r=1", "quorum-store r=1"),
        ],
    ) {
        let said = run(&desk, typed);
        assert_eq!(suggested(&said.err), Some(repaired), "{}", said.err);
        assert!([2, 3].contains(&said.code) && said.out.is_empty(), "{typed}");
        meaning(&desk, repaired);
    }
    // Each has a near word with which it would fail again.
    for typed in sample(1, ["raft los=many", "raft crsh=n9", "pbft pre_vot=true"]) {
        let said = run(&desk, typed).exits(2);
        assert!(!said.err.contains("did you mean"), "{}", said.err);
        assert!(suggested(&said.err).is_some_and(|it| it.starts_with("explain")), "{}", said.err);
    }
}

#[test]
fn errors_quote_what_was_typed() {
    let desk = Desk::new("quotes");
    for (typed, wrong) in [
        ("raft fsync=fast", "fast"),
        ("raft loss=5%,x", "x"),
        ("raft crash=2 for=2", "2"),
        ("raft pause=n1 crash=n2 for=1s,x", "x"),
        ("raft crash=n9 for=2s loss=1%", "crash=n9 for=2s"),
        ("raft cut=n0:n9", "cut=n0:n9"),
        ("raft outage<fast", "outage"),
        ("raft-kv reads=lease", "raft-kv reads=lease"),
    ] {
        let error = run(&desk, typed).exits(3).err;
        let mut lines = error.lines().skip_while(|line| !line.starts_with("1 | "));
        let (line, carets) = (lines.next().expect(&error), lines.next().expect(&error));
        let marked = carets.find('^').expect(&error)..=carets.rfind('^').expect(&error);
        assert_eq!((&line[4..], &line[marked]), (typed, wrong), "{error}");
        assert!(!error.contains("--set") && !error.contains("--over"), "{error}");
    }
    desk.says("raft loss=1% --set network.loss.x=1 crash=leader --set horizon=x", 3, "--> --set");
    desk.says("run raft fsync=1ms,2ms", 2, "`fsync=1ms,2ms` has several");
}

#[test]
fn explain_describes_keys_and_terms() {
    let desk = Desk::new("explain-terms");
    let raft =
        desk.says("explain raft -v", 0, "pre_vote=false Whether a server collects pre-votes");
    assert!(!raft.out.contains("R01"), "{}", raft.out);
    desk.says("explain byzantine", 0, "hotstuff, jolteon, minimmit, mysticeti");
    desk.says("explain fsync", 0, "disk.sync");
    desk.says("explain skew", 0, "clock.offset");
}
