//! The columns of a first screen, and what each shows of some runs.

use protocols::problem::decision::DECIDED_OPTION;
use protocols::problem::decision::{FALSE_APPROVAL, FALSE_REJECTION};
use protocols::problem::register::{LINEARIZABILITY, REGULARITY};
use records::aggregate::Aggregate;
use records::outage::{CLIENT_OUTAGE, OUTAGE, UNAVAILABLE};
use reports::stats::{CensoredSample, Observation, is_share};
use sim_core::fault::FaultKind;
use sim_core::meaning::{Better, Column, Described, steady};

use super::harm::{has_default, meant};
use crate::base::key;
use crate::base::lists::grouped;
use crate::base::registry::meaning;
use crate::load::limit::HEADINGS;
use crate::load::phrase::{LONGEST_TAKEOVER, short_name};
use crate::load::point::Point;
use crate::load::question::{defaults, plain_words};

/// The longest heading in words; a metric with a longer one is shown by its name.
const HEADING: usize = 26;

/// What a column shows of the runs of one configuration.
#[derive(Clone, PartialEq, Debug)]
pub(crate) enum Cell {
    /// No value, for this reason.
    Absent(&'static str),
    /// The median or mean, with the worst run if the column has it and there are several.
    Value { middle: Observation, worst: Option<Observation> },
    /// The options that were decided, each with its share of the runs, the most frequent first.
    Options(Vec<(String, f64)>),
    /// So many of so many recorded questions.
    Questions { hits: u64, of: u64 },
    /// So many of so many runs violate a property.
    Violations { hits: u64, of: u64 },
    /// The agents decided differently in so many of so many runs.
    Split { hits: u64, of: u64 },
}

/// Clients waited no longer than ordinary latency explains.
pub(crate) const NO_OUTAGE: Cell = Cell::Absent("none");

/// A quorum is lost for good, so the time has no end.
pub(crate) const NEVER_RECOVERS: Cell = Cell::Absent("never recovers");

/// The outage lasted when the run ended, and nothing shows that it has no end.
pub(crate) const UNFINISHED: Cell = Cell::Absent("until the end");

/// The figures of runs that violate safety are not compared.
pub(crate) const UNSAFE: Cell = Cell::Absent("unsafe");

/// No value, because all runs stopped early. What the column says otherwise, such as "rumour lost", is not known.
pub(crate) const CUT_SHORT: Cell = Cell::Absent("run cut short");

/// The columns that the problem of a point declares, and the cost in tokens.
pub(crate) fn declared(point: &Point) -> Vec<Column> {
    let mut columns = point.simulation.facts().columns.to_vec();
    if columns.is_empty() && point.entry.about.is_service {
        columns.extend(Column::OF_SERVICES);
    } else if columns.is_empty() {
        columns.extend(defaults(point.entry).iter().map(|metric| of_metric(metric.name)));
    }
    // The throughput of a closed loop is a result; that of an open loop is a setting.
    let workload = point.simulation.workload();
    let is_closed =
        workload.rate.is_none() && workload.requests.is_none() && workload.operations.is_empty();
    if point.entry.about.is_service && is_closed {
        // Faults leave no steady state.
        let steady = steady::THROUGHPUT.metric.name;
        let is_steady = point.measures(steady) && point.simulation.setup().faults.is_empty();
        columns.push(if is_steady {
            Column::occasional("steady throughput", steady)
        } else {
            Column::occasional("throughput", "throughput_per_s")
        });
    }
    if point.entry.about.is_service && point.simulation.programs().is_some() {
        columns.push(Column::occasional("failed operations", "ops_refused_count"));
    }
    if point.entry.problem == "log" && point.get(key::EMPTY_BLOCKS).is_some() {
        columns
            .insert(0, Column::occasional("block interval", Described::BLOCK_INTERVAL.metric.name));
    }
    let is_benchmark = || point.get(key::WARM_UP).is_some() || point.get(key::PAYLOAD).is_some();
    if point.entry.problem == "log" && point.simulation.facts().signing.is_some() && is_benchmark()
    {
        columns.push(Column::occasional("finality", Described::FINALITY.metric.name));
        if columns.iter().all(|it| it.metric != Described::BLOCK_INTERVAL.metric.name) {
            columns
                .push(Column::occasional("block interval", Described::BLOCK_INTERVAL.metric.name));
        }
    }
    // Stale reads can occur wherever the settings do not exclude them.
    let promise = point.simulation.contract().promise;
    if !promise.includes(REGULARITY) && !promise.includes(LINEARIZABILITY) {
        let stale = columns.iter_mut().filter(|column| column.metric == "stale_reads_ratio");
        stale.for_each(|column| column.absent = Some("no read"));
    }
    if let Some(answers) = &point.answers {
        for column in &mut columns {
            let label = match column.metric {
                "tokens_count" => "total tokens",
                "price_units" => "total cost",
                _ => continue,
            };
            (column.label, column.is_total) = (label, true);
        }
        // Without recorded times, a decision takes as long as the network.
        let has_times =
            point.simulation.workload().ready_after.is_some() || !answers.table().nanos.is_empty();
        columns.retain(|column| has_times || !column.metric.ends_with("_ms"));
        columns.retain(|column| !["msgs_count", "condorcet_ratio"].contains(&column.metric));
        // The best of several samples is only the luckiest.
        let has_samples = !answers.table().models.is_empty();
        columns.retain(|column| !has_samples || column.metric != "best_agent_right_ratio");
    }
    // The sentence names the baseline, so the cost comes before it where the screen is narrow.
    columns.sort_by_key(|it| point.answers.is_none() && it.metric == "best_agent_right_ratio");
    // Of a table that is cut to the screen's width, the two errors must remain. They say more than their sum.
    if point.answers.is_none()
        && let Some(first) = columns.iter().position(|it| it.metric == FALSE_APPROVAL)
    {
        columns[1..first + 2].rotate_right(2);
    }
    if has_default(point) {
        let open = columns.iter_mut().filter(|column| column.metric == UNDECIDED);
        open.for_each(|column| column.label = "by default");
    }
    // A lock may be away without any takeover, as while its holder is paused.
    if point.is_lock() && !point.simulation.setup().faults.is_empty() {
        columns.retain(|column| column.metric != "wasted_work_ms");
        columns.sort_by_key(|column| column.is_for_downtime);
        columns.insert(0, Column::occasional("takeover", LONGEST_TAKEOVER).with_worst());
        columns
            .insert(0, Column::fixed(OUTAGE, UNAVAILABLE, "no lock").with_worst().for_downtime());
    }
    for harm in point.simulation.facts().harms.iter().filter(|harm| harm.if_abnormal.is_some()) {
        for column in columns.iter_mut().filter(|column| Some(column.metric) == harm.metric) {
            column.label = meant(harm, point).name;
        }
    }
    // Jobs have a column of their own for model calls.
    if !point.measures("tokens_per_job_ratio") {
        for (key, label, metric) in
            [(key::PRICE, "cost", "price_units"), (key::TOKENS, "tokens", "tokens_count")]
        {
            if point.get(key).is_some_and(|each| each.is_array())
                && columns.iter().all(|column| column.metric != metric)
            {
                columns.insert(columns.len().min(1), Column::occasional(label, metric).as_mean());
            }
        }
    }
    let abandoned = Described::ABANDONED_CALLS.metric.name;
    if point.measures(abandoned) && point.has(key::CALL_RETRIES) {
        columns.insert(
            columns.len().min(1),
            Column::occasional("abandoned calls", abandoned).as_mean(),
        );
    }
    if point.simulation.setup().cost.tokens.is_some() {
        columns.push(Column::occasional("tokens", "tokens_count"));
    }
    columns
}

/// The metric that a comparison of these sides is about. It follows from their problems and faults, not from their runs.
pub(crate) fn compared(sides: &[&[Point]]) -> Option<&'static str> {
    use FaultKind::{
        Churn, Clog, Crash, Deploy, DiskFail, DiskFull, DiskStall, OneWay, Partition, Pause,
        Rollback, SwizzleClog, Wipe,
    };
    const DOWN: [FaultKind; 13] = [
        Churn,
        Clog,
        Crash,
        Deploy,
        DiskFail,
        DiskFull,
        DiskStall,
        OneWay,
        Partition,
        Pause,
        Rollback,
        SwizzleClog,
        Wipe,
    ];
    let mut faults = sides.iter().copied().flatten().flat_map(|it| &it.simulation.setup().faults);
    let is_down = faults.any(|spec| DOWN.contains(&spec.fault.kind()));
    let each: Vec<Vec<Column>> = sides.iter().map(|points| declared(&points[0])).collect();
    let mut shared = each.first()?.clone();
    shared.retain(|column| {
        let is_ranked =
            !column.is_property && !matches!(meaning(column.metric).better, Better::Neither(_));
        is_ranked && each.iter().all(|own| own.iter().any(|it| it.metric == column.metric))
    });
    let fitting = shared.iter().find(|column| column.is_for_downtime == is_down);
    let metric = fitting.or(shared.first())?.metric;
    // A side that starves the clients beyond a partition has no outage of the cluster.
    let can_split_clients = sides.iter().copied().flatten().all(Point::has_client_outage);
    Some(if metric == UNAVAILABLE && can_split_clients { CLIENT_OUTAGE } else { metric })
}

