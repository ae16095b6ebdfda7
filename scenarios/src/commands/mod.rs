//! The commands of `synod`, one file each.

pub(crate) mod threads;
mod honoured;
mod machines;
pub(crate) mod init;
pub(crate) mod job;
mod curve;
mod save;
mod shown;
mod changed;
pub mod trace;
pub mod failures;
pub mod list;
mod glossary;
pub mod explain;
pub mod gather;
pub mod run;
pub mod shrink;
pub mod replay;
#[cfg(feature = "charts")]
mod selected;
#[cfg(feature = "charts")]
pub mod report;
pub mod compare;
pub mod explore;
pub mod fuzz;
pub mod check;
#[cfg(feature = "charts")]
pub mod frontier;
pub mod conclude;
mod opening;
pub mod sweep;
pub mod merge;
pub mod test;
pub mod fmt;
pub mod schema;
pub mod completions;
pub mod man;
pub(crate) mod maelstrom;
pub(crate) mod review;

use crate::base::diagnostic::quoted;
use crate::base::error::Error;
use crate::base::terminal::Terminal;
use crate::cli::OverArgs;
pub use crate::findings::marks;
use crate::findings::{assumptions, failure, judged, outcome};
use crate::load::catalog::PROTOCOL;
use crate::load::point::Point;
use crate::load::scenario::{self, Scenario, selection};
#[cfg(feature = "charts")]
pub use crate::output::page;
use crate::output::screen;
pub use crate::output::{answer, manifest, summary};
#[cfg(feature = "charts")]
use crate::output::{charts, figure};
use crate::runs::memory;
pub use crate::runs::tables;

/// Reads the scenario of a command that makes one run, and says which point it will be. A command that replaces
/// settings has said itself what it ignores.
fn one(
    reference: &str,
    laid: &OverArgs,
    honoured: Option<honoured::Honoured>,
    terminal: &Terminal,
) -> Result<(Scenario, Point), Error> {
    let overrides = laid.overrides();
    let (mut scenarios, _) =
        scenario::load(&[reference.to_owned()], &overrides, Terminal::colours_errors())?;
    let internal = || Error::Internal("a scenario without points".into());
    let mut scenario = scenarios.pop().ok_or_else(internal)?;
    announce(&scenario, terminal);
    honoured.iter().for_each(|it| it.note_others(&scenario, terminal));
    let count = scenario.points.len();
    if count > 1 {
        let first = &scenario.points[0];
        let label = crate::load::label::with_protocol(first, None);
        let has_sides = selection::identities(scenario.points.iter()).len() > 1;
        let flags = match (has_sides, first.params.is_empty()) {
            (true, true) => "--only",
            (true, false) => "--only or --set",
            (false, _) => "--set",
        };
        terminal
            .note(&format!("the first of {count} points: {label}  (choose another with {flags})"));
    }
    if scenario.points.is_empty() {
        return Err(internal());
    }
    let point = scenario.points.swap_remove(0);
    machines::admit([&point])?;
    Ok((scenario, point))
}

/// Says what people should know of a scenario before it is run.
fn announce(scenario: &Scenario, terminal: &Terminal) {
    let Scenario { reference, shown, .. } = scenario;
    if shown != reference && !shown.starts_with(PROTOCOL) {
        terminal.detail(&format!("scenario {reference}: {shown}"));
    }
    for note in &scenario.notes {
        terminal.note(note);
    }
    if let Some(caveat) = crate::findings::caveat::before_runs(&scenario.points) {
        terminal.note(&caveat.to_string());
    }
    warn_of_memory(scenario, terminal);
}

/// For commands whose answer has no caveats.
fn note_earlier_rules(points: &[Point], terminal: &Terminal) {
    if points.iter().any(Point::has_earlier_rules) {
        terminal.warn(&crate::output::caveat::line(&crate::findings::caveat::Caveat::EarlierRules));
    }
}

/// Warns of a cluster that is larger than its protocol is known to fit, unless its settings make it cheap.
fn warn_of_memory(scenario: &Scenario, terminal: &Terminal) {
    let nodes = |point: &&Point| point.simulation.setup().nodes;
    let is_large = |point: &&Point| nodes(point) > point.simulation.most_nodes();
    if let Some(point) = scenario.points.iter().filter(is_large).max_by_key(nodes)
        && let Some(line) = crate::output::estimate::of_cluster(point, memory::estimate(point))
    {
        terminal.warn(&line);
    }
}

/// The seed that was asked for, or else the first one of the scenario.
fn seed(asked: Option<u64>, scenario: &Scenario, terminal: &Terminal) -> u64 {
    let seeds = &scenario.seeds;
    let first = if seeds.is_empty() { 0 } else { seeds.get(0) };
    // The seeds of a scenario that names none begin with 0.
    if asked.is_none() && first != 0 {
        terminal.note(&format!("seed {first}, the first of {seeds}  (choose another with --seed)"));
    }
    asked.unwrap_or(first)
}

/// Refuses a point whose runs cannot be made again.
fn repeatable(point: &Point) -> Result<(), Error> {
    point.simulation.is_repeatable().then_some(()).ok_or_else(|| Error::Usage {
        message: "this command repeats runs, and those in real time are not repeatable".into(),
        next: "synod trace SCENARIO, for a new run".into(),
    })
}
