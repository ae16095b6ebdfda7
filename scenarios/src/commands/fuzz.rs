//! `synod fuzz`: searches for a violation within the fault model, and keeps the smallest case as a test.

mod progress;
mod summary;

use std::sync::atomic::Ordering;

use serde_json::{Value as Json, json};
use sim_core::outcome::Verdict;

use self::progress::Progress;
use super::honoured::{self, Topic};
use super::screen;
use crate::arguments::{Format, FuzzArgs};
use crate::base::diagnostic::clean;
use crate::base::edit::Edits;
use crate::base::error::Error;
use crate::base::registry::program;
use crate::base::terminal::Terminal;
use crate::debug::search::necessity::Necessity;
use crate::debug::search::{Budget, Corpus, Finding, Report, Request, Search};
use crate::debug::shrink::kept_point;
use crate::findings::evaluate::{verdict_code, worst};
use crate::load::scenario::{self, Scenario};

/// The work of a search, in events of Raft: about a minute on two cores.
const SEARCH: u64 = 170_000_000;

const INTERRUPTED: u8 = 5;

/// Looks for a failure, makes it small, and keeps it beside the scenario.
///
/// # Errors
/// When the scenario is wrong, or the file cannot be written.
pub(crate) fn fuzz(args: &FuzzArgs, format: Format, terminal: &mut Terminal) -> Result<u8, Error> {
    let edits = args.scenario.over.edits();
    let names = [args.scenario.scenario.clone()];
    let scenario = open(&names, &edits, terminal)?;

    let budget = match (args.events, args.max_time) {
        (Some(events), _) => Budget::Events(events),
        (None, None) => Budget::Work(SEARCH),
        (None, Some(_)) => Budget::Work(u64::MAX),
    };
    let corpus = Corpus::shared(&scenario, args.out.as_deref());
    let request = Request {
        scenario: &scenario,
        edits: &edits,
        corpus,
        first: args.seed,
        budget,
        test: None,
    };
    let search = Search::new(&request);

    let pool = crate::base::pool::pool(super::threads::jobs(args.threads.jobs, terminal))?;
    let stopped = super::threads::interruption();
    let mut progress = Progress::new(terminal, format, args.max_time, &stopped);
    let report = pool.install(|| search.run(&mut progress));
    let is_time_up = progress.is_time_up();
    progress.finish()?;

    let words =
        terminal.plain_words().map_or_else(|| screen::typed(names.iter(), &edits), str::to_owned);
    let mut command = format!("fuzz {words}");
    if let Some(out) = &args.out {
        command += &format!(" -o {}", super::quoted(&out.to_string_lossy()));
    }
    let mut notes = summary::notes(&scenario, &report, &format!("{} {command}", program()));
    let code = exit_code(&report, stopped.load(Ordering::Relaxed));

    let mut necessity = Necessity::default();
    if let Some(finding @ Finding { kept: Some(kept), .. }) = &report.finding
        && let Some(small) = kept_point(&kept.shrunk)
    {
        // It takes a run for each fault, and a case that was not shrunk has many faults and long runs.
        if is_time_up && !kept.shrunk.is_finished {
            notes.push(summary::out_of_time(finding));
        } else {
            necessity = search.necessity(finding, &small);
        }
        if format != Format::Json {
            summary::explain(finding, &small, &necessity, terminal)?;
        }
    }

    if format == Format::Json {
        terminal.document(&document(&report, &necessity, &notes, code))?;
    } else {
        summary::of(&report, &notes).print(terminal)?;
        command += &format!(" --seed {}", report.tally.next);
        command.extend(args.events.map(|events| format!(" --events {events}")));
        command.extend(args.max_time.map(|time| format!(" --max-time {time}")));
        screen::next(&command, terminal)?;
    }

    match report.finding.and_then(|finding| finding.kept) {
        Some(kept) => kept.file.map(|_| code),
        None => Ok(code),
    }
}

fn open(names: &[String], edits: &Edits, terminal: &Terminal) -> Result<Scenario, Error> {
    let scenario = scenario::open(names, edits, Terminal::colours_errors())?.0.pop();
    let scenario = scenario
        .filter(|it| !it.points.is_empty())
        .ok_or_else(|| Error::Internal("a scenario without points".into()))?;
    super::machines::refuse("fuzz", &scenario.points, &scenario.reference)?;
    super::announce(&scenario, terminal);

    // The seeds of recorded answers are their questions. An expected property is first tried with the seeds of its test.
    let expects =
        |place| !crate::debug::shrink::expected_at(&scenario.expectations, place).is_empty();
    let uses_seeds =
        scenario.points[0].answers.is_some() || (0..scenario.points.len()).any(expects);
    let honoured = if uses_seeds { honoured::FUZZ.and(Topic::Seeds) } else { honoured::FUZZ };
    honoured.note_others(&scenario, terminal);
    super::note_earlier_rules(&scenario.points, terminal);
    super::repeatable(&scenario.points[0])?;
    Ok(scenario)
}

fn exit_code(report: &Report, is_interrupted: bool) -> u8 {
    let mut codes = Vec::new();
    for saved in report.replayed.failing.iter().filter(|saved| !saved.is_known) {
        codes.push(verdict_code(saved.outcome.verdict));
    }
    match &report.finding {
        Some(finding) => codes.push(verdict_code(finding.run.outcome.verdict)),
        None if is_interrupted => codes.push(INTERRUPTED),
        None => {}
    }
    if report.difference.is_some() {
        codes.push(verdict_code(Verdict::Nondeterministic));
    }
    worst(codes)
}

fn document(report: &Report, necessity: &Necessity, notes: &[String], code: u8) -> Json {
    let tally = &report.tally;
    let mut skipped = Vec::new();
    for saved in &report.replayed.failing {
        let runs = tally.skipped[&saved.reason];
        skipped.push(json!({ "failure": saved.reason, "file": saved.file.to_string_lossy(), "known": saved.is_known, "runs": runs }));
    }
    let mut document = json!({
        "schema": "synod.fuzz/1",
        "runs": tally.runs,
        "events": tally.events,
        "failure": null,
        "exit_code": code,
        "notes": notes,
        "next_seed": tally.next,
        "within_fault_model": tally.within_model,
        "marks": tally.marks,
        "checked": tally.checked,
        "permitted": tally.permitted,
        "skipped": skipped,
        "nondeterminism": report.difference,
    });

    let Some(Finding { run, kept, .. }) = &report.finding else { return document };
    document["way"] = json!(run.case.way);
    document["seed"] = json!(run.case.seed);
    document["witness"] = json!(run.outcome.first_violation().map(|breach| clean(&breach.witness)));
    document["failure"] =
        json!(clean(kept.as_ref().map_or(&run.outcome.reason, |kept| &kept.shrunk.failure.reason)));
    if let Some(kept) = kept {
        document["file"] = json!(kept.file.as_ref().ok().map(|file| file.to_string_lossy()));
        document["settings"] = json!(necessity.settings);
        document["needed_faults"] = json!(necessity.faults);
        document["document"] = json!(kept.text);
    }
    document
}
