//! What limits the worth of an answer.
//!
//! A new kind of caveat is a variant here and a sentence in `output/caveat.rs`. Every output then shows it.

use std::collections::BTreeMap;

use records::aggregate::{Aggregate, Requests};
use records::outage::OUTAGE;
use reports::stats::is_share;
use serde::Serialize;
use sim_core::fault::{Exit, Fault, FaultSpec};
use sim_core::time::{Duration, DurationRange};

use super::columns::{self, LONGEST_WAIT, lacks_worst_failover};
use super::estimate::Estimate;
use super::loss;
use crate::base::diagnostic::clean;
use crate::base::key;
use crate::base::lists::push_new;
use crate::base::terminal::SHOWN;
use crate::load::label::Labels;
use crate::load::point::Point;
use crate::runs::plan::Section;
use crate::runs::results::ENGINE;

/// One caveat. JSON has its name as `kind`, and its fields.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub(crate) enum Caveat {
    /// A setting is unsafe, and `allow_unsafe` lets it run.
    UnsafeSetting {
        scenario: String,
        setting: String,
    },
    PlantedBug {
        scenario: String,
        bug: String,
    },
    /// Stored runs were made by these versions, of which one at least is not this one.
    OtherVersions {
        versions: Vec<String>,
    },
    /// Stored runs keep other defaults than today's: the name of each setting, its stored value and today's.
    EarlierDefaults {
        settings: Vec<[String; 3]>,
    },
    /// Some requests waited far longer than the outage, because others were answered meanwhile.
    LongWaits {
        wait: Duration,
        #[serde(skip)]
        place: String,
    },
    /// The sides of a comparison were made by different versions: the label and the versions of each.
    UnlikeVersions {
        sides: Vec<[String; 2]>,
    },
    /// All servers have the same election timeout, so their votes may split again and again.
    ConstantTimeout {
        timeout: DurationRange,
    },
    /// A fault stops nodes gracefully, and their protocol has nothing to do before it exits.
    StopIsKill {
        protocol: &'static str,
    },
    /// What was measured of the system that a preset stands for, and at how many of the `points` that covers the case.
    Measured {
        system: &'static str,
        trials: Option<&'static str>,
        covered: usize,
        points: usize,
    },
    /// What the real system does otherwise under the faults or the load of some point.
    RealSystem {
        system: &'static str,
        difference: String,
    },
    /// The settings give up a guarantee, which was checked all the same.
    NotGuaranteed {
        property: &'static str,
        violated: u64,
        runs: u64,
    },
    /// The nodes are real programs, whose instructions take no virtual time.
    InstantComputing,
    /// A limit of the user's is met by any harm that is large enough.
    HarmlessBound {
        #[serde(skip)]
        figure: &'static str,
    },
    /// A load has too few requests to tell whether it is sustained.
    LoadTooShort,
    /// A run draws so many delays from a measured table, of which about one exceeds `met`.
    RareTail {
        key: &'static str,
        draws: u64,
        met: Duration,
        longest: Duration,
    },
    /// More than one request in a hundred got no answer.
    Unanswered {
        answered: u64,
        unanswered: u64,
        silent_runs: u64,
        runs: u64,
        /// The answered and unanswered requests of the point with the lowest share, and its place.
        #[serde(skip)]
        worst: (u64, u64, String),
    },
    /// Nodes crash, and their syncs take no time.
    InstantDisks,
    /// Writes were lost, and the nodes that crash acknowledge them so long before they sync them; `None` if they never do.
    UnsyncedWrites {
        window: Option<Duration>,
    },
    /// Every run had faults outside the fault model.
    OutsideAssumptions,
    /// The intervals of the lowest and the highest row overlap.
    MayBeChance {
        metric: &'static str,
    },
    /// The shares of neighbouring rows are closer than their intervals, which reach so many points to each side.
    ImpreciseShares {
        metric: &'static str,
        points: u64,
        runs: usize,
    },
    /// Only `count` runs have a value in a column.
    FewValues {
        column: &'static str,
        count: u64,
        runs: u64,
        #[serde(skip)]
        place: String,
    },
    /// All failures are stalls under a load that is too high.
    StalledByOverload {
        rate: Option<String>,
    },
    /// An answer of one side of a comparison means something else than one of another side.
    UnlikeAnswers {
        sides: [String; 2],
        answers: [String; 2],
    },
    /// The clients of one side are on the network, those of another at the nodes.
    UnlikeClients {
        remote: String,
        local: String,
    },
    /// These sides cannot sustain their load.
    Overloaded {
        sides: Vec<String>,
    },
}

