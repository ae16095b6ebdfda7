//! Named variants of a protocol: `label` in a `[[protocol]]` table, or a word such as `raft:batch=1:label=unbatched`.

use std::path::Path;

use records::guard::shielded;
use serde_json::json;
use sim_core::settings::{Settings, Value};
use sim_core::setup::Setup;
use sim_core::simulation::Entry;
use sim_core::time::Duration;

use crate::base::diagnostic::{Diagnostic, clean};
use crate::base::document::{entry_mut, merge, splice, take, text_of};
use crate::base::edit::Edit;
use crate::base::registry;
use crate::base::setting_names::{first_step, path_in_file, path_of};
use crate::base::values::settings;
use crate::load::flags;
use crate::load::identity::RESOLVED_FROM;
use crate::load::own_keys::schemas;
use crate::load::vocabulary::Vocabulary;
use crate::systems;

pub(crate) const LABEL: &str = "label";

/// The key of a `[[protocol]]` table for its settings in other sections.
pub(crate) const SET: &str = "set";

/// The sections that it can change.
const SECTIONS: [&str; 8] =
    ["workload", "network", "disk", "cost", "clock", "adversary", "limits", "horizon"];

/// A protocol or a system, with settings that apply to it alone.
pub(crate) struct Variant<'a> {
    pub(crate) base: &'a str,
    entry: &'static Entry,
    settings: Vec<(&'a str, &'a str)>,
}

impl<'a> Variant<'a> {
    /// `None` if the word is anything else.
    pub(crate) fn of(word: &'a str) -> Option<Self> {
        let (base, rest) = word.split_once(':')?;
        let entry = registry::entries()
            .iter()
            .find(|it| it.name == base)
            .or_else(|| systems::protocol(base))?;
        let settings = rest.split(':').map(|it| it.split_once('=')).collect::<Option<_>>()?;
        (!Path::new(word).exists()).then_some(Self { base, entry, settings })
    }

    /// Its name in tables and charts.
    pub(crate) fn label(&self) -> String {
        let mut label = self.base.to_owned();
        for (key, value) in &self.settings {
            if *key == LABEL {
                return (*value).to_owned();
            }
            label += &format!(" {key}={value}");
        }
        label
    }

    pub(crate) fn edits(&self) -> Vec<Edit> {
        let mut edits = vec![Edit::new(&format!("protocol.{LABEL}"), &json!(self.label()))];
        for (key, value) in self.settings.iter().filter(|(key, _)| *key != LABEL) {
            edits.push(Edit::of_text(&self.path(key, value), value));
        }
        edits
    }

    /// The system whose preset it has.
    pub(crate) fn system(&self) -> Option<&'static str> {
        let like = self.settings.iter().rfind(|(key, _)| path_of(key) == "protocol.like");
        systems::find(like.map_or(self.base, |(_, name)| name)).map(|system| system.name)
    }

    /// The setting that a key stands for: the protocol's own if that takes the value, or else what it is as a plain word.
    fn path(&self, key: &str, value: &str) -> String {
        let is_own = schemas(self.entry).contains_key(key);
        if is_own && accepts(self.entry, key, value) {
            return format!("protocol.{key}");
        }
        if let Some(system) = self.system()
            && flags::find(system, key).is_some_and(|flag| !is_own || flag.reads(value))
        {
            return format!("{system}.{key}");
        }

        let vocabulary = Vocabulary::of(self.entry);
        let meant = vocabulary.by_value(key, value).or_else(|| vocabulary.translate(key));
        let key = meant.as_deref().unwrap_or(key);
        if path_of(key) != key || key.contains('.') {
            return key.to_owned();
        }
        format!("{}.{key}", vocabulary.section(key).unwrap_or("protocol"))
    }
}

/// Whether a key of a protocol takes a value of this form, as the command line writes it.
pub(crate) fn accepts(entry: &Entry, key: &str, value: &str) -> bool {
    let read = toml::from_str::<serde_json::Value>(&format!("it = {value}"));
    let value = read.map_or_else(|_| json!(value), |mut table| table["it"].take());
    let (protocol, setup) = (settings(&json!({ key: value })), Setup::new(1, Duration::LONGEST));
    // A panic comes from a value that was read.
    let built = shielded(|| (entry.build)(&protocol, &Settings::empty(), setup));
    !matches!(built, Ok(Err(_)))
}

/// Moves the settings in the table `set` of `[protocol]` to their paths.
pub(crate) fn apply(root: &mut Settings, entry: &Entry, errors: &mut Vec<Diagnostic>) {
    let protocol = entry_mut(root, "protocol").filter(|_| !schemas(entry).contains_key(SET));
    let Some(table) = protocol.and_then(|protocol| take(protocol, SET)) else { return };
    let invalid =
        |origin, label: String| Diagnostic::new("E0110", "invalid `set`", origin).label(label);
    let Value::Table(fields) = table.settings.value else {
        return errors.push(invalid(table.key, "write set = { sync = \"0ms\" }".to_owned()));
    };

    for (name, field) in fields {
        let path = path_in_file(&name);
        let section = first_step(path);
        if !SECTIONS.contains(&section) && systems::find(section).is_none() {
            let label = format!("a protocol can have its own {} and flags", SECTIONS.join(", "));
            errors.push(invalid(field.key, label));
            continue;
        }
        // Unquoted dots make tables, which keep the other keys of their sections.
        let value = match root.at(path) {
            Some(common) if !path.contains('.') => merge(common.clone(), field.settings),
            _ => field.settings,
        };
        if let Err(reason) = splice(root, path, field.key, value) {
            errors.push(invalid(field.key, clean(&reason)));
        }
    }
}

/// A protocol that has a key `label` keeps it.
fn takes_label(entry: &Entry) -> bool {
    !schemas(entry).contains_key(LABEL)
}

/// The keys of `[protocol]` that the protocol reads itself.
pub(crate) fn config(protocol: &Settings, entry: &Entry) -> Settings {
    let mut general = vec!["kind", "nodes", "mutant"];
    let keys = schemas(entry);
    general.extend([LABEL, SET].into_iter().filter(|key| !keys.contains_key(*key)));
    general.extend((!entry.presets.is_empty()).then_some(RESOLVED_FROM));
    protocol.split(&general).1
}

/// The label of a point's document.
pub(crate) fn label(
    root: &Settings,
    entry: &Entry,
    errors: &mut Vec<Diagnostic>,
) -> Option<String> {
    let written = root.get("protocol")?.get(LABEL).filter(|_| takes_label(entry))?;
    let label = text_of(written).map(str::trim).filter(|it| !it.is_empty());
    if label.is_none() {
        let error = Diagnostic::new("E0110", "`label` must be a text", written.origin);
        errors.push(error.label("write label = \"unbatched\""));
    }
    label.map(clean)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(0), failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn a_label_stays_text(label in "[^:]{0,12}", batch in 1..999) {
            let word = format!("raft:batch={batch}:label={label}:sync=0ms");
            let arguments = Vec::from_iter(Variant::of(&word).unwrap().edits().iter().map(Edit::to_string));
            let read: serde_json::Value = toml::from_str(&arguments[0]).unwrap();
            prop_assert_eq!(&read["protocol"][LABEL], &json!(label));
            prop_assert_eq!(&arguments[1..], [format!("protocol.batch={batch}"), "sync=0ms".to_owned()]);
        }

        #[test]
        fn other_words_are_no_variants(word in "(protocol:|catalog:|cut=a:|nodes=1..9:)\\PC{0,9}|raft:[a-z]{0,5}") {
            prop_assert!(Variant::of(&word).is_none());
        }
    }
}
