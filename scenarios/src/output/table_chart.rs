//! The table of a first screen as the data of its chart.

use records::outage::{self, UNAVAILABLE};
use reports::plot::summary::{Histogram, Measure, Row, Summary, Value};
use reports::stats::{Observation, is_share};
use sim_core::harm::Count;
use sim_core::meaning::{Better, Column};
use sim_core::outcome::{Metrics, Verdict};
use sim_core::places::{Place, of_place};
use sim_core::time::Duration;

use super::chart_title::{self, OUTCOMES};
use super::outcome::{self, SHARE};
use super::screen::{setup, table};
use super::{effect, limit_chart};
use crate::base::assumed::SHARED;
use crate::base::lists::distinct;
use crate::base::numbers::{amount, observed};
use crate::base::registry::meaning;
use crate::findings::columns::{self, Cell, NO_OUTAGE, RIGHT};
use crate::findings::compared::Compared;
use crate::findings::estimate::interval;
use crate::findings::experience::Experience;
use crate::findings::limited::{self, Limited};
use crate::findings::sweep::{Conclusion, Findings};
use crate::findings::table::{Baseline, Table};
use crate::findings::{ranking, recorded};
use crate::load::expect::Stat;
use crate::load::point::Point;
use crate::runs::plan::Plan;

/// The most configurations of a chart.
const ROWS: usize = 144;
/// The most options that have a bar.
const OPTIONS: usize = 6;

/// The cell of a row, and the values of its runs.
pub(super) type Sampled = (Cell, Vec<Observation>);

/// The number that a setting such as `loss=5%` has, with its key and its unit.
fn numeric(word: &str) -> Option<(&str, f64, &'static str)> {
    let (key, value) = word.split_once('=')?;
    let with_unit = |(ending, unit): (&str, &'static str)| {
        Some((value.strip_suffix(ending)?.parse().ok()?, unit))
    };
    let plain = [("", ""), ("%", "%"), ("/s", "per s")].into_iter().find_map(with_unit);
    let (number, unit): (f64, _) =
        plain.or_else(|| Some((value.parse::<Duration>().ok()?.as_millis_f64(), "ms")))?;
    number.is_finite().then_some((key, number, unit))
}

/// A chart without measures. Its axis is the numeric setting with the most values, or else the last word of each
/// label; `words` are the parts of the labels.
fn with_rows(mut rows: Vec<Row>, words: &[Vec<String>], names: &str) -> Summary {
    let values = |key: &str, unit: &str| -> Option<Vec<(usize, f64)>> {
        let of = |words: &Vec<String>| {
            let mut all =
                words.iter().enumerate().filter_map(|(at, word)| Some((at, numeric(word)?)));
            all.find(|(_, it)| it.0 == key && it.2 == unit).map(|(at, it)| (at, it.1))
        };
        words.iter().map(of).collect()
    };
    let count = |values: &[(usize, f64)]| {
        values.iter().map(|(_, x)| x.to_bits()).collect::<std::collections::BTreeSet<_>>().len()
    };
    let axes = words[0].iter().filter_map(|word| numeric(word));
    let axes = axes.filter_map(|(key, _, unit)| Some((key, unit, values(key, unit)?)));
    let axis = axes.max_by_key(|(.., values)| count(values));
    for (at, (row, words)) in rows.iter_mut().zip(words).enumerate() {
        let mut rest = words.clone();
        row.label = words.join(" ");
        row.x = axis.as_ref().map(|(.., values)| values[at].1);
        row.tick = rest.remove(axis.as_ref().map_or(words.len() - 1, |(.., values)| values[at].0));
        row.series = rest.join(" ");
    }
    let key = |row: &Row| row.tick.split_once('=').map(|(key, _)| key.to_owned());
    let is_alone = rows.iter().all(|row| row.series.is_empty() && key(row) == key(&rows[0]));
    let mut summary = Summary::default();
    (summary.by, summary.x_unit) = match axis {
        Some((key, unit, _)) => (key.to_owned(), unit.to_owned()),
        None if is_alone => (key(&rows[0]).unwrap_or_else(|| names.to_owned()), String::new()),
        None => ("configuration".to_owned(), String::new()),
    };
    summary.rows = rows;
    summary
}

