//! Files of recorded answers on a command line: the words that say how to read them, and several as one table.

use std::rc::Rc;

use serde_json::json;

use crate::base::edit::Edit;
use crate::load::arguments::baselines::{Baselines, load};
use crate::load::catalog::is_table;
use crate::load::point::inline;
use crate::load::scenario::Scenario;
use crate::load::word::{ANSWERS, Word};

/// A scenario with only those of the words that say how to read its answers. Its errors are reported when it is run.
pub(super) fn as_read(
    reference: &str,
    words: &[Word],
    baselines: &Baselines,
) -> Option<Rc<Scenario>> {
    let mut set = Vec::new();
    for word in words {
        if let Word::Setting { path, value } = word
            && path.starts_with(ANSWERS)
        {
            set.push(Edit::of_text(path, value));
        }
    }
    if set.is_empty() { baselines.get(reference) } else { load(reference, set).map(Rc::new) }
}

/// The setting that joins these files by question, unless the first has several models and so is a vote of its own.
pub(super) fn joined(names: &[&str], words: &[Word], baselines: &Baselines) -> Option<Word> {
    if names.len() < 2 || !names.iter().all(is_table) {
        return None;
    }
    let first = as_read(names[0], words, baselines);
    if let Some(answers) = first.as_ref().and_then(|it| it.points.first()?.answers.as_ref()) {
        let table = answers.table();
        let models = if table.models.is_empty() { &table.agents } else { &table.models };
        if models.iter().any(|model| *model != models[0]) {
            return None;
        }
    }
    Some(as_answers(names))
}

/// The setting that makes these files the recorded answers.
pub(super) fn as_answers(names: &[&str]) -> Word {
    Word::Setting { path: format!("{ANSWERS}file"), value: inline(&json!(names)) }
}
