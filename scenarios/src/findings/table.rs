//! The table of a sweep: its cells, and the same configuration without its faults.

use protocols::problem::bargain::AGREED_OUTCOME;
use protocols::problem::decision::{AGREEMENT, DECIDED_OPTION};
use protocols::problem::job;
use records::aggregate::Aggregate;
use records::outage::{
    CLIENT_OUTAGE, FAILED_KINDS, FAILED_SHARE, OUTAGE, UNAVAILABLE, USUAL_LATENCY, VOTERS,
};
use sim_core::harm::{Count, Harm};
use sim_core::meaning::steady;
use sim_core::meaning::{Column, Described};
use sim_core::outcome::Metrics;
use sim_core::places::{Place, of_place, place_metrics};

use super::budget::{Budget, MOST};
use super::columns::{
    self, CUT_SHORT, Cell, FIRST_FAILOVER, LONGEST_WAIT, NO_OUTAGE, lacks_worst_failover,
};
use super::estimate::{approximate, meaningless, reach};
use super::harm::Amount;
use super::outage::{Apart, Waits, is_usually_without_outage, is_without_outage};
use super::samples::{largest, observations};
use super::saturation::MEAN_LATENCY;
use super::sweep::Findings;
use crate::base::key;
use crate::load::expect::Claim;
use crate::load::phrase::RTO;
use crate::load::point::Point;
use crate::load::template::{Part, Template};

/// The most rows of a table.
pub(crate) const ROWS: usize = 24;

pub(crate) const DECIDED_NODES: &str = "decided_nodes_count";
pub(crate) const WELFARE: [&str; 2] = ["welfare_mean_ratio", "welfare_min_ratio"];

const TAIL: &str = "decide_p99_ms";

/// The fewest seeds of the row without faults.
const FEW_SEEDS: u64 = 5;

/// The bad changes that the best agent alone passes, and the good ones that it refuses.
pub(crate) const ERRORS_OF_BEST: [&str; 2] =
    ["best_agent_false_approval_ratio", "best_agent_false_rejection_ratio"];

/// The seeds of a batch of its runs.
const BATCH: u64 = 32;

/// The only configuration without its faults and its loss, on the seeds of the sweep.
pub(crate) struct Baseline {
    pub(crate) seeds: u64,
    pub(crate) cells: Vec<Cell>,
    /// The cells with the faults on these seeds, if the bound on extra runs allowed only the first ones.
    pub(crate) paired: Option<Vec<Cell>>,
}

/// The cells of some configurations.
pub(crate) struct Table {
    pub(crate) columns: Vec<Column>,
    /// The cells of each configuration that is shown, by its number.
    pub(crate) rows: Vec<(usize, Vec<Cell>)>,
    pub(crate) baseline: Option<Baseline>,
}

