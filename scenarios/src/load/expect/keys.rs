//! The keys of an `[[expect]]`: read, and checked against what the protocol and the metrics are
//! called.

use std::fmt;

use serde::de::{self, Deserialize, Deserializer};
use serde_json::{Value as Json, json};
use sim_core::fault::FaultKind;
use sim_core::outcome::{Metric, Metrics, Verdict};
use sim_core::places::place_metrics;
use sim_core::schema::{self, JsonSchema as _, Schema, SchemaGenerator};
use sim_core::settings::{Origin, Settings, Value};
use sim_core::simulation::Entry;

use crate::base::diagnostic::{Diagnostic, clean};
use crate::base::registry;
use crate::load::grid::Axis;
use crate::load::limit;
use crate::load::point::{Point, at, plain, text};

use super::{Claim, Expectation, Share, Stat};

/// A limit as it is written: with a unit, or plain.
#[derive(Clone, PartialEq, Debug)]
enum Limit {
    Text(String),
    Number(f64),
}

impl<'de> Deserialize<'de> for Limit {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Written;
        impl de::Visitor<'_> for Written {
            type Value = Limit;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a limit, such as \"800ms\", \"99%\" or 12")
            }

            fn visit_str<E: de::Error>(self, text: &str) -> Result<Limit, E> {
                Ok(Limit::Text(text.to_owned()))
            }

            fn visit_i64<E: de::Error>(self, number: i64) -> Result<Limit, E> {
                Ok(Limit::Number(number as f64))
            }

            fn visit_f64<E: de::Error>(self, number: f64) -> Result<Limit, E> {
                Ok(Limit::Number(number))
            }
        }
        deserializer.deserialize_any(Written)
    }
}

sim_core::notation!(Limit, |_| schema::either(
    "A limit: a number, or one with a unit.",
    &[
        schema::text("with a unit", ".", &["800ms", "99%"]),
        schema::json_schema!({ "type": "number" }),
    ]
));

/// What can be said of all promises.
#[derive(Clone, Copy, serde::Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "lowercase")]
enum Promises {
    /// They are kept.
    Kept,
}

/// The keys of an `[[expect]]`.
#[derive(serde::Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
struct Keys {
    /// Property of the problem that must hold in all runs.
    property: Option<String>,
    /// Invariant of the protocol that must hold in all runs.
    invariant: Option<String>,
    /// Verdict that runs must have: pass, unsafe, stalled or inconclusive.
    verdict: Option<String>,
    /// `kept`: no run breaks a promise while the assumptions of its protocol hold. Runs beyond them do not
    /// count. For searches over many settings.
    promises: Option<Promises>,
    /// Metric whose statistic `stat` must stay within `min` and `max`.
    metric: Option<String>,
    /// Kind of fault that must have an effect in at least one run of every point.
    fault: Option<FaultKind>,
    /// Mark (rare protocol state) that at least one run of every point must reach, or a share of
    /// them between `min` and `max`.
    mark: Option<String>,
    /// Statistic of the metric over the runs of a point.
    stat: Option<Stat>,
    /// Whether the property must hold; `false` for a negative control.
    holds: Option<bool>,
    /// Share of the runs that must have this verdict; all by default.
    share: Option<Limit>,
    /// Lower limit.
    min: Option<Limit>,
    /// Upper limit.
    max: Option<Limit>,
    /// Lower limit that the value itself does not meet.
    above: Option<Limit>,
    /// Upper limit that the value itself does not meet.
    below: Option<Limit>,
    /// Largest difference between two compared sides that counts as none, in the unit of the metric.
    margin: Option<Limit>,
    /// Confidence level of the intervals; always 0.95.
    confidence: Option<f64>,
}

