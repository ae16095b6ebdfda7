//! The recovery point: which acknowledged writes the faults of a configuration lose, or can lose.

use records::aggregate::Aggregate;
use sim_core::fault::{self, Exit, Fault, FaultSpec, When};
use sim_core::meaning::Described;
use sim_core::placement::Placement;
use sim_core::target::Target;
use sim_core::time::Duration;

use super::samples::{largest, observations};
use crate::base::key;
use crate::load::copies::{Copies, Nodes, leader};
use crate::load::point::Point;

pub(crate) const LOST_WRITES: &str = Described::LOST_WRITES.metric.name;
pub(crate) const LOST_SPAN: &str = Described::LOST_SPAN.metric.name;
pub(crate) const FAILOVER: &str = "failover_ms";

/// The acknowledged writes that are lost, from the best to the worst.
#[derive(Clone, Copy, PartialEq, PartialOrd, Debug)]
pub(crate) enum Loss {
    None,
    /// Those within the replication lag, whether or not a run had one there.
    Lag(f64),
    Span {
        millis: f64,
        writes: f64,
    },
    All,
}

impl Loss {
    pub(crate) fn of(point: &Point, aggregate: &Aggregate) -> Self {
        let [writes, millis] = [LOST_WRITES, LOST_SPAN].map(|metric| largest(aggregate, metric));
        // Nothing is known of real programs but what their runs have shown.
        if point.simulation.programs().is_some() {
            return if writes > 0.0 { Self::Span { millis, writes } } else { Self::None };
        }
        let copies = Copies::of(point);
        let lag = copies.lag.as_millis_f64().max(f64::MIN_POSITIVE);

        let faults = &point.simulation.setup().faults;
        let has_restart = faults.iter().any(|spec| matches!(spec.fault, Fault::Restart { .. }));
        let is_for_good = |spec: &FaultSpec| spec.lasts.is_none() && !has_restart;
        let crashed = |is_among: &dyn Fn(&FaultSpec) -> bool| {
            let targets = faults.iter().flat_map(|spec| match &spec.fault {
                Fault::Crash { target, .. } if is_among(spec) => &target.0[..],
                _ => &[],
            });
            Nodes::of(point, targets)
        };
        if copies.are_all_among(&crashed(&is_for_good)) {
            return Self::All;
        }

        // Only nodes that fail together count together: between two faults, the others catch up.
        let mut is_exposed = false;
        let mut unsynced: f64 = 0.0;
        for first in faults {
            if copies.are_all_among(&crashed(&|spec| spec.when == first.when && is_wipe(spec))) {
                return Self::All;
            }

            let takes_data = |spec: &FaultSpec| {
                let hands_over =
                    spec.fault.exit() == Exit::Stop && point.simulation.facts().hands_over;
                spec.when == first.when
                    && !hands_over
                    && (is_wipe(spec)
                        || is_for_good(spec)
                        || replaces_primary(point, &copies, spec))
            };
            is_exposed |= copies.can_be_only_on(&crashed(&takes_data));

            // A primary that is replaced while it is paused or cut off discards its lag too, when it returns.
            let silenced = match &first.fault {
                Fault::Pause { target } => std::slice::from_ref(target),
                Fault::Partition { groups } if groups.len() == 1 => groups,
                _ => &[],
            };
            let silenced = Nodes::of(point, silenced.iter().flat_map(|it| &it.0));
            is_exposed |= silenced.may_include(leader(point))
                && copies.can_be_only_on(&silenced)
                && replaces_primary(point, &copies, first)
                && fails_over_during(first, aggregate);

            // Nodes that return have lost what they had not synced, however little that was in these runs.
            if matches!(first.fault, Fault::Crash { .. })
                && let Some(window) = unsynced_millis(point, first.fault.exit())
            {
                let together = crashed(&|spec| spec.when == first.when);
                is_exposed |= copies.can_be_only_on(&together);
                if copies.are_all_among(&together)
                    || together.may_include(leader(point)) && resumes(point, first)
                {
                    unsynced = window.max(unsynced);
                }
            }
        }

        // Without a successor, no run can count what only the primary had.
        let alone =
            if has_occurred(aggregate) { 0.0 } else { alone_millis(point, &copies, &is_for_good) };
        let unsynced = unsynced.max(alone);

        if unsynced == f64::INFINITY {
            Self::All
        } else if unsynced > millis.max(lag) {
            Self::Span { millis: unsynced, writes }
        } else if millis > lag {
            Self::Span { millis, writes }
        } else if is_exposed || has_occurred(aggregate) {
            Self::Lag(lag)
        } else {
            Self::None
        }
    }

