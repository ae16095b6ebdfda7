//! Reads the keys of a scenario that hold for all its points.

use std::collections::BTreeMap;

use sim_core::fault::FaultKind;
use sim_core::settings::{Settings, Value};

use super::DEFAULT_SEEDS;
use crate::base::diagnostic::{Diagnostic, clean, clipped, nearest};
use crate::base::document::{items, text_of};
use crate::base::seeds::Seeds;
use crate::base::setting_names::{SHORT, SHORT_IN_FILES, first_step};
use crate::load::draw::MOST_DRAWS;
use crate::load::exclude::{self, Exclusion};
use crate::load::grid::{self, Axis};
use crate::load::machines;
use crate::load::point::{self, Point};
use crate::load::vocabulary::Vocabulary;
use crate::systems::{is_scenario_key, scenario_keys};

/// How often each kind of fault happens in a year. Each is to be alone at some point, where its cost can be seen.
pub(super) fn per_year(
    root: &Settings,
    points: &[Point],
    errors: &mut Vec<Diagnostic>,
) -> Vec<(FaultKind, f64)> {
    let Some(written) = root.get("per_year") else { return Vec::new() };
    let found = point::read::<BTreeMap<FaultKind, f64>>(written, "per_year", root, errors);
    let found: Vec<(FaultKind, f64)> = found.into_iter().flatten().collect();
    for (kind, times) in &found {
        let origin = written.get(kind.name()).map_or(written.origin, |it| it.origin);
        if !(times.is_finite() && *times >= 0.0) {
            let title = format!("`per_year.{}` is no number of faults", kind.name());
            errors.push(
                Diagnostic::new("E0302", title, origin).label("0 or more, such as 12 or 0.5"),
            );
        }
        let is_alone = points.is_empty() || points.iter().any(|it| it.only_fault() == Some(*kind));
        if !is_alone {
            let title = format!("no point has only faults of the kind `{}`", kind.name());
            let label = "vary the fault, so that what it costs can be told from the others";
            let help = "over.fault = [[{ … kind = \"crash\" }], [{ … kind = \"partition\" }]] under [sweep]";
            errors.push(Diagnostic::new("E0302", title, origin).label(label).help(help));
        }
    }
    found
}

pub(super) fn unknown_keys(root: &Settings) -> Vec<Diagnostic> {
    let Value::Table(fields) = &root.value else { return Vec::new() };
    let short = SHORT.into_iter().chain(SHORT_IN_FILES).map(|(name, _)| name);
    let of_machines = machines::KEYS.into_iter().filter(|_| machines::is_listed_in(root));
    let names: Vec<&str> = scenario_keys().chain(short).chain(of_machines).collect();
    let first = root.get("protocol").map(|it| items(it).first().unwrap_or(it));
    let entry = first.and_then(|it| text_of(it.get("kind")?)).and_then(point::entry);
    let labels = super::listed::labels(root);
    let strange =
        fields.iter().filter(|(key, _)| !is_scenario_key(key) && !labels.contains(key.as_str()));
    strange
        .map(|(key, field)| {
            let title = format!("unknown key `{}` at the top", clean(key));
            let error = Diagnostic::unknown("E0107", title, field.key, key, &names);
            // On the command line it would be a plain word.
            if let Some(section) = entry.and_then(|entry| Vocabulary::of(entry).section(key)) {
                return Diagnostic::new(
                    "E0107",
                    format!("unknown key `{key}` at the top"),
                    field.key,
                )
                .label(format!("in a file, it belongs in [{section}]"));
            }
            match nearest(key, &names) {
                Some(_) => error,
                None => error.help(format!(
                    "synod schema lists the keys of version {}; other versions may have other keys",
                    env!("CARGO_PKG_VERSION")
                )),
            }
        })
        .collect()
}

