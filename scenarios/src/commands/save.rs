//! `--save FILE`: the scenario that a command line stands for.

use std::path::Path;

use serde_json::{Map, Value as Json, json};
use sim_core::settings::{Origin, Settings};

use crate::base::document::{splice, take};
use crate::base::edit::{Edit, Edits};
use crate::base::error::Error;
use crate::base::key;
use crate::base::overwrite::{self, Output};
use crate::base::seeds::Seeds;
use crate::base::setting_names::{SHORT, first_step, short_setting};
use crate::base::sources::Sources;
use crate::base::terminal::Terminal;
use crate::base::text_file;
use crate::load::catalog::PROTOCOL;
use crate::load::curve;
use crate::load::derived::Assumed;
use crate::load::draft::compared::{COMPARED, LOAD};
use crate::load::draft::file::FORMAT_KEY;
use crate::load::draft::scenario::apply_edit;
use crate::load::grid::{Axis, SIDES, axis};
use crate::load::point::{Point, entry, inline, plain, settings};
use crate::load::program::seen_from;
use crate::load::scenario::{self, Scenario};
use crate::load::variant::{SET, Variant};
use crate::runs::resolved;
use crate::search::shrink::in_toml;
use crate::systems;

/// Writes the file, unless there is one of that name.
pub(super) fn save(
    file: &Path,
    references: &[String],
    laid: &Edits,
    seeds: Option<&Seeds>,
    terminal: &Terminal,
) -> Result<(), Error> {
    write_new(file, &scenario(file, references, laid, seeds)?, terminal)
}

/// The text that the file would have.
pub(super) fn scenario(
    file: &Path,
    references: &[String],
    laid: &Edits,
    seeds: Option<&Seeds>,
) -> Result<String, Error> {
    if laid.profile.is_some() || references.iter().any(|it| it == "-") {
        return Err(Error::usage(
            "--save can write neither a profile nor standard input",
            "the same command without it",
        ));
    }
    let (scenarios, _) = scenario::open(references, laid, Terminal::colours_errors())?;
    let names: Option<Vec<&str>> =
        scenarios.iter().map(|it| it.shown.strip_prefix(PROTOCOL)).collect();
    let mut root = settings(&match (names.as_deref(), &scenarios[..]) {
        (Some([one]), _) => json!({ "protocol": table_of(one) }),
        (Some(names), _) => {
            json!({ "protocol": names.iter().map(|it| table_of(it)).collect::<Json>() })
        }
        (None, [one]) => json!({ "extends": seen_from(file, &one.shown) }),
        _ => {
            return Err(Error::usage(
                "--save writes one scenario, and these are several",
                "synod SCENARIO --save FILE, for each",
            ));
        }
    });
    let (mut sources, mut wrong, mut added) = (Sources::default(), Vec::new(), Settings::empty());
    // A part of an inherited list can only be changed by writing all of it, with its axes.
    let first = &scenarios[0];
    let sets_part = names.is_none() && laid.set.iter().any(|it| it.path().starts_with("fault["));
    let is_kept = |axis: &&Axis| {
        sets_part
            && axis.path.starts_with("fault[")
            && laid.over.iter().all(|it| it.path() != axis.path)
    };
    let kept: Vec<Axis> = first.axes.iter().filter(is_kept).cloned().collect();
    if sets_part && let Some(faults) = first.points[0].document().get(key::FAULT.path) {
        let _ = splice(&mut root, "fault", Origin(0), faults.clone());
    }
    let is_written = |argument: &&Edit| sets_part && argument.path() == "append.fault";
    let mut apply = |to: &mut Settings, edit: &Edit| apply_edit(to, edit, &mut sources, &mut wrong);
    for argument in laid.set.iter().filter(|argument| !is_written(argument)) {
        let is_added = names.is_none() && argument.path().starts_with("append.");
        apply(if is_added { &mut added } else { &mut root }, argument);
    }
    for (place, reference) in references.iter().enumerate() {
        let mut others = Map::new();
        for argument in Variant::of(reference).iter().flat_map(Variant::edits) {
            let (path, value) = (argument.path(), argument.value());
            match path.strip_prefix("protocol.") {
                _ if references.len() == 1 => apply(&mut root, &argument),
                Some(key) => {
                    apply(&mut root, &Edit::of_text(&format!("protocol[{place}].{key}"), value));
                }
                None => {
                    let mut alone = Settings::empty();
                    apply(&mut alone, &Edit::of_text("value", value));
                    others.insert(short_setting(path).to_owned(), plain(&alone)["value"].take());
                }
            }
        }
        if !others.is_empty() {
            let path = format!("protocol[{place}].{SET}");
            let _ = splice(&mut root, &path, Origin(0), settings(&others.into()));
        }
    }
    if !wrong.is_empty() {
        return Err(Error::usage(
            "--save cannot change a part of an inherited list",
            "copy the scenario, and change it there",
        ));
    }
    if root.get(COMPARED).is_some() && !curve::is_asked(&root) {
        write_common_load(&mut root, &scenarios);
    }
    for (name, path) in SHORT.into_iter().filter(|(_, path)| !path.starts_with("protocol.")) {
        let section = path.split_once('.').and_then(|(section, key)| {
            Some((crate::base::document::entry_mut(&mut root, section)?, key))
        });
        if let Some(field) = section.and_then(|(section, key)| take(section, key)) {
            let _ = splice(&mut root, name, Origin(0), field.settings);
        }
    }
    let mut root = plain(&root);
    if let Some(Json::Array(files)) = root.pointer_mut("/workload/answers/file") {
        for name in files {
            *name = json!(seen_from(file, name.as_str().unwrap_or_default()));
        }
    }
    root[key::APPEND.path] = plain(&added);
    // A file does not get the further seeds that a command may get. A review chooses its own.
    let has_derived = names.is_some() && first.points[0].failure_in_review().is_none();
    let derived = Some(&first.seeds).filter(|it| has_derived && **it != scenario::DEFAULT_SEEDS);
    seeds.or(derived).into_iter().for_each(|seeds| root["seeds"] = json!(seeds.to_string()));
    let mut text = text(&root);
    for (place, axis) in
        laid.over.iter().filter_map(|it| axis(it, &mut sources).ok()).chain(kept).enumerate()
    {
        let key = toml_edit::Key::new(short_setting(&axis.path));
        let values = inline(&axis.values.iter().map(plain).collect());
        text += &format!("{}{key} = {values}\n", if place == 0 { "\n[matrix]\n" } else { "" });
    }
    let text = crate::load::rewrite::shortened(&text).unwrap_or(text);
    faithful(text, file, scenarios, laid, seeds).ok_or_else(|| {
        Error::usage(
            "no single file can hold these curves",
            "synod curve SCENARIO --save FILE, for each",
        )
    })
}

