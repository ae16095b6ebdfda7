//! A replica: keeps its session, takes the role that the view gives it, and copies the log as a backup.

mod failsafe;
mod monitored;
mod replay;

use std::collections::BTreeMap;

use sim_core::id::{NodeId, NodeSet, OpId};
use sim_core::protocol::{DiskMark, Stored};
use sim_core::protocol_event::ProtocolEvent;
use sim_core::rng::Random as _;
use sim_core::time::{Duration, Time};

use self::monitored::Monitored;
use self::replay::Replay;
use super::config::{ClientKind, Flush, Manager, ReadFrom};
use super::delays::{HANDOVER, STATE_POLL};
use super::log::Log;
use super::message::{Append, Heartbeat, Life, Message, Progress, Record, Timer, View, is_read};
use super::primary::Primary;
use super::{Context, controller_of, marks};
use crate::problem::kv::Request;
use crate::replication::machine::Machine as _;

#[derive(Clone, Debug, Hash)]
pub(super) struct Replica {
    pub(super) view: View,
    pub(super) log: Log,
    pub(super) primary: Option<Primary>,
    /// Whether its log is known to be a prefix of the primary's.
    is_matched: bool,
    life: Life,
    /// When it sent the last heartbeat that was confirmed. Before the first, any view may be older than one that it knew
    /// before its restart.
    confirmed: Option<Time>,
    /// Whether a heartbeat has no answer yet.
    is_calling: bool,
    is_stopping: bool,
    /// `None` once its data is ready.
    replay: Option<Replay>,
    /// Requests that wait for a view or for enough copies, each with the epoch of its client.
    held: BTreeMap<OpId, (Request, u64)>,
    /// While it leads without the controller: the replicas that have not yet agreed to that in this turn.
    unanswered: Option<NodeSet>,
    /// `None` unless Sentinels manage it.
    monitored: Option<Box<Monitored>>,
}

/// Starts a periodic timer in a random phase.
pub(super) fn repeat(timer: Timer, period: Duration, ctx: &mut Context<'_>) {
    let first = Duration::from_nanos(1 + ctx.random().below(period.as_nanos()));
    ctx.repeat_timer_from(timer, first, period);
}

impl Replica {
    pub(super) fn boot(disk: &[Stored<Record>], ctx: &mut Context<'_>) -> Self {
        let mut replica = Self {
            view: View::default(),
            log: Log::recover(disk, ctx),
            primary: None,
            is_matched: false,
            life: ctx.random().next_u64() as Life,
            confirmed: None,
            is_calling: false,
            is_stopping: false,
            replay: Replay::begin(ctx),
            held: BTreeMap::new(),
            unanswered: None,
            monitored: None,
        };
        if ctx.config().has_sentinels() {
            ctx.wait_for(DiskMark::NONE);
            replica.resume_role(disk, ctx);
        } else {
            replica.send_heartbeat(ctx);
            repeat(Timer::Heartbeat, ctx.config().heartbeat, ctx);
        }
        if ctx.config().flush == Flush::Background {
            repeat(Timer::Flush, ctx.config().flush_every, ctx);
        }
        replica
    }

