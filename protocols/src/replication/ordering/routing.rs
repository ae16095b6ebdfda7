//! Which replica the client of a benchmark submits to, if it submits to one.
//!
//! Each replica that gets a request sends its payload to all others. A client that took all overdue requests elsewhere
//! would multiply the load whenever the log stalls. So it takes only one, the probe, and repeats the others where they
//! are. If the probe is committed and they are not, their replica is down or censors, and the client avoids it.

use std::collections::BTreeMap;

use sim_core::id::{Cluster, NodeId, NodeSet, OpId};
use sim_core::time::{Duration, Time};

use crate::replication::pbft::certificates;
use crate::replication::pbft::message::Request;

/// How often a client tries whether its nearest replica is back.
const PING: Duration = Duration::from_secs(1);

/// An open request.
#[derive(Clone, Copy, Debug, Hash)]
struct Open {
    request: Request,
    /// The replica that should propose it, and since when.
    replica: NodeId,
    since: Time,
    /// The last attempt. Only that of a probe goes to another replica.
    last: (NodeId, Time),
}

/// What a client knows of one replica.
#[derive(Clone, Copy, Debug, Hash, Default)]
struct Peer {
    /// When it was given the newest request that it has got committed.
    served: Option<Time>,
    probe: Option<OpId>,
    /// When its first probe since then was committed.
    doubted: Option<Time>,
    /// Whether it has sent anything since its last probe began.
    has_replied: bool,
}

#[derive(Clone, Debug, Hash)]
pub(super) struct Routing {
    cluster: Cluster,
    nearest: NodeId,
    open: BTreeMap<OpId, Open>,
    peers: BTreeMap<NodeId, Peer>,
    avoided: NodeSet,
    /// The replica that last got a request in place of the nearest one.
    turn: NodeId,
    /// When to ping the nearest replica, if it is avoided for its silence. One that replies and censors stays avoided.
    pings: Option<Time>,
    /// A ping is a request that is committed already, so a replica answers it once it has caught up.
    committed: Option<Request>,
    /// What the client has to send.
    pub(super) outbox: Vec<(NodeId, Request)>,
}

impl Routing {
    pub(super) const fn new(nearest: NodeId, cluster: Cluster) -> Self {
        Self {
            cluster,
            nearest,
            open: BTreeMap::new(),
            peers: BTreeMap::new(),
            avoided: NodeSet::EMPTY,
            turn: nearest,
            pings: None,
            committed: None,
            outbox: Vec::new(),
        }
    }

    /// Handles a new request, or the repetition of an overdue one.
    pub(super) fn submit(&mut self, request: Request, now: Time) {
        if self.pings.is_some_and(|due| due <= now) {
            self.pings = Some(now + PING);
            self.outbox.extend(self.committed.map(|ping| (self.nearest, ping)));
        }

        let Some(&Open { replica, last: (asked, asked_at), .. }) = self.open.get(&request.op)
        else {
            return self.place(request, now);
        };
        let peer = self.peers.entry(replica).or_default();
        if peer.doubted.is_some_and(|since| since <= asked_at) {
            // The log has been live for a whole timeout.
            return self.avoid(replica, now);
        }
        if peer.served > Some(asked_at) {
            // Its replica serves later requests, and may be censoring this one.
            return self.assign(request, self.after(replica), now);
        }

        if peer.probe.is_none() {
            peer.probe = Some(request.op);
            peer.has_replied &= peer.doubted.is_some();
        }
        let to = if peer.probe == Some(request.op) { self.after(asked) } else { replica };
        self.open.entry(request.op).and_modify(|open| open.last = (to, now));
        self.outbox.push((to, request));
    }

    /// Handles a proof of a commit. Returns whether the request was open.
    pub(super) fn answered(&mut self, op: OpId, from: NodeId, now: Time) -> bool {
        self.peers.entry(from).or_default().has_replied = true;
        if from == self.nearest && self.pings.take().is_some() {
            self.avoided.remove(from);
        }

        let Some(open) = self.open.remove(&op) else { return false };
        self.committed = Some(open.request);
        let peer = self.peers.entry(open.replica).or_default();
        if peer.probe.take_if(|probe| *probe == op).is_none() {
            (peer.served, peer.doubted) = (peer.served.max(Some(open.since)), None);
        } else if peer.served < Some(open.since) {
            peer.doubted.get_or_insert(now);
        }
        true
    }

    /// A replica has refused the connection. If too many have, the requests wait for their timeouts.
    pub(super) fn refused(&mut self, replica: NodeId, now: Time) {
        if self.avoided.len() < self.most_avoided() && !self.avoided.contains(replica) {
            self.peers.remove(&replica);
            self.avoid(replica, now);
        }
    }

    /// A faulty replica can also keep the blocks of its predecessor from being committed.
    fn most_avoided(&self) -> u32 {
        2 * certificates::liars(self.cluster)
    }

    /// Takes all requests away from a replica.
    fn avoid(&mut self, replica: NodeId, now: Time) {
        if self.avoided.len() >= self.most_avoided() {
            self.avoided = NodeSet::EMPTY;
        }
        self.avoided.insert(replica);
        let peer = self.peers.remove(&replica).unwrap_or_default();
        if replica == self.nearest {
            self.pings = (!peer.has_replied).then_some(now + PING);
        }

        let waiting = self.open.values().filter(|open| open.replica == replica);
        for request in Vec::from_iter(waiting.map(|open| open.request)) {
            self.place(request, now);
        }
    }

    /// Gives a request to the nearest replica, or else to the others in turn, so that none has a double load.
    fn place(&mut self, request: Request, now: Time) {
        if !self.avoided.contains(self.nearest) {
            return self.assign(request, self.nearest, now);
        }
        self.turn = self.after(self.turn);
        self.assign(request, self.turn, now);
    }

    fn assign(&mut self, request: Request, replica: NodeId, now: Time) {
        let open = Open { request, replica, since: now, last: (replica, now) };
        if let Some(before) = self.open.insert(request.op, open)
            && let Some(peer) = self.peers.get_mut(&before.replica)
        {
            peer.probe.take_if(|probe| *probe == request.op);
        }
        self.outbox.push((replica, request));
    }

    /// The next replica that is not avoided.
    fn after(&self, replica: NodeId) -> NodeId {
        let mut others =
            (1..self.cluster.n).map(|step| NodeId((replica.0 + step) % self.cluster.n));
        others.find(|other| !self.avoided.contains(*other)).unwrap_or(replica)
    }
}
