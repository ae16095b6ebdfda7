//! The numeric settings that a scenario leaves open, each halved and doubled.

use serde_json::{Value as Json, json};
use sim_core::time::{Duration, DurationRange};

use crate::base::key;
use crate::base::numbers::{short, spoken_range};
use crate::load::point::{Point, Variation, text};

/// Settings of every protocol, with their names in a sentence. They are tried first.
const GENERAL: [(&str, &str); 9] = [
    (key::TIMEOUT.path, "the client timeout"),
    (key::RATE.path, "the load"),
    (key::LATENCY.path, "the network latency"),
    (key::SYNC.path, "the fsync time"),
    (key::RECEIVE.path, "the CPU time per message"),
    (key::THINK.path, "the think time"),
    (key::CLIENTS.path, "the number of clients"),
    (key::KEYS.path, "the number of keys"),
    (key::READS.path, "the share of reads"),
];

/// Numbers that say what is asked, or name a node: with another value it would be another question.
const FIXED: [&str; 5] =
    [key::NODES.path, key::FIRST_LEADER.path, key::START.path, key::UNTIL.path, key::REQUESTS.path];

/// So does the usual name for the faults that a protocol tolerates, which a user's own may have as a key.
const TOLERATED: &str = "f";

/// The paths of the open numeric settings of a point.
pub(super) fn open(point: &Point) -> Vec<String> {
    let mut paths: Vec<String> = GENERAL.iter().map(|(path, _)| (*path).to_owned()).collect();
    for path in [key::PROTOCOL, key::WORKLOAD].into_iter().flat_map(|it| point.paths_in(it)) {
        let is_fixed = FIXED.contains(&path.as_str()) || key::name(&path) == TOLERATED;
        if !is_fixed && !paths.contains(&path) {
            paths.push(path);
        }
    }
    // Where each client asks once, the clients are the agents.
    let asks_once = point.simulation.workload().requests.is_some();
    paths.retain(|path| {
        let is_numeric = point.at(path).is_some_and(|value| scaled(&value, true).is_some());
        is_numeric && !point.is_given(path) && !(asks_once && path == key::CLIENTS.path)
    });
    paths
}

/// The name of a setting in a sentence.
pub(super) fn name(path: &str) -> &str {
    let general = GENERAL.iter().find(|(known, _)| *known == path);
    general.map_or_else(|| key::name(path), |(_, name)| name)
}

/// Twice or half a value; `None` if it is no positive quantity. A count of 1 may be an index or a switch.
pub(super) fn scaled(value: &Json, doubles: bool) -> Option<Json> {
    let whole = |number: u64| if doubles { number.checked_mul(2) } else { Some(number / 2) };
    let real = |number: f64| (number > 0.0).then_some(number * if doubles { 2.0 } else { 0.5 });
    let text = match value {
        Json::Number(number) if number.is_f64() => return Some(json!(real(number.as_f64()?)?)),
        Json::Number(number) => return Some(json!(whole(number.as_u64().filter(|it| *it > 1)?)?)),
        value => value.as_str()?,
    };
    if let Some(rate) = text.strip_suffix("/s") {
        return Some(json!(format!("{}/s", real(rate.parse().ok()?)?)));
    }
    if let Some(share) = text.strip_suffix('%') {
        // At 100 % the rest is missing altogether, as writes are under reads only: that is another question.
        let share: f64 = share.parse().ok()?;
        return Some(json!(format!("{}%", real(share)?.min(f64::midpoint(share, 100.0)))));
    }
    let range = text.parse::<DurationRange>().ok().filter(|range| !range.max.is_zero())?;
    let end = |end: Duration| Some(Duration::from_nanos(whole(end.as_nanos())?));
    Some(json!(DurationRange { min: end(range.min)?, max: end(range.max)? }))
}

/// A point with other values of its open settings.
pub(super) fn changed<'a>(point: &'a Point, changes: &[(String, Json)]) -> Variation<'a> {
    let mut changed = point.vary();
    for (path, value) in changes {
        // A request that costs what a message costs goes on doing so.
        if path == key::RECEIVE.path && point.get(key::REQUEST) == point.get(key::RECEIVE) {
            changed = changed.set(key::REQUEST, value);
        }
        changed = changed.set_at(path, value);
    }
    changed
}

/// A value for people: `500 ms`, `100/s`, `50 %`.
pub(crate) fn spoken(value: &Json) -> String {
    match value {
        Json::Number(number) if number.is_f64() => short(number.as_f64().unwrap_or_default()),
        Json::String(text) => text.parse().map_or_else(|_| text.replace('%', " %"), spoken_range),
        value => text(value),
    }
}
