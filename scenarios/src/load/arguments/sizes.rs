//! The note for a setting that may have been meant as the size of a fault, as in `slow_disk=leader fsync=300ms`.

use sim_core::fault::FaultKind as Kind;

use crate::load::word::Word;

/// A kind of fault that slows something down, and the setting for the usual speed of the same thing.
struct Pair {
    kind: Kind,
    /// The key of the fault that says how much slower, with an example.
    size: (&'static str, &'static str),
    setting: &'static str,
    things: &'static str,
}

const PAIRS: [Pair; 4] = [
    Pair { kind: Kind::DiskSlow, size: ("factor", "100"), setting: "disk.sync", things: "disks" },
    Pair { kind: Kind::SlowNode, size: ("work", "50ms"), setting: "cost.receive", things: "nodes" },
    Pair { kind: Kind::Delay, size: ("add", "200ms"), setting: "network.latency", things: "links" },
    Pair {
        kind: Kind::SlowLink,
        size: ("factor", "100"),
        setting: "network.latency",
        things: "links",
    },
];

/// A note for each fault whose size is not given, while its setting is. `texts` are the words as they were typed.
pub(super) fn notes(words: &[Word], texts: &[&str]) -> Vec<String> {
    let mut notes = Vec::new();
    for Pair { kind, size: (key, example), setting, things } in PAIRS {
        let is_kind = |word: &Word| matches!(word, Word::Fault { keys, .. } if keys.get("kind").is_some_and(|it| it == kind.name()));
        let fault = words.iter().position(|word| is_kind(word) && word.lacks(key));
        let is_setting =
            |word: &Word| matches!(word, Word::Setting { path, .. } if path == setting);

        if let (Some(fault), Some(usual)) = (fault, words.iter().position(is_setting)) {
            let (fault, usual) = (texts[fault], texts[usual]);
            notes.push(format!(
                "{usual} applies to all {things} for the whole run, and the fault comes on top; to set how \
                 strong the fault is, write {fault} {key}={example}"
            ));
        }
    }
    notes
}
