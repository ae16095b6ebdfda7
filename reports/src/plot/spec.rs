//! Charts of any metric over any setting, as scenarios and commands ask for them.
//!
//! Every curve has its place: those that one panel cannot tell apart are dealt out to several. The
//! width and the size of the text are those of the place where the chart is used.

mod painting;

use self::painting::Layout;
use super::palette::SERIES_MAX;
use super::scale::{Axis, Scale, rough};
use super::series::{counts, distinguishing, readable, separator, settings};
use super::sheet::{Size, Told};
use super::{Drawing, Picture, Undrawn};
use crate::cell::{Cell, CsvText};
use crate::error::Error;
use crate::row::Verdict;
use crate::row::{Point, Run, Runs, VERDICTS};
use crate::size::{Fit, Frame};
use crate::stats::{
    CensoredSample, Interval, Observation, Proportion, metric_mean, percentile_with_interval,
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

/// A chart that somebody asks for, and how it is to be delivered.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Asked {
    /// What it shows.
    pub spec: ChartSpec,
    /// Its height and its parts.
    pub fit: Fit,
    /// Whether it is written as PDF, too.
    pub is_printed: bool,
    /// Whether the letters of SVG and PDF are outlines.
    pub outlines: bool,
    /// What its note says besides, such as what makes a comparison unequal.
    pub remark: String,
    /// The name and the corners of a curve to compare with; a single corner is a level.
    pub reference: Option<(String, Vec<(f64, f64)>)>,
    /// What is set of the horizontal and the vertical axis.
    pub axes: [Axis; 2],
    /// Whether the metrics are on the horizontal axis, with a bar for each point.
    pub is_by_metric: bool,
    /// A varied setting that tells no curves apart, since each point has its own value.
    pub ignored: Option<String>,
}

impl From<ChartSpec> for Asked {
    fn from(spec: ChartSpec) -> Self {
        Self {
            spec,
            fit: Fit::default(),
            is_printed: false,
            outlines: false,
            remark: String::new(),
            reference: None,
            axes: Default::default(),
            is_by_metric: false,
            ignored: None,
        }
    }
}

impl Asked {
    /// The same chart for another place.
    pub(crate) fn framed(&self, Frame { size, fit }: Frame) -> Self {
        Self { spec: ChartSpec { size, ..self.spec.clone() }, fit, ..self.clone() }
    }

    pub(crate) const fn frame(&self) -> Frame {
        Frame { size: self.spec.size, fit: self.fit }
    }

    /// Draws its metrics over its setting.
    pub(super) fn metrics(&self, runs: &Runs) -> Result<Drawing, Error> {
        Drawing::of(View::of(self, runs).and_then(|view| view.drawing()))
    }
}

/// A statistic over the runs of a point.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Statistic {
    /// The mean.
    Mean,
    /// The value that this share of the runs does not exceed.
    Quantile(f64),
}

/// The columns of the data of a chart.
pub(super) const COLUMNS: [&str; 9] =
    ["point_id", "panel", "series", "x", "runs_count", "censored_count", "value", "ci_lo", "ci_hi"];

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

    /// Its value at a point as people write it, or else its cell.
    fn value<'a>(self, runs: &Runs, point: &'a Point) -> &'a str {
        let Self::Param(index) = self else { return self.cell(point) };
        let written = runs.label(point, index).and_then(|label| label.split_once('='));
        written.map_or_else(|| self.cell(point), |(_, value)| value.trim_matches('\''))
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
    metric: &'a str,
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
    asked: &'a Asked,
    runs: &'a Runs,
}

