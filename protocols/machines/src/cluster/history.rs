//! The operations of a run, and the checks of the ready workloads.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value as Json, json};
use sim_core::checker::{Checker, End, Witness};
use sim_core::durability::NO_LOST_WRITE;
use sim_core::history::Entry;
use sim_core::time::Time;
use sim_core::transactions::Isolation;

use super::anomaly::{self, Anomaly};
use super::collections::{self, DELIVERY, Promise, READS};
use super::keys::{Client, Workload};
use super::workload::{Answer, Request};
use super::{orders, subscriber};
use crate::System;
use crate::invariant::{Invariant, note};
use crate::problem::{Asked, Note};

pub(super) const LINEARIZABILITY: &str = "linearizability";
pub(super) const ISOLATION: &str = "isolation";

/// Up to so many operations are checked at each answer, so that a small case ends at its wrong one.
const FEW: usize = 24;

/// A witness quotes so many operations, and so much of what each has found.
const QUOTED: usize = 8;
const QUOTED_WIDTH: usize = 120;

/// What a line of a client's story means to the checks.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Meaning {
    Nothing,
    /// A write has succeeded.
    Acknowledged,
    /// An operation has found something.
    Found,
    /// One of the last round has found all that there is.
    ReadBack,
}

pub(super) struct Operation {
    /// Its place in the history.
    pub(super) number: usize,
    pub(super) client: usize,
    pub(super) host: String,
    pub(super) request: Request,
    pub(super) began: Time,
    pub(super) end: Option<(Time, Answer)>,
}

impl Operation {
    pub(super) fn result(&self) -> Option<&Json> {
        if let Some((_, Answer::Ok(value))) = &self.end { Some(value) } else { None }
    }

    /// How it has ended, in words that follow its request.
    pub(super) fn outcome(&self) -> String {
        match &self.end {
            None => "has no answer".to_owned(),
            Some((_, Answer::Fail(error))) => format!("fails without an effect: {error}"),
            Some((_, Answer::Info(error))) => format!("fails, perhaps with an effect: {error}"),
            Some((_, Answer::Ok(value))) => match &self.request {
                Request::Publish(..) if value.is_null() => "finds nothing to delete".to_owned(),
                Request::Publish(..) => format!("gets position {value}"),
                Request::Read(_) | Request::ReadAll | Request::Dequeue | Request::Poll => {
                    format!("returns {value}")
                }
                Request::Transaction(steps) if steps.iter().any(|step| step.1.is_none()) => {
                    let reads = (0..steps.len()).filter(|place| steps[*place].1.is_none());
                    let lists = Vec::from_iter(reads.map(|place| value[place][2].to_string()));
                    format!("returns {}", lists.join(" and "))
                }
                _ => "succeeds".to_owned(),
            },
        }
    }

    /// Whether it may have taken a value that no client has got.
    pub(super) fn is_unanswered_dequeue(&self) -> bool {
        self.request == Request::Dequeue && matches!(self.end, None | Some((_, Answer::Info(_))))
    }

    pub(super) fn quote(&self) -> String {
        let outcome = String::from_iter(self.outcome().chars().take(QUOTED_WIDTH));
        let end =
            self.end.as_ref().map(|(at, _)| format!(" to {:.4}", seconds(*at))).unwrap_or_default();
        let Self { client, host, request, .. } = self;
        format!("c{client} at {host}, from {:.4}{end} s: {request} {outcome}", seconds(self.began))
    }
}

fn seconds(time: Time) -> f64 {
    time.as_millis_f64() / 1e3
}

#[derive(Default)]
pub(crate) struct History {
    pub(super) operations: Vec<Operation>,
    /// The place of an operation, when it begins and when it ends.
    pub(super) events: Vec<usize>,
    /// When each value was acknowledged.
    acknowledged: BTreeMap<u64, Time>,
    /// The positions of the events of a stream that some answer has shown.
    pub(super) positions: BTreeSet<i64>,
    /// Whether some operation has found one of the acknowledged values.
    pub(super) has_observed: bool,
    /// Those that were not read back; `None` before that was tried.
    pub(super) lost: Option<BTreeMap<u64, Time>>,
    /// The operation that missed the first of them.
    missed_by: usize,
    /// The operations that show the violation of each property.
    pub(super) cited: BTreeMap<&'static str, Vec<usize>>,
    pub(crate) is_set_up: bool,
    pub(super) is_last_round_over: bool,
}

impl History {
    /// Returns its place.
    pub(super) fn begin(&mut self, operation: Operation) -> usize {
        self.events.push(self.operations.len());
        self.operations.push(operation);
        self.operations.len() - 1
    }