impl Caveat {
    /// Whether it says how far a limit that is met reaches, and so belongs right below that.
    pub(crate) const fn is_of_limit(&self) -> bool {
        matches!(self, Self::HarmlessBound { .. })
    }
}

fn constant_timeout(point: &Point) -> Option<DurationRange> {
    let is_raft = point.entry.name.starts_with("raft") && point.simulation.setup().nodes > 1;
    let timeout: DurationRange =
        is_raft.then(|| point.get(key::ELECTION_TIMEOUT))??.parse().ok()?;
    (timeout.min == timeout.max).then_some(timeout)
}

/// How each system whose preset these points have differs from it, and what was measured of it.
pub(super) fn of_presets(points: &[Point], aggregates: &[Aggregate]) -> Vec<Caveat> {
    let (mut counts, mut caveats) = (BTreeMap::new(), Vec::new());
    for (at, point) in points.iter().enumerate() {
        let Some(system) = point.derived.system else { continue };
        for difference in super::real_system::differences(point, aggregates.get(at)) {
            push_new(&mut caveats, Caveat::RealSystem { system: system.name, difference });
        }
        let trials = system.trials.as_ref();
        let (_, covered, all) =
            counts.entry(system.name).or_insert((trials.map(|it| it.words), 0, 0));
        *covered += usize::from(trials.is_some_and(|it| it.cover(point.simulation.setup())));
        *all += 1;
    }
    let caveat =
        |(system, (trials, covered, points))| Caveat::Measured { system, trials, covered, points };
    caveats.extend(counts.into_iter().map(caveat));
    caveats
}

/// What a comparison says of how its sides are modelled.
pub(crate) fn of_models(points: &[Point]) -> Vec<Caveat> {
    let mut all = of_settings(points);
    all.retain(|caveat| {
        matches!(
            caveat,
            Caveat::InstantComputing | Caveat::ConstantTimeout { .. } | Caveat::StopIsKill { .. }
        )
    });
    all.extend(of_presets(points, &[]));
    all
}

/// That stored runs are of another version than this one, if they are.
pub(crate) fn of_versions(engines: &[String]) -> Option<Caveat> {
    let versions = engines.iter().map(|engine| clean(engine)).collect();
    engines.iter().any(|engine| engine != ENGINE).then_some(Caveat::OtherVersions { versions })
}

/// What is worth knowing before the runs are made.
pub(crate) fn before_runs(points: &[Point]) -> Option<Caveat> {
    points.iter().find_map(constant_timeout).map(|timeout| Caveat::ConstantTimeout { timeout })
}

/// How many changed defaults are named.
const MOST_DEFAULTS: usize = 6;

/// What every result of these points must say of them.
pub(crate) fn of_settings<'a>(points: impl IntoIterator<Item = &'a Point>) -> Vec<Caveat> {
    let mut all = Vec::new();
    for point in points {
        let has_defaults = |it: &Caveat| matches!(it, Caveat::EarlierDefaults { .. });
        if !point.derived.earlier.is_empty() && !all.iter().any(has_defaults) {
            let settings = point.derived.earlier.iter().take(MOST_DEFAULTS).cloned().collect();
            all.push(Caveat::EarlierDefaults { settings });
        }
        for setting in &point.allowed {
            let (scenario, setting) = (clean(&point.scenario), setting.clone());
            push_new(&mut all, Caveat::UnsafeSetting { scenario, setting });
        }
        if let Some(timeout) = constant_timeout(point) {
            push_new(&mut all, Caveat::ConstantTimeout { timeout });
        }
        let stops =
            point.simulation.setup().faults.iter().any(|spec| spec.fault.exit() == Exit::Stop);
        if stops && !point.simulation.facts().hands_over {
            push_new(&mut all, Caveat::StopIsKill { protocol: point.entry.name });
        }
        if point.simulation.programs().is_some() {
            push_new(&mut all, Caveat::InstantComputing);
        }
        if let Some(bug) = point.simulation.setup().mutant.clone() {
            push_new(&mut all, Caveat::PlantedBug { scenario: clean(&point.scenario), bug });
        }
    }
    all
}

