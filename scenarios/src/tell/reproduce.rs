//! Reproduces one run: its steps, and the command that shows it.

use std::ops::ControlFlow;

use records::guard::shielded;
use sim_core::outcome::Outcome;
use sim_core::service::ServiceRecord;
use sim_core::trace::{Link, Step, StepSink, Struck, Trace};

use super::excerpt::Excerpt;
use crate::base::diagnostic::quoted;
use crate::base::edit::{Edit, Edits};
use crate::base::error::Error;
use crate::base::registry;
use crate::base::values::{argument, inline, plain};
use crate::load::curve::{CURVE, RATE, Search};
use crate::load::derived::Timing;
use crate::load::identity::identity;
use crate::load::point::Point;
use crate::load::scenario::Scenario;
use crate::load::scenario::selection::ONLY;

/// The command that shows one run of a sweep step by step.
pub(crate) fn trace_command(
    scenario: &Scenario,
    point: &Point,
    edits: &Edits,
    seed: u64,
) -> String {
    let mut words = vec![format!("{} trace", registry::program()), quoted(&scenario.reference)];
    words.push(format!("--seed {seed}"));
    let has_protocols = scenario.axes.iter().any(|axis| axis.path == "protocol");
    if has_protocols || point.is_listed() || point.has_at(ONLY) {
        words.push(format!("--only {}", quoted(&identity(point))));
    }
    words.extend(edits.profile.iter().map(|profile| format!("--profile {}", quoted(profile))));

    let is_of_curve = point.derived.curve.is_some() && point.param(RATE).is_some();
    let is_replaced = |set: &&Edit| set.path() == ONLY || is_of_curve && set.path() == CURVE;
    let kept = edits.set.iter().filter(|set| !is_replaced(set));
    words.extend(kept.map(|set| format!("--set {}", quoted(&set.to_string()))));
    // Without a peak, a curve is the one load that follows, with the settings of all its loads.
    if is_of_curve && !point.is_listed() {
        let Search { lasts, stretch, .. } = point.search_for_peak();
        let length = inline(&serde_json::json!(Search { lasts, stretch, ..Search::default() }));
        words.push(format!("--set {}", quoted(&format!("{CURVE}={length}"))));
    }
    // Alone, the point would have times of its own.
    if let Some(timing) = point.written(Timing::KEY) {
        let timing = inline(&timing);
        words.push(format!("--set {}", quoted(&format!("{}={timing}", Timing::KEY))));
    }
    // The other protocols may refuse the settings that follow.
    if has_protocols && !point.params.is_empty() {
        words.push(format!("--set protocol.kind={}", point.entry.name));
    }
    for (path, written) in &point.params {
        if path == crate::load::grid::TOLERATES {
            words.push(format!("--set protocol.nodes={}", point.simulation.setup().nodes));
            continue;
        }
        let value = argument(&plain(written));
        words.push(format!("--set {}", quoted(&format!("{path}={value}"))));
    }
    words.join(" ")
}

/// The most bytes of steps that are held in memory for a format that connects them.
const MOST_BYTES: usize = 1 << 30;

/// A run whose steps can be read any number of times. Each time it is simulated again.
pub(crate) struct TracedRun {
    pub(crate) outcome: Outcome,
    /// All of a run that cannot be repeated, or only slowly.
    whole: Option<Whole>,
}

/// A sink that keeps everything.
#[derive(Default)]
struct Whole {
    trace: Trace,
    service: ServiceRecord,
}

impl StepSink for Whole {
    fn step(&mut self, step: Step) {
        self.trace.steps.push(step);
    }

    fn link(&mut self, link: Link) {
        self.trace.links.push(link);
    }

    fn service(&mut self, record: &dyn Fn() -> ServiceRecord) {
        self.service = record();
    }
}

/// The steps that explain a run.
pub(crate) struct Explained {
    pub(crate) trace: Trace,
    /// The number of all its steps.
    pub(crate) count: usize,
    pub(crate) service: ServiceRecord,
}

