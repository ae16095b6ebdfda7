//! The course of one run: the states of its nodes and its progress over time. The picture of a run is cut from it.

mod period;
mod nodes;
mod served;
mod progress;
mod grid;
#[cfg(feature = "charts")]
mod exact;

#[cfg(feature = "charts")]
use records::aggregate::{fault_delay, slice_ns};
use reports::lanes::{Lanes, State};
use sim_core::detail::{Detail, Lost};
use sim_core::outcome::{Outcome, Verdict};
use sim_core::service::ServiceRecord;
use sim_core::trace::{EventKind, Link, Step, StepKind, StepSink};

use crate::base::diagnostic::clean;
use crate::base::numbers::spoken;
use crate::base::terminal::plural;
use crate::load::point::Point;
use nodes::{NodeLog, NodeStates};
use period::Period;
use progress::{Progress, ProgressLog};
use served::Served;

pub(crate) use grid::Grid;
pub(crate) use served::longest as longest_outage;
#[cfg(feature = "charts")]
pub(crate) use served::notable as notable_outages;

/// Reads the steps of a run as they are made.
pub(crate) struct Recorder {
    nodes: NodeLog,
    progress: ProgressLog,
    losses: Vec<Period>,
    service: ServiceRecord,
    /// The time of the last step.
    last: u64,
    events_left: u64,
}

impl Recorder {
    /// A recorder that gives up after so many events.
    pub(crate) fn new(point: &Point, most_events: u64) -> Self {
        let nodes = point.cluster().n;
        Self {
            nodes: NodeLog::new(nodes, point.simulation.facts().controller.is_some()),
            progress: ProgressLog::new(point.entry.problem, nodes),
            losses: Vec::new(),
            service: ServiceRecord::default(),
            last: 0,
            events_left: most_events,
        }
    }

    /// `ordinary` is the longest wait of a service that is no outage.
    pub(crate) fn finish(self, point: &Point, outcome: &Outcome, ordinary: Option<u64>) -> Course {
        let end = self.last.max(outcome.ended.as_nanos()).max(1);
        let nodes = self.nodes.finish(point, outcome, end);
        let is_service = point.entry.about.is_service;
        let progress = self.progress.finish(point, outcome, &nodes, end, &self.service, ordinary);
        let cut_off = served::lane(&self.service, &self.service.cut_off, ordinary.unwrap_or(0));
        let workload = point.simulation.workload();
        let deadline = spoken(workload.deadline.unwrap_or(workload.timeout).as_millis_f64());
        // A property that is not guaranteed leaves the verdict a pass, and its violation is still the outcome.
        let violation = outcome.first_violation().or(outcome.breaches.first());
        let violation = violation.map(|it| (it.at.as_nanos(), it.property));
        let has_failed = !matches!(outcome.verdict, Verdict::Pass | Verdict::Inconclusive);
        // Harm that the guarantees permit and that is found only at rest has no moment within the load.
        let violation =
            violation.filter(|(at, _)| has_failed || !is_service || *at <= progress.end);
        let (setup, mut regions) = (point.simulation.setup(), vec![None; nodes.periods.len()]);
        for (region, members) in &setup.network.regions {
            for node in members {
                regions[node.index()] = Some(clean(region));
            }
        }
        Course {
            regions,
            nodes,
            progress,
            losses: self.losses,
            stale_reads: served::stale_reads(&self.service.reads),
            violation,
            has_failed,
            is_service,
            cut_off: Some(cut_off).filter(|lane| lane.outages > 0),
            deadline,
            #[cfg(feature = "charts")]
            fault_delay: (fault_delay(outcome, setup) as u64 * slice_ns(setup)) as f64 / 1e6,
            names: point.names(),
        }
    }
}

impl StepSink for Recorder {
    fn reads(&mut self, step: &Step) -> bool {
        step.kind == StepKind::Indicate && self.progress.reads_reports()
    }

    fn step(&mut self, step: Step) {
        self.last = step.at.as_nanos();
        self.nodes.take(&step);
        if let Detail::Lost(Lost::Acknowledged { count, times }) = step.detail {
            self.losses.push(Period::new(
                times.map(|at| at.as_nanos()),
                State::Harm(100),
                &format!("{count} write{}", plural(count)),
            ));
        }
        if let Some(node) = step.node.filter(|node| !self.nodes.is_byzantine(*node)) {
            self.progress.take(self.last, node, &step);
        }
    }

    fn link(&mut self, link: Link) {
        self.events_left = self.events_left.saturating_sub(1);
        if let (EventKind::Churn, Some(node)) = (link.kind, link.node) {
            self.nodes.touch(node, link.at.as_nanos());
        }
    }

    fn service(&mut self, record: &dyn Fn() -> ServiceRecord) {
        self.service = record();
    }

    fn is_done(&self) -> bool {
        self.events_left == 0
    }
}

