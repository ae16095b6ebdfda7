//! `synod test`: runs scenario files as a test suite.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::fs;
use std::io::Write as _;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

use serde_json::json;

use crate::arguments::{Format, TestArgs};
use crate::base::diagnostic::clean;
use crate::base::edit::Edits;
use crate::base::error::Error;
use crate::base::key;
use crate::base::lists::distinct;
use crate::base::overwrite::{self, Output};
use crate::base::pool::pool;
use crate::base::sources::Sources;
use crate::base::status::Status;
use crate::base::stopwatch::Stopwatch;
use crate::base::terminal::Terminal;
use crate::commands::machines::search::{self as machines, Searched};
use crate::findings::evaluate::{Answer, worst};
use crate::formats::input::listed;
use crate::load::point::Point;
use crate::load::scenario::{self, selection};
use crate::load::{case, catalog};
use crate::output::dry_run::Estimate;
use crate::output::progress;
use crate::output::suite::{self, Suite, Tried, Wording, github, junit};
use crate::runs::outdated::{self, Writes};
use crate::runs::plan::Plan;
use crate::runs::plan_file::PlanFile;
use crate::runs::results::{self, ENGINE, Folder, Lock, RESULTS};
use crate::study::Study;
use crate::study::further::FIRST_SEEDS;
use crate::study::run::Runner;
use crate::tell::export::mermaid;

use super::gather::SweepJob;
use super::manifest::{Ending, Manifest};
use super::screen::{self, Screen};
use super::tables::Tables;
use super::{curve, honoured};
use crate::tell::reproduce::TracedRun;

/// Seconds from which on the end of a scenario is told at once.
const SLOW_S: f64 = 2.0;

