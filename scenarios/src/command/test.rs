//! `synod test`: runs scenario files as a test suite.

use std::fs;
use std::io::Write as _;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

use serde_json::json;

use crate::base::error::Error;
use crate::base::sources::Sources;
use crate::base::stopwatch::Stopwatch;
use crate::base::terminal::Terminal;
use crate::cli::{Format, TestArgs};
use crate::debug::export::mermaid;
use crate::findings::evaluate::{Answer, worst};
use crate::findings::evidence::FailingSeeds;
use crate::findings::sweep::{Findings, forgiven};
use crate::load::catalog;
use crate::load::scenario::{self, Overrides};
use crate::output::progress;
use crate::output::suite::{self, Suite, Tried, Wording, github, junit};
use crate::runs::plan::Plan;
use crate::runs::plan_file::PlanFile;
use crate::runs::results::{self, ENGINE, Folder, Lock};
use crate::runs::sweep;

use super::gather::SweepJob;
use super::manifest::{Ending, Manifest};
use super::screen::{self, Screen};
use super::tables::Tables;
use crate::debug::reproduce::traced;

/// Seconds from which on the end of a scenario is told at once.
const SLOW_S: f64 = 2.0;

/// Runs every scenario that the paths name, and judges each.
///
/// # Errors
/// When a scenario is wrong (then nothing is run), the paths and filters leave none, or a file
/// cannot be written.
pub fn test(args: &TestArgs, format: Format, terminal: &mut Terminal) -> Result<u8, Error> {
    let references = references(&args.paths, &args.filter)?;
    let overrides = Overrides {
        set: args.laid.set.clone(),
        over: Vec::new(),
        profile: args.laid.profile.clone(),
    };
    let (scenarios, sources) =
        scenario::load_suite(&references, &overrides, Terminal::colours_errors())?;
    scenarios.iter().flat_map(|one| &one.notes).for_each(|note| terminal.note(note));
    scenarios.iter().for_each(|one| super::warn_of_memory(one, terminal));
    let plans = scenarios.into_iter().map(|one| {
        let seeds = args.seeds.clone().or_else(|| args.quick.then(|| one.seeds.tenth()));
        Plan::new(vec![one], seeds)
    });
    let plans = plans.collect::<Result<Vec<_>, _>>()?;
    let jobs = super::threads::jobs(args.threads.jobs, terminal);
    let interrupted = super::threads::interruption();
    let (mut suites, mut wordings) = (Vec::new(), Vec::new());
    let mut single = None;
    for plan in &plans {
        let profile = plan.scenarios[0].profile.clone();
        let recipe = PlanFile::of(plan, Overrides { profile, ..overrides.clone() }, None);
        let folder = args.out.as_ref();
        let folder = folder
            .map(|out| Folder::create(out, &results::folder_name(plan), &recipe.id))
            .transpose()?;
        let hold = |folder| super::threads::hold(folder, &Lock::whole(), &interrupted, terminal);
        let held = folder.as_ref().map(hold).transpose()?;
        let job = (plan, arguments_for(plan, args));
        let (suite, wording, screen) =
            one(job, &recipe, &sources, (folder.as_ref(), terminal), jobs, &interrupted)?;
        drop(held);
        suites.push(suite);
        wordings.push(wording);
        single = (plans.len() == 1).then_some(screen);
        // The result begins with the answer, which is known when all have ended.
        if let Some(suite) = suites
            .last()
            .filter(|it| plans.len() > 1 && (it.seconds > SLOW_S || terminal.is_verbose()))
        {
            let (ended, all) = (suites.len(), plans.len());
            let (name, word) = (crate::base::diagnostic::clean(&suite.name), suite.answer().word());
            terminal.note(&format!("  {ended}/{all} {name}: {word}"));
        }
        if interrupted.load(Ordering::Relaxed) {
            break;
        }
    }
    let mut code = worst(suites.iter().map(|suite| suite.code));
    if suites.len() < plans.len() {
        let (ran, all) = (suites.len(), plans.len());
        terminal.warn(&format!("interrupted: {ran} of {all} scenarios were started"));
        code = worst([code, 5]);
    }
    let code = forgiven(code, args.no_fail);
    let count = |wanted: fn(Answer) -> bool| suites.iter().filter(|s| wanted(s.answer())).count();
    let passed = count(|answer| answer == Answer::Holds);
    let failed = count(|answer| matches!(answer, Answer::Broken(_)));
    let inconclusive = count(|answer| answer == Answer::Open);
    if format == Format::Json {
        let scenario = |(suite, Wording { summary, .. }): (&Suite, &Wording)| {
            let mut scenario = suite.json();
            summary.add_to(&mut scenario);
            scenario
        };
        terminal.document(&json!({
            "schema": "synod.test/1",
            "engine": ENGINE,
            "answer": suite::answer(&suites, &wordings, plans.len()),
            "passed": passed,
            "failed": failed,
            "inconclusive": inconclusive,
            "exit_code": code,
            "scenarios": suites.iter().zip(&wordings).map(scenario).collect::<Vec<_>>(),
        }))?;
    } else {
        let is_verbose = terminal.is_verbose() && !terminal.wants_markdown();
        let mut screen = screen::suite::screen(&suites, &wordings, plans.len(), is_verbose, single);
        if plans.len() == 1 && !is_verbose || terminal.wants_markdown() {
            screen.assume(plans.iter().flat_map(|plan| &plan.points));
        }
        screen.show(&again(args, &overrides, terminal), terminal)?;
    }
    // What was found is told by now, whether or not a file takes it.
    let junit = args.junit.as_ref().map(|path| {
        crate::base::text_file::write(path, junit::report(&suites, &wordings, !args.xunit)?)?;
        terminal.wrote("junit", path)
    });
    if format != Format::Json {
        args.out
            .iter()
            .try_for_each(|out| terminal.exact(&format!("results  {}", out.display())))?;
        next((&suites, &wordings), &plans, &overrides, terminal)?;
        if terminal.is_verbose() {
            terminal.line(&format!(
                "{passed} passed, {failed} failed, {inconclusive} inconclusive  (exit {code})"
            ))?;
        }
    }
    junit.transpose()?;
    if args.github {
        tell_github(&suites, &wordings, &plans, terminal)?;
    }
    Ok(code)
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
fn again(args: &TestArgs, overrides: &Overrides, terminal: &Terminal) -> String {
    let mut words = vec![format!("{} test", crate::base::registry::program())];
    if let Some(plain) = terminal.plain_words() {
        words.push(plain.to_owned());
    } else {
        words.extend(args.paths.iter().map(|path| super::quoted(path)));
        words.push(screen::typed(std::iter::empty(), overrides));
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
    let mut found = Vec::new();
    let built_in = catalog::built_in();
    for path in paths {
        let below = format!("{}/", path.trim_end_matches('/'));
        let shelf = || {
            let names = built_in.iter().map(|(name, _)| name);
            names.filter(|name| name.starts_with(&below)).cloned().collect::<Vec<_>>()
        };
        let is_scenario =
            built_in.iter().any(|(name, _)| name.rsplit('/').next() == Some(path.as_str()));
        if Path::new(path).is_dir() {
            gather(Path::new(path), &mut found)?;
        } else if is_scenario || Path::new(path).is_file() || shelf().is_empty() {
            found.push(path.clone());
        } else {
            found.extend(shelf());
        }
    }
    found.retain(|path| filters.is_empty() || filters.iter().any(|filter| path.contains(filter)));
    let mut seen = Vec::new();
    for path in found {
        if !seen.contains(&path) {
            seen.push(path);
        }
    }
    if seen.is_empty() {
        let message = match filters {
            [] => "these folders contain no scenario (no .toml file)".to_owned(),
            filters => format!("no scenario has {} in its path", filters.join(" or ")),
        };
        return Err(Error::Nothing { message, next: "synod list scenarios".into() });
    }
    Ok(seen)
}

/// The scenario files of a folder and all below it, in order. What begins with `_` or `.` is for
/// others to extend, and a `Cargo.toml` is no scenario.
fn gather(folder: &Path, found: &mut Vec<String>) -> Result<(), Error> {
    let read = || fs::read_dir(folder)?.collect::<Result<Vec<_>, _>>();
    let mut entries = read().map_err(Error::io("read", folder))?;
    entries.sort_by_key(fs::DirEntry::file_name);
    for entry in entries {
        let (path, name) = (entry.path(), entry.file_name().to_string_lossy().into_owned());
        if name.starts_with(['_', '.']) || name == "Cargo.toml" {
            continue;
        }
        // A link to a folder is not followed: it may lead back.
        let kind = entry.file_type().map_err(Error::io("read", &path))?;
        if kind.is_dir() {
            gather(&path, found)?;
        } else if path.extension().is_some_and(|ending| ending == "toml") && path.is_file() {
            // As people write it, and as annotations must name it.
            let plain = path.strip_prefix(".").unwrap_or(&path);
            found.push(plain.to_string_lossy().into_owned());
        }
    }
    Ok(())
}

/// Runs one scenario; the results are kept in this folder, or nowhere.
fn one(
    (plan, arguments): (&Plan, Vec<String>),
    recipe: &PlanFile,
    sources: &Sources,
    (folder, terminal): (Option<&Folder>, &Terminal),
    jobs: usize,
    interrupted: &AtomicBool,
) -> Result<(Suite, Wording, Screen), Error> {
    let begin = |folder| {
        let job = SweepJob { plan, recipe, folder, shard: None, jobs, others: Vec::new() };
        super::gather::begin(&job, terminal)
    };
    let mut folds = folder.map_or_else(|| Ok(super::gather::folds(plan, None)), begin)?;
    let mut tables = folder.map(|folder| Tables::begin(plan, folder)).transpose()?;
    let mut evidence = vec![FailingSeeds::default(); plan.points.len()];
    let watch = Stopwatch::start();
    let mut take = |made: sweep::RunResult| {
        if let Some(tables) = &mut tables {
            tables.add(plan, &made)?;
        }
        folds[made.point].add(&made.outcome, plan.points[made.point].simulation.setup());
        evidence[made.point].add(&made.outcome);
        Ok(())
    };
    let made =
        progress::run_in_memory((plan, arguments), (jobs, interrupted), terminal, &mut take)?;
    let seconds = watch.seconds();
    super::gather::learn_horizons(plan, &mut folds);
    let findings = Findings::of(plan, &folds, false);
    let (wording, evaluated, code) = (Wording::of(&findings), &findings.evaluations, findings.code);
    if let (Some(folder), Some(tables)) = (folder, tables) {
        tables.finish(&folds)?;
        let ending = Ending {
            recipe,
            shard: None,
            adaptive: None,
            made,
            folds: &folds,
            judgements: evaluated,
            code: Some(code),
        };
        folder.write_manifest(&json!(Manifest::with(plan, &ending, Some(&findings), jobs)))?;
        let command = screen::command(recipe, &plan.seeds, None);
        super::conclude::first_screen(
            &findings,
            &wording.summary,
            (None, None),
            (None, &crate::output::extra_runs::Checked::default()),
            (folder, &command),
        )?;
    }
    let judgements = evaluated.first().map_or(&[][..], Vec::as_slice);
    let (folds, evidence) = (&folds[..], &evidence[..]);
    let tried = Tried { plan, sources, folds, evidence, judgements, code, seconds };
    let repro = |point: usize, seed: u64| {
        crate::debug::reproduce::trace_command(
            &plan.scenarios[0],
            &plan.points[point],
            &recipe.overrides,
            seed,
        )
    };
    let screen = screen::sweep::of_test(&findings, &wording.summary);
    Ok((Suite::of(&tried, &repro), wording, screen))
}

/// Prints the command that shows the worst failure, or else one that looks for more.
fn next(
    (suites, wordings): (&[Suite], &[Wording]),
    plans: &[Plan],
    overrides: &Overrides,
    terminal: &mut Terminal,
) -> Result<(), Error> {
    let unmet = (0..suites.len()).filter(|at| suites[*at].answer() != Answer::Holds);
    let worst = unmet.min_by_key(|at| suites[*at].answer() == Answer::Open);
    let name = super::quoted(&plans[worst.unwrap_or(0)].scenarios[0].reference);
    if plans.len() > 1 || terminal.is_verbose() {
        terminal.line("")?;
    }
    let Some(worst) = worst else { return screen::next(&format!("fuzz {name}"), terminal) };
    if let Some(seeds) = wordings[worst].seeds {
        let words = screen::typed(std::iter::empty(), overrides);
        return screen::next(
            format!("test {name} --seeds 0..{seeds} {words}").trim_end(),
            terminal,
        );
    }
    match suites[worst].failing().find_map(|case| case.repro.as_ref()) {
        Some(repro) => terminal.exact(&format!("next     {repro}")),
        None => screen::next(&format!("sweep {name}"), terminal),
    }
}

/// Annotations go to stderr, which the runner reads as well as stdout and which is not for
/// results; the summary is appended to the file that the runner names.
fn tell_github(
    suites: &[Suite],
    wordings: &[Wording],
    plans: &[Plan],
    terminal: &Terminal,
) -> Result<(), Error> {
    github::worded_annotations(suites, wordings).iter().for_each(|line| terminal.warn(line));
    let Some(path) = std::env::var_os("GITHUB_STEP_SUMMARY").filter(|path| !path.is_empty()) else {
        return Ok(());
    };
    let first = suites.iter().zip(plans).find_map(|(suite, plan)| {
        let case = suite.failing().find(|case| !case.seeds.is_empty())?;
        let (outcome, trace) = traced(&plan.points[case.point.0], case.seeds[0]).ok()?;
        mermaid::failure(&outcome, &trace).ok()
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
