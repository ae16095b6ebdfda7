//! The kernel's linearizability checker, over the user's operations and model.

use std::any::type_name;
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

use records::guard::shielded;
use sim_core::checker::{Checker, End, Witness};
use sim_core::history::Entry;
use sim_core::linearizability::{CallOutcome, Operation, SequentialSpec, Verdict, check};
use sim_core::time::Time;

use crate::invariant::{Invariant, Mode, note};
use crate::problem::{Asked, Note, Value};

const MOST_STATES: usize = 50_000;

/// Up to so many calls of a key are checked at each return, so that a small case ends at its wrong result. These checks
/// only come earlier than the last one, and so get a small budget.
const FEW: usize = 24;
const MOST_EARLY_STATES: usize = 1_000;

type Apply<S, O, R> = Box<dyn Fn(&mut S, &O) -> R + Send + Sync>;

/// The model of one key.
struct Model<S, O, R> {
    initial: S,
    apply: Apply<S, O, R>,
}

impl<S: Clone + Eq, O, R> Model<S, O, R> {
    /// A model may panic on a call that no correct client makes first. That call depends on the state, like a write.
    fn is_write(&self, operation: &O) -> bool {
        let mut state = self.initial.clone();
        shielded(|| (self.apply)(&mut state, operation)).is_err() || state != self.initial
    }
}

struct Spec<'a, S, O, R> {
    model: &'a Model<S, O, R>,
    /// False for a system that forgets each call which it has acknowledged.
    keeps_writes: bool,
}

impl<S: Clone + Eq + Hash, O, R: PartialEq> SequentialSpec for Spec<'_, S, O, R> {
    type Key = ();
    type State = S;
    type Op = O;
    type Result = R;

    fn key(&self, _: &O) {}

    fn initial(&self) -> S {
        self.model.initial.clone()
    }

    fn apply(&self, state: &S, op: &O, result: Option<&R>) -> Option<S> {
        let mut next = state.clone();
        let right = (self.model.apply)(&mut next, op);
        match result {
            // A call without a result need not take place, so one that changes nothing would only widen the search.
            None => (next != *state).then_some(next),
            Some(result) if *result != right => None,
            Some(_) if self.keeps_writes => Some(next),
            Some(_) => Some(state.clone()),
        }
    }
}

/// The calls of one key.
struct History<O, R> {
    operations: Vec<Operation<O, R>>,
    /// Whether its last check has run out of its budget.
    is_undecided: bool,
}

impl<O: Debug, R: Debug + PartialEq> History<O, R> {
    fn check<S: Clone + Eq + Hash>(
        &mut self,
        model: &Model<S, O, R>,
        most_states: usize,
    ) -> Option<Witness> {
        let verdict = check(&Spec { model, keeps_writes: true }, &self.operations, most_states);
        self.is_undecided = verdict == Verdict::Inconclusive;
        let Verdict::Violation(found) = verdict else { return None };
        let Operation { call, outcome: CallOutcome::Ok { result, .. }, .. } =
            &self.operations[found.misfit]
        else {
            unreachable!("only a result can be wrong")
        };
        let before: Vec<&O> = found.prefix.iter().map(|at| &self.operations[*at].call).collect();
        Some(format!(
            "{call:?} returned {result:?}, which fits no order; the earlier results fit {before:?}"
        ))
    }

    /// Whether some result can be explained only by the effect of another call that succeeded.
    fn shows_a_write<S: Clone + Eq + Hash>(&self, model: &Model<S, O, R>) -> bool {
        let forgetful = Spec { model, keeps_writes: false };
        let verdict = shielded(|| check(&forgetful, &self.operations, MOST_STATES));
        matches!(verdict, Ok(Verdict::Violation(_)) | Err(_))
    }
}

struct Calls<K, S, O, R> {
    model: Arc<Model<S, O, R>>,
    key_of: Arc<dyn Fn(&O) -> K + Send + Sync>,
    is_reached: Arc<AtomicBool>,
    histories: BTreeMap<K, History<O, R>>,
    /// The calls without an outcome, each with its key and its place in that history.
    open: Vec<(Value, K, usize)>,
    /// Stands for the time, in which a return and the next call may coincide.
    events: u64,
}

