//! The operations of a run as Jepsen records them, for programs that judge histories.
//!
//! A process has one operation at a time. So a client that asks again before it is answered does so under
//! another number, and one that is never answered keeps its number busy until the end, where the operation
//! is `:info`. What was written is a number of its own for each operation.
//!
//! The history says what the run's own checker of linearizability knows: an expiry is a write of nothing, operations
//! that share an instant overlap, and the answers of Byzantine nodes do not count.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use protocols::problem::{kv, register};
use serde_json::{Value as Json, json};
use sim_core::detail::{Detail, Value};
use sim_core::id::{NodeSet, OpId};
use sim_core::injected::Effect;
use sim_core::trace::Step;

/// How a history is written.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Form {
    /// Jepsen's EDN, with `[key value]` for the object, as Knossos reads it.
    Knossos,
    /// The same with each operation as a transaction of one step, or two for a compare-and-set, as Elle
    /// reads it.
    Elle,
    /// A JSON object per event.
    Json,
}

/// What an operation does to its key.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Action {
    Read,
    Write,
    Swap {
        expected: Option<u64>,
    },
    /// The store deletes a key whose time to live has passed.
    Expire,
}

/// What became of an operation.
#[derive(Clone, PartialEq, Eq, Debug)]
enum End {
    /// With what a read found: nothing, a value, or several that were written side by side.
    Ok {
        found: Vec<u64>,
    },
    /// A compare-and-set found another value.
    Failed,
    Unknown,
}

#[derive(Clone, Debug)]
struct Operation {
    /// `None` for what the store does by itself.
    client: Option<u64>,
    key: u64,
    value: u64,
    action: Action,
    /// The times of its invocation and its end, in nanoseconds.
    invoked: u64,
    ended: u64,
    end: End,
}

/// The first number that stands for an expiry, above those of all operations of clients.
const FIRST_EXPIRY: u64 = 1 << 48;

/// The number of an operation, which is also what it writes.
fn number(op: OpId) -> u64 {
    u64::from(op.client.0) << 24 | (u64::from(op.sequence) + 1)
}

/// The key of a request, and what it does to that.
fn asked(request: &Value) -> Option<(u64, Action)> {
    let (key, action) = match (request.get(), request.get()) {
        (Some(kv::Request::Get { key }), _)
        | (_, Some(register::Request::Read { key } | register::Request::ReadAt { key, .. })) => {
            (key, Action::Read)
        }
        (Some(kv::Request::Put { key }), _)
        | (_, Some(register::Request::Write { key } | register::Request::WriteAt { key, .. })) => {
            (key, Action::Write)
        }
        (Some(kv::Request::CompareAndSet { key, expected }), _) => {
            (key, Action::Swap { expected: expected.map(|value| number(value.0)) })
        }
        (None, None) => return None,
    };
    Some((u64::from(*key), action))
}

/// What an answer says; `None` for a redirect, and for what answers nothing.
fn answered(answer: &Value) -> Option<End> {
    let found =
        |values: &[kv::Value]| End::Ok { found: values.iter().map(|it| number(it.0)).collect() };
    match (answer.get(), answer.get()) {
        (
            Some(
                kv::Indication::Answered(response)
                | kv::Indication::AnsweredWithin { response, .. },
            ),
            _,
        ) => Some(match response {
            kv::Response::Value(value) => found(value.as_slice()),
            kv::Response::Written | kv::Response::Swapped(true) => found(&[]),
            kv::Response::Swapped(false) => End::Failed,
        }),
        (_, Some(register::Indication::Found { values, .. })) => Some(found(values)),
        (_, Some(register::Indication::Written { .. })) => Some(found(&[])),
        _ => None,
    }
}

