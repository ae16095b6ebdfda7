//! Median latency by the time of the request, for all points in one frame.
//!
//! A median hides a minority of requests that were never served, and does not exist for a majority. So each point
//! with such requests gets a lane below the axes, which shows their share over time.

use super::curves::Panel;
use super::label::{shorten, width};
use super::over_time::{self, Line};
use super::overlay::Overlay;
use super::palette::{GRID, INK, SERIES, SERIES_MAX};
use super::scale::{Axis, Scale, number, rough};
use super::series::{Series, among, counts, marks, named};
use super::sheet::{Anchor, Drawn, LINE, Rect, SMALL, Told, X_LABELS};
use super::{Chart, Drawing, Undrawn};
use crate::cell::{Cell, CsvText};
use crate::row::{LatencyRow, Tables};

pub(super) const CHART: Chart = Chart {
    name: "latency-over-time",
    question: "How long do requests take before, during and after a fault?",
    table: LatencyRow::FILE,
    feeds: &["p50_ms", "unserved_count"],
    draw: |tables| Drawing::of(draw(tables, &Default::default())),
};

const LACKING: &str = "there are no rows in latency-over-time.csv, which logs and stores have under faults since 0.1.8";

/// The height of the bar of a slice in which no request was served.
const BAR: f64 = 10.0;
/// The least height of a bar, which keeps a single request visible.
const LEAST_BAR: f64 = 1.5;
/// The height of a lane: its label and its bars.
const LANE: f64 = LINE + BAR + 6.0;
/// A time without requests is a pause, and not chance, if this many were to be expected in it.
const PAUSE_REQUESTS: f64 = 10.0;

