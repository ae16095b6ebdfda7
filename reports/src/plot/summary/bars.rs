//! Bars with intervals: a panel for each measure, and grouped bars for measures that share one.

use plotters::style::RGBColor;

use super::labels::{Labels, TEXT};
use super::{Band, Form, Measure, Summary, Value, distinct, listed};
use crate::plot::hatching::Fill;
use crate::plot::label;
use crate::plot::legend::Legend;
use crate::plot::palette::{ALARM, GRID, INK, MUTED, SERIES_MAX};
use crate::plot::sheet::{Anchor, Drawn, LINE, MARGIN, NARROW, Rect, SMALL, Sheet, circle};
use crate::stats::is_share;

/// The most rows that are drawn.
const ROWS: usize = 24;
/// The least width of a panel.
const PANEL: f64 = 136.0;

/// Bars that stand beside one label.
struct Lane<'a> {
    label: String,
    bars: Vec<(Fill, &'a Value)>,
}

/// A heading, and lanes on one scale.
pub(super) struct Panel<'a> {
    heading: String,
    lanes: Vec<Lane<'a>>,
    /// The values of other panels that have the same scale.
    peers: Vec<&'a Value>,
    limits: &'a [(f64, String)],
}

pub(super) fn form(summary: &Summary, canvas: f64) -> Form<'_> {
    let rows = 0..summary.rows.len().min(ROWS);
    let is_grouped = |measure: &&Measure| !measure.group.is_empty() && rows.len() <= SERIES_MAX;
    let grouped: Vec<&Measure> = summary.measures.iter().filter(is_grouped).collect();
    let mut plain = summary.plain();
    if rows.len() == 1 && !grouped.is_empty() {
        plain.clear();
    } else if plain.is_empty() && grouped.is_empty() {
        plain = summary.measures.iter().take(super::PANELS).collect();
    }
    // A second band of panels would repeat the labels and outgrow a slide.
    let names: Vec<&str> = summary.rows[rows.clone()].iter().map(|it| it.label.as_str()).collect();
    let labels = Labels::of(&names, canvas);
    let most = if canvas < NARROW { super::PANELS } else { fitting(&labels, canvas) };
    let omitted = plain.split_off(most.min(plain.len()));
    let is_part = |it: &&&Measure| {
        !it.is_violation && is_share(&it.metric) && it.extent().all(|value| value <= 1.0)
    };
    let shares: Vec<&Measure> = plain.iter().filter(is_part).copied().collect();
    // The bars of a group stand side by side, so there each row needs a colour and a hatching of its own.
    let fill = |at: usize| {
        if grouped.is_empty() { Fill::plain(summary.colour(at)) } else { Fill::of_series(at) }
    };
    let mut panels = Vec::new();
    for measure in &plain {
        let lane = |at: usize| Lane {
            label: summary.rows[at].label.clone(),
            bars: vec![(
                if measure.is_violation { Fill::plain(ALARM) } else { fill(at) },
                &measure.values[at],
            )],
        };
        let heading =
            if measure.group.is_empty() { measure.heading(summary) } else { measure.name.clone() };
        let mut peers = Vec::new();
        if is_part(&measure) {
            peers.extend(shares.iter().flat_map(|share| &share.values[rows.clone()]));
        }
        let lanes = rows.clone().map(lane).collect();
        panels.push(Panel { heading, lanes, peers, limits: &measure.limits });
    }
    let mut bands = side_by_side(panels, &labels, canvas);
    for group in distinct(grouped.iter().map(|measure| &measure.group)) {
        let members: Vec<&Measure> =
            grouped.iter().copied().filter(|it| it.group == *group).take(ROWS).collect();
        let mut lanes = Vec::new();
        for measure in &members {
            let bars = rows.clone().map(|at| (fill(at), &measure.values[at])).collect();
            lanes.push(Lane { label: measure.name.clone(), bars });
        }
        let names: Vec<&str> = members.iter().map(|it| it.name.as_str()).collect();
        let heading = members[0].heading(summary);
        let panel = Panel { heading, lanes, peers: Vec::new(), limits: &[] };
        bands.extend(side_by_side(vec![panel], &Labels::of(&names, canvas), canvas));
    }
    if !grouped.is_empty() && rows.len() > 1 {
        let names: Vec<String> = summary.rows.iter().map(|row| label::clean(&row.label)).collect();
        let legend = Legend::of(&names, canvas);
        bands.push(Band::new(legend.height(), move |sheet, top| legend.paint_bars(sheet, top)));
    }
    let drawn = [plain, grouped].concat();
    let has_intervals = drawn.iter().flat_map(|it| &it.values).any(|it| it.interval.is_some());
    let mut caption = match shares.len() {
        0 | 1 => "Bars start at zero, and each panel has its own scale.",
        _ => "Bars start at zero. Shares have one scale, and the other panels their own.",
    }
    .to_owned();
    if !omitted.is_empty() {
        let names: Vec<&String> = omitted.iter().map(|it| &it.name).collect();
        caption += &format!(" Not drawn: {}.", listed(&names));
    }
    let spreads = drawn.iter().flat_map(|it| &it.values).filter(|it| !it.spread.is_empty());
    match spreads.map(|it| it.runs > it.spread.len() as u64).max() {
        Some(true) => caption += " Dots: runs at even ranks, from the lowest to the highest.",
        Some(false) => caption += " Dots: single runs.",
        None => {}
    }
    if has_intervals {
        caption += " Whiskers: 95 % confidence intervals, where the runs differ.";
    }
    if summary.rows.len() > ROWS {
        caption +=
            &format!(" The first {ROWS} of {} configurations are shown.", summary.rows.len());
    }
    Form { title: summary.title(&drawn), caption, bands }
}

