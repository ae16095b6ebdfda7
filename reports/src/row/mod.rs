//! Readers of a sweep's CSV tables.
//!
//! The CSV files are this crate's whole interface to the simulator, so reading is strict about what
//! the contract fixes (which columns, which order, what a cell may hold) and tolerant of what it
//! leaves open (any parameter, any metric, further columns at the end). Whatever is wrong is said
//! with file, line and column.

mod cells;
mod pooled;
mod latency;
mod quorums;
mod run;
mod series;
mod service;

pub use cells::open_table;
pub use latency::LatencyRow;
pub use pooled::{FaultRow, HistRow, TimelineRow};
pub use quorums::QuorumRow;
pub use run::{
    CENSORED, Column, Counted, FINGERPRINT, IDENTITY, Point, Run, Runs, VERDICT, Verdict,
};
pub(crate) use run::{MOST_READ, VERDICTS};
pub use series::SeriesRow;
pub use service::ServiceRow;

use crate::error::Error;
use crate::size::{Fit, Frame, Size};
use std::collections::BTreeSet;
use std::path::Path;

/// All tables of one sweep. The optional ones are empty when their file is not there.
#[derive(Clone, Debug, Default)]
pub struct Tables {
    /// `runs.csv`: one row per run.
    pub runs: Runs,
    /// `hist.csv`: pooled latencies per point.
    pub hist: Vec<HistRow>,
    /// `timeline.csv`: what users saw, per point and time bucket.
    pub timeline: Vec<TimelineRow>,
    /// `faults.csv`: when the scripted faults struck.
    pub faults: Vec<FaultRow>,
    /// `quorums.csv`: the exact probability that no quorum is alive.
    pub quorums: Vec<QuorumRow>,
    /// `series.csv`: the curves that each run took of its problem.
    pub series: Vec<SeriesRow>,
    /// How large the charts of these tables are drawn.
    pub size: Size,
    /// Their height and their parts.
    pub fit: Fit,
    /// `service.csv`: what the clients of each region got over time.
    pub service: Vec<ServiceRow>,
}

impl Tables {
    pub(crate) const fn frame(&self) -> Frame {
        Frame { size: self.size, fit: self.fit }
    }

    /// Has charts of them drawn in this frame from now on.
    pub(crate) const fn framed(&mut self, frame: Frame) -> &Self {
        Frame { size: self.size, fit: self.fit } = frame;
        self
    }

    /// What they say of some points, for charts of this size.
    pub(crate) fn of(&self, points: Option<&BTreeSet<String>>, Frame { size, fit }: Frame) -> Self {
        let mut own = Self { size, fit, ..self.clone() };
        let Some(points) = points else { return own };
        own.runs.points.retain(|point| points.contains(&point.id));
        own.hist.retain(|row| points.contains(&row.point_id));
        own.timeline.retain(|row| points.contains(&row.point_id));
        own.service.retain(|row| points.contains(&row.point_id));
        own.faults.retain(|row| points.contains(&row.point_id));
        own.quorums.retain(|row| points.contains(&row.point_id));
        own.series.retain(|row| points.contains(&row.point_id));
        own
    }

    /// Reads `runs.csv` and, where they exist, `hist.csv`, `timeline.csv`, `faults.csv`,
    /// `quorums.csv`, `series.csv` and `service.csv`.
    ///
    /// # Errors
    ///
    /// [`Error::Read`] when `runs.csv` is not there or a file cannot be read, and
    /// [`Error::Syntax`], [`Error::Header`] or [`Error::Cell`] when one breaks the contract.
    pub fn read(dir: &Path) -> Result<Self, Error> {
        Self::with(dir, &|_| TimelineRow::read(&dir.join("timeline.csv")))
    }

    /// Reads them as [`Self::read`] does, but of `timeline.csv`, by far the longest, only what charts
    /// look at: all rows of the `pictured` points, and one of each other.
    pub(crate) fn read_pictured(
        dir: &Path,
        pictured: impl Fn(&Runs) -> BTreeSet<&str> + Sync,
    ) -> Result<Self, Error> {
        let path = dir.join("timeline.csv");
        Self::with(dir, &|runs| {
            let timeline = TimelineRow::read_of(&path, &pictured(runs))?;
            let there: BTreeSet<&str> = timeline.iter().map(|row| row.point_id.as_str()).collect();
            // Where points have no rows, others have the pictures.
            let is_whole = runs.points.iter().all(|point| there.contains(point.id.as_str()));
            if is_whole || timeline.is_empty() { Ok(timeline) } else { TimelineRow::read(&path) }
        })
    }

    /// Reads the long tables side by side.
    fn with(
        dir: &Path,
        timeline: &(dyn Fn(&Runs) -> Result<Vec<TimelineRow>, Error> + Sync),
    ) -> Result<Self, Error> {
        let first = || {
            let runs = Runs::read(&dir.join("runs.csv"))?;
            timeline(&runs).map(|timeline| (runs, timeline))
        };
        let others = || {
            let hist = || HistRow::read(&dir.join("hist.csv"));
            rayon::join(hist, || SeriesRow::read(&dir.join("series.csv")))
        };
        let (first, (hist, series)) = rayon::join(first, others);
        let (runs, timeline) = first?;
        Ok(Self {
            runs,
            hist: hist?,
            timeline,
            faults: FaultRow::read(&dir.join("faults.csv"))?,
            quorums: QuorumRow::read(&dir.join("quorums.csv"))?,
            series: series?,
            size: Size::SCREEN,
            fit: Fit::default(),
            service: ServiceRow::read(&dir.join("service.csv"))?,
        })
    }
}
