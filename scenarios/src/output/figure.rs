//! `--chart FILE`: the chart of a sweep or a comparison, in a file that a slide or a paper can take as it is.

use std::fs;
use std::path::Path;

use records::outage::OUTAGE;
use reports::plot::summary::{Row, Summary};
use reports::plot::{Frame, Picture, Size};
use reports::row::Runs;
use sim_core::outcome::Verdict;

use super::brief::Brief;
use super::table_chart::{self, Sampled};
use crate::base::diagnostic::clean;
use crate::base::error::Error;
use crate::findings::columns::{self, Cell};
use crate::load::phrase;
use crate::load::question::asked;
use crate::runs::plan::Plan;

/// The metric that a file is named after.
pub(crate) fn named(file: &Path) -> Option<&'static str> {
    let name = file.file_stem()?.to_string_lossy();
    phrase::metric(&name).filter(|_| !super::charts::is_listed(&name))
}

/// The metric that the answer to a plan is about.
pub(crate) fn usual(plan: &Plan) -> Option<&'static str> {
    asked(&plan.scenarios[0].expectations, &plan.points).first().map(|it| it.metric.name)
}

/// Writes the chart of a sweep whose tables are in `dir`.
pub(crate) fn of_sweep(file: &Path, plan: &Plan, dir: &Path) -> Result<(), Error> {
    let brief = Brief::read(dir).unwrap_or_default();
    let whole = &brief.chart;
    let metric = named(file).or_else(|| usual(plan));
    let single = metric.map(|metric| of_metric(whole, metric, plan, dir)).transpose()?;
    let has_limit = whole.measures.iter().any(|measure| !measure.limits.is_empty());
    if named(file).is_none()
        && !has_limit
        && let Some(run) = brief.run(dir)?
    {
        keep(file, metric.zip(single.as_ref()), dir)?;
        return save(file, &run.picture(frame(file))?);
    }
    let chart = single.as_ref().filter(|_| named(file).is_some()).unwrap_or(whole);
    write(file, chart, metric.zip(single.as_ref()), dir)
}

/// The rows of a chart with one metric: as in its table, or else from the runs in `dir`.
fn of_metric(
    whole: &Summary,
    metric: &'static str,
    plan: &Plan,
    dir: &Path,
) -> Result<Summary, Error> {
    let mut measures = whole.measures.clone();
    measures.retain(|measure| table_chart::shows(measure, metric));
    if measures.is_empty() {
        let runs = Runs::read(&dir.join("runs.csv"))?;
        let column = columns::merged([metric].into_iter(), &columns::declared(&plan.points[0]))[0];
        let sampled = |row: &Row| -> Sampled {
            let mut point = runs.points.iter().find(|point| point.id == row.id).cloned();
            // As in the table, times are of runs that are safe.
            point.iter_mut().for_each(|it| {
                it.runs.retain(|run| run.verdict != Verdict::Unsafe || !metric.ends_with("_ms"));
            });
            let sample = point.map(|point| runs.observations(&point, metric)).unwrap_or_default();
            (Cell::of(&column, &sample, None, row.runs), sample)
        };
        let cells: Vec<Sampled> = whole.rows.iter().map(sampled).collect();
        measures = table_chart::measures(&column, table_chart::statistic(&column), &cells);
    }
    let mut chart = whole.clone();
    chart.is_about_measures = true;
    table_chart::fill(
        &mut chart,
        measures,
        &super::screen::setup(&plan.points, ", ", plan.seeds.len()),
        &plan.points,
    );
    Ok(chart)
}

/// Writes a chart to `file`, and that of a `single` metric to `figures/fig-METRIC` in `dir`.
pub(crate) fn write(
    file: &Path,
    chart: &Summary,
    single: Option<(&str, &Summary)>,
    dir: &Path,
) -> Result<(), Error> {
    keep(file, single, dir)?;
    let has_values =
        !chart.is_about_measures || !chart.measures.is_empty() || named(file).is_none();
    let Some(picture) = chart.picture("chart", frame(file))?.filter(|_| has_values) else {
        let message =
            format!("no run has a value for the chart {}", clean(&file.to_string_lossy()));
        return Err(Error::nothing(message, "--chart METRIC.pdf, with one of: synod list metrics"));
    };
    save(file, &picture)
}

/// Writes the chart of a `single` metric to `figures/fig-METRIC` in `dir`, at the size of `file`.
fn keep(file: &Path, single: Option<(&str, &Summary)>, dir: &Path) -> Result<(), Error> {
    let Some((metric, single)) = single else { return Ok(()) };
    let name = if file.file_stem().is_some_and(|stem| stem == OUTAGE) { OUTAGE } else { metric };
    if let Some(picture) = single.picture(name, frame(file))? {
        let pdf = reports::plot::pdf(&picture.svg).map_err(Error::Internal)?;
        let path = reports::save(dir, "asked", picture)?.svg.with_extension("pdf");
        fs::write(&path, pdf).map_err(Error::io("write", &path))?;
    }
    Ok(())
}

/// The size for a file: a PDF is a column of a paper, with text of 8 pt.
pub(crate) fn frame(file: &Path) -> Frame {
    let is_pdf = file.extension().is_some_and(|ending| ending == "pdf");
    Frame { size: if is_pdf { Frame::PRESETS[1].1.size } else { Size::SCREEN }, ..Frame::default() }
}

/// Writes a picture in the format that the name of the file has.
pub(crate) fn save(file: &Path, picture: &Picture) -> Result<(), Error> {
    let bytes = match file.extension().unwrap_or_default().to_str() {
        Some("pdf") => reports::plot::pdf(&picture.svg).map_err(Error::Internal)?,
        Some("png") => reports::plot::png(&picture.svg).map_err(Error::Internal)?,
        _ => crate::base::overwrite::sealed(&picture.svg).into_bytes(),
    };
    crate::base::text_file::write(file, crate::base::overwrite::Output::Picture, bytes)
}
