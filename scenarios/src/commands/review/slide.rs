//! The chart of a review, which must explain itself to those who have not seen its command.

use reports::plot::summary::{self, Summary};
use sim_core::outcome::Verdict;

use super::cause::Cause;
use super::grid::{Cell, Grid, Row};
use super::request::{Failure, Level};
use super::screen;
use crate::base::key;
use crate::base::status::Status;

fn sketch(row: &Row<'_>) -> summary::Layout {
    let point = &row.points[0];
    let has_leader = point.number(key::FIRST_LEADER).is_some();
    let shard = row.design.shard.as_ref().map_or(&[][..], |shard| &shard.machines);
    let mut layout = summary::Layout::default();
    layout.name = row.design.layout.name.replace(',', ", ");

    for region in &point.derived.deployment.regions {
        let mut zones = Vec::new();
        for zone in region.zones() {
            let mut machines = Vec::new();
            for machine in &zone.machines {
                let mut drawn = summary::Machine::default();
                drawn.is_primary = has_leader && machine.node == row.design.cases[0].leader;
                // A store with quorums elects nobody.
                (drawn.has_data, drawn.votes) = (
                    machine.has_data || shard.contains(&machine.node),
                    machine.votes && point.entry.problem != "register",
                );
                machines.push(drawn);
            }
            zones.push((
                zone.site[region.name.len()..].trim_start_matches(['-', '/']).to_owned(),
                machines,
            ));
        }
        layout.regions.push((region.name.clone(), zones));
    }
    layout
}

/// The verdict whose symbol a cell gets, unless it is that of a pass.
fn symbol(status: Status) -> Option<(String, u64)> {
    let word = match status {
        _ if status > Status::Undecided => "missed",
        _ if status > Status::Permitted => Verdict::Inconclusive.word(),
        Status::Permitted => summary::PERMITTED,
        _ => return None,
    };
    Some((word.to_owned(), 0))
}

/// The two figures of a cell, and below them what else its reader must know.
fn lines(cell: &Cell<'_>, measured: &str) -> [String; 2] {
    let [outage, loss] = screen::figures(cell);
    let cut_off = screen::cut_off(cell).map(|words| format!("cut-off clients {words}"));
    let cause = cell.causes.first();

    if !cell.counts {
        return [format!("{outage}, {loss}"), "no machine is left · not counted".to_owned()];
    }
    if cell.shown().passes() {
        let latency = screen::latency_after(cell).map(|time| format!(", then {measured} {time}"));
        let mut rest = vec![loss + &latency.unwrap_or_default()];
        rest.extend(cut_off);
        // A loss within the lag that no limit forbids is no news, and its cause would fill every cell.
        rest.extend(cause.filter(|it| it.runs.is_some()).map(Cause::on_slide));
        return [outage, rest.join(" · ")];
    }

    // What misses a limit comes first.
    let first = match (cell.is_late(), cell.loses_too_much(), cut_off) {
        (false, false, Some(cut_off)) if cell.misleads_too_long() => cut_off,
        (false, true, _) => format!("{loss}, {outage}"),
        _ => format!("{outage}, {loss}"),
    };
    [first, cause.map(Cause::on_slide).unwrap_or_default()]
}

pub(super) fn chart(grid: &Grid<'_>, rows: &[Row<'_>]) -> Summary {
    let mut chart = Summary::default();
    chart.title = screen::finding(grid);
    chart.subtitle = format!("Simulated · {}", screen::setup(grid));
    chart.by = "layout and failure".to_owned();
    chart.caption = "Each cell has the longest time until writes succeed again, the acknowledged writes that are lost, and \
                     the latency beside the leader afterwards.".to_owned();

    let (mut notes, first) = (screen::doubts(grid), &rows[0].points[0]);
    if !grid.request.failures.contains(&Failure::Lost(Level::Region)) {
        notes.push("The loss of a region was not tried.".to_owned());
    }
    notes.extend(screen::meaning_of_cut(grid));
    let moves =
        |row: &Row<'_>| row.design.cases.iter().any(|it| it.leader != row.design.cases[0].leader);
    notes.extend(
        rows.iter()
            .any(moves)
            .then(|| "The primary was also tried in the other places.".to_owned()),
    );
    if rows.iter().any(|row| row.points[0].derived.deployment.machines().all(|it| !it.votes)) {
        notes.push("Voters that are not drawn run elsewhere, and do not fail here.".to_owned());
    }
    if let keys @ [_, ..] = &first.derived.server_file.not_modelled[..] {
        notes.push(format!("Not modelled: {}.", keys.join(", ")));
    }
    chart.footnote = notes.join(" ");

    let measured = screen::measured(grid);
    for row in rows {
        let latency = [format!("{measured} {}", screen::latency(row)), String::new()];
        let mut cells = vec![("no failure".to_owned(), latency, symbol(row.healthy.status()))];
        for (cell, failure) in row.cells.iter().zip(&grid.request.failures) {
            let Some(cell) = cell else { continue };
            cells.push((
                grid.request.heading(*failure),
                lines(cell, measured),
                symbol(cell.shown()),
            ));
        }

        let layout = sketch(row);
        for (heading, lines, symbol) in cells {
            let mut drawn = summary::Row::default();
            (drawn.id, drawn.label) =
                (format!("p{}", chart.rows.len()), format!("{}, {heading}", layout.name));
            (drawn.series, drawn.tick) = (layout.name.clone(), heading);
            (drawn.cell, drawn.failed) = (Some(lines), symbol);
            chart.rows.push(drawn);
        }
        chart.layouts.push(layout);
    }
    chart
}
