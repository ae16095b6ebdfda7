//! Tests that each of Raft's planted bugs is detected.

use sim_core::test_cluster::TestCluster;
use sim_core::time::Duration;

use super::figures::figure_8;
use super::invariants::{
    ELECTION_SAFETY, LEADER_COMPLETENESS, STATE_MACHINE_SAFETY, TERM_MONOTONICITY,
};
use super::reading::{get, leased, put, store};
use super::reads::Reads;
use super::tests::{Test, ask, elect, stand_unheard, test};
use super::{Config, Raft, Role, Timer};
use crate::problem::kv::LINEARIZABILITY;
use crate::problem::log::EXACTLY_ONCE;
use crate::replication::machine::Store;
use crate::support::mutants::{Planted, breaks};

#[test]
fn committing_older_terms_by_counting_copies_is_caught_in_figure_8() {
    breaks("R01", LEADER_COMPLETENESS, |mutant| figure_8(mutant, &mut Vec::new()));
}

#[test]
fn a_vote_that_a_restart_forgets_is_given_twice() {
    breaks("R02", ELECTION_SAFETY, |mutant| {
        let mut test = test(3, 64, mutant);
        test.fire(0, Timer::Election);
        test.fire(2, Timer::Election);
        test.deliver(0, 1);
        test.restart(1);
        test.deliver(2, 1);
        test.deliver(1, 0);
        test.deliver(1, 2);
        test
    });
}

#[test]
fn a_term_that_a_restart_forgets_falls() {
    breaks("R03", TERM_MONOTONICITY, |mutant| {
        let mut test = test(3, 64, mutant);
        elect(&mut test, 0, &[1]);
        test.restart(1);
        test
    });
}

#[test]
fn a_late_append_that_cuts_the_log_loses_what_was_committed() {
    breaks("R07", LEADER_COMPLETENESS, |mutant| {
        let mut test = test(3, 64, mutant);
        elect(&mut test, 0, &[1]);
        test.deliver_all(&[0, 1]);
        ask(&mut test, 0, 0);
        ask(&mut test, 0, 1);
        let early = test.take(0, 1);
        test.arrive(early.clone());
        test.deliver_all(&[0, 1]);
        assert_eq!(test.state(0).commit(), 3);
        test.arrive(early);
        test.crash(0);
        elect(&mut test, 1, &[2]);
        test
    });
}

/// n2 led first and has two entries of its own beyond the one that all have; n0 leads now, and n1
/// has heard nothing from it but a request for its vote.
fn divergence(mutant: Planted) -> Test {
    let mut test = test(3, 1, mutant);
    elect(&mut test, 2, &[1]);
    test.deliver_all(&[0, 1, 2]);
    ask(&mut test, 2, 0);
    ask(&mut test, 2, 1);
    elect(&mut test, 0, &[1]);
    ask(&mut test, 0, 2);
    test
}

#[test]
fn committing_beyond_what_an_append_covered_applies_what_was_never_agreed() {
    breaks("R08", STATE_MACHINE_SAFETY, |mutant| {
        let mut test = divergence(mutant);
        test.deliver_all(&[0, 1]);
        assert_eq!(test.state(0).commit(), 3);
        test.lose_all();
        test.fire(0, Timer::Heartbeat);
        test.deliver(0, 2);
        test
    });
}

#[test]
fn a_heartbeat_accepted_without_its_predecessor_applies_what_was_never_agreed() {
    breaks("R09", STATE_MACHINE_SAFETY, |mutant| {
        let mut test = divergence(mutant);
        test.deliver_all(&[0, 1]);
        elect(&mut test, 1, &[0]);
        test.deliver_all(&[0, 1]);
        assert_eq!(test.state(1).commit(), 4);
        test.lose_all();
        test.fire(1, Timer::Heartbeat);
        test.deliver(1, 2);
        test
    });
}

#[test]
fn acknowledging_more_than_an_append_covered_commits_what_nobody_else_has() {
    breaks("R10", LEADER_COMPLETENESS, |mutant| {
        let mut test = divergence(mutant);
        test.lose_all();
        test.fire(0, Timer::Heartbeat);
        test.deliver(0, 2);
        test.deliver(2, 0);
        test.crash(0);
        elect(&mut test, 2, &[1]);
        test
    });
}

