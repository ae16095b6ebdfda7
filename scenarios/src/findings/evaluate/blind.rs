//! Limits that the runs could not have missed. Such a limit is undecided, however good its figure looks.

use records::aggregate::Aggregate;
use records::outage::UNAVAILABLE;
use reports::stats::Observation;
use sim_core::fault::{Fault, FaultSpec, When};
use sim_core::rng::Ratio;

use super::unjudged::cut_short;
use super::watch::{FIRST_LEADER, LAST_ANSWER, Watch, Watched};
use super::{Answer, ClaimResult, has_idle_faults};
use crate::base::key;
use crate::base::numbers::spoken;
use crate::findings::loss::misled_millis;
use crate::findings::samples::{largest, observations, values};
use crate::load::expect::{Claim, Stat};
use crate::load::point::Point;

/// Takes back what the runs `found`, if they meet a limit only for lack of evidence.
pub(super) fn corrected(
    found: ClaimResult,
    claim: &Claim,
    point: &Point,
    aggregate: &Aggregate,
) -> ClaimResult {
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

    let watch = || Watch::of(point).until(values(aggregate, LAST_ANSWER));
    let room = |limit: f64| limit - found.value.unwrap_or(0.0);
    let reason = if is_cut {
        Some(format!("{cut} of {runs} runs were cut short: raise limits.events"))
    } else if has_idle_faults(aggregate) {
        Some("no fault had an effect".to_owned())
    } else if !point.entry.about.is_service {
        None
    } else {
        match Watched::of(metric.name) {
            Watched::Loss => max.and_then(|limit| {
                idle_fault(point, aggregate)
                    .or_else(|| unseen_loss(room(limit), point, &watch()))
                    .or_else(|| watch().ends_during_a_loss(misled_millis(point, aggregate)))
            }),
            Watched::Outage => max.and_then(|limit| {
                let missed = watch().misses_an_outage(limit, room(limit) * luck(point, runs));
                missed
                    .or_else(|| idle_fault(point, aggregate))
                    .or_else(|| crash_before_start(point, aggregate))
                    .or_else(|| unseen_shard(limit, point, aggregate))
                    .or_else(|| undrawn_tail(room(limit), stat, point, aggregate))
            }),
            Watched::Availability => min.and_then(|share| {
                unseen_unavailability(share, point, aggregate, &watch())
                    .or_else(|| idle_fault(point, aggregate))
            }),
            Watched::Latency => max.and_then(|limit| {
                let unsent = || unsent_requests(metric.name, limit, point, aggregate);
                watch()
                    .ends_before_a_fault()
                    .or_else(|| growing_latency(point, aggregate))
                    .or_else(unsent)
                    .or_else(|| {
                        let is_of_slowest = metric.name == "decide_max_ms";
                        undrawn_tail(room(limit), stat, point, aggregate).filter(|_| is_of_slowest)
                    })
            }),
            Watched::Other => None,
        }
    };

    match reason {
        Some(reason) => {
            ClaimResult { answer: Answer::Open, note: format!(", but {reason}"), ..found }
        }
        None => with_later_failover(found, metric.name, max, aggregate),
    }
}

/// The share of a margin on which so many runs can rely. Pauses at a `rate` are drawn, and one in twenty is three times the mean.
fn luck(point: &Point, runs: u64) -> f64 {
    if point.simulation.programs().is_some() { (runs as f64 / 3.0).min(1.0) } else { 1.0 }
}

