//! `runs.csv`: one row per run.
//!
//! The constants below name the fixed columns, for who writes the table too. What stands between
//! them are the parameters of the sweep and the metrics. So a new protocol's metrics need no change here.

use super::cells::{Cells, Table};
use crate::error::Error;
use crate::stats::Observation;
use records::outage::{self, OUTAGE};
use std::collections::BTreeMap;
use std::io;
use std::path::Path;

pub use sim_core::outcome::Verdict;

/// The columns of `runs.csv` before the parameters of the sweep.
pub const IDENTITY: [&str; 5] = ["run_id", "point_id", "seed", "protocol", "fault_script"];

/// The columns between the parameters and the metrics.
pub const VERDICT: [&str; 6] =
    ["verdict", "reason", "assumptions", "first_violation", "first_violation_ms", "violations"];

/// The columns after the metrics. `run_hash` is `trace_hash` with a letter in front: programs for tables take
/// some fingerprints without one for numbers.
pub const FINGERPRINT: [&str; 3] = ["events_count", "trace_hash", "run_hash"];

/// How the name of the column ends that says where a metric is only a lower bound.
pub const CENSORED: &str = "_censored";

/// The verdicts in the order in which tables list them.
pub(crate) const VERDICTS: [Verdict; Verdict::ALL.len()] = [
    Verdict::Pass,
    Verdict::Unsafe,
    Verdict::Stalled,
    Verdict::Inconclusive,
    Verdict::Panicked,
    Verdict::Nondeterministic,
];

/// One run.
#[derive(Clone, Debug, PartialEq)]
pub struct Run {
    /// The seed that decided everything which the scenario left open.
    pub seed: u64,
    /// How it was judged.
    pub verdict: Verdict,
    /// Whether the faults went beyond what the protocol was promised.
    pub exceeded: bool,
    /// The metrics, in the order of [`Runs::metrics`]; `None` is "not applicable".
    pub metrics: Vec<Option<f64>>,
}

/// Where a metric stands in [`Run::metrics`], and the twin that says whether it is censored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Column {
    value: usize,
    twin: Option<usize>,
}

impl Column {
    /// Whether a twin says of each run if the metric is only a lower bound there.
    pub fn may_be_censored(self) -> bool {
        self.twin.is_some()
    }
}

impl Run {
    /// What this run measured of a metric; `None` is "not applicable".
    pub fn observation(&self, column: Column) -> Option<Observation> {
        let flag = column.twin.and_then(|twin| self.metrics[twin]);
        let censored = flag.is_some_and(|flag| flag != 0.0);
        self.metrics[column.value].map(|value| Observation { value, censored })
    }
}

/// One point of the grid: everything that its runs have in common.
#[derive(Clone, Debug, PartialEq)]
pub struct Point {
    /// `point_id`.
    pub id: String,
    /// The protocol's name.
    pub protocol: String,
    /// The scenario's name.
    pub fault_script: String,
    /// The parameters' cells, in the order of [`Runs::params`].
    pub params: Vec<String>,
    /// The runs, in the order of the file.
    pub runs: Vec<Run>,
}

/// How many runs are read with their metrics. Beyond, more of them say nothing new of a distribution, and
/// no machine has room for all.
pub(crate) const MOST_READ: u64 = 1_000_000;

/// Runs of a point that are counted without their metrics.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Counted {
    /// How many have each of the `VERDICTS`.
    pub verdicts: [u64; VERDICTS.len()],
    /// How many of the unsafe ones had faults beyond the assumptions.
    pub exceeded: u64,
}

/// The whole table, by point in order of first appearance.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Runs {
    /// The names of the parameters.
    pub params: Vec<String>,
    /// The names of the metrics, `_censored` twins included.
    pub metrics: Vec<String>,
    /// The points.
    pub points: Vec<Point>,
    /// By point: the runs after the first `MOST_READ`.
    pub counted: BTreeMap<String, Counted>,
}

impl Runs {
    /// How many runs of a point have this verdict.
    pub fn count(&self, point: &Point, verdict: Verdict) -> u64 {
        let own = point.runs.iter().filter(|run| run.verdict == verdict).count() as u64;
        own + self.counted.get(&point.id).map_or(0, |counted| counted.verdicts[verdict as usize])
    }

