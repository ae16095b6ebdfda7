//! A restart whose log takes time to replay: `handle_starting_instance` in patroni/ha.py.
//!
//! Patroni runs long before its PostgreSQL accepts connections. If it still holds the lock, it goes on renewing it, so
//! a quick restart with a slow replay is a longer outage than a crash for good.

use sim_core::id::NodeId;
use sim_core::time::{Duration, Time};

use super::super::message::{Message, Timer};
use super::super::{Context, controller_of};
use super::Replica;

/// The default of Patroni's `primary_start_timeout`.
const TIMEOUT: Duration = Duration::from_secs(300);

#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub(super) enum Replay {
    /// It renews its session, since it may still be the primary.
    Holding,
    /// It has no session, so it cannot be promoted.
    Silent,
}

impl Replay {
    /// `None` at the first boot, and where a replay takes no time.
    pub(super) fn begin(ctx: &mut Context<'_>) -> Option<Self> {
        let time = ctx.config().replay_time();
        if time.is_zero() || ctx.elapsed() == Time::ZERO {
            return None;
        }
        ctx.set_timer(Timer::Replayed, time);
        ctx.set_timer(Timer::ReplayTimeout, ctx.config().replay_timeout.unwrap_or(TIMEOUT));
        Some(Self::Holding)
    }
}

impl Replica {
    pub(super) fn receive_during_replay(
        &mut self,
        from: NodeId,
        message: &Message,
        ctx: &mut Context<'_>,
    ) {
        match message {
            Message::View(view, Some(_)) if view.primary == Some(ctx.me()) => {
                ctx.cancel_timer(Timer::Retry);
            }
            Message::View(_, Some(_)) => self.release_session(ctx),
            Message::Request(op, ..) => {
                ctx.send(ctx.cluster().node_of(op.client), Message::NotPrimary);
            }
            Message::Connect => ctx.send_past_disk(from, Message::Connected),
            _ => {}
        }
    }

    pub(super) fn release_session(&mut self, ctx: &mut Context<'_>) {
        if self.replay == Some(Replay::Holding) {
            self.replay = Some(Replay::Silent);
            ctx.send(controller_of(ctx.cluster()), Message::Leave(self.life));
        }
    }

    /// The answer to its heartbeat gives it its role.
    pub(super) fn end_replay(&mut self, ctx: &mut Context<'_>) {
        self.replay = None;
        ctx.cancel_timer(Timer::ReplayTimeout);
        self.send_heartbeat(ctx);
    }
}
