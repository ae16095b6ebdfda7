//! What one Sentinel knows of one server: `sentinelRedisInstance`.

use sim_core::id::NodeId;
use sim_core::time::{Duration, Time};

use super::super::Context;
use super::super::config::Detection;
use super::super::message::Message;
use super::message::{Info, ToServer};
use super::{INFO_PERIOD, SECOND, age, earlier};

/// All times are by the wall clock, on which [`Time::ZERO`] is long ago.
#[derive(Clone, Debug, Hash)]
pub(super) struct Server {
    pub(super) node: NodeId,
    last_ping: Time,
    pub(super) last_pong: Time,
    /// The first ping that has no answer yet.
    unanswered: Option<Time>,
    pub(super) is_refusing: bool,
    /// Whether this Sentinel takes it to be down, whatever the others say.
    pub(super) is_down: bool,
    /// When that last began.
    pub(super) down_since: Time,
    pub(super) info: Info,
    info_asked: Time,
    pub(super) info_heard: Time,
    /// Since when it reports the same role and the same primary.
    pub(super) role_since: Time,
}

impl Server {
    /// A server that is assumed to have its role under this primary, and is asked at once.
    pub(super) fn new(node: NodeId, primary: NodeId, now: Time) -> Self {
        let follows = (node != primary).then_some(primary);
        Self {
            node,
            last_ping: Time::ZERO,
            last_pong: now,
            unanswered: Some(now),
            is_refusing: false,
            is_down: false,
            down_since: Time::ZERO,
            info: Info { follows, unlinked: None, length: 0, life: 0 },
            info_asked: Time::ZERO,
            info_heard: Time::ZERO,
            role_since: now,
        }
    }

    /// A run stands for a cluster that has long been running, so its periods are in any phase.
    pub(super) fn draw_phases(&mut self, ctx: &mut Context<'_>) {
        self.last_pong = earlier(ctx.config().heartbeat, ctx);
        (self.last_ping, self.unanswered) = (self.last_pong, None);
        self.info_heard = earlier(INFO_PERIOD, ctx);
    }

    /// `sentinelSendPeriodicCommands`.
    pub(super) fn poll(&mut self, is_urgent: bool, ctx: &mut Context<'_>) {
        let period = if is_urgent || self.info.unlinked.is_some() { SECOND } else { INFO_PERIOD };
        if age(self.info_heard, ctx) > period && age(self.info_asked, ctx) * 2 > SECOND {
            self.info_asked = ctx.wall_clock();
            self.send(ToServer::Info, ctx);
        }

        // A new connection begins with a ping.
        let period = ctx.config().heartbeat;
        let is_due = age(self.last_pong, ctx) > period && age(self.last_ping, ctx) * 2 > period;
        if is_due || self.last_ping == Time::ZERO {
            self.last_ping = ctx.wall_clock();
            self.unanswered.get_or_insert(self.last_ping);
            self.send(ToServer::Ping, ctx);
        }
    }

    pub(super) fn send(&self, message: ToServer, ctx: &mut Context<'_>) {
        ctx.send(self.node, Message::ToServer(message));
    }

    pub(super) fn on_pong(&mut self, now: Time) {
        (self.last_pong, self.unanswered, self.is_refusing) = (now, None, false);
    }

    pub(super) fn on_info(&mut self, info: Info, now: Time) {
        if info.follows != self.info.follows {
            self.role_since = now;
        }
        (self.info, self.info_heard) = (info, now);
    }

    pub(super) fn on_refused(&mut self) {
        if !std::mem::replace(&mut self.is_refusing, true) {
            self.last_ping = Time::ZERO;
        }
    }

    /// `sentinelCheckSubjectivelyDown`. Returns whether a suspicion begins.
    pub(super) fn check(&mut self, is_primary: bool, ctx: &Context<'_>) -> bool {
        let session = ctx.config().session;
        let silence = match (ctx.config().detection, self.unanswered) {
            (_, None) => Duration::ZERO,
            (Detection::MissedHeartbeat, Some(ping)) => age(ping, ctx),
            (Detection::LastHeartbeat, Some(_)) => age(self.last_pong, ctx),
        };
        let stays_replica = is_primary
            && self.info.follows.is_some()
            && age(self.role_since, ctx) > session + INFO_PERIOD * 2;

        let was_down = std::mem::replace(&mut self.is_down, silence > session || stays_replica);
        let begins = self.is_down && !was_down;
        if begins {
            self.down_since = ctx.wall_clock();
        }
        begins
    }
}
