//! What the metrics count of the clients' operations: their latencies, overall and by region.

use super::{Caller, Clients, Operation, Stage};
use crate::interface::workload::ClientsAt;
use crate::results::outcome::RegionRequests;
use crate::results::outcome::Waited;
use crate::values::id::{ClientId, NodeId, NodeSet, OpId};
use crate::values::time::{Duration, Time};

/// An operation as the metrics see it.
#[derive(Clone, Copy)]
pub(crate) struct Measured {
    /// From when its latency counts.
    pub(crate) start: Time,
    /// When its client stopped waiting.
    pub(crate) ended: Option<Time>,
    /// Whether it was done or refused; `None` without an answer.
    pub(crate) is_done: Option<bool>,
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
    pub(super) fn has_waited(&self, operation: &Operation, patience: Duration) -> bool {
        let waited = operation.ended.map_or(Duration::ZERO, |at| at.since(operation.started));
        waited >= patience
    }

    /// From when to when clients make requests, up to `end`; `None` if they make so many and no more.
    pub(crate) fn load_span(&self, end: Time) -> Option<[Time; 2]> {
        if self.are_given || self.workload.requests.is_some() {
            return None;
        }
        let (from, to) = (Time::ZERO + self.workload.start, self.until.min(end));
        (from < to).then_some([from, to])
    }

    /// The requests that an open loop makes in a second.
    pub(crate) fn offered(&self) -> Option<f64> {
        Some(self.workload.rate?.in_a_second())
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
        let deadline = self.deadline();
        // A run that ends early has answered all; without it only slow runs would have late requests.
        let watched = if self.waiting == 0 { horizon } else { end.min(horizon) };
        let is_due =
            |it: &Operation| it.started.checked_add(deadline).is_some_and(|due| due <= watched);
        for (client, caller) in self.ids().zip(&self.callers) {
            let own = &mut all[self.region_of(client).map_or(0, |region| region + 1)];
            for (sequence, operation) in self.counted(caller).filter(|(_, it)| is_due(it)) {
                let waited = operation.ended.unwrap_or(end).since(operation.started);
                let list = match operation.stage {
                    Stage::Done if self.is_lost(OpId { client, sequence: sequence as u32 }) => {
                        &mut own.refused
                    }
                    Stage::Done if waited <= deadline => &mut own.in_time,
                    Stage::Done => &mut own.late,
                    Stage::Refused => &mut own.refused,
                    Stage::Abandoned if !self.has_waited(&operation, deadline) => continue,
                    Stage::Abandoned | Stage::GivenUp | Stage::Waiting => &mut own.open,
                };
                list.push(Waited { start: operation.started, lasted: waited });
            }
        }
        all
    }

    /// The region in which a client stands.
    pub(super) fn region_of(&self, client: ClientId) -> Option<usize> {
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
