//! Finds and locks the folder that the runs of a sweep go to.
//!
//! Stored runs are continued only if what they read is unchanged, and a sample of them repeats identically. Otherwise
//! they stay whole: a new sweep gets a folder beside them, and a resumed one moves them aside.

use std::fs;
use std::path::Path;
use std::sync::atomic::AtomicBool;

use crate::arguments::SweepArgs;
use crate::base::error::Error;
use crate::base::terminal::Terminal;
use crate::load::permit::has_commands;
use crate::runs::outdated::{self, Writes};
use crate::runs::plan::Plan;
use crate::runs::plan_file::{self, PlanFile};
use crate::runs::results::{self, ENGINE, Folder, HeldLock, Lock};
use crate::runs::sample::Repeated;

use super::gather::{SweepJob, describe};
use super::made_on;
use super::threads::hold;

/// A folder that is ready for runs.
pub(super) struct Opened {
    pub(super) folder: Folder,
    /// How many stored runs were moved aside.
    pub(super) replaced: u64,
    _locks: Vec<HeldLock>,
}

/// The plan of the recipe in a folder, with what the command line may change of it.
pub(super) fn continued(
    mut recipe: PlanFile,
    dir: &Path,
    args: &SweepArgs,
) -> Result<(Plan, PlanFile), Error> {
    let plan = Plan { verify: args.verify, ..recipe.plan_in(dir, args.seeds.clone())? };
    recipe.seeds = plan.seeds.clone();
    recipe.until = args.until_ci.clone().or(recipe.until);
    Ok((plan, recipe))
}

/// What opening a folder needs of the command.
pub(super) struct Opening<'a> {
    pub(super) args: &'a SweepArgs,
    pub(super) jobs: usize,
    pub(super) stopped: &'a AtomicBool,
    pub(super) terminal: &'a Terminal,
}

