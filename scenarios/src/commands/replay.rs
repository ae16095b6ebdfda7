//! `synod replay`: repeats a run from its trace or from the row of a sweep.

use std::path::Path;

use serde_json::{Value as Json, json};
use sim_core::outcome::{Outcome, Verdict};
use sim_core::trace::Trace;

use crate::arguments::{Format, ReplayArgs, StoredArgs};
use crate::base::diagnostic::clean;
use crate::base::error::Error;
use crate::base::terminal::{Terminal, painted};
use crate::findings::evaluate::{self, worst};
use crate::load::point::Point;
use crate::load::scenario::{Scenario, selection};
use crate::runs::divergence::{first, first_step, sentence, steps_of};
use crate::runs::rerun::{self, Recorded};
use crate::runs::results::{self, ENGINE};
use crate::runs::run_file::{Finding, RunFile};
use crate::tell::reproduce::TracedRun;

use super::changed::{self, Parting};
use super::made_on;
use super::outcome::{broken, concluded};
use super::run::{alone, heading};
use super::shown::{Shown, with_nodes};
use super::trace::check;
use crate::load::permit::has_commands;

/// The exit code of a run that did not go as before.
const NONDETERMINISTIC: u8 = 30;

/// The exit code by which `git bisect run` passes a revision over.
const CANNOT_TELL: u8 = 125;

/// Makes a run again and says whether it went as before; if it did, the exit code is by what the
/// scenario expects of verdicts.
///
/// # Errors
/// When the trace or the folder cannot be read or does not apply to this build, or when stdout
/// takes nothing.
pub(crate) fn replay(
    args: &ReplayArgs,
    format: Format,
    terminal: &mut Terminal,
) -> Result<u8, Error> {
    args.stored.moved.apply()?;
    let result = match &args.diff {
        Some(other) => diff(args, other, format, terminal),
        None => again(args, format, terminal),
    };
    match result {
        // A revision that cannot do it is no revision that does it wrong.
        Err(error) if args.bisect && [2, 3, 70, 74].contains(&error.code()) => {
            Err(Error::Skip(Box::new(error)))
        }
        result => result,
    }
}

/// A run that was made again.
struct Rerun {
    scenario: Scenario,
    point: Point,
    run: TracedRun,
    /// Its point, as people write it.
    label: String,
    /// The verdict that it had, with its reason where that is known.
    was: (String, Option<String>),
    /// Whether this version stored it. Only then is a difference a sign of nondeterminism.
    is_ours: bool,
    told: ReplayReport,
}

/// How it went.
struct ReplayReport {
    /// Whether it went as before.
    alike: bool,
    /// How it went, in a word or two.
    word: &'static str,
    /// What differs, for people.
    lines: Vec<String>,
    /// What differs, for programs.
    details: Json,
}

fn again(args: &ReplayArgs, format: Format, terminal: &mut Terminal) -> Result<u8, Error> {
    check(&args.view, format)?;
    let source = results::meant(&args.from_where);
    let rerun = match args.run {
        Some(run) => of_row(&source, run, &args.stored)?,
        None if !source.is_dir() => of_capsule(&source, &args.stored, terminal)?,
        None if args.selection.only.is_empty() => return Err(rerun::which("replay", &source)),
        None => of_row(
            &source,
            rerun::most_telling(&source, None, &args.selection.only)?,
            &args.stored,
        )?,
    };
    selection::check_names(&args.selection.only, std::iter::once(&rerun.point))?;
    let view = with_nodes(&args.view, &rerun.point)?;
    let code = if args.bisect { rerun.bisected() } else { rerun.code() };
    let shown = Shown { scenario: &rerun.scenario, point: &rerun.point, run: &rerun.run };
    // Where something else is written to stdout, what was found goes beside it.
    let beside = args.view.export.is_some() || format == Format::Json && view.is_wanted();
    if beside {
        rerun.told.lines.iter().for_each(|line| terminal.note(line));
    } else if format == Format::Json {
        terminal.document(&rerun.document(terminal.exit_code(code)))?;
    } else {
        crate::output::caveat::stamps(&rerun.point)
            .iter()
            .try_for_each(|stamp| terminal.line(stamp))?;
        rerun.lines().iter().try_for_each(|line| terminal.line(line))?;
    }
    if view.is_wanted() {
        shown.show(&view, format, terminal)?;
    }
    Ok(code)
}

