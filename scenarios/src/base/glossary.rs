//! The one table of words and their meanings, behind `synod explain`, the manual's glossary and the story of a failure.
//!
//! Protocols, faults, keys and metrics are defined where they are declared. The table has all other words.

use std::sync::LazyLock;

use sim_core::simulation::Entry;

/// What a word is, with the title of its part of the glossary.
pub(crate) const KINDS: [(&str, &str); 5] = [
    ("term", "Terms"),
    ("word", "Words of commands"),
    ("property", "Properties"),
    ("invariant", "Invariants"),
    ("heading", "Headings of tables"),
];

/// One meaning of a word.
pub(crate) struct Meaning {
    pub(crate) word: &'static str,
    pub(crate) kind: &'static str,
    /// The problems or protocols in which it has this meaning; empty for all.
    pub(crate) of: Vec<&'static str>,
    pub(crate) definition: &'static str,
}

#[cfg(feature = "command-line")]
impl Meaning {
    /// The definition, with where it holds.
    pub(crate) fn sentence(&self) -> String {
        match &self.of[..] {
            [] => self.definition.to_owned(),
            of => format!("in {}, {}", super::numbers::and(of), self.definition),
        }
    }
}

static MEANINGS: LazyLock<Vec<Meaning>> = LazyLock::new(|| {
    let mut meanings = Vec::new();
    for line in include_str!("glossary.tsv").lines().skip(1) {
        let [word, kind, of, definition] = Vec::from_iter(line.split('\t'))[..] else {
            unreachable!("a row of the glossary has four fields: {line}")
        };
        assert!(KINDS.iter().any(|(known, _)| *known == kind), "an unknown kind: {line}");
        meanings.push(Meaning { word, kind, of: of.split_terminator(',').collect(), definition });
    }
    meanings
});

pub(crate) fn all() -> &'static [Meaning] {
    &MEANINGS
}

/// What a property or an invariant of this protocol requires; `None` for one that a user has declared.
pub(crate) fn requirement(name: &str, entry: &Entry) -> Option<&'static str> {
    let is_property = entry.properties.contains(&name);
    let kind = if is_property { "property" } else { "invariant" };
    let is_meant = |it: &&Meaning| {
        let is_own = it.of.contains(&entry.problem) || !is_property && it.of.contains(&entry.name);
        it.word == name && it.kind == kind && (it.of.is_empty() || is_own)
    };
    all().iter().find(is_meant).map(|meaning| meaning.definition)
}
