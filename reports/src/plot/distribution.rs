//! Distribution functions of censored durations.
//!
//! A duration that was watched in vain is longer than all others, not as long as the watching: the
//! curve stops below it.

use super::curves::{EndLabel, Panel, Sample};
use super::palette::{DASHES, Dash, SERIES, SERIES_MAX};
use super::series::with_metric;
use super::shares;
use super::sheet::Drawn;
use super::shown::Shown;
use super::{Undrawn, metric};
use crate::cell::{Cell, CsvText};
use crate::row::{Point, Runs};
use crate::stats::{CensoredSample, Proportion, Step};
use plotters::style::RGBColor;
use rayon::prelude::*;

/// The curve of one sample.
pub(super) struct Distribution<'a> {
    pub(super) point: &'a Point,
    pub(super) name: String,
    pub(super) sample: CensoredSample,
    pub(super) color: RGBColor,
    pub(super) dash: Dash,
}

impl Distribution<'_> {
    /// How many were watched in vain, by a word for what they are, with the mark of where the curve
    /// stops.
    fn in_vain(&self, waiting: &str) -> String {
        let censored = self.sample.censored();
        let mark = if censored.hits > 0 { "▷ " } else { "" };
        format!("{mark}{waiting}: {}", censored.text())
    }

    /// The curve in words; `duration` writes one with its unit.
    pub(super) fn told(&self, waiting: &str, duration: impl Fn(f64) -> String) -> String {
        let median = match self.sample.quantile(0.5) {
            Ok(Some(value)) => format!("median {}", duration(value)),
            Ok(None) => "median not identified".to_owned(),
            Err(too_few) => format!("median: {too_few}"),
        };
        format!("{}: {median}, {waiting}: {}", self.name, self.sample.censored().text())
    }
}

/// That of this metric for each point that has it, as many as can be told apart.
pub(super) fn of_metric<'a>(
    runs: &'a Runs,
    name: &str,
) -> Result<Shown<Distribution<'a>>, Undrawn> {
    metric(runs, name)?;
    let mut places = 0..;
    let shown = with_metric(runs, name, SERIES_MAX);
    let is_alone = shown.things.len() == 1;
    Ok(shown.map(|(point, label)| {
        // The only curve still has to say which configuration it is of.
        let among_all = || {
            let all: Vec<&Point> = runs.points.iter().collect();
            let at = all.iter().position(|other| other.id == point.id)?;
            Some(super::series::labels(runs, &all, &[]).swap_remove(at))
        };
        let label = is_alone.then(among_all).flatten().unwrap_or(label);
        let place = super::series::colour_of(runs, point, places.next().unwrap_or(0));
        let sample = CensoredSample::new(runs.observations(point, name));
        Distribution { point, name: label, sample, color: SERIES[place], dash: DASHES[place] }
    }))
}

/// How far the curves go: how long those took that ended, and of each sample the shortest watching
/// in vain, at which its curve stops.
pub(super) fn durations<'a>(all: &'a [Distribution<'_>]) -> impl Iterator<Item = f64> + Clone + 'a {
    let ended = all.iter().flat_map(|one| one.sample.ended().iter().copied());
    ended.chain(all.iter().filter_map(|one| one.sample.watched().first().copied()))
}

/// How distributions are drawn.
#[derive(Clone, Copy)]
pub(super) struct Look {
    /// What those are that were watched in vain, such as "leaderless".
    pub(super) waiting: &'static str,
    /// Of the band around each; `None` where bands would hide each other.
    pub(super) band_opacity: Option<f64>,
    /// Whether the name of a curve that reaches 1 stands at the panel's edge, not at its end: lines
    /// from many curves to their names would lie on each other at the top.
    pub(super) named_at_edge: bool,
}

/// Draws the curves and names them, each with how many were watched in vain.
pub(super) fn paint(panel: &mut Panel<'_, '_>, all: &[Distribution<'_>], look: Look) -> Drawn {
    let rect = panel.rect;
    for one in all {
        let color = one.color;
        let [line, lower, upper] = outline(&one.sample);
        if let Some(opacity) = look.band_opacity {
            panel.band([lower, upper], color, opacity)?;
        }
        panel.curve(&line, color, 2.0, one.dash)?;
        let last = line.last().map(|last| panel.pixel(*last));
        let mut end = last.unwrap_or((rect.right, rect.bottom));
        if one.sample.censored().hits > 0 {
            panel.sheet.censor_mark(end, color)?;
        } else if look.named_at_edge {
            end.0 = rect.right;
        }
        let (name, remark) = (one.name.clone(), one.in_vain(look.waiting));
        panel.names.push(EndLabel {
            end,
            color,
            name,
            remark,
            sample: Some(Sample::Line(one.dash)),
        });
    }
    Ok(())
}

/// The steps of a curve, with what all threads make of their shares: an exact interval is slow.
fn with_each_step<T: Send>(sample: &CensoredSample, of: fn(Proportion) -> T) -> Vec<(Step, T)> {
    sample.steps().into_par_iter().map(|step| (step, of(step.ended))).collect()
}

/// The corners of the curve, and of its band's lower and upper edge.
fn outline(sample: &CensoredSample) -> [Vec<(f64, f64)>; 3] {
    let mut lines = [Vec::new(), Vec::new(), Vec::new()];
    let mut heights = [0.0; 3];
    for (step, interval) in with_each_step(sample, Proportion::interval) {
        let next = [
            step.ended.share().unwrap_or(0.0),
            interval.and_then(|i| i.lo).unwrap_or(0.0),
            interval.and_then(|i| i.hi).unwrap_or(1.0),
        ];
        for ((line, height), next) in lines.iter_mut().zip(&mut heights).zip(next) {
            line.extend([(step.at, *height), (step.at, next)]);
            *height = next;
        }
    }
    // Nothing is known to end between the last step and the shortest watching in vain.
    if let Some(&watched) = sample.watched().first() {
        for (line, height) in lines.iter_mut().zip(heights) {
            let from = line.last().map_or(0.0, |last| last.0);
            line.extend((watched > from).then_some((watched, height)));
        }
    }
    lines
}

/// The steps of the curves as CSV, with these names for the duration and for how many had ended.
pub(super) fn slice(all: &[Distribution<'_>], duration: &str, ended: &str) -> String {
    let header = ["point_id", "series", duration, ended, "runs_count", "share", "ci_lo", "ci_hi"];
    let mut csv = CsvText::new(&header);
    for one in all {
        for (step, share) in with_each_step(&one.sample, shares::cells) {
            let place = [
                Cell::text(&one.point.id),
                Cell::text(&one.name),
                Cell::number(step.at),
                Cell::count(step.ended.hits),
                Cell::count(step.ended.total),
            ];
            csv.row(place.into_iter().chain(share));
        }
    }
    csv.finish()
}
