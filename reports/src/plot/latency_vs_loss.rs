//! Operation latency by message loss rate.

use super::spec::{Asked, ChartSpec, Statistic};
use super::{Chart, Drawing, Undrawn};
use crate::row::Tables;

pub(super) const CHART: Chart = Chart {
    name: "latency-vs-loss",
    question: "How does message loss affect latency?",
    table: "runs.csv",
    feeds: &PERCENTILES,
    draw: |tables| match spec(tables) {
        Ok(spec) => Asked::from(spec).framed(tables.frame()).metrics(&tables.runs),
        Err(lacking) => Drawing::of(Err(lacking)),
    },
};

/// The parameter on the horizontal axis.
const LOSS: &str = "network_loss_pct";
/// The percentiles within a run.
const PERCENTILES: [&str; 2] = ["decide_p50_ms", "decide_p99_ms"];

fn spec(tables: &Tables) -> Result<ChartSpec, Undrawn> {
    let runs = &tables.runs;
    let Some(loss) = runs.param(LOSS) else {
        return Err(Undrawn::lacking(format!("runs.csv has no parameter `{LOSS}`")));
    };
    if runs.points.iter().all(|point| point.params[loss] == runs.points[0].params[loss]) {
        let reason = format!("`{LOSS}` has one value only: there is no curve");
        return Err(Undrawn::Lacking(reason));
    }
    let named = |metric: &str| (metric.to_owned(), metric[7..10].to_owned());
    let measured = PERCENTILES.into_iter().filter(|metric| runs.metric(metric).is_some());
    Ok(ChartSpec {
        name: CHART.name.to_owned(),
        kind: None,
        title: "Latency against message loss".to_owned(),
        y: measured.map(named).collect(),
        y_name: "Latency (ms)".to_owned(),
        statistic: Statistic::Quantile(0.5),
        x: LOSS.to_owned(),
        x_name: "message loss (%)".to_owned(),
        series: Vec::new(),
        panels: Vec::new(),
        points: None,
        size: tables.size,
    })
}
