//! Merges the layers of a scenario: extended files, the file itself, a profile, then `--set`.
//!
//! Tables are merged and everything else is replaced, lists too, so that what a scenario does not
//! say is exactly what the one below it says. Lists under `append` are added to those below.

use std::collections::BTreeMap;
use std::path::Path;

use sim_core::settings::{Field, Origin, Settings, Value};
use sim_core::simulation::Entry;

use crate::catalog;
pub use crate::catalog::Find;
use crate::defaults::NEWEST;
use crate::diagnostic::{Diagnostic, clean};
use crate::document::{merge, splice};
use crate::error::Error;
#[cfg(feature = "command-line")]
pub use crate::renamed::layers::*;
use crate::setting_names::{short_setting, stored, unify};
use crate::sources::Sources;
use crate::{form, registry};

/// How many files may extend each other.
const LONGEST_CHAIN: usize = 16;

/// Why a document could not be put together.
pub enum LayerError {
    /// A file could not be read.
    Error(Error),
    /// What is written in them is wrong.
    Wrong(Vec<Diagnostic>),
}

impl From<Error> for LayerError {
    fn from(error: Error) -> Self {
        Self::Error(error)
    }
}

impl From<Vec<Diagnostic>> for LayerError {
    fn from(wrong: Vec<Diagnostic>) -> Self {
        Self::Wrong(wrong)
    }
}

/// The files that extend each other, the first one first, and what people should know of them.
#[derive(Clone, Debug, Default)]
pub struct Chain {
    /// How people refer to each file.
    pub files: Vec<String>,
    /// Lists that were replaced, a line for each.
    pub notes: Vec<String>,
    /// Inherited axes over settings that a file gives a value of its own, with what to say of each.
    pub ended: Vec<(String, String)>,
}

/// What `synod shrink` of the first release wrote at the top of a file. Later ones write `defaults`.
const SHRUNK: [&str; 2] = ["# Shrunk from ", "\n# What is left: "];

/// The document over everything that it extends, each of which `find` finds.
///
/// # Errors
/// When a file cannot be read or is no TOML, or they extend each other in a circle or too long a chain.
pub fn extended(
    found: catalog::Found,
    sources: &mut Sources,
    chain: &mut Chain,
    find: Find<'_>,
) -> Result<Settings, LayerError> {
    let is_shrunk_by_first_release = SHRUNK.iter().all(|words| found.text.contains(words));
    let is_shrunk = found.text.starts_with(SHRUNK[0]);
    let source = sources.add(found.shown.clone(), found.text);
    let mut root = sources.parse(source)?;
    let mut wrong = Vec::new();
    if is_shrunk_by_first_release && root.get("defaults").is_none() {
        let first = Settings { value: Value::Integer(1), origin: Origin(0) };
        // The root is a table, which takes any key.
        let _ = splice(&mut root, "defaults", Origin(0), first);
    }
    // What a release made smaller goes on as it went there.
    if is_shrunk && root.get("corrections").is_none() {
        let none = Settings { value: Value::List(Vec::new()), origin: Origin(0) };
        let _ = splice(&mut root, "corrections", Origin(0), none);
    }
    let is_new = form::is_new(&root);
    form::write_out(&mut root, sources, &mut wrong);
    unify_names(&mut root, sources, &mut wrong);
    if !wrong.is_empty() {
        return Err(wrong.into());
    }
    crate::data::read_in(&mut root, found.folder.as_deref(), find, sources)?;
    chain.files.push(found.shown);
    let extends = match &mut root.value {
        Value::Table(fields) => fields.remove("extends"),
        _ => None,
    };
    if let Some(extends) = extends {
        let base = extended_by(&extends, found.folder.as_deref(), sources, chain, find)?;
        chain.notes.extend(replaced_faults(&base, &root, sources));
        chain.ended.extend(ended_axes(&base, &root, sources));
        root = merge(base, root);
    }
    form::hand_down(&mut root);
    if is_new && root.get("defaults").is_none() {
        let newest = Settings { value: Value::Integer(NEWEST.into()), origin: Origin(0) };
        let _ = splice(&mut root, "defaults", Origin(0), newest);
    }
    append(&mut root, &mut wrong);
    if wrong.is_empty() { Ok(root) } else { Err(wrong.into()) }
}

