//! A node that serves drivers, after `StorageProxy` and `HintsService` of Cassandra 5.
//!
//! It refuses a request at once if it knows of too few live replicas, and otherwise gives it a deadline. The counting of
//! answers is that of any [`Coordinator`].

mod gossip;
mod routing;

use std::collections::BTreeMap;

use sim_core::id::{NodeId, NodeSet, OpId};
use sim_core::rng::Random as _;
use sim_core::time::{Duration, Time};

use self::gossip::Gossip;
use self::routing::Routing;
use super::config::{Hints, Versions};
use super::coordinator::{Coordinator, needs};
use super::message::{Cause, Message};
use super::replica::Replica;
use super::signal::Signal;
use super::version::{Siblings, Vector};
use super::{Context, Timer, data_centre, homes};
use crate::problem::register::{Request, number};

/// What a server does again and again.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
pub enum Job {
    /// It exchanges heartbeats.
    Gossip,
    /// It chooses anew when a read also asks another replica.
    ReviseSpeculation,
    /// It delivers hints.
    DispatchHints,
}

impl Job {
    fn period(self, ctx: &Context<'_>) -> Duration {
        match self {
            Self::Gossip => gossip::INTERVAL,
            Self::ReviseSpeculation => ctx.config().read_timeout(),
            Self::DispatchHints => ctx.config().hint_replay(),
        }
    }
}

#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub(super) struct Server {
    gossip: Gossip,
    routing: Routing,
    /// When each operation began, and whether it writes.
    began: BTreeMap<OpId, (Time, bool)>,
    /// For each node, the hints up to this time are in closed files.
    closed: Vec<Time>,
}

impl Server {
    pub(super) fn boot(ctx: &mut Context<'_>) -> Self {
        let now = ctx.elapsed();
        for job in [Job::Gossip, Job::ReviseSpeculation, Job::DispatchHints] {
            let period = job.period(ctx).as_nanos();
            let phase = Duration::from_nanos(ctx.random().below(period));
            ctx.set_timer(Timer::Periodic(job), phase);
        }

        let mut gossip = Gossip::new(ctx);
        gossip.round(ctx);
        let closed = vec![now; ctx.cluster().n as usize];
        Self { gossip, routing: Routing::default(), began: BTreeMap::new(), closed }
    }

    /// Handles what is its own. Returns any other message, with the node that gets the answer.
    pub(super) fn receive(
        &mut self,
        from: NodeId,
        message: Message,
        coordinator: &mut Coordinator,
        ctx: &mut Context<'_>,
    ) -> Option<(NodeId, Message)> {
        self.routing.hear(from);
        match message {
            Message::Signal(Signal::Gossip(beats)) => self.gossip.on_gossip(from, &beats, ctx),
            Message::Signal(Signal::GossipAnswer(beats)) => {
                self.gossip.merge(&beats, Some(from), ctx);
            }
            Message::Signal(Signal::Connect) | Message::Coordinate { .. }
                if !self.gossip.is_ready(ctx) =>
            {
                Signal::NotReady.send(from, ctx);
            }
            Message::Signal(Signal::Connect) => Signal::Connected.send(from, ctx),
            Message::Signal(_) => {}
            Message::Coordinate { op, request, context } => {
                self.coordinate(op, request, context, coordinator, ctx);
            }
            Message::Store { cause: Cause::Write(_), siblings, .. }
                if has_expired(&siblings, ctx) => {}
            Message::Store { cause, key, siblings, home: Some(origin) } => {
                let (me, local) = (ctx.me(), data_centre(ctx.me(), ctx));
                if from == origin {
                    for node in homes(key, ctx).filter(|node| local.contains(*node) && *node != me)
                    {
                        ctx.send(
                            node,
                            Message::Store {
                                cause,
                                key,
                                siblings: siblings.clone(),
                                home: Some(origin),
                            },
                        );
                    }
                }
                return Some((origin, Message::Store { cause, key, siblings, home: None }));
            }
            message => return Some((from, message)),
        }
        None
    }

