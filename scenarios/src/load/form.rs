//! The short form of a scenario file, written out as the long one that all other modules read.

use std::collections::BTreeMap;

use sim_core::fault::{Exit, FaultKind, KindInfo, Profile};
use sim_core::settings::{Field, Origin, Settings, Value};
use sim_core::setup::region_of;

use crate::base::diagnostic::Diagnostic;
use crate::base::document::{entry_mut, items_mut, leaves, splice, table, take, text_of, word};
use crate::base::setting_names::{SHORT, SHORT_IN_FILES, path_in_file, path_of};
use crate::base::sources::Sources;

/// The target that stands for one point for each region.
pub(crate) const EACH_REGION: &str = "each region";

/// The everyday name of the fault `corrupt`.
pub(crate) const LIE: &str = "lie";

/// The kind of fault that has this name.
pub(crate) fn kind(name: &str) -> Option<&'static KindInfo> {
    let name = if name == LIE { FaultKind::Corrupt.name() } else { name };
    let name = if is_exit(name) { FaultKind::Crash.name() } else { name };
    FaultKind::ALL.iter().find(|info| info.name == name)
}

/// The kind of a fault as it is written.
pub(crate) fn kind_of(fault: &serde_json::Value) -> Option<FaultKind> {
    Some(kind(fault.get("kind")?.as_str()?)?.kind)
}

/// Whether this is `kill` or `stop`, which stand for a crash with that `how`.
pub(crate) fn is_exit(name: &str) -> bool {
    Exit::NAMED.iter().any(|(_, known)| *known == name)
}

/// The key that `KIND=VALUE` sets on the command line: the target, or else the first key of the kind.
pub(crate) fn main_key(info: &KindInfo) -> Option<&'static str> {
    info.knobs.iter().find(|key| **key == "target").or(info.knobs.first()).copied()
}

/// Whether this is a key of some kind of fault.
pub(crate) fn is_fault_key(key: &str) -> bool {
    TIMES.contains(&key) || FaultKind::ALL.iter().any(|info| info.knobs.contains(&key))
}

/// The keys that say when a fault of any kind happens.
pub(crate) const TIMES: [&str; 4] = ["at", "for", "every", "until"];

/// Whether a fault that [`faults`] has written out affects 0 nodes.
pub(crate) fn has_no_target(fault: &Settings) -> bool {
    fault.get("target").and_then(text_of) == Some("0 random")
}

fn is_names(settings: &Settings) -> bool {
    match &settings.value {
        Value::List(items) => !items.is_empty() && items.iter().all(|it| text_of(it).is_some()),
        value => matches!(value, Value::Text(_)),
    }
}

/// Makes a table of the name of a protocol or a system.
fn named(name: &mut Settings) {
    let is_free =
        |name: &&str| crate::base::registry::entries().iter().all(|entry| entry.name != *name);
    *name = match text_of(name).filter(is_free).and_then(crate::systems::protocol) {
        Some(entry) => {
            table(name.origin, [("kind", word(entry.name, name.origin)), ("like", name.clone())])
        }
        None => table(name.origin, [("kind", name.clone())]),
    };
}

/// Writes one file out. Settings of a protocol that the file inherits stay at the top until [`hand_down`].
pub(crate) fn expand(root: &mut Settings, sources: &mut Sources, wrong: &mut Vec<Diagnostic>) {
    if let Some(protocol) = entry_mut(root, "protocol").filter(|it| is_names(it)) {
        match &mut protocol.value {
            Value::List(names) => names.iter_mut().for_each(named),
            _ => named(protocol),
        }
    }
    for (name, path) in SHORT.into_iter().chain(SHORT_IN_FILES) {
        let is_inherited = path.starts_with("protocol.") && root.get("protocol").is_none();
        if !is_inherited && let Some(field) = take(root, name) {
            move_to(root, name, path, field, wrong);
        }
    }
    matrix(root, sources, wrong);
    if let Some(fault) = entry_mut(root, "fault")
        && Profile::ALL.iter().any(|(_, name, _)| text_of(fault) == Some(name))
    {
        fault.value = Value::List(vec![table(fault.origin, [("profile", fault.clone())])]);
    }
    as_list(entry_mut(root, "expect"));
    as_list(entry_mut(root, "append").and_then(|added| entry_mut(added, "expect")));
    if let Some(Value::Table(profiles)) = entry_mut(root, "profile").map(|it| &mut it.value) {
        profiles.values_mut().for_each(|it| expand(&mut it.settings, sources, wrong));
    }
}

