//! Named variants of a protocol: `label` in a `[[protocol]]` table, or a word such as `raft:batch=1:label=unbatched`.

use std::path::Path;

use serde_json::json;
use sim_core::settings::Settings;
use sim_core::simulation::Entry;
use sim_core::workload::Pace;

use crate::base::diagnostic::{Diagnostic, clean};
use crate::base::document::text_of;
use crate::base::registry;
use crate::base::setting_names::stored;
use crate::base::values::inline;
use crate::load::defaults::schemas;
use crate::load::schema::own_keys;
use crate::load::systems;

pub(crate) const LABEL: &str = "label";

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

    /// Its settings as arguments of `--set`. A plain key is a short name, or else the protocol's or the workload's.
    pub(crate) fn arguments(&self) -> Vec<String> {
        let mut arguments = vec![format!("protocol.{LABEL}={}", inline(&json!(self.label())))];
        for (key, value) in self.settings.iter().filter(|(key, _)| *key != LABEL) {
            let is_own = schemas(self.entry).contains_key(*key);
            // A store's way to read is a word, and the workload's share of reads a number.
            let is_shared = stored(key) != *key
                && !(is_own && *key == "reads" && value.starts_with(char::is_alphabetic));
            let is_of_load =
                || Pace::KEYS.contains(key) || own_keys(self.entry).0[1].contains_key(*key);
            let path = if !is_own && super::flags::find(self.base, key).is_some() {
                format!("{}.{key}", self.base)
            } else if is_shared || key.contains('.') {
                stored(key).to_owned()
            } else if !is_own && is_of_load() {
                format!("workload.{key}")
            } else {
                format!("protocol.{key}")
            };
            arguments.push(format!("{path}={value}"));
        }
        arguments
    }
}

/// A protocol that has a key `label` keeps it.
fn takes_label(entry: &Entry) -> bool {
    !schemas(entry).contains_key(LABEL)
}

/// The keys of `[protocol]` that the protocol reads itself.
pub(crate) fn config(protocol: &Settings, entry: &Entry) -> Settings {
    let mut general = vec!["kind", "nodes", "mutant"];
    general.extend(takes_label(entry).then_some(LABEL));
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
            let arguments = Variant::of(&word).unwrap().arguments();
            let read: serde_json::Value = toml::from_str(&arguments[0]).unwrap();
            prop_assert_eq!(&read["protocol"][LABEL], &json!(label));
            prop_assert_eq!(&arguments[1..], [format!("protocol.batch={batch}"), "disk.sync=0ms".to_owned()]);
        }

        #[test]
        fn other_words_are_no_variants(word in "(protocol:|catalog:|cut=a:|nodes=1..9:)\\PC{0,9}|raft:[a-z]{0,5}") {
            prop_assert!(Variant::of(&word).is_none());
        }
    }
}
