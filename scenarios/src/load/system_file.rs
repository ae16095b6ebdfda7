//! A server's own files as the lowest layer of a scenario. Each setting keeps its place in the user's text.
//!
//! That text may have passwords, so results keep only the settings that were read from it.

use std::path::{Path, PathBuf};

use serde_json::json;
use sim_core::settings::{Origin, Settings, Value};

use crate::base::diagnostic::{Diagnostic, clean};
use crate::base::document::{splice, text_of};
use crate::base::numbers::and;
use crate::base::sources::Sources;
use crate::base::values::{inline, plain, set, settings_at};
use crate::formats::configuration::{self, Node};
use crate::load::regions::LAYOUT;
use crate::systems::SYSTEMS;
use crate::systems::flag::Flag;
use crate::systems::reading::{self, COPIES, GIVEN_VOTERS, NODES, Reading, VOTERS};
use crate::systems::server_file::ServerFile;

/// Joins the names of files that are read together.
pub(crate) const AND: &str = "+";

/// A `Found` has one text. That of a server's files has the name and the text of each, with this between them. No
/// scenario contains it.
const SEPARATOR: &str = "\0";

/// What the last line of the stored settings begins with. The rest of it says which keys were used.
const NOTE: &str = "# read as ";

/// Whether a file is a server's, by its content. One with a server's ending is too, so that its errors are not about TOML.
pub(crate) fn is_one(path: &Path, text: &str) -> bool {
    if path.extension().is_some_and(|it| it == "toml") || is_scenario(text) {
        return false;
    }
    let name = [path.to_string_lossy().into_owned()];
    has_server_ending(path)
        || documents(0, &name[0], text).is_ok_and(|all| !reading::read(&name, &all).is_empty())
}

/// Whether a file has the ending of a server's configuration, or of a template of one.
pub(crate) fn has_server_ending(path: &Path) -> bool {
    const ENDINGS: [&str; 10] =
        ["yml", "yaml", "properties", "conf", "env", "j2", "tpl", "tmpl", "template", "erb"];
    ENDINGS.iter().any(|known| path.extension().is_some_and(|it| it.eq_ignore_ascii_case(known)))
}

/// Whether a text is a scenario, which may have any ending.
pub(crate) fn is_scenario(text: &str) -> bool {
    text.parse::<toml::Table>()
        .is_ok_and(|root| root.contains_key("protocol") || root.contains_key("extends"))
}

fn documents(
    file: usize,
    path: &str,
    text: &str,
) -> Result<Vec<Node>, crate::formats::sheet::Wrong> {
    configuration::read(
        file,
        &Path::new(path).file_name().unwrap_or_default().to_string_lossy(),
        text,
    )
}

/// The files of a reference such as `server.properties+producer.properties`, if it is one. A name may have a `+` too.
pub(crate) fn parts(reference: &str, beside: Option<&Path>) -> Option<Vec<PathBuf>> {
    let (mut files, mut pieces) = (Vec::new(), Vec::new());
    for piece in reference.split(AND).take(if reference.contains(AND) { usize::MAX } else { 0 }) {
        pieces.push(piece);
        let path = beside.unwrap_or(Path::new("")).join(pieces.join(AND));
        if path.is_file() {
            files.push(path);
            pieces.clear();
        }
    }
    (pieces.is_empty() && files.len() > 1).then_some(files)
}

pub(crate) fn pack(files: &[[String; 2]]) -> String {
    Vec::from_iter(files.iter().flatten().map(|text| text.replace(SEPARATOR, " "))).join(SEPARATOR)
}

pub(crate) fn is_packed(text: &str) -> bool {
    text.contains(SEPARATOR)
}

/// The place of a value in a source, or of its line if the value is not written there.
fn place(sources: &mut Sources, source: usize, line: usize, value: &str) -> Origin {
    let mut lines = sources.text(source).split_inclusive('\n');
    let start: usize = lines.by_ref().take(line.saturating_sub(1)).map(str::len).sum();
    let own = lines.next().unwrap_or_default().trim_end();
    let (from, to) = match own.find(value).filter(|_| !value.is_empty()) {
        Some(at) => (at, at + value.len()),
        None => (own.len() - own.trim_start().len(), own.len()),
    };
    sources.place(source, start + from..start + to)
}

