//! Leases step by step, and their settings.

use sim_core::latency::Latency;
use sim_core::rng::{Random as _, Stream, Streams};
use sim_core::test_cluster::TestCluster;

use super::config::Acknowledge;
use super::config::GiveUp;
use super::config::Overrides;
use super::config::Renew;
use super::*;
use crate::support::mutants::{Planted, broken};

pub(super) type Test = TestCluster<Lease>;

pub(super) const fn seconds(count: u64) -> Duration {
    Duration::from_secs(count)
}

/// A lease of 8 s, which is renewed every 2 s and given up after 6 s.
pub(super) fn config() -> Config {
    Config { lease: seconds(8), takes: Latency::Constant(seconds(5)), ..Config::default() }
}

/// Two workers that were both offered one job.
pub(super) fn offered(config: Config, planted: Planted) -> Test {
    let mut test = Test::with_mutant(3, config, planted);
    test.request(0, OpId::default(), Submit { size: 0 });
    test
}

/// The same after n1 has begun, and n2 has heard nothing.
pub(super) fn held(config: Config, planted: Planted) -> Test {
    let mut test = offered(config, planted);
    test.deliver_all(&[0, 1]);
    test.lose_all();
    test
}

/// The lease of n1 expires, and n2 takes the job.
pub(super) fn take_over(test: &mut Test) {
    test.advance(seconds(8));
    test.fire(0, Timer::Expiry);
    test.deliver_all(&[0, 2]);
}

fn count(test: &Test, part: &str) -> usize {
    test.transcript().matches(part).count()
}

#[test]
fn fencing_decides_which_results_count() {
    let cases: [(Fencing, [u32; 2], &[&str]); 6] = [
        (Fencing::None, [1, 2], &[ONE_HOLDER, ONE_RESULT]),
        (Fencing::None, [2, 1], &[ONE_HOLDER, ONE_RESULT, TOKEN_ORDER]),
        (Fencing::HighestSeen, [1, 2], &[ONE_HOLDER, ONE_RESULT]),
        (Fencing::HighestSeen, [2, 1], &[ONE_HOLDER]),
        (Fencing::Current, [1, 2], &[ONE_HOLDER]),
        (Fencing::Current, [2, 1], &[ONE_HOLDER]),
    ];
    for (fencing, order, expected) in cases {
        let mut test = held(Config { fencing, ..config() }, None);
        take_over(&mut test);
        test.lose_all();
        for worker in order {
            test.fire(worker, Timer::Work);
            test.deliver_all(&[0, worker]);
        }
        assert_eq!(broken(&test), expected, "{fencing:?}, {order:?}");
    }
}

#[test]
fn repeated_claim_and_result_count_once() {
    let mut test = offered(Config { fencing: Fencing::None, ..config() }, None);
    test.deliver(0, 1);
    test.duplicate(1, 0);
    test.deliver_all(&[0, 1]);
    test.fire(1, Timer::Work);
    test.duplicate(1, 0);
    test.deliver_all(&[0, 1]);
    assert_eq!((count(&test, "Began("), broken(&test)), (1, Vec::new()));
}

#[test]
fn restarted_keeper_honours_its_lease() {
    let mut test = held(config(), None);
    test.restart(0);
    assert!(test.in_flight().is_empty(), "the job is offered again");
    take_over(&mut test);
    assert_eq!(count(&test, "Began(c0.0, 2)"), 1, "{}", test.transcript());
}

#[test]
fn last_attempt_leaves_a_dead_letter() {
    let mut test = held(Config { attempts: Some(1), ..config() }, None);
    take_over(&mut test);
    assert_eq!((count(&test, "Began("), count(&test, "Closed(c0.0, Failed)")), (1, 1));
}

#[test]
fn only_an_atomic_claim_has_one_winner() {
    for (claim, executions) in [(Claim::Atomic, 1), (Claim::ReadThenWrite, 2)] {
        let mut test = offered(Config { claim, ..config() }, None);
        test.deliver_all(&[0, 1, 2]);
        assert_eq!(count(&test, "Began("), executions);
    }
}

#[test]
fn worker_has_its_own_lease() {
    let own = Overrides { lease: Some(seconds(20)), ..Overrides::default() };
    let mut test = held(Config { workers: [(NodeId(1), own)].into(), ..config() }, None);
    take_over(&mut test);
    assert_eq!(count(&test, "Expired"), 0);
    test.advance(seconds(4));
    take_over(&mut test);
    assert_eq!(count(&test, "Began("), 2);
}

#[test]
fn contract_follows_from_the_settings() {
    let contract = |config| Lease::contract(&config, Cluster { n: 3 });
    let unfenced = || Config { fencing: Fencing::None, ..config() };
    let cases: [(Config, &[&str]); 6] = [
        (config(), &[NO_JOB_LOST, ONE_RESULT, TOKEN_ORDER]),
        (Config { fencing: Fencing::HighestSeen, ..config() }, &[NO_JOB_LOST, TOKEN_ORDER]),
        (unfenced(), &[NO_JOB_LOST]),
        (
            Config { attempts: Some(1), ..unfenced() },
            &[NO_JOB_LOST, ONE_HOLDER, ONE_RESULT, TOKEN_ORDER],
        ),
        (Config { attempts: Some(1), claim: Claim::ReadThenWrite, ..unfenced() }, &[NO_JOB_LOST]),
        (
            Config { acknowledge: Acknowledge::Before, ..unfenced() },
            &[ONE_HOLDER, ONE_RESULT, TOKEN_ORDER],
        ),
    ];
    for (config, safety) in cases {
        assert_eq!(contract(config).promise.0, [safety, &[TERMINATION]].concat());
    }
    assert_eq!(contract(config()).safety.clock_drift, Some(Ratio::new(330_000, 1_000_000)));
    assert_eq!(contract(Config { renew: Some(Renew::Never), ..config() }).safety.clock_drift, None);
}

#[test]
fn notations_read_what_they_write() {
    let mut draw = Streams::new(69).key(Stream::Load).member(0);
    for _ in 0..1_000 {
        let time = Duration::from_nanos(draw.next_u64() >> (5 + draw.below(59)));
        for renew in [Renew::Never, Renew::Every(time)] {
            assert_eq!(renew.to_string().parse(), Ok(renew));
        }
        for give_up in [GiveUp::Never, GiveUp::Refusal, GiveUp::After(time)] {
            assert_eq!(give_up.to_string().parse(), Ok(give_up));
        }
        let bare = time.as_nanos().to_string();
        assert!(bare.parse::<Renew>().is_err() && bare.parse::<GiveUp>().is_err(), "{bare}");
    }
}
