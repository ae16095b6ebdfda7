//! What the metrics count of the clients' operations: latencies, deadlines and outages, overall and by region.

use super::{Caller, Clients, Operation, Stage};
use crate::checking::gauge::Measure;
use crate::interface::workload::ClientsAt;
use crate::results::outcome::RegionRequests;
use crate::values::id::{ClientId, NodeId, NodeSet};
use crate::values::time::{Duration, Time};

/// An operation as the metrics see it.
#[derive(Clone, Copy)]
pub(crate) struct Measured {
    pub(crate) asked: Time,
    /// From when its latency counts.
    pub(crate) start: Time,
    /// When its client stopped waiting.
    pub(crate) ended: Option<Time>,
    /// Whether it was done or refused; `None` without an answer.
    pub(crate) is_done: Option<bool>,
}

/// What clients saw of a service.
#[derive(Clone, Copy, Default)]
pub(crate) struct Served {
    /// The share of the operations that were due, which were answered in time.
    pub(crate) in_time: Measure,
    /// The longest time from an operation that missed its deadline to the next that did not.
    pub(crate) outage: Measure,
}

/// The operations of one place that were due.
#[derive(Clone, Default)]
struct Deadlines {
    /// How many were answered in time.
    met: usize,
    missed: Vec<Missed>,
}

/// An operation that was not answered in time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Missed {
    started: Time,
    /// When it was answered late, if that ends an outage.
    answered: Option<Time>,
    /// The start of the next operation, if that was answered in time.
    next_met: Option<Time>,
}

impl Served {
    /// An outage counts from `first` to `end`.
    fn of(Deadlines { met, missed }: &Deadlines, [first, end]: [Time; 2]) -> Self {
        let due = met + missed.len();
        if due == 0 {
            return Self::default();
        }
        let (mut longest, mut since) = (Duration::ZERO, None);
        for Missed { started, next_met, .. } in missed {
            let began = *since.get_or_insert(first.max(*started));
            if let Some(over) = next_met {
                (longest, since) = (longest.max(over.since(began)), None);
            }
        }
        // With no request after them, late answers end an outage too.
        let last = missed.iter().rev().take_while(|it| it.next_met.is_none());
        if let Some(over) =
            last.map(|it| it.answered).reduce(|one, other| Some(one?.max(other?))).flatten()
        {
            longest = longest.max(since.take().map(|since| over.since(since)).unwrap_or_default());
        }
        let open = since.map(|since| end.since(since)).filter(|open| *open >= longest);
        Self {
            in_time: Measure::Value(*met as f64 / due as f64),
            outage: match open {
                Some(open) => Measure::Censored(open.as_millis_f64()),
                None => Measure::Value(longest.as_millis_f64()),
            },
        }
    }
}

impl Clients {
    /// Leaves the open requests of these agents out of all metrics. Returns whether there are any.
    pub(crate) fn leave_out(&mut self, gone: &NodeSet) -> bool {
        if self.are_agents {
            self.left_out = gone.clone();
        }
        !self.left_out.is_empty() && self.waiting > 0
    }