/// The properties that were checked where they are not guaranteed.
pub(super) fn not_guaranteed(aggregates: &[Aggregate]) -> Vec<Caveat> {
    let mut counts: BTreeMap<&'static str, (u64, u64)> = BTreeMap::new();
    for (property, tested) in
        aggregates.iter().flat_map(|it| &it.properties).filter(|it| !it.1.promised)
    {
        let (violated, runs) = counts.entry(property).or_default();
        *violated += tested.broken;
        *runs += tested.broken + tested.kept;
    }
    let mut all: Vec<_> = counts.into_iter().filter(|(_, (_, runs))| *runs > 0).collect();
    all.sort_by_key(|(_, (violated, _))| *violated == 0);
    all.into_iter()
        .map(|(property, (violated, runs))| Caveat::NotGuaranteed { property, violated, runs })
        .collect()
}

/// That many requests got no answer, where this is not simply a vote without a decision.
pub(super) fn unanswered(aggregates: &[Aggregate], labels: &Labels<'_>) -> Option<Caveat> {
    let share = |it: &Requests| it.unanswered as f64 / (it.answered + it.unanswered) as f64;
    let mut worst: Option<(usize, &Requests)> = None;
    for (at, Aggregate { requests, .. }) in aggregates.iter().enumerate() {
        let lacks_answers =
            requests.undecided_runs == 0 && requests.unanswered * 100 > requests.answered;
        if lacks_answers && worst.is_none_or(|(_, worst)| share(requests) > share(worst)) {
            worst = Some((at, requests));
        }
    }
    let (at, requests) = worst?;
    let sum = |of: fn(&Requests) -> u64| aggregates.iter().map(|it| of(&it.requests)).sum();
    Some(Caveat::Unanswered {
        answered: sum(|it| it.answered),
        unanswered: sum(|it| it.unanswered),
        silent_runs: sum(|it| it.silent_runs),
        runs: aggregates.iter().map(|it| it.runs).sum(),
        worst: (requests.answered, requests.unanswered, labels.at(at)),
    })
}

/// That a fault stops one kind of request, such as writes, while answers to the others end the outage.
pub(super) fn long_waits(
    plan: Section<'_>,
    aggregates: &[Aggregate],
    labels: &Labels<'_>,
) -> Option<Caveat> {
    const OUTAGES: f64 = 4.0;
    const RETRIES: f64 = 4.5;
    let mut longest: Option<(f64, usize)> = None;
    for (at, point) in plan.points.iter().enumerate().take(SHOWN) {
        let median = |metric| Estimate::of(plan, aggregates, at, metric).map(|it| it.middle.value);
        let (Some(wait), Some(outage)) = (median(LONGEST_WAIT), median(OUTAGE)) else { continue };
        let timeout = point.simulation.workload().timeout.as_millis_f64();
        let is_hidden = wait > OUTAGES * outage && wait > RETRIES * timeout;
        let has_faults = !point.simulation.setup().faults.is_empty();
        if is_hidden && has_faults && longest.is_none_or(|(known, _)| wait > known) {
            longest = Some((wait, at));
        }
    }
    let (wait, at) = longest?;
    Some(Caveat::LongWaits { wait: Duration::from_millis(wait as u64), place: labels.at(at) })
}

pub(super) fn instant_disks(points: &[Point]) -> Option<Caveat> {
    points.iter().any(has_instant_disks).then_some(Caveat::InstantDisks)
}

/// Why a crash loses acknowledged writes even if their nodes return with their disks.
pub(crate) fn unsynced_writes(point: &Point, aggregate: &Aggregate) -> Option<Caveat> {
    loss::has_occurred(aggregate).then(|| missing_sync(point)).flatten()
}