/// The share of the runs of a vote without a decision.
pub(crate) const UNDECIDED: &str = "undecided_ratio";
/// The share of its runs with the correct decision.
pub(crate) const RIGHT: &str = "right_ratio";

/// Whether the decisions of a point are right or wrong.
pub(crate) fn has_truth(point: &Point) -> bool {
    point.simulation.facts().columns.iter().any(|column| column.metric == RIGHT)
}

/// The column of a metric that was asked for by name.
pub(crate) fn of_metric(metric: &'static str) -> Column {
    let words = plain_words(metric);
    let is_clear = words.len() <= HEADING && !metric.starts_with("decide_");
    let heading = HEADINGS.iter().find(|(_, own)| *own == metric && metric.ends_with("_ms"));
    let label = match (metric, heading) {
        (UNAVAILABLE, _) => OUTAGE,
        (_, Some((heading, _))) => heading,
        _ if is_clear => words,
        _ => short_name(metric),
    };
    let column = Column::fixed(label, metric, "not measured");
    if metric.ends_with("_ms") { column.with_worst() } else { column }
}

/// The named columns, then those that are declared. A metric keeps the column that is declared for it.
pub(crate) fn merged(
    named: impl Iterator<Item = &'static str>,
    declared: &[Column],
) -> Vec<Column> {
    let own = |metric: &'static str| {
        let metric = if metric == OUTAGE { UNAVAILABLE } else { metric };
        let known = declared.iter().find(|column| column.metric == metric);
        let mut column = known.copied().unwrap_or_else(|| of_metric(metric));
        column.absent.get_or_insert("not measured");
        column
    };
    let mut columns: Vec<Column> = Vec::new();
    for column in named.map(own).chain(declared.iter().copied()) {
        match columns.iter_mut().find(|known| known.metric == column.metric) {
            Some(known) => known.absent = known.absent.or(column.absent),
            None => columns.push(column),
        }
    }
    columns
}

