//! Bars with intervals: a panel for each measure, and grouped bars for measures that share one.

use plotters::style::RGBColor;

use super::{Band, Form, Measure, Summary, Value, distinct};
use crate::plot::label;
use crate::plot::legend::Legend;
use crate::plot::palette::{GRID, INK, MUTED, SERIES_MAX};
use crate::plot::sheet::{Anchor, Drawn, LINE, MARGIN, NARROW, Rect, SMALL, Sheet};

/// The most rows that are drawn.
const ROWS: usize = 24;
/// The size of labels and headings.
const TEXT: f64 = 13.0;
/// The least width of a panel.
const PANEL: f64 = 136.0;

/// Bars that stand beside one label.
struct Lane<'a> {
    label: String,
    bars: Vec<(RGBColor, &'a Value)>,
}

/// A heading, and lanes on one scale.
struct Panel<'a> {
    heading: String,
    lanes: Vec<Lane<'a>>,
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
    let mut panels = Vec::new();
    for measure in &plain {
        let lane = |at: usize| Lane {
            label: summary.rows[at].label.clone(),
            bars: vec![(summary.colour(at), &measure.values[at])],
        };
        let heading =
            if measure.group.is_empty() { measure.heading(summary) } else { measure.name.clone() };
        panels.push(Panel { heading, lanes: rows.clone().map(lane).collect() });
    }
    let mut bands = side_by_side(panels, canvas);
    for group in distinct(grouped.iter().map(|measure| &measure.group)) {
        let members: Vec<&Measure> =
            grouped.iter().copied().filter(|it| it.group == *group).collect();
        let mut lanes = Vec::new();
        for measure in members.iter().take(ROWS) {
            let bars = rows.clone().map(|at| (summary.colour(at), &measure.values[at])).collect();
            lanes.push(Lane { label: measure.name.clone(), bars });
        }
        bands.extend(side_by_side(
            vec![Panel { heading: members[0].heading(summary), lanes }],
            canvas,
        ));
    }
    if !grouped.is_empty() && rows.len() > 1 {
        let names: Vec<String> = summary.rows.iter().map(|row| label::clean(&row.label)).collect();
        let legend = Legend::of(&names, canvas);
        bands.push(Band::new(legend.height(), move |sheet, top| legend.paint_bars(sheet, top)));
    }
    let drawn = [plain, grouped].concat();
    let has_intervals = drawn.iter().flat_map(|it| &it.values).any(|it| it.interval.is_some());
    let mut caption = "Bars start at zero, and each panel has its own scale.".to_owned();
    if has_intervals {
        caption += " Whiskers: 95 % confidence intervals, where the runs differ.";
    }
    if summary.rows.len() > ROWS {
        caption +=
            &format!(" The first {ROWS} of {} configurations are shown.", summary.rows.len());
    }
    Form { title: summary.title(&drawn), caption, bands }
}

