//! Step-by-step tests of EPaxos: both paths, cycles, recoveries and restarts.

use sim_core::id::{ClientId, NodeId, OpId};
use sim_core::test_cluster::TestCluster;

use super::marks::{CYCLE_EXECUTED, INSTANCE_VOIDED, RECOVERY_WAITED, SLOW_PATH};
use super::message::Instance;
use super::{Config, Epaxos, Timer};
use crate::problem::kv::Request;
use crate::support::mutants::Planted;

pub(super) type Test = TestCluster<Epaxos>;

pub(super) const PUT: Request = Request::Put { key: 0 };
pub(super) const GET: Request = Request::Get { key: 0 };

pub(super) fn test(n: u32, mutant: Planted) -> Test {
    Test::with_mutant(n, Config::scripted(), mutant)
}

/// The first client of a replica makes its request with this number there.
pub(super) fn ask(test: &mut Test, node: u32, sequence: u32, request: Request) {
    test.request(node, OpId { client: ClientId(node), sequence }, request);
}

pub(super) const fn instance(replica: u32, number: u64) -> Instance {
    Instance { replica: NodeId(replica), number }
}

/// Time passes at a replica until it recovers an instance. What it sends before is lost.
pub(super) fn recover(test: &mut Test, node: u32, instance: Instance) {
    let attempts = |test: &Test| test.state(node).instances().get(instance).map(|it| it.attempts);
    let before = attempts(test);
    while attempts(test) == before {
        test.lose_all();
        test.fire(node, Timer::Tick);
    }
}

fn applied<const N: usize>(test: &Test, nodes: [u32; N]) -> [u64; N] {
    nodes.map(|node| test.state(node).applied())
}

#[track_caller]
fn expect(test: &mut Test, marks: &[&str], without: &[&str]) {
    test.conclude();
    let transcript = test.transcript();
    assert_eq!(test.violations(), [], "{transcript}");
    let has = |mark: &&&str| transcript.contains(&format!("\"{mark}\""));
    assert_eq!(marks.iter().filter(has).count(), marks.len(), "{marks:?}:\n{transcript}");
    assert_eq!(without.iter().filter(has).count(), 0, "{without:?}:\n{transcript}");
}

#[test]
fn the_fast_path_takes_one_round_trip_to_one_of_two_others() {
    let mut test = test(3, None);
    ask(&mut test, 0, 0, PUT);
    test.deliver(0, 1);
    test.deliver(1, 0);
    test.deliver(0, 0);
    assert_eq!(applied(&test, [0, 1, 2]), [1, 0, 0]);
    test.deliver_all(&[0, 1, 2]);
    assert_eq!(applied(&test, [0, 1, 2]), [1, 1, 1]);
    expect(&mut test, &[], &[SLOW_PATH.name]);
}

#[test]
fn commands_that_meet_depend_on_each_other_and_are_executed_in_one_order() {
    let mut test = test(3, None);
    ask(&mut test, 0, 0, PUT);
    ask(&mut test, 1, 0, PUT);
    test.deliver_all(&[0, 1, 2]);
    ask(&mut test, 2, 0, GET);
    test.deliver_all(&[0, 1, 2]);
    assert_eq!(applied(&test, [0, 1, 2]), [3, 3, 3]);
    expect(&mut test, &[SLOW_PATH.name, CYCLE_EXECUTED.name], &[]);
}

#[test]
fn reads_of_one_key_do_not_interfere() {
    let mut test = test(3, None);
    ask(&mut test, 0, 0, GET);
    ask(&mut test, 1, 0, GET);
    test.deliver_all(&[0, 1, 2]);
    assert_eq!(applied(&test, [0, 1, 2]), [2, 2, 2]);
    expect(&mut test, &[], &[SLOW_PATH.name]);
}

#[test]
fn what_was_committed_on_the_fast_path_outlives_its_coordinator() {
    let mut test = test(3, None);
    ask(&mut test, 0, 0, PUT);
    test.deliver(0, 1);
    test.deliver(1, 0);
    test.deliver(0, 0);
    test.crash(0);
    recover(&mut test, 1, instance(0, 1));
    test.deliver_all(&[1, 2]);
    assert_eq!(applied(&test, [1, 2]), [1, 1]);
    test.boot(NodeId(0));
    assert_eq!(applied(&test, [0]), [1]);
    expect(&mut test, &[], &[INSTANCE_VOIDED.name]);
}

#[test]
fn a_voided_command_is_proposed_again() {
    let mut test = test(3, None);
    ask(&mut test, 0, 0, PUT);
    test.deliver(0, 1);
    recover(&mut test, 1, instance(0, 1));
    test.deliver_all(&[0, 1]);
    assert_eq!(applied(&test, [0, 1]), [1, 1]);
    assert_eq!(test.state(0).instances().last(NodeId(0)), 2);
    expect(&mut test, &[INSTANCE_VOIDED.name], &[]);
}

