//! Judges the operations of one object, and finds few that contradict each other in the whole history.
//!
//! Leaving out a write can make a contradiction of its own. So each operation is kept together with all that could
//! explain its answer: then any order of the whole history would be an order of the part.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::linearizability::{
    CallOutcome, Effect, Numbered, Operation, SequentialSpec as _, Verdict, check,
};
use sim_core::minimal::minimal;
use sim_core::time::Time;

use super::Asked;
use super::Judged;
use super::model::{Model, Verb, is_empty};
use super::value::{Numbers, Value};

/// The most states of a search that only shortens a counterexample.
const FEW_STATES: usize = 200_000;

/// So many operations of a counterexample are exchanged, each for the square of as many others.
const FEW: usize = 8;

const NEVER: Time = Time::from_nanos(u64::MAX);

/// The operations of one key, in the order of their invocations.
pub(super) struct Object<'a> {
    model: Model,
    all: Vec<&'a Asked>,
    /// What each does, if the object is a plain register.
    effects: Option<Vec<Effect>>,
}

const fn end(operation: &Asked) -> Time {
    if let CallOutcome::Ok { at, .. } = operation.outcome { at } else { NEVER }
}

const fn result(operation: &Asked) -> Option<&Value> {
    if let CallOutcome::Ok { result, .. } = &operation.outcome { Some(result) } else { None }
}

/// `Ok(false)` if the search decided nothing; the error is the operation that fits nowhere.
fn plain<K>(verdict: &Verdict<K>) -> Result<bool, usize> {
    match verdict {
        Verdict::Violation(found) => Err(found.misfit),
        other => Ok(matches!(other, Verdict::Linearizable)),
    }
}

