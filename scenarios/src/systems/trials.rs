//! What was measured of a real system.

use sim_core::fault::{Exit, Fault};
use sim_core::setup::Setup;

/// The measurements of a system. `docs/validation.md` has their method.
#[derive(Debug)]
pub(crate) struct Trials {
    /// The programs, the machine and the cases, in words.
    pub(crate) words: &'static str,
    pub(super) nodes: &'static [u32],
    /// Whether a fault is one of those that were measured.
    pub(super) covers: fn(&Fault) -> bool,
}

impl Trials {
    /// Whether this is a measured size with one measured fault, in one place and without loss.
    pub(crate) fn cover(&self, setup: &Setup) -> bool {
        self.nodes.contains(&setup.nodes)
            && setup.network.regions.len() < 2
            && setup.network.loss.is_never()
            && matches!(&setup.faults[..], [spec] if (self.covers)(&spec.fault))
    }
}

/// A kill, or a silent crash, which these systems notice no sooner and no later.
pub(super) fn is_loss(fault: &Fault) -> bool {
    matches!(fault, Fault::Crash { loss: sim_core::fault::Loss::Nothing, .. })
        && fault.exit() != Exit::Stop
}