/// Runs every scenario that the paths name, and judges each.
///
/// # Errors
/// When a scenario is wrong (then nothing is run), the paths and filters leave none, or a file
/// cannot be written.
pub(crate) fn test(args: &TestArgs, format: Format, terminal: &mut Terminal) -> Result<u8, Error> {
    if args.dry_run {
        return estimate(args, format, terminal);
    }
    let edits = args.laid.edits();
    let jobs = super::threads::jobs(args.threads.jobs, terminal);
    let report = |error: &Error, terminal: &Terminal| {
        // A report of an earlier test would otherwise stay, and show a pass.
        let own = if args.junit.is_some() { errors_by_file(args, error) } else { Vec::new() };
        let mut errors: Vec<(String, &Error)> =
            own.iter().map(|(file, error)| (file.clone(), error)).collect();
        if errors.is_empty() {
            errors.push((args.paths.join(" "), error));
        }
        report_error(args, &errors, terminal);
    };
    let (mut planned, sources) =
        plan_all(args, jobs, terminal).inspect_err(|it| report(it, terminal))?;
    if let Some(path) = &args.junit {
        overwrite::check(path, Output::Junit)?;
    }
    let interrupted = super::threads::interruption();
    let searched = search_all(&planned, args, jobs, &interrupted, format, terminal);
    let (searched, mut unwritten) = searched.inspect_err(|error| report(error, terminal))?;

    planned.retain(|(plan, _)| !machines::is_searched(plan) || machines::is_swept(&plan.points[0]));
    let (studies, details): (Vec<Study>, Vec<Details>) =
        planned.into_iter().map(|(plan, details)| (Study::of_scenario(plan), details)).unzip();
    let plans: Vec<&Plan> = studies.iter().map(|study| &study.plan).collect();
    let (mut suites, mut wordings) = (Vec::new(), Vec::new());
    let mut single = None;
    for (study, details) in studies.iter().zip(details) {
        let plan = &study.plan;
        let mut recipe = PlanFile::of(plan, (&details.edits).into(), None);
        let sources = details.sources.as_ref().unwrap_or(&sources);
        let name = results::folder_name(plan);
        if let Some(out) = &args.out {
            [recipe.id, _] = outdated::folder_for(out, &name, &recipe, Writes::Tables);
        }
        let folder =
            args.out.as_ref().map(|out| Folder::create(out, &name, &recipe.id)).transpose()?;
        let hold = |folder| super::threads::hold(folder, &Lock::whole(), &interrupted, terminal);
        let held = folder.as_ref().map(hold).transpose()?;
        let arguments = arguments_for(plan, args);
        let runner = Runner { jobs, terminal, stopped: &interrupted, arguments };
        let (mut suite, wording, screen) = one(study, &runner, &recipe, sources, folder.as_ref())?;
        drop(held);
        single = (plans.len() == 1 && details.no_curve.is_none()).then_some(screen);
        if let Some(reason) = details.no_curve {
            suite.add_undecided("the curve has a peak", reason);
        }
        suites.push(suite);
        wordings.push(wording);
        // The result begins with the answer, which is known when all have ended.
        if let Some(suite) = suites
            .last()
            .filter(|it| plans.len() > 1 && (it.seconds > SLOW_S || terminal.is_verbose()))
        {
            let (ended, all) = (suites.len(), plans.len());
            let (name, word) = (clean(&suite.name), suite.answer().word());
            terminal.note(&format!("  {ended}/{all} {name}: {word}"));
        }
        if interrupted.load(Ordering::Relaxed) {
            break;
        }
    }
    // The worst result is told first, whether it is that of a search or of the sweeps.
    let of_sweeps = suites.iter().filter_map(|suite| Status::of_code(suite.code)).max();
    let mut untold = Vec::from_iter(searched.iter().filter(|it| !it.has_failed()));
    untold.sort_by_key(|it| Reverse(it.status()));
    let (before, after) =
        untold.split_at(untold.partition_point(|it| Some(it.status()) >= of_sweeps));
    for searched in before {
        unwritten.extend(super::machines::tell(searched, format, terminal).err());
    }

    // Searches have no wording, so their suites come last.
    let (swept, all) = (suites.len(), plans.len() + searched.len());
    suites.extend(searched.iter().map(|it| it.suite.clone()));

    let mut code = worst(suites.iter().map(|suite| suite.code));
    if swept < plans.len() {
        let ran = suites.len();
        terminal.warn(&format!("interrupted: {ran} of {all} scenarios were started"));
        code = worst([code, Status::Interrupted.code()]);
    }
    // The code also counts what no single scenario has: a curve without a peak, and scenarios that did not start.
    let of_scenarios = wordings.iter().map(|wording| wording.summary.status);
    let status = Status::of_all(of_scenarios.chain(Status::of_code(code)));
    let code = terminal.exit_code(code);
    let count = |wanted: fn(Answer) -> bool| suites.iter().filter(|s| wanted(s.answer())).count();
    let passed = count(|answer| answer == Answer::Holds);
    let failed = count(|answer| matches!(answer, Answer::Broken(_)));
    let inconclusive = count(|answer| answer == Answer::Open);
    let mut told = Ok(());
    if format == Format::Json {
        let scenario = |(place, suite): (usize, &Suite)| {
            let mut scenario = suite.json();
            match wordings.get(place) {
                Some(wording) => wording.add_to(suite, &mut scenario),
                None => scenario["warnings"] = json!(searched[place - swept].warnings),
            }
            scenario
        };
        told = terminal.document(&json!({
            "schema": "synod.test/1",
            "engine": ENGINE,
            "answer": suite::answer(&suites, &wordings, all),
            "passed": passed,
            "failed": failed,
            "inconclusive": inconclusive,
            "status": status.word(),
            "exit_code": code,
            "scenarios": suites.iter().enumerate().map(scenario).collect::<Vec<_>>(),
        }));
    } else if swept > 0 {
        let is_verbose = terminal.is_verbose() && !terminal.wants_markdown();
        let mut screen =
            screen::suite::screen(&suites[..swept], &wordings, plans.len(), is_verbose, single);
        if plans.len() == 1 && !is_verbose || terminal.wants_markdown() {
            screen.assume(plans.iter().flat_map(|plan| &plan.points));
        }
        told = screen.show(&again(args, &edits, terminal), terminal);
    }
    for searched in after {
        unwritten.extend(super::machines::tell(searched, format, terminal).err());
    }
    // What was found is told by now, whether or not a file takes it.
    let junit = args.junit.as_ref().map(|path| {
        let report = junit::report(&suites, &wordings, !args.xunit)?;
        crate::base::text_file::write(path, Output::Junit, report)?;
        terminal.wrote("junit", path)
    });
    if format != Format::Json && swept > 0 && told.is_ok() {
        args.out
            .iter()
            .try_for_each(|out| terminal.exact(&format!("results  {}", out.display())))?;
        next(&suites[..swept], &wordings, &plans, &edits, terminal)?;
        if terminal.is_verbose() {
            terminal.line(&format!(
                "{passed} passed, {failed} failed, {inconclusive} inconclusive  (exit {code})"
            ))?;
        }
    }
    let github = args.github.then(|| tell_github(&suites, &wordings, &plans, terminal));
    unwritten.extend([Some(told), junit, github].into_iter().flatten().filter_map(Result::err));
    if code == 0 && !unwritten.is_empty() {
        return Err(unwritten.remove(0));
    }
    // The exit code of a failure is part of its verdict.
    unwritten.iter().for_each(|error| terminal.warn(&format!("error: {error}")));
    Ok(code)
}

