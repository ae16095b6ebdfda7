//! A key–value store with all its earlier states, for the services.

use serde_json::{Value, json};
use sim_core::map::SortedMap;

use crate::exact;

/// The kinds of store differ in which state a request sees.
#[derive(Default)]
pub(crate) struct Store {
    /// The values of each key, with the number of the write.
    pub(crate) values: SortedMap<String, Vec<(u64, Value)>>,
    pub(crate) writes: u64,
    /// How many writes each client of `seq-kv`, or each replica of `lww-kv`, has seen.
    pub(crate) seen: SortedMap<u64, u64>,
}

pub(crate) fn error(code: u32, text: &str) -> Value {
    json!({ "type": "error", "code": code, "text": text })
}

/// The answer to a `read`, `write` or `cas` that finds this value, and the value that it leaves.
pub(crate) fn apply<'a>(
    found: Option<&Value>,
    request: &'a Value,
    may_create: bool,
) -> (Value, Option<&'a Value>) {
    let kind = request["type"].as_str().unwrap_or_default();
    let new = match (kind, found) {
        ("read", Some(value)) => return (json!({ "type": "read_ok", "value": value }), None),
        ("write", _) => &request["value"],
        ("cas", None) if may_create && request["create_if_not_exists"] == true => &request["to"],
        (_, None) => return (error(20, "key does not exist"), None),
        (_, Some(value)) if is_same(value, &request["from"]) => &request["to"],
        _ => return (error(22, "the value is another one"), None),
    };
    (json!({ "type": format!("{kind}_ok") }), Some(new))
}

/// Two programs may spell one fraction in two ways; integers are compared digit by digit.
fn is_same(one: &Value, other: &Value) -> bool {
    let fraction =
        |it: &Value| exact::float(it).filter(|_| exact::text(it).contains(['.', 'e', 'E']));
    one == other || fraction(one).is_some_and(|it| Some(it) == fraction(other))
}

impl Store {
    /// The value of a key after so many writes.
    pub(crate) fn at(&self, key: &String, writes: u64) -> Option<&Value> {
        self.values.get(key)?.iter().rfind(|(write, _)| *write <= writes).map(|it| &it.1)
    }

    /// Answers from the state that the viewer has seen.
    pub(crate) fn answer(&mut self, viewer: u64, request: &Value) -> Value {
        let key = exact::text(&request["key"]);
        let (answer, new) = apply(self.at(&key, self.seen[&viewer]), request, true);
        if let Some(new) = new {
            self.writes += 1;
            self.values.entry(key).or_default().push((self.writes, new.clone()));
            self.seen.insert(viewer, self.writes);
        }
        answer
    }
}
