//! Tells a failure in a few sentences: what was promised, which faults and lies mattered, and which steps broke the promise.
//!
//! All of it comes from the steps of the run, so a user's protocol or program needs no code to be explained.

mod chain;
mod faults;
pub(crate) mod label;
mod prelude;
mod programs;

use std::collections::BTreeSet;

use sim_core::detail::Detail;
use sim_core::id::NodeId;
use sim_core::outcome::{Outcome, Verdict, ViolationEvent};
use sim_core::protocol_event::ProtocolEvent;
use sim_core::trace::{Ends, Step, StepKind};

use self::chain::{Chain, MOST_TOLD};
pub(crate) use self::prelude::{altered, printed};
use self::programs::Focus;
use super::explanation::Record;
use super::export::witness::{self, nodes};
use super::story::Cited;
use crate::base::diagnostic::clean;
use crate::base::glossary;
use crate::load::identity::identity;
use crate::load::label::with_names;
use crate::load::point::Point;

/// The most steps, beside the last, whose chains of causes are followed.
const MOST_ROOTS: usize = 4;

/// A message: the event that sent it, its sender and its receiver.
pub(crate) type MessageKey = (u64, NodeId, NodeId);

pub(crate) const fn key(ends: Ends) -> MessageKey {
    (ends.sent, ends.from, ends.to)
}

/// The account of a run.
#[derive(Default)]
pub(crate) struct Account {
    /// They follow the verdict, which has the witness.
    pub(crate) sentences: Vec<String>,
    /// The messages that led to the violation, and those that were false or lost on the way.
    pub(crate) causes: BTreeSet<MessageKey>,
    /// The event in which the violation showed.
    pub(crate) last_event: Option<u64>,
}

impl Account {
    pub(crate) fn of(point: &Point, outcome: &Outcome, steps: &[Step]) -> Self {
        let Some(violation) = outcome.first_violation() else {
            return Self::of_course(point, outcome, steps);
        };
        let record = match outcome.verdict {
            Verdict::Stalled => Record::unwatched(steps, violation),
            _ => Record::of(point, outcome.seed, steps, violation),
        };
        Self::of_violation(point, outcome, violation, steps, &record)
    }

    /// Without a violation, the last election is what there is to see.
    fn of_course(point: &Point, outcome: &Outcome, steps: &[Step]) -> Self {
        let mut account = Self::default();
        account.say(point, faults::injected(point, outcome));
        if point.simulation.programs().is_some() {
            return account;
        }

        account.say(point, prelude::of(point, steps, &BTreeSet::new(), false).sentence);
        if let Some(elected) = last_election(steps) {
            let chain = Chain::to(steps, &[], elected, &altered(steps));
            account.causes.extend(chain.messages());
            account.last_event = Some(steps[elected].event);
            account.say(
                point,
                chain.sentences("In the last election", MOST_TOLD[0], point.entry.traits.term),
            );
        }
        account
    }

