//! The text of a violation of linearizability.

use std::fmt::Debug;

use sim_core::checker::Witness;
use sim_core::id::OpId;
use sim_core::linearizability::{CasOp, CasResult, Counterexample};
use sim_core::map::SortedSet;
use sim_core::session::{self, Moment};
use sim_core::time::Time;

use super::{Accesses, Answered, Asked, AskedOf, Value};

/// In a history of more operations, a broken session guarantee is sought only among so many near the violation:
/// that search takes cubic time.
const LONG: usize = 4_000;
const NEAR: usize = 300;

/// How many operations before the one that fits nowhere a witness names.
const SHOWN: usize = 4;

/// Describes a counterexample among `all` and the deletions. `forgotten` answered operations on its key are missing.
pub(super) fn describe<Pr: Accesses>(
    all: &[(OpId, &AskedOf<Pr>)],
    counterexample: Counterexample<(u32, ())>,
    forgotten: usize,
) -> Witness {
    let Counterexample { key: (key, ()), prefix, misfit } = counterexample;
    let told = |place: &usize| match all.get(*place) {
        Some((op, asked)) => told(*op, asked),
        None => "the deletion of an expired key".to_owned(),
    };
    let last: Vec<_> = prefix.iter().rev().take(SHOWN).rev().map(told).collect();
    let near = (all.len() > LONG || forgotten > 0).then(|| near::<Pr>(all, key, misfit));
    let broken = broken_session::<Pr>(near.as_deref().unwrap_or(all));
    format!(
        "k{key}: {} fits in no order; the {} operations before it have one, which ends: {}{}",
        told(&misfit),
        forgotten + prefix.len(),
        last.join(", "),
        broken.map(|broken| format!("; {broken}")).unwrap_or_default()
    )
}

/// An operation with its times, short.
fn told<Q: Debug, H: Debug>(op: OpId, asked: &Asked<Q, H>) -> String {
    let Asked { request, at, answer, .. } = asked;
    let outcome = match answer {
        Some(Answered { at, response, .. }) => format!("{response:?} at {at} s"),
        None => "not answered".to_owned(),
    };
    format!("{op} {request:?} (asked at {at} s, {outcome})")
}

/// The last operations on a key up to the one at `misfit`, without reads of what was written before them.
fn near<'a, Pr: Accesses>(
    all: &[(OpId, &'a AskedOf<Pr>)],
    key: u32,
    misfit: usize,
) -> Vec<(OpId, &'a AskedOf<Pr>)> {
    let until = all.get(misfit).map_or(Time::ZERO, |(_, asked)| asked.at);
    let is_before = |(op, asked): &(OpId, &AskedOf<Pr>)| {
        Pr::call(*op, &asked.request).0 == key && asked.at <= until
    };
    let mut near: Vec<_> = all.iter().copied().filter(is_before).collect();
    near.sort_by_key(|(_, asked)| asked.at);
    near.drain(..near.len().saturating_sub(NEAR));
    let kept: SortedSet<OpId> = near.iter().map(|(op, _)| *op).collect();
    near.retain(|(_, asked)| match asked.answer.as_ref().map(|it| Pr::result(&it.response)) {
        Some(CasResult::Value(Some(Value(writer)))) => kept.contains(&writer),
        _ => true,
    });
    near
}

/// The session guarantee that the history breaks, if it breaks one: what is not linearizable may
/// be plain to a single client, or show only to two of them together.
fn broken_session<Pr: Accesses>(all: &[(OpId, &AskedOf<Pr>)]) -> Option<Witness> {
    let moment = |at| Moment { at, turn: 0 };
    let operation = |(op, asked): &(OpId, &AskedOf<Pr>)| {
        let heard = asked.answer.as_ref().map(|answer| (answer, Pr::result(&answer.response)));
        let (key, call) = Pr::call(*op, &asked.request);
        let write = match (call, &heard) {
            (CasOp::Read, _) => None,
            // It changed nothing, and tells only that something else was there.
            (_, Some((_, CasResult::Swapped(false)))) => return None,
            _ => Some(Value(*op)),
        };
        let answer = heard.map(|(Answered { at, by, .. }, result)| session::Response {
            at: moment(*at),
            place: *by,
            value: match result {
                CasResult::Value(value) => value,
                CasResult::Written | CasResult::Swapped(_) => None,
            },
            version: None,
        });
        let invoked = moment(asked.at);
        Some(session::Operation { session: op.client, key, write, invoked, answer })
    };
    let history: Vec<_> = all.iter().filter_map(operation).collect();
    let findings = session::check(&history);
    let first = findings.violations.first()?;
    Some(format!("{}: {}", first.guarantee, first.witness(&history)))
}
