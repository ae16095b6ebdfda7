//! The checks of what clients have written: by a model, by key, and by reading it back.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Write as _};

use sampling::size;
use synod_test::call_with;
use synod_test::prelude::*;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;

use crate::{fails, unshrunk};

#[derive(Clone, Copy, PartialEq)]
enum Bug {
    None,
    RejectsWrites,
    /// It applies each write, and then reports an error.
    DisownsWrites,
    NoSync,
}

/// A set of numbers in a log. It answers `add NUMBER` and `list`, and ends each answer with a full stop.
async fn store(bug: Bug) -> TaskResult {
    let mut log = File::options().create(true).append(true).open("log")?;
    log.sync_all()?;
    File::open(".")?.sync_all()?;

    let listener = TcpListener::bind("0.0.0.0:7").await?;
    loop {
        let (mut peer, mut line) = (BufReader::new(listener.accept().await?.0), String::new());
        _ = timeout(Duration::from_millis(50), peer.read_line(&mut line)).await;
        let answer = match line.strip_prefix("add ") {
            _ if !line.ends_with('\n') => continue,
            None => fs::read_to_string("log")? + ".",
            Some(_) if bug == Bug::RejectsWrites => "read-only".to_owned(),
            Some(number) => {
                log.write_all(format!("\n{number}").as_bytes())?;
                if bug != Bug::NoSync {
                    log.sync_all()?;
                }
                if bug == Bug::DisownsWrites { "read-only" } else { "." }.to_owned()
            }
        };
        _ = peer.write_all(answer.as_bytes()).await;
    }
}

async fn ask(node: usize, request: String) -> io::Result<BTreeSet<u64>> {
    let exchange = async {
        let (mut stream, mut answer) =
            (TcpStream::connect(format!("n{node}:7")).await?, String::new());
        stream.write_all(format!("{request}\n").as_bytes()).await?;
        stream.read_to_string(&mut answer).await?;
        let lines = answer.strip_suffix('.').ok_or_else(|| io::Error::other(answer.clone()))?;
        Ok(lines.lines().filter_map(|line| line.parse().ok()).collect())
    };
    timeout(Duration::from_millis(300), exchange).await?
}

#[derive(Clone, Debug)]
enum Request {
    Add(u64),
    Has(u64),
}

async fn perform(request: &Request) -> io::Result<bool> {
    match request {
        Request::Add(number) => ask(0, format!("add {number}")).await.map(|_| true),
        Request::Has(number) => Ok(ask(0, "list".to_owned()).await?.contains(number)),
    }
}

/// Each number is a key.
fn by_key(bug: Bug, had_no_effect: fn(&io::Error) -> bool) -> Test {
    let client = async move |op: Op| {
        for request in [Request::Add(op.id()), Request::Has(op.id()), Request::Has(1)] {
            _ = call_with(request.clone(), perform(&request), had_no_effect).await;
        }
        Ok(())
    };
    unshrunk().nodes(1, async move |_| store(bug).await).clients(2, client).linearizable_by_key(
        |(Request::Add(number) | Request::Has(number)): &Request| *number,
        false,
        |is_there, request| {
            *is_there |= matches!(request, Request::Add(_));
            *is_there
        },
    )
}

fn is_refused(error: &io::Error) -> bool {
    error.kind() == ErrorKind::ConnectionRefused
}

#[test]
fn a_model_needs_an_observed_write() {
    for bug in [Bug::RejectsWrites, Bug::DisownsWrites] {
        let test = by_key(bug, is_refused).faults("none").set("requests=3").runs(1);
        fails(test, &["`linearizability` was never checked: no call observed a write"]);
    }
}

#[test]
fn keys_are_checked_one_by_one() {
    let passed = by_key(Bug::None, is_refused).set(size("requests=4", "")).runs(size(2, 40));
    assert_eq!(passed.try_run().unwrap().undecided, 0);
    let test = by_key(Bug::NoSync, is_refused).faults("crash").set(size("requests=6", ""));
    fails(test, &["returned false, which fits no order; the earlier results fit [Add("]);
}

#[test]
fn a_call_without_an_effect_must_not_show() {
    let test = by_key(Bug::DisownsWrites, |_| true).faults("none").set("requests=1").runs(1);
    fails(test, &["returned true, which fits no order", "fails without an effect"]);
}

/// Twelve failed appends to a list, and a read that no order of them explains.
fn with_failed_appends(had_no_effect: bool) -> Test {
    let client = async move |_| {
        for number in 1..=12_u64 {
            let fails = async { Err::<Vec<u64>, _>(()) };
            _ = call_with(Some(number), fails, |()| had_no_effect).await;
        }
        _ = call(None::<u64>, async { Ok::<Vec<u64>, ()>(vec![0]) }).await;
        Ok(())
    };
    let model = |list: &mut Vec<u64>, added: &Option<u64>| {
        list.extend(added);
        list.clone()
    };
    let test = unshrunk().nodes(1, async |_| Ok(())).clients(1, client);
    test.linearizable(Vec::new(), model).faults("none").set("requests=1").runs(1)
}

#[test]
fn calls_without_an_effect_leave_the_search() {
    fails(with_failed_appends(true), &["None returned [0], which fits no order"]);
}

#[test]
#[ignore = "long: a search up to its budget"]
fn open_calls_leave_a_history_undecided() {
    fails(with_failed_appends(false), &["1 of 1 runs were undecided", "`call_with`"]);
}

/// The client writes to both nodes itself.
fn read_back(bugs: [Bug; 2]) -> Test {
    let client = async |op: Op| {
        for node in 0..2 {
            ask(node, format!("add {}", op.id())).await?;
        }
        record(op.id());
        Ok(())
    };
    let read = async |node, _| Ok(Vec::from_iter(ask(node, "list".to_owned()).await?));
    let test = unshrunk().nodes(2, async move |id| store(bugs[id]).await).clients(1, client);
    test.no_lost_writes(read).set(size("requests=6", ""))
}

#[test]
fn writes_are_read_back_from_each_node() {
    let warnings = read_back([Bug::None; 2]).runs(size(2, 40)).try_run().unwrap().warnings;
    assert!(warnings.is_empty(), "{warnings:?}");
    fails(
        read_back([Bug::None, Bug::NoSync]).faults("crash"),
        &["`no lost writes` is violated", "n1 lacks", "of the acknowledged writes"],
    );
}

#[test]
fn reading_back_needs_a_write_and_a_calm_phase() {
    let test = |bug| read_back([bug; 2]).faults("none").runs(1);
    fails(test(Bug::RejectsWrites), &["no operation has ever succeeded", "read-only"]);
    fails(test(Bug::None).set("calm_phase=false"), &["`no lost writes` was never checked"]);
}

#[test]
fn reading_back_passes_each_write_once() {
    use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
    static PASSED: AtomicUsize = AtomicUsize::new(0);
    const WRITES: usize = 2_000;

    let client = async |op: Op| {
        if op.id() == 1 {
            (0..WRITES).for_each(record);
        }
        Ok(())
    };
    let read = async |_, writes: Vec<usize>| {
        PASSED.fetch_add(writes.len(), Relaxed);
        Ok(writes)
    };
    let test = unshrunk().nodes(1, async |_| Ok(())).clients(1, client).no_lost_writes(read);
    test.faults("none").runs(1).run();
    // The run is repeated twice.
    assert_eq!(PASSED.load(Relaxed), 3 * WRITES);
}