/// Returns the reading, and the number of each file among the sources.
fn read(packed: &str, sources: &mut Sources) -> Result<(Reading, Vec<usize>), Vec<Diagnostic>> {
    let (mut names, mut numbers, mut all) = (Vec::new(), Vec::new(), Vec::new());
    for (file, pair) in
        Vec::from_iter(packed.split(SEPARATOR)).as_chunks::<2>().0.iter().enumerate()
    {
        names.push(pair[0].to_owned());
        numbers.push(sources.add(pair[0], pair[1]));
        all.extend(documents(file, pair[0], pair[1]).map_err(|(line, reason)| {
            vec![
                Diagnostic::new(
                    "E0100",
                    "cannot read this configuration",
                    place(sources, numbers[file], line, ""),
                )
                .label(reason),
            ]
        })?);
    }

    let refuse = |title: String, label: &str| {
        vec![Diagnostic::new("E0100", clean(&title), Origin(0)).label(label)]
    };
    let mut readings = reading::read(&names, &all);
    if let Some(file) =
        (0..names.len()).find(|file| readings.iter().all(|it| !it.recognised.contains(file)))
    {
        let known =
            Vec::from_iter(SYSTEMS.iter().filter(|it| it.reader.is_some()).map(|it| it.title));
        let title = format!(
            "{} has none of the settings by which the files of {} are recognised",
            names[file],
            and(&known)
        );
        let error = refuse(title, "name the system, and type its settings").remove(0);
        return Err(vec![error.help("synod explain SYSTEM lists them")]);
    }
    if readings.len() > 1 {
        let titles = Vec::from_iter(readings.iter().map(|it| it.system.title));
        return Err(refuse(
            format!("{} describes both {}", names.join(AND), and(&titles)),
            "keep only the part of one",
        ));
    }
    Ok((readings.remove(0), numbers))
}

/// The settings of packed files. The values that they leave open are added to `sources`.
pub(crate) fn settings(packed: &str, sources: &mut Sources) -> Result<Settings, Vec<Diagnostic>> {
    let (reading, numbers) = read(packed, sources)?;
    let system = reading.system.name;
    let whole = sources.add(packed.split(SEPARATOR).next().unwrap_or_default(), "");
    let mut root = settings_at(
        &json!({ "protocol": system, ServerFile::KEY: reading.file }),
        sources.place(whole, 0..0),
    );

    let mut errors = Vec::new();
    for (node, reason) in reading.errors.iter().take(20) {
        let origin = place(sources, numbers[node.file], node.line, &node.text);
        errors
            .push(Diagnostic::new("E0110", "cannot use this configuration", origin).label(reason));
    }
    for (&flag, stated) in &reading.flags {
        let origin = place(sources, numbers[stated.node.file], stated.node.line, &stated.node.text);
        let is_count = [COPIES, VOTERS].contains(&flag);
        let path = format!("{}.{flag}", if is_count { ServerFile::KEY } else { system });
        match &stated.value {
            Ok(text) => {
                let value = if is_count { json!(text.parse::<u32>().ok()) } else { json!(text) };
                splice(&mut root, &path, origin, settings_at(&value, origin))
                    .expect("no flag is a part of another");
            }
            Err(reason) => sources.open_values.push((path, origin, reason.clone())),
        }
    }
    if errors.is_empty() { Ok(root) } else { Err(errors) }
}

