//! `points.csv`: statistics of each point and metric, with confidence intervals.
//!
//! It is for people who do not script: every row stands on its own. A statistic that the sample
//! cannot carry is a row with an empty value, so that its absence is seen, and is repeated as a
//! warning that says how many runs it would need.

use crate::cell::Cell;
use crate::row::{MOST_READ, Point, Runs, VERDICTS};
use crate::stats::{
    CensoredSample, Interval, LEVEL, Observation, Proportion, TooFew, metric_mean,
    percentile_with_interval,
};
use crate::threads::in_order;
use std::io::{self, Write};

/// The percentiles that `points.csv` reports, with the names of their statistics.
const PERCENTILES: [(&str, f64); 3] = [("p50", 0.5), ("p90", 0.9), ("p99", 0.99)];

/// So many warnings are kept; one more says how many others there were.
const WARNINGS_MAX: usize = 10_000;

/// A table as text, and what it could not say.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PointsTable {
    /// The bytes of `points.csv`.
    pub csv: String,
    /// One line per statistic that was refused, such as
    /// `W31 p0 failover_ms p99: too few samples (71 < 299)`.
    pub warnings: Vec<String>,
}

/// Aggregates the runs of every point.
///
/// Columns: `point_id`, `protocol`, `fault_script`, the parameters (`n` and `f` among them),
/// `metric`, `stat`, `samples` (how many runs have the metric), `value`, `ci_lo`, `ci_hi`,
/// `ci_level`, `ci_method`. The metric `verdict` has the statistics `rate_pass`, `rate_unsafe` and
/// so on; each metric of the runs has `mean`, `p50`, `p90` and `p99`, and one with a `_censored`
/// twin also `rate_censored`. A mean over censored values is not identified and left empty.
pub fn points_table(runs: &Runs) -> PointsTable {
    let mut csv = Vec::new();
    let warnings = write_points(runs, None, &mut csv).expect("memory takes every byte");
    PointsTable { csv: String::from_utf8(csv).expect("only text was written"), warnings }
}

/// Writes the table of [`points_table`] a few points at a time, and returns its warnings. Given the
/// `protocols` of the points, what these have in that place is their identity, which gets a last column.
pub(crate) fn write_points(
    runs: &Runs,
    protocols: Option<&[String]>,
    mut out: impl Write + Send,
) -> io::Result<Vec<String>> {
    let mut header: Vec<&str> = vec!["point_id", "protocol", "fault_script"];
    header.extend(runs.params.iter().map(String::as_str));
    header.extend([
        "metric",
        "stat",
        "samples",
        "value",
        "ci_lo",
        "ci_hi",
        "ci_level",
        "ci_method",
    ]);
    header.extend(protocols.map(|_| "identity"));
    let mut csv = csv::Writer::from_writer(&mut out);
    csv.write_record(header.iter().map(|name| Cell::text(name)))?;
    csv.flush()?;
    drop(csv);
    let (mut warnings, mut others) = (Vec::new(), 0);
    let rows = |at| Writer::rows(runs, &runs.points[at], protocols.map(|all| &all[at]));
    in_order(runs.points.len(), rows, |rows| {
        let (bytes, mut own) = rows?;
        others += own.split_off(own.len().min(WARNINGS_MAX - warnings.len())).len();
        warnings.extend(own);
        out.write_all(&bytes)
    })?;
    let total: u64 = runs.points.iter().map(|point| runs.total(point)).sum();
    if total > MOST_READ {
        let kept = "statistics of metrics, and charts of them, take the first";
        warnings.push(format!("W32 {kept} {MOST_READ} of {total} runs"));
    }
    if others > 0 {
        warnings.push(format!("W31 … and {others} more statistics: too few samples"));
    }
    Ok(warnings)
}

/// Writes the rows of one point.
struct Writer {
    csv: csv::Writer<Vec<u8>>,
    /// The cells that all its rows begin with.
    point: Vec<Cell>,
    /// The cell that they end with.
    identity: Option<Cell>,
    warnings: Vec<String>,
}

