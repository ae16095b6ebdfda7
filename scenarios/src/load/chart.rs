//! The charts that a scenario asks for in its `[[chart]]` tables.

use std::collections::BTreeSet;

use reports::plot::{Axis, CHARTS, Fit, Frame, Size};
use sim_core::outcome::{Metrics, Verdict};
use sim_core::places::{Place, of_place, place_metrics};
use sim_core::settings::{Origin, Settings, Value};

use crate::base::diagnostic::{Diagnostic, clean};
use crate::base::lists::distinct;
use crate::load::expect::{Stat, condition, entries, known_metric, meets};
use crate::load::point::{self, Point};

/// The keys of a `[[chart]]`.
#[derive(Clone, Debug, PartialEq, serde::Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Keys {
    /// Name of a chart of `synod list charts`, such as latency-cdf, in place of metrics over a setting.
    pub(crate) kind: Option<String>,
    /// Metrics on the vertical axis, separated by commas; a verdict such as unsafe is the share of runs
    /// with it.
    pub(crate) y: Option<String>,
    /// Statistic over the runs of a point; by default p50, and mean for ratios.
    pub(crate) stat: Option<Stat>,
    /// Varied setting on the horizontal axis, by path; protocol; region; or a metric, such as steady_throughput_per_s.
    pub(crate) x: Option<String>,
    /// Varied settings that tell the curves apart, separated by commas.
    pub(crate) series: Option<String>,
    /// Varied settings that tell the panels apart, separated by commas.
    pub(crate) panels: Option<String>,
    /// Name of the horizontal axis.
    x_label: Option<String>,
    /// Ends of the horizontal axis, in its unit.
    x_range: Option<[f64; 2]>,
    /// Scale of the horizontal axis.
    x_scale: Option<AxisScale>,
    /// Name of the vertical axis.
    y_label: Option<String>,
    /// Ends of the vertical axis, in its unit.
    y_range: Option<[f64; 2]>,
    /// Scale of the vertical axis.
    y_scale: Option<AxisScale>,
    /// Title, or false for none; by default it says what the chart shows.
    title: Option<Title>,
    /// Whether the note on N and method stands below the chart.
    note: Option<bool>,
    /// Name of its files after `fig-`: letters, digits, `-` and `_`.
    pub(crate) name: Option<String>,
    /// Sizes, title and note for a place: slide, column or page.
    pub(crate) preset: Option<String>,
    /// Whether the letters of SVG and PDF are outlines in place of text.
    pub(crate) outlines: Option<bool>,
    /// A level or a curve to compare with.
    pub(crate) reference: Option<Reference>,
    /// Height with its unit; by default as much as the chart takes.
    height: Option<String>,
    /// Width with its unit, such as 85mm or 960px.
    width: Option<String>,
    /// Size of the text, such as 8pt or 24px.
    text: Option<String>,
}

/// Scale of an axis.
#[derive(Clone, Copy, Debug, PartialEq, serde::Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
enum AxisScale {
    /// Equal distances are equal differences.
    Linear,
    /// Equal distances are equal factors; for the shares of latency-cdf, further nines.
    Log,
}

/// The `x` of a chart with bars for each region.
pub(crate) const REGION: &str = "region";

/// A title, or whether there is one.
#[derive(Clone, Debug, PartialEq, serde::Deserialize, schemars::JsonSchema)]
#[serde(untagged, expecting = "expected a text, or false for no title")]
enum Title {
    Text(String),
    Drawn(bool),
}

/// A level or a curve to compare with, in the units of the columns.
#[derive(Clone, Debug, PartialEq, serde::Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Reference {
    /// What the chart calls it.
    pub(crate) name: String,
    /// The height of a level.
    y: Option<f64>,
    /// The x and y of each corner of a curve.
    #[serde(default)]
    points: Vec<[f64; 2]>,
}

impl Reference {
    /// Its corners, one for a level; `None` if it is neither.
    pub(crate) fn corners(&self) -> Option<Vec<(f64, f64)>> {
        let corners: Vec<(f64, f64)> = match (self.y, self.points.len()) {
            (Some(level), 0) => vec![(0.0, level)],
            (None, 2..) => self.points.iter().map(|at| (*at).into()).collect(),
            _ => return None,
        };
        let has_place = |value: &f64| (0.0..1e18).contains(value);
        corners.iter().all(|(x, y)| has_place(x) && has_place(y)).then_some(corners)
    }
}

/// A chart that a scenario asks for.
#[derive(Clone, Debug, PartialEq)]
pub struct Chart {
    pub(crate) keys: Keys,
    /// The chart of the list that is meant, if one is.
    pub(crate) kind: Option<&'static str>,
    /// The points of the scenario that it shows.
    pub(crate) points: Vec<usize>,
    pub(crate) frame: Frame,
}

