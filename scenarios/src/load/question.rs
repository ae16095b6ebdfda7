//! The question that a scenario asks: the metrics of its answer, fixed before anything is run.
//!
//! They are those of its `[[expect]]` entries, in order. A scenario that expects nothing of a metric is
//! asked what its problem is about.

use sim_core::meaning::Over;
use sim_core::outcome::{Metric, Metrics};
use sim_core::places::{Place, of_place, place_metrics};
use sim_core::simulation::Entry;

use crate::base::registry::meaning;
use crate::load::expect::{Claim, Expectation, Stat};
use crate::load::point::Point;

/// A statistic that belongs to the answer.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct Asked {
    /// The metric.
    pub metric: &'static Metric,
    /// The statistic over the runs of a point.
    pub stat: Stat,
    /// What the scenario expects at least, and at most.
    pub limits: [Option<f64>; 2],
    /// The largest difference that the scenario calls none.
    pub margin: Option<f64>,
}

/// What the answer of a scenario is about. The minimum and maximum of a sample have no interval and
/// answer nothing.
pub(crate) fn asked(expectations: &[Expectation], points: &[Point]) -> Vec<Asked> {
    let expected = expected(expectations);
    if expected.is_empty() { usual(points) } else { expected }
}

/// The metrics that expectations name, in their order.
pub(crate) fn expected(expectations: &[Expectation]) -> Vec<Asked> {
    let mut asked: Vec<Asked> = Vec::new();
    for expectation in expectations {
        let Claim::Metric { metric, stat, min, max } = expectation.claim else { continue };
        let is_known = |it: &Asked| it.metric.name == metric.name && it.stat == stat;
        if matches!(stat, Stat::Min | Stat::Max) || asked.iter().any(is_known) {
            continue;
        }
        // A limit for some points is no limit for the others.
        let limits = if expectation.condition.is_empty() { [min, max] } else { [None; 2] };
        asked.push(Asked { metric, stat, limits, margin: expectation.margin });
    }
    asked
}

/// The metrics that the problems of some points are about.
pub(crate) fn usual(points: &[Point]) -> Vec<Asked> {
    let mut asked: Vec<Asked> = Vec::new();
    for metric in points.iter().flat_map(about) {
        if asked.iter().all(|known| known.metric.name != metric.name) {
            let stat = if metric.name.ends_with("_ratio") { Stat::Mean } else { Stat::P50 };
            asked.push(Asked { metric, stat, limits: [None; 2], margin: None });
        }
    }
    asked
}

/// The metrics that a point is about, the best first. Of a service people ask for its outages under faults,
/// and for its latency where nothing goes wrong: by region, where there are regions.
pub(crate) fn about(point: &Point) -> Vec<&'static Metric> {
    let setup = point.simulation.setup();
    let (has_regions, is_calm) = (!setup.network.regions.is_empty(), setup.faults.is_empty());
    let by_region = |what: Place| {
        let is_it = |metric: &&Metric| of_place(metric.name).is_some_and(|it| it.what == what);
        place_metrics(setup).into_iter().filter(is_it).collect()
    };
    match (point.entry.about.is_service, has_regions, is_calm) {
        (true, true, true) => by_region(Place::Latency),
        // What an answer costs while nothing is wrong belongs beside it.
        (true, true, false) => {
            by_region(Place::Outage).into_iter().chain(general(Metrics::LATENCY)).collect()
        }
        (true, false, true) => general(Metrics::LATENCY).into_iter().collect(),
        _ => defaults(point.entry),
    }
}

fn general(name: &str) -> Option<&'static Metric> {
    Metrics::COLUMNS.iter().find(|metric| metric.name == name)
}

/// The region whose clients a metric is about, if they wait: for the end of an outage, or for an answer.
pub(crate) fn region_of(metric: &str) -> Option<&'static str> {
    of_place(metric).filter(|it| it.what != Place::InTime).map(|it| it.region)
}

/// The metrics that answer for a problem, the best first. Where the problem names none, these are the first
/// of its own and the latency.
pub(crate) fn defaults(entry: &Entry) -> Vec<&'static Metric> {
    let own = || entry.metrics.iter();
    if entry.about.metrics.is_empty() {
        return own().take(1).chain(general(Metrics::LATENCY)).collect();
    }
    let find = |name: &&str| own().find(|it| it.name == *name).or_else(|| general(name));
    entry.about.metrics.iter().filter_map(find).collect()
}