/// The same for a run that is known to have lost a write.
pub(crate) fn missing_sync(point: &Point) -> Option<Caveat> {
    let faults = point.simulation.setup().faults.iter();
    let mut returning = faults.filter(|spec| {
        matches!(spec.fault, Fault::Crash { .. }) && spec.lasts.is_some() && !loss::is_wipe(spec)
    });
    let millis = returning.find_map(|spec| loss::unsynced_millis(point, spec.fault.exit()))?;
    let window = millis.is_finite().then(|| Duration::from_millis(millis as u64));
    Some(Caveat::UnsyncedWrites { window })
}

fn has_instant_disks(point: &Point) -> bool {
    let setup = point.simulation.setup();
    let crashes =
        |spec: &FaultSpec| matches!(spec.fault, Fault::Crash { .. } | Fault::Churn { .. });
    point.entry.records.iter().any(|record| *record != "nothing")
        && setup.disk.sync.is_zero()
        && setup.disk.kinds.is_empty()
        && setup.faults.iter().any(crashes)
}

pub(super) fn outside_assumptions(aggregates: &[Aggregate]) -> Option<Caveat> {
    let has_runs = aggregates.iter().any(|it| it.runs > 0);
    let are_outside = aggregates.iter().all(|it| it.exceeded == it.runs);
    (has_runs && are_outside).then_some(Caveat::OutsideAssumptions)
}

/// That even the lowest and the highest estimate of a metric may differ by chance alone.
pub(super) fn of_differences(estimates: &[Estimate], aggregates: &[Aggregate]) -> Option<Caveat> {
    let by_value =
        |one: &&Estimate, other: &&Estimate| one.middle.value.total_cmp(&other.middle.value);
    let (lowest, highest) =
        (estimates.iter().min_by(by_value)?, estimates.iter().max_by(by_value)?);
    // Nobody reads a ranking into rows that are nearly equal.
    let seems_different = highest.middle.value > 1.1 * lowest.middle.value;
    let overlap = highest.interval(aggregates)?[0] <= lowest.interval(aggregates)?[1];
    if lowest.point != highest.point && seems_different && overlap {
        return Some(Caveat::MayBeChance { metric: lowest.metric });
    }
    imprecise_shares(estimates, aggregates)
}

/// That the order of two neighbouring rows of a share may be chance, where their intervals are wide.
fn imprecise_shares(estimates: &[Estimate], aggregates: &[Aggregate]) -> Option<Caveat> {
    const WIDE: f64 = 0.05;
    for pair in estimates.windows(2).filter(|pair| is_share(pair[0].metric)) {
        let [one, other] = [pair[0].interval(aggregates)?, pair[1].interval(aggregates)?];
        let reach = (one[1] - one[0]).max(other[1] - other[0]) / 2.0;
        let overlap = one[0] <= other[1] && other[0] <= one[1];
        // Rows that are equal, or at a bound, suggest no order.
        let is_between = |it: &Estimate| it.middle.value > 0.0 && it.middle.value < 1.0;
        let differ = pair[0].middle.value != pair[1].middle.value && pair.iter().all(is_between);
        if pair[0].point != pair[1].point && differ && overlap && reach > WIDE {
            let (metric, points) = (pair[0].metric, (reach * 100.0).round() as u64);
            return Some(Caveat::ImpreciseShares { metric, points, runs: pair[0].count });
        }
    }
    None
}

/// The columns whose figure stands for fewer than nine runs of ten, each at the first point where it does.
pub(super) fn of_samples(
    points: &[Point],
    aggregates: &[Aggregate],
    labels: &Labels<'_>,
) -> Vec<Caveat> {
    let (mut all, mut named) = (Vec::new(), Vec::new());
    for (at, (point, aggregate)) in points.iter().zip(aggregates).enumerate().take(SHOWN) {
        for column in columns::declared(point) {
            let Some(sample) = aggregate.samples.get(column.metric) else { continue };
            let (count, runs) = (sample.len() as u64, aggregate.runs);
            // The table gives the share of the runs without a decision.
            let is_time = column.metric.ends_with("_ms") && !point.is_vote();
            let is_stored = !lacks_worst_failover(aggregate);
            if is_time
                && is_stored
                && count > 0
                && count * 10 < runs * 9
                && !named.contains(&column.label)
            {
                named.push(column.label);
                let (column, place) = (column.label, labels.at(at));
                all.push(Caveat::FewValues { column, count, runs, place });
            }
        }
    }
    all
}
