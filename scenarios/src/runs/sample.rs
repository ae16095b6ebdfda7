//! Repeats a sample of the stored runs, to check that this build gives the same results.
//!
//! Runs of several builds may stand in one table only if each build would have made all of them. The
//! sample has runs of every part and every point, failures among them, and is the same each time. What
//! is compared is the row of a run: a column that an older build did not have, or had no value for, is
//! no difference.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use rayon::iter::{IntoParallelRefIterator as _, ParallelIterator as _};
use records::guard::guarded;
use reports::row::{FINGERPRINT, VERDICT};
use sim_core::digest::Digest;
use sim_core::outcome::{Outcome, Verdict};

use crate::base::error::Error;
use crate::runs::codec;
use crate::runs::plan::Plan;
use crate::runs::run_log::{Kept, Line};
use crate::runs::table::{run_row, runs_header};

/// Into about how many groups the runs are put, by their parts and again by their points; of each group,
/// the sample has a run that passed and one that failed. So it has all runs of a small sweep.
const GROUPS: usize = 32;

/// How many events the runs of a sample have, up to the last of them: about a second of work.
const MOST_EVENTS: u64 = 2_000_000;

/// How many rows of a table are looked at.
const MOST_ROWS: usize = 100_000;

/// Runs that are to be made again.
pub(crate) struct Sample<'a> {
    plan: &'a Plan,
    header: Vec<String>,
    chosen: BTreeMap<(Group, bool), Stored>,
}

/// What became of a sample that was repeated.
pub(crate) enum Repeated {
    /// So many runs, all as they were stored.
    Identical(usize),
    /// How the first one differs.
    Changed(String),
}

/// A cell of a stored row that this build fills differently.
pub(crate) struct ChangedCell {
    pub(crate) column: String,
    pub(crate) stored: String,
    pub(crate) today: String,
}

/// What a run in the sample stands for.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Group {
    Parts(usize),
    Points(usize),
}

/// A run as it was stored.
#[derive(Clone)]
struct Stored {
    run: u64,
    /// By lot: the run with the least is in the sample.
    lot: u64,
    /// The file that it stands in.
    file: String,
    /// Its cells in the columns of today; empty where it has none.
    row: Vec<String>,
}

impl<'a> Sample<'a> {
    const fn new(plan: &'a Plan, header: Vec<String>) -> Self {
        Self { plan, header, chosen: BTreeMap::new() }
    }

    /// A sample of the runs in these parts.
    ///
    /// # Errors
    /// When a part cannot be read, or not be understood.
    pub(crate) fn of_parts(plan: &'a Plan, mut kept: Kept) -> Result<Self, Error> {
        let mut sample = Self::new(plan, runs_header(plan));
        let parts = kept.count();
        while let Some(line) = kept.next_before(plan.runs())? {
            let part = line.part * GROUPS.min(parts) / parts;
            sample.offer(line.run, part, codec::verdict(&line.outcome), || {
                let outcome = outcome(plan, &line, &kept)?;
                let row = run_row(line.run, plan.locate(line.run).0, plan, &outcome);
                Ok((kept.path(&line).display().to_string(), row))
            })?;
        }
        Ok(sample)
    }

    /// A sample of the runs in `runs.csv`, in which this one is for certain.
    ///
    /// # Errors
    /// When it cannot be read.
    pub(crate) fn of_table(plan: &'a Plan, table: &Path, asked: u64) -> Result<Self, Error> {
        let mut sample = Self::new(plan, runs_header(plan));
        let refused = |error| Error::from(reports::Error::of_csv(table, error));
        let opened = reports::row::open_table(table);
        let mut reader = opened.map_err(|error| refused(error.into()))?;
        let theirs = reader.headers().map_err(refused)?.clone();
        let place = |column: &str| theirs.iter().position(|name| name == column);
        let places: Vec<_> = sample.header.iter().map(|column| place(column)).collect();
        let (run_id, verdict) = (place("run_id"), place("verdict"));
        // Rows stand in the order of their runs.
        for record in reader.records().take(MOST_ROWS.max(asked as usize + 1)) {
            let record = record.map_err(refused)?;
            let cell = |place: Option<usize>| place.and_then(|place| record.get(place));
            let run = cell(run_id).and_then(|run| run.parse().ok());
            // Somebody else may have written the row.
            let Some(run) = run.filter(|run| *run < plan.runs()) else { continue };
            // The one that is asked for stands for itself.
            let part = usize::from(run != asked);
            let word = cell(verdict).unwrap_or_default();
            let verdict = Verdict::ALL.into_iter().find(|verdict| verdict.word() == word);
            sample.offer(run, part, verdict, || {
                let row = places.iter().map(|place| cell(*place).unwrap_or_default().to_owned());
                Ok((table.display().to_string(), row.collect()))
            })?;
        }
        Ok(sample)
    }

