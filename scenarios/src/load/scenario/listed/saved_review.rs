//! Lets the listed cases of a saved review follow [the voters of today](crate::load::leading_voter).

use serde_json::json;
use sim_core::id::NodeId;
use sim_core::settings::Value;

use super::Entry;
use crate::base::document::text_of;
use crate::base::numbers::and;
use crate::load::leading_voter::{Choices, IN_LABEL, LEADING_VOTER, hit_in};
use crate::load::point::{Point, settings};

/// The labels by which a review tells its cases apart.
const FAILURE: &str = "failure";
const TARGET: &str = "target";

/// The cases that a listed point stands for: itself, unless it is a case of a review whose voters have changed.
/// `build` gives `None` for a point with an error, which is reported when the point is built for its runs.
pub(super) fn cases(entry: &Entry, build: impl Fn(&Entry) -> Option<Point>) -> Vec<Entry> {
    let is_of_review = entry.param(FAILURE).is_some() && entry.param(TARGET).is_some();
    let Some(open) = is_of_review.then(|| build(&with_leader(entry, None))).flatten() else {
        return vec![entry.clone()];
    };

    let (hit, voters) = (hit_in(&open), open.voters());
    let choices = Choices::of(&open, &hit);
    let leaders = match (listed_leader(entry), choices.both(&open)) {
        // The listed node has lost its vote. Another voter takes its part, if one has the same fate.
        (Some(listed), _) if !voters.is_empty() && !voters.contains(&listed) => {
            vec![if hit.contains(&listed) { choices.hit } else { choices.spared }]
        }
        // With more voters, the failure now takes some of them and spares others.
        (None, Some(both)) => both.map(Some).to_vec(),
        _ => return vec![entry.clone()],
    };

    let names = Vec::from_iter(voters.iter().map(NodeId::to_string));
    let note = format!(
        "note: this review was saved with other voters: its settings now give a vote to {}, and its cases follow them",
        and(&names)
    );
    let mut cases = Vec::new();
    for leader in leaders {
        cases.push(Entry { note: Some(note.clone()), ..with_leader(entry, leader) });
    }
    cases
}

fn listed_leader(entry: &Entry) -> Option<NodeId> {
    let (_, value) = entry.changes.iter().find(|(path, _)| path == LEADING_VOTER)?;
    value.as_ref()?.read().ok().map(NodeId)
}

/// The same case with another leading voter, or with the one that each seed draws.
fn with_leader(entry: &Entry, leader: Option<NodeId>) -> Entry {
    let mut entry = entry.clone();
    entry.changes.retain(|(path, _)| path != LEADING_VOTER);
    if let Some(leader) = leader {
        entry.changes.push((LEADING_VOTER.to_owned(), Some(settings(&json!(leader.0)))));
    }

    for (_, label) in entry.params.iter_mut().filter(|(path, _)| path == TARGET) {
        let mut text = text_of(label).unwrap_or_default().to_owned();
        if let Some(start) = text.find(IN_LABEL) {
            // The time of a fault may follow the name.
            let name = start + IN_LABEL.len();
            let end = text[name..].find(',').map_or(text.len(), |length| name + length);
            text.replace_range(start..end, "");
        }
        if let Some(leader) = leader {
            text += &format!("{IN_LABEL}{leader}");
        }
        label.value = Value::Text(text);
    }
    entry
}
