//! The search of a file of machines: what it finds without being told, its budget, and how it ends.

use std::fs;
use std::io::{BufRead as _, BufReader};
use std::process::{Command, Stdio};

use crate::driver::{Desk, signal, third_party};
use crate::machines::{CLUSTER, copy, desk_with};
use crate::pages::root;

const IDLE: &str = "[[machine]]\nname = 'db'\ncount = 2\ncommand = '/bin/sleep 9999'\n";

fn desk_of_script(test: &str, text: &str, script: &str) -> Desk {
    let desk = Desk::new(test);
    desk.put("cluster.toml", text);
    desk.put("run.sh", script);
    desk
}

fn compile(desk: &Desk, name: &str) {
    let words = ["-O1", "-pthread", "-o", name, &format!("{name}.c")];
    assert!(Command::new("cc").args(words).current_dir(desk.path("")).status().unwrap().success());
}

/// Interrupts a command at its first line of standard error that has this text. Returns its exit code and its output.
fn interrupted_at(desk: &Desk, line: &str, text: &str) -> (Option<i32>, String) {
    let mut command = desk.command(&Vec::from_iter(line.split(' ')));
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(child.stderr.take().unwrap()).lines().map_while(Result::ok);
    assert!(lines.any(|it| it.contains(text)), "{line} never says {text}");
    signal(&child, "-INT");

    let rest = Vec::from_iter(lines).join("\n");
    let output = child.wait_with_output().unwrap();
    (output.status.code(), String::from_utf8_lossy(&output.stdout).into_owned() + &rest)
}

#[test]
fn test_and_fuzz_make_one_search_on_any_number_of_threads() {
    let desk = desk_with("search-threads", IDLE);
    let [one, two] = ["-j1", "-j2"]
        .map(|jobs| desk.says(&format!("test cluster.toml --seeds 0..20 {jobs}"), 0, "PASS").out);
    assert_eq!(one, two);
    assert!(one.contains("runs with faults in the first boot: 2"), "{one}");
    desk.says("fuzz cluster.toml --events 500", 0, "synod fuzz cluster.toml --seed");
}

#[test]
fn a_search_that_ends_before_its_main_faults_is_undecided() {
    let desk = desk_with("search-time", IDLE);
    for command in ["test cluster.toml", "fuzz cluster.toml", "fuzz raft"] {
        desk.says(&format!("{command} --max-time 0s"), 20, "--max-time ended it after 0 runs");
    }
    let calm = "test cluster.toml search.faults=[] search.runs=100000000 --max-time 5s";
    desk.says(calm, 0, "--max-time ended the search after");
}

#[test]
fn a_violation_counts_although_the_time_ends_within_its_run() {
    // The loop keeps the first run busy for several seconds after its violation.
    let text = "never = ['lost']\n[[machine]]\nname = 'db'\ncommand = '/bin/sh run.sh'\n";
    let script =
        "echo lost\nsleep 0.1\ni=0\nwhile [ $i -lt 1500000 ]; do i=$((i + 1)); done\nsleep 9999\n";
    let desk = desk_of_script("search-cut", text, script);
    desk.says("test cluster.toml --max-time 1s", 10, "lost");
}

#[test]
fn written_faults_add_to_the_drawn_ones() {
    let text = "never = ['again']\n[[machine]]\nname = 'db'\ncommand = '/bin/sh run.sh'\n";
    let desk = desk_of_script(
        "search-written",
        text,
        "echo boots\n[ -e mark ] && echo again\n: >mark\nwhile sleep 0.5; do :; done\n",
    );
    let test = "test cluster.toml pause=db for=1s --seeds 0..5";
    desk.says(&format!("{test} search.faults=[]"), 0, "PASS");
    desk.says(test, 10, "`never` is violated");
}

#[test]
fn a_kind_of_fault_after_a_file_is_no_second_scenario() {
    let desk = Desk::new("search-word");
    desk.put("pair.toml", "protocol = 'raft'\nnodes = 2\nseeds = '0..2'\n");
    desk.says("test pair.toml crash", 11, "never recovers");
}

#[test]
fn a_printed_panic_fails_unless_it_is_known() {
    let text = "[[machine]]\nname = 'db'\ncommand = '/bin/sh run.sh'\n";
    let desk =
        desk_of_script("search-panic", text, "echo 'panic: in a handler' >&2\nexec sleep 9999\n");
    let test = "test cluster.toml --seeds 0..1 search.faults=[]";
    desk.says(&format!("{test} search.known=[\"handler\"]"), 0, "printed a known panic");
    desk.says(test, 70, "db printed a panic: panic: in a handler");
}

