//! `recovers` holds each node to account, and not only the clients.

use sampling::size;
use synod_test::prelude::*;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{sleep, timeout};

use crate::{fails, unshrunk};

/// Answers each connection with one letter.
async fn answer(letter: u8) -> TaskResult {
    let listener = TcpListener::bind("0.0.0.0:7").await?;
    loop {
        _ = listener.accept().await?.0.write_all(&[letter]).await;
    }
}

async fn ask(node: u64) -> TaskResult {
    let letter = async { TcpStream::connect(format!("n{node}:7")).await?.read_u8().await };
    match timeout(Duration::from_millis(200), letter).await?? {
        b'y' => Ok(()),
        _ => Err("rejected".into()),
    }
}

async fn ask_any(op: Op) -> TaskResult {
    ask(op.below(3)).await
}

async fn fail_over(op: Op) -> TaskResult {
    let first = op.below(3);
    for step in 0..3 {
        if ask((first + step) % 3).await.is_ok() {
            return Ok(());
        }
    }
    Err("nobody serves".into())
}

/// Two good nodes, and a third that does this after a kill.
fn with_third(later: impl AsyncFn() -> TaskResult + Send + Sync + 'static) -> Test {
    let third = async move |_| match std::fs::File::create_new("lock") {
        Ok(_) => answer(b'y').await,
        Err(_) => later().await,
    };
    let test = unshrunk().nodes(2, async |_| answer(b'y').await).nodes(1, third);
    test.faults("kill=n2 at=500ms for=100ms").set("requests=4").recovers().runs(4)
}

#[test]
fn a_node_that_refuses_its_clients_fails() {
    let stuck = || with_third(async || Ok(()));
    let words = ["`recovery` is violated", "n2 answers none of the clients that ask it"];
    fails(stuck().clients(2, ask_any), &[words[0], words[1], "refused"]);
    fails(stuck().clients(2, fail_over), &words);
}

#[test]
fn a_node_that_only_rejects_fails_while_others_serve() {
    let test = with_third(async || answer(b'n').await).clients(2, ask_any);
    fails(test, &["n2 serves none of the clients that ask it: rejected"]);
}

async fn in_order(_: Op) -> TaskResult {
    if ask(2).await.is_ok() { Ok(()) } else { ask(0).await }
}

#[test]
fn a_node_that_only_rejects_fails_also_behind_clients_that_fail_over() {
    let words = ["n2 serves none of the clients that ask it", "went on to another node"];
    let after_a_kill = || with_third(async || answer(b'n').await).clients(2, fail_over);
    fails(after_a_kill(), &words);
    after_a_kill().set("fails_over=false").run();

    let always = || {
        let good = unshrunk().nodes(2, async |_| answer(b'y').await);
        good.nodes(1, async |_| answer(b'n').await).faults("none").recovers().runs(2)
    };
    fails(always().clients(2, fail_over).set("requests=20"), &words);
    fails(always().clients(2, in_order), &words);
    fails(always().clients(2, in_order).set("all_serve=true"), &words);
}

#[test]
fn a_node_that_does_one_step_of_each_operation_serves() {
    let good = || unshrunk().nodes(3, async |_| answer(b'y').await).recovers().runs(2);
    let via_n2 = async |op: Op| {
        ask(2).await?;
        ask(op.below(2)).await
    };
    let majority = async |_| {
        let mut acknowledged = 0;
        for node in 0..3 {
            acknowledged += u32::from(acknowledged < 2 && ask(node).await.is_ok());
        }
        if acknowledged == 2 { Ok(()) } else { Err("no majority".into()) }
    };
    for test in [good().clients(2, via_n2), good().clients(2, majority)] {
        let passed = test.faults("none").set("requests=20").try_run().unwrap();
        assert!(!passed.warnings.concat().contains("serve"), "{:?}", passed.warnings);
    }
}

#[test]
fn a_slow_recovery_passes_also_if_clients_move_on() {
    let slow = async || {
        sleep(Duration::from_secs(3)).await;
        answer(b'y').await
    };
    with_third(slow).clients(2, ask_any).runs(size(1, 20)).run();

    let mut node = 2;
    let sticky = async move |_| ask(node).await.inspect_err(|_| node = 0);
    with_third(slow).clients(1, sticky).runs(size(1, 20)).run();
}

/// Rejects its clients for as long as n0 accepts connections.
async fn stand_by() -> TaskResult {
    let listener = TcpListener::bind("0.0.0.0:7").await?;
    loop {
        let mut client = listener.accept().await?.0;
        let letter = if ask(0).await.is_ok() { b'n' } else { b'y' };
        _ = client.write_all(&[letter]).await;
    }
}

fn with_leader() -> Test {
    let test = unshrunk().nodes(1, async |_| answer(b'y').await).faults("none").recovers();
    test.set("requests=20").runs(1)
}

