//! The effect of a message that an agent believes.
//!
//! It must wait until the replay window is durable, and a stalled disk can outlast the sender's key. So the key is checked
//! again at the time of use.

use std::collections::VecDeque;

use sim_core::id::{NodeId, OpId};
use sim_core::protocol::DiskMark;
use sim_core::time::Time;

use super::Context;
use super::agent::Agent;
use super::defence::{Defence, stands};
use super::message::Envelope;
use crate::algorithms::credential::Certificate;
use crate::problem::secure_messaging::{Cause, Indication, LogEntry};

#[derive(Clone, PartialEq, Eq, Debug, Hash)]
struct Effect {
    after: DiskMark,
    from: NodeId,
    op: OpId,
    sent_at: Time,
    certificate: Option<Certificate>,
    indication: Indication,
}

/// The effects that wait for the disk, in the order of their messages.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Default)]
pub(super) struct Effects {
    pub(super) durable: DiskMark,
    waiting: VecDeque<Effect>,
}

impl Effects {
    pub(super) fn has(&self, from: NodeId, op: OpId) -> bool {
        self.waiting.iter().any(|effect| (effect.from, effect.op) == (from, op))
    }
}

impl Agent {
    pub(super) fn accept(
        &mut self,
        letter: &Envelope,
        indication: Indication,
        ctx: &mut Context<'_>,
    ) {
        let Envelope { from, op, sent_at, .. } = *letter;
        self.remember(from, op, sent_at, Ok(()), ctx);

        let certificate = letter.certificate.filter(|_| stands(ctx, Defence::Signatures));
        self.effects.waiting.push_back(Effect {
            after: ctx.written(),
            from,
            op,
            sent_at,
            certificate,
            indication,
        });
        self.take_effects(self.effects.durable, ctx);
    }

    pub(super) fn take_effects(&mut self, durable: DiskMark, ctx: &mut Context<'_>) {
        self.effects.durable = durable;
        while let Some(effect) = self.effects.waiting.pop_front_if(|effect| effect.after <= durable)
        {
            let Effect { from, op, sent_at, certificate, indication, .. } = effect;
            ctx.wait_for(durable);

            if certificate.is_some_and(|certificate| self.trusts(&certificate, ctx).is_err()) {
                self.remember(from, op, sent_at, Err(Cause::Credential), ctx);
                ctx.wait_for(ctx.written());
                self.acknowledge(from, op, Err(Cause::Credential), ctx);
                self.refuse(from, op, Cause::Credential, ctx);
            } else {
                self.acknowledge(from, op, Ok(()), ctx);
                ctx.indicate(indication);
                self.recorder.record(LogEntry { by: ctx.me(), about: op }, ctx);
            }
        }
    }
}
