//! The problem of `kafka`: logs by key, in which each message has one offset and no poll passes one over.
//!
//! As in Maelstrom (`workload/kafka.clj` there), offsets may be sparse, and committed offsets are not checked. A poll
//! may lag, but the final ones must return every acknowledged message (`:unseen` in Jepsen's `tests/kafka.clj`).

use std::collections::BTreeSet;

use problems::problem::kv::VALIDITY;
use problems::problem::service::Load;
use serde_json::{Value, json};
use sim_core::checker::{Checker, Class, End, Property, Witness};
use sim_core::history::{Entry, Event};
use sim_core::id::{ClientId, Cluster, NodeSet, OpId};
use sim_core::map::{SortedMap, SortedSet};
use sim_core::meaning::About;
use sim_core::problem::{Answer, Client, Problem, Promise};
use sim_core::rng::{ChaCha, Random as _};
use sim_core::time::Time;
use sim_core::workload::{self, Rate};

use crate::config::Kind;
use crate::numbers::number;
use crate::replies::{Answered, TERMINATION};
use crate::run::RUN;
use crate::workload::{Valid, Workload, is_definite, is_ok};

/// A message has one offset, an offset one message, and the offsets that a client gets rise.
const OFFSETS: &str = "offsets";

/// No poll passes over a message, and in the end each is polled.
const COMPLETENESS: &str = "completeness";

/// The keys that are in use at a time.
const FEW: u32 = 4;

/// After so many requests a client gives up its oldest key, so that logs stay short.
const FOR_A_KEY: u32 = 64;

pub(crate) struct Kafka;

/// An offset for each of some keys.
type Offsets = Vec<(u32, i64)>;

#[derive(Clone, Debug, Hash)]
pub(crate) enum Call {
    Send(u32),
    Poll(Offsets),
    Commit(Offsets),
    ListCommitted(Vec<u32>),
}

#[derive(Clone, Debug, Hash)]
pub(crate) enum Reply {
    Offset(i64),
    /// For each key its offsets, each with its message.
    Messages(Vec<(u32, Vec<(i64, i64)>)>),
    Done,
    Refused,
}

impl Problem for Kafka {
    const NAME: &'static str = "kafka";
    const SUMMARY: &'static str = "append-only logs by key, which clients poll from an offset";
    const PROPERTIES: &'static [&'static str] = &[VALIDITY, OFFSETS, COMPLETENESS, TERMINATION];
    const ABOUT: About = About { answers: "", metrics: &["unavailable_ms"], is_service: true };
    type Request = Call;
    type Indication = Reply;
    type Load = Load;

    fn workload(cluster: Cluster) -> workload::Workload {
        workload::Workload::open(cluster.n, Rate::per_second(20))
    }

    fn client(_: &Load, _: Cluster, _: ClientId) -> Box<dyn Client<Self>> {
        Box::<Consumer>::default()
    }

    /// A poll of each log from its start, and from each message that no poll has returned: an answer may have only a
    /// part of a log.
    fn last_requests(made: &mut dyn Iterator<Item = &Call>) -> Vec<Option<Call>> {
        let key = |call: &Call| if let Call::Send(key) = call { Some(*key) } else { None };
        let keys: SortedSet<u32> = made.filter_map(key).collect();
        let mut starts = RUN.with_borrow(|run| run.unseen.clone());
        starts.extend(keys.into_iter().map(|key| (key, 0)));
        starts.into_iter().map(|start| Some(Call::Poll(vec![start]))).collect()
    }

    fn answer(reply: &Reply) -> Answer {
        if matches!(reply, Reply::Refused) { Answer::Refused } else { Answer::Done }
    }

    fn properties(_: Cluster, promise: &Promise) -> Vec<Property<Call, Reply>> {
        promise.checked_by([
            (VALIDITY, Class::Safety, Box::new(Valid) as Box<dyn Checker<_, _>>),
            (OFFSETS, Class::Safety, Box::<Places>::default()),
            (COMPLETENESS, Class::Safety, Box::<Gaps>::default()),
            (TERMINATION, Class::Liveness, Box::new(Answered)),
        ])
    }
}

/// A client: it sends, polls on from where it was, and commits what it has polled.
#[derive(Default)]
struct Consumer {
    made: u32,
    next: SortedMap<u32, i64>,
    uncommitted: SortedMap<u32, i64>,
}

impl Client<Kafka> for Consumer {
    fn next(&mut self, rng: &mut ChaCha) -> Call {
        let first = self.made / FOR_A_KEY;
        self.made += 1;
        if !self.uncommitted.is_empty() {
            return Call::Commit(std::mem::take(&mut self.uncommitted).into_iter().collect());
        }
        let keys = first..first + FEW;
        match rng.below(16) {
            0 => Call::ListCommitted(keys.collect()),
            1..8 => Call::Poll(keys.map(|key| (key, *self.next.get(&key).unwrap_or(&0))).collect()),
            _ => Call::Send(first + rng.below(FEW.into()) as u32),
        }
    }

