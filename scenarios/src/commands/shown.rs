//! Writes the steps of a run for `trace` and `replay`. Formats with a line for each step are streamed.

use std::io::Write;
use std::ops::ControlFlow;
use std::path::Path;

use protocols::problem::kv::LINEARIZABILITY;
use serde_json::{Value as Json, json};
use sim_core::id::NodeId;
use sim_core::outcome::Outcome;
use sim_core::time::Time;
use sim_core::trace::{Step, StepKind, Trace};
use sim_core::workload::ClientsAt;

use super::outcome::verdict_mark;
use crate::arguments::{Export, Format, ViewArgs};
use crate::base::diagnostic::{clean, did_you_mean};
use crate::base::error::Error;
use crate::base::terminal::{Terminal, painted};
use crate::base::values::pretty;
use crate::load::label::with_names;
use crate::load::point::Point;
use crate::load::scenario::Scenario;
use crate::runs::run_file::{Chain, RunFile};
use crate::team::names::Names;
use crate::tell::export::history::{Form, history};
use crate::tell::export::past::causal_past;
use crate::tell::export::{TraceSelection, mermaid, ndjson, perfetto, schedule, shiviz, text};
use crate::tell::reproduce::TracedRun;

/// The view with the nodes that `--node` names. Refuses those that the run does not have. Clients on the network are
/// nodes too, with the numbers after those of the cluster.
pub(super) fn with_nodes(view: &ViewArgs, point: &Point) -> Result<ViewArgs, Error> {
    let (named, mut view, names) = (&view.named_nodes, view.clone(), point.names());
    for name in named {
        let client = name.strip_prefix("client").or_else(|| name.strip_prefix('c'));
        let client =
            client.and_then(|number| point.cluster().n.checked_add(number.trim().parse().ok()?));
        let Some(node) = names.node(name).or_else(|| name.parse().ok()).or(client.map(NodeId))
        else {
            let known: Vec<&str> = names.all().iter().map(String::as_str).collect();
            let message =
                format!("there is no node `{}`{}", clean(name), did_you_mean(name, &known));
            let next = format!("--node {}", super::quoted(&names.of_node(NodeId(0))));
            return Err(Error::usage(message, next));
        };
        view.node.push(node);
    }
    let (nodes, workload) = (point.cluster().n, point.simulation.workload());
    let are_nodes =
        point.entry.traits.clients_on_network || workload.clients_at == ClientsAt::Network;
    let all = nodes + if are_nodes { workload.clients } else { 0 };
    match view.node.iter().find(|node| node.0 >= all) {
        Some(node) => {
            let message = format!("there is no node {node}: the scenario has {nodes} nodes");
            Err(Error::usage(message, format!("--node n{}", nodes - 1)))
        }
        None => Ok(view),
    }
}

/// A run that is shown.
pub(super) struct Shown<'a> {
    pub(super) scenario: &'a Scenario,
    pub(super) point: &'a Point,
    pub(super) run: &'a TracedRun,
}

/// Takes a line, and returns whether anybody still reads.
type Lines<'a> = &'a mut dyn FnMut(&str) -> Result<bool, Error>;

/// How a line goes to stdout.
type Print = fn(&mut Terminal, &str) -> Result<(), Error>;