impl<'a> Object<'a> {
    pub(super) fn new(model: Model, all: Vec<&'a Asked>) -> Self {
        let mut numbers = Numbers::default();
        let mut number = |value: &'a Value| if is_empty(value) { 0 } else { numbers.of(value) + 1 };
        let effect = |it: &&'a Asked| match (it.call.verb, it.call.value.items(), result(it)) {
            _ if model == Model::Set => None,
            (Verb::Read, _, found) => Some(Effect::Finds(found.map_or(0, &mut number))),
            (Verb::Write, ..) => Some(Effect::Writes(number(&it.call.value))),
            (Verb::Swap, [old, _], Some(Value::Bool(false))) => Some(Effect::Misses(number(old))),
            (Verb::Swap, [old, new], _) => Some(Effect::Swaps(number(old), number(new))),
            _ => None,
        };
        Self { model, effects: all.iter().map(effect).collect(), all }
    }

    /// Searches within a `budget` of states. The searches that shorten a counterexample may take up to `states`.
    pub(super) fn judge_within(&self, budget: usize, states: usize) -> Judged {
        let all: Vec<usize> = (0..self.all.len()).collect();
        let until = match self.check(&all, &all, budget) {
            Ok(true) => return Judged::Linearizable,
            Ok(false) => return Judged::Inconclusive,
            Err(misfit) => end(self.all[misfit]),
        };
        // What began later has no part in it.
        let counts = |it: &Asked| it.invoked <= until && it.outcome != CallOutcome::Failed;
        let earlier: Vec<usize> = all.into_iter().filter(|it| counts(self.all[*it])).collect();
        let mut known = BTreeMap::new();
        let mut explained = |core: &[usize]| {
            let (mut part, mut open) =
                (core.iter().copied().collect::<BTreeSet<_>>(), core.to_vec());
            while let Some(place) = open.pop() {
                let sources = known.entry(place).or_insert_with(|| match &self.effects {
                    Some(effects) => self.writes_for(place, effects),
                    None => self.changes_for(place),
                });
                open.extend(
                    sources.iter().filter(|it| part.insert(**it) && self.effects.is_none()),
                );
            }
            Vec::from_iter(part)
        };
        let fails = |part: &[usize], core: &[usize]| {
            self.check(part, core, states.min(FEW_STATES)).is_err()
        };
        let mut core = minimal(&earlier, &mut |core| fails(&explained(core), core));
        let mut part = explained(&core);
        // An operation that needs many others gives way to one that needs fewer.
        for old in core.clone().into_iter().take(FEW) {
            for new in earlier.iter().rev().take(FEW * FEW) {
                let other: BTreeSet<usize> =
                    core.iter().copied().filter(|it| *it != old).chain([*new]).collect();
                let other = Vec::from_iter(other);
                let shorter = explained(&other);
                if shorter.len() < part.len() && fails(&shorter, &other) {
                    (core, part) = (other, shorter);
                }
            }
        }
        Judged::Violation(part)
    }

    /// Checks a part. A compare-and-set outside of its `core` counts as a write, since what it found is not explained.
    fn check(&self, part: &[usize], core: &[usize], states: usize) -> Result<bool, usize> {
        let Some(effects) = &self.effects else {
            return plain(&check(
                &self.model,
                &Vec::from_iter(part.iter().map(|it| self.all[*it].clone())),
                states,
            ));
        };
        let numbered = part.iter().map(|place| {
            let call = match effects[*place] {
                Effect::Swaps(_, new) if core.binary_search(place).is_err() => Effect::Writes(new),
                effect => effect,
            };
            let outcome = match self.all[*place].outcome {
                CallOutcome::Ok { at, .. } => CallOutcome::Ok { at, result: () },
                CallOutcome::Unknown if !Numbered.only_reads(&call) => CallOutcome::Unknown,
                _ => CallOutcome::Failed,
            };
            Operation { invoked: self.all[*place].invoked, call, outcome }
        });
        plain(&Numbered::check(&Vec::from_iter(numbered), states))
    }

    /// The writes to a register that an operation may have seen. If there is none, one write that shows why not: it
    /// was overwritten, failed, or came later.
    fn writes_for(&self, place: usize, effects: &[Effect]) -> Vec<usize> {
        let (it, effect) = (self.all[place], effects[place]);
        if matches!(effect, Effect::Writes(_)) {
            return Vec::new();
        }
        let writes = || {
            (0..effects.len())
                .filter(|other| *other != place && !Numbered.only_reads(&effects[*other]))
        };
        let fits = |other: &usize| matches!(effects[*other], Effect::Writes(new) | Effect::Swaps(_, new) if Numbered.apply(&new, &effect, None).is_some());
        let last_whole = writes()
            .rfind(|other| end(self.all[*other]) < it.invoked)
            .map(|other| self.all[other].invoked);
        let (before, after): (Vec<usize>, Vec<usize>) =
            writes().filter(fits).partition(|other| self.all[*other].invoked <= end(it));
        let done =
            before.iter().copied().filter(|other| self.all[*other].outcome != CallOutcome::Failed);
        let seen: Vec<usize> =
            done.clone().filter(|other| Some(end(self.all[*other])) >= last_whole).collect();
        if !seen.is_empty() {
            return seen;
        }
        Vec::from_iter(
            done.max_by_key(|other| end(self.all[*other]))
                .or(before.last().or(after.first()).copied()),
        )
    }

    /// The changes of a string, set, queue or log that have to do with the items of an operation.
    fn changes_for(&self, place: usize) -> Vec<usize> {
        let value = |it: &'a Asked| match it.call.verb {
            Verb::Read | Verb::Take => result(it),
            _ => Some(&it.call.value),
        };
        let (it, is_text) = (self.all[place], matches!(self.model, Model::Register | Model::Kv));
        let has = |own: &Value, part: &Value| match (own.name(), part.name()) {
            (Some(own), Some(part)) if is_text && it.call.verb == Verb::Read => own.contains(part),
            _ => own == part || own.items().contains(part),
        };
        let belongs = |other: &&'a Asked| match (other.call.verb, value(other)) {
            (Verb::Read, _) => false,
            _ if it.call.verb == Verb::Swap => true,
            (Verb::Swap, _) | (_, None) => true,
            (Verb::Write, _) if !is_text => true,
            (Verb::Remove, _) if is_text => true,
            (_, Some(part)) => {
                is_empty(part) && is_text || value(it).is_some_and(|own| has(own, part))
            }
        };
        (0..self.all.len()).filter(|other| belongs(&self.all[*other])).collect()
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::super::model::Call;
    use super::*;

    /// A history that an object gave, of which some answers are then replaced.
    fn history(model: Model, verbs: [Verb; 3], drawn: &[(usize, i64, i64, u64, u8)]) -> Vec<Asked> {
        let mut states = vec![Value::Nil];
        let operation =
            |(turn, &(verb, one, other, length, fate)): (u64, &(usize, i64, i64, u64, u8))| {
                let item = |it: i64| {
                    if model == Model::Kv { Value::Text(it.to_string()) } else { Value::Number(it) }
                };
                let value = if verbs[verb] == Verb::Swap {
                    Value::List(vec![item(one), item(other)])
                } else {
                    item(one)
                };
                let call = Call { verb: verbs[verb], key: Value::Nil, value };
                let seen = &states[if fate < 3 { states.len() / 2 } else { states.len() - 1 }];
                let result = match call.verb {
                    Verb::Swap => Value::Bool(*seen == item(one)),
                    Verb::Take => seen.items().first().cloned().unwrap_or(Value::Nil),
                    _ => seen.clone(),
                };
                states.extend(model.apply(&states[states.len() - 1], &call, None));
                let outcome = match fate {
                    3 => CallOutcome::Unknown,
                    4 => CallOutcome::Failed,
                    _ => CallOutcome::Ok { at: Time::from_nanos(turn + length), result },
                };
                Operation { invoked: Time::from_nanos(turn), call, outcome }
            };
        (0..).zip(drawn).map(operation).collect()
    }

    proptest! {
            #![proptest_config(ProptestConfig {
    cases: 128,
    rng_seed: proptest::test_runner::RngSeed::Fixed(1),
    failure_persistence: None,
    ..ProptestConfig::default()
    })]

            #[test]
            fn the_verdict_is_that_of_the_plain_search_and_the_part_fails_in_the_whole(
                drawn in prop::collection::vec((0_usize..3, 0_i64..3, 0_i64..3, 0_u64..3, 0_u8..10), 1..12),
            ) {
                use Verb::{Add, Append, Read, Remove, Swap, Take, Write};
                for (model, verbs) in [
                    (Model::Register, [Read, Write, Swap]),
                    (Model::Kv, [Read, Write, Append]),
                    (Model::Set, [Read, Add, Remove]),
                    (Model::Queue, [Take, Add, Add]),
                    (Model::Log, [Read, Append, Append]),
                ] {
                    let all = history(model, verbs, &drawn);
                    let holds = |is_kept: &dyn Fn(usize) -> bool| {
                        let part: Vec<Asked> = (0..all.len()).filter(|it| is_kept(*it)).map(|it| all[it].clone()).collect();
                        check(&model, &part, usize::MAX) == Verdict::Linearizable
                    };
                    let found = Object::new(model, all.iter().collect()).judge_within(usize::MAX, usize::MAX);
                    prop_assert_eq!(matches!(found, Judged::Linearizable), holds(&|_| true));
                    let anomaly = super::super::anomaly::find(model, &all.iter().collect::<Vec<_>>());
                    let searched = if let Judged::Violation(part) = found { Some(part) } else { None };
                    for part in searched.into_iter().chain(anomaly.map(|it| it.places)) {
                        prop_assert!(!holds(&|_| true));
                        prop_assert!(!holds(&|it| part.contains(&it)));
                        prop_assert!(!holds(&|it| part.contains(&it) || all[it].call.verb != Read), "{:?}", part);
                    }
                }
            }
        }
}