impl Opening<'_> {
    /// The newest folder of this experiment, or a new one beside it.
    pub(super) fn begin(&self, plan: &Plan, recipe: &mut PlanFile) -> Result<Opened, Error> {
        let (out, name) = (&self.args.out, results::folder_name(plan));
        let writes = match (self.args.share(), self.args.ending.no_figures) {
            (Some(_), _) => Writes::Parts,
            (None, true) => Writes::Tables,
            (None, false) => Writes::Figures,
        };
        let [newest, next] = outdated::folder_for(out, &name, recipe, writes);
        recipe.id = newest;
        let folder = Folder::create(out, &name, &recipe.id)?;
        let locks = self.locks(&folder)?;
        recipe.engines = plan_file::check(folder.dir())?;
        let difference = match self.difference(&folder, plan, recipe) {
            Ok(None) => return Ok(Opened { folder, replaced: 0, _locks: locks }),
            Ok(Some(message)) | Err(Error::Foreign { message, .. }) => message,
            Err(error) => return Err(error),
        };
        self.terminal.note(&format!("  {difference}; this sweep gets a new folder"));
        recipe.id = next;
        let folder = Folder::create(out, &name, &recipe.id)?;
        let locks = self.locks(&folder)?;
        recipe.engines = plan_file::check(folder.dir())?;
        self.job(&folder, plan, recipe).check(self.stopped, self.terminal)?;
        Ok(Opened { folder, replaced: 0, _locks: locks })
    }

    /// The folder that is named. If its runs have changed, it is begun anew, with another plan.
    pub(super) fn resume(
        &self,
        dir: &Path,
        plan: &mut Plan,
        recipe: &mut PlanFile,
    ) -> Result<Opened, Error> {
        // `dir` may be relative to a working directory that is about to be moved.
        let dir = Folder::existing(dir)?.dir().to_owned();
        if results::is_set_aside(&dir) {
            let shown = dir.display();
            let message = format!(
                "{shown} keeps the runs of an earlier version, and cannot be resumed; the new runs are in \
                 the folder beside it"
            );
            return Err(Error::usage(message, format!("synod report {shown}")));
        }
        let mut replaced = 0;
        loop {
            let folder = Folder::existing(&dir)?;
            // If this name is taken once a lock is held, another process has replaced the folder meanwhile.
            let aside = results::aside(&dir);
            let mut locks = self.locks(&folder)?;
            if !aside.exists() {
                recipe.engines = plan_file::check(&dir)?;
                let Some(difference) = self.difference(&folder, plan, recipe)? else {
                    return Ok(Opened { folder, replaced, _locks: locks });
                };
                if self.args.share().is_some() {
                    locks.clear();
                    locks.push(hold(&folder, &Lock::whole(), self.stopped, self.terminal)?);
                }
                if !aside.exists() {
                    replaced = plan_file::runs_made(&dir)?;
                    self.replace(&dir, &aside)?;
                    self.terminal.warn(&format!("  {difference}"));
                    self.terminal.warn(&format!(
                        "  the stored results are now in {}; Synod {ENGINE} makes all runs anew in {}",
                        aside.display(),
                        dir.display()
                    ));
                }
            }
            drop(locks);
            (*plan, *recipe) = continued(PlanFile::read(&dir)?, &dir, self.args)?;
        }
    }

    /// Why the stored runs cannot be reused: an input has changed, or this version makes one differently.
    fn difference(
        &self,
        folder: &Folder,
        plan: &Plan,
        recipe: &PlanFile,
    ) -> Result<Option<String>, Error> {
        let dir = folder.dir();
        let is_ours = recipe.engines.iter().all(|engine| engine == ENGINE);
        let job = self.job(folder, plan, recipe);
        if plan.points.iter().any(has_commands) && job.has_runs()? {
            // The rounds of a shard are made by repeating its command.
            let is_continued =
                self.args.resume.is_some() || job.shard.is_some() && recipe.until.is_some();
            let unknown = made_on::unknown(&plan.points).filter(|_| !is_continued);
            if let Some(reason) = made_on::changed(&plan.points, dir, job.shard).or(unknown) {
                return Ok(Some(reason));
            }
        }
        match job.repeat(self.stopped, self.terminal)? {
            Repeated::Changed(difference) => Ok(Some(difference)),
            // The parts were deleted or are of other seeds, so the table is the only copy of its runs.
            Repeated::Identical(0) if !is_ours && dir.join("runs.csv").is_file() => {
                match crate::runs::rerun::check(dir, 0) {
                    Err(Error::Foreign { message, .. }) => Ok(Some(message)),
                    checked => checked.map(|()| None),
                }
            }
            Repeated::Identical(_) => Ok(None),
        }
    }

    /// Moves a folder aside, and puts one with the same recipe and no runs in its place. The new one is written
    /// first, so that a failure leaves the stored one where it was.
    fn replace(&self, dir: &Path, aside: &Path) -> Result<(), Error> {
        // Today's rules may refuse a scenario that those of its release accept.
        let (plan, mut recipe) = continued(PlanFile::read_for_new_runs(dir)?, dir, self.args)
            .or_else(|_| continued(PlanFile::read(dir)?, dir, self.args))?;
        recipe.engines.clear();
        let mut fresh = aside.as_os_str().to_owned();
        fresh.push(".tmp");
        let fresh = Path::new(&fresh);
        fs::create_dir_all(fresh).map_err(Error::io("create", fresh))?;
        describe(&self.job(&Folder::existing(fresh)?, &plan, &recipe))?;
        fs::rename(dir, aside).map_err(Error::io("move", dir))?;
        fs::rename(fresh, dir).map_err(Error::io("move", fresh))
    }

    fn job<'a>(&self, folder: &'a Folder, plan: &'a Plan, recipe: &'a PlanFile) -> SweepJob<'a> {
        let (shard, jobs) = (self.args.share(), self.jobs);
        SweepJob { plan, recipe, folder, shard, jobs, others: Vec::new() }
    }

    /// Shards work side by side in one folder; whoever writes its tables works there alone.
    fn locks(&self, folder: &Folder) -> Result<Vec<HeldLock>, Error> {
        let locks = match self.args.share() {
            None => vec![Lock::whole()],
            Some(shard) => vec![Lock::among_others(), Lock::of_parts(&shard.stem())],
        };
        if !folder.is_durable() {
            let dir = folder.dir().display();
            self.terminal
                .note(&format!("after a power failure, the newest files in {dir} may be missing"));
        }
        locks.iter().map(|lock| hold(folder, lock, self.stopped, self.terminal)).collect()
    }
}
