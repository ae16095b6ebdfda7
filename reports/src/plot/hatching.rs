//! Hatching, which tells bars apart in grey: the colours of the series are all about equally dark.
//!
//! It consists of plain lines, so that SVG, PNG and PDF show the same without support for patterns.

use plotters::style::RGBColor;

use super::palette::{PAPER, SERIES, SERIES_MAX};
use super::sheet::{Drawn, Rect, Sheet};

/// The distance between level or upright lines. The sample of a legend has room for two.
const SPACING: f64 = 5.0;
/// The same distance between diagonals, measured along an axis.
const DIAGONAL_SPACING: f64 = 7.0;
/// The width of a line.
pub(super) const STROKE: f64 = 0.9;

#[derive(Clone, Copy, Debug)]
pub(super) enum Hatching {
    Plain,
    Falling,
    Crossed,
    Level,
    Upright,
    Rising,
}

/// The hatchings of the series, in their order. Rising lines come last, since they also mark censored values.
const HATCHINGS: [Hatching; SERIES_MAX] = [
    Hatching::Plain,
    Hatching::Falling,
    Hatching::Crossed,
    Hatching::Level,
    Hatching::Upright,
    Hatching::Rising,
];

/// The two ends of a line, in pixels.
type Segment = [(f64, f64); 2];

impl Hatching {
    /// Draws it within a rectangle, unless that is empty.
    pub(super) fn paint(self, sheet: &Sheet<'_>, rect: Rect, ink: RGBColor) -> Drawn {
        if rect.left < rect.right && rect.top < rect.bottom {
            for segment in self.segments(rect) {
                sheet.line(&segment, ink, STROKE)?;
            }
        }
        Ok(())
    }

    fn segments(self, rect: Rect) -> Vec<Segment> {
        let Rect { left, top, right, bottom } = rect;
        match self {
            Self::Plain => Vec::new(),
            Self::Falling => diagonals(rect, 1.0),
            Self::Rising => diagonals(rect, -1.0),
            Self::Crossed => [diagonals(rect, 1.0), diagonals(rect, -1.0)].concat(),
            Self::Level => {
                multiples(SPACING, top, bottom).map(|y| [(left, y), (right, y)]).collect()
            }
            Self::Upright => {
                multiples(SPACING, left, right).map(|x| [(x, top), (x, bottom)]).collect()
            }
        }
    }
}

/// The multiples of `step` strictly between two ends. On this common grid, the lines of neighbours continue.
fn multiples(step: f64, from: f64, to: f64) -> impl Iterator<Item = f64> {
    let (first, end) = ((from / step).floor() as i64 + 1, (to / step).ceil() as i64);
    (first..end).map(move |index| index as f64 * step)
}

/// The lines `x = offset + slope * y` within a rectangle, for a slope of 1 or -1.
fn diagonals(rect: Rect, slope: f64) -> Vec<Segment> {
    let (at_top, at_bottom) = (slope * rect.top, slope * rect.bottom);
    let (least, most) = (at_top.min(at_bottom), at_top.max(at_bottom));

    let mut segments = Vec::new();
    for offset in multiples(DIAGONAL_SPACING, rect.left - most, rect.right - least) {
        let ends = [(offset + least).max(rect.left), (offset + most).min(rect.right)];
        segments.push(ends.map(|x| (x, (x - offset) * slope)));
    }
    segments
}

/// The look of a bar, and of its sample in a legend.
#[derive(Clone, Copy)]
pub(super) struct Fill {
    pub(super) colour: RGBColor,
    pub(super) opacity: f64,
    pub(super) hatching: Hatching,
}

impl Fill {
    const OPACITY: f64 = 0.8;

    /// The fill of the series that has this place in the palette.
    pub(super) const fn of_series(place: usize) -> Self {
        let place = place % SERIES_MAX;
        Self { colour: SERIES[place], opacity: Self::OPACITY, hatching: HATCHINGS[place] }
    }

    /// The fill of a bar that its own label identifies.
    pub(super) const fn plain(colour: RGBColor) -> Self {
        Self { colour, opacity: Self::OPACITY, hatching: Hatching::Plain }
    }

    pub(super) fn paint(self, sheet: &Sheet<'_>, rect: Rect) -> Drawn {
        sheet.fill(&rect.outline()[..4], self.colour, self.opacity)?;
        self.hatching.paint(sheet, rect, PAPER)
    }
}