/// Whether a metric is about how long operations wait, which means what their answer means.
pub(crate) fn is_latency(metric: &str) -> bool {
    meaning(metric).over == Over::Requests
}

/// What a sentence or an axis calls a metric: its name, if it has no other.
pub(crate) fn plain_words(metric: &str) -> &str {
    match meaning(metric).words {
        "" => metric,
        words => words,
    }
}

/// A metric in words that stand alone, as on an axis: a median or a mean within a run says so.
pub(crate) fn label(metric: &str) -> String {
    let words = plain_words(metric);
    let mut within = [("_p50_", "median "), ("_mean_", "mean ")].into_iter();
    let lacking = within.find(|(part, word)| metric.contains(part) && !words.contains(word));
    format!("{}{words}", lacking.map_or("", |(_, word)| word))
}

/// A metric in words, with its name.
pub(crate) fn words(metric: &str) -> String {
    match meaning(metric).words {
        "" => metric.to_owned(),
        words => format!("{words} ({metric})"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::numbers::short;
    use crate::base::registry;
    use crate::load::scenario::of_text;

    #[test]
    fn every_problem_has_a_metric_that_it_is_about() {
        for entry in registry::entries() {
            let names = entry.about.metrics;
            assert!(!names.is_empty(), "{} asks nothing", entry.problem);
            assert_eq!(defaults(entry).len(), names.len(), "{}: {names:?}", entry.problem);
        }
    }

    /// A difference in a metric is called better or worse by this, and a chart has its words.
    #[test]
    fn every_metric_has_words_and_a_direction_or_the_reason_why_it_has_none() {
        let places: Vec<_> = place_metrics(&{
            let mut setup = sim_core::setup::Setup::new(1, sim_core::time::Duration::ZERO);
            setup.network.regions.insert("eu-west".to_owned(), Vec::new());
            setup
        });
        let all = registry::metrics().into_iter().map(|(metric, _)| metric).chain(places);
        for metric in all {
            let found = meaning(metric.name);
            assert_eq!(found.metric, metric.name, "it has no meaning");
            assert!(!found.words.is_empty(), "{} has no words", metric.name);
            if let sim_core::meaning::Better::Neither(why) = found.better {
                assert!(why.len() > 10, "{}: why is neither way better?", metric.name);
            }
        }
        // Two problems may share a name only if it means the same.
        let mut known = std::collections::BTreeMap::new();
        for found in registry::entries().iter().flat_map(|entry| entry.meanings) {
            assert_eq!(*known.entry(found.metric).or_insert(found), found);
        }
    }

    #[test]
    fn what_a_scenario_expects_is_asked_in_its_order() {
        let text = |expected: &str| {
            format!("horizon = \"2s\"\nprotocol = {{ kind = \"voting\", nodes = 3 }}\n{expected}")
        };
        let asked = |expected: &str| -> Vec<(&str, Stat)> {
            let scenario = of_text("vote.toml", &text(expected)).expect("a scenario");
            let asked = asked(&scenario.expectations, &scenario.points);
            asked.iter().map(|it| (it.metric.name, it.stat)).collect()
        };
        assert_eq!(asked(""), [("right_ratio", Stat::Mean), ("decide_p50_ms", Stat::P50)]);
        let metric = |name: &str, stat: &str| {
            format!("[[expect]]\nmetric = \"{name}\"\nstat = \"{stat}\"\nmin = 1\n")
        };
        let both = [("ops_count", "max"), ("ops_ok_count", "p90"), ("msgs_count", "mean")];
        let both: String = both.iter().map(|(name, stat)| metric(name, stat)).collect();
        assert_eq!(asked(&both), [("ops_ok_count", Stat::P90), ("msgs_count", Stat::Mean)]);
    }

    #[test]
    fn numbers_are_told_to_three_digits() {
        let shown = [0.0, 0.000_4, 0.012_34, 7.083, 179.66, 1_064.2, -0.000_1, 1e9].map(short);
        assert_eq!(shown, ["0", "0", "0.012", "7.08", "180", "1064", "0", "1000000000"]);
    }
}
