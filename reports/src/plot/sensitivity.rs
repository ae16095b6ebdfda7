//! A tornado chart: how far a figure moves when each setting is halved and doubled.

use serde::{Deserialize, Serialize};

use super::hatching::Fill;
use super::legend::Legend;
use super::palette::{ALARM, GRID, INK, MUTED};
use super::sheet::{Anchor, Drawn, LINE, MARGIN, NARROW, Rect, SMALL, Sheet, TOP, Told};
use super::{Frame, Picture, label};
use crate::cell::{Cell, CsvText};
use crate::error::Error;

/// The names of the two bars of a setting.
const CHANGES: [&str; 2] = ["halved", "doubled"];
const BAR: f64 = 15.0;
/// The space between a bar and its text, and around the bars of a setting.
const GAP: f64 = 5.0;
const TEXT: f64 = 13.0;

/// A figure, and its values under other settings.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Sensitivity {
    /// The finding.
    pub title: String,
    /// The figure, its statistic and the number of runs.
    pub subtitle: String,
    /// What is not drawn.
    pub caption: String,
    /// The figure with all settings unchanged.
    pub reference: Bar,
    /// The name of the value 0, if a bar that crosses it means something.
    pub zero: Option<String>,
    /// The label of each setting, with the figure at half and at twice its value.
    pub settings: Vec<(String, [Bar; 2])>,
}

/// One value of the figure.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Bar {
    /// `None` if the runs gave none.
    pub value: Option<f64>,
    /// The value with its unit, or why there is none.
    pub text: String,
}

/// The horizontal positions of values.
#[derive(Clone, Copy)]
struct Axis {
    reference: f64,
    /// The position of the reference.
    origin: f64,
    /// Pixels for one unit.
    scale: f64,
}

impl Axis {
    fn x(self, value: f64) -> f64 {
        self.origin + (value - self.reference) * self.scale
    }
}

impl Sensitivity {
    /// The chart; `None` if it would be empty.
    ///
    /// # Errors
    /// When the drawing library refuses.
    pub fn picture(&self, frame: Frame) -> Result<Option<Picture>, Error> {
        let (Some(reference), [_, ..]) = (self.reference.value, &self.settings[..]) else {
            return Ok(None);
        };
        let canvas = frame.size.canvas();
        // A narrow chart has each label above its bars.
        let (labels, heading) = if canvas < NARROW {
            (0.0, LINE + 2.0)
        } else {
            let widths = self.settings.iter().map(|(name, _)| label::width(name, TEXT));
            (widths.fold(0.0, f64::max).min(0.34 * canvas) + 4.0 * GAP, 0.0)
        };
        let axis = self.axis(reference, [MARGIN + labels, canvas - MARGIN]);
        let subtitle = label::wrap(
            &label::clean(&super::sheet::as_simulated(&self.subtitle)),
            SMALL,
            canvas - 2.0 * MARGIN,
            4,
        );
        let legend = Legend::of(&CHANGES.map(str::to_owned), canvas);
        let marks = if self.zero.is_some() { 2.0 } else { 1.0 };
        let head = (subtitle.len() as f64 + marks) * LINE + 3.0 * GAP;
        let pitch = heading + 2.0 * BAR + 2.0 * GAP;
        let (top, bottom) = (TOP + head, TOP + head + pitch * self.settings.len() as f64);
        let told = Told {
            subject: String::new(),
            description: self.description(),
            caption: self.caption.clone(),
            slice: self.slice(),
            frame,
        };
        let height = bottom - TOP + GAP + legend.height();
        let picture = told.picture_under(["sensitivity", &self.title], "", height, |sheet| {
            sheet.lines((MARGIN, TOP + 0.4 * LINE), &subtitle, SMALL, MUTED, Anchor::Start)?;
            let centred = |x: f64, text: &str| {
                let width = label::width(text, SMALL);
                (x - width / 2.0).min(canvas - MARGIN - width).max(MARGIN)
            };
            let name = format!("unchanged: {}", self.reference.text);
            let at = (centred(axis.origin, &name), top - 0.7 * LINE);
            sheet.text(at, &name, SMALL, INK, Anchor::Start)?;
            if let Some(name) = &self.zero {
                let at = (centred(axis.x(0.0), name), top - 1.7 * LINE);
                sheet.text(at, name, SMALL, ALARM, Anchor::Start)?;
            }
            for (place, (name, bars)) in self.settings.iter().enumerate() {
                let top = top + place as f64 * pitch;
                sheet.line(&[(MARGIN, top), (canvas - MARGIN, top)], GRID, 1.0)?;
                let (room, y) = if heading > 0.0 {
                    (canvas - 2.0 * MARGIN, top + GAP + LINE / 2.0)
                } else {
                    (labels - 2.0 * GAP, top + pitch / 2.0)
                };
                let name = label::shorten(name, TEXT, room);
                sheet.text((MARGIN, y), &name, TEXT, INK, Anchor::Start)?;
                let span = [top + heading, top + pitch];
                if self.zero.is_some() {
                    sheet.line(&span.map(|y| (axis.x(0.0), y)), ALARM, 1.0)?;
                }
                paint(sheet, axis, bars, top + heading + GAP)?;
                sheet.line(&span.map(|y| (axis.origin, y)), MUTED, 1.0)?;
            }
            legend.paint_bars(sheet, bottom + GAP)
        });
        picture.map(Some)
    }

