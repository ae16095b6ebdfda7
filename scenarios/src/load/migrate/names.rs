//! Settings that were stored under other names up to 0.1.9.

use std::collections::BTreeMap;

use sim_core::settings::{Field, Origin, Settings, Value};

use crate::base::diagnostic::Diagnostic;
use crate::base::sources::Sources;

/// The old path of each, and today's.
const RENAMED: [(&str, &str); 2] =
    [("patience", "liveness_timeout"), ("limits.strikes", "limits.fault_events")];

/// One setting that was written under both of its names in one table.
struct WrittenTwice {
    /// The old name and today's.
    names: (&'static str, &'static str),
    /// Where each of them was written.
    places: (Origin, Origin),
}

/// Today's path of a setting that an edit names.
pub(crate) fn current(path: &str) -> &str {
    RENAMED.iter().find(|(old, _)| *old == path).map_or(path, |(_, current)| current)
}

/// Gives each setting today's name: also in profiles, and in the tables whose keys are paths. Refuses one that has both.
pub(crate) fn rename(document: &mut Settings, sources: &Sources, errors: &mut Vec<Diagnostic>) {
    let mut twice = Vec::new();
    rename_in_document(document, &mut twice);

    for WrittenTwice { names: (old, current), places: (there, here) } in twice {
        let title = format!("`{current}` is written twice");
        let label =
            format!("`{old}` ({}) is another name of this setting", sources.describe(there));
        errors.push(Diagnostic::new("E0106", title, here).label(label));
    }
}

fn last_step(path: &str) -> &str {
    path.rsplit('.').next().unwrap_or(path)
}

fn rename_in_document(document: &mut Settings, twice: &mut Vec<WrittenTwice>) {
    rename_nested(document, twice);
    let Value::Table(fields) = &mut document.value else { return };
    let mut inside = |key: &str, visit: &mut dyn FnMut(&mut Settings)| {
        if let Some(field) = fields.get_mut(key) {
            visit(&mut field.settings);
        }
    };
    inside("append", &mut |added| rename_in_document(added, twice));
    inside("profile", &mut |profiles| {
        each(profiles, &mut |profile| rename_in_document(profile, twice));
    });
    inside("expect", &mut |expectations| {
        each(expectations, &mut |expectation| {
            if let Value::Table(keys) = &mut expectation.value
                && let Some(condition) = keys.get_mut("where")
            {
                rename_paths(&mut condition.settings, twice);
            }
        });
    });
    inside("sweep", &mut |sweep| {
        let Value::Table(keys) = &mut sweep.value else { return };
        if let Some(axes) = keys.get_mut("over") {
            rename_nested(&mut axes.settings, twice);
            rename_paths(&mut axes.settings, twice);
        }
        if let Some(points) = keys.get_mut("point") {
            each(&mut points.settings, &mut |point| rename_in_point(point, twice));
        }
        if let Some(excluded) = keys.get_mut("exclude") {
            each(&mut excluded.settings, &mut |condition| rename_paths(condition, twice));
        }
    });
}

/// A listed point names settings in the keys of its tables, and in the items of `unset`.
fn rename_in_point(point: &mut Settings, twice: &mut Vec<WrittenTwice>) {
    each(point, &mut |part| {
        rename_paths(part, twice);
        if let Value::List(paths) = &mut part.value {
            for path in paths {
                if let Value::Text(path) = &mut path.value {
                    *path = current(path).to_owned();
                }
            }
        }
    });
}

/// Visits the entries of a list or table.
fn each(settings: &mut Settings, visit: &mut dyn FnMut(&mut Settings)) {
    match &mut settings.value {
        Value::List(items) => items.iter_mut().for_each(visit),
        Value::Table(fields) => fields.values_mut().for_each(|field| visit(&mut field.settings)),
        _ => {}
    }
}

/// Renames settings in a tree of tables.
fn rename_nested(root: &mut Settings, twice: &mut Vec<WrittenTwice>) {
    for names in RENAMED {
        let (old, current) = names;
        let mut table = &mut *root;
        let mut steps = old.split('.').peekable();
        while let Some(step) = steps.next() {
            let Value::Table(fields) = &mut table.value else { break };
            if steps.peek().is_none() {
                rename_key(fields, (step, last_step(current)), names, twice);
                break;
            }
            let Some(field) = fields.get_mut(step) else { break };
            table = &mut field.settings;
        }
    }
}

/// Renames settings in a table whose keys are paths.
fn rename_paths(table: &mut Settings, twice: &mut Vec<WrittenTwice>) {
    let Value::Table(fields) = &mut table.value else { return };
    for names in RENAMED {
        rename_key(fields, names, names, twice);
    }
}

fn rename_key(
    fields: &mut BTreeMap<String, Field>,
    (old, current): (&str, &str),
    names: (&'static str, &'static str),
    twice: &mut Vec<WrittenTwice>,
) {
    let Some(field) = fields.remove(old) else { return };
    let place = field.key;
    if let Some(other) = fields.insert(current.to_owned(), field) {
        twice.push(WrittenTwice { names, places: (place, other.key) });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Settings {
        let (mut sources, mut errors) = (Sources::default(), Vec::new());
        let source = sources.add("a.toml", text);
        let mut settings = sources.parse(source).unwrap_or_else(|_| panic!("no TOML: {text}"));
        rename(&mut settings, &sources, &mut errors);
        assert!(errors.is_empty());
        settings
    }

    #[test]
    fn a_setting_gets_todays_name_wherever_it_was_written() {
        let settings = read(
            "patience = \"1s\"\n[limits]\nstrikes = 2\n\
             [profile.ci]\npatience = \"3s\"\nlimits.strikes = 4\n\
             [sweep]\nover.limits.strikes = [5]\nover.\"patience\" = [\"6s\"]\n\
             exclude = [{ \"limits.strikes\" = 5 }]\n\
             [[expect]]\nwhere = { \"limits.strikes\" = 5 }\n",
        );
        for table in ["", "profile.ci.", "sweep.over."] {
            for (_, name) in RENAMED {
                assert!(settings.at(&format!("{table}{name}")).is_some(), "{table}{name}");
            }
        }
        for table in ["sweep.exclude[0]", "expect[0].where"] {
            let table = settings.at(table).expect("a table");
            assert!(table.get("limits.fault_events").is_some(), "{table:?}");
        }
    }

    #[test]
    fn a_listed_point_gets_todays_names() {
        let settings =
            read("[[sweep.point]]\nset = { patience = \"1s\" }\nunset = [\"limits.strikes\"]\n");
        assert!(settings.at("sweep.point[0].set.liveness_timeout").is_some());

        let unset: Option<Vec<String>> =
            crate::base::document::read_at(&settings, "sweep.point[0].unset");
        assert_eq!(unset, Some(vec!["limits.fault_events".to_owned()]));
    }

    #[test]
    fn a_key_of_that_name_in_another_table_is_another_setting() {
        let settings = read("[protocol]\npatience = 1\n[workload]\nstrikes = 2\n");
        assert!(settings.at("protocol.patience").is_some());
        assert!(settings.at("workload.strikes").is_some());
    }
}
