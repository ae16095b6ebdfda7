//! The calls of one run at their providers. Attempts must be made in the order of their times, since each may take the
//! capacity that a later one needs.

use std::collections::{BTreeMap, BTreeSet};

use super::Providers;
use crate::interface::call_failures::{CallFailures, CallId, Fates};
use crate::values::rng::{Draw, Random as _, Stream, Streams};
use crate::values::time::{Duration, DurationRange, Time};

/// The branch of the load's random stream that belongs to pauses.
const BRANCH: u64 = 0xbac0;

/// No run lasts longer, so later attempts need not be made.
const END: Time = Time::from_nanos(Duration::LONGEST.as_nanos());

/// The state of all providers.
#[derive(Clone, Debug)]
pub struct Traffic {
    providers: Providers,
    failures: CallFailures,
    seed: u64,
    /// By provider: when the bucket of its rate limit will be full again.
    buckets: BTreeMap<String, Time>,
}

/// A call that has no answer yet.
#[derive(Clone, Debug)]
pub(crate) struct Call {
    agent: usize,
    pub(crate) fates: Fates,
    jitter: Draw,
    failures: u64,
}

/// What became of one attempt.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Attempt {
    pub(crate) ends: Time,
    /// When the agent would try again; `None` if it has its answer.
    pub(crate) retry: Option<Time>,
    /// Whether the provider refused it or broke it off. Nobody pays for such an attempt.
    pub(crate) is_refused: bool,
}

/// How a call ended.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct CallResult {
    /// When its last attempt ended.
    pub ends: Time,
    /// Whether that attempt succeeded.
    pub is_answered: bool,
    /// The attempts that failed.
    pub failed: u64,
    /// Those of them that the provider refused or broke off.
    pub refused: u64,
}

impl Traffic {
    /// Providers that nobody has called yet.
    pub const fn new(providers: Providers, failures: CallFailures, seed: u64) -> Self {
        Self { providers, failures, seed, buckets: BTreeMap::new() }
    }

    pub(crate) fn call(&self, agent: usize, number: u64, thinking: Option<DurationRange>) -> Call {
        let fates = self.failures.fates(CallId { seed: self.seed, agent, number }, thinking);
        let key = Streams::new(self.seed).key(Stream::Load).branch(BRANCH);
        Call { agent, fates, jitter: key.branch(agent as u64).member(number), failures: 0 }
    }

    pub(crate) fn attempt(&mut self, call: &mut Call, now: Time) -> Attempt {
        let mut fates = call.fates;
        let (succeeds, takes) = fates.draw();
        let refusal = self.refusal(call.agent, now, takes);
        if refusal.is_none() {
            // Only attempts that the model completes use up a fate, so a provider changes none of its errors.
            call.fates = fates;
        }

        let ends = refusal.unwrap_or(now + takes);
        if succeeds && refusal.is_none() {
            return Attempt { ends, retry: None, is_refused: false };
        }

        let mut pause = self.providers.backoff(call.failures);
        if self.providers.has_jitter() {
            let half = Duration::from_nanos(pause.as_nanos() / 2);
            pause = call.jitter.between(DurationRange { min: half, max: pause + half });
        }
        call.failures += 1;
        Attempt { ends, retry: Some(ends + pause), is_refused: refusal.is_some() }
    }

    /// When the provider ends an attempt that would take so long, if it does.
    fn refusal(&mut self, agent: usize, now: Time, takes: Duration) -> Option<Time> {
        let provider = self.providers.of(agent);
        let outage = self.providers.outage(provider).filter(|it| !it.is_empty());
        if outage.as_ref().is_some_and(|it| it.contains(&now)) {
            return Some(now);
        }

        let limit = self.providers.rate_limits.get(provider).copied().or(self.providers.rate_limit);
        if let Some(limit) = limit
            && !limit.admit(self.buckets.entry(provider.to_owned()).or_default(), now)
        {
            return Some(now);
        }
        outage.map(|it| it.start).filter(|start| (now..now + takes).contains(start))
    }

    /// Makes the call with this `number` of each agent that has a start and a thinking time, with at most so many
    /// `attempts`. Returns the results by agent.
    pub fn round(
        &mut self,
        number: u64,
        agents: &[Option<(Time, DurationRange)>],
        attempts: u64,
    ) -> Vec<CallResult> {
        let (mut calls, mut queue) = (Vec::new(), BTreeSet::new());
        for (agent, planned) in agents.iter().enumerate() {
            let mut call = self.call(agent, number, planned.map(|(_, thinking)| thinking));
            // Chance orders simultaneous attempts, so that no seat gets through first.
            queue.extend(planned.map(|(start, _)| (start, call.jitter.next_u64(), agent)));
            calls.push(call);
        }

        let mut results = vec![CallResult::default(); agents.len()];
        while let Some((now, _, agent)) = queue.pop_first() {
            let (call, result) = (&mut calls[agent], &mut results[agent]);
            let Attempt { ends, retry, is_refused } = self.attempt(call, now);
            (result.ends, result.is_answered, result.failed) =
                (ends.min(END), retry.is_none(), call.failures);
            result.refused += u64::from(is_refused);

            if let Some(retry) = retry.filter(|at| call.failures < attempts && *at < END) {
                queue.insert((retry, call.jitter.next_u64(), agent));
            }
        }
        results
    }
}
