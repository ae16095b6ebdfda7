//! Saved cases up to 0.1.9, which only the comments at their top tell from hand-written files.

use serde_json::json;

use super::{CORRECTIONS, DEFAULTS, FIXED};
use crate::base::key;
use crate::load::draft::file::Context;
use crate::load::draft::{Draft, Step};

/// Marks such a case as a stored run, and adds what its release left out.
pub(crate) fn read_header(draft: &mut Draft<Context<'_>>) -> Step {
    let text = &draft.context.found.text;
    let header = if draft.context.has_format { Vec::new() } else { header(text) };
    if header.is_empty() {
        return Ok(());
    }
    let (release, nodes) = (release(&header), nodes(&header));

    draft.set_default("found", &json!({}));
    draft.set_default(key::STORED.path, &json!(true));
    draft.set_default(DEFAULTS, &json!(if release == Some(1) { 1 } else { FIXED }));
    if release.is_some() {
        draft.set_default(CORRECTIONS, &json!([]));
    }

    // What 0.1.5 kept of a named team has neither the team nor its size.
    let lacks_size = ["team", "extends"].iter().all(|key| draft.root.get(key).is_none());
    if let Some(nodes) = nodes.filter(|_| lacks_size) {
        draft.set_default(key::NODES.path, &json!(nodes));
    }
    Ok(())
}

/// The comments at the top of a text, from the line that Synod wrote above a case. Empty for any other file.
fn header(text: &str) -> Vec<&str> {
    let is_comment = |line: &&str| line.is_empty() || line.starts_with('#');
    let is_generated = |line: &str| {
        line.starts_with("# Shrunk from ") && line.contains(", seed ") && line.contains(" (synod ")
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
