//! Tests that each of PBFT's planted bugs is detected.

use sim_core::id::{NodeId, NodeSet};
use sim_core::message::{Lie, Message as _};

use super::Config;
use super::invariants::{COMMITTED_AGREEMENT, COMMITTED_STAYS};
use super::message::{Batch, Message, Phase};
use super::tests::{Test, ask, lose_patience, offer, replica, request, settle_but, test, vote};
use crate::support::mutants::{Planted, breaks};

/// The primary n0 lies: it proposes one client's request to some and the other's to the rest,
/// and commits to whatever they want.
fn two_proposals(n: u32, some: &[u32], rest: &[u32], mutant: Planted) -> Test {
    let mut test = test(n, Config::scripted(), mutant);
    for client in [0, 1] {
        ask(&mut test, n, client, 0);
    }
    test.lose_all();
    for (client, group) in [(0, some), (1, rest)] {
        let offer = offer(&test, 0, (0, 1), Batch::One(request(&test, n, client, 0)));
        let commit = vote(&test, 0, Phase::Commit, offer.proposal);
        for node in group {
            test.inject(0, *node, Message::PrePrepare(offer.clone()));
            test.inject(0, *node, commit.clone());
        }
    }
    test.deliver_all(some);
    test.deliver_all(rest);
    test
}

#[test]
fn b01_two_f_votes_commit_two_proposals_in_one_view() {
    breaks("B01", COMMITTED_AGREEMENT, |mutant| two_proposals(4, &[1], &[2], mutant));
}

#[test]
fn b02_two_f_plus_one_votes_commit_two_proposals_among_five() {
    breaks("B02", COMMITTED_AGREEMENT, |mutant| two_proposals(5, &[1, 2], &[3, 4], mutant));
}

/// n0, n1 and n2 go on in view 1 without n3, and a second request takes the first free place.
fn go_on_without_n3(test: &mut Test) {
    test.crash(3);
    lose_patience(test, &[1, 2]);
    settle_but(test, |_| false);
    assert_eq!(replica(test, 0).view(), 1);
    ask(test, 4, 1, 0);
    ask(test, 4, 1, 0);
    settle_but(test, |_| false);
}

/// Everybody accepts the first request, and only n3 hears who else did.
fn prepared_at_n3(mutant: Planted) -> Test {
    let mut test = test(4, Config::scripted(), mutant);
    ask(&mut test, 4, 0, 0);
    settle_but(&mut test, |letter| {
        let vote = matches!(letter.message, Message::Prepare { .. } | Message::Commit { .. });
        vote && letter.to != NodeId(3)
    });
    test
}

/// Everybody prepares the first request, and only n3 hears the commits and executes it.
fn committed_at_n3(mutant: Planted) -> Test {
    let mut test = test(4, Config::scripted(), mutant);
    ask(&mut test, 4, 0, 0);
    settle_but(&mut test, |letter| {
        matches!(letter.message, Message::Commit { .. }) && letter.to != NodeId(3)
    });
    assert_eq!((replica(&test, 0).position(), replica(&test, 3).position()), (0, 1));
    test
}

#[test]
fn b03_what_is_executed_before_it_is_committed_is_lost_in_the_next_view() {
    breaks("B03", COMMITTED_STAYS, |mutant| {
        let mut test = prepared_at_n3(mutant);
        go_on_without_n3(&mut test);
        test
    });
}

#[test]
fn b06_a_liar_that_votes_twice_is_counted_as_two() {
    breaks("B06", COMMITTED_AGREEMENT, |mutant| {
        let mut test = test(4, Config::scripted(), mutant);
        ask(&mut test, 4, 0, 0);
        let held = settle_but(&mut test, |letter| {
            !matches!(letter.message, Message::Request(_) | Message::PrePrepare(_))
        });
        let prepare = held.into_iter().find(|letter| (letter.from.0, letter.to.0) == (3, 0));
        let prepare = prepare.expect("n3's prepare").message;
        let Message::Prepare { proposal, .. } = prepare else { panic!("{prepare:?}") };
        let commit = vote(&test, 3, Phase::Commit, proposal);
        for message in [&prepare, &prepare, &commit, &commit] {
            test.inject(3, 0, message.clone());
        }
        test.lose_all();
        test.crash(0);
        lose_patience(&mut test, &[1, 2, 3]);
        settle_but(&mut test, |_| false);
        ask(&mut test, 4, 1, 0);
        ask(&mut test, 4, 1, 0);
        settle_but(&mut test, |_| false);
        test
    });
}

#[test]
fn b07_a_view_change_that_says_nothing_of_what_was_prepared_loses_it() {
    breaks("B07", COMMITTED_STAYS, |mutant| {
        let mut test = committed_at_n3(mutant);
        go_on_without_n3(&mut test);
        test
    });
}

#[test]
fn b08_a_new_primary_that_proposes_null_requests_is_believed() {
    breaks("B08", COMMITTED_STAYS, |mutant| {
        let mut test = committed_at_n3(mutant);
        test.crash(3);
        lose_patience(&mut test, &[1, 2]);
        let is_new_view = |message: &Message| matches!(message, Message::NewView(_));
        let held = settle_but(&mut test, |letter| is_new_view(&letter.message));
        let told = held.into_iter().next().expect("a new view").message;
        let corrupted = NodeSet::from_iter([NodeId(1)]);
        let lie = told.forge(Lie::Content, &mut test.forger(&corrupted)).expect("a lie");
        test.inject(1, 0, lie.clone());
        test.inject(1, 2, lie);
        settle_but(&mut test, |letter| letter.to == NodeId(1));
        test
    });
}

#[test]
fn b10_prepares_are_passed_off_as_commits() {
    breaks("B10", COMMITTED_AGREEMENT, |mutant| {
        let mut test = test(4, Config::scripted(), mutant);
        ask(&mut test, 4, 0, 0);
        let is_vote =
            |message: &Message| matches!(message, Message::Prepare { .. } | Message::Commit { .. });
        let held = settle_but(&mut test, |letter| is_vote(&letter.message));
        for letter in held.into_iter().filter(|letter| letter.to == NodeId(3)) {
            // The liar n2 passes on what n1 and it said, and says it once more as something else.
            let Message::Prepare { proposal, seal } = letter.message else { continue };
            test.arrive(letter);
            test.inject(2, 3, Message::Commit { proposal, seal });
        }
        test.lose_all();
        go_on_without_n3(&mut test);
        test
    });
}
