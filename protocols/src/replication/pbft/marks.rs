//! Coverage marks of PBFT: rare states that some run should reach.

use sim_core::coverage::CoverageMark;

/// What a view change is for (section 4.4).
pub(crate) const CERTIFICATE_CARRIED: CoverageMark = CoverageMark::named(
    "certificate_carried",
    "a new view proposed a request that was prepared in an earlier view",
);
/// A gap among what was prepared (section 4.4).
pub(crate) const NULL_REQUEST_FILLED: CoverageMark =
    CoverageMark::named("null_request_filled", "a new view proposed a null request to fill a gap");
/// Who is too far behind fetches the state (thesis, section 5.3).
pub(crate) const STATE_TRANSFERRED: CoverageMark =
    CoverageMark::named("state_transferred", "a replica adopted the certified state of others");

/// All of them.
pub(crate) const MARKS: &[CoverageMark] = &[
    CoverageMark::VIEW_CHANGED,
    CoverageMark::LEADER_CHANGED,
    CERTIFICATE_CARRIED,
    NULL_REQUEST_FILLED,
    STATE_TRANSFERRED,
    CoverageMark::RETRY_ANSWERED,
];