/// Searches each file of machines, and tells each failure. Also returns the errors of its outputs, which stop nothing.
fn search_all(
    planned: &[(Plan, Details)],
    args: &TestArgs,
    jobs: usize,
    interrupted: &AtomicBool,
    format: Format,
    terminal: &mut Terminal,
) -> Result<(Vec<Searched>, Vec<Error>), Error> {
    let (mut all, mut unwritten) = (Vec::new(), Vec::new());
    for (plan, details) in planned.iter().filter(|(plan, _)| machines::is_searched(plan)) {
        // A plan has taken the points of its scenario.
        let recorded = [plan.scenarios[0].recorded()];
        let scenario = &scenario::reopen(&recorded, &details.edits, false)?.0[0];
        let options = machines::Options {
            seeds: args.seeds.as_ref(),
            extent: None,
            max_time: args.max_time,
            edits: &details.edits,
            is_quick: args.quick,
            is_quiet: terminal.is_quiet(),
            display: super::fuzz::display(terminal),
            out: args.out.as_deref().unwrap_or(Path::new(RESULTS)),
            interrupted,
        };
        let (searched, errors) =
            super::machines::search(scenario, &options, jobs, format, terminal)?;
        unwritten.extend(errors);
        all.push(searched);
    }
    Ok((all, unwritten))
}

/// Says what the runs of all scenarios would cost.
fn estimate(args: &TestArgs, format: Format, terminal: &mut Terminal) -> Result<u8, Error> {
    let jobs = super::threads::jobs(args.threads.jobs, terminal);
    let (plans, _) = load_all(args, terminal)?;

    let mut each = Vec::new();
    for plan in plans {
        let name = clean(&plan.scenarios[0].name);
        let estimate = match curve::open(&plan.points).is_empty() {
            true => Study::new(plan).estimate(jobs)?,
            false => Estimate::nothing("not counted: the loads of a curve follow from a search"),
        };
        each.push((name, estimate));
    }
    Estimate::of_all(each).print(format == Format::Json, terminal).map(|()| 0)
}

/// What a scenario has beside its plan.
struct Details {
    /// Those of the command line, with its profile and the peaks of its curves.
    edits: Edits,
    /// Where its settings were written, if it was read again for its curves.
    sources: Option<Sources>,
    /// Why the search of a curve failed. Its first load is then run, which may show the cause.
    no_curve: Option<String>,
}