fn row(id: usize, runs: u64, count: impl Fn(Verdict) -> u64) -> Row {
    let mut row = Row::default();
    let mut failures = Verdict::ALL.into_iter().rev().filter(|verdict| *verdict != Verdict::Pass);
    row.failed =
        failures.find(|verdict| count(*verdict) > 0).map(|it| (it.word().to_owned(), count(it)));
    (row.id, row.runs) = (format!("p{id}"), runs);
    row
}

fn value(column: &Column, stat: Stat, (cell, sample): &Sampled) -> Value {
    let mut value = Value::default();
    value.value = cell
        .value()
        .or((*cell == NO_OUTAGE && column.metric.ends_with("_ms") && !sample.is_empty())
            .then_some(0.0));
    value.text = match cell {
        Cell::Value { middle, .. } => {
            (value.value, value.is_censored) = (Some(middle.value), middle.censored);
            observed(column.metric, *middle)
        }
        Cell::Questions { hits, of } | Cell::Violations { hits, of } => {
            amount(SHARE, *hits as f64 / *of as f64)
        }
        cell => table::text(column, cell),
    };
    value.runs = sample.len() as u64;
    if !matches!(cell, Cell::Absent(_)) {
        value.censored_runs = sample.iter().filter(|seen| seen.censored).count() as u64;
        // A total has no interval, and runs that all agree say nothing about one.
        let middle = value.value;
        let holds = |[lo, hi]: &[f64; 2]| middle.is_some_and(|value| (*lo..=*hi).contains(&value));
        let differ = sample.iter().any(|seen| seen.value != sample[0].value) && !value.is_censored;
        value.interval = interval(column.metric, stat, sample).filter(|ends| differ && holds(ends));
        // A lower bound is no value, and a total or a rate is not on the scale of its runs.
        let is_of_runs = matches!(cell, Cell::Value { .. }) && value.censored_runs == 0;
        if differ && is_of_runs {
            value.spread = spread(Vec::from_iter(sample.iter().map(|seen| seen.value)));
        }
        let (least, most) = (value.spread.first().copied(), value.spread.last().copied());
        if !least.zip(most).is_some_and(|(least, most)| holds(&[least, most])) {
            value.spread.clear();
        }
    }
    value
}

/// The values in order. Of more than a bar has room for, those at even ranks, with the lowest and the highest.
fn spread(mut values: Vec<f64>) -> Vec<f64> {
    const MOST: usize = 40;
    values.sort_by(f64::total_cmp);
    if values.len() <= MOST {
        return values;
    }
    (0..MOST).map(|rank| values[rank * (values.len() - 1) / (MOST - 1)]).collect()
}

/// A bar for each option that was decided.
fn options(cells: &[Sampled]) -> Vec<Measure> {
    let decided =
        |cell: &Cell| if let Cell::Options(options) = cell { options.clone() } else { Vec::new() };
    let mut measures: Vec<Measure> = Vec::new();
    for (name, _) in cells.iter().flat_map(|(cell, _)| decided(cell)) {
        if measures.len() == OPTIONS || measures.iter().any(|known| known.name == name) {
            continue;
        }
        let mut measure = Measure::default();
        for (cell, sample) in cells {
            let share =
                decided(cell).iter().find(|(known, _)| *known == name).map_or(0.0, |it| it.1);
            let mut value = Value::default();
            let is_known = !matches!(cell, Cell::Split { .. }) && *cell != columns::UNSAFE;
            (value.value, value.runs) = (is_known.then_some(share), sample.len() as u64);
            value.text = if !is_known { "unsafe".to_owned() } else { amount(SHARE, share) };
            measure.values.push(value);
        }
        (measure.name, measure.metric, measure.is_option) = (name, SHARE.to_owned(), true);
        (measure.group, measure.statistic) = (OUTCOMES.to_owned(), "share of runs".to_owned());
        measures.push(measure);
    }
    // One option has nothing to be grouped with.
    if let ([only], [_, _, ..]) = (&mut measures[..], cells) {
        (only.name, only.is_option) = (format!("runs that decide {}", only.name), false);
        only.group.clear();
    }
    measures
}

