//! The time of model calls. The first call gives an agent its proposal and its first ballot, and ends before the
//! agent is asked. Each further round takes another call, and the ballot waits for it.

use std::sync::Arc;

use sim_core::problem::Run;
use sim_core::protocol::Context;
use sim_core::rng::Random as _;
use sim_core::time::{Duration, DurationRange, Time};

use super::{Config, ConsensusBuilder, Timer};
use crate::problem::decision::call_of_round_at;

/// A model call about the minutes of so many rounds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub(super) struct ModelCall {
    rounds: usize,
    /// `None` once the ballot is cast.
    ends: Option<Time>,
    is_answered: bool,
}

/// The time of the call that follows so many rounds, and whether it ends with an answer.
fn call_time(rounds: usize, ctx: &Context<'_, ConsensusBuilder>) -> Option<(DurationRange, bool)> {
    call_of_round_at(
        ctx.elapsed(),
        ctx.me(),
        rounds as u64 + 1,
        ctx.load(),
        &Run::new(ctx.cluster(), ctx.seed(), ctx.groups()),
    )
}

impl ConsensusBuilder {
    /// Whether its first call has not ended.
    pub(super) fn is_forming_opinion(&self, ctx: &Context<'_, Self>) -> bool {
        self.asked.is_none() && call_time(0, ctx).is_some()
    }

    /// Whether the ballot after so many rounds has to wait for a call. Begins that call, unless it has begun.
    pub(super) fn is_thinking_about(&mut self, rounds: usize, ctx: &mut Context<'_, Self>) -> bool {
        if rounds == 0 {
            return false;
        }
        if self.call.is_none_or(|call| call.rounds != rounds) {
            let Some((range, is_answered)) = call_time(rounds, ctx) else { return false };
            let takes = ctx.random().between(range);
            let ends = ctx.elapsed().checked_add(takes);
            self.call = Some(ModelCall { rounds, ends, is_answered });
        }
        if self.time_left(ctx).is_some_and(|left| !left.is_zero()) {
            self.arm_resend(ctx);
            return true;
        }
        self.call = self.call.map(|call| ModelCall { ends: None, ..call });
        false
    }

    /// Whether the call after so many rounds has used up its retries.
    pub(super) fn has_given_up(&self, rounds: usize) -> bool {
        self.call.is_some_and(|call| call.rounds == rounds && !call.is_answered)
    }

    fn time_left(&self, ctx: &Context<'_, Self>) -> Option<Duration> {
        let (ends, now) = (self.call?.ends?, ctx.elapsed());
        Some(ends.max(now).since(now))
    }

    /// Sets the timer for the next repetition of a facilitator or the end of a call, whichever comes first.
    pub(super) fn arm_resend(&self, ctx: &mut Context<'_, Self>) {
        let resend = self.chair.as_ref().map(|_| ctx.config().resend);
        let left = self.time_left(ctx).filter(|left| !left.is_zero());
        if let Some(after) = resend.into_iter().chain(left).min() {
            ctx.set_timer(Timer::Resend, after);
        }
    }

    /// Casts the ballot that waited for a call, if the call has ended and the minutes are still the present ones.
    pub(super) fn resume_ballot(&mut self, ctx: &mut Context<'_, Self>) {
        if self.time_left(ctx).is_some()
            && let Some((view, minutes)) = &self.kept
            && *view == self.view
        {
            let (view, minutes) = (*view, Arc::clone(minutes));
            self.keep(Config::facilitator(view, ctx.cluster()), view, minutes, ctx);
        }
    }
}
