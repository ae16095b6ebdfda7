//! `--chart FILE`, where the file is named after a chart of `synod list charts`.

use std::path::Path;

use reports::plot::{CHARTS, Chart, Drawing};

use super::{charts, figure};
use crate::diagnostic::clean;
use crate::error::Error;
use crate::plan::Plan;

/// The chart that a file is named after.
pub(crate) fn named(file: &Path) -> Option<&'static Chart> {
    let name = file.file_stem()?.to_str().filter(|name| charts::is_listed(name))?;
    CHARTS.iter().find(|chart| chart.name == name)
}

/// Draws a chart from the tables in `dir`. Of several pictures the file gets the first, and `figures` in `dir` gets
/// all; the note that is returned says so.
pub(crate) fn write(
    file: &Path,
    chart: &Chart,
    plan: &Plan,
    dir: &Path,
) -> Result<Option<String>, Error> {
    let mut tables = charts::read_tables(dir, plan, &[], false)?;
    let Drawing { pictures, left_out } = tables.draw(chart, figure::frame(file))?;
    let Some(first) = pictures.first() else {
        let reason = left_out.unwrap_or_else(|| format!("{} has no rows for it", chart.table));
        return Err(Error::Nothing {
            message: format!("these runs have no data for the chart `{}`: {reason}", chart.name),
            next: format!(
                "synod report {}, which lists the charts that have data",
                crate::terminal::quoted(&dir.to_string_lossy())
            ),
        });
    };
    figure::save(file, first)?;
    let count = pictures.len();
    if count == 1 {
        return Ok(None);
    }
    for picture in pictures {
        reports::save(dir, chart.name, picture)?;
    }
    let [file, all] = [file, &dir.join("figures")].map(|path| clean(&path.to_string_lossy()));
    Ok(Some(format!("{file} is the first of {count} pictures; all are in {all}")))
}