fn of_row(folder: &Path, number: u64, stored: &StoredArgs) -> Result<Rerun, Error> {
    let Recorded { scenario, point, seed, verdict, trace_hash, is_ours, .. } =
        rerun::find(folder, number)?;
    super::machines::admit_stored(std::slice::from_ref(&point), stored)?;
    let run = TracedRun::of(&point, seed)?;
    let outcome = &run.outcome;
    let got = format!("{:016x}", outcome.fingerprint);
    let hash = u64::from_str_radix(&trace_hash, 16).ok();
    let changed_files = made_on::changed_for(&point, folder);
    let mut told = if verdict == outcome.verdict.word() && trace_hash == got {
        alike(outcome)
    } else if hash.is_some_and(|hash| outcome.has_events_of(hash)) {
        judged_anew(&verdict, outcome, &point)
    } else {
        let details = json!({ "expected": trace_hash, "got": got });
        ReplayReport { alike: false, word: "diverged", lines: vec![headline(is_ours)], details }
    };
    let shown = Shown { scenario: &scenario, point: &point, run: &run };
    let change = changed::of_row(folder, number, &shown)?;
    told.lines.extend(change.lines);
    // Another run from other files is no sign of nondeterminism.
    let is_ours = is_ours && changed_files.is_none();
    told.lines.extend(changed_files);
    if let Some(parting) = change.parting {
        told.details["event"] = json!(parting.event);
    }
    let label = crate::load::label::label(&point);
    Ok(Rerun { scenario, point, run, label, was: (verdict, None), is_ours, told })
}

/// The first line about a run whose events differ from the stored ones.
fn headline(is_ours: bool) -> String {
    match is_ours {
        true => format!("{} diverged from the stored run", painted("✗")),
        false => format!("{} this version runs the seed differently", painted("!")),
    }
}

fn of_capsule(path: &Path, stored: &StoredArgs, terminal: &Terminal) -> Result<Rerun, Error> {
    let file = RunFile::load(path)?;
    let (scenario, point, unknown) = file.known_scenario(path)?;
    for key in unknown {
        let (path, engine) = (path.display(), clean(&file.head.engine));
        terminal
            .warn(&format!("{path}: ignored the key `{key}` of {engine}, unknown in this build"));
    }
    point.derived.notes.iter().for_each(|note| terminal.note(note));
    super::machines::admit_stored(std::slice::from_ref(&point), stored)?;
    let run = TracedRun::of(&point, file.head.seed)?;
    let again =
        Shown { scenario: &scenario, point: &point, run: &run }.file(file.head.text.clone())?;
    let outcome = &run.outcome;
    let went =
        if file.has_digests() { "are identical" } else { "have the same time, kind and node" };
    // The same events, and the same end of them: only the judgement is another.
    let hash = u64::from_str_radix(&file.head.trace_hash, 16).ok();
    let has_its_events = hash.is_some_and(|hash| outcome.has_events_of(hash))
        && file.head.events_count == outcome.events;
    let finding = file.compare(&again);
    let is_of_judgement = match finding {
        Finding::Diverged(event) => event >= outcome.events,
        Finding::Retold { part, .. } => part != "faults" && part != "end",
        Finding::Identical => false,
    };
    let (was, is_ours) = (&file.head.verdict, file.head.engine == ENGINE);
    let mut told = match finding {
        _ if has_its_events && is_of_judgement && *was == outcome.verdict.word() => alike(outcome),
        _ if has_its_events && is_of_judgement => judged_anew(was, outcome, &point),
        Finding::Identical => alike(outcome),
        Finding::Diverged(event) => {
            diverged(&Parting::at(event, [&file, &again], &run, &point)?, is_ours)
        }
        Finding::Retold { part, expected, got } => ReplayReport {
            alike: false,
            word: if part == "verdict" { "verdict changed" } else { "retold" },
            lines: vec![
                format!("{part} changed, though all {} events {went}", outcome.events),
                format!("  expected  {}", clean(&expected)),
                format!("  got       {}", clean(&got)),
            ],
            details: json!({ "part": part, "expected": expected, "got": got }),
        },
    };
    if !told.alike && !is_ours {
        told.lines.splice(1..1, changed::of_trace(&file, outcome));
    }
    let label = clean(&file.head.point);
    let was = (file.head.verdict, Some(file.head.reason));
    Ok(Rerun { scenario, point, run, label, was, is_ours, told })
}

