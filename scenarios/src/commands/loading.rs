//! What the commands that make a single run share: its scenario, its point and its seed.

use super::{honoured, machines};
use crate::base::edit::Edits;
use crate::base::error::Error;
use crate::base::terminal::Terminal;
use crate::load::catalog::PROTOCOL;
use crate::load::point::Point;
use crate::load::scenario::{self, Scenario, selection};
use crate::runs::memory;

/// The scenario that one reference names.
pub(super) fn open_one(reference: &str, edits: &Edits, coloured: bool) -> Result<Scenario, Error> {
    let (mut scenarios, _) = scenario::open(&[reference.to_owned()], edits, coloured)?;
    Ok(scenarios.swap_remove(0))
}

/// Reads the scenario of a command that makes one run, and says which point it will be. A command that replaces
/// settings has said itself what it ignores.
pub(super) fn one(
    reference: &str,
    edits: &Edits,
    honoured: Option<honoured::Honoured>,
    terminal: &Terminal,
) -> Result<(Scenario, Point), Error> {
    let mut scenario = open_one(reference, edits, Terminal::colours_errors())?;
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
        return Err(Error::Internal("a scenario without points".into()));
    }
    let point = scenario.points.swap_remove(0);
    machines::admit([&point])?;
    Ok((scenario, point))
}

/// Says what people should know of a scenario before it is run.
pub(super) fn announce(scenario: &Scenario, terminal: &Terminal) {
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

/// Warns of a cluster that is larger than its protocol is known to fit, unless its settings make it cheap.
pub(super) fn warn_of_memory(scenario: &Scenario, terminal: &Terminal) {
    let nodes = |point: &&Point| point.simulation.setup().nodes;
    let is_large = |point: &&Point| nodes(point) > point.simulation.facts().most_nodes;
    if let Some(point) = scenario.points.iter().filter(is_large).max_by_key(nodes)
        && let Some(line) = crate::output::estimate::of_cluster(point, memory::estimate(point))
    {
        terminal.warn(&line);
    }
}

/// The seed that was asked for, or else the first one of the scenario.
pub(super) fn seed(asked: Option<u64>, scenario: &Scenario, terminal: &Terminal) -> u64 {
    let seeds = &scenario.seeds;
    let first = if seeds.is_empty() { 0 } else { seeds.get(0) };
    // The seeds of a scenario that names none begin with 0.
    if asked.is_none() && first != 0 {
        terminal.note(&format!("seed {first}, the first of {seeds}  (choose another with --seed)"));
    }
    asked.unwrap_or(first)
}

/// Refuses a point whose runs cannot be made again.
pub(super) fn repeatable(point: &Point) -> Result<(), Error> {
    point.simulation.facts().is_repeatable.then_some(()).ok_or_else(|| {
        let message = "this command repeats runs, and those in real time are not repeatable";
        Error::usage(message, "synod trace SCENARIO, for a new run")
    })
}
