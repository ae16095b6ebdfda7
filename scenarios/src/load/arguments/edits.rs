//! Normalised arguments as edits.

use std::ops::Range;

use serde_json::{Value as Json, json};

use super::Inherited;
use crate::base::edit::{Edit, Edits, Origin, Part};
use crate::base::setting_names::LISTS;
use crate::load::grid::TOLERATES;
use crate::load::point::inline;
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

/// Each word comes with its places in the typed line.
pub(super) fn of(words: &[(Word, &[Range<usize>])], inherited: &mut Inherited<'_>) -> Edits {
    let mut edits = Edits::default();

    // Faults come first, because a setting may change a key of one.
    let mut faults = Vec::new();
    for (word, spans) in words {
        if let Word::Fault { keys, varied } = word {
            faults.push((keys, varied, *spans));
        }
    }
    let places = inherited.place(&Vec::from_iter(faults.iter().map(|it| it.0)), &mut edits);
    assert_eq!(places.len(), faults.len(), "each fault gets a place in the schedule");
    for edit in &mut edits.set {
        let (text, mut parts) = (edit.to_string(), Vec::new());
        for (keys, _, spans) in &faults {
            let table = inline(&json!(keys));
            let span = text.find(&table).map(|start| start..start + table.len());
            parts.extend(span.map(|span| Part { span, words: spans.to_vec() }));
        }
        edit.origin = Origin::Words(parts);
    }

    for (word, spans) in words {
        match word {
            Word::Setting { path, value } => {
                let (edit, is_axis) = setting(path, value);
                if is_axis { &mut edits.over } else { &mut edits.set }.push(typed(edit, spans));
            }
            Word::Expectation { name, phrase } => {
                edits
                    .set
                    .push(typed(Edit::new("append.expect", &json!([{ name: phrase }])), spans));
            }
            Word::Key { key, .. } => unreachable!("`{key}` was not normalised"),
            Word::Fault { .. } | Word::Unused => {}
        }
    }

    for (place, (_, axes, spans)) in places.into_iter().zip(faults) {
        for (key, values) in axes {
            edits.over.push(typed(Edit::of_text(&format!("fault[{place}].{key}"), values), spans));
        }
    }
    edits
}

fn typed(mut edit: Edit, words: &[Range<usize>]) -> Edit {
    edit.origin =
        Origin::Words(vec![Part { span: 0..edit.to_string().len(), words: words.to_vec() }]);
    edit
}

/// Also returns whether it is an axis.
fn setting(path: &str, value: &str) -> (Edit, bool) {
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

    (Edit::of_text(path, value), is_axis)
}

fn item(path: &str, text: &str) -> Json {
    match (text.parse::<i64>(), text.parse::<f64>()) {
        _ if NAMES.contains(&path) => json!(text),
        (Ok(whole), _) => json!(whole),
        (_, Ok(number)) if number.is_finite() => json!(number),
        _ => json!(text),
    }
}
