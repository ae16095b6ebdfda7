//! The trade-off in a grid: the cheapest coordinator that does the job, and what each other one buys.

use super::TeamJob;
use super::cases::Condition;
use super::cell::Cell;
use super::coordinators::{BYZANTINE_AGREEMENT, VOTE, Work};
use super::grid::{Column, Grid, Row, TIME, are_close, in_unit, share};
use super::measures::{CORRECT, SPLIT, UNDECIDED, WRONG};
use super::search::least_right;
use crate::base::numbers::{and, capitalised};
use crate::base::status::Status;
use crate::output::outcome::Mark;
use crate::study::figure::{Figure, RUNS_TO_RANK};

/// The sentences of the advice, without their last full stops; or why the runs support none.
pub(super) fn of(grid: &Grid<'_>) -> Vec<(Mark, String)> {
    if let Some(reason) = lack_of_evidence(grid) {
        return vec![reason];
    }
    let sentences = match grid.lineup.job {
        TeamJob::Decision => {
            [of_decision(grid), Vec::from_iter(of_byzantine_agreement(grid))].concat()
        }
        TeamJob::SharedState => of_shared_state(grid),
    };
    let mut marked = Vec::from_iter(sentences.into_iter().map(|it| (Mark::Figures, it)));
    if !status(grid).passes() {
        marked[0].0 = Mark::Fail;
    }
    marked
}

/// Synod has chosen the designs, so one that works is enough. None may violate a guarantee within its fault model.
pub(super) fn status(grid: &Grid<'_>) -> Status {
    let has_answer = match grid.lineup.job {
        TeamJob::Decision => cheapest(grid, &candidates(grid), &grid.conditions[..1]).is_some(),
        TeamJob::SharedState => grid.rows.iter().any(keeps_updates),
    };
    let of_runs = grid.status();
    if has_answer || !of_runs.passes() { of_runs } else { Status::Missed }
}

/// The designs for a decision, from the cheapest on. Without a truth there is no best agent, and it would depend on the
/// seats whether one speaks for the team.
fn candidates<'a, 'b>(grid: &'a Grid<'b>) -> Vec<&'a Row<'b>> {
    let mut rows = by_cost(grid);
    rows.retain(|row| grid.lineup.has_truth() || row.coordinator.work != Work::OneAnswer);
    rows
}

/// Whether a design keeps every update of every agent while there is no fault.
fn keeps_updates(row: &Row<'_>) -> bool {
    number(row.cells[0].share(CORRECT)) == 1.0 && row.cells[0].starved == 0.0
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
    let design =
        row.coordinator.found.as_ref().map(|it| format!("{}; ", it.design.label(grid.lineup)));
    let (name, time) = (&row.coordinator.name, in_unit(TIME, cell.time));
    format!("{name} ({}{cost}, {time})", design.unwrap_or_default())
}

