//! A primary that has lost the controller: it steps down, or in Patroni's `failsafe_mode` it asks the replicas.
//!
//! A replica that agrees takes part in no election for another session. So if all agree, nobody can replace the primary.
//! One replica that stays silent may be on the other side of a partition, and is enough to depose it.

use sim_core::id::{NodeId, NodeSet};
use sim_core::time::Duration;

use super::super::delays::FAILSAFE_POLL;
use super::super::message::{Message, Timer};
use super::super::{Context, controller_of, replicas};
use super::Replica;

impl Replica {
    /// No heartbeat was confirmed in time.
    pub(super) fn on_give_up(&mut self, ctx: &mut Context<'_>) {
        if !ctx.config().failsafe {
            return self.resign(ctx);
        }

        let copies = ctx.config().copies(replicas(ctx.cluster()));
        let is_member = |node: &NodeId| *node != ctx.me() && !self.view.fenced.contains(*node);
        let members: NodeSet = copies.iter().filter(is_member).collect();
        for member in members.iter() {
            ctx.send(member, Message::Failsafe(self.view.epoch));
        }
        ctx.set_timer(Timer::Failsafe, FAILSAFE_POLL);
        self.unanswered = Some(members);
        self.stay_if_all_agree(ctx);
    }

    pub(super) fn on_failsafe(&self, primary: NodeId, epoch: u64, ctx: &mut Context<'_>) {
        if self.primary.is_none() && epoch >= self.view.epoch {
            ctx.send(controller_of(ctx.cluster()), Message::Sustain(primary));
            ctx.send(primary, Message::Accepted(epoch));
        }
    }

    pub(super) fn on_accepted(&mut self, member: NodeId, epoch: u64, ctx: &mut Context<'_>) {
        if epoch == self.view.epoch && self.unanswered.as_mut().is_some_and(|it| it.remove(member))
        {
            self.stay_if_all_agree(ctx);
        }
    }

    /// The next turn of its loop tries the controller again, and then asks once more.
    fn stay_if_all_agree(&self, ctx: &mut Context<'_>) {
        if self.unanswered.as_ref().is_some_and(NodeSet::is_empty) {
            let config = ctx.config();
            let retries =
                config.give_up_after.0.unwrap_or_default().saturating_sub(config.heartbeat);
            let turn = retries.max(config.heartbeat);
            ctx.cancel_timer(Timer::Failsafe);
            ctx.set_timer(Timer::GiveUp, turn);
        }
    }

    pub(super) fn leave_failsafe(&mut self, ctx: &mut Context<'_>) {
        if self.unanswered.take().is_some() {
            ctx.cancel_timer(Timer::Failsafe);
        }
    }

    /// A refusal ends an attempt sooner than silence does.
    pub(super) fn give_up_sooner(&self, refusing: NodeId, ctx: &mut Context<'_>) {
        if let Some(unanswered) = &self.unanswered {
            if unanswered.contains(refusing) {
                ctx.set_timer(Timer::Failsafe, Duration::ZERO);
            }
            return;
        }

        let config = ctx.config();
        if let (Some(silent), Some(refused)) = (config.give_up_after.0, config.give_up_refused)
            && let Some(confirmed) = self.confirmed
            && refusing == controller_of(ctx.cluster())
        {
            let left = silent.min(refused).saturating_sub(ctx.elapsed().since(confirmed));
            ctx.set_timer(Timer::GiveUp, left);
        }
    }
}
