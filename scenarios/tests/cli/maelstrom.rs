//! Nodes that were written for Maelstrom: its lines, checks and command line, the shims, and results that move.

use std::fs;
use std::path::Path;

use crate::driver::{Desk, require};

/// A desk with the nodes in the folder `own`.
fn desk(test: &str, interpreter: &str) -> Desk {
    require(interpreter);
    let desk = Desk::new(test).verbatim();
    fs::create_dir(desk.path("own")).expect("a folder");
    for name in ["maelstrom.py", "interfaces.py", "interfaces.js", "interfaces.go", "echo.sh"] {
        let node = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/nodes").join(name);
        fs::copy(node, desk.path("own").join(name)).expect("a node");
    }
    desk
}

const WIRE: &str = "wire = 'maelstrom'";

/// Writes `own/it.toml`; `more` goes on in its `[protocol]`.
fn scenario(desk: &Desk, command: &[&str], problem: &str, more: &str) {
    let protocol = format!("kind = 'program'\ncommand = {command:?}\nproblem = '{problem}'");
    let top = "nodes = 1\nseeds = '0..2'\nworkload.until = '2s'";
    desk.put("own/it.toml", format!("{top}\n[protocol]\n{protocol}\n{more}"));
}

/// Runs `maelstrom.py` with an argument, on a problem, with more words.
fn check(desk: &Desk, more: &str, cases: &[(&str, &str, &str, i32, &str)]) {
    for (does, problem, words, code, said) in cases {
        scenario(desk, &["python3", "maelstrom.py", does], problem, more);
        desk.says(format!("run own/it.toml {words}").trim_end(), *code, said);
    }
}

const KEPT: &str = "PASS: ";

#[test]
#[ignore = "needs python3"]
fn lines_are_those_of_maelstrom() {
    let desk = desk("maelstrom-lines", "python3");
    check(
        &desk,
        WIRE,
        &[
            ("", "echo", "rate=5/s", 0, KEPT),
            ("", "unique-ids", "nodes=2 rate=1000/s workload.until=20ms", 0, KEPT),
            ("", "broadcast", "nodes=2 protocol.topology=tree2", 0, KEPT),
            ("no-init-ok", "echo", "", 70, "has not answered `init`"),
        ],
    );
    check(
        &desk,
        "",
        &[
            ("lenient", "echo", "rate=5/s", 0, KEPT),
            ("lenient", "unique-ids", "nodes=2 rate=1000/s workload.until=20ms", 0, KEPT),
            ("", "echo", "", 70, "needs wire = \"maelstrom\""),
        ],
    );
}

#[test]
#[ignore = "needs python3"]
fn wrong_nodes_fail() {
    let desk = desk("maelstrom-checks", "python3");
    let uncommitted = "nodes=2 protocol.isolation=read-uncommitted";
    let total = format!("{uncommitted} protocol.availability=total");
    check(
        &desk,
        WIRE,
        &[
            ("invent", "lin-kv", "", 10, "showed -7, which no client wrote"),
            ("invent", "broadcast", "", 10, "showed \"ghost\""),
            ("refuse", "lin-kv", "rate=50/s", 10, "refused with error 11"),
            ("no-read", "broadcast", "", 11, "read"),
            ("counter", "pn-counter", "nodes=3", 0, KEPT),
            ("", "kafka", "rate=50/s", 0, KEPT),
            ("", "kafka", "rate=50/s nodes=2", 10, "has the messages"),
            ("drop", "kafka", "rate=50/s", 10, "acknowledged and never polled"),
            ("page", "kafka", "rate=50/s", 0, "PASS: safety and liveness held"),
            ("skip", "kafka", "rate=100/s", 10, "completeness"),
            ("", "txn-rw-register", &total, 0, KEPT),
            ("refuse", "txn-rw-register", uncommitted, 0, KEPT),
            ("refuse", "txn-rw-register", &total, 11, "availability"),
        ],
    );
    scenario(&desk, &["python3", "maelstrom.py", "stale-counter"], "g-counter", WIRE);
    desk.says("own/it.toml nodes=3 --seeds 0..4 --no-figures", 11, "the final read");
}

#[test]
#[ignore = "needs python3"]
fn two_silent_nodes_survive_a_partition() {
    let desk = desk("maelstrom-partition", "python3");
    let more = format!(
        "{WIRE}\n[[fault]]\nkind = 'partition'\ntarget = 'minority'\nat = '0.5s'\nfor = '1s'"
    );
    check(
        &desk,
        &more,
        &[
            ("", "unique-ids", "nodes=2", 0, KEPT),
            ("", "broadcast", "nodes=2", 11, "the final read"),
        ],
    );
    scenario(&desk, &["python3", "maelstrom.py"], "unique-ids", &more);
    desk.says("own/it.toml nodes=2 --no-figures", 0, "PASS: safety");
}

#[test]
#[ignore = "needs python3"]
fn figures_cover_all_messages_and_operations() {
    let desk = desk("maelstrom-figures", "python3");
    // Only the first message is quick, and only half of the operations send one.
    let expect = "stable_p50_ms = 'min > 2900ms'\nstable_max_ms = 'max < 3010ms'\nmsgs_per_op_ratio = 'max < 0.7'";
    let more = format!("{WIRE}\n[expect]\n{expect}");
    scenario(&desk, &["python3", "maelstrom.py", "slow"], "broadcast", &more);
    desk.says("own/it.toml nodes=2 --no-figures", 0, "stable latency");
}

