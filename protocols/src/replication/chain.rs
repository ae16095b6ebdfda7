//! What Tendermint and Mysticeti share beside the [ordering layer](super::ordering), and the parts of that
//! layer that appear in their types.

use sim_core::id::{Cluster, NodeId};

pub use super::ordering::client::{Client, Reply};
pub(crate) use super::ordering::invariants::COMMITTED_AGREEMENT;
pub use super::ordering::invariants::{CERTIFICATE_UNIQUENESS, Invariants, Milestone};
pub(crate) use super::ordering::transactions::Transactions;

/// When a replica that hears nothing asks another whether it missed something. Nobody else can know that it
/// did, if the last request came while it was cut off.
#[derive(Clone, Copy, Debug, Hash, Default)]
pub(crate) struct IdlePoll {
    looks: u32,
    asked: u32,
}

impl IdlePoll {
    /// It asks at the second, fourth, eighth look, and then once in so many. Before the first there was progress.
    const RAREST: u32 = 16;

    /// There was progress.
    pub(crate) const fn reset(&mut self) {
        self.looks = 0;
    }

    /// Some time passed in silence. Returns whom to ask, the others in turn.
    pub(crate) fn look(&mut self, me: NodeId, cluster: Cluster) -> Option<NodeId> {
        self.looks = self.looks.saturating_add(1);
        let is_due = self.looks > 1 && self.looks.is_power_of_two() && self.looks < Self::RAREST
            || self.looks.is_multiple_of(Self::RAREST);
        if !is_due || cluster.n < 2 {
            return None;
        }
        self.asked = self.asked.wrapping_add(1);
        cluster.others(me).nth(self.asked as usize % (cluster.n as usize - 1))
    }
}
