//! The operations of a run, and the checks of the ready workloads. They are judged by the code of `synod check`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::OnceLock;

use serde_json::{Value as Json, json};
use sim_core::checker::{Checker, End, Witness};
use sim_core::durability::NO_LOST_WRITE;
use sim_core::history::Entry;
use sim_core::machine::{Judge, Judged};
use sim_core::time::Time;
use sim_core::transactions::Isolation;

use super::keys::{Client, Workload};
use super::workload::{Answer, Request};
use crate::System;
use crate::invariant::{Invariant, note};
use crate::problem::Note;

pub(super) const LINEARIZABILITY: &str = "linearizability";
pub(super) const ISOLATION: &str = "isolation";

/// Up to so many operations are checked at each answer, so that a small case ends at its wrong one.
const FEW: usize = 24;

/// A witness quotes so many operations, and so much of what each has found.
const QUOTED: usize = 8;
const QUOTED_WIDTH: usize = 120;

pub(super) static JUDGE: OnceLock<Judge> = OnceLock::new();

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
    pub(super) client: usize,
    pub(super) host: String,
    pub(super) request: Request,
    pub(super) began: Time,
    pub(super) end: Option<(Time, Answer)>,
}

impl Operation {
    fn result(&self) -> Option<&Json> {
        if let Some((_, Answer::Ok(value))) = &self.end { Some(value) } else { None }
    }

