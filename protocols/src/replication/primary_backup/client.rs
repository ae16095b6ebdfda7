//! A client: stays with the primary that it knows until a request fails or a lookup names a later one.

mod connection;
mod scan;

use std::collections::{BTreeMap, BTreeSet};

use sim_core::coverage::CoverageMark;
use sim_core::id::{NodeId, NodeSet, OpId};

use self::connection::Connection;
use super::config::{Acks, ReadFrom};
use super::message::{Message, Timer, is_read};
use super::replica::repeat;
use super::sentinel::message::ToSentinel;
use super::{Context, controller_of, replicas};
use crate::problem::kv::{Indication, Request, Response};

#[derive(Clone, Debug, Hash)]
pub(super) struct Client {
    epoch: u64,
    primary: NodeId,
    /// Each open request, and how often it was repeated.
    pending: BTreeMap<OpId, (Request, u32)>,
    /// The request whose answer ends the search for another primary.
    overdue: Option<OpId>,
    lookups: u32,
    /// The requests whose last attempt the primary answered with an error. That is no reason to look for another.
    rejected: BTreeSet<OpId>,
    /// If it has one, that finds the primary and sends it the requests.
    connection: Option<Connection>,
}

/// The machines that a client can ask for the primary.
fn informants(ctx: &Context<'_>) -> NodeSet {
    let config = ctx.config();
    if config.has_sentinels() {
        config.sentinels(ctx.cluster())
    } else {
        config.copies(replicas(ctx.cluster()))
    }
}

fn send_lookup(to: NodeId, ctx: &mut Context<'_>) {
    let has_sentinels = ctx.config().has_sentinels();
    ctx.send(
        to,
        if has_sentinels { Message::ToSentinel(ToSentinel::Lookup) } else { Message::Lookup },
    );
}

impl Client {
    pub(super) fn boot(ctx: &mut Context<'_>) -> Self {
        if let Some(period) = ctx.config().lookup.0 {
            repeat(Timer::Lookup, period, ctx);
        }
        Self {
            epoch: 1,
            primary: ctx.config().first_primary(),
            pending: BTreeMap::new(),
            overdue: None,
            lookups: 0,
            rejected: BTreeSet::new(),
            connection: ctx.config().client_policy().map(|policy| Connection::new(policy, ctx)),
        }
    }

    pub(super) fn request(&mut self, op: OpId, request: Request, ctx: &mut Context<'_>) {
        let retries = self.pending.get(&op).map_or(0, |(_, retries)| retries + 1);
        if retries > 0
            && ctx.config().acks == Acks::Copies(0)
            && matches!(request, Request::Put { .. })
        {
            // Its application has long taken the write for done, and nobody repeats it.
            self.search(ctx);
            return self.answer(op, Response::Written, ctx);
        }
        self.pending.insert(op, (request, retries));
        let is_local = is_read(request) && ctx.config().read_from == ReadFrom::Any;
        if let Some(connection) = self.connection.as_mut().filter(|_| !is_local) {
            return connection.submit(op, request, ctx);
        }

        let node = if is_local {
            NodeId((ctx.nearest(op.client).0 + retries) % replicas(ctx.cluster()).n)
        } else {
            self.primary
        };
        ctx.send(node, Message::Request(op, request, self.epoch));
        if retries > 0 && !self.rejected.remove(&op) {
            self.search(ctx);
        }
    }

    fn answer(&mut self, op: OpId, response: Response, ctx: &mut Context<'_>) {
        if self.pending.remove(&op).is_none() {
            return;
        }
        self.overdue.take_if(|overdue| *overdue == op);
        self.rejected.remove(&op);
        if let Some(connection) = &mut self.connection {
            connection.on_answer(op);
        }

        if matches!(response, Response::Value(_)) && ctx.config().read_from != ReadFrom::Log {
            ctx.announce(CoverageMark::LOCAL_READ.reached());
        }
        ctx.answer(op, Indication::Answered(response));
    }

    pub(super) fn receive(&mut self, from: NodeId, message: &Message, ctx: &mut Context<'_>) {
        if let Message::Reply(op, response) = *message {
            return self.answer(op, response, ctx);
        }
        if let Some(connection) = &mut self.connection {
            return connection.receive(from, message, ctx);
        }

        match *message {
            Message::Primary(epoch, primary) if epoch > self.epoch => {
                (self.epoch, self.primary) = (epoch, primary);
                for (op, (request, _)) in &self.pending {
                    ctx.send(primary, Message::Request(*op, *request, epoch));
                }
            }
            Message::Rejected(op) if self.pending.contains_key(&op) => _ = self.rejected.insert(op),
            Message::NotPrimary => self.search(ctx),
            _ => {}
        }
    }

    pub(super) fn on_refused(&mut self, peer: NodeId, ctx: &mut Context<'_>) {
        if let Some(connection) = &mut self.connection {
            connection.on_refused(peer, ctx);
        } else if peer == self.primary {
            self.search(ctx);
        }
    }

    fn search(&mut self, ctx: &mut Context<'_>) {
        if let Some(connection) = &mut self.connection {
            connection.look_up(ctx);
        } else if self.overdue.is_none() {
            self.overdue = self.pending.keys().next().copied();
            self.on_timer(Timer::Retry, ctx);
        }
    }

    pub(super) fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_>) {
        if let Some(connection) = &mut self.connection {
            return connection.on_timer(timer, ctx);
        }
        if timer == Timer::Retry {
            if self.overdue.is_none() {
                return;
            }
            // The controller may be out of reach, so the replicas are asked in turn.
            if !ctx.config().has_sentinels() {
                self.lookups += 1;
                ctx.send(NodeId(self.lookups % replicas(ctx.cluster()).n), Message::Lookup);
            }
            ctx.set_timer(Timer::Retry, ctx.config().retransmit);
        }
        if !ctx.config().has_sentinels() {
            return ctx.send(controller_of(ctx.cluster()), Message::Lookup);
        }
        for sentinel in informants(ctx).iter() {
            send_lookup(sentinel, ctx);
        }
    }
}
