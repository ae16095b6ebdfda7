//! `synod sweep`: runs many seeds, checks the expectations, writes tables and charts.

use std::path::{Path, PathBuf};

use crate::arguments::{Format, SweepArgs};
use crate::base::diagnostic::clean;
use crate::base::error::Error;
use crate::base::pool::pool;
use crate::base::terminal::{Terminal, plural};
use crate::findings::evaluate::{undecidable, worst};
use crate::load::scenario::{self, Scenario};
use crate::output::answer::Summary;
use crate::output::dry_run::Estimate;
use crate::output::screen;
use crate::runs::plan::Plan;
use crate::runs::plan_file::PlanFile;
use crate::runs::results::{self, ENGINE, RESULTS};
use crate::runs::shard::Shard;
use crate::study::Study;
use crate::study::run::Runner;

use super::conclude::{Finished, conclude, tell_kept, title};
use super::gather::{SweepJob, SweepResult, gather};
use super::manifest::{Ending, manifest};
use super::opening::{Opening, continued};
use super::threads::{interruption, jobs};
use super::{curve, honoured};

/// Makes all runs that are not there yet and says what all of them show.
///
/// # Errors
/// When the scenarios are wrong, or the results cannot be written.
pub(crate) fn sweep(
    args: &SweepArgs,
    format: Format,
    terminal: &mut Terminal,
) -> Result<u8, Error> {
    args.stored.moved.apply()?;
    args.extra.apply(terminal);
    let jobs = jobs(args.threads.jobs, terminal);
    let (plan, recipe, resumed) = pool(jobs)?.install(|| plan(args, terminal))?;
    match args.resume {
        Some(_) => super::machines::admit_stored(&plan.points, &args.stored)?,
        None => super::machines::admit(&plan.points)?,
    }
    if args.dry_run {
        if format != Format::Json {
            terminal.line(&title(&plan))?;
        }
        let estimate = Estimate::of(&plan, args.share().unwrap_or(Shard::WHOLE), jobs)?;
        estimate.print(format == Format::Json, terminal)?;
        return Ok(0);
    }
    terminal.detail(&format!("{}  -j{jobs}", title(&plan)));
    if recipe.until.is_none() {
        too_few_seeds(&plan).iter().for_each(|line| terminal.warn(line));
    }

    // Who names a folder, or a part of a sweep, wants the files. Anybody else wants the answer first.
    let is_for_files =
        args.out != Path::new(RESULTS) || resumed.is_some() || args.share().is_some();
    let wants_answer = !is_for_files && format != Format::Json && plan.runs() <= MOST_UNSTORED;
    let again =
        wants_answer.then(|| (recipe.scenarios.clone(), recipe.edits(), plan.seeds.clone()));
    match (store(plan, recipe, resumed, args, jobs, format, terminal), again) {
        (Err(error @ Error::Io { .. }), Some((scenarios, edits, seeds)))
            if !terminal.has_results() =>
        {
            let plan = Plan::new(scenario::reopen(&scenarios, &edits, false)?.0, Some(seeds))?;
            match answer_alone(plan, jobs, terminal)? {
                0 => Err(error),
                code => {
                    terminal.warn(&format!("error: {error}"));
                    Ok(code)
                }
            }
        }
        (result, _) => result,
    }
}

/// A larger sweep is not made anew in memory if its folder fails. It can be resumed.
const MOST_UNSTORED: u64 = 10_000;

/// Makes the runs in memory, and tells their verdict.
fn answer_alone(plan: Plan, jobs: usize, terminal: &mut Terminal) -> Result<u8, Error> {
    let (study, stopped) = (Study::new(plan), interruption());
    let runs = study.run(&Runner { stopped: &stopped, ..Runner::new(jobs, terminal) }, &mut ())?;
    let results = study.judge(&runs);
    for findings in &results.findings {
        screen::sweep::of_test(findings, &Summary::of(findings)).print(terminal)?;
    }
    let code = worst(results.findings.iter().map(|findings| findings.status.code()));
    Ok(terminal.exit_code(code))
}