    /// Takes a run into the sample, if it is better there than what stands for its part or its point.
    fn offer(
        &mut self,
        run: u64,
        part: usize,
        verdict: Option<Verdict>,
        stored: impl FnOnce() -> Result<(String, Vec<String>), Error>,
    ) -> Result<(), Error> {
        // What differed when it was made twice can differ again.
        if verdict == Some(Verdict::Nondeterministic) {
            return Ok(());
        }
        // A command that only opens stored results executes no program.
        if crate::load::permit::is_withheld(&self.plan.points[self.plan.locate(run).0]) {
            return Ok(());
        }
        let failed = !matches!(verdict, Some(Verdict::Pass | Verdict::Inconclusive));
        let (points, point) = (self.plan.points.len(), self.plan.locate(run).0);
        // Few points are each in several groups, by their seeds.
        let of_points = match GROUPS.div_ceil(points) {
            1 => point * GROUPS / points,
            several => (run % (points * several) as u64) as usize,
        };
        let groups = [Group::Parts(part), Group::Points(of_points)];
        let lot = Digest::of(&run);
        let is_better =
            |group: &Group| self.chosen.get(&(*group, failed)).is_none_or(|known| lot < known.lot);
        let groups: Vec<_> = groups.into_iter().filter(is_better).collect();
        if !groups.is_empty() {
            let (file, row) = stored()?;
            let stored = Stored { run, lot, file, row };
            self.chosen.extend(groups.into_iter().map(|group| ((group, failed), stored.clone())));
        }
        Ok(())
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.chosen.is_empty()
    }

    /// Makes the runs of these builds again, on so many threads. Returns how many there were.
    ///
    /// # Errors
    /// That one goes another way: the first of them. When it was stopped, or there are no threads.
    pub(crate) fn check(
        self,
        engines: &[String],
        jobs: usize,
        stopped: &AtomicBool,
    ) -> Result<usize, Error> {
        let engines = crate::base::diagnostic::clean(&engines.join(", "));
        match self.repeat(jobs, stopped)? {
            Repeated::Identical(runs) => Ok(runs),
            Repeated::Changed(message) => Err(foreign(message, &format!(" ({engines})"))),
        }
    }

    /// Repeats the runs on so many threads.
    pub(crate) fn repeat(self, jobs: usize, stopped: &AtomicBool) -> Result<Repeated, Error> {
        let events = self.header.iter().position(|column| column == "events_count");
        let mut left = Some(MOST_EVENTS);
        let mut runs: BTreeMap<u64, &Stored> = BTreeMap::new();
        for stored in self.chosen.values() {
            let Some(room) = left else { break };
            if runs.insert(stored.run, stored).is_none() {
                let events = events.and_then(|column| stored.row[column].parse().ok());
                let point = &self.plan.points[self.plan.locate(stored.run).0];
                left = room.checked_sub(
                    point.simulation.facts().slowness.saturating_mul(events.unwrap_or(0)),
                );
            }
        }
        let runs: Vec<_> = runs.into_values().collect();
        let pool = crate::base::pool::pool(jobs)?;
        let message = super::watch::watched(1, stopped, &|_| {}, |probes| {
            let differs = |stored: &&Stored| match stopped.load(Ordering::Relaxed) {
                true => None,
                false => probes[0].watch(|| self.differs(stored)).flatten(),
            };
            pool.install(|| runs.par_iter().find_map_first(differs))
        });
        if stopped.load(Ordering::Relaxed) {
            let message = "interrupted before anything was run; nothing was changed".to_owned();
            return Err(Error::Incomplete { message, next: "the same command".into() });
        }
        Ok(message.map_or(Repeated::Identical(runs.len()), Repeated::Changed))
    }

