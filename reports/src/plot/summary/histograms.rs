//! The runs of one configuration: a number for each measure, or a histogram where the runs differ widely.

use serde::{Deserialize, Serialize};

use super::{Band, Form, Measure, Summary};
use crate::plot::curves::Panel;
use crate::plot::label;
use crate::plot::palette::{INK, MUTED, SERIES};
use crate::plot::scale::{Scale, round_step};
use crate::plot::sheet::{Anchor, Drawn, LINE, MARGIN, NARROW, Rect, SMALL, Sheet, X_LABELS};
use crate::stats::Observation;

/// How many runs have a value in each of some equal intervals.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Histogram {
    from: f64,
    step: f64,
    /// The runs with such a value, and those with such a lower bound.
    bins: Vec<[u64; 2]>,
    /// The lowest and the highest value. Earlier releases stored none.
    #[serde(default)]
    extremes: Option<[f64; 2]>,
}

impl Histogram {
    /// The histogram of some runs; `None` if they are all alike.
    pub fn of(sample: &[Observation]) -> Option<Self> {
        let values = || sample.iter().map(|seen| seen.value).filter(|value| value.is_finite());
        let (least, most) = (values().reduce(f64::min)?, values().reduce(f64::max)?);
        if most - least <= most.abs() * 1e-4 {
            return None;
        }
        let step = round_step((most - least) / if sample.len() < 30 { 10.0 } else { 24.0 });
        let are_whole = values().all(|value| value.fract() == 0.0) && step <= 1.0;
        // A whole number stands in the middle of its bin.
        let (from, step) =
            if are_whole { (least - 0.5, 1.0) } else { ((least / step).floor() * step, step) };
        let bin = |value: f64| ((value - from) / step) as usize;
        let mut bins = vec![[0; 2]; bin(most) + 1];
        for seen in sample.iter().filter(|seen| seen.value.is_finite()) {
            bins[bin(seen.value)][usize::from(seen.censored)] += 1;
        }
        Some(Self { from, step, bins, extremes: Some([least, most]) })
    }

    /// Whether there are enough runs, and they differ enough, for their distribution to have a shape.
    fn has_shape(&self) -> bool {
        const RUNS: u64 = 20;
        const FACTOR: f64 = 1.5;
        let runs: u64 = self.bins.iter().flatten().sum();
        runs >= RUNS && self.extremes.is_none_or(|[least, most]| most >= FACTOR * least)
    }

    fn edge(&self, bin: usize) -> f64 {
        self.from + bin as f64 * self.step
    }
}

/// The form, if there is one configuration and no group of measures has several bars to compare.
pub(super) fn form(summary: &Summary, canvas: f64) -> Option<Form<'_>> {
    let grouped = summary.measures.iter().filter(|measure| !measure.group.is_empty());
    let occurs = |measure: &&Measure| measure.extent().any(|value| value > 0.0);
    let mut measures: Vec<&Measure> = grouped.filter(occurs).collect();
    // A limit may be far from all runs, where a histogram has no room for it.
    let has_limit = summary.measures.iter().any(|measure| !measure.limits.is_empty());
    if summary.rows.len() > 1 || measures.len() > 1 || has_limit {
        return None;
    }
    measures.extend(summary.plain());
    // The chart of a single metric was asked for its distribution.
    let is_drawn = |histogram: &Histogram| histogram.has_shape() || measures.len() == 1;
    let (varied, constant): (Vec<&Measure>, Vec<&Measure>) =
        measures.iter().partition(|measure| measure.histogram.as_ref().is_some_and(is_drawn));
    let fitting = if canvas < NARROW { 1 } else { 3 };
    let per_band = varied.len().div_ceil(varied.len().div_ceil(fitting).max(1)).max(1);
    let width = (canvas - MARGIN) / per_band as f64;
    let height = if varied.len() <= fitting && canvas >= NARROW { 230.0 } else { 110.0 };
    let mut bands = numbers(&constant, canvas);
    for own in varied.chunks(per_band).map(<[_]>::to_vec) {
        bands.push(Band::new(HEAD + height + X_LABELS + 6.0, move |sheet, top| {
            for (at, measure) in own.iter().enumerate() {
                let corner = (MARGIN + at as f64 * width, top);
                paint(
                    sheet,
                    Rect::within(corner, (width - MARGIN - 8.0, HEAD + height), 0.0),
                    measure,
                )?;
            }
            Ok(())
        }));
    }
    let caption = match varied.len() {
        0 => "",
        _ => {
            "Each bar counts the runs with such a value; the dashed line is the statistic of the table."
        }
    };
    Some(Form { title: summary.title(&measures), caption: caption.to_owned(), bands })
}