    fn hear(&mut self, _: u32, reply: &Reply) {
        let Reply::Messages(logs) = reply else { return };
        for (key, log) in logs {
            let next = self.next.entry(*key).or_default();
            if let Some(last) = log.iter().map(|it| it.0).max().filter(|last| last >= next) {
                *next = last.saturating_add(1);
                self.uncommitted.insert(*key, last);
            }
        }
    }
}

impl Workload for Kafka {
    fn promise(_: Kind) -> Vec<&'static str> {
        Self::PROPERTIES.to_vec()
    }

    fn ask(_: Kind, op: OpId, call: &Call) -> Value {
        let map =
            |all: &Offsets| all.iter().map(|(key, at)| (key.to_string(), *at)).collect::<Value>();
        match call {
            Call::Send(key) => json!({ "type": "send", "key": key.to_string(), "msg": number(op) }),
            Call::Poll(offsets) => json!({ "type": "poll", "offsets": map(offsets) }),
            Call::Commit(offsets) => json!({ "type": "commit_offsets", "offsets": map(offsets) }),
            Call::ListCommitted(keys) => {
                let keys: Value = keys.iter().map(u32::to_string).collect();
                json!({ "type": "list_committed_offsets", "keys": keys })
            }
        }
    }

    fn understand(_: OpId, asked: &Value, answer: &Value, _: &mut BTreeSet<i64>) -> Option<Reply> {
        // Go writes an empty list as null.
        let log = |(key, log): (&String, &Value)| {
            let log: Option<Vec<(i64, i64)>> = serde::Deserialize::deserialize(log).ok()?;
            Some((key.parse().ok()?, log.unwrap_or_default()))
        };
        match asked["type"].as_str()? {
            _ if !is_ok(asked, answer) => is_definite(answer).then_some(Reply::Refused),
            "send" => answer["offset"].as_i64().map(Reply::Offset),
            "poll" => answer["msgs"]
                .as_object()?
                .iter()
                .map(log)
                .collect::<Option<_>>()
                .map(Reply::Messages),
            "commit_offsets" => Some(Reply::Done),
            _ => answer["offsets"].as_object()?.values().all(Value::is_i64).then_some(Reply::Done),
        }
    }

    fn is_failure(reply: &Reply) -> bool {
        matches!(reply, Reply::Refused)
    }

    fn values(answer: &Value) -> Vec<&Value> {
        let logs = answer["msgs"].as_object().into_iter().flat_map(|it| it.values());
        logs.filter_map(Value::as_array).flatten().filter_map(|pair| pair.get(1)).collect()
    }
}

/// Checks [`OFFSETS`].
#[derive(Default)]
struct Places {
    calls: SortedMap<OpId, (Call, Time)>,
    /// The key of each message, and its offset once it is known.
    places: SortedMap<i64, (u32, Option<i64>)>,
    messages: SortedMap<(u32, i64), i64>,
    /// The offset that each client got last for a key, and when.
    last: SortedMap<(ClientId, u32), (i64, Time)>,
}

impl Places {
    fn place(&mut self, key: u32, offset: i64, message: i64) -> Option<Witness> {
        let (sent_to, known) = self.places.get_mut(&message)?;
        let (first, there) =
            (*known.get_or_insert(offset), *self.messages.entry((key, offset)).or_insert(message));
        if *sent_to != key {
            Some(format!("message {message} was sent to key {sent_to}, but is in key {key}"))
        } else if first != offset {
            Some(format!("message {message} of key {key} has the offsets {first} and {offset}"))
        } else {
            (there != message).then(|| {
                format!("offset {offset} of key {key} has the messages {there} and {message}")
            })
        }
    }
}

impl Checker<Call, Reply> for Places {
    fn observe(&mut self, entry: &Entry<Call, Reply>) -> Option<Witness> {
        let (op, reply) = match &entry.event {
            Event::Requested { op, request, .. } => {
                if let Call::Send(key) = request {
                    self.places.entry(number(*op)).or_insert((*key, None));
                }
                self.calls.entry(*op).or_insert((request.clone(), entry.at));
                return None;
            }
            Event::Indicated { answers: Some(op), indication } => (*op, indication),
            _ => return None,
        };
        match (self.calls.remove(&op)?, reply) {
            ((Call::Send(key), asked), Reply::Offset(offset)) => {
                let before = self.last.insert((op.client, key), (*offset, entry.at));
                self.place(key, *offset, number(op)).or_else(|| {
                    let (higher, _) = before.filter(|(last, at)| last > offset && *at <= asked)?;
                    Some(format!("{op} got offset {offset} of key {key}, after its client got {higher}"))
                })
            }
            ((Call::Poll(from), _), Reply::Messages(logs)) => logs.iter().find_map(|(key, log)| {
                let mut least = start(&from, *key).unwrap_or(i64::MIN);
                log.iter().find_map(|&(offset, message)| {
                    let due = std::mem::replace(&mut least, offset.saturating_add(1));
                    self.place(*key, offset, message).or_else(|| {
                        (offset < due).then(|| {
                            format!("{op} polled offset {offset} of key {key}, where {due} or more was due")
                        })
                    })
                })
            }),
            _ => None,
        }
    }
}

