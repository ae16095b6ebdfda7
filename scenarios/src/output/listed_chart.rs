//! `--chart FILE`, where the file is named after a chart of `synod list charts`.

use std::path::Path;

use reports::plot::{Asked, Drawing};

use super::{charts, figure};
use crate::base::diagnostic::clean;
use crate::base::error::Error;
use crate::runs::plan::Plan;

/// The chart that a file is named after. Of a curve, a file with no known name gets the curve itself.
pub(crate) fn named(file: &Path, plan: &Plan) -> Option<Asked> {
    let name = file.file_stem()?.to_str()?;
    if charts::is_listed(name) {
        let chart = charts::argument(name, &plan.points).ok()?;
        return charts::specs(plan, &[chart]).0.pop();
    }
    let is_curve = !plan.curves().is_empty() && figure::named(file).is_none();
    charts::standard(name, plan)
        .or_else(|| charts::standard(charts::STANDARD[0], plan).filter(|_| is_curve))
}

/// Draws a chart from the tables in `dir`. Of several pictures the file gets the first, and `figures` in `dir` gets
/// all; the note that is returned says so.
pub(crate) fn write(
    file: &Path,
    chart: &Asked,
    plan: &Plan,
    dir: &Path,
) -> Result<Option<String>, Error> {
    let tables = charts::read_tables(dir, plan, &[], false)?;
    let Drawing { pictures, left_out } = tables.draw_asked(chart, figure::frame(file))?;
    let Some(first) = pictures.first() else {
        let reason = left_out.unwrap_or_else(|| "its table has no rows".to_owned());
        let message =
            format!("these runs have no data for the chart `{}`: {reason}", chart.spec.name);
        let next = format!(
            "synod report {}, which lists the charts that have data",
            crate::base::diagnostic::quoted(&dir.to_string_lossy())
        );
        return Err(Error::nothing(message, next));
    };
    figure::save(file, first)?;
    let count = pictures.len();
    if count == 1 {
        return Ok(None);
    }
    for picture in pictures {
        reports::save(dir, chart.spec.kind.unwrap_or("asked"), picture)?;
    }
    let [file, all] = [file, &dir.join("figures")].map(|path| clean(&path.to_string_lossy()));
    Ok(Some(format!("{file} is the first of {count} pictures; all are in {all}")))
}