    fn coordinate(
        &mut self,
        op: OpId,
        request: Request,
        context: Vector,
        coordinator: &mut Coordinator,
        ctx: &mut Context<'_>,
    ) {
        let client = ctx.cluster().node_of(op.client);
        self.gossip.clients.insert(client);
        if coordinator.is_waiting(op) {
            return;
        }

        let quorums = needs(op, request, ctx);
        let live =
            Vec::from_iter(homes(request.key(), ctx).filter(|node| self.gossip.up.contains(*node)));
        if !quorums.iter().all(|quorum| quorum.is_reached(&self.gossip.up)) {
            return Signal::Unavailable(op).send(client, ctx);
        }

        let (route, timeout) = if request.is_write() {
            (routing::of_write(live, ctx), ctx.config().write_timeout())
        } else {
            let (route, spare) = self.routing.of_read(live, &quorums, ctx);
            if let Some(spare) = spare {
                let wait = self.routing.speculation.unwrap_or(ctx.config().retransmit);
                ctx.set_timer(Timer::Speculate(op, spare), wait);
            }
            (route, ctx.config().read_timeout())
        };
        self.began.insert(op, (ctx.elapsed(), request.is_write()));
        ctx.set_timer(Timer::Deadline(op), timeout);
        coordinator.begin(op, request, context, Some(route), ctx);
    }

    /// An operation has got its answer or its error.
    pub(super) fn on_end(&mut self, op: OpId, ctx: &Context<'_>) {
        if let Some((began, false)) = self.began.get(&op) {
            self.routing.count_read(ctx.elapsed().since(*began));
        }
    }

    pub(super) fn on_timer(
        &mut self,
        timer: Timer,
        replica: &mut Replica,
        coordinator: &mut Coordinator,
        ctx: &mut Context<'_>,
    ) {
        match timer {
            Timer::Periodic(job) => {
                ctx.set_timer(timer, job.period(ctx));
                self.work(job, replica, ctx);
            }
            Timer::Speculate(op, spare) => coordinator.also_ask(op, spare, ctx),
            Timer::Deadline(op) if self.began.contains_key(&op) => {
                self.expire(op, replica, coordinator, ctx);
            }
            _ => {}
        }
    }

    /// A write that has failed stays where it was stored, and gets its hints too.
    fn expire(
        &mut self,
        op: OpId,
        replica: &mut Replica,
        coordinator: &mut Coordinator,
        ctx: &mut Context<'_>,
    ) {
        if coordinator.is_waiting(op) {
            self.on_end(op, ctx);
            Signal::TimedOut(op).send(ctx.cluster().node_of(op.client), ctx);
        }
        self.began.remove(&op);

        let write = coordinator.close(op, ctx);
        if let Some((key, siblings, stored)) =
            write.filter(|_| ctx.config().hints == Hints::EachMiss)
        {
            let me = ctx.me();
            for node in homes(key, ctx).filter(|node| !stored.contains(*node) && *node != me) {
                replica.take_on(node, key, &siblings, ctx);
            }
        }
    }

    fn work(&mut self, job: Job, replica: &mut Replica, ctx: &mut Context<'_>) {
        match job {
            Job::Gossip => self.gossip.round(ctx),
            Job::ReviseSpeculation => self.routing.revise(),
            Job::DispatchHints => self.dispatch_hints(replica, ctx),
        }
    }

    /// `HintsDispatchTrigger` closes the open file of each node that is up, and starts a delivery if an older file waits.
    /// That delivery also finds the file that was just closed.
    fn dispatch_hints(&mut self, replica: &mut Replica, ctx: &mut Context<'_>) {
        let mut due = NodeSet::EMPTY;
        for (node, since) in replica.hints() {
            if self.gossip.up.contains(node) && since <= self.closed[node.index()] {
                due.insert(node);
            }
        }
        replica.hand_over(|node| due.contains(node), ctx);

        for node in self.gossip.up.iter() {
            self.closed[node.index()] = ctx.elapsed();
        }
    }
}

/// A replica drops a write that is older than its timeout, by the two wall clocks: `internode_timeout`.
fn has_expired(siblings: &Siblings, ctx: &Context<'_>) -> bool {
    let sent = Time::from_nanos(number(siblings.stamp()).saturating_mul(1_000));
    ctx.config().versions == Versions::CoordinatorClock
        && ctx.wall_clock().since(sent) > ctx.config().write_timeout()
}
