//! The trade-off in a grid: the cheapest coordinator that does the job, and what each other one buys.

use super::Job;
use super::cases::Condition;
use super::cell::Cell;
use super::coordinators::{BYZANTINE_AGREEMENT, VOTE, Work};
use super::grid::{Column, Grid, Row, TIME, are_close, in_unit, share};
use super::measures::{CORRECT, UNDECIDED, WRONG};
use crate::base::numbers::and;
use crate::output::outcome::Mark;
use crate::study::figure::{Figure, RUNS_TO_RANK};

/// The sentences of the advice, without their last full stops; or why the runs support none.
pub(super) fn of(grid: &Grid<'_>) -> Vec<(Mark, String)> {
    if let Some(reason) = lack_of_evidence(grid) {
        return vec![reason];
    }
    let sentences = match grid.lineup.job {
        Job::Decision => [of_decision(grid), Vec::from_iter(of_byzantine_agreement(grid))].concat(),
        Job::SharedState => of_shared_state(grid),
    };
    sentences.into_iter().map(|sentence| (Mark::Figures, sentence)).collect()
}

fn lack_of_evidence(grid: &Grid<'_>) -> Option<(Mark, String)> {
    let status = Some(grid.status()).filter(|status| !status.passes())?;
    for row in &grid.rows {
        let mut cells = row.cells.iter().zip(&grid.conditions);
        if let Some((cell, condition)) = cells.find(|(it, _)| it.status() == status) {
            let (mark, reason) =
                (Mark::of_status(status), cell.result.reason.as_deref().unwrap_or(status.word()));
            let word = if mark == Mark::Fail { "FAIL" } else { "UNDECIDED" };
            return Some((
                mark,
                format!("{word}: {reason} ({}, {})", row.coordinator.name, condition.name()),
            ));
        }
    }
    Some((
        Mark::Undecided,
        format!("Too few runs to rank the coordinators: at least {RUNS_TO_RANK} are needed"),
    ))
}

fn number(figure: Figure) -> f64 {
    figure.value().unwrap_or(0.0)
}

/// From the cheapest row on. Among equal costs the simpler coordinator comes first.
fn by_cost<'a, 'b>(grid: &'a Grid<'b>) -> Vec<&'a Row<'b>> {
    let mut rows = Vec::from_iter(&grid.rows);
    rows.sort_by(|one, other| number(one.cells[0].cost).total_cmp(&number(other.cells[0].cost)));
    rows
}

/// The name of a coordinator, with its cost and time where there is no fault.
fn priced(grid: &Grid<'_>, row: &Row<'_>) -> String {
    let ([metric, unit], cell) = (grid.lineup.cost, &row.cells[0]);
    let cost = match (unit, in_unit(metric, cell.cost)) {
        ("cost", price) => format!("cost {price}"),
        (_, count) if count == "1" => format!("1 {}", unit.trim_end_matches('s')),
        (_, count) => format!("{count} {unit}"),
    };
    format!("{} ({cost}, {})", row.coordinator.name, in_unit(TIME, cell.time))
}

/// The shares of an outcome in some columns: "94 ±2 % without a fault and 82 ±3 % with a liar".
fn shares<'a>(
    row: &Row<'_>,
    outcome: &str,
    columns: impl Iterator<Item = &'a Column>,
) -> Option<String> {
    let words = |column: &Column| {
        format!("{} {}", share(row.cells[column.place].share(outcome)), column.condition.phrase())
    };
    let all = Vec::from_iter(columns.map(words));
    (!all.is_empty()).then(|| and(&all))
}

