//! Normalised arguments as those of `--set` and `--over`.

use serde_json::{Value as Json, json};

use super::Inherited;
use crate::base::setting_names::LISTS;
use crate::load::grid::TOLERATES;
use crate::load::point::inline;
use crate::load::scenario::Overrides;
use crate::load::word::{Word, is_varied};

/// Lists of names, which stay text even where they look like numbers.
const NAMES: [&str; 6] = [
    "team",
    "workload.provider",
    "workload.panel",
    "workload.cascade",
    "workload.options",
    "workload.opinions",
];

pub(super) fn of(words: &[Word], inherited: &mut Inherited<'_>) -> Overrides {
    let mut overrides = Overrides::default();

    // Faults come first, because a setting may change a key of one.
    let mut faults = Vec::new();
    let mut axes_of_faults = Vec::new();
    for word in words {
        if let Word::Fault { keys, varied } = word {
            faults.push(keys);
            axes_of_faults.push(varied);
        }
    }
    let places = inherited.place(&faults, &mut overrides);
    assert_eq!(places.len(), faults.len(), "each fault gets a place in the schedule");

    for word in words {
        match word {
            Word::Setting { path, value } => add_setting(path, value, &mut overrides),
            Word::Expectation { name, phrase } => {
                overrides.set.push(format!("append.expect={}", inline(&json!([{ name: phrase }]))));
            }
            Word::Key { key, .. } => unreachable!("`{key}` was not normalised"),
            Word::Fault { .. } | Word::Unused => {}
        }
    }

    for (place, axes) in places.into_iter().zip(axes_of_faults) {
        for (key, values) in axes {
            overrides.over.push(format!("fault[{place}].{key}={values}"));
        }
    }
    overrides
}

fn add_setting(path: &str, value: &str, overrides: &mut Overrides) {
    let mut value = value.to_owned();
    let mut is_axis = is_varied(&value) && path != "sweep.seeds" || path == TOLERATES;

    // Commas separate the items of a list, so an axis of lists needs semicolons.
    if (LISTS.contains(&path) || value.contains(';')) && !value.starts_with(['[', '{', '"']) {
        let mut lists = Vec::new();
        for list in value.split_terminator(';') {
            lists.push(inline(&list.split(',').map(|text| item(path, text.trim())).collect()));
        }
        is_axis = lists.len() > 1;
        value = lists.join(",");
    }

    let arguments = if is_axis { &mut overrides.over } else { &mut overrides.set };
    arguments.push(format!("{path}={value}"));
}

fn item(path: &str, text: &str) -> Json {
    match (text.parse::<i64>(), text.parse::<f64>()) {
        _ if NAMES.contains(&path) => json!(text),
        (Ok(whole), _) => json!(whole),
        (_, Ok(number)) if number.is_finite() => json!(number),
        _ => json!(text),
    }
}
