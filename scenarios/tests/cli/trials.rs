//! The presets against the trials of the harnesses in `benches/clusters`.

mod harnesses;

use std::collections::BTreeMap;
use std::fs;

use crate::clusters::{pin_table, repository};

const SYSTEMS: [&str; 6] = ["etcd", "patroni", "kafka", "sentinel", "cassandra", "cometbft"];

/// The set-ups that were predicted once the model had its clients, connections and processes.
const NEW: &[&str] = &[
    "crash-leader-15s",
    "crash-quick-connects",
    "cut-followers-4s",
    "s-second-election",
    "s-quorum-of-one",
    "s-two-tilted",
    "quick-conviction",
    "long-pause",
    "two-silent",
    "slow-flush",
    "weighted-down",
    "five-split-18s",
    "e-kill-two-return",
    "e-crash-two-return",
    "e-leader-mute",
    "e-bridge",
    "e-five-leader-keeps-one",
    "s-primary-paused-long",
    "s-two-failovers",
    "s-cut-min-replicas",
    "s-quick-restart-empty",
    "s-primary-mute",
    "p-only-standby-crash",
    "p-replication-cut",
    "p-sync-replication-cut",
    "p-short-pause",
    "p-clean-stop",
];

/// The set-ups with a figure that does not agree today. The manual has the reasons.
const MISSED: &[&str] = &[
    "p-kill-postgres",
    "e-leader-deaf",
    "p-etcd-killed",
    "p-restart",
    "crash/ALL",
    "crash/QUORUM",
    "restart/ALL",
    "ring-far/QUORUM",
    "ring-near/QUORUM",
    "heavy-down",
    "two-paused",
    "stop-leader",
];

pub(crate) type Row = BTreeMap<String, String>;

pub(crate) fn rows(table: &str) -> Vec<Row> {
    csv::Reader::from_reader(table.as_bytes()).deserialize().map(Result::unwrap).collect()
}

pub(crate) fn number(row: &Row, column: &str) -> f64 {
    row.get(column).and_then(|cell| cell.parse().ok()).unwrap_or(0.0)
}

/// The least, the median and the most.
pub(crate) fn spread(values: impl Iterator<Item = f64>) -> [f64; 3] {
    let mut values = Vec::from_iter(values);
    values.sort_by(f64::total_cmp);
    let last = values.len() - 1;
    [values[0], f64::midpoint(values[last / 2], values[values.len() / 2]), values[last]]
}

/// One figure of one set-up.
struct Figure {
    setup: String,
    command: String,
    /// With its unit.
    name: &'static str,
    real: [f64; 3],
    /// What the trials cannot tell apart.
    resolution: f64,
    predicted: f64,
    today: f64,
}

impl Figure {
    fn system(&self) -> &str {
        self.command.split(' ').next().unwrap()
    }

    fn is_new(&self) -> bool {
        NEW.contains(&self.setup.split('/').next().unwrap())
    }

    fn agrees(&self, value: f64) -> bool {
        let [least, median, most] = self.real;
        (least..=most).contains(&value)
            || median.is_finite() && (value - median).abs() <= (0.15 * median).max(self.resolution)
    }

    fn row(&self, value: f64) -> String {
        let ([least, median, most], shown) = (self.real.map(short), short(value));
        let mark = if self.agrees(value) { "" } else { "**" };
        format!(
            "| {} | {} | {} | {median} ({least}–{most}) | {mark}{shown}{mark} |\n",
            self.system(),
            self.setup,
            self.name
        )
    }
}

fn short(value: f64) -> String {
    let scale = if value < 10.0 { 100.0 } else { 10.0 };
    ((value * scale).round() / scale).to_string()
}

fn pin(name: &str, table: &str) {
    pin_table([&format!("<!-- {name} -->\n"), &format!("<!-- end of {name} -->")], table);
}

fn summary(figures: &[Figure]) -> String {
    let mut table = "| system | first predictions | the same figures today | new predictions |\n|---|--:|--:|--:|\n".to_owned();
    for system in SYSTEMS.into_iter().chain(["all"]) {
        let share = |is_new: bool, value: fn(&Figure) -> f64| {
            let own = figures
                .iter()
                .filter(|it| [it.system(), "all"].contains(&system) && it.is_new() == is_new);
            match own.clone().count() {
                0 => "none".to_owned(),
                all => format!("{} of {all}", own.filter(|it| it.agrees(value(it))).count()),
            }
        };
        let cells = [
            share(false, |it| it.predicted),
            share(false, |it| it.today),
            share(true, |it| it.predicted),
        ];
        table += &format!("| {system} | {} |\n", cells.join(" | "));
    }
    table
}

fn as_csv(figures: &[Figure]) -> String {
    let mut writer = csv::Writer::from_writer(Vec::new());
    writer
        .write_record(
            "system setup figure least median most predicted today prediction command".split(' '),
        )
        .unwrap();
    for it in figures {
        let age = if it.is_new() { "new" } else { "first" };
        let values = [it.predicted, it.today].map(short);
        writer
            .serialize((
                it.system(),
                &it.setup,
                it.name,
                it.real.map(short),
                values,
                age,
                &it.command,
            ))
            .unwrap();
    }
    String::from_utf8(writer.into_inner().unwrap()).unwrap()
}

#[test]
#[ignore = "long: statistics over many runs"]
fn presets_agree_with_the_trials_of_the_harnesses() {
    let mut figures = harnesses::all();
    // That nothing was lost where nobody expected a loss would only raise the shares.
    figures
        .retain(|it| it.name != "lost writes" || it.real[1].max(it.predicted).max(it.today) > 0.0);

    let path = repository("benches/clusters/comparison.csv");
    if crate::page::is_updating() {
        fs::write(&path, as_csv(&figures)).unwrap();
    }
    assert_eq!(fs::read_to_string(path).unwrap(), as_csv(&figures), ".ci/update rewrites it");

    let head =
        |last| format!("| system | set-up | figure | real | {last} |\n|---|---|---|--:|--:|\n");
    let missed = Vec::from_iter(figures.iter().filter(|it| !it.agrees(it.today)));
    pin("agreement", &summary(&figures));
    pin("misses", &(head("today") + &String::from_iter(missed.iter().map(|it| it.row(it.today)))));
    let new = figures.iter().filter(|it| it.is_new()).map(|it| it.row(it.predicted));
    pin("new predictions", &(head("predicted") + &String::from_iter(new)));

    assert_eq!(Vec::from_iter(missed.iter().map(|it| &it.setup)), MISSED);
}
