//! Repeats a run, and records each call of a handler with the fields that it changed.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use records::guard::shielded;
use sim_core::outcome::ViolationEvent;
use sim_core::trace::{Step, StepKind, StepSink};

use crate::load::point::Point;
use crate::tell::change::{self, Change};
use crate::tell::export::witness;

/// States are compared for at most so many events, with about so many bytes in all.
const MOST_EVENTS: u64 = 4_000;
const MOST_BYTES: u64 = 8 << 20;

/// The steps of a run up to a violation.
#[derive(Default)]
pub(crate) struct Record {
    pub(super) steps: Vec<Step>,
    /// What each input changed, by the place of its step.
    pub(super) calls: BTreeMap<usize, Vec<Change>>,
    /// Some violations show when a time has passed, and in no step.
    pub(super) ends_with_violation: bool,
}

impl Record {
    /// `known` are the steps that an earlier run of this seed has left. They fill in what is not watched.
    pub(crate) fn of(point: &Point, seed: u64, known: &[Step], violation: &ViolationEvent) -> Self {
        let mut record = Self::until_found(point, seed, known, violation);
        record.ends_with_violation =
            record.steps.last().is_some_and(|last| last.at == violation.at);

        // The violating step is then the last answer that does not fit.
        if witness::is_found_afterwards(known, &violation.witness, violation.at)
            && let Some(last) = witness::named(&record.steps, &violation.witness).last()
        {
            record.steps.truncate(last + 1);
            record.ends_with_violation = true;
        }
        record
    }

    /// The known steps until the violation, without their changes.
    pub(crate) fn unwatched(known: &[Step], violation: &ViolationEvent) -> Self {
        Self { steps: until(known, violation).to_vec(), ..Self::default() }
    }

    pub(crate) fn steps(&self) -> &[Step] {
        &self.steps
    }

    pub(crate) const fn ends_with_violation(&self) -> bool {
        self.ends_with_violation
    }

    fn until_found(point: &Point, seed: u64, known: &[Step], violation: &ViolationEvent) -> Self {
        let known = until(known, violation);
        let unwatched = || Self::unwatched(known, violation);
        // The state of a program is in its own process.
        if !point.simulation.facts().is_repeatable || point.simulation.facts().slowness > 1 {
            return unwatched();
        }

        let window = window(point, seed, known, violation);
        let first = known.partition_point(|step| step.event < *window.start());
        let end = known.partition_point(|step| step.event <= *window.end());
        let mut recorder = Recorder {
            record: Self { steps: known[..first].to_vec(), ..Self::default() },
            window,
            property: violation.property,
            states: BTreeMap::new(),
            times: BTreeSet::new(),
            event: 0,
            violated_in: None,
            is_done: false,
        };
        if shielded(|| point.simulation.stream(seed, &mut recorder)).is_err() {
            return unwatched();
        }

        let last = recorder.violated_in.unwrap_or(u64::MAX);
        recorder
            .record
            .steps
            .extend(known[end..].iter().filter(|step| step.event <= last).cloned());
        recorder.record
    }
}

fn until<'a>(steps: &'a [Step], violation: &ViolationEvent) -> &'a [Step] {
    &steps[..steps.partition_point(|it| it.at <= violation.at && it.kind != StepKind::Violation)]
}

/// The events to watch. A checker of histories may object long after the steps that it cites, and then those matter more
/// than the last ones.
fn window(
    point: &Point,
    seed: u64,
    steps: &[Step],
    violation: &ViolationEvent,
) -> RangeInclusive<u64> {
    let last_event = steps.last().map_or(0, |step| step.event);
    let last_cited = witness::named(steps, &violation.witness)
        .last()
        .map_or(last_event, |place| steps[*place].event);

    // A state may hold the whole log, so a few are measured first.
    let samples =
        shielded(|| point.simulation.states(seed, last_cited.saturating_sub(16)..last_cited + 1));
    let largest = samples.iter().flatten().map(|sample| sample.state.len() as u64).max();
    let count = MOST_EVENTS.min(MOST_BYTES / largest.unwrap_or(0).max(1));

    // A busy node may handle the violating input in a later event, which has no step.
    let end = last_cited + count / 2;
    end.min(last_event).saturating_sub(count)..=end
}

struct Recorder {
    record: Record,
    window: RangeInclusive<u64>,
    property: &'static str,
    /// The latest state of each instance.
    states: BTreeMap<usize, String>,
    /// The times of all inputs, as a state would have them.
    times: BTreeSet<String>,
    event: u64,
    violated_in: Option<u64>,
    is_done: bool,
}

impl StepSink for Recorder {
    fn reads(&mut self, step: &Step) -> bool {
        self.window.contains(&step.event)
    }

    fn step(&mut self, step: Step) {
        // The outputs of the violating call still belong to it.
        self.event = step.event;
        self.is_done |= step.kind == StepKind::Violation
            || self.violated_in.is_some_and(|event| step.event > event);
        if !self.is_done && self.window.contains(&step.event) {
            self.record.steps.push(step);
        }
    }

    fn watches(&mut self, event: u64) -> bool {
        self.event = event;
        self.is_done |= self.violated_in.is_some();
        !self.is_done && self.window.contains(&event)
    }

    fn input(&mut self, input: Step) {
        self.times.insert(format!("{:?}", input.at));

        // Usually the input has just arrived, and has its step already.
        let Record { steps, calls, .. } = &mut self.record;
        let after_last_call = calls.last_key_value().map_or(0, |(place, _)| place + 1);
        let mut of_event = (after_last_call..steps.len())
            .rev()
            .take_while(|place| steps[*place].event == input.event);
        let arrival = of_event.find(|place| {
            steps[*place].node == input.node
                && steps[*place].detail == input.detail
                && steps[*place].kind == input.kind
        });

        calls.insert(arrival.unwrap_or(steps.len()), Vec::new());
        if arrival.is_none() {
            steps.push(input);
        }
    }

    fn state(&mut self, instance: usize, state: String) {
        if let Some(before) = self.states.get(&instance) {
            let changes =
                self.record.calls.values_mut().next_back().expect("a state follows its input");
            // A field that notes when something last happened would make each heartbeat a change.
            *changes = change::between(before, &state, &|value| {
                value.contains('.') && self.times.contains(value)
            });
        }
        self.states.insert(instance, state);
    }

    fn violation(&mut self, property: &str) {
        if property == self.property {
            self.violated_in = Some(self.event);
        }
    }

    fn is_done(&self) -> bool {
        self.is_done
    }
}
