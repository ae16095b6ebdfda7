//! The search for the peak of a curve.
//!
//! It begins at the bound that the resources give. Each trial runs until it is [steady or diverges](super::settling), and
//! what an overloaded one has answered suggests the next rate. The search is bounded: its rates lie between
//! [`LOWEST_RATE`] and one that takes [`MOST_OPERATIONS`], and each trial has a limit on its length and its events.

use std::sync::{Arc, Mutex, PoisonError};

use rayon::prelude::*;
use records::guard::counted;
use serde_json::{Value as Json, json};
use sim_core::coverage::{CoverageMark, MarkCount};
use sim_core::fault::When;
use sim_core::meaning::steady;
use sim_core::outcome::{Measure, Outcome};
use sim_core::progress::{Probe, Trend};
use sim_core::time::{Duration, DurationRange, Time};

use super::capacity::{self, at_rate};
use super::settling::{Needs, Settling, Shown};
use crate::base::error::Error;
use crate::base::key;
use crate::base::seeds::Seeds;
use crate::load::curve::{
    LOWEST_RATE, REASON, Search, TimeoutChange, WHOLE_RATES, operations, rounded, time_of_operation,
};
use crate::load::label::with_protocol;
use crate::load::pace::timeouts;
use crate::load::point::Point;

/// The search ends when the lowest rate that is too high is so many times the highest that is carried.
const CLOSE: f64 = 1.05;

/// So many times a capacity is clearly too much, and shows that soon. A timeout limits a curve if so many times its peak
/// is carried with another value.
const CLEARLY_MORE: f64 = 1.25;

/// After an overload, the search tries this share of what was answered. A queue at the very capacity never settles.
const JUST_BELOW: f64 = 0.98;

/// A rate a tenth above a carried one gets so many times as long to settle.
const PATIENCE: f64 = 3.0;

/// The most by which one rate differs from the one before.
const LARGEST_STEP: f64 = 8.0;

/// The most operations of a trial, for the sake of memory.
const MOST_OPERATIONS: f64 = 4e6;

/// A trial may last so many times the shortest one that can show a steady state.
const LONGEST_STRETCH: f64 = 256.0;

/// The operations of the run that shows the latency of an idle service.
const FEW_OPERATIONS: f64 = 20.0;

/// The events that a trial may take beside those for its requests.
const IDLE_EVENTS: u64 = 50_000_000;

fn seconds(time: Duration) -> f64 {
    time.as_millis_f64() / 1e3
}

/// The length of the load of a point, in seconds.
fn length(point: &Point) -> f64 {
    let workload = point.simulation.workload();
    seconds(
        workload.until.unwrap_or(point.simulation.setup().horizon).saturating_sub(workload.start),
    )
}

/// The rate at which the load of a point has the most operations that a run may have.
pub(crate) fn highest_rate(point: &Point) -> f64 {
    round((MOST_OPERATIONS * f64::from(point.client_batch()) / length(point)).min(1e9), 2)
}

/// Whether the scenario itself says when the load ends.
pub(crate) fn has_fixed_length(point: &Point) -> bool {
    point.derived.assumed.iter().all(|it| it.path != key::UNTIL.path)
}

/// A rate to so many digits.
fn round(rate: f64, digits: u32) -> f64 {
    if rate < WHOLE_RATES {
        rounded(rate * 1e3, digits).max(1.0) / 1e3
    } else {
        rounded(rate, digits)
    }
}

fn refusal(point: &Point, reason: &str, next: &str) -> Error {
    let message = format!("{} has no curve: {reason}", with_protocol(point, None));
    Error::usage(message, next)
}

