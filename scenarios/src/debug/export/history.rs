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

use serde_json::{Value as Json, json};
use sim_core::trace::Step;

use crate::debug::event::{Event, Injected, Report};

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

/// The number of an operation such as `c1.7`, which is also what it writes.
fn number(op: &str) -> Option<(u64, u64)> {
    let (client, sequence) = op.strip_prefix('c')?.split_once('.')?;
    let (client, sequence): (u64, u64) = (client.parse().ok()?, sequence.parse().ok()?);
    Some((client, client << 24 | (sequence + 1)))
}

/// A value such as `c1.7`, or `nothing`.
fn value(words: &str) -> Option<Option<u64>> {
    match words {
        "nothing" => Some(None),
        op => Some(Some(number(op)?.1)),
    }
}

fn asked(words: &str) -> Option<(u64, Action)> {
    let (verb, rest) = words.split_once(' ')?;
    let (key, condition) = rest.split_once(' ').unwrap_or((rest, ""));
    let key = key.strip_prefix('k')?.parse().ok()?;
    let action = match verb {
        "get" | "read" => Action::Read,
        "put" | "write" => Action::Write,
        "set" => Action::Swap { expected: value(condition.strip_prefix("if ")?)? },
        _ => return None,
    };
    Some((key, action))
}

/// What an answer says; `None` for a redirect, and for what answers nothing.
fn answered(words: &str) -> Option<End> {
    // An answer may come from a state that is a little old.
    let within = words.strip_prefix("AnsweredWithin { response: ");
    let within = within.and_then(|it| Some(it.split_once(", staleness")?.0));
    let plain = words.strip_prefix("Answered(").and_then(|it| it.strip_suffix(')'));
    match plain.or(within).unwrap_or(words) {
        "written" | "set" => Some(End::Ok { found: Vec::new() }),
        "not set" => Some(End::Failed),
        words => {
            let found = words.strip_prefix("read ").or_else(|| words.strip_prefix("found "))?;
            let found: Option<Vec<_>> =
                found.split([',', ' ', '[', ']']).filter(|it| !it.is_empty()).map(value).collect();
            Some(End::Ok { found: found?.into_iter().flatten().collect() })
        }
    }
}

/// The operations of a run in the order of their invocations; `None` if one is no access to a key.
fn operations(steps: &[Step]) -> Option<Vec<Operation>> {
    let last = steps.last()?.at.as_nanos();
    let mut all: Vec<Operation> = Vec::new();
    let mut places: BTreeMap<&str, usize> = BTreeMap::new();
    let (mut expiries, mut byzantine) = (BTreeSet::new(), BTreeSet::new());
    for step in steps {
        let (at, event) = (step.at.as_nanos(), Event::of(step));
        match event {
            Event::Request { op, text: words } if !places.contains_key(op) => {
                let ((client, value), (key, action)) = (number(op)?, asked(words)?);
                places.insert(op, all.len());
                let (client, end) = (Some(client), End::Unknown);
                all.push(Operation { client, key, value, action, invoked: at, ended: last, end });
            }
            Event::FaultStart(Injected::Byzantine(nodes)) => byzantine.extend(nodes.iter()),
            Event::Indication { .. } if step.node.is_some_and(|node| byzantine.contains(&node)) => {
            }
            Event::Indication { op, text: words } => {
                if let Some(place) = op.and_then(|op| places.get(op))
                    && all[*place].end == End::Unknown
                    && let Some(end) = answered(words)
                {
                    (all[*place].ended, all[*place].end) = (at, end);
                }
                // Every node announces an expiry, and the first one counts.
                if let Report::KeyExpired { key, value } = event.report()
                    && expiries.insert((key, value))
                {
                    all.push(Operation {
                        client: None,
                        key,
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
    use sim_core::time::Time;
    use sim_core::trace::StepKind;

    use super::*;

    fn step(at: u64, kind: StepKind, what: &str) -> Step {
        let (node, ends) = (None, None);
        let at = Time::from_nanos(at);
        Step { at, event: at.as_nanos(), cause: 0, node, kind, ends, value: 0, what: what.into() }
    }

    #[test]
    fn every_answer_that_a_client_got_is_in_the_history() {
        let found = |words: &str| match answered(words) {
            Some(End::Ok { found }) => found.len(),
            other => panic!("{words}: {other:?}"),
        };
        assert_eq!(found("AnsweredWithin { response: read c3.4, staleness: 30s }"), 1);
        assert_eq!(found("Answered(read nothing)"), 0);
        assert_eq!(found("found [c1.0, c2.7]"), 2);
    }

    #[test]
    fn a_client_that_is_not_answered_goes_on_as_another_process() {
        let steps = [
            step(1, StepKind::Request, "c0.0 put k3"),
            step(2, StepKind::Indicate, "c0.0 Redirect { leader: None }"),
            step(3, StepKind::Request, "c0.0 put k3"),
            step(4, StepKind::Request, "c0.1 set k3 if c0.0"),
            step(5, StepKind::Indicate, "c0.1 Answered(not set)"),
            step(6, StepKind::Request, "c0.2 read k3"),
            step(7, StepKind::Indicate, "c0.2 found c0.0"),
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
        assert_eq!(history(&[step(1, StepKind::Request, "c0.0 Command(1)")], Form::Json), None);
    }
}
