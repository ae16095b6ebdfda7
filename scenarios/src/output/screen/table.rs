//! The table of a first screen.

use records::outage::UNAVAILABLE;
use sim_core::harm::{Count, Harm};
use sim_core::meaning::Column;
use sim_core::outcome::Verdict;
use sim_core::places::of_place;

use super::{Block, Screen, WIDTH};
use crate::base::diagnostic::{clean, clipped};
use crate::base::numbers::{amount, observed, short};
use crate::base::status::Status;
use crate::base::terminal::{SHOWN, aligned, columns, terminal_columns};
use crate::findings::budget::Budget;
use crate::findings::caveat::Caveat;
use crate::findings::columns::{Cell, is_mean};
use crate::findings::experience::Experience;
use crate::findings::sweep::Findings;
pub(crate) use crate::findings::table::ROWS;
use crate::findings::table::{Baseline, Table};
use crate::output::check::name;
use crate::output::outcome::Mark;

/// The longest label of a row that keeps its keys.
const LABEL: usize = 40;

/// The most rows that have a column for each region.
const REGIONAL_ROWS: usize = 3;

/// The heading of a column.
pub(crate) fn heading(column: &Column) -> String {
    let label = if of_place(column.metric).is_some() {
        name(column.metric)
    } else {
        column.label.to_owned()
    };
    label + if column.has_worst { " (worst)" } else { "" }
}

/// The statistic of the table, for its corner, and the headings of its columns. A mean among medians says so.
fn headings(table: &Table, is_recorded: bool) -> (String, Vec<String>) {
    let are_means = table.columns.iter().all(is_mean);

    let mut headings = Vec::new();
    for (place, column) in table.columns.iter().enumerate() {
        // Other cells say themselves what they count.
        let has_figure =
            table.rows.iter().any(|(_, cells)| matches!(cells[place], Cell::Value { .. }));
        let is_marked = !are_means && is_mean(column) && !column.is_total && has_figure;
        headings.push(format!("{}{}", if is_marked { "mean " } else { "" }, heading(column)));
    }

    let statistic = if are_means { "mean" } else { "median" };
    (if is_recorded { "questions" } else { statistic }.to_owned(), headings)
}

pub(crate) fn text(column: &Column, cell: &Cell) -> String {
    match cell {
        Cell::Absent(reason) => (*reason).to_owned(),
        Cell::Value { middle, worst: None } => observed(column.metric, *middle),
        Cell::Value { middle, worst: Some(worst) }
            if middle.value == 0.0 && column.metric == UNAVAILABLE =>
        {
            format!("none ({})", observed(column.metric, *worst))
        }
        Cell::Value { middle, worst: Some(worst) } => {
            format!("{} ({})", observed(column.metric, *middle), observed(column.metric, *worst))
        }
        Cell::Questions { hits: 0, .. } => "0".to_owned(),
        Cell::Questions { hits, of } => {
            format!("{hits} ({})", amount(column.metric, *hits as f64 / *of as f64))
        }
        Cell::Violations { hits: 0, .. } => "none".to_owned(),
        Cell::Violations { hits, of } => format!("in {hits} of {of} runs"),
        Cell::Split { hits, of } => format!("split in {hits} of {of}"),
        Cell::Options(options) => {
            let option = |(name, share): &(String, f64)| match clipped(&clean(name), 14) {
                name if options.len() == 1 && *share == 1.0 => name,
                name => format!("{name} {} %", short(share * 100.0)),
            };
            // Grades are short, so a whole scale fits.
            let most = if options.iter().all(|(name, _)| name.len() == 1) { 5 } else { 3 };
            let more = if options.len() > most { ", …" } else { "" };
            options.iter().take(most).map(option).collect::<Vec<_>>().join(", ") + more
        }
    }
}

pub(super) fn indented(rows: &[Vec<String>]) -> Vec<String> {
    aligned(rows).iter().map(|line| format!("  {line}")).collect()
}

