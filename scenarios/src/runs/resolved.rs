//! `scenario.resolved.toml`: every setting of every point of a sweep, so that no later default changes its runs.

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::fmt::Write as _;
use std::fs;
use std::path::Path;

use serde_json::{Map, Value as Json, json};

use crate::base::diagnostic::{clean, clipped};
use crate::base::document::items;
use crate::base::key;
use crate::base::seeds::Seeds;
use crate::base::setting_names::short_setting;
use crate::base::values::{at, inline, plain, settings, text};
use crate::load::catalog::{RESOLVED, ScenarioFile};
use crate::load::curve::{CURVE, RATE};
use crate::load::derived::Derived;
use crate::load::identity::RESOLVED_FROM_PATH;
use crate::load::point::{self, Edit, Point};
use crate::load::scenario::listed::{KIND, LIST};
use crate::load::scenario::{self, Overrides, Recorded, Scenario, alone, written};
use crate::runs::plan::Plan;

/// The points of a scenario as one file: the first in full, and then each by what it changes.
pub(crate) fn file(scenario: &Scenario, points: &[Point], seeds: &Seeds) -> String {
    let first = &points[0];
    let mut root = alone(scenario, first, &seeds.to_string());
    let document = first.document();
    if first.derived.curve.is_some() && first.param(RATE).is_some() {
        root[CURVE] = json!(true);
    }
    if let Some(known) = &scenario.known {
        root[key::KNOWN.path] = json!(known);
    }
    if let Some(required) = document.at(key::REQUIRES.path) {
        root[crate::load::mechanism::KEY] = json!({ "requires": plain(required) });
    }
    if let Some(expects_failure) = document.get(key::EXPECT_FAILURE.path) {
        root[key::EXPECT_FAILURE.path] = plain(expects_failure);
    }
    if let Some(expectations) = document.get(key::EXPECT.path) {
        // A condition that no point meets would be an error in this file.
        let conditions = || scenario.expectations.iter().map(|it| it.condition.iter().cloned());
        let applies = |written: &Json| match &written["where"] {
            Json::Object(own) => conditions().any(|known| Map::from_iter(known) == *own),
            _ => true,
        };
        root[key::EXPECT.path] = items(expectations).iter().map(plain).filter(applies).collect();
    }
    let mut file = written(&root);
    if points.len() > 1 || !first.params.is_empty() {
        write_axes(&mut file, scenario, points);
        write_points(&mut file, points);
    }
    file
}

/// The axes, with the values that points have. One whose setting is also drawn is no axis of these points.
fn write_axes(file: &mut String, scenario: &Scenario, points: &[Point]) {
    *file += "\n[sweep.over]\n";
    for axis in &scenario.axes {
        let params = points.iter().flat_map(|point| &point.params);
        let own = params.filter(|(path, _)| *path == axis.path);
        let mut left: BTreeSet<String> = own.map(|(_, value)| plain(value).to_string()).collect();
        let mut values: Vec<Json> = axis.values.iter().map(plain).collect();
        values.retain(|value| left.remove(&value.to_string()));
        if left.is_empty() && !values.is_empty() {
            let _ = writeln!(file, "{}", pair(&axis.path, &values.into()));
        }
    }
}

fn write_points(file: &mut String, points: &[Point]) {
    let first = points[0].resolved();
    let has_protocols = points.iter().any(|point| point.entry.name != points[0].entry.name);
    let entry = |index: usize| {
        let point = &points[index];
        let mut params = Vec::new();
        if has_protocols && point.params.iter().all(|(path, _)| path != KIND) {
            params.push(pair(KIND, &json!(point.entry.name)));
        }
        params.extend(point.params.iter().map(|(path, value)| pair(path, &plain(value))));
        let (mut set, mut unset) = (Vec::new(), Vec::new());
        for (path, value) in changes(&first, &point.resolved()) {
            match value {
                Some(value) => set.push(pair(&path, &value)),
                None => unset.push(path),
            }
        }
        let mut entry = format!("\n[[{LIST}]]\n");
        for (key, pairs) in [("where", params), ("set", set)] {
            if !pairs.is_empty() {
                let _ = writeln!(entry, "{key} = {{ {} }}", pairs.join(", "));
            }
        }
        if !unset.is_empty() {
            let _ = writeln!(entry, "{}", pair("unset", &json!(unset)));
        }
        entry
    };
    let Ok(()) = crate::base::pool::in_order(points.len(), entry, |entry| {
        *file += &entry;
        Ok::<(), Infallible>(())
    });
}

fn pair(key: &str, value: &Json) -> String {
    format!("{} = {}", toml_edit::Key::new(key), inline(value))
}

/// The settings in which `new` differs from `old`, by path, and `None` for those that it lacks. Paths go no deeper
/// than a key of a section or a fault, since deeper keys may be names with dots.
fn changes(old: &Json, new: &Json) -> Vec<(String, Option<Json>)> {
    fn keys<'a>(old: &'a Json, new: &'a Json) -> BTreeSet<&'a String> {
        [old, new].into_iter().filter_map(Json::as_object).flat_map(Map::keys).collect()
    }
    let mut paths = Vec::new();
    for section in keys(old, new) {
        match (&old[section], &new[section]) {
            (one @ Json::Object(_), other @ Json::Object(_)) => {
                paths.extend(keys(one, other).iter().map(|key| format!("{section}.{key}")));
            }
            (Json::Array(one), Json::Array(other))
                if section == "fault" && one.len() == other.len() =>
            {
                paths.extend((0..one.len()).map(|place| format!("{section}[{place}]")));
            }
            _ => paths.push(section.clone()),
        }
    }
    let mut changes = Vec::new();
    for path in paths {
        let value = at(new, &path);
        if value != at(old, &path) {
            changes.push((path, value.cloned()));
        }
    }
    changes
}

