//! Counts the harms that a problem declares, and those that follow from the settings of a scenario.

use protocols::problem::decision::DECIDED_OPTION;
use records::aggregate::Aggregate;
use reports::stats::CensoredSample;
use reports::stats::Observation;
use sim_core::fault::FaultKind::{
    Corrupt, DiskCorrupt, DiskLie, OneWay, Partition, Rollback, Wipe,
};
use sim_core::harm::{Count, Harm};
use sim_core::meaning::Described;

use crate::base::key;
use crate::load::opinions::vetoed_options;
use crate::load::point::Point;

const VIEWS_UNEQUAL: &str = "views_unequal_ms";

/// A vote guarantees to respect only the vetoes that it counted.
pub(super) const MISSED_VETO: Harm =
    Harm::new("missed vetoes", Count::Runs(DECIDED_OPTION), "A vetoed option was decided");

/// An agent that gives up on a call leaves out the work that needed it.
pub(super) const ABANDONED: Harm = Harm::new(
    "abandoned calls",
    Count::Runs(Described::ABANDONED_CALLS.metric.name),
    "Work was left out because its calls failed",
);

/// Members that a partition keeps from meeting declare nobody dead, so no other harm shows it.
pub(super) const SPLIT_VIEWS: Harm = Harm::new(
    "split views",
    Count::Sizes(&[VIEWS_UNEQUAL]),
    "The views of the members differed for {}",
)
.as_fallback();

/// The harm that the settings of a point make possible. A problem cannot declare it, since the same values of its
/// metric are harmless under other settings.
pub(super) fn of_settings(point: &Point) -> Option<&'static Harm> {
    if point.entry.name == "voting" && point.answers.is_none() {
        return point.get(key::RULE)?.contains("veto(").then_some(&MISSED_VETO);
    }
    if point.measures(Described::ABANDONED_CALLS.metric.name) && point.has(key::CALL_RETRIES) {
        return Some(&ABANDONED);
    }
    let faults = &point.simulation.setup().faults;
    let is_cut = faults.iter().any(|spec| [Partition, OneWay].contains(&spec.fault.kind()));
    (is_cut && point.measures(VIEWS_UNEQUAL)).then_some(&SPLIT_VIEWS)
}

/// How much of a harm one configuration had.
#[derive(Clone, Copy)]
pub(super) struct Amount {
    pub(super) hits: u64,
    /// The runs that could check it.
    pub(super) checked: u64,
    /// The mean of a share, or else the share of the runs.
    pub(super) size: f64,
}

impl Amount {
    fn of_runs(hits: u64, checked: u64) -> Self {
        Self { hits, checked, size: hits as f64 / checked.max(1) as f64 }
    }

    /// That of the property that most runs violate.
    pub(super) fn of_properties(names: &[&str], aggregate: &Aggregate) -> Option<Self> {
        let tested = names.iter().filter_map(|name| aggregate.properties.get(name));
        let worst = tested.max_by_key(|it| (it.broken, std::cmp::Reverse(it.kept)))?;
        Some(Self::of_runs(worst.broken, worst.broken + worst.kept))
    }

    /// That of the values of its metric; `None` where the harm does not apply.
    pub(super) fn of_sample(harm: &Harm, point: &Point, sample: &[Observation]) -> Option<Self> {
        let limit = match harm.count {
            // The default of a vote is its decision.
            Count::Runs("undecided_ratio" | "undecided_nodes_count") if has_default(point) => {
                return None;
            }
            Count::Runs(DECIDED_OPTION) => {
                let vetoed = vetoed_options(point);
                let hits = sample.iter().filter(|seen| vetoed.contains(&(seen.value as usize)));
                return Some(Self::of_runs(hits.count() as u64, sample.len() as u64));
            }
            // Any change takes a period to spread.
            Count::Sizes(_) if harm.metric == Some(VIEWS_UNEQUAL) => {
                point.get(key::PERIOD)?.as_millis_f64()
            }
            Count::Above(_, key) => point.at(&format!("workload.{key}"))?,
            _ => 0.0,
        };
        let is_hit = |seen: &&Observation| match harm.count {
            Count::Unfinished(_) => seen.censored,
            _ => seen.value > limit,
        };
        let mut amount =
            Self::of_runs(sample.iter().filter(is_hit).count() as u64, sample.len() as u64);
        if let Count::Share(_) = harm.count {
            amount.size =
                sample.iter().map(|seen| seen.value).sum::<f64>() / sample.len().max(1) as f64;
        }
        Some(amount)
    }

    /// `None` where the harm does not apply, or its values were not kept.
    pub(super) fn of(harm: &Harm, point: &Point, aggregate: &Aggregate) -> Option<Self> {
        match harm.count {
            Count::Violations(names) => Self::of_properties(names, aggregate),
            _ => Self::of_sample(harm, point, aggregate.samples.get(harm.metric?)?),
        }
    }
}

/// Whether an option holds where a vote stays open.
pub(crate) fn has_default(point: &Point) -> bool {
    let is_assumed = point.derived.assumed.iter().any(|it| it.path == key::DEFAULT.path);
    point.is_vote()
        && (point.has(key::DEFAULT) || is_assumed)
        && point.derived.dropped.iter().all(|it| it.setting != key::DEFAULT.path)
}

/// What the count of a harm means under the faults and the guarantees of a point.
pub(crate) fn meant(harm: &'static Harm, point: &Point) -> &'static Harm {
    let Some(abnormal) = harm.if_abnormal else { return harm };
    let (setup, promise) = (point.simulation.setup(), point.simulation.contract().promise);
    let mut kinds = setup.faults.iter().map(|spec| spec.fault.kind());
    // A node that stands in for others may be the only one with a write.
    let is_fragile =
        point.simulation.contract().safety.faulty < u32::MAX && !setup.faults.is_empty();
    let is_abnormal = kinds
        .any(|kind| [Wipe, Rollback, DiskLie, DiskCorrupt, Corrupt].contains(&kind))
        || is_fragile
        || setup.mutant.is_some()
        || harm.properties.iter().any(|property| promise.includes(property));
    if is_abnormal { abnormal } else { harm }
}

/// The median of each size of a harm, as in the table; if that is zero, over the runs that had the harm.
/// `sample` returns the values of a metric, run by run.
pub(super) fn sizes(
    harm: &Harm,
    sample: impl Fn(&str) -> Vec<Observation>,
) -> Vec<(&'static str, Observation)> {
    let Count::Sizes(metrics) = harm.count else { return Vec::new() };
    let first = sample(metrics[0]);
    let is_usual = 2 * first.iter().filter(|it| it.value > 0.0).count() > first.len();
    let median = |&metric: &&'static str| {
        let of_hits = sample(metric)
            .into_iter()
            .zip(&first)
            .filter(|(_, first)| is_usual || first.value > 0.0);
        Some((metric, CensoredSample::new(of_hits.map(|(value, _)| value)).median()?))
    };
    metrics.iter().filter_map(median).collect()
}
