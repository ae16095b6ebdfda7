//! Real programs lose no finding and leak no secret: their cases, stored runs, outputs and texts.

use std::fs;
use std::path::Path;
use std::process::Stdio;

use crate::driver::Desk;

/// In the mode `careless`, its program says `broken` when it starts for a second time.
const CLUSTER: &str = r#"start_up = "100ms"
never = ["broken"]
vars.mode = "careless"
vars.token = "placeholder"

[[machine]]
name = "db"
command = "/bin/sh start.sh {{mode}} {{token}}"
env.LICENSE_KEY = "made-up-licence"
env.REGION = "private-region"
files.note = "private-note {{token}}"
"#;

const START: &str = r#". ./db.conf
echo "starts with $2 and $LICENSE_KEY"
if [ -e mark ] && [ "$1" = careless -o "$MODE" = careless -o -e switch ]; then echo "broken by $2"; fi
: >mark >"lock-$2"
exec sleep 9999
"#;

const KILLS: &str = "search.faults=[\"kill\"]";
const CASE: &str = "cluster.synod/never.toml";

fn desk(test: &str) -> Desk {
    let desk = Desk::new(test);
    desk.put("cluster.toml", CLUSTER);
    desk.put("start.sh", START);
    desk.put("db.conf", "MODE=safe\n");
    desk
}

fn edit(desk: &Desk, file: &str, old: &str, new: &str) {
    assert!(desk.text(file).contains(old), "{old}");
    desk.put(file, desk.text(file).replace(old, new));
}

/// The files below a folder that have this text.
fn files_with(folder: &Path, text: &str) -> Vec<String> {
    let mut found = Vec::new();
    for path in fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()) {
        if path.is_dir() {
            found.extend(files_with(&path, text));
        } else if format!("{path:?}{}", String::from_utf8_lossy(&fs::read(&path).unwrap()))
            .contains(text)
        {
            found.push(path.file_name().unwrap().to_string_lossy().into_owned());
        }
    }
    found
}

#[test]
fn a_case_follows_its_scenario_and_is_always_replayed() {
    let desk = desk("case_follows");
    desk.says(&format!("test cluster.toml {KILLS}"), 10, CASE);
    let case = desk.text(CASE);
    assert!(case.contains("format = 10\nscenario = \"../cluster.toml\""), "{case}");
    assert!(!case.contains("{{mode}}"), "{case}");

    let replay = "test cluster.toml --seeds 0..1 search.faults=[\"pause\"]";
    desk.says(replay, 10, "A kept case");
    for (old, new) in [
        ("start_up = \"100ms\"", "start_up = \"30s\""),
        ("name = \"db\"", "name = \"db\"\ncount = 3"),
        (
            "name = \"db\"",
            "name = \"first\"\ncommand = \"/bin/sleep 9999\"\n[[machine]]\nname = \"store\"",
        ),
    ] {
        edit(&desk, "cluster.toml", old, new);
        desk.says(replay, 10, "A kept case");
    }

    fs::create_dir(desk.path("tests")).unwrap();
    desk.put("tests/db.toml", format!("folder = \"..\"\n{}", desk.text("cluster.toml")));
    fs::remove_file(desk.path("cluster.toml")).unwrap();
    fs::rename(desk.path("cluster.synod"), desk.path("tests/cluster.synod")).unwrap();
    desk.says("test tests --seeds 0..1", 20, "no test replays the cases in tests/cluster.synod");
    fs::create_dir(desk.path("tests/old")).unwrap();
    fs::rename(desk.path("tests/cluster.synod"), desk.path("tests/old/cluster.synod")).unwrap();
    desk.says("test tests --seeds 0..1", 20, "the cases in tests/old/cluster.synod");
    fs::rename(desk.path("tests/old/cluster.synod"), desk.path("tests/db.synod")).unwrap();
    desk.says("test tests/db.toml --seeds 0..1", 10, "A kept case");
    desk.says("trace", 0, "`never` is violated");

    edit(&desk, "tests/db.toml", "\"careless\"", "\"safe\"");
    desk.says("trace tests/db.synod/never.toml", 0, "This run has no violation");
}

