//! Collects the runs of a sweep: reads those that are stored and makes the others.
//!
//! Each run goes to the tables and the folds, in order, and into a part if it is in none yet. That
//! is all there is to resuming, to sharing and to merging.

use std::fs::{self, DirEntry, File, OpenOptions};
use std::io::{BufRead as _, BufReader, BufWriter, Write as _};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use records::aggregate::Aggregate;
use reports::cell::number_cell;

use crate::base::error::Error;
use crate::base::pool::{both, pool};
use crate::base::seeds::Seeds;
use crate::base::terminal::{Terminal, plural};
use crate::output::progress::Progress;
use crate::runs::capacity;
use crate::runs::plan::Plan;
use crate::runs::plan_file::PlanFile;
pub(crate) use crate::runs::precision::Adaptive;
use crate::runs::precision::Precision;
use crate::runs::results::Folder;
use crate::runs::run_log::{Appender, Kept, Series, compact};
use crate::runs::sample::{Repeated, Sample};
use crate::runs::shard::Shard;
use crate::runs::sweep::{self, Origin, RunResult, Work};
use crate::study::aggregates;

use super::failures::{Failure, Failures};
use super::made_on::Record;
use super::manifest::{Ending, Manifest};
use super::tables::{Rows, Tables};

/// What is to be gathered, and where.
pub(crate) struct SweepJob<'a> {
    /// The plan.
    pub plan: &'a Plan,
    /// What it was made from.
    pub recipe: &'a PlanFile,
    /// The folder, which nobody else writes to.
    pub folder: &'a Folder,
    /// The share that is to be made; `None` for all, with the tables.
    pub shard: Option<Shard>,
    /// How many threads.
    pub jobs: usize,
    /// The folders of other sweeps' parts, whose runs are taken over, each with the id of its sweep.
    pub others: Vec<(PathBuf, String)>,
}

impl SweepJob<'_> {
    fn series(&self, id: &str) -> Series {
        Series::new(id, self.plan.seeds.series())
    }

    /// The runs that are kept, here and elsewhere.
    fn kept(&self) -> Result<Kept, Error> {
        let (series, stem) = (self.series(&self.recipe.id), self.shard.map(Shard::stem));
        let home = series.parts(&self.folder.parts(), stem.as_deref())?;
        let mut kept = Kept::open(&series, home, Vec::new())?;
        for (dir, id) in &self.others {
            let series = self.series(id);
            kept.add(&series, series.parts(dir, None)?, false)?;
        }
        Ok(kept)
    }

    /// Whether any run is stored that it would take over.
    pub(super) fn has_runs(&self) -> Result<bool, Error> {
        Ok(!Sample::of_parts(self.plan, self.kept()?)?.is_empty())
    }

    /// Runs a sample of the kept runs again, before anything is changed.
    ///
    /// # Errors
    /// That this build makes other runs, with the first that differs; when parts cannot be read.
    pub(crate) fn check(&self, stopped: &AtomicBool, terminal: &Terminal) -> Result<(), Error> {
        let sample = Sample::of_parts(self.plan, self.kept()?)?;
        note_identical(sample.check(&self.recipe.engines, self.jobs, stopped)?, terminal);
        Ok(())
    }

    /// The same, for a caller that goes on when runs differ.
    pub(super) fn repeat(
        &self,
        stopped: &AtomicBool,
        terminal: &Terminal,
    ) -> Result<Repeated, Error> {
        let repeated = Sample::of_parts(self.plan, self.kept()?)?.repeat(self.jobs, stopped)?;
        if let Repeated::Identical(runs) = repeated {
            note_identical(runs, terminal);
        }
        Ok(repeated)
    }
}

fn note_identical(runs: usize, terminal: &Terminal) {
    if runs > 0 {
        terminal.note(&format!("  {runs} stored run{} repeated: identical", plural(runs as u64)));
    }
}

/// What was gathered.
pub(crate) struct SweepResult {
    /// The seeds of the runs: fewer than planned if the sweep stopped by itself.
    pub seeds: Seeds,
    /// How many runs are there.
    pub made: u64,
    /// How many of them were there before.
    pub kept: u64,
    /// How many of the others were made twice and must have gone alike.
    pub verified: u64,
    /// The first runs that are not there.
    pub missing: Vec<u64>,
    /// How many lines of parts were damaged.
    pub damaged: u64,
    /// What is remembered of each point.
    pub folds: Vec<Aggregate>,
    /// The runs that failed.
    pub failures: Failures,
    /// How the sweep stopped by itself, if it was to.
    pub adaptive: Option<Adaptive>,
}