#[test]
fn a_vote_for_a_log_that_is_behind_elects_a_leader_without_what_was_committed() {
    breaks("R13", LEADER_COMPLETENESS, |mutant| {
        let mut test = test(3, 64, mutant);
        elect(&mut test, 0, &[1]);
        test.deliver_all(&[0, 1]);
        test.crash(0);
        stand_unheard(&mut test, 2);
        elect(&mut test, 2, &[1]);
        test
    });
}

#[test]
fn a_retry_at_the_next_leader_is_done_twice_without_sessions() {
    breaks("R20", EXACTLY_ONCE, |mutant| {
        let mut test = test(3, 64, mutant);
        elect(&mut test, 0, &[1]);
        test.deliver_all(&[0, 1]);
        ask(&mut test, 0, 0);
        test.deliver_all(&[0, 1]);
        test.crash(0);
        elect(&mut test, 1, &[2]);
        ask(&mut test, 1, 0);
        test.deliver_all(&[1, 2]);
        test
    });
}

/// n0 led, and n2 leads now with n1; n0 has not heard of it, and the value that it has is old.
fn deposed(config: Config, mutant: Planted) -> TestCluster<Raft<Store>> {
    let mut test = store(3, config, mutant);
    elect(&mut test, 0, &[1, 2]);
    test.deliver_all(&[0, 1, 2]);
    put(&mut test, 0, 0);
    test.deliver_all(&[0, 1, 2]);
    test.fire(0, Timer::Heartbeat);
    test.deliver_all(&[0, 1, 2]);
    test
}

/// n2 leads with n1, and another value is written.
fn overwrite(test: &mut TestCluster<Raft<Store>>) {
    elect(test, 2, &[1]);
    test.deliver_all(&[1, 2]);
    put(test, 2, 1);
    test.deliver_all(&[1, 2]);
}

#[test]
fn a_deposed_leader_that_answers_reads_from_its_state_answers_what_is_old() {
    breaks("R17", LINEARIZABILITY, |mutant| {
        let config = Config { reads: Reads::ReadIndex, ..Config::scripted() };
        let mut test = deposed(config, mutant);
        overwrite(&mut test);
        get(&mut test, 0, 2);
        test
    });
}

#[test]
fn a_new_leader_that_answers_reads_before_it_knows_what_is_committed_answers_what_is_old() {
    breaks("R18", LINEARIZABILITY, |mutant| {
        let config = Config { reads: Reads::ReadIndex, ..Config::scripted() };
        let mut test = store(3, config, mutant);
        elect(&mut test, 0, &[1, 2]);
        test.deliver_all(&[0, 1, 2]);
        put(&mut test, 0, 0);
        test.deliver(0, 1);
        test.deliver(1, 0);
        test.crash(0);
        elect(&mut test, 1, &[2]);
        test.lose_all();
        get(&mut test, 1, 1);
        test.deliver(1, 2);
        test.deliver(2, 1);
        test
    });
}

#[test]
fn a_lease_that_is_as_long_as_the_timeout_outlives_it_on_a_slow_clock() {
    breaks("R19", LINEARIZABILITY, |mutant| {
        let mut test = deposed(leased(), mutant);
        test.drift(0, -300_000);
        test.fire(0, Timer::Heartbeat);
        test.deliver_all(&[0, 1, 2]);
        test.advance(Duration::from_millis(160));
        overwrite(&mut test);
        get(&mut test, 0, 2);
        test
    });
}

#[test]
fn a_server_that_does_not_hear_the_leader_deposes_it_if_it_asks_nobody_first() {
    let leads = |mutant| {
        let config = Config { pre_vote: true, check_quorum: true, ..Config::scripted() };
        let mut test = store(5, config, mutant);
        // n0, n1 and n2 hear each other; n3 hears n1 only.
        test.fire(0, Timer::Election);
        test.deliver_all(&[0, 1, 2]);
        test.lose_all();
        // Its second candidacy would be in a later term than the leader's.
        for _ in 0..2 {
            test.fire(3, Timer::Election);
            test.deliver_all(&[1, 3]);
        }
        test.fire(0, Timer::Heartbeat);
        test.deliver_all(&[0, 1, 2]);
        matches!(test.state(0).role(), Role::Leader(_))
    };
    assert!(leads(None));
    assert_eq!(leads(Some("R30")), cfg!(not(feature = "mutants")));
}