/// The metrics whose values the table of a point needs.
pub(crate) fn needed(point: &Point) -> impl Iterator<Item = &'static str> + use<> {
    let mut of_service = Vec::new();
    if point.entry.about.is_service {
        of_service.extend([Metrics::OUTAGE, OUTAGE, UNAVAILABLE, Metrics::LATENCY]);
        let own = point.entry.metrics.iter().map(|metric| metric.name);
        of_service.extend(own.filter(|name| {
            [USUAL_LATENCY, CLIENT_OUTAGE, FAILED_SHARE].contains(name)
                || FAILED_KINDS.contains(name)
                || steady::ALL.iter().any(|it| it.metric.name == *name)
        }));
        let regional = place_metrics(point.simulation.setup()).into_iter().map(|it| it.name);
        of_service.extend(
            regional.filter(|name| of_place(name).is_some_and(|it| it.what != Place::InTime)),
        );
        of_service.extend([FIRST_FAILOVER, LONGEST_WAIT, MEAN_LATENCY]);
    }
    if point.measures(VOTERS[0]) && !point.simulation.setup().faults.is_empty() {
        of_service.extend([UNAVAILABLE, VOTERS[0], VOTERS[1]]);
    }
    let of_protocol = point.sentences_of_protocol();
    let named: Vec<&str> =
        point.sentences.iter().chain(&of_protocol).flat_map(Template::metrics).collect();
    let measured = columns::declared(point).into_iter().filter(|column| !column.is_property);
    let mut of_outcome =
        Vec::from_iter(point.simulation.facts().harms.iter().filter_map(|harm| harm.metric));
    for harm in point.simulation.facts().harms {
        if let Count::Sizes(metrics) = harm.count {
            of_outcome.extend(metrics);
        }
    }
    of_outcome.extend(point.simulation.facts().figures.iter().map(|(metric, _)| metric));
    of_outcome.extend(super::harm::of_settings(point).and_then(|harm| harm.metric));
    of_outcome.extend(point.is_vote().then_some(DECIDED_NODES));
    if point.measures(AGREED_OUTCOME) {
        of_outcome.extend([AGREED_OUTCOME, WELFARE[0], WELFARE[1]]);
    }
    if point.measures(job::DOWNTIME) {
        of_outcome.extend(job::OF_STAGES.as_flattened().iter().chain([&job::DOWNTIME]));
    }
    if point.is_vote() {
        of_outcome.extend(ERRORS_OF_BEST);
    }
    let of_load = point.simulation.workload().rate.and(Some(Metrics::CARRIED));
    let all = measured.map(|column| column.metric).chain(of_service).chain(named).chain(of_outcome);
    all.chain(of_load).chain(super::tail::needed(point)).chain(super::untested::needed(point))
}

/// The mean of a metric over the runs in which the parties of a bargain agreed.
pub(crate) fn mean_of_agreements(aggregate: &Aggregate, metric: &str) -> Option<f64> {
    // Each bargain that ended has all three values, so the samples are aligned.
    let values = aggregate.samples.get(metric)?;
    let broken_down = aggregate.samples.get("broken_down_ratio")?;
    let one_sided = aggregate.samples.get("one_sided_ratio")?;

    let mut agreed = Vec::new();
    for ((seen, broken_down), one_sided) in values.iter().zip(broken_down).zip(one_sided) {
        if broken_down.value == 0.0 && one_sided.value == 0.0 {
            agreed.push(seen.value);
        }
    }
    (!agreed.is_empty()).then(|| agreed.iter().sum::<f64>() / agreed.len() as f64)
}

/// `is_limited` says that a limit is set on the outage, which then needs its value however short it is.
pub(crate) fn cell(
    column: &Column,
    point: &Point,
    aggregate: &Aggregate,
    is_limited: bool,
) -> Cell {
    let violations =
        |property: &str| aggregate.properties.get(property).map(|it| (it.broken, aggregate.runs));
    if column.is_property {
        return violations(column.metric)
            .map_or(Cell::Absent("not checked"), |(hits, of)| Cell::Violations { hits, of });
    }
    if column.metric == DECIDED_OPTION
        && let Some((hits @ 1.., of)) = violations(AGREEMENT)
    {
        return Cell::Split { hits, of };
    }
    let (metric, is_outage) = (column.metric, records::outage::is_part(column.metric));
    if of_place(metric).is_some()
        && place_metrics(point.simulation.setup()).iter().all(|known| known.name != metric)
    {
        return Cell::Absent("no such region");
    }
    if let Some(reason) = meaningless(metric, point, aggregate) {
        return Cell::Absent(reason);
    }
    if is_outage && !is_limited {
        if is_without_outage(point, aggregate) {
            return NO_OUTAGE;
        }
        // A region has an outage only once a request misses its deadline, so this says nothing of a shorter one.
        let missed = aggregate.samples.get(Metrics::OUTAGE);
        if records::outage::is_of_region(metric)
            && missed.is_some_and(|it| columns::is_all_zero(it))
        {
            return Cell::Absent("within the deadline");
        }
    }
    match (aggregate.samples.get(metric), approximate(aggregate, column.metric)) {
        (Some(sample), _) if sample.is_empty() && aggregate.cut == aggregate.runs.max(1) => {
            CUT_SHORT
        }
        (Some(sample), _) => {
            let mut cell = Cell::of(column, sample, Some(point), aggregate.runs);
            let is_censored = sample.iter().any(|seen| seen.censored);
            if is_outage || is_censored {
                let waits = Waits::of(point, aggregate);
                if metric == UNAVAILABLE && !is_limited {
                    cell = waits.outage(cell, sample);
                }
                cell = waits.without_length_of_run(metric, cell);
            }
            cell
        }
        (None, Some(middle)) => Cell::Value { middle, worst: None },
        (None, None) => Cell::Absent("–"),
    }
}

