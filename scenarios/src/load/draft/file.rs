//! The passes over one file.
//!
//! Tables are merged and everything else is replaced, lists too, so that what a scenario does not
//! say is exactly what the one below it says. Lists under `append` are added to those below.

use std::collections::BTreeMap;
use std::path::Path;

use sim_core::settings::{Field, Origin, Settings, Value};

use super::{Draft, FILE, LayerError, Step};
use crate::base::diagnostic::{Diagnostic, clean};
use crate::base::document::{leaves, merge, take};
use crate::base::setting_names::{path_of, short_setting};
use crate::base::sources::Sources;
use crate::base::text_file::FORMAT;
use crate::load::catalog::{self, Find, ScenarioFile};
use crate::load::form;
use crate::load::migrate;
use crate::load::variant::Variant;
use crate::load::{machines, system_file};

/// The key with which a file that Synod has written names its format.
pub(crate) const FORMAT_KEY: &str = "format";

/// How many files may extend each other.
const LONGEST_CHAIN: usize = 16;

/// The files that extend each other, the first one first, and what people should know of them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Chain {
    /// How people refer to each file.
    pub files: Vec<String>,
    /// Lists that were replaced, a line for each.
    pub notes: Vec<String>,
    /// Inherited axes over settings that a file gives a value of its own, with what to say of each.
    pub ended: Vec<(String, String)>,
}

/// What the passes over a file know.
pub(crate) struct Context<'a> {
    pub(crate) found: ScenarioFile,
    /// Whether it names its format, as all that Synod writes does.
    pub(crate) has_format: bool,
    pub(crate) sources: &'a mut Sources,
    pub(crate) chain: &'a mut Chain,
    pub(crate) find: Find<'a>,
}

/// The document over everything that it extends, each of which `find` finds.
///
/// # Errors
/// When a file cannot be read or is no TOML, or they extend each other in a circle or too long a chain.
pub(crate) fn extended(
    found: ScenarioFile,
    sources: &mut Sources,
    chain: &mut Chain,
    find: Find<'_>,
) -> Result<Settings, LayerError> {
    let mut root = if system_file::is_packed(&found.text) {
        system_file::settings(&found.text, sources)?
    } else {
        let source = sources.add(found.shown.clone(), &*found.text);
        sources.parse(source)?
    };
    let context = Context { found, has_format: take_format(&mut root)?, sources, chain, find };
    Ok(Draft::run(root, context, FILE)?.root)
}

/// Why this release cannot read a format, if it cannot.
pub(crate) fn unknown_format(format: i64) -> Option<String> {
    (!(1..=FORMAT.into()).contains(&format)).then(|| {
        format!("this file has format {format}, and this Synod reads formats up to {FORMAT}")
    })
}

/// Takes that key out of a file, and returns whether it was there.
fn take_format(root: &mut Settings) -> Result<bool, LayerError> {
    let Some(Field { settings, .. }) = take(root, FORMAT_KEY) else { return Ok(false) };
    let (reason, label) = match settings.value {
        Value::Integer(format) => (unknown_format(format), "install the release that wrote it"),
        _ => (Some("`format` must be a whole number".to_owned()), "remove this"),
    };
    let Some(reason) = reason else { return Ok(true) };
    Err(vec![Diagnostic::new("E0110", reason, settings.origin).label(label)].into())
}

/// Replaces short and old names by their paths.
pub(super) fn expand_short_form(draft: &mut Draft<Context<'_>>) -> Step {
    machines::lift(&mut draft.root);
    form::expand(&mut draft.root, draft.context.sources, &mut draft.errors);
    migrate::names::rename(&mut draft.root, draft.context.sources, &mut draft.errors);
    draft.stop_at_errors()
}

pub(super) fn read_data_files(draft: &mut Draft<Context<'_>>) -> Step {
    let Context { found, sources, find, .. } = &mut draft.context;
    Ok(crate::load::data::read_in(&mut draft.root, found.folder.as_deref(), find, sources)?)
}

