//! Receiving a message: the checks before an agent accepts it, and its handling.

use sim_core::coverage::CoverageMark;
use sim_core::id::{NodeId, OpId};
use sim_core::time::Time;

use super::Context;
use super::agent::Agent;
use super::defence::{Defence, stands};
use super::delivery::tell_agents_but;
use super::keys::{identity, key_of};
use super::marks::{
    COPY_REFUSED, OTHER_POLICY_REFUSED, QUARANTINED, REVOKED_KEY_REFUSED, STALE_WARNING_REFUSED,
    WARNING_REFUSED, of_cause, of_denial, of_flaw,
};
use super::message::{Body, Envelope, Message, Record, Seen, Warning};
use super::watch::Quarantine;
use crate::algorithms::capability::{Action, Asked, Capability, Denial, Resource};
use crate::algorithms::credential::{Certificate, Flaw, PublicKey};
use crate::problem::secure_messaging::{Cause, Claim, Indication, Office, policy};

/// The suspicion that an act earns which its presenter may not do.
const FOR_OVERREACH: u32 = 3;
/// The suspicion of whoever says too much, or carries what is no good.
const FOR_NOISE: u32 = 1;

impl Agent {
    /// Takes a letter, or refuses it.
    pub(super) fn receive(&mut self, letter: Envelope, ctx: &mut Context<'_>) {
        let (from, op) = (letter.from, letter.op);
        match self.admit(&letter, ctx) {
            Ok((body, key)) => self.believe(&letter, body, key, ctx),
            Err(Cause::Replayed) => {
                match self.taken.again(from, op, letter.sent_at) {
                    // Its sender missed the receipt, and sent it anew.
                    Some(seen) if seen.sent_at < letter.sent_at => {
                        ctx.announce(CoverageMark::RETRY_ANSWERED.reached());
                        if !self.effects.has(from, op) {
                            self.acknowledge(from, op, seen.outcome, ctx);
                        }
                    }
                    // Whoever carried it brought it twice.
                    _ => {
                        ctx.announce(COPY_REFUSED.reached());
                        self.suspect(policy::broker(ctx.cluster()), FOR_NOISE, ctx);
                    }
                }
                self.refuse(from, op, Cause::Replayed, ctx);
            }
            Err(cause) => {
                let key = letter.certificate.map(|certificate| certificate.key());
                let list = self.list.as_ref();
                if key.is_some_and(|key| list.is_some_and(|list| list.has(key))) {
                    ctx.announce(REVOKED_KEY_REFUSED.reached());
                }
                if let Some(mark) = of_cause(cause) {
                    ctx.announce(mark.reached());
                }
                match cause {
                    // A nuisance gets no answer, and a sender who is slowed down tries again.
                    Cause::TooMuch => self.suspect(from, FOR_NOISE, ctx),
                    Cause::Quarantined | Cause::Convicted => {
                        self.acknowledge(from, op, Err(cause), ctx);
                    }
                    _ => self.suspect(policy::broker(ctx.cluster()), FOR_NOISE, ctx),
                }
                self.refuse(from, op, cause, ctx);
            }
        }
    }

    pub(super) fn refuse(&self, from: NodeId, op: OpId, cause: Cause, ctx: &mut Context<'_>) {
        ctx.indicate(Indication::Refused { from, op, cause });
    }

    /// Whether a letter may be believed; and what it says, under which key.
    fn admit(
        &mut self,
        letter: &Envelope,
        ctx: &mut Context<'_>,
    ) -> Result<(Body, Option<PublicKey>), Cause> {
        let body = letter.sealed.open(ctx.me()).ok_or(Cause::Misdirected)?.clone();
        if letter.to != ctx.me() {
            return Err(Cause::Misdirected);
        }
        let key = self.verify(letter, ctx)?;
        let is_receipt = matches!(body, Body::Receipt(_));
        let age = ctx.wall_clock().since(letter.sent_at);
        let config = ctx.config();
        if stands(ctx, Defence::Freshness) && age > config.freshness + config.skew {
            return Err(Cause::Stale);
        }
        // What a receipt is about is done once, whatever comes.
        if is_receipt {
            return Ok((body, key));
        }
        if stands(ctx, Defence::Equivocation) && self.holds_guilty(letter.from, ctx) {
            return Err(Cause::Convicted);
        }
        if stands(ctx, Defence::ReplayWindow)
            && self.taken.has(letter.from, letter.op, config.window)
        {
            return Err(Cause::Replayed);
        }
        if stands(ctx, Defence::Detection) {
            self.look_out_for(letter.from, ctx)?;
        }
        Ok((body, key))
    }

