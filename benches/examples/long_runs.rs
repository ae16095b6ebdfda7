//! The time and peak memory of long runs, long traces and long histories, each in a process of its own (Linux).
//!
//! With the argument `largest`, each protocol runs at its largest number of nodes instead.

use std::fmt::{self, Write as _};
use std::process::{Command, ExitCode, Stdio};
use std::{env, fs};

use benches::clock::Clock;
use scenarios::scenario::of_text;
use sim_core::setup::MAX_NODES;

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

/// What a command of `synod` took; not a number if it was killed.
struct Usage {
    seconds: f64,
    megabytes: f64,
    code: Option<i32>,
}

impl fmt::Display for Usage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let code = self.code.map_or("killed".to_owned(), |code| format!("exit {code}"));
        write!(f, "{:>7.1} s{:>7.0} MB  {code}", self.seconds, self.megabytes)
    }
}

fn measure(arguments: &[&str]) -> Usage {
    let output = child("command", arguments).stdout(Stdio::null()).output().expect("a child");
    let said = String::from_utf8_lossy(&output.stderr);
    let mut words = said.lines().last().unwrap_or_default().split(' ');
    let mut number = || words.next().and_then(|word| word.parse().ok()).unwrap_or(f64::NAN);
    Usage { seconds: number(), megabytes: number(), code: output.status.code() }
}

fn command(what: &str, arguments: &[&str]) {
    println!("{what:44}{}", measure(arguments));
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

/// Settings under which a protocol accepts more nodes than by default.
const WIDENED: [(&str, &str); 4] = [
    ("oral_messages", "protocol.m=0"),
    ("delphi", "workload.epsilon=1000"),
    ("approximate-agreement", "workload.epsilon=1000"),
    ("voting", "protocol.form='collector'"),
];

/// The most nodes that a protocol accepts and is known to fit into memory, by bisection from its default number.
fn most_nodes(protocol: &str, setting: &str) -> u32 {
    let load = |nodes: &str| {
        of_text("largest.toml", &format!("protocol.kind = '{protocol}'\n{setting}\n{nodes}"))
    };
    let default = load("").unwrap_or_else(|error| panic!("{error}"));
    let simulation = &default.points[0].simulation;
    let (mut accepted, mut refused) =
        (simulation.setup().cluster().n, simulation.facts().most_nodes.min(MAX_NODES) + 1);
    while accepted + 1 < refused {
        let middle = accepted.midpoint(refused);
        match load(&format!("protocol.nodes = {middle}")) {
            Ok(_) => accepted = middle,
            Err(_) => refused = middle,
        }
    }
    accepted
}

/// Runs each protocol at its most nodes. Returns whether all ended within 4 GB.
fn largest(names: &[String]) -> bool {
    let all = protocols::REGISTRY.iter().map(|entry| (entry.name, "")).chain(WIDENED);
    let mut holds = true;
    for (name, setting) in
        all.filter(|(it, _)| names.is_empty() || names.iter().any(|name| name == it))
    {
        let most = most_nodes(name, setting);
        let nodes = format!("nodes={most}");
        let mut arguments = vec![name, &nodes, "--seed", "0"];
        if !setting.is_empty() {
            arguments.extend(["--set", setting]);
        }
        let at_most = measure(&arguments);
        // A verdict, or undecided at a named limit.
        let has_ended =
            matches!(at_most.code, Some(0 | 10..=12 | 20)) && at_most.megabytes < 4_000.0;
        holds &= has_ended;
        let mark = if has_ended { "" } else { "  FAILED" };
        println!("{:60}{at_most}{mark}", format!("{name} {nodes} {setting}"));
    }
    holds
}

fn main() -> ExitCode {
    let arguments: Vec<String> = env::args().skip(1).collect();
    match (env::var(ROLE).as_deref(), arguments.as_slice()) {
        (Ok("run"), [protocol, duration]) => run(protocol, duration),
        (Ok(_), _) => {
            let code = scenarios::main_with(&[protocols::REGISTRY]);
            let (peak, seconds) = usage();
            eprintln!("{seconds} {peak}");
            return code;
        }
        (_, [mode, names @ ..]) if mode == "largest" => {
            if !largest(names) {
                return ExitCode::FAILURE;
            }
        }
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
