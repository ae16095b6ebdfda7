//! The commands of `synod`, one file each, and the [`Invocation`] that holds one of them with its arguments.

pub(crate) mod threads;
mod honoured;
mod machines;
mod made_on;
mod loading;
mod examples;
pub(crate) mod question;
mod words;
mod init;
mod job;
mod curve;
mod save;
mod shown;
mod changed;
pub(crate) mod trace;
pub(crate) mod failures;
pub(crate) mod list;
mod glossary;
pub(crate) mod explain;
pub(crate) mod gather;
pub(crate) mod run;
pub(crate) mod shrink;
pub(crate) mod replay;
#[cfg(feature = "charts")]
mod selected;
#[cfg(feature = "charts")]
pub(crate) mod report;
pub(crate) mod compare;
pub(crate) mod explore;
pub(crate) mod fuzz;
pub(crate) mod check;
#[cfg(feature = "charts")]
pub(crate) mod frontier;
pub(crate) mod conclude;
mod opening;
pub(crate) mod sweep;
pub(crate) mod merge;
pub(crate) mod test;
pub(crate) mod fmt;
pub(crate) mod schema;
pub(crate) mod completions;
pub(crate) mod man;
pub(crate) mod help;
mod maelstrom;
pub(crate) mod review;

use clap::{CommandFactory as _, Parser, Subcommand};

use self::loading::{announce, one, open_one, repeatable, seed, warn_of_memory};
use self::words::Words;
use crate::arguments::maelstrom::{Go, Maelstrom};
use crate::arguments::*;
use crate::base::diagnostic::quoted;
use crate::base::error::Error;
use crate::base::registry;
use crate::base::terminal::{Stdout, Terminal, Volume};
use crate::findings::{assumptions, failure, judged, marks, outcome};
#[cfg(feature = "charts")]
use crate::output::{charts, figure, page};
use crate::output::{manifest, screen, summary};
use crate::runs::results::ENGINE;
use crate::runs::tables;
use crate::short_form::Purpose;

/// Simulate agreement protocols under faults; a seed makes each run reproducible.
#[derive(Parser)]
#[command(name = "synod", version = ENGINE, max_term_width = 100)]
pub(crate) struct Invocation {
    #[command(subcommand)]
    pub(crate) command: Command,
    /// Output format.
    #[arg(long, global = true, value_enum, default_value_t = Format::Human)]
    pub(crate) format: Format,
    /// Print results only, without progress and notes.
    #[arg(short, long, global = true, conflicts_with = "verbose")]
    pub(crate) quiet: bool,
    /// Print more details.
    #[arg(short, long, global = true)]
    pub(crate) verbose: bool,
    /// Colour the output.
    #[arg(long, global = true, value_enum, default_value_t = Color::Auto)]
    pub(crate) color: Color,
    /// Exit with 0 whatever the verdict is.
    #[arg(long, global = true)]
    pub(crate) no_fail: bool,
}

#[derive(Subcommand)]
pub(crate) enum Command {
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
    /// Test a node with the command line of Maelstrom.
    #[command(subcommand)]
    Maelstrom(Maelstrom),
    /// Build a Go program so that it runs in virtual time.
    #[command(subcommand)]
    Go(Go),
    /// Find the peak throughput of logs and stores, and draw latency against throughput.
    Curve(SweepArgs),
    /// Find the layouts that meet an RTO and an RPO when a node, a zone or a region fails.
    Review(review::ReviewArgs),
    /// Write a small server, its client, and a file that tests them under faults.
    Init(init::InitArgs),
    /// Test a program of agents against a simulated provider of models.
    Job(job::JobArgs),
}

/// The definition for clap, under the name of this program.
pub fn definition() -> clap::Command {
    let program = registry::program();
    help::shortened(examples::add_to(Invocation::command())).name(program).bin_name(program)
}

