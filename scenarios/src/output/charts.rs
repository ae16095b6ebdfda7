//! The charts of a sweep: those that its scenarios or the command line ask for, or else the ones that show
//! its answer over what was varied.

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::Path;

use reports::plot::{Asked, CHARTS, ChartSpec, Size, Statistic};
use sim_core::meaning::steady;
use sim_core::outcome::{Metrics, Verdict};
use sim_core::places::{Place, of_place, place_metrics};

use super::answer::capitalised;
use super::deployment::of_protocols;
use crate::base::diagnostic::draw;
use crate::base::error::Error;
use crate::base::key;
use crate::base::lists::distinct;
use crate::base::numbers::unit;
use crate::base::registry::kind_of_answer;
use crate::base::sources::Sources;
use crate::base::terminal::Terminal;
use crate::load::chart::{Chart, REGION, list, path, read, varied};
use crate::load::curve::RATE;
use crate::load::expect::Stat;
use crate::load::grid::{PROTOCOL_AXES, TOLERATES};
use crate::load::point::{self, Point};
use crate::load::question::{asked, is_latency, label, region_of};
use crate::load::scenario::Scenario;
use crate::runs::plan::Plan;
use records::outage::{OUTAGE, UNAVAILABLE};

/// Whether a name stands for a chart of `synod list charts`. One that also stands for a metric keeps the meaning that it
/// had first.
pub(crate) fn is_listed(name: &str) -> bool {
    let is_metric = name != "availability" && crate::load::phrase::metric(name).is_some();
    CHARTS.iter().any(|chart| chart.name == name) && !is_metric
}

/// Reads a chart that the command line asks for: the keys of a `[[chart]]`, separated by commas.
///
/// # Errors
/// What is wrong with it.
pub(crate) fn argument(text: &str, points: &[Point]) -> Result<Chart, Error> {
    let long = crate::load::phrase::with_colons(text);
    let text = match long.split_once(':') {
        _ if text.contains(['"', '\'', '=']) => text.to_owned(),
        _ if is_listed(text) => format!("kind = {text:?}"),
        Some((metric, stat)) => format!("y = {metric:?}, stat = {stat:?}"),
        None => format!("y = {long:?}"),
    };
    let mut sources = Sources::default();
    let source = sources.add("--chart", format!("chart = [{{ {text} }}]"));
    let chart = sources.parse(source).and_then(|root| {
        let mut wrong = Vec::new();
        let charts = point::list(&root, "chart", &mut wrong);
        charts.first().map_or_else(
            || Err(wrong),
            |chart| read(chart, 0, points, &root).map_err(|it| vec![it]),
        )
    });
    chart.map_err(|wrong| Error::Invalid(draw(wrong, &sources, Terminal::colours_errors())))
}

/// The charts of a plan, the answer first, and whether anybody asks for them: those `wanted`, or else those
/// of the scenarios.
pub(crate) fn specs(plan: &Plan, wanted: &[Chart]) -> (Vec<Asked>, bool) {
    let charts = Charts { plan };
    let mut all = Vec::new();
    for (scenario, range) in plan.scenarios.iter().zip(&plan.ranges).filter(|_| wanted.is_empty()) {
        all.extend(
            scenario.charts.iter().map(|chart| charts.wanted(range.clone(), scenario, chart)),
        );
    }
    all.extend(
        wanted.iter().map(|chart| charts.wanted(0..plan.points.len(), &plan.scenarios[0], chart)),
    );
    let mut are_wanted = !all.is_empty();
    if wanted.is_empty() && !plan.curves().is_empty() {
        let mut usual: Vec<Asked> =
            STANDARD.iter().filter_map(|name| standard(name, plan)).collect();
        usual.retain(|it| all.iter().all(|own| own.spec.name != it.spec.name));
        all.splice(0..0, usual);
        are_wanted = true;
    }
    if !are_wanted {
        for (index, scenario) in plan.scenarios.iter().enumerate() {
            all.extend(charts.usual(index, scenario).into_iter().map(Asked::from));
        }
    }
    let remark: String = of_protocols(&plan.points).flat_map(|it| [" ".to_owned(), it]).collect();
    for place in 0..all.len() {
        all[place].spec.name = free(&all[place].spec.name, &all[..place]);
        all[place].remark.clone_from(&remark);
    }
    (all, are_wanted)
}

