//! The chart of a review, which must explain itself to those who have not seen its command.

use reports::plot::summary::{self, Summary};
use sim_core::outcome::Verdict;

use super::grid::{Grid, Loss, Row};
use super::request::{Failure, Level};
use super::screen;
use crate::findings::status::Status;
use crate::load::copies;

fn sketch(row: &Row<'_>) -> summary::Layout {
    let point = &row.points[0];
    let has_leader = point.resolved()["protocol"]["first_leader"].is_number();
    let mut layout = summary::Layout::default();
    layout.name = row.design.layout.name.replace(',', ", ");

    for region in &point.derived.deployment.regions {
        let mut zones = Vec::new();
        for zone in region.zones() {
            let mut machines = Vec::new();
            for machine in &zone.machines {
                let mut drawn = summary::Machine::default();
                drawn.is_primary = has_leader && machine.node == copies::leader(point);
                // A store with quorums elects nobody.
                (drawn.has_data, drawn.votes) =
                    (machine.has_data, machine.votes && point.entry.problem != "register");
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
fn symbol(status: Status, waits_for_heal: bool) -> Option<(String, u64)> {
    let word = match status {
        _ if status > Status::Undecided => "missed",
        _ if status > Status::Permitted => Verdict::Inconclusive.word(),
        _ if waits_for_heal => Verdict::Stalled.word(),
        _ => return None,
    };
    Some((word.to_owned(), 0))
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
        let mut cells =
            vec![("no failure".to_owned(), latency, symbol(row.healthy.status(), false))];
        for (cell, failure) in row.cells.iter().zip(&grid.request.failures) {
            let Some(cell) = cell else { continue };
            let mut lines = screen::figures(cell);
            if cell.fails_by_loss(grid.request) {
                lines.reverse();
            }
            lines[1].extend(
                screen::latency_after(cell).map(|time| format!(" · then {measured} {time}")),
            );
            // A cell has room for what remains, but not for what would be needed.
            if let Some(shortfall) = cell.shortfall.as_ref().filter(|_| cell.loss != Loss::All) {
                let remaining = shortfall.split_once(", ").map_or(shortfall.as_str(), |it| it.0);
                lines[1] += &format!(" · {remaining}");
            }
            cells.push((
                grid.request.heading(*failure),
                lines,
                symbol(cell.shown(), cell.waits_for_heal),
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
