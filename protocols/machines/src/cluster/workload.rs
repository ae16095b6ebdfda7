//! The operations that a client gets, and the answers that it may give.

use std::cell::Cell;
use std::fmt;

use serde_json::{Map, Value as Json, json};

use super::Cluster;
use super::keys::{Client, Workload};
use crate::Op;
use crate::problem::{Access, Asked};

const USUAL_KEYS: u32 = 5;

/// The most steps of a transaction. Each appends a value of its own, in the last digit.
const MOST_STEPS: u64 = 4;

/// One in so many operations reads the whole set, which takes long. A queue gets fewer dequeues than enqueues, so that
/// faults find values in it.
const READS_OF_A_SET: u64 = 8;
const READS_OF_A_QUEUE: u64 = 3;

/// A subscription is replaced after about so many polls, so that it lives through some faults.
const POLLS_OF_A_SUBSCRIPTION: u64 = 4;

/// So much of a wrong answer is quoted.
const QUOTED: usize = 300;

/// One step of a transaction: a key, and the value that is appended to it. Without one, it is read.
pub(super) type Step = (u32, Option<u64>);

#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Request {
    Setup,
    Read(u32),
    Write(u32, u64),
    /// A key, the value that it must have, and its new value.
    Swap(u32, u64, u64),
    Add(u64),
    ReadAll,
    Enqueue(u64),
    Dequeue,
    Transaction(Vec<Step>),
    /// A key of a stream, and its value unless it is deleted.
    Publish(u32, Option<u64>),
    /// With its first position. Until its turn comes, that is a number by which one is chosen.
    Subscribe(i64),
    Poll,
    /// With a seed.
    Run(u64),
}

#[derive(Clone, PartialEq, Debug)]
pub(super) enum Answer {
    /// With what it has found, for a request that finds something.
    Ok(Json),
    /// It certainly had no effect.
    Fail(String),
    /// It may have had one, or may still get one.
    Info(String),
}

impl Cluster {
    pub(super) fn has_keys(&self) -> bool {
        let workload = self.keys.client.as_ref().map(|client| client.workload);
        matches!(workload, Some(Workload::Register | Workload::Keys | Workload::Append))
    }

    /// The key with which a request of the load begins, if its workload has several.
    pub(crate) fn first_key(&self, asked: Asked) -> Option<u32> {
        let client = self.keys.client.as_ref().filter(|client| client.key_count() > 1)?;
        // The key depends only on the seed.
        match client.draw(&Op::new(0, 0, 1, asked), false) {
            Request::Read(key) | Request::Write(key, _) | Request::Swap(key, ..) => Some(key),
            Request::Transaction(steps) => Some(steps.first()?.0),
            _ => None,
        }
    }
}

impl Client {
    pub(super) fn key_count(&self) -> u32 {
        if self.workload == Workload::Register { 1 } else { self.keys.unwrap_or(USUAL_KEYS) }
    }

    /// A request of the load. In the calm phase no key is written, since that would hide the loss of its value.
    pub(super) fn draw(&self, op: &Op, is_calm: bool) -> Request {
        let (access, any_key) = (op.asked.access, || op.below(self.key_count().into()) as u32);
        // A write and a read with the same seed begin with the same key.
        let first_key = Cell::new((access != Access::Any).then(any_key));
        let key = || first_key.take().unwrap_or_else(any_key);
        let reads = |one_in: u64| match access {
            Access::Any => !is_calm && op.below(one_in) == 0,
            _ => access == Access::Read,
        };
        match self.workload {
            Workload::Register | Workload::Keys if is_calm || reads(2) => Request::Read(key()),
            // What it expects is known only when its turn comes.
            Workload::Register | Workload::Keys if self.cas == Some(true) && op.below(2) == 0 => {
                Request::Swap(key(), 0, op.id())
            }
            Workload::Register | Workload::Keys => Request::Write(key(), op.id()),
            Workload::Set if reads(READS_OF_A_SET) => Request::ReadAll,
            Workload::Queue if reads(READS_OF_A_QUEUE) => Request::Dequeue,
            Workload::Stream if reads(2) => match op.below(POLLS_OF_A_SUBSCRIPTION + 1) {
                0 => Request::Subscribe(op.below(1 << 20) as i64),
                _ => Request::Poll,
            },
            Workload::Stream if self.deletes == Some(true) && op.below(3) == 0 => {
                Request::Publish(key(), None)
            }
            Workload::Append if access == Access::Read => {
                let (first, count) = (key(), self.key_count());
                let keys = (first..first + count.min(MOST_STEPS as u32)).map(|key| key % count);
                Request::Transaction(keys.map(|key| (key, None)).collect())
            }
            Workload::Append => {
                let appends = |place| op.below(2) == 0 || place == 0 && access == Access::Write;
                let step = |place| (key(), appends(place).then_some(op.id() * 10 + place));
                Request::Transaction((0..=op.below(MOST_STEPS)).map(step).collect())
            }
            _ => self.write(op),
        }
    }