/// Why a point cannot have a curve, if its settings alone tell.
pub(crate) fn obstacle(point: &Point) -> Option<Error> {
    let workload = point.simulation.workload();
    if point.simulation.programs().is_some() {
        let reason = "computing takes no time for real programs, so they have no peak throughput";
        return Some(refusal(point, reason, "the same command as `synod sweep`, with a fault"));
    }
    if !point.entry.metrics.contains(&steady::THROUGHPUT.metric) {
        return Some(refusal(point, "it is neither a log nor a store", "synod curve raft pbft"));
    }
    let is_fixed = workload.requests.is_some() || !workload.operations.is_empty();
    is_fixed.then(|| refusal(point, "its requests are fixed", "remove `requests` and `operations`"))
}

/// The highest rate that a point carries in a steady state. `probe` watches the runs, and `on_trial` is told each rate
/// before it is tried.
pub(crate) fn search(
    point: &Point,
    seeds: &Seeds,
    probe: &Probe,
    on_trial: &(dyn Fn(f64) + Sync),
) -> Result<Search, Error> {
    if let Some(error) = obstacle(point) {
        return Err(error);
    }
    let batch = point.client_batch();
    let mut trials = Trials {
        point,
        seeds: capacity::seeds(seeds),
        probe,
        on_trial,
        batch: batch.into(),
        // Half of a load is warm-up.
        needs: Needs {
            first_latency: 0.0,
            seconds: shortest_load(point),
            operations: 2 * operations(batch),
        },
        changes_views: false,
        repeats: false,
        undecided_after: 0.0,
    };
    let latency = trials.idle_latency()?;
    // Only the blocks of a log grow for many latencies before they settle.
    trials.needs.first_latency = if point.entry.problem == "log" { 2.0 } else { 0.5 } * latency;

    // No rate above these is carried: with a stable leader, and if all replicas share the work.
    let setup = point.simulation.setup();
    let payload = point.number(key::PAYLOAD).unwrap_or(0) * u64::from(batch);
    let of_leader = trials.batch / seconds(time_of_operation(&setup.cost, payload, setup.nodes));
    let bounds = [1, setup.nodes].map(|nodes| CLEARLY_MORE * of_leader * f64::from(nodes));

    // A request takes a few blocks, so a small batch may bound the rate long before.
    let of_batch = point.get(key::BATCH).map(|it| 4.0 * it as f64 / latency);
    let highest = round((MOST_OPERATIONS * trials.batch / trials.shortest_trial()).min(1e9), 2);
    let first = bounds[0].min(of_batch.unwrap_or(f64::INFINITY));
    let Range { carried, beyond } = trials.narrow(first, bounds, highest)?;

    let Some((peak, shown)) = carried else {
        let reason = format!("it does not sustain {LOWEST_RATE}/s, the lowest rate");
        return Err(refusal(
            point,
            &reason,
            "the same command with a faster uplink or a smaller payload",
        ));
    };
    let full_batches = beyond.and_then(|(_, it)| it.full_batches);
    // A trial just above the peak is ended early. Any other that cannot tell has met a bound of the search.
    let is_unsettled = beyond.is_none_or(|(rate, it)| {
        it.trend == Trend::Unsettled && it.seconds * CLOSE >= trials.longest(rate)
    });
    let is_too_short = has_fixed_length(point)
        && CLOSE * shown.seconds.max(trials.undecided_after) >= length(point);
    let search = Search {
        lasts: Some(Duration::from_millis((shown.seconds * 1e3).ceil() as u64)),
        is_unsettled: is_unsettled || is_too_short,
        full_batches: full_batches.map(|share| (share * 100.0).round() as u8),
        raised_by: trials.limiting_timeout(peak),
        ..Search::default()
    };
    Ok(search.with_peak(peak))
}

/// The shortest load of a trial, in seconds. Faults with a time of their own are over in its first half.
fn shortest_load(point: &Point) -> f64 {
    let (start, mut shortest) = (point.simulation.workload().start, length(point));
    for spec in point.simulation.setup().faults.iter().filter(|_| !has_fixed_length(point)) {
        if let When::At(at) = spec.when {
            let end = at.max + spec.lasts.map_or(Duration::ZERO, |lasts| lasts.max);
            shortest = shortest.max(2.0 * seconds(end.saturating_sub(start)));
        }
    }
    shortest
}

