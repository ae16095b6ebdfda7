//! The numbers of a run as cells of a table.

use sim_core::gauge::{Measure, Metric};
use sim_core::outcome::{Metrics, Outcome};

/// Returns the shortest text of a number that reads back to the same value; empty for `None`.
pub fn number(value: Option<f64>) -> String {
    let Some(value) = value else { return String::new() };
    // Most are counts, which need no search for their shortest digits.
    let count = value as u32;
    if f64::from(count).to_bits() == value.to_bits() {
        count.to_string()
    } else {
        value.to_string()
    }
}

/// Appends the metrics of every run and then the `gauges`, each with its flag if it may be censored.
pub fn push_metrics(row: &mut Vec<String>, outcome: &Outcome, gauges: &[&'static Metric]) {
    let of_every_run = Metrics::COLUMNS.iter().zip(outcome.metrics.values());
    row.reserve(2 * (Metrics::COLUMNS.len() + gauges.len()));
    for (metric, measure) in
        of_every_run.chain(gauges.iter().map(|metric| (*metric, outcome.gauge(metric))))
    {
        let (value, censored) = match measure {
            Measure::Value(value) if value.is_finite() => (number(Some(value)), "0"),
            Measure::Censored(value) if value.is_finite() => (number(Some(value)), "1"),
            _ => (String::new(), ""),
        };
        row.push(value);
        if metric.may_be_censored {
            row.push(censored.to_owned());
        }
    }
}
