//! `synod merge`: merges the shards of a sweep into one result.
//!
//! It is a sweep that makes no runs but takes all of them from the folders of others.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;

use crate::arguments::{Format, MergeArgs};
use crate::base::error::Error;
use crate::base::key;
use crate::base::terminal::Terminal;
use crate::findings::evaluate::worst;
use crate::runs::plan_file::{self, PlanFile};
use crate::runs::precision::{Adaptive, Precision};
use crate::runs::results::{self, Folder, Lock};
use crate::runs::sample::Repeated;

use super::conclude::{Finished, conclude, tell_kept, title};
use super::gather::{SweepJob, entries, gather};
use super::threads::hold;

/// Merges the folders, judges them and says what runs are missing.
///
/// # Errors
/// When they are not of one sweep, contradict each other, or the results cannot be written.
pub(crate) fn merge(
    args: &MergeArgs,
    format: Format,
    terminal: &mut Terminal,
) -> Result<u8, Error> {
    if !args.selection.only.is_empty() {
        return Err(cannot_select(args));
    }
    args.moved.apply()?;
    args.extra.apply(terminal);
    let mut folders = Vec::new();
    for dir in &args.dirs {
        folders.extend(sweeps_in(dir)?);
    }
    let (mut recipe, ids) = common(&folders)?;
    let differences = super::made_on::differences(&folders)?;
    let mut plan = recipe.plan_in(&folders[0], None)?;
    let name = results::folder_name(&plan);
    recipe.id = free_id(&args.out, &name, &recipe, &folders)?;
    let folder = Folder::create(&args.out, &name, &recipe.id)?;
    let stopped = AtomicBool::new(false);
    let _lock = hold(&folder, &Lock::whole(), &stopped, terminal)?;
    recipe.add_engines(plan_file::check(folder.dir())?);
    let here = fs::canonicalize(folder.dir()).map_err(Error::io("find", folder.dir()))?;
    let elsewhere =
        |(dir, _): &(&PathBuf, String)| fs::canonicalize(dir).is_ok_and(|dir| dir != here);
    let others = folders.iter().zip(ids).filter(elsewhere);
    let others = others.map(|(dir, id)| (results::parts_of(dir), id)).collect();
    terminal.note(&title(&plan));
    differences.iter().for_each(|line| terminal.warn(line));
    super::made_on::copy(&folders, &folder)?;
    let jobs = super::threads::jobs(None, terminal);
    let job = SweepJob { plan: &plan, recipe: &recipe, folder: &folder, shard: None, jobs, others };
    let explained = |error: Error| of_versions(error, &recipe.engines);
    let repeated = job.repeat(&stopped, terminal).map_err(explained)?;
    let result = gather(&job, &AtomicBool::new(true), terminal).map_err(explained)?;
    plan.seeds = result.seeds.clone();
    tell_kept(&result, &folder, terminal);
    let finished =
        Finished { plan: &plan, recipe: &recipe, folder: &folder, gathered: &result, jobs };
    let judged = conclude(&finished, args.ending, format, terminal)?;
    let code = judged.finish(args.ending, &folder, terminal)?;
    if let Repeated::Changed(difference) = repeated {
        let dir = super::quoted(&folder.dir().to_string_lossy());
        terminal.warn(&format!("the result has the stored runs, but {difference}"));
        terminal.next(&format!("synod sweep --resume {dir}, which makes all runs anew"));
    }
    let missing = plan.runs() - result.made;
    if missing > 0 {
        let named: Vec<String> = result.missing.iter().map(u64::to_string).collect();
        let more = if missing > named.len() as u64 { ", …" } else { "" };
        let (runs, named) = (plan.runs(), named.join(", "));
        terminal.warn(&format!("{missing} of {runs} runs are missing: {named}{more}"));
        let dir = super::quoted(&folder.dir().to_string_lossy());
        terminal.next(&format!(
            "synod sweep --resume {dir}{}",
            crate::load::permit::flag_for(&plan.points)
        ));
    }
    // A round is whole, and does not suffice.
    let unknown = result.adaptive.filter(|adaptive| !adaptive.reached && missing == 0);
    if let Some(Adaptive { until, most, .. }) = unknown
        && let Some(next) =
            Precision::looks(most).into_iter().find(|seeds| *seeds > plan.seeds.len())
    {
        terminal.warn(&format!("{until} needs another round, up to {next} seeds"));
        terminal.next("the commands of all shards again: each makes its part of it; then merge");
        return Ok(worst([code, 5]));
    }
    Ok(code)
}

/// The error for `--only`. A merge that left runs out would lose them with the folders of the shards.
fn cannot_select(args: &MergeArgs) -> Error {
    let latest = super::quoted(&args.out.join("latest").to_string_lossy());
    let flags: Vec<String> =
        args.selection.only.iter().map(|name| format!("--only {}", super::quoted(name))).collect();
    let message = "`merge` keeps every run of the shards, so select a configuration afterwards";
    let next =
        format!("the same command without --only, then synod report {latest} {}", flags.join(" "));
    Error::usage(message, next)
}

