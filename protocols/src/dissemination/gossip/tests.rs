//! Step-by-step tests of gossip.

use sim_core::id::ClientId;
use sim_core::test_cluster::TestCluster;

use super::*;
use crate::support::mutants::breaks_all;

const OP: OpId = op(0);
type Test = TestCluster<Gossip>;

const fn op(sequence: u32) -> OpId {
    OpId { client: ClientId(0), sequence }
}

fn counter(k: u32) -> Config {
    Config { contact: Contact::Push, interest: Interest::Counter, k, ..Config::default() }
}

fn copy(rumour: OpId, hops: u32) -> Message {
    Message::Copy { rumour, hops, asks: None }
}

fn item(test: &Test, node: u32) -> Option<Item> {
    test.state(node).known.get(OP).copied()
}

fn is_hot(test: &Test, node: u32) -> bool {
    item(test, node).is_some_and(|item| item.is_hot)
}

#[test]
fn a_pushed_copy_is_learned_and_a_known_one_is_not_learned_again() {
    let mut test = Test::new(2, counter(2));
    test.request(0, OP, Tell);
    test.fire(0, Timer::Round);
    test.deliver(0, 1);
    test.deliver(1, 0);
    assert_eq!(item(&test, 1).map(|item| (item.hops, item.is_hot)), Some((1, true)));
    test.inject(0, 1, copy(OP, 1));
    assert_eq!(test.violations(), []);
    assert_eq!(test.state(1).known.len(), 1);
}

#[test]
fn a_counter_runs_up_with_contacts_for_nothing_and_back_with_a_useful_one() {
    let mut test = Test::new(2, counter(2));
    test.request(0, OP, Tell);
    let says = |useful: bool| Message::Feedback { rumour: OP, useful };
    for (useful, hot) in [(false, true), (true, true), (false, true), (false, false)] {
        test.inject(1, 0, says(useful));
        assert_eq!(is_hot(&test, 0), hot);
    }
    // Who spreads nothing and asks nobody has no timer.
    test.fire(0, Timer::Round);
    assert_eq!((test.in_flight().len(), test.timers(0).len()), (0, 0));
}

#[test]
fn a_coin_of_one_side_loses_interest_at_the_first_contact_for_nothing() {
    let mut test = Test::new(2, Config { interest: Interest::Coin, ..counter(1) });
    test.request(0, OP, Tell);
    test.inject(1, 0, Message::Feedback { rumour: OP, useful: true });
    assert!(is_hot(&test, 0));
    test.inject(1, 0, Message::Feedback { rumour: OP, useful: false });
    assert!(!is_hot(&test, 0));
}

#[test]
fn a_blind_counter_asks_nobody() {
    let mut test = Test::new(2, Config { feedback: false, ..counter(2) });
    test.request(0, OP, Tell);
    for hot in [true, false] {
        test.fire(0, Timer::Round);
        assert_eq!(is_hot(&test, 0), hot);
        test.deliver(0, 1);
    }
    assert!(test.in_flight().is_empty());
}

#[test]
fn to_infect_and_die_is_one_round_of_as_many_copies_as_the_fan_out() {
    let mut test = Test::new(
        5,
        Config { contact: Contact::Push, interest: Interest::Once, fanout: 3, ..Config::default() },
    );
    test.request(0, OP, Tell);
    test.fire(0, Timer::Round);
    assert_eq!((test.in_flight().len(), is_hot(&test, 0)), (3, false));
    assert!(test.timers(0).is_empty());
}

#[test]
fn in_synchronous_rounds_a_contact_is_judged_by_what_was_known_when_the_round_began() {
    let mut test = Test::new(3, Config { rounds: Rounds::Synchronous, ..counter(1) });
    let period = Config::default().period;
    test.advance(period);
    let useful = |test: &mut Test| {
        test.inject(0, 1, copy(OP, 1));
        let answer = test.take(1, 0);
        matches!(answer.message, Message::Feedback { useful: true, .. })
    };
    assert!(useful(&mut test), "it was new");
    assert!(useful(&mut test), "it was new in this round");
    test.advance(period);
    assert!(!useful(&mut test), "it was known before this round");
    // Nor is a rumour passed on in the round in which it was learned.
    let pull = Config { contact: Contact::Pull, ..Config::default() };
    let mut test = Test::new(2, Config { rounds: Rounds::Synchronous, ..pull });
    test.request(0, OP, Tell);
    test.inject(1, 0, Message::Ask { known: 0 });
    assert!(test.in_flight().is_empty());
    test.advance(period);
    test.inject(1, 0, Message::Ask { known: 0 });
    assert_eq!(test.in_flight().len(), 1);
}

#[test]
fn who_asks_is_told_what_it_lacks_and_nothing_when_it_lacks_nothing() {
    let mut test = Test::new(2, Config { contact: Contact::Pull, ..Config::default() });
    test.request(0, OP, Tell);
    test.request(0, op(1), Tell);
    test.fire(1, Timer::Round);
    test.deliver_all(&[0, 1]);
    assert_eq!(test.state(1).known.fold(), test.state(0).known.fold());
    assert_eq!(test.state(1).known.len(), 2);
    test.fire(1, Timer::Round);
    test.deliver(1, 0);
    assert!(test.in_flight().is_empty());
}

