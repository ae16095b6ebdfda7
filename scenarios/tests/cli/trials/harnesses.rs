//! For each harness: the commands that simulate its set-ups, and what its columns are in Synod.

use std::fs;

use rayon::prelude::*;
use toml::Value;

use super::{Figure, Row, number, rows, spread};
use crate::clusters::repository;
use crate::driver::Desk;

/// Returns the figures of the set-up with this name.
type Compare = fn(&str, &Value) -> Vec<Figure>;

pub(super) fn all() -> Vec<Figure> {
    let harnesses: [(&str, Compare); 4] = [
        ("failover", failover),
        ("schedules", schedule),
        ("cassandra", cassandra),
        ("cometbft", cometbft),
    ];
    let mut figures = Vec::new();
    for (harness, compare) in harnesses {
        let setups =
            Vec::from_iter(file(&format!("{harness}/setups.toml")).parse::<toml::Table>().unwrap());
        figures.par_extend(setups.par_iter().flat_map(|(name, setup)| compare(name, setup)));
    }
    figures.par_extend(table("kafka/predictions", &[("kind", "plain")]).par_iter().flat_map(kafka));
    figures
}

fn file(name: &str) -> String {
    fs::read_to_string(repository(&format!("benches/clusters/{name}"))).unwrap()
}

/// The rows with these cells, except trials whose client was starved.
fn table(name: &str, cells: &[(&str, &str)]) -> Vec<Row> {
    let mut all = rows(&file(&format!("{name}.csv")));
    all.retain(|row| {
        cells.iter().all(|(column, cell)| row[*column] == *cell) && number(row, "stall_ms") <= 500.0
    });
    all
}

fn text<'a>(setup: &'a Value, key: &str) -> &'a str {
    setup[key].as_str().unwrap()
}

fn amount(setup: &Value, key: &str) -> Option<f64> {
    setup.get(key)?.clone().try_into().ok()
}

fn settings(setup: &Value) -> String {
    let all = setup.get("settings").and_then(Value::as_table).into_iter().flatten();
    all.map(|(key, value)| format!(" {key}={value}").replace('"', "")).collect()
}

/// The trials of a set-up, and the runs of its command.
struct Case {
    setup: String,
    command: String,
    desk: Desk,
    trials: Vec<Row>,
    runs: Vec<Row>,
}

impl Case {
    fn run(setup: &str, command: &str, trials: Vec<Row>) -> Self {
        let command = Vec::from_iter(command.split_whitespace()).join(" ");
        let desk =
            Desk::new(&format!("trial-{:x}", sim_core::digest::Digest::of(&(setup, &command))));
        desk.says(&format!("{command} --no-figures --no-extra-runs --no-fail -j1"), 0, "");
        let runs = rows(&desk.text("results/latest/runs.csv"));
        Self { setup: setup.to_owned(), command, desk, trials, runs }
    }

    fn figure(
        &self,
        (name, resolution): (&'static str, f64),
        predicted: f64,
        of_trial: impl Fn(&Row) -> f64,
        of_run: impl Fn(&Row) -> f64,
    ) -> Figure {
        Figure {
            setup: self.setup.clone(),
            command: self.command.clone(),
            name,
            real: spread(self.trials.iter().map(of_trial)),
            resolution,
            predicted,
            today: spread(self.runs.iter().map(of_run))[1],
        }
    }

    fn outage_and_loss(
        &self,
        prediction: &Row,
        [seconds, writes]: [f64; 2],
        outage: impl Fn(&Row) -> f64,
    ) -> Vec<Figure> {
        let real = |trial: &Row| {
            if trial["recovered"] == "1" { number(trial, "outage_s") } else { f64::INFINITY }
        };
        let own =
            |run: &Row| if run["voters_count"].is_empty() { outage(run) } else { f64::INFINITY };
        vec![
            self.figure(("outage (s)", seconds), number(prediction, "outage_s"), real, own),
            self.figure(
                ("lost writes", writes),
                number(prediction, "lost"),
                |it| number(it, "lost"),
                |it| number(it, "lost_writes_count"),
            ),
        ]
    }
}

fn outage(run: &Row) -> f64 {
    number(run, "unavailable_ms") / 1e3
}

/// The harnesses ask all machines of Patroni at once, ten times a second.
fn client_of(setup: &Value) -> &'static str {
    if text(setup, "system") == "patroni" { " client=polling" } else { "" }
}

