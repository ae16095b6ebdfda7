//! ROC curve of attack detection: detected attackers against false alarms, by suspicion threshold.
//!
//! The curve tells for every threshold who would have been caught by the suspicion of one run; the
//! numbered marks are the thresholds that were run, with all that an alarm then does to either.

use super::curves::{Curves, Panel, Room, Sample};
use super::palette::{DASHES, INK, MARKERS, SERIES, SERIES_MAX};
use super::scale::{Scale, number, rough};
use super::series::{Line, along, by_place, counts, subject};
use super::sheet::{Anchor, Drawn, SMALL, Sheet, Told};
use super::shown::Shown;
use super::{Chart, Drawing, Undrawn};
use crate::cell::{Cell, CsvText};
use crate::row::{Point, Run, Runs, Tables};
use crate::stats::{Mean, Proportion, bootstrap_mean};
use plotters::style::RGBColor;

pub(super) const CHART: Chart = Chart {
    name: "detector",
    question: "Which alarm threshold separates attackers from honest agents?",
    table: "series.csv",
    feeds: &CURVES,
    draw: |tables| Drawing::of(draw(tables)),
};

/// The parameter that is chosen, the curves over all of its values, and what came of the one chosen.
const THRESHOLD: &str = "protocol_threshold";
const CURVES: [&str; 2] = ["blamed_by_threshold", "caught_by_threshold"];
const ALARMS: [&str; 2] = ["false_alarm_ratio", "detected_ratio"];
const PLOT: Curves = Curves {
    chart: CHART.name,
    title: "Detector",
    x: ("false alarms: honest agents accused", "0–1"),
    y: ("corrupt agents detected", "0–1"),
    room: Room { head: 0.0, height: 340.0, names: 220.0 },
};
/// Numbers that are closer than this stand together, in pixels.
const NEAR: (f64, f64) = (30.0, 17.0);
/// From a mark down to its number and to the right, in pixels.
const BELOW: f64 = 15.0;
const BESIDE: f64 = 6.0;

/// What one threshold does.
struct Spot {
    threshold: f64,
    blamed: Mean,
    caught: Mean,
}

/// The thresholds of one combination of everything else.
struct Series<'a> {
    /// The point whose runs the curve is of: that of the highest threshold, which interferes least.
    point: &'a Point,
    name: String,
    curve: Vec<Spot>,
    chosen: Vec<Spot>,
}

impl Series<'_> {
    fn spots(&self) -> impl Iterator<Item = &Spot> {
        self.curve.iter().chain(&self.chosen)
    }
}

fn draw(tables: &Tables) -> Result<Drawing, Undrawn> {
    let runs = &tables.runs;
    let with_curve = groups(runs).into_iter().filter_map(|line| {
        let &(_, point) = line.last()?;
        let curve = by_threshold(tables, point);
        (!curve.is_empty()).then_some((point, curve, line))
    });
    let shown = Shown::of(with_curve.collect(), SERIES_MAX, "curves");
    let shown = shown.labelled(runs, &[THRESHOLD], |(point, ..)| point);
    let shown = shown.map(|((point, curve, line), name)| {
        let chosen = line.iter().filter_map(|&(x, point)| alarms(runs, point, x)).collect();
        Series { point, name, curve, chosen }
    });
    let all = &shown.things;
    let blamed = || all.iter().flat_map(Series::spots).map(|spot| spot.blamed.value);
    let Some(x) = Scale::decades(blamed(), 10) else {
        let [blamed, caught] = CURVES;
        let missing = format!("there is no series.csv with the curves `{blamed}` and `{caught}`");
        return Err(Undrawn::Lacking(missing));
    };
    if blamed().all(|blamed| blamed == 0.0) {
        let reason = "no honest agent was suspected: there is nothing to trade";
        return Err(Undrawn::lacking(reason));
    }
    let marks = match all.iter().any(|series| !series.chosen.is_empty()) {
        true => {
            " Numbered marks: simulated thresholds, with the effects of alarms; bars: 95 % \
             bootstrap intervals."
        }
        false => "",
    };
    let blames_nobody = |series: &&Series<'_>| series.spots().any(|spot| spot.blamed.value == 0.0);
    let runs = all.iter().filter(blames_nobody).map(|series| series.point.runs.len() as u64);
    let none = match runs.min() {
        Some(total) => {
            let rate = Proportion { hits: 0, total };
            format!(" At the left edge: honest agents were accused in {} runs.", rate.text())
        }
        None => String::new(),
    };
    let told = Told {
        frame: tables.frame(),
        subject: subject(all.iter().map(|series| series.point)),
        description: format!(
            "Corrupt agents detected against false alarms (ROC curve). {}.",
            all.iter().map(trend).collect::<Vec<_>>().join("; ")
        ),
        caption: format!(
            "N = {} runs per curve. Line: the share of agents whose suspicion ever reached each \
             threshold, falling from right to left as it rises, in the runs of the highest one; \
             band: pointwise 95 % bootstrap interval of the detected share.{marks}{none}",
            counts(all.iter().map(|series| series.point.runs.len() as u64)),
        ),
        slice: slice(all),
    };
    PLOT.draw(&shown, told, (&x, &Scale::share()), |panel| paint(panel, all))
}

/// The points that differ in the threshold only, by ascending threshold; each by itself where no
/// threshold was varied.
fn groups(runs: &Runs) -> Vec<Line<'_>> {
    let groups = runs.param(THRESHOLD).map(|param| along(runs, param, &[])).unwrap_or_default();
    match groups.is_empty() {
        true => runs.points.iter().map(|point| vec![(f64::NAN, point)]).collect(),
        false => groups,
    }
}