#[test]
fn a_case_has_the_words_and_the_faults_of_its_command() {
    let desk = desk("case_words");
    edit(&desk, "cluster.toml", "\"careless\"", "\"safe\"");
    desk.says("test cluster.toml vars.mode=careless kill=db for=1s", 10, CASE);
    desk.says(&format!("trace {CASE}"), 0, "the words that found it:");
    desk.says(&format!("trace {CASE}"), 0, "`never` is violated");
    desk.says(&format!("shrink {CASE} --tries 3 -o smaller.toml"), 0, "smaller.toml");
    assert!(desk.text("smaller.toml").contains("scenario = \"cluster.toml\""));
    desk.says("test smaller.toml", 10, "never");

    let search = "test cluster.toml --seeds 0..3 search.faults=[\"kill\"]";
    assert!(desk.path("results/cluster/failure").exists());
    desk.says(search, 0, "kept cases: 1");
    assert!(!desk.path("results/cluster/failure").exists());
    desk.says(&format!("{search} vars.mode=careless"), 10, "A kept case");
}

#[test]
fn no_comment_selects_behaviour_and_a_newer_format_is_refused() {
    let desk = desk("no_comment");
    desk.put("cluster.toml", format!("# Shrunk from five servers to one.\n{CLUSTER}"));
    desk.says(&format!("test cluster.toml {KILLS}"), 10, "Found in run");
    desk.put("cluster.toml", format!("format = 11\n{CLUSTER}"));
    desk.says("test cluster.toml", 3, "this file has format 11");
}

#[test]
fn what_synod_writes_states_its_format() {
    let desk = Desk::new("states_format");
    desk.says("voting seeds=2 --save saved.toml", 0, "saved");
    desk.says("trace voting --save run.trace", 0, "run.trace");
    desk.says("shrink voting/two-liars-split --tries 2 -o case.toml", 0, "case.toml");
    desk.says("init", 0, "wrote");
    for file in ["saved.toml", "case.toml", "cluster.toml", "results/latest/scenario.resolved.toml"]
    {
        assert_eq!(desk.text(file).parse::<toml::Table>().unwrap()["format"], 10.into(), "{file}");
    }
    assert!(desk.text("results/latest/manifest.json").contains("\"format\": 10"));
    assert_eq!(files_with(&desk.path(""), "{\"format\":10,"), ["run.trace"]);
}

#[test]
fn no_secret_reaches_an_output() {
    let desk = desk("no_secret").verbatim();
    let mut said = String::new();
    let mut run = |line: &str, code: i32| {
        let mut command = desk.command(&Vec::from_iter(line.split(' ')));
        command.env("GITHUB_STEP_SUMMARY", "summary.md");
        if line.starts_with("trace") {
            command.env("TOKEN", "made-up-token");
        }
        let output = command.output().unwrap();
        said += &String::from_utf8_lossy(&[output.stdout, output.stderr].concat());
        assert_eq!(output.status.code(), Some(code), "{line}\n{said}");
    };
    run(
        &format!("test cluster.toml vars.token=made-up-token {KILLS} --junit junit.xml --github"),
        10,
    );
    run(&format!("trace {CASE} --page page.html"), 0);
    run(&format!("trace {CASE} --all"), 0);
    run(&format!("trace {CASE} --save run.trace"), 0);
    run("cluster.toml vars.token=made-up-token kill=db for=1s seeds=2 --save saved.toml", 10);
    run("explain cluster.toml vars.token= made-up-token", 0);
    run("explain cluster.toml vars.token=made-up-token nonsense=1", 2);
    run("test cluster.toml vars.tokn=made-up-token", 3);
    run("test cluster.toml var.token=made-up-token", 3);
    run(
        "job --env GEMINI_API_KEY=made-up-key --save job.toml --seeds 0..1 -- /bin/echo --api-key made-up-1 --password=made-up-2",
        20,
    );
    run("job --env ANTHROPIC_AUTH_TOKEN=made-up-key --save refused.toml -- /usr/bin/env", 3);
    run("replay run.trace --allow-commands", 3);

    assert!(said.contains("broken by ***") && said.contains("lacks LICENSE_KEY, TOKEN"), "{said}");
    assert!(!said.contains("made-up"), "{said}");
    assert_eq!(files_with(&desk.path(""), "made-up"), ["cluster.toml"]);
    assert!(desk.text("job.toml").contains("from_env = \"GEMINI_API_KEY\""));
    assert!(!desk.path("refused.toml").exists());
    for file in [CASE, "page.html", "junit.xml", "summary.md"] {
        assert!(!desk.text(file).contains("private-region"), "{file}");
        assert!(!desk.text(file).contains("private-note {{"), "{file}");
    }
    let summary = desk.text("summary.md");
    assert!(summary.contains("\n\nFound in run") && !summary.contains('\u{fffd}'), "{summary}");
}

