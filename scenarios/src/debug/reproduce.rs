//! Reproduces one run: its trace, and the command that shows it.

use sim_core::outcome::Outcome;
use sim_core::trace::Trace;

use crate::derived::Timing;
use crate::error::Error;
use crate::guard::shielded;
use crate::point::Point;
use crate::registry;
use crate::scenario::{Overrides, Scenario};
use crate::terminal::quoted;
use crate::values::{argument, inline, plain};

/// The command that shows one run of a sweep step by step.
pub(crate) fn trace_command(
    scenario: &Scenario,
    point: &Point,
    overrides: &Overrides,
    seed: u64,
) -> String {
    let mut words = vec![format!("{} trace", registry::program()), quoted(&scenario.reference)];
    words.push(format!("--seed {seed}"));
    words.extend(overrides.profile.iter().map(|profile| format!("--profile {}", quoted(profile))));
    words.extend(overrides.set.iter().map(|set| format!("--set {}", quoted(set))));
    // Alone, the point would have times of its own.
    if let Some(timing) = point.document().get(Timing::KEY) {
        let timing = inline(&plain(timing));
        words.push(format!("--set {}", quoted(&format!("{}={timing}", Timing::KEY))));
    }
    if scenario.axes.iter().any(|axis| axis.path == "protocol") {
        words.push(format!("--set protocol.kind={}", point.entry.name));
    }
    for (path, written) in &point.params {
        if path == crate::grid::TOLERATES {
            words.push(format!("--set protocol.nodes={}", point.simulation.setup().nodes));
            continue;
        }
        let value = argument(&plain(written));
        words.push(format!("--set {}", quoted(&format!("{path}={value}"))));
    }
    words.join(" ")
}

/// Makes a run of a point, and keeps everything that happens.
pub(crate) fn traced(point: &Point, seed: u64) -> Result<(Outcome, Trace), Error> {
    uncaught(seed, || point.simulation.trace(seed))
}

/// Makes a run; a panic of its protocol is a verdict, and any other is an error.
pub(crate) fn uncaught<T>(seed: u64, run: impl FnOnce() -> T) -> Result<T, Error> {
    shielded(run).map_err(|message| {
        Error::Internal(format!("seed {seed} panicked outside the protocol: {message}"))
    })
}
