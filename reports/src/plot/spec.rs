//! Charts of any metric over any setting, as scenarios and commands ask for them.
//!
//! Every curve has its place: those that one panel cannot tell apart are dealt out to several. The
//! width and the size of the text are those of the place where the chart is used.

use super::curves::Panel;
use super::label::{shorten, width, wrap};
use super::palette::{DASHES, INK, MARKERS, MUTED, SERIES, SERIES_MAX};
use super::scale::{Scale, rough};
use super::series::{counts, distinguishing, readable, settings};
use super::sheet::{
    Anchor, Drawn, LINE, MARGIN, Rect, SMALL, Sheet, Size, Told, X_LABELS, Y_LABELS,
};
use super::{Drawing, Picture, Undrawn};
use crate::cell::{Cell, CsvText};
use crate::error::Error;
use crate::row::{Point, Run, Runs, VERDICTS};
use crate::stats::{
    CensoredSample, Interval, Observation, Proportion, metric_mean, middle_of,
    percentile_with_interval,
};
use std::collections::BTreeSet;

/// A chart that somebody asks for.
#[derive(Clone, Debug, PartialEq)]
pub struct ChartSpec {
    /// Its name, as in `fig-<name>.svg`.
    pub name: String,
    /// The name of a chart of [`CHARTS`](super::CHARTS), which has its own title and axes; `None` for
    /// metrics over a setting.
    pub kind: Option<&'static str>,
    /// The title.
    pub title: String,
    /// The metrics, each with what it is called beside the others. A verdict is the share of runs that
    /// end so.
    pub y: Vec<(String, String)>,
    /// What they measure, with its unit.
    pub y_name: String,
    /// The statistic over the runs of a point.
    pub statistic: Statistic,
    /// What is on the horizontal axis: a column of `runs.csv` that a sweep varies, or a metric, whose median is
    /// taken at each point.
    pub x: String,
    /// Its name, with its unit.
    pub x_name: String,
    /// The columns that tell the curves of a panel apart; none for as many as it can hold.
    pub series: Vec<String>,
    /// The columns that tell panels apart.
    pub panels: Vec<String>,
    /// The points that are drawn; `None` for all.
    pub points: Option<BTreeSet<String>>,
    /// Where it is used.
    pub size: Size,
}

/// A statistic over the runs of a point.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Statistic {
    /// The mean.
    Mean,
    /// The value that this share of the runs does not exceed.
    Quantile(f64),
}

/// The most panels of a picture, and the most pictures of a chart.
const MOST: [usize; 2] = [12, 6];

/// What tells points apart.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Key {
    Protocol,
    Script,
    Param(usize),
}

impl Key {
    /// The column with this name.
    fn named(runs: &Runs, name: &str) -> Option<Self> {
        match name {
            "protocol" => Some(Self::Protocol),
            "fault_script" => Some(Self::Script),
            name => runs.param(name).map(Self::Param),
        }
    }

    fn cell(self, point: &Point) -> &str {
        match self {
            Self::Protocol => super::label::protocol(&point.protocol),
            Self::Script => &point.fault_script,
            Self::Param(index) => &point.params[index],
        }
    }

    /// What a reader calls it at a point.
    fn label(self, runs: &Runs, point: &Point) -> String {
        match self {
            Self::Param(index) => settings(runs, point, &[index]),
            _ => self.cell(point).to_owned(),
        }
    }

    fn values(self, points: &[&Point]) -> usize {
        points.iter().map(|point| self.cell(point)).collect::<BTreeSet<_>>().len()
    }
}

/// One place of a curve.
struct Mark<'a> {
    point: &'a Point,
    x: f64,
    runs: u64,
    /// Runs whose value is only a lower bound.
    censored: u64,
    value: Option<f64>,
    interval: Interval,
}

struct Curve<'a> {
    /// Its place among all curves: colour, dash and marker.
    place: usize,
    marks: Vec<Mark<'a>>,
}

