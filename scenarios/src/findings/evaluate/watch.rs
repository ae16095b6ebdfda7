//! What the clients of a configuration can notice of its faults: how often they ask, and from when to when.
//!
//! Each method returns the reason why they may miss something, with what would show it.

use records::outage::{self, OUTAGE};
use sim_core::fault::{Fault, When};
use sim_core::meaning::Described;
use sim_core::outcome::Metrics;
use sim_core::time::Duration;

use crate::base::numbers::spoken;
use crate::load::expect::RPO;
use crate::load::point::Point;
use crate::load::question::is_latency;

/// When the last request of a run was answered.
pub(crate) const LAST_ANSWER: &str = "last_decide_ms";

/// When a run first had a leader.
pub(crate) const FIRST_LEADER: &str = "first_leader_ms";

/// What the clients must be able to notice for a metric to be evidence.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Watched {
    Loss,
    Outage,
    Availability,
    Latency,
    Other,
}

impl Watched {
    pub(crate) fn of(metric: &str) -> Self {
        if metric == RPO.name {
            Self::Loss
        } else if outage::is_part(metric) || [OUTAGE, Metrics::OUTAGE].contains(&metric) {
            Self::Outage
        } else if [Described::AVAILABILITY.metric.name, Metrics::IN_TIME].contains(&metric) {
            Self::Availability
        } else if is_latency(metric) {
            Self::Latency
        } else {
            Self::Other
        }
    }
}

/// All times are in milliseconds.
#[derive(Clone, Debug)]
pub(crate) struct Watch {
    /// The usual pause between two requests.
    pub(crate) pause: f64,
    /// The setting that the pause follows from.
    key: &'static str,
    start: f64,
    end: f64,
    /// Whether the clients have a fixed number of requests, and so may stop before `end`.
    is_counted: bool,
    /// Whether real programs run. Their outages may be much shorter than their faults, and they get few requests.
    has_programs: bool,
    /// The earliest start of each fault that has a time, and its shortest length if it has one.
    faults: Vec<(f64, Option<f64>)>,
}

impl Watch {
    pub(crate) fn of(point: &Point) -> Self {
        let mut faults = Vec::new();
        for spec in &point.simulation.setup().faults {
            if let (When::At(at), false) = (spec.when, matches!(spec.fault, Fault::Restart { .. }))
            {
                faults.push((at.min.as_millis_f64(), spec.lasts.map(|it| it.min.as_millis_f64())));
            }
        }

        let (load, (pause, key)) = (point.simulation.workload(), pause(point));
        let start = load.start.as_millis_f64();
        let end = start + point.period_of_load().as_millis_f64();
        let is_counted = load.requests.is_some() || !load.operations.is_empty();
        let has_programs = point.simulation.programs().is_some();
        Self { pause, key, start, end, is_counted, has_programs, faults }
    }

    /// The same for runs whose last answers came at these times.
    pub(crate) fn until(mut self, last_answers: impl Iterator<Item = f64>) -> Self {
        if self.is_counted {
            self.end = last_answers.reduce(f64::max).map_or(self.end, |last| last.min(self.end));
        }
        self
    }

    /// For how long the clients ask, if there is a fault that a longer time would dilute.
    pub(crate) fn period_around_faults(&self) -> Option<f64> {
        (!self.faults.is_empty()).then_some(self.end - self.start)
    }

    /// The pause between two requests, if only a few of them can meet some fault.
    pub(crate) fn long_pause(&self) -> Option<f64> {
        const FEW: f64 = 4.0;
        let mut lengths = self.faults.iter().filter_map(|(_, lasts)| *lasts);
        (self.has_programs || lengths.any(|lasts| lasts < FEW * self.pause)).then_some(self.pause)
    }

    /// That a fault comes only after the last request.
    pub(crate) fn ends_before_a_fault(&self) -> Option<String> {
        let (late, _) = self.faults.iter().find(|(at, _)| *at > self.end)?;
        Some(format!("the load ends before the fault at {}: let it last longer", spoken(*late)))
    }

    /// That a fault comes more than `room` before the first request. One at time 0 is part of the set-up.
    pub(super) fn begins_after_a_fault(&self, room: f64) -> Option<String> {
        let (early, _) = self.faults.iter().find(|(at, _)| *at > 0.0 && self.start - at > room)?;
        Some(format!("the load begins after the fault at {}: let it start earlier", spoken(*early)))
    }

    /// That a fault lasts more than `room` beyond the last request.
    pub(super) fn ends_during_a_fault(&self, room: f64) -> Option<String> {
        let mut ends = self.faults.iter().filter_map(|(at, lasts)| Some(at + (*lasts)?));
        let end = ends.find(|end| end - self.end > room)?;
        Some(format!("the load ends before the fault does, at {}: let it last longer", spoken(end)))
    }

    /// That writes were lost for a `span` which reaches the end of the load, under a fault that goes on.
    pub(super) fn ends_during_a_loss(&self, span: f64) -> Option<String> {
        /// The first and the last lost write lie some pauses inside the time that the load has seen.
        const NEARLY_ALL: f64 = 0.8;

        let mut ongoing =
            self.faults.iter().filter(|(at, lasts)| lasts.is_none_or(|it| at + it > self.end));
        let grows = span > 0.0 && ongoing.any(|(at, _)| span > NEARLY_ALL * (self.end - at));
        let words = "the loss was still growing when the load ended: give the fault its length, such as for=5m";
        grows.then(|| words.to_owned())
    }

    /// That an `outage` after the last fault lasts more than `room` beyond the last request.
    pub(super) fn ends_during_an_outage(&self, outage: f64, room: f64) -> Option<String> {
        let last = self.faults.iter().map(|(at, _)| *at).reduce(f64::max)?;
        let is_cut = last + outage - self.end > room;
        is_cut.then(|| "the load ends during the outage: let it last longer".to_owned())
    }

    /// An outage is measured from the first request that waits, so the true one may be longer. `room` is what the
    /// measured one leaves below the `limit`.
    pub(crate) fn misses_an_outage(&self, limit: f64, room: f64) -> Option<String> {
        // A limit of 0 is about the requests that were made, and no load could decide more.
        let is_seldom = limit > 0.0 && self.pause > room;
        self.ends_before_a_fault()
            .or_else(|| self.begins_after_a_fault(room))
            .or_else(|| is_seldom.then(|| self.too_seldom((room / 2.0).min(limit / 10.0))))
    }

    /// The words for a pause that is too long, with the load that has one of `wanted` at most.
    pub(super) fn too_seldom(&self, wanted: f64) -> String {
        let round = libm::pow(10.0, libm::log10(wanted.max(1e-3)).floor());
        let load = match self.key {
            "operations" => format!("list an operation every {}", spoken(round)),
            "rate" => format!("rate={}/s would decide it", 1e3 / round),
            key => format!(
                "{key}={} would decide it",
                Duration::from_nanos((round * 1e6).round() as u64)
            ),
        };
        format!("clients ask only every {}, so they may miss more: {load}", spoken(self.pause))
    }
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
        return (rate.interval(point.client_batch()).as_millis_f64(), "rate");
    }

    // The clients of a closed loop stay nearly in step, so more of them do not shorten the pause.
    let slowest = point.thinking().map(|it| it.max).unwrap_or_default();
    let key = if slowest > load.think { "thinking" } else { "think" };
    ((slowest + load.think).as_millis_f64(), key)
}