    /// The largest scale at which all bars and their texts lie between `left` and `right`.
    fn axis(&self, reference: f64, [left, right]: [f64; 2]) -> Axis {
        let (mut below, mut above, mut texts) = (0.0_f64, 0.0_f64, [0.0_f64; 2]);
        for bar in self.settings.iter().flat_map(|(_, bars)| bars) {
            let change = bar.value.unwrap_or(reference) - reference;
            (below, above) = (below.max(-change), above.max(change));
            let side = &mut texts[usize::from(change >= 0.0)];
            *side = side.max(label::width(&bar.text, SMALL) + GAP);
        }
        if self.zero.is_some() {
            (below, above) = (below.max(reference), above.max(-reference));
        }
        // A change of a per cent must not fill the chart.
        let span = (below + above).max(reference.abs() / 2.0);
        let room = (right - left - texts[0] - texts[1]).max(10.0);
        let scale = if span > 0.0 { room / span } else { 0.0 };
        let unused = room - (below + above) * scale;
        Axis { reference, origin: left + texts[0] + unused / 2.0 + below * scale, scale }
    }

    fn description(&self) -> String {
        let mut text = format!("Unchanged: {}.", self.reference.text);
        for (name, [halved, doubled]) in &self.settings {
            text += &format!(" {name}: {}, {}.", halved.text, doubled.text);
        }
        text
    }

    fn slice(&self) -> String {
        let mut csv = CsvText::new(&["setting", "change", "value"]);
        csv.row([Cell::text(""), Cell::text("unchanged"), Cell::number(self.reference.value)]);
        for (name, bars) in &self.settings {
            for (change, bar) in CHANGES.into_iter().zip(bars) {
                csv.row([Cell::text(name), Cell::text(change), Cell::number(bar.value)]);
            }
        }
        csv.finish()
    }
}

/// Draws the two bars of a setting, from the reference to their values.
fn paint(sheet: &Sheet<'_>, axis: Axis, bars: &[Bar; 2], top: f64) -> Drawn {
    for (place, bar) in bars.iter().enumerate() {
        let top = top + place as f64 * BAR;
        let end = axis.x(bar.value.unwrap_or(axis.reference));
        if bar.value.is_some() {
            // Even a bar of no length shows by its colour which change it is.
            let (left, right) = (end.min(axis.origin - 1.5), end.max(axis.origin + 1.5));
            let rect = Rect { left, top: top + 1.0, right, bottom: top + BAR - 1.0 };
            Fill::of_series(place).paint(sheet, rect)?;
        }
        let (x, anchor) =
            if end < axis.origin { (end - GAP, Anchor::End) } else { (end + GAP, Anchor::Start) };
        let ink = if bar.value.is_some() { INK } else { MUTED };
        sheet.text((x, top + BAR / 2.0), &bar.text, SMALL, ink, anchor)?;
    }
    Ok(())
}