/// How many panels fit beside these labels.
fn fitting(labels: &Labels, canvas: f64) -> usize {
    (((canvas - MARGIN - labels.right()) / PANEL) as usize).max(1)
}

/// Panels with the same lanes, in as many bands as they take.
pub(super) fn side_by_side<'a>(
    mut panels: Vec<Panel<'a>>,
    labels: &Labels,
    canvas: f64,
) -> Vec<Band<'a>> {
    let Some(first) = panels.first() else { return Vec::new() };
    let (bars, lanes) = (first.lanes[0].bars.len(), first.lanes.len());
    // Few bars are thicker, so that the chart fills a slide.
    let thickness = if bars * lanes <= 6 { 26.0 } else { 17.0 };
    let pitch = (bars as f64 * thickness).max(labels.lines() as f64 * LINE) + 10.0;
    let (left, fitting) = (labels.right(), fitting(labels, canvas));
    let per_band = panels.len().div_ceil(panels.len().div_ceil(fitting));
    let width = (canvas - MARGIN - left) / per_band as f64;
    let mut bands = Vec::new();
    while !panels.is_empty() {
        let own: Vec<Panel<'_>> = panels.drain(..per_band.min(panels.len())).collect();
        let wrap =
            |panel: &Panel<'_>| label::wrap(&label::clean(&panel.heading), TEXT, width - 10.0, 3);
        let headings: Vec<Vec<String>> = own.iter().map(wrap).collect();
        let head = headings.iter().map(Vec::len).max().unwrap_or(1) as f64 * LINE + 8.0;
        let (labels, height) = (labels.clone(), pitch * lanes as f64);
        // The words of a limit stand below its line.
        let most_limits = own.iter().map(|panel| panel.limits.len()).max().unwrap_or(0);
        let foot = 16.0 + most_limits as f64 * LINE;
        bands.push(Band::new(head + height + foot, move |sheet, top| {
            labels.paint(sheet, top + head, pitch)?;
            for (at, (panel, heading)) in own.iter().zip(&headings).enumerate() {
                let left = left + at as f64 * width;
                let first = top + head - 4.0 - (heading.len() as f64 - 0.5) * LINE;
                sheet.lines((left, first), heading, TEXT, INK, Anchor::Start)?;
                let rect = Rect::within((left, top + head), (width - 12.0, height), 0.0);
                panel.paint(sheet, rect, thickness)?;
            }
            Ok(())
        }));
    }
    bands
}

/// Where the mark of a value ends.
fn reach(value: &Value) -> f64 {
    let last_run = value.spread.last().copied().unwrap_or(0.0);
    value.interval.map_or(0.0, |[_, hi]| hi).max(value.value.unwrap_or(0.0)).max(last_run)
}

impl<'a> Panel<'a> {
    /// A bar for each of the rows with these names, all in one colour.
    pub(super) fn uniform(
        heading: String,
        measure: &'a Measure,
        names: &[String],
        colour: RGBColor,
    ) -> Self {
        let mut lanes = Vec::new();
        for (name, value) in names.iter().zip(&measure.values) {
            lanes.push(Lane { label: name.clone(), bars: vec![(Fill::plain(colour), value)] });
        }
        Self { heading, lanes, peers: Vec::new(), limits: &measure.limits }
    }

