//! Elements of a set, log or queue that are lost, duplicated or invented, found without a search over orders.
//!
//! Each finding is a violation in every order. A history without one may still have another.

use std::collections::BTreeMap;

use sim_core::linearizability::CallOutcome;
use sim_core::time::Time;

use super::Asked;
use super::model::{Model, Verb, is_empty};
use super::value::Value;

/// A few operations that contradict each other, and why.
pub struct Anomaly {
    /// Their places in the history.
    pub places: Vec<usize>,
    /// What is wrong. For an element, these words follow "Element".
    pub reason: String,
}

/// An operation that was answered.
#[derive(Clone, Copy)]
struct Answered<'a> {
    place: usize,
    invoked: Time,
    ended: Time,
    result: &'a Value,
}

/// The operations of one collection, in the order of their invocations.
struct Collection<'a> {
    model: Model,
    all: &'a [&'a Asked],
    /// The additions of each element that may have taken effect.
    additions: BTreeMap<&'a Value, Vec<usize>>,
    /// The elements that nobody took or removed, each with its first addition that was answered, by the time of that.
    kept: Vec<(&'a Value, Answered<'a>)>,
    /// When the first take without an answer began, which may have taken any element.
    first_open_take: Option<Time>,
}

/// Looks at the operations of one object, which are in the order of their invocations.
pub(super) fn find(model: Model, all: &[&Asked]) -> Option<Anomaly> {
    let verbs: &[Verb] = match model {
        Model::Set => &[Verb::Read, Verb::Add, Verb::Remove],
        Model::Log => &[Verb::Read, Verb::Add, Verb::Append],
        Model::Queue => &[Verb::Read, Verb::Add, Verb::Take],
        Model::Register | Model::Kv => return None,
    };
    // An empty element cannot be told from none.
    let is_plain = |it: &&Asked| {
        verbs.contains(&it.call.verb) && !(is_addition(it) && is_empty(&it.call.value))
    };
    if !all.iter().all(is_plain) {
        return None;
    }
    let collection = Collection::new(model, all);
    let mut anomaly = collection.in_reads().or_else(|| collection.in_takes())?;
    anomaly.places.sort_unstable();
    Some(anomaly)
}

const fn is_addition(operation: &Asked) -> bool {
    matches!(operation.call.verb, Verb::Add | Verb::Append)
}

fn answered(place: usize, operation: &Asked) -> Option<Answered<'_>> {
    let CallOutcome::Ok { at, result } = &operation.outcome else { return None };
    Some(Answered { place, invoked: operation.invoked, ended: *at, result })
}

impl<'a> Collection<'a> {
    fn new(model: Model, all: &'a [&'a Asked]) -> Self {
        let possible =
            || all.iter().enumerate().filter(|(_, it)| it.outcome != CallOutcome::Failed);
        let mut additions: BTreeMap<&Value, Vec<usize>> = BTreeMap::new();
        let mut kept = BTreeMap::new();
        for (place, operation) in possible().filter(|(_, it)| is_addition(it)) {
            additions.entry(&operation.call.value).or_default().push(place);
            if let Some(done) = answered(place, operation) {
                kept.entry(&operation.call.value).or_insert(done);
            }
        }
        let mut first_open_take = None;
        for (_, operation) in possible() {
            match (operation.call.verb, &operation.outcome) {
                (Verb::Remove, _) => _ = kept.remove(&operation.call.value),
                (Verb::Take, CallOutcome::Ok { result, .. }) => _ = kept.remove(result),
                (Verb::Take, _) => _ = first_open_take.get_or_insert(operation.invoked),
                _ => {}
            }
        }
        let mut kept: Vec<_> = kept.into_iter().collect();
        kept.sort_by_key(|(_, addition)| addition.ended);
        Self { model, all, additions, kept, first_open_take }
    }

    fn answers(&self, verb: Verb) -> impl Iterator<Item = Answered<'a>> + '_ {
        let all = self.all.iter().enumerate().filter(move |(_, it)| it.call.verb == verb);
        all.filter_map(|(place, it)| answered(place, it))
    }

    /// The additions of an element that began by this time.
    fn additions(&self, element: &Value, until: Time) -> &[usize] {
        let all = self.additions.get(element).map_or(&[][..], Vec::as_slice);
        &all[..all.partition_point(|place| self.all[*place].invoked <= until)]
    }

    /// The elements that were added before `since`, and are certainly there until an observation has ended.
    fn present(&self, since: Time, observation: Answered<'_>) -> &[(&'a Value, Answered<'a>)] {
        if self.first_open_take.is_some_and(|at| at <= observation.ended) {
            return &[];
        }
        &self.kept[..self.kept.partition_point(|(_, addition)| addition.ended < since)]
    }

    /// That these observations have an element more often than it was added.
    fn surplus(
        &self,
        element: &Value,
        times: usize,
        observations: &[Answered<'_>],
    ) -> Option<Anomaly> {
        let additions = self.additions(element, observations.last()?.ended);
        let most = if self.model == Model::Set { additions.len().min(1) } else { additions.len() };
        if times <= most {
            return None;
        }
        let reason = match most {
            0 => format!("{element} was found, but had not been added"),
            1 => format!("{element} was found {times} times, but can be there only once"),
            _ => format!("{element} was found {times} times, but was added only {most} times"),
        };
        let places = additions[..most]
            .iter()
            .copied()
            .chain(observations.iter().map(|it| it.place))
            .collect();
        Some(Anomaly { places, reason })
    }

    /// The time for a read grows with its answer: each element that it must have is in that, or ends the search.
    fn in_reads(&self) -> Option<Anomaly> {
        self.answers(Verb::Read).find_map(|read| {
            let items = match read.result {
                Value::List(items) => items.as_slice(),
                Value::Nil => &[],
                _ => return None,
            };
            let mut counts: BTreeMap<&Value, usize> = BTreeMap::new();
            for item in items {
                *counts.entry(item).or_default() += 1;
            }
            let lost = self
                .present(read.invoked, read)
                .iter()
                .find(|(element, _)| !counts.contains_key(element));
            if let Some((element, addition)) = lost {
                let reason = format!("{element} is lost: it was added before a read that lacks it");
                return Some(Anomaly { places: vec![addition.place, read.place], reason });
            }
            counts.iter().find_map(|(element, times)| self.surplus(element, *times, &[read]))
        })
    }

    fn in_takes(&self) -> Option<Anomaly> {
        let mut takes: Vec<Answered<'_>> = self.answers(Verb::Take).collect();
        takes.sort_by_key(|take| take.ended);
        let mut taken: BTreeMap<&Value, Vec<Answered<'_>>> = BTreeMap::new();
        takes.into_iter().find_map(|take| {
            if is_empty(take.result) {
                let (element, addition) = self.present(take.invoked, take).first()?;
                let reason =
                    format!("{element} is lost: nobody took it, and the queue was found empty");
                return Some(Anomaly { places: vec![addition.place, take.place], reason });
            }
            let same = taken.entry(take.result).or_default();
            same.push(take);
            self.surplus(take.result, same.len(), same).or_else(|| {
                let later = *self.additions(take.result, take.ended).first()?;
                let (element, addition) = self.present(self.all[later].invoked, take).first()?;
                let reason =
                    format!("{element} is lost: nobody took it, and {} came after it", take.result);
                Some(Anomaly { places: vec![addition.place, later, take.place], reason })
            })
        })
    }
}
