//! Deviants: a share of the agents that behaves differently from the others.
//!
//! So a sweep can ask what each rule makes of more and more of them, with one number to turn.

use super::agents::by_node;
use super::behavior::AgentBehavior;
use super::{Case, Choice, Load, Opinion, WORTH_MAX};
use crate::algorithms::election::OPTIONS_MAX;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::id::{Cluster, NodeId};
use sim_core::rng::Ratio;

/// Agents that behave differently: the last ones, a share of all agents rounded down.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Deviants {
    /// Share of all agents.
    pub share: Ratio,
    /// Behaviour of these agents.
    pub conduct: AgentBehavior,
}

impl Load {
    /// How the agent at `node` comes to say what it says.
    pub(super) fn conduct(&self, node: NodeId, cluster: Cluster) -> AgentBehavior {
        let deviant = self.deviants.as_ref().filter(|deviants| {
            let others = u64::from(cluster.n) - deviants.share.of(cluster.n.into());
            u64::from(node.0) >= others
        });
        let listed = || by_node(&self.conduct, node).copied().unwrap_or_default();
        deviant.map_or_else(listed, |deviants| deviants.conduct)
    }
}

impl Case {
    /// Lets these agents vote for the wrong option with the most support. Where no option is correct, they vote against
    /// the one that most agents would have said.
    ///
    /// An agent that only inverts its own opinion helps the team whenever it is mistaken.
    pub(super) fn mislead(&mut self, liars: &[NodeId]) {
        let options = self.agents[0].says.favourite().of();
        let leader = |except: Option<Choice>, absent: &[NodeId]| {
            let mut support = vec![0_u32; options.into()];
            for (node, agent) in (0..).map(NodeId).zip(&self.agents) {
                if !absent.contains(&node) && !agent.says.abstains() {
                    support[agent.says.favourite().index()] += 1;
                }
            }
            let others = Choice::all(options).filter(|option| Some(*option) != except);
            others.min_by_key(|option| std::cmp::Reverse(support[option.index()]))
        };
        let right = self.truth.or_else(|| leader(None, &[])).expect("a vote has an option");
        let Some(wrong) = leader(Some(right), liars) else { return };

        let says = if usize::from(options) <= OPTIONS_MAX {
            let mut worth = vec![1; options.into()];
            (worth[wrong.index()], worth[right.index()]) = (WORTH_MAX, 0);
            Opinion::valuing(&worth)
        } else {
            Opinion::plain(wrong)
        };
        for liar in liars {
            let agent = &mut self.agents[liar.index()];
            (agent.conduct, agent.says) = (AgentBehavior::Lying, says);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_share_of_the_agents_deviates_and_the_others_do_as_listed() {
        for (percent, count) in [(0, 0), (20, 2), (29, 2), (50, 5), (100, 10)] {
            let share = Ratio::new(percent, 100);
            let load = Load {
                conduct: vec![AgentBehavior::Abstaining],
                deviants: Some(Deviants { share, conduct: AgentBehavior::Lying }),
                ..Load::default()
            };
            let conduct = |node| load.conduct(NodeId(node), Cluster { n: 10 });
            let deviate = (0..10).filter(|node| conduct(*node) == AgentBehavior::Lying);
            assert_eq!(deviate.collect::<Vec<_>>(), (10 - count..10).collect::<Vec<_>>());
            let others = (0..10 - count).map(conduct);
            assert!(others.into_iter().all(|conduct| conduct == AgentBehavior::Abstaining));
        }
    }
}
