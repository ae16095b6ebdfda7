//! Checks that each plain word of a release still stands for the same key, so that no new key takes it over.
//!
//! `tests/released/vocabulary.tsv` has a word with a value, its key, and the protocols and systems that read it so.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use rayon::prelude::*;

use super::{Baselines, Typed, read_with, vocabulary_of};
use crate::base::edit::Origin;
use crate::load::flags;
use crate::systems;

const FILE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/released/vocabulary.tsv");

/// The meaning of a word may depend on the kind of its value.
const VALUES: [&str; 2] = ["2", "100ms"];

/// The path that a word sets, or the kind of the fault that it adds.
fn key(subject: &str, word: &str, baselines: &Baselines) -> Option<String> {
    let typed = Typed { words: [subject, word].map(str::to_owned).into(), ..Typed::default() };
    let edits = read_with(&typed, &[], baselines).ok()?.edits;
    let edit =
        edits.all().find(|it| matches!(&it.origin, Origin::Words(parts) if !parts.is_empty()))?;

    if !["append.fault", "append.expect", "fault"].contains(&edit.path().split('[').next()?) {
        return Some(edit.to_string().split('=').next()?.to_owned());
    }
    let kind = edit.value().rsplit_once("kind = \"")?.1.split('"').next()?;
    Some(format!("fault {kind}"))
}

/// The subjects of each word and key.
fn recorded() -> BTreeMap<(String, String), BTreeSet<String>> {
    let mut rows = BTreeMap::new();
    for line in fs::read_to_string(FILE).expect(FILE).lines().skip(1) {
        let [word, key, subjects] = Vec::from_iter(line.split('\t'))[..] else { panic!("{line}") };
        let subjects = subjects.split(' ').map(str::to_owned).collect();
        rows.insert((word.to_owned(), key.to_owned()), subjects);
    }
    rows
}

#[test]
#[ignore = "long: a sweep of many scenarios"]
fn released_words_keep_their_keys() {
    let rows = recorded();
    assert!(rows.len() > 300, "only {} rows", rows.len());

    // Loading the scenario takes longer than reading a word, so all words of a subject share it.
    let subjects = BTreeSet::from_iter(rows.values().flatten());
    let changed = subjects.into_par_iter().flat_map_iter(|subject| {
        let (baselines, mut changed) = (Baselines::default(), Vec::new());
        for ((word, released), _) in rows.iter().filter(|(_, all)| all.contains(subject)) {
            let today = key(subject, word, &baselines);
            // Cassandra counts these copies in each data centre, which is the same where there is one.
            let is_corrected = released == "protocol.copies"
                && matches!(
                    today.as_deref(),
                    Some("cassandra.replication_factor" | "cassandra.rf")
                );
            // The manual always gave this word as a key of these protocols. The changelog has the upgrade step.
            let is_documented =
                released == "patience" && today.as_deref() == Some("protocol.patience");
            if today.as_ref() != Some(released) && !is_corrected && !is_documented {
                changed.push(format!("{subject} {word}: {released}, but today {today:?}"));
            }
        }
        changed
    });
    assert_eq!(changed.collect::<Vec<_>>(), [""; 0]);
}

/// Adds the words of this version to the file. A recorded word keeps its row.
#[test]
#[ignore = "needs $RECORD_VOCABULARY"]
fn record_vocabulary() {
    assert!(std::env::var_os("RECORD_VOCABULARY").is_some(), "this test rewrites {FILE}");
    let mut rows = recorded();
    let protocols = protocols::REGISTRY.iter().map(|entry| format!("protocol:{}", entry.name));

    for subject in protocols.chain(systems::names().into_iter().map(str::to_owned)) {
        let baselines = Baselines::default();
        let vocabulary = vocabulary_of(&subject, &baselines);
        let mut names = BTreeSet::from_iter(vocabulary.names());
        names.extend(flags::of(&subject).iter().map(|flag| flag.name()));
        let subject = crate::load::catalog::shortest(&subject);

        for name in names {
            let mut keys = Vec::new();
            for word in VALUES.map(|value| format!("{name}={value}")) {
                let Some(key) = key(subject, &word, &baselines) else { continue };
                let is_recorded =
                    rows.iter().any(|((known, _), all)| *known == word && all.contains(subject));
                // A further value gets a row only where it has another meaning.
                if !is_recorded && !keys.contains(&key) {
                    rows.entry((word, key.clone())).or_default().insert(subject.to_owned());
                }
                keys.push(key);
            }
        }
    }

    let mut text = "word\tkey\tprotocols and systems\n".to_owned();
    for ((word, key), subjects) in rows {
        text += &format!("{word}\t{key}\t{}\n", Vec::from_iter(subjects).join(" "));
    }
    fs::write(FILE, text).expect(FILE);
}
