//! Clients on Maelstrom's wire (`client.clj` there): each has one open request, and never sends it again.
//!
//! A request whose client is busy waits for its turn. After a timeout the client goes on under a new name.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use sim_core::id::OpId;
use sim_core::protocol::Context;
use sim_core::time::{Duration, Time};

use super::{Done, Node, Timer, kind};
use crate::exact;
use crate::line::clipped;
use crate::run::{Caller, Purpose, RUN, Sent};
use crate::told::Told;
use crate::workload::Workload;

/// How often requests that wait are looked at: another node may have answered their client, or have started.
pub(super) const TURN: Duration = Duration::from_millis(5);

pub(super) const NEVER: Time = Time::from_nanos(u64::MAX);

/// The requests of one client at one node.
pub(super) struct Lane<Q> {
    /// Its place among the callers of the run.
    caller: Option<usize>,
    /// The request that was sent last, and when it times out.
    open: Option<(OpId, Time)>,
    /// The requests that wait, and since when. A node that is stuck may have thousands.
    queue: BTreeMap<OpId, (Q, Time)>,
}

impl<Q> Default for Lane<Q> {
    fn default() -> Self {
        Self { caller: None, open: None, queue: BTreeMap::new() }
    }
}

fn is_busy(caller: usize) -> bool {
    RUN.with_borrow(|run| run.callers[caller].open.is_some())
}

impl<W: Workload> Node<W> {
    /// Sends a request of a caller, or of a new one if there is none or it is busy.
    pub(super) fn call(
        &mut self,
        caller: Option<usize>,
        purpose: Purpose,
        mut body: Value,
        ctx: &mut Context<'_, Self>,
    ) -> Result<usize, String> {
        let caller = caller.filter(|it| !is_busy(*it));
        let (caller, text) = RUN.with_borrow_mut(|run| {
            let place = caller.unwrap_or_else(|| {
                run.callers.push(Caller::default());
                run.callers.len() - 1
            });
            let caller = &mut run.callers[place];
            (caller.last_id, caller.open) = (caller.last_id + 1, Some(purpose));
            body["msg_id"] = json!(caller.last_id);
            let text = exact::text(&body);
            if let Purpose::Request(op) = purpose {
                run.sent.insert(op, Sent::of(body));
            }
            (place, text)
        });
        self.exchange(&format!("c{}", caller + 1), &text, ctx)?;
        Ok(caller)
    }

    /// Takes in a request, unless the kernel only repeats it.
    pub(super) fn queue(&mut self, op: OpId, request: W::Request, ctx: &mut Context<'_, Self>) {
        let lane = self.lanes.entry(op.client).or_default();
        let is_new = RUN.with_borrow_mut(|run| run.queued.insert(op));
        if is_new {
            RUN.with_borrow_mut(|run| run.last_request = ctx.elapsed());
            lane.queue.insert(op, (request, ctx.elapsed()));
        } else if lane.open.is_none_or(|it| it.0 != op) && !lane.queue.contains_key(&op) {
            // It was lost in a crash.
            ctx.answer(op, Told::GivenUp);
        }
    }

    /// Ends requests that have timed out, and sends those whose turn has come.
    pub(super) fn take_turns(&mut self, ctx: &mut Context<'_, Self>) -> Done {
        let (now, timeout) = (ctx.elapsed(), RUN.with_borrow(|run| run.timeout));
        let (may_send, mut next) = (self.is_open(), NEVER);
        let mut lanes = std::mem::take(&mut self.lanes);
        for lane in lanes.values_mut() {
            loop {
                if let Some(((op, due), caller)) = lane.open.zip(lane.caller) {
                    if is_busy(caller) && due > now {
                        break;
                    }
                    if is_busy(caller) {
                        RUN.with_borrow_mut(|run| run.callers[caller].open = None);
                        lane.caller = None;
                        ctx.answer(op, Told::GivenUp);
                    }
                    lane.open = None;
                }
                let Some((op, (request, since))) =
                    may_send.then(|| lane.queue.pop_first()).flatten()
                else {
                    break;
                };
                if now.since(since.max(RUN.with_borrow(|run| run.opened))) > timeout {
                    ctx.answer(op, Told::Unsent);
                    continue;
                }
                let body = W::ask(kind(ctx.config()), op, &request);
                ctx.indicate(Told::Sent(op, request));
                lane.open = Some((op, now + timeout));
                lane.caller = Some(self.call(lane.caller, Purpose::Request(op), body, ctx)?);
            }
            next = next.min(lane.open.map_or(NEVER, |it| it.1));
            if !lane.queue.is_empty() {
                next = next.min(now + TURN);
            }
        }
        self.lanes = lanes;
        if next < self.next_turn {
            self.next_turn = next;
            ctx.set_timer(Timer::Turn, next.since(now));
        }
        Ok(())
    }

    /// Passes an answer to the caller with this number. One that nobody waits for is ignored.
    pub(super) fn answer_caller(
        &mut self,
        number: u32,
        body: Value,
        ctx: &mut Context<'_, Self>,
    ) -> Done {
        let purpose = RUN.with_borrow_mut(|run| {
            let caller = run.callers.get_mut((number as usize).checked_sub(1)?)?;
            Some(caller.open.take_if(|_| body["in_reply_to"] == caller.last_id))
        });
        match purpose.ok_or("wrote to an unknown receiver")? {
            Some(Purpose::Setup) => self.set_up(&body),
            Some(Purpose::Observation) => self.observe(&body, ctx),
            Some(Purpose::Request(op)) => self.answer(op, body, ctx),
            None => {
                ctx.log(format!(
                    "c{number} waits for no such answer: {}",
                    clipped(&exact::text(&body))
                ));
                Ok(())
            }
        }
    }
}
