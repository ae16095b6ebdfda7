//! The binary of etcd under `synod-test`: whether the preset `etcd` has its outages.
//!
//! `cargo bench -p benches --bench etcd` needs `etcd` in the `PATH`.

mod binary;
mod chart;

use std::path::Path;
use std::process::{Command, ExitCode};
use std::{env, fs};

use synod_test::TaskResult;

/// Set for the process that is `synod`.
const CHILD: &str = "SYNOD_BENCH_ETCD";

const SET_UPS: [[&str; 2]; 3] = [
    ["one site", "latency=0.5ms..2ms sync=1ms..5ms"],
    ["three regions", "regions=a,b,c round_trip=100ms sync=1ms..5ms"],
    ["slow disks", "latency=0.5ms..2ms sync=50ms..150ms"],
];

/// Each hits the leader, which does not come back.
const FAULTS: [&str; 2] = ["kill", "partition"];

/// One fault in one set-up, with the sorted outages in seconds.
struct Comparison {
    title: String,
    binary: Vec<f64>,
    preset: Vec<f64>,
}

fn main() -> TaskResult<ExitCode> {
    if env::var_os(CHILD).is_some() {
        return Ok(scenarios::main_with(&[protocols::REGISTRY]));
    }
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("etcd");
    _ = fs::remove_dir_all(&folder);
    compare(&folder)?;
    Ok(ExitCode::SUCCESS)
}

fn compare(folder: &Path) -> TaskResult {
    println!("| case | runs | binary | preset | gap |\n|---|--:|---|---|--:|");
    let mut comparisons = Vec::new();
    for fault in FAULTS {
        for [name, settings] in SET_UPS {
            let (binary, preset) = (
                binary::outages(settings, fault, folder)?,
                preset_outages(settings, fault, folder)?,
            );
            let title = format!("{fault}, {name}");
            let [real, modelled] =
                [&binary, &preset].map(|all| [1, 5, 9].map(|tenths| all[all.len() * tenths / 10]));
            let text = |deciles: [f64; 3]| deciles.map(|it| format!("{it:.2}")).join(" / ");
            let gap = 100.0 * (modelled[1] / real[1] - 1.0);
            println!(
                "| {title} | {} | {} | {} | {gap:+.0} % |",
                binary.len(),
                text(real),
                text(modelled)
            );
            comparisons.push(Comparison { title, binary, preset });
        }
    }

    let file = folder.join("etcd-binary.svg");
    chart::draw(&comparisons, SET_UPS.len(), &file)?;
    println!("chart: {}", file.display());
    Ok(())
}

fn preset_outages(settings: &str, fault: &str, folder: &Path) -> TaskResult<Vec<f64>> {
    let words = format!(
        "etcd nodes=3 {settings} rate={}/s {fault}=leader at=6s --seeds 0..200 --no-figures -q -o",
        binary::RATE
    );
    let result = Command::new(env::current_exe()?)
        .env(CHILD, "1")
        .args(words.split(' '))
        .arg(folder)
        .output()?;
    if !result.status.success() {
        return Err(format!("synod {words}: {}", String::from_utf8_lossy(&result.stderr)).into());
    }

    let mut table = csv::Reader::from_path(folder.join("latest/runs.csv"))?;
    let column =
        table.headers()?.iter().position(|name| name == "unavailable_ms").ok_or("no outage")?;
    let mut outages = Vec::new();
    for row in table.records() {
        outages.push(row?[column].parse::<f64>()? / 1e3);
    }
    outages.sort_by(f64::total_cmp);
    Ok(outages)
}
