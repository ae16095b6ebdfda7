//! A program reaches nothing real, and leaves nothing behind.

use std::io::ErrorKind;
use std::net::TcpListener;
use std::os::unix::process::CommandExt as _;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;
use std::{env, fs, thread};

use rustix::process::{Pid, Signal, geteuid, kill_process};
use sampling::{is_whole_range, size};
use synod_test::{Line, Program};

use crate::client::test_of;
use crate::{alone, case, fails, folder, fresh, output, store};

/// Set in a process that runs one test for another.
const INNER: &str = "SERVERS_INNER";

/// A command that runs this test alone. `None` within that.
fn own_process() -> Option<Command> {
    // This path also works for a user who cannot enter the folder of the build.
    let mut command = Command::new("/proc/self/exe");
    command
        .args(["--include-ignored", "--exact", thread::current().name().unwrap()])
        .env(INNER, "1");
    env::var_os(INNER).is_none().then_some(command)
}

/// The living processes that have this mark as an argument.
fn processes(mark: &str) -> Vec<Pid> {
    let mut found = Vec::new();
    for entry in fs::read_dir("/proc").unwrap().flatten() {
        let command = fs::read_to_string(entry.path().join("cmdline")).unwrap_or_default();
        if command.contains(&format!("\0--mark\0{mark}\0")) {
            found.extend(entry.file_name().to_str().and_then(|id| Pid::from_raw(id.parse().ok()?)));
        }
    }
    found
}

fn marked(mark: &str) -> usize {
    processes(mark).len()
}

#[track_caller]
fn wait_until(holds: impl Fn() -> bool) {
    for _ in 0..6_000 {
        if holds() {
            return;
        }
        thread::sleep(Duration::from_millis(10));
    }
    panic!("it never happened");
}

#[test]
fn no_listener_file_or_process_is_reached() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    listener.set_nonblocking(true).unwrap();
    let path = folder().join("written");
    _ = fs::remove_file(&path);
    let mut other = Command::new("cat").stdin(Stdio::piped()).spawn().unwrap();
    let targets = [
        listener.local_addr().unwrap().to_string(),
        path.display().to_string(),
        other.id().to_string(),
    ];

    assert_eq!(
        output(alone(case("reach").args(&targets)))[0],
        "connected false, written true, killed false"
    );
    assert_eq!(listener.accept().unwrap_err().kind(), ErrorKind::WouldBlock);
    assert!(!path.exists() && other.try_wait().unwrap().is_none());

    // On its own, the same program reaches all three.
    Command::new(env!("CARGO_BIN_EXE_cases")).arg("reach").args(&targets).output().unwrap();
    assert!(!other.wait().unwrap().success() && listener.accept().is_ok() && path.exists());
}

#[test]
fn a_daemon_that_forks_twice_reaches_nothing_and_ends_with_its_test() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    listener.set_nonblocking(true).unwrap();
    let (path, mark) = (folder().join("written"), format!("daemon-{}", std::process::id()));
    let daemon = format!(
        "'{}' reach {} '{}' {}; sleep 99",
        env!("CARGO_BIN_EXE_cases"),
        listener.local_addr().unwrap(),
        path.display(),
        std::process::id(),
    );
    let script = format!("(setsid sh -c \"{daemon}; :\" --mark {mark} &) & sleep 99");

    let own = mark.clone();
    let test = alone(crate::processes::shell(&script)).always("panics", move |lines: &[Line]| {
        panic!("{} running: {}", marked(&own), lines[0].text)
    });
    fails(test, &["1 running: connected false, written true, killed false"]);
    assert_eq!(listener.accept().unwrap_err().kind(), ErrorKind::WouldBlock);
    assert_eq!((path.exists(), marked(&mark)), (false, 0));
}

#[test]
fn no_process_outlives_a_panic_or_a_blocked_test() {
    let mark = format!("failing-{}", std::process::id());
    let test = || alone(store().args(["--mark", &mark]));

    let own = mark.clone();
    fails(
        test().always("panics", move |_: &[Line]| panic!("{} running", marked(&own))),
        &["1 running"],
    );
    assert_eq!(marked(&mark), 0);
    if !is_whole_range() {
        return;
    }

    let endless = case("count").args(["--mark", &mark]);
    fails(
        test().program("endless", endless).blocked_after(Duration::from_secs(1)),
        &["n1 is blocked or spins", "a loop that counts its rounds"],
    );
    wait_until(|| marked(&mark) == 0);
}

