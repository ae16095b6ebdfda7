//! Who owes something in a run: the nodes that are in use, and the clients that can reach them.
//!
//! This is the one list of what excuses a node or a client. A node owes nothing that lies, that an operator
//! removed, or that a fault without an end keeps out of use, whatever its kind: down, paused, with a disk
//! that does not write, or cut off from the largest connected group, be it in one direction.

use super::World;
use crate::environment::fault::{DiskTrouble, Fault};
use crate::environment::link_fault::LinkFault;
use crate::environment::setup::Gst;
use crate::kernel::clients::Request;
use crate::kernel::nemesis::ActiveFault;
use crate::kernel::network::Parts;
use crate::kernel::service::Claim;
use crate::results::outcome::OutOfUse;
use crate::values::id::{ClientId, NodeId, NodeSet};
use crate::values::latency::Latency;
use crate::values::rng::Ratio;
use crate::values::time::{Duration, Time};

/// A node that needs this part of the liveness timeout for each input, or more, is out of use: the timeout
/// is at least that many of the protocol's longest timers.
const TIMERS: u64 = 20;

/// The size of a message that a link must get through within a timer.
const BYTES: u64 = 64;

/// Whether a link fault stops all messages, or holds them for longer than anybody waits.
fn stops(fault: &LinkFault, patience: Duration) -> bool {
    let timer = Duration::from_nanos(patience.as_nanos() / TIMERS);
    match fault {
        LinkFault::Clog => true,
        LinkFault::Loss { probability } | LinkFault::Corrupt { probability } => {
            probability.is_always()
        }
        LinkFault::Delay { add: Latency::Constant(delay) } => *delay >= patience,
        LinkFault::Delay { add: Latency::Uniform(range) } => range.min >= patience,
        LinkFault::Bandwidth { bytes_per_second, .. } => {
            Duration::from_nanos(BYTES * 1_000_000_000 / (*bytes_per_second).max(1)) >= timer
        }
        _ => false,
    }
}