/// Reads all scenarios.
fn load_all(args: &TestArgs, terminal: &Terminal) -> Result<(Vec<Plan>, Sources), Error> {
    let ([references, others, kept], edits) =
        (references_and_others(&args.paths, &args.filter)?, args.laid.edits());
    if !others.is_empty() {
        terminal.note(&format!(
            "skipped, since they have no key of a scenario: {}",
            clean(&listed(&others))
        ));
    }
    let on_disk = references.iter().chain(&kept).map(Path::new).filter(|path| path.exists());
    for folder in BTreeSet::from_iter(on_disk.filter_map(Path::parent)) {
        for warning in case::orphans_in(folder, &references) {
            terminal.warn(&format!("warning: {warning}"));
        }
    }
    let (scenarios, sources) =
        scenario::open_suite(&references, &edits, Terminal::colours_errors())?;
    let mut plans = Vec::new();
    for scenario in scenarios {
        scenario.notes.iter().for_each(|note| terminal.note(note));
        honoured::TEST.note_others(&scenario, terminal);
        super::warn_of_memory(&scenario, terminal);
        super::machines::admit(&scenario.points)?;
        let seeds = match &args.seeds {
            None if has_open_seeds(&scenario.points[0]) => Some(FIRST_SEEDS),
            None if args.quick => Some(scenario.seeds.tenth()),
            seeds => seeds.clone(),
        };
        plans.push(Plan::new(vec![scenario], seeds)?);
    }
    Ok((plans, sources))
}

/// Whether a point is a case of a saved review that names no seeds, and so gets those of the review.
fn has_open_seeds(point: &Point) -> bool {
    point.failure_in_review().is_some() && !point.has(key::SEEDS)
}

/// Reads all scenarios, and finds the loads of their curves.
fn plan_all(
    args: &TestArgs,
    jobs: usize,
    terminal: &Terminal,
) -> Result<(Vec<(Plan, Details)>, Sources), Error> {
    let ((plans, sources), edits) = (load_all(args, terminal)?, args.laid.edits());
    let mut planned = Vec::new();
    for mut plan in plans {
        let edits = Edits { profile: plan.scenarios[0].profile.clone(), ..edits.clone() };
        let mut details = Details { edits, sources: None, no_curve: None };
        if curve::is_wanted(&plan.points, terminal) {
            match pool(jobs)?
                .install(|| curve::with_loads(&plan, &mut details.edits, None, terminal))
            {
                Ok((loads, sources)) => (plan, details.sources) = (loads, Some(sources)),
                Err(Error::Usage { message, .. }) => {
                    terminal.warn(&message);
                    details.no_curve = Some(message);
                }
                Err(error) => return Err(error),
            }
        }
        planned.push((plan, details));
    }
    Ok((planned, sources))
}

/// The files that cannot be loaded, each with its own error.
fn errors_by_file(args: &TestArgs, error: &Error) -> Vec<(String, Error)> {
    let references = references(&args.paths, &args.filter).unwrap_or_default();
    // A profile or a selected configuration may be in only one of the files.
    let mut edits = Edits { profile: None, ..args.laid.edits() };
    edits.set.retain(|set| selection::names_in(set).is_none());
    let error_of = |reference: &String| {
        let loaded = scenario::open(std::slice::from_ref(reference), &edits, false);
        Some((reference.clone(), loaded.err().filter(|own| own.code() == error.code())?))
    };
    // Standard input cannot be read twice.
    references.iter().filter(|reference| *reference != "-").filter_map(error_of).collect()
}

