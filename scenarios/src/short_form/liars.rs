//! What a Byzantine agent of a command line does, if the user names no strategy.

use sim_core::simulation::Entry;

use crate::base::edit::{Edit, Edits};
use crate::base::key;
use crate::load::arguments::baselines::load;
use crate::load::catalog::is_built_in;
use crate::load::opinions;
use crate::load::scenario::{self, Scenario};
use crate::load::word::Word;
use crate::team::TEAM;
use crate::team::liars::{KINDS, STRATEGY, WRONG};
use crate::team::roles::RELAYS;

/// An agent whose opinion is written casts that opinion, and lies only about what others said. Empty for all messages.
pub(super) fn messages(
    scenario: &Scenario,
    entries: &[&Entry],
    words: &[Word],
) -> Vec<&'static str> {
    let [entry] = entries else { return Vec::new() };
    if !entry.messages.contains(&"ballot") || !has_written_opinions(scenario, words) {
        return Vec::new();
    }
    RELAYS.into_iter().filter(|kind| entry.messages.contains(kind)).collect()
}

/// Tries each kind of liar, if the scenario has a liar that can be any of them. Returns whether it does.
pub(super) fn try_all_kinds(reference: &str, edits: &mut Edits) -> bool {
    let mut trial = edits.clone();
    trial.set.push(Edit::of_text(STRATEGY, WRONG));
    let Ok((scenarios, _)) = scenario::open(&[reference.to_owned()], &trial, false) else {
        return false;
    };

    let has_liars = scenarios[0].points.iter().any(|point| point.get(key::MISLEADING).is_some());
    if has_liars {
        edits.over.push(Edit::of_text(STRATEGY, KINDS.map(|(strategy, _)| strategy).join(",")));
    }
    has_liars
}

pub(super) fn has_written_opinions(scenario: &Scenario, words: &[Word]) -> bool {
    let has_opinions = |it: &Scenario| it.points.first().is_some_and(opinions::are_written);
    let gives_opinions = |word: &Word| match word {
        Word::Setting { path, value } if path == TEAM && value.starts_with('"') => {
            load(&scenario.reference, vec![Edit::of_text(TEAM, value)])
                .as_ref()
                .is_some_and(has_opinions)
        }
        Word::Setting { path, .. } => path == key::OPINIONS.path,
        _ => false,
    };
    words.iter().any(gives_opinions) || !is_built_in(&scenario.shown) && has_opinions(scenario)
}
