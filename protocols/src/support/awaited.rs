//! A single outcome and the requests that wait for it, for protocols in which each node has one.

use sim_core::id::OpId;
use sim_core::problem::Problem;
use sim_core::protocol::{Context, Protocol};
use sim_core::protocol_event::ProtocolEvent;

/// The outcome, once it is there, and the requests that wait for it.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub(crate) struct Awaited<I> {
    outcome: Option<I>,
    waiting: Vec<OpId>,
}

impl<I> Default for Awaited<I> {
    fn default() -> Self {
        Self { outcome: None, waiting: Vec::new() }
    }
}

impl<I: Copy> Awaited<I> {
    /// What came, if it came.
    pub(crate) const fn outcome(&self) -> Option<I> {
        self.outcome
    }

    /// Whether it came.
    pub(crate) const fn has_come(&self) -> bool {
        self.outcome.is_some()
    }

    /// Answers a request at once if the outcome is there, and else when it comes.
    pub(crate) fn ask<P>(&mut self, op: OpId, ctx: &mut Context<'_, P>)
    where
        P: Protocol<Problem: Problem<Indication = I>>,
    {
        match self.outcome {
            Some(outcome) => ctx.answer(op, outcome),
            None if self.waiting.contains(&op) => {}
            None => self.waiting.push(op),
        }
    }

    /// The outcome is there: announces `event`, and answers all who wait, or tells the application
    /// if nobody does.
    pub(crate) fn come<P>(&mut self, outcome: I, event: ProtocolEvent, ctx: &mut Context<'_, P>)
    where
        P: Protocol<Problem: Problem<Indication = I>>,
    {
        self.outcome = Some(outcome);
        ctx.announce(event);
        answer_all(&mut self.waiting, outcome, ctx);
    }
}

/// Answers all requests that wait; if there is none, the application is told without one.
pub(crate) fn answer_all<P, I: Copy>(waiting: &mut Vec<OpId>, outcome: I, ctx: &mut Context<'_, P>)
where
    P: Protocol<Problem: Problem<Indication = I>>,
{
    if waiting.is_empty() {
        ctx.indicate(outcome);
    }
    waiting.drain(..).for_each(|op| ctx.answer(op, outcome));
}