/// Writes the JUnit report of a test that ran nothing, with an error for each of these names.
pub(crate) fn report_error(args: &TestArgs, errors: &[(String, &Error)], terminal: &Terminal) {
    let Some(path) = &args.junit else { return };
    if overwrite::check(path, Output::Junit).is_err() {
        let shown = super::quoted(&path.to_string_lossy());
        terminal.warn(&format!("{shown} is no JUnit report of Synod, and is not overwritten"));
        return;
    }
    let suites: Vec<Suite> =
        errors.iter().map(|(name, error)| Suite::of_error(name, error)).collect();
    let written = junit::report(&suites, &[], !args.xunit)
        .and_then(|xml| crate::base::text_file::store(path, xml));
    if let Err(error) = written {
        terminal.warn(&format!("error: {error}"));
    }
}

/// The arguments of this command with one scenario in place of its paths, for the cheaper command of an estimate.
fn arguments_for(plan: &Plan, args: &TestArgs) -> Vec<String> {
    let mut words = progress::arguments();
    let mut first = words.len();
    for path in &args.paths {
        // The short form has added a prefix such as `protocol:` to a typed name.
        let name = path.split_once(':').map_or(path.as_str(), |(_, name)| name);
        let Some(place) = words.iter().rposition(|word| word == path || word == name) else {
            return progress::arguments();
        };
        words.remove(place);
        first = first.min(place);
    }
    words.insert(first, plan.scenarios[0].reference.clone());
    words
}

/// The command that repeats a test.
fn again(args: &TestArgs, edits: &Edits, terminal: &Terminal) -> String {
    let mut words = vec![format!("{} test", crate::base::registry::program())];
    if let Some(plain) = terminal.plain_words() {
        words.push(plain.to_owned());
    } else {
        words.extend(args.paths.iter().map(|path| super::quoted(path)));
        words.push(screen::typed(std::iter::empty(), edits));
    }
    words.extend(args.filter.iter().map(|filter| format!("--filter {}", super::quoted(filter))));
    words.extend(args.seeds.iter().map(|seeds| format!("--seeds {seeds}")));
    words.extend(args.quick.then(|| "--quick".to_owned()));
    words.retain(|word| !word.is_empty());
    words.join(" ")
}

/// The scenarios that these paths name: files, folders with all that is below them, names of the
/// catalogue, and folders of it.
pub(super) fn references(paths: &[String], filters: &[String]) -> Result<Vec<String>, Error> {
    references_and_others(paths, filters).map(|[found, ..]| found)
}

/// The same, the TOML files in those folders that are no scenarios, and their folders of kept cases.
fn references_and_others(paths: &[String], filters: &[String]) -> Result<[Vec<String>; 3], Error> {
    let (mut found, mut others, mut kept) = (Vec::new(), Vec::new(), Vec::new());
    let built_in = catalog::built_in();
    for path in paths {
        let below = format!("{}/", path.trim_end_matches('/'));
        let shelf = || {
            let names = built_in.iter().map(|(name, _)| name);
            names.filter(|name| name.starts_with(&below)).cloned().collect::<Vec<_>>()
        };
        let is_scenario =
            built_in.iter().any(|(name, _)| name.rsplit('/').next() == Some(path.as_str()));
        if has_results(Path::new(path)) {
            let shown = super::quoted(path);
            let message = format!("{shown} has stored results, and no tests");
            return Err(Error::usage(message, format!("synod report {shown}")));
        } else if Path::new(path).is_dir() {
            let mut files = Vec::new();
            gather(Path::new(path), &mut files, &mut kept)?;
            others.extend(files.extract_if(.., |file| !may_be_scenario(Path::new(file))));
            found.append(&mut files);
        } else if is_scenario || Path::new(path).is_file() || shelf().is_empty() {
            found.push(path.clone());
        } else {
            found.extend(shelf());
        }
    }
    found.retain(|path| filters.is_empty() || filters.iter().any(|filter| path.contains(filter)));
    if found.is_empty() {
        let message = match filters {
            [] => "these folders contain no scenario (no .toml file)".to_owned(),
            filters => format!("no scenario has {} in its path", filters.join(" or ")),
        };
        return Err(Error::nothing(message, "synod list scenarios"));
    }
    Ok([distinct(found), others, kept])
}