    /// A request that changes the state.
    pub(super) fn write(&self, op: &Op) -> Request {
        let key = op.below(self.key_count().into()) as u32;
        match self.workload {
            Workload::Register | Workload::Keys => Request::Write(key, op.id()),
            Workload::Set => Request::Add(op.id()),
            Workload::Queue => Request::Enqueue(op.id()),
            Workload::Append => Request::Transaction(vec![(key, Some(op.id() * 10))]),
            Workload::Stream => Request::Publish(key, Some(op.id())),
            Workload::Own => Request::Run(op.below(1 << 31)),
        }
    }
}

fn key_name(key: u32) -> String {
    format!("k{key}")
}

impl Request {
    /// The fields that a client reads, which are those of Jepsen's histories.
    pub(super) fn fields(&self) -> Map<String, Json> {
        let step = |(key, value): &Step| {
            json!([if value.is_some() { "append" } else { "r" }, key_name(*key), value])
        };
        let fields = match self {
            Self::Setup => json!({ "f": "setup" }),
            Self::Read(key) => json!({ "f": "read", "key": key_name(*key) }),
            Self::Write(key, value) | Self::Publish(key, Some(value)) => {
                json!({ "f": "write", "key": key_name(*key), "value": value })
            }
            Self::Swap(key, expected, value) => {
                json!({ "f": "cas", "key": key_name(*key), "value": [expected, value] })
            }
            Self::Add(value) => json!({ "f": "add", "value": value }),
            Self::ReadAll => json!({ "f": "read" }),
            Self::Enqueue(value) => json!({ "f": "enqueue", "value": value }),
            Self::Dequeue => json!({ "f": "dequeue" }),
            Self::Transaction(steps) => {
                json!({ "f": "txn", "value": Vec::from_iter(steps.iter().map(step)) })
            }
            Self::Publish(key, None) => json!({ "f": "delete", "key": key_name(*key) }),
            Self::Subscribe(from) => json!({ "f": "subscribe", "value": from }),
            Self::Poll => json!({ "f": "poll" }),
            Self::Run(seed) => json!({ "f": "run", "seed": seed }),
        };
        let Json::Object(fields) = fields else { unreachable!("each is an object") };
        fields
    }

    /// The values that it stores.
    pub(super) fn written(&self) -> Vec<u64> {
        match self {
            Self::Write(_, value)
            | Self::Swap(_, _, value)
            | Self::Publish(_, Some(value))
            | Self::Add(value)
            | Self::Enqueue(value) => vec![*value],
            Self::Transaction(steps) => steps.iter().filter_map(|(_, value)| *value).collect(),
            _ => Vec::new(),
        }
    }

    /// The values that it has found, given the `value` of its answer.
    pub(super) fn found(&self, value: &Json) -> Vec<u64> {
        let numbers = |value: &Json| match value {
            Json::Array(items) => items.iter().filter_map(Json::as_u64).collect(),
            single => Vec::from_iter(single.as_u64()),
        };
        let steps = match self {
            Self::Transaction(steps) => steps,
            Self::Publish(..) => return Vec::new(),
            Self::Poll => {
                return value
                    .as_array()
                    .into_iter()
                    .flatten()
                    .filter_map(|item| item[3].as_u64())
                    .collect();
            }
            _ => return numbers(value),
        };
        let reads = steps.iter().enumerate().filter(|(_, (_, written))| written.is_none());
        reads.flat_map(|(place, _)| numbers(&value[place][2])).collect()
    }

    /// Whether it can succeed where no write could.
    pub(super) fn only_reads(&self) -> bool {
        matches!(
            self,
            Self::Read(_) | Self::ReadAll | Self::Transaction(_) | Self::Subscribe(_) | Self::Poll
        ) && self.written().is_empty()
    }

    /// Reads the line with which a client has answered. An error says what was expected.
    pub(super) fn answer(&self, line: &str) -> Result<Answer, String> {
        let wrong = |expected: &str| {
            let quote = String::from_iter(line.chars().take(QUOTED));
            let more = if quote.len() < line.len() { "…" } else { "" };
            format!("answered `{self}` with {quote}{more}, but {expected}")
        };
        let mut answer: Json = super::json::read(line)
            .map_err(|error| wrong(&format!("that is no JSON on one line: {error}")))?;
        let error = || match answer.get("error") {
            Some(Json::String(text)) => {
                text.replace(char::is_control, " ").chars().take(QUOTED).collect()
            }
            None | Some(Json::Null) => "no reason given".to_owned(),
            Some(other) => other.to_string().chars().take(QUOTED).collect(),
        };

        match answer.get("type").and_then(Json::as_str) {
            Some("fail") => Ok(Answer::Fail(error())),
            Some("info") => Ok(Answer::Info(error())),
            Some("ok") => {
                let value = answer.get_mut("value").map(Json::take);
                self.result(value).map(Answer::Ok).map_err(wrong)
            }
            _ => Err(wrong(
                "an answer has a \"type\", which is \"ok\", \"fail\" or \"info\". Other JSON belongs on standard error",
            )),
        }
    }

