//! The coverage marks of leases.

use sim_core::coverage::CoverageMark;

pub(super) const RENEWED: CoverageMark =
    CoverageMark::named("lease_renewed", "the keeper extended a lease");
pub(super) const EXPIRED: CoverageMark =
    CoverageMark::named("lease_expired", "the lease on an open job expired");
pub(super) const GAVE_UP: CoverageMark =
    CoverageMark::named("holder_gave_up", "a holder stopped before its work was complete");
pub(super) const FENCED: CoverageMark =
    CoverageMark::named("write_fenced", "a write of a former holder was rejected");

pub(super) const ALL: &[CoverageMark] = &[RENEWED, EXPIRED, GAVE_UP, FENCED];
