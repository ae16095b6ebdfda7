//! Flags that came after the public `…Args` types were released, which cannot get a field.
//!
//! A new flag is a field of the struct of its command here. People see no difference.

use clap::{Arg, ArgMatches, Args, Command, FromArgMatches as _};

use crate::history::choice::Object;

/// The newer flags of all commands; the defaults where a program calls [`run`](crate::run).
#[derive(Default)]
pub(crate) struct Flags {
    pub(crate) fuzz: FuzzFlags,
    /// `None` where a program names the model in its arguments.
    pub(crate) check: Option<CheckFlags>,
}

// A doc comment here would replace the description of the command.
#[derive(Args, Default)]
pub(crate) struct FuzzFlags {
    /// The first seed, to get other runs than last time.
    #[arg(long, default_value_t = 0)]
    pub(crate) seed: u64,
}

#[derive(Args)]
pub(crate) struct CheckFlags {
    /// Object that was to give the answers; by default it follows from the operations.
    #[arg(long = "model", value_name = "MODEL", value_enum)]
    pub(crate) object: Option<Object>,
}

impl Flags {
    pub(crate) fn add_to(command: Command) -> Command {
        // The released argument has a default, and lacks the counter.
        let hide = |model: Arg| model.long("released-model").hide(true);
        command
            .mut_subcommand("fuzz", FuzzFlags::augment_args)
            .mut_subcommand("check", |check| CheckFlags::augment_args(check.mut_arg("model", hide)))
    }

    pub(crate) fn of(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let fuzz = matches.subcommand_matches("fuzz").map(FuzzFlags::from_arg_matches);
        let check = matches.subcommand_matches("check").map(CheckFlags::from_arg_matches);
        Ok(Self { fuzz: fuzz.transpose()?.unwrap_or_default(), check: check.transpose()? })
    }
}