pub(super) fn draw(tables: &Tables, axes: &[Axis; 2]) -> Result<Drawing, Undrawn> {
    let rows = LatencyRow::stored_in(&tables.hist);
    let points = among(&tables.runs, rows.iter().map(|row| row.point_id.as_str()), LACKING)?;
    let shown = named(&tables.runs, points, SERIES_MAX).map(|(point, name)| Series {
        point,
        name,
        marks: rows.iter().filter(|row| row.point_id == point.id).cloned().collect(),
    });
    let all: &[Series<'_, LatencyRow>] = &shown.things;

    let times = marks(all).map(|(_, row)| row.to_ms / 1e3);
    let x = Scale::linear(0.0, times.clone().fold(0.0, f64::max), 8).adjusted(&axes[0], times);
    let medians = marks(all).filter_map(|(_, row)| row.p50_ms);
    let highest = medians.clone().fold(0.0, f64::max);
    let y = Scale::linear(0.0, highest * 1.15, 6).adjusted(&axes[1], medians);

    let lanes = all.iter().filter(|it| unserved(&it.marks).is_some()).count();
    let (x_name, y_name) = (x.name("Time of the request", "s"), y.name("Median latency", "ms"));
    let overlay = Overlay {
        chart: [CHART.name, "Latency over time"],
        names: all.iter().map(|it| it.name.clone()).collect(),
        scales: [(x, x_name), (y, y_name)],
        axes,
        foot: lanes as f64 * LANE,
    };
    overlay.draw(&shown, texts(tables, all, lanes > 0), |panel| {
        over_time::paint(panel, tables, all, line)?;
        paint_lanes(panel, all)
    })
}

fn texts(tables: &Tables, all: &[Series<'_, LatencyRow>], has_lanes: bool) -> Told {
    let mut findings = Vec::new();
    for series in all {
        let highest = series.marks.iter().filter_map(|row| row.p50_ms).reduce(f64::max);
        let mut parts: Vec<String> = Vec::new();
        parts.extend(unserved(&series.marks));
        parts.extend(highest.map(|median| format!("drawn up to {} ms", rough(median))));
        findings.push(format!("{}: {}", series.name, parts.join(", ")));
    }

    let runs = counts(all.iter().map(|it| tables.runs.total(it.point)));
    let mut caption =
        format!("Median of the requests of N = {runs} runs, without intervals. Shaded: faults.");
    if has_lanes {
        caption += " Bars: the share of unserved requests (unanswered, refused, lost, or held back by a waiting \
                    client). They count as the slowest, so a line stops where they are the majority.";
    }

    Told {
        frame: tables.frame(),
        subject: over_time::subject(all),
        description: format!("Median latency over time. {}.", findings.join("; ")),
        caption,
        slice: CsvText::table(
            marks(all),
            &[
                ("point_id", |(series, _)| Cell::text(&series.point.id)),
                ("series", |(series, _)| Cell::text(&series.name)),
                ("t_ms", |(_, row)| Cell::number(f64::midpoint(row.from_ms, row.to_ms))),
                ("due_count", |(_, row)| Cell::count(row.due_count)),
                ("unserved_count", |(_, row)| Cell::count(row.unserved_count)),
                ("p50_ms", |(_, row)| Cell::number(row.p50_ms)),
            ],
        ),
    }
}

/// Such as "12 of 800 unserved"; `None` if all requests were served.
fn unserved(rows: &[LatencyRow]) -> Option<String> {
    let due: f64 = rows.iter().map(|row| row.due_count as f64).sum();
    let count: f64 = rows.iter().map(|row| row.unserved_count as f64).sum();
    (count > 0.0).then(|| format!("{} of {} unserved", number(count), number(due)))
}

/// The line through the medians. It does not bridge a pause, since the clients of a closed loop pause in an outage.
fn line(rows: &[LatencyRow]) -> Line {
    let usual_count = rows.iter().map(|row| row.due_count as f64).sum::<f64>() / rows.len() as f64;
    let are_joined = |row: &LatencyRow, next: &LatencyRow| {
        let empty_slices = (next.from_ms - row.to_ms) / (row.to_ms - row.from_ms);
        row.p50_ms.is_some() && next.p50_ms.is_some() && empty_slices * usual_count < PAUSE_REQUESTS
    };
    let vertex = |row: &LatencyRow, t_ms: f64| row.p50_ms.map(|median| (t_ms / 1e3, median));

    // A piece reaches the outer edges of its slices, so that a single slice has a length too.
    let mut line = Line::new();
    for piece in rows.chunk_by(are_joined) {
        let (first, last) = (&piece[0], &piece[piece.len() - 1]);
        line.push(vertex(first, first.from_ms));
        for row in piece {
            line.push(vertex(row, f64::midpoint(row.from_ms, row.to_ms)));
        }
        line.push(vertex(last, last.to_ms));
        line.push(None);
    }
    line
}

fn paint_lanes(panel: &Panel<'_, '_>, all: &[Series<'_, LatencyRow>]) -> Drawn {
    let (sheet, frame) = (panel.sheet, panel.rect);
    let mut bottom = frame.bottom + X_LABELS;
    for (series, colour) in all.iter().zip(SERIES) {
        let Some(count) = unserved(&series.marks) else { continue };
        bottom += LANE;

        let room = frame.right - frame.left - width(&count, SMALL);
        let label = format!("{}: {count}", shorten(&series.name, SMALL, room));
        sheet.text((frame.left, bottom - BAR - LINE / 2.0), &label, SMALL, INK, Anchor::Start)?;
        sheet.line(&Rect { top: bottom - BAR, bottom, ..frame }.outline(), GRID, 1.0)?;

        for row in series.marks.iter().filter(|row| row.unserved_count > 0) {
            let [left, right] =
                [row.from_ms, row.to_ms].map(|t_ms| panel.pixel((t_ms / 1e3, 0.0)).0);
            let share = row.unserved_count as f64 / row.due_count as f64;
            let bar = Rect { left, right, top: bottom - (share * BAR).max(LEAST_BAR), bottom };
            // Both edges of a slice outside the range of the axis fall on the end of that axis.
            if right > left {
                sheet.fill(&bar.outline()[..4], colour, 1.0)?;
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn line_stops_at_unserved_slices_and_pauses() {
        let slices = [(0.0, true), (1.0, true), (2.0, false), (3.0, true), (6.0, true)];
        let rows = slices.map(|(second, is_served): (f64, bool)| LatencyRow {
            point_id: "p0".to_owned(),
            from_ms: second * 1e3,
            to_ms: (second + 1.0) * 1e3,
            due_count: 20,
            unserved_count: if is_served { 0 } else { 20 },
            p50_ms: is_served.then_some(5.0),
        });

        let mut times: Vec<Vec<f64>> = Vec::new();
        for piece in line(&rows).split(Option::is_none).filter(|piece| !piece.is_empty()) {
            times.push(piece.iter().flatten().map(|at| at.0).collect());
        }
        assert_eq!(times, [vec![0.0, 0.5, 1.5, 2.0], vec![3.0, 3.5, 4.0], vec![6.0, 6.5, 7.0]]);
    }
}