fn as_list(settings: Option<&mut Settings>) {
    if let Some(settings) = settings.filter(|it| matches!(it.value, Value::Table(_))) {
        settings.value = Value::List(vec![settings.clone()]);
    }
}

/// Moves a setting from its short name to its path. Of several protocols, each may have a value of its own.
fn move_to(root: &mut Settings, name: &str, path: &str, field: Field, wrong: &mut Vec<Diagnostic>) {
    let several = entry_mut(root, "protocol").map(items_mut).unwrap_or_default();
    if let Some(key) = path.strip_prefix("protocol.").filter(|_| !several.is_empty()) {
        for protocol in several.iter_mut().filter(|it| it.get(key).is_none()) {
            // A protocol that is no table is an error of its own.
            let _ = splice(protocol, key, field.key, field.settings.clone());
        }
    } else if root.at(path).is_some() {
        let error = Diagnostic::new("E0106", format!("`{name}` is written twice"), field.key);
        wrong.push(error.label(format!("`{path}` is the same setting: keep one of them")));
    } else if let Err(reason) = splice(root, path, field.key, field.settings) {
        wrong.push(
            Diagnostic::new("E0105", format!("cannot set `{name}`"), field.key).label(reason),
        );
    }
}

/// Lays the short names that are left over the protocols that a merged document has.
pub(crate) fn hand_down(root: &mut Settings) {
    for (name, path) in SHORT {
        if let Some(field) = take(root, name) {
            // A protocol that is no table is an error of its own.
            let _ = splice(root, path, field.key, field.settings);
        }
    }
}

/// Writes `[matrix]` as the axes of `[sweep]`, in the order of the file.
fn matrix(root: &mut Settings, sources: &mut Sources, wrong: &mut Vec<Diagnostic>) {
    let Some(mut matrix) = take(root, "matrix") else { return };
    if !matches!(matrix.settings.value, Value::Table(_)) {
        let error = Diagnostic::new("E0301", "`matrix` must be a table", matrix.settings.origin);
        return wrong.push(error.label("write [matrix], and below it loss = [\"0%\", \"2%\"]"));
    }
    if let Some(mut excluded) = take(&mut matrix.settings, "exclude") {
        items_mut(&mut excluded.settings).iter_mut().for_each(by_paths);
        move_to(root, "exclude", "sweep.exclude", excluded, wrong);
    }
    let mut axes = leaves("", &matrix.settings);
    axes.sort_by_key(|(_, field)| sources.find(field.key).map(|(_, span)| span.start));
    let axes = axes.into_iter().map(|(name, Field { key, settings })| {
        (
            path_for_value(&name, settings),
            Field { key: sources.again(*key), settings: settings.clone() },
        )
    });
    matrix.settings.value = Value::Table(axes.collect());
    move_to(root, "matrix", "sweep.over", matrix, wrong);
}

fn path_for_value(name: &str, value: &Settings) -> String {
    if name == "protocol" && is_names(value) { "protocol.kind" } else { path_in_file(name) }
        .to_owned()
}

/// Gives the settings of a condition their paths.
pub(crate) fn by_paths(condition: &mut Settings) {
    let Value::Table(fields) = &mut condition.value else { return };
    let named = std::mem::take(fields).into_iter();
    *fields = named.map(|(name, field)| (path_for_value(&name, &field.settings), field)).collect();
}

/// The names of the regions of a document.
pub(crate) fn regions(root: &Settings) -> Vec<String> {
    match root.at("network.regions").map(|it| &it.value) {
        Some(Value::Table(regions)) => regions.keys().cloned().collect(),
        Some(Value::List(names)) => names.iter().filter_map(text_of).map(str::to_owned).collect(),
        _ => super::regions::other_sites(root),
    }
}

