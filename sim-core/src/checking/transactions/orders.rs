//! The search for an order of transactions: the whole store as one linearizable object.

use super::versions::writers;
use super::{Anomaly, Step, Transaction};
use crate::checking::linearizability::{CallOutcome, SequentialSpec, Verdict, check};
use crate::checking::minimal::minimal;
use crate::values::map::{SortedMap, SortedSet};
use crate::values::time::Time;

/// The most states of a search that only shortens a counterexample.
const FEW_STATES: usize = 20_000;

struct Store {
    /// Whether each transaction keeps to one key, so that keys can be searched one by one.
    is_by_key: bool,
}

impl SequentialSpec for Store {
    type Key = Option<u32>;
    /// The values by their keys; those of a list in order.
    type State = Vec<(u32, i64)>;
    type Op = Vec<Step>;
    type Result = ();

    const HAS_SHORT_CUTS: bool = true;

    fn key(&self, steps: &Vec<Step>) -> Option<u32> {
        steps.first().filter(|_| self.is_by_key).map(Step::key)
    }

    fn initial(&self) -> Self::State {
        Vec::new()
    }

    fn apply(
        &self,
        state: &Self::State,
        steps: &Vec<Step>,
        heard: Option<&()>,
    ) -> Option<Self::State> {
        let mut state = state.clone();
        for step in steps {
            let key = step.key();
            let held =
                state.partition_point(|it| it.0 < key)..state.partition_point(|it| it.0 <= key);
            match step {
                Step::Read(_, found) => {
                    (heard.is_none() || state[held].iter().map(|it| &it.1).eq(found))
                        .then_some(())?;
                }
                Step::Append(_, value) => state.insert(held.end, (key, *value)),
                Step::Write(_, value) => _ = state.splice(held, [(key, *value)]),
            }
        }
        Some(state)
    }

    fn only_reads(&self, steps: &Vec<Step>) -> bool {
        steps.iter().all(|step| step.written().is_none())
    }
}

/// Some transactions without what says nothing among them: reads of the others, and lost writes that nobody read.
fn part(
    history: &[Transaction],
    places: &[usize],
    writers: &SortedMap<(u32, i64), usize>,
) -> Vec<Transaction> {
    let mut part: Vec<Transaction> = places.iter().map(|place| history[*place].clone()).collect();
    let mut read = SortedSet::new();
    for transaction in part.iter_mut().filter(|it| matches!(it.outcome, CallOutcome::Ok { .. })) {
        transaction.call.retain(|step| {
            let Step::Read(key, found) = step else { return true };
            found.iter().all(|it| {
                places.binary_search(&writers[&(*key, *it)]).map(|at| read.insert(at)).is_ok()
            })
        });
    }
    for (at, transaction) in part.iter_mut().enumerate() {
        if transaction.outcome == CallOutcome::Unknown && !read.contains(&at) {
            transaction.outcome = CallOutcome::Failed;
        }
    }
    part
}

/// Looks for an order of transactions that read only what somebody wrote.
pub(super) fn search(
    history: &[Transaction],
    keeps_time: bool,
    budget: usize,
) -> Result<bool, Anomaly> {
    let store = Store {
        is_by_key: history
            .iter()
            .all(|it| it.call.iter().all(|step| step.key() == it.call[0].key())),
    };
    let writers = writers(history);
    // A state grows with the keys and the elements of lists, and the budget stands for memory.
    let slot =
        |step: &Step| (step.key(), step.written().filter(|_| matches!(step, Step::Append(..))));
    let slots: SortedSet<_> = history.iter().flat_map(|it| &it.call).map(slot).collect();
    let budget = budget / (1 + slots.len() / 4);
    let judge = |places: &[usize], budget| {
        let mut part = part(history, places, &writers);
        part.iter_mut().filter(|_| !keeps_time).for_each(|it| it.invoked = Time::ZERO);
        check(&store, &part, budget)
    };
    let all: Vec<usize> = (0..history.len()).collect();
    match judge(&all, budget) {
        Verdict::Violation(_) => {
            let few = minimal(&all, &mut |part| {
                matches!(judge(part, budget.min(FEW_STATES)), Verdict::Violation(_))
            });
            Err(Anomaly::of("no order of these transactions gives their answers", &few))
        }
        verdict => Ok(verdict == Verdict::Linearizable),
    }
}
