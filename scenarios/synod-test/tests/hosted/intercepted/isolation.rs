//! What separates a run from the real machine, from other tests and from earlier runs.

use std::collections::HashSet;
use std::io::Write as _;
use std::net::{TcpListener, TcpStream, UdpSocket};
use std::process::Command;
use std::sync::{Arc, LazyLock, Mutex, mpsc};
use std::time::{Instant, SystemTime};
use std::{env, thread};

use sampling::{sample, size};
use synod_test::prelude::*;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::completes;
use crate::{failing, fails, folder, fresh};

/// Runs this test alone in a new process, with a variable. Returns whether it passed and what it printed, or `None` in
/// that process.
fn in_child(variable: &str) -> Option<(bool, String)> {
    if env::var_os("IS_CHILD").is_some() {
        return None;
    }
    let mut command = Command::new(env::current_exe().unwrap());
    command
        .args(["--exact", "--nocapture", thread::current().name().unwrap()])
        .env("IS_CHILD", "1")
        .env(variable, "1");
    let output = command.output().unwrap();
    Some((
        output.status.success(),
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap(),
    ))
}

#[test]
fn no_real_connection_is_made_and_no_real_file_appears() {
    let (listener, socket) =
        (TcpListener::bind("127.0.0.1:0").unwrap(), UdpSocket::bind("127.0.0.1:0").unwrap());
    let [tcp, udp] = [listener.local_addr(), socket.local_addr()].map(Result::unwrap);
    let data = folder().join("data");
    completes(fresh(), async move || {
        TcpStream::connect(tcp).unwrap_err();
        tokio::net::TcpStream::connect(tcp).await.unwrap_err();
        UdpSocket::bind("0.0.0.0:0")?.send_to(b"x", udp)?;
        std::fs::create_dir_all(&data)?;
        tokio::fs::write(data.join("file"), "x").await?;
        Ok(())
    });

    listener.set_nonblocking(true).unwrap();
    socket.set_nonblocking(true).unwrap();
    assert!(listener.accept().is_err() && socket.recv(&mut [0]).is_err());
    assert!(!folder().join("data").exists());
}

#[test]
#[cfg(target_arch = "x86_64")]
fn calls_that_bypass_libc_are_simulated_too() {
    let path = folder().with_extension("inline");
    let own = path.clone();
    completes(fresh(), async move || {
        std::fs::create_dir_all(own.parent().unwrap())?;
        rustix::fs::mkdir(&own, rustix::fs::Mode::RWXU)?;
        assert_eq!(rustix::fs::mkdir(&own, rustix::fs::Mode::RWXU), Err(rustix::io::Errno::EXIST));
        rustix::fs::fsync(std::fs::File::open(&own)?)?;
        Ok(())
    });
    assert!(!path.exists());
}

fn join_multicast() -> std::io::Result<()> {
    let socket = std::net::UdpSocket::bind("0.0.0.0:0")?;
    socket.join_multicast_v4(&[224, 0, 0, 251].into(), &[0, 0, 0, 0].into())
}

#[test]
fn a_declined_call_returns_an_error() {
    let node = async |_| {
        record(join_multicast().unwrap_err().raw_os_error());
        Ok(socket2::SockRef::from(&TcpListener::bind("0.0.0.0:0")?).set_tcp_cork(true)?)
    };
    let is_missing =
        |errors: &[Option<i32>]| errors == [Some(rustix::io::Errno::NOPROTOOPT.raw_os_error())];
    let test =
        || failing().faults("none").runs(1).nodes(1, node).always("it is missing", is_missing);
    fails(
        test(),
        &[
            "add .decline(\"setsockopt\") to the test, and this use of the call fails with ENOPROTOOPT",
        ],
    );

    let warnings = test().decline("setsockopt").try_run().unwrap().warnings;
    assert!(
        warnings[0].ends_with("n0 called `setsockopt`, but multicast is not simulated"),
        "{warnings:?}"
    );
}