    pub(super) fn end(&mut self, place: usize, answer: Answer, now: Time) {
        let operation = &mut self.operations[place];
        if let Answer::Ok(value) = &answer {
            let found = operation.request.found(value);
            self.has_observed |= found.iter().any(|value| self.acknowledged.contains_key(value));
            self.acknowledged
                .extend(operation.request.written().into_iter().map(|value| (value, now)));
        }
        operation.end = Some((now, answer));
        self.events.push(place);
    }

    /// The values that were acknowledged before an operation of the last round began, and that it has not found.
    pub(super) fn missed_by(
        &self,
        place: usize,
        value: &Json,
        client: &Client,
    ) -> BTreeMap<u64, Time> {
        let Operation { request, began, .. } = &self.operations[place];
        let mut found = BTreeSet::from_iter(request.found(value));
        for earlier in self.operations.iter().filter(|it| it.request == Request::Dequeue) {
            found.extend(earlier.result().and_then(Json::as_u64));
        }

        let mut missed = self.acknowledged.clone();
        missed.retain(|value, at| *at < *began && !found.contains(value));
        collections::excuse_taken(&self.operations, place, Promise::of(client), &mut missed);
        missed
    }

    /// The value that a key has had at the latest answer about it.
    pub(super) fn latest(&self, key: u32) -> Option<u64> {
        for operation in self.events.iter().rev().map(|place| &self.operations[*place]) {
            match (&operation.request, operation.result()) {
                (Request::Read(own), Some(found)) if *own == key => return found.as_u64(),
                (Request::Write(own, value) | Request::Swap(own, _, value), Some(_))
                    if *own == key =>
                {
                    return Some(*value);
                }
                _ => {}
            }
        }
        None
    }

    pub(super) fn first_stale_read(&self) -> Option<String> {
        let (value, [_, read]) = collections::stale_read(&self.operations)?;
        Some(format!("{} lacked {value} at {:.4} s", read.host, seconds(read.began)))
    }

    pub(super) fn read_back(&mut self, missed: BTreeMap<u64, Time>, by: usize) {
        let lost = self.lost.get_or_insert_default();
        if lost.is_empty() {
            self.missed_by = by;
        }
        lost.extend(missed);
    }

    /// Jepsen's JSON.
    pub(super) fn text(&self) -> String {
        let (mut text, mut begun) = (String::new(), BTreeSet::new());
        let mut processes = BTreeMap::new();
        let clients = self.operations.iter().map(|it| it.client + 1).max().unwrap_or(0);

        for &place in &self.events {
            let operation = &self.operations[place];
            if matches!(operation.request, Request::Setup) {
                continue;
            }
            let process = processes.entry(operation.client).or_insert(operation.client);
            let mut event = Json::Object(operation.request.fields());
            (event["process"], event["host"]) = (json!(*process), json!(operation.host));

            let end = operation.end.as_ref().filter(|_| !begun.insert(place));
            let (kind, at) = match end {
                None => ("invoke", operation.began),
                Some((at, Answer::Ok(_))) => ("ok", *at),
                Some((at, Answer::Fail(_))) => ("fail", *at),
                Some((at, Answer::Info(_))) => ("info", *at),
            };
            (event["type"], event["time"]) = (json!(kind), json!(at.as_nanos()));
            match end {
                Some((_, Answer::Ok(value))) if !value.is_null() => event["value"] = value.clone(),
                Some((_, Answer::Fail(error) | Answer::Info(error))) => {
                    event["error"] = json!(error);
                }
                _ => {}
            }
            event["value"] = event["value"].take();

            // As in Jepsen, a process whose operation may still take effect makes no other.
            *process += if kind == "info" { clients } else { 0 };
            text += &format!("{event}\n");
        }
        text
    }

    /// Notes the operations that an anomaly involves, and quotes them below its sentence.
    fn witness(&mut self, property: &'static str, anomaly: Anomaly) -> Witness {
        let Anomaly { sentence: mut witness, operations } = anomaly;
        // The last ones have the wrong answer.
        let skipped = operations.len().saturating_sub(QUOTED);
        if skipped > 0 {
            witness += &format!("\n    … {skipped} earlier ones");
        }
        for place in &operations[skipped..] {
            witness += &format!("\n    {}", self.operations[*place].quote());
        }
        self.cited.entry(property).or_insert(operations);
        witness
    }
}

const fn meaning(entry: &Entry<Asked, Note>) -> Meaning {
    if let Some(Note::Operation(_, meaning, _)) = note(entry) { *meaning } else { Meaning::Nothing }
}

