//! Finds scenarios: built-in ones by name, files, and standard input.
//!
//! A scenario of the catalogue is one TOML file under `catalog/`, and is known by its path without
//! the ending, or by its last step where that is enough. The name of a protocol stands for a small
//! scenario of it, and that of a system for its protocol and preset. Where a name is both, `resolve` decides.

use std::fs;
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::sync::{LazyLock, OnceLock};

use include_dir::{Dir, include_dir};
use sim_core::settings::Origin;

use crate::base::diagnostic::{Diagnostic, draw, nearest};
use crate::base::error::Error;
use crate::base::sources::Sources;
use crate::base::{overwrite, registry, text_file};
use crate::load::variant::Variant;
use crate::load::{as_written, case, mechanism, system_file};
use crate::systems;

static CATALOG: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/catalog");

/// How the trace of a run begins, in a file: no scenario does.
pub(crate) const MAGIC: &str = "synod-trace ";

/// How the name of a scenario ends that a sweep wrote with all its settings.
pub(crate) const RESOLVED: &str = ".resolved.toml";

/// The largest scenario file that is read, in bytes.
const LARGEST_SCENARIO: u64 = 8 << 20;

/// The limit on the size of such a file, which also has every point and the contents of the data files.
const LARGEST_RESOLVED: u64 = 1 << 30;

/// Finds a scenario or a data file by what names it, beside a folder.
pub type Find<'a> = &'a mut dyn FnMut(&str, Option<&Path>) -> Result<ScenarioFile, Error>;

/// The text of a scenario and where it was found.
#[derive(Clone, Debug)]
pub struct ScenarioFile {
    /// How people refer to it: the path, `catalog:NAME`, `protocol:NAME`, or `stdin`.
    pub shown: String,
    /// The last step of its name, without the ending.
    pub stem: String,
    /// The text.
    pub text: String,
    /// The folder of the file, where `extends` looks; `None` for what is no file.
    pub folder: Option<PathBuf>,
}

/// The name of a file in a folder of results: the scenario itself, and what it extends, the nearest first.
pub(crate) fn stored_name(stem: &str, depth: usize) -> String {
    match depth {
        0 => format!("{stem}.toml"),
        depth => format!("{stem}.base{depth}.toml"),
    }
}

/// What a file in a folder of results extends, which lies beside it.
pub(crate) fn stored_base(file: &Path) -> Option<PathBuf> {
    let stem = file.file_stem()?.to_str()?;
    let (stem, depth) = match stem.rsplit_once(".base") {
        Some((stem, depth)) => (stem, depth.parse().ok()?),
        None => (stem, 0),
    };
    let base = file.with_file_name(stored_name(stem, depth + 1));
    base.is_file().then_some(base)
}

/// The names and texts of the built-in scenarios, by name.
pub fn built_in() -> Vec<(String, &'static str)> {
    BUILT_IN.clone()
}

/// Listed once, because each word of a command line is looked up in it.
static BUILT_IN: LazyLock<Vec<(String, &'static str)>> = LazyLock::new(|| {
    fn gather(dir: &'static Dir<'_>, found: &mut Vec<(String, &'static str)>) {
        for file in dir.files().filter(|file| file.path().extension().is_some_and(|e| e == "toml"))
        {
            if let (Some(name), Some(text)) =
                (file.path().with_extension("").to_str(), file.contents_utf8())
            {
                found.push((name.replace('\\', "/"), text));
            }
        }
        dir.dirs().for_each(|dir| gather(dir, found));
    }
    let mut found = Vec::new();
    gather(&CATALOG, &mut found);
    found.sort();
    found
});

/// What the reference to a data file begins with.
pub(crate) const DATA: &str = "data:";

/// What follows [`DATA`] for recorded answers. It stays in the stem, so that a stored copy without it is known to be
/// from a release that read such files by other rules.
pub(crate) const ANSWERS: &str = "answers:";

/// Reads a data file that a scenario names, from its folder.
fn data(name: &str, beside: Option<&Path>) -> Result<ScenarioFile, Error> {
    let file = name.strip_prefix(ANSWERS).unwrap_or(name);
    let path = beside.map_or_else(|| PathBuf::from(file), |folder| folder.join(file));
    overwrite::note_input(&path);
    let (text, folder) = (text_file::read(&path)?, path.parent().map(Path::to_owned));
    Ok(ScenarioFile { shown: shown(&path), stem: name.to_owned(), text, folder })
}