/// The id of the folder that takes the shards: theirs, unless another version has its own results there.
fn free_id(out: &Path, name: &str, recipe: &PlanFile, shards: &[PathBuf]) -> Result<String, Error> {
    let [newest, next] = results::newest(out, name, &recipe.id);
    for id in [recipe.id.clone(), newest] {
        let dir = out.join(name).join(&id);
        let real = fs::canonicalize(&dir).ok();
        let is_shard = shards.iter().any(|shard| fs::canonicalize(shard).ok() == real);
        if is_shard || plan_file::check(&dir)?.iter().all(|engine| recipe.engines.contains(engine))
        {
            return Ok(id);
        }
    }
    Ok(next)
}

/// Two rows of one run that differ are no sign of nondeterminism if two versions made them.
fn of_versions(error: Error, engines: &[String]) -> Error {
    match error {
        Error::Nondeterministic { message, .. } if engines.len() > 1 => Error::Foreign {
            message: format!(
                "{message}; the folders are of different versions of Synod ({})",
                crate::base::diagnostic::clean(&engines.join(", "))
            ),
            next: "synod merge, with the folders of one version; DIR/latest is the newest in DIR"
                .into(),
        },
        error => error,
    }
}

/// The folders of sweeps in a folder of results, or that folder itself.
fn sweeps_in(dir: &Path) -> Result<Vec<PathBuf>, Error> {
    let is_sweep = |dir: &Path| dir.join(results::MANIFEST).is_file();
    if is_sweep(dir) {
        return Ok(vec![dir.to_owned()]);
    }
    let mut found = Vec::new();
    for named in folders_in(dir)? {
        found.extend(
            folders_in(&named)?
                .into_iter()
                .filter(|dir| is_sweep(dir) && !results::is_set_aside(dir)),
        );
    }
    if found.is_empty() {
        let shown = dir.display();
        let message = format!("{shown} has no sweep in it");
        let next = format!("synod sweep SCENARIO --shard 0/4 -o {shown}");
        return Err(Error::usage(message, next));
    }
    Ok(found)
}

/// The folders in a folder, in the order of their names; `latest` leads to one of them again.
fn folders_in(dir: &Path) -> Result<Vec<PathBuf>, Error> {
    let mut entries = entries(dir)?;
    entries.retain(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir()));
    Ok(entries.iter().map(fs::DirEntry::path).collect())
}

/// The recipe that all folders were made from, with the most seeds of any of them, and the id of the
/// sweep in each.
fn common(folders: &[PathBuf]) -> Result<(PlanFile, Vec<String>), Error> {
    let mut recipes = Vec::new();
    for dir in folders {
        recipes.push(PlanFile::read(dir)?);
    }
    for (recipe, dir) in recipes.iter().zip(folders) {
        let first = &recipes[0];
        let differs = if !is_one_sweep((first, &folders[0]), (recipe, dir))? {
            let ids = format!("the ids {} and {}", first.id, recipe.id);
            let changed = super::made_on::changed_files(
                &files_of(first, &folders[0]),
                &files_of(recipe, dir),
            );
            changed.map_or(ids.clone(), |names| format!("{ids}, and other versions of {names}"))
        } else if first.seeds.series() != recipe.seeds.series() {
            format!("the seeds {} and {}", first.seeds, recipe.seeds)
        } else {
            continue;
        };
        let message = format!(
            "{} and {} are not shards of one sweep: they have {differs}",
            folders[0].display(),
            dir.display()
        );
        return Err(Error::usage(message, "synod merge, with the folders of one sweep"));
    }
    let ids = recipes.iter().map(|recipe| recipe.id.clone()).collect();
    let engines: Vec<_> = recipes.iter().flat_map(|recipe| recipe.engines.clone()).collect();
    // Of equals, the first.
    let most = recipes.into_iter().rev().max_by_key(|recipe| recipe.seeds.len());
    let mut most = most.ok_or_else(|| Error::Internal("no folder to merge".into()))?;
    most.add_engines(engines);
    Ok((most, ids))
}

/// The digests of the files that the commands of a sweep name.
fn files_of(recipe: &PlanFile, dir: &Path) -> BTreeMap<String, String> {
    let plan = recipe.plan_in(dir, None).ok();
    plan.and_then(|plan| plan.points.first()?.at(key::FILES.path)).unwrap_or_default()
}

/// Whether two folders hold runs of one experiment. Builds may call it by different ids; then this
/// one reads both.
fn is_one_sweep(one: (&PlanFile, &Path), other: (&PlanFile, &Path)) -> Result<bool, Error> {
    let today = |(plan_file, dir): (&PlanFile, &Path)| {
        plan_file.plan_in(dir, None).map(|plan| results::id(&plan))
    };
    Ok(one.0.id == other.0.id || today(one)? == today(other)?)
}