/// An error for each axis that sets nothing, since all of its points would be the same.
pub(super) fn unknown_axes(root: &Settings, axes: &[Axis]) -> Vec<Diagnostic> {
    let of_machines = machines::KEYS.into_iter().filter(|_| machines::is_listed_in(root));
    let mut names = Vec::from_iter(scenario_keys().chain(of_machines).chain([grid::TOLERATES]));
    names.extend(super::listed::labels(root));

    let mut errors = Vec::new();
    for axis in axes {
        let key = first_step(&axis.path);
        if !names.contains(&key) && !names.contains(&axis.path.as_str()) {
            let title = format!("the axis `{}` names no setting", clipped(&clean(&axis.path), 80));
            errors.push(Diagnostic::unknown("E0107", title, axis.origin, key, &names));
        }
    }
    errors
}

/// The keys of `[sweep]`.
pub(super) fn sweep(
    root: &Settings,
    errors: &mut Vec<Diagnostic>,
) -> (Vec<Axis>, Vec<Exclusion>, Seeds) {
    const SWEEP_KEYS: [&str; 7] = ["draw", "exclude", "only", "over", "point", "seeds", "sides"];
    let Some(sweep) = root.get("sweep") else {
        return (Vec::new(), Vec::new(), DEFAULT_SEEDS);
    };
    if let Value::Table(fields) = &sweep.value {
        for (key, field) in fields.iter().filter(|(key, _)| !SWEEP_KEYS.contains(&key.as_str())) {
            let title = format!("unknown key `{}` in [sweep]", clean(key));
            errors.push(Diagnostic::unknown("E0107", title, field.key, key, &SWEEP_KEYS));
        }
    }
    let excluded = sweep.get("exclude");
    let exclusions = excluded.map_or_else(Vec::new, |excluded| exclude::read(excluded, errors));
    let axes = sweep.get("over").map_or_else(Vec::new, |over| grid::axes(over, errors));
    let seeds = sweep.get("seeds").map_or(DEFAULT_SEEDS, |written| read_seeds(written, errors));
    (axes, exclusions, seeds)
}

/// The seeds of `sweep.seeds`; the default ones if they are wrong.
fn read_seeds(written: &Settings, errors: &mut Vec<Diagnostic>) -> Seeds {
    let seeds = match text_of(written) {
        None => Err("expected a range of seeds in quotes, e.g. \"0..1000\"".to_owned()),
        Some(text) if text.trim_start().starts_with('@') => {
            Err("a scenario cannot read seeds from a file; use --seeds @file".to_owned())
        }
        Some(text) => text.parse(),
    };
    seeds.unwrap_or_else(|reason| {
        let error = Diagnostic::new("E0302", "invalid value for `sweep.seeds`", written.origin);
        errors.push(error.label(reason));
        DEFAULT_SEEDS
    })
}

/// How many points are drawn for each combination of the axes.
pub(super) fn draws(root: &Settings, errors: &mut Vec<Diagnostic>) -> usize {
    let Some(settings) = root.at("sweep.draw") else { return 0 };
    match settings.value {
        Value::Integer(count) if (0..=MOST_DRAWS as i64).contains(&count) => count as usize,
        _ => {
            let error = Diagnostic::new("E0302", "invalid value for `sweep.draw`", settings.origin);
            errors.push(error.label(format!("a number of points, from 0 to {MOST_DRAWS}")));
            0
        }
    }
}

/// Several `[[protocol]]` tables are an axis; it turns slowest.
pub(super) fn protocol_axis(root: &Settings, errors: &mut Vec<Diagnostic>) -> Option<Axis> {
    let field = root.field("protocol")?;
    let Value::List(tables) = &field.settings.value else { return None };
    let mut names = Vec::new();
    for table in tables {
        let keys: &[&str] =
            if table.get("label").is_some() { &["label"] } else { &["kind", "like"] };
        let name = Vec::from_iter(keys.iter().map(|key| table.get(key).map(|it| &it.value)));
        if names.contains(&name) {
            let title = "two [[protocol]] tables have the same name";
            let error = Diagnostic::new("E0303", title, table.origin);
            errors.push(error.label("give each its own, such as label = \"unbatched\""));
        }
        names.push(name);
    }
    Some(Axis { path: "protocol".into(), origin: field.key, values: tables.clone() })
}