#[test]
fn a_secret_in_a_command_reaches_only_its_program() {
    let desk = Desk::new("secret_in_command");
    let text = "never = ['got --password=made-up-word$']\n[[machine]]\nname = 'db'\ncommand = '/bin/sh -c \"echo got --password=made-up-word\"'\n";
    desk.put("cluster.toml", text.replace("made-up-word$", "m.de-up-w.rd$"));
    let said = desk.says("test cluster.toml", 10, "got --password=***");
    assert!(!format!("{said:?}").contains("made-up"));
    desk.says("sweep cluster.toml seeds=1 -o kept", 10, "");
    assert_eq!(files_with(&desk.path(""), "made-up"), ["cluster.toml"]);

    desk.put("cluster.toml", text.replace("=made-up-word\"", "={{ env.NEVER_SET }}\""));
    desk.says("test cluster.toml", 3, "the environment lacks NEVER_SET");
}

#[test]
fn the_checks_see_a_secret_and_fmt_keeps_it() {
    let desk = desk("checks_see");
    edit(&desk, "cluster.toml", "\"broken\"", "\"licence$\"");
    desk.says("test cluster.toml", 10, "starts with *** and ***");
    let said = desk.says("cluster.toml seeds=1", 10, "printed a line that `never` forbids");
    assert!(!said.out.contains("never was violated"));

    desk.put("cluster.toml", format!("horizon = \"9s\"\n{CLUSTER}"));
    desk.says("fmt cluster.toml", 0, "rewritten");
    assert!(desk.text("cluster.toml").contains("made-up-licence"));
}

#[test]
fn a_sweep_reuses_no_run_whose_files_have_changed() {
    let desk = desk("stale_runs");
    let plain = CLUSTER.replace("token", "word").replace("LICENSE_KEY", "LICENSE");
    desk.put("cluster.toml", plain.replace("\"careless\"", "\"safe\""));
    let sweep = "cluster.toml kill=db for=1s seeds=3";
    desk.says(sweep, 0, "PASS");
    let first = desk.path("results/latest").canonicalize().unwrap();
    desk.put("unrelated.txt", "");
    desk.says(sweep, 0, "repeated: identical");

    // Even a change that no run would show counts.
    desk.put("db.conf", "MODE=safe # edited\n");
    desk.says(sweep, 0, "changed since the stored runs read them: db.conf");
    desk.put("switch", "");
    desk.says(sweep, 10, "changed since the stored runs read them: switch");
    let replay = format!("replay {} --run 0 --allow-commands", first.display());
    assert!(!desk.says(&replay, 10, "read them: db.conf, switch").out.contains("identical"));
    desk.says(&format!("report {}", first.display()), 0, "report");
    assert_eq!(fs::read_to_string(first.join("runs.csv")).unwrap().matches(",pass,").count(), 3);
}

#[test]
fn stored_results_execute_nothing_without_the_flag() {
    let desk = Desk::new("execute_nothing").verbatim();
    desk.put("node.sh", "echo >>executed\n");
    desk.put(
        "program.toml",
        "nodes = 1\nseeds = \"0..2\"\n[protocol]\nkind = \"program\"\nproblem = \"echo\"\ncommand = [\"sh\", \"node.sh\"]\n",
    );
    desk.says("program.toml -o sent", 70, "starts");
    desk.says("trace program.toml --save run.trace", 0, "--allow-commands");
    fs::remove_file(desk.path("executed")).unwrap();

    desk.says("report sent/latest", 0, "report");
    desk.says("merge sent -o merged", 70, "report");
    desk.synod(&["compare", "sent/latest", "merged/latest"]);
    desk.synod(&["report", "sent/latest", "--only", "program"]);
    for line in [
        "replay run.trace",
        "replay sent/latest --run 0",
        "trace sent/latest",
        "shrink sent/latest --run 0",
        "sweep --resume sent/latest",
    ] {
        desk.says(line, 2, "command [\"sh\", \"node.sh\"]");
    }
    desk.says("test sent", 4, "no scenario");
    desk.says("sent/latest", 2, "has stored results");
    assert!(!desk.path("executed").exists());

    desk.says("replay run.trace --allow-commands", 70, "starts");
    assert!(desk.path("executed").exists());
}

