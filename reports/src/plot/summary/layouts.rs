//! Layouts side by side: the machines of each, and below them its result under each failure.

use serde::{Deserialize, Serialize};

use super::{Band, Form, Row, Summary, distinct};
use crate::plot::label;
use crate::plot::palette::{GRID, INK, MUTED, PAPER, SERIES};
use crate::plot::sheet::{Anchor, Drawn, LINE, MARGIN, Rect, SMALL, Sheet, circle};

/// The width of the names of the failures, and the least and the greatest one of a layout.
const LABELS: f64 = 96.0;
const WIDTHS: [f64; 2] = [170.0, 480.0];

/// The heights of a layout's name and of its regions.
const NAME: f64 = 20.0;
const SKETCH: f64 = 68.0;

/// The size of the names of places.
const TINY: f64 = 11.0;

/// The name of a zone, which may be empty, and its machines.
type Zone = (String, Vec<Machine>);

/// Where the machines of a cluster stand.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Layout {
    /// The series whose cells stand below it.
    pub name: String,
    /// Each region with its zones, and each zone with its name and its machines.
    pub regions: Vec<(String, Vec<Zone>)>,
}

/// The roles of a machine.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Machine {
    /// Whether it leads at first.
    pub is_primary: bool,
    /// Whether it keeps a copy.
    pub has_data: bool,
    /// Whether it has a vote in a failover.
    pub votes: bool,
}

pub(super) fn form(summary: &Summary, canvas: f64) -> Form<'_> {
    let (ticks, count) =
        (distinct(summary.rows.iter().map(|row| &row.tick)), summary.layouts.len());
    let room = canvas - 2.0 * MARGIN - LABELS;
    let per_band = count.div_ceil(count.div_ceil(((room / WIDTHS[0]) as usize).max(1)));
    let width = (room / per_band as f64).min(WIDTHS[1]);
    let left = move |column: usize| MARGIN + LABELS + column as f64 * width;

    let mut bands = Vec::new();
    for layouts in summary.layouts.chunks(per_band) {
        bands.push(Band::new(NAME + SKETCH + 2.0, move |sheet, top| {
            legend(sheet, top + NAME, layouts)?;
            for (column, layout) in layouts.iter().enumerate() {
                let name = label::shorten(&label::clean(&layout.name), 13.0, width - 8.0);
                sheet.text(
                    (left(column) + width / 2.0, top + 8.0),
                    &name,
                    13.0,
                    INK,
                    Anchor::Middle,
                )?;
                sketch(
                    sheet,
                    Rect::within((left(column) + 3.0, top + NAME), (width - 6.0, SKETCH), 0.0),
                    layout,
                )?;
            }
            Ok(())
        }));

        for &tick in &ticks {
            let row_of = |layout: &Layout| {
                summary.rows.iter().find(|row| row.series == layout.name && row.tick == *tick)
            };
            let rows = Vec::from_iter(layouts.iter().map(row_of));
            let lines =
                rows.iter().flatten().map(|row| details(row, width - 4.0).len()).max().unwrap_or(0);
            let height = 29.0 + lines as f64 * (LINE - 2.0);
            bands.push(Band::new(height, move |sheet, top| {
                let name = label::wrap(&label::clean(tick), 13.0, LABELS - 6.0, 2);
                let first = top + (height - (name.len() as f64 - 1.0) * LINE) / 2.0;
                sheet.lines((MARGIN, first), &name, 13.0, INK, Anchor::Start)?;
                for (column, row) in rows.iter().enumerate() {
                    let rect = Rect::within((left(column), top), (width, height), 2.0);
                    row.map_or_else(|| sheet.hatch(rect), |row| cell(sheet, rect, row))?;
                }
                Ok(())
            }));
        }
        bands.push(Band::new(8.0, |_, _| Ok(())));
    }
    bands.extend((!summary.footnote.is_empty()).then(|| Band::note(&summary.footnote, canvas)));
    Form { title: format!("verdict by {}", summary.by), caption: summary.caption.clone(), bands }
}

/// The lines below the first one of a cell. Its parts share a line if there is room.
fn details(row: &Row, width: f64) -> Vec<String> {
    let ([_, text], room) = (row.verdict(), width - 29.0);
    if label::width(&text, SMALL) <= room {
        return Vec::from_iter((!text.is_empty()).then_some(text));
    }
    text.split(" · ").flat_map(|part| label::wrap(part, SMALL, room, 2)).collect()
}

