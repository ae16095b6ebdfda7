//! The requests at one replica: they wait, are offered in batches, are executed once and are answered.

use std::collections::BTreeSet;

use sim_core::coverage::CoverageMark;
use sim_core::id::OpId;
use sim_core::protocol::Context;

use super::client::{PROOF, Reply, ServesClients};
use super::config::Submit;
use crate::problem::log::Indication;
use crate::replication::pbft::message::{Batch, Request};
use crate::replication::pbft::requests::{Requests, Status};

/// The transactions at one replica.
#[derive(Clone, Debug, Hash, Default)]
pub(crate) struct Transactions {
    requests: Requests,
    /// How many were executed.
    executed: u64,
    /// What its own clients submitted, if each submits to one replica.
    own: Option<Requests>,
}

impl Transactions {
    pub(crate) fn new(submit: Option<Submit>) -> Self {
        Self { own: (submit == Some(Submit::One)).then(Requests::default), ..Self::default() }
    }

    /// Handles a request from its client. Returns whether it now waits to be ordered.
    pub(crate) fn on_request<P: ServesClients>(
        &mut self,
        request: Request,
        ctx: &mut Context<'_, P>,
    ) -> bool {
        if !request.is_genuine(ctx.cluster()) {
            return false;
        }
        if let Some(position) = self.enter(request) {
            ctx.announce(CoverageMark::RETRY_ANSWERED.reached());
            self.reply(request.op, position, ctx);
            return false;
        }

        if let Some(own) = &mut self.own {
            own.enter(request);
        }
        true
    }

    /// Executes a committed batch and answers its clients. A replica that `is_booting` answers none: they were answered
    /// before its restart, or ask again.
    pub(crate) fn commit<P: ServesClients>(
        &mut self,
        batch: &Batch,
        is_booting: bool,
        ctx: &mut Context<'_, P>,
    ) {
        for (position, Request { op, command, .. }) in self.execute(batch) {
            ctx.indicate(Indication::Delivered { position, op, command });
            if !is_booting && self.owes_reply(op) {
                self.reply(op, position, ctx);
            }
        }
    }

    /// Whether blocks are needed. A leader that knows only its own clients' requests must propose without any, or
    /// the turn of the others would not come.
    pub(crate) fn need_blocks(&self) -> bool {
        self.own.is_some() || self.are_waiting()
    }

    /// How many requests of its own clients it has not taken.
    pub(super) fn untaken(&self) -> usize {
        self.own.as_ref().map_or(0, Requests::unseen)
    }

    /// Takes requests of its own clients that it has not taken before; `None` if clients submit to all.
    pub(crate) fn take_own(&mut self, most: u32) -> Option<Batch> {
        Some(Batch::of(&self.own.as_mut()?.take(most as usize, 0)))
    }

    /// Whether the client of an operation waits for this replica.
    fn owes_reply(&self, op: OpId) -> bool {
        self.own.as_ref().is_none_or(|own| own.status(op) != Status::Unknown)
    }

    fn reply<P: ServesClients>(&self, op: OpId, position: u64, ctx: &mut Context<'_, P>) {
        let signer = ctx.signer();
        let reply = match self.own {
            Some(_) => Reply { op, position, signature: signer.sign(PROOF, &(op, position)) },
            None => Reply::new(op, position, signer),
        };
        ctx.send(ctx.cluster().node_of(op.client), P::REPLY(reply));
    }

    /// Enters a request. Returns its position if it was executed before.
    pub(crate) fn enter(&mut self, request: Request) -> Option<u64> {
        if let Status::Executed { position } = self.requests.status(request.op) {
            return Some(position);
        }
        self.requests.enter(request);
        None
    }

    /// Whether a request has come before, from its client or in a block.
    pub(crate) fn knows(&self, op: OpId) -> bool {
        self.requests.status(op) != Status::Unknown
    }

    /// Whether any waits to be executed.
    pub(crate) fn are_waiting(&self) -> bool {
        self.requests.oldest().is_some()
    }

    /// Returns the next block of at most so many, without those that are under way.
    pub(crate) fn next(&self, most: u32, under_way: &BTreeSet<OpId>) -> Batch {
        self.share(0, most, under_way)
    }

    /// Returns one of several blocks that are made at once: the one after so many full ones.
    pub(crate) fn share(&self, before: u32, most: u32, under_way: &BTreeSet<OpId>) -> Batch {
        let open = self.requests.waiting().filter(|request| !under_way.contains(&request.op));
        let (before, most) = (before as usize * most as usize, most as usize);
        Batch::of(&open.skip(before).take(most).copied().collect::<Vec<_>>())
    }

    /// Returns the first waiting requests that are wanted, at most so many.
    pub(crate) fn select(&self, most: u32, is_wanted: impl Fn(OpId) -> bool) -> Batch {
        let wanted = self.requests.waiting().filter(|request| is_wanted(request.op));
        Batch::of(&wanted.take(most as usize).copied().collect::<Vec<_>>())
    }

    /// Executes a block. Returns each transaction that was not executed before, with its position.
    pub(crate) fn execute(&mut self, batch: &Batch) -> Vec<(u64, Request)> {
        let mut done = Vec::new();
        for request in batch.as_slice() {
            if !matches!(self.requests.status(request.op), Status::Executed { .. }) {
                self.executed += 1;
                self.requests.execute(request.op, self.executed);
                if let Some(own) = &mut self.own
                    && own.status(request.op) != Status::Unknown
                {
                    own.execute(request.op, self.executed);
                }
                done.push((self.executed, *request));
            }
        }
        done
    }
}