struct Plot<'a> {
    label: String,
    curves: Vec<Curve<'a>>,
}

/// The chart in the making.
struct View<'a> {
    spec: &'a ChartSpec,
    plots: Vec<Plot<'a>>,
    names: Vec<String>,
    /// The names on the horizontal axis, if its values are no numbers.
    categories: Vec<String>,
    /// Whether a metric is on the horizontal axis.
    is_measured: bool,
    y: Scale,
    /// The settings that all points here share and others do not.
    only: String,
    /// Pixels per pixel of a chart for the screen.
    zoom: f64,
}

/// Draws a chart, or says what it lacks.
///
/// # Errors
/// When the drawing library refuses.
pub fn drawn(spec: &ChartSpec, runs: &Runs) -> Result<Drawing, Error> {
    Drawing::of(View::of(spec, runs).and_then(|view| view.drawing()))
}

/// The keys that tell panels apart, and those that tell the curves of a panel apart.
fn dealt_out(spec: &ChartSpec, runs: &Runs, points: &[&Point], x: Option<Key>) -> [Vec<Key>; 2] {
    let mut besides = vec![spec.x.as_str()];
    if matches!(spec.x.as_str(), "n" | "f" | "protocol_nodes" | "tolerates") {
        besides.extend(["n", "f", "protocol_nodes", "tolerates"]);
    }
    let params = distinguishing(runs, points, &besides).into_iter().map(Key::Param);
    let mut keys: Vec<Key> = [Key::Protocol, Key::Script].into_iter().chain(params).collect();
    keys.retain(|key| Some(*key) != x && key.values(points) > 1);
    let named = |names: &[String]| -> Vec<Key> {
        names.iter().filter_map(|name| Key::named(runs, name)).collect()
    };
    let (mut panels, mut series) = (named(&spec.panels), named(&spec.series));
    keys.retain(|key| !panels.contains(key) && !series.contains(key));
    if !series.is_empty() {
        panels.extend(keys);
        return [panels, series];
    }
    series = keys;
    let curves = |series: &[Key]| {
        let all: BTreeSet<Vec<&str>> =
            points.iter().map(|point| series.iter().map(|key| key.cell(point)).collect()).collect();
        all.len() * spec.y.len()
    };
    while curves(&series) > SERIES_MAX {
        // Protocols are compared side by side, and what has the most values makes the panels.
        let rank = |key: &Key| (*key != Key::Protocol, key.values(points));
        let Some(at) = (0..series.len()).max_by_key(|at| rank(&series[*at])) else { break };
        panels.push(series.remove(at));
    }
    [panels, series]
}

/// The setting along whose values the points of a curve follow each other when a metric is on the horizontal
/// axis: the numbers of which there are the most.
fn along(spec: &ChartSpec, runs: &Runs, points: &[&Point]) -> Option<Key> {
    let is_free = |index: &usize| {
        let name = &runs.params[*index];
        let is_number = |point: &&Point| point.params[*index].parse::<f64>().is_ok();
        !spec.series.contains(name) && !spec.panels.contains(name) && points.iter().all(is_number)
    };
    let free = distinguishing(runs, points, &[]).into_iter().filter(is_free).map(Key::Param);
    free.max_by_key(|key| key.values(points))
}

