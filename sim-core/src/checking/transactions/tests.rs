//! Histories of transactions with known anomalies.

use super::Isolation::{
    ReadCommitted, ReadUncommitted, Serializable, SnapshotIsolation, StrictSerializable,
};
use super::*;
use crate::values::rng::{Random as _, Stream, Streams};
use crate::values::time::Time;

const LEVELS: [Isolation; 5] =
    [ReadUncommitted, ReadCommitted, SnapshotIsolation, Serializable, StrictSerializable];
const WRITES: [fn(u32, i64) -> Step; 2] = [Step::Append, Step::Write];

fn done(from: u64, to: u64, call: Vec<Step>) -> Transaction {
    let outcome = CallOutcome::Ok { at: Time::from_nanos(to), result: () };
    Operation { invoked: Time::from_nanos(from), call, outcome }
}

/// Berenson et al. 1995, table 4, and Adya 1999.
#[test]
fn each_level_forbids_the_anomalies_that_the_literature_names() {
    let (none, one) = (|key| Step::Read(key, vec![]), |key| Step::Read(key, vec![1]));
    for w in WRITES {
        for (name, weakest, steps) in [
            (
                "dirty write",
                ReadUncommitted,
                vec![
                    vec![w(0, 1), Step::Read(1, vec![4]), w(1, 2)],
                    vec![w(1, 4), one(0), w(0, 3)],
                ],
            ),
            ("intermediate read", ReadCommitted, vec![vec![w(0, 1), w(0, 2)], vec![one(0)]]),
            ("circular flow", ReadCommitted, vec![vec![w(0, 1), one(1)], vec![w(1, 1), one(0)]]),
            (
                "lost update",
                SnapshotIsolation,
                vec![vec![none(0), w(0, 1)], vec![none(0), w(0, 2)]],
            ),
            ("read skew", SnapshotIsolation, vec![vec![w(0, 1), w(1, 1)], vec![none(0), one(1)]]),
            (
                "long fork",
                SnapshotIsolation,
                vec![vec![w(0, 1)], vec![w(1, 1)], vec![one(0), none(1)], vec![none(0), one(1)]],
            ),
            ("write skew", Serializable, vec![vec![none(0), w(1, 1)], vec![none(1), w(0, 1)]]),
            ("stale read", StrictSerializable, vec![vec![w(0, 1)], vec![none(0)]]),
        ] {
            let history: Vec<_> = (0..).zip(steps).map(|(at, steps)| done(at, at, steps)).collect();
            for level in LEVELS {
                let expected = (level < weakest).then_some(true);
                assert_eq!(check(&history, level, 1_000).ok(), expected, "{name} under {level:?}");
            }
        }
    }
}

#[test]
fn a_read_of_its_own_appends_shows_the_place_of_a_transaction() {
    use Step::{Append, Read};
    for (weakest, steps) in [
        (
            ReadUncommitted,
            [vec![Append(0, 1), Read(0, vec![1])], vec![Append(0, 2), Read(0, vec![2])]],
        ),
        (
            ReadCommitted,
            [
                vec![Append(0, 1), Read(0, vec![1]), Read(1, vec![2])],
                vec![Append(0, 2), Append(1, 2)],
            ],
        ),
    ] {
        let history = steps.map(|steps| done(0, 1, steps));
        for level in LEVELS {
            assert_eq!(check(&history, level, 1_000).is_ok(), level < weakest, "{level:?}");
        }
    }
}

/// The steps with what they find, one after the other.
fn executed(steps: &[Step], state: &mut [Vec<i64>; 2]) -> Vec<Step> {
    let mut steps = steps.to_vec();
    for step in &mut steps {
        let held = &mut state[step.key() as usize];
        match step {
            Step::Read(_, found) => found.clone_from(held),
            Step::Append(_, value) => held.push(*value),
            Step::Write(_, value) => *held = vec![*value],
        }
    }
    steps
}

/// The definition: all orders are tried.
fn has_order(left: &[Transaction], state: &[Vec<i64>; 2], keeps_time: bool) -> bool {
    let end = |it: &Transaction| {
        if let CallOutcome::Ok { at, .. } = it.outcome { Some(at) } else { None }
    };
    let Some(first_end) = left.iter().filter_map(end).min() else { return true };
    (0..left.len()).any(|at| {
        let (mut left, mut state) = (left.to_vec(), state.clone());
        let next = left.remove(at);
        next.outcome != CallOutcome::Failed
            && (!keeps_time || next.invoked <= first_end)
            && (executed(&next.call, &mut state) == next.call
                || next.outcome == CallOutcome::Unknown)
            && has_order(&left, &state, keeps_time)
    })
}

#[test]
fn verdicts_are_those_of_trying_all_orders() {
    let mut rng = Streams::new(1).chacha(Stream::Application, 0);
    let mut valid = 0;
    for round in 0..sampling::size(1_000_usize, 4_000) {
        let (mut states, mut history) = (vec![[vec![], vec![]]], Vec::new());
        for place in 0..5 {
            let steps: Vec<Step> = (0..=rng.below(3))
                .map(|at| match (rng.below(2), rng.below(2) as u32) {
                    (0, key) => Step::Read(key, vec![]),
                    (_, key) => WRITES[round % 2](key, (10 * place + at) as i64),
                })
                .collect();
            let (mut stale, mut state) = (
                states[place.saturating_sub(rng.below(3)) as usize].clone(),
                states[place as usize].clone(),
            );
            executed(&steps, &mut state);
            states.push(state);
            let mut transaction = done(place, place + rng.below(4), executed(&steps, &mut stale));
            match rng.below(12) {
                0 => transaction.outcome = CallOutcome::Failed,
                1 => transaction.outcome = CallOutcome::Unknown,
                _ => {}
            }
            history.push(transaction);
        }
        let holds = LEVELS.map(|level| check(&history, level, 100_000));
        for pair in holds.windows(2) {
            assert!(pair[0].is_ok() || pair[1] != Ok(true), "a weaker level fails: {history:?}");
        }
        for level in [Serializable, StrictSerializable] {
            let expected = has_order(&history, &states[0], level == StrictSerializable);
            assert_eq!(
                check(&history, level, 100_000).ok(),
                expected.then_some(true),
                "{level:?}: {history:?}"
            );
            assert!(
                !expected || check(&history, SnapshotIsolation, 100_000) == Ok(true),
                "{history:?}"
            );
            valid += u32::from(expected);
        }
    }
    assert!(sampling::size(250..1_750, 1_000..7_000).contains(&valid), "{valid}");
}