/// The scenario files of a folder and all below it, in order. What begins with `_` or `.` is for
/// others to extend. Results are left out, and the folders of kept cases are listed apart.
fn gather(folder: &Path, found: &mut Vec<String>, kept: &mut Vec<String>) -> Result<(), Error> {
    for entry in super::gather::entries(folder)? {
        let (path, name) = (entry.path(), entry.file_name().to_string_lossy().into_owned());
        if name.starts_with(['_', '.']) || name == "Cargo.toml" || has_results(&path) {
            continue;
        }
        // A link to a folder is not followed: it may lead back.
        let kind = entry.file_type().map_err(Error::io("read", &path))?;
        // As people write it, and as annotations must name it.
        let plain = path.strip_prefix(".").unwrap_or(&path).to_string_lossy().into_owned();
        if path.extension().is_some_and(|ending| ending == case::KEPT) {
            kept.push(plain);
        } else if kind.is_dir() {
            gather(&path, found, kept)?;
        } else if path.extension().is_some_and(|ending| ending == "toml") && path.is_file() {
            found.push(plain);
        }
    }
    Ok(())
}

/// Whether Synod has written this folder. Its scenarios are copies, and may have come from anybody.
fn has_results(path: &Path) -> bool {
    let is_sweep = path.join(results::MANIFEST).is_file() && results::parts_of(path).is_dir();
    path.is_dir() && (path.ends_with(RESULTS) || is_sweep)
}

/// False for a file of another tool, such as `pyproject.toml`. One with a mistake may be a scenario, and is reported.
fn may_be_scenario(path: &Path) -> bool {
    const KEYS: [&str; 12] = [
        "protocol", "extends", "machine", "client", "job", "question", "scenario", "nodes",
        "fault", "expect", "horizon", "duration",
    ];
    let read = || crate::base::text_file::read(path).ok()?.parse::<toml::Table>().ok();
    let is_key = |key: &String| KEYS.iter().any(|known| strsim::osa_distance(key, known) <= 1);
    read().is_none_or(|root| root.keys().any(is_key))
}

/// Runs one scenario; the results are kept in this folder, or nowhere.
fn one(
    study: &Study,
    runner: &Runner<'_>,
    recipe: &PlanFile,
    sources: &Sources,
    folder: Option<&Folder>,
) -> Result<(Suite, Wording, Screen), Error> {
    let (plan, jobs) = (&study.plan, runner.jobs);
    if let Some(folder) = folder {
        let job = SweepJob { plan, recipe, folder, shard: None, jobs, others: Vec::new() };
        super::gather::begin(&job, runner.terminal)?;
    }
    let mut tables = (plan, folder.map(|folder| Tables::begin(plan, folder)).transpose()?);

    let watch = Stopwatch::start();
    let mut runs = study.run(runner, &mut tables)?;
    if plan.seeds == FIRST_SEEDS && has_open_seeds(&plan.points[0]) {
        study.run_further(runner, &mut runs)?;
    }
    let seconds = watch.seconds();

    let results = study.judge(&runs);
    let (findings, folds) = (&results.findings[0], &runs.aggregates[..]);
    let (wording, evaluated) = (Wording::of(findings), &findings.evaluations);
    let (made, code) = (findings.runs(), findings.status.code());
    if let (Some(folder), (_, Some(tables))) = (folder, tables) {
        tables.finish(folds)?;
        let begun = Ending::begun(recipe, None, folds);
        let ending = Ending { made, judgements: evaluated, code: Some(code), ..begun };
        folder.write_manifest(&json!(Manifest::with(plan, &ending, Some(findings), jobs)))?;
        let command = screen::command(recipe, &plan.seeds, None);
        super::conclude::first_screen(
            findings,
            &wording.summary,
            screen::sweep::Details {
                cause: None,
                held_out: None,
                budget: None,
                extra: &Default::default(),
            },
            folder,
            &command,
        )?;
    }
    let judgements = evaluated.first().map_or(&[][..], Vec::as_slice);
    let evidence = &runs.evidence[..];
    let tried = Tried { plan, sources, folds, evidence, judgements, code, seconds };
    let repro = |point: usize, seed: u64| {
        crate::tell::reproduce::trace_command(
            &plan.scenarios[0],
            &plan.points[point],
            &recipe.edits(),
            seed,
        )
    };
    let screen = screen::sweep::of_test(findings, &wording.summary);
    let mut suite = Suite::of(&tried, &repro);

    // JUnit has only the cases, and no expectation speaks of missing runs or of an event that never occurred.
    if code != 0 && suite.failing().next().is_none() {
        suite.add_undecided("the runs decide the scenario", wording.summary.text.clone());
        suite.code = code;
    }
    Ok((suite, wording, screen))
}

