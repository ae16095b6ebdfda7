//! Finds the operations on a key that no later verdict on linearizability depends on.
//!
//! Every value is written once. A later read of a forgotten value then reads what was never written, which is a
//! violation, as the stale read would have been. Nothing is forgotten that overlaps an operation still in progress,
//! and an unanswered write is kept until its value is read.

use sim_core::linearizability::{self, CallOutcome, CasOp, CasResult, KeyValue, Verdict, check};
use sim_core::map::SortedMap;
use sim_core::time::Time;

use super::{Call, Value};

pub(super) type Operation = linearizability::Operation<Call, CasResult<Option<Value>>>;

/// How many states the search of one key may visit. A run of thousands of operations takes some
/// thousands; only many writes that nobody answered take more.
pub(super) const BUDGET: usize = 100_000;

/// What becomes of an operation.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Fate {
    Kept,
    Forgotten,
    /// It is kept [as a write](as_write), in place of the forgotten operations before it.
    Checkpoint,
}

/// The result for one key.
pub(super) struct Reduction {
    pub(super) fates: Vec<Fate>,
    /// Whether the history was shown to be linearizable. If not, it may still be.
    pub(super) is_linearizable: bool,
}

/// Reduces the history of one key, which is sorted by invocation. All operations that are in progress, or are still to
/// come, are invoked at `horizon` or later. A segment that is searched has at least `shortest` operations.
pub(super) fn reduce(history: &[Operation], horizon: Time, shortest: usize) -> Reduction {
    let is_plain = |it: &Operation| matches!(it.call.1, CasOp::Read | CasOp::Write(Some(_)));
    if history.iter().all(is_plain) {
        by_zones(history, horizon)
    } else {
        by_segments(history, horizon, shortest)
    }
}

/// An operation as a write of the value that it shows.
pub(super) fn as_write(operation: &Operation) -> Operation {
    let (Some(value), Some(at)) = (shown(operation), answered(operation)) else {
        return operation.clone();
    };
    Operation {
        invoked: operation.invoked,
        call: (operation.call.0, CasOp::Write(value)),
        outcome: CallOutcome::Ok { at, result: CasResult::Written },
    }
}

fn is_linearizable(history: &[Operation]) -> bool {
    check(&KeyValue::<u32, Value>::default(), history, BUDGET) == Verdict::Linearizable
}

const fn answered(operation: &Operation) -> Option<Time> {
    match operation.outcome {
        CallOutcome::Ok { at, .. } => Some(at),
        CallOutcome::Failed | CallOutcome::Unknown => None,
    }
}

/// The value that an operation has found, if it took effect.
const fn found(operation: &Operation) -> Option<Value> {
    match (&operation.call.1, &operation.outcome) {
        (_, CallOutcome::Ok { result: CasResult::Value(value), .. }) => *value,
        (_, CallOutcome::Ok { result: CasResult::Swapped(false), .. }) => None,
        (CasOp::CompareAndSwap { expected, .. }, _) => *expected,
        _ => None,
    }
}

/// The value of the key right after an operation, if it took effect and shows that.
const fn shown(operation: &Operation) -> Option<Option<Value>> {
    match (&operation.call.1, &operation.outcome) {
        (_, CallOutcome::Ok { result: CasResult::Value(value), .. }) => Some(*value),
        (_, CallOutcome::Ok { result: CasResult::Swapped(false), .. } | CallOutcome::Failed)
        | (CasOp::Read, _) => None,
        (CasOp::Write(value) | CasOp::CompareAndSwap { new: value, .. }, _) => Some(*value),
    }
}

/// The answered operations that wrote or read one value: times, and places in the history.
#[derive(Clone, Copy)]
struct Zone {
    first_answer: (Time, usize),
    last_answer: Time,
    last_invoked: usize,
}

