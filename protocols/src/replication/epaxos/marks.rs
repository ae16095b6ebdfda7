//! Coverage marks of EPaxos.

use sim_core::coverage::CoverageMark;

/// The slow path.
pub(crate) const SLOW_PATH: CoverageMark = CoverageMark::named(
    "slow_path",
    "replicas knew different dependencies of a command, which took a second round trip",
);
/// A cycle of dependencies.
pub(crate) const CYCLE_EXECUTED: CoverageMark = CoverageMark::named(
    "cycle_executed",
    "commands that depend on each other were executed in order of their sequence numbers",
);
/// A replica recovered a command of another one.
pub(crate) const COMMAND_RECOVERED: CoverageMark =
    CoverageMark::named("command_recovered", "a replica committed a command of another replica");
/// A recovery found nothing that could have been committed.
pub(crate) const INSTANCE_VOIDED: CoverageMark = CoverageMark::named(
    "instance_voided",
    "a recovery committed no command, and its replica had to propose it again",
);
/// A recovery waits for that of a conflicting command.
pub(crate) const RECOVERY_WAITED: CoverageMark = CoverageMark::named(
    "recovery_waited",
    "a recovery had to wait for the outcome of a conflicting command",
);

/// All of them.
pub(crate) const MARKS: &[CoverageMark] = &[
    SLOW_PATH,
    CYCLE_EXECUTED,
    COMMAND_RECOVERED,
    INSTANCE_VOIDED,
    RECOVERY_WAITED,
    CoverageMark::RETRY_ANSWERED,
];
