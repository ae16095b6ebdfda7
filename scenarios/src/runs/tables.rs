//! Writes the tables of a sweep's folder.

use std::collections::BTreeMap;

use records::aggregate::Aggregate;
use records::cells::write_row;
use reports::cell::{number_cell, text_cell};
use reports::row::{FaultRow, HistRow, LatencyRow, QuorumRow, SeriesRow, ServiceRow, TimelineRow};
use reports::stats::Bucket;
use sim_core::outcome::Outcome;

use super::decisions;
use crate::base::error::Error;
use crate::base::pool::in_order;
use crate::load::quorums;
use crate::runs::plan::Plan;
use crate::runs::results::{Folder, Lines, bytes, lines};
use crate::runs::sweep::RunResult;
use crate::runs::table::{FAILURES_HEADER, failure_rows, run_row, runs_header, series_rows};
use crate::team::names::Names;

/// Larger sweeps have no `throughput.csv` or `latency-over-time.csv`: nobody looks at each of their points over time.
const MOST_LOADS: usize = 100;

/// The tables that grow with the runs, and the folder for the others.
pub(crate) struct Tables<'a> {
    folder: &'a Folder,
    /// `plan.csv`, `runs.csv`, `failures.csv`, and `series.csv` if there are curves.
    grown: Vec<Lines>,
    /// `decisions.csv` if there are recorded answers, and how its rows begin for each point, after the run.
    decisions: Option<(Lines, Vec<Vec<u8>>)>,
    /// The points of `throughput.csv` and `latency-over-time.csv`, each with the end of its load in nanoseconds, and the
    /// requests that one answer stands for.
    loads: Vec<(usize, [u64; 2])>,
    /// The host names of the points that have machines.
    hosts: BTreeMap<usize, Names>,
}

/// The rows of one run, in the order of [`Tables::grown`]. Any thread can make them.
pub(crate) struct Rows {
    bytes: Vec<u8>,
    /// Where those of each table end.
    ends: [usize; 4],
    /// The run and its point. The bytes after the last end are the rest of its row of `decisions.csv`.
    place: (u64, usize),
}

impl Rows {
    pub(crate) fn of(plan: &Plan, made: &RunResult) -> Self {
        Self::write(plan, made).expect("memory takes every byte")
    }

    fn write(plan: &Plan, RunResult { run, point, outcome, .. }: &RunResult) -> csv::Result<Self> {
        let mut builder = csv::WriterBuilder::new();
        let mut csv = builder.flexible(true).buffer_capacity(1 << 10).from_writer(Vec::new());
        let end = |csv: &mut csv::Writer<Vec<u8>>| csv.flush().map(|()| csv.get_ref().len());
        let row = run_row(*run, *point, plan, outcome);
        // Both tables begin with the run, its point and its seed.
        csv.write_record(row[..3].iter().chain(plan.parameter_cells(*point)))?;
        let of_plan = end(&mut csv)?;
        write_row(&mut csv, row)?;
        let of_runs = end(&mut csv)?;
        for mut row in failure_rows(*run, outcome) {
            let [.., witness] = &mut row;
            *witness = text_cell(&plan.points[*point].names().shown(witness)).into_owned();
            csv.write_record(row)?;
        }
        let of_failures = end(&mut csv)?;
        series_rows(*run, *point, plan, outcome)
            .try_for_each(|row| write_row(&mut csv, row.into()))?;
        let ends = [of_plan, of_runs, of_failures, end(&mut csv)?];
        if decisions::has_rows(plan, &plan.points[*point]) {
            decisions::row(&plan.points[*point], outcome)
                .map_or(Ok(()), |row| write_row(&mut csv, row))?;
        }
        let bytes = csv.into_inner().map_err(csv::IntoInnerError::into_error)?;
        Ok(Self { bytes, ends, place: (*run, *point) })
    }
}

impl<'a> Tables<'a> {
    /// Begins the tables.
    ///
    /// # Errors
    /// When the folder does not take them.
    pub(crate) fn begin(plan: &Plan, folder: &'a Folder) -> Result<Self, Error> {
        let mut header = owned(&["run_id", "point_id", "seed"]);
        header.extend(plan.parameters.iter().map(|parameter| parameter.column.clone()));
        let mut grown = vec![
            folder.lines("plan.csv", &header)?,
            folder.lines("runs.csv", &runs_header(plan))?,
            folder.lines("failures.csv", &owned(&FAILURES_HEADER))?,
        ];
        if plan.points.iter().any(|point| !point.entry.curves.is_empty()) {
            grown.push(folder.lines("series.csv", &owned(&SeriesRow::HEADER))?);
        }
        let exact = quorums::rows(&plan.points);
        if !exact.is_empty() {
            folder.write("quorums.csv", &bytes(&QuorumRow::HEADER, exact))?;
        }
        let mut decisions = None;
        if plan.points.iter().any(|point| point.answers.is_some()) {
            let table = folder.lines(decisions::FILE, &owned(&decisions::HEADER))?;
            decisions = Some((table, decisions::starts(plan)));
        }
        let mut loads = Vec::new();
        if plan.points.len() <= MOST_LOADS
            && plan.points.iter().any(|it| !it.simulation.setup().faults.is_empty())
        {
            for (index, point) in
                plan.points.iter().enumerate().filter(|(_, it)| it.entry.about.is_service)
            {
                let until =
                    point.simulation.workload().until.unwrap_or(point.simulation.setup().horizon);
                loads.push((index, [until.as_nanos(), point.client_batch().into()]));
            }
        }
        let mut hosts = BTreeMap::new();
        for (index, point) in plan.points.iter().enumerate() {
            hosts.extend(point.simulation.programs().map(|_| (index, point.names())));
        }
        Ok(Self { folder, grown, decisions, loads, hosts })
    }

