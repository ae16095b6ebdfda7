//! The white-box checker: all agents store the same record, and its results follow from its
//! ballots.

use std::sync::Arc;

use sim_core::checker::{Monitor, Violation};
use sim_core::id::{Cluster, Incarnation, NodeId};

use super::{AgreementStatus, Config, ConsensusBuilder, Ending, Minutes, Round};

/// All agents that ended with a record hold the same.
pub(crate) const ONE_RECORD: &str = "one_record";
/// A record has an outcome, and every round in it says what its ballots come to.
pub(crate) const FAITHFUL_RECORD: &str = "faithful_record";

/// The checker.
#[derive(Clone, Debug)]
pub struct Invariants {
    config: Config,
    cluster: Cluster,
    /// The first record, and whose it was.
    record: Option<(NodeId, Arc<Minutes>)>,
}

impl Invariants {
    pub(super) const fn new(config: Config, cluster: Cluster) -> Self {
        Self { config, cluster, record: None }
    }

    /// What is wrong with a record by itself.
    fn flaw(&self, minutes: &Minutes) -> Option<String> {
        if minutes.standing(&self.config) == AgreementStatus::Open {
            return Some("has no outcome".into());
        }
        let mut before = Minutes { proposals: minutes.proposals.clone(), rounds: Vec::new() };
        for (number, round) in minutes.rounds.iter().enumerate() {
            let table = before.table(&self.config);
            let ballots = round.ballots.clone();
            if *round != Round::close(table, ballots, round.missing, &self.config, self.cluster) {
                return Some(format!("has a round {number} that does not follow from its ballots"));
            }
            before.rounds.push(round.clone());
        }
        None
    }
}

impl Monitor<ConsensusBuilder> for Invariants {
    const INVARIANTS: &'static [&'static str] = &[ONE_RECORD, FAITHFUL_RECORD];

    fn observe(
        &mut self,
        node: NodeId,
        _: Incarnation,
        state: &ConsensusBuilder,
    ) -> Option<Violation> {
        let Some(Ending::Recorded(minutes)) = &state.ended else { return None };
        let Some((first, record)) = &self.record else {
            let flaw = self.flaw(minutes);
            self.record = Some((node, Arc::clone(minutes)));
            return flaw.map(|flaw| Violation {
                property: FAITHFUL_RECORD,
                witness: format!("the record of {node} {flaw}"),
            });
        };
        (record != minutes).then(|| Violation {
            property: ONE_RECORD,
            witness: format!("{first} and {node} stored different records of the rounds"),
        })
    }
}
