//! The preset of Kafka against the trials in `benches/clusters/kafka`.

use std::fs;

use rayon::prelude::*;

use crate::clusters::{pin_table, repository};
use crate::driver::Desk;
use crate::failover_trials::{Row, number, rows, spread};

/// The set-ups whose medians differ. The manual has the reasons.
const MISSED: [&str; 1] = ["stop-leader"];

fn table(name: &str) -> Vec<Row> {
    rows(&fs::read_to_string(repository(&format!("benches/clusters/kafka/{name}"))).unwrap())
}

/// The row of the manual, and whether the set-up agrees today.
fn compare(prediction: &Row) -> (String, bool) {
    let name = &prediction["setup"];
    let mut trials = table("trials.csv");
    trials.retain(|it| {
        it["setup"] == *name && it["version"] == "4.4.0" && number(it, "stall_ms") <= 500.0
    });

    let desk = Desk::new(&format!("kafka-trial-{name}"));
    desk.says(&format!("{} --no-figures --no-extra-runs -j1", prediction["command"]), 0, "PASS");
    let runs = rows(&desk.text("results/latest/runs.csv"));

    let (mut row, mut agrees) = (format!("| {name} |"), true);
    let figures = [("outage_s", "unavailable_ms", 1e3, 1), ("lost", "lost_writes_count", 1.0, 0)];
    for (column, metric, unit, digits) in figures {
        let [least, real, most] = spread(trials.iter().map(|trial| number(trial, column)));
        let [_, own, _] = spread(runs.iter().map(|run| number(run, metric) / unit));
        agrees &= (own - real).abs() <= 0.15 * real || (least..=most).contains(&own);

        let predicted = number(prediction, column);
        row += &format!(
            " {real:.digits$} ({least:.digits$}–{most:.digits$}) | {predicted:.digits$} | {own:.digits$} |"
        );
    }
    (format!("{row} {} |\n", if agrees { "yes" } else { "**no**" }), agrees)
}

#[test]
#[ignore = "long: statistics over many runs"]
fn presets_agree_with_the_trials_of_kafka() {
    let mut predictions = table("predictions.csv");
    predictions.retain(|it| it["kind"] == "plain");
    let compared: Vec<_> = predictions.par_iter().map(compare).collect();

    let mut text = "| set-up | outage | predicted | today | lost writes | predicted | today | agrees today |\n\
                    |---|--:|--:|--:|--:|--:|--:|---|\n".to_owned();
    text.extend(compared.iter().map(|(row, _)| row.as_str()));
    let missed = predictions.iter().zip(&compared).filter(|(_, (_, agrees))| !agrees);
    assert_eq!(Vec::from_iter(missed.map(|(it, _)| &it["setup"])), MISSED, "\n{text}");
    pin_table(["<!-- kafka trials -->\n", "<!-- end of kafka trials -->"], &text);
}
