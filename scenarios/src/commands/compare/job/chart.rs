//! A grid as a chart: the outcomes of each cell as one bar, beside its time and cost.

use reports::plot::summary::{Measure, Row, Summary, Value};

use super::cell::Cell;
use super::grid::{Grid, SHARE, TIME, in_unit, share};
use super::{TeamJob, advice, screen};
use crate::study::figure::Figure;

pub(super) fn of(grid: &Grid<'_>) -> Summary {
    let mut chart = Summary::default();
    let (_, first) = advice::of(grid).swap_remove(0);
    chart.title = first.split(". ").next().unwrap_or_default().to_owned();
    chart.subtitle = format!(
        "{} · Each fault hits each kind of agent in turn, and a row shows the worst case.",
        screen::setup(grid)
    );
    (chart.by, chart.is_about_measures) = ("coordinator".to_owned(), true);

    let (columns, mut cells) = (grid.columns(), Vec::new());
    for own in &grid.rows {
        for column in &columns {
            let mut row = Row::default();
            (row.tick, row.series) = (own.coordinator.name.clone(), column.name.clone());
            (row.id, row.label) =
                (format!("p{}", chart.rows.len()), format!("{}, {}", row.tick, row.series));
            row.runs = own.cells[0].result.runs();
            chart.rows.push(row);
            cells.push(&own.cells[column.place]);
        }
    }

    let [cost_metric, cost] = grid.lineup.cost;
    chart.measures = vec![
        outcomes(grid, &cells),
        measure("time", TIME, &cells, |cell| cell.time),
        measure(cost, cost_metric, &cells, |cell| cell.cost),
    ];
    chart
}

fn measure(
    name: &str,
    metric: &str,
    cells: &[&Cell<'_>],
    figure: fn(&Cell<'_>) -> Figure,
) -> Measure {
    let mut measure = Measure::default();
    (measure.name, measure.metric) = (name.to_owned(), metric.to_owned());
    for cell in cells {
        let mut value = Value::default();
        (value.value, value.runs) = (figure(cell).value(), cell.result.runs());
        value.text = in_unit(metric, figure(cell));
        measure.values.push(value);
    }
    measure
}

fn outcomes(grid: &Grid<'_>, cells: &[&Cell<'_>]) -> Measure {
    let (names, is_stacked) = (grid.outcomes(), grid.lineup.job == TeamJob::Decision);
    let mut outcomes =
        measure(if is_stacked { "outcome" } else { &names[0] }, SHARE, cells, |cell| {
            cell.shares[0]
        });
    outcomes.is_gain = true;

    for (value, cell) in outcomes.values.iter_mut().zip(cells) {
        // As in the table, a share on which all runs agree has no interval.
        let differs = value.value.is_some_and(|it| it > 0.0 && it < 1.0);
        (value.interval, value.text) =
            (cell.shares[0].interval().filter(|_| differs), share(cell.shares[0]));
        if is_stacked {
            value.parts = cell.shares.iter().filter_map(|part| part.value()).collect();
        } else if value.value.is_some() && cell.starved > 0.0 {
            let who = if cell.starved == 1.0 { "agent starves" } else { "agents starve" };
            value.text += &format!(" ({} {who})", cell.starved);
        }
    }
    if is_stacked {
        outcomes.parts = names;
    }
    outcomes
}
