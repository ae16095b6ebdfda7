//! Measured delays as a distribution: from a column of a table, the output of `ping`, or a Prometheus histogram.

use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Value as Json, json};

use super::measured::{Way, numbers_of, time};
use crate::diagnostic::clean;
use crate::formats::histogram::{self, Histogram};
use crate::formats::ping;
use crate::input::{Input, nanos_of, words};
use crate::sheet::Wrong;

/// Delays within this factor of each other are drawn as their mean, so that a long table makes a short scenario.
const ALIKE: f64 = 1.01;

/// Points of the quantile function that earlier builds made of a column.
const STORED_POINTS: usize = 200;

/// The sum of the weights of a histogram's buckets.
const WEIGHTS: f64 = 1e8;

/// Measured delays: a column of a table, the output of `ping`, or a histogram in the text format of Prometheus.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Delays {
    /// Column of the delays, in a table.
    column: Option<String>,
    /// Name of the histogram, if the file has several.
    metric: Option<String>,
    /// Unit: ns, us, ms or s; default: the end of the name of the column or histogram.
    unit: Option<String>,
    /// What was measured; default: round trips for `ping` and for a histogram that is named so, else one way.
    is: Option<Way>,
}

/// What the delays stand for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Use {
    /// The latency of links, whose loss is open if so.
    Link { takes_loss: bool },
    /// The time of a sync.
    Sync,
}

/// The distribution of the delays, and the share of the messages that were lost, where that is used.
pub(super) fn latency(
    input: &Input<'_>,
    options: &Delays,
    used: Use,
) -> Result<(Json, Option<Json>), Wrong> {
    let (mut delays, lost, way) = match &options.column {
        Some(column) => {
            let is_round_trip = options.is == Some(Way::RoundTrip);
            let nanos = unit(options, words(column).pop(), &format!("column `{}`", clean(column)))?;
            let (delays, empty) = numbers_of(input, column, is_round_trip)?;
            if let Some((line, _)) = delays.iter().find(|(_, delay)| *delay < 0.0) {
                return Err((*line, "a delay is negative".into()));
            }
            (delays.iter().map(|(_, delay)| delay * nanos).collect::<Vec<_>>(), empty, Way::OneWay)
        }
        None if histogram::recognises(input) => {
            return Ok((of_histogram(input, options, used)?, None));
        }
        None if ping::recognises(input) => {
            let pings = ping::read(input)?;
            (pings.millis.iter().map(|millis| millis * 1e6).collect(), pings.lost, Way::RoundTrip)
        }
        None => {
            let known = "this is no output of ping and no Prometheus histogram; of a table, name the delays with \
                         column = \"…\"";
            return Err((1, known.to_owned()));
        }
    };
    delays.sort_by(f64::total_cmp);
    let is_round_trip = options.is.unwrap_or(way) == Way::RoundTrip;
    let distribution = if input.is_whole {
        mixture(&delays, is_round_trip)
    } else {
        as_stored(&delays, is_round_trip)
    };
    Ok((distribution, loss(input, [delays.len(), lost], used)))
}

fn unit(options: &Delays, named: Option<String>, what: &str) -> Result<f64, Wrong> {
    let nanos = options.unit.clone().or(named).and_then(|unit| nanos_of(&unit));
    nanos.ok_or_else(|| {
        (0, format!("the unit of {what} is not known; add unit = \"ms\", or us, ns or s"))
    })
}

/// The loss in each direction with which so many round trips succeed and fail.
fn loss(input: &Input<'_>, [answered, lost]: [usize; 2], used: Use) -> Option<Json> {
    if lost == 0 {
        return None;
    }
    let all = answered.saturating_add(lost);
    let share = format!("{:.3}%", 100.0 * (1.0 - libm::sqrt(answered as f64 / all as f64)));
    let is_used = used == Use::Link { takes_loss: true };
    let effect = if is_used {
        format!("so loss is {share} each way; loss=0% leaves it out")
    } else {
        "which is not used".to_owned()
    };
    input.note(0, &format!("{lost} of {all} packets got no reply, {effect}"));
    is_used.then(|| json!(share))
}

