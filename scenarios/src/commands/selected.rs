//! Some configurations of a stored sweep, as a sweep of their own.
//!
//! The answer, the expectations and the charts of a folder are all about every point of its plan. A report on fewer
//! points therefore gets its own folder, whose runs are the stored ones, made again.

use std::path::{Path, PathBuf};

use super::conclude::{Finished, conclude};
use super::gather::{SweepJob, gather};
use super::threads::{hold, interruption};
use crate::arguments::{EndingArgs, Format};
use crate::base::error::Error;
use crate::base::terminal::{Terminal, Volume, plural};
use crate::load::scenario::selection;
use crate::runs::plan::Plan;
use crate::runs::plan_file::PlanFile;
use crate::runs::rerun;
use crate::runs::results::{self, ENGINE, Folder, Lock};

/// The folder within a sweep that holds its selections.
const SELECTIONS: &str = "only";

/// Writes the tables of the configurations with these names, and returns their folder.
pub(super) fn folder(
    dir: &Path,
    only: &[String],
    jobs: usize,
    terminal: &Terminal,
) -> Result<PathBuf, Error> {
    let stored = PlanFile::read(dir)?;
    let whole = stored.plan_in(dir, None)?;
    let seeds = whole.seeds.clone();
    let mut scenarios = whole.into_scenarios();
    selection::keep(&mut scenarios, |_| only.to_vec())?;
    let plan = Plan::new(scenarios, Some(seeds))?;

    // If this version made other runs of the same seeds, the report would not be about the stored ones.
    rerun::check(dir, rerun::most_telling(dir, None, only)?)?;

    let mut edits = stored.edits();
    edits.set.retain(|argument| selection::names_in(argument).is_none());
    edits.set.push(selection::setting(only));
    let mut recipe = PlanFile::of(&plan, (&edits).into(), None);
    recipe.add_engines(vec![ENGINE.to_owned()]);
    let folder = Folder::create(&dir.join(SELECTIONS), &results::folder_name(&plan), &recipe.id)?;
    let stopped = interruption();
    let _lock = hold(&folder, &Lock::whole(), &stopped, terminal)?;

    let runs = plan.runs();
    terminal
        .note(&format!("repeating {runs} stored run{} for a report of their own", plural(runs)));
    let others = Vec::new();
    let job = SweepJob { plan: &plan, recipe: &recipe, folder: &folder, shard: None, jobs, others };
    let gathered = gather(&job, &stopped, terminal)?;
    if gathered.made < runs {
        let message = format!("interrupted after {} of {runs} runs", gathered.made);
        return Err(Error::usage(message, "the same command, which continues"));
    }

    let finished =
        Finished { plan: &plan, recipe: &recipe, folder: &folder, gathered: &gathered, jobs };
    let ending = EndingArgs { no_figures: true, shrink: false };
    // For programs, a conclusion writes the folder and prints nothing until it is drawn.
    conclude(&finished, ending, Format::Json, &mut Terminal::new(Volume::Quiet))?;
    Ok(folder.dir().to_owned())
}