#[test]
fn a_finding_is_told_when_its_outputs_fail() {
    let desk = desk("outputs_fail");
    let test = ["test", "cluster.toml", KILLS, "--junit", "junit.xml"];
    // No permission would stop root, but a file in the place of each folder does.
    desk.put("results", "mine");
    desk.put("cluster.synod", "mine");
    let said = desk.synod(&test).exits(10);
    assert!(
        said.out.contains("`never` is violated") && said.out.contains("no folder: "),
        "{}",
        said.out
    );
    assert!(desk.text("junit.xml").contains("<failure"));

    desk.says("raft lie=leader seeds=2", 10, "FAIL: safety violated");
    desk.says("voting seeds=2", 74, "PASS");
    desk.says(
        "frontier raft --over protocol.nodes=3 --over crashes=1 --seeds 0..2",
        74,
        "liveness",
    );

    let (reader, closed) = std::io::pipe().unwrap();
    drop(reader);
    let full = fs::File::create("/dev/full").unwrap();
    for (out, err) in [
        (Stdio::from(closed.try_clone().unwrap()), Stdio::from(closed)),
        (full.into(), Stdio::null()),
    ] {
        fs::remove_file(desk.path("junit.xml")).unwrap();
        assert_eq!(desk.command(&test).stdout(out).stderr(err).status().unwrap().code(), Some(10));
        assert!(desk.text("junit.xml").contains("<failure"));
        _ = fs::remove_file(desk.path("cluster.synod"));
    }
}

#[test]
fn two_scenarios_never_share_the_folder_of_a_failure() {
    let desk = desk("two_failures");
    for name in ["orders", "users"] {
        fs::create_dir_all(desk.path(&format!("tests/{name}"))).unwrap();
        let file = format!(
            "folder = \"../..\"\n{KILLS}\n{}",
            CLUSTER.replace("\"db\"", &format!("\"{name}\""))
        );
        desk.put(&format!("tests/{name}/cluster.toml"), file);
    }
    fs::remove_file(desk.path("cluster.toml")).unwrap();
    desk.put("pyproject.toml", "[project]\nname = \"a\"\n[tool.ruff]\n");
    desk.says("test tests", 10, "failure-2");
    desk.put("results/cluster/failure/notes.txt", "mine");

    desk.says("voting seeds=1", 0, "PASS");
    assert_eq!(desk.says("test .", 10, "failure-2").out.matches("FAIL").count(), 2);
    for file in ["failure/orders.log", "failure/notes.txt", "failure-2/users.log"] {
        assert!(desk.path("results/cluster").join(file).exists(), "{file}");
    }

    desk.put("typo.toml", "[[machines]]\nname = \"db\"\n");
    desk.says("test .", 3, "typo.toml");
}

#[test]
fn an_output_replaces_only_its_own_kind_or_an_empty_file() {
    let desk = Desk::new("own_kind");
    for (line, file) in [
        ("trace voting --export ndjson -o", "Cargo.toml"),
        ("trace quorum-store workload.requests=3 --export edn -o", "history.edn"),
        ("test voting/tie --seeds 0..2 --junit", "pom.xml"),
        ("trace voting --page", "index.html"),
        ("trace voting --record", "DESIGN.md"),
        ("trace voting --chart", "logo.svg"),
        ("trace voting --chart", "logo.png"),
        ("trace voting --chart", "paper.pdf"),
        ("shrink voting/two-liars-split --tries 2 -o", "mine.toml"),
        ("trace voting --save", "app.py"),
    ] {
        let line = format!("{line} {file}");
        desk.put(file, "format = 10\nprotocol = \"raft\"\n");
        desk.says(&line, 2, "is not overwritten");
        assert_eq!(desk.text(file), "format = 10\nprotocol = \"raft\"\n");

        desk.put(file, "");
        desk.says(&line, 0, "");
        desk.says(&line, 0, "");
    }

    desk.says("trace voting --seed 1 --save app.py", 2, "or move app.py away");
    desk.says("test voting/tie --seeds 0..2 --junit mine.toml", 2, "is not overwritten");
    edit(&desk, "DESIGN.md", "## Outcome", "## Our outcome");
    desk.says("trace voting --record DESIGN.md", 2, "is not overwritten");
}

#[test]
fn a_quick_second_look_deletes_no_figure() {
    let desk = Desk::new("second_look").verbatim();
    desk.says("voting seeds=4 --no-extra-runs", 0, "report");
    let first = desk.path("results/latest").canonicalize().unwrap();
    for seeds in [2, 8] {
        desk.says(&format!("voting seeds={seeds} --no-extra-runs --no-figures"), 0, "PASS");
        assert!(first.join("report.html").exists());
        assert_eq!(fs::read_to_string(first.join("runs.csv")).unwrap().lines().count(), 5);
    }
}

