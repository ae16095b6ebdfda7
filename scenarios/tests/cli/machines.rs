//! Files of machines: real programs under `test`, in sweeps and in comparisons.

use std::collections::BTreeSet;
use std::fs;
use std::process::{Command, Stdio};
use std::thread::sleep;
use std::time::Duration;

use crate::driver::{Desk, signal};
use crate::pages::root;

const TUTORIAL: &str = include_str!("../../../docs/any-server.md");
const REFERENCE: &str = include_str!("../../../docs/reference/machines.md");

/// Its programs are those of `nodes/machines.py`, and `vars.bug` names what they do wrong.
pub(crate) const CLUSTER: &str = r#"start_up = "100ms"
[vars]
bug = "none"
[[machine]]
name = "db"
count = 1
command = "/usr/bin/python3 -S machines.py server"
env = { BUG = "{{bug}}" }
[client]
count = 1
command = "/usr/bin/python3 -S machines.py client"
env = { BUG = "{{bug}}" }
workload = "register"
"#;

/// It needs no interpreter. Its one machine prints a file, and exits.
const JOB: &str = r#"[[machine]]
name = "job"
command = "/bin/cat note"
files.note = "<b>I am {{host}}</b>\n"
may_exit = true
"#;

pub(crate) fn desk_with(test: &str, text: &str) -> Desk {
    let desk = Desk::new(test);
    desk.put("machines.py", include_str!("../nodes/machines.py"));
    desk.put("cluster.toml", text);
    desk
}

fn example(name: &str) -> String {
    fs::read_to_string(root().join("scenarios/examples").join(name)).expect(name)
}

pub(crate) fn copy(desk: &Desk, folder: &str, names: &[&str]) {
    for name in names {
        desk.put(name, example(&format!("{folder}/{name}")));
    }
}

/// A number from the start of a program shows which runs share that.
#[test]
#[ignore = "needs /usr/bin/python3"]
fn runs_share_a_few_first_starts_and_no_later_one() {
    let file = "[[machine]]\nname = 'm'\ncommand = '/usr/bin/python3 draw.py'\n";
    let desk = desk_with("machines-shared-starts", file);
    desk.put(
        "draw.py",
        "import json, random, time\nprint('drawn', random.getrandbits(60))\ntime.sleep(99)",
    );
    let drawn = |words: &str| {
        let mut all = [BTreeSet::new(), BTreeSet::new()];
        for seed in 0..6 {
            let trace = desk.says(&format!("trace cluster.toml kill=m at=1s for=100ms duration=2s --all --seed {seed} {words}"), 0, "drawn");
            let numbers = trace
                .out
                .split("prints: drawn ")
                .skip(1)
                .map(|rest| rest.split_whitespace().next());
            for (of_start, number) in all.iter_mut().zip(numbers) {
                of_start.insert(number.unwrap().to_owned());
            }
        }
        all.map(|numbers| numbers.len())
    };
    assert!(matches!(drawn("snapshot=true"), [2 | 3, 6]));
    assert_eq!(drawn("snapshot=false"), [6, 6]);
}

#[test]
#[ignore = "long: needs ZooKeeper"]
fn the_default_search_finds_that_zookeeper_loses_writes_without_its_syncs() {
    let desk = Desk::new("machines-zookeeper");
    copy(&desk, "zookeeper", &["cluster.toml", "client.py"]);
    desk.says("test cluster.toml vars.force_sync=no --max-time 4m", 10, "no_lost_write");
}

/// A pass needs each host to accept a write and to return it, so the cluster has formed.
fn serves(folder: &str, names: &[&str], until: &str) {
    let desk = Desk::new(&format!("machines-{folder}"));
    copy(&desk, folder, names);
    let load = format!("workload.until={until} rate=10/s --seeds 0..1 --verify=0% --no-figures");
    desk.says(&format!("cluster.toml {load}"), 0, "PASS: safety and liveness held");
}

/// It listens on loopback and on its own address, with one port.
#[test]
#[ignore = "long: needs MinIO"]
fn a_cluster_of_minio_serves_at_its_default_address() {
    serves("minio", &["cluster.toml"], "6s");
}

/// The script looks for its own rsync in the list of sockets.
#[test]
#[ignore = "long: needs MariaDB and Galera"]
fn a_cluster_of_galera_serves_after_a_transfer_of_its_state() {
    serves("galera", &["cluster.toml"], "21s");
}