    /// Handles an input, and then does whatever that has made possible.
    pub(super) fn step(
        &mut self,
        ctx: &mut Context<'_>,
        handle: impl FnOnce(&mut Self, &mut Context<'_>),
    ) {
        // The log tracks its syncs itself.
        ctx.wait_for(DiskMark::NONE);
        handle(self, ctx);
        self.settle(ctx);
    }

    fn settle(&mut self, ctx: &mut Context<'_>) {
        if !self.held.is_empty()
            && self.primary.as_ref().is_some_and(|it| it.is_writable(&self.view, ctx))
        {
            self.release(ctx);
        }
        if let Some(primary) = &mut self.primary {
            primary.advance(&self.view, &mut self.log, ctx);
        }
        if self.is_stopping
            && ctx.config().manager() != Manager::Replicas
            && self.primary.as_ref().is_none_or(|it| it.is_drained(&self.view, &self.log))
        {
            self.exit(ctx);
        }
    }

    pub(super) fn receive(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_>) {
        if self.replay.is_some() {
            return self.receive_during_replay(from, &message, ctx);
        }
        let epoch = match message {
            Message::Request(op, request, epoch) => return self.serve(op, request, epoch, ctx),
            Message::View(view, heartbeat) if self.monitored.is_none() => {
                return self.on_view(view, heartbeat, ctx);
            }
            Message::Lookup => {
                // A client that scans asks whether this node takes writes, which a demoted one knows before any new view.
                let is_demoted = |node: &NodeId| {
                    let is_scanned = ctx.config().client == Some(ClientKind::Scanning);
                    is_scanned && *node == ctx.me() && self.primary.is_none()
                };
                if let Some(primary) = self.view.primary.filter(|node| !is_demoted(node)) {
                    ctx.send(from, Message::Primary(self.view.epoch, primary));
                } else if ctx.config().client_policy().is_some() {
                    ctx.send(from, Message::NoPrimary);
                }
                return;
            }
            Message::ToServer(message) if self.monitored.is_some() => {
                return self.obey(from, message, ctx);
            }
            Message::Connect => return ctx.send_past_disk(from, Message::Connected),
            Message::Failsafe(epoch) => return self.on_failsafe(from, epoch, ctx),
            Message::Accepted(epoch) => return self.on_accepted(from, epoch, ctx),
            Message::Hello(epoch)
            | Message::Epochs(epoch, _)
            | Message::Append(Append { epoch, .. })
            | Message::Progress(Progress { epoch, .. }) => epoch,
            _ => return,
        };
        if self.monitored.is_some() && !self.admit(from, &message, ctx) {
            return;
        }
        if epoch != self.view.epoch {
            return self.catch_up_with(epoch, ctx);
        }
        match (&mut self.primary, message) {
            (Some(primary), Message::Hello(_)) => primary.greet(from, &self.log, ctx),
            (Some(primary), Message::Progress(progress)) => {
                primary.on_progress(from, progress, &self.view, &self.log, ctx);
            }
            (None, Message::Epochs(_, epochs)) if !self.is_matched => self.truncate(&epochs, ctx),
            (None, Message::Append(append)) if self.is_matched => self.copy(&append, ctx),
            (None, Message::Append(_)) => ctx.send(from, Message::Hello(epoch)),
            _ => {}
        }
    }

    pub(super) fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_>) {
        match (timer, &mut self.primary) {
            (Timer::Replayed, _) => self.end_replay(ctx),
            (Timer::ReplayTimeout, _) => self.release_session(ctx),
            (Timer::Heartbeat | Timer::Retry, _) if self.replay == Some(Replay::Silent) => {}
            (Timer::Heartbeat | Timer::Retry, _) => self.send_heartbeat(ctx),
            (Timer::Flush, _) => self.log.flush(ctx),
            (Timer::Exit, _) => self.exit(ctx),
            (Timer::Probe, Some(primary)) => primary.probe(&self.view, &self.log, ctx),
            (Timer::Ship, Some(primary)) => primary.ship(&self.log, ctx),
            (Timer::Lag, Some(primary)) if ctx.config().manager() == Manager::Replicas => {
                primary.choose_standbys(&self.view, ctx);
            }
            (Timer::Lag, Some(primary)) => primary.drop_laggards(&self.view, ctx),
            (Timer::Tick, _) => self.keep_link(ctx),
            (Timer::FullCopy, _) => self.send_full_copies(ctx),
            (Timer::GiveUp, Some(_)) => self.on_give_up(ctx),
            (Timer::Failsafe, Some(_)) => self.resign(ctx),
            _ => {}
        }
    }

    /// With a new life it leads again only in a new epoch.
    fn resign(&mut self, ctx: &mut Context<'_>) {
        self.step_down(ctx);
        self.life = self.life.wrapping_add(1);
        self.send_heartbeat(ctx);
    }