#[test]
fn a_refused_call_fails_the_test_even_if_its_error_is_ignored() {
    fn refused(name: &str, call: impl Fn() + Send + Sync + 'static) {
        let node = async move |_| {
            call();
            Ok(())
        };
        fails(
            failing().faults("none").nodes(1, node),
            &[&format!("n0 called `{name}"), "The caller is hosted::"],
        );
    }
    // These addresses are reserved for documentation.
    refused("connect`, but 192.0.2.1:80", || _ = TcpStream::connect("192.0.2.1:80"));
    refused("getaddrinfo`, but \"db.invalid\"", || _ = TcpStream::connect("db.invalid:80"));
    refused("posix_spawn", || _ = Command::new("true").status());
    refused("socket", || _ = std::os::unix::net::UnixDatagram::unbound());
    refused("setsockopt`, but multicast", || _ = join_multicast());

    let path = folder().with_extension("opened");
    let file = std::fs::File::create(&path).unwrap();
    refused("write", move || _ = (&file).write_all(b"x"));
    assert_eq!(std::fs::read(path).unwrap(), b"");
}

#[test]
fn the_test_program_outlives_the_exits_of_its_nodes() {
    match in_child("IS_CHILD") {
        Some((has_passed, text)) => assert!(
            has_passed && text.contains("n0 called `exit(0)`") && text.contains("1 passed"),
            "{text}"
        ),
        None => fresh().nodes(2, async |_| std::process::exit(0)).runs(4).run(),
    }
}

#[test]
fn a_fatal_signal_names_its_node_and_seed() {
    fn depth(left: u64) -> u64 {
        if left == 0 { 0 } else { std::hint::black_box(depth(left - 1)) + 1 }
    }
    match in_child("SYNOD_SEED") {
        Some((has_passed, text)) => assert!(
            !has_passed
                && text.contains("SIGSEGV")
                && text.contains("in n1, in the run with seed 1"),
            "{text}"
        ),
        None => fresh()
            .nodes(2, async |id| {
                record(depth(id as u64 * u64::MAX));
                Ok(())
            })
            .run(),
    }
}

#[test]
fn a_panic_at_the_second_boot_is_shown_with_its_line() {
    for nodes in sample(1, [1, 2]) {
        let config = std::sync::OnceLock::new();
        let node = async move |_| {
            config.set(()).expect("set once");
            Ok(())
        };
        let text = fails(failing().nodes(nodes, node), &["isolation.rs:", "set once"]);
        assert!(!text.contains("nondeterminism"));
    }
}

/// One of the processes switches threads through the real kernel.
#[test]
fn two_processes_have_the_same_trace() {
    let traces = ["IS_CHILD", "SYNOD_REAL_THREADS", "SYNOD_SEED"].map(|variable| {
        let (has_passed, text) = in_child(variable)?;
        assert!(has_passed, "{text}");
        Some(Vec::from_iter(
            text.lines().filter(|line| line.starts_with("trace")).map(str::to_owned),
        ))
    });
    if let [Some(one), Some(same), Some(other)] = traces {
        return assert!(one.len() > 100 && one == same && one != other);
    }

    let client = async |op: Op| {
        let mut stream = tokio::net::TcpStream::connect("n0:7").await?;
        stream.write_u64(op.id()).await?;
        let echo = stream.read_u64().await?;
        for number in 0..2 {
            let seen = (
                echo,
                number,
                Instant::now(),
                SystemTime::now(),
                std::process::id(),
                format!("{stream:?}"),
            );
            thread::spawn(move || record(format!("{seen:?} {:?}", HashSet::from([1, 2, 3, 4]))));
        }
        Ok(())
    };
    let print = |seen: &[String]| writeln!(std::io::stdout(), "\ntrace {:?}", seen.last()).is_ok();
    fresh()
        .nodes(1, super::sockets::echo)
        .clients(2, client)
        .always("printed", print)
        .runs(size(1, 8))
        .run();
}

