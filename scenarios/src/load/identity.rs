//! The identity of a configuration: its label, or else its preset, or else its protocol.
//!
//! Tables, titles, JUnit, saved files and repeat commands name a configuration by it, and `--only` selects by it. The
//! released column and JSON key `protocol` keep their own values.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::settings::Settings;
use sim_core::simulation::Entry;

use crate::base::diagnostic::Diagnostic;
use crate::base::document::text_of;
use crate::base::key;
use crate::load::point::Point;
use crate::systems::{self, System};

/// The key of `[protocol]` that names the preset in a file with all settings. Unlike `like` it sets nothing, so that a
/// later correction of the preset does not change the runs of the file.
pub(crate) const RESOLVED_FROM: &str = "resolved_from";

/// The path of that key.
pub(crate) const RESOLVED_FROM_PATH: &str = key::RESOLVED_FROM.path;

/// The identity of a point. A planted bug makes another protocol of it.
pub(crate) fn identity(point: &Point) -> String {
    name(point, point.derived.shares_preset)
}

/// Whether a name selects a point. The long form of a preset always does, since it depends on the other points.
pub(crate) fn is_called(point: &Point, wanted: &str) -> bool {
    name(point, false) == wanted || name(point, true) == wanted
}

/// Whether the identity of a point says which preset it has.
pub(crate) const fn names_preset(point: &Point) -> bool {
    point.derived.label.is_none() && point.derived.system.is_some()
}

fn name(point: &Point, with_protocol: bool) -> String {
    if let Some(label) = &point.derived.label {
        return label.clone();
    }
    let name = match point.derived.system {
        Some(system) if with_protocol => format!("{} like={}", point.entry.name, system.name),
        Some(system) => system.name.to_owned(),
        None => point.entry.name.to_owned(),
    };
    match &point.simulation.setup().mutant {
        Some(mutant) => format!("{name}+{mutant}"),
        None => name,
    }
}

/// Gives the long form, such as `raft-kv like=SYSTEM`, to the points whose preset another protocol has too.
pub(crate) fn tell_apart(points: &mut [Point]) {
    let mut protocols: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for point in points.iter().filter(|point| names_preset(point)) {
        if let Some(system) = point.derived.system {
            protocols.entry(system.name).or_default().insert(point.entry.name);
        }
    }
    for point in points {
        let owners = point.derived.system.and_then(|system| protocols.get(system.name));
        point.derived.shares_preset |= owners.is_some_and(|owners| owners.len() > 1);
    }
}

/// The system that a document names under [`RESOLVED_FROM`].
pub(crate) fn resolved_from(
    root: &Settings,
    entry: &Entry,
) -> Result<Option<&'static System>, Diagnostic> {
    let mut names: Vec<&str> = entry.presets.iter().map(|preset| preset.name).collect();
    names.retain(|name| systems::find(name).is_some());
    let Some(written) = root.at(RESOLVED_FROM_PATH).filter(|_| !names.is_empty()) else {
        return Ok(None);
    };

    let name = text_of(written).unwrap_or_default();
    if !names.contains(&name) {
        let title = format!("`{RESOLVED_FROM}` names no preset of {}", entry.name);
        return Err(Diagnostic::unknown("E0110", title, written.origin, name, &names));
    }
    Ok(systems::find(name))
}
