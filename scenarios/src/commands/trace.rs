//! `synod trace`: shows one run, event by event.

#[cfg(feature = "charts")]
mod page;

use std::path::{Path, PathBuf};

use crate::output::screen::Screen;
use crate::tell::account::Account;
use sim_core::outcome::{Outcome, Verdict};

use crate::arguments::{Format, ScenarioArgs, TraceArgs, ViewArgs};
use crate::base::diagnostic::clean;
use crate::base::error::Error;
use crate::base::key;
use crate::base::overwrite::{self, Output};
use crate::base::registry::program;
use crate::base::terminal::Terminal;
use crate::base::text_file;
use crate::commands::machines::{folder, search as machines};
use crate::load::permit::flag_for;
use crate::load::point::Point;
use crate::load::scenario::Scenario;
use crate::runs::rerun::{self, Recorded};
use crate::runs::results;
use crate::runs::run_file::{RunFile, text_of};
use crate::search::shrink::{expected_at, judged};
use crate::tell::export::record::{self, Page};
use crate::tell::failure;
use crate::tell::reproduce::{TracedRun, uncaught};

use super::honoured;
use super::shown::{Shown, with_nodes};

/// Makes one run, and writes a line per step or keeps it in a file.
///
/// # Errors
/// When the scenario or the window is wrong, when the run takes its world down, or when stdout or
/// the file takes nothing.
pub(crate) fn trace(
    args: &TraceArgs,
    format: Format,
    terminal: &mut Terminal,
) -> Result<u8, Error> {
    args.stored.moved.apply()?;
    check(&args.view, format)?;
    let Chosen { scenario, point, place, seed, again } = chosen(args, terminal)?;
    if args.record.is_some() && format == Format::Json {
        let message = "--record writes Markdown, so it cannot be used with --format json";
        let next = "the same command without one of them";
        return Err(Error::usage(message, next));
    }
    if let Some(file) = &args.record {
        return record(&scenario, &point, seed, file.as_deref(), terminal);
    }
    #[cfg(feature = "charts")]
    if args.open || args.page.is_some() {
        let chosen = Chosen { scenario, point, place, seed, again };
        return page::write(&chosen, args, format, terminal);
    }
    let view = with_nodes(&args.view, &point)?;
    let wants_chart = cfg_select! {
        feature = "charts" => args.chart.is_some(),
        _ => false,
    };
    let is_whole = |outcome: Option<&Outcome>| {
        // With -v, the story of a safety violation gets its changed fields, and any other run all its steps.
        let has_changes = outcome.is_some_and(|it| it.verdict == Verdict::Unsafe);
        args.all || view.is_wanted() || terminal.is_verbose() && !has_changes
    };
    let wants_story = format == Format::Human && !is_whole(None);
    if wants_story && point.simulation.programs().is_some() && args.save.is_none() && !wants_chart {
        let (outcome, trace) = uncaught(seed, || point.simulation.trace(seed))?;
        let (nodes, style) = (point.simulation.setup().nodes, machines::style(&point, "--all"));
        let [headline, events] = failure::of_run(&outcome, &trace.steps, nodes, &style);
        terminal.exact(&headline)?;
        if outcome.first_violation().is_some() {
            let mut screen = Screen::default();
            for sentence in &Account::of(&point, &outcome, &trace.steps).sentences {
                screen.say(" ", sentence);
            }
            screen.print(terminal)?;
        }
        return terminal.exact(&format!("\n{events}")).map(|()| 0);
    }
    let run = TracedRun::of(&point, seed)?;
    let wants_story = format == Format::Human && !is_whole(Some(&run.outcome));
    #[cfg(feature = "charts")]
    if let Some(file) = &args.chart {
        match args.requests {
            true => page::requests(&point, &run, file)?,
            false => chart(&point, &run, &args.view, file)?,
        }
        if format == Format::Json {
            let document = serde_json::json!({ "seed": seed, "chart": file.to_string_lossy() });
            return terminal.document(&document).map(|()| 0);
        }
        return terminal.wrote("chart", file).map(|()| 0);
    }
    let shown = Shown { scenario: &scenario, point: &point, run: &run };
    if let Some(path) = &args.save {
        return save(&shown.file(text_of(&scenario, &point, seed)?)?, path, &point, terminal);
    }
    if wants_story {
        let mut run = run;
        run.outcome = judged(run.outcome, &expected_at(&scenario.expectations, place, &point));
        let explained = run.excerpt(&point)?;
        let (mut screen, window) =
            super::screen::story::screen(&point, &run.outcome, &explained, terminal.is_verbose());
        // A run can keep the guarantees of its protocol, and still fail its test.
        screen.fail_for(&super::run::unmet_limits(&scenario, place, &point, &run.outcome));
        screen.print(terminal)?;
        // Other options have their names in the story.
        if point.answers.is_some()
            && let Some(legend) = crate::runs::decisions::legend(&point, seed)
        {
            terminal.line(&legend)?;
        }
        let has_page = cfg!(feature = "charts") && run.outcome.first_violation().is_some();
        if has_page {
            terminal.exact(&format!("page     {again} --open"))?;
        }
        return terminal.exact(&format!("next     {again} {window}")).map(|()| 0);
    }
    shown.show(&view, format, terminal)
}

