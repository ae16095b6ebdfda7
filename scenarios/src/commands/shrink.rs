//! `synod shrink`: finds the smallest scenario that reproduces a failure.

use std::path::Path;

use serde_json::{Value as Json, json};
use sim_core::outcome::Outcome;

use super::honoured::SHRINK;
use records::guard::guarded;

use crate::arguments::{Format, ScenarioArgs, ShrinkArgs};
use crate::base::edit::Edits;
use crate::base::error::Error;
use crate::base::overwrite::{self, CommandScope, Output};
use crate::base::terminal::Terminal;
use crate::load::case;
use crate::load::point::Point;
use crate::load::scenario::Scenario;
use crate::runs::plan_file::PlanFile;
use crate::runs::rerun::{self, Recorded};
use crate::runs::results;
use crate::runs::table::assumptions;
use crate::search::shrink::{self, FailingCase, Limit, Shrunk, Task, headline, sentence};
use crate::search::shrink::{Source, Unwritten};

/// Shrinks one run, and writes the scenario that is left.
///
/// # Errors
/// When the scenario is wrong, the run does not fail, or the file cannot be written.
pub(crate) fn shrink(
    args: &ShrinkArgs,
    format: Format,
    terminal: &mut Terminal,
) -> Result<u8, Error> {
    args.stored.moved.apply()?;
    let _scope = CommandScope::begin();
    let Wanted { scenario, point, place, seed, edits } = wanted(args, terminal)?;
    super::repeatable(&point)?;
    if let Some(out) = &args.out {
        overwrite::check(out, Output::Case)?;
    }
    for stamp in crate::output::caveat::stamps(&point) {
        terminal.note(&stamp);
    }
    let jobs = super::threads::jobs(args.threads.jobs, terminal);
    let others = args.seeds.clone();
    let limits = Limit::at(&scenario.expectations, place);
    let task = Task { point: &point, seed, others, most_tries: args.tries, limits };
    let stopped = super::threads::interruption();
    let rules = shrink::Rules {
        work: None,
        fixed: &shrink::of_system(&point, false),
        expected: &shrink::expected_at(&scenario.expectations, place, &point),
        is_known: &|_, _| false,
        progress: &|shrunk| terminal.note(&told(&shrunk.after, shrunk.tries)),
        is_stopped: &|| stopped.load(std::sync::atomic::Ordering::Relaxed),
    };
    let shrunk = crate::base::pool::pool(jobs)?
        .install(|| shrink::under(&task, rules, guarded(point.simulation.as_ref(), seed)))
        .map_err(|outcome| {
            let unmet = super::run::unmet_limits(&scenario, place, &point, &outcome);
            sound(&scenario, &outcome, !task.limits.is_empty(), &unmet)
        })?;
    let is_interrupted = stopped.load(std::sync::atomic::Ordering::Relaxed);
    if is_interrupted {
        terminal.warn("interrupted: this is the smallest scenario so far, and shrinking it goes on from there");
    } else if !shrunk.is_finished {
        let more = args.tries.max(1).saturating_mul(4);
        terminal.warn(&format!("stopped after {} tries; --tries {more} allows more", shrunk.tries));
    }
    let unwritten = shrink::regression(&point, seed, &shrunk, args.known.as_deref());
    let file = args.out.as_deref().unwrap_or(Path::new("case.toml"));
    let text = case_text(unwritten, file, &scenario, &point, &edits);
    let kept = match &args.out {
        Some(out) => crate::base::text_file::write(
            out,
            Output::Case,
            crate::load::program::kept_in(out, &text),
        ),
        None => Ok(()),
    };
    if format == Format::Json {
        terminal.document(&document(&scenario, &point, seed, &shrunk, &text))?;
    } else if args.out.is_some() && kept.is_ok() {
        terminal.line(&sentence(&shrunk.after))?;
        terminal.line(&format!("  {}", headline(&shrunk)))?;
    } else {
        // Also where the file did not take it: that took long to find.
        text.lines().try_for_each(|line| terminal.exact(line))?;
    }
    kept?;
    if let Some(out) = &args.out {
        terminal.wrote("wrote", out)?;
        let file = super::quoted(&out.to_string_lossy());
        terminal.hint(&format!("synod trace {file} --seed {}", shrunk.after.seed));
    }
    Ok(if is_interrupted { 5 } else { 0 })
}

/// A run that is to be shrunk.
struct Wanted {
    scenario: Scenario,
    point: Point,
    /// The place of the point in its scenario.
    place: usize,
    seed: u64,
    /// What was laid over the scenario.
    edits: Edits,
}

