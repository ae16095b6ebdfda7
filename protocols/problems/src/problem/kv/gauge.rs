//! Metrics of the key–value store: the share of stale reads, and the updates of agents that are lost.

use sim_core::checker::End;
use sim_core::gauge::{Gauge, Measure, Reading};
use sim_core::history::{Entry, Event};
use sim_core::id::OpId;
use sim_core::meaning::{Described, steady};
use sim_core::time::Time;

use super::super::measures::{STALE_READS, measure};
use super::super::operation::{PerOp, place};
use super::super::step::{self, Updates};
use super::{Indication, Request, Response};

pub(super) const ALL: &[Described] = &[
    STALE_READS,
    Described::USUAL_LATENCY,
    Described::WORST_FAILOVER,
    Described::LEADER_CHANGES,
    Described::PRICE,
    steady::THROUGHPUT,
    steady::LEADER_CPU,
    steady::LEADER_NETWORK,
    steady::REPLICA_CPU,
    steady::REPLICA_NETWORK,
    steady::DISK,
    steady::CLIENT,
    steady::FULL_BATCHES,
    Described::LOST_WRITES,
    Described::LOST_SPAN,
    Described::TWO_PRIMARIES,
    Described::CLIENT_OUTAGE,
    Described::AVAILABILITY,
    Described::OUTAGE_SHARE,
    Described::VOTERS_LEFT,
    Described::VOTERS,
    Described::FAILED_CALLS,
    Described::ABANDONED_CALLS,
    step::METRICS[0],
    step::METRICS[1],
    step::METRICS[2],
    step::METRICS[3],
    step::METRICS[4],
];

/// Counts the reads whose value was overwritten: by a write that began after that value was acknowledged, and was
/// itself acknowledged before the read began.
#[derive(Default)]
pub(super) struct StaleReads {
    /// The key and the start of each write; for a read, its key and what `newest` had at its start.
    asked: PerOp<(u32, Option<Time>)>,
    /// When each operation was first answered. Reads need no time, which saves memory.
    answered: PerOp<Time>,
    /// By key: the latest start of an acknowledged write.
    newest: Vec<Option<Time>>,
    reads: u64,
    stale: u64,
    /// When each read was answered, and whether it was stale; only in a run that may be drawn.
    drawn_reads: Option<Vec<(Time, bool)>>,
}

impl StaleReads {
    fn answer(&mut self, op: OpId, response: Response, at: Time) {
        let Some((key, time)) = *self.asked.slot(op) else { return };
        let answered = self.answered.slot(op);
        if answered.is_some() {
            return;
        }
        match response {
            Response::Value(found) => {
                *answered = Some(Time::ZERO);
                let is_stale = time.is_some_and(|newest| match found {
                    Some(value) => self.answered.read(value.0).is_some_and(|at| *at < newest),
                    None => true,
                });
                self.reads += 1;
                self.stale += u64::from(is_stale);
                if let Some(reads) = &mut self.drawn_reads {
                    reads.push((at, is_stale));
                }
            }
            Response::Written | Response::Swapped(true) => {
                *answered = Some(at);
                let newest = place(&mut self.newest, key as usize);
                *newest = time.max(*newest);
            }
            Response::Swapped(false) => {}
        }
    }
}

impl Gauge<Request, Indication> for StaleReads {
    fn observe(&mut self, entry: &Entry<Request, Indication>) {
        match entry.event {
            Event::Requested { op, request, .. } => {
                let time = match request {
                    Request::Get { key } => self.newest.get(key as usize).copied().flatten(),
                    _ => Some(entry.at),
                };
                self.asked.slot(op).get_or_insert((request.key(), time));
            }
            Event::Indicated {
                answers: Some(op),
                indication:
                    Indication::Answered(response) | Indication::AnsweredWithin { response, .. },
            } => self.answer(op, response, entry.at),
            _ => {}
        }
    }

    fn keep_reads(&mut self) {
        self.drawn_reads = Some(Vec::new());
    }

    fn take_reads(&mut self) -> Vec<(Time, bool)> {
        self.drawn_reads.take().unwrap_or_default()
    }

    fn conclude(&mut self, _: &End) -> Reading {
        let share = (self.reads > 0).then(|| self.stale as f64 / self.reads as f64);
        let mut measures = vec![measure(share)];
        measures.resize(ALL.len(), Measure::None);
        Reading { measures, points: Vec::new() }
    }
}

/// The gauge of agents that work in steps.
pub(super) struct WithSteps {
    reads: StaleReads,
    updates: Updates,
    /// Keys from this one on are locks.
    keys: u32,
    /// The store keeps the write that it acknowledged last.
    acknowledged: u64,
}

impl WithSteps {
    pub(super) fn new(keys: u32) -> Self {
        Self { reads: StaleReads::default(), updates: Updates::default(), keys, acknowledged: 0 }
    }
}

impl Gauge<Request, Indication> for WithSteps {
    fn observe(&mut self, entry: &Entry<Request, Indication>) {
        self.reads.observe(entry);
        match entry.event {
            Event::Requested { request, .. } if request.key() >= self.keys => {}
            Event::Requested { op, request: Request::Get { .. }, .. } => self.updates.read(op),
            Event::Requested { op, request, .. } => self.updates.write(op, request.key()),
            Event::Indicated {
                answers: Some(op),
                indication:
                    Indication::Answered(response) | Indication::AnsweredWithin { response, .. },
            } => match response {
                Response::Value(value) => self.updates.found(op, value.map(|value| value.0)),
                Response::Written | Response::Swapped(true) => {
                    self.acknowledged += 1;
                    self.updates.acknowledge(op, Some(self.acknowledged));
                }
                Response::Swapped(false) => {}
            },
            _ => {}
        }
    }

    fn keep_reads(&mut self) {
        self.reads.keep_reads();
    }

    fn take_reads(&mut self) -> Vec<(Time, bool)> {
        self.reads.take_reads()
    }

    fn conclude(&mut self, end: &End) -> Reading {
        let mut reading = self.reads.conclude(end);
        self.updates.write_to(&mut reading.measures, &[], 0);
        reading
    }
}