    /// What the history keeps of the `value` of a success.
    fn result(&self, value: Option<Json>) -> Result<Json, &'static str> {
        let is_list =
            |value: &Json| value.as_array().is_some_and(|items| items.iter().all(Json::is_i64));
        match self {
            Self::Read(_) | Self::Dequeue => value
                .filter(|value| value.is_null() || value.is_i64())
                .ok_or("its \"value\" must be a whole number without quotes, or null if there is none"),
            Self::Swap(..) => value
                .filter(Json::is_boolean)
                .ok_or("its \"value\" must be true if it has set the key, and false if that had another value"),
            Self::ReadAll => value
                .filter(is_list)
                .ok_or("its \"value\" must be a list of whole numbers without quotes, such as [3, 5] or []"),
            Self::Transaction(steps) => {
                let (mut value, asked) = (value.unwrap_or_default(), self.fields()["value"].clone());
                let is_right = |place: usize| {
                    let (asked, found) = (&asked[place], &value[place]);
                    let is_read = steps[place].1.is_none();
                    found.as_array().is_some_and(|parts| parts.len() == 3)
                        && (found[0] == asked[0] && found[1] == asked[1])
                        && (found[2] == asked[2] || is_read && is_list(&found[2]))
                };
                if value.as_array().map(Vec::len) != Some(steps.len()) || !(0..steps.len()).all(is_right) {
                    return Err("its \"value\" must repeat the steps that were asked, with a list of whole numbers in each read: [[\"r\", \"k1\", [3, 5]]]");
                }
                for place in 0..steps.len() {
                    if value[place][2].is_null() {
                        value[place][2] = json!([]);
                    }
                }
                Ok(value)
            }
            Self::Publish(..) | Self::Poll => {
                let value = value.unwrap_or_default();
                self.of_stream(Some(&value)).map(|_| value)
            }
            _ => Ok(Json::Null),
        }
    }
}

impl fmt::Display for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Setup => f.write_str("setup"),
            Self::Read(key) => write!(f, "read k{key}"),
            Self::Write(key, value) | Self::Publish(key, Some(value)) => {
                write!(f, "write k{key} = {value}")
            }
            Self::Swap(key, expected, value) => write!(f, "cas k{key} from {expected} to {value}"),
            Self::Add(value) => write!(f, "add {value}"),
            Self::ReadAll => f.write_str("read"),
            Self::Enqueue(value) => write!(f, "enqueue {value}"),
            Self::Dequeue => f.write_str("dequeue"),
            Self::Transaction(steps) => {
                let words = |(key, value): &Step| match value {
                    Some(value) => format!("append {value} to k{key}"),
                    None => format!("read k{key}"),
                };
                f.write_str(&Vec::from_iter(steps.iter().map(words)).join(", "))
            }
            Self::Publish(key, None) => write!(f, "delete k{key}"),
            Self::Subscribe(from) => write!(f, "subscribe from {from}"),
            Self::Poll => f.write_str("poll"),
            Self::Run(seed) => write!(f, "run {seed}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;
    use serde_json::json;

    use super::{Answer, Request};

    #[test]
    fn a_read_needs_a_value_of_its_form() {
        let transaction = Request::Transaction(vec![(0, Some(10)), (1, None)]);
        let steps = |read| json!([["append", "k0", 10], ["r", "k1", read]]);
        for (request, right, wrong) in [
            (Request::Read(0), json!(null), json!("7")),
            (Request::Dequeue, json!(7), json!(7.5)),
            (Request::ReadAll, json!([1, 2]), json!(null)),
            (transaction.clone(), steps(json!([3])), steps(json!(["3"]))),
            (transaction, steps(json!([])), json!([["r", "k1", []]])),
        ] {
            let answer =
                |value| request.answer(&json!({ "type": "ok", "value": value }).to_string());
            assert_eq!(answer(right.clone()), Ok(Answer::Ok(right)));
            assert!(
                answer(wrong).is_err() && request.answer(r#"{"type":"ok"}"#).is_err(),
                "{request}"
            );
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 256, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn no_line_panics(value in r#"([\[\],1]|"r"|"k0"|null|\{\}){0,12}"#, kind in "ok|fail|info|x") {
            let line = format!(r#"{{"type":"{kind}","value":{value},"error":{value}}}"#);
            for request in [Request::Read(0), Request::ReadAll, Request::Transaction(vec![(0, None)])] {
                if let Ok(Answer::Ok(found)) = request.answer(&line) {
                    prop_assert!(request.found(&found).iter().all(|number| number % 10 == 1));
                }
            }
        }
    }
}
