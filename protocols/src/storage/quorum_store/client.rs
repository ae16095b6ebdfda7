//! The client: it coordinates its own operations, or asks a node to.

use sim_core::id::{ClientId, NodeId, OpId};
use sim_core::map::SortedMap;

use super::config::{Config, CoordinatedBy, Versions};
use super::coordinator::{Coordinator, Ended};
use super::driver::Driver;
use super::message::Message;
use super::version::Vector;
use super::{Context, Timer, data_centre, driver_of};
use crate::problem::register::{Indication, Request};

/// A client that avoids its nearest node sends it every so many requests too, if they are reads. That stands for the
/// attempts of a driver to reconnect, for which no request waits.
const RECONNECT_EVERY: u32 = 16;

/// An operation that a node coordinates.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
struct Asked {
    request: Request,
    /// The version vector of a write. It stays the same when another node is asked.
    context: Vector,
    /// How many nodes were asked or passed over.
    attempts: u32,
}

/// A client.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Default)]
pub(super) struct Client {
    /// The number of its next operation.
    next: u32,
    /// What it read or wrote of each key: the context of its next write.
    known: SortedMap<u32, Vector>,
    /// Whether it told what requests with a consistency level are judged by.
    has_told_terms: bool,
    coordinator: Coordinator,
    asked: SortedMap<OpId, Asked>,
    /// How many nodes a new request passes over, from the nearest on, since they did not answer.
    avoided: u32,
    /// If it has one, that chooses the nodes.
    pub(super) driver: Option<Box<Driver>>,
}

impl Client {
    pub(super) fn boot(client: ClientId, ctx: &mut Context<'_>) -> Self {
        let driver = driver_of(ctx).map(|library| Box::new(Driver::new(library, client, ctx)));
        Self { driver, ..Self::default() }
    }

    /// A request that comes again is under way or done; a node that was asked may be down.
    pub(super) fn on_request(&mut self, op: OpId, request: Request, ctx: &mut Context<'_>) {
        if op.sequence < self.next {
            return self.ask_next(op, ctx);
        }
        self.next = op.sequence + 1;
        if request.level().is_some() && !self.has_told_terms {
            self.has_told_terms = true;
            let &Config { read_quorum, write_quorum, .. } = ctx.config();
            let region = data_centre(ctx.nearest(op.client), ctx);
            ctx.indicate(Indication::Terms { read_quorum, write_quorum, region });
        }
        let mut context = Vector::default();
        if request.is_write() && ctx.config().versions == Versions::Vector {
            let known = self.known.entry(request.key()).or_default();
            known.count(op.client);
            context = known.clone();
        }
        match ctx.config().coordinator {
            CoordinatedBy::Client => {
                self.coordinator.begin(op, request, context, None, ctx);
            }
            CoordinatedBy::Node => {
                if self.avoided > 0
                    && op.sequence.is_multiple_of(RECONNECT_EVERY)
                    && !request.is_write()
                {
                    let context = context.clone();
                    ctx.send(ctx.nearest(op.client), Message::Coordinate { op, request, context });
                }
                self.asked.insert(op, Asked { request, context, attempts: self.avoided });
                self.ask_next(op, ctx);
            }
        }
    }

    /// Asks the nearest node to coordinate an operation, then the one after it.
    fn ask_next(&mut self, op: OpId, ctx: &mut Context<'_>) {
        let Some(asked) = self.asked.get_mut(&op) else { return };
        let message =
            Message::Coordinate { op, request: asked.request, context: asked.context.clone() };
        if let Some(driver) = &mut self.driver {
            return driver.submit(op, asked.request.key(), message, ctx);
        }

        let node = NodeId((ctx.nearest(op.client).0 + asked.attempts) % ctx.cluster().n);
        asked.attempts += 1;
        ctx.send(node, message);
    }

    pub(super) fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_>) {
        if let (Some(driver), Message::Signal(signal)) = (&mut self.driver, &message) {
            return driver.on_signal(from, signal, ctx);
        }
        if let Message::Answer { op, key, seen, answer } = message {
            let asked = self.asked.remove(&op);
            if let Some(driver) = &mut self.driver {
                driver.on_answer(from, op, ctx);
            } else if ctx.groups().giving_up.is_set() {
                // Clients that fail requests stand for drivers, which also keep away from a node that is down.
                let (nearest, count) = (ctx.nearest(op.client), ctx.cluster().n);
                if asked.as_ref().is_some_and(|asked| asked.attempts > self.avoided + 1)
                    || from == nearest
                {
                    self.avoided = (from.0 + count - nearest.0) % count;
                }
            }
            if asked.is_some() {
                self.finish(Ended { op, key, seen, answer }, ctx);
            }
            return;
        }
        self.coordinator.on_message(from, message, ctx);
        for ended in std::mem::take(&mut self.coordinator.ended) {
            self.finish(ended, ctx);
        }
    }

    pub(super) fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_>) {
        match (&mut self.driver, timer) {
            (Some(driver), Timer::CheckConnection(node)) => driver.check_connection(node, ctx),
            (None, Timer::Retransmit) => self.coordinator.on_timer(ctx),
            _ => {}
        }
    }

    fn finish(&mut self, Ended { op, key, seen, answer }: Ended, ctx: &mut Context<'_>) {
        self.known.entry(key).or_default().join(&seen);
        ctx.answer(op, answer);
    }
}