/// For each kind of violation, the share of the runs of each row that ended in it.
fn violations(rows: &[Row], count: impl Fn(usize, Verdict) -> u64) -> Vec<Measure> {
    let mut measures = Vec::new();
    for verdict in [Verdict::Unsafe, Verdict::Stalled] {
        if rows.len() < 2 || (0..rows.len()).all(|at| count(at, verdict) == 0) {
            continue;
        }
        let mut measure = Measure::default();
        for (at, row) in rows.iter().enumerate() {
            let (mut value, hits) = (Value::default(), count(at, verdict));
            (value.value, value.runs) = (Some(hits as f64 / row.runs.max(1) as f64), row.runs);
            value.text = format!("{hits} of {}", row.runs);
            measure.values.push(value);
        }
        (measure.name, measure.metric) = (format!("{verdict} runs"), SHARE.to_owned());
        measure.is_violation = true;
        measures.push(measure);
    }
    measures
}

/// The measures of one column.
pub(super) fn measures(column: &Column, stat: Stat, cells: &[Sampled]) -> Vec<Measure> {
    if column.metric == protocols::problem::decision::DECIDED_OPTION {
        return options(cells);
    }
    if cells.iter().all(|(cell, _)| matches!(cell, Cell::Absent(_)) && *cell != NO_OUTAGE) {
        return Vec::new();
    }
    let mut measure = Measure::default();

    measure.name = if column.label.contains('_') {
        crate::load::question::label(column.metric)
    } else {
        effect::noun(column)
    };
    measure.metric = if column.is_property { SHARE } else { column.metric }.to_owned();
    measure.is_gain = meaning(column.metric).better == Better::More;
    let is_share_of_runs = column.is_property
        || is_share(column.metric)
            && cells.iter().flat_map(|it| &it.1).all(|it| it.value == 0.0 || it.value == 1.0)
            && ["right", "wrong", "undecided"].iter().any(|word| column.metric.contains(word));
    measure.statistic = match stat {
        _ if is_share_of_runs => "share of runs",
        _ if column.is_total => "",
        stat => super::answer::statistic(stat),
    }
    .to_owned();
    measure.values = cells.iter().map(|cell| value(column, stat, cell)).collect();
    if let Some(place) = of_place(column.metric) {
        let what = chart_title::regional(place.what);
        (measure.name, measure.group) = (place.region.to_owned(), format!("{what} in each region"));
    } else if let [(cell, sample)] = cells {
        match cell {
            _ if is_share_of_runs && !column.is_property => OUTCOMES.clone_into(&mut measure.group),
            Cell::Value { .. } => measure.histogram = Histogram::of(sample),
            _ => {}
        }
    }
    vec![measure]
}

/// The statistic of a column over runs.
pub(super) fn statistic(column: &Column) -> Stat {
    if columns::is_mean(column) { Stat::Mean } else { Stat::P50 }
}

/// A part of the set-up without the place of the words that the rows have: `partition for 3 s`.
fn without_ellipsis(part: &str) -> String {
    let Some((start, end)) = part.split_once(" …") else { return part.to_owned() };
    let end = if end.starts_with(" for ") { end } else { "" };
    format!("{}{end}", start.trim_end_matches(" for"))
}