#[test]
fn an_assertion_may_hold_any_text() {
    let report = r#"{"antithesis_assert":{"assert_type":"always","message":"m\udc80","hit":true,"must_hit":true,"condition":true,"details":{"a":NaN}}}"#;
    let text = "[[machine]]\nname = 'db'\ncommand = '/bin/sh run.sh'\n";
    let script =
        format!("printf '%s\\n' '{report}' >>$ANTITHESIS_SDK_LOCAL_OUTPUT\nexec sleep 9999\n");
    desk_of_script("search-assertion", text, &script).says(
        "test cluster.toml --seeds 0..1 search.faults=[]",
        0,
        "assertion \"m",
    );
}

#[test]
fn a_test_command_passes_fails_or_cannot_tell() {
    let text = format!(
        "{IDLE}[client]\ncount = 1\nworkload = 'own'\ncommands.run = '/bin/sh run.sh {{{{seed}}}}'\n"
    );
    for (status, code, words) in
        [(0, 0, "test_command"), (75, 0, "failed"), (1, 10, "a write is lost")]
    {
        let script =
            format!("[ $(($1 % 4)) != 0 ] || {{ echo a write is lost; exit {status}; }}\n");
        desk_of_script("search-own", &text, &script).says(
            "test cluster.toml --seeds 0..1 search.faults=[] rate=5/s",
            code,
            words,
        );
    }

    let desk = desk_of_script("search-own-fails", &text, "exit 1\n");
    desk.says("test cluster.toml --seeds 0..1 search.faults=[]", 10, "test_command");
    assert_eq!(desk.text("results/cluster/failure/history.jsonl").matches("status 1").count(), 1);
}

#[test]
fn faults_reach_the_server_beside_a_machine_that_has_ended() {
    let once = "[[machine]]\nname = 'init'\ncount = 3\nonce = true\ncommand = '/bin/true'\n";
    let client = "[client]\ncount = 1\nasks = 'db'\nworkload = 'own'\ncommands.run = '/bin/true'\n";
    let desk = desk_of_script("search-bystanders", &format!("{IDLE}{once}{client}"), "");
    for first in [0, 100, 200] {
        let test =
            format!("test cluster.toml search.faults=[\"kill\"] --seeds {first}..{}", first + 4);
        desk.says(&test, 0, "reached the code: kill");
    }
}

#[test]
fn a_command_that_runs_once_is_repeated_only_until_it_succeeds() {
    let text = format!(
        "never = ['third']\n{IDLE}[[machine]]\nname = 'init'\nonce = true\ncommand = '/bin/sh run.sh'\n"
    );
    let script = "echo runs\n[ -e two ] && echo third\n[ -e one ] || { : >one; exit 1; }\n: >two\n";
    let desk = desk_of_script("search-once", &text, script);
    desk.says("test cluster.toml --seeds 0..5", 0, "PASS");

    desk.put("run.sh", "exit 1\n");
    desk.says("test cluster.toml --seeds 0..1", 11, "init has never succeeded");
}

#[test]
fn an_interrupted_run_leaves_its_logs() {
    let text = "[[machine]]\nname = 'db'\ncommand = '/bin/sh run.sh'\n";
    let desk =
        desk_of_script("search-interrupted", text, "echo boots\nwhile :; do : </dev/null; done\n");
    let (code, said) = interrupted_at(&desk, "test cluster.toml -j1", "a run is at");
    assert_eq!(code, Some(5), "{said}");
    assert!(said.contains("its logs are in results/cluster/interrupted"), "{said}");
    assert!(desk.text("results/cluster/interrupted/db.log").contains("boots"));
}

#[test]
#[ignore = "needs /usr/bin/python3"]
fn a_queue_is_dequeued_and_a_register_is_swapped_under_faults() {
    let sweep = "sweep cluster.toml --seeds 0..1 kill=db0 for=100ms --verify=0% --no-figures";
    let desk = desk_with("search-queue", &CLUSTER.replace("register", "queue"));
    desk.says(&format!("{sweep} vars.bug=repeats"), 10, "came out twice");
    desk.says(&format!("{sweep} vars.bug=repeats client.delivery=at-least-once"), 0, "PASS");

    let desk = desk_with(
        "search-cas",
        &CLUSTER.replace(
            "count = 1\ncommand = \"/usr/bin/python3 -S machines.py client",
            "count = 4\ncas = true\ncommand = \"/usr/bin/python3 -S machines.py client",
        ),
    );
    desk.says(&format!("{sweep} rate=60/s"), 0, "PASS");
    desk.says(&format!("{sweep} rate=60/s vars.bug=swaps"), 10, "linearizab");
}

