//! Utilisation of processors, network interfaces and disks in the steady state.

use std::ops::Range;

use crate::checking::gauge::{Measure, Metric};
use crate::checking::meaning::steady;
use crate::interface::batches::Batches;
use crate::values::id::{Cluster, NodeId};
use crate::values::time::{Duration, Time};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Resource {
    Cpu,
    Network,
    Disk,
    /// The cores that only verify signatures, all together.
    Verifiers,
    Downlink,
}

/// The union of the periods in which a resource is busy.
#[derive(Clone, Copy)]
struct Busy {
    total: Duration,
    until: Time,
}

impl Busy {
    const IDLE: [Self; 5] = [Self { total: Duration::ZERO, until: Time::ZERO }; 5];

    fn add(&mut self, from: Time, to: Time) {
        if to > self.until {
            self.total = self.total + to.since(from.max(self.until));
            self.until = to;
        }
    }
}

pub(crate) struct Usage {
    /// Empty if nothing is measured.
    pub(crate) window: Range<Time>,
    nodes: Vec<[Busy; 5]>,
    /// Where the leader rotates, the role can be saturated although no node is.
    leader: [Busy; 5],
    /// The node that became leader last.
    pub(crate) leading: Option<NodeId>,
}

impl Usage {
    pub(crate) const NONE: Self = Self {
        window: Time::ZERO..Time::ZERO,
        nodes: Vec::new(),
        leader: Busy::IDLE,
        leading: None,
    };

    pub(crate) fn new(window: Range<Time>, nodes: usize) -> Self {
        Self { window, nodes: vec![Busy::IDLE; nodes], leader: Busy::IDLE, leading: None }
    }

    #[inline]
    pub(crate) fn add(&mut self, resource: Resource, node: NodeId, busy: Range<Time>) {
        let (from, to) = (busy.start.max(self.window.start), busy.end.min(self.window.end));
        if from < to {
            // Clients that are no nodes of the protocol come after all that are.
            if node.index() >= self.nodes.len() {
                self.nodes.resize(node.index() + 1, Busy::IDLE);
            }
            self.nodes[node.index()][resource as usize].add(from, to);
            if self.leading == Some(node) {
                self.leader[resource as usize].add(from, to);
            }
        }
    }

    /// The metrics of a run that ended at `now`. A resource that took no time has no value.
    pub(crate) fn measures(
        &self,
        now: Time,
        cluster: Cluster,

        batches: &Batches,
    ) -> Vec<(Metric, Measure)> {
        if self.window.is_empty() || now < self.window.end {
            return Vec::new();
        }
        let (mut replica, mut disk, mut client) = ([0; 2], 0, 0);
        let nanos = |all: &[Busy; 5]| {
            let [cpu, uplink, disk, verifiers, downlink] = all.map(|it| it.total.as_nanos());
            [cpu.max(verifiers), uplink.max(downlink), disk]
        };
        for (node, busy) in (0..).map(NodeId).zip(&self.nodes) {
            let [cpu, network, syncs] = nanos(busy);
            disk = disk.max(syncs);
            if !cluster.contains(node) {
                client = client.max(cpu).max(network);
            } else if self.leading != Some(node) {
                replica = [replica[0].max(cpu), replica[1].max(network)];
            }
        }
        let [cpu, network, _] = nanos(&self.leader);
        let length = self.window.end.since(self.window.start).as_nanos() as f64;
        let mut measures = Vec::new();
        for (described, busy) in [
            (steady::LEADER_CPU, cpu),
            (steady::LEADER_NETWORK, network),
            (steady::REPLICA_CPU, replica[0]),
            (steady::REPLICA_NETWORK, replica[1]),
            (steady::DISK, disk),
            (steady::CLIENT, client),
        ] {
            if busy > 0 {
                measures.push((described.metric, Measure::Value(busy as f64 / length)));
            }
        }
        if batches.all > 0 {
            measures.push((
                steady::FULL_BATCHES.metric,
                Measure::Value(batches.full as f64 / batches.all as f64),
            ));
        }
        measures
    }
}
