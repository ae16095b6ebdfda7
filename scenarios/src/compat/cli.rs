//! The released definition of the command line.
#![expect(missing_docs, reason = "the working types describe each item")]

use clap::{CommandFactory as _, Parser, Subcommand};

use super::arguments::Convert as _;
pub use super::arguments::{
    CheckArgs, CompareArgs, CompletionsArgs, EndingArgs, ExplainArgs, ExploreArgs, FmtArgs,
    FrontierArgs, FuzzArgs, KeepArgs, ListArgs, ManArgs, MergeArgs, OverArgs, ReplayArgs,
    ReportArgs, RunArgs, ScenarioArgs, ShrinkArgs, SweepArgs, TestArgs, TraceArgs, ViewArgs,
};
pub use crate::arguments::{Color, Export, Format, Topic};
use crate::base::overwrite::CommandScope;
pub use crate::command_line::FIRST_SCREEN;
use crate::command_line::{prepare, tell};
use crate::commands::{self, Invocation, definition};
#[expect(deprecated, reason = "programs may use the old name")]
pub use crate::renamed::Kind;
use crate::runs::results::ENGINE;

#[derive(Parser, Debug)]
#[command(name = "synod", version = ENGINE, mut_subcommands = with_help)]
pub struct Cli {
    #[command(subcommand)]
    pub command: Command,
    #[arg(long, global = true, value_enum, default_value_t = Format::Human)]
    pub format: Format,
    #[arg(short, long, global = true, conflicts_with = "verbose")]
    pub quiet: bool,
    #[arg(short, long, global = true)]
    pub verbose: bool,
    #[arg(long, global = true, value_enum, default_value_t = Color::Auto)]
    pub color: Color,
    #[arg(long, global = true)]
    pub no_fail: bool,
}

macro_rules! commands {
    ($($(#[$only:meta])? $name:ident($arguments:ident),)*) => {
        #[derive(Subcommand, Debug)]
        pub enum Command { $($(#[$only])? $name($arguments),)* Schema }

        fn convert(command: &Command) -> commands::Command {
            match command {
                $($(#[$only])? Command::$name(arguments) => commands::Command::$name(arguments.convert()),)*
                Command::Schema => commands::Command::Schema,
            }
        }
    };
}

commands! {
    Run(RunArgs), Sweep(SweepArgs), Merge(MergeArgs), Test(TestArgs), Compare(CompareArgs), Trace(TraceArgs), Replay(ReplayArgs),
    Shrink(ShrinkArgs), Explore(ExploreArgs), Fuzz(FuzzArgs), #[cfg(feature = "charts")] Frontier(FrontierArgs), Check(CheckArgs),
    Fmt(FmtArgs), List(ListArgs), Explain(ExplainArgs), #[cfg(feature = "charts")] Report(ReportArgs),
    Completions(CompletionsArgs), Man(ManArgs),
}

fn with_help(released: clap::Command) -> clap::Command {
    static ALL: std::sync::LazyLock<clap::Command> = std::sync::LazyLock::new(definition);
    let working = ALL.find_subcommand(released.get_name()).expect("no command is removed");
    released.about(working.get_about().cloned().unwrap_or_default()).mut_args(|argument| {
        let same = working.get_arguments().find(|it| it.get_id() == argument.get_id());
        argument.help(same.and_then(clap::Arg::get_help).cloned().unwrap_or_default())
    })
}

/// The whole command line under the name of this program. [`Cli`] can be read from its matches.
pub fn command() -> clap::Command {
    let (all, mut released) = (definition(), Cli::command());
    for working in all.get_subcommands() {
        released = match released.find_subcommand(working.get_name()).cloned() {
            Some(old) => {
                let is_new = |it: &&clap::Arg| {
                    !it.is_positional()
                        && old.get_arguments().all(|own| own.get_id() != it.get_id())
                };
                released.mut_subcommand(working.get_name(), |it| {
                    it.args(working.get_arguments().filter(is_new))
                })
            }
            None => released.subcommand(working),
        };
    }
    let program = crate::base::registry::program();
    released.name(program).bin_name(program)
}

/// Does what the command line asks and returns the exit code.
pub fn run(cli: Cli) -> u8 {
    let (_scope, Cli { command, format, quiet, verbose, color, no_fail }) =
        (CommandScope::begin(), cli);
    let invocation =
        Invocation { command: convert(&command), format, quiet, verbose, color, no_fail };
    let mut terminal = prepare(&invocation);
    invocation.run(&mut terminal).unwrap_or_else(|error| tell(&error, &terminal))
}