    /// Adds the next run.
    ///
    /// # Errors
    /// When the disk does not take it.
    pub(crate) fn add(&mut self, plan: &Plan, made: &RunResult) -> Result<(), Error> {
        self.append(&Rows::of(plan, made))
    }

    pub(crate) fn append(
        &mut self,
        Rows { bytes, ends, place: (run, point) }: &Rows,
    ) -> Result<(), Error> {
        let mut start = 0;
        for (table, end) in self.grown.iter_mut().zip(*ends) {
            table.add(&bytes[start..end])?;
            start = end;
        }
        if let Some((table, starts)) = self.decisions.as_mut().filter(|_| start < bytes.len()) {
            for part in [format!("{run},").as_bytes(), &starts[*point], &bytes[start..]] {
                table.add(part)?;
            }
        }
        Ok(())
    }

    /// Gives the tables their names and writes those that were folded, on the threads of the caller's pool.
    ///
    /// # Errors
    /// When the disk does not take them.
    pub(crate) fn finish(self, folds: &[Aggregate]) -> Result<(), Error> {
        let Self { folder, mut grown, decisions, loads, hosts } = self;
        if !loads.is_empty() {
            let rows = loads
                .iter()
                .filter_map(|(at, load)| Some(throughput_rows(*at, folds.get(*at)?, *load)));
            folder.write(HistRow::THROUGHPUT_FILE, &bytes(&HistRow::HEADER, rows.flatten()))?;

            let rows = loads.iter().filter_map(|(at, _)| Some(latency_rows(*at, folds.get(*at)?)));
            folder.write(LatencyRow::FILE, &bytes(&LatencyRow::HEADER, rows.flatten()))?;
        }
        grown.extend(decisions.map(|(table, _)| table));
        let write = |file, header: &[&str], rows: fn(&str, &Aggregate) -> Vec<Vec<String>>| {
            let mut table = folder.lines(file, &owned(header))?;
            let of = |index| lines(rows(&format!("p{index}"), &folds[index]));
            in_order(folds.len(), of, |rows| table.add(&rows))?;
            table.finish()
        };
        let (first, second) = rayon::join(
            || {
                write("hist.csv", &HistRow::HEADER, hist_rows)?;
                write("timeline.csv", &TimelineRow::HEADER, timeline_rows)
            },
            || {
                grown.into_iter().try_for_each(Lines::finish)?;
                write("service.csv", &ServiceRow::HEADER, service_rows)?;
                let rows = folds.iter().enumerate().flat_map(|(index, fold)| {
                    fault_rows(&format!("p{index}"), fold, hosts.get(&index))
                });
                folder.write("faults.csv", &bytes(&FaultRow::HEADER, rows))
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

/// The answers in each slice from the first request that was answered to the end of the load. Stored runs have the
/// start of a request only by its slice, so an answer may be counted one slice off.
fn throughput_rows(
    point: usize,
    aggregate: &Aggregate,
    [until_ns, batch]: [u64; 2],
) -> Vec<Vec<String>> {
    let slice_ms = aggregate.slice_ns as f64 / 1e6;
    let mut counts = vec![0; ((until_ns / aggregate.slice_ns) as usize).min(Outcome::BUCKETS)];
    let mut first = None;
    for (index, slice) in aggregate.timeline().enumerate() {
        for bucket in slice.latencies.buckets() {
            first.get_or_insert(index);
            let later = (f64::midpoint(bucket.from, bucket.to) / slice_ms).round() as usize;
            if let Some(count) = counts.get_mut(index + later) {
                *count += bucket.count * batch;
            }
        }
    }
    let row = |(index, count): (usize, &u64)| {
        let [from, to] = [index, index + 1]
            .map(|at| number_cell(Some((at as u64 * aggregate.slice_ns) as f64 / 1e6)));
        vec![format!("p{point}"), HistRow::ANSWERED_AT.to_owned(), from, to, count.to_string()]
    };
    counts.iter().enumerate().skip(first.unwrap_or(0)).map(row).collect()
}

fn latency_rows(point: usize, aggregate: &Aggregate) -> Vec<Vec<String>> {
    let millis = |slice: u16| Some((u64::from(slice) * aggregate.slice_ns) as f64 / 1e6);
    let mut rows = Vec::new();
    for slice in aggregate.service.slices() {
        rows.push(vec![
            format!("p{point}"),
            number_cell(millis(slice.from)),
            number_cell(millis(slice.to)),
            slice.due.to_string(),
            slice.unserved().to_string(),
            number_cell(slice.median_of_due()),
        ]);
    }
    rows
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

fn fault_rows(point: &str, aggregate: &Aggregate, hosts: Option<&Names>) -> Vec<Vec<String>> {
    let row = |fault: &records::aggregate::Scripted| {
        let label = hosts.map_or_else(|| fault.label.clone(), |it| it.shown(&fault.label));
        vec![
            point.to_owned(),
            fault.kind.to_owned(),
            text_cell(&label).into_owned(),
            number_cell(Some(fault.from_ms)),
            number_cell(fault.to_ms),
        ]
    };
    aggregate.scripted.iter().map(row).collect()
}