/// The launcher finds its home by a symbolic link.
#[test]
#[ignore = "long: needs RabbitMQ"]
fn a_cluster_of_rabbitmq_serves_from_its_packaged_launcher() {
    serves("rabbitmq", &["cluster.toml", "client.py"], "42s");
}

#[test]
fn a_mistake_in_a_file_of_machines_quotes_its_line() {
    for (right, wrong, words) in [
        ("count = 1\ncommand", "cuont = 1\ncommand", "cuont = 1"),
        ("\"register\"", "\"regster\"", "workload = \"regster\""),
        ("py server", "py {{hots}}", "py {{hots}}"),
        ("py server", "py server > log", "server > log"),
        ("[vars]", "[vars]\nbgu = 1", "no command, variable or file has `{{bgu}}`"),
        ("[vars]", "never = [\"(\"]\n[vars]", "never = [\"(\"]"),
    ] {
        let desk = desk_with("machines-mistake", &CLUSTER.replacen(right, wrong, 1));
        desk.says("test cluster.toml", 3, words);
    }
    desk_with("machines-missing", &JOB.replace("/bin/cat", "./absent")).says(
        "test cluster.toml",
        3,
        "./absent",
    );
}

#[test]
fn patterns_judge_the_output_which_stays_text() {
    let desk = desk_with("machines-patterns", JOB);
    let test = "test cluster.toml --seeds 0..2 search.faults=[]";
    desk.says(&format!("{test} sometimes=[\"am.job\"]"), 0, "PASS");
    desk.says(&format!("{test} sometimes=[\"leader\"]"), 20, "UNDECIDED");

    let sweep = "sweep cluster.toml --seeds 0..2 --no-figures";
    desk.says(&format!("{sweep} sometimes=[\"am.job\"]"), 0, "PASS");
    desk.says(
        &format!("{sweep} sometimes=[\"leader\"]"),
        20,
        "no run satisfied sometimes \"leader\"",
    );

    desk.put("expects.toml", format!("{JOB}[[expect]]\nverdict = \"pass\"\n"));
    let expects = sweep.replace("cluster", "expects");
    desk.says(&format!("{expects} sometimes=[\"leader\"]"), 20, "no run satisfied");

    desk.says(
        "test cluster.toml --seeds 0..1 search.faults=[\"disk-fail\"]",
        20,
        "no fault reached",
    );

    desk.says(&format!("{test} never=[\"am.job\"] --junit out.xml"), 10, "I am job");
    let report = desk.text("out.xml");
    assert!(report.contains("&lt;b&gt;I am job") && !report.contains("<b>"), "{report}");
    assert!(desk.text("results/cluster/failure/job.log").contains("<b>I am job</b>"));
}

#[test]
fn a_prepared_disk_is_there_at_the_first_boot() {
    let text = JOB.replace("cat note\"", "cat copy\"\nprepare = \"/usr/bin/sort -o copy note\"");
    let desk = desk_with("machines-prepare", &text);
    desk.says("test cluster.toml --seeds 0..2 sometimes=[\"am.job\"] search.faults=[]", 0, "PASS");
    assert!(!desk.path("copy").exists());

    desk.put("cluster.toml", text.replace("copy note", "copy absent"));
    desk.says("test cluster.toml", 3, "`prepare` of job");
}

#[test]
fn a_copied_disk_has_the_prepared_files_and_those_of_its_own_host() {
    let original = JOB.replace("cat note\"", "true\"\nprepare = \"/usr/bin/sort -o copy note\"");
    let copy = JOB.replace("\"job\"", "\"twin\"\ncopy_of = \"job\"");
    let text = original + &copy.replace("cat note", "cat copy note /etc/hostname");
    let desk = desk_with("machines-copy", &text);
    for line in ["<b>I am job</b>", "<b>I am twin</b>", "twin"] {
        desk.says("trace cluster.toml --seed 0 --all", 0, &format!("prints: {line}"));
    }

    desk.put("cluster.toml", text.replace("copy_of = \"job", "copy_of = \"twin"));
    desk.says("test cluster.toml", 3, "has a `prepare`: \"job\"");
}

