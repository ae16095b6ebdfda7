//! The keys that a plain word can have, and the other names by which people know them.

use serde_json::{Map, Value as Json};
use sim_core::fault::FaultKind;
use sim_core::simulation::Entry;
use sim_core::workload::Pace;

use crate::base::setting_names::{SHORT, first_step};
use crate::load::form::is_reserved;
use crate::load::variant::accepts;
use crate::load::{flags, schema};
use crate::systems;

/// The word for a link that is cut in both directions: `cut=frankfurt:london`.
pub(crate) const CUT: &str = "cut";

/// The number of nodes without those that only serve the agents.
pub(crate) const AGENTS: &str = "agents";

/// Terms that screens print or that the field uses, with what they stand for. Of several rows with one term, the
/// first that the protocol has applies.
const SYNONYMS: [(&str, &str); 30] = [
    ("byzantine liars traitors malicious", "lie"),
    ("crashes", "crash"),
    ("freeze", "pause"),
    ("rolling_restart rolling_upgrade rollout", "deploy"),
    ("isolate", "partition"),
    ("slow", "slow-node"),
    ("slow_disk", "disk-slow"),
    ("fsync", "sync"),
    ("cpu cpu_per_message", "message_cost"),
    ("fifo", "network.fifo"),
    ("skew clock_skew", "clock.offset"),
    ("drop packet_loss", "loss"),
    ("rtt round_trips", "round_trip"),
    ("load qps rps", "rate"),
    ("patience", "liveness_timeout"),
    ("retry_after client_timeout", "timeout"),
    ("n rf replicas replication_factor", "protocol.copies"),
    ("n replicas servers", "nodes"),
    ("r", "protocol.read_quorum"),
    ("w", "protocol.write_quorum"),
    ("f", "tolerates"),
    ("leader", "protocol.first_leader"),
    ("accuracy", "workload.truth.competence"),
    ("thinking", "protocol.takes"),
    ("runs", "seeds"),
    ("preset", "like"),
    ("layout", "network.layout"),
    ("zones", "network.zones"),
    ("witness arbiter", "network.witness"),
    ("failover_priority", "protocol.priority"),
];

/// Other names of the values that settings list.
const VALUE_SYNONYMS: [(&str, &str); 5] = [
    ("agent-impersonation", "impersonation"),
    ("message-tampering", "tampering"),
    ("unauthorized-access", "overreach"),
    ("unauthorised-access", "overreach"),
    ("information-leakage", "eavesdropping"),
];

/// A word in lower case, without the separators of its parts.
fn folded(word: &str) -> String {
    word.replace(['-', '_', ' '], "").to_ascii_lowercase()
}

/// What a term can stand for, with `-` or `_` between its parts.
pub(crate) fn synonyms(term: &str) -> impl Iterator<Item = &'static str> {
    let term = term.replace('-', "_");
    let rows = SYNONYMS.iter().filter(move |(terms, _)| terms.split(' ').any(|it| it == term));
    rows.map(|(_, meaning)| *meaning)
}

/// The keys of one protocol and of its workload.
#[derive(Default)]
pub(crate) struct Vocabulary {
    /// The path and the schema of each key, and of the keys of its tables.
    keys: Vec<(String, Json)>,
    /// The path and the description of each key of a table.
    #[cfg_attr(not(feature = "command-line"), expect(dead_code, reason = "`explain` reads it"))]
    pub(crate) inner_keys: Vec<(String, String)>,
    /// The system whose preset the scenario has.
    pub(crate) system: Option<&'static str>,
}

impl Vocabulary {
    pub(crate) fn of(entry: &Entry) -> Self {
        let (sections, definitions) = schema::own_keys(entry);
        let (mut keys, mut inner_keys) = (Vec::new(), Vec::new());
        for (section, own) in ["protocol", "workload"].into_iter().zip(&sections) {
            for (key, schema) in own {
                let schema = resolved(schema, &definitions);
                keys.push((format!("{section}.{key}"), schema.clone()));
                for (inner, schema) in schema["properties"].as_object().into_iter().flatten() {
                    let description = schema["description"].as_str().unwrap_or_default();
                    inner_keys.push((format!("{key}.{inner}"), description.replace('\n', " ")));
                    let schema = resolved(schema, &definitions).clone();
                    keys.push((format!("{section}.{key}.{inner}"), schema));
                }
            }
        }
        let common = Pace::KEYS.iter().map(|key| format!("workload.{key}"));
        let common = common.chain(["protocol.mutant", "adversary.strategy"].map(str::to_owned));
        keys.extend(common.map(|path| (path, Json::Null)));
        Self { keys, inner_keys, system: None }
    }

    /// Adds the keys of another protocol.
    pub(crate) fn extend(&mut self, other: Self) {
        self.keys.extend(other.keys);
        self.system = None;
    }

    fn schema(&self, path: &str) -> Option<&Json> {
        self.keys.iter().find(|(known, _)| known == path).map(|(_, schema)| schema)
    }

