//! The keys `edition` and `corrections`, with which releases up to 0.1.9 named their rules and marked a stored run.

use serde_json::json;
use sim_core::settings::Settings;

use super::{CORRECTIONS, DEFAULTS, FIXED, TODAY};
use crate::base::document::{entry_mut, items_mut, read_at, take};
use crate::base::key;
use crate::base::values::set_default;
use crate::load::draft::scenario::Context;
use crate::load::draft::{Draft, Step};

const EDITION: &str = "edition";

/// The edition from the fourth release on.
const LAST_EDITION: u32 = 4;

/// The number of corrections from the third release on.
const ALL_CORRECTIONS: usize = 11;

/// Keys that every trace and every resolved scenario has. A file that a person writes leaves some of them out.
const OF_ALL_SETTINGS: [&str; 6] =
    ["horizon", "protocol.nodes", "recovery", "adversary", "clock", "limits"];

/// Replaces both keys by what they said of the other settings.
pub(crate) fn replace(draft: &mut Draft<Context<'_>>) -> Step {
    let edition: Option<u32> = read_at(&draft.root, EDITION);
    let corrections: Option<Vec<String>> = read_at(&draft.root, CORRECTIONS);
    take(&mut draft.root, EDITION);
    take(&mut draft.root, CORRECTIONS);

    if let Some(corrections) = &corrections {
        if is_stored(&draft.root, edition, corrections) {
            draft.set_default(key::STORED.path, &json!(true));
            draft.set_default(DEFAULTS, &json!(FIXED));
        }
        let lacks = |name: &str| corrections.iter().all(|it| it != name);
        if lacks("named-targets") {
            keep_faults_tolerated(&mut draft.root);
        }
        if lacks("own-values") {
            draft.context.ended_axes.clear();
        }
    }

    let asks_for_old_rules = edition.is_some_and(|it| it < LAST_EDITION)
        || corrections.is_some_and(|it| it.len() < ALL_CORRECTIONS);
    if asks_for_old_rules {
        let note =
            "note: this was written for the rules of an earlier release, and runs by today's";
        draft.context.sources.notes.push(note.to_owned());
    }
    Ok(())
}

/// The key `corrections` alone does not make a document stored, since a person may have written out its default.
fn is_stored(root: &Settings, edition: Option<u32>, corrections: &[String]) -> bool {
    if read_at(root, DEFAULTS) == Some(TODAY) {
        return false;
    }
    // A stored run lists the settings of its preset, and never asks for them.
    let has_all_settings = OF_ALL_SETTINGS.iter().all(|path| root.at(path).is_some())
        && root.at(key::LIKE.path).is_none();

    // The first three releases assumed nothing about a file that gives its size and its duration.
    let is_early =
        corrections.len() < ALL_CORRECTIONS || edition.is_none_or(|it| it < LAST_EDITION);
    has_all_settings || is_early && super::earlier_defaults(root).is_some()
}

/// In the first two releases, every fault kept to what the protocol tolerates. Today only those of profiles do.
fn keep_faults_tolerated(root: &mut Settings) {
    for fault in entry_mut(root, key::FAULT.path).map(items_mut).unwrap_or_default() {
        if fault.get("profile").is_none() {
            set_default(fault, "tolerated", &json!(true));
        }
    }
}

/// A text with all settings of a run, as any release stored it in a trace or in a sweep's folder.
pub(crate) fn stored_text(text: &str) -> String {
    let has = |key: &str| text.lines().any(|line| line.starts_with(key));
    let mut before = String::new();
    if !has("stored") && !has(CORRECTIONS) {
        before += "corrections = []\n";
        // The second release added this key.
        if !has("linger") && !has(DEFAULTS) {
            before += "defaults = 1\n";
        }
    }
    before + text
}
