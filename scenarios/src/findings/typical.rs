//! The one rule by which the picture and the page choose a typical run.

use records::outage::UNAVAILABLE;
use reports::stats::Observation;
use sim_core::harm::Count;

use super::estimate::median_run;
use crate::load::expect::Expectation;
use crate::load::point::Point;
use crate::load::question::asked;

/// The seed of the median run of a point, by the first figure of its sentence that all its `runs` have. `sample` returns
/// the values of a metric with their seeds.
pub(crate) fn seed(
    point: &Point,
    expectations: &[Expectation],
    runs: usize,
    sample: impl Fn(&'static str) -> Vec<(Observation, u64)>,
) -> Option<u64> {
    // The size of a harm comes first, if most runs have that harm.
    let mut metrics = Vec::new();
    for harm in point.simulation.facts().harms {
        let (metric, least) = match harm.count {
            Count::Sizes([metric, ..]) => (*metric, 0.0),
            // A smaller share would not show in the picture.
            Count::Share(metric) => (metric, 0.01),
            _ => continue,
        };
        if 2 * sample(metric).iter().filter(|(seen, _)| seen.value > least).count() > runs {
            metrics.push(metric);
        }
    }
    if point.has_outages() && !point.simulation.setup().faults.is_empty() {
        metrics.push(UNAVAILABLE);
    }
    metrics
        .extend(asked(expectations, std::slice::from_ref(point)).iter().map(|it| it.metric.name));

    let complete =
        metrics.into_iter().map(sample).find(|values| runs > 1 && values.len() == runs)?;
    median_run(&complete).map(|(_, seed)| seed)
}