/// For a command that saves after its runs, which would be in vain if the name were taken.
pub(super) fn require_free(file: &Path) -> Result<(), Error> {
    overwrite::check(file, Output::Saved)
}

/// Writes a scenario, unless there is a file of that name.
pub(super) fn write_new(file: &Path, text: &str, terminal: &Terminal) -> Result<(), Error> {
    text_file::write(file, Output::Saved, with_format(text))?;
    terminal.note(&format!("saved    {}", super::quoted(&file.to_string_lossy())));
    Ok(())
}

/// A scenario that states its format.
pub(super) fn with_format(text: &str) -> String {
    if text.parse::<toml::Table>().is_ok_and(|root| root.contains_key(FORMAT_KEY)) {
        return text.to_owned();
    }
    let gap = if text.starts_with('[') { "\n" } else { "" };
    format!("{FORMAT_KEY} = {}\n{gap}{text}", text_file::FORMAT)
}

/// The `[protocol]` of the name of a protocol or a system.
fn table_of(name: &str) -> Json {
    match systems::protocol(name).filter(|_| entry(name).is_none()) {
        Some(protocol) => json!({ "kind": protocol.name, "like": name }),
        None => json!({ "kind": name }),
    }
}

/// Writes out the load that the sides were given, so that it can be read and changed.
fn write_common_load(root: &mut Settings, scenarios: &[Scenario]) {
    for point in scenarios.iter().flat_map(|scenario| &scenario.points) {
        for Assumed { path, .. } in &point.derived.assumed {
            let is_of_load = LOAD.contains(&path.as_str()) && first_step(path) == "workload";
            if is_of_load
                && root.at(path).is_none()
                && let Some(value) = &point.at::<serde_json::Value>(path)
            {
                let _ = splice(root, path, Origin(0), settings(value));
            }
        }
    }
}

/// The text, if it gives the points of the scenarios when it is read from this file. Otherwise all their settings
/// are written out: a file cannot say which parts of a list that it replaces are inherited, for example. `None` for
/// a curve, which cannot be written out before its loads are known.
fn faithful(
    text: String,
    file: &Path,
    mut scenarios: Vec<Scenario>,
    edits: &Edits,
    seeds: Option<&Seeds>,
) -> Option<String> {
    let points: Vec<Point> = scenarios.iter_mut().flat_map(|it| it.points.drain(..)).collect();
    let is_same = |read: Scenario| {
        read.points.iter().map(Point::resolved).eq(points.iter().map(Point::resolved))
    };
    if scenario::as_if_in(file, &text).is_some_and(is_same) {
        return Some(text);
    }
    if points.iter().any(|point| point.derived.curve.is_some()) {
        return None;
    }
    let mut whole = resolved::file(&scenarios[0], &points, seeds.unwrap_or(&scenarios[0].seeds));
    if let Some(sides) = edits.set.iter().rfind(|edit| edit.path() == SIDES).map(Edit::value) {
        whole = whole.replacen("\n[sweep]\n", &format!("\n[sweep]\nsides = {sides}\n"), 1);
    }
    Some(crate::load::program::kept_in(file, &whole))
}

/// A document as text: its plain values, then its tables.
fn text(root: &Json) -> String {
    let entries = root.as_object().into_iter().flatten().filter(|(_, it)| **it != json!({}));
    let mut parts: Vec<String> = entries.map(|(key, value)| in_toml(key, value)).collect();
    parts.sort_by_key(|part| {
        (part.starts_with('['), !part.contains("[protocol]"), part.starts_with("[[expect"))
    });
    parts
        .iter()
        .map(|part| if part.starts_with('[') { format!("\n{part}") } else { part.clone() })
        .collect()
}