/// A sink of two functions.
struct Reader<R, T> {
    reads: R,
    take: T,
    /// `None` if they are not wanted.
    links: Option<Vec<Link>>,
    is_done: bool,
}

impl<R: Fn(&Step) -> bool, T: FnMut(Step) -> ControlFlow<()>> StepSink for Reader<R, T> {
    fn reads(&mut self, step: &Step) -> bool {
        !self.is_done && (self.reads)(step)
    }

    fn step(&mut self, step: Step) {
        self.is_done = self.is_done || (self.take)(step).is_break();
    }

    fn link(&mut self, link: Link) {
        self.links.iter_mut().for_each(|links| links.push(link));
    }

    fn is_done(&self) -> bool {
        self.is_done
    }
}

impl TracedRun {
    pub(crate) fn of(point: &Point, seed: u64) -> Result<Self, Error> {
        let simulation = point.simulation.as_ref();
        if simulation.facts().is_repeatable && simulation.facts().slowness == 1 {
            return Ok(Self { outcome: uncaught(seed, || simulation.run(seed))?, whole: None });
        }
        let mut whole = Whole::default();
        let (outcome, schedule) = uncaught(seed, || simulation.stream(seed, &mut whole))?;
        whole.trace.schedule = schedule;
        Ok(Self { outcome, whole: Some(whole) })
    }

    /// Hands the steps to a sink. Returns the faults that were injected.
    pub(crate) fn stream(
        &self,
        point: &Point,
        sink: &mut dyn StepSink,
    ) -> Result<Vec<Struck>, Error> {
        let seed = self.outcome.seed;
        match &self.whole {
            Some(Whole { trace, service }) => {
                sink.service(&|| service.clone());
                Ok(trace.clone().replay(sink))
            }
            None => uncaught(seed, || point.simulation.stream(seed, sink).1),
        }
    }

    /// Hands the steps to `take` until it breaks, with a description where `reads` wants one.
    pub(crate) fn each_step(
        &self,
        point: &Point,
        reads: impl Fn(&Step) -> bool,
        take: impl FnMut(Step) -> ControlFlow<()>,
    ) -> Result<Vec<Struck>, Error> {
        self.stream(point, &mut Reader { reads, take, links: None, is_done: false })
    }

    /// All steps and links, with a description where `reads` wants one.
    pub(crate) fn collect(
        &self,
        point: &Point,
        reads: impl Fn(&Step) -> bool,
    ) -> Result<Trace, Error> {
        let (mut steps, mut bytes) = (Vec::new(), 0);
        let take = |step: Step| {
            bytes += size_of::<Step>() + step.text().len();
            steps.push(step);
            if bytes > MOST_BYTES { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        };
        let mut reader = Reader { reads, take, links: Some(Vec::new()), is_done: false };
        let schedule = self.stream(point, &mut reader)?;
        let Reader { links, is_done, .. } = reader;
        if let Some(last) = steps.last().filter(|_| is_done) {
            let (limit, at) = (MOST_BYTES >> 30, last.at);
            let message = format!(
                "this needs the steps in memory, and they pass the limit of {limit} GB at {at} s"
            );
            let next = "the same with an earlier --to, or --export ndjson, which has no limit";
            return Err(Error::usage(message, next));
        }
        Ok(Trace { steps, links: links.unwrap_or_default(), schedule })
    }

    /// The steps that explain the run, without links, and the number of all steps.
    pub(crate) fn excerpt(&self, point: &Point) -> Result<Explained, Error> {
        let mut excerpt = Excerpt::of(&self.outcome);
        let schedule = self.stream(point, &mut excerpt)?;
        let (steps, count, service) = excerpt.finish();
        Ok(Explained { trace: Trace { steps, links: Vec::new(), schedule }, count, service })
    }
}

/// Makes a run; a panic of its protocol is a verdict, and any other is an error.
pub(crate) fn uncaught<T>(seed: u64, run: impl FnOnce() -> T) -> Result<T, Error> {
    shielded(run).map_err(|message| {
        Error::Internal(format!("seed {seed} panicked outside the protocol: {message}"))
    })
}
