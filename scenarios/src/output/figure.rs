//! `--chart FILE`: one chart of a sweep or a comparison, in a file that a paper can take as it is.

use std::fs;
use std::path::Path;

use reports::plot::Size;

use super::charts;
use crate::diagnostic::clean;
use crate::error::Error;
use crate::phrase::{self, OUTAGE};
use crate::plan::Plan;
use crate::question::asked;

/// Draws the metric that the name of the file is, or else the one of the answer, from the tables in `dir`.
pub(crate) fn write(file: &Path, plan: &Plan, dir: &Path) -> Result<(), Error> {
    let stem = file.file_stem().unwrap_or_default().to_string_lossy();
    let usual =
        || asked(&plan.scenarios[0].expectations, &plan.points).first().map(|it| it.metric.name);
    let nothing = || Error::Nothing {
        message: format!("no run has a value for the chart {}", clean(&file.to_string_lossy())),
        next: "--chart METRIC.pdf, with one of: synod list metrics".into(),
    };
    let named = if stem == OUTAGE { Some(OUTAGE) } else { phrase::metric(&stem) };
    let metric = named.or_else(usual).ok_or_else(nothing)?;
    let ending = file.extension().unwrap_or_default();
    let chart = charts::argument(&format!("y = \"{metric}\", width = \"85mm\""), &plan.points)?;
    let mut asked = charts::specs(plan, &[chart]).0.swap_remove(0);
    // All scenarios stand in the one chart.
    (asked.spec.points, asked.spec.name) = (None, metric.to_owned());
    if ending != "pdf" {
        asked.spec.size = Size::SCREEN;
    }
    let rendered = charts::read_tables(dir, plan, &[asked], false)?.write()?;
    let drawn = rendered.figures.first().ok_or_else(nothing)?.svg.with_extension(ending);
    crate::text_file::write(file, fs::read(&drawn).map_err(Error::io("read", &drawn))?)
}
