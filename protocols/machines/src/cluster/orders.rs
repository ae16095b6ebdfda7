//! The checks that search for an order of the operations: of registers, and of transactions over lists.

use problems::histories::{self, Call, Judged, Model, Value, Verb};
use serde_json::Value as Json;
use sim_core::linearizability::{self, CallOutcome};
use sim_core::time::Time;
use sim_core::transactions::{self, Isolation, Step, Transaction};

use super::anomaly::{self, Anomaly};
use super::history::{History, Operation};
use super::workload::{Answer, Request};

/// Each run of a search is judged, so none may take long.
const STATES: usize = 200_000;

/// Each operation but the setup, with the places of its two events. Those order events that share an instant.
pub(super) fn timed(history: &History) -> Vec<(&Operation, Time, CallOutcome<&Json>)> {
    let mut turns = vec![Vec::new(); history.operations.len()];
    for (turn, place) in (0..).zip(&history.events) {
        turns[*place].push(Time::from_nanos(turn));
    }

    let mut all = Vec::new();
    for (operation, turns) in history.operations.iter().zip(turns) {
        let outcome = match &operation.end {
            Some((_, Answer::Ok(result))) => CallOutcome::Ok { at: turns[1], result },
            Some((_, Answer::Fail(_))) => CallOutcome::Failed,
            Some((_, Answer::Info(_))) | None => CallOutcome::Unknown,
        };
        if operation.request != Request::Setup {
            all.push((operation, turns[0], outcome));
        }
    }
    all
}

pub(super) fn with_result<R>(
    outcome: &CallOutcome<&Json>,
    of: impl Fn(&Json) -> R,
) -> CallOutcome<R> {
    match outcome {
        CallOutcome::Ok { at, result } => CallOutcome::Ok { at: *at, result: of(result) },
        CallOutcome::Failed => CallOutcome::Failed,
        CallOutcome::Unknown => CallOutcome::Unknown,
    }
}

/// Returns whether the search came to an end.
pub(super) fn check_registers(history: &History) -> Result<bool, Anomaly> {
    let (all, number) = (timed(history), |value: u64| Value::Number(value as i64));
    let mut asked = Vec::new();
    for (operation, invoked, outcome) in &all {
        let (verb, key, value) = match operation.request {
            Request::Read(key) => (Verb::Read, key, Value::Nil),
            Request::Write(key, value) => (Verb::Write, key, number(value)),
            Request::Swap(key, old, new) => {
                (Verb::Swap, key, Value::List(vec![number(old), number(new)]))
            }
            _ => unreachable!("a register gets no other request"),
        };
        // A compare-and-set that did not match is recorded as a failure.
        let result =
            |json: &Json| if verb == Verb::Swap { Value::Bool(true) } else { Value::of_json(json) };
        let call = Call { verb, key: number(key.into()), value };
        asked.push(linearizability::Operation {
            invoked: *invoked,
            call,
            outcome: with_result(outcome, result),
        });
    }

    match histories::judge_in_rounds(&Vec::from_iter(&asked), Model::Kv, STATES, &|_, _| {}) {
        Judged::Linearizable => Ok(true),
        Judged::Inconclusive => Ok(false),
        Judged::Violation(places) => {
            let shown = Vec::from_iter(places.iter().map(|place| all[*place].0));
            let general =
                "no order of these operations that respects real time gives their answers";
            Err(anomaly::of_registers(&history.operations, &shown)
                .unwrap_or_else(|| Anomaly::new(general.to_owned(), &shown)))
        }
    }
}

/// Returns whether the search came to an end.
pub(super) fn check_transactions(history: &History, level: Isolation) -> Result<bool, Anomaly> {
    let all = timed(history);
    let mut asked = Vec::new();
    for (operation, invoked, outcome) in &all {
        let Request::Transaction(steps) = &operation.request else {
            unreachable!("lists get no other request")
        };
        let mut call = Vec::new();
        for (place, (key, appended)) in steps.iter().enumerate() {
            call.push(match appended {
                Some(value) => Step::Append(*key, *value as i64),
                None => Step::Read(*key, anomaly::list_found(operation, place).unwrap_or_default()),
            });
        }
        asked.push(Transaction { invoked: *invoked, call, outcome: with_result(outcome, |_| ()) });
    }

    transactions::check(&asked, level, STATES).map_err(|found| {
        let shown = Vec::from_iter(found.transactions.iter().map(|place| all[*place].0));
        anomaly::of_lists(&history.operations, &shown, level)
            .unwrap_or_else(|| Anomaly::new(found.what.to_owned(), &shown))
    })
}