    pub(crate) fn of_violation(
        point: &Point,
        outcome: &Outcome,
        violation: &ViolationEvent,
        steps: &[Step],
        record: &Record,
    ) -> Self {
        let has_programs = point.simulation.programs().is_some();
        let has_program_ended = has_programs && outcome.verdict == Verdict::Panicked;
        let (end_of_cited, focus) = (Cited::of(steps).end(), Focus::of(steps, has_program_ended));

        // The record knows in which of the events of one instant the violation showed.
        let last = record.steps().last().map_or(0, |step| step.event);
        let end = steps.partition_point(|it| it.event <= last && it.kind != StepKind::Violation);
        let (mut account, steps) = (Self::default(), &steps[..end]);
        // That a program must not die needs no saying.
        account.say(point, (!has_program_ended).then(|| promise(point, violation)));
        account.say(point, Some(faults::needed(point, outcome, violation, focus)));

        // The messages of a machine are segments of streams, which tell less than what its programs did.
        if has_programs {
            let steps = &steps[..end_of_cited.unwrap_or(steps.len()).min(steps.len())];
            account.say(point, programs::harm_to_disks(steps, focus));
            account.say(point, programs::last_printed(steps, focus));
            account.causes.extend(prelude::last_data(steps));
            account.last_event = steps.last().map(|step| step.event);
            return account;
        }

        let is_stall = outcome.verdict == Verdict::Stalled;
        let roots = if is_stall { Vec::new() } else { roots(steps, record, violation) };
        let lies = altered(steps);
        let chains =
            Vec::from_iter(roots.iter().map(|root| Chain::to(steps, record.steps(), *root, &lies)));
        let mut involved: BTreeSet<NodeId> = nodes(&violation.witness);
        for chain in &chains {
            involved.extend(chain.nodes());
            account.causes.extend(chain.messages());
        }
        account.last_event = roots.first().map(|root| steps[*root].event);

        let prelude = prelude::of(point, steps, &involved, true);
        account.causes.extend(prelude.messages);
        account.say(point, prelude.sentence);
        if is_stall {
            let (sentence, repeated) = prelude::waiting(steps);
            account.say(point, Some(sentence));
            account.causes.extend(repeated);
            account.last_event = steps.last().map(|step| step.event);
        }

        // A violation is often a contradiction between two steps, each with its own causes.
        let Some((last, others)) = chains.split_first() else { return account };
        let earlier = others.iter().find(|it| it.adds_to(last));
        let most = MOST_TOLD[usize::from(earlier.is_some())];
        let term = point.entry.traits.term;
        account.say(point, earlier.and_then(|it| it.sentences("Earlier", most, term)));
        account.say(point, last.sentences("In the last steps", most, term));
        account
    }

    fn say(&mut self, point: &Point, sentence: Option<String>) {
        self.sentences.extend(sentence.map(|it| with_names(point, &clean(&it))));
    }
}

fn promise(point: &Point, violation: &ViolationEvent) -> String {
    let is_machine = point.simulation.programs().is_some();
    let name = if is_machine { "The programs".to_owned() } else { identity(point) };
    let property = violation.property;
    let condition = if violation.assumptions_held { "" } else { " within the fault model" };
    match glossary::requirement(property, point.entry) {
        Some(requirement) => format!("{name} must keep {property}{condition}: {requirement}."),
        None => format!("{name} must keep {property}{condition}."),
    }
}

/// The places of the steps that the violation is about: the one in which it showed, and then the earlier ones that its
/// witness cites or that the nodes which it names took, the latest first.
fn roots(steps: &[Step], record: &Record, violation: &ViolationEvent) -> Vec<usize> {
    let is_result = |step: &Step| {
        let is_news = step.event > 0 && !is_mark(step);
        step.kind == StepKind::Indicate || step.kind == StepKind::Landmark && is_news
    };
    let blamed: BTreeSet<NodeId> = nodes(&violation.witness);
    let is_blamed = |step: &Step| step.node.is_some_and(|node| blamed.contains(&node));

    // A violation that shows when a time has passed has no step of its own.
    let actor = record.steps().iter().rev().find_map(|step| step.node);
    let last = match record.ends_with_violation() {
        true => steps.iter().rposition(|step| step.node == actor),
        false => steps.iter().rposition(is_blamed),
    };
    let mut roots = Vec::from_iter(last);

    let cited = witness::named(steps, &violation.witness);
    let mut others = Vec::from_iter(cited.into_iter().rev().filter(|at| is_result(&steps[*at])));
    others.retain(|at| {
        blamed.is_empty() || is_blamed(&steps[*at]) || steps[*at].operation().is_some()
    });
    for node in &blamed {
        let own = |step: &Step| step.node == Some(*node);
        if !roots.iter().chain(&others).any(|at| own(&steps[*at])) {
            others.extend(steps.iter().rposition(|step| own(step) && is_result(step)));
        }
    }
    others.extend(last_election(steps));

    for other in others {
        let is_new = roots.iter().all(|root| steps[*root].event != steps[other].event);
        if is_new && roots.len() <= MOST_ROOTS {
            roots.push(other);
        }
    }
    roots
}

fn last_election(steps: &[Step]) -> Option<usize> {
    steps.iter().rposition(|step| step.event > 0 && step.term_led().is_some())
}

/// Whether a step only says that a rare state was reached.
pub(crate) const fn is_mark(step: &Step) -> bool {
    matches!(step.detail, Detail::Announced(ProtocolEvent::Marked { .. }))
}