/// What may be written in an `[[expect]]`.
pub(crate) fn schema(generator: &mut SchemaGenerator) -> Schema {
    let mut schema = Keys::json_schema(generator);
    if let Some(keys) = schema.get_mut("properties").and_then(Json::as_object_mut) {
        let what = "Settings, by path, of the points to which the expectation applies; `protocol.kind` can be \
                    a list.";
        keys.insert("where".to_owned(), json!({ "type": "object", "description": what }));
    }
    let line = json!({
        "type": "string",
        "pattern": "[<>≤≥]|holds|breaks|seen|never|always|has an effect",
        "description": "What is expected of the metric, property, verdict, mark or fault of this name.",
        "examples": ["p99 < 2s", "holds", "seen"],
    });
    schema.insert("additionalProperties".to_owned(), line);
    schema
}

/// Reads one `[[expect]]` (the entry `index`) for the points that it will be judged on.
///
/// # Errors
/// What is wrong with it, at its place in `root`.
pub(crate) fn read(
    settings: &Settings,
    index: usize,
    axes: &[Axis],
    points: &[Point],
    root: &Settings,
) -> Result<Expectation, Diagnostic> {
    let (condition, settings) = (condition(settings, axes, points)?, &settings.split(&["where"]).1);
    let spoken_of = |index: &usize| meets(&points[*index], &condition);
    let spoken_of: Vec<usize> = (0..points.len()).filter(spoken_of).collect();
    let entries = &entries(spoken_of.iter().map(|index| &points[*index]));
    let setups = spoken_of.iter().map(|index| points[*index].simulation.setup());
    let of_places: Vec<_> = setups.flat_map(place_metrics).collect();
    let mut keys: Keys = settings.read().map_err(|error| {
        Diagnostic::of_settings(&error.under(&format!("expect[{index}]")), root)
    })?;
    let at = |key: &str| settings.get(key).map_or(settings.origin, |value| value.origin);
    let wrong = |key: &str, label: &str| {
        Diagnostic::new("E0401", "invalid expectation", at(key)).label(label)
    };
    if keys.confidence.is_some_and(|level| level != reports::stats::LEVEL) {
        return Err(wrong("confidence", "`confidence` must be 0.95"));
    }
    let subjects = ["property", "invariant", "verdict", "promises", "metric", "fault", "mark"];
    let given: Vec<&str> = subjects.into_iter().filter(|key| settings.get(key).is_some()).collect();
    let [subject] = given[..] else {
        let label = "give exactly one of `property`, `invariant`, `verdict`, `promises`, `metric`, \
                     `fault` and `mark`";
        return Err(wrong(given.last().copied().unwrap_or(""), label));
    };
    let fitting: &[&str] = match subject {
        "metric" => &["metric", "stat", "min", "max", "margin", "confidence"],
        "fault" => &["fault"],
        "promises" => &["promises"],
        "mark" => &["mark", "min", "max", "confidence"],
        "verdict" => &["verdict", "holds", "share", "min", "max", "confidence"],
        _ => &["property", "invariant", "holds"],
    };
    let all = ["stat", "holds", "share", "min", "max", "margin", "confidence"];
    if let Some(stray) =
        all.into_iter().find(|key| settings.get(key).is_some() && !fitting.contains(key))
    {
        return Err(wrong(stray, &format!("`{stray}` cannot be used with `{subject}`")));
    }
    for (open, closed) in [("above", "min"), ("below", "max")] {
        if settings.get(open).is_some()
            && (settings.get(closed).is_some() || !fitting.contains(&closed))
        {
            return Err(wrong(
                open,
                &format!("`{open}` can only stand in the place of `{closed}`"),
            ));
        }
    }
    let (is_above, is_below) = (keys.above.is_some(), keys.below.is_some());
    (keys.min, keys.max) = (keys.min.or(keys.above), keys.max.or(keys.below));
    let holds = keys.holds.unwrap_or(true);
    let ordered = |min: Option<f64>, max: Option<f64>| match (min, max) {
        (Some(least), Some(most)) if least > most => {
            Err(wrong("min", "`min` must not be greater than `max`"))
        }
        _ => Ok((
            min.map(|min| if is_above { min.next_up() } else { min }),
            max.map(|max| if is_below { max.next_down() } else { max }),
        )),
    };
    let mut margin = None;
    let share = |limit: Option<Limit>, key: &str| {
        limit.map(|limit| limit_of_share(&limit)).transpose().map_err(|label| wrong(key, &label))
    };
    let claim = if let Some(metric) = keys.metric {
        // The name of a metric goes before a heading of the same words.
        let found = known_metric(&metric, at("metric"), entries, &of_places).or_else(|error| {
            let own = spoken_of.iter().map(|index| &points[*index]);
            of_heading(&metric, own, &of_places).ok_or(error)
        })?;
        let unit = |limit: Option<Limit>, key: &str| {
            limit
                .map(|limit| limit_of_metric(&limit, found.name))
                .transpose()
                .map_err(|label| wrong(key, &label))
        };
        let (min, max) = ordered(unit(keys.min, "min")?, unit(keys.max, "max")?)?;
        margin = unit(keys.margin, "margin")?;
        if margin.is_some_and(|margin| margin <= 0.0) {
            return Err(wrong("margin", "`margin` must be greater than 0"));
        }
        let stat = keys
            .stat
            .ok_or_else(|| wrong("metric", "add `stat = \"p50\"`, or min, p90, p99, max, mean"))?;
        if min.is_none() && max.is_none() && margin.is_none() {
            return Err(wrong("metric", "add a limit: `max = …` or `min = …`"));
        }
        Claim::Metric { metric: found, stat, min, max }
    } else if let Some(word) = keys.verdict {
        let verdict = verdict(&word, at("verdict"))?;
        let exact = share(keys.share, "share")?;
        let (min, max) = ordered(share(keys.min, "min")?, share(keys.max, "max")?)?;
        let share = match (exact, min, max) {
            (Some(_), Some(_), _) | (Some(_), _, Some(_)) => {
                return Err(wrong("share", "give either `share`, or `min` and `max`"));
            }
            (None, None, None) if holds => Share::All,
            (None, None, None) => Share::NotAll,
            _ if keys.holds.is_some() => {
                return Err(wrong("holds", "`holds` cannot be used with `share`, `min` or `max`"));
            }
            (None, min, max) => Share::Between(min, max),
            (Some(share), None, None) if share >= 1.0 => Share::All,
            (Some(share), None, None) if share <= 0.0 => Share::Between(None, Some(0.0)),
            (Some(_), None, None) => {
                return Err(wrong(
                    "share",
                    "`share` must be \"0%\" or \"100%\"; for other shares use `min` and `max`",
                ));
            }
        };
        Claim::Verdict { verdict, share }
    } else if let Some(Promises::Kept) = keys.promises {
        let name = |index: usize| points[index].entry.name;
        let first = |index: &usize| {
            spoken_of.iter().copied().find(|other| name(*other) == name(*index)).unwrap_or(*index)
        };
        Claim::Promises { protocols: spoken_of.iter().map(first).collect() }
    } else if let Some(kind) = keys.fault {
        Claim::Bites { kind }
    } else if let Some(mark) = keys.mark {
        known_mark(&mark, at("mark"), entries)?;
        let (min, max) = ordered(share(keys.min, "min")?, share(keys.max, "max")?)?;
        Claim::Reaches { mark, min, max }
    } else {
        let name = keys.property.or(keys.invariant).unwrap_or_default();
        known_property(&name, at(subject), subject, entries)?;
        Claim::Property { name, holds }
    };
    Ok(Expectation { claim, condition, points: spoken_of, margin, origin: settings.origin })
}

