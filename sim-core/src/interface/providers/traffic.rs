//! The calls of one run at their providers. Attempts must be made in the order of their times, since each may take the
//! capacity that a later one needs.

use std::collections::{BTreeMap, BTreeSet};

use super::Providers;
use crate::interface::call_failures::{CallFailures, CallId, Fates};
use crate::interface::call_time::CallTime;
use crate::values::rng::{Draw, Random as _, Stream, Streams};
use crate::values::time::{Duration, DurationRange, Time};

/// The Python SDKs of OpenAI and Anthropic back off as usual if `Retry-After` asks for more: `_calculate_retry_timeout`.
const LONGEST_OBEYED: Duration = Duration::from_secs(60);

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
    /// By agent: the tokens of one call. A list that is too short starts over.
    tokens: Vec<u64>,
    /// By provider: when its buckets of calls and of tokens will be full again.
    buckets: BTreeMap<String, [Time; 2]>,
}

/// A call that has no answer yet.
#[derive(Clone, Debug)]
pub struct Call {
    agent: usize,
    pub(crate) fates: Fates,
    jitter: Draw,
    /// The attempts that have failed, and those of them that the provider refused or broke off.
    pub(crate) failures: u64,
    pub(crate) refusals: u64,
}

/// Why a provider does not complete an attempt.
struct Refusal {
    at: Time,
    /// The value of `Retry-After`, if a limit was exceeded.
    retry_after: Option<Duration>,
}

/// What became of one attempt.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Attempt {
    /// When the agent learns its result.
    pub ends: Time,
    /// When the agent would try again; `None` if it has its answer.
    pub retry: Option<Time>,
    /// Whether the provider refused it or broke it off. Nobody pays for such an attempt.
    pub is_refused: bool,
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

/// What a provider does with one request of a real program. Each time counts from its arrival.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Served {
    /// The answer is complete after this time.
    Answered(Duration),
    /// An error comes after this time.
    Failed(Duration),
    /// No reply comes.
    Hung,
    /// A limit refuses it at once. The time is that of `Retry-After`.
    Limited(Duration),
    /// The provider is down, or goes down after this time.
    Down(Duration),
}

impl Traffic {
    /// Providers that nobody has called yet.
    pub const fn new(providers: Providers, failures: CallFailures, seed: u64) -> Self {
        Self { providers, failures, seed, tokens: Vec::new(), buckets: BTreeMap::new() }
    }

    /// Sets the tokens of a call of each agent, which count for `token_limit`. A list that is too short starts over.
    #[must_use]
    pub fn with_tokens(self, tokens: Vec<u64>) -> Self {
        Self { tokens, ..self }
    }

    /// The call of an agent with this number, before its first attempt.
    pub fn call(&self, agent: usize, number: u64, thinking: &CallTime) -> Call {
        let fates = self.failures.fates(CallId { seed: self.seed, agent, number }, thinking);
        let key = Streams::new(self.seed).key(Stream::Load).branch(BRANCH);
        let jitter = key.branch(agent as u64).member(number);
        Call { agent, fates, jitter, failures: 0, refusals: 0 }
    }

    /// Makes the next attempt of a call.
    pub fn attempt(&mut self, call: &mut Call, now: Time) -> Attempt {
        let mut fates = call.fates.clone();
        let (succeeds, takes) = fates.draw();
        let refusal = self.refusal(call.agent, now, takes);
        if refusal.is_none() {
            // Only attempts that the model completes use up a fate, so a provider changes none of its errors.
            call.fates = fates;
        }

        let ends = refusal.as_ref().map_or(now + takes, |it| it.at);
        if succeeds && refusal.is_none() {
            return Attempt { ends, retry: None, is_refused: false };
        }

        let is_refused = refusal.is_some();
        let told = refusal.and_then(|it| it.retry_after).filter(|it| *it <= LONGEST_OBEYED);
        let pause = match told.filter(|_| self.providers.obeys_retry_after == Some(true)) {
            Some(pause) => pause,
            None if self.providers.apply() => self.backoff(call),
            None => Duration::ZERO,
        };
        call.failures += 1;
        call.refusals += u64::from(is_refused);
        Attempt { ends, retry: Some(ends + pause), is_refused }
    }