/// Drops from what the files do not establish whatever the scenario gives, and assumes the values of the rest.
pub(crate) fn settle(root: &mut Settings, file: &mut ServerFile) {
    let like = root.at("protocol.like").and_then(text_of);
    let Some(system) = like.and_then(crate::systems::find) else { return };
    let flags = Vec::from_iter(crate::load::flags::written(root).into_iter().map(|(path, _)| path));
    let has_flag =
        |flag: &Flag| flag.names().any(|it| flags.contains(&format!("{}.{it}", system.name)));
    let has_key = |key: &str| root.at(&format!("protocol.{key}")).is_some();

    let has_count =
        has_key(NODES) || system.flags.iter().any(|it| it.sets == NODES && has_flag(it));
    let lists_nodes = root.at(LAYOUT).is_some()
        || root.at("network.regions").is_some_and(|it| matches!(it.value, Value::Table(_)));
    let has_voters = file.voters.is_some() || has_key("voters");
    file.unknown.retain(|argument, _| match (argument.as_str(), system.flag(argument)) {
        (NODES, _) => !has_count && !lists_nodes,
        (GIVEN_VOTERS, _) => !has_voters,
        (_, Some(flag)) => !has_flag(flag) && !flag.sets.split(", ").next().is_some_and(has_key),
        (_, None) => true,
    });

    let origin = root.get(ServerFile::KEY).map_or(Origin(0), |it| it.origin);
    for (name, value) in file.unknown.iter().filter(|(_, value)| !value.is_empty()) {
        // A table that is none is reported where it is read.
        set(root, &format!("{}.{name}", system.name), value, origin);
    }
}

/// An error for each value that the files leave open, and that nothing else gives. `is_given` knows the paths.
pub(crate) fn unanswered(
    sources: &mut Sources,
    is_given: &dyn Fn(&str) -> bool,
) -> Vec<Diagnostic> {
    let mut errors = Vec::new();
    for (path, origin, reason) in std::mem::take(&mut sources.open_values) {
        let (system, name) = path.split_once('.').expect("a table and its key");
        let flag = crate::systems::find(system).and_then(|it| it.flag(name));
        let (word, key) = match (name, flag) {
            (COPIES, _) => ("nodes", "nodes"),
            (_, Some(flag)) => (&*path, flag.sets),
            _ => (&*path, name),
        };

        // The model's own key answers it too, and so does any flag that sets only that key.
        let mut answers = vec![path.clone(), format!("protocol.{key}")];
        for system in SYSTEMS {
            let alike = system
                .flags
                .iter()
                .filter(|it| it.name() == name || it.sets == "nodes" && name == COPIES);
            answers.extend(
                alike.flat_map(|it| it.names()).map(|name| format!("{}.{name}", system.name)),
            );
        }
        if !answers.iter().any(|path| is_given(path)) {
            let usual = flag
                .map(|it| it.default)
                .filter(|it| !it.is_empty())
                .map(|it| format!("; the server's default is {it}"));
            let error =
                Diagnostic::new("E0109", format!("the value of `{name}` is not known"), origin)
                    .label(clean(&reason));
            errors.push(error.help(format!("add {word}=VALUE{}", usual.unwrap_or_default())));
        }
    }
    errors
}

/// The scenario that results keep in place of packed files; empty if these cannot be read.
pub(crate) fn stored(packed: &str) -> String {
    let sources = &mut Sources::default();
    let (Ok(root), Ok((reading, _))) = (settings(packed, sources), read(packed, sources)) else {
        return String::new();
    };

    let mut text = String::new();
    for (key, value) in plain(&root).as_object().into_iter().flatten() {
        text += &format!("{key} = {}\n", inline(value));
    }
    let used = reading
        .flags
        .iter()
        .filter_map(|(flag, it)| Some(format!("{flag}={}", it.value.as_ref().ok()?)));
    let used = Some(Vec::from_iter(used).join(", "))
        .filter(|it| !it.is_empty())
        .unwrap_or_else(|| "no key".to_owned());
    text + &format!("{NOTE}{}. Used: {used}. Arguments replace these.\n", reading.system.name)
}

/// What people should know of a scenario that was made from such files.
pub(crate) fn note(shown: &str, stored: &str) -> Option<String> {
    Some(clean(&format!("note: {shown} is read as {}", stored.lines().last()?.strip_prefix(NOTE)?)))
}
