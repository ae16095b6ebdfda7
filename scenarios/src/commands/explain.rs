//! `synod explain`: every setting of a scenario and where it was set, or what a word means.

use std::path::Path;

use serde_json::{Value as Json, json};
use sim_core::settings::{Origin, Settings, Value};

use super::assumptions::{live, safe};
use super::glossary;
use crate::arguments::{ExplainArgs, Format};
use crate::base::diagnostic::{clean, did_you_mean};
use crate::base::error::Error;
use crate::base::registry;
use crate::base::setting_names::path_of;
use crate::base::sources::Sources;
use crate::base::terminal::Terminal;
use crate::load::catalog;
use crate::load::grid::Axis;
use crate::load::point::{inline, plain, text};
use crate::load::quorums;
use crate::load::scenario;
use crate::load::unmet;
use crate::runs::plan::Plan;
use crate::runs::results;

/// What `explain` is asked if it is asked nothing.
const OVERVIEW: &str = "words";

/// The most columns before the comment of a setting, unless the setting itself is longer.
const COMMENT_COLUMN: usize = 48;

/// Shows the scenario as it would be run.
///
/// # Errors
/// When it is wrong, or has no such section.
pub(crate) fn explain(
    args: &ExplainArgs,
    format: Format,
    terminal: &mut Terminal,
) -> Result<u8, Error> {
    let (name, laid) = (&args.scenario.scenario, &args.scenario.over);
    let edits = laid.edits_with(&args.over);
    let references = [if name.is_empty() { OVERVIEW } else { name }.to_owned()];
    // Faults and protocols also name scenarios, which programs may ask for.
    let is_plain = format == Format::Human
        && args.section.is_none()
        && laid.set.is_empty()
        && args.over.is_empty()
        && laid.profile.is_none()
        && (!terminal.is_verbose() || registry::entries().iter().any(|it| it.name == *name));
    // Standard input can be read only once.
    let is_text = references[0] == "-" || Path::new(&references[0]).exists();
    if !is_text && (is_plain || !catalog::exists(&references[0])) {
        let lines = if references[0] == OVERVIEW {
            glossary::overview()
        } else {
            glossary::meanings(&references[0], terminal.is_verbose())
        };
        if !lines.is_empty() && format == Format::Json {
            let document =
                json!({ "schema": "synod.meaning/1", "word": references[0], "lines": lines });
            return terminal.document(&document).map(|()| 0);
        }
        if !lines.is_empty() {
            return lines.iter().try_for_each(|line| terminal.line(line)).map(|()| 0);
        }
    }
    let (scenarios, sources) = scenario::open(&references, &edits, Terminal::colours_errors())?;
    scenarios.iter().flat_map(|scenario| &scenario.notes).for_each(|note| terminal.note(note));
    let plan = Plan::new(scenarios, None)?;
    let (scenario, first) = (&plan.scenarios[0], &plan.points[0]);
    let (mut settings, resolved, written) = (Vec::new(), first.resolved(), first.document());
    flatten("", &resolved, &mut settings);
    let named = quorums::of(first);
    let asks_quorums = args.section.as_deref() == Some("quorum") && !named.is_empty();
    let section = args.section.as_deref().map(path_of);
    if let Some(section) = section.filter(|_| !asks_quorums) {
        settings.retain(|(path, _)| {
            let rest = path.strip_prefix(section);
            rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
        });
        if settings.is_empty() {
            let sections: Vec<&str> =
                resolved.as_object().into_iter().flatten().map(|(key, _)| &**key).collect();
            let near = did_you_mean(section, &sections);
            let message = format!("there is no section `{}`{near}", clean(section));
            let next = format!("synod explain {}", super::quoted(&scenario.reference));
            return Err(Error::usage(message, next));
        }
    }
    let id = results::id(&plan);
    if asks_quorums && format != Format::Json {
        return quorums::lines(&named).iter().try_for_each(|line| terminal.line(line)).map(|()| 0);
    }
    if format == Format::Json {
        return terminal.document(&document(&plan, &settings, &sources, &id)).map(|()| 0);
    }
    let name = clean(&scenario.name);
    terminal.line(&format!("# {name}  {}  id {id}", scenario.shown))?;
    if plan.points.len() > 1 {
        let label = crate::load::label::label(first);
        terminal.line(&format!("# the first of {} points: {label}", plan.points.len()))?;
    }
    let needs = unmet::needs(first);
    let rows: Vec<(String, String)> = settings
        .iter()
        .map(|(path, value)| {
            let derived = first
                .derived
                .assumed
                .iter()
                .chain(&first.derived.inherited)
                .find(|it| it.path == *path);
            let mut from = derived.map_or_else(
                || sources.describe(origin(&written, path)),
                |it| it.reason.to_owned(),
            );
            match needs.get(path) {
                Some(_) if from == "default" => from += "; not used here",
                Some(need) => from += &format!("; {need}"),
                None => {}
            }
            let path = if path == "horizon" { "duration" } else { path };
            (format!("{path} = {}", inline(value)), from)
        })
        .collect();
    // One long value must not move all comments.
    let widths = rows.iter().map(|(setting, _)| setting.chars().count());
    let width = widths.filter(|width| *width <= COMMENT_COLUMN).max().unwrap_or(0);
    for (setting, from) in &rows {
        terminal.exact(&format!("{setting:width$}  # {from}"))?;
    }
    if args.section.is_none() {
        about(&plan, &sources).iter().try_for_each(|line| terminal.line(line))?;
    }
    Ok(0)
}

