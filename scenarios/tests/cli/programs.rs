//! Programs as nodes: the examples, all commands on them, and programs that misbehave.

use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use sampling::size;

use crate::driver::{Desk, require};

const ECHO: &str = r#"
import os, sys
from synod_node import Node
node, does = Node(), os.environ.get("DOES")

@node.on("generate")
def generate(request):
    node.reply(request, id=[request["msg_id"], does or request["src"]])

@node.on("echo")
def echo(request):
    print("last words", file=sys.stderr)
    if does == "end": sys.exit(3)
    if does == "stay": os.symlink(os.path.realpath("/proc/self"), "process")
    while does in ("loop", "stay"): pass
    while does == "flood": print("x" * 9999, file=sys.stderr)
    if does == "text": print("hello")
    if does == "sleep": os.read(os.pipe()[0], 1)
    if does == "vary": node.send("n1", in_reply_to=0, noise=open("/dev/urandom", "rb").read(8).hex())
    node.claim("is_sane", holds=does != "doubt")
    node.claim("peers_count", value=len(node.peers))
    node.reply(request, echo="other" if does == "lie" else request["echo"])

node.run()
"#;

const SCENARIO: &str = r#"
nodes = 2
seeds = "0..2"

[protocol]
kind = "program"
command = ["python3", "echo.py"]
problem = "echo"
metrics = ["peers_count"]
"#;

/// A desk with the examples in a folder.
fn desk(test: &str, interpreter: &str) -> Desk {
    require(interpreter);
    let desk = Desk::new(test).verbatim();
    std::fs::create_dir(desk.path("own")).expect("a folder");
    let examples = Path::new(env!("CARGO_MANIFEST_DIR")).join("../protocols/maelstrom/examples");
    for name in ["store.py", "store.toml", "broadcast.js", "broadcast.toml"] {
        std::fs::copy(examples.join(name), desk.path("own").join(name)).expect("an example");
    }
    for name in ["services.py", "ids.py", "transactions.py", "echo.sh", "echo.go"] {
        let node = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/nodes").join(name);
        std::fs::copy(node, desk.path("own").join(name)).expect("a node");
    }
    desk.put("own/echo.py", ECHO);
    desk.put("own/echo.toml", SCENARIO);
    desk
}

#[test]
#[ignore = "needs python3"]
fn an_answer_before_the_sync_is_found_replayed_and_shrunk() {
    let desk = desk("program-store", "python3");
    // The tables of two sweeps are compared, so no run is repeated within one.
    let sweep = "sweep own/store.toml --seeds 0..6 --no-figures --verify 0%";
    let said = desk.says(&format!("{sweep} -j 1 -o one"), 0, "PASS: safety");
    assert!(said.err.starts_with("starts   python3 store.py"), "{}", said.err);
    desk.says(&format!("{sweep} -j 2 -o two"), 0, "PASS: safety");
    assert_eq!(desk.text("one/latest/runs.csv"), desk.text("two/latest/runs.csv"));

    let found =
        desk.says(&format!("{sweep} protocol.environment=BUG=1 -o bug"), 10, "linearizability");
    desk.says("compare one/latest bug/latest", 10, "Not ranked: bug/latest violates safety");
    let next = found.out.trim_end().strip_suffix(" --allow-commands").expect("the next command");
    let run = next.split_whitespace().last().expect("its run");
    desk.says(
        &format!("shrink bug/latest --run {run} --tries 3 -o small.toml --allow-commands"),
        0,
        "small.toml",
    );
    assert!(desk.text("small.toml").contains("folder = \"own\""));
    desk.says("run small.toml", 10, "linearizability");

    desk.says("trace own/store.toml --all", 0, "recovered 0 keys");
    desk.says("trace own/store.toml --save a.trace", 0, "a.trace");
    assert!(!desk.says("replay a.trace --allow-commands", 0, "starts").err.contains("changed"));
    desk.put("own/store.py", desk.text("own/store.py") + "# edited\n");
    desk.says("replay a.trace --allow-commands", 0, "changed store.py");
}

