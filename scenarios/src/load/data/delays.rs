//! Measured delays as a distribution: from a column of a table, the output of `ping` or `fio`, or a Prometheus histogram.

use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Value as Json, json};

use super::measured::{Way, counted, median, numbers_of, time, unit_in};
use crate::base::diagnostic::clean;
use crate::base::numbers::{short, spoken};
use crate::formats::histogram::{self, Histogram, Range};
use crate::formats::input::{Input, nanos_of, words};
use crate::formats::sheet::Wrong;
use crate::formats::{fio, ping};

/// Delays within this factor of each other are drawn as their mean, so that a long table makes a short scenario.
const ALIKE: f64 = 1.01;

/// The sum of the weights of a histogram's buckets.
const WEIGHTS: f64 = 1e8;

/// The other readings of a file that does not say what was measured.
const OTHERWISE_ROUND_TRIPS: &str = "; if these are round trips, add is = \"round-trip\"";
const OTHERWISE_ONE_WAY: &str = "; if these are one-way delays, add is = \"one-way\"";

/// Measured delays: a column of a table, the output of `ping` or `fio`, or a histogram in the text format of Prometheus.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Delays {
    /// Column of the delays, in a table.
    column: Option<String>,
    /// Name of the histogram, if the file has several.
    metric: Option<String>,
    /// Unit: ns, us, ms or s; default: the end of the name of the column or histogram.
    unit: Option<String>,
    /// What was measured; default: round trips for `ping` and for a histogram that is named so or has no name, else one way.
    is: Option<Way>,
}

/// What the delays stand for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Use {
    /// The latency of links, whose loss is open if so.
    Link { takes_loss: bool },
    /// The time of a sync.
    Sync,
    /// Another time, such as that of a job.
    Other,
}

/// The distribution of the delays, and the share of the messages that were lost, where that is used.
pub(super) fn latency(
    input: &Input<'_>,
    options: &Delays,
    used: Use,
) -> Result<(Json, Option<Json>), Wrong> {
    let (mut delays, [answered, lost], way) = match &options.column {
        Some(column) => {
            let is_round_trip = options.is == Some(Way::RoundTrip);
            let nanos = unit(options, unit_in(column), &format!("column `{}`", clean(column)))?;
            let (delays, empty) = numbers_of(input, column, is_round_trip)?;
            if let Some((line, _)) = delays.iter().find(|(_, delay)| *delay < 0.0) {
                return Err((*line, "a delay is negative".into()));
            }
            input.unused("options", options.metric.as_ref().map(|_| "metric"));
            let delays: Vec<f64> = delays.iter().map(|(_, delay)| delay * nanos).collect();
            let counts = [delays.len(), empty];
            (delays, counts, Way::OneWay)
        }
        None if fio::recognises(input) => return Ok((of_fio(input, options, used)?, None)),
        None if histogram::recognises(input) => {
            return Ok((of_histogram(input, options, used)?, None));
        }
        None if ping::recognises(input) => {
            let pings = ping::read(input)?;
            let given = [("metric", &options.metric), ("unit", &options.unit)];
            input.unused("options", given.iter().filter(|it| it.1.is_some()).map(|it| it.0));
            let delays = pings.millis.iter().map(|millis| millis * 1e6).collect();
            (delays, [pings.answered, pings.lost], Way::RoundTrip)
        }
        None => {
            let known = "this is no output of ping or fio and no Prometheus histogram; of a table, name the delays with \
                         column = \"…\"";
            return Err((1, known.to_owned()));
        }
    };
    delays.sort_by(f64::total_cmp);
    let is_round_trip = options.is.unwrap_or(way) == Way::RoundTrip;
    let distribution = mixture(&delays, is_round_trip);

    let mut line = understood(delays.len() as f64, median(&delays), is_round_trip, used);
    let mut loss = None;
    let all = answered.saturating_add(lost);
    if lost > 0 {
        // The loss in each direction with which so many round trips succeed and fail.
        let share = format!("{:.3}%", 100.0 * (1.0 - libm::sqrt(answered as f64 / all as f64)));
        line += &format!("; {lost} of {all} packets got no reply, ");
        if used == (Use::Link { takes_loss: true }) {
            line += &format!("so loss is {share} each way; loss=0% leaves it out");
            loss = Some(json!(share));
        } else {
            line += "which is not used";
        }
    } else if is_round_trip {
        line += &format!("; 0 of {all} packets lost");
    } else if options.is.is_none() && matches!(used, Use::Link { .. }) {
        line += OTHERWISE_ROUND_TRIPS;
    }
    input.note(0, &line);
    Ok((distribution, loss))
}