fn failover(name: &str, setup: &Value) -> Vec<Figure> {
    let trials = table("failover/trials", &[("setup", name)]);
    // Without a recovery there is no gap to resolve, and each request would be retried until the end of the run.
    let rate = if trials.iter().all(|trial| trial["recovered"] == "0") { 1 } else { 20 };
    let command = format!(
        "{}{} nodes={} {} at=11s {} {} workload.until={}s clients=1 rate={rate}/s arrivals=even reads=0% timeout=1s \
         latency=100us sync=0ms seeds=0..21",
        text(setup, "system"),
        client_of(setup),
        amount(setup, "nodes").unwrap_or(3.0),
        text(setup, "synod"),
        amount(setup, "lasts").map(|it| format!("for={it}s")).unwrap_or_default(),
        settings(setup),
        11.0 + amount(setup, "watch").unwrap(),
    );

    // Synod counts the writes of a cut-off primary as an outage, and these trials do not.
    let is_cut = text(setup, "fault") == "partition";
    let gap =
        |run: &Row| outage(run) - if is_cut { number(run, "lost_span_ms") / 1e3 } else { 0.0 };
    Case::run(name, &command, trials).outage_and_loss(
        &table("failover/predictions", &[("setup", name)])[0],
        [0.15, 1.0],
        gap,
    )
}

fn schedule(name: &str, setup: &Value) -> Vec<Figure> {
    let client = if text(setup, "system") == "etcd" {
        "asks=any timeout=500ms"
    } else {
        "clients=1 reads=0% timeout=1s"
    };
    // The requests that wait by then show when a longer outage ends.
    let until = 11.0 + amount(setup, "watch").unwrap();
    let until = if until > 200.0 { 20.0 } else { until };
    let command = format!(
        "{}{} rate=20/s arrivals=even {client} workload.until={until}s seeds=0..15",
        text(setup, "synod"),
        client_of(setup)
    );

    let [trials, predictions] =
        ["trials", "predictions"].map(|it| table(&format!("schedules/{it}"), &[("setup", name)]));
    Case::run(name, &command, trials).outage_and_loss(&predictions[0], [0.15, 1.0], outage)
}

fn kafka(prediction: &Row) -> Vec<Figure> {
    let name = &prediction["setup"];
    let trials = table("kafka/trials", &[("setup", name), ("version", "4.4.0")]);
    Case::run(name, &prediction["command"], trials).outage_and_loss(prediction, [0.0; 2], outage)
}

fn cassandra_command(setup: &Value, watcher: &str) -> String {
    let (level, variant) = watcher.split_once('-').unwrap_or((watcher, ""));
    let client = match variant {
        "java" | "any" => "driver=java",
        "nohints" => "driver=java gc_grace_seconds=0",
        "writes" => "driver=python reads=0%",
        "single" => "driver=python reads=0% replication_factor=1",
        _ => "driver=python",
    };
    // Where a firewall imitates the fault, no process has to start.
    let start_up =
        if ["refuse", "silence"].contains(&text(setup, "how")) { "start_up=0s" } else { "" };
    let (cluster, seconds) = (text(setup, "cluster"), amount(setup, "seconds").unwrap());
    format!(
        "cassandra {cluster} {} consistency={level} {client} {start_up} {} for={seconds}s at=11s clients={} rate=20/s \
         arrivals=even keys=300 client_placement=both-sides workload.until={}s seeds=0..31",
        settings(setup),
        text(setup, "fault"),
        if cluster.contains("regions") { 2 } else { 1 },
        11.0 + seconds + amount(setup, "after").unwrap(),
    )
}