#[test]
#[ignore = "needs node"]
fn a_broadcast_without_retries_is_found_in_javascript() {
    let desk = desk("program-broadcast", "node");
    desk.says("run own/broadcast.toml", 0, "PASS: safety");
    desk.says("run own/broadcast.toml protocol.environment=BUG=1", 11, "has not learned");
}

#[test]
#[ignore = "needs python3"]
fn each_misbehaviour_has_its_verdict_and_reason() {
    let desk = desk("program-misbehaves", "python3");
    for (does, code, reason) in [
        ("end", 70, "has ended; its last lines: last words"),
        ("loop protocol.work_limit=1s", 70, "for more than 1s"),
        ("flood", 70, "more than 16 MiB"),
        ("text", 70, "no JSON"),
        ("sleep", 70, "sleeps without an answer"),
        ("doubt", 10, "`is_sane` does not hold"),
        ("lie", 10, "echo"),
        ("repeat protocol.problem=unique-ids", 10, "uniqueness"),
        (" protocol.problem=unique-ids", 0, "PASS: safety"),
        (" protocol.command=[\"./missing\"]", 70, "cannot be started"),
    ] {
        desk.says(&format!("run own/echo.toml protocol.environment=DOES={does}"), code, reason);
    }
    desk.says(
        "sweep own/echo.toml protocol.environment=DOES=vary --no-figures",
        30,
        "not repeatable",
    );
}

#[test]
#[ignore = "needs python3"]
fn a_claimed_metric_is_judged() {
    let desk = desk("program-metric", "python3");
    desk.put("own/echo.toml", format!("{SCENARIO}[expect]\npeers_count = \"max < 2\"\n"));
    desk.says("sweep own/echo.toml --no-figures", 0, "PASS: safety");
    desk.says("sweep own/echo.toml nodes=3 --no-figures", 12, "FAIL: expected");
}

#[test]
#[ignore = "needs python3"]
fn a_program_without_a_disk_is_not_restarted_by_a_profile() {
    let desk = desk("program-no-disk", "python3");
    desk.put("own/echo.toml", format!("{SCENARIO}[[fault]]\nprofile = \"chaos\"\n"));
    let crashes = |disk| {
        let line = format!("trace own/echo.toml nodes=3 protocol.disk={disk} --all");
        desk.says(&line, 0, "last words").out.contains("crash")
    };
    assert_eq!([false, true].map(crashes), [false, true]);
}

#[test]
#[ignore = "needs python3"]
fn a_busy_program_ends_when_synod_is_killed() {
    let desk = desk("program-killed", "python3");
    let mut command = desk.command(&["run", "own/echo.toml", "protocol.environment=DOES=stay"]);
    let mut synod = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().expect("synod");
    // A process that has ended has no working directory, even before it is reaped.
    let comes_to = |lives: bool| {
        (0..3_000).any(|_| {
            std::thread::sleep(Duration::from_millis(20));
            desk.path("own/process/cwd").exists() == lives
        })
    };
    assert!(comes_to(true));
    synod.kill().and_then(|()| synod.wait()).expect("it is killed");
    assert!(comes_to(false));
}

/// Writes `own/it.toml`; `more` goes on in its `[protocol]`.
fn scenario(desk: &Desk, command: &[&str], problem: &str, more: &str) {
    let protocol = format!("kind = \"program\"\ncommand = {command:?}\nproblem = {problem:?}");
    desk.put("own/it.toml", format!("nodes = 2\nseeds = \"0..2\"\n[protocol]\n{protocol}\n{more}"));
}

#[test]
#[ignore = "needs python3"]
fn each_service_is_as_strong_as_its_name_says() {
    let desk = desk("program-services", "python3");
    for (service, problem, code, said) in [
        ("lin-kv", "kv", 0, "PASS: safety"),
        ("seq-kv", "kv", 10, "linearizability"),
        ("lww-kv", "kv", 10, "linearizability"),
        ("lin-tso", "unique-ids", 0, "PASS: safety"),
    ] {
        scenario(&desk, &["python3", "services.py"], problem, "");
        desk.says(&format!("run own/it.toml protocol.environment=SERVICE={service}"), code, said);
    }
}