#[test]
fn who_is_asked_counts_a_round_against_a_rumour_only_if_nobody_needed_it() {
    let mut test = Test::new(4, Config { contact: Contact::Pull, ..counter(2) });
    test.request(0, OP, Tell);
    let known = test.state(0).known.fold();
    let mut round = |needs: bool, asks: u32| {
        for _ in 0..asks {
            test.inject(1, 0, Message::Ask { known });
        }
        if needs {
            test.inject(2, 0, Message::Feedback { rumour: OP, useful: true });
        }
        test.fire(0, Timer::Round);
        test.lose_all();
        test.state(0).known.get(OP).map(|item| (item.misses, item.is_hot))
    };
    assert_eq!(round(false, 3), Some((1, true)), "three who know it count once");
    assert_eq!(round(false, 0), Some((1, true)), "nobody asked");
    assert_eq!(round(true, 3), Some((0, true)), "one needed it");
    assert_eq!(round(false, 1), Some((1, true)));
    assert_eq!(round(false, 1), Some((2, false)));
}

#[test]
fn one_call_of_push_and_pull_carries_both_ways() {
    let mut test = Test::new(2, Config::default());
    test.request(0, OP, Tell);
    test.request(1, op(1), Tell);
    test.fire(0, Timer::Round);
    assert_eq!(test.in_flight().len(), 1);
    test.deliver_all(&[0, 1]);
    assert_eq!((test.state(0).known.len(), test.state(1).known.len()), (2, 2));
}

#[test]
fn a_copy_makes_as_many_hops_as_it_may() {
    let mut test = Test::new(3, Config { hops: Some(2), ..counter(9) });
    test.inject(0, 1, copy(OP, 1));
    test.inject(0, 2, copy(OP, 2));
    assert_eq!((is_hot(&test, 1), is_hot(&test, 2)), (true, false));
    assert_eq!(test.timers(2), []);
}

#[test]
fn a_small_memory_forgets_the_oldest_that_is_not_spread() {
    let mut test = Test::new(2, Config { memory: Some(2), ..counter(1) });
    for sequence in 0..2 {
        test.request(0, op(sequence), Tell);
    }
    test.inject(1, 0, Message::Feedback { rumour: op(1), useful: false });
    test.request(0, op(2), Tell);
    let knows = |test: &Test| {
        (0..4).filter(|at| test.state(0).known.get(op(*at)).is_some()).collect::<Vec<_>>()
    };
    assert_eq!(knows(&test), [0, 2]);
    // Both are spread: the oldest has to go, and the next takes its place.
    test.request(0, op(3), Tell);
    assert_eq!(knows(&test), [2, 3]);
    test.inject(1, 0, copy(OP, 1));
    assert_eq!(knows(&test), [0, 3]);
    assert_eq!(test.violations(), []);
}

#[test]
fn the_fold_of_what_is_known_does_not_depend_on_the_order() {
    let folded = |order: [u32; 3]| {
        let mut known = Known::default();
        for at in order {
            let rumour = op(at);
            known.add(Item {
                rumour,
                round: 0,
                hops: 0,
                copies: 0,
                misses: 0,
                is_hot: true,
                asked: None,
            });
        }
        known.fold()
    };
    assert_eq!(folded([0, 1, 2]), folded([2, 0, 1]));
    assert_ne!(folded([0, 1, 2]), folded([0, 1, 3]));
}

#[test]
fn what_a_client_told_outlives_a_crash_and_what_others_told_does_not() {
    let mut test = Test::new(2, Config::default());
    test.request(0, OP, Tell);
    test.inject(0, 1, copy(OP, 1));
    test.restart(0);
    test.restart(1);
    assert_eq!((is_hot(&test, 0), is_hot(&test, 1)), (true, false));
    assert_eq!(test.violations(), []);
}

#[test]
fn to_learn_without_looking_is_caught() {
    breaks_all("GO1", |mutant| {
        let mut test = Test::with_mutant(2, Config::default(), mutant);
        test.request(0, OP, Tell);
        test.inject(0, 1, copy(OP, 1));
        test.inject(0, 1, copy(OP, 1));
        test
    });
}

/// With the kernel's three words a node fits into 64 bytes, and a million of them into the memory
/// and the time that a large world may take.
#[test]
fn a_node_that_knows_one_rumour_takes_five_words() {
    assert_eq!(size_of::<Option<Gossip>>(), 5 * size_of::<u64>());
}

#[test]
fn contacts_are_all_other_peers_once() {
    use sim_core::rng::{Stream, Streams};

    for (topology, peers) in [(Topology::Complete, 5), (Topology::Ring, 4)] {
        let (config, cluster) = (Config { topology, ..Config::default() }, Cluster { n: 6 });
        for me in cluster.nodes() {
            let mut random = Streams::new(me.0.into()).chacha(Stream::Load, 0);
            for sender in [None, Some(NodeId((me.0 + 1) % 6))] {
                let mut contacts = Contacts::new(&config, cluster, me, sender);
                let met: Vec<_> = std::iter::from_fn(|| contacts.draw(&mut random)).collect();
                let different: std::collections::BTreeSet<_> = met.iter().collect();
                let expected = peers - usize::from(sender.is_some());
                assert_eq!([met.len(), different.len()], [expected; 2], "{topology:?} {me}");
                assert!(met.iter().all(|peer| *peer != me && Some(*peer) != sender));
            }
        }
    }
}