/// `initial` and `apply` are the model of one key.
pub fn invariant<K, S, O, R>(
    key_of: impl Fn(&O) -> K + Send + Sync + 'static,
    initial: S,
    apply: impl Fn(&mut S, &O) -> R + Send + Sync + 'static,
) -> Invariant
where
    K: Clone + Ord + Send + 'static,
    S: Clone + Eq + Hash + Send + Sync + 'static,
    O: Clone + Debug + Send + 'static,
    R: Clone + Debug + PartialEq + Send + 'static,
{
    let (model, key_of) = (Arc::new(Model { initial, apply: Box::new(apply) }), Arc::new(key_of));
    let own_model = Arc::clone(&model);
    let is_acknowledgement = move |note: &Note| match note {
        Note::Return(call, _) => call.get::<O>().is_some_and(|call| own_model.is_write(call)),
        _ => false,
    };

    Invariant {
        name: "linearizability",
        mode: Mode::Linearizable,
        subject: type_name::<O>(),
        is_reached: Arc::default(),
        is_acknowledgement: Some(Box::new(is_acknowledgement)),
        checker: Box::new(move |is_reached| {
            Box::new(Calls {
                model: Arc::clone(&model),
                key_of: Arc::clone(&key_of) as _,
                is_reached,
                histories: BTreeMap::new(),
                open: Vec::new(),
                events: 0,
            })
        }),
    }
}

impl<K: Clone + Ord, S: Clone + Eq + Hash, O: Debug, R: Debug + PartialEq> Calls<K, S, O, R> {
    fn begin(&mut self, call: &Value, operation: O, at: Time) {
        let key = (self.key_of)(&operation);
        let empty = || History { operations: Vec::new(), is_undecided: false };
        let operations = &mut self.histories.entry(key.clone()).or_insert_with(empty).operations;

        self.open.push((call.clone(), key, operations.len()));
        operations.push(Operation { invoked: at, call: operation, outcome: CallOutcome::Unknown });
    }

    fn end(&mut self, call: &Value, outcome: CallOutcome<R>) -> Option<Witness> {
        let (_, key, place) = self.open.remove(self.open.iter().rposition(|it| it.0.is(call))?);
        let history = self.histories.get_mut(&key).expect("its call has made it");
        history.operations[place].outcome = outcome;

        if history.operations.len() > FEW || history.is_undecided {
            return None;
        }
        history.check(&self.model, MOST_EARLY_STATES)
    }
}

impl<K, S, O, R> Checker<Asked, Note> for Calls<K, S, O, R>
where
    K: Clone + Ord + Send,
    S: Clone + Eq + Hash + Send + Sync,
    O: Clone + Debug + Send + 'static,
    R: Clone + Debug + PartialEq + Send + 'static,
{
    fn observe(&mut self, entry: &Entry<Asked, Note>) -> Option<Witness> {
        self.events += 1;
        let at = Time::from_nanos(self.events);
        match note(entry)? {
            Note::Call(call) => {
                self.begin(call, call.get::<O>()?.clone(), at);
                None
            }
            Note::Return(call, result) if call.get::<O>().is_some() => match result.get::<R>() {
                Some(result) => self.end(call, CallOutcome::Ok { at, result: result.clone() }),
                None => Some(format!(
                    "the call returns a `{}`, but the model a `{}`",
                    result.1,
                    type_name::<R>()
                )),
            },
            Note::NoEffect(call) if call.get::<O>().is_some() => {
                self.end(call, CallOutcome::Failed)
            }
            _ => None,
        }
    }

    fn conclude(&mut self, _: &End) -> Option<Witness> {
        for history in self.histories.values_mut() {
            if let Some(witness) = history.check(&self.model, MOST_STATES) {
                return Some(witness);
            }
            if !self.is_reached.load(Relaxed) && !history.is_undecided {
                self.is_reached.store(history.shows_a_write(&self.model), Relaxed);
            }
        }
        None
    }

    fn is_undecided(&self) -> bool {
        self.histories.values().any(|history| history.is_undecided)
    }
}