/// Gives a chart these measures, and the title and subtitle that go with them.
pub(super) fn fill(
    summary: &mut Summary,
    mut measures: Vec<Measure>,
    setup: &str,
    points: &[Point],
) {
    // The names of metrics have those of regions in lower case and without dashes.
    let regions =
        || points.iter().flat_map(|point| point.simulation.setup().network.regions.keys());
    for measure in measures.iter_mut().filter(|measure| of_place(&measure.metric).is_some()) {
        let written = regions().find(|name| {
            name.to_lowercase().replace(['-', '.', ' ', ':', '/', '@'], "_") == measure.name
        });
        written.into_iter().for_each(|name| measure.name.clone_from(name));
    }
    let mut setup = setup.split(" · ").map(without_ellipsis).collect::<Vec<_>>().join(" · ");
    for validation in crate::findings::real_system::validations(points) {
        if !setup.contains(&validation) {
            setup += &format!(" · {validation}");
        }
    }
    let mut statistics: Vec<&str> =
        measures.iter().filter(|it| !it.is_violation).map(|it| it.statistic.as_str()).collect();
    statistics.dedup();
    summary.subtitle = match statistics[..] {
        [statistic] if !statistic.is_empty() => format!("{setup} · {statistic}"),
        _ => setup,
    };
    let has = |metric: &&str| measures.iter().any(|measure| measure.metric == *metric);
    let cost = ["price_units", "tokens_count"].into_iter().find(has).filter(|_| has(&RIGHT));
    summary.trade_off = cost.map(|cost| [cost, RIGHT].map(str::to_owned));
    summary.measures = measures;
    chart_title::set(summary);
}

/// Whether a measure shows a metric, for all clients or for those of a region.
pub(super) fn shows(measure: &Measure, metric: &str) -> bool {
    let general = of_place(&measure.metric).map(|place| match place.what {
        Place::Outage => UNAVAILABLE,
        Place::Latency => Metrics::LATENCY,
        Place::InTime => Metrics::IN_TIME,
    });
    measure.metric == metric || general == Some(metric)
}

/// Leaves out the measures that are absent everywhere, such as an outage that never occurs, times that few runs have,
/// and those that repeat the outage.
fn without_absent(mut measures: Vec<Measure>, rows: &[Row]) -> Vec<Measure> {
    let is_outage =
        |measure: &Measure| measure.metric == UNAVAILABLE || outage::is_of_region(&measure.metric);
    let occurs = |measure: &Measure| {
        measure.values.iter().any(|it| it.value.is_some_and(|value| value > 0.0))
    };
    measures.retain(|measure| {
        let is_usual = |(value, row): (&Value, &Row)| 4 * value.runs >= row.runs;
        !measure.metric.ends_with("_ms") || measure.values.iter().zip(rows).any(is_usual)
    });
    let has_outage = measures.iter().any(|measure| is_outage(measure) && occurs(measure));
    measures.retain(|measure| {
        occurs(measure) || !measure.metric.ends_with("_ms") || is_outage(measure) && has_outage
    });

    // During an outage, the traffic is mostly retries, and says nothing of the usual cost.
    measures.retain(|measure| !has_outage || !measure.metric.contains("msgs"));

    // A failover or a tail latency that only repeats the outage needs no panel of its own.
    if let Some(outage) =
        measures.iter().find(|it| it.metric == UNAVAILABLE).map(|it| it.values.clone())
    {
        let is_close = |(own, other): (&Value, &Value)| {
            own.value
                .zip(other.value)
                .is_some_and(|(own, other)| (own - other).abs() <= 0.1 * other)
        };
        measures.retain(|it| {
            is_outage(it)
                || !it.metric.ends_with("_ms")
                || !it.values.iter().zip(&outage).all(is_close)
        });
    }
    measures
}