fn alike(outcome: &Outcome) -> ReplayReport {
    let line = format!("{} identical: {} events", painted("✓"), outcome.events);
    ReplayReport { alike: true, word: "identical", lines: vec![line], details: Json::Null }
}

/// The same events, which this build judges otherwise than the one that made the run.
fn judged_anew(was: &str, outcome: &Outcome, point: &Point) -> ReplayReport {
    let (was, is) = (clean(was), outcome.verdict);
    // A program may print or store something else within the same events.
    if has_commands(point) {
        let line = format!("{} the verdict has changed: was {was}, is {is}", painted("✗"));
        let details = json!({ "part": "verdict", "expected": was, "got": is.word() });
        return ReplayReport { alike: false, word: "verdict changed", lines: vec![line], details };
    }
    let line = format!(
        "{} identical: {} events; was {was}, is {is} by today's rules",
        painted("✓"),
        outcome.events
    );
    let details = json!({ "part": "judgement", "expected": was, "got": is.word() });
    ReplayReport { alike: true, word: "checked anew", lines: vec![line], details }
}

fn diverged(parting: &Parting, is_ours: bool) -> ReplayReport {
    let Parting { event, expected, got, .. } = parting;
    let lines = match is_ours {
        true => [vec![format!("{} diverged at event {event}", painted("✗"))], parting.events()],
        false => [vec![headline(is_ours)], parting.lines()],
    };
    let details = json!({ "event": event, "expected": expected, "got": got });
    ReplayReport { alike: false, word: "diverged", lines: lines.concat(), details }
}

impl Rerun {
    /// Whether the version that stored the run now makes another one.
    const fn is_nondeterministic(&self) -> bool {
        self.is_ours && !self.told.alike
    }

    /// As `synod run` exits for today's run; nondeterminism is worse than most.
    fn code(&self) -> u8 {
        if self.told.word == "checked anew" {
            return 0;
        }
        let (_, evaluated) = alone(&self.scenario, &self.point, &self.run.outcome);
        if self.is_nondeterministic() { worst([evaluated, NONDETERMINISTIC]) } else { evaluated }
    }

    /// Whether this build shows what the trace shows: that a revision goes another way on its way
    /// there is no fault of it.
    fn bisected(&self) -> u8 {
        let (verdict, reason) = (self.run.outcome.verdict, &self.run.outcome.reason);
        let same = verdict.word() == self.was.0
            && self.was.1.as_ref().is_none_or(|expected| expected == reason);
        let passed = self.was.0 == Verdict::Pass.word();
        match verdict {
            Verdict::Pass => 0,
            _ if !same && !passed => CANNOT_TELL,
            verdict => evaluate::verdict_code(verdict),
        }
    }

    fn lines(&self) -> Vec<String> {
        let seed = self.run.outcome.seed;
        let mut lines = vec![heading(&self.scenario.name, &self.point, seed, &self.label)];
        lines.extend(self.told.lines.iter().cloned());
        lines.extend(concluded(&self.point, &self.run.outcome));
        lines.extend(broken(&self.run.outcome, &self.point));
        lines
    }

