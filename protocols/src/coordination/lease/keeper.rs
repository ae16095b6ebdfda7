//! The keeper: the queue, the leases, and the resource that accepts or rejects writes.

use std::collections::BTreeMap;

use sim_core::audit::RestartCheck;
use sim_core::id::{NodeId, OpId};
use sim_core::protocol::Stored;
use sim_core::time::{Duration, Time};

use super::config::{Claim, Config, Fencing, Renew};
use super::message::{Message, Record, Timer};
use super::{Context, Lease, marks};
use crate::problem::work::{Job, Notice, Status, Submit, Token};

/// What the keeper stores of a job.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
struct Entry {
    /// Its place in the order of arrival.
    place: usize,
    takes: Duration,
    status: Status,
    attempts: u32,
    /// The token of its last grant.
    latest: Option<Token>,
    /// The tokens of its accepted writes.
    written: Vec<Token>,
}

/// A lease that has not ended. It outlives its job if a former holder completes that.
#[derive(Clone, Copy, Debug, Hash)]
struct Grant {
    job: Job,
    holder: NodeId,
    nonce: u32,
    until: Time,
}

/// The state of the keeper.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct Keeper {
    jobs: BTreeMap<Job, Entry>,
    /// The open jobs without a holder, by their places.
    waiting: BTreeMap<usize, Job>,
    leases: BTreeMap<Token, Grant>,
    last_token: Token,
    /// When each candidate first saw the latest renewal. In client-go the candidate keeps this (`observedTime`).
    observed: BTreeMap<NodeId, Time>,
}

impl Keeper {
    pub(super) fn boot(disk: &[Stored<Record>], ctx: &mut Context<'_>) -> Self {
        let mut keeper = Self::default();
        for stored in disk {
            // A torn record was never acted upon.
            if let Stored::Intact(record) = stored {
                keeper.apply(*record, ctx.config(), ctx.elapsed());
            }
        }
        let by_place: BTreeMap<_, _> =
            keeper.jobs.iter().map(|(job, entry)| (entry.place, (*job, entry.status))).collect();
        ctx.indicate(Notice::Restored(by_place.into_values().collect()));
        keeper.watch_leases(ctx);
        keeper.offer(ctx);
        keeper
    }

    /// The tokens of the leases that have not ended, in rising order.
    pub(super) fn live_tokens(&self) -> impl Iterator<Item = Token> {
        self.leases.keys().copied()
    }

    /// The token of the last grant.
    pub(super) const fn last_token(&self) -> Token {
        self.last_token
    }

    fn record(&mut self, record: Record, ctx: &mut Context<'_>) {
        ctx.persist(record);
        self.apply(record, ctx.config(), ctx.elapsed());
    }

    fn apply(&mut self, record: Record, config: &Config, now: Time) {
        match record {
            Record::Queued(job, takes) => {
                let (place, status) = (self.jobs.len(), Status::Open);
                let entry =
                    Entry { place, takes, status, attempts: 0, latest: None, written: Vec::new() };
                self.jobs.insert(job, entry);
                self.waiting.insert(place, job);
            }
            Record::Granted { job, token, holder, nonce } => {
                self.last_token = token;
                let Some(entry) = self.jobs.get_mut(&job) else { return };
                let until = now + config.terms(holder).lease;
                self.leases.insert(token, Grant { job, holder, nonce, until });
                self.waiting.remove(&entry.place);
                entry.attempts += 1;
                entry.latest = Some(token);
                if !config.is_leased() {
                    entry.status = Status::Removed;
                }
            }
            Record::Wrote(job, token) => {
                let Some(entry) = self.jobs.get_mut(&job) else { return };
                entry.written.push(token);
                if job != Job::Lock {
                    entry.status = Status::Done;
                    self.waiting.remove(&entry.place);
                }
            }
            Record::Released(token) => {
                let held = self.job_held_by(token);
                self.leases.remove(&token);
                let Some(job) = held else { return };
                let entry = self.jobs.get_mut(&job).expect("a job that is held has an entry");
                if config.attempts.is_some_and(|most| entry.attempts >= most) {
                    entry.status = Status::Failed;
                } else {
                    self.waiting.insert(entry.place, job);
                }
            }
        }
    }

    /// The open job whose present holder has this token.
    fn job_held_by(&self, token: Token) -> Option<Job> {
        let job = self.leases.get(&token)?.job;
        let entry = &self.jobs[&job];
        (entry.status == Status::Open && entry.latest == Some(token)).then_some(job)
    }

    fn oldest_waiting(&self) -> Option<Job> {
        self.waiting.values().next().copied()
    }

    pub(super) fn submit(&mut self, op: OpId, submit: Submit, ctx: &mut Context<'_>) {
        let job = if ctx.config().lock { Job::Lock } else { Job::Task(op) };
        if !self.jobs.contains_key(&job) {
            let takes = ctx.config().takes.sample(submit.size).min(Duration::LONGEST);
            self.record(Record::Queued(job, takes), ctx);
            ctx.indicate(Notice::Queued { job, takes: ctx.config().longest_work(submit.size) });
            self.offer(ctx);
        }
        ctx.answer(op, Notice::Accepted(job));
    }

    /// Tells all workers of the oldest waiting job, and repeats that for as long as one waits.
    pub(super) fn offer(&self, ctx: &mut Context<'_>) {
        // Candidates that poll take a new lock as they start, and are told nothing later.
        if ctx.config().polling().is_some() && self.last_token > 0 {
            return;
        }
        if let Some(job) = self.oldest_waiting() {
            ctx.broadcast(Message::Offer(job));
            ctx.set_timer(Timer::Retransmit, ctx.config().retransmission());
        }
    }

