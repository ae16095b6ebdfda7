//! Operation latency: distribution function over all operations of a point.
//!
//! Operations that were never answered are part of the denominator, so a curve stops at the
//! answered share. A protocol that answers half of its operations quickly does not look fast here.

use super::curves::Panel;
use super::dots::visible;
use super::overlay::Overlay;
use super::palette::{DASHES, SERIES, SERIES_MAX};
use super::scale::{Axis, Scale, number, rough};
use super::series::{among, counts, named, subject};
use super::sheet::{Drawn, Told};
use super::{Chart, Drawing, Undrawn};
use crate::cell::{Cell, CsvText};
use crate::row::{HistRow, Point, Tables};
use crate::stats::{Proportion, percent};

pub(super) const CHART: Chart = Chart {
    name: "latency-cdf",
    question: "How long do operations take?",
    table: "hist.csv",
    feeds: &[METRIC],
    draw: |tables| Drawing::of(draw(tables, &Default::default())),
};

/// The metric of `hist.csv` that is drawn.
const METRIC: &str = "decide_ms";
/// One curve.
struct Series<'a> {
    point: &'a Point,
    label: String,
    /// (latency in ms, operations answered by then).
    steps: Vec<(f64, u64)>,
    /// The latency in ms from which on those of each step were answered.
    begins: Vec<f64>,
    /// How many operations were started; `None` when `runs.csv` does not say.
    started: Option<u64>,
}

impl Series<'_> {
    fn answered(&self) -> u64 {
        self.steps.last().map_or(0, |&(_, count)| count)
    }

    /// What the shares are of. An answer that `runs.csv` does not know of still counts as
    /// started.
    fn total(&self) -> u64 {
        self.started.unwrap_or(0).max(self.answered())
    }

    fn unanswered(&self) -> Proportion {
        Proportion { hits: self.total() - self.answered(), total: self.total() }
    }

    /// The curve: a share rises within the bucket of those who were answered there, and where nobody
    /// was it stays.
    fn outline(&self) -> Vec<(f64, f64)> {
        let total = self.total() as f64;
        let mut points = vec![(self.steps[0].0, 0.0)];
        for (begin, &(ms, count)) in self.begins.iter().zip(&self.steps) {
            let (reached, share) = points[points.len() - 1];
            if *begin > reached {
                points.push((*begin, share));
            }
            points.push((ms, count as f64 / total));
        }
        points
    }

    /// How many were not answered.
    fn remark(&self) -> String {
        let unanswered = self.unanswered();
        match self.started {
            None => "unanswered: no data".to_owned(),
            Some(_) if unanswered.hits == 0 => {
                format!("0 of {} unanswered", number(unanswered.total as f64))
            }
            Some(_) => {
                format!("▷ {} % unanswered", percent(unanswered.share().unwrap_or(0.0)))
            }
        }
    }

    /// Where the axis need not begin later: a thousandth of the operations are answered by then.
    /// One extremely fast answer should not squeeze all curves to the right.
    fn start(&self) -> f64 {
        let thousandth = self.total().div_ceil(1000);
        self.steps.iter().find(|&&(_, count)| count >= thousandth).map_or(self.steps[0].0, |s| s.0)
    }

    /// The median over all operations started, where so many were answered.
    fn median(&self) -> Option<f64> {
        let half = self.total().div_ceil(2);
        self.steps.iter().find(|&&(_, count)| count >= half).map(|&(ms, _)| ms)
    }
}

/// The end of the bucket of those who need not wait: a nanosecond, in ms.
const AT_ONCE_MS: f64 = 1e-6;

pub(super) fn draw(tables: &Tables, axes: &[Axis; 2]) -> Result<Drawing, Undrawn> {
    if tables.hist.is_empty() {
        return Err(Undrawn::lacks_table("hist.csv"));
    }
    let rows = tables.hist.iter().filter(|row| row.metric == METRIC);
    let lacking = format!("hist.csv has no `{METRIC}` of a point of runs.csv");
    let points = among(&tables.runs, rows.map(|row| row.point_id.as_str()), &lacking)?;
    let shown = named(&tables.runs, points, SERIES_MAX);
    let shown = shown.map(|(point, label)| series(tables, point, label));
    let all = &shown.things;
    let latencies = all.iter().flat_map(|s| [s.start(), s.steps[s.steps.len() - 1].0]);
    // What is answered at once has no place on an axis of decades, and lies at its left end.
    let slow = latencies.clone().filter(|ms| *ms > AT_ONCE_MS);
    // Where that is true of all, any axis will do.
    let x = Scale::spanning(slow.clone(), 10)
        .unwrap_or_else(|| Scale::linear(0.0, 1.0, 5))
        .adjusted(&axes[0], slow);
    let horizon = tables.timeline.iter().map(|row| row.t_ms + row.bucket_ms).fold(0.0, f64::max);
    let horizon = match horizon > 0.0 {
        true => format!(" Horizon {} s of simulated time.", rough(horizon / 1000.0)),
        false => String::new(),
    };
    let medians = all.iter().map(|s| {
        let median = match s.median() {
            Some(ms) => format!("half are answered within {} ms", rough(ms)),
            None => "fewer than half are answered".to_owned(),
        };
        format!("{}: {median}, {}", s.label, s.remark().trim_start_matches("▷ "))
    });
    let told = Told {
        frame: tables.frame(),
        subject: subject(all.iter().map(|s| s.point)),
        description: format!(
            "Distribution of operation latency. {}.",
            medians.collect::<Vec<_>>().join("; ")
        ),
        caption: format!(
            "N = {} operations per curve, pooled over {} runs. No interval: operations of one run \
             are not independent. Operations never answered are in the denominator, so a curve \
             ends (▷) at the answered share.{horizon}",
            counts(all.iter().map(|s| s.total())),
            counts(all.iter().map(|s| s.point.runs.len() as u64)),
        ),
        slice: slice(all),
    };
    // The last nine leaves ten operations above it.
    let fewest = all.iter().map(Series::total).min().unwrap_or(0);
    let shows_tail = axes[1].is_logarithmic == Some(true);
    let y = if shows_tail {
        Scale::nines(fewest.clamp(100, 1_000_000).ilog10() as usize - 1)
    } else {
        Scale::share().in_percent(true).adjusted(&axes[1], std::iter::empty())
    };
    let name = |s: &Series<'_>| {
        if s.started.is_some() && s.unanswered().hits == 0 {
            s.label.clone()
        } else {
            format!("{} ({})", s.label, s.remark())
        }
    };
    let x_name = x.name("Latency", "ms");
    let overlay = Overlay {
        chart: [CHART.name, "Operation latency"],
        names: all.iter().map(name).collect(),
        scales: [(x, x_name), (y, "Operations answered".to_owned())],
        axes,
        foot: 0.0,
    };
    overlay.draw(&shown, told, |panel| paint(panel, all, shows_tail))
}

