//! The search for the peak of a curve: it doubles or halves the rate, and then narrows the interval.
//!
//! The search is bounded. Its rates lie between [`LOWEST_RATE`] and [`highest_rate`], its load grows at most
//! [`LONGEST_STRETCH`] times, and each trial has a limit on its events.

use std::sync::{Arc, Mutex, PoisonError};

use rayon::prelude::*;
use records::guard::counted;
use serde_json::{Value as Json, json};
use sim_core::coverage::CoverageMark;
use sim_core::meaning::steady;
use sim_core::outcome::{Measure, Outcome};
use sim_core::progress::{Backlog, Probe};
use sim_core::time::{Duration, DurationRange, Time};

use super::capacity::{self, LEAST, at_rate, is_carried_in, value};
use crate::base::error::Error;
use crate::base::seeds::Seeds;
use crate::load::curve::{
    CURVE, LOWEST_RATE, REASON, Search, TimeoutChange, WHOLE_RATES, operations, rounded,
};
use crate::load::label::with_protocol;
use crate::load::pace::{timeouts, usual_round_trip};
use crate::load::point::Point;

/// The search ends when the lowest rate that is too high is so many times the highest that is carried. It is within
/// the slack of [`LEAST`], so that the last load saturates the service.
const CLOSE: f64 = 1.05;

/// A timeout limits a curve if so many times its peak is carried with another value.
const CLEARLY_MORE: f64 = 1.25;

/// The most by which a load is made longer than its settings suggest.
const LONGEST_STRETCH: u16 = 256;

/// The requests of a trial at the highest rate, and at the first. Some thousands keep chance from looking like a backlog.
const MOST_REQUESTS: f64 = 4e6;
const FIRST_SHARE: f64 = 1e-3;

/// The requests of the run that shows whether a service answers at all.
const FEW_REQUESTS: f64 = 20.0;

/// The events that a trial may take beside those for its requests.
const IDLE_EVENTS: u64 = 50_000_000;

/// The rate at which the search for a peak gives up, since a run would take too much memory.
pub(crate) fn highest_rate(point: &Point) -> f64 {
    let workload = point.simulation.workload();
    let lasts =
        workload.until.unwrap_or(point.simulation.setup().horizon).saturating_sub(workload.start);
    let requests = MOST_REQUESTS * f64::from(point.client_batch());
    round((requests * 1e3 / lasts.as_millis_f64()).min(1e9), 2)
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
    Error::Usage { message, next: next.to_owned() }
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

/// The highest rate that a point carries, or else how much longer its load must be to tell. `probe` watches the runs,
/// and `on_trial` is told each rate before it is tried.
pub(crate) fn search(
    point: &Point,
    seeds: &Seeds,
    probe: &Probe,
    on_trial: &(dyn Fn(f64) + Sync),
) -> Result<Search, Error> {
    if let Some(error) = obstacle(point) {
        return Err(error);
    }
    let workload = point.simulation.workload();
    let seconds =
        workload.until.unwrap_or_default().saturating_sub(workload.start).as_millis_f64() / 1e3;
    let mut trials = Trials {
        point,
        seeds: capacity::seeds(seeds),
        probe,
        on_trial,
        seconds,
        batch: point.client_batch().into(),
        latency: None,
        answers: false,
        changes_views: false,
        repeats: false,
    };

    let begun = Search::of(point.document().get(CURVE));
    let can_stretch = begun.stretch < LONGEST_STRETCH
        && point.derived.assumed.iter().any(|it| it.path == "workload.until");
    let longer = |factor: f64| {
        let stretch = (f64::from(begun.stretch.max(1)) * factor).ceil() as u16;
        Search { stretch: stretch.min(LONGEST_STRETCH), ..begun }
    };

    let highest = highest_rate(point);
    let first = highest * FIRST_SHARE;
    let mut rate = if first < 1.0 { round(first, 2) } else { rounded(first, 2) };
    let (mut carried, mut beyond) = (None, None);
    loop {
        let Trial { is_carried, answered } = trials.run(rate)?;
        match is_carried {
            Some(true) if rate >= highest => return Ok(begun.with_peak(highest)),
            Some(true) => (carried, rate) = (Some(rate), round(rate * 2.0, 2).min(highest)),
            Some(false) if rate > LOWEST_RATE => {
                (beyond, rate) = (Some(rate), round(rate / 2.0, 2));
            }
            Some(false) => {
                let reason = format!("it does not sustain {LOWEST_RATE}/s, the lowest rate");
                return Err(refusal(
                    point,
                    &reason,
                    "the same command with a faster uplink or a smaller payload",
                ));
            }
            None if can_stretch => return Ok(longer(8.0)),
            None => {
                let next = "the same words without `curve`, to see whether it answers; or a longer warm_up and workload.until";
                return Err(refusal(point, "it reaches no steady state", next));
            }
        }

        if let Some((from, to)) = carried.zip(beyond) {
            // About half of the load is warm-up.
            let wanted = operations(point.client_batch()) as f64 / (trials.operations(to) / 2.0);
            if can_stretch && wanted > 1.5 {
                return Ok(longer(wanted.min(16.0)));
            }
            let peak = trials.narrow((from, to), answered)?;
            return Ok(Search {
                raised_by: trials.limiting_timeout(peak),
                ..begun.with_peak(peak)
            });
        }
    }
}

/// What the runs at one rate showed.
struct Trial {
    /// `None` if they cannot tell.
    is_carried: Option<bool>,
    /// The rate that the worst of them answered; 0 if it was ended early.
    answered: f64,
}

/// The trials of one search, and what they have shown so far.
struct Trials<'a> {
    point: &'a Point,
    seeds: Vec<u64>,
    probe: &'a Probe,
    on_trial: &'a (dyn Fn(f64) + Sync),
    /// The length of the load.
    seconds: f64,
    /// The requests of one operation.
    batch: f64,
    /// The longest latency at the highest rate that was carried, in seconds.
    latency: Option<f64>,
    /// Whether the service is known to answer.
    answers: bool,
    /// Whether the timeouts of nodes may have expired in some run, and whether clients have repeated many requests.
    changes_views: bool,
    repeats: bool,
}