/// Reads `where`: settings that a point has, by their paths.
pub(crate) fn condition(
    settings: &Settings,
    axes: &[Axis],
    points: &[Point],
) -> Result<Vec<(String, Json)>, Diagnostic> {
    let Some(table) = settings.get("where") else {
        return Ok(Vec::new());
    };
    let wrong = |origin: Origin, label: &str| {
        Diagnostic::new("E0401", "invalid expectation", origin).label(label)
    };
    let Value::Table(fields) = &table.value else {
        let label = "`where` must be a table of settings, e.g. where.\"protocol.nodes\" = 5";
        return Err(wrong(table.origin, label));
    };
    let mut condition = Vec::new();
    for (path, field) in fields {
        let origin = field.settings.origin;
        let has =
            |point: &Point| written(point, path).is_some() || at(&point.resolved(), path).is_some();
        if !points.iter().any(has) {
            return Err(wrong(origin, "no point has this setting"));
        }
        let wanted = plain(&field.settings);
        let is_known = |kind: &Json| {
            crate::load::program::has_folder(kind.as_str())
                || registry::entries().iter().any(|entry| *kind == entry.name)
        };
        let values = wanted.as_array().map_or(std::slice::from_ref(&wanted), Vec::as_slice);
        if path == "protocol.kind" && !values.iter().all(is_known) {
            return Err(wrong(
                origin,
                "no protocol has this name; `synod list protocols` shows all",
            ));
        }
        condition.push((path.clone(), wanted));
        let swept = axes.iter().any(|axis| axis.path == *path);
        // Alone: another setting may leave none of the points that all of them together name.
        let own = &condition[condition.len() - 1..];
        if swept && !points.iter().any(|point| meets(point, own)) {
            return Err(wrong(origin, "no point of the sweep has this value"));
        }
    }
    Ok(condition)
}