    pub(super) fn receive(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_>) {
        match message {
            Message::Claim { job, nonce, sent } => {
                let Some(token) = self.grant(from, job, nonce, ctx) else { return };
                self.extend(token, ctx);
                let job = self.leases[&token].job;
                let takes = self.jobs[&job].takes;
                ctx.send(from, Message::Grant { job, token, takes, nonce, sent });
            }
            Message::Renew(token, sent) if self.leases.contains_key(&token) => {
                self.extend(token, ctx);
                ctx.announce(marks::RENEWED.reached());
                ctx.send(from, Message::Renewed(token, sent));
            }
            Message::Renew(token, _) => ctx.send(from, Message::Refused(token)),
            Message::Poll => {
                let seen = *self.observed.entry(from).or_insert(ctx.elapsed());
                if let Some(job) = self.oldest_waiting()
                    && ctx.elapsed() >= seen + ctx.config().lease
                {
                    ctx.send(from, Message::Offer(job));
                }
            }
            Message::Write(token) => self.write(Job::Lock, token, ctx),
            Message::Finish(job, token) => {
                if self.jobs.get(&job).is_some_and(|entry| !entry.written.contains(&token)) {
                    self.write(job, token, ctx);
                }
                if self.leases.contains_key(&token) {
                    self.record(Record::Released(token), ctx);
                    self.watch_leases(ctx);
                }
                ctx.send(from, Message::Finished(token, self.oldest_waiting()));
            }
            _ => {}
        }
    }

    /// Returns the lease for a claim: the one that an earlier copy of it got, or a new one.
    fn grant(
        &mut self,
        holder: NodeId,
        offered: Job,
        nonce: u32,
        ctx: &mut Context<'_>,
    ) -> Option<Token> {
        let earlier = self.leases.iter().find(|(_, it)| (it.holder, it.nonce) == (holder, nonce));
        if let Some((token, _)) = earlier {
            return Some(*token);
        }
        let status = self.jobs.get(&offered).map(|entry| entry.status);
        let job = match (ctx.config().claim, status) {
            (_, Some(Status::Done)) if ctx.mutant("LS4") => offered,
            (Claim::ReadThenWrite, Some(Status::Open | Status::Removed)) => offered,
            _ => self.oldest_waiting()?,
        };
        let token = self.last_token + 1;
        self.record(Record::Granted { job, token, holder, nonce }, ctx);
        if !ctx.config().is_leased() {
            ctx.indicate(Notice::Closed(job, Status::Removed));
        }
        Some(token)
    }

    fn extend(&mut self, token: Token, ctx: &mut Context<'_>) {
        self.observed.clear();
        let lease = self.leases.get_mut(&token).expect("only a live lease is extended");
        let terms = ctx.config().terms(lease.holder);
        lease.until = ctx.elapsed() + (terms.lease - terms.age(lease.job, token, lease.nonce));
        self.watch_leases(ctx);
    }

    fn write(&mut self, job: Job, token: Token, ctx: &mut Context<'_>) {
        let Some(entry) = self.jobs.get(&job) else { return };
        let is_accepted = match ctx.config().fencing {
            Fencing::None => true,
            Fencing::HighestSeen => entry.written.iter().all(|seen| *seen <= token),
            Fencing::Current if ctx.mutant("LS3") => self.leases.values().any(|it| it.job == job),
            Fencing::Current => {
                let has_lease = self.leases.contains_key(&token) || !ctx.config().is_leased();
                has_lease && entry.latest == Some(token)
            }
        };
        if !is_accepted {
            ctx.announce(marks::FENCED.reached());
            return ctx.indicate(Notice::Fenced(job, token));
        }
        if !entry.written.contains(&token) {
            self.record(Record::Wrote(job, token), ctx);
        }
        ctx.indicate(Notice::Wrote(job, token));
    }

    fn watch_leases(&self, ctx: &mut Context<'_>) {
        let now = ctx.elapsed();
        match self.leases.values().map(|lease| lease.until).min() {
            Some(until) => ctx.set_timer(Timer::Expiry, until.max(now).since(now)),
            None => ctx.cancel_timer(Timer::Expiry),
        }
    }

    pub(super) fn expire(&mut self, ctx: &mut Context<'_>) {
        let now = ctx.elapsed();
        let over = self.leases.iter().filter(|(_, lease)| lease.until <= now);
        let over: Vec<(Token, NodeId)> =
            over.map(|(token, lease)| (*token, lease.holder)).collect();
        for (token, holder) in over {
            let held = self.job_held_by(token);
            self.record(Record::Released(token), ctx);
            let Some(job) = held else { continue };
            let terms = ctx.config().terms(holder);
            let unrenewed = (terms.renew == Renew::Never).then_some(terms.lease);
            ctx.announce(marks::EXPIRED.reached());
            ctx.indicate(Notice::Expired { job, unrenewed });
            if self.jobs[&job].status == Status::Failed {
                ctx.indicate(Notice::Closed(job, Status::Failed));
            }
            self.offer(ctx);
        }
        self.watch_leases(ctx);
    }

    /// Requires that a restart loses nothing but the times at which leases end.
    pub(super) fn check_against(&self, restarted: &Self, check: &mut RestartCheck<'_, Lease>) {
        check.same("last token", &self.last_token, &restarted.last_token);
        check.keeps("jobs", self.jobs == restarted.jobs && self.waiting == restarted.waiting);
        check.keeps("leases", self.live_tokens().eq(restarted.live_tokens()));
    }
}