/// The start of the line that says what a file was read as. The median is in nanoseconds.
fn understood(count: f64, median: f64, is_round_trip: bool, used: Use) -> String {
    let noun = match used {
        _ if is_round_trip => "round trip",
        Use::Link { .. } => "one-way delay",
        Use::Sync => "sync",
        Use::Other => "time",
    };
    let median = spoken(median / 1e6);
    // The results of `rate` and `increase` are no counts of samples.
    if count.fract() > 0.0 {
        return format!("{noun}s with a total weight of {}, median {median}", short(count));
    }
    format!("{}, median {median}", counted(count as usize, noun))
}

fn unit(options: &Delays, named: Option<f64>, what: &str) -> Result<f64, Wrong> {
    let nanos = options.unit.as_deref().map_or(named, nanos_of);
    nanos.ok_or_else(|| {
        (0, format!("the unit of {what} is not known; add unit = \"ms\", or us, ns or s"))
    })
}

/// Delays that are uniform within each bucket.
fn of_histogram(input: &Input<'_>, options: &Delays, used: Use) -> Result<Json, Wrong> {
    let usual = if used == Use::Sync { "wal_fsync" } else { "round_trip" };
    let histogram = histogram::read(input, options.metric.as_deref(), usual)?;
    let name = &histogram.name;
    if name.is_empty() && options.unit.is_none() {
        input.note(0, "the histogram has no name, and its bounds are taken as seconds");
    }
    if let Some(flaw) = histogram.flaw() {
        input.note(0, flaw);
    }
    let named = if words(name).is_empty() { nanos_of("s") } else { unit_in(name) };
    let nanos = unit(options, named, &format!("`{}`", clean(name)))?;
    let is_link = matches!(used, Use::Link { .. });
    let is_named_so = name.contains("round_trip") || words(name).iter().any(|word| word == "rtt");
    // A query drops the name. What systems record of their links is round trips, which need only one clock.
    let is_usually_so = is_named_so && used != Use::Sync || name.is_empty() && is_link;
    let is_round_trip = options.is.map_or(is_usually_so, |way| way == Way::RoundTrip);

    let total = histogram.total();
    let mut line = understood(total, histogram.median() * nanos, is_round_trip, used);
    if is_link {
        line += "; a histogram has no losses";
    }
    if is_link && options.is.is_none() && !is_named_so {
        line += if is_round_trip { OTHERWISE_ONE_WAY } else { OTHERWISE_ROUND_TRIPS };
    }
    input.note(0, &line);
    Ok(of_buckets(&histogram, nanos, is_round_trip))
}

fn of_fio(input: &Input<'_>, options: &Delays, used: Use) -> Result<Json, Wrong> {
    if used != Use::Sync {
        return Err((0, "fio measures a disk; give this file to `sync`".to_owned()));
    }
    let syncs = fio::read(input)?;
    let given = [
        ("metric", options.metric.is_some()),
        ("unit", options.unit.is_some()),
        ("is", options.is.is_some()),
    ];
    input.unused("options", given.iter().filter(|it| it.1).map(|it| it.0));
    let [median, longest] = [syncs.median(), syncs.buckets.last().map_or(0.0, |it| it.upper)]
        .map(|nanos| spoken(nanos / 1e6));
    input.note(0, &format!("sync percentiles of fio, median {median}, longest {longest}"));
    Ok(of_buckets(&syncs, 1.0, false))
}

/// `nanos` is the unit of their bounds.
fn of_buckets(histogram: &Histogram, nanos: f64, is_round_trip: bool) -> Json {
    let total = histogram.total();
    // As in `mixture`, one direction takes half of the shortest round trip.
    let shortest = histogram.buckets.iter().map(|it| it.lower).fold(f64::INFINITY, f64::min);
    let back = if is_round_trip { shortest * nanos / 2.0 } else { 0.0 };
    let (mut parts, mut weights) = (Vec::new(), 0);
    for &Range { lower, upper, count } in &histogram.buckets {
        let weight = (count / total * WEIGHTS).ceil() as u64;
        let latency = format!("{}..{}", time(lower * nanos - back), time(upper * nanos - back));
        parts.push(json!({ "weight": weight, "latency": latency }));
        weights += weight;
    }
    if is_round_trip {
        parts.insert(0, json!({ "weight": weights, "latency": time(back) }));
    }
    json!({ "dist": "mixture", "parts": parts, "paired": is_round_trip })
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
