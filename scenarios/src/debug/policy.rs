//! What a search may do to the code under test, and what it can see of it.

use sim_core::fault::{Exit, Fault, FaultKind as Kind};
use sim_core::simulation::Entry;
use sim_core::target::Target;

use crate::base::registry;
use crate::load::point::Point;

/// The rules by which cases are drawn, replayed and shrunk for one kind of code.
pub(crate) struct Policy {
    /// Kinds of fault that cannot be injected.
    pub(crate) unsupported: &'static [Kind],
    /// Kinds that are drawn only if a test names them, whatever the contract says.
    pub(crate) on_request: &'static [Kind],
    /// Whether the kernel knows the messages, records and roles of the nodes. Audits need that, and so do faults that
    /// choose among them.
    pub(crate) sees_inside: bool,
    /// Whether crashes are aimed at single writes and syncs, which are then the only marks.
    pub(crate) aims_at_disk: bool,
    /// Whether a contract says how many nodes may stay down. Without one, every crash must end.
    pub(crate) allows_permanent_crashes: bool,
    /// Whether a case is measured by its requests first. Periodic ticks can outnumber their events by far.
    pub(crate) shrinks_requests_first: bool,
}

impl Policy {
    /// A state machine that implements `Protocol`.
    const PROTOCOL: Self = Self {
        unsupported: &[],
        on_request: &[],
        sees_inside: true,
        aims_at_disk: false,
        allows_permanent_crashes: true,
        shrinks_requests_first: false,
    };

    /// Async code that knows nothing of Synod.
    const HOSTED: Self = Self {
        unsupported: &[
            Kind::Corrupt,
            Kind::Surge,
            Kind::ClientCrash,
            Kind::RequestTwice,
            Kind::Rollback,
            Kind::DiskCorrupt,
        ],
        on_request: &[Kind::Wipe, Kind::DiskLie],
        sees_inside: false,
        aims_at_disk: true,
        allows_permanent_crashes: false,
        shrinks_requests_first: true,
    };

    pub(crate) fn of(entry: &Entry) -> &'static Self {
        if registry::declared(entry, "x-hosted") == true { &Self::HOSTED } else { &Self::PROTOCOL }
    }

    /// Refuses a written fault that would not do what its words say.
    pub(crate) fn check(&self, fault: &Fault) -> Result<(), String> {
        let is_role = |target: &Target| {
            matches!(target, Target::Leader | Target::Followers | Target::LeaderRegion)
        };
        let is_special_crash =
            fault.exit() != Exit::Silent || matches!(fault, Fault::Crash { keeps: Some(_), .. });

        let reason = if self.unsupported.contains(&fault.kind()) {
            "this kind needs a `Protocol`"
        } else if !self.sees_inside && is_special_crash {
            "their only crash is a power failure; write crash=n0"
        } else if !self.sees_inside && fault.targets().iter().any(is_role) {
            "Synod does not know their leader; name a node, or `random`"
        } else {
            return Ok(());
        };
        Err(format!("`{fault}` does not apply to closures: {reason}"))
    }

    /// The number of faults that never end and that no contract accounts for. Correct code may stall under them.
    pub(crate) fn endless_faults(&self, point: &Point) -> usize {
        let mut count = 0;
        for spec in &point.simulation.setup().faults {
            let kind = spec.fault.kind();
            let is_crash = kind.info().knobs.contains(&"restart_after");
            let must_end = if is_crash { !self.allows_permanent_crashes } else { kind.lasts() };
            count += usize::from(must_end && spec.lasts.is_none());
        }
        count
    }
}
