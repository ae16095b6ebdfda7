//! How today's run differs from a stored one: what was stored, what happens now, and where they part.

use std::ops::ControlFlow;
use std::path::Path;

use sim_core::outcome::Outcome;
use sim_core::trace::Step;

use crate::base::diagnostic::clean;
use crate::base::error::Error;
use crate::base::terminal::{Terminal, painted};
use crate::load::point::Point;
use crate::load::scenario::Scenario;
use crate::runs::divergence::brief;
use crate::runs::plan_file::PlanFile;
use crate::runs::rerun::StoredRow;
use crate::runs::results::ENGINE;
use crate::runs::run_file::{Finding, RunFile};
use crate::tell::reproduce::TracedRun;

use super::shown::Shown;

/// How many changed columns are named.
const NAMED: usize = 3;

/// The first event in which today's run differs from a stored trace.
pub(super) struct Parting {
    pub(super) event: u64,
    /// A trace keeps only the time, kind and node of an event.
    pub(super) expected: String,
    pub(super) got: String,
    /// All that happens in that event today.
    steps: Vec<Step>,
}

impl Parting {
    pub(super) fn at(
        event: u64,
        files: [&RunFile; 2],
        run: &TracedRun,
        point: &Point,
    ) -> Result<Self, Error> {
        let [was, got] = files.map(|file| match file.chain.get(event as usize) {
            Some(link) => brief(link.kind.words(), link.node, link.at),
            None => "nothing: the run had ended".to_owned(),
        });
        let same = "the same event at the same time, with other contents";
        let expected = if was == got { same.to_owned() } else { was };
        let mut steps = Vec::new();
        let take = |step: Step| {
            if step.event > event {
                return ControlFlow::Break(());
            }
            steps.extend((step.event == event).then_some(step));
            ControlFlow::Continue(())
        };
        run.each_step(point, |step| step.event == event, take)?;
        Ok(Self { event, expected, got, steps })
    }

    /// The stored event and today's.
    pub(super) fn events(&self) -> Vec<String> {
        let mut lines =
            vec![format!("  expected  {}", self.expected), format!("  got       {}", self.got)];
        lines.extend(self.steps.iter().map(|step| format!("    {step}")));
        lines
    }

    /// The same, after the number of the event.
    pub(super) fn lines(&self) -> Vec<String> {
        [vec![format!("  they part at event {}:", self.event)], self.events()].concat()
    }
}

/// How today's run differs from a stored row; no lines if it does not.
#[derive(Default)]
pub(super) struct Change {
    pub(super) lines: Vec<String>,
    /// Known only if the sweep kept a trace of the run.
    pub(super) parting: Option<Parting>,
}

/// One run in a line: `stored    unsafe (agreement) after 262 events, in Synod 0.1.0`.
fn line(label: &str, verdict: &str, reason: &str, events: &str, version: &str) -> String {
    let reason = if reason.is_empty() { String::new() } else { format!(" ({reason})") };
    clean(&format!("  {label:8}  {verdict}{reason} after {events} events, in Synod {version}"))
}

fn today(outcome: &Outcome) -> String {
    line("today", outcome.verdict.word(), &outcome.reason, &outcome.events.to_string(), ENGINE)
}

/// What a trace stored, then today's run.
pub(super) fn of_trace(file: &RunFile, outcome: &Outcome) -> [String; 2] {
    let head = &file.head;
    let events = head.events_count.to_string();
    [line("stored", &head.verdict, &head.reason, &events, &head.engine), today(outcome)]
}

/// Compares today's run with its row in the folder of a sweep.
pub(super) fn of_row(folder: &Path, number: u64, shown: &Shown<'_>) -> Result<Change, Error> {
    let outcome = &shown.run.outcome;
    let plan = PlanFile::read(folder)?.plan_in(folder, None)?;
    let row = StoredRow::read(folder, &plan, number, outcome)?;
    if row.changed.is_empty() {
        return Ok(Change::default());
    }
    let [verdict, reason, events] = ["verdict", "reason", "events_count"].map(|it| row.cell(it));
    let stored = line("stored", &verdict, &reason, &events, &row.engines.join(" or "));
    let mut change = Change { lines: vec![stored, today(outcome)], parting: None };
    let is_shown =
        |column: &str| ["verdict", "reason", "events_count", "trace_hash"].contains(&column);
    let cells: Vec<_> = row.changed.iter().filter(|cell| !is_shown(&cell.column)).collect();
    for cell in cells.iter().take(NAMED) {
        change
            .lines
            .push(format!("  changed   {} from {} to {}", cell.column, cell.stored, cell.today));
    }
    if cells.len() > NAMED {
        change.lines.push(format!("            and {} more columns", cells.len() - NAMED));
    }
    if row.changed.iter().all(|cell| cell.column != "trace_hash") {
        change.lines.push("  the events are the same; only their measurement differs".to_owned());
        return Ok(change);
    }
    change.parting = parting(&folder.join("failures").join(number.to_string()), shown)?;
    match &change.parting {
        Some(parting) => change.lines.extend(parting.lines()),
        None => change.lines.push(
            "  the sweep kept no trace of this run, so the event where they part is unknown"
                .to_owned(),
        ),
    }
    Ok(change)
}

/// Where today's run parts from the trace in the folder of a failure, if there is one.
fn parting(failure: &Path, shown: &Shown<'_>) -> Result<Option<Parting>, Error> {
    let Ok(stored) = RunFile::load(&failure.join("trace.trace")) else { return Ok(None) };
    let again = shown.file(stored.head.text.clone())?;
    let Finding::Diverged(event) = stored.compare(&again) else { return Ok(None) };
    Parting::at(event, [&stored, &again], shown.run, shown.point).map(Some)
}

/// Before a command works on today's run of a stored row, says how the two differ.
pub(super) fn warn(
    folder: &Path,
    number: u64,
    scenario: &Scenario,
    point: &Point,
    seed: u64,
    terminal: &Terminal,
) -> Result<(), Error> {
    let run = TracedRun::of(point, seed)?;
    let change = of_row(folder, number, &Shown { scenario, point, run: &run })?;
    if !change.lines.is_empty() {
        terminal.warn(&format!(
            "{} today's run, which follows, differs from the stored one",
            painted("!")
        ));
        change.lines.iter().for_each(|line| terminal.warn(line));
    }
    Ok(())
}