/// Reads and writes only, at any concurrency. Two values conflict if each has an operation that ends before one of the
/// other begins (Gibbons and Korach 1997). So a value needs only its write, its first answer and its last invocation.
/// Let the pivot be the last operation that ended before the horizon. A value whose operations all ended before the
/// pivot began is forgotten: whatever conflicts with it later conflicts with the value of the pivot too.
fn by_zones(history: &[Operation], horizon: Time) -> Reduction {
    if !is_linearizable(history) {
        return Reduction { fates: vec![Fate::Kept; history.len()], is_linearizable: false };
    }
    let mut zones: SortedMap<Option<Value>, Zone> = SortedMap::new();
    let mut pivot = None;
    for (place, operation) in history.iter().enumerate() {
        let (Some(value), Some(at)) = (shown(operation), answered(operation)) else { continue };
        let new = Zone { first_answer: (at, place), last_answer: at, last_invoked: place };
        let zone = zones.entry(value).or_insert(new);
        zone.first_answer = zone.first_answer.min(new.first_answer);
        zone.last_answer = zone.last_answer.max(at);
        zone.last_invoked = place;
        if at < horizon {
            pivot = Some(operation.invoked);
        }
    }
    let fate = |(place, operation): (usize, &Operation)| {
        let Some(zone) = shown(operation).and_then(|value| zones.get(&value)) else {
            return Fate::Kept;
        };
        let is_overwritten = pivot.is_some_and(|invoked| zone.last_answer < invoked);
        let is_implied = operation.call.1 == CasOp::Read
            && place != zone.first_answer.1
            && place != zone.last_invoked;
        if is_overwritten || is_implied { Fate::Forgotten } else { Fate::Kept }
    };
    Reduction { fates: history.iter().enumerate().map(fate).collect(), is_linearizable: true }
}

/// With compare-and-sets or deletions. An operation that overlaps no other and shows the value of the key ends a
/// segment, and a linearizable segment is replaced by a write of that value. A segment is kept if it has a deletion, or
/// if it needs an unanswered write that nobody read: only the whole history shows which write that can be.
fn by_segments(history: &[Operation], horizon: Time, shortest: usize) -> Reduction {
    let mut reduction = Reduction { fates: vec![Fate::Kept; history.len()], is_linearizable: true };
    let places = || 0..history.len();
    let mut unanswered: SortedMap<Value, usize> = places()
        .filter(|place| history[*place].outcome == CallOutcome::Unknown)
        .filter_map(|place| Some((shown(&history[place])??, place)))
        .collect();
    let answers: Vec<usize> = places().filter(|it| answered(&history[*it]).is_some()).collect();
    let (mut begin, mut start) = (0, None);
    for cut in cuts(history, &answers, horizon, shortest).into_iter().map(Some).chain([None]) {
        let end = cut.map_or(answers.len(), |cut| cut + 1);
        let mut segment = answers[begin..end].to_vec();
        // An unanswered write belongs to the first segment that finds its value, and to no other.
        let mut at = 0;
        while let Some(place) = segment.get(at) {
            segment.extend(found(&history[*place]).and_then(|value| unanswered.remove(&value)));
            at += 1;
        }
        let own = || segment.iter().map(|place| &history[*place]);
        let operations: Vec<Operation> =
            start.map(as_write).into_iter().chain(own().cloned()).collect();
        let passes = is_linearizable(&operations);
        reduction.is_linearizable &= passes;
        let Some(last) = cut.map(|cut| answers[cut]) else { break };
        let value = shown(&history[last]).flatten();
        if passes && !own().any(is_deletion) {
            for place in &segment {
                reduction.fates[*place] = Fate::Forgotten;
            }
            let is_changed = value != start.and_then(shown).flatten();
            reduction.fates[last] = if is_changed { Fate::Checkpoint } else { Fate::Kept };
        }
        (begin, start) = (end, value.map(|_| &history[last]));
    }
    reduction
}

fn is_deletion(operation: &Operation) -> bool {
    operation.call.1 == CasOp::Write(None)
}

/// The operations that end segments, as places in `answers`.
fn cuts(history: &[Operation], answers: &[usize], horizon: Time, shortest: usize) -> Vec<usize> {
    // After a deletion, an empty key is no value that was written once.
    let has_deletions = history.iter().any(is_deletion);
    let (mut cuts, mut begin, mut latest) = (Vec::new(), 0, None);
    for (at, place) in answers.iter().enumerate() {
        let operation = &history[*place];
        let next = answers.get(at + 1).map_or(horizon, |it| history[*it].invoked.min(horizon));
        let is_alone = latest < Some(operation.invoked) && answered(operation) < Some(next);
        let shows = shown(operation).is_some_and(|value| value.is_some() || !has_deletions);
        if is_alone && shows && at + 1 - begin >= shortest {
            cuts.push(at);
            begin = at + 1;
        }
        latest = latest.max(answered(operation));
    }
    cuts
}