/// The chart of a sweep whose screen has this table.
pub(crate) fn of_sweep(findings: &Findings<'_>, shown: &Table) -> Summary {
    let Findings { plan, aggregates, .. } = *findings;
    let whole = (aggregates.len() > table::ROWS)
        .then(|| Table::of(findings, &table::shown(findings, ROWS), false, None));
    let table = whole.as_ref().unwrap_or(shown);
    let points = || table.rows.iter().map(|(point, _)| *point);
    let rows =
        points().map(|at| row(at, aggregates[at].runs, |verdict| aggregates[at].count(verdict)));
    let words: Vec<Vec<String>> = points().map(|at| findings.labels.words(at)).collect();
    let are_protocols = points()
        .all(|at| findings.labels.get(at) == crate::load::identity::identity(&plan.points[at]));
    let mut summary =
        with_rows(rows.collect(), &words, if are_protocols { "protocol" } else { "configuration" });
    let count = |row: usize, verdict: Verdict| aggregates[table.rows[row].0].count(verdict);
    let mut all = violations(&summary.rows, count);
    for (at, column) in table.columns.iter().enumerate() {
        let metric = column.metric;
        let sampled = |(point, cells): &(usize, Vec<Cell>)| {
            (cells[at].clone(), aggregates[*point].samples.get(metric).cloned().unwrap_or_default())
        };
        let mut own = measures(
            column,
            statistic(column),
            &table.rows.iter().map(sampled).collect::<Vec<_>>(),
        );
        if let ([measure], Some(Baseline { cells, paired: None, .. })) =
            (&mut own[..], &table.baseline)
        {
            measure.baseline =
                Some(value(column, statistic(column), &(cells[at].clone(), Vec::new())).text);
        }
        all.extend(own);
    }
    // Where the table does not begin with the question, that is the metric of a comparison.
    let first = &plan.points[0];
    let has_question =
        first.entry.about.is_service || first.is_vote() || !first.sentences.is_empty();
    let leading = if has_question { None } else { columns::compared(&[plan.points]) };
    all.sort_by_key(|it| {
        (!it.is_violation, Some(it.metric.as_str()) != leading, of_place(&it.metric).is_some())
    });
    // Stalls that the scenario allows are the price of a setting, and belong beside its gains.
    summary.is_about_measures =
        findings.conclusion == Conclusion::ExpectedFailure && findings.count(Verdict::Unsafe) == 0;
    let all = without_absent(all, &summary.rows);
    fill(&mut summary, all, &setup(plan.points, ", ", plan.seeds.len()), plan.points);
    let title = if plan.points.iter().all(|point| point.answers.is_some()) {
        recorded::agreement(plan).map(chart_title::of_agreement)
    } else if aggregates.len() == 1 && !first.is_vote() {
        outcome::title(&Experience::of(plan.points, aggregates))
    } else {
        None
    };
    if let (Some(title), []) = (title, &findings.failed[..]) {
        summary.title = title;
    }

    if let Some(caveat) = super::caveat::of_programs(plan.points) {
        summary.subtitle += &format!(" · {caveat}");
    }
    let places = Vec::from_iter(points());
    follow_limits(&mut summary, &limited::of(findings), &places, plan.points);
    summary
}

/// With limits, a chart is about these. Of its other panels only violations and lost data stay, since an outage alone
/// would favour the configuration that acknowledges writes and loses them. `places` has the point of each row.
fn follow_limits(summary: &mut Summary, limits: &[Limited], places: &[usize], points: &[Point]) {
    let Some(first) = points.first().filter(|_| !limits.is_empty()) else { return };
    let worst_harm =
        first.simulation.facts().harms.first().filter(|it| matches!(it.count, Count::Sizes(_)));
    let loss = worst_harm.and_then(|harm| harm.metric);

    let mut measures = std::mem::take(&mut summary.measures);
    measures.retain(|it| it.is_violation || Some(it.metric.as_str()) == loss);
    let own = limits.iter().map(|it| limit_chart::measure(it, &summary.rows, places, first));
    let violations = measures.iter().filter(|it| it.is_violation).count();
    measures.splice(violations..violations, own);

    // The statistic of the table is not that of the limits.
    let setup =
        summary.subtitle.trim_end_matches(" · median").trim_end_matches(" · mean").to_owned();
    summary.is_about_measures = true;
    fill(summary, measures, &setup, points);
    let is_unsafe =
        |row: &Row| row.failed.as_ref().is_some_and(|(it, _)| it == Verdict::Unsafe.word());
    summary.title = match chart_title::violation(&summary.rows) {
        Some(violation) if summary.rows.iter().any(is_unsafe) => violation,
        Some(stall) => {
            format!("{}. {stall}", limit_chart::title(limits, &summary.rows, places, first))
        }
        None => limit_chart::title(limits, &summary.rows, places, first),
    };
}

