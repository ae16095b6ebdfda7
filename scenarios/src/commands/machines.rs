//! Which commands execute the programs of a scenario, and their search.

pub(super) mod folder;
pub(super) mod search;

use sim_core::progress::Probe;

use self::search::{Options, Searched};
use crate::arguments::{Format, StoredArgs};
use crate::base::diagnostic::{clean, quoted};
use crate::base::error::Error;
use crate::base::pool::pool;
use crate::base::terminal::Terminal;
use crate::load::permit::{self, ALLOW, has_commands};
use crate::load::point::Point;
use crate::load::scenario::Scenario;
use crate::runs::watch::watched;
use crate::search::policy::Policy;

/// The same as [`admit`] for stored points. Anybody may have sent those, so their commands are shown, and need a flag.
pub(super) fn admit_stored(points: &[Point], args: &StoredArgs) -> Result<(), Error> {
    if args.allow_commands || !points.iter().any(has_commands) {
        return admit(points);
    }
    let mut lines = Vec::new();
    for point in points.iter().filter(|point| has_commands(point)) {
        permit::describe(point, &mut lines);
    }
    let message =
        format!("these stored runs would execute commands with your rights:\n{}", lines.join("\n"));
    Err(Error::usage(message, format!("if you trust them, the same command with {ALLOW}")))
}

/// Lets this command execute the programs of these points. No other does.
pub(super) fn admit<'a>(points: impl IntoIterator<Item = &'a Point>) -> Result<(), Error> {
    for point in points.into_iter().filter(|point| has_commands(point)) {
        permit::admit();
        let Some(programs) = point.simulation.programs() else { continue };
        let faults = &point.simulation.setup().faults;
        let checked = faults.iter().try_for_each(|spec| Policy::of(point.entry).check(spec, point));
        checked
            .map_err(|reason| point.names().shown(&reason))
            .and_then(|()| programs.admit())
            .map_err(|reason| {
                Error::Invalid(format!("error: {}: {reason}", clean(&point.scenario)))
            })?;
    }
    Ok(())
}

/// Searches a file of machines. Also returns the errors of its outputs, which stop nothing.
///
/// A failure is told at once. The caller tells any other result, since a missed limit must come before it.
pub(super) fn search(
    scenario: &Scenario,
    options: &Options<'_>,
    jobs: usize,
    format: Format,
    terminal: &mut Terminal,
) -> Result<(Searched, Vec<Error>), Error> {
    let threads = pool(jobs)?;
    let mut searched = threads.install(|| search::search(scenario, options))?;
    let mut unwritten = Vec::new();
    if searched.has_failed() {
        unwritten.extend(tell(&searched, format, terminal).err());
    }

    let write = |probes: &[Probe]| probes[0].watch(|| searched.write_folder());
    let written = threads.install(|| watched(1, options.interrupted, &|_| {}, write));
    unwritten.extend(written.and_then(Result::err));
    Ok((searched, unwritten))
}

/// Prints what a search has found. If the output is closed, it goes to the errors, so that it is not lost.
pub(super) fn tell(
    searched: &Searched,
    format: Format,
    terminal: &mut Terminal,
) -> Result<(), Error> {
    let told = match format {
        Format::Human => terminal.exact(&searched.text),
        Format::Markdown => {
            terminal.out(&format!("    {}\n\n", searched.text.replace('\n', "\n    ")))
        }
        Format::Json => Ok(()),
    };
    if told.is_err() {
        terminal.warn(&searched.text);
    }
    searched.warnings.iter().for_each(|warning| terminal.warn(&format!("warning: {warning}")));
    told
}

/// For the commands that need to see inside the nodes, or need many thousands of runs.
pub(super) fn refuse(command: &str, points: &[Point], file: &str) -> Result<(), Error> {
    if points.iter().all(|point| point.simulation.programs().is_none()) {
        return Ok(());
    }
    let message =
        format!("`{command}` does not take real programs; `test` searches them for violations");
    Err(Error::usage(message, format!("synod test {} --seeds 0..1000", quoted(file))))
}