#[test]
fn threads_and_memory_do_not_grow_with_the_runs() {
    if let Some((has_passed, text)) = in_child("IS_CHILD") {
        return assert!(has_passed && !text.contains("did not end"), "{text}");
    }
    let node = async |_| {
        let (ballast, (_sender, receiver)) = (Arc::new(vec![1_u8; 1 << 20]), mpsc::channel::<()>());
        std::fs::write("file", &ballast[..1 << 12])?;
        let listener = TcpListener::bind("0.0.0.0:80")?;
        let [of_sleeper, of_reader] = [Arc::clone(&ballast), ballast];
        thread::spawn(move || {
            while !of_sleeper.is_empty() {
                thread::sleep(Duration::from_secs(1));
            }
        });
        thread::spawn(move || (receiver.recv(), of_reader));
        tokio::task::spawn_blocking(move || listener.accept()).await??;
        Ok(())
    };
    let [few, many] = [10, size(40, 100)].map(|runs| {
        fresh().nodes(2, node).faults("crash").runs(runs).run();
        ["Threads:", "RssAnon:"].map(status)
    });
    assert!(many[0] < few[0] + 20 && many[1] < few[1] + 50_000, "{few:?}, then {many:?}");
}

fn status(name: &str) -> u64 {
    let text = std::fs::read_to_string("/proc/self/status").unwrap();
    text.split_once(name).unwrap().1.split_whitespace().next().unwrap().parse().unwrap()
}

#[test]
fn a_thread_that_never_ends_is_stopped_and_reported() {
    if let Some((has_passed, text)) = in_child("IS_CHILD") {
        return assert!(has_passed && text.contains("threads did not end"), "{text}");
    }
    let node = async |_| {
        thread::spawn(|| {
            loop {
                thread::park();
            }
        });
        Ok(())
    };
    fresh().nodes(2, node).faults("crash").run();
    assert!(status("Threads:") < 20);
}

#[test]
fn a_thread_that_a_static_keeps_is_named_as_the_cause() {
    static POOL: LazyLock<mpsc::Sender<()>> = LazyLock::new(|| {
        let (sender, jobs) = mpsc::channel();
        thread::spawn(move || jobs.iter().count());
        sender
    });
    fails(fresh().nodes(1, async |_| Ok(POOL.send(())?)), &["A static keeps it"]);
}

#[test]
fn a_lock_that_another_test_holds_takes_no_virtual_time() {
    static GLOBAL: Mutex<()> = Mutex::new(());
    let shared = Arc::new(Mutex::new(()));
    let weak = Arc::downgrade(&shared);
    let (asks, asked) = mpsc::channel::<(bool, mpsc::Sender<()>)>();
    thread::spawn(move || {
        for (is_static, taken) in asked {
            let shared = weak.upgrade().unwrap();
            let _guard = if is_static { GLOBAL.lock() } else { shared.lock() };
            taken.send(()).unwrap();
            thread::sleep(Duration::from_millis(20));
        }
    });
    completes(fresh(), async move || {
        let start = Instant::now();
        for (is_static, lock) in [(true, &GLOBAL), (false, &*shared)] {
            let (taken, is_taken) = mpsc::channel();
            asks.send((is_static, taken))?;
            is_taken.recv()?;
            drop(lock.lock());
        }
        assert!(start.elapsed().is_zero());
        Ok(())
    });
}

#[test]
fn nodes_that_share_a_channel_run_and_are_told() {
    let signal = tokio::sync::Notify::new();
    let node = async move |id| {
        if id == 0 {
            signal.notified().await;
            return Err("woken".into());
        }
        signal.notify_waiters();
        Ok(())
    };
    fails(failing().faults("none").nodes(2, node), &["woken", "n1 and n0 share memory"]);
}

#[test]
fn a_waker_of_an_earlier_run_closes_nothing_of_this_one() {
    let (sender, receiver) = tokio::sync::mpsc::unbounded_channel::<()>();
    let channel = tokio::sync::Mutex::new((sender, receiver));
    completes(fresh(), async move || {
        _ = tokio::time::timeout(Duration::from_millis(1), channel.lock().await.1.recv()).await;
        tokio::net::TcpListener::bind("0.0.0.0:80").await?;
        Ok(())
    });
}
