//! Scenarios whose nodes are programs: where the command runs, and what its files were.

use std::fs;
use std::path::Path;

use serde_json::{Value as Json, json};
use sim_core::settings::{Origin, Settings, Value};
use sim_core::simulation::Entry;

use super::machines::{self, MACHINES};
use crate::base::diagnostic::Diagnostic;
use crate::base::document::text_of;
use crate::base::error::Error;
use crate::base::registry;

/// The `kind` of a protocol that is a program.
pub(crate) const PROGRAM: &str = "program";

/// Whether a protocol of this kind executes commands, and so has the keys `folder` and `files`.
pub(crate) fn has_folder(kind: Option<&str>) -> bool {
    matches!(kind, Some(PROGRAM | MACHINES))
}

/// The entry of a program with these settings; `None` if this build starts no programs.
pub(crate) fn entry(_protocol: &Settings) -> Option<&'static Entry> {
    #[cfg(all(unix, feature = "programs"))]
    return Some(maelstrom::entry(_protocol));
    #[cfg(not(all(unix, feature = "programs")))]
    None
}

/// What each node wrote to standard error in a run that has just failed, if the nodes are programs.
#[cfg(feature = "command-line")]
pub(crate) fn logs(
    _simulation: &dyn sim_core::simulation::Simulation,
    _seed: u64,
) -> Vec<(sim_core::id::NodeId, String)> {
    #[cfg(all(unix, feature = "programs"))]
    return maelstrom::logs(_simulation, _seed);
    #[cfg(not(all(unix, feature = "programs")))]
    Vec::new()
}

/// What the reference to the place of a program begins with. A sweep stores the answer like a data file, so that
/// it finds the program again from anywhere.
pub(crate) const PLACE: &str = "program:";

/// The reference to the place of a program, if this protocol is one.
pub(crate) fn reference(protocol: &Settings) -> Option<String> {
    protocol.get("kind").filter(|kind| has_folder(text_of(kind)))?;
    let none = Settings { value: Value::Text(".".to_owned()), origin: Origin(0) };
    let folder: String = protocol.get("folder").unwrap_or(&none).read().ok()?;
    let command = protocol.get("command").and_then(|it| it.read::<Vec<String>>().ok());
    let command = command.unwrap_or_else(|| machines::words_of(protocol));
    // A stored run has its whole path already.
    Path::new(&folder).is_relative().then(|| format!("{PLACE}{}", json!([folder, command])))
}

/// The keys `folder` and `files` for a reference, as TOML.
pub(crate) fn place(reference: &str, beside: Option<&Path>) -> Result<String, Error> {
    let (folder, _command): (String, Vec<String>) =
        serde_json::from_str(reference).unwrap_or_default();
    let folder = beside.unwrap_or(Path::new("")).join(folder);
    let folder = fs::canonicalize(&folder).map_err(Error::io("find", &folder))?;
    #[cfg(all(unix, feature = "programs"))]
    let files = json!(maelstrom::digests(&folder, &_command));
    #[cfg(not(all(unix, feature = "programs")))]
    let files = json!({});
    for name in files.as_object().into_iter().flat_map(serde_json::Map::keys) {
        crate::base::overwrite::note_input(&folder.join(name));
    }
    let keys: Json = json!({ "folder": folder.to_string_lossy(), "files": files });
    toml::to_string(&keys).map_err(|error| Error::Internal(error.to_string()))
}

/// How a file names a path, so that both can move together.
pub(crate) fn seen_from(file: &Path, path: &str) -> String {
    if let Some(parts) = super::system_file::parts(path, None) {
        return Vec::from_iter(parts.iter().map(|it| seen_from(file, &it.to_string_lossy())))
            .join(super::system_file::AND);
    }
    let folder = Path::new(".").join(file.parent().unwrap_or(Path::new("")));
    let (Ok(folder), Ok(target)) = (fs::canonicalize(folder), fs::canonicalize(path)) else {
        return path.to_owned();
    };
    let common = folder
        .ancestors()
        .enumerate()
        .find_map(|(up, it)| Some((up, target.strip_prefix(it).ok()?)));
    common.map_or_else(
        || target.display().to_string(),
        |(up, rest)| format!("{}{}", "../".repeat(up), rest.display()),
    )
}

/// A scenario as it is kept in this file: with its program relative to it.
pub(crate) fn kept_in(file: &Path, text: &str) -> String {
    let moved = || {
        let mut root: toml_edit::DocumentMut = text.parse().ok()?;
        let protocol = root.get_mut("protocol")?.as_table_mut()?;
        protocol.get("kind").filter(|kind| has_folder(kind.as_str()))?;
        let folder = seen_from(file, protocol.remove("folder")?.as_str()?);
        protocol.extend((!folder.is_empty()).then(|| ("folder", toml_edit::value(folder))));
        Some(root.to_string())
    };
    moved().unwrap_or_else(|| text.to_owned())
}

/// The protocol of a document, or what is wrong with its `kind`.
///
/// # Errors
/// That there is no `[protocol]`, no `kind`, or no such kind.
pub(crate) fn protocol_of(root: &Settings) -> Result<&'static Entry, Diagnostic> {
    let names: Vec<&str> = registry::entries().iter().map(|entry| entry.name).collect();
    let table = root.get("protocol").ok_or_else(|| {
        Diagnostic::new("E0109", "the key `protocol` is missing", root.origin)
            .label("write protocol = \"raft\"")
            .help("synod list protocols")
    })?;
    if !matches!(table.value, Value::Table(_)) {
        let error = Diagnostic::new("E0110", "`protocol` must be a table", table.origin);
        let label = "write protocol.kind=raft, or [protocol] with `kind` and `nodes`";
        return Err(error.label(label).help("synod list protocols"));
    }
    let kind = table.get("kind").ok_or_else(|| {
        Diagnostic::new("E0109", "the key `kind` is missing in [protocol]", table.origin)
            .label(format!("one of: {}", names.join(", ")))
    })?;
    let Value::Text(word) = &kind.value else {
        return Err(Diagnostic::new("E0110", "wrong value for `protocol.kind`", kind.origin)
            .label("the name of a protocol, in quotes"));
    };
    if word == MACHINES && !names.contains(&MACHINES) {
        let error = || Diagnostic::new("E0108", "this program cannot run machines", kind.origin);
        return machines::entry().ok_or_else(|| error().label("they need the feature `machines`"));
    }
    let program = || if word == PROGRAM { entry(table) } else { None };
    registry::entries().iter().find(|entry| entry.name == word).or_else(program).ok_or_else(|| {
        let title = format!("unknown protocol `{}`", crate::base::diagnostic::clean(word));
        Diagnostic::unknown("E0108", title, kind.origin, word, &names).help("synod list protocols")
    })
}