impl Invocation {
    /// Does what is asked, and returns the exit code.
    pub(crate) fn run(&self, terminal: &mut Terminal) -> Result<u8, Error> {
        let format = self.format;
        if format == Format::Markdown
            && !terminal.wants_markdown()
            && !matches!(self.command, Command::List(_))
        {
            let message = "--format markdown works only with sweep, merge, test, compare and list";
            return Err(Error::usage(message, "synod raft crash=leader --format markdown"));
        }

        let code = match &self.command {
            Command::Run(args) => run::run(args, format, terminal),
            Command::Sweep(args) | Command::Curve(args) => sweep::sweep(args, format, terminal),
            Command::Merge(args) => merge::merge(args, format, terminal),
            Command::Test(args) => test::test(args, format, terminal),
            Command::Compare(args) => compare::compare(args, format, terminal),
            Command::Trace(args) => trace::trace(args, format, terminal),
            Command::Replay(args) => replay::replay(args, format, terminal),
            Command::Shrink(args) => shrink::shrink(args, format, terminal),
            Command::Explore(args) => explore::explore(args, format, terminal),
            Command::Fuzz(args) => fuzz::fuzz(args, format, terminal),
            #[cfg(feature = "charts")]
            Command::Frontier(args) => frontier::frontier(args, format, terminal),
            Command::Check(args) => check::check(args, format, terminal),
            Command::Fmt(args) => fmt::fmt(args, format, terminal),
            Command::List(args) => list::list(args, format, terminal),
            Command::Explain(args) => explain::explain(args, format, terminal),
            #[cfg(feature = "charts")]
            Command::Report(args) => report::report(args, format, terminal),
            Command::Schema => schema::schema(terminal),
            Command::Completions(args) => completions::completions(args, terminal),
            Command::Man(args) => man::man(args, terminal),
            Command::Maelstrom(Maelstrom::Test(test)) => maelstrom::test(test, format, terminal),
            Command::Go(Go::Build { arguments }) => maelstrom::build_go(arguments),
            Command::Review(args) => review::review(args, format, terminal),
            Command::Init(args) => init::init(args),
            Command::Job(args) => job::job(args, format, terminal),
        }?;
        Ok(terminal.exit_code(code))
    }

    pub(crate) fn terminal(&self) -> Terminal {
        use Command::{Compare, Curve, Job, Maelstrom, Merge, Review, Sweep, Test};
        let has_result = matches!(
            self.command,
            Sweep(_)
                | Merge(_)
                | Test(_)
                | Compare(_)
                | Maelstrom(_)
                | Curve(_)
                | Review(_)
                | Job(_)
        );
        let volume = match (self.quiet, self.verbose) {
            (true, _) => Volume::Quiet,
            (_, true) => Volume::Verbose,
            _ => Volume::Normal,
        };
        Terminal::new(volume).forgiving(self.no_fail).with(match self.format {
            Format::Json => Stdout::Json,
            Format::Markdown if has_result => Stdout::Markdown,
            Format::Human | Format::Markdown => Stdout::Text,
        })
    }
}

impl Command {
    /// Where a command keeps its plain words, if it takes any.
    pub(crate) fn words(&mut self) -> Result<Option<Words<'_>>, Error> {
        Ok(Some(match self {
            Self::Sweep(args) => Words::of_sweep(args),
            Self::Curve(args) => Words::of_sweep(args).with_curve(),
            Self::Review(args) => args.words()?,
            Self::Test(args) => Words::of_test(args),
            Self::Compare(args) => Words::of_comparison(args),
            Self::Run(args) => Words::of_one("run", Purpose::Run, &mut args.scenario),
            Self::Trace(args) => Words::of_one("trace", Purpose::Other, &mut args.scenario),
            Self::Shrink(args) => Words::of_one("shrink", Purpose::Other, &mut args.scenario),
            Self::Explore(args) => Words::of_one("explore", Purpose::Other, &mut args.scenario),
            Self::Fuzz(args) => Words::of_one("fuzz", Purpose::Fuzz, &mut args.scenario),
            #[cfg(feature = "charts")]
            Self::Frontier(args) => Words::of_one("frontier", Purpose::Other, &mut args.scenario)
                .with_axes(&mut args.over),
            Self::Explain(args) => Words::of_one("explain", Purpose::Explain, &mut args.scenario)
                .with_axes(&mut args.over),
            _ => return Ok(None),
        }))
    }
}