#[test]
fn a_deploy_can_start_another_version_on_the_same_disk() {
    let text = r#"[vars]
version = 1
[[machine]]
name = "db"
command = ["/bin/sh", "-c", "echo {{version}} >>boots; echo boots $(cat boots); exec sleep 99"]
[[fault]]
kind = "deploy"
down = "1s"
at = "1s"
set = { vars.version = 2 }
"#;
    for key in ["vars.version", "\"vars.version\""] {
        let desk = desk_with("machines-upgrade", &text.replace("vars.version", key));
        desk.says("trace cluster.toml --seed 0", 0, "db prints: boots 1 2");
    }

    let later = format!("{text}[[fault]]\nkind = \"deploy\"\ndown = \"1s\"\nat = \"5s\"\n");
    desk_with("machines-upgrade", &later).says("trace cluster.toml --seed 0", 0, "boots 1 2 2");

    let web = "[[machine]]\nname = \"web\"\ncommand = [\"/bin/sleep\", \"99\"]\n";
    let at_web = format!("{web}[[fault]]\ntarget = [\"web\"]");
    for (right, wrong, words) in [
        ("[[fault]]", &*at_web, "no machine of its `target` has"),
        ("vars.version", "vars.verison", "would change nothing"),
        ("vars.version", "tearing", "sets only variables"),
        ("[[fault]]", "files.conf = \"{{version}}\"\n[[fault]]", "leaves the disk as it is"),
    ] {
        desk_with("machines-upgrade", &text.replace(right, wrong)).says(
            "test cluster.toml",
            3,
            words,
        );
    }
}

#[test]
fn a_server_that_never_starts_is_not_said_to_have_no_outage() {
    let text = r#"[[machine]]
name = "db"
command = ["/bin/sh", "-c", "echo first; echo second; exit 3"]
[client]
workload = "register"
commands = { write = "/bin/false {{value}}", read = "/bin/false" }
"#;
    let sweep = "sweep cluster.toml --seeds 0..1 --no-figures kill=db for=1s";
    let screen = desk_with("machines-dead", text).says(sweep, 70, "output: first; second").out;
    assert!(
        ["No outage", "took 0 ms", "\u{fffd}"].iter().all(|it| !screen.contains(it)),
        "{screen}"
    );
}

#[test]
fn operations_that_fail_without_a_fault_are_in_the_headline() {
    let text = r#"[[machine]]
name = "db"
command = "/bin/sleep 999"
[client]
count = 1
workload = "keys"
commands = { write = "/bin/false {{key}} {{value}}", read = "/bin/true {{key}}" }
"#;
    let sweep = "sweep cluster.toml --seeds 0..1 --no-figures --verify=0% rate=5/s";
    let words = Vec::from_iter(sweep.split(' '));
    let screen = desk_with("machines-failing", text).synod(&words).out;
    assert!(screen.contains("% of the operations failed without any"), "{screen}");
}

#[test]
fn commands_that_would_mislead_refuse_real_programs() {
    let desk = desk_with("machines-refused", CLUSTER);
    desk.says("curve cluster.toml", 2, "omputing takes no time");
}

#[test]
fn the_manual_has_the_examples_of_machines() {
    let has = |page: &str, name: &str| {
        page.contains(&example(&format!("../../protocols/machines/servers/languages/{name}")))
    };
    assert!(["store.go", "client.py", "cluster.toml"].iter().all(|name| has(TUTORIAL, name)));
    assert!(["client.go", "client.js"].iter().all(|name| has(REFERENCE, name)));
}

#[test]
#[ignore = "long: needs Python"]
fn each_workload_passes_a_sound_server_and_fails_broken_ones() {
    for workload in ["keys", "set", "queue", "append"] {
        let desk = desk_with("machines-workloads", &CLUSTER.replace("register", workload));
        let sweep = "sweep cluster.toml --seeds 0..1 crash=db0 for=1s --verify=0%";
        desk.says(sweep, 0, "PASS");
        desk.says(&format!("{sweep} vars.bug=wrong"), 10, "FAIL");
        if workload != "keys" {
            desk.says(&format!("{sweep} vars.bug=forgets"), 10, "FAIL");
        }
        let said = desk.says(&format!("{sweep} vars.bug=rejects"), 11, "FAIL");
        assert!(workload == "keys" || !said.out.contains("safety held"), "{said:?}");
    }
}

