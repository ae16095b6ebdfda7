//! Layout and painting of a chart of metrics over a setting.

use super::{Curve, Mark, Plot, View};
use crate::plot::curves::Panel;
use crate::plot::dots::{self, Dot, Height, Style};
use crate::plot::label::{capitalised, shorten, width, wrap};
use crate::plot::legend::Legend;
use crate::plot::palette::{INK, MUTED};
use crate::plot::scale::{Scale, rough};
use crate::plot::series::runs_told;
use crate::plot::sheet::{Anchor, Drawn, LINE, MARGIN, Rect, SMALL, Sheet, TOP, Told, X_LABELS};

impl View<'_> {
    pub(super) fn paint(&self, sheet: &Sheet<'_>, plots: &[Plot<'_>], layout: &Layout) -> Drawn {
        if self.asked.is_by_metric {
            layout.legend.paint_bars(sheet, TOP)?;
        } else {
            layout.legend.paint(sheet, TOP, true)?;
        }
        for (line, text) in layout.y_name.iter().enumerate() {
            let y = TOP + layout.legend.height() + 9.0 + LINE * line as f64;
            sheet.text((MARGIN, y), text, SMALL, INK, Anchor::Start)?;
        }
        for (place, plot) in plots.iter().enumerate() {
            self.paint_plot(sheet, plot, layout.rect(place), layout)?;
        }
        Ok(())
    }

    fn paint_plot(&self, sheet: &Sheet<'_>, plot: &Plot<'_>, rect: Rect, layout: &Layout) -> Drawn {
        if !plot.label.is_empty() {
            let name = shorten(&plot.label, SMALL, rect.right - rect.left);
            let at = (rect.left, rect.top - 10.0);
            sheet.text(at, &name, SMALL, MUTED, Anchor::Start)?;
        }
        let x_name =
            self.asked.axes[0].label.clone().unwrap_or_else(|| capitalised(&self.spec.x_name));
        let x_name = shorten(&x_name, SMALL, rect.right - rect.left + 2.0 * MARGIN);
        let x_name = (!self.asked.is_by_metric).then_some(x_name.as_str());
        let mut panel = Panel::labelled(sheet, rect, (&layout.x, x_name), (&self.y, ""))?;
        if x_name.is_none() {
            self.paint_categories(&panel)?;
        }
        self.paint_reference(&mut panel)?;
        let curves = plot.curves.len() as f64;
        for (turn, curve) in plot.curves.iter().enumerate() {
            let turn = turn as f64 - (curves - 1.0) / 2.0;
            let style = if self.asked.is_by_metric {
                let width =
                    (0.8 * (rect.right - rect.left) / self.categories.len() as f64 / curves)
                        .min(40.0);
                Style::Bars { aside: turn * width, width: width - 1.0 }
            } else if self.categories.is_empty() {
                Style::Line {
                    aside: if self.is_measured { 0.0 } else { aside(curve, plot, &panel) },
                }
            } else {
                Style::Markers { aside: turn * 7.0 }
            };
            let all: Vec<Dot> = curve.marks.iter().map(|mark| self.dot(plot, mark)).collect();
            dots::paint(&mut panel, curve.place, &all, style)?;
        }
        panel.finish()
    }

    fn dot(&self, plot: &Plot<'_>, mark: &Mark<'_>) -> Dot {
        let (lo, hi) = (mark.interval.lo, mark.interval.hi);
        let told = |height| {
            runs_told(self.mark_told(plot, mark, height), self.runs, mark.point, mark.metric)
        };
        Dot {
            x: mark.x,
            height: mark
                .value
                .map(Height::Known)
                .or(mark.least().map(Height::AtLeast))
                .unwrap_or(Height::Unknown),
            // Equal values have no interval, and few neither.
            interval: lo
                .or(hi)
                .map(|_| [lo.unwrap_or(f64::NEG_INFINITY), hi.unwrap_or(f64::INFINITY)]),
            told: mark.value.or(mark.least()).map(told).unwrap_or_default(),
        }
    }

    fn mark_told(&self, plot: &Plot<'_>, mark: &Mark<'_>, height: f64) -> String {
        let x = self.categories.get(mark.x as usize).cloned().unwrap_or_else(|| rough(mark.x));
        let least = if mark.value.is_none() { "at least " } else { "" };
        let ends = mark.interval.lo.zip(mark.interval.hi);
        let interval =
            ends.map(|(lo, hi)| format!(" ({} to {})", self.y.told(lo), self.y.told(hi)));
        let [of_x, of_y] = [&self.spec.x_name, &self.spec.y_name].map(|name| unit(name));
        let (y, interval) = (self.y.told(height), interval.unwrap_or_default());
        let comma = if plot.label.is_empty() { "" } else { ", " };
        format!("{least}{y}{of_y}{interval} at {x}{of_x}{comma}{}", plot.label)
    }

    /// Writes the names under their bars, in two lines if they need them.
    fn paint_categories(&self, panel: &Panel<'_, '_>) -> Drawn {
        let room = (panel.rect.right - panel.rect.left) / self.categories.len() as f64;
        let is_tight = self.categories.iter().any(|name| width(name, SMALL) + 6.0 > room);
        let lines = if is_tight { 2 } else { 1 };
        if let Some(label) = &self.asked.axes[0].label {
            let at = (panel.rect.middle().0, panel.rect.bottom + 14.0 + LINE * lines as f64);
            panel.sheet.text(at, label, SMALL, INK, Anchor::Middle)?;
        }
        for (place, name) in self.categories.iter().enumerate() {
            let x = panel.pixel((place as f64, 0.0)).0;
            let name = shorten(
                name,
                SMALL,
                (room * lines as f64 - 6.0).min(2.0 * (panel.sheet.canvas - x)),
            );
            panel.sheet.text(
                (x, panel.rect.bottom + 12.0 + LINE * (place % lines) as f64),
                &name,
                SMALL,
                INK,
                Anchor::Middle,
            )?;
        }
        Ok(())
    }

    fn paint_reference(&self, panel: &mut Panel<'_, '_>) -> Drawn {
        let Some((name, corners)) = &self.asked.reference else { return Ok(()) };
        let line = match corners[..] {
            [(_, level)] => vec![(panel.x.from(), level), (panel.x.to(), level)],
            _ => corners.clone(),
        };
        let pieces = dots::visible(&Vec::from_iter(line.into_iter().map(Some)), &panel.x, &panel.y);
        for piece in &pieces {
            panel.line(piece, MUTED, 1.2, Some((1.5, 3.0)))?;
        }
        let Some((x, y)) = pieces.iter().flatten().last().map(|end| panel.pixel(*end)) else {
            return Ok(());
        };
        let name = shorten(name, SMALL, x - panel.rect.left);
        panel.sheet.text((x, y - 8.0), &name, SMALL, MUTED, Anchor::End)
    }
}

