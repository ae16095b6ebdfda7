//! Which object a history is a history of: it follows from the operations, unless it is named.

use std::collections::BTreeMap;

use sim_core::linearizability::{CallOutcome, Operation, SequentialSpec, Verdict, check};
use sim_core::minimal::minimal;

use super::model::{Call, Model, Verb, is_empty};
use super::value::Value;
use super::{Found, Recorded, Wrong};

/// The object that was to give the answers.
#[derive(Clone, Copy, PartialEq, Eq, Debug, clap::ValueEnum)]
pub(crate) enum Object {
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
    /// A number to which numbers are added.
    Counter,
    /// A mutex that is acquired and released in turn.
    Lock,
}

/// The objects that are a [`Model`], which was released without the counter.
const MODELS: [(Object, Model); 6] = [
    (Object::Register, Model::Register),
    (Object::Kv, Model::Kv),
    (Object::Queue, Model::Queue),
    (Object::Set, Model::Set),
    (Object::Log, Model::Log),
    (Object::Lock, Model::Register),
];

/// The answer of an operation that observes the state, if it got one.
fn observation(recorded: &Recorded) -> Option<&Value> {
    let CallOutcome::Ok { result, .. } = &recorded.operation.outcome else { return None };
    matches!(recorded.operation.call.verb, Verb::Read | Verb::Take | Verb::Swap).then_some(result)
}

/// Whether any operation observes the state; otherwise every order explains the history.
pub(crate) fn is_observed(history: &[Recorded]) -> bool {
    history.iter().any(|recorded| observation(recorded).is_some())
}

impl Object {
    pub(crate) fn model(self) -> Option<Model> {
        MODELS.into_iter().find(|(object, _)| *object == self).map(|(_, model)| model)
    }

    /// Its name after `--model`.
    pub(crate) fn name(self) -> String {
        format!("{self:?}").to_lowercase()
    }

    /// The object of a history; `None` if its operations fit several, or none.
    pub(crate) fn of_history(history: &[Recorded]) -> Option<Self> {
        if history.iter().any(|it| it.operation.call.of_lock().is_some()) {
            return Some(Self::Lock);
        }
        let has = |verb| history.iter().any(|it| it.operation.call.verb == verb);
        let reads = history.iter().filter(|it| it.operation.call.verb == Verb::Read);
        let reads: Vec<&Value> =
            reads.filter_map(observation).filter(|it| **it != Value::Nil).collect();
        let all_are =
            |is: fn(&Value) -> bool| !reads.is_empty() && reads.iter().all(|value| is(value));
        let are_lists = all_are(|value| matches!(value, Value::List(_)));
        let has_keys = history.iter().any(|it| it.operation.call.key != Value::Nil);
        match (has(Verb::Take), has(Verb::Add), has(Verb::Append)) {
            (true, ..) => Some(Self::Queue),
            (_, true, false) if all_are(|value| matches!(value, Value::Number(_))) => {
                Some(Self::Counter)
            }
            (_, true, false) if are_lists => Some(Self::Set),
            (_, false, true) if are_lists => Some(Self::Log),
            (_, false, true) if all_are(|value| matches!(value, Value::Text(_))) => Some(Self::Kv),
            // What is read was there before the history began, so the initial state is unknown.
            (_, false, false) if !reads.is_empty() && !has(Verb::Write) && !has(Verb::Swap) => None,
            (_, false, false) if has_keys || has(Verb::Remove) => Some(Self::Kv),
            (_, false, false) => Some(Self::Register),
            _ => None,
        }
    }

