//! The conditions under which coordinators are compared. A condition has a case for each agent or provider that it can
//! hit, since a fixed victim would favour the coordinators that do not depend on it.

use serde_json::{Value as Json, json};
use sim_core::id::NodeId;
use sim_core::time::Duration;

use super::TeamJob;
use super::coordinators::{Coordinator, RAFT, SINGLE, Work};
use super::lineup::Lineup;
use crate::base::diagnostic::clean;
use crate::base::key;
use crate::team::liars::STRATEGY;
use crate::team::providers::DOWN;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Condition {
    NoFault,
    Crash,
    Partition,
    ProviderDown,
    Liar,
}

/// One configuration of a condition.
pub(super) struct ConditionCase {
    /// The name of the agent or the provider that the fault hits.
    pub(super) target: Option<String>,
    pub(super) strategy: Option<String>,
    pub(super) settings: Vec<(String, Json)>,
}

impl ConditionCase {
    pub(super) fn label(&self) -> String {
        match (&self.target, &self.strategy) {
            (Some(target), Some(strategy)) => format!("{target} ({strategy})"),
            (Some(target), None) => target.clone(),
            (None, _) => "nobody".to_owned(),
        }
    }
}

impl Condition {
    pub(super) fn all(lineup: &Lineup) -> Vec<Self> {
        let mut all = vec![Self::NoFault, Self::Crash, Self::Partition];
        all.extend((!lineup.team.providers().is_empty()).then_some(Self::ProviderDown));
        all.push(Self::Liar);
        all
    }

    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::NoFault => "no fault",
            Self::Crash => "crash",
            Self::Partition => "partition",
            Self::ProviderDown => "provider down",
            Self::Liar => "liar",
        }
    }

    /// Its words in a sentence.
    pub(super) const fn phrase(self) -> &'static str {
        match self {
            Self::NoFault => "without a fault",
            Self::Crash => "after a crash",
            Self::Partition => "in a partition",
            Self::ProviderDown => "with a provider down",
            Self::Liar => "with a liar",
        }
    }

    /// A decision has its fault from the start. Shared state gets it after a third of the work. A partition or an outage
    /// then ends after another third, since copies that stay apart have no final value.
    pub(super) fn cases(self, coordinator: &Coordinator, lineup: &Lineup) -> Vec<ConditionCase> {
        let third = Duration::from_nanos(lineup.work_time().as_nanos() / 3);
        let length = (lineup.job == TeamJob::SharedState).then_some(third);
        let setting = |path: &str, value: Json| (path.to_owned(), value);
        let of_agent = |agent: NodeId, kind: &str, strategy: Option<&String>| {
            let mut fault =
                json!({ "kind": kind, "target": agent, "at": length.unwrap_or_default() });
            if let (Self::Partition, Some(length)) = (self, length) {
                fault["for"] = json!(length);
            }

            let mut settings = vec![setting("fault", json!([fault]))];
            settings.extend(strategy.map(|name| setting(STRATEGY, json!(name))));
            // The loss of a follower would show nothing, so the agent that the fault hits leads first.
            settings.extend(
                (coordinator.mechanism == RAFT)
                    .then(|| setting(key::FIRST_LEADER.path, json!(agent.0))),
            );
            ConditionCase {
                target: Some(lineup.name(agent)),
                strategy: strategy.cloned(),
                settings,
            }
        };

        let agents: Vec<NodeId> = match (&coordinator.found, coordinator.work) {
            (Some(found), _) => found.victims(self == Self::Liar),
            (_, Work::OneAnswer) => {
                // The substitute matters only if the best agent can be late.
                let is_asked =
                    coordinator.name != SINGLE && lineup.may_be_late(lineup.best_two()[0]);
                lineup.best_two()[..=usize::from(is_asked)].to_vec()
            }
            _ => lineup.victims(),
        };
        let mut cases = Vec::new();
        match self {
            Self::NoFault => cases.push(ConditionCase {
                target: None,
                strategy: None,
                settings: vec![setting("fault", json!([]))],
            }),
            Self::Crash | Self::Partition => {
                cases.extend(agents.iter().map(|agent| of_agent(*agent, self.name(), None)));
            }
            Self::Liar => {
                // Only the user's code hears the agents of such a design, so a liar can do no worse than to be wrong.
                let is_tried = |strategy: &&String| {
                    coordinator.found.is_none()
                        || lineup.strategies.len() == 1
                        || *strategy == "wrong"
                };
                for agent in agents {
                    let strategies = lineup.strategies.iter().filter(is_tried);
                    cases.extend(strategies.map(|it| of_agent(agent, "lie", Some(it))));
                }
            }
            Self::ProviderDown => {
                for provider in lineup.team.providers() {
                    let mut settings =
                        vec![setting("fault", json!([])), setting(DOWN, json!(provider))];
                    for path in [key::DOWN_AT.path, key::DOWN_FOR.path] {
                        settings.extend(length.map(|time| setting(path, json!(time))));
                    }
                    cases.push(ConditionCase {
                        target: Some(clean(provider)),
                        strategy: None,
                        settings,
                    });
                }
            }
        }
        cases
    }
}
