//! Step-by-step tests of reads without log entries: their cost, and when they are answered.

use expect_test::expect;
use sim_core::id::{ClientId, Cluster, OpId};
use sim_core::protocol::Protocol as _;
use sim_core::rng::Ratio;
use sim_core::test_cluster::TestCluster;
use sim_core::time::{Duration, DurationRange};

use super::figures::tells;
use super::message::{Append, Entries, Entry, Message, Payload, Place};
use super::reads::Reads;
use super::tests::elect;
use super::{Config, Raft, Timer};
use crate::problem::kv::Request;
use crate::replication::machine::{Journal, Machine, Store};

pub(super) type Test = TestCluster<Raft<Store>>;

/// Servers that have heard no leader for long.
pub(super) fn store(n: u32, config: Config, mutant: Option<&'static str>) -> Test {
    let election_timeout = DurationRange::from_millis(150, 150);
    let mut test = Test::with_mutant(n, Config { election_timeout, ..config }, mutant);
    test.advance(Duration::from_secs(1));
    test
}

/// Leases, for clocks of which one may run half as fast again as another.
pub(super) fn leased() -> Config {
    let clock_drift_bound = Some(Ratio::new(1, 2));
    Config { reads: Reads::Lease, check_quorum: true, clock_drift_bound, ..Config::scripted() }
}

/// Client c0 asks a node; some time has passed.
fn ask(test: &mut Test, node: u32, sequence: u32, request: Request) {
    test.advance(Duration::from_millis(1));
    test.request(node, OpId { client: ClientId(0), sequence }, request);
}

/// It writes under the only key.
pub(super) fn put(test: &mut Test, node: u32, sequence: u32) {
    ask(test, node, sequence, Request::Put { key: 0 });
}

/// It reads what is there.
pub(super) fn get(test: &mut Test, node: u32, sequence: u32) {
    ask(test, node, sequence, Request::Get { key: 0 });
}

/// n0 leads, and one value is written.
fn written(n: u32, config: Config) -> Test {
    let mut test = store(n, config, None);
    let others: Vec<u32> = (1..n).collect();
    elect(&mut test, 0, &others);
    let all: Vec<u32> = (0..n).collect();
    test.deliver_all(&all);
    put(&mut test, 0, 0);
    test.deliver_all(&all);
    test
}

fn delivered(test: &Test) -> usize {
    test.transcript().matches(" → n").count()
}

fn answers(test: &Test) -> Vec<&str> {
    test.transcript().lines().filter(|line| line.contains("Answered(read")).collect()
}

