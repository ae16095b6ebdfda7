//! Answers per second over the time of a run with faults, for all points in one frame.

use super::overlay::Overlay;
use super::palette::SERIES_MAX;
use super::scale::{Axis, Scale, rough};
use super::series::{Series, among, counts, marks, named};
use super::sheet::Told;
use super::{Chart, Drawing, Undrawn, over_time};
use crate::cell::{Cell, CsvText};
use crate::row::{HistRow, Point, Tables};

pub(super) const CHART: Chart = Chart {
    name: "throughput-over-time",
    question: "How many requests are answered before, during and after a fault?",
    table: HistRow::THROUGHPUT_FILE,
    feeds: &[HistRow::ANSWERED_AT],
    draw: |tables| Drawing::of(draw(tables, &Default::default())),
};

/// The most values of a line. Narrower buckets would show single blocks.
const BUCKETS: usize = 40;

/// The middle of each bucket in seconds, and its answers per second and run.
fn line(tables: &Tables, point: &Point) -> Vec<(f64, f64)> {
    let own = tables
        .hist
        .iter()
        .filter(|row| row.point_id == point.id && row.metric == HistRow::ANSWERED_AT);
    let rows: Vec<&HistRow> = own.collect();
    let mut line = Vec::new();
    for bucket in rows.chunks_exact(rows.len().div_ceil(BUCKETS)) {
        let (from, to) = (bucket[0].ge_ms / 1e3, bucket[bucket.len() - 1].lt_ms / 1e3);
        let answers: u64 = bucket.iter().map(|row| row.count).sum();
        line.push((
            f64::midpoint(from, to),
            answers as f64 / (to - from) / tables.runs.total(point) as f64,
        ));
    }
    line
}

pub(super) fn draw(tables: &Tables, axes: &[Axis; 2]) -> Result<Drawing, Undrawn> {
    let rows = tables.hist.iter().filter(|row| row.metric == HistRow::ANSWERED_AT);
    let points = among(
        &tables.runs,
        rows.map(|row| row.point_id.as_str()),
        "there is no throughput.csv, which logs and stores have under faults",
    )?;
    let shown = named(&tables.runs, points, SERIES_MAX).map(|(point, name)| Series {
        point,
        name,
        marks: line(tables, point),
    });
    let all = &shown.things;
    let (times, rates) = (marks(all).map(|(_, at)| at.0), marks(all).map(|(_, at)| at.1));
    let x = Scale::linear(0.0, times.clone().fold(0.0, f64::max), 8).adjusted(&axes[0], times);
    let y =
        Scale::linear(0.0, rates.clone().fold(0.0, f64::max) * 1.15, 6).adjusted(&axes[1], rates);
    let last = all
        .iter()
        .filter_map(|it| Some(format!("{}: {} at the end", it.name, rough(it.marks.last()?.1))));
    let told = Told {
        frame: tables.frame(),
        subject: over_time::subject(all),
        description: format!(
            "Answers per second over time. {}.",
            last.collect::<Vec<_>>().join("; ")
        ),
        caption: format!(
            "Mean of N = {} runs, by the time of the answer, without intervals. Shaded: faults.",
            counts(all.iter().map(|it| tables.runs.total(it.point)))
        ),
        slice: CsvText::table(
            marks(all),
            &[
                ("point_id", |(series, _)| Cell::text(&series.point.id)),
                ("series", |(series, _)| Cell::text(&series.name)),
                ("t_ms", |(_, at)| Cell::number(at.0 * 1e3)),
                ("throughput_per_s", |(_, at)| Cell::number(at.1)),
            ],
        ),
    };
    let (x_name, y_name) = (x.name("Time", "s"), y.name("Throughput", "per s"));
    let names = all.iter().map(|it| it.name.clone()).collect();
    let overlay = Overlay {
        chart: [CHART.name, "Throughput over time"],
        names,
        scales: [(x, x_name), (y, y_name)],
        axes,
        foot: 0.0,
    };
    overlay.draw(&shown, told, |panel| {
        over_time::paint(panel, tables, all, |rates| rates.iter().copied().map(Some).collect())
    })
}