    pub(super) fn on_durable(&mut self, mark: DiskMark, ctx: &mut Context<'_>) {
        if self.log.on_durable(mark) && self.is_matched {
            self.report(false, ctx);
        }
    }

    pub(super) fn on_refused(&mut self, peer: NodeId, ctx: &mut Context<'_>) {
        if let Some(primary) = &mut self.primary {
            primary.on_refused(peer);
            self.give_up_sooner(peer, ctx);
        } else if self.monitored.is_some() && self.view.primary == Some(peer) {
            self.on_link_closed(ctx);
        }
    }

    /// A primary takes no more writes, and gives its backups one heartbeat to get the others.
    pub(super) fn stop(&mut self, ctx: &mut Context<'_>) {
        self.is_stopping = true;
        let is_polled = ctx.config().manager() == Manager::Replicas;
        let heartbeat = ctx.config().heartbeat;
        ctx.set_timer(
            Timer::Exit,
            if is_polled { HANDOVER.min(ctx.config().session) } else { heartbeat },
        );
    }

    fn exit(&mut self, ctx: &mut Context<'_>) {
        self.is_stopping = false;
        if self.monitored.is_some() {
            self.leave_sentinels(ctx);
        } else if ctx.config().transfer {
            ctx.send(controller_of(ctx.cluster()), Message::Leave(self.life));
        }
        self.log.flush(ctx);
        self.store_role(ctx);
        ctx.exit();
    }

    fn send_heartbeat(&mut self, ctx: &mut Context<'_>) {
        let end = (self.log.last_epoch(), self.log.len());
        let heartbeat =
            Heartbeat { epoch: self.view.epoch, end, life: self.life, sent: ctx.elapsed() };
        if ctx.config().heartbeat_past_disk {
            ctx.send_past_disk(controller_of(ctx.cluster()), Message::Heartbeat(heartbeat));
        } else {
            ctx.send(controller_of(ctx.cluster()), Message::Heartbeat(heartbeat));
        }
        ctx.set_timer(Timer::Retry, ctx.config().retransmit);
        self.is_calling = true;
    }

    /// Asks the controller for a view that another node already has.
    fn catch_up_with(&mut self, epoch: u64, ctx: &mut Context<'_>) {
        if epoch > self.view.epoch && !self.is_calling && self.monitored.is_none() {
            self.send_heartbeat(ctx);
        }
    }

    fn on_view(&mut self, view: View, heartbeat: Option<Heartbeat>, ctx: &mut Context<'_>) {
        if let Some(heartbeat) = heartbeat.filter(|it| it.life == self.life) {
            (self.confirmed, self.is_calling) = (self.confirmed.max(Some(heartbeat.sent)), false);
            ctx.cancel_timer(Timer::Retry);
            self.leave_failsafe(ctx);
        }
        let Some(confirmed) = self.confirmed else { return };

        let is_same_epoch = view.epoch == self.view.epoch;
        if view.version > self.view.version {
            let old = std::mem::replace(&mut self.view, view);
            if old.epoch != self.view.epoch {
                self.is_matched &= ctx.mutant("PB4") && old.primary == self.view.primary;
                self.begin_epoch(ctx);
            } else if let Some(primary) = &mut self.primary {
                primary.on_view(&self.view, ctx);
            }
        }
        if let Some(primary) = &mut self.primary
            && ctx.config().manager() == Manager::Replicas
            && heartbeat.is_some()
            && is_same_epoch
        {
            primary.choose_standbys(&self.view, ctx);
        }
        if let Some(limit) = ctx.config().give_up_after.0.filter(|_| self.primary.is_some()) {
            ctx.set_timer(Timer::GiveUp, limit.saturating_sub(ctx.elapsed().since(confirmed)));
        }
    }

