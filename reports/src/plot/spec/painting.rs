//! Layout and painting of a chart of metrics over a setting.

use super::{Mark, Plot, View};
use crate::plot::curves::Panel;
use crate::plot::label::{capitalised, shorten, width, wrap};
use crate::plot::legend::Legend;
use crate::plot::palette::{DASHES, INK, MARKERS, MUTED, SERIES, SERIES_MAX};
use crate::plot::scale::{Scale, rough};
use crate::plot::series::runs_told;
use crate::plot::sheet::{Anchor, Drawn, LINE, MARGIN, Rect, SMALL, Sheet, TOP, Told, X_LABELS};

impl View<'_> {
    pub(super) fn paint(&self, sheet: &Sheet<'_>, plots: &[Plot<'_>], layout: &Layout) -> Drawn {
        layout.legend.paint(sheet, TOP, true)?;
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
        let x_name = shorten(&self.spec.x_name, SMALL, rect.right - rect.left + 2.0 * MARGIN);
        let mut panel = Panel::new(sheet, rect, (&layout.x, Some(&x_name)), (&self.y, ""))?;
        self.paint_reference(&mut panel)?;
        let curves = plot.curves.len() as f64;
        for (turn, curve) in plot.curves.iter().enumerate() {
            let place = curve.place % SERIES_MAX;
            let (color, is_curve) = (SERIES[place], self.categories.is_empty());
            // Side by side, so that intervals at one place do not hide each other.
            let aside = (turn as f64 - (curves - 1.0) / 2.0) * if is_curve { 2.5 } else { 7.0 };
            let line: Vec<_> = curve.marks.iter().map(|mark| Some((mark.x, mark.value?))).collect();
            if is_curve {
                panel.broken(&line, color, 1.8, DASHES[place])?;
            }
            for mark in &curve.marks {
                let pixel = |y: f64| {
                    let (x, y) = panel.pixel((mark.x, y));
                    (x + aside, y)
                };
                if let Some(height) = mark.value.or(mark.least()) {
                    let told = runs_told(
                        self.mark_told(plot, mark, height),
                        self.runs,
                        mark.point,
                        curve.metric,
                    );
                    sheet.spot(color, [pixel(height); 2], &told);
                }
                let Some(value) = mark.value else {
                    if let Some(least) = mark.least() {
                        let (foot, (x, y)) = (pixel(least), pixel(self.y.to()));
                        let [wide, long] = [4.0, 8.0];
                        sheet.line(&[foot, (x, y)], color, 1.2)?;
                        sheet.fill(
                            &[(x, y), (x - wide, y + long), (x + wide, y + long)],
                            color,
                            1.0,
                        )?;
                    }
                    continue;
                };
                let ends = [
                    mark.interval.lo.unwrap_or(self.y.from()),
                    mark.interval.hi.unwrap_or(self.y.to()),
                ];
                // Equal values have no interval, and few neither.
                if mark.interval.lo.or(mark.interval.hi).is_some() {
                    sheet.line(&ends.map(|end| pixel(end.max(self.y.from()))), color, 0.8)?;
                }
                // Caps tell a bar from a steep curve.
                let known = [mark.interval.lo, mark.interval.hi].into_iter().flatten();
                for (x, y) in
                    known.filter(|end| (self.y.from()..=self.y.to()).contains(end)).map(pixel)
                {
                    if (y - pixel(value).1).abs() > 4.0 {
                        sheet.line(&[(x - 3.0, y), (x + 3.0, y)], color, 1.2)?;
                    }
                }
                sheet.marker(MARKERS[place], pixel(value), color)?;
            }
        }
        panel.finish()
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

    fn paint_reference(&self, panel: &mut Panel<'_, '_>) -> Drawn {
        let Some((name, corners)) = &self.asked.reference else { return Ok(()) };
        let line = match corners[..] {
            [(_, level)] => vec![(panel.x.from(), level), (panel.x.to(), level)],
            _ => corners.clone(),
        };
        panel.line(&line, MUTED, 1.2, Some((1.5, 3.0)))?;
        let Some((x, y)) = line.last().map(|end| panel.pixel(*end)) else { return Ok(()) };
        let name = shorten(name, SMALL, x - panel.rect.left);
        panel.sheet.text((x, y - 8.0), &name, SMALL, MUTED, Anchor::End)
    }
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
        let y_name = wrap(&(capitalised(&view.spec.y_name) + log), SMALL, room, 3);
        let legend = Legend::of(&view.names, canvas);
        let head = if plots.iter().all(|plot| plot.label.is_empty()) { 8.0 } else { 22.0 };
        let above = legend.height() + LINE * y_name.len() as f64;
        let fixed = above + rows * (head + X_LABELS);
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
                Scale::spanning(values.into_iter(), ticks)
                    .unwrap_or_else(|| Scale::named(Vec::new()))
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
        let cell = (room / columns as f64, head + tall + X_LABELS);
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
