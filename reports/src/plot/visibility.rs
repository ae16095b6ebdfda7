//! t-visibility (Bailis et al. 2012): share of reads that see the latest write, by time since it
//! was acknowledged, measured and predicted.

use super::curves::{Curves, Panel, Room, Sample};
use super::palette::{DASHES, INK, MARKERS, SERIES, SERIES_MAX};
use super::scale::{Scale, rough};
use super::series::{Series, by_place, counts, marks, named, subject, trends, with_curve};
use super::shares::{self, Seen};
use super::sheet::{Drawn, Told};
use super::{Chart, Drawing, Undrawn};
use crate::row::{Point, Tables};
use crate::stats::Proportion;

pub(super) const CHART: Chart = Chart {
    name: "visibility",
    question: "How soon do reads see a write (t-visibility)?",
    table: "series.csv",
    feeds: &[SEEN, PREDICTED],
    draw: |tables| Drawing::of(draw(tables)),
};

/// The curve of what was simulated, and that of what was predicted.
const SEEN: &str = "fresh_share";
const PREDICTED: &str = "fresh_share_predicted";
const PLOT: Curves = Curves {
    chart: CHART.name,
    title: "Visibility of writes",
    x: ("time since the write was acknowledged", "ms"),
    y: ("P(read returns it)", "0–1"),
    room: Room { head: 0.0, height: 360.0, names: 250.0 },
};
/// More marks on a curve than this would hide it.
const MARKERS_MAX: usize = 12;

fn draw(tables: &Tables) -> Result<Drawing, Undrawn> {
    let points = with_curve(tables, SEEN)?;
    let shown = named(&tables.runs, points, SERIES_MAX).map(|(point, name)| {
        let marks = spots(tables, point);
        Series { point, name, marks }
    });
    let all = &shown.things;
    let Some(x) = Scale::spanning(marks(all).map(|(_, seen)| seen.x), 10) else {
        return Err(Undrawn::lacking(format!("no read was answered: `{SEEN}` is empty")));
    };
    let low = marks(all).map(|(_, seen)| seen.rate.ends().0).fold(1.0, f64::min);
    let y = Scale::linear(if low < 0.5 { 0.0 } else { 0.5 }, 1.0, 5);
    let told = |seen: &Seen<'_>| {
        Some(format!("{} % at {} ms", rough(seen.rate.share()? * 100.0), rough(seen.x)))
    };
    let prediction = shares::held(all)
        .map(|held| format!(" Dashed: predicted (PBS); {held} intervals hold it."))
        .unwrap_or_default();
    let reads =
        |series: &Series<'_, Seen<'_>>| series.marks.iter().map(|seen| seen.rate.total).sum();
    let told = Told {
        frame: tables.frame(),
        subject: subject(all.iter().map(|series| series.point)),
        description: format!(
            "Share of reads that return the latest acknowledged write. {}.",
            trends(all, "", told)
        ),
        caption: format!(
            "N = {} answered reads per curve, pooled over {} runs and sorted by the time since the \
             newest write before them was acknowledged (on a logarithmic axis, 0 is at the left \
             end). Band: exact 95 % interval at each time, as if the reads of one run were \
             independent.{prediction}",
            counts(all.iter().map(reads)),
            counts(all.iter().map(|series| series.point.runs.len() as u64)),
        ),
        slice: shares::slice(
            all,
            ["since_ms", "reads_count", "fresh_count", "fresh_ratio", "predicted_ratio"],
        ),
    };
    PLOT.draw(&shown, told, (&x, &y), |panel| paint(panel, all))
}

/// How many of a point's reads saw the write, by the time since it; all runs pooled.
fn spots<'a>(tables: &Tables, point: &'a Point) -> Vec<Seen<'a>> {
    by_place(tables, point, &[SEEN, PREDICTED], |rows| {
        let own = |name: &'static str| rows.iter().filter(move |row| row.curve == name);
        let hits = own(SEEN).map(|row| (row.y * row.weight as f64).round() as u64).sum();
        let rate = Proportion { hits, total: own(SEEN).map(|row| row.weight).sum() };
        // The prediction is of the model, and the same in every run.
        let expected = own(PREDICTED).next().map(|row| row.y);
        own(SEEN).next().map(|row| Seen { point, x: row.x, rate, expected })
    })
}

fn paint(panel: &mut Panel<'_, '_>, all: &[Series<'_, Seen<'_>>]) -> Drawn {
    for (index, series) in all.iter().enumerate() {
        let color = SERIES[index];
        let places = series.marks.iter().map(|seen| (seen.x, seen.rate));
        let line = shares::paint(panel, places, (color, 0.2), None)?;
        for at in line.iter().step_by(line.len().div_ceil(MARKERS_MAX).max(1)) {
            panel.marker(MARKERS[index], *at, color)?;
        }
        let predicted = series.marks.iter().filter_map(|seen| Some((seen.x, seen.expected?)));
        let predicted: Vec<(f64, f64)> = predicted.collect();
        if predicted.len() > 1 {
            panel.curve(&predicted, INK, 1.4, DASHES[1])?;
        }
        let Some(end) = line.last() else { continue };
        panel.name(*end, color, &series.name);
        panel.add_sample(Sample::Marker(MARKERS[index]));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::row::{Runs, SeriesRow};

    fn row(run_id: u64, curve: &str, x: f64, y: f64, weight: u64) -> SeriesRow {
        let (point_id, curve) = ("p0".to_owned(), curve.to_owned());
        let [node, x_name] = [String::new(), String::new()];
        SeriesRow { run_id, point_id, curve, node, x, y, weight, x_name }
    }

    #[test]
    fn the_reads_of_all_runs_at_one_time_are_pooled_and_keep_their_prediction() {
        let point = Point {
            id: "p0".to_owned(),
            protocol: "quorum-store".to_owned(),
            fault_script: String::new(),
            params: Vec::new(),
            runs: Vec::new(),
        };
        let series = vec![
            row(0, SEEN, 0.0, 0.5, 10),
            row(0, SEEN, 3.0, 1.0, 4),
            row(0, PREDICTED, 0.0, 0.75, 1_000),
            row(1, SEEN, 0.0, 1.0, 10),
        ];
        let runs = Runs { points: vec![point], ..Runs::default() };
        let tables = Tables { runs, series, ..Tables::default() };
        let spots = spots(&tables, &tables.runs.points[0]);
        let told = |spot: &Seen<'_>| (spot.x, spot.rate.hits, spot.rate.total, spot.expected);
        assert_eq!(
            spots.iter().map(told).collect::<Vec<_>>(),
            [(0.0, 15, 20, Some(0.75)), (3.0, 4, 4, None)]
        );
        let drawing = draw(&tables).expect("a drawing");
        let [picture] = &drawing.pictures[..] else { panic!("{:?}", drawing.left_out) };
        assert!(picture.caption.contains("1 of 1 intervals hold it"), "{}", picture.caption);
        assert!(picture.slice.contains("p0,quorum-store,0,20,15,0.75,"), "{}", picture.slice);
    }
}