/// That one of several faults had no effect in any run. Those of a profile count together, since it draws among them.
pub(super) fn idle_fault(point: &Point, aggregate: &Aggregate) -> Option<String> {
    let entries = Vec::from_iter(point.places.iter().zip(&aggregate.bitten));
    let mut written = entries.chunk_by(|(one, _), (other, _)| one == other);
    let specs = &point.simulation.setup().faults;
    // A `cut` is a fault in each direction, and nothing may flow in one of them.
    let is_half_of_cut = |place: usize| {
        let own = point.places.iter().position(|it| *it == place).map(|index| &specs[index].fault);
        let Some(Fault::OneWay { from, to }) = own else { return false };
        let back = Fault::OneWay { from: to.clone(), to: from.clone() };
        specs.iter().zip(&aggregate.bitten).any(|(spec, runs)| spec.fault == back && *runs > 0)
    };
    let idle = written.find(|faults| {
        faults.iter().all(|(_, runs)| **runs == 0) && !is_half_of_cut(*faults[0].0)
    })?;
    let place = *idle[0].0;
    let name = match idle {
        [_] => {
            let index = point.places.iter().position(|it| *it == place)?;
            point.names().shown(&specs[index].fault.to_string())
        }
        _ => "a profile".to_owned(),
    };
    Some(format!("fault {} ({name}) had no effect", place + 1))
}

/// That the only faults are crashes before the first election. The wait for that election is start-up and no outage, so
/// a failover of any length would pass.
fn crash_before_start(point: &Point, aggregate: &Aggregate) -> Option<String> {
    let faults = &point.simulation.setup().faults;
    let is_early_crash = |spec: &FaultSpec| {
        let is_once = spec.every.is_none() && spec.rate.is_none();
        is_once
            && matches!((&spec.fault, spec.when), (Fault::Crash { .. }, When::At(at)) if at.max.is_zero())
    };
    let has_leader = observations(aggregate, FIRST_LEADER).iter().any(|seen| !seen.censored);
    (has_leader && !faults.is_empty() && faults.iter().all(is_early_crash))
        .then(|| "a crash at 0 s comes before the first election: leave out `at`".to_owned())
}

/// Without keys, any answer ends an outage. A shard that is down then shows only as operations that keep failing.
fn unseen_shard(limit: f64, point: &Point, aggregate: &Aggregate) -> Option<String> {
    point.simulation.programs().filter(|programs| !programs.has_keys())?;
    let width = aggregate.slice_ns as f64 / 1e6;
    let longest_outage = largest(aggregate, UNAVAILABLE);

    // A stretch of failures has its first and last time, and the length of a total outage with as many failures.
    let (mut first, mut last, mut as_outage) = (0.0, f64::NEG_INFINITY, 0.0);
    for (place, slice) in aggregate.timeline().enumerate().filter(|(_, it)| it.ok < it.due) {
        let time = place as f64 * width;
        if time - last > (limit / 2.0).max(width) {
            (first, as_outage) = (time, 0.0);
        }
        last = time;
        as_outage += width * (slice.due - slice.ok) as f64 / slice.due as f64;
        // Brief outages at drawn times also make a stretch over all runs, but they explain its failures.
        if last - first > limit && as_outage > longest_outage + width {
            return Some(format!(
                "some operations kept failing for more than {}, as if a shard were down: the workload `keys` measures \
                 the outage of each key",
                spoken(limit)
            ));
        }
    }
    None
}

/// What a crash loses follows from the settings. Other faults lose only the writes that clients make meanwhile.
fn unseen_loss(room: f64, point: &Point, watch: &Watch) -> Option<String> {
    let faults = &point.simulation.setup().faults;
    faults
        .iter()
        .find(|spec| !matches!(spec.fault, Fault::Crash { .. } | Fault::Restart { .. }))?;

    let reads = point.get(key::READS).unwrap_or(Ratio::NEVER);
    if reads.is_always() {
        return Some("nothing is written: lower `reads`".to_owned());
    }

    // Clients that ask more often than they retry are as busy as those that wait.
    let allowed = room.max(point.simulation.workload().timeout.as_millis_f64());
    watch
        .ends_before_a_fault()
        .or_else(|| watch.begins_after_a_fault(allowed))
        .or_else(|| watch.ends_during_a_fault(allowed))
        .or_else(|| (watch.pause > allowed).then(|| watch.too_seldom(allowed)))
        .or_else(|| {
            let between_writes = watch.pause / (1.0 - reads.as_f64());
            let words =
                || format!("clients write only every {}: lower `reads`", spoken(between_writes));
            (between_writes > allowed).then(words)
        })
}

