//! A replica under Sentinels, after src/replication.c of Redis 7.
//!
//! It has no session and gets no view. It keeps the role that it was last given, also through a restart, and makes its
//! own view of that. The epoch of that view names a history, like Redis's replication ID.

use sim_core::id::{NodeId, NodeSet};
use sim_core::protocol::Stored;
use sim_core::protocol_event::ProtocolEvent;
use sim_core::rng::Random as _;
use sim_core::time::{Duration, Time};

use super::super::config::{Acks, Flush};
use super::super::delays::{LINK_TIMEOUT, REPLICATION_PERIOD};
use super::super::message::{ENTRY_BYTES, Message, Record, Timer};
use super::super::primary::Primary;
use super::super::sentinel::message::{Info, Position, ServerRole, ToSentinel, ToServer};
use super::super::{Context, marks, replicas};
use super::{Replica, repeat};

/// The history with which all servers begin.
const FIRST_HISTORY: u64 = 1;

/// A replica that lacks more needs a full copy: the default of `repl-backlog-size`.
const BACKLOG_BYTES: u64 = 1 << 20;

#[derive(Clone, Debug, Hash)]
pub(super) struct Monitored {
    role: ServerRole,
    /// The history that it had copied until its promotion. After a restart nobody can continue from it.
    inherited: Option<u64>,
    /// The replicas that wait for a full copy.
    copying: NodeSet,
    /// When it last heard from its primary.
    last_contact: Time,
    /// When its link was closed. Redis reports no time for a link that it never had.
    closed: Option<Time>,
}

impl Replica {
    fn monitored(&mut self) -> &mut Monitored {
        self.monitored.as_mut().expect("Sentinels manage it")
    }

    pub(super) fn resume_role(&mut self, disk: &[Stored<Record>], ctx: &mut Context<'_>) {
        let (first, is_first_boot) = (ctx.config().first_primary(), ctx.elapsed() == Time::ZERO);
        let mut role = ServerRole {
            follows: (first != ctx.me()).then_some(first),
            led: u64::from(first == ctx.me()),
            saved: if is_first_boot { FIRST_HISTORY } else { 0 },
        };
        for record in disk {
            if let Stored::Intact(Record::Role(stored)) = record {
                role = **stored;
            }
        }
        self.monitored = Some(Box::new(Monitored {
            role,
            inherited: None,
            copying: NodeSet::EMPTY,
            last_contact: ctx.elapsed(),
            closed: None,
        }));
        self.store_role(ctx);

        // A snapshot names its history, and an append-only file does not.
        if is_first_boot || ctx.config().flush == Flush::Never {
            self.view.epoch = role.saved;
        }
        self.view.in_sync = ctx.config().copies(replicas(ctx.cluster()));
        repeat(Timer::Tick, REPLICATION_PERIOD, ctx);
        match role.follows {
            Some(primary) => self.link_to(primary, ctx),
            None if is_first_boot => self.lead(ctx),
            None => {
                ctx.announce(marks::RESUMED.reached());
                self.begin_history(ctx);
            }
        }
    }

    pub(super) fn store_role(&self, ctx: &mut Context<'_>) {
        if let Some(monitored) = &self.monitored {
            ctx.persist(Record::Role(Box::new(monitored.role)));
        }
    }

    /// A log needs rising epochs, and no two primaries may share one. Nobody hands them out, so half is random.
    fn begin_history(&mut self, ctx: &mut Context<'_>) {
        let generation = (self.log.last_epoch() >> 32) + 1;
        self.view.epoch = generation << 32 | ctx.random().below(1 << 32);
        self.lead(ctx);
    }

    fn lead(&mut self, ctx: &mut Context<'_>) {
        (self.view.primary, self.is_matched) = (Some(ctx.me()), false);
        // The clients of the inherited entries are connected to another server.
        if matches!(ctx.config().acks, Acks::Copies(0 | 1)) {
            self.log.watermark = self.log.stored;
        }
        self.primary = Some(Primary::new(&self.view, &self.log, ctx));
        ctx.announce(ProtocolEvent::Leader { term: self.term() });
        ctx.repeat_timer(Timer::Probe, ctx.config().retransmit);
    }

