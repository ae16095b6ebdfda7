//! The operations of a client: those that the search asks for, and those of the calm phase.
//!
//! The search may put all its operations before the last fault, and shrinking removes most. So once the faults have ended,
//! each client makes operations of its own until one succeeds, and for as long as some node is suspected of not serving.

use std::collections::VecDeque;

use sim_core::digest::Digest;
use sim_core::id::{NodeId, OpId};
use sim_core::protocol::Context;
use sim_core::time::{Duration, Time};

use crate::duties::Duty;
use crate::machine::Packet;
use crate::members::Contacts;
use crate::problem::{Asked, Note, Op};
use crate::protocol::{Hosted, Timer};
use crate::system::System;

/// After so many timescales, an operation hangs, and a client that need not recover stops trying.
const HANGS_AFTER: u64 = 3;
pub(crate) const LONGEST_CALM: u64 = 10;

/// The operations of the calm phase in one timescale.
const CALM_RATE: u64 = 3;

#[derive(Debug, Default)]
pub(crate) struct Operations {
    made: u64,
    /// The one that runs and those that wait for it, each with its request if that still keeps the run from ending.
    queue: VecDeque<Option<OpId>>,
    began: Time,
    is_hung: bool,
    /// When the calm phase began, while it lasts.
    calm_since: Option<Time>,
    calm_made: u64,
    is_calm_timer_set: bool,
    last_error: String,
    contacts: Contacts,
}

impl Operations {
    pub(crate) fn add(
        &mut self,
        request: Option<OpId>,
        asked: Asked,
        ctx: &mut Context<'_, Hosted>,
    ) -> Op {
        if self.queue.is_empty() {
            (self.began, self.contacts) = (ctx.elapsed(), Contacts::default());
        }
        if self.queue.iter().all(Option::is_none) {
            wait_for_client(ctx);
        }
        self.queue.push_back(request);
        self.made += 1;

        let system = System::current();
        Op::new(self.made - 1, ctx.me().index() - system.nodes.len(), system.client_count(), asked)
    }

    pub(crate) fn end(&mut self, result: Result<(), String>, ctx: &mut Context<'_, Hosted>) {
        let system = System::current();
        if let Some(request) = self.queue.pop_front().expect("an operation ends once") {
            ctx.answer(request, Note::of_end(result.is_ok()));
        }
        wait_for_client(ctx);

        let began = std::mem::replace(&mut self.began, ctx.elapsed());
        let (contacts, error) = (std::mem::take(&mut self.contacts), result.as_ref().err());
        let times = [began, ctx.elapsed()];
        system.run().members.note_operation(times, &contacts, error.map(String::as_str));
        if review_members(ctx) {
            self.set_calm_timer(Duration::ZERO, ctx);
        }

        let counts = &mut system.run().counts;
        counts.hung -= u64::from(std::mem::take(&mut self.is_hung));
        match result {
            Ok(()) => {
                counts.succeeded += 1;
                // A success right after a fault says little: the timeouts that the fault has started are still to come.
                if self.calm_since.take_if(|since| began >= *since + system.timescale()).is_some() {
                    counts.recovered += 1;
                    Duty::Succeed.fulfil(ctx.me(), ctx);
                }
            }
            Err(error) => {
                counts.failed += 1;
                system.seen().first_error.get_or_insert_with(|| error.clone());
                self.last_error = error;
            }
        }
    }

    pub(crate) fn note_sent(&mut self, node: NodeId, packet: &Packet) {
        if packet.has_data() || packet.is_dial() {
            if self.contacts.asked.insert(node) {
                self.contacts.left.clone_from(&self.contacts.answered);
            }
            self.contacts.dialled.extend(matches!(packet, Packet::Segment(_)).then_some(node));
        }
    }

    pub(crate) fn note_received(&mut self, node: NodeId, packet: &Packet) {
        if packet.has_data() {
            self.contacts.answered.insert(node);
            self.contacts.left.remove(&node);
            self.contacts.last_answer = Some(node);
            System::current().run().members.note_answer(node);
        }
    }

    /// The run stops waiting for a client that hangs. Its operations go on.
    pub(crate) fn give_up(&mut self, ctx: &mut Context<'_, Hosted>) {
        for request in self.queue.iter_mut().filter_map(Option::take) {
            ctx.answer(request, Note::of_end(false));
        }
        if !self.queue.is_empty() && !std::mem::replace(&mut self.is_hung, true) {
            System::current().run().counts.hung += 1;
        }
    }

    pub(crate) fn begin_calm(&mut self, since: Time, ctx: &mut Context<'_, Hosted>) {
        let system = System::current();
        self.calm_since = Some(since);
        system.run().members.calm_since = system.must_recover.then_some(since);
        system.run().members.must_all_serve = ctx.config().all_serve == Some(true);
        system.run().members.clients_fail_over = ctx.config().fails_over == Some(true);

        let why = "a client has had no time for an operation".to_owned();
        Duty::Succeed.owe(ctx.me(), since, why, ctx);
        self.set_calm_timer(since.since(ctx.elapsed()), ctx);
    }

    fn set_calm_timer(&mut self, delay: Duration, ctx: &mut Context<'_, Hosted>) {
        if !std::mem::replace(&mut self.is_calm_timer_set, true) {
            ctx.set_timer(Timer::Calm, delay + calm_interval());
        }
    }

    /// Says why this client has not succeeded yet. Returns false if it has, or if it gives up now.
    fn report_on_calm(&mut self, ctx: &mut Context<'_, Hosted>) -> bool {
        let Some(since) = self.calm_since else { return false };
        let system = System::current();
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
            Duty::Succeed.fulfil(ctx.me(), ctx);
            return false;
        }
        Duty::Succeed.owe(ctx.me(), since, trouble, ctx);
        true
    }

    /// Returns the next operation of the calm phase, if one is due.
    pub(crate) fn continue_calm(&mut self, ctx: &mut Context<'_, Hosted>) -> Option<Op> {
        self.is_calm_timer_set = false;
        let has_suspects = review_members(ctx);
        if !self.report_on_calm(ctx) && !has_suspects {
            return None;
        }

        self.set_calm_timer(Duration::ZERO, ctx);
        if !self.queue.is_empty() {
            return None;
        }

        self.calm_made += 1;
        let seed = Digest::of(&(ctx.seed(), ctx.me(), self.calm_made));
        Some(self.add(None, Asked::from(seed as u32), ctx))
    }
}

/// Tells the checker which nodes are suspected of not serving, and returns whether there are any.
fn review_members(ctx: &mut Context<'_, Hosted>) -> bool {
    let system = System::current();
    let mut run = system.run();
    let suspects = run.members.suspects(ctx.elapsed(), &system);

    for node in std::mem::replace(&mut run.suspects, suspects.keys().copied().collect()) {
        if !suspects.contains_key(&node) {
            Duty::Serve.fulfil(node, ctx);
        }
    }
    for (node, (since, why)) in suspects {
        Duty::Serve.owe(node, since, why, ctx);
    }
    !run.suspects.is_empty()
}

pub(crate) fn calm_interval() -> Duration {
    Duration::from_nanos(System::current().timescale().as_nanos().div_ceil(CALM_RATE))
}

fn wait_for_client(ctx: &mut Context<'_, Hosted>) {
    ctx.set_timer(Timer::GiveUp, System::current().timescale() * HANGS_AFTER);
}
