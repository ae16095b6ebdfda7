//! Who held a job when: its takeovers, the times with two holders, and the service of a lock.

use sim_core::gauge::Measure;
use sim_core::service::{Outage, ServiceRecord};
use sim_core::time::Time;

use super::Token;

/// One execution of a job.
pub(super) struct Execution {
    pub(super) token: Token,
    pub(super) began: Time,
    pub(super) ended: Option<Time>,
    /// Since when a fault has kept its worker from the keeper, until the worker shows that it got over that.
    hampered_since: Option<Time>,
    is_connected: bool,
    /// The start of the fault in which it ended or got a successor. Its worker may not know of the loss for long.
    lost: Option<Time>,
    /// When its worker was paused; the last pause may lack its end.
    pauses: Vec<(Time, Option<Time>)>,
}

impl Execution {
    pub(super) const fn new(token: Token, began: Time) -> Self {
        Self {
            token,
            began,
            ended: None,
            hampered_since: None,
            is_connected: true,
            lost: None,
            pauses: Vec::new(),
        }
    }

    /// Notes what a fault has changed for its worker. A task has no writes that could show its recovery.
    pub(super) fn reach(
        &mut self,
        at: Time,
        is_running: bool,
        is_connected: bool,
        has_writes: bool,
    ) {
        self.is_connected = is_connected;
        if !is_connected {
            self.hampered_since.get_or_insert(at);
        } else if !has_writes {
            self.hampered_since = None;
        }

        match self.pauses.last_mut() {
            Some((_, until @ None)) if is_running => *until = Some(at),
            Some((_, None)) => {}
            _ if !is_running => self.pauses.push((at, None)),
            _ => {}
        }
    }

    /// The resource accepted its write. One that was under way when the fault began shows nothing.
    pub(super) const fn wrote(&mut self) {
        if self.is_connected {
            self.hampered_since = None;
        }
    }

    pub(super) fn end(&mut self, at: Time) {
        self.ended = Some(at);
        self.give_way();
    }

    /// It ends, or another execution of its job begins.
    pub(super) fn give_way(&mut self) {
        self.lost = self.lost.or(self.hampered_since);
    }

    /// Until when it served its job.
    fn held_until(&self, end: Time) -> Time {
        self.lost.or(self.ended).unwrap_or(end)
    }
}

/// The periods in which several of these executions last, which are in the order of their starts.
pub(super) fn overlaps(executions: &[Execution], end: Time) -> Vec<[Time; 2]> {
    let mut periods = Vec::new();
    // Until when some execution lasts, and until when overlaps are counted.
    let (mut held, mut counted) = (Time::ZERO, Time::ZERO);
    for execution in executions {
        let ended = execution.ended.unwrap_or(end);
        let [from, to] = [counted.max(execution.began), ended.min(held)];
        if from < to {
            periods.push([from, to]);
            counted = to;
        }
        held = held.max(ended);
    }
    periods
}

/// The times from the loss of a job's holder to its next execution. `is_wanted` says that it still needs one at the end.
///
/// An earlier execution of a task may still complete it. A former holder of a lock is no substitute for the present one,
/// even if it never learns of its loss.
pub(super) fn takeovers(
    executions: &[Execution],
    is_lock: bool,
    is_wanted: bool,
    end: Time,
) -> Vec<Measure> {
    let (mut times, mut held) = (Vec::new(), None);
    for execution in executions {
        if let Some(until) = held.filter(|until| *until <= execution.began) {
            times.push(Measure::Value(execution.began.since(until).as_millis_f64()));
        }
        let until = Some(execution.held_until(end));
        held = if is_lock { until } else { held.max(until) };
    }
    if let Some(until) = held.filter(|until| is_wanted && *until < end) {
        times.push(Measure::Censored(end.since(until).as_millis_f64()));
    }
    times
}

/// The record of a lock. It is served while exactly one holder runs, and no fault has cost that one the lock.
pub(super) fn service(executions: &[Execution], submitted: Time, end: Time) -> ServiceRecord {
    // When the number of running holders changes, and the number of those that serve.
    let mut changes: Vec<(Time, [i32; 2])> = Vec::new();
    for execution in executions {
        let (ended, held) = (execution.ended.unwrap_or(end), execution.held_until(end));
        changes.extend([(execution.began, [1, 1]), (ended, [-1, 0]), (held, [0, -1])]);
        for &(from, until) in &execution.pauses {
            let until = until.unwrap_or(end);
            changes.extend([(from.min(ended), [-1, 0]), (until.min(ended), [1, 0])]);
            changes.extend([(from.min(held), [0, -1]), (until.min(held), [0, 1])]);
        }
    }
    changes.retain(|(at, _)| *at < end);
    changes.sort_unstable();

    // The wait for the first holder is start-up, unless none ever came.
    let first = executions.first().map_or(submitted, |execution| execution.began);
    let (mut outages, mut out_since) = (Vec::new(), Some(first));
    let (mut running, mut serving) = (0, 0);
    for instant in changes.chunk_by(|one, next| one.0 == next.0) {
        let at = instant[0].0;
        for (_, change) in instant {
            (running, serving) = (running + change[0], serving + change[1]);
        }
        if (running, serving) != (1, 1) {
            out_since.get_or_insert(at);
        } else if let Some(from) = out_since.take().filter(|from| *from < at) {
            outages.push(Outage::total([from, at], false));
        }
    }
    outages.extend(out_since.map(|from| Outage::total([from, end], true)));
    ServiceRecord::of_state([first, end], outages, overlaps(executions, end))
}