fn cell(sheet: &Sheet<'_>, rect: Rect, row: &Row) -> Drawn {
    let [first, second] = row.glyph().cell(sheet, rect)?;
    let ([verdict, _], lines) = (row.verdict(), details(row, rect.right - rect.left));
    let (x, y) = (rect.left + 27.0, rect.middle().1 - lines.len() as f64 * (LINE - 1.0) / 2.0);

    let room = rect.right - x - 2.0;
    let size = if label::width(&verdict, 15.0) <= room { 15.0 } else { SMALL };
    sheet.text((x, y), &label::shorten(&verdict, size, room), size, first, Anchor::Start)?;
    for (at, line) in lines.iter().enumerate() {
        sheet.text(
            (x, y + 3.0 + (at + 1) as f64 * (LINE - 2.0)),
            line,
            SMALL,
            second,
            Anchor::Start,
        )?;
    }
    Ok(())
}

/// Divides a box from left to right, by weight.
fn divided(rect: Rect, weights: &[f64]) -> Vec<Rect> {
    let unit = (rect.right - rect.left) / weights.iter().sum::<f64>();
    let (mut parts, mut left) = (Vec::new(), rect.left);
    for weight in weights {
        parts.push(Rect { left: left + 1.5, right: left + weight * unit - 1.5, ..rect });
        left += weight * unit;
    }
    parts
}

fn sketch(sheet: &Sheet<'_>, rect: Rect, layout: &Layout) -> Drawn {
    let weights = |zones: &[Zone]| {
        Vec::from_iter(zones.iter().map(|(_, machines)| machines.len() as f64 + 0.4))
    };
    // A long name needs room too.
    let weight = |(name, zones): &(String, Vec<Zone>)| {
        (weights(zones).iter().sum::<f64>() + 1.5)
            .max(name.chars().count().min(20) as f64 / 4.0 + 0.5)
    };
    let of_regions = Vec::from_iter(layout.regions.iter().map(weight));

    for ((name, zones), area) in layout.regions.iter().zip(divided(rect, &of_regions)) {
        sheet.fill(&area.outline()[..4], GRID, 0.7)?;
        let lines = label::wrap(&label::clean(name), TINY, area.right - area.left - 2.0, 2);
        for (at, line) in lines.iter().enumerate() {
            let y = area.top + 19.0 + (at as f64 - lines.len() as f64 / 2.0) * TINY;
            sheet.text((area.middle().0, y), line, TINY, INK, Anchor::Middle)?;
        }

        let inner = Rect {
            left: area.left + 2.0,
            right: area.right - 2.0,
            top: area.top + 27.0,
            bottom: area.bottom - 3.0,
        };
        for ((name, machines), zone) in zones.iter().zip(divided(inner, &weights(zones))) {
            sheet.fill(&zone.outline()[..4], PAPER, 1.0)?;
            let room = zone.right - zone.left;
            let full = format!("zone {}", label::clean(name));
            let name = if label::width(full.trim(), TINY) <= room {
                full
            } else {
                label::shorten(&label::clean(name), TINY, room)
            };
            sheet.text(
                (zone.middle().0, zone.bottom - 7.0),
                name.trim(),
                TINY,
                MUTED,
                Anchor::Middle,
            )?;

            let pitch = (room / machines.len() as f64).min(24.0);
            for (at, roles) in machines.iter().enumerate() {
                let x = zone.middle().0 + (at as f64 - (machines.len() as f64 - 1.0) / 2.0) * pitch;
                machine(sheet, (x, zone.top + 13.0), pitch * 0.4, *roles)?;
            }
        }
    }
    Ok(())
}

/// A ring is a vote, a dot a copy, and a square the primary's copy.
fn machine(sheet: &Sheet<'_>, (x, y): (f64, f64), radius: f64, roles: Machine) -> Drawn {
    if roles.votes {
        sheet.line(&circle((x, y), radius), INK, 1.3)?;
    }
    let half = 0.52 * radius;
    if roles.is_primary {
        let square = Rect::within((x - half, y - half), (2.0 * half, 2.0 * half), 0.0);
        sheet.fill(&square.outline()[..4], SERIES[0], 1.0)?;
    } else if roles.has_data {
        sheet.fill(&circle((x, y), half), MUTED, 1.0)?;
    }
    Ok(())
}

fn legend(sheet: &Sheet<'_>, top: f64, layouts: &[Layout]) -> Drawn {
    let zones = layouts.iter().flat_map(|layout| &layout.regions).flat_map(|(_, zones)| zones);
    let any = |has: fn(&Machine) -> bool| zones.clone().flat_map(|(_, machines)| machines).any(has);
    let none = Machine::default();
    let keys = [
        ("primary", Machine { is_primary: any(|it| it.is_primary), ..none }),
        ("copy", Machine { has_data: true, ..none }),
        ("voter", Machine { votes: any(|it| it.votes), ..none }),
    ];

    for (at, (name, roles)) in keys.into_iter().filter(|(_, roles)| *roles != none).enumerate() {
        let y = top + 12.0 + at as f64 * 20.0;
        machine(sheet, (MARGIN + 8.0, y), 8.0, roles)?;
        sheet.text((MARGIN + 22.0, y), name, SMALL, MUTED, Anchor::Start)?;
    }
    Ok(())
}
