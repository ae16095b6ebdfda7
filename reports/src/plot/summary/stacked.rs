//! Stacked bars: the shares of a measure's parts in each row, beside the panels of the other measures.

use plotters::style::RGBColor;

use super::bars::{Panel, side_by_side};
use super::labels::{Labels, TEXT};
use super::{Band, Form, Measure, Row, Summary, Value};
use crate::plot::hatching::{Fill, Hatching};
use crate::plot::label;
use crate::plot::legend::Legend;
use crate::plot::palette::{ALARM, GRID, INK, MUTED, PAPER, SERIES};
use crate::plot::sheet::{Anchor, Drawn, LINE, MARGIN, Rect, SMALL, Sheet};

/// The grey among the series colours, since a page shows values only for marks in one of those.
const NEUTRAL: RGBColor = SERIES[5];
/// The fills of the parts: good, bad, neutral, worst. Orange and red have the same hue for many
/// colour-blind readers, so they differ in lightness too. Blue and red are the same grey, so red is hatched.
const FILLS: [Fill; 4] = [
    Fill { colour: SERIES[0], opacity: 1.0, hatching: Hatching::Plain },
    Fill { colour: SERIES[1], opacity: 0.5, hatching: Hatching::Plain },
    Fill { colour: NEUTRAL, opacity: 0.18, hatching: Hatching::Plain },
    Fill { colour: ALARM, opacity: 1.0, hatching: Hatching::Crossed },
];
/// The width of the stacked panel, in widths of an ordinary panel.
const SPAN: f64 = 3.0;
/// The least width of an ordinary panel beside it.
const PANEL: f64 = 80.0;
/// The room behind a panel.
const GAP: f64 = 12.0;
/// The height of a stacked bar.
const THICKNESS: f64 = 18.0;

pub(super) fn form(summary: &Summary, canvas: f64) -> Option<Form<'_>> {
    let mut others = summary.plain();
    let place = others.iter().position(|measure| !measure.parts.is_empty())?;
    let title = summary.title(&others);
    let stacked = others.remove(place);
    let caption = caption(stacked, &others);

    let names: Vec<String> = summary.rows.iter().map(row_name).collect();
    let labels = Labels::by_tick(&summary.rows, canvas).unwrap_or_else(|| {
        let names: Vec<&str> = names.iter().map(String::as_str).collect();
        Labels::of(&names, canvas)
    });
    let mut panels = Vec::new();
    for measure in &others {
        panels.push(Panel::uniform(measure.heading(summary), measure, &names, NEUTRAL));
    }

    // On a narrow canvas the other panels move below, so that the segments keep their labels.
    let left = labels.right();
    let room = canvas - MARGIN - left + GAP;
    let beside = others.len().min((room / PANEL - SPAN).max(0.0) as usize);
    let below = side_by_side(panels.split_off(beside), &labels, canvas);
    let step = room / (SPAN + beside as f64);
    let (stack_width, panel_width) = (SPAN * step - GAP, step - GAP);

    let wrap = |measure: &Measure, width: f64| {
        label::wrap(&label::clean(&measure.heading(summary)), TEXT, width, 3)
    };
    let mut headings = vec![wrap(stacked, stack_width)];
    let mut most_limits = 0;
    for measure in &others[..beside] {
        headings.push(wrap(measure, panel_width));
        most_limits = measure.limits.len().max(most_limits);
    }
    let parts: Vec<String> = stacked.parts.iter().map(|part| label::clean(part)).collect();
    let legend = Legend::of(&parts, stack_width + 2.0 * MARGIN);
    let heading_height = headings.iter().map(Vec::len).max().unwrap_or(1) as f64 * LINE + 4.0;
    let head = heading_height + legend.height() + 4.0;
    let pitch = labels.lines() as f64 * LINE + 8.0;
    let height = pitch * names.len() as f64;
    let foot = 16.0 + most_limits as f64 * LINE;

    let band = Band::new(head + height + foot, move |sheet, top| {
        let (heading_y, rows_top) = (top + LINE / 2.0, top + head);
        sheet.lines((left, heading_y), &headings[0], TEXT, INK, Anchor::Start)?;
        legend.paint_fills(sheet, (left - MARGIN, top + heading_height), &FILLS)?;
        labels.paint(sheet, rows_top, pitch)?;
        for (at, value) in stacked.values.iter().enumerate() {
            let y = rows_top + at as f64 * pitch;
            if at == 0 || summary.rows[at - 1].tick != summary.rows[at].tick {
                sheet.line(&[(MARGIN, y), (canvas - MARGIN, y)], GRID, 1.0)?;
            }
            let corner = (left, y + (pitch - THICKNESS) / 2.0);
            let bar = Rect::within(corner, (stack_width, THICKNESS), 0.0);
            paint_bar(sheet, bar, &names[at], stacked, value)?;
        }
        for (at, (panel, heading)) in panels.iter().zip(&headings[1..]).enumerate() {
            let x = left + (SPAN + at as f64) * step;
            sheet.lines((x, heading_y), heading, TEXT, INK, Anchor::Start)?;
            let rect = Rect::within((x, rows_top), (panel_width, height), 0.0);
            // Thinner bars leave the emphasis on the stacked panel.
            panel.paint(sheet, rect, THICKNESS - 4.0)?;
        }
        Ok(())
    });
    let mut bands = vec![band];
    bands.extend(below);
    Some(Form { title, caption, bands })
}

