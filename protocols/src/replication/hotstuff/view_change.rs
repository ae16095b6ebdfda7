//! The change of a view: how a replica gives a leader up, and how all come to the same view.
//!
//! The paper leaves it open (section 4.4). Here replicas tell all others that they give up; a quorum of
//! that begins the first view of the next leader, and f+1 of it, one of them honest, lets others join.
//! Each says its highest certificate with it, so a new leader knows all that may have been committed.

use std::sync::Arc;

use sim_core::id::NodeId;
use sim_core::protocol_event::ProtocolEvent;

use super::Context;
use super::Timer;
use super::message::{Message, Timeout};
use super::replica::HotStuff;

impl HotStuff {
    /// Runs the timer while there is something to commit.
    pub(super) fn watch(&mut self, ctx: &mut Context<'_, '_>) {
        let has_work = self.has_work(ctx);
        match self.timeouts.due {
            None if has_work => {
                let patience = ctx.pacemaker().timeout();
                self.timeouts.due = Some(ctx.elapsed() + patience);
                ctx.set_timer(Timer::View, patience);
            }
            Some(_) if !has_work => {
                self.timeouts.due = None;
                ctx.cancel_timer(Timer::View);
            }
            _ => {}
        }
        if !has_work && !self.is_polling {
            self.is_polling = true;
            ctx.set_timer(Timer::Idle, ctx.config().view_change_timeout);
        }
    }

    /// Nothing was to be committed for a while: it may have missed something.
    pub(super) fn on_idle(&mut self, ctx: &mut Context<'_, '_>) {
        self.is_polling = false;
        if !self.has_work(ctx)
            && let Some(other) = self.poll.look(ctx.me(), self.cluster)
        {
            let timeout = self.timeout(ctx);
            ctx.send(other, Message::Timeout(timeout));
        }
    }

    pub(super) fn on_view_timeout(&mut self, ctx: &mut Context<'_, '_>) {
        if self.timeouts.due.is_none_or(|due| ctx.elapsed() < due) {
            return;
        }
        self.timeouts.due = None;
        self.timeouts.expired += 1;
        self.fetch_wanted(self.timeouts.expired, ctx);
        self.leave(ctx);
    }

    /// Gives the current view up, and tells all others.
    fn leave(&mut self, ctx: &mut Context<'_, '_>) {
        self.timeouts.give_up(ctx.me(), self.view);
        self.say_timeout(ctx);
        self.count_timeouts(ctx);
    }

    fn timeout(&self, ctx: &Context<'_, '_>) -> Arc<Timeout> {
        let view = self.timeouts.given_up[ctx.me().index()];
        Arc::new(Timeout::new(view, Arc::clone(&self.high), ctx.signer()))
    }

    pub(super) fn say_timeout(&self, ctx: &mut Context<'_, '_>) {
        let timeout = self.timeout(ctx);
        ctx.broadcast(Message::Timeout(timeout));
    }

    /// A replica gave up. If it `asks` and is behind, it learns what this one knows.
    pub(super) fn on_timeout(
        &mut self,
        from: NodeId,
        timeout: &Timeout,
        asks: bool,
        ctx: &mut Context<'_, '_>,
    ) {
        let Timeout { view, high, signature } = timeout;
        let is_genuine = signature.signer() == from
            && signature.covers("timeout", &(*view, high.block))
            && self.is_certified(high);
        if !is_genuine || from == ctx.me() {
            return;
        }
        if high.block.view > self.high.block.view {
            if self.lacks(high) {
                self.fetch(from, high.block.id(), ctx);
            }
            self.learn(high, false, ctx);
        }
        self.timeouts.give_up(from, *view);
        let knows_more = self.high.block.view > high.block.view
            || self.timeouts.has_given_up(ctx.me(), view + 1);
        if asks && *view < self.view && knows_more {
            let answer = self.timeout(ctx);
            ctx.send(from, Message::CatchUp(answer));
        }
        self.count_timeouts(ctx);
    }

    fn count_timeouts(&mut self, ctx: &mut Context<'_, '_>) {
        let (by_quorum, by_some) =
            (self.timeouts.given_up_by(self.quorum), self.timeouts.given_up_by(self.liars + 1));
        let next = ctx.pacemaker().end_of_turn(by_quorum) + 1;
        // A quorum has left this leader, also for a replica that saw one more of its views.
        // Views begin at 1: the 0 of an idle poll means that its sender has given up none.
        let has_left = by_quorum > 0 && next > self.view;
        if by_quorum >= self.view || has_left {
            self.timeouts.give_up(ctx.me(), by_quorum.max(self.view));
            ctx.pacemaker().fail();
            ctx.announce(ProtocolEvent::ViewChanged { term: next });
            self.enter(next, ctx);
        } else if by_some >= self.view && !self.timeouts.has_given_up(ctx.me(), by_some) {
            self.view = by_some;
            self.leave(ctx);
        }
    }
}
