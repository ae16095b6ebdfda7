//! `synod maelstrom test`, which stands for a sweep of a program, and `synod go build`.

use std::ffi::OsString;
use std::path::Path;

use clap::Parser as _;
use serde_json::json;

use super::{Command, Invocation, Words};
use crate::arguments::Format;
use crate::arguments::maelstrom::{Concurrency, Distribution, MODELS, Test};
use crate::base::diagnostic::{clean, quoted};
use crate::base::error::Error;
use crate::base::terminal::{Terminal, Volume};
use crate::base::{key, registry};
use crate::load::program::PROGRAM;

/// The kinds from which Jepsen draws (`partition-specs` in `nemesis/combined.clj`). They take turns, if there are more than
/// three nodes.
const PARTITIONS: [&str; 4] =
    ["target=\"half\"", "shape=\"ring\"", "target=\"random\"", "target=\"third\""];

/// Prints the sweep that a test stands for, and runs exactly those words.
pub(super) fn test(test: &Test, format: Format, terminal: &mut Terminal) -> Result<u8, Error> {
    // As for Maelstrom, a name alone is a file here.
    let is_here = !test.bin.contains('/') && Path::new(&test.bin).is_file();
    let bin = if is_here { format!("./{}", test.bin) } else { test.bin.clone() };
    let command: Vec<String> = [bin].into_iter().chain(test.arguments.iter().cloned()).collect();
    let is_virtual = keeps_virtual_time(&command).map_err(|error| {
        let message = format!("the program of --bin {error}");
        Error::usage(message, "--bin with the path of an executable file")
    })?;
    if !is_virtual {
        terminal.warn(&format!(
            "real time: no shim fits {}, so runs are not repeatable",
            clean(&test.bin)
        ));
        terminal.note(&registry::typed(
            "         Python and Node.js have one; build Go with: synod go build",
        ));
    }
    let words = written_out(test, &command, is_virtual);
    let shown: Vec<String> = words.iter().map(|word| quoted(word)).collect();
    terminal.note(&format!("same as  {} {}", registry::program(), shown.join(" ")));

    let line = ["synod", "sweep"].into_iter().chain(words.iter().map(String::as_str));
    let Command::Sweep(mut sweep) = Invocation::parse_from(line).command else {
        unreachable!("it names that command")
    };
    let mut quiet = Terminal::new(Volume::Quiet);
    Words::of_sweep(&mut sweep).read(true, 0, &mut quiet)?;
    terminal.set_plain_words(quiet.plain_words().map(str::to_owned));
    // The user has typed none of them, so no error quotes them.
    sweep.laid.line = None;
    super::sweep::sweep(&sweep, format, terminal)
}

fn written_out(test: &Test, command: &[String], is_virtual: bool) -> Vec<String> {
    let nodes = if test.nodes.is_empty() { test.node_count } else { test.nodes.len() as u32 };
    let clients = match test.concurrency.unwrap_or(Concurrency::EachNode(1)) {
        Concurrency::InAll(count) => count,
        Concurrency::EachNode(count) => count * nodes,
    };
    let millis = |seconds: f64| (seconds * 1e3).round() as u64;
    let time = |millis: u64| sim_core::time::Duration::from_millis(millis).to_string();
    let limit = millis(test.time_limit);
    let mut words = vec![
        PROGRAM.to_owned(),
        key::COMMAND.word(json!(command)),
        key::PROBLEM.word(&test.workload),
        key::WIRE.word("maelstrom"),
        key::INHERIT_ENVIRONMENT.word(true),
    ];
    words.extend((!is_virtual).then(|| key::TIME.word("real")));
    words.extend(test.topology.iter().map(|it| key::TOPOLOGY.word(it)));
    words.extend(test.availability.iter().map(|it| key::AVAILABILITY.word(it)));
    let strongest =
        MODELS.iter().rfind(|model| test.consistency_models.iter().any(|it| it == *model));
    words.extend(strongest.map(|it| key::ISOLATION.word(it)));
    words.extend([
        format!("nodes={nodes}"),
        format!("clients={clients}"),
        if test.rate == 0.0 {
            key::REQUESTS.word(0)
        } else {
            format!("rate={}/s", millis(test.rate) as f64 / 1e3)
        },
        key::UNTIL.word(time(limit)),
    ]);
    if test.workload == "lin-kv" {
        words.push(key::COMPARE_AND_SETS.word("50%"));
    }
    let mean = u64::from(test.latency);
    match test.latency_dist {
        // Maelstrom's pipes take some time too.
        _ if mean == 0 => words.push("latency=100us..1ms".to_owned()),
        Distribution::Constant => words.push(format!("latency={mean}ms")),
        Distribution::Uniform => words.push(format!("latency=0ms..{}ms", 2 * mean)),
        Distribution::Exponential => words.extend([
            "--set".to_owned(),
            key::LATENCY.word(format!("{{dist=\"exponential\",mean=\"{mean}ms\"}}")),
        ]),
    }
    if test.latency_dist == Distribution::Constant {
        words.push(key::FIFO.word(true));
    }
    // The final reads then come 10 s after the last request.
    words.extend([key::LIVENESS_TIMEOUT.word("9s"), key::LINGER.word("0ms")]);
    if !test.nemesis.is_empty() && nodes > 1 {
        // At least one partition fits into the time of the requests.
        let each = millis(test.nemesis_interval).min(limit / 2).max(2);
        let kinds = if nodes > 3 { &PARTITIONS[..] } else { &PARTITIONS[..1] };
        let mut faults = Vec::new();
        for (turn, kind) in (0..(limit / (2 * each)).max(1)).zip(kinds) {
            let first = 2 * each * turn + each / 2;
            let [at, short, long, every, until] = [
                first,
                each / 2,
                each * 3 / 2,
                2 * each * kinds.len() as u64,
                limit.saturating_sub(each).max(first + 1),
            ]
            .map(time);
            faults.push(format!("{{kind=\"partition\",{kind},at=\"{at}\",for=\"{short}..{long}\",every=\"{every}\",until=\"{until}\"}}"));
        }
        words.extend(["--set".to_owned(), key::FAULT.word(format!("[{}]", faults.join(",")))]);
    }
    words.extend(["--seeds".to_owned(), format!("0..{}", test.test_count)]);
    words.extend(test.no_figures.then(|| "--no-figures".to_owned()));
    words.extend(test.out.iter().flat_map(|out| ["-o".to_owned(), out.clone()]));
    words
}

/// Builds a Go program; the exit code is that of the compiler.
pub(crate) fn build_go(arguments: &[OsString]) -> Result<u8, Error> {
    let refuse = |message: String| {
        Error::usage(message, "install Go 1.27 and Python 3, and put both on PATH")
    };
    let found = std::process::Command::new("go").arg("version").output();
    found.map_err(|error| refuse(format!("cannot start `go`: {error}")))?;
    let status = go_builder().map_err(Error::Internal)?.args(arguments).status();
    let status = status.map_err(|error| refuse(format!("cannot start `python3`: {error}")))?;
    Ok(status.code().map_or(1, |code| code as u8))
}

#[cfg(all(unix, feature = "programs"))]
use ::maelstrom::{go_builder, keeps_virtual_time};

#[cfg(not(all(unix, feature = "programs")))]
fn keeps_virtual_time(_: &[String]) -> Result<bool, String> {
    Err("cannot be started: this build starts no programs".to_owned())
}

#[cfg(not(all(unix, feature = "programs")))]
fn go_builder() -> Result<std::process::Command, String> {
    Err("this build starts no programs".to_owned())
}
