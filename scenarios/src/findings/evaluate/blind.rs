//! Limits that the runs could not have missed. Such a limit is undecided, however good its figure looks.

use records::aggregate::Aggregate;
use records::outage;
use sim_core::fault::{Fault, When};
use sim_core::meaning::Described;
use sim_core::outcome::Metrics;
use sim_core::rng::Ratio;
use sim_core::time::{Duration, DurationRange};

use super::unjudged::cut_short;
use super::{Answer, Found, has_idle_faults};
use crate::base::numbers::spoken;
use crate::load::expect::{Claim, RPO, Stat};
use crate::load::point::Point;
use crate::load::question::is_latency;

/// When the last request of a run was answered.
pub(crate) const LAST_ANSWER: &str = "last_decide_ms";

/// Takes back what the runs `found`, if they meet a limit only for lack of evidence.
pub(super) fn corrected(
    found: Found,
    claim: &Claim,
    point: &Point,
    aggregate: &Aggregate,
) -> Found {
    let Claim::Metric { metric, stat, min, max } = *claim else { return found };
    if matches!(found.answer, Answer::Broken(_)) || min.or(max).is_none() {
        return found;
    }

    // One run decides a limit on every run, and the majority any other.
    let (cut, runs) = (cut_short(aggregate), aggregate.runs);
    let is_cut = cut > 0 && (matches!(stat, Stat::Min | Stat::Max) || 2 * cut > runs);
    // A limit that is open already keeps its reason, unless that blames the horizon for runs that were cut short.
    if found.answer == Answer::Open && !(is_cut && found.value.is_some()) {
        return found;
    }

    let reason = if is_cut {
        Some(format!("{cut} of {runs} runs were cut short: raise limits.events"))
    } else if has_idle_faults(aggregate) {
        Some("no fault had an effect".to_owned())
    } else if !point.entry.about.is_service {
        None
    } else if *metric == RPO {
        max.and_then(|limit| unseen_loss(limit - found.value.unwrap_or(0.0), point))
    } else if outage::is_part(metric.name) || metric.name == Metrics::OUTAGE {
        let room = max.map(|limit| (limit, limit - found.value.unwrap_or(0.0)));
        room.and_then(|room| late_fault(point, aggregate).or_else(|| unseen_outage(room, point)))
    } else if *metric == Described::AVAILABILITY.metric {
        min.and_then(|share| {
            late_fault(point, aggregate).or_else(|| few_requests(share, point, runs))
        })
    } else if is_latency(metric.name) {
        max.and_then(|_| late_fault(point, aggregate).or_else(|| growing_latency(point, aggregate)))
    } else {
        None
    };

    match reason {
        Some(reason) => Found { answer: Answer::Open, note: format!(", but {reason}"), ..found },
        None => found,
    }
}

/// That a fault comes only when all requests have been answered.
fn late_fault(point: &Point, aggregate: &Aggregate) -> Option<String> {
    let answers = aggregate.samples.get(LAST_ANSWER)?.iter().map(|seen| seen.value);
    let last = answers.reduce(f64::max)?;
    let starts = point.simulation.setup().faults.iter().filter_map(|spec| match spec.when {
        When::At(at) if !matches!(spec.fault, Fault::Restart { .. }) => {
            Some(at.min.as_millis_f64())
        }
        _ => None,
    });

    let late = starts.filter(|start| *start > last).reduce(f64::min)?;
    Some(format!("the load ends before the fault at {}: let it last longer", spoken(late)))
}

/// The usual pause between two requests, in milliseconds, and the setting that it follows from.
fn pause(point: &Point) -> (f64, &'static str) {
    let load = point.simulation.workload();
    if !load.operations.is_empty() {
        let mut times = Vec::from_iter(load.operations.iter().map(|it| it.at.as_millis_f64()));
        times.sort_by(f64::total_cmp);
        return (times.windows(2).map(|pair| pair[1] - pair[0]).fold(0.0, f64::max), "operations");
    }
    if let Some(rate) = load.rate {
        return (rate.interval(1).as_millis_f64(), "rate");
    }

    // The clients of a closed loop stay nearly in step, so more of them do not shorten the pause.
    let thinking: Vec<DurationRange> =
        serde_json::from_value(point.resolved()["workload"]["thinking"].take()).unwrap_or_default();
    let slowest = thinking.iter().map(|time| time.max).max().unwrap_or(Duration::ZERO);
    let key = if slowest > load.think { "thinking" } else { "think" };
    ((slowest + load.think).as_millis_f64(), key)
}

/// The words for a pause that is too long, with the load that has one of `wanted` milliseconds at most.
fn too_seldom((millis, key): (f64, &str), wanted: f64) -> String {
    let round = libm::pow(10.0, libm::log10(wanted.max(1e-3)).floor());
    let load = match key {
        "operations" => format!("list an operation every {}", spoken(round)),
        "rate" => format!("{key}={}/s would decide it", 1e3 / round),
        _ => {
            format!("{key}={} would decide it", Duration::from_nanos((round * 1e6).round() as u64))
        }
    };
    format!("clients ask only every {}, so they may miss more: {load}", spoken(millis))
}

/// An outage is measured from the first request that waits, so the true one may be a pause longer. `room` is what the
/// measured one leaves below the `limit`.
fn unseen_outage((limit, room): (f64, f64), point: &Point) -> Option<String> {
    let pause = pause(point);
    // A limit of 0 is about the requests that were made, and no load could decide more.
    (limit > 0.0 && pause.0 > room).then(|| too_seldom(pause, (room / 2.0).min(limit / 10.0)))
}

/// What a crash loses follows from the settings. Other faults lose only the writes that clients make meanwhile.
fn unseen_loss(room: f64, point: &Point) -> Option<String> {
    let faults = &point.simulation.setup().faults;
    faults
        .iter()
        .find(|spec| !matches!(spec.fault, Fault::Crash { .. } | Fault::Restart { .. }))?;

    let reads = serde_json::from_value::<Ratio>(point.resolved()["workload"]["reads"].take());
    if reads.is_ok_and(Ratio::is_always) {
        return Some("nothing is written: lower `reads`".to_owned());
    }
    // Clients that ask more often than they retry are as busy as those that wait.
    let allowed = room.max(point.simulation.workload().timeout.as_millis_f64());
    let pause = pause(point);
    (pause.0 > allowed).then(|| too_seldom(pause, allowed))
}

/// That all runs together have too few requests for one of them to meet the time without service that a share allows.
fn few_requests(share: f64, point: &Point, runs: u64) -> Option<String> {
    let allowed = (1.0 - share) * point.period_of_load().as_millis_f64() * runs as f64;
    let pause = pause(point);
    (share < 1.0 && pause.0 > allowed).then(|| too_seldom(pause, allowed / 10.0))
}

/// Under overload, a latency only measures the length of the run.
#[cfg(feature = "command-line")]
fn growing_latency(point: &Point, aggregate: &Aggregate) -> Option<String> {
    let is_overloaded = crate::findings::overload::is_overloaded(point, aggregate);
    is_overloaded.then(|| "requests pile up, so it grows with the length of the run".to_owned())
}

#[cfg(not(feature = "command-line"))]
const fn growing_latency(_: &Point, _: &Aggregate) -> Option<String> {
    None
}
