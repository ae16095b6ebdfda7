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

impl Served {
    /// From the intended start of each operation that was due, whether it was answered in time, and when it was
    /// answered late. An outage counts from `first` to `end`.
    fn of(mut operations: Vec<(Time, bool, Option<Time>)>, [first, end]: [Time; 2]) -> Self {
        operations.sort_unstable();
        if operations.is_empty() {
            return Self::default();
        }
        let in_time = operations.iter().filter(|(_, in_time, _)| *in_time).count();
        let (mut longest, mut since) = (Duration::ZERO, None);
        for (started, in_time, _) in &operations {
            match in_time {
                false => _ = since.get_or_insert(first.max(*started)),
                true => {
                    let lasted = since.take().map(|since| started.since(since));
                    longest = longest.max(lasted.unwrap_or_default());
                }
            }
        }
        // With no request after them, late answers end an outage too.
        let last = operations.iter().rev().take_while(|(_, in_time, _)| !in_time);
        if let Some(over) =
            last.map(|(.., late)| *late).reduce(|one, other| Some(one?.max(other?))).flatten()
        {
            longest = longest.max(since.take().map(|since| over.since(since)).unwrap_or_default());
        }
        let open = since.map(|since| end.since(since)).filter(|open| *open >= longest);
        Self {
            in_time: Measure::Value(in_time as f64 / operations.len() as f64),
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
    fn counted<'a>(&'a self, caller: &'a Caller) -> impl Iterator<Item = (usize, &'a Operation)> {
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
        let is_open = |(_, operation): &(usize, &Operation)| match operation.stage {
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
            let latency = |(sequence, it): (usize, &Operation)| {
                Some(it.answered()?.since(self.measured_start(sequence, it.started)))
            };
            answered.extend(self.counted(caller).filter_map(latency));
            let is_due = |started: Time| {
                started.checked_add(self.workload.timeout).is_some_and(|due| due <= end)
            };
            let open = self.open_of(caller, end).filter(|(started, _)| is_due(*started));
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
        let regions = self.regions.len();
        let mut places: Vec<Vec<_>> = vec![Vec::new(); 1 + regions];
        let deadline = self.workload.deadline.unwrap_or(self.workload.timeout);
        for (client, caller) in self.callers.iter().enumerate() {
            let region = self.region_of(ClientId(client as u32));
            for (_, operation) in self.counted(caller) {
                let is_due = operation.started.checked_add(deadline).is_some_and(|due| due <= end);
                let is_excused =
                    operation.stage == Stage::Abandoned && !self.has_waited(operation, deadline);
                if is_excused || !is_due {
                    continue;
                }
                let latency = operation.answered().map(|at| at.since(operation.started));
                let late = operation
                    .ended
                    .filter(|_| self.late_ends_outage && operation.stage != Stage::Abandoned);
                let seen = (
                    operation.started,
                    latency.is_some_and(|it| it <= deadline),
                    late.filter(|_| latency.is_some() || self.are_agents),
                );
                places[0].push(seen);
                if let Some(region) = region {
                    places[1 + region].push(seen);
                }
            }
        }
        places.into_iter().map(|operations| Served::of(operations, [first, end])).collect()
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
            |it: &&Operation| it.started.checked_add(deadline).is_some_and(|due| due <= watched);
        for (client, caller) in self.ids().zip(&self.callers) {
            let own = &mut all[self.region_of(client).map_or(0, |region| region + 1)];
            for operation in self.counted(caller).map(|(_, operation)| operation).filter(is_due) {
                let waited = operation.ended.unwrap_or(end).since(operation.started);
                let list = match operation.stage {
                    Stage::Done if waited <= deadline => &mut own.in_time,
                    Stage::Done => &mut own.late,
                    Stage::Refused => &mut own.refused,
                    Stage::Abandoned if !self.has_waited(operation, deadline) => continue,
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
            ClientsAt::Network => Some(client.0 as usize % self.regions.len()),
            ClientsAt::Node => {
                let node = NodeId(client.0 % self.cluster.n);
                self.regions.iter().position(|nodes| nodes.contains(&node))
            }
        }
    }
}