#[test]
fn a_read_by_index_is_answered_when_a_majority_has_confirmed_the_leader() {
    let mut test = written(3, Config { reads: Reads::ReadIndex, ..Config::scripted() });
    get(&mut test, 0, 1);
    test.deliver(0, 2);
    test.deliver(2, 0);
    tells(
        &test,
        "n0 is asked c0.1",
        &expect![[r#"
        n0 is asked c0.1 get k0
          n0 Send { to: n1, message: Append(Append { term: 1, previous: 2@1, commit: 2, entries: [] }) }
          n0 Send { to: n2, message: Append(Append { term: 1, previous: 2@1, commit: 2, entries: [] }) }
        n0 → n2 Append(Append { term: 1, previous: 2@1, commit: 2, entries: [] })
          n2 SetTimer { timer: Election, after: 150ms }
          n2 Send { to: n0, message: AppendReply { term: 1, heartbeat: Some(1), outcome: Accepted { through: 2 } } }
          n2 Announce(Committed { index: 2 })
        n2 → n0 AppendReply { term: 1, heartbeat: Some(1), outcome: Accepted { through: 2 } }
          n0 Indicate { answers: Some(c0.1), indication: Answered(read c0.0) }
    "#]],
    );
}

#[test]
fn a_read_under_a_lease_is_answered_at_once_and_after_it_by_a_round() {
    let mut test = written(3, leased());
    test.fire(0, Timer::Heartbeat);
    test.deliver(0, 1);
    test.deliver(1, 0);
    test.lose_all();
    test.advance(Duration::from_millis(98));
    get(&mut test, 0, 1);
    get(&mut test, 0, 2);
    tells(
        &test,
        "n0 is asked c0.1",
        &expect![[r#"
        n0 is asked c0.1 get k0
          n0 Indicate { answers: Some(c0.1), indication: Answered(read c0.0) }
        n0 is asked c0.2 get k0
          n0 Send { to: n1, message: Append(Append { term: 1, previous: 2@1, commit: 2, entries: [] }) }
          n0 Send { to: n2, message: Append(Append { term: 1, previous: 2@1, commit: 2, entries: [] }) }
    "#]],
    );
}

#[test]
fn a_read_by_index_costs_one_round_of_heartbeats_and_a_read_under_a_lease_nothing() {
    for n in [3, 5, 7] {
        let all: Vec<u32> = (0..n).collect();
        for (config, cost) in [
            (Config { reads: Reads::ReadIndex, ..Config::scripted() }, 2 * (n as usize - 1)),
            (leased(), 0),
        ] {
            let mut test = written(n, config);
            test.fire(0, Timer::Heartbeat);
            test.deliver_all(&all);
            let (before, last) = (delivered(&test), test.state(0).log().last());
            get(&mut test, 0, 1);
            test.deliver_all(&all);
            assert_eq!(delivered(&test) - before, cost, "n = {n}");
            assert_eq!((test.state(0).log().last(), answers(&test).len()), (last, 1));
        }
    }
}

#[test]
fn reads_that_come_during_a_round_share_the_next_one() {
    let mut test = written(3, Config { reads: Reads::ReadIndex, ..Config::scripted() });
    let before = delivered(&test);
    (1..6).for_each(|sequence| get(&mut test, 0, sequence));
    assert_eq!(test.in_flight().len(), 2);
    test.deliver_all(&[0, 1, 2]);
    assert_eq!((delivered(&test) - before, answers(&test).len()), (8, 5));
}

#[test]
fn an_answer_to_an_earlier_round_confirms_nothing() {
    let mut test = written(3, Config { reads: Reads::ReadIndex, ..Config::scripted() });
    test.fire(0, Timer::Heartbeat);
    let early = [test.take(0, 1), test.take(0, 2)];
    get(&mut test, 0, 1);
    early.into_iter().for_each(|letter| test.arrive(letter));
    test.deliver(1, 0);
    assert_eq!(answers(&test), [] as [&str; 0]);
    test.deliver_all(&[0, 1, 2]);
    assert_eq!(answers(&test).len(), 1);
}

#[test]
fn a_leader_whose_reads_nobody_confirms_steps_down_and_answers_none() {
    let mut test = written(3, leased());
    test.advance(Duration::from_millis(160));
    get(&mut test, 0, 1);
    test.lose_all();
    test.fire(0, Timer::Heartbeat);
    assert_eq!(answers(&test), [] as [&str; 0]);
    assert_eq!(test.timers(0), [Timer::Election]);
    get(&mut test, 0, 2);
    assert!(test.transcript().contains("Redirect { leader: None }"));
}

#[test]
fn a_leader_whose_log_a_liar_had_cut_below_what_it_committed_answers_no_read() {
    let mut test = written(3, Config { reads: Reads::ReadIndex, ..Config::scripted() });
    put(&mut test, 0, 1);
    test.deliver_all(&[0, 1, 2]);
    assert_eq!(test.state(0).commit(), 3);
    let (previous, commit) = (Place::default(), 0);
    let entries = Entries::One(Entry { term: 5, payload: Payload::Nothing });
    test.inject(2, 0, Message::Append(Append { term: 5, previous, commit, entries }));
    elect(&mut test, 0, &[1]);
    test.deliver_all(&[0, 1]);
    assert_eq!((test.state(0).log().last().index, test.state(0).commit()), (2, 3));
    get(&mut test, 0, 2);
    test.deliver_all(&[0, 1]);
    assert_eq!(answers(&test), [] as [&str; 0]);
}

#[test]
fn who_hears_a_leader_or_has_just_begun_leaves_candidates_without_an_answer() {
    let mut test = written(3, leased());
    test.fire(2, Timer::Election);
    test.deliver(2, 1);
    assert_eq!(test.state(1).term(), 1, "n1 hears n0");
    test.lose_all();
    test.advance(Duration::from_millis(150));
    test.restart(1);
    test.fire(2, Timer::Election);
    test.deliver(2, 1);
    assert_eq!((test.state(1).term(), test.in_flight().len()), (1, 1), "n1 forgot what it heard");
    test.lose_all();
    test.advance(Duration::from_millis(150));
    test.fire(2, Timer::Election);
    test.deliver(2, 1);
    assert_eq!(test.state(1).term(), test.state(2).term());
}

#[test]
fn who_would_lose_an_election_does_not_enter_its_term() {
    let config = Config { pre_vote: true, ..Config::scripted() };
    let mut test = store(3, config, None);
    test.fire(0, Timer::Election);
    assert_eq!(test.state(0).term(), 0, "it asks first");
    test.deliver_all(&[0, 1]);
    assert_eq!(test.state(0).term(), 1);
    put(&mut test, 0, 0);
    test.deliver_all(&[0, 1]);
    test.lose_all();
    test.advance(Duration::from_millis(200));
    // n2 lacks what n0 and n1 have: neither would vote for it, though they hear nobody.
    test.fire(2, Timer::Election);
    test.deliver_all(&[1, 2]);
    assert_eq!((test.state(1).term(), test.state(2).term()), (1, 1));
    test.fire(1, Timer::Election);
    test.deliver_all(&[1, 2]);
    assert_eq!((test.state(1).term(), test.state(2).term()), (2, 2));
}

#[test]
fn a_lease_without_a_bound_or_without_followers_that_refuse_is_objected_to() {
    fn config_errors<M: Machine>(config: &Config) -> Vec<(&'static str, bool)> {
        let config_errors = Raft::<M>::config_errors(config, Cluster { n: 3 });
        config_errors.into_iter().map(|it| (&*it.path.leak(), it.runnable)).collect()
    }
    assert_eq!(config_errors::<Store>(&leased()), []);
    let lenient = Config { check_quorum: false, ..leased() };
    assert_eq!(config_errors::<Store>(&lenient), [("check_quorum", false)]);
    let unbounded = Config { clock_drift_bound: None, ..leased() };
    assert_eq!(config_errors::<Store>(&unbounded), [("clock_drift_bound", false)]);
    assert_eq!(config_errors::<Journal>(&leased()), [("reads", false)]);
}

#[test]
fn only_a_lease_makes_assumptions_about_clocks() {
    let bound = |config: &Config| {
        let contract = Raft::<Store>::contract(config, Cluster { n: 3 });
        assert_eq!(contract.liveness.clock_drift, None);
        contract.safety.clock_drift
    };
    assert_eq!(bound(&leased()), Some(Ratio::new(1, 2)));
    assert_eq!(bound(&Config { reads: Reads::ReadIndex, ..leased() }), None);
}

#[test]
fn a_heartbeat_of_an_old_term_renews_no_lease_and_confirms_no_read() {
    for config in [leased(), Config { reads: Reads::ReadIndex, ..Config::scripted() }] {
        let mut test = written(3, config);
        test.fire(0, Timer::Heartbeat);
        let Message::Append(old) = test.in_flight()[0].message.clone() else {
            panic!("no heartbeat")
        };
        test.lose_all();
        test.inject(1, 2, Message::Append(Append { term: old.term + 1, ..old.clone() }));
        test.inject(0, 2, Message::Append(old));
        let confirms = |to: u32| {
            let mut replies = test.in_flight().iter().filter(|it| it.to.0 == to);
            replies.find_map(|it| match it.message {
                Message::AppendReply { heartbeat, .. } => Some(heartbeat.is_some()),
                _ => None,
            })
        };
        assert_eq!([confirms(1), confirms(0)], [Some(true), Some(false)]);
    }
}