#[test]
fn standbys_that_can_take_over_pass_with_a_warning() {
    let listen_late = async |_| {
        sleep(Duration::from_millis(100)).await;
        while ask(0).await.is_ok() {
            sleep(Duration::from_millis(100)).await;
        }
        answer(b'y').await
    };
    let rejecting = with_leader().nodes(2, async |_| stand_by().await).clients(2, ask_any);
    let silent = with_leader().nodes(2, listen_late).clients(2, fail_over);
    for test in [rejecting, silent] {
        let warnings = test.try_run().unwrap().warnings;
        assert!(warnings[0].contains("a node did not serve after the last fault"), "{warnings:?}");
    }
}

#[test]
fn a_node_that_serves_not_even_without_the_leader_fails() {
    let rejecting = || with_leader().nodes(2, async |_| answer(b'n').await);
    let silent = || with_leader().nodes(2, async |_| Ok(())).clients(2, fail_over);
    let words = ["none of the clients that ask it", "set all_serve=false"];
    fails(rejecting().clients(2, ask_any), &words);
    fails(silent(), &words);

    rejecting().clients(2, ask_any).set("all_serve=false").run();
    silent().set("all_serve=false").run();
}

#[test]
fn a_permanent_fault_excuses_its_node() {
    for fault in ["crash=n2", "kill=n2", "pause=n2", "partition=n2"] {
        let test = unshrunk().nodes(3, async |_| answer(b'y').await).clients(2, ask_any).recovers();
        let test = test.faults(&format!("{fault} at=200ms")).set("requests=4").runs(1);
        let warnings = test.try_run().unwrap().warnings;
        assert!(warnings.iter().all(|it| it.starts_with("only ")), "{fault}: {warnings:?}");
    }
}

#[test]
fn a_node_that_exits_fails_even_if_nobody_asks_it() {
    let test = with_third(async || std::process::exit(0)).clients(1, async |_| ask(0).await);
    fails(test, &["`recovery` is violated", "n2 does not run", "called `exit(0)`"]);
}

async fn finish() -> TaskResult {
    ask(0).await?;
    std::process::exit(0)
}

#[test]
fn a_job_may_exit() {
    let job = async |_| {
        sleep(Duration::from_millis(700)).await;
        finish().await
    };
    let test = unshrunk().nodes(1, async |_| answer(b'y').await).nodes(1, job).recovers();
    let test = test.clients(1, async |_| ask(0).await).faults("kill=n1 at=500ms for=100ms");
    let passed = test.runs(1).try_run().unwrap();
    assert!(passed.warnings[0].starts_with("n1 called `exit(0)`"), "{:?}", passed.warnings);
}

#[test]
fn a_worker_that_exits_only_after_a_fault_is_no_job() {
    let worker = || with_third(finish).clients(1, async |_| ask(0).await).runs(1);
    fails(worker(), &["n2 does not run", "called `exit(0)`", "set may_exit=[2]"]);
    worker().set("may_exit=[2]").run();
}

/// Of `count` nodes only the first serves after a kill of the others, which then do this.
fn with_one_left(count: usize, later: fn() -> Option<u8>) -> Test {
    let other =
        async move |_| match std::fs::File::create_new("lock").map_or(later(), |_| Some(b'y')) {
            Some(letter) => answer(letter).await,
            None => Ok(()),
        };
    let test = unshrunk().nodes(1, async |_| answer(b'y').await).nodes(count - 1, other);
    let kills = ["kill=n1 at=1ms for=100ms", "kill=n2 at=1ms for=100ms"];
    test.faults(&kills[..count - 1].join(" ")).set("requests=10").recovers().runs(2)
}

#[test]
fn a_member_that_serves_without_faults_is_no_follower() {
    let of_two = || with_one_left(2, || Some(b'n')).clients(2, async |op| ask(op.below(2)).await);
    fails(of_two(), &["n1 serves none of the clients that ask it: rejected", "all_serve=false"]);
    of_two().set("all_serve=false").run();

    fails(with_one_left(3, || Some(b'n')).clients(2, ask_any), &["serves none of the clients"]);
    let either = async |op: Op| {
        let first = op.below(2);
        if ask(first).await.is_ok() { Ok(()) } else { ask(1 - first).await }
    };
    fails(with_one_left(2, || None).clients(2, either), &["n1 answers none of the clients"]);
}

#[test]
fn a_test_can_demand_service_of_a_node_that_never_gave_any() {
    let test =
        unshrunk().nodes(1, async |_| answer(b'y').await).nodes(2, async |_| answer(b'n').await);
    let test = test.clients(2, ask_any).faults("none").recovers().set("all_serve=true requests=20");
    fails(test.runs(1), &["serves none of the clients that ask it: rejected"]);
}

#[test]
fn a_node_that_keeps_restarting_fails() {
    let dial_nobody = async || Ok(TcpStream::connect("n0:8").await.map(drop)?);
    let test = with_third(dial_nobody).clients(1, async |_| ask(0).await);
    fails(test, &["n2 does not stay up: it returned an error", "refused"]);
}
