//! The passes over the merged files of a scenario.

use std::path::Path;

use serde_json::json;
use sim_core::settings::{Settings, Value};
use sim_core::simulation::Entry;

use super::file::append;
use super::{Draft, LayerError, SCENARIO, Step};
use crate::base::diagnostic::{Diagnostic, clean};
use crate::base::document::{at_mut, entry_mut, items, merge, splice, take, take_at, text_of};
use crate::base::edit::Edit;
use crate::base::registry;
use crate::base::sources::Sources;
use crate::load::catalog::Find;
use crate::load::dropped::Dropped;
use crate::load::migrate;
use crate::load::{data, form, machines, phrase};
use crate::team::panel::{PANEL, answers};
use crate::team::{NODES, TEAM};

/// What the passes over a scenario know.
pub(crate) struct Context<'a> {
    pub(crate) profile: Option<&'a str>,
    pub(crate) set: &'a [Edit],
    /// The folder of its file.
    pub(crate) folder: Option<&'a Path>,
    /// Whether it is, or extends, the default scenario of a protocol.
    pub(crate) is_of_protocol: bool,
    pub(crate) sources: &'a mut Sources,
    pub(crate) find: Find<'a>,
    /// What the passes remove of a built-in example.
    pub(crate) dropped: &'a mut Vec<Dropped>,
    /// See [`Chain::ended`](super::file::Chain::ended).
    pub(crate) ended_axes: &'a mut Vec<(String, String)>,
}

/// Runs the passes. Returns the tree, and the errors that did not stop them.
pub(crate) fn prepare(
    root: Settings,
    context: Context<'_>,
) -> Result<(Settings, Vec<Diagnostic>), LayerError> {
    let Draft { root, errors, .. } = Draft::run(root, context, SCENARIO)?;
    Ok((root, errors))
}

pub(super) fn merge_profile(draft: &mut Draft<Context<'_>>) -> Step {
    let Context { profile, folder, sources, find, .. } = &mut draft.context;
    apply_profile(&mut draft.root, *profile, sources, &mut draft.errors);
    machines::lift(&mut draft.root);
    machines::choose_seeds(&mut draft.root);
    Ok(data::read_later(&mut draft.root, *folder, find, sources)?)
}

pub(super) fn merge_command_line(draft: &mut Draft<Context<'_>>) -> Step {
    let Context { set, sources, find, .. } = &mut draft.context;
    for edit in *set {
        apply_edit(&mut draft.root, edit, sources, &mut draft.errors);
        machines::lift(&mut draft.root);
    }
    data::read_later(&mut draft.root, None, find, sources)?;
    machines::lift(&mut draft.root);
    Ok(())
}

/// A team replaces the number of nodes that another file has, or an axis over it.
pub(super) fn replace_size(draft: &mut Draft<Context<'_>>) -> Step {
    let Some(team) = draft.root.get(TEAM) else { return Ok(()) };
    let source = |it: &Settings| Some(draft.context.sources.find(it.origin)?.0.name.clone());
    let of_nodes = draft.root.at(NODES).and_then(source);
    let is_inherited = of_nodes != source(team) && of_nodes.is_none_or(|it| !it.starts_with("--"));
    if is_inherited {
        take_at(&mut draft.root, NODES);
    }
    if let Some(axes) = at_mut(&mut draft.root, "sweep.over") {
        take(axes, NODES);
    }
    Ok(())
}

/// Reads the answers. Each question is one seed.
pub(super) fn read_answers(draft: &mut Draft<Context<'_>>) -> Step {
    data::answers::read(&mut draft.root, draft.context.sources).map_err(|error| vec![error])?;
    if let Some(answers) = answers(&draft.root) {
        draft.set_default("sweep.seeds", &json!(format!("0..{}", answers.table().questions.len())));
        // One agent needs no row for each rule.
        if let ([only], false) =
            (&answers.table().agents[..], draft.context.sources.has_rows_for_one_agent)
        {
            draft.set_default(PANEL, &json!([only]));
        }
    }
    Ok(())
}

pub(super) fn expand_each_region(draft: &mut Draft<Context<'_>>) -> Step {
    form::each_region(&mut draft.root, &mut draft.errors);
    Ok(())
}

/// Replaces lines such as `outage = "max < 1s"` by tables.
pub(super) fn expand_limits(draft: &mut Draft<Context<'_>>) -> Step {
    phrase::expand(&mut draft.root, draft.context.sources, &mut draft.errors);
    Ok(())
}

/// Lays the profile of this name over the document.
pub(crate) fn apply_profile(
    root: &mut Settings,
    wanted: Option<&str>,
    sources: &mut Sources,
    errors: &mut Vec<Diagnostic>,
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
        errors.push(error);
        return;
    };
    let mut profile = profile.clone();
    let replaced = super::file::replaced_expectations(root, &profile, sources);
    sources.notes.extend(replaced);
    sources.stamp(&mut profile, wanted);
    *root = merge(std::mem::replace(root, Settings::empty()), profile);
    form::hand_down(root);
    append(root, errors);
}

pub(crate) fn apply_edit(
    root: &mut Settings,
    edit: &Edit,
    sources: &mut Sources,
    errors: &mut Vec<Diagnostic>,
) {
    let (source, argument) = (sources.add_edit("--set", edit), edit.to_string());
    let Some((path, _)) = argument.split_once('=') else {
        let origin = sources.place(source, 0..argument.len());
        let error = Diagnostic::new("E0105", "`--set` needs a key and a value", origin);
        errors.push(error.label("write network.loss=5%"));
        return;
    };
    let key = sources.place(source, 0..path.len());
    let value = edit.value().trim().trim_matches('"');
    match edit.path() {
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
        Ok(value) => splice(root, migrate::names::current(edit.path()), key, value),
        Err(more) => return errors.extend(more),
    };
    if let Err(reason) = result {
        let error = Diagnostic::new("E0105", "invalid path of a setting", key);
        errors.push(error.label(clean(&reason)));
    }
    migrate::names::rename(root, sources, errors);
    append(root, errors);
}

/// Of several protocols, leaves those of some kinds: of `[[protocol]]` tables, and of an axis over
/// `protocol.kind`. If none is left, all stay, and the error names them.
fn narrow_protocols(root: &mut Settings, is_wanted: &dyn Fn(&str) -> bool) {
    let narrow = |settings: &mut Settings, kind_of: fn(&Settings) -> Option<&str>| {
        let Value::List(all) = &mut settings.value else { return };
        let is_left = |item: &Settings| kind_of(item).is_some_and(is_wanted);
        if all.iter().any(is_left) {
            all.retain(is_left);
        }
    };
    if let Some(protocol) = entry_mut(root, "protocol") {
        narrow(protocol, |table| text_of(table.get("kind")?));
        if let [only] = items(protocol) {
            *protocol = only.clone();
        }
    }
    if let Some(axis) = at_mut(root, "sweep.over").and_then(|it| entry_mut(it, "protocol.kind")) {
        narrow(axis, text_of);
    }
}