    fn begin_epoch(&mut self, ctx: &mut Context<'_>) {
        self.step_down(ctx);
        match self.view.primary {
            Some(node) if node != ctx.me() => {
                ctx.send(node, Message::Hello(self.view.epoch));
            }
            Some(_) if self.view.life == Some(self.life) => {
                let primary = Primary::new(&self.view, &self.log, ctx);
                primary.greet_all(&self.log, ctx);
                self.primary = Some(primary);
                ctx.announce(ProtocolEvent::Leader { term: self.view.epoch });
                ctx.repeat_timer(Timer::Probe, ctx.config().retransmit);
                if ctx.config().manager() == Manager::Replicas {
                    ctx.set_timer(Timer::Lag, STATE_POLL);
                } else {
                    repeat(
                        Timer::Lag,
                        Duration::from_nanos(ctx.config().max_lag.as_nanos().div_ceil(2)),
                        ctx,
                    );
                }
            }
            // The controller needs this replica's log or life to appoint a primary.
            _ => self.send_heartbeat(ctx),
        }
        self.release(ctx);
    }

    fn step_down(&mut self, ctx: &mut Context<'_>) {
        if self.primary.take().is_some() {
            ctx.announce(ProtocolEvent::Follower { term: self.term() });
            for timer in [Timer::Probe, Timer::Lag, Timer::GiveUp] {
                ctx.cancel_timer(timer);
            }
            self.leave_failsafe(ctx);
        }
    }

    fn serve(&mut self, op: OpId, request: Request, epoch: u64, ctx: &mut Context<'_>) {
        let client = ctx.cluster().node_of(op.client);
        let readable = match (ctx.config().read_from, &self.primary) {
            (ReadFrom::Log, _) | (ReadFrom::Primary, None) => None,
            (_, Some(primary)) => Some(primary.acknowledged.max(primary.inherited)),
            (ReadFrom::Any, None) => Some(self.log.stored),
        };
        if let Some(length) = readable.filter(|_| is_read(request)) {
            return ctx
                .send(client, Message::Reply(op, self.log.store(length).read(request.command())));
        }
        self.catch_up_with(epoch, ctx);
        match self.primary.as_ref().filter(|_| !self.is_stopping) {
            Some(primary) if primary.is_writable(&self.view, ctx) => {
                primary.submit(op, request, &mut self.log, ctx);
            }
            None if epoch <= self.view.epoch || self.monitored.is_some() => {
                ctx.send(client, Message::NotPrimary);
            }
            Some(_) if self.monitored.is_some() => {
                ctx.send(client, Message::Rejected(op));
                self.held.insert(op, (request, epoch));
            }
            _ => _ = self.held.insert(op, (request, epoch)),
        }
    }

    fn release(&mut self, ctx: &mut Context<'_>) {
        for (op, (request, epoch)) in std::mem::take(&mut self.held) {
            self.serve(op, request, epoch, ctx);
        }
    }

    fn truncate(&mut self, epochs: &[(u64, usize)], ctx: &mut Context<'_>) {
        let length = self.log.len();
        self.log.follow(epochs, ctx);
        if self.log.len() < length {
            ctx.announce(ProtocolEvent::Truncated { index: self.log.len() as u64 + 1 });
            ctx.announce(marks::DIVERGED.reached());
        }
        self.is_matched = true;
        self.report(true, ctx);
    }

    /// Within an epoch the primary only appends, so the position of an entry is all that needs checking.
    fn copy(&mut self, append: &Append, ctx: &mut Context<'_>) {
        let Some(known) = self.log.len().checked_sub(append.after) else {
            return self.report(true, ctx);
        };
        for entry in append.entries.iter().skip(known) {
            self.log.append(*entry, ctx);
        }
        self.log.watermark = self.log.watermark.max(append.watermark.min(self.log.len()));
        if self.log.stored == self.log.len() || ctx.config().flush == Flush::PrimaryFirst {
            self.report(false, ctx);
        }
    }

    fn report(&self, has_gap: bool, ctx: &mut Context<'_>) {
        if let Some(primary) = self.view.primary {
            let wants = has_gap.then_some(self.log.len());
            ctx.send(
                primary,
                Message::Progress(Progress {
                    epoch: self.view.epoch,
                    stored: if ctx.config().flush == Flush::PrimaryFirst {
                        self.log.len()
                    } else {
                        self.log.stored
                    },
                    wants,
                }),
            );
        }
    }
}
