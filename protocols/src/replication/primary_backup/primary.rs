//! The primary of one epoch: streams its log, acknowledges writes, and revises the in-sync set.

mod standbys;

use std::collections::VecDeque;

use sim_core::coverage::CoverageMark;
use sim_core::id::{NodeId, NodeSet, OpId};
use sim_core::protocol_event::ProtocolEvent;
use sim_core::rng::Random as _;
use sim_core::time::{Duration, Time};

use super::config::{Acks, Promote};
use super::delays::LAG_RESOLUTION;
use super::log::Log;
use super::message::{Append, Entry, Message, Progress, Timer, View};
use super::{Context, marks, replicas};
use crate::problem::kv::Request;
use crate::replication::machine::Machine as _;

/// An idle backup is asked for its progress so many times in `max_lag`.
const PROBES: u64 = 10;

#[derive(Clone, Debug, Hash)]
pub(super) struct Primary {
    epoch: u64,
    /// The entries of earlier epochs.
    pub(super) inherited: usize,
    /// The entries that were sent to the backups.
    sent: usize,
    /// Those of them that have also left for the asynchronous backups.
    shipped: usize,
    /// When more will leave, and how many will have left then.
    unshipped: VecDeque<(Time, usize)>,
    pub(super) acknowledged: usize,
    /// The in-sync set that the controller has been asked for.
    proposed: Option<NodeSet>,
    /// The old and the proposed members, since the controller may have either set.
    awaited: NodeSet,
    /// The standbys that it has chosen itself. Writes wait for them before they join the set, so that they can catch up.
    chosen: NodeSet,
    backups: Vec<Backup>,
}

/// What the primary knows of a backup.
#[derive(Clone, Debug, Hash)]
struct Backup {
    node: NodeId,
    stored: usize,
    is_connected: bool,
    /// Whether its connection was closed since its last progress.
    is_closed: bool,
    /// Whether it gets its entries through another backup, and so counts for no write.
    is_chained: bool,
    /// The lag at which it is out of sync.
    max_lag: Duration,
    /// Whether it has made progress since the last probe.
    is_moving: bool,
    /// After how many entries the log was sent again since the last probe.
    resent: Option<usize>,
    /// Where backups fetch: whether it has asked for more, and got nothing yet.
    is_fetching: bool,
    /// It has all that the primary had at this time. Under load it may never have all that the primary has now.
    caught_up: Time,
    /// The next length to reach, and when the primary had it.
    goal: (usize, Time),
}

impl Backup {
    fn lags(&self, ctx: &Context<'_>) -> bool {
        ctx.elapsed().since(self.caught_up) > self.max_lag
    }
}

impl Primary {
    pub(super) fn new(view: &View, log: &Log, ctx: &mut Context<'_>) -> Self {
        let now = ctx.elapsed();
        let mut max_lag = ctx.config().max_lag;
        if ctx.config().has_sentinels() {
            max_lag = max_lag.saturating_add(Duration::from_nanos(
                ctx.random().below(LAG_RESOLUTION.as_nanos()),
            ));
        }
        let copies = ctx.config().copies(replicas(ctx.cluster()));
        let backup = |node| Backup {
            node,
            stored: 0,
            is_connected: false,
            is_closed: false,
            is_chained: false,
            max_lag,
            is_moving: false,
            resent: None,
            is_fetching: false,
            caught_up: now,
            goal: (log.stored, now),
        };
        Self {
            epoch: view.epoch,
            inherited: log.len(),
            sent: log.stored,
            shipped: log.stored,
            unshipped: VecDeque::new(),
            chosen: NodeSet::EMPTY,
            acknowledged: log.watermark.min(log.stored),
            proposed: None,
            awaited: view.in_sync.clone(),
            backups: copies.iter().filter(|node| *node != ctx.me()).map(backup).collect(),
        }
    }

    pub(super) fn greet_all(&self, log: &Log, ctx: &mut Context<'_>) {
        for backup in &self.backups {
            self.greet(backup.node, log, ctx);
        }
    }

    pub(super) fn greet(&self, backup: NodeId, log: &Log, ctx: &mut Context<'_>) {
        let mut epochs = log.epochs();
        if log.len() == self.inherited {
            epochs.push((self.epoch, self.inherited));
        }
        ctx.send(backup, Message::Epochs(self.epoch, epochs));
    }

