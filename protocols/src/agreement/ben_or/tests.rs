//! Ben-Or's protocols at the table, step by step.

use sim_core::id::ClientId;
use sim_core::message::{Forger, Lie, Message as _};
use sim_core::rng::{Stream, Streams};
use sim_core::test_cluster::TestCluster;
use sim_core::time::Duration;

use super::*;

const A: Choice = Choice::new(0, 2);
const B: Choice = Choice::new(1, 2);

type Test = TestCluster<BenOr>;

const fn op(client: u32) -> OpId {
    OpId { client: ClientId(client), sequence: 0 }
}

fn byzantine() -> Config {
    Config { faults: Faults::Byzantine, ..Config::default() }
}

fn all(n: u32) -> Vec<u32> {
    (0..n).collect()
}

/// Asks everybody; each hears itself.
fn seat(opinions: &[Choice], config: Config) -> Test {
    let mut test = Test::new(opinions.len() as u32, config);
    for (node, opinion) in (0..).zip(opinions) {
        test.request(node, op(node), Propose::from(*opinion));
        test.deliver_all(&[node]);
    }
    test
}

fn decisions(test: &Test, n: u32) -> Vec<Option<Choice>> {
    (0..n).map(|node| test.state(node).decided).collect()
}

const fn report(round: u64, choice: Choice) -> Message {
    Message::Report { round, choice, again: false }
}

const fn proposal(round: u64, choice: Option<Choice>) -> Message {
    Message::Proposal { round, choice, again: false }
}

#[test]
fn where_all_want_the_same_one_round_decides_it() {
    for config in [Config::default(), byzantine()] {
        for n in [1, 2, 3, 6, 11] {
            for choice in [A, B] {
                let mut test = seat(&vec![choice; n as usize], config.clone());
                test.deliver_all(&all(n));
                assert_eq!(decisions(&test, n), vec![Some(choice); n as usize]);
                assert!((0..n).all(|node| test.state(node).concluded == Some((1, choice))));
                let lines = || test.transcript().lines();
                let crossed = lines().filter(|line| {
                    let ends = line.split_once(" → ");
                    ends.is_some_and(|(from, rest)| !rest.starts_with(&format!("{from} ")))
                });
                // Report, proposal and last word, each to each.
                assert_eq!(crossed.count() as u32, 3 * n * (n - 1), "n = {n}");
                assert_eq!(test.violations(), []);
            }
        }
    }
}

#[test]
fn divided_nodes_decide_some_round_and_all_the_same() {
    for coin in [Coin::Local, Coin::Common] {
        for (n, config) in [(5, Config::default()), (6, byzantine())] {
            for salt in 0..20 {
                let opinions: Vec<_> = (0..n).map(|node| [A, B][node as usize % 2]).collect();
                let mut test = seat(&opinions, Config { coin, salt, ..config.clone() });
                test.deliver_all(&all(n));
                let decided = decisions(&test, n);
                assert!(decided[0].is_some() && decided.iter().all(|it| *it == decided[0]));
                assert_eq!(test.violations(), []);
            }
        }
    }
}

#[test]
fn thresholds_are_those_of_the_paper() {
    let of = |config: &Config, n| {
        let Thresholds { heard, propose, adopt, decide, believe } =
            config.thresholds(Cluster { n });
        [heard, propose, adopt, decide, believe]
    };
    assert_eq!(of(&Config::default(), 3), [2, 2, 1, 2, 1]);
    assert_eq!(of(&Config::default(), 5), [3, 3, 1, 3, 1]);
    assert_eq!(of(&Config { resilience: Some(1), ..Config::default() }, 5), [4, 3, 1, 2, 1]);
    assert_eq!(of(&byzantine(), 6), [5, 4, 2, 4, 2]);
    assert_eq!(of(&byzantine(), 11), [9, 7, 3, 7, 3]);
}

