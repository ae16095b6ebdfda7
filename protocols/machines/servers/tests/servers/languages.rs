//! The same server in Go, Python, JavaScript and Java, and the runtime of Go.

use std::fs;
use std::io::Read as _;
use std::net::TcpStream;
use std::process::Command;
use std::time::Duration;

use synod_test::{Program, Test};

use crate::client::test_of;
use crate::{alone, fails, folder, fresh, output, repeats};

const MANUAL: &str = include_str!("../../../../../docs/reference/synod-test.md");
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
pub(crate) fn python() -> String {
    run(Command::new("python3").args(["-c", "import sys; print(sys.executable)"]))
}

fn is_judged_rightly(server: &Program) {
    let buggy = test_of(server.clone().env("BUG", "1")).shrink_for(Duration::ZERO);
    fails(buggy, &["`linearizability` is violated", "has lost"]);
    // A search repeats its first runs, and these servers print addresses and random numbers.
    assert!(output(test_of(server.clone()).runs(16)).len() > 100);
}

#[test]
fn the_manual_has_this_client_and_this_profile() {
    let client = include_str!("client.rs").split_once("\n\n").unwrap().1.replace("pub(crate) ", "");
    assert!(MANUAL.contains(&client));

    let manifest = include_str!("../../../../../Cargo.toml");
    let (_, rest) = manifest.split_once("[profile.tutorial.package]\n").unwrap();
    assert!(
        MANUAL.contains(rest.split("\n\n").next().unwrap()),
        "the benchmark has another profile"
    );
}

#[test]
#[ignore = "long: needs Go"]
fn the_server_of_the_tutorial_fails_until_it_is_fixed() {
    let words = ["`linearizability` is violated", "the directory was not synced since"];
    fails(test_of(go(STORE)).shrink_for(Duration::MAX), &words);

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
}

#[test]
#[ignore = "long: needs Python"]
fn a_server_in_python_is_judged_rightly() {
    is_judged_rightly(&Program::new(python()).arg("languages/store.py"));
}

#[test]
#[ignore = "long: needs Python"]
fn signals_and_descriptors_behave_as_on_linux() {
    prints_as_on_linux("languages/linux.py");
}

#[test]
#[ignore = "long: needs Python"]
fn processes_act_as_on_linux() {
    prints_as_on_linux("languages/processes.py");
}

#[test]
#[ignore = "needs python3"]
fn calls_at_the_edges_of_their_contracts_act_as_on_linux() {
    prints_as_on_linux("languages/edges.py");
}

/// Only a node is sure to have an address beside loopback.
#[test]
#[ignore = "needs python3"]
fn a_listener_is_its_address_and_its_port() {
    let script = "
import socket
hosts = ['127.0.0.1', socket.gethostbyname(socket.gethostname())]
first = socket.create_server((hosts[1], 9000))
print(socket.socket().connect_ex((hosts[0], 9000)), end=' ')
for host, listener in zip(hosts, [socket.create_server((hosts[0], 9000)), first]):
    client = socket.create_connection((host, 9000))
    print(listener.accept()[1] == client.getsockname(), end=' ')
print('done')";
    let lines = output(alone(Program::new(python()).arg("-c").arg(script)).runs(1));
    assert_eq!(lines[0], "111 True True done");
}

#[track_caller]
fn prints_as_on_linux(probe: &str) {
    let real = run(Command::new(python()).arg(probe));
    let simulated = output(alone(Program::new(python()).arg(probe)).runs(1));
    for (node, linux) in simulated.iter().zip(real.lines()) {
        assert_eq!(node, linux.trim_end());
    }
    assert_eq!(simulated.len(), 3 * real.lines().count());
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
    is_judged_rightly(&Program::new("java").arg("-cp").arg(folder()).arg("Store"));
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

fn script(source: &str) -> Program {
    Program::new(python()).args(["-c", source])
}

/// The registers and the stack of this loop recur, since its counter is on the heap.
#[test]
#[ignore = "long: needs Python"]
fn a_loop_of_an_interpreter_is_not_taken_for_spinning() {
    let source = "import itertools, threading, time
threading.Thread(target=time.sleep, args=[9], daemon=True).start()
start = time.monotonic()
for _ in itertools.repeat(None, 3_000_000): pass
print(time.monotonic() - start)";
    assert_eq!(output(alone(script(source)).runs(1))[0], "0.0");
}

#[test]
#[ignore = "long: needs Python"]
fn users_change_and_huge_pages_are_missing() {
    let source = "import mmap, os
os.setgid(7)
os.seteuid(5)
open('own', 'w').close()
os.seteuid(0)
os.setuid(6)
print(os.getresuid(), os.stat('own')[4:6])
for action in [lambda: os.setuid(0), lambda: mmap.mmap(-1, 2 << 20, mmap.MAP_PRIVATE | 0x40000)]:
    try: action()
    except OSError as error: print(error.strerror)";
    assert_eq!(
        output(alone(script(source)).runs(1))[..3],
        ["(6, 6, 6) (5, 7)", "Operation not permitted", "Cannot allocate memory"]
    );
}

/// A server that ends at a reset connection, which any peer can cause.
fn with_resets(server: Program) -> Test {
    let client = async |_| {
        let mut stream = TcpStream::connect("n0:7000")?;
        stream.set_read_timeout(Some(Duration::from_millis(200)))?;
        _ = stream.read(&mut [0]);
        Ok(())
    };
    let test = Test::new().program("fragile", server).clients(1, client).shrink_for(Duration::ZERO);
    test.faults("reset=n0 at=1s for=1s").set("rate=20/s").runs(2)
}

#[test]
#[ignore = "long: needs Python"]
fn an_uncaught_exception_of_python_is_a_panic() {
    let serve = "import logging, socket, sys
def serve():
    listener = socket.create_server(('', 7000))
    while True: listener.accept()[0].recv(1)
";
    let words = ["n0 panicked and exited with status 1", "ConnectionResetError"];
    fails(with_resets(script(&format!("{serve}serve()"))), &words);

    let careful = format!(
        "{serve}try: serve()\nexcept OSError: sys.exit(logging.exception('giving up') or 1)"
    );
    assert!(fresh(with_resets(script(&careful))).try_run().unwrap().restarts > 0);
}

#[test]
#[ignore = "long: needs Node.js"]
fn an_uncaught_error_of_javascript_is_a_panic() {
    let source = "require('net').createServer(peer => peer.resume()).listen(7000)";
    let words = ["n0 panicked and exited with status 1", "Error: read ECONNRESET"];
    fails(with_resets(Program::new("node").args(["-e", source])), &words);
}

#[test]
#[ignore = "long: needs Java"]
fn java_sends_a_file_and_an_uncaught_exception_is_a_panic() {
    run(Command::new("javac")
        .args(["-Xlint:all", "-Werror", "languages/Fragile.java", "-d"])
        .arg(folder()));
    let server = Program::new("java").arg("-cp").arg(folder()).arg("Fragile").file("page", "text");
    let words =
        ["n0 panicked and exited with status 1", "Connection reset", "prints: sent 4 bytes"];
    fails(with_resets(server), &words);
}
