//! The messages of the two parties.

use sim_core::message::{Forger, Lie};

use crate::bargaining::negotiation::{self, BYTES};

/// What the sender proposes in a round.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub(crate) struct Message {
    /// The round, from 0.
    pub round: u32,
    /// The outcome, by its place in the domain.
    pub outcome: usize,
    /// Whether it was said before: who is further is asked to help.
    pub again: bool,
}

impl sim_core::message::Message for Message {
    sim_core::kinds!(_ => "proposal");

    fn bytes(&self) -> u32 {
        BYTES
    }

    fn forge(&self, lie: Lie, forger: &mut Forger<'_>) -> Option<Self> {
        let (round, outcome) = negotiation::lie(self.round, self.outcome, lie, forger)?;
        Some(Self { round, outcome, ..*self })
    }
}