    /// How a run differs that is made again, if it does.
    fn differs(&self, stored: &Stored) -> Option<String> {
        let Stored { run, file, row, .. } = stored;
        let (point, seed) = self.plan.locate(*run);
        let outcome = guarded(self.plan.points[point].simulation.as_ref(), seed);
        let again = run_row(*run, point, self.plan, &outcome);
        let changed = changed_cells(&self.header, row, &again, &outcome);
        let ChangedCell { column, stored, today } = changed.first()?;
        Some(format!(
            "run {run} of {file} differs in this build: {column} was {stored}, and is now {today}"
        ))
    }
}

/// The cells in which today's row of a run, made from this outcome, differs from the stored one.
pub(crate) fn changed_cells(
    header: &[String],
    stored: &[String],
    today: &[String],
    outcome: &Outcome,
) -> Vec<ChangedCell> {
    // The same events may be judged otherwise by a later release.
    let hash = header.iter().position(|column| column == "trace_hash");
    let hash = hash.and_then(|at| u64::from_str_radix(&stored[at], 16).ok());
    let has_its_events = hash.is_some_and(|hash| outcome.has_events_of(hash));
    let mut changed = Vec::new();
    for (column, (was, is)) in header.iter().zip(stored.iter().zip(today)) {
        let is_judgement = VERDICT.iter().chain(&FINGERPRINT[1..]).any(|known| known == column);
        if was.is_empty() || is_same(was, is) || (has_its_events && is_judgement) {
            continue;
        }
        changed.push(ChangedCell {
            column: column.clone(),
            stored: crate::base::diagnostic::clean(was),
            today: if is.is_empty() { "empty".to_owned() } else { is.clone() },
        });
    }
    changed
}

/// Whether two cells say the same. A spreadsheet keeps ten digits of a number that is not whole, and may write
/// a decimal comma.
fn is_same(was: &str, is: &str) -> bool {
    let number = |cell: &str| {
        cell.contains(['.', ',']).then(|| cell.replacen(',', ".", 1).parse::<f64>().ok())
    };
    let close = |was: f64, is: f64| (was - is).abs() <= 1e-9 * was.abs().max(is.abs());
    was == is
        || number(was).flatten().zip(number(is).flatten()).is_some_and(|(was, is)| close(was, is))
}

/// What a part keeps of a run.
///
/// # Errors
/// When this build does not understand it, or parts tell different things of one run.
pub(crate) fn outcome(plan: &Plan, line: &Line, kept: &Kept) -> Result<Outcome, Error> {
    outcome_in(plan, line, &kept.paths())
}

/// The same, from parts with these paths.
pub(crate) fn outcome_in(plan: &Plan, line: &Line, paths: &[PathBuf]) -> Result<Outcome, Error> {
    let (run, (point, seed)) = (line.run, plan.locate(line.run));
    let planned = &plan.points[point];
    let read = |line: &Line| {
        let setup = planned.simulation.setup();
        let outcome = codec::decode(&line.outcome, setup, planned.entry.metrics);
        outcome.filter(|outcome| outcome.seed == seed).ok_or_else(|| {
            let file = paths[line.part].display();
            let message = "is stored in a format that this build cannot read";
            foreign(format!("run {run} of {file} {message}"), "")
        })
    };
    let outcome = read(line)?;
    for other in &line.others {
        let rows = [&outcome, &read(other)?].map(|outcome| run_row(run, point, plan, outcome));
        let mut cells = rows[0].iter().zip(&rows[1]);
        // One build may know of more than the other.
        if cells.any(|(one, other)| one != other && !one.is_empty() && !other.is_empty()) {
            let [one, other] = [line, other].map(|line| paths[line.part].display());
            return Err(Error::Nondeterministic {
                message: format!("run {run} differs between {one} and {other}"),
                next: "repeat this run on both machines and compare the traces: synod trace".into(),
            });
        }
    }
    Ok(outcome)
}

/// That kept runs are none of this build, but of another, which is called so.
fn foreign(message: String, called: &str) -> Error {
    let anew = "synod sweep SCENARIO -o DIR, which repeats all runs";
    Error::Foreign { message, next: format!("use the build that made it{called}, or {anew}") }
}
