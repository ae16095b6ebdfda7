//! Stock etcd, as the system's packages have it.

use std::time::Duration;

use servers::etcd::{Client, member};
use synod_test::{Test, call};

use crate::{fails, fresh};

#[derive(Clone, Debug)]
enum Request {
    Put(u64),
    Get,
}

fn cluster(flags: &[&str], has_serializable_reads: bool) -> Test {
    Test::new()
        .programs(3, |index| member(index).args(flags))
        .timescale(Duration::from_secs(2))
        // A power failure while a member creates its database leaves a file that it cannot open.
        .start_up(Duration::from_secs(4))
        .shrink_for(Duration::ZERO)
        .clients(3, async move |op| {
            let client = Client { member: op.below(3), timeout: Duration::from_secs(1) };
            match op.pick([Request::Put(op.id()), Request::Get]) {
                put @ Request::Put(value) => call(put, client.put(value)).await?,
                Request::Get => call(Request::Get, client.get(has_serializable_reads)).await?,
            };
            Ok(())
        })
        .linearizable(0, |value: &mut u64, request: &Request| {
            if let Request::Put(new) = request {
                *value = *new;
            }
            *value
        })
        .recovers()
}

#[test]
#[ignore = "long: needs etcd"]
fn stock_etcd_is_linearizable_under_faults() {
    let test = fresh(cluster(&[], false)).faults("partition kill crash").runs(30);
    // A member creates its log before it has saved its peers there. After a fault between the two, it has none.
    let passed = test.known("at commit index 0").try_run().unwrap();
    println!("{passed}");
    assert_eq!(passed.undecided, 0);
}

#[test]
#[ignore = "long: needs etcd"]
fn serializable_reads_of_etcd_can_be_stale() {
    fails(
        cluster(&[], true).faults("partition kill"),
        &["`linearizability` is violated", "Get returned"],
    );
}

#[test]
#[ignore = "long: needs etcd"]
fn etcd_without_fsync_is_damaged_by_a_power_failure() {
    fails(
        cluster(&["--unsafe-no-fsync"], false).faults("crash"),
        &["has lost unsynced writes to /data/member"],
    );
}

#[test]
#[ignore = "long: needs etcd"]
fn etcd_with_a_member_that_never_runs_fails() {
    let test = Test::new().programs(2, member).programs(1, |index| member(index).arg("--version"));
    let client = async |op: synod_test::Op| {
        Client { member: op.below(2), timeout: Duration::from_secs(1) }.put(1).await.map(drop)
    };
    let test = test.clients(1, client).recovers().start_up(Duration::from_secs(3));
    fails(test.shrink_for(Duration::ZERO), &["`recovery` is violated", "n2 does not run"]);
}