/// What the reader of a comparison's chart must know, since it travels without the screen.
fn conditions(compared: &Compared<'_>, plan: Option<&Plan>) -> Vec<String> {
    let points = plan.into_iter().flat_map(|plan| &plan.points);
    let assumed = points.flat_map(|point| &point.derived.assumed);
    let shared = assumed.filter(|it| it.reason == SHARED).map(|it| it.words.clone());
    let unranked = compared.withdrawn.iter().map(|it| {
        let figure = effect::noun(&compared.ranking.columns[it.win.column].column);
        let leader = &compared.names[it.win.better];
        format!("the lead of {leader} in {figure} comes from a default")
    });

    let all = effect::unequal_totals(compared).into_iter().chain(shared).chain(unranked);
    distinct(all.filter(|words| !words.is_empty()))
}

/// The chart of a comparison: of the `named` metrics, or of all columns if there are none.
pub(crate) fn of_comparison(
    compared: &Compared<'_>,
    plan: Option<&Plan>,
    named: &[&'static str],
) -> Summary {
    let Compared { sides, labels, ranking, .. } = compared;
    let places =
        (0..labels.len()).flat_map(|point| (0..sides.len()).map(move |side| (point, side)));
    let places: Vec<(usize, usize)> = places.take(ROWS).collect();
    let (mut rows, mut words) = (Vec::new(), Vec::new());
    for &(point, side) in &places {
        let runs = &sides[side].points[point].1;
        let count = |verdict: Verdict| {
            runs.values().filter(|run| run.verdict == verdict.word()).count() as u64
        };
        rows.push(row(side * labels.len() + point, runs.len() as u64, count));
        let settings = labels[point].split(' ').filter(|word| !word.is_empty() && labels.len() > 1);
        words.push(
            [compared.names[side].as_str()]
                .into_iter()
                .chain(settings)
                .map(str::to_owned)
                .collect(),
        );
    }
    let are_protocols = sides.iter().all(|side| crate::load::point::entry(&side.label).is_some());
    let mut summary =
        with_rows(rows, &words, if are_protocols { "protocol" } else { "configuration" });
    let mut all = Vec::new();
    for measured in ranking.columns.iter().chain(&compared.further_columns(named)) {
        let column = &measured.column;
        let sampled = |&(point, side): &(usize, usize)| {
            (
                measured.cells[point][side].clone(),
                ranking::sample(&sides[side], point, column.metric),
            )
        };
        all.extend(measures(
            column,
            measured.stat,
            &places.iter().map(sampled).collect::<Vec<_>>(),
        ));
    }
    if named.is_empty() {
        all = without_absent(all, &summary.rows);
    } else {
        all.retain(|measure| named.iter().any(|metric| shows(measure, metric)));
    }
    let setup = match plan {
        Some(plan) => setup(&plan.points, " vs ", plan.seeds.len()),
        None => format!(
            "{} stored runs each",
            summary.rows.iter().map(|row| row.runs).min().unwrap_or(0)
        ),
    };
    summary.is_about_measures = true;
    fill(&mut summary, all, &setup, plan.map_or(&[], |plan| &plan.points));
    for condition in conditions(compared, plan) {
        summary.subtitle += &format!(" · {condition}");
    }
    if sides.iter().any(super::compare::unequal::runs_programs) {
        summary.subtitle += &format!(" · {}", super::caveat::INSTANT_COMPUTING);
    }
    // The title has the metric of the answer, unless only others are drawn.
    let metric = |column: usize| ranking.columns[column].column.metric;
    let is_drawn = |column: usize| match &summary.trade_off {
        Some(pair) => pair.iter().any(|it| it == metric(column)),
        None => summary.measures.iter().any(|it| it.metric == metric(column)),
    };
    let values =
        (0..ranking.columns.len()).find(|it| is_drawn(*it)).map(|it| effect::values(compared, it));
    summary.title = chart_title::violation(&summary.rows).or(values).unwrap_or_default();

    // The points of the plan are by side.
    if let Some(plan) = plan.filter(|it| named.is_empty() && it.scenarios.len() == sides.len()) {
        let places = Vec::from_iter(places.iter().map(|(point, side)| side * labels.len() + point));
        follow_limits(&mut summary, &compared.limits(), &places, &plan.points);
    }
    summary
}