/// The run that is meant.
struct Chosen {
    scenario: Scenario,
    point: Point,
    /// The place of the point in its scenario.
    place: usize,
    seed: u64,
    /// The command that names the run.
    again: String,
}

/// The case and the seed of the last test that failed, unless a sweep has failed since. Otherwise the last sweep.
fn last_failure(args: &TraceArgs, terminal: &Terminal) -> Result<(String, Option<u64>), Error> {
    let out = Path::new("results");
    let sweep = crate::runs::last_failure::newest(out).map(|dir| dir.join(results::MANIFEST));
    let last = folder::last(out, &sweep.unwrap_or_default());
    let Some((case, seed)) = last.filter(|_| !has_choice(args)) else {
        return Ok((last_sweep(args, terminal), args.seed));
    };

    // Anybody may have sent the results, with a case and its scenario among them.
    let is_within = |(case, out): (PathBuf, PathBuf)| case.starts_with(out);
    let is_stored = case.canonicalize().ok().zip(out.canonicalize().ok()).is_some_and(is_within);
    let case = case.to_string_lossy().into_owned();
    if is_stored {
        let scenario = super::loading::open_one(&case, &args.scenario.over.edits(), false)?;
        super::machines::admit_stored(&scenario.points, &args.stored)?;
    }
    Ok((case, Some(seed)))
}

/// Whether a number, a seed or a name was read off the screen of the last sweep.
fn has_choice(args: &TraceArgs) -> bool {
    args.number.or(args.seed).is_some() || !args.scenario.over.set.is_empty()
}

/// The last sweep with a failure, or else the last one.
fn last_sweep(args: &TraceArgs, terminal: &Terminal) -> String {
    match crate::runs::last_failure::before_latest(Path::new("results"))
        .filter(|_| !has_choice(args))
    {
        Some(folder) => {
            let folder = folder.to_string_lossy().into_owned();
            let shown = clean(&folder);
            terminal.note(&format!("note: the last sweep has no failure, so this is from {shown}"));
            folder
        }
        None => "results/latest".to_owned(),
    }
}

/// Finds the run in a scenario or in a stored sweep.
fn chosen(args: &TraceArgs, terminal: &Terminal) -> Result<Chosen, Error> {
    let (ScenarioArgs { scenario: name, over, .. }, seed) = (&args.scenario, &args.seed);
    let (name, seed) =
        &if name.is_empty() { last_failure(args, terminal)? } else { (name.clone(), *seed) };
    let folder = results::meant(Path::new(name));
    if !folder.join(results::MANIFEST).is_file() {
        if args.number.is_some() || name.ends_with("/latest") {
            let message = format!("there is no sweep in {}", super::quoted(name));
            return Err(Error::usage(message, "synod trace SCENARIO --seed N"));
        }
        let (scenario, point) = super::one(name, &over.edits(), Some(honoured::TRACE), terminal)?;
        let seed = super::seed(*seed, &scenario, terminal);
        let again = match terminal.plain_words() {
            Some(words) => format!("{} trace {words} --seed {seed}", program()),
            None => crate::tell::reproduce::trace_command(&scenario, &point, &over.edits(), seed),
        };
        return Ok(Chosen { scenario, point, place: 0, seed, again });
    }
    let only = rerun::selected(&over.edits(), "trace")?;
    let run = args.number.map_or_else(|| rerun::most_telling(&folder, *seed, &only), Ok)?;
    let Recorded { scenario, point, place, seed, .. } = rerun::find(&folder, run)?;
    super::machines::admit_stored(std::slice::from_ref(&point), &args.stored)?;
    let label = crate::load::label::label(&point);
    let shown = clean(&scenario.name);
    terminal.note(format!("asked    run {run} of {shown}: seed {seed} {label}").trim_end());
    super::made_on::changed_for(&point, &folder).iter().for_each(|line| terminal.warn(line));
    super::changed::warn(&folder, run, &scenario, &point, seed, terminal)?;
    let again =
        format!("{} trace {} --run {run}{}", program(), super::quoted(name), flag_for([&point]));
    Ok(Chosen { scenario, point, place, seed, again })
}

