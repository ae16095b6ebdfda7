//! `synod trace`: shows one run, event by event.

use std::path::Path;

use serde_json::{Value as Json, json};
use sim_core::id::NodeId;
use sim_core::outcome::Outcome;
use sim_core::time::{Duration, Time};
use sim_core::trace::{Step, Trace};

use crate::cli::{Export, Format, RunArgs, ScenarioArgs, TraceArgs, ViewArgs};
use crate::error::Error;
use crate::export::history::{Form, history};
use crate::export::past::causal_past;
use crate::export::record::{self as page, Page};
use crate::export::{TraceSelection, mermaid, ndjson, perfetto, schedule, shiviz, text};
use crate::point::Point;
use crate::reproduce::{traced, uncaught};
use crate::rerun::{self, Recorded};
use crate::results;
use crate::run_file::{RunFile, text_of};
use crate::scenario::Scenario;
use crate::terminal::{Terminal, painted};

use super::outcome::verdict_mark;

/// Makes one run, and writes a line per step or keeps it in a file.
///
/// # Errors
/// When the scenario or the window is wrong, when the run takes its world down, or when stdout or
/// the file takes nothing.
pub fn trace(args: &TraceArgs, format: Format, terminal: &mut Terminal) -> Result<u8, Error> {
    check(&args.view, format)?;
    let (scenario, point, seed, again) = chosen(args, terminal)?;
    if args.record.is_some() && format == Format::Json {
        let message =
            "--record writes Markdown, so it cannot be used with --format json".to_owned();
        let next = "the same command without one of them".into();
        return Err(Error::Usage { message, next });
    }
    if let Some(file) = &args.record {
        return record(&scenario, &point, seed, file.as_deref(), terminal);
    }
    let (outcome, trace) = traced(&point, seed)?;
    check_nodes(&args.view, &point, &trace)?;
    if let Some(path) = &args.save {
        let text = text_of(&scenario, &point, seed)?;
        let file = RunFile::of(&scenario, &point, text, &outcome, &trace);
        return save(&file, path, terminal);
    }
    if format == Format::Human && !(args.all || args.view.is_wanted() || terminal.is_verbose()) {
        let (screen, window) = super::screen::story::screen(&point, &outcome, &trace.steps);
        screen.print(terminal)?;
        return terminal.exact(&format!("next     {again} {window}")).map(|()| 0);
    }
    let shown = Shown { name: &scenario.name, point: &point, outcome: &outcome, trace: &trace };
    shown.show(&args.view, format, terminal)
}

/// The run that is meant, of a scenario or of a stored sweep, and the command that names it.
fn chosen(args: &TraceArgs, terminal: &Terminal) -> Result<(Scenario, Point, u64, String), Error> {
    let RunArgs { scenario: ScenarioArgs { scenario: name, over }, seed } = &args.run;
    let folder = results::meant(Path::new(name));
    if !folder.join(results::MANIFEST).is_file() {
        if args.number.is_some() || name.ends_with("/latest") {
            let message = format!("there is no sweep in {}", super::quoted(name));
            return Err(Error::Usage { message, next: "synod trace SCENARIO --seed N".into() });
        }
        let (scenario, point) = super::one(name, over, terminal)?;
        let seed = super::seed(*seed, &scenario, terminal);
        let again = crate::reproduce::trace_command(&scenario, &point, &over.overrides(), seed);
        return Ok((scenario, point, seed, again));
    }
    if !over.set.is_empty() || over.profile.is_some() {
        let message = "a stored run cannot be given other settings".to_owned();
        return Err(Error::Usage {
            message,
            next: "synod trace SCENARIO --seed N, with them".into(),
        });
    }
    let run = args.number.map_or_else(|| rerun::most_telling(&folder, *seed), Ok)?;
    let Recorded { scenario, point, seed, .. } = rerun::find(&folder, run)?;
    rerun::check(&folder, run)?;
    let label = crate::label::label(&point);
    terminal.note(
        format!(
            "asked    run {run} of {}: seed {seed} {label}",
            crate::diagnostic::clean(&scenario.name)
        )
        .trim_end(),
    );
    let again = format!("{} trace {} --run {run}", crate::registry::program(), super::quoted(name));
    Ok((scenario, point, seed, again))
}