/// Each measure as a large number, above the range of its runs.
fn numbers<'a>(measures: &[&'a Measure], canvas: f64) -> Vec<Band<'a>> {
    let fitting = if canvas < NARROW { 2 } else { 4 };
    let per_band = measures.len().div_ceil(measures.len().div_ceil(fitting).max(1)).max(2);
    let width = (canvas - MARGIN) / per_band as f64;
    let size = if canvas < NARROW { 22.0 } else { 34.0 };
    let mut bands = Vec::new();
    for own in measures.chunks(per_band).map(<[_]>::to_vec) {
        bands.push(Band::new(size + 70.0, move |sheet, top| {
            for (at, measure) in own.iter().enumerate() {
                let (x, value) = (MARGIN + at as f64 * width, &measure.values[0]);
                let range = match measure.histogram.as_ref().and_then(|it| it.extremes) {
                    Some([least, most]) if value.censored_runs == 0 => {
                        format!("runs: {} to {}", measure.text(least), measure.text(most))
                    }
                    _ => format!("over {} runs", value.runs),
                };
                let name =
                    if measure.is_option { "decided " } else { "" }.to_owned() + &measure.name;
                let lines = [
                    (label::capitalised(&name), 14.0, INK, 16.0),
                    (value.text.clone(), size, SERIES[0], 28.0 + size / 2.0),
                    (range, SMALL, MUTED, 42.0 + size),
                ];
                for (text, size, ink, down) in lines {
                    let text = label::shorten(&text, size, width - MARGIN);
                    sheet.text((x, top + down), &text, size, ink, Anchor::Start)?;
                }
            }
            Ok(())
        }));
    }
    bands
}

/// The room of the two lines above a histogram.
const HEAD: f64 = 2.0 * LINE + 12.0;

fn paint(sheet: &Sheet<'_>, room: Rect, measure: &Measure) -> Drawn {
    let Some(histogram) = &measure.histogram else { return Ok(()) };
    let (value, width) = (&measure.values[0], room.right - room.left);
    let heading = label::shorten(&label::capitalised(&measure.name), 13.0, width);
    sheet.text((room.left, room.top + 8.0), &heading, 13.0, INK, Anchor::Start)?;
    let baseline =
        measure.baseline.as_ref().map(|text| format!(" · no fault: {text}")).unwrap_or_default();
    let told =
        label::shorten(&format!("{} {}{baseline}", measure.statistic, value.text), SMALL, width);
    sheet.text((room.left, room.top + 8.0 + LINE), &told, SMALL, MUTED, Anchor::Start)?;

    let (from, to) = (histogram.from, histogram.edge(histogram.bins.len()));
    let (factor, unit) = measure.unit(to - histogram.step);
    let x = Scale::linear(from * factor, to * factor, 5);
    let most = histogram.bins.iter().map(|[ended, open]| ended + open).max().unwrap_or(1);
    let y = Scale::linear(0.0, most as f64 * 1.08, most.clamp(1, 4) as usize);
    let rect = Rect { left: room.left + y.room(), top: room.top + HEAD, ..room };
    let name = label::shorten(&x.name(&measure.name, unit), SMALL, rect.right - rect.left);
    let mut panel = Panel::new(sheet, rect, (&x, Some(&name)), (&y, ""))?;
    for (bin, &[ended, open]) in histogram.bins.iter().enumerate() {
        let [from, to] = [bin, bin + 1].map(|edge| histogram.edge(edge));
        let part = |[below, above]: [u64; 2]| {
            let (left, bottom) = panel.pixel((from * factor, below as f64));
            let (right, top) = panel.pixel((to * factor, above as f64));
            Rect { left: left + 0.5, top, right: right - 0.5, bottom }
        };
        let (solid, hatched) = (part([0, ended]), part([ended, ended + open]));
        if ended > 0 {
            sheet.fill(&solid.outline()[..4], SERIES[0], 0.8)?;
            let told = format!(
                "{}, {} to {}: {ended} runs",
                measure.name,
                measure.text(from.max(0.0)),
                measure.text(to)
            );
            sheet.spot(SERIES[0], [(solid.left, solid.top), (solid.right, solid.top)], &[told]);
        }
        if open > 0 {
            sheet.fill(&hatched.outline()[..4], SERIES[0], 0.3)?;
            sheet.hatch(hatched)?;
        }
    }
    match value.value {
        Some(middle) => {
            panel.line(&[0.0, y.to()].map(|end| (middle * factor, end)), INK, 1.5, Some((5.0, 3.0)))
        }
        None => Ok(()),
    }
}