/// Panels with the same lanes, in as many bands as they take.
fn side_by_side(mut panels: Vec<Panel<'_>>, canvas: f64) -> Vec<Band<'_>> {
    let Some(first) = panels.first() else { return Vec::new() };
    let room = canvas - 2.0 * MARGIN;
    let longest =
        first.lanes.iter().map(|lane| label::width(&lane.label, TEXT)).fold(0.0, f64::max);
    let labels = (longest + 1.0).min(room * if canvas < NARROW { 0.42 } else { 0.3 });
    let wrap = |lane: &Lane<'_>| label::wrap(&label::clean(&lane.label), TEXT, labels, 3);
    let names: Vec<Vec<String>> = first.lanes.iter().map(wrap).collect();
    let bars = first.lanes[0].bars.len();
    // Few bars are thicker, so that the chart fills a slide.
    let thickness = if bars * names.len() <= 6 { 26.0 } else { 17.0 };
    let lines = names.iter().map(Vec::len).max().unwrap_or(1);
    let pitch = (bars as f64 * thickness).max(lines as f64 * LINE) + 10.0;
    let left = MARGIN + labels + 10.0;
    let fitting = (((canvas - MARGIN - left) / PANEL) as usize).max(1);
    let per_band = panels.len().div_ceil(panels.len().div_ceil(fitting));
    let width = (canvas - MARGIN - left) / per_band as f64;
    let mut bands = Vec::new();
    while !panels.is_empty() {
        let own: Vec<Panel<'_>> = panels.drain(..per_band.min(panels.len())).collect();
        let wrap =
            |panel: &Panel<'_>| label::wrap(&label::clean(&panel.heading), TEXT, width - 10.0, 3);
        let headings: Vec<Vec<String>> = own.iter().map(wrap).collect();
        let head = headings.iter().map(Vec::len).max().unwrap_or(1) as f64 * LINE + 8.0;
        let (names, height) = (names.clone(), pitch * names.len() as f64);
        bands.push(Band::new(head + height + 16.0, move |sheet, top| {
            for (at, name) in names.iter().enumerate() {
                let middle = top + head + (at as f64 + 0.5) * pitch;
                let first = middle - (name.len() as f64 - 1.0) * LINE / 2.0;
                sheet.lines((left - 10.0, first), name, TEXT, INK, Anchor::End)?;
            }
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
    value.interval.map_or(0.0, |[_, hi]| hi).max(value.value.unwrap_or(0.0))
}

impl Panel<'_> {
    fn paint(&self, sheet: &Sheet<'_>, rect: Rect, thickness: f64) -> Drawn {
        let gap = |value: &Value| if value.is_censored { 15.0 } else { 5.0 };
        // The largest scale at which every text has room behind its bar.
        let values = self.lanes.iter().flat_map(|lane| &lane.bars).map(|(_, value)| *value);
        let fitting = |value: &Value| {
            let room = rect.right - rect.left - gap(value) - label::width(&value.text, SMALL);
            room.max(10.0) / reach(value)
        };
        let scale =
            values.filter(|it| reach(it) > 0.0).map(fitting).reduce(f64::min).unwrap_or(0.0);
        let x = |value: f64| rect.left + value.max(0.0) * scale;
        let pitch = (rect.bottom - rect.top) / self.lanes.len() as f64;
        sheet.line(&[(rect.left, rect.top), (rect.right, rect.top)], GRID, 1.0)?;
        for (at, Lane { label, bars }) in self.lanes.iter().enumerate() {
            let top = rect.top + (at as f64 + 0.5) * pitch - bars.len() as f64 * thickness / 2.0;
            for (place, (colour, value)) in bars.iter().enumerate() {
                let top = top + place as f64 * thickness;
                let (y, right) = (top + thickness / 2.0, x(value.value.unwrap_or(0.0)));
                let bar =
                    Rect { left: rect.left, top: top + 1.0, right, bottom: top + thickness - 1.0 };
                if right > rect.left {
                    sheet.fill(
                        &bar.outline()[..4],
                        *colour,
                        if value.is_censored { 0.35 } else { 0.8 },
                    )?;
                }
                if value.is_censored {
                    sheet.hatch(bar)?;
                    sheet.censor_mark((right + 2.0, y), *colour)?;
                }
                if let Some(ends) = value.interval {
                    sheet.line(&ends.map(|end| (x(end), y)), INK, 1.2)?;
                    for end in ends {
                        sheet.line(&[(x(end), y - 3.5), (x(end), y + 3.5)], INK, 1.2)?;
                    }
                }
                let start = x(reach(value)) + gap(value);
                let text = label::shorten(&value.text, SMALL, rect.right - start + 8.0);
                let ink = if value.value.is_some() { INK } else { MUTED };
                sheet.text((start, y), &text, SMALL, ink, Anchor::Start)?;
                let told = format!("{label} · {}: {}", self.heading, value.text);
                sheet.spot(*colour, [(rect.left, y), (right, y)], &[told]);
            }
        }
        sheet.line(&[(rect.left, rect.top), (rect.left, rect.bottom)], MUTED, 1.0)
    }
}