/// The operations of a run in the order of their invocations; `None` if one is no access to a key.
fn operations(steps: &[Step]) -> Option<Vec<Operation>> {
    let last = steps.last()?.at.as_nanos();
    let mut all: Vec<Operation> = Vec::new();
    let mut places: BTreeMap<OpId, usize> = BTreeMap::new();
    let (mut expiries, mut byzantine) = (BTreeSet::new(), BTreeSet::new());
    for step in steps {
        let at = step.at.as_nanos();
        byzantine.extend(step.hits(Effect::Byzantine).into_iter().flat_map(NodeSet::iter));
        match &step.detail {
            Detail::Request(op, request) if !places.contains_key(op) => {
                let (value, (key, action)) = (number(*op), asked(request)?);
                places.insert(*op, all.len());
                let (client, end) = (Some(op.client.0.into()), End::Unknown);
                all.push(Operation { client, key, value, action, invoked: at, ended: last, end });
            }
            Detail::Indication(..) if step.node.is_some_and(|node| byzantine.contains(&node)) => {}
            Detail::Indication(op, answer) => {
                if let Some(place) = op.and_then(|op| places.get(&op))
                    && all[*place].end == End::Unknown
                    && let Some(end) = answered(answer)
                {
                    (all[*place].ended, all[*place].end) = (at, end);
                }
                // Every node announces an expiry, and the first one counts.
                if let Some(kv::Indication::Expired { key, value, .. }) = answer.get()
                    && expiries.insert((*key, value.0))
                {
                    all.push(Operation {
                        client: None,
                        key: (*key).into(),
                        value: FIRST_EXPIRY + expiries.len() as u64,
                        action: Action::Expire,
                        invoked: at,
                        ended: at,
                        end: End::Ok { found: Vec::new() },
                    });
                }
            }
            _ => {}
        }
    }
    Some(all)
}

/// Lets each operation that found nothing find the last expiry of its key, since Elle needs unique values. An
/// operation that overlaps an expiry may have found either of two, and keeps only what it wrote.
fn name_expiries(all: &mut [Operation]) {
    let mut expiries = BTreeMap::new();
    for operation in all.iter().filter(|it| it.action == Action::Expire) {
        expiries.insert((operation.key, operation.invoked), operation.value);
    }
    for operation in all {
        let until_its_end = (operation.key, 0)..=(operation.key, operation.ended);
        let Some((&(_, at), &value)) = expiries.range(until_its_end).next_back() else { continue };
        let overlaps = at >= operation.invoked;
        match (operation.action, &mut operation.end) {
            (Action::Read, End::Ok { found }) if found.is_empty() && !overlaps => found.push(value),
            (Action::Read, End::Ok { found }) if found.is_empty() => operation.end = End::Unknown,
            (Action::Swap { expected: None }, _) if overlaps => operation.action = Action::Write,
            (Action::Swap { expected: None }, _) => {
                operation.action = Action::Swap { expected: Some(value) };
            }
            _ => {}
        }
    }
}

/// Writes the history of a run; `None` if its clients neither read nor write keys.
pub fn history(steps: &[Step], form: Form) -> Option<String> {
    let mut all = operations(steps)?;
    let clients = all.iter().filter_map(|operation| operation.client).max()?;
    if form == Form::Elle {
        name_expiries(&mut all);
    }
    // At one instant all invocations precede all ends, and the ends of unanswered operations come last.
    let mut events = Vec::new();
    for (place, operation) in all.iter().enumerate() {
        let is_open = operation.end == End::Unknown;
        events.push((operation.invoked, false, false, place));
        events.push((operation.ended, true, is_open, place));
    }
    events.sort_unstable();
    let (mut busy, mut processes) = (BTreeSet::new(), vec![0; all.len()]);
    let mut text = String::new();
    for (index, (_, is_end, _, place)) in events.into_iter().enumerate() {
        let operation = &all[place];
        if !is_end {
            let mut candidates = operation.client.into_iter().chain(clients + 1..);
            processes[place] = candidates.find(|process| !busy.contains(process))?;
            busy.insert(processes[place]);
        } else if operation.end != End::Unknown {
            busy.remove(&processes[place]);
        }
        let _ = writeln!(text, "{}", event(index, processes[place], operation, is_end, form));
    }
    Some(text)
}