fn cassandra(name: &str, setup: &Value) -> Vec<Figure> {
    let percent = 100.0 / (20.0 * amount(setup, "seconds").unwrap());
    let mut figures = Vec::new();
    for (watcher, columns) in setup["watch"].as_table().unwrap() {
        let trials = table("cassandra/trials", &[("fault", name), ("watcher", watcher)]);
        let case =
            Case::run(&format!("{name}/{watcher}"), &cassandra_command(setup, watcher), trials);
        let cells =
            [("fault", name), ("watcher", watcher.trim_end_matches("-any")), ("form", "matched")];
        let prediction = &table("cassandra/predictions", &cells)[0];

        for column in columns.as_str().unwrap().split(' ') {
            let (predicted, real) =
                (number(prediction, &format!("judged_{column}")), |it: &Row| number(it, column));
            figures.push(match column {
                "outage" => case.figure(("outage (s)", 0.15), predicted, real, outage),
                "stale" => case.figure(("stale reads", 2.0), predicted, real, |it| {
                    number(it, "stale_reads_count")
                }),
                "failed" => {
                    let failed = |run: &Row| {
                        (number(run, "ops_count") - number(run, "ops_ok_count")) * percent
                    };
                    case.figure(
                        ("failed requests (%)", 2.0),
                        predicted,
                        |it| real(it) * percent,
                        failed,
                    )
                }
                _ => {
                    // One lost write refutes the limit.
                    let has_lost = case.trials.iter().any(|it| real(it) > 0.0);
                    let said = case.desk.says(
                        &format!("{} rpo=0 --no-figures --no-fail", case.command),
                        0,
                        "",
                    );
                    let is_missed = said.out.contains("FAIL: expected max rpo");
                    case.figure(
                        ("rpo=0 is missed", 0.0),
                        predicted,
                        |_| has_lost.into(),
                        |_| is_missed.into(),
                    )
                }
            });
        }
    }
    figures
}

fn cometbft(name: &str, setup: &Value) -> Vec<Figure> {
    // A control changes the real network or its load until it fits an earlier model.
    if name.starts_with("control-") {
        return Vec::new();
    }
    let words = format!(
        "cometbft nodes={} clients=1 rate={}/s arrivals=poisson workload.until={}s latency={}ms {}",
        amount(setup, "nodes").unwrap_or(4.0),
        amount(setup, "rate").unwrap_or(5.0),
        1.0 + amount(setup, "seconds").unwrap(),
        amount(setup, "delay").map_or(1.0, |it| it * 1e3),
        text(setup, "synod"),
    );
    let [trials, predictions] =
        ["trials", "predictions"].map(|it| table(&format!("cometbft/{it}"), &[("setup", name)]));
    let case = Case::run(name, &format!("{words} seeds=0..9"), trials);

    let until_block = |run: &Row| {
        let healed =
            1 + setup["steps"].as_array().unwrap().last().unwrap()[0].as_integer().unwrap();
        let line = format!(
            "trace {} --seed {} --all --node n0 --from {healed}s",
            words.trim(),
            run["seed"]
        );
        let steps = case.desk.says(&line, 0, "Committed").out;
        let commit = steps.lines().find(|step| step.contains("Committed")).unwrap();
        commit.split_whitespace().next().unwrap().parse::<f64>().unwrap() - healed as f64
    };

    let mut figures = Vec::new();
    for column in setup["compare"].as_array().unwrap().iter().map(|it| it.as_str().unwrap()) {
        let (name, of_run): (_, &dyn Fn(&Row) -> f64) = match column {
            "block_s" => ("block interval (s)", &|run| number(run, "block_interval_ms") / 1e3),
            "latency_s" => ("latency (s)", &|run| number(run, "decide_p50_ms") / 1e3),
            "outage_s" => ("outage (s)", &outage),
            _ => ("next block (s)", &until_block),
        };
        figures.push(case.figure(
            (name, 0.0),
            number(&predictions[0], column),
            |it| number(it, column),
            of_run,
        ));
    }
    figures
}
