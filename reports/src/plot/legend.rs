//! Legend above the panels: a sample and a name for each series, in as many lines as they take.

use plotters::style::RGBColor;

use super::hatching::Fill;
use super::label::{shorten, width};
use super::palette::{DASHES, INK, MARKERS, SERIES, SERIES_MAX};
use super::sheet::{Anchor, Drawn, MARGIN, Rect, SMALL, Sheet};

const ROW: f64 = 18.0;
const SAMPLE: f64 = 22.0;

/// The names, and where their samples begin.
pub(super) struct Legend(Vec<(String, (f64, f64))>);

impl Legend {
    pub(super) fn of(names: &[String], canvas: f64) -> Self {
        let mut at = (MARGIN, ROW / 2.0);
        let placed = names.iter().filter(|name| !name.is_empty()).map(|name| {
            let name = shorten(name, SMALL, canvas - 2.0 * MARGIN - SAMPLE - 6.0);
            let long = SAMPLE + 6.0 + width(&name, SMALL);
            if at.0 > MARGIN && at.0 + long > canvas - MARGIN {
                at = (MARGIN, at.1 + ROW);
            }
            let own = at;
            at.0 += long + 14.0;
            (name, own)
        });
        Self(placed.collect())
    }

    pub(super) fn height(&self) -> f64 {
        self.0.last().map_or(0.0, |(_, at)| at.1 + ROW / 2.0)
    }

    /// The same for bars, which follow each other in the order of the names.
    pub(super) fn paint_bars(&self, sheet: &Sheet<'_>, top: f64) -> Drawn {
        let fills: [Fill; SERIES_MAX] = std::array::from_fn(Fill::of_series);
        self.paint_fills(sheet, (0.0, top), &fills)
    }

    /// The same with a fill for each name, moved to the right by `indent`.
    pub(super) fn paint_fills(
        &self,
        sheet: &Sheet<'_>,
        (indent, top): (f64, f64),
        fills: &[Fill],
    ) -> Drawn {
        for ((name, (x, y)), fill) in self.0.iter().zip(fills) {
            let x = indent + x;
            let sample = Rect::within((x, top + y - 6.0), (SAMPLE, 12.0), 0.0);
            fill.paint(sheet, sample)?;
            sheet.text((x + SAMPLE + 6.0, top + y), name, SMALL, INK, Anchor::Start)?;
        }
        Ok(())
    }

    /// Series are told apart by their markers if they have some, and else by their dashes.
    pub(super) fn paint(&self, sheet: &Sheet<'_>, top: f64, has_markers: bool) -> Drawn {
        self.paint_in(sheet, top, has_markers, SERIES)
    }

    /// The same for series that differ only by their dashes.
    pub(super) fn paint_dashes(&self, sheet: &Sheet<'_>, top: f64) -> Drawn {
        self.paint_in(sheet, top, false, [INK; SERIES_MAX])
    }

    fn paint_in(
        &self,
        sheet: &Sheet<'_>,
        top: f64,
        has_markers: bool,
        colors: [RGBColor; SERIES_MAX],
    ) -> Drawn {
        for (place, (name, (x, y))) in self.0.iter().enumerate() {
            let (place, y) = (place % SERIES_MAX, top + y);
            let dash = if has_markers { None } else { DASHES[place] };
            sheet.sample((*x, y), SAMPLE, colors[place], dash)?;
            if has_markers {
                sheet.marker(MARKERS[place], (x + SAMPLE / 2.0, y), colors[place])?;
            }
            sheet.text((x + SAMPLE + 6.0, y), name, SMALL, INK, Anchor::Start)?;
            sheet.key(SERIES[place], name);
        }
        Ok(())
    }
}