/// The highest rate that was carried and the lowest that was not, with what their trials have shown.
#[derive(Default)]
struct Range {
    carried: Option<(f64, Shown)>,
    beyond: Option<(f64, Shown)>,
}

/// The trials of one search, and what they have shown so far.
struct Trials<'a> {
    point: &'a Point,
    seeds: Vec<u64>,
    probe: &'a Probe,
    on_trial: &'a (dyn Fn(f64) + Sync),
    /// The requests of one operation.
    batch: f64,
    needs: Needs,
    /// Whether the timeouts of nodes may have expired in some run, and whether clients have repeated many requests.
    changes_views: bool,
    repeats: bool,
    /// The longest load that was neither steady nor diverging, in seconds.
    undecided_after: f64,
}

impl Trials<'_> {
    /// Tries rates until the highest that is carried is known.
    fn narrow(&mut self, first: f64, bounds: [f64; 2], highest: f64) -> Result<Range, Error> {
        let (mut range, mut rate) = (Range::default(), round(first.min(highest), 3));
        let mut is_estimate = false;
        loop {
            let shown;
            (rate, shown) = self.try_within(rate, &range)?;
            let is_carried = shown.trend == Trend::Steady;
            *if is_carried { &mut range.carried } else { &mut range.beyond } = Some((rate, shown));

            let from = range.carried.map_or(0.0, |(rate, _)| rate);
            let to = range.beyond.map_or(f64::INFINITY, |(rate, _)| rate);
            let estimate = (JUST_BELOW * shown.answered * self.batch)
                .clamp(rate / LARGEST_STEP, rate / CLOSE * 1.005);
            // A trial that ends while its blocks still grow has answered too little, so the middle is the lowest guess.
            let is_useful = !is_carried && estimate > (from * CLOSE).max((from * to).sqrt());
            let was_estimate = std::mem::replace(&mut is_estimate, is_useful);
            let next = if range.beyond.is_none() {
                let bound = bounds.into_iter().find(|bound| *bound > rate * CLOSE);
                bound.unwrap_or(2.0 * rate).min(LARGEST_STEP * rate).min(highest)
            } else if is_estimate {
                estimate
            } else if was_estimate && is_carried {
                // A little less than `CLOSE`, so that it is still close when it is rounded.
                (from * CLOSE / 1.005).min((from * to).sqrt())
            } else {
                (from * to).sqrt()
            };

            // Rates are rounded, so there may be none between the two.
            let next = round(next, 3);
            rate = if next < to || range.carried.is_some() { next } else { round(to / 2.0, 3) };
            if to <= from * CLOSE || rate <= from || rate >= to {
                return Ok(range);
            }
        }
    }

    /// Tries a rate, and returns it or a higher one that is carried.
    ///
    /// A rate just above a carried one may be the very capacity, at which a trial never ends. So it gets little time. If
    /// that settles nothing, a rate one step further tells whether it was only slow to settle.
    fn try_within(&mut self, rate: f64, range: &Range) -> Result<(f64, Shown), Error> {
        let Some((_, carried)) = range.carried.filter(|(from, _)| rate <= from * CLOSE) else {
            return Ok((rate, self.run_with(rate, Vec::new(), f64::INFINITY)?));
        };
        let shown = self.run_with(rate, Vec::new(), CLEARLY_MORE * carried.seconds)?;

        let further = round(rate * CLOSE, 3);
        if shown.trend == Trend::Unsettled && range.beyond.is_none_or(|(to, _)| further < to) {
            let other = self.run_with(further, Vec::new(), PATIENCE * carried.seconds)?;
            if other.trend == Trend::Steady {
                return Ok((further, other));
            }
        }
        Ok((rate, shown))
    }

    /// Tries whether other timeouts raise the peak. No utilisation shows that: the service works well up to some load,
    /// and collapses beyond it.
    fn limiting_timeout(&mut self, peak: f64) -> Option<TimeoutChange> {
        let point = self.point;
        let outlasts_load = |path: &str| {
            point.derived.assumed.iter().any(|it| it.path == path && it.reason == REASON)
        };

        let (mut longer, mut shorter) = (Vec::new(), Vec::new());
        for (key, range) in timeouts(point) {
            let path = format!("protocol.{key}");
            let in_halves = |halves: u64| {
                let [min, max] = [range.min, range.max]
                    .map(|it| Duration::from_nanos((it.as_nanos() / 2).saturating_mul(halves)));
                (path.clone(), json!(DurationRange { min, max }))
            };
            longer.extend((self.changes_views && !outlasts_load(&path)).then(|| in_halves(16)));
            shorter.extend((!point.simulation.setup().faults.is_empty()).then(|| in_halves(1)));
        }
        let of_clients =
            (key::TIMEOUT.path.to_owned(), json!(point.simulation.workload().timeout * 8));
        let patient = Vec::from_iter(self.repeats.then_some(of_clients));

        for (change, settings) in [
            (TimeoutChange::Longer, longer),
            (TimeoutChange::Shorter, shorter),
            (TimeoutChange::PatientClients, patient),
        ] {
            if settings.is_empty() {
                continue;
            }
            // A value that the protocol refuses, or a run that is too long, shows nothing.
            let settings = settings.iter().map(|(path, value)| (path.as_str(), value.clone()));
            let trial =
                self.run_with(round(peak * CLEARLY_MORE, 3), settings.collect(), f64::INFINITY);
            if trial.is_ok_and(|it| it.trend == Trend::Steady) {
                // The unchanged service may carry that too, after a collapse at a lower rate.
                let unchanged =
                    self.run_with(round(peak * CLEARLY_MORE, 3), Vec::new(), f64::INFINITY).ok()?;
                return (unchanged.trend != Trend::Steady).then_some(change);
            }
        }
        None
    }

    /// The length of the shortest load that can show a steady state, in seconds.
    fn shortest_trial(&self) -> f64 {
        self.needs.seconds.max(4.0 * self.needs.first_latency)
    }

    /// The longest load of a trial at this rate, in seconds.
    fn longest(&self, rate: f64) -> f64 {
        // In a longer load, the same faults would weigh less.
        if has_fixed_length(self.point) && !self.point.simulation.setup().faults.is_empty() {
            return length(self.point);
        }
        let of_memory = MOST_OPERATIONS * self.batch / rate;
        let of_time = seconds(Duration::LONGEST) / 4.0;
        of_memory.min(LONGEST_STRETCH * self.shortest_trial()).min(of_time)
    }

    /// What the median run shows at a rate and with these changes, within `patience` seconds.
    fn run_with(
        &mut self,
        rate: f64,
        mut changes: Vec<(&str, Json)>,
        patience: f64,
    ) -> Result<Shown, Error> {
        (self.on_trial)(rate);
        let (start, longest) =
            (self.point.simulation.workload().start, self.longest(rate).min(patience));
        let until = start + Duration::from_millis((longest * 1e3).ceil() as u64);
        changes.extend([
            (key::EVENTS.path, json!(self.most_events(rate * longest / self.batch))),
            (key::WARM_UP.path, json!("0s")),
            (key::UNTIL.path, json!(until)),
            // What becomes of a backlog does not matter here.
            (key::HORIZON.path, json!(until)),
            (key::GST.path, json!("never")),
            (key::LINGER.path, json!("0s")),
            // The reads that end a run would wait behind it for so long.
            (key::LIVENESS_TIMEOUT.path, json!("1ms")),
        ]);
        let point = at_rate(self.point, rate, &changes)?;

        let run = |seed: &u64| {
            let settling = Arc::new(Mutex::new(Settling::new(Time::ZERO + start, self.needs)));
            let watched = Arc::clone(&settling);
            let probe = self.probe.ending_if(move |backlog| {
                watched.lock().unwrap_or_else(PoisonError::into_inner).add(backlog)
            });
            let outcome = self.run_one(&point, *seed, &probe)?;
            let shown = settling.lock().unwrap_or_else(PoisonError::into_inner).finish();
            Ok((outcome, shown))
        };
        let runs: Vec<Result<_, Error>> = self.seeds.par_iter().with_max_len(1).map(run).collect();

        let mut all = Vec::new();
        for run in runs {
            let (outcome, shown) = run?;
            self.changes_views |= !outcome
                .marks
                .contains(&MarkCount { name: CoverageMark::VIEW_CHANGED.name, count: 0 });
            self.repeats |= at_least(outcome.metrics.retries_count)
                .is_some_and(|count| count > (CLEARLY_MORE - 1.0) * shown.operations as f64);
            all.push(shown);
        }

        // The steady ones first, so that the one in the middle is steady if most are.
        all.sort_by(|one, other| {
            let order = (other.trend == Trend::Steady).cmp(&(one.trend == Trend::Steady));
            order.then(one.seconds.total_cmp(&other.seconds))
        });
        let median = all[all.len() / 2];
        if median.trend == Trend::Unsettled {
            self.undecided_after = self.undecided_after.max(median.seconds);
        }
        Ok(median)
    }

    fn run_one(&self, point: &Point, seed: u64, probe: &Probe) -> Result<Outcome, Error> {
        let run = probe.watch(|| counted(point.simulation.as_ref(), seed));
        let (outcome, events) =
            run.ok_or_else(|| Error::Internal("a trial was cancelled".into()))?;

        let limit = point.simulation.setup().limits.events;
        if events >= limit {
            let reason = format!("a run of its search takes more than {limit} events");
            return Err(refusal(
                self.point,
                &reason,
                "the same command with a shorter workload.until, or more limits.events",
            ));
        }
        Ok(outcome)
    }

    /// The limit on the events of a trial, unless the scenario has its own. In some protocols all nodes tell all others.
    fn most_events(&self, operations: f64) -> u64 {
        let setup = self.point.simulation.setup();
        if self.point.derived.assumed.iter().all(|it| it.path != key::EVENTS.path) {
            return setup.limits.events;
        }
        let nodes = u64::from(setup.nodes);
        let of_requests = (operations as u64).saturating_mul(20 * nodes + 4 * nodes * nodes);
        of_requests.saturating_add(IDLE_EVENTS).min(setup.limits.events)
    }

    /// What the slower of a few requests take, in seconds, with all the time that the scenario allows for them.
    fn idle_latency(&self) -> Result<f64, Error> {
        let rate = round(FEW_OPERATIONS * self.batch / length(self.point), 2);
        let limit = self.most_events(FEW_OPERATIONS);
        let changes = [(key::EVENTS.path, json!(limit)), (key::WARM_UP.path, json!("0s"))];
        let point = at_rate(self.point, rate, &changes)?;

        let metrics = self.run_one(&point, self.seeds[0], self.probe)?.metrics;
        let has_answers = at_least(metrics.ops_ok_count).is_some_and(|count| count > 0.0);
        match [metrics.decide_p50_ms, metrics.decide_max_ms].map(at_least) {
            // The slowest may have waited for an election, or have been lost.
            [Some(median), Some(slowest)] if has_answers => {
                Ok(slowest.min(4.0 * median).max(1e-3) / 1e3)
            }
            _ => {
                let reason = format!("it answers nothing at {rate}/s");
                Err(refusal(self.point, &reason, "the same words without `curve`, which show why"))
            }
        }
    }
}

/// The value of a measure, or its lower bound.
const fn at_least(measure: Measure) -> Option<f64> {
    match measure {
        Measure::Value(value) | Measure::Censored(value) => Some(value),
        Measure::None => None,
    }
}
