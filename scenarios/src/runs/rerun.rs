//! Finds a stored run in the folder of its sweep.
//!
//! The folder holds the recipe of its sweep, so the sweep is planned again and the run's number
//! tells its point and its seed.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::atomic::AtomicBool;

use sim_core::outcome::Outcome;

use crate::base::edit::Edits;
use crate::base::error::Error;
use crate::load::identity::is_called;
use crate::load::point::Point;
use crate::load::scenario::{Scenario, selection};
use crate::runs::plan::Plan;
use crate::runs::plan_file::{self, PlanFile};
use crate::runs::results::ENGINE;
use crate::runs::sample::{ChangedCell, Sample, changed_cells};
use crate::runs::table::{run_row, runs_header};

/// A run of a sweep, and what its row says.
pub(crate) struct Recorded {
    /// The scenario.
    pub scenario: Scenario,
    /// The point.
    pub point: Point,
    /// Its place among the points of the scenario.
    pub place: usize,
    /// The seed.
    pub seed: u64,
    /// The verdict.
    pub verdict: String,
    /// The fingerprint, as 16 hexadecimal digits.
    pub trace_hash: String,
    /// Whether all runs of the sweep are of builds that are called as this one.
    pub is_ours: bool,
}

/// Finds a run by its number.
///
/// # Errors
/// When the folder is none of a finished sweep, or has no such run.
pub(crate) fn find(folder: &Path, run: u64) -> Result<Recorded, Error> {
    let row = row(folder, run)?;
    let cell = |column: &str| row.get(column).cloned().unwrap_or_default();
    let (verdict, trace_hash) = (cell("verdict"), cell("trace_hash"));
    let recipe = PlanFile::read(folder)?;
    let mut plan = recipe.plan_in(folder, None)?;
    // Somebody else may have written the row.
    if run >= plan.runs() {
        let (shown, runs) = (folder.display(), plan.runs());
        let message = format!("the sweep in {shown} has no run {run}: it has {runs} runs");
        return Err(Error::usage(message, format!("--run N, with N from 0 to {}", runs - 1)));
    }
    let (at, seed) = plan.locate(run);
    let owner = plan.ranges.iter().position(|range| range.contains(&at));
    let owner = owner.ok_or_else(|| Error::Internal("a point belongs to no scenario".into()))?;
    let place = at - plan.ranges[owner].start;
    let (scenario, point) = (plan.scenarios.swap_remove(owner), plan.points.swap_remove(at));
    let is_ours = recipe.engines.iter().all(|engine| engine == ENGINE);
    Ok(Recorded { scenario, point, place, seed, verdict, trace_hash, is_ours })
}

/// Makes a sample of the runs of a sweep again, with this one among them.
///
/// # Errors
/// That this build makes other runs, with the first that differs.
pub(crate) fn check(folder: &Path, run: u64) -> Result<(), Error> {
    let recipe = PlanFile::read(folder)?;
    let plan = recipe.plan_in(folder, None)?;
    let jobs = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
    let sample = Sample::of_table(&plan, &folder.join("runs.csv"), run)?;
    sample.check(&recipe.engines, jobs, &AtomicBool::new(false)).map(|_| ())
}

/// A stored row beside today's run of it.
pub(crate) struct StoredRow {
    /// The versions that made the runs of its table.
    pub(crate) engines: Vec<String>,
    cells: BTreeMap<String, String>,
    /// What today's run has otherwise.
    pub(crate) changed: Vec<ChangedCell>,
}

impl StoredRow {
    /// Reads the row of a run of this plan, and compares it with today's outcome.
    pub(crate) fn read(
        folder: &Path,
        plan: &Plan,
        run: u64,
        today: &Outcome,
    ) -> Result<Self, Error> {
        let (cells, header) = (row(folder, run)?, runs_header(plan));
        let stored: Vec<String> =
            header.iter().map(|column| cells.get(column).cloned().unwrap_or_default()).collect();
        let again = run_row(run, plan.locate(run).0, plan, today);
        let changed = changed_cells(&header, &stored, &again, today);
        Ok(Self { engines: plan_file::check(folder)?, cells, changed })
    }

