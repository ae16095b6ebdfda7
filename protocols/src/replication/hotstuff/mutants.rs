//! Tests that each of HotStuff's planted bugs is detected.

use std::sync::Arc;

use super::message::{Block, Certificate, Message, Timeout, View};
use super::tests::{Test, block, certificate, inject, settle, signer, test, vote_in};
use crate::replication::chain::COMMITTED_AGREEMENT;
use crate::support::mutants::{Planted, breaks};

/// Blocks of these views, each after the one before, as one replica learns them.
fn chain(test: &Test, views: &[View]) -> Vec<Arc<Block>> {
    let mut justify = Arc::<Certificate>::default();
    let mut blocks = Vec::new();
    for view in views {
        let next = block(test, *view, &justify);
        justify = certificate(test, &next, [0, 1, 2]);
        blocks.push(next);
    }
    blocks
}

/// n0 learns one branch and n1 another.
fn two_branches(mutant: Planted, one: &[View], other: &[View]) -> Test {
    let mut test = test(mutant);
    for (node, views) in [(0, one), (1, other)] {
        let blocks = chain(&test, views);
        inject(&mut test, 3, node, Message::Blocks(blocks.into()));
    }
    test
}

/// The block of view 5 extends that of view 2, with a certificate of view 3 on another branch.
#[test]
fn h01_a_gap_between_views_commits_what_another_branch_replaces() {
    breaks("H01", COMMITTED_AGREEMENT, |mutant| two_branches(mutant, &[1, 2, 5, 6], &[3, 7, 8, 9]));
}

#[test]
fn h02_two_certified_blocks_commit_what_nobody_is_locked_on() {
    breaks("H02", COMMITTED_AGREEMENT, |mutant| two_branches(mutant, &[1, 2, 3], &[4, 5, 6]));
}

/// n3 commits the first of three blocks, on which n1 and n2 are locked; then the liar n0 has them vote
/// for another branch, if they do.
#[test]
fn h03_a_replica_that_forgets_its_lock_votes_for_another_branch() {
    breaks("H03", COMMITTED_AGREEMENT, |mutant| {
        let mut test = test(mutant);
        test.corrupt(0);
        let blocks = chain(&test, &[1, 2, 3, 4]);
        for node in [1, 2] {
            inject(&mut test, 3, node, Message::Blocks(blocks[..3].into()));
        }
        inject(&mut test, 0, 3, Message::Blocks(blocks.into()));
        // Both give the view of the liar up, which is counted with them.
        for view in [3, 4, 5, 6, 7] {
            for (from, to) in [(0, 1), (0, 2), (1, 2), (2, 1)] {
                let timeout = Timeout::new(view, Arc::default(), signer(&test, from));
                inject(&mut test, from, to, Message::CatchUp(Arc::new(timeout)));
            }
        }
        test.lose_all();
        let mut justify = Arc::<Certificate>::default();
        for view in 8..12 {
            let next = block(&test, view, &justify);
            for node in [1, 2] {
                inject(&mut test, (view % 4) as u32, node, Message::Proposal(Arc::clone(&next)));
            }
            let voted = |node: u32| {
                test.in_flight().iter().any(|letter| {
                    let vote = vote_in(letter) == Some(next.header);
                    letter.from.0 == node && vote
                })
            };
            if !(voted(1) && voted(2)) {
                break;
            }
            justify = certificate(&test, &next, [0, 1, 2]);
        }
        settle(&mut test, |_| true);
        test
    });
}
