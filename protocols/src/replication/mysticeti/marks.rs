//! Coverage marks of Mysticeti: rare states that some run should reach.

use sim_core::coverage::CoverageMark;

/// The direct decision rule, where a leader failed.
pub(crate) const LEADER_SKIPPED: CoverageMark =
    CoverageMark::named("leader_skipped", "a quorum did not vote for the block of a leader");
/// The indirect decision rule, where there is a certificate.
pub(crate) const COMMITTED_INDIRECTLY: CoverageMark = CoverageMark::named(
    "committed_indirectly",
    "a later leader's block decided that the block of an earlier one is committed",
);
/// The indirect decision rule, where there is none.
pub(crate) const SKIPPED_INDIRECTLY: CoverageMark = CoverageMark::named(
    "skipped_indirectly",
    "a later leader's block decided that an earlier leader is skipped",
);
/// A fork in the chain of one replica.
pub(crate) const EQUIVOCATION_SEEN: CoverageMark = CoverageMark::named(
    "equivocation_seen",
    "a replica received two blocks of one author and round",
);
/// A block that was lost, or sent to others only.
pub(crate) const BLOCK_FETCHED: CoverageMark =
    CoverageMark::named("block_fetched", "a replica asked for a block that others refer to");

/// All of them.
pub(crate) const MARKS: &[CoverageMark] = &[
    CoverageMark::VIEW_CHANGED,
    CoverageMark::LEADER_CHANGED,
    LEADER_SKIPPED,
    COMMITTED_INDIRECTLY,
    SKIPPED_INDIRECTLY,
    EQUIVOCATION_SEEN,
    BLOCK_FETCHED,
    CoverageMark::RETRY_ANSWERED,
];
