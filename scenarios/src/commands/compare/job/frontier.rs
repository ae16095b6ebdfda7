//! The frontier of cost and accuracy as a chart, as JSON and in words.

use serde_json::{Value as Json, json};

use super::grid::Grid;
use super::lineup::Lineup;
use super::search::{Frontier, ScoredDesign, Survives};
use crate::base::diagnostic::quoted;

/// The 95 % confidence interval of the share that a design gets right.
fn interval(frontier: &Frontier, found: &ScoredDesign) -> [f64; 2] {
    let total = frontier.questions[1] as u64;
    let hits = (found.score.right * total as f64).round() as u64;
    let ends = reports::stats::Proportion { hits, total }.interval();
    [ends.and_then(|it| it.lo).unwrap_or(0.0), ends.and_then(|it| it.hi).unwrap_or(1.0)]
}

/// The faults that a design survives by the calculation, in the names of the conditions.
fn survived(lineup: &Lineup, found: &ScoredDesign) -> Vec<&'static str> {
    let mut names = Vec::new();
    if found.survives >= Survives::Crash {
        names.extend(["crash", "partition"]);
    }
    names.extend(
        (found.survives >= Survives::Outage && lineup.team.providers().len() > 1)
            .then_some("provider down"),
    );
    names.extend((found.survives >= Survives::Liar).then_some("liar"));
    names
}

/// The weights of all agents in a design that has any.
pub(super) fn weights(frontier: &Frontier, found: &ScoredDesign) -> Option<Vec<u32>> {
    found.design.is_weighted.then(|| frontier.weights.clone())
}

pub(super) fn json(grid: &Grid<'_>) -> Json {
    let Some(frontier) = grid.frontier else { return Json::Null };
    let mut all = Vec::new();
    for found in &frontier.all {
        all.push(json!({
            "coordinator": grid.name_of(&found.design),
            "kind": found.design.kind(),
            "ask": found.design.names(grid.lineup),
            "weights": weights(frontier, found),
            "correct_ratio": found.score.right,
            "correct_interval": interval(frontier, found),
            "cost": found.score.cost,
            "survives": survived(grid.lineup, found),
        }));
    }
    all.into()
}

/// What each design that was found does, with the arguments that run it, and how they were found.
pub(super) fn notes(grid: &Grid<'_>) -> Vec<String> {
    let lineup = grid.lineup;
    let Some(frontier) = grid.frontier else {
        return Vec::from_iter(
            lineup
                .why_no_search()
                .map(|reason| format!("No other designs were searched: {reason}.")),
        );
    };

    let subject = match lineup.team.answers {
        Some(_) => "your file with panel=all rule=plurality",
        None => "consensus-voting with your team and",
    };
    let mut notes = Vec::new();
    for found in &frontier.picks {
        let Some(name) = grid.name_of(&found.design) else { continue };
        let groups = Vec::from_iter(
            found.design.names(lineup).iter().map(|it| format!("[{}]", it.join(","))),
        );
        let mut words = quoted(&format!("ask=[{}]", groups.join(",")));
        if let Some(weights) = weights(frontier, found) {
            words += &format!(
                " weights={}",
                Vec::from_iter(weights.iter().map(u32::to_string)).join(",")
            );
        }
        notes.push(format!(
            "{}: {}. To test it, run {subject} {words}.",
            crate::base::numbers::capitalised(name),
            found.design.in_words(lineup)
        ));
    }

    let ([chosen, scored], tried) = (frontier.questions, frontier.tried);
    let how = if frontier.is_exhaustive { "all" } else { "the most promising" };
    let source = match lineup.team.answers {
        Some(_) => {
            format!("on {chosen} questions. The table has {} of the other {scored}", grid.runs())
        }
        None => "by calculation. The table has their runs".to_owned(),
    };
    notes.push(format!("These designs were chosen among {how} {tried} {source}."));
    notes
}

#[cfg(feature = "charts")]
pub(super) fn chart(grid: &Grid<'_>) -> Option<reports::plot::summary::Summary> {
    use reports::plot::summary::{Measure, Row, Summary, Value};

    use super::grid::SHARE;
    use super::measures::CORRECT;
    use crate::base::numbers::amount;

    /// The most designs without a row in the table. More labels would cover each other.
    const MOST_OTHERS: usize = 3;
    /// The first rows, up to the vote.
    const USUAL: usize = 4;

    let (lineup, frontier) = (grid.lineup, grid.frontier?);
    let is_beaten = |own: &ScoredDesign| {
        // A fallback stands for its first agent, which has the same figures.
        let merit = |it: &ScoredDesign| (it.score.right, it.survives);
        frontier.all.iter().any(|it| it.score.cost <= own.score.cost && merit(it) > merit(own))
    };
    let is_picked = |own: &ScoredDesign| frontier.picks.iter().any(|it| it.design == own.design);
    let others = Vec::from_iter(frontier.all.iter().filter(|it| !is_picked(it) && !is_beaten(it)));
    let others = others.iter().copied().step_by(others.len().div_ceil(MOST_OTHERS).max(1));

    let mut points = Vec::new();
    for found in frontier.picks.iter().chain(others) {
        let mark = if found.survives == Survives::Liar && lineup.team.providers().len() != 1 {
            " *"
        } else {
            ""
        };
        let label = found.design.label(lineup) + mark;
        points.push((label, found.score.cost, found.score.right, Some(interval(frontier, found))));
    }
    // The usual designs show what the search gains. Those with equal figures share a point.
    let first_usual = points.len();
    for row in &grid.rows[..USUAL] {
        let (name, cell) = (&row.coordinator.name, &row.cells[0]);
        let (cost, right) = (cell.cost.value()?, cell.share(CORRECT));
        match points[first_usual..]
            .iter_mut()
            .find(|it| (it.1, Some(it.2)) == (cost, right.value()))
        {
            Some((label, ..)) => *label += &format!(", {name}"),
            None => points.push((name.clone(), cost, right.value()?, right.interval())),
        }
    }

    let mut chart = Summary::default();
    let ([metric, unit], mut measures) = (lineup.cost, [Measure::default(), Measure::default()]);
    (measures[0].name, measures[0].metric) = (format!("{unit} of a decision"), metric.to_owned());
    (measures[1].name, measures[1].metric, measures[1].is_gain) =
        ("right decisions".to_owned(), SHARE.to_owned(), true);
    for (label, cost, right, interval) in points {
        let mut row = Row::default();
        (row.id, row.tick, row.label) = (format!("p{}", chart.rows.len()), label.clone(), label);
        row.runs = frontier.questions[1] as u64;
        chart.rows.push(row);
        for (measure, (number, interval)) in
            measures.iter_mut().zip([(cost, None), (right, interval)])
        {
            let mut value = Value::default();
            (value.value, value.interval, value.text) =
                (Some(number), interval, amount(&measure.metric, number));
            measure.values.push(value);
        }
    }

    "The most accurate designs for their cost, without faults".clone_into(&mut chart.title);
    chart.subtitle = format!(
        "{} agents · counted on {} questions · → is asked only if the answers so far do not settle it · * survives every \
         failure that was tried",
        lineup.size(),
        frontier.questions[1]
    );
    (chart.by, chart.is_about_measures) = ("design".to_owned(), true);
    chart.trade_off = Some([metric.to_owned(), SHARE.to_owned()]);
    chart.measures = measures.into();
    (chart.rows.len() > 1).then_some(chart)
}