#[test]
#[ignore = "long: needs Python"]
fn a_busy_queue_is_decided_and_must_keep_its_order() {
    let desk = desk_with("machines-queue", &CLUSTER.replace("register", "queue"));
    let sweep = "sweep cluster.toml --seeds 0..1 client.count=4 rate=60/s --verify=0%";
    desk.says(sweep, 0, "PASS");
    desk.says(&format!("{sweep} vars.bug=reorders"), 10, "came out after a later value");
    desk.says(&format!("{sweep} vars.bug=reorders client.ordered=false"), 0, "PASS");
}

#[test]
#[ignore = "long: needs Python"]
fn a_dequeue_without_an_answer_excuses_only_the_value_that_was_next() {
    let desk = desk_with("machines-dequeue", &CLUSTER.replace("register", "queue"));
    let sweep = "sweep cluster.toml --seeds 0..1 --verify=0%";
    desk.says(&format!("{sweep} vars.bug=drops"), 0, "PASS");
    for bug in ["skips", "loses", "loses client.ordered=false client.delivery=at-least-once"] {
        desk.says(&format!("{sweep} vars.bug={bug}"), 10, "lacks 1 of the acknowledged writes");
    }
}

#[test]
#[ignore = "needs /usr/bin/python3"]
fn a_client_that_breaks_its_protocol_gets_a_clear_error() {
    let desk = desk_with("machines-clients", CLUSTER);
    for (bug, words) in [
        ("nonsense", "{nonsense, but that is no JSON"),
        ("hangs", "has not answered"),
        ("exits", "c0 exited"),
        ("floods", "MiB"),
    ] {
        desk.says(&format!("sweep cluster.toml --seeds 0..1 vars.bug={bug}"), 70, words);
    }
    for bug in ["computes", "spins"] {
        desk.says(&format!("test cluster.toml vars.bug={bug} work_limit=1s"), 3, "work_limit");
    }
}

#[test]
#[ignore = "needs /usr/bin/python3"]
fn operations_wait_for_the_setup() {
    let text = CLUSTER.replace("count = 1\ncommand", "files.needs-setup = \"\"\ncommand").replacen(
        "[client]\nfiles.needs-setup = \"\"",
        "[client]",
        1,
    );
    let desk = desk_with("machines-setup", &text);
    desk.says("sweep cluster.toml --seeds 0..1 client.count=1", 11, "FAIL");
    desk.says("sweep cluster.toml --seeds 0..1 client.count=1 client.setup=true", 0, "PASS");
}

#[test]
#[ignore = "needs /usr/bin/python3"]
fn a_server_that_nobody_can_reach_is_no_failed_recovery() {
    let words = "no operation has ever succeeded, and db0 listens on 127.0.0.1:7000";
    let desk = desk_with("machines-loopback", CLUSTER);
    desk.says("sweep cluster.toml --seeds 0..1 vars.bug=loopback", 11, words);
}

#[test]
#[ignore = "long: needs Python"]
fn assertions_fail_a_run_or_leave_the_test_undecided() {
    let desk = desk_with("machines-assertions", &CLUSTER.replace("register", "own"));
    let test = "test cluster.toml --seeds 0..1 search.faults=[]";
    desk.says(test, 0, "Without a catalogue, Synod cannot know");
    desk.says(&format!("{test} vars.bug=unreached"), 20, "\"in dead code\" was never reached");
    desk.says("sweep cluster.toml --seeds 0..1 vars.bug=unreached", 20, "\"in dead code\"");
    desk.says("sweep cluster.toml --seeds 0..1 vars.bug=wrong", 10, "\"money is kept\" is false");
}

