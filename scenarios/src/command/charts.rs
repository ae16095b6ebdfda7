//! The charts of a sweep: those that its scenarios or the command line ask for, or else the ones that show
//! its answer over what was varied.

use std::collections::BTreeSet;

use reports::plot::{ChartSpec, Size, Statistic};
use sim_core::outcome::{Metrics, Verdict};
use sim_core::places::{Place, of_place, place_metrics};

use crate::chart::{Chart, list, path, read, varied};
use crate::column::Parameter;
use crate::diagnostic::draw;
use crate::error::Error;
use crate::expect::Stat;
use crate::grid::{PROTOCOL_AXES, TOLERATES};
use crate::plan::Plan;
use crate::point::{self, Point};
use crate::question::{asked, is_latency, plain_words, region_of, unit, words};
use crate::registry::kind_of_answer;
use crate::scenario::Scenario;
use crate::sources::Sources;
use crate::terminal::Terminal;

/// Reads a chart that the command line asks for: the keys of a `[[chart]]`, separated by commas.
///
/// # Errors
/// What is wrong with it.
pub(super) fn argument(text: &str, points: &[Point]) -> Result<Chart, Error> {
    let long = crate::phrase::with_colons(text);
    let text = match long.split_once(':') {
        _ if text.contains(['"', '\'']) => text.to_owned(),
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
pub(super) fn specs(plan: &Plan, wanted: &[Chart]) -> (Vec<ChartSpec>, bool) {
    let charts = Charts { plan, columns: &plan.parameters };
    let mut specs = Vec::new();
    for (index, scenario) in plan.scenarios.iter().enumerate() {
        let asked = if wanted.is_empty() { &scenario.charts } else { wanted };
        specs.extend(asked.iter().map(|chart| charts.wanted(index, scenario, chart)));
    }
    let are_wanted = !specs.is_empty();
    if !are_wanted {
        for (index, scenario) in plan.scenarios.iter().enumerate() {
            specs.extend(charts.usual(index, scenario));
        }
    }
    for place in 1..specs.len() {
        let name = specs[place].name.clone();
        let known = specs[..place]
            .iter()
            .filter(|spec| spec.name.trim_end_matches(char::is_numeric) == name);
        let count = known.count();
        if count > 0 {
            specs[place].name = format!("{name}{}", count + 1);
        }
    }
    (specs, are_wanted)
}

struct Charts<'a> {
    plan: &'a Plan,
    columns: &'a [Parameter],
}

impl Charts<'_> {
    /// The column of a setting in `runs.csv`.
    fn column(&self, path: &str) -> String {
        let column = self.columns.iter().find(|column| column.path == path);
        column.map_or_else(|| "protocol".to_owned(), |column| column.column.clone())
    }

    fn ids(&self, index: usize, points: impl Iterator<Item = usize>) -> BTreeSet<String> {
        let first = self.plan.ranges[index].start;
        points.map(|point| format!("p{}", first + point)).collect()
    }

    /// The chart that a scenario asks for.
    fn wanted(&self, index: usize, scenario: &Scenario, chart: &Chart) -> ChartSpec {
        let Chart { keys, kind, points, size } = chart;
        let varied = varied(&self.plan.points[self.plan.ranges[index].clone()]);
        let columns = |text: &Option<String>| -> Vec<String> {
            let names = text.iter().flat_map(|text| list(text));
            names.filter_map(|name| path(name, &varied)).map(|path| self.column(path)).collect()
        };
        let (x, x_name) = match keys.x.as_deref().map(|name| (name, path(name, &varied))) {
            // It was read, so it is a metric.
            Some((metric, None)) => (metric.to_owned(), y_name(&[metric], Stat::P50)),
            x => {
                let x = x.and_then(|(_, path)| path.cloned());
                let x = x.unwrap_or_else(|| self.main_axis(scenario));
                (self.column(&x), x_name(&x, &self.column(&x)))
            }
        };
        let metrics = keys.metrics();
        let is_ratio = metrics.first().is_some_and(|metric| metric.ends_with("_ratio"));
        let stat = keys.stat.unwrap_or(if is_ratio { Stat::Mean } else { Stat::P50 });
        let title = keys.title.clone().or_else(|| scenario.title.clone());
        ChartSpec {
            name: kind.unwrap_or("chart").to_owned(),
            kind: *kind,
            title: title.unwrap_or_else(|| scenario.name.clone()),
            y: metrics.iter().map(|metric| ((*metric).to_owned(), words(metric))).collect(),
            y_name: y_name(&metrics, stat),
            statistic: statistic(stat),
            x_name,
            x,
            series: columns(&keys.series),
            panels: columns(&keys.panels),
            points: Some(self.ids(index, points.iter().copied())),
            size: *size,
        }
    }

    /// The axis that a chart is over unless another is named: the numbers with the most values, then other
    /// settings, then the protocols.
    fn main_axis(&self, scenario: &Scenario) -> String {
        let rank = |path: &str, values: usize| {
            let cells: Vec<&Parameter> = self.columns.iter().filter(|it| it.path == path).collect();
            let is_number = cells.iter().any(|column| {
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
        let mut best: Option<(&str, (bool, usize))> = None;
        for axis in axes {
            let rank = rank(&axis.path, axis.values.len());
            if best.is_none_or(|(_, known)| rank > known) {
                best = Some((&axis.path, rank));
            }
        }
        best.map_or_else(|| "protocol".to_owned(), |(path, _)| path.to_owned())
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
        let title = scenario.title.clone().unwrap_or_else(|| scenario.name.clone());
        let spec =
            |name: &str, metrics: &[(String, String)], stat: Stat, points: BTreeSet<String>| {
                let names: Vec<&str> = metrics.iter().map(|(metric, _)| metric.as_str()).collect();
                ChartSpec {
                    name: name.to_owned(),
                    kind: None,
                    title: title.clone(),
                    y: metrics.to_vec(),
                    y_name: y_name(&names, stat),
                    statistic: statistic(stat),
                    x: self.column(&x),
                    x_name: x_name(&x, &self.column(&x)),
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
        let (what, name) = match is_calm {
            true => (Place::Latency, "time to an answer"),
            false => (Place::Outage, "longest outage"),
        };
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
            specs.push(ChartSpec {
                y_name: format!("{name} for the clients of each region, median over runs (ms)"),
                ..spec("regions", &regions, Stat::P50, points)
            });
        }
        if !is_swept || points.len() < 2 {
            return specs;
        }
        // What stands beside the outages of regions has no chart of its own.
        let is_beside = |name: &str| regions.len() > 1 && name == Metrics::LATENCY;
        let is_own = |name: &str| region_of(name).is_none() && !is_beside(name);
        if let Some(first) = all.iter().find(|it| is_own(it.metric.name)) {
            let metric = first.metric.name;
            // An answer means something else for a decision than for a log.
            let kind = |point: &Point| match is_latency(metric) {
                true => kind_of_answer(point.entry.problem).to_owned(),
                false => String::new(),
            };
            let mut kinds: Vec<String> = Vec::new();
            for kind in points.iter().map(kind) {
                if !kinds.contains(&kind) {
                    kinds.push(kind);
                }
            }
            for of in &kinds {
                let own = (0..points.len()).filter(|at| kind(&points[*at]) == *of);
                let mut spec = spec(
                    "answer",
                    &[(metric.to_owned(), words(metric))],
                    first.stat,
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

/// What is on the vertical axis.
fn y_name(metrics: &[&str], stat: Stat) -> String {
    let Some(first) = metrics.first() else { return String::new() };
    if Verdict::ALL.iter().any(|verdict| verdict.word() == *first) {
        return "share of the runs".to_owned();
    }
    let named = match metrics {
        // The name of the column says nothing to who has no table.
        [metric] => plain_words(metric).to_owned(),
        _ => "values".to_owned(),
    };
    let unit = match unit(first) {
        "" => String::new(),
        unit => format!(" ({})", unit.trim()),
    };
    format!("{named}, {} over runs{unit}", crate::command::answer::statistic(stat))
}

/// What is on the horizontal axis: `network.loss` in per cent is "network loss (%)".
fn x_name(path: &str, column: &str) -> String {
    let unit = match column {
        column if column.ends_with("_pct") => " (%)",
        column if column.ends_with("_ms") => " (ms)",
        column if column.ends_with("_per_s") => " (per s)",
        _ => "",
    };
    let name = match path {
        TOLERATES => "faults that each protocol tolerates".to_owned(),
        path => path.strip_prefix("protocol.").unwrap_or(path).replace(['.', '_'], " "),
    };
    format!("{name}{unit}")
}
