//! Counts the instructions of an event with callgrind, which no busy machine changes, and prints them beside those
//! of the last release. Names of workloads as arguments choose among them; the profiles stay beside the program.

use std::error::Error;
use std::process::Command;

use benches::ball::game;
use rayon::prelude::*;
use scenarios::scenario::{Overrides, load};
use sim_core::latency::Latency;
use sim_core::simulation::Simulation;
use sim_core::time::Duration;

type Failure = Box<dyn Error + Send + Sync>;

/// Each workload, with what this program counted at the last release.
const RELEASED: &str = include_str!("../workloads/released.csv");

/// The events of a game of ball.
const PASSES: u64 = 300_000;

/// What callgrind counts: whole runs, with their start and their verdict. Returns their events.
#[inline(never)]
fn counted(simulation: &dyn Simulation, seeds: u64) -> u64 {
    (0..seeds).map(|seed| simulation.run(seed).events).sum()
}

fn run(name: &str) -> Result<u64, Failure> {
    let [min, mean] = [1, 10].map(Duration::from_millis);
    Ok(match name {
        "ping-pong" => counted(&game(2, 0, Latency::Constant(min), PASSES), 1),
        "phold" => counted(&game(1_000, 1, Latency::Exponential { mean, min }, PASSES), 1),
        _ => {
            let file = format!("{}/workloads/{name}.toml", env!("CARGO_MANIFEST_DIR"));
            let (read, _) =
                load(&[file], &Overrides::default(), false).map_err(|it| it.to_string())?;
            counted(read[0].points[0].simulation.as_ref(), read[0].seeds.len())
        }
    })
}

fn row(name: &str, released: &str) -> Result<String, Failure> {
    let program = std::env::current_exe()?;
    let profile = program.with_file_name(format!("callgrind.{name}"));
    let said = Command::new("valgrind")
        .args(["--tool=callgrind", "--dump-instr=yes", "--toggle-collect=instructions::counted"])
        .arg(format!("--callgrind-out-file={}", profile.display()))
        .arg(program)
        .args(["--run", name])
        .output()
        .map_err(|error| format!("cannot start valgrind: {error}"))?;
    let notes = String::from_utf8(said.stderr)?;
    let collected = notes
        .lines()
        .find_map(|line| line.split_once("Collected : "))
        .filter(|_| said.status.success());
    let all: u64 = collected.ok_or(notes.clone())?.1.parse()?;
    let events: u64 = String::from_utf8(said.stdout)?.trim().parse()?;
    let ratio = (all / events) as f64 / released.parse::<f64>()?;
    Ok(format!("{name:<12}{events:>9}{:>9}{released:>9}{ratio:>7.2}", all / events))
}

fn main() -> Result<(), Failure> {
    let wanted: Vec<String> = std::env::args().skip(1).collect();
    if let [flag, name] = &wanted[..]
        && flag == "--run"
    {
        println!("{}", run(name)?);
        return Ok(());
    }
    let mut all: Vec<_> = RELEASED.lines().filter_map(|line| line.split_once(',')).collect();
    let (_, release) = all.remove(0);
    all.retain(|(name, _)| wanted.is_empty() || wanted.iter().any(|it| it == name));
    let rows: Vec<String> = all
        .par_iter()
        .with_max_len(1)
        .map(|(name, released)| row(name, released))
        .collect::<Result<_, _>>()?;
    println!(
        "Instructions an event\nworkload       events      now{release:>9}  ratio\n{}",
        rows.join("\n")
    );
    Ok(())
}