    fn document(&self, code: u8) -> Json {
        let breaches = self
            .run
            .outcome
            .breaches
            .iter()
            .map(|breach| json!({ "property": breach.property, "witness": breach.witness }));
        json!({
            "schema": "synod.replay/1",
            "scenario": self.scenario.name,
            "protocol": self.point.entry.name,
            "identity": crate::load::identity::identity(&self.point),
            "seed": self.run.outcome.seed,
            "seed_text": self.run.outcome.seed.to_string(),
            "replay": self.told.word,
            "difference": self.told.details,
            "expected_verdict": self.was.0,
            "verdict": self.run.outcome.verdict.word(),
            "reason": self.run.outcome.reason,
            "assumptions": crate::runs::table::assumptions(self.run.outcome.assumptions_held),
            "violations": breaches.collect::<Vec<_>>(),
            "events_count": self.run.outcome.events,
            "trace_hash": format!("{:016x}", self.run.outcome.fingerprint),
            "exit_code": code,
        })
    }
}

/// The steps that are shown before two runs part.
const CONTEXT: usize = 3;

/// Shows where two runs part.
fn diff(
    args: &ReplayArgs,
    other: &Path,
    format: Format,
    terminal: &mut Terminal,
) -> Result<u8, Error> {
    let (one, other) = (
        of_capsule(&args.from_where, &args.stored, terminal)?,
        of_capsule(other, &args.stored, terminal)?,
    );
    for (name, rerun) in [("a", &one), ("b", &other)] {
        if !rerun.told.alike {
            terminal.warn(&format!("{name} does not replay:\n{}", rerun.told.lines.join("\n")));
        }
    }
    let code =
        if one.is_nondeterministic() || other.is_nondeterministic() { NONDETERMINISTIC } else { 0 };
    let whole = |rerun: &Rerun| rerun.run.collect(&rerun.point, |_| true);
    let traces = [whole(&one)?, whole(&other)?];
    let parting = first(&traces[0], &traces[1]);
    if format == Format::Json {
        let place = parting.map(|event| first_step(&traces[0], &traces[1], event));
        let told = |trace: &Trace| {
            let (event, place) = (parting?, place?);
            Some(sentence(trace, event, place))
        };
        terminal.document(&json!({
            "schema": "synod.diff/1",
            "event": parting,
            "a": told(&traces[0]),
            "b": told(&traces[1]),
            "exit_code": code,
        }))?;
        return Ok(code);
    }
    match parting {
        None => terminal.line(&format!("equal: all {} events", one.run.outcome.events))?,
        Some(event) => {
            parted(&traces[0], &traces[1], event)
                .iter()
                .try_for_each(|line| terminal.line(line))?;
        }
    }
    Ok(code)
}

/// What came before two runs part, and what came then in each.
fn parted(one: &Trace, other: &Trace, event: u64) -> Vec<String> {
    let at = [one, other].map(|trace| trace.links.get(event as usize).map(|link| link.at));
    let when = at.into_iter().flatten().min().map_or_else(String::new, |at| format!("{at} s"));
    let equal = match event {
        0 => "the runs differ from the start".to_owned(),
        1 => format!("equal at the start, then at {when}:"),
        event => format!("equal for {} events, then at {when}:", event - 1),
    };
    let mut lines = vec![equal];
    let place = first_step(one, other, event);
    let before = one.steps.partition_point(|step| step.event < event) + place;
    let context = &one.steps[before.saturating_sub(CONTEXT)..before];
    lines.extend(context.iter().map(|step| format!("     {step}")));
    for (name, trace) in [("a", one), ("b", other)] {
        let steps = steps_of(trace, event).get(place..).unwrap_or_default();
        match (steps, place) {
            ([], 0) => lines.push(format!("  {name}: {}", sentence(trace, event, place))),
            ([], _) => lines.push(format!("  {name}: no further step in this event")),
            _ => lines.extend(steps.iter().map(|step| format!("  {name}: {step}"))),
        }
    }
    lines
}