#[test]
fn no_process_outlives_a_signal_to_its_test() {
    let Some(mut command) = own_process() else {
        let mark = std::process::id().to_string();
        let test = alone(store().args(["--mark", &mark]))
            .program("endless", case("count").args(["--mark", &mark]));
        return fresh(test).run();
    };

    for signal in [Signal::INT, Signal::KILL] {
        let mut test = command.stdout(Stdio::null()).spawn().unwrap();
        let mark = test.id().to_string();
        wait_until(|| marked(&mark) == 2);
        kill_process(Pid::from_child(&test), signal).unwrap();
        assert!(!test.wait().unwrap().success());
        wait_until(|| marked(&mark) == 0);
    }
}

/// The tracer makes a real call for each new thread, and a signal may arrive within that.
#[test]
fn a_real_signal_does_not_fail_a_call() {
    let (mark, is_done) = (format!("signalled-{}", std::process::id()), AtomicBool::new(false));
    let result = thread::scope(|scope| {
        scope.spawn(|| {
            while !is_done.load(Relaxed) {
                for process in processes(&mark) {
                    (0..200).for_each(|_| _ = kill_process(process, Signal::CHILD));
                }
            }
        });
        let result = fresh(alone(case("threads").args(["--mark", &mark]))).runs(1).try_run();
        is_done.store(true, Relaxed);
        result
    });
    result.unwrap();
}

#[test]
fn unix_sockets_and_links_stay_within_the_node() {
    let folder = env::temp_dir().join(format!("synod-isolation-{}", std::process::id()));
    fs::create_dir_all(&folder).unwrap();
    let listener = std::os::unix::net::UnixListener::bind(folder.join("socket")).unwrap();
    listener.set_nonblocking(true).unwrap();

    let lines = output(alone(case("dial").arg(&folder)).runs(1));
    assert_eq!(lines[0], "connected false, bound true, linked true");
    assert_eq!(listener.accept().unwrap_err().kind(), ErrorKind::WouldBlock);
    assert_eq!(fs::read_dir(&folder).unwrap().count(), 1);
    fs::remove_dir_all(folder).unwrap();
}

#[test]
fn memory_threads_and_descriptors_do_not_grow_with_the_runs() {
    if let Some(mut command) = own_process() {
        // Otherwise the heaps of 16 and more threads fill one after the other.
        let result = command.env("MALLOC_ARENA_MAX", "1").output().unwrap();
        return assert!(result.status.success(), "{}", String::from_utf8_lossy(&result.stdout));
    }

    let count = |folder| fs::read_dir(folder).unwrap().count();
    let after = |searches| {
        for _ in 0..searches {
            fresh(test_of(store()))
                .faults(size("crash", "crash kill"))
                .set("requests=2")
                .runs(size(2, 10))
                .run();
        }
        wait_until(|| count("/proc/self/task") <= 2);
        let pages: usize = fs::read_to_string("/proc/self/statm")
            .unwrap()
            .split(' ')
            .nth(1)
            .unwrap()
            .parse()
            .unwrap();
        (pages, count("/proc/self/fd"))
    };
    let ((pages, descriptors), later) = (after(2), after(size(2, 6)));
    assert!(later.0 < pages + 250, "{pages} pages have become {}", later.0);
    assert_eq!(later.1, descriptors);
}

#[test]
fn a_test_that_cannot_trace_fails_with_the_reason() {
    let Some(mut command) = own_process() else { return fresh(alone(store())).run() };
    let result = command.env("SYNOD_REAL_THREADS", "1").output().unwrap();
    assert!(!result.status.success());
    assert!(String::from_utf8_lossy(&result.stdout).contains("SYNOD_REAL_THREADS must not be set"));
}

#[test]
#[ignore = "long: needs a second user"]
fn a_program_runs_without_root() {
    const NOBODY: u32 = 65_534;
    if let Some(mut command) = own_process() {
        if geteuid().is_root() {
            command.uid(NOBODY).gid(NOBODY);
        }
        let result = command.current_dir(env::temp_dir()).output().unwrap();
        let text = String::from_utf8_lossy(&result.stdout);
        return assert!(text.contains("ok. 1 passed"), "{text}");
    }

    assert!(!geteuid().is_root());
    alone(Program::new("/bin/cat").arg("note").file("note", "text"))
        .sometimes("it reads its file", |lines: &[Line]| lines[0].text == "text")
        .run();
}

/// A process can have only one tracer.
#[test]
#[ignore = "long: needs strace"]
fn a_test_without_ptrace_fails_with_the_reason() {
    let mut strace = Command::new("strace");
    strace.args(["-f", "-o", "/dev/null"]).arg(env::current_exe().unwrap());
    let result = strace.arg("entropy_follows_the_seed").output().unwrap();
    assert!(!result.status.success());
    assert!(String::from_utf8_lossy(&result.stdout).contains("does not let this test use ptrace"));
}