/// That the clients may overlook as much time without service as a limit of this `share` allows.
fn unseen_unavailability(
    share: f64,
    point: &Point,
    aggregate: &Aggregate,
    watch: &Watch,
) -> Option<String> {
    let allowed = (1.0 - share) * point.period_of_load().as_millis_f64();
    let length = |seen: &Observation| if seen.censored { f64::INFINITY } else { seen.value };
    let outage = observations(aggregate, UNAVAILABLE).iter().map(length).fold(0.0, f64::max);

    // A request of any run may meet that time.
    let in_all_runs = allowed * aggregate.runs as f64;
    let is_seldom = share < 1.0 && watch.pause > in_all_runs;
    watch
        .ends_before_a_fault()
        .or_else(|| watch.begins_after_a_fault(allowed))
        .or_else(|| watch.ends_during_an_outage(outage, allowed))
        .or_else(|| is_seldom.then(|| watch.too_seldom(in_all_runs / 10.0)))
}

/// A client of a closed loop sends one request during an outage, however long that is. Had it gone on asking, so many
/// would have waited that they could decide this statistic.
fn unsent_requests(
    metric: &str,
    limit: f64,
    point: &Point,
    aggregate: &Aggregate,
) -> Option<String> {
    let load = point.simulation.workload();
    if load.rate.is_some()
        || !load.operations.is_empty()
        || point.simulation.setup().faults.is_empty()
    {
        return None;
    }

    let outage = largest(aggregate, UNAVAILABLE);
    let watch = Watch::of(point).until(values(aggregate, LAST_ANSWER));
    let period =
        watch.period_around_faults().unwrap_or_else(|| point.period_of_load().as_millis_f64());
    let could_decide = match metric {
        "decide_p50_ms" => outage - limit > 0.5 * period,
        "decide_p99_ms" => outage - limit > 0.01 * period,
        "decide_mean_ms" => outage * outage / 2.0 > limit * period,
        _ => false,
    };
    could_decide.then(|| {
        format!(
            "the clients sent nothing during an outage of {}: a rate such as rate=100/s would decide it",
            spoken(outage)
        )
    })
}

/// `failover` is the first one of a run. If a later one exceeds its limit, the reader must not take it for the worst.
fn with_later_failover(
    found: ClaimResult,
    metric: &str,
    max: Option<f64>,
    aggregate: &Aggregate,
) -> ClaimResult {
    let [first, longest] = ["failover_ms", "failover_max_ms"];
    let worst = |metric: &str| largest(aggregate, metric);
    if metric != first || max.is_none_or(|limit| worst(longest) <= limit.max(worst(first))) {
        return found;
    }
    let note = format!(
        " for the first failover; a later one took {}, which `failover_max` limits",
        spoken(worst(longest))
    );
    ClaimResult { note, ..found }
}

/// That the runs are too short to draw a measured delay which would use up the `room` below a limit on the worst one.
#[cfg(feature = "command-line")]
fn undrawn_tail(room: f64, stat: Stat, point: &Point, aggregate: &Aggregate) -> Option<String> {
    let (key, met, longest) = crate::findings::tail::undrawn(point, aggregate)?;
    let is_decisive = stat == Stat::Max && longest.saturating_sub(met).as_millis_f64() > room;
    let longest = spoken(longest.as_millis_f64());
    is_decisive.then(|| {
        format!("the runs are too few to draw the {longest} of {key}: raise duration or seeds")
    })
}

#[cfg(not(feature = "command-line"))]
const fn undrawn_tail(_: f64, _: Stat, _: &Point, _: &Aggregate) -> Option<String> {
    None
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
