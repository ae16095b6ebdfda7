//! Which object a history is a history of: it follows from the operations, unless it is named.

use protocols::histories::{self, Asked, Call, Judged, Model, Value, Verb, is_empty};
use sim_core::linearizability::CallOutcome;

use super::{Recorded, Wrong};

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
    /// Changes with positions, which subscribers get in order.
    Stream,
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
            // Its operations are no calls of an object, and have a checker of their own.
            Self::Stream => &[],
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
        history: &[&Asked],
        states: usize,
        on_round: &dyn Fn(usize, usize),
    ) -> Judged {
        self.model().map_or_else(
            || histories::judge_counter(history, states),
            |model| histories::judge_in_rounds(history, model, states, on_round),
        )
    }
}