impl Trials<'_> {
    /// The operations of a whole load at this rate.
    fn operations(&self, rate: f64) -> f64 {
        rate * self.seconds / self.batch
    }

    /// The highest rate that is carried, between one that is and one that is not. Rates well below what an overloaded
    /// run has `answered` need no run.
    fn narrow(&mut self, (mut from, mut to): (f64, f64), answered: f64) -> Result<f64, Error> {
        while to / from > CLOSE {
            let rate = round((from * to).sqrt(), 3);
            if rate <= from || rate >= to {
                break;
            }
            let is_carried =
                if rate < answered * LEAST { Some(true) } else { self.run(rate)?.is_carried };
            match is_carried {
                Some(true) => from = rate,
                Some(false) => to = rate,
                None => break,
            }
        }
        Ok(from)
    }

    /// Tries whether other timeouts raise the peak. No utilisation shows that: the service works well up to some load,
    /// and collapses beyond it.
    fn limiting_timeout(&mut self, peak: f64) -> Option<TimeoutChange> {
        let point = self.point;
        let outlasts_load = |path: &str| {
            point.derived.assumed.iter().any(|it| it.path == path && it.reason == REASON)
        };

        let (mut longer, mut shorter) = (Vec::new(), Vec::new());
        for (key, range) in timeouts(point.entry, &json!(point.simulation.config())) {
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
            ("workload.timeout".to_owned(), json!(point.simulation.workload().timeout * 8));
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
            let trial = self.run_with(round(peak * CLEARLY_MORE, 3), settings.collect());
            if trial.is_ok_and(|it| it.is_carried == Some(true)) {
                // Near the peak, whether a short run keeps up is partly chance.
                let unchanged = self.run(round(peak * CLEARLY_MORE, 3)).ok()?;
                return (unchanged.is_carried != Some(true)).then_some(change);
            }
        }
        None
    }

    fn run(&mut self, rate: f64) -> Result<Trial, Error> {
        self.run_with(rate, Vec::new())
    }

    fn run_with(&mut self, rate: f64, mut changes: Vec<(&str, Json)>) -> Result<Trial, Error> {
        (self.on_trial)(rate);
        changes.push(("limits.events", json!(self.most_events(rate))));
        if let Some(until) = self.point.simulation.workload().until {
            // What becomes of a backlog does not matter here.
            changes.extend([
                ("horizon", json!(until)),
                ("gst", json!("never")),
                ("linger", json!("0s")),
                // The reads that end a run would wait behind it for so long.
                ("patience", json!("1ms")),
            ]);
        }
        let point = at_rate(self.point, rate, &changes)?;

        let runs = self.seeds.par_iter().with_max_len(1);
        let runs: Vec<_> =
            runs.map(|seed| self.run_one(&point, *seed, self.growth(rate))).collect();
        let (mut outcomes, mut has_ended_early) = (Vec::new(), false);
        for run in runs {
            let (mut outcome, is_overloaded) = run?;
            self.changes_views |= !outcome.marks.contains(&(CoverageMark::VIEW_CHANGED.name, 0));
            self.repeats |= match outcome.metrics.retries_count {
                Measure::Value(count) | Measure::Censored(count) => {
                    count > (CLEARLY_MORE - 1.0) * self.operations(rate)
                }
                Measure::None => false,
            };
            if is_overloaded {
                // It stands for a whole run that fell behind.
                outcome.metrics.carried_ratio = Measure::Value(0.0);
                outcome.metrics.ops_count = Measure::Value(self.operations(rate) / 2.0);
            }
            has_ended_early |= is_overloaded;
            outcomes.push(outcome);
        }

        let shares = || outcomes.iter().filter_map(|run| value(run.metrics.carried_ratio));
        self.answers |= has_ended_early || shares().any(|share| share > 0.0);
        if !self.answers {
            self.require_answers()?;
        }
        let is_carried = is_carried_in(&point, &outcomes);
        if is_carried == Some(true) {
            let longest = |run: &Outcome| match run.metrics.decide_max_ms {
                Measure::Value(millis) | Measure::Censored(millis) => millis / 1e3,
                Measure::None => self.seconds,
            };
            self.latency = outcomes.iter().map(longest).reduce(f64::max);
        }
        Ok(Trial { is_carried, answered: rate * shares().reduce(f64::min).unwrap_or(0.0) })
    }

    /// Makes a run, and says whether it was ended because of its backlog.
    fn run_one(
        &self,
        point: &Point,
        seed: u64,
        growth: Option<Growth>,
    ) -> Result<(Outcome, bool), Error> {
        let growth = Arc::new(Mutex::new(growth));
        let watched = Arc::clone(&growth);
        let probe = self.probe.ending_if(move |backlog| {
            let mut growth = watched.lock().unwrap_or_else(PoisonError::into_inner);
            growth.as_mut().is_some_and(|growth| growth.add(backlog))
        });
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
        let growth = growth.lock().unwrap_or_else(PoisonError::into_inner);
        Ok((outcome, growth.as_ref().is_some_and(|growth| growth.is_certain)))
    }

    /// The limit on the events of a trial, unless the scenario has its own. In some protocols all nodes tell all others.
    fn most_events(&self, rate: f64) -> u64 {
        let setup = self.point.simulation.setup();
        if self.point.derived.assumed.iter().all(|it| it.path != "limits.events") {
            return setup.limits.events;
        }
        let nodes = u64::from(setup.nodes);
        let of_requests =
            (self.operations(rate) as u64).saturating_mul(20 * nodes + 4 * nodes * nodes);
        of_requests.saturating_add(IDLE_EVENTS).min(setup.limits.events)
    }

    /// Ends the search if a light load gets no answers either, with all the time that the scenario allows for them. A
    /// service that only starts slowly goes on, and gets a longer load.
    fn require_answers(&mut self) -> Result<(), Error> {
        let rate = round(FEW_REQUESTS * self.batch / self.seconds, 2);
        let changes =
            [("limits.events", json!(self.most_events(rate))), ("workload.warm_up", json!("0s"))];
        let point = at_rate(self.point, rate, &changes)?;
        for seed in &self.seeds {
            let (outcome, _) = self.run_one(&point, *seed, None)?;
            self.answers |= value(outcome.metrics.decide_p50_ms).is_some();
        }
        if self.answers {
            return Ok(());
        }
        let reason = format!(
            "it answers nothing under load, and fewer than half of the requests at {rate}/s"
        );
        Err(refusal(self.point, &reason, "the same words without `curve`, which show why"))
    }

    /// What tells a backlog at this rate; `None` before the latency of the service is known.
    fn growth(&self, rate: f64) -> Option<Growth> {
        /// Near the peak, batches grow and requests wait for several of them.
        const LATENCIES: f64 = 4.0;
        const EXCHANGES: f64 = 16.0;
        let (setup, workload) = (self.point.simulation.setup(), self.point.simulation.workload());
        let exchange =
            usual_round_trip(&setup.network).saturating_add(setup.disk.sync.sample(u64::MAX / 2));

        // Even the lowest rate may be many times the peak, so that no run ever shows the latency. Its backlog would time
        // out again and again until the limit on events, so the patience of the clients stands in.
        let patience = (rate <= LOWEST_RATE).then(|| workload.timeout.as_millis_f64() / 1e3);
        let latency = self.latency.or(patience)?;
        let seconds = (LATENCIES * latency).max(EXCHANGES * exchange.as_millis_f64() / 1e3);

        // An outage in the warm-up leaves a backlog that may be cleared.
        let is_calm = setup.faults.is_empty() && setup.network.loss.is_never();
        let warm_up =
            self.point.resolved()["workload"]["warm_up"].as_str().and_then(|it| it.parse().ok());
        let from =
            if is_calm { Duration::ZERO } else { workload.start + warm_up.unwrap_or_default() };
        Some(Growth {
            from: Time::ZERO + from,
            slack: (rate * seconds / self.batch).max(100.0),
            lowest: None,
            is_certain: false,
        })
    }
}

/// Watches the backlog of a run for a growth that no sustained load has.
struct Growth {
    from: Time,
    /// The requests that may be under way in a steady state.
    slack: f64,
    /// The smallest backlog since answers began.
    lowest: Option<Backlog>,
    is_certain: bool,
}

impl Growth {
    /// Returns whether the backlog has grown twice as fast as [`LEAST`] permits, beyond the slack.
    fn add(&mut self, now: Backlog) -> bool {
        if now.at < self.from || now.waiting == now.requests {
            return self.is_certain;
        }
        let lowest = self.lowest.filter(|lowest| lowest.waiting < now.waiting).unwrap_or(now);
        self.lowest = Some(lowest);

        let (grown, asked) = (now.waiting - lowest.waiting, now.requests - lowest.requests);
        self.is_certain |= grown as f64 > 2.0 * (1.0 - LEAST) * asked as f64 + self.slack;
        self.is_certain
    }
}