impl<'a> View<'a> {
    fn of(spec: &'a ChartSpec, runs: &'a Runs) -> Result<Self, Undrawn> {
        let is_asked =
            |point: &&Point| spec.points.as_ref().is_none_or(|points| points.contains(&point.id));
        let mut points: Vec<&Point> = runs.points.iter().filter(is_asked).collect();
        let setting = Key::named(runs, &spec.x);
        let is_measured = setting.is_none() && runs.column(&spec.x).is_some();
        if setting.is_none() && !is_measured {
            return Err(Undrawn::lacks_column(&spec.x));
        }
        let x = setting.or_else(|| along(spec, runs, &points));
        let [panel_keys, series_keys] = dealt_out(spec, runs, &points, x);
        let number = |point: &Point| x.and_then(|x| x.cell(point).parse::<f64>().ok());
        let is_number = points.iter().all(|point| number(point).is_some());
        if is_measured && is_number {
            // The sort is stable: points that are alike stay in their order.
            points.sort_by(|one, next| number(one).partial_cmp(&number(next)).expect("numbers"));
        }
        let mut categories: Vec<String> = Vec::new();
        let mut place = |point: &Point| {
            if is_measured {
                return Statistic::Quantile(0.5).of(&spec.x, &sample(runs, point, &spec.x)).0;
            }
            if let Some(number) = number(point).filter(|_| is_number) {
                return Some(number);
            }
            let cell = x?.cell(point);
            let at = categories.iter().position(|known| known == cell);
            let at = at.unwrap_or_else(|| {
                categories.push(cell.to_owned());
                categories.len() - 1
            });
            Some(at as f64)
        };
        let label = |keys: &[Key], point: &Point| {
            let parts: Vec<String> = keys.iter().map(|key| key.label(runs, point)).collect();
            parts.join(", ")
        };
        let (mut plots, mut names): (Vec<Plot<'a>>, Vec<String>) = (Vec::new(), Vec::new());
        for (metric, called) in &spec.y {
            for &point in &points {
                let Some(x) = place(point) else { continue };
                let Some(mark) = Mark::of(spec, runs, metric, (x, point)) else { continue };
                let called = if spec.y.len() > 1 { called.as_str() } else { "" };
                let series = label(&series_keys, point);
                let comma = if called.is_empty() || series.is_empty() { "" } else { ", " };
                let name = format!("{called}{comma}{series}");
                let known = names.iter().position(|known| *known == name);
                let curve = known.unwrap_or_else(|| {
                    names.push(name);
                    names.len() - 1
                });
                let panel = label(&panel_keys, point);
                let at = plots.iter().position(|plot| plot.label == panel).unwrap_or_else(|| {
                    plots.push(Plot { label: panel, curves: Vec::new() });
                    plots.len() - 1
                });
                let curves = &mut plots[at].curves;
                match curves.iter_mut().find(|it| it.place == curve) {
                    Some(found) => found.marks.push(mark),
                    None => curves.push(Curve { place: curve, marks: vec![mark] }),
                }
            }
        }
        for curve in plots.iter_mut().flat_map(|plot| &mut plot.curves).filter(|_| !is_measured) {
            curve.marks.sort_by(|one, other| one.x.total_cmp(&other.x));
        }
        let marks = plots.iter().flat_map(|plot| &plot.curves).flat_map(|curve| &curve.marks);
        let values = marks.flat_map(|mark| [mark.value, mark.interval.lo, mark.interval.hi]);
        let values: Vec<f64> = values
            .flatten()
            .filter(|value| value.is_finite())
            .map(|value| value.max(0.0))
            .collect();
        let marks = plots.iter().flat_map(|plot| &plot.curves).flat_map(|curve| &curve.marks);
        let has_zero = marks.filter_map(|mark| mark.value).any(|value| value <= 0.0);
        let most = values.iter().copied().fold(0.0, f64::max);
        let y = match has_zero && most > 0.0 {
            // A logarithmic axis has no place for 0.
            true => Some(Scale::linear(0.0, most * 1.05, 6)),
            false => Scale::spanning(values.into_iter(), 6),
        }
        .ok_or_else(|| {
            let metrics: Vec<&str> = spec.y.iter().map(|(name, _)| name.as_str()).collect();
            Undrawn::lacking(format!("no point has enough runs with {}", metrics.join(" or ")))
        })?;
        let all: Vec<&Point> = runs.points.iter().collect();
        let is_chosen =
            |key: &Key| Some(*key) != x && key.values(&points) == 1 && key.values(&all) > 1;
        let keys = distinguishing(runs, &all, &[]).into_iter().map(Key::Param).filter(is_chosen);
        let only: Vec<String> = keys.map(|key| key.label(runs, points[0])).collect();
        let zoom = spec.size.text / SMALL;
        let categories = readable(categories);
        Ok(Self { spec, plots, names, categories, is_measured, y, only: only.join(", "), zoom })
    }

    fn drawing(&self) -> Result<Drawing, Undrawn> {
        let [panels, pictures] = MOST;
        let pages: Vec<&[Plot<'_>]> = self.plots.chunks(panels).collect();
        let drawn = pages.iter().take(pictures).enumerate();
        let pictures: Result<Vec<Picture>, Error> =
            drawn.map(|(page, plots)| self.picture(page, plots)).collect();
        let left_out = (pages.len() > MOST[1]).then(|| {
            let all = self.plots.len();
            format!("{} of {all} panels are drawn; points.csv has all points", panels * MOST[1])
        });
        Ok(Drawing { pictures: pictures?, left_out })
    }

    fn marks<'s>(
        plots: &'s [Plot<'a>],
    ) -> impl Iterator<Item = (&'s Plot<'a>, &'s Curve<'a>, &'s Mark<'a>)> {
        let curves =
            plots.iter().flat_map(|plot| plot.curves.iter().map(move |curve| (plot, curve)));
        curves.flat_map(|(plot, curve)| curve.marks.iter().map(move |mark| (plot, curve, mark)))
    }