    /// How many runs a point has.
    pub fn total(&self, point: &Point) -> u64 {
        let counted = self.counted.get(&point.id).map_or(0, |it| it.verdicts.iter().sum());
        point.runs.len() as u64 + counted
    }

    /// Reads `runs.csv`.
    ///
    /// # Errors
    ///
    /// [`Error::Read`] when the file is not there or cannot be read; [`Error::Syntax`],
    /// [`Error::Header`] or [`Error::Cell`] when it breaks the contract, which includes a point
    /// whose rows disagree on protocol, fault script or a parameter.
    pub fn read(path: &Path) -> Result<Self, Error> {
        Self::read_first(path, MOST_READ)
    }

    /// The same with the metrics of the first `most` runs.
    fn read_first(path: &Path, most: u64) -> Result<Self, Error> {
        let Some(table) = Table::open(path)? else {
            let source = io::Error::new(io::ErrorKind::NotFound, "there is no such file");
            return Err(Error::Read { path: path.to_owned(), source });
        };
        let header = &table.header;
        let [_, id, seed, protocol, fault_script] = IDENTITY;
        let [id, seed, protocol, fault_script] =
            header.columns([id, seed, protocol, fault_script])?;
        let [judged, _, assumptions, _, _, violations] = VERDICT;
        let [judged, assumptions, violations, events_count] =
            header.columns([judged, assumptions, violations, FINGERPRINT[0]])?;
        if judged < fault_script {
            return Err(header.error("verdict", "must come after `fault_script`"));
        }
        if events_count < violations {
            return Err(header.error("events_count", "must come after `violations`"));
        }
        let params = fault_script + 1..judged;
        let metrics = violations + 1..events_count;
        let mut index_of: BTreeMap<String, (usize, u64)> = BTreeMap::new();
        let mut points: Vec<Point> = Vec::new();
        let mut counted = BTreeMap::<String, Counted>::new();
        let [of_params, of_metrics] =
            [&params, &metrics].map(|it| header.names[it.clone()].to_vec());
        let read =
            |cells: Cells<'_>| (cells.place() <= most).then(|| cells.numbers(metrics.clone()));
        table.each(read, |cells, metrics| {
            let point_id = cells.text(id);
            let &mut (index, first_line) =
                index_of.entry(point_id.to_owned()).or_insert((points.len(), cells.line()));
            if index == points.len() {
                points.push(Point {
                    id: point_id.to_owned(),
                    protocol: cells.text(protocol).to_owned(),
                    fault_script: cells.text(fault_script).to_owned(),
                    params: params.clone().map(|c| cells.text(c).to_owned()).collect(),
                    runs: Vec::new(),
                });
            }
            let point = &mut points[index];
            let agree = |column: usize, known: &str| {
                if cells.text(column) == known {
                    return Ok(());
                }
                let expected = format!("{known:?}, as on line {first_line} of the same point");
                Err(cells.cell_error(column, expected))
            };
            agree(protocol, &point.protocol)?;
            agree(fault_script, &point.fault_script)?;
            for (column, known) in params.clone().zip(&point.params) {
                agree(column, known)?;
            }
            let (verdict, exceeded) = (verdict(cells, judged)?, exceeded(cells, assumptions)?);
            let Some(metrics) = metrics.transpose()? else {
                let counted = counted.entry(point.id.clone()).or_default();
                counted.verdicts[verdict as usize] += 1;
                counted.exceeded += u64::from(verdict == Verdict::Unsafe && exceeded);
                return Ok(());
            };
            point.runs.push(Run { seed: cells.count(seed)?, verdict, exceeded, metrics });
            Ok(())
        })?;
        Ok(Self { params: of_params, metrics: of_metrics, points, counted })
    }

    /// The index of a metric in [`Run::metrics`].
    pub fn metric(&self, name: &str) -> Option<usize> {
        self.metrics.iter().position(|metric| metric == name)
    }

    /// The index of a parameter in [`Point::params`].
    pub fn param(&self, name: &str) -> Option<usize> {
        self.params.iter().position(|param| param == name)
    }

    /// The values of a metric at a point, in the order of the runs, without those to which it does
    /// not apply. A metric without a `_censored` twin is never censored.
    pub fn observations(&self, point: &Point, metric: &str) -> Vec<Observation> {
        point.runs.iter().filter_map(self.reader(metric)).collect()
    }