/// What may be written in a `[[chart]]`.
pub(crate) fn schema(
    generator: &mut sim_core::schema::SchemaGenerator,
) -> sim_core::schema::Schema {
    use sim_core::schema::JsonSchema as _;
    let mut schema = Keys::json_schema(generator);
    if let Some(keys) = schema.get_mut("properties").and_then(serde_json::Value::as_object_mut) {
        let what = "Settings, by path, of the points that the chart shows.";
        keys.insert(
            "where".to_owned(),
            serde_json::json!({ "type": "object", "description": what }),
        );
    }
    schema
}

/// Reads one `[[chart]]` (the entry `index`).
///
/// # Errors
/// What is wrong with it, at its place in `root`.
pub(crate) fn read(
    settings: &Settings,
    index: usize,
    points: &[Point],
    root: &Settings,
) -> Result<Chart, Diagnostic> {
    let condition = condition(settings, &[], points)?;
    let rest = settings.split(&["where"]).1;
    let mut keys: Keys = rest
        .read()
        .map_err(|error| Diagnostic::of_settings(&error.under(&format!("chart[{index}]")), root))?;
    let at = |key: &str| settings.get(key).map_or(settings.origin, |value| value.origin);
    let kind = kind(&keys, &at)?;
    let places: Vec<_> =
        points.iter().flat_map(|point| place_metrics(point.simulation.setup())).collect();
    let known = entries(points.iter());
    let column = |name: &str| match Verdict::ALL.iter().find(|verdict| verdict.word() == name) {
        Some(verdict) => Ok(verdict.word()),
        None if name == records::outage::OUTAGE => Ok(records::outage::OUTAGE),
        None => {
            let name = crate::load::phrase::metric(name).unwrap_or(name);
            known_metric(name, at("y"), &known, &places).map(|metric| metric.name)
        }
    };
    let mut columns = keys.metrics().into_iter().map(column).collect::<Result<Vec<_>, _>>()?;
    let is_by_region = keys.x.as_deref() == Some(REGION);
    if is_by_region {
        columns = if let [metric] = columns[..] { of_regions(metric, points) } else { Vec::new() };
        if columns.is_empty() {
            return Err(Diagnostic::new("E0403", "invalid chart", at("x")).label(
                "this needs `regions`, and y = \"latency\", \"outage\" or \"in_time_ratio\"",
            ));
        }
    }
    check_axes(&keys, kind, &at)?;
    keys.y = keys.y.and(Some(columns.join(",")));
    let varied = varied(points);
    for (key, text) in [("x", &keys.x), ("series", &keys.series), ("panels", &keys.panels)] {
        for name in text.iter().flat_map(|text| list(text)) {
            let is_metric =
                || known_metric(name, at(key), &known, &places).is_ok_and(|it| it.name == name);
            if path(name, &varied).is_none() && !(key == "x" && (is_by_region || is_metric())) {
                let title = format!("`{}` is not varied", clean(name));
                let names: Vec<&str> = varied.iter().map(String::as_str).collect();
                return Err(Diagnostic::unknown("E0403", title, at(key), name, &names));
            }
        }
    }
    let invalid = |key, label| Err(Diagnostic::new("E0403", "invalid chart", at(key)).label(label));
    let is_letter = |it: char| it.is_alphanumeric() || "-_".contains(it);
    if keys
        .name
        .as_ref()
        .is_some_and(|name| !(1..=80).contains(&name.len()) || !name.chars().all(is_letter))
    {
        return invalid("name", "a name has 1 to 80 letters, digits, `-` and `_`");
    }
    if keys.reference.as_ref().is_some_and(|it| kind.is_some() || it.corners().is_none()) {
        return invalid(
            "reference",
            "a chart without `kind` takes y = 50, or points = [[0, 10], [5, 20]], from 0 up",
        );
    }
    let frame = frame(&keys, &at)?;
    let points = (0..points.len()).filter(|at| meets(&points[*at], &condition)).collect();
    Ok(Chart { keys, kind, points, frame })
}

/// The same metric for the clients of each region; none if it is not measured for them.
pub(crate) fn of_regions(metric: &str, points: &[Point]) -> Vec<&'static str> {
    let what = match metric {
        Metrics::LATENCY => Place::Latency,
        Metrics::IN_TIME => Place::InTime,
        Metrics::OUTAGE | records::outage::OUTAGE => Place::Outage,
        _ => return Vec::new(),
    };
    let all =
        points.iter().flat_map(|point| place_metrics(point.simulation.setup())).map(|it| it.name);
    let names: BTreeSet<&str> =
        all.filter(|name| of_place(name).is_some_and(|it| it.what == what)).collect();
    names.into_iter().collect()
}

