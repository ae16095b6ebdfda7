//! Processes that are killed or end themselves, on machines that live on.

use std::io::ErrorKind;

use sampling::{sample, size};
use synod_test::prelude::*;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};

use super::sockets::echo;
use crate::{fails, fresh, unshrunk};

const SECOND: Duration = Duration::from_secs(1);

#[test]
fn a_kill_closes_sockets_and_refuses_until_the_restart() {
    let caller = async |_| {
        record(TcpStream::connect("n0:7").await?.read_u8().await.err().map(|it| it.kind()));
        for _ in 0..2 {
            record(TcpStream::connect("n0:7").await.err().map(|it| it.kind()));
            sleep(SECOND * 2).await;
        }
        Ok(())
    };
    let is_right = |seen: &[Option<ErrorKind>]| {
        seen == [Some(ErrorKind::UnexpectedEof), Some(ErrorKind::ConnectionRefused), None]
    };
    for faults in sample(1, ["kill=n0 at=1s for=1s", "kill=n0 at=1s restart=n0 at=2s"]) {
        fresh()
            .nodes(1, echo)
            .nodes(1, caller)
            .faults(faults)
            .eventually("in order", is_right)
            .runs(2)
            .run();
    }
}

#[test]
fn a_kill_can_come_between_two_calls_and_stays_a_kill_when_it_is_shrunk() {
    let node = async |_| {
        record(std::fs::read("file").is_ok_and(|bytes| bytes.is_empty()));
        Ok(std::fs::write("file", "text")?)
    };
    let test = fresh()
        .nodes(1, node)
        .faults("kill")
        .always("whole", |seen: &[bool]| !seen.contains(&true));
    fails(test, &["1 node; kill n0 at", "starts again", "reads from /file \"\""]);
}

type End = fn() -> TaskResult;

/// Each with its words in a failure, and whether a lost connection excuses it.
const ENDS: [(End, &str, bool); 4] = [
    (|| Err("no way".into()), "returned an error", true),
    (|| std::process::exit(3), "called `exit(3)`", true),
    (|| panic!("no way"), "panicked", false),
    (|| std::process::abort(), "called `abort`", false),
];

fn restarts(test: Test) -> u64 {
    test.eventually("two starts", |seen: &[()]| seen.len() == 2).runs(2).try_run().unwrap().restarts
}

#[test]
fn an_error_of_the_disk_excuses_any_end() {
    for (end, ..) in ENDS {
        let node = async move |_| {
            record(());
            sleep(SECOND).await;
            std::fs::write("file", "text").or_else(|_| end())
        };
        assert_eq!(restarts(fresh().nodes(1, node).faults("disk-full=n0 at=500ms for=1s")), 2);
    }
}

#[test]
fn a_reset_excuses_no_panic() {
    for (end, words, is_excused) in ENDS {
        let caller = async move |_| {
            record(());
            let error = TcpStream::connect("n0:7").await?.read_u8().await.unwrap_err();
            assert_eq!(error.kind(), ErrorKind::ConnectionReset);
            end()
        };
        let test = unshrunk().nodes(1, echo).nodes(1, caller).faults("reset=n0 at=1s");
        if is_excused {
            assert_eq!(restarts(test), 2);
        } else {
            fails(test, &[words, "cannot read from n0: connection reset"]);
        }
    }
}

#[test]
fn an_error_excuses_only_the_process_that_got_it() {
    for (end, words, _) in sample(2, ENDS) {
        let node = async move |_| {
            sleep(SECOND).await;
            std::fs::write("file", "text")?;
            end()
        };
        fails(
            unshrunk().nodes(1, node).faults("disk-full=n0 at=500ms for=1s"),
            &["ENOSPC", &format!("fails: n0 {words}")],
        );
    }
}

#[test]
fn a_worker_may_exit_when_its_peer_is_silent() {
    let worker = async |_| loop {
        sleep(SECOND / 5).await;
        if !matches!(timeout(SECOND / 5, TcpStream::connect("n0:7")).await, Ok(Ok(_))) {
            std::process::exit(1);
        }
    };
    assert!(
        fresh()
            .nodes(1, echo)
            .nodes(1, worker)
            .faults("partition")
            .runs(size(4, 8))
            .try_run()
            .unwrap()
            .restarts
            > 0
    );
    fails(unshrunk().nodes(1, worker), &["n0 called `exit(1)`"]);
}

#[test]
fn a_stream_that_needs_no_answer_excuses_nothing() {
    let sink = async |_| {
        let mut stream = tokio::net::TcpListener::bind("0.0.0.0:7").await?.accept().await?.0;
        Ok(stream.read_to_end(&mut Vec::new()).await.map(drop)?)
    };
    let sender = async |_| {
        let mut stream = TcpStream::connect("n0:7").await?;
        for _ in 0..10 {
            stream.write_u8(1).await?;
            sleep(SECOND / 10).await;
        }
        Err("a bug".into())
    };
    fails(
        unshrunk().nodes(1, sink).nodes(1, sender).faults("pause=n0 at=100ms for=1ms"),
        &["a bug"],
    );
}

#[test]
fn the_monotonic_clock_outlives_a_kill() {
    let node = async |_| {
        record(std::time::Instant::now());
        Ok(())
    };
    let is_right = |seen: &[std::time::Instant]| matches!(seen, [first, second] if *second - *first == SECOND * 2);
    fresh()
        .nodes(1, node)
        .faults("kill=n0 at=1s for=1s")
        .eventually("later", is_right)
        .runs(1)
        .run();
}