    pub(super) fn term(&self) -> u64 {
        self.monitored.as_ref().map_or(self.view.epoch, |it| it.role.led)
    }

    pub(super) fn obey(&mut self, from: NodeId, message: ToServer, ctx: &mut Context<'_>) {
        let follows = self.monitored().role.follows;
        match message {
            ToServer::Ping => ctx.send(from, Message::ToSentinel(ToSentinel::Pong)),
            ToServer::Info => {
                let unlinked = follows.and(self.unlinked(ctx));
                let info = Info { follows, unlinked, length: self.log.len(), life: self.life };
                ctx.send(from, Message::ToSentinel(ToSentinel::Info(info)));
            }
            ToServer::Publish(epochs) => {
                for node in ctx.config().sentinels(ctx.cluster()).iter().filter(|it| *it != from) {
                    ctx.send(node, Message::ToSentinel(ToSentinel::Hello(epochs)));
                }
            }
            ToServer::Promote(epoch) if follows.is_some() => self.promote(epoch + 1, ctx),
            ToServer::Promote(epoch) => self.raise_term(epoch + 1, ctx),
            ToServer::ReplicaOf(primary) if follows != Some(primary) => {
                self.monitored().role.follows = Some(primary);
                self.store_role(ctx);
                self.step_down(ctx);
                self.link_to(primary, ctx);
                self.release(ctx);
            }
            ToServer::Sync(position) => self.on_sync(from, position, ctx),
            ToServer::Source(source) if follows.is_some() => self.on_source(from, source, ctx),
            ToServer::Unlink => self.on_refused(from, ctx),
            ToServer::ReplicaOf(_) | ToServer::Source(_) => {}
        }
    }

    fn promote(&mut self, term: u64, ctx: &mut Context<'_>) {
        self.unlink(ctx);
        let history = self.view.epoch;
        let monitored = self.monitored();
        (monitored.role.follows, monitored.role.led) = (None, term);
        monitored.inherited = (history > 0).then_some(history);
        monitored.copying.clear();
        self.store_role(ctx);
        self.begin_history(ctx);
    }

    /// A primary is the latest if a later failover chose it again, or if it has outlasted the one that was chosen.
    fn raise_term(&mut self, term: u64, ctx: &mut Context<'_>) {
        if term > self.term() {
            self.monitored().role.led = term;
            self.store_role(ctx);
            ctx.announce(ProtocolEvent::Leader { term });
        }
    }

    fn unlinked(&mut self, ctx: &Context<'_>) -> Option<Duration> {
        let Monitored { last_contact, closed, .. } = *self.monitored();
        if !self.is_matched {
            return Some(closed.map_or(Duration::ZERO, |since| ctx.elapsed().since(since)));
        }
        let silence = ctx.elapsed().since(last_contact);
        (silence > LINK_TIMEOUT).then(|| silence - LINK_TIMEOUT)
    }

    pub(super) fn on_link_closed(&mut self, ctx: &Context<'_>) {
        if std::mem::take(&mut self.is_matched) {
            let monitored = self.monitored();
            monitored.closed = Some(ctx.elapsed().min(monitored.last_contact + LINK_TIMEOUT));
        }
    }

    fn unlink(&mut self, ctx: &mut Context<'_>) {
        if let Some(primary) = self.view.primary.filter(|_| self.is_matched) {
            ctx.send(primary, Message::ToServer(ToServer::Unlink));
        }
        self.on_link_closed(ctx);
    }

    fn link_to(&mut self, primary: NodeId, ctx: &mut Context<'_>) {
        self.unlink(ctx);
        self.view.primary = Some(primary);
        self.send_position(primary, ctx);
    }

