//! Corrections: the fixes of the third release that change runs.
//!
//! The list is frozen. A new scenario has all of them, and what an earlier release stored keeps those it had.
//! Fixes of protocol bugs apply to every run, whether or not they are listed.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A repair that changes the events of runs, their metrics, or which runs a sweep makes.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum Correction {
    /// Every node that a fault names is struck; only profiles keep to what the protocol tolerates.
    NamedTargets,
    /// Each region has as many clients as the others, whatever its name, and a client that does not retry
    /// follows redirects.
    EvenClients,
    /// A run is measured over the time of its load, and a fault that changes nothing makes it no longer.
    MeasuredSpan,
    /// A value in a file ends an axis over the same setting that the file inherits.
    OwnValues,
    /// After a restart, an agent of `secure-messaging` has its earlier actions recorded that were not. Always applied.
    LastingRecords,
    /// Whoever was elected has a quorum, also in protocols that do not announce it: `first_leader_ms` counts it.
    ElectedLeaders,
    /// A message to oneself takes no processing time, and a signature is verified once.
    CostsOnce,
    /// A leader of Multi-Paxos proposes again what takes longer than others did, and not all that is open.
    MeasuredRepeats,
    /// In Viewstamped Replication, votes from before a disk was lost do not count after it. Always applied.
    CountedLives,
    /// Protocols do what their papers say, and safety assumes what they say of clocks and requests, where earlier
    /// builds did not.
    AsPublished,
    /// Data files are read whole: with loss, jitter and directions, with delays as measured, and without totals.
    /// Given requests that protocol and checker would understand differently are refused.
    WholeFiles,
}

impl Correction {
    /// All corrections of this build.
    pub const ALL: [Self; 11] = [
        Self::NamedTargets,
        Self::EvenClients,
        Self::MeasuredSpan,
        Self::OwnValues,
        Self::LastingRecords,
        Self::ElectedLeaders,
        Self::CostsOnce,
        Self::MeasuredRepeats,
        Self::CountedLives,
        Self::AsPublished,
        Self::WholeFiles,
    ];
}

/// Corrections as a set, since protocols ask for them at each message.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Corrections(u32);

impl Corrections {
    pub(crate) fn of(corrections: &[Correction]) -> Self {
        Self(corrections.iter().fold(0, |set, it| set | 1 << *it as u32))
    }

    #[inline]
    pub(crate) const fn has(self, correction: Correction) -> bool {
        self.0 & 1 << correction as u32 != 0
    }
}
