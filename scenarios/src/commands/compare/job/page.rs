//! The chart and the page of a comparison of coordinators.

use std::path::PathBuf;

use reports::plot::{Frame, Size};
use sim_core::digest::Digest;

use super::grid::Grid;
use super::{HELP, chart, frontier, screen};
use crate::arguments::CompareArgs;
use crate::base::error::Error;
use crate::base::terminal::Terminal;
use crate::base::text_file;
use crate::commands::compare::pictures;
use crate::output::brief::{Brief, Story};
use crate::output::figure;
use crate::output::page::REPORT;
use crate::runs::plan::Plan;
use crate::runs::results;

/// Writes the chart if one is asked for, and the page. Returns where the page is.
pub(super) fn write(
    grid: &Grid<'_>,
    plan: &Plan,
    command: &str,
    args: &CompareArgs,
    terminal: &mut Terminal,
) -> Result<Option<PathBuf>, Error> {
    if let Some(file) = &args.keep.chart {
        // One column of a paper is too narrow for three panels.
        let frame = Frame { size: Size::SCREEN, ..Frame::default() };
        let picture =
            frontier::chart(grid).unwrap_or_else(|| chart::of(grid)).picture("chart", frame)?;
        let nothing = || Error::nothing("no run has a value for the chart", HELP);
        figure::save(file, &picture.ok_or_else(nothing)?)?;
        terminal.wrote("chart", file)?;
    }

    // As in any comparison, only a folder that was asked for must take the page.
    match page(grid, plan, command, args) {
        Err(error) if args.out.is_none() => {
            terminal.note(&format!("no report was written: {error}"));
            Ok(None)
        }
        written => written.map(Some),
    }
}

fn page(grid: &Grid<'_>, plan: &Plan, command: &str, args: &CompareArgs) -> Result<PathBuf, Error> {
    let id = Digest::of(&(results::id(plan), plan.seeds.to_string())) >> 32;
    let folder = pictures::folder(args, &format!("{id:08x}"))?;

    let (frontier, outcomes) = (frontier::chart(grid), chart::of(grid));
    let brief = Brief {
        screen: screen::of(grid),
        chart: frontier.clone().unwrap_or_else(|| outcomes.clone()),
        command: command.to_owned(),
        ..Brief::default()
    };
    let mut page = brief.page(&Story {
        question: "Which coordinator should this team use?",
        points: &[],
        pictures: &brief.draw(folder.dir(), &[])?,
        caveats: &[],
        failures: &[],
        worst: None,
    })?;
    if frontier.is_some()
        && let Some(figure) = reports::save_for_page(folder.dir(), "outcomes", |frame| {
            outcomes.picture("outcomes", frame)
        })?
    {
        page.heading("What do faults do to each design?");
        page.figure(&figure)?;
    }
    page.heading("What was assumed?");
    page.list(&screen::assumed(grid));

    let path = folder.dir().join(REPORT);
    text_file::write(&path, crate::base::overwrite::Output::Page, page.finish())?;
    Ok(path)
}