    fn picture(&self, page: usize, plots: &[Plot<'a>]) -> Result<Picture, Error> {
        let spec = self.spec;
        let name = match page {
            0 => spec.name.clone(),
            page => format!("{}-{}", spec.name, page + 1),
        };
        let unknown = Self::marks(plots).filter(|(.., mark)| mark.value.is_none());
        let (beyond, lacking): (Vec<_>, Vec<_>) =
            unknown.partition(|(.., mark)| mark.least().is_some());
        let mut note = match lacking.len() {
            0 => String::new(),
            count => format!(" {count} points have too few runs, or too many without a value."),
        };
        if !beyond.is_empty() {
            note.push_str(
                " Where too many runs lack a value, an arrow starts at the least that it can be.",
            );
        }
        let is_latency = spec.y.iter().any(|(metric, _)| metric.starts_with("decide_"));
        let slow = match Self::marks(plots).any(|(.., mark)| mark.censored > 0) && is_latency {
            true => " Runs without this latency count as slower than all others.",
            false => "",
        };
        let only = match self.only.as_str() {
            "" => String::new(),
            only => format!(" Shown: {only}."),
        };
        let runs: Vec<u64> = Self::marks(plots).map(|(.., mark)| mark.runs).collect();
        let told = Told {
            size: self.spec.size,
            subject: String::new(),
            description: self.description(plots),
            caption: format!(
                "N = {} runs at each point. Bars: 95 % confidence intervals.{only}{slow}{note}",
                counts(runs.into_iter())
            ),
            slice: self.slice(plots),
        };
        let layout = Layout::of(self, plots);
        told.sized(&name, (&spec.title, spec.size), layout.height, |sheet, top| {
            self.paint(sheet, plots, &layout, top)
        })
    }

    fn description(&self, plots: &[Plot<'_>]) -> String {
        const MOST_TOLD: usize = 12;
        let place = |mark: &Mark<'_>| match self.categories.get(mark.x as usize) {
            Some(name) => name.clone(),
            None => rough(mark.x),
        };
        let each = plots.iter().flat_map(|plot| plot.curves.iter().map(move |curve| (plot, curve)));
        let each = each.filter_map(|(plot, curve)| {
            let mut known = curve.marks.iter().filter_map(|mark| Some((place(mark), mark.value?)));
            let first = known.next()?;
            let last = known.next_back();
            let names = [&plot.label, &self.names[curve.place]];
            let names: Vec<&str> =
                names.into_iter().map(String::as_str).filter(|name| !name.is_empty()).collect();
            let to = last.map(|(x, y)| format!(", {} at {x}", rough(y))).unwrap_or_default();
            Some(format!("{}: {} at {}{to}", names.join(", "), rough(first.1), first.0))
        });
        let each: Vec<String> = each.take(MOST_TOLD).collect();
        format!("{} by {}. {}.", self.spec.y_name, self.spec.x_name, each.join("; "))
    }

    fn slice(&self, plots: &[Plot<'a>]) -> String {
        let mut csv = CsvText::new(&[
            "point_id",
            "panel",
            "series",
            "x",
            "runs_count",
            "censored_count",
            "value",
            "ci_lo",
            "ci_hi",
        ]);
        for (plot, curve, mark) in Self::marks(plots) {
            let x = match self.categories.get(mark.x as usize) {
                Some(name) => Cell::text(name),
                None => Cell::number(mark.x),
            };
            let names = [&mark.point.id, &plot.label, &self.names[curve.place]];
            let counts = [mark.runs, mark.censored].map(Cell::count);
            let cells = names.into_iter().map(|name| Cell::text(name)).chain([x]).chain(counts);
            let values = [mark.value, mark.interval.lo, mark.interval.hi].map(Cell::number);
            csv.row(cells.chain(values));
        }
        csv.finish()
    }

    fn paint(&self, sheet: &Sheet<'_>, plots: &[Plot<'_>], layout: &Layout, top: f64) -> Drawn {
        let zoom = self.zoom;
        let left = MARGIN * zoom;
        for (line, text) in layout.y_name.iter().enumerate() {
            let y = top + (8.0 + LINE * line as f64) * zoom;
            sheet.text((left, y), text, SMALL, INK, Anchor::Start)?;
        }
        for (place, (x, y)) in layout.legend.iter().enumerate() {
            let at = (left + x, top + y);
            let line = [at, (at.0 + 22.0 * zoom, at.1)];
            sheet.line(&line, SERIES[place % SERIES_MAX], 2.0)?;
            sheet.marker(
                MARKERS[place % SERIES_MAX],
                (at.0 + 11.0 * zoom, at.1),
                SERIES[place % SERIES_MAX],
            )?;
            let name = shorten(&self.names[place], SMALL * zoom, layout.inner);
            sheet.text((at.0 + 28.0 * zoom, at.1), &name, SMALL, INK, Anchor::Start)?;
        }
        for (place, plot) in plots.iter().enumerate() {
            self.paint_plot(sheet, plot, layout.rect(place, top), layout)?;
        }
        Ok(())
    }

    fn paint_plot(&self, sheet: &Sheet<'_>, plot: &Plot<'_>, rect: Rect, layout: &Layout) -> Drawn {
        let zoom = self.zoom;
        if !plot.label.is_empty() {
            let name = shorten(&plot.label, SMALL * zoom, rect.right - rect.left);
            let at = (rect.left, rect.top - 10.0 * zoom);
            sheet.text(at, &name, SMALL, MUTED, Anchor::Start)?;
        }
        let x_name = shorten(&self.spec.x_name, 13.0 * zoom, rect.right - rect.left);
        let mut panel = Panel::new(sheet, rect, (&layout.x, Some(&x_name)), (&self.y, ""))?;
        let curves = plot.curves.len() as f64;
        for (turn, curve) in plot.curves.iter().enumerate() {
            let place = curve.place % SERIES_MAX;
            let (color, is_curve) = (SERIES[place], self.categories.is_empty());
            // Side by side, so that intervals at one place do not hide each other.
            let aside = (turn as f64 - (curves - 1.0) / 2.0) * 7.0 * zoom;
            let known: Vec<(f64, f64)> =
                curve.marks.iter().filter_map(|mark| Some((mark.x, mark.value?))).collect();
            if is_curve && known.len() > 1 {
                panel.curve(&known, color, 1.8, DASHES[place])?;
            }
            for mark in &curve.marks {
                let pixel = |y: f64| {
                    let (x, y) = panel.pixel((mark.x, y));
                    (if is_curve { x } else { x + aside }, y)
                };
                let Some(value) = mark.value else {
                    if let Some(least) = mark.least() {
                        // Two arrows at one place would be one line.
                        let apart = |(x, y): (f64, f64)| (if is_curve { x + aside } else { x }, y);
                        let (foot, (x, y)) = (apart(pixel(least)), apart(pixel(self.y.to())));
                        let [wide, long] = [4.0, 8.0].map(|side| side * zoom);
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
                    sheet.line(&ends.map(|end| pixel(end.max(self.y.from()))), color, 1.2)?;
                }
                sheet.marker(MARKERS[place], pixel(value), color)?;
            }
        }
        panel.finish()
    }
}

/// Where everything stands, from the end of the title on.
struct Layout {
    y_name: Vec<String>,
    /// The beginnings of the names of the curves.
    legend: Vec<(f64, f64)>,
    x: Scale,
    /// From the first panel's top on.
    panels: f64,
    columns: usize,
    cell: (f64, f64),
    /// The width of a panel within its axes.
    inner: f64,
    zoom: f64,
    /// Room for the name of a panel.
    head: f64,
    height: f64,
}

impl Layout {
    fn of(view: &View<'_>, plots: &[Plot<'_>]) -> Self {
        const NARROWEST: f64 = 170.0;
        let zoom = view.zoom;
        let text = SMALL * zoom;
        let room = view.spec.size.width - 2.0 * MARGIN * zoom;
        let fitting = (room / ((NARROWEST + Y_LABELS) * zoom)) as usize;
        let columns = fitting.clamp(1, 4).min(plots.len().max(1));
        let inner = room / columns as f64 - (Y_LABELS + 14.0) * zoom;
        let tall = (inner * 0.62).clamp(110.0 * zoom, 330.0 * zoom);
        let y_name = wrap(&view.spec.y_name, text, room, 3);
        let below = (12.0 + LINE * y_name.len() as f64) * zoom;
        let (mut legend, mut at) = (Vec::new(), (0.0, below));
        let names = if view.names.len() > 1 { &view.names[..] } else { &[] };
        for name in names {
            let long = 28.0 * zoom + width(&shorten(name, text, inner), text) + 18.0 * zoom;
            if at.0 > 0.0 && at.0 + long > room {
                at = (0.0, at.1 + 18.0 * zoom);
            }
            legend.push(at);
            at.0 += long;
        }
        let head = if plots.iter().all(|plot| plot.label.is_empty()) { 4.0 } else { 22.0 } * zoom;
        let panels = if legend.is_empty() { below - 8.0 * zoom } else { at.1 + 12.0 * zoom };
        let cell = (room / columns as f64, head + tall + (X_LABELS + 8.0) * zoom);
        let height = panels + cell.1 * plots.len().div_ceil(columns) as f64 + 6.0 * zoom;
        let x = match &view.categories[..] {
            [] if view.is_measured => {
                let ticks = (inner / (70.0 * zoom)).max(2.0) as usize;
                let values = View::marks(plots).map(|(.., mark)| mark.x);
                Scale::spanning(values, ticks).unwrap_or_else(|| Scale::named(Vec::new()))
            }
            [] => {
                let marks = View::marks(plots);
                let mut values: Vec<f64> = marks.map(|(.., mark)| mark.x).collect();
                values.sort_by(f64::total_cmp);
                values.dedup();
                Scale::marked(&values, |value| (width(&rough(value), text) + 8.0 * zoom) / inner)
            }
            names => {
                let each = inner / names.len() as f64 - 6.0 * zoom;
                Scale::named(names.iter().map(|name| shorten(name, text, each)).collect())
            }
        };
        Self { y_name, legend, x, panels, columns, cell, inner, zoom, head, height }
    }

    /// The axes of a panel.
    fn rect(&self, place: usize, top: f64) -> Rect {
        let (column, row) = (place % self.columns, place / self.columns);
        let left = (MARGIN + Y_LABELS) * self.zoom + column as f64 * self.cell.0;
        let top = top + self.panels + row as f64 * self.cell.1 + self.head;
        let bottom = top + self.cell.1 - self.head - (X_LABELS + 8.0) * self.zoom;
        Rect { left, top, right: left + self.inner, bottom }
    }
}

impl<'a> Mark<'a> {
    /// What the runs of a point say of a metric; `None` if they have none.
    fn of(
        spec: &ChartSpec,
        runs: &Runs,
        metric: &str,
        (x, point): (f64, &'a Point),
    ) -> Option<Self> {
        if let Some(verdict) = VERDICTS.into_iter().find(|verdict| verdict.word() == metric) {
            let count = runs.total(point);
            let rate = Proportion { hits: runs.count(point, verdict), total: count };
            let interval = rate.interval().unwrap_or(Interval { lo: None, hi: None });
            return Some(Self {
                point,
                x,
                runs: count,
                censored: 0,
                value: rate.share(),
                interval,
            });
        }
        let sample = sample(runs, point, metric);
        if sample.is_empty() {
            return None;
        }
        let (value, interval) = spec.statistic.of(metric, &sample);
        let censored = sample.iter().filter(|it| it.censored).count() as u64;
        Some(Self { point, x, runs: sample.len() as u64, censored, value, interval })
    }

    /// What an unknown value is at least, as far as the runs tell.
    fn least(&self) -> Option<f64> {
        self.interval.lo.filter(|least| self.value.is_none() && least.is_finite())
    }
}

/// The values of a metric at a point. A run that answered nothing ranks as slower than all others:
/// leaving it out would make a protocol look faster the more often it fails.
fn sample(runs: &Runs, point: &Point, metric: &str) -> Vec<Observation> {
    let Some(column) = runs.column(metric) else { return Vec::new() };
    let (asked, answered) = (runs.metric("ops_count"), runs.metric("ops_ok_count"));
    let value = |run: &Run| {
        let of = |index: Option<usize>| index.and_then(|index| run.metrics[index]);
        let is_unanswered =
            metric.starts_with("decide_") && of(asked) > Some(0.0) && of(answered) == Some(0.0);
        let slowest = is_unanswered.then_some(Observation { value: f64::INFINITY, censored: true });
        run.observation(column).or(slowest)
    };
    point.runs.iter().filter_map(value).collect()
}

impl Statistic {
    /// The statistic with its interval; no value where the sample does not carry it.
    fn of(self, metric: &str, sample: &[Observation]) -> (Option<f64>, Interval) {
        let unknown = Interval { lo: None, hi: None };
        let censored = CensoredSample::new(sample.iter().copied());
        let is_complete = censored.watched().is_empty();
        match self {
            Self::Mean => {
                let values: Vec<f64> = sample.iter().map(|it| it.value).collect();
                let mean = metric_mean(metric, &values).filter(|_| is_complete);
                mean.map_or((None, unknown), |mean| (Some(mean.value), mean.interval))
            }
            Self::Quantile(q) if is_complete => match percentile_with_interval(censored.ended(), q)
            {
                Ok(found) => (Some(found.value), found.interval),
                // The middle one of few runs is shown without an interval; their tails are not known.
                Err(_) if q == 0.5 => (middle_of(censored.ended()), unknown),
                Err(_) => (None, unknown),
            },
            Self::Quantile(q) => {
                let value = censored.latest_quantile(q).ok().flatten();
                (value, censored.quantile_interval(q))
            }
        }
    }
}
