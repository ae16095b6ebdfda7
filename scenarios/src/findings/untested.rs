//! The events that a use case requires for an answer, and that did not occur.

use crate::base::key;
use records::aggregate::Aggregate;
use sim_core::time::Duration;

use crate::base::diagnostic::clean;
use crate::load::mechanism::Requirement;
use crate::load::point::Point;

/// An event that occurred in no run of a configuration.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Untested {
    pub(crate) event: String,
    /// The words that would make it occur.
    pub(crate) setting: Option<String>,
}

/// The metrics that tell whether the events of a point occurred.
pub(crate) fn needed(point: &Point) -> Vec<&'static str> {
    let is_required = |name: &&str| {
        point
            .derived
            .requires
            .iter()
            .any(|it| [it.metric.as_deref(), it.finishes.as_deref()].contains(&Some(name)))
    };
    point.entry.metrics.iter().map(|metric| metric.name).filter(is_required).collect()
}

pub(crate) fn of(point: &Point, aggregate: &Aggregate) -> Option<Untested> {
    point.derived.requires.iter().find_map(|requirement| missed(requirement, point, aggregate))
}

fn missed(requirement: &Requirement, point: &Point, aggregate: &Aggregate) -> Option<Untested> {
    let mut untested = Untested {
        event: clean(&requirement.event),
        setting: requirement.setting.as_deref().map(clean),
    };
    if let Some(samples) =
        requirement.metric.as_deref().and_then(|metric| aggregate.samples.get(metric))
        && samples.iter().all(|seen| seen.value == 0.0)
    {
        return Some(untested);
    }
    if let Some(times) =
        requirement.finishes.as_deref().and_then(|metric| aggregate.samples.get(metric))
        && !times.is_empty()
        && times.iter().all(|time| time.censored)
    {
        return Some(untested);
    }

    let path = requirement.load_outlasts.as_ref()?;
    point.at::<serde::de::IgnoredAny>(path)?;
    let Some(lasts) = point.at::<Duration>(path) else {
        return Some(untested);
    };
    let load_ends = point.simulation.workload().until.unwrap_or(point.simulation.setup().horizon);
    // Requests must still come after the event, or nothing would show its effect.
    let enough = Duration::from_nanos(lasts.as_nanos() / 2) + lasts;
    untested.setting = untested.setting.or_else(|| Some(key::UNTIL.word(lasts * 2)));
    // A violation after the event has shown that effect, whatever the load.
    let is_shown = aggregate.properties.values().any(|it| it.broken > 0)
        && lasts < point.simulation.setup().horizon;
    (load_ends < enough && !is_shown).then_some(untested)
}
