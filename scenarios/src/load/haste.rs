//! Settings that are accepted with a note: timeouts that end before an answer can come, which decide a result
//! without any fault, and values that the system behind a preset refuses.

use std::collections::BTreeSet;

use serde_json::Value as Json;
use sim_core::simulation::Entry;
use sim_core::time::{Duration, DurationRange};

use crate::load::pace::{OUTLASTS, usual_round_trip};
use crate::load::point::Point;
use crate::load::schema;

/// A line for each timeout that is shorter than a round trip, at the point of each protocol with the longest one.
pub(crate) fn notes(points: &[Point]) -> Vec<String> {
    let mut slowest: Vec<(&'static Entry, Duration, &Point)> = Vec::new();
    for point in points {
        let trip = usual_round_trip(&point.simulation.setup().network);
        match slowest.iter_mut().find(|(entry, ..)| entry.name == point.entry.name) {
            Some(known) if known.1 >= trip => {}
            Some(known) => *known = (point.entry, trip, point),
            None => slowest.push((point.entry, trip, point)),
        }
    }
    slowest.into_iter().flat_map(|(entry, trip, point)| of_point(entry, trip, point)).collect()
}

/// A line for each key with a value that the real system does not take, at the first point that has one.
pub(crate) fn beyond_systems(points: &[Point]) -> Vec<String> {
    let (mut notes, mut named) = (Vec::new(), BTreeSet::new());
    for point in points {
        let Some(system) = point.derived.system else { continue };
        for (key, breach) in system.breaches(point.simulation.as_ref()) {
            if named.insert((system.name, key)) {
                notes.push(format!("like={}: {breach}", system.name));
            }
        }
    }
    notes
}

fn of_point(entry: &Entry, trip: Duration, point: &Point) -> Vec<String> {
    let ([own, _], _) = schema::own_keys(entry);
    let keys: Vec<&String> =
        own.iter().filter(|(_, schema)| schema[OUTLASTS] == true).map(|(key, _)| key).collect();
    if keys.is_empty() {
        return Vec::new();
    }
    let settings: Json = point.resolved();
    let hasty = keys.into_iter().filter_map(|key| {
        let written = settings["protocol"][key].as_str()?;
        let range = written.parse::<DurationRange>().ok()?;
        (range.min < trip).then(|| {
            format!(
                "{}: {key} is {written}, but a round trip takes {trip}; it ends before answers come, though \
                 nothing failed",
                entry.name
            )
        })
    });
    hasty.collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::load::scenario::of_text;

    #[test]
    fn a_timeout_below_a_round_trip_is_told() {
        let told = |latency: &str| {
            let text = format!(
                "horizon = \"5s\"\nprotocol = {{ kind = \"raft\", nodes = 3, election_timeout = \"150ms..300ms\" }}\nnetwork.latency = \"{latency}\"\n"
            );
            notes(&of_text("raft.toml", &text).expect("a scenario").points)
        };
        assert_eq!(told("5ms"), [""; 0]);
        let [note] = &told("100ms")[..] else { panic!("one timeout is too short") };
        assert!(
            note.starts_with(
                "raft: election_timeout is 150ms..300ms, but a round trip takes 200ms"
            )
        );
    }
}
