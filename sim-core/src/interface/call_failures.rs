//! Model calls that fail or time out, and what their retries cost.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::call_time::CallTime;
use crate::values::rng::{Draw, Key, Random as _, Ratio, Stream, Streams};
use crate::values::time::{Duration, DurationRange};

/// The branch of the load's random stream that belongs to failures.
const BRANCH: u64 = 0xca11;

/// A call that fails so often is given up even without a limit. Its timeout is shorter than nearly all its attempts.
const MOST_ATTEMPTS: u64 = 100_000;

/// Keys of `[workload]` for model calls that fail. A problem accepts them by naming this group among its
/// `GROUPS`, and lists [`Described::FAILED_CALLS`](crate::meaning::Described::FAILED_CALLS) among its metrics.
#[derive(Clone, Default, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct CallFailures {
    /// Probability that a model call returns an error, by agent; a list that is too short starts over. Such a call
    /// takes the usual time and tokens, and is repeated.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "uncertain")]
    #[schemars(extend("x-drawn" = false))]
    call_errors: Vec<Ratio>,
    /// Probability that a model call hangs until `call_timeout`, by agent; a list that is too short starts over. Such a
    /// call takes the usual tokens, and is repeated.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "uncertain")]
    #[schemars(extend("x-drawn" = false))]
    call_hangs: Vec<Ratio>,
    /// Time after which an agent breaks off a call that hangs or is slow, and repeats it. With `call_hangs`, a scenario
    /// assumes three times the slowest call.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "call_hangs or thinking or answers"))]
    call_timeout: Option<Duration>,
    /// Number of times that an agent repeats a failed call before it gives up. By default a voter and the agent of a
    /// pipeline repeat it twice, and all others until it succeeds.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "call_errors or call_hangs or call_timeout or rate_limit or rate_limits or token_limit or token_limits or provider_down"))]
    call_retries: Option<u32>,
}

/// One call of an agent.
#[derive(Clone, Copy, Debug)]
pub struct CallId {
    /// The seed of the run.
    pub seed: u64,
    /// The number of the agent.
    pub agent: usize,
    /// How many calls of this agent succeeded before.
    pub number: u64,
}

/// The attempts of a call that failed.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Failures {
    /// How many there were.
    pub count: u64,
    /// The time that they took together.
    pub time: Duration,
    /// Whether no attempt succeeded.
    pub is_given_up: bool,
}

impl CallFailures {
    /// The default of `call_retries`.
    pub const RETRIES: u32 = 2;

    /// The length of the longest list; 0 if no call fails.
    pub fn agents(&self) -> usize {
        self.call_errors.len().max(self.call_hangs.len())
    }

    /// Whether any attempt can fail, apart from what providers do.
    pub fn can_fail(&self) -> bool {
        self.agents() > 0 || self.call_timeout.is_some()
    }

    /// The failures before a call succeeds, which otherwise takes the time `thinking`.
    pub fn before_success(&self, call: CallId, thinking: Option<DurationRange>) -> Failures {
        self.make(call, &thinking.map_or(CallTime::INSTANT, CallTime::from), u64::MAX).0
    }

    /// The failures of the call from which a voter has its opinion.
    pub fn before_opinion(&self, call: CallId, thinking: Option<DurationRange>) -> Failures {
        let thinking = thinking.map_or(CallTime::INSTANT, CallTime::from);
        self.make(call, &thinking, self.attempts_of_voter()).0
    }

    /// How often a voter tries the call for its opinion.
    pub fn attempts_of_voter(&self) -> u64 {
        u64::from(self.call_retries.unwrap_or(Self::RETRIES)) + 1
    }

    /// How often an agent tries a call that by default it repeats until it succeeds.
    pub fn attempts(&self) -> u64 {
        self.call_retries.map_or(u64::MAX, |retries| u64::from(retries) + 1)
    }

    /// Makes a call with at most so many `attempts`. Returns its failures, and the range from which the caller draws the
    /// time of the attempt that succeeds. That is one exact time, unless all times of a range are equally likely.
    pub fn make(
        &self,
        call: CallId,
        thinking: &CallTime,
        attempts: u64,
    ) -> (Failures, DurationRange) {
        let uncut = thinking.range().filter(|it| self.call_timeout.is_none_or(|end| end >= it.max));
        if let Some(range) = uncut.filter(|_| self.agents() == 0) {
            return (Failures::default(), range);
        }
        let (failures, last) = self.make_exactly(call, thinking, attempts);
        (failures, uncut.filter(|_| !failures.is_given_up).unwrap_or(DurationRange::exactly(last)))
    }

    /// The same with the exact time of the attempt that succeeds, which is zero if none does.
    ///
    /// The result depends on the call alone. Whoever waits for a call and whoever charges for it therefore agree, and
    /// failures disturb no other random choice of a run.
    pub fn make_exactly(
        &self,
        call: CallId,
        thinking: &CallTime,
        attempts: u64,
    ) -> (Failures, Duration) {
        let (mut failures, mut fates) = (Failures::default(), self.fates(call, thinking));
        while failures.count < attempts.min(MOST_ATTEMPTS) {
            let (succeeds, time) = fates.draw();
            if succeeds {
                return (failures, time);
            }
            failures.count += 1;
            failures.time = failures.time.saturating_add(time).min(Duration::LONGEST);
        }
        (Failures { is_given_up: true, ..failures }, Duration::ZERO)
    }

    /// The fates of the attempts of a call that reach its model.
    pub(crate) fn fates(&self, call: CallId, thinking: &CallTime) -> Fates {
        let own = |list: &[Ratio]| {
            list.get(call.agent % list.len().max(1)).copied().unwrap_or(Ratio::NEVER)
        };
        let key = Streams::new(call.seed).key(Stream::Load).branch(BRANCH);
        Fates {
            errors: own(&self.call_errors),
            hangs: own(&self.call_hangs),
            thinking: thinking.clone(),
            timeout: self.call_timeout.unwrap_or_else(|| thinking.span().max),
            key,
            draw: key.branch(call.agent as u64).member(call.number),
        }
    }
}

/// Draws what becomes of each attempt of one call.
#[derive(Clone, Debug)]
pub(crate) struct Fates {
    errors: Ratio,
    hangs: Ratio,
    thinking: CallTime,
    timeout: Duration,
    key: Key,
    draw: Draw,
}

impl Fates {
    /// A call that hangs then takes the longest time.
    pub(crate) fn without_timeout(self) -> Self {
        Self { timeout: Duration::LONGEST, ..self }
    }

    /// Whether the next attempt succeeds, and how long it takes.
    pub(crate) fn draw(&mut self) -> (bool, Duration) {
        // Every attempt takes the same draws, so that its fate does not depend on its time.
        let (is_hanging, is_error) = (self.draw.chance(self.hangs), self.draw.chance(self.errors));
        let takes = self.thinking.draw(&mut self.key.member(self.draw.next_u64()));
        if is_hanging || takes > self.timeout { (false, self.timeout) } else { (!is_error, takes) }
    }
}

/// An agent whose calls always fail would repeat them forever.
fn uncertain<'de, D: serde::Deserializer<'de>>(from: D) -> Result<Vec<Ratio>, D::Error> {
    const MOST: Ratio = Ratio::new(99, 100);
    let all = Vec::<Ratio>::deserialize(from)?;
    match all.iter().find(|ratio| ratio.of(u64::MAX) > MOST.of(u64::MAX)) {
        Some(ratio) => Err(serde::de::Error::custom(format!(
            "{ratio} is more than 99%; for an agent that never answers, write crash=NAME at=0s"
        ))),
        None => Ok(all),
    }
}
