//! What the charts over the time of a run share: a line for each point, on top of the shaded faults.

use super::curves::Panel;
use super::dots::visible;
use super::label::{clean, shorten, width};
use super::palette::{DASHES, INK, MUTED, SERIES};
use super::series::{self, Series};
use super::sheet::{Anchor, Drawn, SMALL};
use crate::row::{FaultRow, Tables};

/// Times in seconds with their values. `None` interrupts the line.
pub(super) type Line = Vec<Option<(f64, f64)>>;

/// The subtitle. Several lines need none, since the legend names them and the bands name the faults.
pub(super) fn subject<M>(all: &[Series<'_, M>]) -> String {
    if all.len() > 1 { String::new() } else { series::subject(all.iter().map(|it| it.point)) }
}

/// Paints the faults, and the `line` through the marks of each series.
pub(super) fn paint<M>(
    panel: &mut Panel<'_, '_>,
    tables: &Tables,
    all: &[Series<'_, M>],
    line: impl Fn(&[M]) -> Line,
) -> Drawn {
    let faults =
        tables.faults.iter().filter(|row| all.iter().any(|it| it.point.id == row.point_id));
    shade(panel, faults)?;

    for (place, series) in all.iter().enumerate() {
        for piece in visible(&line(series.marks.as_slice()), &panel.x, &panel.y) {
            panel.curve(&piece, SERIES[place], 1.8, DASHES[place])?;
        }
    }
    Ok(())
}

/// Shades the union of the faults' times, and names each fault where there is room.
fn shade<'a>(panel: &mut Panel<'_, '_>, faults: impl Iterator<Item = &'a FaultRow>) -> Drawn {
    let mut faults: Vec<&FaultRow> = faults.collect();
    faults.sort_by(|one, next| one.from_ms.total_cmp(&next.from_ms));

    let (mut shaded, mut written) = (0.0, panel.rect.left);
    for fault in faults {
        let (from, to) = (fault.from_ms / 1e3, fault.to_ms.unwrap_or(f64::INFINITY) / 1e3);
        if to > shaded {
            let edges =
                [panel.y.from(), panel.y.to()].map(|y| vec![(from.max(shaded), y), (to, y)]);
            panel.band(edges, MUTED, 0.12)?;
            shaded = to;
        }

        let left = panel.pixel((from, 0.0)).0 + 4.0;
        if panel.x.has(from) && left > written {
            let name = if fault.label.is_empty() { &fault.kind } else { &fault.label };
            let name = shorten(&clean(name), SMALL, panel.rect.right - left);
            panel.sheet.text((left, panel.rect.top + 9.0), &name, SMALL, INK, Anchor::Start)?;
            written = left + width(&name, SMALL) + 8.0;
        }
    }
    Ok(())
}
