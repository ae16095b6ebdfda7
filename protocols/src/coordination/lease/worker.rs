//! A worker: claims one job at a time, renews its lease, and sends the result. It has no disk.

use sim_core::protocol_event::ProtocolEvent;
use sim_core::rng::Random as _;
use sim_core::time::{Duration, DurationRange, Time};

use super::config::{FIRST_TOKEN, GiveUp, Renew, Terms};
use super::message::{Message, Timer};
use super::{Context, marks};
use crate::problem::work::{Job, KEEPER, Notice, Token};

/// An execution in progress.
#[derive(Clone, Copy, Debug, Hash)]
pub(super) struct Holding {
    pub(super) job: Job,
    pub(super) token: Token,
    /// The time, by the worker's clock, from which its lease is known to count.
    confirmed: Time,
    /// How much of the lease had passed by then.
    age: Duration,
    /// Whether its last renewal has no answer yet.
    is_renewing: bool,
    /// The steps that it has taken in this execution, by which the monitor tells a step from a mere look.
    pub(super) steps: u64,
}

/// The state of a worker.
#[derive(Clone, Copy, Debug, Hash)]
pub(super) enum Worker {
    /// It takes only a grant with this nonce, so that none is executed twice.
    Free {
        nonce: u32,
    },
    Holding(Holding),
    /// It repeats the result until the keeper answers.
    Finishing(Job, Token),
}

fn terms(ctx: &Context<'_>) -> Terms {
    let own = ctx.config().terms(ctx.me());
    if ctx.config().is_leased() {
        own
    } else {
        Terms { renew: Renew::Never, give_up: GiveUp::Never, ..own }
    }
}

/// What remains now of a span that began at `since`.
fn left_of(span: Duration, since: Time, ctx: &Context<'_>) -> Duration {
    span.saturating_sub(ctx.elapsed().max(since).since(since))
}

/// When a lease begins for its holder. The keeper cannot have started it before the request was sent.
fn start_of_lease(sent: Time, ctx: &Context<'_>) -> Time {
    if ctx.mutant("LS1") { ctx.elapsed() } else { sent }
}

fn plan_poll(ctx: &mut Context<'_>) {
    if let Some(range) = ctx.config().polling() {
        let pause = ctx.random().between(range);
        ctx.set_timer(Timer::Poll, pause);
    }
}

impl Worker {
    pub(super) fn free(ctx: &mut Context<'_>) -> Self {
        plan_poll(ctx);
        Self::Free { nonce: ctx.random().next_u64() as u32 }
    }

    pub(super) fn receive(&mut self, message: Message, ctx: &mut Context<'_>) {
        match (&mut *self, message) {
            (Self::Free { nonce }, Message::Offer(job)) => {
                ctx.send(KEEPER, Message::Claim { job, nonce: *nonce, sent: ctx.elapsed() });
            }
            (Self::Free { nonce: own }, Message::Grant { job, token, takes, nonce, sent })
                if *own == nonce =>
            {
                let confirmed = start_of_lease(sent, ctx);
                let age = terms(ctx).age(job, token, nonce);
                self.begin(
                    Holding { job, token, confirmed, age, is_renewing: false, steps: 0 },
                    takes,
                    ctx,
                );
            }
            (Self::Holding(held), Message::Renewed(token, sent)) if held.token == token => {
                held.confirmed = held.confirmed.max(start_of_lease(sent, ctx));
                held.is_renewing = false;
            }
            (Self::Holding(held), Message::Refused(token))
                if held.token == token && terms(ctx).give_up != GiveUp::Never =>
            {
                self.give_up(ctx);
            }
            (Self::Finishing(_, own), Message::Finished(token, next)) if *own == token => {
                ctx.cancel_timer(Timer::Retransmit);
                *self = Self::free(ctx);
                if let Some(job) = next {
                    self.receive(Message::Offer(job), ctx);
                }
            }
            _ => {}
        }
        self.watch_deadline(ctx);
    }

    pub(super) fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_>) {
        match (&mut *self, timer) {
            (Self::Free { .. }, Timer::Poll) => {
                ctx.send(KEEPER, Message::Poll);
                plan_poll(ctx);
            }
            (Self::Holding(held), Timer::Renew) => {
                held.is_renewing = true;
                if held.job == Job::Lock {
                    ctx.send(KEEPER, Message::Write(held.token));
                }
                ctx.send(KEEPER, Message::Renew(held.token, ctx.elapsed()));
            }
            (&mut Self::Holding(Holding { job, token, .. }), Timer::Work) => {
                self.end(ctx);
                *self = Self::Finishing(job, token);
                self.on_timer(Timer::Retransmit, ctx);
            }
            (Self::Finishing(job, token), Timer::Retransmit) => {
                ctx.send(KEEPER, Message::Finish(*job, *token));
                ctx.set_timer(Timer::Retransmit, ctx.config().retransmission());
            }
            _ => {}
        }
        // A pause can fall between a look at the clock and a write, so the write comes first here.
        self.watch_deadline(ctx);
    }

    fn begin(&mut self, held: Holding, takes: Duration, ctx: &mut Context<'_>) {
        let (terms, Holding { job, token, confirmed, .. }) = (terms(ctx), held);
        if terms
            .deadline()
            .is_some_and(|time| left_of(time.saturating_sub(held.age), confirmed, ctx).is_zero())
        {
            return;
        }
        *self = Self::Holding(held);
        ctx.indicate(Notice::Began(job, token));
        // So that faults can name the latest holder.
        ctx.announce(ProtocolEvent::Leader { term: token });
        match job {
            Job::Lock => ctx.send(KEEPER, Message::Write(token)),
            Job::Task(_) => {
                let own = ctx.config().workers.get(&ctx.me()).and_then(|worker| worker.takes);
                let takes = own.map_or(takes, |range| ctx.random().between(range));
                ctx.set_timer(Timer::Work, takes);
            }
        }
        if let Renew::Every(period) = terms.renew {
            let mut first = left_of(period, confirmed, ctx);
            // The first holder of a lock stands for one that has held it for long, and is anywhere in its period. With a
            // fixed phase, a fault at a round time would always come just before a renewal, which is the best case.
            if job == Job::Lock && token == FIRST_TOKEN {
                first = ctx.random().between(DurationRange { min: Duration::ZERO, max: first });
            }
            ctx.repeat_timer_from(Timer::Renew, first, period);
        }
    }

    /// Gives up if the deadline has passed. Every step ends with this.
    pub(super) fn watch_deadline(&mut self, ctx: &mut Context<'_>) {
        if let Self::Holding(held) = self {
            held.steps += 1;
        }
        let (Self::Holding(held), Some(time)) = (*self, terms(ctx).deadline()) else { return };
        if held.is_renewing && ctx.mutant("LS2") {
            return;
        }
        match left_of(time.saturating_sub(held.age), held.confirmed, ctx) {
            Duration::ZERO => self.give_up(ctx),
            left => ctx.set_timer(Timer::Deadline, left),
        }
    }

    fn give_up(&mut self, ctx: &mut Context<'_>) {
        ctx.announce(marks::GAVE_UP.reached());
        self.end(ctx);
        *self = Self::free(ctx);
    }

    fn end(&self, ctx: &mut Context<'_>) {
        let Self::Holding(Holding { job, token, .. }) = *self else { return };
        for timer in [Timer::Work, Timer::Renew, Timer::Deadline] {
            ctx.cancel_timer(timer);
        }
        ctx.indicate(Notice::Ended(job, token));
        ctx.announce(ProtocolEvent::Follower { term: token });
    }
}
