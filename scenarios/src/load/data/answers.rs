//! `workload.answers`: recorded answers of agents. Their files are fetched with the scenario that names them, and
//! read last, since the command line may say how.

use protocols::problem::decision::Answers;
use serde_json::json;
use sim_core::settings::{Origin, Settings, Value};

use super::files::{Files, wrong};
use super::settings_at;
use crate::base::diagnostic::{Diagnostic, clean};
use crate::base::document::{at_mut, items, table, take, text_of};
use crate::base::key;
use crate::base::sources::Sources;
use crate::formats::answers::{Options, PLAIN_TABLE};
use crate::formats::input::Input;
use crate::load::catalog::{ANSWERS, DATA, is_table};

/// The key that replaces `file` once it is fetched: the numbers of its texts among the sources.
const FETCHED: &str = "fetched";

const NO_FILE: &str = "the answers must name a file: \"name.csv\", or { file = \"name.csv\" }";

pub(super) fn fetch(root: &mut Settings, files: &mut Files<'_>) -> Result<(), Diagnostic> {
    let Some(setting) = at_mut(root, key::ANSWERS.path) else { return Ok(()) };
    if !matches!(setting.value, Value::Table(_)) {
        *setting = table(setting.origin, [("file", setting.clone())]);
    }
    let Some(mut field) = take(setting, "file") else { return Ok(()) };
    let named = &field.settings;
    let names = if items(named).is_empty() { std::slice::from_ref(named) } else { items(named) };
    let mut fetched = Vec::new();
    for name in names {
        let text = text_of(name).ok_or_else(|| wrong(NO_FILE, name.origin))?;
        let found =
            (files.find)(&format!("{DATA}{ANSWERS}{text}"), files.folder).map_err(|error| {
                wrong(clean(&format!("cannot read the answers: {error}")), name.origin)
            })?;
        files.sources.has_rows_for_one_agent |=
            crate::load::migrate::recipes::has_rows_for_one_agent(&found);
        fetched.push(files.sources.add(found.shown, found.text));
    }
    field.settings = settings_at(&json!(fetched), named.origin);
    if let Value::Table(fields) = &mut setting.value {
        fields.insert(FETCHED.to_owned(), field);
    }
    Ok(())
}

/// Replaces the fetched files and their options by their table.
pub(crate) fn read(root: &mut Settings, sources: &mut Sources) -> Result<(), Diagnostic> {
    let Some(setting) = at_mut(root, key::ANSWERS.path) else { return Ok(()) };
    let Some(fetched) = take(setting, FETCHED).map(|field| field.settings) else {
        return setting.get("table").map(|_| ()).ok_or_else(|| wrong(NO_FILE, setting.origin));
    };
    // A file replaces the table of a scenario that it extends.
    take(setting, "table");
    let options: Options =
        setting.read().map_err(|error| Diagnostic::of_settings(&error, setting))?;
    let mut inputs = Vec::new();
    for number in fetched.read::<Vec<usize>>().unwrap_or_default() {
        let source = sources.get(number).ok_or_else(|| wrong(NO_FILE, fetched.origin))?;
        inputs.push((source.name.as_str(), Input::new(&source.text)));
    }
    if inputs.is_empty() {
        return Err(wrong(NO_FILE, fetched.origin));
    }
    // The reason names its place in the data. A setting is quoted too only if it stands in a scenario.
    let is_written = sources
        .find(fetched.origin)
        .is_some_and(|(source, _)| !is_table(&source.name) && !source.name.starts_with("--"));
    let origin = if is_written { fetched.origin } else { Origin(0) };
    let refuse = |reason: String| wrong(reason, origin);
    let (table, notes) = crate::formats::answers::read(&inputs, &options)
        .map_err(|reason| refuse(reason).help(PLAIN_TABLE))?;
    sources.notes.extend(notes);
    *setting = settings_at(&json!(Answers::try_from(table).map_err(refuse)?), fetched.origin);
    Ok(())
}