/// Whether the cells of a column are means.
pub(crate) fn is_mean(column: &Column) -> bool {
    column.is_mean || is_share(column.metric)
}

/// Whether a column is shown, given all its cells: an occasional one only if its metric occurs.
pub(crate) fn is_shown<'a>(column: &Column, mut cells: impl Iterator<Item = &'a Cell>) -> bool {
    let is_good = meaning(column.metric).better == Better::More;
    let occurs = |cell: &Cell| match cell {
        // The failover already tells of one leader change in each run.
        Cell::Value { middle, worst } if column.metric == Described::LEADER_CHANGES.metric.name => {
            middle.value > 0.0 && (middle.value != 1.0 || worst.is_some_and(|it| it.value > 1.0))
        }
        _ => cell.value().is_some_and(|value| is_good || value > 0.0),
    };
    column.absent.is_some() || cells.any(occurs)
}

/// Whether there are values, and all are exactly zero.
pub(crate) fn is_all_zero(sample: &[Observation]) -> bool {
    !sample.is_empty() && sample.iter().all(|seen| seen.value == 0.0 && !seen.censored)
}

pub(crate) const FIRST_FAILOVER: &str = "failover_ms";
pub(super) const LONGEST_WAIT: &str = "decide_max_ms";

/// Whether some rows were stored by a release that measured only the first failover, and no leader changes.
pub(super) fn lacks_worst_failover(aggregate: &Aggregate) -> bool {
    let count = |metric: &str| aggregate.samples.get(metric).map(Vec::len);
    count(Described::WORST_FAILOVER.metric.name)
        .is_some_and(|all| Some(all) < count(FIRST_FAILOVER))
}

