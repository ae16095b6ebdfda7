//! The operations of a client: those that the search asks for, and those of the calm phase.
//!
//! The search may put all its operations before the last fault, and shrinking removes most. So once the faults have ended,
//! each client makes operations of its own until one succeeds.

use std::collections::VecDeque;

use sim_core::digest::Digest;
use sim_core::id::OpId;
use sim_core::protocol::Context;
use sim_core::time::{Duration, Time};

use super::Uncompared;
use super::problem::{Note, Op};
use super::protocol::{Hosted, Timer};
use super::system::System;

/// After so many timescales, an operation hangs, and a client that need not recover stops trying.
const HANGS_AFTER: u64 = 3;
pub(super) const LONGEST_CALM: u64 = 10;

/// The operations of the calm phase in one timescale.
const CALM_RATE: u64 = 3;

#[derive(Debug, Default)]
pub(super) struct Operations {
    made: u64,
    /// The one that runs and those that wait for it, each with its request if that still keeps the run from ending.
    queue: VecDeque<Option<OpId>>,
    began: Time,
    is_hung: bool,
    /// When the calm phase began, while it lasts.
    calm_since: Option<Time>,
    calm_made: u64,
    last_error: String,
}

impl Operations {
    pub(super) fn add(
        &mut self,
        request: Option<OpId>,
        seed: u32,
        ctx: &mut Context<'_, Hosted>,
    ) -> Op {
        if self.queue.is_empty() {
            self.began = ctx.elapsed();
        }
        if self.queue.iter().all(Option::is_none) {
            wait_for_client(ctx);
        }
        self.queue.push_back(request);
        self.made += 1;

        let system = System::current();
        Op::new(self.made - 1, ctx.me().index() - system.nodes.len(), system.clients.len(), seed)
    }

    pub(super) fn end(&mut self, result: Result<(), String>, ctx: &mut Context<'_, Hosted>) {
        let system = System::current();
        if let Some(request) = self.queue.pop_front().expect("an operation ends once") {
            ctx.answer(request, Note::Ended);
        }
        wait_for_client(ctx);

        let counts = &mut system.run().counts;
        counts.hung -= u64::from(std::mem::take(&mut self.is_hung));
        let began = std::mem::replace(&mut self.began, ctx.elapsed());
        match result {
            Ok(()) => {
                counts.succeeded += 1;
                // A success right after a fault says little: the timeouts that the fault has started are still to come.
                if self.calm_since.take_if(|since| began >= *since + system.timescale()).is_some() {
                    counts.recovered += 1;
                    ctx.indicate(Note::Calm(None));
                }
            }
            Err(error) => {
                counts.failed += 1;
                system.seen().first_error.get_or_insert_with(|| error.clone());
                self.last_error = error;
            }
        }
    }

    /// The run stops waiting for a client that hangs. Its operations go on.
    pub(super) fn give_up(&mut self, ctx: &mut Context<'_, Hosted>) {
        for request in self.queue.iter_mut().filter_map(Option::take) {
            ctx.answer(request, Note::Ended);
        }
        if !self.queue.is_empty() && !std::mem::replace(&mut self.is_hung, true) {
            System::current().run().counts.hung += 1;
        }
    }

    pub(super) fn begin_calm(&mut self, ctx: &mut Context<'_, Hosted>) {
        let since = ctx.elapsed().max(Time::ZERO + ctx.config().start_up.unwrap_or_default());
        self.calm_since = Some(since);
        ctx.indicate(Note::Calm(Some(Uncompared(
            "a client has had no time for an operation".to_owned(),
        ))));
        ctx.set_timer(Timer::Calm, since.since(ctx.elapsed()) + calm_interval());
    }

    /// Returns the next operation of the calm phase, if one is due.
    pub(super) fn continue_calm(&mut self, ctx: &mut Context<'_, Hosted>) -> Option<Op> {
        let (since, system) = (self.calm_since?, System::current());
        let client = system.label(ctx.me());
        let trouble = if self.is_hung || self.last_error.is_empty() {
            format!(
                "{client} still waits in an operation that began at {:.4} s",
                self.began.as_millis_f64() / 1e3
            )
        } else {
            format!("the operations of {client} still fail: {}", self.last_error)
        };

        if !system.must_recover && ctx.elapsed() >= since + system.timescale() * LONGEST_CALM {
            self.calm_since = None;
            system.run().unrecovered.get_or_insert(trouble);
            ctx.indicate(Note::Calm(None));
            return None;
        }
        ctx.indicate(Note::Calm(Some(Uncompared(trouble))));
        ctx.set_timer(Timer::Calm, calm_interval());
        if !self.queue.is_empty() {
            return None;
        }

        self.calm_made += 1;
        let seed = Digest::of(&(ctx.extras().seed(), ctx.me(), self.calm_made));
        Some(self.add(None, seed as u32, ctx))
    }
}

fn calm_interval() -> Duration {
    Duration::from_nanos(System::current().timescale().as_nanos().div_ceil(CALM_RATE))
}

fn wait_for_client(ctx: &mut Context<'_, Hosted>) {
    ctx.set_timer(Timer::GiveUp, System::current().timescale() * HANGS_AFTER);
}