    /// Any later version settles a proposal: it was accepted, or never will be.
    pub(super) fn on_view(&mut self, view: &View, ctx: &Context<'_>) {
        self.proposed = None;
        if !ctx.mutant("PB5") {
            self.awaited.clear();
        }
        self.awaited.extend(view.in_sync.iter());
    }

    /// Where it waits for no set, the primary counts its backups itself, as Redis does. So it stops when it is cut off.
    pub(super) fn is_writable(&self, view: &View, ctx: &Context<'_>) -> bool {
        let copies = match ctx.config().acks {
            Acks::InSync => view.in_sync.len(),
            Acks::Copies(_) => {
                1 + self
                    .backups
                    .iter()
                    .filter(|it| it.is_connected && !it.is_chained && !it.lags(ctx))
                    .count() as u32
            }
        };
        copies >= ctx.config().min_in_sync
    }

    /// Whether every backup that is in reach has the whole log.
    pub(super) fn is_drained(&self, view: &View, log: &Log) -> bool {
        let mut reachable =
            self.backups.iter().filter(|it| it.is_connected && !view.fenced.contains(it.node));
        log.stored == log.len() && reachable.all(|backup| backup.stored >= log.len())
    }

    pub(super) fn submit(&self, op: OpId, request: Request, log: &mut Log, ctx: &mut Context<'_>) {
        match log.position(op) {
            None => log.append(Entry { epoch: self.epoch, op, request }, ctx),
            Some(position) if position <= self.acknowledged => {
                ctx.announce(CoverageMark::RETRY_ANSWERED.reached());
                reply(position, log, ctx);
            }
            Some(_) => {}
        }
    }

    fn awaits(&self, backup: NodeId) -> bool {
        self.awaited.contains(backup) || self.chosen.contains(backup)
    }

    /// Whether no write waits for this backup, so that it gets its entries only after the `lag`.
    fn trails(&self, backup: NodeId, ctx: &Context<'_>) -> bool {
        let config = ctx.config();
        let is_asynchronous = match config.acks {
            Acks::InSync => {
                !self.awaits(backup)
                    && config.max_in_sync.is_some_and(|most| self.awaited.len() >= most)
            }
            Acks::Copies(count) => count <= 1,
        };
        is_asynchronous && config.lag.is_some()
    }

    /// Lets the oldest entries leave that have waited for the `lag`.
    pub(super) fn ship(&mut self, log: &Log, ctx: &mut Context<'_>) {
        let Some((_, length)) = self.unshipped.pop_front() else { return };
        let after = std::mem::replace(&mut self.shipped, length);
        for backup in &self.backups {
            if self.trails(backup.node, ctx) && !ctx.config().fetch {
                self.send(backup.node, after, log, ctx);
            }
        }
        if let Some((due, _)) = self.unshipped.front() {
            ctx.set_timer(Timer::Ship, (*due).max(ctx.elapsed()).since(ctx.elapsed()));
        }
    }

    /// The entries that this backup may have by now.
    fn available(&self, backup: NodeId, ctx: &Context<'_>) -> usize {
        if self.trails(backup, ctx) { self.shipped } else { self.sent }
    }

    /// Gives each backup that has asked for more all that it lacks. One that does not ask again gets nothing further.
    fn answer_fetches(&mut self, log: &Log, ctx: &mut Context<'_>) {
        for index in 0..self.backups.len() {
            let Backup { node, stored, is_fetching, resent, .. } = self.backups[index];
            // The answer to a probe repeats a fetch, which is answered once between two probes.
            if is_fetching && stored < self.available(node, ctx) && resent != Some(stored) {
                (self.backups[index].is_fetching, self.backups[index].resent) =
                    (false, Some(stored));
                self.send(node, stored, log, ctx);
            }
        }
    }

    fn send(&self, backup: NodeId, after: usize, log: &Log, ctx: &mut Context<'_>) {
        let end = self.available(backup, ctx);
        let after = after.min(end);
        let entries = log.entries()[after..end].to_vec();
        ctx.send(
            backup,
            Message::Append(Append { epoch: self.epoch, after, watermark: log.watermark, entries }),
        );
    }