    /// The operations of a client that metrics count, with their numbers.
    pub(super) fn counted<'a>(
        &'a self,
        caller: &'a Caller,
    ) -> impl Iterator<Item = (usize, Operation)> {
        let is_left_out =
            |it: &Operation| it.stage == Stage::Waiting && self.left_out.contains(it.node);
        caller.operations.iter().enumerate().filter(move |(_, operation)| !is_left_out(operation))
    }

    /// From when the latency counts of a client's operation with this number.
    pub(crate) fn measured_start(&self, sequence: usize, asked: Time) -> Time {
        if self.have_one_question && sequence == 0 {
            Time::ZERO + self.workload.start
        } else {
            asked
        }
    }

    /// All operations that metrics count.
    pub(crate) fn measured(&self) -> impl Iterator<Item = Measured> {
        self.callers.iter().flat_map(|caller| self.counted(caller)).map(|(sequence, operation)| {
            Measured {
                asked: operation.started,
                start: self.measured_start(sequence, operation.started),
                ended: operation.ended,
                is_done: matches!(operation.stage, Stage::Done | Stage::Refused)
                    .then_some(operation.stage == Stage::Done),
            }
        })
    }

    /// When each operation that was not answered as done was meant to start, and for how long its client
    /// has waited, unless it was refused.
    pub(crate) fn open(&self, now: Time) -> impl Iterator<Item = (Time, Option<Duration>)> + '_ {
        self.callers.iter().flat_map(move |caller| self.open_of(caller, now))
    }

    fn open_of<'a>(
        &'a self,
        caller: &'a Caller,
        now: Time,
    ) -> impl Iterator<Item = (Time, Option<Duration>)> {
        let is_open = |(_, operation): &(usize, Operation)| match operation.stage {
            Stage::Done => false,
            Stage::Abandoned => self.has_waited(operation, self.workload.timeout),
            _ => true,
        };
        self.counted(caller).filter(is_open).map(move |(sequence, operation)| {
            let start = self.measured_start(sequence, operation.started);
            let until = operation.ended.unwrap_or(now).min(now);
            (start, (operation.stage != Stage::Refused).then(|| until.since(start)))
        })
    }

    /// The latencies of the clients of a region, and how long those requests had waited whose clients lost
    /// patience.
    pub(crate) fn waits_in(&self, region: usize, end: Time) -> [Vec<Duration>; 2] {
        let (mut answered, mut lost) = (Vec::new(), Vec::new());
        for (client, caller) in self.callers.iter().enumerate() {
            if self.region_of(ClientId(client as u32)) != Some(region) {
                continue;
            }
            let latency = |(sequence, it): (usize, Operation)| {
                Some(it.answered()?.since(self.measured_start(sequence, it.started)))
            };
            let is_warm = |started: Time| self.warm.is_none_or(|warm| started >= warm);
            answered.extend(
                self.counted(caller).filter(|(_, it)| is_warm(it.started)).filter_map(latency),
            );
            let is_due = |started: Time| {
                started.checked_add(self.workload.timeout).is_some_and(|due| due <= end)
            };
            let open = self
                .open_of(caller, end)
                .filter(|(started, _)| is_warm(*started) && is_due(*started));
            lost.extend(open.filter_map(|(_, waited)| waited));
        }
        [answered, lost]
    }

    /// Whether a client that left had waited for so long before.
    fn has_waited(&self, operation: &Operation, patience: Duration) -> bool {
        let waited = operation.ended.map_or(Duration::ZERO, |at| at.since(operation.started));
        self.counts_left && waited >= patience
    }

    /// From when to when clients make requests, up to `end`; `None` if they make so many and no more.
    pub(crate) fn load_span(&self, end: Time) -> Option<[Time; 2]> {
        if self.are_given || self.workload.requests.is_some() {
            return None;
        }
        let (from, to) = (Time::ZERO + self.workload.start, self.until.min(end));
        (from < to).then_some([from, to])
    }

    /// What all clients saw until `end`, and then the clients of each region. Outages count from `first`.
    pub(crate) fn served(&self, [first, end]: [Time; 2]) -> Vec<Served> {
        let mut places = vec![Deadlines::default(); 1 + self.regions.len()];
        self.each_due(end, true, |place, _, missed| match missed {
            Some(missed) => places[place].missed.push(missed),
            None => places[place].met += 1,
        });
        if !places[0].missed.is_empty() {
            places.iter_mut().for_each(|place| place.missed.sort_unstable());
            // A local read does not end an outage.
            self.each_due(end, false, |place, started, missed| {
                let all = &mut places[place].missed;
                if missed.is_none()
                    && let Some(before) =
                        all.partition_point(|it| it.started <= started).checked_sub(1)
                {
                    let next = &mut all[before].next_met;
                    *next = Some(next.map_or(started, |next| next.min(started)));
                }
            });
        }
        places.iter().map(|deadlines| Served::of(deadlines, [first, end])).collect()
    }

    /// Calls `see` with the start of each operation that was due by `end`: for place 0, and for its region from 1.
    fn each_due(
        &self,
        end: Time,
        with_local_reads: bool,
        mut see: impl FnMut(usize, Time, Option<Missed>),
    ) {
        let deadline = self.workload.deadline.unwrap_or(self.workload.timeout);
        for (client, caller) in self.ids().zip(&self.callers) {
            let region = self.region_of(client);
            for (sequence, operation) in self.counted(caller) {
                if !with_local_reads && caller.local_reads.get(sequence) == Some(&true) {
                    continue;
                }
                let Operation { started, stage, ended, .. } = operation;
                let is_due = started.checked_add(deadline).is_some_and(|due| due <= end);
                if !is_due || stage == Stage::Abandoned && !self.has_waited(&operation, deadline) {
                    continue;
                }
                let latency = operation.answered().map(|at| at.since(started));
                let missed = latency.is_none_or(|it| it > deadline).then(|| {
                    let ends_outage = self.late_ends_outage
                        && stage != Stage::Abandoned
                        && (latency.is_some() || self.are_agents);
                    Missed { started, answered: ended.filter(|_| ends_outage), next_met: None }
                });
                see(0, started, missed);
                if let Some(region) = region {
                    see(1 + region, started, missed);
                }
            }
        }
    }

    /// Whether the run was so long that old operations are packed.
    pub(crate) fn are_packed(&self) -> bool {
        self.callers.iter().any(|caller| caller.operations.packed_len() > 0)
    }

    /// What the clients outside of all regions got, then those of each of these regions.
    pub(crate) fn by_region<'a>(
        &self,
        names: impl Iterator<Item = &'a str>,
        [end, horizon]: [Time; 2],
    ) -> Vec<RegionRequests> {
        let named = |name: &str| RegionRequests { region: name.to_owned(), ..Default::default() };
        let mut all: Vec<RegionRequests> = std::iter::once("").chain(names).map(named).collect();
        let deadline = self.workload.deadline.unwrap_or(self.workload.timeout);
        // A run that ends early has answered all; without it only slow runs would have late requests.
        let watched = if self.waiting == 0 { horizon } else { end.min(horizon) };
        let is_due =
            |it: &Operation| it.started.checked_add(deadline).is_some_and(|due| due <= watched);
        for (client, caller) in self.ids().zip(&self.callers) {
            let own = &mut all[self.region_of(client).map_or(0, |region| region + 1)];
            for operation in self.counted(caller).map(|(_, operation)| operation).filter(is_due) {
                let waited = operation.ended.unwrap_or(end).since(operation.started);
                let list = match operation.stage {
                    Stage::Done if waited <= deadline => &mut own.in_time,
                    Stage::Done => &mut own.late,
                    Stage::Refused => &mut own.refused,
                    Stage::Abandoned if !self.has_waited(&operation, deadline) => continue,
                    Stage::Abandoned | Stage::Waiting => &mut own.open,
                };
                list.push((operation.started, waited));
            }
        }
        all
    }

    /// The region in which a client stands.
    fn region_of(&self, client: ClientId) -> Option<usize> {
        match self.workload.clients_at {
            _ if self.regions.is_empty() => None,
            ClientsAt::Network => self.places.region(client),
            ClientsAt::Node => {
                let node = NodeId(client.0 % self.cluster.n);
                self.regions.iter().position(|nodes| nodes.contains(&node))
            }
        }
    }
}