/// The offset at which a poll goes on from an earlier one; `None` for the first poll of a key.
fn start(from: &Offsets, key: u32) -> Option<i64> {
    from.iter().find(|it| it.0 == key && it.1 > 0).map(|it| it.1)
}

/// Checks [`COMPLETENESS`] at the end, when all offsets are known.
#[derive(Default)]
struct Gaps {
    calls: SortedMap<OpId, Call>,
    /// Each offset of a key, and whether it was polled.
    known: SortedMap<(u32, i64), bool>,
    /// What each poll found in a key, and where it had to begin.
    polls: Vec<(OpId, u32, i64, Vec<i64>)>,
    /// When a poll from each offset of a key was last answered.
    asked: SortedMap<(u32, i64), Time>,
    last_send: Time,
}

impl Gaps {
    /// The messages that a final poll from their own offset did not return, if the nodes had time to recover.
    fn unseen(&self, end: &End) -> Option<Witness> {
        end.gst.filter(|gst| end.at.since(self.last_send.max(*gst)) * 2 >= end.patience)?;
        let mut lost = self.known.iter().filter(|(place, is_polled)| {
            !**is_polled && self.asked.get(place).is_some_and(|at| *at >= end.at)
        });
        let (&(key, offset), _) = lost.next()?;
        Some(format!(
            "{} of {} messages were acknowledged and never polled, such as offset {offset} of key {key}",
            lost.count() + 1,
            self.known.len()
        ))
    }
}

impl Checker<Call, Reply> for Gaps {
    fn observe(&mut self, entry: &Entry<Call, Reply>) -> Option<Witness> {
        match &entry.event {
            Event::Requested { op, request, .. } => _ = self.calls.insert(*op, request.clone()),
            Event::Indicated { answers: Some(op), indication } => {
                match (self.calls.remove(op)?, indication) {
                    (Call::Send(key), Reply::Offset(offset)) => {
                        self.last_send = entry.at;
                        if !*self.known.entry((key, *offset)).or_default() {
                            RUN.with_borrow_mut(|run| run.unseen.insert((key, *offset)));
                        }
                    }
                    (Call::Poll(from), Reply::Messages(logs)) => {
                        for start in &from {
                            self.asked.insert(*start, entry.at);
                        }
                        for (key, log) in logs.iter().filter(|it| !it.1.is_empty()) {
                            for (offset, _) in log {
                                self.known.insert((*key, *offset), true);
                                RUN.with_borrow_mut(|run| run.unseen.remove(&(*key, *offset)));
                            }
                            let first = start(&from, *key).unwrap_or(log[0].0);
                            self.polls.push((
                                *op,
                                *key,
                                first,
                                log.iter().map(|it| it.0).collect(),
                            ));
                        }
                    }
                    _ => {}
                }
            }
            _ => {}
        }
        None
    }

    fn is_tested_by(&self, entry: &Entry<Call, Reply>) -> bool {
        matches!(&entry.event, Event::Indicated { indication: Reply::Messages(logs), .. }
            if logs.iter().any(|it| !it.1.is_empty()))
    }

    /// Replicas get all the time to catch up before the final polls.
    fn is_settled(&self, _: &NodeSet) -> bool {
        !self.is_cut_short()
    }

    fn is_cut_short(&self) -> bool {
        self.known.values().any(|is_polled| !is_polled)
    }

    fn conclude(&mut self, end: &End) -> Option<Witness> {
        let skipped = self.polls.iter().find_map(|(op, key, first, found)| {
            let last = *found.last().filter(|last| *last >= first)?;
            let mut due = self.known.range((*key, *first)..=(*key, last)).map(|it| it.0.1);
            let offset = due.find(|offset| found.binary_search(offset).is_err())?;
            Some(format!(
                "{op} polled key {key} from offset {first} to {last}, but skipped {offset}"
            ))
        });
        skipped.or_else(|| self.unseen(end)).or_else(|| {
            self.known.iter().filter(|it| !it.1).find_map(|(&(key, offset), _)| {
                let mut later = self.known.range((key, offset)..=(key, i64::MAX));
                let (&(_, polled), _) = later.find(|it| *it.1)?;
                Some(format!("offset {offset} of key {key} was acknowledged and is lost: no poll had it, though one had {polled}"))
            })
        })
    }
}
