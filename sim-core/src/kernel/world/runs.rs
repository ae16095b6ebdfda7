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
use crate::results::observed::{Observed, Watch};
use crate::results::outcome::Outcome;
use crate::results::trace::{NodeState, StepSink, Trace};
use crate::values::id::NodeSet;
use crate::values::time::{Duration, Time};

/// An experiment without the types of its protocol.
pub(crate) type Runnable<'a> = &'a dyn ErasedExperiment;

/// Hands the world of a seed to `run`. If that returns the corrupt nodes, the run is reported.
fn with_world(
    experiment: Runnable<'_>,
    seed: u64,
    keep: Keep,
    mut sink: Option<&mut dyn StepSink>,
    run: &mut dyn FnMut(World<'_>) -> Option<NodeSet>,
) -> Vec<Section> {
    let (setup, workload, contract) = experiment.parts();
    let keeps_history = matches!(keep, Keep::Trace | Keep::History) && sink.is_none();
    experiment.host(&contract.promise, seed, keeps_history, &mut |host| {
        let mut world = World::new(host, setup, workload, &contract, seed, keep);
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
    keep: Keep,
    sink: Option<&mut dyn StepSink>,
    is_reported: bool,
) -> (Ended, Vec<Section>) {
    let mut ended = None;
    let sections = catch_unwind(AssertUnwindSafe(|| {
        with_world(experiment, seed, keep, sink, &mut |world| {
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

/// Makes a run, and keeps what is asked for.
pub(crate) fn observe(experiment: Runnable<'_>, seed: u64, watch: Watch<'_>) -> Observed {
    let (keep, sink, is_reported) = match watch {
        Watch::Outcome | Watch::Work => (Keep::Nothing, None, false),
        Watch::Milestones => (Keep::Milestones, None, false),
        Watch::Contents => (Keep::Contents, None, false),
        Watch::Trace => (Keep::Trace, None, false),
        Watch::Stream(sink) => (Keep::Trace, Some(sink), false),
        Watch::Report => (Keep::Trace, None, true),
        Watch::Sections => (Keep::History, None, true),
    };
    let (Ended { outcome, events, milestones, contents, trace, .. }, sections) =
        complete(experiment, seed, keep, sink, is_reported);
    Observed { outcome, events, milestones, contents, trace, sections }
}

/// Returns the horizon from which on liveness can be judged.
pub(crate) fn horizon_needed(experiment: Runnable<'_>, seed: u64) -> Option<Duration> {
    let (Ended { judged_from, .. }, _) = complete(experiment, seed, Keep::Nothing, None, false);
    judged_from.map(|from| from.since(Time::ZERO))
}

/// Keeps the states of the nodes that took part in these events.
pub(crate) fn states(experiment: Runnable<'_>, seed: u64, events: Range<u64>) -> Vec<NodeState> {
    complete(experiment, seed, Keep::States(events.start, events.end), None, false).0.states
}

/// Follows an order of choices, and says what may come after it.
pub(crate) fn explore(
    experiment: Runnable<'_>,
    seed: u64,
    order: &[u16],
    bounds: Bounds,
) -> Position {
    let explored = catch_unwind(AssertUnwindSafe(|| {
        let mut position = None;
        with_world(experiment, seed, Keep::Nothing, None, &mut |world| {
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
    seed: u64,
    order: &[u16],
    bounds: Bounds,
) -> Vec<String> {
    let mut words = Vec::new();
    with_world(experiment, seed, Keep::Nothing, None, &mut |world| {
        words = world.words_of(order, bounds);
        None
    });
    words
}

/// Keeps what the checkers were shown, which has the types of the protocol.
pub(crate) fn history<P: Protocol>(experiment: &Experiment<P>, seed: u64) -> (Outcome, History<P>) {
    let (setup, workload, contract) = experiment.parts();
    let mut host = None;
    let outcome = catch_unwind(AssertUnwindSafe(|| {
        let host = host.insert(ProtocolHost::new(experiment, &contract.promise, seed, true));
        World::new(host, setup, workload, &contract, seed, Keep::History).run().unpacked().outcome
    }));
    (
        outcome.unwrap_or_else(|payload| Outcome::panicked(seed, message_of(payload))),
        host.map(|host| host.application.into_history()).unwrap_or_default(),
    )
}