/// Makes an axis of each fault whose target is `each region`.
pub(crate) fn each_region(root: &mut Settings, wrong: &mut Vec<Diagnostic>) {
    let regions = regions(root);
    let mut axes = BTreeMap::new();
    let faults = entry_mut(root, "fault").map(items_mut).unwrap_or_default();
    for (place, fault) in faults.iter_mut().enumerate() {
        let target = entry_mut(fault, "target").filter(|it| text_of(it) == Some(EACH_REGION));
        let Some(target) = target else { continue };
        let origin = target.origin;
        if regions.is_empty() {
            let error = Diagnostic::new("E0111", "`each region` needs one list of regions", origin);
            wrong.push(error.label("write regions = [\"frankfurt\", \"dallas\", \"tokyo\"]"));
            // One error is enough.
            *target = word("all", origin);
            continue;
        }
        let value = Value::List(regions.iter().map(|name| word(name, origin)).collect());
        let settings = Settings { value, origin };
        axes.insert(format!("fault[{place}].target"), Field { key: origin, settings });
    }
    if !axes.is_empty() {
        let over = Settings { value: Value::Table(axes), origin: Origin(0) };
        let added = table(root.origin, [("sweep", table(Origin(0), [("over", over)]))]);
        *root = crate::base::document::merge(added, root.clone());
    }
}

/// Writes out the faults of one point: `lie`, `kill` and `stop`, `for` on a crash, and a region or a number as a target.
pub(crate) fn faults(root: &mut Settings) {
    let regions = regions(root);
    for fault in entry_mut(root, "fault").map(items_mut).unwrap_or_default() {
        if let Some(kind) = entry_mut(fault, "kind").filter(|it| text_of(it) == Some(LIE)) {
            *kind = word(FaultKind::Corrupt.name(), kind.origin);
        }
        if let Some(how) = fault.get("kind").filter(|it| text_of(it).is_some_and(is_exit)).cloned()
        {
            // `fault` is a table, so both succeed.
            let _ = splice(fault, "kind", how.origin, word(FaultKind::Crash.name(), how.origin));
            let _ = splice(fault, "how", how.origin, how);
        }
        let info = fault.get("kind").and_then(text_of).and_then(kind);
        if info.is_some_and(|info| info.knobs.contains(&"restart_after"))
            && fault.get("restart_after").is_none()
            && let Some(lasts) = take(fault, "for")
        {
            let _ = splice(fault, "restart_after", lasts.key, lasts.settings);
        }
        for key in ["target", "from", "to"] {
            let Some(target) = entry_mut(fault, key) else { continue };
            if let Value::Integer(count) = target.value {
                *target = word(&format!("{count} random"), target.origin);
            }
            as_zone(target, &regions);
        }
        for group in entry_mut(fault, "groups").map(items_mut).unwrap_or_default() {
            as_zone(group, &regions);
        }
    }
}

/// Replaces the name of a site or a region by its sites. One that is called like a role, such as `all`, still needs its
/// `zone`.
fn as_zone(target: &mut Settings, sites: &[String]) {
    let mut all = Vec::new();
    for one in super::regions::one_or_more(target) {
        let name = text_of(one).filter(|it| it.parse::<sim_core::target::Target>().is_err());
        let inside =
            sites.iter().filter(|site| name == Some(site) || name == Some(region_of(site)));
        let zones = Vec::from_iter(inside.map(|site| word(&format!("zone {site}"), one.origin)));
        all.extend(if zones.is_empty() { vec![one.clone()] } else { zones });
    }

    let is_single = all.len() == 1 && !matches!(target.value, Value::List(_));
    target.value = if is_single { all.remove(0).value } else { Value::List(all) };
}

/// Whether `WORD=VALUE` on the command line has a meaning of its own, so that it cannot stand for a key of the
/// protocol or the workload.
pub(crate) fn is_reserved(word: &str) -> bool {
    crate::systems::is_scenario_key(word)
        || path_of(word) != word
        || ["at", "for", "every", "until", "lie", "kill", "stop", "tolerates"].contains(&word)
        || FaultKind::ALL.iter().any(|info| info.name == word)
}
