//! Checker of linearizability for stores and registers.

mod witness;
#[cfg(test)]
mod tests;

use std::fmt::Debug;

use sim_core::checker::{Checker, End, Witness};
use sim_core::history::{Entry, Event};
use sim_core::id::{ClientId, Incarnation, NodeId, OpId};
use sim_core::linearizability::{
    CallOutcome, CasOp, CasResult, KeyValue, Operation, Verdict, check,
};
use sim_core::map::{SortedMap, SortedSet};
use sim_core::order::Order as _;
use sim_core::problem::{Answer, Problem};
use sim_core::time::Time;

use super::forgetting::{self, BUDGET, Fate};
use super::window::Window;
use super::{Indication, Kv, Request, Response, Value};

/// The checker forgets after every `requests` requests, in segments of at least `segment` operations.
#[derive(Clone, Copy)]
struct Batch {
    requests: usize,
    segment: usize,
}

/// A short run forgets nothing, so its witness can draw on the whole history.
const BATCH: Batch = Batch { requests: 32_768, segment: 256 };

/// What is called, and under which key.
pub(in crate::problem) type Call = (u32, CasOp<Option<Value>>);

/// A problem whose operations read and write keys, as far as linearizability is concerned.
pub(in crate::problem) trait Accesses: Problem {
    /// An answer to an operation.
    type Heard: Clone + Debug + Send;
    /// The answer that an indication gives to the operation that it answers, if it is one.
    fn heard(indication: &Self::Indication) -> Option<Self::Heard>;
    /// What an operation calls.
    fn call(op: OpId, request: &Self::Request) -> Call;
    /// What it found.
    fn result(heard: &Self::Heard) -> CasResult<Option<Value>>;
    /// Whether the answer says that it may be outdated.
    fn is_dated(_: &Self::Indication) -> bool {
        false
    }
    /// The key and the value that the store deleted by itself, if an indication says so.
    fn deleted(_: &Self::Indication) -> Option<(u32, Value)> {
        None
    }
}

impl Accesses for Kv {
    type Heard = Response;

    fn heard(indication: &Indication) -> Option<Response> {
        match indication {
            Indication::Answered(response) | Indication::AnsweredWithin { response, .. } => {
                Some(*response)
            }
            Indication::Redirect { .. } | Indication::Expired { .. } => None,
        }
    }

    fn is_dated(indication: &Indication) -> bool {
        matches!(indication, Indication::AnsweredWithin { .. })
    }

    fn deleted(indication: &Indication) -> Option<(u32, Value)> {
        match indication {
            Indication::Expired { key, value, .. } => Some((*key, *value)),
            _ => None,
        }
    }

    fn call(op: OpId, request: &Request) -> Call {
        let own = Some(Value(op));
        let call = match *request {
            Request::Get { .. } => CasOp::Read,
            Request::Put { .. } => CasOp::Write(own),
            Request::CompareAndSet { expected, .. } => CasOp::CompareAndSwap { expected, new: own },
        };
        (request.key(), call)
    }

    fn result(heard: &Response) -> CasResult<Option<Value>> {
        match *heard {
            Response::Value(value) => CasResult::Value(value),
            Response::Written => CasResult::Written,
            Response::Swapped(swapped) => CasResult::Swapped(swapped),
        }
    }
}

/// What became of an operation that asked for `Q` and was answered `H`.
#[derive(Clone, Debug)]
pub(in crate::problem) struct Asked<Q, H> {
    request: Q,
    at: Time,
    /// Whether any node heard of it: else it cannot take effect.
    reached: bool,
    /// Nobody waits for the answer any more.
    abandoned: bool,
    /// The client has no answer yet, not even one that does not count, and still waits.
    is_pending: bool,
    /// It stands for the forgotten operations before it.
    is_checkpoint: bool,
    answer: Option<Answered<H>>,
}

