//! The coverage marks of primary-backup replication.

use sim_core::coverage::CoverageMark;

pub(super) const REPLACED: CoverageMark =
    CoverageMark::named("leader_replaced", "the controller promoted a replica");
pub(super) const RESUMED: CoverageMark =
    CoverageMark::named("primary_resumed", "a restarted primary kept its role");
pub(super) const LAGGED: CoverageMark =
    CoverageMark::named("backup_lagged", "the primary asked to drop a backup from the in-sync set");
pub(super) const JOINED: CoverageMark =
    CoverageMark::named("backup_joined", "the primary asked to add a backup to the in-sync set");
pub(super) const DIVERGED: CoverageMark =
    CoverageMark::named("backup_truncated", "a backup dropped entries that the primary lacks");
pub(super) const SENTINELS_SPLIT: CoverageMark = CoverageMark::named(
    "sentinels_split",
    "a Sentinel gave up an election in which another got votes",
);

pub(super) const ALL: &[CoverageMark] = &[
    REPLACED,
    RESUMED,
    LAGGED,
    JOINED,
    DIVERGED,
    CoverageMark::RETRY_ANSWERED,
    CoverageMark::LOCAL_READ,
    SENTINELS_SPLIT,
];