/// How far to the right the markers of a curve stand, so that those of equal curves are side by side.
fn aside(curve: &Curve<'_>, plot: &Plot<'_>, panel: &Panel<'_, '_>) -> f64 {
    /// The size of a marker, in pixels.
    const MARKER: f64 = 9.0;

    let hides = |one: &Mark<'_>, other: &Mark<'_>| {
        let [first, second] = [one, other].map(|it| Some(panel.pixel((it.x, it.value?)).1));
        one.x == other.x && first.zip(second).is_some_and(|(a, b)| (a - b).abs() < MARKER / 2.0)
    };
    let mut equal = Vec::new();
    for other in &plot.curves {
        let hidden = curve.marks.iter().filter(|one| other.marks.iter().any(|it| hides(one, it)));
        if 2 * hidden.count() >= curve.marks.len() {
            equal.push(other.place);
        }
    }

    // The group stays inside the frame, and clear of the next value.
    let room = (panel.rect.right - panel.rect.left) / (2 * curve.marks.len()).max(8) as f64;
    let Some(turn) = equal.iter().position(|place| *place == curve.place) else { return 0.0 };
    let count = equal.len() as f64;
    (turn as f64 - (count - 1.0) / 2.0) * MARKER.min(room / count)
}

/// The unit in brackets at the end of an axis's name, with a space before it.
fn unit(name: &str) -> String {
    let unit = name.strip_suffix(')').and_then(|name| name.rsplit_once('('));
    unit.filter(|(_, unit)| !unit.contains([' ', '–']))
        .map(|(_, unit)| format!(" {unit}"))
        .unwrap_or_default()
}

