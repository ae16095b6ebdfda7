//! Step-by-step tests of HotStuff: commits, leaders that fail, and replicas that are behind.

use std::sync::Arc;

use sim_core::id::{ClientId, NodeId, NodeSet, OpId};
use sim_core::section::Both;
use sim_core::signature::Signer;
use sim_core::test_cluster::{MessageInFlight, TestCluster};

use super::message::{Block, Certificate, Header, Message, Timeout, View};
use super::{HotStuff, Timer};
use crate::problem::log::Command;
use crate::replication::ordering::{self, Config, Envelope, Ordered, Payload};

pub(super) type Test = TestCluster<Ordered<HotStuff>>;

/// Four replicas and two clients behind them; each replica leads one view.
pub(super) fn test(mutant: Option<&'static str>) -> Test {
    let config = Config { leader_views: Some(1), ..Config::default() };
    Test::with_clients(4, 2, Both { common: config, own: () }, mutant)
}

fn replica(test: &Test, node: u32) -> &HotStuff {
    test.state(node).consensus().expect("a replica")
}

pub(super) fn inject(test: &mut Test, from: u32, to: u32, message: Message) {
    test.inject(from, to, Envelope::new(message));
}

/// The block that a message in flight votes for.
pub(super) fn vote_in(letter: &MessageInFlight<Envelope<HotStuff>>) -> Option<Header> {
    if let Message::Vote { block, .. } = letter.message.message()? { Some(*block) } else { None }
}

pub(super) fn signer(test: &Test, node: u32) -> Signer {
    let node = NodeId(node);
    test.forger(&NodeSet::from_iter([node])).signer(node).expect("its key")
}

/// What the leader of a view proposes after the block with this certificate.
pub(super) fn block(test: &Test, view: View, justify: &Arc<Certificate>) -> Arc<Block> {
    let leader = signer(test, (view % 4) as u32);
    Arc::new(Block::new(view, Arc::clone(justify), Payload::default(), leader))
}

/// The votes of these replicas for a block.
pub(super) fn certificate(test: &Test, block: &Block, voters: [u32; 3]) -> Arc<Certificate> {
    let votes = voters.map(|voter| signer(test, voter).sign("vote", &block.header)).to_vec();
    Arc::new(Certificate { block: block.header, votes })
}

/// Delivers what flies and what follows from it, but for what is lost.
pub(super) fn settle(test: &mut Test, lost: impl Fn(&MessageInFlight<Envelope<HotStuff>>) -> bool) {
    for _ in 0..10_000 {
        let Some(next) = test.in_flight().first() else { return };
        let (from, to) = (next.from.0, next.to.0);
        let letter = test.take(from, to);
        if !lost(&letter) {
            test.arrive(letter);
        }
    }
    panic!("messages do not end");
}

fn ask(test: &mut Test, client: u32, sequence: u32) {
    let op = OpId { client: ClientId(client), sequence };
    test.request(4 + client, op, Command(u64::from(client) << 32 | u64::from(sequence)));
}

fn acknowledged(test: &Test) -> usize {
    test.transcript().matches("Acknowledged").count()
}

#[test]
fn a_request_is_committed_everywhere_and_then_all_are_quiet() {
    let mut test = test(None);
    for client in [0, 1] {
        ask(&mut test, client, 0);
        settle(&mut test, |_| false);
        assert_eq!(acknowledged(&test), client as usize + 1);
    }
    // Each request is followed by three empty blocks, the last of which tells all that it is committed.
    assert!((0..4).all(|node| replica(&test, node).height >= 5), "{}", test.transcript());
    assert!((0..4).all(|node| test.timers(node) == [ordering::Timer::new(Timer::Idle)]));
    assert_eq!(test.violations(), []);
}

#[test]
fn a_leader_that_is_down_is_passed_over() {
    let mut test = Test::with_clients(4, 1, Both::default(), None);
    test.crash(0);
    ask(&mut test, 0, 0);
    settle(&mut test, |_| false);
    assert_eq!(acknowledged(&test), 0);
    test.advance(Config::default().view_change_timeout);
    (1..4).for_each(|node| test.fire(node, ordering::Timer::new(Timer::View)));
    settle(&mut test, |_| false);
    assert_eq!((acknowledged(&test), replica(&test, 1).view >= 4), (1, true));
    // It comes back, and learns what it missed.
    test.boot(NodeId(0));
    settle(&mut test, |_| false);
    assert_eq!(test.violations(), []);
    ask(&mut test, 0, 1);
    settle(&mut test, |_| false);
    assert_eq!(replica(&test, 0).height, replica(&test, 1).height);
}

#[test]
fn a_replica_that_restarts_votes_only_in_later_views() {
    let mut test = test(None);
    ask(&mut test, 0, 0);
    // n1 leads the first view; its proposal is voted for, and no vote arrives.
    settle(&mut test, |letter| vote_in(letter).is_some());
    test.restart(2);
    test.lose_all();
    let other = block(&test, 1, &Arc::default());
    inject(&mut test, 1, 2, Message::Proposal(other));
    assert!(!test.in_flight().iter().any(|it| vote_in(it).is_some()), "{}", test.transcript());
}

#[test]
fn a_certificate_needs_a_quorum_of_different_voters() {
    let mut test = test(None);
    let first = block(&test, 1, &Arc::default());
    for (voters, view) in [([0, 1, 1], 1), ([0, 1, 2], 2)] {
        let high = certificate(&test, &first, voters);
        let timeout = Timeout::new(0, high, signer(&test, 1));
        inject(&mut test, 1, 3, Message::Proposal(Arc::clone(&first)));
        inject(&mut test, 1, 3, Message::CatchUp(Arc::new(timeout)));
        assert_eq!(replica(&test, 3).view, view);
    }
}