/// Whether a point has these settings, as they were written or as they are understood: a profile
/// of faults is understood as the faults that it stands for. A list of protocols stands for any of them.
pub(crate) fn meets(point: &Point, condition: &[(String, Json)]) -> bool {
    condition.iter().all(|(path, wanted)| {
        let written = written(point, path).as_ref().map(text);
        let understood = at(&point.resolved(), path).map(text);
        let is_one_of = |wanted: &Json| [&written, &understood].contains(&&Some(text(wanted)));
        let several = wanted.as_array().filter(|_| path == "protocol.kind");
        is_one_of(wanted) || several.is_some_and(|kinds| kinds.iter().any(is_one_of))
    })
}

/// A setting of a point as its axis or its document has it.
fn written(point: &Point, path: &str) -> Option<Json> {
    match point.params.iter().find(|(swept, _)| swept == path) {
        Some((_, value)) => Some(plain(value)),
        None => point.document().at(path).map(plain),
    }
}

/// The protocols of some points, each once.
pub(crate) fn entries<'a>(points: impl Iterator<Item = &'a Point>) -> Vec<&'static Entry> {
    let mut entries: Vec<&'static Entry> = Vec::new();
    for point in points {
        if !entries.iter().any(|known| known.name == point.entry.name) {
            entries.push(point.entry);
        }
    }
    entries
}

