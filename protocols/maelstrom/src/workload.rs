//! Maelstrom's workloads (`doc/workloads.md` there), as requests and answers of Synod's problems.

use std::collections::BTreeSet;

use problems::problem::kv::{self, Kv, Response};
use problems::problem::rumour::{self, Rumour, RumourState, Tell};
use serde_json::{Value, json};
use sim_core::checker::{Checker, Witness};
use sim_core::history::Entry;
use sim_core::id::OpId;
use sim_core::problem::Problem;

use crate::config::Kind;
use crate::counter::{Add, CONVERGENCE, Count, Counter};
use crate::exact;
use crate::numbers::{number, operation};
use crate::replies::{self, Ask, Replies};

/// When a node is asked what it holds, beside what clients ask.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reads {
    Never,
    AfterEachLine,
    Periodically,
    /// While clients ask nothing, and it lacks something.
    WhenIdle,
}

pub(crate) trait Workload: Problem {
    const READS: Reads = Reads::Never;

    /// The properties that a program has to keep.
    fn promise(kind: Kind) -> Vec<&'static str>;

    fn ask(kind: Kind, op: OpId, request: &Self::Request) -> Value;

    /// The nearest request that Maelstrom has.
    fn askable(request: Self::Request) -> Self::Request {
        request
    }

    /// What an answer to the request `asked` means; `None` if it is none. `held` is what the node showed before.
    fn understand(
        op: OpId,
        asked: &Value,
        answer: &Value,
        held: &mut BTreeSet<i64>,
    ) -> Option<Self::Indication>;

    /// Whether an answer says that nothing was done, so that it is no progress.
    fn is_failure(_answer: &Self::Indication) -> bool {
        false
    }

    /// What is new in the answer to a `read`; `None` if it is none.
    fn shown(_answer: &Value, _held: &mut BTreeSet<i64>) -> Option<Vec<Self::Indication>> {
        None
    }

    /// The values in an answer that some client must have written.
    fn values(_answer: &Value) -> Vec<&Value> {
        Vec::new()
    }
}

/// The property `validity` of a problem that leaves it to [`Workload::values`].
pub(crate) struct Valid;

impl<Q, I> Checker<Q, I> for Valid {
    fn observe(&mut self, _: &Entry<Q, I>) -> Option<Witness> {
        None
    }
}

/// The elements in the answer to the `read` of a set. Go writes an empty list as null.
pub(crate) fn elements(answer: &Value) -> Option<&[Value]> {
    match answer.get("messages").or_else(|| answer.get("value"))? {
        Value::Null => Some(&[]),
        list => list.as_array().map(Vec::as_slice),
    }
}

/// Whether a second copy of a request would change anything.
pub(crate) fn counts_twice(asked: &Value) -> bool {
    let writes =
        asked["txn"].as_array().is_some_and(|steps| steps.iter().any(|step| step[0] != "r"));
    writes
        || matches!(asked["type"].as_str(), Some("write" | "cas" | "send"))
        || !asked["delta"].is_null()
}

/// Whether an error says that the request had no effect (`doc/protocol.md` of Maelstrom).
pub(crate) fn is_definite(error: &Value) -> bool {
    matches!(error["code"].as_u64(), Some(1 | 10 | 11 | 12 | 14 | 20 | 21 | 22 | 30))
}

pub(crate) fn is_ok(asked: &Value, answer: &Value) -> bool {
    answer["type"].as_str().and_then(|it| it.strip_suffix("_ok")) == asked["type"].as_str()
}

impl Workload for Replies {
    fn promise(kind: Kind) -> Vec<&'static str> {
        vec![
            if kind == Kind::Echo { replies::ECHO } else { replies::UNIQUENESS },
            replies::TERMINATION,
        ]
    }

    fn ask(kind: Kind, op: OpId, _: &Ask) -> Value {
        if kind == Kind::Echo {
            json!({ "type": "echo", "echo": replies::echo(op) })
        } else {
            json!({ "type": "generate" })
        }
    }

    fn understand(_: OpId, asked: &Value, answer: &Value, _: &mut BTreeSet<i64>) -> Option<String> {
        let key = if asked["type"] == "echo" { "echo" } else { "id" };
        answer.get(key).filter(|_| is_ok(asked, answer)).map(exact::text)
    }
}

