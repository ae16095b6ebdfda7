//! `synod trace --open`, `--page` and `--requests`: a run as a page, and its requests as a picture.

use std::io::IsTerminal as _;
use std::path::{Path, PathBuf};

use super::Chosen;
use crate::arguments::{Format, TraceArgs};
use crate::base::error::Error;
use crate::base::overwrite::Output;
use crate::base::terminal::Terminal;
use crate::base::text_file;
use crate::commands::run::unmet_limits;
use crate::load::identity::identity;
use crate::load::point::Point;
use crate::output::{figure, run_page, screen};
use crate::runs::run_file::text_of;
use crate::search::shrink::{expected_at, judged};
use crate::tell::reproduce::TracedRun;

/// Writes the page of a run, and opens it if that is asked for.
pub(super) fn write(
    Chosen { scenario, point, place, seed, again }: &Chosen,
    args: &TraceArgs,
    format: Format,
    terminal: &mut Terminal,
) -> Result<u8, Error> {
    let file = args.page.clone().unwrap_or_else(|| usual_file(point, *seed));
    if !file.extension().is_some_and(|it| it == "html" || it == "htm") {
        let message = format!("--page writes HTML, but {} does not end in .html", file.display());
        return Err(Error::usage(message, format!("{again} --page failure.html")));
    }

    let mut run = TracedRun::of(point, *seed)?;
    run.outcome = judged(run.outcome, &expected_at(&scenario.expectations, *place, point));
    let (explained, outcome) = (run.excerpt(point)?, &run.outcome);
    let unmet = unmet_limits(scenario, *place, point, outcome);
    let text = text_of(scenario, point, *seed)?;
    let html = run_page::html(point, outcome, &explained, &unmet, again, &text)?;
    if let Some(folder) = file.parent().filter(|it| !it.as_os_str().is_empty()) {
        std::fs::create_dir_all(folder).map_err(Error::io("create", folder))?;
    }
    text_file::write(&file, Output::Page, html)?;

    if format == Format::Json {
        let document = serde_json::json!({ "seed": seed, "page": file.to_string_lossy() });
        return terminal.document(&document).map(|()| 0);
    }
    terminal.wrote("page", &file)?;
    // In a script or in CI, nobody would see the browser.
    if args.open && std::io::stdout().is_terminal() && open::that_detached(&file).is_err() {
        terminal.note("note: no browser could be started; open the file in one");
    }
    Ok(0)
}

fn usual_file(point: &Point, seed: u64) -> PathBuf {
    let name = identity(point).replace(|letter: char| !letter.is_ascii_alphanumeric(), "-");
    Path::new("results").join(format!("{name}-seed-{seed}.html"))
}

/// Draws a point for each request of a run.
pub(super) fn requests(point: &Point, run: &TracedRun, file: &Path) -> Result<(), Error> {
    let requests = run_page::requests(point, &run.outcome, &run.excerpt(point)?.service);
    let subject = screen::of_run(point, run.outcome.seed);
    match requests.picture(&subject, figure::frame(file))? {
        Some(picture) => figure::save(file, &picture),
        None => Err(Error::usage(
            "this run has no stream of requests to draw",
            "the same command without --requests",
        )),
    }
}