/// Finds and reads a scenario: `-` for standard input, a file (from the folder `beside`, or else from
/// where the program was started), a name of the catalogue, or a protocol.
///
/// # Errors
/// When there is no such thing, or it is not a text of reasonable size.
pub(crate) fn find(reference: &str, beside: Option<&Path>) -> Result<ScenarioFile, Error> {
    look_up(reference, beside)?.ok_or_else(|| not_found(reference))
}

/// Whether [`find`] succeeds. It saves the search for similar names that an error would need.
pub(crate) fn exists(reference: &str) -> bool {
    matches!(look_up(reference, None), Ok(Some(_)))
}

/// `None` if nothing has this name.
fn look_up(reference: &str, beside: Option<&Path>) -> Result<Option<ScenarioFile>, Error> {
    if let Some(name) = reference.strip_prefix(DATA) {
        return data(name, beside).map(Some);
    }
    if let Some(program) = reference.strip_prefix(crate::load::program::PLACE) {
        let (text, shown) =
            (crate::load::program::place(program, beside)?, "the program".to_owned());
        return Ok(Some(ScenarioFile { shown, stem: "program".to_owned(), text, folder: None }));
    }
    if let Some(variant) = Variant::of(reference) {
        let base = find(&resolve(variant.base, Prefer::Peer).0, beside)?;
        return Ok(Some(ScenarioFile { stem: variant.label(), ..base }));
    }
    if reference == "-" {
        let bytes = read_limited(io::stdin(), "stdin", Path::new("stdin"))?;
        let text = as_written::file(text_of("stdin", &bytes)?);
        return Ok(Some(ScenarioFile {
            shown: "stdin".into(),
            stem: "stdin".into(),
            text,
            folder: None,
        }));
    }
    let path = beside.map_or_else(|| PathBuf::from(reference), |folder| folder.join(reference));
    if let Some(paths) = system_file::parts(reference, beside).filter(|_| !path.is_file()) {
        return server_files(&paths).map(Some);
    }
    let named =
        by_name(reference).or_else(|| by_protocol(reference)).or_else(|| by_mechanism(reference));
    match fs::metadata(&path) {
        Ok(metadata) if metadata.is_file() => file(&path).map(Some),
        // A folder may happen to be called like a scenario.
        Ok(metadata) if named.is_none() => Err(no_file(&path, &metadata)),
        Err(error) if named.is_none() && !is_absence(&error) => Err(Error::io("read", path)(error)),
        _ => Ok(named),
    }
}

/// Whether there is nothing at a path, be it that a step on the way is a file.
fn is_absence(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::NotADirectory)
}

/// The folder of the roles. Each has the name of a scenario of fixed size, which files of earlier releases extend.
const ROLES: &str = "roles/";

/// The built-in scenario that a file extends under this name: never a role, unless it names its folder.
pub(crate) fn extended_name(reference: &str) -> String {
    let name = reference.strip_prefix("catalog:").unwrap_or(reference);
    let name = name.strip_suffix(".toml").unwrap_or(name);
    let all = &*BUILT_IN;
    let is_role = all.iter().any(|(full, _)| full.strip_prefix(ROLES) == Some(name));
    let fixed = all
        .iter()
        .find(|(full, _)| !full.starts_with(ROLES) && full.rsplit('/').next() == Some(name));
    fixed
        .filter(|_| is_role)
        .map_or_else(|| reference.to_owned(), |(full, _)| format!("catalog:{full}"))
}

fn by_name(reference: &str) -> Option<ScenarioFile> {
    let name = reference.strip_prefix("catalog:").unwrap_or(reference);
    let name = name.strip_suffix(".toml").unwrap_or(name);
    let all = &*BUILT_IN;
    let exact = all.iter().find(|(full, _)| full == name || full.strip_prefix(ROLES) == Some(name));
    let (name, text) = exact.or_else(|| {
        let mut last = all.iter().filter(|(full, _)| full.rsplit('/').next() == Some(name));
        last.next().filter(|_| last.next().is_none())
    })?;
    Some(ScenarioFile {
        shown: format!("catalog:{name}"),
        stem: name.rsplit('/').next().unwrap_or(name).to_owned(),
        text: (*text).to_owned(),
        folder: None,
    })
}