impl World<'_> {
    /// Whether a strike goes on until the end of the run.
    fn is_for_good(&self, active: &ActiveFault) -> bool {
        let has_end = self.nemesis.spec(active.strike).lasts.is_some();
        (active.permanent || self.setup.gst == Gst::Never) && !active.over && !has_end
    }

    /// The nodes that these faults keep from working, though they are up.
    pub(super) fn idle_nodes(&self, counts: &dyn Fn(&ActiveFault) -> bool) -> NodeSet {
        let mut idle = NodeSet::EMPTY;
        for active in self.nemesis.active_faults.iter().filter(|active| counts(active)) {
            let is_idle = match &self.nemesis.spec(active.strike).fault {
                Fault::Pause { .. } => true,
                Fault::Disk { trouble, .. } => {
                    matches!(trouble, DiskTrouble::Stall | DiskTrouble::Full | DiskTrouble::Fail)
                }
                Fault::SlowNode { work, .. } => *work * TIMERS >= self.liveness_timeout(),
                _ => false,
            };
            if is_idle {
                idle.extend(active.held.iter());
            }
        }
        idle
    }

    /// The links on which the faults of these strikes stop all messages.
    pub(super) fn dead_links(&self, counts: &dyn Fn(usize) -> bool) -> Vec<Parts> {
        let (patience, cluster) = (self.liveness_timeout(), self.setup.cluster());
        let dead = self.network.link_rules().filter(|rule| {
            counts(rule.strike) && rule.kinds.are_all() && stops(&rule.link_fault, patience)
        });
        let side =
            |nodes: &Option<NodeSet>| nodes.clone().unwrap_or_else(|| cluster.nodes().collect());
        dead.map(|rule| Parts::OneWay(side(&rule.senders), side(&rule.receivers))).collect()
    }

    /// The nodes that are in use, or will be again: honest, wanted, and kept from nothing for good.
    fn in_use(&self) -> NodeSet {
        let mut out = self.idle_nodes(&|active| self.is_for_good(active));
        out.extend(self.removed().chain(self.corrupt.iter()));
        let mut back = NodeSet::EMPTY;
        for active in &self.nemesis.active_faults {
            let is_corrupt =
                matches!(self.nemesis.spec(active.strike).fault, Fault::Corrupt { .. });
            if !is_corrupt && !self.is_for_good(active) && !active.over {
                back.extend(active.downed.iter());
            }
        }
        let cluster = self.setup.cluster();
        let is_back = |node: &NodeId| self.up.contains(*node) || back.contains(*node);
        cluster.nodes().filter(|node| !out.contains(*node)).filter(is_back).collect()
    }

    /// The nodes that owe what is theirs: of those in use, the largest group that is connected for good.
    pub(super) fn sound(&self) -> NodeSet {
        let lasts = |strike: usize| self.is_for_good(&self.nemesis.active_faults[strike]);
        self.network.largest_group(&self.in_use(), &lasts, &self.dead_links(&lasts))
    }

    /// The nodes that are none of the sound ones, in numbers.
    pub(super) fn out_of_use(&self, sound: &NodeSet) -> OutOfUse {
        let cluster = self.setup.cluster();
        let is_down = |node: &NodeId| !self.up.contains(*node) && !sound.contains(*node);
        let lasting = self.nemesis.active_faults.iter().filter(|active| self.is_for_good(active));
        OutOfUse {
            nodes: self.setup.nodes - sound.len(),
            down: cluster.nodes().filter(is_down).count() as u32,
            since: lasting.map(|active| active.record.at).max(),
        }
    }

    /// Whether messages are lost at random until the end of the run.
    pub(super) fn has_lasting_loss(&self) -> bool {
        let loses = |fault: &LinkFault| match fault {
            LinkFault::Loss { probability } | LinkFault::Corrupt { probability } => {
                !probability.is_never()
            }
            LinkFault::BurstLoss { .. } => true,
            _ => false,
        };
        let network = &self.setup.network;
        let is_lossy = |loss: Option<Ratio>| loss.is_some_and(|loss| !loss.is_never());
        is_lossy(Some(network.loss))
            || network.links.iter().any(|link| is_lossy(link.loss))
            || self.network.link_rules().any(|rule| {
                loses(&rule.link_fault)
                    && self.is_for_good(&self.nemesis.active_faults[rule.strike])
            })
    }

    /// Whether a client that asked this node last can reach none of the sound nodes, while there are any.
    pub(super) fn is_cut_off(&self, client: ClientId, asked: NodeId, sound: &NodeSet) -> bool {
        if sound.is_empty() {
            return false;
        }
        if self.clients.are_tied() {
            return !sound.contains(asked);
        }
        if !self.facts.clients_on_network && !self.clients.are_remote() {
            return false;
        }
        let client = self.common.cluster.node_of(client);
        let reaches = |node: NodeId| {
            self.network.stopped_by(client, node).is_none()
                && self.network.stopped_by(node, client).is_none()
        };
        !sound.iter().any(reaches)
    }

    /// The requests of a client that wait for an answer of the sound nodes, and were made after this time.
    pub(super) fn waiting(
        &self,
        client: ClientId,
        after: Option<Time>,
        sound: &NodeSet,
    ) -> impl Iterator<Item = Claim> {
        let is_cut_off = move |it: &Request| self.is_cut_off(client, it.node, sound);
        let requests = self.clients.requests_after(client, after).filter(|it| !it.is_answered);
        requests
            .take_while(move |it| !(self.clients.are_cut_off_whole() && is_cut_off(it)))
            .filter(move |it| !is_cut_off(it))
            .map(|request| Claim { request, is_cut_off: false })
    }

    /// How many requests wait for an answer of the sound nodes, and are repeated until they get one.
    pub(super) fn staying(&self, sound: &NodeSet) -> usize {
        let of_client = |client| {
            let mut waiting = self.waiting(client, None, sound);
            match self.clients.staying(client) {
                Some(count) => waiting.next().map_or(0, |_| count),
                None => waiting.filter(|it| it.request.left.is_none()).count(),
            }
        };
        self.clients.ids().map(of_client).sum()
    }

    /// The requests without an answer: all of them, or only those that can still be owed.
    pub(super) fn claims(&self, sound: &NodeSet, with_all: bool) -> Vec<Claim> {
        let requests = self.clients.requests(with_all).filter(|it| !it.is_answered);
        let claim = |request: Request| Claim {
            is_cut_off: self.is_cut_off(request.op.client, request.node, sound),
            request,
        };
        requests.map(claim).collect()
    }
}