/// Whether a table is no wider than a screen.
pub(crate) fn fits(rows: &[Vec<String>]) -> bool {
    indented(rows).iter().all(|line| columns(line) <= WIDTH)
}

/// The same for the terminal of this command, which may be wider or narrower. Nothing that is stored may depend on it.
pub(crate) fn fits_terminal(rows: &[Vec<String>]) -> bool {
    let width = terminal_columns().unwrap_or(WIDTH);
    indented(rows).iter().all(|line| columns(line) <= width)
}

/// A table whose first `kept` columns name its rows. Of the others, the last ones are left out until it fits, and
/// `…` stands for them.
pub(crate) fn laid_out(rows: &[Vec<String>], kept: usize) -> Vec<String> {
    let mut rows = rows.to_vec();
    let mut count = rows[0].len();
    while !fits_terminal(&rows) && count > kept.saturating_add(1) {
        count -= 1;
        rows.iter_mut().for_each(|row| row.truncate(count));
        rows[0][count - 1] += " …";
    }
    indented(&rows)
}

/// How the runs of a point ended: a mark, and words if the mark does not say it.
pub(super) fn result(findings: &Findings<'_>, point: usize) -> (Mark, String) {
    let (aggregate, status) = (&findings.aggregates[point], findings.statuses[point]);
    let worst = Verdict::ALL.into_iter().rev().find(|verdict| aggregate.count(*verdict) > 0);
    match worst.unwrap_or(Verdict::Inconclusive) {
        Verdict::Pass if status != Status::Pass => (Mark::of_status(status), String::new()),
        Verdict::Pass if findings.is_overloaded(point) => {
            (Mark::Permitted, "overloaded".to_owned())
        }
        Verdict::Pass if findings.is_cut_off(point) => (Mark::Permitted, "partial".to_owned()),
        Verdict::Pass if findings.untried_attack(point).is_some() => {
            (Mark::Undecided, String::new())
        }
        Verdict::Pass => (
            Mark::of_pass(&Experience::of_point(&findings.plan.points[point], aggregate)),
            String::new(),
        ),
        Verdict::Inconclusive => {
            (Mark::Undecided, format!("{} unchecked", aggregate.count(Verdict::Inconclusive)))
        }
        verdict => {
            let mark = if status == Status::Pass { Mark::Permitted } else { Mark::Fail };
            (mark, format!("{} {verdict}", aggregate.count(verdict)))
        }
    }
}

/// The first `most` points in their order, of which those that failed are never left out for one that passed.
pub(crate) fn shown(findings: &Findings<'_>, most: usize) -> Vec<usize> {
    let mut points: Vec<usize> = (0..findings.aggregates.len()).collect();
    points.sort_by_key(|&point| {
        let aggregate = &findings.aggregates[point];
        (findings.statuses[point] == Status::Pass, aggregate.count(Verdict::Pass) == aggregate.runs)
    });
    points.truncate(most);
    points.sort_unstable();
    points
}

/// The label of each row. Where these are long, they lose their keys, which are returned.
fn labels(findings: &Findings<'_>, table: &Table) -> (Vec<String>, Vec<String>) {
    let all: Vec<Vec<String>> =
        table.rows.iter().map(|(point, _)| findings.labels.words(*point)).collect();
    let are_long = all.iter().any(|words| columns(&words.join(" ")) > LABEL);
    let mut keys: Vec<String> = Vec::new();
    let mut shortened = |word: &String| match word.split_once('=').filter(|_| are_long) {
        Some((key, value)) => {
            keys.extend((!keys.iter().any(|known| known == key)).then(|| key.to_owned()));
            value.to_owned()
        }
        None => word.clone(),
    };
    let labels = all.iter().map(|words| {
        clipped(&words.iter().map(&mut shortened).collect::<Vec<_>>().join(" "), LABEL + 8)
    });
    (labels.collect(), keys)
}

