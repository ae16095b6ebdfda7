//! Settings with two names: a current one, and the one under which results are stored.
//!
//! Files and arguments may use either. Once read, a setting has its stored name only, and so it has
//! in everything that is written: stored folders and their ids stay valid.

use std::collections::BTreeMap;

use sim_core::settings::{Field, Origin, Settings, Value};

/// The current path of each of these settings, and its stored path.
pub(crate) const NAMES: [(&str, &str); 2] =
    [("liveness_timeout", "patience"), ("limits.fault_events", "limits.strikes")];

/// Settings with a short name, at the top of a file, in its matrix and on the command line.
pub(crate) const SHORT: [(&str, &str); 18] = [
    ("batch", "protocol.batch"),
    ("bug", "protocol.mutant"),
    ("clients", "workload.clients"),
    ("duration", "horizon"),
    ("keys", "workload.keys"),
    ("latency", "network.latency"),
    ("like", "protocol.like"),
    ("loss", "network.loss"),
    ("message_cost", "cost.receive"),
    ("nodes", "protocol.nodes"),
    ("rate", "workload.rate"),
    ("reads", "workload.reads"),
    ("regions", "network.regions"),
    ("round_trip", "network.round_trip"),
    ("seeds", "sweep.seeds"),
    ("sync", "disk.sync"),
    ("timeout", "workload.timeout"),
    ("uplink", "cost.bytes_per_second"),
];

/// Further short names, at the top of a file and in its matrix. On the command line they give way to the
/// keys of a protocol.
pub(crate) const SHORT_IN_FILES: [(&str, &str); 15] = [
    ("client_batch", "workload.client_batch"),
    ("client_downlink", "workload.client_downlink"),
    ("client_uplink", "workload.client_uplink"),
    ("cores", "workload.cores"),
    ("downlink", "workload.downlink"),
    ("kilobyte_cost", "workload.kilobyte_cost"),
    ("payload", "workload.payload"),
    ("send_cost", "workload.send_cost"),
    ("tcp", "workload.tcp"),
    ("tcp_slow_start_after_idle", "workload.tcp_slow_start_after_idle"),
    ("tcp_window", "workload.tcp_window"),
    ("warm_up", "workload.warm_up"),
    ("layout", "network.layout"),
    ("witness", "network.witness"),
    ("zones", "network.zones"),
];

/// The path of a key in a file, by either kind of short name.
pub(crate) fn path_in_file(name: &str) -> &str {
    SHORT_IN_FILES
        .iter()
        .find(|(short, _)| *short == name)
        .map_or_else(|| stored(name), |(_, path)| path)
}

/// The name of a setting for people: its short one, or else its path.
pub(crate) fn short_setting(path: &str) -> &str {
    SHORT.iter().find(|(_, long)| *long == path).map_or(path, |(name, _)| name)
}

/// One setting that was written under both of its names in one table.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct WrittenTwice {
    /// The current name and the stored one.
    pub names: (&'static str, &'static str),
    /// Where each of them was written.
    pub places: (Origin, Origin),
}

/// The stored path of a setting.
pub(crate) fn stored(path: &str) -> &str {
    NAMES
        .iter()
        .chain(&SHORT)
        .find(|(current, _)| *current == path)
        .map_or(path, |(_, stored)| stored)
}

/// A message in the names that were used in the line of text that it is about.
pub(crate) fn as_written(message: &str, line: &str) -> String {
    let used = NAMES.iter().filter(|(current, _)| line.contains(last_step(current)));
    used.fold(message.to_owned(), |message, (current, stored)| {
        message.replace(&format!("`{stored}`"), &format!("`{current}`"))
    })
}

fn last_step(path: &str) -> &str {
    path.rsplit('.').next().unwrap_or(path)
}

/// Gives every setting of a document its stored name: in its profiles and in the tables whose keys
/// are paths, too. Returns those that were written under both names.
pub(crate) fn unify(document: &mut Settings) -> Vec<WrittenTwice> {
    let mut twice = Vec::new();
    unify_document(document, &mut twice);
    twice
}