#[test]
fn thresholds_carry_the_lemmas_of_the_proof() {
    for n in 1..200 {
        for t in 0..=Config::default().survivable(Cluster { n }) {
            let config = Config { resilience: Some(t), ..Config::default() };
            let needed = config.thresholds(Cluster { n });
            assert!(needed.propose <= needed.heard, "n = {n}, t = {t}: the alive can agree");
            assert!(2 * needed.propose > n, "n = {n}, t = {t}: nobody proposes otherwise");
            assert!(needed.decide > t, "n = {n}, t = {t}: all hear one who proposes it");
            assert!(needed.decide <= needed.heard);
        }
        for t in 0..=byzantine().survivable(Cluster { n }) {
            let config = Config { resilience: Some(t), ..byzantine() };
            let needed = config.thresholds(Cluster { n });
            // Who agree are heard together but for t silent ones, and t liars among those heard.
            assert!(n - 2 * t >= needed.propose, "n = {n}, t = {t}: unanimity decides");
            assert!(2 * needed.propose > n + t, "n = {n}, t = {t}: nobody proposes otherwise");
            assert!(needed.decide - 2 * t >= needed.adopt, "n = {n}, t = {t}: all adopt");
            assert!(needed.adopt > t && needed.believe > t, "n = {n}, t = {t}: not on lies alone");
        }
    }
}

#[test]
fn a_node_hears_the_first_word_of_each_and_waits_for_enough() {
    let mut test = seat(&[A, A, A, B, B], Config::default());
    for choice in [B, A, B] {
        test.inject(1, 0, report(1, choice));
    }
    test.inject(7, 0, report(1, B));
    assert_eq!(test.state(0).said[&1].proposal, None, "two of five were heard");
    test.inject(2, 0, report(1, A));
    assert_eq!(test.state(0).said[&1].proposal, Some(None), "two of five want A, and one B");
    assert_eq!(test.state(0).heard[&1].reports.len(), 3);
}

#[test]
fn a_proposal_is_adopted_and_enough_of_them_decide() {
    for (proposals, decided, next) in
        [([Some(A), None], None, Some(A)), ([Some(A), Some(A)], Some(A), None)]
    {
        let mut test = seat(&[A, B, B, A, A], Config::default());
        (3..5).for_each(|from| test.inject(from, 0, report(1, A)));
        test.deliver_all(&[0]);
        assert_eq!(test.state(0).said[&1].proposal, Some(Some(A)));
        for (from, choice) in (1..).zip(proposals) {
            test.inject(from, 0, proposal(1, choice));
        }
        assert_eq!(test.state(0).decided, decided);
        assert_eq!(test.state(0).said.get(&2).map(|words| words.report), next);
    }
}

#[test]
fn one_proposal_of_a_possible_liar_is_not_adopted() {
    let salt = (0..).find(|salt| common_coin(*salt, 1, 2) == B).unwrap();
    for (liars, next) in [(1, B), (2, A)] {
        let config = Config { coin: Coin::Common, salt, ..byzantine() };
        let mut test = seat(&[B, A, A, A, B, B], config);
        (1..5).for_each(|from| test.deliver(from, 0));
        test.deliver_all(&[0]);
        assert_eq!(test.state(0).said[&1].proposal, Some(None));
        for from in 1..5 {
            test.inject(from, 0, proposal(1, (from <= liars).then_some(A)));
        }
        assert_eq!(test.state(0).said[&2].report, next, "{liars} propose A");
    }
}

#[test]
fn the_last_word_of_one_is_enough_among_the_honest_and_of_more_than_t_among_liars() {
    let done = Message::Decided { round: 4, choice: B };
    let mut test = seat(&[A, A, A], Config::default());
    test.inject(1, 0, done.clone());
    assert_eq!((test.state(0).decided, test.state(0).concluded), (Some(B), Some((4, B))));
    let mut test = seat(&[A; 6], byzantine());
    test.inject(1, 0, done.clone());
    test.inject(1, 0, done.clone());
    assert_eq!(test.state(0).decided, None);
    test.inject(2, 0, done);
    assert_eq!(test.state(0).decided, Some(B));
    assert_eq!(test.state(0).concluded, None, "the others may need its words");
    assert_eq!(test.timers(0), [Timer::Repeat]);
}