impl Shown<'_> {
    /// The trace file of the run, whose scenario is `text`.
    pub(super) fn file(&self, text: String) -> Result<RunFile, Error> {
        let mut chain = Chain::default();
        self.run.stream(self.point, &mut chain)?;
        Ok(RunFile::of_chain(self.scenario, self.point, text, &self.run.outcome, chain))
    }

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
        let is_streamed = matches!(args.export, None | Some(Export::Text | Export::Ndjson));
        let whole =
            (args.cause.is_some() || !is_streamed).then(|| self.collect(args)).transpose()?;
        let view = whole.as_ref().map(|trace| selection(trace, args)).transpose()?;
        let (out, stamp, steps) = (args.out.as_deref(), self.stamp(), (args, view.as_ref()));
        match (args.export, whole.as_ref().zip(view.as_ref())) {
            (Some(Export::Edn | Export::Elle | Export::History), _)
                if self.point.simulation.programs().is_some() =>
            {
                let message = "a trace of real programs has no history, but the folder of each failure has history.jsonl";
                return Err(Error::usage(message, "--export ndjson, which has each operation too"));
            }
            (Some(export), Some((trace, view))) if !is_streamed => {
                write(&exported(view, export, trace, &stamp, &self.point.names())?, out, terminal)?;
                let mut properties = self.run.outcome.properties.iter();
                if matches!(export, Export::Edn | Export::Elle | Export::History)
                    && !properties.any(|it| it.promised && it.property == LINEARIZABILITY)
                {
                    terminal.note(
                        "these settings do not guarantee linearizability, so `synod check` can reject a run that passed",
                    );
                }
            }
            (Some(Export::Ndjson), _) => {
                write_lines(out, terminal, Terminal::json_line, |line| {
                    line(&json!({ "run": stamp }).to_string())?;
                    let mut objects = ndjson::Lines::default();
                    self.each(steps, &mut |step| line(&objects.line(step))).map(drop)
                })?;
            }
            (Some(_), _) => write_lines(out, terminal, Terminal::exact, |line| {
                line(&format!("# {stamp}"))?;
                self.text(steps, line)
            })?,
            (None, _) if format == Format::Json => {
                write_lines(None, terminal, Terminal::exact, |line| self.document(steps, line))?;
            }
            (None, _) => self.lines(steps, terminal)?,
        }
        Ok(0)
    }

    /// All steps. Messages have a description only if they are sent before the end of what is shown.
    fn collect(&self, args: &ViewArgs) -> Result<Trace, Error> {
        let shows_messages = !matches!(
            args.export,
            Some(Export::Schedule | Export::Edn | Export::Elle | Export::History)
        );
        let last = std::cell::Cell::new(0);
        self.run.collect(self.point, |step| {
            if !is_past(step, args) && args.cause.is_none_or(|event| step.event <= event) {
                last.set(step.event);
            }
            step.ends.is_none_or(|ends| shows_messages && ends.sent <= last.get())
        })
    }

    /// Calls `show` with each step that is shown until it returns `false`. Returns their number, and that of all.
    fn each(
        &self,
        (args, view): Steps<'_>,
        show: &mut dyn FnMut(&Step) -> Result<bool, Error>,
    ) -> Result<[usize; 2], Error> {
        let (mut shown, mut all, mut result) = (0, 0, Ok(true));
        let mut take = |step: &Step| {
            shown += 1;
            result = show(step);
            if matches!(result, Ok(true)) {
                ControlFlow::Continue(())
            } else {
                ControlFlow::Break(())
            }
        };
        if let Some(view) = view {
            all = view.steps.len();
            _ = view.shown().try_for_each(take);
        } else {
            let is_wanted = |step: &Step| wanted(step, args);
            self.run.each_step(self.point, is_wanted, |step| {
                all += 1;
                if is_wanted(&step) { take(&step) } else { ControlFlow::Continue(()) }
            })?;
        }
        result.map(|_| [shown, all])
    }

    /// Of which run it is, and what is wrong with that; whatever leaves says so.
    pub(super) fn stamp(&self) -> Json {
        self.with_run(json!({
            "mutant": self.point.simulation.setup().mutant,
            "unsafe_and_allowed": self.point.allowed,
        }))
    }

    /// Adds to a document which run it is about, and the name of each node. Its steps keep the numbers.
    fn with_run(&self, mut document: Json) -> Json {
        let outcome = &self.run.outcome;
        document["scenario"] = json!(self.scenario.name);
        document["protocol"] = json!(self.point.entry.name);
        document["identity"] = json!(crate::load::identity::identity(self.point));
        document["seed"] = json!(outcome.seed);
        document["seed_text"] = json!(outcome.seed.to_string());
        document["verdict"] = json!(outcome.verdict.word());
        for (node, name) in (0..).map(NodeId).zip(self.point.names().all()) {
            document["names"][node.to_string()] = json!(name);
        }
        document
    }

    /// One JSON document, written a step at a time.
    fn document(&self, steps: Steps<'_>, line: Lines<'_>) -> Result<(), Error> {
        let outcome = &self.run.outcome;
        let frame = pretty(&self.with_run(json!({
            "schema": "synod.trace/1",
            "reason": outcome.reason,
            "trace_hash": format!("{:016x}", outcome.fingerprint),
            "steps": [],
        })));
        let (head, tail) = frame.split_once("\"steps\": [").expect("the frame has this key");
        let mut pending = format!("{head}\"steps\": [");
        let mut separator = "";
        self.each(steps, &mut |step| {
            let next = format!("    {}", pretty(&ndjson::object(step)).replace('\n', "\n    "));
            line(&(std::mem::replace(&mut pending, next) + std::mem::replace(&mut separator, ",")))
        })?;
        line(&format!("{pending}\n  {tail}")).map(drop)
    }

    fn text(&self, steps: Steps<'_>, line: Lines<'_>) -> Result<(), Error> {
        line(text::LEGEND)?;
        let (names, nodes) = (self.point.names(), self.point.cluster().n);
        let has_client = |step: &Step| {
            let ends = step.ends.into_iter().flat_map(|ends| [ends.from, ends.to]);
            step.kind == StepKind::Violation || ends.chain(step.node).any(|node| node.0 >= nodes)
        };
        // An export keeps the numbers, which programs read.
        let [shown, all] =
            self.each(steps, &mut |step| match steps.0.export.is_none() && has_client(step) {
                true => line(&with_names(self.point, &step.to_string())),
                false => line(&names.shown(&step.to_string())),
            })?;
        text::count(shown, all).map_or(Ok(()), |count| line(&count).map(drop))
    }

    fn lines(&self, steps: Steps<'_>, terminal: &mut Terminal) -> Result<(), Error> {
        let outcome = &self.run.outcome;
        terminal.line(&format!(
            "{}  {}  seed {}  {}",
            clean(&self.scenario.name),
            crate::load::identity::identity(self.point),
            outcome.seed,
            verdict(outcome)
        ))?;
        crate::output::caveat::stamps(self.point)
            .iter()
            .try_for_each(|stamp| terminal.line(stamp))?;
        if let Some(legend) = crate::runs::decisions::legend(self.point, outcome.seed) {
            terminal.line(&legend)?;
        }
        self.text(steps, &mut |line| terminal.line(line).map(|()| !terminal.is_closed()))?;
        terminal.line(&format!("ended at {} s: {}", outcome.ended, verdict(outcome)))
    }
}