/// How an operation was answered.
#[derive(Clone, Debug)]
struct Answered<H> {
    at: Time,
    /// By which node, in which life.
    by: (NodeId, Incarnation),
    response: H,
}

/// What became of an operation of `Pr`.
type AskedOf<Pr> = Asked<<Pr as Problem>::Request, <Pr as Accesses>::Heard>;

/// Checks linearizability a batch of requests at a time, and reports when the run is over.
///
/// What was not answered may take effect at any time after its request, or never. Of several
/// answers to one operation, the client believes the first. What the store deletes by itself, it deletes
/// when the first node says so.
pub(in crate::problem) struct Linearizability<Pr: Accesses> {
    asked: Window<AskedOf<Pr>>,
    deletions: Deletions,
    /// Whether answers count that say themselves that they may be outdated.
    has_dated: bool,
    batch: Batch,
    /// The requests that are left of this batch.
    left: usize,
    /// The time of the last answer or deletion. A request at that instant is concurrent with it.
    last_answer: Option<Time>,
    /// By key, the number of answered operations that are forgotten. Empty in a short run.
    forgotten: SortedMap<u32, usize>,
    /// No later event undoes a violation, so none is recorded.
    violation: Option<Witness>,
    /// A search of all that was kept has reached its budget, so the next one waits for the end of the run.
    is_hard: bool,
    undecided: bool,
}

impl<Pr: Accesses> Default for Linearizability<Pr> {
    fn default() -> Self {
        Self::in_batches(BATCH)
    }
}

impl<Pr: Accesses> Linearizability<Pr> {
    fn in_batches(batch: Batch) -> Self {
        Self {
            asked: Window::default(),
            deletions: Deletions::default(),
            has_dated: true,
            batch,
            left: batch.requests,
            last_answer: None,
            forgotten: SortedMap::new(),
            violation: None,
            is_hard: false,
            undecided: false,
        }
    }

    /// Leaves out answers that say themselves that they may be outdated.
    pub(in crate::problem) fn of_fresh_answers() -> Self {
        Self { has_dated: false, ..Self::default() }
    }

    /// Checks what has happened before `now`, and forgets what can no longer matter.
    #[cold]
    #[inline(never)]
    fn end_batch(&mut self, now: Time) {
        let (fates, is_linearizable) = self.reduce(Some(now));
        if !is_linearizable && !self.is_hard {
            (self.is_hard, self.violation) = self.check_whole(false);
        }
        self.forget(&fates);
        // Checking what is kept then takes a constant time for each request.
        self.left = self.asked.iter().count().max(self.batch.requests);
    }

    /// The fates of all operations, and whether they were shown to be linearizable. No `now` is the end of the run.
    fn reduce(&self, now: Option<Time>) -> (Vec<Fate>, bool) {
        let mut keys: SortedMap<u32, Vec<(Option<usize>, forgetting::Operation)>> =
            SortedMap::new();
        let mut pending: SortedMap<u32, Time> = SortedMap::new();
        let mut fates = Vec::new();
        for (place, (op, asked)) in self.asked.iter().enumerate() {
            let operation = operation::<Pr>(op, asked);
            let key = operation.call.0;
            let is_pending = asked.is_pending && now.is_some();
            if is_pending {
                let first = pending.entry(key).or_insert(asked.at);
                *first = asked.at.min(*first);
            }
            let is_void = !is_pending && asked.answer.is_none() && operation.call.1 == CasOp::Read;
            fates.push(if is_void { Fate::Forgotten } else { Fate::Kept });
            if !is_void {
                keys.entry(key).or_default().push((Some(place), operation));
            }
        }
        for deletion in self.deletions.unnamed() {
            keys.entry(deletion.call.0).or_default().push((None, deletion));
        }
        let mut is_linearizable = true;
        for (key, mut operations) in keys {
            operations.order_by_key(|(_, operation)| operation.invoked);
            let (places, history): (Vec<_>, Vec<_>) = operations.into_iter().unzip();
            let horizon = pending.get(&key).copied().or(now).unwrap_or(Time::from_nanos(u64::MAX));
            let reduction = forgetting::reduce(&history, horizon, self.batch.segment);
            is_linearizable &= reduction.is_linearizable;
            for (place, fate) in places.into_iter().zip(reduction.fates) {
                if let Some(place) = place {
                    fates[place] = fate;
                }
            }
        }
        (fates, is_linearizable)
    }

