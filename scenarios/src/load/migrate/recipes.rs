//! The recipes of stored sweeps up to 0.1.9. What their manifests and the form of their files implied becomes edits.

use serde_json::Value as Json;

use super::{CORRECTIONS, DEFAULTS, FIXED};
use crate::base::values::inline;
use crate::load::catalog::{ANSWERS, ScenarioFile};
use crate::load::scenario::{Overrides, Recorded};

/// Names the defaults that the files of a stored sweep had, unless they do so themselves.
pub(crate) fn name_defaults(manifest: &Json, scenarios: &[Recorded], overrides: &mut Overrides) {
    let version = match manifest["recipe"][DEFAULTS].as_u64() {
        Some(version) => version,
        None if manifest["format"].is_null() => 1,
        None => return,
    };
    if version < FIXED.into() || scenarios.iter().all(|it| is_in_long_form(it, overrides)) {
        overrides.set.insert(0, format!("{DEFAULTS}={version}"));
    }
}

/// Names the corrections that the stored runs of the first three releases had.
pub(crate) fn name_corrections(manifest: &Json, overrides: &mut Overrides) {
    let recipe = &manifest["recipe"];
    let is_named = overrides.set.iter().any(|edit| edit.starts_with(CORRECTIONS));
    if manifest["format"].is_null() && recipe["edition"].is_null() && !is_named {
        let corrections = recipe[CORRECTIONS].as_array().cloned().unwrap_or_default();
        overrides.set.insert(0, format!("{CORRECTIONS}={}", inline(&corrections.into())));
    }
}

/// The edits of a recipe without those that were added here.
pub(crate) fn own_edits(set: &[String]) -> Vec<String> {
    let is_added = |edit: &&String| edit.starts_with(DEFAULTS) || edit.starts_with(CORRECTIONS);
    set.iter().skip_while(is_added).cloned().collect()
}

/// Whether the form of a scenario chose `defaults = 7`: it has a duration, and `nodes` only under `[protocol]`.
fn is_in_long_form(scenario: &Recorded, overrides: &Overrides) -> bool {
    let texts = scenario.files.iter().map(|file| &file.text);
    let roots = Vec::from_iter(texts.filter_map(|text| toml::from_str::<Json>(text).ok()));
    let edits = || overrides.set.iter().chain(&overrides.over);
    let has = |key: &str| {
        roots.iter().any(|root| root.get(key).is_some()) || edits().any(|it| it.starts_with(key))
    };
    let names_protocol =
        |root: &Json| root["protocol"].is_string() || root["protocol"][0].is_string();

    let is_short = roots.iter().any(names_protocol)
        || [DEFAULTS, "nodes", "mechanism", "machine", "job"].into_iter().any(has);
    let has_size =
        scenario.files.iter().any(|it| it.text.contains("nodes") || it.text.contains("tolerates"))
            || has("protocol.nodes");
    !is_short && has_size && (has("horizon") || has("duration"))
}

/// Whether this is a copy of recorded answers from up to the fourth release, which had a row for each rule even where
/// there was one agent.
pub(crate) fn has_rows_for_one_agent(answers: &ScenarioFile) -> bool {
    !answers.stem.starts_with(ANSWERS)
}
