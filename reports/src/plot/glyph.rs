//! Symbols for verdicts, drawn as shapes.
//!
//! Check mark, cross and the like are missing from many fonts, and a box in their place would say
//! the same for every verdict. Each has a shape of its own, so that colour only repeats it.

use super::palette::{ALARM, HATCH, INK, MUTED, PAPER, SERIES};
use super::sheet::{Drawn, Failed, Rect, Sheet, circle};
use plotters::style::RGBColor;

/// What a cell shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Glyph {
    /// All runs passed.
    Pass,
    /// The same, with harm that nothing forbids.
    Permitted,
    /// Some run was unsafe, panicked or was not reproducible.
    Fail,
    /// As `Fail`, but only with the protocol's assumptions exceeded.
    Exceeded,
    /// Some run stalled, and none was worse.
    Stalled,
    /// Some run shows nothing, and none was worse.
    Unknown,
}

impl Glyph {
    /// The colour that goes with it, and that tints its cell.
    pub(super) fn color(self) -> RGBColor {
        match self {
            Self::Pass => SERIES[2],
            Self::Permitted => SERIES[3],
            Self::Fail | Self::Exceeded => ALARM,
            Self::Unknown => HATCH,
            Self::Stalled => SERIES[3],
        }
    }

    /// Fills a cell, draws the glyph at its left end, and returns the colours of first and second text. A violation
    /// has a solid cell, so that it is seen first.
    pub(super) fn cell(self, sheet: &Sheet<'_>, rect: Rect) -> Result<[RGBColor; 2], Failed> {
        let is_solid = matches!(self, Self::Fail | Self::Exceeded | Self::Stalled);
        sheet.fill(&rect.outline(), self.color(), if is_solid { 1.0 } else { 0.09 })?;
        let ink = if is_solid { PAPER } else { self.color() };
        self.paint_in(sheet, (rect.left + 13.0, rect.middle().1), ink)?;
        Ok(if is_solid { [PAPER; 2] } else { [INK, MUTED] })
    }

    /// Draws it around a centre, some 14 pixels wide.
    pub(super) fn paint(self, sheet: &Sheet<'_>, at: (f64, f64)) -> Drawn {
        self.paint_in(sheet, at, self.color())
    }

    fn paint_in(self, sheet: &Sheet<'_>, (x, y): (f64, f64), ink: RGBColor) -> Drawn {
        let cross = |width: f64| {
            sheet.line(&[(x - 6.0, y - 6.0), (x + 6.0, y + 6.0)], ink, width)?;
            sheet.line(&[(x + 6.0, y - 6.0), (x - 6.0, y + 6.0)], ink, width)
        };
        match self {
            Self::Pass => {
                sheet.line(&[(x - 6.0, y), (x - 2.0, y + 5.0), (x + 7.0, y - 6.0)], ink, 2.6)
            }
            Self::Permitted => sheet.line(&circle((x, y), 6.0), ink, 2.2),
            Self::Fail => cross(3.0),
            Self::Exceeded => cross(1.4),
            Self::Stalled => {
                sheet.line(&[(x, y - 8.0), (x, y + 2.5)], ink, 3.0)?;
                sheet.line(&[(x, y + 5.0), (x, y + 8.0)], ink, 3.0)
            }
            Self::Unknown => {
                let hook = [
                    (x - 4.5, y - 4.0),
                    (x - 3.0, y - 7.0),
                    (x, y - 8.0),
                    (x + 3.5, y - 6.5),
                    (x + 4.5, y - 3.5),
                    (x + 3.0, y - 0.5),
                    (x, y + 1.0),
                    (x, y + 3.5),
                ];
                sheet.line(&hook, MUTED, 2.2)?;
                sheet.line(&[(x, y + 6.0), (x, y + 8.5)], MUTED, 2.6)
            }
        }
    }
}