/// The charts of a benchmark that have a name, the main one first.
pub(super) const STANDARD: [&str; 3] = ["latency-throughput", "scaling", "latency-by-region"];

/// The chart with one of these names, if the plan has what it shows.
pub(super) fn standard(name: &str, plan: &Plan) -> Option<Asked> {
    let varies = |path| plan.points.iter().any(|point| point.param(path).is_some());
    let keys = match STANDARD.iter().position(|it| *it == name)? {
        0 if varies(RATE) || varies(key::CLIENTS.path) => {
            "x = 'steady_throughput_per_s', y = 'decide_mean_ms'"
        }
        1 if !plan.curves().is_empty() => "x = 'nodes', y = 'steady_throughput_per_s'",
        2 => "x = 'region', y = 'latency'",
        _ => return None,
    };
    let chart = argument(&format!("name = '{name}', {keys}"), &plan.points).ok()?;
    Some(Charts { plan }.wanted(0..plan.points.len(), &plan.scenarios[0], &chart))
}

/// Reads the tables in `dir` for these charts, which name settings by their labels.
pub(crate) fn read_tables<'a>(
    dir: &'a Path,
    plan: &Plan,
    asked: &'a [Asked],
    with_usual: bool,
) -> Result<reports::Charts<'a>, Error> {
    let label = |id: &str, column: &str| crate::runs::plan::setting_of_column(plan, id, column);
    let name =
        |id: &str| crate::runs::plan::point_of_id(plan, id).map(crate::load::identity::identity);
    let charts = reports::Charts::read(dir, asked, with_usual)?;
    let footnote = super::caveat::of_programs(&plan.points);
    Ok(charts.with_labels(&label).with_identities(&name).with_footnote(footnote))
}

/// The name of a chart that has none.
pub(crate) const UNNAMED: &str = "chart";

/// This name, with the lowest number that tells it from those `taken`.
pub(crate) fn free(name: &str, taken: &[Asked]) -> String {
    let dash = if name == UNNAMED { "-" } else { "" };
    let mut names =
        [name.to_owned()].into_iter().chain((2..).map(|it| format!("{name}{dash}{it}")));
    names.find(|name| taken.iter().all(|it| it.spec.name != *name)).expect("numbers have no end")
}

struct Charts<'a> {
    plan: &'a Plan,
}