    /// Sends what is new, and acknowledges what has its copies. Every step ends with this.
    pub(super) fn advance(&mut self, view: &View, log: &mut Log, ctx: &mut Context<'_>) {
        let after = std::mem::replace(&mut self.sent, log.stored);
        if after < self.sent {
            for backup in &self.backups {
                if !self.trails(backup.node, ctx) && !ctx.config().fetch {
                    self.send(backup.node, after, log, ctx);
                }
            }
            if let Some(lag) = ctx.config().lag {
                if self.unshipped.is_empty() {
                    ctx.set_timer(Timer::Ship, lag);
                }
                self.unshipped.push_back((ctx.elapsed() + lag, self.sent));
            }
        }
        self.answer_fetches(log, ctx);

        let awaited = self.backups.iter().filter(|backup| self.awaits(backup.node));
        let in_sync = awaited.fold(log.stored, |least, backup| least.min(backup.stored));
        log.watermark = log.watermark.max(in_sync);
        let complete = match ctx.config().acks {
            Acks::InSync if self.is_writable(view, ctx) => in_sync,
            Acks::InSync => return,
            Acks::Copies(0 | 1) => log.stored,
            Acks::Copies(count) => {
                let counts =
                    |node| ctx.config().promote != Promote::Quorum || view.in_sync.contains(node);
                let mut stored: Vec<usize> = self
                    .backups
                    .iter()
                    .filter(|it| counts(it.node) && !it.is_chained)
                    .map(|it| it.stored)
                    .collect();
                stored.push(log.stored);
                if (stored.len() as u32) < ctx.config().copies_needed() {
                    return;
                }
                stored.sort_unstable();
                log.stored.min(stored[stored.len().saturating_sub(count as usize)])
            }
        };
        if complete > self.acknowledged {
            ctx.announce(ProtocolEvent::Committed { index: complete as u64 });
            for position in std::mem::replace(&mut self.acknowledged, complete) + 1..=complete {
                reply(position, log, ctx);
            }
        }
    }

    pub(super) fn on_progress(
        &mut self,
        from: NodeId,
        progress: Progress,
        view: &View,
        log: &Log,
        ctx: &mut Context<'_>,
    ) {
        let Some(backup) = self.backups.iter_mut().find(|it| it.node == from) else { return };
        let (Progress { stored, wants, .. }, now) = (progress, ctx.elapsed());
        (backup.is_connected, backup.is_closed) = (true, false);
        backup.is_moving |= stored > backup.stored;
        // A backup that asks for entries may have lost some.
        backup.stored = if wants.is_some() { stored } else { stored.max(backup.stored) };
        if stored >= backup.goal.0 {
            backup.caught_up = if stored >= self.sent { now } else { backup.goal.1 };
            backup.goal = (self.sent, now);
        }
        // The watermark of a new primary is outdated: any inherited entry may have been acknowledged.
        let is_complete =
            stored >= log.watermark && (stored >= self.inherited || ctx.mutant("PB3"));
        let may_join = is_complete
            && !backup.lags(ctx)
            && !view.in_sync.contains(from)
            && !view.fenced.contains(from);
        if ctx.config().fetch {
            backup.is_fetching = true;
        } else if let Some(after) = wants.filter(|after| *after < self.sent)
            && backup.resent.replace(after) != Some(after)
        {
            self.send(from, after, log, ctx);
        }
        if may_join && self.has_place_for(from, view, ctx) {
            self.propose(view.in_sync.iter().chain([from]).collect(), marks::JOINED, view, ctx);
        }
    }

    pub(super) fn set_chained(&mut self, node: NodeId, is_chained: bool) {
        if let Some(backup) = self.backups.iter_mut().find(|backup| backup.node == node) {
            backup.is_chained = is_chained;
        }
    }

    pub(super) fn on_refused(&mut self, peer: NodeId) {
        for backup in self.backups.iter_mut().filter(|backup| backup.node == peer) {
            (backup.is_connected, backup.is_closed) = (false, true);
        }
    }

    pub(super) fn probe(&mut self, view: &View, log: &Log, ctx: &mut Context<'_>) {
        for index in 0..self.backups.len() {
            let backup = &mut self.backups[index];
            let is_idle = ctx.elapsed().since(backup.caught_up) * PROBES >= ctx.config().max_lag;
            let is_joining =
                self.chosen.contains(backup.node) && !view.in_sync.contains(backup.node);
            let is_due = is_idle || is_joining || backup.stored < self.sent || !backup.is_connected;
            backup.resent = None;
            if !std::mem::take(&mut backup.is_moving) && is_due {
                self.send(self.backups[index].node, self.sent, log, ctx);
            }
        }
        self.send_proposal(view, ctx);
    }
}

fn reply(position: usize, log: &mut Log, ctx: &mut Context<'_>) {
    let op = log.entries()[position - 1].op;
    let response = log.store(position).response(position as u64);
    ctx.send(ctx.cluster().node_of(op.client), Message::Reply(op, response));
}
