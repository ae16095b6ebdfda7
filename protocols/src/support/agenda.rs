//! Any number of tasks behind one timer, for a protocol whose released timers cannot get further names.

use std::collections::BTreeMap;

use sim_core::protocol::{Context, Protocol};
use sim_core::time::{Duration, Time};

/// Tasks by their time, and then in the order in which they were added. None is cancelled: its owner ignores it.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub(crate) struct Agenda<Timer, Task> {
    timer: Timer,
    tasks: BTreeMap<(Time, u64), Task>,
    added: u64,
}

impl<Timer: Copy, Task> Agenda<Timer, Task> {
    pub(crate) const fn new(timer: Timer) -> Self {
        Self { timer, tasks: BTreeMap::new(), added: 0 }
    }

    pub(crate) fn add<P: Protocol<Timer = Timer>>(
        &mut self,
        after: Duration,
        task: Task,
        ctx: &mut Context<'_, P>,
    ) {
        let Some(due) = ctx.elapsed().checked_add(after) else { return };
        if self.tasks.keys().next().is_none_or(|(first, _)| due < *first) {
            ctx.set_timer(self.timer, after);
        }
        self.added += 1;
        self.tasks.insert((due, self.added), task);
    }

    /// The task for which the timer is set.
    pub(crate) fn first(&self) -> Option<&Task> {
        self.tasks.values().next()
    }

    /// Returns a task that is due. When the timer fires, call this until it returns `None`, which sets the timer again.
    pub(crate) fn pop<P: Protocol<Timer = Timer>>(
        &mut self,
        ctx: &mut Context<'_, P>,
    ) -> Option<Task> {
        let first = self.tasks.first_entry()?;
        let left = first.key().0.since(ctx.elapsed());
        if left.is_zero() {
            return Some(first.remove());
        }

        // A clock that drifts could round a shorter time down to nothing.
        ctx.set_timer(self.timer, left.max(Duration::from_micros(1)));
        None
    }
}