/// The document that an `extends` in the last file of the chain names.
fn extended_by(
    base: &Field,
    folder: Option<&Path>,
    sources: &mut Sources,
    chain: &mut Chain,
    find: Find<'_>,
) -> Result<Settings, LayerError> {
    let refuse = |title: String, label: &str| {
        let error = Diagnostic::new("E0103", title, base.settings.origin).label(label);
        LayerError::Wrong(vec![error])
    };
    let Value::Text(reference) = &base.settings.value else {
        return Err(refuse(
            "`extends` must name one scenario".into(),
            "a path or a name, in quotes",
        ));
    };
    if reference == "-" {
        return Err(refuse("`extends` cannot read standard input".into(), "a path or a name"));
    }
    // A built-in scenario extends built-in ones, whatever files lie around.
    let is_built_in = chain.files.last().is_some_and(|shown| shown.starts_with("catalog:"));
    let reference = if is_built_in { format!("catalog:{reference}") } else { reference.clone() };
    let base_found = find(&reference, folder).or_else(|error| {
        let own = chain.files.last().map(Path::new);
        let stored = own.and_then(catalog::stored_base).ok_or(error)?;
        find(&stored.to_string_lossy(), None)
    });
    let base_found = base_found.map_err(|error| refuse(error.to_string(), "extended here"))?;
    let files = &mut chain.files;
    if files.contains(&base_found.shown) || files.len() == LONGEST_CHAIN {
        let label = match files.contains(&base_found.shown) {
            true => "this is a cycle".to_owned(),
            false => format!("more than {LONGEST_CHAIN} files"),
        };
        files.push(base_found.shown);
        return Err(refuse(format!("scenarios extend each other: {}", files.join(" → ")), &label));
    }
    extended(base_found, sources, chain, find)
}

/// That a file has a list of faults in the place of an inherited one; those of the catalogue do so on
/// purpose.
fn replaced_faults(base: &Settings, over: &Settings, sources: &Sources) -> Option<String> {
    let [inherited, own] = [base, over].map(|document| document.field("fault"));
    let (inherited, own) = (inherited?, own?);
    let Value::List(faults) = &inherited.settings.value else { return None };
    let first = faults.first()?.origin;
    let place = sources.describe(own.key);
    (!place.starts_with("catalog:")).then(|| {
        let from = sources.describe(first);
        let faults = match faults.len() {
            1 => "fault".to_owned(),
            count => format!("{count} faults"),
        };
        let add = "to add to them, write [[append.fault]]";
        format!("{place}: replaces the {faults} inherited from {from}; {add}")
    })
}

/// The inherited axes over settings that a file gives a value of its own.
fn ended_axes(base: &Settings, own: &Settings, sources: &Sources) -> Vec<(String, String)> {
    fn gather(over: &Settings, prefix: &str, axes: &mut Vec<(String, Origin)>) {
        let Value::Table(fields) = &over.value else { return };
        for (key, field) in fields {
            let path = if prefix.is_empty() { key.clone() } else { format!("{prefix}.{key}") };
            match field.settings.value {
                Value::Table(_) => gather(&field.settings, &path, axes),
                _ => axes.push((stored(&path).to_owned(), field.key)),
            }
        }
    }
    let axes_of = |document: &Settings| {
        let mut axes = Vec::new();
        if let Some(over) = document.at("sweep.over") {
            gather(over, "", &mut axes);
        }
        axes
    };
    let repeated = axes_of(own);
    let is_inherited = |(path, _): &(String, Origin)| repeated.iter().all(|(own, _)| own != path);
    let value = |path: &str| {
        // An axis over a part of a list has no meaning when the list is another one.
        let list = path.split_once('[').and_then(|(list, _)| own.at(list));
        let nodes =
            (path == "tolerates").then(|| own.at("protocol.nodes").or(own.get("nodes"))).flatten();
        own.at(path)
            .or_else(|| own.get(short_setting(path)))
            .or(list)
            .or(nodes)
            .map(|value| value.origin)
    };
    let ended = |(path, origin): (String, Origin)| {
        let (here, there) = (sources.describe(value(&path)?), sources.describe(origin));
        let told = format!("{here}: this value ends the axis over `{}` of {there}", clean(&path));
        Some((path, told))
    };
    axes_of(base).into_iter().filter(is_inherited).filter_map(ended).collect()
}

/// Gives settings with two names their stored one, and refuses those that have both.
pub fn unify_names(document: &mut Settings, sources: &Sources, wrong: &mut Vec<Diagnostic>) {
    for twice in unify(document) {
        let ((current, stored), (here, there)) = (twice.names, twice.places);
        let title = format!("`{current}` is written twice");
        let there = sources.describe(there);
        let label = format!("`{stored}` ({there}) is another name of this setting");
        wrong.push(Diagnostic::new("E0106", title, here).label(label));
    }
}

/// Takes `append` out of a document, and adds each list in it to the list at the same path.
fn append(root: &mut Settings, wrong: &mut Vec<Diagnostic>) {
    let Value::Table(fields) = &mut root.value else { return };
    if let Some(added) = fields.remove("append") {
        add(root, added, "", wrong);
    }
}

/// Adds the lists in `added` to those in `target`.
fn add(target: &mut Settings, added: Field, path: &str, wrong: &mut Vec<Diagnostic>) {
    let mut refuse = |label: &str| {
        let title = format!("invalid `append{path}`");
        wrong.push(Diagnostic::new("E0111", title, added.key).label(label));
    };
    match (&mut target.value, added.settings.value) {
        (Value::List(items), Value::List(more)) => items.extend(more),
        (Value::Table(fields), Value::Table(more)) => {
            for (key, field) in more {
                let path = format!("{path}.{}", clean(&key));
                let value = match field.settings.value {
                    Value::Table(_) => Value::Table(BTreeMap::new()),
                    _ => Value::List(Vec::new()),
                };
                let settings = Settings { value, origin: field.settings.origin };
                let inherited = fields.entry(key).or_insert(Field { key: field.key, settings });
                add(&mut inherited.settings, field, &path, wrong);
            }
        }
        (Value::List(_), _) => refuse("a list is needed here: [[append.fault]]"),
        (_, Value::List(_)) => refuse("the setting at this path is not a list"),
        _ => refuse("write [[append.fault]], or another list of the scenario"),
    }
}

