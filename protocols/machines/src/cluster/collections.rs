//! The checks of the workloads `set` and `queue`.
//!
//! Each value is written once, so these need no search for an order, however many operations are open.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value as Json;
use sim_core::time::Time;

use super::anomaly::Anomaly;
use super::history::Operation;
use super::keys::{Client, Delivery};
use super::workload::{Answer, Request};

/// The property of `set`, and that of `queue` and `stream`.
pub(super) const READS: &str = "reads";
pub(super) const DELIVERY: &str = "delivery";

/// What a queue promises.
#[derive(Clone, Copy)]
pub(super) struct Promise {
    pub(super) is_once: bool,
    pub(super) is_ordered: bool,
}

impl Promise {
    pub(super) fn of(client: &Client) -> Self {
        Self {
            is_once: client.delivery != Some(Delivery::AtLeastOnce),
            is_ordered: client.ordered != Some(false),
        }
    }
}

/// An operation that has found something.
struct Reading<'a> {
    by: &'a Operation,
    end: Time,
    values: Vec<i64>,
}

fn writes(operations: &[Operation]) -> BTreeMap<i64, &Operation> {
    let mut writes = BTreeMap::new();
    for operation in operations {
        if let Request::Add(value) | Request::Enqueue(value) = operation.request {
            writes.insert(value as i64, operation);
        }
    }
    writes
}

fn acknowledged(write: &Operation) -> Option<Time> {
    if let Some((at, Answer::Ok(_))) = write.end { Some(at) } else { None }
}

/// The reads and dequeues that have succeeded, in the order of their ends.
fn findings(operations: &[Operation]) -> Vec<Reading<'_>> {
    let mut all = Vec::new();
    for by in operations {
        if let (Request::ReadAll | Request::Dequeue, Some((end, Answer::Ok(value)))) =
            (&by.request, &by.end)
        {
            let items = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
            all.push(Reading {
                by,
                end: *end,
                values: items.iter().filter_map(Json::as_i64).collect(),
            });
        }
    }
    all.sort_by_key(|found| found.end);
    all
}