    pub(super) fn paint(&self, sheet: &Sheet<'_>, rect: Rect, thickness: f64) -> Drawn {
        let gap = |value: &Value| if value.is_censored { 15.0 } else { 5.0 };
        // The largest scale at which every text has room behind its bar.
        let values = self.lanes.iter().flat_map(|lane| &lane.bars).map(|(_, value)| *value);
        let values = values.chain(self.peers.iter().copied());
        let fitting = |value: &Value| {
            let room = rect.right - rect.left - gap(value) - label::width(&value.text, SMALL);
            room.max(10.0) / reach(value)
        };
        // Behind a limit there is room for the text of a bar that ends just before it.
        let texts = self.lanes.iter().flat_map(|lane| &lane.bars).map(|(_, value)| &value.text);
        let widest = texts.map(|text| label::width(text, SMALL)).fold(0.0, f64::max);
        let room = (rect.right - rect.left - widest - 6.0).max(10.0);
        let limits = self.limits.iter().filter(|(limit, _)| *limit > 0.0);
        let scales = values.filter(|it| reach(it) > 0.0).map(fitting);
        let scales = scales.chain(limits.map(|(limit, _)| room / limit));
        let scale = scales.reduce(f64::min).unwrap_or(0.0);
        let x = |value: f64| rect.left + value.max(0.0) * scale;
        let pitch = (rect.bottom - rect.top) / self.lanes.len() as f64;
        sheet.line(&[(rect.left, rect.top), (rect.right, rect.top)], GRID, 1.0)?;
        for (at, Lane { label, bars }) in self.lanes.iter().enumerate() {
            let top = rect.top + (at as f64 + 0.5) * pitch - bars.len() as f64 * thickness / 2.0;
            for (place, (fill, value)) in bars.iter().enumerate() {
                let top = top + place as f64 * thickness;
                let (y, right) = (top + thickness / 2.0, x(value.value.unwrap_or(0.0)));
                let bar =
                    Rect { left: rect.left, top: top + 1.0, right, bottom: top + thickness - 1.0 };
                if right > rect.left {
                    // Dots show only on a pale bar.
                    let is_pale = value.is_censored || !value.spread.is_empty();
                    let opacity = if is_pale { fill.opacity.min(0.35) } else { fill.opacity };
                    Fill { opacity, ..*fill }.paint(sheet, bar)?;
                }
                if value.is_censored {
                    sheet.hatch(bar)?;
                    sheet.censor_mark((right + 2.0, y), fill.colour)?;
                }
                for (rank, run) in value.spread.iter().enumerate() {
                    // Neighbours in value take turns in height, so that they hide each other less.
                    let offset = ((rank * 2 % 5) as f64 - 2.0) * (thickness - 8.0) / 4.0;
                    let dot =
                        Vec::from_iter(circle((x(*run), y + offset), 2.2).into_iter().step_by(3));
                    sheet.fill(&dot, fill.colour, 0.9)?;
                }
                if let Some(ends) = value.interval {
                    sheet.line(&ends.map(|end| (x(end), y)), INK, 1.2)?;
                    for end in ends {
                        sheet.line(&[(x(end), y - 3.5), (x(end), y + 3.5)], INK, 1.2)?;
                    }
                }
                let mut start = x(reach(value)) + gap(value);
                // The line of a limit must not strike the text through.
                let width = label::width(&value.text, SMALL);
                for line in self.limits.iter().map(|(limit, _)| x(*limit)) {
                    if (start..start + width).contains(&line) && line + 5.0 + width <= rect.right {
                        start = line + 5.0;
                    }
                }
                let text = label::shorten(&value.text, SMALL, rect.right - start + 8.0);
                let ink = if value.value.is_some() { INK } else { MUTED };
                sheet.text((start, y), &text, SMALL, ink, Anchor::Start)?;
                let told = format!("{label} · {}: {}", self.heading, value.text);
                sheet.spot(fill.colour, [(rect.left, y), (right, y)], &[told]);
            }
        }
        sheet.line(&[(rect.left, rect.top), (rect.left, rect.bottom)], MUTED, 1.0)?;

        for (place, (limit, words)) in self.limits.iter().enumerate() {
            let (line, y) = (x(*limit), rect.bottom + (place as f64 + 0.7) * LINE);
            sheet.line(&[(line, rect.top), (line, rect.bottom + 3.0)], ALARM, 1.5)?;
            let width = label::width(words, SMALL);
            let start = (line - width / 2.0).min(rect.right - width).max(rect.left);
            sheet.text((start, y), words, SMALL, ALARM, Anchor::Start)?;
        }
        Ok(())
    }
}
