//! The command line, as `--help` shows it.

mod words;
mod arguments;
mod examples;
pub(crate) mod maelstrom;
pub(crate) mod added;
pub(crate) mod flags;

use clap::{CommandFactory as _, Parser, Subcommand};

use self::flags::Flags;
use crate::base::registry;
use crate::runs::results::ENGINE;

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
#[command(name = "synod", version = ENGINE, max_term_width = 100)]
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

/// What the program says if nothing was asked.
pub const FIRST_SCREEN: &str = "\
Synod is a deterministic simulator for the protocols by which servers and agents
agree. It injects faults, checks safety and liveness, and measures the cost.

  Compare protocols          synod curve raft pbft hotstuff
  Prepare a design review    synod review etcd
  Try a team of agents       synod compare decision agents=5 competence=80%
  Test your agents' code     synod job -- python3 agents.py
  Test your own servers      synod init, then synod test cluster.toml

  Run a protocol or a file   synod raft crash=leader
  Search for a violation     synod fuzz mine.toml
  Show the last failure      synod trace
  Look something up          synod list, or synod explain NAME

All commands: synod help --all
Begin with:   synod raft crash=leader";

/// What to do.
#[derive(Subcommand, Debug)]
pub enum Command {
    /// Run one seed of a scenario and show the result.
    Run(RunArgs),
    /// Run many seeds, check the expectations, and write tables and charts.
    Sweep(SweepArgs),
    /// Merge the shards of a sweep into one result.
    Merge(MergeArgs),
    /// Run scenario files as a test suite.
    Test(TestArgs),
    /// Compare protocols, scenarios or stored sweeps, paired by seed.
    Compare(CompareArgs),
    /// Tell what happened in one run: its story, or every event.
    Trace(TraceArgs),
    /// Repeat a run from a trace or a sweep, and check that it is identical.
    Replay(ReplayArgs),
    /// Find the smallest scenario that reproduces a failure.
    Shrink(ShrinkArgs),
    /// Try all orders of events of a small cluster, up to a bound.
    Explore(ExploreArgs),
    /// Look for a bug in several ways, and keep the smallest case as a test.
    Fuzz(FuzzArgs),
    #[cfg(feature = "charts")]
    /// Show where safety and liveness break over two settings, such as nodes and liars.
    Frontier(FrontierArgs),
    /// Check whether a history that another program recorded is linearizable.
    Check(CheckArgs),
    /// Rewrite scenario files in the short form; their results stay.
    Fmt(FmtArgs),
    /// List protocols, scenarios, faults, metrics and more.
    List(ListArgs),
    /// Show every setting of a scenario and where it was set, or what a word means.
    Explain(ExplainArgs),
    #[cfg(feature = "charts")]
    /// Redraw the charts of a stored sweep.
    Report(ReportArgs),
    /// Print the JSON Schema of scenario files, for completion and checks in editors.
    Schema,
    /// Print the completion script for a shell.
    Completions(CompletionsArgs),
    /// Print the manual pages.
    Man(ManArgs),
}

impl Command {
    /// What the command lays over its scenarios, if it takes any.
    pub(crate) const fn overrides_mut(&mut self) -> Option<&mut OverArgs> {
        match self {
            Self::Sweep(SweepArgs { laid, .. })
            | Self::Test(TestArgs { laid, .. })
            | Self::Compare(CompareArgs { laid, .. }) => Some(laid),
            Self::Run(RunArgs { scenario, .. })
            | Self::Trace(TraceArgs { run: RunArgs { scenario, .. }, .. })
            | Self::Shrink(ShrinkArgs { scenario, .. })
            | Self::Explore(ExploreArgs { scenario, .. })
            | Self::Fuzz(FuzzArgs { scenario, .. })
            | Self::Explain(ExplainArgs { scenario, .. }) => Some(&mut scenario.over),
            #[cfg(feature = "charts")]
            Self::Frontier(FrontierArgs { scenario, .. }) => Some(&mut scenario.over),
            _ => None,
        }
    }
}

/// The whole command line under the name of this program.
pub fn command() -> clap::Command {
    let program = registry::program();
    let command = Flags::add_to(Cli::command());
    let sweep = command.find_subcommand("sweep").expect("a command");
    let added = added::Added::ALL.map(|added| added.definition(sweep));
    examples::add_to(command.subcommands(added)).name(program).bin_name(program)
}
