//! The command line, as `--help` shows it.

mod words;
mod arguments;
pub(crate) mod maelstrom;
pub(crate) mod flags;

use clap::{CommandFactory as _, Parser, Subcommand};

use self::flags::Flags;
use crate::registry;
use crate::results::ENGINE;

#[expect(deprecated, reason = "programs may use the old name")]
pub use crate::renamed::Kind;
pub use arguments::{
    CheckArgs, CompareArgs, CompletionsArgs, EndingArgs, ExplainArgs, ExploreArgs, FmtArgs,
    FrontierArgs, FuzzArgs, KeepArgs, ListArgs, ManArgs, MergeArgs, OverArgs, ReplayArgs,
    ReportArgs, RunArgs, ScenarioArgs, ShrinkArgs, SweepArgs, TestArgs, TraceArgs, ViewArgs,
};
pub use words::{Color, Export, Format, Topic};

/// Simulate agreement protocols under faults; a seed makes each run reproducible.
#[derive(Parser, Debug)]
#[command(name = "synod", version = ENGINE, after_help = EXAMPLES, max_term_width = 100)]
pub struct Cli {
    /// What to do.
    #[command(subcommand)]
    pub command: Command,
    /// Output format.
    #[arg(long, global = true, value_enum, default_value_t = Format::Human)]
    pub format: Format,
    /// Print results only, without progress and notes.
    #[arg(short, long, global = true, conflicts_with = "verbose")]
    pub quiet: bool,
    /// Print more details.
    #[arg(short, long, global = true)]
    pub verbose: bool,
    /// Colour the output.
    #[arg(long, global = true, value_enum, default_value_t = Color::Auto)]
    pub color: Color,
}

const EXAMPLES: &str = "\
Examples:
  synod list scenarios
  synod run seed-case --seed 7
  synod sweep seed-case --seeds 0..1000 --over network.loss=0%,1%,5%";

/// What the program says if nothing was asked.
pub const FIRST_SCREEN: &str = "\
Does your cluster keep its promises when nodes crash, links fail and clients
pile up? Synod simulates it under many seeds, and keeps the runs that fail.

  synod raft crash=leader    does it hold? (a protocol or a scenario file)
  synod compare raft pbft    which is better, and by how much?
  synod fuzz mine.toml       is there a bug? (found, made small, kept)
  synod trace                what happened in the last failure?
  synod explain              protocols, faults, settings and metrics by name

All commands: synod help --all
Begin with:   synod raft crash=leader";