/// What [`ScenarioFile::shown`] begins with where a protocol was named.
pub(crate) const PROTOCOL: &str = "protocol:";

/// The name that means the role, although a protocol has it too, unless it stands beside other protocols.
const ROLE: &str = "consensus-builder";

/// Whether a source with this name comes with Synod.
pub(crate) fn is_built_in(name: &str) -> bool {
    ["catalog:", PROTOCOL, DATA, mechanism::PREFIX].iter().any(|start| name.starts_with(start))
}

/// What a command takes a name for that is both a protocol and a built-in scenario.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Prefer {
    Scenario,
    Protocol,
    /// The protocol, even for the name of a role, whose faults the other protocols would not have.
    Peer,
}

impl Prefer {
    /// The preference of a command that prefers protocols, and was given these names.
    pub(crate) fn among(names: &[impl AsRef<str>]) -> Self {
        let is_protocol = |name: &str| {
            name.starts_with(PROTOCOL) || registry::entries().iter().any(|entry| entry.name == name)
        };
        let protocols = names.iter().filter(|name| is_protocol(name.as_ref())).count();
        if protocols > 1 { Self::Peer } else { Self::Protocol }
    }
}

/// The reference that a typed name stands for. Where the name has two meanings, the note says which was taken
/// and how to name the other.
pub(crate) fn resolve(name: &str, prefer: Prefer) -> (String, Option<String>) {
    let is_protocol = registry::entries().iter().any(|entry| entry.name == name);
    let scenario = if is_protocol && !Path::new(name).is_file() { by_name(name) } else { None };
    let Some(ScenarioFile { shown: scenario, .. }) = scenario else {
        return (name.to_owned(), None);
    };
    let protocol = format!("{PROTOCOL}{name}");
    if name == ROLE && prefer != Prefer::Peer {
        return (name.to_owned(), None);
    }
    if prefer != Prefer::Scenario {
        let note = format!("{name} is the protocol; for the built-in scenario, write {scenario}");
        return (protocol, Some(note));
    }
    let note = format!("{name} is the scenario {scenario}; the protocol is {protocol}");
    (scenario, Some(note))
}

/// The shortest name for a reference in a command that prefers protocols.
pub(crate) fn shortest(reference: &str) -> &str {
    reference.strip_prefix(PROTOCOL).filter(|name| *name != ROLE).unwrap_or(reference)
}

/// The default scenario of the protocol or system of this name.
fn by_protocol(reference: &str) -> Option<ScenarioFile> {
    let name = reference.strip_prefix(PROTOCOL).unwrap_or(reference);
    let text = if name == crate::load::program::PROGRAM {
        format!("nodes = 3\n\n[protocol]\nkind = \"{name}\"\n")
    } else if registry::entries().iter().any(|entry| entry.name == name) {
        format!("protocol = \"{name}\"\n")
    } else {
        format!("protocol = \"{}\"\nlike = \"{name}\"\n", systems::protocol(name)?.name)
    };
    Some(ScenarioFile {
        shown: format!("{PROTOCOL}{name}"),
        stem: name.to_owned(),
        text,
        folder: None,
    })
}

pub(crate) fn by_mechanism(reference: &str) -> Option<ScenarioFile> {
    let name = reference.strip_prefix(mechanism::PREFIX)?;
    let text = mechanism::text(name)?.to_owned();
    Some(ScenarioFile { shown: reference.to_owned(), stem: name.to_owned(), text, folder: None })
}

/// Whether a file has the ending of recorded answers. Such a file stands for a vote on them.
pub(crate) fn is_table(path: impl AsRef<Path>) -> bool {
    const ENDINGS: [&str; 6] = ["csv", "tsv", "json", "jsonl", "ndjson", "eval"];
    let ending = path.as_ref().extension().unwrap_or_default();
    ENDINGS.iter().any(|known| ending.eq_ignore_ascii_case(known))
}

