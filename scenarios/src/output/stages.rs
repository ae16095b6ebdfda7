//! The stages of a pipeline as a table: where the time of a job goes, where it fails, and what it repeats.

use protocols::problem::job::{DOWNTIME, OF_STAGES, Stage};

use crate::base::diagnostic::{clean, clipped};
use crate::base::numbers::amount;
use crate::findings::samples;
use crate::findings::sweep::Findings;
use crate::load::point::Point;
use crate::team::pipeline::JOB;

/// The most configurations that get a table.
const MOST: usize = 4;

pub(super) fn stages(point: &Point) -> Vec<Stage> {
    point.pipeline().map(|it| it.stages()).unwrap_or_default()
}

/// The table of each configuration that is a pipeline. Its first cell says which.
pub(super) fn tables(findings: &Findings<'_>) -> Vec<Vec<Vec<String>>> {
    let points = findings.plan.points;
    let shown =
        (0..points.len()).filter(|at| points.len() <= MOST && points[*at].entry.problem == JOB);
    shown.map(|at| table(findings, at)).collect()
}

fn table(findings: &Findings<'_>, at: usize) -> Vec<Vec<String>> {
    let mean = |metric: &str| samples::mean(&findings.aggregates[at], metric);
    let cell = |metric: &str| mean(metric).map_or_else(|| "–".to_owned(), |it| amount(metric, it));

    let heading = format!("mean by stage{}", findings.labels.at(at));
    let mut rows = vec![
        [&heading, "time", "of it pauses", "jobs fail", "repeated effects"]
            .map(str::to_owned)
            .to_vec(),
    ];
    let stages = stages(&findings.plan.points[at]);
    for (number, (stage, metrics)) in (1..).zip(stages.iter().zip(OF_STAGES)) {
        let mut row = vec![format!("{number} {}", clipped(&clean(&stage.name), 24))];
        row.extend(metrics.map(cell));
        if mean(metrics[3]).is_some_and(|repeats| repeats > 0.0) {
            row[4] += &format!(" (of {})", clipped(&clean(&stage.tools.join(", ")), 32));
        }
        rows.push(row);
    }
    if mean(DOWNTIME).is_some_and(|time| time >= 1.0) {
        rows.push(["runner down", &cell(DOWNTIME), "", "", ""].map(str::to_owned).to_vec());
    }

    if stages.iter().all(|stage| stage.tools.is_empty()) {
        rows.iter_mut().for_each(|row| row.truncate(4));
    }
    rows
}
