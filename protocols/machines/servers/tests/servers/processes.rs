//! Nodes with several processes.

use std::time::Duration;

use synod_test::{Line, Program, Test};

use crate::{alone, fails, fresh, output, repeats};

pub(crate) fn shell(script: &str) -> Program {
    Program::new("/bin/sh").args(["-c", script])
}

#[test]
fn a_script_runs_as_on_linux() {
    let script = r#"echo a | tr a b
        (sleep 0.2; echo late) & echo early; wait
        printf '#!/bin/sh -e\necho "$0" "$1"; exit 3' >own; ./own 2>/dev/null || echo $?
        chmod +x own; ./own word; echo $?
        cp /bin/echo copy; ./copy copied
        sleep 9 & kill $!; wait $! 2>/dev/null; echo $?"#;
    let lines = repeats(|| alone(shell(script)).runs(1));
    assert_eq!(lines[..8], ["b", "early", "late", "126", "./own word", "3", "copied", "143"]);
}

#[test]
fn a_story_names_the_process_that_acted() {
    let test = alone(shell("echo text | tee note; sleep 1"))
        .always("silence", |lines: &[Line]| lines.is_empty());
    fails(test, &[" tee note] prints: text"]);
}

#[test]
fn a_fork_bomb_fails_with_the_name_of_its_limit() {
    let bomb = shell("bomb() { bomb | bomb & sleep 9; }; bomb").processes(20);
    fails(alone(bomb), &["more than the 20 processes", "`Program::processes`"]);
}

#[test]
fn a_child_that_crashes_fails_unless_another_process_wants_that() {
    fails(alone(shell("sh -c 'kill -SEGV $$'; sleep 1")), &["has a process that died of SIGSEGV"]);
    assert_eq!(output(alone(shell("sleep 9 & kill -ABRT $!; wait $! 2>&-; echo $?")))[0], "134");
}

#[test]
fn a_server_that_leaves_the_foreground_is_told_so() {
    let test = alone(shell("sleep 99 & sleep 0.1")).clients(1, async |_| Ok(())).recovers();
    fails(test, &["which kills process", "sleep 99", "must stay in the foreground"]);
}

/// It prints what it finds at each boot, and what its handler of SIGTERM does.
fn stopped(handler: &str, faults: &str) -> Vec<String> {
    let script = format!(
        "echo boot $(cat saved /dev/shm/memory 2>&-); echo memory >/dev/shm/memory
         trap '{handler}' TERM; while :; do sleep 50 & wait; done"
    );
    let test = Test::new().program("only", shell(&script)).faults(faults).set("grace=2s");
    let mut lines = output(test.set("linger=4s").runs(1));
    // The run is repeated, so only the lines up to its second boot count.
    lines.truncate(lines.iter().skip(1).position(|it| it.starts_with("boot")).unwrap() + 2);
    lines
}

#[test]
fn a_stop_lets_a_server_end_its_work_within_the_grace_period() {
    let (stop, saves) = ("stop=n0 at=1s for=100ms", "sleep 1; echo saved >saved; exit 0");
    assert_eq!(stopped(saves, stop), ["boot", "boot saved memory"]);
    assert_eq!(
        stopped(&format!("echo slow; sleep 2; {saves}"), stop),
        ["boot", "slow", "boot memory"]
    );
}

#[test]
fn shared_memory_outlasts_a_kill_but_no_power_failure() {
    assert_eq!(stopped("echo asked", "kill=n0 at=1s for=100ms"), ["boot", "boot memory"]);
    assert_eq!(stopped("echo asked", "crash=n0 at=1s for=100ms"), ["boot", "boot"]);
}

#[test]
fn deploy_stops_a_program_unless_the_test_asks_for_a_power_cut() {
    let test = || {
        let server = shell("trap 'echo asked; exit' TERM; echo boot; sleep 50 & wait");
        Test::new().program("only", server).faults("deploy=n0 at=1s down=100ms").runs(1)
    };
    assert_eq!(output(test())[..3], ["boot", "asked", "boot"]);
    assert!(!output(test().set("deploy_stops=false")).contains(&"asked".to_owned()));
}

#[test]
fn only_programs_can_be_stopped() {
    for faults in ["stop", "stop=n0 at=1s"] {
        let test = Test::new().nodes(1, async |_| Ok(())).faults(faults).shrink_for(Duration::ZERO);
        let error = fresh(test).try_run().unwrap_err().to_string();
        assert!(error.contains("only programs get signals"), "{error}");
    }
}

#[test]
#[ignore = "long: needs Python"]
fn the_processes_of_a_node_share_its_memory() {
    let source = "import os, time
os.fork(); os.fork()
kept = [bytearray(b'x' * 2**20) for _ in range(60)]
time.sleep(1); sum(range(10**7))";
    let program = Program::new(crate::languages::python()).args(["-c", source]);
    fails(alone(program.memory(200 << 20)), &["more than the 200 MiB"]);
}