/// Lays the profile of this name over the document.
pub fn apply_profile(
    root: &mut Settings,
    wanted: Option<&str>,
    sources: &mut Sources,
    wrong: &mut Vec<Diagnostic>,
) {
    let Value::Table(fields) = &mut root.value else { return };
    let profiles = fields.remove("profile").map_or_else(Settings::empty, |field| field.settings);
    let Some(wanted) = wanted else { return };
    let Some(profile) = profiles.get(wanted) else {
        let names: Vec<&str> = match &profiles.value {
            Value::Table(names) => names.keys().map(String::as_str).collect(),
            _ => Vec::new(),
        };
        let source = sources.add("--profile", wanted);
        let origin = sources.place(source, 0..wanted.len());
        let error = if names.is_empty() {
            Diagnostic::new("E0104", "the scenario has no profiles", origin).label(format!(
                "leave out --profile, or add [profile.{}] to the scenario",
                clean(wanted)
            ))
        } else {
            let title = format!("the scenario has no profile `{}`", clean(wanted));
            Diagnostic::unknown("E0104", title, origin, wanted, &names)
        };
        wrong.push(error);
        return;
    };
    let mut profile = profile.clone();
    sources.stamp(&mut profile, wanted);
    *root = merge(std::mem::replace(root, Settings::empty()), profile);
    form::hand_down(root);
    append(root, wrong);
}

/// Lays a `--set key=value` over the document.
pub fn apply_set(
    root: &mut Settings,
    argument: &str,
    sources: &mut Sources,
    wrong: &mut Vec<Diagnostic>,
) {
    let source = sources.add("--set", argument);
    let Some((path, _)) = argument.split_once('=') else {
        let origin = sources.place(source, 0..argument.len());
        let error = Diagnostic::new("E0105", "`--set` needs a key and a value", origin);
        wrong.push(error.label("write network.loss=5%"));
        return;
    };
    let key = sources.place(source, 0..path.len());
    let value = argument[path.len() + 1..].trim().trim_matches('"');
    match stored(path.trim()) {
        "protocol.kind" => narrow_protocols(root, &|kind| kind == value),
        // A planted bug belongs to one protocol or a few.
        "protocol.mutant" => {
            let has_it = |entry: &&Entry| entry.mutants.iter().any(|mutant| mutant.id == value);
            let kinds: Vec<&str> =
                registry::entries().iter().filter(has_it).map(|it| it.name).collect();
            narrow_protocols(root, &|kind| kinds.contains(&kind));
        }
        _ => {}
    }
    let result = match sources.parse_value(source, path.len() + 1..argument.len()) {
        Ok(value) => splice(root, stored(path.trim()), key, value),
        Err(errors) => return wrong.extend(errors),
    };
    if let Err(reason) = result {
        let error = Diagnostic::new("E0105", "invalid path of a setting", key);
        wrong.push(error.label(clean(&reason)));
    }
    unify_names(root, sources, wrong);
    append(root, wrong);
}

/// The path that a `--set key=value` sets.
pub fn key_of(argument: &str) -> &str {
    stored(argument.split_once('=').map_or(argument, |(key, _)| key).trim())
}

/// Of several protocols, leaves those of some kinds: of `[[protocol]]` tables, and of an axis over
/// `protocol.kind`. If none is left, all stay, and the error names them.
fn narrow_protocols(root: &mut Settings, is_wanted: &dyn Fn(&str) -> bool) {
    let narrow = |settings: &mut Settings, kind_of: &dyn Fn(&Settings) -> Option<Value>| {
        let Value::List(all) = &mut settings.value else { return };
        let is_left =
            |item: &Settings| matches!(kind_of(item), Some(Value::Text(kind)) if is_wanted(&kind));
        if all.iter().any(is_left) {
            all.retain(is_left);
        }
    };
    let Value::Table(fields) = &mut root.value else { return };
    if let Some(field) = fields.get_mut("protocol") {
        narrow(&mut field.settings, &|table| table.get("kind").map(|kind| kind.value.clone()));
        if let Value::List(tables) = &field.settings.value
            && let [only] = &tables[..]
        {
            field.settings = only.clone();
        }
    }
    let axis = fields.get_mut("sweep").and_then(|sweep| match &mut sweep.settings.value {
        Value::Table(sweep) => match &mut sweep.get_mut("over")?.settings.value {
            Value::Table(over) => over.get_mut("protocol.kind"),
            _ => None,
        },
        _ => None,
    });
    if let Some(axis) = axis {
        narrow(&mut axis.settings, &|kind| Some(kind.value.clone()));
    }
}
