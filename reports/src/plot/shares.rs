//! Proportions with confidence intervals, for charts and their CSV.

use super::curves::Panel;
use super::palette::Dash;
use super::series::{Series, marks};
use super::sheet::Failed;
use crate::cell::{Cell, CsvText};
use crate::row::Point;
use crate::stats::Proportion;
use plotters::style::RGBColor;

/// The share and the ends of its interval; empty where nothing was looked at.
pub(super) fn cells(rate: Proportion) -> [Cell; 3] {
    let interval = rate.interval();
    [rate.share(), interval.and_then(|i| i.lo), interval.and_then(|i| i.hi)].map(Cell::number)
}

/// How often something was seen at one place of a curve.
pub(super) struct Seen<'a> {
    pub(super) point: &'a Point,
    pub(super) x: f64,
    pub(super) rate: Proportion,
    /// How often it was to be expected, 0 to 1, if that is known.
    pub(super) expected: Option<f64>,
}

/// How many intervals hold what was expected, as "3 of 4"; `None` if nothing was.
pub(super) fn held(all: &[Series<'_, Seen<'_>>]) -> Option<String> {
    let expected = marks(all).filter_map(|(_, seen)| Some((seen.rate, seen.expected?)));
    let judged: Vec<bool> = expected.map(|(rate, share)| rate.holds(share)).collect();
    let inside = judged.iter().filter(|inside| **inside).count();
    (!judged.is_empty()).then(|| format!("{inside} of {}", judged.len()))
}

/// The data drawn, with these names for the place, how many were looked at, how many of them were
/// so, their share, and what was expected.
pub(super) fn slice(all: &[Series<'_, Seen<'_>>], names: [&str; 5]) -> String {
    let [x, total, hits, ratio, expected] = names;
    let header = ["point_id", "series", x, total, hits, ratio, "ci_lo", "ci_hi", expected];
    let mut csv = CsvText::new(&header);
    for (series, seen) in marks(all) {
        let place = [
            Cell::text(&seen.point.id),
            Cell::text(&series.name),
            Cell::number(seen.x),
            Cell::count(seen.rate.total),
            Cell::count(seen.rate.hits),
        ];
        csv.row(place.into_iter().chain(cells(seen.rate)).chain([Cell::number(seen.expected)]));
    }
    csv.finish()
}

/// Draws shares along an axis, with their intervals as a band, and gives the line. Where nothing
/// was looked at there is no share.
pub(super) fn paint(
    panel: &mut Panel<'_, '_>,
    places: impl Iterator<Item = (f64, Proportion)>,
    (color, opacity): (RGBColor, f64),
    dash: Dash,
) -> Result<Vec<(f64, f64)>, Failed> {
    let known: Vec<_> = places.filter(|(_, rate)| rate.total > 0).collect();
    let lower = known.iter().map(|(x, rate)| (*x, rate.ends().0)).collect();
    let upper = known.iter().map(|(x, rate)| (*x, rate.ends().1)).collect();
    panel.band([lower, upper], color, opacity)?;
    let line = known.iter().filter_map(|(x, rate)| Some((*x, rate.share()?)));
    let line: Vec<(f64, f64)> = line.collect();
    panel.curve(&line, color, 2.0, dash)?;
    Ok(line)
}
