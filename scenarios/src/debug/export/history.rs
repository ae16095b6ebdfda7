//! The operations of a run as Jepsen records them, for programs that judge histories.
//!
//! A process has one operation at a time. So a client that asks again before it is answered does so under
//! another number, and one that is never answered keeps its number busy until the end, where the operation
//! is `:info`. What was written is a number of its own for each operation.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use serde_json::{Value as Json, json};
use sim_core::trace::{Step, StepKind};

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
    Swap { expected: Option<u64> },
}

/// What became of an operation.
#[derive(Clone, PartialEq, Eq, Debug)]
enum End {
    /// With what a read found: nothing, a value, or several that were written side by side.
    Ok {
        found: Vec<u64>,
    },
    Failed,
    Unknown,
}

#[derive(Clone, Copy, Debug)]
struct Operation {
    client: u64,
    process: u64,
    key: u64,
    value: u64,
    action: Action,
}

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
fn answered(all: &str) -> Option<End> {
    let words = all;
    // An answer may come from a state that is a little old.
    let within = words.strip_prefix("AnsweredWithin { response: ");
    let within = within.and_then(|it| Some(it.split_once(", staleness")?.0));
    let words = words.strip_prefix("Answered(").and_then(|it| it.strip_suffix(')')).or(within);
    let words = words.unwrap_or(all);
    match words {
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

/// Writes the history of a run; `None` if its clients neither read nor write keys.
pub fn history(steps: &[Step], form: Form) -> Option<String> {
    let mut known: BTreeMap<&str, Operation> = BTreeMap::new();
    let mut open: BTreeSet<&str> = BTreeSet::new();
    let (mut busy, mut text, mut index) = (BTreeSet::new(), String::new(), 0);
    let mut write = |at: u64, operation: &Operation, end: Option<End>| {
        let _ = writeln!(text, "{}", event((index, at), operation, end, form));
        index += 1;
    };
    let clients = steps.iter().filter(|step| step.kind == StepKind::Request);
    let clients = clients.filter_map(|step| Some(number(step.what.split(' ').next()?)?.0)).max()?;
    for step in steps {
        let Some((op, words)) = step.what.split_once(' ') else { continue };
        let at = step.at.as_nanos();
        match step.kind {
            StepKind::Request if !known.contains_key(op) => {
                let ((client, value), (key, action)) = (number(op)?, asked(words)?);
                let spare = (clients + 1..).find(|process| !busy.contains(process));
                let process = if busy.contains(&client) { spare? } else { client };
                busy.insert(process);
                let operation = Operation { client, process, key, value, action };
                write(at, &operation, None);
                known.insert(op, operation);
                open.insert(op);
            }
            StepKind::Indicate if open.contains(op) => {
                if let (Some(operation), Some(end)) = (known.get(op), answered(words)) {
                    open.remove(op);
                    busy.remove(&operation.process);
                    write(at, operation, Some(end));
                }
            }
            _ => {}
        }
    }
    let end = steps.last()?.at.as_nanos();
    open.iter().filter_map(|op| known.get(op)).for_each(|it| write(end, it, Some(End::Unknown)));
    Some(text)
}

fn event((index, at): (u64, u64), operation: &Operation, end: Option<End>, form: Form) -> String {
    let Operation { client, process, key, value, action } = *operation;
    let kind = match &end {
        None => "invoke",
        Some(End::Ok { .. }) => "ok",
        Some(End::Failed) => "fail",
        Some(End::Unknown) => "info",
    };
    let found = match end {
        Some(End::Ok { found }) => found,
        _ => Vec::new(),
    };
    let name = match action {
        Action::Read => "read",
        Action::Write => "write",
        Action::Swap { .. } => "cas",
    };
    let edn =
        |value: Option<u64>| value.map_or_else(|| "nil".to_owned(), |value| value.to_string());
    if form == Form::Json {
        let value: Json = match action {
            Action::Read if found.len() > 1 => json!(found),
            Action::Read => json!(found.first()),
            Action::Write => json!(value),
            Action::Swap { expected } => json!([expected, value]),
        };
        return json!({
            "index": index, "time": at, "process": process, "client": client, "type": kind,
            "f": name, "key": key, "value": value,
        })
        .to_string();
    }
    let read = match &found[..] {
        [] => edn(None),
        [value] => edn(Some(*value)),
        all => format!("[{}]", all.iter().map(u64::to_string).collect::<Vec<_>>().join(" ")),
    };
    let (name, value) = match (form, action) {
        (Form::Elle, Action::Read) => ("txn", format!("[[:r {key} {read}]]")),
        (Form::Elle, Action::Write) => ("txn", format!("[[:w {key} {value}]]")),
        (Form::Elle, Action::Swap { expected }) => {
            ("txn", format!("[[:r {key} {}] [:w {key} {value}]]", edn(expected)))
        }
        (_, Action::Read) => (name, format!("[{key} {read}]")),
        (_, Action::Write) => (name, format!("[{key} {value}]")),
        (_, Action::Swap { expected }) => (name, format!("[{key} [{} {value}]]", edn(expected))),
    };
    format!(
        "{{:index {index}, :time {at}, :process {process}, :type :{kind}, :f :{name}, :value {value}}}"
    )
}

#[cfg(test)]
mod tests {
    use sim_core::time::Time;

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
        let expected = "{:index 0, :time 1, :process 0, :type :invoke, :f :write, :value [3 1]}\n\
                        {:index 1, :time 4, :process 1, :type :invoke, :f :cas, :value [3 [1 2]]}\n\
                        {:index 2, :time 5, :process 1, :type :fail, :f :cas, :value [3 [1 2]]}\n\
                        {:index 3, :time 6, :process 1, :type :invoke, :f :read, :value [3 nil]}\n\
                        {:index 4, :time 7, :process 1, :type :ok, :f :read, :value [3 1]}\n\
                        {:index 5, :time 7, :process 0, :type :info, :f :write, :value [3 1]}\n";
        assert_eq!(edn, expected);
        let elle = history(&steps, Form::Elle).expect("a history");
        assert!(elle.contains(":f :txn, :value [[:r 3 1] [:w 3 2]]}"), "{elle}");
        assert_eq!(history(&[step(1, StepKind::Request, "c0.0 Command(1)")], Form::Json), None);
    }
}
