//! The keys of a scenario that each command honours. Any other key that the user wrote gets a note.

use crate::base::diagnostic::clean;
use crate::base::key;
use crate::base::numbers::and;
use crate::base::registry::program;
use crate::base::terminal::Terminal;
use crate::load::curve::RATE;
use crate::load::scenario::Scenario;

pub(super) use crate::base::key::Topic;
use Topic::{
    Axes, Charts, Curve, Expectations, Faults, Seeds, Sentences, Sides, System, Timing, Yearly,
};

/// A curve chooses these itself.
const CHOSEN_BY_CURVES: [&str; 3] = [RATE, key::THINK.path, key::DRAW.path];

/// A command, and the topics that it honours beside [`System`].
#[derive(Clone, Copy)]
pub(super) struct Honoured {
    command: &'static str,
    topics: &'static [Topic],
    /// One more, which may depend on the arguments.
    also: Topic,
}

const fn declare(command: &'static str, topics: &'static [Topic]) -> Honoured {
    Honoured { command, topics, also: System }
}

/// These take the first seed and the first point, and say so.
const OF_ONE_RUN: &[Topic] = &[Timing, Faults, Seeds, Axes, Expectations];

pub(super) const SWEEP: Honoured = declare(
    "sweep",
    &[Timing, Faults, Seeds, Axes, Expectations, Curve, Sentences, Yearly, Charts],
);
pub(super) const TEST: Honoured =
    declare("test", &[Timing, Faults, Seeds, Axes, Expectations, Curve, Sentences, Yearly]);
pub(super) const COMPARE: Honoured =
    declare("compare", &[Timing, Faults, Seeds, Axes, Expectations, Curve, Sides]);
pub(super) const REVIEW: Honoured = declare("review", &[Timing, Seeds]);
pub(super) const RUN: Honoured = declare("run", OF_ONE_RUN).and(Sentences);
pub(super) const TRACE: Honoured = declare("trace", OF_ONE_RUN);
pub(super) const SHRINK: Honoured = declare("shrink", OF_ONE_RUN);
pub(super) const FUZZ: Honoured = declare("fuzz", &[Timing, Faults, Axes, Expectations]);
pub(super) const EXPLORE: Honoured = declare("explore", &[Seeds]);
#[cfg(feature = "charts")]
pub(super) const FRONTIER: Honoured = declare("frontier", &[Timing]);

fn topic(key: &str) -> Topic {
    key::ALL.iter().find(|it| it.path == key).map_or(System, |it| it.topic)
}

/// The name of a key as people write it.
fn shown(key: &str) -> String {
    let name = if key == key::OVER.path {
        "matrix"
    } else {
        crate::base::setting_names::short_setting(key)
    };
    format!("`{name}`")
}

impl Honoured {
    /// The same with one more topic.
    pub(super) const fn and(self, also: Topic) -> Self {
        Self { also, ..self }
    }

    fn has(self, topic: Topic) -> bool {
        topic == System || topic == self.also || self.topics.contains(&topic)
    }

    /// Names the keys that the user wrote and that have no effect on this command.
    pub(super) fn note_others(self, scenario: &Scenario, terminal: &Terminal) {
        self.notes(scenario).iter().for_each(|note| terminal.note(note));
    }

    fn notes(self, scenario: &Scenario) -> Vec<String> {
        let Some(first) = scenario.points.first() else { return Vec::new() };
        let (written, name) = (&first.derived.written, clean(&scenario.name));
        let mut notes = Vec::new();

        for other in [SWEEP, COMPARE] {
            let is_ignored = |key: &&String| !self.has(topic(key)) && other.has(topic(key));
            let is_named = |key: &&String| other.command == SWEEP.command || !SWEEP.has(topic(key));
            let keys: Vec<String> =
                written.iter().filter(is_ignored).filter(is_named).map(|it| shown(it)).collect();
            if !keys.is_empty() {
                let them = if keys.len() == 1 { "it" } else { "them" };
                notes.push(format!(
                    "{name}: {} ignores {}; `{} {}` uses {them}",
                    self.command,
                    and(&keys),
                    program(),
                    other.command
                ));
            }
        }

        // The points of a resolved file are the loads that its curve has chosen.
        if self.has(Curve) && first.derived.curve.is_some() && !first.is_listed() {
            let chosen = written.iter().filter(|key| CHOSEN_BY_CURVES.contains(&key.as_str()));
            let keys: Vec<String> = chosen.map(|it| shown(it)).collect();
            if !keys.is_empty() {
                notes.push(format!(
                    "{name}: a curve ignores {}: it runs an open loop at rates of its own",
                    and(&keys)
                ));
            }
        }
        notes
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_key_is_honoured_by_some_command() {
        assert!(key::ALL.iter().all(|it| SWEEP.has(it.topic) || COMPARE.has(it.topic)));
    }
}
