//! What the known differences of a real system mean for the runs of its preset.

use records::aggregate::Aggregate;
use sim_core::fault::{Fault, FaultSpec, When};
use sim_core::target::Target;

use crate::base::key;
use crate::load::copies::{Copies, Nodes};
use crate::load::point::Point;
use crate::systems::runs::Runs;

pub(crate) fn runs<'a>(point: &'a Point, aggregate: Option<&Aggregate>) -> Runs<'a> {
    let mut runs = Runs::new(point.simulation.as_ref(), &point.derived.server_file, aggregate);
    let failure = point.failure_in_review();
    let mut failures = failure.iter().flat_map(|it| it.split('/'));
    runs.is_of_zone = failures.any(|it| ["zone", "cut", "zone-cut"].contains(&it));
    if point.entry.problem == "register" {
        runs.without_quorum = without_quorum_millis(point);
    }
    runs
}

/// The sentences on what the real system does otherwise.
pub(crate) fn differences(point: &Point, aggregate: Option<&Aggregate>) -> Vec<String> {
    point.derived.system.map(|it| it.differences_in(&runs(point, aggregate))).unwrap_or_default()
}

/// For each preset among these points, whether it was measured.
pub(crate) fn validations(points: &[Point]) -> Vec<String> {
    let mut all = Vec::new();
    for system in crate::systems::SYSTEMS {
        let own =
            points.iter().filter(|it| it.derived.system.is_some_and(|own| own.name == system.name));
        let mut setups = own.map(|point| point.simulation.setup()).peekable();
        if setups.peek().is_some() {
            all.push(system.validation(setups));
        }
    }
    all
}

/// The longest time for which some key can lack a quorum, if any nodes share keys.
fn without_quorum_millis(point: &Point) -> f64 {
    let faults = &point.simulation.setup().faults;
    let copies = Copies::of(point);
    let has_levels = point
        .get(key::READ_LEVELS)
        .is_some_and(|levels| levels.as_object().is_some_and(|it| !it.is_empty()));
    let read_quorum = point.get(key::READ_QUORUM).filter(|_| !has_levels).unwrap_or(1);

    let start_up = point.get(key::START_UP).unwrap_or_default();
    let length = |spec: &FaultSpec| match (spec.lasts, &spec.fault) {
        (None, _) => f64::INFINITY,
        (Some(lasts), Fault::Crash { .. }) => (lasts.max + start_up).as_millis_f64(),
        (Some(lasts), _) => lasts.max.as_millis_f64(),
    };
    let may_cover_start = |other: &FaultSpec, spec: &FaultSpec| match (&other.when, &spec.when) {
        (When::At(from), When::At(at)) => {
            from.min <= at.max && at.min.as_millis_f64() < from.max.as_millis_f64() + length(other)
        }
        _ => true,
    };

    let mut longest: f64 = 0.0;
    for spec in faults.iter().filter(|spec| !silenced(spec).is_empty()) {
        let together = Vec::from_iter(
            faults.iter().filter(|other| may_cover_start(other, spec)).flat_map(silenced),
        );
        // Every key has its share of copies in each region, so the runs are right about whole regions.
        let are_regions =
            together.iter().all(|target| matches!(target, Target::Zone(_) | Target::LeaderRegion));
        if !are_regions && copies.can_lack_quorum(&Nodes::of(point, together), read_quorum as usize)
        {
            longest = longest.max(length(spec));
        }
    }
    longest
}

/// The nodes that a fault takes from the others.
fn silenced(spec: &FaultSpec) -> &[Target] {
    match &spec.fault {
        Fault::Crash { target, .. } | Fault::Pause { target } => &target.0,
        Fault::Partition { groups } => groups
            .iter()
            .map(|group| &group.0[..])
            .min_by_key(|group| group.len())
            .unwrap_or_default(),
        _ => &[],
    }
}