    fn forget(&mut self, fates: &[Fate]) {
        for ((op, asked), fate) in self.asked.iter().zip(fates) {
            let count = self.forgotten.entry(Pr::call(op, &asked.request).0).or_default();
            *count += usize::from(*fate == Fate::Forgotten && asked.answer.is_some());
        }
        let mut fates = fates.iter();
        self.asked.retain(|asked| {
            let fate = fates.next();
            asked.is_checkpoint |= fate == Some(&Fate::Checkpoint);
            fate != Some(&Fate::Forgotten)
        });
    }

    /// Checks all that is kept as one history. Returns whether that is undecided, and a violation.
    fn check_whole(&self, is_over: bool) -> (bool, Option<Witness>) {
        let all: Vec<(OpId, &AskedOf<Pr>)> = self.asked.iter().collect();
        let asked = || {
            all.iter().map(|(op, asked)| {
                let mut operation = operation::<Pr>(*op, asked);
                // A request that is on its way may still reach a node.
                if !is_over && operation.outcome == CallOutcome::Failed {
                    operation.outcome = CallOutcome::Unknown;
                }
                operation
            })
        };
        let mut history: Vec<_> = asked().collect();
        history.iter_mut().for_each(|operation| self.deletions.name(operation));
        history.extend(self.deletions.operations());
        let model = KeyValue::<u32, Value>::default();
        let mut verdict = check(&model, &history, BUDGET);
        // An operation that was answered late may have found an earlier deletion than the one that it is given.
        if matches!(verdict, Verdict::Violation(_)) && !self.deletions.values.is_empty() {
            let history: Vec<_> = asked().chain(self.deletions.unnamed()).collect();
            verdict = check(&model, &history, BUDGET);
        }
        match verdict {
            Verdict::Linearizable => (false, None),
            Verdict::Inconclusive => (true, None),
            Verdict::Violation(counterexample) => {
                let forgotten = self.forgotten.get(&counterexample.key.0).copied().unwrap_or(0);
                (false, Some(witness::describe::<Pr>(&all, counterexample, forgotten)))
            }
        }
    }
}

impl<Pr: Accesses> Checker<Pr::Request, Pr::Indication> for Linearizability<Pr> {
    fn observe(&mut self, entry: &Entry<Pr::Request, Pr::Indication>) -> Option<Witness> {
        if self.violation.is_some() {
            return None;
        }
        match &entry.event {
            Event::Requested { op, request, reached } => {
                if self.left == 0 && self.last_answer < Some(entry.at) {
                    self.end_batch(entry.at);
                }
                self.left = self.left.saturating_sub(1);
                let new = || Asked {
                    request: request.clone(),
                    at: entry.at,
                    reached: false,
                    abandoned: false,
                    is_pending: true,
                    is_checkpoint: false,
                    answer: None,
                };
                self.asked.slot(*op)?.get_or_insert_with(new).reached |= reached;
            }
            Event::Abandoned { op } => {
                let asked = self.asked.slot(*op)?.as_mut()?;
                (asked.abandoned, asked.is_pending) = (true, false);
            }
            Event::Indicated { answers: Some(op), indication } => {
                let asked = self.asked.slot(*op)?.as_mut()?;
                asked.is_pending &= matches!(Pr::answer(indication), Answer::Elsewhere(_));
                if let Some(heard) = Pr::heard(indication)
                    && (self.has_dated || !Pr::is_dated(indication))
                    && !asked.abandoned
                {
                    let by = (entry.node, entry.incarnation);
                    asked.answer.get_or_insert(Answered { at: entry.at, by, response: heard });
                    self.last_answer = Some(entry.at);
                }
            }
            Event::Indicated { answers: None, indication } => {
                if let Some((key, value)) = Pr::deleted(indication) {
                    self.deletions.note(key, value, entry.at);
                    self.last_answer = Some(entry.at);
                }
            }
            Event::Booted | Event::Crashed | Event::Corrupted => {}
        }
        None
    }

