//! Reads a scenario from a text that is in no file.

use sim_core::settings::{Origin, Settings, Value};

use super::{Files, Profiles, Scenario, read, selection, written};
use crate::base::diagnostic::Diagnostic;
use crate::base::document::text_of;
use crate::base::edit::Edits;
use crate::base::error::Error;
use crate::base::sources::Sources;
use crate::load::catalog::{self, ScenarioFile};
use crate::load::layers::LayerError;
use crate::load::point::plain;

/// Reads a scenario that is all in this text; `shown` says where the text stands.
///
/// # Errors
/// With everything that is wrong with it; that it extends anything but a built-in mechanism is wrong, too.
pub fn of_text(shown: &str, text: &str) -> Result<Scenario, Error> {
    let mut sources = Sources::default();
    let scenario =
        of_source(shown, text, &mut sources).map_err(|error| error.drawn(&sources, false))?;
    selected(scenario)
}

/// The scenario with the configurations that it selects.
fn selected(scenario: Scenario) -> Result<Scenario, Error> {
    let mut scenarios = vec![scenario];
    selection::keep_wanted(&mut scenarios)?;
    Ok(scenarios.remove(0))
}

/// The scenario that a file would be if it had this text; `None` if it would be invalid.
#[cfg(feature = "command-line")]
pub(crate) fn as_if_in(file: &std::path::Path, text: &str) -> Option<Scenario> {
    let (shown, stem) = (file.display().to_string(), "scenario".to_owned());
    let folder = Some(file.parent().unwrap_or("".as_ref()).to_owned());
    let found = ScenarioFile { shown, stem, text: text.to_owned(), folder };
    let (mut sources, mut edits) = (Sources::default(), Edits::default());
    let files = Files::Unwritten(&found);
    let mut scenario = read("", files, &edits, Profiles::Everywhere, &mut sources).ok()?;
    let again = |timing| {
        edits.set = vec![timing];
        read("", files, &edits, Profiles::Everywhere, &mut sources)
    };
    super::share_timing(&mut scenario, again).ok()?;
    selected(scenario).ok()
}

/// The same with what is wrong with it, for a text that is checked before it is written.
#[cfg(feature = "command-line")]
pub(crate) fn unwritten(file: &std::path::Path, text: &str) -> Result<Scenario, Error> {
    let shown = file.display().to_string();
    let stem = file.file_stem().unwrap_or_default().to_string_lossy().into_owned();
    let folder = Some(file.parent().unwrap_or("".as_ref()).to_owned());
    let (found, mut sources) =
        (ScenarioFile { shown, stem, text: text.to_owned(), folder }, Sources::default());
    read("", Files::Unwritten(&found), &Edits::default(), Profiles::Everywhere, &mut sources)
        .map_err(|error| error.drawn(&sources, false))
}

fn of_source(shown: &str, text: &str, sources: &mut Sources) -> Result<Scenario, LayerError> {
    let source = sources.add(shown, text);
    let (shown, stem) = (shown.to_owned(), "scenario".to_owned());
    let mut files = vec![ScenarioFile { shown, stem, text: text.to_owned(), folder: None }];
    if let Some(field) = sources.parse(source)?.field("extends") {
        let Some(mechanism) = text_of(&field.settings).and_then(catalog::by_mechanism) else {
            let title = "`extends` is not allowed in a self-contained scenario";
            let error = Diagnostic::new("E0103", title, field.key);
            return Err(vec![error.label("no other file is read here")].into());
        };
        files.push(mechanism);
    }
    let kept = Files::Kept(&files);
    read("-", kept, &Edits::default(), Profiles::Everywhere, sources)
}

/// The text of a scenario without the keys that are not known here, and these keys. A text with all
/// defaults that a newer build wrote has such keys, and runs without them as it did before they were.
pub(crate) fn known(text: &str) -> (String, Vec<String>) {
    let (mut text, mut unknown) = (text.to_owned(), Vec::new());
    loop {
        let mut sources = Sources::default();
        let Err(LayerError::Wrong(errors)) = of_source("", &text, &mut sources) else { break };
        let start = |origin| sources.find(origin).map(|(_, span)| span.start);
        let starts: Vec<_> = errors.iter().filter_map(Diagnostic::unknown_key).map(start).collect();
        let mut sources = Sources::default();
        let source = sources.add("", &*text);
        let Ok(mut root) = sources.parse(source) else { break };
        let before = unknown.len();
        let is_unknown = |key| {
            let start = sources.find(key).map(|(_, span)| span.start);
            start.is_some() && starts.contains(&start)
        };
        remove(&mut root, "", &is_unknown, &mut unknown);
        if unknown.len() == before {
            break;
        }
        text = written(&plain(&root));
    }
    (text, unknown)
}

/// Takes the entries with these keys out of all tables, and notes their paths.
fn remove(
    settings: &mut Settings,
    path: &str,
    is_unwanted: &dyn Fn(Origin) -> bool,
    removed: &mut Vec<String>,
) {
    match &mut settings.value {
        Value::List(items) => {
            for (index, item) in items.iter_mut().enumerate() {
                remove(item, &format!("{path}[{index}]"), is_unwanted, removed);
            }
        }
        Value::Table(fields) => fields.retain(|key, field| {
            let dot = if path.is_empty() { "" } else { "." };
            let path = format!("{path}{dot}{key}");
            if is_unwanted(field.key) {
                removed.push(path);
                return false;
            }
            remove(&mut field.settings, &path, is_unwanted, removed);
            true
        }),
        _ => {}
    }
}