/// Makes the runs in the folder of the plan, or in the one that is `resumed`, and tells their verdict.
fn store(
    mut plan: Plan,
    mut recipe: PlanFile,
    resumed: Option<PathBuf>,
    args: &SweepArgs,
    jobs: usize,
    format: Format,
    terminal: &mut Terminal,
) -> Result<u8, Error> {
    let (stopped, allow) = (interruption(), crate::load::permit::flag_for(&plan.points));
    let opening = Opening { args, jobs, stopped: &stopped, terminal };
    let opened = match resumed {
        Some(dir) => opening.resume(&dir, &mut plan, &mut recipe)?,
        None => opening.begin(&plan, &mut recipe)?,
    };
    let folder = &opened.folder;
    // A sweep that is killed has named this version already.
    let earlier = recipe.engines.clone();
    recipe.add_engines(vec![ENGINE.to_owned()]);
    let others = Vec::new();
    let job = SweepJob { plan: &plan, recipe: &recipe, folder, shard: args.share(), jobs, others };
    let mut result = gather(&job, &stopped, terminal)?;
    // A shard of `--until-ci` makes one round at a time. One that was begun anew first repeats those it had.
    let has_rounds = recipe.until.is_some() && args.share().is_some();
    while has_rounds && result.kept < result.made && result.made <= opened.replaced {
        result = gather(&job, &stopped, terminal)?;
    }
    let logs = crate::commands::machines::folder::keep_cancelled(
        &args.out,
        &plan.scenarios[0],
        &plan.points,
    );
    logs.iter().for_each(|line| terminal.warn(line));
    plan.seeds = result.seeds.clone();
    // The manifest names the versions that made runs. A shard knows only its own runs.
    if result.kept == result.made && opened.replaced == 0 {
        recipe.engines = earlier;
    } else if result.kept == 0 && args.share().is_none() {
        recipe.engines = vec![ENGINE.to_owned()];
    }
    tell_kept(&result, folder, terminal);
    let finished = Finished { plan: &plan, recipe: &recipe, folder, gathered: &result, jobs };
    let made = result.made;
    let planned = args.share().map_or(plan.runs(), |shard| shard.runs(plan.runs()));
    let code = match args.share() {
        Some(shard) => conclude_shard(&finished, shard, format, terminal)?,
        // An answer of no runs would be an empty table.
        None if made == 0 && planned > 0 && format == Format::Human => 5,
        None => {
            let judged = conclude(&finished, args.ending, format, terminal)?;
            #[cfg(feature = "charts")]
            let chart =
                args.keep.chart.as_ref().map(|file| {
                    super::report::write_file(file, &plan, folder.dir(), jobs, terminal)
                });
            drop(result);
            let code = judged.with(recipe, plan).finish(args.ending, folder, terminal)?;
            // The answer and its page do not depend on the chart.
            #[cfg(feature = "charts")]
            chart.transpose()?;
            code
        }
    };
    if made < planned {
        let share = args.share().map(|shard| format!(" {}", shard.flag())).unwrap_or_default();
        let dir = super::quoted(&folder.dir().to_string_lossy());
        let stored = if made > 0 { ", which are stored" } else { "" };
        terminal.warn(&format!("interrupted after {made} of {planned} runs{stored}"));
        terminal.next(&format!("synod sweep --resume {dir}{share}{allow}"));
    }
    Ok(code)
}

/// A line for each scenario with limits that its seeds cannot decide, whatever the runs show.
fn too_few_seeds(plan: &Plan) -> Vec<String> {
    const NAMED: usize = 3;
    let seeds = plan.seeds.len();
    let of_scenario = |scenario: &Scenario| {
        let limits = undecidable(&scenario.expectations, seeds);
        let most = limits.iter().map(|(_, needed)| *needed).max()?;
        let each = limits.iter().take(NAMED);
        let each = each.map(|(limit, needed)| format!("{limit} (needs {needed})"));
        let more = match limits.len().saturating_sub(NAMED) {
            0 => String::new(),
            more => format!(" and {more} more"),
        };
        Some(format!(
            "{}: {seeds} seed{} cannot decide {}{more}; use --seeds 0..{most}",
            clean(&scenario.name),
            plural(seeds),
            each.collect::<Vec<_>>().join(", ")
        ))
    };
    plan.scenarios.iter().filter_map(of_scenario).collect()
}