fn unify_document(document: &mut Settings, twice: &mut Vec<WrittenTwice>) {
    unify_nested(document, twice);
    let Value::Table(fields) = &mut document.value else { return };
    let mut inside = |key: &str, visit: &mut dyn FnMut(&mut Settings)| {
        if let Some(field) = fields.get_mut(key) {
            visit(&mut field.settings);
        }
    };
    inside("append", &mut |added| unify_document(added, twice));
    inside("profile", &mut |profiles| {
        each(profiles, &mut |profile| unify_document(profile, twice));
    });
    inside("expect", &mut |expectations| {
        each(expectations, &mut |expectation| {
            if let Value::Table(keys) = &mut expectation.value
                && let Some(condition) = keys.get_mut("where")
            {
                unify_paths(&mut condition.settings, twice);
            }
        });
    });
    inside("sweep", &mut |sweep| {
        let Value::Table(keys) = &mut sweep.value else { return };
        if let Some(axes) = keys.get_mut("over") {
            unify_nested(&mut axes.settings, twice);
            unify_paths(&mut axes.settings, twice);
        }
        if let Some(excluded) = keys.get_mut("exclude") {
            each(&mut excluded.settings, &mut |condition| unify_paths(condition, twice));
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
fn unify_nested(root: &mut Settings, twice: &mut Vec<WrittenTwice>) {
    for names in NAMES {
        let (current, stored) = names;
        let mut table = &mut *root;
        let mut steps = current.split('.').peekable();
        while let Some(step) = steps.next() {
            let Value::Table(fields) = &mut table.value else { break };
            if steps.peek().is_none() {
                rename(fields, (step, last_step(stored)), names, twice);
                break;
            }
            let Some(field) = fields.get_mut(step) else { break };
            table = &mut field.settings;
        }
    }
}

/// Renames settings in a table whose keys are paths.
fn unify_paths(table: &mut Settings, twice: &mut Vec<WrittenTwice>) {
    let Value::Table(fields) = &mut table.value else { return };
    for names in NAMES {
        rename(fields, names, names, twice);
    }
}

fn rename(
    fields: &mut BTreeMap<String, Field>,
    (current, stored): (&str, &str),
    names: (&'static str, &'static str),
    twice: &mut Vec<WrittenTwice>,
) {
    let Some(field) = fields.remove(current) else { return };
    let place = field.key;
    if let Some(other) = fields.insert(stored.to_owned(), field) {
        twice.push(WrittenTwice { names, places: (place, other.key) });
    }
}

/// Settings that take a list: `a,b` is one value of them, and `a,b;a,c` are two.
pub(crate) const LISTS: [&str; 34] = [
    "team",
    "workload.truth.competence",
    "workload.values",
    "workload.panel",
    "workload.cascade",
    "workload.thinking",
    "workload.tokens",
    "workload.price",
    "workload.call_errors",
    "workload.call_hangs",
    "workload.provider",
    "workload.ask",
    "workload.misleading",
    "workload.members",
    "workload.tools",
    "protocol.ties_to",
    "protocol.roster",
    "protocol.voters.weights",
    "protocol.voters.veto",
    "protocol.environment",
    "protocol.voters",
    "protocol.priority",
    "protocol.sync_priority",
    "protocol.voting_power",
    "protocol.nosync",
    "protocol.without_data",
    "network.layout",
    "network.witness",
    "network.zones",
    "network.regions",
    "workload.options",
    "workload.opinions",
    "adversary.messages",
    "check",
];

/// The first key of a path.
pub(crate) fn first_step(path: &str) -> &str {
    path.split(['.', '[']).next().unwrap_or(path)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::sources::Sources;

    fn read(text: &str) -> (Settings, Vec<WrittenTwice>) {
        let mut sources = Sources::default();
        let source = sources.add("a.toml", text);
        let mut settings = sources.parse(source).unwrap_or_else(|_| panic!("no TOML: {text}"));
        let twice = unify(&mut settings);
        (settings, twice)
    }

    #[test]
    fn a_setting_has_its_stored_name_wherever_it_was_written() {
        let (settings, twice) = read(
            "liveness_timeout = \"1s\"\n[limits]\nfault_events = 2\n\
             [profile.ci]\nliveness_timeout = \"3s\"\nlimits.fault_events = 4\n\
             [sweep]\nover.limits.fault_events = [5]\nover.\"liveness_timeout\" = [\"6s\"]\n\
             exclude = [{ \"limits.fault_events\" = 5 }]\n\
             [[expect]]\nwhere = { \"limits.fault_events\" = 5 }\n",
        );
        assert_eq!(twice, []);
        for path in [
            "patience",
            "limits.strikes",
            "profile.ci.patience",
            "profile.ci.limits.strikes",
            "sweep.over.limits.strikes",
            "sweep.over.patience",
        ] {
            assert!(settings.at(path).is_some(), "{path}");
        }
        for table in ["sweep.exclude[0]", "expect[0].where"] {
            let table = settings.at(table).expect("a table");
            assert!(table.get("limits.strikes").is_some(), "{table:?}");
        }
    }

    #[test]
    fn a_key_of_that_name_in_another_table_is_another_setting() {
        let text = "[protocol]\nliveness_timeout = 1\n[workload]\nfault_events = 2\n";
        let (settings, _) = read(text);
        assert!(settings.at("protocol.liveness_timeout").is_some());
        assert!(settings.at("workload.fault_events").is_some());
    }

    #[test]
    fn both_names_in_one_table_are_reported_with_both_places() {
        let (_, twice) = read("patience = \"1s\"\nliveness_timeout = \"1s\"\n");
        assert_eq!(twice.len(), 1);
        assert_ne!(twice[0].places.0, twice[0].places.1);
    }

    #[test]
    fn a_message_uses_the_name_that_was_written() {
        let message = "wrong value for `limits.strikes`";
        assert_eq!(as_written(message, "strikes = -1"), message);
        let current = "wrong value for `limits.fault_events`";
        assert_eq!(as_written(message, "fault_events = -1"), current);
    }
}