/// A run over its whole length. Times are in nanoseconds.
pub(crate) struct Course {
    nodes: NodeStates,
    /// The region of each node.
    regions: Vec<Option<String>>,
    progress: Progress,
    /// When the writes that were lost had been acknowledged.
    losses: Vec<Period>,
    stale_reads: Vec<Period>,
    violation: Option<(u64, &'static str)>,
    pub(crate) has_failed: bool,
    is_service: bool,
    /// The service of the clients that were cut off from a quorum, if they had an outage.
    cut_off: Option<Served>,
    deadline: String,
    /// How much later its first fault began than those of the pooled runs, in milliseconds.
    #[cfg(feature = "charts")]
    pub(crate) fault_delay: f64,
    names: crate::team::names::Names,
}

impl Course {
    /// The times at which something important happens, the most important first.
    pub(crate) fn moments(&self) -> Vec<u64> {
        let mut moments: Vec<u64> = self.violation.iter().map(|(at, _)| *at).collect();
        moments.extend(self.nodes.faults.iter().chain(&self.progress.moments));
        moments.extend(self.nodes.successor);
        moments.extend(self.cut_off.iter().flat_map(|lane| &lane.moments));
        moments.extend(self.losses.iter().flat_map(|loss| [loss.from, loss.to]));
        moments
    }

    /// How many outages of a service the picture has, in the whole run.
    pub(crate) const fn outages(&self) -> usize {
        if self.is_service { self.progress.outages } else { 0 }
    }

    /// The time until which there is something to see.
    fn end(&self) -> u64 {
        let last = self.moments().into_iter().max().unwrap_or(0);
        // The state after the last moment needs some room too.
        self.progress.end.max(last + last / 20).max(1)
    }

    /// The window around the important moments; the whole run if there is only one.
    pub(crate) fn focus(&self) -> [u64; 2] {
        let moments = self.moments();
        let (Some(&first), Some(&last)) = (moments.iter().min(), moments.iter().max()) else {
            return [0, self.end()];
        };
        if first == last {
            return [0, self.end()];
        }
        let margin = (last - first).div_ceil(2);
        let from = if first <= 2 * margin { 0 } else { first - margin };
        [from, (last + margin).min(self.end())]
    }

    /// The window of a chart, which is the whole run of a service if something happens in most of it.
    #[cfg(feature = "charts")]
    pub(crate) fn overview(&self) -> [u64; 2] {
        let [from, to] = self.focus();
        if self.is_service && self.end() / 3 * 2 <= to - from {
            [0, self.end()]
        } else {
            [from, to]
        }
    }

    /// The picture of the run that is called `run`, with at most so many lanes for nodes.
    pub(crate) fn lanes(&self, run: &str, grid: Grid, most: usize) -> Lanes {
        let seconds = |nanos: u64| nanos as f64 / 1e9;
        let violation = self.violation.filter(|(at, _)| (grid.from..=grid.to).contains(at));
        let mut nodes = grid.node_lanes(&self.nodes.periods, most, &self.regions, &self.names);
        let mut progress = grid.progress_lane(self.progress.name, &self.progress.periods);
        // Other kinds of progress may have the user's options in their labels.
        let evictions = (self.progress.name == progress::EVICTED).then_some(&mut progress);
        for lane in nodes.iter_mut().chain(evictions) {
            lane.spans.iter_mut().for_each(|span| span.label = self.names.shown(&span.label));
        }
        if !self.losses.is_empty() {
            nodes.push(grid.progress_lane("lost", &self.losses));
        }
        if self.stale_reads.iter().any(|period| period.from <= grid.to && grid.from <= period.to) {
            nodes.push(grid.progress_lane("stale reads", &self.stale_reads));
        }
        if let Some(cut_off) = &self.cut_off {
            nodes.push(grid.progress_lane("cut-off side", &cut_off.periods));
        }
        Lanes {
            run: run.to_owned(),
            finding: String::new(),
            window: [grid.from, grid.to].map(seconds),
            cells: grid.cells,
            nodes,
            progress,
            violation: violation.map(|(at, property)| (seconds(at), property.to_owned())),
            is_service: self.is_service,
            deadline: self.deadline.clone(),
            stretches: Vec::new(),
        }
    }

    /// The same for a chart, whose title is the violation of a guarantee, or else the `outcome`.
    #[cfg(feature = "charts")]
    pub(crate) fn chart(&self, run: &str, outcome: Option<String>, [from, to]: [u64; 2]) -> Lanes {
        const NODE_LANES: usize = 10;
        let finding = match self.violation {
            Some((_, property)) if self.has_failed => format!("Violation of {property}"),
            _ => match (outcome, self.outages()) {
                (Some(outcome), count @ 2..) => format!("{outcome}. Outages recur {count} times"),
                (outcome, _) => outcome.unwrap_or_else(|| "Nodes and progress".to_owned()),
            },
        };
        let stretches = self.stretches([from, to], NODE_LANES);
        Lanes { finding, stretches, ..self.lanes(run, Grid { from, to, cells: 800 }, NODE_LANES) }
    }
}