/// Writes the record of a run as a page.
fn record(
    scenario: &Scenario,
    point: &Point,
    seed: u64,
    file: Option<&Path>,
    terminal: &mut Terminal,
) -> Result<u8, Error> {
    let (outcome, sections) = uncaught(seed, || point.simulation.sections(seed))?;
    if sections.is_empty() {
        let (protocol, problem) = (point.entry.name, point.entry.problem);
        let message = format!("{protocol} has no decision record: it solves {problem}");
        let next = "synod list protocols, and choose one that solves decision".into();
        return Err(Error::Usage { message, next });
    }
    let page = Page {
        scenario: &scenario.name,
        title: scenario.title.as_deref(),
        protocol: point.entry.name,
        stamps: &crate::output::caveat::stamps(point),
        outcome: &outcome,
    };
    write(&page::record(&page, &sections), file, terminal)
}

/// Keeps a run in a file, and says how large it is.
fn save(file: &RunFile, path: &Path, terminal: &mut Terminal) -> Result<u8, Error> {
    let bytes = file.save(path)?;
    let (events, shown) = (file.head.events_count, path.display());
    let each = bytes as f64 / events.max(1) as f64;
    terminal.line(&format!(
        "{shown}  {events} events, {bytes} bytes ({each:.1} per event)  {}",
        file.head.verdict
    ))?;
    terminal.hint(&format!("synod replay {}", super::quoted(&path.to_string_lossy())));
    Ok(0)
}

/// Refuses what cannot be shown, before anything runs.
pub(super) fn check(view: &ViewArgs, format: Format) -> Result<(), Error> {
    if view.export.is_some() && format == Format::Json {
        let message = "--export cannot be used with --format json".to_owned();
        return Err(Error::Usage { message, next: "--export ndjson".into() });
    }
    if let (Some(from), Some(to)) = (view.from, view.to)
        && from > to
    {
        let message = format!("--from {from} is after --to {to}");
        return Err(Error::Usage { message, next: format!("--from {to} --to {from}") });
    }
    Ok(())
}

/// Refuses nodes that the run does not have. Clients on the network are nodes too, with the numbers
/// after those of the cluster.
pub(super) fn check_nodes(view: &ViewArgs, point: &Point, trace: &Trace) -> Result<(), Error> {
    let nodes = point.simulation.setup().nodes;
    let is_there =
        |node: NodeId| node.0 < nodes || trace.steps.iter().any(|step| step.node == Some(node));
    match view.node.iter().find(|node| !is_there(**node)) {
        Some(node) => {
            let message = format!("there is no node {node}: the scenario has {nodes} nodes");
            Err(Error::Usage { message, next: format!("--node n{}", nodes - 1) })
        }
        None => Ok(()),
    }
}

/// A run that is shown.
pub(super) struct Shown<'a> {
    /// The name of its scenario.
    pub(super) name: &'a str,
    /// Its point.
    pub(super) point: &'a Point,
    /// What it showed.
    pub(super) outcome: &'a Outcome,
    /// Everything that happened in it.
    pub(super) trace: &'a Trace,
}