#[test]
#[ignore = "long: needs Python"]
fn a_sweep_of_machines_measures_the_outage_and_the_lost_writes() {
    let desk = desk_with("machines-outage", &CLUSTER.replace("register", "set"));
    let sweep = "sweep cluster.toml --seeds 0..2 crash=db0 for=2s";
    desk.says(&format!("{sweep} rto<1s"), 12, "omputing takes no time");
    desk.says(&format!("{sweep} rto<3s rpo=0 -o kept"), 0, "PASS");
    desk.says("report kept/latest", 0, "");
    desk.says("sweep cluster.toml --seeds 0..1 crash=db0 for=2s rto<2.1s", 20, "may miss more");
    for name in ["availability-p0", "latency-cdf", "summary", "verdicts"] {
        let chart = desk.text(&format!("kept/latest/figures/fig-{name}.svg"));
        assert!(chart.contains("Computing takes no time"), "{name}");
    }
    assert!(desk.text("kept/latest/faults.csv").contains("db0"));
    desk.says(&format!("{sweep} rpo=0 vars.bug=forgets"), 10, "were lost in all 2 runs");

    let compare = "compare cluster.toml --seeds 0..2 vars.bug=none,other crash=db0 for=2s";
    desk.says(&format!("{compare} --chart both.svg"), 0, "bug=other");
    assert!(desk.text("both.svg").contains("Computing takes no time"));
}

