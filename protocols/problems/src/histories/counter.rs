//! Histories of counters, whose additions need not differ.

use std::collections::BTreeMap;

use sim_core::linearizability::{CallOutcome, Operation, SequentialSpec, Verdict, check};
use sim_core::minimal::minimal;

use super::model::{Call, Verb};
use super::value::Value;
use super::{Asked, Judged};

struct Counter;

impl SequentialSpec for Counter {
    type Key = Value;
    type State = i128;
    type Op = Call;
    type Result = Value;

    fn key(&self, call: &Call) -> Value {
        call.key.clone()
    }

    fn initial(&self) -> i128 {
        0
    }

    fn apply(&self, sum: &i128, call: &Call, heard: Option<&Value>) -> Option<i128> {
        let number =
            |value: &Value| if let Value::Number(number) = value { i128::from(*number) } else { 0 };
        if call.verb == Verb::Add {
            return Some(sum + number(&call.value));
        }
        heard.is_none_or(|heard| number(heard) == *sum).then_some(*sum)
    }
}

/// The same violation from the last read on that found the right sum while nothing else was under way. That read
/// stands for all additions before it. `part` has the additions and the reads that contradict them, in order.
fn from_last_good_read(history: &[&Asked], reads: &[usize], mut part: Vec<usize>) -> Vec<usize> {
    let operation = |at: &usize| history[*at];
    let Some(first) = part.iter().map(operation).find(|it| it.call.verb == Verb::Read) else {
        return part;
    };
    let mut earlier: Vec<usize> = reads.iter().chain(&part).copied().collect();
    earlier.retain(|at| {
        operation(at).call.key == first.call.key && operation(at).invoked < first.invoked
    });
    earlier.sort_by_key(|at| operation(at).invoked);
    let (mut sum, mut added_until, mut good) = (Counter.initial(), None, None);
    for (turn, at) in earlier.iter().enumerate() {
        let Operation { invoked, call, outcome } = operation(at);
        match (call.verb, outcome) {
            (Verb::Add, CallOutcome::Unknown) => break,
            (Verb::Add, CallOutcome::Ok { at: ended, .. }) => {
                sum = Counter.apply(&sum, call, None).unwrap_or(sum);
                added_until = added_until.max(Some(*ended));
            }
            (_, CallOutcome::Ok { at: ended, result }) => {
                let next = earlier.get(turn + 1).map_or(first, operation);
                let is_alone = added_until < Some(*invoked) && *ended < next.invoked;
                if is_alone && Counter.apply(&sum, call, Some(result)).is_some() {
                    good = Some(*at);
                }
            }
            _ => {}
        }
    }
    if let Some(good) = good {
        part.retain(|at| operation(at).invoked > operation(&good).invoked);
        part.insert(0, good);
    }
    part
}

/// Any addition may explain a read, so a violation keeps those from the last read that was right until its few reads
/// ended.
pub fn judge_counter(history: &[&Asked], states: usize) -> Judged {
    let verdict = |places: &[usize]| {
        let part: Vec<Operation<Call, Value>> =
            places.iter().map(|at| history[*at].clone()).collect();
        // As for other objects, a hard key must not hide an easy violation.
        match check(&Counter, &part, states.min(super::FIRST_STATES)) {
            decided @ (Verdict::Linearizable | Verdict::Violation(_)) => decided,
            _ => check(&Counter, &part, states),
        }
    };
    let (reads, adds): (Vec<usize>, Vec<usize>) =
        (0..history.len()).partition(|at| history[*at].call.verb == Verb::Read);
    let with_adds = |reads: &[usize]| {
        let mut last_answers = BTreeMap::new();
        for read in reads.iter().map(|at| history[*at]) {
            if let CallOutcome::Ok { at, .. } = read.outcome {
                let last = last_answers.entry(&read.call.key).or_insert(at);
                *last = at.max(*last);
            }
        }
        let explains = |add: &&usize| {
            let add = history[**add];
            last_answers.get(&add.call.key).is_some_and(|last| add.invoked < *last)
        };
        let mut places: Vec<usize> = adds.iter().filter(explains).chain(reads).copied().collect();
        places.sort_by_key(|at| history[*at].invoked);
        places
    };
    match verdict(&with_adds(&reads)) {
        Verdict::Linearizable => Judged::Linearizable,
        Verdict::Violation(_) => {
            let mut fails =
                |reads: &[usize]| matches!(verdict(&with_adds(reads)), Verdict::Violation(_));
            // The first wrong read is closest to the last right one. All later ones may be wrong too.
            let counts: Vec<usize> = (0..reads.len()).collect();
            let first = &reads[..counts.partition_point(|count| !fails(&reads[..*count]))];
            let part = with_adds(&minimal(first, &mut fails));
            Judged::Violation(from_last_good_read(history, &reads, part))
        }
        _ => Judged::Inconclusive,
    }
}