pub(super) fn merge_extended_file(draft: &mut Draft<Context<'_>>) -> Step {
    let Context { found, sources, chain, find, .. } = &mut draft.context;
    chain.files.push(found.shown.clone());
    if let Some(extends) = take(&mut draft.root, "extends") {
        let base = extended_by(&extends, found.folder.as_deref(), sources, chain, find)?;
        chain.notes.extend(replaced_faults(&base, &draft.root, sources));
        chain.notes.extend(replaced_expectations(&base, &draft.root, sources));
        chain.ended.extend(ended_axes(&base, &draft.root, sources));
        draft.root = merge(base, std::mem::replace(&mut draft.root, Settings::empty()));
    }
    machines::lift(&mut draft.root);
    form::hand_down(&mut draft.root);
    Ok(())
}

pub(super) fn append_lists(draft: &mut Draft<Context<'_>>) -> Step {
    append(&mut draft.root, &mut draft.errors);
    draft.stop_at_errors()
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
    if Variant::of(reference).is_some() {
        return Err(refuse("`extends` takes no settings".into(), "write them in this file"));
    }
    if reference == "-" {
        return Err(refuse("`extends` cannot read standard input".into(), "a path or a name"));
    }
    // A built-in scenario extends built-in ones, whatever files lie around.
    let is_built_in = chain.files.last().is_some_and(|shown| shown.starts_with("catalog:"));
    let is_built_in = is_built_in && !reference.starts_with(crate::load::mechanism::PREFIX);
    let reference = if is_built_in { format!("catalog:{reference}") } else { reference.clone() };
    let is_file = folder.unwrap_or(Path::new("")).join(&reference).is_file();
    let reference = if is_file { reference } else { catalog::extended_name(&reference) };
    let base_found = find(&reference, folder).or_else(|error| {
        let own = chain.files.last().map(Path::new);
        let stored = own.and_then(catalog::stored_base).ok_or(error)?;
        find(&stored.to_string_lossy(), None)
    });
    let base_found = base_found.map_err(|error| refuse(error.to_string(), "extended here"))?;
    let files = &mut chain.files;
    if files.contains(&base_found.shown) || files.len() == LONGEST_CHAIN {
        let label = if files.contains(&base_found.shown) {
            "this is a cycle".to_owned()
        } else {
            format!("more than {LONGEST_CHAIN} files")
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

/// That a file or a profile has expectations in the place of others of the user's, which are then no longer checked.
pub(super) fn replaced_expectations(
    base: &Settings,
    over: &Settings,
    sources: &Sources,
) -> Option<String> {
    let [inherited, own] = [base.field("expect")?, over.field("expect")?];
    let [from, place] = [inherited, own].map(|field| sources.describe(field.key));
    let is_built_in = ["catalog:", catalog::PROTOCOL, crate::load::mechanism::PREFIX]
        .iter()
        .any(|it| from.starts_with(it));
    let is_list = matches!(own.settings.value, Value::List(_));
    (is_list && !is_built_in).then(|| {
        format!("{place}: replaces the expectations of {from}; to add to them, write append.expect")
    })
}

/// The inherited axes over settings that a file gives a value of its own.
fn ended_axes(base: &Settings, own: &Settings, sources: &Sources) -> Vec<(String, String)> {
    let axes_of = |document: &Settings| {
        let axes = document.at("sweep.over").map(|over| leaves("", over)).unwrap_or_default();
        Vec::from_iter(axes.iter().map(|(path, field)| (path_of(path).to_owned(), field.key)))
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
        let note = format!("{here}: this value ends the axis over `{}` of {there}", clean(&path));
        Some((path, note))
    };
    axes_of(base).into_iter().filter(is_inherited).filter_map(ended).collect()
}

/// Takes `append` out of a document, and adds each list in it to the list at the same path.
pub(super) fn append(root: &mut Settings, errors: &mut Vec<Diagnostic>) {
    if let Some(added) = take(root, "append") {
        add(root, added, "", errors);
    }
}

/// Adds the lists in `added` to those in `target`.
fn add(target: &mut Settings, added: Field, path: &str, errors: &mut Vec<Diagnostic>) {
    let mut refuse = |label: &str| {
        let title = format!("invalid `append{path}`");
        errors.push(Diagnostic::new("E0111", title, added.key).label(label));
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
                add(&mut inherited.settings, field, &path, errors);
            }
        }
        (Value::List(_), _) => refuse("a list is needed here: [[append.fault]]"),
        (_, Value::List(_)) => refuse("the setting at this path is not a list"),
        _ => refuse("write [[append.fault]], or another list of the scenario"),
    }
}
