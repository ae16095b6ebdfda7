//! Whom a vote asks, and when: all agents at once, or some after others.
//!
//! A fallback, a panel and a cascade are all groups that are asked in turn. A group is asked only if the answers so far do
//! not settle the question.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::id::NodeId;
use sim_core::time::Duration;

use super::Choice;
use super::Load;

/// An agent, or a list of agents that are asked together.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "an agent such as n0, or a list of agents")]
#[schemars(inline)]
pub enum Turn {
    Agent(NodeId),
    Group(Vec<NodeId>),
}

impl Turn {
    pub(super) fn agents(&self) -> &[NodeId] {
        match self {
            Self::Agent(agent) => std::slice::from_ref(agent),
            Self::Group(agents) => agents,
        }
    }
}

/// Whether the turns are written as groups. The agent that counts then ends the vote when one answer leads.
pub(super) fn are_groups(turns: &[Turn]) -> bool {
    turns.iter().any(|turn| matches!(turn, Turn::Group(_)))
}

/// Whether one answer leads all others by as many as the first group has agents.
pub(super) fn has_lead(turns: &[Turn], answers: impl Iterator<Item = Choice>) -> bool {
    let mut counts = [0_usize; 256];
    for answer in answers {
        counts[answer.index()] += 1;
    }

    let [mut most, mut second] = [0; 2];
    for count in counts {
        second = second.max(count.min(most));
        most = most.max(count);
    }
    most - second >= turns[0].agents().len()
}

/// How far a vote in groups has come.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Progress {
    /// No group has settled the question, and the last one has not answered.
    Open,
    /// The ballots that have arrived decide.
    Settled,
    /// Nobody else will be asked, so the vote goes on like any other.
    LastGroup,
}

/// How far a vote has come with these ballots, of which a blank one has no choice, after it has `waited` so long. `None`
/// unless it asks groups.
pub fn progress(
    load: &Load,
    ballots: &[(NodeId, Option<Choice>)],
    waited: Duration,
) -> Option<Progress> {
    if !are_groups(&load.ask) {
        return None;
    }
    let has_voted = |agent: &NodeId| ballots.iter().any(|(voter, _)| voter == agent);
    let is_complete = |turn: &Turn| turn.agents().iter().all(has_voted);
    let turns = &load.ask;
    let Some(latest) = turns.iter().rposition(|turn| turn.agents().iter().any(has_voted)) else {
        return Some(Progress::Open);
    };

    // A ballot can overtake those of an earlier group, which are given up only after their time.
    let silent = turns[..latest].iter().filter(|turn| !is_complete(turn)).count() as u64;
    let patience =
        load.ask_next_after.unwrap_or(Duration::LONGEST).as_nanos().saturating_mul(silent);
    let is_over = is_complete(&turns[latest]) && waited.as_nanos() >= patience;

    let is_last = latest + 1 == turns.len();
    Some(if is_over && (is_last || has_lead(turns, ballots.iter().filter_map(|it| it.1))) {
        Progress::Settled
    } else if is_last {
        Progress::LastGroup
    } else {
        Progress::Open
    })
}