/// Makes each run twice, and expects them to be the same.
fn repeats(desk: &Desk, command: &[&str], more: &str) {
    scenario(desk, command, "unique-ids", &format!("{WIRE}\n{more}"));
    desk.says("own/it.toml rate=5/s --no-figures --verify 100%", 0, "PASS: safety");
}

#[test]
#[ignore = "needs python3"]
fn python_shim_covers_inputs_clocks_and_launchers() {
    let desk = desk("maelstrom-python", "python3");
    for how in ["streams", "callbacks", "thread", "selector", "launcher"] {
        repeats(&desk, &["python3", "interfaces.py", how], "");
    }
}

#[test]
#[ignore = "needs node"]
fn javascript_shim_covers_timers_clocks_and_launchers() {
    let desk = desk("maelstrom-javascript", "node");
    repeats(&desk, &["node", "interfaces.js"], "");
    // As `npx` does, the launcher starts a link to the script.
    std::os::unix::fs::symlink("own/interfaces.js", desk.path("link.js")).expect("a link");
    repeats(&desk, &["node", "interfaces.js", "../link.js"], "");
}

#[test]
#[ignore = "needs go"]
fn go_follows_the_clocks_of_synod() {
    let desk = desk("maelstrom-go", "go");
    desk.says("go build -o own/node own/interfaces.go", 0, "");
    let step = "[[fault]]\nkind = 'clock-step'\ntarget = 'all'\nby = '+60s'\nat = '500ms'";
    repeats(&desk, &["./node"], &format!("{step}\n[expect]\nlatency = 'p50 > 29ms'"));
    desk.says("trace own/it.toml --all", 0, "ahead by 1m0s");
}

#[test]
#[ignore = "needs python3"]
fn command_line_of_maelstrom_works() {
    let desk = desk("maelstrom-command", "python3");
    let test = "maelstrom test -w broadcast --bin own/maelstrom.py --node-count 2 --time-limit 2 --rate 20 --no-figures";
    let said = desk.says(&format!("{test} --latency 10 --concurrency 2n"), 0, "stable latency");
    let words = said.err.lines().find_map(|line| line.strip_prefix("same as  synod "));
    let words = words.expect("the words").replace('\'', "");
    assert!(words.contains("clients=4"), "{words}");
    desk.says(&format!("{words} -o again"), 0, "PASS: safety");
    assert_eq!(desk.text("results/latest/runs.csv"), desk.text("again/latest/runs.csv"));

    desk.says(&format!("{test} --nemesis partition"), 11, "logs");
    let log = desk.text("results/latest/failures/0/n1.log");
    assert!(log.contains("topology") && log.lines().all(|line| line.len() > 300), "{log}");
    desk.says(&format!("{test} --speed 2"), 2, "--speed");
    desk.says("maelstrom test --bin own/missing", 2, "cannot be started");

    let real =
        "maelstrom test --bin sh own/echo.sh --node-count 1 --time-limit 1 -w echo --no-figures";
    assert!(desk.says(real, 0, "PASS: safety").err.starts_with("real time"));
}

#[test]
#[ignore = "needs python3"]
fn results_move_with_their_checkout() {
    let desk = desk("maelstrom-moves", "python3");
    scenario(&desk, &["python3", "maelstrom.py", "invent"], "lin-kv", WIRE);
    let rename =
        |from: &str, to: &str| fs::rename(desk.path(from), desk.path(to)).expect("it moves");
    desk.says("sweep own/it.toml --no-figures -o own/out", 10, "validity");
    desk.synod(&["sweep", "own/it.toml", "--shard", "0/2", "-o", "own/part-0"]);
    rename("own", "other");
    let trace = "other/out/latest/failures/0/trace.trace";
    desk.says(&format!("replay {trace} --allow-commands"), 10, "identical");
    desk.says(
        "sweep --resume other/out/latest --seeds 0..3 --no-figures --allow-commands",
        10,
        "in all 3 runs",
    );
    desk.synod(&["sweep", "other/it.toml", "--shard", "1/2", "-o", "part-1"]);
    desk.says("merge other/part-0 part-1 -o merged --no-figures", 10, "2 of 2");

    fs::copy(desk.path(trace), desk.path("alone.trace")).expect("a copy");
    desk.says("replay alone.trace --program-folder other --allow-commands", 10, "identical");
    assert!(
        desk.synod(&["replay", "alone.trace", "--allow-commands"]).err.contains("--program-folder")
    );
}

#[test]
#[ignore = "needs python3"]
fn the_commands_of_the_tutorial_run() {
    let desk = desk("maelstrom-tutorial", "python3");
    // Cargo sets this variable for tests. The copy keeps its permissions.
    fs::copy(desk.path("own/maelstrom.py"), desk.path("launcher")).unwrap();
    desk.put(
        "launcher",
        "[ \"$CARGO_PKG_NAME $TZ\" = 'scenarios UTC' ] && exec python3 own/maelstrom.py\n",
    );
    let test = "maelstrom test -w echo --bin ./launcher --no-figures";
    desk.says(&format!("{test} --nodes n1 --time-limit 1"), 0, "variables of your environment");
    desk.says(&format!("{test} --nodes n1,n2 --time-limit 1 --rate 0"), 20, "2 nodes");
    desk.synod(&Vec::from_iter(
        format!("{test} --time-limit 8 --nemesis partition --nemesis-interval 1").split(' '),
    ));
    let faults = desk.text("results/latest/faults.csv");
    assert!(faults.lines().count() == 5 && faults.contains("ring"), "{faults}");
}