/// The plan, what it was made from, and the folder that it goes on in: that of `--resume`, or that of a
/// shard which an earlier release began.
fn plan(args: &SweepArgs, terminal: &Terminal) -> Result<(Plan, PlanFile, Option<PathBuf>), Error> {
    let resumed = |dir: PathBuf| {
        let (plan, recipe) = continued(PlanFile::read(&dir)?, &dir, args)?;
        Ok((plan, recipe, Some(dir)))
    };
    if let Some(dir) = &args.resume {
        return resumed(results::meant(dir));
    }
    let mut edits = args.laid.edits_with(&args.over);
    let (scenarios, _) = scenario::open(&args.scenarios, &edits, Terminal::colours_errors())?;
    if let Some(file) = &args.keep.save {
        // A file whose programs cannot run would refuse the corrected command.
        super::machines::admit(scenarios.iter().flat_map(|scenario| &scenario.points))?;
        super::save::save(file, &args.scenarios, &edits, args.seeds.as_ref(), terminal)?;
    }
    for scenario in &scenarios {
        super::announce(scenario, terminal);
        honoured::SWEEP.note_others(scenario, terminal);
    }
    let quick = if args.quick { scenarios.first().map(|first| first.seeds.tenth()) } else { None };
    let seeds = args.seeds.clone().or(quick);
    let mut plan = Plan::new(scenarios, seeds)?;
    if has_open_curves(&plan, args)? {
        (plan, _) = curve::with_loads(&plan, &mut edits, Some(&args.out), terminal)?;
    }
    // The usual share includes the first seed, and so every run of a curve.
    let is_unverified = plan.points[0].derived.curve.is_some() && Ok(args.verify) == "1%".parse();
    plan.verify = if is_unverified { "0%".parse().map_err(Error::Internal)? } else { args.verify };
    let recipe = PlanFile::of(&plan, (&edits).into(), args.until_ci.clone());
    // All shards of a sweep make the same runs, so that they can be merged.
    let begun = args.share().and_then(|_| {
        let dirs = results::folders(&args.out, &results::folder_name(&plan));
        dirs.into_iter()
            .find(|dir| PlanFile::read(dir).is_ok_and(|it| it.is_migrated_form_of(&recipe)))
    });
    if let Some(dir) = begun {
        terminal.note("  an earlier release began this sweep, so it continues with the settings that it had then");
        return resumed(dir);
    }
    Ok((plan, recipe, None))
}

/// Whether the points are curves that lack their loads.
fn has_open_curves(plan: &Plan, args: &SweepArgs) -> Result<bool, Error> {
    let open = curve::open(&plan.points).len();
    if open > 0 && args.dry_run {
        let message = "a curve has no estimate, since its loads follow from a search for the peak";
        return Err(Error::usage(message, "the same command without --dry-run"));
    }
    if (1..plan.points.len()).contains(&open) {
        let message = "some of these scenarios have `curve`, and others do not";
        return Err(Error::usage(message, "one command for each of the two groups"));
    }
    Ok(open > 0)
}

/// Says what a shard made. Nothing is judged: a shard that found something has done its work.
fn conclude_shard(
    finished: &Finished<'_>,
    shard: Shard,
    format: Format,
    terminal: &mut Terminal,
) -> Result<u8, Error> {
    let Finished { plan, recipe, folder, jobs, gathered: SweepResult { made, folds, .. } } =
        *finished;
    let planned = shard.runs(plan.runs());
    let ending = Ending { made: *made, ..Ending::begun(recipe, Some(shard), folds) };
    let mut document = manifest(plan, &ending, jobs);
    folder.write_manifest(&document)?;
    let dir = folder.dir().display();
    if format == Format::Json {
        document["folder"] = serde_json::json!(folder.dir());
        terminal.document(&document)?;
    } else {
        terminal.line(&title(plan))?;
        terminal.line(&format!("  shard    {shard}: {made} of {planned} runs"))?;
        terminal.exact(&format!("  results  {dir}"))?;
        let program = crate::base::registry::program();
        terminal.exact(&format!("  next     {program} merge, with the folders of all shards"))?;
    }
    Ok(if *made < planned { 5 } else { 0 })
}