fn file(path: &Path) -> Result<ScenarioFile, Error> {
    let shown = shown(path);
    overwrite::note_input(path);
    // The handle is asked again: between the two questions a file can become something else.
    let file = fs::File::open(path).map_err(Error::io("read", path))?;
    let metadata = file.metadata().map_err(Error::io("read", path))?;
    if !metadata.is_file() {
        return Err(no_file(path, &metadata));
    }
    let stem = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
    let text = if is_table(path) {
        let name =
            toml::Value::from(path.file_name().unwrap_or_default().to_string_lossy().into_owned());
        format!("protocol = \"voting\"\nworkload.answers = {name}\n")
    } else {
        let text = text_of(&shown, &read_limited(file, &shown, path)?)?;
        if shown.ends_with(RESOLVED) {
            text
        } else if system_file::is_one(path, &text) {
            return server_files(&[path.to_owned()]);
        } else if let Some(expand) = EXPANSION.get().filter(|_| is_question(&text)) {
            expand(path)?
        } else if let Some(case) = case::Case::read(path, &text)? {
            case.scenario_text(path)?
        } else {
            as_written::file(text)
        }
    };
    Ok(ScenarioFile {
        shown,
        stem,
        text,
        folder: Some(path.parent().unwrap_or(Path::new("")).to_owned()),
    })
}

/// Returns the scenario that the saved question in a file stands for.
type Expansion = fn(&Path) -> Result<String, Error>;

/// Only the commands know that, so the command line provides it.
pub(crate) static EXPANSION: OnceLock<Expansion> = OnceLock::new();

pub(crate) fn is_question(text: &str) -> bool {
    text.lines().any(|line| line.split('#').next().is_some_and(|it| it.trim() == "[question]"))
}

/// A server's own files, which are read together.
fn server_files(paths: &[PathBuf]) -> Result<ScenarioFile, Error> {
    let mut files = Vec::new();
    for path in paths {
        overwrite::note_input(path);
        let bytes = read_limited(
            fs::File::open(path).map_err(Error::io("read", path))?,
            &shown(path),
            path,
        )?;
        let text = text_file::text(&bytes, &shown(path))?;
        files.push([shown(path), text]);
    }
    Ok(ScenarioFile {
        shown: Vec::from_iter(paths.iter().map(|path| shown(path))).join(system_file::AND),
        stem: paths[0].file_stem().unwrap_or_default().to_string_lossy().into_owned(),
        text: system_file::pack(&files),
        folder: paths[0].parent().map(Path::to_owned),
    })
}

fn read_limited(reader: impl Read, shown: &str, path: &Path) -> Result<Vec<u8>, Error> {
    let mut bytes = Vec::new();
    let largest = if shown.ends_with(RESOLVED) { LARGEST_RESOLVED } else { LARGEST_SCENARIO };
    reader.take(largest + 1).read_to_end(&mut bytes).map_err(Error::io("read", path))?;
    if bytes.len() as u64 > largest {
        let what = format!("this file is larger than {} MiB", largest >> 20);
        return Err(refusal(shown, &what, "this is the maximum size of a scenario", LIST));
    }
    Ok(bytes)
}

/// The text in the bytes of a scenario.
fn text_of(shown: &str, bytes: &[u8]) -> Result<String, Error> {
    if bytes.starts_with(MAGIC.as_bytes()) {
        let (what, more) = ("this is the trace of a run", "scenarios are TOML files");
        return Err(refusal(shown, what, more, &format!("synod replay {shown}")));
    }
    let text = text_file::decoded(bytes, shown)?;
    if let Some(at) = text.find('\0') {
        let line = 1 + text[..at].matches('\n').count();
        let where_to_look = format!("it is on line {line}; save the file as UTF-8");
        return Err(refusal(shown, "this file contains a NUL character", &where_to_look, LIST));
    }
    Ok(text)
}

/// What shows the scenarios that there are.
const LIST: &str = "synod list scenarios";

/// That something is no scenario: what it is, what more is known of it, and what to type instead.
fn refusal(shown: &str, what: &str, more: &str, help: &str) -> Error {
    let error = Diagnostic::new("E0100", format!("{shown}: {what}"), Origin(0));
    let error = error.label(more).help(help);
    Error::Invalid(draw(vec![error], &Sources::default(), false))
}