fn rows(findings: &Findings<'_>, table: &Table) -> Vec<Vec<String>> {
    let is_single = findings.aggregates.len() == 1;
    let row = |head: Vec<String>, cells: &[Cell]| {
        let cells = table.columns.iter().zip(cells).map(|(column, cell)| text(column, cell));
        head.into_iter().chain(cells).collect::<Vec<_>>()
    };
    let is_recorded = findings.plan.points.iter().all(|point| point.answers.is_some());
    let (corner, headings) = headings(table, is_recorded);
    let head = std::iter::once(corner).chain((!is_single).then(String::new));
    let mut rows = vec![head.chain(headings).collect()];
    match &table.baseline {
        Some(Baseline { seeds, cells, paired: Some(paired) }) => {
            rows.push(row(vec![format!("no fault, {seeds} seeds")], cells));
            rows.push(row(vec![format!("with fault, {seeds} seeds")], paired));
        }
        Some(Baseline { cells, .. }) => rows.push(row(vec!["no fault".to_owned()], cells)),
        None => {}
    }
    for ((point, cells), label) in table.rows.iter().zip(labels(findings, table).0) {
        let head = match is_single {
            true if table.baseline.is_some() => vec!["with fault".to_owned()],
            true => vec![clipped(&label, 24)],
            false => {
                let (mark, words) = result(findings, *point);
                vec![label, format!("{} {words}", mark.symbol()).trim_end().to_owned()]
            }
        };
        rows.push(row(head, cells));
    }
    rows
}

/// Keeps the cost of recorded answers on the screen: first the other counts lose their shares, and then it moves
/// beside the first column.
fn keep_cost(rows: &mut [Vec<String>], table: &Table) {
    let place = |metric: &str| table.columns.iter().position(|column| column.metric == metric);
    let Some(cost) = place("price_units").or_else(|| place("tokens_count")) else { return };
    let head = rows[0].len() - table.columns.len();
    let is_shown = |rows: &[Vec<String>]| {
        // The mark of further columns needs room too.
        let mut shown: Vec<_> = rows.iter().map(|row| row[..=head + cost].to_vec()).collect();
        if cost + 1 < table.columns.len() {
            shown[0][head + cost] += " …";
        }
        fits(&shown)
    };
    if cost == 0 || is_shown(rows) {
        return;
    }
    for (row, (_, cells)) in rows.iter_mut().rev().zip(table.rows.iter().rev()) {
        for (text, cell) in row[head..].iter_mut().zip(cells).skip(1) {
            if let Cell::Questions { hits, .. } = cell {
                *text = hits.to_string();
            }
        }
    }
    if !is_shown(rows) {
        rows.iter_mut().for_each(|row| row[head + 1..=head + cost].rotate_right(1));
    }
}

/// Where the screen has no room for the columns of all regions, moves them into a table with a row for each.
fn take_regions(rows: &mut [Vec<String>], table: &Table) -> Vec<Vec<String>> {
    let head = rows[0].len() - table.columns.len();
    let is_regional = |at: &usize| of_place(table.columns[*at - head].metric).is_some();
    let regional: Vec<usize> = (head..rows[0].len()).filter(is_regional).collect();
    let Some(&last) = regional.last() else { return Vec::new() };
    let mut shown: Vec<Vec<String>> = rows.iter().map(|row| row[..=last].to_vec()).collect();
    shown[0][last] += " …";
    if fits(&shown) {
        return Vec::new();
    }

    let of_column = |at: usize| rows.iter().map(|row| row[at].clone()).collect::<Vec<_>>();
    let mut by_region = vec![of_column(0)];
    "by region".clone_into(&mut by_region[0][0]);
    by_region.extend(regional.iter().map(|at| of_column(*at)));
    for row in rows {
        for at in regional.iter().rev() {
            row.remove(*at);
        }
    }
    by_region
}