/// The axes, the expectations and the contract.
fn about(plan: &Plan, sources: &Sources) -> Vec<String> {
    let (scenario, first) = (&plan.scenarios[0], &plan.points[0]);
    let mut lines = vec![String::new()];
    for axis in &scenario.axes {
        lines.push(format!("axis      {}  # {}", axis_words(axis), sources.describe(axis.origin)));
    }
    lines.push(format!("seeds     {}", plan.seeds));
    let (points, seeds) = (plan.points.len(), plan.seeds.len());
    lines.push(format!("runs      {points} points × {seeds} seeds = {}", plan.runs()));
    for expectation in &scenario.expectations {
        lines.push(format!("expects   {expectation}  # {}", sources.describe(expectation.origin)));
    }
    let contract = first.simulation.contract();
    lines.push(format!("checked   {}", contract.promise.0.join(", ")));
    lines.push(format!("safe      {}", safe(first.simulation.as_ref())));
    lines.push(format!("live      after the faults, {}", live(first.simulation.as_ref())));
    for difference in first.derived.system.iter().flat_map(|system| system.differences()) {
        lines.push(format!("differs   {difference}"));
    }
    for allowed in &first.allowed {
        lines.push(format!("unsafe    {allowed}"));
    }
    lines
}

fn axis_words(axis: &Axis) -> String {
    let value = |value: &Settings| match axis.path.as_str() {
        // Whole tables: their kinds tell them apart.
        "protocol" => value.get("kind").map_or_else(String::new, |kind| text(&plain(kind))),
        _ => text(&plain(value)),
    };
    format!("{}: {}", axis.path, axis.values.iter().map(value).collect::<Vec<_>>().join(", "))
}

/// Where a resolved setting was written: at its path, or as the short form of a table around it.
fn origin(document: &Settings, path: &str) -> Origin {
    if let Some(settings) = document.at(path) {
        return settings.origin;
    }
    let Some(cut) = path.rfind(['.', '[']) else {
        return Origin(0);
    };
    match document.at(&path[..cut]).map(|settings| &settings.value) {
        Some(Value::Table(_)) => Origin(0),
        _ => origin(document, &path[..cut]),
    }
}

/// Every leaf with its path; tables in lists are entered, plain lists are leaves.
fn flatten(path: &str, value: &Json, leaves: &mut Vec<(String, Json)>) {
    match value {
        Json::Object(fields) if !fields.is_empty() => {
            for (key, value) in fields {
                let dot = if path.is_empty() { "" } else { "." };
                flatten(&format!("{path}{dot}{key}"), value, leaves);
            }
        }
        Json::Array(items) if items.iter().any(Json::is_object) => {
            for (index, item) in items.iter().enumerate() {
                flatten(&format!("{path}[{index}]"), item, leaves);
            }
        }
        leaf => leaves.push((path.to_owned(), leaf.clone())),
    }
}

fn document(plan: &Plan, settings: &[(String, Json)], sources: &Sources, id: &str) -> Json {
    let first = &plan.points[0];
    let written = first.document();
    let settings: Vec<Json> = settings
        .iter()
        .map(|(path, value)| {
            let from = sources.describe(origin(&written, path));
            json!({ "path": path, "value": value, "from": from })
        })
        .collect();
    let axes = plan.scenarios[0].axes.iter().map(|axis| {
        json!({ "path": axis.path, "values": axis.values.iter().map(plain).collect::<Vec<_>>() })
    });
    let contract = first.simulation.contract();
    json!({
        "schema": "synod.explain/1",
        "scenario": plan.scenarios[0].name,
        "from": plan.scenarios[0].shown,
        "id": id,
        "settings": settings,
        "axes": axes.collect::<Vec<_>>(),
        "seeds": plan.seeds.to_string(),
        "runs": plan.runs(),
        "promises": contract.promise.0,
        "safe": safe(first.simulation.as_ref()),
        "live": live(first.simulation.as_ref()),
        "quorums": quorums::document(&quorums::of(first)),
    })
}

/// A scenario of the plan as a file with all defaults written out, which runs as it did.
pub fn resolved(plan: &Plan, index: usize) -> String {
    let points = &plan.points[plan.ranges[index].clone()];
    crate::runs::resolved::file(&plan.scenarios[index], points, &plan.seeds)
}