/// The keys that tell panels apart, and those that tell the curves of a panel apart.
fn dealt_out(asked: &Asked, runs: &Runs, points: &[&Point], x: Option<Key>) -> [Vec<Key>; 2] {
    let spec = &asked.spec;
    let mut besides = vec![spec.x.as_str()];
    besides.extend(asked.ignored.as_deref());
    if matches!(spec.x.as_str(), "n" | "f" | "protocol_nodes" | "tolerates") {
        besides.extend(["n", "f", "protocol_nodes", "tolerates"]);
    }
    let params = distinguishing(runs, points, &besides).into_iter().map(Key::Param);
    let mut keys: Vec<Key> = [Key::Protocol, Key::Script].into_iter().chain(params).collect();
    keys.retain(|key| Some(*key) != x && key.values(points) > 1);
    if points.iter().all(|point| point.fault_script == point.protocol) {
        keys.retain(|key| *key != Key::Script);
    }
    // A setting that has a value of its own at each place of the axis would make a curve of each point.
    let follows = |key: Key, x: Key| {
        let pairs: BTreeSet<_> =
            points.iter().map(|point| (key.cell(point), x.cell(point))).collect();
        matches!([key, x], [Key::Param(_), Key::Param(_)])
            && [key, x].iter().all(|it| it.values(points) == pairs.len())
    };
    keys.retain(|key| !x.is_some_and(|x| follows(*key, x)));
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
        all.len() * if asked.is_by_metric { 1 } else { spec.y.len() }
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
    fn of(asked: &'a Asked, runs: &'a Runs) -> Result<Self, Undrawn> {
        let spec = &asked.spec;
        let is_asked =
            |point: &&Point| spec.points.as_ref().is_none_or(|points| points.contains(&point.id));
        let points: Vec<&Point> = runs.points.iter().filter(is_asked).collect();
        let setting = Key::named(runs, &spec.x);
        let is_measured = setting.is_none() && runs.column(&spec.x).is_some();
        if setting.is_none() && !is_measured {
            return Err(Undrawn::lacks_column(&spec.x));
        }
        let x = setting.or_else(|| along(spec, runs, &points)).filter(|_| !asked.is_by_metric);
        let [panel_keys, series_keys] = dealt_out(asked, runs, &points, x);
        let number = |point: &Point| x.and_then(|x| x.cell(point).parse::<f64>().ok());
        let is_number = points.iter().all(|point| number(point).is_some());
        let mut categories: Vec<String> = Vec::new();
        let mut place = |point: &Point, called: &str| {
            if is_measured {
                return Statistic::Quantile(0.5).of(&spec.x, &sample(runs, point, &spec.x)).0;
            }
            if let Some(number) = number(point).filter(|_| is_number) {
                return Some(number);
            }
            let cell = if asked.is_by_metric { called } else { x?.value(runs, point) };
            let at = categories.iter().position(|known| known == cell);
            let at = at.unwrap_or_else(|| {
                categories.push(cell.to_owned());
                categories.len() - 1
            });
            Some(at as f64)
        };
        let label = |keys: &[Key], point: &Point| {
            let parts: Vec<String> = keys.iter().map(|key| key.label(runs, point)).collect();
            parts.join(separator(runs, point))
        };
        let (mut plots, mut names): (Vec<Plot<'a>>, Vec<String>) = (Vec::new(), Vec::new());
        for (metric, called) in &spec.y {
            let marks = points.iter().filter_map(|point| {
                Some(Mark::of(spec, runs, metric, (place(point, called)?, point)))
            });
            let marks: Vec<Mark<'a>> = marks.collect();
            let measured: BTreeSet<String> = marks
                .iter()
                .filter(|it| it.runs > 0)
                .map(|it| label(&series_keys, it.point))
                .collect();
            // A point without the metric is a gap in its curve.
            for mark in
                marks.into_iter().filter(|it| measured.contains(&label(&series_keys, it.point)))
            {
                let point = mark.point;
                let called =
                    if spec.y.len() > 1 && !asked.is_by_metric { called.as_str() } else { "" };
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
        for curve in plots.iter_mut().flat_map(|plot| &mut plot.curves) {
            let order = |mark: &Mark<'_>| {
                if is_measured { number(mark.point).unwrap_or(0.0) } else { mark.x }
            };
            curve.marks.sort_by(|one, other| order(one).total_cmp(&order(other)));
        }
        let y = Self::y_axis(asked, &plots).ok_or_else(|| {
            let metrics: Vec<&str> = spec.y.iter().map(|(name, _)| name.as_str()).collect();
            Undrawn::lacking(format!("no point has enough runs with {}", metrics.join(" or ")))
        })?;
        let only = super::series::chosen(runs, &points);
        let categories = readable(categories);
        Ok(Self { spec, plots, names, categories, is_measured, y, only, asked, runs })
    }

    fn y_axis(asked: &Asked, plots: &[Plot<'a>]) -> Option<Scale> {
        let marks = || Self::marks(plots).map(|(.., mark)| mark);
        let values = marks().flat_map(|mark| [mark.value, mark.interval.lo, mark.interval.hi]);
        let mut values: Vec<f64> =
            values.flatten().filter(|it| it.is_finite()).map(|it| it.max(0.0)).collect();
        values.first()?;
        let references = || asked.reference.iter().flat_map(|it| &it.1).map(|at| at.1);
        values.extend(references().map(|value| value * 1.1));
        let is_share = asked.spec.y.iter().all(|(metric, _)| {
            (metric.ends_with("_ratio") && !metric.contains("_per_"))
                || VERDICTS.iter().any(|it| it.word() == metric)
        });
        let scale = match marks()
            .filter_map(|mark| mark.value)
            .chain(references())
            .any(|value| value <= 0.0)
        {
            // A logarithmic axis has no place for 0.
            true => Scale::linear(0.0, values.iter().copied().fold(0.0, f64::max) * 1.05, 6),
            false => Scale::spanning(values.iter().copied(), 6)?,
        };
        Some(scale.in_percent(is_share).adjusted(&asked.axes[1], values.into_iter()))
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
            // `chart-2` is the next chart without a name.
            page if spec.name == "chart" => format!("chart-part{}", page + 1),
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
                " Where too many runs lack a value, a triangle marks the least that it can be.",
            );
        }
        for (metric, called) in &spec.y {
            if Self::marks(&self.plots).all(|(.., mark)| mark.metric != metric) {
                note += &format!(" Not drawn, since no run has it: {called}.");
            }
        }
        let statistic = match spec.statistic {
            _ if VERDICTS.iter().any(|it| it.word() == spec.y[0].0) => "Share".to_owned(),
            Statistic::Mean => "Mean".to_owned(),
            Statistic::Quantile(0.5) => "Median".to_owned(),
            Statistic::Quantile(q) => format!("Percentile {}", rough(q * 100.0)),
        };
        let is_latency = spec.y.iter().any(|(metric, _)| metric.starts_with("decide_"));
        let slow = match Self::marks(plots).any(|(.., mark)| mark.censored > 0) && is_latency {
            true => " Runs without this latency count as slower than all others.",
            false => "",
        };
        let only = match self.only.as_str() {
            "" => String::new(),
            only => format!(" Shown: {only}."),
        };
        let runs: Vec<u64> =
            Self::marks(plots).map(|(.., mark)| mark.runs).filter(|runs| *runs > 0).collect();
        let has_bars =
            Self::marks(plots).any(|(.., mark)| mark.interval.lo.or(mark.interval.hi).is_some());
        let bars = if has_bars { " Bars: 95 % confidence intervals." } else { "" };
        let is_single = runs.iter().all(|count| *count == 1);
        let sample = if is_single {
            "N = 1 run".to_owned()
        } else {
            format!("{statistic} of N = {} runs", counts(runs.into_iter()))
        };
        let told = Told {
            frame: self.asked.frame(),
            subject: String::new(),
            description: self.description(plots),
            caption: format!(
                "{sample} at each point.{bars}{only}{slow}{note}{}",
                self.asked.remark
            ),
            slice: self.slice(plots),
        };
        let layout = Layout::of(self, plots, &told);
        told.picture([&name, &spec.title], layout.height, |sheet| self.paint(sheet, plots, &layout))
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
        let mut csv = CsvText::new(&COLUMNS);
        for (plot, curve, mark) in Self::marks(plots).filter(|(.., mark)| mark.runs > 0) {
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
}

impl<'a> Mark<'a> {
    /// What the runs of a point say of a metric.
    fn of(spec: &ChartSpec, runs: &Runs, metric: &'a str, (x, point): (f64, &'a Point)) -> Self {
        if let Some(verdict) = VERDICTS.into_iter().find(|verdict| verdict.word() == metric) {
            let count = runs.total(point);
            let rate = Proportion { hits: runs.count(point, verdict), total: count };
            let interval = rate.interval().unwrap_or(Interval { lo: None, hi: None });
            return Self {
                point,
                metric,
                x,
                runs: count,
                censored: 0,
                value: rate.share(),
                interval,
            };
        }
        let sample = sample(runs, point, metric);
        let (value, interval) = spec.statistic.of(metric, &sample);
        let censored = sample.iter().filter(|it| it.censored).count() as u64;
        Self { point, metric, x, runs: sample.len() as u64, censored, value, interval }
    }

    /// What an unknown value is at least, as far as the runs tell.
    fn least(&self) -> Option<f64> {
        self.interval.lo.filter(|least| self.value.is_none() && least.is_finite())
    }
}

/// The values of a metric at a point. A run that answered nothing ranks as slower than all others:
/// leaving it out would make a protocol look faster the more often it fails.
fn sample(runs: &Runs, point: &Point, metric: &str) -> Vec<Observation> {
    let read = runs.reader(metric);
    let (asked, answered) = (runs.metric("ops_count"), runs.metric("ops_ok_count"));
    let value = |run: &Run| {
        let of = |index: Option<usize>| index.and_then(|index| run.metrics[index]);
        let is_unanswered =
            metric.starts_with("decide_") && of(asked) > Some(0.0) && of(answered) == Some(0.0);
        let slowest = is_unanswered.then_some(Observation { value: f64::INFINITY, censored: true });
        read(run).or(slowest)
    };
    // As in the tables, times of unsafe runs stand only where there is no other run.
    let is_sound = |run: &Run| run.verdict != Verdict::Unsafe;
    let takes_all = !metric.ends_with("_ms") || !point.runs.iter().any(is_sound);
    point.runs.iter().filter(|run| takes_all || is_sound(run)).filter_map(value).collect()
}

impl Statistic {
    /// The statistic with its interval; no value where the sample does not carry it.
    pub(crate) fn of(self, metric: &str, sample: &[Observation]) -> (Option<f64>, Interval) {
        let unknown = Interval { lo: None, hi: None };
        let censored = CensoredSample::new(sample.iter().copied());
        let is_complete = censored.watched().is_empty();
        match self {
            _ if sample.is_empty() => (None, unknown),
            Self::Mean => {
                let values: Vec<f64> = sample.iter().map(|it| it.value).collect();
                let mean = metric_mean(metric, &values).filter(|_| is_complete);
                mean.map_or((None, unknown), |mean| (Some(mean.value), mean.interval))
            }
            Self::Quantile(0.5) => {
                let median = censored.median().filter(|median| !median.censored);
                // The median of few runs is shown without an interval.
                let has_interval = censored.quantile(0.5).is_ok();
                let interval = if has_interval { censored.quantile_interval(0.5) } else { unknown };
                (median.map(|median| median.value), interval)
            }
            Self::Quantile(q) if is_complete => match percentile_with_interval(censored.ended(), q)
            {
                Ok(found) => (Some(found.value), found.interval),
                Err(_) => (None, unknown),
            },
            Self::Quantile(q) => {
                let value = censored.latest_quantile(q).ok().flatten();
                (value, censored.quantile_interval(q))
            }
        }
    }
}