fn of_decision(grid: &Grid<'_>) -> Vec<String> {
    let (columns, has_truth) = (grid.columns(), grid.lineup.has_truth());
    let is_right = match grid.lineup.favourite() {
        _ if has_truth => "is right".to_owned(),
        Some((_, option)) => format!("decides {option}"),
        None => "decides".to_owned(),
    };

    // How accurate is enough, only the user knows. But a design that mostly stops without one agent is of no use.
    let decides = |cell: &Cell<'_>| {
        if has_truth {
            number(cell.share(UNDECIDED)) < 0.5
        } else {
            number(cell.share(CORRECT)) > 0.5
        }
    };
    let is_adequate = |row: &Row<'_>| {
        let is_extra =
            |condition: &Condition| matches!(condition, Condition::ProviderDown | Condition::Liar);
        row.cells
            .iter()
            .zip(&grid.conditions)
            .all(|(cell, condition)| is_extra(condition) || decides(cell))
    };
    let rows = by_cost(grid);
    let task = if has_truth {
        "survives the loss of an agent".to_owned()
    } else {
        format!("{is_right} after the loss of any agent")
    };
    let (cheapest, lead) = match rows.iter().find(|row| is_adequate(row)) {
        Some(row) => (*row, format!("Cheapest design that {task}")),
        None => {
            // Then at least it must work without a fault.
            let working = rows.iter().find(|row| decides(&row.cells[0]));
            let which =
                if working.is_some() { "Cheapest that works without a fault" } else { "Cheapest" };
            (*working.unwrap_or(&rows[0]), format!("No design {task} in most runs. {which}"))
        }
    };
    let all = shares(cheapest, CORRECT, columns.iter()).unwrap_or_default();
    let mut sentences = vec![format!("{lead}: {}. It {is_right} in {all}", priced(grid, cheapest))];

    // Another design is named only for what none of the cheaper ones that were named offers.
    let mut named = vec![cheapest];
    for row in rows {
        let exceeds = |one: &Row<'_>, other: &Row<'_>, outcome, column: &Column| {
            one.cells[column.place].exceeds(&other.cells[column.place], outcome)
        };
        let is_gain =
            |column: &&Column| named.iter().all(|other| exceeds(row, other, CORRECT, column));
        let is_loss =
            |column: &&Column| named.iter().any(|other| exceeds(other, row, CORRECT, column));
        let is_safer = has_truth
            && decides(&row.cells[0])
            && !is_gain(&&columns[0])
            && named.iter().all(|other| exceeds(other, row, WRONG, &columns[0]));

        let mut gains = Vec::from_iter(
            shares(row, CORRECT, columns.iter().filter(is_gain))
                .map(|it| format!("{is_right} more often: in {it}")),
        );
        gains.extend(is_safer.then(|| {
            format!("is wrong less often: in {} without a fault", share(row.cells[0].share(WRONG)))
        }));
        if gains.is_empty() {
            continue;
        }
        let losses = shares(row, CORRECT, columns.iter().filter(is_loss))
            .map(|it| format!(". But it {is_right} in only {it}"));
        sentences.push(format!(
            "The {} {}{}",
            priced(grid, row),
            gains.join(". It "),
            losses.unwrap_or_default()
        ));
        named.push(row);
    }
    if named.len() == 1 {
        sentences.push(format!("No other design {is_right} significantly more often"));
    }
    sentences
}

/// What Byzantine agreement adds to a vote under the same rule.
fn of_byzantine_agreement(grid: &Grid<'_>) -> Option<String> {
    let row = |name| grid.rows.iter().find(|row| row.coordinator.name == name);
    let (vote, agreement) = (&row(VOTE)?.cells, &row(BYZANTINE_AGREEMENT)?.cells);
    let (splits, attacked) = (vote.last()?.most_splits, agreement.last()?);
    if attacked.is_undefended || number(attacked.most_splits) > 0.0 {
        let reason = match grid.lineup.size() {
            ..4 => ": it needs four agents",
            _ if grid.lineup.team.is_weighted() => " with these weights",
            _ => " under this rule",
        };
        return Some(format!("Byzantine agreement guarantees nothing against a liar{reason}"));
    }

    let is_more_accurate =
        agreement.iter().zip(vote).any(|(own, plain)| own.exceeds(plain, CORRECT));
    let subject = if is_more_accurate {
        "Byzantine agreement"
    } else {
        "Byzantine agreement buys no accuracy. It"
    };
    // The table has the worst liar, which may be another one.
    let hint = if vote.last()?.unsafe_runs == 0 { " (strategy=equivocate shows it)" } else { "" };
    Some(if splits.value()? > 0.0 {
        format!(
            "{subject} prevents the split that a liar causes in {} of the plain votes{hint}",
            share(splits)
        )
    } else {
        format!("{subject} prevents splits, but no liar split the plain vote of this team either")
    })
}

fn of_shared_state(grid: &Grid<'_>) -> Vec<String> {
    let leads = [
        (Work::Changes, "Cheapest way to keep every update, if agents send only their changes"),
        (Work::WholeValues, "Cheapest way if they must rewrite the whole value"),
    ];
    let (columns, mut sentences) = (grid.columns(), Vec::new());
    for (work, lead) in leads {
        let mut rows = by_cost(grid);
        rows.retain(|row| {
            row.coordinator.work == work
                && number(row.cells[0].share(CORRECT)) == 1.0
                && row.cells[0].starved == 0.0
        });
        let Some(cheapest) = rows.first().map(|row| row.cells[0].cost) else {
            sentences.push(format!("{lead}: none, since each loses updates or shuts agents out"));
            continue;
        };
        let (cheap, dear): (Vec<&Row<'_>>, Vec<_>) =
            rows.into_iter().partition(|row| are_close(row.cells[0].cost, cheapest));
        let mut sentence = format!(
            "{lead}: {}",
            Vec::from_iter(cheap.iter().map(|row| priced(grid, row))).join(" or ")
        );

        let losses = |row: &Row<'_>| {
            shares(
                row,
                CORRECT,
                columns.iter().filter(|it| number(row.cells[it.place].share(CORRECT)) < 1.0),
            )
        };
        for row in &cheap {
            sentence.extend(
                losses(row).map(|it| format!(". {} keeps only {it}", row.coordinator.name)),
            );
        }
        if cheap.iter().all(|row| losses(row).is_some())
            && let Some(safe) = dear.into_iter().find(|row| losses(row).is_none())
        {
            sentence += &format!(". {} loses none", priced(grid, safe));
        }
        sentences.push(sentence);
    }
    sentences
}
