//! Names what is wrong with a history, such as "20 was appended twice".
//!
//! A check finds a few operations that contradict each other. Each value is written once, so the usual contradictions
//! have a plain name. These functions only name; a history that they do not recognise is no less wrong.

use std::collections::BTreeSet;

use serde_json::Value as Json;
use sim_core::time::Time;
use sim_core::transactions::Isolation;

use super::history::Operation;
use super::workload::{Answer, Request};

/// What is wrong with a history.
#[derive(PartialEq, Eq, Debug)]
pub(super) struct Anomaly {
    pub(super) sentence: String,
    /// The places of the operations that show it.
    pub(super) operations: Vec<usize>,
}

impl Anomaly {
    pub(super) fn new(sentence: String, operations: &[&Operation]) -> Self {
        let mut seen = BTreeSet::new();
        let places = operations.iter().map(|it| it.number);
        Self { sentence, operations: places.filter(|place| seen.insert(*place)).collect() }
    }
}

pub(super) fn writer(all: &[Operation], value: u64) -> Option<&Operation> {
    all.iter().find(|operation| operation.request.written().contains(&value))
}

fn succeeded(operation: &Operation) -> Option<Time> {
    if let Some((at, Answer::Ok(_))) = operation.end { Some(at) } else { None }
}

fn precedes(earlier: &Operation, later: &Operation) -> bool {
    succeeded(earlier).is_some_and(|at| at < later.began)
}

/// What is wrong with finding this value, whatever else has happened.
fn of_origin(all: &[Operation], reader: &Operation, key: u32, value: i64) -> Option<Anomaly> {
    match u64::try_from(value).ok().and_then(|value| writer(all, value)) {
        None => Some(Anomaly::new(format!("k{key} has {value}, which nobody wrote"), &[reader])),
        Some(write) if matches!(write.end, Some((_, Answer::Fail(_)))) => {
            let sentence = format!("k{key} has {value}, although its write has failed");
            Some(Anomaly::new(sentence, &[write, reader]))
        }
        Some(_) => None,
    }
}

/// The value that a register had at some time during an operation that succeeded; `Some(None)` if it was empty.
fn state_of(operation: &Operation) -> Option<Option<i64>> {
    let result = operation.result()?;
    match operation.request {
        Request::Write(_, value) | Request::Swap(_, _, value) => Some(Some(value as i64)),
        _ if result.is_null() => Some(None),
        _ => result.as_i64().map(Some),
    }
}

/// `shown` are operations on one key that no order explains.
pub(super) fn of_registers(all: &[Operation], shown: &[&Operation]) -> Option<Anomaly> {
    for read in shown.iter().rev() {
        let (&Request::Read(key), Some(found)) = (&read.request, state_of(read)) else { continue };
        if let Some(anomaly) = found.and_then(|value| of_origin(all, read, key, value)) {
            return Some(anomaly);
        }

        let write = found.and_then(|value| writer(all, value as u64));
        for newer in shown.iter().rev().filter(|it| precedes(it, read)) {
            let Some(Some(value)) = state_of(newer).filter(|state| *state != found) else {
                continue;
            };
            // A value is older only if it was there before the write of the other began.
            let newer_write = writer(all, value as u64)?;
            let is_known =
                |it: &&Operation| state_of(it) == Some(found) && precedes(it, newer_write);
            if found.is_some() && !shown.iter().copied().chain(write).any(|it| is_known(&it)) {
                continue;
            }

            let found = found.map_or("nothing".to_owned(), |value| format!("the old {value}"));
            let how = if newer.number == newer_write.number { "acknowledged" } else { "read" };
            let sentence = format!("a read of k{key} found {found}, after {value} had been {how}");
            let mut involved = Vec::from_iter(shown.iter().copied().chain([newer_write]));
            involved.sort_by_key(|it| it.number);
            return Some(Anomaly::new(sentence, &involved));
        }
    }
    None
}

/// What the read at this place of a transaction has found, if that has succeeded.
pub(super) fn list_found(operation: &Operation, place: usize) -> Option<Vec<i64>> {
    let items = operation.result()?[place][2].as_array().into_iter().flatten();
    Some(items.filter_map(Json::as_i64).collect())
}

/// The keys that a transaction has read, each with its list, and then those that it has appended to, each with its value.
fn lists_of(operation: &Operation, with_appends: bool) -> Vec<(u32, Vec<i64>)> {
    let Request::Transaction(steps) = &operation.request else { return Vec::new() };
    let mut lists = Vec::new();
    for (place, (key, appended)) in steps.iter().enumerate() {
        match appended {
            None => lists.extend(list_found(operation, place).map(|list| (*key, list))),
            Some(value) if with_appends => lists.push((*key, vec![*value as i64])),
            Some(_) => {}
        }
    }
    lists
}