/// That a path leads to no file.
fn no_file(path: &Path, metadata: &fs::Metadata) -> Error {
    let shown = shown(path);
    let more = "scenarios are TOML files";
    if metadata.is_dir() {
        let help = format!("synod test {shown}, to run all scenarios in it");
        return refusal(&shown, "this is a folder", more, &help);
    }
    refusal(&shown, "this is not a regular file", more, LIST)
}

fn not_found(reference: &str) -> Error {
    let letters: String = reference.chars().filter(char::is_ascii_alphanumeric).collect();
    if ["2pc", "3pc", "twophasecommit", "threephasecommit"]
        .contains(&letters.to_lowercase().as_str())
    {
        let message = "Synod has no two-phase commit, nor any other protocol for atomic commitment";
        let next = "synod list protocols, or docs/write-a-protocol.md to add it";
        return Error::usage(message, next);
    }
    if let Some(family) = systems::without_preset(reference) {
        let rest = match family.protocol {
            Some(protocol) => {
                format!("as `{protocol}` does; give that the timeouts of your system")
            }
            None => "which Synod does not have yet".to_owned(),
        };
        let message = format!("`{reference}` has no preset. It uses {}, {rest}", family.method);
        let next = "synod explain, for the protocols and systems that there are";
        return Error::usage(message, next);
    }
    let names: Vec<&str> = BUILT_IN.iter().map(|(name, _)| name.as_str()).collect();
    let stems: Vec<&str> = names.iter().filter_map(|name| name.rsplit('/').next()).collect();
    let protocols = registry::entries().iter().map(|entry| entry.name);
    let protocols: Vec<&str> = protocols.chain(systems::names()).collect();
    let scenario = nearest(reference, &names).or_else(|| nearest(reference, &stems));
    let protocol = nearest(reference, &protocols).filter(|near| scenario != Some(near));
    let near: Vec<&str> = protocol.into_iter().chain(scenario).collect();
    let shown = crate::base::diagnostic::clean(reference);
    let mut message = format!("`{shown}` is neither a file nor a scenario nor a protocol");
    if !near.is_empty() {
        let quoted: Vec<String> = near.iter().map(|near| format!("`{near}`")).collect();
        message += &format!("; did you mean {}?", quoted.join(" or "));
    }
    Error::usage(message, format!("{LIST}, or synod list protocols"))
}

fn shown(path: &Path) -> String {
    crate::base::diagnostic::clean(&path.to_string_lossy())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The macro does not notice new files by itself.
    #[test]
    fn the_built_in_catalogue_is_what_is_on_disk() {
        fn count(folder: &Path) -> usize {
            let entries = fs::read_dir(folder)
                .expect("the catalogue")
                .map(|entry| entry.expect("an entry").path());
            entries
                .map(|path| match path.is_dir() {
                    true => count(&path),
                    false => usize::from(path.extension().is_some_and(|ending| ending == "toml")),
                })
                .sum()
        }
        let on_disk = count(&Path::new(env!("CARGO_MANIFEST_DIR")).join("catalog"));
        assert_eq!(built_in().len(), on_disk, "touch src/catalog.rs and build again");
    }

    #[test]
    fn a_byte_order_mark_is_no_part_of_the_text() {
        let found = text_of("a", b"\xef\xbb\xbfname = 1");
        assert_eq!(found.expect("good text"), "name = 1");
    }

    #[test]
    fn what_is_no_text_is_refused_with_its_line() {
        for (bytes, says) in
            [(b"a\n\xff".to_vec(), "a:2: this line is not UTF-8"), (b"a\0b".to_vec(), "NUL")]
        {
            let error = text_of("a", &bytes).expect_err("refused");
            assert!(error.to_string().contains(says), "{error}");
            assert_eq!(error.code(), 3);
        }
        let utf16 = text_of("a", b"\xff\xfeh\0i\0").expect("a text");
        assert_eq!(utf16, "hi");
        let endless = read_limited(io::repeat(b' '), "x", Path::new("x")).expect_err("too much");
        assert_eq!(endless.code(), 3);
    }
}