#[test]
fn the_last_word_stands_for_all_later_rounds_and_no_earlier_one() {
    for (round, stands) in [(0, true), (1, false)] {
        let mut test = seat(&[A; 6], byzantine());
        test.inject(1, 0, Message::Decided { round, choice: A });
        let heard = &test.state(0).heard[&1];
        assert_eq!(heard.reports.contains_key(&NodeId(1)), stands);
        assert_eq!(heard.proposals.contains_key(&NodeId(1)), stands);
    }
    // It is remembered until the node gets to a later round.
    let mut test = seat(&[A, A, A, B, B, B], byzantine());
    test.inject(5, 0, Message::Decided { round: 1, choice: B });
    (1..5).for_each(|from| test.deliver(from, 0));
    test.deliver_all(&[0]);
    (1..5).for_each(|from| test.inject(from, 0, proposal(1, None)));
    assert_eq!(test.state(0).round, 2);
    assert_eq!(test.state(0).heard[&2].proposals[&NodeId(5)], Some(B));
}

#[test]
fn who_is_behind_is_helped_by_who_is_further() {
    let mut test = seat(&[A, A, B, B, A], Config::default());
    test.deliver_all(&[0, 1, 2]);
    let ahead = test.state(0).decided;
    assert!(ahead.is_some());
    // All that was said to n3 and n4 is lost; their repeats are answered.
    test.lose_all();
    for node in [3, 4] {
        test.fire(node, Timer::Repeat);
    }
    test.deliver_all(&all(5));
    assert_eq!(decisions(&test, 5), [ahead; 5]);
    assert_eq!(test.violations(), []);
}

#[test]
fn who_is_further_but_undecided_says_again_what_it_said_long_ago() {
    let mut test = seat(&[A, A, B, B, A], Config::default());
    // n0 to n2 hear of each other two A and one B, and propose nothing.
    for (from, to) in [(1, 0), (2, 0), (0, 1), (2, 1), (0, 2), (1, 2)] {
        test.deliver(from, to);
        test.deliver_all(&[to]);
    }
    for (from, to) in [(1, 0), (2, 0)] {
        test.deliver(from, to);
    }
    assert_eq!((test.state(0).round, test.state(0).decided), (2, None));
    test.lose_all();
    test.inject(3, 0, Message::Report { round: 1, choice: B, again: true });
    let sent: Vec<_> = test.in_flight().iter().map(|letter| letter.message.clone()).collect();
    assert_eq!(sent, [report(1, A), proposal(1, None)]);
    // One who repeats itself in the same round gets no answer: n0 repeats itself too.
    test.lose_all();
    test.inject(3, 0, Message::Report { round: 2, choice: B, again: true });
    assert!(test.in_flight().iter().all(|letter| letter.to != NodeId(3)));
}

#[test]
fn a_later_life_says_what_the_earlier_ones_said() {
    let mut test = seat(&[A, A, B], Config::default());
    test.deliver(1, 0);
    test.deliver_all(&[0]);
    assert_eq!(test.state(0).said[&1].proposal, Some(Some(A)));
    let before = test.state(0).said.clone();
    test.lose_all();
    test.restart(0);
    assert_eq!(test.state(0).said, before);
    let again: Vec<_> = test.in_flight().iter().map(|letter| letter.message.clone()).collect();
    let report = Message::Report { round: 1, choice: A, again: true };
    let proposal = Message::Proposal { round: 1, choice: Some(A), again: true };
    assert_eq!(again, [report.clone(), report, proposal.clone(), proposal]);
    test.request(0, op(0), Propose::from(B));
    assert_eq!(test.state(0).said, before, "it was asked before");
    test.deliver_all(&all(3));
    for node in 0..3 {
        if test.timers(node).contains(&Timer::Repeat) {
            test.fire(node, Timer::Repeat);
        }
        test.deliver_all(&all(3));
    }
    assert!(decisions(&test, 3).iter().all(Option::is_some));
    assert_eq!(test.violations(), []);
}

#[test]
fn a_decision_outlives_a_reboot_and_is_said_again() {
    let mut test = seat(&[A; 3], Config::default());
    test.deliver_all(&all(3));
    test.restart(1);
    assert_eq!(test.state(1).concluded, Some((1, A)));
    let last = Message::Decided { round: 1, choice: A };
    assert!(test.in_flight().iter().all(|letter| letter.message == last));
    assert_eq!(test.in_flight().len(), 2);
    assert_eq!(test.violations(), []);
}