/// Draws a run within the window of `view`, or else around its faults and its outcome.
#[cfg(feature = "charts")]
fn chart(point: &Point, run: &TracedRun, view: &ViewArgs, file: &Path) -> Result<(), Error> {
    use super::figure;
    let mut recorder = crate::tell::course::Recorder::new(point, u64::MAX);
    run.stream(point, &mut recorder)?;
    let (course, experience) = crate::findings::pictured::finish(recorder, point, &run.outcome);
    let (mut window, ended) = (course.overview(), run.outcome.ended);
    if view.from.is_some() || view.to.is_some() {
        let to = view.to.map_or(u64::MAX, |to| to.as_nanos()).min(ended.as_nanos());
        window = [view.from.map_or(0, |from| from.as_nanos()), to];
    }
    if window[0] >= window[1] {
        let message =
            format!("--from and --to leave nothing to draw of a run that ends at {ended} s");
        return Err(Error::usage(message, "the same command without them"));
    }
    let title = crate::output::outcome::title(&experience);
    let lanes = course.chart(&format!("seed {}", run.outcome.seed), title, window);
    let setup = super::screen::setup(std::slice::from_ref(point), ", ", 1);
    let subject = setup.trim_end_matches(" · 1 seed");
    figure::save(file, &reports::plot::run::picture(&lanes, subject, None, figure::frame(file))?)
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
        let next = "synod list protocols, and choose one that solves decision";
        return Err(Error::usage(message, next));
    }
    let page = Page {
        scenario: &scenario.name,
        title: scenario.title.as_deref(),
        protocol: &crate::load::identity::identity(point),
        stamps: &crate::output::caveat::stamps(point),
        outcome: &outcome,
    };
    let mut own: Vec<String> = point.get(key::OPTIONS).unwrap_or_default();
    own.extend(scenario.title.iter().chain([&scenario.name]).cloned());
    own.extend(point.answers.iter().flat_map(|answers| answers.table().texts.clone()));
    let text = point.names().beside(&own).shown(&record::record(&page, &sections));
    let Some(file) = file else {
        return text.lines().try_for_each(|it| terminal.exact(it)).map(|()| 0);
    };
    text_file::write(file, Output::Record, overwrite::sealed(&text))?;
    if file.is_file() {
        terminal.note(&format!("wrote    {}", file.display()));
    }
    Ok(0)
}

/// Keeps a run in a file, and says how large it is.
fn save(file: &RunFile, path: &Path, point: &Point, terminal: &mut Terminal) -> Result<u8, Error> {
    let bytes = file.save(path)?;
    let (events, shown) = (file.head.events_count, path.display());
    let each = bytes as f64 / events.max(1) as f64;
    terminal.line(&format!(
        "{shown}  {events} events, {bytes} bytes ({each:.1} per event)  {}",
        file.head.verdict
    ))?;
    terminal.hint(&format!(
        "synod replay {}{}",
        super::quoted(&path.to_string_lossy()),
        flag_for([point])
    ));
    Ok(0)
}

/// Refuses what cannot be shown, before anything runs.
pub(super) fn check(view: &ViewArgs, format: Format) -> Result<(), Error> {
    if view.export.is_some() && format == Format::Json {
        let message = "--export cannot be used with --format json";
        return Err(Error::usage(message, "--export ndjson"));
    }
    if let (Some(from), Some(to)) = (view.from, view.to)
        && from > to
    {
        let message = format!("--from {from} is after --to {to}");
        return Err(Error::usage(message, format!("--from {to} --to {from}")));
    }
    Ok(())
}