/// How many missing runs are named.
const NAMED: usize = 8;

/// Gathers all runs. Nothing more is made once `stopped` is set.
///
/// # Errors
/// When files cannot be read or written, or parts contradict each other.
pub(crate) fn gather(
    job: &SweepJob<'_>,
    stopped: &AtomicBool,
    terminal: &Terminal,
) -> Result<SweepResult, Error> {
    let SweepJob { plan, recipe, folder, .. } = *job;
    let shard = job.shard.unwrap_or(Shard::WHOLE);
    let folds = begin(job, terminal)?;
    let (series, parts) = (job.series(&recipe.id), folder.parts());
    let stem = shard.stem();
    let mut kept = job.kept()?;
    let progress = Progress::new(shard.runs(plan.runs()), terminal);
    let (ticker, status) = (progress.ticker(), progress.status(plan, job.jobs));
    let mut taking = Sink {
        plan,
        shard,
        tables: job.shard.is_none().then(|| Tables::begin(plan, folder)).transpose()?,
        appender: Appender::new(&series, &parts, &stem),
        timing: Timing::open(&parts, &stem)?,
        made_on: Record::open(&plan.points, folder, shard),
        folds,
        failures: Failures::default(),
        progress,
        made: 0,
        kept: 0,
        verified: 0,
        next_place: 0,
        missing: Vec::new(),
    };
    let work = Work { plan, shard, jobs: job.jobs, stopped, made: &ticker };
    let result = all(&work, &status, recipe.until.as_ref(), &mut kept, &mut taking);
    taking.progress.finish();
    let (made, seeds, adaptive) = result?;
    let runs = seeds.len() * plan.points.len() as u64;
    taking.skip_to(shard.runs(runs));
    let Sink {
        tables, appender, timing, mut folds, failures, kept: before, verified, missing, ..
    } = taking;
    aggregates::learn_horizons(plan, &mut folds);
    if job.shard.is_none() && made == runs {
        capacity::find(plan, &mut folds, folder, job.jobs, stopped)?;
    }
    let is_sound = kept.is_sound();
    let finish_parts = || {
        timing.finish()?;
        appender.finish()?;
        compact(&series, &parts, &stem, is_sound)?;
        if job.shard.is_none() { write_timing(job) } else { Ok(()) }
    };
    let finish_tables = || tables.map_or(Ok(()), |tables| tables.finish(&folds));
    let (of_parts, of_tables) = pool(job.jobs)?.join(finish_parts, finish_tables);
    of_parts.and(of_tables)?;
    let (damaged, kept) = (kept.damaged(), before);
    Ok(SweepResult { seeds, made, kept, verified, missing, damaged, folds, failures, adaptive })
}

/// Writes what says of the folder whose it is, before any run goes there. From then on it is the
/// latest: a sweep that is killed is gone on with by that name. Returns the aggregates, which have no run yet.
pub(super) fn begin(job: &SweepJob<'_>, terminal: &Terminal) -> Result<Vec<Aggregate>, Error> {
    for error in crate::runs::outdated::remove(job.folder, job.recipe, job.shard.is_some()) {
        terminal.warn(&format!("{error}; it belongs to an earlier sweep"));
    }
    let folds = describe(job)?;
    // Not every file system has links, and no run needs this one.
    if let Err(error) = job.folder.point_latest() {
        let dir = job.folder.dir().display();
        terminal.warn(&format!("{error}; `latest` does not point to {dir}"));
    }
    Ok(folds)
}

