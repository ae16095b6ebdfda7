//! Transactions as Elle writes them: `[[:r key found] [:append key value] [:w key value]]`.

use std::collections::BTreeMap;

use protocols::histories::{Numbers, Value};
use sim_core::linearizability::CallOutcome;
use sim_core::transactions::{Step, Transaction};

use super::Wrong;
use super::events::Exchange;

impl Exchange {
    pub(crate) fn is_transaction(&self) -> bool {
        let has_steps = matches!(self.request.field("value"), Value::List(steps) if matches!(steps.first(), Some(Value::List(_))));
        self.request.field("f").name().map_or(has_steps, |name| name == "txn")
    }

    /// The steps of a transaction, with what they found if it succeeded.
    pub(crate) fn steps(&self) -> &Value {
        if matches!(self.outcome, CallOutcome::Ok { .. }) { &self.response } else { &self.request }
            .field("value")
    }
}

/// The transactions of a history, and its keys by their numbers.
pub(crate) fn read(exchanges: &[Exchange]) -> Result<(Vec<Transaction>, Vec<&Value>), Wrong> {
    let (mut keys, mut values, mut history) = (Numbers::default(), Numbers::default(), Vec::new());
    let (mut written, mut verbs) = (BTreeMap::new(), BTreeMap::new());
    for exchange in exchanges {
        let line = exchange.lines.1.unwrap_or(exchange.lines.0);
        let wrong = |it: &Value| {
            (
                line,
                format!("expected steps such as [:r 1 nil], [:append 1 2] or [:w 1 2], found {it}"),
            )
        };
        let Value::List(steps) = exchange.steps() else { return Err(wrong(exchange.steps())) };
        let mut call = Vec::new();
        for step in steps {
            let [verb, name, value] = step.items() else { return Err(wrong(step)) };
            let key = keys.of(name);
            let step = match verb.name() {
                Some("r") => {
                    Step::Read(key, value.items().iter().map(|it| values.of(it).into()).collect())
                }
                Some("append") => Step::Append(key, values.of(value).into()),
                Some("w") if !matches!(value, Value::Nil | Value::List(_)) => {
                    Step::Write(key, values.of(value).into())
                }
                _ => return Err(wrong(step)),
            };
            if let Some(number) = step.written() {
                if let Some(before) = written.insert((key, number), line) {
                    return Err((
                        line,
                        format!(
                            "line {before} writes {value} to {name} too; the values of a key must differ"
                        ),
                    ));
                }
                if verbs.insert(key, verb).is_some_and(|other| other != verb) {
                    return Err((
                        line,
                        format!("key {name} is used both as a list and as a register"),
                    ));
                }
            }
            call.push(step);
        }
        history.push(Transaction {
            invoked: exchange.invoked,
            call,
            outcome: exchange.outcome.clone(),
        });
    }
    Ok((history, keys.values))
}