/// With more values than this, evenly spread, an axis has round numbers as its ticks.
const MOST_TICKS: usize = 24;

/// Where everything stands, from the end of the title on.
pub(super) struct Layout {
    y_name: Vec<String>,
    legend: Legend,
    x: Scale,
    /// The axes of the first panel.
    first: Rect,
    columns: usize,
    cell: (f64, f64),
    pub(super) height: f64,
}

impl Layout {
    pub(super) fn of(view: &View<'_>, plots: &[Plot<'_>], told: &Told) -> Self {
        // Where the height is given, panels stand side by side for longer.
        let narrowest = if view.asked.fit.height.is_some() { 100.0 } else { 180.0 };
        let (canvas, labels) = (view.spec.size.canvas(), view.y.room());
        let room = canvas - 2.0 * MARGIN;
        let rows =
            plots.len().div_ceil(((room / (narrowest + labels)) as usize).clamp(1, 4)).max(1);
        let (columns, rows) = (plots.len().div_ceil(rows).max(1), rows as f64);
        let inner = room / columns as f64 - labels - 8.0;
        let log = if view.y.is_logarithmic() { ", log scale" } else { "" };
        let y_name = view.asked.axes[1]
            .label
            .clone()
            .unwrap_or_else(|| capitalised(&view.spec.y_name) + log);
        let y_name = wrap(&y_name, SMALL, room, 3);
        let legend = Legend::of(&view.names, canvas);
        let head = if plots.iter().all(|plot| plot.label.is_empty()) { 8.0 } else { 22.0 };
        let above = legend.height() + LINE * y_name.len() as f64;
        let foot = if view.asked.is_by_metric && view.asked.axes[0].label.is_some() {
            X_LABELS + LINE
        } else {
            X_LABELS
        };
        let fixed = above + rows * (head + foot);
        let tall = told
            .fitted(fixed, [(inner * 0.62).clamp(110.0, 330.0).round() * rows, 45.0 * rows])
            / rows;
        let first = Rect::within((MARGIN + labels, TOP + above + head), (inner, tall), 0.0);
        let corners = view.asked.reference.iter().filter(|it| it.1.len() > 1).flat_map(|it| &it.1);
        let values = View::marks(plots).map(|(.., mark)| mark.x).chain(corners.map(|at| at.0));
        let mut values: Vec<f64> = values.collect();
        values.sort_by(f64::total_cmp);
        values.dedup();
        let x = match &view.categories[..] {
            [] if view.is_measured => {
                let ticks = (inner / 50.0).max(2.0) as usize;
                Scale::spanning(values.iter().copied(), ticks)
                    .filter(Scale::is_logarithmic)
                    .unwrap_or_else(|| {
                        Scale::linear(0.0, values.last().unwrap_or(&0.0) * 1.05, ticks + 1)
                    })
            }
            [] if values.len() > MOST_TICKS
                && values[values.len() / 2] * 10.0 > values[values.len() - 1] =>
            {
                Scale::linear(
                    values[0].min(0.0),
                    values[values.len() - 1],
                    (inner / 50.0).max(2.0) as usize,
                )
            }
            [] => Scale::marked(&values, |value| (width(&rough(value), SMALL) + 8.0) / inner),
            names => {
                let each = inner / names.len() as f64 - 6.0;
                Scale::named(names.iter().map(|name| shorten(name, SMALL, each)).collect())
            }
        };
        let x = x.adjusted(&view.asked.axes[0], values.into_iter());
        let cell = (room / columns as f64, head + tall + foot);
        Self { y_name, legend, x, first, columns, cell, height: fixed + rows * tall }
    }

    /// The axes of a panel.
    fn rect(&self, place: usize) -> Rect {
        let x = (place % self.columns) as f64 * self.cell.0;
        let y = (place / self.columns) as f64 * self.cell.1;
        let Rect { left, top, right, bottom } = self.first;
        Rect { left: left + x, top: top + y, right: right + x, bottom: bottom + y }
    }
}
