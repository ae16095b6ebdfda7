//! The page of a comparison, and the chart that was asked for.

use std::path::PathBuf;

use sim_core::digest::Digest;

use crate::arguments::CompareArgs;
use crate::base::error::Error;
use crate::base::terminal::{Terminal, Volume};
use crate::findings::compared::Compared;
use crate::output::brief::Brief;
use crate::output::charts;
use crate::output::compare::{page, unequal};
use crate::output::extra_runs::Checked;
use crate::output::screen::Screen;
use crate::output::{figure, listed_chart, table_chart};
use crate::runs::plan::Plan;
use crate::runs::results::{self, Folder};

/// The folder of a comparison, which is known by this id.
pub(super) fn folder(args: &CompareArgs, id: &str) -> Result<Folder, Error> {
    Folder::create(&args.out.clone().unwrap_or_else(|| "results".into()), "compare", id)
}

/// Returns where the page is, and the error of a file that was asked for.
pub(super) fn write(
    args: &CompareArgs,
    compared: &Compared<'_>,
    plan: Option<&Plan>,
    screen: Screen,
    extra: &Checked,
    command: &str,
    terminal: &mut Terminal,
) -> (Option<PathBuf>, Result<(), Error>) {
    let name = |text: &String| {
        let text = crate::load::phrase::with_colons(text);
        let name = text.split(':').next()?;
        let of_region = sim_core::places::of_place(name).map(|place| place.described.metric.name);
        of_region.or_else(|| crate::load::phrase::metric(name))
    };
    let named: Vec<&'static str> = args.metric.iter().filter_map(name).collect();
    let chart_of = |named: &[&'static str]| {
        let mut chart = table_chart::of_comparison(compared, plan, named);
        // A slide that names a winner must also name what the winner gives up.
        for sentence in unequal::guarantees(compared, &[]) {
            chart.subtitle += &format!(" · {}", sentence.trim_end_matches('.'));
        }
        chart
    };
    let id = match plan {
        Some(plan) if plan.scenarios.len() == compared.sides.len() => results::id(plan),
        _ => format!("{:08x}", Digest::of(command) >> 32),
    };
    let jobs = crate::commands::threads::jobs(args.threads.jobs, &Terminal::new(Volume::Quiet));
    let chart = args.keep.chart.as_ref().map(|file| {
        let name = file.file_stem().unwrap_or_default().to_string_lossy();

        let listed = plan.filter(|plan| {
            plan.scenarios.len() == compared.sides.len()
                && listed_chart::named(file, plan).is_some()
        });
        if listed.is_some() || charts::is_listed(&name) {
            let Some(plan) = listed else {
                let message = format!("the chart `{name}` cannot combine stored sides");
                let next = format!("synod report DIR --chart {name}.png, for each folder");
                return Err(Error::nothing(message, next));
            };
            let folder = folder(args, &id)?;
            return crate::commands::report::write_file(file, plan, folder.dir(), jobs, terminal);
        }
        let named = figure::named(file)
            .filter(|_| named.is_empty())
            .map_or_else(|| named.clone(), |metric| vec![metric]);
        let metric = figure::named(file).or_else(|| plan.and_then(figure::usual));
        let single = metric.map(|metric| chart_of(&[metric]));
        figure::write(
            file,
            &chart_of(&named),
            metric.zip(single.as_ref()),
            folder(args, &id)?.dir(),
        )?;
        terminal.wrote("chart", file)
    });
    let brief = Brief {
        screen,
        chart: chart_of(&named),
        sensitivity: extra.chart(),
        command: command.to_owned(),
        worst_run: None,
    };
    let written = folder(args, &id).and_then(|folder| {
        crate::base::pool::pool(jobs)?.install(|| page::write(folder.dir(), brief, compared, plan))
    });
    let chart = chart.unwrap_or(Ok(()));
    match written {
        Ok(page) => (Some(page), chart),
        Err(error) if args.out.is_some() => (None, chart.and(Err(error))),
        Err(error) => {
            terminal.note(&format!("no report was written: {error}"));
            (None, chart)
        }
    }
}
