//! The messages in which a Byzantine agent of a command line lies, if the user names no strategy.

use sim_core::simulation::Entry;

use crate::load::arguments::baselines::load;
use crate::load::catalog::is_built_in;
use crate::load::opinions;
use crate::load::scenario::Scenario;
use crate::load::word::Word;
use crate::team::TEAM;
use crate::team::roles::RELAYS;

const OPINIONS: &str = "workload.opinions";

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

fn has_written_opinions(scenario: &Scenario, words: &[Word]) -> bool {
    let has_opinions = |it: &Scenario| it.points.first().is_some_and(opinions::are_written);
    let gives_opinions = |word: &Word| match word {
        Word::Setting { path, value } if path == TEAM && value.starts_with('"') => {
            load(&scenario.reference, vec![format!("{TEAM}={value}")])
                .as_ref()
                .is_some_and(has_opinions)
        }
        Word::Setting { path, .. } => path == OPINIONS,
        _ => false,
    };
    words.iter().any(gives_opinions) || !is_built_in(&scenario.shown) && has_opinions(scenario)
}