#[test]
#[ignore = "needs ../shared/audit/defaults"]
fn no_check_waits_for_its_name() {
    let desk = Desk::new("search-defaults");
    for name in ["store.c", "store.toml"] {
        desk.put(name, fs::read(third_party("audit/defaults").join(name)).unwrap());
    }
    compile(&desk, "store");
    desk.says("test store.toml vars.bug=late --seeds 0..2", 20, "without any fault, only");
    for (words, code) in
        [("vars.bug=careless start_up=100ms", 10), ("vars.bug=firstboot --seeds 0..40", 70)]
    {
        _ = fs::remove_dir_all(desk.path("store.synod"));
        assert_eq!(
            interrupted_at(&desk, &format!("test store.toml {words}"), "its logs are in").0,
            Some(code)
        );
    }
}

#[test]
#[ignore = "long: twelve searches of a cluster"]
fn the_default_search_finds_the_bugs_of_a_cluster() {
    let desk = Desk::new("search-hunt");
    for name in ["kv.c", "cluster.toml"] {
        desk.put(name, fs::read(root().join("benches/hunt/c").join(name)).unwrap());
    }
    compile(&desk, "kv");

    for bug in ["deposed-read", "install-order", "compact-first", "sync-retry"] {
        // The default budget pays for about 35 runs of this cluster.
        for seeds in ["", " --seeds 1000..1030", " --seeds 2000..2030"] {
            _ = fs::remove_dir_all(desk.path("cluster.synod"));
            let test = format!("test cluster.toml vars.bug={bug}{seeds}");
            let (code, said) = interrupted_at(&desk, &test, "its logs are in");
            assert!(matches!(code, Some(10 | 70)), "{test}: {said}");
            assert!(desk.path("results/cluster/failure/story.txt").exists());
        }
        // The search has found the case in a copy of a boot.
        let replay = format!("test cluster.toml vars.bug={bug} snapshot=false --seeds 0..1");
        let replayed = desk.synod(&Vec::from_iter(replay.split(' ')));
        assert!(matches!(replayed.code, 10 | 70), "{replay}: {}", replayed.out);
    }
}

#[test]
#[ignore = "long: needs redis-server and pytest"]
fn a_suite_of_pytest_fails_only_where_a_write_is_lost() {
    let desk = Desk::new("search-pytest");
    copy(&desk, "pytest", &["cluster.toml", "conftest.py", "test_store.py"]);
    desk.says("test cluster.toml --seeds 0..3", 0, "PASS");
    let (code, said) =
        interrupted_at(&desk, "test cluster.toml vars.appendonly=no", "its logs are in");
    assert!(code == Some(10) && said.contains("an acknowledged write is lost"), "{said}");
}

#[test]
fn a_node_that_becomes_steady_on_a_stalled_disk_has_recovered() {
    let text = "fault = [
          { kind = 'disk-full', target = 'db', at = '100ms', for = '200ms' },
          { kind = 'disk-stall', target = 'db', at = '600ms', for = '3s' },
          { kind = 'crash', target = 'db', at = '2s', restart_after = '2s' },
        ]
        [[machine]]
        name = 'db'
        command = '/bin/sh run.sh'";
    let script =
        "sleep 0.2; echo a >>file || exit 1\nsleep 0.3; echo b >>file; sync; exec sleep 9999\n";
    let desk = desk_of_script("search-steady", text, script);
    desk.says("test cluster.toml --seeds 0..1 search.faults=[]", 0, "restarts after errors: 1");
}

#[test]
fn stored_runs_and_saved_cases_keep_where_the_clients_stand() {
    let text = format!(
        "never = ['again']\n{}[client]\ncount = 1\nworkload = 'own'\ncommands.run = '/bin/true'\n",
        IDLE.replace("/bin/sleep 9999", "/bin/sh run.sh")
    );
    let desk = desk_of_script(
        "search-placement",
        &text,
        "echo boots\n[ -e mark ] && echo again\n: >mark\nexec sleep 9999\n",
    );
    desk.says("cluster.toml partition=db0 for=1s client_placement=both-sides seeds=1 rate=2/s --no-figures", 20, "had no effect");
    assert!(desk.text("results/latest/scenario.resolved.toml").contains("both-sides"));

    interrupted_at(
        &desk,
        "test cluster.toml search.faults=[\"kill\",\"partition\"]",
        "its logs are in",
    );
    assert!(desk.text("cluster.synod/never.toml").contains("both-sides"));
}