/// Writes the scenarios and a manifest without runs.
pub(super) fn describe(job: &SweepJob<'_>) -> Result<Vec<Aggregate>, Error> {
    let SweepJob { plan, recipe, folder, shard, jobs, .. } = *job;
    if shard.is_none() {
        folder.clear()?;
    }
    let scenarios = || {
        recipe.write(folder)?;
        recipe.stems().iter().enumerate().try_for_each(|(index, stem)| {
            let resolved = super::explain::resolved(plan, index);
            let name = format!("{stem}{}", crate::load::catalog::RESOLVED);
            let resolved = crate::load::moved::stored_in(&folder.dir().join(&name), &resolved);
            folder.write(&name, resolved.as_bytes())
        })
    };
    pool(jobs)?.install(|| {
        let deciding = recipe.until.as_ref().map(|until| until.metric.name);
        let (written, folds) = both(scenarios, || aggregates::empty(plan, deciding.as_slice()));
        written?;
        let begun = Ending::begun(recipe, shard, &folds);
        Manifest::of(plan, &begun, jobs).write(folder).map(|()| folds)
    })
}

/// Takes all runs, or as many as are needed.
fn all(
    work: &Work<'_>,
    status: sweep::Status<'_>,
    until: Option<&Precision>,
    kept: &mut Kept,
    taking: &mut Sink<'_>,
) -> Result<(u64, Seeds, Option<Adaptive>), Error> {
    let (seeds, points) = (&work.plan.seeds, work.plan.points.len() as u64);
    let has_tables = taking.tables.is_some();
    let prepare = |made| (has_tables.then(|| Rows::of(work.plan, &made)), made);
    let mut take_all = |places, taking: &mut Sink<'_>| {
        sweep::sweep_with(work, status, places, kept, &prepare, &mut |block, kept| {
            taking.block(block, kept)
        })
    };
    // Whoever names the runs wants just those.
    let Some(until) = until.filter(|_| !work.shard.is_range()) else {
        let places = 0..work.shard.runs(work.plan.runs());
        let made = take_all(places, taking)?;
        return Ok((made, seeds.clone(), None));
    };
    let (most, looks) = (seeds.len(), Precision::looks(seeds.len()));
    let (mut looked, mut made, mut reached) = (0, 0, false);
    let makes_none = work.stopped.load(Ordering::Relaxed);
    for next in &looks {
        let places = work.shard.runs(looked * points)..work.shard.runs(next * points);
        let (planned, fresh) = (places.end, taking.fresh());
        let taken = take_all(places, taking)?;
        // Where none are made, a round of which there is nothing is not begun.
        if makes_none && taken == 0 && looked > 0 {
            break;
        }
        (looked, made) = (*next, made + taken);
        let is_share = taking.tables.is_none();
        if made < planned || (is_share && taking.fresh() > fresh) {
            break;
        }
        let found = || taking.folds.iter().map(|fold| until.found(fold, looks.len() as u32));
        reached = !is_share && found().all(|it| it.is_some_and(|found| until.is_reached(&found)));
        if reached {
            break;
        }
    }
    let found = taking.folds.iter().map(|fold| until.found(fold, looks.len() as u32)).collect();
    let adaptive = Adaptive { until: until.clone(), reached, most, found };
    Ok((made, seeds.first(looked), Some(adaptive)))
}

/// Where runs go.
struct Sink<'a> {
    plan: &'a Plan,
    shard: Shard,
    tables: Option<Tables<'a>>,
    appender: Appender,
    timing: Timing,
    made_on: Record<'a>,
    folds: Vec<Aggregate>,
    failures: Failures,
    progress: Progress<'a>,
    made: u64,
    kept: u64,
    verified: u64,
    next_place: u64,
    missing: Vec<u64>,
}

