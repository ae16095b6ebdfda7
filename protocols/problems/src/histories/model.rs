//! Sequential objects over any values, for histories that others recorded.

use sim_core::linearizability::{Access, SequentialSpec};

use super::value::Value;

/// What a history is a history of.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Model {
    /// A value that is read, written, and compared and set.
    Register,
    /// Such a value, or a string that grows, under each key.
    Kv,
    /// Items that leave in the order in which they came.
    Queue,
    /// Different items; a read finds all.
    Set,
    /// A list that only grows; a read finds all.
    Log,
}

/// What a client asked for.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Call {
    /// What is to be done.
    pub verb: Verb,
    /// With which of several objects; nil if there is one.
    pub key: Value,
    /// With which value.
    pub value: Value,
}

/// What is done with an object.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Verb {
    /// Finds its value.
    Read,
    /// Replaces it.
    Write,
    /// Replaces it if it is as expected.
    Swap,
    /// Adds something at the end of it.
    Append,
    /// Adds an item.
    Add,
    /// Takes an item out.
    Remove,
    /// Takes the first item out.
    Take,
}

impl Verb {
    /// The verbs by the names that recorded histories have for them.
    pub const NAMES: [(&str, Self); 17] = [
        ("read", Self::Read),
        ("get", Self::Read),
        ("write", Self::Write),
        ("put", Self::Write),
        ("set", Self::Write),
        ("cas", Self::Swap),
        ("compare-and-set", Self::Swap),
        ("append", Self::Append),
        ("add", Self::Add),
        ("insert", Self::Add),
        ("enqueue", Self::Add),
        ("push", Self::Add),
        ("remove", Self::Remove),
        ("delete", Self::Remove),
        ("dequeue", Self::Take),
        ("pop", Self::Take),
        ("take", Self::Take),
    ];
}

/// Whether this is how somebody shows that nothing was written.
pub fn is_empty(value: &Value) -> bool {
    match value {
        Value::Nil => true,
        Value::Text(text) => text.is_empty(),
        Value::List(items) => items.is_empty(),
        _ => false,
    }
}

/// Whether two values are one: a string that nobody wrote is empty or nil.
fn alike(one: &Value, other: &Value) -> bool {
    one == other || is_empty(one) && is_empty(other)
}

fn items(state: &Value) -> Vec<Value> {
    match state {
        Value::List(items) => items.clone(),
        _ => Vec::new(),
    }
}

fn sorted(value: &Value) -> Vec<Value> {
    let mut items = items(value);
    items.sort();
    items
}

impl SequentialSpec for Model {
    type Key = Value;
    type State = Value;
    type Op = Call;
    type Result = Value;

    fn key(&self, call: &Call) -> Value {
        call.key.clone()
    }

    fn initial(&self) -> Value {
        Value::Nil
    }

    fn access<'a>(&self, call: &'a Call, heard: Option<&'a Value>) -> Option<Access<'a, Value>> {
        match (self, call.verb, heard) {
            (Self::Register | Self::Kv, Verb::Read, None) => Some(Access::Nothing),
            (Self::Register | Self::Kv, Verb::Read, Some(heard)) => {
                Some(Access::Read(if is_empty(heard) { &Value::Nil } else { heard }))
            }
            (Self::Register | Self::Kv, Verb::Write, _) => {
                (!is_empty(&call.value)).then_some(Access::Write(&call.value))
            }
            _ => None,
        }
    }

    fn apply(&self, state: &Value, call: &Call, heard: Option<&Value>) -> Option<Value> {
        let fits = |right: &Value| heard.is_none_or(|heard| alike(heard, right));
        let listed = |items: Vec<Value>| Some(Value::List(items));
        match (call.verb, self) {
            (Verb::Read, Self::Set) => {
                let is_right = heard.is_none_or(|heard| sorted(heard) == sorted(state));
                is_right.then(|| state.clone())
            }
            (Verb::Read, _) => fits(state).then(|| state.clone()),
            (Verb::Write, _) => Some(call.value.clone()),
            (Verb::Swap, _) => {
                let Value::List(pair) = &call.value else { return None };
                let [expected, new] = &pair[..] else { return None };
                let swaps = alike(state, expected);
                let is_right = heard.is_none_or(|heard| *heard == Value::Bool(swaps));
                is_right.then(|| if swaps { new.clone() } else { state.clone() })
            }
            (Verb::Append, Self::Kv | Self::Register) => {
                let text = |value: &Value| value.name().unwrap_or_default().to_owned();
                Some(Value::Text(text(state) + &text(&call.value)))
            }
            (Verb::Add, Self::Set) => {
                let mut items = items(state);
                if let Err(place) = items.binary_search(&call.value) {
                    items.insert(place, call.value.clone());
                }
                listed(items)
            }
            (Verb::Append | Verb::Add, _) => {
                let mut items = items(state);
                items.push(call.value.clone());
                listed(items)
            }
            (Verb::Remove, _) => {
                let mut items = items(state);
                items.retain(|item| *item != call.value);
                listed(items)
            }
            (Verb::Take, _) => {
                let mut items = items(state);
                let first = if items.is_empty() { Value::Nil } else { items.remove(0) };
                fits(&first).then_some(Value::List(items))
            }
        }
    }
}

/// The compare-and-set that stands for `acquire` or `release`: a lock is a register that is held or empty.
pub fn lock_step(name: &str) -> Option<Value> {
    let held = || Value::Text("(held)".to_owned());
    if name.eq_ignore_ascii_case("acquire") {
        return Some(Value::List(vec![Value::Nil, held()]));
    }
    name.eq_ignore_ascii_case("release").then(|| Value::List(vec![held(), Value::Nil]))
}

impl Call {
    /// Its name, if it is an operation of a lock.
    pub fn of_lock(&self) -> Option<&'static str> {
        ["acquire", "release"]
            .into_iter()
            .find(|name| self.verb == Verb::Swap && lock_step(name).as_ref() == Some(&self.value))
    }
}
