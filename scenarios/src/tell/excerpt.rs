//! The steps that explain a run, in bounded memory. Of an ordinary run these are all.
//!
//! Of a long run it keeps the faults, the leaders and the operations that the witness names, and every step from
//! shortly before the first violation, or else from the start, as far as there is room.

use std::collections::VecDeque;

use sim_core::id::OpId;
use sim_core::outcome::Outcome;
use sim_core::service::ServiceRecord;
use sim_core::time::Time;
use sim_core::trace::{Step, StepKind, StepSink};

use crate::tell::export::witness::operations;

/// The bytes of steps that are kept before the violation, and again after it.
const ROOM: usize = 32 << 20;

/// About so many events fill that room, so that earlier ones need no description.
const EVENTS: u64 = 200_000;

/// The most main steps that are kept without those around them.
const MOST_MAIN: usize = 50_000;

#[derive(Default)]
pub(super) struct Excerpt {
    /// The time of the first violation, or zero.
    focus: Time,
    /// From when on all steps are kept.
    from: Time,
    operations: Vec<OpId>,
    /// The main steps before `steps`.
    earlier: VecDeque<Step>,
    steps: VecDeque<Step>,
    /// The bytes of steps until the focus, and after it.
    bytes: [usize; 2],
    later: usize,
    count: usize,
    service: ServiceRecord,
}

fn size(step: &Step) -> usize {
    size_of::<Step>() + step.text().len()
}

impl Excerpt {
    pub(super) fn of(outcome: &Outcome) -> Self {
        let violation = outcome.first_violation();
        let focus = violation.map_or(Time::ZERO, |it| it.at);
        let span = (outcome.ended.as_nanos() / outcome.events.max(1)).saturating_mul(EVENTS);
        let named = violation.map(|it| operations(&it.witness)).unwrap_or_default();
        Self {
            focus,
            from: match outcome.events > EVENTS {
                true => Time::from_nanos(focus.as_nanos().saturating_sub(span)),
                false => Time::ZERO,
            },
            operations: named,
            ..Self::default()
        }
    }

    /// The steps that were kept, the number of all, and the record of service.
    pub(super) fn finish(self) -> (Vec<Step>, usize, ServiceRecord) {
        (self.earlier.into_iter().chain(self.steps).collect(), self.count, self.service)
    }

    fn is_main(&self, step: &Step) -> bool {
        match step.operation() {
            Some(op) => self.operations.contains(&op),
            None => {
                matches!(step.kind, StepKind::Boot | StepKind::Fault | StepKind::Violation)
                    || step.term_led().is_some()
                    || step.loses_records()
            }
        }
    }

    fn keep_if_main(&mut self, step: Step) {
        if self.is_main(&step) {
            self.earlier.push_back(step);
            if self.earlier.len() > MOST_MAIN {
                self.earlier.pop_front();
            }
        }
    }
}

impl StepSink for Excerpt {
    fn service(&mut self, record: &dyn Fn() -> ServiceRecord) {
        self.service = record();
    }

    fn reads(&mut self, step: &Step) -> bool {
        let may_be_named = matches!(step.kind, StepKind::Request | StepKind::Indicate);
        step.at >= self.from && self.bytes[1] < ROOM || may_be_named && !self.operations.is_empty()
    }

    fn step(&mut self, step: Step) {
        self.count += 1;
        if step.at < self.from {
            self.keep_if_main(step);
        } else if step.at <= self.focus {
            self.bytes[0] += size(&step);
            self.steps.push_back(step);
            while self.bytes[0] > ROOM
                && let Some(oldest) = self.steps.pop_front()
            {
                self.bytes[0] -= size(&oldest);
                self.keep_if_main(oldest);
            }
        } else if self.bytes[1] < ROOM {
            self.bytes[1] += size(&step);
            self.steps.push_back(step);
        } else if step.kind == StepKind::Violation || self.later < MOST_MAIN && self.is_main(&step)
        {
            self.later += 1;
            self.steps.push_back(step);
        }
    }
}

#[cfg(test)]
mod tests {
    use sim_core::checker::Class;
    use sim_core::outcome::ViolationEvent;

    use super::*;
    use crate::tell::sample::{crash, op, own, request, step};

    #[test]
    fn a_flood_leaves_the_faults_the_named_operations_and_the_steps_around_the_violation() {
        let mut outcome = Outcome::panicked(0, String::new());
        outcome.breaches.push(ViolationEvent {
            property: "agreement",
            class: Class::Safety,
            at: Time::from_nanos(1_000),
            witness: "c1.2 was lost".to_owned(),
            assumptions_held: true,
        });
        let (mut excerpt, long) = (Excerpt::of(&outcome), "x".repeat(100_000));
        for event in 0..2_000 {
            excerpt.step(match event {
                1 | 1_990 => step(event, StepKind::Fault, crash(0)),
                2 => request(event, op(1, 2), "put"),
                3 => request(event, op(1, 3), "put"),
                _ => step(event, StepKind::Send, own(&long)),
            });
        }
        assert!(!excerpt.reads(&step(2_000, StepKind::Send, own(""))));
        let (steps, count, _) = excerpt.finish();
        let events: Vec<u64> = steps.iter().map(|step| step.event).collect();
        let expected: Vec<u64> = [1, 2].into_iter().chain(667..=1_335).chain([1_990]).collect();
        assert_eq!((events, count), (expected, 2_000));
    }
}
