//! `synod review`: the outage and the loss of each layout under each failure.
//!
//! A layout is an ordinary scenario with a point for each case, which is also what a saved review stands for. A cell of the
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

use std::path::{Path, PathBuf};

use self::grid::Grid;
use self::request::Request;
use self::system::System;
use super::Words;
use crate::arguments::{Format, KeepArgs, OverArgs, ThreadArgs};
use crate::base::edit::Edit;
use crate::base::error::Error;
use crate::base::key;
use crate::base::seeds::Seeds;
use crate::base::terminal::Terminal;
use crate::runs::plan::Plan;
use crate::short_form::Purpose;
use crate::study::further::FIRST_SEEDS;
use crate::study::latency::LatencyAfter;
use crate::study::run::Runner;

#[derive(clap::Args)]
#[command(mut_arg("save", |it| it.help("Keep the smallest layout that meets the limits, as a file for `test`")))]
#[cfg_attr(feature = "charts", command(mut_arg("chart", |it| it.help("Draw the grid for a slide, e.g. review.png; also .svg and .pdf"))))]
pub(crate) struct ReviewArgs {
    /// A log or store, a system, or its configuration files; then its settings, the limits 'rto<30s', rpo=0 and
    /// 'write<20ms', and layouts='east:3;east:2,west:2,third:witness'. failures=node,zone,region,cut chooses the
    /// failures, and for=60s is the length of the cut.
    #[arg(required = true, value_name = "SYSTEM")]
    scenarios: Vec<String>,
    /// Seeds of each case; default: two, and more for the cases with the longest outages.
    #[arg(long)]
    seeds: Option<Seeds>,
    /// Set one key, e.g. network.loss=5%.
    #[arg(long, value_name = "KEY=VALUE")]
    set: Vec<Edit>,
    #[command(flatten)]
    threads: ThreadArgs,
    /// Folder for the results.
    #[arg(short, long, default_value = "results", value_name = "DIR")]
    out: PathBuf,
    /// Write no page.
    #[arg(long)]
    no_figures: bool,
    /// Estimate the time from a few pilot runs; write nothing.
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    keep: KeepArgs,
    /// The following are known once the words are read.
    #[arg(skip)]
    request: Option<Request>,
    #[arg(skip)]
    laid: OverArgs,
    #[arg(skip)]
    over: Vec<Edit>,
}

impl ReviewArgs {
    /// Takes its own words. The others describe the system.
    pub(super) fn words(&mut self) -> Result<Words<'_>, Error> {
        self.request = Some(Request::take_from(&mut self.scenarios)?);
        self.laid.set = std::mem::take(&mut self.set);
        Ok(Words::new("review", Purpose::Sweep, &mut self.scenarios, &mut self.laid)
            .with_axes(&mut self.over))
    }

    /// Also returns the request with its defaults, and the layouts.
    fn system(&self) -> Result<(System<'_>, Request, Vec<layout::Layout>), Error> {
        let (system, request) =
            (System::read(self)?, self.request.as_ref().expect("the words were read"));
        let layouts = request.layouts.clone().unwrap_or_else(|| system.usual_layouts());
        let request = system.with_default_cut(request, &layouts[0])?;
        Ok((system, request, layouts))
    }
}

/// The scenario that a saved review stands for in this file.
pub(crate) fn scenario(args: &ReviewArgs, file: &Path) -> Result<String, Error> {
    let (system, request, layouts) = args.system()?;
    let [layout] = &layouts[..] else {
        let file = super::quoted(&file.to_string_lossy());
        let message = format!("{file} has several layouts, and so is no single scenario");
        return Err(Error::usage(message, format!("synod review {file}")));
    };
    let request = Request { is_for_test: true, ..request };
    let (design, _) = system.design(layout.clone(), &request, None)?;
    super::save::scenario(file, &args.scenarios, &design.edits, args.seeds.as_ref())
}

pub(super) fn review(
    args: &ReviewArgs,
    format: Format,
    terminal: &mut Terminal,
) -> Result<u8, Error> {
    if let Some(file) = &args.keep.save {
        super::save::require_free(file)?;
    }
    let (system, ref request, layouts) = args.system()?;

    let (mut designs, mut scenarios) = (Vec::new(), Vec::new());
    for layout in layouts.iter().cloned() {
        let (design, scenario) =
            system.design(layout, request, designs.is_empty().then_some(&*terminal))?;
        designs.push(design);
        scenarios.push(scenario);
    }
    let chooses_seeds = args.seeds.is_none() && !system.written.has(key::SEEDS.path);
    let seeds = if chooses_seeds { Some(FIRST_SEEDS) } else { args.seeds.clone() };
    let study = grid::study(request, &designs, Plan::new(scenarios, seeds)?);

    let jobs = super::threads::jobs(args.threads.jobs, terminal);
    if args.dry_run {
        let most = study.runs_of_group();
        let further =
            format!("each cell that has not failed by then gets up to {most} further runs");
        let estimate = study.estimate(jobs)?.with_line(chooses_seeds.then_some(further));
        return estimate.print(format == Format::Json, terminal).map(|()| 0);
    }

    let runner = Runner::new(jobs, terminal);
    let mut runs = study.run(&runner, &mut LatencyAfter)?;
    if chooses_seeds {
        study.run_further(&runner, &mut runs)?;
    }
    let results = study.judge(&runs);

    let grid = Grid::new(request, &designs, &study.plan, &results);
    if format == Format::Json {
        terminal.document(&screen::json(&grid, terminal))?;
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
            return Ok(grid.status().code());
        };
        terminal.note(&format!("chosen   {}", chosen.layout.name));
        let layout =
            layouts.iter().find(|it| it.name == chosen.layout.name).expect("it was reviewed");
        let own = request.words.iter().cloned().chain([layout.word()]);
        super::question::save(
            file,
            "review",
            &args.laid,
            own.chain(args.seeds.iter().map(|it| format!("--seeds={it}"))),
            terminal,
        )?;
    }
    Ok(grid.status().code())
}