    /// How it has ended, in words that follow its request.
    pub(super) fn outcome(&self) -> String {
        match &self.end {
            None => "has no answer".to_owned(),
            Some((_, Answer::Fail(error))) => format!("fails without an effect: {error}"),
            Some((_, Answer::Info(error))) => format!("fails, perhaps with an effect: {error}"),
            Some((_, Answer::Ok(value))) => match &self.request {
                Request::Read(_) | Request::ReadAll | Request::Dequeue => {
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

    fn quote(&self) -> String {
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
    events: Vec<usize>,
    /// When each value was acknowledged.
    acknowledged: BTreeMap<u64, Time>,
    /// Whether some operation has found one of them.
    pub(super) has_observed: bool,
    /// Those that were not read back; `None` before that was tried.
    pub(super) lost: Option<BTreeMap<u64, Time>>,
    /// The host at which the first of them were missed.
    lost_at: String,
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
    pub(super) fn missed_by(&self, place: usize, value: &Json) -> BTreeMap<u64, Time> {
        let Operation { request, began, .. } = &self.operations[place];
        let mut found = BTreeSet::from_iter(request.found(value));
        for earlier in self.dequeues() {
            found.extend(earlier.result().and_then(Json::as_u64));
        }

        let mut missed = self.acknowledged.clone();
        missed.retain(|value, at| *at < *began && !found.contains(value));
        self.excuse_taken(&mut missed);
        missed
    }

    fn dequeues(&self) -> impl Iterator<Item = &Operation> {
        self.operations.iter().filter(|it| it.request == Request::Dequeue)
    }

    /// Removes the values that dequeues without an answer may have taken. Each takes one, and only while that is the oldest.
    fn excuse_taken(&self, missed: &mut BTreeMap<u64, Time>) {
        let mut enqueued = BTreeMap::new();
        for operation in &self.operations {
            if let Request::Enqueue(value) = operation.request {
                enqueued.insert(value, operation.began);
            }
        }

        // Each answer shows that all values were gone at its end which had been acknowledged before some earlier time.
        let (mut unanswered, mut answers) = (Vec::new(), Vec::new());
        for dequeue in self.dequeues() {
            match &dequeue.end {
                Some((_, Answer::Info(_))) => unanswered.push(dequeue.began),
                Some((end, Answer::Ok(value))) => {
                    let of_value = value.as_u64().and_then(|it| enqueued.get(&it));
                    answers.push((*of_value.unwrap_or(&dequeue.began), *end));
                }
                _ => {}
            }
        }

        // An older value has to be gone no later than a newer one, so it gets the earlier dequeue.
        let mut oldest_first = Vec::from_iter(missed.iter().map(|(value, at)| (*at, *value)));
        oldest_first.sort_unstable();
        let mut unanswered = unanswered.into_iter().peekable();
        for (acknowledged, value) in oldest_first {
            let overtakes = answers.iter().filter(|(since, _)| acknowledged < *since);
            let gone = overtakes.map(|(_, end)| *end).min();
            if unanswered.next_if(|began| gone.is_none_or(|gone| *began < gone)).is_some() {
                missed.remove(&value);
            }
        }
    }

    pub(super) fn read_back(&mut self, missed: BTreeMap<u64, Time>, host: &str) {
        let lost = self.lost.get_or_insert_default();
        if lost.is_empty() {
            host.clone_into(&mut self.lost_at);
        }
        lost.extend(missed);
    }

    /// Jepsen's JSON for some of the operations, and the place of the operation on each line.
    pub(super) fn text(&self, is_wanted: impl Fn(usize) -> bool) -> (String, Vec<usize>) {
        let (mut text, mut places, mut begun) = (String::new(), Vec::new(), BTreeSet::new());
        let mut processes = BTreeMap::new();
        let clients = self.operations.iter().map(|it| it.client + 1).max().unwrap_or(0);

        for &place in self.events.iter().filter(|place| is_wanted(**place)) {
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
            places.push(place);
        }
        (text, places)
    }

    fn judge(&self, model: &str, is_wanted: impl Fn(usize) -> bool) -> Result<bool, Witness> {
        let mut found = BTreeSet::new();
        for (_, operation) in self.operations.iter().enumerate().filter(|it| is_wanted(it.0)) {
            found.extend(operation.result().iter().flat_map(|it| operation.request.found(it)));
        }
        // A value that was neither acknowledged nor found explains no answer, and each would double the orders to try.
        let matters = |operation: &Operation| match operation.request {
            Request::Add(value) | Request::Enqueue(value) => {
                operation.result().is_some() || found.contains(&value)
            }
            _ => true,
        };

        let (text, places) =
            self.text(|place| is_wanted(place) && matters(&self.operations[place]));
        match JUDGE.get().expect("the entry comes with it")(&text, model) {
            Judged::Holds => Ok(true),
            Judged::Violated(mut witness, lines) => {
                // The last ones have the wrong answer.
                let skipped = lines.len().saturating_sub(QUOTED);
                if skipped > 0 {
                    witness += &format!("\n    … {skipped} earlier ones");
                }
                for line in &lines[skipped..] {
                    witness += &format!("\n    {}", self.operations[places[line - 1]].quote());
                }
                Err(witness)
            }
            _ => Ok(false),
        }
    }

    /// The read of a set at each host is judged alone, since replicas may differ in a value that nobody acknowledged.
    fn judge_all(&self, model: &str) -> Result<bool, Witness> {
        if self.operations.iter().any(|it| it.request == Request::Dequeue) {
            return self.judge_queue(model);
        }
        let is_read = |place: usize| self.operations[place].request == Request::ReadAll;
        if !(0..self.operations.len()).any(is_read) {
            return self.judge(model, |_| true);
        }

        let mut is_decided = true;
        for (read, operation) in self.operations.iter().enumerate() {
            if is_read(read) && operation.result().is_some() {
                is_decided &= self.judge(model, |place| place == read || !is_read(place))?;
            }
        }
        Ok(is_decided)
    }

    /// A queue is emptied only in the end, so each pair of concurrent enqueues would double the orders to try. But one client
    /// empties it. So a value is out of order only if it is so beside the one, of those before it, that was enqueued last.
    fn judge_queue(&self, model: &str) -> Result<bool, Witness> {
        let (mut enqueued, mut values) = (BTreeMap::new(), Vec::new());
        for operation in &self.operations {
            match operation.request {
                Request::Enqueue(value) => _ = enqueued.insert(value, operation.began),
                Request::Dequeue => values.extend(operation.result().and_then(Json::as_u64)),
                _ => {}
            }
        }

        let (mut is_decided, mut latest) = (true, None);
        for value in values {
            let is_of_pair = |other: u64| other == value || Some(other) == latest;
            is_decided &= self.judge(model, |place| match &self.operations[place] {
                Operation { request: Request::Enqueue(other), .. } => is_of_pair(*other),
                // That it was found empty concerns every value.
                other => other.result().is_some_and(|found| found.as_u64().is_none_or(is_of_pair)),
            })?;
            latest = latest.into_iter().chain([value]).max_by_key(|it| enqueued.get(it));
        }
        Ok(is_decided)
    }
}

const fn meaning(entry: &Entry<u32, Note>) -> Meaning {
    if let Some(Note::Operation(_, meaning)) = note(entry) { *meaning } else { Meaning::Nothing }
}

/// Checks the history against a model, or against a level of isolation.
struct Model {
    name: String,
    is_undecided: bool,
}

impl Model {
    fn check(&mut self, history: &History) -> Option<Witness> {
        let result = history.judge_all(&self.name);
        self.is_undecided = result == Ok(false);
        result.err()
    }
}

impl Checker<u32, Note> for Model {
    fn observe(&mut self, entry: &Entry<u32, Note>) -> Option<Witness> {
        if meaning(entry) != Meaning::Found || self.is_undecided {
            return None;
        }
        let system = System::current();
        let history = &system.run().history;
        if history.operations.len() <= FEW { self.check(history) } else { None }
    }

    fn is_tested_by(&self, entry: &Entry<u32, Note>) -> bool {
        matches!(meaning(entry), Meaning::Found | Meaning::ReadBack)
            && System::current().run().history.has_observed
    }

    fn conclude(&mut self, _: &End) -> Option<Witness> {
        let system = System::current();
        let history = &system.run().history;
        // The loss is the plainer account of the same violation.
        let has_loss = history.lost.as_ref().is_some_and(|lost| !lost.is_empty());
        if has_loss { None } else { self.check(history) }
    }

    fn is_undecided(&self) -> bool {
        self.is_undecided
    }
}

struct NoLoss;

impl Checker<u32, Note> for NoLoss {
    fn observe(&mut self, entry: &Entry<u32, Note>) -> Option<Witness> {
        if !self.is_tested_by(entry) {
            return None;
        }

        let system = System::current();
        let History { lost, lost_at, .. } = &system.run().history;
        let lost = lost.as_ref().filter(|lost| !lost.is_empty())?;
        let quote = |(value, at): (&u64, &Time)| format!("{value} (at {:.4} s)", seconds(*at));
        let quotes = Vec::from_iter(lost.iter().take(QUOTED).map(quote)).join(", ");
        let more = if lost.len() > QUOTED { ", …" } else { "" };
        Some(format!("{lost_at} lacks {} of the acknowledged writes: {quotes}{more}", lost.len()))
    }

    fn is_tested_by(&self, entry: &Entry<u32, Note>) -> bool {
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
    let level = json!(client.isolation.unwrap_or(Isolation::StrictSerializable));
    let (name, model) = match client.workload {
        Workload::Register | Workload::Keys => (LINEARIZABILITY, "kv"),
        Workload::Set => (LINEARIZABILITY, "set"),
        Workload::Queue => (LINEARIZABILITY, "queue"),
        Workload::Append => (ISOLATION, level.as_str().expect("a level has a name")),
        Workload::Own => return Vec::new(),
    };

    let model = model.to_owned();
    let mut of_model =
        Invariant::new(name, move || Box::new(Model { name: model.clone(), is_undecided: false }));
    let is_write = |note: &Note| matches!(note, Note::Operation(_, Meaning::Acknowledged));
    of_model.is_acknowledgement = Some(Box::new(is_write));

    let no_loss = Invariant::new(NO_LOST_WRITE, || Box::new(NoLoss));
    client.workload.is_read_back().then_some(no_loss).into_iter().chain([of_model]).collect()
}