    /// `replicationCron`.
    pub(super) fn keep_link(&mut self, ctx: &mut Context<'_>) {
        let Some(follows) = self.monitored().role.follows else { return };
        self.send_position(follows, ctx);
        if let Some(source) = self.view.primary.filter(|it| *it != follows) {
            self.send_position(source, ctx);
        }
    }

    fn send_position(&mut self, to: NodeId, ctx: &mut Context<'_>) {
        let role = self.monitored().role;
        let position = Position {
            history: self.view.epoch,
            length: self.log.len(),
            is_linked: self.is_matched,
            is_chained: role.follows != Some(to),
            led: role.led,
        };
        ctx.send(to, Message::ToServer(ToServer::Sync(position)));
    }

    /// A replica that has missed a failover copies the old primary, which passes on the data of the new one. Here that
    /// data comes directly.
    fn on_source(&mut self, from: NodeId, source: NodeId, ctx: &mut Context<'_>) {
        if self.view.primary == Some(source) {
            self.monitored().last_contact = ctx.elapsed();
        } else if self.monitored().role.follows == Some(from) && source != ctx.me() {
            self.link_to(source, ctx);
        }
    }

    /// `masterTryPartialResynchronization`.
    fn on_sync(&mut self, from: NodeId, position: Position, ctx: &mut Context<'_>) {
        if let Some(source) =
            self.view.primary.filter(|_| self.primary.is_some() || self.is_matched)
        {
            ctx.send(from, Message::ToServer(ToServer::Source(source)));
        }
        let (Some(primary), Some(monitored)) = (&mut self.primary, &mut self.monitored) else {
            return;
        };
        primary.set_chained(from, position.is_chained);
        let is_current = position.history == self.view.epoch;
        if is_current && position.is_linked {
            return;
        }

        let is_prefix = is_current
            || monitored.inherited == Some(position.history)
                && position.length <= primary.inherited;
        let missing = self.log.len().saturating_sub(position.length) as u64;
        if is_prefix && missing * (u64::from(ENTRY_BYTES) + ctx.payload()) <= BACKLOG_BYTES {
            primary.greet(from, &self.log, ctx);
        } else {
            // The first waits for further replicas that could share its copy.
            if monitored.copying.is_empty() {
                ctx.set_timer(Timer::FullCopy, ctx.config().full_copy_delay.unwrap_or_default());
            }
            monitored.copying.insert(from);
        }
        self.raise_term(position.led, ctx);
    }

    pub(super) fn send_full_copies(&mut self, ctx: &mut Context<'_>) {
        let waiting = std::mem::take(&mut self.monitored().copying);
        let Some(primary) = &self.primary else { return };
        for replica in waiting.iter() {
            primary.greet(replica, &self.log, ctx);
        }
    }

    /// Returns whether a message of the log's replication is on one of its links. A replica takes the history that its
    /// primary offers, even an empty one.
    pub(super) fn admit(&mut self, from: NodeId, message: &Message, ctx: &Context<'_>) -> bool {
        match *message {
            _ if self.primary.is_some() => true,
            _ if self.view.primary != Some(from) => false,
            Message::Epochs(history, _) => {
                self.is_matched &= history == self.view.epoch;
                self.view.epoch = history;
                self.monitored().last_contact = ctx.elapsed();
                true
            }
            _ => self.is_matched,
        }
    }

    /// With `transfer`, a primary asks the nearest Sentinel to replace it, as a shutdown script would.
    pub(super) fn leave_sentinels(&mut self, ctx: &mut Context<'_>) {
        self.monitored().role.saved = self.view.epoch;
        let all = ctx.config().sentinels(ctx.cluster());
        if let Some(nearest) = all.iter().min_by_key(|node| *node != ctx.me())
            && ctx.config().transfer
            && self.primary.is_some()
        {
            ctx.send(nearest, Message::ToSentinel(ToSentinel::Failover));
        }
    }
}