impl Workload for Rumour {
    const READS: Reads = Reads::AfterEachLine;

    fn promise(_: Kind) -> Vec<&'static str> {
        vec![rumour::VALIDITY, rumour::COVERAGE]
    }

    fn ask(kind: Kind, op: OpId, _: &Tell) -> Value {
        match kind {
            Kind::GSet => json!({ "type": "add", "element": number(op) }),
            _ => json!({ "type": "broadcast", "message": number(op) }),
        }
    }

    fn understand(
        op: OpId,
        asked: &Value,
        answer: &Value,
        held: &mut BTreeSet<i64>,
    ) -> Option<RumourState> {
        is_ok(asked, answer).then(|| {
            held.insert(number(op));
            RumourState::Learned { rumour: op, round: 0 }
        })
    }

    fn shown(answer: &Value, held: &mut BTreeSet<i64>) -> Option<Vec<RumourState>> {
        let now = elements(answer)?.iter().map(Value::as_i64).collect::<Option<_>>()?;
        let before = std::mem::replace(held, now);
        let new = held
            .difference(&before)
            .map(|it| Some(RumourState::Learned { rumour: operation(*it)?, round: 0 }));
        new.chain(
            before.difference(held).map(|it| Some(RumourState::Forgot { rumour: operation(*it)? })),
        )
        .collect()
    }

    fn values(answer: &Value) -> Vec<&Value> {
        elements(answer).into_iter().flatten().collect()
    }
}

impl<const FALLS: bool> Workload for Counter<FALLS> {
    const READS: Reads = Reads::Periodically;

    fn promise(_: Kind) -> Vec<&'static str> {
        vec![CONVERGENCE]
    }

    fn ask(_: Kind, _: OpId, Add(delta): &Add) -> Value {
        json!({ "type": "add", "delta": delta })
    }

    fn understand(_: OpId, asked: &Value, answer: &Value, _: &mut BTreeSet<i64>) -> Option<Count> {
        is_ok(asked, answer).then_some(Count::Added)
    }

    fn shown(answer: &Value, held: &mut BTreeSet<i64>) -> Option<Vec<Count>> {
        let value = answer["value"].as_i64()?;
        let before = std::mem::replace(held, [value].into());
        Some(Vec::from_iter((before != *held).then_some(Count::Shows(value))))
    }
}

impl Workload for Kv {
    fn promise(_: Kind) -> Vec<&'static str> {
        vec![kv::LINEARIZABILITY, kv::VALIDITY, kv::TERMINATION]
    }

    fn ask(_: Kind, op: OpId, request: &kv::Request) -> Value {
        match *request {
            kv::Request::Get { key } => json!({ "type": "read", "key": key }),
            kv::Request::Put { key } => json!({ "type": "write", "key": key, "value": number(op) }),
            kv::Request::CompareAndSet { key, expected } => json!({
                "type": "cas", "key": key, "from": expected.map_or(0, |it| number(it.0)), "to": number(op),
            }),
        }
    }

    fn understand(
        _: OpId,
        asked: &Value,
        answer: &Value,
        _: &mut BTreeSet<i64>,
    ) -> Option<kv::Indication> {
        let code = answer["code"].as_u64().filter(|_| answer["type"] == "error");
        Some(kv::Indication::Answered(match (asked["type"].as_str()?, code) {
            ("read", Some(20)) => Response::Value(None),
            ("cas", Some(20 | 22)) => Response::Swapped(false),
            _ if !is_ok(asked, answer) => return None,
            ("read", _) if answer["value"].is_null() => Response::Value(None),
            ("read", _) => Response::Value(Some(kv::Value(operation(answer["value"].as_i64()?)?))),
            ("write", _) => Response::Written,
            _ => Response::Swapped(true),
        }))
    }

    fn values(answer: &Value) -> Vec<&Value> {
        Vec::from_iter(answer.get("value").filter(|it| !it.is_null()))
    }

    /// Maelstrom's `cas` cannot expect that a key is missing.
    fn askable(request: kv::Request) -> kv::Request {
        match request {
            kv::Request::CompareAndSet { key, expected: None } => kv::Request::Put { key },
            request => request,
        }
    }
}