impl Charts<'_> {
    /// The column of a setting in `runs.csv`.
    fn column(&self, path: &str) -> String {
        let column = self.plan.parameters.iter().find(|column| column.path == path);
        column.map_or_else(|| "protocol".to_owned(), |column| column.column.clone())
    }

    /// The name of a setting on the horizontal axis, and its unit: `loss` and ` (%)`.
    fn x_name(&self, path: &str) -> (String, &'static str) {
        let unit = match self.column(path) {
            column if column.ends_with("_pct") => " (%)",
            column if column.ends_with("_ms") => " (ms)",
            column if column.ends_with("_per_s") => " (per s)",
            _ => "",
        };
        let name = match self.plan.points.iter().find(|point| point.param(path).is_some()) {
            _ if path == TOLERATES => "faults that each protocol tolerates".to_owned(),
            Some(point) => crate::load::label::key(point, path),
            None => path.to_owned(),
        };
        (name, unit)
    }

    fn ids(&self, index: usize, points: impl Iterator<Item = usize>) -> BTreeSet<String> {
        let first = self.plan.ranges[index].start;
        points.map(|point| format!("p{}", first + point)).collect()
    }

    /// The chart that a scenario asks for.
    fn wanted(&self, range: Range<usize>, scenario: &Scenario, chart: &Chart) -> Asked {
        let Chart { keys, kind, points, frame } = chart;
        let varied = varied(&self.plan.points[range.clone()]);
        let columns = |text: &Option<String>| -> Vec<String> {
            let names = text.iter().flat_map(|text| list(text));
            names.filter_map(|name| path(name, &varied)).map(|path| self.column(path)).collect()
        };
        let (x, by, x_name) = match keys.x.as_deref().map(|name| (name, path(name, &varied))) {
            Some((REGION, None)) => {
                ("protocol".to_owned(), "protocol".to_owned(), REGION.to_owned())
            }
            // It was read, so it is a metric.
            Some((metric, None)) => {
                (metric.to_owned(), quantity(&[metric]), y_name(&[metric], Stat::P50))
            }
            x => {
                let x = x.and_then(|(_, path)| path.cloned());
                let x = x.unwrap_or_else(|| self.main_axis(scenario));
                let (name, unit) = self.x_name(&x);
                (self.column(&x), name.clone(), name + unit)
            }
        };
        let metrics = keys.metrics();
        let is_ratio = metrics.first().is_some_and(|metric| metric.ends_with("_ratio"));
        let stat = keys.stat.unwrap_or(if is_ratio { Stat::Mean } else { Stat::P50 });
        let name = keys.name.clone().unwrap_or_else(|| match (kind, &keys.preset) {
            (Some(kind), Some(preset)) => format!("{kind}-{preset}"),
            _ => kind.unwrap_or(UNNAMED).to_owned(),
        });
        let mut points: Vec<usize> = points.iter().map(|point| range.start + point).collect();
        // Unless a chart is over the load, a curve stands for its peak throughput, or for anything else at low load.
        let curves = self.plan.curves();
        let is_over_load =
            kind.is_none() && (x == self.column(RATE) || x.ends_with("throughput_per_s"));
        let is_of_peak = metrics.iter().any(|it| {
            it.ends_with("throughput_per_s") || steady::ALL.iter().any(|own| own.metric.name == *it)
        });
        let is_reduced = !curves.is_empty() && !is_over_load;
        if is_reduced {
            let mut kept = Vec::new();
            for curve in &curves {
                let mut own = points.iter().filter(|point| curve.contains(point));
                kept.extend(if is_of_peak { own.next_back() } else { own.next() });
            }
            points = kept;
        }
        let mut asked = Asked::from(ChartSpec {
            name,
            kind: *kind,
            title: keys.title().unwrap_or_else(|| title(&quantity(&metrics), &by)),
            y: metrics
                .iter()
                .map(|metric| ((*metric).to_owned(), called(metric, &metrics)))
                .collect(),
            y_name: y_name(&metrics, stat),
            statistic: statistic(stat),
            x_name,
            x,
            series: columns(&keys.series),
            panels: columns(&keys.panels),
            points: Some(points.iter().map(|point| format!("p{point}")).collect()),
            size: frame.size,
        });
        (asked.fit, asked.is_printed, asked.outlines) =
            (frame.fit, true, keys.outlines == Some(true));
        (asked.axes, asked.is_by_metric) = (keys.axes(), keys.x.as_deref() == Some(REGION));
        if is_reduced && kind.is_none() {
            asked.ignored = Some(self.column(RATE));
            asked.spec.y_name += if is_of_peak { " at the peak" } else { " at low load" };
        }
        if asked.is_by_metric {
            let regions = self.plan.points[range]
                .iter()
                .flat_map(|point| point.simulation.setup().network.regions.keys());
            for region in regions {
                let word = region.replace(['-', '.', ' ', ':', '/', '@'], "_").to_lowercase();
                asked
                    .spec
                    .y
                    .iter_mut()
                    .filter(|it| it.1 == word)
                    .for_each(|it| it.1.clone_from(region));
            }
        }
        asked.reference =
            keys.reference.as_ref().and_then(|it| Some((it.name.clone(), it.corners()?)));
        asked
    }

    /// The axis that a chart is over unless another is named: the numbers with the most values, then other
    /// settings, then the protocols.
    fn main_axis(&self, scenario: &Scenario) -> String {
        let rank = |path: &str, values: usize| {
            let mut columns = self.plan.parameters.iter().filter(|it| it.path == path);
            let is_number = columns.any(|column| {
                let mut points =
                    self.plan.points.iter().filter(|point| point.param(path).is_some());
                points.all(|point| column.cell(point).parse::<f64>().is_ok())
            });
            (is_number, values)
        };
        let axes = scenario
            .axes
            .iter()
            .filter(|axis| axis.values.len() > 1 && !PROTOCOL_AXES.contains(&axis.path.as_str()));
        // Of equals, the first.
        let best = axes.rev().max_by_key(|axis| rank(&axis.path, axis.values.len()));
        best.map_or_else(|| "protocol".to_owned(), |axis| axis.path.clone())
    }

    /// The charts of the answer, of what users saw, and of each region's users, over what was varied.
    fn usual(&self, index: usize, scenario: &Scenario) -> Vec<ChartSpec> {
        let range = self.plan.ranges[index].clone();
        let points = &self.plan.points[range];
        // Points whose settings were drawn have nothing that they could be drawn over.
        let is_axis = |path: &String| scenario.axes.iter().any(|axis| axis.path == *path);
        let is_drawn =
            points.iter().flat_map(|point| &point.params).any(|(path, _)| !is_axis(path));
        let is_swept = !is_drawn && scenario.axes.iter().any(|axis| axis.values.len() > 1);
        let x = self.main_axis(scenario);
        let (by, unit) = self.x_name(&x);
        let which = if self.plan.scenarios.len() > 1 {
            format!(": {}", scenario.name)
        } else {
            String::new()
        };
        let spec =
            |name: &str, metrics: &[(String, String)], stat: Stat, points: BTreeSet<String>| {
                let names: Vec<&str> = metrics.iter().map(|(metric, _)| metric.as_str()).collect();
                ChartSpec {
                    name: name.to_owned(),
                    kind: None,
                    title: title(&quantity(&names), &by) + &which,
                    y: metrics.to_vec(),
                    y_name: y_name(&names, stat),
                    statistic: statistic(stat),
                    x: self.column(&x),
                    x_name: format!("{by}{unit}"),
                    series: Vec::new(),
                    panels: Vec::new(),
                    points: Some(points),
                    size: Size::SCREEN,
                }
            };
        let mut specs = Vec::new();
        let all = asked(&scenario.expectations, points);
        // Outages under faults, latencies without.
        let is_calm = points.iter().all(|point| point.simulation.setup().faults.is_empty());
        let what = if is_calm { Place::Latency } else { Place::Outage };
        let regions: Vec<(String, String)> = points
            .iter()
            .flat_map(|point| place_metrics(point.simulation.setup()))
            .filter_map(|metric| of_place(metric.name).filter(|it| it.what == what))
            .map(|it| (it.described.metric.name.to_owned(), it.region.to_owned()))
            .collect::<BTreeSet<_>>()
            .into_iter()
            .collect();
        if regions.len() > 1 {
            let points = self.ids(index, 0..points.len());
            specs.push(spec("regions", &regions, Stat::P50, points));
        }
        if !is_swept || points.len() < 2 {
            return specs;
        }
        // What stands beside the outages of regions has no chart of its own.
        let is_beside = |name: &str| regions.len() > 1 && name == Metrics::LATENCY;
        let is_own = |name: &str| region_of(name).is_none() && !is_beside(name);
        let first =
            all.iter().find(|it| is_own(it.metric.name)).map(|it| (it.metric.name, it.stat));
        let outage = (regions.len() > 1 && !is_calm).then_some((OUTAGE, Stat::P50));
        if let Some((metric, stat)) = first.or(outage) {
            let metric = if metric == UNAVAILABLE { OUTAGE } else { metric };
            // An answer means something else for a decision than for a log.
            let kind = |point: &Point| match is_latency(metric) {
                true => kind_of_answer(point.entry.problem).to_owned(),
                false => String::new(),
            };
            let kinds = distinct(points.iter().map(kind));
            for of in &kinds {
                let own = (0..points.len()).filter(|at| kind(&points[*at]) == *of);
                let mut spec = spec(
                    "answer",
                    &[(metric.to_owned(), label(metric))],
                    stat,
                    self.ids(index, own),
                );
                if kinds.len() > 1 {
                    spec.title = format!("{} ({of})", spec.title);
                }
                specs.push(spec);
            }
        }
        let is_service = |point: &Point| point.entry.about.is_service;
        if points.iter().any(is_service) && all.iter().all(|it| it.metric.name != Metrics::IN_TIME)
        {
            let own = (0..points.len()).filter(|at| is_service(&points[*at]));
            let metric = (Metrics::IN_TIME.to_owned(), String::new());
            specs.push(spec("in-time", &[metric], Stat::Mean, self.ids(index, own)));
        }
        specs
    }
}

