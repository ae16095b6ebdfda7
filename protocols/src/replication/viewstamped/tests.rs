//! Step-by-step tests of Viewstamped Replication: order, view changes and lost disks.

use sim_core::id::{ClientId, NodeId, OpId};
use sim_core::test_cluster::TestCluster;
use sim_core::time::Duration;

use super::message::Message;
use super::{Config, Status, Timer, Viewstamped};
use crate::problem::log::Command;

pub(super) type Test = TestCluster<Viewstamped>;

pub(super) fn test(n: u32, mutant: Option<&'static str>) -> Test {
    let mut test = Test::with_mutant(n, Config::scripted(), mutant);
    test.lose_all();
    test
}

/// A client asks a replica for its operation `sequence`.
pub(super) fn ask(test: &mut Test, node: u32, sequence: u32) {
    let op = OpId { client: ClientId(0), sequence };
    test.request(node, op, Command(u64::from(sequence)));
}

/// A replica wants the next view, which begins among these.
pub(super) fn change(test: &mut Test, node: u32, among: &[u32]) {
    test.fire(node, Timer::View);
    test.deliver_all(among);
    test.lose_all();
}

#[test]
fn an_entry_is_committed_by_a_majority_and_the_next_message_says_so() {
    let mut test = test(3, None);
    ask(&mut test, 0, 0);
    test.deliver_all(&[0, 1]);
    assert_eq!((test.state(0).commit(), test.state(1).commit()), (1, 0));
    test.lose_all();
    ask(&mut test, 0, 1);
    // n2 missed the first entry, and fetches it.
    test.deliver_all(&[0, 1, 2]);
    test.fire(0, Timer::Heartbeat);
    test.deliver_all(&[0, 1, 2]);
    assert_eq!([0, 1, 2].map(|node| test.state(node).commit()), [2, 2, 2]);
    assert_eq!(test.violations(), []);
}

#[test]
fn a_new_primary_takes_the_log_of_whoever_has_most_of_the_latest_view() {
    let mut test = test(5, None);
    ask(&mut test, 0, 0);
    test.deliver_all(&[0, 2, 3]);
    test.lose_all();
    test.crash(0);
    // n1 leads the next view, and lacks the committed entry.
    change(&mut test, 4, &[1, 2, 3, 4]);
    test.fire(1, Timer::Heartbeat);
    test.deliver_all(&[1, 2, 3, 4]);
    assert_eq!([1, 2, 3, 4].map(|node| test.state(node).commit()), [1; 4]);
    test.boot(NodeId(0));
    test.fire(1, Timer::Heartbeat);
    test.deliver_all(&[0, 1]);
    assert_eq!((test.state(0).commit(), test.violations()), (1, &[][..]));
}

#[test]
fn a_lost_disk_is_replaced_by_the_primary_once_a_majority_tells_the_view() {
    let mut test = test(3, None);
    ask(&mut test, 0, 0);
    test.deliver_all(&[0, 1]);
    test.lose_all();
    test.advance(Duration::from_secs(1));
    test.crash(1);
    test.lose_disk(1);
    test.boot(NodeId(1));
    test.deliver_all(&[0, 1]);
    assert!(matches!(test.state(1).status(), Status::Recovering(_)), "n0 alone is no majority");
    test.fire(1, Timer::View);
    test.deliver_all(&[0, 1, 2]);
    assert!(matches!(test.state(1).status(), Status::Normal));
    assert_eq!(test.state(1).commit(), 1);
    test.restart(1);
    assert_eq!((test.state(1).commit(), test.violations()), (1, &[][..]));
}

#[test]
fn a_replica_that_missed_a_view_change_joins_when_it_hears_the_primary() {
    let mut test = test(3, None);
    ask(&mut test, 0, 0);
    test.lose_all();
    change(&mut test, 1, &[1, 2]);
    ask(&mut test, 1, 1);
    test.deliver_all(&[1, 2]);
    test.lose_all();
    test.fire(1, Timer::Heartbeat);
    test.deliver_all(&[0, 1]);
    assert_eq!((test.state(0).commit(), test.violations()), (1, &[][..]));
    assert!(test.transcript().contains("Truncated { index: 1 }"));
    ask(&mut test, 1, 2);
    assert!(matches!(test.take(1, 0).message, Message::Prepare { view: 1, slot: 2, .. }));
}
