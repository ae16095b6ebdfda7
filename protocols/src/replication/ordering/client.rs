//! The client of an ordering protocol, and the replies that it accepts.

use sim_core::id::{Cluster, NodeId, OpId};
use sim_core::map::SortedMap;
use sim_core::protocol::{Context, Protocol};
use sim_core::signature::{SIGNATURE_BYTES, Signature, Signer};

use super::config::Submit;
use super::routing::Routing;
use super::wire::{Size, Wire};
use crate::problem::kv::Response;
use crate::problem::log::{Command, Indication, Log};
use crate::replication::answers::{Answer, Answers};
use crate::replication::pbft::message::Request;

/// The domain of a reply that stands for a quorum's threshold signature on a commit. Byzantine nodes forge none.
pub(super) const PROOF: &str = "proof of commit";

/// A log whose messages include the requests and replies of this layer.
pub(crate) trait ServesClients: Protocol<Problem = Log> {
    const REQUEST: fn(Request) -> Self::Message;
    const REPLY: fn(Reply) -> Self::Message;
}

/// A replica tells a client where its operation stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Reply {
    /// The operation.
    pub op: OpId,
    /// Its position in the log.
    pub position: u64,
    /// The replica's signature.
    pub signature: Signature,
}

impl Reply {
    /// A reply, signed by its replica.
    pub fn new(op: OpId, position: u64, signer: Signer) -> Self {
        Self { op, position, signature: signer.sign("reply", &(op, position)) }
    }
}

impl Wire for Reply {
    fn measure(&self, size: &mut Size<'_>) {
        size.add(24 + SIGNATURE_BYTES, 1);
    }
}

/// A client.
#[derive(Clone, Debug, Hash, Default)]
pub struct Client {
    answers: Answers,
    /// Where it submits, unless to all: the nearest replica, and then the one that answered last.
    home: Option<NodeId>,
    asked: SortedMap<OpId, Asked>,
    /// In a benchmark, this takes the place of those two.
    routing: Option<Box<Routing>>,
}

/// An open operation.
#[derive(Clone, Copy, Debug, Hash)]
struct Asked {
    /// The replica that was asked last.
    replica: NodeId,
    request: Request,
    /// How many have refused it since the last timeout.
    refusals: u32,
}

const fn next(replica: NodeId, cluster: Cluster) -> NodeId {
    NodeId((replica.0 + 1) % cluster.n)
}

fn flush<P: ServesClients>(routing: &mut Routing, ctx: &mut Context<'_, P>) {
    for (replica, request) in routing.outbox.drain(..) {
        ctx.send(replica, P::REQUEST(request));
    }
}

impl Client {
    /// The client that this node is; `None` for a replica.
    pub(crate) fn boot<P: ServesClients>(
        submit: Option<Submit>,
        ctx: &Context<'_, P>,
    ) -> Option<Self> {
        let client = ctx.client()?;
        let home = (submit == Some(Submit::One)).then(|| ctx.nearest(client));
        let is_benchmark = ctx.groups().benchmark.is_set();
        let routing =
            home.filter(|_| is_benchmark).map(|it| Box::new(Routing::new(it, ctx.cluster())));
        Some(Self { home, routing, ..Self::default() })
    }

    /// Signs a request and submits it.
    pub(crate) fn on_request<P: ServesClients>(
        &mut self,
        op: OpId,
        command: Command,
        ctx: &mut Context<'_, P>,
    ) {
        let request = self.request(op, command, ctx.signer());
        if let Some(routing) = &mut self.routing {
            routing.submit(request, ctx.elapsed());
            return flush(routing, ctx);
        }
        let Some(home) = self.home else { return ctx.broadcast(P::REQUEST(request)) };
        let replica = self.asked.get(&op).map_or(home, |last| next(last.replica, ctx.cluster()));
        self.asked.insert(op, Asked { replica, request, refusals: 0 });
        ctx.send(replica, P::REQUEST(request));
    }

    /// Takes what it has asked of this replica to the next. Once all have refused, it waits for its timeout.
    pub(crate) fn on_refused<P: ServesClients>(&mut self, peer: NodeId, ctx: &mut Context<'_, P>) {
        if let Some(routing) = &mut self.routing {
            routing.refused(peer, ctx.elapsed());
            return flush(routing, ctx);
        }
        let cluster = ctx.cluster();
        for (_, asked) in self.asked.iter_mut() {
            if asked.replica == peer && asked.refusals + 1 < cluster.n {
                (asked.replica, asked.refusals) = (next(peer, cluster), asked.refusals + 1);
                ctx.send(asked.replica, P::REQUEST(asked.request));
            }
        }
    }

    /// Answers the application once the replies cannot all be those of `faults` Byzantine replicas.
    pub(crate) fn on_reply<P: ServesClients>(
        &mut self,
        from: NodeId,
        reply: Reply,
        faults: u32,
        ctx: &mut Context<'_, P>,
    ) {
        let is_done = match &mut self.routing {
            Some(routing) => {
                reply.signature.covers(PROOF, &(reply.op, reply.position))
                    && routing.answered(reply.op, from, ctx.elapsed())
            }
            None => self.hear(from, reply, faults, ctx.cluster()),
        };
        if is_done {
            ctx.answer(reply.op, Indication::Acknowledged { position: reply.position });
        }
    }

    /// The request to send for an operation.
    pub fn request(&mut self, op: OpId, command: Command, signer: Signer) -> Request {
        if self.home.is_none() {
            self.answers.expect(op);
        }
        Request::new(op, command, signer)
    }

    /// Counts a reply. Returns whether enough replicas have now said the same.
    pub fn hear(&mut self, from: NodeId, reply: Reply, liars: u32, cluster: Cluster) -> bool {
        let Reply { op, position, signature } = reply;
        if let Some(home) = &mut self.home {
            let is_done =
                signature.covers(PROOF, &(op, position)) && self.asked.remove(&op).is_some();
            if is_done && cluster.contains(from) {
                *home = from;
            }
            return is_done;
        }
        let is_genuine = signature.signer() == from && signature.covers("reply", &(op, position));
        let answer = Answer { replica: from, view: 0, position, response: Response::Written };
        is_genuine && cluster.contains(from) && self.answers.hear(op, answer, liars).is_some()
    }
}