    /// The section of a key that is written without one.
    pub(crate) fn section(&self, key: &str) -> Option<&'static str> {
        let has_key = |section: &&str| self.schema(&format!("{section}.{key}")).is_some();
        ["protocol", "adversary", "workload"].into_iter().find(has_key)
    }

    fn knows(&self, key: &str) -> bool {
        let head = first_step(key);
        is_reserved(head) || [CUT, AGENTS].contains(&head) || self.section(head).is_some()
    }

    /// The key that an unknown one stands for. A known key keeps its meaning, so it has none.
    pub(crate) fn translate(&self, key: &str) -> Option<String> {
        if self.knows(key) {
            return None;
        }
        if let Some(spelling) =
            [key.replace('-', "_"), key.replace('_', "-")].into_iter().find(|it| self.knows(it))
        {
            return Some(spelling);
        }
        let is_own = |path: &str| ["protocol", "workload"].contains(&first_step(path));
        if let Some(meaning) = synonyms(key).find(|it| !is_own(it) || self.schema(it).is_some()) {
            return Some(meaning.to_owned());
        }
        let head = first_step(key);
        let mut nested = self.keys.iter().filter(|(path, _)| path.split('.').nth(2) == Some(head));
        let (path, _) = nested.next().filter(|_| nested.next().is_none())?;
        Some(format!("{path}{}", &key[head.len()..]))
    }

    /// The path of a system's own flag that is spelt like a key, but means something else: `election-timeout` can be
    /// the shortest of a range. A flag also gets the values that the key cannot take, such as `acks=-1`.
    pub(crate) fn flag(&self, key: &str, values: &str) -> Option<String> {
        let system = self.system?;
        let (flag, entry) = (flags::find(system, key)?, systems::protocol(system)?);
        let is_respelt = !self.knows(key) && self.knows(&key.replace('-', "_"));
        let is_converted = is_respelt && values.split(',').all(|value| flag.converts(value));

        let meant = self.translate(key).unwrap_or_else(|| key.to_owned());
        let own = meant.strip_prefix("protocol.").unwrap_or(&meant);
        // A store derives a number from `all`.
        let is_refused = |value: &str| value != "all" && !accepts(entry, own, value);
        let needs_flag = self.section(own) == Some("protocol")
            && values.split(',').all(|value| flag.reads(value))
            && values.split(',').any(is_refused);
        let is_own = systems::find(system)?.own_words.contains(&key.to_lowercase().as_str())
            && values.split(',').all(|value| flag.reads(value));
        (is_converted || needs_flag || is_own).then(|| format!("{system}.{key}"))
    }

    /// The key that a word with two meanings stands for. `skew` is the offset of the clocks if it is a time, and else
    /// the exponent of the keys of a store.
    pub(crate) fn by_value(&self, key: &str, value: &str) -> Option<String> {
        if key != "skew" || self.section(key) == Some("protocol") {
            return None;
        }
        if value.contains(char::is_alphabetic) && value.parse::<f64>().is_err() {
            return Some("clock.offset".to_owned());
        }
        // Elsewhere a whole number is rather a time that lacks its unit.
        (self.section(key).is_some() || value.contains('.')).then(|| key.to_owned())
    }

    /// Whether a setting takes any text, so that a value which looks like a time is none.
    pub(crate) fn takes_text(&self, path: &str) -> bool {
        let schema = self.schema(path).map(Json::to_string).unwrap_or_default();
        ["name", "title", "answer", "known", "network.regions"].contains(&path)
            || schema.contains("\"string\"") && !schema.contains("\"pattern\"")
    }

    /// Whether a setting takes a list of values of a type of their own.
    pub(crate) fn takes_tables(&self, path: &str) -> bool {
        self.schema(path).is_some_and(|schema| schema["items"]["$ref"].is_string())
    }

    /// The listed value of a setting that a word stands for, whatever its case and separators: `OR-Set` is `or-set`.
    pub(crate) fn listed(&self, path: &str, word: &str) -> Option<&str> {
        let mut values: Vec<&str> = Vec::new();
        // Several protocols may have the same key.
        for (_, schema) in self.keys.iter().filter(|(known, _)| known == path) {
            for choice in schema["oneOf"].as_array().into_iter().flatten().chain([schema]) {
                values.extend(choice["const"].as_str());
                values.extend(
                    choice["enum"].as_array().into_iter().flatten().filter_map(Json::as_str),
                );
            }
        }
        if let Some(place) = values.iter().position(|value| *value == word) {
            return Some(values[place]);
        }

        let word = folded(word);
        let is_synonym = |value: &str| {
            VALUE_SYNONYMS.iter().any(|(term, meaning)| *meaning == value && folded(term) == word)
        };
        values.into_iter().find(|value| folded(value) == word || is_synonym(value))
    }

    /// All keys that a word can have.
    pub(crate) fn names(&self) -> Vec<&str> {
        let mut names: Vec<&str> = SHORT.iter().map(|(name, _)| *name).collect();
        names.extend(FaultKind::ALL.iter().map(|info| info.name));
        names.extend(["kill", "stop", CUT, AGENTS]);
        names.extend(self.keys.iter().filter_map(|(path, _)| path.rsplit('.').next()));
        names.extend(SYNONYMS.iter().flat_map(|(terms, _)| terms.split(' ')));
        names
    }
}

/// The definition that a schema refers to, also if it is optional; or else the schema itself.
fn resolved<'a>(schema: &'a Json, definitions: &'a Map<String, Json>) -> &'a Json {
    let holders = [schema, &schema["allOf"][0], &schema["anyOf"][0]];
    let name = holders.iter().find_map(|it| it["$ref"].as_str()?.rsplit('/').next());
    name.and_then(|name| definitions.get(name)).unwrap_or(schema)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_synonym_leads_to_a_known_key_and_hides_none() {
        let all: Vec<Vocabulary> = protocols::REGISTRY.iter().map(Vocabulary::of).collect();
        for (terms, meaning) in SYNONYMS {
            for term in terms.split(' ') {
                let is_meant = |it: &Vocabulary| it.translate(term).as_deref() == Some(meaning);
                assert!(all.iter().any(|it| is_meant(it) && it.knows(meaning)), "{term}");
            }
        }
        for vocabulary in &all {
            for key in vocabulary.keys.iter().filter_map(|(path, _)| path.split('.').nth(1)) {
                assert_eq!(vocabulary.translate(key), None, "{key}");
            }
        }
    }
}