/// Which steps are shown: those of a selection, or else those of the stream that the arguments ask for.
type Steps<'a> = (&'a ViewArgs, Option<&'a TraceSelection<'a>>);

fn selection<'a>(trace: &'a Trace, args: &ViewArgs) -> Result<TraceSelection<'a>, Error> {
    let steps = &trace.steps;
    let past = args.cause.map(|event| causal_past(steps, event));
    if let (Some(event), Some(past)) = (args.cause, &past)
        && past.is_empty()
    {
        let last = steps.last().map_or(0, |step| step.event);
        let message = format!("the trace has no event {event}; the last one is {last}");
        return Err(Error::usage(message, format!("--cause {last}")));
    }
    Ok(TraceSelection::new(steps, |place, step| {
        wanted(step, args) && past.as_ref().is_none_or(|past| past.contains(&place))
    }))
}

/// What is shown, in the format of another tool, with a line on the run where the format has room
/// for one.
fn exported(
    view: &TraceSelection<'_>,
    export: Export,
    trace: &Trace,
    run: &Json,
    names: &Names,
) -> Result<String, Error> {
    Ok(match export {
        Export::Text | Export::Ndjson => unreachable!("they are streamed"),
        Export::Mermaid => format!("%% {run}\n{}", mermaid::with_names(view, names)?),
        Export::Schedule => format!("# {run}\n{}", schedule::schedule(trace)),
        Export::Edn | Export::Elle | Export::History => {
            let form = match export {
                Export::Edn => Form::Knossos,
                Export::Elle => Form::Elle,
                _ => Form::Json,
            };
            history(view.steps, form).ok_or_else(|| {
                let message = "clients of this protocol read and write no keys";
                Error::usage(message, "--export ndjson, or a protocol that solves kv or register")
            })?
        }
        // Its parser takes every line for an event.
        Export::Shiviz => names.as_words().shown(&shiviz::shiviz(view)),
        Export::Perfetto => perfetto::with_names(view, run, names),
    })
}

fn write(text: &str, out: Option<&Path>, terminal: &mut Terminal) -> Result<(), Error> {
    write_lines(out, terminal, Terminal::exact, |line| {
        text.lines().try_for_each(|text| line(text).map(drop))
    })
}

/// Writes what `make` hands on to a file, or else to stdout.
fn write_lines(
    out: Option<&Path>,
    terminal: &mut Terminal,
    print: Print,
    make: impl FnOnce(Lines<'_>) -> Result<(), Error>,
) -> Result<(), Error> {
    let Some(path) = out else {
        return make(&mut |line| print(terminal, line).map(|()| !terminal.is_closed()));
    };
    crate::base::text_file::write_with(
        path,
        crate::base::overwrite::Output::Export,
        |file: &mut dyn Write| {
            make(&mut |line| {
                writeln!(file, "{line}").map(|()| true).map_err(Error::io("write", path))
            })
        },
    )?;
    if path.is_file() {
        terminal.note(&format!("wrote    {}", path.display()));
    }
    Ok(())
}

fn verdict(outcome: &Outcome) -> String {
    let mark = painted(verdict_mark(outcome.verdict));
    let reason = clean(&outcome.reason);
    let colon = if reason.is_empty() { "" } else { ": " };
    format!("{mark} {}{colon}{reason}", outcome.verdict)
}

fn wanted(step: &Step, args: &ViewArgs) -> bool {
    args.from.is_none_or(|from| step.at >= Time::ZERO + from)
        && !is_past(step, args)
        && (args.node.is_empty() || step.node.is_some_and(|node| args.node.contains(&node)))
        && (args.kind.is_empty() || args.kind.contains(&step.kind))
}

fn is_past(step: &Step, args: &ViewArgs) -> bool {
    args.to.is_some_and(|to| step.at > Time::ZERO + to)
}