    fn conclude(&mut self, _: &End) -> Option<Witness> {
        if self.violation.is_some() {
            return self.violation.clone();
        }
        let reduced = (!self.forgotten.is_empty()).then(|| self.reduce(None));
        if reduced.as_ref().is_some_and(|(_, is_linearizable)| *is_linearizable) {
            return None;
        }
        let (mut is_undecided, mut violation) =
            if self.is_hard { (true, None) } else { self.check_whole(true) };
        // Without the segments that passed, the search may stay within its budget.
        if let Some((fates, _)) = reduced.filter(|_| is_undecided) {
            self.forget(&fates);
            (is_undecided, violation) = self.check_whole(true);
        }
        self.undecided |= is_undecided;
        violation
    }

    fn is_undecided(&self) -> bool {
        self.undecided
    }
}

/// An operation as the checker of linearizability knows it.
fn operation<Pr: Accesses>(
    op: OpId,
    asked: &AskedOf<Pr>,
) -> Operation<Call, CasResult<Option<Value>>> {
    let outcome = match &asked.answer {
        Some(Answered { at, response, .. }) => {
            CallOutcome::Ok { at: *at, result: Pr::result(response) }
        }
        None if asked.reached => CallOutcome::Unknown,
        None => CallOutcome::Failed,
    };
    let operation = Operation { invoked: asked.at, call: Pr::call(op, &asked.request), outcome };
    if asked.is_checkpoint { forgetting::as_write(&operation) } else { operation }
}

/// What the store deleted by itself.
///
/// A deletion writes a value that no operation has, and who found nothing found the last one before its
/// answer. So every value is written once, as where nothing is deleted, and the check stays quick.
#[derive(Default)]
struct Deletions {
    known: SortedSet<(u32, Value)>,
    /// By key and time.
    values: SortedMap<(u32, Time), Value>,
}

impl Deletions {
    /// A node says that it deleted a value; the first one counts.
    fn note(&mut self, key: u32, value: Value, at: Time) {
        if self.known.insert((key, value)) {
            let op = OpId { client: ClientId(u32::MAX), sequence: self.values.len() as u32 };
            self.values.insert((key, at), Value(op));
        }
    }

    /// The deletions as operations.
    fn operations(&self) -> impl Iterator<Item = Operation<Call, CasResult<Option<Value>>>> + '_ {
        self.values.iter().map(|(&(key, at), value)| Operation {
            invoked: at,
            call: (key, CasOp::Write(Some(*value))),
            outcome: CallOutcome::Ok { at, result: CasResult::Written },
        })
    }

    /// The deletions as writes of nothing.
    fn unnamed(&self) -> impl Iterator<Item = forgetting::Operation> + '_ {
        self.operations().map(|it| Operation { call: (it.call.0, CasOp::Write(None)), ..it })
    }

    /// Names the deletion where an operation found nothing.
    fn name(&self, operation: &mut Operation<Call, CasResult<Option<Value>>>) {
        let CallOutcome::Ok { at, result } = &mut operation.outcome else { return };
        let key = operation.call.0;
        let last = self.values.range((key, Time::ZERO)..=(key, *at)).next_back();
        let Some((_, last)) = last else { return };
        match (&mut operation.call.1, result) {
            (CasOp::Read, CasResult::Value(found @ None)) => *found = Some(*last),
            (CasOp::CompareAndSwap { expected: found @ None, .. }, CasResult::Swapped(true)) => {
                *found = Some(*last);
            }
            _ => {}
        }
    }
}
