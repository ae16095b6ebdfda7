//! Linearizability of a long history, a short segment at a time.
//!
//! An operation that overlaps no other on its key, and that shows the value of the key, cuts the history: all before
//! it can be checked and forgotten. If every segment is linearizable, so is the history. The converse fails where an
//! unanswered write had an effect that nobody read, so the caller checks the whole history before it reports anything.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use sim_core::linearizability::{self, CallOutcome, CasOp, CasResult, KeyValue, Verdict, check};
use sim_core::map::SortedMap;
use sim_core::time::Time;

use super::Value;

pub(super) type Operation =
    linearizability::Operation<(u32, CasOp<Option<Value>>), CasResult<Option<Value>>>;

/// The operations of one key since its last cut.
#[derive(Default)]
struct Segment {
    operations: Vec<Operation>,
    /// The latest of their answers.
    answered: Time,
    /// The value after the last operation, if that shows it and began after all others had ended.
    value: Option<Option<Value>>,
}

/// The value that an operation has found.
fn found(operation: &Operation) -> Option<Value> {
    match (&operation.call.1, &operation.outcome) {
        (_, CallOutcome::Ok { result: CasResult::Value(value), .. }) => *value,
        (_, CallOutcome::Ok { result: CasResult::Swapped(false), .. }) => None,
        (CasOp::CompareAndSwap { expected, .. }, _) => *expected,
        _ => None,
    }
}

/// What an operation writes if it succeeds.
const fn written(operation: &Operation) -> Option<Option<Value>> {
    match operation.call.1 {
        CasOp::Write(value) | CasOp::CompareAndSwap { new: value, .. } => Some(value),
        CasOp::Read => None,
    }
}

/// The operations of all clients in the order of their invocations, if each client has them so.
fn merged<I: Iterator<Item = Operation>>(clients: Vec<I>) -> impl Iterator<Item = Operation> {
    let mut clients: Vec<_> = clients.into_iter().map(Iterator::peekable).collect();
    let firsts = clients.iter_mut().enumerate();
    let mut next: BinaryHeap<_> =
        firsts.filter_map(|(client, own)| Some(Reverse((own.peek()?.invoked, client)))).collect();
    std::iter::from_fn(move || {
        let Reverse((_, client)) = next.pop()?;
        let operation = clients[client].next();
        next.extend(clients[client].peek().map(|it| Reverse((it.invoked, client))));
        operation
    })
}

/// Whether a history is linearizable in segments of at least `shortest` operations. `clients` returns the operations
/// of each client. The search of a segment may visit `budget` states.
pub(super) fn are_linearizable<I: Iterator<Item = Operation>>(
    clients: impl Fn() -> Vec<I>,
    shortest: usize,
    budget: usize,
) -> bool {
    let unanswered =
        clients().into_iter().flatten().filter(|it| it.outcome == CallOutcome::Unknown);
    let mut unanswered: SortedMap<Value, Operation> =
        unanswered.filter_map(|it| Some((written(&it)??, it))).collect();
    let mut is_linearizable = |mut operations: Vec<Operation>| {
        // An unanswered write belongs to the first segment that finds its value, and to no other.
        let mut at = 0;
        while let Some(operation) = operations.get(at) {
            let write = found(operation).and_then(|value| unanswered.remove(&value));
            operations.extend(write);
            at += 1;
        }
        check(&KeyValue::<u32, Value>::default(), &operations, budget) == Verdict::Linearizable
    };
    let (mut keys, mut now) = (SortedMap::<u32, Segment>::new(), Time::ZERO);
    for operation in merged(clients()) {
        let CallOutcome::Ok { at, result } = &operation.outcome else { continue };
        if operation.invoked < std::mem::replace(&mut now, operation.invoked) {
            return false;
        }
        let key = operation.call.0;
        let segment = keys.entry(key).or_default();
        let is_alone = segment.operations.is_empty() || segment.answered < now;
        if let Some(value) = segment.value
            && is_alone
            && segment.operations.len() >= shortest
        {
            let outcome = CallOutcome::Ok { at: segment.answered, result: CasResult::Written };
            let call = (key, CasOp::Write(value));
            let start = Operation { invoked: segment.answered, call, outcome };
            if !is_linearizable(std::mem::replace(&mut segment.operations, vec![start])) {
                return false;
            }
        }
        segment.value = match result {
            CasResult::Value(value) if is_alone => Some(*value),
            CasResult::Written | CasResult::Swapped(true) if is_alone => written(&operation),
            _ => None,
        };
        segment.answered = segment.answered.max(*at);
        segment.operations.push(operation);
    }
    keys.into_iter().all(|(_, segment)| is_linearizable(segment.operations))
}

#[cfg(test)]
mod tests {
    use sim_core::id::{ClientId, OpId};
    use sim_core::rng::{Random as _, Stream, Streams};

    use super::*;

    const BUDGET: usize = 100_000;

    /// Three clients on two keys of a store that now and then loses an answer, or goes back to an older value.
    fn history(seed: u64) -> Vec<Vec<Operation>> {
        let mut random = Streams::new(seed).chacha(Stream::Load, 0);
        let (mut clients, mut values) = (vec![Vec::new(); 3], [vec![None], vec![None]]);
        for sequence in 0..40 {
            let (client, key) = (sequence % 3, random.below(2) as usize);
            let past = &mut values[key];
            let mut pick = |one_in| {
                past[past.len().saturating_sub(1 + 2 * usize::from(random.below(one_in) == 0))]
            };
            let (value, expected) = (pick(20), pick(2));
            let own = Some(Value(OpId { client: ClientId(client), sequence }));
            let (call, result, after) = match random.below(4) {
                0 => (CasOp::Write(own), CasResult::Written, own),
                1 => {
                    let is_swapped = expected == value;
                    let call = CasOp::CompareAndSwap { expected, new: own };
                    (call, CasResult::Swapped(is_swapped), if is_swapped { own } else { value })
                }
                _ => (CasOp::Read, CasResult::Value(value), value),
            };
            past.push(after);
            let time = |offset| Time::from_nanos(u64::from(sequence) * 10 + offset);
            let outcome = match random.below(10) {
                0 => CallOutcome::Unknown,
                _ => CallOutcome::Ok { at: time(20 + random.below(12)), result },
            };
            let (invoked, call) = (time(20 - random.below(12)), (key as u32, call));
            clients[client as usize].push(Operation { invoked, call, outcome });
        }
        clients
    }

    #[test]
    fn segments_accept_most_linearizable_histories_and_no_other() {
        let mut counts = [[0; 2]; 2];
        for seed in 0..2_000 {
            let clients = history(seed);
            let whole = check(&KeyValue::<u32, Value>::default(), &clients.concat(), BUDGET);
            let each = || clients.iter().map(|own| own.iter().cloned()).collect();
            counts[usize::from(whole == Verdict::Linearizable)]
                [usize::from(are_linearizable(each, 1, BUDGET))] += 1;
        }
        let [[rejected, wrongly_accepted], [checked_again, accepted]] = counts;
        assert_eq!(wrongly_accepted, 0);
        assert!(rejected > 300 && accepted > 3 * checked_again, "{counts:?}");
    }
}