    /// Whether the sender is in quarantine, or says too much.
    fn look_out_for(&mut self, from: NodeId, ctx: &mut Context<'_>) -> Result<(), Cause> {
        let (now, rate) = (ctx.elapsed(), ctx.config().rate);
        match self.watch.standing(from, now) {
            Quarantine::Confined => return Err(Cause::Quarantined),
            Quarantine::Released => ctx.indicate(Indication::Cleared { whom: from }),
            Quarantine::Free => {}
        }
        match self.watch.is_too_much(from, rate, now) {
            true => Err(Cause::TooMuch),
            false => Ok(()),
        }
    }

    /// The key that signed a letter, if letters are signed.
    fn verify(&self, letter: &Envelope, ctx: &mut Context<'_>) -> Result<Option<PublicKey>, Cause> {
        if !stands(ctx, Defence::Signatures) {
            return Ok(None);
        }
        let certificate = letter.certificate.ok_or(Cause::Unsigned)?;
        let key = certificate.key();
        if let Err(flaw) = self.trusts(&certificate, ctx) {
            if let Some(mark) = of_flaw(flaw) {
                ctx.announce(mark.reached());
            }
            return Err(Cause::Credential);
        }
        let is_bound = !ctx.mutant("S03");
        match key.owner == letter.from && letter.is_signed_by(key, is_bound) {
            true => Ok(Some(key)),
            false => Err(Cause::Unsigned),
        }
    }

    /// Whether a certificate is good.
    pub(super) fn trusts(&self, certificate: &Certificate, ctx: &Context<'_>) -> Result<(), Flaw> {
        let config = ctx.config();
        let authority = key_of(policy::authority(ctx.cluster()));
        // Without the defence of expiry any time will do.
        let checks_status = stands(ctx, Defence::Revocation) && !ctx.mutant("S02");
        let now = if checks_status { ctx.wall_clock() } else { certificate.not_after() };
        certificate.check(authority, now, config.skew)?;
        if checks_status {
            let list = self.list.as_ref().ok_or(Flaw::Unknown)?;
            list.check(certificate.key(), now, config.status_age)?;
        }
        Ok(())
    }

    /// Does what a letter says that is believed.
    fn believe(
        &mut self,
        letter: &Envelope,
        body: Body,
        key: Option<PublicKey>,
        ctx: &mut Context<'_>,
    ) {
        let (from, op) = (letter.from, letter.op);
        match body {
            Body::Text { kind, label, term } => {
                let claim = Claim { from, to: letter.to, kind, label, term, content: op };
                if let Some(statement) = letter.statement() {
                    self.take_statement(statement, ctx);
                }
                self.accept(letter, Indication::Accepted { claim, key }, ctx);
            }
            Body::Act { resource, action, capability } => {
                let target = (resource, action);
                if policy::owner(ctx.cluster(), resource) == ctx.me() {
                    if self.lets(from, letter, target, capability.as_ref(), ctx) {
                        self.be_acted_upon(letter, target, key, ctx);
                    }
                } else if ctx.mutant("S06")
                    || self.lets(ctx.me(), letter, target, capability.as_ref(), ctx)
                {
                    self.carry(op, (from, letter.sent_at), target, capability, ctx);
                }
            }
            Body::Receipt(outcome) => {
                self.hear_again(from, ctx);
                self.settle(from, op, outcome, ctx);
            }
        }
    }

    /// Whether the right that came with a letter lets `presenter` do this: its sender, or the deputy
    /// to whom it was sent. If not, the sender hears so, and is suspected.
    fn lets(
        &mut self,
        presenter: NodeId,
        letter: &Envelope,
        (resource, action): (Resource, Action),
        capability: Option<&Capability>,
        ctx: &mut Context<'_>,
    ) -> bool {
        let (from, op) = (letter.from, letter.op);
        let (now, skew) = (ctx.wall_clock(), ctx.config().skew);
        let asked = Asked { presenter, resource, action, now, skew };
        let refusal = match stands(ctx, Defence::AccessControl) {
            true => self.permits(capability, &asked, ctx).err(),
            false => None,
        };
        if let Some(mark) = refusal {
            ctx.announce(mark.reached());
            self.conclude(from, op, letter.sent_at, Err(Cause::Unauthorised), ctx);
            self.suspect(from, FOR_OVERREACH, ctx);
            self.refuse(from, op, Cause::Unauthorised, ctx);
        }
        refusal.is_none()
    }

    /// Gives a resource to whoever may have it.
    fn be_acted_upon(
        &mut self,
        letter: &Envelope,
        (resource, action): (Resource, Action),
        key: Option<PublicKey>,
        ctx: &mut Context<'_>,
    ) {
        let (presenter, op) = (letter.from, letter.op);
        self.accept(letter, Indication::Acted { resource, action, op, presenter, key }, ctx);
    }

