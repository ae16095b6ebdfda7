//! The model calls of voters: the first one, from which an agent has its opinion, and those of later rounds.
//!
//! They follow from the settings and the seed alone, so the agent that waits for a call and the gauge that charges for it
//! agree without sharing any state.

use sim_core::call_failures::{CallFailures, CallId, Failures};
use sim_core::extras::Extras;
use sim_core::id::{Cluster, NodeId};
use sim_core::providers::{CallResult, Providers, Traffic};
use sim_core::time::{Duration, DurationRange, Time};

use super::panel::ExtraLoad;

const INSTANT: DurationRange = DurationRange::exactly(Duration::ZERO);

/// The call of a later round is repeated until it succeeds. After so many attempts, its provider counts as gone.
const ATTEMPTS_OF_LATER_ROUNDS: u64 = 100;

/// One call of one agent.
#[derive(Clone, Copy)]
pub(super) struct Call {
    /// From the start of its round until the agent has an answer, or gives up.
    pub(super) time: DurationRange,
    pub(super) is_answered: bool,
    /// The attempts that are charged.
    pub(super) paid: u64,
    pub(super) failed: u64,
}

impl Call {
    /// That of an agent which is not asked.
    const NONE: Self = Self { time: INSTANT, is_answered: false, paid: 0, failed: 0 };

    fn after(delay: Duration, failures: Failures, thinking: DurationRange) -> Self {
        let is_answered = !failures.is_given_up;
        let (before, last) =
            (delay.saturating_add(failures.time), if is_answered { thinking } else { INSTANT });
        let time = DurationRange {
            min: last.min.saturating_add(before),
            max: last.max.saturating_add(before),
        };
        Self {
            time,
            is_answered,
            paid: failures.count + u64::from(is_answered),
            failed: failures.count,
        }
    }
}

/// The calls of one run.
#[derive(Default)]
pub(super) struct Calls {
    failures: CallFailures,
    providers: Providers,
    seed: u64,
    agents: u32,
    /// By node: the time of one attempt that succeeds; empty if calls take no time.
    thinking: Vec<DurationRange>,
    /// The agents that are asked one after the other, and the time between them; empty if all are asked at once.
    turns: (Vec<NodeId>, Duration),
}

impl Calls {
    pub(super) fn of(cluster: Cluster, extras: &Extras) -> Self {
        let extra: ExtraLoad = extras.settings();
        let (failures, providers): (CallFailures, Providers) =
            (extras.settings(), extras.settings());
        Self {
            providers: providers.in_effect(&failures),
            failures,
            seed: extras.seed(),
            agents: cluster.n,
            thinking: extra.thinking(cluster, extras.seed()),
            turns: (extra.ask, extra.ask_next_after.unwrap_or_default()),
        }
    }

    pub(super) fn can_fail(&self) -> bool {
        self.failures.agents() > 0 || self.providers.apply()
    }

    /// Whether each agent has its opinion after one attempt.
    pub(super) fn are_plain(&self) -> bool {
        !self.can_fail() && self.turns.0.is_empty()
    }

    /// How long after the question an agent is asked; `None` if it never is.
    pub(super) fn asked_after(&self, node: NodeId) -> Option<Duration> {
        let (order, pause) = &self.turns;
        let turn = if order.is_empty() { 0 } else { order.iter().position(|it| *it == node)? };
        Some(
            Duration::from_nanos(pause.as_nanos().saturating_mul(turn as u64))
                .min(Duration::LONGEST),
        )
    }

    /// By node: the time until it has an opinion, or gives up; empty if calls take no time.
    pub(super) fn times(&self) -> Vec<DurationRange> {
        if self.thinking.is_empty() && self.turns.0.is_empty() && !self.providers.apply() {
            return Vec::new();
        }
        self.of_round(0, None).iter().map(|call| call.time).collect()
    }

    /// The delay and the thinking time of an agent's call after so many rounds.
    fn plan(&self, node: NodeId, rounds: u64) -> Option<(Duration, DurationRange)> {
        let delay = self.asked_after(node)?;
        let thinking = self.thinking.get(node.index()).copied().unwrap_or(INSTANT);
        Some((if rounds == 0 { delay } else { Duration::ZERO }, thinking))
    }

    /// By node: its call after so many rounds. Unless its `start` is given, a round begins when the one before has all
    /// its answers.
    pub(super) fn of_round(&self, rounds: u64, start: Option<Time>) -> Vec<Call> {
        let nodes = || (0..self.agents).map(NodeId);
        if !self.providers.apply() {
            return nodes().map(|node| self.independent(node, rounds)).collect();
        }

        // The earlier rounds have used up a part of the rate limits.
        let mut traffic = Traffic::new(self.providers.clone(), self.failures.clone(), self.seed);
        let (mut begins, mut results) = (Time::ZERO, Vec::<CallResult>::new());
        for number in 0..=rounds {
            let answers = results.iter().filter(|it| it.is_answered).map(|it| it.ends);
            begins = start.filter(|_| number == rounds).unwrap_or(answers.fold(begins, Time::max));

            let plan = |node| self.plan(node, number).map(|(delay, time)| (begins + delay, time));
            let attempts = if number == 0 {
                self.failures.attempts_of_voter()
            } else {
                ATTEMPTS_OF_LATER_ROUNDS
            };
            results = traffic.round(number, &Vec::from_iter(nodes().map(plan)), attempts);
        }

        let mut calls = Vec::new();
        for result in results {
            calls.push(Call {
                time: DurationRange::exactly(result.ends.max(begins).since(begins)),
                is_answered: result.is_answered,
                paid: result.failed - result.refused + u64::from(result.is_answered),
                failed: result.failed,
            });
        }
        calls
    }

    /// A call that depends on no other.
    fn independent(&self, node: NodeId, rounds: u64) -> Call {
        let Some((delay, thinking)) = self.plan(node, rounds) else { return Call::NONE };
        let call = CallId { seed: self.seed, agent: node.index(), number: rounds };
        let failures = if rounds == 0 {
            self.failures.before_opinion(call, Some(thinking))
        } else {
            self.failures.before_success(call, Some(thinking))
        };
        Call::after(delay, failures, thinking)
    }

    fn time_of(&self, node: NodeId, round: u64, start: Option<Time>) -> Option<DurationRange> {
        self.thinking.get(node.index())?;
        let rounds = round.saturating_sub(1);
        if !self.providers.apply() {
            return Some(self.independent(node, rounds).time);
        }
        let call = self.of_round(rounds, start)[node.index()];
        Some(if call.is_answered { call.time } else { DurationRange::exactly(Duration::LONGEST) })
    }
}

/// The time that an agent thinks about a later round, counted from 1; `None` if calls take no time.
pub fn time_of_round(
    node: NodeId,
    round: u64,
    cluster: Cluster,
    extras: &Extras,
) -> Option<DurationRange> {
    Calls::of(cluster, extras).time_of(node, round, None)
}

/// The same for a round that begins `now`, which matters if a provider can refuse calls.
pub fn time_of_round_at(
    now: Time,
    (node, round): (NodeId, u64),
    cluster: Cluster,
    extras: &Extras,
) -> Option<DurationRange> {
    Calls::of(cluster, extras).time_of(node, round, Some(now))
}
