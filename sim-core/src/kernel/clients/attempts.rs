//! The calls of closed loops whose agents share providers. Whether an attempt gets through depends on those of the
//! others, so each is an event of its own.

use crate::interface::providers::{Attempt, Call, Traffic};
use crate::values::id::ClientId;
use crate::values::time::{Duration, Time};

#[derive(Clone)]
pub(super) struct Attempts {
    pub(super) traffic: Traffic,
    /// By client: its unanswered call, and the earliest time of the request that follows.
    pending: Vec<Option<(Call, Time)>>,
    /// By client: since when its provider refuses it, or its agent is down.
    blocked_since: Vec<Option<Time>>,
    /// The most attempts of one call.
    most: u64,
    /// By client: the attempts that the model completed, if it has given up on its call.
    pub(super) given_up: Vec<Option<u64>>,
}

/// What an attempt means for the run.
pub(super) struct Progress {
    /// When the client retries, or makes its request.
    pub(super) due: Time,
    pub(super) is_refused: bool,
    /// For how long no agent could work, if none can.
    pub(super) stop: Option<Duration>,
}

impl Attempts {
    pub(super) fn new(traffic: Traffic, clients: usize, most: u64) -> Self {
        let (pending, blocked_since) = (vec![None; clients], vec![None; clients]);
        Self { traffic, pending, blocked_since, most, given_up: vec![None; clients] }
    }

    pub(super) fn begin(&mut self, client: ClientId, call: Call, earliest: Time) {
        self.pending[client.0 as usize] = Some((call, earliest));
        self.given_up[client.0 as usize] = None;
    }

    /// Makes the next attempt of a client; `None` if it has no unanswered call.
    pub(super) fn next(
        &mut self,
        client: ClientId,
        now: Time,
        is_absent: bool,
    ) -> Option<Progress> {
        let client = client.0 as usize;
        let (mut call, earliest) = self.pending[client].take()?;
        let all_since = self
            .blocked_since
            .iter()
            .try_fold(Time::ZERO, |latest, since| Some(latest.max((*since)?)));
        let stop = all_since.filter(|since| *since < now).map(|since| now.since(since));

        // An agent that is down calls nobody, but its turn takes the usual time.
        if is_absent {
            self.blocked_since[client].get_or_insert(now);
            let (_, takes) = call.fates.draw();
            return Some(Progress { due: earliest.max(now + takes), is_refused: false, stop });
        }

        let Attempt { ends, retry, is_refused } = self.traffic.attempt(&mut call, now);
        let since = &mut self.blocked_since[client];
        *since = is_refused.then(|| since.unwrap_or(ends));
        if retry.is_some() && call.failures >= self.most {
            self.given_up[client] = Some(call.failures - call.refusals);
            return Some(Progress { due: ends.max(earliest), is_refused, stop });
        }
        self.pending[client] = retry.map(|_| (call, earliest));
        Some(Progress { due: retry.unwrap_or(ends.max(earliest)), is_refused, stop })
    }
}