    /// A cell, safe to print; empty where the table has none.
    pub(crate) fn cell(&self, column: &str) -> String {
        self.cells.get(column).map(|cell| crate::base::diagnostic::clean(cell)).unwrap_or_default()
    }
}

/// The first run of a sweep that failed, or else the one that is furthest from a missed limit, or else its first one;
/// of those with this seed, and of the configurations with these identities, if any are given.
pub(crate) fn most_telling(
    folder: &Path,
    seed: Option<u64>,
    only: &[String],
) -> Result<u64, Error> {
    let plan =
        if only.is_empty() { None } else { Some(PlanFile::read(folder)?.plan_in(folder, None)?) };
    let points = plan.as_ref().map_or(&[][..], |plan| &plan.points);
    selection::check_names(only, points.iter())?;
    let is_selected = |run: &u64| {
        let point = plan.as_ref().filter(|plan| *run < plan.runs()).map(|plan| plan.locate(*run).0);
        only.is_empty() || point.is_some_and(|at| only.iter().any(|it| is_called(&points[at], it)))
    };

    let path = folder.join("runs.csv");
    let refused = |error| Error::from(reports::Error::of_csv(&path, error));
    let mut reader = reports::row::open_table(&path).map_err(|error| refused(error.into()))?;
    let header = reader.headers().map_err(refused)?.clone();
    let columns = ["run_id", "seed", "verdict"].map(|name| header.iter().position(|it| it == name));
    let (mut chosen, worst) = (None, super::last_failure::worst_run(folder));
    for record in reader.records() {
        let record = record.map_err(refused)?;
        let [run, own, verdict] =
            columns.map(|at| at.and_then(|at| record.get(at)).unwrap_or_default());
        let run = run
            .parse()
            .ok()
            .filter(is_selected)
            .filter(|_| seed.is_none() || own.parse().ok() == seed);
        if let Some(run) = run.filter(|_| !["pass", "inconclusive"].contains(&verdict)) {
            return Ok(run);
        }
        if run.is_some() && (chosen.is_none() || run == worst) {
            chosen = run;
        }
    }
    let message = format!("{} has no such run", path.display());
    chosen.ok_or(Error::usage(message, "synod trace SCENARIO --seed N"))
}

/// That `verb` was given the folder of a sweep and no run of it.
pub(crate) fn which(verb: &str, folder: &Path) -> Error {
    let shown = folder.display();
    let message = format!("{shown} is the folder of a sweep; choose a run with --run or --only");
    Error::usage(message, format!("synod {verb} {shown} --run 0"))
}

/// The cells of a run by column.
fn row(folder: &Path, run: u64) -> Result<BTreeMap<String, String>, Error> {
    let path = folder.join("runs.csv");
    let refused = |error| Error::from(reports::Error::of_csv(&path, error));
    let opened = reports::row::open_table(&path);
    let mut reader = opened.map_err(|error| refused(error.into()))?;
    let header = reader.headers().map_err(refused)?.clone();
    let column = header.iter().position(|name| name == "run_id");
    let mut rows = 0_u64;
    for record in reader.records() {
        let record = record.map_err(refused)?;
        let id = column.and_then(|column| record.get(column));
        if id.and_then(|id| id.parse().ok()) == Some(run) {
            let cells = header.iter().zip(&record);
            return Ok(cells.map(|(name, cell)| (name.to_owned(), cell.to_owned())).collect());
        }
        rows += 1;
    }
    let (shown, dir) = (path.display(), folder.display());
    let (message, next) = match rows {
        0 => (
            format!("{shown} has no runs"),
            format!("synod sweep --resume {dir}, which creates them"),
        ),
        _ => (
            format!("{shown} has no run {run}; it has {rows} runs"),
            format!("--run N, with N from 0 to {}", rows - 1),
        ),
    };
    Err(Error::usage(message, next))
}

/// The configurations that a command selects among stored runs. Any other edit is refused.
pub(crate) fn selected(edits: &Edits, command: &str) -> Result<Vec<String>, Error> {
    let names: Option<Vec<_>> = edits.set.iter().map(selection::names_in).collect();
    names.filter(|_| edits.profile.is_none()).map(|names| names.concat()).ok_or_else(|| {
        let message = "a stored run cannot be given other settings";
        Error::usage(message, format!("synod {command} SCENARIO --seed N, with them"))
    })
}