/// What to do.
#[derive(Subcommand, Debug)]
pub enum Command {
    /// Run one seed of a scenario and show the result.
    #[command(after_help = "Example:\n  synod run seed-case --seed 7 --set network.loss=5%")]
    Run(RunArgs),
    /// Run many seeds, check the expectations, and write tables and charts.
    #[command(after_help = SWEEP_EXAMPLES)]
    Sweep(SweepArgs),
    /// Merge the shards of a sweep into one result.
    #[command(after_help = "Example:\n  synod merge part-0 part-1 part-2 -o out")]
    Merge(MergeArgs),
    /// Run scenario files as a test suite.
    #[command(after_help = TEST_EXAMPLES)]
    Test(TestArgs),
    /// Compare protocols, scenarios or stored sweeps, paired by seed.
    #[command(after_help = COMPARE_EXAMPLES)]
    Compare(CompareArgs),
    /// Tell what happened in one run: its story, or every event.
    #[command(
        after_help = "Examples:\n  synod trace seed-case --seed 7 --from 1s --to 2s --node n0\n  synod \
                      trace seed-case --export mermaid --to 100ms --out trace.mmd\n  synod trace seed-case --seed 7 \
                      --save seed7.trace"
    )]
    Trace(TraceArgs),
    /// Repeat a run from a trace or a sweep, and check that it is identical.
    #[command(after_help = REPLAY_EXAMPLES)]
    Replay(ReplayArgs),
    /// Find the smallest scenario that reproduces a failure.
    #[command(
        after_help = "Examples:\n  synod shrink voting/two-liars-split --seed 0 -o small.toml\n  \
                      synod sweep small.toml\n  synod shrink results/latest --run 441"
    )]
    Shrink(ShrinkArgs),
    /// Try all orders of events of a small cluster, up to a bound.
    #[command(
        after_help = "Examples:\n  synod explore voting --set protocol.nodes=3\n  synod explore raft \
                      --set protocol.nodes=3 --timeouts 3 --requests 1 --crashes 1"
    )]
    Explore(ExploreArgs),
    /// Look for a bug in several ways, and keep the smallest case as a test.
    #[command(
        after_help = "Examples:\n  synod fuzz mine.toml\n  synod fuzz raft --events 1000000000"
    )]
    Fuzz(FuzzArgs),
    #[cfg(feature = "charts")]
    /// Show where safety and liveness break over two settings, such as nodes and liars.
    #[command(
        after_help = "Examples:\n  synod frontier pbft\n  synod frontier raft --over protocol.nodes=3..9:1 \
                      --over crashes=0..4:1"
    )]
    Frontier(FrontierArgs),
    /// Check whether a history that another program recorded is linearizable.
    #[command(
        after_help = "Examples:\n  synod check register.edn\n  synod check queue.log --model queue"
    )]
    Check(CheckArgs),
    /// Rewrite scenario files in the short form; their results stay.
    #[command(after_help = "Examples:\n  synod fmt old.toml\n  synod fmt tests/ --check")]
    Fmt(FmtArgs),
    /// List protocols, scenarios, faults, metrics and more.
    List(ListArgs),
    /// Show every setting of a scenario and where it was set, or what a word means.
    #[command(
        after_help = "Examples:\n  synod explain seed-case --set network.loss=5% --section network\n  synod \
                      explain failover_ms"
    )]
    Explain(ExplainArgs),
    #[cfg(feature = "charts")]
    /// Redraw the charts of a stored sweep.
    #[command(after_help = "Example:\n  synod report results/latest")]
    Report(ReportArgs),
    /// Print the JSON Schema of scenario files, for completion and checks in editors.
    #[command(
        after_help = "Example:\n  synod schema > synod.schema.json\n\nTo use it in an editor, \
                      begin a scenario with this line: #:schema ./synod.schema.json"
    )]
    Schema,
    /// Print the completion script for a shell.
    #[command(
        after_help = "Example:\n  synod completions bash > ~/.local/share/bash-completion/completions/synod"
    )]
    Completions(CompletionsArgs),
    /// Print the manual pages.
    #[command(
        after_help = "Examples:\n  synod man sweep | man -l -\n  synod man -o share/man/man1"
    )]
    Man(ManArgs),
}

/// The whole command line under the name of this program.
pub fn command() -> clap::Command {
    let program = registry::program();
    let renamed = |command: clap::Command| match command.get_after_help() {
        Some(examples) => {
            let examples = registry::typed(&examples.to_string());
            command.after_help(examples)
        }
        None => command,
    };
    renamed(Flags::add_to(Cli::command())).mut_subcommands(renamed).name(program).bin_name(program)
}

const SWEEP_EXAMPLES: &str = "\
Examples:
  synod sweep seed-case --seeds 0..1000
  synod sweep seed-case --over network.loss=0%,1%,5% --set protocol.nodes=7
  synod sweep a.toml b.toml -o paper --profile ci
  synod sweep seed-case --shard 0/4 -o part-0
  synod sweep --resume results/latest";

const REPLAY_EXAMPLES: &str = "\
Examples:
  synod replay seed7.trace
  synod replay seed7.trace --from 8.1s --to 8.3s
  synod replay results/latest --run 441
  synod replay a.trace --diff b.trace
  git bisect run synod replay seed7.trace --bisect";

const TEST_EXAMPLES: &str = "\
Examples:
  synod test scenarios/
  synod test raft voting/tie --seeds 0..20 -j 2
  synod test scenarios/ --profile ci --junit junit.xml --github

In a folder, files whose names begin with _ or . are skipped; other files can extend them.";

const COMPARE_EXAMPLES: &str = "\
Examples:
  synod compare raft pbft --faults raft/leader-crash --seeds 0..300
  synod compare job.toml
  synod compare agents/faulty-share --by protocol.rule
  synod compare a.toml b.toml --metric failover=p50
  synod compare results/main results/branch --fail-on 'outage=p99 +5%'";