#[test]
#[ignore = "needs python3"]
fn faults_reach_the_folder_and_the_wall_clock_of_a_leader() {
    let desk = desk("program-folder", "python3");
    let (crash, step) = ("kind = 'crash'\nfor = '1s'", "kind = 'clock-step'\nby = '-1s'");
    for (from, fault, code, said) in [
        ("synced-file", crash, 0, "PASS: safety"),
        ("file", crash, 10, "uniqueness"),
        ("clock", crash, 0, "PASS: safety"),
        ("clock", step, 10, "clock_rises"),
    ] {
        let more = format!("disk = true\n[[fault]]\ntarget = 'leader'\n{fault}");
        scenario(&desk, &["python3", "ids.py"], "unique-ids", &more);
        desk.says(&format!("run own/it.toml nodes=1 protocol.environment=FROM={from}"), code, said);
    }
}

#[test]
fn a_program_in_real_time_is_judged_and_not_shrunk() {
    let desk = desk("program-real", "sed");
    let more = format!("time = 'real'\n[workload]\nuntil = '{}'", size("300ms", "1s"));
    scenario(&desk, &["sh", "echo.sh"], "echo", &more);
    desk.says("run own/it.toml", 0, "PASS: safety");
    desk.says("shrink own/it.toml", 2, "repeat");
}

#[test]
#[ignore = "needs python3"]
fn suites_reports_and_lists_know_programs() {
    let desk = desk("program-commands", "python3");
    desk.says("explain program", 0, "work_limit");
    desk.synod(&["test", "own/echo.toml", "--junit", "a.xml", "protocol.environment=DOES=lie"])
        .exits(10);
    assert!(desk.text("a.xml").contains("type=\"unsafe\""));
    desk.says("sweep own/echo.toml --no-figures -o out", 0, "PASS: safety");
    desk.synod(&["report", "out/latest"]).exits(0);
    assert!(desk.text("out/latest/report.html").contains("program"));
}

#[test]
#[ignore = "needs go"]
fn go_runs_in_virtual_time_with_the_library_and_without() {
    let desk = desk("program-go", "go");
    let go = Path::new(env!("CARGO_MANIFEST_DIR")).join("../protocols/maelstrom/go");
    let build = |command: &mut Command, source: &Path| {
        let built =
            command.arg("-o").arg(desk.path("own/node")).arg(source).current_dir(&go).status();
        assert!(built.expect("a compiler").success());
    };
    build(Command::new("go").arg("build"), Path::new("counter/main.go"));
    scenario(&desk, &["./node"], "g-counter", "");
    desk.says("run own/it.toml", 0, "PASS: liveness");
    desk.says("run own/it.toml protocol.environment=BUG=1", 11, "convergence");
    build(&mut Command::new(go.join("synod-go")), &desk.path("own/echo.go"));
    scenario(&desk, &["./node"], "echo", "[expect]\nlatency = 'p50 > 30ms'");
    for out in ["one", "two"] {
        desk.says(&format!("sweep own/it.toml --no-figures -o {out}"), 0, "PASS: safety");
    }
    assert_eq!(desk.text("one/latest/runs.csv"), desk.text("two/latest/runs.csv"));
}

#[test]
#[ignore = "needs python3"]
fn transactions_are_judged_at_the_level_that_they_promise() {
    let desk = desk("program-transactions", "python3");
    for problem in ["txn-list-append", "txn-rw-register"] {
        scenario(&desk, &["python3", "transactions.py"], problem, "");
        desk.says("run own/it.toml nodes=1", 0, "PASS: safety");
        desk.says("run own/it.toml", 10, "strict_serializability");
    }
    desk.says("run own/it.toml protocol.isolation=read-committed", 0, "PASS: safety");
}