/// What a workload asks of a history.
#[derive(Clone)]
enum Rule {
    Linearizable,
    Isolated(Isolation),
    Set { allows_stale: bool },
    Queue(Promise),
    Stream,
}

struct Model {
    property: &'static str,
    rule: Rule,
    is_undecided: bool,
}

impl Model {
    fn check(&mut self, history: &mut History) -> Option<Witness> {
        let operations = &history.operations;
        let is_decided = match self.rule {
            Rule::Linearizable => orders::check_registers(history),
            Rule::Isolated(level) => orders::check_transactions(history, level),
            Rule::Set { allows_stale } => {
                collections::check_set(operations, allows_stale).map(|()| true)
            }
            Rule::Stream => subscriber::check(history).map(|()| true),
            Rule::Queue(promise) => collections::check_queue(operations, promise).map(|()| true),
        };
        self.is_undecided = is_decided == Ok(false);
        Some(history.witness(self.property, is_decided.err()?))
    }
}

impl Checker<Asked, Note> for Model {
    fn observe(&mut self, entry: &Entry<Asked, Note>) -> Option<Witness> {
        if meaning(entry) != Meaning::Found || self.is_undecided {
            return None;
        }
        let system = System::current();
        let history = &mut system.run().history;
        if history.operations.len() <= FEW { self.check(history) } else { None }
    }

    fn is_tested_by(&self, entry: &Entry<Asked, Note>) -> bool {
        matches!(meaning(entry), Meaning::Found | Meaning::ReadBack)
            && System::current().run().history.has_observed
    }

    fn conclude(&mut self, _: &End) -> Option<Witness> {
        let system = System::current();
        let history = &mut system.run().history;
        // The loss is the plainer account of the same violation.
        let has_loss = history.lost.as_ref().is_some_and(|lost| !lost.is_empty());
        if has_loss { None } else { self.check(history) }
    }

    fn is_undecided(&self) -> bool {
        self.is_undecided
    }
}

struct NoLoss;

impl Checker<Asked, Note> for NoLoss {
    fn observe(&mut self, entry: &Entry<Asked, Note>) -> Option<Witness> {
        if !self.is_tested_by(entry) {
            return None;
        }

        let system = System::current();
        let history = &mut system.run().history;
        let lost = history.lost.as_ref().filter(|lost| !lost.is_empty())?;
        let quote = |(value, at): (&u64, &Time)| format!("{value} (at {:.4} s)", seconds(*at));
        let quotes = Vec::from_iter(lost.iter().take(QUOTED).map(quote)).join(", ");
        let more = if lost.len() > QUOTED { ", …" } else { "" };
        let host = &history.operations[history.missed_by].host;
        let witness =
            format!("{host} lacks {} of the acknowledged writes: {quotes}{more}", lost.len());

        let writers = lost.keys().filter_map(|value| anomaly::writer(&history.operations, *value));
        let cited = writers.take(QUOTED).map(|it| it.number).chain([history.missed_by]).collect();
        history.cited.entry(NO_LOST_WRITE).or_insert(cited);
        Some(witness)
    }

    fn is_tested_by(&self, entry: &Entry<Asked, Note>) -> bool {
        meaning(entry) == Meaning::ReadBack
    }
}

impl Workload {
    /// Whether no write replaces another, so that each can be looked for in the end.
    pub(super) const fn is_read_back(self) -> bool {
        matches!(self, Self::Set | Self::Queue | Self::Append)
    }
}

pub(super) fn invariants(client: Option<&Client>) -> Vec<Invariant> {
    let Some(client) = client else { return Vec::new() };
    let level = client.isolation.unwrap_or(Isolation::StrictSerializable);
    let (name, rule) = match client.workload {
        Workload::Register | Workload::Keys => (LINEARIZABILITY, Rule::Linearizable),
        Workload::Set => (READS, Rule::Set { allows_stale: client.stale_reads != Some(false) }),
        Workload::Queue => (DELIVERY, Rule::Queue(Promise::of(client))),
        Workload::Stream => (DELIVERY, Rule::Stream),
        Workload::Append => (ISOLATION, Rule::Isolated(level)),
        Workload::Own => return Vec::from_iter(super::commands::invariant(client)),
    };

    let mut of_model = Invariant::new(name, move || {
        Box::new(Model { property: name, rule: rule.clone(), is_undecided: false })
    });
    let is_write = |note: &Note| matches!(note, Note::Operation(_, Meaning::Acknowledged, _));
    of_model.is_acknowledgement = Some(Box::new(is_write));

    let no_loss = Invariant::new(NO_LOST_WRITE, || Box::new(NoLoss));
    client.workload.is_read_back().then_some(no_loss).into_iter().chain([of_model]).collect()
}
