//! Timeouts that follow from the network: where a scenario sets none, they outlast its slowest round trip.

use sim_core::latency::Latency;
use sim_core::setup::NetworkSpec;
use sim_core::simulation::Entry;
use sim_core::time::{Duration, DurationRange};

use crate::load::own_keys::schemas;
use crate::load::point::Point;

/// What the schema of a setting says that has to outlast a round trip: `true`, or `fits` if a shorter one does
/// no harm that a user has to be told of.
pub(crate) const OUTLASTS: &str = "x-round-trip";

/// What it says of a time that keeps its ratio to these: `true`.
const PACED: &str = "x-paced";

/// What it says of the duration of the work that a request causes after its answer: `true`.
const WORK: &str = "x-work";

/// How many round trips a timeout lasts at the least: what is sent at its end has the time for a second attempt.
const ROUND_TRIPS: u64 = 3;

/// The random bits of a delay that one in a hundred exceeds.
const SLOWEST: u64 = u64::MAX / 100 * 99;

/// A time of a protocol that follows the network.
pub(crate) struct PacedTime {
    pub(crate) key: String,
    pub(crate) range: DurationRange,
    /// Whether a node gives something up at its end.
    pub(crate) is_timeout: bool,
    pub(crate) has_grown: bool,
    outlasts: bool,
}

/// The delay that one in a hundred exceeds.
pub(crate) fn slowest(latency: &Latency) -> Duration {
    latency.sample(SLOWEST)
}

/// How long a question and its answer take between the nodes that are furthest apart, but for one in a hundred.
pub(crate) fn slowest_round_trip(network: &NetworkSpec) -> Duration {
    let links = network.links.iter().filter_map(|link| link.latency.as_ref());
    links.map(|latency| slowest(latency) * 2).fold(round_trip(network, SLOWEST), Duration::max)
}

/// How long they usually take between the regions that are furthest apart.
pub(crate) fn usual_round_trip(network: &NetworkSpec) -> Duration {
    round_trip(network, u64::MAX / 2)
}

fn round_trip(network: &NetworkSpec, bits: u64) -> Duration {
    let between = network.round_trips().into_iter().map(|(.., time)| time).max();
    network.latency.sample(bits) * 2 + between.unwrap_or_default()
}

/// Whether a node gives something up when the time of this setting ends.
pub(crate) fn is_timeout(entry: &Entry, key: &str) -> bool {
    schemas(entry).get(key).is_some_and(|schema| schema[OUTLASTS] == true)
}

/// The keys of a point's protocol whose values are times, each with its value.
pub(crate) fn times(point: &Point) -> Vec<(String, DurationRange)> {
    let (config, mut all) = (crate::base::key::protocol_of(point.simulation.as_ref()), Vec::new());
    for (key, value) in config.as_object().into_iter().flatten() {
        if let Some(Ok(range)) = value.as_str().map(str::parse) {
            all.push((key.clone(), range));
        }
    }
    all
}

/// Those of them that are timeouts.
pub(crate) fn timeouts(point: &Point) -> Vec<(String, DurationRange)> {
    let mut all = times(point);
    all.retain(|(key, _)| schemas(point.entry).contains_key(key) && is_timeout(point.entry, key));
    all
}

/// The setting that says how long the work of a request takes.
pub(crate) fn work_key(entry: &Entry) -> Option<String> {
    schemas(entry).iter().find(|(_, schema)| schema[WORK] == true).map(|(key, _)| key.clone())
}

/// The times of a protocol that the scenario leaves open, as they fit an `exchange` of this length. All grow by the
/// same factor, so that a heartbeat remains a third of its timeout. Agents are ready so far `apart`.
pub(crate) fn fitted(
    entry: &Entry,
    exchange: Duration,
    apart: Duration,
    is_set: impl Fn(&str) -> bool,
) -> Vec<PacedTime> {
    let own = schemas(entry);
    let free = own.iter().filter(|(key, _)| !is_set(key)).filter_map(|(key, schema)| {
        let (outlasts, is_timeout) = (!schema[OUTLASTS].is_null(), schema[OUTLASTS] == true);
        let range = schema["default"].as_str()?.parse().ok()?;
        let time = PacedTime { key: key.clone(), range, is_timeout, has_grown: false, outlasts };
        (outlasts || schema[PACED] == true).then_some(time)
    });
    let mut free: Vec<PacedTime> = free.collect();
    let needed = (exchange * ROUND_TRIPS + apart).as_nanos();
    let shortest = free.iter().filter(|time| time.outlasts).map(|time| time.range.min.as_nanos());
    let factor = shortest.map(|least| needed.div_ceil(least.max(1))).max().unwrap_or(1);
    for time in free.iter_mut().filter(|_| factor > 1) {
        time.range = DurationRange { min: time.range.min * factor, max: time.range.max * factor };
        time.has_grown = true;
    }
    free
}
