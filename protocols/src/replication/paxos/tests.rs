//! Step-by-step tests of Multi-Paxos: choice, recovery and gaps.

use sim_core::id::{ClientId, Cluster, NodeId, OpId};
use sim_core::test_cluster::{MessageInFlight, TestCluster};

use super::message::Message;
use super::{Config, Paxos, Role, Timer};
use crate::problem::log::Command;

pub(super) type Test = TestCluster<Paxos>;

pub(super) fn test(n: u32, mutant: Option<&'static str>) -> Test {
    Test::with_mutant(n, Config::scripted(), mutant)
}

/// A client asks a server for its operation `sequence`.
pub(super) fn ask(test: &mut Test, node: u32, sequence: u32) {
    let op = OpId { client: ClientId(0), sequence };
    test.request(node, op, Command(u64::from(sequence)));
}

/// A server wants to lead, and these, itself among them, hear of it.
pub(super) fn lead(test: &mut Test, node: u32, among: &[u32]) {
    test.fire(node, Timer::Election);
    test.deliver_all(among);
    test.lose_all();
}

#[test]
fn a_value_is_chosen_by_a_majority_and_the_next_message_says_so() {
    let mut test = test(3, None);
    lead(&mut test, 0, &[0, 1, 2]);
    assert!(matches!(test.state(0).role(), Role::Leader(_)));
    ask(&mut test, 0, 0);
    test.deliver_all(&[0, 1]);
    assert_eq!((test.state(0).commit(), test.state(1).commit()), (1, 0));
    test.lose_all();
    ask(&mut test, 0, 1);
    test.deliver_all(&[0, 1]);
    assert_eq!((test.state(0).commit(), test.state(1).commit()), (2, 1));
    // n2 missed the first value, and fetches it.
    test.deliver_all(&[0, 1, 2]);
    test.fire(0, Timer::Heartbeat);
    test.deliver_all(&[0, 1, 2]);
    assert_eq!(test.state(2).commit(), 2);
    assert_eq!(test.violations(), []);
}

#[test]
fn a_new_leader_proposes_what_was_accepted_and_fills_the_gap_before_it() {
    let mut test = test(3, None);
    lead(&mut test, 0, &[0, 1, 2]);
    ask(&mut test, 0, 0);
    test.lose_all();
    ask(&mut test, 0, 1);
    test.deliver(0, 1);
    test.lose_all();
    test.crash(0);
    lead(&mut test, 1, &[1, 2]);
    assert_eq!(test.state(1).commit(), 2);
    assert_eq!(test.transcript().matches("Delivered { position: 1").count(), 1);
    test.boot(NodeId(0));
    test.fire(1, Timer::Heartbeat);
    test.deliver_all(&[0, 1, 2]);
    assert_eq!(test.state(0).commit(), 2);
    assert_eq!(test.violations(), []);
}

#[test]
fn quorums_of_both_phases_share_a_server() {
    for n in 1..12 {
        for accept in 1..=n {
            let config = Config { accept_quorum: Some(accept), ..Config::scripted() };
            let [promise, accept] = config.quorums(Cluster { n });
            assert_eq!(promise + accept, n + 1);
        }
    }
    let mut test = Test::new(5, Config { accept_quorum: Some(2), ..Config::scripted() });
    lead(&mut test, 0, &[0, 1, 2]);
    assert!(matches!(test.state(0).role(), Role::Candidate { .. }), "four must promise");
    lead(&mut test, 0, &[0, 1, 2, 3]);
    ask(&mut test, 0, 0);
    test.deliver_all(&[0, 4]);
    assert_eq!(test.state(0).commit(), 1, "two are enough to accept");
}

#[test]
fn a_candidate_that_restarts_does_not_use_its_ballot_again() {
    let mut test = test(3, None);
    let mut ballots = Vec::new();
    for _ in 0..2 {
        test.fire(0, Timer::Election);
        let Message::Prepare { ballot, .. } = test.take(0, 1).message else { panic!("a ballot") };
        ballots.push(ballot);
        test.lose_all();
        test.restart(0);
    }
    assert!(ballots[0] < ballots[1], "{ballots:?}");
}

/// n2 learned the value of n1's ballot without a promise for it, so it may still accept that of n0.
#[test]
fn an_old_proposal_does_not_replace_a_chosen_value_on_the_disk() {
    let mut test = test(3, None);
    lead(&mut test, 0, &[0, 1, 2]);
    ask(&mut test, 0, 0);
    let old = test.take(0, 2);
    test.lose_all();
    lead(&mut test, 1, &[0, 1]);
    ask(&mut test, 1, 1);
    test.deliver_all(&[0, 1]);
    test.lose_all();
    test.fire(1, Timer::Heartbeat);
    test.deliver_all(&[1, 2]);
    assert_eq!(test.state(2).commit(), 1);
    test.arrive(old);
    test.restart(2);
    assert_eq!((test.state(2).commit(), test.violations()), (1, &[][..]));
}

/// Who repeated all that is open at each heartbeat made an overload worse.
#[test]
fn a_leader_waits_twice_as_long_before_each_repetition() {
    let mut test = test(3, None);
    lead(&mut test, 0, &[0, 1, 2]);
    ask(&mut test, 0, 0);
    test.lose_all();
    let repeats = (1..=10).filter(|_| {
        test.fire(0, Timer::Heartbeat);
        let is_again = |it: &MessageInFlight<Message>| matches!(it.message, Message::Accept { .. });
        let repeats = test.in_flight().iter().any(is_again);
        test.lose_all();
        repeats
    });
    assert_eq!(repeats.collect::<Vec<u64>>(), [2, 5, 10]);
}
