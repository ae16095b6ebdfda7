//! The folder of a program in stored results: written relative to them, and found again where they are opened.

use std::fs;
use std::path::{Component, Path, PathBuf};
use std::sync::OnceLock;

use toml_edit::{DocumentMut, Item, Table};

use crate::load::program::{has_folder, seen_from};

/// What `--program-folder` names.
static NAMED: OnceLock<PathBuf> = OnceLock::new();

/// Makes this the folder of every stored program.
#[cfg(feature = "command-line")]
pub(crate) fn name_folder(folder: &Path) -> Result<(), crate::base::error::Error> {
    let folder = fs::canonicalize(folder).map_err(crate::base::error::Error::io("find", folder))?;
    NAMED.get_or_init(|| folder);
    Ok(())
}

/// The text with the keys of its program changed. That is a scenario, or the keys `folder` and `files` alone.
fn changed(text: &str, change: impl FnOnce(&mut Table, &str) -> Option<()>) -> String {
    let edited = || {
        let mut root: DocumentMut = text.contains("folder").then(|| text.parse().ok())??;
        let is_place = root.len() == 2 && root.contains_key("files");
        let keys = match is_place {
            true => root.as_table_mut(),
            false => root.get_mut("protocol")?.as_table_mut()?,
        };
        let is_program = is_place || has_folder(keys.get("kind").and_then(Item::as_str));
        let folder = keys.get("folder").filter(|_| is_program)?.as_str()?.to_owned();
        change(keys, &folder)?;
        Some(root.to_string())
    };
    edited().unwrap_or_else(|| text.to_owned())
}

/// Whether a text is the place of a program, which a sweep stores beside its scenario.
pub(crate) fn is_place(text: &str) -> bool {
    text.starts_with("folder = ") && text.contains("[files]")
}

/// The text without the folder, which is no part of the identity of a sweep.
pub(crate) fn without_folder(text: &str) -> String {
    changed(text, |keys, _| keys.remove("folder").map(drop))
}

/// The text as it is stored in this file. The root is the same folder everywhere, and stays.
pub(crate) fn stored_in(file: &Path, text: &str) -> String {
    changed(text, |keys, folder| {
        let path = Path::new(folder);
        let relative =
            (path.is_absolute() && path.parent().is_some()).then(|| seen_from(file, folder))?;
        keys["folder"] = toml_edit::value(if relative.is_empty() { "." } else { &relative });
        Some(())
    })
}

/// The text that was stored in this file, with the folder in which its program is now.
///
/// That is the named one, or else the one that the text gives. If that lacks the files, the end of its path may lead
/// to them from the working directory, as when a trace was downloaded into another checkout.
pub(crate) fn opened_from(file: &Path, text: &str) -> String {
    changed(text, |keys, folder| {
        let files = keys.get("files").and_then(Item::as_table_like);
        let files: Vec<(&str, Option<&str>)> =
            files.iter().flat_map(|it| it.iter()).map(|(name, it)| (name, it.as_str())).collect();
        let names = Path::new(folder).components().filter(|it| matches!(it, Component::Normal(_)));
        let names: Vec<Component<'_>> = names.collect();
        let ends =
            (0..=names.len()).map(|from| Path::new(".").join(PathBuf::from_iter(&names[from..])));
        let given = Path::new(".").join(file.with_file_name(folder));
        let all: Vec<PathBuf> = std::iter::once(given.clone()).chain(ends).collect();
        let is_same = |at: &&PathBuf| {
            !files.is_empty()
                && files.iter().all(|(name, then)| digest(&at.join(name)).as_deref() == *then)
        };
        let has_some = |at: &&PathBuf| {
            at.is_dir() && (files.is_empty() || files.iter().any(|it| at.join(it.0).is_file()))
        };
        let found =
            NAMED.get().or_else(|| all.iter().find(is_same)).or_else(|| all.iter().find(has_some));
        let found = found.unwrap_or(&given);
        let found = fs::canonicalize(found).or_else(|_| std::path::absolute(found)).ok()?;
        let found = found.to_str().filter(|it| *it != folder)?;
        keys["folder"] = toml_edit::value(found);
        Some(())
    })
}

/// The same for a scenario as its author wrote it, whose relative folder is in its stored place.
pub(crate) fn scenario_opened_from(file: &Path, text: &str) -> String {
    let mut is_absolute = false;
    changed(text, |_, folder| {
        is_absolute = Path::new(folder).is_absolute();
        None
    });
    if is_absolute || is_place(text) { opened_from(file, text) } else { text.to_owned() }
}

fn digest(_file: &Path) -> Option<String> {
    #[cfg(all(unix, feature = "programs"))]
    return maelstrom::digest(_file);
    #[cfg(not(all(unix, feature = "programs")))]
    None
}
