//! What a search may do to the code under test, and what it can see of it.

use sim_core::fault::{Exit, Fault, FaultKind as Kind, FaultSpec, IncidentKind, When};
use sim_core::protocol_event::ProtocolEventKind as Event;
use sim_core::simulation::Entry;
use sim_core::target::Target;
use sim_core::time::Duration;

use crate::base::key;
use crate::load::point::Point;

pub(crate) const KILL: &str = "kill";
pub(crate) const RESET: &str = "reset";
pub(crate) const STOP: &str = "stop";

pub(crate) const NO_SIGNALS: &str = "only programs get signals; write `kill`";

/// The rules by which cases are drawn, replayed and shrunk for one kind of code.
pub(crate) struct Policy {
    /// Kinds of fault that cannot be injected.
    pub(crate) unsupported: &'static [Kind],
    /// Kinds that are drawn only if a test names them, whatever the contract says.
    pub(crate) on_request: &'static [Kind],
    /// The values of a crash's `how` that are kinds of their own: a test names them, and shrinking keeps them.
    pub(crate) exits: &'static [&'static str],
    /// Settings that a saved case does not get if it is older than they are, because its failure may depend on that.
    pub(crate) later_settings: &'static [&'static str],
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
        exits: &[],
        later_settings: &[],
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
        exits: &[KILL, RESET, STOP],
        later_settings: &[key::TEARING.path],
        sees_inside: false,
        aims_at_disk: true,
        allows_permanent_crashes: false,
        shrinks_requests_first: true,
    };

    pub(crate) fn of(entry: &Entry) -> &'static Self {
        if entry.traits.is_machine { &Self::HOSTED } else { &Self::PROTOCOL }
    }

    /// The kind of a fault, as a test names it.
    pub(crate) fn name(&self, fault: &Fault) -> &'static str {
        match fault {
            Fault::Request(incident) => incident.kind.name(),
            _ if self.exits.contains(&fault.name()) => fault.name(),
            _ => fault.kind().name(),
        }
    }

    /// All kinds that a test can name, unless it has a job.
    pub(crate) fn names(&self) -> impl Iterator<Item = &'static str> {
        let kinds = Kind::ALL
            .iter()
            .filter(|info| info.kind != Kind::Incident && !self.unsupported.contains(&info.kind));
        self.exits.iter().copied().chain(kinds.map(|info| info.name))
    }

    /// Those of a job: its incidents, and a power failure.
    pub(crate) fn names_of_job() -> impl Iterator<Item = &'static str> {
        IncidentKind::ALL.into_iter().map(|(_, name)| name).chain([Kind::Crash.name()])
    }

    /// Refuses a written fault that would not do what its words say.
    pub(crate) fn check(&self, spec: &FaultSpec, point: &Point) -> Result<(), String> {
        let (fault, programs) = (&spec.fault, point.simulation.programs());
        let is_role = |target: &Target| {
            matches!(target, Target::Leader | Target::Followers | Target::LeaderRegion)
        };

        let needs_leader = fault.targets().iter().any(is_role)
            || matches!(spec.when, When::On { landmark: Event::Leader | Event::Follower, .. });

        let reason = if self.unsupported.contains(&fault.kind()) {
            "this kind needs a `Protocol`"
        } else if fault.kind() == Kind::Incident && !point.has_job() {
            "an incident hits a request of a [job], and there is none"
        } else if !self.sees_inside && fault.exit() == Exit::Stop && !self.is_slow(point) {
            NO_SIGNALS
        } else if !self.sees_inside && matches!(fault, Fault::Crash { keeps: Some(_), .. }) {
            "their files draw their own losses; remove `keeps`"
        } else if fault.kind() == Kind::Operate && programs.is_none() {
            "only a file of machines has an operator"
        } else if !self.sees_inside && spec.matches.is_some() && programs.is_none() {
            "only a file of machines can wait for a line"
        } else if !self.sees_inside && needs_leader && programs.is_none() {
            "Synod does not know their leader; name a node, or `random`"
        } else if needs_leader && programs.is_some_and(|it| !it.knows_leader()) {
            "Synod does not know their leader; name a host, or give the line that a new leader prints, as in leader=\"became leader\""
        } else {
            return Ok(());
        };
        Err(format!("`{fault}` does not apply to closures or programs: {reason}"))
    }

    /// Whether its runs start real processes, so that only a few seeds can be tried.
    pub(crate) fn is_slow(&self, point: &Point) -> bool {
        let facts = point.simulation.facts();
        facts.slowness > 1 || !self.sees_inside && facts.starts_processes
    }

    /// The time before which no fault is drawn, because the nodes of a test are still setting themselves up.
    pub(crate) fn start_up(&self, point: &Point) -> Duration {
        if self.sees_inside {
            return Duration::ZERO;
        }
        point.get(key::START_UP).unwrap_or_default()
    }

    /// The number of faults that may begin within that time.
    pub(crate) fn early_faults(&self, point: &Point) -> usize {
        let (start_up, faults) = (self.start_up(point), &point.simulation.setup().faults);
        faults
            .iter()
            .filter(|spec| matches!(spec.when, When::At(range) if range.min < start_up))
            .count()
    }

    /// The number of faults that never end and that no contract accounts for. Correct code may stall under them.
    pub(crate) fn endless_faults(&self, point: &Point) -> usize {
        let mut count = 0;
        for spec in &point.simulation.setup().faults {
            let kind = spec.fault.kind();
            let is_crash = kind.info().knobs.contains(&"restart_after");
            let must_end = if is_crash {
                !self.allows_permanent_crashes
            } else {
                kind.lasts() && kind != Kind::Incident
            };
            count +=
                usize::from(must_end && spec.lasts.is_none() && spec.fault.exit() != Exit::Reset);
        }
        count
    }
}
