//! How many of the built-in planted bugs `synod fuzz PROTOCOL` finds, and whether each kept case passes without its
//! bug: `cargo run --release -p benches --bin detection --features scenarios/mutants [BUG]…`.
//!
//! Each search has one thread, so the time on the clock is no less than its processor time.
//! `SYNOD_SEED` is the first seed of each.

use std::io::{BufRead as _, BufReader};
use std::path::Path;
use std::process::{Command, ExitCode, Stdio};
use std::{env, fs, io};

use rayon::prelude::*;
use scenarios::stopwatch::Stopwatch;

/// Set for the processes that are `synod`.
const CHILD: &str = "SYNOD_BENCH_DETECTION";
/// The seconds for each search.
const LIMIT: f64 = 30.0;
/// The settings that enable the feature in which a bug is.
const FEATURES: [(&str, &str); 3] = [
    (
        "Q05",
        "regions=eu,us nodes=6 copies=6 read_levels={local-quorum='100%'} write_levels={local-quorum='100%'}",
    ),
    ("S02", "attack=stolen-key"),
    ("S08", "attack=borrowed-capability"),
];

/// What a search found.
struct Finding {
    seconds: f64,
    failure: String,
    /// Whether the kept case passes without the bug.
    is_test: bool,
}

fn synod() -> io::Result<Command> {
    let mut command = Command::new(env::current_exe()?);
    command.env(CHILD, "1").stderr(Stdio::null());
    Ok(command)
}

fn search(protocol: &str, bug: &str, folder: &Path) -> io::Result<Option<Finding>> {
    let features =
        FEATURES.iter().filter(|(id, _)| *id == bug).flat_map(|(_, words)| words.split(' '));
    let mut command = synod()?;
    command.args(["fuzz", protocol, &format!("mutant={bug}")]).args(features);
    command.args(["-j1", "--max-time", &format!("{LIMIT}s"), "-o"]).arg(folder);
    command.args(env::var("SYNOD_SEED").map(|seed| format!("--seed={seed}")));
    let (began, mut child) = (Stopwatch::start(), command.stdout(Stdio::piped()).spawn()?);
    let mut lines = BufReader::new(child.stdout.take().ok_or(io::ErrorKind::BrokenPipe)?).lines();
    let found = lines
        .by_ref()
        .map_while(Result::ok)
        .find_map(|line| Some(line.split_once("Found: ")?.1.split([' ', ':']).next()?.to_owned()));
    let seconds = began.seconds();
    lines.for_each(drop);
    let status = child.wait()?;
    let Some(failure) = found else {
        return if status.success() { Ok(None) } else { Err(io::Error::other(status.to_string())) };
    };
    // A search finishes the runs that it has begun.
    if seconds > LIMIT {
        return Ok(None);
    }
    let kept = fs::read_dir(folder)?.next().ok_or(io::ErrorKind::NotFound)??.path();
    let text = fs::read_to_string(&kept)?;
    let fixed: Vec<&str> = text.lines().filter(|line| !line.starts_with("mutant = ")).collect();
    let file = folder.join("fixed.toml");
    fs::write(&file, fixed.join("\n"))?;
    let is_test = synod()?.arg("test").arg(file).current_dir(folder).output()?.status.success();
    Ok(Some(Finding { seconds, failure, is_test }))
}

fn main() -> ExitCode {
    if env::var_os(CHILD).is_some() {
        return scenarios::main_with(&[protocols::REGISTRY]);
    }
    let wanted: Vec<String> = env::args().skip(1).collect();
    let mut bugs: Vec<(&str, &str)> = Vec::new();
    for entry in protocols::REGISTRY {
        for mutant in entry.mutants {
            // A store over a log has the bugs of the log.
            let is_new = bugs.iter().all(|(_, bug)| *bug != mutant.id);
            if is_new && (wanted.is_empty() || wanted.iter().any(|id| id == mutant.id)) {
                bugs.push((entry.name, mutant.id));
            }
        }
    }
    let folder = env::temp_dir().join(format!("synod-detection-{}", std::process::id()));
    let row = |(protocol, bug): &(&str, &str)| {
        let result = search(protocol, bug, &folder.join(bug));
        let words = match &result {
            Ok(Some(Finding { seconds, failure, is_test })) => {
                let test = if *is_test { "" } else { "; its case fails without the bug" };
                format!("{seconds:4.1} s  {failure}{test}")
            }
            Ok(None) => "missed".to_owned(),
            Err(error) => format!("error: {error}"),
        };
        println!("{bug}  {protocol:24} {words}");
        result.ok().flatten()
    };
    let found: Vec<Finding> = bugs.par_iter().with_max_len(1).filter_map(row).collect();
    let tests = found.iter().filter(|it| it.is_test).count();
    let quick = found.iter().filter(|it| it.seconds < 1.0).count();
    println!(
        "{} of {} found within {LIMIT}s, {quick} of them within 1s; {tests} kept cases pass without their bug",
        found.len(),
        bugs.len()
    );
    println!("the kept cases are in {}", folder.display());
    let is_met = !bugs.is_empty() && tests == found.len() && found.len() * 10 >= bugs.len() * 9;
    if is_met { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
