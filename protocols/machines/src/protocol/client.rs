//! The tasks of a client: its operations, and reading the acknowledged writes back.

use sim_core::machine::Act;
use sim_core::protocol::Context;
use sim_core::time::Time;

use super::{ACKNOWLEDGED, Hosted, Timer, with_causes};
use crate::logs;
use crate::machine::Output;
use crate::problem::Op;
use crate::runtime::{self, Input};
use crate::system::System;

impl Hosted {
    pub(super) fn operate(&mut self, op: Op, is_calm: bool, ctx: &mut Context<'_, Self>) {
        if let Some(driver) = &mut self.driver {
            return match driver.add(&op, is_calm) {
                Ok(()) => self.feed(ctx),
                Err(reason) => self.end_operation(Err(reason), ctx),
            };
        }

        let (system, machine) = (System::current(), self.machine.clone());
        let start = move |client: &mut Option<_>| {
            let task = client.get_or_insert_with(&system.clients[op.client()])(op);
            runtime::spawn(async move {
                let result = task.await.map_err(|error| with_causes(&*error));
                if let Err(error) = &result {
                    logs::tell(|| Act::Other(format!("ends its operation with an error: {error}")));
                }
                machine.lock().outputs.push(Output::Ended(result));
            });
        };
        self.step(ctx, Input::Starter(Box::new(start)));
    }

    pub(super) fn end_operation(
        &mut self,
        result: Result<(), String>,
        ctx: &mut Context<'_, Self>,
    ) {
        // Without an invariant that knows of writes, any operation may have been one.
        if result.is_ok() && self.machine.system().judges_of_writes().next().is_none() {
            self.announce(ACKNOWLEDGED, ctx);
        }
        self.operations.end(result, ctx);
    }

    pub(super) fn begin_calm(&mut self, ctx: &mut Context<'_, Self>) {
        let system = System::current();
        let since = ctx.elapsed().max(Time::ZERO + ctx.config().start_up.unwrap_or_default());
        self.operations.begin_calm(since, ctx);
        if let Some(driver) = &mut self.driver {
            driver.plan_last_round(since, ctx);
        }

        if system.reader.is_some() && ctx.me().index() == system.nodes.len() {
            ctx.set_timer(Timer::ReadBack, since.since(ctx.elapsed()) + system.timescale());
        }
    }

    /// Each node has a task of its own, so that one which hangs does not hold up the others.
    pub(super) fn read_back(&mut self, ctx: &mut Context<'_, Self>) {
        let system = System::current();
        ctx.set_timer(Timer::ReadBack, system.timescale());

        let round = system.run().read_back.begin_round();
        for (node, writes) in round {
            let machine = self.machine.clone();
            let start = move |_: &mut _| {
                let reader = machine.system().reader.as_ref().expect("it has set this timer");
                let reading = (reader.read)(node, writes);
                runtime::spawn(async move {
                    let result = reading.await.map_err(|error| with_causes(&*error));
                    machine.lock().outputs.push(Output::ReadBack(node, result));
                });
            };
            self.step(ctx, Input::Starter(Box::new(start)));
        }
    }
}
