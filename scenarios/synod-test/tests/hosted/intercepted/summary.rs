//! What a test says when it passes.

use sampling::{is_whole_range, size};
use synod_test::prelude::*;
use tokio::net::TcpStream;
use tokio::time::timeout;

use super::sockets::echo;
use crate::{failing, fails, fresh};

async fn dial(_: Op) -> TaskResult {
    timeout(Duration::from_millis(100), TcpStream::connect("n0:7")).await??;
    Ok(())
}

#[test]
fn it_counts_the_operations_of_each_run_once() {
    let client = async |op: Op| match op.id() {
        1 | 2 => Ok(()),
        3 => Err("no".into()),
        _ => std::future::pending().await,
    };
    let passed =
        fresh().nodes(1, echo).clients(1, client).set("requests=5").runs(1).try_run().unwrap();
    assert_eq!([passed.succeeded, passed.failed, passed.hung], [2, 1, 1]);

    let text = passed.to_string();
    assert!(
        text.lines().count() == 2
            && text.contains("2 succeeded, 1 failed, 1 hung")
            && text.ends_with("no calm phase"),
        "{text}"
    );
}

#[test]
fn a_named_fault_without_an_effect_is_no_pass() {
    let test = |faults| fresh().nodes(1, echo).clients(1, dial).without_recovery().faults(faults);
    let idle = test("partition=n0 at=1s for=2s disk-full=n0 at=0s for=1s");
    crate::fails(idle.runs(2), &["`disk-full` never reached the code in 2 runs"]);

    let passed = test("partition=n0 at=1s for=2s").runs(2).try_run().unwrap();
    assert!(
        passed.failed > 0
            && passed.to_string().contains("the code: partition 2; in no run: crash, kill"),
        "{passed}"
    );
}

#[test]
fn a_service_that_never_recovers_is_a_warning_or_a_failure() {
    let server = async |id| {
        if std::fs::File::create_new("lock").is_ok() { echo(id).await } else { Ok(()) }
    };
    let test = || failing().nodes(1, server).clients(1, dial).faults("kill").runs(8);
    let warnings = test().without_recovery().runs(size(2, 8)).try_run().unwrap().warnings;
    assert!(
        warnings[0].contains("c0 still fail: Connection refused")
            && warnings[0].contains(".without_recovery()"),
        "{warnings:?}"
    );

    let story = fails(test(), &["`recovery` is violated", "refused"]);
    if is_whole_range() {
        assert!(story.contains("shrunk to: 1 node; kill"), "{story}");
    }
    fails(fresh().nodes(1, echo).recovers().runs(1), &["`recovery` was never checked"]);
}

#[test]
fn the_last_operation_comes_after_the_last_fault() {
    let client = async |op| {
        record(dial(op).await.is_ok());
        Ok(())
    };
    let test = || {
        fresh()
            .nodes(1, echo)
            .clients(1, client)
            .faults("crash")
            .without_recovery()
            .eventually("serves", |seen: &[bool]| seen.last() != Some(&false))
    };
    assert!(test().runs(size(2, 40)).try_run().unwrap().warnings.is_empty());
    fails(test().set("calm_phase=false").shrink_for(Duration::ZERO), &["`serves` is violated"]);
}