impl Writer {
    /// The rows of a point, and their warnings.
    fn rows(
        runs: &Runs,
        point: &Point,
        protocol: Option<&String>,
    ) -> io::Result<(Vec<u8>, Vec<String>)> {
        let names = [&point.id, protocol.unwrap_or(&point.protocol), &point.fault_script];
        let identity = protocol.map(|_| Cell::text(&point.protocol));
        let names = names.into_iter().map(|name| Cell::text(name));
        let params = point.params[..runs.params.len()].iter().map(|param| Cell::parameter(param));
        let csv = csv::Writer::from_writer(Vec::new());
        let mut table =
            Self { csv, point: names.chain(params).collect(), identity, warnings: Vec::new() };
        table.verdicts(runs, point)?;
        for (metric, column) in runs.columns() {
            let sample: Vec<Observation> =
                point.runs.iter().filter_map(|run| run.observation(column)).collect();
            table.metric(point, metric, &sample, column.may_be_censored())?;
        }
        Ok((table.csv.into_inner().map_err(csv::IntoInnerError::into_error)?, table.warnings))
    }

    fn verdicts(&mut self, runs: &Runs, point: &Point) -> io::Result<()> {
        for verdict in VERDICTS {
            let rate = Proportion { hits: runs.count(point, verdict), total: runs.total(point) };
            self.rate("verdict", &format!("rate_{verdict}"), rate)?;
        }
        Ok(())
    }

    fn metric(
        &mut self,
        point: &Point,
        metric: &str,
        sample: &[Observation],
        has_twin: bool,
    ) -> io::Result<()> {
        let samples = sample.len() as u64;
        let censored = CensoredSample::new(sample.iter().copied());
        let complete = censored.watched().is_empty();
        let values: Vec<f64> = sample.iter().map(|observation| observation.value).collect();
        let mean = if complete { metric_mean(metric, &values) } else { None };
        let (value, interval) = (mean.map(|mean| mean.value), mean.map(|mean| mean.interval));
        let method = mean.map_or("", |mean| mean.method);
        self.row(metric, "mean", samples, value, interval, method)?;
        for (stat, q) in PERCENTILES {
            let found = if complete {
                percentile_with_interval(censored.ended(), q)
                    .map(|found| (Some(found.value), found.interval))
            } else {
                censored.quantile(q).map(|value| (value, censored.quantile_interval(q)))
            };
            if let Err(too_few) = found {
                self.refuse(point, metric, stat, too_few);
            }
            let (value, interval) = found.ok().unzip();
            self.row(metric, stat, samples, value.flatten(), interval, "order-statistic")?;
        }
        if has_twin {
            self.rate(metric, "rate_censored", censored.censored())?;
        }
        Ok(())
    }

    /// A metric that applies to no run of the point is empty by nature: no warning for it.
    fn refuse(&mut self, point: &Point, metric: &str, stat: &str, too_few: TooFew) {
        if too_few.have > 0 {
            self.warnings.push(format!("W31 {} {metric} {stat}: {too_few}", point.id));
        }
    }

    fn rate(&mut self, metric: &str, stat: &str, rate: Proportion) -> io::Result<()> {
        self.row(metric, stat, rate.total, rate.share(), rate.interval(), "clopper-pearson")
    }

    /// Writes a statistic of a metric, with the number of runs that have it.
    fn row(
        &mut self,
        metric: &str,
        stat: &str,
        samples: u64,
        value: Option<f64>,
        interval: Option<Interval>,
        method: &str,
    ) -> io::Result<()> {
        let known = interval.filter(|i| i.lo.is_some() || i.hi.is_some());
        for cell in &self.point {
            self.csv.write_field(cell)?;
        }
        let cells = [
            Cell::text(metric),
            Cell::text(stat),
            Cell::count(samples),
            Cell::number(value),
            Cell::number(known.and_then(|i| i.lo)),
            Cell::number(known.and_then(|i| i.hi)),
            Cell::number(known.map(|_| LEVEL)),
            Cell::text(known.map_or("", |_| method)),
        ];
        self.csv.write_record(cells.iter().chain(&self.identity))?;
        Ok(())
    }
}
