//! `synod fuzz`: searches for a violation within the fault model, and keeps the smallest case as a test.

mod summary;
mod written;

use std::io::{IsTerminal as _, Write as _, stderr};
use std::path::Path;

use serde_json::{Value as Json, json};
use sim_core::time::Duration;

use self::written::Unmet;
use super::honoured::{self, Topic};
use super::screen;
use crate::arguments::{Format, FuzzArgs};
use crate::base::diagnostic::clean;
use crate::base::edit::Edits;
use crate::base::error::Error;
use crate::base::registry::program;
use crate::base::terminal::Terminal;
use crate::commands::machines::search::Options;
use crate::load::scenario::{self, Scenario};
use crate::runs::results::RESULTS;
use crate::search::necessity::Necessity;
use crate::search::shrink::kept_point;
use crate::search::{Budget, Corpus, Display, Finding, Observer, Report, Request, Search, Watch};

/// The work of a search, in events of Raft: about a minute on two cores.
const SEARCH: u64 = 170_000_000;

/// Looks for a failure, makes it small, and keeps it beside the scenario.
///
/// # Errors
/// When the scenario is wrong, or the file cannot be written.
pub(crate) fn fuzz(args: &FuzzArgs, format: Format, terminal: &mut Terminal) -> Result<u8, Error> {
    let edits = args.scenario.over.edits();
    let names = [args.scenario.scenario.clone()];
    let scenario = open(&names, &edits, terminal)?;

    let budget = match (args.events, args.max_time) {
        (Some(events), _) => Budget { events, ..Budget::ENDLESS },
        (None, None) => {
            match crate::commands::machines::search::written_runs(&scenario.points[0]) {
                Some(runs) => Budget::of_file(Some(runs)),
                None => Budget { work: SEARCH, ..Budget::ENDLESS },
            }
        }
        (None, Some(_)) => Budget::ENDLESS,
    };
    let (name, stopped) = (clean(&scenario.name), super::threads::interruption());
    let watch = Watch::start(&name, display(terminal), args.max_time, &stopped);
    let jobs = super::threads::jobs(args.threads.jobs, terminal);
    let command = same_search(args, &edits, terminal);

    let unmet = written::unmet(&scenario, &edits, jobs, &watch, terminal)?;
    if let Some(unmet) = unmet.as_ref().filter(|it| !it.is_worth_a_search) {
        return tell_unmet(unmet, &command, format, terminal);
    }
    if scenario.points[0].simulation.programs().is_some() {
        let left = Left { budget, time: watch.time_left(), unmet };
        return of_programs(args, &scenario, &edits, left, format, terminal);
    }

    let corpus = Corpus::shared(&scenario, args.out.as_deref());
    let request = Request {
        scenario: &scenario,
        edits: &edits,
        corpus,
        first: args.seed,
        budget,
        test: None,
    };
    let search = Search::new(&request, &watch);

    let pool = crate::base::pool::pool(jobs)?;
    let mut announcer = Announcer { terminal, format, watch: &watch, printed: Ok(()) };
    let report = pool.install(|| search.run(&mut announcer));
    let is_time_up = watch.is_time_up();
    announcer.printed?;

    let unmet = unmet.filter(|it| it.status > report.status());
    if let Some(unmet) = unmet.as_ref().filter(|_| report.finding.is_none()) {
        return tell_unmet(unmet, &command, format, terminal);
    }

    let mut notes = summary::notes(&report, &format!("{} {command}", program()));
    notes.extend(unmet.as_ref().map(|it| format!("As it is written: {}", it.sentence)));
    let code = terminal.exit_code(unmet.map_or(report.status(), |it| it.status).code());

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
        screen::next(&going_on(command, args, report.tally.next), terminal)?;
    }

    match report.finding.and_then(|finding| finding.kept) {
        Some(kept) => kept.file.map(|_| code),
        None => Ok(code),
    }
}

/// Gives the verdict of the scenario as it is written, and returns its exit code.
fn tell_unmet(
    unmet: &Unmet,
    command: &str,
    format: Format,
    terminal: &mut Terminal,
) -> Result<u8, Error> {
    let code = terminal.exit_code(unmet.status.code());
    if format == Format::Json {
        terminal.document(&json!({
            "schema": "synod.fuzz/1", "runs": unmet.runs, "failure": unmet.sentence, "exit_code": code,
        }))?;
    } else {
        unmet.screen.print(terminal)?;
        screen::next(&command.replacen("fuzz", "sweep", 1), terminal)?;
    }
    Ok(code)
}

/// What the test of a scenario as it is written leaves to its search.
struct Left {
    budget: Budget,
    time: Option<Duration>,
    unmet: Option<Unmet>,
}