    /// Serves the request with this number, of a program that has its own timeouts and retries.
    pub fn serve(
        &mut self,
        agent: usize,
        number: u64,
        thinking: &CallTime,
        tokens: u64,
        now: Time,
    ) -> Served {
        let mut fates = self.call(agent, number, thinking).fates.without_timeout();
        let (succeeds, takes) = fates.draw();
        self.tokens = vec![tokens];
        match self.refusal(agent, now, takes) {
            Some(Refusal { retry_after: Some(wait), .. }) => Served::Limited(wait),
            Some(Refusal { at, .. }) => Served::Down(at.since(now)),
            None if succeeds => Served::Answered(takes),
            None if takes == Duration::LONGEST => Served::Hung,
            None => Served::Failed(takes),
        }
    }

    fn backoff(&self, call: &mut Call) -> Duration {
        let pause = self.providers.backoff(call.failures);
        if !self.providers.has_jitter() {
            return pause;
        }
        let half = Duration::from_nanos(pause.as_nanos() / 2);
        call.jitter.between(DurationRange { min: half, max: pause + half })
    }

    /// How the provider ends an attempt that would take so long, if it does.
    fn refusal(&mut self, agent: usize, now: Time, takes: Duration) -> Option<Refusal> {
        let outage = self.providers.outage(self.providers.of(agent)).filter(|it| !it.is_empty());
        if outage.as_ref().is_some_and(|it| it.contains(&now)) {
            return Some(Refusal { at: now, retry_after: None });
        }
        if let Err(wait) = self.admit(agent, now) {
            let seconds = wait.as_nanos().div_ceil(Duration::from_secs(1).as_nanos());
            return Some(Refusal { at: now, retry_after: Some(Duration::from_secs(seconds)) });
        }
        let at = outage.map(|it| it.start).filter(|start| (now..now + takes).contains(start))?;
        Some(Refusal { at, retry_after: None })
    }

    /// Takes a call of an agent from the buckets of its provider, if both have room for it.
    ///
    /// # Errors
    /// The time until both have.
    pub fn admit(&mut self, agent: usize, now: Time) -> Result<(), Duration> {
        let limits = self.providers.limits_of(agent);
        if limits == [None; 2] {
            return Ok(());
        }
        let units = [1, self.tokens.get(agent % self.tokens.len().max(1)).copied().unwrap_or(0)];
        let buckets = self.buckets.entry(self.providers.of(agent).to_owned()).or_default();

        let (mut wait, mut after) = (Duration::ZERO, *buckets);
        for (place, limit) in limits.into_iter().enumerate() {
            let Some(limit) = limit else { continue };
            wait = wait.max(limit.wait_for(units[place], buckets[place], now));
            after[place] = limit.taking(units[place], buckets[place], now);
        }
        if !wait.is_zero() {
            return Err(wait);
        }
        *buckets = after;
        Ok(())
    }

    /// Makes the call with this `number` of each agent that has a start and a thinking time, with at most so many
    /// `attempts`. Returns the results by agent.
    pub fn round(
        &mut self,
        number: u64,
        agents: &[Option<(Time, DurationRange)>],
        attempts: u64,
    ) -> Vec<CallResult> {
        let agents = agents.iter().map(|it| it.map(|(start, range)| (start, range.into())));
        self.round_of(number, &Vec::from_iter(agents), attempts)
    }

    /// The same for times of any distribution.
    pub fn round_of(
        &mut self,
        number: u64,
        agents: &[Option<(Time, CallTime)>],
        attempts: u64,
    ) -> Vec<CallResult> {
        let (mut calls, mut queue) = (Vec::new(), BTreeSet::new());
        for (agent, planned) in agents.iter().enumerate() {
            let thinking = planned.as_ref().map_or(CallTime::INSTANT, |(_, it)| it.clone());
            let mut call = self.call(agent, number, &thinking);
            // Chance orders simultaneous attempts, so that no seat gets through first.
            queue
                .extend(planned.as_ref().map(|(start, _)| (*start, call.jitter.next_u64(), agent)));
            calls.push(call);
        }

        let mut results = vec![CallResult::default(); agents.len()];
        while let Some((now, _, agent)) = queue.pop_first() {
            let (call, result) = (&mut calls[agent], &mut results[agent]);
            let Attempt { ends, retry, .. } = self.attempt(call, now);
            (result.ends, result.is_answered, result.failed) =
                (ends.min(END), retry.is_none(), call.failures);
            result.refused = call.refusals;

            if let Some(retry) = retry.filter(|at| call.failures < attempts && *at < END) {
                queue.insert((retry, call.jitter.next_u64(), agent));
            }
        }
        results
    }
}