/// Each value that is found must come from a write that may have taken effect by then.
fn check_origins(writes: &BTreeMap<i64, &Operation>, all: &[Reading<'_>]) -> Result<(), Anomaly> {
    for Reading { by, end, values } in all {
        for value in values {
            match writes.get(value) {
                Some(write) if matches!(write.end, Some((_, Answer::Fail(_)))) => {
                    let sentence = format!("{value} is there, although its write has failed");
                    return Err(Anomaly::new(sentence, &[write, by]));
                }
                Some(write) if write.began <= *end => {}
                _ => return Err(Anomaly::new(format!("nobody has written {value}"), &[by])),
            }
        }
    }
    Ok(())
}

pub(super) fn check_set(operations: &[Operation], allows_stale: bool) -> Result<(), Anomaly> {
    let (writes, reads) = (writes(operations), findings(operations));
    check_origins(&writes, &reads)?;
    for read in &reads {
        let mut seen = BTreeSet::new();
        if let Some(value) = read.values.iter().find(|value| !seen.insert(**value)) {
            return Err(Anomaly::new(
                format!("a read has {value} twice"),
                &[writes[value], read.by],
            ));
        }
    }

    match stale_read(operations).filter(|_| !allows_stale) {
        Some((value, both)) => {
            Err(Anomaly::new(format!("a read lacks {value}, which was there"), &both))
        }
        None => Ok(()),
    }
}

/// The first value that a read lacks, with the operation that had shown it before, and that read.
pub(super) fn stale_read(operations: &[Operation]) -> Option<(i64, [&Operation; 2])> {
    let mut known = BTreeMap::new();
    for (value, write) in writes(operations) {
        known.extend(acknowledged(write).map(|at| (value, (at, write))));
    }
    for read in findings(operations).iter().filter(|it| it.by.request == Request::ReadAll) {
        let found = BTreeSet::from_iter(&read.values);
        for (value, (since, shown_by)) in &known {
            if *since < read.by.began && !found.contains(value) {
                return Some((*value, [shown_by, read.by]));
            }
        }
        for value in &read.values {
            known.entry(*value).or_insert((read.end, read.by));
        }
    }
    None
}

/// A dequeue may find nothing at any time, as the poll of a broker does. The last round notices a value that never comes.
pub(super) fn check_queue(operations: &[Operation], promise: Promise) -> Result<(), Anomaly> {
    let (writes, dequeues) = (writes(operations), findings(operations));
    check_origins(&writes, &dequeues)?;

    let mut first_deliveries = BTreeMap::new();
    // After each first delivery: its end, and the enqueue and the dequeue of the newest value so far.
    let mut newest: Vec<(Time, [&Operation; 2])> = Vec::new();
    for Reading { by, end, values } in &dequeues {
        let [value] = values[..] else { continue };
        if let Some(first) = first_deliveries.get(&value) {
            if promise.is_once {
                let advice = "If that is allowed, set client.delivery = \"at-least-once\"";
                return Err(Anomaly::new(
                    format!("{value} came out twice. {advice}"),
                    &[writes[&value], *first, by],
                ));
            }
            continue;
        }
        first_deliveries.insert(value, *by);

        let write = writes[&value];
        let earlier = newest.partition_point(|(at, _)| *at < by.began).checked_sub(1);
        if let Some((taken, [later_write, later_dequeue])) = earlier.map(|place| newest[place])
            && promise.is_ordered
            && acknowledged(write).is_some_and(|at| at < later_write.began)
            && (promise.is_once || !may_be_repeated(operations, write.began, taken))
        {
            let advice = "If that is allowed, set client.ordered = false";
            let sentence = format!("{value} came out after a later value. {advice}");
            return Err(Anomaly::new(sentence, &[write, later_write, later_dequeue, by]));
        }

        let pair = match newest.last() {
            Some((_, pair)) if pair[0].began >= write.began => *pair,
            _ => [write, *by],
        };
        newest.push((*end, pair));
    }
    Ok(())
}

/// Whether a dequeue between these times has had no answer. What it took may come again after later values.
fn may_be_repeated(operations: &[Operation], from: Time, to: Time) -> bool {
    operations.iter().any(|it| {
        it.is_unanswered_dequeue()
            && it.began < to
            && it.end.as_ref().is_none_or(|end| end.0 >= from)
    })
}

/// Removes the values that dequeues without an answer may have taken. Each takes one. Where nothing comes again or out of
/// order, it can do so only while that value is the oldest. The operation at `answering` is about to get its answer.
pub(super) fn excuse_taken(
    operations: &[Operation],
    answering: usize,
    promise: Promise,
    missed: &mut BTreeMap<u64, Time>,
) {
    // Each delivery shows that all values were gone at its end which had been acknowledged before its own was enqueued.
    let (writes, mut deliveries) = (writes(operations), Vec::new());
    for found in findings(operations).iter().filter(|_| promise.is_once && promise.is_ordered) {
        let write = found.values.first().and_then(|value| writes.get(value));
        deliveries.extend(write.map(|write| (write.began, found.end)));
    }

    // An older value has to be gone no later than a newer one, so it gets the earlier dequeue.
    let mut oldest_first = Vec::from_iter(missed.iter().map(|(value, at)| (*at, *value)));
    oldest_first.sort_unstable();
    let others = operations[..answering].iter().chain(&operations[answering + 1..]);
    let mut unanswered = others.filter(|it| it.is_unanswered_dequeue()).peekable();
    for (acknowledged, value) in oldest_first {
        let overtakes = deliveries.iter().filter(|(since, _)| acknowledged < *since);
        let gone = overtakes.map(|(_, end)| *end).min();
        if unanswered.next_if(|it| gone.is_none_or(|gone| it.began < gone)).is_some() {
            missed.remove(&value);
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Each word is an operation after the one before: `+1` writes, `+1!` fails, `-1` finds, and `-?` has no answer.
    fn history(words: &str, is_set: bool) -> Vec<Operation> {
        let mut operations = Vec::new();
        for (place, word) in (0..).zip(words.split(' ')) {
            let values =
                Vec::from_iter(word.chars().filter_map(|it| it.to_digit(10)).map(u64::from));
            let (request, value) = match (word.starts_with('+'), is_set) {
                (true, true) => (Request::Add(values[0]), Json::Null),
                (true, false) => (Request::Enqueue(values[0]), Json::Null),
                (false, true) => (Request::ReadAll, json!(values)),
                (false, false) => (Request::Dequeue, json!(values.first())),
            };
            let answer = match word.chars().last() {
                Some('!') => Answer::Fail(String::new()),
                Some('?') => Answer::Info(String::new()),
                _ => Answer::Ok(value),
            };
            let (began, end) =
                (Time::from_nanos(place * 2), Some((Time::from_nanos(place * 2 + 1), answer)));
            operations.push(Operation {
                number: operations.len(),
                client: 0,
                host: String::new(),
                request,
                began,
                end,
            });
        }
        operations
    }

    #[test]
    fn each_promise_of_a_queue_is_checked_alone() {
        // Exactly once and in order, at least once and in order, exactly once in any order.
        for (words, holds) in [
            ("+1 +2 - -1 -2", [true, true, true]),
            ("+1 +2 -1 -2 -1", [false, true, false]),
            ("+1 +2 -2 -1", [false, false, true]),
            ("+1 +2 -? -2 -1", [false, true, true]),
            ("-? +1 +2 -2 -1", [false, false, true]),
            ("+1? +2 -2 -1", [true, true, true]),
            ("+1! -1", [false, false, false]),
            ("-1 +1", [false, false, false]),
        ] {
            let found =
                [(true, true), (false, true), (true, false)].map(|(is_once, is_ordered)| {
                    check_queue(&history(words, false), Promise { is_once, is_ordered }).is_ok()
                });
            assert_eq!(found, holds, "{words}");
        }
    }

    #[test]
    fn a_read_of_a_set_may_lag_only_if_that_is_allowed() {
        for (words, holds) in [
            ("+1 +2? -1 -12", [true, true]),
            ("+1 +2 -1", [true, false]),
            ("+1? -1 -", [true, false]),
            ("+1 -11", [false, false]),
            ("+1 +2! -12", [false, false]),
            ("+1 -13", [false, false]),
        ] {
            let found = [true, false].map(|stale| check_set(&history(words, true), stale).is_ok());
            assert_eq!(found, holds, "{words}");
        }
    }
}
