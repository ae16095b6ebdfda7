//! `synod frontier`: where safety and liveness break over two settings, under the worst of some attacks.

mod search;
mod report;

use reports::plot::Frontier;
use serde_json::json;

use self::report::{answer, object, table, verdict, write};
use self::search::{Planned, Search};
use crate::arguments::{Format, FrontierArgs};
use crate::base::error::Error;
use crate::base::status::Status;
use crate::base::terminal::{Terminal, wrapped};
use crate::output::outcome::Mark;
use crate::runs::results::slug;
use crate::study::run::Runner;

/// Runs all combinations of two settings.
///
/// # Errors
/// When the scenario or an axis is wrong, or the results cannot be written.
pub(crate) fn frontier(
    args: &FrontierArgs,
    format: Format,
    terminal: &mut Terminal,
) -> Result<u8, Error> {
    let search = Search::new(args, terminal)?;
    let Planned { cells, study, attacks } = search.plan()?;
    let jobs = super::threads::jobs(args.threads.jobs, terminal);
    if args.dry_run {
        return study.estimate(jobs)?.print(format == Format::Json, terminal).map(|()| 0);
    }

    let stopped = super::threads::interruption();
    let runs = study.run(&Runner { stopped: &stopped, ..Runner::new(jobs, terminal) }, &mut ())?;
    let results = study.judge(&runs);
    let mut judged = Vec::new();
    for (cell, group) in cells.into_iter().zip(&results.groups) {
        judged.push(search.judged(cell, group, &study.plan, &attacks));
    }
    // Beyond the tolerance, a cell that cannot be checked is no failure. But a grid of such cells shows nothing.
    let is_blank =
        judged.iter().all(|it| it.cell.worst.iter().all(|worst| worst.broken.total == 0));
    let statuses = judged.iter().filter_map(|it| it.status);
    let status = Status::of_all(statuses.chain(is_blank.then_some(Status::Undecided)));

    let [x, y] = search.axes.each_ref().map(|axis| {
        (axis.path.rsplit('.').next().unwrap_or(&axis.path).to_owned(), axis.values.clone())
    });
    let cells = judged.iter().map(|it| it.cell.clone()).collect();
    let found = Frontier { title: search.name.clone(), x, y, cells };
    let mut answer = [verdict(&found, &judged, status), answer(&found)].join(" ");
    if search.has_expectations {
        answer += " The scenario's own expectations were not checked.";
    }
    let dir = args.out.join(format!("frontier-{}", slug(&search.name)));
    let page = write(&found, &answer, &dir, args);

    if format == Format::Json {
        terminal.document(&json!({
            "schema": "synod.frontier/1", "answer": answer, "status": status.word(),
            "exit_code": terminal.exit_code(status.code()), "page": page.as_ref().ok(),
            "cells": judged.iter().map(|it| object(&found, it)).collect::<Vec<_>>(),
        }))?;
        return page.map(|_| status.code());
    }
    let marked = format!("{} {answer}", Mark::of_status(status).symbol());
    wrapped(&marked, "  ", terminal.width()).iter().try_for_each(|line| terminal.line(line))?;
    for (kind, title) in ["safety", "liveness"].into_iter().enumerate() {
        terminal.line("")?;
        table(&found, kind, title).iter().try_for_each(|line| terminal.line(line))?;
    }
    terminal.line("\n  *  more than the protocol is to tolerate; /n runs of the worst attack")?;
    // The answer does not depend on its page, so the error of that comes last.
    terminal.exact(&format!("  report   {}", page?.display()))?;
    Ok(status.code())
}