/// A key that grows as a value gets worse. A time that did not end is worse than any that did.
pub(super) fn badness(metric: &str) -> impl Fn(Observation) -> (bool, f64) + use<> {
    let better = meaning(metric).better;
    move |seen| match better {
        Better::More => (!seen.censored, -seen.value),
        _ => (seen.censored, seen.value),
    }
}

impl Cell {
    /// The cell of the values that `runs` runs of a point have.
    pub(crate) fn of(
        column: &Column,
        sample: &[Observation],
        point: Option<&Point>,
        runs: u64,
    ) -> Self {
        if point.is_some_and(|point| point.answers.is_some())
            && let Some(cell) = Self::of_questions(column, sample)
        {
            return cell;
        }
        let badness = badness(column.metric);
        let worse = |one: Observation, next| if badness(next) > badness(one) { next } else { one };
        let middle = if is_mean(column) {
            let value = sample.iter().map(|seen| seen.value).sum::<f64>() / sample.len() as f64;
            Some(Observation { value, censored: sample.iter().any(|seen| seen.censored) })
        } else {
            CensoredSample::new(sample.iter().copied()).median()
        };
        match middle.zip(sample.iter().copied().reduce(worse)) {
            None => Self::Absent(column.absent.unwrap_or("none")),
            Some(_) if column.metric == DECIDED_OPTION => {
                Self::Options(options(sample, point, runs))
            }
            Some((middle, worst)) => Self::Value {
                middle,
                worst: (column.has_worst && sample.len() > 1).then_some(worst),
            },
        }
    }

    /// Recorded questions are counted, as one would count them in their table.
    fn of_questions(column: &Column, sample: &[Observation]) -> Option<Self> {
        let mut values: Vec<f64> = sample.iter().map(|seen| seen.value).collect();
        let (count, sum) = (values.len(), values.iter().sum::<f64>());
        let value = match column.metric {
            _ if values.is_empty() => return None,
            RIGHT
            | UNDECIDED
            | "wrong_ratio"
            | "best_agent_right_ratio"
            | FALSE_APPROVAL
            | FALSE_REJECTION => {
                return Some(Self::Questions { hits: sum as u64, of: count as u64 });
            }
            "tokens_count" | "price_units" => sum,
            "decision_ms" => {
                values.sort_by(f64::total_cmp);
                f64::midpoint(values[(count - 1) / 2], values[count / 2])
            }
            _ => return None,
        };
        Some(Self::Value { middle: Observation { value, censored: false }, worst: None })
    }

    /// Its value, if it has one that was seen to its end.
    pub(crate) const fn value(&self) -> Option<f64> {
        match self {
            Self::Value { middle: Observation { value, censored: false }, .. } => Some(*value),
            Self::Questions { hits, of } | Self::Violations { hits, of } => {
                Some(*hits as f64 / *of as f64)
            }
            _ => None,
        }
    }
}

fn options(sample: &[Observation], point: Option<&Point>, runs: u64) -> Vec<(String, f64)> {
    let mut groups = grouped(sample.iter().map(|seen| (seen, seen.value as usize)));
    groups.sort_by_key(|(own, index)| (std::cmp::Reverse(own.len()), *index));
    let recorded = point.and_then(|point| point.answers.as_ref());
    let written = point.and_then(|point| point.get(key::OPTIONS)).unwrap_or_default();
    let name = |index: usize| {
        let named = match recorded {
            Some(answers) => answers.table().texts.get(index).map(String::as_str),
            None => written.get(index).map(String::as_str),
        };
        named.map_or_else(|| format!("option {index}"), str::to_owned)
    };
    groups.into_iter().map(|(own, index)| (name(index), own.len() as f64 / runs as f64)).collect()
}