/// Who would have been blamed and caught at each threshold, over the runs of a point.
fn by_threshold(tables: &Tables, point: &Point) -> Vec<Spot> {
    by_place(tables, point, &CURVES, |rows| {
        let [blamed, caught] = CURVES.map(|curve| {
            let own = rows.iter().filter(|row| row.curve == curve);
            bootstrap_mean(&own.map(|row| row.y).collect::<Vec<_>>())
        });
        Some(Spot { threshold: rows[0].x, blamed: blamed?, caught: caught? })
    })
}

/// Who was blamed and caught in the runs of a point.
fn alarms(runs: &Runs, point: &Point, threshold: f64) -> Option<Spot> {
    let mean = |name: &str| {
        let metric = runs.metric(name)?;
        let values = point.runs.iter().filter_map(|run: &Run| run.metrics[metric]);
        bootstrap_mean(&values.collect::<Vec<_>>())
    };
    let [blamed, caught] = ALARMS.map(mean);
    (!threshold.is_nan()).then_some(Spot { threshold, blamed: blamed?, caught: caught? })
}

/// What the lowest and the highest threshold do, of those that were run if any was.
fn trend(series: &Series<'_>) -> String {
    let percent = |mean: &Mean| format!("{} %", rough(mean.value * 100.0));
    let told = if series.chosen.is_empty() { &series.curve } else { &series.chosen };
    let tell = |spot: &Spot| {
        let (caught, blamed) = (percent(&spot.caught), percent(&spot.blamed));
        format!("threshold {} detects {caught}, with {blamed} false alarms", number(spot.threshold))
    };
    let ends = [told.first(), told.last()].into_iter().flatten().map(tell);
    format!("{}: {}", series.name, ends.collect::<Vec<_>>().join(", "))
}

fn paint(panel: &mut Panel<'_, '_>, all: &[Series<'_>]) -> Drawn {
    let from = panel.x.from();
    let mut numbers = Vec::new();
    for (place, series) in all.iter().enumerate() {
        let color = SERIES[place];
        let at = |spot: &Spot| (spot.blamed.value.max(from), spot.caught.value);
        let edge = |spot: &Spot, end: Option<f64>| (at(spot).0, end.unwrap_or(spot.caught.value));
        let lower = series.curve.iter().map(|spot| edge(spot, spot.caught.interval.lo));
        let upper = series.curve.iter().map(|spot| edge(spot, spot.caught.interval.hi));
        panel.band([lower.collect(), upper.collect()], color, 0.14)?;
        let line: Vec<(f64, f64)> = series.curve.iter().map(at).collect();
        panel.curve(&line, color, 2.0, DASHES[place])?;
        for spot in &series.chosen {
            bars(panel, spot, color)?;
            panel.marker(MARKERS[place], at(spot), color)?;
            let (x, y) = panel.pixel(at(spot));
            let below = (y + BELOW).min(panel.rect.bottom - BELOW / 2.0);
            numbers.push(((x + BESIDE, below), number(spot.threshold)));
        }
        // Low thresholds are on the right, where the names are.
        panel.name(line[0], color, &series.name);
        panel.add_sample(Sample::Line(DASHES[place]));
    }
    write_numbers(panel.sheet, numbers)
}

/// The intervals of a threshold that was run, both ways.
fn bars(panel: &Panel<'_, '_>, spot: &Spot, color: RGBColor) -> Drawn {
    let Spot { blamed, caught, .. } = spot;
    let ends =
        |mean: &Mean| [mean.interval.lo, mean.interval.hi].map(|end| end.unwrap_or(mean.value));
    panel.bar(ends(blamed).map(|x| (x, caught.value)), color, 1.2)?;
    panel.bar(ends(caught).map(|y| (blamed.value, y)), color, 1.2)
}

/// Writes the thresholds at their places; those that are near each other in one line.
fn write_numbers(sheet: &Sheet<'_>, numbers: Vec<((f64, f64), String)>) -> Drawn {
    let mut lines: Vec<((f64, f64), Vec<String>)> = Vec::new();
    for ((x, y), number) in numbers {
        let is_near = |at: &(f64, f64)| (at.0 - x).abs() < NEAR.0 && (at.1 - y).abs() < NEAR.1;
        match lines.iter_mut().find(|(at, _)| is_near(at)) {
            Some((_, known)) if known.contains(&number) => {}
            Some((_, known)) => known.push(number),
            None => lines.push(((x, y), vec![number])),
        }
    }
    for (at, numbers) in lines {
        sheet.text(at, &numbers.join(", "), SMALL, INK, Anchor::Start)?;
    }
    Ok(())
}

fn slice(all: &[Series<'_>]) -> String {
    let rows = all.iter().flat_map(|series| {
        let suspicion = series.curve.iter().map(move |spot| (series, "suspicion", spot));
        suspicion.chain(series.chosen.iter().map(move |spot| (series, "alarm", spot)))
    });
    CsvText::table(
        rows,
        &[
            ("point_id", |(series, ..)| Cell::text(&series.point.id)),
            ("series", |(series, ..)| Cell::text(&series.name)),
            ("source", |(_, source, _)| Cell::text(source)),
            ("threshold", |(.., spot)| Cell::number(spot.threshold)),
            ("blamed_ratio", |(.., spot)| Cell::number(spot.blamed.value)),
            ("blamed_lo", |(.., spot)| Cell::number(spot.blamed.interval.lo)),
            ("blamed_hi", |(.., spot)| Cell::number(spot.blamed.interval.hi)),
            ("caught_ratio", |(.., spot)| Cell::number(spot.caught.value)),
            ("caught_lo", |(.., spot)| Cell::number(spot.caught.interval.lo)),
            ("caught_hi", |(.., spot)| Cell::number(spot.caught.interval.hi)),
        ],
    )
}
