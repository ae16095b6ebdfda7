//! Paints one series of a metric over a setting: its line or bars, its intervals and its markers.

use super::curves::Panel;
use super::hatching::Fill;
use super::palette::{INK, MARKERS, SERIES, SERIES_MAX};
use super::scale::Scale;
use super::sheet::{Drawn, Rect};

/// What the runs of a point say of its value.
#[derive(Clone, Copy)]
pub(super) enum Height {
    Known(f64),
    AtLeast(f64),
    AtMost(f64),
    Unknown,
}

pub(super) struct Dot {
    pub(super) x: f64,
    pub(super) height: Height,
    /// An end may be infinite.
    pub(super) interval: Option<[f64; 2]>,
    /// What a page tells of it.
    pub(super) told: Vec<String>,
}

#[derive(Clone, Copy)]
pub(super) enum Style {
    /// Its markers are so many pixels to the right, where they would hide those of another line.
    Line {
        aside: f64,
    },
    /// Over names, where series stand side by side: so many pixels to the right.
    Markers {
        aside: f64,
    },
    Bars {
        aside: f64,
        width: f64,
    },
}

/// Paints the series that has this place in the palette.
pub(super) fn paint(panel: &mut Panel<'_, '_>, place: usize, dots: &[Dot], style: Style) -> Drawn {
    let (sheet, color) = (panel.sheet, SERIES[place % SERIES_MAX]);
    let (aside, ink) = match style {
        Style::Markers { aside } => (aside, color),
        Style::Bars { aside, .. } => (aside, INK),
        Style::Line { aside } => {
            let known =
                |dot: &Dot| if let Height::Known(y) = dot.height { Some((dot.x, y)) } else { None };
            for piece in visible(&Vec::from_iter(dots.iter().map(known)), &panel.x, &panel.y) {
                panel.line(&piece, color, 1.8, None)?;
            }
            (aside, color)
        }
    };
    for dot in dots.iter().filter(|dot| panel.x.has(dot.x)) {
        let (Height::Known(value) | Height::AtLeast(value) | Height::AtMost(value)) = dot.height
        else {
            continue;
        };
        let (x, y) = panel.pixel((dot.x, value));
        let x = x + aside;
        let triangle = |tip: f64| {
            sheet.line(&[(x - 4.5, y), (x, y + tip), (x + 4.5, y), (x - 4.5, y)], color, 1.5)
        };
        match (dot.height, style) {
            (Height::Known(_), Style::Bars { width, .. }) => {
                let bar = Rect {
                    left: x - width / 2.0,
                    right: x + width / 2.0,
                    top: y,
                    bottom: panel.rect.bottom,
                };
                Fill::of_series(place).paint(sheet, bar)?;
                if value > panel.y.to() {
                    triangle(-8.0)?;
                }
            }
            _ if !panel.y.has(value) => continue,
            (Height::AtLeast(_), _) => triangle(-8.0)?,
            (Height::AtMost(_), _) => triangle(8.0)?,
            _ => sheet.marker(MARKERS[place % SERIES_MAX], (x, y), color)?,
        }
        sheet.spot(color, [(x, y); 2], &dot.told);
        let Some(ends) = dot.interval else { continue };
        let pixels = ends.map(|end| (x, panel.pixel((dot.x, end)).1));
        sheet.line(&pixels, ink, 1.0)?;
        // Caps tell an interval from a steep line.
        for (end, (_, cap)) in ends.into_iter().zip(pixels) {
            if panel.y.has(end) && (cap - y).abs() > 4.0 {
                sheet.line(&[(x - 3.0, cap), (x + 3.0, cap)], ink, 1.2)?;
            }
        }
    }
    Ok(())
}

/// The pieces of a line within the axes (Liang and Barsky). It stops before each unknown place.
pub(super) fn visible(line: &[Option<(f64, f64)>], x: &Scale, y: &Scale) -> Vec<Vec<(f64, f64)>> {
    let mut pieces: Vec<Vec<(f64, f64)>> = Vec::new();
    for pair in line.windows(2) {
        let [Some(one), Some(next)] = *pair else { continue };
        let (mut enters, mut leaves) = (0.0_f64, 1.0_f64);
        for (scale, from, to) in [(x, one.0, next.0), (y, one.1, next.1)] {
            if !(scale.has(from) && scale.has(to)) {
                // Beside the axes and parallel to them, both are the same infinity.
                let [low, high] = [0.0, 1.0].map(|end| {
                    (end - scale.offset(from)) / (scale.offset(to) - scale.offset(from))
                });
                (enters, leaves) = (enters.max(low.min(high)), leaves.min(low.max(high)));
            }
        }
        if enters >= leaves {
            continue;
        }
        let at = |share| (x.along([one.0, next.0], share), y.along([one.1, next.1], share));
        let (from, to) = (
            if enters > 0.0 { at(enters) } else { one },
            if leaves < 1.0 { at(leaves) } else { next },
        );
        match pieces.last_mut().filter(|piece| piece.last() == Some(&from)) {
            Some(piece) => piece.push(to),
            None => pieces.push(vec![from, to]),
        }
    }
    pieces
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_ends_where_it_crosses_the_frame() {
        let scale = Scale::linear(0.0, 8.0, 4);
        let line = [(0.0, 2.0), (1.0, 4.0), (3.0, 12.0), (4.0, 12.0), (6.0, 4.0)].map(Some);
        assert_eq!(
            visible(&line, &scale, &scale),
            [vec![(0.0, 2.0), (1.0, 4.0), (2.0, 8.0)], vec![(5.0, 8.0), (6.0, 4.0)]]
        );
    }
}
