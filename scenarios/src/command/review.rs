//! `synod review`: the outage and the loss of each layout under each failure.
//!
//! A layout is an ordinary scenario with a point for each case, and that scenario is what `--save` writes. A cell of the
//! grid is the worst run of its cases.

mod layout;
mod request;
mod cases;
mod system;
mod grid;
mod screen;
#[cfg(feature = "charts")]
mod folder;
#[cfg(feature = "charts")]
mod page;

use std::sync::atomic::AtomicBool;

use records::aggregate::Aggregate;

use self::grid::Grid;
pub(crate) use self::request::Request;
use self::system::System;
use crate::base::error::Error;
use crate::base::terminal::Terminal;
use crate::cli::{Format, SweepArgs};
use crate::output::progress;
use crate::runs::plan::Plan;

fn usage(message: String, next: &str) -> Error {
    Error::Usage { message, next: next.to_owned() }
}

pub(crate) fn review(
    request: &Request,
    args: &SweepArgs,
    format: Format,
    terminal: &mut Terminal,
) -> Result<u8, Error> {
    let system = System::read(args)?;
    let (mut designs, mut scenarios) = (Vec::new(), Vec::new());
    for layout in request.layouts.clone().unwrap_or_else(|| system.usual_layouts()) {
        let (design, scenario) =
            system.design(layout, request, designs.is_empty().then_some(&*terminal))?;
        designs.push(design);
        scenarios.push(scenario);
    }
    let plan = Plan::new(scenarios, args.seeds.clone())?;

    let mut aggregates = Vec::new();
    for point in &plan.points {
        aggregates.push(Aggregate::new(
            point.simulation.setup(),
            point.entry.metrics,
            grid::needed(point),
        ));
    }
    let (jobs, never) = (super::threads::jobs(args.threads.jobs, terminal), AtomicBool::new(false));
    progress::run_in_memory(
        (&plan, progress::arguments()),
        (jobs, &never),
        terminal,
        &mut |run| {
            aggregates[run.point].add(&run.outcome, plan.points[run.point].simulation.setup());
            Ok(())
        },
    )?;

    let grid = Grid::new(request, &designs, &plan, &aggregates);
    if format == Format::Json {
        terminal.document(&screen::json(&grid))?;
    } else {
        screen::of(&grid).show(&request.command, terminal)?;
    }
    #[cfg(feature = "charts")]
    page::write(&grid, args, terminal)?;

    if let Some(file) = &args.keep.save {
        let Some(chosen) = grid.chosen() else {
            terminal.warn(
                "no layout passes, so none was saved: try other layouts=, or fewer failures=",
            );
            return Ok(crate::findings::evaluate::worst([grid.exit_code(), grid::MISSED]));
        };
        terminal.note(&format!("chosen   {}", chosen.layout.name));
        super::save::save(
            file,
            (&args.scenarios, &chosen.overrides),
            args.seeds.as_ref(),
            terminal,
        )?;
    }
    Ok(grid.exit_code())
}