#[test]
#[ignore = "needs /usr/bin/python3"]
fn threads_and_shards_change_no_run_and_stored_results_execute_nothing() {
    let desk = desk_with("machines-shards", CLUSTER);
    let sweep = "sweep cluster.toml --seeds 0..4 crash=db0 for=1s";
    desk.says(&format!("{sweep} -j1 -o one"), 0, "PASS");
    for shard in 1..=2 {
        desk.says(&format!("{sweep} -j2 --shard {}/2 -o part{shard}", shard - 1), 0, "");
    }

    // Any run would fail from here on.
    fs::remove_file(desk.path("machines.py")).unwrap();
    let made_on = fs::read_dir(desk.path("part2/latest")).unwrap().map(|it| it.unwrap().path());
    let made_on = made_on.into_iter().find(|it| it.to_string_lossy().contains("made-on")).unwrap();
    let mut record: serde_json::Value =
        serde_json::from_slice(&fs::read(&made_on).unwrap()).unwrap();
    record["files"]["machines.py"] = "other".into();
    fs::write(&made_on, record.to_string()).unwrap();
    desk.says("merge part1/latest part2/latest -o both", 2, "files differ: machines.py");
    assert!(!desk.path("both").exists());

    fs::write(made_on, r#"{"kernel":"2.6"}"#).unwrap();

    desk.says("merge part1/latest part2/latest -o both", 0, "differ in the kernel");
    assert_eq!(desk.text("one/latest/runs.csv"), desk.text("both/latest/runs.csv"));
    let said = desk.verbatim().synod(&["report", "one/latest"]).exits(0);
    assert!(!said.err.contains("differ"), "{said:?}");
}

#[test]
#[ignore = "needs /usr/bin/python3"]
fn no_program_outlives_synod() {
    for name in ["-INT", "-KILL"] {
        let marker = format!("marker-{}{name}", std::process::id());
        let text = CLUSTER.replace("py server", &format!("py server {marker}"));
        let desk = desk_with("machines-orphans", &text);
        let is_running = || {
            let lines =
                fs::read_dir("/proc").unwrap().flatten().map(|it| it.path().join("cmdline"));
            let mut lines = lines.filter_map(|file| fs::read_to_string(file).ok());
            lines.any(|line| line.contains(&marker))
        };
        let becomes = |wanted| {
            (0..3000).any(|_| {
                sleep(Duration::from_millis(10));
                is_running() == wanted
            })
        };

        let mut command = desk.command(&["test", "cluster.toml", "search.faults=[]"]);
        let mut child = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
        assert!(becomes(true));
        signal(&child, name);
        assert!(!child.wait().unwrap().success());
        assert!(becomes(false), "a server is left after {name}");
    }
}

#[test]
#[ignore = "long: needs Python"]
fn the_backlog_of_synod_is_not_the_fault_of_a_program() {
    let desk = Desk::new("machines-unfinished");
    desk.says("init", 0, "");
    let sweep = "cluster.toml seeds=1 --no-figures";
    let queued = desk.says(&format!("{sweep} latency=100ms crash=store for=1s"), 20, "verloaded");
    assert!(!queued.out.contains("liveness violated"), "{queued:?}");
    desk.says(&format!("{sweep} latency=100ms crash=store for=1s rate=2/s"), 0, "PASS");
}

/// Its client keeps each key in a file, and one key cannot be reached for ten seconds.
/// A machine that does nothing, and the beginning of a client whose commands keep the data themselves.
pub(crate) const SLEEPER: &str = r#"start_up = "10ms"
[[machine]]
name = "db"
command = "/bin/sleep 999"
[client]
count = 1
"#;

#[test]
fn the_outage_is_that_of_the_worst_key() {
    let client = r#"workload = "keys"
keys = 3
commands.write = ["/bin/sh", "key.sh", "{{key}}", "echo {{value}} >{{key}}"]
commands.read = ["/bin/sh", "key.sh", "{{key}}", "cat {{key}} || :"]
"#;
    let desk = desk_with("machines-worst-key", &format!("{SLEEPER}{client}"));
    let away = "read up _ </proc/uptime\ncase $1.$up in k0.8641?.*) exit 1;; esac\neval \"$2\" 2>/dev/null\n";
    desk.put("key.sh", away);
    let line = "cluster.toml kill=db at=10s for=10s rate=10/s workload.until=25s seeds=1";
    let said = desk.says(&format!("{line} rto<5s --no-figures --verify=0%"), 12, "max rto < 5 s");
    assert!(said.out.contains("In all,"), "{said:?}");

    desk.put("key.sh", away.replace("k0.", "*."));
    let line = "cluster.toml kill=db at=10s for=100ms rate=10/s workload.until=11s seeds=1";
    desk.says(&format!("{line} --no-figures --verify=0%"), 20, "lasted until the run ended");
}

/// A third of the values belong to a shard that cannot be reached for ten seconds.
#[test]
fn a_shard_that_is_down_is_no_pass_without_keys() {
    let client = r#"workload = "set"
commands.add = ["/bin/sh", "add.sh", "{{value}}"]
commands.read = ["/bin/sh", "-c", "cat values || :"]
"#;
    let desk = desk_with("machines-shard", &format!("{SLEEPER}{client}"));
    let away = "read up _ </proc/uptime\ncase $(($1 % 3)).$up in 0.8641?.*) exit 1;; esac\necho $1 >>values\n";
    let line = "cluster.toml kill=db at=10s for=10s rate=10/s workload.until=25s seeds=1 rto<5s --no-figures --verify=0%";
    desk.put("add.sh", away);
    desk.says(line, 20, "as if a shard were down");

    // All shards are away, but only for a second.
    desk.put("add.sh", away.replace("0.8641?", "?.86410"));
    desk.says(line, 0, "Limit met");
}

#[test]
#[ignore = "long: needs Python"]
fn the_example_of_init_passes() {
    let desk = Desk::new("machines-init");
    desk.says("init", 0, "synod test cluster.toml");
    desk.says("test cluster.toml --seeds 0..20", 0, "PASS");
}

#[test]
#[ignore = "long: needs Go, Python and Node.js"]
fn the_tutorial_of_machines_holds() {
    let desk = Desk::new("machines-tutorial");
    let names = ["store.go", "client.py", "client.go", "client.js", "cluster.toml"];
    copy(&desk, "../../protocols/machines/servers/languages", &names);
    let build = |name: &str| {
        let status = Command::new("go").args(["build", name]).current_dir(desk.path("")).status();
        assert!(status.unwrap().success());
    };

    build("store.go");
    let story = desk.says("test cluster.toml", 10, "").out;
    let excerpt = TUTORIAL.split("```").find_map(|block| block.strip_prefix("text\n")).unwrap();
    let mut rest = story.as_str();
    for part in excerpt.split(['…', '\n']).map(str::trim) {
        rest = rest.split_once(part).unwrap_or_else(|| panic!("no `{part}` in {story}")).1;
    }
    assert!(desk.text("results/cluster/failure/history.jsonl").contains("\"write\""));
    let story = "trace cluster.synod/linearizability.toml";
    for part in [
        "The programs must keep linearizability: ",
        "Faults during and between these operations: a crash of store",
        "the directory was not synced since",
    ] {
        desk.says(story, 0, part);
    }

    let rename = r#"check(os.Rename("value.new", "value"))"#;
    desk.put(
        "store.go",
        desk.text("store.go").replace(rename, &format!("{rename}\nsyncPath(\".\")")),
    );
    build("store.go");
    desk.says("test cluster.toml", 0, "kept cases: 1");
    desk.says("cluster.toml crash=store for=2s rto<3s", 0, "PASS");

    build("client.go");
    let text = desk.text("cluster.toml");
    for client in ["./client", "node client.js"] {
        desk.put("other.toml", text.replace("/usr/bin/python3 client.py", client));
        desk.says("test other.toml --seeds 0..6", 0, "PASS");
    }
}

#[test]
#[ignore = "long: needs etcd and Python"]
fn the_file_of_etcd_passes_and_finds_the_stale_read() {
    let desk = Desk::new("machines-etcd");
    copy(&desk, "etcd", &["cluster.toml", "client.py"]);
    desk.says("test cluster.toml --seeds 0..8", 0, "PASS");

    desk.says("test cluster.toml vars.serializable=true", 10, "and shrunk to");
    desk.says("test cluster.synod/linearizability.toml", 10, "linearizability");
}

#[test]
#[ignore = "long: needs nats-server, Python and pip"]
fn the_file_of_nats_runs_and_loses_messages_in_a_power_failure() {
    let desk = Desk::new("machines-nats");
    copy(&desk, "nats", &["cluster.toml", "client.py"]);
    let text = desk.text("cluster.toml");
    let commands = Vec::from_iter(text.lines().filter_map(|line| line.strip_prefix("#   ")));
    let status = Command::new("sh").args(["-c", commands[0]]).current_dir(desk.path("")).status();
    assert!(status.unwrap().success());

    // So few runs miss some of the kinds that the file names.
    desk.says("test cluster.toml --seeds 0..2", 20, "no violation");
    desk.says(commands[1].trim_start_matches("synod "), 10, "acknowledged writes");
}

/// Its client keeps the values in a file of its own machine. `vars.add` and `vars.read` are its scripts.
const COMMANDS: &str = r#"start_up = "10ms"
[vars]
read = "cat all"
[[machine]]
name = "db"
command = ["/bin/sh", "-c", "while :; do sleep 60; echo lost; done"]
[client]
count = 1
workload = "set"
commands.add = ["/bin/sh", "-c", "echo {{value}} >>all"]
commands.read = ["/bin/sh", "-c", "{{read}}"]
"#;

#[test]
fn a_client_can_be_a_command_for_each_operation() {
    let desk = desk_with("machines-commands", COMMANDS);
    let sweep = "sweep cluster.toml --seeds 0..1 --verify=0% --no-figures rate=2/s";
    desk.says(sweep, 0, "PASS");
    desk.says(&format!("{sweep} vars.read=true"), 10, "FAIL");
    desk.says(&format!("{sweep} vars.read=pwd"), 70, "It must print whole numbers");
    desk.says(&format!("{sweep} vars.read=false"), 11, "its command exited with status 1");

    for (right, wrong, words) in [
        ("echo {{value}}", "echo 1", "it lacks {{value}}"),
        ("commands.add", "commands.write", "its operations are `add`, `read`"),
        ("\"set\"", "\"append\"", "need a program"),
    ] {
        desk.put("cluster.toml", COMMANDS.replace(right, wrong));
        desk.says("test cluster.toml", 3, words);
    }
}

#[test]
fn a_command_that_hangs_is_killed_and_may_have_had_an_effect() {
    let desk = desk_with("machines-hanging", &COMMANDS.replace(">>all", ">>all; sleep 9"));
    let words = "perhaps with an effect: its command was killed after the `timescale` of 1s";
    desk.says("trace cluster.toml --seed 0 rate=1/s liveness_timeout=2s", 0, words);
}

#[test]
fn a_kill_hits_one_process_and_a_deploy_stops_each_machine() {
    let desk = desk_with("machines-signals", COMMANDS.split("[client]").next().unwrap());
    desk.put("cluster.toml", desk.text("cluster.toml").replace("read = \"cat all\"", ""));
    let sweep = "sweep cluster.toml --seeds 0..1 --no-figures kill=db for=1s";
    desk.says(&format!("{sweep} kill_process=^sleep sometimes=[\"lost\"]"), 0, "PASS");
    desk.says(&format!("{sweep} sometimes=[\"lost\"]"), 20, "no run satisfied");
    desk.says(&format!("{sweep} kill_process=absent"), 20, "kill_process \"absent\"");

    desk.says("trace cluster.toml --seed 0 deploy=all down=1s", 0, "db ends: it died of SIGTERM");
    let screen =
        desk.says("sweep cluster.toml --seeds 0..1 --no-figures stop=db for=1s", 0, "PASS");
    assert!(!screen.out.contains("acts as kill"), "{}", screen.out);
}

#[test]
#[ignore = "long: needs PostgreSQL 15 and psycopg2"]
fn postgresql_keeps_its_commits_unless_they_are_asynchronous() {
    let desk = Desk::new("machines-postgres-commits");
    copy(&desk, "postgres", &["cluster.toml", "client.py"]);
    desk.says("test cluster.toml --seeds 0..8", 0, "PASS");

    let sweep = "sweep cluster.toml --seeds 0..2 --no-figures --verify=0%";
    desk.says(&format!("{sweep} kill=db for=1s kill_process=checkpointer"), 0, "PASS");
    desk.says(&format!("{sweep} crash=db for=1s vars.synchronous_commit=off"), 10, "lost");
}

#[test]
#[ignore = "long: needs PostgreSQL 15 and psycopg2"]
fn postgresql_keeps_the_level_of_isolation_that_it_is_set_to() {
    let desk = Desk::new("machines-postgres-isolation");
    copy(&desk, "postgres", &["cluster.toml", "client.py"]);
    let sweep = "sweep cluster.toml --seeds 0..2 --no-figures --verify=0% rate=60/s";
    desk.says(sweep, 0, "PASS");

    desk.put(
        "cluster.toml",
        desk.text("cluster.toml").replacen("\"serializable", "\"read committed", 1),
    );
    desk.says(&format!("{sweep} client.isolation=read-committed"), 0, "PASS");
    desk.says(sweep, 10, "isolation");
}

#[test]
#[ignore = "long: needs Redis and redis-py"]
fn redis_with_sentinels_loses_writes_in_a_partition() {
    let desk = Desk::new("machines-redis");
    copy(&desk, "redis", &["cluster.toml", "client.py", "start.sh"]);
    let sweep = "sweep cluster.toml --seeds 0..2 --no-figures";
    desk.says(sweep, 0, "PASS");
    desk.says(&format!("{sweep} partition=db0 for=8s --verify=0%"), 10, "lost");

    // A limit is also tried with clients on the side that the file does not name.
    let text = desk.text("cluster.toml");
    desk.put("cluster.toml", text.replace("client_placement = \"both-sides\"", ""));
    let open = "sweep cluster.toml partition=db0 for=8s rpo=0 seeds=1 --no-figures --verify=0%";
    desk.says(open, 10, "with client_placement=");
}

#[test]
#[ignore = "long: needs PostgreSQL 15, Redis, psycopg2 and redis-py"]
fn the_reported_bugs_of_servers_appear() {
    let desk = Desk::new("machines-reported-postgres");
    copy(&desk, "postgres", &["cluster.toml", "cancel.toml", "standby.toml", "client.py"]);
    let once = "--seeds 0..1 --no-figures --verify=0%";
    desk.says(
        "test cluster.toml start_up=0s search.faults=[\"crash\"] search.known=[]",
        70,
        "pid\" is empty",
    );
    desk.says(&format!("sweep standby.toml {once}"), 0, "PASS");
    desk.says(&format!("sweep cancel.toml {once}"), 10, "standby lacks");
    desk.says(&format!("sweep cancel.toml {once} vars.signal=KILL"), 0, "PASS");

    let desk = Desk::new("machines-reported-redis");
    copy(&desk, "redis", &["cluster.toml", "client.py", "start.sh"]);
    let restart = format!("sweep cluster.toml {once} kill=db0 for=200ms");
    desk.says(&restart, 0, "PASS");
    desk.says(&format!("{restart} vars.appendonly=no"), 10, "lost");
}

#[test]
fn the_opening_has_the_last_lines_of_the_program_that_dies() {
    let desk = Desk::new("machines-last-lines");
    let machine = |name: &str, script: &str| {
        format!("[[machine]]\nname = '{name}'\ncommand = ['/bin/sh', '-c', '{script}']\n")
    };
    let dying = machine("weak", "echo first; sleep 0.3; echo second; kill -ABRT $$");
    let other = machine("sound", "sleep 0.1; echo unrelated; sleep 100");
    desk.put("cluster.toml", format!("{dying}{other}"));

    let told = desk.says("trace cluster.toml --seed 0", 0, "weak printed “first”").out;
    assert!(!told.contains("“unrelated”"), "{told}");
}