const fn statistic(stat: Stat) -> Statistic {
    match stat {
        Stat::P50 => Statistic::Quantile(0.5),
        Stat::P90 => Statistic::Quantile(0.9),
        Stat::P99 => Statistic::Quantile(0.99),
        Stat::Min => Statistic::Quantile(0.0),
        Stat::Max => Statistic::Quantile(1.0),
        Stat::Mean => Statistic::Mean,
    }
}

/// What one of these metrics is called beside the others: by its region, if they differ in nothing else.
fn called(metric: &str, all: &[&str]) -> String {
    of_place(metric)
        .filter(|_| are_regions(all))
        .map_or_else(|| label(metric), |it| it.region.to_owned())
}

fn are_regions(metrics: &[&str]) -> bool {
    let what = |metric: &&str| of_place(metric).map(|it| it.what);
    metrics.len() > 1
        && metrics.iter().all(|it| what(it).is_some() && what(it) == what(&metrics[0]))
}

/// What these metrics measure.
fn quantity(metrics: &[&str]) -> String {
    let labels: Vec<String> = metrics.iter().map(|metric| label(metric)).collect();
    match metrics.first().and_then(|first| of_place(first)).map(|place| place.what) {
        _ if Verdict::ALL.iter().any(|it| metrics.contains(&it.word())) => {
            format!("runs with the verdict {}", metrics.join(", "))
        }
        Some(what) if are_regions(metrics) => {
            let general = match what {
                Place::InTime => Metrics::IN_TIME,
                Place::Outage => OUTAGE,
                Place::Latency => Metrics::LATENCY,
            };
            format!("{} in each region", label(general))
        }
        _ if metrics.len() > 1 && metrics.iter().all(|it| is_latency(it)) => {
            crate::load::question::plain_words(Metrics::LATENCY).to_owned()
        }
        _ => labels.join(", "),
    }
}

/// A title that says what a chart shows.
fn title(quantity: &str, by: &str) -> String {
    format!("{} by {by}", capitalised(quantity))
}

/// What is on the vertical axis. The note tells the statistic over runs; an unusual one stands here too.
fn y_name(metrics: &[&str], stat: Stat) -> String {
    let mut units: Vec<&str> =
        metrics.iter().map(|metric| unit(metric).trim()).filter(|it| !it.is_empty()).collect();
    units.dedup();
    let unit = if units.is_empty() { String::new() } else { format!(" ({})", units.join(", ")) };
    let is_share = metrics.iter().all(|metric| metric.ends_with("_ratio"));
    let over = match stat {
        Stat::P50 => String::new(),
        Stat::Mean if is_share => String::new(),
        stat => format!(", {} over runs", super::answer::statistic(stat)),
    };
    format!("{}{over}{unit}", quantity(metrics))
}