fn series<'a>(tables: &Tables, point: &'a Point, label: String) -> Series<'a> {
    let mut count = 0;
    let own = |row: &&HistRow| row.point_id == point.id && row.metric == METRIC;
    let buckets = || tables.hist.iter().filter(own);
    let begins = buckets().map(|row| row.ge_ms).collect();
    let steps = buckets()
        .map(|row| {
            count += row.count;
            (row.lt_ms, count)
        })
        .collect();
    let known = tables.runs.metric("ops_count").is_some();
    let asked = tables.runs.observations(point, "ops_count");
    let started = known.then(|| asked.iter().map(|run| run.value as u64).sum());
    Series { point, label, steps, begins, started }
}

fn paint(panel: &mut Panel<'_, '_>, all: &[Series<'_>], shows_tail: bool) -> Drawn {
    for (index, s) in all.iter().enumerate() {
        let color = SERIES[index];
        let mut outline = s.outline();
        let end = outline[outline.len() - 1];
        // A curve that rises on the axis would not be seen.
        if end.0 <= AT_ONCE_MS {
            outline.push((panel.x.to(), end.1));
        }
        for (ms, share) in &mut outline {
            if *ms <= AT_ONCE_MS {
                *ms = panel.x.from();
            }
            if shows_tail {
                *share = -libm::log10((1.0 - *share).max(1e-9));
            }
        }
        let end = outline[outline.len() - 1];
        for piece in visible(&Vec::from_iter(outline.into_iter().map(Some)), &panel.x, &panel.y) {
            let points = thinned(&piece, |at| panel.pixel(at));
            // A page would tell the number of nines in place of the share.
            let draw = if shows_tail { Panel::line } else { Panel::curve };
            draw(panel, &points, color, 2.0, DASHES[index])?;
        }
        if s.unanswered().hits > 0 && panel.x.has(end.0) && panel.y.has(end.1) {
            panel.sheet.censor_mark(panel.pixel(end), color)?;
        }
    }
    Ok(())
}

/// The points that differ by at least half a pixel from the one before, and the last.
fn thinned(points: &[(f64, f64)], pixel: impl Fn((f64, f64)) -> (f64, f64)) -> Vec<(f64, f64)> {
    let mut kept: Vec<(f64, f64)> = Vec::new();
    let mut last_pixel = (f64::NEG_INFINITY, f64::NEG_INFINITY);
    for (index, &point) in points.iter().enumerate() {
        let at = pixel(point);
        let far = (at.0 - last_pixel.0).abs() >= 0.5 || (at.1 - last_pixel.1).abs() >= 0.5;
        if far || index + 1 == points.len() {
            kept.push(point);
            last_pixel = at;
        }
    }
    kept
}

fn slice(all: &[Series<'_>]) -> String {
    CsvText::table(
        all.iter().flat_map(|s| s.steps.iter().map(move |step| (s, step))),
        &[
            ("point_id", |(s, _)| Cell::text(&s.point.id)),
            ("series", |(s, _)| Cell::text(&s.label)),
            ("latency_ms", |(_, (ms, _))| Cell::number(*ms)),
            ("answered_count", |(_, (_, count))| Cell::count(*count)),
            ("share", |(s, (_, count))| Cell::number(*count as f64 / s.total() as f64)),
        ],
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_curve_stays_where_nobody_is_answered_and_rises_where_somebody_is() {
        let point = Point {
            id: "p0".to_owned(),
            protocol: "crdt".to_owned(),
            fault_script: "none".to_owned(),
            params: Vec::new(),
            runs: Vec::new(),
        };
        let series = Series {
            point: &point,
            label: String::new(),
            // At once, in a bucket of its own, and in two next to each other.
            steps: vec![(1e-6, 6), (12.0, 7), (990.0, 8), (1_010.0, 10)],
            begins: vec![0.0, 10.0, 970.0, 990.0],
            started: Some(10),
        };
        let outline = series.outline();
        assert_eq!(outline[..2], [(1e-6, 0.0), (1e-6, 0.6)]);
        assert_eq!(outline[2..5], [(10.0, 0.6), (12.0, 0.7), (970.0, 0.7)]);
        assert_eq!(outline[5..], [(990.0, 0.8), (1_010.0, 1.0)]);
    }
}
