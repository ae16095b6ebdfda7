//! The chart and the page of a review.

use std::path::Path;

use reports::page::Writer;
use reports::plot::{Frame, Picture, run};

use super::ReviewArgs;
use super::folder::ReviewFolder;
use super::grid::{Cell, Grid, Outage};
use super::{screen, slide};
use crate::base::diagnostic::quoted;
use crate::base::error::Error;
use crate::base::terminal::Terminal;
use crate::base::{registry, text_file};
use crate::findings::pictured;
use crate::load::identity::identity;
use crate::load::scenario::{Scenario, resolved_point};
use crate::output::brief::{Brief, Story, own_settings};
use crate::output::{deployment, figure, outcome};
use crate::tell::course::Recorder;

/// Writes the chart if one is asked for, and the page unless it is not.
pub(super) fn write(
    grid: &Grid<'_>,
    args: &ReviewArgs,
    terminal: &mut Terminal,
) -> Result<(), Error> {
    let chart = slide::chart(grid, &grid.rows);
    if let Some(file) = &args.keep.chart {
        let (_, slide) =
            Frame::PRESETS.into_iter().find(|(name, _)| *name == "slide").expect("a preset");
        figure::save(file, &chart.picture("review", slide)?.expect("a grid has cells"))?;
        terminal.wrote("chart", file)?;
    }
    if args.no_figures {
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
        worst: None,
    })?;
    own_settings(&grid.plan.points, &mut page);
    page.heading("What was assumed?");
    page.list(&screen::assumed(grid));
    page.heading("What does the model leave out?");
    page.list(&deployment::omissions(&grid.plan.points));

    for (number, (row, scenario)) in (1..).zip(grid.rows.iter().zip(&grid.plan.scenarios)) {
        page.heading(&row.design.layout.name);
        let mut own = slide::chart(grid, std::slice::from_ref(row));
        (own.title, own.caption, own.footnote) =
            ("The machines".to_owned(), String::new(), String::new());
        own.rows.clear();
        show(&mut page, dir, &format!("layout-{number}"), |frame| {
            Ok(own.picture("", frame)?.expect("it has a layout"))
        })?;
        if row.points[0].derived.deployment.regions.len() > 1 {
            let distances = deployment::picture(&row.points[..1]);
            show(&mut page, dir, &format!("layout-{number}-distances"), |frame| {
                distances.picture(frame)
            })?;
        }
        for (cell, failure) in row.cells.iter().zip(&grid.request.failures) {
            let Some(cell) = cell else { continue };
            let (heading, figures) =
                (grid.request.heading(*failure), screen::figures(cell).join(", "));
            let summary = format!("{heading}: {figures} (worst: {})", cell.case.choices());
            let name = format!("layout-{number}-{}", failure.word());
            page.fold(&summary, |page| worst_run(page, dir, &name, scenario, cell))?;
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
    scenario: &Scenario,
    cell: &Cell<'_>,
) -> Result<(), Error> {
    let mut recorder = Recorder::new(cell.result.point, u64::MAX);
    if let Ok((result, _)) =
        records::guard::shielded(|| cell.result.point.simulation.stream(cell.seed, &mut recorder))
    {
        let (course, experience) = pictured::finish(recorder, cell.result.point, &result);
        let mut lanes = course.chart(
            &format!("seed {}", cell.seed),
            outcome::title(&experience),
            course.overview(),
        );
        // The review asked whether it recovers, so that is an answer and no violation.
        if let Outage::Never(lost) = cell.outage {
            lanes.finding = format!(
                "It does not recover: {}",
                super::grid::shortfall(lost, cell.case, cell.result.point)
            );
        }
        show(page, dir, name, |frame| run::picture(&lanes, &cell.case.label, None, frame))?;
    }

    let file = dir.join(format!("{name}.toml"));
    text_file::store(&file, resolved_point(scenario, cell.result.point, cell.seed, false))?;
    page.command(&format!("{} trace {}", registry::program(), quoted(&file.to_string_lossy())));
    Ok(())
}