/// The table of a first screen.
pub(super) fn of(findings: &Findings<'_>, budget: Option<Budget>) -> Table {
    Table::of(findings, &shown(findings, ROWS), findings.aggregates.len() <= REGIONAL_ROWS, budget)
}

/// A sentence for the outcome, if the runs without the fault have at least a tenth of a harm.
pub(super) fn harm_without_fault(table: &Table, harms: &[Harm]) -> Option<String> {
    let (Baseline { cells, paired, .. }, (_, own)) =
        (table.baseline.as_ref()?, table.rows.first()?);
    let harm = |at: usize| {
        let harm = harms.iter().find(|harm| harm.metric == Some(table.columns[at].metric))?;
        let is_amount = !matches!(harm.count, Count::Unfinished(_) | Count::Above(..));
        let (without, with) = (cells[at].value()?, paired.as_ref().unwrap_or(own)[at].value()?);
        (is_amount && with > 0.0 && 10.0 * without >= with).then_some(harm.name)
    };
    let names: Vec<&str> = (0..table.columns.len()).filter_map(harm).collect();
    (!names.is_empty()).then(|| format!("There are {} without the fault too.", names.join(" and ")))
}

/// The note under a table with sampled shares, whose widest interval reaches so far.
pub(crate) fn uncertainty(reach: f64) -> String {
    let points = if reach < 0.01 { (reach * 1e3).ceil() / 10.0 } else { (reach * 100.0).ceil() };
    format!("Shares are sampled: ±{points} points at most, with 95 % confidence.")
}

/// Adds a row for each point, or the rows of a grid, behind which the former are a detail.
pub(super) fn add(
    findings: &Findings<'_>,
    table: &Table,
    grid: Option<Vec<Vec<String>>>,
    screen: &mut Screen,
) {
    let count = findings.aggregates.len();
    let mut rows = rows(findings, table);
    if findings.plan.points.iter().all(|point| point.answers.is_some()) {
        keep_cost(&mut rows, table);
    }
    let by_region = if grid.is_none() { take_regions(&mut rows, table) } else { Vec::new() };
    let list = Block::Table { rows, kept: if count == 1 { 1 } else { 2 } };
    let (_, keys) = labels(findings, table);
    let keys =
        (!keys.is_empty()).then(|| clipped(&format!("rows: {}", keys.join(", ")), WIDTH - 3));
    let list = [list].into_iter().chain(keys.map(Block::Note));
    if let Some(rows) = grid {
        screen.add(Block::Table { kept: rows[0].len(), rows });
        [Block::Gap].into_iter().chain(list).for_each(|block| screen.detail(block));
    } else {
        list.for_each(|block| screen.add(block));
    }
    let is_said = findings.caveats.iter().any(|it| matches!(it, Caveat::ImpreciseShares { .. }));
    if let Some(reach) = table.reach(findings).filter(|_| !is_said) {
        screen.add(Block::Note(uncertainty(reach)));
    }
    if !by_region.is_empty() {
        screen.gap();
        screen.add(Block::Table { rows: by_region, kept: 1 });
    }
    if count > REGIONAL_ROWS && findings.metrics.iter().any(|metric| of_place(metric).is_some()) {
        screen.add(Block::Lines(vec!["  with -v and in the report: each region".to_owned()]));
    }
    if count > ROWS {
        screen.add(Block::Note(format!("with -v and in points.csv: {} more rows", count - ROWS)));
    }
}

/// The table with a column for each region, however wide; empty where there are none.
pub(crate) fn regions(findings: &Findings<'_>) -> Vec<String> {
    let table = Table::of(findings, &shown(findings, SHOWN), true, None);
    let Some(first) = table.columns.iter().position(|column| of_place(column.metric).is_some())
    else {
        return Vec::new();
    };
    let rows = rows(findings, &table);
    let head = rows[0].len() - table.columns.len();
    let regional: Vec<_> =
        rows.iter().map(|row| [&row[..head], &row[head + first..]].concat()).collect();
    indented(&regional)
}