impl Sink<'_> {
    /// How many runs were made now.
    fn fresh(&self) -> u64 {
        self.made - self.kept
    }

    /// Takes runs, and hands them to the system.
    fn block(
        &mut self,
        block: Vec<&mut (Option<Rows>, RunResult)>,
        kept: &Kept,
    ) -> Result<(), Error> {
        // No run is stored before what it has read, even if the sweep is killed.
        self.made_on.update()?;
        for (rows, made) in block {
            if let (Some(tables), Some(rows)) = (&mut self.tables, rows) {
                tables.append(rows)?;
            }
            self.run(made, kept)?;
        }
        self.timing.flush()?;
        self.appender.flush()
    }

    fn run(&mut self, made: &RunResult, kept: &Kept) -> Result<(), Error> {
        let plan = self.plan;
        self.made += 1;
        if let Some(place) = self.shard.place(made.run) {
            self.skip_to(place);
            self.next_place = place + 1;
        }
        match made.origin {
            Origin::Fresh { wall_ms, worker } => {
                self.verified += u64::from(plan.verify.wants(&made.outcome));
                self.timing.add(made.run, wall_ms, worker, self.shard)?;
                self.appender.append(made.run, &made.word, kept)?;
            }
            Origin::Kept { at_home } => {
                self.kept += 1;
                self.progress.kept();
                if !at_home {
                    self.appender.append(made.run, &made.word, kept)?;
                }
            }
        }
        self.folds[made.point].add(&made.outcome, plan.points[made.point].simulation.setup());
        self.failures.events += made.outcome.events;
        let failure = Failure::of(made);
        let line = failure.as_ref().map(|failure| failure.line(plan)).unwrap_or_default();
        self.progress.taken(made.outcome.verdict, || line);
        failure.into_iter().for_each(|failure| self.failures.add(failure));
        Ok(())
    }

    /// What lies between the last run and this place is missing.
    fn skip_to(&mut self, place: u64) {
        let free = (NAMED - self.missing.len()) as u64;
        let named = self.next_place..place.min(self.next_place + free);
        self.missing.extend(named.map(|place| self.shard.run(place)));
    }
}

/// How long each run took, which is the one thing that no two sweeps agree on.
struct Timing {
    path: PathBuf,
    writer: BufWriter<File>,
}

/// The header of `timing.csv`.
const TIMING_HEADER: &str = "run_id,wall_ms,worker,shard";

impl Timing {
    fn open(folder: &Path, stem: &str) -> Result<Self, Error> {
        let path = folder.join(format!("timing.{stem}.csv"));
        let opened = OpenOptions::new().append(true).create(true).open(&path);
        let mut writer = BufWriter::new(opened.map_err(Error::io("write", &path))?);
        // What a killed process left half said stays a line of its own.
        writer.write_all(b"\n").map_err(Error::io("write", &path))?;
        Ok(Self { path, writer })
    }

    fn add(&mut self, run: u64, wall_ms: f64, worker: usize, shard: Shard) -> Result<(), Error> {
        let wall_ms = number_cell(Some(wall_ms));
        writeln!(self.writer, "{run},{wall_ms},{worker},{shard}")
            .map_err(Error::io("write", &self.path))
    }

    fn flush(&mut self) -> Result<(), Error> {
        self.writer.flush().map_err(Error::io("write", &self.path))
    }

    fn finish(mut self) -> Result<(), Error> {
        self.flush()
    }
}

/// Writes `timing.csv` from what all sweeps of these runs noted.
fn write_timing(job: &SweepJob<'_>) -> Result<(), Error> {
    let home = job.folder.parts();
    let header: Vec<String> = TIMING_HEADER.split(',').map(str::to_owned).collect();
    let mut table = job.folder.lines("timing.csv", &header)?;
    for folder in std::iter::once(&home).chain(job.others.iter().map(|(dir, _)| dir)) {
        for path in timings(folder)? {
            let file = File::open(&path).map_err(Error::io("read", &path))?;
            let (mut file, mut line) = (BufReader::new(file), Vec::new());
            while file.read_until(b'\n', &mut line).map_err(Error::io("read", &path))? > 0 {
                if memchr::memchr_iter(b',', &line).count() + 1 == header.len() {
                    table.add(line.strip_suffix(b"\n").unwrap_or(&line))?;
                    table.add(b"\n")?;
                }
                line.clear();
            }
        }
    }
    table.finish()
}

fn timings(folder: &Path) -> Result<Vec<PathBuf>, Error> {
    let is_timing = |name: &str| name.starts_with("timing.") && name.ends_with(".csv");
    let mut entries = entries(folder)?;
    entries.retain(|entry| entry.file_name().to_str().is_some_and(is_timing));
    Ok(entries.iter().map(DirEntry::path).collect())
}

/// What a folder has, in the order of the names.
pub(super) fn entries(folder: &Path) -> Result<Vec<DirEntry>, Error> {
    let read = || fs::read_dir(folder)?.collect::<Result<Vec<_>, _>>();
    let mut entries = read().map_err(Error::io("read", folder))?;
    entries.sort_by_key(DirEntry::file_name);
    Ok(entries)
}
