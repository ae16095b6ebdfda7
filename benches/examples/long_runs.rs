//! The time and peak memory of long runs, long traces and long histories, each in a process of its own (Linux).
//!
//! With the argument `largest`, each protocol runs at its largest number of nodes instead.

use std::fmt::Write as _;
use std::process::{Command, ExitCode, Stdio};
use std::{env, fs};

use benches::clock::Clock;
use scenarios::scenario::of_text;

/// Tells a child process what to do with its arguments: `run` or `command`.
const ROLE: &str = "LONG_RUNS_ROLE";

/// The peak memory of this process in megabytes, and its processor time in seconds.
fn usage() -> (f64, f64) {
    let read = |file| fs::read_to_string(file).expect("Linux");
    let status = read("/proc/self/status");
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).unwrap_or_default();
    let number = |word: &str| word.trim_end_matches("kB").trim().parse().unwrap_or(f64::NAN);
    // Fields 14 and 15 of proc_pid_stat(5), in hundredths of a second.
    let ticks: f64 = read("/proc/self/stat").split(' ').skip(13).take(2).map(number).sum();
    (number(peak) * 1024.0 / 1e6, ticks / 100.0)
}

/// Five nodes under 100 requests a second. A short run is repeated for a second.
fn run(protocol: &str, duration: &str) {
    let text = format!(
        "protocol = '{protocol}'\nlike = 'etcd'\nnodes = 5\nrate = '100/s'\nduration = '{duration}'\n"
    );
    let scenario = of_text("long.toml", &text).unwrap_or_else(|error| panic!("{error}"));
    let (clock, mut all) = (Clock::start(), 0);
    let outcome = loop {
        let outcome = scenario.points[0].simulation.run(1);
        all += outcome.events;
        if clock.seconds() > 1.0 {
            break outcome;
        }
    };
    let (each, (peak, _)) = (clock.seconds() * 1e9 / all as f64, usage());
    let latencies = size_of_val(outcome.latencies.as_slice()) as f64 / 1e6;
    println!(
        "{protocol:8}{duration:>9}{:>9}{:>11}{each:>10.0}{peak:>9.0}{:>22.0}",
        outcome.verdict.word(),
        outcome.events,
        peak - latencies
    );
}

fn child(role: &str, arguments: &[&str]) -> Command {
    let mut command = Command::new(env::current_exe().expect("the path of this program"));
    command.env(ROLE, role).args(arguments);
    command
}

/// Runs `synod`, and prints its usage.
fn command(what: &str, arguments: &[&str]) {
    let output = child("command", arguments).stdout(Stdio::null()).output().expect("a child");
    let said = String::from_utf8_lossy(&output.stderr);
    println!("{what:44}{}  {}", said.lines().last().unwrap_or_default(), output.status);
}

/// A history of adds to a set, and a read that lacks the first.
fn lost_element(adds: u32) -> String {
    let mut text = String::new();
    for (value, kind) in (0..adds).flat_map(|value| [(value, "invoke"), (value, "ok")]) {
        _ = writeln!(text, "{{:process 0, :type :{kind}, :f :add, :value {value}}}");
    }
    let read: Vec<String> = (1..adds).map(|value| value.to_string()).collect();
    text += "{:process 0, :type :invoke, :f :read, :value nil}\n";
    text + &format!("{{:process 0, :type :ok, :f :read, :value [{}]}}\n", read.join(" "))
}

fn largest(names: &[String]) {
    let is_named = |name: &str| names.is_empty() || names.iter().any(|it| it == name);
    for entry in protocols::REGISTRY.iter().filter(|entry| is_named(entry.name)) {
        let text = format!("protocol = '{}'\nnodes = {}\n", entry.name, sim_core::setup::MAX_NODES);
        let refusal =
            of_text("largest.toml", &text).err().map(|it| it.to_string()).unwrap_or_default();
        let stated = refusal.split_once("at most ").and_then(|(_, rest)| rest.split(' ').next());
        // Bargains are between two, and gossip takes as many as any scenario can have.
        let otherwise = if entry.problem == "bargain" { 2 } else { sim_core::setup::MAX_NODES };
        let nodes =
            stated.and_then(|it| it.trim_end_matches([':', ',']).parse().ok()).unwrap_or(otherwise);
        let nodes = format!("nodes={nodes}");
        command(&format!("{} {nodes}", entry.name), &[entry.name, &nodes, "--seed", "0"]);
    }
}

fn main() -> ExitCode {
    let arguments: Vec<String> = env::args().skip(1).collect();
    match (env::var(ROLE).as_deref(), arguments.as_slice()) {
        (Ok("run"), [protocol, duration]) => run(protocol, duration),
        (Ok(_), _) => {
            let code = scenarios::main_with(&[protocols::REGISTRY]);
            let (peak, seconds) = usage();
            eprintln!("{seconds:>7.1} s{peak:>7.0} MB");
            return code;
        }
        (_, [mode, names @ ..]) if mode == "largest" => largest(names),
        _ => {
            println!(
                "protocol duration  verdict     events  ns/event  peak MB  without latencies MB"
            );
            for protocol in ["raft", "raft-kv"] {
                for duration in ["1m", "144m", "24h"] {
                    child("run", &[protocol, duration]).status().expect("a child");
                }
            }
            let trace = ["trace", "faults/liars-beyond", "--seed", "6"];
            command("a trace as a story", &trace);
            command("the same as NDJSON", &[&trace[..], &["--export", "ndjson"]].concat());
            let file = env::temp_dir().join(format!("synod-lost-{}.edn", std::process::id()));
            fs::write(&file, lost_element(100_000)).expect("a writable folder");
            command(
                "a set of 100,000 adds, one lost",
                &["check", &file.to_string_lossy(), "--model", "set"],
            );
            _ = fs::remove_file(file);
        }
    }
    ExitCode::SUCCESS
}