    /// What is not permitted is denied; the mark tells why.
    fn permits(
        &self,
        capability: Option<&Capability>,
        asked: &Asked,
        ctx: &Context<'_>,
    ) -> Result<(), CoverageMark> {
        let authority = key_of(policy::authority(ctx.cluster()));
        let knows_status = stands(ctx, Defence::Revocation) && !ctx.mutant("S02");
        let is_good = |key: PublicKey| {
            let age = ctx.config().status_age;
            !knows_status
                || self.list.as_ref().is_some_and(|list| list.check(key, asked.now, age).is_ok())
        };
        let capability = capability.ok_or(of_denial(Denial::Missing))?;
        if !self.is_under_policy(capability, ctx) {
            return Err(OTHER_POLICY_REFUSED);
        }
        // Nothing has expired at the beginning of time.
        let now = if ctx.mutant("S09") { Time::ZERO } else { asked.now };
        let asked = Asked { now, ..*asked };
        match capability.check_terms(&asked, authority, is_good, !ctx.mutant("S07")) {
            // Whose it is, is looked at last.
            Err(Denial::NotHolder) if ctx.mutant("S08") => Ok(()),
            checked => checked.map_err(of_denial),
        }
    }

    /// Notes what became of a letter, on the disk too, and tells its sender.
    pub(super) fn conclude(
        &mut self,
        from: NodeId,
        op: OpId,
        sent_at: Time,
        outcome: Result<(), Cause>,
        ctx: &mut Context<'_>,
    ) {
        self.remember(from, op, sent_at, outcome, ctx);
        self.acknowledge(from, op, outcome, ctx);
    }

    pub(super) fn remember(
        &mut self,
        from: NodeId,
        op: OpId,
        sent_at: Time,
        outcome: Result<(), Cause>,
        ctx: &mut Context<'_>,
    ) {
        if stands(ctx, Defence::ReplayWindow) {
            let seen = Seen { outcome, sent_at };
            self.taken.note(from, op, seen, ctx.config().window);
            ctx.persist(Record::Seen { from, op, seen });
        }
    }

    /// Suspects somebody, and does not hear him for a while if that is enough.
    fn suspect(&mut self, whom: NodeId, points: u32, ctx: &mut Context<'_>) {
        if !stands(ctx, Defence::Detection) {
            return;
        }
        let (now, threshold) = (ctx.elapsed(), ctx.config().threshold);
        let score = self.watch.suspect(whom, points, now);
        ctx.indicate(Indication::Suspected { whom, score });
        if score >= threshold && score - points < threshold {
            self.confine(whom, ctx);
            self.warn(whom, ctx);
        }
    }

    /// Raises an alarm about somebody, and does not hear him for a while.
    fn confine(&mut self, whom: NodeId, ctx: &mut Context<'_>) {
        ctx.indicate(Indication::Alarmed { whom });
        ctx.announce(QUARANTINED.reached());
        self.watch.confine(whom, ctx.config().quarantine, ctx.elapsed());
    }

    /// Tells the other agents of an alarm about one of them.
    fn warn(&self, whom: NodeId, ctx: &mut Context<'_>) {
        let is_agent = policy::office(ctx.cluster(), whom) == Office::Agent;
        let Some((key, certificate)) = self.key().filter(|_| is_agent) else { return };
        let warning = Warning::sign(whom, ctx.wall_clock(), &key, certificate);
        tell_agents_but(&[ctx.me(), whom], &Message::Warning(warning), ctx);
    }

    /// Takes a warning for an alarm of its own if enough witnesses gave it.
    pub(super) fn heed(&mut self, warning: &Warning, ctx: &mut Context<'_>) {
        let Warning { whom, at, certificate, .. } = *warning;
        let memory = ctx.config().freshness;
        if !stands(ctx, Defence::Detection) || whom == ctx.me() {
            return;
        }
        if ctx.wall_clock().since(at) > memory {
            return ctx.announce(STALE_WARNING_REFUSED.reached());
        }
        if !warning.is_signed() || self.trusts(&certificate, ctx).is_err() {
            return ctx.announce(WARNING_REFUSED.reached());
        }
        let witness = identity(certificate.key(), ctx);
        let now = ctx.elapsed();
        let witnesses = self.watch.warned(whom, witness, now, memory).len();
        let is_enough = match ctx.config().jury {
            0 => witnesses >= ctx.config().witnesses as usize,
            jury => self.hear_jury(whom, jury as usize, ctx),
        };
        if is_enough && self.watch.standing(whom, now) != Quarantine::Confined {
            self.confine(whom, ctx);
        }
    }

    /// Whether most of the jury about somebody warned of it; a new one is drawn now and then.
    fn hear_jury(&mut self, whom: NodeId, size: usize, ctx: &mut Context<'_>) -> bool {
        let (me, now, lasts) = (ctx.me(), ctx.elapsed(), ctx.config().freshness);
        let drawn = self.watch.draw_jury(whom, me, size, now, lasts, ctx.random());
        if let Some((pool, jury)) = drawn {
            ctx.indicate(Indication::Drawn { pool, jury });
        }
        self.watch.jurors_who_warned(whom) > size / 2
    }
}