fn check_axes(
    keys: &Keys,
    kind: Option<&str>,
    at: &dyn Fn(&str) -> Origin,
) -> Result<(), Diagnostic> {
    let invalid = |key, label| Err(Diagnostic::new("E0403", "invalid axis", at(key)).label(label));
    let is_fixed = CHARTS.iter().any(|chart| Some(chart.name) == kind && !chart.is_adjustable());
    for (key, axis) in ["x_range", "y_range"].into_iter().zip(keys.axes()) {
        if is_fixed && axis != Axis::default() {
            return invalid("kind", "the axes of this kind cannot be set");
        }
        let Some([from, to]) = axis.range else { continue };
        let is_logarithmic = axis.is_logarithmic == Some(true);
        if !(0.0 <= from && from + (to * 1e-6).max(1e-12) < to && to < 1e18) {
            return invalid(key, "write two ascending numbers from 0 up, such as [0, 500]");
        }
        if is_logarithmic && from == 0.0 {
            return invalid(key, "a log scale begins above 0");
        }
        if is_logarithmic && key == "y_range" && kind == Some("latency-cdf") {
            return invalid(
                key,
                "the tail is drawn as far as there are operations; leave this out",
            );
        }
    }
    Ok(())
}

/// The place of a chart: its preset, changed by the other keys.
fn frame(keys: &Keys, at: &dyn Fn(&str) -> Origin) -> Result<Frame, Diagnostic> {
    let preset = keys.preset.as_ref().map(|name| {
        let found = Frame::PRESETS.iter().find(|(known, _)| known == name).map(|it| it.1);
        let title = format!("unknown preset `{}`", clean(name));
        found.ok_or_else(|| {
            Diagnostic::unknown("E0403", title, at("preset"), name, &Frame::PRESETS.map(|it| it.0))
        })
    });
    let Frame { size, fit } = preset.transpose()?.unwrap_or_default();
    let wrong = |key: &str| {
        Diagnostic::new("E0403", "invalid chart", at(key))
            .label("give a length with its unit: 85mm, 8.5cm, 3.4in, 8pt or 960px")
    };
    let length = |key: &str, text: &Option<String>, least: f64| {
        let read =
            |text: &String| pixels(text).filter(|pixels| (least..=10_000.0).contains(pixels));
        text.as_ref().map(|text| read(text).ok_or_else(|| wrong(key))).transpose()
    };
    let (width, text) = (length("width", &keys.width, 120.0)?, length("text", &keys.text, 4.0)?);
    let is_print = keys.width.as_ref().is_some_and(|width| !width.trim().ends_with("px"));
    // What a paper's captions are set in.
    let usual = if is_print && keys.preset.is_none() { 8.0 * 96.0 / 72.0 } else { size.text };
    let fit = Fit {
        height: length("height", &keys.height, 60.0)?.or(fit.height),
        title: keys.title.as_ref().map_or(fit.title, |title| *title != Title::Drawn(false)),
        note: keys.note.unwrap_or(fit.note),
    };
    Ok(Frame {
        size: Size { width: width.unwrap_or(size.width), text: text.unwrap_or(usual) },
        fit,
    })
}

/// Whether a `[[chart]]` is over one of these settings.
fn is_over(settings: &Settings, fixed: &[String]) -> bool {
    ["x", "series", "panels"].iter().any(|key| match settings.get(key).map(|it| &it.value) {
        Some(Value::Text(text)) => list(text).iter().any(|name| path(name, fixed).is_some()),
        _ => false,
    })
}

/// The charts that a scenario asks for. One over a setting that has one value now would be a dot, and is left
/// out.
pub(crate) fn all(
    root: &Settings,
    points: &[Point],
    fixed: &[String],
    wrong: &mut Vec<Diagnostic>,
) -> Vec<Chart> {
    let asked = point::list(root, "chart", wrong).iter().enumerate();
    let mut charts = Vec::new();
    for (index, settings) in asked.filter(|(_, settings)| !is_over(settings, fixed)) {
        match read(settings, index, points, root) {
            Ok(chart) => charts.push(chart),
            Err(error) => wrong.push(error),
        }
    }
    charts
}

