//! Reads recorded histories: which client asked for what, and when it was answered.

mod edn;
pub(crate) mod events;
#[cfg(feature = "command-line")]
pub(crate) mod transactions;
#[cfg(feature = "command-line")]
pub(crate) mod choice;
#[cfg(feature = "command-line")]
pub(crate) mod stream;

use std::collections::BTreeSet;

use protocols::histories::{Asked, Call, Model, Value, Verb, lock_step};
use sim_core::linearizability::{CallOutcome, Operation};

use self::events::Exchange;
use crate::formats::input::Input;

/// An operation of a history, with where it stands in its file.
#[derive(Clone, Debug)]
pub(crate) struct Recorded {
    /// What the search needs. Times are places in the file, whose order is that of events.
    pub operation: Asked,
    /// The line of its invocation, and that of its end.
    pub lines: (usize, Option<usize>),
}

/// What is wrong with a file, and on which line.
pub(crate) type Wrong = (usize, String);

/// Whose conventions a history has.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[cfg_attr(feature = "command-line", derive(clap::ValueEnum))]
pub(crate) enum Dialect {
    /// An operation that failed did not take place.
    Jepsen,
    /// The same, and a read of nil says nothing.
    Knossos,
    /// A compare-and-set that failed without an error found another value.
    Porcupine,
}

pub(crate) fn operations(
    exchanges: &[Exchange],
    model: Model,
    dialect: Dialect,
    input: &Input<'_>,
) -> Result<Vec<Recorded>, Wrong> {
    let has_keys = model == Model::Kv || exchanges.iter().any(|it| asks_for_key(&it.request));
    let of =
        |event: &Value| keyed(event.field("key").clone(), event.field("value").clone(), has_keys);
    let (mut history, mut first_argument) = (Vec::new(), None);
    for Exchange { lines, invoked, ended, outcome, request, response, .. } in exchanges {
        let name = request.field("f").name().unwrap_or_default();
        if let Some(value) = lock_step(name) {
            // Jepsen's tests also write the owner or a fencing token there.
            let (key, argument) = of(request);
            if key == Value::Nil
                && argument != Value::Nil
                && *first_argument.get_or_insert_with(|| argument.clone()) != argument
            {
                return Err((
                    lines.0,
                    format!(
                        "{argument} may name another lock, or an owner: write the value [{argument} nil] for a lock's name, or nil"
                    ),
                ));
            }
            let outcome = match outcome {
                CallOutcome::Unknown => CallOutcome::Unknown,
                CallOutcome::Failed => CallOutcome::Failed,
                CallOutcome::Ok { .. } => CallOutcome::Ok { at: *ended, result: Value::Bool(true) },
            };
            let operation = Operation {
                invoked: *invoked,
                call: Call { verb: Verb::Swap, key, value },
                outcome,
            };
            history.push(Recorded { operation, lines: *lines });
            continue;
        }
        let &(_, verb) = Verb::NAMES
            .iter()
            .find(|(known, _)| known.eq_ignore_ascii_case(name))
            .ok_or_else(|| {
                let names = Verb::NAMES.map(|(name, _)| name).join(", ");
                (
                    lines.0,
                    format!(
                        "unknown operation `{name}`; expected one of {names}, acquire, release"
                    ),
                )
            })?;
        let ((key, value), (_, found), end) =
            (of(request), of(response), lines.1.unwrap_or(lines.0));
        let answered = |result| CallOutcome::Ok { at: *ended, result };
        let outcome = match (outcome, verb) {
            (CallOutcome::Unknown, _) => CallOutcome::Unknown,
            // What failed for another reason has an error, or a word in place of the values.
            (CallOutcome::Failed, Verb::Swap)
                if matches!(found, Value::List(_)) && *response.field("error") == Value::Nil =>
            {
                if dialect == Dialect::Porcupine || *response.field("mismatch") == Value::Bool(true)
                {
                    answered(Value::Bool(false))
                } else {
                    input.note(end, "a failed compare-and-set says nothing; --as porcupine reads it as no match");
                    CallOutcome::Failed
                }
            }
            (CallOutcome::Failed, _) => CallOutcome::Failed,
            (_, Verb::Swap) if value.items().len() != 2 => {
                return Err((
                    lines.0,
                    format!("a compare-and-set needs [expected new], but has {value}"),
                ));
            }
            (_, Verb::Swap) => answered(Value::Bool(true)),
            (_, Verb::Read) if found == Value::Nil && dialect == Dialect::Knossos => {
                CallOutcome::Unknown
            }
            (_, Verb::Read) if response.get("value").is_none() => {
                return Err((end, "a read was answered without a `value`".into()));
            }
            _ => answered(found),
        };
        let operation = Operation { invoked: *invoked, call: Call { verb, key, value }, outcome };
        history.push(Recorded { operation, lines: *lines });
    }
    mistyped(&history).map_or(Ok(history), Err)
}

/// The first read of a text that was only written as a number, which no order of operations explains.
fn mistyped(history: &[Recorded]) -> Option<Wrong> {
    let written: BTreeSet<&Value> = history.iter().map(|it| &it.operation.call.value).collect();
    history.iter().find_map(|Recorded { operation, lines, .. }| {
        let CallOutcome::Ok { result: Value::Text(text), .. } = &operation.outcome else {
            return None;
        };
        let number = Value::Number(text.parse().ok()?);
        let is_mistyped =
            !written.contains(&Value::Text(text.clone())) && written.contains(&number);
        let error = || format!("\"{text}\" was read as a text, and written as a number");
        is_mistyped.then(|| (lines.1.unwrap_or(lines.0), error()))
    })
}

/// Whether an event reads `[key nil]` or swaps `[key [expected new]]`. A read of a single object names nothing.
fn asks_for_key(event: &Value) -> bool {
    let is = |name: &str, word: &str| event.get(name).and_then(Value::name) == Some(word);
    let Some(Value::List(pair)) = event.get("value") else { return false };
    is("type", "invoke")
        && match &pair[..] {
            [_, Value::Nil] => is("f", "read") || is("f", "acquire"),
            [Value::Number(_), Value::List(values)] => is("f", "cas") && values.len() == 2,
            _ => false,
        }
}

/// The key and the value of an event: Jepsen writes `[key value]` where there are several objects.
fn keyed(key: Value, value: Value, has_keys: bool) -> (Value, Value) {
    match value {
        Value::List(mut pair) if has_keys && key == Value::Nil && pair.len() == 2 => {
            let value = pair.pop().unwrap_or(Value::Nil);
            (pair.pop().unwrap_or(Value::Nil), value)
        }
        value => (key, value),
    }
}