/// The words that begin with the name of a row, as the subject of a sentence. A numbered design takes no article.
fn with_article(words: &str, row: &Row<'_>) -> String {
    let is_numbered = row.coordinator.name.ends_with(|it: char| it.is_ascii_digit());
    if is_numbered { capitalised(words) } else { format!("The {words}") }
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

/// What a design does when it succeeds.
fn success(grid: &Grid<'_>) -> String {
    match grid.lineup.favourite() {
        _ if grid.lineup.has_truth() => "is right".to_owned(),
        Some((_, option)) => format!("decides {option}"),
        None => "decides".to_owned(),
    }
}

/// How accurate is enough, only the user knows. But a design that mostly fails to decide is of no use.
fn works(grid: &Grid<'_>, cell: &Cell<'_>) -> bool {
    if grid.lineup.has_truth() {
        number(cell.share(UNDECIDED)) < 0.5
    } else {
        number(cell.share(CORRECT)) > 0.5
    }
}

/// Whether a design works under a condition, keeps enough of its right decisions, and never splits the team.
fn survives(grid: &Grid<'_>, row: &Row<'_>, condition: Condition) -> bool {
    let place = grid.conditions.iter().position(|it| *it == condition);
    let Some(cell) = place.map(|place| &row.cells[place]) else { return true };
    // A share that may be that of a guess is no evidence.
    let right = cell.share(CORRECT);
    let least = right.interval().filter(|_| grid.lineup.has_truth()).map(|[low, _]| low);
    let keeps_enough = least.unwrap_or(number(right))
        >= least_right(grid.lineup, number(row.cells[0].share(CORRECT)));
    works(grid, cell) && keeps_enough && number(cell.peak(SPLIT).2) == 0.0
}

/// The cheapest of these rows that survives these conditions, unless one of equal cost is right more often.
fn cheapest<'a, 'b>(
    grid: &Grid<'_>,
    rows: &[&'a Row<'b>],
    conditions: &[Condition],
) -> Option<&'a Row<'b>> {
    let is_adequate = |row: &&Row<'_>| conditions.iter().all(|it| survives(grid, row, *it));
    let mut adequate = rows.iter().copied().filter(is_adequate);
    let mut best = adequate.next()?;
    for row in adequate {
        let (own, known) = (&row.cells[0], &best.cells[0]);
        if are_close(own.cost, known.cost) && own.exceeds(known, CORRECT) {
            best = row;
        }
    }
    Some(best)
}

fn of_decision(grid: &Grid<'_>) -> Vec<String> {
    let (columns, succeeds, rows) = (grid.columns(), success(grid), candidates(grid));
    let has_truth = grid.lineup.has_truth();
    let results = |row: &Row<'_>| {
        let all = shares(row, CORRECT, columns.iter()).unwrap_or_default();
        format!("{}. It {succeeds} in {all}", priced(grid, row))
    };

    // Each condition counts unless no design survives it beside those before it.
    let (mut met, mut unmet) = (Vec::new(), Vec::new());
    for condition in &grid.conditions {
        let both = [&met[..], &[*condition]].concat();
        if cheapest(grid, &rows, &both).is_some() {
            met = both;
        } else {
            unmet.push(condition.phrase());
        }
    }
    let first = cheapest(grid, &rows, &met).unwrap_or(rows[0]);
    let lead = match met.len() {
        _ if unmet.is_empty() => {
            "Cheapest design that survives every failure that was tried".to_owned()
        }
        0 => "No design works. Cheapest".to_owned(),
        1 => "No design survives any failure. Cheapest that works without a fault".to_owned(),
        _ => format!(
            "No design survives every failure: none also works {}. Cheapest that survives the others",
            unmet.join(" or ")
        ),
    };
    let mut sentences = vec![format!("{lead}: {}", results(first))];

    let mut named = vec![first];
    for row in rows.iter().filter(|row| met.iter().all(|it| survives(grid, row, *it))) {
        if let Some(sentence) = trade_off(grid, row, &named) {
            sentences.push(sentence);
            named.push(row);
        }
    }
    if named.len() == 1 && has_truth {
        sentences.push("No other such design is right significantly more often".to_owned());
    }

    // Many teams trust their agents, and would pay for a defence that they do not need.
    met.retain(|condition| *condition != Condition::Liar);
    let trusting = cheapest(grid, &rows, &met)
        .filter(|row| !are_close(row.cells[0].cost, first.cells[0].cost));
    sentences.extend(trusting.map(|row| format!("Cheaper, if no agent can lie: {}", results(row))));
    sentences
}

/// What a design offers that none of the `named` ones does, and where it falls behind the first of them.
fn trade_off(grid: &Grid<'_>, row: &Row<'_>, named: &[&Row<'_>]) -> Option<String> {
    let (columns, succeeds) = (grid.columns(), success(grid));
    let is_better = |one: &Row<'_>, other: &Row<'_>, column: &Column| {
        one.cells[column.place].exceeds(&other.cells[column.place], CORRECT)
    };
    let is_gain = |column: &&Column| named.iter().all(|other| is_better(row, other, column));

    let mut gains = Vec::new();
    if let Some(shares) = shares(row, CORRECT, columns.iter().filter(is_gain)) {
        gains.push(format!("{succeeds} more often: in {shares}"));
    }
    let calm = &row.cells[0];
    let is_safer =
        grid.lineup.has_truth() && named.iter().all(|other| other.cells[0].exceeds(calm, WRONG));
    if is_safer && works(grid, calm) && !is_gain(&&columns[0]) {
        gains.push(format!("is wrong less often: in {} without a fault", share(calm.share(WRONG))));
    }
    if gains.is_empty() {
        return None;
    }

    let mut sentence = format!("{} {}", with_article(&priced(grid, row), row), gains.join(". It "));
    if let Some(losses) =
        shares(row, CORRECT, columns.iter().filter(|column| is_better(named[0], row, column)))
    {
        sentence += &format!(". But it {succeeds} in only {losses}");
    }
    Some(sentence)
}

/// What Byzantine agreement adds to a vote under the same rule.
fn of_byzantine_agreement(grid: &Grid<'_>) -> Option<String> {
    let row = |name| grid.rows.iter().find(|row| row.coordinator.name == name);
    let (vote, agreement) = (&row(VOTE)?.cells, &row(BYZANTINE_AGREEMENT)?.cells);
    let ((.., splits), attacked) = (vote.last()?.peak(SPLIT), agreement.last()?);
    let (.., own_splits) = attacked.peak(SPLIT);
    if attacked.is_undefended || number(own_splits) > 0.0 {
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
    Some(if splits.value()? > 0.0 {
        format!(
            "{subject} prevents the split that a liar causes in {} of the plain votes",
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
        rows.retain(|row| row.coordinator.work == work && keeps_updates(row));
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