fn caption(stacked: &Measure, others: &[&Measure]) -> String {
    let mut caption = "Each stacked bar totals 100 %, in the order of the legend.".to_owned();
    if stacked.values.iter().any(|value| value.text.contains('±')) {
        caption += " ±: 95 % confidence interval.";
    }
    if !others.is_empty() {
        caption += " The other bars start at zero, and each panel has its own scale.";
    }
    if others.iter().flat_map(|measure| &measure.values).any(|value| value.interval.is_some()) {
        caption += " Whiskers: 95 % confidence intervals, where the runs differ.";
    }
    caption
}

/// The name of a row. It includes the series, because colour stands for the parts.
fn row_name(row: &Row) -> String {
    if row.tick.is_empty() || row.series.is_empty() {
        return row.label.clone();
    }
    format!("{}, {}", row.tick, row.series)
}

/// A share in whole percent. Rounding must not turn "rarely" into "never", or "mostly" into "always".
fn percentage(share: f64) -> String {
    let percent = (100.0 * share).round();
    if percent == 0.0 && share > 0.0 {
        "<1 %".to_owned()
    } else if percent == 100.0 && share < 1.0 {
        ">99 %".to_owned()
    } else {
        format!("{percent} %")
    }
}

/// The share of a part as text. The first part has the text of the table, with its interval.
fn part_text(value: &Value, place: usize) -> String {
    if place == 0 { value.text.clone() } else { percentage(value.parts[place]) }
}

/// The name and share of each part, such as `wrong 12 %`.
pub(super) fn descriptions(measure: &Measure, value: &Value) -> Vec<String> {
    let mut descriptions = Vec::new();
    for (place, name) in measure.parts.iter().enumerate().take(value.parts.len()) {
        descriptions.push(format!("{name} {}", part_text(value, place)));
    }
    descriptions
}

fn paint_bar(
    sheet: &Sheet<'_>,
    bar: Rect,
    row_name: &str,
    measure: &Measure,
    value: &Value,
) -> Drawn {
    let (width, y) = (bar.right - bar.left, bar.middle().1);
    if value.parts.is_empty() {
        let reason = label::shorten(&value.text, SMALL, width);
        sheet.spot(
            NEUTRAL,
            [(bar.left, y), (bar.right, y)],
            &[format!("{row_name} · {}", value.text)],
        );
        return sheet.text((bar.left, y), &reason, SMALL, MUTED, Anchor::Start);
    }

    let mut left = bar.left;
    let parts = descriptions(measure, value).into_iter().zip(FILLS);
    for (place, (description, Fill { colour, opacity, hatching })) in parts.enumerate() {
        let share = value.parts[place];
        if share.is_nan() || share <= 0.0 {
            continue;
        }
        let right = (left + share * width).min(bar.right);
        let segment = Rect { left, right, ..bar };
        sheet.fill(&segment.outline()[..4], colour, opacity)?;
        sheet.spot(NEUTRAL, [(left, y), (right, y)], &[format!("{row_name} · {description}")]);

        // The text with the name is preferred, because it identifies the part without colour.
        let texts = [description, part_text(value, place), percentage(share)];
        let room = right - left - 4.0;
        if let Some(text) = texts.iter().find(|text| label::width(text, SMALL) <= room) {
            let ink = if opacity < 1.0 { INK } else { PAPER };
            sheet.text(segment.middle(), text, SMALL, ink, Anchor::Middle)?;

            // Lines behind the text would make it illegible.
            let margin = (room - label::width(text, SMALL)) / 2.0;
            hatching.paint(sheet, Rect { right: left + margin, ..segment }, PAPER)?;
            hatching.paint(sheet, Rect { left: right - margin, ..segment }, PAPER)?;
        } else {
            hatching.paint(sheet, segment, PAPER)?;
        }
        left = right;
    }
    Ok(())
}
