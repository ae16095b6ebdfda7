//! Coverage marks of Raft: rare states that some run should reach.

use sim_core::coverage::CoverageMark;

/// The case of the paper's Figure 8, on its good side (§5.4.2).
pub(crate) const OLD_TERM_COMMITTED: CoverageMark = CoverageMark::named(
    "old_term_committed",
    "a leader committed entries of an earlier term by committing one of its own",
);

/// The members that an operator wanted, or a step towards them.
pub(crate) const MEMBERS_CHANGED: CoverageMark =
    CoverageMark::named("members_changed", "a change of the cluster's members was committed");

/// What a client wrote goes when it is silent.
pub(crate) const KEYS_EXPIRED: CoverageMark =
    CoverageMark::named("keys_expired", "keys were deleted at the end of their time to live");

/// A follower was so far behind that the leader had dropped what it lacked.
pub(crate) const SNAPSHOT_INSTALLED: CoverageMark = CoverageMark::named(
    "snapshot_installed",
    "a follower took over a snapshot of the leader's state",
);

/// A leader that left named its successor.
pub(crate) const LEADERSHIP_TRANSFERRED: CoverageMark =
    CoverageMark::named("leadership_transferred", "a leader that left had another server elected");

/// A client need not ask the leader.
pub(crate) const FOLLOWER_READ: CoverageMark = CoverageMark::named(
    "follower_read",
    "a server that did not lead answered a read from its state",
);

/// A server that lags or is cut off answers no reads.
pub(crate) const STATE_TOO_OLD: CoverageMark = CoverageMark::named(
    "state_too_old",
    "a server passed a read on, as its state could be older than `max_staleness`",
);

/// All of them.
pub(crate) const MARKS: &[CoverageMark] = &[
    CoverageMark::LEADER_CHANGED,
    CoverageMark::SPLIT_VOTE,
    CoverageMark::CONFLICT_TRUNCATED,
    CoverageMark::RETRY_ANSWERED,
    OLD_TERM_COMMITTED,
    MEMBERS_CHANGED,
    KEYS_EXPIRED,
    SNAPSHOT_INSTALLED,
    LEADERSHIP_TRANSFERRED,
    FOLLOWER_READ,
    STATE_TOO_OLD,
];