/// Prints the command that shows the worst failure, or else one that looks for more.
fn next(
    suites: &[Suite],
    wordings: &[Wording],
    plans: &[&Plan],
    edits: &Edits,
    terminal: &mut Terminal,
) -> Result<(), Error> {
    let unmet = (0..suites.len()).filter(|at| suites[*at].answer() != Answer::Holds);
    let worst = unmet.min_by_key(|at| suites[*at].answer() == Answer::Open);
    let plan = plans[worst.unwrap_or(0)];
    let name = super::quoted(&plan.scenarios[0].reference);
    // Other scenarios may have the profile, or some of the selected configurations.
    let mut edits = Edits { profile: plan.scenarios[0].profile.clone(), ..edits.clone() };
    for set in edits.set.iter_mut().filter(|set| selection::names_in(set).is_some()) {
        *set = selection::setting(&selection::identities(plan.points.iter()));
    }
    let words = screen::typed(std::iter::empty(), &edits);
    if plans.len() > 1 || terminal.is_verbose() {
        terminal.line("")?;
    }
    let next = |command: String, terminal: &mut Terminal| {
        screen::next(format!("{command} {words}").trim_end(), terminal)
    };
    let Some(worst) = worst else { return next(format!("fuzz {name}"), terminal) };
    if let Some(seeds) = wordings[worst].seeds {
        return next(format!("test {name} --seeds 0..{seeds}"), terminal);
    }
    match suites[worst].failing().find_map(|case| case.repro.as_ref()) {
        Some(repro) => terminal.exact(&format!("next     {repro}")),
        None => next(format!("sweep {name} --seeds {}", plans[worst].seeds), terminal),
    }
}

/// Annotations go to stderr, which the runner reads as well as stdout and which is not for
/// results; the summary is appended to the file that the runner names.
fn tell_github(
    suites: &[Suite],
    wordings: &[Wording],
    plans: &[&Plan],
    terminal: &Terminal,
) -> Result<(), Error> {
    github::worded_annotations(suites, wordings).iter().for_each(|line| terminal.warn(line));
    let Some(path) = std::env::var_os("GITHUB_STEP_SUMMARY").filter(|path| !path.is_empty()) else {
        return Ok(());
    };
    let first = suites.iter().zip(plans).find_map(|(suite, plan)| {
        let case = suite.failing().find(|case| !case.seeds.is_empty())?;
        let point = &plan.points[case.point.0];
        let run = TracedRun::of(point, case.seeds[0]).ok()?;
        mermaid::failure(&run.outcome, &run.excerpt(point).ok()?.trace).ok()
    });
    let path = Path::new(&path);
    let mut file = fs::OpenOptions::new()
        .create(true)
        .append(true)
        .open(path)
        .map_err(Error::io("write", path))?;
    let there = file.metadata().map_err(Error::io("read", path))?.len();
    let room = (github::LARGEST_SUMMARY as u64).saturating_sub(there) as usize;
    let text = github::worded_summary(suites, wordings, first.as_deref(), room);
    file.write_all(text.as_bytes()).map_err(Error::io("write", path))
}
