//! The chart and the page of a review.

use std::path::Path;

use reports::page::Writer;
use reports::plot::summary::{self, Summary};
use reports::plot::{Frame, Picture, run};
use sim_core::outcome::Verdict;

use super::folder::ReviewFolder;
use super::grid::{Cell, Grid, Loss, Outage};
use super::screen;
use crate::base::diagnostic::quoted;
use crate::base::error::Error;
use crate::base::terminal::Terminal;
use crate::base::{registry, text_file};
use crate::cli::SweepArgs;
use crate::debug::course::Recorder;
use crate::findings::pictured;
use crate::findings::status::Status;
use crate::load::identity::identity;
use crate::load::scenario::{Scenario, resolved_point};
use crate::output::brief::{Brief, Story};
use crate::output::{deployment, figure, outcome};

fn lines(cell: &Cell<'_>) -> [String; 2] {
    let [outage, loss] = screen::figures(cell);
    let outage = match cell.outage {
        Outage::None(_) if !cell.is_overloaded => "no outage".to_owned(),
        Outage::Never(_) => "no recovery".to_owned(),
        _ => outage,
    };
    match cell.loss {
        Loss::None => [outage, "no loss".to_owned()],
        Loss::Lag(_) => [outage, "loses the lag".to_owned()],
        Loss::Span { .. } | Loss::All => [outage, format!("loses {loss}")],
    }
}

fn chart(grid: &Grid<'_>) -> Summary {
    let mut chart = Summary::default();
    (chart.title, chart.subtitle) = (
        screen::finding(grid),
        format!("Longest outage and lost writes, simulated · {}", screen::setup(grid)),
    );
    chart.by = "layout and failure".to_owned();
    chart.caption = "Each cell has the longest time until writes succeed again, and the acknowledged writes that are lost. \
                     A cut isolates one region. Simulated, not measured.".to_owned();

    for row in &grid.rows {
        let latency = [screen::latency(row), "median".to_owned()];
        let mut cells = vec![(
            format!("{}, no failure", screen::measured(grid)),
            latency,
            row.healthy.status(),
        )];
        for (cell, failure) in row.cells.iter().zip(&grid.request.failures) {
            cells.extend(
                cell.as_ref()
                    .map(|cell| (grid.request.heading(*failure), lines(cell), cell.shown())),
            );
        }

        for (heading, lines, status) in cells {
            let mut drawn = summary::Row::default();
            (drawn.series, drawn.tick) = (row.design.layout.name.replace(',', ", "), heading);
            (drawn.id, drawn.label) =
                (format!("p{}", chart.rows.len()), format!("{}, {}", drawn.series, drawn.tick));
            let verdict =
                if status <= Status::Undecided { Verdict::Inconclusive.word() } else { "missed" };
            (drawn.cell, drawn.failed) =
                (Some(lines), (status > Status::Permitted).then(|| (verdict.to_owned(), 0)));
            chart.rows.push(drawn);
        }
    }
    chart
}

/// Writes the chart if one is asked for, and the page unless it is not.
pub(super) fn write(
    grid: &Grid<'_>,
    args: &SweepArgs,
    terminal: &mut Terminal,
) -> Result<(), Error> {
    let chart = chart(grid);
    if let Some(file) = &args.keep.chart {
        let (_, slide) =
            Frame::PRESETS.into_iter().find(|(name, _)| *name == "slide").expect("a preset");
        figure::save(file, &chart.picture("review", slide)?.expect("a grid has cells"))?;
        terminal.wrote("chart", file)?;
    }
    if args.ending.no_figures {
        return Ok(());
    }

    let folder = ReviewFolder::of(grid, &args.out);
    let dir = folder.dir();
    let brief = Brief {
        screen: screen::of(grid),
        chart,
        command: grid.request.command.clone(),
        ..Brief::default()
    };
    let question =
        format!("Which layout of {} survives which failure?", identity(&grid.plan.points[0]));
    let pictures = brief.draw(dir, &[])?;
    let mut page = brief.page(&Story {
        question: &question,
        points: &[],
        pictures: &pictures,
        caveats: &[],
        failures: &[],
    })?;
    page.heading("What was assumed?");
    page.list(&screen::assumed(grid));
    page.heading("What does the model leave out?");
    page.list(&deployment::omissions(&grid.plan.points));

    for (number, (row, scenario)) in (1..).zip(grid.rows.iter().zip(&grid.plan.scenarios)) {
        page.heading(&row.design.layout.name);
        let layout = deployment::picture(&row.points[..1]);
        show(&mut page, dir, &format!("layout-{number}"), |frame| layout.picture(frame))?;
        for (cell, failure) in row.cells.iter().zip(&grid.request.failures) {
            let Some(cell) = cell else { continue };
            let summary = format!("{}: {}", grid.request.heading(*failure), lines(cell).join(", "));
            let name = format!("layout-{number}-{}", failure.word());
            page.fold(&summary, |page| worst_run(page, dir, &name, (scenario, cell)))?;
        }
    }
    let path = folder.write_page(&page.finish(), terminal)?;
    terminal.wrote("report", &path)
}

fn show(
    page: &mut Writer,
    dir: &Path,
    name: &str,
    draw: impl Fn(Frame) -> Result<Picture, reports::Error>,
) -> Result<(), Error> {
    let named = |frame| Ok(Some(Picture { name: name.to_owned(), ..draw(frame)? }));
    if let Some(figure) = reports::save_for_page(dir, "review", named)? {
        page.figure(&figure)?;
    }
    Ok(())
}

/// The timeline of the run with the longest outage, and the command that repeats it.
fn worst_run(
    page: &mut Writer,
    dir: &Path,
    name: &str,
    (scenario, cell): (&Scenario, &Cell<'_>),
) -> Result<(), Error> {
    let mut recorder = Recorder::new(cell.result.point, u64::MAX);
    if let Ok((result, _)) =
        records::guard::shielded(|| cell.result.point.simulation.stream(cell.seed, &mut recorder))
    {
        let (course, experience) = pictured::finish(recorder, cell.result.point, &result);
        let lanes = course.chart(
            &format!("seed {}", cell.seed),
            outcome::title(&experience),
            course.overview(),
        );
        show(page, dir, name, |frame| run::picture(&lanes, &cell.case.label, None, frame))?;
    }

    let file = dir.join(format!("{name}.toml"));
    text_file::write(&file, resolved_point(scenario, cell.result.point, cell.seed, false))?;
    page.command(&format!("{} trace {}", registry::program(), quoted(&file.to_string_lossy())));
    Ok(())
}