pub(crate) fn known_metric(
    metric: &str,
    origin: Origin,
    entries: &[&'static Entry],
    of_places: &[&'static Metric],
) -> Result<&'static Metric, Diagnostic> {
    if metric == crate::load::phrase::RTO {
        return Ok(&records::outage::RTO);
    }
    if metric == crate::load::phrase::RPO {
        return match entries
            .iter()
            .find(|entry| !["log", "kv", "register", "operations"].contains(&entry.problem))
        {
            Some(entry) => {
                Err(Diagnostic::new("E0402", "`rpo` is a limit of logs and stores", origin)
                    .label(format!("{} is neither", entry.name))
                    .help("synod list metrics"))
            }
            None => Ok(&super::RPO),
        };
    }
    // What speaks of no point that is left is not wrong: the command line chose among them.
    let all: Vec<&Entry> = registry::entries().iter().collect();
    let entries = if entries.is_empty() { &all } else { entries };
    let own = entries.iter().flat_map(|entry| entry.metrics);
    let of_places = of_places.iter().copied();
    let known: Vec<&'static Metric> = Metrics::COLUMNS.iter().chain(own).chain(of_places).collect();
    let names: Vec<&str> = known.iter().map(|known| known.name).collect();
    let meant = crate::load::phrase::metric_among(metric, &names);
    known.iter().find(|known| Some(known.name) == meant).copied().ok_or_else(|| {
        let title = format!("unknown metric `{}`", clean(metric));
        Diagnostic::unknown("E0402", title, origin, metric, &names).help("synod list metrics")
    })
}

/// The metric that the table of these points prints under a name.
fn of_heading<'a>(
    name: &str,
    points: impl Iterator<Item = &'a Point>,
    of_places: &[&'static Metric],
) -> Option<&'static Metric> {
    let mut known = Vec::from_iter(Metrics::COLUMNS.iter().chain(of_places.iter().copied()));
    let mut columns = Vec::new();
    for point in points {
        known.extend(point.entry.metrics);
        columns.extend_from_slice(point.simulation.facts().columns);
    }

    let names = Vec::from_iter(known.iter().map(|metric| metric.name));
    let meant = limit::of_heading(name, &columns, &names)?;
    known.into_iter().find(|metric| metric.name == meant)
}

fn verdict(word: &str, origin: Origin) -> Result<Verdict, Diagnostic> {
    let words = Verdict::ALL.map(Verdict::word);
    Verdict::ALL.into_iter().find(|verdict| verdict.word() == word).ok_or_else(|| {
        let title = format!("unknown verdict `{}`", clean(word));
        Diagnostic::unknown("E0402", title, origin, word, &words)
    })
}

fn known_property(
    name: &str,
    origin: Origin,
    subject: &str,
    entries: &[&'static Entry],
) -> Result<(), Diagnostic> {
    for entry in entries {
        let known = [entry.properties, &entry.all_invariants(), &sim_core::audit::AUDITS].concat();
        if !known.contains(&name) {
            let title = format!("{} has no {subject} `{}`", entry.name, clean(name));
            return Err(Diagnostic::unknown("E0402", title, origin, name, &known)
                .help("synod list protocols -v"));
        }
    }
    Ok(())
}

fn known_mark(name: &str, origin: Origin, entries: &[&Entry]) -> Result<(), Diagnostic> {
    for entry in entries {
        let known: Vec<&str> = entry.marks.iter().map(|mark| mark.name).collect();
        if !known.contains(&name) {
            let title = format!("{} has no mark `{}`", entry.name, clean(name));
            return Err(
                Diagnostic::unknown("E0402", title, origin, name, &known).help("synod list marks")
            );
        }
    }
    Ok(())
}

/// A limit in the unit of the metric's name.
fn limit_of_metric(limit: &Limit, metric: &str) -> Result<f64, String> {
    match limit {
        Limit::Text(text) if metric.ends_with("_ms") => limit::time(text),
        Limit::Number(_) if metric.ends_with("_ms") => {
            Err("a time needs a unit, such as \"800ms\"".to_owned())
        }
        Limit::Text(text) if metric.ends_with("_ratio") && text.ends_with('%') => {
            limit_of_share(limit)
        }
        Limit::Text(text) => Err(format!("`{metric}` needs a number without a unit, not `{text}`")),
        Limit::Number(number) => Ok(*number),
    }
}

fn limit_of_share(limit: &Limit) -> Result<f64, String> {
    let wrong = || "a share is a percentage from \"0%\" to \"100%\"".to_owned();
    let Limit::Text(text) = limit else {
        return Err(wrong());
    };
    let number = text.strip_suffix('%').and_then(|number| number.trim().parse::<f64>().ok());
    number
        .filter(|number| (0.0..=100.0).contains(number))
        // A division would miss the nearest number, which then looks like an open limit.
        .and_then(|number| format!("{number}e-2").parse().ok())
        .ok_or_else(wrong)
}
