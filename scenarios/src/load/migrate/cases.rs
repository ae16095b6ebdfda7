//! Saved cases up to 0.1.9, which only the comments at their top tell from hand-written files.

use serde_json::{Map, Value as Json, json};
use sim_core::settings::Settings;

use super::{CORRECTIONS, DEFAULTS, FIXED};
use crate::base::document::text_of;
use crate::base::{key, registry};
use crate::load::draft::file::{Context, FORMAT_KEY};
use crate::load::draft::{Draft, Step};
use crate::load::placement;

const FIRST_WORDS: &str = "# Shrunk from ";

/// Marks such a case as a stored run, and adds what its release left out.
pub(crate) fn read_header(draft: &mut Draft<Context<'_>>) -> Step {
    let text = &draft.context.found.text;
    let header = if draft.context.has_format { Vec::new() } else { header(text) };
    if header.is_empty() {
        return Ok(());
    }
    let (release, nodes) = (release(&header), nodes(&header));
    let placement = placement(&header, &draft.root);

    draft.set_default("found", &json!({}));
    draft.set_default(key::STORED.path, &json!(true));
    draft.set_default(DEFAULTS, &json!(if release == Some(1) { 1 } else { FIXED }));
    if release.is_some() {
        draft.set_default(CORRECTIONS, &json!([]));
    }

    if let Some(rule) = placement {
        draft.set_default(key::CLIENT_PLACEMENT.path, &json!(rule));
    }

    // What 0.1.5 kept of a named team has neither the team nor its size.
    let lacks_size = ["team", "extends"].iter().all(|key| draft.root.get(key).is_none());
    if let Some(nodes) = nodes.filter(|_| lacks_size) {
        draft.set_default(key::NODES.path, &json!(nodes));
    }
    Ok(())
}

/// The name and the written settings of the scenario in which a case was found. Up to 0.1.6 they stood in comments, and a
/// file that has lost those still has its `name`.
pub(crate) fn origin(
    text: &str,
    root: &toml::Table,
) -> Option<(String, Option<Map<String, Json>>)> {
    let old = if root.contains_key(FORMAT_KEY) { "" } else { text };
    let comment = |start: &str| old.lines().find_map(|line| Some(line.strip_prefix(start)?.trim()));

    let by_name = root.get("name").and_then(|name| name.as_str()?.strip_suffix("-shrunk"));
    let by_comment = comment(FIRST_WORDS).and_then(|rest| Some(rest.rsplit_once(", seed ")?.0));
    let settings =
        comment("# Settings of the scenario:").and_then(|it| serde_json::from_str(it).ok());
    Some((by_name.or(by_comment)?.to_owned(), settings))
}

/// The comments at the top of a text, from the line that Synod wrote above a case. Empty for any other file.
fn header(text: &str) -> Vec<&str> {
    let is_comment = |line: &&str| line.is_empty() || line.starts_with('#');
    let is_generated = |line: &str| {
        line.starts_with(FIRST_WORDS) && line.contains(", seed ") && line.contains(" (synod ")
    };
    let comments = text.lines().map(str::trim).take_while(is_comment);
    comments.skip_while(|line| !is_generated(line)).collect()
}

/// The release that wrote a header, if it is the first or the second. The third wrote the header of the second, and
/// `corrections`; later ones have another second line.
fn release(header: &[&str]) -> Option<u8> {
    let [_, case, _, effort, ..] = header else { return None };
    match case.split_once(": ").filter(|_| effort.ends_with(" tries."))?.0 {
        "# What is left" => Some(1),
        "# Smallest case" => Some(2),
        _ => None,
    }
}

/// Where the clients stood in a partition, which a case left out. Up to 0.1.6 it was another place than today.
fn placement(header: &[&str], root: &Settings) -> Option<&'static str> {
    let kind = root.at("protocol.kind").and_then(text_of)?;
    let entry = registry::entries().iter().find(|entry| entry.name == kind)?;
    let (today, _) = placement::default(root, entry).filter(|_| placement::can_cut(root))?;

    let is_of = |version: &&str| header[0].contains(&format!(" (synod {version})"));
    Some(match (["0.1.0", "0.1.5", "0.1.6"].iter().any(is_of), kind) {
        (false, _) => today,
        (true, "primary-backup") => "both-sides",
        (true, _) => "larger-side",
    })
}

/// The number of nodes in a header of 0.1.5.
fn nodes(header: &[&str]) -> Option<u32> {
    let [origin, case, ..] = header else { return None };
    let case = case.strip_prefix("# Minimal reproduction: ")?;
    case.split_once(" node").filter(|_| origin.contains(" (synod 0.1.5"))?.0.parse().ok()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #![proptest_config(crate::formats::input::seeded())]

        #[test]
        fn only_the_header_of_one_version_gives_the_size(count in 1..5_000_u32, any in ".{0,20}") {
            let text = |version| {
                format!("# Shrunk from s, seed 1 (synod {version}).\r\n# Minimal reproduction: {count} nodes{any}")
            };
            prop_assert_eq!(nodes(&header(&text("0.1.5"))), Some(count));
            prop_assert_eq!(nodes(&header(&text("0.1.6"))), None);
            prop_assert_eq!(nodes(&header(&any)), None);
        }
    }
}