#[test]
fn a_job_is_checked_before_it_is_saved() {
    let desk = Desk::new("job_checked");
    desk.says("job --deadline 10min --save new/s.toml -- /bin/true", 3, "10min");
    desk.says("job --save s.toml -- ./missing", 3, "cannot run");
    assert_eq!(fs::read_dir(desk.path("")).unwrap().count(), 0);

    let job = "job --result ^nothing --save s.toml -- /bin/echo {{text}}";
    desk.says(job, 10, "prints: {{text}}");
    desk.says(job, 2, "synod test s.toml");
}

#[test]
fn a_program_gets_its_text_as_it_was_written() {
    let desk = Desk::new("as_written");
    let file = "never = [\"^got\"]\nvars.version = 3.10\n[[machine]]\nname = \"db\"\n\
                command = [\"/bin/echo\", \"got {{version}} id={{ index }}\", 1.0, '\\{{end}}']\n";
    desk.put("words.toml", file);
    desk.says("trace words.toml", 0, "got 3.10 id=0 1.0 {{end}}");
    for value in ["3.20", "10min", "1e3", "2024-01-01"] {
        desk.says(&format!("trace words.toml vars.version={value}"), 0, &format!("got {value} id"));
    }
    edit(&desk, "words.toml", "index", "indx");
    desk.says("trace words.toml", 3, "`{{indx}}` has no value");

    desk.put("job.toml", "[job]\ncommand = \"/bin/true\"\n[[script]]\nanswer = 12.50\n");
    desk.says("explain job.toml", 0, "\"12.50\"");
}

#[test]
fn a_data_file_is_read_as_it_was_written() {
    let desk = Desk::new("data_as_written");
    let table = "| question | truth | Ann | Bob |\n|---|---|---|---|\n| 1 | A | A | B |\n";
    desk.put(
        "cell.csv",
        format!(
            "question,truth,small,mid,large\nq0,A,A,A,B\nq1,B,B,B,B\n\"Who?\n\n{table}\",A,A,B,A\n"
        ),
    );
    desk.says("cell.csv seeds=3", 0, "3 recorded agents · no faults · 3 questions");

    desk.put("mixed.csv", b"question,truth,a,b\nK\xc3\xb6ln,A,A,A\nK\xf6ln,A,A,A\n");
    desk.says("mixed.csv", 3, "mixed.csv:3: this line is not UTF-8. Save the file as UTF-8");

    fs::create_dir(desk.path("team")).unwrap();
    desk.put("team/calls.csv", "seconds\n1\n2\n3\n");
    let agent = |name| {
        format!(
            "[[agent]]\nname = \"{name}\"\nthinking = {{ file = \"calls.csv\", column = \"seconds\" }}\n"
        )
    };
    desk.put("team/team.toml", ["a", "b", "c"].map(agent).concat());
    desk.says("voting team=team/team.toml seeds=2", 0, "PASS");
}

#[test]
#[ignore = "long: it writes more than a gigabyte"]
fn a_disk_beyond_its_limit_is_refused() {
    let desk = Desk::new("disk_limit");
    let command = "/bin/dd if=/dev/zero of=big bs=1M count=4000 conv=fsync";
    desk.put(
        "big.toml",
        format!("[[machine]]\nname = \"db\"\ncommand = \"{command}\"\nmay_exit = true\n"),
    );
    desk.says("test big.toml --seeds 0..1", 3, "a simulated disk holds 1 GiB");
}

#[test]
fn an_axis_takes_effect_or_is_refused() {
    let desk = desk("axis-of-vars");
    edit(&desk, "cluster.toml", "\"careless\"", "\"safe\"");
    let safe = desk.text("cluster.toml");
    desk.put("cluster.toml", format!("{safe}[matrix]\n\"vars.mode\" = [\"safe\", \"careless\"]\n"));
    desk.says(&format!("test cluster.toml {KILLS}"), 10, "`never` is violated");
    desk.says(&format!("trace {CASE}"), 0, "`never` is violated");
    desk.says("test cluster.toml --seeds 0..1", 10, "A kept case");

    desk.put("cluster.toml", format!("{safe}[matrix]\n\"var.mode\" = [\"safe\", \"careless\"]\n"));
    desk.says("test cluster.toml", 3, "the axis `var.mode` names no setting");
    desk.says("sweep raft --over netwrk.loss=1%,2%", 3, "`network`");
}
