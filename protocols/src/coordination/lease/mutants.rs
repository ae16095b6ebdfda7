//! A script for each planted bug.

use super::tests::{config, held, offered, seconds, take_over};
use super::{ONE_RESULT, TOKEN_ORDER, Timer};
use crate::support::mutants::{breaks, breaks_all};

#[test]
fn ls1_believes_in_a_late_grant() {
    breaks_all("LS1", |planted| {
        let mut test = offered(config(), planted);
        test.deliver(0, 1);
        test.deliver(1, 0);
        test.advance(seconds(8));
        test.fire(0, Timer::Expiry);
        test.deliver(0, 1);
        test
    });
}

#[test]
fn ls2_waits_for_a_hung_renewal() {
    breaks_all("LS2", |planted| {
        let mut test = held(config(), planted);
        test.advance(seconds(2));
        test.fire(1, Timer::Renew);
        test.advance(seconds(6));
        test.fire(0, Timer::Expiry);
        test.fire(1, Timer::Renew);
        test
    });
}

#[test]
fn ls3_accepts_the_result_of_a_former_holder() {
    breaks("LS3", ONE_RESULT, |planted| {
        let mut test = held(config(), planted);
        test.fire(1, Timer::Work);
        take_over(&mut test);
        test.deliver(1, 0);
        test.fire(2, Timer::Work);
        test.deliver(2, 0);
        test
    });
}

#[test]
fn ls3_accepts_the_write_of_a_former_leader() {
    breaks("LS3", TOKEN_ORDER, |planted| {
        let mut test = held(super::Config { lock: true, ..config() }, planted);
        test.advance(seconds(6));
        test.fire(1, Timer::Renew);
        take_over(&mut test);
        test.deliver(1, 0);
        test
    });
}

#[test]
fn ls4_grants_a_job_that_is_done() {
    breaks_all("LS4", |planted| {
        let mut test = offered(config(), planted);
        for worker in [1, 2] {
            test.deliver_all(&[0, worker]);
            if test.timers(worker).contains(&Timer::Work) {
                test.fire(worker, Timer::Work);
                test.deliver_all(&[0, worker]);
            }
        }
        test
    });
}