/// Delays that are uniform within each bucket, as `histogram_quantile` takes them.
fn of_histogram(input: &Input<'_>, options: &Delays, used: Use) -> Result<Json, Wrong> {
    let usual = if used == Use::Sync { "wal_fsync" } else { "round_trip" };
    let Histogram { name, buckets } = histogram::read(input, options.metric.as_deref(), usual)?;
    let named = words(&name).pop().map(|last| match last.as_str() {
        "seconds" => "s".to_owned(),
        "milliseconds" => "ms".to_owned(),
        "microseconds" => "us".to_owned(),
        _ => last,
    });
    if name.is_empty() && options.unit.is_none() {
        input.note(0, "the histogram has no name, and its bounds are taken as seconds");
    }
    if name == "etcd_network_peer_round_trip_time_seconds" {
        input.note(
            0,
            "etcd smooths these round trips, so their tail is too short; ping measures each",
        );
    }
    let nanos = unit(options, named.or(Some("s".to_owned())), &format!("`{}`", clean(&name)))?;
    let is_named_so = name.contains("round_trip") || words(&name).iter().any(|word| word == "rtt");
    let is_round_trip =
        options.is.map_or(is_named_so && used != Use::Sync, |way| way == Way::RoundTrip);
    let total: f64 = buckets.iter().map(|(_, count)| count).sum();
    let (mut ranges, mut lower) = (Vec::new(), 0.0);
    for (bound, count) in buckets {
        let upper = if bound.is_finite() { bound * nanos } else { lower };
        if count > 0.0 {
            ranges.push(((count / total * WEIGHTS).ceil() as u64, lower, upper));
            if bound.is_infinite() {
                input.note(0, "observations above the last finite bucket count as its bound, so the tail is too short");
            }
        }
        lower = upper;
    }
    // As in `mixture`, one direction takes half of the shortest round trip.
    let back = if is_round_trip { ranges[0].1 / 2.0 } else { 0.0 };
    let weights: u64 = ranges.iter().map(|(weight, ..)| weight).sum();
    let mut parts =
        Vec::from_iter(is_round_trip.then(|| json!({ "weight": weights, "latency": time(back) })));
    for (weight, lower, upper) in ranges {
        parts.push(json!({ "weight": weight, "latency": format!("{}..{}", time(lower - back), time(upper - back)) }));
    }
    Ok(json!({ "dist": "mixture", "parts": parts, "paired": is_round_trip }))
}

/// Each of the sorted delays as often as it was measured. Of a round trip, one direction takes half of the shortest
/// and the other the rest, as two halves that are drawn apart would hardly ever make a slow one.
fn mixture(mut delays: &[f64], is_round_trip: bool) -> Json {
    let part = |weight: usize, nanos: f64| json!({ "weight": weight, "latency": time(nanos) });
    let back = if is_round_trip { delays[0] / 2.0 } else { 0.0 };
    let mut parts = Vec::from_iter(is_round_trip.then(|| part(delays.len(), back)));
    while let Some(least) = delays.first() {
        let alike;
        (alike, delays) = delays.split_at(delays.partition_point(|it| *it <= least * ALIKE));
        parts.push(part(alike.len(), alike.iter().sum::<f64>() / alike.len() as f64 - back));
    }
    json!({ "dist": "mixture", "parts": parts, "paired": is_round_trip })
}

fn as_stored(delays: &[f64], is_round_trip: bool) -> Json {
    let (last, halves) = (delays.len() - 1, if is_round_trip { 2.0 } else { 1.0 });
    let points = last.clamp(1, STORED_POINTS);
    let point = |at: usize| {
        json!([
            format!("{:.6}%", at as f64 * 100.0 / points as f64),
            time(delays[at * last / points] / halves)
        ])
    };
    json!({ "dist": "empirical", "points": (0..=points).map(point).collect::<Json>() })
}