#[test]
fn a_restarted_coordinator_goes_on_with_its_command() {
    let mut test = test(3, None);
    ask(&mut test, 0, 0, PUT);
    test.lose_all();
    test.restart(0);
    (0..2).for_each(|_| test.fire(0, Timer::Tick));
    test.deliver_all(&[0, 1, 2]);
    assert_eq!(applied(&test, [0, 1, 2]), [1, 1, 1]);
    test.restart(2);
    assert_eq!(applied(&test, [2]), [1]);
    expect(&mut test, &[], &[]);
}

/// n0 commits a command with n1 and n2. n4 has one that interferes, which only n3 knows. Both
/// coordinators crash.
pub(super) fn half_known(mutant: Planted) -> Test {
    let mut test = test(5, mutant);
    ask(&mut test, 0, 0, PUT);
    test.deliver(0, 1);
    test.deliver(0, 2);
    test.deliver(1, 0);
    test.deliver(2, 0);
    test.deliver(0, 0);
    assert_eq!(applied(&test, [0]), [1]);
    ask(&mut test, 4, 0, PUT);
    test.deliver(4, 3);
    test.crash(0);
    test.crash(4);
    test.lose_all();
    test
}

#[test]
fn a_recovery_waits_for_a_command_that_may_rule_out_the_fast_path() {
    let mut test = half_known(None);
    recover(&mut test, 1, instance(0, 1));
    test.deliver_all(&[1, 2, 3]);
    assert_eq!(applied(&test, [1, 2, 3]), [0, 0, 0]);
    recover(&mut test, 3, instance(4, 1));
    test.deliver_all(&[1, 2, 3]);
    assert_eq!(applied(&test, [1, 2, 3]), [1, 1, 1]);
    expect(&mut test, &[RECOVERY_WAITED.name, INSTANCE_VOIDED.name], &[]);
}

/// n0 proposes two writes at once. n1 has one that interferes with the second.
#[test]
fn a_batch_takes_one_instance_and_depends_on_what_any_of_its_commands_meets() {
    let config = Config { batch: 2, ..Config::scripted() };
    let mut test = Test::with_mutant(3, config, None);
    ask(&mut test, 0, 0, PUT);
    assert_eq!(test.in_flight().len(), 0);
    ask(&mut test, 0, 1, Request::Put { key: 1 });
    ask(&mut test, 1, 0, Request::Put { key: 1 });
    test.fire(1, Timer::Batch);
    test.deliver_all(&[0, 1, 2]);
    assert_eq!(applied(&test, [0, 1, 2]), [3, 3, 3]);
    assert_eq!(test.state(0).instances().last(NodeId(0)), 1);
    expect(&mut test, &[SLOW_PATH.name], &[]);
}

#[test]
fn a_voided_batch_is_proposed_again() {
    let config = Config { batch: 2, ..Config::scripted() };
    let mut test = Test::with_mutant(3, config, None);
    ask(&mut test, 0, 0, PUT);
    ask(&mut test, 0, 1, GET);
    test.deliver(0, 1);
    recover(&mut test, 1, instance(0, 1));
    test.deliver_all(&[0, 1]);
    // The new batch waits for nobody: it is full.
    assert_eq!(applied(&test, [0, 1]), [2, 2]);
    expect(&mut test, &[INSTANCE_VOIDED.name], &[]);
}

#[test]
fn a_thrifty_coordinator_asks_others_if_those_that_it_needs_are_silent() {
    let config = Config { thrifty: true, ..Config::scripted() };
    let mut test = Test::with_mutant(5, config, None);
    let asked = |test: &Test| test.in_flight().iter().map(|it| it.to.0).collect::<Vec<_>>();
    // The first command measures all round trips, which are equal here.
    ask(&mut test, 0, 0, PUT);
    assert_eq!(asked(&test), [1, 2, 3, 4]);
    test.deliver_all(&[0, 1, 2, 3, 4]);
    test.crash(1);
    ask(&mut test, 0, 1, PUT);
    assert_eq!(asked(&test), [1, 2]);
    test.lose_all();
    (0..2).for_each(|_| test.fire(0, Timer::Tick));
    assert_eq!(asked(&test), [1, 2, 3, 4]);
    test.deliver_all(&[0, 2, 3, 4]);
    assert_eq!(applied(&test, [0, 2, 3, 4]), [2, 2, 2, 2]);
    expect(&mut test, &[], &[]);
}