/// The text of a case in this file. One of real programs names its scenario, wherever that has a file.
pub(super) fn case_text(
    unwritten: Unwritten,
    file: &Path,
    scenario: &Scenario,
    point: &Point,
    edits: &Edits,
) -> String {
    if point.simulation.programs().is_none() || !Path::new(&scenario.shown).is_file() {
        return unwritten.copy();
    }
    // A case that is shrunk further stays one of the same scenario.
    let (named, edits, origin) = match case::source_of(point, edits) {
        Some((named, edits, origin)) => (named, edits, Some(origin)),
        None => (scenario.shown.clone(), edits.clone(), None),
    };
    let (file, point) =
        (crate::load::program::seen_from(file, &named), origin.as_ref().unwrap_or(point));
    unwritten.naming(&Source { file, edits: &edits, point, digests: Default::default() })
}

/// The run that is to be shrunk: of a scenario by its seed, or of a sweep by its number.
fn wanted(args: &ShrinkArgs, terminal: &Terminal) -> Result<Wanted, Error> {
    let ScenarioArgs { scenario: name, over, .. } = &args.scenario;
    let source = results::meant(Path::new(name));
    let is_stored = source.join(results::MANIFEST).is_file();
    if !is_stored && args.run.is_none() {
        let (scenario, point) = super::one(name, &over.edits(), Some(SHRINK), terminal)?;
        let seed = super::seed(args.seed, &scenario, terminal);
        return Ok(Wanted { scenario, point, place: 0, seed, edits: over.edits() });
    }

    let only = if is_stored { rerun::selected(&over.edits(), "shrink")? } else { Vec::new() };
    let run = match args.run {
        Some(run) => run,
        None if only.is_empty() => return Err(rerun::which("shrink", &source)),
        None => rerun::most_telling(&source, args.seed, &only)?,
    };
    let Recorded { scenario, point, place, seed, .. } = rerun::find(&source, run)?;
    super::machines::admit_stored(std::slice::from_ref(&point), &args.stored)?;
    super::changed::warn(&source, run, &scenario, &point, seed, terminal)?;
    Ok(Wanted { scenario, point, place, seed, edits: PlanFile::read(&source)?.edits() })
}

/// How far it has come.
fn told(case: &FailingCase, tries: u64) -> String {
    format!(
        "  {} faults, {} nodes, {} events, seed {}  ({tries} tries)",
        case.strikes, case.nodes, case.events, case.seed
    )
}

/// That there is nothing to shrink.
fn sound(scenario: &Scenario, outcome: &Outcome, has_limits: bool, unmet: &[String]) -> Error {
    if let Some(limit) = unmet.first() {
        let message = format!(
            "the settings miss a limit whatever happens in seed {}, so it has nothing to shrink: {limit}",
            outcome.seed
        );
        let next = format!("synod sweep {}", super::quoted(&scenario.reference));
        return Error::usage(message, next);
    }

    let colon = if outcome.reason.is_empty() { "" } else { ": " };
    let reason = crate::base::diagnostic::clean(&outcome.reason);
    let (seed, verdict) = (outcome.seed, outcome.verdict);
    let within = if has_limits { ", and every metric is within its limits" } else { "" };
    let message =
        format!("seed {seed} has no failure to shrink ({verdict}{colon}{reason}{within})");
    let next = format!(
        "synod sweep {}, which lists the failing seeds",
        super::quoted(&scenario.reference)
    );
    Error::usage(message, next)
}

fn document(scenario: &Scenario, point: &Point, seed: u64, shrunk: &Shrunk, text: &str) -> Json {
    let case = |case: &FailingCase| {
        json!({
            "seed": case.seed,
            "seed_text": case.seed.to_string(),
            "faults": case.strikes,
            "nodes": case.nodes,
            "horizon_ms": case.horizon.as_millis_f64(),
            "requests": case.operations,
            "events": case.events,
            "failed_at_ms": case.failed_at.as_millis_f64(),
        })
    };
    json!({
        "schema": "synod.shrink/1",
        "engine": crate::runs::results::ENGINE,
        "scenario": scenario.name,
        "protocol": point.entry.name,
        "identity": crate::load::identity::identity(point),
        "seed": seed,
        "seed_text": seed.to_string(),
        "mutant": point.simulation.setup().mutant,
        "verdict": shrunk.failure.verdict.word(),
        "reason": shrunk.failure.reason,
        "assumptions": assumptions(shrunk.failure.assumptions_held),
        "before": case(&shrunk.before),
        "after": case(&shrunk.after),
        "left": sentence(&shrunk.after),
        "tries": shrunk.tries,
        "finished": shrunk.is_finished,
        "document": text,
    })
}