    pub(crate) const fn millis(self) -> f64 {
        match self {
            Self::None => 0.0,
            Self::Lag(millis) | Self::Span { millis, .. } => millis,
            Self::All => f64::INFINITY,
        }
    }
}

/// For how long a primary that is lost for good has acknowledged writes by itself, since its backups were away.
fn alone_millis(point: &Point, copies: &Copies, is_for_good: &dyn Fn(&FaultSpec) -> bool) -> f64 {
    let (faults, mut longest) = (&point.simulation.setup().faults, Duration::ZERO);
    for last in faults.iter().filter(|spec| is_for_good(spec) || is_wipe(spec)) {
        let (Fault::Crash { target, .. }, When::At(end)) = (&last.fault, last.when) else {
            continue;
        };
        let (mut away, mut since) = (Vec::new(), Duration::ZERO);
        for spec in faults {
            let When::At(start) = spec.when else { continue };
            let lasts_until_then = spec.lasts.is_none_or(|lasts| start.max + lasts.max > end.min);
            let takes_nodes = matches!(
                spec.fault,
                Fault::Crash { .. } | Fault::Pause { .. } | Fault::Partition { .. }
            );
            if takes_nodes && start.max < end.min && lasts_until_then {
                away.extend(spec.fault.targets());
                since = since.max(start.min);
            }
        }
        if !away.is_empty()
            && copies.goes_on_alone(&Nodes::of(point, &target.0), &Nodes::of(point, &away))
        {
            longest = longest.max(end.max.saturating_sub(since));
        }
    }
    longest.as_millis_f64()
}

/// For how long clients that were cut off had writes acknowledged that were then lost, in the worst run. Unlike clients
/// that get errors, they cannot know that they should go elsewhere, so this is an outage of the service.
pub(crate) fn misled_millis(point: &Point, aggregate: &Aggregate) -> f64 {
    let longest = largest(aggregate, LOST_SPAN);
    if longest == 0.0 || !Placement::matters_in(point.simulation.setup()) {
        return 0.0;
    }
    // The writes within the lag were made before the cut.
    let has_lag = point.simulation.programs().is_none();
    let lag = if has_lag { Copies::of(point).lag.as_millis_f64() } else { 0.0 };
    (longest - lag).max(0.0)
}

pub(super) const fn is_wipe(spec: &FaultSpec) -> bool {
    matches!(spec.fault, Fault::Crash { loss: fault::Loss::Everything, .. })
}

/// Whether a run lost a write. A quorum store's metric would also count the writes that concurrent ones overwrite.
pub(crate) fn has_occurred(aggregate: &Aggregate) -> bool {
    aggregate.broken.contains_key("no_lost_write")
}

/// Whether some run had a new primary before this fault ended. Without a quorum of voters there is none, and the nodes
/// compare their logs once they meet again.
fn fails_over_during(spec: &FaultSpec, aggregate: &Aggregate) -> bool {
    let lasts = spec.lasts.map_or(f64::INFINITY, |lasts| lasts.min.as_millis_f64());
    observations(aggregate, FAILOVER).iter().any(|seen| !seen.censored && seen.value < lasts)
}

/// Whether a primary returns from this fault in time to keep its role. Its backups then drop what it has lost.
fn resumes(point: &Point, spec: &FaultSpec) -> bool {
    point.get(key::ON_RESTART).is_some_and(|it| it == "resume")
        && spec
            .lasts
            .zip(point.get(key::SESSION))
            .is_some_and(|(lasts, session)| lasts.min < session)
}

/// Whether an asynchronous primary is replaced before this fault ends. It then discards what only it has.
fn replaces_primary(point: &Point, copies: &Copies, spec: &FaultSpec) -> bool {
    point.simulation.facts().controller.is_some()
        && point
            .get(key::SESSION)
            .is_some_and(|session| spec.lasts.is_none_or(|lasts| lasts.max >= session))
        && copies.can_be_only_on(&Nodes::of(point, &[Target::Leader]))
}

/// For how long an acknowledged write is in memory that such an end of its node loses; `None` if it never is.
pub(crate) fn unsynced_millis(point: &Point, exit: Exit) -> Option<f64> {
    let system = point.derived.system;
    // The page cache outlives a process.
    let loses_cache =
        exit == Exit::Silent || exit != Exit::Stop && system.is_some_and(|it| it.has_own_buffers);

    match point.get(key::FLUSH).as_deref() {
        Some("never") if exit != Exit::Stop => Some(f64::INFINITY),
        _ if !loses_cache => system?.volatile_millis.filter(|_| exit == Exit::Kill),
        Some("background") => point.get(key::FLUSH_EVERY).map(Duration::as_millis_f64),
        _ => system?.unsynced_millis,
    }
}