#[test]
fn who_is_asked_about_three_options_gives_up_and_about_one_decides() {
    let three = Choice::new(0, 3);
    let test = seat(&[three; 3], Config::default());
    assert_eq!(test.transcript().matches("indication: Undecided").count(), 3);
    assert!(test.in_flight().is_empty());
    let only = Choice::new(0, 1);
    let mut test = seat(&[only; 3], Config::default());
    test.deliver_all(&all(3));
    assert_eq!(decisions(&test, 3), [Some(only); 3]);
}

#[test]
fn the_common_coin_is_the_same_for_all_and_fair_over_rounds_and_salts() {
    let heads = |mut tosses: Vec<Choice>| {
        tosses.retain(|side| *side == A);
        tosses.len()
    };
    // A fair coin misses this in one of a hundred thousand million cases.
    let fair = 4_660..=5_340;
    assert!(fair.contains(&heads((0..10_000).map(|round| common_coin(3, round, 2)).collect())));
    assert!(fair.contains(&heads((0..10_000).map(|salt| common_coin(salt, 1, 2)).collect())));
}

#[test]
fn silence_is_kept_where_repeating_is_switched_off() {
    let test = seat(&[A, B], Config { retransmit: Duration::ZERO, ..Config::default() });
    assert!((0..2).all(|node| test.timers(node).is_empty()));
}

#[test]
fn lies_are_about_the_choice_or_the_round() {
    let forger = &mut Forger::without_keys(Streams::new(0).key(Stream::Adversary).member(0));
    let mut forge = |message: &Message, lie| message.forge(lie, forger);
    let done = |round, choice| Message::Decided { round, choice };
    assert_eq!(forge(&report(2, A), Lie::Content), Some(report(2, B)));
    assert_eq!(forge(&proposal(2, Some(B)), Lie::Content), Some(proposal(2, Some(A))));
    assert_eq!(forge(&done(2, A), Lie::Content), Some(done(2, B)));
    assert_eq!(forge(&proposal(2, None), Lie::Content), None);
    assert_eq!(forge(&report(2, Choice::new(0, 1)), Lie::Content), None);
    for mut message in [report(2, A), proposal(2, None), done(2, A)] {
        let mut lie = forge(&message, Lie::Round).expect("a lie");
        assert!((3..=12).contains(lie.round_mut()), "{lie:?}");
        *message.round_mut() = *lie.round_mut();
        assert_eq!(message, lie, "nothing else changes");
        assert_eq!(forge(&message, Lie::Time), None);
        assert_eq!(forge(&message, Lie::Accusation), None);
    }
}

#[test]
fn too_little_resilience_is_objected_to_and_not_promised() {
    let with = |config: Config, n, resilience| {
        let (config, cluster) = (Config { resilience, ..config }, Cluster { n });
        let runnable = BenOr::config_errors(&config, cluster).first().map(|it| it.runnable);
        let contract = BenOr::contract(&config, cluster);
        (runnable, contract.safety.byzantine, contract.liveness.faulty)
    };
    assert_eq!(with(Config::default(), 5, None), (None, 0, 2));
    assert_eq!(with(Config::default(), 4, None), (None, 0, 1));
    assert_eq!(with(Config::default(), 4, Some(2)), (Some(true), 0, 1));
    assert_eq!(with(Config::default(), 4, Some(4)), (Some(false), 0, 1));
    assert_eq!(with(byzantine(), 6, None), (None, 1, 1));
    assert_eq!(with(byzantine(), 5, None), (None, 0, 0));
    assert_eq!(with(byzantine(), 5, Some(1)), (Some(true), 0, 0));
    assert_eq!(with(byzantine(), 11, Some(1)), (None, 1, 1));
}

#[test]
fn each_message_has_a_kind_of_its_own() {
    let messages = [
        Message::Report { round: 1, choice: A, again: false },
        Message::Proposal { round: 1, choice: None, again: false },
        Message::Decided { round: 1, choice: A },
    ];
    let kinds = messages.map(|message| Message::KINDS[message.kind()]);
    assert_eq!(kinds, ["report", "proposal", "decided"]);
}
