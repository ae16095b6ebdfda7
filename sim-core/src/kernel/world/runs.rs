//! The ways to run one seed, which differ in what they keep. They are compiled once for all protocols.

use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

use super::{Ended, Keep, World, message_of};
use crate::checking::report::Section;
use crate::environment::experiment::Experiment;
use crate::interface::protocol::{History, Protocol};
use crate::kernel::host::{ErasedExperiment, ProtocolHost};
use crate::results::exploration::{Bounds, Position};
use crate::results::milestone::Milestones;
use crate::results::outcome::Outcome;
use crate::results::trace::{NodeState, StepSink, Struck, Trace};
use crate::values::extras::Extras;
use crate::values::id::NodeSet;
use crate::values::time::{Duration, Time};

/// An experiment with its additional settings.
pub(crate) type Runnable<'a> = (&'a dyn ErasedExperiment, &'a Extras);

/// Hands the world of a seed to `run`. If that returns the corrupt nodes, the run is reported.
fn with_world(
    (experiment, extras): Runnable<'_>,
    seed: u64,
    (keep, mut sink): (Keep, Option<&mut dyn StepSink>),
    run: &mut dyn FnMut(World<'_>) -> Option<NodeSet>,
) -> Vec<Section> {
    let (setup, workload, contract) = experiment.parts(extras);
    let keeps_history = matches!(keep, Keep::Trace | Keep::History) && sink.is_none();
    let extras = &experiment.prepare(extras, seed);
    experiment.host(&contract.promise, extras, seed, keeps_history, &mut |host| {
        let mut world = World::new(host, (setup, extras), workload, &contract, seed, keep);
        if sink.is_some() {
            world.protocol.application().keep_reads();
        }
        world.recording.sink = sink.as_mut().map(|sink| &mut **sink as &mut dyn StepSink);
        run(world)
    })
}

/// Runs one seed to its end. A panic, of the protocol or of a checker, is a verdict.
fn complete(
    experiment: Runnable<'_>,
    seed: u64,
    kept: (Keep, Option<&mut dyn StepSink>),
    is_reported: bool,
) -> (Ended, Vec<Section>) {
    let mut ended = None;
    let sections = catch_unwind(AssertUnwindSafe(|| {
        with_world(experiment, seed, kept, &mut |world| {
            let ended = ended.insert(world.run());
            is_reported.then(|| ended.corrupt.clone())
        })
    }));
    match sections {
        Ok(sections) => (ended.expect("a host runs its world").unpacked(), sections),
        // A report must not change the verdict of its run.
        Err(payload) if ended.is_some() => resume_unwind(payload),
        Err(payload) => (Ended::panicked(seed, message_of(payload)), Vec::new()),
    }
}

impl Ended {
    fn unpacked(mut self) -> Self {
        self.outcome.requests = self.requests.take().map(|make| make()).unwrap_or_default();
        self
    }

    pub(super) fn panicked(seed: u64, message: String) -> Self {
        Self {
            requests: None,
            outcome: Outcome::panicked(seed, message),
            trace: Trace::default(),
            states: Vec::new(),
            milestones: Milestones::default(),
            contents: 0,
            corrupt: NodeSet::EMPTY,
            judged_from: None,
            events: 0,
        }
    }
}

/// Keeps the outcome alone.
pub(crate) fn run(experiment: Runnable<'_>, seed: u64) -> Outcome {
    complete(experiment, seed, (Keep::Nothing, None), false).0.outcome
}

/// Keeps the outcome, and counts all events.
pub(crate) fn run_counted(experiment: Runnable<'_>, seed: u64) -> (Outcome, u64) {
    let (Ended { outcome, events, .. }, _) =
        complete(experiment, seed, (Keep::Nothing, None), false);
    (outcome, events)
}

/// Keeps the outcome and the milestones, and counts all events.
pub(crate) fn milestones(experiment: Runnable<'_>, seed: u64) -> (Outcome, u64, Milestones) {
    let (Ended { outcome, events, milestones, .. }, _) =
        complete(experiment, seed, (Keep::Milestones, None), false);
    (outcome, events, milestones)
}

/// Returns the horizon from which on liveness can be judged.
pub(crate) fn horizon_needed(experiment: Runnable<'_>, seed: u64) -> Option<Duration> {
    let (Ended { judged_from, .. }, _) = complete(experiment, seed, (Keep::Nothing, None), false);
    judged_from.map(|from| from.since(Time::ZERO))
}

/// Keeps the digest of all steps.
pub(crate) fn run_with_contents(experiment: Runnable<'_>, seed: u64) -> (Outcome, u64) {
    let (Ended { outcome, contents, .. }, _) =
        complete(experiment, seed, (Keep::Contents, None), false);
    (outcome, contents)
}

/// Keeps everything that happened.
pub(crate) fn trace(experiment: Runnable<'_>, seed: u64) -> (Outcome, Trace) {
    let (Ended { outcome, trace, .. }, _) = complete(experiment, seed, (Keep::Trace, None), false);
    (outcome, trace)
}

/// Hands everything that happens to a sink, and keeps the faults that were injected.
pub(crate) fn stream(
    experiment: Runnable<'_>,
    seed: u64,
    sink: &mut dyn StepSink,
) -> (Outcome, Vec<Struck>) {
    let (Ended { outcome, trace, .. }, _) =
        complete(experiment, seed, (Keep::Trace, Some(sink)), false);
    (outcome, trace.schedule)
}

/// Keeps the states of the nodes that took part in these events.
pub(crate) fn states(experiment: Runnable<'_>, seed: u64, events: Range<u64>) -> Vec<NodeState> {
    complete(experiment, seed, (Keep::States(events.start, events.end), None), false).0.states
}

/// Keeps the report and the trace.
pub(crate) fn report(experiment: Runnable<'_>, seed: u64) -> (Outcome, Trace, Vec<Section>) {
    let (Ended { outcome, trace, .. }, sections) =
        complete(experiment, seed, (Keep::Trace, None), true);
    (outcome, trace, sections)
}

/// Keeps the report.
pub(crate) fn sections(experiment: Runnable<'_>, seed: u64) -> (Outcome, Vec<Section>) {
    let (Ended { outcome, .. }, sections) = complete(experiment, seed, (Keep::History, None), true);
    (outcome, sections)
}

/// Follows an order of choices, and says what may come after it.
pub(crate) fn explore(
    experiment: Runnable<'_>,
    (seed, order, bounds): (u64, &[u16], Bounds),
) -> Position {
    let explored = catch_unwind(AssertUnwindSafe(|| {
        let mut position = None;
        with_world(experiment, seed, (Keep::Nothing, None), &mut |world| {
            world.protocol.application().keep_digests();
            position = Some(world.explore(order, bounds));
            None
        });
        position.expect("a host runs its world")
    }));
    explored.unwrap_or_else(|payload| Position::panicked(message_of(payload)))
}

/// The words of an order of choices, as a scenario has them.
pub(crate) fn words_of_order(
    experiment: Runnable<'_>,
    (seed, order, bounds): (u64, &[u16], Bounds),
) -> Vec<String> {
    let mut words = Vec::new();
    with_world(experiment, seed, (Keep::Nothing, None), &mut |world| {
        words = world.words_of(order, bounds);
        None
    });
    words
}

/// Keeps what the checkers were shown, which has the types of the protocol.
pub(crate) fn history<P: Protocol>(
    experiment: &Experiment<P>,
    extras: &Extras,
    seed: u64,
) -> (Outcome, History<P>) {
    let (setup, workload, contract) = experiment.parts(extras);
    let extras = &experiment.prepare(extras, seed);
    let mut host = None;
    let outcome = catch_unwind(AssertUnwindSafe(|| {
        let host =
            host.insert(ProtocolHost::new(experiment, &contract.promise, extras, seed, true));
        World::new(host, (setup, extras), workload, &contract, seed, Keep::History)
            .run()
            .unpacked()
            .outcome
    }));
    (
        outcome.unwrap_or_else(|payload| Outcome::panicked(seed, message_of(payload))),
        host.map(|host| host.application.into_history()).unwrap_or_default(),
    )
}