/// `shown` are transactions that no database of this level explains.
pub(super) fn of_lists(
    all: &[Operation],
    shown: &[&Operation],
    level: Isolation,
) -> Option<Anomaly> {
    for reader in shown {
        for (key, list) in lists_of(reader, false) {
            let mut seen = BTreeSet::new();
            if let Some(value) = list.iter().find(|value| !seen.insert(**value))
                && let Some(write) = writer(all, *value as u64)
            {
                let often = match list.iter().filter(|other| *other == value).count() {
                    2 => "twice".to_owned(),
                    count => format!("{count} times"),
                };
                return Some(Anomaly::new(
                    format!("{value} was appended {often} to k{key}"),
                    &[write, reader],
                ));
            }
            // The weakest level may read what is rolled back later.
            let origin = list.iter().find_map(|value| of_origin(all, reader, key, *value));
            if origin.is_some() && level > Isolation::ReadUncommitted {
                return origin;
            }
        }
    }

    // Only the strictest level promises that a transaction sees those which ended before it began.
    (level == Isolation::StrictSerializable).then(|| lacking(all, shown)).flatten()
}

/// A read that lacks a value which was there before it began.
fn lacking(all: &[Operation], shown: &[&Operation]) -> Option<Anomaly> {
    for reader in shown {
        for (key, list) in lists_of(reader, false) {
            for earlier in shown.iter().filter(|it| precedes(it, reader)) {
                let known = lists_of(earlier, true).into_iter().filter(|(own, _)| *own == key);
                let Some(value) =
                    known.flat_map(|(_, values)| values).find(|it| !list.contains(it))
                else {
                    continue;
                };

                let write = writer(all, value as u64)?;
                let how = if write.number == earlier.number { "acknowledged" } else { "read" };
                let sentence =
                    format!("a read of k{key} lacks {value}, which had been {how} before");
                return Some(Anomaly::new(sentence, &[write, earlier, reader]));
            }
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::history::History;
    use super::super::orders::{check_registers, check_transactions};
    use super::*;

    /// Operations one after the other.
    fn history(all: Vec<(Request, Answer)>) -> History {
        let mut history = History::default();
        for (number, (request, answer)) in all.into_iter().enumerate() {
            let [began, end] = [0, 1].map(|half| Time::from_nanos(2 * number as u64 + half));
            history.begin(Operation {
                number,
                client: 0,
                host: String::new(),
                request,
                began,
                end: None,
            });
            history.end(number, answer, end);
        }
        history
    }

    fn named(result: Result<bool, Anomaly>) -> (String, Vec<usize>) {
        let anomaly = result.expect_err("the history is wrong");
        (anomaly.sentence, anomaly.operations)
    }

    const DONE: Answer = Answer::Ok(Json::Null);

    fn failed() -> Answer {
        Answer::Fail(String::new())
    }

    fn unknown() -> Answer {
        Answer::Info(String::new())
    }

    #[test]
    fn the_usual_anomalies_of_a_register_are_named() {
        let write = |value, answer| (Request::Write(1, value), answer);
        let read = |value: Json| (Request::Read(1), Answer::Ok(value));
        for (all, expected) in [
            (
                vec![write(5, DONE), read(Json::Null)],
                "a read of k1 found nothing, after 5 had been acknowledged",
            ),
            (
                vec![write(3, DONE), write(5, DONE), read(json!(3))],
                "a read of k1 found the old 3, after 5 had been acknowledged",
            ),
            (
                vec![write(3, DONE), write(5, unknown()), read(json!(5)), read(json!(3))],
                "a read of k1 found the old 3, after 5 had been read",
            ),
            (vec![write(3, failed()), read(json!(3))], "k1 has 3, although its write has failed"),
            (vec![read(json!(-7))], "k1 has -7, which nobody wrote"),
            (
                vec![write(3, DONE), (Request::Swap(1, 4, 5), DONE)],
                "no order of these operations that respects real time gives their answers",
            ),
        ] {
            assert_eq!(named(check_registers(&history(all))).0, expected);
        }
        let late = vec![write(3, unknown()), write(5, DONE), read(json!(3))];
        assert_eq!(check_registers(&history(late)), Ok(true));
    }

    #[test]
    fn an_anomaly_of_a_list_cites_the_append() {
        let append = |value, answer| (Request::Transaction(vec![(0, Some(value))]), answer);
        let read = |list: &[u64]| {
            (Request::Transaction(vec![(0, None)]), Answer::Ok(json!([["r", "k0", list]])))
        };
        let check = |all| check_transactions(&history(all), Isolation::StrictSerializable);
        for (all, sentence, cited) in [
            (
                vec![append(10, DONE), append(20, DONE), read(&[10, 20, 20])],
                "20 was appended twice to k0",
                vec![1, 2],
            ),
            (
                vec![append(20, DONE), read(&[20, 20, 20])],
                "20 was appended 3 times to k0",
                vec![0, 1],
            ),
            (
                vec![append(10, DONE), read(&[])],
                "a read of k0 lacks 10, which had been acknowledged before",
                vec![0, 1],
            ),
            (
                vec![append(10, failed()), read(&[10])],
                "k0 has 10, although its write has failed",
                vec![0, 1],
            ),
        ] {
            assert_eq!(named(check(all)), (sentence.to_owned(), cited));
        }

        let stale = history(vec![append(10, DONE), read(&[])]);
        assert_eq!(check_transactions(&stale, Isolation::Serializable), Ok(true));
    }
}