    const fn verbs(self) -> &'static [Verb] {
        match self {
            Self::Register => &[Verb::Read, Verb::Write, Verb::Swap],
            Self::Kv => &[Verb::Read, Verb::Write, Verb::Swap, Verb::Append, Verb::Remove],
            Self::Queue => &[Verb::Read, Verb::Add, Verb::Take],
            Self::Set => &[Verb::Read, Verb::Add, Verb::Remove],
            Self::Log => &[Verb::Read, Verb::Append, Verb::Add],
            Self::Counter => &[Verb::Read, Verb::Add],
            Self::Lock => &[Verb::Swap],
        }
    }

    /// The first operation that this object does not have.
    pub(crate) fn misfit(self, history: &[Recorded]) -> Option<Wrong> {
        let word =
            |verb: Verb| Verb::NAMES.iter().find(|(_, known)| *known == verb).map_or("", |it| it.0);
        history.iter().find_map(|recorded| {
            let (Call { verb, value, .. }, name) = (&recorded.operation.call, self.name());
            let found = observation(recorded).filter(|found| !is_empty(found));
            let reason = match (self, verb) {
                _ if (self == Self::Lock) != recorded.operation.call.of_lock().is_some() => {
                    "a lock has only `acquire` and `release`, and no other model has them"
                        .to_owned()
                }
                _ if !self.verbs().contains(verb) => {
                    let known: Vec<&str> = self.verbs().iter().map(|verb| word(*verb)).collect();
                    format!("a {name} has no `{}`, only {}", word(*verb), known.join(", "))
                }
                (Self::Kv, Verb::Append) if value.name().is_none() => {
                    format!("a kv appends text, not {value}")
                }
                (Self::Counter, Verb::Add) if !matches!(value, Value::Number(_)) => {
                    format!("a counter adds numbers, not {value}")
                }
                (Self::Counter, Verb::Read) if !matches!(found, None | Some(Value::Number(_))) => {
                    format!("a read of a counter finds a number, not {}", found?)
                }
                (Self::Set | Self::Log | Self::Queue, Verb::Read)
                    if !matches!(found, None | Some(Value::List(_))) =>
                {
                    format!("a read of a {name} finds a collection, not {}", found?)
                }
                _ => return None,
            };
            Some((recorded.lines.0, reason))
        })
    }

    /// Checks a history that has no misfit.
    pub(crate) fn judge(
        self,
        history: &[Recorded],
        states: usize,
        on_round: &dyn Fn(usize, usize),
    ) -> Found {
        self.model().map_or_else(
            || judge_counter(history, states),
            |model| super::judge_in_rounds(history, model, states, on_round),
        )
    }
}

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
fn from_last_good_read(history: &[Recorded], reads: &[usize], mut part: Vec<usize>) -> Vec<usize> {
    let operation = |at: &usize| &history[*at].operation;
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
fn judge_counter(history: &[Recorded], states: usize) -> Found {
    let verdict = |places: &[usize]| {
        let part: Vec<Operation<Call, Value>> =
            places.iter().map(|at| history[*at].operation.clone()).collect();
        // As for other objects, a hard key must not hide an easy violation.
        match check(&Counter, &part, states.min(super::FIRST_STATES)) {
            decided @ (Verdict::Linearizable | Verdict::Violation(_)) => decided,
            _ => check(&Counter, &part, states),
        }
    };
    let (reads, adds): (Vec<usize>, Vec<usize>) =
        (0..history.len()).partition(|at| history[*at].operation.call.verb == Verb::Read);
    let with_adds = |reads: &[usize]| {
        let mut last_answers = BTreeMap::new();
        for read in reads.iter().map(|at| &history[*at].operation) {
            if let CallOutcome::Ok { at, .. } = read.outcome {
                let last = last_answers.entry(&read.call.key).or_insert(at);
                *last = at.max(*last);
            }
        }
        let explains = |add: &&usize| {
            let add = &history[**add].operation;
            last_answers.get(&add.call.key).is_some_and(|last| add.invoked < *last)
        };
        let mut places: Vec<usize> = adds.iter().filter(explains).chain(reads).copied().collect();
        places.sort_by_key(|at| history[*at].operation.invoked);
        places
    };
    match verdict(&with_adds(&reads)) {
        Verdict::Linearizable => Found::Linearizable,
        Verdict::Violation(_) => {
            let mut fails =
                |reads: &[usize]| matches!(verdict(&with_adds(reads)), Verdict::Violation(_));
            // The first wrong read is closest to the last right one. All later ones may be wrong too.
            let counts: Vec<usize> = (0..reads.len()).collect();
            let first = &reads[..counts.partition_point(|count| !fails(&reads[..*count]))];
            let part = with_adds(&minimal(first, &mut fails));
            Found::Violation(from_last_good_read(history, &reads, part))
        }
        _ => Found::Inconclusive,
    }
}
