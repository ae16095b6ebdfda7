//! Writes the tables of a sweep's folder.

use reports::cell::{number_cell, text_cell};
use reports::row::{FaultRow, HistRow, QuorumRow, SeriesRow, ServiceRow, TimelineRow};
use reports::stats::Bucket;

use crate::aggregate::Aggregate;
use crate::error::Error;
use crate::plan::Plan;
use crate::quorums;
use crate::results::{Folder, Table, bytes};
use crate::sweep::RunResult;
use crate::table::{FAILURES_HEADER, failure_rows, run_row, runs_header, series_rows};

/// The tables that grow with the runs, and the folder for the others.
pub struct Tables<'a> {
    folder: &'a Folder,
    plan: Table,
    runs: Table,
    series: Option<Table>,
    failures: Table,
}

impl<'a> Tables<'a> {
    /// Begins the tables.
    ///
    /// # Errors
    /// When the folder does not take them.
    pub fn begin(plan: &Plan, folder: &'a Folder) -> Result<Self, Error> {
        let runs = folder.table("runs.csv", &runs_header(plan))?;
        let has_curves = plan.points.iter().any(|point| !point.entry.curves.is_empty());
        let series = has_curves.then(|| folder.table("series.csv", &owned(&SeriesRow::HEADER)));
        let series = series.transpose()?;
        let failures = folder.table("failures.csv", &owned(&FAILURES_HEADER))?;
        let mut header = owned(&["run_id", "point_id", "seed"]);
        header.extend(plan.parameters.iter().map(|parameter| parameter.column.clone()));
        let exact = quorums::rows(&plan.points);
        if !exact.is_empty() {
            folder.write("quorums.csv", &bytes(&QuorumRow::HEADER, exact))?;
        }
        Ok(Self { folder, plan: folder.table("plan.csv", &header)?, runs, series, failures })
    }

    /// Adds the next run.
    ///
    /// # Errors
    /// When the disk does not take it.
    pub fn add(&mut self, plan: &Plan, made: &RunResult) -> Result<(), Error> {
        let ids = [made.run.to_string(), format!("p{}", made.point), made.outcome.seed.to_string()];
        self.plan.row(ids.iter().chain(plan.parameter_cells(made.point)))?;
        self.runs.row(run_row(made.run, made.point, plan, &made.outcome))?;
        if let Some(series) = &mut self.series {
            let mut rows = series_rows(made.run, made.point, plan, &made.outcome);
            rows.try_for_each(|row| series.row(row))?;
        }
        failure_rows(made.run, &made.outcome).into_iter().try_for_each(|row| self.failures.row(row))
    }

    /// Gives the tables their names and writes those that were folded, on the threads of the caller's pool.
    ///
    /// # Errors
    /// When the disk does not take them.
    pub fn finish(self, folds: &[Aggregate]) -> Result<(), Error> {
        let Self { folder, plan, runs, series, failures } = self;
        let grown = [Some(plan), Some(runs), series, Some(failures)];
        let write = |file, header: &[&str], rows: fn(&str, &Aggregate) -> Vec<Vec<String>>| {
            let mut table = folder.table(file, &owned(header))?;
            for (index, aggregate) in folds.iter().enumerate() {
                rows(&format!("p{index}"), aggregate)
                    .into_iter()
                    .try_for_each(|row| table.row(row))?;
            }
            table.finish()
        };
        let (first, second) = rayon::join(
            || {
                write("hist.csv", &HistRow::HEADER, hist_rows)?;
                write("timeline.csv", &TimelineRow::HEADER, timeline_rows)
            },
            || {
                grown.into_iter().flatten().try_for_each(Table::finish)?;
                write("service.csv", &ServiceRow::HEADER, service_rows)?;
                write("faults.csv", &FaultRow::HEADER, fault_rows)
            },
        );
        first.and(second)
    }
}

fn owned(header: &[&str]) -> Vec<String> {
    header.iter().map(|name| (*name).to_owned()).collect()
}

fn hist_rows(point: &str, aggregate: &Aggregate) -> Vec<Vec<String>> {
    let row = |bucket: Bucket| {
        let number = |value| number_cell(Some(value));
        let (from, to) = (number(bucket.from), number(bucket.to));
        vec![point.to_owned(), "decide_ms".to_owned(), from, to, bucket.count.to_string()]
    };
    aggregate.latencies.buckets().map(row).collect()
}

fn timeline_rows(point: &str, aggregate: &Aggregate) -> Vec<Vec<String>> {
    let millis = |ns: u64| number_cell(Some(ns as f64 / 1e6));
    let rows = aggregate.timeline().enumerate().map(|(index, slice)| {
        vec![
            point.to_owned(),
            millis(index as u64 * aggregate.slice_ns),
            millis(aggregate.slice_ns),
            slice.due.to_string(),
            slice.ok.to_string(),
            number_cell(slice.latencies.quantile(0.5)),
            number_cell(slice.latencies.quantile(0.99)),
            number_cell(slice.led().filter(|_| aggregate.has_leader)),
        ]
    });
    rows.collect()
}

fn service_rows(point: &str, aggregate: &Aggregate) -> Vec<Vec<String>> {
    let millis = |slices: u16| Some((u64::from(slices) * aggregate.slice_ns) as f64 / 1e6);
    let rows = aggregate.service.buckets().map(|(region, bucket)| {
        let latencies = ServiceRow::PERCENTILES.map(|percent| bucket.percentile(percent));
        let censored = latencies.iter().position(|it| it.is_some_and(|(_, is_bound)| is_bound));
        let censored = censored.map(|at| ServiceRow::PERCENTILES[at] as f64);
        let [due, ok] = [bucket.due, bucket.in_time()].map(|count| Some(count as f64));
        let numbers = [millis(bucket.from), millis(bucket.to - bucket.from), due, ok, censored];
        let numbers = numbers.into_iter().chain(latencies.map(|it| Some(it?.0)));
        [point.to_owned(), text_cell(region).into_owned()]
            .into_iter()
            .chain(numbers.map(number_cell))
            .collect()
    });
    rows.collect()
}

fn fault_rows(point: &str, aggregate: &Aggregate) -> Vec<Vec<String>> {
    let row = |fault: &crate::aggregate::Scripted| {
        vec![
            point.to_owned(),
            fault.kind.to_owned(),
            text_cell(&fault.label).into_owned(),
            number_cell(Some(fault.from_ms)),
            number_cell(fault.to_ms),
        ]
    };
    aggregate.scripted.iter().map(row).collect()
}
