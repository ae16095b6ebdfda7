//! Checks determinism: a share of the runs is made again, and all must be identical: their outcomes
//! with every metric, and what messages, requests, answers and timers say.
//!
//! Which runs those are follows from the numbers of their seeds, and from whether they failed, so
//! the tables do not depend on how many threads there are.

use std::str::FromStr;

use records::guard::{guarded, shielded};
use sim_core::outcome::{Outcome, Verdict};
use sim_core::progress::Probe;
use sim_core::rng::Ratio;
use sim_core::simulation::Simulation;

use crate::base::pool::both;
use crate::base::stopwatch::Stopwatch;
use crate::runs::divergence::{first, first_step, sentence};

/// The share of seeds whose runs are made twice.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Verify(pub Ratio);

impl Default for Verify {
    /// One in a hundred.
    fn default() -> Self {
        Self(Ratio::new(1, 100))
    }
}

impl FromStr for Verify {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        text.parse().map(Self)
    }
}

impl Verify {
    /// Whether this run is made twice: any that failed, and of the others those whose seeds make up
    /// the share, spread evenly from seed 0 on.
    pub fn wants(self, outcome: &Outcome) -> bool {
        let failed = !matches!(outcome.verdict, Verdict::Pass | Verdict::Inconclusive);
        !self.0.is_never() && (failed || self.0.takes(outcome.seed))
    }

    /// One run, whatever happens in it, made again if that is wanted. Runs that differ are one whose
    /// verdict is that.
    pub fn guarded(self, simulation: &dyn Simulation, seed: u64) -> Outcome {
        self.timed(simulation, seed, &Probe::default()).expect("nobody else has the probe").0
    }

    /// The same, with the milliseconds of the run and its repeats. Each has a watch of its own, since a thread
    /// makes other runs while it waits for the repeats. `None` if the probe cancelled them.
    pub(crate) fn timed(
        self,
        simulation: &dyn Simulation,
        seed: u64,
        probe: &Probe,
    ) -> Option<(Outcome, f64)> {
        let once = || {
            let watch = Stopwatch::start();
            Some((probe.watch(|| guarded(simulation, seed))?, watch.millis()))
        };
        // Both on one thread, so that what the first leaves in that thread shows in the second.
        let twice = || {
            let watch = Stopwatch::start();
            let repeat = |()| {
                shielded(|| simulation.run_with_contents(seed))
                    .unwrap_or_else(|message| (Outcome::panicked(seed, message), 0))
            };
            Some((probe.sibling().watch(|| [(); 2].map(repeat))?, watch.millis()))
        };
        let is_known = simulation.facts().is_repeatable && !self.0.is_never() && self.0.takes(seed);
        let (first, again) = if is_known { both(once, || Some(twice())) } else { (once(), None) };
        let (mut outcome, mut millis) = first?;
        let is_wanted = simulation.facts().is_repeatable && self.wants(&outcome);
        if let Some(repeats) = again.or_else(|| is_wanted.then(twice)) {
            let ([(one, said), (other, said_again)], took) = repeats?;
            millis += took;
            let other = if one == outcome { other } else { one };
            if other != outcome || said != said_again {
                outcome.reason = difference(simulation, &outcome, &other);
                outcome.verdict = Verdict::Nondeterministic;
            }
        }
        Some((outcome, millis))
    }
}

/// How two runs of one seed differ: as two more do that keep everything, if they differ at all.
fn difference(simulation: &dyn Simulation, one: &Outcome, other: &Outcome) -> String {
    let trace = || shielded(|| simulation.trace(one.seed).1);
    let (Ok(first_trace), Ok(second_trace)) = (trace(), trace()) else {
        return "one of two runs of this seed panicked".to_owned();
    };
    match first(&first_trace, &second_trace) {
        Some(event) => {
            let place = first_step(&first_trace, &second_trace, event);
            format!(
                "event {event} differs between two runs: {}, then {}",
                sentence(&first_trace, event, place),
                sentence(&second_trace, event, place)
            )
        }
        None => {
            let mut measures = one.measures().zip(other.measures());
            let what = match measures.find(|(before, after)| before.1 != after.1) {
                Some(((metric, before), (_, after))) => {
                    format!("{} was {before:?}, then {after:?}", metric.name)
                }
                None => format!(
                    "{} after {} events, then {} after {}",
                    one.verdict, one.events, other.verdict, other.events
                ),
            };
            format!("{what}; two traced runs were identical")
        }
    }
}

#[cfg(test)]
mod tests;