    /// Reads a metric from a run. The outage has no column, and is derived from its parts.
    pub(crate) fn reader(&self, metric: &str) -> impl Fn(&Run) -> Option<Observation> + use<> {
        let mut parts: Vec<(Column, bool)> = Vec::new();
        for (name, column) in self.columns() {
            if name == metric || metric == OUTAGE && outage::is_part(name) {
                parts.push((column, outage::is_of_region(name)));
            }
        }
        let [pending, slowest] = ["ops_pending_count", "decide_max_ms"].map(|it| self.column(it));
        move |run| {
            let complete = |column: Option<Column>| {
                run.observation(column?).filter(|seen| !seen.censored).map(|seen| seen.value)
            };
            let part = |&(column, is_of_region): &(Column, bool)| {
                let seen = run.observation(column)?;
                if is_of_region {
                    return Some(outage::of_region(seen, complete(pending), complete(slowest)));
                }
                Some(seen)
            };
            parts.iter().filter_map(part).reduce(outage::larger)
        }
    }

    /// Stores how people write each parameter of each point, such as `crash=frankfurt`. `label` takes the id of a
    /// point and the name of a parameter. The labels follow the cells in [`Point::params`], since released
    /// types cannot get a field.
    pub(crate) fn set_labels(&mut self, label: &dyn Fn(&str, &str) -> Option<String>) {
        for point in &mut self.points {
            point.params.truncate(self.params.len());
            for name in &self.params {
                point.params.push(label(&point.id, name).unwrap_or_default());
            }
        }
    }

    /// The label of a parameter at a point, if one was set.
    pub(crate) fn label<'a>(&self, point: &'a Point, param: usize) -> Option<&'a str> {
        let label = point.params.get(self.params.len() + param)?;
        (!label.is_empty()).then_some(label)
    }

    /// Where a metric stands.
    pub fn column(&self, metric: &str) -> Option<Column> {
        let twin = self.metric(&format!("{metric}{CENSORED}"));
        self.metric(metric).map(|value| Column { value, twin })
    }

    /// The metrics with their columns, in the order of the table, without the `_censored` twins.
    pub fn columns(&self) -> Vec<(&str, Column)> {
        let is_twin = |name: &str| {
            name.strip_suffix(CENSORED).is_some_and(|name| self.metric(name).is_some())
        };
        let own = self.metrics.iter().filter(|name| !is_twin(name));
        own.filter_map(|name| Some((name.as_str(), self.column(name)?))).collect()
    }
}

fn verdict(cells: Cells<'_>, column: usize) -> Result<Verdict, Error> {
    let word = cells.text(column);
    let found = VERDICTS.into_iter().find(|verdict| verdict.word() == word);
    found.ok_or_else(|| {
        let words = VERDICTS.map(Verdict::word).join(", ");
        cells.cell_error(column, format!("one of {words}"))
    })
}

fn exceeded(cells: Cells<'_>, column: usize) -> Result<bool, Error> {
    match cells.text(column) {
        "held" => Ok(false),
        "exceeded" => Ok(true),
        _ => Err(cells.cell_error(column, "held or exceeded")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn runs_beyond_the_limit_are_counted_without_their_metrics() {
        let path = std::env::temp_dir().join(format!("synod-counted-{}.csv", std::process::id()));
        let mut text = "run_id,point_id,seed,protocol,fault_script,verdict,reason,assumptions,\
                        first_violation,first_violation_ms,violations,msgs_count,events_count,trace_hash\n"
            .to_owned();
        for (run, verdict) in ["pass", "unsafe", "pass", "unsafe", "stalled"].iter().enumerate() {
            text += &format!("{run},p0,{run},raft,,{verdict},,exceeded,,,0,7,1,00\n");
        }
        std::fs::write(&path, text).expect("a file");
        let runs = Runs::read_first(&path, 2).expect("a table");
        std::fs::remove_file(&path).expect("the file goes");
        let point = &runs.points[0];
        let counts = [Verdict::Pass, Verdict::Unsafe, Verdict::Stalled, Verdict::Panicked];
        assert_eq!((point.runs.len(), runs.total(point)), (2, 5));
        assert_eq!(counts.map(|verdict| runs.count(point, verdict)), [2, 2, 1, 0]);
        assert_eq!(runs.counted["p0"].exceeded, 1);
    }
}