fn event(index: usize, process: u64, operation: &Operation, is_end: bool, form: Form) -> String {
    let Operation { client, key, value, action, .. } = *operation;
    let at = if is_end { operation.ended } else { operation.invoked };
    let (kind, found) = match &operation.end {
        _ if !is_end => ("invoke", &[][..]),
        End::Ok { found } => ("ok", &found[..]),
        End::Failed => ("fail", &[][..]),
        End::Unknown => ("info", &[][..]),
    };
    // A register has one value, and the run's checker takes the first sibling for it.
    let read = found.first().copied();
    let name = match action {
        Action::Read => "read",
        Action::Write | Action::Expire => "write",
        Action::Swap { .. } => "cas",
    };
    if form == Form::Json {
        let value: Json = match action {
            Action::Read => json!(read),
            Action::Write => json!(value),
            Action::Swap { expected } => json!([expected, value]),
            Action::Expire => Json::Null,
        };
        let mut event = json!({
            "index": index, "time": at, "process": process, "client": client, "type": kind,
            "f": name, "key": key, "value": value,
        });
        if found.len() > 1 {
            event["siblings"] = json!(found);
        }
        // By this a later export knows the file as its own.
        if index == 0 {
            event["generator"] = json!("synod");
        }
        if kind == "fail" {
            event["mismatch"] = json!(true);
        }
        return event.to_string();
    }
    let edn =
        |value: Option<u64>| value.map_or_else(|| "nil".to_owned(), |value| value.to_string());
    let (name, value) = match (form, action) {
        (Form::Elle, Action::Read) => ("txn", format!("[[:r {key} {}]]", edn(read))),
        (Form::Elle, Action::Write | Action::Expire) => ("txn", format!("[[:w {key} {value}]]")),
        (Form::Elle, Action::Swap { expected }) => {
            ("txn", format!("[[:r {key} {}] [:w {key} {value}]]", edn(expected)))
        }
        (_, Action::Read) => (name, format!("[{key} {}]", edn(read))),
        (_, Action::Write) => (name, format!("[{key} {value}]")),
        (_, Action::Swap { expected }) => (name, format!("[{key} [{} {value}]]", edn(expected))),
        (_, Action::Expire) => (name, format!("[{key} nil]")),
    };
    let mut more = String::new();
    if found.len() > 1 {
        let siblings: Vec<String> = found.iter().map(u64::to_string).collect();
        more = format!(", :siblings [{}]", siblings.join(" "));
    } else if kind == "fail" && form == Form::Knossos {
        more = ", :mismatch true".to_owned();
    }
    if index == 0 {
        more += ", :generator \"synod\"";
    }
    format!(
        "{{:index {index}, :time {at}, :process {process}, :type :{kind}, :f :{name}, :value {value}{more}}}"
    )
}

#[cfg(test)]
mod tests {
    use sim_core::time::Duration;

    use super::*;
    use crate::tell::sample::{indication, op, request};

    fn found(values: &[OpId]) -> register::Indication {
        register::Indication::Found {
            values: values.iter().copied().map(kv::Value).collect(),
            version: None,
        }
    }

    #[test]
    fn every_answer_that_a_client_got_is_in_the_history() {
        let count = |answer: Value| match answered(&answer) {
            Some(End::Ok { found }) => found.len(),
            other => panic!("{answer:?}: {other:?}"),
        };
        let (response, staleness) =
            (kv::Response::Value(Some(kv::Value(op(3, 4)))), Duration::from_secs(30));
        assert_eq!(count(Value::of(kv::Indication::AnsweredWithin { response, staleness })), 1);
        assert_eq!(count(Value::of(kv::Indication::Answered(kv::Response::Value(None)))), 0);
        assert_eq!(count(Value::of(found(&[op(1, 0), op(2, 7)]))), 2);
    }

    #[test]
    fn a_client_that_is_not_answered_goes_on_as_another_process() {
        let swap = kv::Request::CompareAndSet { key: 3, expected: Some(kv::Value(op(0, 0))) };
        let steps = [
            request(1, op(0, 0), kv::Request::Put { key: 3 }),
            indication(2, Some(op(0, 0)), kv::Indication::Redirect { leader: None }),
            request(3, op(0, 0), kv::Request::Put { key: 3 }),
            request(4, op(0, 1), swap),
            indication(5, Some(op(0, 1)), kv::Indication::Answered(kv::Response::Swapped(false))),
            request(6, op(0, 2), register::Request::Read { key: 3 }),
            indication(7, Some(op(0, 2)), found(&[op(0, 0)])),
        ];
        let edn = history(&steps, Form::Knossos).expect("a history");
        let expected = "{:index 0, :time 1, :process 0, :type :invoke, :f :write, :value [3 1], :generator \"synod\"}\n\
                        {:index 1, :time 4, :process 1, :type :invoke, :f :cas, :value [3 [1 2]]}\n\
                        {:index 2, :time 5, :process 1, :type :fail, :f :cas, :value [3 [1 2]], :mismatch true}\n\
                        {:index 3, :time 6, :process 1, :type :invoke, :f :read, :value [3 nil]}\n\
                        {:index 4, :time 7, :process 1, :type :ok, :f :read, :value [3 1]}\n\
                        {:index 5, :time 7, :process 0, :type :info, :f :write, :value [3 1]}\n";
        assert_eq!(edn, expected);
        let elle = history(&steps, Form::Elle).expect("a history");
        assert!(elle.contains(":f :txn, :value [[:r 3 1] [:w 3 2]]}"), "{elle}");
        assert_eq!(history(&[request(1, op(0, 0), "a command")], Form::Json), None);
    }
}