impl Shown<'_> {
    /// Writes a line per step, or what the arguments ask for.
    ///
    /// # Errors
    /// When the event asked for is none of the run, or when stdout or the file takes nothing.
    pub(super) fn show(
        &self,
        args: &ViewArgs,
        format: Format,
        terminal: &mut Terminal,
    ) -> Result<u8, Error> {
        let steps = &self.trace.steps;
        let past = args.cause.map(|event| causal_past(steps, event));
        if let (Some(event), Some(past)) = (args.cause, &past)
            && past.is_empty()
        {
            let last = steps.last().map_or(0, |step| step.event);
            let message = format!("the trace has no event {event}; the last one is {last}");
            return Err(Error::Usage { message, next: format!("--cause {last}") });
        }
        let view = TraceSelection::new(steps, |place, step| {
            wanted(step, args) && past.as_ref().is_none_or(|past| past.contains(&place))
        });
        match (args.export, format) {
            (Some(export), _) => {
                let text = exported(&view, export, self.trace, &self.stamp())?;
                write(&text, args.out.as_deref(), terminal)
            }
            (None, Format::Json) => {
                terminal.document(&self.document(&view))?;
                Ok(0)
            }
            (None, _) => self.lines(&view, terminal),
        }
    }

    /// Of which run it is, and what is wrong with that; whatever leaves says so.
    pub(super) fn stamp(&self) -> Json {
        json!({
            "scenario": self.name,
            "protocol": self.point.entry.name,
            "seed": self.outcome.seed,
            "seed_text": self.outcome.seed.to_string(),
            "verdict": self.outcome.verdict.word(),
            "mutant": self.point.simulation.setup().mutant,
            "unsafe_and_allowed": self.point.allowed,
        })
    }

    fn document(&self, view: &TraceSelection<'_>) -> Json {
        let steps: Vec<_> = view.shown().map(ndjson::object).collect();
        json!({
            "schema": "synod.trace/1",
            "scenario": self.name,
            "protocol": self.point.entry.name,
            "seed": self.outcome.seed,
            "seed_text": self.outcome.seed.to_string(),
            "verdict": self.outcome.verdict.word(),
            "reason": self.outcome.reason,
            "trace_hash": format!("{:016x}", self.outcome.fingerprint),
            "steps": steps,
        })
    }

    fn lines(&self, view: &TraceSelection<'_>, terminal: &mut Terminal) -> Result<u8, Error> {
        let outcome = self.outcome;
        terminal.line(&format!(
            "{}  {}  seed {}  {}",
            crate::diagnostic::clean(self.name),
            self.point.entry.name,
            outcome.seed,
            verdict(outcome)
        ))?;
        crate::output::caveat::stamps(self.point)
            .iter()
            .try_for_each(|stamp| terminal.line(stamp))?;
        for line in text::lines(view) {
            terminal.line(&line)?;
            if terminal.is_closed() {
                return Ok(0);
            }
        }
        terminal.line(&format!("ended at {} s: {}", outcome.ended, verdict(outcome)))?;
        Ok(0)
    }
}

/// What is shown, in the format of another tool, with a line on the run where the format has room
/// for one.
fn exported(
    view: &TraceSelection<'_>,
    export: Export,
    trace: &Trace,
    run: &Json,
) -> Result<String, Error> {
    Ok(match export {
        Export::Text => {
            let lines: String = text::lines(view).map(|line| line + "\n").collect();
            format!("# {run}\n{lines}")
        }
        Export::Ndjson => format!("{}\n{}", json!({ "run": run }), ndjson::ndjson(view)),
        Export::Mermaid => format!("%% {run}\n{}", mermaid::mermaid(view)?),
        Export::Schedule => format!("# {run}\n{}", schedule::schedule(trace)),
        Export::Edn | Export::Elle | Export::History => {
            let form = match export {
                Export::Edn => Form::Knossos,
                Export::Elle => Form::Elle,
                _ => Form::Json,
            };
            history(view.steps, form).ok_or_else(|| Error::Usage {
                message: "clients of this protocol read and write no keys".into(),
                next: "--export ndjson, or a protocol that solves kv or register".into(),
            })?
        }
        // Its parser takes every line for an event.
        Export::Shiviz => shiviz::shiviz(view),
        Export::Perfetto => perfetto::text(view, run),
    })
}

fn write(text: &str, out: Option<&Path>, terminal: &mut Terminal) -> Result<u8, Error> {
    match out {
        Some(path) => {
            crate::text_file::write(path, text)?;
            if path.is_file() {
                terminal.note(&format!("wrote    {}", path.display()));
            }
        }
        None => text.lines().try_for_each(|line| terminal.exact(line))?,
    }
    Ok(0)
}

fn verdict(outcome: &Outcome) -> String {
    let mark = painted(verdict_mark(outcome.verdict));
    let reason = crate::diagnostic::clean(&outcome.reason);
    let colon = if reason.is_empty() { "" } else { ": " };
    format!("{mark} {}{colon}{reason}", outcome.verdict)
}

fn wanted(step: &Step, args: &ViewArgs) -> bool {
    let time = |span: Duration| Time::ZERO + span;
    args.from.is_none_or(|from| step.at >= time(from))
        && args.to.is_none_or(|to| step.at <= time(to))
        && (args.node.is_empty() || step.node.is_some_and(|node| args.node.contains(&node)))
        && (args.kind.is_empty() || args.kind.contains(&step.kind))
}
