//! The same server in Go, Python, JavaScript and Java, and the runtime of Go.

use std::fs;
use std::process::Command;
use std::time::Duration;

use synod_test::Program;

use crate::client::test_of;
use crate::{alone, fails, folder, output, repeats};

const TUTORIAL: &str = include_str!("../../../../../docs/any-server.md");
const STORE: &str = include_str!("../../languages/store.go");

fn run(command: &mut Command) -> String {
    let result = command.output().unwrap_or_else(|error| panic!("{command:?}: {error}"));
    assert!(result.status.success(), "{}", String::from_utf8_lossy(&result.stderr));
    String::from_utf8(result.stdout).unwrap().trim().to_owned()
}

fn go(source: &str) -> Program {
    fs::write(folder().join("main.go"), source).unwrap();
    run(Command::new("go").args(["build", "main.go"]).current_dir(folder()));
    Program::new(folder().join("main"))
}

/// The one in the PATH may be a wrapper.
fn python() -> String {
    run(Command::new("python3").args(["-c", "import sys; print(sys.executable)"]))
}

fn is_judged_rightly(server: &Program) {
    let buggy = test_of(server.clone().env("BUG", "1")).shrink_for(Duration::ZERO);
    fails(buggy, &["`linearizability` is violated", "has lost"]);
    // A search repeats its first runs, and these servers print addresses and random numbers.
    assert!(output(test_of(server.clone()).runs(16)).len() > 100);
}

#[test]
fn the_tutorial_has_this_server_and_this_client() {
    let client = include_str!("client.rs").split_once("\n\n").unwrap().1.replace("pub(crate) ", "");
    assert!(TUTORIAL.contains(STORE) && TUTORIAL.contains(&client));
}

#[test]
#[ignore = "long: needs Go"]
fn the_server_of_the_tutorial_fails_until_it_is_fixed() {
    let story = fails(test_of(go(STORE)).shrink_for(Duration::MAX), &[]);
    let excerpt = TUTORIAL.split("```").find_map(|block| block.strip_prefix("text\n")).unwrap();
    let mut rest = story.as_str();
    for part in excerpt.split(['…', '\n']).map(str::trim) {
        rest = rest.split_once(part).unwrap_or_else(|| panic!("no `{part}`")).1;
    }

    let rename = r#"check(os.Rename("value.new", "value"))"#;
    let fixed = go(&STORE.replace(rename, &format!("{rename}\nsyncPath(\".\")")));
    assert_eq!(test_of(fixed).keep_in(folder().join("kept")).try_run().unwrap().replayed, 1);
}

#[test]
#[ignore = "long: needs Go"]
fn go_repeats_with_signals_spinning_and_mapped_files() {
    let program = go(include_str!("../../languages/runtime.go"));
    for run in repeats(|| alone(program.clone()).runs(40)).chunks(4) {
        assert_eq!([&run[0], &run[2]], ["user defined signal 1", "before after"]);
        assert!(run[1].contains("nil pointer") && run[3].ends_with("done"), "{run:?}");
    }
    fails(
        alone(program.arg("writable")),
        &["called `mmap`", "/mapped cannot be mapped for writing"],
    );
}

#[test]
#[ignore = "long: needs Python"]
fn a_server_in_python_is_judged_rightly() {
    is_judged_rightly(&Program::new(python()).arg("languages/store.py"));
}

#[test]
#[ignore = "long: needs Python"]
fn signals_and_descriptors_behave_as_on_linux() {
    let real = run(Command::new(python()).arg("languages/linux.py"));
    let simulated = output(alone(Program::new(python()).arg("languages/linux.py")).runs(1));
    assert_eq!(simulated[..real.lines().count()].join("\n"), real);
}

#[test]
#[ignore = "long: needs Node.js"]
fn a_server_in_javascript_is_judged_rightly() {
    is_judged_rightly(&Program::new("node").arg("languages/store.js"));
}

#[test]
#[ignore = "long: needs Java"]
fn a_server_in_java_is_judged_rightly() {
    run(Command::new("javac")
        .args(["-Xlint:all", "-Werror", "languages/Store.java", "-d"])
        .arg(folder()));
    is_judged_rightly(
        &Program::new("java").args(["-XX:-UsePerfData", "-cp"]).arg(folder()).arg("Store"),
    );
}

#[test]
#[ignore = "long: needs a C compiler"]
fn looking_for_a_loop_leaves_no_trap_behind() {
    let program = folder().join("flags");
    run(Command::new("cc")
        .args(["-Wall", "-Wextra", "-Werror", "languages/flags.c", "-o"])
        .arg(&program));
    assert_eq!(output(alone(Program::new(program)))[0], "done");
}
