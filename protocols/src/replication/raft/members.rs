//! Tests of member changes, step by step, and of the bug that Ongaro found in them.

use sim_core::time::{Duration, DurationRange};

use super::invariants::LEADER_COMPLETENESS;
use super::membership::Members;
use super::tests::{Test, ask, elect};
use super::{ChangesAt, Config, MemberChanges, Role};
use crate::support::mutants::{Planted, breaks};

/// Five servers, of which the first are members; n0 leads them.
fn led(members: u32, config: Config, mutant: Planted) -> Test {
    let election_timeout = DurationRange::from_millis(150, 150);
    let config = Config { members: Some(members), election_timeout, ..config };
    let mut test = Test::with_mutant(5, config, mutant);
    // Who has just begun may have heard a leader before.
    test.advance(Duration::from_secs(1));
    elect(&mut test, 0, &[1, 2]);
    test.deliver_all(&[0, 1, 2, 3]);
    test
}

fn members(test: &Test, node: u32) -> String {
    format!("{:?}", test.state(node).members.latest().expect("members").1)
}

fn tell_all(test: &mut Test, member: u32, joins: bool) {
    (0..5).for_each(|node| test.change_member(node, member, joins));
}

#[test]
fn a_server_gets_the_log_before_it_joins() {
    let mut test = led(3, Config::scripted(), None);
    ask(&mut test, 0, 0);
    test.deliver_all(&[0, 1, 2]);
    tell_all(&mut test, 3, true);
    test.deliver_all(&[0, 1, 2]);
    assert_eq!(members(&test, 0), "{n0, n1, n2}", "n3 has heard nothing");
    test.fire(0, super::Timer::Heartbeat);
    test.deliver_all(&[0, 1, 2, 3]);
    assert_eq!(members(&test, 3), "{n0, n1, n2, n3}");
    assert_eq!(test.violations(), []);
}

#[test]
fn a_leader_that_leaves_steps_down_when_that_is_committed() {
    let mut test = led(5, Config::scripted(), None);
    tell_all(&mut test, 0, false);
    assert!(matches!(test.state(0).role(), Role::Leader(_)));
    test.deliver_all(&[0, 1, 2, 3, 4]);
    assert_eq!(members(&test, 1), "{n1, n2, n3, n4}");
    assert!(matches!(test.state(0).role(), Role::Follower { .. }));
    elect(&mut test, 1, &[2, 3]);
    assert!(matches!(test.state(1).role(), Role::Leader(_)), "three of four");
    assert_eq!(test.violations(), []);
}

#[test]
fn a_leader_whose_removal_nobody_has_heard_of_stands_again() {
    let mut test = led(2, Config::scripted(), None);
    tell_all(&mut test, 0, false);
    assert_eq!(members(&test, 0), "{n1}");
    test.lose_all();
    test.restart(0);
    test.advance(Duration::from_secs(1));

    // n1 needs the vote of n0, whose log is longer.
    test.fire(1, super::Timer::Election);
    test.deliver_all(&[0, 1]);
    assert_eq!(members(&test, 1), "{n1}", "{}", test.transcript());
    test.advance(Duration::from_secs(1));
    elect(&mut test, 1, &[]);
    assert!(matches!(test.state(1).role(), Role::Leader(_)), "{}", test.transcript());
    assert_eq!(test.violations(), []);
}

#[test]
fn a_leader_that_leaves_has_another_elected_although_others_heard_it_lately() {
    let config = Config { transfer: true, check_quorum: true, ..Config::scripted() };
    let mut test = led(5, config, None);
    tell_all(&mut test, 0, false);
    test.deliver_all(&[0, 1, 2, 3, 4]);
    let leads = |node: &u32| matches!(test.state(*node).role(), Role::Leader(_));
    assert_eq!((0..5).filter(leads).count(), 1, "{}", test.transcript());
    assert!(!leads(&0));
    assert_eq!(test.violations(), []);
}

#[test]
fn joint_consensus_needs_a_majority_of_both_groups() {
    let config =
        Config { member_changes: MemberChanges::Joint, catch_up: false, ..Config::scripted() };
    let mut test = led(3, config, None);
    for (member, joins) in [(3, true), (4, true), (0, false), (1, false)] {
        for node in 1..5 {
            test.change_member(node, member, joins);
        }
    }
    // The leader hears of all at once, but for the first.
    test.change_member(0, 3, true);
    let joint = "{n0, n1, n2, n3} and {n0, n1, n2}";
    assert_eq!(members(&test, 0), joint);
    test.deliver_all(&[0, 3]);
    assert_eq!(members(&test, 0), joint, "two of the four, and one of the three");
    test.deliver_all(&[0, 1, 2, 3]);
    assert_eq!(members(&test, 2), "{n0, n1, n2, n3}");
    assert_eq!(test.violations(), []);
}

#[test]
fn the_members_are_those_of_the_first_nodes() {
    assert_eq!(format!("{:?}", Members::first(2)), "{n0, n1}");
}

fn applied_late() -> Config {
    Config { member_changes_at: ChangesAt::Apply, catch_up: false, ..Config::scripted() }
}

#[test]
fn members_that_count_when_they_are_applied_do_not_commit_their_own_entry() {
    let mut test = led(2, applied_late(), None);
    // n1 has failed. Its removal needs it, as the two members before decide it.
    test.crash(1);
    test.change_member(0, 1, false);
    test.deliver_all(&[0, 2, 3]);
    assert_eq!(members(&test, 0), "{n0}");
    assert_eq!(test.state(0).commit(), 1);
    let mut test = led(2, Config { member_changes_at: ChangesAt::Append, ..applied_late() }, None);
    test.crash(1);
    test.change_member(0, 1, false);
    assert_eq!(test.state(0).commit(), 2, "n0 is alone at once");
}

/// n3 and n4 join, and n0 commits an operation with them alone. n1 has both changes in its log and restarts
/// before it hears of another commit.
#[test]
fn r24_a_restarted_server_that_counts_the_first_members_is_elected_beside_the_leader() {
    breaks("R24", LEADER_COMPLETENESS, |mutant| {
        let mut test = led(3, applied_late(), mutant);
        for joining in [3, 4] {
            test.change_member(0, joining, true);
            test.deliver_all(&[0, 1, 2, 3, 4]);
        }
        ask(&mut test, 0, 0);
        test.deliver_all(&[0, 3, 4]);
        test.lose_all();
        test.restart(1);
        elect(&mut test, 1, &[2]);
        test
    });
}

/// n0 adds n4 and tells only it; n1 leads the next term, removes n0 and tells only n2. Both pairs have a
/// majority of the members that they know.
#[test]
fn r21_two_groups_of_members_without_a_common_server_commit_different_entries() {
    breaks("R21", LEADER_COMPLETENESS, |mutant| {
        let config = Config { catch_up: false, ..Config::scripted() };
        let mut test = led(4, config, mutant);
        test.change_member(0, 4, true);
        test.deliver_all(&[0, 4]);
        elect(&mut test, 1, &[2, 3]);
        test.change_member(1, 0, false);
        test.deliver_all(&[1, 2]);
        test.lose_all();
        test.restart(0);
        elect(&mut test, 0, &[3, 4]);
        elect(&mut test, 0, &[3, 4]);
        test
    });
}