impl Keys {
    pub(crate) fn axes(&self) -> [Axis; 2] {
        // The knee of a curve shows only on a linear axis, although its loads span decades.
        let is_throughput =
            self.x.as_deref() == Some(sim_core::meaning::steady::THROUGHPUT.metric.name);
        let x_scale = self.x_scale.or(is_throughput.then_some(AxisScale::Linear));
        [(&self.x_label, self.x_range, x_scale), (&self.y_label, self.y_range, self.y_scale)].map(
            |(label, range, scale)| {
                let mut axis = Axis::default();
                (axis.label, axis.range) = (label.as_deref().map(clean), range);
                axis.is_logarithmic = scale.map(|it| it == AxisScale::Log);
                axis
            },
        )
    }

    /// The title, if one is given.
    pub(crate) fn title(&self) -> Option<String> {
        if let Some(Title::Text(text)) = &self.title { Some(text.clone()) } else { None }
    }

    /// The metrics on the vertical axis.
    pub(crate) fn metrics(&self) -> Vec<&str> {
        self.y.iter().flat_map(|text| list(text)).collect()
    }
}

/// The chart of the list that is meant; `None` for metrics over a setting.
fn kind(keys: &Keys, at: &dyn Fn(&str) -> Origin) -> Result<Option<&'static str>, Diagnostic> {
    let Some(name) = &keys.kind else {
        let wrong = Diagnostic::new("E0403", "a chart needs `y` or `kind`", at("y"));
        let label = "write y = \"unavailable_ms\", or kind = \"latency-cdf\"";
        return if keys.metrics().is_empty() { Err(wrong.label(label)) } else { Ok(None) };
    };
    let names: Vec<&'static str> = CHARTS.iter().map(|chart| chart.name).collect();
    let Some(known) = names.iter().find(|known| *known == name) else {
        let title = format!("unknown chart `{}`", clean(name));
        return Err(Diagnostic::unknown("E0403", title, at("kind"), name, &names));
    };
    let own = [("y", &keys.y), ("x", &keys.x), ("series", &keys.series), ("panels", &keys.panels)];
    let title = keys.title();
    let own = own.into_iter().chain([("title", &title)]);
    match own.into_iter().find(|(_, value)| value.is_some()) {
        Some((key, _)) => {
            let title = format!("the chart {known} has its own `{key}`");
            Err(Diagnostic::new("E0403", title, at(key)).label("leave it out, or leave out `kind`"))
        }
        None => Ok(Some(known)),
    }
}

/// The names in a text, separated by commas.
pub(crate) fn list(text: &str) -> Vec<&str> {
    text.split(',').map(str::trim).filter(|name| !name.is_empty()).collect()
}

/// A length in pixels of 1/96 inch.
fn pixels(text: &str) -> Option<f64> {
    let units =
        [("mm", 96.0 / 25.4), ("cm", 96.0 / 2.54), ("in", 96.0), ("pt", 96.0 / 72.0), ("px", 1.0)];
    let found =
        units.iter().find_map(|(unit, pixels)| Some((text.trim().strip_suffix(unit)?, pixels)));
    let (number, each) = found?;
    number.trim().parse::<f64>().ok().map(|number| number * each)
}

/// The paths of what differs between some points.
pub(crate) fn varied(points: &[Point]) -> Vec<String> {
    let paths = points.iter().flat_map(|point| &point.params).map(|(path, _)| path.clone());
    distinct(std::iter::once("protocol".to_owned()).chain(paths))
}

/// The path that a name means: the whole, or its last part if no other ends so.
pub(crate) fn path<'a>(name: &str, varied: &'a [String]) -> Option<&'a String> {
    let whole = varied.iter().find(|path| *path == crate::base::setting_names::path_of(name));
    let is_end = |path: &&String| path.rsplit('.').next() == Some(name);
    let mut ends = varied.iter().filter(is_end);
    whole.or_else(|| ends.next().filter(|_| ends.next().is_none()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lengths_are_read_with_their_units() {
        let rounded = |text: &str| pixels(text).map(f64::round);
        assert_eq!(
            ["85mm", "8.5 cm", "8pt", "960px"].map(rounded),
            [321.0, 321.0, 11.0, 960.0].map(Some)
        );
        assert_eq!(["85", "mm", "wide", ""].map(rounded), [None; 4]);
    }

    #[test]
    fn a_setting_may_be_named_by_its_end_if_no_other_ends_so() {
        let varied =
            ["network.loss", "protocol.nodes", "workload.keys", "other.keys"].map(str::to_owned);
        let found = |name: &str| path(name, &varied).map(String::as_str);
        assert_eq!(
            ["loss", "protocol.nodes"].map(found),
            [Some("network.loss"), Some("protocol.nodes")]
        );
        assert_eq!(["keys", "delay"].map(found), [Some("workload.keys"), None]);
    }
}