/// The search of `synod test` for a file of machines, with the budget of this command.
fn of_programs(
    args: &FuzzArgs,
    scenario: &Scenario,
    edits: &Edits,
    Left { budget, time, unmet }: Left,
    format: Format,
    terminal: &mut Terminal,
) -> Result<u8, Error> {
    let options = Options {
        seeds: None,
        extent: Some((args.seed, budget)),
        max_time: time,
        edits,
        is_quick: false,
        is_quiet: terminal.is_quiet(),
        display: display(terminal),
        out: args.out.as_deref().unwrap_or(Path::new(RESULTS)),
        interrupted: &super::threads::interruption(),
    };
    let jobs = super::threads::jobs(args.threads.jobs, terminal);
    let (searched, mut unwritten) =
        super::machines::search(scenario, &options, jobs, format, terminal)?;
    if !searched.has_failed() {
        if let Some(unmet) = unmet.filter(|it| it.status >= searched.status()) {
            return tell_unmet(&unmet, &same_search(args, edits, terminal), format, terminal);
        }
        unwritten.extend(super::machines::tell(&searched, format, terminal).err());
    }
    unwritten.iter().for_each(|error| terminal.warn(&format!("error: {error}")));

    let (suite, next) = (&searched.suite, searched.next);
    if format == Format::Json {
        let failure = suite.failing().next().filter(|_| suite.failures > 0).map(|case| &case.claim);
        terminal.document(&json!({
            "schema": "synod.fuzz/1", "runs": suite.runs, "failure": failure, "exit_code": terminal.exit_code(suite.code),
            "notes": searched.warnings, "next_seed": next, "scenario": suite.json(),
        }))?;
    } else if suite.failures == 0 {
        screen::next(&going_on(same_search(args, edits, terminal), args, next), terminal)?;
    }
    Ok(terminal.exit_code(suite.code))
}

/// Where the progress of a search goes.
pub(super) fn display(terminal: &Terminal) -> Display {
    if terminal.is_quiet() {
        Display::Log(|_| {})
    } else if stderr().is_terminal() {
        Display::Live
    } else {
        Display::Log(|line| _ = writeln!(stderr(), "{line}"))
    }
}

fn same_search(args: &FuzzArgs, edits: &Edits, terminal: &Terminal) -> String {
    let typed = || screen::typed([&args.scenario.scenario].into_iter(), edits);
    let mut command = format!("fuzz {}", terminal.plain_words().map_or_else(typed, str::to_owned));
    if let Some(out) = &args.out {
        command += &format!(" -o {}", super::quoted(&out.to_string_lossy()));
    }
    command
}

/// That command from the case with this number on.
fn going_on(mut command: String, args: &FuzzArgs, next: u64) -> String {
    command += &format!(" --seed {next}");
    command.extend(args.events.map(|events| format!(" --events {events}")));
    command.extend(args.max_time.map(|time| format!(" --max-time {time}")));
    command
}

/// Tells of a finding before it is shrunk.
struct Announcer<'a> {
    terminal: &'a mut Terminal,
    format: Format,
    watch: &'a Watch<'a>,
    /// A closed pipe must not keep a finding from being saved, so it is reported afterwards.
    printed: Result<(), Error>,
}

impl Announcer<'_> {
    fn announce(&mut self, finding: &Finding) -> Result<(), Error> {
        summary::found(finding).print(self.terminal)?;
        if let Some(kept) = &finding.kept
            && let Ok(file) = &kept.file
        {
            let file = super::quoted(&file.to_string_lossy());
            self.terminal
                .exact(&format!("kept     {file}, a test that fails until this is fixed"))?;
        }
        Ok(())
    }
}

impl Observer for Announcer<'_> {
    fn found(&mut self, finding: &Finding) {
        if self.format != Format::Json {
            self.printed = self.announce(finding);
        }
        if !self.watch.is_time_up() {
            self.terminal.note("shrinking it; Ctrl-C keeps the smallest case so far");
        }
    }

    fn is_stopped(&self) -> bool {
        self.printed.is_err()
    }
}

fn open(names: &[String], edits: &Edits, terminal: &Terminal) -> Result<Scenario, Error> {
    let scenario = scenario::open(names, edits, Terminal::colours_errors())?.0.pop();
    let scenario = scenario
        .filter(|it| !it.points.is_empty())
        .ok_or_else(|| Error::Internal("a scenario without points".into()))?;
    if scenario.points[0].simulation.programs().is_some() {
        return super::machines::admit(&scenario.points).map(|()| scenario);
    }
    super::announce(&scenario, terminal);

    // The seeds of recorded answers are their questions.
    let uses_seeds = scenario.points[0].answers.is_some() || written::is_tested(&scenario);
    let honoured = if uses_seeds { honoured::FUZZ.and(Topic::Seeds) } else { honoured::FUZZ };
    honoured.note_others(&scenario, terminal);
    super::repeatable(&scenario.points[0])?;
    Ok(scenario)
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
        "undecided": report.gaps,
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