/// The metric of the question, unless the problem's first column has it: the first that the scenario's own answer
/// names, or the headline of a service.
fn question(findings: &Findings<'_>) -> Option<&'static str> {
    let point = &findings.plan.points[0];
    let is_vote = |it: &Template| it.0.contains(&Part::Outcome);
    let own = point.sentences.iter().filter(|it| !is_vote(it)).flat_map(Template::metrics).next();
    let leading = findings.headline.map(|it| it.metric).or(findings.metrics.first().copied());
    // Loss is no fault, but may cause an outage all the same.
    let has_outage = |(point, it): (&Point, &Aggregate)| {
        it.samples.contains_key(OUTAGE) && !is_usually_without_outage(point, it)
    };
    let lossy = || {
        let all = findings.plan.points.iter().zip(findings.aggregates);
        all.filter(|(point, _)| {
            leading == Some(Metrics::LATENCY) && !point.simulation.setup().network.loss.is_never()
        })
    };
    let occurs = |harm: &&Harm| {
        let mut amounts = findings.aggregates.iter().filter_map(|it| Amount::of(harm, point, it));
        matches!(harm.count, Count::Share(_)) && amounts.any(|amount| amount.hits > 0)
    };
    let harm = point.simulation.facts().harms.iter().find(occurs).and_then(|harm| harm.metric);
    let has_tail = |(_, it): (&Point, &Aggregate)| !observations(it, TAIL).is_empty();
    let leading = if lossy().any(has_outage) {
        Some(OUTAGE)
    } else if findings.plan.points.len() > 1 && lossy().any(has_tail) {
        // Otherwise it shows in the requests that had to be repeated.
        Some(TAIL)
    } else {
        harm.filter(|_| findings.is_fault_free()).or(leading)
    };
    let metric = own.or(leading.filter(|_| point.entry.about.is_service))?;
    Some(if records::outage::is_part(metric) || metric == OUTAGE { UNAVAILABLE } else { metric })
}

/// A key by which columns are ordered, since a terminal leaves out the last ones that do not fit. What a service shows
/// only when it happened comes first, and what the protocol sends last.
fn importance(column: &Column, is_service: bool) -> u8 {
    match column.metric {
        metric if metric.contains("msgs") || metric.contains("bytes") => 3,
        metric if metric == Described::LEADER_CHANGES.metric.name => 2,
        "throughput_per_s" | "steady_throughput_per_s" | "tokens_count" => 1,
        _ if is_service && column.absent.is_none() => 0,
        _ => 1,
    }
}

/// `cells` makes the cells of some runs of a point.
fn baseline(
    findings: &Findings<'_>,
    columns: &[Column],
    budget: Budget,
    cells: impl Fn((&Point, &Aggregate)) -> Vec<Cell>,
) -> Option<Baseline> {
    let [point] = findings.plan.points else { return None };
    let setup = point.simulation.setup();
    let has_outage = point.has(key::PROVIDER_DOWN);
    let has_faults = !setup.faults.is_empty() || !setup.network.loss.is_never() || has_outage;
    // The table of a vote with a truth has the best agent alone as its baseline.
    if !has_faults || columns::has_truth(point) || setup.order.is_some() {
        return None;
    }
    let (all, room) = (findings.runs(), budget.with_bound(MOST).room(budget.usual));
    let wanted = if all <= room { all } else { room / 2 };
    if wanted < FEW_SEEDS {
        return None;
    }
    let plain =
        point.vary().without_faults().unset(key::PROVIDER_DOWN).unset(key::MISLEADING).build()?;
    // Without the faults, a run may have many more events.
    let run = |point: &Point, seeds: u64, mut budget: Budget| {
        let setup = point.simulation.setup();
        let metrics = needed(point).chain(columns.iter().map(|column| column.metric));
        let mut aggregate = Aggregate::new(setup, point.entry.metrics, metrics);
        while aggregate.runs < seeds && budget.room(1) > 0 {
            let size = if aggregate.runs == 0 { FEW_SEEDS } else { BATCH };
            let batch = aggregate.runs..seeds.min(aggregate.runs + size);
            let runs: Vec<_> = batch.map(|at| (point, findings.plan.seeds.get(at))).collect();
            for outcome in budget.run(&runs, |_, outcome, _| outcome) {
                aggregate.add(&outcome, setup);
            }
        }
        aggregate
    };
    let without = run(&plain, wanted, budget.with_bound(2 * MOST));
    let seeds = without.runs;
    let with = (seeds < all).then(|| run(point, seeds, budget.with_bound(u64::MAX)));
    Some(Baseline {
        seeds,
        cells: cells((&plain, &without)),
        paired: with.map(|with| cells((point, &with))),
    })
}

/// Where some clients were out for longer than the others, the column of the outage is only that of the others.
fn name_those_apart(columns: &mut Vec<Column>, findings: &Findings<'_>, points: &[usize]) {
    let Some(place) = columns.iter().position(|column| column.metric == UNAVAILABLE) else {
        return;
    };
    let waits = |at: &usize| Waits::of(&findings.plan.points[*at], &findings.aggregates[*at]);
    let apart: Vec<Apart> = points.iter().filter_map(|at| waits(at).apart).collect();
    let differs = |at: &usize| {
        let longest = |metric: &str| largest(&findings.aggregates[*at], metric);
        longest(OUTAGE) > longest(UNAVAILABLE).max(waits(at).ordinary)
    };
    if points.iter().any(differs) {
        columns[place].label = RTO;
    }
    if apart.iter().any(|apart| apart.regions.is_empty()) {
        columns.insert(place + 1, columns::of_metric(CLIENT_OUTAGE));
    }
}

impl Table {
    /// The widest reach of the interval of a share. Recorded questions are counted, and no sample.
    pub(crate) fn reach(&self, findings: &Findings<'_>) -> Option<f64> {
        let mut all = Vec::new();
        for (at, cells) in
            self.rows.iter().filter(|(at, _)| findings.plan.points[*at].answers.is_none())
        {
            let aggregate = &findings.aggregates[*at];
            for (column, cell) in self.columns.iter().zip(cells) {
                let sample = observations(aggregate, column.metric);
                all.extend(reach(column.metric, cell, sample, aggregate.runs));
            }
        }
        all.into_iter().reduce(f64::max)
    }

    /// The table of these points, with the metrics that limits name, and those of single regions if wanted.
    /// It has a baseline only with a budget.
    pub(crate) fn of(
        findings: &Findings<'_>,
        points: &[usize],
        with_regions: bool,
        budget: Option<Budget>,
    ) -> Self {
        let expectations =
            findings.plan.scenarios.iter().flat_map(|scenario| &scenario.expectations);
        // A scenario with sentences of its own says what it is about, and its limits matter only if they fail.
        let has_sentences = findings.plan.points.iter().all(|point| !point.sentences.is_empty());
        let limited: Vec<&'static str> = expectations
            .filter(|_| !has_sentences || findings.unmet().is_some())
            .filter_map(|expectation| match expectation.claim {
                // It is more than what the runs measured.
                Claim::Metric { metric, .. } if *metric == crate::load::expect::RPO => None,
                // It gets its column where it differs from the outage of the others.
                Claim::Metric { metric, .. } if metric.name == CLIENT_OUTAGE => Some(UNAVAILABLE),
                Claim::Metric { metric, .. } if of_place(metric.name).is_none() => {
                    Some(metric.name)
                }
                _ => None,
            })
            .collect();
        let mut declared: Vec<Column> =
            points.iter().flat_map(|at| columns::declared(&findings.plan.points[*at])).collect();
        if findings.aggregates.iter().any(lacks_worst_failover) {
            declared.retain(|column| column.metric != Described::LEADER_CHANGES.metric.name);
            let worst = Described::WORST_FAILOVER.metric.name;
            for column in declared.iter_mut().filter(|column| column.metric == worst) {
                *column = columns::of_metric(FIRST_FAILOVER);
            }
        }
        let regional =
            findings.metrics.iter().filter(|metric| with_regions && of_place(metric).is_some());
        declared.extend(regional.map(|metric| columns::of_metric(metric)));
        let mut columns = columns::merged(limited.iter().copied(), &declared);
        name_those_apart(&mut columns, findings, points);
        if findings.plan.points.iter().any(Point::is_alone) {
            columns.retain(|column| column.metric != "best_agent_right_ratio");
        }
        let is_limited = limited.contains(&UNAVAILABLE);
        let cells = |(point, aggregate): (&Point, &Aggregate), columns: &[Column]| -> Vec<Cell> {
            columns.iter().map(|column| cell(column, point, aggregate, is_limited)).collect()
        };
        let of_point = |at: usize| (&findings.plan.points[at], &findings.aggregates[at]);
        columns.retain(|column| {
            let all: Vec<Cell> = points
                .iter()
                .map(|at| {
                    cell(column, &findings.plan.points[*at], &findings.aggregates[*at], is_limited)
                })
                .collect();
            // The sentence under the table says it once.
            let is_said = column.metric == "best_agent_right_ratio"
                && all.len() > 1
                && all.iter().all(|it| *it == all[0]);
            columns::is_shown(column, all.iter())
                && !(is_said && findings.plan.points[0].answers.is_none())
        });
        let (asked, is_service) =
            (question(findings), findings.plan.points[0].entry.about.is_service);
        let kind = |metric: &str| of_place(metric).map(|it| it.what);
        let regional = columns.iter().filter(|column| records::outage::is_of_region(column.metric));
        let outages =
            regional.filter_map(|it| findings.estimate(findings.headline?.point, it.metric));
        let worst_region =
            outages.max_by(|one, other| one.middle.value.total_cmp(&other.middle.value));
        let worst_region = worst_region.map(|estimate| estimate.metric);
        let worst_harm = findings.plan.points[0].simulation.facts().harms.first();
        let loss = worst_harm
            .filter(|harm| matches!(harm.count, Count::Sizes(_)))
            .and_then(|harm| harm.metric);
        columns.sort_by_key(|column| {
            let is_limited = limited.contains(&column.metric);
            // The question includes the latency of all regions, and the outage of the worst one.
            let is_asked = Some(column.metric) == asked
                || asked == Some(UNAVAILABLE)
                    && [worst_region, Some(CLIENT_OUTAGE)].contains(&Some(column.metric))
                || kind(column.metric).is_some() && kind(column.metric) == asked.and_then(kind);
            // A fault shows in the slowest requests, and several rows leave room for few columns.
            let is_tail = column.metric == TAIL && points.len() > 1 && asked == Some(UNAVAILABLE);
            // An outage alone would favour the configuration that acknowledges writes and loses them.
            let is_loss = Some(column.metric) == loss;
            (!is_loss, !is_asked, (!is_limited).then(|| (importance(column, is_service), !is_tail)))
        });
        let baseline = budget
            .and_then(|budget| baseline(findings, &columns, budget, |of| cells(of, &columns)));
        Self {
            rows: points.iter().map(|at| (*at, cells(of_point(*at), &columns))).collect(),
            baseline,
            columns,
        }
    }
}
