//! `synod review`: the outage and the loss of each layout under each failure.
//!
//! A layout is an ordinary scenario with a point for each case, and that scenario is what `--save` writes. A cell of the
//! grid is the worst run of its cases.

mod layout;
mod request;
mod cases;
mod system;
mod grid;
mod cause;
mod screen;
#[cfg(feature = "charts")]
mod folder;
#[cfg(feature = "charts")]
mod slide;
#[cfg(feature = "charts")]
mod page;

use self::grid::{Grid, Row};
pub(crate) use self::request::Request;
use self::system::System;
use crate::base::error::Error;
use crate::base::seeds::Seeds;
use crate::base::terminal::Terminal;
use crate::cli::{Format, SweepArgs};
use crate::findings::status::Status;
use crate::load::open::runs_for_rare_paths;
use crate::runs::plan::Plan;
use crate::study::latency::LatencyAfter;
use crate::study::run::Runner;

/// The seeds that every case gets, unless the user gives some. They show which cases are worth more.
const FIRST_SEEDS: Seeds = Seeds::Range(0, 2);

/// The runs of a cell if no limit depends on its worst one.
const RUNS_WITHOUT_LIMIT: u64 = 40;

fn usage(message: String, next: &str) -> Error {
    Error::Usage { message, next: next.to_owned() }
}

pub(crate) fn review(
    request: &Request,
    args: &SweepArgs,
    format: Format,
    terminal: &mut Terminal,
) -> Result<u8, Error> {
    if let Some(file) = &args.keep.save {
        super::save::require_free(file)?;
    }
    let system = System::read(args)?;
    let layouts = request.layouts.clone().unwrap_or_else(|| system.usual_layouts());
    let request = &system.with_default_cut(request, &layouts[0])?;

    let (mut designs, mut scenarios) = (Vec::new(), Vec::new());
    for layout in layouts {
        let (design, scenario) =
            system.design(layout, request, designs.is_empty().then_some(&*terminal))?;
        designs.push(design);
        scenarios.push(scenario);
    }
    let chooses_seeds = args.seeds.is_none() && !system.written.has("sweep.seeds");
    let seeds = if chooses_seeds { Some(FIRST_SEEDS) } else { args.seeds.clone() };
    let study = grid::study(request, &designs, Plan::new(scenarios, seeds)?);

    let jobs = super::threads::jobs(args.threads.jobs, terminal);
    let has_limit = request.rto.or(request.rpo).is_some();
    let of_cell =
        if has_limit { runs_for_rare_paths(&study.plan.points[0]) } else { RUNS_WITHOUT_LIMIT };
    if args.dry_run {
        let further =
            format!("each cell that has not failed by then gets up to {of_cell} further runs");
        let estimate = study.estimate(jobs)?.with_line(chooses_seeds.then_some(further));
        return estimate.print(format == Format::Json, terminal).map(|()| 0);
    }

    let runner = Runner::new(jobs, terminal);
    let mut runs = study.run(&runner, &mut LatencyAfter)?;
    if chooses_seeds {
        study.run_further(&runner, &mut runs, of_cell)?;
    }
    let results = study.judge(&runs);

    let grid = Grid::new(request, &designs, &study.plan, &results);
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
            return Ok(grid.rows.iter().map(Row::shown).fold(grid.status(), Status::max).code());
        };
        terminal.note(&format!("chosen   {}", chosen.layout.name));
        super::save::save(
            file,
            (&args.scenarios, &chosen.overrides),
            args.seeds.as_ref(),
            terminal,
        )?;
    }
    Ok(grid.status().code())
}