/// Gives the points of a plan the settings that were stored in a folder, under the names `stems`. A scenario keeps
/// today's settings if its file is missing, cannot be read, or lacks what was derived.
pub(crate) fn restore(plan: &mut Plan, dir: &Path, stems: &[String]) {
    for (index, stem) in stems.iter().enumerate() {
        let points = &mut plan.points[plan.ranges[index].clone()];
        let stored = stored_scenario(dir, stem, plan.scenarios[index].recorded());
        // Up to 0.1.5, a sweep with axes and derived settings stored only what the user had written.
        let Some(stored) = stored.map(|it| it.points).filter(|it| it[0].derived.is_stored) else {
            continue;
        };
        // The recipe may give other points today, such as other panels of recorded answers.
        if stored.len() != points.len() {
            continue;
        }
        let differences = |today: &Point, stored: &Point| {
            let mut all = changes(&today.resolved(), &stored.resolved());
            // Files up to 0.1.6 do not name their preset.
            all.retain(|(path, _)| path != RESOLVED_FROM_PATH);
            all
        };
        if stored[0].is_listed() {
            let is_drawn = points[0].has(key::DRAW);
            for (point, stored) in points.iter_mut().zip(&stored) {
                adopt(point, &differences(point, stored));
                // Today's draws are other ones.
                if is_drawn {
                    point.params.clone_from(&stored.params);
                    point.understood.clone_from(&stored.understood);
                }
            }
            continue;
        }
        // Without the list only the first point is exact. It speaks for the others in what all have in common.
        let (first, mut shared) = (points[0].resolved(), differences(&points[0], &stored[0]));
        for point in &points[1..] {
            let own = point.resolved();
            shared.retain(|(path, _)| at(&own, path) == at(&first, path));
        }
        points.iter_mut().for_each(|point| adopt(point, &shared));
    }
}

/// The `--set` of the recorded answers that are stored in a folder under the name `stem`.
pub(crate) fn answers(dir: &Path, stem: &str) -> Option<String> {
    const PATH: &str = key::ANSWERS.path;
    let text = fs::read_to_string(dir.join(format!("{stem}{RESOLVED}"))).ok()?;
    let root: Json = toml::from_str(&text).ok()?;
    Some(format!("{PATH}={}", inline(at(&root, PATH)?)))
}

/// The scenarios of a folder as their resolved files give them.
pub(crate) fn scenarios(
    dir: &Path,
    stems: &[String],
    recorded: &[Recorded],
) -> Option<Vec<Scenario>> {
    stems.iter().zip(recorded).map(|(stem, it)| stored_scenario(dir, stem, it.clone())).collect()
}

fn stored_scenario(dir: &Path, stem: &str, recorded: Recorded) -> Option<Scenario> {
    let path = dir.join(format!("{stem}{RESOLVED}"));
    let text = crate::load::moved::opened_from(&path, &fs::read_to_string(&path).ok()?);
    let (shown, text) =
        (path.display().to_string(), crate::load::migrate::rules::stored_text(&text));
    let found = ScenarioFile { shown, stem: recorded.name.clone(), text, folder: None };

    let recorded = Recorded { files: vec![found], ..recorded };
    let scenario = scenario::restore(&[recorded], &Overrides::default(), false).ok()?.pop()?;
    Some(scenario).filter(|it| !it.points.is_empty())
}

/// Changes the settings of a point to the stored ones. Its labels, sentences and expectations stay.
fn adopt(point: &mut Point, changes: &[(String, Option<Json>)]) {
    if changes.is_empty() {
        return;
    }
    let today = point.resolved();
    let mut document = settings(&today);
    let mut edits: Vec<Edit> =
        changes.iter().map(|(path, value)| (path.clone(), value.as_ref().map(settings))).collect();
    edits.extend(OF_CHECKS.map(|key| (key.to_owned(), point.document().get(key).cloned())));
    let built = point::apply(&edits, &mut document)
        .map(|()| point::build(&point.scenario, document, Vec::new()));
    // Then the runs are reported as changed.
    let Ok(Ok(stored)) = built else { return };
    let old = std::mem::replace(point, stored);
    let mut assumed = old.derived.assumed;
    assumed.retain(|it| changes.iter().all(|(path, _)| !it.path.starts_with(path)));
    let mut earlier = Vec::new();
    for (path, value) in changes {
        let values = [value.as_ref(), at(&today, path)];
        // Tables and lists are too long to be named.
        if values.iter().flatten().all(|it| !it.is_object() && !it.is_array()) {
            let [was, now] = values.map(|it| it.map_or("none".to_owned(), text));
            earlier.push([short_setting(path), &was, &now].map(|it| clipped(&clean(it), 32)));
        }
    }
    point.derived = Derived { assumed, earlier, ..old.derived };
    (point.params, point.understood, point.sentences) = (old.params, old.understood, old.sentences);
}

/// The keys of a document that say how its runs are checked, and so are not among its resolved settings.
const OF_CHECKS: [&str; 2] = ["expect", "expect_failure"];
